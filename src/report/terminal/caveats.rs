//! Caveats on a terminal.

use std::collections::BTreeMap;

use indexmap::{IndexMap, IndexSet};

use crate::account::{Caveat, Origin, Shared, caveats, shared};
use crate::report::style::{DOUBTFUL, paint};
use crate::run::CheckResult;
use crate::text::visible::visible;

/// The level, `text`, and the run of the caveat.
pub(super) fn line(caveat: &Caveat, text: &str) -> String {
    let run: String = caveat.run.iter().map(|step| format!("  {}\n", visible(step))).collect();
    format!("{}: {text}\n{run}", paint(DOUBTFUL, caveat.level))
}

/// The caveats that get a line of their own below several checks, and that the specs either expect or not.
pub(super) fn of_searches(checks: &[CheckResult], is_known: bool) -> Vec<Shared<'_>> {
    let has_line = |caveat: &Caveat| match caveat.origin {
        Origin::Search(_) | Origin::Inherited | Origin::Fairness | Origin::UnseenFault | Origin::Undecidable => true,
        Origin::Observation | Origin::Setting | Origin::NotExplored | Origin::UnusedFault | Origin::Undecided => false,
    };
    shared(checks).into_iter().filter(|one| has_line(&one.caveat) && one.caveat.is_known == is_known).collect()
}

/// A line for each distinct warning and note of these checks.
pub(crate) fn warning_lines(checks: &[CheckResult]) -> String {
    of_searches(checks, false).iter().map(|one| line(&one.caveat, &one.sentence())).collect()
}

/// A line for each distinct thing that these checks knowingly do not test, with the reason.
#[cfg(feature = "commands")]
pub(crate) fn known_lines(checks: &[CheckResult]) -> String {
    of_searches(checks, true).iter().map(|one| line(&one.caveat, &one.sentence())).collect()
}

/// The warnings and notes of some checks.
pub(crate) fn notes(checks: &[CheckResult]) -> String {
    warning_lines(checks) + &unused_fault_notes(checks)
}

/// A note for each kind of fault that checks allowed but that never happened.
pub(crate) fn unused_fault_notes(checks: &[CheckResult]) -> String {
    let mut names: IndexMap<String, Vec<String>> = IndexMap::new();
    for checked in checks {
        for sentence in sentences(checked, &[Origin::UnusedFault]) {
            let name = format!("{}: {}", checked.check.instance.protocol, visible(&checked.check.name));
            names.entry(sentence).or_default().push(name);
        }
    }
    names
        .iter()
        .map(|(sentence, names)| format!("{}: {sentence} ({})\n", paint(DOUBTFUL, "note"), names.join("; ")))
        .collect()
}

/// Below a single check: what its verdicts rest on, and what is not explored.
pub(super) fn footer(checked: &CheckResult) -> String {
    let premises = sentences(checked, &[Origin::Observation, Origin::Setting, Origin::Inherited]).join("; ");
    let lines =
        [premises].into_iter().filter(|line| !line.is_empty()).chain(sentences(checked, &[Origin::NotExplored]));
    lines.map(|line| format!("  {line}\n")).collect()
}

/// The warnings of a single check, but for those that stand in the row of their property.
pub(super) fn warnings(checked: &CheckResult) -> String {
    let general = caveats(checked).into_iter().filter(|caveat| caveat.warning().is_some() && caveat.property.is_none());
    general.map(|caveat| format!("  {}", line(&caveat, &visible(&caveat.sentence)))).collect()
}

/// Below several checks: a paragraph for each protocol that has real nodes or behaviour that is not explored.
pub(super) fn protocol_notes(checks: &[CheckResult]) -> String {
    let mut protocols: BTreeMap<_, IndexSet<String>> = BTreeMap::new();
    for checked in checks {
        let clause: String = sentences(checked, &[Origin::Observation]).iter().map(|it| format!(" {it}")).collect();
        let lines = sentences(checked, &[Origin::NotExplored]).into_iter().map(|sentence| format!("  {sentence}\n"));
        protocols.entry((&checked.check.instance.protocol, clause)).or_default().extend(lines);
    }
    let noted = protocols.into_iter().filter(|((_, clause), lines)| !clause.is_empty() || !lines.is_empty());
    noted.map(|((protocol, clause), lines)| format!("\n{protocol}:{clause}\n{}", String::from_iter(lines))).collect()
}

fn sentences(checked: &CheckResult, origins: &[Origin]) -> Vec<String> {
    let wanted = caveats(checked).into_iter().filter(|caveat| origins.contains(&caveat.origin));
    wanted.map(|caveat| visible(&caveat.sentence).into_owned()).collect()
}
