//! Crashes before the end of a step, where the environment allows them.
//!
//! Such a crash leaves a [part](super::parts) of the handler's effects. The observer sees two steps: the interrupted one and
//! the crash. The node's new state takes effect only when all of its saves are done, because it could not act on that
//! state earlier.
//!
//! A crash may also come before the first effect. It differs from a crash before the step only in that the message is
//! gone, as if it had been ignored. So it is a step only where ignored messages are consumed, and the observer sees
//! only the crash.
//!
//! The crashes within one step are always listed in the same order, so a *place* in that list identifies one.

use quorate_system::running;
use quorate_system::system::StepKind;

use super::calls::{Act, CallResult, NodeCall};
use super::event::{Crash, NodeEvent};
use super::parts::{Part, Stages};
use super::state::NodeState;
use super::{NodeGraphs, Starts};
use crate::behaviour::Command;
use crate::cluster::rules::Points;
use crate::model::WithinSteps;

/// A crash within a step.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Interruption {
    /// The node when it crashes.
    at_crash: NodeState,
    /// The messages that it has sent, in order.
    sent: Vec<u32>,
    /// The messages that the observer sees.
    observed: Vec<u32>,
    /// How many facts it has recorded.
    recorded: usize,
    /// The crash: it may lose or tear a save.
    end: Crash,
}

impl NodeGraphs {
    /// The commands of a node's handler, divided at each write. `stored` has the storage before them.
    pub(super) fn stages(&self, node: usize, commands: &[Command], stored: NodeState) -> Stages {
        Stages::new(commands, stored, |state, command| self.write(node, state, command))
    }

    /// The ways to crash within a step: after each part of it, each crash that is possible with the saves of that part.
    fn interruptions(&self, call: &NodeCall) -> Vec<Interruption> {
        let rules = if call.event == NodeEvent::Start { Starts(self).crash_rules() } else { self.rules.crashes() };

        // Unless the check asks for these crashes, a message that is kept back counts as sent and lost. So no observer can
        // tell it from a delayed one. On a connection, the notice of the crash loses it anyway.
        let is_like_loss = self.rules.environment().crashes.within_steps == WithinSteps::Unstated;
        let is_certain =
            |to: usize| is_like_loss && (to >= self.nodes.len() || self.channels.are_connected(call.node, to));

        // No command has been applied, so `after` still has the old storage.
        let Act { after, commands } = self.handle(call);
        let parts = self.stages(call.node, &commands, after).parts(rules, is_certain);

        let mut interruptions = Vec::new();
        for Part { stored, sent, issued, recorded, has_saved_all } in parts {
            let observed = if is_like_loss { issued } else { sent.clone() };

            // The observer sees the old state until all is saved. A node that restarts has none.
            let life = if has_saved_all || !call.before.is_up() { after.life } else { call.before.life };
            let mut at_crash = NodeState { life, ..stored };
            self.note_save(call, &mut at_crash);

            for end in self.crashes(call.node, &at_crash) {
                let down = self.crashed(call.node, &at_crash, end.event());
                let has_other_unsynced =
                    down.unsynced != call.before.unsynced && !self.lists.unsynced(&down).is_empty();
                // A crash before the step would do the same.
                let is_nothing = sent.is_empty() && down.storage == call.before.storage && !has_other_unsynced;
                if !is_nothing || recorded > 0 {
                    interruptions.push(Interruption {
                        at_crash,
                        sent: sent.clone(),
                        observed: observed.clone(),
                        recorded,
                        end,
                    });
                }
            }
        }
        interruptions
    }

    /// The result of one crash within a step. The notices of the crash follow what the node has sent.
    fn interrupt(&self, call: &NodeCall, interruption: Interruption) -> CallResult {
        let Interruption { at_crash, mut sent, mut observed, recorded, end } = interruption;
        for (_, notice) in self.crash_notices(call.node) {
            sent.push(notice);
            observed.push(notice);
        }

        let has_only_started = call.event == NodeEvent::Start && self.rules.crashes().loses_first_sends;
        let after = self.crashed(call.node, &NodeState { has_only_started, ..at_crash }, end.event());
        let seen = CallResult { after, sent: observed, facts: None, at_crash: Some(at_crash.view()) };
        let facts = self.behaviour.observe_interrupted(&self.step_views(call, &seen), recorded);
        CallResult { sent, facts, ..seen }
    }

