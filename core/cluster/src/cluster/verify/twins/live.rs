//! The steps of real nodes, and what they do on a live node and on the representative.

use indexmap::IndexMap;
use quorate_system::running::starting;
use quorate_system::sort::Arrange;
use quorate_system::system::Word;
use rustc_hash::FxBuildHasher;

use crate::behaviour::{Command, Input, Kind, Reaction, Reason};
use crate::cluster::nodes::{Logged, NodeCall, NodeEvent, NodeGraphs, entries};
use crate::cluster::steps::{Step, Steps};
use crate::machine::alive;

/// A call of a handler. All numbers but `node` are those of the behaviour.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum LiveStep {
    Boot { node: usize, disk: Option<u32>, is_restart: bool },
    Handle { node: usize, state: u32, input: Input },
}

impl LiveStep {
    pub(super) fn first_boot(node: usize) -> Self {
        Self::Boot { node, disk: None, is_restart: false }
    }

    pub(super) fn node(self) -> usize {
        match self {
            Self::Boot { node, .. } | Self::Handle { node, .. } => node,
        }
    }

    pub(super) fn source(self) -> Option<u32> {
        match self {
            Self::Boot { .. } => None,
            Self::Handle { state, .. } => Some(state),
        }
    }

    /// The step with the same input in another state.
    pub(super) fn from(self, state: u32) -> Self {
        match self {
            Self::Boot { .. } => self,
            Self::Handle { node, input, .. } => Self::Handle { node, state, input },
        }
    }
}

/// Steps in the order in which they were first taken, each with the state after it. A panic has none.
pub(super) type Taken = IndexMap<LiveStep, Option<u32>, FxBuildHasher>;

/// What a handler did, or the message of its panic.
pub(super) type Response = Result<Reaction, String>;

/// Between two saves, the order of messages to different receivers has no effect.
fn normalised(mut reaction: Reaction) -> Reaction {
    let receiver = |command: &Command| if let Command::Send { to, .. } = command { Some(*to) } else { None };
    for sends in reaction.commands.split_mut(|command| receiver(command).is_none()) {
        sends.arrange_by_key(receiver);
    }
    reaction
}

/// The steps of real nodes that the search has taken. This adds nothing to any table, so the search can continue.
pub(super) fn taken_steps(graphs: &NodeGraphs) -> Taken {
    let is_real: Vec<bool> = (0..graphs.rules().node_count()).map(|node| graphs.is_real(node)).collect();
    let mut steps = Taken::default();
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
        if let Some(step) = step_of(graphs, &graphs.call(node, graphs.state(node, before), event))
            && is_real[node]
        {
            steps.entry(step).or_insert_with(|| graphs.state(node, after).actor_state());
        }
    }
    steps
}

/// The steps of real nodes that a finished search relied on. With reductions it has not taken all of them.
pub(super) fn relied_steps(graphs: &NodeGraphs) -> Taken {
    // A message that was discarded as stale counts as an input in every later state. Asking logs the declarations.
    for node in (0..graphs.rules().node_count()).filter(|node| graphs.rules().drops_stale() && graphs.is_real(*node)) {
        let messages = 0..graphs.message_count(node) as u32;
        let declare =
            |state: usize| messages.clone().for_each(|message| _ = graphs.is_stale(node, state as u32, message));
        quorate_system::parallel::for_each(0..graphs.state_count(node), declare);
    }
    let taken = taken_steps(graphs);
    // With symmetry, the search can enter a state at one node and leave its image at another.
    let Some(group) = graphs.rules().group() else { return taken };
    let mut steps = Taken::default();
    for (step, target) in taken {
        if steps.contains_key(&step) {
            continue;
        }
        steps.insert(step, target);
        for images in group.others().map(|permutation| group.images(permutation)) {
            let target = target.map(|state| graphs.behaviour().rename(Kind::State, state, images));
            steps.entry(renamed_step(graphs, step, images)).or_insert(target);
        }
    }
    steps
}

/// The step of a call; `None` if no handler runs to its end.
pub(super) fn step_of(graphs: &NodeGraphs, call: &NodeCall) -> Option<LiveStep> {
    let node = call.node;
    let disk = call.before.storage;
    match graphs.reason(call)? {
        Reason::Start => Some(LiveStep::Boot { node, disk, is_restart: false }),
        Reason::Restart(_) => Some(LiveStep::Boot { node, disk, is_restart: true }),
        Reason::Input(input) => Some(LiveStep::Handle { node, state: call.before.actor_state()?, input }),
        Reason::Crash => None,
    }
}

/// The handler that the successor with this index runs, if any.
pub(super) fn nth_live_step(steps: &Steps, state: &[Word], index: usize) -> Option<LiveStep> {
    let (graphs, Step::OfNode(node, step)) = (steps.graphs(), steps.nth_step(state, index)) else { return None };
    let event = graphs.begun(node, steps.event(node, &step, state[node])?);
    step_of(graphs, &graphs.call(node, steps.words().state(node, state[node]), event))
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

/// The response of the representative. Not to be called within [`alive`].
pub(super) fn expected(graphs: &NodeGraphs, step: LiveStep) -> Response {
    let known = match step {
        LiveStep::Handle { node, state, input } => graphs.known_reaction(node, state, input),
        LiveStep::Boot { .. } => None,
    };
    known.map_or_else(|| respond(graphs, step), |reaction| Ok(normalised(reaction)))
}

/// Runs a step: on the live node within [`alive`], and on the representative otherwise.
pub(super) fn respond(graphs: &NodeGraphs, step: LiveStep) -> Response {
    let reaction = graphs.guarded(step.node(), || match step {
        LiveStep::Boot { node, disk, is_restart } => starting(is_restart, || graphs.behaviour().start(node, disk)),
        LiveStep::Handle { node, state, input } => graphs.behaviour().react(node, state, input),
    })?;
    Ok(normalised(reaction))
}

/// Runs a path of one node, until the node is not in the state that the next step needs.
pub(super) fn follow(graphs: &NodeGraphs, path: &[LiveStep]) -> Vec<Response> {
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

/// Runs a path of one node on a live node. Returns the place of the first step that differs from the representative's.
pub(super) fn first_difference(graphs: &NodeGraphs, path: &[LiveStep]) -> Option<usize> {
    let responses = alive(|| follow(graphs, path));
    path.iter().zip(responses).position(|(step, live)| live != expected(graphs, *step))
}
