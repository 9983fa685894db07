//! Waits for a user's program, and says what has happened if it ends without a result.
//!
//! ```text
//! error: wild.rs: `on_msg` of node overflows its stack
//!   look for a recursion that does not end
//! ```

use std::io;
use std::process::{Child, ExitStatus};
use std::time::Duration;

use quorate_core::exit::Exit;

use crate::cli::{Error, Session};
#[cfg(unix)]
use crate::program::supervision::{Notes, Supervising};

/// How soon a wait notices an interruption. On Unix the end of the program wakes it at once.
const POLL_INTERVAL: Duration = Duration::from_millis(if cfg!(unix) { 50 } else { 5 });

/// Waits for a program, and passes an interruption on to it.
pub(super) fn wait(child: &mut Child, session: &Session<'_>) -> io::Result<ExitStatus> {
    #[cfg(unix)]
    let _signals = Supervising::of(child);
    #[cfg(unix)]
    wake_at_end_of(child);

    let mut has_asked = false;
    loop {
        if let Some(status) = child.try_wait()? {
            return Ok(status);
        }
        // An edit ends the round of a watch without a signal.
        if session.is_interrupted() && !std::mem::replace(&mut has_asked, true) {
            ask_to_stop(child);
        }
        std::thread::park_timeout(POLL_INTERVAL);
    }
}

/// Unparks this thread when the program ends. So the wait needs no frequent polls, which cost CPU time.
#[cfg(unix)]
fn wake_at_end_of(child: &Child) {
    use rustix::process::{Pid, WaitId, WaitIdOptions, waitid};

    let program = Pid::from_child(child);
    let waiter = std::thread::current();
    let _ = std::thread::Builder::new().spawn(move || {
        // The status stays for `Child`.
        let _ = waitid(WaitId::Pid(program), WaitIdOptions::EXITED | WaitIdOptions::NOWAIT);
        waiter.unpark();
    });
}

/// The exit of a program that has ended its command. `None` for a code that quorate does not have.
pub(super) fn exit_of(status: ExitStatus) -> Option<Exit> {
    use Exit::{Differs, Expected, Internal, Interrupted, NothingSelected, Undecided, Usage};
    let known = [Expected, Differs, Usage, Undecided, NothingSelected, Internal, Interrupted];
    known.into_iter().find(|exit| status.code() == Some(exit.code().into()))
}

/// Sends SIGTERM, after which a check still writes its reports.
#[cfg(unix)]
fn ask_to_stop(child: &mut Child) {
    let _ = rustix::process::kill_process(rustix::process::Pid::from_child(child), rustix::process::Signal::TERM);
}

#[cfg(not(unix))]
fn ask_to_stop(child: &mut Child) {
    let _ = child.kill();
}

/// The error for the program of `model`, if it has not ended its command. It has left its notes in `folder`.
#[cfg(unix)]
pub(super) fn failure(
    model: &str,
    place: (String, usize),
    status: ExitStatus,
    folder: &std::path::Path,
) -> Option<Error> {
    use std::os::unix::process::ExitStatusExt;

    use signal_hook::consts::{SIGKILL, SIGSEGV};

    use crate::text::numbers::bytes;
    use crate::text::visible::visible;

    /// How many of its last lines are shown.
    const PRINTED_LINES_MAX: usize = 5;

    let notes = Notes::read(folder);
    if !notes.is_unfinished && status.signal().is_none() {
        return None;
    }

    let has_overflowed = notes.printed.contains("has overflowed its stack");
    let (what, advice) = match (notes.exceeded_bytes, status.signal()) {
        (Some(limit), _) => (
            format!("needs more than the {} of memory that are allowed", bytes(limit)),
            "look for a loop that allocates without end, or raise --memory",
        ),
        _ if has_overflowed => ("overflows its stack".to_owned(), "look for a recursion that does not end"),
        (_, Some(SIGKILL)) => ("was killed".to_owned(), "if the machine has run out of memory, set a lower --memory"),
        (_, Some(SIGSEGV)) => ("makes an invalid access to memory".to_owned(), "look at its unsafe code"),
        (_, Some(signal)) => (
            format!("ends the process by signal {signal}"),
            "an abort, a failed allocation or a stack overflow does that; a model may only return or panic",
        ),
        (_, None) => (
            format!("ends the process with exit code {}", status.code().unwrap_or_default()),
            "a model may only return or panic; a panic becomes a counterexample",
        ),
    };

    // Several threads may have been in a handler, and only one of them is the cause.
    let subject = if notes.calls.is_empty() { "the model".to_owned() } else { notes.calls.join(" or ") };
    let mut reason = format!("{} {what}\n  {advice}", visible(&subject));

    let is_of_model = |line: &&str| !(line.trim().is_empty() || has_overflowed && line.contains("overflow"));
    let lines = Vec::from_iter(notes.printed.lines().filter(is_of_model));
    for line in &lines[lines.len().saturating_sub(PRINTED_LINES_MAX)..] {
        reason += &format!("\n  it has printed: {}", visible(line));
    }
    Some(Error::Ended { model: model.to_owned(), reason, place, is_cut: notes.exceeded_bytes.is_some() })
}

#[cfg(not(unix))]
pub(super) fn failure(_: &str, _: (String, usize), _: ExitStatus, _: &std::path::Path) -> Option<Error> {
    None
}
