//! Writes all reports of a run of checks.

use std::path::Path;
use std::time::Instant;

use quorate_core::cluster::find_entry;
use quorate_core::exit::Exit;
use quorate_core::system::caveats::Subject;

use super::{Outputs, artifacts, github, repository, switched_off};
use crate::account::{Account, CheckAccount, Grounds, RunResult, add_objections, objections};
use crate::cli::args::CheckArgs;
use crate::cli::hardware::Acquired;
use crate::cli::{Session, Streams, start};
use crate::project::{CheckPlan, find};
use crate::report::incidents::{Summary, story};
use crate::report::{self, Detail, Layout, ReportFormat, Runs, statistics};
use crate::run::faults::check_needing_fault;
use crate::run::{CheckResult, Followup, locks};
use crate::spec::CheckRequest;

/// The width of tables when there is no terminal.
const TABLE_WIDTH: usize = 124;

/// Writes the reports of a run.
pub(crate) struct Report<'a> {
    pub(crate) session: &'a Session<'a>,
    pub(crate) args: &'a CheckArgs,
    /// The folder for artifacts.
    pub(crate) artifacts: Option<&'a Path>,
    /// `None` if the checks ran elsewhere.
    pub(crate) local: Option<(&'a CheckPlan<'a>, &'a Acquired)>,
    pub(crate) started: Instant,
    /// The time that the run took before this process started.
    pub(crate) earlier_us: u64,
}

