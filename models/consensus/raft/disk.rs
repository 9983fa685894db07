//! The log has its own file, so a power failure can take new entries and leave the term and the vote.

use quorate::model::StoragePart;

use super::state::Durable;

/// The log and its snapshot. The term and the vote are durable as soon as they are saved.
pub(super) const LOG: StoragePart<Durable> = StoragePart::new("log", |from, to| {
    *to = Durable { term: to.term, voted_for: to.voted_for, ..from.cloned().unwrap_or_default() };
});
