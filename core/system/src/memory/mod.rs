//! Enforces a memory limit by what the process really allocates.
//!
//! A search adds up its own tables, but cannot see the heap behind a protocol's states. So it also watches how much the
//! process grows. One [`Ceiling`] bounds that for a whole run, with all its checks and searches, and each [`Meter`] reads it.
//! A meter also has the limit of its own check. Checks that run at the same time share one heap, so there it allows for
//! the limits of the others. Only Linux reports the size; elsewhere the tables alone count.
//!
//! The memory of a [`Child`] counts as growth of this process.

pub mod guard;
mod processes;

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};

pub use self::processes::Child;
use self::processes::{children_bytes, code_bytes, lacks_addresses, own_bytes};

/// Smaller limits are lost in the noise of the allocator and of other threads.
const LIMIT_BYTES_MIN: u64 = 16 << 20;
/// Reading the size of the process takes some ten microseconds.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(2);
/// A process is assumed to grow by less than this in one interval.
const GROWTH_BYTES_PER_INTERVAL_MAX: u128 = 256 << 20;
const INTERVALS_PER_SAMPLE_MAX: u128 = 16;

/// The sum of the limits of all meters. No limit counts as `u64::MAX`.
static RESERVED_BYTES: Mutex<u128> = Mutex::new(0);

/// The size of the process before the oldest [`Ceiling`], and the sum of the limits of all. Tests have several runs at once.
static CEILINGS: Mutex<(u64, u128)> = Mutex::new((0, 0));
/// The largest size that each [`Usage`] has seen.
static PEAKS: Mutex<Vec<Arc<AtomicU64>>> = Mutex::new(Vec::new());
/// How often some meter or child was over its limit.
static SHORTAGE_COUNT: AtomicU64 = AtomicU64::new(0);
/// Above a ceiling a search may still add this much, so that small ones can run in what the allocator has kept.
const SLACK_BYTES: u64 = 1 << 20;

/// A search ends at its limit. What follows, such as minimising its findings, may take this fraction more.
const RESERVE_DIVISOR: u128 = 8;

/// From this limit on, the whole process stays within a quarter more. The program's code would fill a smaller one.
const PROMISED_BYTES_MIN: u128 = 128 << 20;
/// What meters do not see: the heap before the run, and the growth between two samples. Larger tables grow in larger steps.
const UNSEEN_BYTES_MIN: u128 = 12 << 20;
const UNSEEN_DIVISOR: u128 = 16;

/// How large the process may become.
#[derive(Clone, Copy, Debug)]
struct Bounds {
    search_bytes: u128,
    /// For what follows a search.
    with_reserve_bytes: u128,
}

impl Bounds {
    const NONE: Self = Self { search_bytes: u128::MAX, with_reserve_bytes: u128::MAX };

    /// Allows growth by `limit_bytes`.
    fn of_growth(start_bytes: u64, limit_bytes: u128) -> Self {
        let search_bytes = u128::from(start_bytes) + limit_bytes;
        Self { search_bytes, with_reserve_bytes: search_bytes + limit_bytes / RESERVE_DIVISOR }
    }

    /// Also keeps the process, with its code, within a quarter more than the limit. Most of the reserve goes first. For example,
    /// 128 MiB and 35 of code leave 109 for a search, and 4 in reserve.
    fn of_process(start_bytes: u64, limit_bytes: u128, code_bytes: u64) -> Self {
        let promised = limit_bytes.max(PROMISED_BYTES_MIN) / 4 * 5;
        let unseen = UNSEEN_BYTES_MIN.max(limit_bytes / UNSEEN_DIVISOR);
        // A program whose code is as large as its limit must still be able to search.
        let growth = (promised - unseen).saturating_sub(code_bytes.into()).max(promised / 2);

        let size_max = u128::from(start_bytes) + growth;
        let usual = Self::of_growth(start_bytes, limit_bytes);
        Self {
            search_bytes: usual.search_bytes.min(size_max - limit_bytes / RESERVE_DIVISOR / 4),
            with_reserve_bytes: usual.with_reserve_bytes.min(size_max),
        }
    }

    /// The tighter of each bound.
    fn and(self, other: Self) -> Self {
        Self {
            search_bytes: self.search_bytes.min(other.search_bytes),
            with_reserve_bytes: self.with_reserve_bytes.min(other.with_reserve_bytes),
        }
    }
}

/// Ends spare child processes when the memory is short, and returns whether there were any. [`on_shortage`] sets it.
static RELIEF: OnceLock<fn() -> bool> = OnceLock::new();

/// Sets the function that ends spare children before a search runs out of memory. It returns whether there were any.
pub fn on_shortage(relief: fn() -> bool) {
    RELIEF.get_or_init(|| relief);
}

/// The part of each process, if several share a limit. A part that is too small to watch would hold not even the tables.
pub fn part_of(limit_bytes: u64, process_count: usize) -> u64 {
    (limit_bytes / process_count as u64).max(limit_bytes.min(LIMIT_BYTES_MIN))
}

