//! Which messages can never change a node again, and what is a state without them?
//!
//! A client asks three servers, and continues after two answers. The third call stays in the real state in many forms,
//! which multiply all that follows. *Pruning* leaves two of them:
//!
//! ```text
//! the client lists the call   in flight          pruned: the client lists nothing, and in flight is
//! yes                         the request        the request, as an orphan
//! yes                         "granted"          nothing
//! yes                         "refused"          nothing
//! yes                         nothing: a loss    nothing
//! no                          nothing            nothing
//! ```
//!
//! An *orphan* is a request under a tag that no node awaits. An abandoned [read](super::reads) is dropped, and so is a
//! *dead letter*, a message to a node that is down for good.
//!
//! A client that retries while its server is down makes orphans without end. The search then starts again, and keeps at most
//! two equal ones, which stand for *two or more*.
//!
//! # Why no run is lost
//!
//! Each real step is a step between the pruned states, up to the tags of calls, or changes no pruned state:
//!
//! 1. A dropped answer changes only the list of its receiver, by the promises of [`TaggedCalls`]. A dead letter never
//!    arrives. Without them no step is disabled: they can only hold up a tick. Losing either spends budget, and frees the
//!    timers between its two nodes. So the rows have such a loss without a message. On a connection it would do more, and
//!    nothing is pruned.
//! 2. The request of an abandoned call may still take effect, so it stays. Its callee treats the orphan alike.
//! 3. A later call may take the tag that the list has kept in use. It cannot get the old answer: all messages with
//!    that tag are renamed or dropped in the step that abandons the call. For a hub, that is an echo.
//! 4. No callee has the tag in its state, because it answers in the step that takes the request. That is verified at
//!    each delivery. If it fails, or a mark refers to the tag, the call *needs its tag*, and the search starts again
//!    without pruning.
//! 5. A step that takes one of two or more orphans leaves one, or two or more. The rows have both.
//! 6. A call also has the count of its caller's restarts, so that an old answer is not taken for a new one. After 3 there is no
//!    old answer. So a leaf forgets that count, unless it names anything else by it.
//!
//! A fair run stays fair, because equal messages share one unit of fairness in the real system too. The losses of 1 and the
//! orphans of 5 add runs. If a finding needs those, it does not replay, and the search starts again without pruning.

use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

use super::reads::DroppedReads;
use super::value::{PartValue, canonical};
use crate::behaviour::{AbandonedCalls, CallMessage, Input, Mark, TaggedCalls};
use crate::cluster::rules::{Rules, left_of, message_of, with_message};
use crate::cluster::steps::Move;
use crate::cluster::words::Words;
use crate::system::{Forgetting, ForgettingRule, Pruning, PruningGuess, Word};

/// More orphans between two nodes suggest an endless loop.
const ORPHANS_MAX: usize = 4;
/// If equal orphans are not counted, so many stand for any larger number.
const MANY: usize = 2;

/// The number of an [`AbandonedCalls`]. It is all that pruning a part needs to know of a hub.
pub(super) type AbandonedIx = u32;

type HubWords = SmallVec<[Word; 4]>;

/// Prunes the parts and the hubs of one star.
pub(super) struct Pruner<'a> {
    words: &'a Words,
    /// `None` if calls stay as they are.
    calls: Option<&'a dyn TaggedCalls>,
    hubs: Vec<usize>,
    pruning: Pruning,
    drops_dead_letters: bool,
    reads: DroppedReads,
    disabled_rule: Option<ForgettingRule>,
    outcome: Forgetting,

    abandoned: IndexSet<AbandonedCalls, FxBuildHasher>,
    /// The results of [`abandoned_by`](Self::abandoned_by), by its arguments.
    abandoned_by: FxHashMap<(usize, u32, usize), AbandonedIx>,
    /// The results of [`pruned_state`](Self::pruned_state), by the node and its state.
    states: FxHashMap<(usize, u32), u32>,
    /// The results of [`prune_between_hubs`](Self::prune_between_hubs), by the words of the hubs.
    centres: FxHashMap<HubWords, HubWords>,
}

/// One end of the link between two nodes.
struct LinkEnd<'i> {
    node: usize,
    /// The number of an inbox of the node, which has all messages from the other end.
    inbox: &'i mut u32,
}

