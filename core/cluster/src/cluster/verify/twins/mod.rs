//! Tests that the observation of a [real node](crate::machine) contains everything that affects its behaviour.
//!
//! *Twins* are nodes with the same observation and different inputs. The search continues with one of them, the
//! *representative*. While it runs, live nodes run every pair of a step into a state and a step out of it. After it,
//! they also run some longer random paths, and many repetitions of the steps that keep the observation. Nodes with a
//! fingerprint are also [explored alone](solo). Each step must have the same result as on the representative: the same
//! observation, and the same saves and messages in the same order.
//!
//! A counterexample consists of steps of representatives, so it is run on live nodes too.
//!
//! | file | contains |
//! |---|---|
//! | `live` | the steps of real nodes, and their responses |
//! | `paths`, `solo` | the paths on which twins are compared |
//! | `minimise`, `possible` | short runs that show a difference; the search for them in the cluster |
//! | `report` | the text |

mod live;
mod minimise;
mod paths;
mod possible;
mod report;
mod solo;

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::iter::StepBy;
use std::sync::OnceLock;

use parking_lot::Mutex;
use quorate_system::system::{Observation, Unsound, Word};

use self::live::{
    LiveStep, Response, Taken, expected, first_difference, follow, nth_live_step, relied_steps, respond, taken_steps,
};
use self::paths::Graph;
use self::solo::{STEPS_MAX, explore};
use super::{ShouldContinue, first};
use crate::behaviour::Input;
use crate::cluster::nodes::NodeGraphs;
use crate::cluster::steps::Steps;
use crate::machine::{Recording, alive, live_fingerprint, live_is_dumped, recorded};

/// The number of paths that are in memory at once.
const BATCH_PATHS: usize = 1 << 12;
/// For nodes that are observed by a dump: about how many steps are compared between two levels, and after the search.
const EARLY_SAMPLE_STEPS: usize = 1 << 10;
const SAMPLE_STEPS: usize = 1 << 15;

/// What the comparison of twins has shown so far. All errors are descriptions of two twins that behave differently.
#[derive(Default)]
pub(crate) struct Twins {
    /// All pairs of these steps are compared.
    covered: Mutex<Taken>,
    /// The first difference. Describing one is expensive, and walks can hit many.
    report: OnceLock<Unsound>,
}

/// A step that twins are compared on.
struct Edge {
    step: LiveStep,
    /// The response of the representative.
    expected: OnceLock<Response>,
    /// Set once a live node has given that response.
    recording: OnceLock<Option<Box<dyn Recording>>>,
}

/// Why the exploration of fingerprints failed.
enum Failure {
    /// The last step of this path differs from that of the representative.
    Differs(Vec<LiveStep>),
    Panic(Unsound),
}

impl Twins {
    /// Compares twins on the steps that an unfinished search has taken since the last call.
    pub(crate) fn compare_new(&self, graphs: &NodeGraphs, should_continue: ShouldContinue<'_>) -> Result<(), Unsound> {
        if !graphs.has_real_nodes() {
            return Ok(());
        }
        let steps = taken_steps(graphs);
        let (graph, edges) = graph_of(&steps);
        let are_covered = self.are_covered(&steps);
        let sample = are_dumped(graphs).then_some(EARLY_SAMPLE_STEPS);
        self.compare_on(
            graphs,
            &steps,
            &edges,
            should_continue,
            sampled(|| graph.covering_paths(&are_covered), sample),
        )?;
        if sample.is_none() && should_continue() {
            *self.covered.lock() = steps;
        }
        Ok(())
    }

