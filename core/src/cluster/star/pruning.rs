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
//! An *orphan* is a request under a tag that no node awaits. The caller may be a hub or a leaf, and the callee is the
//! other. A *dead letter*, a message to a node that is down for good, is dropped too.
//!
//! # Why no run is lost
//!
//! Each real step is a step between the pruned states, up to the tags of calls, or changes no pruned state:
//!
//! 1. A dropped answer changes only the list of its receiver, by the promises of [`TaggedCalls`]. A dead letter never
//!    arrives. Losing either only spends budget, unless a node [can notice that](is_loss_noticed). Without them no
//!    step is disabled: they can only hold up a tick.
//! 2. The request of an abandoned call may still take effect, so it stays. Its callee treats the orphan alike.
//! 3. A later call may take the tag that the list has kept in use. It cannot get the old answer: all messages with
//!    that tag are renamed or dropped in the step that abandons the call. For a hub, that is an echo.
//! 4. No callee has the tag in its state, because it answers in the step that takes the request. That is verified at
//!    each delivery. If it fails, or a mark refers to the tag, the call *needs its tag*, and the search starts again
//!    without pruning.
//!
//! A fair run stays fair. Equal orphans share one unit of fairness, but faults are finite, so in the end each arrives.

use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::value::{PartValue, canonical};
use crate::behaviour::{AbandonedCalls, CallMessage, Input, Mark, TaggedCalls};
use crate::cluster::rules::{Rules, left_of, message_of, with_message};
use crate::cluster::steps::Move;
use crate::cluster::words::Words;
use crate::system::{Forgetting, ForgettingRule};

/// More orphans between two nodes suggest an endless loop. Only the tags let the model bound that.
const ORPHANS_MAX: usize = 4;

/// The number of an [`AbandonedCalls`]. It is all that pruning a part needs to know of a hub.
pub(super) type AbandonedIx = u32;

/// Prunes the parts and the hubs of one star.
pub(super) struct Pruner<'a> {
    words: &'a Words,
    /// `None` if calls stay as they are.
    calls: Option<&'a dyn TaggedCalls>,
    drops_dead_letters: bool,
    disabled_rule: Option<ForgettingRule>,
    outcome: Forgetting,

    abandoned: IndexSet<AbandonedCalls, FxBuildHasher>,
    /// The results of [`abandoned_by`](Self::abandoned_by), by its arguments.
    abandoned_by: FxHashMap<(usize, u32, usize), AbandonedIx>,
    /// The results of [`pruned_state`](Self::pruned_state), by the node and its state.
    states: FxHashMap<(usize, u32), u32>,
}

/// One end of the link between a hub and a leaf.
struct LinkEnd<'i> {
    node: usize,
    /// The number of an inbox of the node, which has all messages from the other end.
    inbox: &'i mut u32,
}

impl<'a> Pruner<'a> {
    /// Returns `None` if there is nothing to prune in this cluster.
    pub(super) fn new(words: &'a Words, disabled_rule: Option<ForgettingRule>) -> Option<Self> {
        let rules = words.rules();
        if is_loss_noticed(rules) && disabled_rule != Some(ForgettingRule::UnnoticedLosses) {
            return None;
        }

        let crashes = &rules.environment().crashes;
        let are_crashes_lasting = !crashes.restart || disabled_rule == Some(ForgettingRule::LastingCrashes);
        let drops_dead_letters = crashes.total.allows_any() && are_crashes_lasting;
        let calls = words.graphs().behaviour().tagged_calls().filter(|_| rules.may_rename_calls());

        (drops_dead_letters || calls.is_some()).then(|| Self {
            words,
            calls,
            drops_dead_letters,
            disabled_rule,
            outcome: Forgetting::default(),
            abandoned: IndexSet::default(),
            abandoned_by: FxHashMap::default(),
            states: FxHashMap::default(),
        })
    }

