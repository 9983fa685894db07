//! Other causes for a property that a finite run violates.
//!
//! A breadth-first search continues after the first violation, but never through one. The shortest run to each further
//! violation counts if its signature is new, and if it needs each of its faults.

use indexmap::IndexMap;
use quorate_core::engine::{Ending, Limits, Path};
use quorate_core::memory::{self, Resident};
use quorate_core::system::{
    Action, Breakdown, Evidence, Explain, PropertySet, ShowsIn, StepKind, Successors, Word, is_deadlock,
};
use quorate_core::trace::{Labels, Trace, Written, breakdown};

use super::essence::essence;
use super::signature::{Novelty, Signature, Symptom};
use super::sought::Sought;
use crate::run::trial::Meter;

/// The work of one transition here, in steps of the full search.
const TRANSITION_WORK: u64 = 20;

type State = Box<[Word]>;

/// How the search has reached a state.
#[derive(Clone, Copy)]
struct Origin {
    /// The state before it, and the index and the kind of the step from there.
    step: Option<(usize, usize, StepKind)>,
    depth: u32,
    /// Whether runs end there.
    is_last: bool,
}

struct Search<'a> {
    system: &'a dyn Explain,
    property_ix: usize,
    states: IndexMap<State, Origin>,
    first: &'a Trace,
    /// Many states have the same evidence, and each symptom costs a call of the model.
    symptoms: IndexMap<Evidence, Symptom>,
}

/// Adds to `others`, and returns `false` if a limit has ended the search.
pub(super) fn search(sought: Sought<'_>, others: &mut Vec<(Trace, Vec<Novelty>)>) -> bool {
    let trial = sought.trial(sought.check);
    trial.run(|meter, limits| breadth_first(sought, meter, limits, others)).unwrap_or(false)
}

fn breadth_first(
    sought: Sought<'_>,
    meter: &Meter<'_>,
    limits: Limits,
    others: &mut Vec<(Trace, Vec<Novelty>)>,
) -> bool {
    let Sought { entry, first, .. } = sought;
    let memory = memory::Meter::since(Resident::now(), limits.memory_bytes);

    // The first run may come from a search with a shorter tick, and the others should be comparable.
    let Ok(system) = entry.build_for(std::slice::from_ref(&first.property), &first.instance, Default::default()) else {
        return false;
    };
    let Some(property_ix) = system.properties().iter().position(|card| card.name == first.property) else {
        return false;
    };

    let start = |state| (state, Origin { step: None, depth: 0, is_last: first.steps.is_empty() });
    let mut search = Search {
        system: &*system,
        property_ix,
        first,
        symptoms: IndexMap::new(),
        states: system.initial().into_iter().map(start).collect(),
    };
    let mut known = vec![Signature::of_trace(&*system, first, &Labels::of(first, &[entry]))];
    let mut successors = Successors::default();

    for here in 0.. {
        let Some((state, &origin)) = search.states.get_index(here) else { break };
        if !meter.allows(successors.len() as u64 * TRANSITION_WORK)
            || !meter.allows_step(&*system)
            || limits.states.is_some_and(|most| search.states.len() as u64 > most)
            || limits.depth.is_some_and(|most| origin.depth >= most)
            || here % 1024 == 0 && memory.is_exhausted()
        {
            return false;
        }
        if origin.is_last {
            continue;
        }

        let state = state.clone();
        system.successors(&state, &mut successors);
        for (index, successor) in successors.iter().enumerate() {
            let mut next = state.clone();
            successor.apply(&mut next);
            let is_new = !search.states.contains_key(&next);
            let evidence =
                (is_new || first.kind.shows_in() == ShowsIn::Step).then(|| search.evidence(&state, &next)).flatten();
            let step = (here, index, successors.kind(index));
            if let Some((path, signature)) = evidence.as_ref().map(|evidence| search.run(step, &next, evidence))
                && let Some(novelties) = signature.novelties(&known)
                && search.needs_its_faults(&path)
                && !matches!(breakdown(&*system, &path, property_ix), Some(Breakdown::Refusal(_)))
                && system.internals().paths.confirm_path(&path.states, &path.steps).is_ok()
            {
                others.push((Trace::of(&*system, &path, &first.instance, property_ix), novelties));
                known.push(signature);
                if others.len() >= sought.count {
                    return true;
                }
            }

            // Another step may reach the same state without violating a property of steps.
            if is_new && (evidence.is_none() || first.kind.shows_in() != ShowsIn::Step) {
                let is_last = evidence.is_some() || system.report_internals().failures.has_failed_node(&next);
                search.states.insert(next, Origin { step: Some(step), depth: origin.depth + 1, is_last });
            }
        }
    }
    true
}

