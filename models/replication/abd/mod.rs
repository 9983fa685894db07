//! The register of Attiya, Bar-Noy and Dolev: clients read and write at majorities of servers, without a leader.
//!
//! How can a register be linearizable without a leader, although any minority of its servers may be down?
//!
//! A write has reached one of three servers. A reader asks two, finds the new value at that one, and stores it at two
//! servers before it returns. So a later reader finds the value too, whichever two servers it asks.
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
//! | `message` | tags and tagged values |
//! | `stored` | what survives a crash |
//! | `client` | the two phases of an operation |
//! | `server` | a server |
//! | `properties` | the properties |

mod client;
mod message;
mod properties;
mod server;
mod stored;

use quorate::Envelope;
use quorate::model::{Environment, Hints, Node, Operations};

use super::register::{Operation, Value};
pub use message::{Tag, Tagged};
pub use stored::{Phase, Stored};

quorate::protocol! {
    /// The register of Attiya, Bar-Noy and Dolev.
    pub protocol Abd;
    source "Attiya, Bar-Noy and Dolev, Sharing Memory Robustly in Message-Passing Systems (1995), \
            https://doi.org/10.1145/200836.200869; Lynch and Shvartsman 1997 for several writers";
    modelled "both phases of reads and writes at majorities of servers, write-back, several writers, stable storage of \
              servers and clients";
    left_out "bounded tags; repeated messages, since no operation waits for more than a majority";

    /// The size of the cluster, and the bounds of the search.
    params {
        /// Number of servers.
        servers = 3 in 1..=5,
        /// Number of clients that write.
        writers = 1 in 0..=3,
        /// Number of writes of each writer.
        writes = 1 in 1..=3,
        /// Number of clients that read.
        readers = 1 in 0..=3,
        /// Number of reads of each reader.
        reads = 1 in 1..=3,
    }

    /// Mistakes of a client or a server.
    deviations {
        /// A read returns the value that it finds, without writing it back to a majority.
        NoWriteBack breaks linearizable,
        /// A client takes the first answer for the highest tag, instead of asking a majority.
        AskOne breaks linearizable,
        /// A client finishes an operation when one server has stored the value, instead of a majority.
        StoreAtOne breaks linearizable,
        /// One of several writers counts its own writes instead of asking for the highest tag.
        OwnCount breaks linearizable,
        /// A tag does not name its writer, so that two writers may use the same one.
        TagWithoutWriter breaks linearizable,
        /// A server stores each value that it receives, also one with a lower tag than its own.
        TakeOlder breaks linearizable,
        /// A server saves nothing.
        Forget breaks linearizable,
        /// A client saves nothing. After a crash it numbers its operations from 1 again, and accepts answers to
        /// operations from before the crash.
        ClientForgets breaks linearizable,
        /// A client waits for all servers, instead of a majority.
        WaitForAll breaks answered,
    }

    require params.writers + params.readers > 0,
        "`writers` and `readers` are both 0: there must be at least one client";

    /// A message. Its number says to which operation of the client it belongs.
    #[derive(Copy)]
    enum Msg {
        /// To the servers: report your value.
        Query {
            /// The number of the operation.
            number: usize,
        },
        /// To the client: the value of this server.
        Report {
            /// The number of the operation.
            number: usize,
            /// The value with its tag.
            has: Tagged,
        },
        /// To the servers: store this value.
        Store {
            /// The number of the operation.
            number: usize,
            /// The value with its tag.
            tagged: Tagged,
        },
        /// To the client: the server has this value, or a newer one.
        Stored {
            /// The number of the operation.
            number: usize,
        },
    }

    /// A client begins its next operation.
    #[derive(Copy)]
    struct Invoke;

    /// The only timer.
    type Timer = Invoke;
    /// A server: its value.
    type Server = Tagged;

    role server: [Server; params.servers] from Tagged::default();
    /// A client, which has one operation open at a time.
    role writer: [Client; params.writers] {
        /// The number of its open or its next operation, from 1.
        number: usize = 1,
        /// The phase of that operation.
        phase: Phase = Phase::Idle,
    }
    role reader: [Client; params.readers];
    storage Stored;
    tagged;
    // Servers are interchangeable, and so are readers. Writers are not: tags are compared by writer.
    symmetric server, reader;
    history Operations<Operation, Value>;
    properties properties::all();

    labels {
        message {
            Msg::Query { number } => "query {number}",
            Msg::Report { number, has } => ("reply to {number}: value {}, timestamp {}", has.value, has.tag.count),
            Msg::Store { tagged, .. } => ("store value {}, timestamp {}", tagged.value, tagged.tag.count),
            Msg::Stored { number } => "stored, for {number}",
        }
        timer {
            _ => "starts an operation",
        }
        action { _ }
        note {
            (State::Server(before), State::Server(after)) if before != after =>
                Some(format!("value {} -> {}", before.value, after.value)),
        }
    }

    impl {
        fn hints(params: &Self::Params, environment: &Environment) -> Hints {
            let may_lose_majority = environment.may_lose_nodes(params.servers.div_ceil(2));
            Hints::default().conditional(may_lose_majority, &["answered"], "a majority is up")
        }

        fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
            self.is_late(node, message)
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<Abd>;

impl Abd {
    /// An answer to an earlier operation of the client, or to an earlier phase of this one.
    fn is_late(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
        let me = match (node.state, node.storage) {
            (Some(State::Client(me)), _) | (None, Some(Stored::Client(me))) => me,
            _ => return false,
        };
        if self.has(Deviation::ClientForgets) {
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
}

impl State {
    /// The state of a client.
    pub fn client(&self) -> Option<&Client> {
        match self {
            Self::Client(me) => Some(me),
            Self::Server(_) => None,
        }
    }
}
