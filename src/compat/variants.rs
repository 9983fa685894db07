//! Released items of [`run::variants`](crate::run::variants).

use super::results::Checked;
use super::run::{Listener, forward};
use crate::engine::Limits;
use crate::exit::Exit;
use crate::model::DeviationCard;
use crate::project::{Error, ModelOptions, Workspace};
use crate::run::variants::{Caught, TriedDeviation, TriedDeviations, try_each};
use crate::run::{CheckResult, Runner};

/// Each deviation of a protocol, with its runs.
pub struct Variants {
    trials: TriedDeviations,
    /// The runs without and with each deviation.
    pairs: Vec<(DeviationCard, [Checked; 2])>,
}

impl Variants {
    /// The deviations, in the protocol's order.
    pub fn list(&self) -> Vec<Variant<'_>> {
        self.pairs.iter().map(|(card, [plain, deviant])| Variant { card: *card, plain, deviant }).collect()
    }

    /// The exit code for all deviations.
    pub fn exit(&self, undecided_allowed: bool) -> Exit {
        self.trials.exit(undecided_allowed)
    }
}

/// Runs each deviation of a protocol within `limits`: in the instance of `model`, or else in those of the specs. The
/// limit on memory is for all runs together.
///
/// # Errors
/// If the protocol is unknown or has no deviations, or if `model` or a spec is invalid.
pub fn compare(
    workspace: Workspace<'_>,
    protocol: &str,
    model: &ModelOptions,
    limits: Limits,
    runner: Runner<'_>,
    listen: Listener<'_>,
) -> Result<Variants, Error> {
    let trials =
        try_each(workspace, protocol, model, limits, runner, &mut |event, board| forward(listen, event, board))?;
    let pair =
        |trial: &TriedDeviation<'_>| (trial.card, [trial.plain, trial.deviant].map(|result| result.clone().into()));
    Ok(Variants { pairs: trials.list().iter().map(pair).collect(), trials })
}

/// A deviation, and the same instance without it and with it.
#[derive(Debug)]
pub struct Variant<'a> {
    /// The deviation.
    pub card: DeviationCard,
    /// Without it.
    pub plain: &'a Checked,
    /// With it.
    pub deviant: &'a Checked,
}

impl Variant<'_> {
    /// Whether it breaks what it names, and the protocol without it does not.
    pub fn caught(&self) -> Caught {
        with_trials(&[self], |trials| trials[0].caught())
    }

    /// If the deviation breaks its property, but a limit ended the search of the correct protocol: the depth up to
    /// which the correct protocol has no violation.
    pub fn plain_depth(&self) -> Option<u32> {
        with_trials(&[self], |trials| trials[0].plain_depth())
    }

    /// The exit code for this deviation.
    pub fn exit(&self) -> Exit {
        with_trials(&[self], |trials| trials[0].exit())
    }
}

pub(super) fn with_trials<T>(variants: &[&Variant<'_>], use_them: impl FnOnce(&[TriedDeviation<'_>]) -> T) -> T {
    let pairs: Vec<[CheckResult; 2]> = variants.iter().map(|one| [one.plain.into(), one.deviant.into()]).collect();
    let trials =
        variants.iter().zip(&pairs).map(|(one, [plain, deviant])| TriedDeviation { card: one.card, plain, deviant });
    use_them(&trials.collect::<Vec<_>>())
}
