//! The hash table of one shard of the visited set.
//!
//! The table is open addressed, with buckets of eight cells and triangular probing. Shard and home bucket are bits of
//! the mixed key, so a cell holds only the remaining bits and the number of the probe that found it (after Cleary,
//! "Compact hash tables using bidirectional linear probing", 1984).
//!
//! The first byte of a cell is its *tag*, and the others are its *tail*. A bucket has its eight tails, and then its
//! eight tags, which are compared at once as one number. Cells are filled in order and never move.

use crate::engine::key::{INDEX_BITS, Key, first_limb, place_of, rest_of};
use crate::engine::packing::Packing;

/// From this many cells on, a table saves memory rather than time: it grows in small steps, and has narrow cells.
pub(super) const LARGE: usize = 1 << 17;

const BUCKET_CELLS: usize = 8;
/// The bits of a key in a tag. Its highest bit marks the cell as used.
const TAG_BITS: u32 = 7;
const USED: u64 = 1 << TAG_BITS;
const EACH_TAG: u64 = u64::from_le_bytes([1; BUCKET_CELLS]);
/// The lowest bits of a tail count the full buckets that the key has passed.
const PROBE_BITS: u32 = 5;
const PROBES_MAX: usize = 1 << PROBE_BITS;
const PROBE_MASK: u64 = PROBES_MAX as u64 - 1;

/// By limb: the bits that keys use.
pub(super) type Widths<const N: usize> = [u8; N];

pub(super) fn widths<const N: usize>(packing: &Packing) -> Widths<N> {
    std::array::from_fn(|limb| packing.used(limb) as u8)
}

/// The layout of a shard's cells.
#[derive(Clone, Copy, Debug)]
struct Shape<const N: usize> {
    bucket_count: usize,
    /// How many places have the same home.
    stride: u32,
    /// To divide by the stride: 2^64 over it, rounded up.
    reciprocal: u64,
    /// Bits that distinguish the places of one home.
    place_bits: u32,
    /// So few that a key never goes round the table twice.
    probe_count: usize,
    /// Bits of a tail, and those of each limb in it. The tails of a bucket take as many bytes.
    tail_bits: usize,
    limb_bits: [usize; N],
    /// The mask of those bits.
    limb_masks: [u64; N],
}

/// By number of earlier probes: how far the bucket is from the home.
static DISTANCES: [u32; PROBES_MAX] = {
    let mut distances = [0; PROBES_MAX];
    let mut probe = 1;
    while probe < PROBES_MAX {
        distances[probe] = distances[probe - 1] + probe as u32;
        probe += 1;
    }
    distances
};

/// By limb: the bits that a tail needs.
fn needed_bits<const N: usize>(place_bits: u32, widths: &Widths<N>) -> [usize; N] {
    let mut bits = widths.map(u32::from);
    bits[0] = PROBE_BITS + (place_bits + bits[0].saturating_sub(INDEX_BITS)).saturating_sub(TAG_BITS);
    bits.map(|bits| bits as usize)
}

impl<const N: usize> Shape<N> {
    const EMPTY: Self = Self {
        bucket_count: 0,
        stride: 0,
        reciprocal: 0,
        place_bits: 0,
        probe_count: 0,
        tail_bits: 0,
        limb_bits: [0; N],
        limb_masks: [0; N],
    };

    /// At least `capacity` cells, and at least two buckets.
    #[inline(never)]
    fn new(capacity: usize, widths: &Widths<N>) -> Self {
        let stride = ((1_u64 << u32::BITS) / capacity.div_ceil(BUCKET_CELLS).max(2) as u64).max(2) as u32;
        let place_bits = (stride - 1).bit_width();
        let bucket_count = (1_u64 << u32::BITS).div_ceil(u64::from(stride)) as usize;
        let needed = needed_bits(place_bits, widths);
        // Spare bits let keys widen without a new table. A limb that starts within a byte must end within eight bytes.
        let unit = if capacity >= LARGE && needed.iter().all(|bits| *bits <= 56) { 2 } else { 8 };
        let limb_bits = needed.map(|bits| bits.next_multiple_of(unit));
        Self {
            bucket_count,
            stride,
            reciprocal: u64::MAX / u64::from(stride) + 1,
            place_bits,
            probe_count: DISTANCES.partition_point(|distance| (*distance as usize) < bucket_count),
            tail_bits: limb_bits.iter().sum(),
            limb_bits,
            limb_masks: limb_bits.map(|bits| u64::MAX.checked_shr(64 - bits as u32).unwrap_or_default()),
        }
    }

