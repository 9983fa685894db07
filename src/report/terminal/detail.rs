//! Counterexamples in short or in full.

use crate::cluster::Entry;
use crate::report::cause::Cause;
use crate::report::problem::open_command;
use crate::report::style::{FAINT, paint};
use crate::report::text::wrap::wrapped;
use crate::trace::{Trace, brief, story};

/// How much is printed of a counterexample.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// Its cause, and a line for each step.
    Brief,
    /// Every change of state.
    Full,
}

impl Detail {
    /// The texts of these traces. In brief, traces with the same steps and evidence are printed once.
    pub(in crate::report) fn stories(self, traces: &[&Trace], catalogue: &[&dyn Entry]) -> Vec<String> {
        let mut distinct: Vec<&Trace> = Vec::new();
        for trace in traces {
            let is_same = |other: &&Trace| (&other.steps, &other.evidence) == (&trace.steps, &trace.evidence);
            if self == Self::Full || !distinct.iter().any(is_same) {
                distinct.push(trace);
            }
        }
        let mut texts: Vec<String> = distinct.into_iter().map(|trace| self.story(trace, catalogue)).collect();
        if let (Self::Brief, Some(last)) = (self, texts.last_mut()) {
            *last += &format!("{}\n", paint(FAINT, "`--verbose` shows every change of state"));
        }
        texts
    }

    fn story(self, trace: &Trace, catalogue: &[&dyn Entry]) -> String {
        let mut text = match self {
            // The cause includes the contrast.
            Self::Brief => brief(&Trace { contrast: None, ..trace.clone() }),
            Self::Full => story(trace),
        };
        if let Some(cause) = Cause::of(trace, catalogue) {
            text += &wrapped(&paint(FAINT, "cause:"), 6, 7, &cause.sentence);
        }
        if let Some(command) = open_command(trace, catalogue) {
            text += &format!("{}  {command}\n", paint(FAINT, "open:"));
        }
        text
    }
}
