//! Verifies the declared symmetry.
//!
//! Every call into protocol code (handlers, the observer, corruption) is repeated for each permutation with renamed
//! input, and must give the renamed result. Conditions must give the same result for a state and its images. States are
//! compared during the search, and histories and node readings here. Renaming must also be a
//! [group action](super::naming). By induction over steps, the images of a run are runs, and the omitted states differ
//! from visited ones only in names.

use super::naming::misnamed;
use super::{GoOn, first};
use crate::behaviour::Kind;
use crate::cluster::judge::Judge;
use crate::cluster::nodes::{CallResult, Logged, NodeCall, NodeEvent, NodeGraphs};
use crate::cluster::rules::Group;
use crate::model::NetworkKind;
use crate::sort::Arrange;

pub(super) fn not_symmetric(judge: &Judge, group: &Group, log: &[Logged<'_>], go_on: GoOn<'_>) -> Option<String> {
    // Report readings before verdicts, because they explain why a verdict differs.
    let wrong = first(log.len(), go_on, &|ix| called_differently(judge.graphs(), group, log[ix]));
    let wrong = wrong.or_else(|| misnamed(judge.graphs(), group, go_on));
    let wrong = wrong.or_else(|| judge.asymmetric_reading(group, go_on));
    let wrong = wrong.or_else(|| judge.asymmetric_history(group, go_on));
    let wrong = wrong.or_else(|| judge.graphs().asymmetry().cloned())?;
    Some(format!("the protocol is not symmetric as declared: {wrong}"))
}

/// Describes a logged call whose renamed input does not give the renamed result.
fn called_differently(graphs: &NodeGraphs, group: &Group, entry: Logged<'_>) -> Option<String> {
    match entry {
        Logged::Handled { node, state, event, .. } => {
            handled_differently(graphs, group, graphs.call(node, graphs.state(node, state), event))
        }
        Logged::Corrupted { node, message, .. } => {
            let sent = graphs.message(node, message).message;
            let payloads = graphs.behaviour().corrupt(sent);
            let differs = |permutation: usize| {
                let rename =
                    |message: u32| graphs.behaviour().rename(Kind::Message, message, group.images(permutation));
                let mut renamed: Vec<_> = payloads.iter().map(|payload| rename(*payload)).collect();
                let mut of_renamed = graphs.behaviour().corrupt(rename(sent));
                renamed.sort_unstable();
                of_renamed.sort_unstable();
                renamed != of_renamed
            };
            let differs = group.others().any(differs);
            let text = || graphs.behaviour().text(Kind::Message, sent);
            differs.then(|| format!("`corrupt` of {} gives a different result when members are swapped", text()))
        }
        Logged::Recorded { history, facts, after } => {
            let facts = graphs.facts(facts);
            let [history, after] = [history, after].map(|number| graphs.history(number));
            let differs = |permutation: usize| {
                let images = group.images(permutation);
                let rename = |kind, number| graphs.behaviour().rename(kind, number, images);
                let recorded = graphs.behaviour().record(rename(Kind::History, history), rename(Kind::Facts, facts));
                recorded != rename(Kind::History, after)
            };
            let differs = group.others().any(differs);
            let text = || graphs.behaviour().text(Kind::Facts, facts);
            differs.then(|| format!("`record` of {} gives a different result when members are swapped", text()))
        }
        Logged::Declared { .. } | Logged::Renamed { .. } => None,
    }
}

pub(super) fn handled_differently(graphs: &NodeGraphs, group: &Group, call: NodeCall) -> Option<String> {
    let NodeCall { node, event, .. } = call;
    if let NodeEvent::Interrupted(_) = event {
        // All crashes within a step are compared together with that step.
        return None;
    }

    let outcome = graphs.run(&call);
    group.others().find_map(|permutation| {
        let (images, image) = (group.images(permutation), group.image_of_node(node, permutation));
        let message = call.message.map(|message| graphs.behaviour().rename(Kind::Message, message, images));
        let there = NodeCall { node: image, before: graphs.renamed_state(&call.before, images), message, event };
        let same = |event: NodeEvent| is_renamed(graphs, &outcome, &graphs.run(&NodeCall { event, ..there }), images);
        let same = image_of_event(graphs, &call, &there, images).is_some_and(same)
            && (event != NodeEvent::Crash || are_tears_symmetric(graphs, &call, &there, images))
            && are_crashes_symmetric(graphs, &call, &there, images);
        (!same).then(|| {
            let [name, of_image] = [node, image].map(|node| graphs.name(node));
            format!("{name} handles {} differently from {of_image} when they are swapped", graphs.described_call(&call))
        })
    })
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
        NodeEvent::TearSave(place) => {
            let (torn, torn_there) = (graphs.torn(&call.before), graphs.torn(&there.before));
            let rest = rename(Kind::Storage, *torn.get(place as usize)?);
            let at = torn_there.iter().position(|other| *other == rest);
            at.filter(|_| torn.len() == torn_there.len()).map(|at| NodeEvent::TearSave(at as u32))
        }
        event => Some(event),
    }
}

/// Whether both calls have the same torn saves up to renaming. There may be none, which no step would reveal.
fn are_tears_symmetric(graphs: &NodeGraphs, here: &NodeCall, there: &NodeCall, images: &[u8]) -> bool {
    let (torn, torn_there) = (graphs.torn(&here.before), graphs.torn(&there.before));
    let is_there = |rest: &u32| torn_there.contains(&graphs.behaviour().rename(Kind::Storage, *rest, images));
    torn.len() == torn_there.len() && torn.iter().all(is_there)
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
    match graphs.rules().inbox().kind {
        NetworkKind::Fifo => sent.arrange_by_key(|message| graphs.behaviour().ends(*message).1),
        NetworkKind::Unordered | NetworkKind::Duplicating => sent.sort_unstable(),
    }
    sent
}
