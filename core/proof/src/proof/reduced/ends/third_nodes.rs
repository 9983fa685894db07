//! Does an end still fit if each pair hears only what the other nodes of that end may have sent?
//!
//! The first search of a pair lets any message of a *third* node arrive. But an *end* has a slot for every node, and a
//! node has sent only what is on some path to its slot.
//!
//! # Example
//!
//! In an end, A is a follower that has voted for itself, and B has never voted. The pair of A and B explains that
//! without a debt: a leader C has made A step down, and A has stopped retransmitting. But in this end C has never led.
//! Without C's messages the pair cannot stay there, so the end belongs to no run.
//!
//! Such a search is needed only for an end without the goal. Its result is a lower bound on the pair's losses, which
//! also holds for any fewer messages. So one search serves many ends.

use rustc_hash::FxHashMap;

use super::context::{EndContext, Halt};
use super::losses::{Losses, losses_to_stay};
use super::owed::{PairView, Position, Spot, least_debts};
use super::pairs::{Link, Pairs, Placement};
use crate::proof::bits::Bits;
use crate::proof::reduced::guards::Guard;

/// The result of one search of a pair towards one position.
struct Bound {
    /// The messages that third nodes were allowed to send.
    outside: Bits,
    losses: Losses,
}

/// How likely a search of a pair is to raise its bound, the likeliest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Prospect {
    /// A search towards this position has raised it for another end.
    HasHelped,
    Untried,
    HasNotHelped,
    /// A search with fewer messages has given the same bound.
    None,
}

/// One pair of the end that is examined.
struct PairInEnd<'p> {
    link: &'p Link,
    at: Position,
    /// What the third nodes of the end may have sent to it, with the names of the searched pair.
    outside: Bits,
    /// The best bound so far.
    losses: Losses,
    prospect: Prospect,
}

/// Examines ends, and remembers its searches.
pub(super) struct ThirdNodes<'p> {
    pairs: &'p Pairs,
    /// By the index of a pair, and a position.
    bounds: FxHashMap<(usize, Position), Vec<Bound>>,
    /// Maps a sender, its receiver, the receiver's partner and the sender's spot to the result of `sent_into_pair`.
    sent: FxHashMap<([usize; 3], Spot), Bits>,
}

impl<'p> ThirdNodes<'p> {
    pub(super) fn new(pairs: &'p Pairs) -> Self {
        Self { pairs, bounds: FxHashMap::default(), sent: FxHashMap::default() }
    }