    /// The outcome of each possible crash within a step.
    pub(crate) fn interrupted(&self, call: &NodeCall) -> Vec<CallResult> {
        if !self.rules.may_interrupt(call.node) {
            return Vec::new();
        }
        self.interruptions(call).into_iter().map(|one| self.interrupt(call, one)).collect()
    }

    /// The outcome of one crash within a step.
    ///
    /// # Errors
    /// If the handler behaves differently than before.
    pub(super) fn interrupted_at(&self, call: &NodeCall, place: u32) -> Result<CallResult, String> {
        let one = self.interruptions(call).into_iter().nth(place as usize);
        let one = one.ok_or("gave two results for one event: the second has other saves or messages")?;
        Ok(self.interrupt(call, one))
    }

    /// Whether a crash may come before the first effect of the step that an event of `node` begins.
    pub(crate) fn is_interruptible(&self, node: usize, state: u32, event: NodeEvent) -> bool {
        // Without such a setting, `in_flight` alone says whether a crash loses a message.
        let is_stated =
            matches!(self.rules.environment().crashes.within_steps, WithinSteps::Saves | WithinSteps::Messages);
        if !is_stated {
            return false;
        }

        let graph = &self.nodes[node];
        let has_effect = graph.interruptible.get_or_compute(state, event.code(), || {
            let _running = running::enter(self.running_key, node, event.handler());
            // A panic is reported when the handler runs for the whole step.
            u32::from(
                running::caught(|| self.has_effect(&self.call(node, graph.states.get(state), event)))
                    .unwrap_or_default(),
            )
        });
        has_effect != 0
    }

    /// Whether a handler does something that a crash can precede: a write that changes the disk, or a send if crashes
    /// come between messages. Only the first such write matters, so each is tried on the old disk.
    fn has_effect(&self, call: &NodeCall) -> bool {
        let Act { after, commands } = self.handle(call);
        let counts_sends = self.rules.crashes().points == Points::Messages;
        commands.iter().any(|command| {
            let mut written = after;
            self.write(call.node, &mut written, command);
            written != after || (counts_sends && matches!(command, Command::Send { .. }))
        })
    }

    /// The crashes that may come within the step that an event of `node` begins. They are cached if the node's steps
    /// are.
    pub(crate) fn crashes_within(&self, node: usize, state: u32, event: NodeEvent) -> Vec<Crash> {
        if !self.is_cached(node) {
            return self.compute_crashes_within(node, state, event);
        }

        let graph = &self.nodes[node];
        let number = graph.crashes_within.get_or_compute(state, event.code(), || {
            graph.crashes.intern(self.compute_crashes_within(node, state, event).into())
        });
        graph.crashes.get(number).to_vec()
    }

    pub(super) fn compute_crashes_within(&self, node: usize, state: u32, event: NodeEvent) -> Vec<Crash> {
        let call = self.call(node, self.state(node, state), event);
        let _running = running::enter(self.running_key, node, event.handler());
        match running::attempt(|| self.interruptions(&call)) {
            Ok(interruptions) => interruptions.into_iter().map(|one| one.end).collect(),
            // One crash stands for all, and its step fails with the limit of the tool.
            Err(breakdown) if breakdown.refusal().is_some() => vec![Crash { kind: StepKind::Crash, number: 0 }],
            // A panic is reported when the handler runs for the whole step.
            Err(_) => Vec::new(),
        }
    }

    /// The event of the crash at this place among those within the step that `begun` begins.
    pub(crate) fn crash_at(&self, node: usize, begun: NodeEvent, place: u32) -> NodeEvent {
        NodeEvent::Interrupted(self.nodes[node].interrupted.intern((place, begun.code())))
    }
}
