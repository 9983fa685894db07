//! What does a caller want to know of a system?
//!
//! A [`Question`] asks for the verdicts of all properties. This one asks only about the runs that begin with the first
//! three steps of a path, and lets a property hold up to the bounds of the model:
//!
//! ```text
//! let start = Start::of(system, &path, 3);
//! let question = Question::new(searches, system, &settings).after(&start).accepting_cuts(true);
//! let answer = answer(&question, progress)?;
//! ```
//!
//! A bound *cuts* a run if the run could continue only beyond it. The *boundary* is the set of states to which a model
//! restricts itself.

use std::sync::Arc;

use quorate_cluster::cluster::{AnyCluster, Instance};
use quorate_cluster::model::Reductions;
use quorate_logs::logs::{Scenario, search_along};
use quorate_search::engine::{Checkpoints, Progress, Resources, Settings, decide_with};
use quorate_system::system::{Explain, PropertySet, TransitionSystem};

use super::error::AnswerError;
use super::onward::Onward;
use super::start::Start;
use crate::auto::{Accepted, DecideError, Decided, Searches};

/// Asks for the verdicts of all properties of a system.
#[derive(Clone, Copy)]
#[must_use]
pub struct Question<'a> {
    pub(super) system: &'a dyn Explain,
    pub(super) settings: &'a Settings,
    /// The steps with which all runs begin. It is never an empty list.
    pub(super) start: Option<&'a Start>,
    /// The lines that all runs fit. With them, no search proves anything.
    pub(super) scenario: Option<&'a Scenario>,
    /// The properties for which the assumptions are part of the model.
    pub(super) guarded: PropertySet,
    /// Whether a property holds although a bound cuts a run before its goal.
    pub(super) accepts_cuts: bool,
    /// Whether the user has set the tick, although the model leaves it open.
    pub(super) accepts_tick: bool,
    /// Whether the boundary of a system defines its runs, and so cuts none.
    pub(super) accepts_boundary: bool,
    /// Whether an ignored message stays in flight even for a condition that reads the messages.
    pub(super) keeps_ignored: bool,
    /// `None` if only the system is known, which leaves the full search.
    searches: Option<Searches<'a>>,
    checkpoints: Option<&'a Checkpoints>,
    resources: Resources<'a>,
}

impl<'a> Question<'a> {
    /// Asks about all runs of `system`. It must belong to the instance of `searches`, and no search may have used it
    /// yet.
    pub fn new(searches: Searches<'a>, system: &'a dyn Explain, settings: &'a Settings) -> Self {
        Self {
            searches: Some(searches),
            guarded: PropertySet::EMPTY,
            accepts_boundary: false,
            ..Self::of_system(system, settings)
        }
    }

    /// Asks about a system that the caller has built. Its assumptions and its boundary are thus part of the model.
    pub fn of_system(system: &'a dyn Explain, settings: &'a Settings) -> Self {
        Self {
            system,
            settings,
            start: None,
            scenario: None,
            guarded: PropertySet::ALL,
            accepts_cuts: false,
            accepts_tick: false,
            accepts_boundary: true,
            keeps_ignored: false,
            searches: None,
            checkpoints: None,
            resources: Resources::default(),
        }
    }

    /// Asks only about the runs that begin with these steps. The system must have no reductions.
    pub fn after(self, start: &'a Start) -> Self {
        Self { start: (!start.is_empty()).then_some(start), ..self }
    }

    /// Asks only for findings on the runs that fit a scenario, if there is one. It takes the place of a start.
    pub fn along(self, scenario: Option<&'a Scenario>) -> Self {
        Self { scenario, ..self }
    }

    /// Makes the assumptions part of the model for the `guarded` properties, so that a run which is stuck behind an
    /// assumption violates them.
    pub fn guarding(self, guarded: PropertySet) -> Self {
        Self { guarded, ..self }
    }

    /// Sets whether a property holds up to a bound that cuts runs before their goal, or that quorate has chosen. By
    /// default it is undecided.
    pub fn accepting_cuts(self, accepts_cuts: bool) -> Self {
        Self { accepts_cuts, ..self }
    }

    /// Sets whether an ignored message stays in flight for all conditions. By default it may also be gone.
    pub fn keeping_ignored(self, keeps_ignored: bool) -> Self {
        Self { keeps_ignored, ..self }
    }

