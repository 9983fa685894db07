//! Designs without nodes, through the command line. Their oracles are stateright's checker and the judge of `graphs`.

use std::collections::{BTreeMap, BTreeSet};

use quorate::checker::*;
use quorate_core::cluster::Entry;
use quorate_test_support::effort::{by_effort, first_seed};
use serde_json::Value as Json;
use stateright::{Checker, Model, Property};

use super::declared::assert_has;
use super::graphs::{Drawn, Graph, MEMBERS, State};
use super::in_sync;

const OF_STATES_AND_STEPS: [&str; 4] = ["safe", "rare", "done", "smooth"];
const OF_RUNS: [&str; 4] = ["gets", "answered", "keeps", "can-get"];
const ONLY_SAFETY: &str = "--property safe --property rare --property done --property smooth --property true";

fn seeds() -> impl Iterator<Item = u64> {
    (0..by_effort(40, 600, 6_000)).map(|ix| first_seed().wrapping_add(ix))
}

fn drawn(seed: u64) -> Drawn {
    Drawn { seed, is_lopsided: false }
}

fn entry_of(model: Drawn) -> impl Entry {
    model_entry("model", move |()| model.design())
}

/// The exit code of a command, its output, and its errors.
fn run(entry: &dyn Entry, line: &str) -> (u8, String, String) {
    let mut out = Vec::new();
    let mut err = Vec::new();
    let exit = quorate::cli::run(&[entry], line.split_whitespace(), &mut out, &mut err);
    (exit.code(), String::from_utf8(out).unwrap(), String::from_utf8(err).unwrap())
}

/// The exit code of a command, and all that it prints with single spaces.
pub fn printed(entry: &dyn Entry, line: &str) -> (u8, String) {
    let (code, out, err) = run(entry, line);
    (code, Vec::from_iter(out.split_whitespace().chain(err.split_whitespace())).join(" "))
}

/// The JSON of a check that continues after its violations.
pub fn checked(entry: &dyn Entry, options: &str) -> Json {
    let (_, out, err) = run(entry, &format!("check {} --keep-going --output json {options}", entry.card().name));
    out.parse::<Json>().expect(&err)["checks"][0].clone()
}

pub fn property<'j>(check: &'j Json, name: &str) -> &'j Json {
    let all = check["properties"].as_array().unwrap_or_else(|| panic!("{check}"));
    all.iter().find(|property| property["name"] == name).unwrap()
}

/// The length of the run to a finding, or `None` if the search has proved that there is none.
fn steps_to(check: &Json, name: &str) -> Option<usize> {
    let property = property(check, name);
    assert_ne!(property["verdict"], "undecided", "{name}: {check}");
    property["steps"].as_u64().map(|steps| steps as usize)
}

/// As [`steps_to`]. A boundary may leave a deadlock property undecided, which counts as no finding.
fn assert_same_shortest_runs(check: &Json, graph: &Graph, seed: u64) {
    for name in OF_STATES_AND_STEPS {
        let is_cut = name == "done" && graph.reaches_boundary() && property(check, name)["verdict"] == "undecided";
        let steps = if is_cut { None } else { steps_to(check, name) };
        assert_eq!(steps, graph.shortest(name), "{name}, seed {seed}");
    }
}

/// Replays the trace of each finding from a file, and its code.
fn assert_findings_replay(entry: &dyn Entry, check: &Json, seed: u64) {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("trace.json");

    for property in check["properties"].as_array().unwrap().iter().filter(|it| it["verdict"] == "violated") {
        std::fs::write(&file, property["trace"].to_string()).unwrap();
        let trace = quorate_core::trace::Trace::parse(&property["trace"].to_string(), "trace.json").unwrap();
        let code = quorate_core::trace::Code::of_trace(&trace, &[entry]).unwrap();

        for run in [file.to_str().unwrap(), &code] {
            let (_, text) = printed(entry, &format!("replay {run}"));
            assert!(text.contains("confirmed") && !text.contains("not confirmed"), "seed {seed}: {text}");
        }
    }
}

