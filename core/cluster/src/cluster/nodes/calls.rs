//! Running a handler: the only place where protocol code makes a step.
//!
//! Suppose that a candidate's election timer fires. The [`NodeCall`] has the node's state and the event, and goes
//! through two stages:
//!
//! 1. *Act.* The handler returns the actor's new state and its commands: save the term, send two requests, set the
//!    timer. The timer that has fired is removed.
//! 2. *Conclude.* The commands apply in order, so the timer is set afterwards. The protocol's *observer* then sees the
//!    step, and returns facts for the history.
//!
//! The [`CallResult`] depends only on the call, so it can be cached. Crashes, pauses and ticks take the same stages,
//! without a handler.
//!
//! A node state has the numbers of its lists of timers and choices, so changing a list means numbering a new one. A
//! `place` is an index into such a list. A *real* node is one of production code.

use std::ops::Range;
use std::time::Duration;

use quorate_system::hash_maps::{Code, Repeats, watch};
use quorate_system::refusal::Refusal;
use quorate_system::running::{self, Handler};
use smallvec::SmallVec;

use super::NodeGraphs;
use super::commands::ListEdits;
use super::event::NodeEvent;
use super::patterns::Caller;
use super::state::HandlerFailure;
use super::state::{Choices, Life, Lists, NodeState, OpenChoice, Pace, SetTimer, Timers};
use crate::behaviour::{Command, Input, Kind, NodeView, Reaction, Reason, StepView};
use crate::cluster::rules::{Passing, Span};
use crate::machine::{alive, live_inputs};
use crate::model::countdown::while_paused;

/// Everything that a handler is called with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct NodeCall {
    pub(crate) node: usize,
    pub(crate) before: NodeState,
    pub(crate) event: NodeEvent,
    /// The message, if the event is a delivery.
    pub(crate) message: Option<u32>,
}

/// What a step of a node did.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CallResult {
    pub(crate) after: NodeState,
    /// The messages in the order in which they were sent.
    pub(crate) sent: Vec<u32>,
    pub(crate) facts: Option<u32>,
    /// The node when it crashed, if that was before the end of the step.
    pub(crate) at_crash: Option<NodeView>,
}

/// The result of a handler, before its commands are applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Act {
    pub(crate) after: NodeState,
    pub(crate) commands: Vec<Command>,
}

impl NodeGraphs {
    /// The call for an event of a node.
    pub(crate) fn call(&self, node: usize, before: &NodeState, event: NodeEvent) -> NodeCall {
        let message = match self.begun(node, event) {
            NodeEvent::Deliver(message) => Some(self.nodes[node].messages.get(message).message),
            _ => None,
        };
        NodeCall { node, before: *before, event, message }
    }

    /// The event that begins a step, whether a crash interrupts it or not.
    pub(crate) fn begun(&self, node: usize, event: NodeEvent) -> NodeEvent {
        self.crash_within(node, event).map_or(event, |(begun, _)| begun)
    }

    /// The event whose step is interrupted, and the place of the crash among those that may come within it.
    fn crash_within(&self, node: usize, event: NodeEvent) -> Option<(NodeEvent, u32)> {
        let NodeEvent::Interrupted(number) = event else { return None };
        let (place, code) = self.nodes[node].interrupted.get(number);
        Some((NodeEvent::from_code(code).expect("only events have numbers"), place))
    }

    /// A model in another process repeats its own calls. Real nodes are too slow for it, and their twins are compared instead.
    fn repeats_calls(&self) -> bool {
        !self.behaviour.is_dynamic() && !self.has_real_nodes()
    }

    /// Runs a handler once. If that creates a hash map, it [runs](Self::run) the handler with all tests.
    #[inline]
    pub(super) fn run_once_unless_it_has_maps(&self, call: &NodeCall) -> CallResult {
        let (result, has_maps) = watch(|| self.run_once(call));
        if has_maps && self.repeats_calls() { self.run(call) } else { result }
    }

    /// Runs `call`. Returns its result, and those of its repeats if it has created a hash map.
    #[inline]
    pub(super) fn with_repeats<T>(&self, code: Code, call: impl Fn() -> T) -> (T, Vec<T>) {
        let (result, has_maps) = watch(&call);
        if !has_maps || !self.repeats_calls() {
            return (result, Vec::new());
        }
        (result, (0..self.repeats.count_call(code)).map(|_| call()).collect())
    }

