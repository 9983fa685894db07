//! What follows from the results so far, and which instance is next?
//!
//! Candidates wait in one queue, and the least *rank* is first. The rank is the distance from the origin, plus one for each
//! doubling of the estimated work. So a second crash of a small instance (distance 2) comes before a first one (distance 1)
//! of an instance that takes eight times as long.
//!
//! Before a candidate is searched, it *inherits* from its *relatives*: the searched instances that differ from it only in
//! budgets and the network. It gets their proofs if they have all its runs, and their violations if it has all of theirs.

use std::collections::{BTreeMap, BTreeSet};

use super::candidate::{Candidate, Knowledge, Origin, SearchRecord, Start, Track};
use super::neighbours::{Change, Neighbour, is_of_delivery, neighbours};
use super::point::Point;
use super::probe::{Probe, ProbeResult, WORK_UNIT};
use crate::caveats::Kind;
use crate::cluster::{HANDLERS_BEHAVE, Instance};
use crate::engine::Method;
use crate::model::{Budget, FAULTS, NetworkKind, ParamValue, Parameter};
use crate::run::checked::{CheckConclusion, CheckOutcome, CheckResult};
use crate::running;
use crate::spec::CheckRequest;
use crate::system::{ShowsIn, StepKind};
use crate::trace::Trace;

/// More work than any search does.
const AMPLE_WORK: u64 = 1 << 56;
/// Less work than this adds nothing to a rank.
const CHEAP_WORK: u64 = WORK_UNIT / 2;
/// The distance at which deadlocks and liveness start, so that safety is ahead of them.
const PROGRESS_DISTANCE: i32 = 2;
/// The most that a fault adds to a rank because its searches have shown nothing.
const SETBACKS_MAX: i32 = 3;
/// A candidate may start beside a running one whose rank is less by this much. Otherwise it waits for the neighbours of
/// that one, which may be more urgent.
const LEAD_MAX: i32 = 1;

/// Steers a growth for one of its users.
pub(crate) trait Guide {
    /// The [distance](Change::distance) of a step, or `None` if the growth must not take it.
    fn distance(&self, step: &Step<'_>) -> Option<i32>;

    /// Called when a search of a candidate has found violations.
    fn violated(&mut self, _growth: &Growth<'_>, _candidate: &Candidate, _checked: &CheckResult) -> Reaction {
        Reaction::Continue
    }

    /// Called several times a second, with the candidate whose result is due.
    fn waiting(&mut self, _growth: &Growth<'_>, _candidate: &Candidate) {}
}

/// A step that a growth could take.
pub(crate) struct Step<'a> {
    pub(crate) origin_ix: usize,
    /// The steps from the origin that precede it.
    pub(crate) earlier: &'a [Change],
    pub(crate) change: &'a Change,
    pub(super) to: &'a Instance,
}

/// What follows a violation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reaction {
    Continue,
    /// No other property matters in this instance, or in one that has all its runs.
    SkipInstance,
    Stop,
}

/// All that is known around some origins.
#[derive(Default)]
pub(crate) struct Growth<'a> {
    pub(crate) origins: Vec<Origin<'a>>,
    /// Indexed by origin.
    frames: Vec<Frame>,
    pub(crate) candidates: Vec<Candidate>,
    /// The work of all probes so far.
    pub(crate) work: u64,
    /// The index of each candidate, by its origin, track and point.
    indices: BTreeMap<(usize, Track, Point), usize>,
    /// The candidates that were searched, by family and parameters.
    searched: BTreeMap<(usize, Vec<ParamValue>), BTreeSet<usize>>,
    /// The candidates whose instances the guide has skipped.
    barred: BTreeSet<usize>,
    /// By fault: how often its first one has made a search run out of work, or has never happened.
    setbacks: BTreeMap<&'static str, i32>,
    /// Ranks and indices. A rank may have risen since it was entered.
    queue: BTreeSet<(i32, usize)>,
}

/// What the candidates of one origin share.
struct Frame {
    parameters: Vec<Parameter>,
    point: Point,
    /// The index of the first origin that differs from this one only in its point.
    family: usize,
    /// The candidates that have a violation, and are at least as large as the origin.
    violated: BTreeSet<usize>,
    /// The candidates that have run out of work.
    unfinished: BTreeSet<usize>,
}

