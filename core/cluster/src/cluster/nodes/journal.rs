//! The journal of calls into the protocol's code and their interned results.
//!
//! Checkpoints store it instead of values. Audits and soundness checks replay it.
//!
//! An entry is a tag and its fields, and a list is its length and its items. For example, node 1 in state 4 handles its
//! message 2, which has effect 5: it leads to state 7, records nothing, and sends one message with the number 3.
//!
//! ```text
//! tag      node  state  event  effect  after  facts  sent
//! HANDLED  1     4      2      5       7      NONE   1, 3
//! ```

use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use quorate_system::system::RestoreError;

use super::event::NodeEvent;

/// One logged call and its result.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Logged<'a> {
    /// A handler.
    Handled {
        node: usize,
        state: u32,
        event: NodeEvent,
        /// The number of its effect, if it was cached.
        effect: Option<u32>,
        /// The state after it.
        after: u32,
        facts: Option<u32>,
        /// The messages by number, in the order in which they were sent.
        sent: &'a [u32],
    },
    /// The payloads that a message may arrive with.
    Corrupted { node: usize, message: u32, payloads: &'a [u32] },
    /// The history after some facts.
    Recorded { history: u32, facts: u32, after: u32 },
    /// Whether a message is stale for a node in a state.
    Declared { node: usize, state: u32, message: u32, is_stale: bool },
    /// The image of something under a permutation of interchangeable members.
    Renamed { what: Renamed, number: u32, permutation: usize, image: u32 },
}

/// What was renamed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Renamed {
    /// A state of this node.
    State(usize),
    /// A message to this node.
    Message(usize),
    History,
}

/// The tag of each entry. The values are part of the checkpoint format.
const HANDLED: u32 = 0;
const CORRUPTED: u32 = 1;
const RECORDED: u32 = 2;
const RENAMED_STATE: u32 = 3;
const RENAMED_MESSAGE: u32 = 4;
const RENAMED_HISTORY: u32 = 5;
const DECLARED: u32 = 6;
const DECLARED_STALE: u32 = 7;
/// No facts, or no effect.
pub(crate) const NONE: u32 = u32::MAX;

/// The entries in order.
#[derive(Debug, Default)]
pub(crate) struct Journal {
    numbers: Mutex<Vec<u32>>,
    added: AtomicU64,
}

impl Journal {
    /// Appends an entry, in the form that [`Reader::entry`] reads. It holds the lock throughout, so the entries of two
    /// threads never mix.
    pub(super) fn add(&self, entry: Logged<'_>) {
        let mut log = self.numbers.lock();
        self.added.fetch_add(1, Ordering::Relaxed);
        match entry {
            Logged::Handled { node, state, event, effect, after, facts, sent } => {
                let [effect, facts] = [effect, facts].map(|number| number.unwrap_or(NONE));
                log.extend([HANDLED, node as u32, state, event.code(), effect, after, facts]);
                put_list(sent, &mut log);
            }
            Logged::Corrupted { node, message, payloads } => {
                log.extend([CORRUPTED, node as u32, message]);
                put_list(payloads, &mut log);
            }
            Logged::Recorded { history, facts, after } => log.extend([RECORDED, history, facts, after]),
            Logged::Declared { node, state, message, is_stale } => {
                log.extend([if is_stale { DECLARED_STALE } else { DECLARED }, node as u32, state, message]);
            }
            Logged::Renamed { what, number, permutation, image } => {
                let (tag, node) = match what {
                    Renamed::State(node) => (RENAMED_STATE, node),
                    Renamed::Message(node) => (RENAMED_MESSAGE, node),
                    Renamed::History => (RENAMED_HISTORY, 0),
                };
                log.extend([tag, node as u32, number, permutation as u32, image]);
            }
        }
    }

    /// How many entries were added.
    pub(crate) fn added(&self) -> u64 {
        self.added.load(Ordering::Relaxed)
    }

    /// A copy of the encoded journal.
    pub(crate) fn numbers(&self) -> Vec<u32> {
        self.numbers.lock().clone()
    }

    /// The length of the encoded journal.
    pub(crate) fn len(&self) -> usize {
        self.numbers.lock().len()
    }

