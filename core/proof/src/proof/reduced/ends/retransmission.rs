//! Which messages does a node declare to retransmit, and is that the same for interchangeable nodes?
//!
//! A retransmitted message must arrive again and again, so it can rule out a deadlock. The declaration is no step, and
//! the round has not verified its symmetry. Say that a leader retransmits to every follower but the last. The pair of
//! the leader and the first follower must then not stand for the pair with the last one.

use quorate_system::system::Word;

use super::context::{EndContext, Halt};
use super::slot_messages::SlotMessages;
use crate::proof::bits::Bits;
use crate::proof::reduced::guards::Guard;

/// The retransmissions on which the analysis relies, by the slot of their sender.
#[derive(Default)]
pub(super) struct Retransmissions(SlotMessages);

impl Retransmissions {
    /// Returns those of the `sent` messages that their sender retransmits in this slot. Both sets have places, which
    /// count the messages from the sender to the receiver.
    pub(super) fn among(
        &mut self,
        cx: &EndContext<'_, '_>,
        [sender, receiver]: [usize; 2],
        slot: Word,
        sent: &Bits,
    ) -> Bits {
        let channel = cx.tables.channel(sender, receiver);
        let places: Bits = sent
            .iter()
            .filter(|place| cx.events.retransmits(slot, cx.tables.receipt(channel[*place as usize])))
            .collect();

        if !places.is_empty() && !cx.exchanges.is_empty() {
            self.0.add(sender, &[slot], places.iter().map(|place| channel[place as usize]).collect());
        }
        places
    }

    /// Gives up unless each of these retransmissions is also declared after any of the round's exchanges of nodes.
    pub(super) fn verify_symmetry(mut self, cx: &mut EndContext<'_, '_>) -> Result<(), Halt> {
        if cx.lacks(Guard::SymmetricRetransmission) {
            return Ok(());
        }
        self.0.close_under(&cx.exchanges, cx.tables, &mut cx.meter)?;

        for (_, slot, messages) in self.0.iter() {
            for message_id in messages.iter() {
                if !cx.events.retransmits(slot, cx.tables.receipt(message_id)) {
                    return Err(Halt::GiveUp);
                }
            }
            cx.meter.spend(messages.iter().count())?;
        }
        Ok(())
    }
}
