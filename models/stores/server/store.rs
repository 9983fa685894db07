//! What all stores have in common.

use std::fmt::Display;
use std::ops::RangeInclusive;

use quorate::__private::stores::Roles;
use quorate::Id;
use quorate::short::Context;
use serde::Serialize;

use super::choices::{Kind, Offers, Step};
use super::events::Event;
use super::word::Word;
use crate::etcd;
use crate::objects::{self, Bucket, Content};
use crate::plain::plain;
use crate::sql::{self, Database, Observers, Session};

/// A server that executes one request after another.
#[allow(unused_variables, reason = "the defaults ignore their arguments")]
pub trait Store: Clone {
    /// What a client sends.
    type Request: Display;
    /// What the server sends. A session gets one for each request, in their order, and then its events.
    type Reply: Display;

    /// Executes a request. If it waits, a later call has its reply.
    fn serve(&mut self, session: Session, request: &Self::Request) -> Effects<Self::Reply>;

    /// Ends a session, because its client has died or has closed the connection.
    fn disconnect(&mut self, session: Session) -> Effects<Self::Reply> {
        Effects::default()
    }

    /// Handles a timer.
    fn expire(&mut self, expiry: &Expiry) -> Effects<Self::Reply> {
        Effects::default()
    }

    /// Where the server can continue in more than one way: the options of each choice. One without any is closed.
    fn races(&self) -> Vec<Vec<Step>> {
        Vec::new()
    }

    /// Takes an option of one of the [`races`](Self::races).
    fn resolve(&mut self, step: &Step) -> Effects<Self::Reply> {
        Effects::default()
    }

    /// Forgets all that the server does not write to its disk, and sets its timers again.
    fn restart(&mut self) -> Effects<Self::Reply> {
        Effects::default()
    }

    /// Whether the server keeps anything for a session.
    fn has_session(&self, session: Session) -> bool {
        false
    }

    /// The rows or keys that differ from those of `before`, as the note on a step.
    fn changes_since(&self, before: &Self) -> String;
}

/// A timer of a store.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
#[non_exhaustive]
pub enum Expiry {
    /// A key of Redis expires.
    Key(Word),
    /// A lease of etcd expires.
    Lease(etcd::Lease),
    /// A message of a queue, which has this number, becomes visible again.
    Visibility(u32),
    /// The blocking pop of a session of Redis times out.
    Pop(Session),
    /// A session of ZooKeeper expires.
    Session(Session),
    /// The short polls of a queue find their messages from now on.
    Misses,
    /// The last copy of this acknowledged message is deleted, or comes again.
    Copy(u32),
    /// Redis finds that this key has expired, and notifies its subscribers.
    Notice(Word),
    /// The timeout of a session of ZooKeeper has passed. It expires at the next tick of the server.
    Timeout(Session),
}

plain! {
    enum Expiry {
        Key(key), Lease(lease), Visibility(number), Pop(session), Session(session), Misses, Copy(number), Notice(key),
        Timeout(session)
    }
}

/// What a store does besides changing its state.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
#[non_exhaustive]
pub struct Effects<R, S = Session> {
    /// The replies and events, in order, each with its receiver.
    pub replies: Vec<(S, R)>,
    /// The timers to set, each with the range of its time in milliseconds, and those to cancel.
    ///
    /// With `0..=0` a timer may fire at any moment. A server gives a lease or a session of 0 ms a minimum from its
    /// settings, which the model does not know.
    pub timers: Vec<(Expiry, Option<RangeInclusive<u64>>)>,
    /// The changes of the store's choices. A role with a database or a queue must [`offer`](Self::offer) them.
    pub offers: Offers,
    pub(crate) notes: Vec<Note>,
}

