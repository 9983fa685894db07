//! Does a check fail only because its instance is too small for a variant? Which edit of its spec then lets it pass?
//!
//! Fast Paxos needs a classic ballot after the fast one. A check that was written for Paxos has `ballots = 1`, so the variant
//! never terminates there. With `ballots = 2` it passes, and the report shows that edit. These edits are tried, in this order:
//!
//! | edit | for |
//! |---|---|
//! | the model's assumption that resends suffice | any check in which a bound has cut runs |
//! | one count raised by one, and then by two | the checks of a fork |
//! | expecting the violation of a [lost promise](promise) | the checks of a fork in which a node stays down |
//!
//! An edit must not hide a bug. So there is none if a check of the protocol violates safety, or if a raised count does. The
//! check's safety properties must be proved both in its own instance and in the new one. The number of nodes stays: more
//! nodes would survive the same crashes with a worse protocol. For the same reason, where a fault may last, no idle node
//! may become active, as a third candidate of Raft would.
//!
//! With `--property` a check is tried only in part, so its spec gets no edit.

mod promise;
mod text;

use std::collections::BTreeSet;

use quorate_core::cluster::Entry;
use quorate_core::engine::{Method, StopReason, Verdict};
use quorate_core::model::{Domain, ParamValue};
use quorate_core::system::{PropertyCard, ShowsIn};

use self::text::CheckText;
use crate::caveats::{Kind, Level};
use crate::project::{Workspace, find};
use crate::run::growth::neighbours;
use crate::run::result::remedy::{BoundEdit, Loosening};
use crate::run::result::{CheckConclusion, CheckOutcome, CheckResult, Failure, failures_of};
use crate::run::runner::Job;
use crate::run::trial::{Finding, Purpose, RunLimits, Trial, WorkPool, load_work, supervised};
use crate::spec::{CheckRequest, Resolved};

/// A count is raised by at most this much.
const RAISE_MAX: usize = 2;
/// One trial gets the work of the run divided by this, so that a large check leaves some for the others.
const TRIAL_DIVISOR: u64 = 3;

/// Gives each check that fails only at a bound the edit with which it passes. `results` are those of `jobs`.
pub(crate) fn add_bound_edits(
    results: &mut [CheckResult],
    jobs: &[Job<'_>],
    workspace: Workspace<'_>,
    run: RunLimits<'_>,
) {
    let unsafe_checks = results.iter().filter(|checked| checked.outcome().is_some_and(fails_in_safety));
    let unsafe_protocols = Vec::from_iter(unsafe_checks.map(|checked| checked.check.instance.protocol.clone()));
    let mut pool = None;

    for (checked, job) in results.iter_mut().zip(jobs) {
        let CheckConclusion::Searched(outcome) = &mut checked.conclusion else { continue };
        if unsafe_protocols.contains(&job.check.instance.protocol) || !may_be_at_bound(&job.check, outcome) {
            continue;
        }

        let pool = pool.get_or_insert_with(|| WorkPool::of(Purpose::Bounds, job.entry));
        outcome.bound_edit = Bounded { check: &job.check, entry: job.entry, outcome, pool, run }.edit(workspace);
    }
}

/// Whether one bad state or step violates a property.
fn is_safety(card: &PropertyCard) -> bool {
    !card.kind.is_witness() && !matches!(card.kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph)
}

fn fails_in_safety(outcome: &CheckOutcome) -> bool {
    let is_unsafe = |it: &Failure| matches!(it, Failure::Violated { property_ix, .. } if is_safety(&outcome.properties[*property_ix]));
    outcome.failures.iter().any(is_unsafe)
}

fn is_bound_denied(check: &CheckRequest, outcome: &CheckOutcome) -> bool {
    outcome.has_reached_bound() && check.levels.of(Kind::BoundReached) == Level::Error
}

/// Whether a check does not pass, and a bound could explain each of its failures.
fn may_be_at_bound(check: &CheckRequest, outcome: &CheckOutcome) -> bool {
    let could_be_of_bound = |failure: &Failure| match failure {
        Failure::Violated { property_ix, .. } => !is_safety(&outcome.properties[*property_ix]),
        Failure::WitnessMissing { .. } | Failure::Undecided { cut: StopReason::Stopped, .. } => true,
        Failure::Undecided { property_ix, .. } => outcome.decisions.cuts().leaves_open(*property_ix),
        _ => false,
    };

    // A check of a known mistake is about its very instance, and so is one with locked counts.
    let is_plain = check.instance.deviations.is_empty()
        && !check.expect.keys().any(|name| check.expects_violation(name))
        && check.lock.is_none()
        && check.programs.is_none()
        && check.scenario.is_none();
    let fails = !outcome.failures.is_empty() || is_bound_denied(check, outcome);
    is_plain && fails && outcome.failures.iter().all(could_be_of_bound)
}

/// A check that may fail only at a bound.
#[derive(Clone, Copy)]
struct Bounded<'a> {
    check: &'a CheckRequest,
    entry: &'a dyn Entry,
    outcome: &'a CheckOutcome,
    pool: &'a WorkPool,
    run: RunLimits<'a>,
}

