//! Searches of systems whose answers are known without a search.

use std::sync::Mutex;
use std::time::Duration;

use quorate_core::settle::{Question, answer};
use quorate_system::system::{
    Action, Evidence, Explain, PropertyCard, PropertyKind, PropertySet, ReportInternals, RestoreError, SavedTables,
    SearchInternals, SecondSearch, Snapshot, StepKind, Successors, TransitionSystem, Value, Word,
};
use quorate_test_support::effort::is_thorough;

use super::*;

/// Numbers `0..size`; from each a step to the next and, where it is even, one to its double. A state is not the number
/// but `width` words that are derived from it, so that their sizes vary unpredictably.
pub(super) struct Numbers {
    size: u32,
    width: usize,
    bits: u32,
    /// Where a third step leads, if there is one.
    back: fn(u32) -> Option<u32>,
    /// The number that must not be reached.
    never: u32,
    cards: Vec<PropertyCard>,
}

impl Numbers {
    pub(super) fn new(size: u32, width: usize, bits: u32) -> Self {
        let card = |name: &str, kind| PropertyCard::new(name, kind, "");
        let cards = vec![
            card("never-700", PropertyKind::Always),
            card("some-900", PropertyKind::Sometimes),
            card("none-left", PropertyKind::NoDeadlock),
            card("some-million", PropertyKind::Sometimes),
        ];
        Self { size, width, bits, back: |_| None, never: 700, cards }
    }

    /// Sets the number that must not be reached.
    pub(super) fn never(self, never: u32) -> Self {
        Self { never, ..self }
    }

    /// Adds a third step, which leads where `back` says.
    pub(super) fn with_step(self, back: fn(u32) -> Option<u32>) -> Self {
        Self { back, ..self }
    }

    /// Adds a step back to a third of each number, and keeps only a property of states.
    pub(super) fn going_back(mut self) -> Self {
        self.cards.truncate(1);
        Self { back: |number| Some(number / 3), ..self }
    }

    fn words(&self, number: u32) -> Box<[Word]> {
        let drawn = |ix: u32| (number + 1).wrapping_mul(0x9E37_79B1).wrapping_mul(2 * ix + 1) >> 7;
        let others = (1..self.width as u32).map(|ix| drawn(ix) & ((1 << (drawn(ix + 9) % self.bits)) - 1));
        [number].into_iter().chain(others).collect()
    }

    fn next(&self, number: u32) -> Vec<u32> {
        let doubled = number.is_multiple_of(2).then_some(number * 2);
        [Some(number + 1), doubled, (self.back)(number)]
            .into_iter()
            .flatten()
            .filter(|next| *next < self.size && *next != number)
            .collect()
    }
}

impl TransitionSystem for Numbers {
    fn word_count(&self) -> usize {
        self.width
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        vec![self.words(0)]
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        out.clear();
        for next in self.next(state[0]) {
            for (position, word) in self.words(next).iter().enumerate() {
                if *word != state[position] {
                    out.edit(position, *word);
                }
            }
            out.finish_if_edited(StepKind::Deliver, true);
        }
    }

    fn properties(&self) -> &[PropertyCard] {
        &self.cards
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        let finds = [state[0] == self.never, state[0] == 900, true, state[0] == 1_000_000];
        PropertySet::of(finds.len(), |ix| finds[ix] && open.contains(ix))
    }

    /// Finds the steps from the forbidden number back to 0.
    fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet {
        if (before[0], after[0]) == (self.never, 0) { open } else { PropertySet::EMPTY }
    }

    fn internals(&self) -> SearchInternals<'_> {
        SearchInternals { tables: self, ..SearchInternals::NONE }
    }
}

impl SavedTables for Numbers {
    fn save_tables(&self) -> Option<Vec<u32>> {
        Some(vec![self.size])
    }

    fn restore_tables(&self, saved: &[u32]) -> Result<(), RestoreError> {
        if *saved == [self.size] { Ok(()) } else { Err(RestoreError::ModelChanged) }
    }

    fn can_restore_tables(&self, _: &[u32]) -> bool {
        true
    }

    fn is_restored_exactly(&self) -> bool {
        true
    }

    fn learned(&self) -> u64 {
        0
    }
}