impl Child {
    /// The limit that its growth exceeds, or that the growth of all models exceeds for the searches that run.
    ///
    /// A search cannot look at its meter while it waits for a model, so the code that waits asks this.
    pub fn exceeded_limit(&self, limit_bytes: Option<u64>) -> Option<u64> {
        let (own, of_all) = self.model_growth_bytes()?;
        exceeded(limit_bytes, own).or_else(|| exceeded(reserved_bytes(), of_all))
    }
}

/// The sum of the limits of the searches that run, if there are any, and all have one.
fn reserved_bytes() -> Option<u64> {
    u64::try_from(*lock(&RESERVED_BYTES)).ok().filter(|reserved| *reserved > 0)
}

/// Returns the limit and records a shortage, if more than that is used.
fn exceeded(limit_bytes: Option<u64>, used_bytes: u64) -> Option<u64> {
    let limit = limit_bytes.filter(|limit| used_bytes > LIMIT_BYTES_MIN.max(*limit))?;
    note_shortage();
    Some(limit)
}

fn note_shortage() {
    SHORTAGE_COUNT.fetch_add(1, Ordering::Relaxed);
}

/// The memory of the process and its children at some moment, in bytes, if it is known.
#[derive(Clone, Copy, Debug)]
pub struct Resident(Option<u64>);

impl Resident {
    pub fn now() -> Self {
        let bytes = own_bytes().map(|own| own + children_bytes());
        for peak in lock(&PEAKS).iter() {
            peak.fetch_max(bytes.unwrap_or_default(), Ordering::Relaxed);
        }
        Self(bytes)
    }

    /// How much the process has grown since.
    pub fn grown_bytes(self) -> u64 {
        self.0.zip(Self::now().0).map_or(0, |(start, now)| now.saturating_sub(start))
    }
}

/// Limits the growth of the process for all searches together, until it is dropped.
///
/// The allocator keeps the memory of a search that has ended. The next one reuses that, and may then grow by its whole
/// limit again.
#[derive(Debug)]
pub struct Ceiling {
    limit_bytes: u64,
}

impl Ceiling {
    /// `None` if the size of the process is unknown, or the limit is too small to watch.
    pub fn new(limit_bytes: Option<u64>) -> Option<Self> {
        let limit_bytes = limit_bytes.filter(|limit| *limit >= LIMIT_BYTES_MIN)?;
        let now = own_bytes()?;
        let (start, sum) = &mut *lock(&CEILINGS);
        if *sum == 0 {
            *start = now;
        }
        *sum += u128::from(limit_bytes);
        Some(Self { limit_bytes })
    }

    /// The sum of the limits of all ceilings, if there are any.
    pub fn total_bytes() -> Option<u64> {
        u64::try_from(lock(&CEILINGS).1).ok().filter(|sum| *sum > 0)
    }

    /// What all ceilings allow.
    fn bounds() -> Bounds {
        let (start, sum) = *lock(&CEILINGS);
        if sum == 0 { Bounds::NONE } else { Bounds::of_process(start, sum, code_bytes()) }
    }
}

impl Drop for Ceiling {
    fn drop(&mut self) {
        lock(&CEILINGS).1 -= u128::from(self.limit_bytes);
    }
}

/// What the meters have seen since some moment.
#[derive(Debug)]
pub struct Usage {
    start: Resident,
    peak: Arc<AtomicU64>,
    shortage_count: u64,
}

impl Usage {
    pub fn from_now() -> Self {
        let peak = Arc::default();
        lock(&PEAKS).push(Arc::clone(&peak));
        Self { start: Resident(own_bytes()), peak, shortage_count: SHORTAGE_COUNT.load(Ordering::Relaxed) }
    }

    /// The largest growth of the process, with the whole of its children. It is 0 if that is unknown.
    pub fn peak_bytes(&self) -> u64 {
        let earlier = self.peak.load(Ordering::Relaxed).saturating_sub(self.start.0.unwrap_or_default());
        self.start.grown_bytes().max(earlier)
    }

    /// Whether some search of the process has run out of memory.
    pub fn was_short(&self) -> bool {
        SHORTAGE_COUNT.load(Ordering::Relaxed) != self.shortage_count
    }
}

impl Drop for Usage {
    fn drop(&mut self) {
        lock(&PEAKS).retain(|peak| !Arc::ptr_eq(peak, &self.peak));
    }
}

/// Watches the growth of the process on behalf of the searches of one check.
#[derive(Debug)]
pub struct Meter {
    limit_bytes: u64,
    start: Resident,
    sample: Mutex<Sample>,
}

#[derive(Debug)]
struct Sample {
    taken: Instant,
    /// For how long it counts.
    lifetime: Duration,
    /// The largest sum of limits so far. The allocator may keep the memory of a search that has ended.
    allowed_bytes: u128,
    /// The growth that was free for reuse when a search last ended.
    kept_bytes: u64,
    /// The growth beyond what is allowed.
    excess_bytes: u128,
    /// How much the process may still grow with the reserve.
    room_bytes: u128,
}

