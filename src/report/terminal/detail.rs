//! Counterexamples in short or in full.

use std::path::Path;

use quorate_core::cluster::{Entry, find_entry};
use quorate_core::sort::Arrange;
use quorate_core::trace::{Outcome, Trace, brief_labelled, story_labelled};

use super::code_file::{save, set_cause};
use crate::account::{Cause, Finding, NOT_REPLAYED, deviations};
use crate::report::style::{FAINT, paint};
use crate::run::ReplayTime;
use crate::run::Unsupported;
use crate::text::visible::visible;
use crate::text::wrap::{WIDTH, wrapped_within};

/// How much is printed of a counterexample.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// Its cause, and a line for each step.
    Brief,
    /// Every change of state.
    Full,
}

/// A counterexample as `quorate check` prints it in a terminal of `columns`, with its protocol's labels and its cause.
pub fn counterexample(trace: &Trace, detail: Detail, columns: usize, catalogue: &[&dyn Entry]) -> String {
    Layout::new(detail, Some(columns), catalogue, None).story(&Finding::of(trace, catalogue))
}

/// How counterexamples are printed.
#[derive(Clone, Copy)]
pub(crate) struct Layout<'a> {
    detail: Detail,
    /// In columns.
    pub(in crate::report) width: usize,
    /// For labels, causes and codes.
    pub(in crate::report) catalogue: &'a [&'a dyn Entry],
    /// The working directory, if codes may be saved below it.
    folder: Option<&'a Path>,
}

impl<'a> Layout<'a> {
    /// `columns` is the width of the terminal, if that is known.
    pub(crate) fn new(
        detail: Detail,
        columns: Option<usize>,
        catalogue: &'a [&'a dyn Entry],
        folder: Option<&'a Path>,
    ) -> Self {
        Self { detail, width: columns.map_or(WIDTH, |columns| columns.clamp(40, 1_000)), catalogue, folder }
    }

    /// The layout without a terminal, a catalogue or a folder.
    pub(crate) fn of(detail: Detail) -> Self {
        Self::new(detail, None, &[], None)
    }

    /// Whether nothing is left out.
    pub(in crate::report) fn is_full(self) -> bool {
        self.detail == Detail::Full
    }

    /// In columns.
    #[cfg(feature = "commands")]
    pub(crate) fn width(self) -> usize {
        self.width
    }

    /// The layout of a text that is indented by two columns.
    pub(super) fn indented(self) -> Self {
        Self { width: self.width - 2, ..self }
    }

    /// The texts of the traces of a check with this time for replays. In brief, traces with the same steps are printed once.
    ///
    /// A failure of the model's code comes first, and once. A run that continues after it shows only its consequences.
    pub(in crate::report) fn stories(self, traces: &[&Trace], time: ReplayTime<'_>) -> Vec<String> {
        let mut findings: Vec<_> = traces.iter().map(|trace| Finding::within(trace, self.catalogue, time)).collect();
        findings.arrange_by_key(|finding| finding.labels.breakdown().is_none());
        let mut distinct: Vec<(&Finding<'_>, String)> = Vec::new();
        for finding @ Finding { trace, labels, .. } in &findings {
            let repeats = |Finding { trace: other, labels: theirs, .. }: &Finding<'_>| match theirs.breakdown() {
                Some(breakdown) => {
                    labels.breakdown() == Some(breakdown) || labels.has_failed_node() && theirs.has_failed_node()
                }
                None => self.detail == Detail::Brief && (&other.steps, other.verdict) == (&trace.steps, trace.verdict),
            };
            match distinct.iter_mut().find(|(other, _)| repeats(other)) {
                None => distinct.push((finding, self.story(finding))),
                Some((other, _)) if other.labels.breakdown().is_some() || other.trace.evidence == trace.evidence => {}
                Some((_, story)) => {
                    let verdict = if trace.verdict == Outcome::Violated { "violated" } else { "reached" };
                    let text = format!("{} is {verdict} in this run: {}", trace.property, labels.evidence(trace));
                    *story += &self.paragraph("also:", &visible(&text));
                }
            }
        }
        distinct.into_iter().map(|(_, story)| story).collect()
    }

    fn paragraph(self, label: &str, text: &str) -> String {
        wrapped_within(self.width, &paint(FAINT, label), 7, text)
    }

    /// The text of the run that leads to a limit of the tool. `None` without such a run: code that is not deterministic
    /// may not reach the limit again, and the text would then call it a violation.
    pub(in crate::report) fn story_of_limit(self, unsupported: &Unsupported) -> Option<String> {
        let finding = Finding::of(unsupported.trace.as_ref()?, self.catalogue);
        finding.labels.refusal().map(|_| self.story(&finding))
    }

    pub(in crate::report) fn story(self, finding: &Finding<'_>) -> String {
        let Finding { trace, labels, cause, prints, .. } = finding;
        let mut text = match self.detail {
            Detail::Brief => brief_labelled(trace, labels, self.width),
            Detail::Full => story_labelled(trace, labels),
        };
        text.extend(prints.lines().iter().map(|line| format!("{line}\n")));
        let deviations = deviations(&trace.instance, find_entry(self.catalogue, &trace.instance.protocol));
        for (name, about) in deviations.into_iter().filter(|(_, about)| !about.is_empty()) {
            text += &self.paragraph("with:", &visible(&format!("{name}: {}", about.replace('\n', " "))));
        }
        if let Some(cause) =
            cause.clone().and_then(|cause| if self.is_full() { Some(cause.sentence) } else { cause.brief })
        {
            text += &self.paragraph("cause:", &cause);
        }
        if finding.is_cut {
            text += &self.paragraph("note:", NOT_REPLAYED);
        }
        if let Some(command) =
            finding.open_command(|code| if self.is_full() { code.to_owned() } else { self.short_name(code) })
        {
            text += &format!("{}  {command}\n", paint(FAINT, "open:"));
        }
        text
    }

    /// The name of a file with this code, or the code itself if no file can be written.
    pub(in crate::report) fn short_name(self, code: &str) -> String {
        self.name_with_cause(code, None)
    }

    /// The [short name](Self::short_name) of a run, whose cause is stored beside its code for the explorer.
    pub(in crate::report) fn name_with_cause(self, code: &str, cause: Option<&Cause>) -> String {
        let has_cause = |name: &String| self.folder.is_some_and(|folder| set_cause(folder, name, cause).is_ok());
        self.saved(code, "q1").filter(has_cause).unwrap_or_else(|| code.to_owned())
    }

    /// The name of a file with this content, if one can be written.
    pub(super) fn saved(self, content: &str, extension: &str) -> Option<String> {
        save(self.folder?, content, extension).ok()
    }
}
