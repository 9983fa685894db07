//! One step of a ready-made store: it passes an input to the [actor](crate::actor), and turns the output into effects.

use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use quorate::Id;
use quorate::model::{Refusal, Rename, Renaming};

use super::links::{Description, Links};
use super::wire::{Command, Content, Effect, Kind, Own, Reply, ServerStep, Stranded};
use crate::actor::{self, Action, Actor, Dialect, Leftovers};
use crate::server::redis::{self, Request};
use crate::server::{Calls, Effects, Note, Session, Store, Word};
use crate::service::clients::Client;
use crate::service::sql::Request as SqlRequest;
use crate::service::zookeeper::{Ask, Command as ZooKeeperCommand};
use crate::service::{self, Saving, Service, Setting, bucket, etcd, queue, sql, zookeeper};
use crate::sql::Observers;

/// A script of Redis. It gets a function that executes a command, and the arguments of its call.
pub type Script = fn(&mut dyn FnMut(&[Word]) -> redis::Reply, &[Word]) -> redis::Reply;

/// The address of a function differs between two processes, so a script is known by its name.
#[derive(Clone, Debug)]
pub(super) struct NamedScript(pub(super) &'static str, pub(super) Script);

impl PartialEq for NamedScript {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}

impl Eq for NamedScript {}

impl Hash for NamedScript {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.hash(state);
    }
}

impl Rename for NamedScript {
    fn rename(&self, _: &Renaming<'_>) -> Self {
        self.clone()
    }
}

/// A service in the types of the wire.
pub(super) trait Served: Service + PartialEq + Send + Sync + 'static {
    const KIND: Kind;

    /// `None` for a command of another store.
    fn request(command: &Command) -> Option<Self::Request>;

    fn reply(reply: Self::Reply) -> Reply;

    fn step(step: Self::Step) -> ServerStep;

    fn own_step(step: &ServerStep) -> Option<Self::Step>;

    fn set(&mut self, setting: Setting);

    fn serve_with(&mut self, _: &[NamedScript], session: Session, request: &Self::Request) -> Effects<Self::Reply> {
        self.serve(session, request)
    }
}

/// Implements the items of [`Served`] that only name the store.
macro_rules! of_kind {
    ($kind:ident) => {
        const KIND: Kind = Kind::$kind;

        fn step(step: Self::Step) -> ServerStep {
            ServerStep::$kind(step)
        }

        fn own_step(step: &ServerStep) -> Option<Self::Step> {
            if let ServerStep::$kind(step) = step { Some(Clone::clone(step)) } else { None }
        }
    };
    ($kind:ident, plain) => {
        of_kind!($kind);

        fn request(command: &Command) -> Option<Self::Request> {
            if let Command::$kind(request) = command { Some(request.clone()) } else { None }
        }

        fn reply(reply: Self::Reply) -> Reply {
            Reply::$kind(reply)
        }

        fn set(&mut self, setting: Setting) {
            self.setting = setting;
        }
    };
}

impl Served for service::redis::Server {
    of_kind!(Redis, plain);

    /// `FCALL name arguments…` runs a script.
    fn serve_with(&mut self, scripts: &[NamedScript], session: Session, request: &Request) -> Effects<redis::Reply> {
        let words = if let Request::Command(words) = request { &words[..] } else { &[] };
        let (Some("FCALL"), [_, name, arguments @ ..]) = (service::redis::name_of(request).as_deref(), words) else {
            return self.serve(session, request);
        };
        let Some(NamedScript(_, script)) = scripts.iter().find(|script| Some(script.0) == name.text()) else {
            Refusal::new(format!("Redis has no script `{name}`; add it to the role with `.script`"))
                .by_mistake()
                .raise()
        };

        let effects = self.redis.script(session, |execute| script(execute, arguments));
        self.within_budget(Some(session.client()), effects)
    }
}

impl Served for etcd::Server {
    of_kind!(Etcd, plain);
}

impl Served for queue::Server {
    of_kind!(Queue, plain);
}

impl Served for bucket::Server {
    of_kind!(Bucket, plain);
}

impl Served for sql::Server {
    of_kind!(Sql);

    fn request(command: &Command) -> Option<SqlRequest> {
        let Command::Sql(statement) = command else { return None };
        Some(SqlRequest::Statement(statement.clone(), statement.sort_keys().to_vec()))
    }

    fn reply(reply: Self::Reply) -> Reply {
        Reply::Sql(reply)
    }

    fn set(&mut self, setting: Setting) {
        self.setting = setting;
        self.options.rules.observers = if setting.has_all_races { Observers::OfWrites } else { Observers::None };
    }
}

impl Served for zookeeper::Server {
    of_kind!(ZooKeeper);

    fn request(command: &Command) -> Option<ZooKeeperCommand> {
        let (number, ask) = match command {
            Command::ZooKeeper(number, request) => (Some(*number), Ask::Tree(request.clone())),
            Command::Resume(number) => (Some(*number), Ask::Resume),
            Command::Forget => (None, Ask::Forget),
            _ => return None,
        };
        Some(ZooKeeperCommand { session_id: number.map(|number| i64::from(number).into()), ask })
    }

