//! Crashes before the end of a step, where the environment allows them.
//!
//! The saves and the messages of a handler are its *effects*. They happen in the order issued, and a crash may come
//! between two of them. Messages that are sent after the same save go out on separate connections, so that a crash may
//! leave any subset of them; those to one receiver keep their order. This makes the rule independent of the names of
//! nodes, too. With power failures, a sync counts as a save.
//!
//! By default a crash comes only before a *late* save: one that follows a send or another save. A sync is late if it
//! follows a send. The rest of this page is about the other settings, which have further crashes.
//!
//! A crash may also come before the first effect. It differs from a crash before the step only in that the message is
//! gone, as if it had been ignored. So it is a step only where ignored messages are consumed, and the observer sees
//! only the crash.
//!
//! Otherwise the observer sees two steps: the interrupted one and the crash. The node's new state takes effect only when all of
//! its saves are done, because it could not act on that state earlier.
//!
//! A handler that records facts itself, as one in Python does, has recorded all those before its first unfinished save.
//! So a crash after a fact differs from one before the step, even if nothing is saved or sent.
//!
//! # Example
//!
//! A handler sends `a`, saves, and sends `b` and `c` to two nodes. The save divides it into two [`Stage`]s.
//!
//! | crashes come between | a crash leaves the old storage, and has sent | it leaves the new storage, and has sent |
//! |---|---|---|
//! | late saves, or saves | `a` | never: the step is then complete |
//! | messages | `a` | `a`; `a` and `b`; `a` and `c` |
//!
//! The crashes within one step are always listed in the same order, so a *place* in that list identifies one.

use std::sync::atomic::Ordering;

use quorate_system::running;

use super::NodeGraphs;
use super::calls::{Act, CallResult, NodeCall};
use super::event::{Crash, NodeEvent};
use super::state::NodeState;
use crate::behaviour::Command;
use crate::model::WithinSteps;

/// Limit on the subsets of the messages sent after one save.
const CHOICES_MAX: usize = 1 << 12;

/// A crash within a step.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Interruption {
    /// The node when it crashes.
    at_crash: NodeState,
    /// The messages that it has sent, in order.
    sent: Vec<u32>,
    /// How many facts it has recorded.
    recorded: usize,
    /// The crash: it may lose or tear a save.
    end: Crash,
}

/// A non-empty proper subset of the effects of a step.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Part {
    /// The node with the saves and syncs of this part.
    stored: NodeState,
    sent: Vec<u32>,
    /// How many facts are recorded.
    recorded: usize,
    /// Whether no save is missing.
    has_saved_all: bool,
}

/// Messages that are sent after the same save, each with its receiver.
type Sends = Vec<(usize, u32)>;

/// A stretch of a handler's commands in which the storage stays the same.
struct Stage {
    /// The node with all saves and syncs before it.
    stored: NodeState,
    sends: Sends,
    /// How many facts are recorded at its end, with those of earlier stages.
    recorded: usize,
    /// Whether a late save or sync ends it.
    ends_late: bool,
}

/// Divides commands at each write. `stored` has the storage before the step, and `write` applies a command.
fn stages(commands: &[Command], stored: NodeState, write: impl Fn(&mut NodeState, &Command)) -> Vec<Stage> {
    let mut stages = Vec::new();
    let mut current = Stage { stored, sends: Vec::new(), recorded: 0, ends_late: false };
    let mut has_sent = false;
    for command in commands {
        current.recorded += usize::from(*command == Command::Record);
        if let Command::Send { to, message } = command {
            current.sends.push((*to, *message));
            has_sent = true;
        }

        // Saving the stored value again has no effect. Neither has a sync without new writes.
        let mut written = current.stored;
        write(&mut written, command);
        if written != current.stored {
            current.ends_late = has_sent || !stages.is_empty() && matches!(command, Command::Save(_));
            let next = Stage { stored: written, sends: Vec::new(), recorded: current.recorded, ends_late: false };
            stages.push(std::mem::replace(&mut current, next));
        }
    }
    stages.push(current);
    stages
}

