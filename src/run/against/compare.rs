//! Compares each check with its base, and groups the checks by the lines that have changed them.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::changed::Changed;
use super::divergence::{self, Divergence};
use super::locate::{Basis, Clues, Edits, Place};
use super::runs::{self, Runs, Side};
use super::version::{Answer, Answers, Question, Version};
use super::walker::Local;
use crate::cluster::Instance;
use crate::engine::Limits;
use crate::exit::Exit;
use crate::run::board::Job;
use crate::run::checked::{CheckOutcome, CheckResult};
use crate::run::runner::Runner;
use crate::running;
use crate::system::Breakdown;
use crate::trace::{Labels, Trace};

/// The base of a check without a time limit gets this, or ten times what the new version took.
const BASE_TIME: Duration = Duration::from_secs(60);
/// The time for locating the lines of one check, and that for the runs of one change.
const EXPLAINING_TIME: Duration = Duration::from_secs(10);

/// The earlier version of one protocol.
pub(crate) struct Base {
    pub(crate) version: Version,
    pub(crate) edits: Edits,
}

/// The result of comparing all checks.
#[derive(Clone, Debug)]
pub(crate) struct Comparison {
    /// As the user named it.
    pub(crate) base: String,
    /// Those with an unexpected violation come first.
    pub(crate) changes: Vec<Change>,
    /// The checks with the same result.
    pub(crate) same: Vec<usize>,
    /// The checks that were not compared, each with the reason.
    pub(crate) skipped: Vec<(usize, String)>,
}

/// What some changed lines do.
#[derive(Clone, Debug)]
pub(crate) struct Change {
    /// At least one. The first shows the change best.
    pub(crate) checks: Vec<Changed>,
    pub(crate) place: Option<Place>,
    pub(crate) shown: Shown,
}

#[derive(Clone, Debug)]
pub(crate) enum Shown {
    /// A new violation in the first check.
    Violation {
        property_ix: usize,
        divergence: Divergence,
        /// Where the new version without the changed lines diverges, if that is at another step.
        undone: Option<Box<Divergence>>,
    },
    /// The runs of the first check, or of all if they do not differ.
    Runs(Runs),
}

/// A changed check, before it is grouped.
struct Case<'a> {
    changed: Changed,
    job: &'a Job<'a>,
    base: &'a Base,
    /// The instance of the base.
    instance: Instance,
    place: Option<Place>,
    violation: Option<Shown>,
    /// The least shows a change best: an unexpected violation, a panic, a short run, a changed verdict, no deviation, few states.
    rank: (bool, bool, usize, bool, bool, u64),
}

/// `results` are those of `jobs`. `bases` has, by protocol, its base or the reason why it has none.
pub(crate) fn compare(
    name: &str,
    bases: &BTreeMap<String, Result<Base, String>>,
    jobs: &[Job<'_>],
    results: &[CheckResult],
    runner: Runner<'_>,
) -> Comparison {
    let mut comparison =
        Comparison { base: name.to_owned(), changes: Vec::new(), same: Vec::new(), skipped: Vec::new() };
    let mut cases: Vec<Case<'_>> = Vec::new();
    for (ix, (job, checked)) in jobs.iter().zip(results).enumerate() {
        let compared = match (&bases[&job.check.instance.protocol], checked.outcome()) {
            _ if runner.interrupt().is_set() => Err("the run was interrupted".to_owned()),
            _ if !timer(runner, Duration::MAX)() => Err("the time limit of the whole run was reached".to_owned()),
            (Err(reason), _) => Err(reason.clone()),
            (_, None) => Err("the new version has no verdicts".to_owned()),
            (Ok(base), Some(outcome)) => guarded(|| Subject { ix, job, checked, outcome, base, runner }.case(&cases)),
        };
        match compared {
            Ok(Some(case)) => cases.push(case),
            Ok(None) => comparison.same.push(ix),
            Err(reason) => comparison.skipped.push((ix, reason)),
        }
    }
    cases.sort_by_key(|case| case.rank);
    let mut groups: Vec<Vec<Case<'_>>> = Vec::new();
    for case in cases {
        let key = |it: &Case<'_>| (it.job.check.instance.protocol.clone(), it.place.clone().map(|place| place.hunk));
        // A guess does not say that the check has another cause.
        let is_open =
            case.violation.is_none() && case.place.as_ref().is_some_and(|it| matches!(it.basis, Basis::Guess(_)));
        let belongs = |first: &Case<'_>| key(first) == key(&case) || is_open && key(first).0 == key(&case).0;
        match groups.iter_mut().find(|group| belongs(&group[0])) {
            Some(group) => group.push(case),
            None => groups.push(vec![case]),
        }
    }
    comparison.changes = groups.into_iter().map(|group| change(group, runner)).collect();
    comparison
}

/// The code of either version may panic.
fn guarded<T>(work: impl FnOnce() -> Result<T, String>) -> Result<T, String> {
    running::attempt(work).unwrap_or_else(|breakdown| {
        Err(match breakdown {
            Breakdown::Panic(message) => message,
            Breakdown::Refusal(refusal) => refusal.to_string(),
        })
    })
}

/// Whether there is time left of `time` from now, and of the whole run.
fn timer<'r>(runner: Runner<'r>, time: Duration) -> impl Fn() -> bool + 'r {
    let (started, time) = (Instant::now(), runner.limits(Limits { time: Some(time), ..Limits::default() }).time);
    move || !runner.interrupt().is_set() && Some(started.elapsed()) < time
}

