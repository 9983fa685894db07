//! Which messages can be lost because of another fault, and so need no budget?
//!
//! A client sends a request to a server that crashes. The request may arrive while the server is down, or only after its
//! restart. So as long as the server is down, losing the request is a step. There are three such losses:
//!
//! | the message | can be lost |
//! |---|---|
//! | is on its way to a node that is down | if it is the next to arrive |
//! | is a request that has outlived its connection | unless another one must follow it |
//! | is one of the [first sends](crate::cluster::nodes) of a node that has crashed before any step | if it is the last that the node has sent |
//!
//! A connection has its own rules for a crash, so the first and the last row are about other messages.

use quorate_system::system::Word;

use super::moves::Delivery;
use super::{Move, Steps};
use crate::cluster::nodes::Starts;
use crate::cluster::rules::{Channel, Order, is_late, is_late_in_order, message_of};

/// The kind of free loss that the flight at `place` may have, if any. Whether it has, can depend on its sender.
pub(super) fn free_loss(steps: &Steps, node: usize, word: Word, place: usize, is_head: bool) -> Option<Delivery> {
    let graphs = steps.graphs();
    let crashes = steps.rules().crashes();
    let inbox = steps.words().inbox(node, word);
    let message = message_of(inbox[place]);

    if graphs.is_on_connection(node, message) {
        let channel = |flight: &u32| Channel::of(*flight, |message| graphs.channel(node, message));
        let is_last = inbox.get(place + 1).is_none_or(|next| channel(next) != channel(&inbox[place]));
        let may_be_lost = if is_late_in_order(inbox[place]) { is_last } else { is_head && is_late(inbox[place]) };
        return may_be_lost.then_some(Delivery::Unheard);
    }
    if is_head && crashes.loses_unheard && steps.words().state(node, word).is_down() {
        return Some(Delivery::Unheard);
    }

    let channel = graphs.channel(node, message);
    let is_last = match channel.order {
        Order::Any => is_head,
        Order::Kept => inbox[place + 1..].iter().all(|it| graphs.sender(node, message_of(*it)) != channel.sender),
    };
    let may_be_unsent = crashes.loses_first_sends
        && steps.rules().targets().crashing[channel.sender]
        && Starts(graphs).sends(channel.sender).iter().any(|(sent, _)| *sent == graphs.message(node, message).message);
    (is_last && may_be_unsent).then_some(Delivery::Unsent)
}

/// Whether the sender of its message allows a free loss in this state.
#[cold]
pub(super) fn allows_free_loss(steps: &Steps, node: usize, step: &Move<'_>, state: &[Word]) -> bool {
    let graphs = steps.graphs();
    let message = steps.words().message_at(node, state[node], step.number as usize);
    let sent = graphs.message(node, message);
    let sender = steps.words().state(sent.from as usize, state[sent.from as usize]);

    if step.delivery == Delivery::Unsent {
        return sender.is_down()
            && sender.has_only_started
            && Starts(graphs).sends(sent.from as usize).contains(&(sent.message, sender.storage));
    }

    // One flight stands for all copies that its sender will retransmit, and a crash loses only some of those. A sender that
    // is not going does not show whether it will.
    let may_retransmit =
        graphs.behaviour().outline().premises.has_retransmission && steps.rules().inbox().keeps_delivered;
    !may_retransmit || sender.is_going() && !steps.is_retransmitted(state, node, message)
}
