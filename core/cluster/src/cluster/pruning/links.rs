//! What does pruning leave of the messages between a caller and its callee?
//!
//! | in the inbox of | a message of an abandoned call | becomes |
//! |---|---|---|
//! | the caller | an answer | nothing |
//! | the callee | a write | an orphan |
//! | the callee | a read | nothing, or an orphan on a connection |

use quorate_system::system::{PruningGuess, PruningRule, Word};

use super::calls::Calls;
use super::pruner::{AbandonedIx, Inboxes, LinkInbox, Pruner};
use crate::behaviour::{AbandonedCalls, CallMessage, Input, Mark};
use crate::cluster::rules::{Flights, message_of, renumbered};
use crate::cluster::words::Words;

/// More orphans between two nodes suggest an endless loop.
const ORPHANS_MAX: usize = 4;
/// If equal orphans are not counted, so many stand for any larger number.
const MANY: usize = 2;

impl Pruner {
    /// The flight at a place in the inbox of a node, if it is an orphan that stands for two or more.
    pub(crate) fn one_of_many(&self, words: &Words, node: usize, word: Word, place: usize) -> Option<u32> {
        let calls = Calls::of(words.graphs()).filter(|_| !self.counts_orphans)?;
        let inbox = words.inbox(node, word);
        let flight = inbox[place];

        let copy_count = inbox.iter().filter(|other| **other == flight).count();
        (is_orphan(calls, node, flight) && copy_count >= MANY).then_some(flight)
    }

    /// Drops the dead letters to `caller` and the answers of its `abandoned` calls, and turns their requests into orphans.
    pub(crate) fn prune_link(
        &mut self,
        words: &Words,
        [caller, callee]: [usize; 2],
        abandoned: AbandonedIx,
        inboxes: &mut Inboxes,
    ) {
        if !self.is_pruned([caller, callee]) {
            return;
        }
        let before = [inboxes[caller], inboxes[callee]];

        let of_caller = LinkInbox { caller, callee, abandoned, inbox: inboxes[caller] };
        let known = self.answers.get(&of_caller).copied();
        inboxes[caller] = known.unwrap_or_else(|| self.pruned_answers(words, of_caller));

        // A node that calls itself has only one inbox, so this one is read afterwards.
        let of_callee = LinkInbox { inbox: inboxes[callee], ..of_caller };
        let known = self.requests.get(&of_callee).copied();
        let (requests, refuted) = known.unwrap_or_else(|| self.pruned_requests(words, of_callee));
        inboxes[callee] = requests;

        self.outcome.refuted = refuted.or(self.outcome.refuted);
        self.outcome.change_count += u64::from(before != [inboxes[caller], inboxes[callee]]);
    }

    /// The inbox of a caller without its dead letters, and the answers that it would ignore.
    fn pruned_answers(&mut self, words: &Words, link: LinkInbox) -> u32 {
        let LinkInbox { caller, callee, abandoned, inbox } = link;
        let abandoned = &self.abandoned[abandoned as usize];
        let is_dead = self.drops_dead_letters && *abandoned == AbandonedCalls::All;
        let calls = Calls::of(words.graphs());

        let pruned = edit_inbox(words, [callee, caller], inbox, |message| {
            let answer = calls.and_then(|calls| calls.call_of(caller, message)).filter(|call| call.is_answer);
            match calls.zip(answer) {
                _ if is_dead => None,
                Some((_, call)) if abandoned.contains(call) => None,
                Some((calls, call)) => Some(self.without_restarts(calls, caller, call, caller, message)),
                None => Some(message),
            }
        });
        self.answers.insert(link, pruned);
        pruned
    }

    /// The inbox of a callee with orphans for the abandoned requests, and the guess that it refutes.
    fn pruned_requests(&mut self, words: &Words, link: LinkInbox) -> (u32, Option<PruningGuess>) {
        let LinkInbox { caller, callee, abandoned, inbox } = link;
        let Some(calls) = Calls::of(words.graphs()) else { return (inbox, None) };

        let mut pruned = edit_inbox(words, [caller, callee], inbox, |message| {
            let request = calls.call_of(callee, message).filter(|call| !call.is_answer);
            let Some(call) = request else { return Some(message) };
            let message = self.without_restarts(calls, caller, call, callee, message);

            let is_newly_abandoned = call.tag.is_some() && self.abandoned[abandoned as usize].contains(call);
            if is_newly_abandoned { self.abandon_request(words, calls, callee, message) } else { Some(message) }
        });
        if !self.counts_orphans {
            pruned = with_few_copies(words, calls, callee, pruned);
        }

        let result = (pruned, self.refuted_by_requests(words, calls, [caller, callee], pruned));
        self.requests.insert(link, result);
        result
    }

