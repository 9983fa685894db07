//! Where standard output and standard error lead while a command runs the user's Rust.
//!
//! `println!` writes to the descriptor 1, and stable Rust has no hook for it. So reports use copies of the descriptors 1
//! and 2, and the descriptors themselves point at a file, the *sink*. A thread reads the sink, and shows its [`Digest`].
//!
//! The runtime reports a stack overflow on the descriptor 2, just before the process ends. Only a supervisor can read that
//! from the sink. So in a program that has none, such as under `cargo run`, standard error stays as it is.

use std::fs::File;
use std::io::{self, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use rustix::stdio::{dup2_stderr, dup2_stdout};

use super::digest::Digest;
use crate::program::supervision;
use crate::text::log_commands::Escaper;

const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The most that is read at once, and that is kept of one step.
const CHUNK_BYTES: usize = 1 << 20;

static DIVERSION: OnceLock<Diversion> = OnceLock::new();

struct Diversion {
    /// The streams that the process was started with.
    out: File,
    err: File,
    /// `None` if everything is to be shown. Standard output then leads to standard error.
    sink: Option<File>,
    diverts_errors: bool,
    is_active: AtomicBool,
    reader: Mutex<Reader>,
}

#[derive(Default)]
struct Reader {
    /// How much of the sink was read, in bytes.
    offset: u64,
    digest: Digest,
    /// Set in GitHub Actions.
    escaper: Option<Escaper>,
}

/// A stream for reports. What the model has printed so far comes before each write.
pub(crate) struct AfterModel<W>(pub(crate) W);

/// The streams are diverted until this is dropped.
pub(crate) struct Diverted(&'static Diversion);

/// Prepares the process for [`begin`]. Returns standard output and standard error for reports.
///
/// With `shows_all`, nothing is left out. With `is_in_github`, no output can become a command of the runner.
pub(crate) fn prepare(shows_all: bool, is_in_github: bool) -> io::Result<[File; 2]> {
    let _ = io::stdout().flush();
    let out = File::from(io::stdout().as_fd().try_clone_to_owned()?);
    let err = File::from(io::stderr().as_fd().try_clone_to_owned()?);
    let for_reports = [out.try_clone()?, err.try_clone()?];

    let of_supervisor = supervision::sink();
    let diverts_errors = of_supervisor.is_some();
    let sink = of_supervisor.or_else(|| tempfile::tempfile().ok()).filter(|_| !shows_all);
    let reader = Mutex::new(Reader { escaper: is_in_github.then(Escaper::default), ..Reader::default() });
    let diversion = Diversion { out, err, sink, diverts_errors, is_active: AtomicBool::new(false), reader };

    if DIVERSION.set(diversion).is_ok() {
        keep_panics_visible();
        std::thread::Builder::new().spawn(|| {
            while let Some(diversion) = DIVERSION.get() {
                diversion.poll();
                std::thread::park_timeout(POLL_INTERVAL);
            }
        })?;
    }
    Ok(for_reports)
}

/// Diverts the streams. `None` if the process is not [prepared](prepare).
pub(crate) fn begin() -> Option<Diverted> {
    let diversion = DIVERSION.get()?;
    diversion.is_active.store(true, Ordering::Relaxed);
    diversion.point();
    Some(Diverted(diversion))
}

/// The stream that a path such as `/dev/stdout` meant when the process started. `None` if that is not diverted.
pub(crate) fn original_stream(path: &Path) -> Option<io::Result<File>> {
    let diversion = active()?;
    match path.to_str()? {
        "/dev/stdout" | "/dev/fd/1" | "/proc/self/fd/1" => Some(diversion.out.try_clone()),
        "/dev/stderr" | "/dev/fd/2" | "/proc/self/fd/2" => Some(diversion.err.try_clone()),
        _ => None,
    }
}

/// False if the model certainly has printed nothing so far.
pub(super) fn may_have_printed() -> bool {
    active().is_some_and(|diversion| match &diversion.sink {
        Some(sink) if diversion.diverts_errors => {
            // The rest of a line waits in the buffer of the standard library.
            let _ = io::stdout().flush();
            diversion.reader.lock().offset > 0 || sink.metadata().is_ok_and(|file| file.len() > 0)
        }
        Some(_) | None => true,
    })
}

/// Runs a function, and returns what it prints on both streams.
pub(super) fn capture(run: &dyn Fn()) -> String {
    let Some((diversion, file)) = active().and_then(|diversion| Some((diversion, tempfile::tempfile().ok()?))) else {
        run();
        return String::new();
    };

    // Other threads may still search. With both locks, what they print waits, and only this thread writes to the file.
    let mut out = io::stdout().lock();
    let _err = io::stderr().lock();
    let _ = out.flush();
    let _ = dup2_stdout(&file).and_then(|()| dup2_stderr(&file));
    run();
    let _ = out.flush();
    diversion.point();
    String::from_utf8_lossy(&chunk_at(&file, 0)).into_owned()
}

fn active() -> Option<&'static Diversion> {
    DIVERSION.get().filter(|diversion| diversion.is_active.load(Ordering::Relaxed))
}

/// A panic is no output of the model, and must not be left out with it.
fn keep_panics_visible() {
    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        let Some(diversion) = active() else { return print(panic) };
        let _err = io::stderr().lock();
        diversion.catch_up();
        let _ = dup2_stderr(&diversion.err);
        print(panic);
        diversion.point();
    }));
}

