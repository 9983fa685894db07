//! Sorted keys, compressed. A block is the unit of work, of storage and of transfer.
//!
//! Each limb is stored as the difference from the same limb of the previous key, in as many bytes as that needs. The
//! lengths come first, two in a byte, so that decoding has no branch that depends on the data.

use std::borrow::Cow;
use std::fmt::Debug;
use std::io;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::disk::{Extent, ScratchFile};
use super::key::{Key, for_limb_count, padded, sort};
use super::packing::MARK;

/// The maximum number of keys in a block.
pub(super) const BLOCK_STATES: usize = 1 << 11;
/// The number of keys in two bytes, and the number of limbs in one.
const HEADER_BYTES: usize = 3;

/// At least one key and at most [`BLOCK_STATES`], ascending, with their marks.
#[derive(Clone, Debug)]
pub(super) struct Block {
    state_count: usize,
    /// The first key and the last one, without their marks.
    bounds: Box<[u64]>,
    data: Data,
}

#[derive(Clone, Debug)]
enum Data {
    Memory(Arc<[u8]>),
    Disk(Extent),
    Remote { parcel: Arc<dyn RemoteBlocks>, block_ix: usize },
}

/// Some blocks that another process keeps.
pub(super) trait RemoteBlocks: Debug + Send + Sync {
    /// Fetches the encoded keys of one of them.
    fn read(&self, block_ix: usize) -> Vec<u8>;
}

/// A [`Block`] without its keys.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Outline {
    state_count: usize,
    bounds: Box<[u64]>,
}

/// Sorts keys of `limb_count` limbs, and cuts them into blocks.
pub(super) fn sorted_blocks(keys: &mut [u64], limb_count: usize) -> Vec<Block> {
    for_limb_count!(limb_count, N => sort(keys.as_chunks_mut::<N>().0));
    blocks(keys, limb_count)
}

/// Cuts sorted keys of `limb_count` limbs into blocks.
pub(super) fn blocks(keys: &[u64], limb_count: usize) -> Vec<Block> {
    let block = |keys| Block::with_data(keys, limb_count, &encode(keys, limb_count));
    keys.chunks(BLOCK_STATES * limb_count).map(block).collect()
}

/// The number of keys in all these blocks.
pub(super) fn state_count(blocks: &[Block]) -> usize {
    blocks.iter().map(|block| block.state_count).sum()
}

/// The memory that all these blocks take.
pub(super) fn memory_bytes(blocks: &[Block]) -> usize {
    let data = |block: &Block| match &block.data {
        Data::Memory(bytes) => bytes.len(),
        Data::Disk(_) | Data::Remote { .. } => 0,
    };
    blocks.iter().map(|block| size_of::<Block>() + size_of_val(&*block.bounds) + data(block)).sum()
}

impl Block {
    fn with_data(keys: &[u64], limb_count: usize, data: &[u8]) -> Self {
        let mut bounds = [&keys[..limb_count], &keys[keys.len() - limb_count..]].concat();
        bounds.iter_mut().step_by(limb_count).for_each(|limb| *limb &= !MARK);
        Self { state_count: keys.len() / limb_count, bounds: bounds.into(), data: Data::Memory(data.into()) }
    }

    /// A block in memory with these [encoded](Self::encoded) keys. It decodes them once, for their count and bounds.
    pub(super) fn from_encoded(data: &[u8], limb_count: usize) -> Self {
        let mut keys = Vec::new();
        decode(data, limb_count, &mut keys);
        Self::with_data(&keys, limb_count, data)
    }

    /// Stands for a block that another process keeps.
    pub(super) fn remote(
        Outline { state_count, bounds }: Outline,
        parcel: Arc<dyn RemoteBlocks>,
        block_ix: usize,
    ) -> Self {
        Self { state_count, bounds, data: Data::Remote { parcel, block_ix } }
    }

    pub(super) fn outline(&self) -> Outline {
        Outline { state_count: self.state_count, bounds: self.bounds.clone() }
    }

