//! The hash table of one shard of the visited set.
//!
//! An open addressing table with linear probing, whose cells are in the order of their homes (the *Robin Hood* rule),
//! after Cleary ("Compact hash tables using bidirectional linear probing", 1984): shard and home are bits of the mixed
//! key, so that a cell holds only the remaining bits and its distance from home. A cell has as many bytes as that needs
//! and no more.

use super::key::{INDEX_BITS, Key, first_limb, place_of, rest_of};
use super::packing::Packing;

/// Bits for a cell's distance from its home, counted from 1. An empty cell has 0.
const DISTANCE_BITS: u32 = 7;
const DISTANCE_MASK: u64 = (1 << DISTANCE_BITS) - 1;
/// The maximum distance. A probe that goes further always finds a cell nearer to its home, and stops as usual.
const FARTHEST: u64 = DISTANCE_MASK - 1;

/// The layout of a shard's cells.
#[derive(Clone, Copy, Debug)]
struct Shape<const N: usize> {
    /// Number of home cells. [`FARTHEST`] overflow cells follow them.
    capacity: usize,
    /// How many places have the same home.
    stride: u32,
    /// To divide by the stride: 2^64 over it, rounded up.
    reciprocal: u64,
    /// Bits that distinguish the places of one home.
    place_bits: u32,
    /// Bytes of a cell, and those of each limb: in the first, the distance, the place and the rest of the limb.
    cell_bytes: usize,
    limb_bytes: [usize; N],
    /// The mask of those bytes.
    limb_masks: [u64; N],
}

impl<const N: usize> Shape<N> {
    /// At least `capacity` homes, for keys of that packing.
    fn new(capacity: usize, packing: &Packing) -> Self {
        Self::with_stride(((1_u64 << u32::BITS) / capacity as u64).max(2) as u32, packing)
    }

    #[inline(never)]
    fn with_stride(stride: u32, packing: &Packing) -> Self {
        let place_bits = u32::BITS - (stride - 1).leading_zeros();
        let rest_bits = packing.used(0).saturating_sub(INDEX_BITS);
        let limb_bytes: [usize; N] = std::array::from_fn(|limb| {
            let bits = if limb == 0 { DISTANCE_BITS + place_bits + rest_bits } else { packing.used(limb) };
            bits.div_ceil(8) as usize
        });
        Self {
            capacity: (1_u64 << u32::BITS).div_ceil(u64::from(stride)) as usize,
            stride,
            reciprocal: u64::MAX / u64::from(stride) + 1,
            place_bits,
            cell_bytes: limb_bytes.iter().sum(),
            limb_bytes,
            limb_masks: limb_bytes.map(|bytes| u64::MAX.checked_shr(64 - bytes as u32 * 8).unwrap_or_default()),
        }
    }

    /// The home of a key, and its first limb as stored there.
    #[inline]
    fn address(&self, mixed: &Key<N>) -> (usize, u64) {
        let place = place_of(mixed);
        let home = ((u128::from(place) * u128::from(self.reciprocal)) >> u64::BITS) as u32;
        let head = (rest_of(mixed) << self.place_bits) | u64::from(place - home * self.stride);
        (home as usize, (head << DISTANCE_BITS) | 1)
    }
}

/// The result of an insertion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Put {
    Known,
    New,
    /// Some cell would be too far from home.
    NoRoom,
}

/// The cells of a shard.
#[derive(Debug)]
pub(super) struct Cells<const N: usize> {
    shape: Shape<N>,
    /// All cells, padded so that the last one can be read as eight bytes.
    bytes: Vec<u8>,
    /// Number of occupied cells.
    used: usize,
}

impl<const N: usize> Cells<N> {
    /// An empty table with at least `capacity` home cells.
    pub(super) fn new(capacity: usize, packing: &Packing) -> Self {
        Self::shaped(Shape::new(capacity, packing))
    }

    #[inline(never)]
    fn shaped(shape: Shape<N>) -> Self {
        Self { shape, bytes: vec![0; (shape.capacity + FARTHEST as usize + 1) * shape.cell_bytes + 8], used: 0 }
    }

    /// Number of home cells.
    pub(super) fn capacity(&self) -> usize {
        self.shape.capacity
    }

