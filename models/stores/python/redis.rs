//! Redis in Python. A hash is a dict, a list is a list, a set is a set, and a sorted set is a `SortedSet`.

use quorate::dynamic::Term;
use quorate::model::Refusal;

use super::hosted::{Caveat, Hosted, Outcome, dict, item, load_deadlines, or_default, save_deadlines};
use super::redis_names::{orders_tokens, refuse_twins};
use crate::plain::{Plain, items, tagged};
use crate::server::redis::{Data, Redis, Reply, Request};
use crate::server::{Effects, Session, Word};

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
        Reply::Error(message) => return Err(("ResponseError", message)),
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

impl Hosted for Redis {
    /// `PUBLISH` counts a subscriber until the server has closed its connection.
    fn lingers(&self, session: Session) -> bool {
        self.subscriptions.iter().any(|(subscriber, _)| *subscriber == session)
    }

    fn load(stored: &Term, live: &Term, request: &Term) -> Option<Self> {
        let mut redis = Self::default();
        redis.keys.data = or_default(item(stored, "data"))?;
        redis.keys.deadlines = load_deadlines(stored)?;
        redis.keys.ttls_ms = redis.keys.deadlines.0.clone().or_else(|| or_default(item(stored, "ttl")))?;
        (redis.watches, redis.subscriptions, redis.blocked) = or_default(live)?;

        if request["has_former_orders"] == Term::Null {
            let asked = items(&request["commands"]).unwrap_or(std::slice::from_ref(&request["command"]));
            let requests = Vec::from_iter(asked.iter().filter_map(Self::request));
            refuse_twins(&redis, &Vec::from_iter(requests.iter().flat_map(commands).cloned()));
        }
        Some(redis)
    }

    fn save(&self) -> (Term, Term) {
        // With a clock only the time that is left matters. The time that a key was given would multiply the states.
        let times = save_deadlines(&self.keys.deadlines).unwrap_or_else(|| ("ttl", self.keys.ttls_ms.term()));
        let stored = dict([("data", self.keys.data.term()), times]);
        (stored, (self.watches.term(), self.subscriptions.term(), self.blocked.term()).term())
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
        let expiries = self.expire_overdue();
        let reply = self.run(&session, request, &mut Self::call_without_waiting);
        expiries.followed_by(self.announce(vec![(session, reply)].into()))
    }

    /// A transaction has several commands. After the last one, a client that waits may pop what was just pushed.
    fn stages(&self, session: Session, request: &Request) -> Vec<Term> {
        let mut stages = Vec::new();
        // `run` lacks this command, which changes no key.
        if matches!(request, Request::Command(words) if words.first().is_some_and(|it| it.upper() == "SUBSCRIBE")) {
            return stages;
        }

        self.clone().run(&session, request, &mut |redis, command| {
            let executed = redis.call_without_waiting(command);
            stages.push(redis.save().0);
            executed
        });
        stages
    }

    fn catch_up(&mut self) -> Effects<Reply> {
        self.expire_overdue()
    }

    fn end_script(&mut self) -> Effects<Reply> {
        self.finish(None)
    }

    /// The two halves of an expiry whose notice comes late. The node has the timers.
    fn choose(&mut self, option: &Term) -> Option<Effects<Reply>> {
        match tagged(option)? {
            ("ExpireSilently", [key]) => {
                let timers = self.expire_key(&Word::read(key)?).timers;
                Some(Effects { timers, ..Effects::default() })
            }
            ("Notify", [key]) => Some(self.notify_of(Word::read(key)?)),
            _ => None,
        }
    }

    fn caveats(&self, request: Option<&Request>, _: &[(Session, Reply)]) -> Vec<Caveat> {
        Caveat::those([(
            request.into_iter().flat_map(commands).any(|command| orders_tokens(self, command)),
            Caveat::FixedOrder("other orders of unique tokens that have equal scores in a sorted set"),
        )])
    }
}
