//! What a crash leaves of the storage, saves that fail, and writes that a power failure loses.
//!
//! A node that power failures may hit has another list in `loose_saves`: every storage that a power failure may leave,
//! except the current one. A power failure is then a crash that tears the storage to one of them.

use indexmap::IndexSet;
use smallvec::SmallVec;

use super::NodeGraphs;
use super::calls::NodeCall;
use super::event::NodeEvent;
use super::state::NodeState;
use crate::behaviour::Command;
use crate::cluster::rules::FAILED_SAVE;
use crate::model::SAVE_KEY;
use crate::system::ActionKind;

/// Limit on the storages that one power failure may leave.
const UNSYNCED_MAX: usize = 1 << 10;

impl NodeGraphs {
    /// The kind and number of the step that takes an option. `None` if it is a failure that may not hit this node.
    pub(crate) fn choice_step(&self, node: usize, state: &NodeState, option: u32) -> Option<(ActionKind, u32)> {
        let (choice, place) = self.lists.option(state, option)?;
        if place > 0 && self.behaviour.data().key(choice.key) == SAVE_KEY {
            self.rules.targets().failing_saves[node].then_some((ActionKind::LoseSave, FAILED_SAVE + option))
        } else {
            Some((ActionKind::Choose, option))
        }
    }

    /// Applies a save or a sync to the node. Other commands change nothing.
    ///
    /// # Panics
    /// If a sync names an unknown part, or too many writes are not synced.
    pub(super) fn write(&self, node: usize, state: &mut NodeState, command: &Command) {
        let loses_power = self.rules.targets().losing_power[node];
        match (command, state.storage) {
            (Command::Save(saved), _) => {
                if loses_power {
                    state.loose_saves = self.number_unsynced(&self.after_save(state, *saved));
                }
                state.storage = Some(*saved);
            }
            (Command::Sync(part), Some(current)) if loses_power => {
                state.loose_saves = self.number_unsynced(&self.after_sync(state, current, part));
            }
            _ => {}
        }
    }

    /// Every combination of the values that the parts have had since their syncs, starting with `saved`.
    fn after_save(&self, before: &NodeState, saved: u32) -> IndexSet<u32> {
        let earlier = [&[before.storage], self.lists.loose_saves(before)].concat();
        let mut storages = IndexSet::from([saved]);
        for part in 0..self.behaviour.outline().storage_parts.len() {
            let versions: IndexSet<u32> =
                earlier.iter().map(|from| self.behaviour.copy_part(part, *from, saved)).collect();
            let others = storages.clone();
            for version in versions {
                storages.extend(others.iter().map(|to| self.behaviour.copy_part(part, Some(version), *to)));
                assert!(
                    storages.len() <= UNSYNCED_MAX,
                    "a power failure has more than {UNSYNCED_MAX} outcomes: sync more often, or save fewer values"
                );
            }
        }
        storages
    }

    /// The storages that remain possible, starting with `current`.
    fn after_sync(&self, before: &NodeState, current: u32, name: &str) -> IndexSet<u32> {
        let parts = &self.behaviour.outline().storage_parts;
        let Some(part) = parts.iter().position(|part| *part == name) else {
            panic!("`sync` names unknown part `{name}`; the parts of the storage are {}", parts.join(", "));
        };
        let others = self.lists.loose_saves(before).iter().flatten();
        std::iter::once(current).chain(others.map(|to| self.behaviour.copy_part(part, Some(current), *to))).collect()
    }

    fn number_unsynced(&self, storages: &IndexSet<u32>) -> u32 {
        let others: Vec<Option<u32>> = storages.iter().skip(1).copied().map(Some).collect();
        self.lists.number_loose_saves(&others)
    }

    /// The node after a crash, which may lose or tear a save.
    pub(super) fn crashed(&self, node: &NodeState, event: NodeEvent) -> NodeState {
        let storage = match event {
            NodeEvent::LoseSave(earlier) => self.lists.loose_saves(node)[earlier as usize],
            NodeEvent::TearSave(rest) => Some(self.torn(node)[rest as usize]),
            // Unsynced writes survive the process, and a later power failure may still lose them.
            _ if self.rules.targets().has_power_failures => {
                return NodeState { loose_saves: node.loose_saves, ..NodeState::down(node.storage) };
            }
            _ => node.storage,
        };
        NodeState::down(storage)
    }

    /// What the storage may hold after a crash that tears the last save, or after a power failure, each once.
    pub(crate) fn torn(&self, node: &NodeState) -> Vec<u32> {
        if self.rules.targets().has_power_failures {
            return self.lists.loose_saves(node).iter().flatten().copied().collect();
        }
        let mut torn = Vec::new();
        if let (Some(before), Some(saved)) = (self.lists.loose_saves(node).first(), node.storage) {
            for rest in self.behaviour.tear(*before, saved) {
                if rest != saved && !torn.contains(&rest) {
                    torn.push(rest);
                }
            }
        }
        torn
    }

    /// Records the previous storage after a save, if a crash may undo it.
    pub(super) fn note_save(&self, call: &NodeCall, after: &mut NodeState) {
        let (most, before) = (self.rules.targets().loose_saves[call.node], call.before.storage);
        if most == 0 || !after.is_up() || after.storage == before {
            return;
        }
        let earlier = self.lists.loose_saves(&call.before).iter().copied();
        // With an unlimited budget, it does not matter how many saves must be lost to reach an earlier value.
        let earlier = earlier.filter(|other| most < usize::MAX || *other != before);
        let saves: Vec<Option<u32>> = std::iter::once(before).chain(earlier).take(most).collect();
        after.loose_saves = self.lists.number_loose_saves(&saves);
    }

    /// The crashes of a node in this state, with what they do to its last saves.
    pub(crate) fn crash_events(&self, node: usize, state: &NodeState) -> SmallVec<[NodeEvent; 4]> {
        let mut events = SmallVec::from_slice(&[NodeEvent::Crash]);
        if self.rules.targets().losing_saves[node] {
            events.extend((0..self.lists.loose_saves(state).len() as u32).map(NodeEvent::LoseSave));
        }
        if self.rules.targets().tearing_saves[node] {
            events.extend((0..self.torn(state).len() as u32).map(NodeEvent::TearSave));
        }
        events
    }
}