impl Explain for Numbers {
    fn action(&self, state: &[Word], index: usize) -> Action {
        Action::Timeout { node: "counter".to_owned(), timer: Value::Int(self.next(state[0])[index].into()) }
    }

    fn snapshot(&self, _: &[Word]) -> Snapshot {
        Snapshot::default()
    }

    fn evidence(&self, _: &[Word], _: usize) -> Option<Evidence> {
        None
    }

    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        None
    }

    fn report_internals(&self) -> ReportInternals<'_> {
        ReportInternals::NONE
    }
}

pub(super) fn settings(threads: usize) -> Settings {
    Settings { threads, paths: Paths::All, ..Settings::default() }
}

/// The settled verdicts of the full search.
pub(crate) fn explore(system: &dyn Explain, settings: &Settings, progress: &dyn Progress) -> Decisions {
    explore_with(system, settings, progress, None, Resources::default()).expect("only checkpoints and disks fail")
}

/// Like [`explore`], with checkpoints.
pub(crate) fn explore_keeping(
    system: &dyn Explain,
    settings: &Settings,
    progress: &dyn Progress,
    checkpoints: &Checkpoints,
) -> Result<Decisions, String> {
    explore_with(system, settings, progress, Some(checkpoints), Resources::default())
}

/// Like [`explore`], with any of checkpoints, a disk and workers.
pub(super) fn explore_with(
    system: &dyn Explain,
    settings: &Settings,
    progress: &dyn Progress,
    checkpoints: Option<&Checkpoints>,
    resources: Resources<'_>,
) -> Result<Decisions, String> {
    let question = Question::of_system(system, settings).with(checkpoints, resources);
    #[allow(clippy::disallowed_methods, reason = "the test asks for this search")]
    let answer = answer(&question, progress).map_err(|error| error.to_string())?;
    Ok(answer.decided().decisions().clone())
}

pub(super) fn without_time(mut decisions: Decisions) -> Decisions {
    let statistics = &mut decisions.first_mut().statistics;
    (statistics.elapsed_us, statistics.graph_us, statistics.peak_bytes) = (0, 0, 0);
    decisions
}

/// Every third case outside of CI, because each takes seconds without optimisation.
pub(super) fn sample<T>(cases: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
    cases.into_iter().enumerate().filter(|(ix, _)| ix % 3 == 1 || is_thorough()).map(|(_, case)| case)
}

#[test]
fn threads_change_nothing() {
    let system = Numbers::new(100_000, 7, 15);
    let alone = without_time(explore(&system, &settings(1), &Silent));
    for threads in [2, 8] {
        assert_eq!(without_time(explore(&system, &settings(threads), &Silent)).findings(), alone.findings());
    }
}

#[test]
fn paths_are_shortest_and_every_property_has_a_verdict() {
    let found = explore(&Numbers::new(1_000, 2, 9), &settings(1), &Silent);
    let verdict = |ix: usize| found.verdict(ix, Numbers::new(1, 1, 1).cards[ix].kind);
    assert_eq!(
        [0, 1, 2, 3].map(verdict),
        [Verdict::Violated, Verdict::Reachable, Verdict::Violated, Verdict::Unreachable]
    );
    let path = found.findings()[0].as_ref().and_then(|finding| finding.path.clone()).expect("it was asked for");
    assert_eq!(path.states.last().map(|state| state[0]), Some(700));
    assert_eq!(path.steps.len(), shortest(700));
    let numbers: Vec<u32> = path.states.iter().map(|state| state[0]).collect();
    assert!(numbers.windows(2).all(|pair| Numbers::new(1_000, 1, 1).next(pair[0]).contains(&pair[1])));
}

fn shortest(target: u32) -> usize {
    let system = Numbers::new(2_000, 1, 1);
    let mut reached = std::collections::BTreeSet::from([0]);
    for steps in 0.. {
        if reached.contains(&target) {
            return steps;
        }
        let next: Vec<u32> = reached.iter().flat_map(|number| system.next(*number)).collect();
        reached.extend(next);
    }
    unreachable!("every number is reached")
}

