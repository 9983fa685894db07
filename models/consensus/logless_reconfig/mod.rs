//! MongoDB's logless reconfiguration: a replica set changes its members without writing the change to its log.
//!
//! Each server stores only its latest configuration. Configurations are ordered by term, then by version, and a server
//! never votes for a candidate with an older one. A primary adds or removes one member at a time, so the majorities of
//! two successive configurations overlap. Before each change it checks that a majority of the current members
//!
//! 1. has the current configuration, so that no earlier one can elect a primary;
//! 2. is in the primary's term, so that no later primary has made a different change;
//! 3. has all committed entries, so that every majority of the next configuration includes a copy.
//!
//! For example, without the third check a single server commits an entry and adds two empty servers, which then elect
//! one of themselves: `quorate check logless-reconfig --deviation no-oplog-commitment`.
//!
//! **Source.** The TLA+ specification [MongoRaftReconfig](https://github.com/will62794/logless-reconfig).
//! Comments name its actions and conditions. There a step reads a whole quorum at once. Here servers exchange
//! messages, so a primary acts on replies that may be out of date.
//!
//! **Modelled.** Elections, reconfiguration, replication and rollback of the oplog, commitment, restarts from disk. A
//! run starts when server 0 has won the election of term 1 with the votes of all members.
//!
//! # Not modelled
//!
//! - Liveness. Messages are sent once, and may arrive any number of times.
//! - Forced reconfiguration, arbiters and priorities. The specification has none of them.
//! - Changes of several members whose majorities still overlap. `Reconfig` allows them; they are not checked here.
//! - Chained replication. A primary sends to all servers, and a late copy stands for one that a secondary passes on.
//! - Partial catch-up. A secondary rolls back and copies a primary's log in one step, and learns its term with it. The
//!   specification moves one entry at a time. Each write sends the log up to that entry, so a secondary can still
//!   advance by single entries. A secondary that has rolled back and not yet passed its old position is not checked.
//! - A server that has a configuration and an earlier term: installing one adopts its term. This is `UpdateTerms`
//!   followed by `SendConfig`. The specification also allows `SendConfig` alone, which is not checked here. A refused
//!   vote spreads no term, as if the request were lost.
//! - A change while the primary has only uncommitted entries of earlier terms. The specification allows it as long as
//!   nothing is committed anywhere, which a primary cannot know.
//! - The moment between a save and the messages that depend on it. A crash there equals a crash and lost messages.
//!
//! | file | what |
//! |---|---|
//! | `message` | configurations, log positions and messages |
//! | `server` | a server's state, elections, and the rules of a secondary |
//! | `primary` | writing, committing and reconfiguring |
//! | `properties` | what the observer records, and the properties |

mod message;
mod primary;
mod properties;
mod server;

use quorate::model::{
    Deviations, Environment, Facts, Hints, NetworkKind, Node, Property, Protocol, ProtocolInfo, Reductions, Roster,
    Step,
};
use quorate::{Envelope, Id};

pub use message::{Config, Msg, Position, Term, Timer};
pub use properties::{Fact, History};
pub use server::{Commands, Durable, Member, Progress, Role, Server, ServerState, State};

quorate::params! {
    /// The size of the replica set, and the bounds of the search.
    #[non_exhaustive]
    pub struct Params {
        /// Number of servers, members or not.
        pub servers: usize = 3, in 2..=5;
        /// How many servers, from the first on, are members at the start.
        pub members: usize = 3, in 1..=5;
        /// How many servers, from the first on, may run for election.
        pub candidates: usize = 2, in 1..=5;
        /// Number of terms.
        pub terms: usize = 2, in 1..=4;
        /// Number of successive reconfigurations: the highest version.
        pub changes: usize = 2, in 0..=4;
        /// Number of entries that each primary may write. With 0 there is no oplog.
        pub entries: usize = 1, in 0..=3;
    }
}

