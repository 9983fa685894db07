//! Every clause of a printed cause is true. The clauses are read from the text, and checked without the code that wrote
//! them, on protocols that are drawn from seeds.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::NoOpDelivery;
use quorate::system::Value;
use quorate_core::cluster::Instance;
use quorate_core::system::{Action, Explain, InFlight, PropertyKind, PropertySet, Successors, Word};
use quorate_core::trace::{Labels, Trace, Written, steps};
use quorate_test_support::effort::{first_seed, multiple};
use serde_json::Value as Json;

use super::Project;
use crate::dice::{CATALOGUE, draw};

type State = Box<[Word]>;

/// A system, and its states along the actions of a trace, as far as it allows them.
struct Followed {
    system: Box<dyn Explain>,
    states: Vec<State>,
    indices: Vec<usize>,
    property: PropertySet,
}

impl Followed {
    fn new(trace: &Trace, change: impl Fn(&mut Instance)) -> Self {
        let mut instance = trace.instance.clone();
        change(&mut instance);
        let system = CATALOGUE[0].build(&instance).unwrap();
        let property = PropertySet::of(4, |ix| system.properties()[ix].name == trace.property);
        let mut run = Self { states: system.initial(), indices: Vec::new(), system, property };
        for step in &trace.steps {
            let mut moves = run.moves(run.last());
            let Some(index) = moves.iter().position(|(action, ..)| *action == step.action.to_string()) else { break };
            run.states.push(moves.swap_remove(index).1);
            run.indices.push(index);
        }
        run
    }

    fn last(&self) -> &State {
        self.states.last().unwrap()
    }

    /// Each action, its target, and whether a run cannot end before it.
    fn moves(&self, state: &State) -> Vec<(String, State, bool)> {
        let mut successors = Successors::default();
        self.system.successors(state, &mut successors);
        let moves = successors.iter().enumerate().map(|(index, successor)| {
            let mut next = state.clone();
            successor.apply(&mut next);
            (
                self.system.action(state, index).written().to_string(),
                next,
                !successor.kind.is_fault() && !successor.optional,
            )
        });
        moves.collect()
    }

    /// Whether the run cannot end before this action.
    fn owes(&self, action: &str) -> bool {
        self.moves(self.last()).iter().any(|(other, _, is_owed)| other == action && *is_owed)
    }

    /// Whether this action changes a level, or leads to a state from which a level still changes.
    fn progresses_by(&self, action: &str) -> bool {
        self.moves(self.last()).iter().any(|(other, next, _)| {
            other == action && (self.levels(next) != self.levels(self.last()) || !self.is_deadlock(next))
        })
    }

    fn levels(&self, state: &State) -> Vec<Option<Value>> {
        Vec::from_iter(self.system.snapshot(state).nodes.into_iter().map(|node| node.state))
    }

    fn may_end(&self, state: &State) -> bool {
        self.moves(state).iter().all(|(.., is_owed)| !is_owed)
    }

    /// Whether no level changes any more, unless a fault happens. Timers may still fire, and messages be ignored.
    fn is_deadlock(&self, state: &State) -> bool {
        let mut reached = BTreeSet::from([state.clone()]);
        let mut unvisited = vec![state.clone()];

        while let Some(here) = unvisited.pop() {
            if self.levels(&here) != self.levels(state) {
                return false;
            }
            let owed = self.moves(&here).into_iter().filter(|(.., is_owed)| *is_owed);
            unvisited.extend(owed.map(|(_, next, _)| next).filter(|next| reached.insert(next.clone())));
        }
        true
    }

    fn finds(&self, state: &State) -> bool {
        !self.system.findings(state, self.property).is_empty()
    }

    /// Whether the whole trace is a counterexample here. Levels only grow between faults, so no run has a loop.
    fn is_violated(&self, trace: &Trace) -> bool {
        self.indices.len() == trace.steps.len()
            && match trace.kind {
                PropertyKind::Always => self.finds(self.last()),
                PropertyKind::NoDeadlock => self.finds(self.last()) && self.is_deadlock(self.last()),
                _ => self.states.iter().all(|state| self.finds(state)) && self.ends_fairly(trace),
            }
    }

