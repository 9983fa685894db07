//! Which parameters and faults reveal a deviation.
//!
//! Most deviations need more than the default instance, such as a crash or a third client. The project's specs and the
//! built-in ones record what is needed. A recipe is a check with a single deviation that expects its property to be
//! violated.

use std::path::PathBuf;

use quorate_core::cluster::Entry;
use quorate_core::model::{DeviationCard, Environment};
use quorate_core::sort::Arrange;

use super::error::Error;
use super::find;
use super::options::ModelOptions;
use super::workspace::Workspace;
use crate::program;
use crate::spec::{CheckRequest, Size, named};

/// The checks of one protocol, from which recipes are taken.
pub(crate) struct Recipes<'s> {
    workspace: Workspace<'s>,
    entry: &'s dyn Entry,
    checks: Vec<CheckRequest>,
}

impl<'s> Recipes<'s> {
    /// The checks of the project, then those inside the program. Incidents are not recipes.
    pub(crate) fn of(workspace: Workspace<'s>, entry: &'s dyn Entry) -> Result<Self, Error> {
        let protocol = entry.card().name;
        let workspace = workspace.around_model(entry);
        let own = find::all_specs(workspace)?;
        let mut files = if find::are_shipped(&own) { Vec::new() } else { own };
        // A variant may have removed a deviation or a property that this spec names.
        let is_valid = |file: &PathBuf| find::checks_in(workspace, std::slice::from_ref(file)).is_ok();
        files.extend(find::original_spec(workspace).filter(is_valid));
        files.extend(find::shipped_about(protocol));
        Self::in_files(workspace, entry, &files)
    }

    fn in_files(workspace: Workspace<'s>, entry: &'s dyn Entry, files: &[PathBuf]) -> Result<Self, Error> {
        let mut checks = find::checks_in(workspace, files)?;
        checks.retain(|check| check.instance.protocol == entry.card().name);
        Ok(Self { workspace, entry, checks })
    }

    /// Like [`of`](Self::of), but has only the built-in recipes if a spec is invalid. Checking that spec reports the error.
    pub(crate) fn as_far_as_readable(workspace: Workspace<'s>, entry: &'s dyn Entry) -> Self {
        Self::of(workspace, entry)
            .or_else(|_| Self::in_files(workspace, entry, &find::shipped_about(entry.card().name).collect::<Vec<_>>()))
            .unwrap_or_else(|_| Self { workspace, entry, checks: Vec::new() })
    }

    /// All checks. One of the project replaces a built-in one with the same name.
    pub(super) fn into_checks(self) -> Vec<CheckRequest> {
        let is_shipped = |check: &CheckRequest| check.place.iter().any(|(file, _)| find::are_shipped(&[file.into()]));
        let (mut shipped, own): (Vec<_>, Vec<_>) = self.checks.into_iter().partition(is_shipped);
        shipped.retain(|check| own.iter().all(|other| other.name != check.name));
        [own, shipped].concat()
    }

    /// The property that the run of a deviation should violate: one of the `wanted` ones, or the harm that follows
    /// from a broken inner invariant. If no check shows either, it is the one that the deviation declares.
    fn aim(&self, card: &DeviationCard, wanted: &[String]) -> Option<String> {
        let cards = self.entry.properties();
        let all = || cards.iter().map(|card| card.name.as_str());
        let is_shown = |property: &&str| !self.violating(card, Some(property)).is_empty();
        let asked = wanted.iter().filter_map(|name| named(name, all())).find(is_shown);
        let harm = || {
            let hints = self.entry.internals().advice.hints(&self.checks(card).first()?.instance);
            let is_small =
                |property: &str| self.violating(card, Some(property)).iter().any(|it| it.size == Size::Small);
            card.breaks.filter(|own| hints.is_secondary(own))?;
            all().find(|property| !hints.is_secondary(property) && is_small(property))
        };
        asked.or_else(harm).or(card.breaks).map(str::to_owned)
    }

    /// The checks that reveal a deviation, the smallest first; for one that breaks nothing, all checks of it.
    pub(crate) fn checks(&self, card: &DeviationCard) -> Vec<&CheckRequest> {
        self.violating(card, card.breaks)
    }

