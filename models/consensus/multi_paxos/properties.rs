//! The properties of Multi-Paxos, progress, and the witnesses.

use std::collections::BTreeMap;

use quorate::model::{Node, Property};
use quorate::system::Evidence;
use quorate::{Id, fields};

use super::ghost::{AllVotes, Calls, Executed, Ghost};
use super::message::{Ballot, Command, Request, Slot, Vote};
use super::replica::Status;
use super::stored::Stored;
use super::{Client, Member, MultiPaxos, State};
use crate::consensus::tally::{Operation, Tally};

/// All properties.
pub(super) fn all() -> Vec<Property<MultiPaxos>> {
    vec![
        Property::always("agreement", "No two commands are chosen for one slot")
            .by_fields(fields!(Ghost { votes }, two_in_one_slot)),
        Property::always("validity", "A chosen command is a no-op or the request of a client")
            .by_fields(fields!(Ghost { votes, calls }, not_asked_for)),
        Property::always("executed-chosen", "A replica executes in each slot only the chosen command")
            .by_fields(fields!(Ghost { votes, executed }, not_chosen)),
        Property::always("executed-once", "No request takes effect in two slots")
            .by_fields(fields!(Ghost { executed }, executed_twice)),
        Property::always("linearizable", "The results that clients see are linearizable")
            .by_fields(fields!(Ghost { calls }, not_linearizable)),
        Property::no_deadlock(
            "progress",
            "In a final state with a leader whose quorum has promised no higher ballot, all requests are answered",
        )
        .by_nodes(part, unanswered),
        Property::sometimes("chosen", "A command is chosen").by_fields(fields!(Ghost { votes }, chosen)),
        Property::sometimes("carried-over", "A command is chosen in two ballots")
            .by_fields(fields!(Ghost { votes }, carried_over)),
        Property::sometimes("hole-filled", "A no-op is chosen").by_fields(fields!(Ghost { votes }, hole_filled)),
        Property::sometimes("chosen-twice", "A request is chosen for two slots")
            .by_fields(fields!(Ghost { votes }, chosen_twice)),
        Property::sometimes("two-leaders", "Two replicas lead at once, in different ballots")
            .by_nodes(leads, two_leaders),
        Property::sometimes("done", "All requests of all clients are answered").by_nodes(open_request, done),
    ]
}

fn quorum(it: &MultiPaxos) -> usize {
    it.params.replicas / 2 + 1
}

/// The chosen commands: those that a quorum accepted in one ballot.
fn chosen_votes(it: &MultiPaxos, votes: &AllVotes) -> impl Iterator<Item = (Slot, Vote)> {
    let mut voters: BTreeMap<(Slot, Vote), usize> = BTreeMap::new();
    for (slot, vote, _) in votes {
        *voters.entry((*slot, *vote)).or_default() += 1;
    }
    voters.into_iter().filter(|(_, count)| *count >= quorum(it)).map(|(chosen, _)| chosen)
}

fn two_in_one_slot(it: &MultiPaxos, votes: &AllVotes) -> Option<Evidence> {
    let chosen: Vec<_> = chosen_votes(it, votes).collect();
    chosen.iter().find_map(|(slot, one)| {
        let (_, other) = chosen.iter().find(|(same, other)| same == slot && other.command != one.command)?;
        Some(Evidence::new(format!(
            "{} is chosen for slot {slot} in {}, and {} in {}",
            one.command, one.ballot, other.command, other.ballot
        )))
    })
}

fn not_asked_for(it: &MultiPaxos, votes: &AllVotes, calls: &Calls) -> Option<Evidence> {
    let is_asked_for = |command: Command| match command {
        Command::NoOp => true,
        Command::Request(Request { client, number, reads }) => {
            let operation = if reads { Operation::Read } else { Operation::Append };
            let call = number.checked_sub(1).and_then(|ix| calls.of(client).get(ix));
            call.is_some_and(|call| call.operation == operation)
        }
    };
    let (slot, vote) = chosen_votes(it, votes).find(|(_, vote)| !is_asked_for(vote.command))?;
    Some(Evidence::new(format!(
        "{} is chosen for slot {slot} in {}, but no client requested it",
        vote.command, vote.ballot
    )))
}

fn not_chosen(it: &MultiPaxos, votes: &AllVotes, executed: &Executed) -> Option<Evidence> {
    let chosen: Vec<_> = chosen_votes(it, votes).map(|(slot, vote)| (slot, vote.command)).collect();
    let (slot, command, _) = executed.iter().find(|(slot, command, _)| !chosen.contains(&(*slot, *command)))?;
    Some(Evidence::new(format!("{command} is executed in slot {slot} and is not chosen for it")))
}

fn executed_twice(_: &MultiPaxos, executed: &Executed) -> Option<Evidence> {
    let effective = || executed.iter().filter(|(.., effect)| *effect);
    effective().find_map(|(slot, command, _)| {
        let (again, ..) = effective().find(|(other, same, _)| same == command && other > slot)?;
        Some(Evidence::new(format!("{command} takes effect in slot {slot} and again in slot {again}")))
    })
}

