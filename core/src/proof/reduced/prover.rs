//! Learning, the loop over rounds, and the result.

use super::bursts::Walker;
use super::classes::Classes;
use super::growth::Growth;
use super::replay::{events, replay};
use super::round::{Open, Round, Unconfirmed};
use super::tables::{Cache, Tables};
use crate::engine::StopReason;
use crate::proof::{Ledger, Obstacle, Stage};
use crate::simulate::WalkRng;
use crate::system::{Delivery, NodeSystem, PropertySet, ShowsIn};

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

pub(super) fn prove(ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
    let nodes = ledger.system().nodes().expect("the search applies");
    let failed_counts = vec![0; ledger.system().properties().len()];
    // The initial state.
    ledger.statistics().distinct = 1;
    Prover { ledger, failed_counts, reported_work: 0, work: 0 }.run(&*nodes)?;
    ledger.note_skipped_facts(nodes.has_skipped_facts());
    ledger.clear(ledger.open())
}

struct Prover<'p, 'a> {
    ledger: &'p mut Ledger<'a>,
    /// By property: how many of its findings were no real runs.
    failed_counts: Vec<u32>,
    /// The work of the walks and the finished rounds, without calls of handlers.
    work: u64,
    reported_work: u64,
}

impl Prover<'_, '_> {
    fn run(&mut self, nodes: &dyn NodeSystem) -> Result<(), StopReason> {
        let mut tables = Tables::new(nodes, Cache::default());
        let mut classes = Classes::new(&nodes.start().0[..nodes.node_count()]);
        self.learn(&mut tables, &mut classes)?;
        self.infer(&mut tables, &mut classes)?;
        // Without its assumptions a system may be infinite.
        let mut is_judged = nodes.has_assumptions();
        loop {
            let unexplained =
                self.search(Round::new(self.ledger.system(), &mut tables, &mut classes, is_judged), is_judged)?;
            if self.ledger.open().is_empty() {
                return Ok(());
            }
            let was_exact = self.infer(&mut tables, &mut classes)?;
            if was_exact && is_judged {
                self.ledger.give_up(unexplained);
                return Ok(());
            }
            is_judged |= was_exact;
        }
    }

    /// Learns most of the graphs from walks.
    fn learn(&mut self, tables: &mut Tables<'_>, classes: &mut Classes) -> Result<(), StopReason> {
        self.ledger.enter(Stage::Learning);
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
        let change = growth.endless_change(tables, walk.last_walk());
        change.map_or(Ok(()), |change| Err(self.ledger.obstruct(Obstacle::Handler(change))))
    }

    /// Returns whether the last round has used the right classes.
    fn infer(&mut self, tables: &mut Tables<'_>, classes: &mut Classes) -> Result<bool, StopReason> {
        self.ledger.enter(Stage::Learning);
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
        self.ledger.enter(Stage::Searching);
        let (cards, mut tries) = (self.ledger.system().properties(), vec![0; self.failed_counts.len()]);
        let in_steps = PropertySet::of(cards.len(), |ix| cards[ix].kind.shows_in() == ShowsIn::Step);
        let (mut sighted, mut muted) =
            (PropertySet::EMPTY, if is_judged { PropertySet::EMPTY } else { PropertySet::ALL });
        let open =
            |open: PropertySet| Open { in_states: open.without(in_steps), in_steps: open.intersection(in_steps) };
        let mut candidates = vec![round.begin(open(self.ledger.open().without(muted)))];
        loop {
            for candidate in candidates.drain(..) {
                for property_ix in candidate.properties.intersection(self.ledger.open()).without(muted).iter() {
                    (sighted, tries[property_ix]) = (sighted.with(property_ix), tries[property_ix] + 1);
                    self.confirm(&mut round, &candidate, property_ix);
                    // Wrong classes can cause any number of findings.
                    if tries[property_ix] >= REPLAYS_MAX {
                        muted = muted.with(property_ix);
                    }
                }
            }
            let [distinct, generated, queued] = round.counts();
            self.ledger.statistics().distinct = distinct;
            self.ledger.statistics().generated = generated;
            let (work, bytes) = (round.work(), round.bytes());
            self.report(work, round.tables(), queued, || bytes)?;
            if round.is_endless() {
                return Err(self.ledger.obstruct(Obstacle::EndlessAnswers));
            }
            if self.ledger.open().is_empty() || !round.expand(open(self.ledger.open().without(muted)), &mut candidates)
            {
                self.work += work;
                return Ok(sighted.intersection(self.ledger.open()));
            }
        }
    }

    /// Replays a candidate on the real network, and closes its property if that works or has failed too often.
    fn confirm(&mut self, round: &mut Round<'_, '_>, candidate: &Unconfirmed, property_ix: usize) {
        let Some(events) = round.steps_to(candidate).and_then(|steps| events(round.tables(), &steps)) else { return };
        let property = PropertySet::EMPTY.with(property_ix);
        let path = replay(self.ledger.system(), round.tables(), &events, property_ix);
        if self.ledger.offer(property_ix, path) {
            return;
        }
        self.failed_counts[property_ix] += 1;
        if self.failed_counts[property_ix] == REPLAYS_MAX {
            self.ledger.give_up(property);
        }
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
            self.ledger.note_bytes(bytes());
            self.ledger.report(work - self.reported_work, queued)?;
            self.reported_work = work;
        }
        Ok(())
    }
}