fn chunk_at(file: &File, offset: u64) -> Vec<u8> {
    let unread = file.metadata().map_or(0, |file| file.len().saturating_sub(offset));
    let mut chunk = vec![0; unread.min(CHUNK_BYTES as u64) as usize];
    let count = file.read_at(&mut chunk, offset).unwrap_or(0);
    chunk.truncate(count);
    chunk
}

impl Diversion {
    /// Points the descriptors 1 and 2 where they belong now. If that fails, they stay usable.
    fn point(&self) {
        let is_active = self.is_active.load(Ordering::Relaxed);
        let sink = self.sink.as_ref().unwrap_or(&self.err);
        let _ = dup2_stdout(if is_active { sink } else { &self.out });
        let _ = dup2_stderr(if is_active && self.diverts_errors { sink } else { &self.err });
    }

    /// Shows what is new. The last message counts as complete when the model has been silent since the last look.
    fn poll(&self) {
        let mut reader = self.reader.lock();
        if !self.read(&mut reader) {
            self.show(&mut reader, Digest::pause);
        }
    }

    fn catch_up(&self) {
        let mut reader = self.reader.lock();
        self.read(&mut reader);
        self.show(&mut reader, Digest::pause);
    }

    /// Gives the digest what is new in the sink. Returns whether there was anything.
    fn read(&self, reader: &mut Reader) -> bool {
        let Some(sink) = &self.sink else { return false };
        let start = reader.offset;
        while !reader.digest.is_full() {
            let chunk = chunk_at(sink, reader.offset);
            if chunk.is_empty() {
                return reader.offset > start;
            }
            reader.offset += chunk.len() as u64;
            self.show(reader, |digest| digest.add(&chunk));
        }

        // Nothing more is shown, and the disk must not fill up.
        let _ = sink.set_len(0);
        false
    }

    fn show(&self, reader: &mut Reader, take: impl FnOnce(&mut Digest) -> Vec<u8>) {
        let text = take(&mut reader.digest);
        let text = reader.escaper.as_mut().map(|escaper| escaper.escape(&text)).unwrap_or(text);
        let _ = (&self.err).write_all(&text);
    }
}

impl Drop for Diverted {
    fn drop(&mut self) {
        let _ = io::stdout().flush();
        let mut reader = self.0.reader.lock();
        self.0.read(&mut reader);
        self.0.show(&mut reader, Digest::end_message);

        self.0.is_active.store(false, Ordering::Relaxed);
        self.0.point();
    }
}

impl<W: Write> Write for AfterModel<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        active().inspect(|diversion| diversion.catch_up());
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}
