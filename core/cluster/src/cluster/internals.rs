//! How does a cluster do the internal jobs of a system?
//!
//! Most methods pass the question to one layer: `rules` (network and faults), `graphs` (single nodes, and the cached calls
//! of their code), `words` (the meaning of the state vector), `judge` (properties) or `steps` (transitions). For example,
//! word `n` of a state belongs to node `n`. So `has_failed_node` asks `words` for the node behind each of the first words.
//!
//! A *real node* runs production code, and is compared by an observation of it. *Twins* are real nodes with the same
//! observation, and must behave alike. An *orbit* is a set of states that differ only in the names of nodes.

use quorate_system::refusal::{Breakdown, Refusal};
use quorate_system::system::{
    Action, BareSystem, Batch, BatchExpansion, Caveat, CodeFailures, ConditionVerifier, Conflict, Feature,
    FormerTraces, Labeller, Merging, ModelNotes, NodeSystem, Oversight, Preserved, ReductionViews, SearchLog,
    Shortcuts, Snapshot, StarSystem, SymmetryVerifier, TimerClaims, TimerFairness, Verifiers, Word, WorkMeter,
};

use super::any::AnyCluster;
use super::declarations::former_action;
use super::judge::Activity;
use super::star::Star;
use super::steps::{BareSteps, HeldCalls, Shortcut};
use super::unlinked::Unlinked;
use super::verify::Verifier;
use super::withheld::{kindnesses, premises, withheld};
use crate::behaviour::{MessageReading, NodeView};
use crate::model::Countdown;

/// The work of a step, in plain steps, if timers wait for answers. Each such timer looks ahead, in every state.
const WAITING_STEP_WORK: u64 = 24;
/// The work of a step of an `ActorModel`, in plain steps. Its boundary is evaluated on the whole state after each step.
const STATERIGHT_STEP_WORK: u64 = 32;
/// The work of trying one event of a node, in plain steps: it is sorted among the others, and its effect is looked up.
const EVENT_WORK: u64 = 10;

impl WorkMeter for AnyCluster {
    fn code_work(&self) -> u64 {
        // With a choice by number, the threads decide which member of an orbit is expanded, and so which code runs.
        if self.represents_by_content() { self.steps.graphs().code_work() } else { 0 }
    }

    fn condition_work(&self) -> u64 {
        self.steps.judge().condition_work()
    }

    fn event_work(&self) -> u64 {
        if self.represents_by_content() { self.steps.words().event_count() * EVENT_WORK } else { 0 }
    }

    fn step_work(&self) -> u64 {
        if self.behaviour().outline().has_stateright_conditions {
            STATERIGHT_STEP_WORK
        } else if self.steps.rules().has_timeouts() {
            WAITING_STEP_WORK
        } else {
            1
        }
    }
}

impl BatchExpansion for AnyCluster {
    fn expand_batch(&self, batch: &mut Batch) -> bool {
        self.steps.expand_batch(batch)
    }
}

impl TimerFairness for AnyCluster {
    fn timer_claims(&self, state: &[Word]) -> TimerClaims {
        self.steps.timer_claims(state)
    }
}

impl ReductionViews for AnyCluster {
    fn features(&self) -> Vec<Feature> {
        super::features::of(&self.steps)
    }

    fn nodes(&self) -> Option<Box<dyn NodeSystem + '_>> {
        Some(Box::new(Unlinked::new(&self.steps)))
    }

    fn star(&self, conflicts: &[Conflict]) -> Option<Box<dyn StarSystem + '_>> {
        Some(Box::new(Star::new(&self.steps, conflicts)?))
    }

    fn bare(&self) -> Option<Box<dyn BareSystem + '_>> {
        let is_covered = ReductionViews::features(self).into_iter().all(Feature::has_bare_steps);
        is_covered.then(|| Box::new(BareSteps::new(&self.steps)) as _)
    }

    fn bare_with_calls(&self) -> Option<Box<dyn BareSystem + '_>> {
        self.bare()?;
        Some(Box::new(HeldCalls::new(&self.steps)?))
    }

    fn most_copies(&self, state: &[Word]) -> usize {
        let nodes = 0..self.steps.rules().node_count();
        nodes.map(|node| self.steps.words().most_copies(node, state[node])).max().unwrap_or(0)
    }
}

impl Verifiers for AnyCluster {
    fn condition_verifier(&self) -> Option<Box<dyn ConditionVerifier + '_>> {
        Some(Box::new(super::judge::ConditionImages::new(self.steps.judge())))
    }

    fn symmetry_verifier(&self, preserved: Preserved) -> Option<Box<dyn SymmetryVerifier + '_>> {
        // Other clusters of this instance may have verified some orbits already.
        let passed_orbits = self.passed_orbits.get().map(|shared| &**shared);
        Some(Box::new(Verifier::new(self.steps.words(), preserved).sharing(passed_orbits)))
    }
}