    fn reply(answer: Self::Reply) -> Reply {
        Reply::ZooKeeper(answer.reply)
    }

    fn set(&mut self, setting: Setting) {
        self.setting = setting;
    }
}

/// A caller is a client and its line.
struct Rust<'a>(&'a [NamedScript]);

impl<T: Served> Dialect<T> for Rust<'_> {
    type Command = Command;
    type Name = u8;
    type Caller = (Id, u8);
    type Answer = Option<Reply>;

    fn request(command: &Command) -> T::Request {
        T::request(command).expect("the client library sends a command only to its kind of store")
    }

    fn answer(reply: T::Reply) -> Option<Reply> {
        Some(T::reply(reply))
    }

    fn closed() -> Option<Reply> {
        None
    }

    fn serve(&mut self, store: &mut T, session: Session, command: &Command) -> Effects<T::Reply> {
        store.serve_with(self.0, session, &<Self as Dialect<T>>::request(command))
    }
}

/// The state of a store.
#[derive(Clone, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(super) struct Node<T> {
    pub(super) service: T,
    calls: Calls<Option<Reply>, u8, (Id, u8)>,
    leftovers: Leftovers<Command, u8>,
    pub(super) client: Client,
    pub(super) late: Option<u8>,
    pub(super) scripts: Vec<NamedScript>,
    /// The commands that make its first contents, until it has started.
    pub(super) first: Vec<Command>,
}

/// Why a store takes a step.
pub struct Input(pub(super) Cause);

pub(super) enum Cause {
    Start { is_restart: bool },
    Packet(Id, Content),
    Own(Own),
}

/// What a step asks of its node.
pub struct Output<T> {
    /// What it saves, before all else.
    pub(super) disk: Option<T>,
    pub(super) effects: Vec<Effect>,
}

/// The role of a store. These methods are not generic, so they are compiled only once.
#[allow(missing_docs, unnameable_types)]
pub trait ReadyMade: Sized {
    fn describe(&self) -> Description;

    fn step(&mut self, id: Id, input: Input, links: &Links) -> Output<Self>;
}

/// What a store offers in one state, each as its timer or option.
#[derive(Default)]
struct Offered {
    /// The first one ends a leftover.
    choices: Vec<Vec<Own>>,
    detours: BTreeSet<Own>,
}

impl<T: Served> Node<T> {
    pub(super) fn new(service: T, client: Client) -> Self {
        let (calls, leftovers, scripts, first) = Default::default();
        Self { service, calls, leftovers, client, late: None, scripts, first }
    }

    pub(super) fn describe(&self, omissions: Vec<String>) -> Description {
        let service = self.service.clone();
        let fate = move |setting: &Setting, call: &_| {
            let mut service = service.clone();
            service.set(*setting);
            actor::fate::<T, Rust<'_>>(&service, call)
        };
        Description { kind: T::KIND, client: self.client, late: self.late, omissions, fate: Arc::new(fate) }
    }

    pub(super) fn step(&mut self, id: Id, Input(cause): Input, links: &Links) -> Output<Self> {
        let link = links.of(id).expect("the node is a store");
        let is_first_start = matches!(cause, Cause::Start { is_restart: false });
        let is_due = is_first_start || matches!(cause, Cause::Own(Own::Fsync));
        let before = if matches!(cause, Cause::Start { .. }) { Offered::default() } else { self.offered() };
        let taken = if let Cause::Own(own) = &cause { Some(own.clone()) } else { None };

        self.service.set(link.setting);
        let old_disk = self.disk();
        let (mut effects, notes) = self.react(id, cause);
        notes.iter().for_each(|note| links.report(link, note));
        self.offer(before, taken.as_ref(), &mut effects);

        let disk = self.disk();
        let has_changed = disk != old_disk;
        if has_changed && !is_due && self.service.saving() == Saving::Later {
            effects.push(Effect::Timer(Own::Fsync, Some(0..=0)));
        }
        let saves = is_due || has_changed && self.service.saving() == Saving::AtOnce;
        Output { disk: saves.then_some(disk), effects }
    }

    /// What survives a crash.
    fn disk(&self) -> Self {
        let mut service = self.service.clone();
        _ = service.restart();
        Self { late: self.late, scripts: self.scripts.clone(), ..Self::new(service, self.client) }
    }

