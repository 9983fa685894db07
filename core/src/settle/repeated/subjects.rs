//! Does a property that is stated for each node of a role hold for all of them?
//!
//! "A client that waits is served" is a claim about each client. One condition on states cannot say that, because a run
//! may serve the clients in turn, and never all at once. So a system has the condition for one node, its *subject*, and
//! the environment says which.
//!
//! Suppose that there are three clients. The question is first answered for `client0`. Unless that violates the property,
//! the whole question is answered again for `client1`, and then for `client2`. The worst verdict counts, and its
//! environment keeps the subject for the replay. The property is tested if it is tested for some subject.
//!
//! The search for `client0` may never end, while `client2` fails after two steps. So a part of the time is reserved for the
//! later subjects.

use std::time::{Duration, Instant};

use quorate_search::engine::{Limits, Settings, StopReason, StopWhen, Verdict};
use quorate_system::system::caveats::{Caveat, Kind};
use quorate_system::system::{Instantiated, PropertySet};

use super::{Repeated, Settler, leave_undecided};
use crate::settle::inquiry::with_verdict;
use crate::settle::question::Question;
use crate::settle::verdicts::Answer;

const UNSEARCHED: &str = "a property for each node of a role could not be searched for all of them";

/// All subjects but the first together are sure to get the limit on time divided by this.
const RESERVE_DIVISOR: u32 = 10;

/// The settings of the search for the first subject.
pub(in crate::settle) fn settings_of_first(question: &Question<'_>) -> Settings {
    let time = time_for(question, further_count(question), Duration::ZERO);
    Settings { limits: Limits { time, ..question.settings.limits }, ..question.settings.clone() }
}

/// The most subjects that a property has besides its first.
fn further_count(question: &Question<'_>) -> usize {
    let counts = question.system.instantiated().map(Instantiated::subject_counts).unwrap_or_default();
    counts.iter().max().map_or(0, |count| count.saturating_sub(1))
}

/// The time for a subject that so many others follow.
fn time_for(question: &Question<'_>, later_count: usize, elapsed: Duration) -> Option<Duration> {
    let all = question.settings.limits.time?;
    let of_each = all / RESERVE_DIVISOR / further_count(question).max(1) as u32;
    Some(all.saturating_sub(elapsed).saturating_sub(of_each * later_count as u32))
}

/// Extends the `answer` for one subject to all. The question's limit on time counts from `started`.
pub(in crate::settle) fn judge(question: &Question<'_>, settle: Settler<'_>, started: Instant, answer: &mut Answer) {
    let Some(cluster) = question.system.instantiated() else { return };
    let counts = cluster.subject_counts();
    answer.decided.decisions_mut().note_beyond_first(PropertySet::of(counts.len(), |ix| counts[ix] > 1));
    if answer.misfit.is_some() || answer.decided.decisions().first().unsound.is_some() {
        return;
    }

    // A question about the instance of a stored trace may begin with any subject.
    let first = cluster.environment().interpretation.subject;
    let last = further_count(question);
    let answered_at = Instant::now();

    let mut skipped = PropertySet::EMPTY;
    for subject in 0..=last {
        let is_new =
            |ix| counts.get(ix).is_some_and(|&count: &usize| subject < count && subject != first.min(count - 1));
        skipped = skipped.union(with_verdict(question.system, answer.decided.decisions(), ends_all).filter(is_new));
        let doubted = with_verdict(question.system, answer.decided.decisions(), may_become_worse).filter(is_new);
        if doubted.is_empty() {
            continue;
        }

        let time = time_for(question, last - subject, started.elapsed());
        let limits = Limits { time, ..question.settings.limits };
        let settings =
            Settings { limits, stop_when: stop_when(question, answer, doubted), ..question.settings.clone() };

        let mut environment = cluster.environment().clone();
        environment.interpretation.subject = subject;

        match Repeated::in_environment(environment, question, &settings, settle) {
            Some(repeated) => repeated.worsen(answer, doubted, UNSEARCHED),
            None => {
                leave_undecided(question.system, answer, doubted, UNSEARCHED);
                break;
            }
        }
    }

    for property_ix in skipped.iter() {
        let name = &question.system.properties()[property_ix].name;
        let sentence = format!("{name} is stated for each node of a role, and some of those were not searched at all");
        answer.caveats.push(Caveat::new(Kind::Remedy, sentence));
    }

    let statistics = &mut answer.decided.decisions_mut().first_mut().statistics;
    statistics.elapsed_us += answered_at.elapsed().as_micros() as u64;
}

/// Whether a further subject may change a verdict. Its search gets the states and the depth again, and its part of the time.
fn may_become_worse(verdict: Verdict) -> bool {
    use StopReason::{Depth, Refused, States, Time};
    matches!(verdict, Verdict::Holds | Verdict::Undecided(States | Depth | Time | Refused))
}

/// Whether a search has ended in a way that would end the next one at once.
fn ends_all(verdict: Verdict) -> bool {
    matches!(verdict, Verdict::Undecided(StopReason::Memory | StopReason::Interrupted))
}

/// When the search for a further subject may stop. A known violation of another property must not end it, unless that
/// has ended the first search too: what was left undecided there may have no end.
fn stop_when(question: &Question<'_>, answer: &Answer, doubted: PropertySet) -> StopWhen {
    let is_stopped = |verdict| verdict == Verdict::Undecided(StopReason::Stopped);
    if with_verdict(question.system, answer.decided.decisions(), is_stopped).is_empty() {
        StopWhen::AllFound(doubted)
    } else {
        question.settings.stop_when
    }
}
