//! What does the search learn from random walks before its first round?
//!
//! A *round* merges messages by the *graphs* of the nodes, which have a node's states and the steps between them. A
//! round with poor graphs must be repeated, so cheap walks find most edges first. The walks also end the search early
//! if a handler [counts duplicates](super::growth). As in a round, their messages stay in flight forever.
//!
//! For example, with three nodes the probe takes 16 walks of up to 3, 6, ... 48 steps. Learning then takes walks of up
//! to 150 steps. If walk 40 is the last that finds a new edge, learning ends after walk 141.
//!
//! No proof depends on these walks: a round adds the edges that they have missed.

use quorate_search::engine::StopReason;
use quorate_search::simulate::WalkRng;
use quorate_system::system::{Delivery, NodeSystem};

use super::growth::GrowthDetector;
use super::walker::{BurstWalker, WalkPlan};
use crate::proof::reduced::classes::MessageClasses;
use crate::proof::reduced::tables::{Cache, StepTables};
use crate::proof::{Ledger, Obstacle, Stage};

/// The number of walks of the probe.
const PROBE_WALK_COUNT: usize = 16;
/// Learning ends after more than this many walks in a row without a new edge.
const FRUITLESS_WALKS_MAX: u64 = 100;
/// The length of a walk of learning, for each node.
const STEPS_PER_NODE: usize = 50;
/// The work of a step of a walk, in steps of the full search.
const STEP_WORK: u64 = 3;

/// Looks for a handler that counts duplicates, in a few walks of growing length. Such a handler needs new calls of the
/// model in each step, so long walks would be expensive.
///
/// # Errors
/// If it finds one. The ledger then has the obstacle.
pub(crate) fn probe_for_growth(ledger: &mut Ledger<'_>, nodes: &dyn NodeSystem) -> Result<(), StopReason> {
    ledger.enter(Stage::Learning);
    let mut tables = StepTables::new(nodes, Cache::default());
    let mut walker = BurstWalker::new(nodes, Delivery::Repeated);
    let mut growth = GrowthDetector::default();

    for walk in 1..=PROBE_WALK_COUNT {
        walker.walk(&mut tables, &mut WalkRng::of(1, walk as u64), plan(nodes, walk), |_| true);
        check_growth(ledger, &mut growth, &mut tables, &walker)?;
    }
    Ok(())
}

/// Adds the steps of at most `walks_max` walks to the graphs, and reports all work that this does on the tables and the
/// classes.
///
/// # Errors
/// At a limit, or at a handler that counts duplicates.
pub(crate) fn learn_graphs(
    ledger: &mut Ledger<'_>,
    tables: &mut StepTables<'_>,
    classes: &mut MessageClasses,
    walks_max: u64,
) -> Result<(), StopReason> {
    ledger.enter(Stage::Learning);
    let nodes = tables.system();
    let plan = plan(nodes, STEPS_PER_NODE);
    let mut walker = BurstWalker::new(nodes, Delivery::Repeated);
    let mut growth = GrowthDetector::default();
    let mut last_fruitful_walk = 0;

    for walk in 0..walks_max {
        let earlier_edge_count = classes.edge_count();
        let earlier_work = tables.work() + classes.work();

        let mut edges = Vec::new();
        walker.walk(tables, &mut WalkRng::of(0, walk), plan, |step| {
            edges.push((step.node, step.before[step.node], step.after[step.node]));
            true
        });
        check_growth(ledger, &mut growth, tables, &walker)?;
        for &(node, from, to) in &edges {
            classes.add_edge(tables, node, from, to);
        }

        let work = edges.len() as u64 * STEP_WORK + tables.work() + classes.work() - earlier_work;
        ledger.spend(work, 0, || tables.bytes() + classes.bytes())?;

        if classes.edge_count() > earlier_edge_count {
            last_fruitful_walk = walk;
        } else if walk > last_fruitful_walk + FRUITLESS_WALKS_MAX {
            break;
        }
    }
    Ok(())
}

/// Plans a walk that evaluates no property. Only an assumption can then read the history.
fn plan(nodes: &dyn NodeSystem, steps_per_node: usize) -> WalkPlan {
    WalkPlan { length: steps_per_node * nodes.node_count(), has_history: nodes.has_assumptions() }
}

/// Ends the search with an obstacle if the last walk shows a handler that counts duplicates.
fn check_growth(
    ledger: &mut Ledger<'_>,
    growth: &mut GrowthDetector,
    tables: &mut StepTables<'_>,
    walker: &BurstWalker,
) -> Result<(), StopReason> {
    match growth.endless_change(tables, walker.events(), walker.state()) {
        Some(change) => Err(ledger.obstruct(Obstacle::Handler(change))),
        None => Ok(()),
    }
}
