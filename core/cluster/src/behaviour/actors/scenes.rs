//! Evaluates the model's own conditions on a state of the cluster.

use parking_lot::Mutex;

use super::code::Scene;
use super::values::{Item, Items};
use crate::behaviour::{Kind, NodeView, Pending, WorldView};
use crate::model::NetworkKind;

/// More threads than this share scenes.
const SLOTS: usize = 64;

/// A scene for each thread.
pub(super) struct Scenes {
    network: NetworkKind,
    slots: Vec<Slot>,
}

#[derive(Default)]
#[repr(align(128))] // Each thread writes to its own cache lines.
struct Slot(Mutex<Option<Shown>>);

/// A scene, and what it has now.
struct Shown {
    scene: Box<dyn Scene>,
    nodes: Vec<Option<NodeView>>,
    history: Option<u32>,
    pending: Vec<Pending>,
    /// Sorted, unless the network is ordered.
    in_flight: Vec<u32>,
}

impl Scenes {
    pub(super) fn new(network: NetworkKind) -> Self {
        Self { network, slots: (0..SLOTS).map(|_| Slot::default()).collect() }
    }

    /// `None` if a handler or a recorder has failed: stateright has no such state.
    pub(super) fn is_true(&self, items: &Items, world: &WorldView, condition: usize) -> Option<bool> {
        let state = |node: &NodeView| Some(items.value(Kind::State, node.last_state()?));
        if world.nodes.iter().any(|node| node.last_state().is_none()) || items.failure(world.history).is_some() {
            return None;
        }
        let slot = &self.slots[rayon::current_thread_index().unwrap_or_default() % SLOTS];
        let mut slot = slot.0.lock();
        let shown = slot.get_or_insert_with(|| Shown {
            scene: items.model.code.scene(&Vec::from_iter(world.nodes.iter().filter_map(state)), self.network),
            nodes: vec![None; world.nodes.len()],
            history: None,
            pending: Vec::new(),
            in_flight: Vec::new(),
        });
        for (actor, node) in world.nodes.iter().enumerate() {
            if shown.nodes[actor].replace(*node) != Some(*node) {
                let storage = node.storage.map(|storage| items.value(Kind::Storage, storage));
                shown.scene.set_actor(actor, state(node)?, storage, node.state.is_none());
            }
        }
        if shown.history.replace(world.history) != Some(world.history) {
            shown.scene.set_history(items.value(Kind::History, world.history));
        }
        if shown.pending != world.pending {
            shown.set_pending(items, &world.pending);
        }
        shown.set_messages(items, world.in_flight.clone(), self.network);
        Some(shown.scene.is_true(condition))
    }
}

impl Shown {
    fn set_pending(&mut self, items: &Items, all: &[Pending]) {
        self.scene.clear_timers_and_choices();
        for pending in all {
            match *pending {
                Pending::Timer { node, timer } => self.scene.add_timer(node, items.value(Kind::Timer, timer)),
                Pending::Choice { node, key, options } => {
                    self.scene.add_choice(node, items.data.key(key), items.value(Kind::Options, options));
                }
            }
        }
        all.clone_into(&mut self.pending);
    }

    fn set_messages(&mut self, items: &Items, mut new: Vec<u32>, network: NetworkKind) {
        let mut edit = |message: u32, is_added: bool| {
            let Item { owner, value, .. } = items.get(Kind::Message, message);
            if is_added { self.scene.add_message(*owner, value) } else { self.scene.remove_message(*owner, value) }
        };
        if network == NetworkKind::Fifo {
            let kept = self.in_flight.iter().zip(&new).take_while(|(old, new)| old == new).count();
            self.in_flight[kept..].iter().rev().for_each(|message| edit(*message, false));
            new[kept..].iter().for_each(|message| edit(*message, true));
        } else {
            new.sort_unstable();
            if network == NetworkKind::Duplicating {
                new.dedup();
            }
            let mut old = self.in_flight.iter().peekable();
            for message in &new {
                while let Some(gone) = old.next_if(|old| *old < message) {
                    edit(*gone, false);
                }
                if old.next_if_eq(&message).is_none() {
                    edit(*message, true);
                }
            }
            old.for_each(|gone| edit(*gone, false));
        }
        self.in_flight = new;
    }
}
