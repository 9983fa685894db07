//! A base that is another program: an earlier build of this one.
//!
//! It may be as old as the first release, so this uses only what every build has: `check --output json` for verdicts,
//! and the routes `run` and `options` of `explore` for single steps.

use std::cell::{Cell, OnceCell};
use std::fs::File;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use indexmap::IndexMap;
use quorate_core::cluster::Instance;
use quorate_core::system::{Action, InFlight, NodeSnapshot, Snapshot};
use quorate_core::trace::{Code, Labels, Step};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;
use tempfile::TempDir;

use super::walker::{SEVERAL_STARTS, Walker};
use crate::project::profile::{MODEL_TIMEOUT, PYTHON, PYTHON_CACHE};
use crate::run::runner::Interrupt;
use crate::text::visible::{cut, visible};

/// How long a program may take to start, to answer a request, or to end after its time limit.
const PATIENCE: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(5);
/// The work of one request to its explorer, in steps of the full search.
const REQUEST_WORK: u64 = 10_000;
const ANSWER_BYTES_MAX: u64 = 256 << 20;

/// A program with the command line of quorate. It runs in a folder of its own.
pub(crate) struct Program {
    file: PathBuf,
    scratch: TempDir,
    /// Whether it can limit a check by work. `None` until that was asked.
    counts_work: OnceCell<bool>,
}

/// A process, which ends when this is dropped.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Program {
    /// `None` if its file cannot be read.
    pub(super) fn checksum(&self) -> Option<u32> {
        std::fs::read(&self.file).ok().map(|bytes| crc32fast::hash(&bytes))
    }

    /// `file` is absolute, or a name to look up in the `PATH`.
    pub(crate) fn new(file: &Path, interrupt: Interrupt<'_>) -> Result<Self, String> {
        let scratch = tempfile::Builder::new().prefix("quorate-base-").tempdir().map_err(|error| error.to_string())?;
        let program = Self { file: file.to_owned(), scratch, counts_work: OnceCell::new() };
        // This keeps it from using a project above its folder.
        program.write("quorate.toml", "")?;
        if !program.run(&["--version"], Duration::ZERO, interrupt)?.starts_with("quorate ") {
            return Err("it does not have the command line of quorate".to_owned());
        }
        Ok(program)
    }

    /// Whether it has the option `--as-base`, which came after version 0.8.
    pub(super) fn counts_work(&self, interrupt: Interrupt<'_>) -> bool {
        *self.counts_work.get_or_init(|| {
            let help = self.run(&["check", "--as-base=1", "--help"], Duration::ZERO, interrupt);
            help.is_ok_and(|help| !help.is_empty())
        })
    }

    pub(crate) fn folder(&self) -> &Path {
        self.scratch.path()
    }

    pub(super) fn write(&self, name: &str, text: &str) -> Result<(), String> {
        std::fs::write(self.folder().join(name), text).map_err(|error| format!("cannot write {name}: {error}"))
    }

    fn read(&self, name: &str) -> String {
        String::from_utf8_lossy(&std::fs::read(self.folder().join(name)).unwrap_or_default()).into_owned()
    }

    fn start(&self, args: &[&str]) -> Result<Running, String> {
        let mut command = Command::new(&self.file);
        // Settings, reports and annotations are those of this run.
        for name in std::env::vars_os().filter_map(|(name, _)| name.into_string().ok()) {
            let is_setting =
                name.starts_with("QUORATE_") && ![PYTHON, PYTHON_CACHE, MODEL_TIMEOUT].contains(&name.as_str());
            if is_setting || name.starts_with("GITHUB_") {
                command.env_remove(name);
            }
        }
        let file = |name| File::create(self.folder().join(name)).map_err(|error| error.to_string());
        command.args(args).current_dir(self.folder()).env("NO_COLOR", "1");
        command.stdin(Stdio::null()).stdout(file("out")?).stderr(file("err")?);
        command.spawn().map(Running).map_err(|error| format!("cannot start it: {error}"))
    }

    /// Waits for `time` and some more until the process ends, or `is_ready`.
    fn wait(
        process: &mut Running,
        time: Duration,
        interrupt: Interrupt<'_>,
        is_ready: &dyn Fn() -> bool,
    ) -> Result<(), String> {
        let started = Instant::now();
        while !is_ready() && process.0.try_wait().map_err(|error| error.to_string())?.is_none() {
            if interrupt.is_set() {
                return Err("the run was interrupted".to_owned());
            }
            if started.elapsed() > time.saturating_add(PATIENCE) {
                return Err("it does not answer".to_owned());
            }
            std::thread::park_timeout(POLL);
        }
        Ok(())
    }

    /// Runs a command that takes at most `time`, and returns its standard output.
    pub(crate) fn run(&self, args: &[&str], time: Duration, interrupt: Interrupt<'_>) -> Result<String, String> {
        Self::wait(&mut self.start(args)?, time, interrupt, &|| false)?;
        Ok(self.read("out"))
    }

    /// The first error that the last command has printed.
    pub(crate) fn error(&self) -> String {
        let printed = self.read("err");
        let first = printed.lines().find_map(|line| line.strip_prefix("error: "));
        cut(&visible(first.unwrap_or("it has ended without a result")), 300).into_owned()
    }

    /// Starts its explorer. `model` is the file of the protocol, if it has one.
    pub(super) fn walker(
        &self,
        instance: &Instance,
        model: Option<&str>,
        interrupt: Interrupt<'_>,
    ) -> Result<Remote, String> {
        let code = Code::of_start(instance);
        let load = model.map(|file| format!("--load={file}"));
        let args: Vec<&str> = ["explore", &code, "--port=0"].into_iter().chain(load.as_deref()).collect();
        let mut server = self.start(&args)?;
        Self::wait(&mut server, Duration::ZERO, interrupt, &|| self.read("out").contains('\n'))?;
        // Only the port is taken from what it prints.
        let printed = self.read("out");
        let port = printed.strip_prefix("http://127.0.0.1:").and_then(|rest| rest.split('/').next()?.parse().ok());
        let port = port.ok_or_else(|| self.error())?;
        let mut remote = Remote {
            _server: server,
            port,
            start: Snapshot::default(),
            states: IndexMap::new(),
            request_count: Cell::new(0),
        };
        let run: Run = remote.get(&format!("run?code={code}"))?;
        if !run.other_starts.is_empty() {
            return Err(SEVERAL_STARTS.to_owned());
        }
        remote.start = run.snapshot().ok_or("its explorer shows no state")?;
        remote.number(run);
        Ok(remote)
    }
}

