//! The messages on their way to one node, as a list of numbers.
//!
//! The network is stored by destination: a node's inbox lists the flights to it. Only this module defines how the kind
//! of network affects an inbox's order, its deliverable messages, and what a delivery removes.
//!
//! Suppose that node `a` sends the messages 3, 1 and 3, and node `b` sends 12:
//!
//! | network | inbox | the *heads*, which can arrive or be lost next |
//! |---|---|---|
//! | unordered | 1, 3, 3, 12 | 1, the first 3, 12 |
//! | duplicating | 1, 3, 12 | all |
//! | FIFO | 3, 1, 3, 12 | the first 3, 12 |
//!
//! Each list is *canonical*: sends in another order that the network cannot tell apart give the same list, and so the
//! same state.
//!
//! A *flight* is one copy of a message: its number, and in the lowest byte what it has *left*. That counts down with
//! each tick. With a delay of 1 to 3 ticks it starts at 3, may arrive from 2 on, and must arrive at 0. So sorting
//! flights puts the copies of a message together, the oldest first.
//!
//! A *late* flight is a request that has outlived its connection. It has left its channel, so all of those are at the
//! end of the list. Several requests of one ordered connection form a channel of their own there. Any other is a head.

use quorate_system::sort::Arrange;
use smallvec::SmallVec;

use crate::error::BuildError;
use crate::model::{Delay, Environment, NetworkKind};

/// The flights to one node. Canonical for its kind of network:
/// - unordered: ascending, with repetition;
/// - duplicating: ascending, without repetition;
/// - FIFO, or with connections: by sender ascending, and within a sender in the order of sending. Neighbours that may
///   arrive in [any order](Order::Any) are ascending.
///
/// A flight is a message number and, in timed mode, the ticks until the message must arrive (or may arrive, if delay is
/// unbounded). Equal messages are adjacent, oldest first.
pub(crate) type Inbox = Box<[u32]>;

/// An inbox under construction.
pub(crate) type Flights = SmallVec<u32, 32>;

/// The low bits of a flight, which hold what it has left.
const LEFT_BITS: u32 = u8::BITS;

/// If arrivals are tracked, a flight that still has to arrive has this much left besides its ticks.
const OWED: u8 = 1;

/// A flight that is [postponed](InboxRules::postponed) for more ticks than it has room for has this much left. It
/// does not count down.
const INDEFINITE: u8 = u8::MAX;

/// The highest bit of a flight, which is set if it is late.
const LATE: u32 = 1 << 31;
/// The next bit, which is set if a late flight keeps its order with others.
const LATE_IN_ORDER: u32 = 1 << 30;
const LATENESS: u32 = LATE | LATE_IN_ORDER;

/// The message of a flight.
pub(crate) fn message_of(flight: u32) -> u32 {
    (flight & !LATENESS) >> LEFT_BITS
}

/// Whether a flight has outlived its connection.
pub(crate) fn is_late(flight: u32) -> bool {
    flight & LATE != 0
}

/// The same flight, once the notice of its connection has overtaken it.
pub(crate) fn as_late(flight: u32, order: Order) -> u32 {
    flight | if order == Order::Kept { LATENESS } else { LATE }
}

/// Whether a flight is late, and keeps its order with the other such flights of its sender.
pub(crate) fn is_late_in_order(flight: u32) -> bool {
    flight & LATE_IN_ORDER != 0
}

/// The same flight with another number of its message.
pub(crate) fn renumbered(flight: u32, message: u32) -> u32 {
    with_message(message, left_of(flight)) | flight & LATENESS
}

/// The same flight with so much left.
fn with_left(flight: u32, left: u8) -> u32 {
    flight & !u32::from(u8::MAX) | u32::from(left)
}

/// What a flight has left: its ticks, and whether it has to arrive.
pub(crate) fn left_of(flight: u32) -> u8 {
    (flight & u32::from(u8::MAX)) as u8
}

/// A flight of a message with `left` ticks remaining.
///
/// # Panics
/// If a node has 2^22 or more distinct messages.
pub(crate) fn with_message(message: u32, left: u8) -> u32 {
    assert!(message < LATE_IN_ORDER >> LEFT_BITS, "fewer than 2^22 distinct messages to one node");
    message << LEFT_BITS | u32::from(left)
}

