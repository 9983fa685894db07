//! The census: which roles, fields and messages have the most values.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use quorate_system::running::{attempt, quietly};
use quorate_system::sort::Arrange;
use quorate_system::system::{Census, Value, Variety, WholeReader};

use super::backlog::crashed_receiver;
use super::fields::{for_readers, role, saved_name};
use super::growth::rising_fields;
use super::levels::{Levels, Sizes};
use super::tally::{Tally, kind_of};
use crate::behaviour::{Kind, Reads};
use crate::cluster::nodes::{Logged, NodeEvent, NodeGraphs, NodeState, entries};
use crate::cluster::rules::message_of;
use crate::cluster::words::Words;

/// The length of each list.
const LISTED_MAX: usize = 5;
/// It costs little to read all of a node with fewer states.
const WHOLE_STATES_MIN: usize = 16;
/// A counter with fewer values does not suggest a loop.
const COUNTED_MIN: u64 = 3;
/// Converting so much plain data takes a few seconds. A model with more gets no census.
const READ_BYTES_MAX: usize = 1 << 31;

/// Converts the values of a model to plain data, up to [`READ_BYTES_MAX`].
struct Reader<'a> {
    graphs: &'a NodeGraphs,
    bytes_left: usize,
}

impl Reader<'_> {
    fn value(&mut self, kind: Kind, number: u32) -> Option<Value> {
        let value = self.graphs.behaviour().value(kind, number);
        self.bytes_left = self.bytes_left.checked_sub(value.bytes())?;
        Some(value)
    }
}

/// Counts the values that a search has produced. `complete` is its number of states, if it has seen all.
pub(crate) fn census(words: &Words, levels: &Levels, complete: Option<u64>) -> Option<Census> {
    let whole = complete.map(|distinct| Sizes::now(words, distinct)).filter(Sizes::are_small);
    let (last, earlier) = whole.map(|whole| (whole.clone(), whole)).or_else(|| levels.last_and_earlier())?;
    let earlier = if complete.is_some() { last.clone() } else { earlier };
    let graphs = words.graphs();

    let mut reader = Reader { graphs, bytes_left: READ_BYTES_MAX };
    let fields = fields(&mut reader, &last, &earlier)?;
    let messages = messages(&mut reader, &last, &earlier)?;

    let growing = growing(fields.iter().chain(&messages));
    let [only_facts, only_saves] = idle_deliveries(graphs, &last).map(largest);
    // There each delivery counts as a fact, whatever the recorders do with it.
    let only_facts = if graphs.behaviour().outline().has_stateright_conditions { Vec::new() } else { only_facts };
    Some(Census {
        states: last.distinct,
        roles: largest(roles(graphs, &last, &earlier)),
        fields: largest(fields.into_iter().filter(|field| field.values > 1).collect()),
        messages: largest(messages),
        rising: rising_fields(graphs, levels, &growing),
        growing,
        counters: largest(counters(graphs, &last, &earlier)),
        copies: copies(words, &last, &earlier),
        only_facts,
        only_saves,
        whole_readers: whole_readers(graphs, &last),
        timer_ticks_max: timer_ticks_max(graphs, &last),
        crashed_receiver: crashed_receiver(words, levels)
            .filter(|_| complete.is_none())
            .map(|node| role(graphs, node).to_owned()),
    })
}

fn timer_ticks_max(graphs: &NodeGraphs, last: &Sizes) -> Option<u32> {
    let nodes = last.nodes.iter().enumerate();
    let states = nodes.flat_map(|(node, sizes)| (0..sizes.states as u32).map(move |state| graphs.state(node, state)));

    states.flat_map(|state| graphs.lists().timers(state)).filter_map(|timer| timer.span.latest).max()
}

