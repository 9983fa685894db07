//! Keys in the files of a checkpoint: the used bytes of each limb, with the mark at the top of the first.

use super::super::packing::{MARK, Packing};

/// The layout of the keys of one packing.
#[derive(Debug)]
pub(super) struct Record {
    /// By limb. Unused limbs have no bytes.
    limb_bytes: Vec<usize>,
    /// How far the written mark is below [`MARK`].
    mark_shift: usize,
}

impl Record {
    pub(super) fn of(packing: &Packing) -> Self {
        let bytes = |limb| (packing.used(limb) + u32::from(limb == 0)).div_ceil(8) as usize;
        Self { limb_bytes: (0..packing.limb_count).map(bytes).collect(), mark_shift: 64 - 8 * bytes(0) }
    }

    /// Bytes of a key.
    pub(super) fn bytes(&self) -> usize {
        self.limb_bytes.iter().sum()
    }

    pub(super) fn write(&self, keys: &[u64]) -> Vec<u8> {
        let mut records = Vec::with_capacity(size_of_val(keys));
        for key in keys.chunks_exact(self.limb_bytes.len()) {
            let first = key[0] & !MARK | (key[0] & MARK) >> self.mark_shift;
            for (limb, bytes) in std::iter::once(&first).chain(&key[1..]).zip(&self.limb_bytes) {
                records.extend_from_slice(&limb.to_le_bytes()[..*bytes]);
            }
        }
        records
    }

    pub(super) fn read(&self, records: &[u8]) -> Vec<u64> {
        let mut keys = Vec::new();
        for mut record in records.chunks_exact(self.bytes()) {
            let start = keys.len();
            for bytes in &self.limb_bytes {
                keys.push(record[..*bytes].iter().rev().fold(0, |limb, byte| limb << 8 | u64::from(*byte)));
                record = &record[*bytes..];
            }
            let mark = keys[start] & MARK >> self.mark_shift;
            keys[start] = keys[start] ^ mark | mark << self.mark_shift;
        }
        keys
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn records_round_trip(maxima in prop::collection::vec(0_u32..1 << 20, 1..40), marked: bool) {
            let packing = Packing::with_room_for(&maxima, 0);
            let record = Record::of(&packing);
            let mut key = vec![0; packing.limb_count];
            prop_assert!(packing.pack(&maxima, &mut key));
            key[0] |= if marked { MARK } else { 0 };
            let records = record.write(&key.repeat(2));
            prop_assert_eq!(records.len(), 2 * record.bytes());
            prop_assert_eq!(record.read(&records), key.repeat(2));
        }
    }
}
