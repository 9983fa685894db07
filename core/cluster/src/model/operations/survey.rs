//! Which calls does a condition get to judge?
//!
//! A client writes and then reads, but forgets to record the answer of the read. Every history is linearizable,
//! whatever the server answers. A condition is a closure, so only running it shows that it is about linearizability,
//! and on which calls. During a *survey*, `Operations` notes its calls in the place of searching a linearization, so
//! all histories of a check take little time.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use quorate_system::system::Value;
use rustc_hash::FxHashSet;

use crate::model::Datum;

thread_local! {
    static RUNNING: RefCell<Option<Survey>> = const { RefCell::new(None) };
}

/// What some evaluations of a condition have judged.
#[derive(Default)]
pub(crate) struct Survey {
    /// Whether one of the calls has an answer. `None` if the condition has not asked about linearizability.
    pub(crate) has_answer: Option<bool>,
    /// By the name of each operation that is invoked: whether a call of it returns.
    returns: BTreeMap<String, bool>,
    /// The hashes of the operations so far, each with whether it had an answer. Finding a name is slow.
    seen: FxHashSet<(u64, bool)>,
}

impl Survey {
    /// Surveys the conditions that `evaluate` calls on this thread. Their results mean nothing.
    pub(crate) fn of(evaluate: impl FnOnce()) -> Self {
        /// A limit may unwind through the survey, which must not outlast that.
        struct End;
        impl Drop for End {
            fn drop(&mut self) {
                RUNNING.set(None);
            }
        }

        RUNNING.set(Some(Self::default()));
        let _end = End;
        evaluate();
        RUNNING.take().unwrap_or_default()
    }

    /// The name of an operation that is invoked, and of which no call returns.
    pub(crate) fn never_returning(&self) -> Option<&str> {
        self.returns.iter().find(|(_, returns)| !**returns).map(|(name, _)| name.as_str())
    }

    fn add(&mut self, hash: u64, is_answered: bool, operation: &dyn Fn() -> Value) {
        *self.has_answer.get_or_insert_default() |= is_answered;

        // An operation without a name, such as a number, gets no entry of its own.
        if self.seen.insert((hash, is_answered))
            && let Value::Variant { name, .. } | Value::Record { name, .. } = operation()
            && !name.is_empty()
        {
            *self.returns.entry(name).or_default() |= is_answered;
        }
    }
}

/// Reports to the checker how many answers of calls the running condition judges.
///
/// A property whose condition calls this, and never with more than 0, is *not tested*.
/// [`Operations`](super::Operations) does that by itself. A condition that checks linearizability in another way should
/// call it, also when it has nothing to check.
pub fn count_answers(answers: usize) {
    RUNNING.with_borrow_mut(|running| {
        if let Some(survey) = running {
            *survey.has_answer.get_or_insert_default() |= answers > 0;
        }
    });
}

pub(super) fn is_running() -> bool {
    RUNNING.with_borrow(Option::is_some)
}

/// Adds calls to the running survey, each as its operation and whether it has an answer.
pub(super) fn add_calls<'c, O: Datum>(calls: impl Iterator<Item = (&'c O, bool)>) {
    RUNNING.with_borrow_mut(|running| {
        let Some(survey) = running else { return };

        survey.has_answer.get_or_insert_default();
        for (operation, is_answered) in calls {
            // The hash stands for the operation. Fx would give `Write(1)` that of `Read`.
            let hash = BuildHasherDefault::<DefaultHasher>::new().hash_one(operation);
            survey.add(hash, is_answered, &|| Value::of(operation));
        }
    });
}
