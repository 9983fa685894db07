//! Decides whether a recorded history of calls is linearizable. `docs/logs.md` describes the formats.
//!
//! ```
//! use quorate_logs::logs::Verdict;
//! use quorate_logs::logs::history::{History, Object, check};
//! use quorate_trace::trace::Bounds;
//!
//! let text = "0 :invoke :write 1\n0 :ok :write 1\n1 :invoke :read nil\n1 :ok :read nil";
//! let history = History::read(Object::Register, &mut text.as_bytes())?;
//! let outcome = check(&history, 1_000, &Bounds::NONE);
//! assert_eq!((outcome.verdict, outcome.unexplained.map(|one| one.call.returned)), (Verdict::Rejected, Some(Some(4))));
//! # Ok::<(), quorate_logs::logs::LogError>(())
//! ```
//!
//! | file | contains |
//! |---|---|
//! | `judge` | the search for an order of the calls of one key |
//! | `replay` | the calls before an unexplained one, as a protocol for the explorer |
//! | `calls`, `pairs` | a history; invocations paired with their completions |
//! | `events`, `edn`, `datum` | the records of a history; Clojure's notation; its values |
//! | `object` | what the calls do |

mod calls;
mod datum;
mod edn;
mod events;
mod judge;
mod object;
mod pairs;
mod pending;
mod replay;
#[cfg(test)]
mod tests;

pub use calls::{Call, Doubt, History};
pub use judge::{Outcome, Unexplained, check};
pub use object::Object;
pub use replay::Replay;
