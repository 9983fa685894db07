//! Replication: several servers keep copies of what clients write.
//!
//! | file | what |
//! |---|---|
//! | `abd` | a register on majorities, by Attiya, Bar-Noy and Dolev |
//! | `bookkeeper` | fencing and closing a replicated ledger |
//! | `cap_register` | a register that is consistent, or available, while the network is split |
//! | `in_sync_replicas` | a leader that waits for a changing set of followers, as in Kafka |
//! | `primary_backup` | a primary with backups, failover and fencing |
//! | `register` | what clients see of a register |
//! | `shared_nothing` | shards with keys of their own, and a key that moves |
//! | `tunable_register` | read and write quorums of any size, as in Dynamo |

pub mod abd;
pub mod bookkeeper;
pub mod cap_register;
mod in_sync_replicas;
pub mod primary_backup;
pub mod register;
pub mod shared_nothing;
mod tunable_register;

pub use abd::Abd;
pub use bookkeeper::Bookkeeper;
pub use cap_register::CapRegister;
pub(crate) use in_sync_replicas::InSyncReplicas;
pub use primary_backup::PrimaryBackup;
pub use shared_nothing::SharedNothing;
pub(crate) use tunable_register::TunableRegister;
