//! What other searches contribute to a large check.

use quorate_search::engine::Verdict;
use quorate_system::running::caught;
use quorate_system::system::{Action, PropertyCard, PropertySet};

use super::monitor::Monitor;
use super::run::{CheckFailure, Checkable, Conclusion, Doubt, ModelRun};
use crate::foreign::cards::finds;
use crate::foreign::presenter::Presenter;

/// Decides some of the given properties, or says why it cannot.
pub type Helper = dyn Fn(PropertySet, &Monitor) -> Result<Help, String> + Send + Sync;

/// The results of a [`Helper`].
#[derive(Default)]
pub struct Help {
    /// The properties that have no discovery.
    pub proved: PropertySet,
    /// Those that have none if the declaration of what conditions read is right, which the user has not accepted.
    pub unaccepted: PropertySet,
    /// Properties, each with the steps to a discovery.
    pub found: Vec<(usize, Vec<Action>)>,
    /// The steps after which code of the model has failed.
    pub to_failure: Option<Vec<Action>>,
}

/// What the other searches have decided, with only the runs that the model's own code repeats.
pub(in crate::foreign) struct Confirmed<S> {
    pub(super) proved: PropertySet,
    pub(super) unaccepted: PropertySet,
    pub(super) runs: Vec<(usize, ModelRun<S>)>,
    pub(super) panic: Option<(String, ModelRun<S>)>,
}

impl<S> Confirmed<S> {
    pub(super) fn found(&self) -> PropertySet {
        self.runs.iter().fold(PropertySet::EMPTY, |all, (ix, _)| all.with(*ix))
    }

    /// Fills in what the full search has left undecided.
    pub(super) fn complete(
        self,
        mut own: Conclusion<S>,
        cards: &[PropertyCard],
    ) -> Result<Conclusion<S>, CheckFailure<S>> {
        if let Some((message, run)) = self.panic {
            return Err(CheckFailure::Panic(message, Some(run)));
        }
        let open = PropertySet::of(cards.len(), |ix| !own.has_discovery(ix) && own.doubts[ix].is_none());
        for ix in self.proved.intersection(open).iter() {
            own.verdicts[ix] = if cards[ix].kind.is_witness() { Verdict::Unreachable } else { Verdict::Holds };
        }
        for ix in self.unaccepted.intersection(open).iter() {
            if matches!(own.verdicts[ix], Verdict::Undecided(_)) {
                own.doubts[ix] = Some(Doubt::DeclaredReads);
            }
        }
        for (ix, run) in self.runs.into_iter().filter(|(ix, _)| open.contains(*ix)) {
            own.verdicts[ix] = if cards[ix].kind.is_witness() { Verdict::Reachable } else { Verdict::Violated };
            own.runs[ix] = Some(run);
        }
        Ok(own)
    }
}

impl Help {
    pub(in crate::foreign) fn confirmed<M: Checkable>(
        self,
        model: &M,
        presenter: &dyn Presenter<M>,
    ) -> Confirmed<M::State> {
        let mut confirmed =
            Confirmed { proved: self.proved, unaccepted: self.unaccepted, runs: Vec::new(), panic: None };
        let properties = model.properties();
        let found = self.found.into_iter().map(|(ix, steps)| (Some(ix), steps));
        for (property_ix, steps) in found.chain(self.to_failure.map(|steps| (None, steps))) {
            let mut run = ModelRun::at(model.init_states().swap_remove(0));
            let replay = || {
                steps.iter().for_each(|step| run.take(model, |action| presenter.action(model, action) == *step));
                PropertySet::of(properties.len(), |ix| finds(&properties[ix], model, run.end()))
            };
            match caught(replay) {
                Ok(shown) => confirmed.runs.extend(property_ix.filter(|ix| shown.contains(*ix)).map(|ix| (ix, run))),
                Err(message) => confirmed.panic = Some((message, run)),
            }
        }
        confirmed
    }
}
