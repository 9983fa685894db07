//! Which requests can arrive after the notice that their connection has closed?
//!
//! A real server serves each connection on its own, so a request of the old one can take effect after those of the next. A
//! server in a model knows only the client, and its handler of the notice ends that client's one session. Take a database:
//!
//! | request | before the notice | after the notice | so it |
//! |---|---|---|---|
//! | `UPDATE`, outside a transaction | changes the row | changes the row | can be late |
//! | `COMMIT` | commits | finds no transaction | belongs to the session |
//! | `BEGIN` | is undone | opens a transaction that the client does not know of | belongs to the session |
//!
//! So a request can be late where it does the same in both orders, and the server ends in the same state. That is tested when the notice overtakes
//! it, and again when it arrives: by then the client may have opened another transaction, which is none of this request.
//! A request that belongs to the session arrives before the notice, or is lost.

use std::sync::atomic::Ordering;

use quorate_system::system::Word;

use super::Words;
use crate::cluster::nodes::NodeEvent;
use crate::cluster::rules::{Order, as_late, is_late, is_late_in_order, message_of};

impl Words {
    /// Whether a flight can arrive at `node` in this state, as far as its connection is concerned.
    #[inline]
    pub(crate) fn fits_session(&self, node: usize, state: u32, flight: u32) -> bool {
        !is_late(flight) || self.is_outside_session(node, state, message_of(flight))
    }

    /// What is left of these requests of one client, once its notice has overtaken them at `node` in this word.
    pub(crate) fn late_requests(&self, node: usize, word: Word, overtaken: &[u32]) -> Vec<u32> {
        let state = self.state_number(node, word);
        let channel = self.graphs.channel(node, message_of(overtaken[0]));

        let mut late = Vec::new();
        for &flight in overtaken {
            if self.is_outside_session(node, state, message_of(flight)) {
                late.push(flight);
                continue;
            }

            // The requests behind it may rely on it, as those behind a `BEGIN` do.
            self.has_session_request.store(true, Ordering::Relaxed);
            if channel.order == Order::Kept {
                break;
            }
        }

        // An inbox can keep the order for one closed connection of each client. The requests of a second one get every order.
        let is_of_client = |flight: &u32| self.graphs.sender(node, message_of(*flight)) == channel.sender;
        let is_second = self.inbox(node, word).iter().any(|flight| is_late_in_order(*flight) && is_of_client(flight));
        let order = if late.len() > 1 && !is_second { channel.order } else { Order::Any };
        late.into_iter().map(|flight| as_late(flight, order)).collect()
    }

    /// Whether a notice has overtaken a request that belongs to its session.
    pub(crate) fn has_session_request(&self) -> bool {
        self.has_session_request.load(Ordering::Relaxed)
    }

    /// Whether a request does the same before and after the notice of its sender, and both orders end in one state.
    fn is_outside_session(&self, node: usize, state: u32, request: u32) -> bool {
        let Some(notice) = self.graphs.channels().notice(node, self.graphs.sender(node, request)) else { return true };
        let effect = |state, message| self.graphs.effect(node, state, NodeEvent::Deliver(message));
        let is_going = |state| self.graphs.state(node, state).is_going();

        // A handler that fails or passes a bound must be able to run, so that a search reports it.
        let in_session = effect(state, request);
        let closed = effect(state, notice).state;
        if !is_going(in_session.state) || !is_going(closed) {
            return true;
        }

        let outside = effect(closed, request);
        (&in_session.sends, in_session.facts) == (&outside.sends, outside.facts)
            && (in_session.state == state) == (outside.state == closed)
            && effect(in_session.state, notice).state == outside.state
    }
}