    #[inline]
    fn bucket_bytes(&self) -> usize {
        self.tail_bits + BUCKET_CELLS
    }

    #[inline]
    fn home(&self, mixed: &Key<N>) -> Probe {
        let place = place_of(mixed);
        let home = ((u128::from(place) * u128::from(self.reciprocal)) >> u64::BITS) as u32;
        let head = (rest_of(mixed) << self.place_bits) | u64::from(place - home * self.stride);
        Probe { at: home as usize * self.bucket_bytes(), head: head << PROBE_BITS }
    }
}

/// A bucket of one table in which to look for a key.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Probe {
    /// The first byte of the bucket.
    at: usize,
    /// The bits of the first limb that shard and home do not imply, above the number of earlier probes.
    head: u64,
}

/// The result of a probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Put {
    Known,
    New,
    /// The bucket is full of other keys.
    Full,
}

/// The cells of a shard.
#[derive(Debug)]
pub(super) struct Cells<const N: usize> {
    shape: Shape<N>,
    bytes: Vec<u8>,
    /// Number of occupied cells.
    used: usize,
}

#[inline(always)]
fn read(bytes: &[u8], at: usize) -> u64 {
    u64::from_le_bytes(*bytes[at..].first_chunk().expect("the tags follow every tail"))
}

/// At least 57 bits from this one on, or 64 from the start of a byte.
#[inline(always)]
fn read_bits(bytes: &[u8], at: usize) -> u64 {
    read(bytes, at / 8) >> (at % 8)
}

#[inline(always)]
fn write(bytes: &mut [u8], at: usize, value: u64) {
    bytes[at..at + 8].copy_from_slice(&value.to_le_bytes());
}

/// The highest bit of each byte that is 0.
#[inline(always)]
fn zero_bytes(bytes: u64) -> u64 {
    const LOW: u64 = EACH_TAG * 0x7F;
    !(((bytes & LOW) + LOW) | bytes | LOW)
}

impl<const N: usize> Cells<N> {
    /// A table without cells.
    pub(super) const EMPTY: Self = Self { shape: Shape::EMPTY, bytes: Vec::new(), used: 0 };

    /// An empty table with at least `capacity` cells.
    #[inline(never)]
    fn new(capacity: usize, widths: &Widths<N>) -> Self {
        let shape = Shape::new(capacity, widths);
        Self { shape, bytes: vec![0; shape.bucket_count * shape.bucket_bytes()], used: 0 }
    }

    /// Number of cells.
    pub(super) fn capacity(&self) -> usize {
        self.shape.bucket_count * BUCKET_CELLS
    }

    /// Number of keys.
    pub(super) fn used(&self) -> usize {
        self.used
    }

    /// Bytes of memory.
    pub(super) fn bytes(&self) -> usize {
        self.bytes.capacity()
    }

    /// The first probe for a mixed key.
    #[inline]
    pub(super) fn home(&self, mixed: &Key<N>) -> Probe {
        self.shape.home(mixed)
    }

    /// The probe after one that found a full bucket, if the key may use another.
    #[inline]
    pub(super) fn next(&self, Probe { at, head }: Probe) -> Option<Probe> {
        let count = head as usize % PROBES_MAX + 1;
        let at = at + count * self.shape.bucket_bytes();
        let at = at.checked_sub(self.bytes.len()).unwrap_or(at);
        (count < self.shape.probe_count).then_some(Probe { at, head: head + 1 })
    }

    /// Reads both ends of a bucket. Doing this for a batch of keys first overlaps their cache misses.
    #[inline]
    pub(super) fn touch(&self, probe: Probe) -> u8 {
        let last = self.bytes[probe.at + self.shape.bucket_bytes() - 1];
        last ^ self.bytes[probe.at]
    }

    /// Looks for a mixed key in one bucket, whatever its mark, and inserts it if there is room.
    #[inline(always)]
    pub(super) fn put(&mut self, mixed: &Key<N>, probe: Probe) -> Put {
        self.place::<true>(mixed, probe)
    }

