//! Write-ahead saves, saves that can fail, and parts of the storage that are synced separately.

use serde::Serialize;
use stateright::actor::{Actor, Command, Out};

use super::encoding::ChoiceKey;
use super::{Rename, Renaming};

/// Write-ahead saving for handlers that save once, at the end of a step.
pub trait WriteAhead<A: Actor> {
    /// Saves `storage` before every message of this step, including those already queued. It replaces earlier saves of
    /// the step.
    ///
    /// Commands take effect in order. With a plain `save` after a `send`, a crash within the step could deliver a vote
    /// or an acknowledgement that never reached the disk.
    fn save_before_sending(&mut self, storage: A::Storage);
}

impl<A: Actor> WriteAhead<A> for Out<A> {
    fn save_before_sending(&mut self, storage: A::Storage) {
        let others = std::mem::take(self).into_iter().filter(|command| !matches!(command, Command::Save(_)));
        *self = std::iter::once(Command::Save(storage)).chain(others).collect();
    }
}

/// More disk commands for a handler's [`Out`].
pub trait Disk<A: Actor> {
    /// Starts a save that can fail. In a later step, `on_random` gets `event(completion)`, and must call
    /// [`SaveCompletion::finish`]. Without a budget for `failed_saves`, the outcome is always [`SaveOutcome::Done`].
    ///
    /// One such save runs at a time. A second call or a crash cancels it, and nothing is written.
    fn try_save(&mut self, value: A::Storage, event: impl Fn(SaveCompletion<A::Storage>) -> A::Random);

    /// Makes everything that was saved in the [`StoragePart`] with this name survive a power failure, like `fsync`.
    fn sync(&mut self, part: &str);
}

impl<A: Actor> Disk<A> for Out<A> {
    fn try_save(&mut self, value: A::Storage, event: impl Fn(SaveCompletion<A::Storage>) -> A::Random) {
        let ends = [End::Done, End::Failed, End::InDoubtNotStored, End::InDoubtStored];
        self.choose_random(ChoiceKey::Save.text(), ends.map(|end| event(SaveCompletion(end(value.clone())))).into());
    }

    fn sync(&mut self, part: &str) {
        self.remove_random(ChoiceKey::Sync(part).text());
    }
}

/// What the storage reports about a save.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[must_use]
pub enum SaveOutcome {
    /// The value is stored.
    Done,
    /// The storage is unchanged.
    Failed,
    /// The value may be stored or not, as after a timeout.
    InDoubt,
}

/// The event that ends a [`Disk::try_save`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(transparent)]
pub struct SaveCompletion<S>(End<S>);

/// The variants are in the order of the options, because symmetry sorts options.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
enum End<S> {
    Done(S),
    Failed(S),
    InDoubtNotStored(S),
    InDoubtStored(S),
}

impl<S: Clone> SaveCompletion<S> {
    /// Stores the value if the write took effect, and returns what the storage reports.
    pub fn finish<A: Actor<Storage = S>>(&self, out: &mut Out<A>) -> SaveOutcome {
        if let Some(value) = self.read_back() {
            out.save(value.clone());
        }
        match self.0 {
            End::Done(_) => SaveOutcome::Done,
            End::Failed(_) => SaveOutcome::Failed,
            End::InDoubtNotStored(_) | End::InDoubtStored(_) => SaveOutcome::InDoubt,
        }
    }

    /// The value, if the write took effect. Call this in a handler only where the real code reads its storage again.
    pub fn read_back(&self) -> Option<&S> {
        match &self.0 {
            End::Done(value) | End::InDoubtStored(value) => Some(value),
            End::Failed(_) | End::InDoubtNotStored(_) => None,
        }
    }
}

impl<S: Rename> Rename for SaveCompletion<S> {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        Self(match &self.0 {
            End::Done(value) => End::Done(value.rename(names)),
            End::Failed(value) => End::Failed(value.rename(names)),
            End::InDoubtNotStored(value) => End::InDoubtNotStored(value.rename(names)),
            End::InDoubtStored(value) => End::InDoubtStored(value.rename(names)),
        })
    }
}

/// A part of the storage that needs its own [`Disk::sync`], such as one file. Parts must not overlap.
///
/// A power failure leaves each part with any value that it has had since its last sync, whatever the other parts have.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct StoragePart<S> {
    /// Its name, for [`Disk::sync`].
    pub name: &'static str,
    /// Overwrites this part of `to` with that of `from`. `None` is the empty storage before the first save.
    pub copy: fn(from: Option<&S>, to: &mut S),
}

impl<S> StoragePart<S> {
    /// The part that [`copy`](Self::copy) overwrites.
    pub const fn new(name: &'static str, copy: fn(from: Option<&S>, to: &mut S)) -> Self {
        Self { name, copy }
    }
}