    fn ends_fairly(&self, trace: &Trace) -> bool {
        let Some(quorate_core::trace::Ending::Stop { fairness, .. }) = trace.ending else { panic!("a loop") };
        let mut successors = Successors::default();
        self.system.successors(self.last(), &mut successors);
        successors.iter().all(|one| one.optional || fairness.of_kind(one.kind) == quorate::system::Level::Nothing)
    }

    /// Whether some run from `state` has no violation.
    fn escapes(&self, state: &State, kind: PropertyKind, seen: &mut BTreeSet<State>) -> bool {
        let is_hit = self.finds(state) && (kind == PropertyKind::Always || self.is_deadlock(state));
        !is_hit
            && seen.insert(state.clone())
            && (self.may_end(state) || self.moves(state).iter().any(|(_, next, _)| self.escapes(next, kind, seen)))
    }

    /// The number of states from the start that are the same in both runs.
    fn same_states(&self, other: &Self) -> usize {
        let pairs = self.states.iter().zip(&other.states);
        pairs.take_while(|(here, there)| self.system.snapshot(here) == other.system.snapshot(there)).count()
    }

    fn effects(&self, step: usize, instance: &Instance) -> Vec<String> {
        let (states, indices) = (self.states[step - 1..=step].to_vec(), vec![self.indices[step - 1]]);
        let snapshots: Vec<_> = states.iter().map(|state| self.system.snapshot(state)).collect();
        let path = quorate_core::engine::Path { states, steps: indices, ending: Default::default() };
        Labels::default().effects(&steps(&*self.system, &path, &snapshots, instance)[0])
    }
}

/// The kind of a clause, and whether it is true.
fn verify(clause: &str, trace: &Trace) -> (&'static str, bool) {
    let (actual, correct) = (Followed::new(trace, |_| {}), Followed::new(trace, |one| one.deviations.clear()));
    // An action writes a timer of type `()` as `none`.
    let written = clause.replace(": timer`", ": none`");
    let quoted: Vec<&str> = written.split('`').skip(1).step_by(2).collect();
    let number = |text: &str| text.split([' ', ',']).next().unwrap().parse::<usize>().unwrap();
    let step = clause.split_once(" step ").filter(|(_, rest)| !rest.starts_with("of")).map(|(_, rest)| number(rest));
    let (has, same) = (|words: &str| clause.contains(words), actual.same_states(&correct));
    if has("the protocol itself allows") {
        ("plain", trace.instance.deviations.is_empty() && trace.steps.iter().all(|one| !one.action.kind().is_fault()))
    } else if has("is still in flight") {
        ("late", is_late(clause, quoted[0], step.unwrap(), trace, &actual))
    } else if has("unavoidable") {
        let real = Followed::new(trace, |one| one.environment.no_op = NoOpDelivery::Consume);
        ("unavoidable", !real.escapes(&real.states[step.unwrap_or(0)], trace.kind, &mut BTreeSet::new()))
    } else if has("the protocol without the deviation has") {
        ("also violated", correct.is_violated(trace))
    } else if has("without it the run does not violate") {
        ("not violated", !correct.is_violated(trace) && correct.indices.len() == trace.steps.len())
    } else if has("changes the initial state") {
        ("start", same == 0)
    } else if has("ends the run") {
        // A deadlock may keep an idle step, which makes progress only without the deviation.
        let is_idle_only_here = trace.kind == PropertyKind::NoDeadlock && correct.progresses_by(quoted[0]);
        let continues = correct.owes(quoted[0]) && (!actual.owes(quoted[0]) || is_idle_only_here);
        ("continues", correct.indices.len() == trace.steps.len() && continues && !correct.is_violated(trace))
    } else if has(", where ") {
        let step = step.unwrap();
        let (kind, is_true) = verify_difference(clause, &quoted, step, trace, [&actual, &correct]);
        (kind, is_true && (same == step || has("first shows") && same <= step))
    } else {
        let is_there = |fault: &str| {
            let (what, step) = fault.split_once(" at step ").unwrap_or_else(|| panic!("unknown clause: {clause}"));
            match &trace.steps[number(step) - 1].action {
                Action::Crash { node } => what == format!("{node} crashes"),
                Action::LoseSave { node } => what == format!("{node} crashes and loses saved data"),
                Action::Drop { to, message, .. } => what == format!("`{message}` to {to} is lost"),
                Action::Duplicate { to, message, .. } => what == format!("`{message}` to {to} is duplicated"),
                _ => false,
            }
        };
        ("faults", clause.split(", ").all(is_there))
    }
}

