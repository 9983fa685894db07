//! Does a violation in a neighbour of a check count against the edit?
//!
//! Suppose that a variant of two-phase commit violates `all-decide` with one lost save. The original violates
//! `agreement` there, so it promises nothing in that instance, and the violation does not count. Another variant
//! violates `agreement` with `witnesses = 1`. The original has no such parameter, so the violation counts against the
//! new feature.
//!
//! | the base | the violation |
//! |---|---|
//! | violates any safety property, or the same property | does not count |
//! | holds | counts |
//! | is undecided, also after a [replay](super::replay) of the run | counts |
//! | lacks the property | counts, unless it is one of liveness and the base fails there too |
//! | cannot run the instance | counts, unless the neighbour fails without the new values too |
//!
//! In the last two rows no verdict of the base says what is intended. So a spec may declare the violation by expecting
//! it. A violation on a network that no check has never counts.

use std::fmt::Write;

use quorate_core::cluster::{Entry, Instance};
use quorate_core::engine::{Method, Paths};
use quorate_core::model::{FAULTS, NetworkKind};
use toml_edit::{InlineTable, Value};

use super::case::{Base, Case, Shown, Subject, blame_feature, guarded};
use super::changed::{Changed, Flip};
use super::divergence::Divergence;
use super::error::VersionError;
use super::locate::Places;
use super::version::{Answer, Answers, Question, broken_safety, is_safety};
use crate::project::{ModelOptions, Workspace, models};
use crate::run::growth::neighbours::{Change, value};
use crate::run::result::{CheckOutcome, CheckResult, Rank};
use crate::run::runner::Runner;
use crate::run::trial::Purpose;
use crate::spec::{CheckRequest, Resolved, Size};

/// A neighbour with a violation that counts against the edit.
#[derive(Clone, Debug)]
pub(crate) struct Regression {
    /// The check that it is a neighbour of, and the verdicts that differ.
    pub(crate) changed: Changed,
    /// How it differs from that check.
    pub(crate) difference: String,
    pub(crate) baseline: Baseline,
    pub(crate) checked: CheckResult,
    pub(crate) shown: Shown,
    /// A check for the spec, which fails until the edit is repaired.
    pub(crate) spec: String,
}

/// What the base says about the violated property of a regression.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Baseline {
    Holds,
    /// It is undecided, and a replay of the run has shown no violation.
    Undecided,
    LacksProperty,
    /// It lacks a parameter, a value or a role of the instance.
    LacksInstance,
}

impl Baseline {
    /// Whether the violation belongs to something that only the new version has.
    pub(crate) fn is_new_feature(self) -> bool {
        matches!(self, Self::LacksProperty | Self::LacksInstance)
    }
}

/// Why a violation does not count against the edit.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Excuse {
    /// The base violates this safety property in the same instance.
    BaseUnsafe(String),
    /// The base violates this other kind of property in the same instance.
    BaseFails(String),
    /// The check of the neighbour has a deviation, or violates a safety property.
    CheckUnsafe,
    /// The check with this name expects a violation there.
    Declared(String),
    /// No check has that network. It was searched because a proof there would have covered the others.
    OtherNetwork,
}

impl Excuse {
    /// Whether no other violation in the same instance would count either.
    pub(super) fn covers_instance(&self) -> bool {
        matches!(self, Self::BaseUnsafe(_) | Self::CheckUnsafe)
    }
}

pub(super) enum Judgement {
    Counts(Box<Regression>, Places),
    Excused(Excuse),
}

/// A neighbour in which the new version violates a property.
pub(super) struct Suspect<'a> {
    /// The index and the result of the check that it is a neighbour of.
    pub(super) check_ix: usize,
    pub(super) origin: &'a CheckResult,
    /// The steps from that check, and their sum in words.
    pub(super) changes: &'a [Change],
    pub(super) difference: &'a str,
    /// The neighbour without the steps that the base cannot take.
    pub(super) without_new_values: Resolved,
    /// The neighbour as a check of all properties, without expectations.
    pub(super) request: CheckRequest,
    /// The search that has found the violation, and its outcome.
    pub(super) checked: &'a CheckResult,
    pub(super) outcome: &'a CheckOutcome,
    /// The properties that were searched. They hold in `origin`.
    pub(super) holding: &'a [String],
    /// The new version, with all its properties.
    pub(super) entry: &'a dyn Entry,
    pub(super) base: &'a Base,
    /// All checks of the specs.
    pub(super) declared: &'a [CheckRequest],
    pub(super) runner: Runner<'a>,
    pub(super) workspace: Workspace<'a>,
    /// Whether the growth has chosen its network, so that one proof would cover the others.
    pub(super) is_relaxed: bool,
}

