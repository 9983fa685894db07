//! What happens to the output of `println!`, `dbg!` and `print` in a model.
//!
//! A search calls a handler thousands of times, in no order that means anything. So it shows only the first few distinct
//! messages, on standard error. A counterexample then runs each of its steps once more, and [captures](capture) what that
//! step prints.
//!
//! | file | contains |
//! |---|---|
//! | `diversion` | where the two streams of this process lead while a model in Rust runs |
//! | `digest` | which of its messages are shown |
//! | `steps` | what each step of a run prints |
//!
//! A model in Python has a digest of its own, and [sends](record) the output of a step with its answer.

#[cfg(all(unix, feature = "commands"))]
mod digest;
#[cfg(all(unix, feature = "commands"))]
pub(crate) mod diversion;
mod steps;

use std::cell::RefCell;
use std::sync::atomic::{AtomicBool, Ordering};

use quorate_core::cancel;
use quorate_core::cluster::Entry;

pub(crate) use self::steps::Prints;
use crate::text::file_kind::is_python;

/// Whether the source of some model in Python uses `print`.
static HAS_PRINT_IN_PYTHON: AtomicBool = AtomicBool::new(false);

thread_local! {
    /// What models in other processes have printed, while this thread is in [`capture`].
    static RECORDED: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Without a diversion, what a model in Rust prints goes where it would in any program.
#[cfg(not(all(unix, feature = "commands")))]
pub(crate) mod diversion {
    pub(super) fn may_have_printed() -> bool {
        false
    }

    pub(super) fn capture(run: &dyn Fn()) -> String {
        run();
        String::new()
    }

    pub(crate) fn original_stream(_: &std::path::Path) -> Option<std::io::Result<std::fs::File>> {
        None
    }

    pub(crate) struct Diverted;

    pub(crate) fn begin() -> Option<Diverted> {
        None
    }
}

/// Whether the steps of this protocol may print. It is not worth running those of others again.
fn may_print(entry: &dyn Entry) -> bool {
    match entry.file() {
        Some(file) => is_python(file) && HAS_PRINT_IN_PYTHON.load(Ordering::Relaxed),
        None => diversion::may_have_printed(),
    }
}

/// Runs code of a model, and returns what it prints.
fn capture(run: &dyn Fn()) -> String {
    RECORDED.set(Some(String::new()));
    // A cancellation must wait until the streams are restored.
    let in_this_process = diversion::capture(&|| _ = cancel::within(None, run));
    let printed = in_this_process + &RECORDED.take().unwrap_or_default();

    cancel::point();
    printed
}

/// Notes that a model in Python has been loaded whose source uses `print`.
#[cfg(feature = "python")]
pub(crate) fn expect_from_python() {
    HAS_PRINT_IN_PYTHON.store(true, Ordering::Relaxed);
}

/// Takes what a step has printed in another process. It is dropped unless this thread is in [`capture`].
#[cfg(feature = "python")]
pub(crate) fn record(printed: &str) {
    RECORDED.with_borrow_mut(|recorded| recorded.iter_mut().for_each(|all| all.push_str(printed)));
}
