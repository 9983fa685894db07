//! Locks: of several clients, one at a time works on a resource.
//!
//! | file | contains |
//! |---|---|
//! | `properties` | the properties that locks share |
//! | `exclusion` | the property of mutual exclusion |
//! | `clock` | the durations of timers |
//! | `defaults` | which fields traces omit |
//! | `answers` | an observer that checks whether the answers of a lock are those of a single lock |
//! | `fencing` | what a lock protects: a resource that checks tokens, and an observer that knows their order |
//! | `ownership` | an observer of all locks on a key: which client owns the key, and which removed a key that it did not own |
//! | `aba` | the ABA problem: compare-and-swap on a value that changed and changed back |
//! | `optimistic` | no lock at all: a write succeeds only if there was no other since the read |
//! | `table_commit` | the same for a table on an object store, where the outcome of a write can be unknown |
//! | `redis_lock` | a lock on one Redis with owner's token, time to live and fencing |
//! | `redlock` | a lock on the majority of several Redis servers |
//! | `failover` | a lock on a Redis primary with replicas, one of which takes over |
//! | `lease` | a lock that is a lease, by clocks that differ within a bound |
//! | `election` | leader election by a lease record, as in Kubernetes |
//! | `fair` | a queue with timeouts and notifications: fair lock, read-write lock and semaphore |
//! | `etcd` | a lock in etcd by a lease and creation revisions |
//! | `zookeeper` | locks in ZooKeeper: by one ephemeral node, and by a queue |
//! | `version_column` | optimistic locking in SQL, beside row locks and isolation levels |
//! | `row_lock` | a lock that is a row of a table, with a deadline |
//! | `advisory` | PostgreSQL's advisory locks, direct and behind a pool |
//! | `job_queue` | workers that claim the rows of a table |

pub mod aba;
mod advisory;
pub mod answers;
mod clock;
mod defaults;
pub mod election;
pub mod etcd;
pub mod exclusion;
pub mod failover;
pub mod fair;
pub mod fencing;
mod job_queue;
pub mod lease;
pub mod optimistic;
pub mod ownership;
pub mod properties;
pub mod redis_lock;
pub mod redlock;
mod row_lock;
mod table_commit;
mod version_column;
pub mod zookeeper;

pub use aba::Aba;
pub(crate) use advisory::AdvisoryLock;
pub use election::LeaseElection;
pub use etcd::EtcdLock;
pub use failover::RedisFailover;
pub use fair::FairLock;
pub(crate) use job_queue::JobQueue;
pub use lease::LeaseLock;
pub use optimistic::Optimistic;
pub use redis_lock::RedisLock;
pub use redlock::Redlock;
pub(crate) use row_lock::RowLock;
pub(crate) use table_commit::TableCommit;
pub(crate) use version_column::VersionColumn;
pub use zookeeper::{ZookeeperLock, ZookeeperQueue};