    /// Number of keys.
    pub(super) fn used(&self) -> usize {
        self.used
    }

    /// Bytes of memory.
    pub(super) fn bytes(&self) -> usize {
        self.bytes.capacity()
    }

    /// The limb of a cell that starts at the byte `at`.
    #[inline]
    fn limb(&self, at: usize, limb: usize) -> u64 {
        let bytes = self.bytes[at..].first_chunk::<8>().expect("there is room for reading eight bytes");
        u64::from_le_bytes(*bytes) & self.shape.limb_masks[limb]
    }

    /// Whether nothing is in the cell that starts at the byte `at`.
    #[inline]
    fn is_empty(&self, at: usize) -> bool {
        u64::from(self.bytes[at]) & DISTANCE_MASK == 0
    }

    /// Whether the further limbs of the cell that starts at the byte `at` are those of the key.
    #[inline]
    fn has_tail(&self, mut at: usize, mixed: &Key<N>) -> bool {
        (1..N).all(|limb| {
            at += self.shape.limb_bytes[limb - 1];
            self.limb(at, limb) == mixed[limb]
        })
    }

    /// Fills an empty cell.
    #[inline]
    fn write(&mut self, mut at: usize, head: u64, mixed: &Key<N>) {
        self.used += 1;
        let Shape { limb_bytes, limb_masks, .. } = &self.shape;
        for (limb, value) in std::iter::once(&head).chain(&mixed[1..]).enumerate() {
            // Eight bytes at once, with what follows left as it is.
            let bytes = self.bytes[at..].first_chunk_mut::<8>().expect("there is room for eight bytes");
            let rest = u64::from_le_bytes(*bytes) & !limb_masks[limb];
            *bytes = (value & limb_masks[limb] | rest).to_le_bytes();
            at += limb_bytes[limb];
        }
    }

    /// Fills a cell after which all are empty. Reading it first would wait for the overlapping store to the last one.
    #[inline]
    fn append(&mut self, mut at: usize, head: u64, mixed: &Key<N>) {
        self.used += 1;
        for (limb, value) in std::iter::once(&head).chain(&mixed[1..]).enumerate() {
            self.bytes[at..at + 8].copy_from_slice(&value.to_le_bytes());
            at += self.shape.limb_bytes[limb];
        }
    }

    /// Reads a key's home cell. Doing this for a batch of keys first overlaps their cache misses.
    #[inline]
    pub(super) fn approach(&self, mixed: &Key<N>) -> Approach {
        let (home, wanted) = self.shape.address(mixed);
        let at = home * self.shape.cell_bytes;
        Approach { at, wanted, met: self.limb(at, 0) }
    }

    /// Whether the key is in its home cell. If not, it may still be elsewhere.
    #[inline]
    pub(super) fn is_at_home(&self, mixed: &Key<N>, approach: &Approach) -> bool {
        approach.met == approach.wanted && self.has_tail(approach.at, mixed)
    }

    /// The offset of a mixed key, or else its insertion offset and the first limb to store there.
    #[inline]
    fn find(&self, mixed: &Key<N>, approach: &Approach) -> Result<usize, (usize, u64)> {
        let &Approach { mut at, mut wanted, .. } = approach;
        loop {
            let cell = self.limb(at, 0);
            if cell == wanted && self.has_tail(at, mixed) {
                return Ok(at);
            }
            // An empty cell, or one that is nearer to its home: the key would be before it.
            if cell & DISTANCE_MASK < wanted & DISTANCE_MASK {
                return Err((at, wanted));
            }
            wanted += 1;
            at += self.shape.cell_bytes;
        }
    }

    /// Inserts a mixed key. `approach` must come from this table.
    #[inline(always)]
    pub(super) fn put(&mut self, mixed: &Key<N>, approach: &Approach) -> Put {
        let Err((at, head)) = self.find(mixed, approach) else { return Put::Known };
        let cell_bytes = self.shape.cell_bytes;
        let (mut end, mut distance) = (at, head & DISTANCE_MASK);
        // Each displaced cell moves one further from its home.
        while distance <= FARTHEST {
            // The distance is in the lowest bits.
            distance = u64::from(self.bytes[end]) & DISTANCE_MASK;
            if distance == 0 {
                self.shift_cells(at, end);
                self.write(at, head, mixed);
                return Put::New;
            }
            distance += 1;
            end += cell_bytes;
        }
        Put::NoRoom
    }

