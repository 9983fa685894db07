//! The text report of a single check: the counterexamples, then the verdicts and what they rest on.

use quorate_core::cluster::{HANDLERS_BEHAVE, find_entry};
use quorate_core::engine::{StopReason, Verdict};
use quorate_core::sort::Arrange;
use quorate_core::system::{FairClass, Fairness, Level, PropertyCard, ShowsIn};

use super::caveats::own_caveats;
use super::census::after_limit;
use super::closing::off_line;
use super::detail::Layout;
use crate::account::{CheckAccount, ReportedCaveat, clear, error_text, setting, undecided};
use crate::caveats::Kind;
use crate::report::numbers::counted;
use crate::report::origin;
use crate::report::searches::{brief_numbers, doubt_about_length, numbers, origin, other_searches};
use crate::report::style::{BAD, DOUBTFUL, FAINT, GOOD, STRONG, paint};
use crate::report::verdicts::kind_width;
use crate::run::{CheckConclusion, CheckOutcome, CheckResult, Failure, by_importance};
use crate::spec::{Expected, named};
use crate::text::visible::visible;
use crate::text::wrap::{hanging, wrapped_within};

/// Up to this many properties get a row each. Of more, those without news share a line.
const ROWS_MAX: usize = 6;
/// Up to this many properties are printed with their sentences.
const SENTENCES_MAX: usize = 4;

/// The runs that a report prints, besides those of the properties that the command line names.
#[derive(Clone, Copy)]
pub(crate) enum Runs<'a> {
    Violations,
    /// That of the most important violation.
    Main,
    /// Those of these properties.
    Of(&'a [&'a str]),
}

/// The report of a check that was given on the command line.
pub(crate) fn single_report(account: &CheckAccount<'_>, runs: Runs<'_>, layout: Layout<'_>) -> String {
    let checked = account.result;
    let title = heading(checked, layout);
    if let Some(story) = checked.unsupported().and_then(|unsupported| layout.story_of_limit(unsupported)) {
        return format!("{title}\n\n{story}");
    }
    match &checked.conclusion {
        CheckConclusion::Rejected(_) | CheckConclusion::Unsupported(_) | CheckConclusion::Panicked(_) => {
            format!("{}: {}\n", paint(BAD, "error"), error_text(checked))
        }
        CheckConclusion::Skipped | CheckConclusion::OutOfTime => format!("{}: {title}\n", paint(DOUBTFUL, "not run")),
        CheckConclusion::Searched(outcome) => {
            let properties = properties(checked, outcome, runs, layout);
            let stories = stories(checked, outcome, runs, layout);
            let searches = search_lines(checked, outcome, layout);
            let caveats = own_caveats(account.caveats.iter().filter(|caveat| !is_said_above(caveat)), layout);
            format!("{title}\n{stories}\n{properties}{searches}{}{caveats}{}", audit(outcome), after_limit(checked))
        }
    }
}

/// What the searches of a check have visited.
pub(super) fn search_lines(checked: &CheckResult, outcome: &CheckOutcome, layout: Layout<'_>) -> String {
    let other_searches = if layout.is_full() { other_searches(outcome, layout.width) } else { String::new() };
    let is_brief = !layout.is_full() && outcome.violated().next().is_none() && checked.check.method.is_none();
    let brief = brief_numbers(outcome, layout.width).filter(|_| is_brief);
    brief.unwrap_or_else(|| format!("\n{}", numbers(outcome, layout.width))) + &other_searches
}

pub(super) fn heading(checked: &CheckResult, layout: Layout<'_>) -> String {
    let protocol = &checked.check.instance.protocol;
    // Without a search, the model may not even load.
    let setting = setting(checked, checked.outcome().and(find_entry(layout.catalogue, protocol)));
    title(protocol, &setting, layout)
}

/// The heading of a report, below the origin of its code.
pub(in crate::report) fn title(protocol: &str, setting: &str, layout: Layout<'_>) -> String {
    let heading = hanging(layout.width, 0, &format!("{protocol}  {}", visible(setting)));
    origin::line_above(layout.catalogue, protocol) + &heading.trim_end().replacen(protocol, &paint(STRONG, protocol), 1)
}

/// Whether it is a note that the heading or the row of its property has.
pub(super) fn is_said_above(caveat: &ReportedCaveat) -> bool {
    caveat.is_note() && matches!(caveat.kind, Kind::Setting | Kind::NotTested | Kind::Fairness | Kind::Conditional)
}

