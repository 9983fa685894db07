//! Does a condition find something in a state or a step?
//!
//! A *condition* is the code of a property, of a trigger or of an assumption, named by its index in the
//! [outline](super::Outline::conditions). It returns [`Evidence`] if it finds something, such as a violation.
//!
//! A condition on nodes has two stages. It first takes a *reading* of each node: the number of the little that it needs
//! of that node. Suppose that "at most one leader" reads a follower as 0 and a leader as 1:
//!
//! ```text
//! judge(condition, View::Readings(&[0, 1, 0])) == None
//! judge(condition, View::Readings(&[1, 1, 0])) == Some(evidence)
//! ```
//!
//! The second stage sees only the readings. So all states with the same readings have the same result, and a step that
//! changes no reading cannot change it.

use quorate_system::system::{Diagram, Evidence};

use super::views::{LeafOptions, NodeView, StepView, View, WorldView};

/// What is known of whether a condition reads the messages in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MessageReading {
    /// It cannot, or its model has its own rule for ignored messages.
    Never,
    /// It gets them, and has not looked at them in any call so far.
    NotYet,
    Reads,
}

/// Evaluates the conditions and the observables of a protocol.
///
/// Each [`View`] must be of the kind that the outline says the condition [reads](super::Reads).
pub trait Evaluation {
    /// A condition's reading of one node. Each condition numbers its readings separately.
    fn read(&self, condition: usize, node: usize, view: NodeView) -> u32;

    /// A condition's reading of the history, if it reads [both](super::Reads::NodesAndHistory) nodes and history.
    fn read_history(&self, condition: usize, history: u32) -> u32;

    /// Evaluates a condition on a state.
    fn judge(&self, condition: usize, view: View<'_>) -> Option<Evidence>;

    /// Evaluates a condition on a step.
    fn judge_step(&self, condition: usize, before: View<'_>, after: View<'_>) -> Option<Evidence>;

    /// Whether a condition that gets the whole state reads the messages in flight.
    fn reading_of_messages(&self, condition: usize) -> MessageReading;

    /// The results of a condition for all combinations of the options of `leaves`. Everything else is as in `worlds`,
    /// the states before and after a step. `None` if each combination must be evaluated separately.
    fn diagram(&self, _condition: usize, _worlds: &[WorldView; 2], _leaves: &[LeafOptions]) -> Option<Diagram> {
        None
    }

    /// Whether each change of `node` tests the step property with this name, even if the node's reading stays.
    fn is_tested_by(&self, _property: &str, _node: usize) -> bool {
        false
    }

    /// An observable's increment for a step. 0 if it is measured at the end of a run.
    fn measure_step(&self, observable: usize, step: &StepView<'_>) -> f64;

    /// An observable's value in the last state of a run. 0 if it sums over steps.
    fn measure_end(&self, observable: usize, world: &WorldView) -> f64;
}
