//! What do the handlers do that a crash or a missing connection could change?
//!
//! A system may [withhold](crate::cluster::withheld) steps. Whether that matters depends on the code: a node that never
//! sends after a save loses nothing in a crash between the two. So each call notes the *patterns* among its commands.

use std::sync::atomic::{AtomicU32, Ordering};

use super::NodeGraphs;
use super::calls::NodeCall;
use super::event::NodeEvent;
use super::state::NodeState;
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

/// The patterns that calls have had so far.
#[derive(Default)]
pub(super) struct Patterns(AtomicU32);

impl Patterns {
    pub(super) fn has(&self, pattern: Pattern) -> bool {
        self.0.load(Ordering::Relaxed) & pattern as u32 != 0
    }

    /// Notes the patterns of a call. `stored` has the storage before its commands.
    #[inline]
    pub(super) fn note_call(&self, graphs: &NodeGraphs, call: &NodeCall, commands: &[Command], stored: NodeState) {
        let environment = graphs.rules.environment();
        if environment.crashes.total.allows_any() || environment.orders_only_connections {
            self.note_sends(graphs, call, commands);
            self.note_late_effects(graphs, call, commands, stored);
        }
    }

    fn note_sends(&self, graphs: &NodeGraphs, call: &NodeCall, commands: &[Command]) {
        let crashing = &graphs.rules.targets().crashing;
        for command in commands {
            let Command::Send { to, .. } = *command else { continue };
            if to >= graphs.nodes.len() || graphs.channels.are_connected(call.node, to) {
                continue;
            }

            self.note(Pattern::Send);
            if crashing[to] {
                self.note(Pattern::SendToCrashing);
            }
            if crashing[call.node] {
                self.note(if call.event == NodeEvent::Start { Pattern::FirstSend } else { Pattern::SendFromCrashing });
            }
        }
    }

    fn note_late_effects(&self, graphs: &NodeGraphs, call: &NodeCall, commands: &[Command], stored: NodeState) {
        // Most handlers have no write or fact after their first command, and that test is cheaper than the stages.
        let is_lasting = |command: &Command| matches!(command, Command::Save(_) | Command::Sync(_) | Command::Record);
        let may_be_late = graphs.rules.targets().crashing[call.node] && commands.iter().skip(1).any(is_lasting);
        if !may_be_late || call.event == NodeEvent::Start {
            return;
        }

        let stages = graphs.stages(call.node, commands, stored);
        if stages.has_late_save() {
            self.note(Pattern::LateSave);
        }
        if stages.has_late_fact() {
            self.note(Pattern::LateFact);
        }
    }

    fn note(&self, pattern: Pattern) {
        // Reading first keeps the threads from writing to one cache line.
        if !self.has(pattern) {
            self.0.fetch_or(pattern as u32, Ordering::Relaxed);
        }
    }
}
