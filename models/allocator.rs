//! The binary's allocator on Linux, and how it keeps the limits on memory and on addresses.
//!
//! Allocators reserve addresses long before they use them: mimalloc up to 1 GiB at once, and glibc 64 MiB for each thread.
//! `ulimit -v` counts these. With a limit of 190 MiB, the code takes 55 and mimalloc's first reservation 128, so no
//! addresses are left for the stacks of a search. Under such a limit the program therefore starts again, with
//! smaller reservations.

use std::os::unix::process::CommandExt;
use std::process::Command;

use rustix::process::{Resource, getrlimit};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The variables that keep the reservations of glibc and of mimalloc small. Both are read before `main`.
const SMALL_RESERVATIONS: [(&str, &str); 2] = [("MALLOC_ARENA_MAX", "1"), ("MIMALLOC_ARENA_RESERVE", "32MiB")];

/// Configures the allocator. It may replace the process, so it must be the first call of `main`.
pub(crate) fn configure() {
    // `--memory` limits the size of the process, so freed memory must leave it at once.
    mimalloc::option_set(mimalloc::sys::mi_option_purge_delay, 0);

    if has_limit_on_addresses() {
        restart_with_small_reservations();
    }
}

/// Whether `ulimit -v` is set.
fn has_limit_on_addresses() -> bool {
    getrlimit(Resource::As).current.is_some()
}

/// Replaces the process by one with the same arguments, and with the [`SMALL_RESERVATIONS`] that the user has not set.
///
/// Returns if all are set, as they are after a restart. It also returns if the restart fails, because most limits leave
/// enough addresses without it.
fn restart_with_small_reservations() {
    let unset: Vec<_> = SMALL_RESERVATIONS.into_iter().filter(|(name, _)| std::env::var_os(name).is_none()).collect();
    if unset.is_empty() {
        return;
    }

    let Ok(program) = std::env::current_exe() else { return };
    let mut arguments = std::env::args_os();
    let Some(name) = arguments.next() else { return };
    let _failure = Command::new(program).arg0(name).args(arguments).envs(unset).exec();
}
