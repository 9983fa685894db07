//! Passes one action of a node in Python to the actor, and returns its output as terms.

use std::collections::BTreeMap;

use quorate::Id;
use quorate::dynamic::Term;
use quorate::model::{CountDown, Ids, Refusal};

use super::hosted::{Hosted, Outcome, item, or_default, stated_or};
use crate::actor::{self, Action, ActionOf, Call, Dialect, Leftover, Leftovers, Opens, Time};
use crate::plain::{Plain, items, plain, tagged, tuple};
use crate::server::zookeeper::{Change, Event};
use crate::server::{Effects, Note, Session};
use crate::service::clients::{Abandoning, Client, Timeouts};
use crate::service::{Fate, Pauses, Saving, Setting};

pub(super) const MALFORMED: &str =
    "an argument of the command has a wrong type, or is out of range; see docs/stores.md";

pub(super) type Actor<T> = actor::Actor<T, Python>;

plain! {
    struct Call<Term, Term> { command, session, opens }
    struct Leftover<Term, Term> { client, call, connection, is_delayed }
    struct Pauses { count, nodes, longest_ms }
    struct Setting { clients, is_timed, delay_ms, may_crash, pauses, late, has_all_races }
}

impl Plain for Ids {
    fn term(&self) -> Term {
        Vec::from_iter(*self).term()
    }

    fn read(term: &Term) -> Option<Self> {
        items(term)?.iter().map(Id::read).collect()
    }
}

impl Plain for Opens {
    fn term(&self) -> Term {
        match self {
            Self::IfNeeded => Term::Null,
            Self::Never => "never".into(),
            Self::Once => "once".into(),
            Self::Again => "again".into(),
        }
    }

    fn read(term: &Term) -> Option<Self> {
        [Self::IfNeeded, Self::Never, Self::Once, Self::Again].into_iter().find(|opens| opens.term() == *term)
    }
}

/// The name of the node's handler, and its argument.
impl<Step: Plain> Plain for Action<Step, Term, Term> {
    fn term(&self) -> Term {
        match self {
            Self::Expire(expiry) => tuple(["expiry".into(), expiry.term()]),
            Self::Take(step) => tuple(["continue_command".into(), step.term()]),
            Self::MakeDue(leftover) => tuple(["make_due".into(), leftover.term()]),
            Self::End(leftover) => tuple(["end_leftover".into(), leftover.term()]),
        }
    }

    fn read(term: &Term) -> Option<Self> {
        match tagged(term)? {
            ("expiry", [expiry]) => Plain::read(expiry).map(Self::Expire),
            ("continue_command", [step]) => Plain::read(step).map(Self::Take),
            ("make_due", [leftover]) => Plain::read(leftover).map(Self::MakeDue),
            ("end_leftover", [leftover]) => Plain::read(leftover).map(Self::End),
            _ => None,
        }
    }
}

/// Commands, names, callers and answers are all terms.
pub(super) struct Python {
    /// Whether the commands are those of a user's method, of a property, or of the first contents.
    pub(super) is_script: bool,
    /// Whether they are [checked](Hosted::check).
    pub(super) is_strict: bool,
    /// For an observer: the [stages](Hosted::stages) of the command.
    stages: Option<Vec<Term>>,
}

impl<T: Hosted> Dialect<T> for Python {
    type Command = Term;
    type Name = Term;
    type Caller = Term;
    type Answer = Term;

    fn request(command: &Term) -> T::Request {
        T::request(command).unwrap_or_else(|| Refusal::new(MALFORMED).raise())
    }

    fn answer(reply: T::Reply) -> Term {
        encoded(T::outcome(reply))
    }

    fn closed() -> Term {
        encoded(Err(("ConnectionError", "the session is closed".into())))
    }

    fn serve(&mut self, store: &mut T, session: Session, command: &Term) -> Effects<T::Reply> {
        let request = <Self as Dialect<T>>::request(command);
        if self.is_strict {
            store.check(&request);
        }
        if let Some(stages) = &mut self.stages {
            *stages = store.stages(session, &request);
        }

        let mut effects =
            if self.is_script { store.serve_in_script(session, &request) } else { store.serve(session, &request) };
        effects.notes.extend(store.fixed_order(&request));
        effects
    }
}

pub(super) fn list(items: impl IntoIterator<Item = Term>) -> Term {
    Term::List(items.into_iter().collect())
}

fn encoded(outcome: Outcome) -> Term {
    match outcome {
        Ok(value) => tuple([Term::Null, value]),
        Err((name, message)) => tuple([name.into(), message]),
    }
}

