//! The parts of a trace as they are after writing and reading them.
//!
//! Only values change in a round trip: for example, JSON has no tuples. So this gives the same result as
//! [`as_written`](super::as_written), without the cost of running and compiling a parser.

use quorate_system::system::{Action, InFlight, Snapshot, Value};

use super::{Ending, Step};

/// A part of a trace that contains values.
pub trait Written: Sized {
    /// Replaces each value with what its JSON is read as.
    fn normalise(&mut self);

    /// The [normalised](Self::normalise) part.
    #[must_use]
    fn written(mut self) -> Self {
        self.normalise();
        self
    }
}

impl Written for Value {
    #[inline(never)]
    fn normalise(&mut self) {
        *self = Self::from_json(&self.to_json());
    }
}

impl<T: Written> Written for Vec<T> {
    fn normalise(&mut self) {
        self.iter_mut().for_each(T::normalise);
    }
}

impl<T: Written> Written for Option<T> {
    fn normalise(&mut self) {
        self.iter_mut().for_each(T::normalise);
    }
}

impl Written for InFlight {
    fn normalise(&mut self) {
        self.message.normalise();
    }
}

impl Written for Action {
    fn normalise(&mut self) {
        match self {
            Self::Deliver { message: value, .. }
            | Self::Drop { message: value, .. }
            | Self::Duplicate { message: value, .. }
            | Self::Timeout { timer: value, .. }
            | Self::Choose { choice: value, .. }
            | Self::FailSave { choice: value, .. }
            | Self::TearSave { storage: value, .. } => value.normalise(),
            Self::Corrupt { message, arrives, .. } => {
                message.normalise();
                arrives.normalise();
            }
            Self::CrashWithin { node: _, step, saved, sent, crash } => {
                step.normalise();
                saved.normalise();
                sent.normalise();
                crash.normalise();
            }
            Self::Restart { .. }
            | Self::Resume { .. }
            | Self::Heal
            | Self::Tick
            | Self::Crash { .. }
            | Self::LoseSave { .. }
            | Self::LoseSaves { .. }
            | Self::Pause { .. }
            | Self::Partition { .. }
            | Self::Drift { .. } => {}
        }
    }
}

impl Written for Snapshot {
    fn normalise(&mut self) {
        for node in &mut self.nodes {
            node.state.normalise();
            node.storage.normalise();
            node.fallback.normalise();
            node.timers.normalise();
            node.choices.iter_mut().for_each(|(_, options)| options.normalise());
        }
        self.network.normalise();
        self.history.normalise();
    }
}

impl Written for Step {
    fn normalise(&mut self) {
        self.action.normalise();
        for change in &mut self.changes {
            change.before.normalise();
            change.after.normalise();
        }
        self.sent.normalise();
        self.lost.normalise();
    }
}

impl Written for Ending {
    fn normalise(&mut self) {
        match self {
            Self::Stop { possible, .. } => possible.normalise(),
            Self::Loop { .. } | Self::Trap => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use quorate_system::system::NodeSnapshot;

    use super::super::{Change, Part, as_written};
    use super::*;

    #[test]
    fn equals_writing_and_reading() {
        let value = || Value::of(&(1, 'a'));
        let name = || "n".to_owned();
        assert_ne!(value().written(), value());
        let flights = || vec![InFlight { from: name(), to: name(), message: value() }];
        let action = Action::CrashWithin {
            node: name(),
            step: Box::new(Action::Corrupt { from: name(), to: name(), message: value(), arrives: value() }),
            saved: Some(value()),
            sent: flights(),
            crash: Box::new(Action::TearSave { node: name(), storage: value() }),
        };
        let ending = Ending::Stop { fairness: Default::default(), possible: vec![action.clone()] };
        assert_eq!(as_written(&ending), ending.written());
        let change =
            Change { node: None, part: Part::State, path: name(), before: Some(value()), after: Some(value()) };
        let step = Step { action, changes: vec![change], sent: flights(), lost: flights() };
        assert_eq!(as_written(&step), step.written());
        let node = NodeSnapshot {
            state: Some(value()),
            storage: Some(value()),
            fallback: Some(value()),
            timers: vec![value()],
            choices: vec![(name(), vec![value()])],
            ..NodeSnapshot::default()
        };
        let snapshot = Snapshot { nodes: vec![node], network: flights(), history: value(), ..Snapshot::default() };
        assert_eq!(as_written(&snapshot), snapshot.written());
    }
}
