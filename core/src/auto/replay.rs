//! Is the path that a reduction or a walk has found a run of the system that the user asked about?
//!
//! Such a search works in a *subsystem*: the same instance, built with only some of the properties. Its states have
//! their own numbers, so its path means nothing elsewhere. The functions here take the same steps in the *unreduced*
//! system, which has all properties of the check and no reductions.
//!
//! Take the path with the steps `[2, 0]`, where step 2 of the initial state is "deliver `Grant` to node 1". The replay
//! takes step 2 of the unreduced initial state, provided that it is that same delivery, and then step 0 likewise. The
//! new path has only states that the unreduced system has computed itself, so it is a run there.
//!
//! An `ActorModel` has two forms. The reductions search the *declared* form, whose conditions see only what their author
//! has declared. The unreduced system has the *real* form. There the delivery may be step 1, and the property may have
//! another value. So [`replay_declared`] looks each step up by its action, and evaluates the property again.

use quorate_search::engine::{Ending, Path};
use quorate_system::system::{Explain, PropertySet, Successors, Word};

/// Replays a path of `subsystem` on the unreduced system. Returns `None` if a step is missing there, or has another
/// action.
///
/// Both systems have the same initial states and the same steps in the same order, unless the protocol is not
/// deterministic. They also have the same conditions, so the new path shows the same finding.
pub(super) fn replay_unreduced(subsystem: &dyn Explain, path: &Path, unreduced: &dyn Explain) -> Option<Path> {
    let initial_ix = subsystem.initial().iter().position(|state| *state == path.states[0]).unwrap_or(0);
    let initial = unreduced.initial().swap_remove(initial_ix);
    let mut replayed = Path { states: vec![initial], steps: Vec::new(), ending: path.ending };

    let mut successors = Successors::default();
    for (original_state, &step_ix) in path.states.iter().zip(&path.steps) {
        let action = subsystem.action(original_state, step_ix);
        let mut state = replayed.states[replayed.steps.len()].clone();

        unreduced.successors(&state, &mut successors);
        let successor = successors.iter().nth(step_ix)?;
        if unreduced.action(&state, step_ix) != action {
            return None;
        }

        successor.apply(&mut state);
        replayed.states.push(state);
        replayed.steps.push(step_ix);
    }

    debug_assert_eq!(replayed.states.len(), replayed.steps.len() + 1);
    Some(replayed)
}

/// Replays a path of the declared form of an `ActorModel` on its real form. Returns `None` if an action is not enabled
/// there, or if the real conditions do not have the finding. `property_ix` is the property's index in `real`.
pub(super) fn replay_declared(
    declared: &dyn Explain,
    path: &Path,
    real: &dyn Explain,
    property_ix: usize,
) -> Option<Path> {
    let mut replayed = Path { states: real.initial(), steps: Vec::new(), ending: path.ending };

    let mut successors = Successors::default();
    for (declared_state, &declared_step_ix) in path.states.iter().zip(&path.steps) {
        let action = declared.action(declared_state, declared_step_ix);
        let mut state = replayed.states.last()?.clone();

        // The indices of steps differ between the forms: the recorders add steps, and the boundary removes some.
        real.successors(&state, &mut successors);
        let step_ix = real.actions(&state, successors.len()).iter().position(|own| *own == action)?;

        successors.iter().nth(step_ix)?.apply(&mut state);
        replayed.states.push(state);
        replayed.steps.push(step_ix);
    }

    shows_finding(real, &replayed, property_ix).then_some(replayed)
}

/// Whether a path of `system` shows a finding of a property.
///
/// A path that ends at its finding needs it in the last state. Any other path claims that a goal is never reached, so
/// the goal must be missing in each state. A loop must also close, or it could not be repeated.
fn shows_finding(system: &dyn Explain, path: &Path, property_ix: usize) -> bool {
    let Some(last) = path.states.last() else { return false };

    match path.ending {
        Ending::Found => has_finding(system, last, property_ix),
        Ending::Loop { from, .. } if path.states[from] != *last => false,
        _ => path.states.iter().all(|state| has_finding(system, state, property_ix)),
    }
}

/// Whether a state has a finding of a property. All properties are evaluated, because the built-in one sees the panic of
/// a witness only after the witness was evaluated.
fn has_finding(system: &dyn Explain, state: &[Word], property_ix: usize) -> bool {
    let all = PropertySet::of(system.properties().len(), |_| true);
    system.findings(state, all).contains(property_ix)
}