/// The properties that get a row, and the undecided ones that are counted instead.
fn listed(outcome: &CheckOutcome, layout: Layout<'_>) -> (Vec<usize>, Vec<usize>) {
    let all = 0..outcome.properties.len();
    if layout.is_full() {
        return (all.collect(), Vec::new());
    }
    let is_undecided = |ix: &usize| matches!(outcome.verdict(*ix), Verdict::Undecided(_));
    let (built_in, mut shown): (Vec<_>, Vec<_>) = all.partition(|ix| outcome.properties[*ix].name == HANDLERS_BEHAVE);
    // It matters if it is violated, or if no other row explains the result.
    let is_alone = shown.is_empty();
    let is_rest_decided = !shown.iter().any(is_undecided);
    shown.extend(built_in.into_iter().filter(|ix| match outcome.verdict(*ix) {
        Verdict::Violated => true,
        Verdict::Undecided(reason) if reason != StopReason::Stopped => is_rest_decided,
        _ => is_alone,
    }));
    shown.retain(|ix| (outcome.verdict(*ix), outcome.expected[*ix]) != (Verdict::Unreachable, Expected::Unreachable));
    shown.arrange_by_key(|ix| outcome.verdict(*ix) != Verdict::Violated);
    let are_counted = shown.iter().filter(|ix| is_undecided(ix)).count() > 1;
    shown.into_iter().partition(|ix| !(are_counted && is_undecided(ix)))
}

/// Whether a witness says nothing about this instance: its protocol calls it secondary, and it is true from the start.
fn is_idle_witness(checked: &CheckResult, outcome: &CheckOutcome, property_ix: usize, layout: Layout<'_>) -> bool {
    let instance = &checked.check.instance;
    let name = &outcome.properties[property_ix].name;

    (outcome.verdict(property_ix), outcome.steps(property_ix)) == (Verdict::Reachable, Some(0))
        && !checked.check.selected.contains(name)
        && find_entry(layout.catalogue, &instance.protocol)
            .is_some_and(|entry| entry.internals().advice.hints(instance).is_secondary(name))
}

/// Whether a property about progress holds although some fault never ends. It must excuse some nodes or runs then, and
/// only its sentence says which.
fn may_be_excused(checked: &CheckResult, outcome: &CheckOutcome, property_ix: usize) -> bool {
    let is_about_progress =
        matches!(outcome.properties[property_ix].kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph);
    let may_last = checked.check.instance.environment.has_lasting_faults()
        || checked.fairness(property_ix).is_some_and(|fairness| fairness.of(FairClass::Restarts) == Level::Nothing)
            && checked.check.instance.environment.has_faults();

    is_about_progress && may_last && outcome.verdict(property_ix) == Verdict::Holds
}

/// Whether "holds" is all that there is to say about a property.
fn holds_plainly(checked: &CheckResult, outcome: &CheckOutcome, property_ix: usize) -> bool {
    outcome.verdict(property_ix) == Verdict::Holds
        && checked.not_tested(property_ix).is_none()
        && checked.fairness(property_ix).is_none_or(|fairness| fairness == Fairness::default())
        && checked.condition_of(property_ix).is_none()
        && !may_be_excused(checked, outcome, property_ix)
}

/// The first paragraph of what a property says, to stand below its row. Empty if that only repeats its name.
fn sentence(card: &PropertyCard, width: usize) -> String {
    let first = Vec::from_iter(card.about.trim().lines().map(str::trim).take_while(|line| !line.is_empty())).join(" ");
    if first.is_empty() || named(&first, [card.name.as_str()]).is_some() {
        return String::new();
    }
    wrapped_within(width, "", 4, &visible(&first)).lines().map(|line| paint(FAINT, line) + "\n").collect()
}

/// One line for the witnesses that are reached, with as many names as fit.
fn reachable_line(outcome: &CheckOutcome, property_ixs: &[usize], width: usize) -> String {
    if property_ixs.is_empty() {
        return String::new();
    }

    let count = format!("{} reachable", property_ixs.len());
    let mut names = Vec::from_iter(property_ixs.iter().map(|ix| outcome.properties[*ix].name.as_str()));
    while names.len() > 2 && format!("  {count}: {}", names.join(", ")).chars().count() > width {
        names.truncate(names.len() - 2);
        names.push("…");
    }
    format!("  {}: {}\n", paint(GOOD, count), names.join(", "))
}

