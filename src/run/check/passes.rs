//! Which work does a check do besides deciding its properties?
//!
//! `quorate check` explains all that it can. A released function such as `run::search` gives only what it has always
//! given. So each further piece of work is a *pass*, and a run has a set of them.

use std::time::Instant;

use crate::run::explain::confirm::witnesses::excuse_ruled_out;
use crate::run::explain::hints::{apply_hints, name_premises_of_progress};
use crate::run::explain::remedies::remedies;
use crate::run::explain::repetition::warn_of_unused;
use crate::run::explain::untested::{compare_with_not_tested, require_tests, warn_of_unbroken, warn_without_property};
use crate::run::result::{CheckConclusion, CheckResult};
use crate::run::search::Search;
use crate::run::trial::RunLimits;

/// A piece of work that a check can do without.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pass {
    /// Searches smaller instances beside a long check.
    PartialResults,
    /// Continues for a little after the first violation.
    Continuing,
    /// Notes what the model may have overlooked, and takes a census of a check that has stalled.
    Census,
    /// Takes a census of every check.
    CensusOfAll,
    /// Asks whether the invariants that hold could fail.
    MadeUpStates,
    /// Looks for deviations and assumptions that have no effect.
    Unused,
    /// Looks for settings that may decide what is undecided.
    Remedies,
    /// Applies the hints of the protocol.
    Hints,
    /// Says what liveness that holds rests on.
    Premises,
    /// Excuses a missing witness that an option rules out.
    RuledOutWitnesses,
    /// Warns of a model without a property, and compares all warnings with the key `not_tested`.
    NotTested,
    /// Makes a check without a spec undecided if it tests nothing.
    RequireAnyTest,
    /// Makes it undecided if one of its properties is not tested, because they were selected by name.
    RequireEachTest,
}

/// A set of passes.
#[derive(Clone, Copy, Debug, Default)]
#[must_use]
pub(crate) struct Passes(u16);

/// The passes that follow the steps of a check, in their order.
const AFTER_STEPS: [Pass; 8] = [
    Pass::Unused,
    Pass::Remedies,
    Pass::Hints,
    Pass::Premises,
    Pass::RuledOutWitnesses,
    Pass::NotTested,
    Pass::RequireAnyTest,
    Pass::RequireEachTest,
];

impl Passes {
    /// Those of every `quorate check`.
    pub(crate) fn of_command() -> Self {
        use Pass::{Census, Hints, MadeUpStates, NotTested, PartialResults, Remedies, RuledOutWitnesses, Unused};

        let all = [PartialResults, Census, MadeUpStates, Unused, Remedies, Hints, RuledOutWitnesses, NotTested];
        all.into_iter().fold(Self::default(), |passes, pass| passes.with(pass, true))
    }

    /// The same set with a pass, or without it.
    pub(crate) fn with(self, pass: Pass, is_included: bool) -> Self {
        let bit = 1 << pass as u16;
        Self(if is_included { self.0 | bit } else { self.0 & !bit })
    }

    pub(crate) fn has(self, pass: Pass) -> bool {
        self.0 & (1 << pass as u16) != 0
    }

    /// Runs those that follow the steps of a check. `named` are the properties that were selected by name.
    pub(super) fn run_after_steps(self, search: &Search<'_>, named: &[String], checked: &mut CheckResult) {
        let started = Instant::now();
        for pass in AFTER_STEPS.into_iter().filter(|pass| self.has(*pass)) {
            run_pass(pass, search, named, checked);
        }

        if let CheckConclusion::Searched(outcome) = &mut checked.conclusion {
            outcome.decisions.add_time(started.elapsed());
        }
    }
}

fn run_pass(pass: Pass, search: &Search<'_>, named: &[String], checked: &mut CheckResult) {
    let entry = search.entry;
    let run = RunLimits::within(search);

    match pass {
        Pass::Unused => warn_of_unused(search, checked),
        Pass::Remedies => {
            if let CheckConclusion::Searched(outcome) = &mut checked.conclusion {
                outcome.remedies = remedies(&checked.check, entry, outcome, run);
            }
        }
        Pass::Hints => apply_hints(checked, entry, named),
        Pass::Premises => name_premises_of_progress(checked, entry),
        Pass::RuledOutWitnesses => excuse_ruled_out(checked, entry, named, run),
        Pass::NotTested => {
            warn_without_property(checked, entry, named);
            compare_with_not_tested(checked, !run.is_cut());
        }
        Pass::RequireAnyTest | Pass::RequireEachTest => {
            warn_of_unbroken(checked, entry);
            require_tests(checked, pass == Pass::RequireEachTest);
        }
        Pass::PartialResults | Pass::Continuing | Pass::Census | Pass::CensusOfAll | Pass::MadeUpStates => {
            debug_assert!(!AFTER_STEPS.contains(&pass));
        }
    }
}
