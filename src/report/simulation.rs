//! The report of random walks, as text and as one JSON document.
//!
//! Neither contains a time or a number of threads: the same seed and the same version give the same bytes, unless a limit on
//! time or memory ends the run. The document is `{"format": "quorate-simulation", "version": 1, …}`; its version grows when a
//! member is removed or changes its meaning.

use indexmap::IndexMap;
use quorate_core::cluster::{Entry, HANDLERS_BEHAVE, Instance, find_entry};
use quorate_core::exit::Exit;
use quorate_core::simulate::{Bound, Covered, Estimate, Freshness, Simulation, Stopped, WalkSettings};
use quorate_core::system::caveats::{Caveat, Kind, Subject};
use quorate_core::system::{PropertyCard, PropertyKind, ShowsIn, StepKind};
use quorate_core::trace::{Labels, Trace, story_labelled};
use serde::Serialize;

use super::numbers::{count, counted};
use super::origin;
use super::style::{BAD, DOUBTFUL, FAINT, GOOD, STRONG, paint};
use super::terminal::caveats::own_caveats;
use super::terminal::closing::{closing_line, needing};
use super::terminal::detail::Layout;
use super::terminal::single::title;
use super::text::document::text;
use super::verdicts::kind_width;
use crate::account::{Headline, ReportedCaveat, UnsupportedRow, WalkAccount, setting_of_instance};
use crate::program;
use crate::program::CodeOrigin;
use crate::run::{NotWalked, WalkFinding, WalkResult, Walked};
use crate::text::wrap::hanging;

/// The value of the member `format` of a report.
pub(crate) const FORMAT: &str = "quorate-simulation";
/// The version of the format.
pub(crate) const VERSION: u32 = 1;

/// The walks of one check, as text.
pub(crate) fn walks_report(simulated: &WalkResult, settings: &WalkSettings, layout: Layout<'_>) -> String {
    let title = heading(simulated, layout);
    if let Err(NotWalked::Unsupported(unsupported)) = &simulated.walked
        && let Some(story) = layout.story_of_limit(unsupported)
    {
        return format!("{title}\n\n{story}");
    }
    match &simulated.walked {
        Err(reason) => format!("{title}\n{}: {reason}\n", paint(BAD, "error")),
        Ok(walked) => {
            let stories: String = walked.told.iter().map(|found| finding(found, walked, layout)).collect();
            let account = WalkAccount::of(simulated);
            let off = properties_off(&simulated.caveats);
            let others = account.caveats.iter().filter(|caveat| {
                !matches!(caveat.warning(), Some(Caveat { subject: Subject::Off { .. }, .. })) || !caveat.is_note()
            });
            let caveats = own_caveats(others, layout);
            let remedy = remedy(walked).map_or_else(String::new, |remedy| format!("  {remedy}\n"));
            let result = account.headline.as_ref().map(closing_line).unwrap_or_default();
            format!(
                "{}\n\n{}{}{}\n{}{remedy}{caveats}{stories}{result}",
                title.trim_end(),
                properties(walked, &off, settings, layout),
                off_line(&off, layout),
                estimates(walked, settings),
                numbers(&walked.simulation, settings, has_reached_bound(&simulated.caveats))
            )
        }
    }
}

/// The protocol, and the name of a check from a spec. Any other check gets its setting, as in a search.
fn heading(simulated: &WalkResult, layout: Layout<'_>) -> String {
    let check = &simulated.check;
    let protocol = &check.instance.protocol;
    if check.place.is_some() || simulated.walked.is_err() {
        return origin::line_above(layout.catalogue, protocol)
            + &format!("{}  {}", paint(STRONG, protocol), check.telling_name());
    }
    title(protocol, &setting_of_instance(&check.instance, find_entry(layout.catalogue, protocol)), layout)
}

/// Whether a bound of the model has cut some walks. Other caveats, such as runs that walks do not explore, cut none.
fn has_reached_bound(caveats: &[Caveat]) -> bool {
    caveats.iter().any(|caveat| caveat.kind == Kind::BoundReached)
}

/// The options that test each property that is off, by the name of the property.
fn properties_off(caveats: &[Caveat]) -> IndexMap<&str, &str> {
    let off = caveats.iter().filter_map(|caveat| match &caveat.subject {
        Subject::Off { property, options, .. } => Some((property.as_str(), options.as_str())),
        _ => None,
    });
    off.collect()
}

/// The line that stands for the properties that are off. Walks have no `--verbose`, so it has all their options.
fn off_line(off: &IndexMap<&str, &str>, layout: Layout<'_>) -> String {
    if off.is_empty() {
        return String::new();
    }
    let mut by_options: IndexMap<&str, Vec<&str>> = IndexMap::new();
    for (property, options) in off {
        by_options.entry(options).or_default().push(property);
    }
    let parts = Vec::from_iter(by_options.iter().map(|(options, names)| needing(names, options)));
    hanging(layout.width, 2, &format!("{} not tested: {}", off.len(), parts.join("; ")))
}