// Adding candidates.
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
    fn expand(&mut self, ix: usize, properties: &[String], guide: &dyn Guide) {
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

    fn add_neighbours(&mut self, parent_ix: usize, properties: &[String], guide: &dyn Guide) {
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

// Choosing the next probe.
impl<'a> Growth<'a> {
    /// The next candidate and its probe. `None` if none is left, or if it must wait for the `running` ones.
    pub(super) fn next_probe(
        &mut self,
        running: &[usize],
        allowance_max: u64,
        guide: &dyn Guide,
    ) -> Option<(usize, Probe<'a>)> {
        let rank_max = running.iter().map(|ix| self.rank(*ix) + LEAD_MAX).min().unwrap_or(i32::MAX);
        let mut waiting = Vec::new();
        let mut chosen = None;

        while chosen.is_none()
            && let Some((rank, ix)) = self.queue.first().copied().filter(|(rank, _)| *rank <= rank_max)
        {
            self.queue.pop_first();
            if running.iter().any(|other| self.depends_on(ix, *other)) {
                waiting.push((rank, ix));
                continue;
            }

            let open = self.candidates[ix].open();
            self.inherit(ix);
            self.expand(ix, &open, guide);

            // Without the verdict of an origin nothing grows, so it may take twice as much.
            let allowance_max = allowance_max << u32::from(self.candidates[ix].changes.is_empty());
            let needed = self.insufficient_work(ix);
            self.candidates[ix].estimate = self.estimate(ix).max(needed);
            if needed >= allowance_max && !self.candidates[ix].walks_first || !self.is_worth_a_search(ix) {
                continue;
            }
            if self.rank(ix) > rank {
                self.queue.insert((self.rank(ix), ix));
            } else {
                chosen = Some((ix, self.probe(ix, allowance_max)));
            }
        }

        self.queue.extend(waiting);
        chosen
    }

    fn rank(&self, ix: usize) -> i32 {
        let Candidate { distance, estimate, changes, track, walks_first, .. } = &self.candidates[ix];
        // The verdicts of an origin are worth the most. But expensive liveness must not take the work of all safety.
        if changes.is_empty() && *track != Track::Relaxed {
            return if *track == Track::Progress && *estimate > 0 { *distance } else { -1 };
        }
        if *walks_first {
            return *distance;
        }

        let setbacks = changes.iter().filter_map(|change| self.setbacks.get(change.axis())).max();
        distance + (estimate / CHEAP_WORK + 1).ilog2() as i32 + setbacks.map_or(0, |count| SETBACKS_MAX.min(*count))
    }

    /// The estimate of a candidate. It is at least the work that was too little for a smaller instance of the same origin.
    fn estimate(&self, ix: usize) -> u64 {
        let own = &self.candidates[ix];
        if own.track == Track::Relaxed && own.changes.is_empty() {
            return self.roots(own.origin_ix)[0].estimate;
        }

        let unfinished = self.frames[own.origin_ix].unfinished.iter().map(|ix| &self.candidates[*ix]);
        let smaller = unfinished.filter(|other| other.track == own.track && own.point.is_at_least(&other.point));
        smaller.map(|other| other.estimate).fold(own.estimate, u64::max)
    }

    /// Beyond a violation of all other properties, the built-in one is of no interest.
    fn is_worth_a_search(&mut self, ix: usize) -> bool {
        let candidate = &mut self.candidates[ix];
        let origin = &self.origins[candidate.origin_ix];
        let has_others = origin.properties.len() > 1 && !matches!(origin.start, Start::Skip);
        if has_others
            && candidate.open() == [HANDLERS_BEHAVE]
            && !candidate.claims.keys().any(|name| candidate.holds(name))
        {
            candidate.skip_open();
        }
        candidate.method.is_some() && !candidate.open().is_empty()
    }

    /// Whether the result of the candidate `other_ix` may make a search of this one needless.
    fn depends_on(&self, ix: usize, other_ix: usize) -> bool {
        let own = &self.candidates[ix];
        let other = &self.candidates[other_ix];
        let may_be_proved = match other.track {
            Track::Relaxed => other.point.has_relaxed_runs_of(&own.point),
            Track::Safety | Track::Progress => other.point.has_runs_of(&own.point),
        };
        let may_be_skipped = own.origin_ix == other.origin_ix && own.point.is_at_least(&other.point);

        self.frames[own.origin_ix].family == self.frames[other.origin_ix].family
            && (own.track == Track::Progress) == (other.track == Track::Progress)
            && (may_be_proved || may_be_skipped)
    }

    fn probe(&self, ix: usize, allowance_max: u64) -> Probe<'a> {
        let candidate = &self.candidates[ix];
        let origin = &self.origins[candidate.origin_ix];

        let mut check =
            CheckRequest { method: candidate.next_method(), selected: candidate.open(), ..candidate.check(origin) };
        // An unexpected violation would be shortened and analysed, although few are shown.
        check.expect_anything(
            origin.entry.properties().into_iter().map(|card| card.name).chain([HANDLERS_BEHAVE.to_owned()]),
        );

        // With a limit on states, a search needs no other.
        let wanted = if check.limits.states.is_some() { AMPLE_WORK } else { candidate.allowance() };
        Probe { check, entry: origin.entry, allowance: wanted.min(allowance_max) }
    }
}

// Drawing conclusions.
impl Growth<'_> {
    /// Takes the result of a probe, and returns the guide's reaction to it.
    pub(super) fn take_result(&mut self, ix: usize, result: &ProbeResult, guide: &mut dyn Guide) -> Reaction {
        let candidate = &mut self.candidates[ix];
        let open = candidate.open();
        candidate.take_result(ix, result, self.origins[candidate.origin_ix].fixed_method().is_some());
        if candidate.record.unfinished.is_some() {
            self.frames[candidate.origin_ix].unfinished.insert(ix);
        }
        if let Some(Change::Fault { fault, from: 0, .. }) = candidate.changes.last()
            && (candidate.record.is_idle || candidate.record.unfinished.is_some() && is_of_delivery(fault))
        {
            *self.setbacks.entry(fault.key).or_default() += 1;
        }
        self.work += result.work;
        self.note_searched(ix);

        let mut reaction = Reaction::Continue;
        if result.checked.outcome().is_some_and(|outcome| outcome.violated().next().is_some()) {
            self.note_violated(ix);
            reaction = guide.violated(self, &self.candidates[ix], &result.checked);
        }

        if reaction == Reaction::SkipInstance {
            self.barred.insert(ix);
        } else if self.candidates[ix].is_invalid() {
            self.add_neighbours(ix, &open, guide);
        } else {
            self.expand(ix, &open, guide);
        }
        self.queue.insert((self.rank(ix), ix));
        reaction
    }

    /// Lets all candidates inherit from the last results, and empties the queue.
    pub(super) fn conclude(&mut self) {
        self.queue.clear();
        for ix in 0..self.candidates.len() {
            self.inherit(ix);
            self.is_worth_a_search(ix);
        }
    }

    /// Marks the undecided candidates whose parameters the protocol refuses, so that no report counts them.
    pub(crate) fn mark_invalid(&mut self) {
        let mut refusals = BTreeMap::new();
        for ix in 0..self.candidates.len() {
            let candidate = &self.candidates[ix];
            if candidate.is_asked() && candidate.record.work == 0 && !candidate.open().is_empty() {
                let entry = self.origins[candidate.origin_ix].entry;
                let refusal = refusals
                    .entry(self.kinship(candidate))
                    .or_insert_with(|| running::attempt(|| entry.shape(&candidate.instance).err()).unwrap_or_default());
                self.candidates[ix].record.obstacle = refusal.clone().map(CheckConclusion::Rejected);
            }
        }
    }

    fn kinship(&self, candidate: &Candidate) -> (usize, Vec<ParamValue>) {
        (self.frames[candidate.origin_ix].family, candidate.point.values.clone())
    }

    fn note_searched(&mut self, ix: usize) {
        self.searched.entry(self.kinship(&self.candidates[ix])).or_default().insert(ix);
    }

    fn note_violated(&mut self, ix: usize) {
        let frame = &mut self.frames[self.candidates[ix].origin_ix];
        if self.candidates[ix].point.is_at_least(&frame.point) {
            frame.violated.insert(ix);
        }
    }

    /// The relatives of a candidate with their indices. They include itself, once it has been searched.
    fn relatives(&self, candidate: &Candidate) -> impl Iterator<Item = (usize, &Candidate)> {
        self.searched.get(&self.kinship(candidate)).into_iter().flatten().map(|ix| (*ix, &self.candidates[*ix]))
    }

    fn inherit(&mut self, ix: usize) {
        for property in self.candidates[ix].open() {
            let known = self.implied(&self.candidates[ix], &property);
            match known {
                Knowledge::Holds { source, .. } => self.candidates[ix].estimate = self.candidates[source].estimate,
                Knowledge::Violated { .. } => self.note_violated(ix),
                Knowledge::Open | Knowledge::Skipped => {}
            }
            self.candidates[ix].claims.insert(property, known);
        }
    }

    fn implied(&self, candidate: &Candidate, property: &str) -> Knowledge {
        let point = &candidate.point;
        for (_, relative) in self.relatives(candidate) {
            if relative.proves(property, point) || relative.violates(property) && point.has_runs_of(&relative.point) {
                return relative.knowledge(property);
            }
        }

        let is_barred =
            self.relatives(candidate).any(|(ix, it)| self.barred.contains(&ix) && point.has_runs_of(&it.point));
        let mut violated = self.frames[candidate.origin_ix].violated.iter().map(|ix| &self.candidates[*ix]);
        let is_beyond =
            candidate.changes.len() != 1 && violated.any(|it| it.violates(property) && point.is_at_least(&it.point));
        if is_barred || is_beyond { Knowledge::Skipped } else { Knowledge::Open }
    }

    /// The most work that was not enough for the next search of a candidate, in an instance with no further runs.
    fn insufficient_work(&self, ix: usize) -> u64 {
        let own = &self.candidates[ix];
        let smaller = self.relatives(own).filter(|(_, other)| match other.track {
            Track::Relaxed => own.point.has_relaxed_runs_of(&other.point),
            track => track == own.track && own.point.has_runs_of(&other.point),
        });
        let unfinished = smaller.filter_map(|(_, other)| other.record.unfinished);
        unfinished.filter(|(method, _)| own.method == Some(*method)).map(|(_, work)| work).max().unwrap_or(0)
    }
}

