//! A view of a cluster in which fairness requires only the steps that are certain.

use std::sync::Arc;

use quorate_system::system::{
    Action, Evidence, Explain, FairInstance, FairInstances, Fairness, IdleSteps, Label, PropertyCard,
    PropertyConditions, PropertySet, ReportInternals, SearchInternals, SecondSearch, Snapshot, StepFairness, StepKind,
    StepLabels, Successors, TimerClaims, TimerFairness, TransitionSystem, Vacuity, Word,
};

use super::certainty::Certainty;
use crate::behaviour::{Reads, View};
use crate::cluster::any::AnyCluster;
use crate::cluster::rules::message_of;
use crate::cluster::steps::read_moves;

/// With more messages in flight that may be gone, a condition that reads them is assumed to find something.
const ABSENT_MAX: usize = 8;

/// The states and steps of a cluster. Two kinds of step are [optional](quorate_system::system::Successor::optional):
///
/// - The delivery of a message that may be gone, unless it is retransmitted or [resent](Certainty::resent).
/// - Under fairness, a choice with a [hidden](Certainty::hidden) option, which a real run can take forever.
pub(super) struct Cautious<'a> {
    any: &'a AnyCluster,
    certainty: Arc<Certainty<'a>>,
    /// `None` for properties that ask only which states can be reached.
    fairness: Option<Fairness>,
}

impl<'a> Cautious<'a> {
    pub(super) fn new(any: &'a AnyCluster, certainty: Arc<Certainty<'a>>, fairness: Option<Fairness>) -> Self {
        Self { any, certainty, fairness }
    }

    /// Computes the successors, and calls `resent` with the index of each that is certain only because its message is
    /// resent, and with the reason.
    fn steps(&self, state: &[Word], out: &mut Successors, mut resent: impl FnMut(usize, u32)) {
        let steps = &self.any.steps;
        let certainty = &*self.certainty;
        let nodes = 0..steps.rules().node_count();
        let may_evade = |node: usize| self.fairness.is_some() && certainty.may_evade(node, state[node]);
        if !nodes.clone().any(|node| certainty.may_miss(node, state[node]) || may_evade(node)) {
            return steps.successors(state, out);
        }
        out.clear();
        let mut all_resent = None;
        for node in nodes {
            for step in read_moves(steps.moves(node, state[node])) {
                let is_uncertain = || {
                    certainty.unowed(state, node, &step).is_some() || step.kind == StepKind::Choose && may_evade(node)
                };
                if steps.escapes(node, &step, state) && is_uncertain() || !steps.apply(node, &step, state, out) {
                    continue;
                }
                if let Some(message) = certainty.unowed(state, node, &step) {
                    let all = all_resent.get_or_insert_with(|| certainty.resent(state, self.fairness));
                    match all.get(&(node, message)) {
                        Some(reason) => resent(out.len() - 1, *reason),
                        None => out.mark_optional(out.len() - 1),
                    }
                } else if step.kind == StepKind::Choose && may_evade(node) {
                    out.mark_optional(out.len() - 1);
                }
            }
        }
        if steps.rules().has_global_steps() {
            steps.apply_all_global(state, out);
        }
    }

    /// Whether a condition that reads the network finds something once some of the messages that may be gone are.
    fn finds_without_some(&self, state: &[Word], condition_ix: usize) -> bool {
        let judge = self.any.steps.judge();
        let words = self.any.steps.words();
        if judge.conditions().reads(condition_ix) != Reads::World {
            return false;
        }
        let flights = (0..self.any.steps.rules().node_count()).flat_map(|node| {
            let at = words.state_number(node, state[node]);
            let is_gone = move |flight: &u32| self.certainty.is_maybe_gone(node, at, message_of(*flight));
            words.inbox(node, state[node]).iter().map(is_gone)
        });
        // Places in the world's list of messages.
        let places: Vec<usize> = flights.enumerate().filter(|(_, is_gone)| *is_gone).map(|(place, _)| place).collect();
        let finds = |absent: usize| {
            let mut world = words.world(state);
            for (_, place) in places.iter().enumerate().rev().filter(|(bit, _)| absent >> bit & 1 == 1) {
                world.in_flight.remove(*place);
            }
            judge.finds_in_view(condition_ix, View::World(&world))
        };
        places.len() > ABSENT_MAX || (1..1 << places.len()).any(finds)
    }
}

