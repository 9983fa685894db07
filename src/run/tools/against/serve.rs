//! Answers the [requests](super::messages) of another program, whose base this one is.
//!
//! It treats its own protocol as the other program would treat a base that is a model.

use std::io::{self, BufRead, Write};

use quorate_core::cluster::Entry;
use quorate_core::memory::Ceiling;
use serde_json::{Value as Json, json};

use super::case::guarded;
use super::error::VersionError;
use super::messages::{Reply, Request, VERSION, WalkRequest};
use super::version::{ParameterRow, decide};
use super::walker::{Local, Walker};
use crate::project::Workspace;
use crate::run::runner::Runner;

/// Answers each request until the input ends.
pub(crate) fn serve(
    workspace: Workspace<'_>,
    runner: Runner<'_>,
    input: impl BufRead,
    out: &mut dyn Write,
) -> io::Result<()> {
    reply(Ok(Json::Null), 0, out)?;

    let mut server = Server { workspace, runner, walk: None };
    for line in input.lines() {
        let request = serde_json::from_str(&line?).map_err(VersionError::UnreadableRequest);
        let answer = request.and_then(|request| server.answer(request)).map_err(|error| error.to_string());
        reply(answer, server.walk.as_ref().map_or(0, |(_, walker)| walker.work()), out)?;
    }
    Ok(())
}

/// Says why this program will answer no request.
pub(crate) fn refuse(reason: String, out: &mut dyn Write) -> io::Result<()> {
    reply(Err(reason), 0, out)
}

fn reply(answer: Result<Json, String>, work: u64, out: &mut dyn Write) -> io::Result<()> {
    // The user's code may have printed a part of a line.
    writeln!(out, "\n{}", serde_json::to_string(&Reply { version: VERSION, answer, work })?)?;
    out.flush()
}

struct Server<'a> {
    workspace: Workspace<'a>,
    runner: Runner<'a>,
    /// `None` until a walk has begun.
    walk: Option<(&'a dyn Entry, Local)>,
}

impl<'a> Server<'a> {
    fn answer(&mut self, request: Request) -> Result<Json, VersionError> {
        match request {
            Request::Parameters { protocol } => Ok(json!(ParameterRow::all(self.entry(&protocol)?))),
            Request::Check(check) => {
                let entry = self.entry(&check.protocol)?;
                let runner = self.runner.threads(Some(check.threads)).memory(check.limits.memory_bytes);
                let _ceiling = Ceiling::new(check.limits.memory_bytes);
                guarded(entry, runner, || Ok(json!(decide(entry, &check, runner, None)?)))
            }
            Request::Start(instance) => {
                let entry = self.entry(&instance.protocol)?;
                let walker = guarded(entry, self.runner, || Local::new(entry, &instance))?;
                let (_, walker) = self.walk.insert((entry, walker));
                Ok(json!(walker.start()))
            }
            Request::Walk(request) => {
                let (entry, walker) = self.walk.as_mut().ok_or(VersionError::NoWalk)?;
                guarded(*entry, self.runner, || walk(walker, request))
            }
        }
    }

    fn entry(&self, protocol: &str) -> Result<&'a dyn Entry, VersionError> {
        self.workspace.entry(protocol).ok_or_else(|| VersionError::UnknownProtocol { protocol: protocol.to_owned() })
    }
}

fn walk(walker: &mut Local, request: WalkRequest) -> Result<Json, VersionError> {
    Ok(match request {
        WalkRequest::Actions { state } => json!(walker.actions(state)?),
        WalkRequest::Take { state, index } => json!(walker.take(state, index)?),
        WalkRequest::Step { state, index } => json!(walker.step(state, index)?),
        WalkRequest::Phrase { state, index, effects } => json!(walker.phrase(state, index, &effects)?),
        WalkRequest::Texts { state, index, actions } => json!(walker.texts(state, index, &actions)?),
    })
}