#[test]
fn counts_and_findings_are_those_of_stateright() {
    for seed in seeds() {
        let theirs = drawn(seed).checker().spawn_bfs().join();
        let ours = checked(&model_entry("model", move |()| drawn(seed).quorate()), "--threads 1");

        // Stateright drops a state outside the boundary, whatever it violates.
        if Graph::of(drawn(seed)).is_unsafe_outside() {
            assert!(steps_to(&ours, "safe").is_some(), "seed {seed}");
            continue;
        }

        assert_eq!(ours["statistics"]["distinct"], theirs.unique_state_count(), "seed {seed}");
        for name in ["safe", "rare"] {
            let their_steps = theirs.discovery(name).map(|path| path.into_actions().len());
            let our_steps = steps_to(&ours, name);
            // Stateright keeps the last finding of a property, and quorate the first.
            assert!(our_steps.is_some() == their_steps.is_some() && our_steps <= their_steps, "{name}, seed {seed}");
        }
    }
}

#[test]
fn each_kind_of_property_has_the_verdict_of_a_plain_judge() {
    let mut seen = BTreeSet::new();
    for seed in seeds() {
        let graph = Graph::of(drawn(seed));
        let entry = entry_of(drawn(seed));
        let check = checked(&entry, &format!("--threads {}", 1 + seed % 2));
        assert_same_shortest_runs(&check, &graph, seed);

        for name in OF_RUNS {
            let verdict = property(&check, name)["verdict"].as_str().unwrap();
            let is_violated = (0..MEMBERS).any(|member| graph.violates(name, member));
            assert_eq!(verdict == "violated", is_violated, "{name}, seed {seed}");
            assert!(verdict != "undecided" || graph.reaches_boundary(), "{name}, seed {seed}");

            if let Some(evidence) = property(&check, name)["trace"]["evidence"].as_str() {
                let member = (0..MEMBERS).find(|member| evidence.contains(&format!("for {member} "))).unwrap();
                assert!(graph.violates(name, member), "{name}, seed {seed}: {evidence}");
            }
            seen.insert((name, is_violated));
        }
        assert_findings_replay(&entry, &check, seed);
    }
    assert_eq!(seen.len(), 2 * OF_RUNS.len(), "{seen:?}");
}

#[test]
fn symmetry_leaves_one_state_of_each_class_and_decides_no_liveness() {
    for seed in seeds() {
        let graph = Graph::of(drawn(seed));
        let entry = entry_of(drawn(seed));
        let classes = BTreeSet::from_iter(graph.depths.keys().map(State::sorted));

        let kept = graph.violating_outside();
        let kept_classes = BTreeSet::from_iter(kept.iter().map(|state| state.sorted()));

        let reduced = checked(&entry, ONLY_SAFETY);
        assert_eq!(reduced["statistics"]["distinct"], classes.len() + kept_classes.len(), "seed {seed}");
        assert_same_shortest_runs(&reduced, &graph, seed);
        assert_findings_replay(&entry, &reduced, seed);

        let full = checked(&entry, &format!("{ONLY_SAFETY} --search full"));
        assert_eq!(full["statistics"]["distinct"], graph.depths.len() + kept.len(), "seed {seed}");

        let forced = checked(&entry, "--reduce symmetry --search full");
        assert!(OF_RUNS.iter().all(|name| property(&forced, name)["verdict"] == "undecided"), "seed {seed}");
    }
}

#[test]
fn a_wrong_symmetry_is_an_error_or_changes_no_verdict() {
    let mut errors = 0;
    for seed in seeds() {
        let model = Drawn { seed, is_lopsided: true };
        let entry = entry_of(model);

        let (_, text) = printed(&entry, &format!("check model --keep-going {ONLY_SAFETY}"));
        if text.contains("the symmetry is wrong") {
            assert!(text.contains("state: State {") && text.contains("representative: State {"), "{text}");
            assert!(!text.contains(" holds"), "seed {seed}: {text}");
            errors += 1;
        } else {
            assert_same_shortest_runs(&checked(&entry, ONLY_SAFETY), &Graph::of(model), seed);
        }
    }
    assert!(2 * errors > seeds().count(), "{errors}");
}

