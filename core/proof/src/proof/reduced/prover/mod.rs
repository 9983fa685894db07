//! Which rounds does the reduced search run, and when does a round count as a proof?
//!
//! A *round* is one search of the relaxed system for some properties, which it is said to *judge*. It rests on two
//! guesses: the *classes* of messages that it treats as equal, and the *exchanges* of nodes that it treats as
//! interchangeable. To *infer* is to compute the classes from all steps of the nodes that are known so far.
//!
//! # Example
//!
//! A large model has the invariants `p` and `q`, and `q` reads the history. Its rounds may be:
//!
//! ```text
//! judged    result
//! nothing   scouts, and finds steps that the walks have missed
//! nothing   is complete and confirms its classes; its work is the measure for the next rounds
//! p, q      takes more than four times that work, and is put off
//! p         is complete, but has found a step that splits one of its classes
//! p         is complete and confirmed: p holds
//! q         has a finding, which the real network replays: q is violated
//! ```
//!
//! # Rules
//!
//! A round proves a property only if all of this is true:
//!
//! 1. It has expanded all its states, without a finding of the property.
//! 2. The inference after it confirms its classes.
//! 3. Its exchanges preserve the steps, the assumptions and the property.
//! 4. Another inference confirms the classes again, because that verification can split them.
//!
//! A deadlock or liveness property has no findings in a round. It also needs the analysis of the round's [`ends`].
//!
//! The last property of a system is *built in*, and says that the model's code does not fail. The others are
//! *declared*.

mod search;
mod tuning;

use quorate_search::engine::StopReason;
use quorate_system::running;
use quorate_system::system::{NodeSystem, PropertySet, built_in_ix};

pub(super) use self::tuning::{PoolStart, Tuning};
use super::classes::MessageClasses;
use super::ends;
use super::groups::{PropertyGroup, group_properties};
use super::pooled::PooledRounds;
use super::round::RelaxedRound;
use super::symmetry::{EarlyEnd, GuessedSymmetry, likely_pairs};
use super::tables::StepTables;
use super::walks::{learn_graphs, probe_for_growth};
use super::words::RoundWords;
use crate::proof::{Ledger, Stage};

/// A round is put off at this multiple of the work of a round without properties. Each further try multiplies its limit
/// by the same factor.
const PATIENCE_FACTOR: u64 = 4;
/// If a round without properties takes more work than this, the try with all properties at once is kept short. It would
/// delay the first proof.
const LARGE_ROUND_WORK: u64 = 1 << 26;

/// Runs the reduced search until each open property of the ledger is found, proved or given up.
///
/// # Errors
/// At a limit or an obstacle.
pub(super) fn prove(ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
    let nodes = ledger.system().internals().views.nodes().expect("the search applies");
    // Until a round has counts, only the initial state is known.
    ledger.statistics().distinct = 1;
    probe_for_growth(ledger, &*nodes)?;

    // The user has not asked for symmetry, so a renaming that panics or has no end must not cost the proof.
    if !nodes.exchanges().is_empty()
        && let Ok(ended) = running::attempt(|| prove_with_likely_pairs(ledger, &*nodes))
    {
        return ended;
    }
    prove_with(ledger, &*nodes, Vec::new(), Tuning::STANDARD)
}

/// Runs the search with the exchanges that the calls of the model so far do not refute.
fn prove_with_likely_pairs(ledger: &mut Ledger<'_>, nodes: &dyn NodeSystem) -> Result<(), StopReason> {
    let pairs = likely_pairs(ledger, nodes)?;
    prove_with(ledger, nodes, pairs, Tuning::STANDARD)
}

