//! The refusal of protocols that were compiled without overflow checks. Only a build by plain cargo can lack them.

use std::panic::{catch_unwind, set_hook, take_hook};

use quorate_core::cluster::Entry;

use crate::program;

/// Why the program cannot check its protocols, if it cannot. This replaces the panic hook for a moment, so call it before threads start.
pub(crate) fn refusal(catalogue: &[&dyn Entry]) -> Option<String> {
    // The probe would end a program that aborts on a panic.
    if cfg!(not(panic = "unwind")) {
        return None;
    }

    // Each probe unwinds, which delays the start. The protocols of the library are in one crate, so one stands for all.
    let probed_count = if program::linked().is_some() { 1 } else { catalogue.len() };

    let hook = take_hook();
    set_hook(Box::new(|_| {}));
    let wraps = |entry: &&&dyn Entry| {
        entry.internals().compiled.overflow_probe().is_some_and(|probe| catch_unwind(probe).is_ok())
    };
    let unchecked = catalogue.iter().take(probed_count).find(wraps);
    set_hook(hook);

    Some(format!(
        "`{}` was compiled without overflow checks, so a number that wraps can hide a violation\n  \
         set `overflow-checks = true` and `debug-assertions = true` under `[profile.release]` in Cargo.toml",
        unchecked?.card().name
    ))
}
