//! The name of a session, in any store.

use std::fmt::{self, Debug, Display, Formatter};
use std::hash::{Hash, Hasher};

use quorate::Id;
#[cfg(feature = "python")]
use quorate::dynamic::Term;
use quorate::model::{Rename, Renaming};
use serde::Serialize;

/// A session. It exists from its first request until it is [closed](super::Database::close).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Session(Id, u8, #[serde(skip)] Task);

/// In Python each task numbers its own sessions, so that a state does not record which task came first. This is its
/// key, which begins with its function and the node that it serves.
#[cfg(feature = "python")]
type Task = Option<&'static Term>;
#[cfg(not(feature = "python"))]
type Task = Option<!>;

impl Session {
    /// One of several sessions of a client, such as a pool. A client's only session has the number 0.
    pub fn new(client: Id, number: u8) -> Self {
        Self(client, number, None)
    }

    /// The node at the other end.
    pub fn client(self) -> Id {
        self.0
    }

    /// Its number among the sessions of the client.
    pub fn number(self) -> u8 {
        self.1
    }

    pub(crate) fn with_number(self, number: u8) -> Self {
        Self(self.0, number, self.2)
    }

    /// If so, its place in the order of sessions depends on the nodes that its task serves, and must have no effect.
    pub(crate) fn is_of_task(self) -> bool {
        self.2.is_some()
    }

    /// The first session of the task with this key, which may be `null`.
    #[cfg(feature = "python")]
    pub(crate) fn of_task(client: Id, key: &Term) -> Self {
        use std::collections::BTreeSet;
        use std::sync::Mutex;

        static KEYS: Mutex<BTreeSet<&Term>> = Mutex::new(BTreeSet::new());
        Self(client, 0, (*key != Term::Null).then(|| crate::plain::interned(&KEYS, key)))
    }
}

impl From<Id> for Session {
    fn from(client: Id) -> Self {
        Self::new(client, 0)
    }
}

/// Checkpoints have these hashes, so a session without a task must add nothing for it.
impl Hash for Session {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.0, self.1).hash(state);
        if let Some(task) = &self.2 {
            task.hash(state);
        }
    }
}

impl Rename for Session {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        debug_assert!(!self.is_of_task(), "a store in Python is renamed as a term");
        Self::new(self.0.rename(names), self.1)
    }
}

impl Debug for Session {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let mut tuple = f.debug_tuple("Session");
        tuple.field(&self.0).field(&self.1);
        if let Some(task) = &self.2 {
            tuple.field(&task);
        }
        tuple.finish()
    }
}

impl Display for Session {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let Self(client, number, _) = *self;
        if number > 0 {
            write!(f, "session {number} of ")?;
        }
        write!(f, "{client:?}")?;
        #[cfg(feature = "python")]
        match self.2.map(|key| (&key[0], &key[1])) {
            Some((Term::Text(name), Term::Node(node))) => write!(f, " ({name} for {:?})", Id::from(*node))?,
            Some((Term::Text(name), _)) => write!(f, " ({name})")?,
            _ => {}
        }
        Ok(())
    }
}

#[cfg(feature = "python")]
impl crate::plain::Plain for Session {
    fn term(&self) -> Term {
        crate::plain::tuple([self.0.term(), self.1.term()].into_iter().chain(self.2.cloned()))
    }

    fn read(term: &Term) -> Option<Self> {
        Some(Self::of_task(Id::read(&term[0])?, &term[2]).with_number(u8::read(&term[1])?))
    }
}
