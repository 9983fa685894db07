//! The checks of programs in a spec, as a protocol. `python/quorate/_programs` runs them.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use serde_json::json;

use super::launch::{Launcher, modules};
use super::process::Limits;
use super::wire::Program;
use super::{Loader, Model};
use crate::spec::Programs;

/// The first step runs the set-up, which may have many migrations. Clients and server have shorter limits of their own.
const TIMEOUT_MIN: Duration = Duration::from_secs(600);

const LIBRARY: &[(&str, &str)] = &modules![
    "_programs/__init__",
    "_programs/check",
    "_programs/clock",
    "_programs/door",
    "_programs/keeper",
    "_programs/outcomes",
    "_programs/pgtables",
    "_programs/pgwire",
    "_programs/postgres",
    "_programs/process",
    "_programs/program",
    "_programs/redis",
    "_programs/resp",
    "_programs/serve",
    "_programs/server",
    "_programs/store",
    "_programs/tokens",
    "_programs/twins",
    "_programs/world"
];
const CLOCK: &str = include_str!("../../python/quorate/_programs/clock.c");

impl Loader {
    /// Prepares to run the checks of programs in a spec.
    pub(crate) fn load_programs(&self, spec: &Path, checks: &[Programs]) -> Result<Model, String> {
        let limits = Limits { timeout: self.limits.timeout.max(TIMEOUT_MIN), ..self.limits.clone() };
        // It needs nothing of the library for models.
        let library = [&[("__init__", "")], LIBRARY].concat();
        let preamble = format!("{}\n{}\n", json!(library), json!({ "checks": checks, "clock": CLOCK }));
        let launcher = Launcher::new(spec, None, limits)?;
        let launcher = launcher.of_programs(Programs::protocol(spec), self.python.as_deref(), preamble)?;
        Ok(Model(Arc::new(Program::new(launcher))))
    }
}
