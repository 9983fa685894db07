//! Saves that fail, and parts of the storage that are synced separately.

use quorate::{Actor, Id};
use quorate_core::model::Protocol;

use super::state::NodeOf;
use super::{Reference, WorldOf, is_left, once_each, spend};

type StorageOf<P> = <<P as Protocol>::Actor as Actor>::Storage;

/// How `Disk` encodes its commands as choices.
pub const SAVE_KEY: &str = "try_save()";
pub const SYNC_PREFIX: &str = "sync() ";

impl<P: Protocol> Reference<P> {
    /// `to` with one part of `from`.
    fn with_part(&self, part: usize, from: Option<&StorageOf<P>>, to: &StorageOf<P>) -> StorageOf<P> {
        let mut to = to.clone();
        (self.protocol.storage_parts()[part].copy)(from, &mut to);
        to
    }

    pub fn save(&self, id: Id, node: &mut NodeOf<P::Actor>, saved: StorageOf<P>) {
        if self.may_ever_crash(id) && self.may_strike(&self.environment.power_failures, 0, id) {
            let mut unsynced = Vec::new();
            for part in 0..self.protocol.storage_parts().len() {
                let older = node.unsynced.iter().filter(|(of, _)| *of == part).map(|(_, version)| Some(version));
                let versions = [node.storage.as_ref()].into_iter().chain(older);
                unsynced.extend(versions.map(|version| (part, self.with_part(part, version, &saved))));
            }
            unsynced.retain(|(_, version)| *version != saved);
            node.unsynced = once_each(unsynced);
        }
        node.storage = Some(saved);
    }

    pub fn sync(&self, node: &mut NodeOf<P::Actor>, key: &str) {
        node.unsynced.retain(|(part, _)| self.protocol.storage_parts()[*part].name != &key[SYNC_PREFIX.len()..]);
    }

    /// The other storages that a power failure may leave.
    pub fn after_power_failure(&self, node: &NodeOf<P::Actor>) -> Vec<StorageOf<P>> {
        let mut storages: Vec<_> = node.storage.iter().cloned().collect();
        for (part, version) in &node.unsynced {
            storages.extend(storages.clone().iter().map(|to| self.with_part(*part, Some(version), to)));
        }
        once_each(storages).into_iter().skip(1).collect()
    }

    pub fn may_ever_crash(&self, id: Id) -> bool {
        let crashes = &self.environment.crashes;
        is_left(crashes.total, 0) && is_left(crashes.at_once, 0) && self.is_of_roles(id, &crashes.of_roles)
    }

    /// A failure that the node only answers with the same save is no step.
    pub fn fail_save(&self, world: &WorldOf<P>, id: Id, end: &<P::Actor as Actor>::Random) -> Option<WorldOf<P>> {
        let (turn, facts) = self.choice_turn(world, id, SAVE_KEY, end)?;
        let sends = turn.sent.iter().any(|sent| usize::from(sent.dst) < world.nodes.len());
        if turn.node == world.nodes[usize::from(id)] && !sends && facts.is_empty() {
            return None;
        }
        let mut next = self.after(world.clone(), id, turn, &facts);
        spend(&mut next.spent.failed_saves, self.environment.failed_saves.total);
        Some(next)
    }
}
