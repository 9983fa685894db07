//! The properties of every commit protocol.
//!
//! The properties, and their numbers AC1 to AC4, are those of P. Bernstein, V. Hadzilacos and N. Goodman, *Concurrency
//! Control and Recovery in Database Systems* (1987), 7.3. An outcome counts when it is in a node's log, whether the
//! node is up or down.

use quorate::model::{Node, Property, PropertyBuilder, Protocol};
use quorate::system::Evidence;
use quorate::{Actor, Id};

use super::decision::Outcome;
use super::ledger::{Ledger, Offence};

/// A protocol whose nodes write outcomes into their logs.
pub trait Deciding: Protocol {
    /// The outcome in a log.
    fn outcome(log: &<Self::Actor as Actor>::Storage) -> Option<Outcome>;

    /// The outcome in the log of `node`.
    fn logged(node: &Node<'_, Self::Actor>) -> Option<Outcome> {
        node.storage.and_then(Self::outcome)
    }
}

/// A protocol whose observer records votes and decisions.
pub(super) trait Judged: Deciding {
    /// The recorded votes and decisions.
    fn ledger(history: &Self::History) -> &Ledger;
}

/// A property that an offence violates.
pub(super) fn offence<P: Judged>(
    property: PropertyBuilder<P>,
    find: impl Fn(&Offence) -> Option<String> + Send + Sync + 'static,
) -> Property<P> {
    property.by_history(move |_: &P, history: &P::History| {
        P::ledger(history).offences.iter().find_map(&find).map(Evidence::new)
    })
}

/// AC1. All nodes that decide reach the same outcome, including those that crash later.
pub fn agreement<P: Deciding>() -> Property<P> {
    Property::always("agreement", "No two logs contain different outcomes, whether their nodes are up or down")
        .by_nodes(
            |_: &P, node| P::logged(node),
            |_, logs| {
                let has = |outcome| logs.iter().position(|log| *log == Some(outcome)).map(Id::from);
                let committed = has(Outcome::Commit)?;
                let aborted = has(Outcome::Abort)?;
                Some(Evidence::new(format!("{committed:?} has committed and {aborted:?} has aborted")))
            },
        )
}

/// AC3. Commit needs everyone's Yes.
pub(super) fn commit_validity<P: Judged>() -> Property<P> {
    let property = Property::always("commit-validity", "No node commits before all participants have voted Yes");
    offence(property, |offence| {
        let Offence::CommitsAgainst { node, unwilling } = offence else { return None };
        let names: Vec<String> = unwilling.iter().map(|id| format!("{id:?}")).collect();
        Some(format!("{node:?} committed without the consent of {}", names.join(" and ")))
    })
}

/// AC4. An abort needs a reason. Without one, all nodes commit.
pub(super) fn abort_validity<P: Judged>(about: &str) -> Property<P> {
    offence(Property::always("abort-validity", about), |offence| {
        let Offence::AbortsWithoutExcuse { node } = offence else { return None };
        Some(format!("{node:?} aborted without a reason"))
    })
}

/// AC2. A decision is final.
pub(super) fn irrevocable<P: Judged>() -> Property<P> {
    offence(Property::always("irrevocable", "No node changes the outcome in its log"), |offence| match offence {
        Offence::Reverses { node, from, to } => Some(format!("{node:?} had {from:?} in its log and now has {to:?}")),
        Offence::Retracts { node, from } => Some(format!("{node:?} had {from:?} in its log and now has no outcome")),
        _ => None,
    })
}
