//! Does an edit break an instance that no check has?
//!
//! A spec has a few small instances, and many mistakes show only with more nodes or more faults. So what holds in a check
//! is [grown](crate::run::growth) in the new version. Suppose that an edit adds the parameter `learners`, which is 0 by
//! default. No check changes. The instances with `learners = 1` are searched first, because the base lacks that value, and
//! then those with more servers or crashes.
//!
//! Each violation is [judged](super::regression). The first that counts ends the survey. Every other one is
//! kept with the reason why it does not count.

use std::collections::BTreeMap;
use std::time::Duration;

use quorate_core::cluster::{Entry, HANDLERS_BEHAVE};
use quorate_core::engine::{Limits, Verdict};
use quorate_core::sort::Arrange;
use serde::Serialize;

use super::case::Base;
use super::locate::Places;
use super::regression::{Excuse, Judgement, Regression, Suspect};
use super::version::ParameterRow;
use crate::project::Workspace;
use crate::run::growth::neighbours::{Change, value};
use crate::run::growth::{Candidate, Growth, Guide, Origin, Reaction, Split, Start, Step, Track, grow};
use crate::run::result::{CheckOutcome, CheckResult};
use crate::run::runner::{Job, Runner};
use crate::run::trial::{Division, RunLimits, WORK_DEFAULT};
use crate::spec::{CheckRequest, Resolved};
use crate::text::numbers::listed;

/// A neighbour is at most so many steps from its check.
pub(super) const STEPS_MAX: usize = 2;
/// A value that the base lacks is where the change is, so it comes before all other steps.
const NEW_VALUE_DISTANCE: i32 = -2;
/// Each check is there for a reason, so none is further from the defaults than this.
const REMOTENESS_MAX: i32 = 2;
/// A check with a violation or a deviation has a known mistake, so its neighbours wait for the others.
const FLAWED_DISTANCE: i32 = 4;

/// How much is searched beside the checks. Without either limit, that is the default work.
#[derive(Clone, Copy)]
pub(crate) struct SurveyLimit {
    pub(crate) work: Option<u64>,
    pub(crate) time: Option<Duration>,
    /// Whether the shares of the run have divided its checks, or have them all.
    pub(crate) split: Split,
}

impl SurveyLimit {
    pub(super) fn is_zero(self) -> bool {
        self.work == Some(0) || self.time == Some(Duration::ZERO)
    }

    /// The limit of this process. A merge has no time, but a time of 0 still turns the neighbours off.
    pub(super) fn in_division(self, division: Division<'_>) -> Self {
        if self.is_zero() { self } else { Self { time: division.time(self.time), ..self } }
    }

    /// One of `count` equal parts, from now on: its work, and the limits of the run with its time.
    pub(super) fn part(self, count: u32, run: RunLimits<'_>) -> (u64, RunLimits<'_>) {
        let work = self.work.unwrap_or(if self.time.is_some() { u64::MAX } else { WORK_DEFAULT });
        (work / u64::from(count), self.time.map_or(run, |time| run.for_at_most(time / count)))
    }
}

/// An edit in which no check has found a bug, and what it does beside the checks.
#[derive(Clone, Debug)]
pub(crate) struct Survey {
    /// The checks that were compared with the base. At least one.
    pub(crate) check_ixs: Vec<usize>,
    /// Whether a verdict or a count of one of them has changed, or a check uses a new feature.
    pub(crate) is_noticed: bool,
    /// Whether the counts of all of them were compared too.
    pub(crate) has_counts: bool,
    /// Those of the regression, or else of the whole edit.
    pub(crate) places: Places,
    /// The neighbours in which the edit breaks nothing.
    pub(crate) cleared_count: usize,
    /// The neighbours in which a property is still undecided.
    pub(crate) open_count: usize,
    /// Those of the undecided ones in which only deadlocks and liveness are left.
    pub(crate) safe_count: usize,
    /// Whether the user's time or a signal has ended the search, and not its work.
    pub(crate) is_cut: bool,
    /// The number of shares that have searched the neighbours, if this is their merge.
    pub(crate) share_count: Option<usize>,
    pub(crate) regression: Option<Regression>,
    /// All other violations that were found.
    pub(crate) uncounted: Vec<Uncounted>,
    pub(crate) losses: Vec<Loss>,
}

