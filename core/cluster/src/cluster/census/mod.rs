//! What the tables of a cluster show after a search: why it is large, and what its author may have overlooked.
//!
//! The tables number their values in the order in which they appear. So their sizes after a level say which values belong
//! to the levels so far, for any number of threads, and the search records nothing else for this.
//!
//! | file | contains |
//! |---|---|
//! | `levels` | the sizes of the tables after each level |
//! | `tally` | distinct values by name |
//! | `fields` | the names and magnitudes of fields |
//! | `size` | the census |
//! | `backlog` | whether messages pile up for a node that is down |
//! | `growth` | which fields have no bound |
//! | `oversights` | unknown receivers, ignored messages and idle timers |

mod backlog;
mod fields;
mod growth;
mod levels;
mod oversights;
mod size;
mod tally;

pub(super) use growth::drop_bounded;
pub use growth::{RISES_MAX, drop_bounded_by};
pub(super) use levels::Levels;
pub(super) use oversights::oversights;
pub(super) use size::census;
pub use size::{growing, largest};
pub use tally::{Tally, magnitude};
