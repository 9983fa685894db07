//! `quorate check`: decides the properties, and compares the verdicts with those expected.

use std::path::Path;
use std::time::Instant;

use super::grow::grow;
use crate::account::denied_so_far;
use crate::cli::args::CheckArgs;
use crate::cli::base::Bases;
use crate::cli::hardware::Acquired;
use crate::cli::output::early::EarlyFailures;
use crate::cli::output::finish::Report;
use crate::cli::output::{Outputs, artifacts};
use crate::cli::progress::shown;
use crate::cli::saved::timings;
use crate::cli::{Session, Streams};
use crate::engine::Paths;
use crate::exit::Exit;
use crate::project::{CheckPlan, Error};
use crate::report::Table;
use crate::report::numbers::counted;
use crate::run::share::Assignment;
use crate::run::{
    EventListener, Followup, Job, RunEvent, Runner, against, causes, checkpoints, name_revealing_instances,
    note_on_size, note_on_time, restrictions_of,
};

pub(super) fn check(session: &Session<'_>, args: &CheckArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let mut selected = session.load(args.selection(), streams)?;
    if args.followup.grow.is_some() {
        return grow(session, args, &selected, streams);
    }
    let mut bases = Bases::find(session, &args.followup.against, &selected)?;
    let assignment = take_share(session, args, &mut selected, streams)?;
    let CheckPlan { profile, inputs, .. } = &selected;
    let mut outputs =
        Outputs::open(session, profile.outputs.as_deref().unwrap_or_default(), &args.report.stats, inputs)?;
    outputs.assignment = assignment;
    let artifacts = profile.artifacts.as_deref().map(Path::new);
    for folder in args.report.trace_dir.as_deref().into_iter().chain(artifacts) {
        artifacts::prepare(session, folder)?;
    }
    let started = Instant::now();
    let is_ad_hoc = selected.model.is_some();
    let paths =
        if args.report.trace_dir.is_some() || selected.shows_witnesses() { Paths::All } else { Paths::Violations };
    let mut runner = session.attach(Runner::for_plan(&selected)).paths(paths).audit(args.search.audit);
    runner = runner.continuing(args.continues(&selected)).as_base(args.followup.as_base);
    let explainer = session.runner().threads(profile.threads).total_time(profile.time_in_all);
    if !args.report.stats.is_empty() {
        runner = runner.census_of_all();
    }
    note_on_time(&selected.checks).iter().for_each(|sentence| streams.note(sentence));
    for check in selected.checks.iter().filter(|_| is_ad_hoc) {
        note_on_size(check, selected.entry(check)).iter().for_each(|sentence| streams.note(sentence));
        restrictions_of(check, selected.entry(check)).iter().for_each(|sentence| streams.note(sentence));
    }
    let mut jobs = Job::of_plan(&selected);
    let folders = [args.search.checkpoint.as_ref(), args.search.resume.as_ref()];
    checkpoints::assign(session.workspace(), &mut jobs, folders, args.search.every, streams.err)?;
    let acquired = Acquired::new(session, &args.hardware, &mut runner, profile.memory_bytes, streams)?;
    let _ceiling = runner.ceiling(&jobs);
    let report = Report { session, args, artifacts, local: Some((&selected, &acquired)), started, earlier_us: 0 };
    let has_table = args.verbose && !is_ad_hoc && !selected.is_shown_in_full();
    let mut table = has_table.then(|| {
        let cards: Vec<_> = selected.checks.iter().map(|check| selected.entry(check).properties()).collect();
        Table::for_checks(report.width(), selected.checks.iter().zip(cards.iter().map(Vec::as_slice)))
    });
    let run = |listen: EventListener<'_>| runner.hardware(acquired.hardware()).check_all(&jobs, listen);
    let mut early = EarlyFailures::new(&report);
    let mut checked = shown(session, streams, run, |update, board, streams| match update {
        RunEvent::Violated(checked) => early.show_violation(checked, streams),
        RunEvent::Ended(checked) => {
            early.add(denied_so_far(checked), board, streams);
        }
        RunEvent::Tick => early.log_if_due(board, streams),
        RunEvent::Finished(checked) => {
            let checked = &denied_so_far(checked);
            if let Some(table) = &mut table {
                outputs.text(streams, &table.row_of(checked));
            }
            outputs.row(streams, checked);
            if !report.is_wanted(&outputs) {
                board.cancel();
            }
        }
        RunEvent::Abandoned(checked) => {
            // Leaving would keep their folders.
            bases = None;
            let exit = report.finish(checked.to_vec(), Followup::NONE, &mut outputs, streams);
            streams.leave(exit);
        }
        RunEvent::Note(_) => {}
    });
    for checked in &mut checked {
        name_revealing_instances(checked, session.workspace());
    }
    if bases.is_some() || args.followup.counterexamples.is_some() {
        early.log(streams);
    }

    let count = args.followup.counterexamples.map_or(1, usize::from);
    let base = args.followup.against.join(" and ");
    let followup = Followup {
        comparison: bases.map(|bases| {
            let limit = against::SurveyLimit { work: args.followup.work(), time: args.followup.neighbour_time };
            against::compare(&base, &bases.by_protocol, &jobs, &checked, explainer, session.workspace(), limit)
        }),
        causes: (checked.iter().enumerate().zip(&jobs))
            .flat_map(|(checked, job)| causes::search(checked, job.entry, count, explainer.for_trials()))
            .collect(),
    };
    Ok(report.finish(checked, followup, &mut outputs, streams))
}

/// Removes the checks of other runners. `None` without `--share`.
fn take_share(
    session: &Session<'_>,
    args: &CheckArgs,
    selected: &mut CheckPlan<'_>,
    streams: &mut Streams<'_>,
) -> Result<Option<Assignment>, Error> {
    let Some(partition) = args.share.partition else { return Ok(None) };
    if selected.model.is_some() {
        return Err(Error::Usage("--share divides the checks of specs; name specs, not a protocol".to_owned()));
    }
    let timings = args.share.timings.as_ref().map(|file| timings(session.workspace(), file)).transpose()?;
    selected.inputs.extend(args.share.timings.clone());
    let all = selected.checks.len() as u64;
    let options = format!("check {:?} {}", args.properties, args.search.audit);
    let assignment = Assignment::retain(&mut selected.checks, partition, &timings.unwrap_or_default(), &options);
    let _ = writeln!(streams.err, "share {partition}: {} of {}", selected.checks.len(), counted(all, "check"));
    Ok(Some(assignment))
}
