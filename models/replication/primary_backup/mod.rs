//! Primary and backups: one server takes all writes and copies its log to the others; a monitor handles failover.
//!
//! Which answered writes survive a failover, and what can a read return?
//!
//! The primary appends a write, and answers when one of its two backups has it. The monitor suspects the primary, and
//! asks for the logs. One of any two servers has the write, so the most advanced of two becomes the primary with it.
//!
//! **Source.** Peter Alsberg and John Day, *A Principle for Resilient Sharing of Distributed Resources* (ICSE 1976);
//! Navin Budhiraja, Keith Marzullo, Fred Schneider and Sam Toueg, *The Primary-Backup Approach* (Distributed Systems,
//! 1993), its Pb1 to Pb4; the names of the replication modes from MySQL (asynchronous, semi-synchronous), and from its
//! manual that a source gives up waiting (`rpl_semi_sync_source_timeout`); the choice of the most advanced backup and
//! the epoch as in Redis Sentinel and similar systems; guarantees of sessions from Douglas Terry et al., *Session
//! Guarantees for Weakly Consistent Replicated Data* (1994).
//!
//! **Modelled.** Writes that are answered after no backup, one, or all have them; local reads at the primary, at any
//! server, at a fixed server for each client, at any server that has the client's seen writes, or through the log; a
//! monitor that may suspect the primary at any moment, rightly or not, asks the servers for their log positions, and
//! promotes the most advanced; epochs, by which a deposed primary is fenced off; servers that crash and restart as
//! backups. Clients and the monitor resend until they are answered. On a duplicating network (the default) that adds no
//! message; on any other it is unbounded, and the states are finite only without it (`send-once`).
//!
//! Semi-synchronous here means that a write waits for one backup, however long that takes. MySQL does so for 10 seconds
//! by default, and then answers writes without a backup until one has caught up: that is `falls_back`, and a write that
//! was answered in that time is lost with the primary.
//!
//! A client saves its open request and what it has seen. When it restarts after a crash it repeats that request under
//! the same name.
//!
//! Terry et al. give two repairs for reads at backups. A client that sticks to one server has monotonic reads while
//! that server's log only grows, which fails at a deposed primary. A client that says which writes it has seen also
//! reads its own, and waits where one of them is lost: a server that lacks one does not answer, and messages come
//! again. It is the set of writes that counts, as in Terry et al., and not how many there are: after an asynchronous
//! failover the new primary may have the same number of different writes (the deviation `count-seen`).
//!
//! **Not modelled.** Crashes of the monitor: real systems replicate it by consensus, which this library models
//! separately. Partial logs: each copy is a whole log, so no catch-up protocol is needed. Membership changes.
//!
//! | file | what |
//! |---|---|
//! | `writes` | requests, and what clients are answered |
//! | `message` | positions, messages, timers |
//! | `stored` | what survives a crash |
//! | `server` | a server: writing, copying, stepping down |
//! | `monitor` | the monitor |
//! | `client` | a client: writing, then reading |
//! | `start` | states to start from |
//! | `properties` | what the observer sees, and the properties |

mod calls;
mod client;
mod message;
mod monitor;
mod properties;
mod server;
mod start;
mod stored;
mod writes;

use quorate::model::{Assumption, CallFact, Cause, Environment, Facts, Hints, Step};

pub use calls::Calls;
pub use message::Position;
pub use server::Status;
pub use start::Start;
pub use stored::{Durable, Stored};
pub use writes::{Request, Writes};

quorate::choice_param! {
    /// What a write waits for.
    pub enum Mode {
        /// Nothing: the backups get it later.
        Asynchronous = "asynchronous",
        /// One backup has it.
        SemiSynchronous = "semi-synchronous",
        /// All backups have it.
        Synchronous = "synchronous",
    }
}

quorate::choice_param! {
    /// Which server answers a read.
    pub enum Reading {
        /// The primary, through the log like a write.
        Log = "log",
        /// The primary, from its local state.
        Primary = "primary",
        /// Any server, from its local state: reads and writes are split.
        Anywhere = "anywhere",
        /// A fixed server for each client, primary or backup, from its local state.
        Sticky = "sticky",
        /// Any server that has all writes that the client reports as seen.
        AtLeast = "at-least",
    }
}

