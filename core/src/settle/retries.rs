//! Is a stuck run a bug, or has the model only run out of resends?
//!
//! A real client resends a request until it has an answer. Its model resends once, so that the search ends. A search
//! with two losses then finds this run: the request is lost, the resend is lost, and the client waits forever. The real
//! client would have sent a third request.
//!
//! Now suppose that the server ignores a repeated request. There is a second stuck run: the answer is lost, the resend
//! arrives, and nothing follows. Here a resend was left when the message was lost, and it did not help. That is a bug.
//!
//! So there is one rule. A *late loss* is one that happens while a node waits and has no resend left. A stuck run is a
//! violation, unless the property is proved once the late losses are excluded. Then it is undecided, and the report
//! shows the stuck run beside the bound. If a limit of the check ends that proof, the property is undecided for that reason.
//!
//! More faults keep a violation: its run has no late loss, so the search without late losses still finds it.
//!
//! The model says when a node has no resend left, in the [assumption](quorate_cluster::model::Protocol::RETRY_BOUND) that its
//! resends suffice. A check that expects the violation takes the bound to be part of the system.

use std::sync::Arc;

use quorate_cluster::model::{Environment, NoOpDelivery};
use quorate_search::engine::{Ending, Path, Paths, Settings, StopReason, StopWhen, Verdict};
use quorate_system::system::{Caveat, Explain, PropertySet, ShowsIn};
use quorate_trace::trace::in_whole;

use super::further::Further;
use super::inquiry::{Inquiry, bound};

/// Applies the rule of this module to the violations of deadlock freedom and liveness.
pub(super) fn judge(inquiry: &mut Inquiry<'_>) {
    let Some(retries) = Retries::of(inquiry) else { return };
    let mut doubted = retries.doubted(inquiry);
    if doubted.is_empty() {
        return;
    }

    if inquiry.with_verdict(|verdict| verdict == Verdict::Violated) == doubted {
        finish_first_search(inquiry, &retries.plain);
        doubted = retries.doubted(inquiry);
    }

    let further = search(inquiry, &retries.without_late_losses, doubted);
    let violated = doubted.filter(|ix| further.as_ref().is_some_and(|it| it.decisions.findings()[ix].is_some()));
    if let Some(further) = &further {
        for property_ix in violated.iter() {
            retries.show_run_without_late_loss(inquiry, further, property_ix);
        }
    }

    let excused = doubted.without(violated);
    if !excused.is_empty() {
        retries.withdraw(inquiry, further.as_ref(), excused);
    }
}

/// Decides the properties that the first search left open when it stopped at a violation, which may now be withdrawn.
fn finish_first_search(inquiry: &mut Inquiry<'_>, environment: &Environment) {
    let stopped = inquiry.with_verdict(|verdict| verdict == Verdict::Undecided(StopReason::Stopped));
    if stopped.is_empty() {
        return;
    }
    if let Some(further) = search(inquiry, environment, stopped) {
        inquiry.adopt(&further, stopped);
    }
}

/// Searches until each `wanted` property has a finding, within the limits of the check.
///
/// Returns `None` if the question begins with steps that the environment does not have.
fn search(inquiry: &Inquiry<'_>, environment: &Environment, wanted: PropertySet) -> Option<Further> {
    let of_check = inquiry.searcher.question.settings;
    let paths = if of_check.paths == Paths::None { Paths::Violations } else { of_check.paths };
    let settings = Settings { stop_when: StopWhen::AllFound(wanted), paths, ..of_check.clone() };
    inquiry.searcher.search(environment.clone(), &settings, None)
}

/// The bound on resends, in a check that can lose messages.
struct Retries {
    /// The name of the assumption that resends suffice.
    assumption: &'static str,
    /// The environment of the check. Like that of each further search, it consumes ignored messages.
    plain: Environment,
    /// The same environment without late losses, and its system.
    without_late_losses: Environment,
    system_without_late_losses: Arc<dyn Explain>,
}

impl Retries {
    /// Returns `None` if the rule cannot apply: the model has no bound, no message is lost, or no node resends.
    fn of(inquiry: &Inquiry<'_>) -> Option<Self> {
        let assumption = inquiry.system.internals().log.shortcuts().retry_bound?;
        let plain = Environment { no_op: NoOpDelivery::Consume, ..inquiry.searcher.environment() };
        if !plain.can_lose_messages() {
            return None;
        }

        let mut without_late_losses = plain.clone();
        without_late_losses.interpretation.no_late_losses = true;
        if !makes_assumption(&plain, assumption) {
            without_late_losses.assume.insert(0, assumption.to_owned());
        }
        let system = inquiry.searcher.build(&without_late_losses)?;

        // A node that has no resend left at the start never had one.
        let is_resending_off = system.instantiated()?.lacks_resend_at_start();
        (!is_resending_off).then_some(Self {
            assumption,
            plain,
            without_late_losses,
            system_without_late_losses: system,
        })
    }

