//! How does a protocol remember what has happened in a run?
//!
//! The *observer* turns a step into *facts*, and the *history* records them. Both are numbers of the protocol's values,
//! and one number stands for all facts of a step. Suppose that a step of node 2 decides `A`:
//!
//! ```text
//! first_history()   == 0          {}
//! observe([step])   == Some(0)    [Decided(2, A)]
//! record(0, 0)      == 1          {2: A}
//! ```
//!
//! The observer does not see the history. So the facts of a step are computed once, whatever history they are added to.

use std::any::Any;

use quorate_system::refusal::Breakdown;
use quorate_system::system::Linearization;

use super::views::StepView;

/// Observes steps, and records their facts in a history.
pub trait Recording {
    /// The history before the first step.
    fn first_history(&self) -> u32;

    /// The facts of these steps of a node. `None` if there are none.
    fn observe(&self, steps: &[StepView<'_>]) -> Option<u32>;

    /// The facts of a step and of the crash that interrupts it. `recorded` is the number of
    /// the commands `Record` and `Invoke` before the crash. A protocol without such commands ignores it.
    fn observe_interrupted(&self, steps: &[StepView<'_>], _recorded: usize) -> Option<u32> {
        self.observe(steps)
    }

    /// Keeps only the facts that one of the named properties or assumptions reads. `None` if no fact remains.
    fn select_facts(&self, facts: u32, readers: &[&str]) -> Option<u32>;

    /// The history after it has recorded `facts`.
    fn record(&self, history: u32, facts: u32) -> u32;

    /// How the code of a history has failed, if it has.
    fn history_failure(&self, history: u32) -> Option<Breakdown>;

    /// The means to test the declaration that [`select_facts`](Self::select_facts) relies on. `None` if the selection
    /// is exact.
    fn drafts(&self) -> Option<&dyn Drafts> {
        None
    }

    /// A linearization of the client calls in a history. `None` if the protocol records no calls.
    fn linearization(&self, history: u32) -> Option<Linearization>;
}

/// A made-up history. It has no number, so it leaves nothing in the tables.
pub(crate) type Draft = Box<dyn Any>;

/// The code of a history and its conditions, for made-up histories.
pub trait Drafts {
    /// The history before the first step.
    fn first(&self) -> Draft;

    /// The history after `draft` has recorded `facts`. `None` if recording them panics.
    fn after(&self, draft: &Draft, facts: Option<u32>) -> Option<Draft>;

    /// Whether a condition has evidence in `after`, or in the step to it from `before`. If the condition reads nodes,
    /// `readings` has what it reads of each, indexed by node.
    fn finds(&self, condition: usize, readings: &[u32], before: &Draft, after: &Draft) -> bool;
}
