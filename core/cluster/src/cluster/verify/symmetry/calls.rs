//! A call into the model's code, its images, and the comparison of their results.

use quorate_system::sort::Arrange;
use quorate_system::system::{Preserved, Unverified, Word};

use super::names::{Exchange, Name, Named, Names};
use crate::behaviour::{Input, Kind, Mark};
use crate::cluster::nodes::{CallResult, Damage, Logged, NodeCall, NodeEvent, NodeGraphs, Query};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Call {
    Deliver {
        state: Name,
        message: Name,
    },
    /// Any other event, by its code.
    Handle {
        state: Name,
        event: u32,
    },
    Corrupt {
        message: Name,
    },
    Record {
        history: Name,
        facts: Name,
    },
    Select {
        facts: Name,
        readers: u32,
    },
}

/// The result of a call. Values have their numbers in the behaviour.
pub(super) enum Answer {
    /// The call has changed nothing, as most deliveries do.
    Nothing,
    Step(Box<StepAnswer>),
    /// Values in any order.
    Values(Vec<(Kind, u32)>),
}

pub(super) struct StepAnswer {
    result: CallResult,
    /// The results of crashes within the step.
    interrupted: Vec<CallResult>,
    /// For a crash: the torn saves. There may be none, which no step would reveal.
    damages: Vec<Damage>,
    /// The timers that the step sets again, and those that are optional after it.
    renewed: Vec<u32>,
    optional: Vec<u32>,
}

impl Call {
    pub(super) fn of_entry(names: &mut Names<'_>, entry: Logged<'_>) -> Option<Self> {
        Some(match entry {
            // All crashes within a step are compared together with that step.
            Logged::Handled { event: NodeEvent::Interrupted(_), .. }
            | Logged::Declared { .. }
            | Logged::Renamed { .. } => return None,
            Logged::Handled { node, state, event: NodeEvent::Deliver(message), .. } => Self::Deliver {
                state: names.name(Named::State(node as u8, state)),
                message: names.name(Named::Message(node as u8, message)),
            },
            Logged::Handled { node, state, event, .. } => {
                Self::Handle { state: names.name(Named::State(node as u8, state)), event: event.code() }
            }
            Logged::Corrupted { node, message, .. } => {
                Self::Corrupt { message: names.name(Named::Message(node as u8, message)) }
            }
            Logged::Recorded { history, facts, .. } => Self::of_record(names, history, facts),
        })
    }

    pub(super) fn of_record(names: &mut Names<'_>, history: Word, facts: u32) -> Self {
        names.name(Named::History(names.graphs().record(history, facts)));
        Self::Record {
            history: names.name(Named::History(history)),
            facts: names.name(Named::Facts(names.graphs().facts(facts))),
        }
    }

    pub(super) fn of_query(names: &mut Names<'_>, Query { facts, readers }: Query) -> Self {
        Self::Select { facts: names.name(Named::Facts(names.graphs().facts(facts))), readers }
    }

    /// A key that 64 calls share, and the bit of this one. The images of a value have nearby names, so keys are few.
    pub(super) fn as_bit(mut self) -> (Self, u64) {
        let (Self::Deliver { state: name, .. }
        | Self::Handle { state: name, .. }
        | Self::Corrupt { message: name }
        | Self::Record { history: name, .. }
        | Self::Select { facts: name, .. }) = &mut self;
        let bit = 1 << (*name % u64::BITS);
        *name /= u64::BITS;
        (self, bit)
    }

    /// The same call with other names. `None` for the queries, which each search makes in its own way.
    #[inline]
    pub(super) fn translated(self, mut other: impl FnMut(Name) -> Name) -> Option<Self> {
        Some(match self {
            Self::Deliver { state, message } => Self::Deliver { state: other(state), message: other(message) },
            Self::Handle { state, event } => Self::Handle { state: other(state), event },
            Self::Corrupt { message } => Self::Corrupt { message: other(message) },
            Self::Record { history, facts } => Self::Record { history: other(history), facts: other(facts) },
            Self::Select { .. } => return None,
        })
    }

