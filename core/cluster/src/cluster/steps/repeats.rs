//! Messages that [replace](crate::cluster#repeated-reads) earlier ones.
//!
//! A read and its answer have one *slot*. Suppose that a client gives up a read and repeats it. Sending the repeat
//! removes the first request, or its answer if the server has already handled it. The client would ignore that answer,
//! and without this rule its retries could fill the network.

use quorate_system::system::Word;

use crate::behaviour::{Input, Mark};
use crate::cluster::rules::message_of;
use crate::cluster::words::Words;

/// Removes what a bundle from `node` to `peer` replaces, in both directions. `nodes` has the word of each node.
pub(super) fn remove_replaced(words: &Words, node: usize, peer: usize, bundle: u32, nodes: &mut [Word]) {
    if !words.rules().has_slots() {
        return;
    }

    let graphs = words.graphs();
    let behaviour = graphs.behaviour();
    let sent = graphs.bundle(peer, bundle).iter().map(|message| graphs.message(peer, *message).message);
    for repeat in sent.filter(|message| behaviour.has_mark(Input::Message(*message), Mark::Slot)) {
        remove_slot(words, node, peer, repeat, nodes);
        remove_slot(words, peer, node, repeat, nodes);
    }
}

/// Removes the messages from `sender` to `receiver` that have the slot of `repeat`. The rest keep their order.
fn remove_slot(words: &Words, sender: usize, receiver: usize, repeat: u32, nodes: &mut [Word]) {
    let inbox = words.inbox(receiver, nodes[receiver]);
    if inbox.iter().any(|flight| is_replaced(words, sender, receiver, *flight, repeat)) {
        let rest = inbox.iter().copied().filter(|flight| !is_replaced(words, sender, receiver, *flight, repeat));
        nodes[receiver] = words.intern(receiver, words.state_number(receiver, nodes[receiver]), rest.collect());
    }
}

/// Whether an entry in the inbox of `receiver` comes from `sender`, and has the slot of `repeat`.
fn is_replaced(words: &Words, sender: usize, receiver: usize, flight: u32, repeat: u32) -> bool {
    let sent = words.graphs().message(receiver, message_of(flight));
    sent.from as usize == sender && words.graphs().behaviour().have_same_slot([sent.message, repeat])
}