impl<'a> Pruner<'a> {
    /// Returns `None` if there is nothing to prune in this cluster.
    pub(super) fn new(
        words: &'a Words,
        hubs: &[usize],
        pruning: Pruning,
        disabled_rule: Option<ForgettingRule>,
    ) -> Option<Self> {
        let rules = words.rules();
        let calls = words.graphs().behaviour().tagged_calls().filter(|_| rules.may_rename_calls());

        // On a connection a message decides about notices, and its loss resets the others. Dead letters alone are not worth
        // the losses without a message.
        let is_loss_noticed = rules.has_connections() || calls.is_none() && frees_timers_by_loss(rules);
        if is_loss_noticed && disabled_rule != Some(ForgettingRule::UnnoticedLosses) {
            return None;
        }

        let crashes = &rules.environment().crashes;
        let are_crashes_lasting = !crashes.restart || disabled_rule == Some(ForgettingRule::LastingCrashes);
        let drops_dead_letters = crashes.total.allows_any() && are_crashes_lasting;

        (drops_dead_letters || calls.is_some()).then(|| Self {
            words,
            calls,
            hubs: hubs.to_vec(),
            pruning,
            drops_dead_letters,
            reads: DroppedReads::default(),
            disabled_rule,
            outcome: Forgetting::default(),
            abandoned: IndexSet::default(),
            abandoned_by: FxHashMap::default(),
            states: FxHashMap::default(),
            centres: FxHashMap::default(),
        })
    }

    /// What has happened to the calls so far. `None` if it prunes only dead letters, which renames nothing.
    pub(super) fn outcome(&mut self) -> Option<Forgetting> {
        let calls = self.calls?;
        if let Some([caller, callee]) = self.reads.first_with_effect(self.words.graphs(), calls) {
            self.refute_untagged(caller, callee);
        }

        let has_further_runs = self.hides_losses() || !self.pruning.counts_orphans;
        Some(Forgetting { has_changed: self.outcome.has_changed || has_further_runs, has_further_runs, ..self.outcome })
    }

    /// Records that a call between two nodes needs its tag.
    fn refute_untagged(&mut self, caller: usize, callee: usize) {
        let are_hubs = self.hubs.contains(&caller) && self.hubs.contains(&callee);
        self.outcome.refuted = Some(if are_hubs { PruningGuess::UntaggedHubs } else { PruningGuess::UntaggedLeaves });
    }

    /// Whether the loss of a message that is pruned could free a timer.
    pub(super) fn hides_losses(&self) -> bool {
        frees_timers_by_loss(self.words.rules()) && !self.lacks(ForgettingRule::UnnoticedLosses)
    }

    /// Notes that the search replaces states by their images under a renaming.
    pub(super) fn note_exchange(&mut self, images: &[u8]) {
        self.reads.note_exchange(images);
    }

    /// The flight at a place in the inbox of a node, if it is an orphan that stands for two or more.
    pub(super) fn one_of_many(&self, node: usize, word: Word, place: usize) -> Option<u32> {
        if self.pruning.counts_orphans {
            return None;
        }

        let inbox = self.words.inbox(node, word);
        let flight = inbox[place];
        (self.is_orphan(node, flight) && inbox.iter().filter(|other| **other == flight).count() >= MANY)
            .then_some(flight)
    }

    fn is_orphan(&self, receiver: usize, flight: u32) -> bool {
        let message = self.words.graphs().message(receiver, message_of(flight)).message;
        self.calls.and_then(|calls| calls.call_of(message)).is_some_and(|call| call.tag.is_none())
    }

    /// Whether a test has switched this rule off.
    pub(super) fn lacks(&self, rule: ForgettingRule) -> bool {
        self.disabled_rule == Some(rule)
    }

    /// The calls to `callee` that `caller` has abandoned in this state.
    pub(super) fn abandoned_by(&mut self, caller: usize, state: u32, callee: usize) -> AbandonedIx {
        *self.abandoned_by.entry((caller, state, callee)).or_insert_with(|| {
            let state = self.words.graphs().state(caller, state);
            let abandoned = match self.calls.zip(state.actor_state()) {
                Some((calls, actor_state)) => calls.abandoned(actor_state, callee),
                None if state.is_down() => AbandonedCalls::All,
                None => AbandonedCalls::Nothing,
            };
            self.abandoned.insert_full(abandoned).0 as AbandonedIx
        })
    }