    /// A message of a call without the count of its caller's restarts, if the caller forgets that.
    fn without_restarts(
        &self,
        calls: Calls<'_>,
        caller: usize,
        call: CallMessage<'_>,
        receiver: usize,
        message: u32,
    ) -> u32 {
        let is_forgotten = call.restarts.is_some() && self.forgets_restarts(calls, caller);
        if is_forgotten { calls.call_without_restarts(receiver, message) } else { message }
    }

    /// The orphan that a request becomes. `None` for a read that is dropped.
    fn abandon_request(&mut self, words: &Words, calls: Calls<'_>, callee: usize, request: u32) -> Option<u32> {
        let graphs = words.graphs();
        let orphan = calls.orphaned(callee, request);

        let is_read = graphs.behaviour().has_mark(Input::Message(graphs.message(callee, request).message), Mark::Slot);
        if is_read && !graphs.channels().are_connected(graphs.sender(callee, request), callee) {
            self.reads.add(callee, orphan, request);
            return None;
        }
        (!self.lacks(PruningRule::Orphans)).then_some(orphan)
    }

    /// The guess that is wrong, if the requests of `caller` in an inbox show a loop that pruning does not keep finite.
    fn refuted_by_requests(
        &self,
        words: &Words,
        calls: Calls<'_>,
        link @ [caller, callee]: [usize; 2],
        inbox: u32,
    ) -> Option<PruningGuess> {
        let graphs = words.graphs();
        let messages = words.numbered_inbox(callee, inbox).iter().map(|flight| message_of(*flight));

        let mut orphan_count = 0;
        let mut is_beyond_bound = false;
        for message in messages.filter(|message| graphs.sender(callee, *message) == caller) {
            if let Some(request) = calls.call_of(callee, message).filter(|call| !call.is_answer) {
                orphan_count += usize::from(request.tag.is_none());
                is_beyond_bound |= graphs.is_excess(callee, message);
            }
        }

        // If so many requests differ, only the model can bound them: by its list of abandoned calls.
        if is_beyond_bound || orphan_count > MANY * ORPHANS_MAX {
            return Some(PruningGuess::Unnamed(link));
        }
        (self.counts_orphans && orphan_count > ORPHANS_MAX).then_some(PruningGuess::FewOrphans(link))
    }
}

/// An inbox of `receiver` after `edit` has replaced or dropped each message from `sender`.
fn edit_inbox(
    words: &Words,
    [sender, receiver]: [usize; 2],
    inbox: u32,
    mut edit: impl FnMut(u32) -> Option<u32>,
) -> u32 {
    let before = words.numbered_inbox(receiver, inbox);

    let mut after = Flights::new();
    for &flight in before {
        let message = message_of(flight);
        let edited = if words.graphs().sender(receiver, message) == sender { edit(message) } else { Some(message) };
        after.extend(edited.map(|edited| renumbered(flight, edited)));
    }

    if after[..] == *before { inbox } else { words.number_flights(receiver, after.to_vec()) }
}

/// An inbox without the equal orphans beyond those that stand for any number.
fn with_few_copies(words: &Words, calls: Calls<'_>, receiver: usize, inbox: u32) -> u32 {
    let before = words.numbered_inbox(receiver, inbox);
    let is_surplus =
        |at: usize| at >= MANY && before[at - MANY] == before[at] && is_orphan(calls, receiver, before[at]);

    let after = Vec::from_iter((0..before.len()).filter(|at| !is_surplus(*at)).map(|at| before[at]));
    if after == before { inbox } else { words.number_flights(receiver, after) }
}

fn is_orphan(calls: Calls<'_>, receiver: usize, flight: u32) -> bool {
    calls.call_of(receiver, message_of(flight)).is_some_and(|call| call.tag.is_none())
}
