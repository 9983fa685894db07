//! The register of Attiya, Bar-Noy and Dolev: clients read and write at majorities of servers, without a leader.
//!
//! **Source.** Hagit Attiya, Amotz Bar-Noy and Danny Dolev, [*Sharing Memory Robustly in Message-Passing
//! Systems*](https://doi.org/10.1145/200836.200869) (JACM 1995), for one writer; Nancy Lynch and Alexander Shvartsman,
//! *Robust emulation of shared memory using dynamic quorum-acknowledged broadcasts* (FTCS 1997), for several: a writer
//! asks for the highest tag first.
//!
//! **Modelled.** Clients that write and clients that read, each one operation after the other, each at any moment;
//! servers that keep the value with the highest tag; both phases of an operation; messages that arrive late or get
//! lost; servers and clients that crash and restart with what they saved.
//!
//! # Not modelled
//!
//! - Bounded tags (section 5 of the paper). Only writes make tags grow, and a parameter bounds them.
//! - Repeating a message. A lost message is lost to one server, and no operation waits for more than a majority. A
//!   client that restarts repeats the messages of its phase.
//! - The moment between a write to the disk and the messages that depend on it. A crash in that moment looks like a
//!   crash after which the messages get lost.
//!
//! | file | what |
//! |---|---|
//! | `message` | tags and messages |
//! | `stored` | what survives a crash |
//! | `client` | the two phases of an operation |
//! | `server` | a server |
//! | `member` | servers and clients as one actor |
//! | `properties` | what the observer records, and the properties |

mod client;
mod member;
mod message;
mod properties;
mod server;
mod stored;

use quorate::model::{
    CallFact, Deviations, Facts, Node, Operations, Property, Protocol, ProtocolInfo, Reductions, Roster, Step, Symmetry,
};
use quorate::{Envelope, Id};

use super::register::{Operation, Value};
pub use client::Client;
pub use member::{Member, State};
pub use message::{Invoke, Msg, Tag, Tagged};
pub use server::Server;
pub use stored::{ClientState, Commands, Phase, Stored};

quorate::params! {
    /// The size of the cluster, and the bounds of the search.
    pub struct Params {
        /// Number of servers.
        pub servers: usize = 3, in 1..=5;
        /// Number of clients that write.
        pub writers: usize = 1, in 0..=3;
        /// Number of writes of each writer.
        pub writes: usize = 1, in 1..=3;
        /// Number of clients that read.
        pub readers: usize = 1, in 0..=3;
        /// Number of reads of each reader.
        pub reads: usize = 1, in 1..=3;
    }
}

quorate::deviations! {
    /// Mistakes of a client or a server.
    pub enum Deviation {
        /// A read returns the value that it finds, without writing it back to a majority.
        NoWriteBack = "no-write-back" breaks "linearizable";
        /// A client takes the first answer for the highest tag, instead of asking a majority.
        AskOne = "ask-one" breaks "linearizable";
        /// A client finishes an operation when one server has stored the value, instead of a majority.
        StoreAtOne = "store-at-one" breaks "linearizable";
        /// One of several writers counts its own writes instead of asking for the highest tag.
        OwnCount = "own-count" breaks "linearizable";
        /// A tag does not name its writer, so that two writers may use the same one.
        TagWithoutWriter = "tag-without-writer" breaks "linearizable";
        /// A server stores each value that it receives, also one with a lower tag than its own.
        TakeOlder = "take-older" breaks "linearizable";
        /// A server saves nothing.
        Forget = "forget" breaks "linearizable";
        /// A client saves nothing. After a crash it numbers its operations from 1 again, and accepts answers to
        /// operations from before the crash.
        ClientForgets = "client-forgets" breaks "linearizable";
        /// A client waits for all servers, instead of a majority.
        WaitForAll = "wait-for-all" breaks "answered";
    }
}

/// The register with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct Abd {
    params: Params,
    deviations: Deviations<Deviation>,
}

impl Abd {
    fn server_ids(&self) -> Vec<Id> {
        Id::vec_from(0..self.params.servers)
    }

    fn client(&self, id: Id) -> Client {
        Client { id, servers: self.server_ids(), params: self.params.clone(), deviations: self.deviations }
    }
}

impl Protocol for Abd {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "abd",
        title: "The register of Attiya, Bar-Noy and Dolev",
        source: "Attiya, Bar-Noy and Dolev, Sharing Memory Robustly in Message-Passing Systems (1995), \
                 https://doi.org/10.1145/200836.200869; Lynch and Shvartsman 1997 for several writers",
        modelled: "both phases of reads and writes at majorities of servers, write-back, several writers, stable storage of \
                   servers and clients",
        left_out: "bounded tags; repeated messages, since no operation waits for more than a majority",
    };

    const REDUCTIONS: Reductions = Reductions::SYMMETRY.and(Reductions::STALE_MESSAGES);

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = Operations<Operation, Value>;

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        if params.writers + params.readers == 0 {
            return Err("`writers` and `readers` are both 0: there must be at least one client".to_owned());
        }
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        let (servers, writers) = (self.params.servers, self.params.writers);
        let clients = |from: usize, count: usize| (from..from + count).map(|id| Member::Client(self.client(id.into())));
        Roster::new()
            .role("server", (0..servers).map(|_| Member::Server(Server { deviations: self.deviations })))
            .role("writer", clients(servers, writers))
            .role("reader", clients(servers + writers, self.params.readers))
    }

    fn history(&self) -> Self::History {
        Operations::default()
    }

    fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<CallFact<Operation, Value>>) {
        properties::observe(&self.client(step.node), step, facts);
    }

    /// Servers are interchangeable, and so are readers. Writers are not: tags are compared by writer.
    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["server", "reader"]))
    }

    /// An answer to an earlier operation of the client, or to an earlier phase of this one.
    fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
        let me = match (node.state, node.storage) {
            (Some(State::Client(me)), _) | (None, Some(Stored::Client(me))) => me,
            _ => return false,
        };
        if self.deviations.has(Deviation::ClientForgets) {
            return false;
        }
        match message.msg {
            Msg::Report { number, .. } => {
                number < me.number || number == me.number && matches!(me.phase, Phase::Storing { .. } | Phase::Done)
            }
            Msg::Stored { number } => number < me.number,
            Msg::Query { .. } | Msg::Store { .. } => false,
        }
    }

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    quorate::labels! {
        message {
            Msg::Query { number } => "query {number}",
            Msg::Report { number, has } => ("reply to {number}: value {}, timestamp {}", has.value, has.tag.count),
            Msg::Store { tagged, .. } => ("store value {}, timestamp {}", tagged.value, tagged.tag.count),
            Msg::Stored { number } => "stored, for {number}",
        }
        timer {
            _ => "starts an operation",
        }
        note {
            (State::Server(before), State::Server(after)) if before != after =>
                Some(format!("value {} -> {}", before.value, after.value)),
        }
    }
}
