//! Runs an implementation side by side with a model.
//!
//! Each step of the implementation is written as lines of a log: the event, each message that it sends, and the node's
//! state with its save, its timers and its open choices. The model must explain these lines, and only the same node may
//! take unlogged steps for that. Unlike the lines of a log, they describe maps in whole.
//!
//! The model may be able to follow a run in several ways. So the search pairs a state of the implementation with the
//! *set* of states in which the model can be, and a difference is an empty set. It is breadth-first, so the first
//! difference is a shortest one.

use std::collections::hash_map::Entry;
use std::ops::ControlFlow::{self, Break, Continue};

use indexmap::IndexMap;
use quorate_cluster::behaviour::Input;
use quorate_cluster::cluster::{Transition, Trigger};
use quorate_system::system::{Payload, TransitionSystem, Value, Word};
use quorate_trace::trace::Bounds;
use rustc_hash::{FxBuildHasher, FxHashMap};
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::coverage::Coverage;
use super::error::LogError;
use super::line::{Event, Line};
use super::mapping::translate::Translator;
use super::mismatch::Mismatch;
use super::model::{Debts, Model, State, Successor};
use super::pattern::{Extent, fields};
use super::search::{Limits, Verdict};
use super::text::fields::Form;
use super::text::parsed::Parsed;

/// The result of [`compare`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Comparison {
    /// Whether the model follows every run of the implementation.
    pub verdict: Verdict,
    /// The number of visited pairs of a state of the implementation and a set of states of the model.
    pub states: usize,
    /// A shortest run that ends with a difference.
    pub steps: Vec<PairedStep>,
    /// The messages that the implementation sends in the last step.
    pub sent: Vec<String>,
    /// What differs in the last step, or at the start. The implementation takes the place of the log.
    pub mismatch: Option<Mismatch>,
    /// The implementation's side of the run, as a code for `quorate explore`.
    pub code: Option<String>,
    /// The fields that a rule of the mapping asks for, and that none of its lines has.
    pub missing_fields: Vec<String>,
    /// The rules of the mapping that match no step, each in words.
    pub unused_rules: Vec<String>,
    /// What may differ although the model follows every run: fields, saves, timers. Empty unless it does.
    pub not_compared: Vec<String>,
}

/// What both sides did in one step.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct PairedStep {
    /// The step of the implementation.
    pub implementation: String,
    /// The steps by which the model followed it.
    pub model: Vec<String>,
}

/// Searches for a run of `implementation` that `model` cannot follow. The mapping of `model` translates between them.
/// `states_max` limits the states that are computed on both sides together.
///
/// # Errors
/// If the mapping cannot translate a step, has a misspelt name, or leaves nothing to compare.
pub fn compare(
    implementation: &Model,
    model: &Model,
    states_max: usize,
    bounds: &Bounds<'_>,
) -> Result<Comparison, LogError> {
    if model.mapping.rules.iter().any(|rule| !rule.previous.is_empty()) {
        return Err(LogError::Model("a mapping for a comparison cannot use `previous`".to_owned()));
    }
    model.failure.take();
    let mut search = Search {
        implementation,
        model,
        translator: model.translator(Extent::Whole),
        coverage: Coverage::new(implementation, model),
        limits: Limits { states_max, bounds, states: 0, bytes: 0 },
        pairs: IndexMap::default(),
        has_lines: false,
    };
    let mut steps = Vec::new();
    let mut sent = Vec::new();
    let mut mismatch = None;
    let mut code = None;
    let ending = search.run();
    let usage = search.translator.usage();
    if let (Continue(()), Some((_, problem))) = (&ending, usage.typo()) {
        return Err(LogError::Model(problem));
    }
    let verdict = match ending {
        Continue(()) if !search.has_lines => return Err(LogError::Empty),
        // A real node is explored by what is seen of it, which is sound only if nodes that look alike behave alike.
        Continue(()) => match implementation.cluster.internals().confirmation.confirm(&|| bounds.should_continue()) {
            Ok(true) => Verdict::Accepted,
            Ok(false) => Verdict::Undecided("the time ran out, or the search was interrupted".to_owned()),
            Err(unsound) => Verdict::Undecided(unsound.to_string()),
        },
        Break(Stop::Invalid(problem)) => return Err(LogError::Model(problem)),
        Break(Stop::Undecided(verdict)) => verdict,
        Break(Stop::Differs(difference)) => {
            let (paired, run) = search.retrace(&difference);
            let messages = difference.step.iter().flat_map(|(_, step)| &step.sent);
            sent.extend(messages.map(|message| implementation.describe_message(*message)));
            (steps, mismatch, code) = (paired, Some(difference.mismatch), implementation.code(&run, &|| true));
            Verdict::exhausted(model)
        }
    };
    let not_compared =
        if verdict == Verdict::Accepted { search.coverage.omissions(implementation, model) } else { Vec::new() };
    let states = search.pairs.len();
    let missing_fields = usage.missing_fields();
    let unused_rules = usage.unused_rules();
    Ok(Comparison { verdict, states, steps, sent, mismatch, code, missing_fields, unused_rules, not_compared })
}

