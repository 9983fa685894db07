//! How can the runs of a finished round end? That decides deadlocks and liveness.
//!
//! A *round* is one pass of the search, and leaves a graph of states. Every run ends up in a strongly connected
//! component of that graph, which may be a single state. A property has a *goal*, and is violated if a run can end up
//! in a certain kind of component without it:
//!
//! | property | violated in a component | decided in |
//! |---|---|---|
//! | `no-deadlock` | that only faults leave, where nothing changes and the goal is missing | `traps` |
//! | `always-possible` | that only faults leave, and where the goal is missing | `traps` |
//! | `eventually`, `leads-to`, `eventually-always` | in which a fair run can stay and miss the goal | `fairness` |
//!
//! For example, a client waits for a reply, and its request may be lost:
//!
//! ```text
//! state 0 --request, reply--> state 1     the goal holds
//! state 0 --loss-->           state 2     the goal is missing, and nothing is enabled
//! ```
//!
//! State 2 is a component of all three kinds. So for each of these properties the conclusion is a
//! [suspect](Conclusion::Suspect) path with the one edge to it. A suspect path is no verdict until it is replayed in
//! the real system.

mod courses;
mod fairness;
mod traps;

use quorate_search::engine::StopReason;
use quorate_system::system::PropertyKind;
use rustc_hash::FxHashSet;

use self::courses::Courses;
use super::conditions::Evaluation;
use super::graphs::Poll;
use super::round::Round;
use super::stored::{EdgeIx, StateIx};

/// What the graph of a round says about a deadlock or liveness property.
pub(super) enum Conclusion {
    /// No run violates the property.
    Holds,
    /// No run of the graph violates it, but the graph may lack an order of steps in which its goal is missed. Another
    /// round must *watch* the property: keep every change of what it reads, in its order.
    NeedsWatching,
    /// The code of the property panics at the end of this path from the initial state.
    Panics { stem: Vec<EdgeIx> },
    /// A path from the initial state that may violate the property, and the cycle that then repeats. The cycle is empty
    /// if the path ends in a trap, or where nothing has to happen.
    Suspect { stem: Vec<EdgeIx>, cycle: Vec<EdgeIx> },
}

/// The states of a strongly connected component.
type StateSet = FxHashSet<StateIx>;

/// Decides properties on one finished round. It caches what does not depend on the property.
pub(super) struct Ends<'e, 'r, 'a> {
    round: &'e mut Round<'r, 'a>,
    poll: Poll<'e>,
    courses: Courses,
    /// The components of the whole graph in which a fair run can stay. `None` until they are needed.
    fair: Option<Vec<StateSet>>,
    /// The components that only faults leave. `None` until they are needed.
    terminal: Option<Vec<StateSet>>,
}

impl<'e, 'r, 'a> Ends<'e, 'r, 'a> {
    pub(super) fn new(round: &'e mut Round<'r, 'a>, poll: Poll<'e>) -> Self {
        debug_assert_eq!(round.queued_count(), 0, "the round has finished");
        Self { round, poll, courses: Courses::default(), fair: None, terminal: None }
    }

    /// Returns what the round says about a deadlock or liveness property. `is_watched` says whether the round has kept
    /// every change of what the property reads.
    ///
    /// The condition of `no-deadlock` applies only in deadlocks. That of a liveness property is evaluated in every
    /// state, as the full search does, and a panic anywhere is a violation.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn decide(&mut self, property_ix: usize, is_watched: bool) -> Result<Conclusion, StopReason> {
        let kind = self.round.knowledge.conditions.kind(property_ix);
        if kind == PropertyKind::NoDeadlock {
            return self.find_trap(property_ix, true);
        }

        let evaluations = self.evaluate_everywhere(property_ix)?;
        if let Some(state) = evaluations.iter().position(|evaluation| evaluation.panics) {
            return Ok(Conclusion::Panics { stem: self.round.stored.path_to(state as StateIx) });
        }

        match kind {
            PropertyKind::AlwaysPossible => self.find_trap(property_ix, false),
            _ => self.find_fair_violation(property_ix, &evaluations, is_watched),
        }
    }

    /// Returns what a property says about each stored state, indexed by state.
    fn evaluate_everywhere(&mut self, property_ix: usize) -> Result<Vec<Evaluation>, StopReason> {
        let mut evaluations = Vec::new();
        for state in self.round.stored.states() {
            evaluations.push(self.round.knowledge.evaluate(property_ix, self.round.stored.state(state)));
            self.poll()?;
        }
        Ok(evaluations)
    }

    /// Reports the work so far. Returns an error if the search must end.
    fn poll(&mut self) -> Result<(), StopReason> {
        (self.poll)(self.round.graphs())
    }
}
