//! Removing a safeguard from a protocol, without changing its spec, fails the checks with the right message.

use quorate::__private::testing;
use quorate::__private::testing::{CheckRequest, Expected, Failure, RunOptions, Size};
use quorate::cluster::Entry;
use quorate::exit::Exit;
use quorate::model::{DeviationCard, NetworkKind, Parameter, ProtocolInfo, Reductions};
use quorate_core::cluster::{AssumptionCard, BuildError, Instance, Roles};
use quorate_core::engine::{Paths, Silent, StopWhen};
use quorate_core::system::{Explain, ObservableCard, PropertyCard, PropertySet};
use quorate_models::CATALOGUE;

use crate::library::manifest;

/// A protocol with a hidden deviation.
struct Mutant<'e> {
    original: &'e dyn Entry,
    change: fn(&mut Vec<String>, &str),
    deviation: &'e str,
}

impl Entry for Mutant<'_> {
    fn card(&self) -> ProtocolInfo {
        self.original.card()
    }

    fn parameters(&self) -> Vec<Parameter> {
        self.original.parameters()
    }

    fn deviations(&self) -> &'static [DeviationCard] {
        self.original.deviations()
    }

    fn properties(&self) -> Vec<PropertyCard> {
        self.original.properties()
    }

    fn assumptions(&self) -> Vec<AssumptionCard> {
        self.original.assumptions()
    }

    fn observables(&self) -> Vec<ObservableCard> {
        self.original.observables()
    }

    fn shape(&self, instance: &Instance) -> Result<(NetworkKind, Roles), BuildError> {
        self.original.shape(instance)
    }

    fn build_reduced(&self, instance: &Instance, reductions: Reductions) -> Result<Box<dyn Explain>, BuildError> {
        let mut instance = instance.clone();
        (self.change)(&mut instance.deviations, self.deviation);
        self.original.build_reduced(&instance, reductions)
    }
}

/// The smallest check of a deviation alone that expects it to break the property that it names.
fn own_check(entry: &dyn Entry, deviation: &DeviationCard) -> Option<CheckRequest> {
    let property = deviation.breaks?;
    let is_own = |check: &CheckRequest| {
        check.size == Size::Small
            && check.instance.deviations == [deviation.name]
            && matches!(check.expect.get(property), Some(Expected::Violated { .. }))
    };
    manifest(entry).checks.into_iter().filter(is_own).min_by_key(|check| check.lock.map(|lock| lock.states))
}

/// The first guards of every protocol that has any.
fn each_guard(look: impl Fn(&dyn Entry, &DeviationCard, CheckRequest)) {
    for entry in CATALOGUE {
        let guards = entry.deviations().iter().filter_map(|card| Some((card, own_check(*entry, card)?)));
        guards.take(4).for_each(|(card, check)| look(*entry, card, check));
    }
}

#[test]
fn without_one_guard_the_check_of_the_protocol_is_red() {
    each_guard(|entry, card, own| {
        let property = card.breaks.unwrap();
        let mut check = own;
        check.instance = check.instance.edit(entry, |request| request.deviations.clear());
        (check.lock, check.shapes) = (None, Default::default());
        check.expect = [(property.to_owned(), Expected::Holds)].into_iter().collect();
        let mutant = Mutant { original: entry, change: |all, one| all.push(one.to_owned()), deviation: card.name };
        let properties = entry.properties();
        let named = PropertySet::of(properties.len(), |ix| properties[ix].name == property);
        let manner = RunOptions {
            threads: 1,
            paths: Paths::Violations,
            stop_when: Some(StopWhen::AllFound(named)),
            audit: false,
        };
        let checked = testing::run_check(&check, &mutant, manner, &Silent);
        let name = format!("{} without the guard of {}", entry.card().name, card.name);
        assert_eq!(checked.exit(), Exit::Differs, "{name}");
        let outcome = checked.outcome().unwrap();
        let caught = |failure: &Failure| {
            let named = failure.property_ix().is_some_and(|ix| outcome.properties[ix].name == property);
            named && failure.word() == "violated" && failure.to_string().ends_with("where it should hold")
        };
        let told = testing::failures(&checked);
        assert!(outcome.failures.iter().any(caught), "{name}: {told}");
        let sentence = format!("{property} is violated ");
        assert!(told.contains("where it should hold") && told.contains(&sentence), "{name}: {told}");
    });
}

#[test]
fn with_the_guard_back_the_check_of_the_deviation_is_red() {
    for entry in CATALOGUE {
        let cards = entry.deviations().iter();
        let small = cards.filter_map(|card| Some((card, own_check(*entry, card)?)));
        let Some((card, mut check)) = small.min_by_key(|(_, check)| check.lock.map(|lock| lock.states)) else {
            continue;
        };
        check.lock = None;
        let change: fn(&mut Vec<String>, &str) = |all, one| all.retain(|other| other != one);
        let mutant = Mutant { original: *entry, change, deviation: card.name };
        let manner = RunOptions { threads: 1, paths: Paths::Violations, stop_when: None, audit: false };
        let checked = testing::run_check(&check, &mutant, manner, &Silent);
        let words: Vec<&str> = checked.outcome().unwrap().failures.iter().map(Failure::word).collect();
        let told = testing::failures(&checked);
        // If the protocol violates another property by design, that violation is found instead.
        let is_told = words.contains(&"violation-not-found") && told.contains("expected violation no longer found")
            || words.contains(&"another-violated") && told.contains("violated instead");
        assert!(is_told, "{}: {words:?}\n{told}", entry.card().name);
    }
}