/// A violation in a neighbour that does not count against the edit.
#[derive(Clone, Debug)]
pub(crate) struct Uncounted {
    /// The check that it is a neighbour of.
    pub(crate) check_ix: usize,
    /// How it differs from that check.
    pub(crate) difference: String,
    pub(crate) property: String,
    pub(crate) excuse: Excuse,
}

/// Properties that the base has while a node stays down, and the variant violates.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Loss {
    /// That of the node.
    pub(crate) role: String,
    pub(crate) properties: Vec<String>,
    /// The command that shows the violation.
    pub(crate) command: String,
}

/// The violations of a survey so far.
#[derive(Default)]
struct Violations {
    regression: Option<(Regression, Places)>,
    uncounted: Vec<Uncounted>,
}

impl Violations {
    fn add_uncounted(&mut self, check_ix: usize, difference: &str, violated: Vec<String>, excuse: &Excuse) {
        for property in violated {
            let difference = difference.to_owned();
            self.uncounted.push(Uncounted { check_ix, difference, property, excuse: excuse.clone() });
        }
    }
}

/// Whether a check has a known mistake.
fn is_flawed(checked: &CheckResult) -> bool {
    !checked.check.instance.deviations.is_empty() || checked.outcome().is_some_and(has_violation)
}

/// How far a check is from the defaults, which are the smallest instance that shows the whole protocol. Most mistakes are a
/// few steps from there.
fn remoteness(checked: &CheckResult, entry: &dyn Entry) -> i32 {
    let instance = &checked.check.instance;
    let changed_count = entry.parameters().iter().filter(|it| value(instance, it) != it.domain.default_value()).count();
    let of_flaw = if is_flawed(checked) { FLAWED_DISTANCE } else { 0 };
    REMOTENESS_MAX.min(changed_count as i32 + i32::from(instance.environment.has_faults())) + of_flaw
}

fn has_violation(outcome: &CheckOutcome) -> bool {
    outcome.violated().next().is_some()
}

/// `results` are those of `jobs`.
#[derive(Clone, Copy)]
pub(super) struct Surveyor<'a> {
    pub(super) bases: &'a BTreeMap<String, Result<Base, String>>,
    pub(super) jobs: &'a [Job<'a>],
    pub(super) results: &'a [CheckResult],
    /// All checks of the specs, also those that have not run.
    pub(super) declared: &'a [CheckRequest],
    pub(super) runner: Runner<'a>,
    pub(super) workspace: Workspace<'a>,
    /// For all surveys together.
    pub(super) limit: SurveyLimit,
}

impl<'a> Surveyor<'a> {
    pub(super) fn survey(self, check_ixs: Vec<usize>, is_noticed: bool, (work, run): (u64, RunLimits<'_>)) -> Survey {
        let mut guide = EditGuide {
            surveyor: self,
            check_ixs: Vec::new(),
            remoteness: Vec::new(),
            base_parameters: BTreeMap::new(),
            violations: Violations::default(),
        };
        let mut growth = Growth::divided(self.runner.division(), self.limit.split);

        let mut ordered = check_ixs.clone();
        ordered.arrange_by_key(|ix| is_flawed(&self.results[*ix]));
        for check_ix in ordered {
            if let Some(origin) = self.origin(check_ix) {
                guide.add_check(check_ix);
                growth.add(origin, &guide);
            }
        }
        grow(&mut growth, work, run, &mut guide);
        if guide.violations.regression.is_none() && !self.limit.is_zero() {
            growth.describe_unsearched(work.min(WORK_DEFAULT), run);
        }

        // Shares have different checks, so each check gets the answer.
        let mut is_cut = run.is_cut();
        for check_ix in &check_ixs {
            is_cut |= growth.division.is_cut(&self.jobs[*check_ix].check, run);
        }

        let mut neighbours = growth.by_instance();
        neighbours.retain(|candidates| candidates.iter().all(|it| !it.changes.is_empty()) || is_open(candidates));
        let Violations { regression, uncounted } = guide.violations;
        let (regression, places) = regression.unzip();
        let places = places.or_else(|| Some(self.base(check_ixs[0])?.edits.places_without_violation()));
        Survey {
            is_noticed,
            has_counts: false,
            is_cut,
            share_count: self.runner.division().merged_count(),
            places: places.unwrap_or_default(),
            cleared_count: neighbours.iter().filter(|candidates| is_cleared(candidates)).count(),
            open_count: neighbours.iter().filter(|candidates| is_open(candidates)).count(),
            safe_count: neighbours.iter().filter(|candidates| is_open(candidates) && is_safe(candidates)).count(),
            regression,
            uncounted,
            losses: Vec::new(),
            check_ixs,
        }
    }

    pub(super) fn base(self, check_ix: usize) -> Option<&'a Base> {
        self.bases[&self.jobs[check_ix].check.instance.protocol].as_ref().ok()
    }

