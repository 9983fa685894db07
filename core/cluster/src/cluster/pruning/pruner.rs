//! Which links of a cluster are pruned, and what becomes of the state of a node?
//!
//! Say that clients call an API, which holds their requests while it calls a database. The first such request refutes the guess
//! for clients and the API. The next pruner keeps those links named, and still prunes the calls to the database.

use indexmap::IndexSet;
use quorate_system::store::grown;
use quorate_system::system::{Pruned, Pruning, PruningGuess, PruningRule, StepKind, Word};
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

use super::calls::{Calls, Sends, TakenStep};
use super::reads::DroppedReads;
use crate::behaviour::AbandonedCalls;
use crate::cluster::rules::{Rules, message_of};
use crate::cluster::words::Words;

/// The number of an [`AbandonedCalls`]. It is all that pruning a link needs to know of its caller.
pub(crate) type AbandonedIx = u32;

/// Indexed by node: the number of an inbox that has all its messages on the links that are pruned.
pub(crate) type Inboxes = SmallVec<u32, 16>;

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
    pub(super) counts_orphans: bool,
    pub(super) drops_dead_letters: bool,
    /// Whether the loss of a message that is pruned could free a timer.
    hides_losses: bool,
    disabled_rule: Option<PruningRule>,
    pub(super) reads: DroppedReads,
    pub(super) outcome: Pruned,

    pub(super) abandoned: IndexSet<AbandonedCalls, FxBuildHasher>,
    /// The results of [`abandoned_by`](Self::abandoned_by), by its arguments.
    abandoned_by: FxHashMap<(usize, u32, usize), AbandonedIx>,
    /// The results of [`pruned_state`](Self::pruned_state), by the node and its state.
    pub(super) states: FxHashMap<(usize, u32), u32>,
    /// The results of `pruned_answers` and `pruned_requests`.
    pub(super) answers: FxHashMap<LinkInbox, u32>,
    pub(super) requests: FxHashMap<LinkInbox, (u32, Option<PruningGuess>)>,
    /// By the callee, its state and a message: whether it [holds](Calls::is_held) that.
    held: FxHashMap<(usize, u32, u32), bool>,
    /// By node and word: whether it [has nothing to prune](Self::is_tidy).
    tidy: Vec<Vec<Option<bool>>>,
}

/// The inbox at one end of a link, with all that decides how it is pruned.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct LinkInbox {
    pub(super) caller: usize,
    pub(super) callee: usize,
    pub(super) abandoned: AbandonedIx,
    pub(super) inbox: u32,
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

    pub(super) fn is_pruned(&self, [one, other]: [usize; 2]) -> bool {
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
        let before: SmallVec<(u32, u32), 16> =
            (0..).zip(&*nodes).map(|(node, word)| words.parts(node, *word)).collect();
        let (mut states, mut inboxes): (SmallVec<u32, 16>, Inboxes) = before.iter().copied().unzip();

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
    pub(super) fn forgets_restarts(&self, calls: Calls<'_>, node: usize) -> bool {
        let has_named_link = self.peers[node].len() < self.peers.len();
        calls.restarts_name_only_calls() && (!has_named_link || self.lacks(PruningRule::NamedRestarts))
    }

    /// Notes if a step from this word takes a request on a pruned link, and does not answer it.
    pub(crate) fn verify_step(&mut self, words: &Words, word: Word, step: TakenStep<impl Sends>) {
        let TakenStep { node: callee, kind, place, sends } = step;
        let Some(place) = place.filter(|_| kind == StepKind::Deliver) else { return };
        let message = words.message_at(callee, word, place);
        let link = [words.graphs().sender(callee, message), callee];

        let is_held = || Calls::of(words.graphs()).is_some_and(|calls| calls.is_held(callee, message, sends));
        let is_held = *self.held.entry((callee, words.state_number(callee, word), message)).or_insert_with(is_held);
        if is_held && self.is_pruned(link) && !self.lacks(PruningRule::PromptAnswers) {
            self.outcome.refuted = Some(PruningGuess::Unnamed(link));
        }
    }

    /// Whether a word has nothing to prune: its node lists no call, and gets no message that it ignores. Most steps lead only
    /// to such words.
    pub(super) fn is_tidy(&mut self, words: &Words, node: usize, word: Word) -> bool {
        if let Some(known) = *grown(&mut self.tidy[node], word as usize, || None) {
            return known;
        }

        let is_down = words.state(node, word).is_down();
        let is_dead = is_down && self.drops_dead_letters;
        let is_ignored = |flight: &u32| {
            let call = Calls::of(words.graphs()).and_then(|calls| calls.call_of(node, message_of(*flight)));
            is_dead || call.is_some_and(|call| call.is_answer && (is_down || call.tag.is_none()))
        };
        let state = words.state_number(node, word);
        let is_tidy = !words.inbox(node, word).iter().any(is_ignored) && self.pruned_state(words, node, state) == state;

        self.tidy[node][word as usize] = Some(is_tidy);
        is_tidy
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
