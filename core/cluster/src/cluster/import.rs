//! Copies states into another cluster of the same instance.
//!
//! Tables only grow. To follow a long log, the few states that still matter move to a new cluster, and the old one is
//! dropped.

use quorate_system::system::Word;
use rustc_hash::FxHashMap;

use super::any::AnyCluster;
use super::rules::{message_of, renumbered};
use super::words::Words;
use crate::behaviour::Kind;

pub struct Import<'a> {
    from: &'a Words,
    to: &'a Words,
    /// By node and number: the copies so far.
    words: FxHashMap<(usize, Word), Word>,
    messages: FxHashMap<(usize, u32), u32>,
}

impl<'a> Import<'a> {
    /// The states of real nodes refer to their own instance, and cannot be copied.
    pub fn is_possible(from: &AnyCluster) -> bool {
        !from.steps.graphs().has_real_nodes()
    }

    pub fn new(from: &'a AnyCluster, to: &'a AnyCluster) -> Self {
        Self {
            from: from.steps.words(),
            to: to.steps.words(),
            words: FxHashMap::default(),
            messages: FxHashMap::default(),
        }
    }

    /// A message by its number in the behaviour.
    pub fn message(&self, message: u32) -> u32 {
        self.to.graphs().import_value(self.from.graphs(), Kind::Message, message)
    }

    /// Budgets, partitions and clocks are the same numbers in both clusters.
    pub fn state(&mut self, state: &[Word]) -> Box<[Word]> {
        let mut copy = Box::<[Word]>::from(state);
        let rules = self.to.rules();
        for (node, word) in copy[..rules.node_count()].iter_mut().enumerate() {
            *word = self.word(node, *word);
        }
        let at = rules.layout().history();
        copy[at] = self.to.graphs().import_history(self.from.graphs(), state[at]);
        copy
    }

    fn word(&mut self, node: usize, word: Word) -> Word {
        let from = self.from.graphs();
        let to = self.to.graphs();
        *self.words.entry((node, word)).or_insert_with(|| {
            let flight = |flight: &u32| {
                let message = message_of(*flight);
                let copy =
                    self.messages.entry((node, message)).or_insert_with(|| to.import_message(from, node, message));
                renumbered(*flight, *copy)
            };
            let flights = self.from.inbox(node, word).iter().map(flight).collect();
            let inbox = to.rules().inbox().in_order(flights, |message| to.channel(node, message));
            self.to.intern(node, to.import_state(from, node, self.from.state_number(node, word)), inbox)
        })
    }
}
