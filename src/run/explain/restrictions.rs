//! Limitations of a check that are known before the search.

use quorate_core::auto::Searches;
use quorate_core::cluster::Entry;
use quorate_core::engine::{Method, Silent, Statistics, StopReason};
use quorate_core::system::{Explain, Snapshot, StepKind, Successors};
use quorate_core::traversal::{Ended, Order, Traversal};

use crate::run::result::{CheckOutcome, CheckResult};
use crate::run::trial::{Meter, Purpose, RunLimits, Trial};
use crate::spec::{CheckRequest, Expected};

/// Describes what limits the verdicts of a check, one sentence each.
///
/// A timer with a range or a torn save may first occur in any state. So only a small model is said to have none.
pub(crate) fn restrictions_of(check: &CheckRequest, entry: &dyn Entry) -> Vec<String> {
    let mut found = Vec::new();
    if !check.reductions.is_none()
        && !matches!(check.method, Some(Method::Commuting | Method::Decoupled | Method::Resend | Method::Symmetric))
        && let Ok(system) = entry.build_reduced(&check.instance, check.reductions)
    {
        let cards = system.properties().iter().enumerate();
        let open: Vec<&str> = cards
            .filter(|(ix, _)| !system.internals().merging.preserves(*ix))
            .map(|(_, card)| card.name.as_str())
            .collect();
        if !open.is_empty() {
            let reductions = check.reductions.words().join(" and ");
            found.push(format!("{reductions} leaves these properties undecided: {}", open.join(", ")));
        }
    }

    let environment = &check.instance.environment;
    let is_timed = environment.timing().is_some();
    let tears = environment.torn_saves.total.allows_any();
    if (is_timed || tears)
        && let Some(seen) = Seen::in_all_states(check, entry)
    {
        if is_timed && seen.sets_timers && !seen.has_ranges {
            found.push(
                "the timers of this protocol have no range, so they may fire at any moment even in timed mode"
                    .to_owned(),
            );
        }
        if tears && seen.saves && !seen.tears {
            found.push("this protocol does not define torn saves: `torn_saves` has no effect".to_owned());
        }
    }
    found
}

/// The result of a check without a search, if properties are `named` and its reductions or its search can decide none of
/// them.
pub(in crate::run) fn undecidable(check: &CheckRequest, entry: &dyn Entry, named: &[String]) -> Option<CheckResult> {
    let method = check.method.unwrap_or(Method::Full);
    if named.is_empty() || check.reductions.is_none() && !method.is_reduction() {
        return None;
    }
    let system = entry.build_reduced(&check.instance, check.reductions).ok()?;
    let cards = || system.properties().iter().enumerate().filter(|(_, card)| named.contains(&card.name));
    let searches = Searches::new(entry, &check.instance).by(method);
    // A property that the search can only prove is tried if the check fails without that proof.
    let attempted = searches.attempted(&*system);
    let demanded = attempted.filter(|ix| check.expected_of_unpreserved(&system.properties()[ix]) != Expected::Anything);
    let decidable = searches.decidable(&*system).union(demanded);
    // If it can decide nothing at all, the search says why.
    if decidable.is_empty() || cards().any(|(ix, _)| decidable.contains(ix)) {
        return None;
    }
    let cards = cards().map(|(_, card)| card.clone()).collect();
    let mut outcome = CheckOutcome::unfinished(check, cards, Statistics::default(), StopReason::Reduced);
    outcome.failures.retain(|_| !check.undecided_allowed);
    Some(CheckResult::searched(check.clone(), outcome))
}

/// The features that the states of a model use.
#[derive(Debug, Default)]
struct Seen {
    sets_timers: bool,
    has_ranges: bool,
    saves: bool,
    tears: bool,
}

impl Seen {
    /// `None` if the model has too many states.
    fn in_all_states(check: &CheckRequest, entry: &dyn Entry) -> Option<Self> {
        let run = RunLimits { threads: 1, memory_bytes: None, deadline: None, progress: &Silent };
        let trial = Trial::new(Purpose::Features, check, entry, run).unreduced();
        let system = trial.system().ok()?;
        trial.run(|meter, _| Self::of(&*system, Purpose::Features.states(entry), meter)).ok()?
    }

    fn of(system: &dyn Explain, states_max: u64, meter: &Meter<'_>) -> Option<Self> {
        let mut seen = Self::default();
        let mut successors = Successors::default();
        let mut visits = 0..states_max;
        let ended = Traversal::new(system.initial(), Order::BreadthFirst).search(
            |_| visits.next().is_some() && meter.allows_step(system),
            |state, graph| {
                seen.look(&system.snapshot(state));
                system.successors(state, &mut successors);
                for (index, step) in successors.iter().enumerate() {
                    seen.tears |= step.kind == StepKind::TearSave;
                    graph.add(index, step.after(state));
                }
                None::<()>
            },
        );
        (ended == Ended::Exhausted).then_some(seen)
    }

    fn look(&mut self, snapshot: &Snapshot) {
        for node in &snapshot.nodes {
            self.sets_timers |= !node.timers.is_empty();
            self.has_ranges |= node.ticks.iter().any(|range| *range != (0, None));
            self.saves |= node.fallback.is_some();
        }
    }
}
