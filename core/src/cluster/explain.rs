//! Decodes words into plain data.

use super::any::AnyCluster;
use super::clock::shown;
use super::faults::FAILED_SAVE;
use super::inbox::message_of;
use super::missed::Missed;
use super::moves::{Move, Within, corrupted};
use super::node::{Life, NodeState, Pace};
use super::transitions::{Taken, Turn};
use crate::behaviour::Kind;
use crate::sort::Arrange;
use crate::system::{
    Action, ActionKind, CutLinks, Evidence, Explain, Future, InFlight, Linearization, NodeSnapshot, ObservableCard,
    Snapshot, Value, Word,
};

impl Explain for AnyCluster {
    fn action(&self, state: &[Word], index: usize) -> Action {
        let (node, step) = match self.nth_step(state, index) {
            Taken::ByNode(node, step) => (node, step),
            Taken::ByWorld(Turn::Partition(split)) => return Action::Partition { sides: self.sides(split) },
            Taken::ByWorld(Turn::Heal) => return Action::Heal,
            Taken::ByWorld(Turn::Tick) => return Action::Tick,
            Taken::ByWorld(Turn::Gain(node)) => return Action::Drift { node: self.name(node).to_owned(), ticks: 1 },
            Taken::ByWorld(Turn::Lose(node)) => return Action::Drift { node: self.name(node).to_owned(), ticks: -1 },
        };
        match step.within {
            None => self.action_of(node, state[node], step.kind, step.number),
            Some(within) => self.crash_within_step(node, state[node], &step, within),
        }
    }

    fn snapshot(&self, state: &[Word]) -> Snapshot {
        let mut network = Vec::new();
        for (node, tables) in self.nodes.iter().enumerate() {
            let flights = tables.inbox(state[node]).iter();
            network
                .extend(flights.map(|flight| (self.in_flight(node, message_of(*flight)), self.rules.ticks(*flight))));
        }
        if self.has_channels() {
            // A stable sort preserves the send order within a channel.
            network.arrange_by(|(a, _), (b, _)| (&a.from, &a.to).cmp(&(&b.from, &b.to)));
        } else {
            network.arrange();
        }
        let (network, mut ticks): (Vec<_>, Vec<_>) = network.into_iter().unzip();
        if self.environment.timing().is_none() {
            ticks.clear();
        }
        Snapshot {
            nodes: (0..self.layout.node_count).map(|node| self.node_snapshot(node, state)).collect(),
            network,
            ticks,
            sides: self.sides(self.layout.split_of(state)),
            history: self.value(Kind::History, self.history_of(state)),
            budgets: self.layout.left(state),
        }
    }

    fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence> {
        Some(self.look(state, property)?.with_names(|id| self.name_of(id)))
    }

    fn step_evidence(&self, before: &[Word], after: &[Word], property: usize) -> Option<Evidence> {
        let found = self.evidence_of_step(before, after, property)?;
        Some(found.with_names(|id| self.name_of(id)))
    }

    fn future(&self) -> Option<Box<dyn Future + '_>> {
        Some(Box::new(Missed::of(self)?))
    }

    fn linearization(&self, state: &[Word]) -> Option<Linearization> {
        self.behaviour.linearization(self.history_of(state))
    }

    fn labeller(&self) -> Option<Box<dyn crate::system::Labeller + '_>> {
        Some(self.behaviour.labeller())
    }

    fn observables(&self) -> &[ObservableCard] {
        &self.measures.cards
    }

    fn measured(&self, state: &[Word], index: usize, observable: usize) -> f64 {
        if !self.measures.of_steps[observable] {
            return 0.0;
        }
        let Taken::ByNode(node, step) = self.nth_step(state, index) else { return 0.0 };
        let Some(event) = self.event(node, &step, state[node]) else { return 0.0 };
        let node_state = self.nodes[node].state_number(state[node]);
        self.measures.of_step(observable, node, node_state, event.code(), || {
            let call = self.call(node, self.nodes[node].states.get(node_state), event);
            let outcome = self.run(&call);
            let steps = self.step_views(&call, &outcome);
            steps.iter().map(|step| self.behaviour.measure_step(observable, step)).sum()
        })
    }

    fn measured_at_end(&self, state: &[Word], observable: usize) -> f64 {
        self.behaviour.measure_end(observable, &self.world(state))
    }
}

impl AnyCluster {
    /// A step of a node in plain data, by its kind and its number.
    fn action_of(&self, node: usize, word: Word, kind: ActionKind, number: u32) -> Action {
        let tables = &self.nodes[node];
        let (node_state, inbox) = (tables.state(word), tables.inbox(word));
        let (name, place) = (self.name(node).to_owned(), number as usize);
        let subject = || self.in_flight(node, message_of(inbox[place]));
        match kind {
            ActionKind::Restart => Action::Restart { node: name },
            ActionKind::Resume => Action::Resume { node: name },
            ActionKind::Crash => Action::Crash { node: name },
            ActionKind::LoseSave if number >= FAILED_SAVE => {
                let (_, choice) = self.option(node_state, number - FAILED_SAVE);
                Action::Choose { node: name, key: Action::FAILED_SAVE_KEY.to_owned(), choice }
            }
            ActionKind::LoseSave if number == 0 => Action::LoseSave { node: name },
            ActionKind::LoseSave => Action::LoseSaves { node: name, saves: number + 1 },
            ActionKind::TearSave => {
                Action::TearSave { node: name, storage: self.value(Kind::Storage, self.torn(node_state)[place]) }
            }
            ActionKind::Pause => Action::Pause { node: name },
            ActionKind::Timeout => Action::Timeout {
                node: name,
                timer: self.value(Kind::Timer, self.lists.timers(node_state)[place].timer),
            },
            ActionKind::Choose => {
                let (key, choice) = self.option(node_state, number);
                Action::Choose { node: name, key: key.to_owned(), choice }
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
                let InFlight { from, to, message } = self.in_flight(node, sent);
                let arrives = self.in_flight(node, self.corrupted(node, sent)[payload]).message;
                Action::Corrupt { from, to, message, arrives }
            }
            ActionKind::Heal | ActionKind::Tick | ActionKind::Partition | ActionKind::Drift => {
                unreachable!("not a step of a node")
            }
        }
    }

