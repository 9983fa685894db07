//! The stores for models in Python.
//!
//! There a store is an ordinary node, so crashes, timers, symmetry and a user's own methods need nothing special. Its
//! state is two terms: `stored`, which survives a crash and which properties read, and `live`. The node passes both to
//! [`answer`] with each command, and gets the new ones back. A program enables this with
//! `quorate::external::register_stores`.
//!
//! | `action` | other fields | does |
//! |---|---|---|
//! | `call` | `client`, `task`, `session`, `opens`, `caller`, `command` | executes a command; without one, reads the next event |
//! | `script` | `client`, `caller`, `command` | executes a command of a user's method |
//! | `end_script` | | follows the last of these in a step |
//! | `read` | as `script` | the same for a property; the answer has only `replies` |
//! | `withdraw` | `reply` | forgets the waiting call whose caller begins with this |
//! | `close` | `client`, `session` | closes that session |
//! | `close` | `client`, `is_timed`, `lingers_as` | closes the sessions of the client. With the number `lingers_as`, those that others can notice stay |
//! | `keep` | `client`, `session`, `command`, `lingers_as` | lets that session stay for its late command |
//! | `expire` | `timer` | handles a timer |
//! | `catch_up` | | expires the keys whose deadlines have passed in a pause, as each command does first |
//! | `choose` | `option` | takes an option from the `choices` of the last answer |
//! | `restart` | `client`, `commands` | sets the timers again, and executes the commands that make the first contents |
//! | `count_down` | `ms` | lets time pass in Redis, ZooKeeper or a queue. The cluster asks for it, without a call of the model |
//! | `activity` | | returns the `activity` of a database: its open transactions and their locks |
//! | `part` | `name` | returns that `part` of `stored` |
//! | `label` | `command`, `timer` or `option` | returns its `label` |
//!
//! With that number in `lost`, `call` and `close` apply to the sessions that have stayed. The answer then says whether any
//! still `lingers`. With `may_close`, `keep` and `call` let no session stay that could only delay the others.
//!
//! The field `rules` has the options of a queue or a bucket.
//!
//! With `is_former`, an action follows the rules of version 0.4, and with `has_former_orders` those of 0.9. With
//! `observed`, the name of a part of `stored`, the
//! answer has `observed` too. It has a list for each stage of the action, such as a command of a transaction: each key of
//! that part whose entry has changed, with the old entry and the new one.
//!
//! The answer has `stored` and `live` if they have changed, and `events`, `replies`, `choices`, `timers`, `changes` and
//! `caveats`; or else a `refusal`. A statement of SQL may have functions of rows. Then the answer may be what it `needs`,
//! and the node asks again with more `results`.

mod bucket;
mod databases;
mod followers;
mod host;
mod hosted;
mod others;
mod queue;
mod redis;
mod redis_names;
mod sql;
mod texts;
mod zookeeper;

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use quorate::dynamic::Term;
use quorate::model::Refusal;

use self::host::{act, count_down};
use crate::plain::Plain;
use crate::server::etcd::Etcd;
use crate::server::redis::Redis;

/// Answers a request of the module `quorate.stores`.
pub fn answer(request: &Term) -> Term {
    match texts::joined(request) {
        Some(request) => texts::split(&dispatch(&request)),
        None => dispatch(request),
    }
}

fn dispatch(request: &Term) -> Term {
    let answer = catch_unwind(AssertUnwindSafe(|| match &*String::read(&request["store"])? {
        "redis" if request["action"] == "count_down".into() => count_down::<Redis>(request),
        "redis" => act::<Redis>(request),
        "sql" if request["action"] == "activity".into() => sql::activity(request),
        "sql" => act::<sql::Sql>(request),
        "etcd" => act::<Etcd>(request),
        "zookeeper" if request["action"] == "count_down".into() => count_down::<zookeeper::Ensemble>(request),
        "zookeeper" => act::<zookeeper::Ensemble>(request),
        "queue" if request["action"] == "count_down".into() => count_down::<queue::Sqs>(request),
        "queue" => act::<queue::Sqs>(request),
        "bucket" => act::<bucket::S3>(request),
        _ => None,
    }));
    let refusal = match answer {
        Ok(Some(answer)) => return answer,
        Ok(None) => "an argument of the command has a wrong type, or is out of range; see docs/stores.md".to_owned(),
        Err(payload) => payload.downcast::<Refusal>().unwrap_or_else(|other| resume_unwind(other)).reason().to_owned(),
    };
    Term::record([("refusal", refusal.term())])
}
