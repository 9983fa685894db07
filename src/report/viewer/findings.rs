//! The violations, witnesses and linearizations along a run.

use quorate_core::engine::Path;
use quorate_core::sort::Arrange;
use quorate_core::system::{Explain, PropertyCard, PropertyKind, PropertySet, ShowsIn, is_deadlock, is_wrong_start};
use serde::Serialize;

use super::diagram::Flag;

/// A property with its findings.
#[derive(Clone, Debug, Serialize)]
pub struct PropertyTold {
    /// Its name.
    pub name: String,
    /// Its kind.
    pub kind: PropertyKind,
    /// What it claims.
    pub about: String,
    /// Whether its findings are witnesses.
    pub witness: bool,
    /// Whether it is a liveness property. Its findings then mark where its goal is pending.
    pub by_graph: bool,
    /// Its findings.
    pub found: Vec<Found>,
}

/// Consecutive rows with the same evidence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Found {
    /// The first row.
    pub from: usize,
    /// The last row.
    pub to: usize,
    /// The evidence.
    pub evidence: String,
}

/// Consecutive rows with the same longest linearization.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct OrderTold {
    /// The first row.
    pub from: usize,
    /// The last row.
    pub to: usize,
    /// Client and turn of each call, in order.
    pub order: Vec<(usize, usize)>,
    /// Whether every call that has returned is in it.
    pub whole: bool,
}

pub(super) fn properties(system: &dyn Explain, path: &Path) -> Vec<PropertyTold> {
    let cards = system.properties();
    let describe = |(ix, card): (usize, &PropertyCard)| PropertyTold {
        name: card.name.clone(),
        kind: card.kind,
        about: card.about.clone(),
        witness: card.kind.is_witness(),
        by_graph: card.kind.shows_in() == ShowsIn::Graph,
        found: found(system, path, ix, card),
    };
    cards.iter().enumerate().map(describe).collect()
}

fn found(system: &dyn Explain, path: &Path, property_ix: usize, card: &PropertyCard) -> Vec<Found> {
    let open = PropertySet::EMPTY.with(property_ix);
    let mut runs: Vec<Found> = Vec::new();
    let mut pending = false;
    for (row, state) in path.states.iter().enumerate() {
        // A triggered `leads_to` stays pending until its goal is reached.
        let missing = !system.findings(state, open).is_empty();
        pending = (pending
            || card.kind != PropertyKind::LeadsTo
            || !system.internals().conditions.asks(state, open).is_empty())
            && missing;
        let evidence = match card.kind.shows_in() {
            ShowsIn::Step => match row.checked_sub(1) {
                Some(before) => system.report_internals().steps.step_evidence(&path.states[before], state, property_ix),
                None => system.evidence(state, property_ix).filter(|_| is_wrong_start(system, state, property_ix)),
            },
            ShowsIn::State => system.evidence(state, property_ix).filter(|_| missing),
            ShowsIn::Graph => system.evidence(state, property_ix).filter(|_| pending),
            ShowsIn::Deadlock => {
                system.evidence(state, property_ix).filter(|_| is_deadlock(system, state, property_ix))
            }
        };
        let Some(evidence) = evidence else { continue };
        match runs.last_mut() {
            Some(last) if last.to + 1 == row && last.evidence == evidence.sentence => last.to = row,
            _ => runs.push(Found { from: row, to: row, evidence: evidence.sentence }),
        }
    }
    runs
}

/// The first finding of each property except liveness properties, sorted by row.
pub(super) fn flags(properties: &[PropertyTold]) -> Vec<Flag> {
    let found = properties.iter().filter(|property| !property.by_graph).filter_map(|property| {
        let first = property.found.first()?;
        Some(Flag { row: first.from, property: property.name.clone(), witness: property.witness })
    });
    let mut flags: Vec<Flag> = found.collect();
    flags.arrange_by_key(|flag| flag.row);
    flags
}

pub(super) fn orders(system: &dyn Explain, path: &Path) -> Vec<OrderTold> {
    let mut orders: Vec<OrderTold> = Vec::new();
    for (row, state) in path.states.iter().enumerate() {
        let Some(found) = system.report_internals().history.linearization(state) else { continue };
        match orders.last_mut() {
            Some(last) if last.order == found.order && last.whole == found.is_whole => last.to = row,
            _ => orders.push(OrderTold { from: row, to: row, order: found.order, whole: found.is_whole }),
        }
    }
    orders
}
