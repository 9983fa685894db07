//! What does a search need of the tables behind a system's words?
//!
//! The word 7 may stand for the seventh node state that the system has seen. Its tables hold that meaning. So they count
//! against the limit on memory, and a checkpoint must have them.

use super::error::RestoreError;

/// Counts what the system has used so far.
pub trait ResourceUsage: Sync {
    /// A lower bound on the size of the interning tables, in bytes.
    fn table_bytes(&self) -> usize;

    /// The number of calls into the model's code so far, excluding cache hits.
    fn calls(&self) -> u64;
}

/// Keeps steps that could be computed again without calling the model's code.
pub trait StepCache: Sync {
    /// Called between search levels with the number of states so far. It may affect caching, but never results.
    fn end_level(&self, distinct: u64);

    /// From now on, saves memory instead of time. The transitions stay the same.
    fn stop_growing(&self);
}

/// Saves and restores the meaning of words, for checkpoints and distributed searches.
pub trait SavedTables: Sync {
    /// Serialises the interning tables, so that a later system of the same kind, possibly in another process, can
    /// resume. `None` if the system does not support checkpoints.
    fn save_tables(&self) -> Option<Vec<u32>>;

    /// Restores the output of [`save_tables`](Self::save_tables) into a new system, so that words keep their meaning.
    ///
    /// # Errors
    /// If the data does not match this system. The system is then unusable.
    fn restore_tables(&self, saved: &[u32]) -> Result<(), RestoreError>;

    /// Whether tables saved by another build can be restored. If not, the search starts over.
    fn can_restore_tables(&self, saved: &[u32]) -> bool;

    /// Whether [`restore_tables`](Self::restore_tables) has certainly given each word the
    /// meaning that it had in the same build. If not, the saved levels are searched again and compared.
    fn is_restored_exactly(&self) -> bool;

    /// A number that changes whenever the system records something that [`confirm`](super::Confirmation::confirm) or
    /// [`second_search`](crate::system::Explain::second_search) will read. In a distributed search the leader repeats whatever
    /// changed it, so that its own system has the whole record.
    fn learned(&self) -> u64;
}
