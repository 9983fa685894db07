//! Does a verdict rest on steps that the first search has withheld?
//!
//! Two kinds of step are real, but change no verdict of most models, and cost reductions or many states. So the first
//! system lacks them, and notes whether they can matter:
//!
//! | step | can matter if |
//! |---|---|
//! | a crash before a [late save](quorate_cluster::model::WithinSteps::LateSaves) | a handler of a node that may crash has such a save |
//! | the arrival of an ignored message | a node ignores one, and a condition or an assumption reads the messages in flight |
//!
//! Suppose that a voter sends its vote, and then saves it. The first search proves that there is one winner, and notes the
//! late save. So the question is repeated with crashes within steps, where the voter forgets its vote and votes again.
//!
//! The further steps are never owed, or only remove a message that need not arrive. So a finding of the first search stays real.
//!
//! All nodes have started in the initial state, so no system has a crash within a first start. If that has a late save, nothing is
//! proved.

use std::time::Instant;

use quorate_cluster::model::{Environment, NoOpDelivery};
use quorate_search::engine::{Limits, Settings, StopReason, StopWhen, Verdict};
use quorate_system::system::{Explain, PropertySet};

use super::{Repeated, Settler, leave_undecided};
use crate::settle::inquiry::with_verdict;
use crate::settle::question::Question;
use crate::settle::verdicts::Answer;

const LATE_SAVE: &str = "crashes before a save that follows a send or a save were not searched";
const IGNORED: &str = "states in which an ignored message is gone were not searched";

/// Repeats the question with the withheld steps that can matter. Its limit on time counts from `started`.
pub(in crate::settle) fn judge(question: &Question<'_>, settle: Settler<'_>, started: Instant, answer: &mut Answer) {
    let Some(cluster) = question.system.instantiated() else { return };
    // A scenario proves nothing, and is about the steps that its check names.
    if question.scenario.is_some() || answer.decided.decisions().first().unsound.is_some() {
        return;
    }

    repeat(question, cluster.environment().clone(), settle, started, answer);
    withdraw_after_late_start(question.system, answer);
}

fn repeat(
    question: &Question<'_>,
    mut environment: Environment,
    settle: Settler<'_>,
    started: Instant,
    answer: &mut Answer,
) {
    let seeing_ignored = seeing_ignored(question);
    let has_late_save = answer.decided.has_uninterrupted_save(question.system);
    let (affected, reason) = if has_late_save { (PropertySet::ALL, LATE_SAVE) } else { (seeing_ignored, IGNORED) };
    answer.decided.decisions_mut().note_beyond_first(affected);

    let doubted = with_verdict(question.system, answer.decided.decisions(), may_become_worse).intersection(affected);
    if doubted.is_empty() {
        return;
    }

    environment.interpretation.interrupts_late_saves |= has_late_save;
    if !seeing_ignored.intersection(doubted).is_empty() {
        environment.no_op = NoOpDelivery::Consume;
    }

    let answered_at = Instant::now();
    let time = question.settings.limits.time.map(|time| time.saturating_sub(started.elapsed()));
    let limits = Limits { time, ..question.settings.limits };
    let settings = Settings { limits, stop_when: stop_when(question, answer, doubted), ..question.settings.clone() };

    match Repeated::in_environment(environment, question, &settings, settle) {
        Some(repeated) => {
            answer.further_oversights = Some(repeated.oversights());
            repeated.worsen(answer, doubted, reason);
        }
        None => leave_undecided(question.system, answer, doubted, reason),
    }
    answer.decided.decisions_mut().first_mut().statistics.elapsed_us += answered_at.elapsed().as_micros() as u64;
}

/// Withdraws all proofs if the first start of a node has a late save.
fn withdraw_after_late_start(system: &dyn Explain, answer: &mut Answer) {
    let Some(node) = system.internals().log.shortcuts().late_start else { return };

    let is_proved = |verdict| matches!(verdict, Verdict::Holds | Verdict::Unreachable);
    let proved = with_verdict(system, answer.decided.decisions(), is_proved);
    let reason = format!(
        "the start of {node} saves after a send or a save, and no crash can come within it: save once before it sends, or move \
         that code to a timer"
    );
    answer.decided.decisions_mut().note_beyond_first(PropertySet::ALL);
    leave_undecided(system, answer, proved, &reason);
}

/// Whether further runs may give a finding. The repeated question gets the states and the depth again.
fn may_become_worse(verdict: Verdict) -> bool {
    use StopReason::{Depth, Refused, States};
    matches!(verdict, Verdict::Holds | Verdict::Unreachable | Verdict::Undecided(States | Depth | Refused))
}

/// The properties that could tell that an ignored message is gone, unless the user wants it to stay.
fn seeing_ignored(question: &Question<'_>) -> PropertySet {
    let shortcuts = question.system.internals().log.shortcuts();
    if question.keeps_ignored {
        PropertySet::EMPTY
    } else if question.has_other_processes() {
        shortcuts.may_see_ignored
    } else {
        shortcuts.seeing_ignored
    }
}

/// When the repeated search may stop. A violation that is known already must not end it.
fn stop_when(question: &Question<'_>, answer: &Answer, doubted: PropertySet) -> StopWhen {
    let violated = with_verdict(question.system, answer.decided.decisions(), |verdict| verdict == Verdict::Violated);
    if violated.is_empty() { question.settings.stop_when } else { StopWhen::AllFound(doubted) }
}