/// The copies of one message in an inbox.
pub(crate) fn copy_count(inbox: &[u32], message: u32) -> usize {
    inbox.iter().filter(|flight| message_of(**flight) == message).count()
}

/// The largest number of copies that one message has in an inbox.
///
/// A test for a deadlock asks this in each state of a growing pile. A sorted copy of such an inbox would need the heap,
/// and the allocator can take a page from the system for each. The counts of its few distinct messages fit on the stack.
pub(crate) fn most_copies(inbox: &[u32]) -> usize {
    let mut counts = SmallVec::<(u32, usize), 32>::new();
    for neighbours in inbox.chunk_by(|one, other| message_of(*one) == message_of(*other)) {
        let message = message_of(neighbours[0]);
        match counts.binary_search_by_key(&message, |&(counted, _)| counted) {
            Ok(ix) => counts[ix].1 += neighbours.len(),
            Err(ix) => counts.insert(ix, (message, neighbours.len())),
        }
    }
    counts.iter().map(|&(_, count)| count).max().unwrap_or(0)
}

/// The sender of a message, and its order among the sender's other messages to the same node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Channel {
    pub(crate) sender: usize,
    pub(crate) order: Order,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Order {
    /// The message arrives after all earlier ones, and before all later ones.
    Kept,
    /// It may overtake other such messages.
    Any,
}

impl Channel {
    /// The channel of a flight. `channel` gives that of a message.
    #[inline]
    pub(crate) fn of(flight: u32, channel: impl Fn(u32) -> Self) -> Self {
        let own = channel(message_of(flight));
        match flight & LATENESS {
            0 => own,
            LATE => Self { sender: usize::MAX, order: Order::Any },
            _ => Self { sender: usize::MAX - 1 - own.sender, ..own },
        }
    }

    /// Whether two neighbours in an inbox may arrive in either order.
    pub(crate) fn commutes_with(self, other: Self) -> bool {
        self == other && self.order == Order::Any
    }
}

/// Rules of one kind of network.
#[derive(Clone, Copy, Debug)]
pub(crate) struct InboxRules {
    pub(crate) kind: NetworkKind,
    /// Whether some messages keep their order.
    pub(crate) has_channels: bool,
    /// Whether delivered messages stay in flight.
    pub(crate) keeps_delivered: bool,
    /// Whether flights that must still arrive, with at least [`OWED`] left, are distinguished from those that have
    /// arrived, with 0 left.
    tracks_arrivals: bool,
    delay: Delay,
}

impl InboxRules {
    /// The rules of an environment. With `is_tracking`, some messages are consumed even if the environment lets them
    /// wait.
    ///
    /// # Errors
    /// If a flight has no room for the delay.
    pub(crate) fn new(environment: &Environment, is_tracking: bool, has_connections: bool) -> Result<Self, BuildError> {
        let keeps_delivered = environment.keeps_delivered();
        let delay = environment.timing().map(|timing| timing.delay).unwrap_or_default();

        // The byte of a flight must have room for `OWED` beside the ticks.
        if keeps_delivered && delay.at_least == u8::MAX {
            return Err(BuildError::Invalid(
                "on a duplicating network, `at_least` without `at_most` must be below 255",
            ));
        }

        // On other networks, the absence of a message shows that it has arrived.
        let tracks_arrivals = keeps_delivered && (is_tracking || environment.consumes_no_ops());
        let has_channels = has_connections || environment.network == NetworkKind::Fifo;
        Ok(Self { kind: environment.network, has_channels, keeps_delivered, tracks_arrivals, delay })
    }

    /// What a flight has left when its ticks have run out.
    fn last_left(self) -> u8 {
        if self.tracks_arrivals { OWED } else { 0 }
    }

    /// What a message has left when it is sent.
    pub(crate) fn first_left(self) -> u8 {
        self.last_left() + self.delay.at_most.unwrap_or(self.delay.at_least)
    }