impl Suspect<'_> {
    pub(super) fn judge(&self) -> Judgement {
        if self.is_relaxed && !self.has_known_network() {
            return Judgement::Excused(Excuse::OtherNetwork);
        }

        // The check for the spec needs the base's verdicts of all properties, unless the spec selects some anyway.
        let mut check = self.request.clone();
        if !self.origin.check.skipped.is_empty() {
            check.selected = self.flips(None).into_iter().map(|flip| flip.property).collect();
            check.method = self.method_for_safety();
        }

        let new = Answers { has_stopped: true, ..Answers::of(&self.checked.check, self.outcome) };
        let counted = match self.ask_base(&check, &new) {
            Ok(old) => self.compare(&check, old),
            Err(_) if self.runner.interrupt().is_set() => {
                self.compare(&check, Answers::unsearched(&check, self.outcome.properties.clone()))
            }
            Err(reason) => self.of_new_instance(&check, reason.to_string()),
        };
        counted.map_or_else(Judgement::Excused, |(regression, places)| Judgement::Counts(Box::new(regression), places))
    }

    /// Whether a check requires something of the protocol on the network of the neighbour.
    fn has_known_network(&self) -> bool {
        let own = &self.request.instance;
        let plain = self.declared.iter().filter(|check| {
            check.instance.deviations.is_empty() && !check.expect.keys().any(|name| check.expects_violation(name))
        });
        let mut instances = plain.chain([&self.origin.check]).map(|check| &check.instance);
        instances.any(|it| it.protocol == own.protocol && it.environment.network == own.environment.network)
    }

    /// The reduced search, if it has found the violation on a duplicating network. There it is exact, and much the fastest.
    fn method_for_safety(&self) -> Option<Method> {
        let is_duplicating = self.request.instance.environment.network == NetworkKind::Duplicating;
        self.checked.check.method.filter(|method| *method == Method::Reduced && is_duplicating)
    }

    fn ask_base(&self, check: &CheckRequest, new: &Answers) -> Result<Answers, VersionError> {
        let Self { entry, runner, .. } = *self;
        let work = Purpose::Base.work(entry);
        let traces = &self.outcome.traces;
        let question = Question { check, entry, new, traces, runner, work, pool: None, paths: Paths::None };

        // The time of the run limits the search of the base, but not its replay.
        guarded(entry, runner.total_time(None), || self.base.version.answers(question))
    }

    /// The violated properties, each with the verdict of the base if that has run.
    fn flips(&self, old: Option<&Answers>) -> Vec<Flip> {
        let mut flips = Vec::new();
        for ix in self.outcome.violated() {
            let property = self.outcome.properties[ix].name.clone();
            let before = old.and_then(|old| old.verdict(&property));
            flips.push(Flip { property, before, after: Some(Answer::Violated), steps: self.outcome.steps(ix) });
        }
        flips
    }

    /// Judges the violations by the answers that the base gives for `check`.
    fn compare(&self, check: &CheckRequest, old: Answers) -> Result<(Regression, Places), Excuse> {
        if let Some(property) = &old.broken_safety {
            return Err(Excuse::BaseUnsafe(property.clone()));
        }

        // The firmest evidence against the edit decides.
        let mut flips = self.flips(Some(&old));
        let befores = [
            (Some(Answer::Holds), Baseline::Holds),
            (None, Baseline::LacksProperty),
            (Some(Answer::Undecided), Baseline::Undecided),
        ];
        let Some((before, baseline)) = befores.into_iter().find(|(it, _)| flips.iter().any(|flip| flip.before == *it))
        else {
            return Err(Excuse::BaseFails(flips.swap_remove(0).property));
        };
        flips.retain(|flip| flip.before == before);

        if baseline == Baseline::LacksProperty {
            self.unless_declared(&flips)?;
        }
        if !check.selected.is_empty() || baseline == Baseline::LacksProperty {
            self.unless_base_fails_otherwise(baseline, &flips)?;
        }

        let spec = self.spec(check, Some(&old));
        let Self { check_ix, entry, checked, outcome, base, runner, .. } = *self;
        let subject = Subject { ix: check_ix, check, entry, checked, outcome, base, runner };
        let case = Case::new(subject, self.changed(flips), old);
        let (shown, places) = case.blame(&[]).unwrap_or_else(|| self.without_run(&case.changed.flips[0]));
        Ok((self.regression(case.changed, baseline, shown, spec), places))
    }

    /// Asks the base about the properties that the first question may have left out.
    ///
    /// Any safety property excuses the instance. A new liveness property may restate an old one under another name, so
    /// it is also excused by any other violation.
    fn unless_base_fails_otherwise(&self, baseline: Baseline, flips: &[Flip]) -> Result<(), Excuse> {
        let is_new_liveness =
            baseline == Baseline::LacksProperty && !flips.iter().any(|it| self.is_safety(&it.property));
        let mut cards = self.entry.properties();
        cards.retain(|card| card.kind.is_witness() || !is_new_liveness && !is_safety(card.kind));
        let check = CheckRequest {
            skipped: cards.into_iter().map(|card| card.name).collect(),
            method: self.method_for_safety(),
            ..self.request.clone()
        };

        let new = Answers { has_stopped: false, ..Answers::of(&self.checked.check, self.outcome) };
        let Ok(old) = self.ask_base(&check, &new) else { return Ok(()) };
        if let Some(property) = old.broken_safety {
            return Err(Excuse::BaseUnsafe(property));
        }
        match old.verdicts.into_iter().find(|(_, answer)| *answer == Answer::Violated) {
            Some((property, _)) if is_new_liveness => Err(Excuse::BaseFails(property)),
            _ => Ok(()),
        }
    }

    /// Judges the violations in an instance that the base cannot run, for this `reason`.
    ///
    /// The nearest instance that it can run is the check of the neighbour, so that stands in for the base's verdict.
    fn of_new_instance(&self, check: &CheckRequest, reason: String) -> Result<(Regression, Places), Excuse> {
        let has_deviation = !self.origin.check.instance.deviations.is_empty();
        if has_deviation || self.origin.outcome().and_then(broken_safety).is_some() {
            return Err(Excuse::CheckUnsafe);
        }
        let flips = self.flips(None);
        self.unless_declared(&flips)?;
        self.unless_other_steps_suffice(&flips)?;

        let traces = self.outcome.violated().filter_map(|ix| Some((ix, self.outcome.traces[ix].as_ref()?)));
        let (shown, places) = match traces.min_by_key(|(_, trace)| Rank::of(self.checked, trace)) {
            Some(worst) => blame_feature(worst, self.entry, &self.base.edits, reason),
            None => self.without_run(&flips[0]),
        };
        Ok((self.regression(self.changed(flips), Baseline::LacksInstance, shown, self.spec(check, None)), places))
    }

    /// What is shown of a violation whose run was too large to record.
    fn without_run(&self, Flip { property, .. }: &Flip) -> (Shown, Places) {
        let property_ix = self.outcome.properties.iter().position(|card| card.name == *property);
        let property_ix = property_ix.expect("the flips are those of the outcome");
        let divergence = Divergence::Unknown("it was not recorded".to_owned());
        (Shown::Violation { property_ix, divergence, undone: None }, self.base.edits.unblamed(Some(property)))
    }

    /// Fails if the neighbour has a new value and another step, such as a crash, that the base does not survive either.
    fn unless_other_steps_suffice(&self, flips: &[Flip]) -> Result<(), Excuse> {
        if [&self.origin.check.instance, &self.request.instance].contains(&&self.without_new_values) {
            return Ok(());
        }

        let check = CheckRequest { instance: self.without_new_values.clone(), ..self.request.clone() };
        let new = Answers { has_stopped: true, ..Answers::of(&self.checked.check, self.outcome) };
        let Ok(old) = self.ask_base(&check, &new) else { return Ok(()) };
        if let Some(property) = old.broken_safety {
            return Err(Excuse::BaseUnsafe(property));
        }

        let has_all = flips.iter().all(|flip| old.verdict(&flip.property) == Some(Answer::Violated));
        if has_all { Err(Excuse::BaseFails(flips[0].property.clone())) } else { Ok(()) }
    }

    /// Fails if a check expects these violations, or that of any safety property, in an instance that stands for this
    /// one.
    fn unless_declared(&self, flips: &[Flip]) -> Result<(), Excuse> {
        for check in self.declared.iter().filter(|check| self.is_covered_by(&check.instance)) {
            let is_unsafe = check.expect.keys().any(|name| check.expects_violation(name) && self.is_safety(name));
            if is_unsafe || flips.iter().any(|flip| check.expects_violation(&flip.property)) {
                return Err(Excuse::Declared(check.name.clone()));
            }
        }
        Ok(())
    }

    /// Whether a violation in `declared` stands for this one: it has a change that makes the neighbour, and sets
    /// nothing that the neighbour lacks. So one check with `quorum = 1` also declares `quorum = 1` with a crash.
    fn is_covered_by(&self, declared: &Instance) -> bool {
        let own = &self.request.instance;
        if declared.protocol != own.protocol || !declared.deviations.iter().all(|name| own.deviations.contains(name)) {
            return false;
        }

        let sets_nothing_else = self.entry.parameters().iter().all(|parameter| {
            [value(own, parameter), parameter.domain.default_value()].contains(&value(declared, parameter))
        });
        let has_same_faults = declared.environment == own.environment;
        let has_no_faults = declared.environment.network == own.environment.network
            && FAULTS.iter().all(|fault| !fault.total(&declared.environment).allows_any());
        let has_change = self.changes.iter().any(|change| match change {
            Change::Parameter { parameter, to, .. } => value(declared, parameter) == *to,
            Change::Fault { .. } | Change::AnyCrash(_) | Change::Network(_) => has_same_faults,
        });
        has_change && sets_nothing_else && (has_same_faults || has_no_faults)
    }

    fn is_safety(&self, property: &str) -> bool {
        // The built-in property and a tested assumption have no card there, and are invariants.
        self.entry.properties().iter().all(|card| card.name != property || is_safety(card.kind))
    }

    fn changed(&self, flips: Vec<Flip>) -> Changed {
        Changed { check_ix: self.check_ix, flips, counts: None, is_explained: false }
    }

    fn regression(&self, changed: Changed, baseline: Baseline, shown: Shown, spec: String) -> Regression {
        let difference = self.difference.to_owned();
        Regression { changed, difference, baseline, checked: self.checked.clone(), shown, spec }
    }

    /// The text of a check that a repaired version passes. It expects the failures of the base, if that has run.
    /// Otherwise it selects the violated properties, since nothing is known about the others.
    fn spec(&self, check: &CheckRequest, old: Option<&Answers>) -> String {
        let Some(old) = old else {
            let selected = self.flips(None).into_iter().map(|flip| flip.property).collect();
            return self.text_of(&CheckRequest { selected, ..check.clone() });
        };

        // A check that expects a violation ignores the properties that it does not name.
        let has_violation = old.verdicts.iter().any(|(_, answer)| *answer == Answer::Violated);
        let mut expect = InlineTable::new();
        for name in self.entry.properties().into_iter().map(|card| card.name) {
            let expected = match old.verdict(&name) {
                Some(failure @ (Answer::Violated | Answer::Unreachable)) => failure,
                _ if has_violation && self.holding.contains(&name) && check.includes(&name) => Answer::Holds,
                _ => continue,
            };
            expect.insert(name, Value::from(expected.word()));
        }
        let text = self.text_of(check);
        if expect.is_empty() { text } else { format!("{text}expect = {expect}\n") }
    }

    fn text_of(&self, check: &CheckRequest) -> String {
        check_text(check, self.entry, self.workspace, &self.origin.check)
    }
}

/// A check without its expectations, as it is written in the spec that has the check `beside`.
pub(super) fn check_text(
    check: &CheckRequest,
    entry: &dyn Entry,
    workspace: Workspace<'_>,
    beside: &CheckRequest,
) -> String {
    let mut text = format!("[[check]]\nname = {}\n", Value::from(&check.name));
    let file = beside.place.as_ref().map(|(file, _)| file.as_ref());
    if let Some(protocol) = models::protocol_key(workspace, file, entry) {
        let _ = writeln!(text, "protocol = {}", Value::from(protocol));
    }
    if check.size != Size::Small {
        let _ = writeln!(text, "size = {}", Value::from(check.size.word()));
    }
    text += &ModelOptions::of(check, entry).keys().unwrap_or_default();
    if let Some(method) = check.method {
        let _ = writeln!(text, "search = {}", Value::from(method.word()));
    }
    if !check.selected.is_empty() {
        let _ = writeln!(text, "properties = {}", Value::from_iter(&check.selected));
    }
    text
}
