//! The names in the states, saves and messages of a protocol.

use std::collections::{BTreeMap, BTreeSet};

use quorate_cluster::behaviour::{Input, Kind};
use quorate_system::system::Value;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use super::contents::Contents;
use super::model::Model;
use super::pattern::{fields, name_of};

/// The types of a protocol are unknown here, so its names are collected on so many random walks of so many steps.
const WALKS: usize = 20;
const WALK_STEPS: usize = 60;

/// Places in values. Each begins with the key of a line.
pub(super) type Paths = BTreeSet<Vec<String>>;

#[derive(Default)]
pub(super) struct Vocabulary {
    pub(super) state: Paths,
    pub(super) saved: Paths,
    /// The fields of each message, timer and choice, by key and name.
    pub(super) inputs: BTreeMap<(&'static str, String), Paths>,
    pub(super) contents: Contents,
}

impl Vocabulary {
    pub(super) fn of(model: &Model) -> Self {
        let mut vocabulary = Self::default();
        let mut random = ChaCha8Rng::seed_from_u64(0);
        for _ in 0..WALKS {
            let mut words = model.start().words;
            for _ in 0..WALK_STEPS {
                for state in model.nodes(None).filter_map(|node| model.node_state(&words, node)) {
                    collect(&state, vec!["state".to_owned()], &mut vocabulary.state);
                    vocabulary.contents.add("", &state);
                }
                for storage in
                    model.nodes(None).filter_map(|node| model.cluster.stepper().surroundings(&words, node).storage)
                {
                    let saved = model.cluster.behaviour().value(Kind::Storage, storage);
                    collect(&saved, vec!["saved".to_owned()], &mut vocabulary.saved);
                }
                let mut steps = model.steps(&words, None, &|_| true);
                steps.iter().filter_map(|step| step.trigger.input).for_each(|input| vocabulary.add(model, input));
                steps.retain(|step| step.after != words);
                let Some(step_ix) = (random.next_u32() as usize).checked_rem(steps.len()) else { break };
                words = steps.swap_remove(step_ix).after;
            }
        }
        vocabulary
    }

    /// The names of the messages, timers or choices.
    pub(super) fn names(&self, key: &'static str) -> impl Iterator<Item = &str> {
        self.inputs.keys().filter(move |(other, _)| *other == key).map(|(_, name)| name.as_str())
    }

    fn add(&mut self, model: &Model, input: Input) {
        let key = match input {
            Input::Message(_) => "message",
            Input::Timer(_) => "timer",
            Input::Option { .. } => "choice",
        };
        let value = model.input(input);
        self.contents.add("", &value);
        let Some(name) = name_of(&value) else { return };
        let paths = self.inputs.entry((key, name.to_owned())).or_default();
        if !value.is_simple() {
            collect(&value, vec!["fields".to_owned()], paths);
        }
    }
}

/// Adds the paths of the fields of `value`. Inner enums stay whole, because their fields depend on the variant.
fn collect(value: &Value, path: Vec<String>, paths: &mut Paths) {
    let is_variant = matches!(value, Value::Variant { .. });
    if fields(value).is_empty() || is_variant && path.len() > 1 {
        // A role without fields must not hide the fields of the other roles.
        if !(is_variant && path == ["state"]) {
            paths.insert(path);
        }
        return;
    }
    for (name, field) in fields(value) {
        collect(field, path.iter().chain([name]).cloned().collect(), paths);
    }
}