/// What a [service](crate::service) reports of a step, besides its replies and timers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Note {
    /// A message of ZooKeeper that answers no call. With an id, it concerns only that session of the client.
    Event { client: Id, session_id: Option<Word>, event: Event },
    /// The step could have noticed a race that the store has only in the second search.
    WithholdsRaces,
    /// A client has left more behind than the bound `late` allows.
    PassesLate,
    /// A run has reached a bound that the model has not set.
    DefaultBound(&'static str),
    /// The real server could have continued in a way that the model has left out.
    NotExplored(&'static str),
    /// The reply has one of several orders that the real server may give.
    FixedOrder(&'static str),
    /// Words for the step in a run.
    Remark(&'static str),
}

impl<R> Effects<R> {
    /// Opens and closes the store's choices, in a handler of `protocol!`. `choice` is usually a variant, as in
    /// `effects.offer(cx, "sql", Choice::Sql)`. Each store of a role needs its own `name`.
    ///
    /// Pass the option that `on_choice` gets to [`Store::resolve`].
    pub fn offer<P: Roles>(mut self, cx: &mut Context<'_, P>, name: &str, choice: fn(Step) -> P::Choice) -> Self {
        for (place, options) in self.offers.take() {
            cx.out().choose_random(format!("{name} {place}"), options.into_iter().map(choice).collect());
        }
        self
    }

    /// Sends the replies, and sets and cancels the timers, in a handler of `protocol!`. `message` and `timer` are
    /// usually variants, as in `effects.apply(cx, Msg::Reply, Timer::Store)`.
    pub fn apply<P: Roles>(self, cx: &mut Context<'_, P>, message: fn(R) -> P::Msg, timer: fn(Expiry) -> P::Timer) {
        for (session, reply) in self.replies {
            cx.send(session.client(), message(reply));
        }
        for (expiry, after_ms) in self.timers {
            match (after_ms, &expiry) {
                (Some(after_ms), _) if *after_ms.end() == 0 => cx.set_timer(timer(expiry)),
                (Some(after_ms), &Expiry::Session(session)) => {
                    cx.set_session_timer(timer(expiry), after_ms, session.client());
                }
                (Some(after_ms), _) => cx.set_timer_ms(timer(expiry), after_ms),
                (None, _) => cx.cancel_timer(timer(expiry)),
            }
        }
    }
}

impl<R, S> Default for Effects<R, S> {
    fn default() -> Self {
        Vec::new().into()
    }
}

impl<R, S> From<Vec<(S, R)>> for Effects<R, S> {
    fn from(replies: Vec<(S, R)>) -> Self {
        Self { replies, timers: Vec::new(), offers: Offers::default(), notes: Vec::new() }
    }
}

impl<R, S> Effects<R, S> {
    /// These effects, and then the `later` ones.
    pub(crate) fn followed_by(mut self, later: Self) -> Self {
        self.replies.extend(later.replies);
        self.timers.extend(later.timers);
        self.offers.append(later.offers);
        self.notes.extend(later.notes);
        self
    }

    pub(super) fn set_timer(&mut self, expiry: Expiry, ms: u64) {
        self.timers.push((expiry, Some(ms..=ms)));
    }

    pub(super) fn cancel_timer(&mut self, expiry: Expiry) {
        self.timers.push((expiry, None));
    }
}

/// Changes a store, and adds the changes of its choices to the effects. `taken` is the option that the change takes.
pub(super) fn with_offers<T: Store>(
    store: &mut T,
    taken: Option<&Step>,
    change: impl FnOnce(&mut T) -> Effects<T::Reply>,
) -> Effects<T::Reply> {
    let before = store.races();
    let effects = change(store);
    Effects { offers: Offers::between(before, taken, store.races()), ..effects }
}

/// Nothing says which statements a model in Rust has, so any single write may be noticed before its commit.
const OBSERVERS: Observers = Observers::OfWrites;

fn change_database(
    database: &mut Database,
    taken: Option<&Step>,
    change: impl FnOnce(&mut Database) -> Vec<(Session, sql::Reply)>,
) -> Effects<sql::Reply> {
    with_offers(database, taken, |database| {
        let replies = change(database);
        database.merge_commits();
        replies.into()
    })
}

impl Store for Database {
    type Request = sql::Statement;
    type Reply = sql::Reply;

    fn serve(&mut self, session: Session, statement: &sql::Statement) -> Effects<sql::Reply> {
        change_database(self, None, |database| database.begin_statement(session, statement.clone(), OBSERVERS))
    }

    fn disconnect(&mut self, session: Session) -> Effects<sql::Reply> {
        change_database(self, None, |database| database.begin_close(session, OBSERVERS))
    }

    fn races(&self) -> Vec<Vec<Step>> {
        let option = |(session, step)| Step(Kind::Statement(session, step));
        self.choices().into_iter().map(|options| options.into_iter().map(option).collect()).collect()
    }

    fn resolve(&mut self, step: &Step) -> Effects<sql::Reply> {
        let Kind::Statement(session, next) = step.0 else { return Effects::default() };
        change_database(self, Some(step), |database| database.continue_with(session, next, OBSERVERS))
    }

    fn restart(&mut self) -> Effects<sql::Reply> {
        *self = self.durable();
        Effects::default()
    }

    fn has_session(&self, session: Session) -> bool {
        self.is_busy(session) || self.holders().any(|(_, holder)| holder == session)
    }

    fn changes_since(&self, before: &Self) -> String {
        Self::changes_since(self, before)
    }
}

impl<C: Content> Store for Bucket<C> {
    type Request = objects::Ask<C>;
    type Reply = objects::Reply<C>;

    fn serve(&mut self, session: Session, ask: &Self::Request) -> Effects<Self::Reply> {
        if matches!(ask, objects::Ask::Put { condition, .. } if *condition != objects::Condition::Always) {
            crate::kindness::NO_CONFLICTS.note();
        }
        vec![(session, self.apply(ask))].into()
    }

    fn changes_since(&self, before: &Self) -> String {
        Self::changes_since(self, before)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use quorate::Id;

    use super::Store;
    use crate::sql::Isolation::{ReadCommitted, RepeatableRead};
    use crate::sql::Statement::Begin;
    use crate::sql::{Database, Error, Query, Reply, Row, Select, Session, Statement, select, update};

    fn sessions() -> [Session; 2] {
        [0, 1].map(|client| Id::from(client).into())
    }

    fn racing_rows() -> Database {
        Database::default().with_row("t", Row::new(1).with("n", 1)).with_row("t", Row::new(2).with("n", 1))
    }

    type Script<'a> = &'a [(Session, Statement)];

    /// The replies of each run in which the statements arrive in this order, before or after any step of the server.
    fn outcomes(database: &Database, script: Script<'_>) -> BTreeSet<Vec<(Session, Reply)>> {
        let mut next = Vec::new();
        for step in database.races().concat() {
            let mut after = database.clone();
            next.push((after.resolve(&step), after, script));
        }
        if let [(session, statement), rest @ ..] = script {
            let mut after = database.clone();
            next.push((after.serve(*session, statement), after, rest));
        }

        let mut all = BTreeSet::from_iter(next.is_empty().then(Vec::new));
        for (mut effects, after, rest) in next {
            effects.offers.take();
            all.extend(outcomes(&after, rest).into_iter().map(|later| [effects.replies.clone(), later].concat()));
        }
        all
    }

    /// The sessions that get this reply in some run.
    fn receivers(database: &Database, script: Script<'_>, reply: &Reply) -> BTreeSet<Session> {
        outcomes(database, script)
            .into_iter()
            .flatten()
            .filter(|(_, it)| it == reply)
            .map(|(session, _)| session)
            .collect()
    }

    fn add_one(id: u8) -> Statement {
        update("t").id(id).add("n", 1).into()
    }

    #[test]
    fn any_member_of_a_deadlock_can_be_its_victim() {
        let [a, b] = sessions();
        let begin = || Begin(ReadCommitted);
        let script = [(a, begin()), (b, begin()), (a, add_one(1)), (b, add_one(2)), (a, add_one(2)), (b, add_one(1))];

        let failure = Reply::Error(Error::Deadlock);
        assert_eq!(receivers(&racing_rows(), &script, &failure), [a, b].into());
        assert_eq!(receivers(&racing_rows().without_races(), &script, &failure), [b].into());
    }

    #[test]
    fn a_single_write_holds_its_lock_for_a_moment() {
        let [a, b] = sessions();
        let script = [(a, add_one(1)), (b, select("t").id(1).for_update_skip_locked().into())];

        let skipped = Reply::Rows(Vec::new());
        assert_eq!(receivers(&racing_rows(), &script, &skipped), [b].into());
        assert_eq!(receivers(&racing_rows().without_races(), &script, &skipped), [].into());
    }

    #[test]
    fn a_select_has_any_order_unless_it_names_one() {
        let [a, ..] = sessions();
        let count = |query: Query<Select>| outcomes(&racing_rows(), &[(a, query.into())]).len();
        assert_eq!([select("t"), select("t").limit(1), select("t").for_update()].map(count), [2, 2, 2]);
        assert_eq!([select("t").order_by_id(), select("t").order_by_id().for_update()].map(count), [1, 1]);
    }

    #[test]
    fn a_race_that_no_role_explores_is_refused() {
        let [a, ..] = sessions();
        let is_refused = |call: &dyn Fn(&mut Database)| {
            let result = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| call(&mut racing_rows())));
            result.is_err_and(|payload| payload.is::<quorate::model::Refusal>())
        };

        assert!(is_refused(&|database| drop(database.execute(a, update("t").set("n", 0)))));
        assert!(is_refused(&|database| drop(database.execute(a, Begin(RepeatableRead)))));
        assert!(is_refused(&|database| drop(database.serve(a, &add_one(1)))));
        assert!(!is_refused(&|database| drop(database.execute(a, add_one(1)))));
    }
}
