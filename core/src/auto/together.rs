//! The full search, with the reductions and the walks beside it.

use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::thread::Scope;

use super::allowance::{Allowance, Pace};
use super::shares::{MEMORY_DIVISOR, Others};
use super::task::Task;
use crate::engine::{Beside, Decisions, Elsewhere, Outlook, StopReason, Turn, Verdict, decide_beside};
use crate::parallel;

/// The other searches cannot keep a smaller limit on memory.
const OTHERS_BYTES_MIN: u64 = 1 << 20;

/// The other searches, which start when they first have work.
struct Together<'scope, 'env> {
    scope: &'scope Scope<'scope, 'env>,
    task: &'scope Task<'scope>,
    pace: Pace,
    allowance: Mutex<Allowance>,
    others: OnceLock<Mutex<Others<'scope>>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl<'scope> Together<'scope, '_> {
    fn others(&self) -> MutexGuard<'_, Others<'scope>> {
        lock(self.others.get_or_init(|| Mutex::new(Others::start(self.scope, self.task, self.pace))))
    }

    /// Adds the results of the others to those of the full search. They continue if it has run out of memory.
    fn complete(self, decisions: &mut Decisions) {
        let task = self.task;
        let verdict = |ix: usize| decisions.verdict(ix, task.cards()[ix].kind);
        let open = task.all().filter(|ix| matches!(verdict(ix), Verdict::Undecided(_)));
        if open.is_empty() || decisions.first().unsound.is_some() {
            return;
        }
        let cut_by = |reason| open.filter(|ix| verdict(ix) == Verdict::Undecided(reason));
        // The states may fill the memory before the others have had a share. If the protocol's code has filled it, they
        // would only add to that.
        let limit = task.settings().limits.memory_bytes.unwrap_or(u64::MAX);
        let is_full_of_states = decisions.statistics().peak_bytes >= (limit / MEMORY_DIVISOR).max(OTHERS_BYTES_MIN);
        if !cut_by(StopReason::Memory).is_empty() && (is_full_of_states || self.others.get().is_some()) {
            parallel::with_threads(task.settings().threads, || self.others().finish(open));
        }
        let Some(others) = self.others.into_inner() else { return };
        let others = others.into_inner().unwrap_or_else(PoisonError::into_inner);
        let cut = cut_by(StopReason::Memory).union(cut_by(StopReason::Time)).union(cut_by(StopReason::Interrupted));
        if !others.undecided(cut).is_empty() {
            decisions.add_attempts(others.attempts(others.undecided(cut)));
        }
        others.add_to(decisions, open);
        decisions.first_mut().statistics.elapsed_us = task.elapsed_us();
    }
}

impl Beside for Together<'_, '_> {
    fn turn(&self, outlook: Outlook<'_>) -> Turn<'_> {
        let open = outlook.open;
        let undecided = self.others.get().map_or(open, |others| lock(others).undecided(open));
        let allowed = lock(&self.allowance).update(outlook, undecided);
        if allowed == 0 && self.others.get().is_none() {
            return Turn::Idle(Elsewhere::default());
        }
        if !self.others().has_portion(allowed) {
            return Turn::Idle(self.others().decided());
        }
        let full_bytes = outlook.statistics.peak_bytes;
        Turn::Busy(Box::new(move || {
            parallel::with_threads(self.task.settings().threads, || self.others().keep_up(allowed, open, full_bytes));
            self.others().decided()
        }))
    }
}

pub(super) fn explore(task: &Task<'_>, pace: Pace) -> Decisions {
    std::thread::scope(|scope| {
        let together =
            Together { scope, task, pace, allowance: Mutex::new(Allowance::new(pace)), others: OnceLock::new() };
        let mut decisions = decide_beside(task.system(), task.settings(), task.progress(), &together);
        together.complete(&mut decisions);
        decisions
    })
}
