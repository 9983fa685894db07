//! Lenient replay: substitutes similar steps for those that are no longer possible.
//!
//! A protocol change can remove a recorded step without fixing the bug. Lenient replay then takes the most similar
//! enabled action (by kind, then nodes, then text), or skips the step if there is none, and reports this. Any violation
//! that it finds is real, because the path is a run of the current protocol.

use std::fmt;

use quorate_search::engine::{Ending, Path};
use quorate_system::system::{Action, Evidence, Explain, Successors};

use super::Trace;
use super::analysis::cache::shows;
use super::format::json;
use super::replay::nearest;
use super::written::Written;

/// A step that was not taken as recorded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Detour {
    /// Which step of the trace, from 1.
    pub step: usize,
    /// The recorded action.
    pub recorded: Action,
    /// The substitute. `None` if the step was skipped.
    pub taken: Option<Action>,
}

/// The result of a lenient replay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lenient {
    /// The steps that were not taken as recorded.
    pub detours: Vec<Detour>,
    /// The path taken. It ends at the first finding, if there is one.
    pub path: Path,
    /// The evidence for that finding.
    pub evidence: Option<Evidence>,
}

/// Replays `trace` in `system`, substituting similar steps. `None` if the system has no initial state.
pub fn lenient(system: &dyn Explain, trace: &Trace, property_ix: usize) -> Option<Lenient> {
    let recorded = json(&trace.start);
    let initial = system.initial();
    let start = initial.iter().find(|state| json(&system.snapshot(state)) == recorded).or(initial.first())?;
    let mut path = Path { states: vec![start.clone()], steps: Vec::new(), ending: Ending::Found };
    let mut detours = Vec::new();
    let mut here = start.clone();
    let mut successors = Successors::default();
    for (ix, step) in trace.steps.iter().enumerate() {
        if shows(system, &here, property_ix) {
            break;
        }
        system.successors(&here, &mut successors);
        let possible: Vec<Action> = system.actions(&here, successors.len()).written();
        let wanted = json(&step.action);
        let exactly = possible.iter().position(|action| json(action) == wanted);
        let like = || nearest(&step.action, &possible).and_then(|near| possible.iter().position(|one| one == near));
        let index = exactly.or_else(like);
        if exactly.is_none() {
            let taken = index.map(|index| possible[index].clone());
            detours.push(Detour { step: ix + 1, recorded: step.action.clone(), taken });
        }
        if let Some(index) = index {
            successors.iter().nth(index).expect("the index is below the count").apply(&mut here);
            path.states.push(here.clone());
            path.steps.push(index);
        }
    }
    let found = shows(system, &here, property_ix);
    let evidence = if found { system.evidence(&here, property_ix) } else { None };
    Some(Lenient { detours, path, evidence })
}

impl fmt::Display for Lenient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let steps = self.path.steps.len();
        match (&self.evidence, self.detours.len()) {
            (Some(evidence), 0) => write!(f, "confirmed: all steps can be taken, and then {}", evidence.sentence)?,
            (Some(evidence), detours) => {
                write!(f, "found again in {steps} steps, with {detours} replaced or skipped: {}", evidence.sentence)?;
            }
            (None, detours) => {
                write!(f, "not found: {steps} steps were taken, {detours} were replaced or skipped")?;
            }
        }
        for Detour { step, recorded, taken } in &self.detours {
            match taken {
                Some(taken) => write!(f, "\nstep {step}: {recorded}\n  taken: {taken}")?,
                None => write!(f, "\nstep {step}: {recorded}\n  skipped: no similar step is possible")?,
            }
        }
        Ok(())
    }
}