    /// Whether the step after which a hub has these calls must reach their leaf. A pruned hub lists none, so each that
    /// it lists is new.
    pub(super) fn needs_echo(&self, abandoned: AbandonedIx) -> bool {
        self.abandoned[abandoned as usize].has_tags() && !self.lacks(ForgettingRule::AbandoningEchoes)
    }

    /// Prunes the hubs in a centre, which has only the messages between them.
    pub(super) fn prune_centre(&mut self, centre: &mut [Word], leaves: &[usize]) {
        let words = HubWords::from_iter(self.hubs.iter().map(|hub| centre[*hub]));
        let pruned = match self.centres.get(&words) {
            Some(known) => known.clone(),
            None => self.prune_between_hubs(&words, leaves),
        };

        self.hubs.iter().zip(&pruned).for_each(|(hub, word)| centre[*hub] = *word);
        self.centres.insert(words, pruned);
    }

    /// The words of the hubs without their abandoned calls.
    fn prune_between_hubs(&mut self, words: &[Word], leaves: &[usize]) -> HubWords {
        let hubs = self.hubs.clone();
        let (states, mut inboxes): (Vec<u32>, Vec<u32>) =
            hubs.iter().zip(words).map(|(hub, word)| self.words.parts(*hub, *word)).unzip();

        let pairs = (0..hubs.len()).flat_map(|from| (0..hubs.len()).map(move |to| (from, to)));
        let is_pruned = self.pruning.between_hubs && self.calls.is_some();
        for (from, to) in pairs.filter(|(from, to)| from != to && is_pruned) {
            let abandoned = self.abandoned_by(hubs[from], states[from], hubs[to]);
            let [own, other] = inboxes.get_disjoint_mut([from, to]).expect("the two hubs differ");
            let callee = &mut LinkEnd { node: hubs[to], inbox: other };
            self.prune_link(&mut LinkEnd { node: hubs[from], inbox: own }, callee, abandoned);
            self.verify_calls(hubs[from], hubs[to], inboxes[to]);
        }

        let pruned = |(at, &hub): (usize, &usize)| {
            let other_hubs = hubs.iter().filter(|other| **other != hub && is_pruned);
            let peers = Vec::from_iter(leaves.iter().chain(other_hubs).copied());
            let state = self.pruned_state(hub, states[at], &peers);
            self.words.word(hub, state, inboxes[at])
        };
        hubs.iter().enumerate().map(pruned).collect()
    }

    /// The state of a node without its abandoned calls to the `other_side`, which is the same in each call.
    fn pruned_state(&mut self, node: usize, state: u32, other_side: &[usize]) -> u32 {
        let graphs = self.words.graphs();
        let Some((calls, actor_state)) = self.calls.zip(graphs.state(node, state).actor_state()) else { return state };

        let known = self.states.entry((node, state));
        let pruned = *known
            .or_insert_with(|| graphs.with_actor_state(node, state, calls.without_abandoned(actor_state, other_side)));
        self.outcome.has_changed |= pruned != state;
        pruned
    }

    /// Prunes the part of the node `leaf` for one hub. `place` is that of the hub among all.
    pub(super) fn prune_for_hub(
        &mut self,
        part: &mut PartValue,
        leaf: usize,
        hub: usize,
        place: usize,
        abandoned: AbandonedIx,
    ) {
        let (state, mut inbox) = self.words.parts(leaf, part.word);

        let caller = &mut LinkEnd { node: hub, inbox: &mut part.sent[place] };
        self.prune_link(caller, &mut LinkEnd { node: leaf, inbox: &mut inbox }, abandoned);
        part.word = self.words.word(leaf, state, inbox);
    }