    /// Runs `call`, and raises a [`Refusal`] if it creates a hash map, and the `key` of its result depends on that.
    #[inline]
    pub(crate) fn with_one_result<T, K: PartialEq>(&self, code: Code, call: impl Fn() -> T, key: fn(&T) -> K) -> T {
        let (result, others) = self.with_repeats(code, call);
        if others.iter().any(|other| key(other) != key(&result)) {
            let what = match code {
                Code::Step => "the history's `record`",
                Code::Condition => "a condition",
            };
            let reason =
                format!("{what} gives two results for one state: it may not depend on the order of a hash map");
            Refusal::new(reason).by_mistake().raise();
        }
        result
    }

    pub(crate) fn repeats(&self) -> &Repeats {
        &self.repeats
    }

    /// Runs the handler twice, and more often if it creates a hash map, because a clock or an order would silently corrupt
    /// verdicts. A handler that panics or gives two results marks the node as failed, which is an ordinary violation
    /// with a trace. The results of a dynamic protocol are kept, so its second run would show nothing.
    pub(crate) fn run(&self, call: &NodeCall) -> CallResult {
        if self.behaviour.is_dynamic() { self.run_once(call) } else { self.caught(call, || self.run_twice(call)) }
    }

    /// Runs the handler once.
    #[inline]
    pub(crate) fn run_once(&self, call: &NodeCall) -> CallResult {
        self.caught(call, || Ok(self.conclude(call, self.act(call))))
    }

    /// Computes a step with `run`, and turns a panic or a second result into a failed node. A crash within a step is
    /// computed from that step's commands instead.
    fn caught(&self, call: &NodeCall, run: impl FnOnce() -> Result<CallResult, String>) -> CallResult {
        // A limit can end the work before the call, and can name the handler if it hangs.
        quorate_system::cancel::point();
        let interrupted = self.crash_within(call.node, call.event);
        let event = interrupted.map_or(call.event, |(begun, _)| begun);
        let name = || Some(self.behaviour.outline().members[call.node].name.as_str());
        let _running = running::enter(self.running_key, call.node, event.handler()).announced(event.handler(), name);

        // For an interrupted step one run is enough: the handler has run twice for the whole step.
        let outcome = running::attempt(|| match interrupted {
            Some((_, place)) => self.interrupted_at(&NodeCall { event, ..*call }, place),
            None => run(),
        });
        match outcome {
            Ok(Ok(outcome)) => outcome,
            Ok(Err(difference)) => self.failed(call, HandlerFailure { how: difference, breakdown: None }),
            Err(breakdown) => {
                self.note_refusal(&breakdown);
                self.failed(call, HandlerFailure { how: breakdown.predicate(), breakdown: Some(breakdown) })
            }
        }
    }

    /// Runs the handler and the observer twice, and returns their result if both runs agree.
    ///
    /// # Errors
    /// Describes how the two runs differ.
    fn run_twice(&self, call: &NodeCall) -> Result<CallResult, String> {
        let first = self.handle(call);
        let (second, mut others) = self.with_repeats(Code::Step, || self.handle(call));
        if first == second && others.iter().all(|other| *other == first) {
            // Equal commands have equal effects, so apply them once. The observer is protocol code, so it also runs
            // twice.
            let outcome = self.conclude(call, first);
            let (observed, others) = self.with_repeats(Code::Step, || self.observe(call, &outcome));
            return match others.into_iter().chain([observed]).find(|facts| *facts != outcome.facts) {
                None => Ok(outcome),
                Some(facts) => self.only_result(vec![CallResult { facts, ..outcome.clone() }, outcome]),
            };
        }

        // Reordered commands may still have the same effect.
        others.extend([first, second]);
        self.only_result(others.into_iter().map(|act| self.conclude(call, act)).collect())
    }

    /// The one value that all `results` of a call have.
    ///
    /// # Errors
    /// Describes the two that come first by their texts, so that it does not matter in which order they came.
    fn only_result(&self, mut results: Vec<CallResult>) -> Result<CallResult, String> {
        results.sort_by_cached_key(|result| {
            (self.described(&result.after), self.described_messages(&result.sent), self.described_facts(result.facts))
        });
        match results.iter().find(|other| **other != results[0]) {
            Some(other) => Err(self.difference(&results[0], other)),
            None => Ok(results.swap_remove(0)),
        }
    }

