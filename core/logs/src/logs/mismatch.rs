//! Why a line is not explained.

use quorate_cluster::behaviour::Input;
use quorate_system::sort::Arrange;
use quorate_system::system::{Value, Word};
use serde::Serialize;

use super::line::{Event, Line};
use super::model::{Model, State};
use super::pattern::{Difference, Pattern};
use super::place::Place;

/// The most states in which the nearest steps are looked for.
const STATES_MAX: usize = 200;
/// The most steps that are reported.
const NEAREST_MAX: usize = 3;

/// A line that is not explained, and what the model could do there.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Mismatch {
    /// The number of the line, from 1.
    pub line: usize,
    /// The line with its file.
    #[serde(skip)]
    pub place: Place,
    /// The name and the state of the line's node before it; of all nodes if it names none. A node that is down has no
    /// state.
    pub states: Vec<(String, Option<Value>)>,
    /// The possible steps that differ least from the line, nearest first.
    pub nearest: Vec<Candidate>,
}

/// Something that the model could do in the place of a line.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Candidate {
    /// The step.
    pub step: String,
    /// How it differs from the line.
    pub differences: Vec<Difference>,
}

impl Candidate {
    /// The right step with a wrong result is nearer than another step.
    fn distance(&self) -> usize {
        let weight = |difference: &Difference| match difference.field.as_str() {
            "event" => 100,
            "message" | "timer" | "choice" => 10,
            field if ["state", "before", "saved", "timers", "choices"].iter().any(|key| field.starts_with(key)) => 1,
            _ => 2,
        };
        self.differences.iter().map(weight).sum()
    }
}

impl Mismatch {
    pub(super) fn at(self, place: Place) -> Self {
        Self { line: place.line(), place, ..self }
    }

    /// The mismatch in the first of `states` that comes nearest to the line, and the index of that state.
    pub(super) fn nearest(model: &Model, states: &[&State], line: &Line) -> (usize, Self) {
        let all = states.iter().take(STATES_MAX).map(|state| Self::new(model, state, line)).enumerate();
        let best = all.min_by_key(|(_, mismatch)| mismatch.nearest.first().map_or(usize::MAX, Candidate::distance));
        best.expect("the search reached the line in some state")
    }

    /// A message that the model sends and for which no line came.
    pub(super) fn unsent(model: &Model, state: &State, message: u32, line: usize) -> Self {
        let nearest = vec![Candidate {
            step: format!("send {}", model.describe_message(message)),
            differences: vec![Difference::new("event", "nothing", "send")],
        }];
        Self { line, place: Place::default(), states: node_states(model, state, Some(model.ends(message).0)), nearest }
    }

    fn new(model: &Model, state: &State, line: &Line) -> Self {
        let mut nearest: Vec<_> =
            model.nodes(line.node).flat_map(|node| candidates(model, state, node, line)).collect();
        nearest.arrange_by_key(Candidate::distance);
        nearest.truncate(NEAREST_MAX);
        Self { line: line.number, place: Place::default(), states: node_states(model, state, line.node), nearest }
    }
}

fn node_states(model: &Model, state: &State, node: Option<usize>) -> Vec<(String, Option<Value>)> {
    let value = |node| model.node_state(&state.words, node).map(|value| model.names.named(&value));
    model.nodes(node).map(|node| (model.names.nodes[node].clone(), value(node))).collect()
}

fn candidates(model: &Model, state: &State, node: usize, line: &Line) -> Vec<Candidate> {
    let compare = |label: &str, pattern: &Pattern, words: &[Word]| match model.node_state(words, node) {
        Some(value) => pattern.differences(label, &value, &model.names),
        None if pattern.is_empty() => Vec::new(),
        None => vec![Difference::new("event", "a state", "a node that is down")],
    };
    let compare_result = |words: &[Word]| {
        let rest = line.rest.differences("", &model.rest(words, node), &model.names);
        [compare("state", &line.state, words), rest].concat()
    };
    if line.event == Event::State {
        let step = format!("{} keeps its state", model.names.nodes[node]);
        return vec![Candidate { step, differences: compare_result(&state.words) }];
    }
    let candidate = |step: String, event: Event, input: Option<Input>, after: &[Word]| {
        if !line.event.covers(event) {
            return Candidate { step, differences: vec![Difference::new("event", line.event.word(), event.word())] };
        }
        let before = compare("before", &line.before, &state.words);
        let differences = [input_differences(model, line, input), before, compare_result(after)];
        Candidate { step, differences: differences.concat() }
    };
    let must_send = model.overdue_send(state, node).is_some();
    let mut found = Vec::new();
    if must_send || line.event.covers(Event::Send) {
        for &message in state.unmatched.iter().filter(|message| model.ends(**message).0 == node) {
            let step = format!("send {}", model.describe_message(message));
            found.push(candidate(step, Event::Send, Some(Input::Message(message)), &state.words));
        }
    }
    for step in model.cluster.stepper().node_steps(&state.words, node, &|_| !must_send) {
        if let Some(event) = Event::of(step.trigger.kind) {
            found.push(candidate(model.describe(step.trigger), event, step.trigger.input, &step.after));
        }
    }
    found
}

fn input_differences(model: &Model, line: &Line, input: Option<Input>) -> Vec<Difference> {
    let (label, ends) = match input {
        Some(Input::Message(message)) => ("message", Some(model.ends(message))),
        Some(Input::Timer(_)) => ("timer", None),
        Some(Input::Option { .. }) => ("choice", None),
        None => ("message", None),
    };
    let value = input.map(|input| model.input(input)).unwrap_or_default();
    let mut differences = line.input.differences(label, &value, &model.names);
    // The fields of another kind of message are of no interest.
    if differences.iter().any(|difference| difference.field == label) {
        differences.retain(|difference| difference.field == label);
    }
    let name = |node: Option<usize>| node.map_or("none", |node| &model.names.nodes[node]);
    let (from, to) = ends.unzip();
    for (field, logged, actual) in [("from", line.from, from), ("to", line.to, to)] {
        if logged.is_some() && logged != actual {
            differences.push(Difference::new(field, name(logged), name(actual)));
        }
    }
    differences
}
