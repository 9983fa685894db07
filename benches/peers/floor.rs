//! The least work of a breadth-first search that treats a model's states as opaque.
//!
//! Such a search must call the model for each step, and evaluate the properties in each state. This one does nothing
//! else: it neither hashes nor compares states, because an earlier run has noted which ones are new.

use std::collections::{BTreeSet, VecDeque};
use std::hash::{BuildHasher, Hash, RandomState};

use stateright::Model;

use crate::measure::{Took, measure};

pub(crate) fn model_alone<M: Model<State: Hash>>(model: &M) -> Took {
    let (hasher, mut seen, mut answers) = (RandomState::new(), BTreeSet::new(), Vec::new());
    search(model, |state| {
        let is_new = seen.insert(hasher.hash_one(state));
        answers.push(is_new);
        is_new
    });
    measure(|| {
        let mut answers = answers.iter();
        let count = search(model, |_| *answers.next().expect("the model repeats its steps in the same order"));
        assert_eq!(answers.len(), 0, "the model repeats its steps in the same order");
        count
    })
}

/// Returns the number of states.
fn search<M: Model>(model: &M, mut is_new: impl FnMut(&M::State) -> bool) -> u64 {
    let mut queue: VecDeque<_> = model.init_states().into_iter().filter(&mut is_new).collect();
    let (properties, mut actions, mut count) = (model.properties(), Vec::new(), 0);
    while let Some(state) = queue.pop_front() {
        count += 1;
        for property in &properties {
            std::hint::black_box((property.condition)(model, &state));
        }
        model.actions(&state, &mut actions);
        queue.extend(actions.drain(..).filter_map(|action| model.next_state(&state, action)).filter(&mut is_new));
    }
    count
}
