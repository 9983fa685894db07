//! The client library in a node: its connections to the stores, and what it does when one is lost.
//!
//! ```text
//! handler               library                       S3
//! call(put)      --->   sends it on line 0   ------>  stores the object
//!                                            x------  200        the connection is lost
//!                       sends it again       ------>  412
//! on_msg(412)    <---                        <------
//! ```
//!
//! A handler numbers its *connections* itself, and each has one call at a time. The library gives a connection a *line*, whose
//! number is in the messages. A line that its handler has closed stays until all its answers have come, so no later call gets
//! them. Each line has the lowest free number, so that loops end in equal states.
//!
//! [`clients`](crate::service::clients) has the settings of each library.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use quorate::Id;
use quorate::model::Refusal;

use super::links::{Link, Links};
use super::sessions::Ensembles;
use super::wire::{Alarm, Call, Command, Content, Effect, Failure, Intent, Kind, Own, Reply};
use crate::actor::{Opens, Time};
use crate::server::queue;
use crate::service::clients::{Abandoning, Timeouts};

/// The state of the library.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub struct Library {
    /// By store and number. One that has no call and no session is left out.
    lines: BTreeMap<(Id, u8), Line>,
    /// The calls that have timed out in a pause of their store.
    timeout_count: u8,
    pub(super) ensembles: Ensembles,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
struct Line {
    /// `None` once the handler has closed it.
    connection: Option<u8>,
    pending: Option<Pending>,
    /// The abandoned calls behind that one, oldest first. The real library has written them to the connection already.
    abandoned: VecDeque<Command>,
    /// A call that waits until those have ended, or until ZooKeeper has opened the session.
    next: Option<Command>,
    /// Whether its call was open when another one timed out. The same pause then lets it time out too.
    is_overdue: bool,
    has_session: bool,
    /// Whether the library asks for one event after another.
    is_stream: bool,
    /// Whether the store has yet to confirm that it has closed this line.
    is_ending: bool,
}

/// A call without an answer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
struct Pending {
    is_awaited: bool,
    /// Whether the store answers it only when it has something, so that it has no timeout.
    is_blocking: bool,
    /// Whether the store holds it back until it has something, or until the line is closed.
    waits_at_store: bool,
    /// Its command, if the library may repeat that.
    kept: Option<Command>,
    repeat_count: u8,
    /// Whether it is not in flight, because the library pauses before it repeats it.
    is_pausing: bool,
}

impl Line {
    /// The call whose result the handler awaits, even if it is not sent yet.
    fn awaited(&self) -> Option<Pending> {
        match &self.next {
            Some(command) => Some(Pending {
                is_awaited: true,
                kept: (!self.has_session).then(|| command.clone()),
                ..Pending::default()
            }),
            None => self.pending.clone().filter(|pending| pending.is_awaited),
        }
    }

    /// The request in flight may still take effect.
    fn forget_caller(&mut self) {
        let in_flight = self.pending.take().filter(|pending| !pending.is_pausing);
        self.pending = in_flight.map(|it| Pending { waits_at_store: it.waits_at_store, ..Pending::default() });
    }

    fn stop_waiting(&mut self) {
        self.abandoned.extend(self.next.take());
        self.forget_caller();
    }
}

/// A result for the handler.
pub(super) struct Delivery {
    pub(super) store: Id,
    pub(super) connection: u8,
    pub(super) result: Result<Reply, Failure>,
}

/// The library during one step of its node.
pub(super) struct Turn<'a> {
    pub(super) library: &'a mut Library,
    pub(super) links: &'a Links,
    pub(super) effects: Vec<Effect>,
    pub(super) deliveries: VecDeque<Delivery>,
    /// The timers that are set, each with its time.
    timers: BTreeMap<Own, Time>,
    /// The lines on which this step has begun or repeated a call. Their timers start again.
    sent: BTreeSet<(Id, u8)>,
}

fn mistake(reason: String) -> ! {
    Refusal::new(reason).by_mistake().raise()
}

/// A client that gives up on a blocking pop loses the element that the pop takes later.
fn require_patience(command: &Command, link: &Link) {
    let (Some(seconds), Some(timeout_ms)) = (command.pop_timeout(), link.description.client.timeout_ms) else { return };
    let round_trip_ms = 2 * i64::from(link.setting.delay_ms.unwrap_or(0));
    let is_short = |it: i64| it > 0 && it.saturating_mul(1000).saturating_add(round_trip_ms) < timeout_ms.into();

    if !seconds.number().is_some_and(is_short) {
        mistake(format!(
            "`{command}` may wait longer than the {timeout_ms} ms after which its client gives up; state the timeout of your \
             client, as in `stores::Redis.timeout_ms(None)`"
        ));
    }
}

