//! How much work do the rounds with pools get, and what do they do with it?
//!
//! A *round* is one search of the relaxed system for some properties. In a *plain* round a node is in one *slot*, which
//! is its state without its inbox. With [*pools*](super::pools) it is in all slots at once that it can reach without
//! saving. That only adds runs, so these rounds can prove a property. They leave it to the plain rounds if they have a
//! *finding*, which is a counterexample or a witness.
//!
//! Pools suit a protocol whose safety rests on what it saves, such as Raft. In others, such as Zab, the runs that they
//! add lead to messages and slots that no real run has. So these rounds have their own tables and *classes* of
//! messages. They get most of the work while the plain rounds confirm what they discover, and wait otherwise.
//!
//! # Example
//!
//! The plain rounds have done 16,000 units of work since the last turn, and have finished scouting. The rounds with
//! pools know 96 messages that differ in more than the names of interchangeable nodes.
//!
//! ```text
//! messages that the plain rounds lack    finding of an invariant    work of this turn
//! 3                                      no                         128,000
//! 3                                      yes                        2,000
//! 4, which is more than 96 / 32          either                     0
//! ```
//!
//! The plain rounds never stop, so the search ends if they do. The shares affect no verdict. A proof needs all that a
//! plain round needs, and symmetric keys: see [`PooledRounds::conclude`].

use std::collections::VecDeque;

use quorate_system::system::{Feature, PropertySet, built_in_ix};

use super::ends;
use super::groups::group_properties;
use super::guards::Guard;
use super::round::RelaxedRound;
use super::symmetry::{EarlyEnd, GuessedSymmetry};
use super::tables::MessageId;
use crate::proof::{Ledger, Stage};

/// The rounds with pools get this many times the work of the plain rounds.
const SHARE_FACTOR: u64 = 8;
/// After a finding of an invariant, they get the work of the plain rounds divided by this.
const DOUBTFUL_DIVISOR: u64 = 8;
/// How far they may be ahead during the first plain scouting round, which finds nearly all messages.
const EARLY_LEAD: LeadLimit = LeadLimit { message_divisor: 12, slot_factor: 4 };
/// How far they may be ahead after that round.
const LATE_LEAD: LeadLimit = LeadLimit { message_divisor: 32, slot_factor: 2 };
/// The work that the round with all properties may always take.
const ROUND_WORK_MIN: u64 = 1 << 13;
/// Pools are tried if more than one in so many steps of the nodes keeps the storage.
const VOLATILE_DIVISOR: usize = 4;
/// A round that is put off gets this many times the work in its next try.
const PATIENCE_FACTOR: u64 = 4;
/// One state may take this many times the calls of the model so far, within the two bounds below. Beyond that, a pool
/// probably has no end.
const CALLS_FACTOR: u64 = 4;
const STATE_CALLS_MIN: u64 = 1 << 10;
const STATE_CALLS_MAX: u64 = 1 << 17;

/// How much more than the plain rounds those with pools may have discovered.
#[derive(Clone, Copy)]
struct LeadLimit {
    /// The plain rounds may lack one in so many of the messages.
    message_divisor: usize,
    /// The rounds with pools may have this many times the slots.
    slot_factor: usize,
}

/// What a round with pools is for. A job takes as many rounds as it needs.
#[derive(Clone, Copy)]
enum PooledJob {
    /// Learning the steps of the nodes, without properties.
    Scout,
    /// Proving all open properties at once. If that takes long, they are divided into groups.
    All,
    /// Proving a group of properties. Beyond `work_max`, the next group gets its try.
    Group { properties: PropertySet, work_max: u64 },
}

/// The plain rounds, as they were at the last turn.
struct PlainProgress {
    work: u64,
    bytes: usize,
    message_count: usize,
    /// Their work at the last turn before which they had sent a new message.
    discovery_work: u64,
}

