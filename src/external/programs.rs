//! The checks of programs in a spec, as a protocol. `python/quorate_proxy` runs them.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use serde_json::json;

use super::launch::{LaunchError, Launcher};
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
    "__init__",
    "check",
    "text",
    "host/__init__",
    "host/keeper",
    "host/clock",
    "host/door",
    "stores/__init__",
    "stores/store",
    "stores/server",
    "stores/resp",
    "stores/rediscommands",
    "stores/rediskeys",
    "stores/redis",
    "stores/pgwire",
    "stores/pglink",
    "stores/sql",
    "stores/pgtables",
    "stores/pgcatalog",
    "stores/pggate",
    "stores/postgres",
    "clients/__init__",
    "clients/command",
    "clients/process",
    "clients/tokens",
    "clients/copy",
    "clients/program",
    "search/__init__",
    "search/state",
    "search/world",
    "search/loops",
    "search/moves",
    "search/serial",
    "search/wording",
    "search/bijection",
    "search/generated",
    "search/differences",
    "search/outcomes",
    "setup",
    "model",
    "serve"
];
/// Reads [`PROXY`] from the first line of the input, and runs it.
const BOOT: &str = include_str!("../../python/quorate_proxy/boot.py");
/// The source of the library that the proxy preloads into servers and clients.
const PRELOADED: &str = concat!(
    include_str!("../../python/quorate_proxy/host/base.c"),
    include_str!("../../python/quorate_proxy/host/clock.c"),
    include_str!("../../python/quorate_proxy/host/random.c")
);

impl Loader {
    /// Prepares to run the checks of programs in a spec.
    pub(crate) fn load_programs(&self, spec: &Path, checks: &[Programs]) -> Result<Model, LaunchError> {
        let limits = Limits { timeout: self.limits.timeout.max(TIMEOUT_MIN), ..self.limits.clone() };
        let preamble = format!("{}\n{}\n", json!(PROXY), json!({ "checks": checks, "library": PRELOADED }));
        let launcher = Launcher::new(spec, None, limits)?;
        let launcher = launcher.of_programs(Programs::protocol(spec), self.python.as_deref(), BOOT, preamble)?;
        Ok(Model(Arc::new(Program::new(launcher))))
    }
}
