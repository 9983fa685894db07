//! The images of words and states, and the representative of an orbit.

use std::hash::BuildHasher;
use std::sync::atomic::{AtomicU32, Ordering};

use quorate_system::system::Word;
use rustc_hash::FxBuildHasher;

use super::Orbits;
use super::rank::ranked;
use crate::cluster::rules::{IDENTITY, Inbox, NODES_MAX, WHOLE, WORDS_MAX, message_of, renumbered};

/// An image that was not needed yet.
const UNKNOWN: u32 = u32::MAX;

/// The content of a state as text. It orders states whose hashes collide.
type Text<'a> = &'a dyn Fn(&[Word]) -> String;

/// The images of one state.
pub(crate) struct Orbit<'a> {
    orbits: &'a Orbits<'a>,
    state: &'a [Word],
    /// The cached images of each node's word and of the history, by permutation.
    words: [&'a [AtomicU32]; NODES_MAX],
    history: &'a [AtomicU32],
}

/// The image in a row, computed on first use. Racing threads compute the same value.
#[inline]
fn known(cell: &AtomicU32, image: impl FnOnce() -> u32) -> u32 {
    match cell.load(Ordering::Relaxed) {
        UNKNOWN => {
            let image = image();
            cell.store(image, Ordering::Relaxed);
            image
        }
        known => known,
    }
}

impl<'a> Orbits<'a> {
    /// A row without any image yet.
    fn row(&self) -> Box<[AtomicU32]> {
        self.tables.row_count.fetch_add(1, Ordering::Relaxed);
        (0..self.group.order()).map(|_| AtomicU32::new(UNKNOWN)).collect()
    }

    /// The images of a word of `node`, by permutation, each a word of the node's image.
    fn images_of_word(&self, node: usize, word: Word) -> &'a [AtomicU32] {
        self.tables.nodes[node].words.get_or_set(word as usize, || self.row())
    }

    fn image_of_word(&self, node: usize, word: Word, permutation: usize) -> Word {
        if permutation == IDENTITY {
            return word;
        }
        let state = self.graphs.image_of_state(self.group, node, self.words.state_number(node, word), permutation);
        let flight = |flight: &u32| {
            let message = self.graphs.image_of_message(self.group, node, message_of(*flight), permutation);
            renumbered(*flight, message)
        };
        let flights: Vec<u32> = self.words.inbox(node, word).iter().map(flight).collect();
        let image = self.group.image_of_node(node, permutation);
        let inbox: Inbox = self.rules.inbox().in_order(flights, |message| self.graphs.channel(image, message));
        self.words.word(image, state, self.words.number_inbox(image, inbox))
    }

    /// A hash shared by all images of a word of `node`, which must be in a group. Other words may collide with it. It
    /// hashes the smallest rank of the state and of each message, over the permutations that make the node first in
    /// its group.
    fn class(&self, node: usize, word: Word) -> u64 {
        let images = &self.tables.nodes[node];
        let least = |rank: &dyn Fn(usize, usize) -> u32| {
            let there = (0..self.group.order()).filter(|ix| self.group.is_first(node, *ix));
            let ranks = there.map(|ix| rank(self.group.image_of_node(node, ix), ix));
            ranks.min().expect("a member can stand in the first place of its group")
        };
        *images.classes.get_or_set(word as usize, || {
            let state = self.words.state_number(node, word);
            let state_class = *images.state_classes.get_or_set(state as usize, || {
                least(&|first, ix| self.rank_of_state(first, self.graphs.image_of_state(self.group, node, state, ix)))
            });
            let class_of = |flight: &u32| {
                let message = message_of(*flight);
                let class = *images.message_classes.get_or_set(message as usize, || {
                    least(&|first, ix| {
                        self.rank_of_message(first, self.graphs.image_of_message(self.group, node, message, ix))
                    })
                });
                ranked(*flight, class)
            };
            let mut classes: Vec<u32> = self.words.inbox(node, word).iter().map(class_of).collect();
            classes.sort_unstable();
            FxBuildHasher.hash_one((state_class, classes))
        })
    }

    fn image_of_split(&self, split: Word, permutation: usize) -> Word {
        if split == WHOLE {
            return WHOLE;
        }
        let rules = self.rules;
        let sources = self.group.sources(permutation);
        let of_split = || rules.splits().image(split, sources, &rules.targets().cut_off);
        self.tables.splits.get_or_compute(split, permutation as u32, of_split)
    }

    pub(crate) fn orbit(&'a self, state: &'a [Word]) -> Orbit<'a> {
        let mut orbit = Orbit { orbits: self, state, words: [&[]; NODES_MAX], history: &[] };
        for (node, row) in orbit.words[..self.rules.node_count()].iter_mut().enumerate() {
            *row = self.images_of_word(node, state[node]);
        }
        orbit.history = self.tables.histories.get_or_set(state[self.rules.layout().history()] as usize, || self.row());
        orbit
    }

    /// Calls `each` with the permutations that sort the members of each group by their classes.
    #[inline]
    fn each_sorting(&self, state: &[Word], each: &mut impl FnMut(usize)) {
        let mut classes = [0; NODES_MAX];
        let mut sorted = [0; NODES_MAX];
        for group in &self.group.groups {
            for node in group {
                classes[*node] = self.class(*node, state[*node]);
                sorted[*node] = classes[*node];
            }
            // Insertion sort, because the members of a group need not be adjacent.
            for at in 1..group.len() {
                let mut at = at;
                while at > 0 && sorted[group[at - 1]] > sorted[group[at]] {
                    sorted.swap(group[at - 1], group[at]);
                    at -= 1;
                }
            }
        }
        self.group.each_fitting(&|node: usize, place: usize| classes[node] == sorted[place], each);
    }

    /// Replaces `state` with the least of its images by number, and lists the permutations that give it. Numbers depend
    /// on the order in which values are found, so this suits only a search on one thread.
    pub(crate) fn orient(&self, state: &mut [Word], permutations: &mut Vec<usize>) {
        let orbit = self.orbit(state);
        let places = 0..state.len();
        permutations.clear();
        self.each_sorting(state, &mut |permutation| permutations.push(permutation));
        let mut least = [0; WORDS_MAX];
        for at in places.clone() {
            least[at] = permutations.iter().map(|permutation| orbit.word(*permutation, at)).min().unwrap_or_default();
            permutations.retain(|permutation| orbit.word(*permutation, at) == least[at]);
        }
        state.copy_from_slice(&least[places]);
    }

    /// Replaces `state` with the representative of its orbit.
    pub(crate) fn represent(&self, state: &mut [Word], text: Text<'_>) {
        let orbit = self.orbit(state);
        let mut best = None::<usize>;
        self.each_sorting(state, &mut |permutation| {
            if best.is_none_or(|best| orbit.is_less([permutation, best], text)) {
                best = Some(permutation);
            }
        });
        let best = best.expect("some permutation puts the members in order");
        if best != IDENTITY {
            let mut least = [0; WORDS_MAX];
            (0..state.len()).for_each(|at| least[at] = orbit.word(best, at));
            state.copy_from_slice(&least[..state.len()]);
        }
    }
}