    /// What has happened to the calls so far. `None` if it prunes only dead letters, which renames nothing.
    pub(super) fn outcome(&self) -> Option<Forgetting> {
        self.calls.map(|_| self.outcome)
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

    /// The state of a node without its abandoned calls to the `other_side`: all leaves for a hub, all hubs for a leaf.
    pub(super) fn pruned_state(&mut self, node: usize, state: u32, other_side: &[usize]) -> u32 {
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
    pub(super) fn prune_for_leaf(&mut self, part: &mut PartValue, leaf: usize, hubs: &[usize]) {
        let (state, mut inbox) = self.words.parts(leaf, part.word);

        for (&hub, sent) in hubs.iter().zip(&mut part.sent) {
            let abandoned = self.abandoned_by(leaf, state, hub);
            self.prune_link(
                &mut LinkEnd { node: leaf, inbox: &mut inbox },
                &mut LinkEnd { node: hub, inbox: sent },
                abandoned,
            );
            self.outcome.needs_tags |= self.needs_tags(hub, leaf, inbox) || self.needs_tags(leaf, hub, *sent);
        }

        part.word = self.words.word(leaf, self.pruned_state(leaf, state, hubs), inbox);
    }

    /// Drops the dead letters to `caller` and the answers of its `abandoned` calls, and turns their requests into orphans.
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
        let requests = self.edit_calls(caller.node, callee, |message, call| {
            if call.is_answer || !abandoned.contains(call) {
                return Some(message);
            }
            let orphan = calls.orphaned(graphs.message(callee.node, message).message);
            (!self.lacks(ForgettingRule::Orphans)).then(|| graphs.with_payload(callee.node, message, orphan))
        });

        self.outcome.has_changed |= answers != *caller.inbox || requests != *callee.inbox;
        *caller.inbox = answers;
        *callee.inbox = requests;
    }

    /// The inbox of `receiver` after `edit` has replaced or dropped each request and answer from `sender`.
    fn edit_calls(
        &self,
        sender: usize,
        receiver: &LinkEnd<'_>,
        edit: impl Fn(u32, CallMessage<'_>) -> Option<u32>,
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

    /// Whether the calls from `sender` in an inbox show a retry loop. The model keeps that finite by its list of abandoned
    /// calls: it lets a request replace an earlier one, or marks it as beyond a bound.
    fn needs_tags(&self, sender: usize, receiver: usize, inbox: u32) -> bool {
        let graphs = self.words.graphs();
        let mut orphan_count = 0;

        for message in self.words.numbered_inbox(receiver, inbox).iter().copied().map(message_of) {
            let Some(call) = self.call_between(sender, receiver, message) else { continue };
            let input = Input::Message(graphs.message(receiver, message).message);
            if [Mark::Slot, Mark::Excess].into_iter().any(|mark| graphs.behaviour().has_mark(input, mark)) {
                return true;
            }
            orphan_count += usize::from(call.tag.is_none());
        }

        orphan_count > ORPHANS_MAX
    }

    /// Notes if the step that delivers `message` to `callee` takes a request and does not answer it.
    pub(super) fn verify_delivery(&mut self, callee: usize, message: u32, step: &Move<'_>) {
        let graphs = self.words.graphs();
        let caller = graphs.sender(callee, message);
        let Some(request) = self.call_between(caller, callee, message).filter(|call| !call.is_answer) else { return };

        let answer = Some(CallMessage { is_answer: true, ..request });
        let mut sent =
            step.sends().filter(|(to, _)| *to == caller).flat_map(|(_, bundle)| graphs.bundle(caller, bundle));
        let is_answered = sent.any(|message| self.call_between(callee, caller, *message) == answer);

        self.outcome.needs_tags |= !is_answered && !self.lacks(ForgettingRule::PromptAnswers);
    }

    pub(super) fn bytes(&self) -> usize {
        (self.abandoned_by.capacity() + self.states.capacity()) * 32
    }
}

/// Whether a message matters even if its receiver ignores it. On a connection it decides about notices, and its loss
/// resets the others. Under a budget of timeouts, its loss frees the timers between its two nodes.
fn is_loss_noticed(rules: &Rules) -> bool {
    rules.has_connections() || rules.has_timeouts() && rules.environment().loss.total.allows_any()
}
