//! The states of a node in which a message may be gone, although the search has it in flight.
//!
//! A message can arrive without leaving a trace in the search: the node ignores it, or crashes before the handler has an
//! effect, or the network keeps a copy. It may then be gone in that state of the node, and in all later ones.

use hashbrown::HashSet;
use quorate_system::cancel;
use rustc_hash::FxBuildHasher;

use crate::cluster::nodes::{Logged, NodeEvent, entries};
use crate::cluster::pruning::StepPruner;
use crate::cluster::rules::message_of;
use crate::cluster::steps::Steps;
use crate::cluster::words::Words;

/// The size limit of one node's table: 64 MiB. Beyond it, any message may be gone in any state.
const BITS_MAX: usize = 1 << 29;

/// The messages that may be gone in each state of one node.
pub(super) struct Gone {
    /// For each state, `stride` numbers with a bit for each message. `None` if all may be gone.
    bits: Option<Vec<u64>>,
    stride: usize,
    /// Whether a message may be gone in a state in which it has an effect.
    is_missed: bool,
}

/// What a search has seen of one node.
#[derive(Clone, Default)]
struct Seen {
    /// (state, next state).
    edges: Vec<(u32, u32)>,
    /// (state, message): the message may just have arrived.
    arrived: Vec<(u32, u32)>,
    /// (state, message): the message has an effect.
    useful: Vec<(u32, u32)>,
}

impl Gone {
    /// By node.
    pub(super) fn of(steps: &Steps) -> Vec<Self> {
        let words = steps.words();
        let mut seen = vec![Seen::default(); words.rules().node_count()];
        for made in entries(&words.graphs().journal().numbers()) {
            if let Logged::Handled { node, state, after, .. } = made
                && state != after
            {
                seen[node].edges.push((state, after));
            }
        }
        for (node, state, pruned) in steps.pruner().into_iter().flat_map(StepPruner::pruned_states) {
            seen[node].edges.push((state, pruned));
        }

        // The log lacks steps of a node that was not cached.
        let is_logged = |node: usize| words.graphs().is_logged(node);
        for (node, seen) in seen.iter_mut().enumerate().filter(|(node, _)| is_logged(*node)) {
            seen.sort_edges();
            seen.add_deliveries(words, node);
        }
        add_images(words, &mut seen);
        let of_node = |(node, mut seen): (usize, Seen)| {
            let stride = words.graphs().message_count(node).div_ceil(64);
            if !is_logged(node) || words.graphs().state_count(node) * stride * 64 > BITS_MAX {
                return Self { bits: None, stride, is_missed: stride > 0 };
            }
            seen.sort_edges();
            let gone =
                Self { bits: Some(seen.spread(words.graphs().state_count(node), stride)), stride, is_missed: false };
            Self { is_missed: seen.useful.iter().any(|(state, message)| gone.contains(*state, *message)), ..gone }
        };
        seen.into_iter().enumerate().map(of_node).collect()
    }

    /// Whether the message may be gone in this state of the node.
    pub(super) fn contains(&self, state: u32, message: u32) -> bool {
        let at = state as usize * self.stride + message as usize / 64;
        self.bits.as_ref().and_then(|bits| bits.get(at)).is_none_or(|bits| bits >> (message % 64) & 1 == 1)
    }

    /// Whether a message may be gone in a state in which it has an effect.
    pub(super) fn is_missed(&self) -> bool {
        self.is_missed
    }
}

impl Seen {
    fn sort_edges(&mut self) {
        self.edges.sort_unstable();
        self.edges.dedup();
    }

    /// The states after one step. The edges must be sorted.
    fn after(edges: &[(u32, u32)], state: u32) -> impl Iterator<Item = u32> {
        let edges = &edges[edges.partition_point(|(from, _)| *from < state)..];
        edges.iter().take_while(move |(from, _)| *from == state).map(|(_, to)| *to)
    }

    /// Adds what the node does with each message that could arrive in each of its states.
    fn add_deliveries(&mut self, words: &Words, node: usize) {
        let mut known: HashSet<(u32, u32), FxBuildHasher> = HashSet::default();
        for word in 0..words.count(node) as u32 {
            cancel::point_at(word as usize);
            let state = words.state_number(node, word);
            let inbox = words.inbox(node, word);
            if words.graphs().state(node, state).is_going() {
                let places = words.rules().inbox().deliverable(inbox, |message| words.graphs().channel(node, message));
                for message in places.map(|place| message_of(inbox[place])).filter(|it| known.insert((state, *it))) {
                    self.add_delivery(words, node, state, message);
                }
            }
        }
    }

    fn add_delivery(&mut self, words: &Words, node: usize, state: u32, message: u32) {
        let effect = words.graphs().effect(node, state, NodeEvent::Deliver(message));
        if effect.changes(state) {
            self.useful.push((state, message));
        }
        if words.rules().inbox().keeps_delivered || !effect.changes(state) {
            self.arrived.push((effect.state, message));
        }
        if words.rules().inbox().keeps_delivered && words.rules().targets().corrupting[node] {
            let after = |payload: &u32| words.graphs().effect(node, state, NodeEvent::Deliver(*payload)).state;
            self.arrived
                .extend(words.graphs().corrupted(node, message).iter().map(|payload| (after(payload), message)));
        }
        if words.rules().may_interrupt(node) {
            let crashed = Self::after(&self.edges, state).filter(|after| words.graphs().state(node, *after).is_down());
            self.arrived.extend(crashed.map(|after| (after, message)));
        }
    }

    /// The table of [`Gone`]: each arrival, in its state and in all that follow.
    fn spread(&self, state_count: usize, stride: usize) -> Vec<u64> {
        let mut bits = vec![0_u64; state_count * stride];
        for (state, message) in &self.arrived {
            bits[*state as usize * stride + *message as usize / 64] |= 1 << (message % 64);
        }
        // States are numbered as they were found, so most edges lead forward and few rounds are needed.
        let mut is_open = vec![true; state_count];
        let mut has_changed = true;
        while std::mem::take(&mut has_changed) {
            for from in 0..state_count {
                if !std::mem::take(&mut is_open[from]) {
                    continue;
                }
                for to in Self::after(&self.edges, from as u32).map(|to| to as usize) {
                    for at in 0..stride {
                        let more = bits[from * stride + at] & !bits[to * stride + at];
                        bits[to * stride + at] |= more;
                        is_open[to] |= more != 0;
                        has_changed |= more != 0;
                    }
                }
            }
        }
        bits
    }
}

/// Under symmetry the search has seen each step for only one of the interchangeable nodes. This adds it for the others.
fn add_images(words: &Words, seen: &mut [Seen]) {
    let Some(group) = words.rules().group() else { return };
    for (node, original) in seen.to_vec().iter().enumerate() {
        for permutation in group.others() {
            let state = |state: u32| words.graphs().image_of_state(group, node, state, permutation);
            let pair = |(at, message): &(u32, u32)| {
                (state(*at), words.graphs().image_of_message(group, node, *message, permutation))
            };
            let image = &mut seen[group.image_of_node(node, permutation)];
            image.edges.extend(original.edges.iter().map(|(from, to)| (state(*from), state(*to))));
            image.arrived.extend(original.arrived.iter().map(pair));
        }
    }
}
