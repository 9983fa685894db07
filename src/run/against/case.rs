//! Compares one check with its base, and explains the difference.

use std::cell::LazyCell;
use std::time::{Duration, Instant};

use super::changed::Changed;
use super::divergence::{self, Divergence};
use super::locate::{Clues, Edits, Place, Places, Trial};
use super::runs::{self, Runs, Side};
use super::version::{Answer, Answers, Question, Version};
use super::walker::Local;
use crate::cluster::{Entry, Instance};
use crate::engine::{Limits, Paths};
use crate::run::board::Job;
use crate::run::checked::{CheckOutcome, CheckResult};
use crate::run::rank::Rank;
use crate::run::runner::Runner;
use crate::run::source::hunks::Hunk;
use crate::running;
use crate::spec::{CheckRequest, Expected};
use crate::system::Breakdown;
use crate::trace::{Labels, Trace};

/// The base of a check without a time limit gets this, or ten times what the new version took.
pub(super) const BASE_TIME: Duration = Duration::from_secs(60);
/// The time for all versions that are tried to locate the lines of one violation.
const LOCATING_TIME: Duration = Duration::from_secs(40);
/// The time for the runs of one change. The search of a version that is tried gets half of it.
pub(super) const EXPLAINING_TIME: Duration = Duration::from_secs(10);

/// How the reason begins if a check is not compared because the base lacks a parameter, a value or a role.
pub(super) const BASE_CANNOT_RUN: &str = "the base cannot run it";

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
    pub(super) subject: Subject<'a>,
    /// The answers of the base.
    old: Answers,
    /// The worst new violation, and the index of its property.
    violation: Option<(usize, &'a Trace)>,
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
    let started = Instant::now();
    let time = runner.limits(Limits { time: Some(time), ..Limits::default() }).time;
    move || !runner.interrupt().is_set() && Some(started.elapsed()) < time
}

/// The file and the line at which the model's code fails at the end of a run.
fn panic_place(labels: &Labels) -> Option<(&str, u32)> {
    labels.finding().filter(|_| matches!(labels.breakdown(), Some(Breakdown::Panic(_))))?.place()
}

/// Explains a violation in an instance that the base cannot run, for this `reason`.
///
/// No hunk is undone: the violation would go with any part of the new feature, whether or not that has the mistake.
pub(super) fn blame_feature(
    (property_ix, trace): (usize, &Trace),
    entry: &dyn Entry,
    edits: &Edits,
    reason: String,
) -> (Shown, Places) {
    let labels = Labels::of(trace, &[entry]);
    let place = edits.failing_place(&Clues { panic: panic_place(&labels), suspects: &[] });
    let places = place.map_or_else(|| edits.unblamed(Some(&trace.property)), Places::of_blamed);
    (Shown::Violation { property_ix, divergence: Divergence::NoInstance(reason), undone: None }, places)
}

impl<'a> Case<'a> {
    /// `None` if the base is undecided, and may have the same violation.
    pub(super) fn new(subject: Subject<'a>, changed: Changed, old: Answers) -> Option<Self> {
        let is_new = |trace: &Trace| changed.flips.iter().any(|it| it.property == trace.property && it.steps.is_some());
        let traces = subject.outcome.traces.iter().enumerate().filter_map(|(ix, trace)| Some((ix, trace.as_ref()?)));
        let violation = traces.filter(|(_, it)| is_new(it)).min_by_key(|(_, it)| Rank::of(subject.checked, it));
        let is_unknown = changed.flips.iter().all(|flip| flip.before == Some(Answer::Undecided));
        let may_be_shared = |(_, trace): (usize, &Trace)| {
            let labels = Labels::of(trace, &[subject.entry]);
            matches!(
                subject.diverge(trace, &labels, &subject.base.version, &old.instance),
                Divergence::Never | Divergence::Unknown(_)
            )
        };
        (!is_unknown || !violation.is_some_and(may_be_shared)).then_some(Self { changed, subject, old, violation })
    }

    pub(super) fn rank(&self) -> Rank {
        self.violation.map_or(Rank::LAST, |(_, trace)| Rank::of(self.subject.checked, trace))
    }

    /// The least shows a change best.
    pub(super) fn order(&self) -> impl Ord + use<> {
        let Subject { job, outcome, .. } = self.subject;
        let has_deviation = !job.check.instance.deviations.is_empty();
        (self.rank(), self.changed.flips.is_empty(), has_deviation, outcome.decisions.statistics().distinct)
    }

