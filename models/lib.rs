//! The protocol library of quorate.
//!
//! To learn a protocol, start with its version in one file: `quorate fork --short paxos` writes a copy, and the folder
//! `models/short` has all of them. The modules here are the complete versions, with recovery and many deviations.
//!
//! Each family of protocols is a module, and a Cargo feature of the same name. All are on by default. One family
//! compiles much faster:
//!
//! ```toml
//! quorate-models = { path = "../quorate/models", default-features = false, features = ["consensus"] }
//! ```
//!
//! `gallery` enables the families whose messages and properties it shares, and `conform` enables `locks`. [`stores`] is
//! the crate `quorate-stores`, which you can also use alone.

#![cfg_attr(test, allow(unused_imports, reason = "only the catalogue uses some protocols, and it is empty in tests"))]

use quorate::cluster::Entry;
#[allow(unused_imports, reason = "the catalogue is empty in tests, and without features")]
use quorate::cluster::entry;

#[cfg(feature = "byzantine")]
pub mod byzantine;
#[cfg(feature = "chain")]
pub mod chain;
#[cfg(feature = "commit")]
pub mod commit;
#[cfg(feature = "conform")]
pub mod conform;
#[cfg(feature = "consensus")]
pub mod consensus;
#[cfg(feature = "gallery")]
pub mod gallery;
#[cfg(feature = "gossip")]
pub mod gossip;
#[cfg(feature = "locks")]
pub mod locks;
#[cfg(feature = "replication")]
pub mod replication;
#[cfg(feature = "services")]
pub mod services;

#[doc(inline)]
pub use quorate_stores as stores;

