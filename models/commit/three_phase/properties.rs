//! The observer, and the properties specific to this protocol.

use std::collections::BTreeSet;

use quorate::Id;
use quorate::model::{Cause, Facts, History, Node, Property, Step};
use quorate::system::Evidence;
use serde::Serialize;

use super::coordinator::Coordinator;
use super::participant::Participant;
use super::{Choice, Log, Member, Msg, Phase, State, ThreePhase};
use crate::commit::decision::{Outcome, Vote};
use crate::commit::ledger::{self, Excuse};
use crate::commit::properties::{self, Deciding, Judged};

/// The coordinator's id: it is the first role.
const COORDINATOR: usize = 0;

/// What the observer records.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Ledger {
    /// Votes and decisions.
    pub ledger: ledger::Ledger,
    /// Whether a backup has crashed during its task.
    pub backup_lost: bool,
}

/// An event that the observer records.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Fact {
    /// A vote or a decision.
    Ledger(ledger::Fact),
    /// A backup has crashed.
    BackupLost,
}

impl Ledger {
    /// A ledger without votes.
    pub fn new(participants: BTreeSet<Id>) -> Self {
        Self { ledger: ledger::Ledger::new(participants), backup_lost: false }
    }
}

impl History for Ledger {
    type Fact = Fact;

    const IS_ON_DEMAND: bool = true;

    fn record(&mut self, fact: &Fact) {
        match fact {
            Fact::Ledger(fact) => self.ledger.record(fact),
            Fact::BackupLost => self.backup_lost = true,
        }
    }
}

impl Deciding for ThreePhase {
    fn outcome(log: &Log) -> Option<Outcome> {
        log.phase.outcome()
    }
}

impl Judged for ThreePhase {
    fn ledger(history: &Ledger) -> &ledger::Ledger {
        &history.ledger
    }
}

/// Pushes the facts of a step: votes and reasons first, since what is decided in the same step may rest on
/// them.
pub(super) fn observe(step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
    // A crash may come between the vote and its message.
    if matches!(step.cause, Cause::Choose(Choice::Vote(Vote::No))) && step.sent.iter().all(|it| it.msg != Msg::No) {
        facts.push(Fact::Ledger(ledger::Fact::Excused(Excuse::No)));
    }
    for envelope in step.sent {
        match envelope.msg {
            Msg::Yes => facts.push(Fact::Ledger(ledger::Fact::Voted(step.node, Vote::Yes))),
            Msg::No => {
                facts.push(Fact::Ledger(ledger::Fact::Voted(step.node, Vote::No)));
                facts.push(Fact::Ledger(ledger::Fact::Excused(Excuse::No)));
            }
            Msg::CanCommit
            | Msg::PreCommit
            | Msg::Ack
            | Msg::Commit
            | Msg::Abort
            | Msg::StateReq
            | Msg::StateIs(_)
            | Msg::Down
            | Msg::Gone(_) => {}
        }
    }
    match (&step.cause, step.before) {
        (Cause::Crash, Some(State::Participant(Participant::Live(state)))) => {
            facts.push(Fact::Ledger(ledger::Fact::Excused(Excuse::Crash)));
            if state.duty.is_some() && state.phase.outcome().is_none() {
                facts.push(Fact::BackupLost);
            }
        }
        (Cause::Crash, Some(State::Coordinator(Coordinator::Live(_)))) => {
            facts.push(Fact::Ledger(ledger::Fact::Excused(Excuse::Crash)));
        }
        (Cause::Timeout(_), _) => facts.push(Fact::Ledger(ledger::Fact::Excused(Excuse::Overdue))),
        (Cause::Crash | Cause::Start | Cause::Restart | Cause::Deliver { .. } | Cause::Choose(_), _) => {}
    }
    let outcome = |log: Option<&Log>| log.and_then(|log| log.phase.outcome());
    let decided = ledger::Fact::of_log(step.node, outcome(step.stored_before), outcome(step.stored_after));
    facts.extend(decided.map(Fact::Ledger));
}

/// The properties: safety first, then the witnesses.
pub(super) fn properties() -> Vec<Property<ThreePhase>> {
    vec![
        properties::agreement(),
        properties::commit_validity(),
        properties::abort_validity("No node aborts unless a node voted No, crashed, or timed out"),
        properties::irrevocable(),
        committable_valid(),
        concurrency_set(),
        non_blocking(),
        all_commit(),
        abort_after_no(),
        commit_by_termination(),
        abort_by_termination(),
        backup_crashes(),
    ]
}

/// What properties read of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Reading {
    /// Whether the node is up, and has been up all the time.
    live: bool,
    /// The phase in its log.
    phase: Phase,
}

fn read(_: &ThreePhase, node: &Node<'_, Member>) -> Reading {
    let live =
        matches!(node.state, Some(State::Coordinator(Coordinator::Live(_)) | State::Participant(Participant::Live(_))));
    Reading { live, phase: node.storage.map_or(Phase::Working, |log| log.phase) }
}

fn find(readings: &[Reading], is: impl Fn(&Reading) -> bool) -> Option<Id> {
    readings.iter().position(is).map(Id::from)
}

