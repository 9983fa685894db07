//! Applies the [hints](crate::model::Hints) of a protocol to a check.

use quorate_core::cluster::{Entry, RELIABLE_LINKS};
use quorate_core::engine::Verdict;
use quorate_core::model::{Caution, Environment, Hints};
use quorate_core::system::caveats::{Caveat, Kind, Subject};
use quorate_core::system::{FairClass, Level, Oversight, PropertyCard, ShowsIn};

use crate::program::{self, CodeOrigin};
use crate::project::{CrashRoles, ModelOptions};
use crate::run::result::{CheckConclusion, CheckOutcome, CheckResult, Failure, is_proved};
use crate::spec::CheckRequest;

/// What tests a property that holds in an instance that quorate has chosen for another property.
const OWN_INSTANCE: &str = "a check with parameters of your choice";

/// The tag of the checks in a fork that stay small in timed mode.
const FITS_TIMED: &str = "fits-timed";

/// What to say before a check without options that takes long.
pub(crate) fn note_on_size(check: &CheckRequest, entry: &dyn Entry) -> Option<String> {
    let Caution::Large { remedy } = caution(check, entry)? else { return None };
    Some(format!("the default instance is very large; this check is quick: {}", command(entry, remedy)))
}

/// What to say before the checks of a fork that has become timed, as Raft does with leases. Without a limit, they may
/// never reach their report.
pub(crate) fn note_on_time(checks: &[CheckRequest]) -> Option<String> {
    let timed = checks.iter().filter(|check| check.instance.environment.timing().is_some());
    let (fitting, others): (Vec<_>, Vec<_>) = timed.partition(|check| check.tags.iter().any(|tag| tag == FITS_TIMED));
    (!fitting.is_empty() && !others.is_empty()).then(|| {
        format!("some of these checks may be too large for timed mode: run the others with `--tag {FITS_TIMED}`")
    })
}

/// Each selected property that is off, with a command that tests it.
pub(crate) fn commands_for_untested<'c>(check: &'c CheckRequest, entry: &dyn Entry) -> Vec<(&'c str, String)> {
    let deviations = deviation_options(check);

    let mut commands = Vec::new();
    for property in &check.selected {
        if let Some(options) = entry.internals().advice.hints(&check.instance).options_for(property) {
            commands
                .push((property.as_str(), format!("{}{deviations} --property {property}", command(entry, options))));
        }
    }
    commands
}

fn caution(check: &CheckRequest, entry: &dyn Entry) -> Option<Caution> {
    let is_default = check.telling_name().is_empty() && check.scenario.is_none();
    is_default.then(|| entry.internals().advice.hints(&check.instance).caution())?
}

fn command(entry: &dyn Entry, options: &str) -> String {
    format!("{} check {} {options}", program::name(), program::target(entry))
}

/// The deviations of a check as options, each after a space.
fn deviation_options(check: &CheckRequest) -> String {
    String::from_iter(check.instance.deviations.iter().flat_map(|name| [" --deviation ", name]))
}

