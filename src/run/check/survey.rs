//! What has the search of a check covered? This step turns its answer into an outcome with caveats.
//!
//! Suppose that the reduced search proves `agreement`. Its answer has the caveats "line 40 never ran" and "a bound was
//! reached: 3 retries". The survey adds what only a reported check needs, because it takes further work: that no walk
//! reaches line 52 either, and an example of a state that `agreement` rules out. It also puts the caveats into the order
//! of reports:
//!
//! 1. what single properties do not test, or assume;
//! 2. the code that no run uses, and the notes of the model about its code;
//! 3. what the invariants do in made-up states;
//! 4. all other caveats of the answer, such as bounds.
//!
//! A handler *raises* a caveat when a search calls it. An *oversight* is a caveat that something happens in no run.
//!
//! The survey comes before any replay, because a replay adds steps to the tables of the system.

use quorate_core::engine::{Attempt, Checkpoints, Decisions, Ended, Method, Phase, StopReason, Verdict};
use quorate_core::running::attempt;
use quorate_core::settle::{Answer, Environments};
use quorate_core::system::caveats::{Caveat, Covering, Kind, Subject, merge};
use quorate_core::system::{Breakdown, Explain, PropertyCard};

use super::passes::Passes;
use crate::run::explain::census::{census, needs_census, oversights};
use crate::run::explain::confirm::coverage::unused_code;
use crate::run::explain::confirm::deviations::no_deviation_breaks;
use crate::run::explain::confirm::faults::steps_after_proof;
use crate::run::explain::confirm::invariants::of_made_up_states;
use crate::run::result::{CheckOutcome, is_proved};
use crate::run::search::vacuity::of_holding_properties;
use crate::run::search::{Built, Search, Tuning, add_unexplored_behaviour, step_work, take};
use crate::run::trial::{Purpose, RunLimits};
use crate::spec::Expected;

/// What the later steps of a check need from the system and the answer, which the replay consumes.
pub(super) struct Deferred {
    /// The caveats of the model as a whole, or how its code has failed to give them.
    pub(super) declared: Result<Vec<Caveat>, Breakdown>,
    /// What the audit of the model's code has found. Empty if the run has no audit.
    pub(super) audit_problems: Vec<String>,
    /// The environments of the further searches, in which their findings must be replayed.
    pub(super) environments: Environments,
}

/// The outcome of a search, still without traces and failures. The caveats that handlers have raised are in it, and a later
/// step confirms them.
pub(super) fn survey(search: &Search<'_>, passes: Passes, built: &Built, answer: Answer) -> (CheckOutcome, Deferred) {
    let Search { check, options, progress, .. } = *search;
    let system = &*built.system;
    let work = work_of(system, answer.decided().decisions());

    // Each step below takes the caveats that it handles out of `of_answer`.
    let mut of_answer = answer.caveats().to_vec();
    let further_oversights = answer.further_oversights().map(<[Caveat]>::to_vec);
    let (mut verdicts, environments) = answer.into_parts();
    let mut caveats = untested(search, system, &verdicts, &mut of_answer);

    if is_cut_by_limit(&verdicts) {
        for attempt in ways_to_continue(search) {
            verdicts.add_attempt(attempt);
        }
    }
    let mut outcome = CheckOutcome::new(system.properties().to_vec(), built.expected.clone(), verdicts);
    outcome.work = work;
    let decisions = &outcome.decisions;

    let is_proved_by_reduction = is_proved(system.properties(), decisions) && !decisions.has_seen_all();
    let is_complete = decisions.has_seen_all() || is_proved_by_reduction;
    if is_proved_by_reduction {
        outcome.sampled_steps = steps_after_proof(search, decisions);
    }

    progress.phase(Phase::Explaining);
    if passes.explains || passes.has_census {
        caveats.extend(oversights(check, system, decisions));
    }
    if passes.has_census || passes.explains && needs_census(check, &outcome) {
        outcome.census = census(search, system, decisions);
    }
    if let Some(further_oversights) = further_oversights {
        merge(&mut caveats, further_oversights, Covering::MoreRuns);
    }

    // A counterexample is real whatever the model assumes about its code.
    let code_notes = take(&mut of_answer, |caveat| caveat.kind == Kind::Code);
    if outcome.violated().next().is_none() {
        outcome.fingerprint =
            if decisions.has_seen_all() { system.report_internals().survey.fingerprint() } else { None };
        caveats.extend(code_notes);
    }
    if passes.explains {
        caveats.extend(of_made_up_states(search, system, decisions, &caveats));
    }

    let behaviours = take(&mut of_answer, |caveat| caveat.subject == Subject::Behaviour);
    caveats.extend(of_answer);
    outcome.caveats = caveats;
    add_unexplored_behaviour(search, &behaviours, &mut outcome);

    let declared = match system.report_internals().declarations {
        Some(declarations) => attempt(|| declarations.caveats(is_complete)),
        None => Ok(Vec::new()),
    };
    outcome.caveats.extend(system.internals().confirmation.observation().map(Caveat::from));
    let audit_problems = if options.audit { system.report_internals().survey.audit() } else { Vec::new() };
    (outcome, Deferred { declared, audit_problems, environments })
}

