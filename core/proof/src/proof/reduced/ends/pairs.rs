//! Which pairs of nodes are searched, and which one stands for any two nodes?
//!
//! An *exchange* swaps two interchangeable nodes. It maps runs to runs, so one pair can stand for all its images. Two
//! nodes that never send each other a message owe nothing, and need no pair.
//!
//! # Example
//!
//! Node 0 is a coordinator, and the participants 1, 2 and 3 talk only to it. Only the pair `[0, 1]` is searched.
//!
//! ```text
//! node    partner    link
//! 0       1          side 0
//! 0       3          side 0, after exchanging 2 with 3, and 1 with 2
//! 3       0          side 1, after the same exchanges
//! 1       2          none
//! ```

use quorate_system::system::Word;
use rustc_hash::FxHashMap;

use super::blocks::Blocks;
use super::context::{EndContext, Halt};
use super::graph::NodeGraphs;
use super::losses::{Losses, losses_to_stay};
use super::owed::{PairView, Position, Spot, least_debts};
use super::quiet::QuietSlots;
use super::retransmission::Retransmissions;
use super::side::Side;
use crate::proof::reduced::guards::Guard;
use crate::proof::reduced::images::Exchange;

/// Two nodes with the messages between them, or one node with its messages to itself.
pub(super) struct Pair {
    /// Ascending. They are equal if the pair has one side.
    nodes: [usize; 2],
    pub(super) sides: Vec<Blocks>,
    /// The positions at which the pair can stay forever, with the fewest losses for that.
    stays: FxHashMap<Position, Losses>,
}

impl Pair {
    /// Returns the fewest losses with which the pair can stay at a position forever.
    #[inline]
    pub(super) fn losses(&self, at: &Position) -> Losses {
        self.stays.get(at).copied().unwrap_or(Losses::NEVER)
    }

    /// Finds the positions at which the pair can stay, whatever the other nodes do.
    fn search(&mut self, cx: &mut EndContext<'_, '_>) -> Result<(), Halt> {
        let view = PairView::new(&self.sides);
        let edges = self.sides.iter().map(|side| side.all_edges(cx)).collect::<Result<Vec<_>, _>>()?;

        self.stays.clear();
        for (at, least) in least_debts(cx, &view, &edges, [cx.faults.crashes; 2])? {
            let losses = losses_to_stay(cx, &view, &at, &least);
            if losses != Losses::NEVER {
                self.stays.insert(at, losses);
            }
            cx.meter.spend(least.len())?;
        }
        Ok(())
    }
}

/// Where a node is found in the pair that stands for it and a partner.
pub(super) struct Link {
    pub(super) pair_ix: usize,
    pub(super) side: usize,
    /// The exchanges that turn the two nodes into those of the pair. The link of the partner has the same ones.
    pub(super) renaming: Vec<Exchange>,
}

/// The searched pairs of a system.
pub(super) struct Pairs {
    pairs: Vec<Pair>,
    /// Indexed by node and partner.
    links: Vec<Vec<Option<Link>>>,
}

impl Pairs {
    /// Builds and searches one pair of each orbit.
    pub(super) fn new(
        cx: &mut EndContext<'_, '_>,
        graphs: &mut NodeGraphs<'_>,
        quiet: &mut QuietSlots,
    ) -> Result<Self, Halt> {
        let mut pairs = Self { pairs: Vec::new(), links: Vec::new() };
        for node in 0..cx.node_count() {
            let links = (0..cx.node_count()).map(|partner| pairs.new_link(cx, [node, partner])).collect();
            pairs.links.push(links);
        }

        let mut retransmissions = Retransmissions::default();
        for pair in &mut pairs.pairs {
            let [first, second] = pair.nodes;
            let side_count = if first == second { 1 } else { 2 };
            for [node, partner] in [[first, second], [second, first]].into_iter().take(side_count) {
                let graph = graphs.of(cx, node)?;
                pair.sides.push(Blocks::new(Side::new(cx, graph, partner, quiet, &mut retransmissions)?));
            }
            pair.search(cx)?;
        }
        retransmissions.verify_symmetry(cx)?;
        Ok(pairs)
    }

