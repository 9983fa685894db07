//! Keeps what a child prints from becoming a command in the log of GitHub Actions.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::process::Command;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use crate::text::log_commands::Escaper;

/// A longer line of a child is broken.
const LINE_BYTES_MAX: u64 = 64 << 10;
/// How long the last lines of a child may take. A descendant can keep its stream open.
const DRAIN_TIME_MAX: Duration = Duration::from_millis(200);

/// Copies the standard error of a child to that of this process, escaped. Dropping it waits for the last lines.
pub(super) struct Relay {
    ended: Receiver<()>,
}

impl Relay {
    /// `None` outside GitHub Actions, where the child shares the stream.
    #[cfg_attr(not(unix), expect(dead_code, reason = "only Unix runs models in a child process"))]
    pub(super) fn for_errors_of(command: &mut Command) -> io::Result<Option<Self>> {
        if std::env::var_os("GITHUB_ACTIONS").is_none_or(|value| value != "true") {
            return Ok(None);
        }
        let (reader, writer) = io::pipe()?;
        command.stderr(writer);

        let (sender, ended) = channel();
        std::thread::Builder::new().spawn(move || {
            copy_lines(BufReader::new(reader));
            drop(sender);
        })?;
        Ok(Some(Self { ended }))
    }
}

/// Writes only whole lines, so that the pieces of two children cannot form a command.
fn copy_lines(mut from: impl BufRead) {
    let mut line = Vec::new();
    while let Ok(1..) = from.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line) {
        if !line.ends_with(b"\n") {
            line.push(b'\n');
        }
        let _ = io::stderr().write_all(&Escaper::default().escape(&line));
        line.clear();
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        let _ = self.ended.recv_timeout(DRAIN_TIME_MAX);
    }
}
