//! When are two decoupled states one?
//!
//! A decoupled state has a *centre* (the servers), fault budgets, and for each *leaf* (a client) a set of its possible
//! states. It stands for each *combination* of one member of each set. Different orders of the same writes often lead to
//! the same centre, with sets that differ in only one leaf:
//!
//! ```text
//!            centre   set of A            set of B
//! s          free     idle, asking        done
//! t          free     refused             done, releasing
//! widened    free     idle, asking,       done
//!                     refused
//! ```
//!
//! Apart from A, `t` has all that `s` has. So each member of A in `t` can be combined with the other sets of `s`, and `s` is
//! *widened* by them before it is expanded. Each combination of the result is one of `s` or of `t`, so none is added. The
//! wider state covers more of the later ones.

use quorate_system::system::Budgets;

use super::sets::MemberSets;
use super::space::StarState;

/// The leaf in which `other` can widen a state with the same centre. It must have the same budgets, and all members of every
/// other leaf, at no higher cost.
pub(super) fn widened_leaf(sets: &mut MemberSets, state: &StarState, other: &StarState) -> Option<usize> {
    debug_assert_eq!(state.centre, other.centre);
    let leaves = 0..state.sets.len();

    // Most pairs fail this quick test.
    let mut surely_lacking = leaves.clone().filter(|leaf| !sets.may_be_within(state.sets[*leaf], other.sets[*leaf]));
    if state.left != other.left || surely_lacking.nth(1).is_some() {
        return None;
    }

    let mut lacking = leaves.filter(|leaf| sets.surcharge(state.sets[*leaf], other.sets[*leaf]) != Some(Budgets::ZERO));
    lacking.next().filter(|_| lacking.next().is_none())
}

/// A state with the members that `other` adds to it. `None` if it adds none.
///
/// Both sets of the leaf are closed under local moves, and so is their union.
pub(super) fn widened(sets: &mut MemberSets, state: &StarState, other: &StarState) -> Option<StarState> {
    let leaf = widened_leaf(sets, state, other)?;

    let mut widened = state.clone();
    widened.sets[leaf] = sets.union(state.sets[leaf], other.sets[leaf]);
    (widened != *state).then_some(widened)
}
