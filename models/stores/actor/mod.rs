//! A store as a node: it matches replies with calls, and keeps the sessions of its clients.
//!
//! A role in Rust and a node in Python both run this actor. They differ only in their [`Dialect`]: the types of their
//! commands, and of the names for sessions and callers. For each step, the node makes an [`Actor`] of its state, gives it one
//! input, and carries out its [`Output`].
//!
//! [`leftovers`] has what follows a lost connection.

mod leftovers;

use std::ops::RangeInclusive;

use quorate::Id;
use quorate::model::Refusal;

pub(crate) use self::leftovers::{Leftover, Leftovers, fate};
use crate::server::{Calls, Effects, Expiry, Note, Phase, Session};
use crate::service::Service;

/// How the clients in one language talk to a store.
pub(crate) trait Dialect<T: Service> {
    /// A request as it is in a message.
    type Command: Clone + Ord;
    /// A client's name for a session.
    type Name: Clone + Ord;
    /// Where an answer goes.
    type Caller;
    type Answer;

    fn request(command: &Self::Command) -> T::Request;

    fn answer(reply: T::Reply) -> Self::Answer;

    /// The answer to a call whose session has ended.
    fn closed() -> Self::Answer;

    fn serve(&mut self, store: &mut T, session: Session, command: &Self::Command) -> Effects<T::Reply>;
}

/// What a call does with the session that it names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(crate) enum Opens {
    /// It opens the session if that is not open.
    IfNeeded,
    /// It fails unless the session is open.
    Never,
    /// The session must be new.
    Once,
    /// It replaces an open session.
    Again,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(crate) struct Call<Command, Name> {
    /// `None` asks for the next event of the session.
    pub(crate) command: Option<Command>,
    /// `None` for a session that ends with this call.
    pub(crate) session: Option<Name>,
    pub(crate) opens: Opens,
}

/// A timer or an option of the actor.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(crate) enum Action<Step, Command, Name> {
    Expire(Expiry),
    Take(Step),
    /// This leftover must end before more time passes.
    MakeDue(Leftover<Command, Name>),
    End(Leftover<Command, Name>),
}

pub(crate) type CallOf<T, D> = Call<<D as Dialect<T>>::Command, <D as Dialect<T>>::Name>;
pub(crate) type ActionOf<T, D> = Action<<T as Service>::Step, <D as Dialect<T>>::Command, <D as Dialect<T>>::Name>;

/// The range of a timer in milliseconds, or `None` to cancel it. With `0..=0` it may fire at any moment.
pub(crate) type Time = Option<RangeInclusive<u64>>;

/// What a step does besides changing the state.
pub(crate) struct Output<T: Service, D: Dialect<T>> {
    /// Its events leave before the answers.
    pub(crate) notes: Vec<Note>,
    pub(crate) answers: Vec<(D::Caller, D::Answer)>,
    pub(crate) timers: Vec<(ActionOf<T, D>, Time)>,
}

/// A store during one step.
pub(crate) struct Actor<T: Service, D: Dialect<T>> {
    pub(crate) store: T,
    pub(crate) calls: Calls<D::Answer, D::Name, D::Caller>,
    pub(crate) leftovers: Leftovers<D::Command, D::Name>,
    pub(crate) dialect: D,
    pub(crate) output: Output<T, D>,
    /// The timed steps whose timers are set.
    timed_steps: Vec<(T::Step, u32)>,
}

impl<T: Service, D: Dialect<T>> Actor<T, D> {
    pub(crate) fn new(
        store: T,
        calls: Calls<D::Answer, D::Name, D::Caller>,
        leftovers: Leftovers<D::Command, D::Name>,
        dialect: D,
    ) -> Self {
        let output = Output { notes: Vec::new(), answers: Vec::new(), timers: Vec::new() };
        Self { timed_steps: store.timed_steps(), store, calls, leftovers, dialect, output }
    }

    /// Sets the timers of the contents with which the store starts. `filled` has those of its first contents.
    pub(crate) fn start(&mut self, is_restart: bool, filled: Vec<(Expiry, Time)>) {
        self.timed_steps.clear();
        self.apply(|store| store.restart().followed_by(Effects { timers: filled, ..Effects::default() }));
        self.output.timers.retain(|(_, time)| time.is_some());
        if is_restart {
            self.apply(T::recover);
        }
    }

    /// Serves a call of an open connection. A new session is numbered like `first`, which has the client.
    pub(crate) fn call(&mut self, first: Session, call: &CallOf<T, D>, caller: Option<D::Caller>) {
        self.call_in(Phase::Open, first, call, caller);
    }

