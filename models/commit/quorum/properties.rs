//! The observer, and the properties specific to this protocol.

use quorate::Id;
use quorate::model::{Assumption, Cause, Condition, Facts, Node, Property, Step, World};
use quorate::system::Evidence;

use super::site::{Duty, Phase, Record};
use super::{Member, Msg, QuorumCommit, State};
use crate::commit::decision::{Outcome, Vote};
use crate::commit::ledger::{Excuse, Fact, Ledger};
use crate::commit::properties::{self, Deciding, Judged};

impl Deciding for QuorumCommit {
    fn outcome(record: &Record) -> Option<Outcome> {
        record.phase.outcome()
    }
}

impl Judged for QuorumCommit {
    fn ledger(history: &Ledger) -> &Ledger {
        history
    }
}

/// Pushes the facts of a step: votes and reasons first, since what is decided in the same step may rest on them.
pub(super) fn observe(step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
    // A crash may come between the vote and its message.
    if matches!(step.cause, Cause::Choose(Vote::No)) && step.sent.is_empty() {
        facts.push(Fact::Excused(Excuse::No));
    }
    for envelope in step.sent {
        if let Msg::Vote(vote) = envelope.msg {
            facts.push(Fact::Voted(step.node, vote));
            facts.extend((vote == Vote::No).then_some(Fact::Excused(Excuse::No)));
        }
    }
    if let Cause::Timeout(_) = step.cause {
        facts.push(Fact::Excused(Excuse::Overdue));
    }
    let outcome = |record: Option<&Record>| record.and_then(|record| record.phase.outcome());
    let old = outcome(step.stored_before);
    let new = outcome(step.stored_after);
    facts.extend(Fact::of_log(step.node, old, new));
    // A log here forgets nothing.
    facts.extend(old.filter(|_| new.is_none()).map(|old| Fact::Retracted(step.node, old)));
}

/// The properties: safety first, then the witnesses.
pub(super) fn properties() -> Vec<Property<QuorumCommit>> {
    vec![
        properties::agreement(),
        properties::commit_validity(),
        properties::abort_validity("No site aborts unless a site voted No or was suspected"),
        properties::irrevocable(),
        progress(),
        outcome_spreads(),
        Property::sometimes("all-commit", "All sites commit").by_nodes(read, |_, sites| all(sites, Outcome::Commit)),
        Property::sometimes("all-abort", "All sites abort").by_nodes(read, |_, sites| all(sites, Outcome::Abort)),
        Property::sometimes("commit-by-recovery", "A recovery commits while another site is still undecided")
            .by_nodes(read, |_, sites| recovered(sites, Outcome::Commit)),
        Property::sometimes("abort-by-recovery", "A recovery aborts, while others are in pre-commit")
            .by_nodes(read, aborts_beside_committable),
        Property::sometimes("attempts-differ", "One site is in pre-commit, and another in pre-abort").by_nodes(
            read,
            |_, sites| {
                let commit = find(sites, |site| site.phase == Phase::Prepared(Outcome::Commit))?;
                let abort = find(sites, |site| site.phase == Phase::Prepared(Outcome::Abort))?;
                Some(Evidence::new(format!("{commit:?} is in pre-commit and {abort:?} in pre-abort")))
            },
        ),
    ]
}

/// What properties read of a site.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Reading {
    is_up: bool,
    stands: bool,
    phase: Phase,
    elected: (usize, Id),
    attempted: usize,
}

fn read(_: &QuorumCommit, node: &Node<'_, Member>) -> Option<Reading> {
    let Record { phase, elected, attempted } = *node.storage?;
    let stands = node.state.is_some_and(|State::Site(site)| site.duty != Duty::None);
    Some(Reading { is_up: node.state.is_some(), stands, phase, elected, attempted })
}

fn find(sites: &[Option<Reading>], is: impl Fn(&Reading) -> bool) -> Option<Id> {
    sites.iter().position(|site| site.as_ref().is_some_and(&is)).map(Id::from)
}

