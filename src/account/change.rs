//! What does every format say about a change against a base?
//!
//! Suppose that an edit removes a save, and three checks now violate `no-lost-update`. They are one change, and its
//! account has these parts:
//!
//! ```text
//! word, title   CHANGED  demo.py: no-lost-update is now violated
//! verdicts      no-lost-update: holds -> violated in 5 steps, in `a crash` and 2 more checks
//! place         demo.py:22, with the removed line
//! sentence      the base first differs at step 3: in the base server also saves `{number: 1}`.
//! ```
//!
//! The *base* is the earlier version, and a *flip* is a verdict that differs from its verdict. A change has a place
//! only if there is evidence for it. Otherwise its annotation is at the violated property, and it lists the changed
//! places. [`survey`](super::survey) gives the same parts to what was found beside the checks.

use indexmap::IndexMap;
use quorate_core::exit::Exit;
use quorate_core::system::Action;
use quorate_core::trace::{Labels, Phrase, Trace, brief_labelled};

use super::cause::{Cause, effect, faults, only_ignored_messages_wait, quote};
use super::finding::Finding;
use super::run::RunResult;
use crate::caveats::{Kind, Level};
use crate::program;
use crate::run::against::{
    Answer, Change, Divergence, Flip, KnownFailures, Place, Places, Regression, Runs, Shown, Side, SourceLine, Survey,
};
use crate::run::{CheckResult, Failure, Rank};
use crate::text::numbers::{count, counted};
use crate::text::visible::visible;
use crate::text::wrap::WIDTH;

/// What an account is about.
#[derive(Clone, Copy)]
pub(crate) enum Topic<'a> {
    /// Checks have other results.
    Change(&'a Change),
    /// No check has found a bug in an edit, so their neighbours were searched.
    Survey(&'a Survey),
    /// An edited fork has run where its original is known to fail.
    KnownFailures(&'a KnownFailures),
}

/// A change in words.
pub(crate) struct ChangeAccount<'a> {
    pub(crate) topic: Topic<'a>,
    /// The word before the title.
    pub(crate) word: &'static str,
    /// What has happened, in a few words.
    pub(crate) title: String,
    pub(crate) level: Level,
    /// The warning that it is, unless its checks fail by their verdicts.
    pub(crate) kind: Option<Kind>,
    /// `None` if it names no lines.
    pub(crate) places: Option<&'a Places>,
    /// The checks that it belongs to. At least one, and the first shows it best.
    pub(crate) check_ixs: Vec<usize>,
    /// Which verdicts or counts have changed, a line each.
    pub(crate) verdicts: Vec<String>,
    /// A new counterexample.
    pub(crate) finding: Option<Finding<'a>>,
    /// The rank of `finding`, or the last rank without one.
    pub(super) rank: Rank,
    /// What the base does instead, how the runs differ, or what was searched.
    pub(crate) sentence: String,
    /// The lines below the sentence: the steps of a run that only one version allows, or violations that do not count.
    pub(crate) details: Vec<String>,
    /// What to do, in lines.
    pub(crate) advice: Vec<String>,
}

impl<'a> ChangeAccount<'a> {
    pub(super) fn of(change: &'a Change, run: &RunResult<'a>) -> Self {
        let check_ixs = Vec::from_iter(change.checks.iter().map(|changed| changed.check_ix));
        let checks = Vec::from_iter(check_ixs.iter().map(|ix| &run.checks[*ix]));
        let first = checks[0];
        let (finding, sentence) = finding_and_sentence(&change.shown, first, run);

        // A removed property fails no check, so it needs a warning of its own.
        let exit = checks.iter().map(|checked| checked.exit_of_verdicts()).fold(Exit::Expected, Exit::and);
        let has_removal = flips(change).any(|flip| flip.after.is_none());
        let kind = (exit == Exit::Expected && has_removal).then_some(Kind::PropertyRemoved);
        let level = match exit {
            Exit::Expected => kind.map_or(Level::Note, |kind| first.check.levels.of(kind)),
            Exit::Undecided | Exit::Interrupted => Level::Warning,
            _ => Level::Error,
        };

        Self {
            topic: Topic::Change(change),
            word: "CHANGED",
            title: format!("{}: {}", visible(&first.check.instance.protocol), worst_effect(change, finding.as_ref())),
            level,
            kind,
            places: Some(&change.places),
            verdicts: flip_lines(change, run).into_iter().chain(count_line(change, run)).collect(),
            rank: finding.as_ref().map_or(Rank::LAST, |finding| Rank::of(first, finding.trace)),
            details: numbered_steps(&change.shown),
            advice: Vec::from_iter(lock_advice(&change.shown, &checks)),
            check_ixs,
            finding,
            sentence,
        }
    }

    /// The neighbour of a check that the edit breaks.
    pub(crate) fn regression(&self) -> Option<&'a Regression> {
        if let Topic::Survey(survey) = self.topic { survey.regression.as_ref() } else { None }
    }

    /// The cause of its counterexample. `None` if it has none.
    pub(crate) fn cause(&self) -> Option<Cause> {
        let shown = match self.topic {
            Topic::Change(change) => &change.shown,
            Topic::Survey(_) | Topic::KnownFailures(_) => &self.regression()?.shown,
        };
        let Shown::Violation { divergence, .. } = shown else { return None };
        Some(Cause::of_change(&self.sentence, divergence.step()))
    }

    /// The changed lines that are known to cause it.
    pub(crate) fn blamed(&self) -> Option<&'a Place> {
        self.places?.blamed.as_ref()
    }

    /// The file and the line for an annotation: the blamed line, or else the declaration of the violated property.
    pub(crate) fn annotated(&self) -> Option<(&'a str, usize)> {
        let Places { blamed, property, .. } = self.places?;
        let of_property = property.as_ref().map(|declaration| (declaration.file.as_str(), declaration.line));
        blamed.as_ref().map(|place| (place.file.as_str(), place.line)).or(of_property)
    }

    /// The sentences that stand in the place of a blamed line. `None` if a line is blamed, or none has changed.
    pub(crate) fn unblamed(&self) -> Option<String> {
        let Places { property, changed, .. } = self.places.filter(|places| !places.changed.is_empty())?;
        let listed = format!("Changed: {}.", by_file(changed));
        if self.finding.is_none() {
            return Some(listed);
        }

        let declared = property.as_ref().map(|it| format!(" The property is at {}:{}.", visible(&it.file), it.line));
        Some(format!("No single line is known to cause this.{} {listed}", declared.unwrap_or_default()))
    }

    /// The title, the changed lines and the cause, for a format that shows the counterexample elsewhere.
    pub(crate) fn summary(&self) -> Vec<String> {
        let mut lines = vec![self.title.clone()];
        if let Some(place) = self.blamed() {
            lines.push(format!("{}:{}", visible(&place.file), place.line));
            lines.extend(diff(place));
        }
        lines.extend(self.explanation());
        lines
    }

    /// The cause and the counterexample, for a format that shows them beside the changed lines.
    pub(crate) fn lines(&self) -> Vec<String> {
        let mut lines = self.explanation();
        if let Some(finding @ Finding { trace, labels, .. }) = &self.finding {
            lines.extend(finding.open_command(str::to_owned).map(|command| format!("Open: {command}")));
            lines.push(String::new());
            lines.extend(brief_labelled(trace, labels, WIDTH).lines().map(str::to_owned));
        }
        lines
    }

    /// All its text except the title, the blamed lines and the counterexample.
    fn explanation(&self) -> Vec<String> {
        let mut lines = self.verdicts.clone();
        lines.push(if self.finding.is_some() { format!("Cause: {}", self.sentence) } else { self.sentence.clone() });
        lines.extend_from_slice(&self.details);
        lines.extend(self.unblamed());
        lines.extend_from_slice(&self.advice);
        lines
    }
}