/// The parts after which a crash may come: all of some first stages, and some messages of the next. `stored` has the
/// storage before the step, and `write` applies a command.
fn parts(
    commands: &[Command],
    stored: NodeState,
    points: WithinSteps,
    write: impl Fn(&mut NodeState, &Command),
) -> Vec<Part> {
    let stages = stages(commands, stored, write);
    let last = stages.len() - 1;
    let mut parts = Vec::new();
    let mut sent_earlier = Vec::new();

    for (ix, Stage { stored, sends, recorded, ends_late }) in stages.into_iter().enumerate() {
        let subsets = match points {
            WithinSteps::Never => Vec::new(),
            WithinSteps::LateSaves if !ends_late => Vec::new(),
            WithinSteps::LateSaves | WithinSteps::Saves => vec![sends.iter().map(|(_, message)| *message).collect()],
            WithinSteps::Messages => choices(&sends),
        };
        for subset in subsets {
            // These two are the ordinary crashes before and after the step.
            let is_nothing = ix == 0 && subset.is_empty() && recorded == 0;
            let is_everything = ix == last && subset.len() == sends.len();
            if !is_nothing && !is_everything {
                let sent = [&sent_earlier[..], &subset].concat();
                parts.push(Part { stored, sent, recorded, has_saved_all: ix == last });
            }
        }
        sent_earlier.extend(sends.into_iter().map(|(_, message)| message));
    }
    parts
}

/// All subsets of these messages that are a prefix for each receiver.
///
/// # Panics
/// If there are too many.
fn choices(sends: &Sends) -> Vec<Vec<u32>> {
    let mut receivers: Vec<usize> = sends.iter().map(|(to, _)| *to).collect();
    receivers.sort_unstable();
    receivers.dedup();

    // A subset is the length of its prefix for each receiver, so all subsets are the product of those ranges.
    let mut subsets: Vec<Vec<usize>> = vec![Vec::new()];
    for receiver in &receivers {
        let sent_count = sends.iter().filter(|(to, _)| to == receiver).count();
        subsets = subsets
            .iter()
            .flat_map(|lengths| (0..=sent_count).map(move |length| [&lengths[..], &[length]].concat()))
            .collect();
        assert!(subsets.len() <= CHOICES_MAX, "crashes within a step support at most 12 receivers");
    }
    subsets.into_iter().map(|lengths| prefixes(sends, &receivers, lengths)).collect()
}

/// The first messages to each receiver, in the order of sending. `lengths` is indexed like the sorted `receivers`.
fn prefixes(sends: &Sends, receivers: &[usize], mut lengths: Vec<usize>) -> Vec<u32> {
    let mut sent = Vec::new();
    for (to, message) in sends {
        let left = &mut lengths[receivers.binary_search(to).expect("it is a receiver")];
        if *left > 0 {
            *left -= 1;
            sent.push(*message);
        }
    }
    sent
}

impl NodeGraphs {
    /// Notes if the commands of a call have a late save that a crash could precede in another system. `stored` has the
    /// storage before them.
    #[inline]
    pub(super) fn note_late_save(&self, call: &NodeCall, commands: &[Command], stored: NodeState) {
        if commands.len() < 2 {
            return;
        }

        // All nodes have started in the initial state, so no system has a crash within the first start.
        let is_start = call.event == NodeEvent::Start;
        let may_crash_within =
            self.rules.targets().crashing[call.node] && self.rules.within_steps() != WithinSteps::Never;
        if !(self.rules.withholds_interruptions(call.node) || is_start && may_crash_within) {
            return;
        }

        // Most handlers have no write after their first command, and that test is cheaper than the stages.
        let may_be_late = commands[1..].iter().any(|command| matches!(command, Command::Save(_) | Command::Sync(_)));
        let write = |state: &mut NodeState, command: &Command| self.write(call.node, state, command);
        if !may_be_late || !stages(commands, stored, write).iter().any(|stage| stage.ends_late) {
            return;
        }

        if is_start {
            self.late_start.get_or_init(|| call.node);
        } else {
            self.has_late_save.store(true, Ordering::Relaxed);
        }
    }

    /// The name of a node that may crash, and whose first start has a late save.
    pub(crate) fn late_start(&self) -> Option<&str> {
        self.late_start.get().map(|node| self.name(*node))
    }

    /// Whether a handler has had a late save, and this system has no crash before it.
    pub(crate) fn has_uninterrupted_save(&self) -> bool {
        // A checkpoint repeats only some of the calls of a node whose steps are not cached.
        let may_have_missed = |node| self.rules.withholds_interruptions(node) && self.has_unrepeated_calls(node);
        self.has_late_save.load(Ordering::Relaxed) || (0..self.nodes.len()).any(may_have_missed)
    }

