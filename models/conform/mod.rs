//! `quorate conform`: do the models of the stores reply as the real servers do?
//!
//! A *run* is a list of commands and events. Each command goes to a real server and to the actor that the lock
//! protocols use as their store, and the two replies must be equal. Events are slow: time passes, a server restarts, a
//! leader is elected. The runs of a *batch* therefore share their servers and their events, each under a key prefix of
//! its own.
//!
//! | file | contains |
//! |---|---|
//! | `command` | the arguments, the division into batches, and the report |
//! | `scenario` | generates a batch, repeats inconclusive runs, and confirms differences |
//! | `batch` | executes a batch once |
//! | `store` | what each store implements |
//! | `trace` | a run as a file |
//! | `node` | runs one actor of a model, with its timers and its disk |
//! | `served` | runs one of the general models, which async code and Python use |
//! | `clock` | maps the model's ticks to real time |
//! | `process`, `quorum` | server processes, and clusters of three |
//! | `redis`, `zookeeper`, `etcd`, `postgres`, `queue`, `bucket` | a client for each store, and the translation of its commands and replies |

mod batch;
mod bucket;
mod clock;
mod command;
mod etcd;
mod http;
mod node;
mod postgres;
mod process;
mod queue;
mod quorum;
mod random;
mod redis;
mod scenario;
mod served;
mod store;
mod trace;
mod zookeeper;

pub use command::COMMAND;