    /// The result of a handler that has failed: none of its commands apply, and the node never acts again.
    fn failed(&self, call: &NodeCall, mut failure: HandlerFailure) -> CallResult {
        // The text may contain a name. It would distinguish states that are equal up to a renaming of members.
        if self.rules.group().is_some() {
            failure = HandlerFailure { how: "went wrong".to_owned(), breakdown: None };
        }

        let life = Life::Failed(self.lists.number_failure(failure));
        let after = NodeState { life, ..NodeState::down(call.before.storage) };
        CallResult { after, sent: Vec::new(), facts: None, at_crash: None }
    }

    /// The first stage: the node's state after the event itself, and the commands that are still to apply.
    #[inline(always)]
    fn act(&self, call: &NodeCall) -> Act {
        let mut after = call.before;
        let mut commands = Vec::new();

        match call.event {
            NodeEvent::Start | NodeEvent::Restart => {
                let reaction = running::starting(call.event == NodeEvent::Restart, || {
                    self.behaviour.restart(call.node, call.before.storage, call.before.boot)
                });
                after.life = Life::Up(reaction.state);
                commands = reaction.commands;
            }
            NodeEvent::Deliver(_) | NodeEvent::Timeout(_) | NodeEvent::Choose(_) => {
                let reaction = self.react(call);
                after.life = Life::Up(reaction.state);
                commands = reaction.commands;
                // This precedes the commands, which may set the same timer, or open the same choice, again.
                self.take(call, &mut after);
            }
            NodeEvent::Crash | NodeEvent::LoseSave(_) | NodeEvent::Damage(_) => {
                after = self.crashed(call.node, &call.before, call.event);
                commands.extend(self.crash_notices(call.node).map(|(to, message)| Command::Send { to, message }));
            }
            NodeEvent::Interrupted(_) => unreachable!("a part of a step is carried out by itself"),
            NodeEvent::Pause => after.pace = Pace::Paused { left: self.rules.longest_pause() },
            // Only where pauses are bounded must the node catch up before the next. Elsewhere that mark would just add
            // states.
            NodeEvent::Resume => {
                after.pace = if self.rules.longest_pause().is_some() { Pace::Resumed } else { Pace::Going }
            }
            NodeEvent::Tick(passing) => self.tick_node(call.node, passing, &mut after),
            NodeEvent::Unanswered(peer) => self.stop_awaiting(peer as usize, &mut after),
        }

        let mut act = Act { after, commands };
        if self.rules.targets().counting_down[call.node] {
            self.count_down(call, &mut act);
        }
        act
    }

    /// Calls the handler of a message, a timer or a choice. A real node's reaction is kept, because repeating it would
    /// mean rebuilding the node.
    #[inline(always)]
    fn react(&self, call: &NodeCall) -> Reaction {
        let state = call.before.actor_state().expect("only a running node gets events");
        let input = self.input(call).expect("the event is an input");
        let reaction = self.behaviour.react(call.node, state, input);

        if self.real_nodes.get() == Some(&true) {
            self.real_reactions().insert((call.node, state, input), reaction.clone());
        }
        reaction
    }

    /// Counts down the times that a node keeps: by the length of a tick, and by 0 after any other event. The latter gives
    /// the clock to the values that a handler has made.
    fn count_down(&self, call: &NodeCall, act: &mut Act) {
        let ms = match (call.event, self.rules.environment().timing()) {
            (NodeEvent::Tick(passing), Some(timing)) if passing.of_clock() => timing.tick_ms,
            _ => 0,
        };

        if let Life::Up(state) = &mut act.after.life {
            // A store that learns of its pause marks the keys whose deadlines pass in it.
            let is_paused =
                matches!(call.before.pace, Pace::Paused { .. }) && self.rules.edition().expires_keys_in_pauses;
            *state = while_paused(is_paused, || self.behaviour.count_down_state(call.node, *state, ms));
        }
        for command in &mut act.commands {
            if let Command::Save(saved) = command {
                *saved = self.behaviour.count_down_storage(call.node, *saved, ms);
            }
        }
        if ms > 0 {
            self.count_down_disk(call.node, &mut act.after, ms);
        }
    }

