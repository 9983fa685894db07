//! What happens between two expansions of a plain round, and when does the round end?
//!
//! A *round* is one search of the relaxed system, in which messages stay in flight, for the properties that it
//! *judges*. It guesses which messages are alike (the *classes*) and which nodes are interchangeable (the *exchanges*).
//! A *plain* round has each node in one state, and a round with *pools* has it in many at once. A *finding* is a
//! counterexample or a witness.
//!
//! # Example
//!
//! A round judges the invariants `p`, `q` and `r`.
//!
//! - A finding of `p` replays on the real network. That closes `p`, and the round continues for the others.
//! - Three findings of `q` need a duplicate, which the real network lacks. So `q` stays open.
//! - The last state is expanded. The round is complete, with findings of `p` and `q`.
//!
//! If its guesses are confirmed, the caller then gives `q` up, and clears `r`.
//!
//! # The steps
//!
//! Before each expansion, the loop replays the new findings and reports its work. From time to time it verifies the
//! exchanges, and gives the rounds with pools a turn. It ends early if the round is too large, or no longer needed.

use quorate_system::system::PropertySet;

use super::tuning::PoolStart;
use super::{ReducedProver, RoundEnding};
use crate::proof::reduced::groups::group_properties;
use crate::proof::reduced::pooled::PooledRounds;
use crate::proof::reduced::replay::{relaxed_events, replay_on_real_network};
use crate::proof::reduced::round::{RelaxedRound, UnconfirmedFinding};
use crate::proof::reduced::symmetry::EarlyEnd;
use crate::proof::{Obstacle, Stage};

/// The most findings of one property that a round replays. After as many failed replays in all rounds together, the
/// property is given up.
const REPLAYS_MAX: u32 = 64;
/// A wrong exchange may lead to states without end. So the steps of the nodes are verified when a round has done this
/// multiple of their work, which is about what their images take.
const UNVERIFIED_FACTOR: u64 = 64;
/// The work of the plain rounds between two turns of those with pools.
const TURN_WORK: u64 = 1 << 14;

/// The findings of one round.
struct FindingTally {
    /// The properties of the round.
    judged: PropertySet,
    /// Those judged properties that have had fewer than [`REPLAYS_MAX`] findings. Only they are still evaluated.
    evaluated: PropertySet,
    /// Indexed by property: how many findings it has had while it was open.
    counts: Vec<u32>,
}

impl FindingTally {
    /// Counts a finding. Wrong classes can cause any number of them, so the property is not evaluated beyond a limit.
    /// The round cannot prove it anyway.
    fn add(&mut self, property_ix: usize) {
        self.counts[property_ix] += 1;
        if self.counts[property_ix] == REPLAYS_MAX {
            self.evaluated = self.evaluated.without(PropertySet::EMPTY.with(property_ix));
        }
    }

    fn with_findings(&self) -> PropertySet {
        self.judged.filter(|property_ix| self.counts[property_ix] > 0)
    }
}

impl<'a: 't, 't> ReducedProver<'_, 'a, 't> {
    /// Runs a restarted round for the properties `judged`, and returns how it has ended. Beyond `work_max` the round is
    /// put off, unless no other one would be cheaper.
    ///
    /// # Errors
    /// At a limit or an obstacle, or if a step refutes an exchange.
    pub(super) fn search(
        &mut self,
        round: &mut RelaxedRound<'t>,
        judged: PropertySet,
        mut work_max: u64,
    ) -> Result<RoundEnding, EarlyEnd> {
        self.ledger.enter(Stage::Searching);
        // A round without declared properties is useful as long as any property is open.
        let declared = judged.without(self.built_in);
        let purpose = if declared.is_empty() { PropertySet::ALL } else { declared };

        let mut tally = FindingTally { judged, evaluated: judged, counts: vec![0; self.failed_replay_counts.len()] };
        let mut unverified_work_max = UNVERIFIED_FACTOR * round.tables().work();
        let mut findings = vec![round.begin(judged)];

        let ending = loop {
            if let Some(ending) = self.replay_findings(round, &findings, &mut tally)? {
                break ending;
            }
            findings.clear();

            let work = round.work();
            self.report_round(round, work)?;

            // A wrong exchange can also cause endless answers, so it is ruled out before the model is blamed.
            if work > unverified_work_max || round.words().is_endless() {
                self.symmetry.verify_steps(self.ledger, round)?;
                unverified_work_max = 2 * work;
            }
            if round.words().is_endless() {
                return Err(self.ledger.obstruct(Obstacle::EndlessAnswers).into());
            }

            if work.saturating_add(round.verification_work()) > work_max {
                if self.may_have_cheaper_round(round, judged) {
                    break RoundEnding::PutOff;
                }
                work_max = u64::MAX;
            }

            if self.finished_work + work >= self.next_turn_work {
                self.give_pools_a_turn(round)?;
            }
            if purpose.intersection(self.ledger.open()).is_empty() {
                break RoundEnding::Outdated;
            }

            let has_expanded = round.expand(tally.evaluated.intersection(self.ledger.open()), &mut findings);
            if !has_expanded {
                break RoundEnding::Complete { with_findings: tally.with_findings() };
            }
        };

        self.finished_work += round.work();
        Ok(ending)
    }

