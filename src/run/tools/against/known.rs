//! Does a variant survive what its original is known to fail?
//!
//! The spec of a fork requires only what the original satisfies. Three-phase commit violates `agreement` in a
//! partition, so no check has that property with that fault, although a variant with quorums exists for it. But the
//! fork keeps the checks of its original. Each that is small, has no deviation and expects a violation is a *known
//! failure*. The variant is searched there for the properties that the original violates. Where they hold, they
//! are [grown](crate::run::growth): a variant may survive one partition, and not two. The check that is proposed for
//! the spec has the most faults that the variant survives, so a later edit that survives fewer fails it.
//!
//! Nothing says which of them a variant is meant to pass, so the results fail no check.

use std::path::Path;

use quorate_core::cluster::{Entry, HANDLERS_BEHAVE, Instance};
use quorate_core::engine::Limits;
use quorate_core::model::{FAULTS, Parameter};
use serde::Serialize;
use toml_edit::{ArrayOfTables, DocumentMut, Item, Table, value};

use super::regression::check_text;
use super::survey::{STEPS_MAX, Surveyor};
use super::version::Answer;
use crate::project::find;
use crate::run::growth::neighbours::{Change, is_same};
use crate::run::growth::{Candidate, Extent, Growth, Guide, Origin, Split, Step, grow};
use crate::spec::{self, CheckRequest, Size, Source};
use crate::text::numbers::listed;

/// The known failures together get the limit of the surveys divided by this.
const LIMIT_DIVISOR: u32 = 2;
/// Each step is this much further, so that all known failures come before the neighbours of any.
const STEP_DISTANCE: i32 = 4;

/// The known failures of one protocol.
#[derive(Clone, Debug)]
pub(crate) struct KnownFailures {
    /// The first check of the run that has this protocol.
    pub(crate) check_ix: usize,
    /// At least one.
    pub(crate) instances: Vec<KnownFailure>,
}

/// What the variant does in one instance that the original fails.
#[derive(Clone, Debug)]
pub(crate) struct KnownFailure {
    /// The name of the original's check.
    pub(crate) name: String,
    /// `Holds` if all `properties` hold, `Violated` if one does not, and otherwise `Undecided`.
    pub(crate) answer: Answer,
    /// Those that the variant violates. If it violates none, those that the original does.
    pub(crate) properties: Vec<String>,
    /// Why the variant cannot run it.
    pub(crate) error: Option<String>,
    /// A check that requires the variant to pass, with the most faults that it survives. Empty if the variant cannot run it.
    pub(crate) spec: String,
    /// Empty unless the variant passes.
    pub(crate) gains: Vec<Gain>,
}

/// How far a property holds beyond a known failure. Each instance is named by how it differs from that one.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Gain {
    pub(crate) property: String,
    /// The faults of the known failure itself, such as `a crash`.
    pub(crate) survives: String,
    pub(crate) holds: Vec<String>,
    pub(crate) violated: Vec<String>,
    pub(crate) undecided: Vec<String>,
}

/// `None` unless the project is an edited fork with known failures.
pub(super) fn known_failures(surveyor: Surveyor<'_>) -> Option<KnownFailures> {
    let Surveyor { jobs, workspace, limit, runner, .. } = surveyor;
    let file = find::original_spec(workspace).filter(|_| !limit.is_zero())?;
    let original: DocumentMut = workspace.read(&file).ok()?.parse().ok()?;

    // A spec names a model by its path, and a check by the name of its file.
    let protocol = Path::new(original.get("protocol")?.as_str()?).file_name()?.to_str()?;
    let entry = workspace.entry(protocol)?;
    let check_ix = jobs.iter().position(|job| job.check.instance.protocol == entry.card().name)?;
    surveyor.base(check_ix).filter(|base| base.edits.exist())?;

    let (all, unreadable) = read(&original, entry, surveyor.declared);
    let own = all.into_iter().enumerate().filter(|(position, _)| runner.division().owns(*position));
    let checks = Vec::from_iter(own.map(|(_, check)| check));

    let mut growth = Growth::divided(runner.division(), Split::Origins);
    for check in &checks {
        growth.add(Origin::of(check, entry), &SameFaults);
    }
    let (work, run) = limit.part(LIMIT_DIVISOR, runner.for_trials());
    grow(&mut growth, work, run, &mut SameFaults);
    growth.describe_unsearched(0, run);

    let mut instances = Vec::new();
    for (origin_ix, check) in checks.iter().enumerate() {
        let spec = check_text(&strongest(&growth, origin_ix, check), entry, workspace, &jobs[check_ix].check);
        instances.push(result(&growth, origin_ix, spec));
    }

    instances.extend(unreadable);
    (!instances.is_empty()).then_some(KnownFailures { check_ix, instances })
}