quorate::protocol! {
    /// Primary and backups.
    pub protocol PrimaryBackup;
    source "Alsberg and Day 1976; Budhiraja, Marzullo, Schneider and Toueg, The Primary-Backup Approach (1993); Terry \
            et al., Session Guarantees (1994), https://doi.org/10.1109/PDIS.1994.331722";
    modelled "writes that wait for no backup, one or all, or for a while; reads through the log, at the primary, at \
              any server, at a fixed server, or at any that has the client's seen writes; failover by a monitor that \
              may be wrong; promotion of the most advanced server; fencing by epochs";
    left_out "crashes of the monitor (real systems replicate it by consensus); partial logs (they only save bytes); \
              membership changes";

    /// The size of the cluster, and the bounds of the search.
    params {
        /// Number of servers; the first is the primary at the start.
        servers = 3 in 1..=5,
        /// What a write waits for.
        mode = Mode::SemiSynchronous,
        /// Whether a primary that has waited for a backup for long enough answers without one, until a backup has
        /// caught up. MySQL does so by default, after 10 seconds.
        falls_back = false,
        /// Which server answers a read.
        reading = Reading::Log,
        /// How often the monitor suspects the primary.
        failovers = 1 in 0..=3,
        /// Number of clients that write, and then read.
        clients = 1 in 0..=3,
        /// Number of writes of each.
        writes = 1 in 0..=3,
        /// Number of reads of each, after that.
        reads = 1 in 0..=3,
        /// Number of clients that only read, twice.
        readers = 0 in 0..=2,
        /// The initial state.
        start = Start::Empty,
    }

    /// Mistakes of a server or the monitor.
    deviations {
        /// The first server that answers the monitor is promoted.
        PromoteAny breaks no_lost_write,
        /// The server with the longest log is promoted, regardless of its epoch.
        PromoteLongest breaks no_lost_write,
        /// The monitor promotes the most advanced server again after each reply.
        PromoteAgain breaks one_primary_per_epoch,
        /// A server takes the log of a primary of any epoch.
        NoFencing breaks no_lost_write,
        /// A backup acknowledges a log without saving it.
        AckUnsaved breaks no_lost_write,
        /// A backup keeps its log unless its primary's is longer.
        KeepOwnLog breaks converges,
        /// A duplicate request is written again.
        WriteAgain breaks linearizable,
        /// Clients and the monitor send each message once.
        SendOnce breaks answered,
        /// A server compares only the number of writes that the client has seen, not the writes themselves.
        CountSeen breaks read_your_writes,
    }

    require params.clients + params.readers > 0, "there must be at least one client";
    require params.mode != Mode::Asynchronous || !params.falls_back,
        "an asynchronous primary waits for no backup, and cannot fall back";
    require params.start != Start::Overtaken || (params.servers == 3 && params.clients > 0),
        "this start needs 3 servers and a client that writes";

    /// A message.
    type Msg = message::Msg;
    /// A timer.
    type Timer = message::Timer;

    /// A server: the primary or a backup.
    role server: [Server; params.servers] {
        /// The state that survives a crash.
        durable: Durable = params.start.durable(id, params.servers),
        /// Its role.
        role: Status = params.start.role(id),
    }
    /// The monitor.
    role monitor: Monitor {
        /// The last epoch that it began.
        epoch: usize = params.start.epoch(),
        /// The log positions reported in this epoch.
        reports: BTreeMap<Id, Position>,
        /// Whether it has promoted one in this epoch.
        has_promoted: bool = true,
    }
    /// A client, which has one request open at a time.
    role client: [Client; params.clients] {
        /// The number of its open request, from 1. One past the last when all are answered.
        open: usize = 1,
        /// The writes that it has seen, its own or others'; none where it does not say so.
        #[serde(skip_serializing_if = "BTreeSet::is_empty")]
        seen: BTreeSet<Request>,
    }
    role reader: [Client; params.readers];
    storage Stored;
    tagged;
    asymmetric;
    // A message may come late, more than once, or never.
    network Duplicating;
    history Calls;
    properties properties::all();

    labels {
        message {
            Msg::Request { number, reads: true, .. } => "request {number}: read",
            Msg::Request { number, reads: false, .. } => "request {number}: write",
            Msg::Reply { number, answer } => "reply to {number}: writes {answer}",
            Msg::Copy { epoch, log } => ("replicate a log of {}, epoch {epoch}", log.len()),
            Msg::Have { epoch, length } => "has a log of {length}, epoch {epoch}",
            Msg::Inquire { epoch } => "report your log, epoch {epoch}",
            Msg::Report { position, .. } => ("has a log of {} from epoch {}", position.length, position.epoch),
            Msg::Promote { epoch } => "promote, epoch {epoch}",
        }
        timer {
            Timer::Suspect => "suspects the primary",
            Timer::FallBack => "stops waiting for a backup",
            Timer::Again => "resends",
        }
    }

    impl {
        /// A real server repeats each request until it is answered. The model leaves those copies out.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<CallFact<Request, Writes>>) {
            if self.client.contains(&step.node) || self.reader.contains(&step.node) {
                properties::observe(self, step, facts);
            }
        }

        const GUARDS: &'static [&'static str] = &["accurate-detection"];

        fn assumptions() -> Vec<Assumption<Self>> {
            properties::assumptions()
        }

        fn step_note(&self, step: &Step<'_, Member>) -> Option<String> {
            if let Cause::Deliver { msg: Msg::Reply { number, .. }, .. } = &step.cause
                && step.before != step.after
            {
                return Some(format!("request {number} returns"));
            }

            let (Cause::Start, Some(State::Server(me))) = (&step.cause, step.after) else { return None };
            (me.durable.epoch > 1 || !me.durable.log.is_empty()).then(|| {
                format!(
                    "epoch {}, log of {} from epoch {}",
                    me.durable.epoch,
                    me.durable.log.len(),
                    me.durable.log_epoch
                )
            })
        }

        fn hints(params: &Self::Params, _: &Environment) -> Hints {
            Hints::default()
                .unused_unless(params.start != Start::Empty, &["start"])
                .violated_by_default("a failover can begin while the old primary is still up", Some("-p failovers=0"))
                .off_unless(params.failovers > 0, &["failover"], "-p failovers=1")
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<PrimaryBackup>;

impl PrimaryBackup {
    /// Whether the request of `client` with this number reads; `None` if there is none.
    fn reads(&self, client: Id, number: usize) -> Option<bool> {
        let Params { writes, reads, .. } = self.params;
        match self.reader.contains(&client) {
            true => (number <= 2).then_some(true),
            false => (number <= writes + reads).then_some(number > writes),
        }
    }
}
