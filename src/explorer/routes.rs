//! The routes of the server.
//!
//! | route | returns or does |
//! |---|---|
//! | `GET /`, `GET /assets/…` | the page and its files |
//! | `GET /api/library` | checks and protocols |
//! | `GET /api/find?words=` | what these words find among them, the best first |
//! | `GET /api/revision?known=` | an id that changes with the code of the models, and why they do not load |
//! | `GET /api/run?code=` | a run; with `at=` and `take=`, its fork |
//! | `GET /api/options?code=&at=` | the enabled and disabled actions after a step |
//! | `GET /api/insight?code=` | the cause of a violation, with the step that makes it unavoidable |
//! | `GET /api/machine?code=&node=` | the state machine of a node |
//! | `GET /api/compare?code=&with=` | the same schedule with other deviations |
//! | `GET /api/settings?code=` | the parameters and faults that can be changed |
//! | `GET /api/origin?code=&check=` | what this check gives with the run's parameters and deviations |
//! | `GET /api/reconfigure?code=&instance=[&check=]` | the same schedule under other settings |
//! | `GET /api/crash?code=&at=&node=`, `GET /api/lose?code=&at=&arrow=` | the run with that fault after a step |
//! | `GET /api/export?code=&form=` | the run in another format |
//! | `POST /api/checks?token=` | starts a search; with `from`, after that step; with `grow`, of larger instances |
//! | `GET /api/checks/{number}` | its progress, as server-sent events. It stops if that connection closes |
//! | `POST /api/checks/{number}/stop?token=` | stops it |

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};
use std::thread::Scope;

use serde_json::json;

use super::answers::Asked;
use super::checks::Checks;
use super::comparison::compare;
use super::contents::Offered;
use super::export::export;
use super::faults::{with_crash, with_loss};
use super::guard::Guard;
use super::http::{Connection, POLL, Request};
use super::library::{Library, incidents_of};
use super::machine::machine;
use super::response::{HttpError, Response};
use super::revision::Revision;
use super::runs::{Run, Runs};
use super::searches::{Onward, Search, SearchRequest, Searches};
use super::semaphore::Semaphore;
use super::settings::{reconfigure, settings};
use super::steps;
use crate::account::Cause;
use crate::project::index::Index;
use crate::report::viewer::ASSETS;

/// Requests that run protocol code at the same time. With several, a slow one does not block the page.
const REPLAYS_MAX: usize = 3;

enum Reply {
    Complete(Response),
    /// The progress of a search, until it ends.
    Events(Arc<Search>),
}

pub(super) struct Router<'c> {
    contents: &'c Offered<'c>,
    guard: Guard,
    page: String,
    stopping: &'c AtomicBool,
    revision: Revision<'c>,
    runs: Runs<'c>,
    checks: Checks<'c>,
    searches: Searches,
    replays: Semaphore,
    index: OnceLock<Index>,
}

impl<'c> Router<'c> {
    pub(super) fn new(
        contents: &'c Offered<'c>,
        memory_bytes: u64,
        guard: Guard,
        page: String,
        stopping: &'c AtomicBool,
        revision: Revision<'c>,
    ) -> Self {
        let runs = Runs::new(contents.catalogue, memory_bytes);
        let replays = Semaphore::new(REPLAYS_MAX);
        let checks = Checks::new(contents);
        Self {
            contents,
            guard,
            page,
            stopping,
            revision,
            runs,
            checks,
            searches: Searches::default(),
            replays,
            index: OnceLock::new(),
        }
    }

