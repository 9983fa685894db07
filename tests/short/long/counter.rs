//! `examples/counter` in the long form.

use std::borrow::Cow;

use quorate::model::{Deviations, Node, Property, Protocol, ProtocolInfo, Roster};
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

quorate::deviations! {
    /// Mistakes of the server.
    pub enum Deviation {
        /// The server writes without comparing the number.
        BlindWrite = "blind-write" breaks "no-lost-update";
        /// The server does not save the number before it answers.
        NoSave = "no-save" breaks "no-lost-update";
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
    /// A client adds one, if the number is still `expected`.
    Write {
        /// The number that the client has read.
        expected: u32,
    },
    /// The server has added one.
    Written,
    /// The number has changed since the client read it. This is the current one.
    Stale(u32),
}

/// The state of a member.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(crate = "quorate::serde")]
pub enum State {
    /// The server has the number.
    Server(u32),
    /// A client knows the result of its write.
    Client {
        /// Whether it was acknowledged.
        added: bool,
        /// Whether it was refused once, because another client was faster.
        retried: bool,
    },
}

/// A member of the cluster.
#[derive(Clone)]
pub enum Member {
    /// Stores the number.
    Server(Deviations<Deviation>),
    /// Adds one to it.
    Client,
}

const SERVER: usize = 0;

impl Actor for Member {
    type Msg = Message;
    type Timer = ();
    type State = State;
    type Storage = u32;
    type Random = ();

    fn on_start(&self, _: Id, saved: &Option<u32>, out: &mut Out<Self>) -> State {
        match self {
            Self::Server(_) => State::Server(saved.unwrap_or_default()),
            Self::Client => {
                out.send(Id::from(SERVER), Message::Read);
                State::Client { added: false, retried: false }
            }
        }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, State>, src: Id, message: Message, out: &mut Out<Self>) {
        match (self, state.to_mut(), message) {
            (Self::Server(_), State::Server(number), Message::Read) => out.send(src, Message::Number(*number)),
            (Self::Server(deviations), State::Server(number), Message::Write { expected }) => {
                if expected != *number && !deviations.has(Deviation::BlindWrite) {
                    out.send(src, Message::Stale(*number));
                    return;
                }
                *number = expected + 1;
                if !deviations.has(Deviation::NoSave) {
                    out.save(*number);
                }
                out.send(src, Message::Written);
            }
            (Self::Client, State::Client { .. }, Message::Number(number)) => {
                out.send(src, Message::Write { expected: number });
            }
            (Self::Client, State::Client { retried, .. }, Message::Stale(number)) => {
                *retried = true;
                out.send(src, Message::Write { expected: number });
            }
            (Self::Client, State::Client { added, .. }, Message::Written) => *added = true,
            _ => {}
        }
    }
}

/// The protocol.
pub struct Counter {
    params: Params,
    deviations: Deviations<Deviation>,
}

impl Protocol for Counter {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "counter",
        title: "A counter with compare-and-swap",
        source: "the tutorial, docs/first-protocol.md",
        modelled: "A server with a number on its disk, and clients that add one each",
        left_out: "Timeouts: a client whose message is lost waits indefinitely",
    };

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        Roster::new()
            .role("server", [Member::Server(self.deviations)])
            .role("client", vec![Member::Client; self.params.clients])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        vec![
            Property::always("no-lost-update", "The number is at least the number of acknowledged writes").by_nodes(
                standing,
                |_, all| {
                    let number = all.iter().find_map(|one| one.number)?;
                    let added = all.iter().filter(|one| one.added).count();
                    let lost = added > number as usize;
                    lost.then(|| Evidence::new(format!("{added} writes are acknowledged, and the number is {number}")))
                },
            ),
            Property::no_deadlock("all-add", "When no step is possible, every write is acknowledged").by_nodes(
                standing,
                |_, all| {
                    let waits = all.iter().position(|one| one.number.is_none() && !one.added)?;
                    Some(Evidence::new(format!("{:?} waits for an answer", Id::from(waits))))
                },
            ),
            Property::sometimes("somebody-retries", "The server refuses a write, because another client was faster")
                .by_nodes(standing, |_, all| {
                    let retried = all.iter().position(|one| one.retried)?;
                    Some(Evidence::new(format!("a write of {:?} was refused", Id::from(retried))))
                }),
        ]
    }
}

/// The part of a node that the properties read.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Standing {
    /// The number, if this is the server. While the server is down, the number on its disk.
    number: Option<u32>,
    added: bool,
    retried: bool,
}

fn standing(_: &Counter, node: &Node<'_, Member>) -> Standing {
    let is_server = node.id == Id::from(SERVER);
    match node.state {
        Some(State::Server(number)) => Standing { number: Some(*number), added: false, retried: false },
        Some(State::Client { added, retried }) => Standing { number: None, added: *added, retried: *retried },
        None => {
            let number = is_server.then(|| node.storage.copied().unwrap_or_default());
            Standing { number, added: false, retried: false }
        }
    }
}
