//! The observer, and the properties specific to this protocol.
//!
//! The observer records votes, decisions and reasons to abort in a ledger, which only the properties read.
//!
//! AC3 and AC5 are conditions of atomic commitment in [BHG] 7.3. AC3: a node commits only if all have voted Yes. AC5:
//! all nodes eventually decide, once failures are repaired and no new ones occur.

use quorate::Id;
use quorate::model::{Assumption, Cause, Condition, Facts, Node, Property, Step, World};
use quorate::system::Evidence;

use super::{Choice, Coordinator, Fact, Ledger, Member, Msg, Participant, Record, State, Timer, TwoPhase};
use crate::commit::decision::{Outcome, Vote};
use crate::commit::ledger::{Excuse, Offence};
use crate::commit::properties::{self, Deciding, Judged};

/// The coordinator's id: it is the first role.
const COORDINATOR: usize = 0;

impl Deciding for TwoPhase {
    fn outcome(log: &Record) -> Option<Outcome> {
        log.outcome()
    }
}

impl Judged for TwoPhase {
    fn ledger(history: &Ledger) -> &Ledger {
        history
    }
}

/// The protocol repeats queries and outcomes without limit. A model with neither is a protocol without retransmission.
pub(super) fn enough_resends() -> Assumption<TwoPhase> {
    let broken = Condition::by_world(|protocol: &TwoPhase, world: &World<'_, TwoPhase>| {
        let Some(State::Coordinator(Coordinator::Decided { resends_left: 0, unsent, .. })) =
            world.nodes[COORDINATOR].state
        else {
            return None;
        };
        let asks_later = protocol.params.queries > 0 && !protocol.params.cooperative;
        let is_stranded = |node: &&Node<'_, Member>| {
            waits_without_query(protocol, node)
                && !unsent.contains(&node.id)
                && !world.in_flight.iter().any(|it| match it.msg {
                    Msg::Query => it.src == node.id && it.dst == protocol.coordinator,
                    Msg::Commit | Msg::Abort => it.dst == node.id,
                    Msg::Undecided => it.dst == node.id && asks_later,
                    _ => false,
                })
        };
        let stranded =
            world.nodes.iter().find(is_stranded).filter(|_| protocol.params.queries + protocol.params.resends > 0)?;
        Some(Evidence::new(format!("{:?} would have to ask once more", stranded.id)))
    });
    Assumption::new("enough-resends", "The last of the `queries` or `resends` brings a participant the outcome", broken)
}

/// Whether a node is a participant that may need the outcome, and cannot ask for it any more.
fn waits_without_query(protocol: &TwoPhase, node: &Node<'_, Member>) -> bool {
    match node.state {
        Some(State::Participant(Participant::Prepared { queries_left, .. })) => *queries_left == 0,
        // It gets its queries when it votes Yes, or when it restarts.
        Some(State::Participant(Participant::Working)) | None => protocol.params.queries == 0,
        Some(State::Participant(Participant::Decided(_)) | State::Coordinator(_)) => false,
    }
}

/// Pushes the facts of a step: votes and reasons first, since what is decided in the same step may rest on
/// them.
pub(super) fn observe(coordinator: Id, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
    // A crash may come between the vote and its message.
    if matches!(step.cause, Cause::Choose(Choice::Vote(Vote::No))) && step.sent.is_empty() {
        facts.push(Fact::Excused(Excuse::No));
    }
    for envelope in step.sent {
        match envelope.msg {
            Msg::Yes => facts.push(Fact::Voted(step.node, Vote::Yes)),
            Msg::No => {
                facts.push(Fact::Voted(step.node, Vote::No));
                facts.push(Fact::Excused(Excuse::No));
            }
            Msg::Commit if step.node == coordinator && step.stored_after != Some(&Record::Commit) => {
                facts.push(Fact::ToldUnrecorded(envelope.dst));
            }
            Msg::Ack if decided(step.after) != logged(step.stored_after) => {
                facts.push(Fact::AckedUnrecorded(step.node));
            }
            Msg::Query if envelope.dst != coordinator => facts.push(Fact::Excused(Excuse::Overdue)),
            Msg::Prepare | Msg::Commit | Msg::Abort | Msg::Query | Msg::Undecided | Msg::Ack => {}
        }
    }
    match step.cause {
        Cause::Timeout(Timer::Prepare | Timer::Votes) => facts.push(Fact::Excused(Excuse::Overdue)),
        Cause::Restart if step.stored_before == Some(&Record::Begun) => {
            facts.push(Fact::Lost(step.node));
            facts.push(Fact::Excused(Excuse::LostWork));
        }
        Cause::Choose(Choice::Vote(vote)) if step.node == coordinator => {
            facts.push(Fact::Voted(coordinator, *vote));
            facts.extend((*vote == Vote::No).then_some(Fact::Excused(Excuse::No)));
        }
        Cause::Choose(Choice::Logged(write)) if write.read_back().is_none() => {
            facts.push(Fact::Excused(Excuse::LogFailed));
        }
        Cause::Restart if step.node == coordinator => facts.push(Fact::Excused(Excuse::Restart)),
        Cause::Timeout(Timer::Outcome | Timer::Acks)
        | Cause::Start
        | Cause::Restart
        | Cause::Deliver { .. }
        | Cause::Choose(_)
        | Cause::Crash => {}
    }
    facts.extend(Fact::of_log(step.node, logged(step.stored_before), logged(step.stored_after)));
}