    /// The receivers and the messages of the notices that a crash of this node sends.
    ///
    /// A notice says that the node is gone for good, so with restarts there is none.
    pub(super) fn crash_notices(&self, node: usize) -> impl Iterator<Item = (usize, u32)> {
        let peers =
            (0..self.nodes.len()).filter(move |peer| *peer != node && !self.rules.environment().crashes.restart);
        peers.filter_map(move |peer| Some((peer, self.behaviour.crash_notice(node, peer)?)))
    }

    /// Runs the handler. Returns the node's new state and its commands, not yet applied.
    #[inline(never)]
    pub(super) fn handle(&self, call: &NodeCall) -> Act {
        self.act(call)
    }

    /// Removes the timer that fired or the choice that was made.
    fn take(&self, call: &NodeCall, after: &mut NodeState) {
        use NodeEvent::*;
        match call.event {
            Timeout(place) => {
                let mut timers = Timers::from(self.lists.timers(after));
                timers.remove(place as usize);
                after.timers = self.lists.number_timers(&timers);
            }

            // Taking one option closes its whole choice. Usually that is the only one.
            Choose(_) if self.lists.choices(after).len() == 1 => after.choices = Lists::EMPTY,
            Choose(place) => {
                let (made, _) = self.lists.option(&call.before, place).expect("the option index is in range");
                let mut choices = Choices::new();
                for other in self.lists.choices(after).iter().filter(|choice| choice.key != made.key) {
                    choices.push(*other);
                }
                after.choices = self.lists.number_choices(&choices);
            }
            Start | Crash | LoseSave(_) | Damage(_) | Restart | Pause | Resume | Tick(_) | Interrupted(_)
            | Unanswered(_) | Deliver(_) => {}
        }
    }

    /// Applies the handler's commands and runs the observer.
    #[inline(always)]
    fn conclude(&self, call: &NodeCall, Act { mut after, commands }: Act) -> CallResult {
        self.note_renewals(call, &commands);
        self.note_patterns(call, &commands, after);
        let sent = self.apply_commands(call.node, &commands, &mut after);
        self.note_save(call, &mut after);
        if self.rules.crashes().loses_first_sends {
            after.has_only_started = self.has_only_started(call, &after, &commands);
        }

        let outcome = CallResult { after, sent, facts: None, at_crash: None };
        self.note_ignored(call, &outcome);
        CallResult { facts: self.observe(call, &outcome), ..outcome }
    }

    /// Notes what a withheld step could change about a call. `stored` has the storage before its commands.
    #[inline]
    fn note_patterns(&self, call: &NodeCall, commands: &[Command], stored: NodeState) {
        let environment = self.rules.environment();
        if environment.crashes.total.allows_any() || environment.orders_only_connections {
            let (crashing, channels) = (&self.rules.targets().crashing[..], &self.channels);
            let caller = Caller { node: call.node, is_starting: call.event == NodeEvent::Start, crashing, channels };
            self.patterns.note_call(caller, commands, || self.stages(call.node, commands, stored));
        }
    }

    /// What [`NodeState::has_only_started`] is after a whole step. An ignored message is no step of its node.
    fn has_only_started(&self, call: &NodeCall, after: &NodeState, commands: &[Command]) -> bool {
        let sends = commands.iter().any(|command| matches!(command, Command::Send { .. }));
        if call.event == NodeEvent::Start {
            return sends && self.rules.targets().crashing[call.node];
        }

        let has_acted = sends || commands.contains(&Command::Record) || *after != call.before;
        call.before.has_only_started && !(call.event.runs_handler() && has_acted)
    }

    /// Applies commands to the node in order, and returns the messages sent.
    fn apply_commands(&self, node: usize, commands: &[Command], after: &mut NodeState) -> Vec<u32> {
        let mut sent = Vec::new();
        let mut lists = ListEdits::new(self);

        for (command_ix, command) in commands.iter().enumerate() {
            match *command {
                Command::Send { message, .. } => sent.push(message),
                Command::SetTimer { timer, ref range } => {
                    let set = self.new_timer(timer, range, commands.get(command_ix + 1));
                    lists.set_timer(after, set);
                }
                Command::Await { timer, ref peers } => lists.await_answer(node, after, timer, peers),
                Command::CancelTimer(timer) => lists.cancel_timer(after, timer),
                Command::Choose { key, options, option_count, ends_save } => {
                    lists.choose(after, OpenChoice { key, options, option_count, ends_save });
                }
                Command::Save(_) | Command::Sync(_) => self.write(node, after, command),
                // The handler has passed a bound of the model, so its step will have no successor.
                Command::Cut => after.pace = Pace::Cut,
                // These only mark a position among the commands: of a fact, or after a timer.
                Command::Record | Command::Invoke | Command::EndsSession { .. } => {}
            }
        }

        lists.store(after);
        sent
    }