/// A known failure with the most faults under which all its properties are proved, or else as it is.
fn strongest(growth: &Growth<'_>, origin_ix: usize, known: &CheckRequest) -> CheckRequest {
    let harder = Vec::from_iter(growth.candidates.iter().filter(|candidate| {
        let has_only_faults = candidate.changes.iter().all(|change| matches!(change, Change::Fault { .. }));
        candidate.origin_ix == origin_ix
            && candidate.is_requested()
            && has_only_faults
            && !candidate.record.is_fault_unused
    }));
    // Safety and progress have a candidate each.
    let is_proved =
        |candidate: &Candidate, name: &str| harder.iter().any(|it| it.instance == candidate.instance && it.holds(name));

    let survived = harder.iter().filter(|it| known.selected.iter().all(|name| is_proved(it, name)));
    let hardest = survived.rev().max_by_key(|it| it.changes.len()).filter(|it| !it.changes.is_empty());
    match hardest.and_then(|candidate| Some((candidate, candidate.instance.clone()?))) {
        Some((candidate, instance)) => {
            let name = format!("survives: {}, with {}", known.name, listed(&growth.differences(candidate, origin_ix)));
            CheckRequest { name, ..known.with_instance(instance) }
        }
        None => CheckRequest { name: format!("survives: {}", known.name), ..known.clone() },
    }
}

/// The known failures as checks that select the violated properties, and those that the variant cannot read.
///
/// Each check is parsed alone, because a variant may have removed a parameter or a deviation that another one names.
fn read(
    original: &DocumentMut,
    entry: &dyn Entry,
    declared: &[CheckRequest],
) -> (Vec<CheckRequest>, Vec<KnownFailure>) {
    let mut checks: Vec<CheckRequest> = Vec::new();
    let mut unreadable = Vec::new();
    let tables = original.get("check").and_then(Item::as_array_of_tables).into_iter().flatten();
    for table in tables.filter(|table| !table.contains_key("deviations") && expects_violation(table)) {
        match parse_alone(original, table, entry) {
            Ok(cells) => {
                for cell in cells.iter().filter_map(|cell| open_question(cell, entry, declared)) {
                    if !checks.iter().any(|other| other.instance == cell.instance && other.selected == cell.selected) {
                        checks.push(cell);
                    }
                }
            }
            Err(error) => unreadable.push(KnownFailure {
                name: table.get("name").and_then(Item::as_str).unwrap_or_default().to_owned(),
                answer: Answer::Undecided,
                properties: Vec::new(),
                error: Some(error),
                spec: String::new(),
                gains: Vec::new(),
            }),
        }
    }
    (checks, unreadable)
}

/// Whether a check, or a group of its cells, expects a violation. One with a length or a shape is a table.
fn expects_violation(check: &Table) -> bool {
    let mut verdicts = check.get("expect").and_then(Item::as_table_like).into_iter().flat_map(|table| table.iter());
    let mut cells = check.get("cells").and_then(Item::as_array_of_tables).into_iter().flatten();
    verdicts.any(|(_, verdict)| verdict.as_str().is_none_or(|word| word == "violated")) || cells.any(expects_violation)
}

/// The cells of one check of a spec, or the first mistake in it.
fn parse_alone(spec: &DocumentMut, check: &Table, entry: &dyn Entry) -> Result<Vec<CheckRequest>, String> {
    let mut alone = spec.clone();
    alone.remove("not_tested");
    alone["protocol"] = value(entry.card().name);
    alone["check"] = Item::ArrayOfTables(ArrayOfTables::from_iter([check.clone()]));

    let source = Source { name: "the check".to_owned(), text: alone.to_string(), from_options: true };
    match spec::parse(source, &[entry]) {
        Ok(parsed) => Ok(parsed.checks),
        Err(wrong) => Err(wrong.mistakes.first().map(|mistake| mistake.wrong.clone()).unwrap_or_default()),
    }
}

