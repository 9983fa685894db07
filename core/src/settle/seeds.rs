//! Does a result depend on the order of a hash map that stays in a state?
//!
//! A node keeps its votes in a hash map, and breaks a tie by their order. Each clone of the map has the seed of the first,
//! so [repeating the call](quorate_system::hash_maps) gives the same result each time. But the next check may give another one.
//!
//! So if a step or the protocol itself has created a map, the first states are searched again in several new systems,
//! each with new seeds. All these searches must have the same counts and findings.

use quorate_search::engine::{Decisions, Ended, Limits, Paths, Settings, Silent, StopReason, decide};
use quorate_system::hash_maps::Repeats;
use quorate_system::system::built_in_ix;

use super::error::AnswerError;
use super::question::Question;

/// A tie of two entries survives so many searches with a chance of one in eight million.
const SEARCH_COUNT: usize = 24;
/// Each of them visits at most so many states.
const STATES_MAX: u64 = 4_096;

/// What must be the same with all seeds.
#[derive(PartialEq)]
struct Summary {
    widths: Vec<u64>,
    step_count: u64,
    /// Indexed by property.
    depths_of_findings: Vec<Option<u32>>,
}

/// Tests the model of a question whose `first` search has ended.
///
/// # Errors
/// If two of the searches differ.
pub(super) fn require_same_results(question: &Question<'_>, first: &Decisions) -> Result<(), AnswerError> {
    let may_keep_maps = question.system.internals().repeats.is_some_and(Repeats::may_keep_maps);
    // Code that has failed has a run of its own, which says more.
    if !may_keep_maps || first.findings()[built_in_ix(question.system.properties())].is_some() {
        return Ok(());
    }

    let mut summaries = (0..SEARCH_COUNT).map_while(|_| search_with_new_seeds(question));
    match summaries.next() {
        Some(one) if summaries.any(|other| other != one) => Err(AnswerError::DependsOnHashOrder),
        _ => Ok(()),
    }
}

/// Returns `None` if the system cannot be built again, or a limit of the question ends its search.
#[allow(clippy::disallowed_methods, reason = "no verdict comes from this search")]
fn search_with_new_seeds(question: &Question<'_>) -> Option<Summary> {
    let system = question.new_plain_system()?;
    system.internals().repeats?.turn_off();

    let own = question.settings;
    let limits = Limits { states: Some(own.limits.states.map_or(STATES_MAX, |own| own.min(STATES_MAX))), ..own.limits };
    let decisions = decide(&*system, &Settings { threads: 1, limits, paths: Paths::None, ..own.clone() }, &Silent);

    let search = decisions.first();
    let is_repeatable =
        !matches!(search.ended, Ended::Cut(StopReason::Time | StopReason::Memory | StopReason::Interrupted));
    (is_repeatable && search.graph_cut.is_none()).then(|| Summary {
        widths: search.statistics.widths.clone(),
        step_count: search.statistics.generated,
        depths_of_findings: decisions.findings().iter().map(|finding| Some(finding.as_ref()?.depth)).collect(),
    })
}
