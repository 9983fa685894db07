//! Tests that the observation of a [real node](crate::machine) contains everything that affects its behaviour.
//!
//! *Twins* are nodes with the same observation and different inputs. The search continues with one of them, the
//! *representative*. Afterwards, live nodes run every pair of a step into a state and a step out of it, some longer
//! random paths, and many repetitions of the steps that keep the observation. Nodes with a fingerprint are also
//! [explored alone](super::solo). Each step must have the same result as on the representative: the same observation,
//! and the same saves and messages in the same order.
//!
//! A counterexample consists of steps of representatives, so it is run on live nodes too.

use std::sync::OnceLock;

use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

use super::paths::Graph;
use super::solo::{STEPS_MAX, explore};
use super::{GoOn, first};
use crate::behaviour::{Command, Input, Kind, Reaction, Reason};
use crate::cluster::nodes::{Logged, NodeCall, NodeEvent, NodeGraphs, entries};
use crate::cluster::steps::{Step, Steps};
use crate::machine::{Recording, alive, live_fingerprint, live_inputs, recorded};
use crate::running::starting;
use crate::sort::Arrange;
use crate::system::{Evidence, Observation, Value, Word};

/// The number of paths that are in memory at once.
const BATCH_PATHS: usize = 1 << 12;

/// A call of a handler. All numbers but `node` are those of the behaviour.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum LiveStep {
    Boot { node: usize, disk: Option<u32>, is_restart: bool },
    Handle { node: usize, state: u32, input: Input },
}

impl LiveStep {
    fn node(self) -> usize {
        match self {
            Self::Boot { node, .. } | Self::Handle { node, .. } => node,
        }
    }

    fn source(self) -> Option<u32> {
        match self {
            Self::Boot { .. } => None,
            Self::Handle { state, .. } => Some(state),
        }
    }
}

/// What a handler did, or the message of its panic.
type Response = Result<Reaction, String>;

/// A step that twins are compared on.
struct Edge {
    step: LiveStep,
    /// The response of the representative.
    expected: OnceLock<Response>,
    /// Set once a live node has given that response.
    recording: OnceLock<Option<Box<dyn Recording>>>,
}

/// Between two saves, the order of messages to different receivers has no effect.
fn normalised(mut reaction: Reaction) -> Reaction {
    let receiver = |command: &Command| if let Command::Send { to, .. } = command { Some(*to) } else { None };
    for sends in reaction.commands.split_mut(|command| receiver(command).is_none()) {
        sends.arrange_by_key(receiver);
    }
    reaction
}

/// Compares twins. Returns what that has shown about the observations, unless there are no real nodes.
///
/// # Errors
/// A description of two twins that behave differently.
pub(crate) fn confirm_twins(graphs: &NodeGraphs, go_on: GoOn<'_>) -> Result<Option<Observation>, String> {
    if !graphs.has_real_nodes() {
        return Ok(None);
    }
    let steps = real_steps(graphs);
    let graph = Graph::new(steps.iter().map(|(step, target)| (step.source(), *target)));
    let edge = |step| Edge { step, expected: OnceLock::new(), recording: OnceLock::new() };
    let edges: Vec<Edge> = steps.into_keys().map(edge).collect();
    let is_timer = |edge: usize| matches!(edges[edge].step, LiveStep::Handle { input: Input::Timer(_), .. });
    let is_draw = |edge: usize| matches!(edges[edge].step, LiveStep::Handle { input: Input::Option { .. }, .. });
    let paths = graph.covering_paths().chain(graph.random_paths()).chain(graph.repeating_paths(is_timer, is_draw));
    let mut paths = paths.peekable();
    while paths.peek().is_some() && go_on() {
        let batch: Vec<Vec<usize>> = paths.by_ref().take(BATCH_PATHS).collect();
        if let Some(difference) = first(batch.len(), go_on, &|ix| compare_twins(graphs, &edges, &batch[ix])) {
            return Err(difference);
        }
    }
    explore(&graph, STEPS_MAX, go_on, &|path| fingerprint_after(graphs, &edges, path)).map(Some)
}