quorate::deviations! {
    /// Mistakes of a server.
    #[non_exhaustive]
    pub enum Deviation {
        /// A primary changes several members at once.
        ChangeMany = "change-many" breaks "election-safety";
        /// A primary reconfigures before a majority has its current configuration.
        NoConfigQuorum = "no-config-quorum" breaks "election-safety";
        /// A primary counts a server that has its configuration, even if that server is in a later term.
        NoTermQuorum = "no-term-quorum" breaks "election-safety";
        /// A primary reconfigures before a majority of the current members has the committed entries.
        NoOplogCommitment = "no-oplog-commitment" breaks "leader-completeness";
        /// Configurations are compared by version alone.
        VersionOnly = "version-only" breaks "election-safety";
        /// A new primary does not write its term into its configuration.
        KeepConfigTerm = "keep-config-term" breaks "election-safety";
        /// A server votes for a candidate with an older configuration.
        VoteIgnoresConfig = "vote-ignores-config" breaks "election-safety";
        /// A server votes for a candidate with an older log.
        VoteIgnoresLog = "vote-ignores-log" breaks "state-machine-safety";
        /// A primary counts a server that has its entry, even if that server is in a later term.
        CommitIgnoresTerm = "commit-ignores-term" breaks "leader-completeness";
        /// A server restarts with the initial configuration.
        ForgetConfig = "forget-config" breaks "election-safety";
    }
}

/// Logless reconfiguration with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct LoglessReconfig {
    servers: Vec<Server>,
}

impl Protocol for LoglessReconfig {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "logless-reconfig",
        title: "MongoDB's logless reconfiguration",
        source: "The TLA+ specification MongoRaftReconfig, https://github.com/will62794/logless-reconfig",
        modelled: "configurations with a term and a version outside the log, the three checks before a change, \
                   elections, replication and rollback of the oplog, restarts from disk",
        left_out: "liveness; forced reconfiguration, arbiters and priorities; chained replication (a late message \
                   stands for it); copying part of a log",
    };

    const REDUCTIONS: Reductions = Reductions::STALE_MESSAGES;

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = History;

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        for (name, count) in [("members", params.members), ("candidates", params.candidates)] {
            if count > params.servers {
                return Err(format!("`{name}` is {count}, but there are only {} servers", params.servers));
            }
        }
        let ids = || (0..params.servers).map(Id::from);
        let server = |id| {
            let peers = ids().filter(|peer| *peer != id).collect();
            Server { id, peers, params: params.clone(), deviations }
        };
        Ok(Self { servers: ids().map(server).collect() })
    }

    fn roster(&self) -> Roster<Member> {
        Roster::new().role("server", self.servers.iter().cloned().map(Member::Server))
    }

    /// A message may arrive late, more than once, or never.
    fn network(&self) -> NetworkKind {
        NetworkKind::Duplicating
    }

    fn history(&self) -> History {
        History::default()
    }

    fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
        properties::observe(step, facts);
    }

    fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
        let role = node.state.map_or(&Role::Secondary, |State::Server(me)| &me.role);
        node.storage.is_some_and(|durable| self.servers[usize::from(node.id)].is_stale(durable, role, &message.msg))
    }

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    fn hints(_: &Self::Params, _: &Environment) -> Hints {
        Hints::default().large_by_default("--reduce stale-messages")
    }

    quorate::labels! {
        message {
            Msg::RequestVote(term, config, last) =>
                ("RequestVote term {term}, config {} of term {}, index {}", config.version, config.term, last.index),
            Msg::Vote(term) => "vote granted, term {term}",
            Msg::Heartbeat(term, config) =>
                ("heartbeat term {term}, config {} of term {}", config.version, config.term),
            Msg::Installed(_, config) => ("has config {} of term {}", config.version, config.term),
            Msg::Oplog(term, terms) => "oplog term {term}, entries of terms {terms:?}",
            Msg::UpdatePosition(term, last) => ("updatePosition term {term}, index {}", last.index),
        }
        timer {
            Timer::Election => "runs for election",
            Timer::Write => "writes an entry",
        }
        action { Timer::Election | Timer::Write }
        choice {
            members => "reconfig to {members:?}",
        }
    }
}
