//! What a model says about its messages, timers and options, and actions in those words.

use rustc_hash::FxHashMap;

use super::abbreviation::{Abbreviations, Use};
use crate::system::{Action, Caption, InFlight, Labelled, Labeller, Snapshot, StepKind, Value};
use crate::trace::{Part, Step, Written};

/// The model's captions, and abbreviations for the values that have no label.
#[derive(Default)]
pub(super) struct Captions {
    /// By written value, and by the node that handles it. One without a node holds for all others.
    own: FxHashMap<(Labelled, Option<String>, Value), Caption>,
    abbreviations: Abbreviations,
}

impl Captions {
    pub(super) fn learn(&mut self, labeller: Option<&dyn Labeller>) {
        let captions = labeller.into_iter().flat_map(Labeller::captions);
        let captions = captions.filter(|(.., caption)| *caption != Caption::default());
        self.own.extend(captions.map(|(what, node, value, caption)| ((what, node, value.written()), caption)));
    }

    /// Leaves out of other values what is constant in this run.
    pub(super) fn abbreviate_for(&mut self, start: &Snapshot, steps: &[Step]) {
        let sent = start.network.iter().chain(steps.iter().flat_map(|step| &step.sent));
        let sent = sent.map(|InFlight { from, to, message }| (from.as_str(), to.as_str(), message));
        let uses: Vec<_> = sent.chain(steps.iter().filter_map(|step| Some(subject(&step.action)?.1))).collect();
        self.abbreviations = Abbreviations::of(&uses);
    }

    fn get(&self, what: Labelled, node: &str, value: &Value) -> Option<&Caption> {
        [Some(node.to_owned()), None].into_iter().find_map(|node| self.own.get(&(what, node, value.clone())))
    }

    /// The caption of the message, timer or option of an action.
    pub(super) fn of_action(&self, action: &Action) -> Option<&Caption> {
        let (what, (_, node, value)) = subject(action)?;
        self.get(what, node, value)
    }

    /// The label of a value that `node` handles.
    pub(super) fn label(&self, what: Labelled, node: &str, value: &Value) -> String {
        match self.get(what, node, value).and_then(|caption| caption.label.clone()) {
            Some(label) => label,
            None if what == Labelled::Timer && *value == Value::None => "timer".to_owned(),
            None => self.abbreviations.text(value),
        }
    }

    /// Replaces a value by its label.
    fn name(&self, what: Labelled, node: &str, value: &mut Value) {
        *value = Value::Name(self.label(what, node, value));
    }

    /// A state with labels for its messages, timers and options.
    pub(super) fn snapshot(&self, state: &Snapshot) -> Snapshot {
        let mut state = state.clone();
        state.network.iter_mut().for_each(|one| self.name(Labelled::Message, &one.to, &mut one.message));
        for node in &mut state.nodes {
            node.timers.iter_mut().for_each(|timer| self.name(Labelled::Timer, &node.name, timer));
            let options = node.choices.iter_mut().flat_map(|(_, options)| options);
            options.for_each(|option| self.name(Labelled::Choice, &node.name, option));
        }
        state
    }

    /// A step with labels in its effects. The changes of its choices are left out: they are about parts of options.
    pub(super) fn effects(&self, step: &Step) -> Step {
        let mut step = step.clone();
        step.changes.retain(|change| change.part != Part::Choices);
        for change in step.changes.iter_mut().filter(|change| change.part == Part::Timers) {
            let node = change.node.as_deref().unwrap_or_default();
            change.before.iter_mut().chain(&mut change.after).for_each(|timer| self.name(Labelled::Timer, node, timer));
        }
        for one in step.sent.iter_mut().chain(&mut step.lost) {
            self.name(Labelled::Message, &one.to, &mut one.message);
        }
        step
    }

    /// See [`Labels::action`](super::Labels::action).
    pub(super) fn action(&self, action: &Action) -> Action {
        let caption = self.of_action(action).cloned().unwrap_or_default();
        let mut labelled = action.clone();
        match &mut labelled {
            Action::Deliver { to, message, .. }
            | Action::Drop { to, message, .. }
            | Action::Duplicate { to, message, .. } => {
                self.name(Labelled::Message, to, message);
            }
            Action::Corrupt { to, message, arrives, .. } => {
                [message, arrives].into_iter().for_each(|message| self.name(Labelled::Message, to, message));
            }
            Action::Timeout { node, timer } => self.name(Labelled::Timer, node, timer),
            Action::Choose { node, key, choice } => {
                if caption.label.is_some() && StepKind::of(action) != StepKind::FailSave {
                    key.clear();
                }
                self.name(Labelled::Choice, node, choice);
            }
            Action::CrashWithin { step, sent, .. } => {
                **step = self.action(step);
                sent.iter_mut().for_each(|one| self.name(Labelled::Message, &one.to, &mut one.message));
            }
            _ => {}
        }
        if let Some(actor) = caption.actor
            && let Action::Timeout { node, timer: label } | Action::Choose { node, choice: label, .. } = &mut labelled
        {
            match caption.target {
                Some(to) => return Action::Deliver { from: actor, to, message: label.clone() },
                None => *node = actor,
            }
        }
        labelled
    }
}

/// The message, timer or choice of an action.
fn subject(action: &Action) -> Option<(Labelled, Use<'_>)> {
    match action {
        Action::Timeout { node, timer } => Some((Labelled::Timer, (node, node, timer))),
        Action::Choose { node, choice, .. } => Some((Labelled::Choice, (node, node, choice))),
        Action::CrashWithin { step, .. } => subject(step),
        _ => Some((Labelled::Message, action.message()?)),
    }
}
