//! How is a whole question answered again in another environment, and how does that change its first answer?
//!
//! A *further search* is one full search. A *repeated* question gets every search of the first, with the reductions, and
//! is settled too. Suppose that the first answer proves `agreement` and `validity`, and the repeated one violates
//! `agreement`. The worse verdict counts, and keeps its environment for the replay. `validity` keeps its first proof, and
//! rests on the caveats of both.

pub(super) mod subjects;
pub(super) mod withheld;

use std::sync::Arc;

use quorate_cluster::cluster::Instance;
use quorate_cluster::model::Environment;
use quorate_search::engine::{Attempt, Decisions, Method, Settings, StopReason, Verdict};
use quorate_system::system::caveats::{Caveat, Covering, Subject, merge};
use quorate_system::system::{Explain, PropertySet};

use super::inquiry::with_verdict;
use super::question::Question;
use super::verdicts::Answer;

/// Answers a question. Returns `None` if its search fails.
pub(super) type Settler<'s> = &'s dyn Fn(&Question<'_>) -> Option<Answer>;

/// The answer to a question in another environment.
pub(super) struct Repeated {
    environment: Environment,
    system: Arc<dyn Explain>,
    answer: Answer,
}

impl Repeated {
    /// Returns `None` if the system cannot be built in that environment, or its search fails.
    pub(super) fn in_environment(
        environment: Environment,
        question: &Question<'_>,
        settings: &Settings,
        settle: Settler<'_>,
    ) -> Option<Self> {
        let system: Arc<dyn Explain> = question.system.instantiated()?.in_environment(&environment)?.into();
        let instance = question.instance().map(|own| Instance { environment: environment.clone(), ..own.clone() });

        let answer = settle(&question.about(&*system, instance.as_ref(), settings))?;
        Some(Self { environment, system, answer })
    }

    /// What its runs do not do either, if they include all runs of the first answer.
    pub(super) fn oversights(&self) -> Vec<Caveat> {
        if let Some(further) = &self.answer.further_oversights {
            return further.clone();
        }

        let has_seen_all = self.answer.decided.decisions().has_seen_all();
        let of_steps = self.system.report_internals().survey.oversights(has_seen_all);
        self.system.internals().log.unused().into_iter().chain(of_steps).map(Caveat::from).collect()
    }

    /// Gives the first `answer` the verdicts of those `doubted` properties that are worse here, and what the others rest on.
    /// `unsearched` is the reason for a property that has no verdict here, and no reason of its own.
    pub(super) fn worsen(self, answer: &mut Answer, doubted: PropertySet, unsearched: &str) {
        let Self { environment, system, answer: other } = &self;
        let theirs = other.decided.decisions();
        let their = |wanted: Verdict| with_verdict(&**system, theirs, |it| it == wanted).intersection(doubted);
        let proved = |decisions: &Decisions| {
            with_verdict(&**system, decisions, |it| matches!(it, Verdict::Holds | Verdict::Unreachable))
        };

        let own = answer.decided.decisions_mut();
        let found = doubted.filter(|ix| theirs.findings()[ix].is_some());
        let changed = proved(own).intersection(doubted).without(proved(theirs)).union(found);
        own.adopt(theirs, changed, system);
        own.note_tested_further(their(Verdict::Holds).filter(|ix| !self.is_vacuous(ix)));

        // What a cut leaves open is recorded beside the searches, so it does not come with them.
        own.cuts_mut().cover(theirs.cuts(), doubted);
        if !changed.without(found).is_empty() {
            let new = theirs.attempts().iter().filter(|attempt| !own.attempts().contains(attempt));
            own.add_attempts(new.cloned().collect());
        }
        let open = their(Verdict::Undecided(StopReason::Refused)).filter(|ix| !own.cuts().leaves_open(ix));
        leave_undecided(&**system, answer, open.intersection(changed), unsearched);

        for property_ix in changed.iter() {
            let found_in = other.environments.environment_of(property_ix).unwrap_or(environment);
            answer.environments.push(PropertySet::EMPTY.with(property_ix), found_in.clone());
        }

        let mut caveats = self.answer.caveats;
        caveats.retain(|caveat| !matches!(caveat.subject, Subject::Vacuous { .. }));
        merge(&mut answer.caveats, caveats, Covering::SameRuns);
    }

    /// Whether a property that holds has had nothing to judge. A reduction says that in a caveat, since it has a system of
    /// its own.
    fn is_vacuous(&self, property_ix: usize) -> bool {
        let decisions = self.answer.decided.decisions();
        if decisions.deciding(property_ix).method == Method::Full || decisions.has_seen_all() {
            return self.system.internals().conditions.vacuity(property_ix).is_some();
        }

        let name = &self.system.properties()[property_ix].name;
        let mut subjects = self.answer.caveats.iter().map(|caveat| &caveat.subject);
        subjects.any(|subject| matches!(subject, Subject::Vacuous { property, .. } if property == name))
    }
}

/// Records that some runs of the `open` properties were not searched, for this reason.
pub(super) fn leave_undecided(system: &dyn Explain, answer: &mut Answer, open: PropertySet, reason: &str) {
    if open.is_empty() {
        return;
    }

    let decisions = answer.decided.decisions_mut();
    open.iter().for_each(|ix| decisions.withdraw(ix));
    let properties = open.iter().map(|ix| system.properties()[ix].name.clone()).collect();
    decisions.add_attempts(vec![Attempt::Unsearched { reason: reason.to_owned(), properties }]);
}
