//! Decodes words into plain data.

use super::nodes::{Life, NodeGraphs, NodeState, OpenChoice, Pace};
use super::rules::{FAILED_SAVE, Within, message_of, shown};
use super::steps::{GlobalStep, Move, Step, Steps, corrupted};
use super::words::Words;
use crate::behaviour::Kind;
use crate::sort::Arrange;
use crate::system::{Action, ActionKind, CutLinks, InFlight, NodeSnapshot, Snapshot, Value, Word};

/// See [`Explain::action`](crate::system::Explain::action).
pub(super) fn action(steps: &Steps, state: &[Word], index: usize) -> Action {
    let graphs = steps.graphs();
    let drift = |node: usize, ticks| Action::Drift { node: graphs.name(node).to_owned(), ticks };
    match steps.nth_step(state, index) {
        Step::OfNode(node, step) => match step.within {
            None => action_of(steps.words(), node, state[node], step.kind, step.number),
            Some(within) => crash_within_step(steps, node, state[node], &step, within),
        },
        Step::Global(GlobalStep::Partition(split)) => Action::Partition { sides: named_sides(graphs, split) },
        Step::Global(GlobalStep::Heal) => Action::Heal,
        Step::Global(GlobalStep::Tick) => Action::Tick,
        Step::Global(GlobalStep::Gain(node)) => drift(node, 1),
        Step::Global(GlobalStep::Lose(node)) => drift(node, -1),
    }
}

/// The whole state, as plain data.
pub(super) fn snapshot(words: &Words, state: &[Word]) -> Snapshot {
    let (graphs, rules) = (words.graphs(), words.rules());
    let mut network = Vec::new();
    for (node, &word) in state[..rules.node_count()].iter().enumerate() {
        let flights = words.inbox(node, word).iter();
        network
            .extend(flights.map(|flight| (in_flight(graphs, node, message_of(*flight)), rules.inbox().ticks(*flight))));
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
        sides: named_sides(graphs, rules.layout().split_of(state)),
        history: value(graphs, Kind::History, words.history_of(state)),
        budgets: rules.layout().left(state),
    }
}

/// A step of a node in plain data, by its kind and its number.
fn action_of(words: &Words, node: usize, word: Word, kind: ActionKind, number: u32) -> Action {
    let graphs = words.graphs();
    let (node_state, inbox) = (words.state(node, word), words.inbox(node, word));
    let (name, place) = (graphs.name(node).to_owned(), number as usize);
    let subject = || in_flight(graphs, node, message_of(inbox[place]));
    match kind {
        ActionKind::Restart => Action::Restart { node: name },
        ActionKind::Resume => Action::Resume { node: name },
        ActionKind::Crash => Action::Crash { node: name },
        ActionKind::LoseSave if number >= FAILED_SAVE => {
            let (_, choice) = option(graphs, node_state, number - FAILED_SAVE);
            Action::Choose { node: name, key: Action::FAILED_SAVE_KEY.to_owned(), choice }
        }
        ActionKind::LoseSave if number == 0 => Action::LoseSave { node: name },
        ActionKind::LoseSave => Action::LoseSaves { node: name, saves: number + 1 },
        ActionKind::TearSave => {
            Action::TearSave { node: name, storage: value(graphs, Kind::Storage, graphs.torn(node_state)[place]) }
        }
        ActionKind::Pause => Action::Pause { node: name },
        ActionKind::Timeout => Action::Timeout {
            node: name,
            timer: value(graphs, Kind::Timer, graphs.lists().timers(node_state)[place].timer),
        },
        ActionKind::Choose => {
            let (key, choice) = option(graphs, node_state, number);
            Action::Choose { node: name, key, choice }
        }
        ActionKind::Deliver => {
            let InFlight { from, to, message } = subject();
            Action::Deliver { from, to, message }
        }
        ActionKind::Drop => {
            let InFlight { from, to, message } = subject();
            Action::Drop { from, to, message }
        }
        ActionKind::Duplicate => {
            let InFlight { from, to, message } = subject();
            Action::Duplicate { from, to, message }
        }
        ActionKind::Corrupt => {
            let (place, payload) = corrupted(number);
            let sent = message_of(inbox[place]);
            let InFlight { from, to, message } = in_flight(graphs, node, sent);
            let arrives = in_flight(graphs, node, graphs.corrupted(node, sent)[payload]).message;
            Action::Corrupt { from, to, message, arrives }
        }
        ActionKind::Heal | ActionKind::Tick | ActionKind::Partition | ActionKind::Drift => {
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
        (ActionKind::TearSave, Some(rest)) if within.place != Within::AT_ONCE => {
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

fn named_sides(graphs: &NodeGraphs, split: Word) -> Vec<Vec<String>> {
    if let Some(cut) = graphs.rules().splits().cut(split) {
        return cut.iter().map(|(from, to)| CutLinks::entry(graphs.name(*from), graphs.name(*to))).collect();
    }
    let names = |side: Vec<usize>| side.into_iter().map(|node| graphs.name(node).to_owned()).collect();
    graphs.rules().splits().sides(split).into_iter().map(names).collect()
}

fn value(graphs: &NodeGraphs, kind: Kind, number: u32) -> Value {
    graphs.behaviour().value(kind, number).with_names(&|id| graphs.name_of(id))
}

/// The key and the value of an option, by its index among all options of the node.
fn option(graphs: &NodeGraphs, node: &NodeState, index: u32) -> (String, Value) {
    let (choice, place) = graphs.lists().option(node, index).expect("the option index is in range");
    (key(graphs, &choice), options_of(graphs, choice.options).swap_remove(place as usize))
}

fn key(graphs: &NodeGraphs, choice: &OpenChoice) -> String {
    graphs.behaviour().data().key(choice.key).to_owned()
}

/// The options of an open choice.
fn options_of(graphs: &NodeGraphs, number: u32) -> Vec<Value> {
    match value(graphs, Kind::Options, number) {
        Value::Seq(options) => options,
        other => vec![other],
    }
}

fn in_flight(graphs: &NodeGraphs, node: usize, message: u32) -> InFlight {
    let sent = graphs.message(node, message);
    let (from, to) = (graphs.name(sent.from as usize), graphs.name(node));
    InFlight { from: from.to_owned(), to: to.to_owned(), message: value(graphs, Kind::Message, sent.message) }
}

fn node_snapshot(words: &Words, node: usize, state_words: &[Word]) -> NodeSnapshot {
    let (lists, graphs, rules) = (words.graphs().lists(), words.graphs(), words.rules());
    let state = words.state(node, state_words[node]);
    let (timing, timers) = (rules.environment().timing(), lists.timers(state));
    let stored = |storage: Option<u32>| storage.map(|storage| value(graphs, Kind::Storage, storage));
    let (paused, pause_left) = match state.pace {
        Pace::Going | Pace::Resumed => (false, None),
        Pace::Paused { left } => (true, left),
    };
    let choice = |open: &OpenChoice| (key(graphs, open), options_of(graphs, open.options));
    let fallback = lists.loose_saves(state).first().filter(|_| !rules.targets().has_power_failures);
    NodeSnapshot {
        name: graphs.name(node).to_owned(),
        state: match state.life {
            Life::Up(state) => Some(value(graphs, Kind::State, state)),
            Life::Down => None,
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
