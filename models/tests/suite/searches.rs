//! The choice of a search, as users meet it.

use std::sync::atomic::{AtomicBool, Ordering};

use quorate::__private::testing;
use quorate::__private::testing::Source;
use quorate_core::auto::Searches;
use quorate_core::cluster::find_entry;
use quorate_core::engine::{Activity, Method, Progress, Settings, Statistics};
use quorate_models::CATALOGUE;
use serde_json::Value as Json;

use crate::binary::{Empty, assert_check};

const FIGURE_8: &str = "raft -p start=empty -p terms=4 --deviation commit-previous-term --property leader-completeness";
const BLOCKING: &str = r#"two-phase-commit -p participants=3 --crashes {total=1,of=["coordinator"]} --fairness {restarts="none"} --property all-decide"#;

/// The JSON report of the only check.
fn report(test: &str, words: &str) -> Json {
    let words = ["check", "--output", "json"].into_iter().chain(words.split(' '));
    let (_, out, err) = Empty::new(test).run(&words.collect::<Vec<_>>());
    serde_json::from_str::<Json>(&out).unwrap_or_else(|_| panic!("{out}{err}"))["checks"][0].take()
}

#[test]
fn a_large_model_is_proved_by_the_reduced_search_without_options() {
    let parts = [
        "election-safety",
        "; decided 1 of the properties",
        "stopped when every property was decided",
        "maximal states",
        "result: 1 property holds in every run",
    ];
    assert_check("raft --crashes 2 --property election-safety --verbose", 0, &parts);
}

#[test]
fn at_a_limit_every_format_says_what_is_known_and_the_details_say_why_each_search_gave_up() {
    let empty = Empty::new("attempts");
    let formats = ["json", "junit", "markdown", "sarif", "html"];
    let outputs: String = formats.iter().map(|format| format!(" --output {format}={format}.out")).collect();
    let words = format!(
        "check raft -p servers=5 -p terms=3 --property election-safety,elects --pauses unlimited --memory 12M --verbose{outputs}"
    );
    let (code, out, err) = empty.run(&words.split(' ').collect::<Vec<_>>());
    assert_eq!(code, Some(3), "{out}{err}");
    let files = formats.map(|format| std::fs::read_to_string(empty.0.join(format!("{format}.out"))).unwrap());
    for report in files.iter().chain([&out]) {
        assert!(report.contains(" in the first "), "{report}");
    }
    assert!(!files[2].contains("random walks"), "{}", files[2]);
    for report in [&files[0], &out] {
        for part in [
            "random walks found nothing",
            "the reduced search ran out of memory",
            "the reduced search leaves out elects",
            "the commuting search ran out of memory",
            "the decoupled search ",
        ] {
            assert!(report.contains(part), "{part}: {report}");
        }
    }
}

#[test]
fn searches_that_run_side_by_side_give_the_verdicts_and_counts_of_one_thread() {
    let [alone, together] = [1, 3].map(|threads| {
        let check = report("side-by-side", &format!("optimistic -p clients=5 --threads {threads}"));
        (check["properties"].clone(), check["statistics"]["distinct"].clone())
    });
    assert!(alone.0.as_array().unwrap().iter().any(|it| it["verdict"] == "holds" && it["search"].is_string()));
    assert_eq!(alone, together);
}

/// The full search needs 502,848 states and about a second for this check.
const MEDIUM: &str = "paxos -p acceptors=4 --property agreement";

#[test]
fn a_reduction_ends_a_medium_check_early_with_any_number_of_threads() {
    let [alone, together] = [1, 3].map(|threads| {
        let check = report("medium", &format!("{MEDIUM} --threads {threads}"));
        (check["properties"].clone(), check["statistics"]["distinct"].as_u64().unwrap())
    });
    assert_eq!((&alone.0[0]["verdict"], &alone.0[0]["search"]), (&"holds".into(), &"reduced".into()));
    assert!(alone.1 < 50_000, "{}", alone.1);
    assert_eq!(alone, together);
}

