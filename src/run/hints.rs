//! Applies the [hints](crate::model::Hints) of a protocol to a check.

use super::checked::{CheckConclusion, CheckResult, is_proved};
use super::judge::Failure;
use crate::cluster::Entry;
use crate::engine::Verdict;
use crate::model::{Caution, Environment, Hints};
use crate::program;
use crate::project::ModelOptions;
use crate::spec::CheckRequest;
use crate::system::caveats::{Caveat, Kind, Subject};
use crate::system::{FairClass, Level, Oversight, PropertyCard, ShowsIn};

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
    let deviations = String::from_iter(check.instance.deviations.iter().flat_map(|it| [" --deviation ", it]));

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

/// For each kind of fault that ends: that premise, and the environment in which the fault lasts.
fn lasting_faults(environment: &Environment, hints: &Hints) -> Vec<(&'static str, Environment)> {
    let Environment { crashes, partitions, pauses, .. } = environment;
    let mut all = Vec::new();
    if crashes.total.allows_any() && crashes.restart && hints.has_recovery() {
        let mut lasting = environment.clone();
        lasting.crashes.restart = false;
        all.push(("every crashed node restarts", lasting));
    }
    if partitions.total.allows_any() && partitions.heal {
        let mut lasting = environment.clone().with_fault_options(|options| options.longest_partition = None);
        lasting.partitions.heal = false;
        all.push(("every partition heals", lasting));
    }
    if pauses.total.allows_any() && pauses.resume {
        let mut lasting = environment.clone();
        lasting.pauses.resume = false;
        lasting.pauses.longest = None;
        all.push(("every pause ends", lasting));
    }
    all
}

impl CheckResult {
    /// Notes what the deadlock and liveness properties that hold rest on, each with the command that does without it.
    pub(crate) fn name_premises_of_progress(&mut self, entry: &dyn Entry) {
        let check = &self.check;
        let Some(outcome) = self.outcome().filter(|_| check.programs.is_none()) else { return };
        let holds = |ix: &usize| outcome.verdict(*ix) == Verdict::Holds && self.not_tested(*ix).is_none();
        let holding = (0..outcome.properties.len()).filter(holds).map(|ix| &outcome.properties[ix]);
        let live =
            Vec::from_iter(holding.filter(|it| matches!(it.kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph)));
        let hints = entry.internals().advice.hints(&check.instance);
        let mut premises = Vec::new();
        // Without fairness for the ends of faults, a property already covers the runs in which they last.
        let counts_on_ends = |card: &&PropertyCard| {
            !card.kind.assumes_fairness()
                || check.fairness.over(card.fairness).of(FairClass::Restarts) != Level::Nothing
        };
        if live.iter().any(counts_on_ends) {
            for (premise, environment) in lasting_faults(&check.instance.environment, &hints) {
                let mut lasting = check.clone();
                lasting.instance.environment = environment;
                let command = ModelOptions::of(&lasting, entry).command(program::target(entry), &check.selected);
                premises.push(Caveat::new(Kind::Progress, premise).with_command(command));
            }
        }
        for own in hints.progress_premises().iter().filter(|own| live.iter().any(|card| card.name == own.property)) {
            let caveat = Caveat::new(Kind::Progress, own.premise).with_command(own.command);
            if !premises.contains(&caveat) {
                premises.push(caveat);
            }
        }
        for card in &live {
            let caveat = Caveat::about(Kind::Conditional, Subject::Property(card.name.clone()));
            premises.extend(hints.condition_of(&card.name).map(|condition| caveat.with_text(condition)));
        }
        if let CheckConclusion::Searched(outcome) = &mut self.conclusion {
            outcome.caveats.extend(premises);
        }
    }

    /// Notes the properties that are off, what a proof assumes, and why the defaults are violated. A witness that is off
    /// is missed only if a spec expects it, or if it is among the `named` properties.
    pub(crate) fn apply_hints(&mut self, entry: &dyn Entry, named: &[String]) {
        let Self { check, conclusion: CheckConclusion::Searched(outcome) } = self else { return };
        let hints = entry.internals().advice.hints(&check.instance);
        if hints.has_outside_receivers() {
            outcome.caveats.retain(|it| !matches!(it.subject, Subject::Oversight(Oversight::UnknownReceiver { .. })));
        }
        for property_ix in 0..outcome.properties.len() {
            let property = outcome.properties[property_ix].name.clone();
            let is_claim = !outcome.properties[property_ix].kind.is_witness();
            let is_borrowed = check.has_borrowed_instance && is_claim && named.contains(&property);
            let Some(options) = hints.options_for(&property).or(is_borrowed.then_some(OWN_INSTANCE)) else { continue };
            // A spec that names a witness which is off expects it to be unreachable, or fails.
            let is_named = named.contains(&property) || is_claim && check.named_in_expect.contains(&property);
            match outcome.verdict(property_ix) {
                Verdict::Holds => outcome.caveats.retain(|caveat| caveat.subject.property() != Some(&property)),
                Verdict::Unreachable if check.place.is_none() => {
                    let missing = Failure::WitnessMissing { property_ix };
                    outcome.failures.retain(|failure| *failure != missing || named.contains(&property));
                }
                _ => continue,
            }
            let subject = Subject::Off { property, options: options.to_owned(), is_named, is_ruled_out: false };
            outcome.caveats.push(Caveat::about(Kind::NotTested, subject));
        }
        if is_proved(&outcome.properties, &outcome.decisions) {
            // Without its deviations, the command would answer another question.
            let deviations = String::from_iter(check.instance.deviations.iter().flat_map(|it| [" --deviation ", it]));
            for idealisation in hints.idealisations() {
                let command = command(entry, idealisation.options) + &deviations;
                outcome.caveats.push(Caveat::new(Kind::Idealised, idealisation.premise).with_command(command));
            }
        }
        let is_violated = (0..outcome.properties.len()).any(|ix| outcome.verdict(ix) == Verdict::Violated);
        // The reason is about the first violation, which need not be that of a named property.
        if is_violated
            && named.is_empty()
            && let Some(Caution::Violated { reason, remedy }) = caution(check, entry)
        {
            let remedy = remedy.map(|options| command(entry, options));
            outcome.caveats.push(Caveat::about(Kind::Intended, Subject::Defaults { remedy }).with_text(reason));
        }
    }

    /// The condition of a property that holds, if the allowed faults can make it false.
    pub(crate) fn condition_of(&self, property_ix: usize) -> Option<&str> {
        let name = &self.outcome()?.properties[property_ix].name;
        let mut conditions = self.caveats().iter().filter(|caveat| caveat.kind == Kind::Conditional);
        conditions.find(|caveat| caveat.subject.property() == Some(name)).map(|caveat| caveat.text.as_str())
    }

    /// The options that test a property, if it is off.
    pub(crate) fn options_for(&self, property_ix: usize) -> Option<&str> {
        let name = &self.outcome()?.properties[property_ix].name;
        self.caveats().iter().find_map(|caveat| match &caveat.subject {
            Subject::Off { property, options, .. } if property == name => Some(options.as_str()),
            _ => None,
        })
    }
}
