//! The checks after a search: of the protocol's code, of its declarations, and of the observations of real nodes.

mod audit;
mod reductions;
mod stale;
mod symmetry;
mod twins;

use std::sync::atomic::{AtomicUsize, Ordering};

use quorate_system::parallel;

pub(crate) use self::audit::audit;
pub(crate) use self::reductions::confirm_reductions;
pub use self::symmetry::PassedOrbits;
pub(crate) use self::symmetry::Verifier;
pub(crate) use self::twins::Twins;

/// Whether the caller still waits for the answer.
pub(super) type ShouldContinue<'a> = &'a (dyn Fn() -> bool + Sync);

/// The first finding that `look` returns. Searches in parallel while `should_continue` returns `true`.
pub(super) fn first<T: Send>(
    count: usize,
    should_continue: ShouldContinue<'_>,
    look: &(dyn Fn(usize) -> Option<T> + Sync),
) -> Option<T> {
    const BATCH: usize = 64;
    let least = AtomicUsize::new(count);
    let found = parallel::map((0..count).step_by(BATCH), |start| {
        let mut batch =
            (start..start + BATCH).take_while(|ix| *ix < least.load(Ordering::Relaxed) && should_continue());
        batch.find_map(|ix| look(ix).inspect(|_| _ = least.fetch_min(ix, Ordering::Relaxed)))
    });
    found.into_iter().flatten().next()
}
