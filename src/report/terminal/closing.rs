//! The end of the report of a single check: the properties that are off, and the answer in one line.

use indexmap::IndexMap;

use crate::account::Account;
use crate::cluster::HANDLERS_BEHAVE;
use crate::engine::Verdict;
use crate::exit::Exit;
use crate::report::numbers::counted;
use crate::report::searches::undecided;
use crate::report::style::{BAD, DOUBTFUL, GOOD, paint};
use crate::run::{CheckOutcome, CheckResult};
use crate::system::StepKind;
use crate::text::visible::visible;
use crate::trace;

/// With more sets of options than this, the line leaves the names of their properties to `--verbose`.
const NAMED_GROUPS_MAX: usize = 3;

/// The line for those of these properties that are off.
pub(super) fn off_line(checked: &CheckResult, outcome: &CheckOutcome, property_ixs: &[usize]) -> String {
    let mut groups: IndexMap<&str, Vec<&str>> = IndexMap::new();
    for (ix, options) in property_ixs.iter().filter_map(|ix| Some((*ix, checked.options_for(*ix)?))) {
        groups.entry(options).or_default().push(&outcome.properties[ix].name);
    }
    let count = paint(DOUBTFUL, format!("{} not tested", groups.values().map(Vec::len).sum::<usize>()));
    match groups.len() {
        0 => String::new(),
        1..=NAMED_GROUPS_MAX => {
            let parts = groups.iter().map(|(options, names)| format!("{options} tests {}", names.join(", ")));
            format!("  {count}: {}\n", Vec::from_iter(parts).join("; "))
        }
        _ => format!("  {count} (--verbose names them): they need {}\n", Vec::from_iter(groups.into_keys()).join("; ")),
    }
}

/// The last line of `quorate check PROTOCOL`. A check that could not be searched ends with its error.
#[cfg_attr(not(feature = "commands"), allow(dead_code, reason = "only the command line prints it"))]
pub(crate) fn closing_line(checked: &CheckResult, account: &Account<'_>) -> String {
    let Some(outcome) = checked.outcome() else { return String::new() };
    let all = || 0..outcome.properties.len();
    let names = |verdict: Verdict| {
        let ixs = all().filter(|ix| outcome.verdict(*ix) == verdict && checked.options_for(*ix).is_none());
        Vec::from_iter(ixs.map(|ix| outcome.properties[ix].name.as_str()))
    };
    let violated = names(Verdict::Violated);
    let unreached = names(Verdict::Unreachable);
    let cut = all().find_map(|ix| if let Verdict::Undecided(cut) = outcome.verdict(ix) { Some(cut) } else { None });
    let is_tested = |ix: &usize| outcome.verdict(*ix) == Verdict::Holds && checked.not_tested(*ix).is_none();
    let holding = all().filter(is_tested).filter(|ix| outcome.properties[*ix].name != HANDLERS_BEHAVE).count();
    let (style, answer) = match (checked.exit(), cut) {
        _ if !violated.is_empty() => (BAD, format!("{} violated", subject(&violated))),
        (Exit::Differs, _) => (BAD, "no verdict, because the model breaks a rule of the search".to_owned()),
        (Exit::Expected, _) if holding > 0 || cut.is_none() && !checked.tests_nothing() => {
            let warning_count =
                checked.warnings().iter().filter(|warning| !warning.is_note()).count() + account.warned_change_count();
            let unused = Vec::from_iter(checked.unused_steps().into_iter().map(StepKind::word));
            let unseen = Vec::from_iter(checked.unseen_steps().into_iter().map(StepKind::word));
            let mut answer = match holding {
                0 => "nothing fails in any run".to_owned(),
                1 => "1 property holds in every run".to_owned(),
                _ => format!("{holding} properties hold in every run"),
            };
            let instance = &checked.check.instance;
            let own = outcome.setting.as_ref().map(|own| format!("{}; {own}", instance.protocol));
            answer += &format!(" ({})", own.unwrap_or_else(|| trace::setting(instance)));
            answer.extend(cut.map(|_| "; the others are undecided"));
            answer.extend((warning_count > 0).then(|| format!(", with {}", counted(warning_count as u64, "warning"))));
            answer.extend((!unused.is_empty()).then(|| format!("; never happened: {}", unused.join(", "))));
            answer.extend((!unseen.is_empty()).then(|| format!("; not seen to happen: {}", unseen.join(", "))));
            let lacks_fault = !unused.is_empty() || !unseen.is_empty();
            (if warning_count > 0 || cut.is_some() || lacks_fault { DOUBTFUL } else { GOOD }, answer)
        }
        (_, Some(cut)) => (DOUBTFUL, format!("undecided, because {}", undecided(outcome, cut))),
        _ if !unreached.is_empty() => (DOUBTFUL, format!("undecided, because {} never reached", subject(&unreached))),
        _ => (DOUBTFUL, "undecided, because this instance does not test what was asked".to_owned()),
    };
    format!("\nresult: {}\n", paint(style, visible(&answer)))
}

/// Some names, and the form of "to be" that follows them.
fn subject(names: &[&str]) -> String {
    match names {
        [others @ .., last] if !others.is_empty() => format!("{} and {last} are", others.join(", ")),
        _ => format!("{} is", names.concat()),
    }
}
