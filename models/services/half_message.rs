//! Transactional messages: the broker stores a message before the service commits, and delivers it only afterwards.
//!
//! **Source.** The documentation of Apache RocketMQ, [*Transaction Message*]: half messages, the second message that
//! ends them, and the check of a transaction whose second message does not come. Another solution to the same problem
//! is [`outbox`](super::outbox).
//!
//! **Modelled.** A service that sends a half message, waits until the broker has stored it, commits or rolls back, and
//! reports the outcome; a broker that queries missing outcomes, and delivers committed messages until they are
//! acknowledged; a consumer that detects duplicates; crashes of any node; lost, late and duplicate messages.
//!
//! **Not modelled.** The content of messages. A limit on the broker's queries, after which it drops the message: that
//! loses a committed message if the service is down for long enough. Message order: this consumer needs none.
//!
//! [*Transaction Message*]: https://rocketmq.apache.org/docs/featureBehavior/04transactionmessage/

use std::borrow::Cow;
use std::collections::BTreeMap;

use quorate::model::{Deviations, Node, Property};
use quorate::system::Evidence;
use quorate::{Actor, Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

quorate::protocol! {
    /// Transactional messages with half messages and checks.
    pub protocol HalfMessage;
    source "documentation of Apache RocketMQ, Transaction Message, \
            https://rocketmq.apache.org/docs/featureBehavior/04transactionmessage/";
    modelled "a half message stored before the service commits, the report of the outcome, the broker's check for a \
              missing report, a consumer that detects duplicates, crashes and losses";
    left_out "the content of messages; a limit on the broker's checks; message order";

    /// The bounds of the search.
    params {
        /// Number of transactions, one after the other.
        events = 1 in 1..=3,
    }

    /// Mistakes of the service, the broker or the consumer.
    deviations {
        /// The service commits before the broker has the half message.
        CommitFirst breaks no_lost_event,
        /// The broker never queries the outcome of a transaction.
        NoCheck breaks no_lost_event,
        /// The service reports a running transaction as rolled back.
        UnderWayIsNo breaks no_lost_event,
        /// The broker drops a message after one delivery attempt.
        DropShown breaks no_lost_event,
        /// The broker delivers a half message.
        ShowHalf breaks no_ghost_event,
        /// The service reports an unknown transaction as running.
        UnknownIsUnderWay breaks settled,
        /// The consumer does not detect duplicates.
        NoMemory breaks at_most_once,
    }

    role service: Member = Member { role: Role::Service, params: params.clone(), deviations };
    role broker: Member = Member { role: Role::Broker, params: params.clone(), deviations };
    role consumer: Member = Member { role: Role::Consumer, params: params.clone(), deviations };
    // A message may come late, more than once, or never.
    network Duplicating;
    properties all_properties();

    labels {
        message {
            Msg::Half(event) => "half message {event}",
            Msg::Kept(event) => "half message {event} is stored",
            Msg::End(event, outcome) => "transaction {event} is {outcome:?}",
            Msg::Check(event) => "check transaction {event}",
            Msg::Show(event) => "message {event}",
            Msg::Seen(event) => "ack {event}",
        }
        timer {
            Timer::Request => "starts a transaction",
            Timer::Again(event) => "resends half message {event}",
            Timer::Tell(event) => "reports the end of transaction {event}",
            Timer::Check(event) => "checks transaction {event}",
            Timer::Show(event) => "delivers message {event}",
        }
        action { Timer::Request | Timer::Tell(_) | Timer::Check(_) | Timer::Show(_) }
        choice {
            Turn(event, outcome) => "transaction {event} is {outcome:?}",
        }
    }
}

/// A transaction of the service, and its message, by number from 1.
pub type Event = usize;

/// How a transaction has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Outcome {
    /// It is committed.
    Committed,
    /// It is rolled back.
    RolledBack,
}