fn change(mut group: Vec<Case<'_>>, runner: Runner<'_>) -> Change {
    let shown = group[0].violation.take().unwrap_or_else(|| {
        let (mut all, goes_on) = (Runs::Same, timer(runner, EXPLAINING_TIME));
        let mut shortest: Option<(usize, usize)> = None;
        for (ix, case) in group.iter().enumerate() {
            // A check with many states leaves time for the others.
            let has_time = timer(runner, EXPLAINING_TIME / 2);
            let length_max = shortest.map_or(usize::MAX, |(length, _)| length - 1);
            let found = guarded(|| case.runs(runner, length_max, &|| has_time() && goes_on()));
            all = match (all, found.unwrap_or_else(Runs::Unknown)) {
                (_, Runs::Only(side, run)) => {
                    shortest = Some((run.len(), ix));
                    Runs::Only(side, run)
                }
                (Runs::SameUpTo(one), Runs::SameUpTo(other)) => Runs::SameUpTo(one.min(other)),
                (Runs::Same, other) | (Runs::SameUpTo(_), other @ Runs::Unknown(_)) => other,
                (known, _) => known,
            };
        }
        group[..=shortest.map_or(0, |(_, ix)| ix)].rotate_right(1);
        Shown::Runs(all)
    });
    let place = group[0].place.take();
    Change { checks: group.into_iter().map(|case| case.changed).collect(), place, shown }
}

impl Case<'_> {
    fn runs(&self, runner: Runner<'_>, length_max: usize, goes_on: &dyn Fn() -> bool) -> Result<Runs, String> {
        let new = || Local::new(self.job.entry, &self.job.check.instance);
        let base = || self.base.version.walker(&self.instance, runner);
        let (side, run) = match runs::only_in_one(&mut [&mut new()?, &mut *base()?], length_max, goes_on)? {
            Runs::Only(side, run) => (side, run),
            Runs::Same => return Ok(Runs::Same),
            Runs::SameUpTo(steps) => return Ok(Runs::SameUpTo(steps)),
            Runs::Unknown(reason) => return Err(reason),
        };
        // Labels are slow in a system that was searched.
        let of_base = if side == Side::Base { runs::worded(&mut *base()?, &run)? } else { None };
        let worded = of_base.map_or_else(|| runs::worded(&mut new()?, &run), |it| Ok(Some(it)))?;
        Ok(Runs::Only(side, worded.unwrap_or_else(|| run.iter().map(ToString::to_string).collect())))
    }
}

/// A check that has verdicts, and the base of its protocol.
#[derive(Clone, Copy)]
struct Subject<'a> {
    ix: usize,
    job: &'a Job<'a>,
    checked: &'a CheckResult,
    outcome: &'a CheckOutcome,
    base: &'a Base,
    runner: Runner<'a>,
}