#[test]
fn the_counterexample_of_a_medium_check_is_still_a_shortest_one() {
    let check = report("medium-violated", &format!("{MEDIUM} --deviation minority-quorum"));
    let property = &check["properties"][0];
    assert_eq!(
        (&property["verdict"], &property["steps"], &property["search"], &property["shortest"]),
        (&"violated".into(), &12.into(), &Json::Null, &Json::Null)
    );
}

#[test]
fn a_checkpoint_that_was_written_beside_the_reductions_can_be_resumed() {
    let empty = Empty::new("resumed-auto");
    let run = |options: &str| {
        let words = format!("check paxos -p acceptors=5 -p ballots=3 --crashes 1 --property agreement {options}");
        empty.run(&words.split(' ').collect::<Vec<_>>())
    };

    let (code, out, err) = run("--memory 20M --threads 1 --checkpoint kept --verbose");
    assert!(code == Some(3) && out.contains("the decoupled search"), "{out}{err}");
    let (code, out, err) = run("--resume kept --max-states 1");
    assert_eq!(code, Some(3), "{out}{err}");
}

#[test]
fn a_small_or_limited_check_gets_the_full_search() {
    assert_check("raft -p terms=1 --property election-safety", 0, &["holds\n", "every reachable state was seen"]);
    assert_check("raft --property election-safety --max-states 1500000", 3, &["the limit on states was reached"]);
}

#[test]
fn a_run_that_needs_duplicates_is_no_counterexample_on_a_network_without_them() {
    let words = "paxos --deviation count-duplicates -p learners=0 --property agreement --search reduced --network";
    assert_check(
        &format!("{words} unordered"),
        3,
        &["the reduced search cannot decide it", "the runs that it found do not replay"],
    );
    assert_check(
        &format!("{words} duplicating --verbose"),
        1,
        &["found by the reduced search; a shorter run may exist"],
    );
}

#[test]
fn the_reduced_search_says_why_it_does_not_apply() {
    assert_check("lease-lock --timing timed --search reduced", 2, &["does not apply: it does not support timed mode"]);
    assert_check("raft --search reduced --max-depth 5", 2, &["only the full search has a limit on depth"]);
    assert_check("raft --search reduced --checkpoint c", 2, &["cannot use checkpoints"]);
    assert_check("raft -p terms=9 --crashes unlimited --search reduced --property progress", 3, &["undecided"]);
}