/// `None` if a field of the request has another form.
pub(super) fn act<T: Hosted>(action: &str, request: &Term) -> Option<Term> {
    let setting = Setting::read(&request["setting"])?;
    match action {
        "label" => return label::<T>(request),
        "client" => return client(T::CLIENT, &setting, request),
        _ => {}
    }

    let mut before = T::load(request, &request["live"][0], T::options(&request["options"])?, setting)?;
    match action {
        "detours" => return Some(Term::record([("detours", before.detours().term())])),
        "classify" => return classify(&before, request),
        // A property sees no key after its deadline either. This copy of the store is not kept.
        "read" => _ = before.catch_up(),
        _ => {}
    }

    let mut actor = actor_of(before.clone(), action, request)?;
    let client = Id::read(&request["client"]);
    match action {
        "start" => start(&mut actor, request, request["is_restart"] == Term::Bool(true))?,
        "lose" => actor.lose_connection(client?),
        "keep" => actor.keep(client?, call_of(request)?),
        "late" => actor.execute_late(client?, &call_of(request)?),
        "end_session" => actor.end_session(client?, &request["session"]),
        "perform" => actor.perform(&Plain::read(&request["own"])?)?,
        _ => serve(&mut actor, action, request)?,
    }
    actor.finish();

    let described = |actor: &Actor<T>| {
        let timer = |(action, time): &(ActionOf<T, Python>, Time)| {
            let client =
                if let Action::Expire(expiry) = action { actor.store.client_of_session_timer(expiry) } else { None };
            list([action.term(), list(bounds(time)), client.term()])
        };
        let saving = match actor.store.saving() {
            Saving::AtOnce => "at-once",
            Saving::Later => "later",
            Saving::Never => "never",
        };
        vec![
            ("saving", saving.into()),
            ("timers", list(actor.output.timers.iter().map(timer))),
            ("leftovers", list(actor.leftovers.due().map(Plain::term))),
            ("notes", list(actor.output.notes.iter().map(note))),
        ]
    };
    Some(answer(&actor, action, request, &before, described))
}

pub(super) fn actor_of<T: Hosted>(store: T, action: &str, request: &Term) -> Option<Actor<T>> {
    let stages = (request["observed"] != Term::Null).then(Vec::new);
    let dialect = Python {
        is_script: matches!(action, "script" | "read") || request["commands"] != Term::Null,
        is_strict: true,
        stages,
    };
    Some(Actor::new(store, or_default(&request["live"][1])?, Leftovers(or_default(&request["live"][2])?), dialect))
}

pub(super) fn call_of(request: &Term) -> Option<Call<Term, Term>> {
    let [command, session] = ["command", "session"].map(|key| Option::read(&request[key]));
    Some(Call { command: command?, session: session?, opens: Opens::read(&request["opens"])? })
}

/// The actions that concern the calls of an open connection.
pub(super) fn serve<T: Hosted>(actor: &mut Actor<T>, action: &str, request: &Term) -> Option<()> {
    match action {
        "call" | "script" | "read" => {
            let first = Session::of_task(Id::read(&request["client"])?, &request["task"]);
            actor.call(first, &call_of(request)?, Option::read(&request["caller"])?);
        }
        "withdraw" => _ = actor.withdraw(|caller| caller[0] == request["reply"]),
        "catch_up" => actor.apply(T::catch_up),
        "end_script" => actor.apply(T::end_script),
        _ => return None,
    }
    Some(())
}

pub(super) fn start<T: Hosted>(actor: &mut Actor<T>, request: &Term, is_restart: bool) -> Option<()> {
    let own = Session::from(Id::read(&request["client"])?);
    let mut filled = Vec::new();
    for command in items(&request["commands"])? {
        let Effects { replies, timers, .. } = actor.dialect.serve(&mut actor.store, own, command);
        filled.extend(timers);
        if let Some((_, Term::Text(error))) = replies.into_iter().find_map(|(_, reply)| T::outcome(reply).err()) {
            let command = T::request(command)?;
            Refusal::new(format!("the first contents of the store are invalid: `{command}` fails: {error}")).raise();
        }
    }
    actor.start(is_restart, filled);
    Some(())
}

fn label<T: Hosted>(request: &Term) -> Option<Term> {
    let label = match Option::<ActionOf<T, Python>>::read(&request["own"])? {
        Some(Action::Expire(expiry)) => expiry.to_string(),
        Some(Action::Take(step)) => step.to_string(),
        Some(Action::MakeDue(_) | Action::End(_)) => return None,
        None => T::request(&request["command"])?.to_string(),
    };
    Some(Term::record([("label", label.term())]))
}

fn classify<T: Hosted>(store: &T, request: &Term) -> Option<Term> {
    let call = call_of(request)?;
    let is_read = call.command.as_ref().and_then(T::request).is_some_and(|request| store.is_read(&request));
    let fate = match actor::fate::<T, Python>(store, &call) {
        Fate::Lost => "lost",
        Fate::Late => "late",
        Fate::Kept => "kept",
        Fate::Last => "last",
    };
    Some(Term::record([("is_read", is_read.term()), ("fate", fate.into())]))
}

