//! Distributed searches with threads in the place of processes.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use super::super::tests::{Numbers, sample, settings, without_time};
use super::super::{Exploration, Paths, Resources, Settings, Silent, Workers, explore, explore_with};
use super::{Allowance, Channel, Link, serve};
use crate::system::{
    Action, Evidence, Explain, PropertyCard, PropertySet, Snapshot, Successors, TransitionSystem, Word,
};

const PROCESSES: usize = 3;
const SIZE: u32 = 150_000;

type Queue = (Sender<Vec<u8>>, Mutex<Receiver<Vec<u8>>>);

/// A process, and the queues by sender, receiver and channel.
struct End<'a>(usize, &'a [[[Queue; 2]; PROCESSES]; PROCESSES]);

impl Link for End<'_> {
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
        self.1[self.0][to][channel as usize].0.send(message).unwrap();
    }

    fn receive(&self, from: usize, channel: Channel, _: &dyn Fn() -> bool) -> Result<Vec<u8>, String> {
        let queue = self.1[from][self.0][channel as usize].1.lock().unwrap();
        queue.recv_timeout(Duration::from_secs(120)).map_err(|error| error.to_string())
    }
}

fn distributed(build: &(dyn Fn() -> Box<dyn Explain> + Sync), settings: &Settings) -> Exploration {
    let queue = |(sender, receiver)| (sender, Mutex::new(receiver));
    let queues = &[(); PROCESSES].map(|()| [(); PROCESSES].map(|()| [channel(), channel()].map(queue)));
    std::thread::scope(|scope| {
        for process_ix in 1..PROCESSES {
            let allowance = Allowance { threads: process_ix, memory_bytes: None, disk: None };
            scope.spawn(move || serve(&End(process_ix, queues), allowance, &|_| Ok(build())).unwrap());
        }
        let resources = Resources { disk: None, workers: Some(Workers { link: &End(0, queues), job: "" }) };
        without_time(explore_with(&*build(), settings, &Silent, None, resources).unwrap())
    })
}

#[test]
#[ignore = "long; `.ci/run` runs it"]
fn workers_change_nothing_for_keys_of_any_width() {
    for (width, bits) in sample([(1, 1), (4, 16), (12, 20)]) {
        let build = || Box::new(Numbers::new(SIZE, width, bits).never(131_071)) as Box<dyn Explain>;
        let (expected, found) =
            (without_time(explore(&*build(), &settings(1), &Silent)), distributed(&build, &settings(1)));
        assert_eq!((found.statistics, found.findings), (expected.statistics, expected.findings));
    }
}

/// Without paths, a search drops the levels that it has expanded.
#[test]
fn workers_know_the_states_from_before_they_joined() {
    let build = || Box::new(Numbers::new(SIZE, 1, 1).never(SIZE).going_back()) as Box<dyn Explain>;
    let found = distributed(&build, &Settings { paths: Paths::None, ..settings(1) });
    assert_eq!(found.statistics.distinct, u64::from(SIZE));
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

    fn learned(&self) -> u64 {
        self.is_noticed.load(Ordering::Relaxed).into()
    }

    fn confirm(&self, _: &(dyn Fn() -> bool + Sync)) -> Result<bool, String> {
        if self.learned() == 0 { Ok(true) } else { Err("flawed".to_owned()) }
    }

    fn save_tables(&self) -> Option<Vec<u32>> {
        assert_eq!(self.learned(), 0, "the flaw must come after the workers have joined");
        Some(Vec::new())
    }

    fn restore_tables(&self, _: &[u32]) -> Result<(), String> {
        Ok(())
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
}

#[test]
#[ignore = "long; `.ci/run` runs it"]
fn the_leader_learns_what_only_a_worker_has_noticed() {
    for flaw in sample((131_067..131_072).flat_map(|number| [(number, false), (number, true)])) {
        let flawed = || Flawed { numbers: Numbers::new(SIZE, 1, 1), flaw, is_noticed: AtomicBool::new(false) };
        assert_eq!(distributed(&|| Box::new(flawed()), &settings(1)).refused.as_deref(), Some("flawed"), "{flaw:?}");
    }
}
