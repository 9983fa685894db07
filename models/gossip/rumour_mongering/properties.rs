//! The properties, with the evidence that they report.

use quorate::Id;
use quorate::model::{Node, Property, PropertyBuilder, World};
use quorate::system::Evidence;

use super::{Msg, RumourMongering, Site, SiteState};

pub(super) fn all() -> Vec<Property<RumourMongering>> {
    vec![
        knows_all(Property::eventually_always("spreads", "Eventually every site that is up knows the rumour")),
        knows_all(Property::always_possible("reaches-everybody", "Every site that is up can still receive the rumour")),
        loses_interest(),
        traffic(),
        residue(),
        everybody_knows(),
    ]
}

fn knows_all(property: PropertyBuilder<RumourMongering>) -> Property<RumourMongering> {
    property.by_nodes(
        |_: &RumourMongering, node: &Node<'_, Site>| node.state.is_none_or(SiteState::knows),
        |_, knows| {
            let id = Id::from(knows.iter().position(|knows| !knows)?);
            Some(Evidence::new(format!("{id:?} does not know the rumour")))
        },
    )
}

fn loses_interest() -> Property<RumourMongering> {
    let property = "From every state, all sites can still lose interest in the rumour";
    Property::always_possible("loses-interest", property).by_nodes(
        |_: &RumourMongering, node: &Node<'_, Site>| node.state.is_some_and(SiteState::is_hot),
        |_, hot| {
            let id = Id::from(hot.iter().position(|hot| *hot)?);
            Some(Evidence::new(format!("{id:?} still spreads the rumour")))
        },
    )
}

fn knowing(world: &World<'_, RumourMongering>) -> usize {
    world.nodes.iter().filter(|node| node.state.is_some_and(SiteState::knows)).count()
}

/// Section 1.4: reaching m sites takes m - 1 messages, and each site loses interest after k more. At most k unnecessary
/// messages follow each necessary one, or a site's start.
fn traffic() -> Property<RumourMongering> {
    let property =
        "With push, feedback and counters, reaching m sites takes between (k + 1) m - 1 and k (2 m - 1) messages";
    Property::no_deadlock("traffic", property).by_world(|protocol: &RumourMongering, world| {
        let k = protocol.params.k;
        let m = knowing(world);
        let messages = world.history.messages;
        let is_over = world.nodes.iter().all(|node| node.state.is_some_and(|site| !site.is_hot()));
        if !protocol.is_bounded() || protocol.params.backup || !is_over {
            return None;
        }
        let bounds = (k + 1) * m - 1..=k * (2 * m - 1);
        let sentence = || format!("{m} sites know it, and {messages} messages were sent, not {bounds:?}");
        (!bounds.contains(&messages)).then(|| Evidence::new(sentence()))
    })
}

fn residue() -> Property<RumourMongering> {
    let property = "The rumour has died out: a site lacks it, and no message in flight will deliver it";
    Property::sometimes("residue", property).by_world(|_: &RumourMongering, world| {
        let cold = world.nodes.iter().all(|node| node.state.is_none_or(|site| !site.is_hot()));
        let is_news = |dst: Id| world.node(dst).state.is_some_and(|site| !site.knows());
        let silent = world.in_flight.iter().all(|envelope| envelope.msg != Msg::Rumour || !is_news(envelope.dst));
        let left_out = world.nodes.len() - knowing(world);
        let sentence = || format!("{left_out} sites will not hear the rumour");
        (cold && silent && left_out > 0).then(|| Evidence::new(sentence()))
    })
}

fn everybody_knows() -> Property<RumourMongering> {
    Property::sometimes("everybody-knows", "All sites know the rumour").by_nodes(
        |_: &RumourMongering, node: &Node<'_, Site>| node.state.is_some_and(SiteState::knows),
        |_, knows| knows.iter().all(|knows| *knows).then(|| Evidence::new("all sites know the rumour")),
    )
}
