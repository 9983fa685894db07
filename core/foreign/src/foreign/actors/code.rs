//! Calls a model's handlers, recorders and properties, as `ActorModel::next_state` does.

use std::borrow::Cow;
use std::sync::Arc;

use parking_lot::Mutex;
use quorate_cluster::model::NetworkKind;
use quorate_system::store::Interner;
use quorate_system::store::table::Table;
use quorate_system::system::{PropertySet, StepKind, Word};
use stateright::Model;
use stateright::actor::{
    ActorModel, ActorModelAction, ActorModelState, Command, Envelope, Id, Out, is_no_op, is_no_op_with_timer,
};

use super::inboxes::{Inboxes, Letter};
use super::parts::{Parts, Runtime, RuntimeOf, SharedActor, SharedHistory};
use super::presenter::{ActionOf, kind_of};
use super::values::Values;
use super::view::View;
use super::words::{Code, Event, Traffic};
use crate::foreign::cards::finds;
use crate::foreign::check::Monitor;

pub(super) struct TypedCode<'a, A: SharedActor, C, H: SharedHistory> {
    model: &'a ActorModel<A, C, H>,
    monitor: &'a Monitor,
    parts: Parts<'a, A, H>,
    initial: Box<[Word]>,
    /// Those without a message.
    actions: Values<'a, ActionOf<A>>,
    /// Each is an actor and a key.
    choices: Interner<(Id, String)>,
    /// By runtime.
    own_events: Table<Box<[Event]>>,
    /// By thread.
    views: Vec<Mutex<View<A, H>>>,
}

impl<'a, A: SharedActor, C, H: SharedHistory> TypedCode<'a, A, C, H> {
    pub(super) fn new(model: &'a ActorModel<A, C, H>, monitor: &'a Monitor) -> Self {
        let state = model.init_states().pop().expect("an actor model has one initial state");
        let parts = Parts::new(&state, monitor);
        let initial = parts.words(&state);
        let views =
            (0..monitor.options().threads).map(|_| Mutex::new(View::new(state.clone(), initial.clone()))).collect();
        Self {
            model,
            monitor,
            parts,
            initial,
            actions: Values::new(monitor),
            choices: Interner::default(),
            own_events: Table::default(),
            views,
        }
    }

    pub(super) fn with_state<T>(&self, words: &[Word], read: impl FnOnce(&ActorModelState<A, H>) -> T) -> T {
        let view = rayon::current_thread_index().and_then(|ix| self.views.get(ix)).unwrap_or(&self.views[0]);
        read(view.lock().show(&self.parts, words))
    }

    fn action(&self, Event { kind, number }: Event) -> Cow<'_, ActionOf<A>> {
        match kind {
            StepKind::Drop => Cow::Owned(ActorModelAction::Drop(self.parts.envelopes.get(number).clone())),
            StepKind::Deliver => {
                let Envelope { src, dst, msg } = self.parts.envelopes.get(number).clone();
                Cow::Owned(ActorModelAction::Deliver { src, dst, msg })
            }
            _ => Cow::Borrowed(self.actions.get(number)),
        }
    }

    fn events_of(&self, Runtime { actor, timers, is_crashed, choices, .. }: &RuntimeOf<A>) -> Box<[Event]> {
        let actor = Id::from(*actor);
        let mut actions: Vec<_> = timers.iter().map(|timer| ActorModelAction::Timeout(actor, timer.clone())).collect();
        for (key, options) in choices.map.iter() {
            let select = |random| ActorModelAction::SelectRandom { actor, key: key.clone(), random };
            actions.extend(options.iter().cloned().map(select));
        }
        // Stateright hashes the timers and choices of all actors as one list, so it cannot tell whose they are.
        if !actions.is_empty() && self.model.actors.len() > 1 {
            self.monitor.note_collisions("ActorModelState", 2);
        }
        if self.model.max_crashes > 0 {
            actions.push(if *is_crashed { ActorModelAction::Recover(actor) } else { ActorModelAction::Crash(actor) });
        }
        actions
            .into_iter()
            .map(|action| Event { kind: kind_of(&action), number: self.actions.intern(action) })
            .collect()
    }

    /// Runs the handler of an action. `None` if stateright ignores the action.
    fn run(
        &self,
        action: &ActionOf<A>,
        state: &mut Cow<'_, A::State>,
        runtime: &mut Cow<'_, RuntimeOf<A>>,
    ) -> Option<Out<A>> {
        let actor = &self.model.actors[runtime.actor];
        let mut out = Out::new();
        match action {
            ActorModelAction::Drop(_) => {}
            ActorModelAction::Deliver { .. } if runtime.is_crashed => return None,
            ActorModelAction::Deliver { src, dst, msg } => {
                actor.on_msg(*dst, state, *src, msg.clone(), &mut out);
                if is_no_op(state, &out) && self.parts.inboxes.kind() != NetworkKind::Fifo {
                    return None;
                }
            }
            ActorModelAction::Timeout(id, timer) => {
                actor.on_timeout(*id, state, timer, &mut out);
                if is_no_op_with_timer(state, &out, timer) {
                    return None;
                }
                runtime.to_mut().timers.cancel(timer);
            }
            ActorModelAction::SelectRandom { actor: id, key, random } => {
                actor.on_random(*id, state, random, &mut out);
                runtime.to_mut().choices.remove(key);
            }
            ActorModelAction::Crash(_) => {
                let runtime = runtime.to_mut();
                runtime.timers.cancel_all();
                runtime.choices.map.clear();
                runtime.is_crashed = true;
            }
            ActorModelAction::Recover(id) => {
                *state = Cow::Owned(actor.on_start(*id, &runtime.storage, &mut out));
                runtime.to_mut().is_crashed = false;
            }
        }
        Some(out)
    }

    /// The running timers that a handler's commands set again, as the numbers of their timeouts.
    fn renewed(&self, out: &Out<A>, runtime: &RuntimeOf<A>) -> Vec<u32> {
        let is_set = |timer: &&A::Timer| out.iter().any(|it| matches!(it, Command::SetTimer(set, _) if set == *timer));
        let number =
            |timer: &A::Timer| self.actions.intern(ActorModelAction::Timeout(runtime.actor.into(), timer.clone()));
        runtime.timers.iter().filter(is_set).map(number).collect()
    }

    /// Executes the commands of a handler, and returns what it sends.
    fn execute(&self, out: Out<A>, runtime: &mut Cow<'_, RuntimeOf<A>>) -> Vec<Letter> {
        let mut sent = Vec::new();
        for command in out {
            match command {
                Command::Send(dst, msg) => {
                    sent.push(self.parts.letter(Envelope { src: runtime.actor.into(), dst, msg }));
                }
                Command::SetTimer(timer, _) => _ = runtime.to_mut().timers.set(timer),
                Command::CancelTimer(timer) => _ = runtime.to_mut().timers.cancel(&timer),
                Command::ChooseRandom(key, options) if options.is_empty() => _ = runtime.to_mut().choices.remove(&key),
                Command::ChooseRandom(key, options) => runtime.to_mut().choices.insert(key, options),
                Command::Save(storage) => runtime.to_mut().storage = Some(storage),
            }
        }
        sent
    }
}

