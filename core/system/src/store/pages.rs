//! An array that grows by pages of one size.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::chunks::Chunks;

const PAGE_CELLS: usize = 512;
/// The pages that are found by their index alone.
const NEAR_PAGES: usize = 256;

type Page<C> = OnceLock<Box<[C; PAGE_CELLS]>>;

/// Like [`Chunks`], with faster lookups and less spare capacity, but some kilobytes even if it is nearly empty.
#[derive(Debug)]
pub struct Pages<C> {
    near: Box<[Page<C>; NEAR_PAGES]>,
    far: Chunks<Page<C>>,
    page_count: AtomicUsize,
}

#[inline(never)]
fn defaults<T: Default, const N: usize>() -> Box<[T; N]> {
    let all: Box<[T]> = (0..N).map(|_| T::default()).collect();
    all.try_into().ok().expect("the slice has that length")
}

impl<C> Default for Pages<C> {
    #[inline(never)]
    fn default() -> Self {
        Self { near: defaults(), far: Chunks::default(), page_count: AtomicUsize::new(0) }
    }
}

impl<C: Default> Pages<C> {
    /// A cell. Its page is allocated on first use.
    #[inline(always)]
    pub fn cell(&self, ix: usize) -> &C {
        let page = self.near.get(ix / PAGE_CELLS).and_then(OnceLock::get);
        &page.map_or_else(|| self.page(ix / PAGE_CELLS), Box::as_ref)[ix % PAGE_CELLS]
    }

    /// A cell, if its page has been allocated.
    #[inline(always)]
    pub fn get(&self, ix: usize) -> Option<&C> {
        let page = self.near.get(ix / PAGE_CELLS).or_else(|| self.far_page(ix / PAGE_CELLS))?;
        Some(&page.get()?[ix % PAGE_CELLS])
    }

    #[cold]
    fn far_page(&self, ix: usize) -> Option<&Page<C>> {
        self.far.get(ix - NEAR_PAGES)
    }

    #[cold]
    fn page(&self, ix: usize) -> &[C; PAGE_CELLS] {
        self.near.get(ix).unwrap_or_else(|| self.far.cell(ix - NEAR_PAGES)).get_or_init(|| {
            self.page_count.fetch_add(1, Ordering::Relaxed);
            defaults()
        })
    }

    pub fn bytes(&self) -> usize {
        let pages = self.page_count.load(Ordering::Relaxed) * size_of::<[C; PAGE_CELLS]>();
        size_of_val(&*self.near) + self.far.bytes() + pages
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_index_has_its_own_cell() {
        let pages = Pages::<AtomicUsize>::default();
        let count = 3 * NEAR_PAGES * PAGE_CELLS;
        (0..count).rev().for_each(|ix| pages.cell(ix).store(ix, Ordering::Relaxed));
        assert!((0..count).all(|ix| pages.cell(ix).load(Ordering::Relaxed) == ix));
        assert_eq!(pages.bytes() / count, size_of::<usize>());
    }
}