/// The work of a search, from the counts that do not depend on its threads.
fn work_of(system: &dyn Explain, decisions: &Decisions) -> u64 {
    decisions.statistics().generated * step_work(system) + system.internals().work.code_work() + decisions.shared_work()
}

/// The caveats about the properties and the code that the search has not tested. What the reductions have reported about
/// these is taken out of `of_answer`, and counts as far as real runs confirm it.
fn untested(
    search: &Search<'_>,
    system: &dyn Explain,
    decisions: &Decisions,
    of_answer: &mut Vec<Caveat>,
) -> Vec<Caveat> {
    let Search { check, entry, .. } = *search;

    let vacuous_in_proofs = take(of_answer, |caveat| matches!(caveat.subject, Subject::Vacuous { .. }));
    let mut caveats = of_holding_properties(check, entry, system, decisions, &vacuous_in_proofs, &|property| {
        no_deviation_breaks(Purpose::VacuousProperty, check, entry, property, RunLimits::within(search))
    });
    caveats.extend(take(of_answer, |caveat| caveat.kind == Kind::NamedFacts));

    let unused_by_proof = take(of_answer, |caveat| matches!(caveat.subject, Subject::Oversight(_)));
    // The search for an undecided property might have reached the code.
    let is_at_limit = |(ix, card): (usize, &PropertyCard)| {
        use StopReason::{Depth, Interrupted, Memory, States, Time};
        matches!(decisions.verdict(ix, card.kind), Verdict::Undecided(Depth | Interrupted | Memory | States | Time))
    };
    if is_proved(system.properties(), decisions) && !system.properties().iter().enumerate().any(is_at_limit) {
        caveats.extend(unused_code(search, system, decisions, unused_by_proof));
    }

    // The runs that have confirmed the code may have raised further caveats. Bounds and kept failures are settled
    // with the verdicts.
    let mut raised_since = system.report_internals().notes.omissions(decisions.has_seen_all());
    raised_since
        .retain(|caveat| caveat.is_raised() && !caveat.is_raised_bound() && caveat.subject != Subject::KeptFailure);
    merge(of_answer, raised_since, Covering::SameRuns);

    caveats
}

/// Whether the first search, or its analysis of the graph, was cut short. A refusal does not count, because no other
/// search and no checkpoint would get past it.
fn is_cut_by_limit(decisions: &Decisions) -> bool {
    let reason = match decisions.first().ended {
        Ended::Cut(reason) => Some(reason),
        Ended::Complete | Ended::Stopped => decisions.first().graph_cut,
    };
    reason.is_some_and(|reason| reason != StopReason::Refused)
}

/// For a search that has not finished: the settings that have kept other searches out, and the folder of its checkpoint.
fn ways_to_continue(search: &Search<'_>) -> Vec<Attempt> {
    let mut attempts = Vec::new();

    let settings = settings_against_other_searches(search);
    if !settings.is_empty() {
        attempts.push(Attempt::KeptOut { setting: settings.join(" and ") });
    }

    if let Some(checkpoints) = &search.checkpoints
        && Checkpoints::is_kept(&checkpoints.folder)
        && let Some(folder_of_run) = checkpoints.folder.parent()
    {
        attempts.push(Attempt::Saved { folder: folder_of_run.display().to_string() });
    }
    attempts
}

/// The settings because of which only the full search has run, as on the command line. Empty if removing them is no advice.
fn settings_against_other_searches(search: &Search<'_>) -> Vec<&'static str> {
    let Search { check, options, default_method, .. } = *search;
    // A spec that accepts an undecided check has chosen its limits on purpose.
    let accepts_undecided =
        check.undecided_allowed || check.expect.values().any(|expected| *expected == Expected::Undecided);
    let could_use_others = check.programs.is_none() && check.scenario.is_none() && default_method == Method::Auto;
    let has_full_search = matches!(check.method, None | Some(Method::Auto | Method::Full));
    if accepts_undecided || !could_use_others || !has_full_search {
        return Vec::new();
    }

    let mut settings = Vec::new();
    if check.method == Some(Method::Full) {
        settings.push(if search.tuning == Tuning::Counting { "--update-lock" } else { "--search full" });
    }
    settings.extend(check.settings_for_full_search());
    if options.audit {
        settings.push("--rerun-handlers");
    }
    settings
}
