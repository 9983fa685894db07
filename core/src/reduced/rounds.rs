//! Learning, the loop over rounds, and the result.

use super::bursts::Walker;
use super::classes::Classes;
use super::round::{Open, Round, Sighting};
use super::run::{events, replay};
use super::tables::{Cache, Tables};
use crate::engine::{Path, Statistics, StopReason};
use crate::simulate::WalkRng;
use crate::system::{Delivery, NodeSystem, PropertySet, ShowsIn, TransitionSystem};

/// Learning ends after so many walks in a row without a new edge, or after [`WALKS_MAX`].
const PATIENCE_WALKS: u64 = 100;
const WALKS_MAX: u64 = 2_000;
/// The steps of such a walk, for each node.
const WALK_STEPS: usize = 50;
/// A property is given up after so many of its findings were no real runs.
const REPLAYS_MAX: u32 = 64;
/// Work is counted in steps of the full search. Running a handler takes as long as this many.
const CALL_WORK: u64 = 60;
/// The work between two reports.
const REPORT_WORK: u64 = 1 << 16;

/// Gives the search its share of time, and takes its findings.
pub(crate) trait Supervisor {
    /// Reports more work, and the counts of the current round. Returns the properties that are still wanted.
    ///
    /// # Errors
    /// If the search must end.
    fn report(&mut self, work: u64, statistics: &Statistics, queued: u64) -> Result<PropertySet, StopReason>;

    /// Takes a path of the real system to a finding. Returns whether it is accepted.
    fn found(&mut self, property_ix: usize, path: Path) -> bool;
}

/// The result of a reduced search.
#[derive(Clone, Debug, Default)]
pub(crate) struct Proof {
    /// The properties that have no finding in any run.
    pub(crate) cleared: PropertySet,
    /// The properties whose findings need a network that duplicates or reorders more than the real one.
    pub(crate) unreal: PropertySet,
    /// Why it did not finish, if it did not.
    pub(crate) cut: Option<StopReason>,
    /// The counts of the last round.
    pub(crate) statistics: Statistics,
}

/// Searches for findings of the `open` properties, which `nodes` must [decide](NodeSystem::decides).
pub(crate) fn prove(
    system: &dyn TransitionSystem,
    nodes: &dyn NodeSystem,
    open: PropertySet,
    supervisor: &mut dyn Supervisor,
) -> Proof {
    let failed_counts = vec![0; system.properties().len()];
    let mut prover =
        Prover { system, supervisor, open, failed_counts, proof: Proof::default(), reported_work: 0, work: 0 };
    // The initial state.
    prover.proof.statistics.distinct = 1;
    match prover.run(nodes) {
        Ok(()) => Proof { cleared: prover.open, ..prover.proof },
        Err(reason) => Proof { cut: Some(reason), ..prover.proof },
    }
}

struct Prover<'p> {
    system: &'p dyn TransitionSystem,
    supervisor: &'p mut dyn Supervisor,
    open: PropertySet,
    /// By property: how many of its findings were no real runs.
    failed_counts: Vec<u32>,
    proof: Proof,
    /// The work of the walks and the finished rounds, without calls of handlers.
    work: u64,
    reported_work: u64,
}

impl<'p> Prover<'p> {
    fn run(&mut self, nodes: &'p dyn NodeSystem) -> Result<(), StopReason> {
        let mut tables = Tables::new(nodes, Cache::default());
        let mut classes = Classes::new(&nodes.start().0[..nodes.node_count()]);
        self.learn(&mut tables, &mut classes)?;
        self.infer(&mut tables, &mut classes)?;
        // Without its assumptions a system may be infinite.
        let mut is_judged = nodes.has_assumptions();
        loop {
            let unexplained = self.search(Round::new(self.system, &mut tables, &mut classes, is_judged), is_judged)?;
            if self.open.is_empty() {
                return Ok(());
            }
            let was_exact = self.infer(&mut tables, &mut classes)?;
            if was_exact && is_judged {
                self.give_up(unexplained);
                return Ok(());
            }
            is_judged |= was_exact;
        }
    }

