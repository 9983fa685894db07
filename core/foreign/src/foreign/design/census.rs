//! Which fields of a design have many values, and which keep growing?
//!
//! A search drops its states, so the census visits the first levels again. For `State { calls: 7, nodes: [Node { term: 1 }] }`
//! it counts the values of `calls`, of `nodes[].term` and of `nodes.len()`.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::Arc;

use indexmap::IndexSet;
use quorate_cluster::cluster::census::{RISES_MAX, Tally, drop_bounded_by, growing, largest, magnitude};
use quorate_cluster::debug_text::abridged_value;
use quorate_cluster::debug_text::text_of;
use quorate_system::store::long_hash_of;
use quorate_system::system::{Census, Oversight, Payload, Survey, TransitionSystem, Value, Word};
use rustc_hash::FxHashSet;

use super::flaws::for_each_successor;
use super::system::DesignSystem;
use crate::foreign::stage::Stage;

const STATES_MAX: usize = 10_000;
/// Limit on the text of all states that the census reads, those that it knows already included.
const TEXT_BYTES_MAX: usize = 4 << 20;
/// The same for the walks that try to make fields larger.
const WALKED_TEXT_BYTES_MAX: usize = 16 << 20;
/// Deeper fields count as part of the one that contains them.
const DEPTH_MAX: usize = 4;

impl DesignSystem {
    /// The texts of the states in the first levels, which are at most `states_max`, but at least the initial ones.
    fn first_levels(&self, states_max: usize) -> Vec<Vec<String>> {
        let mut levels = Vec::new();
        let mut sample = Sample { known: FxHashSet::default(), bytes: 0, states_max, level: Vec::new() };
        self.machine().initial.iter().for_each(|stage| sample.add(Arc::clone(stage)));

        // A level that is cut short would depend on the order of the actions.
        while !sample.level.is_empty() && (levels.is_empty() || !sample.is_full()) {
            let (stages, texts): (Vec<_>, Vec<_>) = std::mem::take(&mut sample.level).into_iter().unzip();
            levels.push(texts);

            for stage in stages {
                if !sample.is_full() {
                    for_each_successor(self.machine(), &stage, |next| sample.add(next));
                }
            }
        }
        levels
    }
}

/// The states that a census has reached.
struct Sample {
    /// The hashes of their texts. A collision changes a count, and no verdict.
    known: FxHashSet<u64>,
    bytes: usize,
    states_max: usize,
    /// The next level, with the text of each state.
    level: Vec<(Arc<Stage>, String)>,
}

impl Sample {
    fn is_full(&self) -> bool {
        self.known.len() > self.states_max || self.bytes > TEXT_BYTES_MAX
    }

    fn add(&mut self, stage: Arc<Stage>) {
        if self.is_full() {
            return;
        }

        let text = text_of(stage.state());
        self.bytes += text.len();
        if self.known.insert(long_hash_of(&text)) {
            self.level.push((stage, text));
        }
    }
}

/// Gives each field of the state with this text to `take`, with its name.
fn for_each_field(text: &str, take: &mut dyn FnMut(&str, &Value)) {
    visit_fields("", &abridged_value(text), 0, take);
}

fn visit_fields(path: &str, value: &Value, depth: usize, take: &mut dyn FnMut(&str, &Value)) {
    let name = if path.is_empty() { "state" } else { path };
    let within = |field: &str| if path.is_empty() { field.to_owned() } else { format!("{path}.{field}") };

    match value {
        _ if depth == DEPTH_MAX => take(name, value),
        Value::Variant { payload: Payload::Fields(fields), .. } => {
            fields.iter().for_each(|(field, value)| visit_fields(&within(field), value, depth + 1, take));
        }
        Value::Seq(items) if items.iter().any(has_fields) => {
            take(&format!("{name}.len()"), &Value::Int(items.len() as i128));
            items.iter().for_each(|item| visit_fields(&format!("{name}[]"), item, depth + 1, take));
        }
        _ => take(name, value),
    }
}

fn has_fields(value: &Value) -> bool {
    matches!(value, Value::Variant { payload: Payload::Fields(_), .. })
}

impl Survey for DesignSystem {
    fn fingerprint(&self) -> Option<u64> {
        None
    }

    fn census(&self, complete: Option<u64>) -> Option<Census> {
        // A model may be slow, so the census of a cut search takes no more steps than that has taken.
        let expanded_count = self.internals().usage.calls();
        let affordable = if complete.is_some() { usize::MAX } else { 1 << expanded_count.checked_ilog2()? };
        let levels = self.first_levels(affordable.min(STATES_MAX));
        let early_count = if complete.is_some() { levels.len() } else { 1 + (levels.len() - 1) * 3 / 4 };

        let mut tally = Tally::default();
        // By field: each magnitude that was the largest after some level.
        let mut records: BTreeMap<String, IndexSet<u64>> = BTreeMap::new();
        for (depth, level) in levels.iter().enumerate() {
            for text in level {
                for_each_field(text, &mut |name, value| tally.add(name, value, depth >= early_count));
            }
            for (name, magnitude) in tally.magnitudes() {
                records.entry(name.to_owned()).or_default().insert(magnitude);
            }
        }

        let fields = Vec::from_iter(tally.into_varieties().filter(|field| field.values > 1));
        records.retain(|_, magnitudes| magnitudes.len() > RISES_MAX);
        Some(Census {
            states: levels.iter().map(|level| level.len() as u64).sum(),
            growing: growing(&fields),
            rising: records.into_keys().collect(),
            fields: largest(fields),
            ..Census::default()
        })
    }

    fn drop_bounded(&self, census: &mut Census, has_time: &dyn Fn() -> bool) {
        let bytes = Cell::new(0);
        let mut magnitude_in = |state: &[Word], wanted: &str| {
            let text = text_of(self.states.get(state[0]).state());
            bytes.set(bytes.get() + text.len());

            let mut largest = 0;
            for_each_field(&text, &mut |name, value| {
                if name == wanted {
                    largest = magnitude(value).max(largest);
                }
            });
            largest
        };
        drop_bounded_by(self, &mut magnitude_in, census, &|| bytes.get() < WALKED_TEXT_BYTES_MAX && has_time());
    }

    fn oversights(&self, _: bool) -> Vec<Oversight> {
        Vec::new()
    }

    fn audit(&self) -> Vec<String> {
        Vec::new()
    }
}
