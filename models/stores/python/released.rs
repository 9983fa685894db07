//! The requests of the Python library of 0.10, which replays the runs that earlier releases have stored.
//!
//! That library has its own leftovers, budgets and timers, and is never edited. So here the services have none of theirs, and
//! the actor only keeps the sessions. With `is_former` a request follows the rules of 0.4, and with `has_former_orders` those
//! of 0.9. No other file of this crate knows an earlier release.

use quorate::Id;
use quorate::dynamic::Term;

use super::host::{self, Actor, bounds, call_of, list, note};
use super::hosted::{Hosted, or_default};
use super::sql;
use crate::actor::Action;
use crate::plain::{Plain, items, tagged, tuple};
use crate::server::zookeeper::Event;
use crate::server::{Effects, Expiry, Note, Phase, Word};
use crate::service::{self, Setting, bucket, etcd, queue, redis, zookeeper};
use crate::sql::{Races, Rules};

/// A store with the options that a request of that library stands for.
pub(super) trait Released: Hosted {
    fn former_options(request: &Term, setting: &mut Setting) -> Option<Self::Options>;

    /// Takes an option of a choice.
    fn choose(&mut self, option: &Term) -> Option<Effects<Self::Reply>> {
        self.take(&Plain::read(option)?)
    }
}

fn has_former_orders(request: &Term) -> bool {
    request["has_former_orders"] != Term::Null
}

impl Released for redis::Server {
    fn former_options(_: &Term, _: &mut Setting) -> Option<redis::Options> {
        Some(redis::Options { notice_delay_ms: Some(0), ..Default::default() })
    }

    fn choose(&mut self, option: &Term) -> Option<Effects<Self::Reply>> {
        match tagged(option)? {
            ("ExpireSilently", [key]) => {
                Some(Effects { timers: self.redis.expire_key(&Word::read(key)?).timers, ..Effects::default() })
            }
            ("Notify", [key]) => Some(self.redis.notify_of(Word::read(key)?)),
            _ => None,
        }
    }
}

impl Released for sql::Server {
    fn former_options(request: &Term, _: &mut Setting) -> Option<sql::Options> {
        let counts_commits = or_default(&request["is_former"])?;
        let races = match has_former_orders(request) {
            _ if counts_commits => Races::None,
            true => Races::OfWrites,
            false => Races::All,
        };

        // The options are fields of the request itself.
        let sql::Options { server, has_atomic_methods } = Self::options(request)?;
        let server = service::sql::Options { rules: Rules { races, ..server.rules }, counts_commits, ..server };
        Some(sql::Options { server, has_atomic_methods })
    }
}

impl Released for etcd::Server {
    fn former_options(_: &Term, _: &mut Setting) -> Option<etcd::Options> {
        Some(etcd::Options { min_ttl_ms: 0, revokes_within_ms: 0, ..Default::default() })
    }
}

impl Released for zookeeper::Server {
    fn former_options(request: &Term, setting: &mut Setting) -> Option<zookeeper::Options> {
        setting.clients = or_default(&request["lagging"])?;
        let lists_newest_first = !has_former_orders(request);
        Some(zookeeper::Options { tick_time_ms: 0, longest_lag_ms: Some(0), lists_newest_first, ..Default::default() })
    }
}

impl Released for queue::Server {
    fn former_options(request: &Term, setting: &mut Setting) -> Option<queue::Options> {
        let Some((order, duplicates, is_timed)) = Option::<(Term, u32, bool)>::read(&request["rules"])? else {
            return Some(queue::Options { order: queue::Order::OldestVisible, duplicates: Some(0) });
        };
        setting.is_timed = is_timed;
        let order = if order[0] == "Fifo".into() { queue::Order::Fifo } else { queue::Order::Standard };
        Some(queue::Options { order, duplicates: Some(duplicates) })
    }
}

