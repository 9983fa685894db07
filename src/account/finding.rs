//! A counterexample, with what its model declares about it.

use serde::Serialize;

use super::cause::Cause;
use crate::cluster::Entry;
use crate::program;
use crate::system::Breakdown;
use crate::trace::{Code, Labels, Outcome, Step, Trace, event_of};

/// How a run ends.
#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum FindingKind {
    Violation,
    Witness,
    /// The model's code fails.
    Panic,
    /// The model cannot be checked.
    Refusal,
}

/// A replayed run to a finding.
pub(crate) struct Finding<'a> {
    pub(crate) trace: &'a Trace,
    pub(crate) labels: Labels,
    pub(crate) cause: Option<Cause>,
    /// What opens it; `None` if its protocol is not in the catalogue.
    pub(crate) code: Option<String>,
    /// The option that loads its model.
    load: String,
}

/// A step in the model's words.
#[derive(Serialize)]
pub(crate) struct StepAccount<'a> {
    /// As on a terminal, in lower case.
    pub(crate) kind: String,
    #[serde(rename = "fault")]
    pub(crate) is_fault: bool,
    /// The lane that takes it, or the sender and the receiver of its message.
    lanes: Vec<String>,
    pub(crate) text: String,
    /// Its most important effect.
    note: &'a str,
}

impl<'a> Finding<'a> {
    pub(crate) fn of(trace: &'a Trace, catalogue: &[&dyn Entry]) -> Self {
        let labels = Labels::of(trace, catalogue);
        let cause = Cause::of(trace, &labels, catalogue);
        let load = program::load_option(catalogue, &trace.instance.protocol);
        Self { trace, labels, cause, code: Code::of_trace(trace, catalogue).ok(), load }
    }

    pub(crate) fn kind(&self) -> FindingKind {
        match (self.labels.breakdown(), self.trace.verdict) {
            (Some(Breakdown::Panic(_)), _) => FindingKind::Panic,
            (Some(Breakdown::Refusal(_)), _) => FindingKind::Refusal,
            (None, Outcome::Violated) => FindingKind::Violation,
            (None, Outcome::Reachable) => FindingKind::Witness,
        }
    }

    pub(crate) fn steps(&self) -> Vec<StepAccount<'_>> {
        let labels = &self.labels;
        let account = |(ix, step): (usize, &Step)| {
            let action = labels.action(&step.action);
            StepAccount {
                kind: event_of(ix, &step.action, labels).to_lowercase(),
                is_fault: labels.is_fault(ix, &step.action),
                lanes: action.nodes().into_iter().map(str::to_owned).collect(),
                text: action.subject(),
                note: labels.note(ix),
            }
        };
        self.trace.steps.iter().enumerate().map(account).collect()
    }

    /// The command that opens it. `name` turns its code into the argument.
    pub(crate) fn open_command(&self, name: impl FnOnce(&str) -> String) -> Option<String> {
        Some(explore(&name(self.code.as_ref()?), &self.load))
    }

    /// Its evidence, its cause, and the command that opens it: a line each.
    pub(crate) fn explanation(&self) -> Vec<String> {
        // A refusal is the reason of its check already.
        let evidence = self.labels.refusal().is_none().then(|| self.labels.evidence(self.trace).to_owned());
        let cause = self.cause.as_ref().map(|cause| format!("Cause: {}", cause.sentence));
        let open = self.open_command(str::to_owned).map(|command| format!("Open: {command}"));
        [evidence, cause, open].into_iter().flatten().collect()
    }
}

/// The command that opens a trace for which a report has no room.
pub(crate) fn open_command(trace: &Trace, catalogue: &[&dyn Entry]) -> Option<String> {
    Some(explore(&Code::of_trace(trace, catalogue).ok()?, &program::load_option(catalogue, &trace.instance.protocol)))
}

fn explore(run: &str, load: &str) -> String {
    format!("{} explore {run}{load}", program::name())
}
