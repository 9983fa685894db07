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
