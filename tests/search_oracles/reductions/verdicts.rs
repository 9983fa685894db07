//! Each search as a check runs it, on every family. Its verdicts must agree, and its findings must replay.

#![allow(clippy::disallowed_methods, reason = "these tests are about single searches")]

use quorate_core::auto::Searches;
use quorate_core::engine::{Ended, Limits, Method, Paths, Settings, Silent, Verdict};
use quorate_core::model::{NoOpDelivery, Reductions};
use quorate_core::proof::{REDUCTIONS, Reduction};
use quorate_core::system::{Feature, PropertySet, ShowsIn};
use quorate_core::trace::{Replay, Trace, replay};
use quorate_test_support::effort::floor;

use super::THINNING;
use super::case::{CUT_STATES, Case, Mistake, Tally};
use super::generators::{Dice, Family, Subject};

pub fn compare(case: &Case, open: PropertySet, method: Method, reductions: Reductions, tally: &mut Tally) {
    let Subject { entry, instance, .. } = &case.subject;
    let names: Vec<String> = open.iter().map(|ix| case.name(ix).to_owned()).collect();
    let Ok(system) = entry.build_for(&names, instance, reductions) else { return };
    let states = match method {
        // With a limit it would be the full search.
        Method::Auto => None,
        Method::Walks => Some(1),
        _ => Some(CUT_STATES),
    };
    let limits = Limits { states, ..Limits::default() };
    let settings = Settings { threads: 1, paths: Paths::All, limits, ..Settings::default() };
    let searches = Searches::new(*entry, instance).by(method).eager();
    let decidable = searches.decidable(&*system);
    if decidable.is_empty() {
        return;
    }
    let decisions = searches.decide(&*system, &settings, &Silent).unwrap().into_decisions();
    // On such a network the reduced search has no runs but the real ones.
    let is_exact = method == Method::Reduced
        && instance.environment.keeps_delivered()
        && !system.internals().views.features().contains(&Feature::LossAtCrash)
        && decisions.first().ended == Ended::Complete;
    let attempted = searches.attempted(&*system);
    for (ix, card) in system.properties().iter().enumerate().filter(|(ix, _)| attempted.contains(*ix)) {
        let what = format!("`{}` by {method:?} with {reductions:?}", card.name);
        let in_case = case.all().iter().find(|other| case.name(*other) == card.name).unwrap();
        if let Verdict::Undecided(_) = decisions.verdict(ix, card.kind) {
            let has_verdict = !matches!(case.full.verdict(in_case, card.kind), Verdict::Undecided(_));
            assert!(
                !(is_exact && decidable.contains(ix) || method == Method::Auto && has_verdict),
                "{what} is undecided"
            );
            tally.add("left open", true);
            continue;
        }
        let finding = decisions.findings()[ix].as_ref();
        case.judge_one(in_case, finding.is_some()).unwrap_or_else(|Mistake(mistake)| panic!("{what}: {mistake}"));
        let search = decisions.deciding(ix);
        tally.add("beside the full search", method == Method::Auto && search.method != Method::Full);
        tally.add("with symmetry", finding.is_none() && reductions.symmetry);
        tally.add(method.word(), finding.is_none() && !reductions.symmetry);
        tally.add("fair by pruning", method == Method::Symmetric && card.kind.assumes_fairness());
        let Some(finding) = finding.filter(|_| search.method != Method::Full) else { continue };

        let mut instance = instance.clone();
        if <dyn Reduction>::named(search.method).is_some_and(|it| it.card().consumes_no_ops) {
            instance.environment.no_op = NoOpDelivery::Consume;
        }
        let trace = Trace::of(&**search.system.as_ref().unwrap(), finding.path.as_ref().unwrap(), &instance, ix);
        let replayed = replay(&*entry.build_for(&names, &instance, Reductions::NONE).unwrap(), &trace, ix);
        assert!(matches!(replayed, Replay::Confirmed { .. }), "{what}: {replayed}");
        tally.add("replayed", true);
        tally.add("replayed liveness", card.kind.shows_in() == ShowsIn::Graph);
    }
}

/// Compares `count` protocols of each family, and asserts that each of the `floors` was counted often.
fn agree(families: &[Family], count: u32, floors: &[&str]) {
    let mut tally = Tally::default();
    for case in families.iter().flat_map(|family| Case::many(*family, count, None)) {
        let mut dice = Dice::of(&[case.seed, 200]);
        let is_whole = case.family == Family::Tables || dice.percent(50);
        let open =
            if is_whole { case.all() } else { case.those(|ix| Dice::of(&[case.seed, 201, ix as u64]).percent(20)) };
        let methods = REDUCTIONS.map(|reduction| reduction.card().method).into_iter().chain([Method::Auto]);
        for method in methods.filter(|method| case.graph.is_some() || *method == Method::Reduced) {
            compare(&case, open, method, Reductions::NONE, &mut tally);
        }
        compare(&case, open, Method::Reduced, Reductions::SYMMETRY, &mut tally);
        if dice.below(8) == 0 {
            compare(&case, open, Method::Walks, Reductions::NONE, &mut tally);
        }
    }
    println!("{families:?}: {tally:?}");
    for what in ["replayed", "left open", "decoupled", "auto", "beside the full search"].iter().chain(floors) {
        assert!(THINNING > 1 || tally.of(what) > floor(count / 2), "too few of `{what}`");
    }
}

#[test]
fn all_searches_agree_on_peers() {
    agree(&[Family::Peers, Family::TwistedPeers], 60, &["reduced", "with symmetry", "commuting", "replayed liveness"]);
}

#[test]
fn all_searches_agree_on_clients() {
    agree(&[Family::Clients, Family::HarshClients], 40, &["replayed liveness"]);
}

#[test]
fn all_searches_agree_on_twisted_clients() {
    agree(&[Family::TwistedClients], 120, &["reduced", "commuting", "symmetric", "replayed liveness"]);
}

#[test]
fn all_searches_agree_where_calls_are_abandoned() {
    agree(&[Family::Quorums, Family::RepeatedQuorums], 60, &["symmetric", "fair by pruning", "replayed liveness"]);
}

#[test]
fn all_searches_agree_on_tables() {
    agree(&[Family::Tables], 256, &["reduced", "with symmetry", "commuting"]);
}

#[test]
fn all_searches_agree_on_twisted_tables_and_trios() {
    agree(&[Family::TwistedTables, Family::TwistedTrios], 80, &["reduced", "with symmetry", "symmetric"]);
}

#[test]
fn all_searches_agree_on_clients_that_choose_forever() {
    agree(&[Family::Choosers], 100, &["commuting", "replayed liveness"]);
}

#[test]
fn a_goal_that_panics_for_one_client_has_a_run_to_that_panic() {
    let case = Case::new(Family::Clients, 2_026_183_783_745, None).unwrap();
    let mut tally = Tally::default();
    compare(&case, case.those(|ix| case.name(ix) == "fragile"), Method::Decoupled, Reductions::NONE, &mut tally);
    assert_eq!(tally.of("replayed liveness"), 1);
}
