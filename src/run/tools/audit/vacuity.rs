//! Whether each property that holds could have failed.
//!
//! Every check of the correct protocol runs again with one deviation after the other, until every property that holds
//! has been violated in that same instance.

use indexmap::IndexMap;
use quorate_core::engine::Verdict;
use quorate_core::exit::Exit;
use quorate_core::model::DeviationCard;
use quorate_core::parallel;
use serde::Serialize;

use super::probe::{Answer, Probe};
use crate::spec::CheckRequest;

/// Audits the `selected` checks. `spec` has all checks of the protocol.
pub(super) fn audit(probe: Probe<'_>, selected: &[&CheckRequest], spec: &[&CheckRequest]) -> Vacuity {
    let checks = parallel::map(selected.iter(), |check| with_each_deviation(probe, check));
    let mut audit = Vacuity { checks, conditional: Vec::new() };
    // Only the merge knows what no check breaks.
    if probe.division.is_share() {
        return audit;
    }

    for property in audit.unbroken() {
        // The instance that reveals a deviation may have no check without it.
        let violating = spec.iter().filter(|check| check.expects_violation(&property));
        let mut deviant = violating.clone().filter(|check| !check.instance.deviations.is_empty());
        let mut plain = violating.filter(|check| check.instance.deviations.is_empty());
        if let Some(audited) = deviant.find_map(|check| without_its_deviations(probe, check, &property)) {
            audit.checks.push(audited);
        } else if let Some(check) = plain.find(|check| decide(probe, check, &property, Verdict::Violated).is_some()) {
            audit.conditional.push((property.clone(), check.name.clone()));
        }
    }
    audit
}

/// The answer for one property, if it is `verdict`.
fn decide(probe: Probe<'_>, check: &CheckRequest, property: &str, verdict: Verdict) -> Option<Answer> {
    probe.search(check, &[property.to_owned()])?.pop().filter(|answer| answer.verdict == verdict)
}

fn without_its_deviations(probe: Probe<'_>, check: &CheckRequest, property: &str) -> Option<Audited> {
    let plain = check.with_instance(check.instance.edit(probe.entry, |request| request.deviations.clear()));
    let deviation = check.instance.deviations.join(" + ");
    decide(probe, &plain, property, Verdict::Holds)?;
    let Answer { property, steps, .. } = decide(probe, check, property, Verdict::Violated)?;
    let broken = vec![Breaks { property, deviation, steps }];
    Some(Audited { name: check.name.clone(), broken, ..Audited::default() })
}

fn with_each_deviation(probe: Probe<'_>, check: &CheckRequest) -> Audited {
    let mut audited = Audited { name: check.name.clone(), ..Audited::default() };
    for Answer { property, verdict, .. } in probe.search(check, &probe.claimed(check)).unwrap_or_default() {
        match verdict {
            Verdict::Holds => audited.unbroken.push(property),
            Verdict::Undecided(_) => audited.undecided.push(property),
            Verdict::Violated | Verdict::Reachable | Verdict::Unreachable => {}
        }
    }

    // The deviations that declare to break one of these properties come first.
    let (aimed, others): (Vec<&DeviationCard>, Vec<_>) =
        probe.entry.deviations().iter().partition(|card| audited.unbroken.iter().any(|name| card.breaks == Some(name)));
    for card in aimed.into_iter().chain(others) {
        if audited.unbroken.is_empty() || probe.run.is_cut() {
            break;
        }
        let deviant = check.instance.edit(probe.entry, |request| request.deviations = vec![card.name.to_owned()]);
        let deviant = check.with_instance(deviant);
        // A deviation may need a parameter that this instance does not have.
        for Answer { property, verdict, steps } in probe.search(&deviant, &audited.unbroken).unwrap_or_default() {
            audited.was_cut |= matches!(verdict, Verdict::Undecided(_));
            if verdict == Verdict::Violated {
                audited.unbroken.retain(|name| *name != property);
                audited.broken.push(Breaks { property, deviation: card.name.to_owned(), steps });
            }
        }
    }
    audited
}

/// What could have broken the properties that hold.
pub(crate) struct Vacuity {
    pub(crate) checks: Vec<Audited>,
    /// Properties that no deviation breaks, each with a check whose parameters or faults do.
    pub(crate) conditional: Vec<(String, String)>,
}

/// One instance of the correct protocol, run with each deviation.
#[derive(Default, Serialize)]
pub(crate) struct Audited {
    /// The name of its check.
    pub(crate) name: String,
    /// The properties that hold, and that a deviation breaks in the same instance.
    pub(crate) broken: Vec<Breaks>,
    /// Those that hold with every deviation, as far as it was searched.
    pub(crate) unbroken: Vec<String>,
    /// Those that are undecided even without a deviation.
    pub(crate) undecided: Vec<String>,
    /// Whether a limit stopped a search with a deviation.
    pub(crate) was_cut: bool,
}

/// A deviation that breaks a property.
#[derive(Serialize)]
pub(crate) struct Breaks {
    pub(crate) property: String,
    pub(crate) deviation: String,
    pub(crate) steps: u32,
}

/// One property in all checks.
#[derive(Default)]
pub(crate) struct Row<'a> {
    pub(crate) broken: Vec<&'a Breaks>,
    pub(crate) unbroken_in: Vec<&'a Audited>,
    pub(crate) undecided_count: usize,
    pub(crate) violated_in: Option<&'a str>,
}

impl Row<'_> {
    pub(crate) fn exit(&self) -> Exit {
        if !self.broken.is_empty() || self.violated_in.is_some() {
            Exit::Expected
        } else if self.undecided_count > 0 || self.unbroken_in.iter().any(|check| check.was_cut) {
            Exit::Undecided
        } else {
            Exit::Differs
        }
    }
}

impl Vacuity {
    /// The properties that no deviation breaks in any check.
    fn unbroken(&self) -> Vec<String> {
        self.rows().into_iter().filter(|(_, row)| row.broken.is_empty()).map(|(name, _)| name.to_owned()).collect()
    }

    pub(crate) fn rows(&self) -> IndexMap<&str, Row<'_>> {
        let mut rows: IndexMap<&str, Row<'_>> = IndexMap::new();
        for check in &self.checks {
            check.broken.iter().for_each(|breaks| rows.entry(&breaks.property).or_default().broken.push(breaks));
            check.unbroken.iter().for_each(|property| rows.entry(property).or_default().unbroken_in.push(check));
            check.undecided.iter().for_each(|property| rows.entry(property).or_default().undecided_count += 1);
        }
        for (property, check) in &self.conditional {
            rows.entry(property).or_default().violated_in = Some(check);
        }
        rows
    }
}
