//! The run that explains a log.

use quorate_cluster::cluster::Trigger;
use quorate_system::system::Word;

use crate::logs::model::Model;

/// Steps, and the states after them. These may lack messages that were [swept](super::sweep).
#[derive(Clone, Debug, Default)]
pub(super) struct Run {
    triggers: Vec<Trigger>,
    /// All states, one after the other.
    words: Vec<Word>,
}

impl Run {
    pub(super) fn new<'a>(steps: impl Iterator<Item = (Trigger, &'a [Word])> + Clone) -> Self {
        let words = steps.clone().flat_map(|(_, words)| words).copied().collect();
        Self { triggers: steps.map(|(trigger, _)| trigger).collect(), words }
    }

    /// Takes the steps again with all messages in flight.
    pub(super) fn code(&self, model: &Model, should_continue: &dyn Fn() -> bool) -> Option<String> {
        let mut states = vec![model.start().words];
        for (trigger, expected) in self.triggers.iter().zip(self.words.chunks(states[0].len())) {
            let before = should_continue().then(|| &states[states.len() - 1])?;
            let mut steps = model.steps(before, trigger.node, &|other| other.input == trigger.input);
            steps.retain(|step| {
                step.trigger == *trigger && model.cluster.stepper().are_equal_but_inboxes(&step.after, expected)
            });
            // Losses differ only in the inboxes.
            let step_ix = steps.iter().position(|step| *step.after == *expected).unwrap_or(0);
            let after = steps.swap_remove(step_ix).after;
            if after != *before {
                states.push(after);
            }
        }
        model.code(&states, should_continue)
    }
}