fn logged(log: Option<&Record>) -> Option<Outcome> {
    log.and_then(|record| record.outcome())
}

/// The outcome on which a participant acts.
fn decided(state: Option<&State>) -> Option<Outcome> {
    match state? {
        State::Participant(Participant::Decided(outcome)) => Some(*outcome),
        State::Participant(_) | State::Coordinator(_) => None,
    }
}

/// The properties: safety first, then progress, then the witnesses, which are states that some run must reach.
pub(super) fn properties() -> Vec<Property<TwoPhase>> {
    let reasons = "No node aborts unless a node voted No, timed out or lost its work, or the coordinator restarted \
                   or could not write its log";
    vec![
        properties::agreement(),
        properties::commit_validity(),
        own_vote(),
        work_kept(),
        properties::abort_validity(reasons),
        properties::irrevocable(),
        coordinator_consistency(),
        acknowledged_logged(),
        termination(),
        outcome_spreads(),
        all_decide(),
        all_commit(),
        all_abort("abort-after-no", "All participants abort after a No", Excuse::No),
        all_abort("abort-by-timeout", "All participants abort after a timeout, without an earlier No", Excuse::Overdue),
        commit_after_restart(),
        prepared_alone(),
    ]
}

/// The part of AC3 that each node can enforce locally.
fn own_vote() -> Property<TwoPhase> {
    let property = Property::always("own-vote", "No voter commits unless it has voted Yes itself");
    properties::offence(property, |offence| {
        let Offence::CommitsUnwilling { node } = offence else { return None };
        Some(format!("{node:?} committed and had not voted Yes itself"))
    })
}

/// [BHG] 7.4, recovery: a participant without a record of the transaction has not voted, and has lost its work.
fn work_kept() -> Property<TwoPhase> {
    let property = Property::always("work-kept", "No participant votes Yes for work that it has lost in a crash");
    properties::offence(property, |offence| {
        let Offence::VotesForNothing { node } = offence else { return None };
        Some(format!("{node:?} voted Yes, and had lost its work"))
    })
}

/// [GL06] section 3: the coordinator decides before it sends the decision.
fn coordinator_consistency() -> Property<TwoPhase> {
    let property =
        Property::always("coordinator-consistency", "The coordinator sends Commit only with Commit in its log");
    properties::offence(property, |offence| {
        let Offence::TellsUnrecorded { to } = offence else { return None };
        Some(format!("{to:?} was sent Commit, which the coordinator has not logged"))
    })
}

/// [G78]: what is acknowledged is in the log, since the coordinator may forget it from then on.
fn acknowledged_logged() -> Property<TwoPhase> {
    let property =
        Property::always("acknowledged-logged", "No participant acknowledges an outcome that is not in its log");
    properties::offence(property, |offence| {
        let Offence::AcksUnrecorded { node } = offence else { return None };
        Some(format!("{node:?} acknowledged an outcome of which it has no record"))
    })
}

/// Whether a participant that is up has decided; `None` for all other nodes. This reads the volatile state; other
/// properties cover the log. A participant that restarts with an empty log is undecided.
fn up_and_decided(_: &TwoPhase, node: &Node<'_, Member>) -> Option<bool> {
    let is_participant = node.id != Id::from(COORDINATOR);
    (is_participant && node.state.is_some()).then(|| decided(node.state).is_some())
}