/// The rounds with pools, between their turns. All work is counted in steps of the full search.
pub(super) struct PooledRounds<'t> {
    round: RelaxedRound<'t>,
    /// The first job is the current one.
    jobs: VecDeque<PooledJob>,
    /// The properties of the running round. `None` between two rounds.
    judged: Option<PropertySet>,
    /// The properties that have had a finding in the latest round.
    found: PropertySet,
    /// The properties that are left to the plain rounds.
    declined: PropertySet,
    /// The last property of the system, which says that the model's code does not fail. The plain rounds clear it.
    built_in: PropertySet,
    has_judged_built_in: bool,
    /// Whether the rounds keep only one image of each state, under the exchanges of interchangeable nodes.
    uses_exchanges: bool,
    /// The work that a round for all properties may take.
    round_work_max: u64,
    /// How much of the work on the current round, the tables and the classes the ledger has.
    reported_work: u64,
    /// The work that is left of the turns so far. An expansion cannot be interrupted, so it may be negative.
    credit: i64,
    plain: PlainProgress,
}

impl<'t> PooledRounds<'t> {
    /// Starts from what the plain rounds have learned with `plain_work`. The first `scout_count` jobs only scout.
    /// Returns `None` if pools cannot help.
    pub(super) fn beside(
        ledger: &Ledger<'_>,
        plain: &mut RelaxedRound<'t>,
        plain_work: u64,
        scout_count: usize,
    ) -> Option<Self> {
        // What production code does is confirmed on real runs to its states, and the slots of a pool may have none.
        if !has_many_volatile_steps(plain) || ledger.system().internals().views.features().contains(&Feature::RealNodes)
        {
            return None;
        }

        let message_count = plain.tables().message_count();
        Some(Self {
            round: plain.fork(),
            jobs: std::iter::repeat_n(PooledJob::Scout, scout_count).chain([PooledJob::All]).collect(),
            judged: None,
            found: PropertySet::EMPTY,
            declined: PropertySet::EMPTY,
            built_in: PropertySet::EMPTY.with(built_in_ix(ledger.system().properties())),
            has_judged_built_in: false,
            uses_exchanges: true,
            round_work_max: plain_work.max(ROUND_WORK_MIN),
            reported_work: plain.words().shared_work(),
            credit: 0,
            plain: PlainProgress { work: plain_work, bytes: 0, message_count, discovery_work: 0 },
        })
    }

    /// Returns whether the rounds with pools have nothing more to prove, or have given up.
    pub(super) fn is_over(&self) -> bool {
        self.jobs.is_empty()
    }

    /// Returns whether a round that counts had no finding of the built-in property.
    pub(super) fn has_judged_built_in(&self) -> bool {
        self.has_judged_built_in
    }

    /// Estimates the bytes in use, without those of the plain rounds.
    pub(super) fn bytes(&self) -> usize {
        self.round.bytes()
    }

    /// Returns the work of the next turn, in proportion to what the plain rounds have done since the last one. They
    /// have done `plain_work` in all. Also reports to the ledger whether pools look promising.
    pub(super) fn next_share(&mut self, ledger: &mut Ledger<'_>, plain: &mut RelaxedRound<'_>, plain_work: u64) -> u64 {
        let new_work = plain_work - self.plain.work;
        self.plain.work = plain_work;
        self.plain.bytes = plain.bytes();
        if plain.tables().message_count() > self.plain.message_count {
            self.plain.message_count = plain.tables().message_count();
            self.plain.discovery_work = plain_work;
        }

        // While the first scouting round still finds new messages, those that it lacks are no sign of unreal runs.
        let is_first_scout = plain.is_scouting() && plain.work() == plain_work;
        let is_catching_up = is_first_scout && plain_work < 2 * self.plain.discovery_work;
        let must_wait = !is_catching_up && self.is_ahead(plain, if is_first_scout { EARLY_LEAD } else { LATE_LEAD });
        let is_doubtful = self.has_failed_on_invariant(ledger);
        ledger.note_promise(!must_wait && !is_doubtful);

        if must_wait {
            0
        } else if is_doubtful {
            new_work / DOUBTFUL_DIVISOR
        } else {
            new_work * SHARE_FACTOR
        }
    }

