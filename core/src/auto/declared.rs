//! A finding in the declared form of an `ActorModel` counts only if the real conditions have it too.

use crate::engine::{Ending, Path};
use crate::system::{Explain, PropertySet, Successors, Word};

/// The same run in the real form, if it shows the property with this index there.
pub(super) fn in_real_form(
    declared: &dyn Explain,
    path: &Path,
    real: &dyn Explain,
    property_ix: usize,
) -> Option<Path> {
    let mut taken = Path { states: real.initial(), steps: Vec::new(), ending: path.ending };
    let mut successors = Successors::default();
    for (state, index) in path.states.iter().zip(&path.steps) {
        let action = declared.action(state, *index);
        let mut next = taken.states.last()?.clone();
        real.successors(&next, &mut successors);
        // The recorders add steps, and the boundary removes some.
        let (index, successor) =
            successors.iter().enumerate().find(|(index, _)| real.action(&next, *index) == action)?;
        successor.apply(&mut next);
        taken.states.push(next);
        taken.steps.push(index);
    }
    // The built-in property sees the panic of a witness only after the witness was evaluated.
    let all = PropertySet::of(real.properties().len(), |_| true);
    let finds = |state: &[Word]| real.findings(state, all).contains(property_ix);
    let last = taken.states.last()?;
    let is_shown = match path.ending {
        Ending::Found => finds(last),
        Ending::Loop { from, .. } if taken.states[from] != *last => false,
        _ => taken.states.iter().all(|state| finds(state)),
    };
    is_shown.then_some(taken)
}
