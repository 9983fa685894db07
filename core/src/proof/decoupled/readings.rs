//! Numbers for what one property reads of parts and of centres.

use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::combinations::Reading;
use super::tables::Tables;
use crate::system::{Centre, Part};

#[derive(Default)]
pub(super) struct Readings {
    property_ix: usize,
    values: IndexSet<Box<[u32]>, FxBuildHasher>,
    of_parts: FxHashMap<Part, Reading>,
    of_centres: FxHashMap<Centre, Reading>,
}

impl Readings {
    pub(super) fn new(property_ix: usize) -> Self {
        Self { property_ix, ..Self::default() }
    }

    pub(super) fn property_ix(&self) -> usize {
        self.property_ix
    }

    pub(super) fn of_part(&mut self, tables: &mut Tables<'_, '_>, part: Part) -> Reading {
        let read = || self.values.insert_full(tables.star().reading(self.property_ix, part).into()).0 as Reading;
        *self.of_parts.entry(part).or_insert_with(read)
    }

    pub(super) fn of_centre(&mut self, tables: &mut Tables<'_, '_>, centre: Centre) -> Reading {
        *self.of_centres.entry(centre).or_insert_with(|| {
            self.values.insert_full(tables.star().reading_of_centre(self.property_ix, centre).into()).0 as Reading
        })
    }
}
