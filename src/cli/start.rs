//! What new users see: without arguments, and after a run of the whole library.

use quorate_core::exit::Exit;

use super::Session;
use crate::program;
use crate::project::{find, profile};
use crate::report::incidents::Summary;
use crate::report::style::{DOUBTFUL, paint};
use crate::report::{self, Detail};
use crate::run::{CheckResult, Job};

/// The text for a person who has typed only the program's name. `None` if that is a request to check specs: in a
/// project, in CI, or with a variable that configures checks.
pub(super) fn greeting(session: &Session<'_>) -> Option<String> {
    let configures = |name: &String| (name == "CI" || profile::is_setting(name)) && session.variable(name).is_some();
    if find::is_in_project(session.workspace()) || session.variables.keys().any(configures) {
        return None;
    }
    let invitation = invitation(session, &|_| true)?;
    let families = report::families(session.catalogue, session.layout(Detail::Brief).width());
    let name = program::file_name();
    Some(format!(
        "{families}`{name} list WORDS` searches them. `{name} check` checks them all, in some minutes.{invitation}"
    ))
}

/// What the program's name alone starts, where there is no [`greeting`].
pub(super) fn announcement() -> String {
    let name = program::file_name();
    format!(
        "{}: running `{name} check`, which checks all specs; `{name} --help` lists the commands",
        paint(DOUBTFUL, "note")
    )
}

/// What follows the report of all specs, or of the checks with a tag, if they pass and include the incident.
pub(super) fn after_tour(session: &Session<'_>, checks: &[CheckResult], exit: Exit) -> Option<String> {
    let was_run = |bug: &str| exit == Exit::Expected && checks.iter().any(|checked| checked.check.name == bug);
    invitation(session, &was_run)
}

/// Searches for the bug of the first incident whose check is `wanted`, by its name in reports.
fn invitation(session: &Session<'_>, wanted: &dyn Fn(&str) -> bool) -> Option<String> {
    let workspace = session.workspace();
    program::first_incidents().iter().filter(|name| wanted(&format!("{name}: bug"))).find_map(|name| {
        let file = find::incidents(workspace).ok()?.remove(*name)?;
        let spec = find::read_specs(workspace, &[file]).ok()?.pop()?;
        let bug = spec.checks.iter().find(|check| check.name == "bug")?;
        let job = Job::of(bug.clone(), workspace.entry(&bug.instance.protocol)?);
        let runner = session.runner();
        let checked = runner.check_one(&job, &runner.interrupt());
        let trace = checked.traces().find(|trace| bug.expects_violation(&trace.property))?;
        let width = session.layout(Detail::Brief).width();
        Some(report::invitation(&Summary::of(&spec)?, trace, session.catalogue, width))
    })
}
