//! How does a report show the code that never ran?
//!
//! A check has one caveat for each range of lines that it has not reached. Suppose that `pay.py` has such lines at 8 and
//! at 21, and that the second handles a crash. All checks with one of these caveats get the same warning in their place:
//!
//! ```text
//! pay.py:8, 21 never ran
//!   help: try `--crashes 1`
//! ```
//!
//! The sentence is the same in all of them, so the report of the run shows it once.

use std::collections::{BTreeMap, BTreeSet};

use quorate_core::model::{FAULTS, Fault};
use quorate_core::system::{Caveat, Lines};

use super::caveat::ReportedCaveat;
use crate::caveats::Kind;
use crate::run::CheckResult;
use crate::spec::CheckRequest;

/// The most ranges whose code is quoted. The sentence names all.
const QUOTED_MAX: usize = 5;
/// The faults to suggest where the model names none.
const USUAL_FAULTS: [&str; 3] = ["crashes", "loss", "duplicates"];

/// The code of one file that never ran, in the checks of one protocol.
#[derive(Default)]
struct UnreachedCode {
    ranges: BTreeSet<Lines>,
    /// The checks that have a caveat about one of the ranges.
    check_ixs: BTreeSet<usize>,
    /// Whether some range was only not seen to run, by a search that does not try all runs.
    is_unconfirmed: bool,
}

/// Replaces the `never-ran` caveats by one for each protocol and file, at the front of each check that had some.
/// `caveats` is indexed by check.
pub(super) fn merge(checks: &[CheckResult], caveats: &mut [Vec<ReportedCaveat>]) {
    assert_eq!(checks.len(), caveats.len());
    let by_file = take_unreached(checks, caveats);

    // Each warning goes to the front, so the reverse order leaves them sorted by file.
    for ((_, file), code) in by_file.iter().rev() {
        let requests = Vec::from_iter(code.check_ixs.iter().map(|ix| &checks[*ix].check));
        let warning = code.warning(file, &requests);
        for ix in &code.check_ixs {
            caveats[*ix].insert(0, warning.clone().under(&checks[*ix].check.levels));
        }
    }
}

/// Removes the `never-ran` caveats about lines from all checks, and returns their code by protocol and file.
fn take_unreached<'a>(
    checks: &'a [CheckResult],
    caveats: &mut [Vec<ReportedCaveat>],
) -> BTreeMap<(&'a str, String), UnreachedCode> {
    let mut by_file: BTreeMap<(&str, String), UnreachedCode> = BTreeMap::new();
    for (check_ix, own) in caveats.iter_mut().enumerate() {
        let protocol = checks[check_ix].check.instance.protocol.as_str();
        for caveat in own.extract_if(.., |caveat| caveat.kind == Kind::NeverRan && caveat.lines.is_some()) {
            let is_unconfirmed = caveat.warning().is_some_and(Caveat::is_unconfirmed);
            let lines = caveat.lines.expect("code that never ran has lines");

            let code = by_file.entry((protocol, lines.file.clone())).or_default();
            code.ranges.insert(lines);
            code.check_ixs.insert(check_ix);
            code.is_unconfirmed |= is_unconfirmed;
        }
    }
    by_file
}

impl UnreachedCode {
    /// The one warning about this code of `file`. `checks` have not reached it, and there is at least one.
    fn warning(&self, file: &str, checks: &[&CheckRequest]) -> ReportedCaveat {
        let spans = Vec::from_iter(self.ranges.iter().map(Lines::span)).join(", ");
        let doubt = if self.is_unconfirmed { " (in the runs that were tried; --search full tries all)" } else { "" };

        let mut warning = ReportedCaveat::new(Kind::NeverRan, format!("{file}:{spans} never ran{doubt}"));
        warning.lines = self.ranges.first().cloned();
        warning.quotes = self.ranges.iter().take(QUOTED_MAX).cloned().collect();
        warning.help = self.suggestion(checks);
        warning
    }

    /// What may make the code run: one more of each fault that it handles, or else a usual fault that no check allows.
    /// `None` if there is no such fault.
    fn suggestion(&self, checks: &[&CheckRequest]) -> Option<String> {
        let handled = FAULTS.iter().filter(|fault| self.handles(fault));
        let mut options = Vec::from_iter(handled.filter_map(|fault| option_for_one_more(fault, checks)));

        if options.is_empty() {
            let usual = USUAL_FAULTS.iter().filter_map(|key| FAULTS.iter().find(|fault| fault.key == *key));
            let untried = usual.filter(|fault| largest_budget(fault, checks) == Some(0));
            options.extend(untried.filter_map(|fault| option_for_one_more(fault, checks)));
            if options.is_empty() {
                return None;
            }
            // Those faults are only a guess.
            options.push("a larger instance".to_owned());
        }

        Some(format!("try {}", options.join(", or ")))
    }

    /// Whether the model says that one of the ranges handles this fault.
    fn handles(&self, fault: &Fault) -> bool {
        self.ranges.iter().any(|lines| lines.fault.as_deref() == Some(fault.key))
    }
}

/// The most occurrences of a fault that one of the checks allows. `None` if one allows any number.
fn largest_budget(fault: &Fault, checks: &[&CheckRequest]) -> Option<u64> {
    let mut largest = 0;
    for check in checks {
        let budget = fault.total(&check.instance.environment).bound()?;
        largest = u64::from(budget).max(largest);
    }
    Some(largest)
}

/// The option that allows a fault once more than any of the checks does: a key of a spec if the first check is from one,
/// and else a flag. `None` if the fault is already unlimited.
fn option_for_one_more(fault: &Fault, checks: &[&CheckRequest]) -> Option<String> {
    let count = largest_budget(fault, checks)? + 1;
    Some(match checks[0].place {
        Some(_) => format!("`faults = {{ {} = {count} }}`", fault.key),
        None => format!("`--{} {count}`", fault.key.replace('_', "-")),
    })
}