impl Search<'_> {
    /// The violation in a step, or in the state after it.
    fn evidence(&self, before: &[Word], after: &[Word]) -> Option<Evidence> {
        let system = self.system;
        let ix = self.property_ix;
        let open = PropertySet::EMPTY.with(self.property_ix);
        match system.properties()[ix].kind.shows_in() {
            ShowsIn::Step if system.step_findings(before, after, open).is_empty() => None,
            ShowsIn::Step => system.report_internals().steps.step_evidence(before, after, ix),
            ShowsIn::Deadlock
                if system.report_internals().failures.has_failed_node(after) || !is_deadlock(system, after, ix) =>
            {
                None
            }
            _ if system.findings(after, open).is_empty() => None,
            _ => system.evidence(after, ix),
        }
    }

    /// The run that ends with this step.
    fn run(&mut self, last: (usize, usize, StepKind), end: &State, evidence: &Evidence) -> (Path, Signature) {
        let mut steps: Vec<_> = std::iter::successors(Some(last), |(state, ..)| self.states[*state].step).collect();
        steps.reverse();
        let before = steps.iter().filter_map(|(state, ..)| Some(self.states.get_index(*state)?.0));
        let states = before.chain([end]).cloned().collect();
        let indices = steps.iter().map(|step| step.1).collect();
        let path = Path { states, steps: indices, ending: Ending::Found };
        let actions = self.actions(&path);
        let symptom = self.symptoms.entry(evidence.clone()).or_insert_with(|| {
            let before = &path.states[path.steps.len() - 1];
            let grounds = self
                .system
                .report_internals()
                .declarations
                .and_then(|it| it.grounds(Some(before), end, self.property_ix));
            Symptom::new(&evidence.sentence, grounds.as_ref(), breakdown(self.system, &path, self.property_ix).as_ref())
        });
        (path, Signature::new(self.system, self.first, symptom.clone(), steps.iter().map(|step| step.2).zip(&actions)))
    }

    fn actions(&self, path: &Path) -> Vec<Action> {
        path.states.iter().zip(&path.steps).map(|(state, index)| self.system.action(state, *index).written()).collect()
    }

    /// Whether the run has no violation once any one fault is left out, and with it the steps that depend on it.
    fn needs_its_faults(&self, path: &Path) -> bool {
        let actions = self.actions(path);
        let mut successors = Successors::default();
        (0..actions.len()).all(|ix| {
            self.system.successors(&path.states[ix], &mut successors);
            let instead = match actions[ix].clone() {
                Action::Duplicate { from, to, message } | Action::Corrupt { from, to, message, .. } => {
                    Some(Action::Deliver { from, to, message })
                }
                Action::CrashWithin { step, .. } => Some(*step),
                _ => None,
            };
            let rest = instead.iter().chain(&actions[ix + 1..]);
            !successors.kind(path.steps[ix]).is_fault() || !self.violates(path.states[ix].clone(), rest)
        })
    }

    /// Takes those of the actions that are possible.
    fn violates<'a>(&self, mut state: State, actions: impl Iterator<Item = &'a Action>) -> bool {
        let mut successors = Successors::default();
        for action in actions {
            self.system.successors(&state, &mut successors);
            let wanted = essence(action, &[]);
            let others = self.system.actions(&state, successors.len());
            let is_it = |(index, _): &(usize, _)| {
                let other = &others[*index];
                other.kind() == action.kind() && other.nodes() == action.nodes() && essence(other, &[]) == wanted
            };
            let Some((_, successor)) = successors.iter().enumerate().find(is_it) else { continue };
            let mut next = state.clone();
            successor.apply(&mut next);
            if self.evidence(&state, &next).is_some() {
                return true;
            }
            state = next;
        }
        false
    }
}