impl TransitionSystem for Cautious<'_> {
    fn word_count(&self) -> usize {
        self.any.word_count()
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        self.any.initial()
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        self.steps(state, out, |_, _| {});
    }

    fn properties(&self) -> &[PropertyCard] {
        self.any.properties()
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        let found = self.any.findings(state, open);
        let others = open.intersection(self.certainty.reading_network()).without(found);
        found.union(others.filter(|ix| self.finds_without_some(state, ix)))
    }

    fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet {
        self.any.step_findings(before, after, open)
    }

    /// No search expands this view. It has the states of a finished one, which has also decided whether time can stall.
    fn internals(&self) -> SearchInternals<'_> {
        let SearchInternals { batches, views, urgency, .. } = SearchInternals::NONE;
        SearchInternals {
            conditions: self,
            idling: self,
            fairness: Some(self),
            labels: Some(self),
            batches,
            views,
            urgency,
            timers: self,
            ..self.any.internals()
        }
    }
}

impl PropertyConditions for Cautious<'_> {
    fn asks(&self, state: &[Word], open: PropertySet) -> PropertySet {
        let found = self.any.asks(state, open);
        let others = open.intersection(self.certainty.reading_network()).without(found);
        found.union(others.filter(|ix| self.finds_without_some(state, self.any.steps.judge().conditions().trigger(ix))))
    }

    fn is_exempt(&self, state: &[Word], property_ix: usize) -> bool {
        self.any.is_exempt(state, property_ix)
    }

    fn panics(&self, state: &[Word], property_ix: usize) -> bool {
        self.any.panics(state, property_ix)
    }

    fn vacuity(&self, property_ix: usize) -> Option<Vacuity> {
        self.any.vacuity(property_ix)
    }
}

impl IdleSteps for Cautious<'_> {
    fn is_idle(&self, before: &[Word], after: &[Word]) -> bool {
        self.any.is_idle(before, after)
    }

    fn may_idle(&self, _: &[Word]) -> bool {
        false
    }
}

impl StepFairness for Cautious<'_> {
    /// A message that is resent has an instance for each reason. It must arrive only if one reason stays true.
    fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        self.any.fair_instances(state, out);
        out.ruled_out.retain(|&FairInstance { kind, node, number }| {
            let node = node as usize;
            match kind {
                StepKind::Deliver => {
                    !self.certainty.is_maybe_gone(node, self.any.steps.words().state_number(node, state[node]), number)
                }
                StepKind::Choose => !self.certainty.may_evade(node, state[node]),
                _ => true,
            }
        });
        self.steps(state, &mut Successors::default(), |index, reason| {
            out.taken_by[index] = FairInstance { kind: StepKind::Deliver, node: u32::MAX, number: reason };
        });
    }
}

impl StepLabels for Cautious<'_> {
    fn labelled(&self, state: &[Word], out: &mut Successors, labels: &mut Vec<Label>) {
        self.any.labelled(state, out, labels);
        self.successors(state, out);
    }
}

impl TimerFairness for Cautious<'_> {
    /// A deadline whose answer is gone fires freely, which may lead to states that this search lacks.
    fn timer_claims(&self, state: &[Word]) -> TimerClaims {
        TimerClaims { deadlines: Vec::new(), ..self.any.timer_claims(state) }
    }
}

impl Explain for Cautious<'_> {
    fn action(&self, state: &[Word], index: usize) -> Action {
        self.any.action(state, index)
    }

    fn actions(&self, state: &[Word], count: usize) -> Vec<Action> {
        self.any.actions(state, count)
    }

    fn snapshot(&self, state: &[Word]) -> Snapshot {
        self.any.snapshot(state)
    }

    fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence> {
        self.any.evidence(state, property)
    }

    /// The systems that the cluster leads to would not have the runs of this view.
    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        None
    }

    fn report_internals(&self) -> ReportInternals<'_> {
        self.any.report_internals()
    }
}
