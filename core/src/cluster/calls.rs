//! Running a handler: the only place where protocol code makes a step.

use smallvec::SmallVec;

use super::any::AnyCluster;
use super::clock::{Passing, Span};
use super::event::Event;
use super::node::{Choices, Life, Lists, NodeState, OpenChoice, Pace, SetTimer, Timers, choose, set_timer};
use crate::behaviour::{Command, Input, Kind, NodeView, Reaction, Reason, StepView};
use crate::running;

/// Everything that a handler is called with.
#[derive(Clone, Copy, Debug)]
pub(super) struct Call {
    pub(super) node: usize,
    pub(super) before: NodeState,
    pub(super) event: Event,
    /// The message, if the event is a delivery.
    pub(super) message: Option<u32>,
}

/// What a step of a node did.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Outcome {
    pub(super) after: NodeState,
    /// The messages in the order in which they were sent.
    pub(super) sent: Vec<u32>,
    pub(super) facts: Option<u32>,
    /// The node when it crashed, if that was before the end of the step.
    pub(super) at_crash: Option<NodeView>,
}

/// The result of a handler, before its commands are applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Act {
    pub(super) after: NodeState,
    pub(super) commands: Vec<Command>,
}

impl AnyCluster {
    /// The call for an event of a node.
    pub(super) fn call(&self, node: usize, before: &NodeState, event: Event) -> Call {
        let message = match self.begun(node, event) {
            Event::Deliver(message) => Some(self.nodes[node].messages.get(message).message),
            Event::Start
            | Event::Crash
            | Event::LoseSave(_)
            | Event::TearSave(_)
            | Event::Interrupted(_)
            | Event::Restart
            | Event::Pause
            | Event::Resume
            | Event::Tick(_)
            | Event::Timeout(_)
            | Event::Choose(_) => None,
        };
        Call { node, before: *before, event, message }
    }

    /// The event that begins a step, whether a crash interrupts it or not.
    pub(super) fn begun(&self, node: usize, event: Event) -> Event {
        self.crash_within(node, event).map_or(event, |(begun, _)| begun)
    }

    /// The event whose step is interrupted, and the place of the crash among those that may come within it.
    fn crash_within(&self, node: usize, event: Event) -> Option<(Event, u32)> {
        let Event::Interrupted(number) = event else { return None };
        let (place, code) = self.nodes[node].interrupted.get(number);
        Some((Event::from_code(code).expect("only events have numbers"), place))
    }

    /// Runs the handler twice, because one that reads a clock or iterates over a hash map would silently corrupt
    /// verdicts. A handler that panics or gives two results marks the node as failed, which is an ordinary violation
    /// with a trace.
    pub(super) fn run(&self, call: &Call) -> Outcome {
        self.caught(call, || self.run_twice(call))
    }

    /// Runs the handler once.
    #[inline]
    pub(super) fn run_once(&self, call: &Call) -> Outcome {
        self.caught(call, || Ok(self.conclude(call, self.act(call))))
    }

    fn caught(&self, call: &Call, run: impl FnOnce() -> Result<Outcome, String>) -> Outcome {
        let interrupted = self.crash_within(call.node, call.event);
        let event = interrupted.map_or(call.event, |(begun, _)| begun);
        let _running = running::enter(self.running_key, call.node, event.handler());
        // The handler has run twice for the whole step.
        let outcome = running::caught(|| match interrupted {
            Some((_, place)) => self.interrupted_at(&Call { event, ..*call }, place),
            None => run(),
        });
        match outcome {
            Ok(Ok(outcome)) => outcome,
            Ok(Err(difference)) => self.failed(call, difference),
            Err(panic) => self.failed(call, format!("panicked: {panic}")),
        }
    }

    /// # Errors
    /// Describes how the two runs differ.
    fn run_twice(&self, call: &Call) -> Result<Outcome, String> {
        let (first, second) = (self.handle(call), self.handle(call));
        if first == second {
            // Equal commands have equal effects, so apply them once. The observer is protocol code, so it also runs
            // twice.
            let outcome = self.conclude(call, first);
            let observed = self.observe(call, &outcome);
            return if observed == outcome.facts { Ok(outcome) } else { Err(self.two_facts(outcome.facts, observed)) };
        }
        // Reordered commands may still have the same effect.
        let (first, second) = (self.conclude(call, first), self.conclude(call, second));
        if first == second { Ok(first) } else { Err(self.difference(&first, &second)) }
    }

