//! What does a report say about the random walks of a check?
//!
//! Suppose that 100 walks find no violation, and a bound of the model cuts some. The account has the warning
//! `bound-reached` and the headline "no violation in 100 walks, with 1 warning". With `--deny warnings`, the warning is an
//! error, and the check does not pass.

use quorate_core::exit::Exit;

use super::caveat::ReportedCaveat;
use super::headline::Headline;
use super::ruling::{Claims, objections};
use crate::run::{Objection, WalkResult};

/// The caveats, the answer and the exit of the walks of one check.
pub(crate) struct WalkAccount {
    /// The caveats of the walks, at the levels that they have in the check.
    pub(crate) caveats: Vec<ReportedCaveat>,
    /// `None` if there were no walks.
    pub(crate) headline: Option<Headline>,
    /// The exit of the walks, combined with those of their objections.
    pub(crate) exit: Exit,
}

impl WalkAccount {
    /// Applies the `deny` and `allow` of a check to the result of its walks.
    pub(crate) fn of(result: &WalkResult) -> Self {
        let claims = Claims::of_walks(result);
        let caveats = Vec::from_iter(result.caveats.iter().map(|it| claims.weigh(ReportedCaveat::of_warning(it))));

        let exit = Objection::exit_with(result.exit(), &objections(&caveats));
        let headline = result.walked.as_ref().ok().map(|walked| Headline::of_walks(walked, result.exit(), &caveats));
        Self { caveats, headline, exit }
    }
}