/// A message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Msg {
    /// Service to broker: store this, but do not deliver it.
    Half(Event),
    /// Broker to service: it is kept.
    Kept(Event),
    /// Service to broker: the transaction has ended.
    End(Event, Outcome),
    /// Broker to service: how has it ended?
    Check(Event),
    /// Broker to consumer.
    Show(Event),
    /// Consumer to broker: an acknowledgement.
    Seen(Event),
}

/// The timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Timer {
    /// The service is asked for the next transaction.
    Request,
    /// The half message is not acknowledged: resend it.
    Again(Event),
    /// The service says how a transaction has ended.
    Tell(Event),
    /// The broker queries the outcome of a transaction.
    Check(Event),
    /// The broker delivers or redelivers a message.
    Show(Event),
}

/// The choice of a transaction's outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Turn(pub Event, pub Outcome);

/// What the service has in its database.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Service {
    /// How many transactions have begun. Invariant: no number is used twice.
    pub begun: usize,
    /// Those that have ended.
    pub ended: BTreeMap<Event, Outcome>,
}

/// The status of a message at the broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Kept {
    /// It is stored and hidden from the consumer.
    Half,
    /// It is redelivered until the consumer acknowledges it.
    Shown,
    /// It is no longer needed.
    Dropped,
}

/// A member's state, and what it has on disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum State {
    /// The service, with its running transaction and whether the broker has that message. A crash ends the transaction.
    Service(Service, Option<(Event, bool)>),
    /// The state of the broker.
    Broker(BTreeMap<Event, Kept>),
    /// The state of the consumer: how often each message has taken effect.
    Consumer(BTreeMap<Event, usize>),
}

/// The role of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    Service,
    Broker,
    Consumer,
}

const BROKER: usize = 1;
const CONSUMER: usize = 2;

/// The service, the broker or the consumer.
#[derive(Clone, Debug)]
pub struct Member {
    role: Role,
    params: Params,
    deviations: Deviations<Deviation>,
}

impl Member {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// The next transaction begins with its half message.
    fn begin(&self, me: &mut Service, out: &mut Out<Self>) -> Option<(Event, bool)> {
        me.begun += 1;
        out.save(State::Service(me.clone(), None));
        out.send(Id::from(BROKER), Msg::Half(me.begun));
        out.set_timer(Timer::Again(me.begun), model_timeout());
        let is_kept = self.breaks(Deviation::CommitFirst);
        if is_kept {
            Self::work(me.begun, out);
        }
        Some((me.begun, is_kept))
    }

    /// The service executes the transaction.
    fn work(event: Event, out: &mut Out<Self>) {
        let turns = [Outcome::Committed, Outcome::RolledBack].map(|outcome| Turn(event, outcome));
        out.choose_random("ends", turns.into());
    }

    fn end(&self, me: &mut Service, Turn(event, outcome): Turn, out: &mut Out<Self>) {
        me.ended.insert(event, outcome);
        out.save(State::Service(me.clone(), None));
        out.cancel_timer(Timer::Again(event));
        out.set_timer(Timer::Tell(event), model_timeout());
        self.await_request(me, out);
    }

    fn await_request(&self, me: &Service, out: &mut Out<Self>) {
        if me.begun < self.params.events {
            out.set_timer(Timer::Request, model_timeout());
        }
    }

    /// What the service knows of a transaction. One that it does not know has ended with a crash.
    fn outcome(&self, me: &Service, under_way: Option<(Event, bool)>, event: Event) -> Option<Outcome> {
        let is_under_way = under_way.is_some_and(|(other, _)| other == event);
        match me.ended.get(&event) {
            Some(outcome) => Some(*outcome),
            None if is_under_way => self.breaks(Deviation::UnderWayIsNo).then_some(Outcome::RolledBack),
            None => (!self.breaks(Deviation::UnknownIsUnderWay)).then_some(Outcome::RolledBack),
        }
    }