fn properties(walked: &Walked, off: &IndexMap<&str, &str>, settings: &WalkSettings, layout: Layout<'_>) -> String {
    let matters = |(ix, card): &(usize, &PropertyCard)| {
        card.name != HANDLERS_BEHAVE
            || walked.simulation.met[*ix] > 0
            || walked.properties.len() == 1
            || layout.is_full()
    };
    let on = walked.properties.iter().enumerate().filter(|(_, card)| !off.contains_key(card.name.as_str()));
    let width = on.clone().map(|(_, card)| card.name.chars().count()).max().unwrap_or_default();
    let kind_width = kind_width(&walked.properties);
    let line = |(ix, card): (usize, &PropertyCard)| {
        let met = walked.simulation.met[ix];
        let (word, style) = match (card.kind.is_witness(), met > 0) {
            _ if walked.simulation.evaluated[ix] == 0 => (not_evaluated(card.kind, settings), FAINT),
            (false, true) => ("violated", BAD),
            (false, false) => ("no violation found", FAINT),
            (true, true) => ("reached", GOOD),
            (true, false) if walked.exit_of(ix) == Exit::Undecided => ("not reached", DOUBTFUL),
            (true, false) => ("not reached", FAINT),
        };
        let more = walked.simulation.first(ix).map_or_else(String::new, |first| {
            let steps = counted(first.path.steps.len() as u64, "step");
            format!(" in {}, first in walk {} after {steps}", counted(met, "walk"), count(first.walk))
        });
        let kind = card.kind.word();
        format!(
            "  {:width$}  {}  {}{more}\n",
            card.name,
            paint(FAINT, format!("{kind:kind_width$}")),
            paint(style, word)
        )
    };
    on.filter(matters).map(line).collect()
}

/// Why no walk evaluated a property of this kind.
fn not_evaluated(kind: PropertyKind, settings: &WalkSettings) -> &'static str {
    match kind.shows_in() {
        ShowsIn::Graph if settings.walk_on => "not evaluated: walks for estimates ignore liveness",
        ShowsIn::Graph => "not evaluated: no walk came to rest or repeated a state",
        ShowsIn::Deadlock => "not evaluated: no walk reached a final state",
        ShowsIn::State | ShowsIn::Step => "not evaluated: no walk was taken",
    }
}

fn estimates(walked: &Walked, settings: &WalkSettings) -> String {
    let line = |(name, estimate): (&String, &Option<Estimate>)| match estimate {
        Some(estimate) => one_estimate(name, estimate, walked.simulation.walks),
        None => {
            let card = walked.properties.iter().find(|card| card.name == *name);
            let reason = card.map_or("no walk was taken", |card| not_evaluated(card.kind, settings));
            format!("  {}: {reason}\n", paint(STRONG, name))
        }
    };
    let lines: String = walked.quantities.iter().zip(&walked.simulation.estimates).map(line).collect();
    if lines.is_empty() { lines } else { format!("\n{lines}") }
}

fn one_estimate(name: &str, estimate: &Estimate, walks: u64) -> String {
    let interval = estimate.interval;
    let others = match walks - estimate.runs {
        0 => String::new(),
        cut => format!("; {} cut before it was evaluated", counted(cut, "walk")),
    };
    let mut text = format!(
        "  {}: {} {} (95 % {}: {} to {}) of {}{others}\n",
        paint(STRONG, name),
        if estimate.is_probability { "probability" } else { "mean" },
        figure(estimate.mean),
        interval.method,
        figure(interval.low),
        figure(interval.high),
        counted(estimate.runs, "run"),
    );
    for quantile in &estimate.quantiles {
        text += &format!(
            "    {:>3} % of runs at most {} (95 % {}: {} to {})\n",
            quantile.part * 100.0,
            figure(quantile.value),
            quantile.interval.method,
            figure(quantile.interval.low),
            figure(quantile.interval.high)
        );
    }
    if !estimate.is_probability {
        text += &format!("    from {} to {}\n", figure(estimate.range.0), figure(estimate.range.1));
    }
    text
}

/// A number in some four digits.
fn figure(number: f64) -> String {
    match number.abs() {
        0.0 => "0".to_owned(),
        small if small < 0.001 => format!("{number:.2e}"),
        small if small < 1.0 => format!("{number:.4}"),
        small if small < 100.0 => format!("{number:.2}"),
        _ => format!("{number:.0}"),
    }
}