    /// The ways to crash within a step: after each part of it, each crash that is possible with the saves of that part.
    fn interruptions(&self, call: &NodeCall) -> Vec<Interruption> {
        let points = self.rules.within_steps();
        // No command has been applied, so `after` still has the old storage.
        let Act { after, commands } = self.handle(call);
        let parts = parts(&commands, after, points, |state, command| self.write(call.node, state, command));

        let mut interruptions = Vec::new();
        for Part { stored, sent, recorded, has_saved_all } in parts {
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
                    interruptions.push(Interruption { at_crash, sent: sent.clone(), recorded, end });
                }
            }
        }
        interruptions
    }

    /// The result of one crash within a step. The notices of the crash follow what the node has sent.
    fn interrupt(&self, call: &NodeCall, interruption: Interruption) -> CallResult {
        let Interruption { at_crash, mut sent, recorded, end } = interruption;
        sent.extend(self.crash_notices(call.node).map(|(_, message)| message));
        let after = self.crashed(call.node, &at_crash, end.event());
        let outcome = CallResult { after, sent, facts: None, at_crash: Some(at_crash.view()) };
        let facts = self.behaviour.observe_interrupted(&self.step_views(call, &outcome), recorded);
        CallResult { facts, ..outcome }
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
        if self.rules.within_steps() == WithinSteps::LateSaves {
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
        let counts_sends = self.rules.within_steps() == WithinSteps::Messages;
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

    fn compute_crashes_within(&self, node: usize, state: u32, event: NodeEvent) -> Vec<Crash> {
        let call = self.call(node, self.state(node, state), event);
        let _running = running::enter(self.running_key, node, event.handler());
        // A panic is reported when the handler runs for the whole step.
        let interruptions = running::caught(|| self.interruptions(&call)).unwrap_or_default();
        interruptions.into_iter().map(|one| one.end).collect()
    }

    /// The event of the crash at this place among those within the step that `begun` begins.
    pub(crate) fn crash_at(&self, node: usize, begun: NodeEvent, place: u32) -> NodeEvent {
        NodeEvent::Interrupted(self.nodes[node].interrupted.intern((place, begun.code())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn send(to: usize, message: u32) -> Command {
        Command::Send { to, message }
    }

    /// What is stored and sent at each crash.
    fn crashes(commands: &[Command], points: WithinSteps) -> Vec<(Option<u32>, Vec<u32>)> {
        let write = |state: &mut NodeState, command: &Command| {
            if let Command::Save(saved) = command {
                state.storage = Some(*saved);
            }
        };
        let parts = parts(commands, NodeState::down(Some(0)), points, write);
        parts.into_iter().map(|part| (part.stored.storage, part.sent)).collect()
    }

    #[test]
    fn a_crash_before_a_save_leaves_what_was_sent_before() {
        let first_saved = [Command::Save(1), send(1, 7), send(2, 8)];
        assert!(crashes(&first_saved, WithinSteps::Saves).is_empty());
        let first_sent = [send(1, 7), send(2, 8), Command::Save(0), Command::Save(1), send(1, 9), Command::Save(2)];
        assert_eq!(crashes(&first_sent, WithinSteps::Saves), [(Some(0), vec![7, 8]), (Some(1), vec![7, 8, 9])]);
        assert!(crashes(&first_sent, WithinSteps::Never).is_empty());
    }

    #[test]
    fn a_save_is_late_after_a_send_or_another_save() {
        let late = |commands: &[Command]| crashes(commands, WithinSteps::LateSaves);
        assert!(late(&[Command::Record, Command::Save(1), send(1, 7), Command::Save(1)]).is_empty());
        assert_eq!(late(&[send(1, 7), Command::Save(1)]), [(Some(0), vec![7])]);
        assert_eq!(late(&[Command::Record, Command::Save(1), Command::Save(2)]), [(Some(1), vec![])]);
    }

    #[test]
    fn a_crash_between_messages_leaves_any_of_them_in_the_order_of_each_receiver() {
        let sent = |commands: &[Command]| -> Vec<Vec<u32>> {
            crashes(commands, WithinSteps::Messages).into_iter().map(|(_, sent)| sent).collect()
        };
        assert_eq!(sent(&[send(2, 7), send(1, 8), send(2, 9)]), [vec![7], vec![7, 9], vec![8], vec![7, 8]]);
        assert!(sent(&[send(1, 7)]).is_empty());
        assert_eq!(sent(&[Command::Save(1), send(1, 7)]), [vec![]] as [Vec<u32>; 1]);
    }
}