    /// The properties with a stuck run that may contain a late loss. Any other stuck run is a violation as it is.
    fn doubted(&self, inquiry: &Inquiry<'_>) -> PropertySet {
        let cards = inquiry.system.properties();
        let violated = inquiry.with_verdict(|verdict| verdict == Verdict::Violated);
        let stuck = violated.filter(|ix| matches!(cards[ix].kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph));
        stuck.without(inquiry.searcher.question.guarded).filter(|ix| !self.has_run_without_late_loss(inquiry, ix))
    }

    /// Whether the counterexample of a property is known, and can be replayed without late losses.
    fn has_run_without_late_loss(&self, inquiry: &Inquiry<'_>, property_ix: usize) -> bool {
        let Some((system, path)) = counterexample(inquiry, property_ix) else { return false };
        replayed(system, path, &*self.system_without_late_losses).is_some()
    }

    /// Replaces the counterexample of a property by the one that `further` has found, which shows the bug itself.
    fn show_run_without_late_loss(
        &self,
        inquiry: &mut Inquiry<'_>,
        further: &Further,
        property_ix: usize,
    ) -> Option<()> {
        let path = further.decisions.findings()[property_ix].as_ref()?.path.as_ref()?;

        // The trace must replay in the environment that the user has asked for.
        let system = inquiry.searcher.build(&self.plain)?;
        let path = replayed(&*further.system, path, &*system)?;
        let mut decisions = further.decisions.clone();
        decisions.findings_mut()[property_ix].as_mut()?.path = Some(path);

        inquiry.decisions.withdraw(property_ix);
        let plain = Further { environment: self.plain.clone(), system, decisions };
        inquiry.adopt_verdicts(&plain, PropertySet::EMPTY.with(property_ix));
        Some(())
    }

    /// Leaves properties undecided for which `further` has found no stuck run, and reports the bound with such a run.
    fn withdraw(&self, inquiry: &mut Inquiry<'_>, further: Option<&Further>, properties: PropertySet) {
        let run = properties.iter().find_map(|ix| stuck_run_lines(inquiry, ix)).unwrap_or_default();
        for property_ix in properties.iter() {
            inquiry.decisions.withdraw(property_ix);
        }

        // A proof holds up to the bound, and the cut leaves it open. A search that has hit a limit keeps that reason.
        let mut open = properties;
        if let Some(further) = further {
            inquiry.adopt_verdicts(further, properties);
            open = properties.intersection(inquiry.proved());
        }
        inquiry.cut(self.bound().with_run(run), open);
    }

    /// The bound in words, with the option that excludes its runs unless the check already has that.
    fn bound(&self) -> Caveat {
        const SPENT: &str = "a message is lost, and no resend is left";
        match makes_assumption(&self.plain, self.assumption) {
            true => bound(SPENT),
            false => bound(format!("{SPENT} (`--assume {}` excludes that)", self.assumption)),
        }
    }
}

fn makes_assumption(environment: &Environment, name: &str) -> bool {
    environment.assume.iter().any(|assumed| assumed == name)
}

/// The path to the finding of a property, if it was recorded, and the system to which it belongs.
fn counterexample<'a>(inquiry: &'a Inquiry<'_>, property_ix: usize) -> Option<(&'a dyn Explain, &'a Path)> {
    let path = inquiry.decisions.findings()[property_ix].as_ref()?.path.as_ref()?;
    let system = inquiry.decisions.deciding(property_ix).system.as_deref().unwrap_or(inquiry.system);
    Some((system, path))
}

/// Takes the steps of a path in another system of the same model. Returns `None` if that system lacks one of them, or
/// if a loop does not close there.
fn replayed(system: &dyn Explain, path: &Path, other: &dyn Explain) -> Option<Path> {
    let steps_only = Path { ending: Ending::Found, ..path.clone() };
    let replayed = Path { ending: path.ending, ..in_whole(system, &steps_only, other)? };
    match replayed.ending {
        Ending::Loop { from, .. } if replayed.states.get(from) != replayed.states.last() => None,
        _ => Some(replayed),
    }
}

/// The counterexample of a property as lines of text.
fn stuck_run_lines(inquiry: &Inquiry<'_>, property_ix: usize) -> Option<Vec<String>> {
    let (searched, path) = counterexample(inquiry, property_ix)?;

    // The system of the search may have reductions, and it has too many values to label them.
    let environment = searched.instantiated()?.environment().clone();
    let system = inquiry.searcher.build(&environment)?;
    let path = replayed(searched, path, &*system)?;

    let steps = inquiry.searcher.run_lines(&*system, &path, &environment)?;
    let heading = format!("{} is stuck in this run:", inquiry.system.properties()[property_ix].name);
    Some([heading].into_iter().chain(steps).collect())
}
