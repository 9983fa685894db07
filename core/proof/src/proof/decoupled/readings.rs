//! Which states of a client, or of the servers, look the same to one property?
//!
//! A property declares what it reads of each node. That is its *reading* of a *part* (one client with its messages) or
//! of a *centre* (the servers and the history). This file numbers the readings. Mutual exclusion reads only whether a
//! client holds the lock:
//!
//! ```text
//! part        reads            number
//! idle        does not hold    0
//! holding     holds            1
//! releasing   does not hold    0
//! ```
//!
//! A condition gets nothing but its readings. So two states of the system with equal numbers for the centre and for
//! each client have the same result, and the property is evaluated for only one of them.

use indexmap::IndexSet;
use quorate_system::system::{Centre, Part};
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::tables::StarTables;

/// The number of a reading. Compare it only with one of the same property, for the same client or for another centre.
pub(super) type ReadingIx = u32;

/// The readings of one part or centre before and after a step. For a state, both are the same.
pub(super) type StepReadings = [ReadingIx; 2];

/// The numbers of all that one property has read so far.
#[derive(Default)]
pub(super) struct ReadingNumbers {
    property_ix: usize,
    /// The distinct readings as the star gives them, indexed by their numbers.
    values: IndexSet<Box<[u32]>, FxBuildHasher>,
    of_parts: FxHashMap<Part, ReadingIx>,
    of_centres: FxHashMap<Centre, ReadingIx>,
}

impl ReadingNumbers {
    pub(super) fn new(property_ix: usize) -> Self {
        Self { property_ix, ..Self::default() }
    }

    /// The index of the property whose readings these are.
    pub(super) fn property_ix(&self) -> usize {
        self.property_ix
    }

    /// The number of what the property reads of a part. The star is asked once for each part.
    pub(super) fn of_part(&mut self, tables: &mut StarTables<'_, '_>, part: Part) -> ReadingIx {
        *self.of_parts.entry(part).or_insert_with(|| {
            let value = tables.star().reading(self.property_ix, part);
            self.values.insert_full(value.into()).0 as ReadingIx
        })
    }

    /// The number of what the property reads of a centre. The star is asked once for each centre.
    pub(super) fn of_centre(&mut self, tables: &mut StarTables<'_, '_>, centre: Centre) -> ReadingIx {
        *self.of_centres.entry(centre).or_insert_with(|| {
            let value = tables.star().reading_of_centre(self.property_ix, centre);
            self.values.insert_full(value.into()).0 as ReadingIx
        })
    }

    /// The readings of a client's parts before and after a step.
    pub(super) fn of_parts(&mut self, tables: &mut StarTables<'_, '_>, [before, after]: [Part; 2]) -> StepReadings {
        [self.of_part(tables, before), self.of_part(tables, after)]
    }

    /// The readings of the centres before and after a step.
    pub(super) fn of_centres(&mut self, tables: &mut StarTables<'_, '_>, [before, after]: [Centre; 2]) -> StepReadings {
        [self.of_centre(tables, before), self.of_centre(tables, after)]
    }
}
