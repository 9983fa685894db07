//! Starts the processes of a model.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use serde_json::json;

use super::process::{Failure, Limits, Process, Purpose};
use crate::text::file_kind::is_python;

macro_rules! modules {
    ($($name:literal),*) => { [$(($name, include_str!(concat!("../../python/quorate/", $name, ".py")))),*] };
}

/// The package `quorate`. It is sent to each interpreter, so that nothing has to be installed, and no other package of
/// that name is used.
pub(crate) const LIBRARY: &[(&str, &str)] = &modules![
    "__init__",
    "_ambient",
    "_batches",
    "_caches",
    "_clock",
    "_codes",
    "_columns",
    "_compiled",
    "_context",
    "_counters",
    "_declare",
    "_diagrams/__init__",
    "_diagrams/folds",
    "_diagrams/forest",
    "_diagrams/runs",
    "_diagrams/twins",
    "_dialogue",
    "_environment",
    "_excerpts",
    "_falsify/__init__",
    "_falsify/changes",
    "_falsify/source",
    "_falsify/states",
    "_frames",
    "_grammar",
    "_history",
    "_inputs",
    "_labels",
    "_lazy",
    "_load",
    "_lower/__init__",
    "_lower/blocks",
    "_lower/expressions",
    "_lower/liveness",
    "_lower/statements",
    "_lower/syntax",
    "_mentions",
    "_mistakes",
    "_nodes",
    "_order",
    "_output",
    "_plain",
    "_probes",
    "_properties",
    "_purity",
    "_reach",
    "_reads",
    "_refinement",
    "_reruns",
    "_revision",
    "_rewrite",
    "_safeguards",
    "_serve",
    "_show",
    "_steps",
    "_tasks/__init__",
    "_tasks/aio",
    "_tasks/answers",
    "_tasks/calls",
    "_tasks/dormant",
    "_tasks/excess",
    "_tasks/failures",
    "_tasks/identity",
    "_tasks/loop",
    "_tasks/names",
    "_tasks/reader",
    "_tasks/reads",
    "_tasks/repeats",
    "_tasks/retries",
    "_tasks/sessions",
    "_tasks/task",
    "_tasks/unawaited",
    "_tasks/waits",
    "_tasks/writer",
    "_tokens",
    "_types",
    "_unreached",
    "_values",
    "mypy",
    "stores/__init__",
    "stores/_bucket",
    "stores/_etcd",
    "stores/_kazoo",
    "stores/_node",
    "stores/_pairs",
    "stores/_queue",
    "stores/_redis",
    "stores/_row_functions",
    "stores/_row_orders",
    "stores/_session",
    "stores/_source",
    "stores/_sql",
    "stores/_zookeeper",
    "testing"
];

/// Reads [`LIBRARY`] from the first line of the input, and runs it.
const BOOT: &str = include_str!("../../python/quorate/_boot.py");

/// How to start a model, and how much it was used.
pub(super) struct Launcher {
    file: PathBuf,
    name: String,
    python: Option<PathBuf>,
    /// The interpreter behind `python`, which may be a slow script of a version manager.
    interpreter: OnceLock<PathBuf>,
    /// The argument of `python -c`.
    boot: &'static str,
    /// For the programs of a spec: what their process reads before its first request.
    programs: Option<String>,
    purpose: Purpose,
    limits: Limits,
    /// Whether a limit on time or memory has ended a process while it loaded.
    is_cut: AtomicBool,
    /// The file and the line at which a process has first failed to load.
    failure_place: OnceLock<(String, usize)>,
    /// The size of the last process when it had loaded.
    loaded_bytes: AtomicU64,
    calls: AtomicU64,
    /// Those of the calls that evaluate a property or an assumption.
    property_calls: AtomicU64,
    waited_us: AtomicU64,
}

/// The interpreter for users who name none.
fn usual_python() -> PathBuf {
    let named = std::env::var_os("QUORATE_PYTHON").filter(|name| !name.is_empty()).map(PathBuf::from);
    let beside = || {
        let program = std::env::current_exe().ok()?;
        program.parent()?.with_file_name("pyvenv.cfg").is_file().then(|| program.with_file_name("python3"))
    };
    named.or_else(beside).unwrap_or_else(|| "python3".into())
}

/// Why the process of a model cannot be started. The caller prints the model's file before it.
#[derive(Debug, thiserror::Error)]
pub enum LaunchError {
    /// The model's file cannot be opened.
    #[error("cannot read it: {0}")]
    Unreadable(std::io::Error),
    /// A path cannot be made absolute.
    #[error(transparent)]
    Path(std::io::Error),
    /// The operating system does not start the program.
    #[error("cannot start {}: {cause}{advice}", program.display())]
    NotStarted {
        /// The interpreter, or the model itself.
        program: PathBuf,
        /// The error of the operating system.
        cause: std::io::Error,
        /// What to do if the program is Python, and otherwise empty.
        advice: &'static str,
    },
}

/// The errors of a model that has started are its own sentences, and this one is reported in the same places.
impl From<LaunchError> for String {
    fn from(error: LaunchError) -> Self {
        error.to_string()
    }
}

fn absolute(path: &Path) -> Result<PathBuf, LaunchError> {
    std::path::absolute(path).map_err(LaunchError::Path)
}

/// The child has another working directory.
fn python_at(named: Option<&Path>) -> Result<PathBuf, LaunchError> {
    let path = named.map_or_else(usual_python, Path::to_owned);
    if path.components().count() > 1 { absolute(&path) } else { Ok(path) }
}