/// A `timeout_ms` of 0 stands for none, in the request and in the answer.
fn client(mut client: Client, setting: &Setting, request: &Term) -> Option<Term> {
    client.retries = stated_or(&request["retries"], client.retries)?;
    client.timeout_ms = Some(stated_or(&request["timeout_ms"], client.timeout_ms.unwrap_or(0))?).filter(|ms| *ms > 0);
    let timeouts = match client.timeouts(bool::read(&request["is_paused"])?, setting) {
        Timeouts::InPauses(count) => Some(count),
        Timeouts::Always => None,
    };

    Some(Term::record([
        ("retries", client.retries.term()),
        ("pauses_ms", list((0..client.retries).map(|count| client.pause_ms(count, setting).term()))),
        ("timeout_ms", client.timeout_ms.unwrap_or(0).term()),
        ("timeouts_max", timeouts.term()),
        ("cancels", (client.abandoning == Abandoning::Cancels).term()),
    ]))
}

/// Answers the action `count_down`. It also applies to a disk, which has only `stored`.
pub(super) fn count_down<T: Hosted + CountDown>(request: &Term) -> Option<Term> {
    let mut store = T::load(request, &request["live"][0], T::Options::default(), Setting::default())?;
    store.count_down(u32::read(&request["ms"])?);

    let (stored, live) = store.save();
    let of_actor = items(&request["live"]).unwrap_or_default().iter().skip(1).cloned();
    let parts = [("stored", stored), ("live", tuple([live].into_iter().chain(of_actor)))];
    Some(Term::record(parts.into_iter().filter(|(key, part)| request[*key] != Term::Null && request[*key] != *part)))
}

/// The two ends of the time of a timer. One that is cancelled has none.
pub(super) fn bounds(time: &Time) -> impl Iterator<Item = Term> {
    time.iter().flat_map(|time| [*time.start(), *time.end()]).map(|ms| Term::Int(ms.try_into().unwrap_or(i64::MAX)))
}

/// The kind of a note, and its parts.
pub(super) fn note(note: &Note) -> Term {
    match note {
        Note::Event { client, session_id, event } => {
            let (name, path) = match event {
                Event::Watched(path, Change::Created) => ("CREATED", Some(path)),
                Event::Watched(path, Change::Deleted) => ("DELETED", Some(path)),
                Event::Watched(path, Change::Data) => ("CHANGED", Some(path)),
                Event::Watched(path, Change::Children) => ("CHILD", Some(path)),
                Event::Expired | Event::Rejected => ("LOST", None),
                Event::Closed => ("SUSPENDED", None),
                Event::Reachable => ("RECONNECT", None),
                Event::Resumed => ("CONNECTED", None),
            };
            let session = session_id.as_ref().map_or_else(|| tuple([client.term()]), Plain::term);
            list(["event".into(), session, name.into(), path.cloned().term()])
        }
        Note::WithholdsRaces => list(["withholds-races".into()]),
        Note::PassesLate => list(["passes-late".into()]),
        Note::DefaultBound(text) => list(["default-bound", text].map(Term::from)),
        Note::NotExplored(text) => list(["not-explored", text].map(Term::from)),
        Note::FixedOrder(text) => list(["fixed-order", text].map(Term::from)),
        Note::Remark(text) => list(["remark", text].map(Term::from)),
    }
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

/// The answer after an action. `described` returns its further fields.
pub(super) fn answer<T: Hosted>(
    actor: &Actor<T>,
    action: &str,
    request: &Term,
    before: &T,
    described: impl FnOnce(&Actor<T>) -> Vec<(&'static str, Term)>,
) -> Term {
    let needs = actor.store.needs();
    if !needs.is_empty() {
        return Term::record([("needs", list(needs))]);
    }

    let (stored, live) = actor.store.save();
    let replies = list(actor.output.answers.iter().map(|(caller, outcome)| list([caller.clone(), outcome.clone()])));
    if action == "read" {
        let has_written = request["stored"] != Term::Null && stored != before.save().0;
        if has_written || !actor.output.timers.is_empty() || actor.output.answers.is_empty() {
            Refusal::new("a property can only read a store").raise();
        }
        return Term::record([("replies", replies)]);
    }

    let observed = String::read(&request["observed"]).map(|part| {
        let versions = [&request["stored"]].into_iter().chain(actor.dialect.stages.iter().flatten()).chain([&stored]);
        let parts = Vec::from_iter(versions.map(|version| item(version, &part)));
        ("observed", list(parts.array_windows().copied().map(differences)))
    });
    let leftovers = (!actor.leftovers.0.is_empty()).then(|| actor.leftovers.0.term());
    let state = [("stored", stored), ("live", tuple([live, actor.calls.term()].into_iter().chain(leftovers)))];

    let choices = actor.store.choices().into_iter().map(|options| list(options.iter().map(Plain::term)));
    let output =
        [("replies", replies), ("choices", list(choices)), ("changes", actor.store.changes_since(before).term())];
    let changed = state.into_iter().filter(|(key, part)| request[*key] != *part);
    Term::record(changed.chain(observed).chain(output).chain(described(actor)))
}
