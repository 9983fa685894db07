//! Learning, the loop over rounds, and the result.

use super::bursts::Walker;
use super::classes::Classes;
use super::growth::Growth;
use super::replay::{events, replay};
use super::round::{Open, Round, Unconfirmed};
use super::tables::{Cache, Tables};
use crate::engine::{Path, Statistics, StopReason};
use crate::simulate::WalkRng;
use crate::system::{Delivery, NodeSystem, PropertySet, ShowsIn, TransitionSystem};

/// Learning ends after so many walks in a row without a new edge, or after [`WALKS_MAX`].
const PATIENCE_WALKS: u64 = 100;
const WALKS_MAX: u64 = 2_000;
/// The steps of such a walk, for each node.
const WALK_STEPS: usize = 50;
/// The walks before these. The first has one step for each node, and each has one more.
const SHORT_WALKS: usize = 16;
/// A property is given up after so many of its findings were no real runs.
const REPLAYS_MAX: u32 = 64;
/// The work between two reports, in steps of the full search.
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

/// The supervisor in tests. It accepts every finding.
pub(crate) struct WorkLimit {
    work_left: u64,
    found: Vec<(usize, Path)>,
}

impl WorkLimit {
    pub(crate) fn new(work_max: u64) -> Self {
        Self { work_left: work_max, found: Vec::new() }
    }

    pub(crate) fn into_found(self) -> Vec<(usize, Path)> {
        self.found
    }
}

impl Supervisor for WorkLimit {
    fn report(&mut self, work: u64, _: &Statistics, _: u64) -> Result<PropertySet, StopReason> {
        self.work_left = self.work_left.checked_sub(work).ok_or(StopReason::States)?;
        Ok(PropertySet::ALL)
    }

    fn found(&mut self, property_ix: usize, path: Path) -> bool {
        self.found.push((property_ix, path));
        true
    }
}

/// The result of a reduced, a commuting or a decoupled search.
#[derive(Clone, Debug, Default)]
pub(crate) struct Proof {
    /// The properties that have no finding in any run.
    pub(crate) cleared: PropertySet,
    /// The properties with findings that the real system has not confirmed.
    pub(crate) unreal: PropertySet,
    /// Why it did not finish, if it did not.
    pub(crate) cut: Option<StopReason>,
    /// What in the protocol has ended it, if something has.
    pub(crate) obstacle: Option<String>,
    /// Whether it rests on [`reads_fact`](crate::model::Protocol::reads_fact).
    pub(crate) has_skipped_facts: bool,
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
    match crate::cancel::within(None, || prover.run(nodes)).unwrap_or_else(|cancelled| Err(cancelled.into())) {
        Ok(()) => Proof { cleared: prover.open, has_skipped_facts: nodes.has_skipped_facts(), ..prover.proof },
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
        let (mut walker, mut growth) = (Walker::new(nodes, Delivery::Repeated), Growth::default());
        // A node that counts duplicates needs new calls in each step, so short walks look for one first.
        for walk in 1..=SHORT_WALKS {
            let kind = (walk * nodes.node_count(), nodes.has_assumptions());
            walker.walk(tables, &mut WalkRng::of(1, walk as u64), kind, |_, _, _, _| true);
            self.check_growth(&mut growth, tables, &walker)?;
        }
        for walk in 0..WALKS_MAX {
            let (edge_count, kind) = (classes.edge_count(), (WALK_STEPS * nodes.node_count(), nodes.has_assumptions()));
            walker.walk(tables, &mut WalkRng::of(0, walk), kind, |node, before, after, _| {
                classes.add_edge(node, before[node], after[node]);
                self.work += 3;
                true
            });
            self.check_growth(&mut growth, tables, &walker)?;
            self.report(0, tables, 0, || tables.bytes() + classes.bytes())?;
            if classes.edge_count() > edge_count {
                last_news = walk;
            } else if walk > last_news + PATIENCE_WALKS {
                break;
            }
        }
        Ok(())
    }

    /// Ends the search if the last walk shows that it would have no end.
    fn check_growth(&mut self, growth: &mut Growth, tables: &mut Tables<'_>, walk: &Walker) -> Result<(), StopReason> {
        self.proof.obstacle = growth.endless_change(tables, walk.last_walk());
        if self.proof.obstacle.is_some() { Err(StopReason::Reduced) } else { Ok(()) }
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
        let mut candidates = vec![round.begin(open(self.open.without(muted)))];
        loop {
            for candidate in candidates.drain(..) {
                for property_ix in candidate.properties.intersection(self.open).without(muted).iter() {
                    (sighted, tries[property_ix]) = (sighted.with(property_ix), tries[property_ix] + 1);
                    self.confirm(&mut round, &candidate, property_ix);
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
                self.proof.obstacle = Some("answers cause new answers without end".to_owned());
                return Err(StopReason::Reduced);
            }
            if self.open.is_empty() || !round.expand(open(self.open.without(muted)), &mut candidates) {
                self.work += work;
                return Ok(sighted.intersection(self.open));
            }
        }
    }

    /// Replays a candidate on the real network, and closes its property if that works or has failed too often.
    fn confirm(&mut self, round: &mut Round<'_, '_>, candidate: &Unconfirmed, property_ix: usize) {
        let Some(events) = round.steps_to(candidate).and_then(|steps| events(round.tables(), &steps)) else { return };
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
        let work = self.work + work + tables.system().call_work() * tables.computed_count();
        if work >= self.reported_work + REPORT_WORK {
            let statistics = &mut self.proof.statistics;
            statistics.peak_bytes = statistics.peak_bytes.max((bytes() + self.system.table_bytes()) as u64);
            let wanted = self.supervisor.report(work - self.reported_work, statistics, queued)?;
            (self.open, self.reported_work) = (self.open.intersection(wanted), work);
        }
        Ok(())
    }
}