/// A known failure as a check of the properties about which the fork's spec leaves a question. `None` if there are
/// none.
///
/// A property that no check includes is an inner invariant of the original, or was given up. One that a check of the
/// same instance includes, or one with more of its faults, has its verdict there.
fn open_question(known: &CheckRequest, entry: &dyn Entry, declared: &[CheckRequest]) -> Option<CheckRequest> {
    if known.size != Size::Small || !known.instance.deviations.is_empty() {
        return None;
    }

    let parameters = entry.parameters();
    let own = Vec::from_iter(declared.iter().filter(|check| check.instance.protocol == known.instance.protocol));
    let mut selected = Vec::new();
    for property in known.expect.keys().filter(|name| known.expects_violation(name)) {
        let including = Vec::from_iter(own.iter().filter(|check| check.includes(property)));
        let is_wanted = own.is_empty() || !including.is_empty();
        if is_wanted && !including.iter().any(|check| has_runs_of(&check.instance, &known.instance, &parameters)) {
            selected.push(property.clone());
        }
    }

    let plain = CheckRequest::of_instance(known.name.clone(), known.instance.clone());
    let limits = Limits { memory_bytes: own.first().and_then(|check| check.limits.memory_bytes), ..Limits::default() };
    (!selected.is_empty()).then_some(CheckRequest { selected, limits, fairness: known.fairness, ..plain })
}

/// Whether an instance differs from `other` at most by larger budgets of the faults that `other` has.
fn has_runs_of(instance: &Instance, other: &Instance, parameters: &[Parameter]) -> bool {
    let mut raised = other.clone();
    for fault in FAULTS.into_iter().filter(|fault| fault.total(&other.environment).allows_any()) {
        let [own, others] = [instance, other].map(|it| fault.total(&it.environment));
        if own.bound().unwrap_or(u32::MAX) > others.bound().unwrap_or(u32::MAX) {
            fault.set_total(&mut raised.environment, own);
        }
    }
    is_same(instance, &raised, parameters)
}

/// Raises the counts of an instance, and the budgets of the faults that it has.
struct SameFaults;

impl Guide for SameFaults {
    fn distance(&self, Step { earlier, change, .. }: &Step<'_>) -> Option<i32> {
        let distance = match change {
            Change::Fault { from: 1.., role: None, .. } => STEP_DISTANCE,
            Change::Parameter { .. } if change.is_growth() => STEP_DISTANCE + change.distance(),
            _ => return None,
        };
        (earlier.len() < STEPS_MAX && earlier.iter().all(|it| it.axis() == change.axis())).then_some(distance)
    }
}

/// What a growth has found for the known failure that is one of its origins.
fn result(growth: &Growth<'_>, origin_ix: usize, spec: String) -> KnownFailure {
    let CheckRequest { name, selected, .. } = &growth.origins[origin_ix].check;
    let roots = growth.roots(origin_ix);
    let error = growth.obstacle(origin_ix);

    let names = selected.iter().filter(|name| *name != HANDLERS_BEHAVE).cloned().chain([HANDLERS_BEHAVE.to_owned()]);
    let violated = Vec::from_iter(names.filter(|name| roots.iter().any(|root| root.violates(name))));
    let open = KnownFailure {
        name: name.clone(),
        answer: Answer::Undecided,
        properties: selected.clone(),
        error,
        spec,
        gains: Vec::new(),
    };

    if !violated.is_empty() {
        KnownFailure { answer: Answer::Violated, properties: violated, ..open }
    } else if selected.iter().all(|name| roots.iter().any(|root| root.holds(name))) {
        let gains = selected.iter().map(|name| gain(growth, roots[0], name)).collect();
        KnownFailure { answer: Answer::Holds, gains, ..open }
    } else {
        open
    }
}

fn gain(growth: &Growth<'_>, root: &Candidate, property: &str) -> Gain {
    let extent = Extent::of(growth, root.origin_ix..root.origin_ix + 1, property);
    let [holds, violated, undecided] = [extent.farthest, extent.violated, extent.undecided].map(|candidates| {
        let differences = candidates.iter().map(|it| listed(&growth.differences(it, root.origin_ix)));
        differences.filter(|difference| !difference.is_empty()).collect()
    });
    Gain { property: property.to_owned(), survives: listed(&root.faults()), holds, violated, undecided }
}
