//! How does a model of one node get along with few calls? Its code runs ahead of the search, in batches.
//!
//! If one node holds the whole state, no step repeats, and a call of another process costs far more than the handler.
//! But the next calls are easy to foresee. Suppose that the start gives the state `a` and sets two timers. When a search asks
//! for the first, one call computes both. It returns `b` and `c`, whose timers are known from the effects. The next call
//! computes all steps of those two states, and so on, breadth first.
//!
//! This only fills a cache. A result is that of the single call, and a search gets it only by asking for that call. So a
//! wrong guess costs time, and changes no verdict and no count. After a failure of the model's code, all further calls are
//! single ones, because the guesses may have left the runs for which the model is written.
//!
//! | file | contains |
//! |---|---|
//! | `steps` | the states and steps that are known ahead |
//! | `conditions` | the results of one condition in those states |
//! | `columns` | the form of states in a call |

mod columns;
mod conditions;
mod credit;
mod lists;
mod steps;

use parking_lot::Mutex;
use quorate_system::refusal::Breakdown;
use rustc_hash::FxHashMap;

use self::columns::columns_of;
use self::conditions::{ConditionAhead, fields_in};
use self::steps::StepsAhead;
use super::{Batches, Judgement, Outcome, Term};

/// Random walks find new states without end, so batches stop at this size.
const STATES_MAX: usize = 1 << 20;

/// The results that were computed ahead, for all searches of an instance. No lock is held during a call.
#[derive(Default)]
pub(super) struct Lookahead(Mutex<Ahead>);

#[derive(Default)]
struct Ahead {
    steps: StepsAhead,
    conditions: FxHashMap<&'static str, ConditionAhead>,
    is_stopped: bool,
}

impl Lookahead {
    /// Learns of a state in which the node starts or restarts.
    pub(super) fn add_start(&self, outcome: &Outcome) {
        self.0.lock().steps.add_start(outcome);
    }

    /// The states that searches have got as results, without those that are only guessed.
    pub(super) fn returned_states(&self) -> Vec<Term> {
        self.0.lock().steps.returned_states()
    }

    /// How many states it keeps.
    pub(super) fn state_count(&self) -> usize {
        self.0.lock().steps.states().len()
    }

    /// The result of a timer in a state. `None` if that takes a single call.
    pub(super) fn step(&self, code: &dyn Batches, state: &Term, timer: &Term) -> Option<Result<Outcome, Breakdown>> {
        let mut ahead = self.0.lock();
        let call = ahead.steps.ask(state, timer)?;
        if let Some(known) = ahead.steps.result(call) {
            return Some(known);
        }
        if ahead.is_stopped || ahead.steps.states().len() >= STATES_MAX {
            return None;
        }

        let batch = ahead.steps.next_batch(call)?;
        drop(ahead);
        let answer = code.call(&batch.request);

        let mut ahead = self.0.lock();
        ahead.is_stopped |= answer.and_then(|answer| ahead.steps.add_answer(code, &batch, &answer)).is_none();
        ahead.steps.result(call)
    }

    /// The result of a condition on states. `None` if that takes a single call.
    pub(super) fn judge(
        &self,
        code: &dyn Batches,
        name: &'static str,
        scene: &Term,
    ) -> Option<Result<Judgement, Breakdown>> {
        let fields = fields_in(scene)?;
        let mut guard = self.0.lock();
        let Ahead { steps, conditions, is_stopped } = &mut *guard;
        let condition = conditions.entry(name).or_default();
        if let Some(known) = condition.result(fields) {
            return Some(known);
        }
        if *is_stopped {
            return None;
        }

        let batch = condition.next_batch(fields, steps.states());
        drop(guard);
        let request = [("op", "judge_all".into()), ("condition", name.into()), ("states", columns_of(batch.iter()))];
        let answer = code.call(&Term::record(request));

        let Ahead { conditions, is_stopped, .. } = &mut *self.0.lock();
        let condition = conditions.entry(name).or_default();
        *is_stopped |= answer.and_then(|answer| condition.add_answer(code, batch, &answer)).is_none();
        condition.result(fields)
    }
}
