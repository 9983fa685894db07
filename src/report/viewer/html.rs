//! The offline page: one file that needs neither a server nor a network.
//!
//! Modules are `data:` addresses in an import map, and the data is a JSON block. A Content-Security-Policy forbids
//! everything else.

use base64::prelude::{BASE64_STANDARD, Engine};
use quorate_core::cluster::Entry;
use quorate_core::system::Explain;
use quorate_core::trace::{Ending, Join, Labels, Moment, Trace, standstill};
use serde::Serialize;
use serde_json::Value as Json;

use super::annotations::{Annotations, Counterexample};
use super::assets::{ASSETS, framed, import_map, sha256_base64};
use super::{Options, RunView, Sources};
use crate::account::{Cause, ReportedCaveat, Tone, deviations, explore_command};
use crate::caveats::Level;
use crate::program::load_option;

/// The start of the element that holds the data of a page.
pub(crate) const PAGE_DATA_TAG: &str = "<script type=\"application/json\" id=\"runs\">";

/// One run of a page.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct OfflineRun {
    /// Its title.
    pub title: String,
    /// The run.
    pub telling: RunView,
    /// The actions after each step. The list may end early for a long run.
    pub options: Vec<Options>,
    /// The run in other formats.
    pub exports: Vec<Export>,
}

impl OfflineRun {
    pub(crate) fn new(title: String, view: RunView, options: Vec<Options>, exports: Vec<Export>) -> Self {
        // Stored pages use this name.
        Self { title, telling: view, options, exports }
    }
}

/// A run in another format.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Export {
    /// The name of the format.
    pub name: &'static str,
    /// Its file extension.
    pub extension: &'static str,
    /// The text.
    pub text: String,
}

