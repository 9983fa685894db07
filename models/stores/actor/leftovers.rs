//! What a lost connection leaves at a store: requests that may still take effect, and sessions that have not ended.
//!
//! ```text
//! client                          PostgreSQL
//! COMMIT        ------x           the connection is lost, with the COMMIT on its way
//! SELECT        ---------->       on a new connection
//!               <----------       no row
//!                                 the COMMIT takes effect
//! ```
//!
//! The cluster *strands* the requests of a connection that closes, and they arrive before its notice. One without a session
//! is then lost. But the notice can overtake it, and it stays in flight as a *late* request, among those of the next
//! connection.
//!
//! The request of a session needs that session, so the store keeps both as *leftovers*. Each session has a connection of
//! its own in the pool. At the notice, the other sessions that can be noticed become a leftover too. From then on the store
//! serves the client's next connection, and a choice ends each leftover: a request takes effect, or the sessions close. In
//! timed mode that happens within one further delay. Without a clock, a leftover that could only delay others is dropped,
//! because the network can delay them just as well.
//!
//! Like a loop that abandons its calls, a client can leave one request more than [`late`](crate::service::Setting::late), and
//! the sessions of as many connections.

use std::collections::{BTreeMap, BTreeSet};

use quorate::Id;
use quorate::model::{Rename, Renaming};

use super::{Action, Actor, Call, CallOf, Dialect, Opens};
use crate::server::{Note, Phase, Session};
use crate::service::{Fate, Service};

#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(crate) struct Leftover<Command, Name> {
    pub(crate) client: Id,
    /// `None` for the sessions of the connection.
    pub(crate) call: Option<Call<Command, Name>>,
    /// Distinguishes the lost connections of the client.
    pub(crate) connection: u8,
    /// Whether it waits for a timer. Otherwise it is *due*, and ends before time passes. Without a clock none is delayed.
    pub(crate) is_delayed: bool,
}

/// Each leftover with the number of its copies.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Leftovers<Command, Name>(pub(crate) BTreeMap<Leftover<Command, Name>, u8>);

impl<Command, Name> Default for Leftovers<Command, Name> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<Command: Rename + Ord, Name: Rename + Ord> Rename for Leftovers<Command, Name> {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        Self(self.0.rename(names))
    }
}

impl<Command: Clone + Ord, Name: Clone + Ord> Leftovers<Command, Name> {
    /// The options of the choice that ends one.
    pub(crate) fn due(&self) -> impl Iterator<Item = &Leftover<Command, Name>> {
        self.0.keys().filter(|leftover| !leftover.is_delayed)
    }

    pub(super) fn make_due(&mut self, leftover: &Leftover<Command, Name>) {
        if let Some(count) = self.0.remove(leftover) {
            *self.0.entry(Leftover { is_delayed: false, ..leftover.clone() }).or_default() += count;
        }
    }

    fn of(&self, client: Id) -> impl Iterator<Item = &Leftover<Command, Name>> {
        let own = self.0.iter().filter(move |(leftover, _)| leftover.client == client);
        own.flat_map(|(leftover, count)| std::iter::repeat_n(leftover, usize::from(*count)))
    }

    fn remove_one(&mut self, leftover: &Leftover<Command, Name>) {
        if let Some(count @ 2..) = self.0.remove(leftover) {
            self.0.insert(leftover.clone(), count - 1);
        }
    }

    fn free_connection(&self, client: Id) -> u8 {
        (0..u8::MAX).find(|number| self.of(client).all(|it| it.connection != *number)).unwrap_or(u8::MAX)
    }
}

/// What becomes of a call whose connection closes while it is in flight.
pub(crate) fn fate<T: Service, D: Dialect<T>>(store: &T, call: &CallOf<T, D>) -> Fate {
    // These have no effect: they open a session, ask for its next event, or read.
    let Some(command) = call.command.as_ref().filter(|_| !matches!(call.opens, Opens::Once | Opens::Again)) else {
        return Fate::Lost;
    };
    let request = D::request(command);
    if call.session.is_none() && store.is_read(&request) {
        Fate::Lost
    } else {
        store.fate(&request, call.session.is_some())
    }
}

impl<T: Service, D: Dialect<T>> Actor<T, D> {
    /// Handles the stranded request of a session.
    ///
    /// A driver sends one request of a session at a time. So if tasks share the session, only one request is kept.
    pub(crate) fn keep(&mut self, client: Id, call: CallOf<T, D>) {
        let connection = self.leftovers.free_connection(client);
        let kept_calls = self.leftovers.of(client).filter_map(|leftover| leftover.call.as_ref());
        let is_beyond_bound = kept_calls.filter(|it| it.session == call.session).count() > self.late();

        self.keep_session(client, &call, connection);
        if self.has_lingering(client, connection) || call.opens != Opens::Never {
            self.add_leftover(client, Some(call), connection);
            self.linger(client, connection, is_beyond_bound);
        }
    }

