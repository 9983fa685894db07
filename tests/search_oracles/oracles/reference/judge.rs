//! Evaluates properties on a global state.

use quorate::Id;
use quorate_core::model::{Condition, NetworkKind, Node, Property, Protocol, StepCondition, World};
use quorate_core::system::PropertyKind;
use stateright::Model;

use super::super::naive::{self, Bounds, Census, Probe};
use super::{Move, MoveOf, Reference, WorldOf};

impl<P: Protocol> Reference<P> {
    /// Whether `property` has a finding in `world`. For a deadlock, no step may be left.
    pub fn finds(&self, property: &Property<P>, world: &WorldOf<P>) -> bool {
        self.holds(&property.condition, world)
            && (property.card.kind != PropertyKind::NoDeadlock || !self.goes_on(world))
    }

    /// Whether a condition about states finds something in `world`.
    pub fn holds(&self, condition: &Condition<P>, world: &WorldOf<P>) -> bool {
        let nodes = Self::nodes(world);
        let found = match condition {
            Condition::History(condition) => condition(&self.protocol, &world.history),
            Condition::Fields(condition) => condition.find(&self.protocol, &world.history),
            Condition::Nodes(condition) => {
                let mut readings: Vec<u32> = nodes.iter().map(|node| condition.reading(&self.protocol, node)).collect();
                readings.extend(
                    condition.reads_history().then(|| condition.history_reading(&self.protocol, &world.history)),
                );
                condition.judge(&self.protocol, &readings)
            }
            Condition::World(condition) => {
                let in_flight = world.network.all();
                let ids = || (0..nodes.len()).map(quorate::Id::from);
                let links = ids().flat_map(|from| ids().map(move |to| (from, to)));
                let topology =
                    quorate_core::model::Topology::without(links.filter(|(from, to)| !world.connects(*from, *to)));
                let world = World {
                    nodes,
                    history: &world.history,
                    in_flight: Vec::from_iter(in_flight.iter().map(|(envelope, _)| envelope)).into(),
                    topology,
                };
                condition(&self.protocol, &world)
            }
            Condition::Step(_) => panic!("the condition is not about states"),
        };
        found.is_some()
    }

    /// Whether a condition about the nodes at both ends of a step finds something.
    pub fn holds_between(&self, condition: &Condition<P>, before: &WorldOf<P>, after: &WorldOf<P>) -> bool {
        let Condition::Step(StepCondition::Nodes(condition)) = condition else {
            panic!("it is not about steps of nodes")
        };
        let [before, after] = [before, after].map(|world| {
            Self::nodes(world).iter().map(|node| condition.reading(&self.protocol, node)).collect::<Vec<u32>>()
        });
        before != after && condition.judge(&self.protocol, &before, &after).is_some()
    }

    /// The nodes as properties see them.
    pub fn nodes(world: &WorldOf<P>) -> Vec<Node<'_, P::Actor>> {
        let nodes = world.nodes.iter().enumerate().map(|(ix, node)| Node {
            id: Id::from(ix),
            state: node.memory.as_ref().map(|memory| &memory.state),
            storage: node.storage.as_ref(),
        });
        nodes.collect()
    }

    /// Whether a move delivers a message that is ignored, and that blocks neither other messages nor the clock.
    pub fn is_ignored(&self, world: &WorldOf<P>, action: &MoveOf<P::Actor>) -> bool {
        let holds_up = self.environment.network == NetworkKind::Fifo || self.environment.bounds_delays();
        // A no-op delivery is not a step if the message stays.
        matches!(action, Move::Deliver(it) if !holds_up && !self.are_connected(it.src, it.dst) && self.deliver(world, it, &it.msg, true).is_none())
    }

    /// Whether a step other than a fault must happen in `world`. An ignored message need not arrive.
    fn goes_on(&self, world: &WorldOf<P>) -> bool {
        let mut moves = Vec::new();
        self.actions(world, &mut moves);
        moves.retain(|action| !action.is_fault() && !self.is_ignored(world, action));
        moves.into_iter().any(|action| self.next_state(world, action).is_some_and(|next| next != *world))
    }

    /// Runs a naive search, and records the depth of each property's first finding.
    pub fn census(&self, properties: &[Property<P>], bounds: Bounds) -> Census {
        let finds = |property| move |world: &WorldOf<P>| self.finds(property, world);
        let probes: Vec<_> = properties.iter().map(finds).collect();
        let probes: Vec<Probe<'_, WorldOf<P>>> = probes.iter().map(|probe| probe as _).collect();
        naive::search(self, bounds, &probes)
    }
}