impl<'a> Turn<'a> {
    pub(super) fn new(library: &'a mut Library, links: &'a Links) -> Self {
        let (effects, deliveries, timers, sent) = Default::default();
        let mut turn = Self { library, links, effects, deliveries, timers, sent };
        turn.timers = turn.wanted_timers();
        turn
    }

    pub(super) fn link(&self, store: Id) -> &'a Link {
        self.links
            .of(store)
            .unwrap_or_else(|| mistake(format!("{store:?} is no ready-made store; use `cx.send` for it")))
    }

    /// Does what a handler has asked for.
    pub(super) fn obey(&mut self, store: Id, connection: u8, intent: Intent) {
        let link = self.link(store);
        let mut lines = self.library.lines.range((store, 0)..=(store, u8::MAX));
        let open = lines.find(|(_, line)| line.connection == Some(connection)).map(|(key, _)| key.1);

        let mut has_missed_loss = false;
        if !matches!(intent, Intent::Call(_)) {
            let is_its_result = |it: &Delivery| (it.store, it.connection) == (store, connection) && !it.is_event();
            has_missed_loss = self.deliveries.iter().any(|it| is_its_result(it) && it.result == Err(Failure::Lost));
            self.deliveries.retain(|it| !is_its_result(it));
        }
        match (intent, open) {
            // The next statement must fail, or it would run outside the transaction that it was meant for.
            (Intent::Abandon, None) if has_missed_loss && link.description.kind == Kind::Sql => {
                let number = self.open_line(store, connection);
                self.line(store, number).has_session = true;
            }
            (Intent::Call(command), _) if command.kind() != link.description.kind => mistake(format!(
                "`{command}` is no request for {store:?}, which is a `stores::{:?}`",
                link.description.kind
            )),
            (Intent::Call(command), _) => {
                let number = open.unwrap_or_else(|| self.open_line(store, connection));
                self.call(store, number, command);
            }
            (Intent::Abandon, Some(number)) => self.abandon(store, number),
            (Intent::Close, Some(number)) => self.close(store, number),
            (Intent::Abandon | Intent::Close, None) => {}
        }
    }

    /// Handles a message of a store.
    pub(super) fn receive(&mut self, store: Id, content: Content) {
        match content {
            _ if self.link(store).description.kind == Kind::ZooKeeper => self.receive_from_ensemble(store, content),
            Content::Closed => _ = self.lose_connections(store),
            _ => self.receive_on_line(store, content),
        }
    }

    pub(super) fn receive_on_line(&mut self, store: Id, content: Content) {
        match content {
            Content::Answer { line, reply, is_open } => self.answer(store, line, reply, is_open),
            Content::Ended(line) => {
                self.line(store, line).is_ending = false;
                self.continue_line(store, line);
            }
            _ => unreachable!("no store sends that"),
        }
    }

    /// Handles a timer of a call.
    pub(super) fn ring(&mut self, store: Id, number: u8, alarm: Alarm) {
        self.timers.remove(&Own::Client(store, number, alarm));
        let link = self.link(store);
        let line = self.line(store, number);
        let (Some(connection), Some(pending)) = (line.connection, line.awaited()) else { return };

        match (alarm, pending.kept) {
            (Alarm::Repeat, Some(command)) => {
                line.pending = None;
                self.send(store, number, command, pending.repeat_count);
            }
            (Alarm::Repeat | Alarm::GiveUp, _) => {
                self.close(store, number);
                self.deliveries.push_back(Delivery { store, connection, result: Err(Failure::Lost) });
            }
            (Alarm::TimeOut | Alarm::TimeOutEarly, kept) => {
                self.count_timeout(store, number);
                let Some(command) = kept.filter(|_| pending.repeat_count < link.description.client.retries) else {
                    self.abandon(store, number);
                    return self.deliveries.push_back(Delivery { store, connection, result: Err(Failure::TimedOut) });
                };
                self.close(store, number);
                let number = self.open_line(store, connection);
                self.send(store, number, command, pending.repeat_count + 1);
            }
        }
    }

    /// One pause explains the timeouts of all calls that are open during it.
    fn count_timeout(&mut self, store: Id, number: u8) {
        if self.link(store).timeouts == Timeouts::Always || self.line(store, number).is_overdue {
            return;
        }

        self.library.timeout_count += 1;
        for other in self.numbers(store) {
            self.line(store, other).is_overdue = true;
        }
    }

    /// Sets and cancels the timers, and returns the remaining effects.
    pub(super) fn finish(mut self) -> Vec<Effect> {
        for (key, line) in &mut self.library.lines {
            line.is_overdue &= line.awaited().is_some() && !self.sent.contains(key);
        }

        let wanted = self.wanted_timers();
        for timer in self.timers.keys().filter(|timer| !wanted.contains_key(timer)) {
            self.effects.push(Effect::Timer(timer.clone(), None));
        }
        for (timer, time) in wanted {
            let is_new_call = matches!(timer, Own::Client(store, number, _) if self.sent.contains(&(store, number)));
            if is_new_call || !self.timers.contains_key(&timer) {
                self.effects.push(Effect::Timer(timer, time));
            }
        }
        self.effects
    }

    fn line(&mut self, store: Id, number: u8) -> &mut Line {
        self.library.lines.entry((store, number)).or_default()
    }

    pub(super) fn numbers(&self, store: Id) -> Vec<u8> {
        self.library.lines.range((store, 0)..=(store, u8::MAX)).map(|(key, _)| key.1).collect()
    }

    pub(super) fn is_awaited(&self, store: Id, number: u8) -> bool {
        let pending = self.library.lines.get(&(store, number)).and_then(|line| line.pending.as_ref());
        pending.is_some_and(|pending| pending.is_awaited)
    }

    /// The highest number is for the library's own requests.
    fn open_line(&mut self, store: Id, connection: u8) -> u8 {
        let free = (0..u8::MAX).find(|number| !self.library.lines.contains_key(&(store, *number)));
        let number =
            free.unwrap_or_else(|| Refusal::new("a node has 255 open calls to one store; bound its retries").raise());
        self.line(store, number).connection = Some(connection);
        number
    }

    fn call(&mut self, store: Id, number: u8, command: Command) {
        if self.is_awaited(store, number) || self.line(store, number).next.is_some() {
            let advice = "wait for that, `abandon` it, or use another connection with `call_on`";
            mistake(format!("the connection for `{command}` still waits for a result of {store:?}; {advice}"));
        }
        require_patience(&command, self.link(store));

        self.line(store, number).next = Some(command);
        self.sent.insert((store, number));
        self.continue_line(store, number);
    }

    /// Sends what a line has to send next, or forgets it if it is idle.
    pub(super) fn continue_line(&mut self, store: Id, number: u8) {
        let line = self.line(store, number);
        if line.pending.is_some() || line.is_ending {
            return;
        }

        if let Some(command) = line.abandoned.front().cloned() {
            let Some(command) = self.in_session(store, command) else { return };
            self.line(store, number).abandoned.pop_front();
            self.send(store, number, command, 0);
            self.line(store, number).forget_caller();
        } else if let Some(command) = line.next.clone() {
            let Some(command) = self.in_session(store, command) else { return };
            self.line(store, number).next = None;
            self.send(store, number, command, 0);
        } else if !line.has_session {
            self.library.lines.remove(&(store, number));
        } else if line.connection.is_none() {
            self.end(store, number);
        } else if line.is_stream {
            line.pending =
                Some(Pending { is_awaited: true, is_blocking: true, waits_at_store: true, ..Pending::default() });
            let call = Call { command: None, session: Some(number), opens: Opens::Never };
            self.effects.push(Effect::Send(store, Content::Call(number, call)));
        }
    }

    fn send(&mut self, store: Id, number: u8, command: Command, repeat_count: u8) {
        let link = self.link(store);
        let line = self.line(store, number);

        // A session ends with its connection, so only its first request can be repeated.
        let is_first = !line.has_session || repeat_count > 0;
        let opens = if is_first { command.opens() } else { Some(Opens::Never) };
        let may_fail = link.repeats_max > 0 || link.timeouts != Timeouts::InPauses(0);
        let is_repeatable = is_first && may_fail && link.description.client.retries > 0;

        (line.has_session, line.is_stream) = (opens.is_some(), command.is_stream());
        let is_blocking = matches!(command, Command::Queue(queue::Request::Receive(_)));
        line.pending = Some(Pending {
            is_awaited: true,
            is_blocking,
            waits_at_store: is_blocking || command.pop_timeout().is_some(),
            kept: is_repeatable.then(|| command.clone()),
            repeat_count,
            is_pausing: false,
        });

        let call =
            Call { command: Some(command), session: opens.map(|_| number), opens: opens.unwrap_or(Opens::IfNeeded) };
        self.effects.push(Effect::Send(store, Content::Call(number, call)));
        if repeat_count > 0 {
            self.sent.insert((store, number));
        }
    }

    fn answer(&mut self, store: Id, number: u8, reply: Option<Reply>, is_open: bool) {
        let is_awaited = self.is_awaited(store, number);
        let line = self.line(store, number);
        line.pending = None;
        // A call that follows an abandoned one must fail if it was meant for a session that is lost.
        line.has_session =
            is_open || reply.is_none() && !is_awaited && (line.connection.is_some() || !line.abandoned.is_empty());

        if let Some(connection) = line.connection.filter(|_| is_awaited) {
            self.deliveries.push_back(Delivery { store, connection, result: reply.ok_or(Failure::Lost) });
        }
        self.continue_line(store, number);
    }

    /// Fails or repeats the open calls. Returns whether one has failed.
    ///
    /// A session without a call is lost too, but its client learns that only from its next call.
    pub(super) fn lose_connections(&mut self, store: Id) -> bool {
        let link = self.link(store);
        let delivered_count = self.deliveries.len();

        for number in self.numbers(store) {
            let line = self.line(store, number);
            line.is_ending = false;
            line.has_session &= line.connection.is_some();

            let awaited = line.awaited();
            (line.pending, line.next, line.abandoned) = Default::default();
            match (awaited, line.connection) {
                (Some(pending @ Pending { is_pausing: true, .. }), _) => line.pending = Some(pending),
                (Some(Pending { kept: Some(command), repeat_count, .. }), _) if repeat_count < link.repeats_max => {
                    self.repeat(store, number, command, repeat_count + 1);
                }
                (Some(_), Some(connection)) => {
                    line.has_session = false;
                    self.deliveries.push_back(Delivery { store, connection, result: Err(Failure::Lost) });
                }
                _ => {}
            }
            self.continue_line(store, number);
        }
        self.deliveries.len() > delivered_count
    }

    /// Fails the open calls although their answers are still to come. Returns whether there was one.
    pub(super) fn fail_calls(&mut self, store: Id) -> bool {
        let mut awaited = self.numbers(store);
        awaited.retain(|number| self.line(store, *number).awaited().is_some());
        for &number in &awaited {
            let line = self.line(store, number);
            let connection = line.connection.unwrap_or_default();
            (line.next, line.abandoned) = Default::default();
            self.close(store, number);
            self.deliveries.push_back(Delivery { store, connection, result: Err(Failure::Lost) });
        }
        !awaited.is_empty()
    }

    /// In timed mode the library pauses first.
    fn repeat(&mut self, store: Id, number: u8, command: Command, repeat_count: u8) {
        let link = self.link(store);
        if link.setting.is_timed && link.description.client.pause_ms(repeat_count - 1, &link.setting) > 0 {
            let pending =
                Pending { is_awaited: true, kept: Some(command), repeat_count, is_pausing: true, ..Pending::default() };
            self.line(store, number).pending = Some(pending);
        } else {
            self.send(store, number, command, repeat_count);
        }
    }

    fn abandon(&mut self, store: Id, number: u8) {
        let keeps_session = self.link(store).description.client.abandoning != Abandoning::Closes;
        if keeps_session && !self.line(store, number).is_stream {
            self.line(store, number).stop_waiting();
            self.continue_line(store, number);
        } else {
            self.close(store, number);
        }
    }

    fn close(&mut self, store: Id, number: u8) {
        let line = self.line(store, number);
        line.connection = None;
        line.stop_waiting();

        // A session ends only after the calls that are on its connection.
        let is_last_of_session = line.has_session && line.abandoned.is_empty();
        if line.pending.as_ref().is_some_and(|it| it.waits_at_store || is_last_of_session) {
            line.abandoned.clear();
            self.end(store, number);
        }
        self.continue_line(store, number);
    }

    fn end(&mut self, store: Id, number: u8) {
        let line = self.line(store, number);
        (line.is_ending, line.has_session, line.is_stream) = (true, false, false);
        self.effects.push(Effect::Send(store, Content::End(number)));
    }

    fn wanted_timers(&self) -> BTreeMap<Own, Time> {
        let mut timers = BTreeMap::new();
        for (&(store, number), line) in &self.library.lines {
            let Some(pending) = line.awaited() else { continue };
            let Link { description, setting, timeouts, has_partitions, .. } = self.link(store);
            let mut set = |alarm, earliest_ms: u32, latest_ms: u32| {
                timers.insert(Own::Client(store, number, alarm), Some(earliest_ms.into()..=latest_ms.into()));
            };

            // A partition outlasts any number of repeats.
            if pending.repeat_count > 0 && *has_partitions {
                set(Alarm::GiveUp, 0, 0);
            }
            let may_time_out =
                line.is_overdue || !matches!(*timeouts, Timeouts::InPauses(most) if self.library.timeout_count >= most);
            match description.client.timeout_ms.filter(|_| may_time_out && !pending.is_blocking) {
                _ if pending.is_pausing => {
                    set(Alarm::Repeat, 0, description.client.pause_ms(pending.repeat_count - 1, setting));
                }
                Some(ms) if setting.is_timed => set(Alarm::TimeOut, ms, ms),
                Some(_) => set(Alarm::TimeOutEarly, 0, 0),
                None => {}
            }
        }
        timers
    }
}
