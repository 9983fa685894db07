//! Compares one check with its base, and explains the difference.

use std::cell::LazyCell;

use quorate_core::cluster::{Entry, Instance};
use quorate_core::engine::Paths;
use quorate_core::system::Breakdown;
use quorate_core::trace::{Labels, Trace};

use super::changed::Changed;
use super::divergence::{self, Divergence};
use super::error::VersionError;
use super::locate::{Clues, Edits, Place, Places, Undone};
use super::replay::instance_for_run;
use super::runs::{self, Runs, Side};
use super::version::{Answer, Answers, Question, Version};
use super::walker::Local;
use crate::run::result::{CheckOutcome, CheckResult, Rank};
use crate::run::runner::Runner;
use crate::run::tools::source::hunks::Hunk;
use crate::run::trial::{CodeOf, Key, Meter, Purpose, Trial, WorkPool, digest_of, load_work, supervised};
use crate::spec::{CheckRequest, Expected};

/// The base gets at least this many times the work of the new version.
const BASE_FACTOR: u64 = 10;
/// One version that is tried gets the work for locating divided by this.
const UNDONE_DIVISOR: u64 = 8;

/// The earlier version of one protocol.
pub(crate) struct Base {
    pub(crate) version: Version,
    pub(crate) edits: Edits,
}

impl Base {
    /// A text that is different for another program or other edits. The shares of a comparison must agree on it.
    pub(crate) fn identity(&self) -> String {
        let of_version = match &self.version {
            // A share keeps the code of each instance instead.
            Version::Model(_) => None,
            // Each machine may have built it in a folder of its own, and the changed lines say what it is.
            Version::Program(..) if !self.edits.hunks.is_empty() => None,
            Version::Program(program, _) => program.checksum().map(|sum| sum.to_string()),
        };
        format!("{of_version:?} {:?}", self.edits.hunks)
    }

