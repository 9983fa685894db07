//! To which systems and properties does the resend search apply?
//!
//! It forgets how many copies are in flight, so nothing may depend on that. A crash that empties an inbox is supported.
//! Timed mode is not, because a copy that is overdue forbids a tick. Neither is "at most three messages are in flight".

use quorate_search::engine::{Method, Path, StopReason};
use quorate_system::system::{Explain, FairnessOverride, Feature, PropertySet};

use super::guards::Guard;
use super::prover::{prove, prove_by_graphs, prove_with_each_precision};
use crate::proof::{Ledger, Obstacle, Proof, Reduction, ReductionCard, Start, Supervisor, decidable};

/// The resend search, as one of the reductions.
pub struct Resend;

impl Reduction for Resend {
    fn card(&self) -> ReductionCard {
        ReductionCard {
            method: Method::Resend,
            consumes_no_ops: true,
            scope: "properties that cannot read the messages in flight",
            start: Start::WhenCopiesPileUp,
            is_cheapest: false,
        }
    }

    fn supports(&self, feature: Feature) -> bool {
        feature.has_bare_steps()
    }

    fn accepts(&self, system: &dyn Explain, _: FairnessOverride) -> Result<PropertySet, Obstacle> {
        let views = system.internals().views;
        let bare = views.bare().ok_or(Obstacle::Unsupported(Feature::NoActors))?;
        let is_tested = views.features().contains(&Feature::UndeclaredReads);
        Ok(PropertySet::of(system.properties().len(), |ix| is_tested || !bare.reads_world(ix)))
    }

    fn prove(&self, ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
        prove(ledger)
    }
}

/// Tries to prove the `wanted` properties of a system whose loops repeat calls. It looks for no findings. `spend` takes the
/// work, and ends the search by an error.
pub fn prove_retries(
    system: &dyn Explain,
    wanted: PropertySet,
    fairness: FairnessOverride,
    spend: &mut dyn FnMut(u64) -> Result<(), StopReason>,
) -> Proof {
    let open = decidable(&Resend, system, fairness).unwrap_or_default().intersection(wanted);
    Ledger::new(system, open, fairness, &mut Spending(spend)).run(prove_by_graphs)
}

/// A supervisor that only passes on the work.
struct Spending<'a>(&'a mut dyn FnMut(u64) -> Result<(), StopReason>);

impl Supervisor for Spending<'_> {
    fn report(&mut self, work: u64, _: &Proof, _: u64) -> Result<PropertySet, StopReason> {
        (self.0)(work).map(|()| PropertySet::ALL)
    }

    fn found(&mut self, _: usize, _: Path) -> bool {
        false
    }

    fn cleared(&mut self, _: PropertySet, _: &Proof, _: &dyn Explain) -> Result<(), StopReason> {
        Ok(())
    }
}

/// For tests: what each precision proves on its own, without a guard and within `work_max`. `None` if the search does
/// not apply.
pub fn inspect(system: &dyn Explain, without: Option<Guard>, work_max: u64) -> Option<Vec<PropertySet>> {
    let accepted = decidable(&Resend, system, FairnessOverride::default()).ok()?;
    let open =
        PropertySet::of(system.properties().len(), |ix| accepted.contains(ix) || without == Some(Guard::UnreadNetwork));
    Some(prove_with_each_precision(system, open, without, work_max))
}
