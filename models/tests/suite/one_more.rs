//! A law for the library: an expected violation of safety survives one more client.
//!
//! The new client may stay idle, so the old run is still there. If the violation goes, the property probably counts clients
//! or meets a bound, and its "holds" says nothing at larger sizes. A check with a real reason has the tag `exact-clients`,
//! and the reason in a comment above it.

#![expect(clippy::disallowed_methods, reason = "these tests are about single searches")]

use quorate::__private::testing::{CheckRequest, Expected};
use quorate::cluster::Entry;
use quorate::model::{Domain, ParamValue, Reductions};
use quorate_core::auto::Searches;
use quorate_core::cluster::Instance;
use quorate_core::engine::{Limits, Paths, Settings, Silent, StopWhen, Verdict};
use quorate_core::system::{PropertyKind, PropertySet};
use quorate_core::trace::lenient;
use quorate_test_support::root;

use crate::library::{entry_of, found, in_parallel, sample, small_checks};

const EXCUSE: &str = "exact-clients";

/// `None` if the protocol has no clients, or takes no more.
fn with_one_more(entry: &dyn Entry, instance: &Instance) -> Option<Instance> {
    // What a protocol calls its clients. The first parameter that it has counts.
    let names: &[&str] = match instance.protocol.as_str() {
        "lease-election" => &["candidates"],
        // Each replica has one user, and `writers` turns readers into writers.
        "cap-register" => &["replicas"],
        _ => &["clients", "workers", "writers"],
    };
    let parameters = entry.parameters();
    let parameter = names.iter().find_map(|name| parameters.iter().find(|it| it.name == *name))?;
    let Domain::Count { default, bounds } = &parameter.domain else { return None };
    let count =
        1 + if let Some(ParamValue::Count(count)) = instance.params.get(parameter.name) { count } else { default };
    let mut larger = instance.clone();
    larger.params.insert(parameter.name.to_owned(), ParamValue::Count(count));
    bounds.contains(&count).then_some(larger)
}

/// The verdict in the larger `instance`.
fn verdict(check: &CheckRequest, instance: &Instance, property: &str) -> Result<Verdict, String> {
    let entry = entry_of(check);
    let system = entry.build_for(&[property.to_owned()], instance, Reductions::NONE)?;
    // Most counterexamples replay there, which spares the search.
    let property_ix = entry.properties().iter().position(|card| card.name == property).unwrap();
    if found(check).traces[property_ix].as_ref().and_then(|trace| lenient(&*system, trace, 0)?.evidence).is_some() {
        return Ok(Verdict::Violated);
    }
    let stop_when = StopWhen::AllFound(PropertySet::EMPTY.with(0));
    let limits = Limits { memory_bytes: Some(1 << 30), ..Limits::default() };
    let settings = Settings { threads: 1, limits, stop_when, paths: Paths::None, ..Settings::default() };
    let decided =
        Searches::new(entry, instance).decide(&*system, &settings, &Silent).map_err(|error| error.to_string())?;
    Ok(decided.decisions().verdict(0, system.properties()[0].kind))
}

fn has_comment(check: &CheckRequest) -> bool {
    let (file, line) = check.place.as_ref().unwrap();
    let text = std::fs::read_to_string(root().join(file)).unwrap();
    let above = Vec::from_iter(text.lines().take(*line));
    above.iter().rev().take_while(|line| !line.is_empty()).any(|line| line.starts_with('#'))
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn a_violation_of_safety_survives_one_more_client() {
        let case_of = |check: CheckRequest| {
            let cards = entry_of(&check).properties().into_iter();
            let safety = cards.filter(|card| matches!(card.kind, PropertyKind::Always | PropertyKind::AlwaysStep));
            let violated = safety.filter(|card| matches!(check.expected(card), Expected::Violated { .. }));
            let names = Vec::from_iter(violated.map(|card| card.name));
            let larger = with_one_more(entry_of(&check), &check.instance)?;
            (!names.is_empty()).then_some((check, larger, names))
        };
        let cases = Vec::from_iter(small_checks().into_iter().filter_map(case_of));
        assert!(cases.len() >= 400, "the law applies to only {} checks", cases.len());
        let mistakes = in_parallel(sample(cases, 1), |(check, larger, names)| {
            let mut verdicts = names.iter().map(|name| (name, verdict(&check, &larger, name)));
            let lost = verdicts.find(|(_, verdict)| *verdict != Ok(Verdict::Violated));
            let mistake = match (lost, check.tags.iter().any(|tag| tag == EXCUSE)) {
                (Some((name, verdict)), false) => format!("with one more client, {name} is {verdict:?}"),
                (Some(_), true) if !has_comment(&check) => format!("no comment says why it has `{EXCUSE}`"),
                (None, true) => format!("it does not need `{EXCUSE}`"),
                (Some(_), true) | (None, false) => return None,
            };
            Some(format!("{}, {}: {mistake}", larger.protocol, check.name))
        });
        let mistakes = Vec::from_iter(mistakes.into_iter().flatten());
        assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
    }
}
