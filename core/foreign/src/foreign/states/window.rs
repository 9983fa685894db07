//! Which states are in memory? Those that wait to be expanded, pinned ones, and a cache of others.
//!
//! A search numbers, expands and drops its states in nearly the same order. So they are held in pages by number, where
//! those three steps touch neighbouring cells. A page exists only while it has a state.
//!
//! No state is dropped under a lock, because that can take longer than everything else here.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use quorate_system::store::Chunks;
use quorate_system::system::Word;
use smallvec::SmallVec;

use super::contended::Contended;
use super::returns::{Maker, Returns};
use crate::foreign::stage::Stage;

/// For how long a state stays in memory, in ascending order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::foreign) enum Keep {
    /// While the cache has room for it.
    Cached,
    /// Until it is [released](super::States::release).
    UntilExpanded,
    Always,
}

const PAGE_STATES: usize = 64;
/// A replay or a walk finds its last states among so many.
const CACHED_STATES_MIN: usize = 256;

struct Page {
    cells: [Option<Arc<Stage>>; PAGE_STATES],
    /// These two are by cell, and mean nothing for an empty one.
    keeps: [Keep; PAGE_STATES],
    makers: [Maker; PAGE_STATES],
    state_count: usize,
}

#[derive(Default)]
pub(super) struct Window {
    pages: Chunks<Mutex<Option<Box<Page>>>>,
    page_count: Contended<AtomicUsize>,
    /// The cached states, oldest first. Some of them may be gone, or pinned by now.
    cached: Contended<Mutex<VecDeque<Word>>>,
    /// How many states the cache has room for beyond the minimum.
    growth: AtomicUsize,
    returns: Returns,
}

/// The index of a state's page, and its place there.
#[inline]
fn position(number: Word) -> (usize, usize) {
    (number as usize / PAGE_STATES, number as usize % PAGE_STATES)
}

/// The index of a page and the places there, for each run of numbers in one page. A run needs only one lock.
#[inline]
fn by_page(numbers: &[Word]) -> impl Iterator<Item = (usize, impl Iterator<Item = usize>)> {
    let runs = numbers.chunk_by(|one, other| position(*one).0 == position(*other).0);
    runs.map(|run| (position(run[0]).0, run.iter().map(|number| position(*number).1)))
}

impl Window {
    /// Looks at a state, if it is in memory.
    #[inline]
    pub(super) fn with<T>(&self, number: Word, look: impl FnOnce(&Arc<Stage>) -> T) -> Option<T> {
        let (page_ix, place) = position(number);
        self.pages.get(page_ix)?.lock().as_ref()?.cells[place].as_ref().map(look)
    }

    /// Starts to bring states into the processor's cache.
    pub(super) fn prefetch(&self, numbers: &[Word]) {
        for (page_ix, places) in by_page(numbers) {
            if let Some(page) = self.pages.cell(page_ix).lock().as_ref() {
                places.filter_map(|place| page.cells[place].as_ref()).for_each(Stage::prefetch);
            }
        }
    }

    /// Appends each of these states, if it is in memory.
    pub(super) fn fetch(&self, numbers: &[Word], stages: &mut Vec<Option<Arc<Stage>>>) {
        for (page_ix, places) in by_page(numbers) {
            let page = self.pages.cell(page_ix).lock();
            stages.extend(places.map(|place| page.as_ref()?.cells[place].clone()));
        }
    }

    /// For how long a state stays, if it is in memory.
    pub(super) fn keep_of(&self, number: Word) -> Option<Keep> {
        let (page_ix, place) = position(number);
        let page = self.pages.get(page_ix)?.lock();
        page.as_ref().filter(|page| page.cells[place].is_some()).map(|page| page.keeps[place])
    }

    /// Adds a state, or lets it stay longer. A cached one stays until it is [listed](Self::list_as_cached).
    #[inline]
    pub(super) fn add(&self, number: Word, state: &Arc<Stage>, keep: Keep) {
        let (page_ix, place) = position(number);
        let mut page = self.pages.cell(page_ix).lock();
        let page = page.get_or_insert_with(|| self.new_page());

        if page.cells[place].is_some() {
            page.keeps[place] = page.keeps[place].max(keep);
        } else {
            page.cells[place] = Some(Arc::clone(state));
            page.keeps[place] = keep;
            page.makers[place] = Returns::own_maker();
            page.state_count += 1;
        }
    }

    #[cold]
    fn new_page(&self) -> Box<Page> {
        self.page_count.fetch_add(1, Ordering::Relaxed);
        Box::new(Page {
            cells: [const { None }; PAGE_STATES],
            keeps: [Keep::Cached; PAGE_STATES],
            makers: [0; PAGE_STATES],
            state_count: 0,
        })
    }

    /// Drops states that are expanded. If the cache has had to grow, they are needed again, and move there instead.
    pub(super) fn release(&self, numbers: &[Word]) {
        if self.growth.load(Ordering::Relaxed) > 0 {
            return self.release_soon(numbers);
        }
        self.remove(numbers, Keep::UntilExpanded);
    }

    /// Moves states that are expanded to the cache.
    pub(super) fn release_soon(&self, numbers: &[Word]) {
        for (page_ix, places) in by_page(numbers) {
            let mut locked = self.pages.cell(page_ix).lock();
            let Some(page) = locked.as_mut() else { continue };
            for place in places {
                if page.keeps[place] == Keep::UntilExpanded {
                    page.keeps[place] = Keep::Cached;
                }
            }
        }
        self.list_as_cached(numbers.iter().copied());
    }

    /// Puts states at the end of the cache, and drops its oldest ones if it is too full.
    pub(super) fn list_as_cached(&self, numbers: impl Iterator<Item = Word>) {
        let mut cached = self.cached.lock();
        cached.extend(numbers);
        let excess = cached.len().saturating_sub(CACHED_STATES_MIN + self.growth.load(Ordering::Relaxed));
        let oldest = SmallVec::<Word, 64>::from_iter(cached.drain(..excess));
        drop(cached);

        self.remove(&oldest, Keep::Cached);
    }

    pub(super) fn grow_cache(&self, state_count: usize) {
        self.growth.fetch_add(state_count, Ordering::Relaxed);
    }

    /// Drops states, unless they must stay longer than that.
    fn remove(&self, numbers: &[Word], keep_max: Keep) {
        self.returns.free_returned();

        let mut removed = SmallVec::<(Arc<Stage>, Maker), PAGE_STATES>::new();
        for (page_ix, places) in by_page(numbers) {
            let mut locked = self.pages.cell(page_ix).lock();
            let Some(page) = locked.as_mut() else { continue };
            for place in places {
                if page.keeps[place] <= keep_max
                    && let Some(state) = page.cells[place].take()
                {
                    removed.push((state, page.makers[place]));
                    page.state_count -= 1;
                }
            }

            if page.state_count == 0 {
                *locked = None;
                self.page_count.fetch_sub(1, Ordering::Relaxed);
            }
            drop(locked);
            removed.drain(..).for_each(|(state, maker)| self.returns.free(state, maker));
        }
    }

    /// Its size in bytes, without the states.
    pub(super) fn bytes(&self) -> usize {
        let page_bytes = self.page_count.load(Ordering::Relaxed) * size_of::<Page>();
        self.pages.bytes() + page_bytes + self.cached.lock().capacity() * size_of::<Word>()
    }
}