/// The properties that [hold plainly](holds_plainly): a line for those without a bound, and one for the others.
fn holding_lines(outcome: &CheckOutcome, property_ixs: &[usize], width: usize) -> String {
    let (bounded, unbounded): (Vec<_>, Vec<_>) = property_ixs.iter().partition(|ix| outcome.is_bounded(**ix));
    holding_line(outcome, &unbounded, "", width) + &holding_line(outcome, &bounded, " up to a bound", width)
}

fn holding_line(outcome: &CheckOutcome, property_ixs: &[usize], scope: &str, width: usize) -> String {
    let count = match property_ixs.len() {
        0 => return String::new(),
        1 => "1 holds".to_owned(),
        count => format!("{count} hold"),
    };
    let names = Vec::from_iter(property_ixs.iter().map(|ix| outcome.properties[*ix].name.as_str()));
    hanging(width, 2, &format!("{count}{scope}: {}", names.join(", "))).replacen(&count, &paint(GOOD, &count), 1)
}

pub(super) fn properties(checked: &CheckResult, outcome: &CheckOutcome, runs: Runs<'_>, layout: Layout<'_>) -> String {
    let (mut rows, counted_ixs) = listed(outcome, layout);
    rows.retain(|ix| layout.is_full() || !is_idle_witness(checked, outcome, *ix, layout));
    let (mut off_ixs, mut rows): (Vec<_>, Vec<_>) =
        rows.into_iter().partition(|ix| !layout.is_full() && checked.options_for(*ix).is_some());
    let claim_count = rows.iter().filter(|ix| !outcome.properties[**ix].kind.is_witness()).count();

    let mut holding = Vec::new();
    let mut reached = Vec::new();
    let is_violated = outcome.violated().next().is_some();
    let is_all_wanted = layout.is_full() || matches!(runs, Runs::Violations) || !checked.check.selected.is_empty();
    if !is_all_wanted && (is_violated || rows.len() > ROWS_MAX) {
        (reached, rows) = rows.into_iter().partition(|ix| outcome.verdict(*ix) == Verdict::Reachable);
        if is_violated || claim_count > SENTENCES_MAX {
            (holding, rows) = rows.into_iter().partition(|ix| holds_plainly(checked, outcome, *ix));
        }
        if is_violated {
            // The violation is the news. Of the rest, only what limits a verdict is printed.
            reached.clear();
            off_ixs.clear();
        }
    }

    table(checked, outcome, rows, claim_count <= SENTENCES_MAX, layout)
        + &holding_lines(outcome, &holding, layout.width)
        + &reachable_line(outcome, &reached, layout.width)
        + &super::undecided::lines(outcome, &counted_ixs)
        + &off_line(checked, outcome, &off_ixs, layout.width)
}

/// The rows of those of these properties that have more to say than "holds" or "reachable", and the other properties.
#[cfg(feature = "commands")]
pub(super) fn uncommon_rows(
    checked: &CheckResult,
    outcome: &CheckOutcome,
    mut property_ixs: Vec<usize>,
    layout: Layout<'_>,
) -> (String, Vec<usize>) {
    let (listed_ixs, _) = listed(outcome, layout);
    property_ixs.retain(|ix| listed_ixs.contains(ix) && !is_idle_witness(checked, outcome, *ix, layout));

    let (common, uncommon) = property_ixs.into_iter().partition(|ix| {
        outcome.verdict(*ix) == Verdict::Reachable || holds_plainly(checked, outcome, *ix) && !outcome.is_bounded(*ix)
    });
    (table(checked, outcome, uncommon, false, layout), common)
}