/// Whether a message is in flight at the end, and the run has no violation if it arrives before `step`. A later step that is
/// then disabled gives way to that of a new message between the same nodes, or is left out.
fn is_late(clause: &str, message: &str, step: usize, trace: &Trace, run: &Followed) -> bool {
    let subject = |one: &InFlight| format!("{} -> {}: {}", one.from, one.to, one.message);
    let is_named = |one: &&InFlight| clause.starts_with(&format!("`{message}` from {} to {} is", one.from, one.to));
    let network = run.system.snapshot(run.last()).network;
    let Some(late) = network.iter().filter(is_named).find(|one| one.message.to_string() == message) else {
        return false;
    };

    let sent = trace.start.network.iter().chain(trace.steps.iter().flat_map(|step| &step.sent));
    let known = Vec::from_iter(sent.map(subject));
    let is_new = |action: &str| action.contains(" -> ") && !known.iter().any(|one| action.ends_with(one));
    let arrival = format!("deliver {}", subject(late));

    let mut state = run.states[step - 1].clone();
    for wanted in [arrival.clone()].into_iter().chain(trace.steps[step - 1..].iter().map(|one| one.action.to_string()))
    {
        let mut moves = run.moves(&state);
        moves.retain(|(other, ..)| {
            *other == wanted || is_new(other) && other.split(": ").next() == wanted.split(": ").next()
        });
        match moves.into_iter().min_by_key(|(other, ..)| (*other != wanted, other.clone())) {
            Some((_, next, _)) if run.finds(&next) => return false,
            Some((_, next, _)) => state = next,
            None if wanted == arrival => return false,
            None => {}
        }
    }
    trace.steps.iter().all(|one| one.action.to_string() != arrival)
}

fn verify_difference(
    clause: &str,
    quoted: &[&str],
    step: usize,
    trace: &Trace,
    [actual, correct]: [&Followed; 2],
) -> (&'static str, bool) {
    let is_disabled = correct.indices.len() == step - 1;
    if clause.contains("does not allow") {
        return ("disabled", is_disabled && trace.steps[step - 1].action.to_string() == quoted[0]);
    } else if clause.contains("ignores") {
        let real = Followed::new(trace, |one| {
            (one.deviations, one.environment.assume, one.environment.no_op) = (vec![], vec![], NoOpDelivery::Consume);
        });
        let nodes = |at: usize| real.states.get(at).map(|state| real.system.snapshot(state).nodes);
        // A further copy that is ignored is no step.
        let is_copy = trace.instance.environment.keeps_delivered() && real.indices.len() == step - 1;
        return ("ignores", is_disabled && (is_copy || nodes(step - 1) == nodes(step)));
    }
    let [here, there] = [actual, correct].map(|run| run.effects(step, &trace.instance));
    let only = |these: &[String], those: &[String], effect: &str| {
        these.iter().any(|one| one == effect) && those.iter().all(|one| one != effect)
    };
    let said = clause.split_once(", where ").unwrap().1.replace('`', "");
    if let Some(missing) = said.strip_prefix("the protocol without the deviation also ") {
        return ("also does", only(&there, &here, missing));
    }
    let node = format!("{} ", trace.steps[step - 1].action.place().unwrap());
    match said.strip_prefix(&node).and_then(|said| said.split_once(" and the protocol without the deviation ")) {
        Some((extra, "does not")) => ("does not do", only(&here, &there, extra)),
        Some((extra, missing)) => ("instead", only(&there, &here, missing) && only(&here, &there, extra)),
        None => ("differs", said.ends_with(" differently") && here == there),
    }
}