/// The changed lines, with `-` and `+`, and without the indentation that they share.
pub(crate) fn diff(Place { hunk, .. }: &Place) -> Vec<String> {
    let filled = hunk.removed.iter().chain(&hunk.added).filter(|line| !line.trim().is_empty());
    let indent = filled.map(|line| line.len() - line.trim_start_matches([' ', '\t']).len()).min().unwrap_or(0);

    let mut lines = Vec::new();
    for (sign, texts) in [('-', &hunk.removed), ('+', &hunk.added)] {
        lines.extend(texts.iter().map(|text| format!("{sign} {}", visible(text.get(indent..).unwrap_or_default()))));
    }
    lines
}

/// Lines with each file named once, such as `raft.rs:61, 68; log.rs:12`.
fn by_file(lines: &[SourceLine]) -> String {
    let mut files = Vec::new();
    for of_file in lines.chunk_by(|one, next| one.file == next.file) {
        let numbers = Vec::from_iter(of_file.iter().map(|it| it.line.to_string()));
        files.push(format!("{}:{}", visible(&of_file[0].file), numbers.join(", ")));
    }
    files.join("; ")
}

/// What a flip means for the new version, the worst first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Harm {
    Violation,
    LostProperty,
    LostWitness,
    LostProof,
    None,
}

impl Harm {
    fn of(flip: &Flip) -> Self {
        match flip.after {
            Some(Answer::Violated) => Self::Violation,
            None => Self::LostProperty,
            Some(Answer::Unreachable) => Self::LostWitness,
            Some(Answer::Undecided) => Self::LostProof,
            Some(Answer::Holds | Answer::Reachable) => Self::None,
        }
    }
}

