//! Refinement: each step of a protocol is a step of a smaller one, or changes nothing there.

use std::fmt::Debug;
use std::hash::Hash;

use quorate_cluster::model::{Condition, Node, Property, Protocol, World};
use quorate_system::system::{Evidence, PropertyCard, PropertyKind};

/// How many of the possible actions a failure lists.
const SHOWN_MAX: usize = 4;

/// The state of a small protocol, with the actions that change it. See [`Refinement`].
pub trait Abstract: Clone + PartialEq + Debug {
    /// A step of the small protocol. Failures show it.
    type Action: Debug;

    /// The initial state. Take only constants from `self`, such as the number of nodes.
    #[must_use]
    fn initial(&self) -> Self;

    /// The actions that are possible in this state.
    fn actions(&self) -> Vec<Self::Action>;

    /// Takes one of the possible actions.
    fn apply(&mut self, action: &Self::Action);
}

/// The claim that a protocol implements an [`Abstract`] one. A *mapping* computes the abstract state from a state of the
/// protocol. This is the refinement mapping of Abadi and Lamport, "The Existence of Refinement Mappings" (1991), for
/// safety only.
///
/// It consists of two properties:
///
/// - `NAME` is an `always_step` property. The protocol starts in the abstract initial state, and each step keeps the
///   abstract state or is one abstract action.
/// - `NAME-moves` is a `sometimes` property: the abstract state changes. Without it, a constant mapping would pass.
///
/// A node that is down shows only what it has saved. So map saved fields or the history, if the check has crashes.
///
/// In [`protocol!`](crate::protocol), write `refines name(role) -> Type { mapping }`. `examples/recipes/src/refinement`
/// in the repository has three examples.
#[derive(Clone, Copy, Debug)]
#[must_use = "add a mapping with `by_history`, `by_nodes` or `by_world`"]
pub struct Refinement<'a> {
    name: &'a str,
    about: &'a str,
}

impl<'a> Refinement<'a> {
    /// A refinement without its mapping.
    pub fn new(name: &'a str, about: &'a str) -> Self {
        Self { name, about }
    }

    /// The mapping reads the history only.
    pub fn by_history<P: Protocol, A: Abstract>(
        self,
        map: impl Fn(&P, &P::History) -> A + Copy + Send + Sync + 'static,
    ) -> [Property<P>; 2] {
        self.properties(
            Property::always_step(self.name, self.about)
                .by_history(move |protocol, before, after| wrong_step(&map(protocol, before), &map(protocol, after))),
            Condition::by_history(move |protocol, start| wrong_start(&map(protocol, start))),
            Condition::by_history(move |protocol, now| moved(&map(protocol, now))),
        )
    }

    /// The mapping reads a value from each node, and gets the values, indexed by node.
    pub fn by_nodes<P: Protocol, R: Clone + Eq + Hash + Send + Sync + 'static, A: Abstract>(
        self,
        read: impl Fn(&P, &Node<'_, P::Actor>) -> R + Copy + Send + Sync + 'static,
        map: impl Fn(&P, &[R]) -> A + Copy + Send + Sync + 'static,
    ) -> [Property<P>; 2] {
        self.properties(
            Property::always_step(self.name, self.about).by_nodes(read, move |protocol, before, after| {
                wrong_step(&map(protocol, before), &map(protocol, after))
            }),
            Condition::by_nodes(read, move |protocol, start| wrong_start(&map(protocol, start))),
            Condition::by_nodes(read, move |protocol, now| moved(&map(protocol, now))),
        )
    }

    /// The mapping reads the complete state. It is evaluated for every step, so it is expensive.
    pub fn by_world<P: Protocol, A: Abstract>(
        self,
        map: impl Fn(&P, &World<'_, P>) -> A + Copy + Send + Sync + 'static,
    ) -> [Property<P>; 2] {
        self.properties(
            Property::always_step(self.name, self.about)
                .by_world(move |protocol, before, after| wrong_step(&map(protocol, before), &map(protocol, after))),
            Condition::by_world(move |protocol, start| wrong_start(&map(protocol, start))),
            Condition::by_world(move |protocol, now| moved(&map(protocol, now))),
        )
    }

    fn properties<P: Protocol>(self, steps: Property<P>, start: Condition<P>, moves: Condition<P>) -> [Property<P>; 2] {
        let about = format!("the abstract state of {} changes", self.name);
        let card = PropertyCard::new(format!("{}-moves", self.name), PropertyKind::Sometimes, about);
        [Property { asked: Some(start), ..steps }, Property { card, condition: moves, asked: None }]
    }
}

fn wrong_start(start: &impl Abstract) -> Option<Evidence> {
    let initial = start.initial();
    (*start != initial).then(|| Evidence::new(format!("the run starts in {start:?}; expected {initial:?}")))
}

fn moved(now: &impl Abstract) -> Option<Evidence> {
    (*now != now.initial()).then(|| Evidence::new(format!("the abstract state is {now:?}")))
}

fn wrong_step<A: Abstract>(before: &A, after: &A) -> Option<Evidence> {
    if before == after {
        return None;
    }
    let actions = before.actions();
    let result = |action: &A::Action| {
        let mut next = before.clone();
        next.apply(action);
        next
    };
    if actions.iter().any(|action| result(action) == *after) {
        return None;
    }
    let shown = actions.iter().take(SHOWN_MAX).map(|action| format!("{action:?}, to {:?}", result(action)));
    let rest = (actions.len() > SHOWN_MAX).then(|| format!("and {} more", actions.len() - SHOWN_MAX));
    let possible = match actions.is_empty() {
        true => "No action is possible there".to_owned(),
        false => format!("Possible there: {}", shown.chain(rest).collect::<Vec<_>>().join("; ")),
    };
    Some(Evidence::new(format!("no abstract action leads from {before:?} to {after:?}. {possible}")))
}
