//! The properties of Tendermint, and the witnesses. They read the disks, so they include validators that are down.

use quorate::Id;
use quorate::model::{Node, Property};
use quorate::system::{Evidence, FairClass, Fairness, Level};

use super::{Block, Member, Msg, Polka, Round, Tendermint};

/// Messages of correct validators arrive. Liars may stay silent.
const HONEST: Fairness = Fairness::all(Level::Weak).with(FairClass::Choices, Level::Nothing);

type Judge = fn(&Tendermint, &[Option<Reading>]) -> Option<Evidence>;

/// All properties.
pub(super) fn all() -> Vec<Property<Tendermint>> {
    let always = |name, about, judge: Judge| Property::always(name, about).by_nodes(read, judge);
    let sometimes = |name, about, judge: Judge| Property::sometimes(name, about).by_nodes(read, judge);
    vec![
        always("agreement", "No two correct validators decide different blocks", fork),
        always("validity", "A correct validator decides only a valid block", invalid),
        always("one-lock-per-round", "Correct validators lock at most one block in each round", two_locks),
        Property::leads_to(
            "termination",
            "All correct validators decide if one does, or if the last proposer is correct and knows the latest lock",
        )
        .by_nodes(read, undecided as Judge)
        .under(HONEST),
        sometimes("decided", "All correct validators decide", all_decided),
        sometimes("carried-over", "A validator locks the same block in two rounds", |_, all| relocked(all, true)),
        sometimes("lock-changed", "A validator locks one block, and later another", |_, all| relocked(all, false)),
    ]
}

/// What the properties read of a correct validator.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Reading {
    id: Id,
    decided: Option<Block>,
    /// All locks that it has taken, in order.
    locks: Vec<Polka>,
    is_in_last_round: bool,
    valid_round: Option<Round>,
}

fn read(it: &Tendermint, node: &Node<'_, Member>) -> Option<Reading> {
    let me = node.storage?;
    let lock = |msg: &Msg| match *msg {
        Msg::Precommit(round, Some(block)) => Some(Polka { round, block }),
        _ => None,
    };
    Some(Reading {
        id: node.id,
        decided: me.decided,
        locks: me.sent.iter().filter_map(lock).collect(),
        is_in_last_round: me.round == it.params.last_round(),
        valid_round: me.valid.map(|valid| valid.round),
    })
}

fn decisions(all: &[Option<Reading>]) -> impl Iterator<Item = (Id, Block)> {
    all.iter().flatten().filter_map(|me| Some((me.id, me.decided?)))
}

fn locks(all: &[Option<Reading>]) -> impl Iterator<Item = (Id, Polka)> {
    all.iter().flatten().flat_map(|me| me.locks.iter().map(|lock| (me.id, *lock)))
}

fn fork(_: &Tendermint, all: &[Option<Reading>]) -> Option<Evidence> {
    let (one, block) = decisions(all).next()?;
    let (other, rival) = decisions(all).find(|(_, rival)| *rival != block)?;
    Some(Evidence::new(format!("{one:?} decides block {block:?}, and {other:?} decides block {rival:?}")))
}

fn invalid(_: &Tendermint, all: &[Option<Reading>]) -> Option<Evidence> {
    let (id, _) = decisions(all).find(|(_, block)| *block == Block::Invalid)?;
    Some(Evidence::new(format!("{id:?} decides an invalid block")))
}

fn two_locks(_: &Tendermint, all: &[Option<Reading>]) -> Option<Evidence> {
    locks(all).find_map(|(one, Polka { round, block })| {
        let (other, _) = locks(all).find(|(_, rival)| rival.round == round && rival.block != block)?;
        Some(Evidence::new(format!("{one:?} and {other:?} lock different blocks in round {round}")))
    })
}

fn undecided(it: &Tendermint, all: &[Option<Reading>]) -> Option<Evidence> {
    let waits = all.iter().flatten().find(|me| me.decided.is_none())?.id;
    if let Some((other, _)) = decisions(all).next() {
        return Some(Evidence::new(format!("{other:?} has decided, and {waits:?} has not")));
    }
    let last = it.params.last_round();
    let proposer = all[usize::from(it.params.proposer(last))].as_ref()?;
    let latest_lock = locks(all).map(|(_, lock)| lock.round).filter(|round| *round < last).max();
    let needs_another_round = proposer.is_in_last_round && proposer.valid_round < latest_lock;
    (!needs_another_round).then(|| Evidence::new("no validator has decided"))
}

fn all_decided(_: &Tendermint, all: &[Option<Reading>]) -> Option<Evidence> {
    all.iter().flatten().all(|me| me.decided.is_some()).then(|| Evidence::new("all correct validators have decided"))
}

fn relocked(all: &[Option<Reading>], same_block: bool) -> Option<Evidence> {
    all.iter().flatten().find_map(|me| {
        let mut pairs = me.locks.iter().zip(me.locks.iter().skip(1));
        let (old, new) = pairs.find(|(old, new)| (old.block == new.block) == same_block)?;
        Some(Evidence::new(format!(
            "{:?} locks block {:?} in round {} and block {:?} in round {}",
            me.id, old.block, old.round, new.block, new.round
        )))
    })
}
