//! The processes of one instance: one for each thread that needs one at the same time, as far as memory allows.

use std::sync::Arc;
use std::time::{Duration, Instant};

use quorate_core::dynamic::Term;
use quorate_core::model::Refusal;
use serde_json::Value as Json;

use super::activity::RunningCall;
use super::idle::Processes;
use super::launch::Launcher;
use super::process::{Failure, Process};
use super::{released, stores};
use crate::text::visible::visible;

/// The version of the protocol of JSON lines.
pub(super) const VERSION: u64 = 1;
/// The key of `describe` that names a former edition.
pub(super) const EDITION: &str = "edition";
/// How much of an answer a message shows.
const EXCERPT_CHARS: usize = 200;

/// Why a call has no result.
pub(super) enum CallError {
    /// An error of the model's own code, which is a violation.
    Model(String),
    Refusal(Refusal),
}

impl From<Refusal> for CallError {
    fn from(refusal: Refusal) -> Self {
        Self::Refusal(refusal)
    }
}

impl CallError {
    /// The error of an answer, if it has one.
    pub(super) fn of(answer: &Term) -> Option<Self> {
        let text = match answer.get("error")? {
            Term::Null => return None,
            Term::Text(text) => text.to_string(),
            other => excerpt(&other.to_json()),
        };
        let refusal = match (&answer["refused"], &answer["file"], &answer["line"]) {
            (Term::Bool(true), Term::Text(file), Term::Int(line @ 1..=0xffff_ffff)) => {
                Refusal::new(text).at(excerpt(file), *line as u32)
            }
            (Term::Bool(true), ..) => Refusal::new(text),
            _ => return Some(Self::Model(text)),
        };
        let tick_ms = if let Term::Int(ms @ 1..) = answer["tick_ms"] { ms.try_into().ok() } else { None };
        let refusal = refusal.needing_tick(tick_ms);
        Some(Self::Refusal(if answer["mistake"] == Term::Bool(true) { refusal.by_mistake() } else { refusal }))
    }

    /// The error for [`Handlers`](crate::dynamic::Handlers), whose refusals are raised.
    pub(super) fn text_or_raise(self) -> String {
        match self {
            Self::Model(text) => text,
            Self::Refusal(refusal) => refusal.raise(),
        }
    }
}

pub(super) struct Pool {
    launcher: Arc<Launcher>,
    /// The request `describe` for further processes, and the model that they must describe.
    request: Json,
    model: Json,
    /// Whether the model repeats each call itself.
    repeats: bool,
    processes: Processes,
}

pub(super) fn excerpt(text: &str) -> String {
    let start: String = text.trim().chars().take(EXCERPT_CHARS).collect();
    format!("{}{}", visible(&start), if start.len() < text.trim().len() { "…" } else { "" })
}

fn invalid(line: &[u8], problem: &dyn std::fmt::Display) -> String {
    format!("invalid answer ({}): {}", excerpt(&problem.to_string()), excerpt(&String::from_utf8_lossy(line)))
}

/// The file and the line in `file:line`, which `: TEXT` may follow.
fn place(at: &str) -> Option<(String, u32)> {
    at.match_indices(':')
        .find_map(|(end, _)| Some((excerpt(&at[..end]), at[end + 1..].split(':').next()?.parse().ok()?)))
}

/// Starts a process, and returns its answer to `describe`.
fn greet(launcher: &Launcher, request: &Json) -> Result<(Process, Json), String> {
    let (mut process, mut preamble) = launcher.start()?;
    let mut request = request.clone();
    if request.get(EDITION).is_some() && launcher.has_library() {
        preamble = released::library_for(&mut request[EDITION]);
    }

    // A process that has ended may still have given the reason.
    let sent = process.send(&format!("{preamble}{request}\n"));
    let line = process.receive().map_err(|failure| launcher.not_loaded(&sent.err().unwrap_or(failure)))?;
    launcher.note_loaded(&process);
    let answer: Json = serde_json::from_slice(&line).map_err(|error| invalid(&line, &error))?;
    match (answer["error"].as_str(), &answer["version"]) {
        (Some(error), _) => {
            if let Some((file, line)) = answer["file"].as_str().zip(answer["line"].as_u64().filter(|line| *line > 0)) {
                launcher.failed_at(excerpt(file), line as usize);
            }
            Err(visible(error).into())
        }
        (None, version) if *version == VERSION => Ok((process, answer)),
        (None, version) => {
            Err(format!("it answers with version {}; expected {VERSION}", excerpt(&version.to_string())))
        }
    }
}