    /// Answers the request on a connection. Searches run in `scope`.
    pub(super) fn handle<'s>(&'s self, connection: &mut Connection<'_>, scope: &'s Scope<'s, '_>) -> io::Result<()> {
        let Some(request) = connection.request().transpose() else { return Ok(()) };
        let reply = catch_unwind(AssertUnwindSafe(|| self.route(&request?, scope)));
        match reply.unwrap_or_else(|_| Err(HttpError::new(500, "the protocol's code panicked"))) {
            Ok(Reply::Complete(response)) => connection.respond(&response),
            Ok(Reply::Events(search)) => stream(connection, &search),
            Err(error) => connection.respond(&error.into()),
        }
    }

    fn route<'s>(&'s self, request: &Request, scope: &'s Scope<'s, '_>) -> Result<Reply, HttpError> {
        self.guard.check(request)?;
        let segments: Vec<&str> = request.path.split('/').skip(1).collect();
        let needs_code = segments.first() == Some(&"api") && segments.get(1) != Some(&"revision");
        if let Some(error) = needs_code.then(|| self.revision.objection()).flatten() {
            return Err(HttpError::bad(error));
        }
        let method = if request.method == "HEAD" { "GET" } else { &request.method };
        let response = match (method, &segments[..]) {
            ("GET", [""]) => Response::ok("text/html; charset=utf-8", &self.page),
            ("GET", ["assets", name @ ..]) => {
                let asset = ASSETS.iter().find(|asset| asset.name == name.join("/")).ok_or_else(not_found)?;
                Response::ok(asset.mime, asset.text)
            }
            ("GET", ["api", "revision"]) => {
                Response::json(&self.revision.reply(request.parameter("known").unwrap_or_default(), self.stopping))?
            }
            ("POST", ["api", "checks"]) => self.start_search(&request.body, scope)?,
            ("GET", ["api", "checks", id]) => return Ok(Reply::Events(self.searches.get(number(id)?)?)),
            ("POST", ["api", "checks", id, "stop"]) => {
                let id = number(id)?;
                self.searches.get(id)?.stop();
                Response::json(&json!({ "stopped": id }))?
            }
            ("GET", ["api", name]) => self.query(name, request)?,
            ("GET", _) => return Err(not_found()),
            _ => return Err(HttpError::new(405, "method not allowed")),
        };
        Ok(Reply::Complete(response))
    }

    fn query(&self, name: &str, request: &Request) -> Result<Response, HttpError> {
        let _permit = self.replays.acquire();
        let runs = &self.runs;
        let text = |name| request.parameter(name).unwrap_or_default();
        let index = |name| request.parameter(name).map(number).transpose();
        let run = || runs.open(text("code"));
        let view = |run: &Run| Response::json(&runs.view(run, incidents_of(self.contents, &run.instance)));
        match (name, index("at")?, index("take")?) {
            ("library", ..) => Response::json(&Library::of(self.contents)),
            ("find", ..) => {
                let all = self.index.get_or_init(|| Index::new(self.contents.catalogue, &self.contents.checks));
                Response::json(&Vec::from_iter(all.find(text("words")).into_iter().map(|(item, _)| item)))
            }
            ("run", None, None) => view(&*run()?),
            ("run", Some(at), Some(take)) => view(&*steps::take(runs, &*run()?, at, take)?),
            ("run", ..) => Err(HttpError::bad("`at` and `take` must be given together")),
            ("crash", Some(at), _) => view(&*with_crash(runs, &*run()?, at, number(text("node"))?)?),
            ("lose", Some(at), _) => view(&*with_loss(runs, &*run()?, at, number(text("arrow"))?)?),
            ("options", at, _) => Response::json(&steps::options(runs, &*run()?, at.unwrap_or(0))?),
            ("insight", ..) => {
                let run = run()?;
                let cause = match &self.contents.change {
                    Some((code, cause)) if *code == run.code() => Some(cause.clone()),
                    _ => runs.analysed(&run).and_then(|it| Cause::of(&it, runs.labels(&run), self.contents.catalogue)),
                };
                Response::json(&json!({ "cause": cause }))
            }
            ("machine", ..) => {
                let run = run()?;
                let (system, path) = runs.in_new_system(&run)?;
                Response::json(&machine(&*system, &path, index("node")?.unwrap_or(0))?)
            }
            ("compare", ..) => Response::json(&compare(runs, &*run()?, text("with"))?),
            ("settings", ..) => Response::json(&settings(runs, &*run()?)?),
            ("origin", ..) => {
                let run = run()?;
                let entry = runs.entry(&run.instance.protocol)?;
                Response::json(&self.checks.origin(number(text("check"))?, entry, &run))
            }
            ("reconfigure", ..) => {
                let run = run()?;
                let entry = runs.entry(&run.instance.protocol)?;
                let opened = index("check")?.and_then(|number| self.checks.adapted(number, entry, &run.instance));
                Response::json(&reconfigure(runs, &run, text("instance"), opened.as_ref())?)
            }
            ("export", ..) => export(runs, &*run()?, text("form")),
            _ => Err(not_found()),
        }
    }

    fn start_search<'s>(&'s self, body: &[u8], scope: &'s Scope<'s, '_>) -> Result<Response, HttpError> {
        let body = str::from_utf8(body).map_err(|error| HttpError::bad(format!("invalid search request: {error}")))?;
        let request: SearchRequest =
            serde_json::from_str(body).map_err(|error| HttpError::bad(format!("invalid search request: {error}")))?;
        let _permit = self.replays.acquire();
        let run = self.runs.open(&request.code)?;
        let entry = self.runs.entry(&run.instance.protocol)?;
        let known = request.check.and_then(|number| {
            if request.adapt {
                self.checks.adapted(number, entry, &run.instance)
            } else {
                self.checks.get(number, &run.instance)
            }
        });
        let check = request.check(entry, &run, known.as_ref(), self.runs.memory_bytes);
        let start = request.from.filter(|at| *at > 0).map(|at| run.start(at)).transpose()?;
        let start = start.map(|start| Onward { start, warnings: self.searches.warnings_about(&run.instance) });
        let (id, search) = self.searches.add((start.is_none() && !request.grow).then(|| run.instance.clone()))?;
        scope.spawn(move || match start {
            _ if request.grow => search.grow(&self.runs, entry, &check, self.stopping),
            Some(start) => search.run_onward(&self.runs, entry, start, &check, &request, self.stopping),
            None => {
                let asked = Asked {
                    runs: &self.runs,
                    checks: &self.checks,
                    entry,
                    known: known.as_ref(),
                    about: request.about.as_deref(),
                };
                search.run(asked, check, &request, self.stopping);
            }
        });
        Response::json(&json!({ "check": id }))
    }
}

fn stream(connection: &mut Connection<'_>, search: &Search) -> io::Result<()> {
    connection.write_head(200, "text/event-stream", "")?;
    loop {
        let status = search.status();
        // A search belongs to the page that watches it. Without that page, it would have no Stop button.
        connection
            .write_body(&format!("data: {}\n\n", serde_json::to_string(&status)?))
            .inspect_err(|_| search.stop())?;
        if status.done {
            return Ok(());
        }
        std::thread::park_timeout(POLL);
    }
}

fn number(text: &str) -> Result<usize, HttpError> {
    text.parse().map_err(|_| HttpError::bad(format!("expected a number, found `{text}`")))
}

fn not_found() -> HttpError {
    HttpError::not_found("not found")
}
