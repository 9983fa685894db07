//! What Ctrl-C, `kill`, `timeout` and `docker stop` do.
//!
//! The first signal asks the run to end: searches stop, checkpoints and reports are written. A second one within a
//! second is the same request: people press twice, and shells pass on what the terminal has sent already. A later one
//! asks the run not to wait for its searches any more, and one after that ends the process at once.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use quorate_core::exit::Exit;

use crate::run::Hurry;

/// Signals that follow the first within this time are the same request.
const ONE_REQUEST: Duration = Duration::from_secs(1);

static HURRY: OnceLock<Arc<Hurry>> = OnceLock::new();

/// Exists if the command line owns the process. Only then can a handler that never returns be abandoned.
pub(crate) fn hurry() -> Option<&'static Hurry> {
    HURRY.get().map(Arc::as_ref)
}

/// The stop requests so far.
struct Requests {
    interrupted: Arc<AtomicBool>,
    hurry: Arc<Hurry>,
    first: Option<Instant>,
}

impl Requests {
    /// Handles a signal. Returns `false` if the process should exit now.
    fn hear(&mut self, now: Instant) -> bool {
        self.interrupted.store(true, Ordering::Relaxed);
        let first = *self.first.get_or_insert(now);
        now.duration_since(first) < ONE_REQUEST || self.hurry.ask()
    }
}

/// Installs the signal handlers. If that fails, signals keep their default action.
pub(crate) fn listen(interrupted: &Arc<AtomicBool>) {
    let hurry = Arc::clone(HURRY.get_or_init(Arc::default));
    let mut requests = Requests { interrupted: Arc::clone(interrupted), hurry, first: None };
    let hear = move || {
        #[cfg(unix)]
        if crate::program::supervision::takes_signal(&requests.interrupted) {
            return;
        }
        quorate_core::cancel::signal();
        if !requests.hear(Instant::now()) {
            std::process::exit(i32::from(Exit::Interrupted.code()));
        }
    };
    on_signal(hear);
}

#[cfg(unix)]
fn on_signal(mut hear: impl FnMut() + Send + 'static) {
    use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM, SIGXFSZ};
    // With a handler, a write beyond the limit on file size fails as on a full disk, and does not kill the process.
    let _ = signal_hook::flag::register(SIGXFSZ, Arc::default());
    // Under `nohup`, SIGHUP must stay ignored.
    let all = [SIGINT, SIGTERM, SIGHUP].into_iter().filter(|signal| *signal != SIGHUP || !ignores_hang_up());
    if let Ok(mut signals) = signal_hook::iterator::Signals::new(all) {
        std::thread::spawn(move || signals.forever().for_each(|_| hear()));
    }
}

/// Whether the process was started with SIGHUP, the signal with number 1, ignored.
#[cfg(unix)]
pub(crate) fn ignores_hang_up() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).is_some_and(|mask| mask & 1 == 1)
}

#[cfg(not(unix))]
fn on_signal(hear: impl FnMut() + Send + 'static) {
    drop(ctrlc::set_handler(hear));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_second_signal_is_another_request_only_after_a_while() {
        let mut requests = Requests { interrupted: Arc::default(), hurry: Arc::default(), first: None };
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        assert!(requests.hear(at(0)) && requests.hear(at(5)) && requests.hear(at(900)));
        assert!(requests.interrupted.load(Ordering::Relaxed));
        assert!(!requests.hurry.is_asked(), "a double Ctrl-C is one");
        assert!(requests.hear(at(2_000)));
        assert!(requests.hurry.is_asked());
        assert!(!requests.hear(at(2_100)), "the third ends the process");
    }

    #[test]
    fn a_command_that_has_nothing_to_lose_ends_at_the_second() {
        let mut requests = Requests { interrupted: Arc::default(), hurry: Arc::default(), first: None };
        let start = Instant::now();
        assert!(requests.hear(start));
        assert!(!requests.hear(start + Duration::from_secs(2)));
    }
}
