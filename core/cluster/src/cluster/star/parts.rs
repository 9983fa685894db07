//! Divides a state into a centre and parts, and joins them.

use indexmap::IndexSet;
use quorate_system::store::grown;
use quorate_system::system::{Budgets, Centre, Exchange, Part, Pruning, PruningRule, Word};
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

use crate::behaviour::Reads;
use crate::cluster::judge::Judge;
use crate::cluster::pruning::{AbandonedIx, Inboxes, NoticedLosses, Pruner};
use crate::cluster::rules::{message_of, renumbered};
use crate::cluster::words::Words;

/// More than any step takes of a budget.
const PLENTY: Word = 1 << 20;

pub(super) type State = SmallVec<Word, 20>;
type HubWords = SmallVec<Word, 4>;

/// What a part consists of.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct PartValue {
    leaf: usize,
    word: Word,
    /// By hub: the number of an inbox with the leaf's messages to it.
    sent: SmallVec<u32, 4>,
}

/// The centres and parts of a cluster. The nodes of the centre are its *hubs*.
///
/// A centre is stored as a whole state, in which the leaves are blank and the budgets plentiful. With some parts in
/// the place of their blanks it is a *projection*, to which the rules of the cluster apply as to any state.
pub(super) struct Parts<'a> {
    judge: &'a Judge,
    words: &'a Words,
    hubs: Vec<usize>,
    leaves: Vec<usize>,
    /// By node.
    leaf_of: Vec<Option<usize>>,
    /// By leaf: a word that takes no step.
    blanks: Vec<Word>,
    /// (node, what the assumptions read of it) -> a blank with that reading. `None` if they read no nodes.
    read_blanks: Option<FxHashMap<(usize, u32), Word>>,
    lanes: Vec<usize>,
    centres: IndexSet<State, FxBuildHasher>,
    parts: IndexSet<PartValue, FxBuildHasher>,
    pruner: Option<Pruner>,
    /// The words of the hubs in a centre -> those without the calls that they have abandoned.
    pruned_hubs: FxHashMap<HubWords, HubWords>,
    /// By part: what is left of it without the calls that its leaf has abandoned.
    simplest: Vec<Option<Part>>,
    /// (part, hub, its abandoned calls) -> the part without those.
    pruned: FxHashMap<(Part, usize, AbandonedIx), Part>,
    /// (hub, inbox, leaf) -> the inbox with only the messages of that leaf, or of the hubs.
    selected: FxHashMap<(usize, u32, Option<usize>), u32>,
    /// (hub, inbox, inbox) -> the inbox with the messages of both.
    merged: FxHashMap<(usize, u32, u32), u32>,
}

impl<'a> Parts<'a> {
    pub(super) fn new(judge: &'a Judge, hubs: &[usize]) -> Self {
        let words = judge.words();
        let graphs = words.graphs();
        let nodes = 0..words.rules().node_count();
        let leaves: Vec<usize> = nodes.clone().filter(|node| !hubs.contains(node)).collect();
        Self {
            judge,
            words,
            hubs: hubs.to_vec(),
            leaf_of: nodes.map(|node| leaves.iter().position(|leaf| *leaf == node)).collect(),
            blanks: leaves.iter().map(|node| blank(words, *node, graphs.start(*node).state)).collect(),
            read_blanks: judge.conditions().assumptions_read(Reads::has_nodes).then(FxHashMap::default),
            leaves,
            lanes: words.rules().layout().falling_budgets(Budgets::COUNT_MAX).take(Budgets::LANES).collect(),
            centres: IndexSet::default(),
            parts: IndexSet::default(),
            pruner: None,
            pruned_hubs: FxHashMap::default(),
            simplest: Vec::new(),
            pruned: FxHashMap::default(),
            selected: FxHashMap::default(),
            merged: FxHashMap::default(),
        }
    }

    pub(super) fn hubs(&self) -> &[usize] {
        &self.hubs
    }

    pub(super) fn leaves(&self) -> &[usize] {
        &self.leaves
    }