    fn failed(&self, call: &Call, mut how: String) -> Outcome {
        // The text may contain a name. It would distinguish states that are equal up to a renaming of members.
        if self.quotient.is_some() {
            "went wrong".clone_into(&mut how);
        }
        let life = Life::Failed(self.lists.number_failure(how));
        let after = NodeState { life, ..NodeState::down(call.before.storage) };
        Outcome { after, sent: Vec::new(), facts: None, at_crash: None }
    }

    #[inline(always)]
    fn act(&self, call: &Call) -> Act {
        let mut after = call.before;
        let mut commands = Vec::new();
        let mut handled = |reaction: Reaction| {
            commands = reaction.commands;
            Life::Up(reaction.state)
        };
        match call.event {
            Event::Start | Event::Restart => {
                after.life = handled(self.behaviour.start(call.node, call.before.storage));
            }
            Event::Deliver(_) | Event::Timeout(_) | Event::Choose(_) => {
                let state = call.before.actor_state().expect("only a running node gets events");
                let input = self.input(call).expect("the event is an input");
                let reaction = self.behaviour.react(call.node, state, input);
                if self.real_nodes.get() == Some(&true) {
                    self.real_reactions().insert((call.node, state, input), reaction.clone());
                }
                after.life = handled(reaction);
                self.take(call, &mut after);
            }
            Event::Crash | Event::LoseSave(_) | Event::TearSave(_) => after = self.crashed(&call.before, call.event),
            Event::Interrupted(_) => unreachable!("a part of a step is carried out by itself"),
            Event::Pause => after.pace = Pace::Paused { left: self.longest_pause() },
            Event::Resume => after.pace = if self.longest_pause().is_some() { Pace::Resumed } else { Pace::Going },
            Event::Tick(passing) => self.tick_node(call.node, passing, &mut after),
        }
        Act { after, commands }
    }

    /// Runs the handler. Returns the node's new state and its commands, not yet applied.
    #[inline(never)]
    pub(super) fn handle(&self, call: &Call) -> Act {
        self.act(call)
    }

    /// The node after a crash, which may lose or tear a save.
    pub(super) fn crashed(&self, node: &NodeState, event: Event) -> NodeState {
        let storage = match event {
            Event::LoseSave(earlier) => self.lists.loose_saves(node)[earlier as usize],
            Event::TearSave(rest) => Some(self.torn(node)[rest as usize]),
            // Unsynced writes survive the process, and a later power failure may still lose them.
            _ if self.targets.has_power_failures => {
                return NodeState { loose_saves: node.loose_saves, ..NodeState::down(node.storage) };
            }
            _ => node.storage,
        };
        NodeState::down(storage)
    }

    /// Removes the timer that fired or the choice that was made.
    fn take(&self, call: &Call, after: &mut NodeState) {
        match call.event {
            Event::Timeout(place) => {
                let mut timers = Timers::from_slice(self.lists.timers(after));
                timers.remove(place as usize);
                after.timers = self.lists.number_timers(&timers);
            }
            Event::Choose(_) if self.lists.choices(after).len() == 1 => after.choices = Lists::EMPTY,
            Event::Choose(place) => {
                let (made, _) = self.lists.option(&call.before, place).expect("the option index is in range");
                let mut choices = Choices::new();
                for other in self.lists.choices(after).iter().filter(|choice| choice.key != made.key) {
                    choices.push(*other);
                }
                after.choices = self.lists.number_choices(&choices);
            }
            Event::Start
            | Event::Crash
            | Event::LoseSave(_)
            | Event::TearSave(_)
            | Event::Restart
            | Event::Pause
            | Event::Resume
            | Event::Tick(_)
            | Event::Interrupted(_)
            | Event::Deliver(_) => {}
        }
    }

