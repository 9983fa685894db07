//! What a run reports to its caller.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Instant;

use super::board::Board;
use crate::run::result::CheckResult;

/// What a [`Runner`](super::Runner) reports while it runs.
#[derive(Clone, Copy)]
pub(crate) enum RunEvent<'a> {
    /// Time has passed.
    Tick,
    /// A remark for the user.
    Note(&'a str),
    /// A check has a violation, and is taking a while to shorten and explain it. This is its result so far.
    Violated(&'a CheckResult),
    /// A check has ended just now, or has failed in a turn that is not its last. This comes at most once for each.
    Ended(&'a CheckResult),
    /// The final result of a check. Checks are reported in the order of the jobs.
    Finished(&'a CheckResult),
    /// All checks have ended, some of them in a handler that does not return. The run cannot return either, so the
    /// listener must end the process. Only the command line abandons checks.
    Abandoned(&'a [CheckResult]),
}

/// Receives the updates of a run, on the thread that started it.
pub(crate) type EventListener<'l> = &'l mut dyn FnMut(RunEvent<'_>, &Board<'_>);

/// Passes results on in the order of the jobs.
pub(super) struct Results<'a, 'l> {
    board: &'a Board<'a>,
    listen: EventListener<'l>,
    ordered: Vec<CheckResult>,
    /// Results that wait for an earlier one.
    early: BTreeMap<usize, CheckResult>,
}

impl<'a, 'l> Results<'a, 'l> {
    pub(super) fn new(board: &'a Board<'a>, listen: EventListener<'l>) -> Self {
        Self { board, listen, ordered: Vec::new(), early: BTreeMap::new() }
    }

    /// Returns all results.
    pub(super) fn finish(self, has_abandoned: bool) -> Vec<CheckResult> {
        if has_abandoned {
            (self.listen)(RunEvent::Abandoned(&self.ordered), self.board);
        }
        self.ordered
    }

    pub(super) fn tick(&mut self) {
        self.board.take_notes().iter().for_each(|note| (self.listen)(RunEvent::Note(note), self.board));
        for checked in self.board.take_violations(Instant::now()) {
            (self.listen)(RunEvent::Violated(&checked), self.board);
        }
        (self.listen)(RunEvent::Tick, self.board);
    }

    pub(super) fn announce(&mut self, checked: &CheckResult) {
        (self.listen)(RunEvent::Ended(checked), self.board);
    }

    pub(super) fn add(&mut self, ix: usize, checked: CheckResult) {
        self.board.ended.fetch_add(1, Ordering::Relaxed);
        self.tick();
        self.early.insert(ix, checked);
        while let Some(checked) = self.early.remove(&self.ordered.len()) {
            (self.listen)(RunEvent::Finished(&checked), self.board);
            self.ordered.push(checked);
        }
    }
}
