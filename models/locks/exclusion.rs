//! Mutual exclusion, the first property of a lock.

use quorate::Id;
use quorate::model::{Node, Property, Protocol};
use quorate::system::Evidence;

/// At most one client believes that it has the lock. `believes` says whether a node is such a client.
pub fn mutual_exclusion<P: Protocol>(believes: fn(&Node<'_, P::Actor>) -> bool) -> Property<P> {
    Property::always("mutual-exclusion", "At most one client believes that it has the lock").by_nodes(
        move |_, node| believes(node),
        |_, believes: &[bool]| two_believers((0..believes.len()).filter(|ix| believes[*ix]).map(Id::from)),
    )
}

/// The evidence against it, given the clients that believe that they have the lock.
pub(crate) fn two_believers(mut believers: impl Iterator<Item = Id>) -> Option<Evidence> {
    let one = believers.next()?;
    let other = believers.next()?;
    Some(Evidence::new(format!("{one:?} and {other:?} both believe that they hold the lock")))
}
