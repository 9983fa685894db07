//! Decodes words into plain data.

use quorate_system::sort::Arrange;
use quorate_system::system::{Action, Cut, InFlight, NodeSnapshot, Snapshot, StepKind, Value, Word};

use super::nodes::{Life, NodeGraphs, NodeState, OpenChoice, Pace};
use super::rules::{Channel, Within, message_of, shown};
use super::steps::{GlobalStep, Move, Step, Steps, corrupted};
use super::words::Words;
use crate::behaviour::Kind;

/// The step behind the successor of `state` with this index, as plain data.
pub(super) fn action(steps: &Steps, state: &[Word], index: usize) -> Action {
    action_of_step(steps, state, steps.nth_step(state, index))
}

/// The model's own words for the message, timer or option of a step.
pub(super) fn label_of_step(steps: &Steps, state: &[Word], step: Step<'_>) -> Option<String> {
    let Step::OfNode(node, step) = step else { return None };
    let graphs = steps.graphs();
    let event = steps.event(node, &step, state[node])?;
    let input = graphs.input(&graphs.call(node, steps.words().state(node, state[node]), event))?;
    graphs.behaviour().declaring()?.captions(input).into_iter().find(|(other, _)| *other == node)?.1.label
}

pub(super) fn action_of_step(steps: &Steps, state: &[Word], step: Step<'_>) -> Action {
    let graphs = steps.graphs();
    let drift = |node: usize, ticks| Action::Drift { node: graphs.name(node).to_owned(), ticks };
    match step {
        Step::OfNode(node, step) => match step.within {
            None => action_of(steps.words(), node, state[node], step.kind, step.number),
            Some(within) => crash_within_step(steps, node, state[node], &step, within),
        },
        Step::Global(GlobalStep::Partition(split)) => Action::Partition { cut: cut(graphs, split) },
        Step::Global(GlobalStep::Heal) => Action::Heal,
        Step::Global(GlobalStep::Tick) => Action::Tick,
        Step::Global(GlobalStep::Gain(node)) => drift(node, 1),
        Step::Global(GlobalStep::Lose(node)) => drift(node, -1),
    }
}

/// The whole state, as plain data.
pub(super) fn snapshot(words: &Words, state: &[Word]) -> Snapshot {
    let graphs = words.graphs();
    let rules = words.rules();
    let mut network = Vec::new();
    for (node, &word) in state[..rules.node_count()].iter().enumerate() {
        let channel = |flight: &u32| Channel::of(*flight, |message| graphs.channel(node, message));
        for flights in words.inbox(node, word).chunk_by(|one, other| channel(one).commutes_with(channel(other))) {
            let shown = |flight: &u32| (in_flight(graphs, node, message_of(*flight)), rules.inbox().ticks(*flight));
            let start = network.len();
            network.extend(flights.iter().map(shown));
            // Their order in the inbox is that of their numbers.
            network[start..].arrange();
        }
    }
    if rules.has_channels() {
        // A stable sort preserves the send order within a channel.
        network.arrange_by(|(a, _), (b, _)| (&a.from, &a.to).cmp(&(&b.from, &b.to)));
    } else {
        network.arrange();
    }
    let (network, mut ticks): (Vec<_>, Vec<_>) = network.into_iter().unzip();
    if rules.environment().timing().is_none() {
        ticks.clear();
    }
    Snapshot {
        nodes: (0..rules.node_count()).map(|node| node_snapshot(words, node, state)).collect(),
        network,
        ticks,
        cut: cut(graphs, rules.layout().split_of(state)),
        history: value(graphs, Kind::History, words.history_of(state)),
        budgets: rules.layout().left(state),
    }
}

/// A step of a node in plain data, by its kind and its number.
fn action_of(words: &Words, node: usize, word: Word, kind: StepKind, number: u32) -> Action {
    let graphs = words.graphs();
    let node_state = words.state(node, word);
    let inbox = words.inbox(node, word);
    let name = graphs.name(node).to_owned();
    let place = number as usize;
    let subject = || in_flight(graphs, node, message_of(inbox[place]));
    match kind {
        StepKind::Restart => Action::Restart { node: name },
        StepKind::Resume => Action::Resume { node: name },
        StepKind::Crash => Action::Crash { node: name },
        StepKind::FailSave => Action::FailSave { node: name, choice: option(graphs, node_state, number).1 },
        StepKind::LoseSave if number == 0 => Action::LoseSave { node: name },
        StepKind::LoseSave => Action::LoseSaves { node: name, saves: number + 1 },
        StepKind::TearSave | StepKind::PowerFailure => {
            let storage = graphs.damages(node, node_state)[place].storage;
            Action::TearSave { node: name, storage: value(graphs, Kind::Storage, storage) }
        }
        StepKind::Pause => Action::Pause { node: name },
        StepKind::Timeout | StepKind::EarlyTimeout => Action::Timeout {
            node: name,
            timer: value(graphs, Kind::Timer, graphs.lists().timers(node_state)[place].timer),
        },
        StepKind::Choose => {
            let (key, choice) = option(graphs, node_state, number);
            Action::Choose { node: name, key, choice }
        }
        StepKind::Deliver => {
            let InFlight { from, to, message } = subject();
            Action::Deliver { from, to, message }
        }
        StepKind::Drop => {
            let InFlight { from, to, message } = subject();
            Action::Drop { from, to, message }
        }
        StepKind::Duplicate => {
            let InFlight { from, to, message } = subject();
            Action::Duplicate { from, to, message }
        }
        StepKind::Corrupt => {
            let (place, payload) = corrupted(number);
            let sent = message_of(inbox[place]);
            let InFlight { from, to, message } = in_flight(graphs, node, sent);
            let arrives = in_flight(graphs, node, graphs.corrupted(node, sent)[payload]).message;
            Action::Corrupt { from, to, message, arrives }
        }
        StepKind::Heal | StepKind::Tick | StepKind::Partition | StepKind::Drift => {
            unreachable!("not a step of a node")
        }
    }
}

