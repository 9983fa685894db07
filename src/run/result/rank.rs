//! The order of findings in every report. The least rank is the worst finding.

use quorate_core::cluster::{Entry, HANDLERS_BEHAVE};
use quorate_core::sort::Arrange;
use quorate_core::system::PropertyCard;
use quorate_core::trace::Trace;

use super::checked::CheckResult;
use super::failure::Failure;
use crate::spec::CheckRequest;

/// The rank of a violation. The fields are compared in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Rank {
    /// Whether its check passes with it.
    is_tolerated: bool,
    has_deviation: bool,
    fault_count: usize,
    /// Where the protocol declares the property. `None` if a handler fails, since other violations may follow from that.
    position: Option<usize>,
    step_count: usize,
}

impl Rank {
    /// Behind all violations.
    pub(crate) const LAST: Self =
        Self { is_tolerated: true, has_deviation: true, fault_count: usize::MAX, position: None, step_count: 0 };

    /// `trace` is one of the check's own.
    pub(crate) fn of(checked: &CheckResult, trace: &Trace) -> Self {
        let fails = checked.outcome().is_some_and(|outcome| {
            let violations = outcome.failures.iter().filter(|failure| matches!(failure, Failure::Violated { .. }));
            violations.filter_map(Failure::property_ix).any(|ix| outcome.properties[ix].name == trace.property)
        });
        Self {
            is_tolerated: !fails,
            has_deviation: !trace.instance.deviations.is_empty(),
            fault_count: trace.steps.iter().filter(|step| step.action.kind().is_fault()).count(),
            position: checked.check.expect.get_index_of(&trace.property).filter(|_| trace.property != HANDLERS_BEHAVE),
            step_count: trace.steps.len(),
        }
    }

    /// That of the worst violation that fails a check.
    pub(crate) fn of_check(checked: &CheckResult) -> Self {
        checked.traces().map(|trace| Self::of(checked, trace)).filter(|rank| rank.fails()).min().unwrap_or(Self::LAST)
    }

    /// The same violation in a check that expects its property to hold.
    pub(crate) fn failing(self) -> Self {
        Self { is_tolerated: false, ..self }
    }

    pub(crate) fn fails(self) -> bool {
        !self.is_tolerated
    }

    /// Whether it fails a check of the protocol as it is written.
    pub(crate) fn is_bug(self) -> bool {
        self.fails() && !self.has_deviation
    }
}

/// The indices of a check's properties, the main one first: what its deviations are meant to break, then the others as
/// the protocol declares them. Inner invariants come last.
pub(crate) fn by_importance(check: &CheckRequest, entry: Option<&dyn Entry>, cards: &[PropertyCard]) -> Vec<usize> {
    let hints = entry.map(|entry| entry.internals().advice.hints(&check.instance)).unwrap_or_default();
    let deviations = entry.into_iter().flat_map(Entry::deviations);
    let active = deviations.filter(|card| check.instance.deviations.iter().any(|name| name == card.name));
    let aims = Vec::from_iter(active.filter_map(|card| card.breaks));
    let mut order = Vec::from_iter(0..cards.len());
    order.arrange_by_key(|ix| (hints.is_secondary(&cards[*ix].name), !aims.contains(&cards[*ix].name.as_str()), *ix));
    order
}