fn numbers(simulation: &Simulation, settings: &WalkSettings, has_bounds: bool) -> String {
    let Simulation { walks, steps, covered, fresh, .. } = simulation;
    let ended = match simulation.stopped {
        Stopped::Count => "all walks were taken",
        Stopped::Time => "the limit on time was reached",
        Stopped::States => "the limit on states was reached",
        Stopped::Memory => "the limit on memory was reached",
        Stopped::Violation => "the run stopped at a violation",
        Stopped::Precision => "the estimates are as precise as required",
        Stopped::Interrupted => "the run was interrupted",
    };
    // Walks in other processes come without the names of their bounds.
    let is_cut_early = simulation.walks_cut > 0 && simulation.steps_max < settings.steps_max;
    let bound = if has_bounds || is_cut_early { "a bound of the model or " } else { "" };
    let repeating = match simulation.walks_repeating {
        0 => String::new(),
        walks => format!(", {} ended for doing nothing new", count(walks)),
    };
    let more = if covered.states_are_more { "at least " } else { "" };
    let mut text = format!(
        "  {} (strategy {}, seed {}): {ended}\n  {}, at most {} in one walk; {} at rest, {} cut at {bound}{}{repeating}\n  covered: {more}{}, {}; new in the last {}: {}, {}\n",
        counted(*walks, "walk"),
        settings.strategy.word(),
        settings.seed,
        counted(*steps, "step"),
        count(u64::from(simulation.steps_max)),
        counted(simulation.walks_at_rest, "walk"),
        count(simulation.walks_cut),
        counted(u64::from(settings.steps_max), "step"),
        counted(covered.states, "distinct state"),
        counted(covered.local_transitions, "local transition"),
        counted(fresh.walks, "walk"),
        counted(fresh.states, "state"),
        counted(fresh.local_transitions, "local transition"),
    );
    if let Some(Bound { threads, steps, depth, probability }) = simulation.bound
        && *walks > 0
    {
        text += &format!(
            "  pct: one walk finds a bug of depth {depth} with probability 1/(n k^(d-1)) = {} or more, for n = {threads} threads and k = {steps} steps\n",
            figure(probability)
        );
    }
    text + "  random walks do not show that a property holds; `quorate check` does\n"
}

/// What leaves a run without violations undecided, and what to do about it.
fn remedy(walked: &Walked) -> Option<&'static str> {
    let is_missed =
        |(ix, card): (usize, &PropertyCard)| card.kind.is_witness() && walked.exit_of(ix) == Exit::Undecided;
    match walked.simulation.stopped {
        _ if !walked.told.is_empty() => None,
        Stopped::Memory => Some("raise --memory, or shorten the walks with --max-steps"),
        Stopped::Count | Stopped::Time | Stopped::Precision if walked.simulation.walks > 0 => {
            walked.properties.iter().enumerate().any(is_missed).then_some(
                "a witness that is not reached leaves the run undecided; change the instance, or select with --property",
            )
        }
        _ => None,
    }
}

fn finding(found: &WalkFinding, walked: &Walked, layout: Layout<'_>) -> String {
    let name = &walked.properties[found.property_ix].name;
    let times = if found.times > 1 { format!(", found {} times", count(found.times)) } else { String::new() };
    let from = match (found.walk_steps, found.trace.steps.len()) {
        (walk, small) if walk > small => format!(", minimised from {walk} to {}", counted(small as u64, "step")),
        _ => String::new(),
    };
    format!(
        "\n{} walk {}{from}{times}\n{}  {} {} replay {}{}\n",
        paint(STRONG, format!("{name}:")),
        count(found.walk),
        story_labelled(&found.trace, &Labels::of(&found.trace, layout.catalogue)),
        paint(FAINT, "replay:"),
        program::name(),
        layout.short_name(&found.code),
        program::load_option(layout.catalogue, &found.trace.instance.protocol)
    )
}

#[derive(Serialize)]
struct Report<'a> {
    format: &'static str,
    version: u32,
    quorate: &'static str,
    exit: Ending,
    seed: u64,
    strategy: &'static str,
    steps_max: u32,
    checks: Vec<Row<'a>>,
}

#[derive(Serialize)]
struct Ending {
    code: u8,
    word: Exit,
}

#[derive(Serialize)]
struct Row<'a> {
    name: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<&'a str>,
    instance: &'a Instance,
    #[serde(skip_serializing_if = "Option::is_none")]
    origin: Option<CodeOrigin>,
    exit: Exit,
    #[serde(skip_serializing_if = "Option::is_none")]
    result: Option<Headline>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    caveats: Vec<ReportedCaveat>,
    #[serde(flatten)]
    walked: Option<WalkedRow<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    refused: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cannot_be_checked: Option<UnsupportedRow<'a>>,
}

