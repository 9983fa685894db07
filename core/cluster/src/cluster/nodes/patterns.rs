//! What do the handlers do that a crash or a missing connection could change?
//!
//! A system may [withhold](crate::cluster::withheld) steps. Whether that matters depends on the code: a node that never
//! sends after a save loses nothing in a crash between the two. So each call notes the *patterns* among its commands.

use std::sync::atomic::{AtomicU32, Ordering};

use super::channels::Channels;
use super::parts::Stages;
use crate::behaviour::Command;

/// Something that a handler has done. The messages are those between nodes without a connection.
#[derive(Clone, Copy)]
pub(crate) enum Pattern {
    /// A node that may crash has saved after a send or a save.
    LateSave = 1,
    /// It has recorded a fact after another effect, or before a save.
    LateFact = 2,
    /// It has sent a message in its first start.
    FirstSend = 4,
    /// It has sent a message in a later step.
    SendFromCrashing = 8,
    /// It has been sent a message.
    SendToCrashing = 16,
    /// Any node has sent a message.
    Send = 32,
}

/// The node whose handler has run, among the others.
#[derive(Clone, Copy)]
pub(super) struct Caller<'a> {
    pub(super) node: usize,
    /// Whether the handler is its first start.
    pub(super) is_starting: bool,
    /// By node: whether it may crash.
    pub(super) crashing: &'a [bool],
    pub(super) channels: &'a Channels,
}

/// The patterns that calls have had so far.
#[derive(Default)]
pub(super) struct Patterns(AtomicU32);

impl Patterns {
    pub(super) fn has(&self, pattern: Pattern) -> bool {
        self.0.load(Ordering::Relaxed) & pattern as u32 != 0
    }

    /// Notes the patterns among the commands of a call. `stages` divides them at each write.
    pub(super) fn note_call(&self, caller: Caller<'_>, commands: &[Command], stages: impl FnOnce() -> Stages) {
        self.note_sends(caller, commands);

        // Most handlers have no write or fact after their first command, and that test is cheaper than the stages.
        let is_lasting = |command: &Command| matches!(command, Command::Save(_) | Command::Sync(_) | Command::Record);
        if caller.is_starting || !caller.crashing[caller.node] || !commands.iter().skip(1).any(is_lasting) {
            return;
        }

        let stages = stages();
        if stages.has_late_save() {
            self.note(Pattern::LateSave);
        }
        if stages.has_late_fact() {
            self.note(Pattern::LateFact);
        }
    }

    fn note_sends(&self, Caller { node, is_starting, crashing, channels }: Caller<'_>, commands: &[Command]) {
        for command in commands {
            let Command::Send { to, .. } = *command else { continue };
            if to >= crashing.len() || channels.are_connected(node, to) {
                continue;
            }

            self.note(Pattern::Send);
            if crashing[to] {
                self.note(Pattern::SendToCrashing);
            }
            if crashing[node] {
                self.note(if is_starting { Pattern::FirstSend } else { Pattern::SendFromCrashing });
            }
        }
    }

    fn note(&self, pattern: Pattern) {
        // Reading first keeps the threads from writing to one cache line.
        if !self.has(pattern) {
            self.0.fetch_or(pattern as u32, Ordering::Relaxed);
        }
    }
}
