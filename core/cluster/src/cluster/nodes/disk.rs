//! What a crash leaves of the storage, saves that fail, and writes that a power failure loses.
//!
//! A node state has its storage, and two lists of what else a crash may leave. Suppose that the storage has the *parts*
//! `(term, log)`, and is `(0, 0)`:
//!
//! | step | storage | `loose_saves` | `unsynced` |
//! |---|---|---|---|
//! | save `(1, 1)` | `(1, 1)` | `(0, 0)` | `(0, 1)`, `(1, 0)`, `(0, 0)` |
//! | sync `term` | `(1, 1)` | `(0, 0)` | `(1, 0)` |
//!
//! A *lost save* goes back to an entry of `loose_saves`, which has the storage before each save, the last first. A
//! *torn save* leaves a mixture of the first entry and the storage. A *power failure* leaves an entry of `unsynced`:
//! each part has any value since its last sync. A list stays empty unless its fault may hit the node, so that it adds
//! no states.
//!
//! `copy_part(part, from, to)` is the storage `to`, with that one part taken from `from`.

use indexmap::IndexSet;
use quorate_system::system::StepKind;
use smallvec::SmallVec;

use super::NodeGraphs;
use super::calls::NodeCall;
use super::event::{Crash, NodeEvent};
use super::state::{Life, NodeState};
use crate::behaviour::Boot;
use crate::behaviour::Command;
use crate::model::Budget;

/// Limit on the storages that one power failure may leave.
const UNSYNCED_MAX: usize = 1 << 10;

/// With unlimited crashes, the number of a restart begins again after this one.
const RESTARTS_MAX: u32 = 4;

/// A crash that leaves something else than the last save, or an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Damage {
    /// A torn save or a power failure.
    pub(crate) kind: StepKind,
    pub(crate) storage: u32,
}