/// Two counters that go up to `last`. With `wraps` they then start again. It lists its actions in another order each time.
struct Counters {
    last: u32,
    wraps: bool,
    calls: std::sync::atomic::AtomicUsize,
}

/// It is on the heap, and its hash is poor.
#[derive(Clone, Debug, PartialEq)]
struct Counts(Vec<u32>);

impl std::hash::Hash for Counts {
    fn hash<H: std::hash::Hasher>(&self, hasher: &mut H) {
        hasher.write_u32(self.0[0] * 20 + self.0[1]);
    }
}

fn counters(last: u32, wraps: bool) -> Design<Counters> {
    Design::new(Counters { last, wraps, calls: 0.into() })
}

impl Model for Counters {
    type State = Counts;
    type Action = usize;

    fn init_states(&self) -> Vec<Counts> {
        vec![Counts(vec![0, 0])]
    }

    fn actions(&self, _: &Counts, actions: &mut Vec<usize>) {
        let is_reversed = self.calls.fetch_add(1, std::sync::atomic::Ordering::Relaxed).is_multiple_of(3);
        actions.extend(if is_reversed { [1, 0] } else { [0, 1] });
    }

    fn next_state(&self, counts: &Counts, counter: usize) -> Option<Counts> {
        let mut next = counts.clone();
        next.0[counter] = (next.0[counter] + 1) % (self.last + 1);
        assert!(self.last != 13 || next.0 != [2, 1], "unlucky");
        (self.wraps || next.0[counter] > 0).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::<Self>::always("in range", |model, counts| counts.0.iter().all(|count| *count <= model.last))]
    }
}

fn sorted(counts: &Counts) -> Counts {
    Counts(vec![counts.0[0].min(counts.0[1]), counts.0[0].max(counts.0[1])])
}

#[test]
fn dropped_states_are_rebuilt_with_any_threads_and_after_a_checkpoint() {
    let entry = model_entry("model", |()| {
        counters(69, true)
            .always("apart", |_, counts| sorted(counts).0 != [60, 65])
            .symmetry(|_, counts| sorted(counts))
    });

    let mut traces = BTreeMap::new();
    for (options, state_count) in [("--search full", 70 * 70), ("--reduce symmetry", 70 * 71 / 2)] {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().display();
        let cut = checked(&entry, &format!("{options} --max-states 1500 --checkpoint {path}"));
        assert_eq!(property(&cut, "apart")["verdict"], "undecided");

        for more in ["--threads 1".to_owned(), "--threads 3".to_owned(), format!("--resume {path}")] {
            let check = checked(&entry, &format!("{options} {more}"));
            assert_eq!(check["statistics"]["distinct"], state_count, "{options} {more}");
            assert_eq!(steps_to(&check, "apart"), Some(125));

            let steps = &property(&check, "apart")["trace"]["steps"];
            assert_eq!(traces.entry(options).or_insert_with(|| steps.clone()), steps, "{options} {more}");
        }
    }
}

#[test]
fn a_flaw_far_from_the_start_is_found_and_a_larger_proof_names_its_symmetry() {
    let entry = |bad: Option<u32>| {
        model_entry("model", move |()| {
            let design = counters(80, false).always("first is fine", move |_, it| Some(it.0[0]) != bad || it.0[1] > 70);
            design.symmetry(|_, counts| sorted(counts))
        })
    };

    let (code, text) = printed(&entry(Some(75)), "check model");
    assert_has(&text, "the condition of `first-is-fine` is true only in the second");
    assert_eq!(code, 1, "{text}");

    let (code, text) = printed(&entry(None), "check model --reduce symmetry");
    assert_has(text.rsplit_once("result:").unwrap().1, "the symmetry");
    assert_eq!(code, 0, "{text}");
}

