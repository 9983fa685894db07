//! The properties that locks share, and their evidence.

use quorate::model::{History, Node, Property, PropertyBuilder, Protocol, ProtocolActor};
use quorate::system::Evidence;
use quorate::{Actor, Id};
use serde::Serialize;

use super::answers::{Answers, Want};
use super::fencing::{Breach, Grants};

/// A client's relation to the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
pub enum Stance {
    /// Neither holds nor requests the lock.
    Away,
    /// Waits for a reply, or for its turn.
    Waits,
    /// Found the lock taken, and pauses or waits to be woken.
    Pauses,
    /// Had its last round, and did not get the lock in it.
    GaveUp,
    /// Believes that it has the lock.
    Believes,
    /// Had its last round, and had the lock in it.
    Done,
    /// Had its last round, and knows that the resource refused its write.
    Refused,
    /// Ended with an exception.
    Raised,
}

/// The state of a member.
pub(crate) type StateOf<P> = <<P as Protocol>::Actor as Actor>::State;

/// A lock.
pub trait Lock: Protocol<Actor: ProtocolActor, History: History> {
    /// A client's relation to the lock; `None` for other members.
    fn stance(state: &StateOf<Self>) -> Option<Stance>;

    /// Whether a member is a client that has had the lock and released it. With unbounded rounds no client is ever
    /// done, so a lock that has them counts a release from the moment at which it is sent.
    fn has_released(&self, state: &StateOf<Self>) -> bool {
        Self::stance(state) == Some(Stance::Done)
    }
}

/// A lock whose grants are numbered.
pub(super) trait Granting: Lock {
    /// The recorded order of grants and writes.
    fn grants(history: &Self::History) -> &Grants;
}

/// The clients that are up and have this stance.
pub(super) fn at(stances: &[Option<Stance>], wanted: Stance) -> impl Iterator<Item = Id> + '_ {
    let stands = move |(_, stance): &(usize, &Option<Stance>)| **stance == Some(wanted);
    stances.iter().enumerate().filter(stands).map(|(ix, _)| Id::from(ix))
}

/// A property of the stances of all members, indexed by node. A stance that it does not `read` shows as
/// [`Away`](Stance::Away), which leaves far fewer combinations to evaluate.
pub(super) fn by_stances<P: Lock>(
    property: PropertyBuilder<P>,
    read: &'static [Stance],
    found: fn(&[Option<Stance>]) -> Option<String>,
) -> Property<P> {
    property.by_nodes(
        move |_, node| {
            node.state.and_then(P::stance).map(|stance| if read.contains(&stance) { stance } else { Stance::Away })
        },
        move |_, stances: &[Option<Stance>]| found(stances).map(Evidence::new),
    )
}

/// At most one client believes that it has the lock.
pub fn mutual_exclusion<P: Lock>() -> Property<P> {
    super::exclusion::mutual_exclusion(believes::<P>)
}

fn no_breach<P: Granting>(name: &str, about: &str, sentence: fn(&Breach) -> Option<String>) -> Property<P> {
    Property::always(name, about)
        .by_history(move |_, history| P::grants(history).breaches.iter().find_map(sentence).map(Evidence::new))
}

/// Clients get the lock in the order of their grants.
pub(super) fn in_order<P: Granting>() -> Property<P> {
    no_breach("in-order", "Clients get the lock in the order of their grants", |breach| match breach {
        Breach::Overtaken { client, grant, after } => {
            Some(format!("{client:?} got the lock by grant {grant} after another had got it by grant {after}"))
        }
        Breach::Stale { .. } | Breach::Late { .. } => None,
    })
}

/// No write after one under a newer grant.
pub(super) fn no_stale_write<P: Granting>() -> Property<P> {
    let about = "The resource accepts no write after one with a newer grant";
    no_breach("no-stale-write", about, |breach| match breach {
        Breach::Stale { by, grant, after } => {
            Some(format!("the write of {by:?}, under grant {grant}, was accepted after one under grant {after}"))
        }
        Breach::Overtaken { .. } | Breach::Late { .. } => None,
    })
}

/// No write after a newer grant.
pub(super) fn no_late_write<P: Granting>() -> Property<P> {
    let about = "The resource accepts no write after another client has got the lock by a newer grant";
    no_breach("no-late-write", about, |breach| match breach {
        Breach::Late { by, grant, after } => Some(format!(
            "the write of {by:?}, under grant {grant}, was accepted when another had got the lock by grant {after}"
        )),
        Breach::Overtaken { .. } | Breach::Stale { .. } => None,
    })
}

/// No client can get stuck.
pub(super) fn no_waiter<P: Lock>() -> Property<P> {
    by_stances(
        Property::always_possible("no-waiter", "Every client that waits can still stop waiting"),
        &[Stance::Waits, Stance::Pauses],
        |stances| {
            let waiter = at(stances, Stance::Waits).chain(at(stances, Stance::Pauses)).next()?;
            Some(format!("{waiter:?} waits"))
        },
    )
}