#[test]
fn the_reduced_search_proves_progress_and_leaves_counterexamples_to_the_others() {
    let raft = "raft --crashes 1 --loss 1 --property progress --search reduced";
    assert_check(raft, 0, &["holds"]);
    assert_check(&format!("{raft} -p terms=1 --deviation commit-min"), 3, &["it has no proof of progress"]);

    // It has no proof for the messages that a crash loses.
    assert_check("two-phase-commit --crashes 1 --property all-decide --search reduced", 3, &["leaves out all-decide"]);

    let commit =
        "two-phase-commit --crashes 1,in_flight=kept,within_steps=late-saves --property all-decide --search reduced";
    assert_check(commit, 0, &["holds"]);
    assert_check(&format!(r#"{commit} --fairness {{restarts="none"}}"#), 3, &["leaves out all-decide"]);
}

#[test]
fn a_goal_that_is_never_false_is_not_tested_by_the_reduced_search_either() {
    for search in ["full", "reduced"] {
        assert_check(&format!("raft -p terms=1 --property reads-answered --search {search}"), 3, &["not tested"]);
    }
}

#[test]
fn verifying_symmetry_on_spare_threads_changes_no_count() {
    let [alone, together] = [1, 3].map(|threads| {
        let check = report("spare-threads", &format!("paxos -p acceptors=4 --search reduced --threads {threads}"));
        [&check["statistics"]["distinct"], &check["statistics"]["generated"], &check["properties"]].map(Clone::clone)
    });
    assert_eq!(alone, together);
}

#[test]
fn limits_end_the_reduced_search_and_walks() {
    let words = "raft -p terms=3 --property leader-completeness --search";
    assert_check(&format!("{words} reduced --max-states 1000"), 3, &["the limit on states was reached"]);
    assert_check(&format!("{words} reduced --memory 8M"), 3, &["the limit on memory was reached"]);
    assert_check(&format!("{words} reduced --max-time 200ms"), 3, &["the limit on time was reached"]);
    assert_check(&format!("{words} walks --max-states 1000"), 3, &["no walk found anything, which proves nothing"]);
}

/// Its nodes queue every duplicate, so a network that keeps all messages gives them no end of states.
#[test]
fn the_reduced_search_of_a_protocol_that_counts_duplicates_ends_undecided() {
    assert_check("clock-sync --search reduced --max-time 300ms --memory 300M", 3, &["undecided"]);
    assert_check("fair-lock --search reduced --max-states 2000", 3, &["undecided"]);
}

#[test]
fn empty_verdicts_of_the_reduced_search_are_not_tested() {
    assert_check(
        "raft -p terms=1 --property linearizable --search reduced",
        3,
        &["not tested: linearizable needs -p clients=true"],
    );
    assert_check(
        "raft -p terms=1 --deviation vote-not-persisted -p requests=0 --property election-safety --search reduced",
        0,
        &["holds"],
    );
    assert_check(
        "raft -p terms=1 --deviation install-discards --property election-safety --search reduced",
        3,
        &["never acted"],
    );
}

#[test]
fn the_reduced_search_uses_symmetry_by_itself_and_crashes_add_few_states() {
    let states = |options: &str| {
        let check = report("symmetry", &format!("paxos --property agreement --search reduced {options}"));
        assert_eq!(check["properties"][0]["verdict"], "holds");
        check["statistics"]["distinct"].as_u64().unwrap()
    };
    let of_four = states("-p acceptors=4");
    assert_eq!(states("-p acceptors=4 --reduce symmetry"), of_four);
    assert!(of_four < 300, "{of_four}");
    assert!(states(r#"-p acceptors=4 --crashes {total=1,of=["acceptor"]}"#) < 2 * of_four);
}

#[test]
fn a_limit_on_the_reduced_search_keeps_the_proofs_of_cheap_properties() {
    let words = "multi-paxos -p replicas=5 --property executed-chosen --property linearizable --search reduced";
    let check = report("cheap-first", &format!("{words} --max-states 11000"));
    assert_eq!([0, 1].map(|ix| check["properties"][ix]["verdict"].clone()), ["undecided", "holds"]);
}

/// Without pools it has over 6,000 states.
#[test]
fn the_volatile_states_of_a_coordinator_are_pooled() {
    let words = "two-phase-commit -p participants=5 --crashes 1 --property agreement --search reduced";
    assert_check(&format!("{words} --max-states 2000"), 0, &["holds"]);
}

#[test]
fn the_reductions_decide_the_properties_of_the_commit_protocols() {
    for words in [
        "three-phase-commit --crashes 1 --property committable-valid --search reduced",
        "two-phase-commit --crashes 1 --property commit-after-restart --search reduced",
        "two-phase-commit --crashes 1,in_flight=kept,within_steps=late-saves --property all-decide --search commuting",
    ] {
        assert_check(words, 0, &[]);
    }
}

#[test]
fn a_spec_may_expect_less_of_a_reduction_than_it_decides() {
    let empty = Empty::new("decides-more");
    let spec = r#"
        protocol = "two-phase-commit"
        [[check]]
        name = "a"
        search = "reduced"
        faults = { crashes = { total = 1, in_flight = "kept", within_steps = "late-saves" } }
        expect = { commit-after-restart = "undecided" }
    "#;
    std::fs::write(empty.0.join("a.toml"), spec).unwrap();
    let (code, out, err) = empty.run(&["check", "a.toml"]);
    assert_eq!(code, Some(0), "{out}{err}");
}

#[test]
fn a_spec_names_its_search_and_cannot_lock_the_reduced_one() {
    let empty = Empty::new("search-key");
    let run = |more: &str| {
        let spec = format!("protocol = \"abd\"\n[[check]]\nname = \"a\"\nsearch = \"reduced\"\n{more}");
        std::fs::write(empty.0.join("a.toml"), spec).unwrap();
        empty.run(&["check", "a.toml", "--output", "json"])
    };
    let (code, out, err) = run("");
    assert!(code == Some(0) && out.contains("\"search\": \"reduced\""), "{out}{err}");
    assert_eq!(run("expect = { answered = \"holds\" }").0, Some(0));
    assert_eq!(run("faults = { loss = 2 }").0, Some(3), "liveness needs a proof even if `expect` does not name it");
    let (code, out, _) = run("faults = { loss = 2 }\nexpect = { answered = \"holds\" }");
    assert!(code == Some(3) && out.contains("undecided"), "{out}");
    let (code, _, err) = run("lock = { states = 5, depth = 2 }");
    assert!(code == Some(2) && err.contains("a.toml:4") && err.contains("has no exact counts"), "{err}");
}

#[test]
fn a_short_liveness_bug_ends_the_search_early() {
    let check = report("early-liveness", BLOCKING);
    let property = &check["properties"][0];
    assert_eq!((&property["verdict"], &property["steps"]), (&"violated".into(), &7.into()));
    // A run in which the crash loses a message may be shorter, and the search has ended before it tried those.
    assert_eq!(property["shortest"], false);
    assert!(check["statistics"]["distinct"].as_u64().unwrap() < 100_000);
}

#[test]
fn a_search_that_reaches_a_limit_reports_the_liveness_violations_that_it_has() {
    for limit in ["--max-states 20000", "--max-depth 9"] {
        assert_check(&format!("{BLOCKING} --keep-going {limit}"), 1, &["violated in 7 steps", "was reached"]);
    }
    assert_check(&format!("{BLOCKING} --max-depth 6"), 3, &["undecided"]);
}

#[test]
fn walks_find_violations_of_liveness() {
    let words = r#"simulate fair-lock --deviation no-recheck -p poll=0 -p place_ttl=0 --timing {mode="timed",delay=0} --walks 2000 --property lockout-free"#;
    let (code, out, err) = Empty::new("walk-liveness").run(&words.split(' ').collect::<Vec<_>>());
    assert!(code == Some(1) && out.contains("lockout-free is violated"), "{out}{err}");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn figure_8_is_found_from_the_empty_state_with_any_number_of_threads() {
        let found = |threads| report("figure-8", &format!("{FIGURE_8} --threads {threads}"))["properties"][0].take();
        let [one, three] = [1, 3].map(found);
        assert_eq!(
            (&one["verdict"], &one["search"], &one["shortest"]),
            (&"violated".into(), &"walks".into(), &false.into())
        );
        assert!(one["steps"].as_u64().unwrap() <= 24, "it is minimised");
        assert_eq!(one, three);
    }

    #[test]
    #[ignore = "long"]
    fn walks_continue_when_their_tables_are_full() {
        let words = "simulate raft -p terms=4 --strategy bursts --walks 1500 --max-steps 60 --memory 60M --property election-safety";
        let (code, out, err) = Empty::new("walk-memory").run(&words.split(' ').collect::<Vec<_>>());
        assert!(code == Some(0) && out.contains("1,500 walks") && out.contains("at least"), "{out}{err}");
    }
}

/// Interrupts a check when a search other than the full one has begun.
struct UntilOthers(AtomicBool);

impl Progress for UntilOthers {
    fn tick(&self, statistics: &Statistics, _: u64) {
        assert!(self.interrupted() || statistics.distinct < 60_000, "the full search is still alone");
    }

    fn activity(&self, activity: Activity) {
        self.0.fetch_or(activity.method != Method::Full, Ordering::Relaxed);
    }

    fn interrupted(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

#[test]
#[expect(clippy::disallowed_methods, reason = "this test is about the turns of the searches")]
fn the_other_searches_begin_early_if_most_events_change_nothing() {
    let entry = find_entry(CATALOGUE, "pbft").unwrap();
    let text = "protocol = 'pbft'\n[[check]]\nname = 'three'\nparams = { views = 3 }\n".to_owned();
    let check = testing::parse(Source::file("spec.toml".to_owned(), text), &[entry]).unwrap().checks.remove(0);
    let system = entry.build_for(&["agreement".to_owned()], &check.instance, check.reductions).unwrap();

    let progress = UntilOthers(AtomicBool::new(false));
    let settings = Settings { threads: 1, ..Settings::default() };
    Searches::new(entry, &check.instance).decide(&*system, &settings, &progress).unwrap();
    assert!(progress.interrupted());
}
