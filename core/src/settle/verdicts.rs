//! What does [`answer`](super::answer) return?
//!
//! Suppose that the first search proves properties 0 and 1, and that a further search with a shorter tick violates 1.
//! The [`Answer`] then has [`Verdicts`] in which 0 holds and 1 is violated, and the caveat that names that tick. Its
//! [`Environments`] have the shorter tick for property 1, because the counterexample replays only there, and nothing
//! for 0.
//!
//! A *finding* is a counterexample or a witness. An *oversight* is a caveat that something happens in no run.

use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use quorate_cluster::model::Environment;
use quorate_logs::logs::Misfit;
use quorate_search::engine::{Attempt, Decisions, Ended, Method, SearchRun, Statistics, StopReason};
use quorate_system::system::{Caveat, Explain, PropertySet};

use crate::auto::Decided;

/// Decisions that account for the discarded runs. Reports and pages accept no others, and cannot change a verdict.
#[derive(Clone, Debug)]
pub struct Verdicts(Decisions);

impl Deref for Verdicts {
    type Target = Decisions;

    fn deref(&self) -> &Decisions {
        &self.0
    }
}

impl Verdicts {
    /// The verdicts of a search that has decided nothing: each property is undecided for `reason`.
    pub fn undecided(property_count: usize, statistics: Statistics, reason: StopReason) -> Self {
        let search = SearchRun::new(Method::Full, Ended::Cut(reason), PropertySet::ALL, statistics);
        Self(Decisions::new(search, vec![None; property_count]))
    }

    /// Verdicts that were settled earlier, and then stored or converted. Clippy asks each caller for its reason.
    pub fn restored(decisions: Decisions) -> Self {
        Self(decisions)
    }

    /// Adds work outside of the searches to the time of the check.
    pub fn add_time(&mut self, time: Duration) {
        self.0.first_mut().statistics.elapsed_us += time.as_micros() as u64;
    }

    /// Records that the check has taken at least this much memory.
    pub fn raise_peak(&mut self, bytes: u64) {
        let peak = &mut self.0.first_mut().statistics.peak_bytes;
        *peak = bytes.max(*peak);
    }

    /// Adds to the reasons why properties are undecided.
    pub fn add_attempt(&mut self, attempt: Attempt) {
        self.0.add_attempts(vec![attempt]);
    }

    /// Notes that the run of a property is shown with fewer faults and more steps than the shortest one.
    pub fn note_lengthened(&mut self, property_ix: usize) {
        self.0.note_lengthened(property_ix);
    }

    /// Gives the finding of a property the length of the run that is shown for it.
    pub fn set_length(&mut self, property_ix: usize, step_count: usize) {
        if let Some(finding) = &mut self.0.findings_mut()[property_ix] {
            finding.depth = step_count as u32;
        }
    }
}

/// The environments of the further searches, in their order, each with the properties whose verdicts it has changed.
#[derive(Debug, Default)]
pub struct Environments(Vec<(PropertySet, Environment)>);

impl Environments {
    /// Records that a further search in `environment` has `changed` the verdicts of some properties.
    pub(super) fn push(&mut self, changed: PropertySet, environment: Environment) {
        self.0.push((changed, environment));
    }

    /// The environment to which the finding of a property belongs, if a further search has made it. Each search
    /// replaces the verdicts before it, so the last one counts.
    pub fn environment_of(&self, property_ix: usize) -> Option<&Environment> {
        self.0.iter().rfind(|(changed, _)| changed.contains(property_ix)).map(|(_, environment)| environment)
    }
}

/// The verdicts on a question, and what they rest on.
#[derive(Debug)]
pub struct Answer {
    pub(super) decided: Decided,
    pub(super) caveats: Vec<Caveat>,
    pub(super) further_oversights: Option<Vec<Caveat>>,
    pub(super) environments: Environments,
    /// The line of the scenario that no run matches, which makes the question an error.
    pub(super) misfit: Option<Misfit>,
}

impl Answer {
    /// The caveats of all searches behind the verdicts. Each bound among them was sought in a real run. Other caveats
    /// may still be [raised](Caveat::is_raised), because only a caller that reports them needs to confirm them.
    pub fn caveats(&self) -> &[Caveat] {
        &self.caveats
    }

    /// What the last further search has not seen happen either, if there was one. It has more runs than the first, so
    /// it can refute the oversights of that search. A caller that reports them
    /// [merges](quorate_system::system::caveats::merge()) this list into them.
    pub fn further_oversights(&self) -> Option<&[Caveat]> {
        self.further_oversights.as_deref()
    }

    /// The verdicts, with the fingerprint of a proof.
    pub fn decided(&self) -> &Decided {
        &self.decided
    }

    /// Reports what the limits on states and depth leave undecided as stopped at a violation. That is for a search
    /// whose limits only bound its work after a violation, since the user has not set them.
    #[must_use]
    pub fn stopped_at_violation(mut self) -> Self {
        self.decided.decisions_mut().call_limits_stops();
        self
    }

    /// Takes the findings of these properties from another answer, about `system` in the same environment. A finding
    /// of one of its further searches is left out, because this answer has no record of that environment.
    pub fn adopt_findings(&mut self, other: &Self, properties: PropertySet, system: &Arc<dyn Explain>) {
        let theirs = other.decided.decisions();
        let found =
            properties.filter(|ix| theirs.findings()[ix].is_some() && other.environments.environment_of(ix).is_none());

        self.decided.decisions_mut().adopt(theirs, found, system);
        for (changed, _) in &mut self.environments.0 {
            *changed = changed.without(found);
        }
    }

    /// The verdicts, and the environments to which their findings belong.
    pub fn into_parts(self) -> (Verdicts, Environments) {
        (Verdicts(self.decided.into_decisions()), self.environments)
    }
}
