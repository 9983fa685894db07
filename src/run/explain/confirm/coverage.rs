//! Which code of a model does no real run use?
//!
//! A complete full search has taken every real step and no other, so it knows. A reduction also calls handlers where no
//! run does. Suppose that its proof never reaches line 10, and reaches lines 20 and 30:
//!
//! - Line 10 never runs, because the proof has covered every real call.
//! - Line 20 runs if a short full search or a random walk reaches it, because these take only real steps.
//! - If neither reaches line 30, the report says that it never ran "in the runs that were tried".

use quorate_core::engine::{Decisions, Ended, Method, Statistics};
use quorate_core::simulate::{WalkSettings, WalkStrategy};
use quorate_core::system::caveats::{Caveat, Certainty, Kind, Subject};
use quorate_core::system::{Explain, StepKind};

use crate::run::search::Search;
use crate::run::trial::{Purpose, RunLimits, Trial};

const BATCHES_MAX: u64 = 8;
const WALKS_PER_BATCH: u64 = 32;
/// For the full search too. A deeper one with so few states usually follows a pile of copies, which grows with each step.
const STEPS_MAX: u32 = 500;

/// The caveats about what no run of a proved check uses. `system` is the system of the full search, and `unused_by_proof`
/// are the oversights that the reductions have reported.
pub(in crate::run) fn unused_code(
    search: &Search<'_>,
    system: &dyn Explain,
    decisions: &Decisions,
    unused_by_proof: Vec<Caveat>,
) -> Vec<Caveat> {
    if !decisions.has_seen_all() {
        return after_proof(search, system, decisions, unused_by_proof);
    }

    let has_assumptions = !search.check.instance.environment.assume.is_empty();
    let ruled_out = if has_assumptions { all_ruled_out(decisions.statistics()) } else { None };
    ruled_out.into_iter().chain(unused_so_far(system)).collect()
}

/// The caveat that the assumptions rule out all deliveries, or else all steps of nodes. The handlers of steps that were
/// ruled out count as run, so no other caveat shows this.
fn all_ruled_out(statistics: &Statistics) -> Option<Caveat> {
    use StepKind::{Choose, Deliver, Timeout};

    if are_all_ruled_out(&[Deliver], statistics) {
        Some(Caveat::about(Kind::NotTested, Subject::AllDeliveries))
    } else if are_all_ruled_out(&[Deliver, Timeout, Choose], statistics) {
        Some(Caveat::about(Kind::NotTested, Subject::AllSteps))
    } else {
        None
    }
}

/// Whether the search has met steps of these kinds, and has ruled out every one.
fn are_all_ruled_out(kinds: &[StepKind], statistics: &Statistics) -> bool {
    let is_any_ruled_out = kinds.iter().any(|kind| statistics.ruled_out[kind.basic_ix()] > 0);
    let is_none_taken = kinds.iter().all(|kind| statistics.actions[kind.basic_ix()] == 0);
    is_any_ruled_out && is_none_taken
}

/// What the proof has not used, and then the lines that only the proof has reached. Real runs of `system` make the second
/// list as short as a little work can.
fn after_proof(
    search: &Search<'_>,
    system: &dyn Explain,
    decisions: &Decisions,
    unused_by_proof: Vec<Caveat>,
) -> Vec<Caveat> {
    let run = RunLimits::within(search);
    let trial = Trial::new(Purpose::Coverage, search.check, search.entry, run).depth_max(Some(STEPS_MAX));

    if decisions.first().method != Method::Full
        && !unconfirmed_lines(system, &unused_by_proof).is_empty()
        && trial.visit_in(system).is_ok_and(|visited| visited.ended == Ended::Complete)
    {
        return unused_so_far(system);
    }

    for batch_ix in 0..BATCHES_MAX {
        if run.is_cut() || unconfirmed_lines(system, &unused_by_proof).is_empty() {
            break;
        }
        // Only the steps that the system computes for them matter.
        let _ = trial.walk(system, &batch_of_walks(batch_ix));
    }

    let unconfirmed = unconfirmed_lines(system, &unused_by_proof);
    [unused_by_proof, unconfirmed].concat()
}

/// What none of the steps has used that `system` has computed so far. The system remembers them across searches and walks.
fn unused_so_far(system: &dyn Explain) -> Vec<Caveat> {
    system.internals().log.unused().into_iter().map(Caveat::from).collect()
}

/// An unconfirmed caveat for each range of lines that the proof has reached, and no step of `system` so far.
fn unconfirmed_lines(system: &dyn Explain, unused_by_proof: &[Caveat]) -> Vec<Caveat> {
    let mut unreached = unused_so_far(system);
    unreached.retain(|caveat| caveat.subject.unreached_lines().is_some() && !unused_by_proof.contains(caveat));
    unreached.into_iter().map(|caveat| caveat.with_certainty(Certainty::Unconfirmed)).collect()
}

/// One batch of random walks. They are numbered, so they are the same in every run of the check.
fn batch_of_walks(batch_ix: u64) -> WalkSettings {
    WalkSettings {
        threads: 1,
        strategy: WalkStrategy::Mixed,
        steps_max: STEPS_MAX,
        first_walk: batch_ix * WALKS_PER_BATCH,
        walks_max: WALKS_PER_BATCH,
        stop_at_violation: false,
        states_max: 0,
        ..WalkSettings::default()
    }
}
