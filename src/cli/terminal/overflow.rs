//! The warning about protocols that were compiled without overflow checks.

use std::panic::{catch_unwind, set_hook, take_hook};

use quorate_core::cluster::Entry;

use crate::report::style::{DOUBTFUL, paint};

/// The warning, if a protocol needs it. This replaces the panic hook for a moment, so call it before threads start.
pub(crate) fn warning(catalogue: &[&dyn Entry]) -> Option<String> {
    // The probe would end a program that aborts on a panic.
    if cfg!(not(panic = "unwind")) {
        return None;
    }
    let hook = take_hook();
    set_hook(Box::new(|_| {}));
    let wraps = |entry: &&&dyn Entry| {
        entry.internals().compiled.overflow_probe().is_some_and(|probe| catch_unwind(probe).is_ok())
    };
    let unchecked = catalogue.iter().find(wraps);
    set_hook(hook);
    Some(format!(
        "{}: `{}` was compiled without overflow checks, so a number that wraps can hide a violation\n  \
         set `overflow-checks = true` under `[profile.release]` in Cargo.toml",
        paint(DOUBTFUL, "warning"),
        unchecked?.card().name
    ))
}