impl Meter {
    /// Limits the growth from now on.
    pub fn start(limit_bytes: Option<u64>) -> Self {
        Self::since(limit_bytes.map_or(Resident(None), |_| Resident::now()), limit_bytes)
    }

    /// Limits the growth since `start`.
    pub fn since(start: Resident, limit_bytes: Option<u64>) -> Self {
        let start = if limit_bytes.is_some() { start } else { Resident(None) };
        let limit_bytes = limit_bytes.unwrap_or(u64::MAX);
        let mut reserved = lock(&RESERVED_BYTES);
        *reserved += u128::from(limit_bytes);
        let sample = Sample {
            taken: Instant::now(),
            lifetime: SAMPLE_INTERVAL,
            allowed_bytes: *reserved,
            kept_bytes: 0,
            excess_bytes: 0,
            room_bytes: u128::MAX,
        };
        Self { limit_bytes, start, sample: Mutex::new(sample) }
    }

    /// `u64::MAX` if there is no limit.
    pub fn limit_bytes(&self) -> u64 {
        self.limit_bytes
    }

    /// Says that a search has freed its tables. The allocator may keep them, so only further growth exhausts the meter.
    pub fn note_freed(&self) {
        let mut sample = lock(&self.sample);
        sample.kept_bytes = self.start.grown_bytes();
        sample.excess_bytes = 0;
        sample.lifetime = Duration::ZERO;
    }

    pub fn is_half_used(&self) -> bool {
        self.start.0.is_some() && self.start.grown_bytes() > self.limit_bytes / 2
    }

    /// Whether the process has grown by more than is allowed.
    pub fn is_exhausted(&self) -> bool {
        self.is_exceeded_by(0)
    }

    /// Whether the growth beyond what is allowed is more than `bytes`.
    pub fn is_exceeded_by(&self, bytes: u64) -> bool {
        self.sampled().is_some_and(|sample| sample.excess_bytes > bytes.into())
    }

    /// Whether that many further bytes fit into the limit and its reserve.
    pub fn has_room_for(&self, bytes: usize) -> bool {
        self.sampled().is_none_or(|sample| sample.room_bytes > bytes as u128)
    }

    /// A recent sample, if the process is watched.
    fn sampled(&self) -> Option<MutexGuard<'_, Sample>> {
        let start = self.start.0?;
        let mut sample = lock(&self.sample);
        if sample.taken.elapsed() < sample.lifetime {
            return Some(sample);
        }
        let allowed_bytes = sample.allowed_bytes.max(*lock(&RESERVED_BYTES));
        let mut bounds = Ceiling::bounds();
        if self.limit_bytes >= LIMIT_BYTES_MIN {
            bounds = bounds.and(Bounds::of_growth(start, allowed_bytes));
        }
        if lacks_addresses() {
            bounds = bounds.and(Bounds::of_growth(start, 0));
        }

        let size_max = bounds.search_bytes;
        let size = size_after_relief(size_max).unwrap_or(start);
        let grown = size.saturating_sub(start);
        let size = u128::from(size);
        let is_exhausted = size > size_max && grown > sample.kept_bytes + SLACK_BYTES;
        let excess_bytes = if is_exhausted { size - size_max } else { 0 };
        let room_bytes = bounds.with_reserve_bytes.max((start + SLACK_BYTES).into()).saturating_sub(size);
        SHORTAGE_COUNT.fetch_add(is_exhausted.into(), Ordering::Relaxed);
        let lifetime = lifetime_of_sample(size_max.saturating_sub(size));
        *sample = Sample { taken: Instant::now(), lifetime, allowed_bytes, excess_bytes, room_bytes, ..*sample };
        Some(sample)
    }
}

/// For how long a sample of the size counts, if the process may still grow by so much. Each sample reads a file of `/proc`,
/// so a process that is far from its limit takes fewer.
fn lifetime_of_sample(spare_bytes: u128) -> Duration {
    if processes::has_address_limit() {
        return SAMPLE_INTERVAL;
    }
    SAMPLE_INTERVAL * (spare_bytes / GROWTH_BYTES_PER_INTERVAL_MAX).clamp(1, INTERVALS_PER_SAMPLE_MAX) as u32
}

/// The size of the process and its children. If that is above `size_max`, spare children end first.
fn size_after_relief(size_max: u128) -> Option<u64> {
    let size = Resident::now().0?;
    if u128::from(size) > size_max && RELIEF.get().is_some_and(|relief| relief()) {
        Resident::now().0
    } else {
        Some(size)
    }
}

impl Drop for Meter {
    fn drop(&mut self) {
        *lock(&RESERVED_BYTES) -= u128::from(self.limit_bytes);
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sample_near_the_limit_counts_for_one_interval_and_none_for_long() {
        assert_eq!([0, 500 << 20].map(lifetime_of_sample), [SAMPLE_INTERVAL; 2]);
        assert!(lifetime_of_sample(u128::MAX) < Duration::from_millis(50));
    }
}