impl<'a> Subject<'a> {
    /// `None` if the base has the same result.
    fn case(self, earlier: &[Case<'_>]) -> Result<Option<Case<'a>>, String> {
        let Self { job, outcome, base, runner, .. } = self;
        let (new, statistics) = (&Answers::of(&job.check, outcome), outcome.decisions.statistics());
        let time = BASE_TIME.max(Duration::from_micros(statistics.elapsed_us.saturating_mul(10)));
        let question = Question { job, new, runner, time };
        let old = base.version.answers(question).map_err(|reason| format!("the base cannot run it: {reason}"))?;
        let is_open =
            |answers: &Answers| answers.is_cut && answers.verdicts.iter().any(|(_, it)| *it == Answer::Undecided);
        let undecided = || Err(format!("{} is undecided", if is_open(new) { "the new version" } else { "the base" }));
        let Some(changed) = Changed::of(self.ix, outcome, &old, new) else {
            return if is_open(new) || is_open(&old) { undecided() } else { Ok(None) };
        };
        let violation = self.violation(&changed);
        let diverge = |version: &Version, instance: &Instance| {
            let (_, trace, labels) = violation.as_ref()?;
            Some(guarded(|| self.diverge(trace, labels, version, instance)).unwrap_or_else(Divergence::Unknown))
        };
        let divergence = diverge(&base.version, &old.instance);
        let is_unknown = changed.flips.iter().all(|flip| flip.before == Some(Answer::Undecided));
        if is_unknown && matches!(divergence, Some(Divergence::Never | Divergence::Unknown(_))) {
            return undecided();
        }
        let property = violation.as_ref().map(|(_, trace, _)| trace.property.as_str());
        let panic = violation.as_ref().and_then(|(.., labels)| match labels.breakdown()? {
            Breakdown::Panic(_) => labels.finding()?.place(),
            Breakdown::Refusal(_) => None,
        });
        let step = violation.as_ref().zip(divergence.as_ref().and_then(Divergence::step));
        let action = step.map(|((_, trace, _), step)| trace.steps[step - 1].action.subject()).unwrap_or_default();
        let words = match &divergence {
            Some(Divergence::Effects { here, there, .. } | Divergence::Start { here, there, .. }) => {
                [here, there].map(|it| it.as_ref().map(ToString::to_string).unwrap_or_default()).join(" ")
            }
            _ => changed.flips.iter().map(|flip| format!("{} ", flip.property)).collect(),
        };
        let suspects: Vec<_> = earlier.iter().filter_map(|case| Some(&case.place.as_ref()?.hunk)).collect();
        let goes_on = timer(runner, EXPLAINING_TIME);
        let is_undone = |version: &Version| {
            let answers = version.answers(Question { time: EXPLAINING_TIME / 2, ..question }).ok()?;
            Some(changed.is_undone_in(&answers, property)).filter(|is_undone| *is_undone || !is_open(&answers))
        };
        let clues = Clues { panic, words: &format!("{words} {action}"), suspects: &suspects };
        let (place, without) = base.edits.locate(&clues, &is_undone, &goes_on).unzip();
        let undone = without.flatten().and_then(|version| diverge(&version, &job.check.instance));
        let undone =
            undone.filter(|it| it.step().is_some() && it.step() != divergence.as_ref().and_then(Divergence::step));
        let steps = violation.as_ref().map_or(usize::MAX, |(_, trace, _)| trace.steps.len());
        let is_harmless = violation.is_none() || self.checked.exit() == Exit::Expected;
        let rank = (
            is_harmless,
            panic.is_none(),
            steps,
            changed.flips.is_empty(),
            !job.check.instance.deviations.is_empty(),
            statistics.distinct,
        );
        let violation = violation.as_ref().zip(divergence).map(|((property_ix, ..), divergence)| Shown::Violation {
            property_ix: *property_ix,
            divergence,
            undone: undone.map(Box::new),
        });
        Ok(Some(Case { changed, job, base, instance: old.instance, place, violation, rank }))
    }

    /// The new violation to show: a failure of the code, of which others may be consequences, or else the shortest.
    fn violation(self, changed: &Changed) -> Option<(usize, &'a Trace, Labels)> {
        let is_new = |trace: &Trace| changed.flips.iter().any(|it| it.property == trace.property && it.steps.is_some());
        let traces = self.outcome.traces.iter().enumerate().filter_map(|(ix, trace)| Some((ix, trace.as_ref()?)));
        let labelled = traces.filter(|(_, it)| is_new(it)).map(|(ix, it)| (ix, it, Labels::of(it, &[self.job.entry])));
        labelled.min_by_key(|(_, trace, labels)| (labels.breakdown().is_none(), trace.steps.len()))
    }

    fn diverge(
        self,
        trace: &Trace,
        labels: &Labels,
        other: &Version,
        instance: &Instance,
    ) -> Result<Divergence, String> {
        // A counterexample of liveness may consume the messages that its check leaves in flight.
        let mut instance = instance.clone();
        instance.environment.no_op = trace.instance.environment.no_op;
        let mut own = Local::new(self.job.entry, &trace.instance)?;
        divergence::divergence(trace, labels, &mut own, &mut *other.walker(&instance, self.runner)?)
    }
}
