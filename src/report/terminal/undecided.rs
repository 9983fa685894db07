//! Undecided properties in one line for each reason.

use crate::account::undecided;
use crate::engine::{StopReason, Verdict};
use crate::report::numbers::counted;
use crate::report::style::{DOUBTFUL, paint};
use crate::run::CheckOutcome;

/// More properties than this are only counted.
const NAMES_MAX: usize = 3;

/// The lines for those of these properties that are undecided.
pub(super) fn lines(outcome: &CheckOutcome, property_ixs: &[usize]) -> String {
    let mut groups: Vec<(StopReason, Vec<usize>)> = Vec::new();
    for ix in property_ixs {
        let Verdict::Undecided(reason) = outcome.verdict(*ix) else { continue };
        match groups.iter_mut().find(|(other, _)| *other == reason) {
            Some((_, ixs)) => ixs.push(*ix),
            None => groups.push((reason, vec![*ix])),
        }
    }
    let line = |(reason, ixs): &(StopReason, Vec<usize>)| {
        let names: Vec<&str> = ixs.iter().map(|ix| outcome.properties[*ix].name.as_str()).collect();
        let names = if names.len() <= NAMES_MAX { format!(" ({})", names.join(", ")) } else { String::new() };
        let count = paint(DOUBTFUL, format!("{} undecided", ixs.len()));
        format!("  {count}{names}: {}{}\n", undecided(outcome, *reason), clear(outcome, ixs))
    };
    groups.iter().map(line).collect()
}

/// How deep the search was complete for all of these properties that a finite run can violate.
fn clear(outcome: &CheckOutcome, property_ixs: &[usize]) -> String {
    let kinds =
        property_ixs.iter().map(|ix| (*ix, outcome.properties[*ix].kind)).filter(|(_, kind)| !kind.is_witness());
    let depths: Vec<Option<u32>> = kinds.clone().map(|(ix, kind)| outcome.decisions.clear_steps(ix, kind)).collect();
    let Some(steps) = depths.iter().flatten().min() else { return String::new() };
    let clear = kinds.zip(&depths).filter(|(_, depth)| depth.is_some());
    let names = clear.map(|((ix, _), _)| outcome.properties[ix].name.as_str());
    let of = match depths.iter().flatten().count() {
        count if count == depths.len() => String::new(),
        count if count <= NAMES_MAX => format!(" of {}", names.collect::<Vec<_>>().join(" or ")),
        count => format!(" of {count} of them"),
    };
    format!("; no violation{of} in the first {}", counted((*steps).into(), "step"))
}
