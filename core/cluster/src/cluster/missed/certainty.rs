//! Which steps of a search a real run is certain to have.

use indexmap::IndexMap;
use quorate_system::store::Interner;
use quorate_system::store::table::Table;
use quorate_system::system::{FairInstance, Fairness, Level, PropertySet, ShowsIn, StepKind, Successors, Word};
use rustc_hash::FxBuildHasher;

use super::gone::Gone;
use crate::cluster::rules::WHOLE;
use crate::cluster::steps::{Delivery, Move, Steps, read_moves};

/// A node, and a message by its number among those to the node.
pub(super) type Receipt = (usize, u32);

/// What is known about the messages that may be gone in a cluster.
pub(super) struct Certainty<'a> {
    steps: &'a Steps,
    /// By node.
    gone: Vec<Gone>,
    /// By node and its word.
    of_word: Vec<Table<OfWord>>,
    reasons: Interner<Reason>,
    reading_network: PropertySet,
}

/// What is certain about the moves from one word.
#[derive(Clone, Copy)]
struct OfWord {
    may_miss: bool,
    may_evade: bool,
    surely_changes: bool,
}

/// Why a step recurs.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Reason {
    /// It is this timer of this node.
    Timer(usize, u32),
    /// It delivers a message that is retransmitted.
    Retransmitted(Receipt),
    /// It delivers a message that a step sends which has the reason with this number.
    Sent(u32, Receipt),
}

impl<'a> Certainty<'a> {
    /// `None` if every step is certain.
    pub(super) fn new(steps: &'a Steps) -> Option<Self> {
        let gone = Gone::of(steps);
        let cards = steps.judge().conditions().cards();
        // A duplicating network has the same messages in flight, whether they have arrived or not.
        let reading_network = PropertySet::of(cards.len(), |ix| {
            let is_of_runs = matches!(cards[ix].kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph);
            is_of_runs && steps.judge().reads_world(ix) && !steps.rules().inbox().keeps_delivered
        });
        let is_uncertain =
            steps.rules().inbox().keeps_delivered || !reading_network.is_empty() || gone.iter().any(Gone::is_missed);
        let of_word = (0..steps.rules().node_count()).map(|_| Table::default()).collect();
        is_uncertain.then(|| Self { steps, gone, of_word, reasons: Interner::default(), reading_network })
    }