    /// Shifts the cells from byte `at` up to the empty cell at `end` by one position.
    #[inline]
    fn shift_cells(&mut self, at: usize, end: usize) {
        if end > at {
            let cell_bytes = self.shape.cell_bytes;
            self.bytes.copy_within(at..end, at + cell_bytes);
            let moved = &mut self.bytes[at + cell_bytes..end + cell_bytes];
            moved.iter_mut().step_by(cell_bytes).for_each(|distance| *distance += 1);
        }
    }

    /// Whether the cells have room for keys of that packing, which is of the same family and has as many limbs.
    pub(super) fn has_room_for(&self, packing: &Packing) -> bool {
        Shape::<N>::with_stride(self.shape.stride, packing).limb_bytes == self.shape.limb_bytes
    }

    /// Rehashes the shard's keys into at least `capacity` cells, for a packing of the same family and width.
    pub(super) fn rebuilt(&self, shard_ix: usize, mut capacity: usize, packing: &Packing) -> Self {
        loop {
            if let Some(cells) = self.moved(shard_ix, Shape::new(capacity, packing)) {
                return cells;
            }
            capacity += capacity / 8 + 1;
        }
    }

    /// Copies the keys in one pass, because their order changes only within a home. `None` if a cell would be too far
    /// from its home.
    fn moved(&self, shard_ix: usize, shape: Shape<N>) -> Option<Self> {
        let mut cells = Self::shaped(shape);
        // The home of the last key, and the first cell after all occupied ones.
        let (mut last, mut free) = (0, 0);
        for mixed in self.mixed_keys(shard_ix) {
            let (home, head) = shape.address(&mixed);
            if home < last {
                // This key followed one that shared its home and now belongs to the next.
                if cells.put(&mixed, &cells.approach(&mixed)) != Put::New {
                    return None;
                }
                free += usize::from(!cells.is_empty(free * shape.cell_bytes));
                continue;
            }
            let at = home.max(free);
            let distance = (at - home) as u64;
            if distance >= FARTHEST {
                return None;
            }
            cells.append(at * shape.cell_bytes, head + distance, &mixed);
            (last, free) = (home, at + 1);
        }
        Some(cells)
    }

    /// The indexes of the cells that hold a key. A branch for each cell would often be mispredicted.
    #[inline(never)]
    fn occupied(&self) -> Vec<u32> {
        let (mut all, mut count) = (vec![0; self.used + 1], 0);
        for (cell_ix, cell) in (0..).zip(self.bytes.chunks_exact(self.shape.cell_bytes)) {
            all[count] = cell_ix;
            count += usize::from(u64::from(cell[0]) & DISTANCE_MASK != 0);
        }
        all.truncate(count);
        all
    }

    /// The mixed keys, which are of that shard, in the order of the cells.
    pub(super) fn mixed_keys(&self, shard_ix: usize) -> impl Iterator<Item = Key<N>> {
        let shape = self.shape;
        self.occupied().into_iter().map(move |cell_ix| {
            let cell_ix = cell_ix as usize;
            let mut at = cell_ix * shape.cell_bytes;
            let head = self.limb(at, 0);
            let distance = head & DISTANCE_MASK;
            let home = cell_ix + 1 - distance as usize;
            let head = head >> DISTANCE_BITS;
            let place = home as u32 * shape.stride + (head & ((1 << shape.place_bits) - 1)) as u32;
            let mut mixed = [0; N];
            mixed[0] = first_limb(shard_ix, place, head >> shape.place_bits);
            for (limb, value) in mixed.iter_mut().enumerate().skip(1) {
                at += shape.limb_bytes[limb - 1];
                *value = self.limb(at, limb);
            }
            mixed
        })
    }
}

/// The result of reading a key's home cell.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Approach {
    /// The first byte of the cell.
    at: usize,
    /// The first limb that the key would have there, and the one actually stored.
    wanted: u64,
    met: u64,
}
