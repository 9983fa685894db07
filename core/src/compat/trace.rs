//! Former names in [`trace`](crate::trace).

use crate::cluster::Entry;
use crate::engine::Path;
use crate::system::Explain;
use crate::trace::{Bounds, Trace, analysed, analysed_within};

/// The former name of [`analysed`].
#[deprecated(note = "use `analysed`")]
pub fn understood(
    trace: Trace,
    system: &dyn Explain,
    path: &Path,
    entry: Option<&dyn Entry>,
    states_max: usize,
) -> Trace {
    analysed(trace, system, path, entry, states_max)
}

/// The former name of [`analysed_within`].
#[deprecated(note = "use `analysed_within`")]
pub fn understood_within(
    trace: Trace,
    system: &dyn Explain,
    path: &Path,
    entry: Option<&dyn Entry>,
    states_max: usize,
    bounds: &Bounds<'_>,
) -> Trace {
    analysed_within(trace, system, path, entry, states_max, bounds)
}
