//! The properties, with the evidence that they report.

use quorate::Id;
use quorate::model::{Assumption, Condition, Node, Property, World};
use quorate::system::Evidence;

use super::{AntiEntropy, Database, Entry, Items};
use crate::gossip::exchange::{Replica, converges, divergence};

fn items(node: &Node<'_, Replica<Database>>) -> Option<Items> {
    node.state.map(|site| site.value.clone())
}

pub(super) fn all() -> Vec<Property<AntiEntropy>> {
    vec![converges(), reliable(), never_forgets(), stays_deleted(), divergence(), everybody_knows()]
}

fn knows(node: &Node<'_, Replica<Database>>, item: Id) -> bool {
    node.state.is_some_and(|site| site.value.contains_key(&item))
}

fn reliable() -> Property<AntiEntropy> {
    let property = "Every written item eventually reaches all live sites";
    Property::eventually_always("reliable", property).by_world(|_: &AntiEntropy, world| {
        world.history.0.iter().find_map(|item| {
            let misses = world.nodes.iter().find(|node| node.state.is_some() && !knows(node, *item))?;
            Some(Evidence::new(format!("{:?} lacks the item of {item:?}", misses.id)))
        })
    })
}

fn never_forgets() -> Property<AntiEntropy> {
    let property = "A site's entry never goes back from death certificate to item, or from item to nothing";
    Property::always_step("never-forgets", property).by_nodes(
        |_: &AntiEntropy, node| items(node),
        |_, before, after| {
            before.iter().zip(after).enumerate().find_map(|(ix, (before, after))| {
                let before = before.as_ref()?;
                let after = after.as_ref()?;
                let (item, entry) = before.iter().find(|(item, entry)| after.get(item) < Some(entry))?;
                Some(Evidence::new(format!("{:?} had {entry:?} of {item:?}, and has lost it", Id::from(ix))))
            })
        },
    )
}

fn stays_deleted() -> Property<AntiEntropy> {
    Property::always("stays-deleted", "A site that has deleted its item does not get it back").by_nodes(
        |_: &AntiEntropy, node: &Node<'_, Replica<Database>>| {
            let site = node.state?;
            Some(site.written == 2 && site.value.get(&node.id) == Some(&Entry::Item))
        },
        |_, back| {
            let id = Id::from(back.iter().position(|back| *back == Some(true))?);
            Some(Evidence::new(format!("{id:?} had deleted its item, and has it again")))
        },
    )
}

fn everybody_knows() -> Property<AntiEntropy> {
    let property = "All sites have all items";
    Property::sometimes("everybody-knows", property).by_nodes(
        |protocol: &AntiEntropy, node| items(node).is_some_and(|items| items.len() == protocol.params.items),
        |_, all| all.iter().all(|all| *all).then(|| Evidence::new("all sites have all items")),
    )
}

/// The condition under which gossip tolerates any number of failed nodes.
pub(super) fn informed_survives() -> Assumption<AntiEntropy> {
    Assumption::new(
        "informed-survives",
        "Every written item is known to a live site",
        Condition::by_world(|_, world: &World<'_, AntiEntropy>| {
            let is_lost = |item: &&Id| !world.nodes.iter().any(|node| knows(node, **item));
            let lost = world.history.0.iter().find(is_lost)?;
            Some(Evidence::new(format!("no live site has the item of {lost:?}")))
        }),
    )
}