    /// A timer that a command sets. The `next` command may say that it ends a session.
    fn new_timer(&self, timer: u32, range: &Range<Duration>, next: Option<&Command>) -> SetTimer {
        let timing = self.rules.environment().timing();
        let set = SetTimer { timer, span: Span::of(timing, range), awaited: Lists::EMPTY, session: None };

        match (next, timing) {
            (Some(Command::EndsSession { client }), Some(timing)) => {
                set.ending_session(*client, range, timing, self.rules.edition())
            }
            _ => set,
        }
    }

    /// Adjusts the timers to a `peer` that may not be heard from: those that wait for its answer become ordinary ones,
    /// and those that end its sessions leave it the time to notice.
    fn stop_awaiting(&self, peer: usize, after: &mut NodeState) {
        let mut timers = Timers::from(self.lists.timers(after));
        for set in &mut timers {
            if self.lists.awaited(set).contains(&peer) {
                set.awaited = Lists::EMPTY;
            }
            set.keep_lead_of(peer);
        }
        after.timers = self.lists.number_timers(&timers);
    }

    /// Lets one tick pass for a node: of its own clock, of true time, or of both.
    fn tick_node(&self, node: usize, passing: Passing, after: &mut NodeState) {
        // Timers and what the code reads follow the node's clock, which runs during a pause. Its count stops at the
        // model's last tick, so the states stay finite.
        if passing.of_clock() {
            after.boot.ticks = after.boot.ticks.saturating_add(1).min(self.behaviour.outline().last_tick);
            let timers = self.lists.timers(after).iter();
            let ticked: Timers = timers.map(|set| SetTimer { span: set.span.ticked(), ..*set }).collect();
            after.timers = self.lists.number_timers(&ticked);
            if let Life::Up(state) = after.life {
                after.life = Life::Up(self.behaviour.tick_clock(node, state));
            }
        }

        // A pause is measured in true time. After a tick, a node that has resumed may pause again.
        if passing.of_world() {
            after.pace = match after.pace {
                Pace::Paused { left } => Pace::Paused { left: left.map(|left| left.saturating_sub(1)) },
                Pace::Going | Pace::Resumed => Pace::Going,
                Pace::Cut => Pace::Cut,
            };
        }
    }

    /// The facts that the protocol's observer records for a step.
    pub(super) fn observe(&self, call: &NodeCall, outcome: &CallResult) -> Option<u32> {
        self.behaviour.observe(&self.step_views(call, outcome))
    }