    fn react(&mut self, id: Id, cause: Cause) -> (Vec<Effect>, Vec<Note>) {
        let (calls, leftovers) = (std::mem::take(&mut self.calls), std::mem::take(&mut self.leftovers));
        let mut actor = Actor::new(self.service.clone(), calls, leftovers, Rust(&self.scripts));
        let mut ended = None;
        match cause {
            Cause::Start { is_restart } => {
                let first = std::mem::take(&mut self.first);
                let filled =
                    first.iter().flat_map(|it| actor.dialect.serve(&mut actor.store, id.into(), it).timers).collect();
                actor.start(is_restart, filled);
            }
            Cause::Packet(client, content) => ended = receive(&mut actor, client, content),
            Cause::Own(own) => _ = action_of::<T>(own).and_then(|action| actor.perform(&action)),
        }
        actor.finish();

        let Actor { store, calls, leftovers, output, .. } = actor;
        let mut effects = Vec::new();
        for (action, time) in output.timers {
            let client =
                if let Action::Expire(expiry) = &action { store.client_of_session_timer(expiry) } else { None };
            effects.push(match client {
                Some(client) => Effect::SessionTimer(own_of::<T>(action), time, client),
                None => Effect::Timer(own_of::<T>(action), time),
            });
        }
        for note in &output.notes {
            if let Note::Event { client, session_id, event } = note.clone() {
                effects.push(Effect::Send(client, Content::Event(session_id, event)));
            }
        }
        for ((client, line), reply) in output.answers {
            effects.push(Effect::Send(
                client,
                Content::Answer { line, reply, is_open: calls.find(client, &line).is_some() },
            ));
        }
        effects.extend(ended);

        (self.service, self.calls, self.leftovers) = (store, calls, leftovers);
        (effects, output.notes)
    }

    fn offered(&self) -> Offered {
        let ends = self.leftovers.due().map(|leftover| Own::Server(Action::End(leftover.clone()))).collect();
        let options = |steps: Vec<T::Step>| steps.into_iter().map(|step| own_of::<T>(Action::Take(step))).collect();

        let mut choices = Vec::from_iter([ends].into_iter().chain(self.service.choices().into_iter().map(options)));
        choices.iter_mut().for_each(|options: &mut Vec<Own>| options.sort());
        Offered { choices, detours: self.service.detours().into_iter().map(T::step).map(Own::Detour).collect() }
    }

    /// Updates the choices and the timers of detours. `taken` has closed its choice, or has fired.
    fn offer(&self, mut before: Offered, taken: Option<&Own>, effects: &mut Vec<Effect>) {
        let mut after = self.offered();
        let count = before.choices.len().max(after.choices.len());
        before.choices.resize(count, Vec::new());
        after.choices.resize(count, Vec::new());

        for (place, (old, new)) in before.choices.into_iter().zip(after.choices).enumerate() {
            if old != new || taken.is_some_and(|taken| old.contains(taken)) {
                effects.push(Effect::Choose(format!("store {place}"), new));
            }
        }

        before.detours.retain(|detour| Some(detour) != taken);
        effects.extend(before.detours.difference(&after.detours).map(|it| Effect::Timer(it.clone(), None)));
        effects.extend(after.detours.difference(&before.detours).map(|it| Effect::Timer(it.clone(), Some(0..=0))));
    }
}

/// Handles a message of a client. Returns the confirmation if that has closed a line.
fn receive<T: Served>(actor: &mut Actor<T, Rust<'_>>, client: Id, content: Content) -> Option<Effect> {
    match content {
        Content::Call(line, call) => actor.call(client.into(), &call, Some((client, line))),
        Content::End(line) => {
            if actor.withdraw(|caller| *caller == (client, line)) {
                actor.output.answers.push(((client, line), None));
            }
            actor.end_session(client, &line);
            return Some(Effect::Send(client, Content::Ended(line)));
        }
        Content::Closed => actor.lose_connection(client),
        Content::Stranded(Stranded::Late, call) => actor.execute_late(client, &call),
        Content::Stranded(Stranded::Kept, call) => actor.keep(client, call),
        // The cluster discards the answer.
        Content::Stranded(Stranded::Last, call) => actor.call(client.into(), &call, Some((client, 0))),
        Content::PassesLate => actor.output.notes.push(Note::PassesLate),
        Content::Stranded(Stranded::Dropped, _) => {}
        Content::Answer { .. } | Content::Ended(_) | Content::Event(..) | Content::Intent(..) => {
            unreachable!("no client sends that")
        }
    }
    None
}

fn own_of<T: Served>(action: Action<T::Step, Command, u8>) -> Own {
    Own::Server(match action {
        Action::Expire(expiry) => Action::Expire(expiry),
        Action::Take(step) => Action::Take(T::step(step)),
        Action::MakeDue(leftover) => Action::MakeDue(leftover),
        Action::End(leftover) => Action::End(leftover),
    })
}

fn action_of<T: Served>(own: Own) -> Option<Action<T::Step, Command, u8>> {
    match own {
        Own::Server(Action::Expire(expiry)) => Some(Action::Expire(expiry)),
        Own::Server(Action::Take(step)) | Own::Detour(step) => T::own_step(&step).map(Action::Take),
        Own::Server(Action::MakeDue(leftover)) => Some(Action::MakeDue(leftover)),
        Own::Server(Action::End(leftover)) => Some(Action::End(leftover)),
        Own::Fsync | Own::Client(..) | Own::Order(_) => None,
    }
}