    /// The same for the connection whose sessions are in this phase.
    pub(crate) fn call_in(&mut self, phase: Phase, first: Session, call: &CallOf<T, D>, caller: Option<D::Caller>) {
        let open = call.session.as_ref().and_then(|name| self.session_named(first.client(), phase, name));
        match (call.opens, open) {
            (Opens::Never, None) => return self.fail(caller),
            (Opens::Once, Some(_)) => {
                Refusal::new("a task begins a transaction inside another; pass the outer one, or spawn a task").raise()
            }
            (Opens::Again, Some(session)) => self.close(vec![session]),
            _ => {}
        }

        let session = if phase == Phase::Open {
            let session = self.calls.open_like(first, call.session.clone()).unwrap_or_else(|refusal| refusal.raise());
            caller.into_iter().for_each(|caller| self.calls.wait(session, caller));
            session
        } else {
            // No caller waits for the reply to a late request.
            let session = open.map_or_else(|| self.calls.open_like(first, None), Ok).unwrap_or_else(|it| it.raise());
            self.calls.detach(session, phase);
            session
        };
        let effects = call.command.as_ref().map(|command| self.dialect.serve(&mut self.store, session, command));
        self.apply(|_| effects.unwrap_or_default());

        if phase != Phase::Open {
            self.close_unless_noticeable(session);
        }
    }

    /// The client has closed one session, and stays connected.
    pub(crate) fn end_session(&mut self, client: Id, name: &D::Name) {
        let session = self.session_named(client, Phase::Open, name);
        self.close(Vec::from_iter(session));
    }

    /// Forgets the waiting call that `is_it` selects, and returns whether there was one. A stream stays open without its call.
    pub(crate) fn withdraw(&mut self, is_it: impl Fn(&D::Caller) -> bool) -> bool {
        let withdrawn = self.calls.withdraw(is_it);
        if let Some((session, false)) = withdrawn {
            self.apply(|store| store.disconnect(session));
        }
        withdrawn.is_some()
    }

    /// Handles a timer or an option. `None` if it is not possible in this state.
    pub(crate) fn perform(&mut self, action: &ActionOf<T, D>) -> Option<()> {
        match action {
            Action::Expire(expiry) => self.apply(|store| store.expire(expiry)),
            Action::Take(step) => {
                self.timed_steps.retain(|(other, _)| other != step);
                let effects = self.store.take(step)?;
                self.apply(|_| effects);
            }
            Action::MakeDue(leftover) => self.leftovers.make_due(leftover),
            Action::End(leftover) => self.end_leftover(leftover),
        }
        Some(())
    }

    /// Must follow the input of each step.
    pub(crate) fn finish(&mut self) {
        while let Some(session) = self.calls.next_ended() {
            self.close(vec![session]);
        }

        let (before, after) = (std::mem::take(&mut self.timed_steps), self.store.timed_steps());
        let ended = before.iter().filter(|it| !after.contains(it)).map(|(step, _)| (step, None));
        let begun = after.iter().filter(|it| !before.contains(it)).map(|(step, ms)| (step, Some(0..=u64::from(*ms))));
        self.output.timers.extend(ended.chain(begun).map(|(step, time)| (Action::Take(step.clone()), time)));
    }

    /// Changes the store, and passes its replies to the calls that wait for them.
    pub(crate) fn apply(&mut self, change: impl FnOnce(&mut T) -> Effects<T::Reply>) {
        let Effects { replies, timers, notes, .. } = change(&mut self.store);
        self.output.notes.extend(notes);
        self.output.timers.extend(timers.into_iter().map(|(expiry, time)| (Action::Expire(expiry), time)));

        let answers = replies.into_iter().map(|(session, reply)| (session, D::answer(reply))).collect();
        self.output.answers.extend(self.calls.settle(answers, |session| self.store.has_session(session)));
    }

    fn session_named(&self, client: Id, phase: Phase, name: &D::Name) -> Option<Session> {
        self.calls.in_phase(client, phase).find_map(|(session, other)| (other == Some(name)).then_some(session))
    }

    fn close(&mut self, mut sessions: Vec<Session>) {
        let mut all = Effects::default();
        while let Some(session) = self.next_to_close(&sessions) {
            sessions.retain(|other| *other != session);
            let callers = self.calls.close(session);
            self.fail(callers);
            all = all.followed_by(self.store.disconnect(session));
        }
        self.apply(|_| all);
    }

    /// The order decides which waiting statements still run. Holders come first, as their waiters have arrived.
    fn next_to_close(&self, open: &[Session]) -> Option<Session> {
        let waits = self.store.waits();
        let rank = |session: Session| {
            let is_waiting = waits.iter().any(|(waiter, _)| *waiter == session);
            (is_waiting, waits.iter().position(|(_, holder)| *holder == session))
        };
        open.iter().copied().min_by_key(|session| session.is_of_task().then(|| rank(*session)))
    }

    fn fail(&mut self, callers: impl IntoIterator<Item = D::Caller>) {
        self.output.answers.extend(callers.into_iter().map(|caller| (caller, D::closed())));
    }
}
