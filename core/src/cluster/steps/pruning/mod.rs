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
//! An *orphan* is a request under a tag that no node awaits. An abandoned [read](reads) is dropped, and so is a *dead letter*,
//! a message to a node that is down for good. A *link* has the messages between two nodes. Pruning guesses that each link
//! allows all this. If one does not, the search starts again, and the links between those two roles stay *named*.
//!
//! | search | prunes |
//! |---|---|
//! | symmetric | the [result of each step](step), in a cluster of its own |
//! | decoupled | its centres and parts |
//! | resend | with [`Calls`] alone, because it must [keep the answers](super::held) too |
//!
//! The plain cluster prunes nothing. It is the oracle of these searches, and their findings must replay in it.
//!
//! # Why no run is lost
//!
//! Each real step is a step between the pruned states, up to the tags of calls, or changes no pruned state:
//!
//! 1. A dropped answer changes only the list of its receiver, by the promises of
//!    [`TaggedCalls`](crate::behaviour::TaggedCalls). A dead letter never arrives. Without them no step is disabled: they can
//!    only hold up a tick.
//! 2. Losing either frees the timers between its two nodes, and resets their connection. So the symmetric search prunes only
//!    once no loss is left that could do so. The decoupled search has a loss without a message, which frees the timers, and
//!    keeps a connection named if that can lose messages.
//! 3. The request of an abandoned call may still take effect, so it stays. Its callee treats the orphan alike. A request that
//!    waits on a connection decides about notices, so there even a read stays.
//! 4. A later call may take the tag that the list has kept in use. It cannot get the old answer: all messages with that tag
//!    are renamed or dropped together with the list. For a hub of the decoupled search, that is an echo.
//! 5. No callee has the tag in its state, because it answers in the step that takes the request. That is verified at each
//!    delivery. If it fails, or a request is beyond the bound on abandoned calls, the link needs its names.
//! 6. A call also has the count of its caller's restarts, so that an old answer is not taken for a new one. After 4 there is
//!    no old answer. So a node without a named link forgets that count, unless it names anything else by it.
//! 7. A client that retries while its server is down makes orphans without end. The decoupled search then keeps at most two
//!    equal ones, which stand for *two or more*. A step that takes one leaves one, or two or more, and its rows have both.
//!
//! A weakly fair run stays so: a message that stays in flight forever in the pruned run does so in the real one. Strong fairness
//! is not preserved, because each attempt of a real run may arrive only as an orphan. And a dropped message can be why a fair run
//! has no further tick, which `proof::stalls` examines.
//!
//! The losses of 2 and the orphans of 7 add runs, and by 4 a call may have another tag than in the real run. So a finding need
//! not replay, and the search then starts again without pruning.

mod calls;
mod reads;
mod step;

use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

pub(crate) use self::calls::Calls;
use self::reads::DroppedReads;
use super::Move;
use crate::behaviour::{AbandonedCalls, CallMessage, Input, Mark};
use crate::cluster::rules::{Flights, Rules, left_of, message_of, with_message};
use crate::cluster::words::Words;
use crate::system::{Pruned, Pruning, PruningGuess, PruningRule, StepKind, Word};

/// More orphans between two nodes suggest an endless loop.
const ORPHANS_MAX: usize = 4;
/// If equal orphans are not counted, so many stand for any larger number.
const MANY: usize = 2;

/// The number of an [`AbandonedCalls`]. It is all that pruning a link needs to know of its caller.
pub(crate) type AbandonedIx = u32;

/// Indexed by node: the number of an inbox that has all its messages on the links that are pruned.
pub(crate) type Inboxes = SmallVec<[u32; 16]>;

/// Whether a search prunes messages that could still be lost, and a node could notice that.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum NoticedLosses {
    Possible,
    Excluded,
}

/// Prunes the states of one cluster, whose `words` each method gets.
pub(crate) struct Pruner {
    /// By node: the nodes to which its link is pruned, in ascending order.
    peers: Vec<Vec<usize>>,
    counts_orphans: bool,
    drops_dead_letters: bool,
    /// Whether the loss of a message that is pruned could free a timer.
    hides_losses: bool,
    disabled_rule: Option<PruningRule>,
    reads: DroppedReads,
    outcome: Pruned,

    abandoned: IndexSet<AbandonedCalls, FxBuildHasher>,
    /// The results of [`abandoned_by`](Self::abandoned_by), by its arguments.
    abandoned_by: FxHashMap<(usize, u32, usize), AbandonedIx>,
    /// The results of [`pruned_state`](Self::pruned_state), by the node and its state.
    states: FxHashMap<(usize, u32), u32>,
    /// The results of [`pruned_answers`](Self::pruned_answers) and [`pruned_requests`](Self::pruned_requests).
    answers: FxHashMap<LinkInbox, u32>,
    requests: FxHashMap<LinkInbox, (u32, Option<PruningGuess>)>,
    /// By the callee, its state and a message: whether it [holds](Calls::is_held) that.
    held: FxHashMap<(usize, u32, u32), bool>,
    /// By node and word: whether it [has nothing to prune](Self::is_tidy).
    tidy: Vec<Vec<Option<bool>>>,
}