    /// The encoded journal as it was when it had this length.
    pub(crate) fn first(&self, len: usize) -> Vec<u32> {
        self.numbers.lock()[..len].to_vec()
    }

    /// What was added since the encoded journal had this length.
    pub(crate) fn since(&self, len: usize) -> Vec<u32> {
        self.numbers.lock()[len..].to_vec()
    }

    /// Replaces the encoded journal.
    pub(super) fn replace(&self, numbers: Vec<u32>) {
        *self.numbers.lock() = numbers;
    }

    pub(super) fn bytes(&self) -> usize {
        self.numbers.lock().capacity() * size_of::<u32>()
    }
}

/// A cursor over encoded numbers.
pub(crate) struct Reader<'a>(pub(crate) &'a [u32]);

impl<'a> Reader<'a> {
    pub(crate) fn one(&mut self) -> Result<u32, RestoreError> {
        let (first, rest) = self.0.split_first().ok_or(RestoreError::Inconsistent)?;
        self.0 = rest;
        Ok(*first)
    }

    pub(super) fn list(&mut self) -> Result<&'a [u32], RestoreError> {
        let count = self.one()? as usize;
        let (list, rest) = self.0.split_at_checked(count).ok_or(RestoreError::Inconsistent)?;
        self.0 = rest;
        Ok(list)
    }

    /// The next entry, with its fields in the order in which [`Journal::add`] writes them. `None` at the end.
    ///
    /// # Errors
    /// If the numbers end within an entry, or have an unknown tag or event. They may come from a damaged file.
    pub(super) fn entry(&mut self) -> Result<Option<Logged<'a>>, RestoreError> {
        if self.0.is_empty() {
            return Ok(None);
        }

        let tag = self.one()?;
        let entry = match tag {
            HANDLED => {
                let node = self.one()? as usize;
                let state = self.one()?;
                let code = self.one()?;
                let effect = self.one()?;
                let after = self.one()?;
                let facts = self.one()?;
                let event = NodeEvent::from_code(code).ok_or(RestoreError::Inconsistent)?;
                let [effect, facts] = [effect, facts].map(|number| (number != NONE).then_some(number));
                Logged::Handled { node, state, event, effect, after, facts, sent: self.list()? }
            }
            CORRUPTED => {
                let node = self.one()? as usize;
                let message = self.one()?;
                Logged::Corrupted { node, message, payloads: self.list()? }
            }
            RECORDED => Logged::Recorded { history: self.one()?, facts: self.one()?, after: self.one()? },
            DECLARED | DECLARED_STALE => {
                let node = self.one()? as usize;
                let state = self.one()?;
                let message = self.one()?;
                Logged::Declared { node, state, message, is_stale: tag == DECLARED_STALE }
            }
            RENAMED_STATE | RENAMED_MESSAGE | RENAMED_HISTORY => {
                let node = self.one()? as usize;
                let what = match tag {
                    RENAMED_STATE => Renamed::State(node),
                    RENAMED_MESSAGE => Renamed::Message(node),
                    _ => Renamed::History,
                };
                let number = self.one()?;
                let permutation = self.one()? as usize;
                let image = self.one()?;
                Logged::Renamed { what, number, permutation, image }
            }
            _ => return Err(RestoreError::Inconsistent),
        };
        Ok(Some(entry))
    }
}

/// Decodes all entries in order.
///
/// # Panics
/// If `numbers` is not a valid journal.
pub(crate) fn entries(numbers: &[u32]) -> impl Iterator<Item = Logged<'_>> {
    let mut reader = Reader(numbers);
    std::iter::from_fn(move || reader.entry().expect("a journal is written whole"))
}

pub(super) fn put_list(list: &[u32], out: &mut Vec<u32>) {
    out.push(list.len() as u32);
    out.extend(list);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_that_end_early_are_an_error() {
        assert_eq!(Reader(&[]).one(), Err(RestoreError::Inconsistent));
        assert_eq!(Reader(&[3, 1, 2]).list(), Err(RestoreError::Inconsistent));
        assert_eq!(Reader(&[2, 1, 2, 5]).list(), Ok(&[1, 2][..]));
    }
}
