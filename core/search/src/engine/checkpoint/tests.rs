//! Tests of resuming at every level, and of damaged files.

use std::time::Duration;

use proptest::prelude::*;
use proptest::sample::Index;
use quorate_test_support::damage::config;
use serde_json::json;

use super::*;
use crate::engine::tests::{Numbers, explore, explore_keeping, explore_with, settings, without_time};
use crate::engine::{Decisions, Ended, Limits, Resources, Settings, Silent, StopReason, StopWhen};

fn checkpoints(folder: &Path, resume: bool) -> Checkpoints {
    Checkpoints {
        folder: folder.to_owned(),
        every: Duration::from_secs(60),
        identity: json!({ "size": 30_000 }),
        resume: resume.then(|| folder.to_owned()),
    }
}

fn numbers() -> Numbers {
    Numbers::new(30_000, 5, 20)
}

fn to_depth(depth: u32) -> Settings {
    Settings { limits: Limits { depth: Some(depth), ..Limits::default() }, ..settings(2) }
}

fn should_continue(folder: &Path, settings: &Settings, resume: bool) -> Decisions {
    explore_keeping(&numbers(), settings, &Silent, &checkpoints(folder, resume)).unwrap()
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn resuming_at_every_level_gives_the_same_result() {
        let folder = tempfile::tempdir().unwrap();
        let alone = without_time(explore(&numbers(), &settings(1), &Silent));
        let mut last = should_continue(folder.path(), &to_depth(0), false);
        for depth in 1..=alone.statistics().depth + 1 {
            last = should_continue(folder.path(), &to_depth(depth), true);
            assert_eq!(
                last.statistics().distinct,
                alone.statistics().widths.iter().take(depth as usize + 1).sum::<u64>()
            );
        }
        let last = without_time(last);
        assert_eq!((last.first().ended, last.findings()), (alone.first().ended, alone.findings()));
        assert_eq!(last.statistics(), alone.statistics());
    }
}

#[test]
fn search_resumes_after_stopping_within_a_level() {
    let folder = tempfile::tempdir().unwrap();
    let alone = without_time(explore(&numbers(), &settings(1), &Silent));
    let cut = Settings { limits: Limits { states: Some(20_000), ..Limits::default() }, ..settings(1) };
    assert!(should_continue(folder.path(), &cut, false).statistics().distinct < 30_000);
    assert_eq!(without_time(should_continue(folder.path(), &settings(1), true)).statistics(), alone.statistics());
}

#[test]
fn each_checkpoint_adds_one_file_however_many_levels_it_has() {
    let folder = tempfile::tempdir().unwrap();
    for (depth, resume) in [(9, false), (9, true), (20, true)] {
        should_continue(folder.path(), &to_depth(depth), resume);
    }

    let names = folder.path().read_dir().unwrap().map(|file| file.unwrap().file_name().into_string().unwrap());
    let levels = std::collections::BTreeSet::from_iter(names.filter(|name| name.starts_with("level")));
    assert_eq!(Vec::from_iter(levels), ["level-00000", "level-00010"]);

    let alone = without_time(explore(&numbers(), &settings(1), &Silent));
    assert_eq!(without_time(should_continue(folder.path(), &settings(1), true)).statistics(), alone.statistics());
}

fn refusal(folder: &Path, identity: Json) -> String {
    let checkpoints = Checkpoints { identity, ..checkpoints(folder, true) };
    explore_keeping(&numbers(), &settings(1), &Silent, &checkpoints).unwrap_err()
}

#[test]
fn damaged_or_mismatched_checkpoint_is_rejected() {
    let folder = tempfile::tempdir().unwrap();
    should_continue(folder.path(), &to_depth(9), false);
    let ours = || json!({ "size": 30_000 });
    let other = refusal(folder.path(), json!({ "size": 7 }));
    assert!(other.ends_with("to another search: search.size is 30000 in the checkpoint, but 7 in this run"), "{other}");
    for name in ["level-00000", "tables-0", "checkpoint"] {
        let file = folder.path().join(name);
        let whole = std::fs::read(&file).unwrap();
        let mut changed = whole.clone();
        if let Some(byte) = changed.last_mut() {
            *byte ^= 1;
        }
        for damaged in [&changed[..], &whole[..whole.len() / 2]] {
            std::fs::write(&file, damaged).unwrap();
            if damaged != whole {
                let reported = refusal(folder.path(), ours());
                assert!(reported.contains(name) && reported.contains("cut short or has changed"), "{reported}");
            }
        }
        std::fs::remove_file(&file).unwrap();
        assert!(refusal(folder.path(), ours()).contains(name));
        std::fs::write(&file, whole).unwrap();
    }
    let again = explore_keeping(&numbers(), &settings(1), &Silent, &checkpoints(folder.path(), false));
    assert_eq!(again.unwrap_err(), CheckpointError::Taken { path: folder.path().to_owned() }.to_string());
}

