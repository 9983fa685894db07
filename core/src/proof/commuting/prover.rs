//! Learning, the loop over rounds, and the result.

use super::choice::Scope;
use super::conditions::Conditions;
use super::ends::{Ending, Ends};
use super::graphs::Graphs;
use super::guards::{Guard, Tuning};
use super::images::Images;
use super::network::Network;
use super::replay::Run;
use super::round::{Model, Open, Round, Unconfirmed};
use super::timers;
use super::walks::walk;
use crate::engine::{Path, StopReason};
use crate::proof::reduced::{Proof, Supervisor, WorkLimit};
use crate::system::{
    Delivery, EventSystem, Explain, FairClass, FairnessOverride, Faults, Level, PropertyKind, PropertySet, ShowsIn,
    Vacuity, Word,
};
use crate::trace::settled;

/// Walks end when a batch adds less than one known step in this many, or after [`BATCHES_MAX`].
const NEWS_DIVISOR: usize = 100;
const BATCHES_MAX: usize = 100;
/// A round confirms its answers at this many states, and whenever they have grown by the factor.
const FIRST_CONFIRMED_STATES: usize = 500;
const CONFIRMED_FACTOR: usize = 3;
/// A round replays at most this many findings of one property.
const REPLAYS_MAX: u32 = 8;
/// The work between two reports, in steps of the full search.
const REPORT_WORK: u64 = 1 << 14;

/// The properties that the search can decide.
pub(crate) fn decides(system: &dyn Explain, nodes: &dyn EventSystem, fairness: FairnessOverride) -> PropertySet {
    let cards = system.properties();
    let is_weak =
        |ix: usize| FairClass::ALL.iter().all(|class| fairness.over(cards[ix].fairness).of(*class) >= Level::Weak);
    // A fair run could then duplicate a message forever and never deliver it, if it is ignored in between.
    let Faults { duplicates, duplicating, .. } = nodes.faults();
    let is_bounded = duplicates.is_some() || !duplicating.contains(&true) || nodes.delivery() != Delivery::Once;
    let is_fair = |ix: usize| !cards[ix].kind.assumes_fairness() || is_weak(ix) && is_bounded;
    PropertySet::of(cards.len(), |ix| !nodes.reads_world(ix) && is_fair(ix))
}

/// The properties to decide next. Those that read the history come last, because facts commute with nothing.
///
/// The built-in property covers the panics of all witnesses, so it is part of each group that has one. Only the last
/// group clears it.
pub(crate) fn next_group(system: &dyn Explain, nodes: &dyn EventSystem, open: PropertySet) -> PropertySet {
    let (cards, built_in) = (system.properties(), system.properties().len() - 1);
    let needs_history = |ix| nodes.reads_history(ix) || cards[ix].kind.is_witness() && nodes.reads_history(built_in);
    let plain = open.filter(|ix| !needs_history(ix));
    if plain.iter().any(|ix| ix != built_in) { plain } else { open }
}

/// Searches for findings of the `open` properties, which it must [decide](decides). The system must consume messages
/// that it ignores.
pub(crate) fn prove(
    system: &dyn Explain,
    open: PropertySet,
    fairness: FairnessOverride,
    supervisor: &mut dyn Supervisor,
) -> Proof {
    Prover::new(system, open, fairness, supervisor, Tuning::default()).prove(&mut |_| {})
}

/// What a search has found, for tests.
#[derive(Clone, Debug)]
pub struct Inspection {
    /// The properties that it has searched for.
    pub accepted: PropertySet,
    /// The properties without a finding in any run.
    pub cleared: PropertySet,
    /// The findings, as paths of the system.
    pub found: Vec<(usize, Path)>,
    /// If something is cleared: the steps that were given and that the graphs lack.
    pub unknown_steps: Vec<[Box<[Word]>; 2]>,
    /// The states of the last round.
    pub state_count: u64,
    /// Whether the last round has exchanged members.
    pub is_symmetric: bool,
}

