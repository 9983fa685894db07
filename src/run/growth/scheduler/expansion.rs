//! Which candidates does an origin or a result add?
//!
//! Take a lock with the invariant `exclusion` and the liveness property `all-finish`. Its origin adds three *roots*:
//! `exclusion` on the given network, `exclusion` on a duplicating network, and `all-finish`. When `exclusion` holds in
//! a root, that root is *expanded*: "3 clients", "a crash" and its other neighbours are queued for `exclusion`.
//!
//! A property is passed on only from a candidate in which it holds, and only by the steps that the [`Guide`] accepts.

use std::collections::BTreeSet;

use quorate_core::cluster::HANDLERS_BEHAVE;
use quorate_core::engine::Method;
use quorate_core::model::NetworkKind;
use quorate_core::system::{ShowsIn, StepKind};

use super::instances::fixed_part;
use super::queue::CHEAP_WORK;
use super::{Growth, Guide, ModelKey, OriginState, Step};
use crate::caveats::Kind;
use crate::run::growth::candidate::{Candidate, Knowledge, SearchRecord};
use crate::run::growth::configuration::{Configuration, RequestKey};
use crate::run::growth::neighbours::{Change, by_environment, by_parameters};
use crate::run::growth::origin::{Origin, Reference, Start, Track};
use crate::run::result::CheckOutcome;
use crate::run::trial::{WORK_UNIT, digest_of};
use crate::spec::{CheckRequest, InstanceRequest, Resolved};

/// The distance at which deadlocks and liveness start, so that safety is ahead of them.
const PROGRESS_DISTANCE: i32 = 2;
/// The work of one step to a neighbour, and of storing that neighbour. With many parameters it exceeds that of a search.
const NEIGHBOUR_WORK: u64 = WORK_UNIT / 5_000;

impl<'a> Growth<'a> {
    /// Adds an origin, with a candidate for each of its tracks.
    pub(crate) fn add(&mut self, mut origin: Origin<'a>, guide: &dyn Guide) {
        // The instance of a stored run has no request yet.
        origin.check.instance = origin.check.instance.edit(origin.entry, |_| ());

        let origin_ix = self.origins.len();
        let group_ix = self.origins.iter().position(|it| are_comparable(&it.check, &origin.check)).unwrap_or(origin_ix);
        let reference = Reference::of(&origin);
        let request = reference.request.clone();
        let model_key = ModelKey { group_ix, values: reference.config.values.clone() };
        self.described.insert(model_key, origin.check.instance.defaults(origin.entry));
        let digest = digest_of(&origin.check);
        self.origin_states.push(OriginState {
            reference,
            digest,
            group_ix,
            violated: BTreeSet::new(),
            unfinished: BTreeSet::new(),
        });

        let mut of_progress = origin.entry.properties();
        of_progress.retain(|card| matches!(card.kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph));
        let (progress, safety): (Vec<_>, Vec<_>) =
            origin.properties.iter().cloned().partition(|name| of_progress.iter().any(|card| card.name == *name));
        let is_duplicating = origin.check.instance.environment.network == NetworkKind::Duplicating;
        let may_relax = origin.fixed_method().is_none() && !is_duplicating;
        self.origins.push(origin);

        // Every search decides the built-in property, so alone it needs no track.
        if safety == [HANDLERS_BEHAVE] && !progress.is_empty() {
            return self.add_root(Track::Progress, request, &[progress, safety].concat(), guide);
        }
        self.add_root(Track::Safety, request.clone(), &safety, guide);
        if may_relax {
            let mut relaxed = request.clone();
            relaxed.network = Some(NetworkKind::Duplicating);
            self.add_root(Track::Relaxed, relaxed, &safety, guide);
        }
        self.add_root(Track::Progress, request, &progress, guide);
    }