    pub(super) fn lanes(&self) -> &[usize] {
        &self.lanes
    }

    pub(super) fn leaf_of(&self, node: usize) -> Option<usize> {
        self.leaf_of[node]
    }

    /// The leaf of the first of these nodes that is one.
    pub(super) fn first_leaf_among(&self, nodes: &[usize]) -> Option<usize> {
        nodes.iter().find_map(|node| self.leaf_of[*node])
    }

    /// The leaf of a part, its node and its word.
    pub(super) fn owner(&self, part: Part) -> (usize, usize, Word) {
        let PartValue { leaf, word, .. } = self.parts[part as usize];
        (leaf, self.leaves[leaf], word)
    }

    pub(super) fn stage(&self, centre: Centre) -> &[Word] {
        &self.centres[centre as usize]
    }

    pub(super) fn project(&mut self, centre: Centre, parts: impl IntoIterator<Item = Part>) -> State {
        let words = self.words;
        let mut state = State::from(self.stage(centre));
        for part in parts {
            let PartValue { leaf, word, ref sent } = self.parts[part as usize];
            state[self.leaves[leaf]] = word;
            for (&hub, &sent) in
                self.hubs.iter().zip(sent).filter(|(hub, it)| !words.numbered_inbox(**hub, **it).is_empty())
            {
                let (own, inbox) = words.parts(hub, state[hub]);
                let merge =
                    || words.number_flights(hub, [inbox, sent].map(|it| words.numbered_inbox(hub, it)).concat());
                state[hub] = words.word(hub, own, *self.merged.entry((hub, inbox, sent)).or_insert_with(merge));
            }
        }
        state
    }

    pub(super) fn centre_of(&mut self, state: &[Word]) -> Centre {
        let mut stage = State::from(state);
        for at in 0..self.hubs.len() {
            let hub = self.hubs[at];
            stage[hub] = self.words.word(hub, self.words.state_number(hub, state[hub]), self.select(hub, state, None));
        }
        self.prune_hubs(&mut stage);
        self.blank_leaves(&mut stage);
        self.lanes.iter().for_each(|lane| stage[*lane] = PLENTY);
        self.centres.insert_full(stage).0 as Centre
    }

    /// Prunes the hubs in a centre, which has only the messages between them.
    fn prune_hubs(&mut self, centre: &mut [Word]) {
        let Some(pruner) = &mut self.pruner else { return };
        let words_of_hubs = |state: &[Word]| HubWords::from_iter(self.hubs.iter().map(|hub| state[*hub]));

        let pruned = self.pruned_hubs.entry(words_of_hubs(centre)).or_insert_with(|| {
            pruner.prune_nodes(self.words, &self.hubs, &self.hubs, &mut centre[..self.leaf_of.len()]);
            words_of_hubs(centre)
        });
        self.hubs.iter().zip(&*pruned).for_each(|(hub, word)| centre[*hub] = *word);
    }

    /// Replaces each leaf with a blank that looks the same to the assumptions.
    fn blank_leaves(&mut self, state: &mut [Word]) {
        for (&node, &first) in self.leaves.iter().zip(&self.blanks) {
            state[node] = self.read_blanks.as_mut().map_or(first, |blanks| {
                let own = self.words.state_number(node, state[node]);
                *blanks
                    .entry((node, self.judge.assumed_reading(node, own)))
                    .or_insert_with(|| blank(self.words, node, own))
            });
        }
    }

    pub(super) fn ignore_assumed_readings(&mut self) {
        self.read_blanks = None;
    }

    pub(super) fn centre_count(&self) -> Centre {
        self.centres.len() as Centre
    }

    pub(super) fn part_of(&mut self, state: &[Word], leaf: usize) -> Part {
        self.part_for_hubs(state, leaf, |_| true)
    }