    pub(super) fn steps(&self) -> &'a Steps {
        self.steps
    }

    /// The deadlock and liveness properties whose conditions can see that a message is gone.
    pub(super) fn reading_network(&self) -> PropertySet {
        self.reading_network
    }

    /// Whether a message may be gone in a state of its receiver.
    pub(super) fn is_maybe_gone(&self, node: usize, state: u32, message: u32) -> bool {
        self.gone[node].contains(state, message)
    }

    /// The message of a step, if the step delivers one that may be gone.
    pub(super) fn maybe_gone(&self, node: usize, word: Word, step: &Move<'_>) -> Option<u32> {
        let words = self.steps.words();
        let message = (step.kind == StepKind::Deliver).then(|| words.message_at(node, word, step.number as usize))?;
        self.is_maybe_gone(node, words.state_number(node, word), message).then_some(message)
    }

    /// Like [`maybe_gone`](Self::maybe_gone), unless the message is retransmitted.
    pub(super) fn unowed(&self, state: &[Word], node: usize, step: &Move<'_>) -> Option<u32> {
        self.maybe_gone(node, state[node], step).filter(|message| !self.steps.is_retransmitted(state, node, *message))
    }

    /// Whether the node has a move that delivers a message which may be gone.
    pub(super) fn may_miss(&self, node: usize, word: Word) -> bool {
        self.of_word(node, word).may_miss
    }

    /// Whether the node has a choice with an option that may be [hidden](Self::hidden).
    pub(super) fn may_evade(&self, node: usize, word: Word) -> bool {
        self.of_word(node, word).may_evade
    }

    /// A quick test: `true` only if a step that is neither a fault nor in doubt changes a node.
    pub(super) fn surely_changes(&self, state: &[Word]) -> bool {
        // Looking at a node whose moves are not cached would fill its cache.
        let changes =
            |node: usize| self.steps.graphs().is_cached(node) && self.of_word(node, state[node]).surely_changes;
        self.steps.is_unrestricted(state) && (0..self.steps.rules().node_count()).any(changes)
    }

    fn of_word(&self, node: usize, word: Word) -> OfWord {
        *self.of_word[node].get_or_set(word as usize, || {
            let row = || read_moves(self.steps.moves(node, word));
            let may_be_gone = |step: &Move<'_>| self.maybe_gone(node, word, step).is_some();
            OfWord {
                may_miss: row().any(|step| may_be_gone(&step)),
                may_evade: row().any(|step| step.kind == StepKind::Choose && self.only_sends(word, &step)),
                surely_changes: row().any(|step| self.steps.changes_for_free(node, word, &step) && !may_be_gone(&step)),
            }
        })
    }

    fn only_sends(&self, word: Word, step: &Move<'_>) -> bool {
        self.steps.rules().inbox().keeps_delivered
            && !step.kind.is_fault()
            && step.word == word
            && step.sends().next().is_some()
    }

    /// The moves, each with its node, that only send copies of messages in flight on a duplicating network. They are no
    /// steps of the search. In a real run they are, because these messages must then arrive again.
    pub(super) fn hidden(&self, state: &[Word]) -> Vec<(usize, Move<'a>)> {
        let steps = self.steps;
        let mut out = Successors::default();
        let mut hidden = Vec::new();
        let split = steps.rules().layout().split_of(state);
        for (node, &word) in state[..steps.rules().node_count()].iter().enumerate() {
            for step in read_moves(steps.moves(node, word)).filter(|step| self.only_sends(word, step)) {
                out.clear();
                let is_enabled = split == WHOLE || steps.passes(node, &step, state, split);
                if is_enabled && !steps.apply(node, &step, state, &mut out) && out.all_ruled_out().is_none() {
                    hidden.push((node, step));
                }
            }
        }
        hidden
    }

    /// The messages that a move sends.
    pub(super) fn sent(&self, step: &Move<'a>) -> impl Iterator<Item = Receipt> {
        let graphs = self.steps.graphs();
        step.sends().flat_map(|(to, bundle)| graphs.bundle(to, bundle).iter().map(move |message| (to, *message)))
    }

    /// The messages that are certain to be sent again while the state stays as it is, each with the number of its
    /// reason. A hidden step sends them: a timer, or the delivery of a message that is retransmitted or resent itself.
    pub(super) fn resent(&self, state: &[Word], fairness: Option<Fairness>) -> IndexMap<Receipt, u32, FxBuildHasher> {
        let words = self.steps.words();
        let graphs = self.steps.graphs();
        let hidden = self.hidden(state);
        let mut resent = IndexMap::default();
        let send = |resent: &mut IndexMap<_, _, _>, step: &Move<'a>, reason: u32| {
            for receipt in self.sent(step) {
                resent.entry(receipt).or_insert_with(|| self.reasons.intern(Reason::Sent(reason, receipt)));
            }
        };
        let timers_fire = fairness.is_none_or(|fairness| fairness.timers >= fairness.deliveries);
        let may_starve = !hidden.is_empty() && fairness.is_some_and(|fairness| fairness.timers < Level::Strong);
        let claims = if may_starve { self.steps.timer_claims(state) } else { Default::default() };
        let is_renewed = |timer: FairInstance| {
            claims.postponed.contains(&timer) || claims.renewed.iter().any(|(_, it)| *it == timer)
        };
        let mut answers: IndexMap<Receipt, &Move<'a>, FxBuildHasher> = IndexMap::default();
        for (node, step) in &hidden {
            let node = *node;
            let word = state[node];
            if step.kind == StepKind::Timeout && step.delivery == Delivery::Plain && timers_fire {
                let timer = graphs.lists().timers(words.state(node, word))[step.number as usize].timer;
                if !is_renewed(self.steps.timer_instance(node, timer)) {
                    send(&mut resent, step, self.reasons.intern(Reason::Timer(node, timer)));
                }
            } else if step.kind == StepKind::Deliver {
                let message = words.message_at(node, word, step.number as usize);
                answers.insert((node, message), step);
                if self.steps.is_retransmitted(state, node, message) {
                    send(&mut resent, step, self.reasons.intern(Reason::Retransmitted((node, message))));
                }
            }
        }
        let mut at = 0;
        while let Some((receipt, &reason)) = resent.get_index(at) {
            if let Some(answer) = answers.get(receipt) {
                send(&mut resent, answer, reason);
            }
            at += 1;
        }
        resent
    }
}
