//! How can a round, which never removes a message, prove that no run gets stuck?
//!
//! A complete round knows every tuple of *slots* that a run can have, where a slot is a node's state without its inbox.
//! It does not know which messages are still *owed* there: sent, and not yet arrived. This module finds that for each
//! *pair* of nodes alone. A tuple is an *end* if no timer, choice, restart or owed message must change a node. A
//! property holds if its goal is true in every end. The round gains no states, so pools and symmetry carry over.
//!
//! The analysis by pairs follows Antonino, Gibson-Robinson and Roscoe, "Efficient Deadlock-Freedom Checking Using Local
//! Analysis and SAT Solving" (2016).
//!
//! # Example
//!
//! A leader has sent `Put` to the replicas A and B, and is `done` when both have sent `Ack`. The goal is `done`. The
//! pair of the leader and A has three positions, whatever B does:
//!
//! ```text
//! leader        A         owed    the pair can stay here
//! lacks A       empty     Put     after one loss
//! lacks A       stored    Ack     after one loss
//! has A         stored            without a loss
//! ```
//!
//! The pair with B is the same. So without losses the only end is `(done, stored, stored)`, and the property holds.
//! With one loss, `(has B, empty, stored)` is an end too. The goal is false there, so nothing is proved.
//!
//! # Why "holds" is sound
//!
//! Take a real run to a deadlock. The rules show that its last tuple is an end.
//!
//! 1. The round has the tuple, and has each message of the run in an inbox of each slot that it passes (`reach`). So
//!    each step of the run is an edge in the *graph* of its node (`graph`).
//! 2. Each slot of the tuple is *quiet*: the steps that it must take by itself change nothing but timers and choices
//!    (`quiet`).
//! 3. A pair sees of each graph only the messages between its two nodes, and lets all other steps happen freely
//!    (`side`, `sent`). It merges slots into *blocks* (`blocks`). Both only add runs, so the pair can follow the run.
//! 4. On the way, the pair owes at most what the run owes or has lost (`owed`).
//! 5. In a deadlock, each owed message that would change a node was lost. That gives a lower bound on the losses
//!    between the two nodes (`losses`).
//! 6. Each message belongs to one pair, and each crash to one node. So the sums are within the budgets (`candidates`).
//! 7. The other nodes have sent only what they can have sent on the way to their own slots. So the bounds still fit if
//!    each pair is searched again without their other messages (`third_nodes`).
//! 8. One pair stands for all its images under the round's exchanges of nodes (`pairs`). The round has verified that
//!    these preserve the steps. `quiet` and `retransmission` do the same for what must happen.
//!
//! These rules count a step that moves a task as a change. So for a deadlock, the tasks must come to a stop: no node can
//! poll (`polling`), or rule 9 applies.
//!
//! For liveness, two more rules are needed:
//!
//! 9. Every fair run *comes to rest*: from some point on, no node leaves its slot (`rest`). Nothing must change a node
//!    there, so that tuple is an end. A goal that is true in all ends is then reached, kept, and always possible.
//! 10. The code of the property panics in no tuple (`panics`).
//!
//! Each guard in [`Guard::OF_ENDS`] names a precondition of these rules, and `scope` declines what they do not cover.
//!
//! An end without the goal may belong to no run, because different pairs may have reached it by different paths. So it
//! is no counterexample, and leaves its property to the other searches. So does a proof that may be vacuous in the real
//! system, and not in the round (`proof::vacuity`).

mod blocks;
mod candidates;
mod context;
mod graph;
mod losses;
mod owed;
mod pairs;
mod panics;
mod polling;
mod quiet;
mod reach;
mod rest;
mod retransmission;
mod scope;
mod sent;
mod side;
mod slot_messages;
mod third_nodes;

use quorate_search::engine::StopReason;
use quorate_system::system::{PropertySet, ShowsIn};

use self::context::{EndContext, Goals, Halt, WorkMeter};
use self::graph::NodeGraphs;
use self::pairs::Pairs;
use self::quiet::QuietSlots;
use self::reach::Reach;
pub(super) use self::scope::{about_ends, accepted};
use super::guards::Guard;
use super::round::RelaxedRound;
use super::symmetry::GuessedSymmetry;
use crate::proof::vacuity::tested_only_in_proof;
use crate::proof::{Ledger, Stage};