/// Runs the search with the guess that each of these pairs of nodes is interchangeable.
///
/// If a step refutes a pair, the search starts again without it. That ends, because the pairs get fewer. What the
/// ledger has by then stays valid, because each proof was verified when it was made.
///
/// # Errors
/// At a limit or an obstacle.
pub(super) fn prove_with(
    ledger: &mut Ledger<'_>,
    nodes: &dyn NodeSystem,
    pairs: Vec<[usize; 2]>,
    tuning: Tuning,
) -> Result<(), StopReason> {
    let property_count = ledger.system().properties().len();
    let built_in = PropertySet::EMPTY.with(built_in_ix(ledger.system().properties()));
    let mut symmetry = GuessedSymmetry::new(ledger, nodes, pairs, tuning.without);

    loop {
        let mut prover = ReducedProver {
            ledger,
            symmetry: &mut symmetry,
            tuning,
            built_in,
            has_judged_built_in: false,
            failed_replay_counts: vec![0; property_count],
            finished_work: 0,
            reported_work: 0,
            last_proof_work: 0,
            pooled: None,
            next_turn_work: 0,
        };
        match prover.run(nodes) {
            Ok(()) => return Ok(()),
            Err(EarlyEnd::Limit(reason)) => return Err(reason),
            Err(EarlyEnd::Asymmetry) => ledger.note_promise(false),
        }
    }
}

/// How a round has ended.
#[derive(Clone, Copy)]
enum RoundEnding {
    /// It has expanded all its states.
    Complete {
        /// The judged properties that had a finding. Those that are still open had none that the real system confirms.
        with_findings: PropertySet,
    },
    /// Its properties are closed, or need other exchanges.
    Outdated,
    /// It has grown large, and a round for other properties may be cheaper.
    PutOff,
}

/// The rounds for one set of exchanges. All work is counted in steps of the full search.
struct ReducedProver<'p, 'a, 't> {
    ledger: &'p mut Ledger<'a>,
    symmetry: &'p mut GuessedSymmetry<'a>,
    tuning: Tuning,

    /// The built-in property. It also covers panics in the code of other properties, such as witnesses. So every round
    /// with properties judges it, and it is cleared after them.
    built_in: PropertySet,
    /// Whether a round that counts has judged the built-in property.
    has_judged_built_in: bool,
    /// Indexed by property: how many of its findings were no real runs.
    failed_replay_counts: Vec<u32>,

    /// The work of the plain rounds that have ended, without that on the tables and the classes.
    finished_work: u64,
    /// How much of the work on the plain rounds, their tables and their classes the ledger has.
    reported_work: u64,
    /// The work of the last round that has counted.
    last_proof_work: u64,

    /// The rounds with pools, while they run beside the plain ones.
    pooled: Option<PooledRounds<'t>>,
    /// The work of the plain rounds at which those with pools get their next turn.
    next_turn_work: u64,
}

impl<'a: 't, 't> ReducedProver<'_, 'a, 't> {
    /// Learns the steps of the nodes, and then runs rounds until all properties are closed.
    fn run(&mut self, nodes: &'t dyn NodeSystem) -> Result<(), EarlyEnd> {
        let round = &mut self.learn_from_walks(nodes)?;
        // A round without properties ignores the assumptions, and without them a system may be infinite.
        let plain_work = if nodes.has_assumptions() { 0 } else { self.learn_from_rounds(round)? };

        // One round for all properties is cheapest if it stays small.
        let work_max = self.tuning.round_work_min.max(PATIENCE_FACTOR * plain_work);
        let joint_work_max = if plain_work > LARGE_ROUND_WORK { self.tuning.round_work_min } else { work_max };
        self.decide(round, self.open_declared(), joint_work_max)?;
        self.decide_in_groups(round, work_max)?;

        if !self.has_judged_built_in {
            self.decide(round, self.built_in, u64::MAX)?;
        }
        Ok(self.ledger.clear(self.built_in)?)
    }

    /// Returns the open properties without the built-in one.
    fn open_declared(&self) -> PropertySet {
        self.ledger.open().without(self.built_in)
    }

