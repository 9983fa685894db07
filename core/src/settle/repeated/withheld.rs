//! Does a verdict rest on steps that the first search has withheld?
//!
//! Some steps are real, but change no verdict of most properties, and cost reductions or many states. So the first system
//! lacks them, and notes for which properties they can matter. Only those are searched again:
//!
//! | steps | are in a system with |
//! |---|---|
//! | a crash before a save or a fact that follows another effect | [`Breadth::LateEffects`] |
//! | a crash that prevents sends or loses messages; a request that outlives its connection | [`Breadth::All`] |
//! | the arrival of an ignored message | [`NoOpDelivery::Consume`] |
//! | a crash within a first start, before such a save or fact | another initial state |
//!
//! Suppose that a voter sends its vote, and then saves it. The first search proves that there is one winner, and notes the
//! late save. So the question is repeated with crashes within steps, where the voter forgets its vote and votes again.
//!
//! The further steps are never owed, or only remove a message that need not arrive. So a finding of the first search stays real.

use std::time::Instant;

use quorate_cluster::model::{Breadth, Environment, NoOpDelivery};
use quorate_search::engine::{Limits, Settings, StopReason, StopWhen, Verdict};
use quorate_system::system::{Instantiated, PropertySet};

use super::{Repeated, Settler, leave_undecided};
use crate::settle::inquiry::with_verdict;
use crate::settle::question::Question;
use crate::settle::verdicts::Answer;

const LATE_EFFECTS: &str = "crashes between the effects of a step, or the rarer races of a store, were not searched";
const ALL_STEPS: &str = "messages that are lost in a crash, or that arrive late or out of order, were not searched";
const IGNORED: &str = "states in which an ignored message is gone were not searched";
const STARTS: &str = "crashes within the first start of a node were not searched";

/// Repeats the question with the withheld steps that can matter. Its limit on time counts from `started`.
pub(in crate::settle) fn judge(question: &Question<'_>, settle: Settler<'_>, started: Instant, answer: &mut Answer) {
    let Some(cluster) = question.system.instantiated() else { return };
    // A scenario proves nothing, and is about the steps that its check names.
    if question.scenario.is_some() || answer.decided.decisions().first().unsound.is_some() {
        return;
    }

    let answered_at = Instant::now();
    let repeater = Repeater { question, settle, started };
    repeater.add_steps(cluster.environment(), answer);
    repeater.interrupt_starts(cluster, answer);
    answer.decided.decisions_mut().first_mut().statistics.elapsed_us += answered_at.elapsed().as_micros() as u64;
}

/// Answers one question in further environments.
struct Repeater<'a> {
    question: &'a Question<'a>,
    settle: Settler<'a>,
    started: Instant,
}

impl Repeater<'_> {
    /// Searches each property again with the steps that it can notice. A repeated question is judged here too, so each
    /// property needs only one of them.
    fn add_steps(&self, environment: &Environment, answer: &mut Answer) {
        let withheld = answer.decided.withheld(self.question.system);
        let noticing_all = withheld.all.union(withheld.all_if_reading.filter(|_| self.question.has_other_processes()));
        let noticing_late = withheld.late_effects.without(noticing_all);
        let noticing_ignored = seeing_ignored(self.question).without(noticing_all).without(noticing_late);

        let with_breadth = |breadth| {
            let mut wider = environment.clone();
            wider.interpretation.breadth = breadth;
            wider
        };
        let repeats = [
            (noticing_late, with_breadth(Breadth::LateEffects), LATE_EFFECTS),
            (noticing_ignored, Environment { no_op: NoOpDelivery::Consume, ..environment.clone() }, IGNORED),
            (noticing_all, with_breadth(Breadth::All), ALL_STEPS),
        ];

        for (affected, wider, reason) in repeats {
            let doubted = self.doubted(affected, answer);
            if doubted.is_empty() {
                continue;
            }

            match self.repeat(wider, doubted, answer) {
                Some(repeated) => {
                    answer.further_oversights = Some(repeated.oversights());
                    repeated.worsen(answer, doubted, reason);
                }
                None => leave_undecided(self.question.system, answer, doubted, reason),
            }
        }
    }

    /// Searches from each initial state in which some nodes have crashed within their start.
    fn interrupt_starts(&self, cluster: &dyn Instantiated, answer: &mut Answer) {
        // A question that is itself repeated, or that begins with given steps, is about one initial state.
        let interpretation = cluster.environment().interpretation;
        let is_repeated = interpretation.breadth != Breadth::First || interpretation.interrupted_starts != 0;
        if is_repeated || self.question.start.is_some() {
            return;
        }

        let Some(count) = cluster.interrupted_start_count() else {
            let doubted = self.doubted(PropertySet::ALL, answer);
            return leave_undecided(self.question.system, answer, doubted, STARTS);
        };

        for number in 1..=count {
            let doubted = self.doubted(PropertySet::ALL, answer);
            let mut environment = cluster.environment().clone();
            environment.interpretation.interrupted_starts = number;

            // There is no such system if an assumption rules out that state.
            let is_ruled_out = || !environment.assume.is_empty() && cluster.in_environment(&environment).is_none();
            if doubted.is_empty() || is_ruled_out() {
                continue;
            }
            match self.repeat(environment, doubted, answer) {
                Some(repeated) => repeated.worsen(answer, doubted, STARTS),
                None => leave_undecided(self.question.system, answer, doubted, STARTS),
            }
        }
    }

    /// Those of the `affected` properties whose verdicts further runs may change. None of them is known to have a shortest run.
    fn doubted(&self, affected: PropertySet, answer: &mut Answer) -> PropertySet {
        let decisions = answer.decided.decisions_mut();
        decisions.note_beyond_first(affected);

        let may_change = with_verdict(self.question.system, decisions, may_become_worse);
        may_change.intersection(affected).intersection(self.question.settings.wanted)
    }

    /// Answers the question for the `doubted` properties, in the time that is left.
    fn repeat(&self, environment: Environment, doubted: PropertySet, answer: &Answer) -> Option<Repeated> {
        let own = self.question.settings;
        let time = own.limits.time.map(|time| time.saturating_sub(self.started.elapsed()));
        let settings = Settings {
            limits: Limits { time, ..own.limits },
            stop_when: stop_when(self.question, answer, doubted),
            wanted: doubted,
            ..own.clone()
        };
        Repeated::in_environment(environment, self.question, &settings, self.settle)
    }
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

/// When the repeated search may stop. A violation that is known already must not end it, and it looks for no other findings.
fn stop_when(question: &Question<'_>, answer: &Answer, doubted: PropertySet) -> StopWhen {
    let violated = with_verdict(question.system, answer.decided.decisions(), |verdict| verdict == Verdict::Violated);
    match question.settings.stop_when {
        StopWhen::Violated if violated.is_empty() => StopWhen::Violated,
        StopWhen::Violated | StopWhen::AllFound(_) | StopWhen::Never => StopWhen::AllFound(doubted),
    }
}
