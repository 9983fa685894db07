//! Maps a path of a reduced system to the full system.

use quorate_search::engine::{Path, PortableStep};
use quorate_system::system::{Explain, Successor, Successors, Word};

/// Limit on added steps, in case stale messages are resent forever.
const STEPS_MAX: usize = 100;

/// Extends a deadlock found under the stale-message reduction until the full system is stuck too. There, sending a
/// stale message still counts as a step.
pub fn until_stuck(whole: &dyn Explain, mut path: Path) -> Path {
    let mut successors = Successors::default();
    for _ in 0..STEPS_MAX {
        let here = path.states.last().expect("a path has a start");
        whole.successors(here, &mut successors);
        let Some(index) = successors.iter().position(Successor::is_onward) else {
            break;
        };
        let mut next = here.clone();
        successors.iter().nth(index).expect("the index is in range").apply(&mut next);
        path.steps.push(index);
        path.states.push(next);
    }
    path
}

/// Replays a path of the reduced `system` in `whole`. Returns `None` if that fails or if the path is a lasso, because a
/// cycle of the reduced system need not be one of the full system.
pub fn in_whole(system: &dyn Explain, path: &Path, whole: &dyn Explain) -> Option<Path> {
    let is_endless = matches!(path.ending, quorate_search::engine::Ending::Loop { .. });
    // Ignore the network: the reduced system omits stale messages from the start.
    let begins = |state: &[Word]| {
        let whole = whole.snapshot(state);
        let reduced = system.snapshot(&path.states[0]);
        (whole.nodes, whole.history) == (reduced.nodes, reduced.history)
    };
    let start = whole.initial().into_iter().find(|state| begins(state));
    let mut run = Path { states: vec![start.filter(|_| !is_endless)?], steps: Vec::new(), ending: path.ending };
    let mut successors = Successors::default();
    for (state, step) in path.states.iter().zip(&path.steps) {
        let here = run.states.last().expect("a run has a start");
        whole.successors(here, &mut successors);
        let index = PortableStep::of(system, state, *step).index_in(whole, here, &successors)?;
        let mut next = here.clone();
        successors.iter().nth(index)?.apply(&mut next);
        run.steps.push(index);
        run.states.push(next);
    }
    Some(run)
}