/// The response of the representative. Not to be called within [`alive`].
fn expected_of<'e>(graphs: &NodeGraphs, Edge { step, expected, .. }: &'e Edge) -> &'e Response {
    expected.get_or_init(|| known_response(graphs, *step).unwrap_or_else(|| respond(graphs, *step)))
}

/// Runs a path from a boot on a live node, and returns its fingerprint.
///
/// # Errors
/// A description of the first step that differs from that of the representative.
fn fingerprint_after(graphs: &NodeGraphs, edges: &[Edge], path: &[usize]) -> Result<Option<u64>, String> {
    let steps: Vec<LiveStep> = path.iter().map(|edge| edges[*edge].step).collect();
    let node = steps[0].node();
    let (responses, fingerprint) = alive(|| {
        let responses = follow(graphs, &steps);
        // No step follows a panic, so any fingerprint will do.
        let has_panicked = responses.last().is_some_and(Result::is_err);
        (responses, if has_panicked { Ok(Some(0)) } else { graphs.guarded(node, || live_fingerprint(node)) })
    });
    match path.iter().zip(&responses).position(|(edge, response)| response != expected_of(graphs, &edges[*edge])) {
        Some(at) => Err(describe_twins(graphs, &steps[..=at])),
        None => fingerprint.map_err(|panic| format!("`fingerprint` of {} panicked: {panic}", graphs.name(node))),
    }
}

