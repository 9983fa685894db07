//! Which faults does the cause of a violation name?
//!
//! A *fault* is a step that the checker injects, or that the protocol declares to be one. Say that a run has a crash at step
//! 2 and a loss at step 5. The run is replayed without each, and the clause depends on what the violation needs:
//!
//! | it needs | clause |
//! |---|---|
//! | the loss | `` `Ack` to client is lost at step 5 `` |
//! | neither | `the violation also occurs without the 2 faults of this run` |
//! | unknown | ``server crashes at step 2, `Ack` to client is lost at step 5 (the violation may not need that)`` |

use quorate_core::cluster::{Entry, find_entry};
use quorate_core::model::Budget;
use quorate_core::system::{Action, Explain, Meaning, StepKind};
use quorate_core::trace::{Labels, Need, Trace, Written, needs_of};

use super::late::LateMessage;
use super::quotes::quote;
use crate::run::ReplayTime;
use crate::text::numbers::counted;

/// The most faults that are named. The others are counted.
const NAMED_MAX: usize = 3;
/// Follows a clause about faults that could not be tested.
const UNTESTED: &str = " (the violation may not need that)";

/// A counterexample, with what can replay it.
#[derive(Clone, Copy)]
pub(super) struct FaultyRun<'a> {
    pub(super) trace: &'a Trace,
    pub(super) labels: &'a Labels,
    pub(super) catalogue: &'a [&'a dyn Entry],
    /// The system of the trace, if the caller has it. Otherwise the catalogue builds one.
    pub(super) system: Option<&'a dyn Explain>,
    pub(super) time: ReplayTime<'a>,
}

/// What a report says about some steps of a run.
pub(super) enum Blame {
    /// The run has no such step.
    Absent,
    /// The violation needs some of them, or may. The clause names those.
    Culprit(String),
    /// It needs none of them. The clause says so.
    Innocent(String),
}

impl Blame {
    pub(super) fn into_clause(self) -> Option<String> {
        match self {
            Self::Absent => None,
            Self::Culprit(clause) | Self::Innocent(clause) => Some(clause),
        }
    }
}

