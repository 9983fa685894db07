//! Asks the system what its search has covered. This comes before any replay, which would add to the system's tables.

use super::build::Built;
use super::context::Context;
use crate::auto::Decided;
use crate::caveats::Kind;
use crate::engine::Phase;
use crate::run::checked::CheckOutcome;
use crate::run::confirm::faults::TakenSteps;
use crate::run::confirm::invariants::falsified;
use crate::run::interrupt::Until;
use crate::run::warning::{Warning, is_proved, warnings_of};
use crate::running::attempt;
use crate::system::{Breakdown, Caveat, CaveatKind, Omissions};

/// What the system says, and a later step must weigh.
pub(super) struct Remarks {
    /// The caveats that calls of handlers have raised, whether or not a real run makes those calls.
    pub(super) raised: Vec<Caveat>,
    /// The caveats of the model as a whole.
    pub(super) declared: Result<Vec<Caveat>, Breakdown>,
    pub(super) audit_problems: Vec<String>,
}

/// The outcome has no traces and no failures yet.
pub(super) fn survey(context: &Context<'_>, built: &Built<'_>, mut decided: Decided) -> (CheckOutcome, Remarks) {
    let Context { check, entry, options, policy, progress, .. } = *context;
    let system = &*built.system;
    let properties = system.properties();
    let progress_in_time = Until::new(progress, context.deadline());

    if check.levels.allows(Kind::BoundReached) {
        decided.decisions_mut().accept_cuts();
    }
    let mut warnings = warnings_of(check, entry, system, &decided, &progress_in_time);
    let Omissions { not_explored, notes, mut raised } = decided.omissions(system);
    // `settle` has confirmed these.
    raised.retain(|caveat| caveat.kind() != CaveatKind::BoundReached);
    let mut outcome = CheckOutcome::new(properties.to_vec(), built.expected.clone(), decided.into_decisions());
    let decisions = &outcome.decisions;

    let is_proved_by_reduction = is_proved(properties, decisions) && !decisions.has_seen_all();
    if is_proved_by_reduction {
        outcome.sampled_steps = TakenSteps::after_proof(check, entry, decisions, &progress_in_time);
    }
    progress.phase(Phase::Explaining);
    warnings.extend(policy.census.notes(check, system, decisions));
    outcome.census = policy.census.take(check, entry, system, decisions, progress);
    if outcome.violated().next().is_none() {
        outcome.fingerprint = decisions.has_seen_all().then(|| system.fingerprint()).flatten();
        warnings.extend(notes.into_iter().map(|sentence| Warning::OfCode { sentence }));
    }
    if policy.falsifies {
        warnings.extend(falsified(check, entry, system, decisions, &warnings, &progress_in_time));
    }
    outcome.warnings = warnings;
    outcome.not_explored.extend(entry.not_explored().into_iter().map(str::to_owned));
    outcome.not_explored.extend(not_explored);
    outcome.not_explored.extend(check.programs.iter().flat_map(|programs| programs.not_explored()));

    let is_complete = decisions.has_seen_all() || is_proved_by_reduction;
    let declared = system.declarations().map_or(Ok(Vec::new()), |it| attempt(|| it.caveats(is_complete)));
    outcome.observation = system.observation();
    let audit_problems = if options.audit { system.audit() } else { Vec::new() };
    (outcome, Remarks { raised, declared, audit_problems })
}
