//! To which systems and properties does the reduced search apply?
//!
//! The search keeps every message in flight forever. That loses no run only if more messages allow more steps, and
//! never fewer. For example, lost messages are supported, because a run that loses a message is a run that never
//! delivers it. Timed mode is not: a message in flight can forbid a tick, so keeping it would hide the runs after that
//! tick.
//!
//! A property about states or steps is accepted if it cannot read the messages in flight. Deadlocks and liveness have
//! [further conditions](ends::accepted).
//!
//! This file also has the entry points for tests, which run the search on small systems as if they were large.

use quorate_search::engine::{Method, Path, StopReason};
use quorate_system::system::{Explain, FairnessOverride, Feature, PropertySet};

use super::ends;
use super::guards::Guard;
use super::prover::{PoolStart, Tuning, prove_with};
use crate::proof::{Ledger, Obstacle, Proof, Reduction, ReductionCard, Start, WorkLimit, decidable};

/// The reduced search, as one of the reductions.
pub struct Reduced;

impl Reduction for Reduced {
    fn card(&self) -> ReductionCard {
        ReductionCard {
            method: Method::Reduced,
            consumes_no_ops: false,
            scope: "properties that cannot read the messages in flight, and deadlocks and weakly fair liveness only with simple faults and without assumptions",
            start: Start::AtOnce,
            is_cheapest: true,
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
            | UndeclaredReads | TimedNodeAssumptions => false,
            // A replay takes all channels as ordered, or none.
            MixedOrder => false,
            // The search needs nodes, and keeps a set of them in the bits of one integer.
            ManyNodes | NoActors => false,
            // The argument assumes that a crash between two steps sends nothing.
            CrashNotices => false,
        }
    }

    fn accepts(&self, system: &dyn Explain, fairness: FairnessOverride) -> Result<PropertySet, Obstacle> {
        let nodes = system.internals().views.nodes().ok_or(Obstacle::Unsupported(Feature::NoActors))?;
        let safety = PropertySet::of(system.properties().len(), |ix| nodes.decides(ix));
        Ok(safety.union(ends::accepted(system, fairness, None)))
    }

    fn only_proves(&self, system: &dyn Explain) -> PropertySet {
        ends::about_ends(system)
    }

    fn prove(&self, ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
        super::prover::prove(ledger)
    }
}

/// For tests: the rounds of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Rounds {
    /// The rounds of a small system: no pools, and every message is tried at every slot.
    Small,
    /// The rounds of a large system: few trials, and pools get the first turn.
    Large,
}

/// For tests: calls [`inspect_rounds`] with the rounds of a small system.
pub fn inspect(
    system: &dyn Explain,
    open: PropertySet,
    without: Option<Guard>,
    work_max: u64,
) -> Option<(Proof, Vec<(usize, Path)>)> {
    inspect_rounds(system, open, without, Rounds::Small, work_max)
}

/// For tests: runs the search without a guard, and returns its result and its findings. `None` if it does not apply.
///
/// The search learns from one walk, verifies nothing in advance, and puts off even small rounds. So small systems take
/// the paths of large ones.
pub fn inspect_rounds(
    system: &dyn Explain,
    open: PropertySet,
    without: Option<Guard>,
    rounds: Rounds,
    work_max: u64,
) -> Option<(Proof, Vec<(usize, Path)>)> {
    let fairness = FairnessOverride::default();
    let accepted = decidable(&Reduced, system, fairness).ok()?.union(ends::accepted(system, fairness, without));
    let open = open.intersection(accepted);

    let (trial_work_max, pools) = match rounds {
        Rounds::Small => (u64::MAX, PoolStart::Never),
        Rounds::Large => (0, PoolStart::First(work_max / 8)),
    };
    let tuning = Tuning { without, walks_max: 1, scouts_max: 0, round_work_min: 1 << 10, trial_work_max, pools };

    let mut limit = WorkLimit::new(work_max);
    let ledger = Ledger::new(system, open, fairness, &mut limit);
    let proof = ledger.run(|ledger| {
        let nodes = system.internals().views.nodes().expect("the search applies");
        prove_with(ledger, &*nodes, nodes.exchanges(), tuning)
    });
    Some((proof, limit.into_found()))
}