/// The shorter ticks of the model that divide the tick of this check, which need not be the model's own.
fn finer_ticks_ms(cluster: &AnyCluster) -> Vec<u32> {
    let Some(timing) = cluster.environment().timing() else { return Vec::new() };
    let declared = cluster.behaviour().outline().finer_ticks_ms.iter().copied();
    declared.filter(|ms| *ms < timing.tick_ms && timing.tick_ms.is_multiple_of(*ms)).collect()
}

/// See [`Shortcuts::exact_tick_ms`]. The time that is left until a deadline can be any number of milliseconds.
fn exact_tick_ms(cluster: &AnyCluster) -> Option<u32> {
    let outline = cluster.behaviour().outline();
    let counting_down = &cluster.steps.rules().targets().counting_down;
    let reads_deadlines =
        outline.countdowns.iter().any(|(node, countdown)| counting_down[*node] && *countdown > Countdown::ForRestarts);

    if reads_deadlines { Some(1) } else { outline.exact_tick_ms }
}

impl SearchLog for AnyCluster {
    fn largest_pile(&self) -> Option<usize> {
        self.steps.words().largest_pile()
    }

    fn is_lone_dynamic_node(&self) -> bool {
        let graphs = self.steps.graphs();
        let behaviour = graphs.behaviour();
        behaviour.is_dynamic() && behaviour.outline().members.len() == 1 && graphs.message_count(0) == 0
    }

    fn largest_node(&self) -> Option<(&str, usize)> {
        let graphs = self.steps.graphs();
        let nodes = 0..graphs.behaviour().outline().members.len();
        nodes.map(|node| (graphs.name(node), graphs.state_count(node))).max_by_key(|(_, count)| *count)
    }

    fn shortcuts(&self) -> Shortcuts {
        let outline = self.steps.graphs().behaviour().outline();
        Shortcuts {
            has_presumed_answer: self.steps.shortcuts().contains(Shortcut::PresumedAnswer),
            has_barred_timeout: self.steps.shortcuts().contains(Shortcut::BarredTimeout),
            has_looping_wait: self.steps.shortcuts().contains(Shortcut::LoopingWait),
            has_stopped_time: self.steps.shortcuts().contains(Shortcut::StoppedTime),
            withheld: withheld(&self.steps),
            seeing_ignored: self.steps.judge().seeing_ignored_messages(MessageReading::Reads),
            may_see_ignored: self.steps.judge().seeing_ignored_messages(MessageReading::NotYet),
            finer_ticks_ms: finer_ticks_ms(self),
            exact_tick_ms: exact_tick_ms(self),
            is_tick_inferred: outline.is_tick_inferred,
            default_late: outline.default_late,
            plain_assumptions: outline.plain_assumptions(),
            retry_bound: outline.retry_bound,
        }
    }

    fn unused(&self) -> Vec<Oversight> {
        let is_timed = self.steps.rules().environment().timing().is_some();
        let graphs = self.steps.graphs();
        let mut unused = graphs.behaviour().unused(is_timed);

        // A model in another process names the lines that never ran, which says more.
        if !graphs.behaviour().is_dynamic() {
            unused.extend(
                Activity(graphs).idle_roles().into_iter().map(|role| Oversight::IdleRole { role: role.to_owned() }),
            );
        }
        unused
    }

    fn hashed_calls(&self) -> Vec<(u64, u64)> {
        self.steps.graphs().hashed_calls()
    }
}

impl CodeFailures for AnyCluster {
    fn breakdown(&self, before: Option<&[Word]>, state: &[Word], property: usize) -> Option<Breakdown> {
        self.steps.judge().breakdown(before, state, property)
    }

    fn has_failed_node(&self, state: &[Word]) -> bool {
        (0..self.steps.rules().node_count()).any(|node| self.steps.words().state(node, state[node]).has_failed())
    }

    fn refusal(&self) -> Option<Refusal> {
        self.steps.graphs().refusal()
    }
}

impl ModelNotes for AnyCluster {
    fn omissions(&self, is_complete: bool) -> Vec<Caveat> {
        let mut omissions = self.steps.graphs().behaviour().omissions(is_complete);
        for caveat in premises(&self.steps).chain(kindnesses(&self.steps)) {
            if !omissions.contains(&caveat) {
                omissions.push(caveat);
            }
        }
        omissions
    }

    fn labeller(&self) -> Option<Box<dyn Labeller + '_>> {
        Some(
            self.steps
                .graphs()
                .behaviour()
                .labeller(Box::new(|state: &[Word], node: usize| node_view(self, state, node))),
        )
    }
}

/// A node of `state`, as the protocol's code sees it. `None` if a handler of the node has failed.
fn node_view(cluster: &AnyCluster, state: &[Word], node: usize) -> Option<NodeView> {
    let node_state = cluster.steps.words().state(node, state[node]);
    (!node_state.has_failed()).then(|| node_state.view())
}

impl FormerTraces for AnyCluster {
    fn former_action(&self, state: &[Word], index: usize) -> Option<Action> {
        former_action(&self.steps, state, index)
    }

    fn former_snapshot(&self, _: &[Word]) -> Option<Snapshot> {
        None
    }
}
