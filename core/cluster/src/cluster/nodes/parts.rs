//! Which effects of a handler have happened when its node crashes?
//!
//! The saves, messages and facts of a handler are its *effects*. They happen in the order issued, and a crash may come
//! between two of them. Messages that are sent after the same save go out on separate connections, so that a crash may
//! leave any subset of them; those to one receiver keep their order. This makes the rule independent of the names of
//! nodes, too. With power failures, a sync counts as a save.
//!
//! A save or a fact is *late* if it follows another effect. A sync is late only if it follows a send or a fact. The
//! record that a call begins is no effect: a node that has acted on a call has been invoked.
//!
//! # Example
//!
//! A handler sends `a`, saves, and sends `b` and `c` to two nodes. The save divides it into two [`Stage`]s.
//!
//! | crashes come before | a crash leaves the old storage, and has sent | it leaves the new storage, and has sent |
//! |---|---|---|
//! | late saves, or saves | `a` | never: the step is then complete |
//! | messages | `a` | `a`; `a` and `b`; `a` and `c` |

use quorate_system::refusal::Refusal;

use super::state::NodeState;
use crate::behaviour::Command;
use crate::cluster::rules::{CrashRules, Points};

/// Limit on the subsets of the messages sent after one save.
const CHOICES_MAX: usize = 1 << 12;

/// A non-empty proper subset of the effects of a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Part {
    /// The node with the saves and syncs of this part.
    pub(super) stored: NodeState,
    pub(super) sent: Vec<u32>,
    /// Those messages together with the ones that the crash has kept from their receivers, up to the next save or fact.
    pub(super) issued: Vec<u32>,
    /// How many facts are recorded.
    pub(super) recorded: usize,
    /// Whether no save is missing.
    pub(super) has_saved_all: bool,
}

/// Messages that are sent after the same save, each with its receiver.
type Sends = [(usize, u32)];

/// A stretch of a handler's commands in which the storage stays the same.
struct Stage {
    /// The node with all saves and syncs before it.
    stored: NodeState,
    /// What the earlier stages have sent.
    sent_earlier: Vec<u32>,
    sends: Vec<(usize, u32)>,
    facts: Vec<Fact>,
    /// How many facts and invocations are recorded at its end, with those of earlier stages.
    recorded: usize,
    /// Whether the save or sync that ends it is late, even without any fact.
    ends_late: bool,
}

/// The place of a fact that is an effect.
struct Fact {
    /// How many messages its stage has sent before it.
    send_count: usize,
    /// How many facts and invocations are recorded before it.
    recorded: usize,
}

/// The commands of a handler, divided at each write.
pub(super) struct Stages(Vec<Stage>);

impl Stages {
    /// `stored` has the storage before the step, and `write` applies a command.
    pub(super) fn new(commands: &[Command], stored: NodeState, write: impl Fn(&mut NodeState, &Command)) -> Self {
        let stage = |stored, sent_earlier, recorded| Stage {
            stored,
            sent_earlier,
            recorded,
            sends: Vec::new(),
            facts: Vec::new(),
            ends_late: false,
        };

        let mut stages = Vec::new();
        let mut current = stage(stored, Vec::new(), 0);
        for command in commands {
            match command {
                Command::Send { to, message } => current.sends.push((*to, *message)),
                Command::Record => {
                    current.facts.push(Fact { send_count: current.sends.len(), recorded: current.recorded });
                }
                _ => {}
            }
            current.recorded += usize::from(matches!(command, Command::Record | Command::Invoke));

            // Saving the stored value again has no effect. Neither has a sync without new writes.
            let mut written = current.stored;
            write(&mut written, command);
            if written != current.stored {
                let sent = [&current.sent_earlier[..], &messages(&current.sends)].concat();
                current.ends_late = !sent.is_empty() || !stages.is_empty() && matches!(command, Command::Save(_));
                let next = stage(written, sent, current.recorded);
                stages.push(std::mem::replace(&mut current, next));
            }
        }
        stages.push(current);
        Self(stages)
    }

