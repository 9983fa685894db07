//! For which properties may a reduction leave out pauses and partitions, the faults that only delay steps?
//!
//! ```text
//! with a pause   A sends, B is paused, A times out, B resumes, B receives
//! without it     A sends,              A times out,            B receives
//! ```
//!
//! The second run has the same states of the nodes, so it violates the same invariants. But if B may stay paused
//! forever, "B eventually receives" fails only with the pause. That property then needs a search that has pauses.
//!
//! In asynchronous time any step can wait. A pause only makes steps wait, and so does a partition that nothing
//! [notices](Feature::NoticedPartitions). No condition on nodes or the history sees either. So a run without the steps
//! that begin and end them is a run too, with the same readings. That settles safety.
//!
//! If they can end, ending them turns a deadlock or a trap into one of the system without them. If they must end and
//! their number is bounded, a fair run has none from some point on, and so it is also fair without them.

use quorate_system::system::{
    Explain, FairClass, FairnessOverride, Feature, Level, PropertyCard, PropertySet, ShowsIn,
};

/// A fault that only delays steps.
#[derive(Clone, Copy)]
pub(super) enum Delay {
    Pause,
    Partition,
}

impl Delay {
    /// The properties of a system that have the same verdict without this fault. If the fault does not occur, all do.
    pub(super) fn unaffected(self, system: &dyn Explain, fairness: FairnessOverride) -> PropertySet {
        let features = match self {
            Self::Pause => [Feature::Pauses, Feature::EndlessPauses],
            Self::Partition => [Feature::Partitions, Feature::EndlessPartitions],
        };
        let [occurs, may_last] = features.map(|feature| system.internals().views.features().contains(&feature));
        let cards = system.properties();

        PropertySet::of(cards.len(), |ix| !occurs || ignores_delays(&cards[ix], may_last, fairness))
    }
}

/// Whether a property has a finding without delays whenever it has one with them. `may_last` says whether the system
/// lets delays go on forever.
fn ignores_delays(card: &PropertyCard, may_last: bool, fairness: FairnessOverride) -> bool {
    // A run to a state or a step is still one without the steps that begin and end delays.
    if matches!(card.kind.shows_in(), ShowsIn::State | ShowsIn::Step) {
        return true;
    }
    if may_last {
        return false;
    }

    // For a deadlock or a trap it is enough that a delay can end. A fair run must end it, which is a kind of restart.
    let must_end = fairness.over(card.fairness).of(FairClass::Restarts) >= Level::Weak;
    must_end || !card.kind.assumes_fairness()
}
