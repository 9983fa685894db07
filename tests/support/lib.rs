//! Helpers that the tests of the toolkit and the tests of the protocol library share.
//!
//! | module | what |
//! |---|---|
//! | `damage` | damaged files for parsers |
//! | `driver` | a browser, by WebDriver |
//! | `effort` | how many cases the tests take |
//! | `kept` | a folder for checkpoints that is removed after the test |
//! | `released` | the files that released versions wrote |
//! | `search` | searches of one system, without a check around them |
//! | `server` | an explorer that serves for one test, and plain HTTP to talk to it |

#![allow(clippy::unwrap_used, reason = "in a test a panic is the message")]

pub mod damage;
pub mod driver;
pub mod effort;
pub mod kept;
pub mod released;
pub mod search;
pub mod server;

use std::path::{Path, PathBuf};

use quorate::__private::testing::{ParsedSpec, Source, parse};
use quorate_core::cluster::Entry;
use quorate_core::engine::{Limits, Paths, Settings};

pub use self::effort::sample;

/// The root of the repository.
pub fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap().to_owned()
}

/// The checks that are shipped with a protocol.
pub fn manifest(entry: &dyn Entry, catalogue: &[&dyn Entry]) -> ParsedSpec {
    let [library, gallery] = ["specs", "specs/gallery"].map(|folder| format!("{folder}/{}.toml", entry.card().name));
    let file = if root().join(&gallery).exists() { gallery } else { library };
    let text = std::fs::read_to_string(root().join(&file)).unwrap_or_else(|error| panic!("{file}: {error}"));
    parse(Source::file(file, text), catalogue).unwrap_or_else(|mistakes| panic!("{mistakes:?}"))
}

/// Whether to rewrite generated pages: `QUORATE_BLESS=1`.
pub fn blesses() -> bool {
    std::env::var_os("QUORATE_BLESS").is_some()
}

/// Asserts that a file of the repository has this text, or writes the text if [`blesses`].
pub fn hold(file: &str, text: &str) {
    let path = root().join(file);
    if blesses() {
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, text).unwrap();
    }
    let there = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(there == text, "{file} differs from what this test generates: QUORATE_BLESS=1 writes it");
}

/// Settings of a search that visits every state and keeps a path to every finding.
pub fn everything(threads: usize) -> Settings {
    // An unbounded model fails its test before it exhausts the memory.
    let limits = Limits { states: Some(5_000_000), ..Limits::default() };
    Settings { threads, paths: Paths::All, limits, ..Settings::default() }
}
