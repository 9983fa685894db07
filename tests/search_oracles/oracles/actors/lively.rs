//! Random protocols with every kind of property, and with assumptions.

use quorate::{Actor, Envelope, Id};
use quorate_core::model::{
    Assumption, Condition, Countdown, Facts, Node, Property, PropertyBuilder, Protocol, Reductions, Retransmission,
    Roster, Step, StoragePart, Symmetry,
};
use quorate_core::system::{Evidence, Fairness, Level};

use super::table::{Drawn, Member, Tally};

/// The assumption that the first node is never in state 1.
pub const FIRST: &str = "first-not-one";
/// The assumption that the observer sees no fact of the first kind twice.
pub const SEEN_TWICE: &str = "not-seen-twice";

/// A random protocol of which a node should reach a [goal](Drawn::goal).
#[derive(Clone, Debug)]
pub struct Lively(pub Drawn);

impl Lively {
    /// Whether the node has the role of the goal, and is this many states `before` it.
    fn is_at(&self, node: &Node<'_, Member>, before: u8) -> bool {
        let (role, goal) = self.0.goal;
        usize::from(usize::from(node.id) >= self.0.roles[0].1) == role && node.state == Some(&(goal - before))
    }

    /// Whether a sender in this state retransmits the message.
    pub fn retransmits(&self, sender: &u8, message: &Envelope<(u8, u8)>) -> bool {
        self.0.retransmitted.contains(&(*sender, message.msg.0))
    }
}

impl Protocol for Lively {
    crate::plain_protocol!("lively");
    type Actor = Member;
    type History = Tally;
    const REDUCTIONS: Reductions = Reductions { symmetry: true, stale_messages: true };
    const RETRANSMISSION: Option<Retransmission<Self>> = Some(Retransmission::new("some do", Self::retransmits));

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["b"]))
    }

    fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<(u8, u8)>) -> bool {
        self.0.is_stale(node, message)
    }

    fn is_fair(&self, timer: &u8) -> bool {
        self.0.optional != Some(*timer)
    }

    fn roster(&self) -> Roster<Member> {
        self.0.roster()
    }

    fn history(&self) -> Tally {
        self.0.history()
    }

    fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<u8>) {
        self.0.observe(step, facts);
    }

    fn tick_clock(&self, id: Id, state: &mut u8) {
        self.0.tick_clock(id, state);
    }

    fn countdown(&self, id: Id) -> Countdown {
        self.0.countdown(id)
    }

    fn count_down_state(&self, state: &mut u8, ms: u32) {
        self.0.count_down_state(state, ms);
    }

    fn count_down_storage(&self, storage: &mut u8, ms: u32) {
        self.0.count_down_storage(storage, ms);
    }

    fn corrupt(&self, message: &<Member as Actor>::Msg) -> Vec<<Member as Actor>::Msg> {
        self.0.corrupt(message)
    }

    fn tear(&self, before: Option<&u8>, saved: &u8) -> Vec<u8> {
        self.0.tear(before, saved)
    }

    fn storage_parts(&self) -> Vec<StoragePart<u8>> {
        self.0.storage_parts()
    }

    fn properties() -> Vec<Property<Self>> {
        let found = |is_found: bool| is_found.then(|| Evidence::new("it is so"));
        // By node, and then of all nodes: whether one has the goal, and whether one has the state before it.
        let read = |lively: &Self, node: &Node<'_, Member>| [0, 1].map(|before| lively.is_at(node, before));
        let any = |read: &[[bool; 2]]| [0, 1].map(|ix| read.iter().any(|node| node[ix]));
        let of_goal = |claim: PropertyBuilder<Self>, is_found: fn([bool; 2]) -> bool| {
            claim.by_nodes(read, move |_, read| found(is_found(any(read))))
        };
        let is_short: fn([bool; 2]) -> bool = |[is_there, _]| !is_there;
        // It depends on single messages, and on neither all nor none being gone.
        let of_network = |claim: PropertyBuilder<Self>| {
            claim.by_world(move |lively: &Self, world| {
                found(world.in_flight.len() == 1 && !world.nodes.iter().any(|node| lively.is_at(node, 0)))
            })
        };
        vec![
            of_goal(Property::no_deadlock("ends-there", "it ends there"), is_short),
            of_goal(Property::eventually("gets-there", "it gets there"), is_short),
            of_goal(Property::eventually("gets-there-at-last", "it gets there"), is_short)
                .under(Fairness::all(Level::Strong)),
            of_goal(Property::leads_to("is-answered", "it gets there from the state before"), is_short)
                .when(Condition::by_nodes(read, move |_, read| found(any(read)[1]))),
            of_goal(Property::eventually_always("settles", "it leaves the state before"), |[_, is_before]| is_before),
            of_goal(Property::always_possible("can-get-there", "it can get there"), is_short),
            of_goal(Property::always("stays-away", "it is never in the state before"), |[_, is_before]| is_before),
            of_goal(Property::sometimes("is-there", "it is there"), |[is_there, _]| is_there),
            Property::always_step("stays-there", "it never leaves")
                .by_nodes(read, move |_, before, after| found(any(before)[0] && !any(after)[0])),
            Property::eventually("is-seen", "the observer sees something")
                .by_history(move |_: &Self, tally: &Tally| found(*tally == Tally::default())),
            of_network(Property::no_deadlock("ends-without-one", "it ends there, or not with one message")),
            of_network(Property::eventually_always("leaves-no-one", "it stays there, or not with one message")),
            of_network(Property::always_possible("can-leave-no-one", "it can get there, or have other messages")),
        ]
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        let first = Condition::by_nodes(
            |_: &Self, node| node.state.copied(),
            |_, read| (read[0] == Some(1)).then(|| Evidence::new("it is")),
        );
        let twice = |_: &Self, tally: &Tally| tally.has_seen_twice().then(|| Evidence::new("it does"));
        vec![
            Assumption::new(FIRST, "the first node is never in state 1", first),
            Assumption::new(SEEN_TWICE, "the observer sees nothing twice", Condition::by_history(twice)),
        ]
    }
}
