//! Which work does a check do besides deciding its properties?
//!
//! `quorate check` explains all that it can. A trial, which is a search that the user has not asked for, needs only
//! verdicts.

use std::time::Instant;

use crate::run::explain::confirm::witnesses::excuse_ruled_out;
use crate::run::explain::hints::{apply_hints, name_premises_of_progress};
use crate::run::explain::remedies::remedies;
use crate::run::explain::repetition::warn_of_unused;
use crate::run::explain::untested::{compare_with_not_tested, warn_of_unbroken, warn_without_property};
use crate::run::result::{CheckConclusion, CheckResult};
use crate::run::search::Search;
use crate::run::trial::RunLimits;

/// The work that a check can do without. By default it does none.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Passes {
    /// Whether it warns of what it has not tested, and gives advice where it is undecided.
    pub(crate) explains: bool,
    /// Whether it also says what liveness that holds rests on.
    pub(crate) names_premises: bool,
    /// Whether it continues for a little after the first violation.
    pub(crate) continues: bool,
    /// Whether it takes a census even if it has not stalled.
    pub(crate) has_census: bool,
    /// Whether it warns of a deviation that does not break its property. A spec says itself what it expects.
    pub(crate) doubts_unbroken: bool,
}

impl Passes {
    /// Runs those that follow the steps of a check. `named` are the properties that were selected by name.
    pub(super) fn run_after_steps(self, search: &Search<'_>, named: &[String], checked: &mut CheckResult) {
        let started = Instant::now();
        if self.explains {
            self.explain(search, named, checked);
        }
        if self.doubts_unbroken {
            warn_of_unbroken(checked, search.entry);
        }

        if let CheckConclusion::Searched(outcome) = &mut checked.conclusion {
            outcome.decisions.add_time(started.elapsed());
        }
    }

    fn explain(self, search: &Search<'_>, named: &[String], checked: &mut CheckResult) {
        let entry = search.entry;

        warn_of_unused(search, checked);
        if let CheckConclusion::Searched(outcome) = &mut checked.conclusion {
            outcome.remedies = remedies(&checked.check, entry, outcome, RunLimits::within(search));
        }

        apply_hints(checked, entry, named);
        if self.names_premises {
            name_premises_of_progress(checked, entry);
        }

        excuse_ruled_out(checked, entry, named, RunLimits::within(search));
        warn_without_property(checked, entry, named);
        compare_with_not_tested(checked, !RunLimits::within(search).is_cut());
    }
}