enum Stop {
    Invalid(String),
    Undecided(Verdict),
    Differs(Box<Divergence>),
}

/// Where the model cannot follow.
struct Divergence {
    /// The pair and the implementation's step from it; `None` at the start.
    step: Option<(usize, Transition)>,
    /// How far the model came in this step.
    route: Route,
    mismatch: Mismatch,
}

/// How the model reached a state during one step of the implementation.
#[derive(Clone, Default)]
struct Route {
    /// The index of its state in the previous pair.
    from: usize,
    steps: Vec<Trigger>,
}

type Reached = IndexMap<State, Route, FxBuildHasher>;

#[derive(Clone, PartialEq, Eq, Hash)]
struct Pair {
    implementation: Box<[Word]>,
    debts: Debts,
    /// Sorted.
    model: Vec<State>,
}

/// How a pair was first reached.
struct Origin {
    parent: Option<(usize, Trigger)>,
    /// Indexed like [`Pair::model`].
    routes: Vec<Route>,
}

struct Search<'a> {
    implementation: &'a Model,
    model: &'a Model,
    translator: Translator<'a>,
    coverage: Coverage,
    limits: Limits<'a>,
    pairs: IndexMap<Pair, Origin, FxBuildHasher>,
    /// Whether the mapping has kept any line.
    has_lines: bool,
}

impl Search<'_> {
    fn run(&mut self) -> ControlFlow<Stop> {
        let side = self.implementation;
        let State { words, unmatched, debts } = side.start();
        let sends = unmatched.iter().map(|message| send_line(side, *message));
        let lines = sends.chain(side.nodes(None).filter_map(|node| self.state_line(&words, node))).collect();
        let lines = self.translate(lines)?;
        let reached = self.follow(&[self.model.start()], &lines, None)?;
        self.visit(words, debts, reached, None)?;
        // The same step of a node occurs in many states of the cluster.
        let mut translated = FxHashMap::default();
        let mut pair_ix = 0;
        while let Some((pair, _)) = self.pairs.get_index(pair_ix) {
            let pair = pair.clone();
            for step in side.steps(&pair.implementation, None, &|_| true) {
                let Some(debts) = pair.debts.after(&step) else { continue };
                if let Some(failure) = step.trigger.node.and_then(|node| side.failure_of(&step.after, node)) {
                    return Break(Stop::Undecided(Verdict::Undecided(failure)));
                }
                let state = step.trigger.node.map(|node| {
                    (
                        side.cluster.stepper().state_of_actor(&step.after, node),
                        side.cluster.stepper().surroundings(&step.after, node),
                    )
                });
                let lines = match translated.entry((step.trigger, state, step.sent.clone())) {
                    Entry::Occupied(known) => known.into_mut(),
                    Entry::Vacant(new) => new.insert(self.translate(self.lines_of(&step))?),
                };
                let reached = self.follow(&pair.model, lines, Some((pair_ix, &step)))?;
                self.visit(step.after, debts, reached, Some((pair_ix, step.trigger)))?;
            }
            pair_ix += 1;
        }
        Continue(())
    }

    fn visit(
        &mut self,
        words: Box<[Word]>,
        debts: Debts,
        mut reached: Reached,
        parent: Option<(usize, Trigger)>,
    ) -> ControlFlow<Stop> {
        reached.sort_unstable_keys();
        let bytes = (reached.len() + 1) * (2 * size_of::<(State, Route)>() + size_of_val(&*words));
        let (model, routes) = reached.into_iter().unzip();
        let pair = Pair { implementation: words, debts, model };
        if self.pairs.contains_key(&pair) {
            return Continue(());
        }
        self.pairs.insert(pair, Origin { parent, routes });
        self.count(bytes)
    }

    fn count(&mut self, bytes: usize) -> ControlFlow<Stop> {
        self.limits.count(bytes, &[self.implementation, self.model]).map_break(Stop::Undecided)
    }

    /// A step as lines in quorate's own format.
    fn lines_of(&self, step: &Transition) -> Vec<Json> {
        let (Some(node), Some(event)) = (step.trigger.node, Event::of(step.trigger.kind)) else { return Vec::new() };
        let sends = step.sent.iter().map(|message| send_line(self.implementation, *message));
        let first = event_line(self.implementation, node, event, step.trigger.input);
        [first].into_iter().chain(sends).chain(self.state_line(&step.after, node)).collect()
    }

    fn state_line(&self, words: &[Word], node: usize) -> Option<Json> {
        let side = self.implementation;
        let mut line = event_line(side, node, Event::State, None);
        line["state"] = side.names.named(&*side.node_state(words, node)?).to_json();
        for (key, part) in fields(&side.rest(words, node)).iter().filter(|(key, _)| self.coverage.shares(key)) {
            line[key] = side.names.named(part).to_json();
        }
        Some(line)
    }

    fn translate(&mut self, lines: Vec<Json>) -> ControlFlow<Stop, Vec<Line>> {
        let mut kept = Vec::new();
        for (number, json) in (1..).zip(lines) {
            match self.translator.translate(number, &Parsed::of(&json), &Form::Json) {
                Ok(Some(line)) => {
                    self.coverage.record(self.model, &line);
                    kept.push(line);
                }
                Ok(None) => self.coverage.record_skipped(json["event"].as_str().unwrap_or_default()),
                Err(problem) => return Break(Stop::Invalid(format!("the mapping cannot translate a step: {problem}"))),
            }
        }
        self.has_lines |= !kept.is_empty();
        Continue(kept)
    }

    /// The states in which the model can be after the lines of one step.
    fn follow(
        &mut self,
        states: &[State],
        lines: &[Line],
        step: Option<(usize, &Transition)>,
    ) -> ControlFlow<Stop, Reached> {
        let model = self.model;
        let differs = |route: &Route, mismatch| {
            let step = step.map(|(pair_ix, step)| (pair_ix, step.clone()));
            Break(Stop::Differs(Box::new(Divergence { step, route: route.clone(), mismatch })))
        };
        let routes = (0..).map(|from| Route { from, steps: Vec::new() });
        let mut reached: Reached = states.iter().cloned().zip(routes).collect();
        for line in lines {
            self.add_unlogged_steps(&mut reached, line)?;
            let mut next = Reached::default();
            for (state, route) in &reached {
                extend(&mut next, route, model.explain(state, line));
            }
            if next.is_empty() {
                let (best, mismatch) = Mismatch::nearest(model, &reached.keys().collect::<Vec<_>>(), line);
                return differs(&reached[best], mismatch);
            }
            reached = next;
        }
        let mut finished = Reached::default();
        let mut unsent = None;
        for (state, route) in reached {
            match model.nodes(None).find_map(|node| model.overdue_send(&state, node)) {
                Some(message) => unsent = unsent.or(Some((state, route, message))),
                None => _ = finished.entry(State { unmatched: Vec::new(), ..state }).or_insert(route),
            }
        }
        match unsent.filter(|_| finished.is_empty()) {
            Some((state, route, message)) => differs(&route, Mismatch::unsent(model, &state, message, lines.len())),
            None => Continue(finished),
        }
    }

    fn add_unlogged_steps(&mut self, reached: &mut Reached, line: &Line) -> ControlFlow<Stop> {
        let known = reached.len();
        let mut state_ix = 0;
        while let Some((state, route)) = reached.get_index(state_ix) {
            if state_ix >= known {
                self.count(0)?;
            }
            let successors = self.model.unlogged_steps(state, line.node);
            let route = route.clone();
            extend(reached, &route, successors);
            state_ix += 1;
        }
        Continue(())
    }

    /// The steps of both sides up to a difference, and the states of the implementation.
    fn retrace(&self, divergence: &Divergence) -> (Vec<PairedStep>, Vec<Box<[Word]>>) {
        let Some((pair_ix, last)) = &divergence.step else {
            return (Vec::new(), vec![self.implementation.start().words]);
        };
        let mut steps = Vec::new();
        let mut run = vec![last.after.clone()];
        let mut parent = Some((*pair_ix, last.trigger));
        let mut route = &divergence.route;
        while let Some((pair_ix, trigger)) = parent {
            let model = route.steps.iter().map(|step| self.model.describe(*step)).collect();
            steps.push(PairedStep { implementation: self.implementation.describe(trigger), model });
            let (pair, origin) = self.pairs.get_index(pair_ix).expect("pairs are never removed");
            run.push(pair.implementation.clone());
            (parent, route) = (origin.parent, &origin.routes[route.from]);
        }
        steps.reverse();
        run.reverse();
        run.dedup();
        (steps, run)
    }
}