    /// The part of a leaf after the sample of an echo of `hub`. The states of the other hubs belong to that sample, and
    /// say nothing about the calls in this part.
    pub(super) fn part_after_echo(&mut self, state: &[Word], leaf: usize, hub: usize) -> Part {
        let trusts_sample = self.pruner.as_ref().is_some_and(|pruner| pruner.lacks(PruningRule::OwnCalls));
        self.part_for_hubs(state, leaf, |other| other == hub || trusts_sample)
    }

    /// The part of a leaf, pruned for that leaf and for the hubs whose states are known.
    fn part_for_hubs(&mut self, state: &[Word], leaf: usize, is_known: impl Fn(usize) -> bool) -> Part {
        let node = self.leaves[leaf];
        let sent = (0..self.hubs.len()).map(|at| self.select(self.hubs[at], state, Some(leaf))).collect();
        let mut part = self.parts.insert_full(PartValue { leaf, word: state[node], sent }).0 as Part;

        for at in 0..self.hubs.len() {
            let hub = self.hubs[at];
            if is_known(hub) {
                part = self.pruned_for_hub(part, hub, self.words.state_number(hub, state[hub]));
            }
        }
        self.pruned_for_leaf(part)
    }

    /// A part without the calls that a hub has abandoned in this state.
    fn pruned_for_hub(&mut self, part: Part, hub: usize, state: u32) -> Part {
        let words = self.words;
        let (_, node, _) = self.owner(part);
        let Some(pruner) = &mut self.pruner else { return part };

        let abandoned = pruner.abandoned_by(words, hub, state, node);
        if let Some(known) = self.pruned.get(&(part, hub, abandoned)) {
            return *known;
        }

        let pruned = self.edited(part, |pruner, own, inboxes| {
            pruner.prune_link(words, [hub, node], abandoned, inboxes);
            own
        });
        self.pruned.insert((part, hub, abandoned), pruned);
        pruned
    }

    /// A part without the calls that its leaf has abandoned.
    fn pruned_for_leaf(&mut self, part: Part) -> Part {
        if let Some(known) = *grown(&mut self.simplest, part as usize, || None) {
            return known;
        }

        let words = self.words;
        let (_, node, _) = self.owner(part);
        let callees = Vec::from_iter(self.hubs.iter().copied().chain([node]));
        let pruned = self.edited(part, |pruner, own, inboxes| pruner.prune_caller(words, node, own, &callees, inboxes));
        self.simplest[part as usize] = Some(pruned);
        pruned
    }

    /// A part after `prune` has changed its inboxes. That gets the state of the leaf, and returns the new one.
    fn edited(&mut self, part: Part, prune: impl FnOnce(&mut Pruner, u32, &mut Inboxes) -> u32) -> Part {
        let Some(pruner) = &mut self.pruner else { return part };
        let PartValue { leaf, word, ref sent } = self.parts[part as usize];
        let node = self.leaves[leaf];
        let (own, inbox) = self.words.parts(node, word);

        // The other leaves get this number too, and no link of the part leads to them.
        let mut inboxes = Inboxes::from_elem(inbox, self.leaf_of.len());
        self.hubs.iter().zip(sent).for_each(|(hub, sent)| inboxes[*hub] = *sent);
        let own = prune(pruner, own, &mut inboxes);

        let sent = self.hubs.iter().map(|hub| inboxes[*hub]).collect();
        self.parts.insert_full(PartValue { leaf, word: self.words.word(node, own, inboxes[node]), sent }).0 as Part
    }

    pub(super) fn prune(&mut self, pruning: &Pruning) {
        self.pruner = Pruner::new(self.words, pruning, NoticedLosses::Possible);
    }

    pub(super) fn pruner(&mut self) -> Option<&mut Pruner> {
        self.pruner.as_mut()
    }

    /// What the steps from a projection to this state have taken of the budgets.
    pub(super) fn cost_of(&self, state: &[Word]) -> Budgets {
        Budgets::of(self.lanes.iter().map(|lane| PLENTY - state[*lane]))
    }

