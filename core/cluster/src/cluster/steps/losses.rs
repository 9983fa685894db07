//! Which losses does the [assumption about resends](crate::model::Protocol::RETRY_BOUND) exclude?
//!
//! A client has one resend, and uses it. The server gets both requests and answers twice. Losing the first answer is
//! allowed, because the second is still in flight. Losing the second too leaves the client waiting with no resend left.
//! That breaks the assumption, so this step is excluded.
//!
//! Any other assumption can disable every kind of step. This one is evaluated only for a step that loses a message. So it
//! removes no run without a loss, whatever its condition says. In particular it cannot hide a server that receives a
//! resend and ignores it.
//!
//! Two rules keep the assumption from making a run stuck:
//!
//! - A message counts as lost only if a further resend could arrive. None reaches a node that stays down or cut off.
//! - An excluded step that is no fault, such as a broadcast while one receiver is down, still counts as enabled.

use quorate_system::system::{StepKind, Successors, Word};

use super::{Delivery, Move, Steps};
use crate::cluster::rules::WHOLE;
use crate::model::{InFlightAcrossSides, InFlightAtCrash};

/// Whether a step of `node` out of `state` removes a message that has not arrived, or sends one that cannot arrive.
pub(super) fn step_loses_message(steps: &Steps, node: usize, step: &Move<'_>, state: &[Word]) -> bool {
    let may_resend = steps.rules().environment().crashes.restart;
    let is_drop = step.kind == StepKind::Drop && (step.delivery == Delivery::Plain || may_resend);
    let may_keep_back = step.within.is_some() && steps.rules().crashes().loses_first_sends && may_resend;

    is_drop
        || may_keep_back
        || empties_inbox(steps, node, step, state)
        || step.sends().any(|(receiver, _)| is_lost_at_once(steps, node, receiver, state))
}

/// Whether the start of the partition `split` loses a message that is in flight between two sides.
pub(super) fn partition_loses_message(steps: &Steps, split: Word, state: &[Word]) -> bool {
    partitions_lose_resends(steps)
        && (0..steps.rules().node_count()).any(|node| steps.words().cut(node, state[node], split) != state[node])
}

/// Whether the assumption excludes the step whose edits `out` has so far. `loses_message` is called only if it is made.
#[inline(always)]
pub(super) fn is_excluded_loss(
    steps: &Steps,
    loses_message: impl FnOnce() -> bool,
    state: &[Word],
    out: &Successors,
) -> bool {
    steps.judge().conditions().assume_enough_resends()
        && !out.ignores_assumptions()
        && loses_message()
        && leaves_no_resend(steps, state, out.unfinished())
}

/// Whether `edits` lead from `state` to a state in which a node waits with no resend left.
#[cold]
fn leaves_no_resend(steps: &Steps, state: &[Word], edits: &[(u32, Word)]) -> bool {
    let mut after = state.to_vec();
    for (position, word) in edits {
        after[*position as usize] = *word;
    }
    steps.judge().lacks_resend(&after)
}

/// Whether a step is a crash that loses the messages which wait for its node.
fn empties_inbox(steps: &Steps, node: usize, step: &Move<'_>, state: &[Word]) -> bool {
    step.kind.is_crash() && crashes_lose_resends(steps) && !steps.words().inbox(node, state[node]).is_empty()
}

/// Whether a message that is sent in `state` is lost, because its receiver is down or on another side.
fn is_lost_at_once(steps: &Steps, sender: usize, receiver: usize, state: &[Word]) -> bool {
    let split = steps.layout().split_of(state);
    let is_cut_off = split != WHOLE && steps.is_lost_between(split, sender, receiver);
    let is_down = steps.words().state(receiver, state[receiver]).is_down();
    is_cut_off && partitions_lose_resends(steps) || is_down && crashes_lose_resends(steps)
}

/// Whether a crash loses messages that a further resend could replace.
fn crashes_lose_resends(steps: &Steps) -> bool {
    let crashes = &steps.rules().environment().crashes;
    crashes.in_flight == InFlightAtCrash::Lost && (crashes.restart || !steps.rules().edition().ignores_futile_resends)
}

/// Whether a partition loses messages that a further resend could replace.
fn partitions_lose_resends(steps: &Steps) -> bool {
    let partitions = &steps.rules().environment().partitions;
    partitions.in_flight == InFlightAcrossSides::Lost
        && (partitions.heal || !steps.rules().edition().ignores_futile_resends)
}
