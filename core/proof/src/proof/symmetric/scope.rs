//! Which systems and properties does the argument of the symmetric search cover?
//!
//! The search takes the steps of the real cluster, so it has every fault and every kind of time. Take three clients with
//! drifting clocks. It decides "at most one client holds the lease", and leaves "each client gets it" to the plain search,
//! because that assumes fairness. Only if they abandon calls does it decide that too, in a round without exchanges.

use quorate_search::engine::{Method, StopReason};
use quorate_system::system::{Explain, Fairness, FairnessOverride, Feature, PropertySet};

use super::guesses::Guesses;
use super::prover::prove;
use crate::proof::stalls::HiddenStalls;
use crate::proof::{Ledger, Obstacle, Reduction, ReductionCard, Start};

/// The symmetric search, as one of the reductions.
pub(in crate::proof) struct Symmetric;

impl Reduction for Symmetric {
    fn card(&self) -> ReductionCard {
        ReductionCard {
            method: Method::Symmetric,
            consumes_no_ops: false,
            scope: "properties that assume no fairness, and weakly fair ones where calls are abandoned",
            start: Start::AsLastResort,
            is_cheapest: false,
        }
    }

    fn supports(&self, feature: Feature) -> bool {
        use Feature::*;

        match feature {
            // The quotient has the steps of the real cluster.
            Timed | ImperfectClocks | Fifo | Duplicating | Connections | ClosingConnections | AwaitedTimeouts
            | MixedOrder | Loss | Duplicates | Corruptions | Crashes | UnlimitedCrashes | CrashesAtOnce
            | LossAtCrash | CrashesWithinSteps | CrashNotices | DiskFaults | Pauses | LongestPause | EndlessPauses
            | Partitions | EndlessPartitions | NoticedPartitions | Assumptions | TimedNodeAssumptions => true,
            // The runs that these discard are recovered from the states of the plain search.
            WorldAssumptions | UndeclaredReads => false,
            // Merged states of production code are tested along the steps of a search, and not along their images.
            RealNodes => false,
            ManyNodes | NoActors => false,
        }
    }

    fn accepts(&self, system: &dyn Explain, overrides: FairnessOverride) -> Result<PropertySet, Obstacle> {
        let Guesses { pairs, pruning } = Guesses::first(system);
        if pairs.is_empty() && pruning.is_none() {
            return Err(Obstacle::NoSymmetry);
        }
        if !system.internals().log.shortcuts().finer_ticks_ms.is_empty() {
            return Err(Obstacle::DiscardedRuns);
        }

        let cards = system.properties();
        let survives_pruning = |fairness: Fairness| {
            fairness.at_most_weak() == fairness && HiddenStalls::of(system, fairness) == HiddenStalls::Nowhere
        };
        let is_preserved = |ix: usize| pruning.is_some() && survives_pruning(overrides.over(cards[ix].fairness));
        Ok(PropertySet::of(cards.len(), |ix| !cards[ix].kind.assumes_fairness() || is_preserved(ix)))
    }

    fn prove(&self, ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
        prove(ledger)
    }
}
