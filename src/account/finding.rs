//! What does a report show of one counterexample or witness?
//!
//! A trace stores the steps of a run. A [`Finding`] replays it to get its *labels*, the model's own words for those steps.
//! It adds the cause, and the *code*: a short text from which the explorer rebuilds the run. A finding is explained as:
//!
//! ```text
//! both workers hold the lock                the evidence of the property
//! Cause: worker0 crashes at step 3.
//! Open: quorate explore q1:…
//! ```

use quorate_core::cluster::Entry;
use quorate_core::system::Breakdown;
use quorate_core::trace::{Code, Labels, Outcome, Step, Trace, event_of};
use serde::Serialize;

use super::cause::Cause;
use crate::program;
use crate::program::printing::Prints;
use crate::run::ReplayTime;

/// What a report says if the replay of a run was cut.
pub(crate) const NOT_REPLAYED: &str =
    "a signal or a limit has ended the replay of this run, so its labels, its cause and its command may be missing";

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
    /// `None` for a witness, and for a mistake that the model has declared.
    pub(crate) cause: Option<Cause>,
    /// The code of the run; `None` if its protocol is not in the catalogue.
    pub(crate) code: Option<String>,
    pub(crate) prints: Prints,
    /// Whether a replay was cut. It may then have only what the trace stores.
    pub(crate) is_cut: bool,
    /// The option that loads the model, ready to append to a command.
    load_option: String,
}

/// A step in the model's words.
#[derive(Serialize)]
pub(crate) struct StepAccount<'a> {
    /// The word for the event, as on a terminal but in lower case.
    pub(crate) kind: String,
    #[serde(rename = "fault")]
    pub(crate) is_fault: bool,
    /// The node that takes the step, or the sender and the receiver of its message.
    lanes: Vec<String>,
    pub(crate) text: String,
    /// The most important effect of the step.
    note: &'a str,
    /// What its handler prints.
    #[serde(skip_serializing_if = "Option::is_none")]
    printed: Option<&'a str>,
}

impl<'a> Finding<'a> {
    /// Replays a trace with its protocol from the catalogue, and derives its cause and its code.
    pub(crate) fn of(trace: &'a Trace, catalogue: &[&dyn Entry]) -> Self {
        Self::within(trace, catalogue, ReplayTime::default())
    }

    /// Like [`of`](Self::of), for a check with this time for replays.
    pub(crate) fn within(trace: &'a Trace, catalogue: &[&dyn Entry], time: ReplayTime<'_>) -> Self {
        // The quickest comes first, because a cut replay prevents the later ones.
        let code = code_of(trace, catalogue, time);
        let labels = time.replay(|| Labels::of(trace, catalogue));
        let prints = time.replay(|| Prints::of(trace, catalogue));

        Self {
            trace,
            cause: labels.as_ref().and_then(|labels| Cause::within(trace, labels, catalogue, time)),
            labels: labels.unwrap_or_else(|| Labels::of(trace, &[])),
            code,
            is_cut: prints.is_none(),
            prints: prints.unwrap_or_default(),
            load_option: program::load_option(catalogue, &trace.instance.protocol),
        }
    }

    /// How the run ends. A panic or a refusal comes before the verdict of the trace, which cannot tell them apart.
    pub(crate) fn kind(&self) -> FindingKind {
        match (self.labels.breakdown(), self.trace.verdict) {
            (Some(Breakdown::Panic(_)), _) => FindingKind::Panic,
            (Some(Breakdown::Refusal(_)), _) => FindingKind::Refusal,
            (None, Outcome::Violated) => FindingKind::Violation,
            (None, Outcome::Reachable) => FindingKind::Witness,
        }
    }

    /// The steps of the run, in the model's words.
    pub(crate) fn steps(&self) -> Vec<StepAccount<'_>> {
        self.trace.steps.iter().enumerate().map(|(ix, step)| StepAccount::of(ix, step, self)).collect()
    }

    /// The command that opens the run in the explorer, if it has a code. `name` turns the code into the argument.
    pub(crate) fn open_command(&self, name: impl FnOnce(&str) -> String) -> Option<String> {
        let code = self.code.as_ref()?;
        Some(explore_command(&name(code), &self.load_option))
    }

    /// The evidence, the cause, and the command that opens the run: a line for each that is known.
    pub(crate) fn explanation(&self) -> Vec<String> {
        let mut lines = Vec::new();
        // A refusal is the reason of its check already.
        if self.labels.refusal().is_none() {
            lines.push(self.labels.evidence(self.trace).to_owned());
        }
        if let Some(cause) = &self.cause {
            lines.push(format!("Cause: {}", cause.sentence));
        }
        if self.is_cut {
            lines.push(format!("Note: {NOT_REPLAYED}"));
        }
        if let Some(command) = self.open_command(str::to_owned) {
            lines.push(format!("Open: {command}"));
        }
        lines
    }
}

impl<'a> StepAccount<'a> {
    /// Describes the step at `step_ix`, counted from 0, of a finding's run.
    fn of(step_ix: usize, step: &Step, Finding { labels, prints, .. }: &'a Finding<'_>) -> Self {
        let action = labels.action(&step.action);
        Self {
            kind: event_of(step_ix, &step.action, labels).to_lowercase(),
            is_fault: labels.is_fault(step_ix, &step.action),
            lanes: action.nodes().into_iter().map(str::to_owned).collect(),
            text: action.subject(),
            note: labels.note(step_ix),
            printed: prints.of_step(step_ix),
        }
    }
}

/// The command that opens a trace whose steps are not shown. `None` if the trace has no code, or its replay was cut.
/// `name` turns the code into the argument.
pub(crate) fn open_command(
    trace: &Trace,
    catalogue: &[&dyn Entry],
    time: ReplayTime<'_>,
    name: impl FnOnce(&str) -> String,
) -> Option<String> {
    let code = code_of(trace, catalogue, time)?;
    let load_option = program::load_option(catalogue, &trace.instance.protocol);
    Some(explore_command(&name(&code), &load_option))
}

fn code_of(trace: &Trace, catalogue: &[&dyn Entry], time: ReplayTime<'_>) -> Option<String> {
    time.replay(|| Code::of_trace(trace, catalogue))?.ok()
}

pub(crate) fn explore_command(run: &str, load_option: &str) -> String {
    format!("{} explore {run}{load_option}", program::name())
}
