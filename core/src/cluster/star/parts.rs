//! Divides a state into a centre and parts, and joins them.

use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

use super::orphans::{is_at_bound, may_forget, simpler};
use super::value::{PartValue, canonical};
use crate::behaviour::Reads;
use crate::cluster::judge::Judge;
use crate::cluster::rules::{left_of, message_of, with_message};
use crate::cluster::words::Words;
use crate::store::grown;
use crate::system::{Budgets, Centre, Forgetting, Part, Word};

/// More than any step takes of a budget.
const PLENTY: Word = 1 << 20;

pub(super) type State = SmallVec<[Word; 20]>;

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
    /// By part: what is left of it without its abandoned calls. `None` if those are kept.
    simplest: Option<Vec<Option<Part>>>,
    forgetting: Forgetting,
    /// (hub, inbox, leaf) -> the inbox with only the messages of that leaf, or of the hubs.
    selected: FxHashMap<(usize, u32, Option<usize>), u32>,
    /// (hub, inbox, inbox) -> the inbox with the messages of both.
    merged: FxHashMap<(usize, u32, u32), u32>,
}

impl<'a> Parts<'a> {
    pub(super) fn new(judge: &'a Judge, hubs: &[usize]) -> Self {
        let words = judge.words();
        let (graphs, nodes) = (words.graphs(), 0..words.rules().node_count());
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
            simplest: None,
            forgetting: Forgetting::default(),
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

    /// The leaf of a part, its node and its word.
    pub(super) fn owner(&self, part: Part) -> (usize, usize, Word) {
        let PartValue { leaf, word, .. } = self.parts[part as usize];
        (leaf, self.leaves[leaf], word)
    }

    pub(super) fn stage(&self, centre: Centre) -> &[Word] {
        &self.centres[centre as usize]
    }

    pub(super) fn project(&mut self, centre: Centre, parts: impl IntoIterator<Item = Part>) -> State {
        let (words, mut state) = (self.words, State::from_slice(self.stage(centre)));
        for part in parts {
            let PartValue { leaf, word, ref sent } = self.parts[part as usize];
            state[self.leaves[leaf]] = word;
            for (&hub, &sent) in
                self.hubs.iter().zip(sent).filter(|(hub, it)| !words.numbered_inbox(**hub, **it).is_empty())
            {
                let (own, inbox) = words.parts(hub, state[hub]);
                let merge = || canonical(words, hub, [inbox, sent].map(|it| words.numbered_inbox(hub, it)).concat());
                state[hub] = words.word(hub, own, *self.merged.entry((hub, inbox, sent)).or_insert_with(merge));
            }
        }
        state
    }

    pub(super) fn centre_of(&mut self, state: &[Word]) -> Centre {
        let mut stage = State::from_slice(state);
        for at in 0..self.hubs.len() {
            let hub = self.hubs[at];
            stage[hub] = self.words.word(hub, self.words.state_number(hub, state[hub]), self.select(hub, state, None));
        }
        self.blank_leaves(&mut stage);
        self.lanes.iter().for_each(|lane| stage[*lane] = PLENTY);
        self.centres.insert_full(stage).0 as Centre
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
        let sent = (0..self.hubs.len()).map(|at| self.select(self.hubs[at], state, Some(leaf))).collect();
        self.simplified(PartValue { leaf, word: state[self.leaves[leaf]], sent })
    }

    fn simplified(&mut self, value: PartValue) -> Part {
        let (node, part) = (self.leaves[value.leaf], self.parts.insert_full(value).0);
        let Some(known) = self.simplest.as_mut().map(|all| *grown(all, part, || None)) else { return part as Part };
        known.unwrap_or_else(|| {
            let simpler = simpler(self.words, node, &self.hubs, &self.parts[part]);
            self.forgetting.has_changed |= simpler.is_some();
            self.forgetting.is_at_bound |= is_at_bound(self.words, &self.hubs, &self.parts[part]);
            let simplest = simpler.map_or(part as Part, |it| self.simplified(it));
            self.simplest.iter_mut().for_each(|all| all[part] = Some(simplest));
            simplest
        })
    }

    pub(super) fn forget_calls(&mut self) {
        self.simplest = may_forget(self.words).then(Vec::new);
    }

    pub(super) fn forgetting(&self) -> Forgetting {
        self.forgetting
    }

    /// What the steps from a projection to this state have taken of the budgets.
    pub(super) fn cost_of(&self, state: &[Word]) -> Budgets {
        Budgets::of(self.lanes.iter().map(|lane| PLENTY - state[*lane]))
    }

    fn select(&mut self, hub: usize, state: &[Word], leaf: Option<usize>) -> u32 {
        let (words, inbox) = (self.words, self.words.parts(hub, state[hub]).1);
        *self.selected.entry((hub, inbox, leaf)).or_insert_with(|| {
            let is_its = |flight: &u32| self.leaf_of[words.graphs().sender(hub, message_of(*flight))] == leaf;
            words.number_inbox(hub, words.numbered_inbox(hub, inbox).iter().copied().filter(is_its).collect())
        })
    }

    /// The new id of each node when a leaf and the next one are exchanged.
    fn images(&self, exchange: usize) -> Vec<u8> {
        let mut images: Vec<u8> = (0..self.leaf_of.len()).map(|node| node as u8).collect();
        images.swap(self.leaves[exchange], self.leaves[exchange + 1]);
        images
    }

    pub(super) fn exchanged_centre(&mut self, centre: Centre, exchange: usize) -> Centre {
        let (images, mut stage) = (self.images(exchange), State::from_slice(self.stage(centre)));
        self.hubs.iter().for_each(|hub| stage[*hub] = self.word_under(&images, *hub, stage[*hub]));
        if self.read_blanks.is_some() {
            self.leaves.iter().for_each(|node| stage[*node] = self.word_under(&images, *node, stage[*node]));
            stage.swap(self.leaves[exchange], self.leaves[exchange + 1]);
            self.blank_leaves(&mut stage);
        }
        let history = self.words.rules().layout().history();
        stage[history] = self.words.graphs().history_under(&images, stage[history]);
        self.centres.insert_full(stage).0 as Centre
    }

    pub(super) fn exchanged_part(&mut self, part: Part, exchange: usize) -> Part {
        let (images, (leaf, node, word)) = (self.images(exchange), self.owner(part));
        let sent = self.hubs.iter().zip(&self.parts[part as usize].sent);
        let image = PartValue {
            leaf: self.leaf_of[usize::from(images[node])].unwrap_or(leaf),
            word: self.word_under(&images, node, word),
            sent: sent.map(|(hub, inbox)| self.inbox_under(&images, *hub, *inbox)).collect(),
        };
        self.parts.insert_full(image).0 as Part
    }

    fn word_under(&self, images: &[u8], node: usize, word: Word) -> Word {
        let (state, inbox) = self.words.parts(node, word);
        let state = self.words.graphs().state_under(images, node, state);
        self.words.word(images[node].into(), state, self.inbox_under(images, node, inbox))
    }

    fn inbox_under(&self, images: &[u8], node: usize, inbox: u32) -> u32 {
        let graphs = self.words.graphs();
        let image = |it: &u32| with_message(graphs.message_under(images, node, message_of(*it)), left_of(*it));
        canonical(self.words, images[node].into(), self.words.numbered_inbox(node, inbox).iter().map(image).collect())
    }

    pub(super) fn bytes(&self) -> usize {
        let memos = self.selected.capacity() * 40 + self.merged.capacity() * 24;
        self.centres.capacity() * (size_of::<State>() + 16)
            + self.parts.capacity() * (size_of::<PartValue>() + 16)
            + memos
    }
}

/// A word that looks like a state of a node, and takes no step.
fn blank(words: &Words, node: usize, state: u32) -> Word {
    words.intern(node, words.graphs().inert(node, state), Box::default())
}