// Reading the result.
impl Growth<'_> {
    /// How a candidate differs from an origin of its protocol, such as `clients = 3` and `a crash`.
    pub(crate) fn differences(&self, candidate: &Candidate, origin_ix: usize) -> Vec<String> {
        let Frame { point, parameters, .. } = &self.frames[origin_ix];
        candidate.point.differences(point, parameters)
    }

    /// The candidates of each distinct instance that the guide has asked for, in the order of their discovery.
    pub(crate) fn by_instance(&self) -> Vec<Vec<&Candidate>> {
        let mut positions = BTreeMap::new();
        let mut groups: Vec<Vec<&Candidate>> = Vec::new();
        for candidate in self.candidates.iter().filter(|candidate| candidate.track != Track::Relaxed) {
            let key = (self.frames[candidate.origin_ix].family, &candidate.point);
            let position = *positions.entry(key).or_insert(groups.len());
            groups.resize_with(positions.len(), Vec::new);
            groups[position].push(candidate);
        }

        groups.retain(|group| !group.iter().any(|candidate| candidate.is_invalid()));
        groups
    }

    /// Why the instance of an origin cannot be checked, if it cannot.
    pub(crate) fn obstacle(&self, origin_ix: usize) -> Option<String> {
        self.roots(origin_ix)
            .iter()
            .find_map(|root| root.record.obstacle.as_ref()?.error())
            .map(|(_, sentence)| sentence)
    }

    /// The candidates that have the instance of an origin.
    pub(crate) fn roots(&self, origin_ix: usize) -> Vec<&Candidate> {
        let own = self.candidates.iter().filter(|it| it.origin_ix == origin_ix && it.track != Track::Relaxed);
        own.filter(|it| it.changes.is_empty()).collect()
    }

    /// The run that violates a property in a candidate, if a probe has found it.
    pub(crate) fn trace(&self, candidate: &Candidate, property: &str) -> Option<&Trace> {
        let Knowledge::Violated { source, .. } = candidate.knowledge(property) else { return None };
        self.candidates[source].record.traces.iter().find(|trace| trace.property == property)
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
