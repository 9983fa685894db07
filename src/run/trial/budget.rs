//! How large may each further search become?
//!
//! *Work* is counted in steps of the full search. A call of a handler counts as many steps, and a call in another process as
//! many more. [`WORK_UNIT`] steps take about a second of one core.

use std::sync::atomic::{AtomicU64, Ordering};

use quorate_core::cluster::Entry;

/// What `--work 1` stands for.
pub(crate) const WORK_UNIT: u64 = 5_000_000;
/// The work of a growth, unless the user sets it.
pub(crate) const WORK_DEFAULT: u64 = 60 * WORK_UNIT;

/// Why quorate searches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// What else is violated just beyond the first violation? The budget is in addition to what the check has used.
    Continuing,
    /// The same, by random walks. Their states are steps.
    ContinuingByWalks,
    /// Has a violation a shorter run?
    Shortening,
    /// Which steps and faults does a run need, and where does it go wrong? These analyses have small budgets of their own.
    Analysis,
    /// Has a violation other causes? The budget is for one property.
    OtherCauses,
    /// Which other check needs the fault that the user has allowed? The work is for all candidates together.
    NeededFault,
    /// Do the properties also hold if a fault never ends, or hits a spared role?
    LiftedPremise,
    /// Does a real run raise a caveat?
    RaisedCaveat,
    /// Does a real run reach some lines?
    Coverage,
    /// Do the allowed faults happen? Most can within a few steps.
    TakenFaults,
    /// Does a deviation break a property that had nothing to judge?
    VacuousProperty,
    /// Does a deviation break an invariant that no made-up state has failed?
    IdleAssertion,
    /// Is a witness reached without one of the user's options? All options get the short search first.
    Witness,
    DistantWitness,
    /// Is the search the same without a deviation or an assumption? It ends where the check has ended.
    Repetition,
    /// Do handlers give other results without a deviation? All their calls are kept in memory.
    CallsOfSearch,
    CallsOfProof,
    /// Has an earlier version written the lock? The search ends at the locked count.
    FormerCounts,
    /// Which timers and saves does a small model use?
    Features,
    /// What are the states made of?
    Census,
    /// The same, for a check that must end now.
    BriefCensus,
    /// Which of the fields that have grown are bounded?
    GrowingFields,
    /// Which faults and sizes multiply the states? The work is for all of them.
    Multipliers,
    /// Does the model accept a setting? Some refuse one only when their code runs.
    Remedy,
    /// Does a setting decide the check? Each setting gets the work.
    TriedRemedy,
    /// Does a check pass with a raised bound? The work is for all checks of a run.
    Bounds,
    /// Does a variant make progress while a node stays down? The work is for all roles.
    Losses,
    /// One instance of a growth, which divides its own work.
    Growth,
    /// All smaller instances of a check that stays undecided.
    PartialResults,
    /// Does a deviation break what it names, where the full search has not ended? The work is for one search.
    Variants,
    /// One search of an audit by deviations, for which the user sets the states.
    Audit,
    /// All searches of an audit of safeguards.
    Safeguards,
    /// The check in an earlier version. It gets at least ten times what the new version has needed.
    Base,
    /// Which changed lines cause one violation? The work is for all versions that are tried.
    Locating,
    /// Which run does only one version allow? The work is for all checks of one change.
    DifferingRun,
    /// Is an instance small enough for a new spec?
    Starter,
}

/// The limits of a search, or of a group of searches.
#[derive(Clone, Copy, Debug)]
pub(super) struct Budget {
    pub(super) states: Option<u64>,
    pub(super) work: Work,
}

/// A limit on work.
#[derive(Clone, Copy, Debug)]
pub(super) enum Work {
    /// The states, or the caller, limit the search.
    AsNeeded,
    /// A limit on all work. The search runs on one thread, so that it ends at the same state on every machine.
    InAll(u64),
    /// For the model's own code. The full search then ends after a whole level, with any number of threads.
    InCode(u64),
}

