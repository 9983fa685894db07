//! The verdicts of a check while further searches test them.

use std::sync::Arc;

use super::super::build::Built;
use super::super::context::Context;
use super::super::explore::settings_of;
use crate::cluster::Instance;
use crate::engine::{
    Decisions, Ended, Limits, Phase, Progress, Settings, Statistics, StopReason, StopWhen, Verdict, decide,
};
use crate::model::{Environment, NoOpDelivery};
use crate::run::warning::Warning;
use crate::system::{Caveat, CaveatKind, Explain, Oversight, PropertySet};

/// A search with a [`Quota`] may be this many times as large as the first one, or else take some seconds.
const GROWTH_MAX: u64 = 16;
const STATES_MIN: u64 = 2_000_000;
const DEPTH_MIN: u64 = 2_000;
const CODE_WORK_MIN: u64 = 60_000_000;

/// What the later steps of a check need to know.
#[derive(Default)]
pub(in crate::run::search) struct Settled {
    /// The instances of further searches, each with the properties whose verdicts it has changed.
    instances: Vec<(PropertySet, Instance)>,
    pub(super) warnings: Vec<Warning>,
    /// What the last further search has not seen happen either.
    oversights: Option<Vec<Oversight>>,
}

impl Settled {
    /// Completes the warnings of the first search, and removes those that a further one has refuted.
    pub(in crate::run::search) fn amend(&self, warnings: &mut Vec<Warning>) {
        if let Some(oversights) = &self.oversights {
            warnings.retain(|warning| !matches!(warning, Warning::Oversight(it) if !oversights.contains(it)));
        }
        warnings.extend_from_slice(&self.warnings);
    }

    /// The instance to which the finding of a property belongs, if a further search has made it.
    pub(in crate::run::search) fn instance_of(&self, property_ix: usize) -> Option<&Instance> {
        self.instances.iter().rfind(|(changed, _)| changed.contains(property_ix)).map(|(_, instance)| instance)
    }
}

pub(super) struct Inquiry<'a> {
    pub(super) context: &'a Context<'a>,
    pub(super) system: &'a dyn Explain,
    pub(super) decisions: &'a mut Decisions,
    /// The caveats that handlers have raised in any of the searches.
    pub(super) raised: Vec<Caveat>,
    /// The instance with the most runs that was searched, and its number of states.
    pub(super) widest: (Instance, u64),
    pub(super) settled: Settled,
    pub(super) settings: Settings,
    /// The properties that were proved without the assumptions.
    pub(super) lifted: PropertySet,
}

impl<'a> Inquiry<'a> {
    pub(super) fn new(
        context: &'a Context<'a>,
        built: &'a Built<'_>,
        decisions: &'a mut Decisions,
        raised: Vec<Caveat>,
    ) -> Self {
        let widest = (context.check.instance.clone(), decisions.statistics().distinct);
        let settings = settings_of(context, built);
        Self {
            context,
            system: &*built.system,
            decisions,
            raised,
            widest,
            settled: Settled::default(),
            lifted: PropertySet::EMPTY,
            settings,
        }
    }

    pub(super) fn with_verdict(&self, is_wanted: impl Fn(Verdict) -> bool) -> PropertySet {
        with_verdict(self.system, self.decisions, is_wanted)
    }

    /// The properties whose verdicts rest on all runs.
    pub(super) fn cleared(&self) -> PropertySet {
        self.with_verdict(|verdict| matches!(verdict, Verdict::Holds | Verdict::Unreachable)).without(self.lifted)
    }

    /// Searches the model in an environment with more runs, to test the verdicts of the `doubted` properties.
    pub(super) fn search(
        &self,
        environment: Environment,
        doubted: PropertySet,
        quota: Option<Quota>,
    ) -> Option<Further> {
        let violated = self.with_verdict(|verdict| verdict == Verdict::Violated);
        let stop_when = match self.settings.stop_when {
            // It would stop at the violation that is known.
            _ if !violated.without(doubted).is_empty() => StopWhen::AllFound(doubted),
            of_check => of_check,
        };
        // These are the rules in their plain form, which needs no second search.
        let environment = Environment { no_op: NoOpDelivery::Consume, ..environment };
        Further::search(self.context, environment, &Settings { stop_when, ..self.settings.clone() }, quota)
    }

