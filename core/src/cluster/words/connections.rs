//! What closing a connection does to the inbox at one of its ends.

use super::Words;
use crate::cluster::rules::{Flights, message_of};
use crate::system::Word;

impl Words {
    /// The word of `node` without the messages from `peer`.
    pub(crate) fn without_messages_of(&self, node: usize, word: Word, peer: usize) -> Word {
        let is_kept = |flight: &u32| self.graphs.sender(node, message_of(*flight)) != peer;
        let rest = self.inbox(node, word).iter().copied().filter(is_kept);
        self.intern(node, self.state_number(node, word), rest.collect())
    }

    /// The word of `node` with a notice after the messages from `peer`, unless that is the last of them. A node that is
    /// down had no connection: it gets no notice, and none of the messages that waited for it.
    pub(crate) fn with_notice(&self, node: usize, word: Word, peer: usize) -> Word {
        let Some(notice) = self.graphs.connections().notice(node, peer).filter(|_| !self.state(node, word).is_down())
        else {
            return self.without_messages_of(node, word, peer);
        };
        let (mut flights, sender) = (Flights::from_slice(self.inbox(node, word)), |it| self.graphs.sender(node, it));
        if flights.iter().map(|flight| message_of(*flight)).rfind(|message| sender(*message) == peer) != Some(notice) {
            self.rules().inbox().add(&mut flights, notice, sender);
        }
        self.intern(node, self.state_number(node, word), flights[..].into())
    }

    /// Whether a notice from `peer` is on its way to `node`, apart from the message at the place `taken`.
    pub(crate) fn awaits_notice(&self, node: usize, word: Word, peer: usize, taken: Option<usize>) -> bool {
        let (notice, mut flights) =
            (self.graphs.connections().notice(node, peer), self.inbox(node, word).iter().enumerate());
        flights.any(|(place, flight)| Some(message_of(*flight)) == notice && Some(place) != taken)
    }
}