/// The properties that read the network, or that distinguish all states of a node which has many.
fn whole_readers(graphs: &NodeGraphs, last: &Sizes) -> Vec<WholeReader> {
    let behaviour = graphs.behaviour();
    let outline = behaviour.outline();
    // Their conditions get everything, and what these read is found in other ways.
    if behaviour.is_dynamic() || outline.has_stateright_conditions {
        return Vec::new();
    }
    let reads_all = |ix: usize, node: usize| {
        let views = (0..last.nodes[node].states as u32).map(|state| graphs.state(node, state).view());
        let by_state: BTreeMap<_, _> = views.filter_map(|view| Some((view.state?, view))).collect();
        let mut readings = BTreeSet::new();
        let are_distinct = || by_state.values().all(|view| readings.insert(behaviour.read(ix, node, *view)));
        by_state.len() >= WHOLE_STATES_MIN && quietly(|| attempt(are_distinct)) == Ok(true)
    };
    let reader = |ix: usize| {
        let role = match outline.conditions[ix].reads {
            Reads::History => return None,
            Reads::World => None,
            Reads::Nodes | Reads::NodesAndHistory => {
                let whole = (0..last.nodes.len()).filter(|node| reads_all(ix, *node));
                Some(role(graphs, whole.max_by_key(|node| last.nodes[*node].states)?).to_owned())
            }
        };
        Some(WholeReader { property: outline.properties[ix].name.clone(), role })
    };
    (0..outline.properties.len()).filter_map(reader).collect()
}

/// Those that grow, with the numbers first.
pub fn growing<'a>(all: impl IntoIterator<Item = &'a Variety>) -> Vec<Variety> {
    let mut growing = Vec::from_iter(all.into_iter().filter(|it| it.is_growing && it.values > 1).cloned());
    growing.arrange_by_key(|it| (it.largest.is_none(), Reverse((it.values, it.largest))));
    growing.truncate(LISTED_MAX);
    growing
}

/// Those with the most values.
pub fn largest(mut all: Vec<Variety>) -> Vec<Variety> {
    all.arrange_by_key(|it| Reverse(it.values));
    all.truncate(LISTED_MAX);
    all
}

fn variety(name: String, values: usize, earlier: usize) -> Variety {
    Variety { name, values: values as u64, is_growing: values > earlier, largest: None }
}

fn roles(graphs: &NodeGraphs, last: &Sizes, earlier: &Sizes) -> Vec<Variety> {
    let mut most: BTreeMap<&str, [usize; 2]> = BTreeMap::new();
    for node in 0..last.nodes.len() {
        let running =
            |sizes: &Sizes| (0..sizes.nodes[node].states as u32).filter(|it| graphs.state(node, *it).is_up()).count();
        let counts = most.entry(role(graphs, node)).or_default();
        *counts = (*counts).max([running(last), running(earlier)]);
    }
    let histories = (last.histories > 1).then_some(("history", [last.histories, earlier.histories]));
    most.into_iter().chain(histories).map(|(name, [now, before])| variety(name.to_owned(), now, before)).collect()
}

fn fields(reader: &mut Reader<'_>, last: &Sizes, earlier: &Sizes) -> Option<Vec<Variety>> {
    let graphs = reader.graphs;
    let mut volatile = Tally::default();
    let mut saved = Tally::default();
    let mut seen = BTreeSet::new();
    // The earlier states come first, so that a value is late only if no node had it before.
    for is_late in [false, true] {
        for node in 0..last.nodes.len() {
            let role = role(graphs, node);
            let first_late = earlier.nodes[node].states;
            for state in if is_late { first_late..last.nodes[node].states } else { 0..first_late } {
                let view = graphs.state(node, state as u32).view();
                for (kind, number, tally) in
                    [(Kind::State, view.state, &mut volatile), (Kind::Storage, view.storage, &mut saved)]
                {
                    if let Some(number) = number.filter(|number| seen.insert((role, kind as u8, *number))) {
                        tally.add_fields(role, &for_readers(graphs, node, reader.value(kind, number)?), is_late);
                    }
                }
            }
        }
    }
    for history in 0..last.histories {
        let value = reader.value(Kind::History, graphs.history(history as u32))?;
        volatile.add_fields("history", &value, history >= earlier.histories);
    }
    // Most saved fields are copies of volatile ones.
    let saved = saved.into_varieties().filter(|field| !volatile.has(&field.name));
    let mut all: Vec<Variety> = saved.map(|field| Variety { name: saved_name(&field.name), ..field }).collect();
    all.splice(..0, volatile.into_varieties());
    Some(all)
}

