//! Where the search applies.

use crate::engine::{Method, StopReason};
use crate::proof::{Ledger, Obstacle, Reduction, ReductionCard};
use crate::system::{Explain, FairnessOverride, Feature, PropertySet};

pub(crate) struct Reduced;

impl Reduction for Reduced {
    fn card(&self) -> ReductionCard {
        ReductionCard {
            method: Method::Reduced,
            consumes_no_ops: false,
            takes_symmetry: true,
            scope: "safety properties that cannot read the messages in flight",
        }
    }

    fn supports(&self, feature: Feature) -> bool {
        use Feature::*;
        match feature {
            Fifo | Duplicating | Connections | Loss | Duplicates | Corruptions | Crashes | UnlimitedCrashes
            | CrashesAtOnce | LossAtCrash | CrashesWithinSteps | DiskFaults | Pauses | Partitions | Assumptions
            | RealNodes | EndlessPauses | EndlessPartitions | NoticedPartitions => true,
            // A message in flight can forbid a step: a tick, a notice, a free timeout, or what an assumption rules out.
            Timed | ImperfectClocks | LongestPause | ClosingConnections | AwaitedTimeouts | WorldAssumptions
            | TimedNodeAssumptions => false,
            // A replay takes all channels as ordered, or none.
            MixedOrder => false,
            ManyNodes | NoActors => false,
        }
    }

    fn accepts(&self, system: &dyn Explain, _: FairnessOverride) -> Result<PropertySet, Obstacle> {
        let nodes = system.nodes().ok_or(Obstacle::Unsupported(Feature::NoActors))?;
        Ok(PropertySet::of(system.properties().len(), |ix| nodes.decides(ix)))
    }

    fn prove(&self, ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
        super::prover::prove(ledger)
    }
}