    /// Compares twins after a search. Returns what that has shown, unless there are no real nodes.
    pub(crate) fn compare_all(
        &self,
        graphs: &NodeGraphs,
        should_continue: ShouldContinue<'_>,
    ) -> Result<Option<Observation>, Unsound> {
        if let Some(report) = self.report.get() {
            return Err(report.clone());
        }
        if !graphs.has_real_nodes() {
            return Ok(None);
        }
        let steps = relied_steps(graphs);
        let (graph, edges) = graph_of(&steps);
        let are_covered = self.are_covered(&steps);
        let is_timer = |edge: usize| matches!(edges[edge].step, LiveStep::Handle { input: Input::Timer(_), .. });
        let is_draw = |edge: usize| matches!(edges[edge].step, LiveStep::Handle { input: Input::Option { .. }, .. });
        let sample = are_dumped(graphs).then_some(SAMPLE_STEPS);
        let paths = sampled(|| graph.covering_paths(&are_covered), sample).chain(graph.random_paths());
        let paths = paths.chain(sampled(|| graph.repeating_paths(is_timer, is_draw), sample));
        self.compare_on(graphs, &steps, &edges, should_continue, paths)?;
        match explore(&graph, STEPS_MAX, should_continue, &|path| fingerprint_after(graphs, &edges, path)) {
            Ok(observation) => Ok(Some(observation)),
            Err(Failure::Differs(path)) => Err(self.report(graphs, &|| steps.clone(), &path)),
            Err(Failure::Panic(error)) => Err(error),
        }
    }

    /// Runs a path of the cluster on live nodes.
    pub(crate) fn confirm_path(&self, steps: &Steps, states: &[Box<[Word]>], indexes: &[usize]) -> Result<(), Unsound> {
        let graphs = steps.graphs();
        if !graphs.has_real_nodes() {
            return Ok(());
        }
        // Nodes share no state, so each runs its own steps.
        let mut paths: Vec<_> = (0..steps.rules().node_count()).map(|node| vec![LiveStep::first_boot(node)]).collect();
        for step in states.iter().zip(indexes).filter_map(|(state, index)| nth_live_step(steps, state, *index)) {
            paths[step.node()].push(step);
        }
        match paths.iter().find_map(|path| Some(&path[..=first_difference(graphs, path)?])) {
            Some(path) => Err(self.report(graphs, &|| taken_steps(graphs), path)),
            None => Ok(()),
        }
    }

    /// Indexed like `steps`.
    fn are_covered(&self, steps: &Taken) -> Vec<bool> {
        let covered = self.covered.lock();
        steps.keys().map(|step| covered.contains_key(step)).collect()
    }

    fn compare_on(
        &self,
        graphs: &NodeGraphs,
        steps: &Taken,
        edges: &[Edge],
        should_continue: ShouldContinue<'_>,
        paths: impl Iterator<Item = Vec<usize>>,
    ) -> Result<(), Unsound> {
        let mut paths = paths.peekable();
        while paths.peek().is_some() && should_continue() {
            let batch: Vec<Vec<usize>> = paths.by_ref().take(BATCH_PATHS).collect();
            if let Some(path) = first(batch.len(), should_continue, &|ix| compare_twins(graphs, edges, &batch[ix])) {
                return Err(self.report(graphs, &|| steps.clone(), &path));
            }
        }
        Ok(())
    }

    fn report(&self, graphs: &NodeGraphs, steps: &dyn Fn() -> Taken, path: &[LiveStep]) -> Unsound {
        self.report.get_or_init(|| Unsound::RealNodes { report: report::describe(graphs, steps(), path) }).clone()
    }
}

/// Whether all real nodes are observed by a dump.
fn are_dumped(graphs: &NodeGraphs) -> bool {
    let is_dumped =
        |node| alive(|| respond(graphs, LiveStep::first_boot(node)).ok().and_then(|_| live_is_dumped(node)));
    (0..graphs.rules().node_count()).filter_map(is_dumped).all(|is_dumped| is_dumped)
}

/// All paths, or evenly spaced ones with about `step_count` steps.
fn sampled<I: Iterator<Item = Vec<usize>>>(paths: impl Fn() -> I, step_count: Option<usize>) -> StepBy<I> {
    let spacing = step_count.map_or(1, |count| paths().map(|path| path.len()).sum::<usize>().div_ceil(count));
    paths().step_by(spacing.max(1))
}

