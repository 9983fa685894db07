//! Which states follow a given state, and does a deadlock property or a step property fail there?
//!
//! To *expand* a state is to compute its successors. Each thread of the full search has an [`Expander`] for that, and
//! gives it a [batch](quorate_system::system::Batch) of states at a time. Two kinds of property are evaluated here, because only
//! here are the steps out of a state known.
//!
//! Take a batch of two states, and an open deadlock property. A key has room for words up to 7.
//!
//! | state | step | successor | what happens |
//! |---|---|---|---|
//! | `[4, 7]` | a delivery | `[5, 7]` | the batch gets the step, and the `outbox` makes a key of it |
//! | `[4, 7]` | a timeout | `[4, 8]` | 8 has no room, so the successor is *held* until the keys are wider |
//! | `[6, 7]` | a loss | `[6, 1]` | the batch gets the step. A run cannot rely on a fault, so `[6, 7]` is *terminal* |
//!
//! The thread's [`Tally`] then has two states, three steps and one held successor. If the deadlock property is false in
//! `[6, 7]`, the tally has that finding too.
//!
//! | file | what |
//! |---|---|
//! | `expander` | the ways to expand a batch, and the evaluation of properties |
//! | `held` | the successors that have no key yet |
//! | `notable` | in a distributed search, the states that the leader must expand too |
//! | `tally` | the properties that are open, and what an expansion has counted and found |

mod expander;
mod held;
mod notable;
mod tally;

pub(super) use self::expander::Expander;
pub(super) use self::tally::{Counts, Found, Open, Tally};
