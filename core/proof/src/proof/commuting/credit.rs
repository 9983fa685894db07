//! How many calls of the model may the search spend on speculation?
//!
//! To show that steps commute, the search calls handlers and conditions in states that no run may have. That is
//! *speculation*. In a model whose steps rarely commute it could cost more than it saves, so it is paid from a credit,
//! which the search earns with its ordinary work.
//!
//! For example, the credit starts at 3,000 calls. After 10 steps that were new to the graphs and 500 moves between
//! whole states, it is 3,000 + 10 × 3 + 500 / 100 = 3,035 calls.
//!
//! The credit does not affect soundness. Without credit, a step counts as one that does not commute.

/// The price of one call of the model.
const CALL_PRICE: i64 = 100;
const INITIAL_BALANCE: i64 = 3_000 * CALL_PRICE;
const NEW_STEP_REWARD: i64 = 3 * CALL_PRICE;
const MOVE_REWARD: i64 = 1;

/// The calls that speculation may still make.
pub(super) struct Credit {
    /// In hundredths of a call. It can be negative, because calls are paid after they were made.
    balance: i64,
}

impl Credit {
    pub(super) fn new() -> Self {
        Self { balance: INITIAL_BALANCE }
    }

    /// Returns whether the balance covers this many calls.
    pub(super) fn can_afford(&self, call_count: usize) -> bool {
        self.balance >= call_count as i64 * CALL_PRICE
    }

    /// Pays for calls that speculation has made.
    pub(super) fn pay(&mut self, call_count: usize) {
        self.balance -= call_count as i64 * CALL_PRICE;
    }

    /// Rewards a step of a node that a state enables, and that the graphs did not have.
    pub(super) fn earn_for_new_step(&mut self) {
        self.balance += NEW_STEP_REWARD;
    }

    /// Rewards a move from one whole state to the next.
    #[inline]
    pub(super) fn earn_for_move(&mut self) {
        self.balance += MOVE_REWARD;
    }
}