    /// The node and the number of its state, if this is the call of a handler.
    pub(super) fn handler(self, names: &Names<'_>) -> Option<(usize, u32)> {
        let (Self::Deliver { state, .. } | Self::Handle { state, .. }) = self else { return None };
        Some(names.value(state).at_node())
    }

    /// Whether this call, which has given the answer, may set a running timer again or leave an optional one.
    pub(super) fn may_affect_fairness(self, names: &Names<'_>, answer: &Answer) -> bool {
        let graphs = names.graphs();
        let may_renew =
            |(node, state)| graphs.renews_timers(node) && !graphs.lists().timers(graphs.state(node, state)).is_empty();
        self.handler(names).is_some_and(may_renew)
            || matches!(answer, Answer::Step(step) if optional_timers(graphs, &step.result).next().is_some())
    }

    /// `None` if the image of the node lacks the event.
    #[inline]
    pub(super) fn image(self, names: &Names<'_>, exchange: &Exchange) -> Option<Self> {
        let image = |name| names.image(name, exchange);
        Some(match self {
            Self::Deliver { state, message } => Self::Deliver { state: image(state), message: image(message) },
            Self::Handle { state, .. } => {
                let [here, there] = [state, image(state)].map(|state| self.at(names, state));
                let event = image_of_event(names.graphs(), &here, &there, exchange.images())?;
                Self::Handle { state: image(state), event: event.code() }
            }
            Self::Corrupt { message } => Self::Corrupt { message: image(message) },
            Self::Record { history, facts } => Self::Record { history: image(history), facts: image(facts) },
            Self::Select { facts, readers } => Self::Select { facts: image(facts), readers },
        })
    }

    /// The event of this call, in a state.
    fn at(self, names: &Names<'_>, state: Name) -> NodeCall {
        let event = match self {
            Self::Deliver { message, .. } => NodeEvent::Deliver(names.value(message).number()),
            Self::Handle { event, .. } => NodeEvent::from_code(event).expect("it is the code of an event"),
            _ => unreachable!("only a handler has an event"),
        };
        let (node, state) = names.value(state).at_node();
        names.graphs().call(node, names.graphs().state(node, state), event)
    }

    pub(super) fn run(self, names: &Names<'_>, preserved: Preserved) -> Answer {
        let graphs = names.graphs();
        let behaviour = graphs.behaviour();
        let number = |name| names.value(name).number();
        let payload = |name| {
            let (node, message) = names.value(name).at_node();
            graphs.message(node, message).message
        };
        match self {
            Self::Deliver { state, .. } | Self::Handle { state, .. } => {
                Answer::of_step(graphs, &self.at(names, state), number(state), preserved)
            }
            Self::Corrupt { message } => Answer::of(Kind::Message, behaviour.corrupt(payload(message))),
            Self::Record { history, facts } => {
                Answer::of(Kind::History, [behaviour.record(graphs.history(number(history)), number(facts))])
            }
            Self::Select { facts, readers } => {
                Answer::of(Kind::Facts, behaviour.select_facts(number(facts), &graphs.queries().readers(readers)))
            }
        }
    }

    /// Says that the image of this call does not give the renamed result.
    pub(super) fn refutation(self, names: &Names<'_>, exchange: &Exchange) -> Unverified {
        let graphs = names.graphs();
        let differs = |function: &str, value| {
            format!("`{function}` of {} gives a different result when members are swapped", names.text(value))
        };
        exchange.refuted(match self {
            Self::Deliver { state, .. } | Self::Handle { state, .. } => {
                let call = self.at(names, state);
                let [name, other] = [call.node, exchange.images()[call.node].into()].map(|node| graphs.name(node));
                let event = graphs.described_call(&call);
                match graphs.behaviour().asymmetries() {
                    [] => format!("{name} handles {event} differently from {other} when they are swapped"),
                    places => {
                        format!("{name} behaves differently when symmetric nodes are swapped; {}", places.join("; "))
                    }
                }
            }
            Self::Corrupt { message } => differs("corrupt", message),
            Self::Record { facts, .. } => differs("record", facts),
            Self::Select { facts, .. } => differs("reads_fact", facts),
        })
    }
}

impl Answer {
    fn of(kind: Kind, numbers: impl IntoIterator<Item = u32>) -> Self {
        Self::Values(numbers.into_iter().map(|number| (kind, number)).collect())
    }

