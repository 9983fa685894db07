//! `quorate explore`: serves the explorer.

use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::PathBuf;

use clap::{Args, FromArgMatches};
use quorate_core::cluster::Entry;
use quorate_core::exit::Exit;
use quorate_core::trace::Code;

use crate::cli::args::{CheckArgs, ExploreArgs};
use crate::cli::loading::with_models;
use crate::cli::models::Named;
use crate::cli::saved::{Saved, cause_beside, is_run, load_one};
use crate::cli::stamps::Stamps;
use crate::cli::watch::neighbours;
use crate::cli::{Session, Streams};
use crate::explorer::{Explorer, Offered, Port, token};
use crate::program::{self, Launch};
use crate::project::{Error, Workspace, find, recipes};
use crate::report::style::{FAINT, STRONG, paint};
use crate::spec::{CheckRequest, Expected, testable_assumptions};

/// What the page opens with.
struct Opened<'c> {
    /// The fragment of the address; empty for the home page.
    code: String,
    contents: Offered<'c>,
}

/// Serves the page, and loads the models again whenever one of their files is saved.
pub(super) fn explore(
    session: &Session<'_>,
    named: &dyn Fn() -> Named,
    args: &ExploreArgs,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let exploring = Launch::received().and_then(|launch| launch.exploring.as_ref());
    let is_superseded = || exploring.is_some_and(|exploring| exploring.superseded_mark.exists());

    let mut listening: Option<(Port, String)> = None;
    if let Some(successor) = exploring.filter(|exploring| exploring.is_successor) {
        listening = Some((Port::new(bind(successor.port)?), successor.token.clone()));
    }
    loop {
        let named = named();
        let stamps = Stamps::default();
        let files: Vec<_> = named.files().map(|file| session.folder.join(file)).collect();
        // A spec may come from a pipe.
        let files: Vec<_> = files.into_iter().filter(|file| file.is_file() || !file.exists()).collect();
        stamps.add(files.clone());
        let serve = |server: Explorer<'_>, (port, token): &mut (Port, String)| {
            server
                .memory(args.memory)
                .serve_while(port, token, &session.interrupted, &|| stamps.are_current() && !is_superseded())
        };
        let served = with_models(session, named.models(), streams, Some(&stamps), |session, streams| {
            // The page has the code of its trace, and reports a step that is no longer possible.
            let is_shown = listening.is_some() && args.target.as_deref().is_some_and(is_run);
            let bare = Opened { code: String::new(), contents: offered(session) };
            let Opened { code, contents } = if is_shown { bare } else { open(session, args, streams)? };
            let port = listening.take().map_or_else(|| listen(&code, args, streams), Ok)?;
            serve(Explorer::new(&contents), listening.insert(port))?;
            Ok(Exit::Expected)
        });
        let Some(port) = &mut listening else { return served };
        if let Err(error) = served {
            streams.error(&error);
            stamps.add(files.iter().flat_map(|file| neighbours(file)).collect());
            serve(Explorer::new(&Offered::of(&[])).failing(&error.to_string()), port)?;
        }
        if session.is_interrupted() {
            return stopped(streams);
        }
        if is_superseded() {
            return Ok(Exit::Expected);
        }
        streams.note("a file has changed; the explorer loads the model again");
    }
}

/// Serves the page for the protocols of this session, as they are.
pub(super) fn explore_loaded(
    session: &Session<'_>,
    args: &ExploreArgs,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let Opened { code, contents } = open(session, args, streams)?;
    show(session, &contents, &code, args, streams)
}

/// Serves the page until the user stops it. It opens with `code`.
pub(super) fn show(
    session: &Session<'_>,
    contents: &Offered<'_>,
    code: &str,
    args: &ExploreArgs,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let (mut port, token) = listen(code, args, streams)?;
    Explorer::new(contents).memory(args.memory).serve_while(&mut port, &token, &session.interrupted, &|| true)?;
    stopped(streams)
}

/// Opens the port, and prints the address of `code`. Returns the token too.
fn listen(code: &str, args: &ExploreArgs, streams: &mut Streams<'_>) -> Result<(Port, String), Error> {
    let exploring = Launch::received().and_then(|launch| launch.exploring.as_ref());
    let listener = bind(exploring.map_or(args.port, |exploring| exploring.port))?;
    let address = listener.local_addr()?;
    let token = exploring.map_or_else(token, |exploring| exploring.token.clone());
    let place = if code.is_empty() { String::new() } else { format!("#{code}") };
    let mut query = form_urlencoded::Serializer::new(format!("token={token}"));
    query.extend_pairs(args.failure.iter().map(|failure| ("failure", failure)));
    writeln!(streams.out, "http://{address}/?{}{place}", query.finish())?;
    writeln!(
        streams.err,
        "{}",
        paint(FAINT, "open this address in a browser on this machine; Ctrl-C stops the explorer")
    )?;
    streams.out.flush()?;
    Ok((Port::new(listener), token))
}

/// Listens on a port of the loopback interface.
pub(in crate::cli) fn bind(port: u16) -> Result<TcpListener, Error> {
    let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    TcpListener::bind(address).map_err(|error| Error::Usage(format!("cannot listen on {address}: {error}")))
}