impl Pool {
    /// Starts the first process, and returns its answer to `describe` too.
    pub(super) fn new(launcher: &Arc<Launcher>, mut request: Json) -> Result<(Self, Json), String> {
        let processes = Processes::new(launcher);
        let (permit, _) = processes.take();
        let (process, answer) = greet(launcher, &request)?;
        processes.put(permit, process);

        if let Some(files) = answer.get("files") {
            request["files"] = files.clone();
        }
        let model = answer["model"].clone();
        let repeats = answer["repeats"] == true;
        Ok((Self { launcher: Arc::clone(launcher), request, model, repeats, processes }, answer))
    }

    /// Makes a call, and makes it again to see that the answer is the same.
    pub(super) fn call(&self, request: &Term) -> Result<Term, CallError> {
        let is_of_property = request.get("op") == Some(&"judge".into());
        let request = request.to_json() + "\n";
        let started = Instant::now();
        let _running = RunningCall::begin();
        let answer = self.ask(&request)?;
        if let Some(again) = (!self.repeats).then(|| self.ask(&request)).transpose()?.filter(|again| *again != answer) {
            let [one, other] = [answer, again].map(|answer| excerpt(&answer.to_json()));
            let name = self.launcher.name();
            return Err(CallError::Model(format!("{name} gave two results for one call: {one} and {other}")));
        }
        self.launcher.count_calls(1, is_of_property.into(), started.elapsed());
        CallError::of(&answer).map_or(Ok(answer), Err)
    }

    /// Counts the calls within a batch.
    pub(super) fn count_calls(&self, count: u64, of_properties: u64) {
        self.launcher.count_calls(count, of_properties, Duration::ZERO);
    }

    /// The refusal of an answer that does not follow the protocol.
    pub(super) fn misbehaved(&self, problem: &str) -> Refusal {
        Refusal::new(format!("{}: {problem}; see docs/model-protocol.md", self.launcher.name()))
    }

    fn failed(&self, failure: &Failure, place: Option<(String, u32)>) -> Refusal {
        let reason = format!("{failure}; {}", failure.remedy());
        match place {
            Some((file, line)) => Refusal::new(reason).at(file, line),
            None => Refusal::new(format!("{}: {reason}", self.launcher.name())),
        }
    }

    fn fresh(&self) -> Result<Process, Refusal> {
        let problem = match greet(&self.launcher, &self.request) {
            Ok((process, answer)) if answer["model"] == self.model => return Ok(process),
            Ok(_) => "describes another model in a second process; it has changed, or depends on chance".to_owned(),
            Err(error) => format!("cannot be started again: {error}"),
        };
        Err(Refusal::new(format!("{} {problem}", self.launcher.name())))
    }

    fn ask(&self, request: &str) -> Result<Term, Refusal> {
        let (permit, idle) = self.processes.take();
        let mut process = idle.map_or_else(|| self.fresh(), Ok)?;
        let answer = match process.send(request).and_then(|()| stores::receive(&mut process)) {
            Ok(line) => self.parse(&line)?,
            Err(failure @ Failure::TooLong) => return Err(self.failed(&failure, None)),
            // A process may be killed or stopped from outside, so only a second failure is the model's.
            Err(_) => {
                drop(process);
                process = self.fresh()?;
                self.ask_with_trace(&mut process, request)?
            }
        };
        self.processes.put(permit, process);
        Ok(answer)
    }

    /// Lets the model report where it is, so that a failure has a place.
    fn ask_with_trace(&self, process: &mut Process, request: &str) -> Result<Term, Refusal> {
        let mut last = None;
        process.send(&request.replacen('{', "{\"trace\":true,", 1)).map_err(|failure| self.failed(&failure, None))?;
        loop {
            let answer =
                self.parse(&stores::receive(process).map_err(|failure| self.failed(&failure, last.take()))?)?;
            let Some(Term::Text(at)) = answer.get("at") else { return Ok(answer) };
            last = place(at);
        }
    }

    fn parse(&self, line: &[u8]) -> Result<Term, Refusal> {
        let answer =
            std::str::from_utf8(line).map_err(|error| error.to_string()).and_then(|text| Ok(Term::from_json(text)?));
        answer.map_err(|problem| self.misbehaved(&invalid(line, &problem)))
    }
}
