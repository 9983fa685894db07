//! Raft's timers: does a connected majority get a leader that can commit?
//!
//! Heartbeats keep a follower's election timer from firing, and a follower that hears a leader votes for no other
//! server. That protects a working leader. It also lets a useless leader block all elections: if `server0` reaches only
//! `server1` of five servers, it cannot commit, and `server1` refuses the two that it needs for a new majority. So a
//! leader must notice that it has lost its majority, and stop its heartbeats.
//!
//! **Source.** Ongaro's [thesis], *Consensus: Bridging Theory and Practice* (2014): 3.4 for the timers, 4.2.3 for the
//! refusal of votes, 6.2 for the leader that steps down, and 9.6 for pre-votes. Quiet periods are those of
//! [openraft](https://github.com/databendlabs/openraft) 0.10, `docs/protocol/check_quorum.md`.
//!
//! Check it in timed mode, with `--timing '{ mode = "timed", delay = 0 }'`. In asynchronous time any timer may fire
//! between two heartbeats. [`raft`](super::raft) checks safety there, with the whole log.
//!
//! | timer | ticks | starts again when | then the server |
//! |---|---|---|---|
//! | heartbeat | 1 | it fires | sends a heartbeat to all |
//! | lease | `lease` | a majority answers one round of heartbeats | steps down, or is quiet for a while |
//! | silence | `lease` + `margin` | a heartbeat arrives | may vote again |
//! | election | the same, plus the server's number | a heartbeat arrives, or it votes | asks for pre-votes or votes |
//!
//! A run starts with `server0` as the leader of term 1.
//!
//! # Not modelled
//!
//! - Random timeouts. Each server has its own fixed one, which ends a tie as random ones eventually do. But without
//!   pre-votes the server with the shortest one can take a decisive vote in every term, although it cannot win.
//! - Entries of clients. Each leader appends one entry, and a heartbeat carries its whole log. So the term of the last
//!   entry stands for a log, and a leader commits when a majority has answered.
//! - Changes of membership.
//!
//! [thesis]: https://github.com/ongardie/dissertation

mod properties;
mod server;

use quorate::Id;
use quorate::model::{Cause, Deviations, Environment, Hints, Property, Protocol, ProtocolInfo, Roster, Step};

pub use self::server::{Contact, Durable, Hears, Msg, Role, Server, ServerState, Timer};

quorate::choice_param! {
    /// What a leader does when its lease ends.
    #[non_exhaustive]
    pub enum QuorumLoss {
        /// It becomes a follower.
        StepDown = "step-down",
        /// It stays the leader, and alternates periods without and with heartbeats until a majority answers.
        Quiet = "quiet",
    }
}

quorate::params! {
    /// The size of the cluster, its timeouts and its options.
    #[non_exhaustive]
    pub struct Params {
        /// Number of servers.
        pub servers: usize = 3, in 2..=7;
        /// How many servers, from the first on, have an election timer; 0 for all. The others only vote.
        pub candidates: usize = 0, in 0..=7;
        /// The last term. A candidate in it repeats its request, so too few terms can leave a majority without a leader.
        pub terms: usize = 6, in 2..=32;
        /// For how many ticks a leader relies on the answers of a majority.
        pub lease: usize = 2, in 2..=8;
        /// By how many ticks a follower waits longer than that. It must cover the delay of messages.
        pub margin: usize = 1, in 0..=8;
        /// Whether a server asks for pre-votes before it starts an election.
        pub pre_vote: bool = true;
        /// What a leader does when its lease ends.
        pub quorum_loss: QuorumLoss = QuorumLoss::StepDown;
        /// Whether heartbeats come from another thread, which continues after a leader steps down, until its term ends.
        pub late_heartbeats: bool = false;
    }
}