/// A premise about a kind of fault that ends, and the change with which that fault lasts.
type LastingFault = (&'static str, fn(&mut Environment));

/// The faults of an environment that end.
fn ending_faults(environment: &Environment, hints: &Hints) -> Vec<LastingFault> {
    let Environment { crashes, partitions, pauses, .. } = environment;
    let mut all: Vec<LastingFault> = Vec::new();

    if crashes.total.allows_any() && crashes.restart && hints.has_recovery() {
        all.push(("every crashed node restarts", |lasting| lasting.crashes.restart = false));
    }
    if partitions.total.allows_any() && partitions.heal {
        all.push(("every partition heals", |lasting| {
            lasting.partitions.heal = false;
            lasting.partitions.longest = None;
        }));
    }
    if pauses.total.allows_any() && pauses.resume {
        all.push(("every pause ends", |lasting| {
            lasting.pauses.resume = false;
            lasting.pauses.longest = None;
        }));
    }
    all
}

/// For each kind of fault on whose end a proof of progress rests: that premise, and the check in which the fault lasts.
fn with_lasting_faults(checked: &CheckResult, entry: &dyn Entry) -> Vec<(String, CheckRequest)> {
    let check = &checked.check;
    if check.programs.is_some() || !proved_progress(checked).iter().any(|card| counts_on_ends_of_faults(check, card)) {
        return Vec::new();
    }

    let hints = entry.internals().advice.hints(&check.instance);
    let mut all = Vec::new();
    for (premise, let_last) in ending_faults(&check.instance.environment, &hints) {
        all.push((premise.to_owned(), check.with_instance(check.instance.edit_environment(entry, let_last))));
    }
    all
}

/// If a command line has spared some roles: that premise, and the check in which all nodes may crash.
fn with_all_crashing(check: &CheckRequest, entry: &dyn Entry) -> Option<(String, CheckRequest)> {
    let roles = CrashRoles::of(check, entry).filter(|roles| check.place.is_none() && roles.are_spared_in(check))?;
    let instance = check.instance.edit_environment(entry, |environment| environment.crashes.of_roles.clear());
    Some((format!("no {} crashes", roles.spared.join(" or ")), check.with_instance(instance)))
}

/// If a proof of progress rests on the reliable links of its protocol: that premise, and the check without it.
#[cfg(feature = "commands")]
fn with_lossy_crashes(checked: &CheckResult, entry: &dyn Entry) -> Option<(String, CheckRequest)> {
    use quorate_core::model::{InFlightAtCrash, WithinSteps};

    checked.outcome()?.caveats.iter().find(|caveat| caveat.text == RELIABLE_LINKS)?;
    proved_progress(checked).first()?;

    let instance = checked.check.instance.edit_environment(entry, |Environment { crashes, .. }| {
        if crashes.in_flight == InFlightAtCrash::Unstated {
            crashes.in_flight = InFlightAtCrash::Either;
        }
        if crashes.within_steps == WithinSteps::Unstated {
            crashes.within_steps = WithinSteps::Messages;
        }
    });
    Some((RELIABLE_LINKS.to_owned(), checked.check.with_instance(instance)))
}

/// Each premise about the faults of a check, with the check that does without it.
#[cfg(feature = "commands")]
pub(crate) fn lifted_checks(checked: &CheckResult, entry: &dyn Entry) -> Vec<(String, CheckRequest)> {
    let of_model = with_lossy_crashes(checked, entry).into_iter().chain(with_all_crashing(&checked.check, entry));
    of_model.chain(with_lasting_faults(checked, entry)).collect()
}

fn command_of(check: &CheckRequest, entry: &dyn Entry) -> String {
    ModelOptions::of(check, entry).command(program::target(entry), &check.selected)
}

/// Notes what the deadlock and liveness properties that hold rest on, each with the command that does without it.
pub(in crate::run) fn name_premises_of_progress(checked: &mut CheckResult, entry: &dyn Entry) {
    let check = &checked.check;
    let live = proved_progress(checked);
    if live.is_empty() || check.programs.is_some() {
        return;
    }
    let hints = entry.internals().advice.hints(&check.instance);

    let mut premises = Vec::new();
    for (premise, lasting) in with_lasting_faults(checked, entry) {
        premises.push(Caveat::new(Kind::Progress, premise).with_command(command_of(&lasting, entry)));
    }

    for own in hints.progress_premises().iter().filter(|own| live.iter().any(|card| card.name == own.property)) {
        // A model that cannot do without the premise has no command.
        let bare = Caveat::new(Kind::Progress, own.premise);
        let caveat = if own.command.is_empty() { bare } else { bare.with_command(own.command) };
        if !premises.contains(&caveat) {
            premises.push(caveat);
        }
    }

    premises.extend(live.iter().filter_map(|card| condition(&hints, &card.name)));

    if let CheckConclusion::Searched(outcome) = &mut checked.conclusion {
        outcome.caveats.extend(premises);
    }
}

/// What a proof of one property assumes about the faults of a check: that they end, and leave its condition true. Empty
/// for safety.
#[cfg(feature = "explorer")]
pub(crate) fn premises_about_faults(check: &CheckRequest, entry: &dyn Entry, property: &str) -> Vec<Caveat> {
    let mut cards = entry.properties().into_iter();
    let Some(card) = cards.find(|card| card.name == property && is_progress(card)) else { return Vec::new() };
    let hints = entry.internals().advice.hints(&check.instance);

    let mut premises = Vec::new();
    if check.programs.is_none() && counts_on_ends_of_faults(check, &card) {
        let ending = ending_faults(&check.instance.environment, &hints);
        premises.extend(ending.into_iter().map(|(premise, _)| Caveat::new(Kind::Progress, premise)));
    }
    premises.extend(condition(&hints, property));
    premises
}

/// The note that a property holds only under a condition, which the faults of the check can make false.
fn condition(hints: &Hints, property: &str) -> Option<Caveat> {
    let caveat = Caveat::about(Kind::Conditional, Subject::Property(property.to_owned()));
    hints.condition_of(property).map(|condition| caveat.with_text(condition))
}

fn is_progress(card: &PropertyCard) -> bool {
    matches!(card.kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph)
}

/// The deadlock and liveness properties that hold, and are tested.
fn proved_progress(checked: &CheckResult) -> Vec<&PropertyCard> {
    let Some(outcome) = checked.outcome() else { return Vec::new() };

    let mut cards = Vec::new();
    for (ix, card) in outcome.properties.iter().enumerate() {
        if is_progress(card) && outcome.verdict(ix) == Verdict::Holds && checked.not_tested(ix).is_none() {
            cards.push(card);
        }
    }
    cards
}

/// Without fairness for the ends of faults, a property already covers the runs in which they last.
fn counts_on_ends_of_faults(check: &CheckRequest, card: &PropertyCard) -> bool {
    !card.kind.assumes_fairness() || check.fairness.over(card.fairness).of(FairClass::Restarts) != Level::Nothing
}

/// Notes the properties that are off, what a proof assumes, and why the defaults are violated. `named` are the properties
/// that the user has selected.
pub(crate) fn apply_hints(checked: &mut CheckResult, entry: &dyn Entry, named: &[String]) {
    let CheckResult { check, conclusion: CheckConclusion::Searched(outcome) } = checked else { return };
    let hints = entry.internals().advice.hints(&check.instance);

    if hints.has_outside_receivers() {
        outcome.caveats.retain(|it| !matches!(it.subject, Subject::Oversight(Oversight::UnknownReceiver { .. })));
    }
    // In the library that is no mistake: a commander that is a traitor, for example, leaves its lies to the others.
    if program::origin(entry) == Some(CodeOrigin::Library) {
        outcome.caveats.retain(|it| !matches!(it.subject, Subject::Oversight(Oversight::IdleRole { .. })));
    }
    for property_ix in 0..outcome.properties.len() {
        note_if_off(check, outcome, property_ix, &hints, named);
    }

    if let Some((premise, unspared)) = with_all_crashing(check, entry) {
        // A result names the first premise that matters. A spared role can hide more than a lost message does.
        let place = outcome.caveats.iter().position(|it| it.text == RELIABLE_LINKS).unwrap_or(outcome.caveats.len());
        outcome.caveats.insert(place, Caveat::new(Kind::Assumes, premise).with_command(command_of(&unspared, entry)));
    }
    if check.place.is_none() && CrashRoles::of(check, entry).is_some_and(|roles| roles.are_all_spared()) {
        let text = "recovery from a crash. This protocol does not model crashes, so a violation may show only that";
        outcome.caveats.push(Caveat::new(Kind::NotExplored, text));
    }
    let has_proof = is_proved(&outcome.properties, &outcome.decisions);
    for idealisation in hints.idealisations() {
        if has_proof || hides_violation(idealisation.premise, check, outcome) {
            // Without its deviations, the command would answer another question.
            let command = command(entry, idealisation.options) + &deviation_options(check);
            outcome.caveats.push(Caveat::new(Kind::Idealised, idealisation.premise).with_command(command));
        }
    }

    // The reason is about the first violation, which need not be that of a named property.
    if outcome.violated().next().is_some()
        && named.is_empty()
        && let Some(Caution::Violated { reason, remedy }) = caution(check, entry)
    {
        let remedy = remedy.map(|options| command(entry, options));
        outcome.caveats.push(Caveat::about(Kind::Intended, Subject::Defaults { remedy }).with_text(reason));
    }
}

/// Whether a property holds that a fault of the check would violate without this premise. A report must say so even if
/// another property is violated.
fn hides_violation(premise: &str, check: &CheckRequest, outcome: &CheckOutcome) -> bool {
    let Some(known) = program::assumed_away(&check.instance.protocol, premise) else { return false };
    let property_ix = outcome.properties.iter().position(|card| card.name == known.property);
    known.hides_fault_of(&check.instance.environment)
        && property_ix.is_some_and(|ix| outcome.verdict(ix) == Verdict::Holds)
}

/// Notes that a property without a finding is *off*: the instance lacks an option that it needs. A witness that is off is
/// missed only if a spec expects it, or if it is among the `named` properties.
fn note_if_off(check: &CheckRequest, outcome: &mut CheckOutcome, property_ix: usize, hints: &Hints, named: &[String]) {
    let property = outcome.properties[property_ix].name.clone();
    let is_claim = !outcome.properties[property_ix].kind.is_witness();
    let is_selected = named.contains(&property);

    let is_borrowed = check.has_borrowed_instance && is_claim && is_selected;
    let Some(options) = hints.options_for(&property).or(is_borrowed.then_some(OWN_INSTANCE)) else { return };

    match outcome.verdict(property_ix) {
        Verdict::Holds => outcome.caveats.retain(|caveat| caveat.subject.property() != Some(&property)),
        Verdict::Unreachable if check.place.is_none() => {
            outcome.failures.retain(|failure| *failure != Failure::WitnessMissing { property_ix } || is_selected);
        }
        _ => return,
    }

    // A spec that names a witness which is off expects it to be unreachable, or fails.
    let is_named = is_selected || is_claim && check.named_in_expect.contains(&property);
    let subject = Subject::Off { property, options: options.to_owned(), is_named, is_ruled_out: false };
    outcome.caveats.push(Caveat::about(Kind::NotTested, subject));
}