/// [KD]: a connected quorum decides. A candidate and the live sites that have joined it count as connected, which may
/// be false during a partition.
fn progress() -> Property<QuorumCommit> {
    let property = "In a final state, no candidate that a quorum of live sites has joined is undecided";
    Property::no_deadlock("progress", property).by_nodes(read, |protocol: &QuorumCommit, sites| {
        let standing = sites.iter().flatten().find(|site| {
            let has_joined = |other: &&Reading| other.is_up && other.elected == site.elected;
            site.stands && sites.iter().flatten().filter(has_joined).count() >= protocol.quorum
        })?;
        let (number, who) = standing.elected;
        Some(Evidence::new(format!("{who:?} is the candidate of election {number} with a quorum, and never decides")))
    })
}

/// [KD]: the elected site multicasts the decision. The property excludes candidates that are down or undecided: without
/// the bound on elections, the waiting site would start another one.
fn outcome_spreads() -> Property<QuorumCommit> {
    let property = "In a final state, no live site waits for a candidate that is up and has decided";
    Property::no_deadlock("outcome-spreads", property).by_nodes(read, |_: &QuorumCommit, sites| {
        let is_up = |id: Id| sites.get(usize::from(id)).copied().flatten().filter(|site| site.is_up);
        let has_decided = |site: Reading| site.phase.outcome().is_some();
        let waits_in_vain = |site: &Reading| !has_decided(*site) && is_up(site.elected.1).is_some_and(has_decided);
        (0..sites.len()).map(Id::from).find_map(|waits| {
            let (number, who) = is_up(waits).filter(waits_in_vain)?.elected;
            Some(Evidence::new(format!(
                "{waits:?} waits in election {number} and never learns the outcome from {who:?}"
            )))
        })
    })
}

/// A new election replaces a lost message, and the protocol holds as many as it needs.
pub(super) fn enough_resends() -> Assumption<QuorumCommit> {
    let meaning = "Once a site has begun the last of the `elections`, no message is lost until all have decided";
    Assumption::new("enough-resends", meaning, Condition::by_world(waits_in_last_election))
}

/// A site that is undecided after the last election has begun. It may join that election later, so it counts already.
fn waits_in_last_election(protocol: &QuorumCommit, world: &World<'_, QuorumCommit>) -> Option<Evidence> {
    let record = |node: &Node<'_, Member>| node.state.map(|State::Site(site)| site.record).or(node.storage.copied());

    // The first election has the number 1. With `elections = 0` it is the only one, and the protocol has no recovery.
    let latest = world.nodes.iter().filter_map(record).map(|record| record.elected.0).max()?;
    if protocol.params.elections == 0 || latest <= protocol.params.elections {
        return None;
    }

    let waiting = world.nodes.iter().find(|node| record(node).is_none_or(|it| it.phase.outcome().is_none()))?;
    Some(Evidence::new(format!("{:?} would need one more election", waiting.id)))
}

fn all(sites: &[Option<Reading>], outcome: Outcome) -> Option<Evidence> {
    let has_decided = |site: &Option<Reading>| site.is_some_and(|site| site.phase == Phase::Decided(outcome));
    sites.iter().all(has_decided).then(|| Evidence::new(format!("all have the outcome {outcome:?}")))
}

/// A site that has decided in a recovery while another is undecided.
fn recovered(sites: &[Option<Reading>], outcome: Outcome) -> Option<Evidence> {
    let by = |site: &Reading| {
        site.phase == Phase::Decided(outcome) && site.attempted == site.elected.0 && site.attempted > 1
    };
    let who = find(sites, by)?;
    let open = find(sites, |site| site.phase.outcome().is_none())?;
    Some(Evidence::new(format!("{who:?} has the outcome {outcome:?} by a recovery, and {open:?} has none")))
}

fn aborts_beside_committable(_: &QuorumCommit, sites: &[Option<Reading>]) -> Option<Evidence> {
    let evidence = recovered(sites, Outcome::Abort)?;
    find(sites, |site| site.phase == Phase::Prepared(Outcome::Commit))?;
    Some(evidence)
}
