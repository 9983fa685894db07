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
//! So a request can be late where the server ends in the same state in both orders. That is tested when the notice overtakes
//! it, and again when it arrives: by then the client may have opened another transaction, which is none of this request.
//! A request that belongs to the session arrives before the notice, or is lost.

use std::sync::atomic::Ordering;

use super::Words;
use crate::cluster::nodes::NodeEvent;
use crate::cluster::rules::{Order, as_late, is_late, message_of};

impl Words {
    /// Whether a flight can arrive at `node` in this state, as far as its connection is concerned.
    #[inline]
    pub(crate) fn fits_session(&self, node: usize, state: u32, flight: u32) -> bool {
        !is_late(flight) || self.is_outside_session(node, state, message_of(flight))
    }

    /// What is left of these requests of one client, once its notice has overtaken them at `node` in this state.
    pub(crate) fn late_requests(&self, node: usize, state: u32, overtaken: &[u32]) -> Vec<u32> {
        let mut late = Vec::new();
        for &flight in overtaken {
            if self.is_outside_session(node, state, message_of(flight)) {
                late.push(as_late(flight));
                continue;
            }

            // The requests behind it may rely on it, as those behind a `BEGIN` do.
            self.has_session_request.store(true, Ordering::Relaxed);
            if self.graphs.channel(node, message_of(flight)).order == Order::Kept {
                break;
            }
        }
        late
    }

    /// Whether a notice has overtaken a request that belongs to its session.
    pub(crate) fn has_session_request(&self) -> bool {
        self.has_session_request.load(Ordering::Relaxed)
    }

    /// Whether a request and the notice of its sender leave `node` in the same state in either order.
    fn is_outside_session(&self, node: usize, state: u32, request: u32) -> bool {
        let Some(notice) = self.graphs.channels().notice(node, self.graphs.sender(node, request)) else { return true };

        // A handler may fail or pass a bound, and the node then takes no further message.
        let after = |state: u32, message: u32| match self.graphs.state(node, state).is_going() {
            true => self.graphs.effect(node, state, NodeEvent::Deliver(message)).state,
            false => state,
        };
        let served = after(state, request);

        // A request that does so itself must be able to arrive, so that a search reports it.
        !self.graphs.state(node, served).is_going() || after(served, notice) == after(after(state, notice), request)
    }
}