    /// Prunes a part for the node `leaf` itself. This comes last, and notes if a call in the rest needs its tag.
    pub(super) fn prune_for_leaf(&mut self, part: &mut PartValue, leaf: usize) {
        let (state, mut inbox) = self.words.parts(leaf, part.word);
        let hubs = &self.hubs.clone();

        for (&hub, sent) in hubs.iter().zip(&mut part.sent) {
            let abandoned = self.abandoned_by(leaf, state, hub);
            self.prune_link(
                &mut LinkEnd { node: leaf, inbox: &mut inbox },
                &mut LinkEnd { node: hub, inbox: sent },
                abandoned,
            );
            self.verify_calls(hub, leaf, inbox);
            self.verify_calls(leaf, hub, *sent);
        }

        part.word = self.words.word(leaf, self.pruned_state(leaf, state, hubs), inbox);
        self.forget_restarts(part, leaf);
    }

    /// Turns a pruned part into that of a leaf which has never restarted. No answer from before a restart is left to tell.
    fn forget_restarts(&mut self, part: &mut PartValue, leaf: usize) {
        let is_possible = self.pruning.forgets_restarts && self.words.rules().environment().crashes.total.allows_any();
        let Some(calls) = self.calls.filter(|calls| is_possible && calls.restarts_name_only_calls()) else { return };
        let graphs = self.words.graphs();
        let (state, mut inbox) = self.words.parts(leaf, part.word);

        // Such a call is not pruned.
        let mut flights = self.words.numbered_inbox(leaf, inbox).iter();
        if flights.any(|flight| self.call_between(leaf, leaf, message_of(*flight)).is_some()) {
            self.outcome.refuted = Some(PruningGuess::NoOwnCalls);
        }
        if graphs.state(leaf, state).boot.restarts == 0 {
            return;
        }

        let first = |to, message| {
            graphs.with_payload(to, message, calls.call_without_restarts(graphs.message(to, message).message))
        };
        for (&hub, sent) in self.hubs.iter().zip(&mut part.sent) {
            let of_request =
                |message, call: CallMessage<'_>| Some(if call.is_answer { message } else { first(hub, message) });
            *sent = self.edit_calls(leaf, &LinkEnd { node: hub, inbox: sent }, of_request);
            let of_answer =
                |message, call: CallMessage<'_>| Some(if call.is_answer { first(leaf, message) } else { message });
            inbox = self.edit_calls(hub, &LinkEnd { node: leaf, inbox: &mut inbox }, of_answer);
        }

        let state = match graphs.state(leaf, state).actor_state() {
            Some(own) => graphs.with_actor_state(leaf, state, calls.state_without_restarts(own)),
            None => state,
        };
        part.word = self.words.word(leaf, graphs.before_any_restart(leaf, state), inbox);
        self.outcome.has_changed = true;
    }

    /// Drops the dead letters to `caller` and the answers of its `abandoned` calls, and turns their requests into orphans
    /// unless they are reads.
    fn prune_link(&mut self, caller: &mut LinkEnd<'_>, callee: &mut LinkEnd<'_>, abandoned: AbandonedIx) {
        let abandoned = &self.abandoned[abandoned as usize];
        if self.drops_dead_letters && *abandoned == AbandonedCalls::All {
            *caller.inbox = self.words.number_inbox(caller.node, Box::default());
        }
        let Some(calls) = self.calls else { return };

        let graphs = self.words.graphs();
        let answers = self.edit_calls(callee.node, caller, |message, call| {
            (!call.is_answer || !abandoned.contains(call)).then_some(message)
        });
        let mut reads = Vec::new();
        let requests = self.edit_calls(caller.node, callee, |message, call| {
            if call.is_answer || !abandoned.contains(call) {
                return Some(message);
            }

            let payload = graphs.message(callee.node, message).message;
            let orphan = graphs.with_payload(callee.node, message, calls.orphaned(payload));
            if graphs.behaviour().has_mark(Input::Message(payload), Mark::Slot) {
                reads.push((orphan, message));
                return None;
            }
            (!self.lacks(ForgettingRule::Orphans)).then_some(orphan)
        });
        let requests = if self.pruning.counts_orphans { requests } else { self.with_few_copies(callee.node, requests) };
        reads.into_iter().for_each(|(orphan, request)| self.reads.add(callee.node, orphan, request));

        self.outcome.has_changed |= answers != *caller.inbox || requests != *callee.inbox;
        *caller.inbox = answers;
        *callee.inbox = requests;
    }

