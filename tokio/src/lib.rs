//! Checks `async` code with [quorate]. Each node is a real tokio runtime with a paused clock.
//!
//! Implement [`Program`], and pass [`entry`] to `quorate::cli::main`. The program reaches other nodes through its
//! [`Cx`], or through an adapter: the modules `redis` and `objects`, each behind a feature. `tokio/README.md` in the
//! repository is the manual. Compile with `--cfg tokio_unstable`.
//!
//! # How it works
//!
//! A *step* gives a node one input (a request, a reply, a failure, an event, or the time until its next timer), and
//! runs its tasks until all of them wait. The state of a node is the list of its inputs since its last
//! [checkpoint](Cx::checkpoint), so a program needs no observation. Quorate rebuilds a node by replaying its inputs.
//!
//! The same inputs can have several results: `select!` starts at a random branch, an input or a timer can be late,
//! several can be ready together, and ready tasks can run in another order. These variants are tried for each step.
//! They become separate states only when they behave differently.
//!
//! | file | contains |
//! |---|---|
//! | `protocol`, `actor` | a program as a protocol; its nodes and stores as actors |
//! | `redis`, `objects` | the adapters |
//! | `node` | one runtime, the variants of its steps, and what they omit |
//! | `program` | what users implement and call: the program, its properties, and `Cx` |
//! | `task` | what the tasks of a node share with the search; panics and refusals |
//! | `service`, `message` | the types of calls; messages, timers and inputs |

#[cfg(not(any(tokio_unstable, doc)))]
compile_error!(
    "quorate-tokio needs tokio's hooks. Write these two lines into .cargo/config.toml, or add the flag to RUSTFLAGS:\n\
     [build]\nrustflags = [\"--cfg\", \"tokio_unstable\"]"
);

mod actor;
mod message;
mod node;
#[cfg(feature = "object-store")]
pub mod objects;
mod program;
mod protocol;
#[cfg(feature = "redis")]
pub mod redis;
mod service;
#[cfg(feature = "stores")]
pub mod stores;
mod task;

pub use message::Caller;
pub use program::{Clients, Cx, Failed, Nodes, Program, Property, Responder};
pub use protocol::entry;
pub use quorate::model::NoDeviation;
pub use service::{Rpc, Service};
