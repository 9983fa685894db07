//! Released items of [`report`](crate::report), in a module for each of its own.

pub(crate) mod root {
    use super::super::check::Check;
    use super::super::results::{Checked, Outcome, results};
    use crate::account::{Account, RunResult};
    use crate::caveats::Kind;
    use crate::cluster::Entry;
    use crate::exit::Exit;
    use crate::report::{
        Detail, Layout, ReportFormat, Runs, Table, failure_report, find_format, shared_caveats, single_report,
        starter_from, status_word, sweeps_within, total_line,
    };
    use crate::spec::CheckRequest;
    use crate::system::PropertyCard;

    /// A run that has ended.
    #[derive(Clone, Copy)]
    pub struct Run<'a> {
        /// The checks, in their order.
        pub checks: &'a [Checked],
        /// How the run ended.
        pub exit: Exit,
        /// The command line that was run.
        pub command: &'a str,
        /// Microseconds from start to end.
        pub elapsed_us: u64,
        /// The protocols, for replaying traces.
        pub catalogue: &'a [&'a dyn Entry],
    }

    impl std::fmt::Debug for Run<'_> {
        fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            f.debug_struct("Run").field("checks", &self.checks.len()).field("exit", &self.exit).finish_non_exhaustive()
        }
    }

    /// A report format.
    #[derive(Debug)]
    pub struct Format {
        /// Its name for `--output`.
        pub name: &'static str,
        /// Its description.
        pub about: &'static str,
        /// Renders a finished check, if the format streams. Checks come in their original order.
        pub row: Option<fn(&Checked) -> String>,
        /// Renders the end of the run.
        pub end: fn(&Run<'_>) -> String,
    }

    fn working(name: &str) -> &'static ReportFormat {
        find_format(name).expect("a released format stays")
    }

    fn write(name: &str, run: &Run<'_>) -> String {
        let Run { checks, exit, command, elapsed_us, catalogue } = *run;
        (working(name).end)(&Account::of(RunResult {
            checks: &results(checks),
            exit,
            command,
            elapsed_us,
            catalogue,
            larger_count: 0,
            followup: &crate::run::Followup::NONE,
        }))
    }

    fn jsonl_row(checked: &Checked) -> String {
        working("jsonl").row.map(|row| row(&checked.into())).unwrap_or_default()
    }

    /// All formats except `text`.
    pub const FORMATS: &[Format] = &[
        Format {
            name: "json",
            about: "one document, with all verdicts, counts and traces",
            row: None,
            end: |run| write("json", run),
        },
        Format {
            name: "jsonl",
            about: "a line for each check as it ends",
            row: Some(jsonl_row),
            end: |run| write("jsonl", run),
        },
        Format { name: "junit", about: "JUnit XML, for test reports", row: None, end: |run| write("junit", run) },
        Format { name: "sarif", about: "SARIF 2.1.0, for code scanning", row: None, end: |run| write("sarif", run) },
        Format {
            name: "markdown",
            about: "tables, stories and diagrams, for summaries",
            row: None,
            end: |run| write("markdown", run),
        },
        Format { name: "github", about: "annotations of GitHub Actions", row: None, end: |run| write("github", run) },
        Format {
            name: "html",
            about: "one page that shows every violation, without a server or a network",
            row: None,
            end: |run| write("html", run),
        },
    ];

    /// The format with this name.
    pub fn format(name: &str) -> Option<&'static Format> {
        FORMATS.iter().find(|format| format.name == name)
    }

    /// Explains why a check did not pass; empty if it passed.
    pub fn failures(checked: &Checked) -> String {
        failures_in(checked, Detail::Full)
    }

    /// Like [`failures`], at the given level of detail.
    pub fn failures_in(checked: &Checked, detail: Detail) -> String {
        failure_report(&checked.into(), Layout::of(detail))
    }

    fn caveats(checks: &[Checked], is_wanted: fn(Kind) -> bool) -> String {
        let checks = results(checks);
        let account = Account::of(RunResult::of_checks(&checks));
        let unwrapped = Layout::new(Detail::Brief, Some(usize::MAX), &[], None);
        shared_caveats(account.caveats.iter().filter(|one| is_wanted(one.caveat.kind)), unwrapped)
    }

    /// A warning for each kind of fault that checks allowed but that never happened.
    pub fn unused_faults(checks: &[Checked]) -> String {
        caveats(checks, |kind| kind == Kind::UnusedFault)
    }

    /// The report of a check that was given on the command line.
    pub fn single(checked: &Checked) -> String {
        single_in(checked, Detail::Full)
    }

    /// Like [`single`], at the given level of detail.
    pub fn single_in(checked: &Checked, detail: Detail) -> String {
        single_report(
            &Account::of(RunResult::of_checks(&[checked.into()])).checks[0],
            Runs::Violations,
            Layout::of(detail),
        )
    }

    /// One word for how a check ended.
    pub fn status(checked: &Checked) -> String {
        status_word(&checked.into())
    }

    /// The line below the table. `elapsed_us` is what the whole run took.
    pub fn total(checks: &[Checked], elapsed_us: u64) -> String {
        total_line(&Account::of(RunResult { elapsed_us, ..RunResult::of_checks(&results(checks)) }))
    }

    /// All sweeps as text tables.
    pub fn sweeps(checks: &[Checked]) -> String {
        sweeps_within(&results(checks), usize::MAX, &|_| true)
    }

    /// A line for each distinct warning and note of these checks.
    pub fn warnings(checks: &[Checked]) -> String {
        caveats(checks, |kind| kind != Kind::UnusedFault)
    }

    /// The spec of the instance with these keys, which expects what a search of it found.
    pub fn starter_of(entry: &dyn Entry, keys: &str, outcome: &Outcome) -> String {
        starter_from(entry, keys, &outcome.into(), &|_| None)
    }

    impl Table {
        /// A table of at most `width` columns for these checks, each with the properties of its protocol.
        pub fn of<'a>(width: usize, checks: impl Iterator<Item = (&'a Check, &'a [PropertyCard])>) -> Self {
            let checks: Vec<_> = checks.map(|(check, cards)| (CheckRequest::from(check), cards)).collect();
            Self::for_checks(width, checks.iter().map(|(check, cards)| (check, *cards)))
        }

        /// The row of a check, below a heading if it is the first of its protocol.
        pub fn row(&mut self, checked: &Checked) -> String {
            self.row_of(&checked.into())
        }
    }
}

