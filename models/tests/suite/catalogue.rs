//! Rules for every shipped protocol. The tests iterate over the catalogue, so a new protocol needs no change here.

use std::collections::BTreeSet;

use quorate::__private::testing::{CheckRequest, Expected, ParsedSpec, Size};
use quorate::cluster::Entry;
use quorate::model::{Deviations, NetworkKind, Params, Protocol};
use quorate_core::system::{PropertyKind, PropertySet};
use quorate_models::CATALOGUE;
use quorate_models::services::Checksum;
use quorate_test_support::root;

use crate::library::manifest;

/// Whether a protocol belongs to the gallery of mistakes.
pub fn is_flawed(entry: &dyn Entry) -> bool {
    entry.card().title.starts_with("Flawed ")
}

fn each_protocol(look: impl Fn(&dyn Entry, &ParsedSpec)) {
    for entry in CATALOGUE {
        look(*entry, &manifest(*entry));
    }
}

fn is_violated(expected: Option<&Expected>) -> bool {
    matches!(expected, Some(Expected::Violated { .. }))
}

#[test]
fn names_are_unique_and_in_order_and_every_protocol_has_its_manifest() {
    let names: Vec<&str> = CATALOGUE.iter().map(|entry| entry.card().name).collect();
    assert!(names.is_sorted_by(|a, b| a < b), "{names:?}");
    for (folder, flawed) in [("specs", false), ("specs/gallery", true)] {
        let paths = root().join(folder).read_dir().unwrap().map(|file| file.unwrap().path());
        let files: BTreeSet<String> = (paths.filter(|path| path.is_file()))
            .map(|path| path.file_stem().unwrap().to_string_lossy().into_owned())
            .collect();
        let entries = CATALOGUE.iter().filter(|entry| is_flawed(**entry) == flawed);
        assert_eq!(files, entries.map(|entry| entry.card().name.to_owned()).collect(), "{folder}");
    }
}

#[test]
fn every_card_says_what_is_modelled_and_what_is_left_out() {
    for entry in CATALOGUE {
        let card = entry.card();
        for text in [card.title, card.source, card.modelled, card.left_out] {
            assert!(text.len() > 3, "{}: an empty line on the card", card.name);
        }
        assert!(entry.parameters().iter().all(|parameter| !parameter.about.is_empty()), "{}", card.name);
        assert!(entry.deviations().iter().all(|deviation| !deviation.about.is_empty()), "{}", card.name);
        assert!(entry.properties().iter().all(|property| !property.about.is_empty()), "{}", card.name);
        assert!(entry.properties().len() < PropertySet::CAPACITY, "{}", card.name);
    }
}

#[test]
fn every_deviation_has_a_check_of_its_own_on_the_property_that_it_names() {
    each_protocol(|entry, manifest| {
        for deviation in entry.deviations() {
            let name = format!("{} {}", entry.card().name, deviation.name);
            let own: Vec<&CheckRequest> =
                manifest.checks.iter().filter(|check| check.instance.deviations == [deviation.name]).collect();
            assert!(own.iter().any(|check| check.size == Size::Small), "{name} has no small check of its own");
            match deviation.breaks {
                Some(property) => assert!(
                    own.iter().any(|check| is_violated(check.expect.get(property))),
                    "{name} is not caught on {property}"
                ),
                None => assert!(
                    own.iter().all(|check| !check.expect.values().any(|expected| is_violated(Some(expected)))),
                    "{name} is called harmless and is not"
                ),
            }
        }
    });
}

/// A witness that no check reaches is dead code. Only the gallery may have one.
#[test]
fn every_property_is_broken_somewhere_and_every_witness_reached() {
    each_protocol(|entry, manifest| {
        let flawed = is_flawed(entry);
        for property in entry.properties() {
            let name = format!("{} {}", entry.card().name, property.name);
            let mut checks = manifest.checks.iter();
            let shown = match property.kind {
                PropertyKind::Always
                | PropertyKind::NoDeadlock
                | PropertyKind::AlwaysStep
                | PropertyKind::Eventually
                | PropertyKind::LeadsTo
                | PropertyKind::EventuallyAlways
                | PropertyKind::AlwaysPossible => checks.any(|check| is_violated(check.expect.get(&property.name))),
                PropertyKind::Sometimes if flawed => {
                    checks.clone().any(|check| check.expected(&property) == Expected::Reachable)
                        || checks.any(|check| check.expect.get(&property.name) == Some(&Expected::Unreachable))
                }
                PropertyKind::Sometimes => checks.any(|check| check.expected(&property) == Expected::Reachable),
            };
            assert!(shown, "{name}: no check shows that it could be otherwise");
        }
    });
}

#[test]
fn every_count_is_locked() {
    each_protocol(|entry, manifest| {
        let unlocked: Vec<&str> = (manifest.checks.iter())
            .filter(|check| check.lock.is_none() && check.limits == Default::default())
            // The counts of a reduction depend on what it has guessed, and a lock would force the full search.
            .filter(|check| matches!(check.method, None | Some(quorate_core::engine::Method::Full)))
            .map(|check| check.name.as_str())
            .collect();
        assert!(unlocked.is_empty(), "{}: {unlocked:?}", entry.card().name);
    });
}

#[test]
fn the_environment_of_a_protocol_has_its_network() {
    type Sizes = <Checksum as Protocol>::Params;
    let defaults: Vec<_> = Sizes::schema().iter().map(|parameter| parameter.domain.default_value()).collect();
    let protocol = Checksum::new(Sizes::from_values(&defaults), Deviations::none()).unwrap();
    assert_eq!(protocol.environment().network, NetworkKind::Fifo);
}