    /// The model, unless the base is a program.
    pub(crate) fn model(&self) -> Option<&dyn Entry> {
        if let Version::Model(entry) = &self.version { Some(&**entry) } else { None }
    }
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

/// How a check compares with its base.
pub(super) enum Compared<'a> {
    /// The verdicts are the same. So are the counts, if both searches have counts that can be compared.
    Same {
        has_counts: bool,
    },
    Changed(Box<Case<'a>>),
    /// The base cannot run the check, for this reason. It may lack a parameter, a value or a role.
    OnlyInNew(String),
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

/// Runs a step of a comparison, in which the code of either version may panic.
pub(super) fn guarded<T>(
    entry: &dyn Entry,
    runner: Runner<'_>,
    step: impl FnOnce() -> Result<T, VersionError>,
) -> Result<T, VersionError> {
    supervised(Purpose::Analysis, entry, runner.for_trials(), |_| step()).map_err(VersionError::Trial)?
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
    pub(super) fn new(subject: Subject<'a>, changed: Changed, old: Answers) -> Self {
        let is_new = |trace: &Trace| changed.flips.iter().any(|it| it.property == trace.property && it.steps.is_some());
        let traces = subject.outcome.traces.iter().enumerate().filter_map(|(ix, trace)| Some((ix, trace.as_ref()?)));
        let violation = traces.filter(|(_, it)| is_new(it)).min_by_key(|(_, it)| Rank::of(subject.checked, it));
        Self { changed, subject, old, violation }
    }

    pub(super) fn rank(&self) -> Rank {
        self.violation.map_or(Rank::LAST, |(_, trace)| Rank::of(self.subject.checked, trace))
    }

    /// The least shows a change best.
    pub(super) fn order(&self) -> impl Ord + use<> {
        let Subject { check, outcome, .. } = self.subject;
        let has_deviation = !check.instance.deviations.is_empty();
        (self.rank(), self.changed.flips.is_empty(), has_deviation, outcome.decisions.statistics().distinct)
    }

    /// The property of its worst new violation.
    pub(super) fn property(&self) -> Option<&'a str> {
        self.violation.map(|(_, trace)| trace.property.as_str())
    }

    /// Explains its worst new violation, and finds the lines that cause it. The `suspects` are tried first.
    pub(super) fn blame(&self, suspects: &[&Hunk]) -> Option<(Shown, Places)> {
        let subject @ Subject { check, entry, base, runner, .. } = self.subject;
        let (property_ix, trace) = self.violation?;
        let labels = Labels::of(trace, &[entry]);
        let divergence = subject.diverge(trace, &labels, &base.version, &self.old.instance);

        let clues = Clues { panic: panic_place(&labels), suspects };
        let located = match base.edits.failing_place(&clues) {
            Some(place) => Some((place, None)),
            None => guarded(entry, runner, || Ok(self.locate(&trace.property, &clues))).unwrap_or_default(),
        };
        let (place, without) = located.unzip();
        let places = place.map_or_else(|| base.edits.unblamed(Some(&trace.property)), Places::of_blamed);

        let undone = without.flatten().map(|version| subject.diverge(trace, &labels, &version, &check.instance));
        let undone = undone.filter(|it| it.step().is_some() && it.step() != divergence.step()).map(Box::new);
        Some((Shown::Violation { property_ix, divergence, undone }, places))
    }

    /// Each trial searches only for `property`, and stops at its violation.
    fn locate(&self, property: &str, clues: &Clues<'_>) -> Option<(Place, Option<Version>)> {
        let Subject { check, entry, outcome, base, runner, .. } = self.subject;
        let check = &CheckRequest {
            selected: vec![property.to_owned()],
            expect: [(property.to_owned(), Expected::Violated { at_most_steps: None })].into(),
            ..check.clone()
        };
        let new = &Answers::of(check, outcome);
        let pool = &WorkPool::of(Purpose::Locating, entry);
        let work = pool.left() / UNDONE_DIVISOR;

        // A property that raises is violated, and only its trace shows why.
        let question =
            Question { check, entry, new, traces: &[], runner, work, pool: Some(pool), paths: Paths::Violations };
        let base_raises = LazyCell::new(|| self.old.raises || base.version.answers(question).is_ok_and(|it| it.raises));
        let trial = |version: &Version| match version.answers(question) {
            Ok(answers) if answers.raises && !*base_raises => Undone::Broken,
            Ok(answers) => match answers.verdict(property) {
                Some(Answer::Violated) => Undone::NotCured,
                Some(Answer::Undecided) => Undone::Undecided,
                None if self.old.verdict(property).is_some() => Undone::NotCured,
                _ => Undone::Cured,
            },
            Err(_) => Undone::Broken,
        };

        base.edits.curing_place(clues, &trial, &|| {
            pool.spend(load_work(entry));
            pool.left() > 0 && !runner.for_trials().is_cut()
        })
    }

    /// Looks for a run that only one version allows. It takes at most half of the work of a whole change, so that a check
    /// with many states leaves some for the others.
    pub(super) fn runs(&self, pool: &WorkPool) -> Runs {
        let Subject { check, entry, runner, .. } = self.subject;
        let purpose = Purpose::DifferingRun;

        let trial = Trial::new(purpose, check, entry, runner.for_trials()).with_work(purpose.work(entry) / 2);
        let found = trial.paid_from(pool).run(|meter, _| self.differing_run(purpose.states(entry), meter));
        found.map_err(VersionError::Trial).flatten().unwrap_or_else(|error| Runs::Unknown(error.to_string()))
    }

    fn differing_run(&self, pairs_max: u64, meter: &Meter<'_>) -> Result<Runs, VersionError> {
        let Subject { check, entry, base, runner, .. } = self.subject;
        let new = || Local::new(entry, &check.instance);
        let base = || base.version.walker(&self.old.instance, runner);
        let (side, run) = match runs::only_in_one(&mut [&mut new()?, &mut *base()?], pairs_max, meter)? {
            Runs::Only(side, run) => (side, run),
            Runs::Same => return Ok(Runs::Same),
            Runs::SameUpTo(steps) => return Ok(Runs::SameUpTo(steps)),
            Runs::Unknown(reason) => return Ok(Runs::Unknown(reason)),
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
    pub(super) check: &'a CheckRequest,
    /// The new version, with all its properties.
    pub(super) entry: &'a dyn Entry,
    pub(super) checked: &'a CheckResult,
    pub(super) outcome: &'a CheckOutcome,
    pub(super) base: &'a Base,
    pub(super) runner: Runner<'a>,
}

impl<'a> Subject<'a> {
    /// Runs the check in the base.
    pub(super) fn compare(self) -> Result<Compared<'a>, VersionError> {
        let Self { check, entry, outcome, base, runner, .. } = self;
        let new = &Answers::of(check, outcome);
        if base.edits.are_ruled_out {
            let same = Compared::Same { has_counts: true };
            return if new.is_open() { Err(VersionError::Undecided { version: "the new version" }) } else { Ok(same) };
        }

        let work = Purpose::Base.work(entry).max(outcome.work.saturating_mul(BASE_FACTOR));
        let traces = &outcome.traces;
        let question = Question { check, entry, new, traces, runner, work, pool: None, paths: Paths::None };
        // The file of a share keeps the error as text.
        let ask = || base.version.answers(question).map_err(|error| error.to_string());
        let old = runner.division().remembered(&Key::Base(&digest_of(check)), ask);
        if let Some(model) = base.model() {
            // The base may have other parameters, and its file another name.
            let own = old.as_ref().map_or_else(|_| check.instance.to_instance(), |old| old.instance.clone());
            let instance = Instance { protocol: check.instance.protocol.clone(), ..own };
            runner.division().keep_code(CodeOf::Base, model, &instance);
        }

        let old = match old {
            Ok(old) => old,
            Err(reason) => return Ok(Compared::OnlyInNew(reason)),
        };
        match Changed::of(self.ix, outcome, &old, new) {
            Some(changed) => Ok(Compared::Changed(Box::new(Case::new(self, changed, old)))),
            None if new.is_open() => Err(VersionError::Undecided { version: "the new version" }),
            None if old.is_open() => Err(VersionError::Undecided { version: "the base" }),
            None => Ok(Compared::Same { has_counts: old.comparable_counts(new).is_some() }),
        }
    }

    fn diverge(self, trace: &Trace, labels: &Labels, other: &Version, instance: &Instance) -> Divergence {
        let instance = instance_for_run(instance, &self.check.instance.environment, &trace.instance.environment);
        let follow = || {
            let mut own = Local::new(self.entry, &trace.instance)?;
            divergence::divergence(trace, labels, &mut own, &mut *other.walker(&instance, self.runner)?)
        };

        // One run is short, and a search of the base may have used up the time.
        let untimed = self.runner.total_time(None);
        guarded(self.entry, untimed, follow).unwrap_or_else(|error| Divergence::Unknown(error.to_string()))
    }
}
