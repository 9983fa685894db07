//! Verifies the declared symmetry.
//!
//! Every call into protocol code (handlers, the observer, corruption) is repeated with two neighbours
//! [exchanged](super::naming), and must give the renamed result. So is each of these calls in turn, which covers every
//! permutation. Conditions must give the same result for a state and its images. States are compared during the search,
//! and histories and node readings here. By induction over steps, the images of a run are runs, and the omitted states
//! differ from visited ones only in names.

use super::naming::{misnamed, visit_all};
use super::{GoOn, first};
use crate::behaviour::Kind;
use crate::cluster::judge::Judge;
use crate::cluster::nodes::{CallResult, Damage, Logged, NodeCall, NodeEvent, NodeGraphs};
use crate::cluster::rules::Group;
use crate::sort::Arrange;

/// The entries of the journal that are compared before anything else.
const FIRST_CALLS: usize = 1 << 12;

/// A call into protocol code. Values have their numbers in the behaviour.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Called {
    Handler(NodeCall),
    Corrupt { message: u32 },
    Record { history: u32, facts: u32 },
}

/// Describes what is not symmetric. If there is nothing, the tables have all images of their values afterwards.
pub(super) fn not_symmetric(
    judge: &Judge,
    group: &Group,
    log: &[Logged<'_>],
    should_continue: GoOn<'_>,
) -> Option<String> {
    let graphs = judge.graphs();
    let called = |entry: &Logged<'_>| match *entry {
        // All crashes within a step are compared together with that step.
        Logged::Handled { event: NodeEvent::Interrupted(_), .. } | Logged::Declared { .. } | Logged::Renamed { .. } => {
            None
        }
        Logged::Handled { node, state, event, .. } => {
            Some(handler(graphs.call(node, graphs.state(node, state), event)))
        }
        Logged::Corrupted { node, message, .. } => {
            Some(Called::Corrupt { message: graphs.message(node, message).message })
        }
        Logged::Recorded { history, facts, .. } => {
            Some(Called::Record { history: graphs.history(history), facts: graphs.facts(facts) })
        }
    };
    // A renaming that is no group action may have images without end. So a few calls come first, whose differences
    // are easier to understand, and then the renaming.
    let is_wrong = |ix: usize| images_of_call(graphs, group, called(&log[ix])?).err();
    let wrong = first(log.len().min(FIRST_CALLS), should_continue, &is_wrong)
        .or_else(|| misnamed(graphs, group, log, should_continue));
    let wrong = wrong.or_else(|| {
        visit_all(log.iter().filter_map(called), should_continue, &|call| images_of_call(graphs, group, call)).err()
    });
    // Report readings before verdicts, because they explain why a verdict differs.
    let wrong = wrong.or_else(|| judge.asymmetric_reading(group, should_continue));
    let wrong = wrong.or_else(|| judge.asymmetric_history(group, should_continue));
    Some(described(&wrong.or_else(|| graphs.asymmetry().cloned())?))
}

pub(super) fn described(asymmetry: &str) -> String {
    format!("the protocol is not symmetric as declared: {asymmetry}")
}

/// A call has its message by its number in the behaviour, so the node's own number must not distinguish two calls.
fn handler(call: NodeCall) -> Called {
    Called::Handler(NodeCall { event: if call.message.is_some() { NodeEvent::Deliver(0) } else { call.event }, ..call })
}

/// The call with each pair of neighbours exchanged.
///
/// # Errors
/// If one does not give the renamed result.
fn images_of_call(graphs: &NodeGraphs, group: &Group, called: Called) -> Result<Vec<Called>, String> {
    let (behaviour, exchanges) = (graphs.behaviour(), group.exchanges().iter());
    let rename = |kind, number, exchange: usize| behaviour.rename(kind, number, group.images(exchange));
    let differs = |name: &str, kind, value| {
        format!("`{name}` of {} gives a different result when members are swapped", behaviour.text(kind, value))
    };
    match called {
        Called::Handler(call) => {
            let outcome = run(graphs, &call);
            exchanges.map(|exchange| image_of_handler(graphs, group, &call, &outcome, *exchange).map(handler)).collect()
        }
        Called::Corrupt { message } => {
            let payloads = behaviour.corrupt(message);
            let image = |exchange: &usize| {
                let image = rename(Kind::Message, message, *exchange);
                let mut renamed: Vec<_> =
                    payloads.iter().map(|payload| rename(Kind::Message, *payload, *exchange)).collect();
                let mut of_image = behaviour.corrupt(image);
                renamed.sort_unstable();
                of_image.sort_unstable();
                (renamed == of_image)
                    .then_some(Called::Corrupt { message: image })
                    .ok_or_else(|| differs("corrupt", Kind::Message, message))
            };
            exchanges.map(image).collect()
        }
        Called::Record { history, facts } => {
            let after = behaviour.record(history, facts);
            let image = |exchange: &usize| {
                let (history, renamed) =
                    (rename(Kind::History, history, *exchange), rename(Kind::Facts, facts, *exchange));
                let is_same = behaviour.record(history, renamed) == rename(Kind::History, after, *exchange);
                is_same
                    .then_some(Called::Record { history, facts: renamed })
                    .ok_or_else(|| differs("record", Kind::Facts, facts))
            };
            exchanges.map(image).collect()
        }
    }
}

/// The search has run each handler twice, so once is enough unless that has shown a difference.
pub(super) fn run(graphs: &NodeGraphs, call: &NodeCall) -> CallResult {
    if graphs.some_failed() { graphs.run(call) } else { graphs.run_once(call) }
}

