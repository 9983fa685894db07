//! The first version of `examples/counter` in the long form.

use std::borrow::Cow;

use quorate::model::{Deviations, NoDeviation, Node, Property, Protocol, ProtocolInfo, Roster};
use quorate::serde::Serialize;
use quorate::system::Evidence;
use quorate::{Actor, Id, Out};

quorate::params! {
    /// The size of the model.
    pub struct Params {
        /// Number of clients, each of which adds one.
        pub clients: usize = 2, in 1..=4;
    }
}

/// The messages between the clients and the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(crate = "quorate::serde")]
pub enum Message {
    /// A client asks for the number.
    Read,
    /// The server answers with the number.
    Number(u32),
    /// A client sets the number.
    Write(u32),
    /// The server has written it.
    Written,
}

/// The state of a member.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(crate = "quorate::serde")]
pub enum State {
    /// The server has the number.
    Server(u32),
    /// A client knows whether its write was acknowledged.
    Client {
        /// Whether it was.
        added: bool,
    },
}

/// A member of the cluster.
#[derive(Clone)]
pub enum Member {
    /// Stores the number.
    Server,
    /// Adds one to it.
    Client,
}

const SERVER: usize = 0;

impl Actor for Member {
    type Msg = Message;
    type Timer = ();
    type State = State;
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        match self {
            Self::Server => State::Server(0),
            Self::Client => {
                out.send(Id::from(SERVER), Message::Read);
                State::Client { added: false }
            }
        }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, State>, src: Id, message: Message, out: &mut Out<Self>) {
        match (state.to_mut(), message) {
            (State::Server(number), Message::Read) => out.send(src, Message::Number(*number)),
            (State::Server(number), Message::Write(new)) => {
                *number = new;
                out.send(src, Message::Written);
            }
            (State::Client { .. }, Message::Number(number)) => out.send(src, Message::Write(number + 1)),
            (State::Client { added }, Message::Written) => *added = true,
            _ => {}
        }
    }
}

/// The protocol.
pub struct FirstCounter {
    params: Params,
}

impl Protocol for FirstCounter {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "first-counter",
        title: "A counter that loses updates",
        source: "the tutorial, docs/rust.md",
        modelled: "A server with a number, and clients that read it and increment it",
        left_out: "Timeouts and retries",
    };

    type Params = Params;
    type Deviation = NoDeviation;
    type Actor = Member;
    type History = ();

    fn new(params: Params, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self { params })
    }

    fn roster(&self) -> Roster<Member> {
        Roster::new().role("server", [Member::Server]).role("client", vec![Member::Client; self.params.clients])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        vec![Property::always("no-lost-update", "The number is at least the number of acknowledged writes").by_nodes(
            read,
            |_, nodes| {
                let number = nodes.iter().find_map(|node| node.number)?;
                let added = nodes.iter().filter(|node| node.added).count();
                let lost = added > number as usize;
                lost.then(|| Evidence::new(format!("{added} writes are acknowledged, and the number is {number}")))
            },
        )]
    }
}

/// The part of a node that the property reads.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Reading {
    number: Option<u32>,
    added: bool,
}

fn read(_: &FirstCounter, node: &Node<'_, Member>) -> Reading {
    match node.state {
        Some(State::Server(number)) => Reading { number: Some(*number), added: false },
        Some(State::Client { added }) => Reading { number: None, added: *added },
        None => Reading { number: None, added: false },
    }
}
