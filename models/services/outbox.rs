//! The transactional outbox: a service publishes exactly the events that it commits.
//!
//! **Source.** Philip Bernstein and Eric Newcomer, *Principles of Transaction Processing* (2009), chapter 4, on queues
//! in transactions; Pat Helland, *Life beyond Distributed Transactions* (2007), on at-least-once delivery and receivers
//! that detect duplicates.
//!
//! **Modelled.** A service that commits events, each with a row in its outbox, in one transaction; a relay, which
//! publishes rows and then marks them; a consumer, which records each event together with its effect; crashes of both
//! at any moment.
//!
//! **Not modelled.** The broker between the two: it keeps what was published until the consumer has it, so that no
//! message is lost. If one is (`loss = 1`), `no-lost-event` is violated. Several relays, which only add duplicates.
//! Message order: this consumer needs none.

use std::borrow::Cow;
use std::collections::BTreeMap;

use quorate::model::{Deviations, Node, Property};
use quorate::system::Evidence;
use quorate::{Actor, Id, Out};
use stateright::actor::model_timeout;

quorate::protocol! {
    /// Transactional outbox.
    pub protocol Outbox;
    source "Bernstein and Newcomer, Principles of Transaction Processing (2009), chapter 4; Helland, Life beyond \
            Distributed Transactions (2007), https://www.cidrdb.org/cidr2007/papers/cidr07p15.pdf";
    modelled "events committed with their rows, a relay that publishes and marks, a consumer that detects duplicates, \
              crashes between any two steps";
    left_out "the broker, which loses nothing; several relays, which only add duplicates; message order";

    /// The bounds of the search.
    params {
        /// Number of events.
        events = 1 in 1..=3,
    }

    /// Mistakes of the service or the consumer.
    deviations {
        /// Unpublished events are kept only in memory.
        NoOutbox breaks no_lost_event,
        /// An event is published before it is committed.
        PublishFirst breaks no_ghost_event,
        /// A row is marked before it is published.
        MarkFirst breaks no_lost_event,
        /// The consumer does not detect duplicates.
        NoMemory breaks at_most_once,
    }

    /// The row of an event in the outbox.
    enum Row {
        /// It is to be published.
        Open,
        /// It was published.
        Published,
    }

    /// The rows of committed events.
    type Rows = BTreeMap<usize, Row>;

    /// How often each event has taken effect.
    type Effects = BTreeMap<usize, usize>;

    /// An event, by its number from 1.
    #[derive(Copy)]
    struct Event(pub usize);

    /// The timers of the service.
    #[derive(Copy)]
    enum Timer {
        /// It is asked for the event with this number.
        Request(usize),
        /// It commits it.
        Commit(usize),
        /// Its relay publishes it.
        Publish(usize),
        /// Its relay marks it.
        Mark(usize),
    }

    /// A member's state, and what it has on disk.
    enum State {
        /// The state of the service.
        Service(Rows),
        /// The state of the consumer.
        Consumer(Effects),
    }

    role service: Member = Member { is_service: true, params: params.clone(), deviations };
    role consumer: Member = Member { is_service: false, params: params.clone(), deviations };
    properties all_properties();

    labels {
        message {
            Event(number) => "event {number}",
        }
        timer {
            Timer::Request(number) => "gets request {number}",
            Timer::Commit(number) => "commits event {number}",
            Timer::Publish(number) => "the relay publishes event {number}",
            Timer::Mark(number) => "the relay marks event {number} as sent",
        }
        action { Timer::Request(_) | Timer::Commit(_) | Timer::Publish(_) | Timer::Mark(_) }
    }
}

/// The service or the consumer.
#[derive(Clone, Debug)]
pub struct Member {
    is_service: bool,
    params: Params,
    deviations: Deviations<Deviation>,
}

impl Member {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// Publishes or republishes the committed, unmarked rows, and then starts the next event.
    fn start(&self, rows: &Rows, out: &mut Out<Self>) {
        let open = rows.iter().filter(|(_, row)| **row == Row::Open && !self.breaks(Deviation::NoOutbox));
        open.for_each(|(event, _)| out.set_timer(Timer::Publish(*event), model_timeout()));
        self.await_request(rows.len() + 1, out);
    }

    fn await_request(&self, event: usize, out: &mut Out<Self>) {
        if event <= self.params.events {
            out.set_timer(Timer::Request(event), model_timeout());
        }
    }

    fn publish(event: usize, service: Id, out: &mut Out<Self>) {
        out.send(Id::from(usize::from(service) + 1), Event(event));
    }