    /// A check with the properties that hold in it, and without its search and limits. `None` if nothing holds.
    fn origin(self, check_ix: usize) -> Option<Origin<'a>> {
        let own = &self.jobs[check_ix].check;
        let outcome = self.results[check_ix].outcome()?;
        let holding = (0..outcome.properties.len()).filter(|ix| outcome.verdict(*ix) == Verdict::Holds);
        let properties = Vec::from_iter(holding.map(|ix| outcome.properties[ix].name.clone()));
        if properties.is_empty() || has_violation(outcome) && properties == [HANDLERS_BEHAVE] {
            return None;
        }

        let limits = Limits { memory_bytes: own.limits.memory_bytes, ..Limits::default() };
        let check = CheckRequest { method: None, limits, ..own.clone() };
        Some(Origin {
            check,
            entry: self.workspace.entry(&own.instance.protocol)?,
            properties,
            start: Start::Checked(outcome),
        })
    }
}

/// Whether a property is undecided in the instance of these candidates.
fn is_open(candidates: &[&Candidate]) -> bool {
    candidates.iter().any(|candidate| !candidate.open().is_empty())
}

/// Whether something is proved in the instance of these candidates, and nothing is undecided.
fn is_cleared(candidates: &[&Candidate]) -> bool {
    !is_open(candidates) && candidates.iter().any(|it| it.claims.keys().any(|name| it.holds(name)))
}

/// Like [`is_cleared`], for the safety properties alone.
fn is_safe(candidates: &[&Candidate]) -> bool {
    is_cleared(&Vec::from_iter(candidates.iter().copied().filter(|candidate| candidate.track == Track::Safety)))
}

/// Steers a growth towards what an edit has changed, and judges its violations.
struct EditGuide<'a> {
    surveyor: Surveyor<'a>,
    /// Indexed by origin.
    check_ixs: Vec<usize>,
    /// Indexed by origin: the distance at which its neighbours start.
    remoteness: Vec<i32>,
    /// By protocol. A base that is a program has to start for them, which may fail.
    base_parameters: BTreeMap<&'a str, Option<Vec<ParameterRow>>>,
    violations: Violations,
}

impl EditGuide<'_> {
    fn add_check(&mut self, check_ix: usize) {
        let surveyor = self.surveyor;
        let protocol = surveyor.jobs[check_ix].check.instance.protocol.as_str();
        self.base_parameters
            .entry(protocol)
            .or_insert_with(|| surveyor.base(check_ix)?.version.parameters(protocol, surveyor.runner));
        self.check_ixs.push(check_ix);
        self.remoteness.push(remoteness(&surveyor.results[check_ix], surveyor.jobs[check_ix].entry));
    }

    /// Whether a change sets a parameter to a value that the base lacks.
    fn is_new(&self, protocol: &str, change: &Change) -> bool {
        let Change::Parameter { parameter, to, .. } = change else { return false };
        self.base_parameters[protocol]
            .as_ref()
            .is_some_and(|rows| !rows.iter().any(|row| row.admits(parameter.name, to)))
    }

    /// The instance of a candidate with the values of its check in the place of those that the base lacks.
    fn without_new_values(&self, instance: &Resolved, changes: &[Change], origin: &Origin<'_>) -> Resolved {
        let of_check = &origin.check.instance;
        instance.edit(origin.entry, |request| {
            for name in changes.iter().filter(|it| self.is_new(&of_check.protocol, it)).map(Change::axis) {
                match of_check.params.get(name) {
                    Some(value) => request.params.insert(name.to_owned(), value.clone()),
                    None => request.params.shift_remove(name),
                };
            }
        })
    }
}

