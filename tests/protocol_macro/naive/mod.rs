//! The law of defaults, with an oracle that knows no setting: a check has exactly the runs of a naive interpreter.
//!
//! The interpreter lists what properties can see of a drawn protocol. A *probe* is one such sight, and five kinds of property rule
//! it out. With only a budget of faults, each must be violated if the interpreter reaches the probe, and must hold otherwise.

mod in_python;
mod in_rust;
mod tables;
mod world;

use quorate::cluster::Entry;
use quorate_test_support::effort::{by_effort, first_seed, multiple};
use serde_json::Value as Json;

use self::tables::{Link, Tables};
use self::world::{Faults, Reached, Sight, explore};
use crate::run;

/// The invariants over the nodes, over the history and over both; a deadlock; liveness.
type Verdicts = [String; 5];
type Language = fn(Tables, &[Sight], &str) -> Vec<Verdicts>;

const CRASH: Faults = Faults { crashes: 1, losses: 0 };
const LOSS: Faults = Faults { crashes: 0, losses: 1 };

fn verdicts_of(protocol: &dyn Entry, options: &str) -> Vec<Verdicts> {
    let command = format!("check {} --keep-going --threads 1 --output json {options}", protocol.card().name);
    let printed = run(protocol, &command);
    let report = serde_json::Deserializer::from_str(&printed).into_iter::<Json>().next().unwrap().expect(&printed);

    let properties = report["checks"][0]["properties"].as_array().expect(&printed);
    let own = properties.iter().filter(|it| it["name"] != "handlers-behave");
    let verdicts = Vec::from_iter(own.map(|it| it["verdict"].as_str().unwrap().to_owned()));
    assert!(verdicts.len() >= 5, "{printed}");
    verdicts.as_chunks().0.to_vec()
}

fn expected(reached: &Reached, probe: Sight) -> Verdicts {
    let is_at_rest = reached.at_rest.iter().any(|sight| sight.nodes == probe.nodes);
    let are_violated = [
        reached.anywhere.iter().any(|sight| sight.nodes == probe.nodes),
        reached.anywhere.iter().any(|sight| sight.facts == probe.facts),
        reached.anywhere.contains(&probe),
        is_at_rest,
        is_at_rest,
    ];
    are_violated.map(|is_violated| if is_violated { "violated" } else { "holds" }.to_owned())
}

/// Sights that take a fault to reach, or to rest in. Where the verdicts differ, they differ on one of those.
fn probes(tables: Tables, reached: &Reached) -> Vec<Sight> {
    let calm = explore(tables, Faults::default());
    let count = by_effort(3, 20, 20);

    let new = [reached.anywhere.difference(&calm.anywhere), reached.at_rest.difference(&calm.at_rest)];
    let mut probes = Vec::new();
    for mut sights in new.map(|sights| Vec::from_iter(sights.copied())) {
        sights.sort_by_key(|sight| tables.draw(sight, usize::MAX));
        probes.extend(sights.into_iter().take(count));
    }

    // The nodes of one sight with the facts of another are often out of reach.
    let mixed = probes.array_windows().step_by(3).map(|[one, other]| Sight { facts: other.facts, ..*one });
    [mixed.collect(), probes].concat()
}

/// Describes the first probe of a protocol on which a check differs from the interpreter. `stated` follows the budget of crashes.
fn difference(language: Language, tables: Tables, faults: Faults, stated: &str) -> Option<String> {
    let options = format!("--loss {} --crashes {}{stated}", faults.losses, faults.crashes);
    let reached = explore(tables, faults);
    let probes = probes(tables, &reached);

    let found = language(tables, &probes, &options);
    assert_eq!(found.len(), probes.len());

    let (probe, found) = probes.into_iter().zip(found).find(|(probe, found)| *found != expected(&reached, *probe))?;
    let source = in_python::source(tables, &[probe]);
    Some(format!("{tables:?} {options}: {found:?}, and not {:?}, for\n{source}", expected(&reached, probe)))
}

fn assert_law(language: Language, link: Link, faults: Faults) {
    for seed in (first_seed() as usize..).take(by_effort(3, 8, 8 * multiple() as usize)) {
        if let Some(difference) = difference(language, Tables { seed, link }, faults, "") {
            panic!("{difference}");
        }
    }
}

#[test]
fn a_crash_in_rust_does_what_a_real_one_does() {
    assert_law(in_rust::check, Link::None, CRASH);
}

#[test]
fn a_crash_in_python_does_what_a_real_one_does() {
    assert_law(in_python::check, Link::None, CRASH);
}

#[test]
fn a_connection_in_rust_does_what_a_real_one_does() {
    assert_law(in_rust::check, Link::Ordered, CRASH);
    assert_law(in_rust::check, Link::Ordered, LOSS);
}

#[test]
fn a_connection_in_python_does_what_a_real_one_does() {
    assert_law(in_python::check, Link::Pool, CRASH);
    assert_law(in_python::check, Link::Pool, LOSS);
}

#[test]
fn the_law_notices_each_kinder_crash() {
    for stated in [",in_flight=kept", ",within_steps=late-saves"] {
        let differs = |seed| difference(in_rust::check, Tables { seed, link: Link::None }, CRASH, stated).is_some();
        assert!((0..30).any(differs), "{stated}");
    }
}
