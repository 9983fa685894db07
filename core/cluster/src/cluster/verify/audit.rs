//! Audits the protocol's code after the search.
//!
//! A search assumes that handlers are deterministic, and that `Eq` compares exactly what values contain. During the
//! search each handler runs twice (one in eight if steps are not cached), which catches most nondeterminism. The audit
//! runs them all again later, when clocks and statics have changed. It also checks each value's `Debug` output against
//! its `Eq` and `Hash`.

use std::hash::{DefaultHasher, Hasher};

use hashbrown::HashMap;
use rustc_hash::FxBuildHasher;

use crate::behaviour::Kind;
use crate::behaviour::actors::ActorBehaviour;
use crate::cluster::nodes::{Logged, NodeCall, NodeGraphs, entries};

/// A few examples are enough.
const PROBLEMS_MAX: usize = 8;

/// Returns a message for each problem found in the protocol's code.
pub(crate) fn audit(graphs: &NodeGraphs) -> Vec<String> {
    let log = graphs.journal().numbers();
    let mut problems = Vec::new();
    let confused = graphs.behaviour().data().confused(&mut || {
        let changed = entries(&log).filter_map(|entry| rerun(graphs, entry));
        problems = changed.take(PROBLEMS_MAX).collect();
    });
    problems.extend(
        confused
            .into_iter()
            .take(PROBLEMS_MAX)
            .map(|[kept, dropped]| format!("two values are equal by `Eq` but differ in `Debug`: {kept} and {dropped}")),
    );
    problems.extend(Kind::ALL.into_iter().filter_map(|kind| indistinct(graphs, kind)));
    problems.truncate(PROBLEMS_MAX);
    problems
}

fn rerun(graphs: &NodeGraphs, entry: Logged<'_>) -> Option<String> {
    match entry {
        Logged::Handled { node, state, event, after, facts, sent, .. } => {
            run_again(graphs, &graphs.call(node, graphs.state(node, state), event), after, facts, sent)
        }
        Logged::Corrupted { node, message, payloads } => {
            let sent = graphs.message(node, message).message;
            let is_same = |(number, payload): (&u32, &u32)| graphs.message(node, *number).message == *payload;
            let again = graphs.behaviour().corrupt(sent);
            let is_same = payloads.len() == again.len() && payloads.iter().zip(&again).all(is_same);
            let text = || graphs.behaviour().text(Kind::Message, sent);
            (!is_same).then(|| format!("`corrupt` of {} gives a different result when run again", text()))
        }
        Logged::Recorded { history, facts, after } => {
            let facts = graphs.facts(facts);
            let again = graphs.behaviour().record(graphs.history(history), facts);
            let what = || format!("`record` of {}", graphs.behaviour().text(Kind::Facts, facts));
            changed(graphs, Kind::History, [graphs.history(after), again].map(Some), &what)
        }
        Logged::Declared { .. } | Logged::Renamed { .. } => None,
    }
}

fn run_again(graphs: &NodeGraphs, call: &NodeCall, after: u32, facts: Option<u32>, sent: &[u32]) -> Option<String> {
    let node = call.node;
    let kept = graphs.state(node, after);
    if kept.has_failed() {
        return None;
    }

    let what = || format!("the handler of {} for {}", graphs.name(node), graphs.described_call(call));
    let again = graphs.run(call);
    let received: Vec<_> = again.sent.iter().filter_map(|message| graphs.received(*message)).collect();
    let is_same_message = |((receiver, message), number): (&(usize, _), &u32)| {
        (*number as usize) < graphs.message_count(*receiver) && graphs.message(*receiver, *number) == message
    };
    if received.len() != sent.len() || !received.iter().zip(sent).all(is_same_message) {
        let sent: Vec<_> = again.sent.iter().map(|sent| graphs.behaviour().text(Kind::Message, *sent)).collect();
        return Some(format!("{} sends different messages when run again: {}", what(), sent.join(", ")));
    }
    if *kept != again.after {
        let [kept, again] = [kept, &again.after].map(|state| graphs.described(state));
        return Some(format!("{} gives a different result when run again: {kept}, and then {again}", what()));
    }
    let observed = || format!("the observer for {}", what());
    changed(graphs, Kind::Facts, [facts.map(|facts| graphs.facts(facts)), again.facts], &observed)
}

/// The complaint if `what` gave `kept` and gives `again` now.
fn changed(
    graphs: &NodeGraphs,
    kind: Kind,
    [kept, again]: [Option<u32>; 2],
    what: &dyn Fn() -> String,
) -> Option<String> {
    let text = |number: Option<u32>| number.map_or_else(|| "[]".to_owned(), |n| graphs.behaviour().text(kind, n));
    (kept != again).then(|| {
        let kept = text(kept);
        let again = text(again);
        format!("{} gives a different result when run again: {kept}, and then {again}", what())
    })
}

/// Finds distinct values that have the same `Debug` output or the same hash.
fn indistinct(graphs: &NodeGraphs, kind: Kind) -> Option<String> {
    // Each actor of an `ActorModel` has its own values, and the facts are just messages.
    let actors = graphs.behaviour().as_any().and_then(|any| any.downcast_ref::<ActorBehaviour>());
    if actors.is_some() && kind == Kind::Facts {
        return None;
    }
    let mut by_text: HashMap<_, u32, FxBuildHasher> = HashMap::default();
    let mut by_hash: HashMap<_, u32, FxBuildHasher> = HashMap::default();
    let what = match kind {
        Kind::State => "states",
        Kind::Storage => "saves",
        Kind::Message => "messages",
        Kind::Timer => "timers",
        Kind::Options => "lists of options",
        Kind::Facts => "observations",
        Kind::History => "histories",
    };
    for number in 0..graphs.behaviour().data().count(kind) as u32 {
        let text = graphs.behaviour().text(kind, number);
        // The text of a message has neither its sender nor its receiver.
        let ends = match actors {
            Some(actors) => Some(actors.owner_of(kind, number)),
            None => (kind == Kind::Message).then(|| graphs.behaviour().ends(number)),
        };
        // Use a stronger hash than the tables do, so that accidental collisions are unlikely.
        let mut hasher = DefaultHasher::new();
        graphs.behaviour().hash(kind, number, &mut hasher);
        if let Some(other) = by_hash.insert((ends, hasher.finish()), number) {
            let other = graphs.behaviour().text(kind, other);
            return Some(format!(
                "two {what} have the same hash, so `Hash` omits something that `Eq` compares: {other} and {text}"
            ));
        }
        if by_text.insert((ends, text.clone()), number).is_some() {
            return Some(format!("two {what} differ and look the same, or their hash changes: {text}"));
        }
    }
    None
}
