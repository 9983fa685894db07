//! The properties of Paxos.

use std::collections::{BTreeMap, BTreeSet};

use quorate::fields;
use quorate::model::Property;
use quorate::system::Evidence;
use stateright::actor::Id;

use super::ghost::{Learned, Promises, Votes};
use super::{Ballot, Ghost, Paxos, Value, Vote};

/// All properties, safety first, then progress, then the witnesses.
pub(super) fn all() -> Vec<Property<Paxos>> {
    vec![
        Property::always("agreement", "no two different values are chosen")
            .by_fields(fields!(Ghost { votes }, two_values_chosen)),
        Property::always("validity", "a chosen value was introduced by a proposer")
            .by_fields(fields!(Ghost { votes }, invented_value)),
        Property::always("learner-consistency", "a learner learns only a chosen value")
            .by_fields(fields!(Ghost { votes, learned }, learned_unchosen)),
        Property::always("learner-agreement", "a learned value never conflicts with another learned or chosen value")
            .by_fields(fields!(Ghost { votes, learned }, learned_and_contradicted)),
        Property::always("one-value-per-ballot", "no two different values are proposed in one ballot")
            .by_fields(fields!(Ghost { proposed }, two_values_in_one_ballot)),
        Property::always("promise-respected", "no acceptor votes in a ballot below one that it promised")
            .by_fields(fields!(Ghost { broken_promise }, vote_below_promise)),
        Property::always(
            "safe-at",
            "after a proposal, no quorum is free to vote for another value in an earlier ballot",
        )
        .by_fields(fields!(Ghost { proposed, promised, votes }, unsafe_proposal)),
        Property::no_deadlock("terminates", "in a final state, after the last ballot, a value is chosen")
            .by_fields(fields!(Ghost { votes }, nothing_chosen)),
        Property::always_possible("learnable", "every learner can still learn a chosen value")
            .by_fields(fields!(Ghost { votes, learned }, chosen_and_not_learned)),
        Property::sometimes("chosen", "a value is chosen").by_fields(fields!(Ghost { votes }, something_chosen)),
        Property::sometimes("carried-over", "one proposer's value is chosen in another proposer's ballot")
            .by_fields(fields!(Ghost { votes }, carried_over)),
        Property::sometimes("rivals", "two ballots propose different values")
            .by_fields(fields!(Ghost { proposed }, rivals)),
        Property::sometimes("learned", "a learner learns a value")
            .by_fields(fields!(Ghost { learned }, something_learned)),
    ]
}

/// The proposals that a quorum has voted for, with their voters.
fn chosen(paxos: &Paxos, votes: &Votes) -> impl Iterator<Item = (Vote, Vec<Id>)> {
    let mut voters: BTreeMap<Vote, Vec<Id>> = BTreeMap::new();
    for (vote, acceptor) in votes {
        voters.entry(*vote).or_default().push(*acceptor);
    }
    voters.into_iter().filter(|(_, voters)| paxos.quorums.chooses(voters))
}

fn two_values_chosen(paxos: &Paxos, votes: &Votes) -> Option<Evidence> {
    let (first, first_voters) = chosen(paxos, votes).next()?;
    let (other, other_voters) = chosen(paxos, votes).find(|(vote, _)| vote.value != first.value)?;
    Some(Evidence::new(format!(
        "{} is chosen in {} by {first_voters:?}, and {} in {} by {other_voters:?}",
        first.value, first.ballot, other.value, other.ballot
    )))
}

fn invented_value(paxos: &Paxos, votes: &Votes) -> Option<Evidence> {
    let introduced: Vec<Value> = paxos.proposer.iter().copied().map(Value::of).collect();
    let (vote, _) = chosen(paxos, votes).find(|(vote, _)| !introduced.contains(&vote.value))?;
    Some(Evidence::new(format!("{} is chosen in {}, but no proposer introduced it", vote.value, vote.ballot)))
}

fn learned_unchosen(paxos: &Paxos, votes: &Votes, learned: &Learned) -> Option<Evidence> {
    let is_chosen = |value: Value| chosen(paxos, votes).any(|(vote, _)| vote.value == value);
    let (learner, value) = learned.iter().find(|(_, value)| !is_chosen(*value))?;
    Some(Evidence::new(format!("{learner:?} has learned {value}, which is not chosen")))
}

fn learned_and_contradicted(paxos: &Paxos, votes: &Votes, learned: &Learned) -> Option<Evidence> {
    let (learner, value) = learned.first()?;
    let rival = chosen(paxos, votes).find(|(vote, _)| vote.value != *value);
    let learned = learned.iter().find(|(_, other)| other != value);
    let contradiction = match (rival, learned) {
        (Some((vote, voters)), _) => format!("{} is chosen in {} by {voters:?}", vote.value, vote.ballot),
        (None, Some((other, value))) => format!("{other:?} has learned {value}"),
        (None, None) => return None,
    };
    Some(Evidence::new(format!("{learner:?} has learned {value}, and {contradiction}")))
}

