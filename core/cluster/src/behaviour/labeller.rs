//! Asks a protocol for its labels and notes.
//!
//! Reports have plain values, and the protocol needs its own types. The tables of a behaviour have every message, timer and
//! option that its handlers have produced, so a plain value is looked up there. A search never calls this code.

use quorate_system::cancel;
use quorate_system::running::{caught, quietly};
use quorate_system::system::{Action, Caption, Evidence, Handler, Labelled, Labeller, Value, Word};
use rustc_hash::FxHashMap;

use super::{Behaviour, Boot, Command, Input, Kind, NodeView, Reaction, Reads, Reason, StepView};

/// A node in a state of the cluster. `None` if a handler of it has failed.
type ViewOf<'a> = Box<dyn Fn(&[Word], usize) -> Option<NodeView> + 'a>;

struct Lookup<'a> {
    view_of: ViewOf<'a>,
    behaviour: &'a dyn Behaviour,
    /// Messages, timers and options. Several inputs have one value if they differ in sender, receiver or choice.
    inputs: FxHashMap<(Labelled, Value), Vec<Input>>,
}

impl dyn Behaviour + '_ {
    /// The labeller for the values so far. Its cost grows with their number.
    pub(crate) fn labeller<'a>(&'a self, view_of: ViewOf<'a>) -> Box<dyn Labeller + 'a> {
        let mut lookup = Lookup { view_of, behaviour: self, inputs: FxHashMap::default() };
        for kind in [Kind::Message, Kind::Timer, Kind::Options] {
            for number in 0..self.data().count(kind) as u32 {
                let value = lookup.value(kind, number);
                let mut add = |what, value, input| lookup.inputs.entry((what, value)).or_default().push(input);
                match (kind, value) {
                    (Kind::Message, value) => add(Labelled::Message, value, Input::Message(number)),
                    (Kind::Timer, value) => add(Labelled::Timer, value, Input::Timer(number)),
                    (Kind::Options, Value::Seq(options)) => {
                        for (value, place) in options.into_iter().zip(0..) {
                            add(Labelled::Choice, value, Input::Option { options: number, place });
                        }
                    }
                    _ => {}
                }
            }
        }
        Box::new(lookup)
    }
}

