//! Has a call of the model's code created a hash map, and how often is that call repeated?
//!
//! Each hash map has a random seed, which decides the order of its entries. A handler that breaks a tie by that order
//! gives one of two results, so a second call agrees with the first half of the time. Repeating every call 64 times would
//! be too slow. But only a call that creates a map can meet a new seed, and that can be seen without any luck:
//!
//! | maps of | take their seed from | which shows |
//! |---|---|---|
//! | `std`, `indexmap` | two keys of the thread, of which each map increments the first | in the hasher of the next map |
//! | `ahash`, as in stateright's `HashableHashSet` | a source that a program can replace once | in the calls of that source |
//!
//! So `watch` runs a call and says whether it has created a map, and [`Repeats`] says how often to run it again. A map
//! that stays in a state keeps its seed in every clone. Only a new system has other seeds, which `settle` tries.

use std::cell::Cell;
use std::hash::{BuildHasher, DefaultHasher, Hasher, RandomState};
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};

/// A tie of two entries survives so many repeats with a chance of one in 2^64.
pub const REPEATS_MAX: u64 = 64;
/// So many calls with hash maps get all repeats. The repeats of later ones fall with their number.
const THOROUGH_CALLS: u64 = 2_048;
/// In the end, one call in so many is repeated once.
const CALLS_PER_REPEAT: u64 = 4;

thread_local! {
    /// The keys of the last hasher that [`has_new_map`] has created.
    static LAST_KEYS: Cell<Option<[u64; 2]>> = const { Cell::new(None) };
    /// Whether `ahash` has asked for a seed since then.
    static HAS_SEEDED: Cell<bool> = const { Cell::new(false) };
}

/// Lets quorate see the maps of `ahash` too. It has no effect once the process has created one.
pub fn count_seeds() {
    let _ = ahash::random_state::set_random_source(Seeds(AtomicUsize::new(0)));
}

/// Gives each map of `ahash` another number, which `ahash` mixes with random keys of the process.
struct Seeds(AtomicUsize);

impl ahash::random_state::RandomSource for Seeds {
    fn gen_hasher_seed(&self) -> usize {
        HAS_SEEDED.set(true);
        self.0.fetch_add(1, Ordering::Relaxed)
    }
}

/// Returns the result of `call`, and whether it has created a hash map on this thread. Calls of this function must not
/// be nested.
#[inline]
pub fn watch<T>(call: impl FnOnce() -> T) -> (T, bool) {
    forget_new_maps();
    let result = call();
    (result, has_new_map())
}

/// Makes [`has_new_map`] ignore the maps so far.
#[inline]
pub fn forget_new_maps() {
    has_new_map();
}

/// Whether this thread has created a hash map since the last call. If `std` changes how it makes or prints its hashers,
/// the answer is always `true`, which costs only time.
pub fn has_new_map() -> bool {
    let hasher = RandomState::new().build_hasher();
    let expected = LAST_KEYS.get().map(|[first, second]| [first.wrapping_add(1), second]);

    // Reading the keys takes a hundred times as long as testing a guess.
    let is_next = expected.is_some_and(|keys| hash_of_nothing(keys) == hasher.finish());
    LAST_KEYS.set(if is_next { expected } else { keys_of(&hasher) });
    HAS_SEEDED.replace(false) || !is_next
}

/// The keys of a hasher, which only its `Debug` text shows.
#[cold]
fn keys_of(hasher: &DefaultHasher) -> Option<[u64; 2]> {
    let text = format!("{hasher:?}");
    let key = |name: &str| text.split_once(name)?.1.split_once(',')?.0.parse().ok();
    Some([key("k0: ")?, key("k1: ")?])
}

/// SipHash-1-3 of the empty message, as in Aumasson and Bernstein, "SipHash: a fast short-input PRF".
fn hash_of_nothing([k0, k1]: [u64; 2]) -> u64 {
    let start = [
        k0 ^ u64::from_be_bytes(*b"somepseu"),
        k1 ^ u64::from_be_bytes(*b"dorandom"),
        k0 ^ u64::from_be_bytes(*b"lygenera"),
        k1 ^ u64::from_be_bytes(*b"tedbytes"),
    ];
    let [v0, v1, v2, v3] = sip_round(start);
    let [v0, v1, v2, v3] = sip_round(sip_round(sip_round([v0, v1, v2 ^ 0xff, v3])));
    v0 ^ v1 ^ v2 ^ v3
}

fn sip_round([mut v0, mut v1, mut v2, mut v3]: [u64; 4]) -> [u64; 4] {
    v0 = v0.wrapping_add(v1);
    v2 = v2.wrapping_add(v3);
    v1 = v1.rotate_left(13) ^ v0;
    v3 = v3.rotate_left(16) ^ v2;
    v0 = v0.rotate_left(32);

    v2 = v2.wrapping_add(v1);
    v0 = v0.wrapping_add(v3);
    v1 = v1.rotate_left(17) ^ v2;
    v3 = v3.rotate_left(21) ^ v0;
    [v0, v1, v2.rotate_left(32), v3]
}

/// The kind of code that is called. Each has its own repeats, so that one with many harmless maps does not use up those
/// of the other.
#[derive(Clone, Copy)]
pub enum Code {
    /// It computes states, which may keep its maps.
    Step,
    Condition,
}

/// How often one system repeats its calls that create hash maps.
#[derive(Default)]
pub struct Repeats {
    /// The calls with maps so far, indexed by [`Code`].
    call_counts: [AtomicU64; 2],
    is_off: AtomicBool,
}

impl Repeats {
    /// Counts a call that has created a map. Returns how many more times it must run.
    pub fn count_call(&self, code: Code) -> u64 {
        let number = self.call_counts[code as usize].fetch_add(1, Ordering::Relaxed) + 1;
        if self.is_off.load(Ordering::Relaxed) {
            return 0;
        }

        let share = (REPEATS_MAX * THOROUGH_CALLS / number).min(REPEATS_MAX);
        share.max(number.is_multiple_of(CALLS_PER_REPEAT).into())
    }

    /// Whether a state may have a hash map.
    pub fn may_keep_maps(&self) -> bool {
        self.call_counts[Code::Step as usize].load(Ordering::Relaxed) > 0
    }

    /// Ends the repeats, for a system whose whole search is a repeat.
    pub fn turn_off(&self) {
        self.is_off.store(true, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_call_that_creates_a_map_is_noticed() {
        let kept = indexmap::IndexSet::from([1, 2]);
        for _ in 0..3 {
            assert!(watch(|| indexmap::IndexSet::from([1, 2])).1);
            assert!(!watch(|| kept.clone()).1);
        }
    }
}