/// The inbox at one end of a link, with all that decides how it is pruned.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct LinkInbox {
    caller: usize,
    callee: usize,
    abandoned: AbandonedIx,
    inbox: u32,
}

// What it prunes, and what has come of that.
impl Pruner {
    /// Returns `None` if there is nothing to prune in this cluster.
    pub(crate) fn new(words: &Words, pruning: &Pruning, losses: NoticedLosses) -> Option<Self> {
        let rules = words.rules();
        let lacks = |rule| pruning.disabled_rule == Some(rule);
        let may_lose = losses == NoticedLosses::Possible
            && rules.environment().loss.total.allows_any()
            && !lacks(PruningRule::UnnoticedLosses);

        let hides_losses = may_lose && rules.has_timeouts();
        let drops_dead_letters = has_dead_letters(rules, lacks(PruningRule::LastingCrashes));
        // Dead letters alone are not worth the losses without a message.
        let is_useful = Calls::of(words.graphs()).is_some() || drops_dead_letters && !hides_losses;

        let peers = pruned_peers(words, pruning, may_lose);
        (is_useful && peers.iter().any(|peers| !peers.is_empty())).then(|| Self {
            peers,
            counts_orphans: pruning.counts_orphans,
            drops_dead_letters,
            hides_losses,
            disabled_rule: pruning.disabled_rule,
            reads: DroppedReads::default(),
            outcome: Pruned::default(),
            abandoned: IndexSet::default(),
            abandoned_by: FxHashMap::default(),
            states: FxHashMap::default(),
            answers: FxHashMap::default(),
            requests: FxHashMap::default(),
            held: FxHashMap::default(),
            tidy: vec![Vec::new(); rules.node_count()],
        })
    }

    /// What has happened to the calls so far. Dropping dead letters alone renames nothing, and does not count.
    pub(crate) fn outcome(&mut self, words: &Words) -> Pruned {
        let Some(calls) = Calls::of(words.graphs()) else { return Pruned::default() };
        if let Some(link) = self.reads.first_with_effect(words.graphs(), calls) {
            self.outcome.refuted = Some(PruningGuess::Unnamed(link));
        }

        Pruned { has_further_runs: self.hides_losses || !self.counts_orphans, ..self.outcome }
    }

    /// Whether the loss of a message that is pruned between these nodes could free a timer.
    pub(crate) fn hides_losses(&self, link: [usize; 2]) -> bool {
        self.hides_losses && self.is_pruned(link)
    }

    /// Notes that the search replaces states by their images under a renaming.
    pub(crate) fn note_exchange(&mut self, images: &[u8]) {
        self.reads.note_exchange(images);
    }

    /// Whether a test has switched this rule off.
    pub(crate) fn lacks(&self, rule: PruningRule) -> bool {
        self.disabled_rule == Some(rule)
    }

    /// The flight at a place in the inbox of a node, if it is an orphan that stands for two or more.
    pub(crate) fn one_of_many(&self, words: &Words, node: usize, word: Word, place: usize) -> Option<u32> {
        let calls = Calls::of(words.graphs()).filter(|_| !self.counts_orphans)?;
        let inbox = words.inbox(node, word);
        let flight = inbox[place];

        let copy_count = inbox.iter().filter(|other| **other == flight).count();
        (is_orphan(calls, node, flight) && copy_count >= MANY).then_some(flight)
    }

    /// The calls to `callee` that `caller` has abandoned in this state, if their link is pruned.
    pub(crate) fn abandoned_by(&mut self, words: &Words, caller: usize, state: u32, callee: usize) -> AbandonedIx {
        if let Some(known) = self.abandoned_by.get(&(caller, state, callee)) {
            return *known;
        }

        let abandoned = match Calls::of(words.graphs()) {
            _ if !self.is_pruned([caller, callee]) => AbandonedCalls::Nothing,
            Some(calls) => calls.abandoned(caller, state, callee),
            None if words.graphs().state(caller, state).is_down() => AbandonedCalls::All,
            None => AbandonedCalls::Nothing,
        };
        let number = self.abandoned.insert_full(abandoned).0 as AbandonedIx;
        self.abandoned_by.insert((caller, state, callee), number);
        number
    }

    /// Whether the step after which a hub has these calls must reach their leaf. A pruned hub lists none, so each that
    /// it lists is new.
    pub(crate) fn needs_echo(&self, abandoned: AbandonedIx) -> bool {
        self.abandoned[abandoned as usize].has_tags() && !self.lacks(PruningRule::AbandoningEchoes)
    }

    fn is_pruned(&self, [one, other]: [usize; 2]) -> bool {
        self.peers[one].binary_search(&other).is_ok()
    }