impl NodeGraphs {
    /// The kind of the step that takes an option. `None` if it is a failure that may not hit this node.
    pub(crate) fn kind_of_option(&self, node: usize, state: &NodeState, option: u32) -> Option<StepKind> {
        let (choice, place) = self.lists.option(state, option)?;
        if choice.ends_save && place > 0 {
            self.rules.targets().failing_saves[node].then_some(StepKind::FailSave)
        } else {
            Some(StepKind::Choose)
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
                    state.unsynced = self.number_unsynced(&self.after_save(node, state, *saved));
                }
                state.storage = Some(*saved);
            }
            (Command::Sync(part), Some(current)) if loses_power => {
                state.unsynced = self.number_unsynced(&self.after_sync(state, current, part));
            }
            _ => {}
        }
    }

    /// Every combination of the values that the parts have had since their syncs, starting with `saved`.
    fn after_save(&self, node: usize, before: &NodeState, saved: u32) -> IndexSet<u32> {
        let others = self.lists.unsynced(before).iter().copied().map(Some);
        let earlier: Vec<Option<u32>> = std::iter::once(before.storage).chain(others).collect();

        // After each part, `storages` has all combinations for the parts so far, and the saved value in the others.
        let mut storages = IndexSet::from([saved]);
        for part in (0..self.behaviour.outline().storage_parts.len()).filter(|it| self.behaviour.has_part(node, *it)) {
            // Copying into the same storage makes equal values of the part equal numbers.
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

    /// The storages that remain possible when a part is synced, starting with `current`. Each gets the current value of
    /// that part, and those that become equal are merged.
    fn after_sync(&self, before: &NodeState, current: u32, name: &str) -> IndexSet<u32> {
        let parts = &self.behaviour.outline().storage_parts;
        let Some(part) = parts.iter().position(|part| *part == name) else {
            panic!("`sync` names unknown part `{name}`; the parts of the storage are {}", parts.join(", "));
        };
        let others = self.lists.unsynced(before).iter();
        std::iter::once(current).chain(others.map(|to| self.behaviour.copy_part(part, Some(current), *to))).collect()
    }

    /// Numbers the list of all possible storages but the first, which is the current one.
    fn number_unsynced(&self, storages: &IndexSet<u32>) -> u32 {
        debug_assert!(!storages.is_empty(), "the current storage is always possible");
        self.lists.number_unsynced(&storages.iter().skip(1).copied().collect::<Vec<_>>())
    }

    /// Counts down the times in every storage that a restart may find. Each has its own: a lost save may have renewed a key.
    pub(super) fn count_down_disk(&self, node: usize, state: &mut NodeState, ms: u32) {
        let Some(current) = state.storage else { return };

        // Storages that have differed only in their times become equal at 0. The set keeps each once.
        let possible = std::iter::once(&current).chain(self.lists.unsynced(state));
        let possible: IndexSet<u32> = possible.map(|it| self.behaviour.count_down_storage(node, *it, ms)).collect();
        state.storage = possible.first().copied();
        state.unsynced = self.number_unsynced(&possible);

        // With a budget, the place of a save is the cost of losing it. Without one, equal saves would pile up forever.
        let has_budget = self.rules.targets().loose_saves[node] < usize::MAX;
        let mut saves = Vec::new();
        for before in self.lists.loose_saves(state) {
            let later = before.map(|it| self.behaviour.count_down_storage(node, it, ms));
            if has_budget || !saves.contains(&later) {
                saves.push(later);
            }
        }
        state.loose_saves = self.lists.number_loose_saves(&saves);
    }

    /// The node after a crash. What a fault of the disk leaves is durable: such a fault chooses the contents of the
    /// medium itself, so no write is left in a cache for a power failure to lose.
    pub(super) fn crashed(&self, node: usize, state: &NodeState, event: NodeEvent) -> NodeState {
        let down = match event {
            NodeEvent::LoseSave(earlier) => NodeState::down(self.lists.loose_saves(state)[earlier as usize]),
            NodeEvent::Damage(place) => NodeState::down(Some(self.damages(node, state)[place as usize].storage)),
            // Unsynced writes survive the process, and a later power failure may still lose them.
            _ => NodeState { unsynced: state.unsynced, ..NodeState::down(state.storage) },
        };

        // The clock survives. Timers and choices are gone, and no later crash can undo the earlier saves.
        let restarts = self.next_restart(node, state.boot.restarts);
        let life = state.actor_state().map_or(Life::Down, |state| self.down_after(state));
        NodeState { life, boot: Boot { restarts, ..state.boot }, has_only_started: state.has_only_started, ..down }
    }

    /// The number of a node's next restart. It stays 0 unless the node reads it. With unlimited crashes it wraps to
    /// keep the states finite, unless the protocol needs each number once.
    fn next_restart(&self, node: usize, restarts: u32) -> u32 {
        let outline = self.behaviour.outline();
        if !outline.counting_restarts.contains(&node) {
            return 0;
        }

        let wraps = self.rules.environment().crashes.total == Budget::Unlimited && !outline.counts_all_restarts;
        if wraps { restarts % RESTARTS_MAX + 1 } else { restarts + 1 }
    }

    /// A node that has crashed in this actor state, with what conditions still see of that.
    pub(super) fn down_after(&self, state: u32) -> Life {
        self.behaviour.seen_after_crash(state).map_or(Life::Down, Life::DownAfter)
    }

    /// What a torn save may leave, each storage once, and then what a power failure may.
    pub(crate) fn damages(&self, node: usize, state: &NodeState) -> Vec<Damage> {
        let mut damages = Vec::new();
        let last_save = self.lists.loose_saves(state).first().zip(state.storage);
        if let Some((before, saved)) = last_save.filter(|_| self.rules.targets().tearing_saves[node]) {
            for storage in self.behaviour.tear(*before, saved) {
                // A tear that leaves the whole save is an ordinary crash.
                let damage = Damage { kind: StepKind::TearSave, storage };
                if storage != saved && !damages.contains(&damage) {
                    damages.push(damage);
                }
            }
        }

        let unsynced = self.lists.unsynced(state).iter();
        damages.extend(unsynced.map(|&storage| Damage { kind: StepKind::PowerFailure, storage }));
        damages
    }

    /// Records the previous storage after a step that has changed it, if a crash may undo that. It keeps only as many
    /// as the budget can lose, and `usize::MAX` stands for no limit.
    pub(super) fn note_save(&self, call: &NodeCall, after: &mut NodeState) {
        let most = self.rules.targets().loose_saves[call.node];
        let before = call.before.storage;
        // A tick changes the times in the storage without a save.
        let is_tick = matches!(call.event, NodeEvent::Tick(_));
        if most == 0 || is_tick || !after.is_up() || after.storage == before {
            return;
        }

        let earlier = self.lists.loose_saves(&call.before).iter().copied();
        // With an unlimited budget, it does not matter how many saves must be lost to reach an earlier value.
        let earlier = earlier.filter(|other| most < usize::MAX || *other != before);
        let saves: Vec<Option<u32>> = std::iter::once(before).chain(earlier).take(most).collect();
        after.loose_saves = self.lists.number_loose_saves(&saves);
    }

    /// The crashes of a node in this state, with what they do to its last saves.
    ///
    /// The number of a lost save is its index in `loose_saves`. That of a torn save or a power failure is its index in
    /// the [damages](Self::damages).
    pub(crate) fn crashes(&self, node: usize, state: &NodeState) -> SmallVec<Crash, 4> {
        let mut crashes = SmallVec::from(&[Crash { kind: StepKind::Crash, number: 0 }]);
        if self.rules.targets().losing_saves[node] {
            let lost = 0..self.lists.loose_saves(state).len() as u32;
            crashes.extend(lost.map(|number| Crash { kind: StepKind::LoseSave, number }));
        }
        let damages = (0..).zip(self.damages(node, state));
        crashes.extend(damages.map(|(number, damage)| Crash { kind: damage.kind, number }));
        crashes
    }
}
