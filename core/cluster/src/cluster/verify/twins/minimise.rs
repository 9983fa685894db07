//! Shortens paths in the graph of one node.

use std::collections::VecDeque;

use hashbrown::HashMap;
use rustc_hash::FxBuildHasher;

use super::live::{LiveStep, Taken};

/// The most steps of all paths that are tried while one is shortened.
const TRIED_STEPS_MAX: usize = 1 << 16;

/// Takes a path from a boot. If a prefix of it shows what is wanted, returns the length of that prefix.
pub(super) type Shows<'a> = &'a dyn Fn(&[LiveStep]) -> Option<usize>;

/// For each state: the last step of a path to it.
type Tree = HashMap<u32, LiveStep, FxBuildHasher>;

/// The steps of one node, and two paths from a boot to each of its states.
pub(super) struct Minimiser {
    steps: Taken,
    /// A path from the first start is preferred, because one from a restart hides how the disk was written.
    shortest: Tree,
    /// The steps that first led to each state. These are usually the inputs of its representative.
    earliest: Tree,
}

impl Minimiser {
    pub(super) fn new(mut steps: Taken, node: usize) -> Self {
        steps.retain(|step, _| step.node() == node);
        let mut shortest = Tree::default();
        let mut earliest = Tree::default();
        let mut outgoing = HashMap::<Option<u32>, Vec<LiveStep>, FxBuildHasher>::default();
        for (step, target) in &steps {
            outgoing.entry(step.source()).or_default().push(*step);
            if let Some(target) = target.filter(|_| step.source().is_none_or(|state| earliest.contains_key(&state))) {
                earliest.entry(target).or_insert(*step);
            }
        }
        let after = |state| outgoing.get(&state).into_iter().flatten().copied();
        let (first, restarts): (VecDeque<_>, _) = after(None).partition(|boot| *boot == LiveStep::first_boot(node));
        for mut waiting in [first, restarts] {
            while let Some(step) = waiting.pop_front() {
                if let Some(target) = steps[&step].filter(|target| !shortest.contains_key(target)) {
                    shortest.insert(target, step);
                    waiting.extend(after(Some(target)));
                }
            }
        }
        Self { steps, shortest, earliest }
    }

    /// A short path from a boot that `shows` something, made from `path`, which may start in any state.
    pub(super) fn minimise(&self, path: &[LiveStep], shows: Shows<'_>) -> Option<Vec<LiveStep>> {
        let shown = |mut path: Vec<LiveStep>| {
            path.truncate(shows(&path)?);
            Some(path)
        };
        let lengths = (0..).map(|power| 1 << power).take_while(|length| *length < path.len()).chain([path.len()]);
        let suffixes = lengths.map(|length| &path[path.len() - length..]);
        let mut candidates = suffixes.flat_map(|suffix| [&self.shortest, &self.earliest].map(|tree| (tree, suffix)));
        let mut best = candidates.find_map(|(tree, suffix)| shown(from_boot(tree, suffix)?))?;
        // Removes runs of inputs, the long ones first. The boot and the last input stay.
        let mut width = best.len() / 2;
        let mut tried = 0;
        while width > 0 {
            let mut start = 1;
            while start + width < best.len() && tried < TRIED_STEPS_MAX {
                let shorter = self.follow(&[&best[..start], &best[start + width..]].concat());
                tried += shorter.as_ref().map_or(1, Vec::len);
                match shorter.and_then(shown) {
                    Some(shorter) => best = shorter,
                    None => start += width.div_ceil(4),
                }
            }
            width = if width > 4 { width / 2 } else { width - 1 };
        }
        Some(best)
    }

    /// The path with the inputs of these steps, if the search has given each to the state that it then meets.
    fn follow(&self, inputs: &[LiveStep]) -> Option<Vec<LiveStep>> {
        let mut state = None;
        let next = |input: &LiveStep| {
            let step = if input.source().is_none() { *input } else { input.from(state?) };
            state = *self.steps.get(&step)?;
            Some(step)
        };
        inputs.iter().map(next).collect()
    }
}

/// `suffix`, after the path of `tree` to its first state.
fn from_boot(tree: &Tree, suffix: &[LiveStep]) -> Option<Vec<LiveStep>> {
    let mut path: Vec<LiveStep> = suffix.iter().rev().copied().collect();
    while let Some(state) = path.last()?.source() {
        path.push(*tree.get(&state)?);
    }
    path.reverse();
    Some(path)
}
