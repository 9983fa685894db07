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

use super::build::Built;
use super::context::Context;
use crate::engine::{Attempt, Checkpoints, Decisions, Ended, Method, Phase, Progress, StopReason};
use crate::run::checked::{CheckOutcome, is_proved};
use crate::run::confirm::caveats::add_unexplored;
use crate::run::confirm::coverage::unused_code;
use crate::run::confirm::faults::TakenSteps;
use crate::run::confirm::invariants::of_made_up_states;
use crate::run::confirm::vacuity::{of_holding_properties, without_searches};
use crate::run::interrupt::Until;
use crate::running::attempt;
use crate::settle::{Answer, Environments};
use crate::spec::Expected;
use crate::system::caveats::{Caveat, Covering, Kind, Subject, merge};
use crate::system::{Breakdown, Explain};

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
pub(super) fn survey(context: &Context<'_>, built: &Built<'_>, answer: Answer) -> (CheckOutcome, Deferred) {
    let Context { check, entry, options, policy, progress, .. } = *context;
    let system = &*built.system;
    let progress_in_time = Until::new(progress, context.deadline());

    // Each step below takes the caveats that it handles out of `of_answer`.
    let mut of_answer = answer.caveats().to_vec();
    let further_oversights = answer.further_oversights().map(<[Caveat]>::to_vec);
    let (mut verdicts, environments) = answer.into_parts();
    let mut caveats = untested(context, system, &verdicts, &mut of_answer, &progress_in_time);

    if is_cut_by_limit(&verdicts) {
        for attempt in ways_to_continue(context) {
            verdicts.add_attempt(attempt);
        }
    }
    let mut outcome = CheckOutcome::new(system.properties().to_vec(), built.expected.clone(), verdicts);
    let decisions = &outcome.decisions;

    let is_proved_by_reduction = is_proved(system.properties(), decisions) && !decisions.has_seen_all();
    let is_complete = decisions.has_seen_all() || is_proved_by_reduction;
    if is_proved_by_reduction {
        outcome.sampled_steps = TakenSteps::after_proof(check, entry, decisions, &progress_in_time);
    }

    progress.phase(Phase::Explaining);
    caveats.extend(policy.census.notes(check, system, decisions));
    outcome.census = policy.census.take(check, entry, system, decisions, progress);
    if let Some(further_oversights) = further_oversights {
        merge(&mut caveats, further_oversights, Covering::MoreRuns);
    }

    // A counterexample is real whatever the model assumes about its code.
    let code_notes = take(&mut of_answer, |caveat| caveat.kind == Kind::Code);
    if outcome.violated().next().is_none() {
        outcome.fingerprint = if decisions.has_seen_all() { system.fingerprint() } else { None };
        caveats.extend(code_notes);
    }
    if policy.falsifies {
        caveats.extend(of_made_up_states(check, entry, system, decisions, &caveats, &progress_in_time));
    }

    let behaviours = take(&mut of_answer, |caveat| caveat.subject == Subject::Behaviour);
    caveats.extend(of_answer);
    outcome.caveats = caveats;
    add_unexplored_behaviour(context, &behaviours, &mut outcome);

    let declared = match system.report_internals().declarations {
        Some(declarations) => attempt(|| declarations.caveats(is_complete)),
        None => Ok(Vec::new()),
    };
    outcome.caveats.extend(system.observation().map(Caveat::from));
    let audit_problems = if options.audit { system.audit() } else { Vec::new() };
    (outcome, Deferred { declared, audit_problems, environments })
}

/// The outcome of a search with only those caveats that limit its proofs, and take no further search.
pub(super) fn bare_survey(context: &Context<'_>, built: &Built<'_>, answer: Answer) -> (CheckOutcome, Environments) {
    let Context { check, entry, .. } = *context;
    let system = &*built.system;
    let mut caveats = answer.caveats().to_vec();
    let (verdicts, environments) = answer.into_parts();

    let vacuous_in_proofs = take(&mut caveats, |caveat| matches!(caveat.subject, Subject::Vacuous { .. }));
    caveats.retain(|caveat| !matches!(caveat.subject, Subject::Oversight(_)) && caveat.kind != Kind::Suspicious);
    caveats.extend(without_searches(check, entry, system, &verdicts, &vacuous_in_proofs));
    caveats.extend(system.observation().map(Caveat::from));

    let mut outcome =
        CheckOutcome { caveats, ..CheckOutcome::new(system.properties().to_vec(), built.expected.clone(), verdicts) };
    add_unexplored_behaviour(context, &[], &mut outcome);
    (outcome, environments)
}

