//! Exactly-once requests: request ids, retries and deduplication.
//!
//! A client gets no answer, and cannot know whether its request has taken effect. How can it retry safely?
//!
//! The database executes request 1 and records its id, but the reply is lost. The client sends request 1 again, perhaps
//! to another server. The database finds the id in its records, and only repeats the reply.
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
//! | `client` | a client: asking and asking again |
//! | `server` | a server: passing on |
//! | `database` | effects, and records of requests |
//! | `properties` | the properties and the assumption |

mod client;
mod database;
mod properties;
mod server;

use quorate::model::{Assumption, Environment, Hints};

quorate::choice_param! {
    /// What a request does.
    pub enum Effect {
        /// It adds, which is not idempotent.
        Add = "add",
        /// It puts a value, which is idempotent.
        Put = "put",
    }
}

quorate::protocol! {
    /// Requests that take effect once.
    pub protocol ClientRequest;
    source "Birrell and Nelson, Implementing Remote Procedure Calls (1984), https://doi.org/10.1145/2080.357392; Lee \
            et al., Implementing Linearizability at Large Scale and Low Latency (2015)";
    modelled "request ids, retries through a balancer, completion records, crashes, losses, duplicates";
    left_out "operations other than add and put; client leases, which bound the records; the content of replies";

    /// The size of the cluster, and the number of tries.
    params {
        /// Number of clients.
        clients = 1 in 1..=3,
        /// Number of servers among which the balancer chooses.
        servers = 1 in 1..=3,
        /// Number of requests of each client, one after the other.
        requests = 1 in 1..=3,
        /// How often a request is sent at most.
        tries = 2 in 1..=4,
        /// What a request does.
        effect = Effect::Add,
    }

    /// Mistakes of a client, a server or the database.
    deviations {
        /// The database does not check request ids.
        NoRecords breaks at_most_once,
        /// A retry has a new id.
        NewName breaks at_most_once,
        /// Each server has records of its own.
        LocalRecords breaks at_most_once,
        /// Effects survive a crash of the database, but records do not.
        VolatileRecords breaks at_most_once,
        /// A request that is older than the last of its client is carried out: its record is gone.
        TakeOlder breaks in_order,
        /// A server answers before the database has executed the request.
        AnswerFirst breaks answer_means_effect,
        /// A client never retries.
        AskOnce breaks answered,
        /// A request is recorded before its effect is written, and a retry is acknowledged from that record.
        RecordFirst breaks answer_means_effect,
    }

    /// The id of a request among those of its client.
    #[derive(Copy, Default)]
    struct RequestId {
        /// Its number, from 1.
        pub number: usize,
        /// Always 0: a retry is the same request.
        pub attempt: usize,
    }

    /// A message.
    #[derive(Copy)]
    enum Msg {
        /// Client to server: a request.
        Request(RequestId),
        /// Server to client: it is done.
        Reply {
            /// The number of the request.
            number: usize,
        },
        /// Server to database: execute this request.
        Execute {
            /// Whose request it is.
            client: Id,
            /// Its id.
            id: RequestId,
        },
        /// To the server: it is done.
        Executed {
            /// Whose request it is.
            client: Id,
            /// Its number.
            number: usize,
        },
        /// Database to itself: write the effect of a recorded request. Only with `record-first`.
        Write {
            /// The server that waits for the result.
            server: Id,
            /// Whose request it is.
            client: Id,
            /// Its number.
            number: usize,
        },
    }

    /// No answer has arrived.
    #[derive(Copy)]
    struct Timer;

    /// The server that the balancer picks.
    type Choice = Id;

    /// The state that survives a crash.
    enum Stored {
        /// The number of a client's open request. After a restart the client retries it with the same id.
        Client(usize),
        /// What is in the database.
        Database(Database),
    }

    /// A client, which has one request open at a time.
    role client: [Client; params.clients] {
        /// The number of its open request, from 1. One past the last when all are answered.
        number: usize = 1,
        /// How often it was sent.
        sent: usize,
    }
    /// A server, which remembers nothing.
    role server: [Server; params.servers] {}
    /// The database, which executes requests.
    #[derive(PartialOrd, Ord)]
    role database: Database {
        /// The requests of each client that took effect, by number and in order. The same value put again has no
        /// effect.
        effects: BTreeMap<Id, Vec<usize>>,
        /// The last request of each client, in the table where it is found.
        records: BTreeMap<(Option<Id>, Id), RequestId>,
    }
    storage Stored;
    tagged;
    asymmetric;
    properties properties::all();

    labels {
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

    impl {
        const GUARDS: &'static [&'static str] = &["one-try-at-a-time"];

        fn assumptions() -> Vec<Assumption<Self>> {
            properties::assumptions()
        }

        fn hints(params: &Self::Params, _: &Environment) -> Hints {
            Hints::default().off_unless(params.requests > 1, &["in-order"], "-p requests=2")
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<ClientRequest>;
