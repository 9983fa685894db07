//! What does a report say about a growth? For each property it has the largest instances that hold, and the smallest that
//! are violated or undecided. Say that `mutual-exclusion` holds with `clients = 4`, and with `clients = 3 and a lost message`.
//! It is violated with `a crash of master`, and undecided with `clients = 5`.
//!
//! Each instance is named by how it differs from the given one. The serialised form is that of `--output json`.

use quorate_core::cluster::{HANDLERS_BEHAVE, Instance};
use quorate_core::engine::{Method, StopReason};
use quorate_core::exit::Exit;
use quorate_core::system::caveats::Caveat;
use quorate_core::trace::Trace;
use serde::Serialize;

use super::caveat::ReportedCaveat;
use super::headline::Tone;
use super::ruling::{Claims, Ruling, objections};
use super::setting::setting_of_instance;
use super::survey::division_note;
use crate::caveats::Kind;
use crate::program;
use crate::project::ModelOptions;
use crate::run::growth::{Candidate, Extent, Growth, Knowledge, Origin};
use crate::run::{CheckConclusion, WORK_UNIT, premises_about_faults};
use crate::text::numbers::{counted, listed};

const GIVEN: &str = "the given instance";

#[derive(Clone, Debug, Serialize)]
pub(crate) struct GrowthAccount {
    /// The given instance, and its words.
    pub(crate) instance: Instance,
    pub(crate) setting: String,
    pub(crate) properties: Vec<PropertyExtent>,
    /// How far each setting goes with all tested properties together, except those that the given instance violates. Each is
    /// a name and a value.
    #[serde(skip)]
    pub(crate) all_hold: Vec<(String, String)>,
    /// What the proofs of the listed instances rest on.
    pub(crate) caveats: Vec<ReportedCaveat>,
    /// The number of instances without an undecided property, and of the others.
    pub(crate) decided: usize,
    pub(crate) undecided: usize,
    /// The options that would let the growth decide more. Empty if a signal has ended it.
    #[serde(skip)]
    pub(crate) limits: Vec<&'static str>,
    /// In the units of `--work`.
    pub(crate) work: u64,
    pub(crate) result: String,
    pub(crate) tone: Tone,
    pub(crate) exit: Exit,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct PropertyExtent {
    pub(crate) name: String,
    /// Its verdict in the given instance.
    given: GivenVerdict,
    /// The largest instances that differ in one setting, and then the largest that differ in several.
    pub(crate) holds: Vec<GrownInstance>,
    pub(crate) holds_together: Vec<GrownInstance>,
    pub(crate) violated: Vec<GrownInstance>,
    pub(crate) undecided: Vec<GrownInstance>,
    /// Why it holds nowhere, although it has a proof.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) not_tested: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum GivenVerdict {
    Holds,
    Violated,
    Undecided,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct GrownInstance {
    pub(crate) difference: String,
    /// The name and the value of its setting, if they say all that `difference` does.
    #[serde(skip)]
    pub(crate) cell: Option<(String, String)>,
    /// Whether it differs in several settings.
    #[serde(skip)]
    pub(crate) is_combination: bool,
    instance: Instance,
    /// The command that checks the property there.
    pub(crate) command: String,
    #[serde(skip)]
    pub(crate) options: ModelOptions,
    /// The reduction that has decided it. With another search, the check may take much longer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) search: Option<Method>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) trace: Option<Trace>,
    /// The code with which the explorer opens the trace.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) code: Option<String>,
}

impl GrowthAccount {
    /// The first origin of the growth is the given instance, and the others are smaller.
    pub(crate) fn of(growth: &Growth<'_>) -> Self {
        let Origin { check, entry, properties: names, .. } = &growth.origins[0];
        let mut properties = Vec::new();
        let mut caveats = Vec::new();
        for name in names {
            let extent = Extent::of(growth, 0..growth.origins.len(), name);
            if name != HANDLERS_BEHAVE || names.len() == 1 || !extent.violated.is_empty() {
                caveats.extend(premises(growth, &extent, name));
                properties.push(PropertyExtent::of(growth, &extent, name));
            }
        }
        let of_given = growth.roots(0).into_iter().flat_map(|root| &root.record.caveats);
        caveats.extend(of_given.filter(|caveat| caveat.kind == Kind::Intended).cloned());
        caveats.extend(obstacles(growth));

        let mut instances = growth.by_instance();
        instances.retain(|all| all.iter().flat_map(|it| it.claims.values()).any(|known| *known != Knowledge::Skipped));
        let undecided = instances.iter().filter(|all| all.iter().any(|it| !it.open().is_empty())).count();
        let decided = instances.len() - undecided;
        caveats
            .extend(division_note(growth.division.merged_count(), undecided).map(|it| Caveat::new(Kind::Remedy, it)));

        if check.properties(*entry).is_empty() && check.selected.is_empty() {
            caveats.push(Caveat::new(Kind::NoProperty, ""));
        }

        let passes = properties.iter().all(|it| it.violated.is_empty() && it.given == GivenVerdict::Holds);
        let claims = Claims::of_proofs(check, passes);
        let mut distinct: Vec<ReportedCaveat> = Vec::new();
        let mut notable = Vec::new();
        for caveat in &caveats {
            let reported = claims.weigh(ReportedCaveat::of(caveat));
            if distinct.iter().all(|earlier| earlier.sentence != reported.sentence) {
                notable.extend(reported.is_notable().then_some(caveat));
                distinct.push(reported);
            }
        }

        let growing = properties.iter().filter(|it| it.not_tested.is_none() && !it.is_violated_as_given());
        let farthest = Extent::farthest_of_all(growth, &Vec::from_iter(growing.map(|it| it.name.as_str())));
        let all_hold = farthest.into_iter().filter_map(|it| growth.settings(it, 0).pop()?.cell).collect();

        let (exit, sentence) = headline(&properties, &distinct, &assuming(&notable), decided, undecided);
        let Ruling { exit, sentence: result, .. } = Ruling::of(exit, sentence, &objections(&distinct));
        Self {
            instance: check.instance.to_instance(),
            setting: setting_of_instance(&check.instance, Some(*entry)),
            tone: Tone::of(exit, undecided + distinct.iter().filter(|caveat| !caveat.is_note()).count()),
            properties,
            all_hold,
            caveats: distinct,
            decided,
            undecided,
            limits: reached_limits(growth),
            work: (growth.work + WORK_UNIT / 2) / WORK_UNIT,
            result,
            exit,
        }
    }

    /// Records that a signal or the user's time has ended the growth, and not its own limits.
    pub(crate) fn note_cut(&mut self, reason: StopReason) {
        if reason == StopReason::Interrupted {
            self.limits.clear();
            self.exit = self.exit.and(Exit::Interrupted);
        } else {
            self.limits = vec!["--max-time"];
        }
    }
}

/// The options for the limits that have left instances undecided, each once. `--work` stands for the growth's own.
fn reached_limits(growth: &Growth<'_>) -> Vec<&'static str> {
    let mut options = Vec::new();
    for candidate in growth.candidates.iter().filter(|it| it.is_requested() && !it.open().is_empty()) {
        let option = match candidate.record.limit {
            Some(StopReason::Memory) => "--memory",
            Some(StopReason::States) if growth.origins[0].check.limits.states.is_some() => "--max-states",
            Some(StopReason::Depth) if growth.origins[0].check.limits.depth.is_some() => "--max-depth",
            _ => "--work",
        };
        if !options.contains(&option) {
            options.push(option);
        }
    }
    options
}

/// What a running growth is doing, for a progress line.
pub(crate) fn standing(growth: &Growth<'_>, candidate: &Candidate, work_max: u64) -> String {
    let searched = growth.candidates.iter().filter(|candidate| candidate.record.work > 0).count();
    let [work, work_max] = [growth.work, work_max].map(|work| work / WORK_UNIT);
    format!("work {work} of {work_max}, {searched} searched; now {}", difference(growth, candidate))
}

fn difference(growth: &Growth<'_>, candidate: &Candidate) -> String {
    let differences = growth.differences(candidate, 0);
    if differences.is_empty() { GIVEN.to_owned() } else { listed(&differences) }
}

impl PropertyExtent {
    pub(crate) fn is_violated_as_given(&self) -> bool {
        self.given == GivenVerdict::Violated
    }

    fn of(growth: &Growth<'_>, extent: &Extent<'_>, name: &str) -> Self {
        let roots = growth.roots(0);
        let given = if roots.iter().any(|root| root.violates(name)) {
            GivenVerdict::Violated
        } else if roots.iter().any(|root| root.holds(name)) {
            GivenVerdict::Holds
        } else {
            GivenVerdict::Undecided
        };

        let mut together = extent.largest.clone();
        together.retain(|candidate| growth.differences(candidate, 0).len() > 1);

        let mut all_caveats = growth.candidates.iter().flat_map(|candidate| &candidate.record.caveats);
        let vacuity = all_caveats.find(|it| it.kind == Kind::NotTested && it.subject.property() == Some(name));
        let not_tested =
            vacuity.filter(|_| extent.largest.is_empty() && extent.violated.is_empty()).map(ToString::to_string);

        let [holds, holds_together, violated, undecided] =
            [&extent.farthest, &together, &extent.violated, &extent.undecided]
                .map(|all| all.iter().filter_map(|candidate| GrownInstance::of(growth, candidate, name)).collect());
        Self { name: name.to_owned(), given, holds, holds_together, violated, undecided, not_tested }
    }
}

impl GrownInstance {
    fn of(growth: &Growth<'_>, candidate: &Candidate, property: &str) -> Option<Self> {
        let origin = &growth.origins[candidate.origin_ix];
        let check = candidate.check(origin)?;
        let search = match candidate.knowledge(property) {
            Knowledge::Holds { method, source }
                if method.is_reduction() && growth.candidates[source].instance == candidate.instance =>
            {
                Some(method)
            }
            _ => None,
        };

        let mut difference = difference(growth, candidate);
        let settings = growth.settings(candidate, 0);
        let is_combination = settings.len() > 1;
        let mut cell = <[_; 1]>::try_from(settings).ok().and_then(|[only]| only.cell);
        if candidate.has_relaxed_proof(property) && candidate.changes.is_empty() {
            cell = None;
            difference += " (so with any loss, duplicates, pauses and partitions)";
        }

        let options = ModelOptions::of(&check, origin.entry);
        Some(Self {
            difference,
            cell,
            is_combination,
            instance: check.instance.to_instance(),
            command: options.command(program::target(origin.entry), &[property.to_owned()]),
            options,
            search,
            trace: growth.trace(candidate, property).cloned(),
            code: None,
        })
    }
}

/// The caveats of the proofs that a report lists for a property.
fn premises(growth: &Growth<'_>, extent: &Extent<'_>, property: &str) -> Vec<Caveat> {
    let mut caveats = Vec::new();
    for candidate in extent.farthest.iter().chain(&extent.largest) {
        if let Knowledge::Holds { source, .. } = candidate.knowledge(property) {
            caveats.extend_from_slice(&growth.candidates[source].record.caveats);
        }

        let origin = &growth.origins[candidate.origin_ix];
        if let Some(check) = candidate.check(origin) {
            caveats.extend(premises_about_faults(&check, origin.entry, property));
        }
    }
    caveats.retain(|caveat| !matches!(caveat.kind, Kind::NotTested | Kind::Intended));
    caveats
}

/// A note for each distinct reason why an instance cannot be checked.
fn obstacles(growth: &Growth<'_>) -> Vec<Caveat> {
    let mut reasons = Vec::new();
    let mut notes = Vec::new();
    for candidate in growth.candidates.iter().filter(|candidate| candidate.is_requested()) {
        if let Some((_, reason)) = candidate.record.obstacle.as_ref().and_then(CheckConclusion::error)
            && !reasons.contains(&reason)
        {
            notes.push(Caveat::new(Kind::Remedy, format!("with {}: {reason}", difference(growth, candidate))));
            reasons.push(reason);
        }
    }
    notes
}

/// The exit code and the last line, without objections. Every growth ends at undecided instances, so only the given one can
/// make it undecided.
fn headline(
    properties: &[PropertyExtent],
    caveats: &[ReportedCaveat],
    premise_clause: &str,
    decided: usize,
    undecided: usize,
) -> (Exit, String) {
    let mut violated = Vec::from_iter(properties.iter().filter(|it| !it.violated.is_empty()));
    violated.sort_by_key(|it| it.given != GivenVerdict::Violated);
    if let [first, others @ ..] = &violated[..] {
        let place = match first.given {
            GivenVerdict::Violated => format!("in {GIVEN}"),
            GivenVerdict::Holds | GivenVerdict::Undecided => format!("with {}", first.violated[0].difference),
        };
        let more = match others {
            [] => String::new(),
            [other] => format!("; {} has a violation too", other.name),
            _ => format!("; {} more properties have violations", others.len()),
        };
        return (Exit::Differs, format!("{} is violated {place}{more}", first.name));
    }

    if let Some(open) = properties.iter().find(|it| it.given == GivenVerdict::Undecided) {
        return (Exit::Undecided, format!("{} is undecided in {GIVEN}", open.name));
    }
    if properties.iter().all(|it| it.not_tested.is_some()) {
        return (Exit::Undecided, "no instance tests a property".to_owned());
    }

    let mut sentence = format!("no violation in {}", counted(decided as u64, "instance"));
    if caveats.iter().any(|caveat| caveat.kind == Kind::BoundReached) {
        sentence += ", up to a bound";
    }
    sentence += premise_clause;
    if let Some(declaration) = caveats.iter().find_map(|caveat| caveat.only_tested) {
        sentence += &format!("; {declaration} is tested, not proved");
    }
    if undecided > 0 {
        sentence += &format!("; {undecided} more stayed undecided");
    }
    (Exit::Expected, sentence)
}

/// The clause of the last line that names one premise of the proofs, and counts the others. A failure that is assumed
/// away comes before the end of a fault.
fn assuming(caveats: &[&Caveat]) -> String {
    let kinds = [Kind::Idealised, Kind::Progress, Kind::Assumes].into_iter();
    let premises = Vec::from_iter(kinds.flat_map(|kind| caveats.iter().filter(move |caveat| caveat.kind == kind)));

    match &premises[..] {
        [] => String::new(),
        [only] => format!(", assuming {}", only.text),
        [first, others @ ..] => format!(", assuming {} ({} more above)", first.text, others.len()),
    }
}