    /// Returns whether an end, which is indexed by node, needs more losses than the budget has.
    pub(super) fn refutes(&mut self, cx: &mut EndContext<'_, '_>, end: &[Placement<'_>]) -> Result<bool, Halt> {
        let mut pairs = Vec::new();
        for node in 0..end.len() {
            pairs.extend((0..=node).filter_map(|partner| self.pair_in_end(cx, end, [node, partner])));
        }
        pairs.sort_by_key(|pair| pair.prospect);
        cx.meter.spend(2 * pairs.len() * end.len())?;

        for index in 0..pairs.len() {
            if pairs[index].prospect == Prospect::None {
                break;
            }
            for outside in self.widened(&pairs[index]).into_iter().chain([pairs[index].outside.clone()]) {
                if !total_losses(&pairs).is_affordable(cx) {
                    return Ok(true);
                }
                let losses = self.search(cx, &pairs[index], outside)?;
                pairs[index].losses = pairs[index].losses.max(losses);
            }
        }
        Ok(!total_losses(&pairs).is_affordable(cx))
    }

    /// Returns the pair of two nodes in an end, with what earlier searches say about it. `None` if they have no pair.
    fn pair_in_end(
        &mut self,
        cx: &EndContext<'_, '_>,
        end: &[Placement<'_>],
        both: [usize; 2],
    ) -> Option<PairInEnd<'p>> {
        let link = self.pairs.link(both[0], both[1])?;
        let at = link.position(end, both);
        let outside =
            if cx.lacks(Guard::ThirdNodes) { Bits::default() } else { self.sent_by_third_nodes(cx, end, both) };

        let unrestricted = self.pairs.pair(link).losses(&at);
        let bounds = self.bounds.get(&(link.pair_ix, at)).map_or(&[][..], Vec::as_slice);
        let valid = bounds.iter().filter(|bound| outside.is_subset(&bound.outside) || cx.lacks(Guard::WiderBounds));
        let losses = valid.map(|bound| bound.losses).fold(unrestricted, Losses::max);

        let prospect = if bounds.iter().any(|bound| bound.losses <= losses && bound.outside.is_subset(&outside)) {
            Prospect::None
        } else if bounds.iter().any(|bound| bound.losses > unrestricted) {
            Prospect::HasHelped
        } else if bounds.is_empty() {
            Prospect::Untried
        } else {
            Prospect::HasNotHelped
        };
        Some(PairInEnd { link, at, outside, losses, prospect })
    }

    /// Returns what each of two nodes may have got from any node but the other, with the names of their searched pair.
    fn sent_by_third_nodes(
        &mut self,
        cx: &EndContext<'_, '_>,
        end: &[Placement<'_>],
        [one, other]: [usize; 2],
    ) -> Bits {
        let mut outside = Bits::default();
        for [receiver, partner] in [[one, other], [other, one]] {
            for sender in (0..end.len()).filter(|sender| *sender != partner) {
                let nodes = [sender, receiver, partner];
                let spot = end[sender].spot(receiver);
                outside.unite(
                    self.sent.entry((nodes, spot)).or_insert_with(|| sent_into_pair(cx, self.pairs, nodes, spot)),
                );
            }
        }
        outside
    }

    /// Returns the messages of a pair together with those of the last search that has given a higher bound. That is
    /// tried first, because a bound for more messages serves more ends.
    fn widened(&self, pair: &PairInEnd<'_>) -> Option<Bits> {
        let bounds = self.bounds.get(&(pair.link.pair_ix, pair.at))?;
        let mut outside = bounds.iter().rev().find(|bound| bound.losses > pair.losses)?.outside.clone();
        outside.unite(&pair.outside);
        (outside != pair.outside).then_some(outside)
    }

    /// Returns the fewest losses with which a pair stays at its position, if third nodes send only these messages.
    fn search(&mut self, cx: &mut EndContext<'_, '_>, pair: &PairInEnd<'_>, outside: Bits) -> Result<Losses, Halt> {
        let view = PairView::new(&self.pairs.pair(pair.link).sides);
        let mut edges = Vec::new();
        for (side, spot) in view.sides.iter().zip(pair.at) {
            edges.push(side.edges_towards(cx, spot.block, &outside)?);
        }

        let least = least_debts(cx, &view, &edges, pair.at.map(|spot| spot.crash_count))?;
        let losses = least.get(&pair.at).map_or(Losses::NEVER, |least| losses_to_stay(cx, &view, &pair.at, least));
        self.bounds.entry((pair.link.pair_ix, pair.at)).or_default().push(Bound { outside, losses });
        Ok(losses)
    }
}

fn total_losses(pairs: &[PairInEnd<'_>]) -> Losses {
    pairs.iter().fold(Losses::NONE, |sum, pair| sum + pair.losses)
}

/// Returns what a sender at this spot may have sent to a receiver, with the names of the searched pair that stands for
/// the receiver and its partner.
fn sent_into_pair(cx: &EndContext<'_, '_>, pairs: &Pairs, [sender, receiver, partner]: [usize; 3], spot: Spot) -> Bits {
    let Some((source, target)) = pairs.link(sender, receiver).zip(pairs.link(receiver, partner)) else {
        return Bits::default();
    };
    let blocks = &pairs.pair(source).sides[source.side];
    let channel = cx.tables.channel(blocks.side.node(), blocks.side.partner);

    let mut messages = Bits::default();
    for place in blocks.sent(spot.block, spot.crash_count).iter() {
        // Each exchange is its own inverse, so the reverse order leads back to the names of the end.
        let renaming = source.renaming.iter().rev().chain(&target.renaming);
        messages.insert(renaming.fold(channel[place as usize], |message, it| cx.tables.image_of_message(message, *it)));
    }
    messages
}
