//! Designs with large states, many actions or long runs, and what their reports say.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use quorate::all_of;
use quorate::checker::{Design, model_entry};
use stateright::Model;

use super::declared::assert_has;
use super::designs::printed;

/// Counts to `last`, and starts again. At the start, each of `tag_count` further actions leads to a state without steps.
#[derive(Clone, Default)]
struct Counter {
    last: usize,
    tag_count: usize,
    ballast_length: usize,
    /// Whether each step changes all of the ballast.
    churns: bool,
    calls: Arc<AtomicUsize>,
}

#[derive(Clone, Debug, PartialEq, Hash)]
struct Count {
    count: usize,
    phase: usize,
    tag: usize,
    ballast: Vec<usize>,
}

impl Model for Counter {
    type State = Count;
    type Action = usize;

    fn init_states(&self) -> Vec<Count> {
        vec![Count { count: 0, phase: 0, tag: 0, ballast: vec![0; self.ballast_length] }]
    }

    fn actions(&self, state: &Count, tags: &mut Vec<usize>) {
        if state.tag == 0 {
            tags.extend(0..=if state.count == 0 { self.tag_count } else { 0 });
        }
    }

    fn next_state(&self, state: &Count, tag: usize) -> Option<Count> {
        self.calls.fetch_add(1, Ordering::Relaxed);
        let count = if state.count == self.last { 0 } else { state.count + 1 };
        let ballast = vec![if self.churns { count } else { 0 }; self.ballast_length];
        Some(Count { count, phase: count % 3, tag, ballast })
    }
}

fn check(model: &Counter, declare: fn(Design<Counter>) -> Design<Counter>, options: &str) -> (u8, String) {
    let model = model.clone();
    let entry = model_entry("model", move |()| declare(Design::new(model.clone())));
    printed(&entry, &format!("check model --threads 1 {options}"))
}

fn endless() -> Counter {
    Counter { last: usize::MAX, ..Counter::default() }
}

#[test]
fn calls_of_the_model_grow_in_proportion_to_the_enabled_actions() {
    let calls_with = |tag_count| {
        let model = Counter { last: 2, tag_count, ..Counter::default() };
        let (code, text) = check(&model, |it| it.eventually_always("stays", |_, it| it.count == 2), "--search full");
        assert_eq!(code, 1, "{text}");
        model.calls.load(Ordering::Relaxed)
    };
    assert!(calls_with(400) < 15 * calls_with(40));
}

#[test]
fn a_very_long_list_is_shown_by_its_size_and_the_run_replays() {
    let model = Counter { ballast_length: 30_000, churns: true, ..endless() };
    let entry = model_entry("model", move |()| Design::new(model.clone()).always("small", |_, it| it.count < 2));

    let (code, text) = printed(&entry, "check model --search full");
    assert_eq!(code, 1, "{text}");
    assert_has(&text, "count 1 -> 2");
    assert_has(&text, "<30000 items with checksum");
    assert!(text.len() < 2_000, "{text}");

    let (_, json) = printed(&entry, "check model --search full --output json");
    let report = serde_json::Deserializer::from_str(&json).into_iter::<serde_json::Value>().next().unwrap().unwrap();
    let abridged = report["checks"][0]["properties"][0]["trace"].clone();
    let checksum = abridged["start"].to_string().split('"').find(|it| it.starts_with("<30000")).unwrap().to_owned();
    let whole = abridged.to_string().replacen(&format!("\"{checksum}\""), &format!("{:?}", vec![0; 30_000]), 1);

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("trace.json");
    for trace in [abridged.to_string(), whole] {
        std::fs::write(&file, trace).unwrap();
        let (_, text) = printed(&entry, &format!("replay {}", file.display()));
        assert!(text.contains("confirmed") && !text.contains("not confirmed"), "{text}");
    }
}

#[test]
fn a_violation_whose_run_exceeds_the_memory_is_reported_without_it() {
    let model = Counter { ballast_length: 200, churns: true, ..endless() };
    let (code, text) = check(&model, |it| it.always("small", |_, it| it.count < 600), "--search full --memory 15M");

    assert_eq!(code, 1, "{text}");
    assert_has(&text, "violated in 600 steps");
    assert_has(&text, "the run for small is not shown: it needs more memory than the limit allows");
}

#[test]
fn an_undecided_design_names_only_the_field_without_a_bound() {
    let (code, text) = check(&endless(), |it| it.eventually("ends", |_, it| it.tag > 0), "--max-states 600");

    assert_eq!(code, 3, "{text}");
    let growing = text.split_once("still growing").expect(&text).1.split_once("field values").unwrap().0;
    assert!(growing.starts_with(" count up to") && !growing.contains("phase"), "{text}");
}

#[test]
fn a_false_condition_names_its_part_or_shows_the_state() {
    let evidence = |declare| check(&endless(), declare, "--search full --max-depth 9").1;

    let text = evidence(|it| it.always("sound", |_, it| all_of![it.tag == 0, it.phase < 2, it.count < 2]));
    assert_has(&text, "the condition is false: it.phase < 2");

    let text = evidence(|it| {
        it.always_step("rises", |_, old, new| {
            if new.phase > old.phase { Ok(()) } else { Err(format!("{} follows {}", new.phase, old.phase)) }
        })
    });
    assert_has(&text, "the condition is false of the last step: 0 follows 2");

    let text = evidence(|it| it.always("sound", |_, it| it.phase < 2));
    assert_has(&text, "is false in the state Count { count: 2, phase: 2, tag: 0, ballast: [] }");
}
