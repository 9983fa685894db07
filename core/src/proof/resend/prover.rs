//! Which precision works next, and when does a graph count as a proof?
//!
//! A coarse graph is mostly small, but can be endless where a finer one is not: without order, the receiver of an
//! alternating bit accepts old data forever. So all graphs take turns, each twice as long as the last. Most of a turn goes
//! to the coarsest graph that has refuted no open claim. For that protocol:
//!
//! | graph | result |
//! |---|---|
//! | loose | has a vertex against `in-order`, which is now *doubted* |
//! | the bounded search | finds no real run against it |
//! | one run for each message | is complete, and proves `in-order` and `all-arrive` |
//!
//! A property is given up if no graph proves it, and no bounded search has a finding.

use super::bounded::BoundedSearches;
use super::graph::{Graph, Precision};
use super::guards::Guard;
use super::loops::may_be_violated;
use super::tables::Tables;
use super::unread::network_readers;
use crate::engine::StopReason;
use crate::proof::bits::Bits;
use crate::proof::vacuity::tested_only_in_proof;
use crate::proof::{Ledger, Stage, WorkLimit};
use crate::system::{Explain, FairnessOverride, Feature, PropertyKind, PropertySet, ShowsIn};

/// From coarse to fine. Without order a message has one run, so the last would repeat the one before it.
const PRECISIONS: [Precision; 3] = [Precision::Loose, Precision::Runs(1), Precision::Runs(3)];
/// The work of the first turn, in steps of the full search.
const FIRST_TURN_WORK: u64 = 1 << 14;
/// The graphs that are not favoured get a turn divided by this.
const OTHERS_DIVISOR: u64 = 16;
/// While a graph is favoured, the bounded search gets a turn divided by this.
const BOUNDED_DIVISOR: u64 = 2;

/// Runs the search until each open property of the ledger is found, proved or given up.
///
/// # Errors
/// At a limit or an obstacle.
pub(super) fn prove(ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
    let tables = &mut Tables::new(ledger, None);
    let precisions = precisions(tables.system);
    let mut graphs: Vec<Graph> = precisions.iter().map(|it| Graph::new(tables, *it, Bits::default())).collect();
    let mut bounded = BoundedSearches::new();
    let mut doubted = PropertySet::EMPTY;
    let mut turn_work = FIRST_TURN_WORK;

    while !graphs.is_empty() || bounded.may_find(doubted) {
        let claims = tables.open_where(|kind| !kind.is_witness());
        let favoured = graphs.iter().position(|graph| graph.found().intersection(claims).is_empty());

        tables.graph_bytes = graphs.iter().map(Graph::bytes).sum();
        for (ix, graph) in graphs.iter_mut().enumerate() {
            let work = if favoured.unwrap_or(0) == ix { turn_work } else { turn_work / OTHERS_DIVISOR };
            doubted = doubted.union(take_turn(tables, graph, work)?);
        }
        graphs.retain(|graph| !graph.is_complete() && may_prove(tables, graph));

        // A model that bounds its network shows that early.
        give_up_network_readers(tables, 1)?;

        doubted = doubted.intersection(tables.ledger.open());
        if bounded.may_find(doubted) {
            bounded.search(
                tables,
                doubted,
                if favoured.is_some() { turn_work / BOUNDED_DIVISOR } else { turn_work },
            )?;
        }
        turn_work = turn_work.saturating_mul(2);
    }

    tables.ledger.give_up(PropertySet::ALL);
    Ok(())
}

/// For tests: what the graph of each precision proves, if it is complete within `work_max`.
pub(super) fn prove_with_each_precision(
    system: &dyn Explain,
    open: PropertySet,
    without: Option<Guard>,
    work_max: u64,
) -> Vec<PropertySet> {
    let mut proofs = Vec::new();
    Ledger::new(system, open, FairnessOverride::default(), &mut WorkLimit::new(u64::MAX)).run(|ledger| {
        let tables = &mut Tables::new(ledger, without);
        for &precision in precisions(system) {
            let mut graph = Graph::new(tables, precision, Bits::default());
            grow(tables, &mut graph, work_max)?;
            proofs.push(if graph.is_complete() { proved_by(tables, &graph)? } else { PropertySet::EMPTY });
        }
        Ok(())
    });
    proofs
}

fn precisions(system: &dyn Explain) -> &'static [Precision] {
    let is_ordered = system.internals().views.features().contains(&Feature::Fifo);
    if is_ordered { &PRECISIONS } else { &PRECISIONS[..PRECISIONS.len() - 1] }
}

fn may_prove(tables: &Tables<'_, '_>, graph: &Graph) -> bool {
    !tables.ledger.open().without(graph.found()).is_empty()
}

fn needs_loops(kind: PropertyKind) -> bool {
    matches!(kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph)
}

/// Grows a graph, and clears what it proves once it is complete. Returns the properties that it cannot prove.
fn take_turn(tables: &mut Tables<'_, '_>, graph: &mut Graph, work: u64) -> Result<PropertySet, StopReason> {
    grow(tables, graph, work)?;
    if !graph.is_complete() {
        return Ok(graph.found());
    }

    let proved = proved_by(tables, graph)?;
    if !proved.is_empty() {
        give_up_network_readers(tables, tables.states.len())?;
        give_up_untested(tables, proved)?;
        tables.ledger.clear(proved)?;
    }
    Ok(tables.ledger.open())
}

fn grow(tables: &mut Tables<'_, '_>, graph: &mut Graph, work: u64) -> Result<(), StopReason> {
    let end = tables.work().saturating_add(work);
    let other_bytes = tables.graph_bytes.saturating_sub(graph.bytes());

    while tables.work() < end && !graph.is_complete() && may_prove(tables, graph) {
        graph.grow(tables)?;
        tables.graph_bytes = other_bytes + graph.bytes();
    }
    Ok(())
}

/// The open properties that no path of a complete graph violates or witnesses.
fn proved_by(tables: &mut Tables<'_, '_>, graph: &Graph) -> Result<PropertySet, StopReason> {
    let mut proved = tables.open_where(|kind| !needs_loops(kind)).without(graph.found());

    tables.ledger.enter(Stage::Liveness);
    for ix in tables.open_where(needs_loops).without(graph.found()).iter() {
        if !may_be_violated(tables, graph, ix)? {
            proved = proved.with(ix);
        }
    }
    tables.ledger.enter(Stage::Searching);
    Ok(proved)
}

/// Gives up the properties of an `ActorModel` that read the network in one of the first `state_count` bare states.
fn give_up_network_readers(tables: &mut Tables<'_, '_>, state_count: usize) -> Result<(), StopReason> {
    if tables.system.internals().views.features().contains(&Feature::UndeclaredReads) {
        let readers = network_readers(tables, state_count)?;
        tables.ledger.note_network_readers(readers);
    }
    Ok(())
}

/// Gives up the `proved` properties that may be vacuous in the real system, although they are not in the graph.
fn give_up_untested(tables: &mut Tables<'_, '_>, proved: PropertySet) -> Result<(), StopReason> {
    let nodes = tables.system.internals().views.nodes().expect("the search applies");
    let with_goals = proved.intersection(tables.open_where(needs_loops));

    let untested = tested_only_in_proof(tables.ledger, &*nodes.events(PropertySet::EMPTY), with_goals)?;
    tables.ledger.give_up(untested);
    Ok(())
}