impl Lookup<'_> {
    fn name(&self, id: usize) -> Option<String> {
        self.behaviour.outline().members.get(id).map(|member| member.name.clone())
    }

    fn value(&self, kind: Kind, number: u32) -> Value {
        self.behaviour.value(kind, number).with_names(&|id| self.name(id))
    }

    fn node(&self, name: &str) -> Option<usize> {
        self.behaviour.outline().members.iter().position(|member| member.name == name)
    }

    /// The protocol's text, with names for ids. A panic counts as no text: it must not cost the counterexample.
    fn text(&self, write: impl FnOnce() -> Option<String>) -> Option<String> {
        // It is not printed either: the input that was looked up may be another one with the same value.
        Some(Evidence::new(quietly(|| caught(write)).ok()??).with_names(|id| self.name(id)).sentence)
    }

    fn step_note(&self, node: usize, reason: Reason, before: NodeView, after: NodeView) -> Option<String> {
        self.text(|| {
            let sent = self.sent(node, reason, before)?;
            self.behaviour.note(&StepView { node, reason, before, after, sent: &sent })
        })
    }

    /// Runs a handler again, and returns the messages that it sends. It may panic.
    fn sent(&self, node: usize, reason: Reason, before: NodeView) -> Option<Vec<u32>> {
        let commands = match reason {
            Reason::Input(input) => self.behaviour.react(node, before.state?, input).commands,
            Reason::Start => self.behaviour.start(node, before.storage).commands,
            Reason::Restart(boot) => {
                quorate_system::running::starting(true, || self.behaviour.restart(node, before.storage, boot)).commands
            }
            Reason::Crash => Vec::new(),
        };
        let messages = commands.into_iter().filter_map(|command| match command {
            Command::Send { message, .. } => Some(message),
            _ => None,
        });
        Some(messages.collect())
    }

    /// The facts that a step records. `None` if it has none, or they are unknown. It may panic.
    fn facts(&self, action: &Action, before: &[Word], after: &[Word]) -> Option<u32> {
        let node = self.node(action.place()?)?;
        let reason = *self.reasons(action)?.first()?;
        let before = (self.view_of)(before, node)?;
        let after = (self.view_of)(after, node)?;

        let sent = self.sent(node, reason, before)?;
        self.behaviour.observe(&[StepView { node, reason, before, after, sent: &sent }])
    }

    /// The index of a property's condition, and what it reads.
    fn condition(&self, property: &str) -> Option<(usize, Reads)> {
        let outline = self.behaviour.outline();
        let condition = outline.properties.iter().position(|card| card.name == property)?;
        Some((condition, outline.conditions.get(condition)?.reads))
    }

    /// The reasons that an action may stand for. Its value does not show the bookkeeping of a library.
    fn reasons(&self, action: &Action) -> Option<Vec<Reason>> {
        let (what, value) = match action {
            Action::Deliver { message, .. }
            | Action::Duplicate { message, .. }
            | Action::Corrupt { arrives: message, .. } => (Labelled::Message, message),
            Action::Timeout { timer, .. } => (Labelled::Timer, timer),
            Action::Choose { choice, .. } | Action::FailSave { choice, .. } => (Labelled::Choice, choice),
            // A snapshot does not show the number of a restart.
            Action::Restart { node } => {
                let is_counted = self.behaviour.outline().counting_restarts.contains(&self.node(node)?);
                return Some(vec![Reason::Restart(Boot { restarts: is_counted.into(), ticks: 0 })]);
            }
            Action::Crash { .. } | Action::LoseSave { .. } | Action::LoseSaves { .. } | Action::TearSave { .. } => {
                return Some(vec![Reason::Crash]);
            }
            _ => return None,
        };
        let ends = action.message().and_then(|(from, to, _)| self.node(from).zip(self.node(to)));
        let fits = |input: &&Input| !matches!(input, Input::Message(sent) if Some(self.behaviour.ends(*sent)) != ends);
        Some(self.inputs.get(&(what, value.clone()))?.iter().filter(fits).copied().map(Reason::Input).collect())
    }

    /// The one of several reasons that leads from `before` to `after`, which is `None` if the handler fails.
    fn reason_of(&self, node: usize, reasons: &[Reason], before: NodeView, after: Option<NodeView>) -> Option<Reason> {
        let leads_there = |reason: &&Reason| {
            let (Reason::Input(input), Some(state)) = (**reason, before.state) else { return false };
            let reached = quietly(|| caught(|| self.behaviour.react(node, state, input).state)).ok();
            reached == after.and_then(|after| after.state)
        };
        reasons.iter().filter(|_| reasons.len() > 1).find(leads_there).or(reasons.first()).copied()
    }

    fn handler_of(&self, node: usize, reason: Reason, before: NodeView, state: Option<u32>) -> Option<Handler> {
        quietly(|| caught(|| self.behaviour.handler(node, reason, before, state))).ok()?
    }

    /// Runs a handler exactly once.
    fn repeat(&self, node: usize, reason: Reason, before: NodeView) {
        // A model in another process runs the handler to trace it.
        if !matches!(self.handler_of(node, reason, before, before.state), Some(Handler::Traced(_))) {
            let _may_fail = quietly(|| caught(|| self.sent(node, reason, before)));
        }
    }
}

impl Lookup<'_> {
    /// Runs the handler of an event. Returns the actor's state before it, and what it does. `None` if the node is down,
    /// the event is ambiguous, or the handler fails.
    fn reaction(&self, event: &Action, state: &[Word]) -> Option<(u32, Reaction)> {
        let node = self.node(event.place()?)?;
        let before = (self.view_of)(state, node)?.state?;
        let &[Reason::Input(input)] = &self.reasons(event)?[..] else { return None };

        let reaction = quietly(|| caught(|| self.behaviour.react(node, before, input))).ok()?;
        Some((before, reaction))
    }
}

