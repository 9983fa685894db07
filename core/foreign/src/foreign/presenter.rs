//! The states and actions of a model as plain data. Stateright asks for no `Serialize`, so they are read from `Debug`.

use std::fmt::{self, Debug, Write};

use quorate_cluster::debug_text::{canonical, text_of, value_of};
use quorate_system::system::{Action, Level, NodeSnapshot, Snapshot, StepKind, Value};
use stateright::Model;

/// The name of the single node in reports.
const NODE: &str = "model";

/// What [`Presenter::renewed`] knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Renewals {
    /// The model has no timers.
    Absent,
    /// Which timers an action sets again.
    Known,
    /// Only which timers it could set again.
    Presumed,
}

/// Describes a model for reports, and its actions for fairness.
pub(super) trait Presenter<M: Model>: Send + Sync {
    /// The kind of [`action`](Self::action), without the cost of formatting.
    fn kind(&self, action: &M::Action) -> StepKind;

    fn action(&self, model: &M, action: &M::Action) -> Action;

    fn snapshot(&self, model: &M, state: &M::State) -> Snapshot;

    /// Names the claim to fairness that an action meets. Below strong fairness, all options of a choice meet one.
    fn claim(&self, action: &M::Action, _fairness: Level) -> String
    where
        M::Action: Debug,
    {
        text_of(action)
    }

    fn renewals(&self) -> Renewals {
        Renewals::Absent
    }

    /// The timeouts of the running timers that an action sets again.
    fn renewed(&self, _model: &M, _state: &M::State, _action: &M::Action) -> Vec<M::Action> {
        Vec::new()
    }
}

/// The [text](text_of) of a value, if it has at most `bytes_max` bytes. A longer one is not written to its end.
pub(super) fn short_text_of(value: &dyn Debug, bytes_max: usize) -> Option<String> {
    struct Bounded {
        text: String,
        bytes_max: usize,
    }
    impl Write for Bounded {
        fn write_str(&mut self, more: &str) -> fmt::Result {
            self.text.push_str(more);
            if self.text.len() <= self.bytes_max { Ok(()) } else { Err(fmt::Error) }
        }
    }

    let mut bounded = Bounded { text: String::new(), bytes_max };
    write!(bounded, "{value:?}").ok()?;
    Some(canonical(&bounded.text, &[]))
}

/// Shows a model as one node, which chooses each action.
pub(super) struct OneNode;

impl OneNode {
    pub(super) fn choosing(key: &str, choice: Value) -> Action {
        Action::Choose { node: NODE.to_owned(), key: key.to_owned(), choice }
    }

    pub(super) fn holding(state: Value) -> Snapshot {
        let node = NodeSnapshot { name: NODE.to_owned(), state: Some(state), ..NodeSnapshot::default() };
        Snapshot { nodes: vec![node], ..Snapshot::default() }
    }
}

impl<M: Model<State: Debug, Action: Debug>> Presenter<M> for OneNode {
    fn kind(&self, _: &M::Action) -> StepKind {
        StepKind::Choose
    }

    fn action(&self, _: &M, action: &M::Action) -> Action {
        Self::choosing("", value_of(action))
    }

    fn snapshot(&self, _: &M, state: &M::State) -> Snapshot {
        Self::holding(value_of(state))
    }
}
