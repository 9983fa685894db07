//! Which caveats does the report of a check have? No format collects caveats of its own.
//!
//! An outcome stores the caveats that took a search to find. Others follow from the check and its verdicts, and are derived
//! here. A check with `--crashes 1 --symmetry`, in which no node can crash, reports in this order:
//!
//! 1. the warnings of its outcome, such as a bound;
//! 2. why properties are undecided, if some are;
//! 3. the faults that did not happen: "allowed, but never happened: crash";
//! 4. what all verdicts rest on: "symmetric states count as one";
//! 5. the behaviour that no search explores.

use quorate_core::engine::{StopReason, Verdict};
use quorate_core::system::caveats::{Caveat, Kind, Level, Subject};
use quorate_core::system::{self, FairClass, Fairness, FairnessOverride, StepKind};
use quorate_core::trace;

use super::caveat::{ReportedCaveat, STALE_MESSAGES, SYMMETRY};
use super::ruling::Claims;
use super::undecided::attempts;
use crate::run::remedy::Loosening;
use crate::run::{CheckOutcome, CheckResult};
use crate::spec::CheckRequest;
use crate::text::numbers::{counted, listed};

/// Something that the verdicts of a check rest on, unlike those of most checks.
pub(super) struct NotableSetting {
    pub(super) sentence: String,
    /// Whether the model has chosen it, because the spec has not.
    is_inherited: bool,
}

/// All caveats of a check, at the levels that they have in it. Of several with the same sentence, only the first is kept.
pub(crate) fn caveats(checked: &CheckResult) -> Vec<ReportedCaveat> {
    let Some(outcome) = checked.outcome() else { return Vec::new() };

    let mut derived = Vec::new();
    derived.extend(allowed_undecided(checked, outcome));
    derived.extend(undecidable(checked, outcome));
    derived.extend(attempts::notes(outcome, &checked.check.instance.environment));
    derived.extend(note_on_bound_edit(checked, outcome));
    derived.extend(missing_faults(checked));
    derived.extend(outcome.observation().map(Caveat::from));
    derived.extend(setting_notes(checked, outcome));
    derived.extend((0..outcome.properties.len()).filter_map(|ix| fairness_note(checked, outcome, ix)));
    derived.extend(outcome.not_explored().map(Caveat::unexplored));

    let warnings = outcome.warnings().map(|warning| with_help_at_bound(ReportedCaveat::of_warning(warning), outcome));
    let mut distinct: Vec<ReportedCaveat> = Vec::new();
    for caveat in warnings.chain(derived.iter().map(ReportedCaveat::of)) {
        if distinct.iter().all(|earlier| earlier.sentence != caveat.sentence) {
            distinct.push(caveat);
        }
    }

    let claims = Claims::of_search(checked, outcome);
    distinct.into_iter().map(|caveat| claims.weigh(caveat)).chain(unused_subkinds(checked)).collect()
}

/// The note that a check passes with a raised count, or has lost a promise. The warning about a bound has the assumption that helps there.
fn note_on_bound_edit(checked: &CheckResult, outcome: &CheckOutcome) -> Option<Caveat> {
    let file = checked.check.place.as_ref().map(|(file, _)| file)?;
    let sentence = match &outcome.bound_edit.as_ref()?.loosening {
        Loosening::Assume(_) => return None,
        Loosening::Raise { parameter, to } => format!("the check passes with `{parameter} = {to}` in {file}"),
        Loosening::GiveUp { properties, .. } => {
            format!("the variant loses {} if a node stays down: that is a bug, unless it is meant", listed(properties))
        }
    };
    Some(Caveat::new(Kind::Remedy, sentence))
}

