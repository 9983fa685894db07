//! How does a user's Rust become a program, without compiling quorate again?
//!
//! Take a crate from `quorate fork --short raft`. Cargo would first compile its dependency `quorate`, for minutes. But
//! the installation of the command has compiled the same sources, and has left the libraries in the clone. They are the
//! *engine*. So one call of the compiler is enough, and takes seconds:
//!
//! ```text
//! rustc src/main.rs -C opt-level=1 -C overflow-checks=on --extern quorate=CLONE/target/release/…/libquorate-1f0c.rlib
//! ```
//!
//! The result is the `main` that `cargo run --release` would start, and the crate needs no change.
//!
//! 1. A crate is *plain* if its manifest and cargo's configuration have nothing that such a call would ignore. So is a
//!    single file. Every other crate goes through cargo, and a note says why.
//! 2. If the compiler cannot read the installation's engine, cargo builds one into the user's cache, for all models.
//! 3. A program is reused only if its sources have the contents that they had before and after its build.
//!
//! | file | contains |
//! |---|---|
//! | `code` | a crate or a file, and the program that it becomes |
//! | `package` | which crates have protocols, and which of their binaries may be run |
//! | `workspace` | the cargo workspace around a folder |
//! | `outline` | what a source file declares |
//! | `recipe` | the settings for the compiler |
//! | `manifest`, `profile`, `config` | rule 1, for the manifest, its profile and lints, and cargo's configuration |
//! | `engine` | rule 2 |
//! | `direct`, `inputs` | the calls of the compiler; rule 3 |
//! | `allocator` | the allocator of a design |
//! | `cargo` | builds through cargo; rule 3 for those |
//! | `flags`, `clock` | what is refused: flags that turn off a check; a model that reads the wall clock |
//! | `tools`, `cache`, `error` | running the compiler and cargo; the folders of builds; what can go wrong |

mod allocator;
mod cache;
mod cargo;
mod clock;
mod code;
mod config;
mod direct;
mod engine;
mod error;
mod flags;
mod inputs;
mod manifest;
mod outline;
mod package;
mod profile;
mod recipe;
mod tools;
mod workspace;

pub(crate) use self::code::Code;
pub(crate) use self::direct::Built;
pub(crate) use self::error::BuildError;
pub(crate) use self::outline::Outline;
pub(crate) use self::package::Package;
pub(crate) use self::tools::Tools;
pub(crate) use self::workspace::{is_own_source, workspace_folders};
