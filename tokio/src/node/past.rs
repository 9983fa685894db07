//! The steps that a node has taken, and their replay.

use std::sync::Arc;

use super::process::{Decisions, Plan, Process, Stepped};
use crate::message::{Input, Msg};
use crate::program::{InputOf, OutcomeOf, Program, SetupOf};
use crate::task::Watch;

/// A step that a node has taken.
pub(super) struct Step<P: Program> {
    pub(super) input: InputOf<P>,
    pub(super) plan: Plan,
    pub(super) outcome: OutcomeOf<P>,
    pub(super) decisions: Decisions,
}

/// Whether a step has taken a reply, and has done nothing else that the search can see. Then the tasks may as well get
/// that reply with the next input.
pub(super) fn is_silent<P: Program>(before: &OutcomeOf<P>, input: &InputOf<P>, after: &OutcomeOf<P>) -> bool {
    let Input::Message(from, Msg::Reply(tag, _)) = input else { return false };
    let mut view = before.view.clone();
    view.calls.remove(&(*from, *tag));
    // No other node notices that a connection is dropped.
    view.lanes.clone_from(&after.view.lanes);
    after.effects.is_empty() && !after.forgets && after.view == view
}

/// A replay in which a step had another result.
pub(super) struct Diverged<P: Program> {
    pub(super) process: Process<P>,
    /// Of the steps up to that one.
    pub(super) decisions: Vec<Decisions>,
    pub(super) stepped: Stepped<P>,
}

type Replayed<P> = Result<(Process<P>, Vec<Decisions>), Box<Diverged<P>>>;

/// The steps of a node since its boot.
pub(super) struct Past<'a, P: Program> {
    pub(super) setup: &'a Arc<SetupOf<P>>,
    pub(super) boot: &'a InputOf<P>,
    pub(super) steps: &'a [Step<P>],
}

impl<P: Program> Past<'_, P> {
    pub(super) fn plans(&self) -> Vec<Plan> {
        self.steps.iter().map(|step| step.plan.clone()).collect()
    }

    pub(super) fn is_silent(&self, ix: usize) -> bool {
        let Step { input, outcome, .. } = &self.steps[ix];
        ix > 0 && is_silent::<P>(&self.steps[ix - 1].outcome, input, outcome)
    }

    /// A new process that has taken as many steps as there are plans, and the decisions of each.
    pub(super) fn replay(&self, plans: &[Plan], watch: Watch) -> Replayed<P> {
        let mut process = Process::new(self.setup, self.boot, watch);
        let mut decisions = Vec::new();
        for (ix, (step, plan)) in self.steps.iter().zip(plans).enumerate() {
            let (stepped, decided) = process.step(&step.input, plan);
            let is_same = stepped.as_ref() == Ok(&step.outcome) || plan.waits && self.is_silent(ix);
            let is_real = decided.polled.misled.is_empty();
            decisions.push(decided);
            if !is_same || !is_real {
                return Err(Box::new(Diverged { process, decisions, stepped }));
            }
        }
        Ok((process, decisions))
    }
}

/// A replay of the past, and one more step. Its lists are indexed by step.
pub(super) struct Run<P: Program> {
    pub(super) plans: Vec<Plan>,
    pub(super) decisions: Vec<Decisions>,
    pub(super) stepped: Stepped<P>,
    /// Whether a task waits for a timer afterwards.
    pub(super) sleeps: bool,
}

impl<P: Program> Run<P> {
    /// Whether the last step has the same result and the same calls of `choose`.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        let choices = |run: &Self| run.decisions.last().map(|decisions| decisions.choices.clone());
        self.stepped == other.stepped && self.sleeps == other.sleeps && choices(self) == choices(other)
    }

    pub(super) fn last_plan(&self) -> &Plan {
        self.plans.last().expect("a run has a step")
    }
}
