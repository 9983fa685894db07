//! The stores for models in Python.
//!
//! There a store is a node whose handlers pass their input to the [actor](crate::actor), and carry out its answer. So crashes,
//! symmetry and a user's own methods need nothing special. Its state is two terms: `stored`, which survives a crash and which
//! properties read, and `live`. The node passes both to [`answer`] with each input, together with the `options` of the store
//! and the `setting` of the check. A program enables this with `quorate::external::register_stores`.
//!
//! | `action` | other fields | does |
//! |---|---|---|
//! | `start` | `client`, `is_restart`, `commands` | sets the timers, and executes the commands that make the first contents |
//! | `call` | `client`, `task`, `caller`, `command`, `session`, `opens` | serves a call |
//! | `script` | `client`, `caller`, `command` | executes a command of a user's method. `end_script` follows the last one |
//! | `read` | as `script` | the same for a property; the answer has only `replies` |
//! | `withdraw` | `reply` | forgets the waiting call whose caller begins with this |
//! | `end_session` | `client`, `session` | closes that session |
//! | `lose` | `client` | handles the notice of a lost connection |
//! | `keep`, `late` | `client`, `command`, `session`, `opens` | handles a stranded request of a session, or a late one without |
//! | `perform` | `own` | handles a timer or an option of an earlier answer |
//! | `catch_up` | | expires the keys whose deadlines have passed in a pause, as each command does first |
//!
//! The answer has `stored` and `live` if they have changed, and `saving`, `replies`, `choices`, `leftovers`, `timers`,
//! `changes` and `notes`; or else a `refusal`. With `observed`, the name of a part of `stored`, the answer has `observed` too.
//! It has a list for each stage of the action, such as a command of a transaction: each key of that part whose entry has
//! changed, with the old entry and the new one. A statement of SQL may have functions of rows. Then the answer may be what it
//! `needs`, and the node asks again with more `results`.
//!
//! | `action` | other fields | returns |
//! |---|---|---|
//! | `detours` | | the steps that the store may take now, and never has to |
//! | `classify` | `command`, `session`, `opens` | whether the call `is_read`, and its `fate` if its connection closes |
//! | `client` | `is_paused`, `retries`, `timeout_ms` | what the usual client does. The last two replace its defaults |
//! | `label` | `command` or `own` | its `label` |
//! | `part` | `name` | that `part` of `stored` |
//! | `activity` | | the open transactions of a database, with their locks |
//! | `count_down` | `ms` | the state after that time. The cluster asks for it, without a call of the model |

mod bucket;
mod databases;
mod etcd;
mod host;
mod hosted;
mod queue;
mod redis;
mod redis_names;
mod released;
mod sql;
mod texts;
mod zookeeper;

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use quorate::dynamic::Term;
use quorate::model::Refusal;

use self::host::{MALFORMED, count_down};
use self::hosted::item;
use self::released::Released;
use crate::plain::Plain;
use crate::service;

/// Answers a request of the module `quorate.stores`.
pub fn answer(request: &Term) -> Term {
    match texts::joined(request) {
        Some(request) => texts::split(&answer_or_refusal(&request)),
        None => answer_or_refusal(request),
    }
}

fn answer_or_refusal(request: &Term) -> Term {
    let refusal = match catch_unwind(AssertUnwindSafe(|| dispatch(request))) {
        Ok(Some(answer)) => return answer,
        Ok(None) => MALFORMED.to_owned(),
        Err(payload) => payload.downcast::<Refusal>().unwrap_or_else(|other| resume_unwind(other)).reason().to_owned(),
    };
    Term::record([("refusal", refusal.term())])
}

/// `None` if a field of the request has another form.
fn dispatch(request: &Term) -> Option<Term> {
    let (Term::Text(store), Term::Text(action)) = (&request["store"], &request["action"]) else { return None };
    match (&**store, &**action) {
        (_, "part") => {
            Some(Term::record([("part", item(&request["stored"], &String::read(&request["name"])?).clone())]))
        }
        ("sql", "activity") => sql::activity(request),
        ("redis", "count_down") => count_down::<service::redis::Server>(request),
        ("zookeeper", "count_down") => count_down::<service::zookeeper::Server>(request),
        ("queue", "count_down") => count_down::<service::queue::Server>(request),

        ("redis", _) => act::<service::redis::Server>(action, request),
        ("sql", _) => act::<sql::Server>(action, request),
        ("etcd", _) => act::<service::etcd::Server>(action, request),
        ("zookeeper", _) => act::<service::zookeeper::Server>(action, request),
        ("queue", _) => act::<service::queue::Server>(action, request),
        ("bucket", _) => act::<service::bucket::Server>(action, request),
        _ => None,
    }
}

fn act<T: Released>(action: &str, request: &Term) -> Option<Term> {
    if request["setting"] == Term::Null { released::act::<T>(action, request) } else { host::act::<T>(action, request) }
}
