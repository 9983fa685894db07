//! The properties: accuracy and completeness of the list, and the guarantees for a client.

use std::collections::BTreeSet;

use quorate::Id;
use quorate::model::{Node, Property};
use quorate::system::Evidence;

use super::{Member, ServiceRegistry, State};

/// What a property reads of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Seen {
    Down,
    Instance,
    Registry(BTreeSet<Id>),
    Client { calls: Option<Id>, is_answered: bool },
}

/// All properties.
pub(super) fn all() -> Vec<Property<ServiceRegistry>> {
    vec![
        Property::always_step("accurate", "No lease of an instance that is up runs out").by_nodes(seen, wrongly_ended),
        Property::eventually_always("dead-removed", "An instance that is down is removed from the list")
            .by_nodes(seen, dead_listed),
        Property::eventually_always(
            "live-listed",
            "Eventually the registry is up and lists every live instance, permanently",
        )
        .by_nodes(seen, live_not_listed),
        Property::eventually("answered", "The client is answered").by_nodes(seen, |_, all| {
            let is_served = all.iter().any(|seen| matches!(seen, Seen::Client { is_answered: true, .. }));
            (!is_served).then(|| Evidence::new("the client is not answered"))
        }),
        Property::always("no-call-to-dead", "The client calls no instance that is down").by_nodes(seen, calls_dead),
        Property::sometimes("ended", "The entry of an instance that is down expires").by_nodes(seen, |it, all| {
            let dead =
                instances(it, all).find(|(id, is_up)| !is_up && listed(all).is_some_and(|all| !all.contains(id)))?;
            Some(Evidence::new(format!("{:?} is down and not listed", dead.0)))
        }),
        Property::sometimes("served", "The client is answered").by_nodes(seen, |_, all| {
            let is_served = all.iter().any(|seen| matches!(seen, Seen::Client { is_answered: true, .. }));
            is_served.then(|| Evidence::new("the client is answered"))
        }),
    ]
}

fn seen(_: &ServiceRegistry, node: &Node<'_, Member>) -> Seen {
    match node.state {
        None => Seen::Down,
        Some(State::Instance(_)) => Seen::Instance,
        Some(State::Registry(me)) => Seen::Registry(me.listed.clone()),
        Some(State::Client(me)) => Seen::Client { calls: me.calls, is_answered: me.is_answered },
    }
}

/// The listed instances; `None` while the registry is down.
fn listed(all: &[Seen]) -> Option<&BTreeSet<Id>> {
    all.iter().find_map(|seen| match seen {
        Seen::Registry(listed) => Some(listed),
        Seen::Down | Seen::Instance | Seen::Client { .. } => None,
    })
}

/// The instances, and whether they are up.
fn instances<'a>(it: &ServiceRegistry, all: &'a [Seen]) -> impl Iterator<Item = (Id, bool)> + 'a {
    (0..).map(Id::from).zip(all).take(it.params.instances).map(|(id, seen)| (id, *seen == Seen::Instance))
}

fn wrongly_ended(it: &ServiceRegistry, before: &[Seen], after: &[Seen]) -> Option<Evidence> {
    let before = listed(before)?;
    let now = listed(after)?;
    let mut up = instances(it, after).filter(|(_, is_up)| *is_up);
    let (instance, _) = up.find(|(id, _)| before.contains(id) && !now.contains(id))?;
    Some(Evidence::new(format!("{instance:?} is up, but its entry expires")))
}

fn dead_listed(it: &ServiceRegistry, all: &[Seen]) -> Option<Evidence> {
    let listed = listed(all)?;
    let (instance, _) = instances(it, all).find(|(id, is_up)| !is_up && listed.contains(id))?;
    Some(Evidence::new(format!("{instance:?} is down and listed")))
}

fn live_not_listed(it: &ServiceRegistry, all: &[Seen]) -> Option<Evidence> {
    let Some(listed) = listed(all) else {
        return Some(Evidence::new("the registry is down, and lists nothing"));
    };
    let (instance, _) = instances(it, all).find(|(id, is_up)| *is_up && !listed.contains(id))?;
    Some(Evidence::new(format!("{instance:?} is up and not listed")))
}

fn calls_dead(it: &ServiceRegistry, all: &[Seen]) -> Option<Evidence> {
    let called =
        |id: Id| all.iter().any(|seen| matches!(seen, Seen::Client { calls: Some(called), .. } if *called == id));
    let (instance, _) = instances(it, all).find(|(id, is_up)| !is_up && called(*id))?;
    Some(Evidence::new(format!("{instance:?} is called, and is down")))
}