#[test]
fn a_panic_is_a_violation_with_the_shortest_run() {
    let (code, text) = printed(&model_entry("model", |()| counters(13, false)), "check model");
    assert_has(&text, "handlers-behave is violated after 3 steps: `next_state` panicked: unlucky");
    assert_eq!(code, 1);

    // The goal is reached after the state in which it panics.
    let entry = model_entry("model", |()| counters(2, false).eventually("ends", |_, it| 6 / (it.0[0] + it.0[1]) == 1));
    let (code, text) = printed(&entry, "check model");
    assert_has(&text, "the condition of `ends` panicked: attempt to divide by zero");
    assert_eq!(code, 1);
}

#[test]
fn what_a_design_lacks_is_refused_with_the_reason() {
    let entry = model_entry("model", |()| counters(2, false));
    for (options, reason) in [
        ("--crashes 1", "has no nodes"),
        ("--crashes 1,server", "has no nodes"),
        ("--loss 1", "has no nodes"),
        ("--network fifo", "has no nodes"),
        ("--reduce symmetry", "declares no symmetry"),
        ("--reduce stale-messages", "has no nodes"),
    ] {
        let (code, text) = printed(&entry, &format!("check model {options}"));
        assert!(code == 2 && text.contains(reason), "{options}: {code}, {text}");
    }

    let entry = model_entry("model", |()| counters(2, false).for_each(0..2, |it, _| it.sometimes("any", |_, _| true)));
    assert_has(&printed(&entry, "check model").1, "`any` is a `sometimes` property within `for_each`");
}

#[test]
fn a_proof_of_liveness_names_its_fairness() {
    let entry = model_entry("model", |()| counters(2, true).eventually("moves", |_, counts| counts.0[1] == 2));
    assert_eq!(printed(&entry, "check model").0, 1);
    assert_has(&printed(&entry, "check model --fairness weak").1, "liveness assumes: weak fairness of each action");

    let entry = model_entry("model", |()| {
        let design = counters(2, true).eventually("moves", |_, counts| counts.0[1] == 2);
        design.fair(|counter| if *counter == 1 { Fair::weak("second") } else { Fair::NONE })
    });
    assert_has(&printed(&entry, "check model").1, "liveness assumes: weak fairness of \"second\"");
    assert_eq!(printed(&entry, "check model --fairness progress").0, 1);
}

/// `benches/tlc/compare.py` compares larger instances with TLC itself.
#[test]
fn the_example_has_the_counts_of_tlc_and_catches_its_deviations() {
    let entry = model_entry("in-sync", in_sync::design);
    let safety = "--property in-sync-replicas-are-complete";
    assert_eq!(checked(&entry, &format!("{safety} --reduce symmetry"))["statistics"]["distinct"], 3_502);
    assert_eq!(checked(&entry, &format!("{safety} --search full"))["statistics"]["distinct"], 20_448);
    assert_eq!(printed(&entry, "check in-sync -p replicas=2").0, 0);

    for deviation in ["truncate-to-watermark", "readmit-early"] {
        for command in ["check", "simulate"] {
            let (code, text) = printed(&entry, &format!("{command} in-sync -p replicas=2 --deviation {deviation}"));
            assert_has(&text, "in-sync-replicas-are-complete is violated");
            assert!(code == 1 && !text.contains("choose") && !text.contains("network"), "{text}");
        }
    }

    let (code, text) = printed(&entry, &format!("check in-sync -p replicas=2 {safety} --grow --work 1"));
    assert!(code == 0 && text.contains("entries") && !text.contains("crash"), "{text}");
}

#[test]
fn a_flaw_of_the_fairness_is_an_error_and_no_proof() {
    let with = |fair: fn(&usize) -> Fair| {
        model_entry("model", move |()| counters(2, true).eventually("moves", |_, it| it.0[1] == 2).fair(fair))
    };

    let two_levels = with(|counter| if *counter == 1 { Fair::weak("both") } else { Fair::strong("both") });
    let (code, text) = printed(&two_levels, "check model");
    assert_has(&text, "the class \"both\" is both weakly and strongly fair");
    assert!(code == 1 && text.contains("no verdict"), "{text}");

    let panics = with(|counter| if *counter == 1 { Fair::weak("second") } else { unreachable!() });
    let (code, text) = printed(&panics, "check model");
    assert_has(&text, "the function given to `fair` panicked");
    assert!(code == 1 && text.contains("no verdict"), "{text}");

    let (_, text) = printed(&with(|counter| Fair::strong(*counter)), "check model --fairness weak");
    assert_has(&text, "no class has more than `weak` in this check");

    let weak = with(|counter| Fair::weak(*counter));
    assert_has(&printed(&weak, "check model --fairness strong").1, "`--fairness strong` has no effect");
    assert!(!printed(&weak, "check model").1.contains("no class has more"));
}

