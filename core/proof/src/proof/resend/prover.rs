//! Which precision works next, and when does a graph count as a proof?
//!
//! A coarse graph is mostly small, but its unreal paths can make it endless. So all graphs take turns, each twice as long
//! as the last. Most of a turn goes to the coarsest graph that has refuted no open claim. Take a timer that sends `Open`
//! and `Write` on FIFO, and the claim that no `Write` arrives first:
//!
//! | search | result |
//! |---|---|
//! | the loose graph | has a vertex against the claim, which is now *doubted* |
//! | the bounded searches | find no real run against it |
//! | the graph with one run for each message | is complete, and proves it |
//!
//! A property is given up if no graph proves it, and no bounded search has a finding.

use quorate_search::engine::StopReason;
use quorate_system::system::{Explain, FairnessOverride, Feature, PropertyKind, PropertySet, ShowsIn, Uncovered};

use super::bounded::BoundedSearches;
use super::corridor::Corridor;
use super::graph::{Graph, Precision};
use super::guards::Guard;
use super::loops::violating_parts;
use super::tables::Tables;
use super::unread::network_readers;
use crate::proof::bits::Bits;
use crate::proof::vacuity::tested_only_in_proof;
use crate::proof::{Ledger, Obstacle, Stage, WorkLimit};

/// From coarse to fine. Without order a message has one run, so the last would repeat the one before it.
const PRECISIONS: [Precision; 3] = [Precision::Loose, Precision::Runs(1), Precision::Runs(3)];
/// The work of the first turn, in steps of the full search.
const FIRST_TURN_WORK: u64 = 1 << 14;
/// The graphs that are not favoured get a turn divided by this.
const OTHERS_DIVISOR: u64 = 16;

/// Takes properties that a graph has proved.
type ProofTaker<'f> = &'f mut dyn FnMut(&mut Tables<'_, '_>, PropertySet) -> Result<(), StopReason>;

/// What the caller wants of the search.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Aim {
    AnyVerdict,
    /// It has looked for findings itself.
    Proofs,
}

/// Runs the search until each open property of the ledger is found, proved or given up.
///
/// # Errors
/// At a limit or an obstacle.
pub(super) fn prove(ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
    let views = ledger.system().internals().views;
    let plain = views.bare().expect("the search applies");
    let ended = take_turns(&mut Tables::new(ledger, plain, None), Aim::AnyVerdict);

    // The view that holds calls comes second, because it needs every request answered at once.
    match views.bare_with_calls() {
        Some(view) if ledger.withdraw(&Obstacle::Uncovered(Uncovered::TimedCall)) => {
            take_turns(&mut Tables::new(ledger, view, None), Aim::AnyVerdict)
        }
        _ => ended,
    }
}

/// Runs only the graphs of the view that holds calls, if the system has it.
///
/// # Errors
/// At a limit or an obstacle.
pub(super) fn prove_by_graphs(ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
    let Some(view) = ledger.system().internals().views.bare_with_calls() else { return Ok(()) };
    take_turns(&mut Tables::new(ledger, view, None), Aim::Proofs)
}

