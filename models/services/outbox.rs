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

use quorate::model::{Node, Property};
use quorate::short::Member;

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

    /// The service has the rows of committed events.
    type Service = BTreeMap<usize, Row>;

    /// The consumer counts how often each event has taken effect.
    type Consumer = BTreeMap<usize, usize>;

    /// An event, by its number from 1.
    struct Event(pub usize);
    /// The only message.
    type Msg = Event;

    /// The timers of the service.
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

    role service: Service from Service::new();
    role consumer: Consumer from Consumer::new();
    // Each node saves its whole state.
    storage State;
    tagged;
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

    impl {
        /// The broker keeps what was published.
        fn assumes_reliable_links(&self) -> bool {
            true
        }
    }
}

impl Role for Service {
    /// Publishes or republishes the committed, unmarked rows, and then starts the next event.
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(State::Service(rows)) = cx.saved() {
            self.clone_from(rows);
        }
        for (event, row) in self.iter() {
            if *row == Row::Open && !cx.has(Deviation::NoOutbox) {
                cx.set_timer(Timer::Publish(*event));
            }
        }
        await_request(self.len() + 1, cx);
    }

    /// A step of the service: a crash may come between any two.
    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        let marks_first = cx.has(Deviation::MarkFirst);
        match timer {
            Timer::Request(event) => {
                if cx.has(Deviation::PublishFirst) {
                    cx.send(cx.consumer, Event(event));
                }
                cx.set_timer(Timer::Commit(event));
            }
            Timer::Commit(event) => {
                write_row(self, event, Row::Open, cx);
                cx.set_timer(Timer::Publish(event));
                await_request(event + 1, cx);
            }
            Timer::Publish(event) => {
                cx.set_timer(Timer::Mark(event));
                if marks_first {
                    write_row(self, event, Row::Published, cx);
                } else {
                    cx.send(cx.consumer, Event(event));
                }
            }
            Timer::Mark(event) if marks_first => cx.send(cx.consumer, Event(event)),
            Timer::Mark(event) => write_row(self, event, Row::Published, cx),
        }
    }
}

fn await_request(event: usize, cx: &mut Cx) {
    if event <= cx.params.events {
        cx.set_timer(Timer::Request(event));
    }
}

fn write_row(rows: &mut Service, event: usize, row: Row, cx: &mut Cx) {
    rows.insert(event, row);
    cx.save(State::Service(rows.clone()));
}

impl Role for Consumer {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(State::Consumer(effects)) = cx.saved() {
            self.clone_from(effects);
        }
    }

    /// Applies an event and records it, atomically.
    fn on_msg(&mut self, Event(event): Event, cx: &mut Cx) {
        let count = self.entry(event).or_default();
        if *count == 0 || cx.has(Deviation::NoMemory) {
            *count += 1;
            cx.save(State::Consumer(self.clone()));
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
fn seen(_: &Outbox, node: &Node<'_, Member<Outbox>>) -> Option<State> {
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
