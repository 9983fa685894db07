//! The verdict table: one row for each check, by protocol, then one line in total.

use quorate_core::engine::{Method, Verdict};
use quorate_core::exit::Exit;
use quorate_core::system::PropertyCard;

use crate::account::{Account, Tone, with_warnings};
use crate::report::numbers::{count, counted, elapsed};
use crate::report::style::{BAD, DOUBTFUL, FAINT, GOOD, STRONG, paint};
use crate::report::verdicts;
use crate::run::{CheckConclusion, CheckOutcome, CheckResult};
use crate::spec::CheckRequest;
use crate::text::visible::{cut, padded, visible, width as width_of};

/// Longer verdicts are cut. The text of a failure and the JSON report have them in full.
const VERDICT_WIDTH_MAX: usize = 36;
const NAME_WIDTH_MIN: usize = 24;
/// The width of the number of states, the longest status and the gaps.
const FIXED_WIDTH: usize = 29;
/// The width of depth and time, which narrow tables omit.
const OPTIONAL_WIDTH: usize = 16;
const NARROW_BELOW: usize = 104;

/// The layout of the table. It is fixed before the first check ends, so that rows can be printed as they come.
#[derive(Clone, Debug)]
pub(crate) struct Table {
    name: usize,
    verdict: usize,
    /// The width up to which an unexpected verdict may overflow its column.
    verdict_max: usize,
    is_narrow: bool,
    /// The protocol of the previous row.
    protocol: String,
}

impl Table {
    /// A table of at most `width` columns for these checks, each with the properties of its protocol.
    pub(crate) fn for_checks<'a>(
        width: usize,
        checks: impl Iterator<Item = (&'a CheckRequest, &'a [PropertyCard])>,
    ) -> Self {
        Self::fit(width, &checks.map(|(check, cards)| (check, verdicts::expected(check, cards))).collect::<Vec<_>>())
    }

    /// The complete table of finished checks.
    #[cfg(feature = "commands")]
    pub(in crate::report) fn whole(width: usize, checks: &[&crate::account::CheckAccount<'_>]) -> String {
        let rows = checks.iter().map(|one| (&one.result.check, verdicts::found(one.result)));
        let mut table = Self::fit(width, &rows.collect::<Vec<_>>());
        checks.iter().map(|one| table.row_in(one.result, one.tone)).collect()
    }

    fn fit(width: usize, rows: &[(&CheckRequest, String)]) -> Self {
        let is_narrow = width < NARROW_BELOW;
        let room = width.saturating_sub(FIXED_WIDTH + if is_narrow { 0 } else { OPTIONAL_WIDTH }).max(NAME_WIDTH_MIN);
        let name = rows.iter().map(|(check, _)| width_of(&visible(&check.name))).fold(NAME_WIDTH_MIN, usize::max);
        let verdict = rows.iter().map(|(_, verdict)| width_of(verdict)).max().unwrap_or_default();
        let verdict = verdict.min(VERDICT_WIDTH_MAX).min(room - name.min(room / 2));
        let name = name.min(room - verdict);
        Self { name, verdict, verdict_max: (room - name).min(VERDICT_WIDTH_MAX), is_narrow, protocol: String::new() }
    }

    /// The name of a check. The cells of a sweep differ only in their values, so those are cut last.
    fn label(&self, check: &CheckRequest) -> String {
        let name = visible(&check.name);
        let Some(cell) = check.cell.as_ref().filter(|_| width_of(&name) > self.name) else { return name.into_owned() };
        let named: Vec<_> = cell.axes.iter().map(|axis| format!("{}={}", axis.axis, axis.value)).collect();
        let mut values = visible(&named.join(", ")).into_owned();
        if width_of(&values) > self.name {
            values = cell.axes.iter().map(|axis| visible(&axis.value)).collect::<Vec<_>>().join(", ");
        }
        match self.name.saturating_sub(width_of(&values) + 2) {
            0..4 => values,
            room => format!("{}: {values}", cut(&visible(&cell.sweep), room)),
        }
    }

    /// The row of a check, below a heading if it is the first of its protocol.
    pub(crate) fn row_of(&mut self, checked: &CheckResult) -> String {
        // Later checks may still refute its warnings.
        self.row_in(checked, Tone::of(checked.exit(), 0))
    }

    fn row_in(&mut self, checked: &CheckResult, tone: Tone) -> String {
        let protocol = &checked.check.instance.protocol;
        let heading = if self.protocol == *protocol { String::new() } else { self.heading(protocol) };
        let line = match checked.outcome() {
            Some(outcome) => {
                let statistics = outcome.decisions.statistics();
                let of_proofs = outcome.states_of_proofs();
                let has_levels = outcome.decisions.first().method == Method::Full && of_proofs.is_none();
                let depth = if has_levels { statistics.depth.to_string() } else { String::new() };
                let states = count(of_proofs.unwrap_or(statistics.distinct));
                let numbers = [&states[..], &depth, &elapsed(statistics.elapsed_us)];
                self.line(&self.label(&checked.check), &verdicts::found(checked), numbers)
            }
            None => self.line(&self.label(&checked.check), "", ["", "", ""]),
        };
        format!("{heading}  {line}  {}\n", row_status(checked, tone))
    }

    fn heading(&mut self, protocol: &str) -> String {
        let gap = if self.protocol.is_empty() { "" } else { "\n" };
        protocol.clone_into(&mut self.protocol);
        let width = protocol.chars().count();
        // The checks are indented by two columns below their protocol.
        let columns = self.line("", "", ["states", "depth", "time"]);
        let columns: String = columns.chars().skip(width.saturating_sub(2)).collect();
        let columns = if width < 2 { format!("{}{columns}", " ".repeat(2 - width)) } else { columns };
        format!("{gap}{}{}\n", paint(STRONG, protocol), paint(FAINT, columns))
    }

    fn line(&self, name: &str, verdict: &str, [states, depth, time]: [&str; 3]) -> String {
        let a = self.name;
        let b = self.verdict;
        let name = cut(name, a);
        let verdict = cut(verdict, self.verdict_max);
        let optional = if self.is_narrow { String::new() } else { format!("  {depth:>5}  {time:>7}") };
        format!("{}  {}  {states:>9}{optional}", padded(&name, a), padded(&verdict, b))
    }
}

