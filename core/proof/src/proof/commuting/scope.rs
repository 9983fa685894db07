//! Where does the commuting search apply, and in which order does it take the properties?
//!
//! The search reorders steps of different nodes. So it supports a feature of a system only if a step still depends on
//! nothing but its own node and its event, and accepts a property only if that reads nothing but nodes and the history.
//!
//! For example, a check with message loss and one crash has four properties:
//!
//! | property | reads | result |
//! |---|---|---|
//! | `terminates`, under weak fairness | nodes | accepted, in the first group |
//! | `agreement`, an invariant | nodes | accepted, in the second group |
//! | `linearizable`, an invariant | the history | accepted, in the third group |
//! | `few-messages`, an invariant | messages in flight | not accepted |
//!
//! Each *group* is searched on its own, because every property keeps some steps from being reordered. With timed runs
//! the search would not apply at all: whether a timer may fire then depends on the timers of other nodes.

use quorate_search::engine::{Method, StopReason};
use quorate_system::system::{
    Delivery, EventSystem, Explain, FairClass, FairnessOverride, Faults, Feature, Level, PropertyCard, PropertySet,
    ShowsIn, built_in_ix,
};

use crate::proof::delays::Delay;
use crate::proof::{Ledger, Obstacle, Reduction, ReductionCard, Start};

/// The commuting search, as a [`Reduction`].
pub(in crate::proof) struct Commuting;

impl Reduction for Commuting {
    fn card(&self) -> ReductionCard {
        ReductionCard {
            method: Method::Commuting,
            consumes_no_ops: true,
            scope: "properties that cannot read the messages in flight, and liveness only with weak fairness, a bound on duplicates, and pauses and partitions that end",
            start: Start::AtOnce,
            is_cheapest: false,
        }
    }

    fn supports(&self, feature: Feature) -> bool {
        use Feature::*;
        match feature {
            Fifo | Duplicating | Connections | Loss | Duplicates | Crashes | RealNodes | Assumptions => true,
            // These only delay steps, so the search leaves them out.
            Pauses | EndlessPauses | Partitions | EndlessPartitions => true,
            // These make a step depend on other nodes, so steps of different nodes need not commute.
            Timed | ImperfectClocks | ClosingConnections | AwaitedTimeouts | CrashesAtOnce | LossAtCrash
            | NoticedPartitions | TimedNodeAssumptions | WorldAssumptions | UndeclaredReads => false,
            // The graphs and the network of this search have no such events.
            MixedOrder | Corruptions | CrashesWithinSteps | DiskFaults | LongestPause => false,
            // The argument for liveness needs a last crash, after which ignored messages can be consumed.
            UnlimitedCrashes => false,
            ManyNodes | NoActors => false,
            // The argument assumes that a crash between two steps sends nothing.
            CrashNotices => false,
        }
    }

    /// Returns the properties that read only nodes and the history, and whose verdict does not depend on pauses and
    /// partitions, which the search leaves out.
    ///
    /// One that assumes fairness also needs every fair run to use up its messages, timers and choices. That takes at
    /// least weak fairness for every kind of step, and a bound on duplicates.
    fn accepts(&self, system: &dyn Explain, fairness: FairnessOverride) -> Result<PropertySet, Obstacle> {
        let nodes = system.internals().views.nodes().ok_or(Obstacle::Unsupported(Feature::NoActors))?;
        let nodes = nodes.events(PropertySet::EMPTY);
        let cards = system.properties();
        let has_bounded_duplicates = !may_duplicate_forever(&*nodes);

        let without_pauses = Delay::Pause.unaffected(system, fairness);
        let without_partitions = Delay::Partition.unaffected(system, fairness);
        let undelayed = without_pauses.intersection(without_partitions);

        Ok(undelayed.filter(|ix| !nodes.reads_world(ix)).filter(|ix| {
            !cards[ix].kind.assumes_fairness()
                || (is_at_least_weakly_fair(&cards[ix], fairness) && has_bounded_duplicates)
        }))
    }

    /// Returns the open properties to decide next: all of the lowest [`GroupRank`].
    ///
    /// The built-in property, which is the last one, covers the panics of all witnesses. So it must be part of each
    /// group that has a witness, and only the last group clears it. It joins every group, except that it does not bring
    /// the history into a group that needs none. Such a group has no witness then, because of [`needs_history`].
    fn next_group(&self, system: &dyn Explain, open: PropertySet) -> PropertySet {
        let nodes = system.internals().views.nodes().expect("the search applies");
        let nodes = nodes.events(open);
        let cards = system.properties();
        let built_in = built_in_ix(cards);

        let ranks = open.iter().filter(|ix| *ix != built_in).map(|ix| GroupRank::of(&*nodes, cards, ix));
        let Some(lowest) = ranks.min() else { return open };

        open.filter(|ix| {
            if ix == built_in {
                lowest.needs_history || !needs_history(&*nodes, cards, ix)
            } else {
                GroupRank::of(&*nodes, cards, ix) == lowest
            }
        })
    }

    fn prove(&self, ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
        super::prover::prove(ledger)
    }
}

/// The position of a property's group in the order of the search. The fields are compared in order, and `false` is
/// first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct GroupRank {
    /// Deadlocks and liveness come first, because the reduced search decides them less often than safety.
    is_safety: bool,
    /// Groups that record a history come last, because a step that adds to it is never reordered.
    needs_history: bool,
}

impl GroupRank {
    /// Returns the rank of a property. If an assumption reads the history, every group needs it.
    fn of(nodes: &dyn EventSystem, cards: &[PropertyCard], property_ix: usize) -> Self {
        Self {
            is_safety: matches!(cards[property_ix].kind.shows_in(), ShowsIn::State | ShowsIn::Step),
            needs_history: needs_history(nodes, cards, property_ix) || nodes.assumes_of_history(),
        }
    }
}

/// Returns whether a search for a property must record the history: the property reads it, or it is a witness, and the
/// built-in property, which accompanies every witness, reads it.
fn needs_history(nodes: &dyn EventSystem, cards: &[PropertyCard], property_ix: usize) -> bool {
    let built_in = built_in_ix(cards);
    nodes.reads_history(property_ix) || (cards[property_ix].kind.is_witness() && nodes.reads_history(built_in))
}

/// Returns whether a property assumes at least weak fairness for every kind of step, after the overrides of the check.
fn is_at_least_weakly_fair(card: &PropertyCard, overrides: FairnessOverride) -> bool {
    FairClass::ALL.iter().all(|class| overrides.over(card.fairness).of(*class) >= Level::Weak)
}

/// Returns whether an unordered network may duplicate messages to some node without a bound.
///
/// A fair run could then duplicate a message forever and never deliver it, if the node ignores it in between.
fn may_duplicate_forever(nodes: &dyn EventSystem) -> bool {
    let Faults { duplicates, duplicating, .. } = nodes.faults();
    duplicates.is_none() && duplicating.contains(&true) && nodes.delivery() == Delivery::Once
}
