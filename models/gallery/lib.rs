//! The family [`gallery`] as a crate. The root of `quorate-models` describes the form of such a crate.

#[path = "mod.rs"]
pub mod gallery;

use quorate_commit::commit;
use quorate_consensus::consensus;
use quorate_gossip::gossip;
use quorate_locks::locks;
use quorate_stores as stores;

/// The protocols of this family, one in each line.
#[rustfmt::skip]
pub static PROTOCOLS: &[&dyn quorate::cluster::Entry] = &[
    quorate::cluster::entry::<gallery::FailoverOnSuspicion>(),
    quorate::cluster::entry::<gallery::GossipStar>(),
    quorate::cluster::entry::<gallery::OptimisticNoValidation>(),
    quorate::cluster::entry::<gallery::PaxosAcceptUnconditional>(),
    quorate::cluster::entry::<gallery::PaxosDecideOnPromise>(),
    quorate::cluster::entry::<gallery::PaxosNoQuorum>(),
    quorate::cluster::entry::<gallery::PaxosNumberVsValue>(),
    quorate::cluster::entry::<gallery::PaxosPromiseWithoutVote>(),
    quorate::cluster::entry::<gallery::PaxosRandomId>(),
    quorate::cluster::entry::<gallery::PaxosVoteForAll>(),
    quorate::cluster::entry::<gallery::RaftLeaderOnSilence>(),
    quorate::cluster::entry::<gallery::RaftNoTerms>(),
    quorate::cluster::entry::<gallery::RaftVoteIncrementsTerm>(),
    quorate::cluster::entry::<gallery::RaftVoteNotRecorded>(),
    quorate::cluster::entry::<gallery::RaftVoteWithoutTerm>(),
    quorate::cluster::entry::<gallery::RedisSetnxNoOwner>(),
    quorate::cluster::entry::<gallery::ThreePhaseTimeoutAbort>(),
    quorate::cluster::entry::<gallery::TwoPhaseLateCancel>(),
    quorate::cluster::entry::<gallery::TwoPhaseMissingVotes>(),
    quorate::cluster::entry::<gallery::TwoPhaseStaleVotes>(),
    quorate::cluster::entry::<gallery::TwoPhaseVoteAsOutcome>(),
    quorate::cluster::entry::<gallery::ZabNoSync>(),
    quorate::cluster::entry::<gallery::ZookeeperBlindDelete>(),
];

/// The files of this crate.
pub static SOURCES: include_dir::Dir<'_> = include_dir::include_dir!("$CARGO_MANIFEST_DIR");