/// The explorer of a program.
pub(super) struct Remote {
    _server: Running,
    port: u16,
    start: Snapshot,
    /// By what a state shows: the code and the length of a run to it.
    states: IndexMap<String, (String, usize)>,
    request_count: Cell<u64>,
}

#[derive(Deserialize)]
struct Run {
    code: String,
    steps: Vec<Json>,
    /// Nodes, messages and histories, to which the states refer by index.
    pool: Vec<Json>,
    states: Vec<Json>,
    #[serde(default)]
    diagram: Json,
    #[serde(default)]
    other_starts: Vec<Json>,
}

impl Run {
    /// The last state, with values in the place of indices.
    fn last(&self) -> Json {
        let value = |ix: &Json| ix.as_u64().and_then(|ix| self.pool.get(ix as usize)).cloned().unwrap_or_default();
        let mut state = self.states.last().cloned().unwrap_or_default();
        for (name, part) in state.as_object_mut().into_iter().flatten() {
            match (name.as_str(), &mut *part) {
                ("nodes" | "network", Json::Array(members)) => members.iter_mut().for_each(|it| *it = value(it)),
                ("history", part) => *part = value(part),
                _ => {}
            }
        }
        state
    }

    fn snapshot(&self) -> Option<Snapshot> {
        let state = self.last();
        let nodes = Vec::<NodeSnapshot>::deserialize(state.get("nodes")?).ok()?;
        let network = Vec::<InFlight>::deserialize(state.get("network")?).ok()?;
        let history = state.get("history").and_then(|it| Deserialize::deserialize(it).ok()).unwrap_or_default();
        Some(Snapshot { nodes, network, history, ..Snapshot::default() })
    }
}

impl Remote {
    fn get<T: DeserializeOwned>(&self, route: &str) -> Result<T, String> {
        self.request_count.set(self.request_count.get() + 1);
        let exchange = || {
            let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, self.port))?;
            stream.set_read_timeout(Some(PATIENCE))?;
            let request = format!("GET /api/{route} HTTP/1.1\r\nHost: 127.0.0.1:{}\r\n\r\n", self.port);
            stream.write_all(request.as_bytes())?;
            let mut answer = String::new();
            stream.take(ANSWER_BYTES_MAX).read_to_string(&mut answer).map(|_| answer)
        };
        let answer = exchange().map_err(|error: std::io::Error| format!("its explorer does not answer: {error}"))?;
        let body = answer.split_once("\r\n\r\n").map_or("", |(_, body)| body);
        serde_json::from_str(body).map_err(|_| format!("its explorer answers {}", cut(&visible(body), 200)))
    }

    fn after(&self, state: usize, index: usize) -> Result<Run, String> {
        let (code, length) = &self.states[state];
        self.get(&format!("run?code={code}&at={length}&take={index}"))
    }

    fn number(&mut self, run: Run) -> usize {
        let entry = self.states.entry(run.last().to_string());
        let number = entry.index();
        entry.or_insert((run.code, run.steps.len()));
        number
    }
}

impl Walker for Remote {
    fn start(&self) -> &Snapshot {
        &self.start
    }

    fn actions(&mut self, state: usize) -> Result<Vec<Action>, String> {
        #[derive(Deserialize)]
        struct Options {
            possible: Vec<Possible>,
        }
        #[derive(Deserialize)]
        struct Possible {
            action: Action,
        }

        let (code, length) = &self.states[state];
        let options: Options = self.get(&format!("options?code={code}&at={length}"))?;
        Ok(options.possible.into_iter().map(|possible| possible.action).collect())
    }

    fn take(&mut self, state: usize, index: usize) -> Result<usize, String> {
        Ok(self.number(self.after(state, index)?))
    }

    fn step(&mut self, state: usize, index: usize) -> Result<Step, String> {
        let step = self.after(state, index)?.steps.pop().unwrap_or_default();
        Step::deserialize(step).map_err(|error| format!("its explorer shows an unknown step: {error}"))
    }

    fn labels(&mut self, _: usize, _: usize) -> Option<Labels> {
        None
    }

    fn sent_label(&mut self, state: usize, index: usize, receiver: &str) -> Option<String> {
        let run = self.after(state, index).ok()?;
        let lane = run.diagram["lanes"].as_array()?.iter().position(|name| name == receiver)?;

        let arrows = run.diagram["arrows"].as_array()?.iter();
        let sent = Vec::from_iter(arrows.filter(|arrow| arrow["sent"] == run.steps.len() && arrow["to"] == lane));
        let [only] = sent[..] else { return None };
        only["label"].as_str().map(str::to_owned)
    }

    fn work(&self) -> u64 {
        self.request_count.get() * REQUEST_WORK
    }

    fn is_exact(&self) -> bool {
        false
    }
}