fn graph_of(steps: &Taken) -> (Graph, Vec<Edge>) {
    let edge = |step: &LiveStep| Edge { step: *step, expected: OnceLock::new(), recording: OnceLock::new() };
    (Graph::new(steps.iter().map(|(step, target)| (step.source(), *target))), steps.keys().map(edge).collect())
}

/// The response of the representative. Not to be called within [`alive`].
fn expected_of<'e>(graphs: &NodeGraphs, edge: &'e Edge) -> &'e Response {
    edge.expected.get_or_init(|| expected(graphs, edge.step))
}

/// Runs a path from a boot on a live node, and returns the hash of its fingerprint.
fn fingerprint_after(graphs: &NodeGraphs, edges: &[Edge], path: &[usize]) -> Result<Option<u64>, Failure> {
    let steps: Vec<LiveStep> = path.iter().map(|edge| edges[*edge].step).collect();
    let node = steps[0].node();
    let (responses, fingerprint) = alive(|| {
        let responses = follow(graphs, &steps);
        // No step follows a panic, so any fingerprint will do.
        let has_panicked = responses.last().is_some_and(Result::is_err);
        let fingerprint = || graphs.guarded(node, || live_fingerprint(node));
        (responses, if has_panicked { Ok(Some(String::new())) } else { fingerprint() })
    });
    let differs = |(edge, response): (&usize, &Response)| response != expected_of(graphs, &edges[*edge]);
    match (path.iter().zip(&responses).position(differs), fingerprint) {
        (Some(at), _) => Err(Failure::Differs(steps[..=at].to_vec())),
        (None, Err(panic)) => {
            Err(Failure::Panic(Unsound::FingerprintPanicked { node: graphs.name(node).to_string(), panic }))
        }
        // SipHash, because a collision would hide a node.
        (None, Ok(text)) => Ok(text.map(|text| BuildHasherDefault::<DefaultHasher>::default().hash_one(text))),
    }
}

/// Runs a path of one node on a live node. Returns it up to the first step that differs from the representative's.
fn compare_twins(graphs: &NodeGraphs, edges: &[Edge], path: &[usize]) -> Option<Vec<LiveStep>> {
    let mut compared = Vec::with_capacity(path.len());
    let mut state = edges[*path.first()?].step.source();
    for edge in path.iter().map(|edge| &edges[*edge]) {
        // A message that is wrongly declared stale leads elsewhere. The check of reductions reports that.
        if edge.step.source() != state {
            break;
        }
        let expected = expected_of(graphs, edge);
        compared.push((edge, expected));
        state = expected.as_ref().ok().map(|reaction| reaction.state);
    }
    let differs = |(edge, expected): &(&Edge, &Response)| !responds_with(graphs, edge, expected);
    let at = alive(|| compared.iter().position(differs))?;
    // A recording has more than a response: it includes what an actor around the real node drops.
    let steps: Vec<LiveStep> = compared.iter().map(|(edge, _)| edge.step).collect();
    let responses = alive(|| follow(graphs, &steps));
    let shown = responses.iter().zip(&compared).position(|(response, (_, expected))| response != *expected);
    // A difference that does not come again shows that the node is not deterministic. The steps before it are only
    // followed, because another thread may have recorded them on a twin meanwhile.
    let comes_again = || alive(|| follow(graphs, &steps[..at]) == responses[..at] && differs(&compared[at]));
    let at = shown.or_else(|| (!comes_again()).then_some(at))?;
    Some(steps[..=at].to_vec())
}

/// Runs a step on the live node, and compares its response.
fn responds_with(graphs: &NodeGraphs, Edge { step, recording, .. }: &Edge, expected: &Response) -> bool {
    if let Some(Some(recording)) = recording.get() {
        return graphs.guarded(step.node(), || recording.recurs()) == Ok(true);
    }
    let (response, made) = recorded(|| respond(graphs, *step));
    if response == *expected {
        recording.get_or_init(|| made.filter(|_| response.is_ok()));
    }
    response == *expected
}
