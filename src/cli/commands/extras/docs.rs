//! `quorate docs`: a website with a page for each protocol.

use quorate_core::cluster::Entry;
use quorate_core::exit::Exit;
use quorate_core::trace::Trace;

use crate::cli::args::extras::DocsArgs;
use crate::cli::output::artifacts;
use crate::cli::progress::shown;
use crate::cli::{Session, Streams};
use crate::program::{self, CodeOrigin};
use crate::project::{Error, find};
use crate::report::pages;
use crate::report::site_pages::{self, ProtocolChecks};
use crate::report::{Detail, failure_report, site};
use crate::run::{CheckResult, EventListener, Job, RunEvent};
use crate::spec::CheckRequest;

/// The first page, before the table of protocols.
const INDEX: &str = "\
# Protocols

Each page describes a protocol, its properties, parameters and deviations, and has the verdict of every check. A *deviation* is a \
deliberate mistake: it shows which property needs the safeguard that it removes.

";

pub(super) fn docs(session: &Session<'_>, args: &DocsArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let checks = find::checks(session.workspace())?;
    let of_protocol = |name: &str| checks.iter().filter(|check| check.instance.protocol == name).cloned().collect();
    let mut documented: Vec<ProtocolChecks<'_>> =
        session.catalogue.iter().map(|entry| (*entry, of_protocol(entry.card().name))).collect();
    // The rest of the library would bury the project's own models.
    documented.retain(|(entry, checks)| !checks.is_empty() || program::origin(*entry) != Some(CodeOrigin::Library));
    artifacts::prepare(session, &args.folder)?;
    // Only checks whose counterexamples are shown need to run.
    let jobs = documented.iter().flat_map(|(entry, checks)| {
        let shown = checks.iter().filter(|check| pages::property_to_show(*entry, check).is_some());
        shown.map(|check| Job::of(check.clone(), *entry))
    });
    let jobs: Vec<Job<'_>> = jobs.collect();
    let run = |listen: EventListener<'_>| session.runner().threads(args.threads).check_all(&jobs, listen);
    let checked = shown(session, streams, run, |update, _, streams| {
        if let RunEvent::Abandoned(_) = update {
            streams.leave(Exit::Interrupted);
        }
    });
    let exit = checked.iter().fold(Exit::Expected, |exit, checked| exit.and(checked.exit()));
    for checked in &checked {
        write!(streams.err, "{}", failure_report(checked, session.layout(Detail::Full)))?;
    }
    let mut page_count = 0;
    let mut write = |name: &str, markdown: &str| {
        page_count += 1;
        session.workspace().write(&args.folder.join(format!("{name}.html")), site::html(markdown))
    };
    write("index", &format!("{INDEX}{}", site_pages::overview_page(&documented)))?;
    for (entry, checks) in &documented {
        let name = entry.card().name;
        let page = format!("{}\n[All protocols](../index.md)\n", pages::protocol_page(*entry, checks));
        write(&format!("protocols/{name}"), &page)?;
        let found: Vec<(&CheckRequest, &Trace)> =
            checked.iter().filter_map(|checked| counterexample(*entry, checked)).collect();
        write(&format!("counterexamples/{name}"), &site_pages::counterexample_page(*entry, &found))?;
    }
    writeln!(streams.err, "{page_count} pages written; open {}", args.folder.join("index.html").display())?;
    Ok(exit)
}

/// The check and the trace that the pages show, if the check is of this protocol and has found one.
fn counterexample<'c>(entry: &dyn Entry, checked: &'c CheckResult) -> Option<(&'c CheckRequest, &'c Trace)> {
    if checked.check.instance.protocol != entry.card().name {
        return None;
    }
    let wanted = pages::property_to_show(entry, &checked.check)?;
    let trace = checked.traces().find(|trace| trace.property == wanted.name)?;
    Some((&checked.check, trace))
}