/// Gives the warning about a bound the next step that has passed in a trial.
fn with_help_at_bound(mut caveat: ReportedCaveat, outcome: &CheckOutcome) -> ReportedCaveat {
    if let Some(edit) = outcome.bound_edit.as_ref().filter(|_| caveat.kind == Kind::BoundReached) {
        caveat.help = match &edit.loosening {
            Loosening::Assume(name) => Some(format!("assume `{name}`: the check then passes")),
            Loosening::Raise { parameter, to } => Some(format!("set `{parameter} = {to}`: the check then passes")),
            Loosening::GiveUp { assumption: Some(name), .. } => Some(format!("assume `{name}`")),
            Loosening::GiveUp { assumption: None, .. } => caveat.help,
        };
    }
    caveat
}

/// The warnings about early timeouts and power failures that never happened. They fail no spec: one may allow a power
/// failure to show that every write is synced, and then there is nothing to lose.
fn unused_subkinds(checked: &CheckResult) -> impl Iterator<Item = ReportedCaveat> {
    let highest = if checked.check.place.is_some() { Level::Warning } else { Level::Error };

    checked.unused_subkinds().into_iter().map(move |fault| {
        let mut caveat = ReportedCaveat::of(&Caveat::new(Kind::UnusedFault, fault.word()));
        caveat.help = match fault {
            StepKind::EarlyTimeout => Some("no timer here needs that budget, so the option changes nothing".to_owned()),
            StepKind::PowerFailure => Some("it takes a crash after a write that is not synced".to_owned()),
            _ => None,
        };

        let mut caveat = caveat.under(&checked.check.levels);
        caveat.level = caveat.level.min(highest);
        caveat
    })
}

/// The first limit that leaves a property undecided, in a check that allows this. Such a check passes, so no failure names
/// the limit. A search that has stopped at a finding has hit none.
fn allowed_undecided(checked: &CheckResult, outcome: &CheckOutcome) -> Option<Caveat> {
    if !checked.check.undecided_allowed {
        return None;
    }

    let limit = (0..outcome.properties.len()).find_map(|ix| match outcome.verdict(ix) {
        Verdict::Undecided(reason) if reason != StopReason::Stopped => Some(reason),
        _ => None,
    })?;
    // No higher limit would decide them.
    if checked.check.scenario.is_some() {
        return Some(Caveat::new(
            Kind::Undecidable,
            "every property without a finding, because a scenario proves nothing",
        ));
    }
    Some(Caveat::new(Kind::UndecidedAllowed, limit.to_string()))
}

/// The properties that the chosen search cannot decide, and of which the check says nothing. No failure names them.
fn undecidable(checked: &CheckResult, outcome: &CheckOutcome) -> Option<Caveat> {
    let names = Vec::from_iter(checked.undecidable().into_iter().map(|ix| outcome.properties[ix].name.as_str()));
    if names.is_empty() || checked.check.undecided_allowed || checked.check.scenario.is_some() {
        return None;
    }

    Some(Caveat::new(Kind::Undecidable, format!("{}; use --search full without reductions", names.join(", "))))
}

/// A caveat for each fault that the check allows, and that never happened or was not seen to happen.
fn missing_faults(checked: &CheckResult) -> Vec<Caveat> {
    let mut caveats = Vec::new();
    for fault in checked.unused_steps() {
        caveats.push(Caveat::new(Kind::UnusedFault, fault.word()));
    }
    for fault in checked.unseen_steps() {
        caveats.push(Caveat::new(Kind::UnseenFault, format!("{}; --search full shows whether it does", fault.word())));
    }
    caveats
}

/// A note for the model's own bounds, and for each notable setting of the check.
///
/// If a property holds, the note says which settings the model has chosen, because the spec does not show them. A
/// counterexample is real whatever the bounds are.
fn setting_notes(checked: &CheckResult, outcome: &CheckOutcome) -> Vec<Caveat> {
    let mut settings = notable_settings(&checked.check);
    if let Some(own_bounds) = outcome.setting.clone() {
        let is_inherited = checked.check.inherited.has_own_bounds();
        settings.insert(0, NotableSetting { sentence: own_bounds, is_inherited });
    }
    let does_any_hold = (0..outcome.properties.len()).any(|ix| outcome.verdict(ix) == Verdict::Holds);

    let mut notes = Vec::new();
    for NotableSetting { sentence, is_inherited } in settings {
        let start = if is_inherited && does_any_hold { "the model sets: " } else { "" };
        notes.push(Caveat::new(Kind::Setting, format!("{start}{sentence}")));
    }
    notes
}