    /// Takes the verdicts of these properties from a further search.
    pub(super) fn adopt(&mut self, further: &Further, properties: PropertySet) {
        let cards = self.system.properties();
        let verdict = |decisions: &Decisions, ix: usize| decisions.verdict(ix, cards[ix].kind);
        let changed = properties.filter(|ix| verdict(self.decisions, ix) != verdict(&further.decisions, ix));
        self.decisions.adopt(&further.decisions, changed, &further.system);
        self.settled.instances.push((changed, further.instance.clone()));
        if further.decisions.has_seen_all() {
            self.raised.extend(further.system.omissions(true).raised);
            self.widest = (further.instance.clone(), further.decisions.statistics().distinct);
            self.settled.oversights = Some([further.system.unused(), further.system.oversights(true)].concat());
        } else if !changed.is_empty() {
            self.settled.oversights = Some(further.system.oversights(false));
        }
    }

    /// Records that a bound has cut runs, and leaves the `open` properties undecided.
    pub(super) fn cut(&mut self, bound: Caveat, open: PropertySet) {
        self.decisions.cuts_mut().add(bound.text(), open);
        self.settled.warnings.push(Warning::Declared(bound));
    }
}

pub(super) fn bound(phrase: impl Into<String>) -> Caveat {
    Caveat::new(CaveatKind::BoundReached, phrase)
}

pub(super) fn with_verdict(
    system: &dyn Explain,
    decisions: &Decisions,
    is_wanted: impl Fn(Verdict) -> bool,
) -> PropertySet {
    let cards = system.properties();
    PropertySet::of(cards.len(), |ix| is_wanted(decisions.verdict(ix, cards[ix].kind)))
}

/// The limits of a further search that may be endless, or far larger than the user expects. None is a time, so the
/// result is the same on every machine.
#[derive(Clone, Copy)]
pub(super) struct Quota {
    states: u64,
    depth: u64,
    code_work: u64,
}

impl Quota {
    pub(super) fn after(system: &dyn Explain, first: &Statistics) -> Self {
        Self {
            states: STATES_MIN.max(first.distinct * GROWTH_MAX),
            depth: DEPTH_MIN.max(u64::from(first.depth) * GROWTH_MAX),
            code_work: CODE_WORK_MIN.max(system.code_work() * GROWTH_MAX),
        }
    }
}

/// A full search of the model in another environment.
pub(super) struct Further {
    pub(super) instance: Instance,
    pub(super) system: Arc<dyn Explain>,
    pub(super) decisions: Decisions,
}

impl Further {
    /// `None` if the model has no such instance.
    pub(super) fn search(
        context: &Context<'_>,
        environment: Environment,
        settings: &Settings,
        quota: Option<Quota>,
    ) -> Option<Self> {
        let instance = Instance { environment, ..context.check.instance.clone() };
        let system: Arc<dyn Explain> = context.entry.build(&instance).ok()?.into();
        let limits = Limits {
            states: settings.limits.states.into_iter().chain(quota.map(|it| it.states)).min(),
            depth: quota.and_then(|it| it.depth.try_into().ok()),
            time: settings.limits.time.map(|time| time.saturating_sub(context.started.elapsed())),
            ..settings.limits
        };
        context.progress.phase(Phase::Search);
        let progress = WithinQuota { progress: context.progress, system: &*system, quota };
        let decisions = decide(&*system, &Settings { limits, ..settings.clone() }, &progress);
        Some(Self { instance, system, decisions })
    }

    pub(super) fn is_too_large(&self) -> bool {
        matches!(self.decisions.first().ended, Ended::Cut(StopReason::States | StopReason::Depth))
    }
}

struct WithinQuota<'a> {
    progress: &'a dyn Progress,
    system: &'a dyn Explain,
    quota: Option<Quota>,
}

impl Progress for WithinQuota<'_> {
    fn tick(&self, statistics: &Statistics, queued: u64) {
        self.progress.tick(statistics, queued);
    }

    fn phase(&self, phase: Phase) {
        self.progress.phase(phase);
    }

    fn interrupted(&self) -> bool {
        self.progress.interrupted()
    }

    fn reached_limit(&self) -> Option<StopReason> {
        let is_spent = self.quota.is_some_and(|quota| self.system.code_work() > quota.code_work);
        is_spent.then_some(StopReason::States).or_else(|| self.progress.reached_limit())
    }
}
