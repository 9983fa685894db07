//! Runs code on a thread on which some system calls fail. If the code then behaves differently, it makes them.
//!
//! No hook shows that code starts a thread or asks for a random number. Clocks are read without a system call, so this
//! cannot show those.

use std::hash::RandomState;
use std::panic::resume_unwind;

/// What the operating system provides, and the search does not control.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Facility {
    Threads,
    RandomNumbers,
    Sockets,
}

impl Facility {
    pub(super) const ALL: [Self; 3] = [Self::Threads, Self::RandomNumbers, Self::Sockets];
}

/// Runs `work` on a new thread, whose generators of random numbers have no seed yet. `None` if the system cannot
/// withhold the facilities.
pub(super) fn without<T: Send>(facilities: &[Facility], work: impl FnOnce() -> T + Send) -> Option<T> {
    let run = || {
        // Nearly all code creates a `HashMap`. Replays show whether its order matters.
        _ = RandomState::new();
        withhold(facilities).map(|()| work())
    };
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, run).ok()?;
        thread.join().unwrap_or_else(|panic| resume_unwind(panic))
    })
}

/// More than a thread of the search has.
const STACK_BYTES: usize = 64 << 20;

/// The filter applies to this thread only, and ends with it.
#[cfg(target_os = "linux")]
fn withhold(facilities: &[Facility]) -> Option<()> {
    use seccompiler::{BpfProgram, SeccompAction, SeccompFilter};

    let calls = |facility: &Facility| match facility {
        Facility::Threads => vec![libc::SYS_clone, libc::SYS_clone3],
        Facility::RandomNumbers => vec![libc::SYS_getrandom],
        Facility::Sockets => vec![libc::SYS_socket],
    };
    #[allow(clippy::useless_conversion, reason = "the numbers have 32 bits on some targets")]
    let rules = facilities.iter().flat_map(calls).map(|call| (call.into(), Vec::new())).collect();
    // After `ENOSYS` or `EPERM`, libraries try another way.
    let failure = SeccompAction::Errno(libc::EIO.unsigned_abs());
    let arch = std::env::consts::ARCH.try_into().ok()?;
    let filter: BpfProgram = SeccompFilter::new(rules, SeccompAction::Allow, failure, arch).ok()?.try_into().ok()?;
    seccompiler::apply_filter(&filter).ok()
}

#[cfg(not(target_os = "linux"))]
fn withhold(_: &[Facility]) -> Option<()> {
    None
}