fn image_of_handler(
    graphs: &NodeGraphs,
    group: &Group,
    call: &NodeCall,
    outcome: &CallResult,
    exchange: usize,
) -> Result<NodeCall, String> {
    let (images, node) = (group.images(exchange), group.image_of_node(call.node, exchange));
    let message = call.message.map(|message| graphs.behaviour().rename(Kind::Message, message, images));
    let there = NodeCall { node, before: graphs.renamed_state(&call.before, images), message, event: call.event };
    let is_same = |image: &NodeCall| {
        is_renamed(graphs, outcome, &run(graphs, image), images)
            && (call.event != NodeEvent::Crash || are_tears_symmetric(graphs, call, &there, images))
            && are_crashes_symmetric(graphs, call, &there, images)
    };
    image_of_event(graphs, call, &there, images).map(|event| NodeCall { event, ..there }).filter(is_same).ok_or_else(
        || {
            let [name, of_image] = [call.node, node].map(|node| graphs.name(node));
            let (event, places) = (graphs.described_call(call), graphs.behaviour().asymmetries());
            if places.is_empty() {
                format!("{name} handles {event} differently from {of_image} when they are swapped")
            } else {
                format!("{name} behaves differently when symmetric nodes are swapped; {}", places.join("; "))
            }
        },
    )
}

/// The renamed event, if it exists. Timers, options and torn saves are indices into the node state, so they must be
/// looked up again.
fn image_of_event(graphs: &NodeGraphs, call: &NodeCall, there: &NodeCall, images: &[u8]) -> Option<NodeEvent> {
    let rename = |kind, number| graphs.behaviour().rename(kind, number, images);
    match call.event {
        NodeEvent::Timeout(place) => {
            let timer = rename(Kind::Timer, graphs.lists().timers(&call.before).get(place as usize)?.timer);
            let at = graphs.lists().timers(&there.before).iter().position(|set| set.timer == timer);
            at.map(|at| NodeEvent::Timeout(at as u32))
        }
        NodeEvent::Choose(place) => {
            let (made, place) = graphs.lists().option(&call.before, place)?;
            let option = rename(Kind::Options, graphs.behaviour().single_option(made.options, place));
            let is_it = |at: &u32| {
                let choice = graphs.lists().option(&there.before, *at);
                choice.is_some_and(|(choice, place)| {
                    choice.key == made.key && graphs.behaviour().single_option(choice.options, place) == option
                })
            };
            (0..graphs.lists().option_count(&there.before)).find(is_it).map(NodeEvent::Choose)
        }
        NodeEvent::Damage(place) => {
            let (here, there) = (graphs.damages(call.node, &call.before), graphs.damages(there.node, &there.before));
            let damage = renamed_damage(graphs, *here.get(place as usize)?, images);
            let at = there.iter().position(|other| *other == damage);
            at.filter(|_| here.len() == there.len()).map(|at| NodeEvent::Damage(at as u32))
        }
        NodeEvent::Unanswered(peer) => {
            Some(NodeEvent::Unanswered(images.get(peer as usize).map_or(peer, |image| u32::from(*image))))
        }
        event => Some(event),
    }
}

/// Whether both calls have the same torn saves up to renaming. There may be none, which no step would reveal.
fn are_tears_symmetric(graphs: &NodeGraphs, here: &NodeCall, there: &NodeCall, images: &[u8]) -> bool {
    let (here, there) = (graphs.damages(here.node, &here.before), graphs.damages(there.node, &there.before));
    here.len() == there.len() && here.iter().all(|damage| there.contains(&renamed_damage(graphs, *damage, images)))
}

fn renamed_damage(graphs: &NodeGraphs, damage: Damage, images: &[u8]) -> Damage {
    Damage { storage: graphs.behaviour().rename(Kind::Storage, damage.storage, images), ..damage }
}

/// Whether crashes within both steps have the same outcomes up to renaming.
fn are_crashes_symmetric(graphs: &NodeGraphs, here: &NodeCall, there: &NodeCall, images: &[u8]) -> bool {
    if !here.event.runs_handler() || !graphs.rules().interrupts_steps() {
        return true;
    }
    let Some(event) = image_of_event(graphs, here, there, images) else { return false };
    let (outcomes, there) = (graphs.interrupted(here), graphs.interrupted(&NodeCall { event, ..*there }));
    let is_there = |outcome: &CallResult| there.iter().any(|other| is_renamed(graphs, outcome, other, images));
    outcomes.len() == there.len() && outcomes.iter().all(is_there)
}

fn is_renamed(graphs: &NodeGraphs, outcome: &CallResult, there: &CallResult, images: &[u8]) -> bool {
    if outcome.after.has_failed() && there.after.has_failed() {
        return true;
    }
    let rename = |kind, number| graphs.behaviour().rename(kind, number, images);
    let sent = outcome.sent.iter().map(|message| rename(Kind::Message, *message)).collect();
    graphs.renamed_state(&outcome.after, images) == there.after
        && in_flight_order(graphs, sent) == in_flight_order(graphs, there.sent.clone())
        && outcome.facts.map(|facts| rename(Kind::Facts, facts)) == there.facts
}

/// Sorts messages, preserving any order that the network guarantees.
fn in_flight_order(graphs: &NodeGraphs, mut sent: Vec<u32>) -> Vec<u32> {
    if !graphs.rules().has_channels() {
        sent.sort_unstable();
        return sent;
    }
    sent.arrange_by_key(|message| graphs.behaviour().ends(*message).1);
    let channel = |message: &u32| graphs.received(*message).map(|(to, sent)| (to, graphs.channels().of(to, sent)));
    let commute = |one: &u32, other: &u32| {
        channel(one).zip(channel(other)).is_some_and(|(one, other)| one.0 == other.0 && one.1.commutes_with(other.1))
    };
    sent.chunk_by_mut(commute).for_each(<[_]>::sort_unstable);
    sent
}
