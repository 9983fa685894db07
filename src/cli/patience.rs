//! What `trace check` says while it stays at one line, and when it gives up.

use std::ops::ControlFlow::{self, Break, Continue};

use crate::logs::Stall;
use crate::text::numbers::counted;

/// A smaller search is cheap, and may still end with a rejection.
const STATES_MIN: usize = 80_000;

/// Follows the stalls of one search.
pub(super) struct Patience {
    may_give_up: bool,
    has_given_up: bool,
    last: Option<Stall>,
}

impl Patience {
    pub(super) fn new(may_give_up: bool) -> Self {
        Self { may_give_up, has_given_up: false, last: None }
    }

    /// A note for the reader if there is news, or the reason to give up: the line has a value that the protocol has not
    /// shown, and twice the states have brought no further value in its place.
    pub(super) fn hear(&mut self, stall: Stall) -> ControlFlow<String, Option<String>> {
        let last = self.last.replace(stall.clone()).filter(|last| last.place == stall.place);
        let is_unchanged = last.is_some_and(|last| last.unseen == stall.unseen);
        let is_long = stall.states >= STATES_MIN;
        self.has_given_up = self.may_give_up && is_long && is_unchanged && stall.unseen.is_some();
        let so_far = format!("not explained after {}", counted(stall.states as u64, "state"));
        match stall.unseen {
            Some(unseen) if self.has_given_up => Break(unseen.to_string()),
            Some(unseen) if !is_unchanged => Continue(Some(format!("{so_far}: {unseen}"))),
            _ => Continue((is_long || !is_unchanged).then(|| format!("{so_far}; the search continues"))),
        }
    }

    pub(super) fn has_given_up(&self) -> bool {
        self.has_given_up
    }
}
