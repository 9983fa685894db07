//! Random numbers as choices of the search.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The most draws in one step. Without a limit, a loop that draws until it likes the result would never end.
const DRAWS_MAX: usize = 32;

/// A source of random numbers for a real node. The search tries every result.
///
/// Each draw is a `choose` step of the run. The handler takes effect with its last draw, so a crash before it loses the
/// message that started the handler. A node that draws while it boots is observed as if it had drawn zeros until then.
#[derive(Clone, Debug)]
pub struct Random(Arc<Mutex<Draws>>);

/// The draws of the current step.
#[derive(Debug, Default)]
struct Draws {
    chosen: Vec<u32>,
    used_count: usize,
    /// The number of options of the first draw that is not in `chosen`.
    missing: Option<u32>,
}

impl Random {
    /// A source within a step whose draws return `chosen`.
    pub(super) fn new(chosen: &[u32]) -> Self {
        Self(Arc::new(Mutex::new(Draws { chosen: chosen.to_vec(), ..Draws::default() })))
    }

    /// Draws a number below `options`.
    ///
    /// # Panics
    /// If `options` is 0, or if one step draws more than 32 times.
    pub fn choose(&self, options: u32) -> u32 {
        assert!(options > 0, "`choose` needs at least one option");
        if options == 1 {
            return 0;
        }
        let mut draws = self.draws();
        assert!(draws.used_count < DRAWS_MAX, "a step may draw at most {DRAWS_MAX} random numbers");
        let chosen = draws.chosen.get(draws.used_count).copied();
        draws.used_count += 1;
        if chosen.is_none() {
            draws.missing.get_or_insert(options);
        }
        chosen.unwrap_or(0)
    }

    /// Starts a step. Its draws return `chosen`, and then zeros.
    pub(super) fn start_step(&self, chosen: &[u32]) {
        *self.draws() = Draws { chosen: chosen.to_vec(), ..Draws::default() };
    }

    /// The number of options of the first draw in this step that was not chosen yet.
    pub(super) fn missing(&self) -> Option<u32> {
        self.draws().missing
    }

    fn draws(&self) -> MutexGuard<'_, Draws> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
