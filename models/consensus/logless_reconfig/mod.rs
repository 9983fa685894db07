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

use quorate::Envelope;
use quorate::model::{Environment, Facts, Hints, Node, Step};

pub use message::{Config, Position, Term};
pub use properties::{Fact, History};
pub use server::{Durable, Progress, Status};

quorate::protocol! {
    /// MongoDB's logless reconfiguration.
    pub protocol LoglessReconfig;
    source "The TLA+ specification MongoRaftReconfig, https://github.com/will62794/logless-reconfig";
    modelled "configurations with a term and a version outside the log, the three checks before a change, elections, \
              replication and rollback of the oplog, restarts from disk";
    left_out "liveness; forced reconfiguration, arbiters and priorities; chained replication (a late message stands \
              for it); copying part of a log";

    /// The size of the replica set, and the bounds of the search.
    #[non_exhaustive]
    params {
        /// Number of servers, members or not.
        servers = 3 in 2..=5,
        /// How many servers, from the first on, are members at the start.
        members = 3 in 1..=5,
        /// How many servers, from the first on, may run for election.
        candidates = 2 in 1..=5,
        /// Number of terms.
        terms = 2 in 1..=4,
        /// Number of successive reconfigurations: the highest version.
        changes = 2 in 0..=4,
        /// Number of entries that each primary may write. With 0 there is no oplog.
        entries = 1 in 0..=3,
    }

    /// Mistakes of a server.
    #[non_exhaustive]
    deviations {
        /// A primary changes several members at once.
        ChangeMany breaks election_safety,
        /// A primary reconfigures before a majority has its current configuration.
        NoConfigQuorum breaks election_safety,
        /// A primary counts a server that has its configuration, even if that server is in a later term.
        NoTermQuorum breaks election_safety,
        /// A primary reconfigures before a majority of the current members has the committed entries.
        NoOplogCommitment breaks leader_completeness,
        /// Configurations are compared by version alone.
        VersionOnly breaks election_safety,
        /// A new primary does not write its term into its configuration.
        KeepConfigTerm breaks election_safety,
        /// A server votes for a candidate with an older configuration.
        VoteIgnoresConfig breaks election_safety,
        /// A server votes for a candidate with an older log.
        VoteIgnoresLog breaks state_machine_safety,
        /// A primary counts a server that has its entry, even if that server is in a later term.
        CommitIgnoresTerm breaks leader_completeness,
        /// A server restarts with the initial configuration.
        ForgetConfig breaks election_safety,
    }

    require params.members <= params.servers,
        "`members` is {}, but there are only {} servers", params.members, params.servers;
    require params.candidates <= params.servers,
        "`candidates` is {}, but there are only {} servers", params.candidates, params.servers;

    /// A message.
    type Msg = message::Msg;
    /// A timer.
    type Timer = message::Timer;
    /// The members of the next configuration.
    type Choice = Ids;

    /// A server's state.
    #[non_exhaustive]
    role server: [Server; params.servers] {
        /// The state that survives a crash.
        durable: Durable = Durable { term: 1, config: protocol.initial_config(), log: Vec::new() },
        /// Its role in the current term.
        role: Status = Status::Secondary,
    }
    storage Durable;
    asymmetric;
    // A message may arrive late, more than once, or never.
    network Duplicating;
    history History;
    properties properties::all();

    labels {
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

    impl {
        fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
            properties::observe(step, facts);
        }

        fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
            let role = node.state.map_or(&Status::Secondary, |State::Server(me)| &me.role);
            node.storage.is_some_and(|durable| self.has_no_effect(durable, role, &message.msg))
        }

        fn hints(_: &Self::Params, _: &Environment) -> Hints {
            Hints::default().large_by_default("--reduce stale-messages")
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<LoglessReconfig>;