fn take_turns(tables: &mut Tables<'_, '_>, aim: Aim) -> Result<(), StopReason> {
    let precisions = precisions(tables.system);
    let mut graphs: Vec<Graph> = precisions.iter().map(|it| Graph::new(tables, *it, Bits::default())).collect();
    let mut bounded: Vec<BoundedSearches> = Vec::new();
    let mut doubted = PropertySet::EMPTY;
    let mut turn_work = FIRST_TURN_WORK;

    while !graphs.is_empty() || !bounded.is_empty() {
        let claims = tables.open_where(|kind| !kind.is_witness());
        let favoured = graphs.iter().position(|graph| graph.found().intersection(claims).is_empty());

        let mut corridor = Corridor::default();
        let doubted_before = doubted;
        tables.graph_bytes = graphs.iter().map(Graph::bytes).sum();
        for (ix, graph) in graphs.iter_mut().enumerate() {
            let work = if favoured.unwrap_or(0) == ix { turn_work } else { turn_work / OTHERS_DIVISOR };
            doubted = doubted.union(take_turn(tables, graph, work, &mut corridor)?);
        }
        graphs.retain(|graph| !graph.is_complete() && may_prove(tables, graph));

        // A model that bounds its network shows that early.
        give_up_network_readers(tables, 1)?;

        if aim == Aim::AnyVerdict {
            bounded.push(BoundedSearches::within(corridor));
            bounded.push(BoundedSearches::everywhere(doubted.without(doubted_before)));
            seek_findings(tables, &mut bounded, turn_work)?;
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
        let views = system.internals().views;
        let view = views.bare_with_calls().or_else(|| views.bare()).expect("the search applies");
        let tables = &mut Tables::new(ledger, view, without);
        for &precision in precisions(system) {
            let mut graph = Graph::new(tables, precision, Bits::default());
            grow(tables, &mut graph, work_max)?;

            let mut all = PropertySet::EMPTY;
            if graph.is_complete() {
                prove_by(tables, &graph, &mut Corridor::default(), &mut |_, proved| {
                    all = all.union(proved);
                    Ok(())
                })?;
            }
            proofs.push(all);
        }
        Ok(())
    });
    proofs
}

/// Divides some work among the bounded searches, and drops those that can find nothing more.
fn seek_findings(tables: &mut Tables<'_, '_>, all: &mut Vec<BoundedSearches>, work: u64) -> Result<(), StopReason> {
    all.retain(|searches| searches.may_find(tables.ledger.open()));
    let share = work / all.len().max(1) as u64;

    for searches in all {
        if searches.may_find(tables.ledger.open()) {
            searches.search(tables, share)?;
        }
    }
    Ok(())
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

/// Grows a graph, and clears what it proves once it is complete. Returns the properties that it cannot prove, and
/// adds the ways to its new findings to the `corridor`.
fn take_turn(
    tables: &mut Tables<'_, '_>,
    graph: &mut Graph,
    work: u64,
    corridor: &mut Corridor,
) -> Result<PropertySet, StopReason> {
    let found_before = graph.found();
    grow(tables, graph, work)?;
    for ix in graph.found().without(found_before).intersection(tables.ledger.open()).iter() {
        corridor.add_finding(tables, graph, ix);
    }
    if !graph.is_complete() {
        return Ok(graph.found());
    }

    // The analysis of loops can take long, and a limit in it must not cost the proofs that have ended.
    let mut has_tested_network = false;
    prove_by(tables, graph, corridor, &mut |tables, proved| {
        if !std::mem::replace(&mut has_tested_network, true) {
            give_up_network_readers(tables, tables.states.len())?;
        }
        give_up_untested(tables, proved)?;
        tables.ledger.clear(proved)
    })?;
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

/// Finds the open properties that no path of a complete graph violates or witnesses. `take` gets those of safety first,
/// and then each other one.
fn prove_by(
    tables: &mut Tables<'_, '_>,
    graph: &Graph,
    corridor: &mut Corridor,
    take: ProofTaker<'_>,
) -> Result<(), StopReason> {
    let of_safety = tables.open_where(|kind| !needs_loops(kind)).without(graph.found());
    if !of_safety.is_empty() {
        take(tables, of_safety)?;
    }

    tables.ledger.enter(Stage::Liveness);
    for ix in tables.open_where(needs_loops).without(graph.found()).iter() {
        let parts = violating_parts(tables, graph, ix)?;
        corridor.add_loop(tables, graph, ix, &parts);
        if parts.is_empty() {
            take(tables, PropertySet::EMPTY.with(ix))?;
        }
    }
    tables.ledger.enter(Stage::Searching);
    Ok(())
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