    /// Schedules the broker's next action for a message.
    fn proceed(&self, event: Event, kept: Kept, out: &mut Out<Self>) {
        match kept {
            Kept::Half if self.breaks(Deviation::NoCheck) => {}
            Kept::Half => out.set_timer(Timer::Check(event), model_timeout()),
            Kept::Shown => out.set_timer(Timer::Show(event), model_timeout()),
            Kept::Dropped => out.cancel_timer(Timer::Show(event)),
        }
    }

    fn keep(&self, me: &mut BTreeMap<Event, Kept>, event: Event, kept: Kept, out: &mut Out<Self>) {
        me.insert(event, kept);
        out.save(State::Broker(me.clone()));
        self.proceed(event, kept, out);
    }

    fn broker(&self, me: &mut BTreeMap<Event, Kept>, src: Id, msg: Msg, out: &mut Out<Self>) {
        match msg {
            Msg::Half(event) => {
                if !me.contains_key(&event) {
                    let kept = if self.breaks(Deviation::ShowHalf) { Kept::Shown } else { Kept::Half };
                    self.keep(me, event, kept, out);
                }
                out.send(src, Msg::Kept(event));
            }
            Msg::End(event, outcome) if me.get(&event) == Some(&Kept::Half) => {
                out.cancel_timer(Timer::Check(event));
                let kept = if outcome == Outcome::Committed { Kept::Shown } else { Kept::Dropped };
                self.keep(me, event, kept, out);
            }
            Msg::Seen(event) if me.get(&event) == Some(&Kept::Shown) => self.keep(me, event, Kept::Dropped, out),
            Msg::End(..) | Msg::Seen(_) | Msg::Kept(_) | Msg::Check(_) | Msg::Show(_) => {}
        }
    }

    /// Applies a message and records it, atomically.
    fn consume(&self, effects: &mut BTreeMap<Event, usize>, event: Event, out: &mut Out<Self>) {
        let count = effects.entry(event).or_default();
        if *count == 0 || self.breaks(Deviation::NoMemory) {
            *count += 1;
            out.save(State::Consumer(effects.clone()));
        }
        out.send(Id::from(BROKER), Msg::Seen(event));
    }
}

impl Actor for Member {
    type Msg = Msg;
    type Timer = Timer;
    type State = State;
    type Storage = State;
    type Random = Turn;

    fn on_start(&self, _: Id, storage: &Option<State>, out: &mut Out<Self>) -> State {
        let state = storage.clone().unwrap_or_else(|| match self.role {
            Role::Service => State::Service(Service::default(), None),
            Role::Broker => State::Broker(BTreeMap::new()),
            Role::Consumer => State::Consumer(BTreeMap::new()),
        });
        match &state {
            State::Service(me, _) => self.await_request(me, out),
            State::Broker(me) => me.iter().for_each(|(event, kept)| self.proceed(*event, *kept, out)),
            State::Consumer(_) => {}
        }
        state
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, State>, src: Id, msg: Msg, out: &mut Out<Self>) {
        match (state.to_mut(), msg) {
            (State::Service(_, under_way), Msg::Kept(event)) if *under_way == Some((event, false)) => {
                *under_way = Some((event, true));
                out.cancel_timer(Timer::Again(event));
                Self::work(event, out);
            }
            (State::Service(me, under_way), Msg::Check(event)) => {
                if let Some(outcome) = self.outcome(me, *under_way, event) {
                    out.send(src, Msg::End(event, outcome));
                }
            }
            (State::Broker(me), msg) => self.broker(me, src, msg, out),
            (State::Consumer(effects), Msg::Show(event)) => self.consume(effects, event, out),
            (State::Service(..) | State::Consumer(_), _) => {}
        }
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, State>, timer: &Timer, out: &mut Out<Self>) {
        match (state.to_mut(), *timer) {
            (State::Service(me, under_way), Timer::Request) => *under_way = self.begin(me, out),
            (State::Service(..), Timer::Again(event)) => {
                out.send(Id::from(BROKER), Msg::Half(event));
                out.set_timer(Timer::Again(event), model_timeout());
            }
            (State::Service(me, _), Timer::Tell(event)) => {
                out.send(Id::from(BROKER), Msg::End(event, me.ended[&event]));
            }
            (State::Broker(_), Timer::Check(event)) => {
                out.send(Id::from(0), Msg::Check(event));
                out.set_timer(Timer::Check(event), model_timeout());
            }
            (State::Broker(me), Timer::Show(event)) => {
                out.send(Id::from(CONSUMER), Msg::Show(event));
                let kept = if self.breaks(Deviation::DropShown) { Kept::Dropped } else { Kept::Shown };
                self.keep(me, event, kept, out);
            }
            (State::Service(..) | State::Broker(_) | State::Consumer(_), _) => {}
        }
    }