/// A row for each of these properties. If they `are_few`, each one that holds has its sentence.
fn table(checked: &CheckResult, outcome: &CheckOutcome, rows: Vec<usize>, are_few: bool, layout: Layout<'_>) -> String {
    let cards: Vec<_> = rows.iter().map(|ix| outcome.properties[*ix].clone()).collect();
    let width = cards.iter().map(|card| card.name.chars().count()).max().unwrap_or_default();
    let kind_width = kind_width(&cards);
    let line = |(ix, card): (usize, &PropertyCard)| {
        let verdict = outcome.verdict(ix);
        let not_tested = checked.not_tested(ix).or_else(|| Some(format!("it needs {}", checked.options_for(ix)?)));
        let is_untested = not_tested.is_some();
        let style = match verdict {
            _ if is_untested => DOUBTFUL,
            Verdict::Holds | Verdict::Reachable => GOOD,
            Verdict::Violated => BAD,
            Verdict::Unreachable | Verdict::Undecided(_) => DOUBTFUL,
        };
        let more = match (verdict, outcome.steps(ix)) {
            (Verdict::Undecided(cut), _) => format!(": {}{}", undecided(outcome, cut), clear(outcome, ix)),
            (_, Some(steps)) => format!(" in {}", counted(u64::from(steps), "step")),
            (Verdict::Holds | Verdict::Unreachable, None) if !is_untested && outcome.is_bounded(ix) => {
                " up to a bound".to_owned()
            }
            (Verdict::Unreachable, None) if !is_untested => ": other properties may hold vacuously".to_owned(),
            (Verdict::Holds | Verdict::Unreachable, None) => {
                not_tested.map(|reason| format!(": {reason}")).unwrap_or_default()
            }
            (Verdict::Violated | Verdict::Reachable, None) => String::new(),
        };
        let kind = card.kind.word();
        let is_news =
            |fairness: &Fairness| *fairness != Fairness::default() && !matches!(verdict, Verdict::Undecided(_));
        // These are the classes of a cluster. A design has its fairness in a note.
        let fairness = checked.fairness(ix).filter(|_| checked.check.instance.environment.has_nodes());
        let fairness = fairness.filter(|fairness| layout.is_full() || is_news(fairness));
        let origin = match verdict {
            _ if layout.is_full() => origin(outcome, ix),
            Verdict::Violated => doubt_about_length(outcome, ix),
            _ => "",
        };
        let condition = checked
            .condition_of(ix)
            .map(|condition| paint(DOUBTFUL, format!(" only if {condition}, and the faults can prevent that")));
        let more = more + &condition.unwrap_or_default() + origin;
        // A counterexample explains itself, and so does a witness that the user has not asked for.
        let is_among_few = are_few && verdict == Verdict::Holds && card.name != HANDLERS_BEHAVE;
        let has_sentence =
            is_among_few || checked.check.selected.contains(&card.name) || may_be_excused(checked, outcome, ix);
        format!(
            "  {:width$}  {}  {}{more}{}\n{}",
            card.name,
            paint(FAINT, format!("{kind:kind_width$}")),
            paint(style, if is_untested { "not tested" } else { verdict.word() }),
            fairness.map(|fairness| paint(FAINT, format!("  ({fairness})"))).unwrap_or_default(),
            if has_sentence { sentence(card, layout.width) } else { String::new() },
        )
    };
    rows.into_iter().zip(&cards).map(line).collect()
}

/// Failures that invalidate all verdicts: audit findings, and a handler that hangs.
fn audit(outcome: &CheckOutcome) -> String {
    let is_of_all = |failure: &&Failure| matches!(failure, Failure::Unsound { .. } | Failure::NoReturn { .. });
    let unsound = outcome.failures.iter().filter(is_of_all);
    unsound.map(|failure| format!("  {}\n", paint(BAD, failure))).collect()
}

pub(super) fn stories(checked: &CheckResult, outcome: &CheckOutcome, runs: Runs<'_>, layout: Layout<'_>) -> String {
    let check = &checked.check;
    let is_wanted = |ix: &usize| {
        let name = &outcome.properties[*ix].name;
        let is_violated = outcome.verdict(*ix) == Verdict::Violated;
        check.selected.contains(name)
            || match runs {
                Runs::Of(names) => names.contains(&name.as_str()) || is_violated && layout.is_full(),
                Runs::Violations | Runs::Main => is_violated,
            }
    };
    let mut order = by_importance(check, find_entry(layout.catalogue, &check.instance.protocol), &outcome.properties);
    order.arrange_by_key(|ix| outcome.verdict(*ix) != Verdict::Violated);
    let traces = order.into_iter().filter(is_wanted).filter_map(|ix| outcome.traces[ix].as_ref());
    let mut stories = layout.stories(&Vec::from_iter(traces), checked.replay_time());
    if matches!(runs, Runs::Main) && check.selected.is_empty() && !layout.is_full() && stories.len() > 1 {
        stories.truncate(1);
        stories[0] += &format!("{}  --property NAME prints the run of another violation\n", paint(FAINT, "more:"));
    }
    stories.iter().map(|story| format!("\n{story}")).collect()
}