#[test]
fn the_condition_of_a_deadlock_counts_only_in_final_states() {
    let entry = model_entry("model", |()| {
        counters(2, false).no_deadlock("ends", |_, it| 4 / it.0[0] == 2).symmetry(|_, counts| sorted(counts))
    });
    for search in ["auto", "full"] {
        let (code, text) = printed(&entry, &format!("check model --search {search}"));
        assert_eq!(code, 0, "{text}");
    }
}

#[test]
fn a_lock_that_a_design_has_written_passes() {
    let entry = model_entry("model", |()| counters(3, false).symmetry(|_, counts| sorted(counts)));
    let folder = tempfile::tempdir().unwrap();
    let spec = folder.path().join("model.toml");
    std::fs::write(&spec, "protocol = \"model\"\n\n[[check]]\nname = \"small\"\n").unwrap();

    for options in ["--update-lock", ""] {
        let (code, text) = printed(&entry, &format!("check {} {options}", spec.display()));
        assert_eq!(code, 0, "{text}");
    }
}

/// It starts at `starts`, and each step gives another number than the one before.
struct Tickets {
    starts: Vec<usize>,
    next: std::sync::atomic::AtomicUsize,
}

impl Model for Tickets {
    type State = usize;
    type Action = ();

    fn init_states(&self) -> Vec<usize> {
        self.starts.clone()
    }

    fn actions(&self, _: &usize, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, _: &usize, (): ()) -> Option<usize> {
        Some(self.next.fetch_add(1, std::sync::atomic::Ordering::Relaxed) % 3)
    }
}

#[test]
fn a_model_without_a_start_or_with_hidden_state_is_refused() {
    for (starts, reason) in [(vec![], "has no initial state"), (vec![7], "gives two results for one state")] {
        let entry = model_entry("model", move |()| {
            Design::new(Tickets { starts: starts.clone(), next: 0.into() }).always("any", |_, _| true)
        });

        for command in ["check", "simulate"] {
            let (code, text) = printed(&entry, &format!("{command} model"));
            assert!(code == 2 && text.contains(reason), "{command}: {code}, {text}");
        }
    }
}

/// A count, and a sign that only `Hash` reads.
#[derive(Clone, Debug, PartialEq)]
struct Signed(usize, f64);

impl std::hash::Hash for Signed {
    fn hash<H: std::hash::Hasher>(&self, hasher: &mut H) {
        (self.0, self.1.to_bits()).hash(hasher);
    }
}

/// Counts to 200, and may flip the sign at one count.
struct Flip(usize);

impl Model for Flip {
    type State = Signed;
    type Action = bool;

    fn init_states(&self) -> Vec<Signed> {
        vec![Signed(0, 0.0)]
    }

    fn actions(&self, state: &Signed, flips: &mut Vec<bool>) {
        flips.extend((state.0 < 200).then_some(false).into_iter().chain((state.0 == self.0).then_some(true)));
    }

    fn next_state(&self, &Signed(count, sign): &Signed, flips: bool) -> Option<Signed> {
        Some(if flips { Signed(count, -0.0) } else { Signed(count + 1, sign) })
    }
}

#[test]
fn a_state_whose_steps_are_repeated_has_the_steps_of_any_other() {
    // The steps of the state with the number 127 are repeated.
    let codes = [126, 127].map(|count| {
        let design = move |()| Design::new(Flip(count)).always("positive", |_, state| state.1.is_sign_positive());
        printed(&model_entry("model", design), "check model --search full --threads 1").0
    });
    assert!(codes[0] == codes[1] && codes[0] != 0, "{codes:?}");
}
