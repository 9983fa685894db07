//! The properties, with the evidence that they report.

use quorate::Id;
use quorate::model::{Assumption, Condition, Node, Property};
use quorate::system::Evidence;

use super::{Announced, Block, Chain, Honest, Member, ProofOfWork, State};

/// An honest node that is up.
fn up<'a>(node: &Node<'a, Member>) -> Option<&'a Honest> {
    node.state.and_then(State::honest)
}

/// The chain of an honest node that is up.
fn read(node: &Node<'_, Member>) -> Option<Chain> {
    Some(up(node)?.chain.clone())
}

/// The chain of an honest node; that on its disk while it is down.
fn kept(node: &Node<'_, Member>) -> Option<Chain> {
    Some(node.state.or(node.storage)?.honest()?.chain.clone())
}

fn honest(chains: &[Option<Chain>]) -> impl Iterator<Item = (Id, &Chain)> {
    chains.iter().enumerate().filter_map(|(ix, chain)| Some((Id::from(ix), chain.as_ref()?)))
}

pub(super) fn all() -> Vec<Property<ProofOfWork>> {
    vec![
        finality(),
        common_prefix(),
        growth(),
        validity(),
        same_height(),
        chain_quality(),
        fork(),
        reorganisation(),
        confirmation(),
    ]
}

fn finality() -> Property<ProofOfWork> {
    Property::always_step("finality", "A block that a node has confirmed stays on its chain").by_nodes(
        |_: &ProofOfWork, node| kept(node),
        |protocol, before, after| {
            honest(before).find_map(|(id, before)| {
                let after = after[usize::from(id)].as_ref()?;
                let confirmed = protocol.confirmed(before);
                let sentence = || format!("{id:?} had confirmed {confirmed}, and adopts {after}");
                (!confirmed.is_prefix_of(after)).then(|| Evidence::new(sentence()))
            })
        },
    )
}

fn common_prefix() -> Property<ProofOfWork> {
    let property = "Of the confirmed chains of two nodes, one is a prefix of the other";
    Property::always("common-prefix", property).by_nodes(
        |protocol: &ProofOfWork, node| read(node).map(|chain| protocol.confirmed(&chain)),
        |_, confirmed| {
            honest(confirmed).find_map(|(id, own)| {
                let (other, others) =
                    honest(confirmed).find(|(_, others)| !own.is_prefix_of(others) && !others.is_prefix_of(own))?;
                Some(Evidence::new(format!("{id:?} has confirmed {own}, and {other:?} {others}")))
            })
        },
    )
}

fn growth() -> Property<ProofOfWork> {
    Property::always_step("growth", "A node's chain never gets shorter").by_nodes(
        |_: &ProofOfWork, node| kept(node).map(|chain| chain.height()),
        |_, before, after| {
            let is_shorter = |(before, after): (&Option<usize>, &Option<usize>)| after.is_some() && after < before;
            let shorter = before.iter().zip(after).position(is_shorter)?;
            Some(Evidence::new(format!("the chain of {:?} got shorter", Id::from(shorter))))
        },
    )
}

fn validity() -> Property<ProofOfWork> {
    Property::always("validity", "All blocks on a node's chain are valid").by_nodes(
        |_: &ProofOfWork, node| read(node),
        |_, chains| {
            honest(chains).find_map(|(id, chain)| {
                let (height, block) = chain.first_invalid()?;
                let Block { miner, .. } = block;
                Some(Evidence::new(format!("{id:?} has an invalid block of {miner:?} at height {height}")))
            })
        },
    )
}

fn same_height() -> Property<ProofOfWork> {
    let property = "When all blocks are found and have arrived, the chains of all honest nodes have the same height";
    Property::eventually_always("same-height", property).by_nodes(
        |_: &ProofOfWork, node| read(node).map(|chain| chain.height()),
        |_, heights| {
            let heights: Vec<usize> = heights.iter().flatten().copied().collect();
            let low = heights.iter().min()?;
            let high = heights.iter().max()?;
            (low < high).then(|| Evidence::new(format!("one node is at height {low}, and another at {high}")))
        },
    )
}

fn chain_quality() -> Property<ProofOfWork> {
    let property = "Every honest node eventually has a confirmed block of an honest miner, forever";
    Property::eventually_always("chain-quality", property).by_nodes(
        |protocol: &ProofOfWork, node| {
            let confirmed = protocol.confirmed(&read(node)?);
            Some((0..protocol.params.miners).any(|miner| confirmed.has_block_of(Id::from(miner))))
        },
        |_, has| {
            let id = Id::from(has.iter().position(|has| *has == Some(false))?);
            Some(Evidence::new(format!("{id:?} has confirmed no block of an honest miner")))
        },
    )
}

fn fork() -> Property<ProofOfWork> {
    Property::sometimes("fork", "Two honest nodes have different chains of one height").by_nodes(
        |_: &ProofOfWork, node| read(node),
        |_, chains| {
            honest(chains).find_map(|(id, own)| {
                let rival = |(_, others): &(Id, &Chain)| own != *others && own.height() == others.height();
                let (other, others) = honest(chains).find(rival)?;
                Some(Evidence::new(format!("{id:?} is at {own}, and {other:?} at {others}")))
            })
        },
    )
}

fn reorganisation() -> Property<ProofOfWork> {
    Property::sometimes("reorganisation", "A node gives up blocks of its chain for a longer one").by_nodes(
        |_: &ProofOfWork, node| up(node).map(|node| node.deepest),
        |_, deepest| {
            let (ix, depth) = deepest.iter().enumerate().find(|(_, depth)| depth.is_some_and(|depth| depth > 0))?;
            Some(Evidence::new(format!("{:?} gave up {} blocks at once", Id::from(ix), depth.unwrap_or_default())))
        },
    )
}

fn confirmation() -> Property<ProofOfWork> {
    Property::sometimes("confirmation", "All honest nodes have confirmed a block").by_nodes(
        |protocol: &ProofOfWork, node| read(node).map(|chain| protocol.confirmed(&chain).height()),
        |protocol, confirmed| {
            let all = confirmed.iter().take(protocol.honest()).all(|height| height.is_some_and(|height| height > 0));
            all.then(|| Evidence::new("all honest nodes have confirmed a block"))
        },
    )
}

/// What Garay et al. call a synchronous network, and section 5 of Nakamoto rests on: a block reaches every node long
/// before the next one is found.
pub(super) fn prompt_delivery() -> Assumption<ProofOfWork> {
    Assumption::new(
        "prompt-delivery",
        "An honest miner finds a block only on a chain as long as the longest announced one",
        Condition::by_history(|_, announced: &Announced| {
            announced.overtaken.then(|| Evidence::new("a block was found on a chain that had been overtaken"))
        }),
    )
}