    /// Returns whether an open property other than a witness has had a finding with pools, or was declined. Either it
    /// is violated or pools do not suit the protocol, and in both cases the plain rounds should get the work.
    fn has_failed_on_invariant(&self, ledger: &Ledger<'_>) -> bool {
        let failed = self.found.union(self.declined).intersection(ledger.open());
        failed.iter().any(|property_ix| !ledger.system().properties()[property_ix].kind.is_witness())
    }

    /// Returns whether the rounds with pools know more messages or slots than the limit allows, compared with the plain
    /// rounds. That suggests that they explore runs which the real system lacks.
    fn is_ahead(&mut self, plain: &mut RelaxedRound<'_>, limit: LeadLimit) -> bool {
        let (tables, classes) = self.round.words().tables_and_classes();
        let (plain_tables, plain_classes) = plain.words().tables_and_classes();

        // Messages that differ only in the names of interchangeable nodes are an orbit, and count once.
        let mut orbit_count = 0;
        let mut unconfirmed_count = 0;
        for message_id in 0..tables.message_count() as MessageId {
            if tables.address(message_id).orbit == message_id {
                orbit_count += 1;
                unconfirmed_count += usize::from(plain_tables.known_message(tables.receipt(message_id)).is_none());
            }
        }

        // Walks often miss a single message, such as the commit after five votes.
        let unconfirmed_max = usize::max(orbit_count / limit.message_divisor, 1);
        unconfirmed_count > unconfirmed_max || classes.slot_count() > limit.slot_factor * plain_classes.slot_count()
    }