#[test]
fn a_search_that_was_cut_never_says_holds() {
    let system = Numbers::new(50_000, 2, 9);
    let limits = |limits| Settings { limits, ..settings(1) };
    let cut = |settings: &Settings| {
        let found = explore(&system, settings, &Silent);
        assert_eq!(found.verdict(3, PropertyKind::Sometimes), found.verdict(3, PropertyKind::Always));
        (found.first().ended, found.statistics().distinct < 50_000)
    };
    let by = |how| (Ended::Cut(how), true);
    assert_eq!(cut(&limits(Limits { states: Some(5_000), ..Limits::default() })), by(StopReason::States));
    assert_eq!(cut(&limits(Limits { depth: Some(9), ..Limits::default() })), by(StopReason::Depth));
    assert_eq!(cut(&limits(Limits { time: Some(Duration::ZERO), ..Limits::default() })), by(StopReason::Time));
    assert_eq!(cut(&limits(Limits { memory_bytes: Some(50_000), ..Limits::default() })), by(StopReason::Memory));
}

#[test]
fn a_depth_limit_beyond_the_last_level_cuts_nothing() {
    let system = Numbers::new(3_000, 2, 9);
    let depth = explore(&system, &settings(1), &Silent).statistics().depth;
    for (limit, ended) in [(depth - 1, Ended::Cut(StopReason::Depth)), (depth, Ended::Complete)] {
        let settings = Settings { limits: Limits { depth: Some(limit), ..Limits::default() }, ..settings(1) };
        assert_eq!(explore(&system, &settings, &Silent).first().ended, ended);
    }
}

#[test]
fn a_violating_step_beyond_the_depth_limit_leaves_its_property_undecided() {
    let mut system = Numbers { back: |_| Some(0), ..Numbers::new(4, 1, 1).never(3) };
    system.cards[0].kind = PropertyKind::AlwaysStep;
    for (depth, verdict) in [(3, Verdict::Undecided(StopReason::Depth)), (4, Verdict::Violated)] {
        let settings = Settings { limits: Limits { depth: Some(depth), ..Limits::default() }, ..settings(1) };
        assert_eq!(explore(&system, &settings, &Silent).verdict(0, PropertyKind::AlwaysStep), verdict);
    }
}

#[test]
fn search_stops_after_the_level_of_its_finding() {
    let system = Numbers::new(100_000, 2, 9);
    for threads in [1, 3] {
        let stop_when = StopWhen::AllFound(PropertySet::EMPTY.with(0).with(1));
        let found = explore(&system, &Settings { stop_when, ..settings(threads) }, &Silent);
        assert_eq!(found.first().ended, Ended::Stopped);
        assert_eq!(found.statistics().depth as usize, shortest(900).max(shortest(700)));
        assert_eq!(found.verdict(3, PropertyKind::Sometimes), Verdict::Undecided(StopReason::Stopped));
    }
}

