//! The report of a run as one JSON document.
//!
//! ```json
//! {
//!   "format": "quorate-report",
//!   "version": 1,
//!   "quorate": "0.10.0",
//!   "command": "quorate check --output json",
//!   "exit": { "code": 1, "word": "differs" },
//!   "elapsed_us": 120000,
//!   "checks": [{
//!     "name": "three acceptors", "file": "specs/paxos.toml", "line": 3, "size": "small",
//!     "instance": { "protocol": "paxos", "params": {}, "deviations": [], "environment": {} },
//!     "origin": { "kind": "library" },
//!     "exit": "differs",
//!     "ended": "complete",
//!     "failures": [{ "word": "violated", "property": "agreement", "sentence": "…" }],
//!     "warnings": [{ "word": "not-tested", "level": "warning", "property": "linearizable", "sentence": "…" }],
//!     "properties": [{
//!       "name": "agreement", "kind": "always", "claim": "…", "expected": "holds",
//!       "verdict": "violated", "steps": 12, "trace": { "format": "quorate-trace" }
//!     }],
//!     "unused_faults": ["crash"],
//!     "assurance": { "states": "exact", "time": "asynchronous time: …", "never_taken": ["drop"] },
//!     "lock": { "states": 12345, "depth": 20 },
//!     "statistics": { "distinct": 12346, "depth": 20 }
//!   }]
//! }
//! ```
//!
//! The version grows when a member is removed or changes its meaning; a reader ignores members that it
//! does not know. A trace in a report is what a trace file holds.

use indexmap::IndexMap;
use quorate_core::cluster::Instance;
use quorate_core::engine::{Ended, Method, Statistics, Verdict};
use quorate_core::exit::Exit;
use quorate_core::system::{Fairness, PropertyKind, StepKind};
use quorate_core::trace::Trace;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::account::{Account, Finding, Headline, Overall, ReportedCaveat, UnsupportedRow, caveats, clear, undecided};
use crate::caveats::Kind;
use crate::program::CodeOrigin;
use crate::report::assurance::Assurance;
use crate::report::followup::json::{against, append_against, counterexamples};
use crate::report::simulation;
use crate::run::{CheckConclusion, CheckOutcome, CheckResult, Failure};
use crate::spec::{Cell, Lock, Size};
use crate::text::document::text;

/// The value of the member `format`.
pub(crate) const FORMAT: &str = "quorate-report";
/// The version of the format.
pub(crate) const VERSION: u32 = 1;

#[derive(Serialize)]
struct Report<'a> {
    format: &'static str,
    version: u32,
    quorate: &'static str,
    command: &'a str,
    exit: Ending,
    elapsed_us: u64,
    /// Each is a [`Row`].
    checks: Vec<Json>,
    #[serde(skip_serializing_if = "Option::is_none")]
    skipped_larger: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    against: Option<Json>,
}

#[derive(Serialize)]
pub(in crate::report) struct Ending {
    code: u8,
    word: Exit,
}

#[derive(Serialize)]
pub(in crate::report) struct Row<'a> {
    name: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    line: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cell: Option<&'a Cell>,
    size: Size,
    tags: &'a [String],
    instance: &'a Instance,
    #[serde(skip_serializing_if = "Option::is_none")]
    origin: Option<&'a CodeOrigin>,
    #[serde(skip_serializing_if = "Option::is_none")]
    source: Option<&'a str>,
    exit: Exit,
    #[serde(skip_serializing_if = "Option::is_none")]
    result: Option<Headline>,
    ended: String,
    failures: Vec<FailureRow<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cannot_be_checked: Option<UnsupportedRow<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<ReportedCaveat>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    caveats: Vec<ReportedCaveat>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    findings: Vec<Json>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    properties: Vec<PropertyRow<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    counterexamples: Vec<Json>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unused_faults: Vec<StepKind>,
    #[serde(skip_serializing_if = "Option::is_none")]
    lock: Option<Lock>,
    #[serde(skip_serializing_if = "Option::is_none")]
    assurance: Option<Assurance<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    statistics: Option<Numbers<'a>>,
}

#[derive(Serialize)]
struct FailureRow<'a> {
    word: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    property: Option<&'a str>,
    sentence: String,
}

#[derive(Serialize)]
struct PropertyRow<'a> {
    name: &'a str,
    kind: PropertyKind,
    claim: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    fairness: Option<Fairness>,
    expected: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    at_most_steps: Option<u32>,
    verdict: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    why: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    not_tested: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    steps: Option<u32>,
    /// Only if it is not the full search.
    #[serde(skip_serializing_if = "Option::is_none")]
    search: Option<Method>,
    /// Only if it is `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    shortest: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    trace: Option<&'a Trace>,
}