#[test]
fn two_runs_do_not_share_a_folder() {
    let folder = tempfile::tempdir().unwrap();
    let system = numbers();
    let first = Keeper::new(&checkpoints(folder.path(), false), &system, None).unwrap();
    assert!(Checkpoints::is_in_use(folder.path()));
    let second = Keeper::new(&checkpoints(folder.path(), false), &system, None);
    assert!(matches!(second, Err(CheckpointError::InUse { .. })));
    let elsewhere = Checkpoints { folder: folder.path().join("elsewhere"), ..checkpoints(folder.path(), true) };
    assert!(matches!(Keeper::new(&elsewhere, &system, None), Err(CheckpointError::InUse { .. })));
    drop(first);
    assert!(!Checkpoints::is_in_use(folder.path()));
    should_continue(folder.path(), &to_depth(3), false);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: quorate_test_support::effort::case_count(256), ..config() })]

    /// A part that is missing, doubled or changed, as disks and copies leave it.
    #[test]
    fn a_file_that_is_damaged_anywhere_is_refused_by_name(
        file in any::<Index>(),
        at in any::<Index>(),
        length in 1..500_usize,
        put in proptest::collection::vec(any::<u8>(), 0..20),
    ) {
        let folder = tempfile::tempdir().unwrap();
        should_continue(folder.path(), &to_depth(6), false);
        let mut names: Vec<_> = folder.path().read_dir().unwrap().map(|file| file.unwrap().file_name()).collect();
        names.sort();
        names.retain(|name| name != "lock");
        let name = file.get(&names);
        let whole = std::fs::read(folder.path().join(name)).unwrap();
        let mut damaged = whole.clone();
        let at = at.index(whole.len());
        damaged.splice(at..(at + length).min(whole.len()), put);
        std::fs::write(folder.path().join(name), &damaged).unwrap();
        if damaged != whole {
            let reported = refusal(folder.path(), json!({ "size": 30_000 }));
            prop_assert!(reported.contains(name.to_str().unwrap()), "{}", reported);
        }
    }

    /// The checksum is valid, but the manifest's content is wrong.
    #[test]
    fn altered_manifest_is_rejected(seed in any::<Index>(), put in any::<i64>()) {
        let folder = tempfile::tempdir().unwrap();
        should_continue(folder.path(), &to_depth(4), false);
        let kept = Folder::new(folder.path());
        let mut manifest: Json = serde_json::from_str(&kept.read_manifest().unwrap()).unwrap();
        let part = seed.get(&["/levels/1/parts/0/1", "/levels/1/parts/0/0", "/levels/2/file/bytes", "/tables/sum", "/version"]);
        let place = manifest.pointer_mut(part).unwrap();
        if *place != json!(put) {
            *place = json!(put);
            kept.write_manifest(&manifest.to_string()).unwrap();
            let reported = refusal(folder.path(), json!({ "size": 30_000 }));
            prop_assert!(reported.contains(folder.path().to_str().unwrap()), "{}", reported);
        }
    }
}

/// Collects the notes of a search.
#[derive(Default)]
struct Heard(std::sync::Mutex<Vec<String>>);

impl crate::engine::Progress for Heard {
    fn tick(&self, _: &Statistics, _: u64) {}

    fn note(&self, sentence: String) {
        self.0.lock().unwrap().push(sentence);
    }
}

/// Writing to `/dev/full` fails as on a full disk.
#[test]
fn a_full_disk_does_not_end_the_search() {
    let folder = tempfile::tempdir().unwrap();
    std::os::unix::fs::symlink("/dev/full", folder.path().join("level-00000.tmp")).unwrap();
    let heard = Heard::default();
    let often = Checkpoints { every: Duration::ZERO, ..checkpoints(folder.path(), false) };
    let kept = explore_keeping(&numbers(), &settings(1), &heard, &often).unwrap();
    assert_eq!(kept.statistics().distinct, 30_000);
    assert!(heard.0.into_inner().unwrap()[0].contains("could not be written"));
    assert!(!folder.path().join("checkpoint").exists());
}

#[test]
fn resumed_search_stops_at_the_same_finding() {
    let folder = tempfile::tempdir().unwrap();
    let stopping = Settings { stop_when: StopWhen::Violated, ..settings(1) };
    let alone = without_time(explore(&numbers(), &stopping, &Silent));
    should_continue(folder.path(), &Settings { stop_when: StopWhen::Violated, ..to_depth(4) }, false);
    assert_eq!(without_time(should_continue(folder.path(), &stopping, true)).findings(), alone.findings());
}