/// What the page says above the diagram.
#[derive(Debug, Serialize)]
pub(crate) struct Explanation {
    pub(crate) cause: Option<Cause>,
    /// The limit of the tool in which the run ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    refusal: Option<String>,
    /// The name and the description of each deviation of the run.
    deviations: Vec<(&'static str, &'static str)>,
    /// In a run that never ends: the values that the property has read, and where tasks wait. Each has a heading.
    standstill: Vec<(&'static str, String)>,
    /// The step after which the goal is unreachable. The run that is shown continues with its sequel.
    trapped_at: Option<usize>,
    /// What follows the sequel.
    after_sequel: Option<&'static str>,
    /// By step: what it records in the history, if its note says that.
    records: Vec<Option<String>>,
    /// By step: why it can share the row of the step before it.
    joins: Vec<Option<Join>>,
    /// By state, in a timed run.
    clock: Vec<Moment>,
    /// Whether messages and timers belong to a library, so that readers get only their labels.
    has_internals: bool,
    /// Whether the model has faults of its own, so that the page can add none.
    has_own_faults: bool,
    /// Whether the run is of a design. The page then lists its steps, and draws no diagram.
    is_without_nodes: bool,
    /// The notes on the start.
    start: Vec<String>,
    /// The title of the protocol, and what its model contains.
    protocol: Option<(&'static str, &'static str)>,
    annotations: Annotations,
    /// The command that opens the run, with the option that loads its model.
    command: String,
}

impl Explanation {
    pub(crate) fn of(
        run: &RunView,
        system: &dyn Explain,
        trace: Option<&Trace>,
        labels: &Labels,
        entry: Option<&dyn Entry>,
    ) -> Self {
        Self {
            cause: trace.and_then(|trace| Cause::in_system(trace, labels, entry.as_slice(), system)),
            refusal: labels.refusal().map(ToString::to_string),
            standstill: trace.map(|trace| standstill(trace, labels)).unwrap_or_default(),
            trapped_at: trace.filter(|trace| trace.ending == Some(Ending::Trap)).map(|trace| trace.steps.len()),
            after_sequel: labels.after_sequel(),
            records: labels.records().map(|record| record.map(str::to_owned)).collect(),
            joins: labels.joins().to_vec(),
            clock: labels.clock().to_vec(),
            has_internals: labels.has_internals(),
            has_own_faults: labels.has_own_faults(),
            is_without_nodes: labels.is_without_nodes(),
            start: labels.start_notes(),
            deviations: deviations(&run.instance, entry),
            annotations: Annotations::of(run, labels, trace.map(|trace| Counterexample { system, trace })),
            command: explore_command(&run.code, &load_option(entry.as_slice(), &run.instance.protocol)),
            protocol: entry.map(|entry| (entry.card().title, entry.card().modelled)),
        }
    }
}

/// An offline page with explanations, and with links from checks to their runs.
///
/// In a report, the items of all lists are JSON, because they may come from several programs.
#[derive(Serialize)]
pub(crate) struct Page<Run = PageRun> {
    pub(crate) title: String,
    pub(crate) runs: Vec<Run>,
    /// Each is a [`PageCheck`].
    pub(crate) checks: Vec<Json>,
    /// `None` for the page of a single run.
    pub(crate) summary: Option<PageSummary>,
}

/// What a report says once, for all its checks.
#[derive(Serialize)]
pub(crate) struct PageSummary {
    pub(crate) tone: Tone,
    pub(crate) result: &'static str,
    pub(crate) totals: String,
    /// Against a base, the worst first. Each is a [`PageChange`].
    pub(crate) changes: Vec<Json>,
    /// Each is a [`ReportedCaveat`].
    pub(crate) caveats: Vec<Json>,
}

#[derive(Serialize)]
pub(crate) struct PageChange {
    pub(crate) word: &'static str,
    pub(crate) title: String,
    pub(crate) level: Level,
    /// Whether it comes before the failed checks.
    pub(crate) leads: bool,
    /// The file and the line of the edit.
    pub(crate) place: Option<String>,
    pub(crate) diff: Vec<String>,
    pub(crate) verdicts: Vec<String>,
    pub(crate) sentence: String,
    /// What follows the sentence: steps, doubts and advice.
    pub(crate) lines: Vec<String>,
    #[serde(flatten)]
    pub(crate) links: PageLinks,
}

/// How the traces of a check or a change are opened.
#[derive(Default, Serialize)]
pub(crate) struct PageLinks {
    /// Indices into [`Page::runs`].
    pub(crate) runs: Vec<usize>,
    /// Commands that open the traces for which the page has no room.
    pub(crate) commands: Vec<String>,
}

#[derive(Serialize)]
pub(crate) struct PageRun {
    #[serde(flatten)]
    pub(crate) run: OfflineRun,
    pub(crate) explanation: Explanation,
    pub(crate) sources: Sources,
}

#[derive(Serialize)]
pub(crate) struct PageCheck {
    pub(crate) title: String,
    pub(crate) expected: bool,
    /// `ok`, `FAILED` and so on, as on a terminal.
    pub(crate) status: String,
    /// The reasons of a failure, or the verdicts.
    pub(crate) words: String,
    pub(crate) tone: Tone,
    /// Whether a change or an earlier check already shows why it fails.
    pub(crate) repeats: bool,
    pub(crate) caveats: Vec<ReportedCaveat>,
    #[serde(flatten)]
    pub(crate) links: PageLinks,
}

impl Page {
    /// The page of a single run.
    pub(crate) fn of(run: PageRun) -> Self {
        Self { title: run.run.title.clone(), runs: vec![run], checks: Vec::new(), summary: None }
    }
}

impl<Run: Serialize> Page<Run> {
    pub(crate) fn html(&self) -> String {
        render_page(&self.title, &serde_json::to_string(self).expect("a page is valid JSON"))
    }
}

/// The page around its data.
fn render_page(title: &str, json: &str) -> String {
    let data_url = |text: &str| format!("data:text/javascript;base64,{}", BASE64_STANDARD.encode(text));
    let map = import_map(|asset| data_url(asset.text));
    let main = "import \"quorate/app\";";
    let style = ASSETS.iter().find(|asset| asset.name == "style.css").map_or("", |asset| asset.text);
    let policy = format!(
        "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; script-src '{}' '{}' data:; \
         style-src '{}'; img-src blob: data:; base-uri 'none'; form-action 'none'\">",
        sha256_base64(&map),
        sha256_base64(main),
        sha256_base64(style)
    );
    let scripts = format!("<script type=\"importmap\">{map}</script>\n<script type=\"module\">{main}</script>");
    // Escaping `<` keeps user text from closing the element.
    let data = format!("{PAGE_DATA_TAG}{}</script>", json.replace('<', "\\u003c"));
    framed(&plain(title), &policy, &format!("<style>{style}</style>"), &scripts, &data)
}

fn plain(title: &str) -> String {
    title.replace('&', "&amp;").replace('<', "&lt;")
}
