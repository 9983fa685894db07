//! The properties: how a saga ends, and its invariants.

use quorate::model::{Node, Property, PropertyBuilder};
use quorate::system::Evidence;

use super::saved::{Phase, Saved, Service};
use super::{Answer, Member, Saga, State};

/// What is seen of a member.
#[derive(Clone, PartialEq, Eq, Hash)]
enum Seen {
    /// The state of the orchestrator: its phase, if it has one in memory or log.
    Phase(Option<Phase>),
    /// Of a service, by the number of its step: its database.
    Service(usize, Service),
    /// The state of a reader: what it has read.
    Reader(Option<bool>),
}

/// All properties.
pub(super) fn all() -> Vec<Property<Saga>> {
    let properties = [
        (Property::always("ends-whole", "A saga that has ended has all its effects, or none"), half as Found),
        (Property::always("reverse-order", "No step is compensated while a later one is in effect"), out_of_order),
        (Property::always("once", "No step and no compensation takes effect twice"), twice),
        (Property::always("nothing-undone-before", "Only executed steps are compensated"), undone_before),
        (Property::always("isolation", "A step that a reader has seen is never compensated"), dirty_read),
        (Property::eventually_always("ends", "The saga ends"), open),
        (Property::sometimes("completed", "All steps are done"), completed),
        (Property::sometimes("compensated", "An executed step has been compensated"), compensated),
        (
            Property::sometimes("undone-first", "A service is asked to compensate a step that it has not executed"),
            undone_first,
        ),
    ];
    let by = |(property, found): (PropertyBuilder<Saga>, Found)| {
        property.by_nodes(seen, move |_, all: &[Seen]| found(all).map(Evidence::new))
    };
    properties.map(by).into()
}

type Found = fn(&[Seen]) -> Option<String>;

/// A service keeps its database while it is down, and an orchestrator its log.
fn seen(it: &Saga, node: &Node<'_, Member>) -> Seen {
    match (node.state, node.storage) {
        (Some(State::Orchestrator(me)), _) => Seen::Phase(Some(me.phase.clone())),
        (None, Some(Saved::Orchestrator(phase))) => Seen::Phase(Some(phase.clone())),
        (Some(State::Service(me)), _) | (None, Some(Saved::Service(me))) => Seen::Service(node.id.into(), me.clone()),
        (Some(State::Reader(reader)), _) => Seen::Reader(reader.read),
        (None, None) if (1..=it.params.steps).contains(&node.id.into()) => {
            Seen::Service(node.id.into(), Service::default())
        }
        (None, None) => Seen::Phase(None),
    }
}

fn phase(all: &[Seen]) -> Option<&Phase> {
    all.iter().find_map(|seen| if let Seen::Phase(phase) = seen { phase.as_ref() } else { None })
}

fn services(all: &[Seen]) -> impl Iterator<Item = (usize, &Service)> {
    all.iter().filter_map(|seen| if let Seen::Service(step, it) = seen { Some((*step, it)) } else { None })
}

fn half(all: &[Seen]) -> Option<String> {
    let (is_done, how) = match phase(all)? {
        Phase::Done => (true, "done"),
        Phase::Compensated => (false, "compensated"),
        Phase::Forward(_) | Phase::Backward(_) => return None,
    };
    let (step, _) = services(all).find(|(_, service)| service.is_in_effect() != is_done)?;
    let is = if is_done { "is not" } else { "is" };
    Some(format!("the saga has ended, {how}, and step {step} {is} in effect"))
}

fn out_of_order(all: &[Seen]) -> Option<String> {
    let (later, _) = services(all).filter(|(_, service)| service.is_in_effect()).last()?;
    let (step, _) = services(all).find(|(step, service)| *step < later && service.undone > 0)?;
    Some(format!("step {step} is compensated, and step {later} is in effect"))
}

fn twice(all: &[Seen]) -> Option<String> {
    services(all).find_map(|(step, service)| match (service.done, service.undone) {
        (2.., _) => Some(format!("step {step} has taken effect {} times", service.done)),
        (_, 2..) => Some(format!("step {step} was compensated {} times", service.undone)),
        _ => None,
    })
}

fn undone_before(all: &[Seen]) -> Option<String> {
    let (step, _) = services(all).find(|(_, service)| service.done == 0 && service.undone > 0)?;
    Some(format!("step {step} is compensated, but was never executed"))
}

/// Readers read at the first service.
fn dirty_read(all: &[Seen]) -> Option<String> {
    let (step, _) = services(all).next().filter(|(_, service)| service.undone > 0)?;
    all.contains(&Seen::Reader(Some(true))).then(|| format!("step {step} was read, and is compensated"))
}

fn open(all: &[Seen]) -> Option<String> {
    match phase(all) {
        Some(Phase::Done | Phase::Compensated) => None,
        Some(Phase::Forward(step)) => Some(format!("step {step} is not answered")),
        Some(Phase::Backward(left)) => Some(format!("the compensation of steps {left:?} is not confirmed")),
        None => Some("the saga has not begun".into()),
    }
}

fn completed(all: &[Seen]) -> Option<String> {
    (phase(all) == Some(&Phase::Done)).then(|| "the saga is done".into())
}

fn compensated(all: &[Seen]) -> Option<String> {
    let (step, _) = services(all).find(|(_, service)| service.undone > 0)?;
    (phase(all) == Some(&Phase::Compensated)).then(|| format!("the saga has ended, and step {step} was compensated"))
}

fn undone_first(all: &[Seen]) -> Option<String> {
    let is_first = |service: &Service| service.done == 0 && service.answered == Some(Answer::Undone);
    let (step, _) = services(all).find(|(_, service)| is_first(service))?;
    Some(format!("the compensation of step {step} arrived before the step"))
}