/// The statistics of a search.
#[derive(Serialize)]
pub(in crate::report) struct Numbers<'a> {
    distinct: u64,
    generated: u64,
    depth: u32,
    widths: &'a [u64],
    actions: IndexMap<&'static str, u64>,
    #[serde(skip_serializing_if = "IndexMap::is_empty")]
    ruled_out: IndexMap<&'static str, u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    graph_us: Option<u64>,
    peak_bytes: u64,
    elapsed_us: u64,
}

impl<'a> Numbers<'a> {
    pub(in crate::report) fn of(statistics: &'a Statistics) -> Self {
        let Statistics { distinct, generated, depth, ref widths, actions, ruled_out, graph_us, peak_bytes, elapsed_us } =
            *statistics;
        let by_word =
            |numbers: [u64; StepKind::BASIC.len()]| StepKind::BASIC.map(StepKind::word).into_iter().zip(numbers);
        Self {
            distinct,
            generated,
            depth,
            widths,
            actions: by_word(actions).collect(),
            ruled_out: by_word(ruled_out).filter(|(_, number)| *number > 0).collect(),
            graph_us: Some(graph_us).filter(|us| *us > 0),
            peak_bytes,
            elapsed_us,
        }
    }
}

impl Ending {
    pub(in crate::report) fn of(exit: Exit) -> Self {
        Self { code: exit.code(), word: exit }
    }
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Content {
    checks: Vec<Json>,
    larger_count: usize,
    against: Option<Json>,
}

pub(super) fn content(account: &Account<'_>) -> Content {
    let run = &account.run;
    let checks = account.checks.iter().enumerate().map(|(ix, check)| Row {
        origin: account.origins.get(check.result.check.instance.protocol.as_str()),
        result: check.headline.clone(),
        caveats: check.caveats.clone(),
        findings: check.findings().iter().map(finding).collect(),
        counterexamples: counterexamples(run, ix),
        ..row(check.result)
    });
    Content {
        checks: checks.map(|row| json!(row)).collect(),
        larger_count: run.larger_count,
        against: against(account),
    }
}

pub(super) fn render(contents: Vec<Content>, overall: Overall<'_>) -> String {
    let mut all = Content::default();
    for content in contents {
        append_against(&mut all.against, content.against, all.checks.len());
        all.checks.extend(content.checks);
        all.larger_count += content.larger_count;
    }

    text(&Report {
        format: FORMAT,
        version: VERSION,
        quorate: env!("CARGO_PKG_VERSION"),
        command: overall.command,
        exit: Ending::of(overall.exit),
        elapsed_us: overall.elapsed_us,
        checks: all.checks,
        skipped_larger: Some(all.larger_count).filter(|count| *count > 0),
        against: all.against,
    })
}

fn finding(finding: &Finding<'_>) -> Json {
    let labels = &finding.labels;
    let waiting = labels.waits().iter().map(|(node, task)| json!({ "node": node, "task": task }));
    let mut described = json!({
        "property": finding.trace.property,
        "kind": finding.kind(),
        "grounds": labels.finding(),
        "waiting": waiting.collect::<Json>(),
        "cause": finding.cause.as_ref().map(|cause| &cause.sentence),
        "lanes": labels.lanes(),
        "steps": finding.steps(),
    });
    if !labels.blocked().is_empty() {
        described["blocked"] = json!(labels.blocked());
    }
    if finding.is_cut {
        described["cut"] = json!(true);
    }
    described
}

pub(in crate::report) fn row(checked: &CheckResult) -> Row<'_> {
    let check = &checked.check;
    let outcome = checked.outcome();
    let not_run = |word, sentence: &str| vec![FailureRow { word, property: None, sentence: sentence.to_owned() }];
    let (ended, failures) = match &checked.conclusion {
        CheckConclusion::Searched(outcome) => (ended(outcome.decisions.first().ended), failures(outcome)),
        CheckConclusion::Rejected(_) | CheckConclusion::Unsupported(_) | CheckConclusion::Panicked(_) => {
            let (word, sentence) = checked.conclusion.error().unwrap_or_default();
            ("refused".to_owned(), not_run(word, &sentence))
        }
        CheckConclusion::Skipped => ("not-run".to_owned(), Vec::new()),
        CheckConclusion::OutOfTime => {
            ("not-run".to_owned(), not_run("out-of-time", "the time limit of the whole run was reached"))
        }
    };
    let caveats = caveats(checked);
    Row {
        name: &check.name,
        file: check.place.as_ref().map(|(file, _)| file.as_str()),
        line: check.place.as_ref().map(|(_, line)| *line),
        cell: check.cell.as_ref(),
        size: check.size,
        tags: &check.tags,
        instance: &check.instance,
        origin: None,
        source: check.source.as_deref(),
        exit: checked.exit(),
        result: None,
        ended,
        failures,
        cannot_be_checked: checked.unsupported().map(UnsupportedRow::of),
        // An example limits no verdict, and scripts test this list for being empty.
        warnings: caveats.iter().filter(|it| it.warning().is_some() && it.kind != Kind::RulesOut).cloned().collect(),
        caveats,
        findings: Vec::new(),
        properties: outcome.map(|outcome| properties(checked, outcome)).unwrap_or_default(),
        counterexamples: Vec::new(),
        unused_faults: checked.unused_faults(),
        lock: check.lock,
        assurance: outcome.map(|outcome| Assurance::of(checked, outcome)),
        statistics: outcome.map(|outcome| Numbers::of(outcome.decisions.statistics())),
    }
}

