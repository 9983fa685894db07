//! Exhaustive search.
//!
//! [`decide`] visits every reachable state of an [`Explain`](quorate_system::system::Explain) system, breadth first, and gives
//! each property a [`Verdict`]. It treats states as opaque vectors of words.
//!
//! Packed side by side, the words of a state are a *key* of 40 to 64 bits in most models, and more where needed. The keys at
//! one distance from the start are a *level*. All levels are kept, so that `retrace` needs no pointers to parents.
//!
//! Each level is explored in the order of its keys, 256 states at a time. Neighbours share most of their words, so the
//! tables that they need are in the cache.
//!
//! On disk, the levels are kept in a file. When the set outgrows the memory it is emptied, and only removes recent
//! duplicates. At the end of each level, the remaining candidates are sorted and merged against the earlier levels.
//!
//! | file | what |
//! |---|---|
//! | `exploration`, `decisions`, `method`, `progress` | settings; the searches of a check and their verdicts; kinds of search; observing one |
//! | `search` | breadth first, level by level |
//! | `space` | the states that one process has found |
//! | `expand`, `outbox` | computing successors, and their keys |
//! | `packing`, `deposit`, `key` | state vectors as keys of a few limbs; mixing and sorting keys |
//! | `visited`, `numbers` | the set of seen states: the cells of a shard, one shard, all shards; that of a system which numbers its states |
//! | `level`, `block` | the states at one distance, sorted and compressed |
//! | `disk`, `sieve` | blocks in files; finding new states without the set |
//! | `distributed`, `dictionary` | one search on several processes |
//! | `halt` | why a level could not be finished |
//! | `confirm` | verifying reductions |
//! | `retrace` | reconstructing the path to a finding |
//! | `checkpoint` | saving and resuming a search |
//! | `liveness` | liveness checking on the full graph |

mod block;
mod checkpoint;
mod confirm;
mod decisions;
mod deposit;
mod dictionary;
mod disk;
mod distributed;
mod expand;
mod exploration;
mod halt;
mod key;
mod level;
mod liveness;
mod method;
mod numbers;
mod outbox;
mod packing;
mod progress;
mod retrace;
mod search;
mod sieve;
mod space;
#[cfg(test)]
pub(crate) mod tests;
mod visited;

pub use checkpoint::identity::build;
pub use checkpoint::{CheckpointError, Checkpoints};
pub use decisions::{Attempt, Cuts, Decisions, SearchRun};
pub use distributed::{Allowance, Channel, Link, LinkEnd, LinkEndCause, PROCESSES_MAX, serve};
pub use exploration::{
    Effort, Ended, Ending, Finding, Limits, Path, Paths, Settings, Statistics, StopReason, StopWhen, Subtotals, Verdict,
};
pub use method::Method;
pub use progress::{Activity, Frontier, Phase, Progress, Silent, Stage};
pub use search::standstill::is_standstill;
pub use search::{DecidedByOthers, OtherSearches, PortableStep, SearchStatus, Turn, decide_beside, decide_with};
pub use search::{Resources, SearchError, Workers, decide, visit};
