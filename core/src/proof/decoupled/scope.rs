//! Where the search applies.

use super::prover::{prove, star_of};
use crate::engine::{Method, StopReason};
use crate::proof::delays::Delay;
use crate::proof::{Ledger, Obstacle, Reduction, ReductionCard};
use crate::system::{Explain, FairnessOverride, Feature, PropertySet};

pub(in crate::proof) struct Decoupled;

impl Reduction for Decoupled {
    fn card(&self) -> ReductionCard {
        ReductionCard {
            method: Method::Decoupled,
            consumes_no_ops: true,
            scope: "properties that cannot read the messages in flight, and liveness only with partitions that end",
        }
    }

    fn supports(&self, feature: Feature) -> bool {
        use Feature::*;
        match feature {
            Timed | Fifo | Duplicating | Connections | ClosingConnections | AwaitedTimeouts | MixedOrder | Loss
            | Duplicates | Corruptions | Crashes | UnlimitedCrashes | CrashesAtOnce | LossAtCrash
            | CrashesWithinSteps | DiskFaults | Pauses | EndlessPauses | Assumptions | ManyNodes => true,
            // These only delay steps, so the search leaves them out.
            Partitions | EndlessPartitions => true,
            // These relate leaves to each other, and not only to the centre.
            NoticedPartitions | WorldAssumptions => false,
            // A tick must need and change the centre and each part separately.
            ImperfectClocks | LongestPause | TimedNodeAssumptions => false,
            RealNodes | NoActors => false,
            // The argument assumes that a crash between two steps sends nothing.
            CrashNotices => false,
        }
    }

    fn accepts(&self, system: &dyn Explain, fairness: FairnessOverride) -> Result<PropertySet, Obstacle> {
        let star = star_of(system, &mut Vec::new())?;
        Ok(Delay::Partition.unaffected(system, fairness).filter(|ix| !star.reads_world(ix)))
    }

    fn prove(&self, ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
        prove(ledger, None, &mut |_, _| {})
    }
}
