//! The walks before the first round.

use super::bursts::Walker;
use super::classes::Classes;
use super::growth::Growth;
use super::tables::{Cache, Tables};
use crate::engine::StopReason;
use crate::proof::{Ledger, Obstacle, Stage};
use crate::simulate::WalkRng;
use crate::system::{Delivery, NodeSystem};

/// Learning ends after so many walks in a row without a new edge.
const PATIENCE_WALKS: u64 = 100;
/// The steps of such a walk, for each node.
const WALK_STEPS: usize = 50;
/// The walks before these. The first has one step for each node, and each has one more.
const SHORT_WALKS: usize = 16;
/// The work of a step of a walk, in steps of the full search.
const STEP_WORK: u64 = 12;

/// Takes a few short walks. A node that counts duplicates needs new calls in each step, so they look for one first.
pub(super) fn probe(ledger: &mut Ledger<'_>, nodes: &dyn NodeSystem) -> Result<(), StopReason> {
    ledger.enter(Stage::Learning);
    let mut tables = Tables::new(nodes, Cache::default());
    let mut walker = Walker::new(nodes, Delivery::Repeated);
    let mut growth = Growth::default();
    for walk in 1..=SHORT_WALKS {
        let kind = (walk * nodes.node_count(), nodes.has_assumptions());
        walker.walk(&mut tables, &mut WalkRng::of(1, walk as u64), kind, |_, _, _, _| true);
        check_growth(ledger, &mut growth, &mut tables, &walker)?;
    }
    Ok(())
}

/// Learns most of the graphs from walks. It reports all work on the tables and the classes.
pub(super) fn learn(
    ledger: &mut Ledger<'_>,
    tables: &mut Tables<'_>,
    classes: &mut Classes,
    walks_max: u64,
) -> Result<(), StopReason> {
    ledger.enter(Stage::Learning);
    let nodes = tables.system();
    let kind = (WALK_STEPS * nodes.node_count(), nodes.has_assumptions());
    let mut walker = Walker::new(nodes, Delivery::Repeated);
    let mut growth = Growth::default();
    let mut last_news = 0;
    for walk in 0..walks_max {
        let edge_count = classes.edge_count();
        let earlier_work = tables.work() + classes.work();
        let mut edges = Vec::new();
        walker.walk(tables, &mut WalkRng::of(0, walk), kind, |node, before, after, _| {
            edges.push((node, before[node], after[node]));
            true
        });
        check_growth(ledger, &mut growth, tables, &walker)?;
        edges.iter().for_each(|&(node, from, to)| classes.add_edge(tables, node, from, to));
        ledger.note_bytes(tables.bytes() + classes.bytes());
        ledger.report(edges.len() as u64 * STEP_WORK + tables.work() + classes.work() - earlier_work, 0)?;
        if classes.edge_count() > edge_count {
            last_news = walk;
        } else if walk > last_news + PATIENCE_WALKS {
            break;
        }
    }
    Ok(())
}

/// Ends the search if the last walk shows that it would have no end.
fn check_growth(
    ledger: &mut Ledger<'_>,
    growth: &mut Growth,
    tables: &mut Tables<'_>,
    walker: &Walker,
) -> Result<(), StopReason> {
    let change = growth.endless_change(tables, walker.last_walk());
    change.map_or(Ok(()), |change| Err(ledger.obstruct(Obstacle::Handler(change))))
}
