//! What the tasks of a node can reach. Nothing here depends on a [`Program`](crate::Program).
//!
//! | file | contains |
//! |---|---|
//! | `shared` | open calls, events, the disk, and the effects of the current step |
//! | `setup` | what a node knows from the start |
//! | `stop` | panics and refusals |
//! | `place` | lines of the user's code |

mod place;
mod setup;
mod shared;
mod stop;

pub(crate) use self::place::{Place, Site, is_own};
pub(crate) use self::setup::{Connections, Setup};
pub(crate) use self::shared::{Choice, Effect, Outcome, Shared, View};
pub(crate) use self::stop::{Stop, Watch, keeping_refusals, mark, polling, refuse, refuse_at};
