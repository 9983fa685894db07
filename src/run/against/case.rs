//! Compares one check with its base, and explains the difference.

use std::cell::LazyCell;
use std::time::{Duration, Instant};

use super::changed::Changed;
use super::divergence::{self, Divergence};
use super::locate::{Clues, Edits, Place, Trial};
use super::runs::{self, Runs, Side};
use super::version::{Answer, Answers, Question, Version};
use super::walker::Local;
use crate::cluster::Instance;
use crate::engine::{Limits, Paths};
use crate::exit::Exit;
use crate::run::board::Job;
use crate::run::checked::{CheckOutcome, CheckResult};
use crate::run::runner::Runner;
use crate::running;
use crate::system::Breakdown;
use crate::trace::{Labels, Trace};

/// The base of a check without a time limit gets this, or ten times what the new version took.
const BASE_TIME: Duration = Duration::from_secs(60);
/// The time for all versions that are tried to locate the lines of one check.
const LOCATING_TIME: Duration = Duration::from_secs(40);
/// The time for the runs of one change. The search of a version that is tried gets half of it.
pub(super) const EXPLAINING_TIME: Duration = Duration::from_secs(10);

/// The earlier version of one protocol.
pub(crate) struct Base {
    pub(crate) version: Version,
    pub(crate) edits: Edits,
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
pub(super) struct Case<'a> {
    pub(super) changed: Changed,
    pub(super) job: &'a Job<'a>,
    base: &'a Base,
    /// The instance of the base.
    instance: Instance,
    pub(super) place: Option<Place>,
    pub(super) violation: Option<Shown>,
    /// The least shows a change best: an unexpected violation, a panic, a short run, a changed verdict, no deviation, few states.
    pub(super) rank: (bool, bool, usize, bool, bool, u64),
}

/// The code of either version may panic.
pub(super) fn guarded<T>(work: impl FnOnce() -> Result<T, String>) -> Result<T, String> {
    running::attempt(work).unwrap_or_else(|breakdown| {
        Err(match breakdown {
            Breakdown::Panic(message) => message,
            Breakdown::Refusal(refusal) => refusal.to_string(),
        })
    })
}

/// Whether there is time left of `time` from now, and of the whole run.
pub(super) fn timer<'r>(runner: Runner<'r>, time: Duration) -> impl Fn() -> bool + 'r {
    let (started, time) = (Instant::now(), runner.limits(Limits { time: Some(time), ..Limits::default() }).time);
    move || !runner.interrupt().is_set() && Some(started.elapsed()) < time
}

impl Case<'_> {
    pub(super) fn runs(
        &self,
        runner: Runner<'_>,
        length_max: usize,
        goes_on: &dyn Fn() -> bool,
    ) -> Result<Runs, String> {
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
pub(super) struct Subject<'a> {
    pub(super) ix: usize,
    pub(super) job: &'a Job<'a>,
    pub(super) checked: &'a CheckResult,
    pub(super) outcome: &'a CheckOutcome,
    pub(super) base: &'a Base,
    pub(super) runner: Runner<'a>,
}

impl<'a> Subject<'a> {
    /// `None` if the base has the same result.
    pub(super) fn case(self, earlier: &[Case<'_>]) -> Result<Option<Case<'a>>, String> {
        let Self { job, outcome, base, runner, .. } = self;
        let new = &Answers::of(&job.check, outcome);
        let time = BASE_TIME.max(Duration::from_micros(outcome.decisions.statistics().elapsed_us.saturating_mul(10)));
        let question = Question { job, new, runner, time, paths: Paths::None };
        let old = base.version.answers(question).map_err(|reason| format!("the base cannot run it: {reason}"))?;
        let undecided = || format!("{} is undecided", if new.is_open() { "the new version" } else { "the base" });
        match Changed::of(self.ix, outcome, &old, new) {
            Some(changed) => self.explain(changed, &old, question, earlier).map(Some).ok_or_else(undecided),
            None if new.is_open() || old.is_open() => Err(undecided()),
            None => Ok(None),
        }
    }

    /// `old` is the base's answer to `question`. `None` if that is undecided, and may have the same violation.
    pub(super) fn explain(
        self,
        changed: Changed,
        old: &Answers,
        question: Question<'_>,
        earlier: &[Case<'_>],
    ) -> Option<Case<'a>> {
        let Self { job, outcome, base, runner, .. } = self;
        let violation = self.violation(&changed);
        let diverge = |version: &Version, instance: &Instance| {
            let (_, trace, labels) = violation.as_ref()?;
            Some(guarded(|| self.diverge(trace, labels, version, instance)).unwrap_or_else(Divergence::Unknown))
        };
        let divergence = diverge(&base.version, &old.instance);
        let is_unknown = changed.flips.iter().all(|flip| flip.before == Some(Answer::Undecided));
        if is_unknown && matches!(divergence, Some(Divergence::Never | Divergence::Unknown(_))) {
            return None;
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
        let goes_on = timer(runner, LOCATING_TIME);
        // A property that raises is violated, and only its trace shows why.
        let question = Question { time: EXPLAINING_TIME / 2, paths: Paths::Violations, ..question };
        let base_raises = LazyCell::new(|| old.raises || base.version.answers(question).is_ok_and(|it| it.raises));
        let trial = |version: &Version| match version.answers(question) {
            Ok(answers) if answers.raises && !*base_raises => Trial::Broken,
            Ok(answers) if changed.is_undone_in(&answers, property) => Trial::Cured,
            Ok(answers) if answers.is_open() => Trial::Undecided,
            Ok(_) => Trial::NotCured,
            Err(_) => Trial::Broken,
        };
        let clues = Clues { panic, words: &format!("{words} {action}"), suspects: &suspects };
        let (place, without) = base.edits.locate(&clues, &trial, &goes_on).unzip();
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
            outcome.decisions.statistics().distinct,
        );
        let violation = violation.as_ref().zip(divergence).map(|((property_ix, ..), divergence)| Shown::Violation {
            property_ix: *property_ix,
            divergence,
            undone: undone.map(Box::new),
        });
        Some(Case { changed, job, base, instance: old.instance.clone(), place, violation, rank })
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