    /// Whether a save is late, even without any fact.
    pub(super) fn has_late_save(&self) -> bool {
        self.0.iter().any(|stage| stage.ends_late)
    }

    /// Whether a fact follows another effect, or precedes a save.
    pub(super) fn has_late_fact(&self) -> bool {
        match &self.0[..] {
            [only] => only.facts.len() > 1 || only.facts.first().is_some_and(|fact| fact.send_count > 0),
            all => all.iter().any(|stage| !stage.facts.is_empty()),
        }
    }

    /// Each message, with the node as it is stored when that is sent.
    pub(super) fn sends(&self) -> impl Iterator<Item = (u32, &NodeState)> {
        self.0.iter().flat_map(|stage| stage.sends.iter().map(|(_, message)| (*message, &stage.stored)))
    }

    /// The parts after which a crash may come. The messages to a receiver that `is_certain` are never kept back.
    ///
    /// A stored code finds its step by its rank among those that look the same. So the crashes before a fact are last.
    pub(super) fn parts(&self, rules: CrashRules, is_certain: impl Fn(usize) -> bool) -> Vec<Part> {
        let last = self.0.len() - 1;
        let mut parts = Vec::new();
        let mut add = |ix: usize, sends: &Sends, recorded: usize| {
            let stage = &self.0[ix];
            let subsets =
                if rules.points == Points::Messages { choices(sends, &is_certain) } else { vec![messages(sends)] };

            for subset in subsets {
                // These two are the ordinary crashes before and after the step.
                let is_nothing = ix == 0 && subset.is_empty() && recorded == 0;
                let is_everything = ix == last && subset.len() == stage.sends.len() && recorded == stage.recorded;
                if !is_nothing && !is_everything {
                    let [sent, issued] = [subset, messages(sends)].map(|own| [&stage.sent_earlier[..], &own].concat());
                    parts.push(Part { stored: stage.stored, sent, issued, recorded, has_saved_all: ix == last });
                }
            }
        };

        for (ix, stage) in self.0.iter().enumerate() {
            let follows_fact = self.0[..=ix].iter().any(|stage| !stage.facts.is_empty());
            let is_late = stage.ends_late || rules.separates_facts && follows_fact;
            if rules.points > Points::LateSaves || rules.points == Points::LateSaves && is_late {
                add(ix, &stage.sends, stage.recorded);
            }
        }

        for (ix, stage) in self.0.iter().enumerate().filter(|_| rules.separates_facts) {
            // Before the first effect, a crash is the same as one before the step.
            let is_first = ix == 0 && stage.facts.first().is_some_and(|fact| fact.send_count == 0);
            let is_allowed =
                |fact: &&Fact| !rules.keeps_last_sends || ix < last || fact.send_count == stage.sends.len();
            for fact in stage.facts[usize::from(is_first)..].iter().filter(is_allowed) {
                add(ix, &stage.sends[..fact.send_count], fact.recorded);
            }
        }
        parts
    }
}

fn messages(sends: &Sends) -> Vec<u32> {
    sends.iter().map(|(_, message)| *message).collect()
}

