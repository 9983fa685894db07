//! For which deadlock and liveness properties does the argument about [ends](super) hold?
//!
//! It needs a system in which only a delivery or a counted loss removes a message, and in which nothing but its own node
//! can disable a step. For example, a crash that empties the node's inbox is not covered: a pair of nodes would still
//! count on those messages.

use quorate_system::system::{
    Explain, FairClass, FairnessOverride, Feature, Level, PropertyCard, PropertySet, ShowsIn, TransitionSystem,
};

use crate::proof::delays::Delay;
use crate::proof::reduced::guards::Guard;

/// Returns the deadlock and liveness properties of a system. A round does not evaluate them in its states.
pub(crate) fn about_ends(system: &dyn TransitionSystem) -> PropertySet {
    let cards = system.properties();
    PropertySet::of(cards.len(), |ix| matches!(cards[ix].kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph))
}

/// Returns the deadlock and liveness properties that the ends of a round may prove. `without` is the guard that a test
/// has switched off.
pub(crate) fn accepted(system: &dyn Explain, fairness: FairnessOverride, without: Option<Guard>) -> PropertySet {
    let views = system.internals().views;
    let Some(nodes) = views.nodes().filter(|_| views.features().into_iter().all(is_covered)) else {
        return PropertySet::EMPTY;
    };
    let events = nodes.events(PropertySet::EMPTY);

    about_ends(system)
        .intersection(Delay::Pause.unaffected(system, fairness))
        .intersection(Delay::Partition.unaffected(system, fairness))
        .filter(|ix| !events.reads_world(ix))
        .filter(|ix| forbids_early_stops(&system.properties()[ix], fairness) || without == Some(Guard::WeakFairness))
}

fn is_covered(feature: Feature) -> bool {
    use Feature::*;
    match feature {
        Fifo | Duplicating | Loss | Duplicates | Crashes => true,
        // `Delay::unaffected` decides these for each property.
        Pauses | EndlessPauses | Partitions | EndlessPartitions => true,
        // These remove messages without a counted loss.
        Connections | ClosingConnections | Corruptions | LossAtCrash | CrashesWithinSteps | NoticedPartitions => false,
        // These can disable a step because of another node.
        Assumptions | TimedNodeAssumptions | WorldAssumptions | UndeclaredReads | AwaitedTimeouts => false,
        Timed | ImperfectClocks | LongestPause => false,
        // A pair counts plain crashes, up to one budget.
        UnlimitedCrashes | CrashesAtOnce | DiskFaults | CrashNotices => false,
        // What production code does is confirmed only for the steps that a round takes.
        RealNodes => false,
        // The search has no rounds for these.
        MixedOrder | ManyNodes | NoActors => false,
    }
}

/// Returns whether a property disregards the runs that neglect an enabled step forever. With less than weak fairness,
/// a run may stay in a tuple that is no end.
fn forbids_early_stops(card: &PropertyCard, overrides: FairnessOverride) -> bool {
    let fairness = overrides.over(card.fairness);
    !card.kind.assumes_fairness() || FairClass::ALL.iter().all(|class| fairness.of(*class) >= Level::Weak)
}