/// A crash within a step, in plain data.
fn crash_within_step(steps: &Steps, node: usize, word: Word, step: &Move<'_>, within: Within) -> Action {
    let graphs = steps.graphs();
    let begun = action_of(steps.words(), node, word, within.kind, within.number);
    let event = steps.event(node, step, word).expect("a crash within a step is an event");
    let outcome = graphs.run(&graphs.call(node, steps.words().state(node, word), event));
    let before = steps.words().state(node, word).storage;
    let saved = outcome.at_crash.and_then(|at_crash| at_crash.storage).filter(|saved| Some(*saved) != before);
    let received = outcome.sent.iter().filter_map(|message| graphs.received(*message));
    let sent = received.map(|(to, sent)| InFlight {
        from: graphs.name(node).to_owned(),
        to: graphs.name(to).to_owned(),
        message: value(graphs, Kind::Message, sent.message),
    });
    let crash = match (step.kind, outcome.after.storage) {
        (StepKind::TearSave | StepKind::PowerFailure, Some(rest)) if within.place.is_some() => {
            Action::TearSave { node: graphs.name(node).to_owned(), storage: value(graphs, Kind::Storage, rest) }
        }
        (kind, _) => action_of(steps.words(), node, word, kind, step.number),
    };
    Action::CrashWithin {
        node: graphs.name(node).to_owned(),
        step: Box::new(begun),
        saved: saved.map(|saved| value(graphs, Kind::Storage, saved)),
        sent: sent.collect(),
        crash: Box::new(crash),
    }
}

fn cut(graphs: &NodeGraphs, split: Word) -> Cut {
    let splits = graphs.rules().splits();
    let name = |node: usize| graphs.name(node).to_owned();
    match splits.cut(split) {
        Some(links) => Cut::Links(links.iter().map(|(from, to)| (name(*from), name(*to))).collect()),
        None => Cut::Sides(splits.sides(split).into_iter().map(|side| side.into_iter().map(name).collect()).collect()),
    }
}

fn value(graphs: &NodeGraphs, kind: Kind, number: u32) -> Value {
    graphs.behaviour().value(kind, number).with_names(&|id| graphs.name_of(id))
}

/// The key and the value of an option, by its index among all options of the node.
fn option(graphs: &NodeGraphs, node: &NodeState, index: u32) -> (String, Value) {
    let (choice, place) = graphs.lists().option(node, index).expect("the option index is in range");
    (key(graphs, &choice), graphs.shown_options(choice.options)[place as usize].clone())
}

fn key(graphs: &NodeGraphs, choice: &OpenChoice) -> String {
    graphs.behaviour().data().key(choice.key).to_owned()
}

fn in_flight(graphs: &NodeGraphs, node: usize, message: u32) -> InFlight {
    let sent = graphs.message(node, message);
    let from = graphs.name(sent.from as usize);
    let to = graphs.name(node);
    InFlight { from: from.to_owned(), to: to.to_owned(), message: value(graphs, Kind::Message, sent.message) }
}

fn node_snapshot(words: &Words, node: usize, state_words: &[Word]) -> NodeSnapshot {
    let lists = words.graphs().lists();
    let graphs = words.graphs();
    let rules = words.rules();
    let state = words.state(node, state_words[node]);
    let timing = rules.environment().timing();
    let timers = lists.timers(state);
    let stored = |storage: Option<u32>| storage.map(|storage| value(graphs, Kind::Storage, storage));
    let (paused, pause_left) = match state.pace {
        Pace::Going | Pace::Resumed | Pace::Cut => (false, None),
        Pace::Paused { left } => (true, left),
    };
    let choice = |open: &OpenChoice| (key(graphs, open), graphs.shown_options(open.options).to_vec());
    let fallback = lists.loose_saves(state).first();
    NodeSnapshot {
        name: graphs.name(node).to_owned(),
        state: match state.life {
            Life::Up(state) => Some(value(graphs, Kind::State, state)),
            Life::Down | Life::DownAfter(_) => None,
            Life::Failed(how) => Some(Value::Text(lists.failure(how).to_owned())),
        },
        paused,
        pause_left,
        fallback: fallback.map(|before| stored(*before).unwrap_or(Value::None)),
        storage: stored(state.storage),
        timers: timers.iter().map(|set| value(graphs, Kind::Timer, set.timer)).collect(),
        ticks: timers.iter().filter(|_| timing.is_some()).map(|set| (set.span.earliest, set.span.latest)).collect(),
        clock: rules.layout().clock(node).zip(timing).map(|(at, timing)| shown(timing.clocks, state_words[at])),
        choices: lists.choices(state).iter().map(choice).collect(),
    }
}