    pub(super) fn encoded(&self) -> Cow<'_, [u8]> {
        match &self.data {
            Data::Memory(bytes) => Cow::Borrowed(bytes),
            Data::Disk(extent) => Cow::Owned(extent.read()),
            Data::Remote { parcel, block_ix } => Cow::Owned(parcel.read(*block_ix)),
        }
    }

    /// Replaces `keys` with those of the block. `limb_count` may be larger than it was when the block was made.
    pub(super) fn read(&self, limb_count: usize, keys: &mut Vec<u64>) {
        decode(&self.encoded(), limb_count, keys);
    }

    /// The first key and the last one, without their marks.
    pub(super) fn bounds<const N: usize>(&self) -> [Key<N>; 2] {
        let (first, last) = self.bounds.split_at(self.bounds.len() / 2);
        [padded(first), padded(last)]
    }

    /// Moves the keys to a file, if they are in memory.
    pub(super) fn store(&mut self, file: &Arc<ScratchFile>) -> io::Result<()> {
        if let Data::Memory(bytes) = &self.data {
            self.data = Data::Disk(file.append(bytes)?);
        }
        Ok(())
    }
}

/// The rotation that makes the mark the lowest bit, where it keeps differences small.
fn rotation(limb: usize) -> u32 {
    u32::from(limb == 0)
}

fn encode(keys: &[u64], limb_count: usize) -> Vec<u8> {
    let count = keys.len() / limb_count;
    // The last key is the largest, so its high zeros are in all keys.
    let used = 1 + keys[keys.len() - limb_count..].iter().rposition(|limb| *limb != 0).unwrap_or_default();
    let mut data = vec![0; HEADER_BYTES + used * count * 9 + size_of::<u64>()];
    data[..HEADER_BYTES].copy_from_slice(&[count as u8, (count >> 8) as u8, used as u8]);
    let mut at = HEADER_BYTES;
    for limb in 0..used {
        let lengths_at = at;
        let mut previous = 0;
        at += count.div_ceil(2);
        for (ix, key) in keys.chunks_exact(limb_count).enumerate() {
            let value = key[limb].rotate_left(rotation(limb));
            let difference = value.wrapping_sub(std::mem::replace(&mut previous, value));
            let length = difference.bit_width().div_ceil(8);
            data[lengths_at + ix / 2] |= (length as u8) << (ix % 2 * 4);
            data[at..at + 8].copy_from_slice(&difference.to_le_bytes());
            at += length as usize;
        }
    }
    // The padding lets every difference be read as eight bytes.
    data.truncate(at + size_of::<u64>());
    data
}

/// By length: the mask of that many bytes.
static MASKS: [u64; 16] = {
    let mut masks = [u64::MAX; 16];
    let mut length = 0;
    while length < 8 {
        masks[length] = (1 << (8 * length)) - 1;
        length += 1;
    }
    masks
};

fn decode(data: &[u8], limb_count: usize, keys: &mut Vec<u64>) {
    let count = usize::from(u16::from_le_bytes([data[0], data[1]]));
    let used = usize::from(data[2]);
    keys.clear();
    keys.resize(count * limb_count, 0);
    let mut at = HEADER_BYTES;
    for limb in 0..used {
        let lengths = &data[at..at + count.div_ceil(2)];
        let mut value = 0_u64;
        at += lengths.len();
        for (ix, key) in keys.chunks_exact_mut(limb_count).enumerate() {
            let length = usize::from(lengths[ix / 2] >> (ix % 2 * 4) & 15);
            let bytes = data[at..at + 8].try_into().expect("these are eight bytes");
            value = value.wrapping_add(u64::from_le_bytes(bytes) & MASKS[length]);
            key[limb] = value.rotate_right(rotation(limb));
            at += length;
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn limb() -> impl Strategy<Value = u64> {
        prop_oneof![any::<u64>(), 0_u64..3, (0_u64..300).prop_map(|few| few | MARK)]
    }

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn keys_come_back_sorted_with_their_marks(keys in prop::collection::vec([limb(), limb()], 0..3_000)) {
            let mut read = Vec::<Key<4>>::new();
            let mut limbs = Vec::new();
            for block in sorted_blocks(&mut keys.concat(), 2) {
                Block::from_encoded(&block.encoded(), 2).read(4, &mut limbs);
                read.extend(limbs.as_chunks::<4>().0);
                prop_assert_eq!(block.bounds::<4>()[0], [limbs[0] & !MARK, limbs[1], 0, 0]);
            }
            prop_assert!(read.is_sorted_by_key(|key| (key[1], key[0] & !MARK)));
            let mut expected: Vec<Key<4>> = keys.iter().map(|[low, high]| [*low, *high, 0, 0]).collect();
            expected.sort_unstable();
            read.sort_unstable();
            prop_assert_eq!(read, expected);
        }
    }

    #[test]
    fn close_keys_take_less_than_two_bytes() {
        let keys: Vec<u64> = (0..10_000).map(|n| (1 << 60) + n * 100).collect();
        assert!(memory_bytes(&blocks(&keys, 1)) < 2 * keys.len());
    }
}
