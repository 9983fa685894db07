//! How are the first steps of a run replayed, in another system of the same model?
//!
//! The states of a path mean something only in the system that has made them. So a [`Start`] keeps the steps as plain
//! data, such as "node 0 times out; a tick passes". If the tick was 1,000 ms, a system with ticks of 250 ms takes that
//! start in five steps: the timeout, and four ticks.

use quorate_search::engine::{Ending, Path, PortableStep};
use quorate_system::system::{Action, Explain, Snapshot, Successors, Word};

/// The first steps of a run. They are plain data, so the system of a further search can take them too.
#[derive(Clone, Debug)]
pub struct Start {
    /// The position of the first state among the initial states.
    initial_ix: usize,
    steps: Vec<Taken>,
    /// The length of a tick in the system that has taken the steps.
    tick_ms: u32,
}

/// A step of a [`Start`].
#[derive(Clone, Debug)]
struct Taken {
    step: PortableStep,
    /// Whether it is a timeout that only spends budget, like a deadline after which a polling loop begins again. Where
    /// that timeout is free it changes nothing, and so is no step.
    only_spends: bool,
}

impl Taken {
    /// The step number `ix` of a path of `system`.
    fn of(system: &dyn Explain, path: &Path, ix: usize) -> Self {
        let step = PortableStep::of(system, &path.states[ix], path.steps[ix]);

        let without_budgets = |state: &[Word]| Snapshot { budgets: Vec::new(), ..system.snapshot(state) };
        let only_spends = matches!(step.action(), Action::Timeout { .. })
            && path.states.get(ix + 1).is_some_and(|after| without_budgets(after) == without_budgets(&path.states[ix]));
        Self { step, only_spends }
    }
}

impl Start {
    /// The first `step_count` steps of a path of `system`.
    pub fn of(system: &dyn Explain, path: &Path, step_count: usize) -> Self {
        let initial_ix = system.initial().iter().position(|state| *state == path.states[0]).unwrap_or_default();

        let steps = (0..step_count.min(path.steps.len())).map(|ix| Taken::of(system, path, ix)).collect();
        Self { initial_ix, steps, tick_ms: tick_ms(system) }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.steps.is_empty()
    }

    /// Takes the steps in `system`, whose tick must divide that of the start. Returns `None` if it lacks one of them.
    pub(super) fn path_in(&self, system: &dyn Explain) -> Option<Path> {
        let mut state = system.initial().into_iter().nth(self.initial_ix)?;
        let mut path = Path { states: vec![state.clone()], steps: Vec::new(), ending: Ending::Found };
        let mut successors = Successors::default();

        for Taken { step, only_spends } in &self.steps {
            // With shorter ticks, the same time takes several steps.
            let takes_time = matches!(step.action(), Action::Tick | Action::Drift { .. });
            let repeat_count = if takes_time { self.tick_ms / tick_ms(system) } else { 1 };

            for _ in 0..repeat_count {
                system.successors(&state, &mut successors);
                let index = match index_of(step, system, &state, &successors) {
                    None if *only_spends => continue,
                    index => index?,
                };
                successors.iter().nth(index)?.apply(&mut state);

                path.steps.push(index);
                path.states.push(state.clone());
            }
        }
        Some(path)
    }
}

/// The position of a step among the `successors` of a state.
///
/// Under other rules, a timeout may be free, and a delivery may count as a duplicate. So if the step itself is missing,
/// the result is the first one that its node handles alike.
fn index_of(step: &PortableStep, system: &dyn Explain, state: &[Word], successors: &Successors) -> Option<usize> {
    if let Some(index) = step.index_in(system, state, successors) {
        return Some(index);
    }

    let wanted = step.action().first_arrival();
    system.actions(state, successors.len()).iter().position(|action| action.first_arrival() == wanted)
}

/// The length of a tick of `system`. It is a divisor, so it is at least 1, also for a system without time.
fn tick_ms(system: &dyn Explain) -> u32 {
    let timing = system.instantiated().and_then(|cluster| cluster.environment().timing());
    timing.map_or(1, |timing| timing.tick_ms.max(1))
}