    /// Starts a track of the last origin.
    fn add_root(&mut self, track: Track, request: InstanceRequest, properties: &[String], guide: &dyn Guide) {
        if properties.is_empty() {
            return;
        }
        let origin_ix = self.origins.len() - 1;
        let (distance, method) = match track {
            Track::Relaxed => (-1, Method::Reduced),
            Track::Safety => (0, Method::Auto),
            Track::Progress => (PROGRESS_DISTANCE, Method::Auto),
        };
        let config = self.origin_states[origin_ix].reference.config.clone();
        let root = Candidate { distance, ..self.candidate(origin_ix, track, request, config, method) };
        let ix = self.enqueue(root, properties);
        self.resolve(ix);

        match self.origins[origin_ix].start {
            Start::Search => {}
            Start::Checked(_) if track == Track::Relaxed => {}
            Start::Checked(outcome) => {
                self.candidates[ix].take_verdicts(ix, outcome);
                self.candidates[ix].skip_open();
                self.candidates[ix].estimate = work_of(outcome);
                self.mark_searched(ix);
                self.expand(ix, properties, guide);
            }
            Start::Skip => {
                self.candidates[ix].skip_open();
                self.add_neighbours(ix, properties, guide);
            }
        }
    }

    /// A candidate without steps, claims or an instance.
    fn candidate(
        &self,
        origin_ix: usize,
        track: Track,
        request: InstanceRequest,
        config: Configuration,
        method: Method,
    ) -> Candidate {
        Candidate {
            origin_ix,
            track,
            request,
            instance: None,
            config,
            fixed_part_ix: None,
            changes: Vec::new(),
            distance: 0,
            claims: Default::default(),
            method: self.origins[origin_ix].fixed_method().or(Some(method)),
            estimate: 0,
            walks_first: false,
            record: SearchRecord::default(),
        }
    }

    /// Queues these properties of a candidate, and returns its index. It may have been reached by other steps before.
    fn enqueue(&mut self, candidate: Candidate, properties: &[String]) -> usize {
        let key = (candidate.origin_ix, candidate.track, RequestKey::of(&candidate.request, &candidate.config));
        let ix = *self.indices.entry(key).or_insert(self.candidates.len());
        match self.candidates.get_mut(ix) {
            Some(known) => known.estimate = known.estimate.max(candidate.estimate),
            None => self.candidates.push(candidate),
        }

        for name in properties {
            self.candidates[ix].claims.entry(name.clone()).or_insert(Knowledge::Open);
        }
        self.queue.insert((self.rank(ix), ix));
        ix
    }

    /// Passes those of these properties that hold in a candidate on to its neighbours.
    pub(super) fn expand(&mut self, ix: usize, properties: &[String], guide: &dyn Guide) {
        let candidate = &self.candidates[ix];
        let of_shares = self.kept_expansions(ix);
        let mut holding = properties.to_vec();
        holding.retain(|name| self.should_expand(candidate, name) || candidate.holds(name) && of_shares.contains(name));

        if !holding.is_empty() && !candidate.record.is_fault_unused {
            self.keep_expansion(ix, &holding);
            self.add_neighbours(ix, &holding, guide);
        }
    }

    /// Whether a property holds in a candidate, and its neighbours are worth a search. They are not if the proof comes from
    /// a more general instance, such as the crash of any role, because that instance is expanded instead.
    fn should_expand(&self, candidate: &Candidate, property: &str) -> bool {
        let Knowledge::Holds { source, .. } = candidate.knowledge(property) else { return false };
        let source = &self.candidates[source];

        match candidate.changes.last() {
            Some(change) if change.is_of_delivery() => !source.has_relaxed_proof(property),
            Some(Change::Fault { role: Some(_), .. }) => {
                !source.changes.iter().any(|it| matches!(it, Change::AnyCrash(_)))
            }
            _ => true,
        }
    }