    /// Guesses the first classes from random walks. Returns an empty round that holds them.
    fn learn_from_walks(&mut self, nodes: &'t dyn NodeSystem) -> Result<RelaxedRound<'t>, StopReason> {
        let mut tables = StepTables::with_exchanges(nodes, self.symmetry.pairs(), self.tuning.without);
        let (start, _) = nodes.start();
        let mut classes = MessageClasses::new(&start[..nodes.node_count()], self.tuning.trial_work_max);

        learn_graphs(self.ledger, &mut tables, &mut classes, self.tuning.walks_max)?;
        self.reported_work = tables.work() + classes.work();

        let words = RoundWords::new(tables, classes, PropertySet::EMPTY);
        let mut round = RelaxedRound::new(self.ledger.system(), words, Vec::new());
        self.infer(&mut round)?;
        Ok(round)
    }

    /// Improves the classes by rounds without properties, which are the cheapest. The first ones only scout.
    ///
    /// If there are several groups of properties to choose among, complete rounds follow until one is confirmed, and
    /// this returns its work as a measure for later rounds. Otherwise it returns 0.
    fn learn_from_rounds(&mut self, round: &mut RelaxedRound<'t>) -> Result<u64, EarlyEnd> {
        for _ in 0..self.tuning.scouts_max {
            self.restart(round, PropertySet::EMPTY);
            round.scout();
            self.search(round, PropertySet::EMPTY, u64::MAX)?;
            if self.infer(round)? {
                break;
            }
        }
        if self.open_groups(round).len() <= 1 {
            return Ok(0);
        }

        loop {
            self.restart(round, PropertySet::EMPTY);
            self.search(round, PropertySet::EMPTY, u64::MAX)?;
            if self.infer(round)? {
                return Ok(round.work());
            }
        }
    }

    /// Closes the declared properties group by group, the cheapest first. Groups that exceed `work_max` are tried again
    /// in the next pass with a higher limit, so an expensive group does not keep the others from their proofs.
    fn decide_in_groups(&mut self, round: &mut RelaxedRound<'t>, mut work_max: u64) -> Result<(), EarlyEnd> {
        while !self.open_declared().is_empty() {
            let mut put_off: Vec<PropertyGroup> = Vec::new();
            for group in self.open_groups(round) {
                // The groups grow, and a round that is put off shortly before its end is wasted.
                work_max = work_max.max(2 * self.last_proof_work);

                // A group that sees all that a put-off one does would probably be put off too.
                if put_off.iter().any(|smaller| group.includes(smaller)) {
                    continue;
                }
                let is_decided = self.decide(round, group.properties, work_max)?;
                if !is_decided {
                    put_off.push(group);
                }
            }
            work_max = work_max.saturating_mul(PATIENCE_FACTOR);
        }
        Ok(())
    }

    /// Repeats rounds until the properties of a group are closed, and returns `true`. Returns `false` if a round is put
    /// off at `work_max`. A round that does not count has corrected a guess, so the next one differs.
    fn decide(&mut self, round: &mut RelaxedRound<'t>, group: PropertySet, work_max: u64) -> Result<bool, EarlyEnd> {
        while !group.intersection(self.ledger.open()).is_empty() {
            let judged = group.union(self.built_in).intersection(self.ledger.open());
            self.restart(round, judged);
            let ending = self.search(round, judged, work_max)?;

            // If messages are tried at few slots, right classes may stay unconfirmed, and the round would have to run
            // again. So the trials may take as much work as the round has.
            if self.tuning.trial_work_max > 0 {
                let round_work = round.work();
                let (_, classes) = round.words().tables_and_classes();
                classes.allow_trials(round_work);
            }
            let has_right_classes = !self.ledger.open().is_empty() && self.infer(round)?;

            match ending {
                RoundEnding::Complete { with_findings } if has_right_classes => {
                    self.conclude(round, group, judged, with_findings)?;
                }
                RoundEnding::Complete { .. } | RoundEnding::Outdated => {}
                RoundEnding::PutOff => return Ok(false),
            }
        }
        Ok(true)
    }

    /// Verifies the symmetry of a complete round whose classes are confirmed, and closes the properties for which it
    /// counts.
    ///
    /// An open property `with_findings` has a run in the relaxed system that no replay has confirmed, so it is given
    /// up. That comes first, because the ledger then clears only those of the `group` that are still open.
    fn conclude(
        &mut self,
        round: &mut RelaxedRound<'t>,
        group: PropertySet,
        judged: PropertySet,
        with_findings: PropertySet,
    ) -> Result<(), EarlyEnd> {
        // Only the verification is missing for a proof, so the search asks for a larger share of work meanwhile.
        self.ledger.note_promise(true);
        let asymmetric = self.symmetry.verify_round(self.ledger, round, judged)?;
        let sound = judged.without(asymmetric);
        self.ledger.note_promise(false);

        // The verification may have split classes.
        if !self.infer(round)? {
            return Ok(());
        }

        self.last_proof_work = round.work();
        self.has_judged_built_in |= self.built_in.without(sound).is_empty();
        self.ledger.note_skipped_facts(round.tables().system().has_skipped_facts());
        self.ledger.give_up(with_findings.intersection(sound));
        let about_ends = ends::about_ends(self.ledger.system());
        self.ledger.clear(group.intersection(sound).without(about_ends))?;
        self.clear_built_in_if_due()?;

        let unproved = ends::prove(self.ledger, self.symmetry, round, sound.intersection(about_ends))?;
        self.ledger.give_up(unproved);
        Ok(())
    }

    /// Clears the built-in property if a round has judged it, and no property is open whose panic it would report. A
    /// deadlock or liveness property reports its own.
    fn clear_built_in_if_due(&mut self) -> Result<(), StopReason> {
        let open_safety = self.open_declared().without(ends::about_ends(self.ledger.system()));
        if self.has_judged_built_in && open_safety.is_empty() {
            self.ledger.clear(self.built_in)?;
        }
        Ok(())
    }

    /// Begins a new round for these properties, with the exchanges that none of them has refuted.
    fn restart(&self, round: &mut RelaxedRound<'_>, judged: PropertySet) {
        round.restart(judged, self.symmetry.exchanges_for(judged));
    }

    /// Returns the groups of the open declared properties, the cheapest first.
    fn open_groups(&self, round: &mut RelaxedRound<'_>) -> Vec<PropertyGroup> {
        let (tables, classes) = round.words().tables_and_classes();
        group_properties(tables, classes, self.open_declared())
    }

    /// Infers the classes for the next round, and returns whether they confirm those that the last round has used. Also
    /// returns `true` if no property is open, because nothing depends on the classes then.
    fn infer(&mut self, round: &mut RelaxedRound<'_>) -> Result<bool, StopReason> {
        if self.ledger.open().is_empty() {
            return Ok(true);
        }

        self.ledger.enter(Stage::Learning);
        let (tables, classes) = round.words().tables_and_classes();
        classes.infer(tables, &mut |tables, classes| {
            self.report(tables.work() + classes.work(), 0, || tables.bytes() + classes.bytes())
        })
    }

    /// Gives the ledger the work that it does not have yet. `current_work` is the total on the tables and the classes,
    /// and on the plain round if one is running. The rounds with pools report their own work.
    ///
    /// # Errors
    /// At a limit.
    fn report(&mut self, current_work: u64, queued: u64, bytes: impl FnOnce() -> usize) -> Result<(), StopReason> {
        let total_work = self.finished_work + current_work;
        debug_assert!(total_work >= self.reported_work, "work only grows");
        let new_work = total_work - self.reported_work;
        self.reported_work = total_work;

        self.ledger.spend(new_work, queued, || bytes() + self.pooled.as_ref().map_or(0, PooledRounds::bytes))
    }
}
