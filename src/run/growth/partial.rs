//! What is known while a long check is undecided?
//!
//! Say that three clients with a crash and a loss take very long. A growth beside that check finds that `all-finish` holds
//! with two clients and both faults. Small instances can mislead, so it then switches on each deviation that should break
//! the property. The progress line and the report say:
//!
//! ```text
//! partial result: all-finish holds with clients = 2; the deviation new-node is not caught there
//! ```
//!
//! A property is left out if none of its deviations breaks it there. The verdicts stay those of the check.

use quorate_core::cluster::{Entry, HANDLERS_BEHAVE};
use quorate_core::system::caveats::Kind;

use super::candidate::Candidate;
use super::extent::is_tested;
use super::origin::{Origin, Reference, Start};
use super::scheduler::{Growth, Guide, Step};
use super::smaller::{WITH_FAULTS, grow_up_to};
use super::workers::grow;
use crate::program;
use crate::project::ModelOptions;
use crate::run::trial::{Purpose, RunLimits};
use crate::spec::CheckRequest;
use crate::text::numbers::listed;

/// The deviations get the work of the smaller instances divided by this.
const DEVIATIONS_DIVISOR: u64 = 8;
/// More properties than this are only counted.
const NAMES_MAX: usize = 3;

/// The smaller instances that are the first to violate some properties, and the largest in which the others hold.
pub(in crate::run) struct PartialResults(Vec<PartialResult>);

/// What one smaller instance shows.
struct PartialResult {
    properties: Vec<String>,
    /// How it differs from the instance of the check.
    difference: String,
    outcome: Outcome,
}

enum Outcome {
    /// The options and the protocol of the command that shows the violations.
    Violated(ModelOptions, &'static str),
    Holds {
        is_bounded: bool,
        uncaught: Vec<UncaughtDeviation>,
    },
}

/// A deviation that should break a property, and is not known to do so in a smaller instance.
struct UncaughtDeviation {
    deviation: String,
    property: String,
    /// Whether the property holds with it. Otherwise it is undecided.
    is_missed: bool,
}

impl PartialResults {
    /// Searches smaller instances than that of a check for the `open` properties.
    pub(in crate::run) fn of(check: &CheckRequest, entry: &dyn Entry, open: &[String], run: RunLimits<'_>) -> Self {
        let mut target = Origin::of(check, entry);
        target.properties.retain(|name| open.contains(name) || name == HANDLERS_BEHAVE);
        target.check.method = None;
        target.check.limits.states = None;
        if target.properties == [HANDLERS_BEHAVE] {
            return Self(Vec::new());
        }

        let work = Purpose::PartialResults.work(entry);
        let mut growth = Growth::default();
        grow_up_to(&mut growth, &target, &WITH_FAULTS, work, run, &mut |_, _| {});

        let mut left = target.properties.clone();
        let mut results = violations(&growth, &target, &mut left);
        left.retain(|name| name != HANDLERS_BEHAVE);
        results.extend(proofs(&growth, &target, left, work / DEVIATIONS_DIVISOR, run));
        Self(results)
    }

    /// A sentence for each result that is about some of the `open` properties.
    pub(in crate::run) fn sentences(&self, open: &[String]) -> Vec<String> {
        if open.is_empty() {
            return Vec::new();
        }
        self.0.iter().filter_map(|result| result.sentence(open)).collect()
    }
}

impl PartialResult {
    fn sentence(&self, open: &[String]) -> Option<String> {
        let mut names = self.properties.clone();
        names.retain(|name| open.contains(name) || name == HANDLERS_BEHAVE);
        names.first()?;
        let difference = &self.difference;

        Some(match &self.outcome {
            Outcome::Violated(options, protocol) => {
                let command = options.command(protocol, &names);
                format!("{} violated with {difference}: `{command}`", subject(&names, ["is", "are"]))
            }
            Outcome::Holds { is_bounded, uncaught } => {
                let scope = if *is_bounded { " up to a bound" } else { "" };
                format!("{}{scope} with {difference}{}", subject(&names, ["holds", "hold"]), clauses(uncaught, &names))
            }
        })
    }
}

/// A result for each instance that is the first to violate some of the properties. Those are taken out of `left`.
fn violations(growth: &Growth<'_>, target: &Origin<'_>, left: &mut Vec<String>) -> Vec<PartialResult> {
    let mut results = Vec::new();
    for candidate in growth.candidates.iter().filter(|it| is_smaller(it, target)) {
        let properties = Vec::from_iter(left.extract_if(.., |name| candidate.violates(name)));
        let Some(instance) = candidate.instance.as_ref().filter(|_| !properties.is_empty()) else { continue };

        let options = ModelOptions::of(&target.check_of(instance), target.entry);
        let outcome = Outcome::Violated(options, program::target(target.entry));
        results.push(PartialResult { properties, difference: difference(candidate, target), outcome });
    }
    results
}

/// A result for each instance that is the largest in which some of the properties hold. `work` is for their deviations.
fn proofs(
    growth: &Growth<'_>,
    target: &Origin<'_>,
    mut left: Vec<String>,
    mut work: u64,
    run: RunLimits<'_>,
) -> Vec<PartialResult> {
    let mut results = Vec::new();
    while let Some(largest) = left.iter().find_map(|name| largest_holding(growth, target, name)) {
        let properties = Vec::from_iter(left.extract_if(.., |name| is_tested(growth, largest, name)));
        let is_bounded = largest.record.caveats.iter().any(|caveat| caveat.kind == Kind::BoundReached);

        let (uncaught, spent) = uncaught_deviations(target, largest, &properties, work, run);
        work = work.saturating_sub(spent);

        // One pod cannot be a second leader. That a property holds there says nothing.
        let could_have_failed = |name: &String| {
            let breaking_count = target.entry.deviations().iter().filter(|card| card.breaks == Some(name)).count();
            let missed_count = uncaught.iter().filter(|it| it.is_missed && it.property == *name).count();
            missed_count == 0 || missed_count < breaking_count
        };
        let properties = Vec::from_iter(properties.into_iter().filter(could_have_failed));

        let outcome = Outcome::Holds { is_bounded, uncaught };
        results.push(PartialResult { properties, difference: difference(largest, target), outcome });
    }
    results
}

/// Whether a candidate is an instance of the protocol, and not that of the check itself.
fn is_smaller(candidate: &Candidate, target: &Origin<'_>) -> bool {
    candidate.is_requested() && !difference(candidate, target).is_empty()
}

/// The instance with the most steps in which a property holds. Of several, it is the one that has taken the most work.
fn largest_holding<'g>(growth: &'g Growth<'_>, target: &Origin<'_>, property: &str) -> Option<&'g Candidate> {
    let holding = growth.candidates.iter().filter(|it| is_tested(growth, it, property) && is_smaller(it, target));
    let all = Vec::from_iter(holding);
    let largest = all
        .iter()
        .filter(|it| all.iter().all(|other| other.config == it.config || !other.config.is_at_least(&it.config)));
    largest.max_by_key(|it| (it.changes.len(), it.record.work)).copied()
}

