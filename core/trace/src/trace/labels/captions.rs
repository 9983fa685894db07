//! What a model says about its messages, timers and options, and actions in those words.

use indexmap::IndexMap;
use quorate_system::system::{Action, Caption, InFlight, Labelled, Labeller, Snapshot, Value};
use rustc_hash::FxHashMap;

use super::abbreviation::Abbreviations;
use super::namesakes::distinctions;
use crate::trace::own_captions::{OwnCaptions, subject};
use crate::trace::{Part, Step};

/// The model's captions, and abbreviations for the values that have no label.
#[derive(Default)]
pub(super) struct Captions {
    own: OwnCaptions,
    abbreviations: Abbreviations,
    /// By label and message, if another message of the run has that label too: what distinguishes them.
    distinctions: FxHashMap<(String, Value), String>,
}

impl Captions {
    pub(super) fn learn(&mut self, labeller: Option<&dyn Labeller>) {
        self.own.learn(labeller);
    }

    /// Leaves out of other values what is constant in this run.
    pub(super) fn abbreviate_for(&mut self, start: &Snapshot, steps: &[Step]) {
        let sent = start.network.iter().chain(steps.iter().flat_map(|step| &step.sent));
        let sent = sent.map(|InFlight { from, to, message }| (from.as_str(), to.as_str(), message));
        let uses: Vec<_> = sent.chain(steps.iter().filter_map(|step| Some(subject(&step.action)?.1))).collect();
        self.abbreviations = Abbreviations::of(uses.into_iter().map(|(.., value)| value));
    }

    /// Gives different labels to the different messages of a run. `has_internals` is whether their values belong to a
    /// library.
    pub(super) fn distinguish(&mut self, start: &Snapshot, steps: &[Step], has_internals: bool) {
        // By label, and then by content.
        let mut groups: IndexMap<String, IndexMap<Value, Vec<&Value>>> = IndexMap::new();
        for (to, message) in messages(start, steps) {
            let Some(content) = self.content(to, message, has_internals) else { continue };
            let label = self.bare_label(Labelled::Message, to, message);
            groups.entry(label).or_default().entry(content).or_default().push(message);
        }

        for (label, by_content) in groups.iter().filter(|(_, by_content)| by_content.len() > 1) {
            for (distinction, alike) in distinctions(&Vec::from_iter(by_content.keys())).iter().zip(by_content.values())
            {
                for message in alike {
                    self.distinctions.insert((label.clone(), (*message).clone()), distinction.clone());
                }
            }
        }
    }

    /// A message without the bookkeeping of a library, such as the number of a call. `None` if its label is all of that.
    fn content(&self, to: &str, message: &Value, has_internals: bool) -> Option<Value> {
        match self.own.get(Labelled::Message, to, message).and_then(|caption| caption.full.clone()) {
            Some(full) => Some(Value::Name(full)),
            None => (!has_internals).then(|| message.clone()),
        }
    }

    /// The captions that the model has given.
    pub(super) fn own(&self) -> &OwnCaptions {
        &self.own
    }

    /// The caption of the message, timer or option of an action.
    pub(super) fn of_action(&self, action: &Action) -> Option<&Caption> {
        self.own.of_action(action)
    }

    /// The label of a value that `node` handles.
    pub(super) fn label(&self, what: Labelled, node: &str, value: &Value) -> String {
        let label = self.bare_label(what, node, value);
        match self.distinctions.get(&(label.clone(), value.clone())) {
            Some(distinction) if what == Labelled::Message => format!("{label} ({distinction})"),
            _ => label,
        }
    }

    /// The model's label of a value, or else its abbreviation.
    fn bare_label(&self, what: Labelled, node: &str, value: &Value) -> String {
        match self.own.get(what, node, value).and_then(|caption| caption.label.clone()) {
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

    /// The action with labels in place of its values, for printing. It cannot be replayed.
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
                if caption.label.is_some() {
                    key.clear();
                }
                self.name(Labelled::Choice, node, choice);
            }
            Action::FailSave { node, choice } => self.name(Labelled::Choice, node, choice),
            Action::CrashWithin { step, sent, .. } => {
                **step = self.action(step);
                sent.iter_mut().for_each(|one| self.name(Labelled::Message, &one.to, &mut one.message));
            }
            _ => {}
        }
        if let Some(actor) = caption.actor
            && let Action::Timeout { node, timer: label }
            | Action::Choose { node, choice: label, .. }
            | Action::FailSave { node, choice: label } = &mut labelled
        {
            match caption.target {
                Some(to) => return Action::Deliver { from: actor, to, message: label.clone() },
                None => *node = actor,
            }
        }
        labelled
    }
}

/// Each message that is sent or arrives in a run, after its receiver.
fn messages<'a>(start: &'a Snapshot, steps: &'a [Step]) -> Vec<(&'a str, &'a Value)> {
    let sent = start.network.iter().chain(steps.iter().flat_map(|step| &step.sent));
    let mut all = Vec::from_iter(sent.map(|one| (one.to.as_str(), &one.message)));
    for step in steps {
        all.extend(step.action.message().map(|(_, to, message)| (to, message)));
        if let Action::Corrupt { to, arrives, .. } = &step.action {
            all.push((to, arrives));
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use quorate_test_support::damage::config;
    use serde_json::{Value as Json, json};

    use super::*;

    /// Values of few names and numbers, so that many are nearly equal, and long enough to be abbreviated.
    fn values() -> impl Strategy<Value = Json> {
        let leaf = prop_oneof![(0..2).prop_map(Json::from), "a|b".prop_map(Json::from)];
        leaf.prop_recursive(3, 8, 2, |inner| {
            prop_oneof![
                ("Commit|Abort", inner.clone()).prop_map(|(name, payload)| json!({ name: payload })),
                prop::collection::vec(inner.clone(), 0..3).prop_map(Json::from),
                prop::collection::btree_map("a_field_with_a_long_name_[xy]", inner, 1..3).prop_map(Json::from_iter),
            ]
        })
    }

    proptest! {
        #![proptest_config(config())]

        #[test]
        fn different_messages_of_a_run_have_different_labels(
            run in prop::collection::vec(("a|b", "a|b", values(), any::<bool>()), 2..12),
        ) {
            let mut captions = Captions::default();
            let mut steps = Vec::new();
            for (from, to, json, has_own_label) in run {
                let message = Value::from_json(&json);
                let action = Action::Deliver { from, to, message: message.clone() };
                steps.push(Step { action, changes: vec![], sent: vec![], lost: vec![] });
                if has_own_label {
                    captions.own.insert(Labelled::Message, None, message, Some("ok".to_owned()).into());
                }
            }

            captions.abbreviate_for(&Snapshot::default(), &steps);
            captions.distinguish(&Snapshot::default(), &steps, false);

            let mut owners = FxHashMap::default();
            for (_, to, message) in steps.iter().filter_map(|step| step.action.message()) {
                let owner = owners.entry(captions.label(Labelled::Message, to, message)).or_insert(message);
                prop_assert_eq!(*owner, message);
            }
        }
    }
}