/// The time, the bound on early timeouts, the reductions and the assumptions of a check, as far as it has them.
pub(super) fn notable_settings(check: &CheckRequest) -> Vec<NotableSetting> {
    let environment = &check.instance.environment;
    let mut settings = Vec::new();

    if environment.timing().is_some() {
        settings.push(NotableSetting { sentence: trace::time(environment), is_inherited: check.inherited.has_time() });
    } else if let Some(bound @ 1..) = environment.timeouts.total.bound() {
        // The bound may be a default of the model, which the name of the check does not show.
        let sentence = format!("at most {}", counted(bound.into(), "early timeout"));
        settings.push(NotableSetting { sentence, is_inherited: check.inherited.has_timeouts() });
    }

    if check.reductions.symmetry {
        settings.push(NotableSetting { sentence: SYMMETRY.to_owned(), is_inherited: false });
    }
    if check.reductions.stale_messages {
        settings.push(NotableSetting { sentence: STALE_MESSAGES.to_owned(), is_inherited: false });
    }

    let assumptions = environment.reported_assumptions();
    if !assumptions.is_empty() {
        settings.push(NotableSetting { sentence: format!("assuming {}", assumptions.join(", ")), is_inherited: false });
    }
    settings
}

/// The note on the fairness with which a tested property holds.
fn fairness_note(checked: &CheckResult, outcome: &CheckOutcome, property_ix: usize) -> Option<Caveat> {
    let fairness = checked.fairness(property_ix)?;
    if outcome.caveats.iter().any(|caveat| caveat.kind == Kind::DeclaredFairness) {
        return capped_classes(checked.check.fairness);
    }
    if outcome.verdict(property_ix) != Verdict::Holds || checked.not_tested(property_ix).is_some() {
        return None;
    }

    if checked.check.instance.environment.has_nodes() {
        strong_fairness(outcome, property_ix, fairness)
    } else {
        fairness_of_each_action(fairness.choices)
    }
}

/// A design with classes names their levels itself. This is the note on what the check's own fairness does to them.
fn capped_classes(given: FairnessOverride) -> Option<Caveat> {
    let (_, level) = given.levels().find(|(class, _)| *class == FairClass::Choices)?;
    let text = match level {
        system::Level::Strong => {
            "no class has more than `.fair` gives it, so `--fairness strong` has no effect".to_owned()
        }
        _ => format!("no class has more than `{}` in this check, or more than `.fair` gives it", level.word()),
    };
    Some(Caveat::new(Kind::DeclaredFairness, text))
}

/// The note that a design has one level for all actions.
fn fairness_of_each_action(level: system::Level) -> Option<Caveat> {
    let text = match level {
        system::Level::Nothing => return None,
        system::Level::Progress => "no run stops while an action is enabled".to_owned(),
        system::Level::Weak | system::Level::Strong => format!("{} fairness of each action", level.word()),
    };
    Some(Caveat::new(Kind::DeclaredFairness, text))
}

/// The note that some steps of a cluster have strong fairness. Less fairness than the default needs no note, because the
/// verdict then covers more runs.
fn strong_fairness(outcome: &CheckOutcome, property_ix: usize, fairness: Fairness) -> Option<Caveat> {
    let strong = FairClass::ALL.into_iter().filter(|class| fairness.of(*class) == system::Level::Strong);
    let classes = Vec::from_iter(strong.map(FairClass::word));
    if classes.is_empty() {
        return None;
    }

    let property = outcome.properties[property_ix].name.clone();
    Some(Caveat::about(Kind::Fairness, Subject::Property(property)).with_text(classes.join(", ")))
}