/// The flips of all checks of a change.
fn flips(change: &Change) -> impl Iterator<Item = &Flip> {
    change.checks.iter().flat_map(|changed| &changed.flips)
}

/// The worst that a change does, for its title. `finding` is its counterexample.
fn worst_effect(change: &Change, finding: Option<&Finding<'_>>) -> String {
    if let Some(Finding { trace, .. }) = finding {
        return format!("{} is now violated", trace.property);
    }

    let Some(flip) = flips(change).min_by_key(|flip| Harm::of(flip)) else {
        return "only counts have changed".to_owned();
    };
    let property = visible(&flip.property);
    match Harm::of(flip) {
        Harm::Violation => format!("{property} is now violated"),
        Harm::LostProperty => format!("{property} is no longer checked"),
        Harm::LostWitness if flip.before.is_some() => format!("{property} is no longer reached"),
        Harm::LostWitness => format!("{property} is never reached"),
        Harm::LostProof => format!("{property} held, and is now undecided"),
        Harm::None => "a verdict has changed".to_owned(),
    }
}

/// A flip in words, such as `agreement: holds -> violated in 12 steps`.
pub(super) fn flip_text(Flip { property, before, after, steps }: &Flip) -> String {
    let before = before.map_or("absent", Answer::word);
    let after = after.map_or("absent", Answer::word);
    let length = steps.map(|steps| format!(" in {}", counted(steps.into(), "step"))).unwrap_or_default();
    format!("{}: {before} -> {after}{length}", visible(property))
}

/// A line for each distinct flip, the worst first. Equally bad ones have the order in which the protocol declares them.
fn flip_lines(change: &Change, run: &RunResult<'_>) -> Vec<String> {
    // Flips that differ only in their length are one. Each has its first instance, and all its checks.
    let mut distinct: IndexMap<_, (&Flip, Vec<&CheckResult>)> = IndexMap::new();
    for changed in &change.checks {
        for flip in &changed.flips {
            let key = (&flip.property, flip.before, flip.after);
            let (_, checks) = distinct.entry(key).or_insert((flip, Vec::new()));
            checks.push(&run.checks[changed.check_ix]);
        }
    }

    let mut rows = Vec::from_iter(distinct.into_values());
    rows.sort_by_key(|(flip, checks)| (Harm::of(flip), checks[0].check.expect.get_index_of(&flip.property)));
    rows.iter().map(|(flip, checks)| flip_text(flip) + &in_checks(checks[0], checks.len() - 1)).collect()
}

/// One line for all checks in which only the counts differ, with the counts of the first.
fn count_line(change: &Change, run: &RunResult<'_>) -> Option<String> {
    let without_flips = change.checks.iter().filter(|changed| changed.flips.is_empty());
    let mut moved = without_flips.filter_map(|changed| Some((changed.check_ix, changed.counts?)));
    let (check_ix, [before, after]) = moved.next()?;

    let difference = if before.states == after.states {
        format!("depth: {} -> {}", count(before.depth.into()), count(after.depth.into()))
    } else {
        format!("states: {} -> {}", count(before.states), count(after.states))
    };
    Some(difference + &in_checks(&run.checks[check_ix], moved.count()))
}

/// The end of a line, such as ``, in `a crash` and 2 more checks``. Empty for a check from the command line: it is the
/// only one.
pub(super) fn in_checks(first: &CheckResult, other_count: usize) -> String {
    let name = visible(&first.check.name);
    match other_count {
        _ if first.check.place.is_none() => String::new(),
        0 => format!(", in `{name}`"),
        _ => format!(", in `{name}` and {}", counted(other_count as u64, "more check")),
    }
}

/// How to accept changed counts. `None` if no lock differs, or if there is a new violation, which must be repaired
/// first.
fn lock_advice(shown: &Shown, checks: &[&CheckResult]) -> Option<String> {
    let failures = checks.iter().filter_map(|checked| checked.outcome()).flat_map(|outcome| &outcome.failures);
    let (of_counts, others): (Vec<_>, Vec<_>) = failures.partition(|it| matches!(it, Failure::CountMoved { .. }));
    if of_counts.is_empty() || matches!(shown, Shown::Violation { .. }) {
        return None;
    }

    let first_step = if others.is_empty() { "" } else { "change the expected verdicts, and " };
    Some(format!("If the change is intended, {first_step}run `{} check --update-lock`.", program::name()))
}

