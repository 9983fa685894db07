//! Carries out one action on a store, and matches its replies with their callers.

use std::collections::BTreeMap;

use quorate::Id;
use quorate::dynamic::Term;
use quorate::model::{CountDown, Refusal};

use super::hosted::{Caveat, Hosted, Outcome, item, or_default};
use crate::plain::{Plain, items, tuple};
use crate::server::{Calls, Effects, Expiry, Phase, Session};

fn list(items: impl IntoIterator<Item = Term>) -> Term {
    Term::List(items.into_iter().collect())
}

fn encoded(outcome: Outcome) -> Term {
    match outcome {
        Ok(value) => tuple([Term::Null, value]),
        Err((name, message)) => tuple([name.into(), message.term()]),
    }
}

/// The phase of the sessions of a lost connection with this number, or of the present one for `null`.
fn phase_of(number: &Term) -> Option<Phase> {
    Some(Option::read(number)?.map_or(Phase::Open, Phase::Lingering))
}

/// `None` if a field of the request has another form.
pub(super) fn act<T: Hosted>(request: &Term) -> Option<Term> {
    let action = String::read(&request["action"])?;
    if action == "label" {
        let timer = Expiry::read(&request["timer"]).map(|timer| timer.to_string());
        let step = timer.or_else(|| T::label(&request["option"]));
        let label = step.or_else(|| Some(T::request(&request["command"])?.to_string()))?;
        return Some(Term::record([("label", label.term())]));
    }
    if action == "part" {
        return Some(Term::record([("part", item(&request["stored"], &String::read(&request["name"])?).clone())]));
    }
    let mut before = T::load(&request["stored"], &request["live"][0], request)?;
    if action == "read" {
        // A property sees no key after its deadline either. This copy of the store is not kept.
        _ = before.catch_up();
    }
    let calls = or_default(&request["live"][1])?;
    let mut host =
        Host { store: before.clone(), calls, replies: vec![], timers: vec![], caveats: vec![], stages: vec![] };
    let client = Id::read(&request["client"]);
    match action.as_str() {
        "call" => host.call(client?, request, T::serve)?,
        "script" | "read" => host.call(client?, request, T::serve_in_script)?,
        "catch_up" => host.apply(None, T::catch_up),
        "end_script" => host.apply(None, T::end_script),
        "withdraw" => host.withdraw(&request["reply"]),
        "close" => match Option::<Term>::read(&request["session"])? {
            Some(name) => host.end_session(client?, &name),
            None => host.close_connection(client?, request)?,
        },
        "keep" => host.keep(client?, request)?,
        "expire" => {
            let timer = Expiry::read(&request["timer"])?;
            host.apply(None, |store| store.expire(&timer));
        }
        "choose" => {
            let effects = host.store.choose(&request["option"])?;
            host.apply(None, |_| effects);
        }
        "restart" => host.restart(client?, items(&request["commands"])?)?,
        _ => return None,
    }
    host.close_ended_sessions();

    let needs = host.store.needs();
    if !needs.is_empty() {
        return Some(Term::record([("needs", list(needs))]));
    }
    Some(if action == "read" { host.into_reading(request, &before) } else { host.into_answer(request, &before) })
}

/// Answers the action `count_down`. It also applies to a disk, which has only `stored`.
pub(super) fn count_down<T: Hosted + CountDown>(request: &Term) -> Option<Term> {
    let mut store = T::load(&request["stored"], &request["live"][0], request)?;
    store.count_down(u32::read(&request["ms"])?);

    let (stored, live) = store.save();
    let parts = [("stored", stored), ("live", tuple([live, request["live"][1].clone()]))];
    Some(Term::record(parts.into_iter().filter(|(key, part)| request[*key] != Term::Null && request[*key] != *part)))
}

/// The keys whose entries differ in two maps. Each comes with its old and its new entry, or `null` for a missing one.
fn differences(old_and_new: [&Term; 2]) -> Term {
    let mut by_key = BTreeMap::new();
    for (side, map) in old_and_new.into_iter().enumerate() {
        let Term::Map { entries, .. } = map else { continue };
        for (key, entry) in entries.iter() {
            by_key.entry(key).or_insert([&Term::Null; 2])[side] = entry;
        }
    }

    let changed = by_key.into_iter().filter(|(_, [old, new])| old != new);
    list(changed.map(|(key, [old, new])| list([key, old, new].map(Term::clone))))
}