fn extend(reached: &mut Reached, route: &Route, successors: Vec<Successor>) {
    for (trigger, state) in successors {
        let steps = route.steps.iter().copied().chain(trigger);
        reached.entry(state).or_insert_with(|| Route { from: route.from, steps: steps.collect() });
    }
}

fn send_line(side: &Model, message: u32) -> Json {
    event_line(side, side.ends(message).0, Event::Send, Some(Input::Message(message)))
}

fn event_line(side: &Model, node: usize, event: Event, input: Option<Input>) -> Json {
    let nodes = &side.names.nodes;
    let mut line = json!({ "node": nodes[node], "event": event.word() });
    let Some(input) = input else { return line };
    let key = match input {
        Input::Message(message) => {
            let (from, to) = side.ends(message);
            line["from"] = json!(nodes[from]);
            line["to"] = json!(nodes[to]);
            "message"
        }
        Input::Timer(_) => "timer",
        Input::Option { .. } => "choice",
    };
    let value = side.names.named(&side.input(input));
    line[key] = match &value {
        // The name stands alone, so that rules can ask for it.
        Value::Variant { name, payload: Payload::Fields(fields) } => {
            line["fields"] = fields.iter().map(|(field, value)| (field, value.to_json())).collect();
            json!(name)
        }
        Value::Variant { name, payload: Payload::Values(values) } => {
            line["fields"] = values.iter().map(Value::to_json).collect();
            json!(name)
        }
        _ => value.to_json(),
    };
    line
}