impl<'a> Bounded<'a> {
    fn edit(self, workspace: Workspace<'a>) -> Option<BoundEdit> {
        let text = CheckText::of(self.check, self.entry, workspace).filter(|_| self.check.selected.is_empty());
        let is_of_fork = text.is_some() && find::original_spec(workspace).is_some();
        let raises = if is_of_fork { self.raises() } else { Vec::new() };

        for loosening in self.assumption().into_iter().chain(raises) {
            let Some(instance) = self.instance_with(&loosening) else { continue };
            let changed = self.check.with_instance(instance);
            if self.may_replace_node(&changed) {
                continue;
            }

            let tried = self.trial(&changed).decide().checked;
            let Some(outcome) = tried.outcome() else { continue };

            if outcome.violated().any(|ix| is_safety(&outcome.properties[ix])) {
                return None;
            }
            if self.passes(outcome) {
                let in_spec = text.as_ref().and_then(|text| text.loosened(&changed.instance, &loosening));
                let is_shown = in_spec.is_some() || matches!(loosening, Loosening::Assume(_));
                return (is_shown && self.is_safe()).then_some(BoundEdit { loosening, in_spec });
            }
        }

        self.lost_promise(&text.filter(|_| is_of_fork)?)
    }

    fn trial(self, check: &CheckRequest) -> Trial<'a> {
        let trial = Trial::new(Purpose::Bounds, check, self.entry, self.run).like_the_check();
        let work = Purpose::Bounds.work(self.entry) / TRIAL_DIVISOR;
        trial.by(check.method.unwrap_or(Method::Auto)).with_work(work).paid_from(self.pool)
    }

    /// The assumption that resends suffice, if the model has one, and the check has reached a bound without it.
    fn assumption(self) -> Option<Loosening> {
        self.outcome.has_reached_bound().then(|| self.unmade_assumption())?.map(Loosening::Assume)
    }

    /// The name of the model's assumption that resends suffice, if the check could make it, and does not.
    fn unmade_assumption(self) -> Option<String> {
        if !self.check.instance.environment.can_lose_messages() {
            return None;
        }

        let name = self.trial(self.check).system().ok()?.internals().log.shortcuts().retry_bound?;
        let is_new = self.check.instance.environment.assume.iter().all(|assumed| assumed != name);
        is_new.then(|| name.to_owned())
    }

    fn raises(self) -> Vec<Loosening> {
        let parameters = self.entry.parameters();
        let mut all = Vec::new();
        for step in 1..=RAISE_MAX {
            for parameter in &parameters {
                if let (Domain::Count { bounds, .. }, ParamValue::Count(own)) =
                    (&parameter.domain, neighbours::value(&self.check.instance, parameter))
                    && let Some(to) = own.checked_add(step as _).filter(|to| bounds.contains(to))
                {
                    all.push(Loosening::Raise { parameter: parameter.name.to_owned(), to: ParamValue::Count(to) });
                }
            }
        }
        all
    }

    /// `None` if the work is spent, or if the model has no such instance with the same nodes.
    fn instance_with(self, loosening: &Loosening) -> Option<Resolved> {
        let Self { check, entry, pool, run, .. } = self;
        if pool.left() == 0 || run.is_cut() {
            return None;
        }
        pool.spend(load_work(entry));

        let loosen = || {
            let assuming =
                |name: &String| Some([&check.instance.environment.assume[..], std::slice::from_ref(name)].concat());
            let instance = check.instance.edit(entry, |request| match loosening {
                Loosening::Assume(name) | Loosening::GiveUp { assumption: Some(name), .. } => {
                    request.assumptions = assuming(name);
                }
                Loosening::Raise { parameter, to } => _ = request.params.insert(parameter.clone(), to.clone()),
                Loosening::GiveUp { assumption: None, .. } => {}
            });
            let roles = |instance: &Resolved| entry.shape(instance).ok().map(|(_, roles)| roles);
            (instance.refusal().is_none() && roles(&instance) == roles(&check.instance)).then_some(instance)
        };
        supervised(Purpose::Bounds, entry, run, |_| loosen()).ok()?
    }

    /// Whether a node that is idle in the check could do the work of a lost one in `changed`.
    fn may_replace_node(self, changed: &CheckRequest) -> bool {
        self.check.instance.environment.has_lasting_faults()
            && !self.starters(changed).zip(self.starters(self.check)).is_some_and(|(new, own)| new.is_subset(&own))
    }

    /// The nodes that act without being asked: at the start they have a timer or a choice, or have sent a message.
    fn starters(self, check: &CheckRequest) -> Option<BTreeSet<String>> {
        let system = self.trial(check).system().ok()?;
        let starts = || Vec::from_iter(system.initial().iter().map(|state| system.snapshot(state)));

        let mut names = BTreeSet::new();
        for start in supervised(Purpose::Bounds, self.entry, self.run, |_| starts()).ok()? {
            let active = start.nodes.into_iter().filter(|node| !node.timers.is_empty() || !node.choices.is_empty());
            names.extend(active.map(|node| node.name));
            names.extend(start.network.into_iter().map(|message| message.from));
        }
        Some(names)
    }

    /// Whether the check would pass with the outcome of a trial.
    fn passes(self, tried: &CheckOutcome) -> bool {
        let is_excused = |failure: &Failure| matches!(failure, Failure::WitnessMissing { property_ix } if self.excuses_witness(&tried.properties[*property_ix].name));
        let is_newly_untested = |name: &str| {
            self.outcome.caveats.iter().all(|it| it.kind != Kind::NotTested || it.subject.property() != Some(name))
                && !self.check.not_tested.contains_key(name)
        };
        let mut untested =
            tried.caveats.iter().filter(|it| it.kind == Kind::NotTested).filter_map(|it| it.subject.property());

        failures_of(&tried.properties, &tried.expected, None, &tried.decisions).iter().all(is_excused)
            && !untested.any(is_newly_untested)
            && !is_bound_denied(self.check, tried)
    }

    /// Whether the check has missed a witness, and does not fail for that.
    fn excuses_witness(self, name: &str) -> bool {
        let outcome = self.outcome;
        outcome.properties.iter().position(|card| card.name == name).is_some_and(|ix| {
            outcome.verdict(ix) == Verdict::Unreachable
                && outcome.failures.iter().all(|it| it.property_ix() != Some(ix))
        })
    }

    /// Whether the safety properties hold in the check's own instance. Its search may have stopped at the other violation, and
    /// a proof for three ballots says nothing about two.
    fn is_safe(self) -> bool {
        let cards = self.outcome.properties.iter().enumerate();
        let open = cards.filter(|(ix, card)| is_safety(card) && self.outcome.verdict(*ix) != Verdict::Holds);
        let open = Vec::from_iter(open.map(|(_, card)| card.name.clone()));
        if open.is_empty() {
            return true;
        }

        let result = self.trial(self.check).about(open.clone()).decide();
        open.iter().all(|name| result.finding(name) == Finding::Absent)
    }
}
