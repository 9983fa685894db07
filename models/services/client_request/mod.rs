//! Exactly-once requests: request ids, retries and deduplication.
//!
//! **Source.** Andrew Birrell and Bruce Nelson, [*Implementing Remote Procedure
//! Calls*](https://doi.org/10.1145/2080.357392) (TOCS 1984): a call is repeated until it is answered, and has an id by
//! which the callee detects duplicates; Collin Lee, Seo Jin Park, Ankita Kejriwal, Satoshi Matsushita and John
//! Ousterhout, *Implementing Linearizability at Large Scale and Low Latency* (SOSP 2015): the completion record is
//! written atomically with the effect, is equally durable, and is visible to all servers (3.1 to 3.3).
//!
//! **Common mistakes.** Requests have unique ids, but the service never checks them: the deviation `no-records`.
//! Idempotence is expected to keep requests in order, which it does not: the checks with `effect = "put"`.
//!
//! **Modelled.** Clients that make one request after the other and repeat each a number of times; a balancer, which
//! sends a request to any server; stateless servers; a database, which executes requests and records the last one of
//! each client; messages that are lost or duplicated; clients, servers and a database that crash and restart. A client
//! saves which request is open, and repeats it with the same id after a restart.
//!
//! **Not modelled.** Operations other than add and put. Client leases, which let the service drop the records of
//! departed clients (RIFL 3.4): clients here never leave. The content of replies.
//!
//! | file | what |
//! |---|---|
//! | `message` | messages, and what survives a crash |
//! | `client` | a client: asking and asking again |
//! | `server` | a server: passing on |
//! | `database` | effects, and records of requests |
//! | `member` | clients, servers and the database as one actor |
//! | `properties` | the properties and the assumption |

mod client;
mod database;
mod member;
mod message;
mod properties;
mod server;

use quorate::Id;
use quorate::model::{Assumption, Deviations, Property, Protocol, ProtocolInfo, Roster};

pub use client::{Client, ClientState};
pub use database::Database;
pub use member::{Member, State};
pub use message::{Commands, DatabaseState, Msg, RequestId, Stored, Timer};
pub use server::Server;

quorate::choice_param! {
    /// What a request does.
    pub enum Effect {
        /// It adds, which is not idempotent.
        Add = "add",
        /// It puts a value, which is idempotent.
        Put = "put",
    }
}

quorate::params! {
    /// The size of the cluster, and the number of tries.
    pub struct Params {
        /// Number of clients.
        pub clients: usize = 1, in 1..=3;
        /// Number of servers among which the balancer chooses.
        pub servers: usize = 1, in 1..=3;
        /// Number of requests of each client, one after the other.
        pub requests: usize = 1, in 1..=3;
        /// How often a request is sent at most.
        pub tries: usize = 2, in 1..=4;
        /// What a request does.
        pub effect: Effect = Effect::Add;
    }
}

quorate::deviations! {
    /// Mistakes of a client, a server or the database.
    pub enum Deviation {
        /// The database does not check request ids.
        NoRecords = "no-records" breaks "at-most-once";
        /// A retry has a new id.
        NewName = "new-name" breaks "at-most-once";
        /// Each server has records of its own.
        LocalRecords = "local-records" breaks "at-most-once";
        /// Effects survive a crash of the database, but records do not.
        VolatileRecords = "volatile-records" breaks "at-most-once";
        /// A request that is older than the last of its client is carried out: its record is gone.
        TakeOlder = "take-older" breaks "in-order";
        /// A server answers before the database has executed the request.
        AnswerFirst = "answer-first" breaks "answer-means-effect";
        /// A client never retries.
        AskOnce = "ask-once" breaks "answered";
        /// A request is recorded before its effect is written, and a retry is acknowledged from that record.
        RecordFirst = "record-first" breaks "answer-means-effect";
    }
}

/// Requests with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct ClientRequest {
    params: Params,
    deviations: Deviations<Deviation>,
}

impl Protocol for ClientRequest {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "client-request",
        title: "Requests that take effect once",
        source: "Birrell and Nelson, Implementing Remote Procedure Calls (1984), https://doi.org/10.1145/2080.357392; \
                 Lee et al., Implementing Linearizability at Large Scale and Low Latency (2015)",
        modelled: "request ids, retries through a balancer, completion records, crashes, losses, duplicates",
        left_out: "operations other than add and put; client leases, which bound the records; the content of replies",
    };

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        let (params, deviations) = (&self.params, self.deviations);
        let servers = Id::vec_from((0..params.servers).map(|ix| params.clients + ix));
        let database = Id::from(params.clients + params.servers);
        let client = Client { servers, params: params.clone(), deviations };
        Roster::new()
            .role("client", vec![Member::Client(client); params.clients])
            .role("server", vec![Member::Server(Server { database, deviations }); params.servers])
            .role("database", [Member::Database(Database { effect: params.effect, deviations })])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        properties::assumptions()
    }

    quorate::labels! {
        message {
            Msg::Request(id) => ("request {}, attempt {}", id.number, id.attempt),
            Msg::Reply { number } | Msg::Executed { number, .. } => "request {number} is done",
            Msg::Execute { id, .. } => ("execute request {}, attempt {}", id.number, id.attempt),
            Msg::Write { number, .. } => "write the effect of request {number}",
        }
        timer {
            _ => "no reply; retries",
        }
        choice {
            server => "sends its request to {server:?}",
        }
    }
}
