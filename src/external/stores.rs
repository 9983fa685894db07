//! The stores of the Python library. They are written in Rust, in a crate that depends on this one.
//!
//! Before its answer, a child may write requests that begin with `{"store":`. Each gets one line back.

use std::sync::OnceLock;

use quorate_core::dynamic::{StoreSteps, Term};

use super::process::{Failure, Process};

const NO_STORES: &str = "this program has no stores; use the program `quorate`, or call \
    `quorate::external::register_stores(quorate_stores::python::answer)` first";

static STORES: OnceLock<fn(&Term) -> Term> = OnceLock::new();

/// Lets the Python models of this process use `quorate.stores`. Pass `quorate_stores::python::answer`. Only the first
/// call has an effect.
pub fn register_stores(answer: fn(&Term) -> Term) {
    STORES.get_or_init(|| answer);
}

/// The shortcut for the steps of stores, if this program has stores.
pub(super) fn steps() -> Option<StoreSteps> {
    STORES.get().copied().map(StoreSteps::new)
}

/// The next line of a child that is no request to a store.
pub(super) fn receive(process: &mut Process) -> Result<Vec<u8>, Failure> {
    loop {
        let line = process.receive()?;
        if !line.starts_with(br#"{"store":"#) {
            return Ok(line);
        }
        let refusal = |reason: &str| Term::record([("refusal", reason.into())]);
        let answer = match (STORES.get(), Term::from_json(&String::from_utf8_lossy(&line))) {
            (Some(answer), Ok(request)) => answer(&request),
            (None, _) => refusal(NO_STORES),
            (_, Err(error)) => refusal(&format!("a store cannot keep this value: {error}")),
        };
        process.send(&(answer.to_json() + "\n"))?;
    }
}