/// How a check ended, beside its verdicts. A bare "ok" would hide a warning, and seem to contradict "violated".
pub(in crate::report) fn row_status(checked: &CheckResult, tone: Tone) -> String {
    match checked.outcome().filter(|_| checked.exit() == Exit::Expected) {
        Some(_) if tone != Tone::Good => paint(DOUBTFUL, "ok, warning"),
        Some(outcome) if (0..outcome.properties.len()).any(|ix| outcome.verdict(ix) == Verdict::Violated) => {
            paint(GOOD, "ok, expected")
        }
        _ => status_word(checked),
    }
}

/// One word for how a check ended.
pub(crate) fn status_word(checked: &CheckResult) -> String {
    let (style, word) = match (&checked.conclusion, checked.exit()) {
        (CheckConclusion::Skipped, _) => (FAINT, "not run"),
        (CheckConclusion::OutOfTime, _) => (DOUBTFUL, "NO TIME"),
        (CheckConclusion::Panicked(_), _) => (BAD, "PANICKED"),
        (CheckConclusion::Rejected(_), _) => (BAD, "REFUSED"),
        (CheckConclusion::Unsupported(_), _) => (BAD, "NOT CHECKED"),
        (CheckConclusion::Searched(_), Exit::Expected) => (GOOD, "ok"),
        (CheckConclusion::Searched(_), Exit::Undecided) => (DOUBTFUL, "UNDECIDED"),
        (CheckConclusion::Searched(_), Exit::Interrupted) => (DOUBTFUL, "INTERRUPTED"),
        (CheckConclusion::Searched(_), Exit::Differs | Exit::Usage | Exit::NothingSelected | Exit::Internal) => {
            (BAD, "FAILED")
        }
    };
    paint(style, word)
}

/// The line below the table.
pub(crate) fn total_line(account: &Account<'_>) -> String {
    let checks = account.run.checks;
    if checks.is_empty() {
        return "\n0 checks\n".to_owned();
    }
    let ending = |exit| checks.iter().filter(|checked| checked.exit() == exit).count();
    let skipped = checks.iter().filter(|checked| matches!(checked.conclusion, CheckConclusion::Skipped)).count();
    let late = checks.iter().filter(|checked| matches!(checked.conclusion, CheckConclusion::OutOfTime)).count();
    let unsupported = checks.iter().filter_map(CheckResult::unsupported).count();
    let groups = [
        (ending(Exit::Expected), GOOD, "as expected"),
        (ending(Exit::Differs), BAD, "FAILED"),
        (ending(Exit::Usage) - unsupported, BAD, "REFUSED"),
        (unsupported, BAD, "cannot be checked"),
        (ending(Exit::Internal), BAD, "PANICKED"),
        (ending(Exit::Undecided) - late, DOUBTFUL, "undecided"),
        (ending(Exit::Interrupted) - skipped, DOUBTFUL, "interrupted"),
        (skipped, DOUBTFUL, "not run"),
        (late, DOUBTFUL, "not run (out of time)"),
    ];
    let groups = groups.into_iter().filter(|(number, _, _)| *number > 0);
    let groups: Vec<String> = groups.map(|(number, style, word)| paint(style, format!("{number} {word}"))).collect();
    let states = checks.iter().filter_map(CheckResult::outcome).map(CheckOutcome::state_count).sum();
    let states = counted(states, "state");
    let count = counted(checks.len() as u64, "check");
    let warnings = paint(DOUBTFUL, with_warnings(account.warning_count()));
    format!("\n{count}: {}{warnings}; {states} in {}\n", groups.join(", "), elapsed(account.run.elapsed_us))
}