/// Runs a path of one node on a live node. Describes the first step that differs from that of the representative.
fn compare_twins(graphs: &NodeGraphs, edges: &[Edge], path: &[usize]) -> Option<String> {
    let (mut compared, mut state) = (Vec::with_capacity(path.len()), edges[*path.first()?].step.source());
    for edge in path.iter().map(|edge| &edges[*edge]) {
        // A message that is wrongly declared stale leads elsewhere. The check of reductions reports that.
        if edge.step.source() != state {
            break;
        }
        let expected = expected_of(graphs, edge);
        compared.push((edge, expected));
        state = expected.as_ref().ok().map(|reaction| reaction.state);
    }
    let difference = || alive(|| compared.iter().position(|(edge, expected)| !responds_with(graphs, edge, expected)));
    let at = difference()?;
    // A recording has more than a response: it includes what an actor around the real node drops.
    let steps: Vec<LiveStep> = compared.iter().map(|(edge, _)| edge.step).collect();
    let responses = alive(|| follow(graphs, &steps));
    let shown = responses.iter().zip(&compared).position(|(response, (_, expected))| response != *expected);
    // A difference that does not come again shows that the node is not deterministic.
    let at = shown.or_else(|| (difference() != Some(at)).then_some(at))?;
    Some(describe_twins(graphs, &steps[..=at]))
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

/// Runs a path of the cluster on live nodes.
///
/// # Errors
/// A description of the first step in which a live node differs from the representative.
pub(crate) fn confirm_on_live_nodes(steps: &Steps, states: &[Box<[Word]>], indexes: &[usize]) -> Result<(), String> {
    let (graphs, nodes) = (steps.graphs(), 0..steps.rules().node_count());
    if !graphs.has_real_nodes() {
        return Ok(());
    }
    // Nodes share no state, so each runs its own steps.
    let mut paths: Vec<_> = nodes.map(|node| vec![LiveStep::Boot { node, disk: None, is_restart: false }]).collect();
    for (state, index) in states.iter().zip(indexes) {
        let Step::OfNode(node, step) = steps.nth_step(state, *index) else { continue };
        let Some(event) = steps.event(node, &step, state[node]) else { continue };
        let call = graphs.call(node, steps.words().state(node, state[node]), graphs.begun(node, event));
        paths[node].extend(step_of(graphs, &call));
    }
    for path in paths {
        let live = alive(|| follow(graphs, &path));
        if let Some(at) = path.iter().zip(live).position(|(step, live)| live != respond(graphs, *step)) {
            return Err(describe_twins(graphs, &path[..=at]));
        }
    }
    Ok(())
}

/// The steps of real nodes that the search relied on, each with the state after it.
fn real_steps(graphs: &NodeGraphs) -> IndexMap<LiveStep, Option<u32>, FxBuildHasher> {
    let is_real: Vec<bool> = (0..graphs.rules().node_count()).map(|node| graphs.is_real(node)).collect();
    // A message that was discarded as stale counts as an input in every later state. Asking logs the declarations.
    for node in (0..is_real.len()).filter(|node| is_real[*node] && graphs.rules().drops_stale()) {
        let messages = 0..graphs.message_count(node) as u32;
        let declare =
            |state: usize| messages.clone().for_each(|message| _ = graphs.is_stale(node, state as u32, message));
        crate::parallel::for_each(0..graphs.state_count(node), declare);
    }
    let mut steps = IndexMap::default();
    for entry in entries(&graphs.journal().numbers()) {
        let (node, before, event, after) = match entry {
            Logged::Handled { node, state, event, after, .. } => (node, state, event, after),
            Logged::Declared { node, state, message, is_stale: true } => {
                (node, state, NodeEvent::Deliver(message), state)
            }
            Logged::Declared { .. } | Logged::Corrupted { .. } | Logged::Recorded { .. } | Logged::Renamed { .. } => {
                continue;
            }
        };
        let step = step_of(graphs, &graphs.call(node, graphs.state(node, before), event));
        let Some(step) = step.filter(|step| is_real[node] && !steps.contains_key(step)) else { continue };
        let target = graphs.state(node, after).actor_state();
        steps.insert(step, target);
        // With symmetry, the search can enter a state at one node and leave its image at another.
        let Some(group) = graphs.rules().group() else { continue };
        for images in group.others().map(|permutation| group.images(permutation)) {
            let target = target.map(|state| graphs.behaviour().rename(Kind::State, state, images));
            steps.entry(renamed_step(graphs, step, images)).or_insert(target);
        }
    }
    steps
}

/// The step of a call; `None` if no handler runs to its end.
fn step_of(graphs: &NodeGraphs, call: &NodeCall) -> Option<LiveStep> {
    let node = call.node;
    match graphs.reason(call)? {
        Reason::Start => Some(LiveStep::Boot { node, disk: call.before.storage, is_restart: false }),
        Reason::Restart => Some(LiveStep::Boot { node, disk: call.before.storage, is_restart: true }),
        Reason::Input(input) => Some(LiveStep::Handle { node, state: call.before.actor_state()?, input }),
        Reason::Crash => None,
    }
}

fn renamed_step(graphs: &NodeGraphs, step: LiveStep, images: &[u8]) -> LiveStep {
    let rename = |kind, number| graphs.behaviour().rename(kind, number, images);
    let node = usize::from(images[step.node()]);
    match step {
        LiveStep::Boot { disk, is_restart, .. } => {
            LiveStep::Boot { node, disk: disk.map(|disk| rename(Kind::Storage, disk)), is_restart }
        }
        LiveStep::Handle { state, input, .. } => {
            let input = match input {
                Input::Message(message) => Input::Message(rename(Kind::Message, message)),
                Input::Timer(timer) => Input::Timer(rename(Kind::Timer, timer)),
                Input::Option { .. } => input,
            };
            LiveStep::Handle { node, state: rename(Kind::State, state), input }
        }
    }
}

/// What the representative did during the search, if that was kept.
fn known_response(graphs: &NodeGraphs, step: LiveStep) -> Option<Response> {
    let LiveStep::Handle { node, state, input } = step else { return None };
    graphs.known_reaction(node, state, input).map(normalised).map(Ok)
}

/// Runs a step: on the live node within [`alive`], and on the representative otherwise.
fn respond(graphs: &NodeGraphs, step: LiveStep) -> Response {
    let reaction = graphs.guarded(step.node(), || match step {
        LiveStep::Boot { node, disk, is_restart } => starting(is_restart, || graphs.behaviour().start(node, disk)),
        LiveStep::Handle { node, state, input } => graphs.behaviour().react(node, state, input),
    })?;
    Ok(normalised(reaction))
}

/// Runs a path of one node, until the node is not in the state that the next step needs.
fn follow(graphs: &NodeGraphs, path: &[LiveStep]) -> Vec<Response> {
    let mut responses: Vec<Response> = Vec::with_capacity(path.len());
    for step in path {
        if let (Some(source), Some(previous)) = (step.source(), responses.last())
            && !previous.as_ref().is_ok_and(|reaction| reaction.state == source)
        {
            break;
        }
        responses.push(respond(graphs, *step));
    }
    responses
}

/// Describes a path of one node whose last step differs from that of the representative.
fn describe_twins(graphs: &NodeGraphs, path: &[LiveStep]) -> String {
    let last = *path.last().expect("a path has a step");
    let name = graphs.name(last.node());
    let (inputs, expected) = run_live(graphs, &[last]);
    // The shortest suffix that shows the difference.
    let mut runs = (0..path.len() - 1).rev().map(|start| run_live(graphs, &path[start..]));
    let twin = runs.find(|(_, response)| *response != expected);
    let is_repeatable = respond(graphs, last) == expected;
    let (Some((twin_inputs, response)), LiveStep::Handle { state, .. }, true) = (twin, last, is_repeatable) else {
        return format!("{name} is not deterministic: it gives different results for the inputs {inputs}");
    };
    let or_symmetry = if graphs.rules().group().is_some() { ", or the nodes are not symmetric" } else { "" };
    let sentence = format!(
        "the observation of {name} is incomplete{or_symmetry}: two runs reach {}, and then differ in their last \
         step. Run 1: {inputs}. It {}. Run 2: {twin_inputs}. It {}. Add the state that distinguishes them to `see`",
        graphs.behaviour().value(Kind::State, state),
        describe_response(graphs, state, &expected),
        describe_response(graphs, state, &response),
    );
    Evidence::new(sentence).with_names(|id| graphs.name_of(id)).sentence
}

/// Runs a path of one node. Returns its inputs since it booted, and its last response.
fn run_live(graphs: &NodeGraphs, path: &[LiveStep]) -> (String, Response) {
    alive(|| {
        let last = path.iter().map(|step| respond(graphs, *step)).reduce(|_, next| next).expect("a path has a step");
        let inputs = live_inputs(path[0].node()).unwrap_or_default();
        let text = |same: &[Value]| match same.len() {
            1 => same[0].to_string(),
            count => format!("{} ({count} times)", same[0]),
        };
        (inputs.chunk_by(PartialEq::eq).map(text).collect::<Vec<_>>().join(", "), last)
    })
}

fn describe_response(graphs: &NodeGraphs, before: u32, response: &Response) -> String {
    let reaction = match response {
        Ok(reaction) => reaction,
        Err(panic) => return format!("panics: {panic}"),
    };
    let text = |kind, number: &u32| graphs.behaviour().value(kind, *number);
    let effects = reaction.commands.iter().filter_map(|command| match command {
        Command::Send { to, message } => Some(format!("sends {} to Id({to})", text(Kind::Message, message))),
        Command::Save(disk) => Some(format!("saves {}", text(Kind::Storage, disk))),
        Command::Choose { option_count: count @ 2.., .. } => Some(format!("draws a number below {count}")),
        Command::Choose { .. } | Command::SetTimer { .. } | Command::CancelTimer(_) | Command::Sync(_) => None,
    });
    let change = if reaction.state == before {
        "keeps its state".to_owned()
    } else {
        format!("becomes {}", text(Kind::State, &reaction.state))
    };
    effects.chain([change]).collect::<Vec<_>>().join(", ")
}