impl Guide for EditGuide<'_> {
    fn distance(&self, &Step { origin_ix, earlier, change, .. }: &Step<'_>) -> Option<i32> {
        let checked = &self.surveyor.results[self.check_ixs[origin_ix]];
        if !change.is_narrow() || earlier.len() >= STEPS_MAX {
            return None;
        }
        if let Some(last) = earlier.last() {
            // Where one fault or node is harmless, the next of its kind is the likeliest to be too many.
            return change.is_growth().then(|| change.distance() + i32::from(last.axis() != change.axis()));
        }

        let own = match change {
            _ if self.is_new(&checked.check.instance.protocol, change) => NEW_VALUE_DISTANCE,
            // A violation without a fault is the clearer one, so the first check raises its counts before its budgets.
            Change::Parameter { .. } if origin_ix == 0 && change.is_growth() => change.distance() - 1,
            _ => change.distance(),
        };
        Some(own + self.remoteness[origin_ix])
    }

    fn violated(&mut self, growth: &Growth<'_>, candidate: &Candidate, checked: &CheckResult) -> Reaction {
        let difference = listed(&growth.differences(candidate, candidate.origin_ix));
        let is_relaxed = candidate.track == Track::Relaxed;
        let Some(judgement) = self.judge(growth, candidate, Neighbour { difference: &difference, checked, is_relaxed })
        else {
            return Reaction::Continue;
        };

        match judgement {
            Judgement::Counts(regression, places) => {
                let simpler = if is_relaxed { self.without_duplicates(growth, candidate, &regression) } else { None };
                self.violations.regression = Some(simpler.unwrap_or((*regression, places)));
                Reaction::Stop
            }
            Judgement::Excused(excuse) => {
                let outcome = checked.outcome().expect("it has a violation");
                let violated = Vec::from_iter(outcome.violated().map(|ix| outcome.properties[ix].name.clone()));
                self.violations.add_uncounted(self.check_ixs[candidate.origin_ix], &difference, violated, &excuse);
                if excuse.covers_instance() { Reaction::SkipInstance } else { Reaction::Continue }
            }
        }
    }
}

/// A search of an instance that has the steps of some candidate.
#[derive(Clone, Copy)]
struct Neighbour<'a> {
    /// How the instance differs from its check.
    difference: &'a str,
    checked: &'a CheckResult,
    /// Whether the growth has chosen its network.
    is_relaxed: bool,
}

impl EditGuide<'_> {
    /// The regression of a relaxed candidate on the network of its check, if it is just as certain there. The duplicating
    /// network is then no part of the mistake.
    fn without_duplicates(
        &self,
        growth: &Growth<'_>,
        candidate: &Candidate,
        relaxed: &Regression,
    ) -> Option<(Regression, Places)> {
        let (differences, checked) = growth.on_given_network(candidate, self.surveyor.runner.for_trials());
        let neighbour = Neighbour { difference: &listed(&differences), checked: &checked, is_relaxed: false };

        match self.judge(growth, candidate, neighbour)? {
            Judgement::Counts(regression, places) if regression.baseline == relaxed.baseline => {
                Some((*regression, places))
            }
            Judgement::Counts(..) | Judgement::Excused(_) => None,
        }
    }

    /// Judges the violations of a neighbour. `None` if it has none, or there is no base.
    fn judge(&self, growth: &Growth<'_>, candidate: &Candidate, neighbour: Neighbour<'_>) -> Option<Judgement> {
        let Surveyor { results, declared, runner, workspace, limit, .. } = self.surveyor;
        let Neighbour { difference, checked, is_relaxed } = neighbour;
        let check_ix = self.check_ixs[candidate.origin_ix];
        let origin = &growth.origins[candidate.origin_ix];

        let mut checked = checked.clone();
        checked.check.name = match origin.check.telling_name() {
            "" => difference.to_owned(),
            name => format!("{name}, with {difference}"),
        };
        let outcome = checked.outcome().filter(|outcome| has_violation(outcome))?;
        let instance = &checked.check.instance;

        let mut request = CheckRequest { name: checked.check.name.clone(), ..origin.check_of(instance) };
        request.limits.time = limit.time;

        let suspect = Suspect {
            check_ix,
            origin: &results[check_ix],
            changes: &candidate.changes,
            difference,
            request,
            is_relaxed,
            without_new_values: self.without_new_values(instance, &candidate.changes, origin),
            checked: &checked,
            outcome,
            holding: &origin.properties,
            entry: origin.entry,
            base: self.surveyor.base(check_ix)?,
            declared,
            runner,
            workspace,
        };
        Some(suspect.judge())
    }
}
