//! Distributed searches with threads in the place of processes.

use std::array::from_fn;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use quorate_system::system::{
    Action, Confirmation, Evidence, Explain, Observation, PropertyCard, PropertySet, ReportInternals, RestoreError,
    SavedTables, SearchInternals, SecondSearch, Snapshot, Successors, TransitionSystem, Unsound, Word,
};

use super::super::tests::{Numbers, explore, explore_with, sample, settings, without_time};
use super::super::{Decisions, Ended, Paths, Resources, Settings, Silent, StopReason, Workers};
use super::{Allowance, Channel, Link, LinkEnd, LinkEndCause, serve};

const PROCESSES: usize = 3;
const SIZE: u32 = 150_000;

type Queue = (Sender<Vec<u8>>, Mutex<Receiver<Vec<u8>>>);

struct Network {
    /// By sender, receiver and channel.
    queues: [[[Queue; Channel::COUNT]; PROCESSES]; PROCESSES],
    /// How many more messages the leader receives before all connections break.
    messages_left: AtomicUsize,
}

/// A process in its network.
struct End(usize, Arc<Network>);

impl Link for End {
    fn shares_memory(&self) -> bool {
        false
    }

    fn process_ix(&self) -> usize {
        self.0
    }

    fn process_count(&self) -> usize {
        PROCESSES
    }

    fn name(&self, process_ix: usize) -> String {
        process_ix.to_string()
    }

    fn claim(&self) -> bool {
        true
    }

    fn release(&self) {}

    fn send(&self, to: usize, channel: Channel, message: Vec<u8>) {
        self.1.queues[self.0][to][channel as usize].0.send(message).unwrap();
    }

    fn receive(&self, from: usize, channel: Channel, _: &dyn Fn() -> bool) -> Result<Vec<u8>, LinkEnd> {
        let queue = self.1.queues[from][self.0][channel as usize].1.lock().unwrap();
        while self.1.messages_left.load(Ordering::Relaxed) > 0 {
            if let Ok(message) = queue.recv_timeout(Duration::from_millis(10)) {
                self.1.messages_left.fetch_sub(usize::from(self.0 == 0), Ordering::Relaxed);
                return Ok(message);
            }
        }
        Err(LinkEnd { cause: LinkEndCause::Lost, sentence: "lost a worker".to_owned() })
    }
}

type Build<'a> = &'a (dyn Fn() -> Box<dyn Explain> + Sync);

fn distributed(build: Build<'_>, settings: &Settings) -> Decisions {
    breaking_after(usize::MAX, build, settings).0
}

/// Searches in a network that breaks when the leader has received so many messages. Also returns how many it received.
fn breaking_after(messages_max: usize, build: Build<'_>, settings: &Settings) -> (Decisions, usize) {
    fn queue(_: usize) -> Queue {
        let (sender, receiver) = channel();
        (sender, Mutex::new(receiver))
    }
    let queues = from_fn(|_| from_fn(|_| from_fn(queue)));
    let network = Arc::new(Network { queues, messages_left: messages_max.into() });
    let links: [Arc<dyn Link>; PROCESSES] = from_fn(|ix| Arc::new(End(ix, Arc::clone(&network))) as _);

    let found = std::thread::scope(|scope| {
        for link in &links[1..] {
            let allowance = Allowance { threads: link.process_ix(), memory_bytes: None, disk: None };
            let network = &network;
            scope.spawn(move || {
                if !matches!(quorate_system::running::caught(|| serve(link, allowance, &|_| Ok(build()))), Ok(Ok(()))) {
                    assert_eq!(network.messages_left.swap(0, Ordering::Relaxed), 0, "a worker has failed");
                }
            });
        }
        let resources = Resources { disk: None, workers: Some(Workers { link: &links[0], job: "" }) };
        without_time(explore_with(&*build(), settings, &Silent, None, resources).unwrap())
    });
    (found, messages_max - network.messages_left.load(Ordering::Relaxed))
}

#[test]
fn a_violation_keeps_its_path_when_the_workers_are_lost() {
    let build = || Box::new(Numbers::new(66_000, 1, 1).never(4_095).going_back().with_step(|_| None)) as _;
    let (whole, message_count) = breaking_after(usize::MAX, &build, &settings(1));
    assert!(whole.findings()[0].as_ref().is_some_and(|finding| finding.path.is_some()));

    // The last messages are parcels for the path. Those before them belong to the levels after the violation.
    let (while_retracing, _) = breaking_after(message_count - 1, &build, &settings(1));
    assert_eq!((while_retracing.first().ended, while_retracing.findings()), (Ended::Complete, whole.findings()));
    let (while_searching, _) = breaking_after(message_count * 3 / 4, &build, &settings(1));
    assert_eq!(
        (while_searching.first().ended, while_searching.findings()),
        (Ended::Cut(StopReason::Interrupted), whole.findings())
    );
}

