//! Which properties must a reduction still decide, how much has it worked, and what has it achieved?
//!
//! A [`Ledger`] is the only connection between a reduction and the check around it, which is its [`Supervisor`]. A
//! property is *open* until the reduction closes it. A *finding* is a counterexample or a witness. With four
//! properties:
//!
//! ```text
//! call                                                    open afterwards   recorded
//! new                                                     0, 1, 2, 3
//! offer(1, path), and the supervisor accepts the path     0, 2, 3           the finding, by the supervisor
//! report(work), and another search has decided 3          0, 2
//! give_up({2}), since its finding has not replayed        0                 2 in `Proof::unreal`
//! clear({0, 1})                                           none              0 in `Proof::cleared`
//! ```
//!
//! Each call affects only properties that are open. So the last one does not clear 1, and no property gets two results.
//! Work is counted in steps of the full search and not in time, so that a check gives the same counts on each machine.
//!
//! A proof that has skipped facts because of `reads_fact` rests on a test. Unless the supervisor accepts that, `clear` only
//! closes its properties as *likely*. When none is open any more, the search runs again for these, with all facts.

use quorate_search::engine::{Path, Stage, Statistics, StopReason};
use quorate_system::system::{
    ConditionVerifier, Explain, FairnessOverride, Preserved, PropertySet, SymmetryVerifier, Unverified, Verification,
};

use super::Obstacle;

/// The work that [`Ledger::spend`] collects for a report, in steps of the full search.
const REPORT_WORK: u64 = 1 << 16;
/// The least work for proving the likely properties with all facts. That is some seconds.
const ALL_FACTS_WORK_MIN: u64 = 1 << 25;
/// That proof may also take this many times the work of the search before it.
const ALL_FACTS_WORK_FACTOR: u64 = 8;

/// Gives a reduction its share of work, applies the limits, and takes its results.
pub trait Supervisor {
    /// Takes the work since the last report, in steps of the full search, and the number of states that wait in the
    /// reduction's queue. It may block until the reduction has its next turn. Returns the properties that are still
    /// wanted.
    ///
    /// # Errors
    /// If the search must end.
    fn report(&mut self, work: u64, proof: &Proof, queued: u64) -> Result<PropertySet, StopReason>;

    /// Takes a path of the real system to a finding of a property. Returns whether the supervisor accepts the path.
    fn found(&mut self, property_ix: usize, path: Path) -> bool;

    /// Takes properties that have no finding in any run. `searched` is the system that has recorded what the proof has met.
    ///
    /// # Errors
    /// If what the proof rests on was not confirmed.
    fn cleared(&mut self, properties: PropertySet, proof: &Proof, searched: &dyn Explain) -> Result<(), StopReason>;

    /// Whether a proof counts although it [has skipped facts](Proof::has_skipped_facts).
    fn accepts_named_facts(&self) -> bool {
        true
    }

    /// Takes properties that have only such a proof, which it does not accept. With all facts their search is too large.
    fn left_unproved(&mut self, _properties: PropertySet) {}

    /// Returns the test whether the check has time left, and is not interrupted.
    fn time_check(&self) -> Box<dyn Fn() -> bool + Sync + '_> {
        Box::new(|| true)
    }
}

/// What a reduction has achieved.
#[derive(Clone, Debug, Default)]
pub struct Proof {
    /// The properties that have no finding in any run.
    pub cleared: PropertySet,
    /// The properties that the reduction has given up, mostly for findings that the real system has not confirmed.
    pub unreal: PropertySet,
    /// Why the reduction did not finish. `None` if it did.
    pub cut: Option<StopReason>,
    /// What in the protocol has kept the reduction from a verdict, if something has.
    pub obstacle: Option<Obstacle>,
    /// Whether it rests on `reads_fact`.
    pub has_skipped_facts: bool,
    /// Whether it rests on a test that the conditions ignore the network.
    pub has_tested_network: bool,
    /// See [`SearchRun::may_starve`](quorate_search::engine::SearchRun::may_starve).
    pub may_starve: bool,
    /// Whether the reduction has signs that it suits the model, before any proof.
    pub is_promising: bool,
    /// Whether its present round has all its states, and is being analysed.
    pub has_whole_graph: bool,
    /// An estimate of the real states that the states of its last round stand for. 0 if the reduction has none.
    pub represented_count: u64,
    /// What the reduction has done last.
    pub stage: Stage,
    /// The counts of the last round.
    pub statistics: Statistics,
}