    /// Continues the jobs with this much more work, and clears the properties that the rounds prove.
    ///
    /// # Errors
    /// At a limit, or if a step refutes an exchange of nodes.
    pub(super) fn take_turn<'a>(
        &mut self,
        ledger: &mut Ledger<'a>,
        symmetry: &mut GuessedSymmetry<'a>,
        work: u64,
    ) -> Result<(), EarlyEnd> {
        self.credit += work as i64;
        while self.credit > 0
            && let Some(&job) = self.jobs.front()
        {
            match self.judged {
                None => self.begin_round(ledger, symmetry, job)?,
                Some(judged) => self.advance_round(ledger, symmetry, job, judged)?,
            }
            // An endless round lacks messages or slots, so it must never reach its conclusion.
            if self.round.words().is_endless() {
                self.jobs.clear();
            }

            let total_work = self.round.work() + self.round.words().shared_work();
            let new_work = total_work - self.reported_work;
            self.reported_work = total_work;
            self.credit -= new_work as i64;
            ledger.spend(new_work, self.round.counts().queued, || self.plain.bytes + self.round.bytes())?;
        }
        Ok(())
    }

    /// Returns the properties for which a job is still useful. Every round with properties judges the built-in one, so
    /// that needs a round of its own only if it is the last.
    fn wanted(&self, ledger: &Ledger<'_>, job: PooledJob) -> PropertySet {
        let open = ledger.open().without(self.declined);
        let needs_only_built_in = ledger.open() == self.built_in && !self.has_judged_built_in;
        match job {
            PooledJob::Group { properties, .. } => open.intersection(properties),
            PooledJob::Scout | PooledJob::All if needs_only_built_in => open,
            PooledJob::Scout | PooledJob::All => open.without(self.built_in),
        }
    }

    /// Begins a round for the current job with newly inferred classes, or drops the job if it is no longer useful.
    fn begin_round(
        &mut self,
        ledger: &mut Ledger<'_>,
        symmetry: &GuessedSymmetry<'_>,
        job: PooledJob,
    ) -> Result<(), EarlyEnd> {
        let wanted = self.wanted(ledger, job);
        if wanted.is_empty() {
            self.jobs.pop_front();
            return Ok(());
        }
        self.infer(ledger)?;

        let is_scout = matches!(job, PooledJob::Scout);
        let judged =
            if is_scout { PropertySet::EMPTY } else { wanted.union(self.built_in).intersection(ledger.open()) };
        self.round.restart(judged, if self.uses_exchanges { symmetry.exchanges_for(judged) } else { Vec::new() });
        // The work of a round starts at 0.
        self.reported_work = self.round.words().shared_work();

        // If a restart gives a budget back, crashes must be paid. Otherwise the budget would grow without end.
        let has_free_faults = !ledger.system().internals().views.features().contains(&Feature::CrashesAtOnce);
        self.round.words().use_pools(has_free_faults);
        if is_scout {
            self.round.scout();
        }

        self.limit_calls();
        self.judged = Some(judged);
        self.found = self.round.begin(judged).properties;
        Ok(())
    }

    /// Limits the calls of the model for the next state, so that a pool without end makes the round endless.
    fn limit_calls(&mut self) {
        let call_count = self.round.tables().call_count();
        let allowance = (CALLS_FACTOR * call_count).clamp(STATE_CALLS_MIN, STATE_CALLS_MAX);
        self.round.words().limit_calls(call_count + allowance);
    }

    /// Expands one state of the running round. Ends the round instead if it can prove nothing more, or is complete.
    fn advance_round<'a>(
        &mut self,
        ledger: &mut Ledger<'a>,
        symmetry: &mut GuessedSymmetry<'a>,
        job: PooledJob,
        judged: PropertySet,
    ) -> Result<(), EarlyEnd> {
        let wanted = self.wanted(ledger, job);
        let has_failing_code = !self.found.intersection(self.built_in).is_empty();
        if wanted.without(self.found).is_empty() || has_failing_code {
            self.judged = None;
            // Wrong classes can cause a finding. So a property is declined only if they were right, and otherwise the
            // job gets another round. Where the model's code fails, no round with pools is of use.
            if !wanted.is_empty() && self.infer(ledger)? {
                self.declined = if has_failing_code { PropertySet::ALL } else { self.declined.union(self.found) };
            }
            return Ok(());
        }

        self.limit_calls();
        let mut findings = Vec::new();
        let has_expanded = self.round.expand(judged.intersection(ledger.open()).without(self.found), &mut findings);
        if !has_expanded {
            self.judged = None;
            return match job {
                PooledJob::Scout => self.finish_scouting(ledger),
                PooledJob::All | PooledJob::Group { .. } => self.conclude(ledger, symmetry, judged),
            };
        }

        for finding in findings {
            self.found = self.found.union(finding.properties);
        }
        self.put_off_if_large(ledger, job, judged);
        Ok(())
    }

    /// Changes the jobs if the running round has exceeded its work. The job for all properties is divided into groups,
    /// and a group goes to the end of the queue with a higher limit. The only job left is never put off.
    fn put_off_if_large(&mut self, ledger: &Ledger<'_>, job: PooledJob, judged: PropertySet) {
        let work = self.round.work().saturating_add(self.round.verification_work());
        let wanted = self.wanted(ledger, job).without(self.found);

        match job {
            PooledJob::All if work > self.round_work_max && wanted != self.built_in => {
                let (tables, classes) = self.round.words().tables_and_classes();
                let groups = group_properties(tables, classes, judged.without(self.built_in));
                let work_max = PATIENCE_FACTOR * self.round_work_max;
                self.jobs = groups
                    .iter()
                    .map(|group| PooledJob::Group { properties: group.properties.intersection(wanted), work_max })
                    .collect();

                // The round of a single group would be this one again, so it continues.
                if groups.len() > 1 {
                    self.judged = None;
                }
            }
            PooledJob::Group { work_max, .. } if work > work_max && self.jobs.len() > 1 => {
                self.jobs.pop_front();
                self.jobs
                    .push_back(PooledJob::Group { properties: wanted, work_max: work.saturating_mul(PATIENCE_FACTOR) });
                self.judged = None;
            }
            PooledJob::Scout | PooledJob::All | PooledJob::Group { .. } => {}
        }
    }

    /// Ends the job of a complete scouting round. If its classes were right, further scouting is dropped too.
    fn finish_scouting(&mut self, ledger: &mut Ledger<'_>) -> Result<(), EarlyEnd> {
        let has_right_classes = self.infer(ledger)?;
        self.round_work_max = self.round_work_max.max(2 * self.round.work());

        self.jobs.pop_front();
        if has_right_classes {
            self.jobs.retain(|job| !matches!(job, PooledJob::Scout));
        }
        Ok(())
    }

    /// Clears those properties of a complete round that had no finding, if the round counts for them. For that:
    ///
    /// 1. The inference confirms the classes that the round has used.
    /// 2. Slots that may share a pool, because they have one *key*, still may after interchangeable nodes change
    ///    places.
    /// 3. These exchanges of nodes preserve the steps, the assumptions and the property.
    /// 4. No inbox has a message whose delivery there is *irregular*, so that an exchange does not preserve it. A
    ///    round without exchanges may have one, because the classes assume nothing about such a message.
    /// 5. Another inference confirms the classes again, because the verification can split them.
    ///
    /// The job stays in the queue, and gets another round for the properties that are neither cleared nor declined.
    fn conclude<'a>(
        &mut self,
        ledger: &mut Ledger<'a>,
        symmetry: &mut GuessedSymmetry<'a>,
        judged: PropertySet,
    ) -> Result<(), EarlyEnd> {
        if !self.infer(ledger)? {
            return Ok(());
        }
        self.declined = self.declined.union(self.found);

        let exchanges = self.round.exchanges().to_vec();
        if !self.round.words().has_symmetric_keys(&exchanges) && !self.round.tables().lacks(Guard::SymmetricKeys) {
            self.declined = self.declined.union(judged);
            return Ok(());
        }

        let counts = self.round.counts();
        ledger.statistics().distinct = counts.distinct;
        ledger.statistics().generated = counts.generated;
        let asymmetric = symmetry.verify_round(ledger, &mut self.round, judged)?;
        let proved = judged.without(asymmetric).without(self.found);

        let is_irregular = !exchanges.is_empty() && self.round.words().irregularity().is_some();
        if is_irregular && !self.round.tables().lacks(Guard::IrregularDeliveries) {
            // The plain rounds may never have that delivery. So they keep the exchange, and only these rounds drop it.
            self.uses_exchanges = false;
            return Ok(());
        }
        if !self.infer(ledger)? {
            return Ok(());
        }

        self.has_judged_built_in |= self.built_in.without(proved).is_empty();
        ledger.note_skipped_facts(self.round.tables().system().has_skipped_facts());
        let about_ends = ends::about_ends(ledger.system());
        ledger.clear(proved.without(self.built_in).without(about_ends))?;

        // A plain round would have nearly the same pairs of nodes, at a much higher price.
        let unproved = ends::prove(ledger, symmetry, &mut self.round, proved.intersection(about_ends))?;
        ledger.give_up(unproved);
        Ok(())
    }

    /// Infers the classes for the next round, and returns whether they confirm those that the last round has used. The
    /// work of that is charged to the turns.
    fn infer(&mut self, ledger: &mut Ledger<'_>) -> Result<bool, EarlyEnd> {
        ledger.enter(Stage::Learning);
        let round_work = self.round.work();
        let (tables, classes) = self.round.words().tables_and_classes();

        let has_right_classes = classes.infer(tables, &mut |tables, classes| {
            let total_work = round_work + tables.work() + classes.work();
            let new_work = total_work - self.reported_work;
            self.reported_work = total_work;
            self.credit -= new_work as i64;
            ledger.spend(new_work, 0, || self.plain.bytes + tables.bytes() + classes.bytes())
        })?;

        ledger.enter(Stage::Searching);
        Ok(has_right_classes)
    }
}

/// Returns whether enough of the known steps are *volatile*: their node has saved something, and the step keeps that as
/// it is. Pools save states by not branching on such steps.
fn has_many_volatile_steps(plain: &mut RelaxedRound<'_>) -> bool {
    let (tables, classes) = plain.words().tables_and_classes();
    let nodes = tables.system();

    let mut volatile_count = 0;
    for (node, [from, to]) in classes.edges() {
        let before = nodes.storage(node, from);
        let after = nodes.storage(node, to);
        volatile_count += usize::from(before.is_some() && before == after);
    }
    volatile_count * VOLATILE_DIVISOR > classes.edge_count()
}