/// Every protocol of the enabled features, by name: one line each.
#[cfg(not(test))]
#[rustfmt::skip]
pub static CATALOGUE: &[&dyn Entry] = &[
    #[cfg(feature = "locks")] entry::<locks::Aba>(),
    #[cfg(feature = "replication")] entry::<replication::Abd>(),
    #[cfg(feature = "locks")] entry::<locks::AdvisoryLock>(),
    #[cfg(feature = "gossip")] entry::<gossip::AntiEntropy>(),
    #[cfg(feature = "replication")] entry::<replication::Bookkeeper>(),
    #[cfg(feature = "byzantine")] entry::<byzantine::Bracha>(),
    #[cfg(feature = "services")] entry::<services::CacheAside>(),
    #[cfg(feature = "replication")] entry::<replication::CapRegister>(),
    #[cfg(feature = "services")] entry::<services::Checksum>(),
    #[cfg(feature = "services")] entry::<services::CircuitBreaker>(),
    #[cfg(feature = "services")] entry::<services::ClientRequest>(),
    #[cfg(feature = "services")] entry::<services::ClockSync>(),
    #[cfg(feature = "gossip")] entry::<gossip::CrdtCounter>(),
    #[cfg(feature = "byzantine")] entry::<byzantine::DolevStrong>(),
    #[cfg(feature = "chain")] entry::<chain::DoubleSpend>(),
    #[cfg(feature = "gossip")] entry::<gossip::Epidemic>(),
    #[cfg(feature = "consensus")] entry::<consensus::EtcdElection>(),
    #[cfg(feature = "locks")] entry::<locks::EtcdLock>(),
    #[cfg(feature = "consensus")] entry::<consensus::GuardedEtcdRaft>(),
    #[cfg(feature = "gallery")] entry::<gallery::FailoverOnSuspicion>(),
    #[cfg(feature = "locks")] entry::<locks::FairLock>(),
    #[cfg(feature = "gallery")] entry::<gallery::GossipStar>(),
    #[cfg(feature = "services")] entry::<services::HalfMessage>(),
    #[cfg(feature = "services")] entry::<services::IdempotencyKey>(),
    #[cfg(feature = "replication")] entry::<replication::InSyncReplicas>(),
    #[cfg(feature = "locks")] entry::<locks::JobQueue>(),
    #[cfg(feature = "locks")] entry::<locks::LeaseElection>(),
    #[cfg(feature = "locks")] entry::<locks::LeaseLock>(),
    #[cfg(feature = "consensus")] entry::<consensus::LoglessReconfig>(),
    #[cfg(feature = "gossip")] entry::<gossip::LwwRegister>(),
    #[cfg(feature = "consensus")] entry::<consensus::MultiPaxos>(),
    #[cfg(feature = "locks")] entry::<locks::Optimistic>(),
    #[cfg(feature = "gallery")] entry::<gallery::OptimisticNoValidation>(),
    #[cfg(feature = "gossip")] entry::<gossip::OrSet>(),
    #[cfg(feature = "byzantine")] entry::<byzantine::OralMessages>(),
    #[cfg(feature = "services")] entry::<services::Outbox>(),
    #[cfg(feature = "services")] entry::<services::OutboxCursor>(),
    #[cfg(feature = "consensus")] entry::<consensus::Paxos>(),
    #[cfg(feature = "gallery")] entry::<gallery::PaxosAcceptUnconditional>(),
    #[cfg(feature = "gallery")] entry::<gallery::PaxosDecideOnPromise>(),
    #[cfg(feature = "consensus")] entry::<consensus::PaxosDuel>(),
    #[cfg(feature = "gallery")] entry::<gallery::PaxosNoQuorum>(),
    #[cfg(feature = "gallery")] entry::<gallery::PaxosNumberVsValue>(),
    #[cfg(feature = "gallery")] entry::<gallery::PaxosPromiseWithoutVote>(),
    #[cfg(feature = "gallery")] entry::<gallery::PaxosRandomId>(),
    #[cfg(feature = "gallery")] entry::<gallery::PaxosVoteForAll>(),
    #[cfg(feature = "byzantine")] entry::<byzantine::Pbft>(),
    #[cfg(feature = "replication")] entry::<replication::PrimaryBackup>(),
    #[cfg(feature = "chain")] entry::<chain::ProofOfWork>(),
    #[cfg(feature = "commit")] entry::<commit::QuorumCommit>(),
    #[cfg(feature = "consensus")] entry::<consensus::Raft>(),
    #[cfg(feature = "gallery")] entry::<gallery::RaftLeaderOnSilence>(),
    #[cfg(feature = "gallery")] entry::<gallery::RaftNoTerms>(),
    #[cfg(feature = "consensus")] entry::<consensus::RaftTimers>(),
    #[cfg(feature = "gallery")] entry::<gallery::RaftVoteIncrementsTerm>(),
    #[cfg(feature = "gallery")] entry::<gallery::RaftVoteNotRecorded>(),
    #[cfg(feature = "gallery")] entry::<gallery::RaftVoteWithoutTerm>(),
    #[cfg(feature = "services")] entry::<services::RateLimiter>(),
    #[cfg(feature = "locks")] entry::<locks::RedisFailover>(),
    #[cfg(feature = "locks")] entry::<locks::RedisLock>(),
    #[cfg(feature = "gallery")] entry::<gallery::RedisSetnxNoOwner>(),
    #[cfg(feature = "locks")] entry::<locks::Redlock>(),
    #[cfg(feature = "locks")] entry::<locks::RowLock>(),
    #[cfg(feature = "gossip")] entry::<gossip::RumourMongering>(),
    #[cfg(feature = "services")] entry::<services::Saga>(),
    #[cfg(feature = "services")] entry::<services::ServiceRegistry>(),
    #[cfg(feature = "replication")] entry::<replication::SharedNothing>(),
    #[cfg(feature = "gossip")] entry::<gossip::Swim>(),
    #[cfg(feature = "locks")] entry::<locks::TableCommit>(),
    #[cfg(feature = "byzantine")] entry::<byzantine::Tendermint>(),
    #[cfg(feature = "commit")] entry::<commit::ThreePhase>(),
    #[cfg(feature = "gallery")] entry::<gallery::ThreePhaseTimeoutAbort>(),
    #[cfg(feature = "replication")] entry::<replication::TunableRegister>(),
    #[cfg(feature = "commit")] entry::<commit::TwoPhase>(),
    #[cfg(feature = "gallery")] entry::<gallery::TwoPhaseLateCancel>(),
    #[cfg(feature = "gallery")] entry::<gallery::TwoPhaseMissingVotes>(),
    #[cfg(feature = "gallery")] entry::<gallery::TwoPhaseStaleVotes>(),
    #[cfg(feature = "gallery")] entry::<gallery::TwoPhaseVoteAsOutcome>(),
    #[cfg(feature = "locks")] entry::<locks::VersionColumn>(),
    #[cfg(feature = "consensus")] entry::<consensus::Viewstamped>(),
    #[cfg(feature = "consensus")] entry::<consensus::Zab>(),
    #[cfg(feature = "gallery")] entry::<gallery::ZabNoSync>(),
    #[cfg(feature = "gallery")] entry::<gallery::ZookeeperBlindDelete>(),
    #[cfg(feature = "locks")] entry::<locks::ZookeeperLock>(),
    #[cfg(feature = "locks")] entry::<locks::ZookeeperQueue>(),
];

/// The unit tests do not use the catalogue, and compiling every protocol for them would take minutes.
#[cfg(test)]
pub static CATALOGUE: &[&dyn Entry] = &[];