impl Orbit<'_> {
    /// The whole image under a permutation.
    pub(crate) fn image(&self, permutation: usize) -> Box<[Word]> {
        (0..self.state.len()).map(|at| self.word(permutation, at)).collect()
    }

    /// The word of the node `at` in an image.
    #[inline]
    pub(crate) fn node_word(&self, permutation: usize, at: usize) -> Word {
        let node = usize::from(self.orbits.group.sources(permutation)[at]);
        known(&self.words[node][permutation], || self.orbits.image_of_word(node, self.state[node], permutation))
    }

    /// The word at a place of an image.
    #[inline]
    fn word(&self, permutation: usize, at: usize) -> Word {
        let &Self { orbits, state, .. } = self;
        let layout = self.orbits.rules.layout();
        if at < layout.history() {
            self.node_word(permutation, at)
        } else if at == layout.history() {
            known(&self.history[permutation], || orbits.graphs.image_of_history(orbits.group, state[at], permutation))
        } else if Some(at) == layout.split {
            orbits.image_of_split(state[at], permutation)
        } else {
            match layout.clock(0).filter(|first| at >= *first) {
                Some(first) => state[first + usize::from(orbits.group.sources(permutation)[at - first])],
                None => state[at],
            }
        }
    }

    /// Whether the image under one permutation comes before that under another.
    fn is_less(&self, permutations: [usize; 2], text: Text<'_>) -> bool {
        let mut differ = false;
        for at in 0..self.state.len() {
            let one = self.word(permutations[0], at);
            let other = self.word(permutations[1], at);
            if one != other {
                let one = self.orbits.rank_of_word(at, one);
                let other = self.orbits.rank_of_word(at, other);
                if one != other {
                    return one < other;
                }
                differ = true;
            }
        }
        // Hashes have collided, so compare the content itself.
        let content = |ix: usize| {
            let image = self.image(permutations[ix]);
            (text(&image), image)
        };
        differ && content(0) < content(1)
    }
}
