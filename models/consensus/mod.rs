//! Consensus: several nodes agree on one value, or on one order of values.
//!
//! | file | what |
//! |---|---|
//! | `logless_reconfig` | MongoDB's membership changes outside the log |
//! | `multi_paxos` | a log of instances of Paxos with one leader |
//! | `paxos` | single-decree Paxos |
//! | `paxos_duel` | the livelock of Paxos, and its cure |
//! | `raft` | Raft |
//! | `raft_timers` | the heartbeats and timeouts of Raft |
//! | `etcd_election` | the elections of etcd, as its servers log them |
//! | `etcd_raft` | Raft, as etcd's library implements it |
//! | `tally` | what clients see of a replicated log |
//! | `viewstamped` | Viewstamped Replication Revisited |
//! | `zab` | the atomic broadcast of ZooKeeper |

pub mod etcd_election;
pub mod etcd_raft;
pub mod logless_reconfig;
pub mod multi_paxos;
pub mod paxos;
pub mod paxos_duel;
pub mod raft;
pub mod raft_timers;
pub mod tally;
pub mod viewstamped;
pub mod zab;

pub use etcd_election::EtcdElection;
pub use etcd_raft::{EtcdRaft, GuardedEtcdRaft};
pub use logless_reconfig::LoglessReconfig;
pub use multi_paxos::MultiPaxos;
pub use paxos::Paxos;
pub use paxos_duel::PaxosDuel;
pub use raft::Raft;
pub use raft_timers::RaftTimers;
pub use viewstamped::Viewstamped;
pub use zab::Zab;

#[cfg(feature = "gallery")]
crate::moved::to_gallery! {
    paxos_accept_unconditional::PaxosAcceptUnconditional => paxos_accept_unconditional::PaxosAcceptUnconditional;
    paxos_block::PaxosBlock => paxos_promise_without_vote::PaxosPromiseWithoutVote;
    paxos_class::PaxosClass => paxos_number_vs_value::PaxosNumberVsValue;
    paxos_decide_on_promise::PaxosDecideOnPromise => paxos_decide_on_promise::PaxosDecideOnPromise;
    paxos_leader_vote::PaxosLeaderVote => paxos_vote_for_all::PaxosVoteForAll;
    paxos_random_id::PaxosRandomId => paxos_random_id::PaxosRandomId;
    paxos_zookeeper::PaxosZookeeper => paxos_no_quorum::PaxosNoQuorum;
    raft_block::RaftBlock => raft_vote_without_term::RaftVoteWithoutTerm;
    raft_class::RaftClass => raft_vote_increments_term::RaftVoteIncrementsTerm;
    raft_fragments::RaftFragments => raft_vote_not_recorded::RaftVoteNotRecorded;
    raft_no_terms::RaftNoTerms => raft_no_terms::RaftNoTerms;
    raft_silence::RaftSilence => raft_leader_on_silence::RaftLeaderOnSilence;
    zab_no_sync::ZabNoSync => zab_no_sync::ZabNoSync;
}