    /// Applies the handler's commands and runs the observer.
    #[inline(always)]
    fn conclude(&self, call: &Call, Act { mut after, commands }: Act) -> Outcome {
        let sent = self.apply_commands(call.node, &commands, &mut after);
        self.note_save(call, &mut after);
        let outcome = Outcome { after, sent, facts: None, at_crash: None };
        Outcome { facts: self.observe(call, &outcome), ..outcome }
    }

    /// Records the previous storage after a save, if a crash may undo it.
    pub(super) fn note_save(&self, call: &Call, after: &mut NodeState) {
        let (most, before) = (self.targets.loose_saves[call.node], call.before.storage);
        if most == 0 || !after.is_up() || after.storage == before {
            return;
        }
        let earlier = self.lists.loose_saves(&call.before).iter().copied();
        // With an unlimited budget, it does not matter how many saves must be lost to reach an earlier value.
        let earlier = earlier.filter(|other| most < usize::MAX || *other != before);
        let saves: Vec<Option<u32>> = std::iter::once(before).chain(earlier).take(most).collect();
        after.loose_saves = self.lists.number_loose_saves(&saves);
    }

    /// Applies commands to the node in order, and returns the messages sent.
    fn apply_commands(&self, node: usize, commands: &[Command], after: &mut NodeState) -> Vec<u32> {
        let mut sent = Vec::new();
        let (mut timers, mut choices): (Option<Timers>, Option<Choices>) = (None, None);
        let set_before = |after: &NodeState| Timers::from_slice(self.lists.timers(after));
        let open_before = |after: &NodeState| Choices::from_slice(self.lists.choices(after));
        for command in commands {
            match *command {
                Command::Send { message, .. } => sent.push(message),
                Command::SetTimer { timer, ref range } => {
                    let set = SetTimer { timer, span: Span::of(self.environment.timing(), range) };
                    let compare = |one, other| self.behaviour.compare(Kind::Timer, one, other);
                    set_timer(timers.get_or_insert_with(|| set_before(after)), set, compare);
                }
                Command::CancelTimer(timer) => {
                    timers.get_or_insert_with(|| set_before(after)).retain(|other| other.timer != timer);
                }
                Command::Choose { key, options, option_count: option_count @ 1.. }
                    if choices.is_none() && after.choices == Lists::EMPTY =>
                {
                    after.choices = self.lists.number_single(OpenChoice { key, options, option_count });
                }
                Command::Choose { key, options, option_count } => {
                    let choices = choices.get_or_insert_with(|| open_before(after));
                    choose(choices, OpenChoice { key, options, option_count }, |key| self.behaviour.data().key(key));
                }
                Command::Save(_) | Command::Sync(_) => self.write(node, after, command),
            }
        }
        if let Some(timers) = timers {
            after.timers = self.lists.number_timers(&timers);
        }
        if let Some(choices) = choices {
            after.choices = self.lists.number_choices(&choices);
        }
        sent
    }

    fn longest_pause(&self) -> Option<u32> {
        let pauses = &self.environment.pauses;
        pauses.longest.filter(|_| pauses.resume && self.environment.timing().is_some())
    }

    fn tick_node(&self, node: usize, passing: Passing, after: &mut NodeState) {
        if passing.of_clock() {
            let timers = self.lists.timers(after).iter();
            let ticked: Timers = timers.map(|set| SetTimer { span: set.span.ticked(), ..*set }).collect();
            after.timers = self.lists.number_timers(&ticked);
            if let Life::Up(state) = after.life {
                after.life = Life::Up(self.behaviour.tick_clock(node, state));
            }
        }
        if passing.of_world() {
            after.pace = match after.pace {
                Pace::Paused { left } => Pace::Paused { left: left.map(|left| left.saturating_sub(1)) },
                Pace::Going | Pace::Resumed => Pace::Going,
            };
        }
    }

    /// What the storage may hold after a crash that tears the last save, or after a power failure, each once.
    pub(super) fn torn(&self, node: &NodeState) -> Vec<u32> {
        if self.targets.has_power_failures {
            return self.lists.loose_saves(node).iter().flatten().copied().collect();
        }
        let mut torn = Vec::new();
        if let (Some(before), Some(saved)) = (self.lists.loose_saves(node).first(), node.storage) {
            for rest in self.behaviour.tear(*before, saved) {
                if rest != saved && !torn.contains(&rest) {
                    torn.push(rest);
                }
            }
        }
        torn
    }