/// The properties about the sum of the levels. An earlier message seldom keeps that low.
const OF_SUM: &[&str] = &["stays-low", "stays-low", "ends-high", "gets-high"];
/// An earlier message can let a node catch up.
const OF_DIFFERENCE: &[&str] = &["stays-close"];

const ENVIRONMENTS: [&str; 10] = [
    "",
    "--network duplicating",
    "--network fifo",
    "--no-op consume",
    "--crashes 1",
    "--crashes 1 --lost-saves 1",
    "--loss 1",
    "--assume skips-two",
    "--fairness {timers=\"none\"}",
    "--timing {mode=\"timed\",delay=1}",
];

/// Verifies the cause of each seed's violation. Returns how often each kind of clause has occurred.
fn assert_true_causes(
    name: &str,
    properties: &[&str],
    seeds: impl IntoIterator<Item = usize>,
) -> BTreeMap<&'static str, usize> {
    let project = Project::new(name);
    project.write("quorate.toml", "specs = []\n");
    let mut seen = BTreeMap::new();
    let mut wrong = Vec::new();

    for seed in seeds {
        let command = command(seed, properties, ENVIRONMENTS[seed % ENVIRONMENTS.len()]);
        let args: Vec<&str> = command.split_whitespace().chain(["--output=github", "--output=json=a.json"]).collect();
        let ran = project.run_of(CATALOGUE, &args);
        assert!([0, 1, 3].contains(&ran.exit.code()), "{command}\n{}{}", ran.out, ran.err);
        let Some((_, cause)) = ran.out.split_once("Cause: ") else { continue };

        let trace: &Json = &project.json("a.json")["checks"][0]["properties"][0]["trace"];
        let trace = Trace::parse(&trace.to_string(), "a.json").unwrap();
        for clause in cause.split_once(".%0A").unwrap().0.split("; ") {
            let (kind, is_true) = if clause.starts_with("the violation also occurs without") {
                ("needless", is_violated_without_faults(&project, seed, properties))
            } else {
                verify(clause, &trace)
            };
            *seen.entry(kind).or_default() += 1;
            wrong.extend((!is_true).then(|| format!("{command}: {clause}")));
        }
    }

    assert!(wrong.is_empty(), "{} clauses are false:\n{}", wrong.len(), wrong.join("\n"));
    seen
}

/// Each of the environments that has faults is the first one with these faults added.
fn is_violated_without_faults(project: &Project, seed: usize, properties: &[&str]) -> bool {
    let command = command(seed, properties, ENVIRONMENTS[0]);
    project.run_of(CATALOGUE, &Vec::from_iter(command.split_whitespace())).exit.code() == 1
}

fn command(seed: usize, properties: &[&str], environment: &str) -> String {
    let deviation = ["", "rules", "rules", "rules", "start", "judge", "hurry"][draw((seed, "deviation"), 7)];
    let deviation = if deviation.is_empty() { String::new() } else { format!("--deviation {deviation}") };
    let property = properties[draw((seed, "property"), properties.len())];
    format!("check dice -p seed={seed} {deviation} {environment} --property {property} --threads 1")
}

/// In both deadlocks a timer still fires, with or without the deviation.
#[test]
fn a_deviation_in_the_condition_is_not_said_to_end_the_run() {
    let seen = assert_true_causes("causes-idle", OF_SUM, [114_226, 129_156]);
    assert_eq!(seen.get("not violated"), Some(&2), "{seen:?}");
}

#[test]
fn a_message_that_is_called_late_prevents_the_violation() {
    let seeds = (first_seed() as usize % 900_000..).take(200 * multiple() as usize);
    let seen = assert_true_causes("causes-late", OF_DIFFERENCE, seeds);
    assert!(seen.get("late").is_some_and(|count| *count >= 3), "{seen:?}");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn every_clause_of_a_cause_is_true() {
        let seeds = (first_seed() as usize % 900_000..).take(800 * multiple() as usize);
        let seen = assert_true_causes("causes", OF_SUM, seeds);
        assert!(seen.len() >= 12, "some kinds of clause never occur: {seen:?}");
    }
}
