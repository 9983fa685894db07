//! The states and steps of a design as data for reports. They are read from `Debug` texts.

use std::collections::BTreeSet;
use std::sync::Arc;

use quorate_cluster::debug_text::{WHOLE_BYTES_MAX, abridged_value};
use quorate_cluster::debug_text::{text_of, value_of};
use quorate_system::refusal::{Breakdown, Refusal};
use quorate_system::system::caveats::{Caveat, Kind};
use quorate_system::system::{
    Action, Caption, CodeFailures, Evidence, Explain, FormerTraces, Handler, Labelled, Labeller, Level, ModelNotes,
    ReportInternals, SecondSearch, Snapshot, StepEvidence, TransitionSystem, Value, Word,
};

use super::actions::{self, Actions};
use super::declaration::DeclaredFairness;
use super::machine::Unchanged;
use super::properties::Finding;
use super::system::DesignSystem;
use crate::foreign::fingerprint::odds_in_words;
use crate::foreign::presenter::OneNode;
use crate::foreign::states::Keep;

/// A note names at most so many classes of each level.
const NAMED_CLASSES_MAX: usize = 6;

/// The values of so many large states are kept.
const ABRIDGED_STATES_MAX: usize = 1 << 10;

impl DesignSystem {
    /// The actions of the state with this number, in the order of its successors.
    fn action_values(&self, number: Word) -> Arc<[Value]> {
        if let Some((_, actions)) = self.reports.last_actions.lock().as_ref().filter(|(last, _)| *last == number) {
            return Arc::clone(actions);
        }

        // The class comes first, so that steps with one result have the order of their fairness instances.
        let steps = self.steps(number, Keep::Cached, |action| (self.fairness_of(action), value_of_action(action)));
        let actions = Arc::from_iter(steps.into_iter().filter(|step| step.to.is_some()).map(|step| step.about.1));
        *self.reports.last_actions.lock() = Some((number, Arc::clone(&actions)));
        actions
    }

    /// The state with this number, without the contents of its very long parts.
    fn state_value(&self, number: Word) -> Value {
        if let Some(known) = self.reports.abridged.lock().get(&number) {
            return known.clone();
        }

        let text = text_of(self.states.get(number).state());
        let value = abridged_value(&text);
        if text.len() > WHOLE_BYTES_MAX {
            let mut abridged = self.reports.abridged.lock();
            if abridged.len() == ABRIDGED_STATES_MAX {
                abridged.clear();
            }
            abridged.insert(number, value.clone());
        }
        value
    }

    fn finding(&self, state: &[Word], property_ix: usize) -> Option<Finding> {
        self.properties.finding(self.code(), &self.states.get(state[0]), state[1] as usize, property_ix)
    }

    fn step_finding(&self, before: &[Word], after: &[Word], property_ix: usize) -> Option<Finding> {
        let [old, new] = [before, after].map(|state| self.states.get(state[0]));
        self.properties.step_finding(self.code(), [&old, &new], property_ix).filter(|_| before[1] == 0)
    }

    /// The declared fairness of the actions so far, in words. `None` if the model has no classes.
    fn fairness_in_words(&self) -> Option<String> {
        let DeclaredFairness::ByClass(_) = self.machine().fairness else { return None };
        let classes = BTreeSet::from_iter(self.known_classes());

        let mut phrases = Vec::new();
        for level in [Level::Strong, Level::Weak] {
            let names = Vec::from_iter(classes.iter().filter(|it| it.level == level).map(|it| it.class.as_str()));
            let (named, others) = names.split_at(names.len().min(NAMED_CLASSES_MAX));
            let more = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
            if !named.is_empty() {
                phrases.push(format!("{} fairness of {}{more}", level.word(), named.join(", ")));
            }
        }
        if classes.iter().any(|class| class.level == Level::Progress) {
            phrases.push("no run stops while an action with `Fair::PROGRESS` is enabled".to_owned());
        }
        Some(if phrases.is_empty() { "no fairness".to_owned() } else { phrases.join("; ") })
    }
}

/// An action as a value. A failure of `actions` has no action.
fn value_of_action(action: Option<&dyn actions::Action>) -> Value {
    action.map_or_else(|| Value::Name("(listing the actions)".to_owned()), |action| value_of(action))
}

/// The watched member is the history, because it belongs to the observer and not to the model.
fn snapshot_of(state: Value, watched: Word) -> Snapshot {
    let history = match watched {
        0 => Value::Unit,
        _ => Value::Record {
            name: String::new(),
            fields: vec![("watched_member".to_owned(), Value::Int(watched.into()))],
        },
    };
    Snapshot { history, ..OneNode::holding(state) }
}

impl Explain for DesignSystem {
    fn action(&self, state: &[Word], index: usize) -> Action {
        let action = self.action_values(state[0]).get(index).cloned();
        OneNode::choosing("", action.unwrap_or_else(|| Refusal::of_two_results().raise()))
    }

    fn snapshot(&self, state: &[Word]) -> Snapshot {
        snapshot_of(self.state_value(state[0]), state[1])
    }

    fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence> {
        Some(self.finding(state, property)?.evidence)
    }

    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        None
    }

    fn report_internals(&self) -> ReportInternals<'_> {
        ReportInternals {
            steps: self,
            survey: self,
            failures: self,
            notes: self,
            former: self,
            ..ReportInternals::NONE
        }
    }
}

/// Stored traces may have a large state in full.
impl FormerTraces for DesignSystem {
    fn former_action(&self, _: &[Word], _: usize) -> Option<Action> {
        None
    }

    fn former_snapshot(&self, state: &[Word]) -> Option<Snapshot> {
        Some(snapshot_of(value_of(self.states.get(state[0]).state()), state[1]))
    }
}

impl StepEvidence for DesignSystem {
    fn step_evidence(&self, before: &[Word], after: &[Word], property: usize) -> Option<Evidence> {
        Some(self.step_finding(before, after, property)?.evidence)
    }
}

impl CodeFailures for DesignSystem {
    fn breakdown(&self, before: Option<&[Word]>, state: &[Word], property: usize) -> Option<Breakdown> {
        let of_step = before.and_then(|before| self.step_finding(before, state, property));
        of_step.or_else(|| self.finding(state, property))?.breakdown
    }

    fn has_failed_node(&self, state: &[Word]) -> bool {
        self.states.get(state[0]).failure().is_some()
    }

    fn refusal(&self) -> Option<Refusal> {
        None
    }
}

impl ModelNotes for DesignSystem {
    fn omissions(&self, is_complete: bool) -> Vec<Caveat> {
        let mut caveats = Vec::new();
        if self.machine().has_start_outside_boundary {
            caveats.push(Caveat::new(Kind::BoundReached, "an initial state is outside the boundary of the model"));
        }
        if self.symmetry.as_ref().is_some_and(|test| !test.is_proof()) {
            caveats.push(Caveat::new(Kind::DeclaredSymmetry, ""));
        }
        if self.code().has_fingerprints() && is_complete {
            caveats.push(Caveat::new(Kind::Fingerprints, odds_in_words(self.states.len())));
        }
        let assumes_fairness = self.properties().iter().any(|card| card.kind.assumes_fairness());
        if assumes_fairness
            && is_complete
            && !self.internals().merging.is_quotient()
            && let Some(fairness) = self.fairness_in_words()
        {
            caveats.push(Caveat::new(Kind::DeclaredFairness, fairness));
        }
        caveats
    }

    fn labeller(&self) -> Option<Box<dyn Labeller + '_>> {
        Some(Box::new(Repeater(self)))
    }
}

/// Runs the code of a step again, so that a report can show what it prints. A design has no labels of its own.
struct Repeater<'a>(&'a DesignSystem);

impl Labeller for Repeater<'_> {
    fn repetition(&self, action: &Action, before: &[Word], _: &[Word]) -> Option<Box<dyn Fn() + '_>> {
        let Action::Choose { choice, .. } = action else { return None };
        let machine = self.0.machine();
        let stage = self.0.states.get(before[0]);

        // `next_state` consumes its action, and what `actions` prints belongs to no step.
        let mut actions = machine.actions(stage.state()).ok()?;
        while actions.peek().is_some_and(|action| value_of(action) != *choice) {
            actions.skip(1);
        }

        let unused = std::cell::Cell::new(Some(actions));
        let repeat = move |mut actions: Box<dyn Actions<'_> + '_>| {
            machine.after(stage.state(), &mut *actions, Unchanged::Dropped)
        };
        Some(Box::new(move || drop(unused.take().and_then(&repeat))))
    }

    fn repeat_start(&self, _: &str) {}

    fn captions(&self) -> Vec<(Labelled, Option<String>, Value, Caption)> {
        Vec::new()
    }

    fn note(&self, _: &Action, _: &[Word], _: &[Word]) -> Option<String> {
        None
    }

    fn start_note(&self, _: &str, _: &[Word]) -> Option<String> {
        None
    }

    fn handler(&self, _: &Action, _: &[Word], _: &[Word]) -> Option<Handler> {
        None
    }

    fn start_handlers(&self, _: &[Word]) -> Vec<Option<Handler>> {
        vec![None]
    }

    fn reading(&self, _: &str, _: &str, _: &[Word]) -> Option<u32> {
        None
    }

    fn fields_read(&self, _: &str) -> &'static [&'static str] {
        &[]
    }

    fn is_record_read(&self, _: &str, _: &Action, _: &[Word], _: &[Word]) -> Option<bool> {
        None
    }

    fn has_only_default_session(&self, _: &str, _: &str, _: &[Word]) -> bool {
        false
    }

    fn forgers(&self, _: &Action, _: &[Word]) -> Vec<String> {
        Vec::new()
    }

    fn keeps_state(&self, _: &Action, _: &[Word]) -> bool {
        false
    }

    fn timers_set(&self, _: &Action, _: &[Word]) -> Vec<Value> {
        Vec::new()
    }

    fn is_ignored(&self, _: &Action, _: &[Word]) -> bool {
        false
    }
}