#[derive(Serialize)]
struct WalkedRow<'a> {
    stopped: Stopped,
    walks: u64,
    walks_at_rest: u64,
    walks_cut: u64,
    walks_repeating: u64,
    steps: u64,
    longest_steps: u32,
    actions: IndexMap<&'static str, u64>,
    covered: Covered,
    fresh: Freshness,
    #[serde(skip_serializing_if = "Option::is_none")]
    bound: Option<Bound>,
    properties: Vec<PropertyRow<'a>>,
    #[serde(skip_serializing_if = "IndexMap::is_empty")]
    estimates: IndexMap<&'a str, &'a Option<Estimate>>,
    counterexamples: Vec<FindingRow<'a>>,
}

#[derive(Serialize)]
struct PropertyRow<'a> {
    name: &'a str,
    kind: PropertyKind,
    expected: &'static str,
    /// In how many walks it was evaluated. A property about infinite runs never is.
    evaluated: u64,
    /// In how many walks it was violated, or reached if it is a witness.
    met: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    first_walk: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    first_steps: Option<usize>,
}

#[derive(Serialize)]
struct FindingRow<'a> {
    property: &'a str,
    walk: u64,
    walk_steps: usize,
    times: u64,
    code: &'a str,
    trace: &'a Trace,
}

/// The report of a run that ends with `exit`.
pub(crate) fn as_json(
    simulated: &[WalkResult],
    settings: &WalkSettings,
    exit: Exit,
    catalogue: &[&dyn Entry],
) -> String {
    text(&Report {
        format: FORMAT,
        version: VERSION,
        quorate: env!("CARGO_PKG_VERSION"),
        exit: Ending { code: exit.code(), word: exit },
        seed: settings.seed,
        strategy: settings.strategy.word(),
        steps_max: settings.steps_max,
        checks: simulated.iter().map(|one| row(one, catalogue)).collect(),
    })
}

fn row<'a>(simulated: &'a WalkResult, catalogue: &[&dyn Entry]) -> Row<'a> {
    let WalkAccount { caveats, headline, exit } = WalkAccount::of(simulated);
    Row {
        name: &simulated.check.name,
        file: simulated.check.place.as_ref().map(|(file, _)| file.as_str()),
        instance: &simulated.check.instance,
        origin: origin::of(catalogue, &simulated.check.instance.protocol),
        exit,
        result: headline,
        caveats,
        walked: simulated.walked.as_ref().ok().map(walked_row),
        refused: simulated.walked.as_ref().err().map(ToString::to_string),
        cannot_be_checked: match &simulated.walked {
            Err(NotWalked::Unsupported(unsupported)) => Some(UnsupportedRow::of(unsupported)),
            Ok(_) | Err(NotWalked::Rejected(_)) => None,
        },
    }
}

fn walked_row(walked: &Walked) -> WalkedRow<'_> {
    let simulation = &walked.simulation;
    let property = |(ix, card): (usize, &PropertyCard)| {
        let first = simulation.first(ix);
        (ix, card.kind, first.map(|first| first.walk), first.map(|first| first.path.steps.len()))
    };
    let properties = walked.properties.iter().enumerate().map(property);
    WalkedRow {
        stopped: simulation.stopped,
        walks: simulation.walks,
        walks_at_rest: simulation.walks_at_rest,
        walks_cut: simulation.walks_cut,
        walks_repeating: simulation.walks_repeating,
        steps: simulation.steps,
        longest_steps: simulation.steps_max,
        actions: StepKind::BASIC.into_iter().zip(simulation.actions).map(|(kind, n)| (kind.word(), n)).collect(),
        covered: simulation.covered,
        fresh: simulation.fresh,
        bound: simulation.bound,
        properties: properties
            .map(|(ix, kind, first_walk, first_steps)| PropertyRow {
                name: &walked.properties[ix].name,
                kind,
                expected: walked.expected[ix].word(),
                evaluated: simulation.evaluated[ix],
                met: simulation.met[ix],
                first_walk,
                first_steps,
            })
            .collect(),
        estimates: walked.quantities.iter().map(String::as_str).zip(&simulation.estimates).collect(),
        counterexamples: walked.told.iter().map(|found| finding_row(found, walked)).collect(),
    }
}

fn finding_row<'a>(found: &'a WalkFinding, walked: &'a Walked) -> FindingRow<'a> {
    FindingRow {
        property: &walked.properties[found.property_ix].name,
        walk: found.walk,
        walk_steps: found.walk_steps,
        times: found.times,
        code: &found.code,
        trace: &found.trace,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_reached_bound_is_blamed_for_cut_walks() {
        let unexplored = Caveat::new(Kind::NotExplored, "times between two ticks, which `check` covers");
        let bound = Caveat::new(Kind::BoundReached, "the last ballot");

        assert!(!has_reached_bound(std::slice::from_ref(&unexplored)));
        assert!(has_reached_bound(&[unexplored, bound]));
    }
}