    /// The steps that the observer sees: none for a pause, a resume or a tick, and two if a crash interrupts the step.
    pub(crate) fn step_views<'a>(&self, call: &NodeCall, outcome: &'a CallResult) -> SmallVec<StepView<'a>, 2> {
        let mut steps = SmallVec::new();
        let node = call.node;
        let before = call.before.view();
        let after = outcome.after.view();

        // An interrupted step ends in the node as it was at the crash, and the crash begins there.
        let event = self.begun(node, call.event);
        if let Some(reason) = self.reason(&NodeCall { event, ..*call }) {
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
    pub(crate) fn reason(&self, call: &NodeCall) -> Option<Reason> {
        match call.event {
            NodeEvent::Start => Some(Reason::Start),
            NodeEvent::Crash | NodeEvent::LoseSave(_) | NodeEvent::Damage(_) | NodeEvent::Interrupted(_) => {
                Some(Reason::Crash)
            }
            NodeEvent::Restart => Some(Reason::Restart(call.before.boot)),
            NodeEvent::Pause | NodeEvent::Resume | NodeEvent::Tick(_) | NodeEvent::Unanswered(_) => None,
            NodeEvent::Deliver(_) | NodeEvent::Timeout(_) | NodeEvent::Choose(_) => self.input(call).map(Reason::Input),
        }
    }

    /// What the handler gets for an event: the message, the timer or the option itself, and not its place. `None` for
    /// other events.
    pub(crate) fn input(&self, call: &NodeCall) -> Option<Input> {
        use NodeEvent::*;
        match call.event {
            Deliver(_) => Some(Input::Message(call.message.expect("a delivery comes with its message"))),
            Timeout(place) => Some(Input::Timer(self.lists.timers(&call.before)[place as usize].timer)),
            Choose(place) => {
                let (choice, place) = self.lists.option(&call.before, place).expect("the option index is in range");
                Some(Input::Option { options: choice.options, place })
            }
            Start | Crash | LoseSave(_) | Damage(_) | Restart | Pause | Resume | Interrupted(_) | Tick(_)
            | Unanswered(_) => None,
        }
    }

    /// Describes the first part in which two different outcomes of one call differ: the state, the messages, or else
    /// the facts.
    fn difference(&self, first: &CallResult, second: &CallResult) -> String {
        if first.after != second.after {
            two_results("", [first, second].map(|outcome| self.described(&outcome.after)))
        } else if first.sent != second.sent {
            two_results("sent ", [first, second].map(|outcome| self.described_messages(&outcome.sent)))
        } else {
            self.two_facts(first.facts, second.facts)
        }
    }

    fn described_messages(&self, messages: &[u32]) -> String {
        let texts: Vec<_> = messages.iter().map(|message| self.behaviour.text(Kind::Message, *message)).collect();
        format!("[{}]", texts.join(", "))
    }

    fn two_facts(&self, first: Option<u32>, second: Option<u32>) -> String {
        two_results("observed ", [first, second].map(|facts| self.described_facts(facts)))
    }

    /// Describes a node with `Debug`.
    pub(crate) fn described(&self, node: &NodeState) -> String {
        match node.life {
            Life::Up(state) => self.behaviour.text(Kind::State, state),
            Life::Down | Life::DownAfter(_) => "a node that is down".to_owned(),
            Life::Failed(how) => format!("a node whose handler {}", self.lists.failure(how)),
        }
    }

    pub(crate) fn described_facts(&self, facts: Option<u32>) -> String {
        facts.map_or_else(|| "[]".to_owned(), |facts| self.behaviour.text(Kind::Facts, facts))
    }

    /// Describes the event of a call.
    pub(crate) fn described_call(&self, call: &NodeCall) -> String {
        match self.reason(call) {
            Some(Reason::Input(Input::Message(message))) => self.behaviour.text(Kind::Message, message),
            Some(Reason::Input(Input::Timer(timer))) => {
                format!("the timer {}", self.behaviour.text(Kind::Timer, timer))
            }
            Some(Reason::Input(Input::Option { options, place })) => {
                let option = self.behaviour.single_option(options, place);
                format!("the choice {}", self.behaviour.text(Kind::Options, option))
            }
            Some(Reason::Start) => "the start".to_owned(),
            Some(Reason::Restart(_)) => "a restart".to_owned(),
            Some(Reason::Crash) => "a crash".to_owned(),
            None => "a tick".to_owned(),
        }
    }

    /// Whether some node is a real one.
    pub(crate) fn has_real_nodes(&self) -> bool {
        *self.real_nodes.get_or_init(|| (0..self.nodes.len()).any(|node| self.is_real(node)))
    }

    /// Whether a node runs production code, which shows when it is started.
    pub(crate) fn is_real(&self, node: usize) -> bool {
        alive(|| self.guarded(node, || self.behaviour.start(node, None)).is_ok() && live_inputs(node).is_some())
    }

    /// Runs code of a real node outside of a search. A panic becomes an error.
    pub(crate) fn guarded<T>(&self, node: usize, run: impl FnOnce() -> T) -> Result<T, String> {
        let _running = running::enter(self.running_key, node, Handler::Other);
        running::caught(run)
    }

    /// What a real node did during the search, if that was kept.
    pub(crate) fn known_reaction(&self, node: usize, state: u32, input: Input) -> Option<Reaction> {
        self.real_reactions().get(&(node, state, input)).cloned()
    }
}

fn two_results(what: &str, [first, second]: [String; 2]) -> String {
    format!("gave two results for one event: {what}{first} and {what}{second}")
}