    fn violating(&self, card: &DeviationCard, property: Option<&str>) -> Vec<&CheckRequest> {
        // Options cannot express the scenario of a spec, and its instance is too large without it.
        let alone =
            self.checks.iter().filter(|check| check.instance.deviations == [card.name] && check.scenario.is_none());
        let reveals = |check: &&CheckRequest| property.is_none_or(|property| check.expects_violation(property));
        let mut checks: Vec<&CheckRequest> = alone.filter(reveals).collect();
        checks.arrange_by_key(|check| check.size);
        checks
    }

    /// The instances of small checks of the protocol as it is, without deviations and faults, in which no violation is
    /// expected; the smallest first.
    pub(crate) fn plain(&self) -> Vec<ModelOptions> {
        let is_calm = |environment: &Environment| {
            let calm = Environment {
                network: environment.network,
                no_op: environment.no_op,
                assume: environment.assume.clone(),
                time: environment.time.clone(),
                ..Environment::default()
            };
            *environment == calm
        };
        let is_plain = |check: &&CheckRequest| {
            let violated = check.expect.values().any(|expected| expected.word() == "violated");
            check.instance.deviations.is_empty()
                && is_calm(&check.instance.environment)
                && check.size == Size::Small
                && check.scenario.is_none()
                && !violated
        };
        let mut checks: Vec<&CheckRequest> = self.checks.iter().filter(is_plain).collect();
        checks.arrange_by_key(|check| check.lock.map_or(u64::MAX, |lock| lock.states));
        checks.into_iter().map(|check| ModelOptions::of(check, self.entry)).collect()
    }

    /// The options for the smallest known instance that reveals a deviation. `None` if options cannot express any.
    pub(crate) fn options(&self, card: &DeviationCard, property: Option<&str>) -> Option<ModelOptions> {
        let is_same = |built: &CheckRequest, check: &CheckRequest| {
            (&built.instance, built.fairness, built.reductions) == (&check.instance, check.fairness, check.reductions)
        };
        self.violating(card, property).into_iter().find_map(|check| {
            let args = ModelOptions::of(check, self.entry);
            let built = args.check(self.workspace, &check.instance.protocol).ok()?;
            is_same(&built, check).then_some(args)
        })
    }

    /// The command line that reveals a deviation.
    pub(crate) fn command(&self, card: &DeviationCard) -> Option<String> {
        let aim = self.aim(card, &[]);
        Some(self.options(card, aim.as_deref())?.command(program::target(self.entry), aim.as_slice()))
    }
}

/// The check that quorate makes of a command line that has only a deviation.
pub(crate) struct Completion {
    pub(crate) options: ModelOptions,
    /// The properties to search for. Empty for all.
    pub(crate) properties: Vec<String>,
    /// Whether `options` were added for another property than those of the command line. That these hold there says
    /// nothing about the deviation: Raft's `direct-change` loses an entry in two terms, and needs three to elect
    /// two leaders.
    pub(crate) is_borrowed: bool,
}

/// Chooses the instance for a deviation without other options, and passes to `note` what it is known to show.
pub(crate) fn complete(
    workspace: Workspace<'_>,
    protocol: &str,
    (given, properties): (&ModelOptions, &[String]),
    note: &mut dyn FnMut(&str),
) -> Option<Completion> {
    let entry = workspace.entry(protocol)?;
    let name = named(given.only_deviation()?, entry.deviations().iter().map(|card| card.name))?;
    let card = entry.deviations().iter().find(|card| card.name == name)?;
    let recipes = Recipes::as_far_as_readable(workspace, entry);
    let aim = recipes.aim(card, properties);
    let options = recipes.options(card, aim.as_deref())?.keep_going(given.keeps_going());

    let is_aim_selected = properties.iter().any(|property| named(property, aim.as_deref()).is_some());
    let other_aim = aim.as_deref().filter(|_| !properties.is_empty() && !is_aim_selected);
    let is_borrowed = other_aim.is_some() && options.only_deviation().is_none();
    let sentence = match other_aim {
        Some(other) => format!("`{name}` breaks {other} in this instance; none is known for {}", properties.join(", ")),
        None if aim.is_none() => format!("`{name}` is declared harmless; this is the smallest known check of it"),
        None => format!("this is the smallest instance known to reveal `{name}`"),
    };

    let mut properties = properties.to_vec();
    if properties.is_empty() && !options.keeps_going() {
        properties.extend(aim);
    }
    note(&format!("{sentence}\n  {}", options.command(program::target(entry), &properties)));
    Some(Completion { options, properties, is_borrowed })
}