    /// Returns the link of a node and its partner, and adds their pair without sides if it is new.
    fn new_link(&mut self, cx: &mut EndContext<'_, '_>, mut both: [usize; 2]) -> Option<Link> {
        let [node, partner] = both;
        if cx.tables.channel(node, partner).is_empty() && cx.tables.channel(partner, node).is_empty() {
            return None;
        }

        // Apply exchanges for as long as one leads to lower nodes.
        let images = cx.tables.images();
        let mut renaming = Vec::new();
        while let Some(&exchange) =
            cx.exchanges.iter().find(|it| ascending(both.map(|node| images.node(node, **it))) < ascending(both))
        {
            both = both.map(|node| images.node(node, exchange));
            renaming.push(exchange);
        }

        let nodes = ascending(both);
        let pair_ix = self.pairs.iter().position(|pair| pair.nodes == nodes).unwrap_or(self.pairs.len());
        if pair_ix == self.pairs.len() {
            self.pairs.push(Pair { nodes, sides: Vec::new(), stays: FxHashMap::default() });
        }
        Some(Link { pair_ix, side: usize::from(both != nodes), renaming })
    }

    /// Splits the blocks of all sides, and searches the pairs again that have changed. Returns whether any has.
    pub(super) fn split_blocks(&mut self, cx: &mut EndContext<'_, '_>) -> Result<bool, Halt> {
        let mut has_split_any = false;
        for pair in &mut self.pairs {
            let mut has_split = false;
            for side in &mut pair.sides {
                has_split |= side.split(cx)?;
            }
            if has_split {
                pair.search(cx)?;
            }
            has_split_any |= has_split;
        }
        Ok(has_split_any)
    }

    /// Returns `None` if the two nodes never send each other a message.
    #[inline]
    pub(super) fn link(&self, node: usize, partner: usize) -> Option<&Link> {
        self.links[node][partner].as_ref()
    }

    #[inline]
    pub(super) fn pair(&self, link: &Link) -> &Pair {
        &self.pairs[link.pair_ix]
    }

    /// Returns how a node in this slot appears in its pairs. `None` if the slot needs more crashes than the budget has.
    pub(super) fn appearance(&self, cx: &mut EndContext<'_, '_>, node: usize, slot: Word) -> Option<Appearance> {
        let mut appearance = Appearance { blocks: vec![0; cx.node_count()].into(), crashes_min: 0 };

        for (partner, link) in self.links[node].iter().enumerate() {
            let Some(link) = link else { continue };
            let renaming = if cx.lacks(Guard::RenamedSlots) { &[] } else { &link.renaming[..] };
            let (_, image) =
                renaming.iter().fold((node, slot), |(node, slot), it| cx.tables.images().slot(node, slot, *it));

            let blocks = &self.pair(link).sides[link.side];
            let index = blocks.side.graph.slots.get_index_of(&image)?;
            appearance.blocks[partner] = blocks.block_of(index as u32);
            appearance.crashes_min = blocks.side.graph.vertices[index].crashes_min;
        }
        Some(appearance)
    }
}

/// All that the pairs of a node read of one of its slots.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Appearance {
    /// Indexed by partner: the block of the slot in that pair, or 0 without a pair.
    blocks: Box<[u32]>,
    /// The fewest crashes of the node on a path to the slot.
    pub(super) crashes_min: u32,
}

/// One node of a tuple, after so many crashes.
#[derive(Clone, Copy)]
pub(super) struct Placement<'p> {
    pub(super) appearance: &'p Appearance,
    pub(super) crash_count: u32,
}

impl Placement<'_> {
    /// Returns where the node is in its pair with a partner.
    #[inline]
    pub(super) fn spot(&self, partner: usize) -> Spot {
        Spot { block: self.appearance.blocks[partner], crash_count: self.crash_count }
    }
}

impl Link {
    /// Returns the position of the pair in a tuple, which is indexed by node. This is the link of `node` to `partner`.
    #[inline]
    pub(super) fn position(&self, tuple: &[Placement<'_>], [node, partner]: [usize; 2]) -> Position {
        let mut at = Position::default();
        at[self.side] = tuple[node].spot(partner);
        if partner != node {
            at[1 - self.side] = tuple[partner].spot(node);
        }
        at
    }
}

fn ascending([one, other]: [usize; 2]) -> [usize; 2] {
    [one.min(other), one.max(other)]
}
