//! The checks of programs in a spec, as a protocol. `python/quorate_proxy` runs them.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use serde_json::json;

use super::launch::Launcher;
use super::process::Limits;
use super::wire::Program;
use super::{Loader, Model};
use crate::spec::Programs;

/// The first step runs the set-up, which may have many migrations. Clients and server have shorter limits of their own.
const TIMEOUT_MIN: Duration = Duration::from_secs(600);

macro_rules! modules {
    ($($name:literal),*) => { [$(($name, include_str!(concat!("../../python/quorate_proxy/", $name, ".py")))),*] };
}

/// The package `quorate_proxy`. Each module comes after those that it imports.
const PROXY: &[(&str, &str)] = &modules![
    "__init__", "check", "keeper", "clock", "door", "store", "resp", "redis", "pgwire", "pgtables", "postgres",
    "server", "process", "tokens", "twins", "program", "world", "outcomes", "serve"
];
/// Reads [`PROXY`] from the first line of the input, and runs it.
const BOOT: &str = include_str!("../../python/quorate_proxy/boot.py");
const CLOCK: &str = include_str!("../../python/quorate_proxy/clock.c");

impl Loader {
    /// Prepares to run the checks of programs in a spec.
    pub(crate) fn load_programs(&self, spec: &Path, checks: &[Programs]) -> Result<Model, String> {
        let limits = Limits { timeout: self.limits.timeout.max(TIMEOUT_MIN), ..self.limits.clone() };
        let preamble = format!("{}\n{}\n", json!(PROXY), json!({ "checks": checks, "clock": CLOCK }));
        let launcher = Launcher::new(spec, None, limits)?;
        let launcher = launcher.of_programs(Programs::protocol(spec), self.python.as_deref(), BOOT, preamble)?;
        Ok(Model(Arc::new(Program::new(launcher))))
    }
}
