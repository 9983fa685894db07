//! The states that wait to be expanded, and those that were expanded a short time ago.
//!
//! A search numbers, expands and drops its states in nearly the same order. So they are held in pages by number, where
//! those three steps touch neighbouring cells. A page exists only while it has a state.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::{Mutex, MutexGuard};

use super::handle::Handle;
use crate::store::Chunks;
use crate::system::Word;

/// As many as [`Page::waiting`] has bits.
const PAGE_STATES: usize = u64::BITS as usize;
/// Many steps lead to a state of the same level that is expanded already. So one page of those stays for every so many
/// pages that the window has had at once.
const PAGES_PER_EXPANDED: usize = 4;

struct Page<S> {
    /// By place. Empty if the page has no state.
    cells: Vec<Option<Handle<S>>>,
    /// A bit for each place: whether its state waits to be expanded.
    waiting: u64,
}

impl<S> Default for Page<S> {
    fn default() -> Self {
        Self { cells: Vec::new(), waiting: 0 }
    }
}

/// The pages in which no state waits.
#[derive(Default)]
struct Expanded {
    /// Oldest first.
    page_ixs: VecDeque<usize>,
    count_max: usize,
}

pub(super) struct Window<S> {
    pages: Chunks<Mutex<Page<S>>>,
    page_count: AtomicUsize,
    /// Its lock comes before that of a page.
    expanded: Mutex<Expanded>,
}

impl<S> Default for Window<S> {
    fn default() -> Self {
        Self { pages: Chunks::default(), page_count: AtomicUsize::new(0), expanded: Mutex::default() }
    }
}

/// The index of a state's page, and its place there.
#[inline]
fn position(number: Word) -> (usize, usize) {
    (number as usize / PAGE_STATES, number as usize % PAGE_STATES)
}

impl<S> Window<S> {
    /// A page, unless the window has never had a state near it.
    #[inline]
    fn page(&self, page_ix: usize) -> Option<MutexGuard<'_, Page<S>>> {
        self.pages.get(page_ix).map(Mutex::lock)
    }

    /// Looks at a state, if the window has it.
    #[inline]
    pub(super) fn with<T>(&self, number: Word, look: impl FnOnce(&Handle<S>) -> T) -> Option<T> {
        let (page_ix, place) = position(number);
        self.page(page_ix)?.cells.get(place)?.as_ref().map(look)
    }

    /// Adds a new state, which waits to be expanded.
    #[inline]
    pub(super) fn add(&self, number: Word, state: Handle<S>) {
        let (page_ix, place) = position(number);
        let mut page = self.pages.cell(page_ix).lock();
        if page.cells.is_empty() {
            page.cells.resize_with(PAGE_STATES, || None);
            self.page_count.fetch_add(1, Ordering::Relaxed);
        }

        page.cells[place] = Some(state);
        page.waiting |= 1 << place;
    }

    /// Drops a state at once.
    pub(super) fn remove(&self, number: Word) {
        let (page_ix, place) = position(number);
        let Some(mut page) = self.page(page_ix).filter(|page| !page.cells.is_empty()) else { return };

        page.cells[place] = None;
        page.waiting &= !(1 << place);
        self.drop_unless_needed(&mut page);
    }

    /// Notes that a state is expanded. It is dropped with its page, some time after the last state of that page.
    #[inline]
    pub(super) fn mark_expanded(&self, number: Word) {
        let (page_ix, place) = position(number);
        let Some(mut page) = self.page(page_ix) else { return };

        let was_last = page.waiting == 1 << place;
        page.waiting &= !(1 << place);
        drop(page);

        if was_last {
            self.list_as_expanded(page_ix);
        }
    }

    fn list_as_expanded(&self, page_ix: usize) {
        let mut expanded = self.expanded.lock();
        expanded.page_ixs.push_back(page_ix);
        let share = self.page_count.load(Ordering::Relaxed).div_ceil(PAGES_PER_EXPANDED);
        expanded.count_max = expanded.count_max.max(share);

        if expanded.page_ixs.len() > expanded.count_max
            && let Some(oldest) = expanded.page_ixs.pop_front()
        {
            self.drop_unless_needed(&mut self.pages.cell(oldest).lock());
        }
    }

    /// The newest page can get a state that waits after it was listed as expanded.
    fn drop_unless_needed(&self, page: &mut Page<S>) {
        if page.waiting == 0 && !page.cells.is_empty() {
            *page = Page::default();
            self.page_count.fetch_sub(1, Ordering::Relaxed);
        }
    }

    /// Its size in bytes, without the heap memory that states own.
    pub(super) fn bytes(&self) -> usize {
        self.pages.bytes() + self.page_count.load(Ordering::Relaxed) * PAGE_STATES * size_of::<Option<Handle<S>>>()
    }
}
