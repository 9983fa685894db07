//! A gallery of mistakes: flawed protocols, each named after what it gets wrong.
//!
//! A deviation removes one safeguard from a correct protocol. The protocols here are wrong by design, in ways that
//! tutorials often are. Each module states the mistake, gives the shortest run that shows it, and points to the correct
//! protocol. The specs in `specs/gallery` expect the violations.
//!
//! | module | mistake |
//! |---|---|
//! | [`failover_on_suspicion`] | failover: a node takes over on suspicion alone |
//! | [`gossip_star`] | gossip: only one central node sends |
//! | [`optimistic_no_validation`] | optimistic lock: the version is never validated |
//! | [`paxos_accept_unconditional`] | Paxos: acceptors accept every proposal |
//! | [`paxos_decide_on_promise`] | Paxos: a proposer decides on promises |
//! | [`paxos_no_quorum`] | Paxos on ZooKeeper: no value needs a quorum |
//! | [`paxos_number_vs_value`] | Paxos: acceptors compare a number with a value |
//! | [`paxos_promise_without_vote`] | Paxos: promises do not report votes |
//! | [`paxos_random_id`] | Paxos: random proposal ids, never compared |
//! | [`paxos_vote_for_all`] | Paxos: a node votes for every candidate |
//! | [`raft_leader_on_silence`] | Raft: a candidate leads if it gets no reply |
//! | [`raft_no_terms`] | Raft: elections have no terms |
//! | [`raft_vote_increments_term`] | Raft: a vote increments the voter's term |
//! | [`raft_vote_not_recorded`] | Raft: voters do not record their vote |
//! | [`raft_vote_without_term`] | Raft: votes have no term |
//! | [`redis_setnx_no_owner`] | Redis lock: the key has no owner and no expiry |
//! | [`three_phase_timeout_abort`] | three-phase commit: a late DoCommit causes an abort |
//! | [`two_phase_late_cancel`] | two-phase commit: a commit is cancelled halfway |
//! | [`two_phase_missing_votes`] | two-phase commit: missing votes are ignored |
//! | [`two_phase_stale_votes`] | two-phase commit: old votes count again |
//! | [`two_phase_vote_as_outcome`] | two-phase commit: a vote is read as the outcome |
//! | [`zab_no_sync`] | Zab: a new leader does not synchronise |
//! | [`zookeeper_blind_delete`] | ZooKeeper lock: delete does not check the owner |

mod decisions;
mod elections;
pub mod failover_on_suspicion;
pub mod gossip_star;
pub mod optimistic_no_validation;
pub mod paxos_accept_unconditional;
pub mod paxos_decide_on_promise;
pub mod paxos_no_quorum;
pub mod paxos_number_vs_value;
pub mod paxos_promise_without_vote;
pub mod paxos_random_id;
pub mod paxos_vote_for_all;
pub mod raft_leader_on_silence;
pub mod raft_no_terms;
pub mod raft_vote_increments_term;
pub mod raft_vote_not_recorded;
pub mod raft_vote_without_term;
pub mod redis_setnx_no_owner;
mod term_log;
pub mod three_phase_timeout_abort;
pub mod two_phase_late_cancel;
pub mod two_phase_missing_votes;
pub mod two_phase_stale_votes;
pub mod two_phase_vote_as_outcome;
pub mod zab_no_sync;
pub mod zookeeper_blind_delete;

pub use failover_on_suspicion::FailoverOnSuspicion;
pub use gossip_star::GossipStar;
pub use optimistic_no_validation::OptimisticNoValidation;
pub use paxos_accept_unconditional::PaxosAcceptUnconditional;
pub use paxos_decide_on_promise::PaxosDecideOnPromise;
pub use paxos_no_quorum::PaxosNoQuorum;
pub use paxos_number_vs_value::PaxosNumberVsValue;
pub use paxos_promise_without_vote::PaxosPromiseWithoutVote;
pub use paxos_random_id::PaxosRandomId;
pub use paxos_vote_for_all::PaxosVoteForAll;
pub use raft_leader_on_silence::RaftLeaderOnSilence;
pub use raft_no_terms::RaftNoTerms;
pub use raft_vote_increments_term::RaftVoteIncrementsTerm;
pub use raft_vote_not_recorded::RaftVoteNotRecorded;
pub use raft_vote_without_term::RaftVoteWithoutTerm;
pub use redis_setnx_no_owner::RedisSetnxNoOwner;
pub use three_phase_timeout_abort::ThreePhaseTimeoutAbort;
pub use two_phase_late_cancel::TwoPhaseLateCancel;
pub use two_phase_missing_votes::TwoPhaseMissingVotes;
pub use two_phase_stale_votes::TwoPhaseStaleVotes;
pub use two_phase_vote_as_outcome::TwoPhaseVoteAsOutcome;
pub use zab_no_sync::ZabNoSync;
pub use zookeeper_blind_delete::ZookeeperBlindDelete;