    fn on_random(&self, _: Id, state: &mut Cow<'_, State>, turn: &Turn, out: &mut Out<Self>) {
        if let State::Service(me, under_way) = state.to_mut() {
            *under_way = None;
            self.end(me, *turn, out);
        }
    }
}

fn all_properties() -> Vec<Property<HalfMessage>> {
    vec![
        Property::eventually_always("no-lost-event", "Every committed event takes effect").by_nodes(seen, lost),
        Property::always("no-ghost-event", "Only committed events take effect").by_nodes(seen, ghost),
        Property::always("at-most-once", "No message takes effect twice").by_nodes(seen, |_, all| {
            let (event, count) = effects(all).find(|(_, count)| **count > 1)?;
            Some(Evidence::new(format!("message {event} has taken effect {count} times")))
        }),
        Property::eventually_always("settled", "No half message is kept forever").by_nodes(seen, |_, all| {
            let (event, _) = kept(all).find(|(_, kept)| **kept == Kept::Half)?;
            Some(Evidence::new(format!("message {event} is neither delivered nor dropped")))
        }),
        Property::sometimes("done", "A committed transaction has taken effect").by_nodes(seen, |_, all| {
            let (event, _) = effects(all).next()?;
            Some(Evidence::new(format!("message {event} has taken effect")))
        }),
        Property::sometimes("dropped", "A half message is dropped").by_nodes(seen, |_, all| {
            let (event, _) = kept(all).find(|(event, kept)| **kept == Kept::Dropped && !is_committed(all, **event))?;
            Some(Evidence::new(format!("message {event} is dropped")))
        }),
    ]
}

/// The state of a member, or its disk while it is down.
fn seen(_: &HalfMessage, node: &Node<'_, Member>) -> Option<State> {
    node.state.or(node.storage).cloned()
}

fn committed(all: &[Option<State>]) -> impl Iterator<Item = Event> {
    let of = |state: &State| if let State::Service(me, _) = state { me.ended.clone() } else { BTreeMap::new() };
    let ended = all.iter().flatten().flat_map(of);
    ended.filter(|(_, outcome)| *outcome == Outcome::Committed).map(|(event, _)| event)
}

fn is_committed(all: &[Option<State>], event: Event) -> bool {
    committed(all).any(|other| other == event)
}

fn kept(all: &[Option<State>]) -> impl Iterator<Item = (&Event, &Kept)> {
    all.iter().flatten().filter_map(|state| if let State::Broker(it) = state { Some(it) } else { None }).flatten()
}

fn effects(all: &[Option<State>]) -> impl Iterator<Item = (&Event, &usize)> {
    all.iter().flatten().filter_map(|state| if let State::Consumer(it) = state { Some(it) } else { None }).flatten()
}

fn lost(_: &HalfMessage, all: &[Option<State>]) -> Option<Evidence> {
    let event = committed(all).find(|event| effects(all).all(|(other, _)| other != event))?;
    Some(Evidence::new(format!("transaction {event} is committed, and its message has no effect")))
}

fn ghost(_: &HalfMessage, all: &[Option<State>]) -> Option<Evidence> {
    let (event, _) = effects(all).find(|(event, _)| !is_committed(all, **event))?;
    Some(Evidence::new(format!("message {event} takes effect, and its transaction is not committed")))
}