impl<A: SharedActor, C: Sync, H: SharedHistory> Code for TypedCode<'_, A, C, H> {
    fn initial(&self) -> &[Word] {
        &self.initial
    }

    fn inboxes(&self) -> &Inboxes {
        &self.parts.inboxes
    }

    fn own_events(&self, actor: usize, local: Word) -> &[Event] {
        let (_, runtime) = self.parts.locals[actor].get(local);
        self.own_events.get_or_set(runtime as usize, || self.events_of(self.parts.runtimes.get(runtime)))
    }

    fn is_crashed(&self, actor: usize, local: Word) -> bool {
        let (_, runtime) = self.parts.locals[actor].get(local);
        self.parts.runtimes.get(runtime).is_crashed
    }

    fn handle(&self, actor: usize, local: Word, event: Event) -> Option<(Word, Traffic)> {
        let Parts { states, runtimes, locals, .. } = &self.parts;
        let (mut state_number, mut runtime_number) = locals[actor].get(local);
        let mut state = Cow::Borrowed(&**states[actor].get(state_number));
        let mut runtime = Cow::Borrowed(runtimes.get(runtime_number));
        let out = self.run(&self.action(event), &mut state, &mut runtime)?;
        let renewed = self.renewed(&out, &runtime);
        let sent = self.execute(out, &mut runtime);
        if let Cow::Owned(state) = state {
            state_number = states[actor].intern(Arc::new(state));
        }
        if let Cow::Owned(runtime) = runtime {
            runtime_number = runtimes.intern(runtime);
        }
        let received = (event.kind == StepKind::Deliver).then_some(event.number);
        Some((locals[actor].intern((state_number, runtime_number)), Traffic { received, sent, renewed }))
    }

    fn choice_of(&self, event: Event) -> u32 {
        let ActorModelAction::SelectRandom { actor, key, .. } = self.actions.get(event.number) else {
            unreachable!("the event takes an option")
        };
        self.choices.intern((*actor, key.clone()))
    }

    fn record(&self, history: Word, Traffic { received, sent, .. }: &Traffic) -> Word {
        let received = received.map(|envelope| (self.model.record_msg_in, envelope));
        let sent = sent.iter().map(|letter| (self.model.record_msg_out, letter.envelope));
        let mut changed = None;
        for (record, envelope) in received.into_iter().chain(sent) {
            let Envelope { src, dst, msg } = self.parts.envelopes.get(envelope);
            let before = changed.as_ref().unwrap_or_else(|| self.parts.histories.get(history));
            changed = record(&self.model.cfg, before, Envelope { src: *src, dst: *dst, msg }).or(changed);
        }
        changed.map_or(history, |changed| self.parts.histories.intern(changed))
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> Option<PropertySet> {
        self.with_state(state, |state| {
            let is_inside = Model::within_boundary(self.model, state);
            is_inside.then(|| open.filter(|ix| finds(&self.model.properties[ix], self.model, state)))
        })
    }

    fn action_ix(&self, state: &[Word], event: Event) -> usize {
        let mut actions = Vec::new();
        self.with_state(state, |state| self.model.actions(state, &mut actions));
        let wanted = self.action(event);
        actions.iter().position(|action| *action == *wanted).expect("stateright has the same actions")
    }
}