    /// The ticks that a flight has left.
    pub(crate) fn ticks(self, flight: u32) -> u8 {
        left_of(flight).saturating_sub(self.last_left())
    }

    /// Whether a message has arrived since it was last sent. It may arrive again, but need not.
    pub(crate) fn has_arrived(self, flight: u32) -> bool {
        left_of(flight) < self.last_left()
    }

    /// Whether a flight has lasted long enough to arrive. Only a postponed one has more left than a new one.
    pub(crate) fn may_arrive(self, flight: u32) -> bool {
        left_of(flight) <= self.first_left() - self.delay.at_least || left_of(flight) > self.first_left()
    }

    /// A flight that need not arrive for so many ticks, on a network that does not duplicate.
    pub(crate) fn postponed(flight: u32, ticks: u32) -> u32 {
        let left = u8::try_from(ticks).unwrap_or(INDEFINITE);
        with_left(flight, left.max(left_of(flight)))
    }

    /// Whether a tick brings a flight closer to its deadline.
    fn counts_down(self, flight: u32) -> bool {
        self.ticks(flight) > 0 && (left_of(flight) != INDEFINITE || self.first_left() == INDEFINITE)
    }

    /// Adds a message that is sent now, and keeps the inbox canonical. `channel` gives the channel of a message.
    ///
    /// # Panics
    /// If a node has 2^22 or more distinct messages.
    pub(crate) fn add(self, inbox: &mut Flights, message: u32, channel: impl Fn(u32) -> Channel) {
        let flight = with_message(message, self.first_left());
        match self.kind {
            NetworkKind::Unordered if !self.has_channels => {
                let at = inbox.partition_point(|&other| other <= flight);
                inbox.insert(at, flight);
            }
            NetworkKind::Duplicating => self.add_to_set(inbox, flight),
            NetworkKind::Unordered | NetworkKind::Fifo => add_to_channel(inbox, flight, channel),
        }
    }

    /// Adds a new flight on a duplicating network, where one copy can arrive any number of times.
    #[inline]
    fn add_to_set(self, inbox: &mut Flights, flight: u32) {
        // No copy has more left than a new one, so an older copy is just before its place.
        let message = message_of(flight);
        let at = inbox.partition_point(|&other| other < flight);
        let has_older_copy = at > 0 && message_of(inbox[at - 1]) == message;

        // It was sent again, and must arrive again.
        if has_older_copy && self.has_arrived(inbox[at - 1]) {
            inbox[at - 1] = with_message(message, OWED);
        }

        // A copy that stays in flight forever can arrive whenever the new one could.
        let is_redundant = (has_older_copy && self.keeps_delivered) || inbox.get(at) == Some(&flight);
        if !is_redundant {
            inbox.insert(at, flight);
        }
    }

    /// The canonical inbox with these flights, those of one sender in the order of sending.
    pub(crate) fn in_order(self, mut flights: Vec<u32>, channel: impl Fn(u32) -> Channel) -> Inbox {
        if self.has_channels {
            // This sort is stable, so each sender's messages keep their order. Only the stretches that may arrive in
            // any order are sorted further.
            flights.arrange_by_key(|flight| Channel::of(*flight, &channel).sender);
            for stretch in flights
                .chunk_by_mut(|one, other| Channel::of(*one, &channel).commutes_with(Channel::of(*other, &channel)))
            {
                stretch.sort_unstable();
            }
        } else {
            flights.sort_unstable();
        }
        flights.into_boxed_slice()
    }

    /// The indices of the messages that can be lost next: the oldest of equal messages, unless it waits behind
    /// another message of its channel.
    pub(crate) fn heads(self, inbox: &[u32], channel: impl Fn(u32) -> Channel) -> impl Iterator<Item = usize> {
        (0..inbox.len()).filter(move |place| self.is_head(inbox, *place, &channel))
    }