#[test]
fn a_condition_that_was_corrected_is_evaluated_for_all_states() {
    let folder = tempfile::tempdir().unwrap();
    let before = should_continue(folder.path(), &to_depth(6), false);
    assert_eq!(before.findings()[0], None);
    let corrected = numbers().never(4);
    let found = explore_keeping(&corrected, &settings(1), &Silent, &checkpoints(folder.path(), true)).unwrap();
    let alone = explore(&corrected, &settings(1), &Silent);
    assert_eq!(found.findings()[0].as_ref().map(|found| found.depth), Some(3));
    assert_eq!(found.findings(), alone.findings());
}

/// Writes a checkpoint as another build does.
fn of_another_build(system: &Numbers, depth: u32) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    explore_keeping(system, &to_depth(depth), &Silent, &checkpoints(folder.path(), false)).unwrap();
    let kept = Folder::new(folder.path());
    let mut manifest: Json = serde_json::from_str(&kept.read_manifest().unwrap()).unwrap();
    manifest["identity"]["build"] = json!("another");
    // Its property results may be stale, because that build had different properties.
    manifest["open"] = json!(0);
    kept.write_manifest(&manifest.to_string()).unwrap();
    folder
}

/// A depth with more than 10,000 states before it, far more than the same build compares.
const DEEP: u32 = 26;

#[test]
fn checkpoint_of_another_build_gives_the_same_result() {
    // The further steps lead to known states, so only the counts of steps differ.
    let changed = numbers().with_step(|_| Some(0));
    let alone = without_time(explore(&changed, &settings(1), &Silent));
    assert!(alone.statistics().widths[..DEEP as usize].iter().sum::<u64>() > 10_000);
    for depth in [0, 5, DEEP, alone.statistics().depth - 1] {
        let folder = of_another_build(&numbers(), depth);
        let resume = |settings| explore_keeping(&changed, &settings, &Silent, &checkpoints(folder.path(), true));
        // The second time, the checkpoint is one of this build.
        assert_eq!(resume(to_depth(0)).unwrap().statistics().depth, depth);
        let found = without_time(resume(settings(2)).unwrap());
        assert_eq!((found.findings(), found.statistics()), (alone.findings(), alone.statistics()));
    }
}

#[test]
fn another_build_with_other_states_in_a_late_level_is_refused() {
    // 511 is 24 steps from the start, and 8,191 is 36 without the shortcut.
    let shortcut = || numbers().with_step(|number| (number == 511).then_some(8_191));
    let disk = tempfile::tempdir().unwrap();
    for (old, new) in [(numbers(), shortcut()), (shortcut(), numbers())] {
        let folder = of_another_build(&old, DEEP);
        let manifest = Folder::new(folder.path()).read_manifest().unwrap();
        let often = Checkpoints { every: Duration::ZERO, ..checkpoints(folder.path(), true) };
        for disk in [None, Some(disk.path())] {
            let refused = explore_with(&new, &settings(2), &Silent, Some(&often), Resources { disk, workers: None });
            let refused = refused.unwrap_err();
            assert!(refused.contains("reaches other states at depth 25; resume with the program"), "{refused}");
        }
        assert_eq!(Folder::new(folder.path()).read_manifest().unwrap(), manifest);
    }
}

#[test]
fn a_level_with_as_many_other_states_is_refused() {
    let folder = of_another_build(&numbers().with_step(|number| (number == 0).then_some(20_001)), 1);
    let changed = numbers().with_step(|number| (number == 0).then_some(20_003));
    let refused = explore_keeping(&changed, &settings(1), &Silent, &checkpoints(folder.path(), true)).unwrap_err();
    assert!(refused.contains("reaches other states at depth 1;"), "{refused}");
}

#[test]
fn a_replay_that_runs_out_of_time_decides_nothing_and_keeps_the_checkpoint() {
    let folder = of_another_build(&numbers(), DEEP);
    let manifest = Folder::new(folder.path()).read_manifest().unwrap();
    let hurried = Settings { limits: Limits { time: Some(Duration::ZERO), ..Limits::default() }, ..settings(1) };
    let found = should_continue(folder.path(), &hurried, true);
    assert_eq!((found.first().ended, found.statistics().depth), (Ended::Cut(StopReason::Time), 0));
    assert_eq!(Folder::new(folder.path()).read_manifest().unwrap(), manifest);
}