    pub(super) fn observe(&self, call: &Call, outcome: &Outcome) -> Option<u32> {
        self.behaviour.observe(&self.step_views(call, outcome))
    }

    /// The steps that the observer sees: none for a pause, a resume or a tick, and two if a crash interrupts the step.
    pub(super) fn step_views<'a>(&self, call: &Call, outcome: &'a Outcome) -> SmallVec<[StepView<'a>; 2]> {
        let mut steps = SmallVec::new();
        let (node, before, after) = (call.node, call.before.view(), outcome.after.view());
        let event = self.begun(node, call.event);
        if let Some(reason) = self.reason(&Call { event, ..*call }) {
            steps.push(StepView {
                node,
                reason,
                before,
                after: outcome.at_crash.unwrap_or(after),
                sent: &outcome.sent,
            });
        }
        if let Some(before) = outcome.at_crash {
            steps.push(StepView { node, reason: Reason::Crash, before, after, sent: &[] });
        }
        steps
    }

    /// The cause of the step. `None` if it is invisible to the protocol.
    pub(super) fn reason(&self, call: &Call) -> Option<Reason> {
        match call.event {
            Event::Start => Some(Reason::Start),
            Event::Crash | Event::LoseSave(_) | Event::TearSave(_) | Event::Interrupted(_) => Some(Reason::Crash),
            Event::Restart => Some(Reason::Restart),
            Event::Pause | Event::Resume | Event::Tick(_) => None,
            Event::Deliver(_) | Event::Timeout(_) | Event::Choose(_) => self.input(call).map(Reason::Input),
        }
    }

    pub(super) fn input(&self, call: &Call) -> Option<Input> {
        match call.event {
            Event::Deliver(_) => Some(Input::Message(call.message.expect("a delivery comes with its message"))),
            Event::Timeout(place) => Some(Input::Timer(self.lists.timers(&call.before)[place as usize].timer)),
            Event::Choose(place) => {
                let (choice, place) = self.lists.option(&call.before, place).expect("the option index is in range");
                Some(Input::Option { options: choice.options, place })
            }
            Event::Start
            | Event::Crash
            | Event::LoseSave(_)
            | Event::TearSave(_)
            | Event::Restart
            | Event::Pause
            | Event::Resume
            | Event::Interrupted(_)
            | Event::Tick(_) => None,
        }
    }

    /// What differs between two outcomes of the same call.
    fn difference(&self, first: &Outcome, second: &Outcome) -> String {
        if first.after != second.after {
            two_results("", [first, second].map(|outcome| self.described(&outcome.after)))
        } else if first.sent != second.sent {
            let text = |sent: &Vec<u32>| {
                let texts: Vec<_> = sent.iter().map(|message| self.behaviour.text(Kind::Message, *message)).collect();
                format!("[{}]", texts.join(", "))
            };
            two_results("sent ", [first, second].map(|outcome| text(&outcome.sent)))
        } else {
            self.two_facts(first.facts, second.facts)
        }
    }

    fn two_facts(&self, first: Option<u32>, second: Option<u32>) -> String {
        two_results("observed ", [first, second].map(|facts| self.described_facts(facts)))
    }

    /// Describes a node with `Debug`.
    pub(super) fn described(&self, node: &NodeState) -> String {
        match node.life {
            Life::Up(state) => self.behaviour.text(Kind::State, state),
            Life::Down => "a node that is down".to_owned(),
            Life::Failed(how) => format!("a node whose handler {}", self.lists.failure(how)),
        }
    }

    pub(super) fn described_facts(&self, facts: Option<u32>) -> String {
        facts.map_or_else(|| "[]".to_owned(), |facts| self.behaviour.text(Kind::Facts, facts))
    }
}

fn two_results(what: &str, [first, second]: [String; 2]) -> String {
    format!("gave two results for one event: {what}{first} and {what}{second}")
}