    fn select(&mut self, hub: usize, state: &[Word], leaf: Option<usize>) -> u32 {
        let words = self.words;
        let inbox = self.words.parts(hub, state[hub]).1;
        *self.selected.entry((hub, inbox, leaf)).or_insert_with(|| {
            let is_its = |flight: &u32| self.leaf_of[words.graphs().sender(hub, message_of(*flight))] == leaf;
            words.number_inbox(hub, words.numbered_inbox(hub, inbox).iter().copied().filter(is_its).collect())
        })
    }

    pub(super) fn exchanged_nodes(&self, exchange: Exchange) -> [usize; 2] {
        let (nodes, first) = match exchange {
            Exchange::Leaves(first) => (&self.leaves, usize::from(first)),
            Exchange::Hubs(first) => (&self.hubs, usize::from(first)),
        };
        [nodes[first], nodes[first + 1]]
    }

    /// The new id of each node after an exchange.
    pub(super) fn images(&self, exchange: Exchange) -> Vec<u8> {
        let [one, other] = self.exchanged_nodes(exchange);
        let mut images: Vec<u8> = (0..self.leaf_of.len()).map(|node| node as u8).collect();
        images.swap(one, other);
        images
    }

    pub(super) fn exchanged_centre(&mut self, centre: Centre, exchange: Exchange) -> Centre {
        let images = self.images(exchange);
        if let Some(pruner) = &mut self.pruner {
            pruner.note_exchange(&images);
        }
        let mut stage = State::from(self.stage(centre));

        // A blank has an image only for what the assumptions read of it.
        let read_leaves = self.leaves.iter().filter(|_| self.read_blanks.is_some());
        for &node in self.hubs.iter().chain(read_leaves) {
            stage[usize::from(images[node])] = self.word_under(&images, node, self.stage(centre)[node]);
        }
        self.blank_leaves(&mut stage);

        let history = self.words.rules().layout().history();
        stage[history] = self.words.graphs().history_under(&images, stage[history]);
        self.centres.insert_full(stage).0 as Centre
    }

    pub(super) fn exchanged_part(&mut self, part: Part, exchange: Exchange) -> Part {
        let images = self.images(exchange);
        let (leaf, node, word) = self.owner(part);
        let sent = self.hubs.iter().zip(&self.parts[part as usize].sent);
        let mut image = PartValue {
            leaf: self.leaf_of[usize::from(images[node])].unwrap_or(leaf),
            word: self.word_under(&images, node, word),
            sent: sent.map(|(hub, inbox)| self.inbox_under(&images, *hub, *inbox)).collect(),
        };
        if let Exchange::Hubs(first) = exchange {
            image.sent.swap(first.into(), usize::from(first) + 1);
        }
        self.parts.insert_full(image).0 as Part
    }

    fn word_under(&self, images: &[u8], node: usize, word: Word) -> Word {
        let (state, inbox) = self.words.parts(node, word);
        let state = self.words.graphs().state_under(images, node, state);
        self.words.word(images[node].into(), state, self.inbox_under(images, node, inbox))
    }

    fn inbox_under(&self, images: &[u8], node: usize, inbox: u32) -> u32 {
        let graphs = self.words.graphs();
        let image = |it: &u32| renumbered(*it, graphs.message_under(images, node, message_of(*it)));
        self.words
            .number_flights(images[node].into(), self.words.numbered_inbox(node, inbox).iter().map(image).collect())
    }

    pub(super) fn bytes(&self) -> usize {
        let memos = self.selected.capacity() * 40 + (self.merged.capacity() + self.pruned.capacity()) * 24;
        self.centres.capacity() * (size_of::<State>() + 16)
            + self.parts.capacity() * (size_of::<PartValue>() + 16)
            + memos
            + self.pruned_hubs.capacity() * 2 * size_of::<HubWords>()
            + self.pruner.as_ref().map_or(0, Pruner::bytes)
    }
}

/// A word that looks like a state of a node, and takes no step.
fn blank(words: &Words, node: usize, state: u32) -> Word {
    words.intern(node, words.graphs().inert(node, state), Box::default())
}