    pub(crate) fn bytes(&self) -> usize {
        (self.abandoned_by.capacity() + self.states.capacity() + self.held.capacity()) * 32
            + (self.answers.capacity() + self.requests.capacity()) * 56
            + self.tidy.iter().map(Vec::capacity).sum::<usize>()
    }
}

// How it prunes.
impl Pruner {
    /// Prunes the calls of the `callers` in a state, whose `nodes` are the words of all nodes. Only the links to the
    /// `callees` may have messages there.
    pub(crate) fn prune_nodes(&mut self, words: &Words, callers: &[usize], callees: &[usize], nodes: &mut [Word]) {
        let before: SmallVec<[(u32, u32); 16]> =
            (0..).zip(&*nodes).map(|(node, word)| words.parts(node, *word)).collect();
        let (mut states, mut inboxes): (SmallVec<[u32; 16]>, Inboxes) = before.iter().copied().unzip();

        for &caller in callers {
            states[caller] = self.prune_caller(words, caller, states[caller], callees, &mut inboxes);
        }

        for (node, word) in nodes.iter_mut().enumerate() {
            if (states[node], inboxes[node]) != before[node] {
                *word = words.word(node, states[node], inboxes[node]);
            }
        }
    }

    /// Prunes the links from a node to the `callees`, and returns its pruned state. No other link may have its calls.
    pub(crate) fn prune_caller(
        &mut self,
        words: &Words,
        caller: usize,
        state: u32,
        callees: &[usize],
        inboxes: &mut Inboxes,
    ) -> u32 {
        for &callee in callees {
            let abandoned = self.abandoned_by(words, caller, state, callee);
            self.prune_link(words, [caller, callee], abandoned, inboxes);
        }

        let pruned = self.pruned_state(words, caller, state);
        self.outcome.change_count += u64::from(pruned != state);
        pruned
    }

    /// The state of a node without its abandoned calls on the pruned links.
    fn pruned_state(&mut self, words: &Words, node: usize, state: u32) -> u32 {
        if let Some(known) = self.states.get(&(node, state)) {
            return *known;
        }
        let Some(calls) = Calls::of(words.graphs()) else { return state };

        let mut pruned = calls.without_abandoned(node, state, &self.peers[node]);
        if words.graphs().state(node, state).boot.restarts > 0 && self.forgets_restarts(calls, node) {
            pruned = calls.state_without_restarts(node, pruned);
        }
        self.states.insert((node, state), pruned);
        pruned
    }

    /// Whether no answer from before a restart of this node can be left, and only that would need the count.
    fn forgets_restarts(&self, calls: Calls<'_>, node: usize) -> bool {
        let has_named_link = self.peers[node].len() < self.peers.len();
        calls.restarts_name_only_calls() && (!has_named_link || self.lacks(PruningRule::NamedRestarts))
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
}

// How it verifies its guesses.
impl Pruner {
    /// Notes if a step of a node from this word takes a request on a pruned link, and does not answer it.
    pub(crate) fn verify_step(&mut self, words: &Words, callee: usize, word: Word, step: &Move<'_>) {
        let Some(place) = step.place().filter(|_| step.kind == StepKind::Deliver) else { return };
        let message = words.message_at(callee, word, place);
        let link = [words.graphs().sender(callee, message), callee];

        let is_held = || Calls::of(words.graphs()).is_some_and(|calls| calls.is_held(callee, message, step));
        let is_held = *self.held.entry((callee, words.state_number(callee, word), message)).or_insert_with(is_held);
        if is_held && self.is_pruned(link) && !self.lacks(PruningRule::PromptAnswers) {
            self.outcome.refuted = Some(PruningGuess::Unnamed(link));
        }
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

/// Whether a node can be down for good. On a connection, a message to it still decides about notices.
fn has_dead_letters(rules: &Rules, ignores_restarts: bool) -> bool {
    let crashes = &rules.environment().crashes;
    crashes.total.allows_any() && (!crashes.restart || ignores_restarts) && !rules.has_connections()
}

/// By node: the nodes to which its link is pruned. A refuted link stands for all between its two roles, which keeps them
/// symmetric.
fn pruned_peers(words: &Words, pruning: &Pruning, may_lose: bool) -> Vec<Vec<usize>> {
    let graphs = words.graphs();
    let roles = |link: [usize; 2]| link.map(|node| graphs.behaviour().outline().members[node].role);
    let is_named = |one, other| {
        let is_refuted = |link: &[usize; 2]| roles(*link) == roles([one, other]) || roles(*link) == roles([other, one]);
        pruning.named_links.iter().any(is_refuted) || may_lose && graphs.channels().are_connected(one, other)
    };

    let nodes = 0..words.rules().node_count();
    nodes.clone().map(|one| nodes.clone().filter(|other| !is_named(one, *other)).collect()).collect()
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
        after.extend(edited.map(|edited| with_message(edited, left_of(flight))));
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
