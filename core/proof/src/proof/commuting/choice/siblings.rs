//! Can a fair run avoid one option of a choice forever?
//!
//! The search takes a commuting event at once, because every fair run takes it sooner or later. But fairness asks only
//! for *some* option of a choice. A run can avoid one option by taking its *siblings*, the other options, forever.
//!
//! For example, a client chooses again and again whether to send `Read` or `Write`. The two options commute. If the
//! search took `Write` at once, it would lose the fair run that only reads, and prove that something gets written.
//!
//! A store that chooses which of its keys expires next is different. Each sibling removes a key, so a run has only
//! finitely many of them, and must then take the option.

use quorate_system::components::Components;
use quorate_system::store::Numbered;

use crate::proof::commuting::graphs::StepId;

/// Another event of a node, taken while the commuting event waits.
pub(super) struct Postponement {
    /// The step that the waiting event has before the other event, which stands for that state of the node.
    pub(super) from: StepId,
    /// The step that it has afterwards.
    pub(super) to: StepId,
    /// Whether both events are options of one choice.
    pub(super) is_sibling: bool,
}

/// Returns whether a sibling lies on a cycle of postponements: both its ends are in one strongly connected component.
pub(super) fn may_repeat_sibling(postponements: &[Postponement]) -> bool {
    if !postponements.iter().any(|it| it.is_sibling) {
        return false;
    }

    let steps = Numbered::from_iter(postponements.iter().flat_map(|it| [it.from, it.to]));
    let vertex_of = |step: StepId| steps.get_index_of(&step).expect("each end is numbered");
    let mut targets = vec![Vec::new(); steps.len()];
    for postponement in postponements {
        targets[vertex_of(postponement.from)].push(vertex_of(postponement.to) as u32);
    }

    let vertices = Vec::from_iter(0..steps.len() as u32);
    let components =
        Components::new(steps.len()).among(&vertices, |vertex| targets[vertex as usize].iter().copied(), |_| true);
    let mut component_of = vec![0; steps.len()];
    for (component, members) in components.iter().enumerate() {
        for member in members {
            component_of[*member as usize] = component;
        }
    }

    postponements.iter().any(|it| it.is_sibling && component_of[vertex_of(it.from)] == component_of[vertex_of(it.to)])
}