    fn mark(rows: &mut Rows, event: usize, out: &mut Out<Self>) {
        rows.insert(event, Row::Published);
        out.save(State::Service(rows.clone()));
    }

    /// A step of the service: a crash may come between any two.
    fn step(&self, id: Id, rows: &mut Rows, timer: Timer, out: &mut Out<Self>) {
        match timer {
            Timer::Request(event) => {
                if self.breaks(Deviation::PublishFirst) {
                    Self::publish(event, id, out);
                }
                out.set_timer(Timer::Commit(event), model_timeout());
            }
            Timer::Commit(event) => {
                rows.insert(event, Row::Open);
                out.save(State::Service(rows.clone()));
                out.set_timer(Timer::Publish(event), model_timeout());
                self.await_request(event + 1, out);
            }
            Timer::Publish(event) => {
                out.set_timer(Timer::Mark(event), model_timeout());
                if self.breaks(Deviation::MarkFirst) {
                    Self::mark(rows, event, out);
                } else {
                    Self::publish(event, id, out);
                }
            }
            Timer::Mark(event) => {
                if self.breaks(Deviation::MarkFirst) {
                    Self::publish(event, id, out);
                } else {
                    Self::mark(rows, event, out);
                }
            }
        }
    }

    /// Applies an event and records it, atomically.
    fn consume(&self, effects: &mut Effects, event: usize, out: &mut Out<Self>) {
        let count = effects.entry(event).or_default();
        if *count == 0 || self.breaks(Deviation::NoMemory) {
            *count += 1;
            out.save(State::Consumer(effects.clone()));
        }
    }
}

impl Actor for Member {
    type Msg = Event;
    type Timer = Timer;
    type State = State;
    type Storage = State;
    type Random = ();

    fn on_start(&self, _: Id, storage: &Option<State>, out: &mut Out<Self>) -> State {
        let first = || if self.is_service { State::Service(Rows::new()) } else { State::Consumer(Effects::new()) };
        let state = storage.clone().unwrap_or_else(first);
        if let State::Service(rows) = &state {
            self.start(rows, out);
        }
        state
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, State>, _: Id, Event(event): Event, out: &mut Out<Self>) {
        if let State::Consumer(effects) = state.to_mut() {
            self.consume(effects, event, out);
        }
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, State>, timer: &Timer, out: &mut Out<Self>) {
        if let State::Service(rows) = state.to_mut() {
            self.step(id, rows, *timer, out);
        }
    }
}

fn all_properties() -> Vec<Property<Outbox>> {
    vec![
        Property::eventually_always("no-lost-event", "Every committed event takes effect").by_nodes(seen, lost),
        Property::always("no-ghost-event", "Only committed events take effect").by_nodes(seen, ghost),
        Property::always("at-most-once", "No event takes effect twice").by_nodes(seen, |_, all| {
            let (event, count) = effects(all).find(|(_, count)| **count > 1)?;
            Some(Evidence::new(format!("event {event} has taken effect {count} times")))
        }),
        Property::sometimes("done", "All events have taken effect").by_nodes(seen, |it: &Outbox, all| {
            (effects(all).count() == it.params.events).then(|| Evidence::new("all events have taken effect"))
        }),
    ]
}

/// The state of a member, or its disk while it is down.
fn seen(_: &Outbox, node: &Node<'_, Member>) -> Option<State> {
    node.state.or(node.storage).cloned()
}

fn rows(all: &[Option<State>]) -> impl Iterator<Item = &usize> {
    all.iter()
        .flatten()
        .filter_map(|state| if let State::Service(rows) = state { Some(rows.keys()) } else { None })
        .flatten()
}

fn effects(all: &[Option<State>]) -> impl Iterator<Item = (&usize, &usize)> {
    all.iter().flatten().filter_map(|state| if let State::Consumer(it) = state { Some(it) } else { None }).flatten()
}

fn lost(_: &Outbox, all: &[Option<State>]) -> Option<Evidence> {
    let event = rows(all).find(|event| effects(all).all(|(other, _)| other != *event))?;
    Some(Evidence::new(format!("event {event} is committed, and has no effect")))
}

fn ghost(_: &Outbox, all: &[Option<State>]) -> Option<Evidence> {
    let (event, _) = effects(all).find(|(event, _)| rows(all).all(|row| row != *event))?;
    Some(Evidence::new(format!("event {event} takes effect, and is not committed")))
}