    /// Sets whether the user has chosen the tick. A property then holds although no search has the times in between.
    pub fn accepting_tick(self, accepts_tick: bool) -> Self {
        Self { accepts_tick, ..self }
    }

    /// Gives the full search checkpoints, a disk or workers.
    pub fn with(self, checkpoints: Option<&'a Checkpoints>, resources: Resources<'a>) -> Self {
        Self { checkpoints, resources, ..self }
    }

    /// The same question with other settings.
    pub(super) fn under(self, settings: &'a Settings) -> Self {
        Self { settings, ..self }
    }

    /// The same question about another system and its instance. Checkpoints and workers stay with this one.
    pub(super) fn about(self, system: &'a dyn Explain, instance: Option<&'a Instance>, settings: &'a Settings) -> Self {
        let searches = self.searches.zip(instance).map(|(searches, instance)| searches.of(instance));
        Self { system, settings, searches, ..self }.with(None, Resources::default())
    }

    /// Whether workers, or the run that has written a checkpoint, evaluate some of the states.
    pub(super) fn has_other_processes(&self) -> bool {
        self.resources.workers.is_some() || self.checkpoints.is_some_and(|it| it.resume.is_some())
    }

    /// The instance to which the system belongs, if it is known.
    pub(super) fn instance(&self) -> Option<&'a Instance> {
        self.searches.as_ref().map(Searches::instance)
    }

    /// The tested declarations on which a proof may rest. A caller that has built the system has chosen its reductions.
    pub(super) fn accepted(&self) -> Accepted {
        self.searches.as_ref().map_or(Accepted::ALL, Searches::accepted)
    }

    /// A new system of the instance with the same properties, and without reductions. `None` if only the system is known.
    pub(super) fn new_plain_system(&self) -> Option<Arc<dyn Explain>> {
        let names = Vec::from_iter(self.system.properties().iter().map(|card| card.name.clone()));
        let system = self.searches?.entry().build_for(&names, self.instance()?, Reductions::NONE).ok()?;
        (system.properties() == self.system.properties()).then(|| system.into())
    }

    /// A cluster of the question's protocol, with the environment and the properties of `system`. `None` if the model
    /// has no nodes.
    pub(super) fn cluster_like(&self, system: &dyn Explain) -> Option<AnyCluster> {
        let entry = self.searches?.entry();
        let instance =
            Instance { environment: system.instantiated()?.environment().clone(), ..self.instance()?.clone() };

        let whole = entry.build_cluster(None, &instance).ok()?;
        if whole.properties() == system.properties() {
            return Some(whole);
        }
        let names = Vec::from_iter(system.properties().iter().map(|card| card.name.clone()));
        entry.build_cluster(Some(&names), &instance).ok()
    }

    /// Runs the first search, from the start if there is one. Its paths begin in an initial state in either case.
    pub(super) fn search(&self, progress: &dyn Progress) -> Result<Decided, AnswerError> {
        if let Some(scenario) = self.scenario {
            let decisions = search_along(scenario, self.cluster_like(self.system), self.settings, progress);
            return Ok(decisions?.into());
        }
        let Some(start) = self.start else { return Ok(self.search_by(self.searches, self.system, progress)?) };

        // The start was taken in this very model, so only code that is not deterministic can lack a step.
        let onward = Onward::new(self.system, start).ok_or(AnswerError::StartIsNoRun)?;

        // A reduction searches all runs of the instance. So its proofs apply after the start, but its findings do not.
        let mut decided = self.search_by(self.searches.map(Searches::of_some_runs), &onward, progress)?;
        onward.prepend_start(decided.decisions_mut());
        Ok(decided)
    }

    /// Decides the properties of `system` by `searches`, or by the full search if there are none.
    fn search_by(
        &self,
        searches: Option<Searches<'_>>,
        system: &dyn Explain,
        progress: &dyn Progress,
    ) -> Result<Decided, DecideError> {
        let Self { settings, checkpoints, resources, .. } = *self;
        match searches {
            Some(searches) => searches.decide_with(system, settings, progress, checkpoints, resources),
            None => Ok(decide_with(system, settings, progress, checkpoints, resources, None)?.into()),
        }
    }
}