/// All subsets of these messages that are a prefix for each receiver. Raises a [`Refusal`] if there are too many.
fn choices(sends: &Sends, is_certain: impl Fn(usize) -> bool) -> Vec<Vec<u32>> {
    let mut receivers: Vec<usize> = sends.iter().map(|(to, _)| *to).collect();
    receivers.sort_unstable();
    receivers.dedup();

    // A subset is the length of its prefix for each receiver, so all subsets are the product of those ranges.
    let mut subsets: Vec<Vec<usize>> = vec![Vec::new()];
    for receiver in &receivers {
        let sent_count = sends.iter().filter(|(to, _)| to == receiver).count();
        let least = if is_certain(*receiver) { sent_count } else { 0 };
        subsets = subsets
            .iter()
            .flat_map(|lengths| (least..=sent_count).map(move |length| [&lengths[..], &[length]].concat()))
            .collect();

        if subsets.len() > CHOICES_MAX {
            let remedy = "state `within_steps = \"saves\"` for the crashes";
            Refusal::new(format!("a crash could leave over {CHOICES_MAX} sets of the messages of one step: {remedy}"))
                .raise();
        }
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

#[cfg(test)]
mod tests {
    use super::*;

    fn send(to: usize, message: u32) -> Command {
        Command::Send { to, message }
    }

    fn stages(commands: &[Command]) -> Stages {
        Stages::new(commands, NodeState::down(Some(0)), |state, command| {
            if let Command::Save(saved) = command {
                state.storage = Some(*saved);
            }
        })
    }

    fn parts(commands: &[Command], points: Points, separates_facts: bool) -> Vec<Part> {
        let rules = CrashRules { points, separates_facts, ..CrashRules::ATOMIC };
        stages(commands).parts(rules, |_| false)
    }

    /// What is stored and sent at each crash.
    fn crashes(commands: &[Command], points: Points) -> Vec<(Option<u32>, Vec<u32>)> {
        parts(commands, points, false).into_iter().map(|part| (part.stored.storage, part.sent)).collect()
    }

    #[test]
    fn a_crash_before_a_save_leaves_what_was_sent_before() {
        let first_saved = [Command::Save(1), send(1, 7), send(2, 8)];
        assert!(crashes(&first_saved, Points::Saves).is_empty());
        let first_sent = [send(1, 7), send(2, 8), Command::Save(0), Command::Save(1), send(1, 9), Command::Save(2)];
        assert_eq!(crashes(&first_sent, Points::Saves), [(Some(0), vec![7, 8]), (Some(1), vec![7, 8, 9])]);
        assert!(crashes(&first_sent, Points::None).is_empty());
    }

    #[test]
    fn a_save_is_late_after_a_send_or_another_save() {
        let late = |commands: &[Command]| crashes(commands, Points::LateSaves);
        assert!(late(&[Command::Record, Command::Save(1), send(1, 7), Command::Save(1)]).is_empty());
        assert_eq!(late(&[send(1, 7), Command::Save(1)]), [(Some(0), vec![7])]);
        assert_eq!(late(&[Command::Record, Command::Save(1), Command::Save(2)]), [(Some(1), vec![])]);
    }

    #[test]
    fn a_crash_between_messages_leaves_any_of_them_in_the_order_of_each_receiver() {
        let sent = |commands: &[Command]| -> Vec<Vec<u32>> {
            crashes(commands, Points::Messages).into_iter().map(|(_, sent)| sent).collect()
        };
        assert_eq!(sent(&[send(2, 7), send(1, 8), send(2, 9)]), [vec![7], vec![7, 9], vec![8], vec![7, 8]]);
        assert!(sent(&[send(1, 7)]).is_empty());
        assert_eq!(sent(&[Command::Save(1), send(1, 7)]), [vec![]] as [Vec<u32>; 1]);
    }

    #[test]
    fn a_crash_comes_on_both_sides_of_a_fact() {
        let cuts = |commands: &[Command]| {
            let parts = parts(commands, Points::LateSaves, true);
            assert_eq!(stages(commands).has_late_fact(), !parts.is_empty());
            Vec::from_iter(parts.into_iter().map(|part| (part.stored.storage, part.sent, part.recorded)))
        };
        assert_eq!(cuts(&[Command::Record, Command::Save(1)]), [(Some(0), vec![], 1)]);
        assert_eq!(cuts(&[Command::Save(1), Command::Record]), [(Some(1), vec![], 0)]);
        assert_eq!(cuts(&[Command::Record, Command::Record]), [(Some(0), vec![], 1)]);
        assert_eq!(cuts(&[send(1, 7), Command::Record]), [(Some(0), vec![7], 0)]);
        assert!(cuts(&[Command::Record, send(1, 7)]).is_empty());
        assert!(cuts(&[Command::Invoke, Command::Save(1), Command::Invoke]).is_empty());
        assert!(cuts(&[Command::Invoke, Command::Record]).is_empty());
    }
}