    /// Whether the flight at `place` can be the next to leave the inbox.
    #[inline]
    fn is_head(self, inbox: &[u32], place: usize, channel: &impl Fn(u32) -> Channel) -> bool {
        if place == 0 {
            return true;
        }

        // Taking the oldest of equal messages first loses no behaviour.
        if with_left(inbox[place], 0) == with_left(inbox[place - 1], 0) {
            return false;
        }
        if !self.has_channels {
            return true;
        }

        // It must be able to overtake all earlier messages of its sender, which are directly before it.
        let own = Channel::of(inbox[place], channel);
        let earlier = inbox[..place].iter().rev().map(|flight| Channel::of(*flight, channel));
        earlier.take_while(|other| other.sender == own.sender).all(|other| own.commutes_with(other))
    }

    /// The places in the inbox of the messages that could arrive next: those [`heads`](Self::heads) that have been on
    /// their way for long enough.
    pub(crate) fn deliverable(self, inbox: &[u32], channel: impl Fn(u32) -> Channel) -> impl Iterator<Item = usize> {
        self.heads(inbox, channel).filter(move |place| self.may_arrive(inbox[*place]))
    }

    /// The flights that must arrive before time passes.
    pub(crate) fn due(self, inbox: &[u32], channel: impl Fn(u32) -> Channel) -> Vec<u32> {
        let heads = self.delay.at_most.map(|_| self.heads(inbox, channel));
        let flights = heads.into_iter().flatten().map(|place| inbox[place]);
        flights.filter(|flight| left_of(*flight) == 0).collect()
    }

    /// The inbox without the message at `place`.
    pub(crate) fn without(inbox: &[u32], place: usize) -> Flights {
        let mut flights = Flights::from(inbox);
        flights.remove(place);
        flights
    }

    /// Marks the message at `place` as arrived. It may arrive again.
    pub(crate) fn arrived(inbox: &[u32], place: usize) -> Flights {
        let message = message_of(inbox[place]);
        let arrived = with_message(message, 0);
        inbox.iter().map(|&flight| if message_of(flight) == message { arrived } else { flight }).collect()
    }

    /// Restarts the delay of the messages that satisfy `waited`.
    pub(crate) fn delayed_again(self, inbox: &[u32], waited: impl Fn(u32) -> bool) -> Inbox {
        let again = |flight| if waited(message_of(flight)) { with_left(flight, self.first_left()) } else { flight };
        let flights = inbox.iter().copied().map(again);
        self.without_repeats(flights.collect())
    }

    /// The inbox after a tick of true time.
    pub(crate) fn aged(self, inbox: &[u32]) -> Inbox {
        let older = inbox.iter().map(|&flight| if self.counts_down(flight) { flight - 1 } else { flight });
        // The order is preserved, even if two flights become equal.
        self.without_repeats(older.collect())
    }

    /// Merges the copies that have become equal, if the inbox is a set.
    fn without_repeats(self, mut flights: Vec<u32>) -> Inbox {
        if self.kind == NetworkKind::Duplicating {
            flights.dedup();
        }
        flights.into_boxed_slice()
    }
}

