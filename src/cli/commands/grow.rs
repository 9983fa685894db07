//! `quorate check --grow`: how far each property holds, and where it begins to fail.

use std::path::Path;

use quorate_core::cluster::Entry;
use quorate_core::engine::StopReason;
use quorate_core::exit::Exit;
use quorate_core::memory::Ceiling;

use crate::account::growth::{GrowthAccount, standing};
use crate::cli::args::CheckArgs;
use crate::cli::output::{Destination, GrowthFormat, growth_outputs};
use crate::cli::progress::Line;
use crate::cli::shares::Sharing;
use crate::cli::{Session, Streams};
use crate::program;
use crate::project::profile::variable;
use crate::project::{CheckPlan, Error, models};
use crate::report::growth::{as_json, as_spec, as_text};
use crate::report::{Detail, cut, visible};
use crate::run::WORK_DEFAULT;
use crate::run::growth::{Origin, STEPS_DEFAULT, grow_outward};
use crate::spec::CheckRequest;

pub(super) fn grow(
    session: &Session<'_>,
    args: &CheckArgs,
    plan: &CheckPlan<'_>,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let check = given_check(args, plan, streams)?;
    let entry = session.workspace().protocol(&check.instance.protocol)?;
    let sharing = Sharing::begin(session, &args.share.own, std::slice::from_ref(&check), None)?;
    let division = sharing.division();
    let wanted = if division.is_share() { Vec::new() } else { wanted_outputs(session, args, plan, streams)? };
    let outputs = growth_outputs(session, &wanted, &[&plan.inputs[..], &args.share.own.from_share].concat())?;

    // To its user a growth is one check, so `--max-time` limits all of it.
    let profile = &plan.profile;
    let time = division.time(profile.time_in_all.into_iter().chain(args.search.time).min());
    let runner = session.runner().threads(profile.threads).total_time(time).memory(profile.memory_bytes);
    let run = runner.for_trials();
    let work = args.followup.work().unwrap_or(WORK_DEFAULT);
    let _ceiling = Ceiling::new(run.memory_bytes);

    let mut line = Line::new(session);
    let steps_max = args.followup.grow.flatten().unwrap_or(STEPS_DEFAULT);
    let growth = grow_outward(&Origin::of(&check, entry), steps_max, work, run, division, &mut |growth, candidate| {
        line.write(streams.err, &|width, _, _| {
            Some(cut(&visible(&standing(growth, candidate, work)), width.saturating_sub(1)).into_owned())
        });
    });
    line.clear(streams.err);
    if let Some(reason) = growth.obstacle(0) {
        return Err(Error::Usage(visible(&reason).into_owned()));
    }
    let is_cut = division.is_cut(&check, run);
    if division.is_share() {
        return sharing.end(session, Exit::Expected, streams);
    }

    let mut account = GrowthAccount::of(&growth);
    if session.is_interrupted() {
        account.note_cut(StopReason::Interrupted);
    } else if is_cut {
        streams.note("the limit on time has ended the growth");
        account.note_cut(StopReason::Time);
    }
    if account.exit == Exit::Undecided && check.undecided_allowed {
        account.exit = Exit::Expected;
    }

    for (format, mut destination) in outputs {
        let text = match format {
            GrowthFormat::Text => {
                as_text(&account, session.layout(if args.verbose { Detail::Full } else { Detail::Brief }))
            }
            GrowthFormat::Json => as_json(&account, session.catalogue),
            GrowthFormat::Spec => as_spec(&account, &protocol_key(session, entry, &destination)),
        };
        destination.write(streams, &text)?;
    }
    Ok(account.exit)
}

/// The outputs that the command line or `QUORATE_OUTPUT` asks for. A variable counts as its option does.
///
/// A profile is meant for all commands of a project, so its reports are left out, with a note.
fn wanted_outputs(
    session: &Session<'_>,
    args: &CheckArgs,
    plan: &CheckPlan<'_>,
    streams: &mut Streams<'_>,
) -> Result<Vec<String>, Error> {
    if variable(&session.variables, "QUORATE_ARTIFACTS").is_some() {
        return Err(Error::Usage("QUORATE_ARTIFACTS cannot be used with --grow; unset it".to_owned()));
    }

    let outputs = plan.profile.outputs.clone().unwrap_or_default();
    let is_asked_for = !args.report.output.is_empty() || variable(&session.variables, "QUORATE_OUTPUT").is_some();
    if !is_asked_for && !outputs.is_empty() || plan.profile.artifacts.is_some() {
        streams.note("--grow does not write the reports and artifacts of the profile");
    }
    Ok(if is_asked_for { outputs } else { Vec::new() })
}

/// The check of the command line, or else the first selected one that has no deviation and expects no violation.
fn given_check(args: &CheckArgs, plan: &CheckPlan<'_>, streams: &mut Streams<'_>) -> Result<CheckRequest, Error> {
    let first = plan.checks.iter().min_by_key(|check| {
        (!check.instance.deviations.is_empty(), check.expect.keys().any(|name| check.expects_violation(name)))
    });
    let Some(first) =
        first.filter(|first| plan.checks.iter().all(|it| it.instance.protocol == first.instance.protocol))
    else {
        return Err(Error::Usage("--grow starts from one instance; name a protocol, a model or its spec".to_owned()));
    };
    if first.programs.is_some() {
        return Err(Error::Usage("--grow needs a model; a check of programs has no larger instances".to_owned()));
    }
    if let Some(witness) =
        plan.entry(first).properties().iter().find(|it| it.kind.is_witness() && first.selected.contains(&it.name))
    {
        let name = visible(&witness.name);
        return Err(Error::Usage(format!(
            "--grow looks for violations, and `{name}` is a witness; name another property"
        )));
    }
    if plan.checks.len() > 1 {
        streams.note(&format!("growing `{}`; --name selects another check", visible(&first.name)));
    }

    // The search and the limits of a spec are meant for one instance.
    let mut check =
        CheckRequest { method: args.search.method.map(Into::into), expect: Default::default(), ..first.clone() };
    check.limits.states = args.search.max_states;
    check.limits.depth = args.search.max_depth;
    check.limits.time = None;
    check.scenario = None;
    Ok(check)
}

/// How a spec at this destination names the protocol.
fn protocol_key(session: &Session<'_>, entry: &dyn Entry, destination: &Destination) -> String {
    match program::model_file(entry) {
        Some(file) => {
            models::seen_from(session.workspace(), destination.file().unwrap_or(Path::new("spec.toml")), file)
        }
        None => entry.card().name.to_owned(),
    }
}
