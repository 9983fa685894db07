//! The conditions as their author declares them, and the test of that declaration.
//!
//! A condition takes a whole `ActorModelState`. So the first state of an actor with some reading stands for all that
//! have it, and everything else that is not declared is empty.

use std::sync::OnceLock;

use quorate_system::running::{attempt, quietly};
use quorate_system::store::Interner;
use quorate_system::store::table::Table;
use quorate_system::system::PropertySet;

use super::made_up;
use super::scenes::Scenes;
use super::values::{Item, Items, Origin};
use crate::behaviour::{Kind, NodeView, Reads, WorldView};
use crate::model::NetworkKind;

/// The reading of an actor that has not started, or whose handler has failed.
const NO_STATE: u32 = 0;

pub(super) struct Readings {
    /// By actor: its distinct readings, and the first state with each.
    known: Vec<(Interner<Item>, Table<u32>)>,
    first_history: OnceLock<u32>,
    at_start: OnceLock<Vec<u32>>,
    scenes: Scenes,
}

impl Readings {
    pub(super) fn new(actor_count: usize, network: NetworkKind) -> Self {
        let known = (0..actor_count).map(|_| Default::default()).collect();
        Self { known, first_history: OnceLock::new(), at_start: OnceLock::new(), scenes: Scenes::new(network) }
    }

    pub(super) fn of(&self, items: &Items, state: Option<u32>) -> u32 {
        let Some(state) = state else { return NO_STATE };
        let Item { owner, value, .. } = items.get(Kind::State, state);
        let (readings, states) = &self.known[owner[0]];
        let value = items.model.code.reading(value);
        let reading = readings.intern(Item { owner: *owner, value, origin: Origin::Given }) + 1;
        states.get_or_set(reading as usize, || state);
        reading
    }

    /// The state that stands for a reading.
    pub(super) fn state(&self, actor: usize, reading: u32) -> Option<u32> {
        self.known[actor].1.get(reading as usize).copied()
    }

    /// By actor.
    pub(super) fn at_start(&self, items: &Items) -> &[u32] {
        let reading = |actor| self.of(items, Some(items.start(actor, None).state));
        self.at_start.get_or_init(|| (0..self.known.len()).map(reading).collect())
    }

    fn first_history(&self, items: &Items) -> u32 {
        *self.first_history.get_or_init(|| items.first_history())
    }

    /// `readings` are by actor.
    pub(super) fn is_true(
        &self,
        items: &Items,
        readings: &[u32],
        history: Option<u32>,
        condition: usize,
    ) -> Option<bool> {
        let node = |(actor, reading): (usize, &u32)| NodeView::new(self.state(actor, *reading), None);
        let history = history.unwrap_or_else(|| self.first_history(items));
        let world = WorldView::of_nodes(readings.iter().enumerate().map(node).collect(), history);
        self.scenes.is_true(items, &world, condition)
    }

    /// Those of the conditions whose real result in a state is not the declared one.
    pub(super) fn refuted_in(&self, items: &Items, real: &Scenes, world: &WorldView, open: PropertySet) -> PropertySet {
        quorate_system::cancel::point();
        if items.failure(world.history).is_some() {
            return PropertySet::EMPTY;
        }
        let history = items.model.reads.is_some_and(Reads::has_history).then_some(world.history);
        let read = || Vec::from_iter(world.nodes.iter().map(|node| self.of(items, node.last_state())));
        let refuted = quietly(|| {
            let Ok(readings) = attempt(read) else { return open };
            open.filter(|ix| {
                attempt(|| real.is_true(items, world, ix)).ok()
                    != attempt(|| self.is_true(items, &readings, history, ix)).ok()
            })
        });
        items.model.trials.refute(refuted);
        refuted
    }

    /// Those of the `tested` conditions whose real result in a made-up state is not the declared one.
    pub(super) fn refuted(&self, items: &Items, real: &Scenes, tested: PropertySet) -> PropertySet {
        self.first_history(items);
        let mut open = tested;
        let mut worlds = made_up::worlds(items);
        while let Some(world) = worlds.next().filter(|_| !open.is_empty()) {
            open = open.without(self.refuted_in(items, real, &world, open));
        }
        tested.without(open)
    }

    /// Whether a proof passes this message to its recorder. Steps that record do not commute, so it leaves out the
    /// messages that the first history ignores, and [verifies](Self::has_missed_facts) that the others ignore them too.
    pub(super) fn is_fact(&self, items: &Items, is_sent: bool, message: u32) -> bool {
        records(items, self.first_history(items), is_sent, message)
    }

    pub(super) fn has_missed_facts(&self, items: &Items) -> bool {
        let calls = items.numbers(Kind::Message).flat_map(|message| [(false, message), (true, message)]);
        calls.filter(|(is_sent, message)| !self.is_fact(items, *is_sent, *message)).any(|(is_sent, message)| {
            quorate_system::cancel::point();
            items.numbers(Kind::History).any(|it| items.failure(it).is_none() && records(items, it, is_sent, message))
        })
    }
}

fn records(items: &Items, history: u32, is_sent: bool, message: u32) -> bool {
    let Item { owner, value, .. } = items.get(Kind::Message, message);
    let record = || items.model.code.record(items.value(Kind::History, history), is_sent, *owner, value);
    !matches!(quietly(|| attempt(record)), Ok(None))
}