impl Launcher {
    pub(super) fn new(file: &Path, python: Option<&Path>, limits: Limits) -> Result<Self, LaunchError> {
        std::fs::File::open(file).map_err(LaunchError::Unreadable)?;
        let python = is_python(file).then(|| python_at(python));
        let name = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let (interpreter, is_cut, failure_place, calls, property_calls, waited_us) = Default::default();
        Ok(Self {
            file: absolute(file)?,
            name,
            python: python.transpose()?,
            interpreter,
            boot: BOOT,
            programs: None,
            purpose: Purpose::Model,
            limits,
            is_cut,
            failure_place,
            loaded_bytes: AtomicU64::new(0),
            calls,
            property_calls,
            waited_us,
        })
    }

    /// Makes it start the process that runs the programs of its spec.
    #[cfg(feature = "cli")]
    pub(super) fn of_programs(
        self,
        name: String,
        python: Option<&Path>,
        boot: &'static str,
        preamble: String,
    ) -> Result<Self, LaunchError> {
        Ok(Self {
            name,
            python: Some(python_at(python)?),
            boot,
            programs: Some(preamble),
            purpose: Purpose::Programs,
            ..self
        })
    }

    /// Starts the same model under Python's debugger, which waits for the user without a limit.
    #[cfg(feature = "cli")]
    pub(super) fn of_debugger(&self) -> Result<Self, LaunchError> {
        let limits = Limits { timeout: Duration::MAX, load_time: None, memory_bytes: None, ..self.limits.clone() };
        Ok(Self { purpose: Purpose::Debugger, ..Self::new(&self.file, self.python.as_deref(), limits)? })
    }

    /// Whether any process of an instance can answer any call. That of programs keeps their states and owns a server, and
    /// a debugger has the terminal.
    pub(super) fn is_replaceable(&self) -> bool {
        self.purpose == Purpose::Model
    }

    /// The limit on memory that was known when the model was loaded.
    pub(super) fn memory_bytes(&self) -> Option<u64> {
        self.limits.memory_bytes
    }

    /// The expected size of a new process, or 0 if that is unknown.
    pub(super) fn loaded_bytes(&self) -> u64 {
        self.loaded_bytes.load(Ordering::Relaxed)
    }

    pub(super) fn note_loaded(&self, process: &Process) {
        self.loaded_bytes.store(process.bytes(), Ordering::Relaxed);
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    /// Whether the Python library answers for the model.
    pub(super) fn is_python(&self) -> bool {
        self.python.is_some()
    }

    /// Whether its processes begin by reading [`LIBRARY`].
    pub(super) fn has_library(&self) -> bool {
        self.is_python() && self.programs.is_none()
    }

    pub(super) fn folder(&self) -> &Path {
        self.file.parent().unwrap_or(&self.file)
    }

    pub(super) fn found_interpreter(&self, path: &str) {
        self.interpreter.get_or_init(|| path.into());
    }

    /// A new process, and the text to send before the first request.
    pub(super) fn start(&self) -> Result<(Process, String), LaunchError> {
        let program = self.python.as_ref().map_or(&self.file, |python| self.interpreter.get().unwrap_or(python));
        let mut command = Command::new(program);
        command.current_dir(self.folder());
        let mut preamble = String::new();
        let mut advice = "";
        if self.python.is_some() {
            // With one seed, code outside the model iterates over its sets in the same order in every process.
            command.args(["-B", "-c", self.boot]).arg(&self.file).env("PYTHONHASHSEED", "0");
            command.args((self.purpose == Purpose::Debugger).then_some("debug"));
            preamble = self.programs.clone().unwrap_or_else(|| format!("{}\n", json!(LIBRARY)));
            advice = "; install Python 3.10 or newer, or name it in QUORATE_PYTHON";
        }
        let process = Process::start(command, self.limits.clone(), self.purpose);
        Ok((process.map_err(|cause| LaunchError::NotStarted { program: program.clone(), cause, advice })?, preamble))
    }

    /// The error of a process that has not loaded.
    pub(super) fn not_loaded(&self, failure: &Failure) -> String {
        self.is_cut.fetch_or(matches!(failure, Failure::Memory(_) | Failure::LoadTime), Ordering::Relaxed);
        failure.to_string()
    }

    #[cfg(feature = "commands")]
    pub(super) fn is_cut(&self) -> bool {
        self.is_cut.load(Ordering::Relaxed)
    }

    pub(super) fn failed_at(&self, file: String, line: usize) {
        self.failure_place.get_or_init(|| (file, line));
    }

    #[cfg(feature = "commands")]
    pub(super) fn failure_place(&self) -> Option<(String, usize)> {
        self.failure_place.get().cloned()
    }

    pub(super) fn count_calls(&self, count: u64, of_properties: u64, waited: Duration) {
        self.property_calls.fetch_add(of_properties, Ordering::Relaxed);
        self.calls.fetch_add(count, Ordering::Relaxed);
        self.waited_us.fetch_add(waited.as_micros() as u64, Ordering::Relaxed);
    }

    pub(super) fn property_calls(&self) -> u64 {
        self.property_calls.load(Ordering::Relaxed)
    }

    pub(super) fn calls(&self) -> (u64, Duration) {
        (self.calls.load(Ordering::Relaxed), Duration::from_micros(self.waited_us.load(Ordering::Relaxed)))
    }
}
