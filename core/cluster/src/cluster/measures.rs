//! Observables and their cached values.

use quorate_system::store::Interner;
use quorate_system::store::memo::PairMemo;
use quorate_system::system::{ObservableCard, Word};

use super::steps::{Step, Steps};

/// The observables of a protocol, with their cached values for each step.
pub(super) struct Measures {
    pub(super) cards: Vec<ObservableCard>,
    /// By observable: whether it counts steps, and is not read at the end.
    of_steps: Vec<bool>,
    /// By observable and node: (state, event) -> number of the reading.
    readings: Vec<Vec<PairMemo>>,
    /// The bits of the readings.
    values: Interner<u64>,
}

impl Measures {
    pub(super) fn new(observables: &[(ObservableCard, bool)], node_count: usize) -> Self {
        let of_nodes = |_| (0..node_count).map(|_| PairMemo::default()).collect();
        let (cards, of_steps) = observables.iter().cloned().unzip();
        Self { cards, of_steps, readings: observables.iter().map(of_nodes).collect(), values: Interner::default() }
    }

    /// What the step `index` from `state` adds to an observable. 0 if that is measured at the end of a run.
    pub(super) fn of_step(&self, steps: &Steps, state: &[Word], index: usize, observable: usize) -> f64 {
        if !self.of_steps[observable] {
            return 0.0;
        }
        let Step::OfNode(node, step) = steps.nth_step(state, index) else { return 0.0 };
        let Some(event) = steps.event(node, &step, state[node]) else { return 0.0 };
        let node_state = steps.words().state_number(node, state[node]);
        let number = self.readings[observable][node].get_or_compute(node_state, event.code(), || {
            let call = steps.graphs().call(node, steps.graphs().state(node, node_state), event);
            let outcome = steps.graphs().run(&call);
            let views = steps.graphs().step_views(&call, &outcome);
            let sum: f64 = views.iter().map(|step| steps.graphs().behaviour().measure_step(observable, step)).sum();
            self.values.intern(sum.to_bits())
        });
        f64::from_bits(*self.values.get(number))
    }
}
