//! Caveats on a terminal.

use super::detail::Layout;
use crate::account::{ReportedCaveat, Shared};
use crate::caveats::{Kind, Level};
use crate::report::style::{BAD, DOUBTFUL, FAINT, paint};
use crate::text::visible::visible;
use crate::text::wrap::hanging;

/// A caveat with `sentence` in the place of its own, `indent` columns from the left.
fn block(caveat: &ReportedCaveat, sentence: &str, indent: usize, layout: Layout<'_>) -> String {
    let style = match caveat.level {
        Level::Detail | Level::Note => FAINT,
        Level::Warning => DOUBTFUL,
        Level::Error => BAD,
    };
    let word = caveat.level.word();
    let text = format!("{sentence}{}", caveat.tag());
    let begins_with_kind = caveat.is_assumption() || matches!(caveat.kind, Kind::NotExplored | Kind::FixedOrder);
    let mut block = if begins_with_kind && caveat.is_note() {
        hanging(layout.width, indent, &text)
    } else {
        hanging(layout.width, indent, &format!("{word}: {text}")).replacen(word, &paint(style, word), 1)
    };
    let margin = " ".repeat(indent + 2);
    let exhibits = saved_run(caveat, layout).map_or_else(|| caveat.exhibits(), |line| vec![line]);
    block.extend(exhibits.iter().map(|line| format!("{margin}{}\n", visible(line))));
    block.extend(caveat.advice().map(|advice| hanging(layout.width, indent + 2, &visible(&advice))));
    block
}

/// A line that names a file with the caveat's run. A report in full has the run itself.
fn saved_run(caveat: &ReportedCaveat, layout: Layout<'_>) -> Option<String> {
    let run = &caveat.warning()?.support.run;
    // The run of a bound is a counterexample that was withdrawn. The user must see it to judge that.
    if run.len() < 2 || layout.is_full() || caveat.kind == Kind::BoundReached {
        return None;
    }
    let lines: Vec<_> = run.iter().map(|line| visible(line)).collect();
    Some(format!("run: {}", layout.saved(&lines.join("\n"), "txt")?))
}

fn is_shown(caveat: &ReportedCaveat, layout: Layout<'_>) -> bool {
    caveat.level > Level::Detail || layout.is_full()
}

/// The caveats of one check.
pub(in crate::report) fn own_caveats<'c>(
    caveats: impl IntoIterator<Item = &'c ReportedCaveat>,
    layout: Layout<'_>,
) -> String {
    let shown = caveats.into_iter().filter(|caveat| is_shown(caveat, layout));
    shown.map(|caveat| block(caveat, &visible(&caveat.sentence), 2, layout)).collect()
}

/// The caveats of several checks, each with the names of its checks.
pub(crate) fn shared_caveats<'c>(caveats: impl IntoIterator<Item = &'c Shared<'c>>, layout: Layout<'_>) -> String {
    let shown = caveats.into_iter().filter(|one| is_shown(&one.caveat, layout));
    shown.map(|one| block(&one.caveat, &one.sentence(), 0, layout)).collect()
}