impl Report<'_> {
    pub(crate) fn width(&self) -> usize {
        self.session.live_width.unwrap_or(TABLE_WIDTH)
    }

    /// Whether the results still have a reader or a file.
    pub(crate) fn is_wanted(&self, outputs: &Outputs) -> bool {
        outputs.are_read() || self.has_files(outputs)
    }

    /// Whether the run writes files. They are useful even if its output is not read.
    fn has_files(&self, outputs: &Outputs) -> bool {
        let args = self.args;
        outputs.have_files()
            || args.share.own.share_dir.is_some()
            || args.report.trace_dir.is_some()
            || self.artifacts.is_some()
            || args.update_lock
            || args.search.checkpoint.is_some()
            || args.search.resume.is_some()
            || self.reports_to_github()
    }

    /// Whether the run writes a summary and annotations. A share in a folder leaves them to the merge.
    fn reports_to_github(&self) -> bool {
        github::is_here(self.session) && self.args.share.own.share_dir.is_none()
    }

    /// Writes all outputs. A write error is reported last, and does not stop the other outputs.
    pub(crate) fn finish(
        &self,
        mut checked: Vec<CheckResult>,
        followup: Followup,
        outputs: &mut Outputs,
        streams: &mut Streams<'_>,
    ) -> Exit {
        let Self { session, args, .. } = self;
        let of_workers = if self.local.is_some_and(|(_, acquired)| acquired.has_panicked()) {
            Exit::Internal
        } else {
            Exit::Expected
        };
        let mut caveats = checked.iter().flat_map(CheckResult::caveats);
        let has_unfinished_test = caveats.any(|caveat| matches!(caveat.subject, Subject::UnfinishedTest(_)));
        let is_cut = session.is_interrupted()
            && (followup.comparison.is_some() || !followup.causes.is_empty() || has_unfinished_test);
        let of_workers = of_workers.and(if is_cut { Exit::Interrupted } else { Exit::Expected });
        switched_off::add(session, &mut checked);
        let objections = objections(&self.run(&checked, &followup, of_workers), args.share.own.share.is_some());
        add_objections(&mut checked, objections);
        let exit = checked.iter().fold(of_workers, |exit, checked| exit.and(checked.exit()));
        let account = self.account(&checked, &followup, exit);
        outputs.text(streams, &self.text(&account, outputs));
        outputs.end(streams, &account, |format| !names_files_from_root(format));
        outputs.statistics(streams, &statistics::as_json(&checked));
        if let Some(folder) = &args.report.trace_dir {
            let traces = artifacts::traces(&account.run).map(|(checked, trace)| (&checked.check, trace));
            outputs.errors.record(artifacts::write_traces(session, folder, traces, streams));
        }
        let mut pages = Vec::new();
        if let Some(folder) = self.artifacts {
            let parts = outputs.parts.as_deref();
            outputs.errors.record(artifacts::write_artifacts(session, folder, parts, &account, &mut pages));
        }
        if self.reports_to_github() {
            outputs.errors.record(github::summarise(session, &account, &pages));
        }
        if let Some((plan, _)) = self.local.filter(|_| args.update_lock) {
            outputs.errors.record(locks::write(session.workspace(), &plan.as_written, &checked, streams.err));
        }
        self.annotate(checked, followup, exit, outputs, streams);
        let exit = match (self.has_files(outputs), outputs.errors.is_closed) {
            (false, true) => exit.and(Exit::Interrupted),
            (false, false) if !outputs.are_read() => exit.and(Exit::Usage),
            _ => exit,
        };
        outputs.errors.report(exit, streams)
    }

    /// Writes only the reports for machines, the index and the summary, for a run that has not started.
    pub(crate) fn documents(
        &self,
        checked: Vec<CheckResult>,
        exit: Exit,
        outputs: &mut Outputs,
        streams: &mut Streams<'_>,
    ) {
        let followup = Followup::NONE;
        let account = self.account(&checked, &followup, exit);
        outputs.end(streams, &account, |format| !names_files_from_root(format));
        if let Some(folder) = self.artifacts {
            let parts = outputs.parts.as_deref();
            outputs.errors.record(artifacts::write_artifacts(self.session, folder, parts, &account, &mut Vec::new()));
        }
        if self.reports_to_github() {
            outputs.errors.record(github::summarise(self.session, &account, &[]));
        }
        self.annotate(checked, followup, exit, outputs, streams);
    }

    fn account<'r>(&'r self, checks: &'r [CheckResult], followup: &'r Followup, exit: Exit) -> Account<'r> {
        Account::of(self.run(checks, followup, exit))
    }

    fn run<'r>(&'r self, checks: &'r [CheckResult], followup: &'r Followup, exit: Exit) -> RunResult<'r> {
        let command = self.args.command.as_str();
        let catalogue = self.session.catalogue;
        let elapsed_us = self.earlier_us + self.started.elapsed().as_micros() as u64;
        let larger_count = self.local.map_or(0, |(selected, _)| selected.larger_count);
        RunResult { checks, larger_count, exit, command, elapsed_us, catalogue, followup }
    }

    /// Writes the formats that name files from the root of the repository.
    fn annotate(
        &self,
        mut checked: Vec<CheckResult>,
        mut followup: Followup,
        exit: Exit,
        outputs: &mut Outputs,
        streams: &mut Streams<'_>,
    ) {
        repository::name_from_root(self.session, &mut checked, &mut followup);
        let mut account = self.account(&checked, &followup, exit);
        repository::rename(self.session, account.model_files.values_mut());
        outputs.end(streams, &account, names_files_from_root);
        if self.reports_to_github() {
            github::annotate(&account, outputs, streams);
        }
    }

    fn text(&self, account: &Account<'_>, outputs: &Outputs) -> String {
        let run = &account.run;
        let layout = self.session.layout(if self.args.verbose { Detail::Full } else { Detail::Brief });
        let selected = self.local.map(|(selected, _)| selected);
        let incident = selected.and_then(|selected| Summary::of(selected.incident.as_ref()?));
        let larger = report::larger_note(run);
        let single = account.checks.first().filter(|_| selected.is_some_and(|selected| selected.model.is_some()));
        let checks = run.checks;
        let statistics = if outputs.statistics_text { statistics::as_text(run.checks) } else { String::new() };
        // A check that fails gets the report of a spec, which says what was expected.
        if let Some(plan) = selected.filter(|plan| plan.is_shown_in_full() && run.exit == Exit::Expected) {
            let reports = account
                .checks
                .iter()
                .map(|it| report::named_report(it, plan.entry(&it.result.check), &self.grounds(it), layout));
            let text = Vec::from_iter(reports).join("\n") + &larger;
            return report::followup::terminal::around(&text, account, layout, true) + &statistics;
        }
        let grounds = single.map(|one| self.grounds(one)).unwrap_or_default();
        let text = match single {
            Some(one) => {
                let continues = selected.is_some_and(|plan| self.args.continues(plan));
                self.single_text(one, &grounds, if continues { Runs::Main } else { Runs::Violations }, layout)
            }
            None if self.args.verbose => {
                let mut text = report::total_line(account);
                text.extend(account.failures_first().iter().map(|it| report::failure_report(it.result, layout)));
                text += &report::sweeps_within(checks, self.width(), &|_| true);
                text + &report::shared_caveats(&account.caveats, layout) + &larger
            }
            None if incident.is_some() => {
                report::total_line(account) + &report::shared_caveats(&account.caveats, layout) + &larger
            }
            None => {
                let is_tour =
                    selected.is_some() && (self.args.targets.is_empty() || !self.args.selection.tag.is_empty());
                let invitation = is_tour.then(|| start::after_tour(self.session, checks, run.exit)).flatten();
                report::summary(account, self.width(), layout) + &larger + &invitation.unwrap_or_default()
            }
        };
        let story = incident.map(|incident| story(&incident, run, layout)).unwrap_or_default();
        let has_stories = self.args.verbose || single.is_some();
        let text = report::followup::terminal::around(&text, account, layout, has_stories);
        let headline = single.and_then(|one| Some(one.headline.as_ref()?.resting_on(&grounds)));
        let closing = headline.as_ref().map(report::closing_line).unwrap_or_default();
        // The report of a single check has it in its heading.
        let code = report::origin::line(account.origins.values().filter(|_| single.is_none()));
        let next = single.and_then(|one| report::next_line(one.result, layout));
        let next = next.map(|line| format!("\n{line}")).unwrap_or_default();
        let edits = report::spec_edits(checks, layout);
        format!("{code}{story}{text}{statistics}{edits}{next}{closing}")
    }

    /// The report of the only check, without its last line.
    fn single_text(&self, one: &CheckAccount<'_>, grounds: &Grounds, runs: Runs<'_>, layout: Layout<'_>) -> String {
        let protocol = &one.result.check.instance.protocol;
        let entry = find_entry(self.session.catalogue, protocol);
        if let Some(brief) = entry.and_then(|entry| report::pass_report(one, entry, grounds, runs, layout)) {
            return brief;
        }

        let shipped = || find::shipped_checks(self.session.workspace(), protocol);
        report::single_report(one, runs, layout)
            + &entry.map(|entry| report::next_checks(one.result, entry, grounds, layout)).unwrap_or_default()
            + &self.check_with_fault(one.result, &shipped).unwrap_or_default()
            + &report::see_also(one.result, &shipped, layout)
    }

    /// What a check without a violation rests on.
    fn grounds(&self, one: &CheckAccount<'_>) -> Grounds {
        let protocol = &one.result.check.instance.protocol;
        let Some(entry) = find_entry(self.session.catalogue, protocol) else { return Grounds::default() };
        let shipped = || find::shipped_checks(self.session.workspace(), protocol);
        Grounds::of(one.result, &one.caveats, entry, &shipped, self.session.runner().for_trials())
    }

    /// The lines about a check that needs a fault, if the counterexample of `checked` needs none.
    fn check_with_fault(&self, checked: &CheckResult, shipped: &dyn Fn() -> Vec<CheckRequest>) -> Option<String> {
        let (plan, _) = self.local?;
        let entry = find_entry(self.session.catalogue, &checked.check.instance.protocol)?;
        let needing = check_needing_fault(
            checked,
            entry,
            shipped,
            self.session.runner().threads(plan.profile.threads).for_trials(),
        )?;
        Some(report::needing_fault(&needing, entry, self.session.layout(Detail::Brief)))
    }
}

/// Whether a format needs paths relative to the root of the repository.
fn names_files_from_root(format: &ReportFormat) -> bool {
    ["github", "sarif"].contains(&format.name)
}

pub(crate) fn print_failure(
    session: &Session<'_>,
    checked: &CheckResult,
    outputs: &mut Outputs,
    streams: &mut Streams<'_>,
) {
    let failure = report::failure_report(checked, session.layout(Detail::Brief));
    if !failure.is_empty() {
        outputs.text(streams, &format!("{}\n", failure.trim_start()));
    }
}