fn not_linearizable(_: &MultiPaxos, calls: &Calls) -> Option<Evidence> {
    let holds = calls.is_linearizable(Tally::default());
    (!holds).then(|| Evidence::new(format!("these calls are not linearizable: {calls}")))
}

/// The part of a member's state that `progress` reads.
#[derive(Clone, PartialEq, Eq, Hash)]
enum Part {
    /// A replica that is up: what it has promised, and the ballot in which it leads.
    Replica {
        promised: Option<Ballot>,
        leads: Option<Ballot>,
    },
    /// A client that waits for the answer to this request.
    Waits(usize),
    None,
}

fn part(it: &MultiPaxos, node: &Node<'_, Member>) -> Part {
    if let Some((_, request)) = open_request(it, node).filter(|(_, request)| *request > 0) {
        return Part::Waits(request);
    }
    let me = node.state.and_then(State::replica);
    // A leader that has executed the last slot of a bounded log cannot take another request.
    let has_room = me.is_some_and(|me| it.params.has_slot(me.executed.len() + 1));
    let leads = leads(it, node).map(|(ballot, _)| ballot).filter(|_| has_room);
    me.map_or(Part::None, |me| Part::Replica { promised: me.durable.promised, leads })
}

fn unanswered(it: &MultiPaxos, parts: &[Part]) -> Option<Evidence> {
    let follows = |ballot: Ballot| move |part: &&Part| matches!(part, Part::Replica { promised, .. } if *promised <= Some(ballot));
    let has_quorum = |part: &Part| match part {
        Part::Replica { leads: Some(ballot), .. } => parts.iter().filter(follows(*ballot)).count() >= quorum(it),
        Part::Replica { leads: None, .. } | Part::Waits(_) | Part::None => false,
    };
    let leader = Id::from(parts.iter().position(has_quorum)?);
    let open = |(ix, part): (usize, &Part)| match part {
        Part::Waits(request) => Some((Id::from(ix), *request)),
        Part::Replica { .. } | Part::None => None,
    };
    let (client, request) = parts.iter().enumerate().find_map(open)?;
    let sentence = format!("request {request} of {client:?} is never answered, although {leader:?} has a quorum");
    Some(Evidence::new(sentence).with_waiting([client]))
}

fn chosen(it: &MultiPaxos, votes: &AllVotes) -> Option<Evidence> {
    let (slot, vote) = chosen_votes(it, votes).next()?;
    Some(Evidence::new(format!("{} is chosen for slot {slot} in {}", vote.command, vote.ballot)))
}

fn carried_over(it: &MultiPaxos, votes: &AllVotes) -> Option<Evidence> {
    let chosen: Vec<_> = chosen_votes(it, votes).collect();
    let (slot, vote) = chosen
        .iter()
        .find(|(slot, vote)| chosen.iter().any(|(other, later)| other == slot && later.ballot > vote.ballot))?;
    Some(Evidence::new(format!("{} is chosen for slot {slot} in {} and in a later one", vote.command, vote.ballot)))
}

fn hole_filled(it: &MultiPaxos, votes: &AllVotes) -> Option<Evidence> {
    let (slot, _) = chosen_votes(it, votes).find(|(_, vote)| vote.command == Command::NoOp)?;
    Some(Evidence::new(format!("a no-op is chosen for slot {slot}")))
}

fn chosen_twice(it: &MultiPaxos, votes: &AllVotes) -> Option<Evidence> {
    let chosen: Vec<_> = chosen_votes(it, votes).collect();
    let is_request = |command: Command| command != Command::NoOp;
    let (slot, vote) = chosen.iter().find(|(slot, vote)| {
        is_request(vote.command) && chosen.iter().any(|(other, same)| other > slot && same.command == vote.command)
    })?;
    Some(Evidence::new(format!("{} is chosen for slot {slot} and for a later one", vote.command)))
}

fn leads(_: &MultiPaxos, node: &Node<'_, Member>) -> Option<(Ballot, Id)> {
    let me = node.state?.replica()?;
    matches!(me.role, Status::Leading { .. }).then_some((me.ballot()?, node.id))
}

fn two_leaders(_: &MultiPaxos, leaders: &[Option<(Ballot, Id)>]) -> Option<Evidence> {
    let mut leaders = leaders.iter().flatten();
    let (one, _) = leaders.next()?;
    let (other, _) = leaders.next()?;
    Some(Evidence::new(format!("there are leaders in {one} and in {other}")))
}

/// The open request of a client, also of one that is down; 0 when all are answered. `None` for a replica.
fn open_request(it: &MultiPaxos, node: &Node<'_, Member>) -> Option<(Id, usize)> {
    let request = match (node.state, node.storage) {
        (Some(State::Client(Client { request })), _) | (None, Some(Stored::Client { request })) => *request,
        _ => return None,
    };
    Some((node.id, if request > it.params.operations { 0 } else { request }))
}

fn done(_: &MultiPaxos, requests: &[Option<(Id, usize)>]) -> Option<Evidence> {
    let is_done = requests.iter().flatten().all(|(_, request)| *request == 0);
    is_done.then(|| Evidence::new("all requests are answered"))
}