fn difference(candidate: &Candidate, target: &Origin<'_>) -> String {
    let differences = Reference::of(target).differences(&candidate.config, candidate.instance.as_ref());
    listed(&Vec::from_iter(differences.into_iter().map(|difference| difference.words)))
}

/// Some properties with their verb.
fn subject(names: &[String], [singular, plural]: [&str; 2]) -> String {
    match names.len() {
        1 => format!("{} {singular}", names[0]),
        ..=NAMES_MAX => format!("{} {plural}", listed(names)),
        count => format!("{} and {} more {plural}", names[0], count - 1),
    }
}

/// Searches a candidate with each deviation that should break one of these properties. Returns those that are not caught,
/// and the work.
fn uncaught_deviations(
    target: &Origin<'_>,
    candidate: &Candidate,
    properties: &[String],
    work: u64,
    run: RunLimits<'_>,
) -> (Vec<UncaughtDeviation>, u64) {
    let Some(instance) = &candidate.instance else { return (Vec::new(), 0) };
    let entry = target.entry;

    let mut uncaught = Vec::new();
    let mut growth = Growth::default();
    for card in entry.deviations() {
        let Some(property) = properties.iter().find(|name| Some(name.as_str()) == card.breaks) else { continue };
        let deviation = card.name.to_owned();
        // Describing a deviation may start a process.
        if run.is_cut() {
            uncaught.push(UncaughtDeviation { deviation, property: property.clone(), is_missed: false });
            continue;
        }

        let deviant = instance.edit(entry, |request| {
            if !request.deviations.contains(&deviation) {
                request.deviations.push(deviation.clone());
            }
        });
        if deviant.refusal().is_none() {
            let check = CheckRequest { name: deviation, ..target.check_of(&deviant) };
            growth.add(Origin { check, entry, properties: vec![property.clone()], start: Start::Search }, &NoSteps);
        }
    }
    grow(&mut growth, work, run, &mut NoSteps);

    for deviant in growth.candidates.iter().filter(|it| it.is_requested()) {
        let Origin { check, properties, .. } = &growth.origins[deviant.origin_ix];
        let property = properties[0].clone();
        if !deviant.violates(&property) {
            uncaught.push(UncaughtDeviation {
                deviation: check.name.clone(),
                is_missed: deviant.holds(&property),
                property,
            });
        }
    }
    (uncaught, growth.work)
}

/// The clauses about the deviations that should break these properties, and were not caught. Empty if all were.
fn clauses(uncaught: &[UncaughtDeviation], properties: &[String]) -> String {
    let mut clauses = String::new();
    for (is_missed, state) in [(true, "not caught"), (false, "undecided")] {
        let own = uncaught.iter().filter(|it| it.is_missed == is_missed && properties.contains(&it.property));
        let names = Vec::from_iter(own.map(|it| it.deviation.clone()));

        if !names.is_empty() {
            let noun = if names.len() == 1 { "deviation" } else { "deviations" };
            clauses += &format!("; the {noun} {} {state} there", subject(&names, ["is", "are"]));
        }
    }
    clauses
}

/// Takes no step.
struct NoSteps;

impl Guide for NoSteps {
    fn distance(&self, _: &Step<'_>) -> Option<i32> {
        None
    }
}