/// Removes the wanted caveats from a list, and returns them in their order.
fn take(caveats: &mut Vec<Caveat>, is_wanted: impl Fn(&Caveat) -> bool) -> Vec<Caveat> {
    caveats.extract_if(.., |caveat| is_wanted(caveat)).collect()
}

/// The caveats about the properties and the code that the search has not tested. What the reductions have reported about
/// these is taken out of `of_answer`, and counts as far as real runs confirm it.
fn untested(
    context: &Context<'_>,
    system: &dyn Explain,
    decisions: &Decisions,
    of_answer: &mut Vec<Caveat>,
    progress: &dyn Progress,
) -> Vec<Caveat> {
    let Context { check, entry, .. } = *context;

    let vacuous_in_proofs = take(of_answer, |caveat| matches!(caveat.subject, Subject::Vacuous { .. }));
    let mut caveats = of_holding_properties(check, entry, system, decisions, &vacuous_in_proofs, progress);
    caveats.extend(take(of_answer, |caveat| caveat.kind == Kind::NamedFacts));

    let unused_by_proof = take(of_answer, |caveat| matches!(caveat.subject, Subject::Oversight(_)));
    if is_proved(system.properties(), decisions) {
        caveats.extend(unused_code(check, system, decisions, unused_by_proof, progress));
    }

    // The runs that have confirmed the code may have raised further caveats. Bounds are settled with the verdicts.
    let mut raised_since = system.report_internals().notes.omissions(decisions.has_seen_all());
    raised_since.retain(|caveat| caveat.is_raised() && !caveat.is_raised_bound());
    merge(of_answer, raised_since, Covering::SameRuns);

    caveats
}

/// Adds the behaviour that no search explores, each once: what the protocol declares, what its code has shown in the search,
/// and what a check of programs leaves out.
fn add_unexplored_behaviour(context: &Context<'_>, of_search: &[Caveat], outcome: &mut CheckOutcome) {
    for behaviour in context.entry.not_explored() {
        add_unexplored(outcome, behaviour);
    }
    for caveat in of_search {
        add_unexplored(outcome, &caveat.text);
    }
    for behaviour in context.check.programs.iter().flat_map(|programs| programs.not_explored()) {
        add_unexplored(outcome, &behaviour);
    }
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
fn ways_to_continue(context: &Context<'_>) -> Vec<Attempt> {
    let mut attempts = Vec::new();

    let settings = settings_against_other_searches(context);
    if !settings.is_empty() {
        attempts.push(Attempt::KeptOut { setting: settings.join(" and ") });
    }

    if let Some(checkpoints) = &context.checkpoints
        && Checkpoints::is_kept(&checkpoints.folder)
        && let Some(folder_of_run) = checkpoints.folder.parent()
    {
        attempts.push(Attempt::Saved { folder: folder_of_run.display().to_string() });
    }
    attempts
}

/// The settings because of which only the full search has run, as on the command line. Empty if removing them is no advice.
fn settings_against_other_searches(context: &Context<'_>) -> Vec<&'static str> {
    let Context { check, options, policy, .. } = *context;
    // A spec that accepts an undecided check has chosen its limits on purpose.
    let accepts_undecided =
        check.undecided_allowed || check.expect.values().any(|expected| *expected == Expected::Undecided);
    let could_use_others = check.programs.is_none() && check.scenario.is_none() && policy.method == Method::Auto;
    let has_full_search = matches!(check.method, None | Some(Method::Auto | Method::Full));
    if accepts_undecided || !could_use_others || !has_full_search {
        return Vec::new();
    }

    let mut settings = Vec::new();
    if check.method == Some(Method::Full) {
        settings.push("--search full");
    }
    settings.extend(check.settings_for_full_search());
    if options.audit {
        settings.push("--rerun-handlers");
    }
    settings
}