/// The new counterexample of a check, if it has one, and the sentence about how the versions differ.
pub(super) fn finding_and_sentence<'a>(
    shown: &Shown,
    checked: &'a CheckResult,
    run: &RunResult<'a>,
) -> (Option<Finding<'a>>, String) {
    let (property_ix, divergence, undone) = match shown {
        Shown::Violation { property_ix, divergence, undone } => (property_ix, divergence, undone),
        Shown::Runs(runs) => return (None, runs_sentence(runs, checked)),
    };
    let trace = checked.outcome().and_then(|outcome| outcome.traces[*property_ix].as_ref());
    let finding = trace.map(|trace| Finding::of(trace, run.catalogue));

    let mut clauses = Vec::from_iter(finding.is_none().then(|| "Its run was too large to record".to_owned()));
    if let Some(Finding { trace, labels, .. }) = &finding {
        clauses.push(divergence_clause(divergence, "the base", trace, labels));
        if let Some(undone) = undone {
            clauses.push(divergence_clause(undone, "the model without these lines", trace, labels));
        }
        if !trace.instance.deviations.is_empty() {
            let names = trace.instance.deviations.join(" + ");
            clauses.push(format!("both versions have the deviation {}", visible(&names)));
        }
        clauses.extend(faults(trace, labels, run.catalogue));
    }
    (finding, clauses.join("; ") + ".")
}

/// Where another version first leaves a counterexample. `other` names that version, and steps count from 1.
fn divergence_clause(divergence: &Divergence, other: &str, trace: &Trace, labels: &Labels) -> String {
    match divergence {
        Divergence::NoInstance(reason) => format!("{other} cannot run this instance: {}", visible(reason)),
        Divergence::Nodes => format!("{other} has other nodes"),
        Divergence::Start { node, here, there } => {
            format!("{other} differs at the start: {}", contrast(node, here.as_ref(), other, there.as_ref()))
        }
        Divergence::Effects { step, here, there } => {
            let node = trace.steps[step - 1].action.place().unwrap_or("the network");
            format!("{other} first differs at step {step}: {}", contrast(node, here.as_ref(), other, there.as_ref()))
        }
        Divergence::NotPossible { step } => {
            let lack = lack_of_step(&trace.steps[step - 1].action, trace, labels);
            format!("{other} first differs at step {step}: it {lack}")
        }
        Divergence::Continues(action) => {
            format!("{other} takes the same steps, and can then continue with {}", quote(action))
        }
        Divergence::Never => format!("every step has the same effect in {other}"),
        Divergence::Unknown(reason) => format!("{other} could not follow this run: {}", visible(reason)),
    }
}

/// What a node does in one step: only `here` in the new version, and only `there` in the `other` one.
fn contrast(node: &str, here: Option<&Phrase>, other: &str, there: Option<&Phrase>) -> String {
    match (here, there) {
        (Some(here), Some(there)) => {
            format!("{node} {} and in {other} it {}", effect(here, Some(there)), effect(there, Some(here)))
        }
        (Some(here), None) => format!("{node} {} and in {other} it does not", effect(here, None)),
        (None, Some(there)) => format!("in {other} {node} also {}", effect(there, None)),
        (None, None) => format!("{node} behaves differently in {other}"),
    }
}

/// Why another version lacks a step of a trace.
///
/// All earlier steps had the same effects there, so the message of a delivery is in flight. If the network holds back
/// only messages that the receiver ignores, that must be the reason.
fn lack_of_step(action: &Action, trace: &Trace, labels: &Labels) -> String {
    let labelled = labels.action(action);
    if matches!(labelled, Action::Deliver { .. }) && only_ignored_messages_wait(&trace.instance.environment) {
        format!("ignores {}", quote(&labelled.subject()))
    } else {
        format!("does not allow {}", quote(&labels.text(action)))
    }
}

/// The result of the search for a run that only one version allows. [`numbered_steps`] continues it.
fn runs_sentence(runs: &Runs, checked: &CheckResult) -> String {
    const NONE: &str = "No run was found that only one version allows";
    match runs {
        Runs::Only(side, steps) => {
            let version = if *side == Side::New { "the new version" } else { "the base" };
            let length = counted(steps.len() as u64, "step");
            format!("A shortest run that only {version} allows has {length}{}:", in_checks(checked, 0))
        }
        Runs::Same => format!("{NONE}: both have the same messages, timers and choices in every run."),
        Runs::SameUpTo(steps) => format!("{NONE}, in a search of up to {}.", counted(*steps as u64, "step")),
        Runs::Unknown(reason) => format!("The runs of the versions could not be compared: {}.", visible(reason)),
    }
}

/// A line for each step of the run that only one version allows. Empty if there is none.
fn numbered_steps(shown: &Shown) -> Vec<String> {
    let Shown::Runs(Runs::Only(_, steps)) = shown else { return Vec::new() };
    steps.iter().enumerate().map(|(ix, step)| format!("{:>5}  {}", ix + 1, visible(step))).collect()
}
