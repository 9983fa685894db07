//! The running timers that an event sets again. Outside of timed mode no state shows this, but fairness depends on it.

use std::sync::atomic::Ordering;

use super::NodeGraphs;
use super::calls::NodeCall;
use super::event::NodeEvent;
use super::state::{Lists, SetTimer, Timers};
use crate::behaviour::Command;

impl NodeGraphs {
    /// Whether an effect that was computed so far has set a running timer of the node again.
    pub(crate) fn renews_timers(&self, node: usize) -> bool {
        self.nodes[node].renews_timers.load(Ordering::Relaxed)
    }

    pub(super) fn note_renewals(&self, call: &NodeCall, commands: &[Command]) {
        let may_be_first = call.before.timers != Lists::EMPTY && !self.renews_timers(call.node);
        if may_be_first && self.renewed_by(call, commands).next().is_some() {
            self.nodes[call.node].renews_timers.store(true, Ordering::Relaxed);
        }
    }

    /// The timers that an event sets again, besides one that fires. Its effect must have been computed.
    ///
    /// This runs the handler once more, so that checks without fairness store nothing for it.
    pub(crate) fn renewed(&self, node: usize, state: u32, event: NodeEvent) -> &[SetTimer] {
        let before = self.state(node, state);
        if !self.renews_timers(node) || before.timers == Lists::EMPTY || !event.runs_handler() {
            return &[];
        }
        let list = self.nodes[node].renewed.get_or_compute(state, event.code(), || {
            let call = self.call(node, before, event);
            // A node whose handler fails has no timers afterwards.
            let commands = self.guarded(node, || self.handle(&call).commands).unwrap_or_default();
            self.lists.number_timers(&self.renewed_by(&call, &commands).collect::<Timers>())
        });
        self.lists.list_of_timers(list)
    }

    fn renewed_by(&self, call: &NodeCall, commands: &[Command]) -> impl Iterator<Item = SetTimer> {
        let running = (0..).zip(self.lists.timers(&call.before));
        let others = running.filter(|(place, _)| call.event != NodeEvent::Timeout(*place)).map(|(_, set)| *set);
        others.filter(|set| {
            commands.iter().any(|it| matches!(it, Command::SetTimer { timer, .. } if *timer == set.timer))
        })
    }
}
