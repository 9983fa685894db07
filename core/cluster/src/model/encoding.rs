//! How a protocol passes the commands that stateright's `Out` has no place for.
//!
//! [`Disk`](super::Disk) writes them as the keys of choices, and the behaviour decodes them at once.

pub(crate) const SAVE_KEY: &str = "try_save()";
pub(crate) const SYNC_PREFIX: &str = "sync() ";
const FACT_KEY: &str = "record()";
const INVOCATION_KEY: &str = "invoke()";
const SESSION_PREFIX: &str = "ends_session() ";

/// What the key of a choice stands for. Disk commands are choices, so that an actor that uses them is still a valid
/// stateright actor: there, every save may fail and a sync does nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChoiceKey<'a> {
    /// A choice of the protocol.
    Own(&'a str),
    /// The end of a save. The first option is success, and the others are faults.
    Save,
    /// A sync of the part with this name. It has no options.
    Sync(&'a str),
    /// The timer that was just set ends a session of this node. It has no options.
    EndsSession(usize),
    /// The handler records its next fact here. It has no options.
    Fact,
    /// The same for the fact that a call begins.
    Invocation,
}

impl<'a> ChoiceKey<'a> {
    /// Reads a key.
    pub fn of(key: &'a str) -> Self {
        if let Some(client) = key.strip_prefix(SESSION_PREFIX).and_then(|client| client.parse().ok()) {
            return Self::EndsSession(client);
        }

        match key.strip_prefix(SYNC_PREFIX) {
            Some(part) => Self::Sync(part),
            None if key == SAVE_KEY => Self::Save,
            None if key == FACT_KEY => Self::Fact,
            None if key == INVOCATION_KEY => Self::Invocation,
            None => Self::Own(key),
        }
    }

    /// The key as a choice carries it, which [`of`](Self::of) reads back.
    pub fn text(self) -> String {
        match self {
            Self::Own(key) => key.to_owned(),
            Self::Save => SAVE_KEY.to_owned(),
            Self::Fact => FACT_KEY.to_owned(),
            Self::Invocation => INVOCATION_KEY.to_owned(),
            Self::Sync(part) => [SYNC_PREFIX, part].concat(),
            Self::EndsSession(client) => format!("{SESSION_PREFIX}{client}"),
        }
    }
}
