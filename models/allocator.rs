//! The binary's allocator on Linux, and how it keeps the limits on memory and on addresses.
//!
//! Allocators reserve addresses long before they use them: mimalloc up to 1 GiB at once, and glibc 64 MiB for each thread.
//! `ulimit -v` counts these. With a limit of 190 MiB, the code takes 55 and mimalloc's first reservation 128, so no
//! addresses are left for the stacks of a search. Under such a limit both allocators therefore reserve less.

use std::ffi::c_long;
use std::fs::File;
use std::io::Read;
use std::os::unix::process::CommandExt;
use std::process::Command;

use mimalloc::sys::{mi_option_arena_reserve, mi_option_purge_delay};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// What mimalloc reserves at first under a limit on addresses.
const SMALL_RESERVATION_KIB: c_long = 32 << 10;
/// The variable for the number of glibc's heaps.
const GLIBC_HEAPS: &str = "MALLOC_ARENA_MAX";

/// Configures the allocators. It must run before the first allocation, and may replace the process.
pub(crate) fn configure() {
    // `--memory` limits the size of the process, so freed memory must leave it at once.
    mimalloc::option_set(mi_option_purge_delay, 0);

    if has_limit_on_addresses() {
        mimalloc::option_set(mi_option_arena_reserve, SMALL_RESERVATION_KIB);
        restart_with_one_glibc_heap();
    }
}

/// Whether `ulimit -v` is set. It allocates nothing, because mimalloc would make its first reservation.
fn has_limit_on_addresses() -> bool {
    let mut buffer = [0; 4096];
    let length = File::open("/proc/self/limits").and_then(|mut file| file.read(&mut buffer)).unwrap_or(0);
    let limits = std::str::from_utf8(&buffer[..length]).unwrap_or_default();

    let soft_limit = limits.lines().find_map(|line| line.strip_prefix("Max address space")?.split_whitespace().next());
    soft_limit.is_some_and(|limit| limit != "unlimited")
}

/// Replaces the process by one with the same arguments, because glibc reads its variable only when a program starts.
///
/// Returns if the variable is set, as it is after a restart. It also returns if the restart fails, because most limits
/// leave enough addresses without it.
fn restart_with_one_glibc_heap() {
    if std::env::var_os(GLIBC_HEAPS).is_some() {
        return;
    }

    let Ok(program) = std::env::current_exe() else { return };
    let mut arguments = std::env::args_os();
    let Some(name) = arguments.next() else { return };
    let _failure = Command::new(program).arg0(name).args(arguments).env(GLIBC_HEAPS, "1").exec();
}
