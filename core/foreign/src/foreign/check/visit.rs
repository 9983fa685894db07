//! A path to each state, for a visitor. The engine keeps no parents, so this walks the levels again.

use indexmap::IndexMap;
use quorate_search::engine::{Ending, Path};
use quorate_system::sort::Arrange;
use quorate_system::system::{Successors, Word};

use super::space::Space;

/// Each state, with the index of its predecessor and of the step from there.
type Tree = IndexMap<Box<[Word]>, Option<(usize, usize)>>;

/// Calls `visit` for the states of the first levels, in stateright's order.
pub(super) fn each_path(space: &dyn Space, level_count: usize, visit: &dyn Fn(&Path)) {
    let mut tree: Tree = space.initial().into_iter().map(|state| (state, None)).collect();
    let mut level = 0..0;
    for depth in 0..level_count {
        level = level.end..tree.len();
        for ix in level.clone() {
            let path = path_to(&tree, ix);
            visit(&path);
            if depth + 1 < level_count {
                grow(&mut tree, space, ix, &path.states[depth]);
            }
        }
    }
}

fn grow(tree: &mut Tree, space: &dyn Space, parent_ix: usize, parent: &[Word]) {
    let mut successors = Successors::default();
    space.successors(parent, &mut successors);
    let action_ixs = space.action_ixs(parent, successors.len());
    let mut steps: Vec<_> =
        successors.iter().enumerate().map(|(index, step)| (action_ixs[index], index, step)).collect();
    steps.arrange_by_key(|(action_ix, ..)| *action_ix);
    for (_, index, step) in steps {
        let mut next: Box<[Word]> = parent.into();
        step.apply(&mut next);
        tree.entry(next).or_insert(Some((parent_ix, index)));
    }
}

fn path_to(tree: &Tree, ix: usize) -> Path {
    let mut line: Vec<_> =
        std::iter::successors(tree.get_index(ix), |(_, origin)| tree.get_index((**origin)?.0)).collect();
    line.reverse();
    Path {
        states: line.iter().map(|(state, _)| (*state).clone()).collect(),
        steps: line.iter().filter_map(|(_, origin)| Some((**origin)?.1)).collect(),
        ending: Ending::Found,
    }
}