fn two_values_in_one_ballot(_: &Paxos, proposed: &BTreeSet<Vote>) -> Option<Evidence> {
    let mut pairs = proposed.iter().zip(proposed.iter().skip(1));
    let (one, other) = pairs.find(|(one, other)| one.ballot == other.ballot)?;
    Some(Evidence::new(format!("both {} and {} are proposed in {}", one.value, other.value, one.ballot)))
}

fn vote_below_promise(_: &Paxos, broken_promise: &Option<(Id, Ballot, Vote)>) -> Option<Evidence> {
    let (acceptor, promise, vote) = (*broken_promise)?;
    Some(Evidence::new(format!("{acceptor:?} has promised {promise}, and then votes in {}", vote.ballot)))
}

/// P2c of section 2.1, in the form of an invariant: for every proposal and every earlier ballot, so many acceptors have
/// voted for the same value there, or can no longer vote there, that the rest is no quorum.
fn unsafe_proposal(paxos: &Paxos, proposed: &BTreeSet<Vote>, promised: &Promises, votes: &Votes) -> Option<Evidence> {
    proposed.iter().find_map(|proposal| {
        let earlier = earlier_ballots(paxos, proposal.ballot);
        let open = earlier.into_iter().find(|ballot| may_choose_another(paxos, promised, votes, *ballot, *proposal))?;
        Some(Evidence::new(format!(
            "{} is proposed in {}, while another value may be chosen in {open}",
            proposal.value, proposal.ballot
        )))
    })
}

fn may_choose_another(paxos: &Paxos, promised: &Promises, votes: &Votes, ballot: Ballot, proposal: Vote) -> bool {
    let is_open = |acceptor: &Id| !is_settled(promised, votes, *acceptor, ballot, proposal.value);
    paxos.quorums.chooses(&Vec::from_iter(paxos.acceptor.iter().copied().filter(is_open)))
}

/// Whether the promises and votes of `acceptor` rule out a vote in `ballot` for any other value than `value`.
fn is_settled(promised: &Promises, votes: &Votes, acceptor: Id, ballot: Ballot, value: Value) -> bool {
    let mut own = votes.iter().filter(|(_, id)| *id == acceptor).map(|(vote, _)| vote);
    match own.clone().find(|vote| vote.ballot == ballot) {
        Some(vote) => vote.value == value,
        None => promised.get(&acceptor) > Some(&ballot) || own.any(|vote| vote.ballot > ballot),
    }
}

fn earlier_ballots(paxos: &Paxos, ballot: Ballot) -> Vec<Ballot> {
    let of_round = |round| paxos.proposer.iter().copied().map(move |proposer| Ballot { round, proposer });
    (1..=ballot.round).flat_map(of_round).filter(|earlier| *earlier < ballot).collect()
}

fn nothing_chosen(paxos: &Paxos, votes: &Votes) -> Option<Evidence> {
    match chosen(paxos, votes).next() {
        Some(_) => None,
        None => Some(
            Evidence::new("no further step is possible, and no value is chosen")
                .with_waiting(paxos.proposer.iter().copied()),
        ),
    }
}

/// Section 2.3: once a value is chosen, each learner can learn it. A guarantee that it does would need a long enough
/// period without failures.
fn chosen_and_not_learned(paxos: &Paxos, votes: &Votes, learned: &Learned) -> Option<Evidence> {
    let (vote, _) = chosen(paxos, votes).next()?;
    let has_learned = |learner: &Id| learned.iter().any(|(other, _)| other == learner);
    let learner = paxos.learner.iter().copied().find(|learner| !has_learned(learner))?;
    Some(Evidence::new(format!("{} is chosen in {}, and {learner:?} never learns it", vote.value, vote.ballot)))
}

fn something_chosen(paxos: &Paxos, votes: &Votes) -> Option<Evidence> {
    let (vote, voters) = chosen(paxos, votes).next()?;
    Some(Evidence::new(format!("{} is chosen in {} by {voters:?}", vote.value, vote.ballot)))
}

fn carried_over(paxos: &Paxos, votes: &Votes) -> Option<Evidence> {
    let (vote, _) = chosen(paxos, votes).find(|(vote, _)| vote.value != Value::of(vote.ballot.proposer))?;
    Some(Evidence::new(format!("{}, another proposer's value, is chosen in {}", vote.value, vote.ballot)))
}

fn rivals(_: &Paxos, proposed: &BTreeSet<Vote>) -> Option<Evidence> {
    let one = proposed.first()?;
    let other = proposed.iter().find(|other| other.value != one.value)?;
    Some(Evidence::new(format!("{} is proposed in {}, and {} in {}", one.value, one.ballot, other.value, other.ballot)))
}

fn something_learned(_: &Paxos, learned: &Learned) -> Option<Evidence> {
    let (learner, value) = learned.first()?;
    Some(Evidence::new(format!("{learner:?} has learned {value}")))
}