impl FaultyRun<'_> {
    /// Names the first faults that the violation needs, with their steps, and counts the others.
    pub(super) fn blame_faults(self) -> Blame {
        let Self { trace, labels, .. } = self;
        let faults = self.steps_where(|ix, action| labels.is_fault(ix, action) || self.is_own_fault(action));
        if faults.is_empty() {
            return Blame::Absent;
        }

        let (needed, doubt) = self.needed(&faults, &|action| self.is_own_fault(action));
        if needed.is_empty() {
            return Blame::Innocent(match faults[..] {
                [ix] => format!("the violation also occurs without the fault at step {}", ix + 1),
                _ => format!("the violation also occurs without the {} faults of this run", faults.len()),
            });
        }

        // A run has many forged messages, so they are only counted.
        let is_forged = |ix: &usize| labels.meaning(&trace.steps[*ix].action) == Some(Meaning::Forged);
        let named = Vec::from_iter(needed.iter().copied().filter(|ix| !is_forged(ix)));

        let mut phrases = Vec::from_iter(named.iter().take(NAMED_MAX).map(|ix| self.phrase(*ix)));
        if named.len() > NAMED_MAX {
            phrases.push(format!("and the run has {}", counted((named.len() - NAMED_MAX) as u64, "more fault")));
        }
        if named.len() < needed.len() {
            let forged_count = faults.iter().filter(|ix| is_forged(ix)).count();
            phrases.push(format!("faulty nodes forge {}", counted(forged_count as u64, "step")));
        }
        Blame::Culprit(phrases.join(", ") + doubt)
    }

    /// Names the first timeout, if early timeouts are unlimited. They then look like any other, so the run may need that
    /// fault although no step is marked as one. It is for a run whose violation needs no other fault.
    pub(super) fn blame_timeouts(self) -> Blame {
        let Self { trace, labels, .. } = self;
        let timeouts = self.steps_where(|_, action| is_timeout(action, labels));
        let is_unlimited = trace.instance.environment.timeouts.total == Budget::Unlimited;
        let Some(first_ix) = timeouts.first().filter(|_| is_unlimited) else { return Blame::Absent };

        let is_suspect = |action: &Action| is_timeout(action, labels) || self.is_own_fault(action);
        let suspects = self.steps_where(|ix, action| labels.is_fault(ix, action) || is_suspect(action));
        let (needed, doubt) = self.needed(&suspects, &is_suspect);
        if !needed.iter().any(|ix| timeouts.contains(ix)) {
            return Blame::Innocent("the violation also occurs without a timeout".to_owned());
        }
        Blame::Culprit(format!("timers may fire early, and the first one fires at step {}{doubt}", first_ix + 1))
    }

    pub(super) fn late_message(self) -> Option<LateMessage> {
        if !LateMessage::is_possible(self.trace, self.labels) {
            return None;
        }
        self.test(|system| LateMessage::of(system, self.trace, self.labels))?
    }

    /// The indices of the steps that pass a test.
    fn steps_where(self, test: impl Fn(usize, &Action) -> bool) -> Vec<usize> {
        let steps = &self.trace.steps;
        (0..steps.len()).filter(|ix| test(*ix, &steps[*ix].action)).collect()
    }

    fn entry(&self) -> Option<&dyn Entry> {
        find_entry(self.catalogue, &self.trace.instance.protocol)
    }

    /// Whether the protocol declares this action to be a fault.
    fn is_own_fault(self, action: &Action) -> bool {
        let action = &action.clone().written();
        self.labels.meaning(action).is_some_and(Meaning::is_fault)
            || self.entry().is_some_and(|entry| entry.internals().advice.is_fault(action))
    }

    /// Those of the `suspects` that the violation is not known to do without. Also returns the words that say so if one
    /// of them is untested.
    fn needed(self, suspects: &[usize], is_own_fault: &dyn Fn(&Action) -> bool) -> (Vec<usize>, &'static str) {
        let tested = self.test(|system| needs_of(system, self.trace, suspects, is_own_fault));
        let Some(needs) = tested else { return (suspects.to_vec(), UNTESTED) };

        let needed = suspects.iter().zip(&needs).filter(|(_, need)| **need != Need::Needless);
        (needed.map(|(ix, _)| *ix).collect(), if needs.contains(&Need::Unknown) { UNTESTED } else { "" })
    }

    /// Runs a test in the system of the trace. `None` if there is none, or if a signal or the limit on time ends the test.
    fn test<T>(self, test: impl FnOnce(&dyn Explain) -> T) -> Option<T> {
        let built = self.entry().filter(|_| self.system.is_none()).and_then(|it| it.build(&self.trace.instance).ok());
        let system = self.system.or(built.as_deref())?;
        self.time.attempt(|| test(system))
    }

    /// The fault of a step, with its number.
    fn phrase(self, step_ix: usize) -> String {
        let action = &self.trace.steps[step_ix].action;
        format!("{} at step {}", fault(self.labels.kind(step_ix, action), &self.labels.action(action)), step_ix + 1)
    }
}

/// Whether a timer fires, other than one that only stands for a spontaneous action of a node.
fn is_timeout(action: &Action, labels: &Labels) -> bool {
    matches!(action, Action::Timeout { .. }) && labels.meaning(action) != Some(Meaning::Action)
}

/// One fault in words, such as "server0 crashes". `kind` separates faults from ordinary steps with the same action.
fn fault(kind: StepKind, action: &Action) -> String {
    match action {
        Action::Crash { node } | Action::CrashWithin { node, .. } => format!("{node} crashes"),
        Action::LoseSave { node } | Action::LoseSaves { node, .. } => format!("{node} crashes and loses saved data"),
        Action::TearSave { node, .. } => format!("{node} crashes and loses part of what it saved"),
        Action::FailSave { node, .. } => format!("a save of {node} returns an error"),
        Action::Timeout { node, .. } if kind == StepKind::EarlyTimeout => {
            format!("{node} times out before its answer arrives")
        }
        Action::Pause { node } => format!("{node} pauses"),
        Action::Drift { node, .. } => format!("the clock of {node} drifts"),
        Action::Partition { .. } => "the network is partitioned".to_owned(),
        Action::Drop { to, message, .. } => format!("{} to {to} is lost", quote(message)),
        Action::Duplicate { to, message, .. } => format!("{} to {to} is duplicated", quote(message)),
        Action::Corrupt { to, message, .. } => format!("{} to {to} is corrupted", quote(message)),
        // The label says what the model has injected.
        _ if kind == StepKind::Choose => quote(&action.subject()),
        _ => quote(action),
    }
}