/// `complete`, `stopped`, or what cut the search: `cut-time`.
fn ended(ended: Ended) -> String {
    match ended {
        Ended::Complete => "complete".to_owned(),
        Ended::Stopped => "stopped".to_owned(),
        Ended::Cut(cut) => format!("cut-{}", cut.word()),
    }
}

fn failures(outcome: &CheckOutcome) -> Vec<FailureRow<'_>> {
    let row = |failure: &Failure| FailureRow {
        word: failure.word(),
        property: failure.property_ix().map(|ix| outcome.properties[ix].name.as_str()),
        sentence: match failure {
            Failure::Undecided { property_ix, .. } => format!("{failure}{}", clear(outcome, *property_ix)),
            _ => failure.to_string(),
        },
    };
    let objections = outcome.objections.iter();
    let objections =
        objections.map(|it| FailureRow { word: it.kind.name(), property: None, sentence: it.sentence.clone() });
    outcome.failures.iter().map(row).chain(objections).collect()
}

fn properties<'a>(checked: &CheckResult, outcome: &'a CheckOutcome) -> Vec<PropertyRow<'a>> {
    let row = |ix| PropertyRow {
        fairness: checked.fairness(ix),
        not_tested: checked.not_tested(ix),
        ..property(outcome, ix)
    };
    (0..outcome.properties.len()).map(row).collect()
}

fn property(outcome: &CheckOutcome, ix: usize) -> PropertyRow<'_> {
    let card = &outcome.properties[ix];
    let verdict = outcome.verdict(ix);
    let why = match verdict {
        Verdict::Undecided(cut) => Some(undecided(outcome, cut)),
        Verdict::Holds | Verdict::Violated | Verdict::Reachable | Verdict::Unreachable => None,
    };
    PropertyRow {
        name: &card.name,
        kind: card.kind,
        claim: &card.about,
        fairness: None,
        expected: outcome.expected[ix].word(),
        at_most_steps: outcome.expected[ix].at_most_steps(),
        verdict: verdict.word(),
        why,
        not_tested: None,
        steps: outcome.steps(ix),
        search: Some(outcome.decisions.deciding(ix).method).filter(|method| *method != Method::Full),
        shortest: outcome
            .steps(ix)
            .map(|_| outcome.decisions.is_shortest(ix, card.kind))
            .filter(|is_shortest| !is_shortest),
        trace: outcome.traces[ix].as_ref(),
    }
}

/// The traces in a report, as texts that [`Trace::parse`] reads, each with the name of its check; `None` if the
/// text is no report.
///
/// # Errors
/// A sentence, if it is a report that this version does not read.
pub fn traces_in(text: &str) -> Option<Result<Vec<(String, String)>, String>> {
    let report: Json = serde_json::from_str(text).ok()?;
    let format = report.get("format")?.as_str()?;
    let known = [(FORMAT, VERSION), (simulation::FORMAT, simulation::VERSION)];
    let (_, known) = known.into_iter().find(|(name, _)| *name == format)?;
    match report.get("version") {
        Some(version) if *version == known => {}
        Some(version) => {
            return Some(Err(format!(
                "a report of version {version}; this is quorate {}, which reads version {known}",
                env!("CARGO_PKG_VERSION")
            )));
        }
        None => return Some(Err("a report without a version".to_owned())),
    }

    let mut traces = Vec::new();
    for check in members(&report, "checks") {
        let name = check.get("name").and_then(Json::as_str).unwrap_or_default();
        traces.extend(traces_of(check).map(|trace| (name.to_owned(), trace.to_string())));
    }
    Some(Ok(traces))
}

/// The distinct origins of the checks that have a trace. Empty if the text is no report.
#[cfg(feature = "cli")]
pub(crate) fn origins_of_traces(text: &str) -> Vec<CodeOrigin> {
    let report: Json = serde_json::from_str(text).unwrap_or_default();
    let mut origins = Vec::new();
    for check in members(&report, "checks").iter().filter(|check| traces_of(check).next().is_some()) {
        let origin = serde_json::from_value(check["origin"].clone()).ok();
        origins.extend(origin.filter(|origin| !origins.contains(origin)));
    }
    origins
}

fn traces_of(check: &Json) -> impl Iterator<Item = &Json> {
    let found = members(check, "properties").iter().chain(members(check, "counterexamples"));
    found.chain(check.get("cannot_be_checked")).filter_map(|property| property.get("trace"))
}

fn members<'j>(json: &'j Json, key: &str) -> &'j [Json] {
    json.get(key).and_then(Json::as_array).map_or(&[], Vec::as_slice)
}
