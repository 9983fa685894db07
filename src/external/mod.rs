//! Models that run in a child process: Python files, and programs in any language.
//!
//! Quorate keeps every state and does the search. The child
//! keeps nothing between calls, and answers one line of JSON for each: `docs/model-protocol.md` defines them. A child
//! survives what an embedded interpreter would not, such as a crash or an endless loop, and users keep their libraries.
//!
//! A model is a program, with all the rights of the user. Load only files that the user has named.

// | file | contains |
// |---|---|
// | `loader` | a file as a catalogue entry |
// | `process` | one child: lines with limits on time and size, and its end |
// | `relay` | the standard error of a child, escaped for the log of CI |
// | `launch` | the command that starts a child, and the Python library |
// | `pool` | the children of one instance, and what happens if one fails |
// | `idle` | the children of all instances between calls, within the limit on memory |
// | `debugger` | a further child, in which `breakpoint()` stops |
// | `dormant` | steps without the tasks that they cannot affect |
// | `edits` | a model with other source texts, its safeguards, and the code that is switched off |
// | `programs`, `programs_entry` | the checks of unmodified programs in a spec, whose one process keeps a server |
// | `slips` | warnings about a model in another language, such as a misspelt field |
// | `stores` | the requests of a child to the models of servers |
// | `wire` | requests and answers |

pub(crate) mod activity;
mod debugger;
mod dormant;
#[cfg(feature = "cli")]
mod edits;
mod idle;
mod launch;
pub(crate) mod loader;
mod pool;
mod process;
#[cfg(feature = "cli")]
mod programs;
#[cfg(feature = "cli")]
mod programs_entry;
mod relay;
mod released;
mod slips;
mod stores;
mod wire;

#[cfg(feature = "cli")]
pub(crate) use self::launch::LIBRARY;
pub(crate) use self::loader::{Loader, Model};
#[cfg(feature = "cli")]
pub(crate) use self::programs_entry::ProgramsEntry;
pub use self::stores::register_stores;
