//! Does a proof stand that rests on a declaration which was only tested, and which the user has not
//! [accepted](crate::auto::Accepted)?
//!
//! A design declares its three workers interchangeable, and the search under that symmetry finds nothing in 700 states. But
//! the model confuses worker 0 with "no worker", in states that the test of the symmetry has not reached. So the *plain*
//! system, which has no symmetry, is searched too. That finds the violation among 3,400 states.
//!
//! If the plain system is too large, the properties are undecided, and an [`Attempt`] names what to accept. The same is
//! true of the proofs that reductions have made for an `ActorModel`. Its plain search has run beside them.

use quorate_search::engine::{Attempt, Decisions, Ended, Limits, Method, Settings, StopReason, StopWhen, Verdict};
use quorate_system::system::caveats::{Caveat, Kind};
use quorate_system::system::{Explain, PropertySet};

use super::further::Searcher;
use super::inquiry::with_verdict;
use crate::auto::{Decided, PLAIN_WORK};

/// Replaces or withdraws each proof that rests on a declaration which is not accepted.
pub(super) fn judge(searcher: &Searcher<'_>, decided: &mut Decided) {
    let system = searcher.question.system;
    let allow = searcher.question.accepted().missing_for(&decided.caveats(system));
    if allow.is_empty() {
        return;
    }

    // A wrong symmetry hides runs of any length.
    if allow.contains(&Kind::DeclaredSymmetry) {
        decided.decisions_mut().note_beyond_first(PropertySet::ALL);
    }

    let decisions = decided.decisions();
    let proved = with_verdict(system, decisions, |verdict| matches!(verdict, Verdict::Holds | Verdict::Unreachable));
    let unproved = if allow.contains(&Kind::DeclaredSymmetry) {
        search_without_symmetry(searcher, decided, proved)
    } else {
        proved.filter(|ix| decisions.deciding(ix).method != Method::Full)
    };
    if unproved.is_empty() {
        return;
    }

    let decisions = decided.decisions_mut();
    unproved.iter().for_each(|ix| decisions.withdraw(ix));
    let properties = unproved.iter().map(|ix| system.properties()[ix].name.clone()).collect();
    decisions.add_attempts(vec![Attempt::Unaccepted { allow, properties }]);
}

/// Takes the verdicts of the `proved` properties from a search of the plain system. Returns those for which that is too
/// large.
fn search_without_symmetry(searcher: &Searcher<'_>, decided: &mut Decided, proved: PropertySet) -> PropertySet {
    let question = searcher.question;
    if proved.is_empty() {
        return proved;
    }
    let Some(plain) = question.new_plain_system() else { return proved };

    let own = question.settings;
    let states_max = affordable_states(question.system, decided.decisions());
    let settings = Settings {
        limits: Limits { states: Some(own.limits.states.map_or(states_max, |own| own.min(states_max))), ..own.limits },
        stop_when: if own.stop_when == StopWhen::Violated { own.stop_when } else { StopWhen::Never },
        ..own.clone()
    };
    let Some(mut decisions) = searcher.search_in(&*plain, &settings, None) else { return proved };

    let refuted = proved.filter(|ix| decisions.findings()[ix].is_some());
    let is_too_large =
        |verdict| matches!(verdict, Verdict::Undecided(StopReason::States | StopReason::Time | StopReason::Memory));
    let unproved = with_verdict(&*plain, &decisions, is_too_large).intersection(proved);

    let first_us = decided.decisions().statistics().elapsed_us;
    let total_us = first_us + decisions.statistics().elapsed_us;
    if matches!(decisions.first().ended, Ended::Complete | Ended::Stopped) {
        decisions.first_mut().system = Some(plain);
        *decided = Decided::from(decisions);
    } else {
        decided.decisions_mut().adopt(&decisions, proved, &plain);
    }
    decided.decisions_mut().first_mut().statistics.elapsed_us = total_us;

    if unproved.is_empty() {
        decided.refute(Kind::DeclaredSymmetry);
    }
    if let Some(ix) = refuted.iter().next() {
        let name = &question.system.properties()[ix].name;
        let sentence = format!("the symmetry is wrong: only a search without it finds the run for {name}");
        decided.add_caveat(Caveat::new(Kind::Suspicious, sentence));
    }
    unproved
}

/// How many states the plain search can visit with its work, if they have as many steps as those of the `first` search.
fn affordable_states(system: &dyn Explain, first: &Decisions) -> u64 {
    let statistics = first.statistics();
    let steps_per_state = statistics.generated.div_ceil(statistics.distinct.max(1)).max(1);
    PLAIN_WORK / (steps_per_state * system.internals().work.step_work())
}
