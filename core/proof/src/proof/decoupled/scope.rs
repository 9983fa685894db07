//! Which systems and properties does the argument of the decoupled search cover?
//!
//! The search divides the nodes into a *centre* and at least two *leaves*, and keeps a separate set of states for each
//! leaf. A *part* is the state of a leaf with the messages to it and from it. So each step must depend only on the
//! centre and on one part.
//!
//! Take three clients of one lock server, with crashes and lost messages. A crash or a loss concerns one part, so the
//! search applies, and decides "at most one client holds the lock". It declines "at most two messages are in flight",
//! because it summarises each part by what a property reads of the node. It declines the whole system if an assumption
//! reads the messages in flight: whether one client may take a step then depends on the parts of the others.

use quorate_search::engine::{Method, StopReason};
use quorate_system::system::{Explain, FairnessOverride, Feature, PropertySet};

use super::prover::{prove, star_without_initial_conflict};
use crate::proof::delays::Delay;
use crate::proof::{Ledger, Obstacle, Reduction, ReductionCard, Start};

/// The decoupled search, as one of the reductions.
pub(in crate::proof) struct Decoupled;

impl Reduction for Decoupled {
    fn card(&self) -> ReductionCard {
        ReductionCard {
            method: Method::Decoupled,
            consumes_no_ops: true,
            scope: "properties that cannot read the messages in flight, and liveness only with partitions that end",
            start: Start::AtOnce,
            is_cheapest: false,
        }
    }

    fn supports(&self, feature: Feature) -> bool {
        use Feature::*;

        match feature {
            // Each step of these depends only on the centre and on one part.
            Timed | Fifo | Duplicating | Connections | ClosingConnections | AwaitedTimeouts | MixedOrder | Loss
            | Duplicates | Corruptions | Crashes | UnlimitedCrashes | CrashesAtOnce | LossAtCrash
            | CrashesWithinSteps | DiskFaults | Pauses | EndlessPauses | Assumptions | ManyNodes => true,
            // These only delay steps, so the search leaves them out.
            Partitions | EndlessPartitions => true,
            // These relate leaves to each other, and not only to the centre.
            NoticedPartitions | WorldAssumptions | UndeclaredReads => false,
            // A tick must need and change the centre and each part separately.
            ImperfectClocks | LongestPause | TimedNodeAssumptions => false,
            // The argument covers only clusters of modelled actors.
            RealNodes | NoActors => false,
            // The argument assumes that a crash between two steps sends nothing.
            CrashNotices => false,
        }
    }

    /// Accepts the properties that read no messages in flight, and have the same verdict without partitions.
    fn accepts(&self, system: &dyn Explain, fairness: FairnessOverride) -> Result<PropertySet, Obstacle> {
        let star = star_without_initial_conflict(system, &mut Vec::new())?;
        let same_without_partitions = Delay::Partition.unaffected(system, fairness);

        Ok(same_without_partitions.filter(|property_ix| !star.reads_world(property_ix)))
    }

    fn prove(&self, ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
        prove(ledger, None, &mut |_, _| {})
    }
}