/// The replies are linearizable. `of` returns the state of that check, if it is enabled.
pub(super) fn linearizable<P: Protocol>(of: fn(&P::History) -> Option<&Answers>) -> Property<P> {
    let about = "With `answers`, clients get the answers of a single lock, which may also expire";
    Property::always("linearizable", about).by_history(move |_, history| {
        quorate::model::count_answers(of(history).is_some_and(Answers::shows_answer).into());
        let (grant, want, answer) = of(history)?.unexplained?;
        let what = match (want, answer) {
            (Want::Lock, true) => "that it has the lock",
            (Want::Lock, false) => "that the lock is taken",
            (Want::Release, true) => "that it has released the lock",
            (Want::Release, false) => "that it had no lock to release",
        };
        Some(Evidence::new(format!("{grant:?} is told {what}, which no order of the calls explains")))
    })
}

/// No client is locked out. `asks` says whether a node is a client that waits for the lock.
///
/// The first client stands for all: they differ only in their ids, and no lock here depends on those. The property
/// relies on weak fairness: a step that stays possible is taken. A client that gives up no longer waits.
pub fn lockout_free<P: Protocol<Actor: ProtocolActor>>(asks: fn(&Node<'_, P::Actor>) -> bool) -> Property<P> {
    let about = "Whenever the first client, which stands for all, waits for the lock, it gets it or gives up";
    Property::leads_to("lockout-free", about).by_nodes(
        move |_, node| usize::from(node.id) == 0 && asks(node),
        |_, waiting: &[bool]| {
            let first = Id::from(0);
            waiting
                .contains(&true)
                .then(|| Evidence::new(format!("{first:?} waits for the lock")).with_waiting([first]))
        },
    )
}

/// Some client gets the lock. `asks` says whether a node is a client that waits for it, `has` whether it believes that
/// it has it.
///
/// This is weaker than [`lockout_free`], under the same weak fairness: it may be another client that gets the lock,
/// each time. It does not cover a holder that never finishes: `no-waiter` does.
///
/// It is weak if clients can give up: they then stop waiting, even for a lock that is blocked forever.
pub fn deadlock_free<P: Protocol<Actor: ProtocolActor>>(
    asks: fn(&Node<'_, P::Actor>) -> bool,
    has: fn(&Node<'_, P::Actor>) -> bool,
) -> Property<P> {
    let about = "Whenever a client waits for the lock, some client gets it, or no client waits any more";
    Property::leads_to("deadlock-free", about).by_nodes(
        move |_, node| (asks(node), has(node)),
        |_, clients: &[(bool, bool)]| {
            let waiting = Id::from(clients.iter().position(|(asks, _)| *asks)?);
            let is_free = !clients.iter().any(|(_, has)| *has);
            is_free.then(|| {
                Evidence::new(format!("{waiting:?} waits for the lock, and no client has it")).with_waiting([waiting])
            })
        },
    )
}

/// Whether a node is a client that believes that it has the lock.
pub(super) fn believes<P: Lock>(node: &Node<'_, P::Actor>) -> bool {
    node.state.and_then(P::stance) == Some(Stance::Believes)
}

/// A client finds the lock taken.
pub(super) fn contention<P: Lock>() -> Property<P> {
    by_stances(
        Property::sometimes("contention", "A client finds the lock taken"),
        &[Stance::Pauses, Stance::GaveUp],
        |stances| {
            let taken = at(stances, Stance::Pauses).chain(at(stances, Stance::GaveUp)).next()?;
            Some(format!("{taken:?} found the lock taken"))
        },
    )
}

/// The lock passes from one client to another.
pub fn handover<P: Lock>() -> Property<P> {
    Property::sometimes("handover", "A client has the lock after another released it").by_nodes(
        |lock: &P, node| (node.state.is_some_and(|state| lock.has_released(state)), believes::<P>(node)),
        |_, clients: &[(bool, bool)]| {
            let before = Id::from(clients.iter().position(|(has_released, _)| *has_released)?);
            let after = Id::from(clients.iter().position(|(_, believes)| *believes)?);
            Some(Evidence::new(format!("{after:?} has the lock after {before:?}")))
        },
    )
}

/// All clients finish.
pub fn all_done<P: Lock>() -> Property<P> {
    by_stances(
        Property::sometimes("all-done", "Every client has released the lock in its last round"),
        &[Stance::Done],
        |stances| {
            let clients = stances.iter().flatten().count();
            (clients > 0 && at(stances, Stance::Done).count() == clients).then(|| "all are done".to_owned())
        },
    )
}

/// The situations that every lock must reach.
pub(super) fn witnesses<P: Lock>() -> Vec<Property<P>> {
    vec![contention(), handover(), all_done()]
}

/// The resource refuses a client whose lock has passed to another.
pub(super) fn refusal<P: Lock>() -> Property<P> {
    let property =
        Property::sometimes("stale-write-refused", "The resource refuses a write of a client that has lost the lock");
    by_stances(property, &[Stance::Refused], |stances| {
        let refused = at(stances, Stance::Refused).next()?;
        Some(format!("the write of {refused:?} was refused"))
    })
}