/// The record of one reduction on one system. A property is open until it is found, cleared, given up or no longer
/// wanted.
pub struct Ledger<'a> {
    system: &'a dyn Explain,
    fairness: FairnessOverride,
    supervisor: &'a mut dyn Supervisor,
    /// Invariant: it has no property that `proof` has as cleared or given up.
    open: PropertySet,
    proof: Proof,
    /// The verifier of [`refuted_exchange`](Self::refuted_exchange), from its first call on. It remembers what has
    /// passed.
    verifier: Option<Box<dyn SymmetryVerifier + 'a>>,
    /// The work that [`spend`](Self::spend) has collected since its last report.
    unreported_work: u64,
    /// All reported work.
    work: u64,
    /// The work at which the search with all facts ends, once that has begun.
    work_max: Option<u64>,
    /// The properties that are closed by a proof which the supervisor does not accept.
    likely: PropertySet,
    /// Whether the search has ended because it needs more facts.
    lacks_facts: bool,
}

impl<'a> Ledger<'a> {
    /// Opens a ledger without results. The `open` properties must be [decidable](super::decidable) by the reduction
    /// that gets it.
    pub fn new(
        system: &'a dyn Explain,
        open: PropertySet,
        fairness: FairnessOverride,
        supervisor: &'a mut dyn Supervisor,
    ) -> Self {
        Self {
            system,
            fairness,
            supervisor,
            open,
            proof: Proof::default(),
            verifier: None,
            unreported_work: 0,
            work: 0,
            work_max: None,
            likely: PropertySet::EMPTY,
            lacks_facts: false,
        }
    }

    /// Runs a search until it ends, or until a limit cancels it between two calls of the model. It starts again if it
    /// has left out facts that matter. Returns what it has achieved, which is valid however it has ended.
    pub fn run(mut self, mut search: impl FnMut(&mut Self) -> Result<(), StopReason>) -> Proof {
        // The numbers of values must not depend on threads, because the work of a reduction depends on them.
        let ended = quorate_system::cancel::within(None, || {
            quorate_system::parallel::alone(|| {
                self.search_with_enough_facts(&mut search)?;
                self.prove_likely(&mut search)
            })
        });

        let cut = match ended {
            Ok(Ok(())) => None,
            Ok(Err(reason)) => Some(reason),
            Err(cancelled) => Some(cancelled.into()),
        };
        Proof { cut, ..self.proof }
    }

    /// Runs a search, and repeats it as long as [`clear`](Self::clear) ends it for a fact of the history that it has
    /// left out. The next search records that fact. The properties that were given up are open again, since the missing
    /// fact may have caused their false findings.
    fn search_with_enough_facts(
        &mut self,
        mut search: impl FnMut(&mut Self) -> Result<(), StopReason>,
    ) -> Result<(), StopReason> {
        loop {
            let ended = search(self);
            if !std::mem::take(&mut self.lacks_facts) {
                return ended;
            }

            self.open = self.open.union(std::mem::take(&mut self.proof.unreal));
        }
    }

    /// Runs the search again for the likely properties, with all facts and a limit on its work.
    fn prove_likely(&mut self, search: impl FnMut(&mut Self) -> Result<(), StopReason>) -> Result<(), StopReason> {
        if self.likely.is_empty() {
            return Ok(());
        }

        if let Some(nodes) = self.system.internals().views.nodes() {
            nodes.record_all_facts();
        }
        self.proof.has_skipped_facts = false;
        self.open = self.open.union(std::mem::take(&mut self.likely));
        self.work_max = Some(self.work + ALL_FACTS_WORK_MIN.max(self.work * ALL_FACTS_WORK_FACTOR));

        let ended = self.search_with_enough_facts(search);
        if ended.is_err() && self.is_work_spent() {
            self.supervisor.left_unproved(std::mem::take(&mut self.open));
            return Ok(());
        }
        ended
    }

    fn is_work_spent(&self) -> bool {
        self.work_max.is_some_and(|work_max| self.work > work_max)
    }

