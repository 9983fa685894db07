//! Redis in Python. A hash is a dict, a list is a list, and a set is a set.

use quorate::dynamic::Term;
use quorate::model::Refusal;

use super::hosted::{Caveat, Hosted, Outcome, dict, item, load_deadlines, or_default, save_deadlines};
use crate::plain::{Plain, tagged};
use crate::server::redis::{Data, Redis, Reply, Request};
use crate::server::{Effects, Session, Word};

impl Plain for Data {
    fn term(&self) -> Term {
        match self {
            Self::Text(text) => text.term(),
            Self::Hash(fields) => Term::map(fields.iter().map(|(name, value)| (name.term(), value.term())).collect()),
            Self::List(items) => Term::List(items.iter().map(Word::term).collect()),
            Self::Set(members) => members.term(),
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
            _ => Word::read(term).map(Self::Text),
        }
    }
}

fn words(command: &Term) -> Option<Vec<Word>> {
    let is_string = |word: &Term| *word != Term::Null && matches!(Data::read(word), Some(Data::Text(_)));
    if !crate::plain::items(command)?.iter().all(is_string) {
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

/// Whether a command names its key, or a member of that, by a number where the store has its text, or the reverse.
fn has_twin(redis: &Redis, command: &[Word]) -> bool {
    let [_, key, arguments @ ..] = command else { return false };
    let are_twins = |one: &Word, other: &Word| one != other && one.bytes().is_some() && one.bytes() == other.bytes();
    let is_named = |member: &Word| arguments.iter().any(|argument| are_twins(argument, member));
    let has_member = match redis.keys.data.get(key) {
        None | Some(Data::Text(_)) => false,
        Some(Data::Hash(fields)) => {
            fields.iter().any(|(field, _)| arguments.first().is_some_and(|it| are_twins(it, field)))
        }
        Some(Data::List(items)) => command[0].upper() == "LREM" && items.iter().any(is_named),
        Some(Data::Set(members)) => members.iter().any(is_named),
    };
    has_member || redis.keys.data.keys().any(|other| are_twins(key, other))
}

impl Hosted for Redis {
    fn load(stored: &Term, live: &Term, _: &Term) -> Option<Self> {
        let mut redis = Self::default();
        redis.keys.data = or_default(item(stored, "data"))?;
        redis.keys.deadlines = load_deadlines(stored)?;
        redis.keys.ttls_ms = redis.keys.deadlines.0.clone().or_else(|| or_default(item(stored, "ttl")))?;
        (redis.watches, redis.subscriptions, redis.blocked) = or_default(live)?;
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

    fn caveats(&self, request: Option<&Request>, _: &[(Session, Reply)]) -> Vec<Caveat> {
        let commands = match request {
            None => &[],
            Some(Request::Command(command)) => std::slice::from_ref(command),
            Some(Request::Transaction(all)) => &all[..],
        };
        let has_twins = commands.iter().any(|command| has_twin(self, command));
        Caveat::those([(
            has_twins,
            Caveat::Kinder("Redis takes a number and its text, such as 1 and '1', for the same key or member"),
        )])
    }
}