impl Purpose {
    /// The table of all budgets.
    pub(super) fn budget(self, entry: &dyn Entry) -> Budget {
        use Work::{AsNeeded, InAll, InCode};
        const UNIT: u64 = WORK_UNIT;

        // The handlers of a model in a file run in another process, so each of its states costs far more.
        let by_kind = |compiled: u64, in_file: u64| if entry.file().is_some() { in_file } else { compiled };

        let (states, work) = match self {
            Self::Continuing => (Some(by_kind(100_000, 10_000)), InCode(1 << 22)),
            Self::ContinuingByWalks => (Some(by_kind(50_000, 1_000)), AsNeeded),
            Self::Shortening => (None, InAll(4 * UNIT)),
            Self::Analysis | Self::Repetition | Self::FormerCounts | Self::Growth | Self::Audit => (None, AsNeeded),
            Self::OtherCauses => (Some(1_000_000), InAll(10 * UNIT)),
            Self::NeededFault => (Some(by_kind(200_000, 2_000)), InAll(8 * UNIT)),
            Self::LiftedPremise => (None, InAll(by_kind(4 * UNIT, UNIT))),
            Self::RaisedCaveat => (Some(500_000), InAll(20 * UNIT)),
            Self::Coverage => (Some(20_000), InAll(20 * UNIT)),
            Self::TakenFaults | Self::IdleAssertion => (Some(2_000), InAll(10 * UNIT)),
            Self::VacuousProperty => (Some(1 << 20), InAll(20 * UNIT)),
            Self::Witness => (Some(10_000), InAll(10 * UNIT)),
            Self::DistantWitness => (Some(by_kind(300_000, 0)), InAll(10 * UNIT)),
            Self::CallsOfSearch => (Some(1 << 20), AsNeeded),
            Self::CallsOfProof => (Some(1 << 17), AsNeeded),
            Self::Features => (Some(300), InAll(UNIT)),
            Self::Census => (Some(100_000), InAll(by_kind(20 * UNIT, UNIT / 2))),
            Self::BriefCensus => (Some(100_000), InAll(UNIT / 2)),
            Self::GrowingFields => (None, InAll(by_kind(3 * UNIT, UNIT))),
            Self::Multipliers => (Some(200_000), InAll(8 * UNIT)),
            Self::Remedy => (Some(100), InAll(UNIT)),
            Self::TriedRemedy => (None, InAll(2 * UNIT)),
            Self::Bounds => (None, InAll(30 * UNIT)),
            Self::Variants => (None, InAll(20 * UNIT)),
            Self::Losses => (None, InAll(10 * UNIT)),
            Self::PartialResults => (None, InAll(8 * UNIT)),
            Self::Safeguards | Self::Base => (None, InAll(60 * UNIT)),
            Self::Locating => (None, InAll(40 * UNIT)),
            Self::DifferingRun => (Some(100_000), InAll(10 * UNIT)),
            Self::Starter => (Some(1_000_000), InAll(8 * UNIT)),
        };
        Budget { states, work }
    }

    /// Its limit on states, or `u64::MAX`.
    pub(in crate::run) fn states(self, entry: &dyn Entry) -> u64 {
        self.budget(entry).states.unwrap_or(u64::MAX)
    }

    /// Its limit on work, or `u64::MAX`.
    pub(in crate::run) fn work(self, entry: &dyn Entry) -> u64 {
        match self.budget(entry).work {
            Work::AsNeeded => u64::MAX,
            Work::InAll(work) | Work::InCode(work) => work,
        }
    }

    /// Whether it still gets a second after a signal or the end of the time. These are the short searches that say why a check was
    /// too large, which a user wants to know most at that moment.
    pub(super) fn is_parting_advice(self) -> bool {
        matches!(self, Self::BriefCensus | Self::GrowingFields | Self::Remedy | Self::TriedRemedy)
    }
}

/// The work of building a system, which no search reports.
pub(super) const BUILD_WORK: u64 = WORK_UNIT / 100;

/// The work of loading a model with other parameters, deviations or source. For a model in a file that starts a process.
pub(in crate::run) fn load_work(entry: &dyn Entry) -> u64 {
    if entry.file().is_some() { WORK_UNIT / 5 } else { WORK_UNIT / 500 }
}

/// Work that several trials share.
#[derive(Debug)]
pub(crate) struct WorkPool {
    left: AtomicU64,
}

impl WorkPool {
    pub(in crate::run) fn new(work: u64) -> Self {
        Self { left: AtomicU64::new(work) }
    }

    /// The work of a purpose.
    pub(in crate::run) fn of(purpose: Purpose, entry: &dyn Entry) -> Self {
        Self::new(purpose.work(entry))
    }

    pub(in crate::run) fn left(&self) -> u64 {
        self.left.load(Ordering::Relaxed)
    }

    /// Takes this much work, or all that is left.
    pub(in crate::run) fn spend(&self, work: u64) {
        self.left.update(Ordering::Relaxed, Ordering::Relaxed, |left| left.saturating_sub(work));
    }
}