/// A store during one action.
struct Host<T> {
    store: T,
    calls: Calls<Term, Term, Term>,
    /// Each is a caller and its outcome.
    replies: Vec<Term>,
    /// Each is a timer, and the bounds of its time unless it is cancelled.
    timers: Vec<Term>,
    caveats: Vec<Caveat>,
    /// For an observer: the [stages](Hosted::stages) of the command.
    stages: Vec<Term>,
}

impl<T: Hosted> Host<T> {
    /// `opens` says what the command does with its session: `never` needs an open one, `once` a new one, `again`
    /// replaces an open one, and `null` takes either.
    fn call(
        &mut self,
        client: Id,
        request: &Term,
        serve: fn(&mut T, Session, &T::Request) -> Effects<T::Reply>,
    ) -> Option<()> {
        let name = Option::<Term>::read(&request["session"])?;
        let caller = request["caller"].clone();
        let phase = phase_of(&request["lost"])?;
        let open = name.as_ref().and_then(|name| self.session_named(client, phase, name));
        match (Option::<String>::read(&request["opens"])?.as_deref(), open) {
            (Some("never"), None) => {
                self.fail(caller);
                return Some(());
            }
            (Some("once"), Some(_)) => {
                Refusal::new("a task begins a transaction inside another; pass the outer one, or spawn a task").raise()
            }
            (Some("again"), Some(session)) => self.close(vec![session]),
            _ => {}
        }

        let first = Session::of_task(client, &request["task"]);
        let session = if phase == Phase::Open {
            let session = self.calls.open_like(first, name).unwrap_or_else(|refusal| refusal.raise());
            self.calls.wait(session, caller);
            session
        } else {
            // No caller waits for the reply to a late request.
            let session = open.map_or_else(|| self.calls.open_like(first, None), Ok).unwrap_or_else(|it| it.raise());
            self.calls.detach(session, phase);
            session
        };
        if request["command"] == Term::Null {
            self.apply(None, |_| Effects::default());
        } else {
            let command = T::request(&request["command"])?;
            if request["observed"] != Term::Null {
                self.stages = self.store.stages(session, &command);
            }
            self.apply(Some(&command), |store| serve(store, session, &command));
        }

        if phase != Phase::Open && !self.store.has_session(session) {
            self.calls.close(session);
        } else if request["may_close"] == Term::Bool(true) && !self.is_noticeable(session) {
            self.close(vec![session]);
        }
        Some(())
    }

    /// Lets a session linger for the sake of its late request, unless others cannot notice that request.
    fn keep(&mut self, client: Id, request: &Term) -> Option<()> {
        let Some(session) = self.session_named(client, Phase::Open, &request["session"]) else { return Some(()) };

        let command = T::request(&request["command"])?;
        if request["may_close"] != Term::Bool(true) || self.store.matters_late(session, &command) {
            self.calls.detach(session, phase_of(&request["lingers_as"])?);
        }
        Some(())
    }

    /// Whether others can notice that a session is open. One without a name has a command that waits, such as a blocking pop.
    fn is_noticeable(&self, session: Session) -> bool {
        self.store.lingers(session) || !(self.calls.is_named(session) || self.store.only_reads(session))
    }

    fn restart(&mut self, own: Id, commands: &[Term]) -> Option<()> {
        self.apply(None, T::restart);
        for command in commands {
            let command = T::request(command)?;
            let mut effects = self.store.serve(own.into(), &command);
            if let Some((_, error)) = effects.replies.drain(..).find_map(|(_, reply)| T::outcome(reply).err()) {
                Refusal::new(format!("the first contents of the store are invalid: `{command}` fails: {error}"))
                    .raise();
            }
            self.apply(None, |_| effects);
        }
        Some(())
    }

    /// A stream stays open without its call.
    fn withdraw(&mut self, reply: &Term) {
        if let Some((session, false)) =
            self.calls.withdraw(|caller| items(caller).and_then(<[_]>::first) == Some(reply))
        {
            self.apply(None, |store| store.disconnect(session));
        }
    }

    fn session_named(&self, client: Id, phase: Phase, name: &Term) -> Option<Session> {
        self.calls.in_phase(client, phase).find_map(|(session, other)| (other == Some(name)).then_some(session))
    }

    /// The client has closed one session, and stays connected.
    fn end_session(&mut self, client: Id, name: &Term) {
        let session = self.session_named(client, Phase::Open, name);
        self.close(Vec::from_iter(session));
    }