    fn of_step(graphs: &NodeGraphs, call: &NodeCall, state: u32, preserved: Preserved) -> Self {
        let result = run(graphs, call);
        let may_be_interrupted = call.event.runs_handler() && graphs.rules().environment().interrupts_steps();
        let interrupted = if may_be_interrupted { graphs.interrupted(call) } else { Vec::new() };
        let damages = if call.event == NodeEvent::Crash { graphs.damages(call.node, &call.before) } else { Vec::new() };
        let mut renewed = Vec::new();
        let mut optional = Vec::new();
        if preserved.has_fairness() {
            renewed.extend(graphs.renewed(call.node, state, call.event).iter().map(|set| set.timer));
            optional.extend(optional_timers(graphs, &result));
        }
        let is_idle = result.after == call.before && result.sent.is_empty() && result.facts.is_none();
        if is_idle && interrupted.is_empty() && damages.is_empty() && renewed.is_empty() {
            return Self::Nothing;
        }
        Self::Step(Box::new(StepAnswer { result, interrupted, damages, renewed, optional }))
    }

    pub(super) fn has_failed(&self) -> bool {
        matches!(self, Self::Step(step) if step.result.after.has_failed())
    }

    #[inline]
    pub(super) fn is_renamed_to(&self, other: &Self, graphs: &NodeGraphs, images: &[u8]) -> bool {
        let is_timer = |one: &u32, other: &u32| graphs.rename(Kind::Timer, *one, images) == *other;
        match (self, other) {
            (Self::Nothing, Self::Nothing) => true,
            (Self::Step(here), Self::Step(there)) => {
                is_renamed(graphs, &here.result, &there.result, images)
                    && maps_into(&here.interrupted, &there.interrupted, |one, other| {
                        is_renamed(graphs, one, other, images)
                    })
                    && maps_into(&here.damages, &there.damages, |one, other| {
                        renamed_damage(graphs, *one, images) == *other
                    })
                    && maps_into(&here.renewed, &there.renewed, is_timer)
                    && maps_into(&here.optional, &there.optional, is_timer)
            }
            (Self::Values(here), Self::Values(there)) => {
                maps_into(here, there, |&(kind, number), other| (kind, graphs.rename(kind, number, images)) == *other)
            }
            _ => false,
        }
    }
}

fn optional_timers(graphs: &NodeGraphs, result: &CallResult) -> impl Iterator<Item = u32> {
    let timers = graphs.lists().timers(&result.after).iter().map(|set| set.timer);
    timers.filter(|timer| graphs.behaviour().has_mark(Input::Timer(*timer), Mark::Optional))
}

/// Whether each item has its image in a list of the same length. The image of the call checks the other direction.
fn maps_into<T>(here: &[T], there: &[T], is_image: impl Fn(&T, &T) -> bool) -> bool {
    here.len() == there.len() && here.iter().all(|one| there.iter().any(|other| is_image(one, other)))
}

/// The search has run each handler twice, so once is enough unless that has shown a difference.
pub(in crate::cluster::verify) fn run(graphs: &NodeGraphs, call: &NodeCall) -> CallResult {
    if graphs.some_failed() { graphs.run(call) } else { graphs.run_once(call) }
}

/// The renamed event, if it exists. Timers, options and torn saves are indices into the node state, so they must be
/// looked up again.
fn image_of_event(graphs: &NodeGraphs, call: &NodeCall, there: &NodeCall, images: &[u8]) -> Option<NodeEvent> {
    let rename = |kind, number| graphs.rename(kind, number, images);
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
            let here = graphs.damages(call.node, &call.before);
            let there = graphs.damages(there.node, &there.before);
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

fn renamed_damage(graphs: &NodeGraphs, damage: Damage, images: &[u8]) -> Damage {
    Damage { storage: graphs.rename(Kind::Storage, damage.storage, images), ..damage }
}

fn is_renamed(graphs: &NodeGraphs, outcome: &CallResult, there: &CallResult, images: &[u8]) -> bool {
    if outcome.after.has_failed() && there.after.has_failed() {
        return true;
    }
    let rename = |kind, number| graphs.rename(kind, number, images);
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