    /// A crash within a step, in plain data.
    fn crash_within_step(&self, node: usize, word: Word, step: &Move<'_>, within: Within) -> Action {
        let tables = &self.nodes[node];
        let begun = self.action_of(node, word, within.kind, within.number);
        let event = self.event(node, step, word).expect("a crash within a step is an event");
        let outcome = self.run(&self.call(node, tables.state(word), event));
        let before = tables.state(word).storage;
        let saved = outcome.at_crash.and_then(|at_crash| at_crash.storage).filter(|saved| Some(*saved) != before);
        let received = outcome.sent.iter().filter_map(|message| self.received(*message));
        let sent = received.map(|(to, sent)| InFlight {
            from: self.name(node).to_owned(),
            to: self.name(to).to_owned(),
            message: self.value(Kind::Message, sent.message),
        });
        let crash = match (step.kind, outcome.after.storage) {
            (ActionKind::TearSave, Some(rest)) if within.place != Within::AT_ONCE => {
                Action::TearSave { node: self.name(node).to_owned(), storage: self.value(Kind::Storage, rest) }
            }
            (kind, _) => self.action_of(node, word, kind, step.number),
        };
        Action::CrashWithin {
            node: self.name(node).to_owned(),
            step: Box::new(begun),
            saved: saved.map(|saved| self.value(Kind::Storage, saved)),
            sent: sent.collect(),
            crash: Box::new(crash),
        }
    }

    pub(super) fn name_of(&self, id: usize) -> Option<String> {
        self.members().get(id).map(|member| member.name.clone())
    }

    fn sides(&self, split: Word) -> Vec<Vec<String>> {
        if let Some(cut) = self.splits.cut(split) {
            return cut.iter().map(|(from, to)| CutLinks::entry(self.name(*from), self.name(*to))).collect();
        }
        let names = |side: Vec<usize>| side.into_iter().map(|node| self.name(node).to_owned()).collect();
        self.splits.sides(split).into_iter().map(names).collect()
    }

    fn value(&self, kind: Kind, number: u32) -> Value {
        self.behaviour.value(kind, number).with_names(&|id| self.name_of(id))
    }

    /// The key and the value of an option, by its index among all options of the node.
    fn option(&self, node: &NodeState, index: u32) -> (&str, Value) {
        let (choice, place) = self.lists.option(node, index).expect("the option index is in range");
        (self.behaviour.data().key(choice.key), self.options(choice.options).swap_remove(place as usize))
    }

    /// The options of an open choice.
    fn options(&self, number: u32) -> Vec<Value> {
        match self.value(Kind::Options, number) {
            Value::Seq(options) => options,
            other => vec![other],
        }
    }

    fn shown_clock(&self, word: Word) -> Word {
        self.environment.timing().map_or(word, |timing| shown(timing.clocks, word))
    }

    fn in_flight(&self, node: usize, message: u32) -> InFlight {
        let sent = self.nodes[node].messages.get(message);
        let (from, to) = (self.name(sent.from as usize), self.name(node));
        InFlight { from: from.to_owned(), to: to.to_owned(), message: self.value(Kind::Message, sent.message) }
    }

    fn node_snapshot(&self, node: usize, state_words: &[Word]) -> NodeSnapshot {
        let state = self.nodes[node].state(state_words[node]);
        let (timed, timers) = (self.environment.timing().is_some(), self.lists.timers(state));
        let stored = |storage: Option<u32>| storage.map(|storage| self.value(Kind::Storage, storage));
        let (paused, pause_left) = match state.pace {
            Pace::Going | Pace::Resumed => (false, None),
            Pace::Paused { left } => (true, left),
        };
        let choices = self.lists.choices(state).iter();
        let fallback = self.lists.loose_saves(state).first().filter(|_| !self.targets.has_power_failures);
        NodeSnapshot {
            name: self.name(node).to_owned(),
            state: match state.life {
                Life::Up(state) => Some(self.value(Kind::State, state)),
                Life::Down => None,
                Life::Failed(how) => Some(Value::Text(self.lists.failure(how).to_owned())),
            },
            paused,
            pause_left,
            fallback: fallback.map(|before| stored(*before).unwrap_or(Value::None)),
            storage: stored(state.storage),
            timers: timers.iter().map(|set| self.value(Kind::Timer, set.timer)).collect(),
            ticks: timers.iter().filter(|_| timed).map(|set| (set.span.earliest, set.span.latest)).collect(),
            clock: self.layout.clock(node).map(|position| self.shown_clock(state_words[position])),
            choices: choices
                .map(|open| (self.behaviour.data().key(open.key).to_owned(), self.options(open.options)))
                .collect(),
        }
    }
}