    /// Learns most of the graphs from walks.
    fn learn(&mut self, tables: &mut Tables<'_>, classes: &mut Classes) -> Result<(), StopReason> {
        let (nodes, mut last_news) = (tables.system(), 0);
        let mut walker = Walker::new(nodes, Delivery::Repeated);
        for walk in 0..WALKS_MAX {
            let (edge_count, kind) = (classes.edge_count(), (WALK_STEPS * nodes.node_count(), nodes.has_assumptions()));
            walker.walk(tables, &mut WalkRng::of(0, walk), kind, |node, before, after, _| {
                classes.add_edge(node, before[node], after[node]);
                self.work += 3;
                true
            });
            self.report(0, tables, 0, || tables.bytes() + classes.bytes())?;
            if classes.edge_count() > edge_count {
                last_news = walk;
            } else if walk > last_news + PATIENCE_WALKS {
                break;
            }
        }
        Ok(())
    }

    /// Returns whether the last round has used the right classes.
    fn infer(&mut self, tables: &mut Tables<'_>, classes: &mut Classes) -> Result<bool, StopReason> {
        let (mut reported, bytes) = (Ok(()), classes.bytes());
        self.work += 8 * classes.edge_count() as u64;
        let was_exact = classes.infer(tables, &mut |tables| {
            reported = self.report(0, tables, 0, || tables.bytes() + bytes);
            reported.is_ok()
        });
        reported.map(|()| was_exact == Some(true))
    }

    /// Runs a round. Returns the open properties that had a finding in it.
    fn search(&mut self, mut round: Round<'_, '_>, is_judged: bool) -> Result<PropertySet, StopReason> {
        let (cards, mut tries) = (self.system.properties(), vec![0; self.failed_counts.len()]);
        let in_steps = PropertySet::of(cards.len(), |ix| cards[ix].kind.shows_in() == ShowsIn::Step);
        let (mut sighted, mut muted) =
            (PropertySet::EMPTY, if is_judged { PropertySet::EMPTY } else { PropertySet::ALL });
        let open =
            |open: PropertySet| Open { in_states: open.without(in_steps), in_steps: open.intersection(in_steps) };
        let mut sightings = vec![round.begin(open(self.open.without(muted)))];
        loop {
            for sighting in sightings.drain(..) {
                for property_ix in sighting.properties.intersection(self.open).without(muted).iter() {
                    (sighted, tries[property_ix]) = (sighted.with(property_ix), tries[property_ix] + 1);
                    self.confirm(&mut round, &sighting, property_ix);
                    // Wrong classes can cause any number of findings.
                    if tries[property_ix] >= REPLAYS_MAX {
                        muted = muted.with(property_ix);
                    }
                }
            }
            let [distinct, generated, queued] = round.counts();
            (self.proof.statistics.distinct, self.proof.statistics.generated) = (distinct, generated);
            let (work, bytes) = (round.work(), round.bytes());
            self.report(work, round.tables(), queued, || bytes)?;
            if round.is_endless() {
                return Err(StopReason::States);
            }
            if self.open.is_empty() || !round.expand(open(self.open.without(muted)), &mut sightings) {
                self.work += work;
                return Ok(sighted.intersection(self.open));
            }
        }
    }

    /// Replays a sighting on the real network, and closes its property if that works or has failed too often.
    fn confirm(&mut self, round: &mut Round<'_, '_>, sighting: &Sighting, property_ix: usize) {
        let Some(events) = round.steps_to(sighting).and_then(|steps| events(round.tables(), &steps)) else { return };
        let property = PropertySet::EMPTY.with(property_ix);
        let path = replay(self.system, round.tables(), &events, property_ix);
        if path.is_some_and(|path| self.supervisor.found(property_ix, path)) {
            self.open = self.open.without(property);
            return;
        }
        self.failed_counts[property_ix] += 1;
        if self.failed_counts[property_ix] == REPLAYS_MAX {
            self.give_up(property);
        }
    }

    fn give_up(&mut self, properties: PropertySet) {
        (self.open, self.proof.unreal) = (self.open.without(properties), self.proof.unreal.union(properties));
    }

    /// Reports to the supervisor if enough work was done. `work` is that of the current round.
    fn report(
        &mut self,
        work: u64,
        tables: &Tables<'_>,
        queued: u64,
        bytes: impl FnOnce() -> usize,
    ) -> Result<(), StopReason> {
        let work = self.work + work + CALL_WORK * tables.computed_count();
        if work >= self.reported_work + REPORT_WORK {
            let statistics = &mut self.proof.statistics;
            statistics.peak_bytes = statistics.peak_bytes.max((bytes() + self.system.table_bytes()) as u64);
            let wanted = self.supervisor.report(work - self.reported_work, statistics, queued)?;
            (self.open, self.reported_work) = (self.open.intersection(wanted), work);
        }
        Ok(())
    }
}
