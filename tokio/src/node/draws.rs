//! Observes and steers the random numbers with which `select!` picks its first branch.
//!
//! tokio has no hook for them. But with a fixed seed, the n-th `block_on` of every runtime gets the same stream of
//! numbers, which a spare runtime can list in advance. One number drawn after a poll shows how many the task has used.
//! Numbers discarded before a poll decide which ones it gets. Nothing here depends on tokio's generator.

use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError, RwLock};

use tokio::runtime::{Builder, RngSeed};

use crate::task::refuse;

/// The range of the numbers is split into this many equal buckets. Each of up to 8 branches has a whole bucket.
pub(super) const BUCKETS: u8 = 16;
/// The first length of each stream.
const STREAM_LENGTH: usize = 512;
/// The most draws in one poll.
const DRAWS_MAX: usize = 10_000;

/// By poll of a step, and by draw in that poll: a bucket.
pub(super) type Buckets = BTreeMap<usize, BTreeMap<usize, u8>>;

/// The builder of every runtime.
pub(super) fn seeded() -> Builder {
    let mut builder = Builder::new_current_thread();
    builder.enable_time().start_paused(true).rng_seed(RngSeed::from_bytes(b"quorate"));
    builder
}

fn draw() -> u32 {
    tokio::macros::support::thread_rng_n(u32::MAX)
}

/// At least `length` numbers of the `block_on` with this index.
fn stream(step: usize, length: usize) -> Arc<[u32]> {
    static STREAMS: RwLock<Vec<Arc<[u32]>>> = RwLock::new(Vec::new());
    let known = STREAMS.read().unwrap_or_else(PoisonError::into_inner).get(step).cloned();
    if let Some(known) = known.filter(|known| known.len() >= length) {
        return known;
    }
    let mut guard = STREAMS.write().unwrap_or_else(PoisonError::into_inner);
    let streams = &mut *guard;
    let count = if step < streams.len() { step + 1 } else { 2 * step + 16 };
    streams.resize(count.max(streams.len()), Arc::default());
    // On another thread, because runtimes do not nest.
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let runtime = seeded().build().expect("a runtime without I/O");
            for (ix, known) in streams.iter_mut().enumerate().take(count) {
                let wanted = STREAM_LENGTH.max(if ix == step { 2 * length } else { 0 });
                runtime.block_on(async {
                    if known.len() < wanted {
                        *known = (0..wanted).map(|_| draw()).collect();
                    }
                });
            }
        });
    });
    Arc::clone(&guard[step])
}

/// The draws of one step.
pub(super) struct Draws {
    step: usize,
    stream: Arc<[u32]>,
    /// The index of the next number.
    position: usize,
    wanted: Buckets,
    drawn: Buckets,
}

impl Draws {
    /// `step` counts the runtime's earlier calls of `block_on`.
    pub(super) fn new(step: usize, wanted: Buckets) -> Self {
        Self { step, stream: stream(step, 1), position: 0, wanted, drawn: Buckets::new() }
    }

    /// Discards numbers until the next ones are in the wanted buckets.
    pub(super) fn before_poll(&mut self, poll: usize) {
        let Some(wanted) = self.wanted.remove(&poll) else { return };
        while !wanted.iter().all(|(ahead, wanted)| bucket(self.number(*ahead)) == *wanted) {
            draw();
            self.position += 1;
        }
    }

    /// Records the numbers that the task has used.
    pub(super) fn after_poll(&mut self, poll: usize) {
        let next = draw();
        for ix in 0..DRAWS_MAX {
            let number = self.number(0);
            self.position += 1;
            if number == next {
                return;
            }
            self.drawn.entry(poll).or_default().insert(ix, bucket(number));
        }
        refuse(&format!("a task has run `select!` {DRAWS_MAX} times without waiting: bound its loop"));
    }

    pub(super) fn into_drawn(self) -> Buckets {
        self.drawn
    }

    fn number(&mut self, ahead: usize) -> u32 {
        let ix = self.position + ahead;
        if ix >= self.stream.len() {
            self.stream = stream(self.step, ix + 1);
        }
        self.stream[ix]
    }
}

fn bucket(number: u32) -> u8 {
    ((u64::from(number) * u64::from(BUCKETS)) >> 32) as u8
}