    /// Like [`put`](Self::put). Without `MAY_BE_KNOWN` the key must be new.
    #[inline(always)]
    fn place<const MAY_BE_KNOWN: bool>(&mut self, mixed: &Key<N>, Probe { at: start, head }: Probe) -> Put {
        let Self { shape, bytes, used } = self;
        let tag = head >> PROBE_BITS & (USED - 1) | USED;
        let mut tail = *mixed;
        tail[0] = head >> TAG_BITS & !PROBE_MASK | head & PROBE_MASK;
        let tags_at = start + shape.tail_bits;
        let tags = read(bytes, tags_at);
        let mut matches = if MAY_BE_KNOWN { zero_bytes(tags ^ (tag * EACH_TAG)) } else { 0 };
        while matches != 0 {
            let mut at = 8 * start + matches.trailing_zeros() as usize / 8 * shape.tail_bits;
            let mut difference = 0;
            for (limb, wanted) in tail.iter().enumerate() {
                difference |= (read_bits(bytes, at) ^ wanted) & shape.limb_masks[limb];
                at += shape.limb_bits[limb];
            }
            if difference == 0 {
                return Put::Known;
            }
            matches &= matches - 1;
        }
        let free = !tags & (USED * EACH_TAG);
        if free == 0 {
            return Put::Full;
        }
        let cell_ix = free.trailing_zeros() as usize / 8;
        // Whole limbs overwrite what follows: empty tails, and the tags, which are written last.
        let mut at = 8 * start + cell_ix * shape.tail_bits;
        for (value, bit_count) in tail.iter().zip(shape.limb_bits) {
            let earlier_bits = u64::from(bytes[at / 8]);
            write(bytes, at / 8, value << (at % 8) | earlier_bits);
            at += bit_count;
        }
        write(bytes, tags_at, tags | tag << (8 * cell_ix));
        *used += 1;
        Put::New
    }

    /// Inserts distinct mixed keys that the table lacks. Returns whether all have found room.
    #[inline(never)]
    fn put_all(&mut self, keys: &[Key<N>]) -> bool {
        for mixed in keys {
            let mut probe = self.home(mixed);
            while self.place::<false>(mixed, probe) == Put::Full {
                let Some(next) = self.next(probe) else { return false };
                probe = next;
            }
        }
        true
    }

    /// Whether the cells have room for keys of these widths.
    pub(super) fn has_room_for(&self, widths: &Widths<N>) -> bool {
        let needed = needed_bits(self.shape.place_bits, widths);
        self.bytes.is_empty() || needed.iter().zip(self.shape.limb_bits).all(|(needed, bits)| *needed <= bits)
    }

    /// A table with at least `capacity` cells and these distinct mixed keys.
    pub(super) fn holding(keys: &[Key<N>], mut capacity: usize, widths: &Widths<N>) -> Self {
        loop {
            let mut cells = Self::new(capacity, widths);
            if cells.put_all(keys) {
                return cells;
            }
            capacity = cells.capacity() + cells.capacity() / 8 + 1;
        }
    }

    /// The mixed keys, which are of that shard, roughly in the order of their places.
    #[inline(never)]
    pub(super) fn mixed_keys(&self, shard_ix: usize) -> Vec<Key<N>> {
        let shape = self.shape;
        let mut keys = vec![[0; N]; self.used];
        let mut count = 0;
        let bucket_count = shape.bucket_count as u32;
        let place_mask = (1 << shape.place_bits) - 1;
        for (bucket_ix, bucket) in (0_u32..).zip(self.bytes.chunks_exact(shape.bucket_bytes())) {
            let mut tags = read(bucket, shape.tail_bits);
            let mut at = 0;
            while tags != 0 {
                let mixed = &mut keys[count];
                for (limb, value) in mixed.iter_mut().enumerate() {
                    *value = read_bits(bucket, at) & shape.limb_masks[limb];
                    at += shape.limb_bits[limb];
                }
                let distance = DISTANCES[(mixed[0] & PROBE_MASK) as usize];
                let home = bucket_ix.checked_sub(distance).unwrap_or(bucket_ix + bucket_count - distance);
                let head = mixed[0] >> PROBE_BITS << TAG_BITS | tags & (USED - 1);
                mixed[0] =
                    first_limb(shard_ix, home * shape.stride + (head & place_mask) as u32, head >> shape.place_bits);
                (tags, count) = (tags >> u8::BITS, count + 1);
            }
        }
        keys
    }
}
