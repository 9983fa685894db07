//! Which candidates does an origin or a result add?

use std::collections::BTreeSet;

use super::choosing::CHEAP_WORK;
use super::{Frame, Growth, Guide, Step};
use crate::caveats::Kind;
use crate::cluster::{HANDLERS_BEHAVE, Instance};
use crate::engine::Method;
use crate::model::{Budget, FAULTS, NetworkKind};
use crate::run::checked::CheckOutcome;
use crate::run::growth::candidate::{Candidate, Knowledge, Origin, SearchRecord, Start, Track};
use crate::run::growth::neighbours::{Change, Neighbour, neighbours};
use crate::run::growth::point::Point;
use crate::spec::CheckRequest;
use crate::system::{ShowsIn, StepKind};

/// The distance at which deadlocks and liveness start, so that safety is ahead of them.
const PROGRESS_DISTANCE: i32 = 2;

impl<'a> Growth<'a> {
    pub(crate) fn add(&mut self, origin: Origin<'a>, guide: &dyn Guide) {
        let origin_ix = self.origins.len();
        let parameters = origin.entry.parameters();
        let instance = origin.check.instance.clone();
        let family = self.origins.iter().position(|it| is_same_family(&it.check, &origin.check)).unwrap_or(origin_ix);
        self.frames.push(Frame {
            point: Point::of(&instance, &parameters),
            parameters,
            family,
            violated: BTreeSet::new(),
            unfinished: BTreeSet::new(),
        });

        let mut of_progress = origin.entry.properties();
        of_progress.retain(|card| matches!(card.kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph));
        let (progress, safety): (Vec<_>, Vec<_>) =
            origin.properties.iter().cloned().partition(|name| of_progress.iter().any(|card| card.name == *name));
        let may_relax = origin.fixed_method().is_none() && instance.environment.network != NetworkKind::Duplicating;
        self.origins.push(origin);

        // Every search decides the built-in property, so alone it needs no track.
        if safety == [HANDLERS_BEHAVE] && !progress.is_empty() {
            return self.add_root(Track::Progress, instance, &[progress, safety].concat(), guide);
        }
        self.add_root(Track::Safety, instance.clone(), &safety, guide);
        if may_relax {
            let mut relaxed = instance.clone();
            relaxed.environment.network = NetworkKind::Duplicating;
            self.add_root(Track::Relaxed, relaxed, &safety, guide);
        }
        self.add_root(Track::Progress, instance, &progress, guide);
    }

    /// Starts a track of the last origin.
    fn add_root(&mut self, track: Track, instance: Instance, properties: &[String], guide: &dyn Guide) {
        if properties.is_empty() {
            return;
        }
        let origin_ix = self.origins.len() - 1;
        let (distance, method) = match track {
            Track::Relaxed => (-1, Method::Reduced),
            Track::Safety => (0, Method::Auto),
            Track::Progress => (PROGRESS_DISTANCE, Method::Auto),
        };
        let root = Candidate { distance, ..self.candidate(origin_ix, track, instance, method) };
        let ix = self.enter(root, properties);

        match self.origins[origin_ix].start {
            Start::Search => {}
            Start::Checked(_) if track == Track::Relaxed => {}
            Start::Checked(outcome) => {
                self.candidates[ix].take_verdicts(ix, outcome);
                self.candidates[ix].skip_open();
                self.candidates[ix].estimate = work_of(outcome);
                self.note_searched(ix);
                self.expand(ix, properties, guide);
            }
            Start::Skip => {
                self.candidates[ix].skip_open();
                self.add_neighbours(ix, properties, guide);
            }
        }
    }

    /// A candidate without steps or claims.
    fn candidate(&self, origin_ix: usize, track: Track, instance: Instance, method: Method) -> Candidate {
        Candidate {
            origin_ix,
            track,
            point: Point::of(&instance, &self.frames[origin_ix].parameters),
            instance,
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
    fn enter(&mut self, candidate: Candidate, properties: &[String]) -> usize {
        let key = (candidate.origin_ix, candidate.track, candidate.point.clone());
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
        let holding = Vec::from_iter(properties.iter().filter(|name| self.leads_further(candidate, name)).cloned());
        if !holding.is_empty() && !candidate.record.is_idle {
            self.add_neighbours(ix, &holding, guide);
        }
    }

    /// Whether a property holds in a candidate, and the instance with its proof does not grow in its place.
    fn leads_further(&self, candidate: &Candidate, property: &str) -> bool {
        let Knowledge::Holds { source, .. } = candidate.knowledge(property) else { return false };
        let source = &self.candidates[source];

        match candidate.changes.last() {
            Some(change) if change.is_of_delivery() => !source.has_relaxed_proof(property),
            Some(Change::Fault { role: Some(_), .. }) => {
                !source.changes.iter().any(|it| matches!(it, Change::AnyCrash))
            }
            _ => true,
        }
    }

    pub(super) fn add_neighbours(&mut self, parent_ix: usize, properties: &[String], guide: &dyn Guide) {
        let Candidate { origin_ix, track, .. } = self.candidates[parent_ix];

        for Neighbour { change, instance } in
            neighbours(&self.candidates[parent_ix].instance, self.origins[origin_ix].entry)
        {
            let parent = &self.candidates[parent_ix];
            let step = Step { origin_ix, earlier: &parent.changes, change: &change, to: &instance };
            let Some(distance) = guide.distance(&step).filter(|_| is_useful(parent, &change)) else { continue };

            let method = if track == Track::Relaxed { Method::Reduced } else { parent.winner() };
            let child = Candidate {
                changes: [&parent.changes[..], &[change]].concat(),
                distance: parent.distance + distance,
                estimate: parent.estimate,
                walks_first: track == Track::Safety
                    && parent.changes.is_empty()
                    && parent.estimate > CHEAP_WORK
                    && self.origins[origin_ix].fixed_method().is_none(),
                ..self.candidate(origin_ix, track, instance, method)
            };
            self.enter(child, properties);
        }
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
            !parent.instance.environment.keeps_delivered()
        }
        _ => true,
    }
}

/// Whether two checks ask the same question of instances that differ only in their points.
fn is_same_family(one: &CheckRequest, other: &CheckRequest) -> bool {
    one.fairness == other.fairness
        && one.levels.allows(Kind::BoundReached) == other.levels.allows(Kind::BoundReached)
        && without_point(&one.instance) == without_point(&other.instance)
}

fn without_point(instance: &Instance) -> Instance {
    let mut rest = instance.clone();
    rest.params.clear();
    rest.environment.network = NetworkKind::default();
    rest.environment.crashes.of_roles.clear();
    for fault in FAULTS {
        fault.set_total(&mut rest.environment, Budget::NEVER);
    }
    rest
}

/// Estimates the work of a check from the counts that do not depend on its threads.
fn work_of(outcome: &CheckOutcome) -> u64 {
    const REDUCTION_STEP_WORK: u64 = 12;
    let step_work = if outcome.decisions.first().method == Method::Full { 1 } else { REDUCTION_STEP_WORK };
    outcome.decisions.statistics().generated * step_work + outcome.decisions.shared_work()
}
