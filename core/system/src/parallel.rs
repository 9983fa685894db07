//! Parallel loops on the current thread pool.
//!
//! Rayon's iterators are compiled again for each closure, at some ten kilobytes of machine code each. These loops share
//! one instance. They hand out items one by one, so an item should be worth some microseconds.

use std::cell::{Cell, OnceCell, RefCell};
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use rayon::prelude::*;
use rayon::{ThreadPool, ThreadPoolBuilder};

use crate::cancel::Region;
use crate::running::PanicHandling;

thread_local! {
    /// Whether loops stay on this thread.
    static IS_ALONE: Cell<bool> = const { Cell::new(false) };
    static SPARE_THREADS: RefCell<Option<SpareThreads>> = const { RefCell::new(None) };
}

/// The threads that work which runs [`alone`] may use for single loops.
struct SpareThreads {
    count: usize,
    /// It starts with the first such loop, and most work has none.
    pool: OnceCell<ThreadPool>,
}

/// Runs `work`, whose loops use that many threads. One thread needs no pool, which would cost more than a small search.
///
/// # Panics
/// If the threads cannot be started.
pub fn with_threads<T: Send>(count: usize, work: impl FnOnce() -> T + Send) -> T {
    if count > 1 {
        let region = Region::current();
        return ThreadPoolBuilder::new()
            .num_threads(count)
            .build()
            .expect("threads can be started")
            .install(|| region.enter(work));
    }
    alone(work)
}

/// Runs `work`, whose loops stay on this thread.
pub fn alone<T>(work: impl FnOnce() -> T) -> T {
    struct Restore(bool);
    impl Drop for Restore {
        fn drop(&mut self) {
            IS_ALONE.set(self.0);
        }
    }
    let _restore = Restore(IS_ALONE.replace(true));
    work()
}

/// Runs `work`, in which [`on_spare_threads`] uses that many threads.
pub fn with_spare_threads<T>(count: usize, work: impl FnOnce() -> T) -> T {
    struct Restore(Option<SpareThreads>);
    impl Drop for Restore {
        fn drop(&mut self) {
            SPARE_THREADS.set(self.0.take());
        }
    }

    let spare = (count > 1).then(|| SpareThreads { count, pool: OnceCell::new() });
    let _restore = Restore(SPARE_THREADS.replace(spare));
    work()
}

/// Runs `work`, whose loops use the [spare threads](with_spare_threads) if there are any, even within [`alone`].
///
/// A reduction runs alone because its counts depend on the order in which a cluster numbers its node states, messages
/// and histories. So `work` may call the model's code, but must not enter the results into these tables.
pub fn on_spare_threads<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    SPARE_THREADS.with_borrow(|spare| {
        let Some(SpareThreads { count, pool }) = spare else { return work() };
        let pool = pool.get_or_init(|| {
            let handling = PanicHandling::current();
            let builder = ThreadPoolBuilder::new().num_threads(*count).start_handler(move |_| handling.adopt());
            builder.build().expect("threads can be started")
        });

        let region = Region::current();
        pool.install(|| region.enter(work))
    })
}

/// The number of threads that loops use.
pub fn thread_count() -> usize {
    if IS_ALONE.get() { 1 } else { rayon::current_num_threads() }
}

/// The index of this thread in its pool. Threads of different pools may have the same one.
pub fn thread_ix() -> usize {
    rayon::current_thread_index().unwrap_or(0)
}

/// Calls `work` with every index below `count`.
pub fn for_each_index(count: usize, work: &(dyn Fn(usize) + Sync)) {
    let worker_count = if count > 1 { count.min(thread_count()) } else { 1 };
    if worker_count == 1 {
        return (0..count).for_each(work);
    }
    let next = AtomicUsize::new(0);
    let region = Region::current();
    (0..worker_count).into_par_iter().with_max_len(1).for_each(|_| {
        let indices = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed)).take_while(|ix| *ix < count);
        region.enter(|| indices.for_each(work));
    });
}

/// Calls `work` with every item.
pub fn for_each<I: ExactSizeIterator + Send>(items: I, work: impl Fn(I::Item) + Sync) {
    let count = items.len();
    let items = Mutex::new(items);
    for_each_index(count, &|_| {
        let item = items.lock().next();
        work(item.expect("the iterator knows its length"));
    });
}

/// Returns the result of `work` for every item, in the order of the items.
pub fn map<I, T>(items: I, work: impl Fn(I::Item) -> T + Sync) -> Vec<T>
where
    I: ExactSizeIterator + Send,
    T: Send,
{
    let mut results = nones(items.len());
    for_each(items.zip(&mut results), |(item, result)| *result = Some(work(item)));
    somes(results)
}

// These two are separate functions so that they are compiled for each result type, not for each closure.

fn nones<T>(count: usize) -> Vec<Option<T>> {
    std::iter::repeat_with(|| None).take(count).collect()
}

fn somes<T>(results: Vec<Option<T>>) -> Vec<T> {
    results.into_iter().map(|result| result.expect("every item has a result")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn work_that_runs_alone_uses_spare_threads_only_where_it_asks() {
        let counts = || alone(|| [thread_count(), on_spare_threads(thread_count)]);
        assert_eq!(with_spare_threads(3, counts), [1, 3]);
        assert_eq!(with_spare_threads(1, counts), [1, 1]);
        assert_eq!(counts(), [1, 1]);
    }

    #[test]
    fn results_are_in_the_order_of_the_items() {
        for (threads, count) in [(1, 5), (4, 0), (4, 1), (4, 3), (4, 10_000)] {
            let pool = ThreadPoolBuilder::new().num_threads(threads).build().unwrap();
            let doubled = pool.install(|| map(0..count, |number| 2 * number));
            assert_eq!(doubled, (0..count).map(|number| 2 * number).collect::<Vec<u32>>());
        }
    }
}
