//! Which states are in memory?
//!
//! A search numbers, expands and drops its states in nearly the same order. So they are held in small pages by number, where
//! those three steps touch neighbouring cells. A page exists only while it has a state.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::{Mutex, MutexGuard};

use crate::store::Chunks;
use crate::system::Word;

const PAGE_STATES: usize = 16;
/// The cache grows unless there are at least this many lookups for each rebuilt state.
const LOOKUPS_PER_REBUILD: usize = 4;

/// For how long a new state stays in memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::foreign) enum Keep {
    /// While the cache has room for it.
    Cached,
    /// Until it is [released](super::States::release).
    UntilExpanded,
    Always,
}

struct Held<S> {
    state: Arc<S>,
    keep: Keep,
    /// Whether it was needed since the cache last considered dropping it.
    is_used: bool,
}

type Page<S> = Option<Box<[Option<Held<S>>; PAGE_STATES]>>;

/// The numbers of the cached states, oldest first. Its lock comes before that of a page.
struct Cache {
    numbers: VecDeque<Word>,
    size_max: usize,
    rebuilt_count: usize,
}

pub(super) struct Memory<S> {
    pages: Chunks<Mutex<Page<S>>>,
    page_count: AtomicUsize,
    cache: Mutex<Cache>,
}

fn place(number: Word) -> usize {
    number as usize % PAGE_STATES
}

impl<S> Memory<S> {
    pub(super) fn new(cached_min: usize) -> Self {
        let cache = Cache { numbers: VecDeque::new(), size_max: cached_min, rebuilt_count: 0 };
        Self { pages: Chunks::default(), page_count: AtomicUsize::new(0), cache: Mutex::new(cache) }
    }

    #[inline]
    fn page(&self, number: Word) -> MutexGuard<'_, Page<S>> {
        self.pages.cell(number as usize / PAGE_STATES).lock()
    }

    /// Looks at a state, if it is in memory.
    #[inline]
    pub(super) fn with<T>(&self, number: Word, look: impl FnOnce(&Arc<S>) -> T) -> Option<T> {
        let mut page = self.page(number);
        let held = page.as_mut()?[place(number)].as_mut()?;
        held.is_used = true;
        Some(look(&held.state))
    }

    /// Holds a state. If it is in memory already, only [`Keep::Always`] changes anything.
    #[inline]
    pub(super) fn hold(&self, number: Word, state: Arc<S>, keep: Keep) {
        let mut page = self.page(number);
        let cells = page.get_or_insert_with(|| {
            self.page_count.fetch_add(1, Ordering::Relaxed);
            Box::new([const { None }; PAGE_STATES])
        });

        match &mut cells[place(number)] {
            Some(held) if keep == Keep::Always => held.keep = keep,
            Some(_) => {}
            empty @ None => {
                *empty = Some(Held { state, keep, is_used: false });
                drop(page);
                if keep == Keep::Cached {
                    self.list_as_cached(number);
                }
            }
        }
    }

    /// Caches a state that was dropped. The cache grows if that is frequent, compared with all lookups so far.
    pub(super) fn hold_rebuilt(&self, number: Word, state: Arc<S>, lookup_count: usize) {
        let mut cache = self.cache.lock();
        cache.rebuilt_count += 1;
        if cache.rebuilt_count * LOOKUPS_PER_REBUILD > lookup_count {
            cache.size_max += 1;
        }
        drop(cache);

        self.hold(number, state, Keep::Cached);
    }

    /// Drops a state, if it is kept until it is expanded.
    #[inline]
    pub(super) fn release(&self, number: Word) {
        self.drop_if(number, |held| held.keep == Keep::UntilExpanded);
    }

    /// Moves a state to the cache, if it is kept until it is expanded.
    pub(super) fn release_to_cache(&self, number: Word) {
        let mut page = self.page(number);
        let held = page.as_mut().and_then(|cells| cells[place(number)].as_mut());
        let Some(held) = held.filter(|held| held.keep == Keep::UntilExpanded) else { return };

        held.keep = Keep::Cached;
        drop(page);
        self.list_as_cached(number);
    }

    /// If the cache is too full with this state, it drops the oldest one that was not used since its last turn.
    fn list_as_cached(&self, number: Word) {
        let mut cache = self.cache.lock();
        cache.numbers.push_back(number);

        while cache.numbers.len() > cache.size_max
            && let Some(oldest) = cache.numbers.pop_front()
        {
            self.drop_if(oldest, |held| {
                let is_cached = held.keep == Keep::Cached;
                let has_another_turn = is_cached && std::mem::take(&mut held.is_used);
                if has_another_turn {
                    cache.numbers.push_back(oldest);
                }
                is_cached && !has_another_turn
            });
        }
    }

    #[inline]
    fn drop_if(&self, number: Word, should_drop: impl FnOnce(&mut Held<S>) -> bool) {
        let mut page = self.page(number);
        let Some(cells) = page.as_mut() else { return };

        if cells[place(number)].take_if(should_drop).is_some() && cells.iter().rev().all(Option::is_none) {
            *page = None;
            self.page_count.fetch_sub(1, Ordering::Relaxed);
        }
    }

    /// A lower bound on its size. It counts one state in each page, without the heap memory that states own.
    pub(super) fn bytes(&self) -> usize {
        let page_bytes = PAGE_STATES * size_of::<Option<Held<S>>>() + size_of::<S>();
        self.pages.bytes() + self.page_count.load(Ordering::Relaxed) * page_bytes
    }
}