    /// The property of its worst new violation.
    pub(super) fn property(&self) -> Option<&'a str> {
        self.violation.map(|(_, trace)| trace.property.as_str())
    }

    /// Explains its worst new violation, and finds the lines that cause it. The `suspects` are tried first.
    pub(super) fn blame(&self, suspects: &[&Hunk]) -> Option<(Shown, Places)> {
        let subject @ Subject { job, entry, base, .. } = self.subject;
        let (property_ix, trace) = self.violation?;
        let labels = Labels::of(trace, &[entry]);
        let divergence = subject.diverge(trace, &labels, &base.version, &self.old.instance);

        let clues = Clues { panic: panic_place(&labels), suspects };
        let located = match base.edits.failing_place(&clues) {
            Some(place) => Some((place, None)),
            None => guarded(|| Ok(self.locate(&trace.property, &clues))).unwrap_or_default(),
        };
        let (place, without) = located.unzip();
        let places = place.map_or_else(|| base.edits.unblamed(Some(&trace.property)), Places::of_blamed);

        let undone = without.flatten().map(|version| subject.diverge(trace, &labels, &version, &job.check.instance));
        let undone = undone.filter(|it| it.step().is_some() && it.step() != divergence.step()).map(Box::new);
        Some((Shown::Violation { property_ix, divergence, undone }, places))
    }

    /// Each trial searches only for `property`, and stops at its violation.
    fn locate(&self, property: &str, clues: &Clues<'_>) -> Option<(Place, Option<Version>)> {
        let Subject { job, entry, outcome, base, runner, .. } = self.subject;
        let check = CheckRequest {
            selected: vec![property.to_owned()],
            expect: [(property.to_owned(), Expected::Violated { at_most_steps: None })].into(),
            ..job.check.clone()
        };
        let new = &Answers::of(&check, outcome);
        let job = &Job::of(check, entry);
        // A property that raises is violated, and only its trace shows why.
        let question = Question { job, new, runner, time: EXPLAINING_TIME / 2, paths: Paths::Violations };
        let base_raises = LazyCell::new(|| self.old.raises || base.version.answers(question).is_ok_and(|it| it.raises));
        let trial = |version: &Version| match version.answers(question) {
            Ok(answers) if answers.raises && !*base_raises => Trial::Broken,
            Ok(answers) => match answers.verdict(property) {
                Some(Answer::Violated) => Trial::NotCured,
                Some(Answer::Undecided) => Trial::Undecided,
                None if self.old.verdict(property).is_some() => Trial::NotCured,
                _ => Trial::Cured,
            },
            Err(_) => Trial::Broken,
        };
        base.edits.curing_place(clues, &trial, &timer(runner, LOCATING_TIME))
    }

    pub(super) fn runs(&self, has_time_left: &dyn Fn() -> bool) -> Result<Runs, String> {
        let Subject { job, base, runner, .. } = self.subject;
        let new = || Local::new(job.entry, &job.check.instance);
        let base = || base.version.walker(&self.old.instance, runner);
        let (side, run) = match runs::only_in_one(&mut [&mut new()?, &mut *base()?], has_time_left)? {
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
    /// The new version, with all its properties.
    pub(super) entry: &'a dyn Entry,
    pub(super) checked: &'a CheckResult,
    pub(super) outcome: &'a CheckOutcome,
    pub(super) base: &'a Base,
    pub(super) runner: Runner<'a>,
}

impl<'a> Subject<'a> {
    /// `None` if the base has the same result.
    pub(super) fn case(self) -> Result<Option<Case<'a>>, String> {
        let Self { job, outcome, base, runner, .. } = self;
        let new = &Answers::of(&job.check, outcome);
        if base.edits.are_ruled_out {
            return if new.is_open() { Err("the new version is undecided".to_owned()) } else { Ok(None) };
        }
        let time = BASE_TIME.max(Duration::from_micros(outcome.decisions.statistics().elapsed_us.saturating_mul(10)));
        let question = Question { job, new, runner, time, paths: Paths::None };
        let old = base.version.answers(question).map_err(|reason| format!("{BASE_CANNOT_RUN}: {reason}"))?;
        let undecided = || format!("{} is undecided", if new.is_open() { "the new version" } else { "the base" });
        match Changed::of(self.ix, outcome, &old, new) {
            Some(changed) => Case::new(self, changed, old).map(Some).ok_or_else(undecided),
            None if new.is_open() || old.is_open() => Err(undecided()),
            None => Ok(None),
        }
    }

    fn diverge(self, trace: &Trace, labels: &Labels, other: &Version, instance: &Instance) -> Divergence {
        // A counterexample may come from a further search: with a shorter tick, or one that consumes ignored messages.
        let mut instance = instance.clone();
        let found_in = &trace.instance.environment;
        if instance.environment == self.job.check.instance.environment {
            instance.environment = found_in.clone();
        }
        instance.environment.no_op = found_in.no_op;
        let follow = || {
            let mut own = Local::new(self.entry, &trace.instance)?;
            divergence::divergence(trace, labels, &mut own, &mut *other.walker(&instance, self.runner)?)
        };
        guarded(follow).unwrap_or_else(Divergence::Unknown)
    }
}