/// The analysis may always take this much work, in steps of the full search.
const WORK_MIN: u64 = 1 << 25;
/// It may also take this multiple of the work on its round and the tables. Beyond that it gives up, because the other
/// properties of the search wait for it.
const WORK_FACTOR: u64 = 4;

/// Clears those of the `properties` that the ends of a round prove, and returns those that they do not.
///
/// The round must be complete, must have judged these properties, and must count. A property that refutes an exchange
/// of the round is neither cleared nor returned, and needs another round.
///
/// # Errors
/// At a limit.
pub(super) fn prove<'a>(
    ledger: &mut Ledger<'a>,
    symmetry: &mut GuessedSymmetry<'a>,
    round: &mut RelaxedRound<'_>,
    properties: PropertySet,
) -> Result<PropertySet, StopReason> {
    let properties = properties.intersection(ledger.open());
    if properties.is_empty() {
        return Ok(PropertySet::EMPTY);
    }

    ledger.enter(Stage::Liveness);
    let mut proved = PropertySet::EMPTY;
    match analyse(ledger, round, properties, &mut proved) {
        Ok(()) | Err(Halt::GiveUp) => {}
        Err(Halt::Limit(reason)) => return Err(reason),
    }

    // The goals were evaluated in one image of each end.
    let asymmetric = if proved.is_empty() || round.tables().lacks(Guard::SymmetricGoals) {
        PropertySet::EMPTY
    } else {
        symmetry.verify_evaluations(ledger, round, proved)?
    };
    let sound = proved.without(asymmetric);

    let events = round.tables().system().events(PropertySet::EMPTY);
    let doubtful = tested_only_in_proof(ledger, &*events, sound)?;
    ledger.clear(sound.without(doubtful))?;

    ledger.enter(Stage::Searching);
    Ok(properties.without(proved).union(doubtful))
}

/// Adds to `proved` the properties whose goal is true in every end. What it has added stays valid if it halts.
fn analyse(
    ledger: &mut Ledger<'_>,
    round: &mut RelaxedRound<'_>,
    properties: PropertySet,
    proved: &mut PropertySet,
) -> Result<(), Halt> {
    let system = ledger.system();
    let work_max = WORK_MIN.max(WORK_FACTOR * (round.work() + round.words().shared_work()));
    let round_bytes = round.bytes();
    let mut report = |work, bytes| {
        ledger.spend(work, 0, || round_bytes + bytes).map_err(Halt::Limit)?;
        let is_wanted = !ledger.open().intersection(properties).is_empty();
        if is_wanted { Ok(()) } else { Err(Halt::GiveUp) }
    };
    let mut meter = WorkMeter::new(work_max, &mut report);

    let reach = Reach::of_round(round, &mut meter)?;
    let exchanges = round.exchanges().to_vec();
    let (words, premises) = round.words_and_premises();
    let cx = &mut EndContext::new(words, exchanges, meter);
    let goals = &mut Goals::new(system, premises);
    let graphs = &mut NodeGraphs::new(&reach);
    let quiet = &mut QuietSlots::new(cx.node_count());

    let liveness = properties.filter(|ix| system.properties()[ix].kind.shows_in() == ShowsIn::Graph);
    let deadlocks = properties.without(liveness);
    let may_poll = !deadlocks.is_empty() && polling::may_poll(cx, graphs)?;

    let mut open = if may_poll { PropertySet::EMPTY } else { deadlocks };
    if (may_poll || !liveness.is_empty()) && rest::all_runs_rest(cx, graphs, quiet)? {
        open = deadlocks.union(panics::never_panicking(cx, &reach, goals, liveness)?);
    }
    if open.is_empty() {
        return Ok(());
    }

    // Coarse blocks are cheap, and mostly enough.
    let pairs = &mut Pairs::new(cx, graphs, quiet)?;
    *proved = candidates::true_in_all_ends(cx, &reach, quiet, pairs, goals, open)?;

    open = open.without(*proved);
    if !open.is_empty() && pairs.split_blocks(cx)? {
        *proved = proved.union(candidates::true_in_all_ends(cx, &reach, quiet, pairs, goals, open)?);
    }
    Ok(())
}