impl Labeller for Lookup<'_> {
    fn captions(&self) -> Vec<(Labelled, Option<String>, Value, Caption)> {
        let mut captions = Vec::new();
        for ((what, value), inputs) in &self.inputs {
            cancel::point();
            let mut caption = quietly(|| caught(|| self.behaviour.caption(inputs[0]))).unwrap_or_default();
            caption.label = self.text(|| caption.label.take());
            caption.full = self.text(|| caption.full.take());
            captions.push((*what, None, value.clone(), caption));
            let Some(declaring) = self.behaviour.declaring() else { continue };
            for (node, caption) in inputs.iter().flat_map(|input| declaring.captions(*input)) {
                captions.push((*what, self.name(node), value.clone(), caption));
            }
        }
        captions
    }

    fn note(&self, action: &Action, before: &[Word], after: &[Word]) -> Option<String> {
        let node = self.node(action.place()?)?;
        let reason = *self.reasons(action)?.first()?;
        self.step_note(node, reason, (self.view_of)(before, node)?, (self.view_of)(after, node)?)
    }

    fn start_note(&self, node: &str, state: &[Word]) -> Option<String> {
        let node = self.node(node)?;
        self.step_note(node, Reason::Start, NodeView::new(None, None), (self.view_of)(state, node)?)
    }

    fn handler(&self, action: &Action, before: &[Word], after: &[Word]) -> Option<Handler> {
        let action = if let Action::CrashWithin { step, .. } = action { step } else { action };
        let node = self.node(action.place()?)?;
        let before = (self.view_of)(before, node)?;
        let after = (self.view_of)(after, node);
        let reason = self.reason_of(node, &self.reasons(action)?, before, after)?;
        self.handler_of(node, reason, before, before.state.or(after.and_then(|after| after.state)))
    }

    fn start_handlers(&self, state: &[Word]) -> Vec<Option<Handler>> {
        let nothing = NodeView::new(None, None);
        let handler = |node| {
            self.handler_of(node, Reason::Start, nothing, (self.view_of)(state, node).and_then(|view| view.state))
        };
        (0..self.behaviour.outline().members.len()).map(handler).collect()
    }

    fn repetition(&self, action: &Action, before: &[Word], after: &[Word]) -> Option<Box<dyn Fn() + '_>> {
        let action = if let Action::CrashWithin { step, .. } = action { step } else { action };
        let node = self.node(action.place()?)?;
        let before = (self.view_of)(before, node)?;
        let reason = self.reason_of(node, &self.reasons(action)?, before, (self.view_of)(after, node))?;
        Some(Box::new(move || self.repeat(node, reason, before)))
    }

    fn repeat_start(&self, node: &str) {
        if let Some(node) = self.node(node) {
            self.repeat(node, Reason::Start, NodeView::new(None, None));
        }
    }

    fn reading(&self, property: &str, node: &str, state: &[Word]) -> Option<u32> {
        let (condition, reads) = self.condition(property)?;
        let id = self.node(node)?;
        let view = (self.view_of)(state, id)?;
        reads.has_nodes().then(|| caught(|| self.behaviour.read(condition, id, view)).ok())?
    }

    fn fields_read(&self, property: &str) -> &'static [&'static str] {
        self.behaviour.fields_read(property)
    }

    fn is_record_read(&self, property: &str, action: &Action, before: &[Word], after: &[Word]) -> Option<bool> {
        if self.condition(property)?.1 == Reads::Nodes {
            return Some(false);
        }

        let is_selected = quietly(|| {
            caught(|| {
                let facts = self.facts(action, before, after);
                facts.is_none_or(|facts| self.behaviour.select_facts(facts, &[property]).is_some())
            })
        });
        Some(is_selected.unwrap_or(true))
    }

    fn has_only_default_session(&self, server: &str, client: &str, state: &[Word]) -> bool {
        let server_state = self.node(server).and_then(|node| (self.view_of)(state, node)?.state);
        let Some((server_state, client)) = server_state.zip(self.node(client)) else { return false };
        self.behaviour.has_only_default_session(server_state, client)
    }

    fn forgers(&self, action: &Action, state: &[Word]) -> Vec<String> {
        if let Some(node) = action.place().and_then(|name| self.node(name))
            && let Some(before) = (self.view_of)(state, node).and_then(|view| view.state)
            && let Some(&[Reason::Input(input), ..]) = self.reasons(action).as_deref()
            && let Ok(forgers) = quietly(|| caught(|| self.behaviour.forgers(node, before, input)))
        {
            return forgers.into_iter().filter_map(|id| self.name(id)).collect();
        }
        Vec::new()
    }

    fn is_ignored(&self, delivery: &Action, state: &[Word]) -> bool {
        self.reaction(delivery, state).is_some_and(|(before, it)| it.state == before && it.commands.is_empty())
    }

    fn keeps_state(&self, event: &Action, state: &[Word]) -> bool {
        self.reaction(event, state).is_some_and(|(before, reaction)| reaction.state == before)
    }

    fn timers_set(&self, event: &Action, state: &[Word]) -> Vec<Value> {
        let commands = self.reaction(event, state).into_iter().flat_map(|(_, reaction)| reaction.commands);
        commands
            .filter_map(|command| match command {
                Command::SetTimer { timer, .. } => {
                    Some(self.behaviour.value(Kind::Timer, timer).with_names(&|id| self.name(id)))
                }
                _ => None,
            })
            .collect()
    }
}
