//! How many messages must have been lost if a pair of nodes stays at a position forever?
//!
//! A message is *urgent* if it would change its receiver, or if the answers to it would change one of the two. In a
//! deadlock no urgent message is in flight. So each urgent *debt*, a message that was sent and has not arrived, was
//! lost.
//!
//! # Example
//!
//! A participant is in doubt, and its coordinator has decided.
//!
//! ```text
//! debts                the participant's timer    losses
//! {Commit}             none                       1
//! {Commit, Query}      none                       2        `Query` changes nothing, but is answered by `Commit`
//! {Commit}             repeats `Query`            never    the next `Query` is not lost
//! ```
//!
//! The answers are followed at the same position, although each may set or cancel timers. That is right because a
//! handler sees the state of its node, and never its timers or choices.

use std::ops::Add;

use super::context::EndContext;
use super::owed::{Debt, Debts, PairView, Position};
use super::side::Fate;
use crate::proof::reduced::guards::Guard;

/// A lower bound on the lost messages of a run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Losses(u32);

impl Losses {
    pub(super) const NONE: Self = Self(0);
    /// No number of losses is enough: there is no such run.
    pub(super) const NEVER: Self = Self(u32::MAX);

    /// Returns whether a run within the budget of the check can lose so many.
    pub(super) fn is_affordable(self, cx: &EndContext<'_, '_>) -> bool {
        self != Self::NEVER && cx.faults.losses.is_none_or(|budget| self.0 <= budget)
    }
}

impl Add for Losses {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self(self.0.saturating_add(other.0))
    }
}

/// Returns the fewest losses with which a pair can stay at a position, given its `least` sets of debts there.
pub(super) fn losses_to_stay(cx: &EndContext<'_, '_>, pair: &PairView<'_>, at: &Position, least: &[Debts]) -> Losses {
    for side in 0..pair.sides.len() {
        let face = pair.face(at, side);
        if !face.is_quiet || face.repeated.iter().any(|place| is_urgent(pair, at, pair.debt(side, place))) {
            return Losses::NEVER;
        }
    }

    let fewest = least.iter().map(|debts| losses_of(cx, pair, at, debts)).min();
    fewest.filter(|losses| losses.is_affordable(cx)).unwrap_or(Losses::NEVER)
}

/// Returns how many losses remove the urgent ones of these debts.
fn losses_of(cx: &EndContext<'_, '_>, pair: &PairView<'_>, at: &Position, debts: &[Debt]) -> Losses {
    let mut losses = Losses::NONE;
    for &debt in debts {
        // One loss removes a message together with its retransmissions.
        let is_counted = debt.is_retransmission && debts.contains(&Debt { is_retransmission: false, ..debt });
        if is_counted && !cx.lacks(Guard::LostRetransmission) || !is_urgent(pair, at, debt) {
            continue;
        }

        let receiver = pair.sides[usize::from(debt.receiver)].side.node();
        let may_be_lost = cx.faults.lossy[receiver] && !cx.lacks(Guard::LostDebts);
        losses = losses + if may_be_lost { Losses(1) } else { Losses::NEVER };
    }
    losses
}

/// Returns whether a message, or an answer that follows from it, must change a node of the pair.
fn is_urgent(pair: &PairView<'_>, at: &Position, first: Debt) -> bool {
    let mut messages = Debts::from(&[first]);

    let mut done_count = 0;
    while let Some(&message) = messages.get(done_count) {
        match pair.fate(at, message) {
            Fate::Changes => return true,
            Fate::Absent | Fate::Ignored | Fate::Dead | Fate::Waits => {}
            Fate::Answered(output) => {
                for answer in pair.debts(message.receiver.into(), output) {
                    if !messages.contains(&answer) {
                        messages.push(answer);
                    }
                }
            }
        }
        done_count += 1;
    }
    false
}