    /// Queues these properties in each neighbour that the guide wants.
    pub(super) fn add_neighbours(&mut self, parent_ix: usize, properties: &[String], guide: &dyn Guide) {
        for change in self.steps_from(&self.candidates[parent_ix]) {
            if let Some(child) = self.child(&self.candidates[parent_ix], change, guide) {
                self.work += NEIGHBOUR_WORK;
                let ix = self.enqueue(child, properties);
                self.resolve(ix);
            }
        }
    }

    /// The steps that can show something new.
    fn steps_from(&self, parent: &Candidate) -> Vec<Change> {
        let mut changes =
            by_parameters(&self.origin_states[parent.origin_ix].reference.parameters, &parent.config.values);
        if let Some(instance) = &parent.instance
            && let Ok(defaults) = instance.defaults(self.origins[parent.origin_ix].entry)
        {
            changes.extend(by_environment(instance, &defaults.roles));
        }

        changes.retain(|change| is_useful(parent, change) && self.owns_step(parent, change));
        changes
    }

    /// The candidate after a step, unless the guide does not take that.
    fn child(&self, parent: &Candidate, change: Change, guide: &dyn Guide) -> Option<Candidate> {
        let Candidate { origin_ix, track, .. } = *parent;
        let origin = &self.origins[origin_ix];
        let parameters = &self.origin_states[origin_ix].reference.parameters;
        let instance: &Resolved = parent.instance.as_ref()?;

        // Any other step keeps the defaults of the model, so its configuration is known without asking.
        let config = if matches!(change, Change::Parameter { .. }) {
            parent.config.guess_after(&change, parameters)
        } else {
            Configuration::of(
                &instance.edit(origin.entry, |request| change.apply(request, &instance.environment)),
                parameters,
            )
        };
        let distance = guide.distance(&Step { origin_ix, earlier: &parent.changes, change: &change, to: &config })?;

        let mut request = parent.request.clone();
        change.apply(&mut request, &instance.environment);
        let method = if track == Track::Relaxed { Method::Reduced } else { parent.method_for_neighbours() };
        Some(Candidate {
            changes: [&parent.changes[..], &[change]].concat(),
            distance: parent.distance + distance,
            estimate: parent.estimate,
            walks_first: track == Track::Safety
                && parent.changes.is_empty()
                && parent.estimate > CHEAP_WORK
                && origin.fixed_method().is_none(),
            ..self.candidate(origin_ix, track, request, config, method)
        })
    }
}

/// Whether a step from `parent` can show something new.
fn is_useful(parent: &Candidate, change: &Change) -> bool {
    if parent.is_invalid() {
        // A protocol that refuses four servers may accept five.
        let is_same_axis = parent.changes.last().is_some_and(|last| last.axis() == change.axis());
        return is_same_axis && matches!(change, Change::Parameter { .. });
    }

    match change {
        _ if parent.track == Track::Relaxed => !change.is_of_delivery(),
        Change::Fault { fault, .. } if fault.step == Some(StepKind::Duplicate) => {
            parent.instance.as_ref().is_some_and(|instance| !instance.environment.keeps_delivered())
        }
        _ => true,
    }
}

/// Whether two checks ask the same question of instances that differ only in their configurations.
fn are_comparable(one: &CheckRequest, other: &CheckRequest) -> bool {
    one.fairness == other.fairness
        && one.levels.accepts(Kind::BoundReached) == other.levels.accepts(Kind::BoundReached)
        && one.accepted() == other.accepted()
        && (&one.instance.protocol, &one.instance.deviations) == (&other.instance.protocol, &other.instance.deviations)
        && fixed_part(&one.instance.environment) == fixed_part(&other.instance.environment)
}

/// Estimates the work of a check from the counts that do not depend on its threads.
fn work_of(outcome: &CheckOutcome) -> u64 {
    const REDUCTION_STEP_WORK: u64 = 12;
    let step_work = if outcome.decisions.first().method == Method::Full { 1 } else { REDUCTION_STEP_WORK };
    outcome.decisions.statistics().generated * step_work + outcome.decisions.shared_work()
}