    /// Gives the ledger the counts of the running round, and its new work. The round itself has done `round_work`.
    #[inline]
    fn report_round(&mut self, round: &mut RelaxedRound<'_>, round_work: u64) -> Result<(), EarlyEnd> {
        let counts = round.counts();
        self.ledger.statistics().distinct = counts.distinct;
        self.ledger.statistics().generated = counts.generated;

        let current_work = round_work + round.words().shared_work();
        Ok(self.report(current_work, counts.queued, || round.bytes())?)
    }

    /// Replays findings for their open properties, and gives up a property whose replays have failed too often. Returns
    /// an ending if the round must not continue, because an exchange may be the cause of these failures.
    #[inline]
    fn replay_findings(
        &mut self,
        round: &mut RelaxedRound<'_>,
        findings: &[UnconfirmedFinding],
        tally: &mut FindingTally,
    ) -> Result<Option<RoundEnding>, EarlyEnd> {
        for finding in findings {
            for property_ix in finding.properties.intersection(self.ledger.open()).intersection(tally.evaluated).iter()
            {
                tally.add(property_ix);
                self.replay_finding(round, finding, property_ix);
                if self.failed_replay_counts[property_ix] != REPLAYS_MAX {
                    continue;
                }
                self.failed_replay_counts[property_ix] = 0;

                // Only an assumption can block the image of a run that the nodes allow. If a condition refutes an
                // exchange, the property gets another round without it.
                if round.tables().system().has_assumptions() {
                    let asymmetric = self.symmetry.verify_round(self.ledger, round, tally.judged)?;
                    if !asymmetric.is_empty() {
                        return Ok(Some(RoundEnding::Outdated));
                    }
                }
                self.ledger.give_up(PropertySet::EMPTY.with(property_ix));
            }
        }
        Ok(None)
    }

    /// Replays a finding on the real network. If that reaches a finding of the property, and the ledger accepts the
    /// path, the property is closed. Otherwise the failure is counted.
    ///
    /// A path that even the relaxed system lacks is not counted. It comes from a wrong guess, which a later round
    /// corrects.
    fn replay_finding(&mut self, round: &mut RelaxedRound<'_>, finding: &UnconfirmedFinding, property_ix: usize) {
        let Some(steps) = round.steps_to(finding) else { return };
        let Some(events) = relaxed_events(round.tables(), &steps) else { return };

        let path = replay_on_real_network(self.ledger.system(), round.tables(), &events, property_ix);
        let is_accepted = self.ledger.offer(property_ix, path);
        if !is_accepted {
            self.failed_replay_counts[property_ix] += 1;
        }
    }

    /// Returns whether some group of properties does not see all that a group of this round sees. A round for that
    /// group alone may be smaller. Otherwise putting this round off would gain nothing.
    fn may_have_cheaper_round(&self, round: &mut RelaxedRound<'_>, judged: PropertySet) -> bool {
        let (tables, classes) = round.words().tables_and_classes();
        let groups = group_properties(tables, classes, self.open_declared().union(judged).without(self.built_in));

        let mut own_groups = groups.iter().filter(|group| !group.properties.intersection(judged).is_empty());
        own_groups.any(|own| groups.iter().any(|other| !other.includes(own)))
    }

    /// Starts the rounds with pools if their time has come, and lets them do their share of work. They may clear
    /// properties, also those of the running plain round.
    fn give_pools_a_turn(&mut self, round: &mut RelaxedRound<'t>) -> Result<(), EarlyEnd> {
        let plain_work = self.finished_work + round.work();
        self.next_turn_work = plain_work + TURN_WORK;

        let first_share = self.start_pools_if_due(round, plain_work);
        let Some(pooled) = &mut self.pooled else { return Ok(()) };
        let share = match first_share {
            Some(share) => share,
            None => pooled.next_share(self.ledger, round, plain_work),
        };
        pooled.take_turn(self.ledger, self.symmetry, share)?;

        self.has_judged_built_in |= pooled.has_judged_built_in();
        if pooled.is_over() {
            self.pooled = None;
            self.ledger.note_promise(false);
        }
        // If only the built-in property is left, closing it ends the plain round too.
        Ok(self.clear_built_in_if_due()?)
    }

    /// Tries to start the rounds with pools if they are due after this work, and returns the work of their first turn.
    /// Returns `None` if they are not due. They are due at most once, and do not start if pools cannot help.
    fn start_pools_if_due(&mut self, round: &mut RelaxedRound<'t>, plain_work: u64) -> Option<u64> {
        let first_share = match self.tuning.pools {
            PoolStart::First(first_share) => first_share,
            PoolStart::After(work_min) if plain_work >= work_min.max(round.tables().work() / 4) => 0,
            PoolStart::After(_) | PoolStart::Never => return None,
        };
        self.tuning.pools = PoolStart::Never;

        let scout_count = if round.is_scouting() { self.tuning.scouts_max } else { 0 };
        self.pooled = PooledRounds::beside(self.ledger, round, plain_work, scout_count);
        Some(first_share)
    }
}