    /// The real system, on which findings must replay.
    pub(super) fn system(&self) -> &'a dyn Explain {
        self.system
    }

    /// How the check changes the fairness that each property declares.
    pub(super) fn fairness(&self) -> FairnessOverride {
        self.fairness
    }

    /// The properties that the reduction must still decide. Each report can remove some.
    #[inline]
    pub(super) fn open(&self) -> PropertySet {
        self.open
    }

    /// The properties that it has proved so far.
    pub(super) fn cleared(&self) -> PropertySet {
        self.proof.cleared
    }

    /// Returns the test whether the check has time left, for work that cannot [report](Self::report) on its way.
    pub(super) fn time_check(&self) -> Box<dyn Fn() -> bool + Sync + '_> {
        self.supervisor.time_check()
    }

    /// Gives the supervisor the path to a finding of an open property, and closes the property if the path is accepted.
    /// Returns whether it has closed it. The path is `None` if the finding has not replayed.
    pub(super) fn offer(&mut self, property_ix: usize, path: Option<Path>) -> bool {
        let Some(path) = path else { return false };
        if !self.open.contains(property_ix) {
            return false;
        }

        let is_accepted = self.supervisor.found(property_ix, path);
        if is_accepted {
            self.open = self.open.without(PropertySet::EMPTY.with(property_ix));
        }

        is_accepted
    }

    /// Closes these properties as proved, as far as they are open. A later limit does not undo that.
    ///
    /// # Errors
    /// If a condition depends on a fact of the history that the search has left out, or the supervisor does not confirm
    /// the proof. Nothing is cleared then.
    pub(super) fn clear(&mut self, properties: PropertySet) -> Result<(), StopReason> {
        self.clear_by(self.system, properties)
    }

    /// Like [`clear`](Self::clear), after a search of another form of the system, which has the same properties.
    pub(super) fn clear_by(&mut self, searched: &dyn Explain, properties: PropertySet) -> Result<(), StopReason> {
        let properties = properties.intersection(self.open);

        // A missing fact can also cause findings that no run has.
        let tested = properties.union(self.proof.unreal);
        if self.proof.has_skipped_facts
            && !tested.is_empty()
            && self.system.internals().views.nodes().is_some_and(|it| !it.test_unread_facts(tested))
        {
            self.lacks_facts = true;
            return Err(StopReason::Reduced);
        }

        if self.proof.has_skipped_facts && !self.supervisor.accepts_named_facts() {
            self.likely = self.likely.union(properties);
            self.open = self.open.without(properties);
            return Ok(());
        }

        if !properties.is_empty() {
            self.supervisor.cleared(properties, &self.proof, searched)?;
        }

        self.proof.cleared = self.proof.cleared.union(properties);
        self.open = self.open.without(properties);
        Ok(())
    }

    /// Closes these properties without a verdict, as far as they are open. Another search may still decide them.
    pub(super) fn give_up(&mut self, properties: PropertySet) {
        self.proof.unreal = self.proof.unreal.union(properties.intersection(self.open));
        self.open = self.open.without(properties);
    }

    /// Records an obstacle, and returns the reason with which a search ends at it.
    pub(super) fn obstruct(&mut self, obstacle: Obstacle) -> StopReason {
        self.proof.obstacle = Some(obstacle);
        StopReason::Reduced
    }

    /// Forgets this obstacle, for a search that has another way. Returns whether it was the recorded one.
    pub(super) fn withdraw(&mut self, obstacle: &Obstacle) -> bool {
        self.proof.obstacle.take_if(|recorded| recorded == obstacle).is_some()
    }

    /// Returns one of the `pairs` of nodes whose swap changes the result of an assumption, or of one of these
    /// properties that is still open, in a state that the verifier has. `None` means that the conditions are symmetric
    /// there.
    ///
    /// The calls of the model must be [verified](Self::refuted_exchange) first: a wrong renaming can have images
    /// without end.
    pub(super) fn exchange_seen_by_conditions(
        &mut self,
        verifier: &mut dyn ConditionVerifier,
        properties: PropertySet,
        pairs: &[[usize; 2]],
    ) -> Result<Option<[usize; 2]>, StopReason> {
        let stage = std::mem::replace(&mut self.proof.stage, Stage::Verifying);

        // The verifier works in portions, so that a limit can end it.
        let refuted = loop {
            let (verification, work) = verifier.verify(pairs, properties.intersection(self.open));
            if work > 0 {
                self.note_bytes(verifier.bytes());
                self.report(work, 0)?;
            }

            match verification {
                Verification::Unfinished => {}
                Verification::Preserved => break None,
                Verification::Refuted(pair) => break Some(pair),
            }
        };

        self.enter(stage);
        Ok(refuted)
    }

    /// A search that records only some facts calls this before it clears a property.
    pub(super) fn note_skipped_facts(&mut self, has_skipped: bool) {
        self.proof.has_skipped_facts |= has_skipped;
    }

    /// Records a test that the conditions ignore the network, and gives up the `readers`, which have failed it.
    pub(super) fn note_network_readers(&mut self, readers: PropertySet) {
        self.proof.has_tested_network = true;
        if !readers.intersection(self.open).is_empty() {
            self.proof.obstacle = Some(Obstacle::ReadsNetwork);
        }
        self.give_up(readers);
    }

    /// Sets [`Proof::may_starve`].
    pub(super) fn note_starvation(&mut self, may_starve: bool) {
        self.proof.may_starve = may_starve;
    }

    /// Sets [`Proof::is_promising`].
    pub(super) fn note_promise(&mut self, is_promising: bool) {
        self.proof.is_promising = is_promising;
    }

    /// Sets [`Proof::has_whole_graph`].
    pub(super) fn note_whole_graph(&mut self, has_whole_graph: bool) {
        self.proof.has_whole_graph = has_whole_graph;
    }

    /// Sets [`Proof::represented_count`].
    pub(super) fn note_represented(&mut self, count: u64) {
        self.proof.represented_count = count;
    }

    /// Sets the stage that the next reports show.
    pub(super) fn enter(&mut self, stage: Stage) {
        self.proof.stage = stage;
    }

    /// The counts that the next reports show, for the search to update.
    #[inline]
    pub(super) fn statistics(&mut self) -> &mut Statistics {
        &mut self.proof.statistics
    }

    /// Records the memory that the search holds now, beside the tables of the system. The statistics keep the peak of
    /// their sum.
    pub(super) fn note_bytes(&mut self, bytes: usize) {
        let peak = &mut self.proof.statistics.peak_bytes;
        *peak = (*peak).max((bytes + self.system.internals().usage.table_bytes()) as u64);
    }

    /// Returns one of these pairs of nodes whose swap changes a step or its fairness, in the calls of the model so far
    /// or in their images. `None` means that all pairs are interchangeable in these calls.
    ///
    /// No symmetry is trusted. So if the system has no verifier, the first pair counts as refuted.
    pub(super) fn refuted_exchange(&mut self, pairs: &[[usize; 2]]) -> Result<Option<[usize; 2]>, StopReason> {
        let verifier = self
            .verifier
            .take()
            .or_else(|| self.system.internals().verifiers.symmetry_verifier(Preserved::StepsAndFairness));
        let Some(mut verifier) = verifier else { return Ok(pairs.first().copied()) };

        let refuted = self.verify(&mut *verifier, pairs);
        self.verifier = Some(verifier);

        refuted
    }

    /// Runs a verifier of symmetry as a stage of the search, and counts its work. Returns the pair of nodes that it
    /// refutes, or `None` if it has verified all `pairs`.
    ///
    /// # Errors
    /// If a limit ends the verification. No pair is verified then.
    pub(super) fn verify(
        &mut self,
        verifier: &mut dyn SymmetryVerifier,
        pairs: &[[usize; 2]],
    ) -> Result<Option<[usize; 2]>, StopReason> {
        let stage = std::mem::replace(&mut self.proof.stage, Stage::Verifying);

        // The verifier only learns that it must stop. The reason is kept here.
        let mut reported = Ok(());
        let verified = verifier.verify(pairs, &mut |work, bytes| {
            reported = self.spend(work, 0, || bytes);
            reported.is_ok()
        });
        reported?;

        self.enter(stage);
        match verified {
            Ok(()) => Ok(None),
            Err(Unverified::Refuted { pair, .. }) => Ok(Some(pair)),
            Err(Unverified::Stopped) => Err(StopReason::Stopped),
        }
    }

    /// Adds work, and [reports](Self::report) it once [`REPORT_WORK`] has come together. Only then does it call `bytes`
    /// for the memory in use, so a search can call this for each state.
    #[inline]
    pub(super) fn spend(&mut self, work: u64, queued: u64, bytes: impl FnOnce() -> usize) -> Result<(), StopReason> {
        self.unreported_work += work;
        if self.unreported_work < REPORT_WORK {
            return Ok(());
        }

        self.note_bytes(bytes());
        let work = std::mem::take(&mut self.unreported_work);
        self.report(work, queued)
    }

    /// Reports the work since the last report. This may wait for the next share, and close unwanted properties.
    ///
    /// # Errors
    /// If the supervisor ends the search.
    pub(super) fn report(&mut self, work: u64, queued: u64) -> Result<(), StopReason> {
        let wanted = self.supervisor.report(work, &self.proof, queued)?;
        self.open = self.open.intersection(wanted);

        self.work += work;
        if self.is_work_spent() { Err(StopReason::States) } else { Ok(()) }
    }
}

/// The supervisor in tests. It accepts every result, wants every property, and only limits the work.
pub struct WorkLimit {
    work_left: u64,
    found: Vec<(usize, Path)>,
}

impl WorkLimit {
    /// A supervisor that ends a search once it has reported more than this much work.
    pub fn new(work_max: u64) -> Self {
        Self { work_left: work_max, found: Vec::new() }
    }

    /// The findings, each with the index of its property.
    pub fn into_found(self) -> Vec<(usize, Path)> {
        self.found
    }
}

impl Supervisor for WorkLimit {
    fn report(&mut self, work: u64, _: &Proof, _: u64) -> Result<PropertySet, StopReason> {
        self.work_left = self.work_left.checked_sub(work).ok_or(StopReason::States)?;
        Ok(PropertySet::ALL)
    }

    fn found(&mut self, property_ix: usize, path: Path) -> bool {
        self.found.push((property_ix, path));
        true
    }

    fn cleared(&mut self, _: PropertySet, _: &Proof, _: &dyn Explain) -> Result<(), StopReason> {
        Ok(())
    }
}
