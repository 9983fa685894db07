//! Which faults and sizes make a check large?
//!
//! Say that three pods with a crash and a loss have 90,000 states within 9 steps. Without the crash they have 9,000
//! within as many steps, and two pods have 30,000. The report then says:
//!
//! ```text
//! the states within the first 9 steps are multiplied by 10 with crashes and by 3 with pods = 3 instead of 2
//! ```
//!
//! Each factor compares the check with an instance that differs in that one setting.

use std::cmp::Reverse;

use quorate_core::cluster::Entry;
use quorate_core::engine::{Ended, StopReason};
use quorate_core::model::{Domain, FAULTS, ParamValue, Parameter};
use quorate_core::sort::Arrange;
use quorate_core::system::caveats::{Caveat, Kind};

use crate::run::trial::{Purpose, RunLimits, Trial, WorkPool, load_work, supervised};
use crate::spec::{CheckRequest, InstanceRequest, Resolved};
use crate::text::numbers::listed;

/// A setting with a smaller factor is not named.
const FACTOR_MIN: u64 = 2;
/// The note names at most so many settings.
const SETTINGS_MAX: usize = 4;
/// The first search gets the work divided by this. None of the others is larger.
const FIRST_DIVISOR: u64 = 6;

/// The note on the settings that multiply the states of a check most. `None` if none does, or the run was cut.
pub(in crate::run) fn note_on_multipliers(
    check: &CheckRequest,
    entry: &dyn Entry,
    run: RunLimits<'_>,
) -> Option<Caveat> {
    let pool = WorkPool::of(Purpose::Multipliers, entry);
    let trial = |check: &CheckRequest| Trial::new(Purpose::Multipliers, check, entry, run).paid_from(&pool);

    // The last level may lack states.
    let (_, own) = trial(check).with_work(pool.left() / FIRST_DIVISOR).visit().ok()?;
    let (_, whole_levels) = own.statistics.widths.split_last()?;
    let depth = whole_levels.len().checked_sub(1)?;
    let own_count: u64 = whole_levels.iter().sum();

    let parameters = entry.parameters();
    let affordable = parameters.iter().take_while(|_| pool.left() > 0 && !run.is_cut());
    let with_smaller_counts = affordable.filter_map(|parameter| with_one_less(check, entry, parameter, &pool, run));

    let mut factors = Vec::new();
    for (setting, instance) in without_each_fault(check, entry).chain(with_smaller_counts) {
        let Ok((_, other)) = trial(&check.with_instance(instance)).depth_max(Some(depth as u32)).visit() else {
            continue;
        };

        let other_count: u64 = other.statistics.widths.iter().take(depth + 1).sum();
        let is_whole = matches!(other.ended, Ended::Complete | Ended::Cut(StopReason::Depth));
        let factor = (own_count + other_count / 2).checked_div(other_count);
        factors.extend(factor.filter(|factor| is_whole && *factor >= FACTOR_MIN).map(|factor| (factor, setting)));
    }

    // After a cut, the largest factor may be among those that are missing.
    if factors.is_empty() || run.is_cut() {
        return None;
    }
    factors.arrange_by_key(|(factor, _)| Reverse(*factor));
    let largest = factors.iter().take(SETTINGS_MAX);
    let clauses = Vec::from_iter(largest.map(|(factor, setting)| format!("by {factor} with {setting}")));

    let sentence = format!("the states within the first {depth} steps are multiplied {}", listed(&clauses));
    Some(Caveat::new(Kind::Remedy, sentence))
}

/// For each fault that a check allows: its name, and the instance without it.
fn without_each_fault(check: &CheckRequest, entry: &dyn Entry) -> impl Iterator<Item = (String, Resolved)> {
    let allowed = FAULTS.into_iter().filter(|fault| fault.total(&check.instance.environment).allows_any());
    allowed.map(move |fault| {
        let without = check.instance.edit(entry, |request| request.budgets.set(fault, 0));
        (fault.nouns[1].to_owned(), without)
    })
}

/// The instance in which a count is one less, and that difference in words. A count of 0 often means "without bound",
/// so 1 is the least.
fn with_one_less(
    check: &CheckRequest,
    entry: &dyn Entry,
    parameter: &Parameter,
    pool: &WorkPool,
    run: RunLimits<'_>,
) -> Option<(String, Resolved)> {
    let Domain::Count { default, bounds } = &parameter.domain else { return None };
    let count = match check.instance.params.get(parameter.name) {
        Some(ParamValue::Count(given)) => *given,
        _ => *default,
    };
    let less = count.checked_sub(1).filter(|less| *less > 0 && bounds.contains(less))?;

    pool.spend(load_work(entry));
    let name = parameter.name;
    let lower = |request: &mut InstanceRequest| request.params.insert(name.to_owned(), ParamValue::Count(less));
    let smaller = supervised(Purpose::Multipliers, entry, run, |_| check.instance.edit(entry, lower)).ok()?;
    Some((format!("{name} = {count} instead of {less}"), smaller))
}