impl Released for bucket::Server {
    fn former_options(request: &Term, _: &mut Setting) -> Option<bucket::Options> {
        let (has_conflicts, has_pages) = or_default(&request["rules"])?;
        Some(bucket::Options { has_conflicts, has_pages })
    }
}

/// `None` if a field of the request has another form.
pub(super) fn act<T: Released>(action: &str, request: &Term) -> Option<Term> {
    if action == "label" {
        let timer = Expiry::read(&request["timer"]).map(|timer| timer.to_string());
        let step = timer.or_else(|| Some(T::Step::read(&request["option"])?.to_string()));
        let label = step.or_else(|| Some(T::request(&request["command"])?.to_string()))?;
        return Some(Term::record([("label", label.term())]));
    }

    let is_timed = request["is_timed"] == Term::Bool(true) || request["may_close"] == Term::Bool(false);
    let mut setting = Setting { is_timed, has_all_races: true, ..Setting::default() };
    let options = T::former_options(request, &mut setting)?;
    let mut before = T::load(request, &request["live"][0], options, setting)?;
    if request["command"] == tuple(["Detours".into()]) {
        let reply = list([Term::Null, tuple([Term::Null, before.detours().term()])]);
        return Some(Term::record([("replies", list([reply]))]));
    }
    if action == "read" {
        _ = before.catch_up();
    }

    let mut actor = host::actor_of(before.clone(), action, request)?;
    actor.dialect.is_strict = !has_former_orders(request);
    pass_input(&mut actor, action, request)?;
    actor.finish();
    Some(host::answer(&actor, action, request, &before, |actor| described(actor, request)))
}

/// With the number `lost`, an action applies to the sessions that have stayed of that connection.
fn pass_input<T: Released>(actor: &mut Actor<T>, action: &str, request: &Term) -> Option<()> {
    let client = Id::read(&request["client"]);
    let lingers_as = Option::read(&request["lingers_as"])?;
    let phase = Option::read(&request["lost"])?.map_or(Phase::Open, Phase::Lingering);
    match action {
        "call" if phase != Phase::Open => actor.call_in(phase, client?.into(), &call_of(request)?, None),
        "close" if request["session"] != Term::Null => actor.end_session(client?, &request["session"]),
        "close" => actor.close_connection(client?, phase, lingers_as),
        "keep" => actor.keep_session(client?, &call_of(request)?, lingers_as?),
        "expire" => actor.perform(&Action::Expire(Expiry::read(&request["timer"])?))?,
        "choose" => {
            let effects = actor.store.choose(&request["option"])?;
            actor.apply(|_| effects);
        }
        "restart" => host::start(actor, request, false)?,
        _ => host::serve(actor, action, request)?,
    }
    Some(())
}

fn described<T: Released>(actor: &Actor<T>, request: &Term) -> Vec<(&'static str, Term)> {
    let (mut events, mut caveats) = (Vec::new(), Vec::new());
    for it in &actor.output.notes {
        match it {
            Note::Event { event: Event::Watched(..) | Event::Expired, .. } => {
                events.push(tuple(items(&note(it)).unwrap_or_default().iter().skip(1).cloned()));
            }
            Note::DefaultBound(_) | Note::NotExplored(_) | Note::FixedOrder(_) => caveats.push(note(it)),
            Note::Event { .. } | Note::WithholdsRaces | Note::PassesLate | Note::Remark(_) => {}
        }
    }

    let timers = actor.output.timers.iter().filter_map(|(action, time)| match action {
        Action::Expire(expiry) => Some(list([expiry.term()].into_iter().chain(bounds(time)))),
        _ => None,
    });
    let mut fields = vec![("events", list(events)), ("caveats", list(caveats)), ("timers", list(timers))];

    let connection = [&request["lost"], &request["lingers_as"]].into_iter().find_map(u8::read);
    let lingers = Id::read(&request["client"]).zip(connection).map(|(client, it)| actor.has_lingering(client, it));
    fields.extend(lingers.map(|lingers| ("lingers", lingers.term())));
    fields
}
