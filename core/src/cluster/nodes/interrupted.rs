//! Crashes before the end of a step, where the environment allows them.
//!
//! The saves and the messages of a handler are its *effects*. They happen in the order issued, and a crash may come
//! between two of them. Messages that are sent after the same save go out on separate connections, so that a crash may
//! leave any subset of them; those to one receiver keep their order. This makes the rule independent of the names of
//! nodes, too. With power failures, a sync counts as a save.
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

use super::NodeGraphs;
use super::calls::{Act, CallResult, NodeCall};
use super::event::{Crash, NodeEvent};
use super::state::NodeState;
use crate::behaviour::Command;
use crate::model::WithinSteps;
use crate::running;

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

/// The parts after which a crash may come. `stored` has the storage before the step, and `write` applies a command.
fn parts(
    commands: &[Command],
    stored: NodeState,
    points: WithinSteps,
    write: impl Fn(&mut NodeState, &Command),
) -> Vec<Part> {
    let mut runs: Vec<(NodeState, Sends, usize)> = vec![(stored, Vec::new(), 0)];
    for command in commands {
        let (stored, sends, recorded) = runs.last_mut().expect("there is one from the start");
        *recorded += usize::from(*command == Command::Record);
        if let Command::Send { to, message } = command {
            sends.push((*to, *message));
        }
        let (mut written, recorded) = (*stored, *recorded);
        write(&mut written, command);
        // Saving the stored value again has no effect. Neither has a sync without new writes.
        if written != *stored {
            runs.push((written, Vec::new(), recorded));
        }
    }
    let last = runs.len() - 1;
    let (mut parts, mut sent) = (Vec::new(), Vec::new());
    for (ix, (stored, sends, recorded)) in runs.into_iter().enumerate() {
        let chosen = match points {
            WithinSteps::Never => Vec::new(),
            WithinSteps::Saves => vec![sends.iter().map(|(_, message)| *message).collect()],
            WithinSteps::Messages => choices(&sends),
        };
        for chosen in chosen {
            let is_nothing = ix == 0 && chosen.is_empty() && recorded == 0;
            let is_everything = ix == last && chosen.len() == sends.len();
            if !is_nothing && !is_everything {
                parts.push(Part { stored, sent: [&sent[..], &chosen].concat(), recorded, has_saved_all: ix == last });
            }
        }
        sent.extend(sends.into_iter().map(|(_, message)| message));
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
    let count_to = |receiver: usize| sends.iter().filter(|(to, _)| *to == receiver).count();
    // By receiver: how many messages reach it.
    let mut counts: Vec<Vec<usize>> = vec![Vec::new()];
    for receiver in &receivers {
        let more = |counts: &Vec<usize>| {
            (0..=count_to(*receiver)).map(|count| [&counts[..], &[count]].concat()).collect::<Vec<_>>()
        };
        counts = counts.iter().flat_map(more).collect();
        assert!(counts.len() <= CHOICES_MAX, "crashes within a step support at most 12 receivers");
    }
    let chosen = |mut left: Vec<usize>| {
        let mut is_sent = |to: usize| {
            let left = &mut left[receivers.binary_search(&to).expect("it is a receiver")];
            let is_sent = *left > 0;
            *left -= usize::from(is_sent);
            is_sent
        };
        sends.iter().filter(|(to, _)| is_sent(*to)).map(|(_, message)| *message).collect()
    };
    counts.into_iter().map(chosen).collect()
}

impl NodeGraphs {
    /// The ways to crash within a step.
    fn interruptions(&self, call: &NodeCall) -> Vec<Interruption> {
        let points = self.rules.within_steps();
        let Act { after, commands } = self.handle(call);
        let mut interruptions = Vec::new();
        let write = |state: &mut NodeState, command: &Command| self.write(call.node, state, command);
        for Part { stored, sent, recorded, has_saved_all } in parts(&commands, after, points, write) {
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
        let graph = &self.nodes[node];
        let has_effect = || {
            let Act { after, commands } = self.handle(&self.call(node, graph.states.get(state), event));
            commands.iter().any(|command| {
                let mut written = after;
                self.write(node, &mut written, command);
                let sends = matches!(command, Command::Send { .. });
                written != after || sends && self.rules.within_steps() == WithinSteps::Messages
            })
        };
        let compute = || {
            let _running = running::enter(self.running_key, node, event.handler());
            u32::from(running::caught(has_effect).unwrap_or_default())
        };
        graph.interruptible.get_or_compute(state, event.code(), compute) != 0
    }

    /// The crashes that may come within the step that an event of `node` begins.
    pub(crate) fn crashes_within(&self, node: usize, state: u32, event: NodeEvent) -> Vec<Crash> {
        let graph = &self.nodes[node];
        let compute = || {
            let call = self.call(node, graph.states.get(state), event);
            let _running = running::enter(self.running_key, node, event.handler());
            // A panic is reported when the handler runs for the whole step.
            let interruptions = running::caught(|| self.interruptions(&call)).unwrap_or_default();
            interruptions.into_iter().map(|one| one.end).collect::<Vec<_>>()
        };
        if !self.is_cached(node) {
            return compute();
        }
        let number =
            graph.crashes_within.get_or_compute(state, event.code(), || graph.crashes.intern(compute().into()));
        graph.crashes.get(number).to_vec()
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
    fn a_crash_between_messages_leaves_any_of_them_in_the_order_of_each_receiver() {
        let sent = |commands: &[Command]| -> Vec<Vec<u32>> {
            crashes(commands, WithinSteps::Messages).into_iter().map(|(_, sent)| sent).collect()
        };
        assert_eq!(sent(&[send(2, 7), send(1, 8), send(2, 9)]), [vec![7], vec![7, 9], vec![8], vec![7, 8]]);
        assert!(sent(&[send(1, 7)]).is_empty());
        assert_eq!(sent(&[Command::Save(1), send(1, 7)]), [vec![]] as [Vec<u32>; 1]);
    }
}
