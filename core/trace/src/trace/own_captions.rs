//! What a model says about its own messages, timers and options, such as the label `GET lock`, or that a choice is a fault.

use quorate_system::system::{Action, Caption, Explain, Labelled, Labeller, Meaning, Value};
use rustc_hash::FxHashMap;

use super::Written;

/// The captions by written value, and by the node that handles it. One without a node holds for all others.
#[derive(Default)]
pub(super) struct OwnCaptions(FxHashMap<(Labelled, Option<String>, Value), Caption>);

impl OwnCaptions {
    /// The captions of the values that a system has produced so far.
    pub(super) fn of(system: &dyn Explain) -> Self {
        let mut own = Self::default();
        own.learn(system.report_internals().notes.labeller().as_deref());
        own
    }

    pub(super) fn learn(&mut self, labeller: Option<&dyn Labeller>) {
        let captions = labeller.into_iter().flat_map(Labeller::captions);
        for (what, node, value, caption) in captions.filter(|(.., caption)| *caption != Caption::default()) {
            self.insert(what, node, value.written(), caption);
        }
    }

    pub(super) fn insert(&mut self, what: Labelled, node: Option<String>, written: Value, caption: Caption) {
        self.0.insert((what, node, written), caption);
    }

    /// The caption of a value that `node` handles.
    pub(super) fn get(&self, what: Labelled, node: &str, value: &Value) -> Option<&Caption> {
        [Some(node.to_owned()), None].into_iter().find_map(|node| self.0.get(&(what, node, value.clone())))
    }

    /// The caption of the message, timer or option of an action.
    pub(super) fn of_action(&self, action: &Action) -> Option<&Caption> {
        let (what, (_, node, value)) = subject(action)?;
        self.get(what, node, value)
    }

    /// What a timeout or a choice stands for in the model.
    pub(super) fn meaning(&self, action: &Action) -> Option<Meaning> {
        let is_own_step = matches!(action, Action::Timeout { .. } | Action::Choose { .. } | Action::FailSave { .. });
        self.of_action(action).filter(|_| is_own_step)?.meaning
    }
}

/// The message, timer or choice of an action, after the node that it comes from and the node that handles it.
pub(super) fn subject(action: &Action) -> Option<(Labelled, (&str, &str, &Value))> {
    match action {
        Action::Timeout { node, timer } => Some((Labelled::Timer, (node, node, timer))),
        Action::Choose { node, choice, .. } | Action::FailSave { node, choice } => {
            Some((Labelled::Choice, (node, node, choice)))
        }
        Action::CrashWithin { step, .. } => subject(step),
        _ => Some((Labelled::Message, action.message()?)),
    }
}