fn position_of(decided: &[Option<bool>], is: bool) -> Option<Id> {
    decided.iter().position(|decided| *decided == Some(is)).map(Id::from)
}

fn undecided(decided: &[Option<bool>]) -> impl Iterator<Item = Id> {
    (0..decided.len()).filter(|ix| decided[*ix] == Some(false)).map(Id::from)
}

/// AC5. No live participant waits forever. This holds if every crashed node restarts. If the coordinator stays down,
/// two-phase commit blocks.
fn termination() -> Property<TwoPhase> {
    Property::no_deadlock("termination", "In a final state, every participant that is up has decided").by_nodes(
        up_and_decided,
        |_, decided| {
            let id = position_of(decided, false)?;
            Some(
                Evidence::new(format!("{id:?} has not decided, and no further step is possible"))
                    .with_waiting(undecided(decided)),
            )
        },
    )
}

/// AC5 as a liveness property: no run loops forever with a live, undecided participant. Deliveries, timeouts and
/// restarts are weakly fair. A permanent crash is a fault of the environment.
fn all_decide() -> Property<TwoPhase> {
    let property = "Eventually all live participants have decided, and stay decided";
    Property::eventually_always("all-decide", property).by_nodes(up_and_decided, |_, decided| {
        let id = position_of(decided, false)?;
        Some(Evidence::new(format!("{id:?} has not decided")).with_waiting(undecided(decided)))
    })
}

/// The guarantee of cooperative termination without the coordinator: a participant blocks only if no live peer has
/// decided.
fn outcome_spreads() -> Property<TwoPhase> {
    let property = "In a final state, all participants that are up have decided, or none of them has";
    Property::no_deadlock("outcome-spreads", property).by_nodes(up_and_decided, |_, decided| {
        let knows = position_of(decided, true)?;
        let waits = position_of(decided, false)?;
        let sentence = format!("{waits:?} has not decided, and will never learn the outcome from {knows:?}");
        Some(Evidence::new(sentence).with_waiting(undecided(decided)))
    })
}

fn every_participant(logs: &[Option<Outcome>], outcome: Outcome) -> bool {
    logs.iter().enumerate().all(|(ix, log)| ix == COORDINATOR || *log == Some(outcome))
}

fn all_commit() -> Property<TwoPhase> {
    Property::sometimes("all-commit", "All participants commit").by_nodes(
        |_: &TwoPhase, node| TwoPhase::logged(node),
        |_, logs| every_participant(logs, Outcome::Commit).then(|| Evidence::new("all participants have committed")),
    )
}

fn all_abort(name: &str, about: &str, excuse: Excuse) -> Property<TwoPhase> {
    Property::sometimes(name, about).by_nodes_and_history(
        |_: &TwoPhase, node| TwoPhase::logged(node),
        move |_, history| history.excuse == Some(excuse),
        move |_, logs, is_excused| {
            let reached = *is_excused && every_participant(logs, Outcome::Abort);
            reached.then(|| Evidence::new(format!("all participants have aborted; the first reason was {excuse:?}")))
        },
    )
}

fn commit_after_restart() -> Property<TwoPhase> {
    Property::sometimes("commit-after-restart", "All participants commit after the coordinator crashed and restarted")
        .by_nodes_and_history(
            |_: &TwoPhase, node| TwoPhase::logged(node),
            |_, history| history.excuse == Some(Excuse::Restart),
            |_, logs, has_restarted| {
                let reached = *has_restarted && every_participant(logs, Outcome::Commit);
                reached.then(|| Evidence::new("all participants have committed after a restart of the coordinator"))
            },
        )
}

fn prepared_alone() -> Property<TwoPhase> {
    Property::sometimes("prepared-alone", "A participant is prepared while the coordinator is down").by_nodes(
        |_: &TwoPhase, node| (node.state.is_some(), node.storage == Some(&Record::Prepared)),
        |_, nodes| {
            let (coordinator_up, _) = nodes[COORDINATOR];
            let id = Id::from(nodes.iter().position(|(_, prepared)| *prepared)?);
            (!coordinator_up).then(|| Evidence::new(format!("{id:?} is prepared and the coordinator is down")))
        },
    )
}