    /// Closes all sessions of a connection: the present one of the client, or the one with the number `lost`. Their calls
    /// get no answer, because the client has died or knows already.
    fn close_connection(&mut self, client: Id, request: &Term) -> Option<()> {
        let phase = phase_of(&request["lost"])?;
        let lingering = phase_of(&request["lingers_as"])?;
        let waits = self.store.waits();

        let mut closed = Vec::new();
        for session in Vec::from_iter(self.calls.in_phase(client, phase).map(|(session, _)| session)) {
            // A backend of PostgreSQL does not read its connection while it waits for a lock. An untimed check covers that,
            // because a session may linger for any time.
            let is_busy = request["is_timed"] == Term::Bool(true) && waits.iter().any(|(waiter, _)| *waiter == session);

            if lingering != Phase::Open && self.is_noticeable(session) {
                self.calls.detach(session, lingering);
            } else if is_busy {
                self.calls.detach(session, Phase::Ending);
            } else {
                self.calls.detach(session, phase);
                closed.push(session);
            }
        }

        self.close(closed);
        if phase == Phase::Open {
            self.apply(None, |store| store.lose(client));
        }
        Some(())
    }

    fn close_ended_sessions(&mut self) {
        while let Some(session) = self.calls.next_ended() {
            self.close(vec![session]);
        }
    }

    fn close(&mut self, mut sessions: Vec<Session>) {
        let mut all = Effects::default();
        while let Some(session) = self.next_to_close(&sessions) {
            sessions.retain(|other| *other != session);
            self.calls.close(session).into_iter().for_each(|caller| self.fail(caller));
            let effects = self.store.disconnect(session);
            all.replies.extend(effects.replies);
            all.timers.extend(effects.timers);
        }
        self.apply(None, |_| all);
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

    fn fail(&mut self, caller: Term) {
        self.replies.push(list([caller, encoded(Err(("ConnectionError", "the session is closed".to_owned())))]));
    }

    fn apply(&mut self, command: Option<&T::Request>, change: impl FnOnce(&mut T) -> Effects<T::Reply>) {
        let effects = change(&mut self.store);
        self.caveats.extend(self.store.caveats(command, &effects.replies));
        let replies = effects.replies.into_iter().map(|(session, reply)| (session, encoded(T::outcome(reply))));
        let answered = self.calls.settle(replies.collect(), |session| self.store.has_session(session));
        self.replies.extend(answered.into_iter().map(|(caller, outcome)| list([caller, outcome])));
        let ms = |ms: u64| Term::Int(ms.try_into().unwrap_or(i64::MAX));
        for (timer, time) in effects.timers {
            let bounds = time.into_iter().flat_map(|time| [ms(*time.start()), ms(*time.end())]);
            self.timers.push(list(std::iter::once(timer.term()).chain(bounds)));
        }
    }

    fn into_reading(self, request: &Term, before: &T) -> Term {
        let has_written = request["stored"] != Term::Null && self.store.save().0 != before.save().0;
        if has_written || !self.timers.is_empty() || self.replies.is_empty() {
            Refusal::new("a property can only read a store").raise();
        }
        Term::record([("replies", list(self.replies))])
    }

    fn into_answer(self, request: &Term, before: &T) -> Term {
        let (stored, live) = self.store.save();
        let observed = String::read(&request["observed"]).map(|part| {
            let versions = [&request["stored"]].into_iter().chain(&self.stages).chain([&stored]);
            let parts = Vec::from_iter(versions.map(|version| item(version, &part)));
            ("observed", list(parts.array_windows().copied().map(differences)))
        });

        let number = [&request["lost"], &request["lingers_as"]].into_iter().find_map(u8::read);
        let lingers = Id::read(&request["client"]).zip(number).map(|(client, number)| {
            ("lingers", self.calls.in_phase(client, Phase::Lingering(number)).next().is_some().term())
        });

        let state = [("stored", stored), ("live", tuple([live, self.calls.term()]))];
        Term::record(
            state.into_iter().filter(|(key, part)| request[*key] != *part).chain(observed).chain(lingers).chain([
                ("events", list(self.store.events())),
                ("replies", list(self.replies)),
                ("choices", list(self.store.choices().into_iter().map(list))),
                ("timers", list(self.timers)),
                ("changes", self.store.changes_since(before).term()),
                ("caveats", list(self.caveats.iter().map(|caveat| list(caveat.parts().map(Term::from))))),
            ]),
        )
    }
}