fn counters(graphs: &NodeGraphs, last: &Sizes, earlier: &Sizes) -> Vec<Variety> {
    let Some(declaring) = graphs.behaviour().declaring() else { return Vec::new() };
    let mut tally = Tally::default();
    for (node, sizes) in last.nodes.iter().enumerate() {
        for state in 0..sizes.states {
            let Some(number) = graphs.state(node, state as u32).actor_state() else { continue };
            for (name, count) in declaring.counters(node, number) {
                tally.add(name, &Value::Int(count.into()), state >= earlier.nodes[node].states);
            }
        }
    }
    tally.into_varieties().filter(|it| it.is_growing && it.values >= COUNTED_MIN).collect()
}

fn messages(reader: &mut Reader<'_>, last: &Sizes, earlier: &Sizes) -> Option<Vec<Variety>> {
    let graphs = reader.graphs;
    let mut tally = Tally::default();
    for (node, sizes) in last.nodes.iter().enumerate() {
        for message in 0..sizes.messages {
            let value = reader.value(Kind::Message, graphs.message(node, message as u32).message)?;
            let kind = graphs.behaviour().name_for_readers(node, &kind_of(&value));
            tally.add(&kind, &value, message >= earlier.nodes[node].messages);
        }
    }
    Some(tally.into_varieties().collect())
}

fn kind_of_message(graphs: &NodeGraphs, node: usize, message: u32) -> String {
    let value = graphs.behaviour().value(Kind::Message, graphs.message(node, message).message);
    graphs.behaviour().name_for_readers(node, &kind_of(&value))
}

fn copies(words: &Words, last: &Sizes, earlier: &Sizes) -> Option<Variety> {
    // By node and message: the most copies in the last level and in the earlier one.
    let mut most: BTreeMap<(usize, u32), [usize; 2]> = BTreeMap::new();
    for (node, sizes) in last.nodes.iter().enumerate() {
        for inbox in 0..sizes.inboxes {
            let mut messages: Vec<u32> =
                words.numbered_inbox(node, inbox as u32).iter().map(|it| message_of(*it)).collect();
            messages.arrange();
            for equal in messages.chunk_by(u32::eq).filter(|equal| equal.len() > 1) {
                let [now, before] = most.entry((node, equal[0])).or_default();
                *now = equal.len().max(*now);
                *before = if inbox < earlier.nodes[node].inboxes { equal.len().max(*before) } else { *before };
            }
        }
    }
    let [now, before] = [0, 1].map(|when| most.values().map(|counts| counts[when]).max().unwrap_or(1));
    let graphs = words.graphs();
    let name = |&(node, message): &(usize, u32)| {
        let from = graphs.name(graphs.sender(node, message));
        let to = graphs.name(node);
        format!("{} from {from} to {to}", kind_of_message(graphs, node, message))
    };
    let name = most.iter().filter(|(_, counts)| counts[0] == now).map(|(message, _)| name(message)).min()?;
    Some(variety(name, now, before))
}

/// The deliveries that are steps only because of a fact, and those only because of a save, by kind of message.
fn idle_deliveries(graphs: &NodeGraphs, last: &Sizes) -> [Vec<Variety>; 2] {
    let mut only_facts: BTreeMap<(usize, u32), usize> = BTreeMap::new();
    let mut only_saves = only_facts.clone();
    for logged in entries(&graphs.journal().first(last.journal)) {
        let Logged::Handled { node, state, event: NodeEvent::Deliver(message), after, facts, sent: [], .. } = logged
        else {
            continue;
        };
        let [one, other] = [state, after].map(|state| graphs.state(node, state));
        let with_later_saves =
            NodeState { storage: other.storage, loose_saves: other.loose_saves, unsynced: other.unsynced, ..*one };
        if one == other && facts.is_some() {
            *only_facts.entry((node, message)).or_default() += 1;
        } else if one != other && with_later_saves == *other {
            *only_saves.entry((node, message)).or_default() += 1;
        }
    }
    [only_facts, only_saves].map(|pairs| {
        let mut by_kind: BTreeMap<String, usize> = BTreeMap::new();
        for ((node, message), count) in pairs {
            *by_kind.entry(kind_of_message(graphs, node, message)).or_default() += count;
        }
        by_kind.into_iter().map(|(kind, count)| variety(kind, count, count)).collect()
    })
}
