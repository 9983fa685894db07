//! A protocol of three nodes whose handlers are lists of effects, drawn from a seed.
//!
//! A node has a saved number, and a number that records what it has heard since its start. A message causes only messages of
//! later kinds, so every run ends.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};

pub const ROLES: [&str; 3] = ["client", "server", "other"];
pub const CLIENT: usize = 0;
pub const SERVER: usize = 1;
pub const KIND_COUNT: usize = 5;

/// What runs a handler.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Input {
    Start,
    /// The client learns that its connection has closed.
    Closed,
    Message(usize),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Effect {
    Save(usize),
    /// Sends the message of this kind.
    Send(usize),
    /// Adds this number to the history.
    Record(usize),
}

#[derive(Clone, Copy, Debug)]
pub struct Tables {
    pub seed: usize,
    pub link: Link,
}

/// What is between the client and the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Link {
    /// They send messages like any other pair.
    None,
    /// One connection, which keeps the order.
    Ordered,
    /// Connections that close together, and keep no order.
    Pool,
}

impl Input {
    /// What a node has heard, after this input.
    pub fn heard(self, before: usize) -> usize {
        match self {
            Self::Start => 0,
            Self::Closed => before * 7 + 6,
            Self::Message(kind) => before * 7 + kind + 1,
        }
    }
}

impl Tables {
    pub fn is_connected(self) -> bool {
        self.link != Link::None
    }

    /// The sender and the receiver of the messages of a kind.
    pub fn route(self, kind: usize) -> (usize, usize) {
        let routes = [(0, 1), (1, 0), (1, 2), (0, 1), (0, 2), (2, 1), (2, 0)];
        routes[self.draw(("route", kind), [1, 4].get(kind).copied().unwrap_or(routes.len()))]
    }

    /// The effects of a handler. A node that has saved something has other handlers.
    pub fn effects(self, node: usize, input: Input, has_saved: bool) -> Vec<Effect> {
        let (first_kind, is_request) = match input {
            Input::Message(kind) => (kind + 1, self.route(kind) == (CLIENT, SERVER)),
            Input::Start | Input::Closed => (0, false),
        };
        let may_send = |kind: &usize| match self.route(*kind) {
            (SERVER, CLIENT) if self.is_connected() => node == SERVER && is_request,
            (sender, _) => sender == node,
        };

        let key = (node, input, has_saved);
        let mut effects = Vec::from_iter((first_kind..KIND_COUNT).filter(may_send).map(Effect::Send));
        effects.extend([Effect::Save(1 + self.draw((key, "value"), 2)), Effect::Record(1 + 9 * self.draw(key, 2))]);

        // The client's first start sets the run off. The other starts do little, or there would be too many states.
        let is_busy = input != Input::Start || node == CLIENT;
        let is_first = (input, has_saved) == (Input::Start, false);
        let percent = if is_busy { 55 } else { 20 };
        effects.retain(|effect| is_first && *effect == Effect::Send(0) || self.draw((key, effect), 100) < percent);
        effects.sort_by_key(|effect| self.draw((key, effect, "place"), 100));
        effects
    }

    /// A number below `count` that depends only on the seed and `key`.
    pub fn draw(self, key: impl Hash, count: usize) -> usize {
        BuildHasherDefault::<DefaultHasher>::default().hash_one((self.seed, key)) as usize % count
    }
}

/// One number for the saved and the heard numbers of all nodes.
pub fn code(numbers: &[usize]) -> usize {
    numbers.iter().fold(0, |code, number| (code * 1009 + number) % 1_000_003)
}
