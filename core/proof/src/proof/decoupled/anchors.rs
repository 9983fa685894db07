//! Which of the images of a centre does the search keep?
//!
//! A state can only be [covered](super::stored) or widened by states with the same *centre* (the servers). So all images of a
//! centre should become one, their *anchor*. With the *leaves* (clients) A, B and C at a lock server:
//!
//! ```text
//! centre        exchanges that leave it as it is     exchanges that lead to the anchor
//! taken by A    B and C                              none
//! taken by B    none                                 A and B
//! taken by C    A and B                              B and C, then A and B
//! ```
//!
//! The anchor is an image that the most exchanges leave as it is, because only those can still sort the leaves.

use indexmap::IndexSet;
use quorate_system::system::{Centre, Exchange};
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::tables::StarTables;

/// If a centre has more images, listing them costs more than it saves. No further centre then gets an anchor.
const IMAGES_MAX: usize = 720;
/// The estimated size of an entry for one centre.
const ENTRY_BYTES: usize = 24;

/// The anchors of the centres of one round.
#[derive(Default)]
pub(super) struct Anchors {
    /// By centre: the first exchange on the way to its anchor. An anchor has `None`.
    first_exchanges: FxHashMap<Centre, Option<Exchange>>,
    has_given_up: bool,
}

impl Anchors {
    /// The exchanges that turn a centre into its anchor, in their order. `None` if it has no anchor.
    pub(super) fn path(
        &mut self,
        tables: &mut StarTables<'_, '_>,
        exchanges: &[Exchange],
        mut centre: Centre,
    ) -> Option<Vec<Exchange>> {
        if !self.has_given_up && !self.first_exchanges.contains_key(&centre) {
            match images(tables, exchanges, centre) {
                Some(images) => self.add(tables, exchanges, &images),
                None => self.has_given_up = true,
            }
        }

        let mut path = Vec::new();
        while let Some(exchange) = *self.first_exchanges.get(&centre)? {
            path.push(exchange);
            centre = tables.exchanged_centre(centre, exchange);
        }
        Some(path)
    }

    /// Chooses the anchor of these images, and searches breadth first from there. An exchange is its own inverse, so the one that
    /// finds an image also leads back.
    fn add(&mut self, tables: &mut StarTables<'_, '_>, exchanges: &[Exchange], images: &[Centre]) {
        let mut moving_count =
            |centre| exchanges.iter().filter(|it| tables.exchanged_centre(centre, **it) != centre).count();
        let anchor = images.iter().copied().min_by_key(|centre| moving_count(*centre)).expect("it is its own image");
        self.first_exchanges.insert(anchor, None);

        let mut found = vec![anchor];
        let mut done_count = 0;
        while let Some(&centre) = found.get(done_count) {
            for &exchange in exchanges {
                let image = tables.exchanged_centre(centre, exchange);
                self.first_exchanges.entry(image).or_insert_with(|| {
                    found.push(image);
                    Some(exchange)
                });
            }
            done_count += 1;
        }

        tables.hold(found.len() * ENTRY_BYTES);
    }
}

/// A centre, and all that the exchanges make of it. `None` if they are too many, or if the model's renaming is wrong, so that an
/// exchange is not its own inverse.
fn images(tables: &mut StarTables<'_, '_>, exchanges: &[Exchange], first: Centre) -> Option<Vec<Centre>> {
    let mut images = IndexSet::<Centre, FxBuildHasher>::from_iter([first]);

    let mut done_count = 0;
    while let Some(&centre) = images.get_index(done_count) {
        for &exchange in exchanges {
            let image = tables.exchanged_centre(centre, exchange);
            images.insert(image);
            if images.len() > IMAGES_MAX || tables.exchanged_centre(image, exchange) != centre {
                return None;
            }
        }
        done_count += 1;
    }

    Some(Vec::from_iter(images))
}
