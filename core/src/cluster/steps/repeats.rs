//! Messages that [replace](crate::cluster#repeated-reads) earlier ones.

use crate::behaviour::{Input, Mark};
use crate::cluster::rules::message_of;
use crate::cluster::words::Words;
use crate::system::Word;

/// Removes what a bundle from `node` to `peer` replaces, in both directions. `nodes` has the word of each node.
pub(super) fn remove_replaced(words: &Words, node: usize, peer: usize, bundle: u32, nodes: &mut [Word]) {
    if !words.rules().has_slots() {
        return;
    }
    let graphs = words.graphs();
    let behaviour = graphs.behaviour();
    let sent = graphs.bundle(peer, bundle).iter().map(|message| graphs.message(peer, *message).message);
    for repeat in sent.filter(|message| behaviour.has_mark(Input::Message(*message), Mark::Slot)) {
        for (sender, receiver) in [(node, peer), (peer, node)] {
            let is_replaced = |flight: &u32| {
                let message = message_of(*flight);
                graphs.sender(receiver, message) == sender
                    && behaviour.have_same_slot([graphs.message(receiver, message).message, repeat])
            };
            let inbox = words.inbox(receiver, nodes[receiver]);
            if inbox.iter().any(is_replaced) {
                let rest = inbox.iter().copied().filter(|flight| !is_replaced(flight));
                nodes[receiver] = words.intern(receiver, words.state_number(receiver, nodes[receiver]), rest.collect());
            }
        }
    }
}