quorate::deviations! {
    /// Mistakes of a server.
    #[non_exhaustive]
    pub enum Deviation {
        /// A leader continues its heartbeats after its lease has ended.
        LeadsWithoutQuorum = "leads-without-quorum" breaks "majority-led";
        /// A follower that hears a leader refuses every pre-vote, even to that leader.
        OwnLeaderRefused = "own-leader-refused" breaks "majority-led";
        /// A server starts its election timer again when it grants a pre-vote.
        PreVoteRestartsTimer = "pre-vote-restarts-timer" breaks "majority-led";
        /// A quiet leader resumes its heartbeats as soon as its followers may vote again.
        ShortQuiet = "short-quiet" breaks "majority-led";
        /// A follower votes although it hears a leader.
        VoteIgnoresLeader = "vote-ignores-leader" breaks "one-active-leader";
        /// A server votes right after a restart, although it may have answered a heartbeat before.
        VoteAfterRestart = "vote-after-restart" breaks "one-active-leader";
    }
}

/// Raft's elections and heartbeats with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct RaftTimers {
    params: Params,
    deviations: Deviations<Deviation>,
}

impl Protocol for RaftTimers {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "raft-timers",
        title: "Raft's timers",
        source: "Ongaro's thesis (2014), https://github.com/ongardie/dissertation: 3.4, 4.2.3, 6.2 and 9.6; the quiet \
                 periods of openraft 0.10",
        modelled: "heartbeats, election timeouts, pre-votes, followers that refuse votes while they hear a leader, a \
                   leader that steps down or is quiet without a majority; it needs timed mode",
        left_out: "random timeouts, for which each server has its own fixed one; entries of clients, so the term of \
                   the last entry stands for a log; changes of membership",
    };

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Server;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        if params.candidates > params.servers {
            return Err(format!("{} candidates are more than the {} servers", params.candidates, params.servers));
        }
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Server> {
        let server = |ix| Server { id: Id::from(ix), params: self.params.clone(), deviations: self.deviations };
        Roster::new().role("server", (0..self.params.servers).map(server))
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    fn hints(_: &Self::Params, environment: &Environment) -> Hints {
        Hints::default()
            .conditional(environment.has_lasting_faults(), &["majority-led"], "a majority is up and connected")
            .violated_by_default(
                "the check is untimed, so a follower's election timer can fire during its leader's lease",
                Some("--timing '{mode=\"timed\",delay=0}' --crashes '{total=1,in_flight=\"lost\"}'"),
            )
    }

    quorate::labels! {
        message {
            Msg::Heartbeat { term } => "heartbeat, term {term}",
            Msg::Ack { term } => "heartbeat answered, term {term}",
            Msg::RequestPreVote { term, .. } => "PreVote term {term}",
            Msg::PreVote { term } => "pre-vote granted, term {term}",
            Msg::RequestVote { term, .. } => "RequestVote term {term}",
            Msg::Vote { term } => "vote granted, term {term}",
            Msg::Behind { term } => "refused: the term is {term}",
        }
        timer {
            Timer::Heartbeat => "sends heartbeats",
            Timer::Lease => "no majority has answered",
            Timer::Silence => "has not heard from a leader",
            Timer::Election => "election timeout",
        }
        action { Timer::Heartbeat }
    }

    fn step_note(&self, step: &Step<'_, Server>) -> Option<String> {
        let before = step.before?;
        let after = step.after?;
        let term = after.durable.term;
        let is_request =
            matches!(step.cause, Cause::Deliver { msg: Msg::RequestPreVote { .. } | Msg::RequestVote { .. }, .. });
        Some(match (before.role, after.role, after.hears) {
            (Role::Follower, _, Hears::Leader(leader)) if is_request && step.sent.is_empty() => {
                format!("refuses: it hears {leader:?}")
            }
            (Role::Leader { .. }, Role::Follower, _) => "steps down".to_owned(),
            (Role::Candidate(_), Role::Leader { .. }, _) => format!("leads in term {term}"),
            (_, Role::Candidate(_), _) if before.durable.term < term => format!("campaigns in term {term}"),
            (Role::Leader { contact: old, .. }, Role::Leader { contact, .. }, _) if old != contact => match contact {
                Contact::Leased => "has a lease",
                Contact::Quiet => "stops its heartbeats",
                Contact::Elected | Contact::Lost => "sends heartbeats, and cannot commit",
            }
            .to_owned(),
            _ => String::new(),
        })
    }
}