/// Without paths, a search drops the levels that it has expanded.
#[test]
fn workers_know_the_states_from_before_they_joined() {
    let build = || Box::new(Numbers::new(SIZE, 1, 1).never(SIZE).going_back()) as Box<dyn Explain>;
    let found = distributed(&build, &Settings { paths: Paths::None, ..settings(1) });
    assert_eq!(found.statistics().distinct, u64::from(SIZE));
}

/// Notices a wrong declaration in one state: when it is expanded, or else when it is evaluated.
struct Flawed {
    numbers: Numbers,
    flaw: (Word, bool),
    is_noticed: AtomicBool,
}

impl TransitionSystem for Flawed {
    fn word_count(&self) -> usize {
        1
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        self.numbers.initial()
    }

    /// The flawed state has no successor, so no new word leads the leader to it.
    fn successors(&self, state: &[Word], out: &mut Successors) {
        self.is_noticed.fetch_or(self.flaw == (state[0], true), Ordering::Relaxed);
        if state[0] == self.flaw.0 { out.clear() } else { self.numbers.successors(state, out) }
    }

    fn properties(&self) -> &[PropertyCard] {
        &self.numbers.properties()[..1]
    }

    fn findings(&self, state: &[Word], _: PropertySet) -> PropertySet {
        self.is_noticed.fetch_or(self.flaw == (state[0], false), Ordering::Relaxed);
        PropertySet::EMPTY
    }

    fn step_findings(&self, _: &[Word], _: &[Word], _: PropertySet) -> PropertySet {
        PropertySet::EMPTY
    }

    fn internals(&self) -> SearchInternals<'_> {
        SearchInternals { confirmation: self, tables: self, ..SearchInternals::NONE }
    }
}

impl Confirmation for Flawed {
    fn confirm(&self, _: &(dyn Fn() -> bool + Sync)) -> Result<bool, Unsound> {
        if self.learned() == 0 { Ok(true) } else { Err(Unsound::Reduction { report: "flawed".to_owned() }) }
    }

    fn confirm_so_far(&self, _: &(dyn Fn() -> bool + Sync)) -> bool {
        true
    }

    fn has_sound_paths(&self, _: &(dyn Fn() -> bool + Sync)) -> bool {
        false
    }

    fn observation(&self) -> Option<Observation> {
        None
    }
}

impl SavedTables for Flawed {
    fn save_tables(&self) -> Option<Vec<u32>> {
        assert_eq!(self.learned(), 0, "the flaw must come after the workers have joined");
        Some(Vec::new())
    }

    fn restore_tables(&self, _: &[u32]) -> Result<(), RestoreError> {
        Ok(())
    }

    fn can_restore_tables(&self, _: &[u32]) -> bool {
        true
    }

    fn is_restored_exactly(&self) -> bool {
        true
    }

    fn learned(&self) -> u64 {
        self.is_noticed.load(Ordering::Relaxed).into()
    }
}

impl Explain for Flawed {
    fn action(&self, state: &[Word], index: usize) -> Action {
        self.numbers.action(state, index)
    }

    fn snapshot(&self, state: &[Word]) -> Snapshot {
        self.numbers.snapshot(state)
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

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn workers_change_nothing_for_keys_of_any_width() {
        for (width, bits) in sample([(1, 1), (4, 16), (12, 20)]) {
            let build = || Box::new(Numbers::new(SIZE, width, bits).never(131_071)) as Box<dyn Explain>;
            let expected = without_time(explore(&*build(), &settings(1), &Silent));
            let found = distributed(&build, &settings(1));
            assert_eq!((found.statistics(), found.findings()), (expected.statistics(), expected.findings()));
        }
    }

    #[test]
    #[ignore = "long"]
    fn the_leader_learns_what_only_a_worker_has_noticed() {
        for flaw in sample((131_067..131_072).flat_map(|number| [(number, false), (number, true)])) {
            let flawed = || Flawed { numbers: Numbers::new(SIZE, 1, 1), flaw, is_noticed: AtomicBool::new(false) };
            assert_eq!(
                distributed(&|| Box::new(flawed()), &settings(1)).first().unsound.as_deref(),
                Some("flawed"),
                "{flaw:?}"
            );
        }
    }
}
