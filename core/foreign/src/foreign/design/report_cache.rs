//! Values of a design that are expensive to compute for a report.

use std::sync::Arc;

use parking_lot::Mutex;
use quorate_system::system::{Value, Word};
use rustc_hash::FxHashMap;

/// What reports ask for again and again.
#[derive(Default)]
pub(super) struct ReportCache {
    /// A state and its actions. Callers ask for them one by one, and each needs all steps of the state.
    pub(super) last_actions: Mutex<Option<(Word, Arc<[Value]>)>>,
    /// By state, if its text is long.
    pub(super) abridged: Mutex<FxHashMap<Word, Value>>,
}