/// Searches a system that consumes ignored messages, and looks these of its `steps` up in the graphs. `None` if the
/// search does not apply, or takes more than `work_max`.
pub fn inspect(
    system: &dyn Explain,
    open: PropertySet,
    tuning: Tuning,
    steps: &[[Box<[Word]>; 2]],
    work_max: u64,
) -> Option<Inspection> {
    let nodes = system.nodes().ok()?;
    let decided = decides(system, &*nodes.events(open).ok()?, FairnessOverride::default());
    let open = if tuning.lacks(Guard::BoundedDuplicates) { open } else { open.intersection(decided) };
    let (mut limit, mut unknown_steps, mut is_symmetric) = (WorkLimit::new(work_max), Vec::new(), false);
    let proof = Prover::new(system, open, FairnessOverride::default(), &mut limit, tuning).prove(&mut |model| {
        let graphs = &mut model.network.graphs;
        let is_unknown = |step: &&[Box<[Word]>; 2]| {
            (0..graphs.node_count()).any(|node| {
                let [from, to] = step
                    .each_ref()
                    .map(|state| graphs.slot_id(node, graphs.nodes().without_messages(node, state[node])));
                from != to && graphs.slot(from).edges.iter().all(|edge| edge.to != to)
            })
        };
        unknown_steps.extend(steps.iter().filter(is_unknown).cloned());
        is_symmetric = !model.images.valid().is_empty();
    });
    let (cleared, state_count) = (proof.cleared, proof.statistics.distinct);
    proof.cut.is_none().then_some(Inspection {
        accepted: open,
        cleared,
        found: limit.into_found(),
        unknown_steps,
        state_count,
        is_symmetric,
    })
}

struct Prover<'p> {
    system: &'p dyn Explain,
    fairness: FairnessOverride,
    supervisor: &'p mut dyn Supervisor,
    tuning: Tuning,
    open: PropertySet,
    /// The liveness properties that need each change of their readings.
    watched: PropertySet,
    proof: Proof,
    /// The work of the current graphs that was reported.
    reported_work: u64,
}

impl<'p> Prover<'p> {
    fn new(
        system: &'p dyn Explain,
        open: PropertySet,
        fairness: FairnessOverride,
        supervisor: &'p mut dyn Supervisor,
        tuning: Tuning,
    ) -> Self {
        let (watched, proof) = Default::default();
        Self { system, fairness, supervisor, tuning, open, watched, proof, reported_work: 0 }
    }