/// [BHG] 7.5: a committable node knows that all have voted Yes. The termination protocol relies on this: a backup that
/// finds a committable participant commits.
fn committable_valid() -> Property<ThreePhase> {
    let property = "No node is committable before all participants have voted Yes";
    Property::always("committable-valid", property).by_nodes_and_history(
        |protocol, node| read(protocol, node).phase == Phase::Committable,
        first_unwilling,
        |_, committable, unwilling| {
            let unwilling = (*unwilling)?;
            let id = Id::from(committable.iter().position(|is_committable| *is_committable)?);
            Some(Evidence::new(format!("{id:?} is committable, but {unwilling:?} has not consented")))
        },
    )
}

/// A participant that has not voted Yes, or has also voted No.
fn first_unwilling(_: &ThreePhase, history: &Ledger) -> Option<Id> {
    history.ledger.silent.iter().chain(&history.ledger.refused).next().copied()
}

/// [S81], theorem 1, condition 2, and property NB of [BHG] 7.5: no node may commit while a live node is uncertain. This
/// lets uncertain nodes decide alone, which makes the protocol non-blocking.
fn concurrency_set() -> Property<ThreePhase> {
    let property = "Once a node has committed, no live node is uncertain or has yet to vote";
    Property::always("concurrency-set", property).by_nodes(read, |_, readings| {
        let committed = find(readings, |node| node.phase == Phase::Decided(Outcome::Commit))?;
        let unsure = |node: &Reading| node.live && matches!(node.phase, Phase::Working | Phase::Uncertain);
        let uncertain = find(readings, unsure)?;
        Some(Evidence::new(format!("{committed:?} has committed and {uncertain:?} does not know that all voted Yes")))
    })
}

/// The purpose of three-phase commit: no live node waits forever, whichever nodes crash. It is the stronger fifth
/// condition of Ö. Babaoğlu and S. Toueg, *Understanding Non-Blocking Atomic Commitment* (1993).
fn non_blocking() -> Property<ThreePhase> {
    Property::no_deadlock("non-blocking", "In a final state, every live node has decided").by_nodes(
        read,
        |_, readings| {
            let id = find(readings, |node| node.live && node.phase.outcome().is_none())?;
            Some(Evidence::new(format!("{id:?} has not decided, and no further step is possible")).with_waiting([id]))
        },
    )
}

fn all_commit() -> Property<ThreePhase> {
    Property::sometimes("all-commit", "All commit").by_nodes(read, |_, readings| {
        let all = readings.iter().all(|node| node.phase == Phase::Decided(Outcome::Commit));
        all.then(|| Evidence::new("all have committed"))
    })
}

/// Whether at least one participant is up, and all that are up have this outcome.
fn living_participants(readings: &[Reading], decided: impl Fn(Option<Outcome>) -> bool) -> bool {
    let mut living = readings[COORDINATOR + 1..].iter().filter(|node| node.live).peekable();
    living.peek().is_some() && living.all(|node| decided(node.phase.outcome()))
}

fn abort_after_no() -> Property<ThreePhase> {
    Property::sometimes("abort-after-no", "All participants abort after a No").by_nodes_and_history(
        |_: &ThreePhase, node| ThreePhase::logged(node) == Some(Outcome::Abort),
        |_, history| history.ledger.excuse == Some(Excuse::No),
        |_, aborted, is_refused| {
            (*is_refused && !aborted.contains(&false)).then(|| Evidence::new("all have aborted, since one voted No"))
        },
    )
}

/// Whether the coordinator has left no outcome and all participants that are up have this one.
fn terminated(readings: &[Reading], outcome: Outcome) -> bool {
    let coordinator = readings[COORDINATOR];
    !coordinator.live
        && coordinator.phase.outcome().is_none()
        && living_participants(readings, |decided| decided == Some(outcome))
}

fn commit_by_termination() -> Property<ThreePhase> {
    let property = "All participants that are up commit, although the coordinator crashed before it decided";
    Property::sometimes("commit-by-termination", property).by_nodes(read, |_, readings| {
        let sentence = "all participants that are up have committed without the coordinator";
        terminated(readings, Outcome::Commit).then(|| Evidence::new(sentence))
    })
}

fn abort_by_termination() -> Property<ThreePhase> {
    let property =
        "All participants voted Yes, and all that are up abort, since the coordinator crashed before it decided";
    Property::sometimes("abort-by-termination", property).by_nodes_and_history(
        read,
        first_unwilling,
        |_, readings, unwilling| {
            let reached = unwilling.is_none() && terminated(readings, Outcome::Abort);
            reached.then(|| Evidence::new("all participants voted Yes, and all that are up have aborted"))
        },
    )
}

fn backup_crashes() -> Property<ThreePhase> {
    let property = "All participants that are up decide, although a backup crashed before it decided";
    Property::sometimes("backup-crashes", property).by_nodes_and_history(
        read,
        |_, history| history.backup_lost,
        |_, readings, backup_lost| {
            let all = living_participants(readings, |decided| decided.is_some());
            let sentence = "all participants that are up have decided after a backup had crashed";
            (*backup_lost && all).then(|| Evidence::new(sentence))
        },
    )
}
