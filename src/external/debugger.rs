//! The process of an instance in which `breakpoint()` stops.
//!
//! A replay computes every step that is possible along its run, and runs each call several times. So the ordinary
//! processes do that, and this one gets only the calls that the user is to see.

use std::sync::{Arc, OnceLock};

use serde_json::Value as Json;

use super::launch::Launcher;
use super::pool::Pool;

pub(super) struct Debugger {
    launcher: Arc<Launcher>,
    /// The request `describe`.
    request: Json,
    pool: OnceLock<Option<Pool>>,
}

impl Debugger {
    pub(super) fn new(launcher: &Arc<Launcher>, request: &Json) -> Self {
        Self { launcher: Arc::clone(launcher), request: request.clone(), pool: OnceLock::new() }
    }

    /// Starts the process at the first call, because most instances are only described. `None` if the model has not
    /// loaded.
    pub(super) fn pool(&self) -> Option<&Pool> {
        self.pool.get_or_init(|| Some(Pool::new(&self.launcher, self.request.clone()).ok()?.0)).as_ref()
    }
}