/// The memory for analysing the graph is unknown in advance, so the analysis stops when it reaches the limit.
#[test]
fn liveness_analysis_stops_at_the_memory_limit() {
    for kind in [PropertyKind::Eventually, PropertyKind::AlwaysPossible] {
        let mut numbers = Numbers { back: |_| Some(0), ..Numbers::new(30_000, 3, 9) };
        numbers.cards[2].kind = kind;
        let within = |memory_bytes| {
            let limits = Limits { memory_bytes, ..Limits::default() };
            explore(&numbers, &Settings { limits, ..settings(1) }, &Silent)
        };
        let all = within(None);
        assert_eq!((all.first().graph_cut, all.verdict(2, kind)), (None, Verdict::Violated));
        let found = within(Some(all.statistics().peak_bytes));
        assert_eq!(
            (found.first().ended, found.first().graph_cut),
            (Ended::Complete, Some(StopReason::Memory)),
            "{kind:?}"
        );
        assert_eq!(found.verdict(2, kind), Verdict::Undecided(StopReason::Memory));
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn every_state_is_counted_once_however_wide_the_words_become() {
        for (width, bits) in sample([(1, 1), (3, 9), (6, 20), (12, 22), (30, 22), (60, 22), (85, 22)]) {
            let found = explore(&Numbers::new(30_000, width, bits), &settings(2), &Silent);
            assert_eq!(found.statistics().distinct, 30_000, "{width} words of up to {bits} bits");
            assert_eq!(found.first().ended, Ended::Complete);
        }
    }

    /// Every state has a step back to the first level, which is long gone from memory.
    #[test]
    #[ignore = "long"]
    fn a_disk_replaces_memory_for_keys_of_any_width() {
        for (width, memory_bytes) in sample([(1, 1 << 20), (5, 2 << 20), (12, 4 << 20)]) {
            let system = Numbers { back: |_| Some(0), ..Numbers::new(200_000, width, 20).never(199_999) };
            let expected = without_time(explore(&system, &settings(2), &Silent));
            let limits = Limits { memory_bytes: Some(memory_bytes), ..Limits::default() };
            let settings = Settings { limits, ..settings(2) };
            let folder = std::env::temp_dir();
            assert_eq!(explore(&system, &settings, &Silent).first().ended, Ended::Cut(StopReason::Memory));
            let resources = Resources { disk: Some(&folder), workers: None };
            let found = without_time(explore_with(&system, &settings, &Silent, None, resources).unwrap());
            assert_eq!(
                (found.statistics(), found.findings()),
                (expected.statistics(), expected.findings()),
                "{width} words"
            );
        }
    }

    /// A search may fit in memory while its graph does not. This is detected before the graph is built.
    #[test]
    #[ignore = "long"]
    fn a_graph_that_does_not_fit_is_not_begun() {
        let mut numbers = Numbers::new(if is_thorough() { 1_000_000 } else { 250_000 }, 1, 1);
        numbers.cards[2].kind = PropertyKind::Eventually;
        let within = |memory_bytes| {
            let limits = Limits { memory_bytes, ..Limits::default() };
            explore(&numbers, &Settings { limits, ..settings(1) }, &Silent)
        };
        let whole = within(None);
        assert_eq!((whole.first().graph_cut, whole.verdict(2, PropertyKind::Eventually)), (None, Verdict::Violated));
        let most = whole.statistics().peak_bytes;
        let found = within(Some(most - 1));
        assert_eq!((found.first().ended, found.first().graph_cut), (Ended::Complete, Some(StopReason::Memory)));
        assert_eq!(found.verdict(2, PropertyKind::Eventually), Verdict::Undecided(StopReason::Memory));
        assert_eq!(found.verdict(0, PropertyKind::Always), Verdict::Violated);
        assert!(found.statistics().peak_bytes < most);
    }

    /// Progress reports the queued states between rounds, and 0 at the end.
    #[test]
    #[ignore = "long"]
    fn progress_reports_queued_states() {
        #[derive(Default)]
        struct Recorder(Mutex<Vec<(u64, u64)>>);
        impl Progress for Recorder {
            fn tick(&self, statistics: &Statistics, queued: u64) {
                self.0.lock().unwrap().push((statistics.distinct, queued));
            }
        }
        for threads in [1, 2] {
            let reported = Recorder::default();
            let numbers = Numbers::new(300_000, 3, 9);
            let found = explore(&numbers, &Settings { stop_when: StopWhen::Never, ..settings(threads) }, &reported);
            let reported = reported.0.into_inner().unwrap();
            assert!(reported.iter().all(|(distinct, queued)| distinct + queued <= 2 * found.statistics().distinct));
            assert!(reported.iter().any(|(_, queued)| *queued > 1_000));
            assert_eq!(reported.last(), Some(&(300_000, 0)));
        }
    }
}

/// An analysis reports progress after its first pass over a level or over the finished graph.
#[test]
fn an_interruption_ends_an_analysis_before_its_first_pass() {
    struct InterruptAt {
        phase: Phase,
        has_begun: Mutex<bool>,
    }
    impl Progress for InterruptAt {
        fn tick(&self, _: &Statistics, _: u64) {
            assert!(!self.interrupted(), "{:?} has continued", self.phase);
        }

        fn phase(&self, phase: Phase) {
            *self.has_begun.lock().unwrap() |= phase == self.phase;
        }

        fn interrupted(&self) -> bool {
            *self.has_begun.lock().unwrap()
        }
    }

    for (phase, kind) in [(Phase::Liveness, PropertyKind::Eventually), (Phase::Deadlocks, PropertyKind::NoDeadlock)] {
        let mut numbers = Numbers { back: |_| Some(0), ..Numbers::new(300, 3, 9) };
        numbers.cards[2].kind = kind;

        let found = explore(&numbers, &settings(1), &InterruptAt { phase, has_begun: Mutex::new(false) });
        assert_eq!(found.verdict(2, kind), Verdict::Undecided(StopReason::Interrupted));
    }
}
