//! Which steps lead to a finding of a round?
//!
//! A round stores only the parent of each state, and stores a state as one of its *images*, in which interchangeable
//! nodes have changed places. So the steps are computed again, and renamed along the way.
//!
//! # Example
//!
//! From the initial state, server 0 becomes a candidate. The round stores the image in which server 2 is the candidate.
//! From there, server 0 votes for server 2, which is the finding.
//!
//! ```text
//! after the first step:     0 becomes a candidate
//! after its renaming:       2 becomes a candidate
//! after the last step:      2 becomes a candidate, 0 votes for 2
//! ```
//!
//! Each renaming applies to all steps so far. They are then still a run, because no exchange of the round changes the
//! initial state, and they end in the stored image.

use super::orbits::Renaming;
use super::waiting::Departure;
use super::{RelaxedRound, UnconfirmedFinding};
use crate::proof::reduced::replay::WantedStep;
use crate::proof::reduced::words::RoundState;

impl RelaxedRound<'_> {
    /// Returns the steps from the initial state to a finding, without those that only send. Returns `None` if no step
    /// leads from a state of the path to the next.
    pub(crate) fn steps_to(&mut self, finding: &UnconfirmedFinding) -> Option<Vec<WantedStep>> {
        let Some(last) = &finding.last_step else { return Some(Vec::new()) };
        let mut steps = Vec::new();

        for pair in self.states.path_to(last.from).windows(2) {
            let before = RoundState::from(self.states.state(pair[0]));
            let after = RoundState::from(self.states.state(pair[1]));
            let (node, departure, renaming) = self.find_step_to_image(&before, &after)?;

            self.append_steps(node, departure, &mut steps);
            for exchange in renaming {
                for step in &mut steps {
                    step.exchange(self.words.tables(), exchange);
                }
            }
        }

        // A finding has the state as its step has left it, and not an image.
        let before = RoundState::from(self.states.state(last.from));
        self.list_successors(&before, last.node);
        let departure = self.successors.iter().find(|successor| successor.state == last.result)?.departure;
        self.append_steps(last.node, departure, &mut steps);
        Some(steps)
    }

    /// Finds the first successor of `before` for which the stored state `image` stands. Returns its node, its last
    /// step, and the renaming that leads from it to `image`. The stopovers of the round are then those of that node.
    fn find_step_to_image(&mut self, before: &RoundState, image: &RoundState) -> Option<(usize, Departure, Renaming)> {
        for node in 0..self.node_count {
            self.list_successors(before, node);
            for mut successor in self.successors.drain(..) {
                let renaming = self.image_chooser.represent(&mut self.words, &mut successor.state);
                if successor.state == *image {
                    return Some((node, successor.departure, renaming));
                }
            }
        }
        None
    }

    /// Appends the steps of a successor: those that have waited, and then the `last`. The successors of `node` must be
    /// the ones that were listed last.
    fn append_steps(&mut self, node: usize, last: Departure, steps: &mut Vec<WantedStep>) {
        for step in self.stopovers.steps_through(last) {
            steps.push(WantedStep::new(node, self.words.tables().step(step)));
        }
    }
}
