//! Messages in flight, by kind of network, each with the ticks since it was sent.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use quorate::{Envelope, Id};
use quorate_core::model::{Environment, NetworkKind};

/// The messages in flight.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Network<M: Ord> {
    /// The ages of the copies of each message, ascending; at least one.
    Bag(BTreeMap<Envelope<M>, Vec<u8>>),
    /// The messages that were sent and not lost; of copies of the same age, one. Then those that have
    /// [arrived](Network::arrive) since they were last sent.
    Set(BTreeMap<Envelope<M>, Vec<u8>>, BTreeSet<Envelope<M>>),
    /// The messages from one node to another, oldest first; at least one.
    Channels(BTreeMap<(Id, Id), Queue<M>>),
}

/// Each message has its age, and whether it is *loose*. Loose neighbours may arrive in any order, and are sorted.
type Queue<M> = VecDeque<(M, u8, bool)>;

/// The bounds of a message's age.
#[derive(Clone, Copy, Debug)]
pub struct Pace {
    at_least: u8,
    at_most: Option<u8>,
}

impl Pace {
    pub fn of(environment: &Environment) -> Self {
        let delay = environment.timing().map(|timing| timing.delay).unwrap_or_default();
        Self { at_least: delay.at_least, at_most: delay.at_most }
    }

    /// Ages are capped at this value.
    fn oldest(self) -> u8 {
        self.at_most.unwrap_or(self.at_least)
    }

    /// The remaining ticks, as shown in snapshots.
    pub fn left(self, age: u8) -> u8 {
        self.oldest().saturating_sub(age)
    }

    pub fn may_arrive(self, age: u8) -> bool {
        age >= self.at_least
    }

    pub fn must_arrive(self, age: u8) -> bool {
        self.at_most == Some(age)
    }
}

impl<M: Ord + Clone> Network<M> {
    /// Nothing in flight.
    pub fn empty(kind: NetworkKind) -> Self {
        match kind {
            NetworkKind::Unordered => Self::Bag(BTreeMap::new()),
            NetworkKind::Duplicating => Self::Set(BTreeMap::new(), BTreeSet::new()),
            NetworkKind::Fifo => Self::Channels(BTreeMap::new()),
        }
    }

    /// The messages of which one may be lost next, or arrive if it is old enough: of equal ones the oldest.
    pub fn heads(&self) -> Vec<(Envelope<M>, u8)> {
        match self {
            Self::Bag(copies) | Self::Set(copies, _) => {
                copies.iter().map(|(envelope, ages)| (envelope.clone(), ages[ages.len() - 1])).collect()
            }
            Self::Channels(channels) => {
                let mut heads: Vec<(Envelope<M>, u8)> = Vec::new();
                for (&(src, dst), queue) in channels {
                    let loose = queue.iter().take_while(|(.., is_loose)| *is_loose).count();
                    let first = queue.iter().take(loose.max(1));
                    heads.extend(first.map(|(msg, age, _)| (Envelope { src, dst, msg: msg.clone() }, *age)));
                }
                heads.dedup_by(|(later, _), (earlier, _)| later == earlier);
                heads
            }
        }
    }

    /// Puts a message in flight. On a network that keeps what it delivers, one that is there already suffices.
    pub fn send(&mut self, envelope: Envelope<M>, keeps: bool, is_loose: bool) {
        match self {
            Self::Bag(copies) => copies.entry(envelope).or_default().insert(0, 0),
            Self::Set(copies, arrived) => {
                arrived.remove(&envelope);
                let ages = copies.entry(envelope).or_default();
                if ages.is_empty() || !keeps && ages[0] != 0 {
                    ages.insert(0, 0);
                }
            }
            Self::Channels(channels) => {
                let queue = channels.entry((envelope.src, envelope.dst)).or_default();
                let overtaken = queue.iter().rev().take_while(|other| is_loose && other.2 && other.0 > envelope.msg);
                queue.insert(queue.len() - overtaken.count(), (envelope.msg, 0, is_loose));
            }
        }
    }