    /// An inbox without the equal orphans beyond those that stand for any number.
    fn with_few_copies(&self, receiver: usize, inbox: u32) -> u32 {
        let before = self.words.numbered_inbox(receiver, inbox);
        let is_surplus =
            |at: usize| at >= MANY && before[at - MANY] == before[at] && self.is_orphan(receiver, before[at]);

        let after = Vec::from_iter((0..before.len()).filter(|at| !is_surplus(*at)).map(|at| before[at]));
        if after == before { inbox } else { canonical(self.words, receiver, after) }
    }

    /// The inbox of `receiver` after `edit` has replaced or dropped each request and answer from `sender`.
    fn edit_calls(
        &self,
        sender: usize,
        receiver: &LinkEnd<'_>,
        mut edit: impl FnMut(u32, CallMessage<'_>) -> Option<u32>,
    ) -> u32 {
        let before = self.words.numbered_inbox(receiver.node, *receiver.inbox);

        let mut after = Vec::new();
        for &flight in before {
            let message = message_of(flight);
            match self.call_between(sender, receiver.node, message) {
                Some(call) => after.extend(edit(message, call).map(|edited| with_message(edited, left_of(flight)))),
                None => after.push(flight),
            }
        }

        if after == before { *receiver.inbox } else { canonical(self.words, receiver.node, after) }
    }

    /// The call of a message to `receiver`, if it belongs to one and comes from `sender`.
    fn call_between(&self, sender: usize, receiver: usize, message: u32) -> Option<CallMessage<'a>> {
        let graphs = self.words.graphs();
        let calls = self.calls.filter(|_| graphs.sender(receiver, message) == sender)?;

        calls.call_of(graphs.message(receiver, message).message)
    }

    /// Notes if the calls from `sender` in an inbox show a loop that pruning does not keep finite.
    fn verify_calls(&mut self, sender: usize, receiver: usize, inbox: u32) {
        let graphs = self.words.graphs();
        let mut orphan_count = 0;

        for message in self.words.numbered_inbox(receiver, inbox).iter().copied().map(message_of) {
            let Some(call) = self.call_between(sender, receiver, message) else { continue };
            if graphs.is_excess(receiver, message) {
                return self.refute_untagged(sender, receiver);
            }
            orphan_count += usize::from(call.tag.is_none());
        }

        if self.pruning.counts_orphans && orphan_count > ORPHANS_MAX {
            self.outcome.refuted.get_or_insert(PruningGuess::FewOrphans);
        } else if orphan_count > MANY * ORPHANS_MAX {
            // The requests differ, and only the model can bound those: by its list of abandoned calls.
            self.refute_untagged(sender, receiver);
        }
    }

    /// Notes if the step that delivers `message` to `callee` takes a request and does not answer it.
    pub(super) fn verify_delivery(&mut self, callee: usize, message: u32, step: &Move<'_>) {
        let graphs = self.words.graphs();
        let caller = graphs.sender(callee, message);
        let are_hubs = self.hubs.contains(&caller) && self.hubs.contains(&callee);
        if caller == callee || are_hubs && !self.pruning.between_hubs {
            return;
        }
        let Some(request) = self.call_between(caller, callee, message).filter(|call| !call.is_answer) else { return };

        let answer = Some(CallMessage { is_answer: true, ..request });
        let mut sent =
            step.sends().filter(|(to, _)| *to == caller).flat_map(|(_, bundle)| graphs.bundle(caller, bundle));
        let is_answered = sent.any(|message| self.call_between(callee, caller, *message) == answer);

        if !is_answered && !self.lacks(ForgettingRule::PromptAnswers) {
            self.refute_untagged(caller, callee);
        }
    }

    pub(super) fn bytes(&self) -> usize {
        (self.abandoned_by.capacity() + self.states.capacity()) * 32
            + self.centres.capacity() * 2 * size_of::<HubWords>()
    }
}

/// Whether the loss of a message frees the timers between its two nodes, even if its receiver would ignore it.
fn frees_timers_by_loss(rules: &Rules) -> bool {
    rules.has_timeouts() && rules.environment().loss.total.allows_any()
}