/// Adds a flight after those of its sender. It then moves before the larger flights that it may overtake, so that an
/// order which does not matter makes no other inbox.
#[inline]
fn add_to_channel(inbox: &mut Flights, flight: u32, channel: impl Fn(u32) -> Channel) {
    let own = channel(message_of(flight));
    let mut at = inbox.partition_point(|&other| Channel::of(other, &channel).sender <= own.sender);
    while at > 0 && inbox[at - 1] > flight && own.commutes_with(channel(message_of(inbox[at - 1]))) {
        at -= 1;
    }
    inbox.insert(at, flight);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{Time, Timing};

    /// Messages 0..10 come from sender 0, 10..20 from sender 1.
    fn sender(message: u32) -> Channel {
        Channel { sender: message as usize / 10, order: Order::Kept }
    }

    fn rules(network: NetworkKind) -> InboxRules {
        InboxRules::new(&Environment { network, ..Environment::default() }, false, false).unwrap()
    }

    fn flights(messages: &[u32]) -> Vec<u32> {
        messages.iter().map(|message| message << LEFT_BITS).collect()
    }

    fn deliverable(kind: NetworkKind, messages: &[u32]) -> Vec<usize> {
        rules(kind).deliverable(&flights(messages), sender).collect()
    }

    fn inbox(kind: NetworkKind, messages: &[u32]) -> Vec<u32> {
        let mut inbox = Flights::new();
        messages.iter().for_each(|message| rules(kind).add(&mut inbox, *message, sender));
        inbox.into_iter().map(message_of).collect()
    }

    #[test]
    fn lists_are_canonical() {
        let sent = [12, 3, 12, 1, 3];
        assert_eq!(inbox(NetworkKind::Unordered, &sent), [1, 3, 3, 12, 12]);
        assert_eq!(inbox(NetworkKind::Duplicating, &sent), [1, 3, 12]);
        assert_eq!(inbox(NetworkKind::Fifo, &sent), [3, 1, 3, 12, 12]);
    }

    proptest::proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn the_highest_pile_counts_copies_of_any_age_in_any_place(
            sent in proptest::collection::vec((0..40_u32, 0..3_u8), 0..100),
        ) {
            let inbox = Vec::from_iter(sent.iter().map(|&(message, left)| with_message(message, left)));
            let highest = sent.iter().map(|&(message, _)| copy_count(&inbox, message)).max();
            assert_eq!(most_copies(&inbox), highest.unwrap_or(0));
        }
    }

    #[test]
    fn each_distinct_message_or_channel_head_is_deliverable_once() {
        assert_eq!(deliverable(NetworkKind::Unordered, &[1, 3, 3, 12, 12]), [0, 1, 3]);
        assert_eq!(deliverable(NetworkKind::Fifo, &[3, 1, 3, 12, 12]), [0, 3]);
        assert!(deliverable(NetworkKind::Fifo, &[]).is_empty());
    }

    #[test]
    fn a_late_flight_blocks_nothing_and_waits_for_nothing() {
        let rules = rules(NetworkKind::Fifo);
        let [three, one, twelve] = [3, 1, 12].map(|message| with_message(message, 0));

        let [late_three, late_one] = [three, one].map(|flight| as_late(flight, Order::Any));
        let mut inbox = Flights::from(&*rules.in_order(vec![late_three, twelve, late_one, three], sender));
        rules.add(&mut inbox, 1, sender);
        assert_eq!(inbox[..], [three, one, twelve, late_one, late_three]);
        assert_eq!(Vec::from_iter(rules.deliverable(&inbox, sender)), [0, 2, 3, 4]);

        let [late_three, late_one] = [three, one].map(|flight| as_late(flight, Order::Kept));
        let inbox = rules.in_order(vec![late_three, late_one, one], sender);
        assert_eq!(inbox[..], [one, late_three, late_one]);
        assert_eq!(Vec::from_iter(rules.deliverable(&inbox, sender)), [0, 1]);
    }

    /// Bounds 1 to 2: a message is ripe after one tick and due after two; of equal messages the oldest goes first.
    #[test]
    fn messages_become_deliverable_and_then_due() {
        let delay = Delay { at_least: 1, at_most: Some(2) };
        let time = Time::Timed(Timing { delay, ..Timing::default() });
        for network in [NetworkKind::Unordered, NetworkKind::Duplicating, NetworkKind::Fifo] {
            let rules =
                InboxRules::new(&Environment { network, time: time.clone(), ..Environment::default() }, false, false)
                    .unwrap();
            let mut inbox = Flights::new();
            rules.add(&mut inbox, 3, sender);
            let ripe = |inbox: &[u32]| rules.deliverable(inbox, sender).collect::<Vec<_>>();
            assert!(ripe(&inbox).is_empty());
            let mut inbox = Flights::from(&*rules.aged(&inbox));
            assert_eq!((ripe(&inbox), rules.due(&inbox, sender)), (vec![0], vec![]));
            rules.add(&mut inbox, 3, sender);
            let inbox = rules.aged(&inbox);
            assert_eq!((inbox.len(), rules.due(&inbox, sender)), (2, flights(&[3])));
            let inbox = InboxRules::without(&inbox, 0);
            assert_eq!((inbox.len(), left_of(inbox[0]), rules.due(&inbox, sender)), (1, 1, vec![]));
        }
    }
}