    /// On a duplicating network, records that a message has arrived.
    pub fn arrive(&mut self, envelope: &Envelope<M>) {
        if let Self::Set(_, arrived) = self {
            arrived.insert(envelope.clone());
        }
    }

    /// Whether a message has arrived since it was last sent.
    pub fn has_arrived(&self, envelope: &Envelope<M>) -> bool {
        matches!(self, Self::Set(_, arrived) if arrived.contains(envelope))
    }

    /// Takes one of the [`heads`](Self::heads) out of flight.
    pub fn remove(&mut self, head: &Envelope<M>) {
        if let Self::Set(_, arrived) = self {
            arrived.remove(head);
        }
        match self {
            Self::Bag(copies) | Self::Set(copies, _) => {
                let ages = copies.get_mut(head).expect("a head is in flight");
                ages.pop();
                if ages.is_empty() {
                    copies.remove(head);
                }
            }
            Self::Channels(channels) => {
                let queue = channels.get_mut(&(head.src, head.dst)).expect("a head is in flight");
                queue.remove(queue.iter().position(|(msg, ..)| *msg == head.msg).expect("a head is in flight"));
                if queue.is_empty() {
                    channels.remove(&(head.src, head.dst));
                }
            }
        }
    }

    /// Takes everything that does not pass out of flight.
    pub fn retain(&mut self, passes: impl Fn(Id, Id) -> bool) {
        if let Self::Set(_, arrived) = self {
            arrived.retain(|envelope| passes(envelope.src, envelope.dst));
        }
        match self {
            Self::Bag(copies) | Self::Set(copies, _) => copies.retain(|envelope, _| passes(envelope.src, envelope.dst)),
            Self::Channels(channels) => channels.retain(|(src, dst), _| passes(*src, *dst)),
        }
    }

    /// Restarts the delay of messages that were blocked.
    pub fn send_again(&mut self, waited: impl Fn(&Envelope<M>) -> bool) {
        match self {
            Self::Bag(copies) => copies.iter_mut().filter(|(it, _)| waited(it)).for_each(|(_, ages)| ages.fill(0)),
            Self::Set(copies, _) => {
                copies.iter_mut().filter(|(it, _)| waited(it)).for_each(|(_, ages)| *ages = vec![0]);
            }
            Self::Channels(channels) => {
                for (&(src, dst), queue) in channels {
                    let waiting = queue.iter_mut().filter(|(msg, ..)| waited(&Envelope { src, dst, msg: msg.clone() }));
                    waiting.for_each(|(_, age, _)| *age = 0);
                }
            }
        }
    }

    /// Everything in flight is one tick older.
    pub fn grow_older(&mut self, pace: Pace) {
        let older = |age: &mut u8| *age = pace.oldest().min(*age + 1);
        match self {
            Self::Bag(copies) => copies.values_mut().flatten().for_each(older),
            Self::Set(copies, _) => {
                for ages in copies.values_mut() {
                    ages.iter_mut().for_each(older);
                    ages.dedup();
                }
            }
            Self::Channels(channels) => channels.values_mut().flatten().for_each(|(_, age, _)| older(age)),
        }
    }

    /// Every copy of every message in flight, with its age. Equal messages come oldest first.
    pub fn all(&self) -> Vec<(Envelope<M>, u8)> {
        match self {
            Self::Bag(copies) | Self::Set(copies, _) => copies
                .iter()
                .flat_map(|(envelope, ages)| ages.iter().rev().map(|age| (envelope.clone(), *age)))
                .collect(),
            Self::Channels(channels) => channels
                .iter()
                .flat_map(|(&(src, dst), queue)| {
                    queue.iter().map(move |(msg, age, _)| (Envelope { src, dst, msg: msg.clone() }, *age))
                })
                .collect(),
        }
    }
}
