//! Redis in Python. A hash is a dict, a list is a list, a set is a set, and a sorted set is a `SortedSet`.

use quorate::dynamic::Term;
use quorate::model::Refusal;

use super::hosted::{Hosted, Outcome, dict, item, load_deadlines, or_default, save_deadlines};
use super::redis_names::{orders_tokens, refuse_twins};
use crate::plain::{Plain, items, plain, tagged, tuple};
use crate::server::redis::{Data, Redis, Reply, Request};
use crate::server::{Effects, Note, Session, Word};
use crate::service::Setting;
use crate::service::clients::Client;
use crate::service::clients::python::REDIS_PY;
use crate::service::redis::{Durability, ExpireEarly, Options, Server, name_of};

plain! {
    struct ExpireEarly { 0 }
}

impl Plain for Data {
    fn term(&self) -> Term {
        match self {
            Self::Text(text) => text.term(),
            Self::Hash(fields) => Term::map(fields.iter().map(|(name, value)| (name.term(), value.term())).collect()),
            Self::List(items) => Term::List(items.iter().map(Word::term).collect()),
            Self::Set(members) => members.term(),
            Self::Sorted(scores) => Term::record([("SortedSet", Term::record([("scores", scores.term())]))]),
        }
    }

    fn read(term: &Term) -> Option<Self> {
        match term {
            Term::Map { entries, .. } => {
                let fields = entries.iter().map(|(name, value)| Word::read(name).zip(Word::read(value)));
                fields.collect::<Option<_>>().map(Self::Hash)
            }
            Term::List(_) => Plain::read(term).map(Self::List),
            Term::Set { is_frozen: false, .. } => Plain::read(term).map(Self::Set),
            _ if term.get("SortedSet").is_some() => Plain::read(&term["SortedSet"]["scores"]).map(Self::Sorted),
            _ => Word::read(term).map(Self::Text),
        }
    }
}

fn words(command: &Term) -> Option<Vec<Word>> {
    let is_string = |word: &Term| *word != Term::Null && matches!(Data::read(word), Some(Data::Text(_)));
    if !items(command)?.iter().all(is_string) {
        Refusal::new("a key or a value of Redis cannot be None, a list, a dict or a set; use a tuple").raise();
    }
    Plain::read(command)
}

fn value(reply: Reply) -> Outcome {
    Ok(match reply {
        Reply::Nil => Term::Null,
        Reply::Status(status) => status.term(),
        Reply::Error(message) => return Err(("ResponseError", message.term())),
        Reply::Number(number) => number.term(),
        Reply::Text(text) => text.term(),
        // Like redis-py, a transaction raises its first error, although the other commands have run.
        Reply::Array(items) => Term::Tuple(items.into_iter().map(value).collect::<Result<_, _>>()?),
    })
}

fn commands(request: &Request) -> &[Vec<Word>] {
    match request {
        Request::Command(command) => std::slice::from_ref(command),
        Request::Transaction(all) => all,
    }
}

impl Hosted for Server {
    const CLIENT: Client = REDIS_PY;

    type Options = Options;

    fn options(stated: &Term) -> Option<Options> {
        let durability = match Option::<String>::read(&stated["durability"])?.as_deref() {
            Some("always") => Durability::Always,
            Some("none") => Durability::None,
            _ => Durability::Snapshots,
        };
        let [expiries, notice_delay_ms] = ["expiries", "notice_delay_ms"].map(|key| Plain::read(&stated[key]));
        Some(Options { durability, expiries: expiries?, notice_delay_ms: notice_delay_ms? })
    }

    fn load(request: &Term, live: &Term, options: Options, setting: Setting) -> Option<Self> {
        let stored = &request["stored"];
        let mut redis = Redis::default();
        redis.keys.data = or_default(item(stored, "data"))?;
        redis.keys.deadlines = load_deadlines(stored)?;
        redis.keys.ttls_ms = redis.keys.deadlines.0.clone().or_else(|| or_default(item(stored, "ttl")))?;
        (redis.watches, redis.subscriptions, redis.blocked) =
            (or_default(&live[0])?, or_default(&live[1])?, or_default(&live[2])?);

        let (expired_count, kept_keys, unnotified) = or_default(&live[3])?;
        Some(Self { options, setting, redis, expired_count, kept_keys, unnotified })
    }

    fn save(&self) -> (Term, Term) {
        let Self { redis, expired_count, kept_keys, unnotified, .. } = self;

        // With a clock only the time that is left matters. The time that a key was given would multiply the states.
        let times = save_deadlines(&redis.keys.deadlines).unwrap_or_else(|| ("ttl", redis.keys.ttls_ms.term()));
        let stored = dict([("data", redis.keys.data.term()), times]);

        let has_expiries = *expired_count > 0 || !kept_keys.is_empty() || !unnotified.is_empty();
        let expiries = has_expiries.then(|| tuple([expired_count.term(), kept_keys.term(), unnotified.term()]));
        let live = [redis.watches.term(), redis.subscriptions.term(), redis.blocked.term()];
        (stored, tuple(live.into_iter().chain(expiries)))
    }

    fn request(command: &Term) -> Option<Request> {
        match tagged(command)? {
            ("MULTI", all) => all.iter().map(words).collect::<Option<_>>().map(Request::Transaction),
            _ => words(command).map(Request::Command),
        }
    }

    fn outcome(reply: Reply) -> Outcome {
        value(reply)
    }

    /// The clients that wait in a pop must not see the lists in the middle of a script.
    fn serve_in_script(&mut self, session: Session, request: &Request) -> Effects<Reply> {
        let expiries = self.redis.expire_overdue();
        let reply = self.redis.run(&session, request, &mut Redis::call_without_waiting);
        let effects = expiries.followed_by(self.redis.announce(vec![(session, reply)].into()));
        self.within_budget(Some(session.client()), effects)
    }

    /// A transaction has several commands. After the last one, a client that waits may pop what was just pushed.
    fn stages(&self, session: Session, request: &Request) -> Vec<Term> {
        let mut stages = Vec::new();
        // `run` lacks this command, which changes no key.
        if name_of(request).as_deref() == Some("SUBSCRIBE") {
            return stages;
        }

        self.redis.clone().run(&session, request, &mut |redis, command| {
            let executed = redis.call_without_waiting(command);
            stages.push(dict([("data", redis.keys.data.term())]));
            executed
        });
        stages
    }

    fn catch_up(&mut self) -> Effects<Reply> {
        let effects = self.redis.expire_overdue();
        self.within_budget(None, effects)
    }

    fn end_script(&mut self) -> Effects<Reply> {
        let effects = self.redis.finish(None);
        self.within_budget(None, effects)
    }

    fn check(&self, request: &Request) {
        refuse_twins(&self.redis, commands(request));
    }

    fn fixed_order(&self, request: &Request) -> Option<Note> {
        let is_fixed = commands(request).iter().any(|command| orders_tokens(&self.redis, command));
        is_fixed.then_some(Note::FixedOrder("other orders of unique tokens that have equal scores in a sorted set"))
    }
}