    /// Handles a late request without a session.
    pub(crate) fn execute_late(&mut self, client: Id, call: &CallOf<T, D>) {
        let connection = self.leftovers.free_connection(client);
        self.call_in(Phase::Lingering(connection), client.into(), call, None);

        if self.has_lingering(client, connection) {
            self.linger(client, connection, false);
        } else {
            // A store may treat the keys of a connected client differently, so it learns of the loss again.
            self.close_lost(client, connection);
        }
    }

    /// Handles the notice of a client.
    pub(crate) fn lose_connection(&mut self, client: Id) {
        let connection = self.leftovers.free_connection(client);
        self.close_connection(client, Phase::Open, self.store.may_linger().then_some(connection));
        if self.has_lingering(client, connection) {
            self.linger(client, connection, false);
        }
    }

    pub(super) fn end_leftover(&mut self, leftover: &Leftover<D::Command, D::Name>) {
        let &Leftover { client, connection, .. } = leftover;
        self.leftovers.remove_one(leftover);

        if let Some(call) = &leftover.call {
            self.call_in(Phase::Lingering(connection), client.into(), call, None);
        }
        if leftover.call.is_none() || !self.has_lingering(client, connection) {
            self.close_lost(client, connection);
        }
    }

    /// Lets a session linger for the sake of its late request, unless others cannot notice that request.
    pub(crate) fn keep_session(&mut self, client: Id, call: &CallOf<T, D>, connection: u8) {
        let open = call.session.as_ref().and_then(|name| self.session_named(client, Phase::Open, name));
        let Some((session, command)) = open.zip(call.command.as_ref()) else { return };

        if self.store.setting().is_timed || self.store.matters_late(session, &D::request(command)) {
            self.calls.detach(session, Phase::Lingering(connection));
        }
    }

    /// Closes the sessions of a client that are in this phase. With `lingers_as`, those that others can notice stay as that
    /// connection. Their calls get no answer, because the client has died or knows already.
    pub(crate) fn close_connection(&mut self, client: Id, phase: Phase, lingers_as: Option<u8>) {
        let waits = self.store.waits();
        let mut closed = Vec::new();
        for session in Vec::from_iter(self.calls.in_phase(client, phase).map(|(session, _)| session)) {
            // A backend of PostgreSQL does not read its connection while it waits for a lock. An untimed check covers that,
            // because a session may linger for any time.
            let is_busy = self.store.setting().is_timed && waits.iter().any(|(waiter, _)| *waiter == session);

            if let Some(connection) = lingers_as.filter(|_| self.is_noticeable(session)) {
                self.calls.detach(session, Phase::Lingering(connection));
            } else if is_busy {
                self.calls.detach(session, Phase::Ending);
            } else {
                self.calls.detach(session, phase);
                closed.push(session);
            }
        }

        self.close(closed);
        self.apply(|store| store.lose(client));
    }

    pub(crate) fn has_lingering(&self, client: Id, connection: u8) -> bool {
        self.calls.in_phase(client, Phase::Lingering(connection)).next().is_some()
    }

    /// Follows a late request of this session.
    pub(super) fn close_unless_noticeable(&mut self, session: Session) {
        if !self.store.has_session(session) {
            self.calls.close(session);
        } else if !self.store.setting().is_timed && !self.is_noticeable(session) {
            self.close(vec![session]);
        }
    }

    /// Whether others can notice that a session is open. One without a name has a command that waits, such as a blocking pop.
    fn is_noticeable(&self, session: Session) -> bool {
        self.store.lingers(session) || !(self.calls.is_named(session) || self.store.only_reads(session))
    }

    fn late(&self) -> usize {
        self.store.setting().late.into()
    }

    /// Makes the sessions of a lost connection a leftover, unless the client has too many.
    fn linger(&mut self, client: Id, connection: u8, is_beyond_bound: bool) {
        let mut idle = BTreeSet::from_iter(self.leftovers.of(client).map(|leftover| leftover.connection));
        for leftover in self.leftovers.of(client).filter(|leftover| leftover.call.is_some()) {
            idle.remove(&leftover.connection);
        }

        if is_beyond_bound || idle.len() > self.late() {
            self.output.notes.push(Note::PassesLate);
            self.close_lost(client, connection);
        } else {
            self.add_leftover(client, None, connection);
        }
    }

    fn add_leftover(&mut self, client: Id, call: Option<CallOf<T, D>>, connection: u8) {
        let setting = self.store.setting();
        let leftover =
            Leftover { client, call, connection, is_delayed: setting.is_timed && setting.delay_ms != Some(0) };
        if leftover.is_delayed {
            let time = 0..=setting.delay_ms.unwrap_or(0).into();
            self.output.timers.push((Action::MakeDue(leftover.clone()), Some(time)));
        }
        *self.leftovers.0.entry(leftover).or_default() += 1;
    }

    /// Ends the sessions of a lost connection, and with them their requests.
    fn close_lost(&mut self, client: Id, connection: u8) {
        let ended = self.leftovers.0.extract_if(.., |it, _| (it.client, it.connection) == (client, connection));
        let delayed = ended.filter(|(leftover, _)| leftover.is_delayed);
        self.output.timers.extend(delayed.map(|(leftover, _)| (Action::MakeDue(leftover), None)));

        self.close_connection(client, Phase::Lingering(connection), None);
    }
}