    /// Calls `inspect` after each round that counts.
    fn prove(mut self, inspect: &mut dyn FnMut(&mut Model<'_>)) -> Proof {
        while !self.open.is_empty() && self.proof.cut.is_none() {
            let nodes = self.system.nodes().expect("the whole system has nodes");
            let nodes = nodes.events(self.open).expect("the whole system has events");
            let ended = crate::cancel::within(None, || self.run(&*nodes, inspect));
            self.proof.cut = ended.map_or_else(|cancelled| Some(cancelled.into()), Result::err);
            self.proof.has_skipped_facts |= nodes.has_skipped_facts();
        }
        self.proof
    }

    /// Runs rounds until all is decided, or until fewer properties read the history.
    fn run(&mut self, nodes: &dyn EventSystem, inspect: &mut dyn FnMut(&mut Model<'_>)) -> Result<(), StopReason> {
        let mut graphs = Graphs::new(nodes, (self.open, self.system.properties().len()), self.tuning);
        let (conditions, start) = (Conditions::new(self.system, &graphs), nodes.start().0);
        let readers = self.open.intersection(conditions.of_history());
        let starts: Vec<_> = (0..graphs.node_count()).map(|node| graphs.slot_id(node, start[node])).collect();
        let images = Images::new(&mut graphs, if readers.is_empty() { nodes.exchanges() } else { Vec::new() }, &starts);
        let (mut model, mut due) =
            (Model { network: Network::new(graphs), conditions, images }, FIRST_CONFIRMED_STATES);
        self.reported_work = 0;
        self.learn(&mut model)?;
        while !self.open.is_empty() && readers.without(self.open).is_empty() {
            model.images.confirm(&mut model.network.graphs, &mut model.conditions, &mut |graphs| self.poll(graphs))?;
            if self.search(Round::new(&mut model, self.scope()), &mut due)? {
                inspect(&mut model);
            }
        }
        Ok(())
    }

    fn that_show_in(&self, what: ShowsIn) -> PropertySet {
        self.open.filter(|ix| self.system.properties()[ix].kind.shows_in() == what)
    }

    fn safety(&self, muted: PropertySet) -> Open {
        let [in_states, in_steps] = [ShowsIn::State, ShowsIn::Step].map(|what| self.that_show_in(what).without(muted));
        Open { in_states, in_steps }
    }

    fn scope(&self) -> Scope {
        let goals = self.open.filter(|ix| self.system.properties()[ix].kind.assumes_fairness()).without(self.watched);
        let watched = self.watched.intersection(self.open).union(self.that_show_in(ShowsIn::Step));
        let in_states = self.that_show_in(ShowsIn::State).union(self.that_show_in(ShowsIn::Graph));
        Scope { in_states, watched, goals }
    }

    fn learn(&mut self, model: &mut Model<'_>) -> Result<(), StopReason> {
        let (mut number, mut muted) = (0, PropertySet::EMPTY);
        for _ in 0..BATCHES_MAX {
            let (known_count, mut steps) = (model.network.graphs.known().len(), 0);
            while steps < self.tuning.batch_steps && !self.open.is_empty() {
                let (found, labels) = walk(model, number, self.safety(muted));
                for property_ix in found.iter() {
                    let mut run = Run::new(self.system, &mut model.network);
                    let taken = labels.iter().try_for_each(|label| run.take(&mut model.network, *label));
                    self.offer(property_ix, taken.and_then(|()| run.until_finding(property_ix)));
                }
                (number, steps, muted) = (number + 1, steps + labels.len() + 1, muted.union(found));
                self.note(&model.network, model.bytes());
                self.poll(&model.network.graphs)?;
            }
            let news = model.network.graphs.known().len() - known_count;
            if news * NEWS_DIVISOR <= known_count {
                break;
            }
        }
        Ok(())
    }

    /// Runs a round. Returns whether it counts.
    fn search(&mut self, mut round: Round<'_, '_>, due: &mut usize) -> Result<bool, StopReason> {
        let (wanted, mut tries) = (self.open, vec![0; self.system.properties().len()]);
        let (mut sighted, mut muted, initial) =
            (PropertySet::EMPTY, PropertySet::EMPTY, round.stored.state(0).to_vec());
        let mut candidates =
            vec![Unconfirmed { properties: round.model.findings(&initial, self.safety(muted).in_states), edge: None }];
        let mut open = self.safety(muted);
        loop {
            for Unconfirmed { properties, edge } in candidates.drain(..) {
                for property_ix in properties.intersection(self.open).without(muted).iter() {
                    (sighted, tries[property_ix]) = (sighted.with(property_ix), tries[property_ix] + 1);
                    let mut stem =
                        edge.map(|edge| round.stored.path_to(round.stored.edge(edge).from)).unwrap_or_default();
                    stem.extend(edge);
                    let run = Run::of_edges(self.system, &mut round, &stem, &[]);
                    self.offer(property_ix, run.and_then(|run| run.until_finding(property_ix)));
                    // Wrong answers can cause any number of findings.
                    muted = if tries[property_ix] < REPLAYS_MAX { muted } else { muted.with(property_ix) };
                    open = self.safety(muted);
                }
            }
            self.proof.statistics.distinct = round.stored.len() as u64;
            if self.is_due(&round.model.network.graphs) {
                self.note(&round.model.network, round.bytes());
                self.report(&round.model.network.graphs, round.queued_count() as u64)?;
            }
            // With fewer properties, more steps may commute.
            if self.open != wanted {
                return Ok(false);
            } else if round.stored.len() >= *due {
                *due *= CONFIRMED_FACTOR;
                if !round.confirm(&mut |graphs| self.poll(graphs))? {
                    return Ok(false);
                }
            }
            if !round.expand(open, &mut candidates) {
                self.note(&round.model.network, round.bytes());
                return self.conclude(&mut round, sighted);
            }
        }
    }

    /// Decides what a finished round can decide. Returns whether it counts.
    fn conclude(&mut self, round: &mut Round<'_, '_>, sighted: PropertySet) -> Result<bool, StopReason> {
        if !round.confirm(&mut |graphs| self.poll(graphs))? {
            return Ok(false);
        }
        let (watched, in_ends) =
            (self.watched, self.that_show_in(ShowsIn::Deadlock).union(self.that_show_in(ShowsIn::Graph)));
        let mut poll = |graphs: &Graphs<'_>| self.poll(graphs);
        let mut ends = Ends::new(round, &mut poll);
        let endings = in_ends.iter().map(|ix| Ok((ix, ends.decide(ix, watched.contains(ix))?)));
        let endings: Vec<_> = endings.collect::<Result<_, StopReason>>()?;
        // The exchanges must preserve these results too.
        if !round.confirm(&mut |graphs| self.poll(graphs))? {
            return Ok(false);
        }
        self.report(&round.model.network.graphs, 0)?;
        let mut unproved = sighted;
        let mut again = PropertySet::EMPTY;
        let declined = self.with_unfair_timers(&mut round.model.network.graphs, in_ends)?;
        for (ix, ending) in endings {
            let kind = self.system.properties()[ix].kind;
            let may_watch = kind != PropertyKind::NoDeadlock && !watched.contains(ix);
            let is_vacuous =
                || matches!(self.system.vacuity(ix), Some(Vacuity::NothingPending | Vacuity::NeverTriggered));
            match ending {
                Ending::Holds | Ending::Unwatched if declined.contains(ix) => unproved = unproved.with(ix),
                // A state that was skipped may have work for the property.
                Ending::Holds if may_watch && is_vacuous() => again = again.with(ix),
                Ending::Holds => {}
                Ending::Unwatched => again = again.with(ix),
                Ending::Panics { stem } => {
                    let run = Run::of_edges(self.system, round, &stem, &[]);
                    self.offer(ix, run.and_then(|run| run.until_panic(ix)));
                    unproved = unproved.with(ix);
                }
                Ending::Suspect { stem, cycle } => {
                    let (declared, run) =
                        (self.system.properties()[ix].fairness, Run::of_edges(self.system, round, &stem, &cycle));
                    let run = run.filter(|_| !kind.assumes_fairness() || self.fairness.over(declared) == declared);
                    self.offer(ix, run.and_then(|run| settled(self.system, &run.into_path(), ix)));
                    let set = if may_watch && kind.assumes_fairness() { &mut again } else { &mut unproved };
                    *set = set.with(ix);
                }
            }
        }
        self.proof.cleared = self.proof.cleared.union(self.open.without(unproved).without(again));
        self.proof.unreal = self.proof.unreal.union(self.open.intersection(unproved));
        (self.open, self.watched) = (self.open.intersection(again), watched.union(again));
        Ok(true)
    }

    /// Those of the deadlock and liveness properties for which some timer need not fire.
    fn with_unfair_timers(&mut self, graphs: &mut Graphs<'_>, open: PropertySet) -> Result<PropertySet, StopReason> {
        let cards = self.system.properties();
        let weak = open.filter(|ix| {
            cards[ix].kind.assumes_fairness() && self.fairness.over(cards[ix].fairness).timers < Level::Strong
        });
        let (declined, obstacle) = if !open.is_empty() && timers::has_optional(graphs) {
            (open, "an action or a timer is not fair")
        } else if !weak.is_empty() && timers::may_starve(graphs, &mut |graphs| self.poll(graphs))? {
            (weak, "a timer may be set again forever")
        } else {
            return Ok(PropertySet::EMPTY);
        };
        self.proof.obstacle = Some(obstacle.to_owned());
        Ok(declined)
    }

    /// Closes a property if the supervisor accepts the path to its finding.
    fn offer(&mut self, property_ix: usize, path: Option<Path>) {
        if self.open.contains(property_ix) && path.is_some_and(|path| self.supervisor.found(property_ix, path)) {
            self.open = self.open.without(PropertySet::EMPTY.with(property_ix));
        }
    }

    fn note(&mut self, network: &Network<'_>, bytes: usize) {
        let statistics = &mut self.proof.statistics;
        statistics.generated = network.step_count();
        statistics.peak_bytes = statistics.peak_bytes.max((bytes + self.system.table_bytes()) as u64);
    }

    #[inline]
    fn is_due(&self, graphs: &Graphs<'_>) -> bool {
        graphs.work() >= self.reported_work + REPORT_WORK
    }

    #[inline]
    fn poll(&mut self, graphs: &Graphs<'_>) -> Result<(), StopReason> {
        if self.is_due(graphs) { self.report(graphs, 0) } else { Ok(()) }
    }

    fn report(&mut self, graphs: &Graphs<'_>, queued: u64) -> Result<(), StopReason> {
        if let Some(obstacle) = graphs.obstacle() {
            self.proof.obstacle = Some(obstacle.clone());
            return Err(StopReason::Reduced);
        }
        let statistics = &mut self.proof.statistics;
        statistics.peak_bytes = statistics.peak_bytes.max(graphs.bytes() as u64);
        let work = graphs.work() - std::mem::replace(&mut self.reported_work, graphs.work());
        self.open = self.open.intersection(self.supervisor.report(work, statistics, queued)?);
        Ok(())
    }
}
