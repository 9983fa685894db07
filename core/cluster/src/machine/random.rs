//! Random numbers as choices of the search.

use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

/// The most draws in one step. Without a limit, a loop that draws until it likes the result would never end.
const DRAWS_MAX: usize = 32;
/// After this many draws that are not chosen yet, a generator tries its other results, because 0 may be rejected.
const ZEROS_MAX: usize = 4;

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
    /// The first draw that is not in `chosen`.
    missing: Option<Draw>,
}

/// A draw that the search must choose.
#[derive(Clone, Copy, Debug)]
pub(super) struct Draw {
    pub(super) options: u32,
    /// Whether a [generator](super::Generator) draws. Its caller may reject the result and draw again.
    pub(super) may_be_rejected: bool,
}

// A panic leaves the draws consistent. The lock does not say so itself.
impl std::panic::UnwindSafe for Random {}
impl std::panic::RefUnwindSafe for Random {}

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
        self.draw(Draw { options, may_be_rejected: false })
    }

    pub(super) fn draw(&self, draw @ Draw { options, may_be_rejected }: Draw) -> u32 {
        if options == 1 {
            return 0;
        }
        let mut draws = self.draws();
        assert!(draws.used_count < DRAWS_MAX, "a step may draw at most {DRAWS_MAX} random numbers");
        let chosen = draws.chosen.get(draws.used_count).copied();
        let unchosen_count = draws.used_count.saturating_sub(draws.chosen.len());
        draws.used_count += 1;
        if chosen.is_none() {
            draws.missing.get_or_insert(draw);
        }
        let default = if may_be_rejected { unchosen_count.saturating_sub(ZEROS_MAX) as u32 } else { 0 };
        chosen.unwrap_or(default) % options
    }

    /// Starts a step. Its draws return `chosen`, and then zeros.
    pub(super) fn start_step(&self, chosen: &[u32]) {
        *self.draws() = Draws { chosen: chosen.to_vec(), ..Draws::default() };
    }

    /// The first draw in this step that was not chosen yet.
    pub(super) fn missing(&self) -> Option<Draw> {
        self.draws().missing
    }

    /// The number of draws in this step.
    pub(super) fn used_count(&self) -> usize {
        self.draws().used_count
    }

    fn draws(&self) -> MutexGuard<'_, Draws> {
        self.0.lock()
    }
}
