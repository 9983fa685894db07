//! Observables and their cached values.

use crate::store::Interner;
use crate::store::memo::PairMemo;
use crate::system::ObservableCard;

/// The observables of a protocol, with their cached values for each step.
pub(super) struct Measures {
    pub(super) cards: Vec<ObservableCard>,
    /// By observable: whether it counts steps, and is not read at the end.
    pub(super) of_steps: Vec<bool>,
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

    /// What an observable counts of an event at a node in a state; `measure` runs at the first call.
    pub(super) fn of_step(
        &self,
        observable_ix: usize,
        node: usize,
        state: u32,
        event: u32,
        measure: impl FnOnce() -> f64,
    ) -> f64 {
        let of_node = &self.readings[observable_ix][node];
        let number = of_node.get_or_compute(state, event, || self.values.intern(measure().to_bits()));
        f64::from_bits(*self.values.get(number))
    }
}