fn stopped(streams: &mut Streams<'_>) -> Result<Exit, Error> {
    writeln!(streams.err, "{}", paint(STRONG, "the explorer has stopped"))?;
    Ok(Exit::Expected)
}

/// A protocol opens with a search, a trace at its last step, an incident with its bug, and other specs with the list of their checks.
fn open<'c>(session: &Session<'c>, args: &ExploreArgs, streams: &mut Streams<'_>) -> Result<Opened<'c>, Error> {
    let workspace = session.workspace();
    let entry = args.target.as_deref().and_then(|target| workspace.entry(target));
    let workspace = entry.map_or(workspace, |entry| workspace.around_model(entry));
    let of_project = || with_specs(session, &find::all_specs(workspace)?);
    // An invalid `quorate.toml` is an error, whatever the target.
    find::root(workspace)?;
    let target = args.target.as_deref();
    if target.is_none_or(|target| workspace.entry(target).is_none()) && args.instance.options().is_any_given() {
        let message = "parameters, deviations and faults can be set only for a protocol";
        return Err(Error::Usage(message.to_owned()));
    }
    let Some(target) = target else {
        return Ok(Opened { code: String::new(), contents: of_project()? });
    };
    if workspace.entry(target).is_some() {
        let check = ad_hoc_check(session, target, args, streams)?;
        // The page runs the first check of the list, and opens what it finds.
        let code = format!("{}@check0", check.start_code());
        let mut contents = of_project()?;
        contents.checks.insert(0, check);
        return Ok(Opened { code, contents });
    }
    if is_run(target) {
        let code = match load_one(session, target)? {
            // The page reports a step that is no longer possible.
            Saved::Code { text, .. } => text,
            Saved::Trace(found) => Code::of_trace(&found.trace, session.catalogue).map_err(Error::Gone)?,
        };
        let change = cause_beside(session, target).map(|cause| (code.clone(), cause));
        return Ok(Opened { code, contents: Offered { change, ..offered(session) } });
    }
    let contents = with_specs(session, &find::target(workspace, target)?)?;
    Ok(Opened { code: bug_of_only_incident(&contents).unwrap_or_default(), contents })
}

/// The address of the check that reproduces an incident, if all checks belong to that incident.
fn bug_of_only_incident(contents: &Offered<'_>) -> Option<String> {
    let [(name, _)] = &contents.incidents[..] else { return None };
    let prefix = format!("{name}: ");
    let parts: Option<Vec<&str>> = contents.checks.iter().map(|check| check.name.strip_prefix(&prefix)).collect();

    let ix = parts?.iter().position(|part| *part == "bug")?;
    Some(format!("{}@check{ix}", contents.checks[ix].start_code()))
}

/// The protocols of a session, without checks.
fn offered<'c>(session: &Session<'c>) -> Offered<'c> {
    Offered { read_command, ..Offered::of(session.catalogue) }
}

/// The check of a command such as `quorate check redis-lock -p expiry=event`. `None` unless it is a valid check of a
/// protocol that is loaded.
fn read_command(catalogue: &[&dyn Entry], command: &str) -> Option<CheckRequest> {
    let parser = CheckArgs::augment_args(clap::Command::new("check"));
    let command = command.replacen(&program::load_of_program(), "", 1);
    let matches = parser.try_get_matches_from(shlex::split(&command)?.into_iter().skip(1)).ok()?;
    let args = CheckArgs::from_arg_matches(&matches).ok()?;

    let target = args.targets.first()?;
    let entry = catalogue.iter().find(|entry| program::target(**entry) == target)?;
    let mut check = args.instance.options().check(Workspace::new(catalogue, ".".as_ref()), entry.card().name).ok()?;

    let testable = testable_assumptions(*entry).into_iter().map(|card| card.name.to_owned());
    let tested = testable.filter(|name| args.properties.contains(name)).collect();
    check.instance = check.instance.edit(*entry, |request| request.tested_assumptions = tested);
    Some(CheckRequest { selected: args.properties, ..check })
}

fn with_specs<'c>(session: &Session<'c>, files: &[PathBuf]) -> Result<Offered<'c>, Error> {
    let specs = find::read_specs(session.workspace(), files)?;
    let incidents = specs.iter().filter_map(|spec| Some((spec.name(), spec.incident.clone()?))).collect();
    let checks = specs.into_iter().flat_map(|spec| spec.qualified().checks).collect();
    Ok(Offered { checks, incidents, ..offered(session) })
}

/// The check that `quorate check` runs with the same options.
fn ad_hoc_check(
    session: &Session<'_>,
    protocol: &str,
    args: &ExploreArgs,
    streams: &mut Streams<'_>,
) -> Result<CheckRequest, Error> {
    let given = args.instance.options();
    let recipe = recipes::complete(session.workspace(), protocol, (&given, &[]), &mut |note| streams.note(note));
    let (options, broken) = recipe.map_or((given, Vec::new()), |recipe| (recipe.options, recipe.properties));
    let mut check = options.check(session.workspace(), protocol)?;
    check.expect.extend(broken.into_iter().map(|property| (property, Expected::Violated { at_most_steps: None })));
    Ok(check)
}