pub(crate) mod statistics_reports {
    use super::super::results::{Checked, results};
    use crate::report::statistics::{as_json, as_text};

    /// The statistics of each search, as text.
    pub fn text(checks: &[Checked]) -> String {
        as_text(&results(checks))
    }

    /// The statistics of each search, as JSON.
    pub fn json(checks: &[Checked]) -> String {
        as_json(&results(checks))
    }
}

pub(crate) mod variant_reports {
    pub use super::super::variants::Variant;
    use super::super::variants::with_trials;
    use crate::report::variants::{as_json, as_text};

    /// The report as text.
    pub fn text(variants: &[Variant<'_>]) -> String {
        with_trials(&variants.iter().collect::<Vec<_>>(), as_text)
    }

    /// The report as JSON.
    pub fn json(variants: &[Variant<'_>]) -> String {
        with_trials(&variants.iter().collect::<Vec<_>>(), |trials| as_json(trials, None))
    }
}

pub(crate) mod simulation_reports {
    use super::super::results::Simulated;
    use crate::exit::Exit;
    use crate::report::simulation::{as_json, walks_report};
    use crate::report::{Detail, Layout};
    use crate::simulate::Settings;

    /// The walks of one check, as text.
    pub fn people(simulated: &Simulated, settings: &Settings) -> String {
        walks_report(&simulated.into(), &settings.into(), Layout::of(Detail::Full))
    }

    /// The report of a run that ends with `exit`.
    pub fn json(simulated: &[Simulated], settings: &Settings, exit: Exit) -> String {
        as_json(&simulated.iter().map(Into::into).collect::<Vec<_>>(), &settings.into(), exit, &[])
    }
}

pub(crate) mod protocol_reports {
    use super::super::check::{Check, requests};
    use crate::cluster::Entry;
    use crate::report::protocols::check_list;

    /// The checks of a protocol, each with the verdict that it expects.
    pub fn checks(entry: &dyn Entry, checks: &[Check]) -> String {
        check_list(entry, &requests(checks))
    }
}
