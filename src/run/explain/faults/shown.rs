//! The run with a fault that illustrates a verdict. The [`Injector`] builds it from the runs of the check.

use quorate_core::cluster::Entry;
use quorate_core::engine::{Path, Silent, Verdict};
use quorate_core::system::{Explain, PropertySet};
use quorate_core::trace::{Code, Injector, Labels, Outcome, Trace, retake};

use crate::run::result::CheckResult;
use crate::run::trial::{Purpose, RunLimits, Trial};

/// A run that is neither a counterexample nor a witness, and so has no trace.
pub(crate) struct Illustration {
    pub(crate) code: String,
    pub(crate) labels: Labels,
}

/// A run of a check in which a fault happens, and the protocol gets past it. `None` if the check has no faults, or a
/// small search finds no such run. With a `witness`, the run reaches that property.
pub(crate) fn run_past_fault(checked: &CheckResult, entry: &dyn Entry, witness: Option<&str>) -> Option<Illustration> {
    let instance = &checked.check.instance;
    in_new_system(checked, entry, |system| {
        let witnesses = checked.traces().filter(|trace| trace.verdict == Outcome::Reachable);
        let witnesses: Vec<_> = witnesses.filter_map(|trace| replayed(system, trace)).collect();

        let cards = system.properties();
        let unrefuted = PropertySet::of(cards.len(), |ix| {
            let name = &cards[ix].name;
            checked.verdict_of(name) != Some(Verdict::Violated) && !checked.check.expects_violation(name)
        });

        let proved = unrefuted.filter(|ix| checked.verdict_of(&cards[ix].name) == Some(Verdict::Holds));

        // A check of safety alone should still show the protocol to its end, but nothing says that it gets there.
        let injector = Injector::new(system, &instance.environment);
        let past_fault = |witnesses: &[(Path, usize)]| {
            [unrefuted, proved].into_iter().find_map(|properties| injector.past_fault(witnesses.to_vec(), properties))
        };

        let path = match witnesses.iter().find(|(_, ix)| Some(cards[*ix].name.as_str()) == witness) {
            None => past_fault(&witnesses)?,
            Some(named @ (own_path, ix)) => {
                let reaches = |path: &Path| path.states.iter().any(|state| system.evidence(state, *ix).is_some());
                // A witness without a fault is the run to disturb. One with a fault needs another for the work before it.
                let has_fault = injector.has_fault(own_path);
                let all = &witnesses[..];
                let alone = std::slice::from_ref(named);
                let attempts = if has_fault { [all, alone] } else { [alone, all] };
                attempts
                    .into_iter()
                    .filter_map(past_fault)
                    .find(reaches)
                    .or_else(|| has_fault.then(|| own_path.clone()))?
            }
        };
        let code = Code::of(system, &path, instance, "").with_fairness(checked.check.fairness).text();
        Some(Illustration { code, labels: Labels::of_path(system, &path, instance) })
    })
}

/// The counterexample of a property with one of the check's faults added. `None` if it has one, or cannot have any.
pub(crate) fn counterexample_with_fault(checked: &CheckResult, entry: &dyn Entry, property: &str) -> Option<Trace> {
    let instance = &checked.check.instance;
    let trace = checked.traces().find(|trace| trace.property == property && trace.verdict == Outcome::Violated)?;
    in_new_system(checked, entry, |system| {
        let (path, property_ix) = replayed(system, trace)?;
        let path = Injector::new(system, &instance.environment).violation_with_fault(&path, property_ix)?;
        Some(Trace::of(system, &path, instance, property_ix))
    })
}

/// Calls `search` with the unreduced system of a check. A failure of the model's code only costs the illustration.
/// Unmodified programs get none, because each further step would start processes.
fn in_new_system<T>(
    checked: &CheckResult,
    entry: &dyn Entry,
    search: impl FnOnce(&dyn Explain) -> Option<T>,
) -> Option<T> {
    if checked.check.programs.is_some() {
        return None;
    }

    let run = RunLimits { threads: 1, memory_bytes: None, deadline: None, progress: &Silent };
    let trial = Trial::new(Purpose::Analysis, &checked.check, entry, run).unreduced();
    let system = trial.system().ok()?;
    trial.run(|_, _| search(&*system)).ok()?
}

/// The path of a trace, and the index of its property.
fn replayed(system: &dyn Explain, trace: &Trace) -> Option<(Path, usize)> {
    let property_ix = system.properties().iter().position(|card| card.name == trace.property)?;
    Some((retake(system, trace, property_ix).1?, property_ix))
}
