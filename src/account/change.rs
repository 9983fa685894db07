//! What every format says about a change.

use super::cause::{Cause, effect, faults, only_ignored_messages_wait, quote};
use super::finding::Finding;
use super::run::RunResult;
use crate::caveats::{Kind, Level};
use crate::exit::Exit;
use crate::program;
use crate::run::against::{Answer, Basis, Change, Divergence, Flip, Place, Regression, Runs, Shown, Side, Survey};
use crate::run::{CheckResult, Failure, Rank};
use crate::system::Action;
use crate::text::numbers::{count, counted};
use crate::text::visible::visible;
use crate::text::wrap::WIDTH;
use crate::trace::{Labels, Phrase, Trace, brief_labelled};

/// What has happened between the base and the new version.
#[derive(Clone, Copy)]
pub(crate) enum Topic<'a> {
    /// Checks have other results.
    Change(&'a Change),
    /// An edit has made no check fail, so their neighbours were searched.
    Survey(&'a Survey),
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
    pub(crate) place: Option<&'a Place>,
    /// The checks that it belongs to. At least one, and the first shows it best.
    pub(crate) check_ixs: Vec<usize>,
    /// Which verdicts or counts have changed, a line each.
    pub(crate) verdicts: Vec<String>,
    /// A new counterexample.
    pub(crate) finding: Option<Finding<'a>>,
    pub(super) rank: Rank,
    /// What the base does instead, how the runs differ, or what was searched.
    pub(crate) sentence: String,
    /// The run that only one version allows, a line for each step.
    pub(crate) steps: Vec<String>,
    /// What to do, in lines.
    pub(crate) advice: Vec<String>,
}

impl<'a> ChangeAccount<'a> {
    pub(super) fn of(change: &'a Change, run: &RunResult<'a>) -> Self {
        let check_ixs: Vec<usize> = change.checks.iter().map(|changed| changed.check_ix).collect();
        let checks = || check_ixs.iter().map(|ix| &run.checks[*ix]);
        let checked = &run.checks[check_ixs[0]];
        let (finding, sentence) = shown(&change.shown, checked, run);
        let mut steps = Vec::new();
        let mut advice = Vec::new();
        if let Shown::Runs(runs) = &change.shown {
            if let Runs::Only(_, run) = runs {
                steps.extend(run.iter().enumerate().map(|(ix, it)| format!("{:>5}  {}", ix + 1, visible(it))));
            }
            let failures = || checks().filter_map(CheckResult::outcome).flat_map(|outcome| &outcome.failures);
            let is_count = |failure: &Failure| matches!(failure, Failure::CountMoved { .. });
            advice.extend(failures().any(is_count).then(|| {
                let also = if failures().all(is_count) { "" } else { "change the expected verdicts, and " };
                format!("If the change is intended, {also}run `{} check --update-lock`.", program::name())
            }));
        }
        let flips = || change.checks.iter().flat_map(|changed| &changed.flips);
        let removed = flips().find(|flip| flip.after.is_none());
        let what = match (&finding, removed) {
            (Some(Finding { trace, .. }), _) => format!("{} is now violated", trace.property),
            (None, Some(flip)) => format!("{} is no longer checked", visible(&flip.property)),
            (None, None) if flips().next().is_some() => "a verdict has changed".to_owned(),
            (None, None) => "only counts have changed".to_owned(),
        };
        let exit = checks().map(CheckResult::exit_of_verdicts).fold(Exit::Expected, Exit::and);
        Self {
            topic: Topic::Change(change),
            word: "CHANGED",
            title: format!("{}: {what}", visible(&checked.check.instance.protocol)),
            kind: (exit == Exit::Expected && removed.is_some()).then_some(Kind::PropertyRemoved),
            level: match exit {
                Exit::Expected if removed.is_none() => Level::Note,
                Exit::Expected => checked.check.levels.of(Kind::PropertyRemoved),
                Exit::Undecided | Exit::Interrupted => Level::Warning,
                _ => Level::Error,
            },
            place: change.place.as_ref(),
            verdicts: verdicts(change, run),
            rank: finding.as_ref().map_or(Rank::LAST, |it| Rank::of(checked, it.trace)),
            check_ixs,
            finding,
            sentence,
            steps,
            advice,
        }
    }

    /// The neighbour of a check that the edit breaks.
    pub(crate) fn regression(&self) -> Option<&'a Regression> {
        if let Topic::Survey(survey) = self.topic { survey.regression.as_ref() } else { None }
    }

    /// The cause of its counterexample.
    pub(crate) fn cause(&self) -> Option<Cause> {
        let shown = match self.topic {
            Topic::Change(change) => &change.shown,
            Topic::Survey(survey) => &survey.regression.as_ref()?.shown,
        };
        let Shown::Violation { divergence, .. } = shown else { return None };
        let step = match divergence {
            Divergence::Effects { step, .. } | Divergence::NotPossible { step } => Some(*step),
            _ => None,
        };
        Some(Cause::of_change(&self.sentence, step))
    }

    /// Why the place may be wrong.
    pub(crate) fn doubt(&self) -> Option<String> {
        match self.place?.basis {
            Basis::Guess(count) => Some(format!("This is a guess among {count} changed places.")),
            Basis::Largest(count) => Some(format!("This is the largest of {count} changed places.")),
            Basis::Only | Basis::Fails | Basis::Undone => None,
        }
    }

    /// The title, the changed lines and the cause, for a format that shows the counterexample elsewhere.
    pub(crate) fn summary(&self) -> Vec<String> {
        let mut lines = vec![self.title.clone()];
        if let Some(place) = self.place {
            lines.push(format!("{}:{}", visible(&place.file), place.line));
            lines.extend(diff(place));
        }
        lines.extend(self.explanation());
        lines
    }

    fn explanation(&self) -> Vec<String> {
        let mut lines = self.verdicts.clone();
        lines.push(if self.finding.is_some() { format!("Cause: {}", self.sentence) } else { self.sentence.clone() });
        lines.extend(self.steps.iter().cloned().chain(self.doubt()).chain(self.advice.clone()));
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
}

/// The new counterexample of a check, if it has one, and the sentence about the difference.
pub(super) fn shown<'a>(shown: &Shown, checked: &'a CheckResult, run: &RunResult<'a>) -> (Option<Finding<'a>>, String) {
    let (property_ix, divergence, undone) = match shown {
        Shown::Violation { property_ix, divergence, undone } => (property_ix, divergence, undone),
        Shown::Runs(runs) => return (None, runs_differ(runs, checked)),
    };
    let found = checked.outcome().and_then(|outcome| outcome.traces[*property_ix].as_ref());
    let finding = found.map(|trace| Finding::of(trace, run.catalogue));
    let clauses = finding.iter().flat_map(|Finding { trace, labels, .. }| {
        let undone = undone.as_ref().map(|it| diverges(it, "the model without these lines", trace, labels));
        let names = trace.instance.deviations.join(" + ");
        let with = (!names.is_empty()).then(|| format!("both versions have the deviation {}", visible(&names)));
        [Some(diverges(divergence, "the base", trace, labels)), undone, with, faults(trace, labels, run.catalogue)]
    });
    let sentence = clauses.flatten().collect::<Vec<_>>().join("; ") + ".";
    (finding, sentence)
}

/// Such as `agreement: holds -> violated in 12 steps`.
pub(super) fn flipped(Flip { property, before, after, steps }: &Flip) -> String {
    let [before, after] = [before, after].map(|answer| answer.map_or("absent", Answer::word));
    let steps = steps.map(|steps| format!(" in {}", counted(steps.into(), "step"))).unwrap_or_default();
    format!("{}: {before} -> {after}{steps}", visible(property))
}

/// The changed lines, with `-` and `+`.
pub(crate) fn diff(Place { hunk, .. }: &Place) -> Vec<String> {
    let all = || hunk.removed.iter().chain(&hunk.added).filter(|line| !line.trim().is_empty());
    let indent = all().map(|line| line.len() - line.trim_start_matches([' ', '\t']).len()).min().unwrap_or(0);
    let signed = |sign: char, line: &str| format!("{sign} {}", visible(line.get(indent..).unwrap_or_default()));
    let removed = hunk.removed.iter().map(|line| signed('-', line));
    removed.chain(hunk.added.iter().map(|line| signed('+', line))).collect()
}

/// What a changed verdict means for the new version, the worst first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Harm {
    Violation,
    LostProperty,
    LostWitness,
    None,
}

impl Harm {
    fn of(flip: &Flip) -> Self {
        match flip.after {
            Some(Answer::Violated) => Self::Violation,
            None => Self::LostProperty,
            Some(Answer::Unreachable) => Self::LostWitness,
            Some(Answer::Holds | Answer::Reachable | Answer::Undecided) => Self::None,
        }
    }
}

/// Every changed verdict, the worst first. Equally bad ones have the order in which the protocol declares them.
fn verdicts(change: &Change, run: &RunResult<'_>) -> Vec<String> {
    let within = |check_ix: usize, more: usize| {
        let check = &run.checks[check_ix].check;
        let more = if more == 0 { String::new() } else { format!(" and {}", counted(more as u64, "more check")) };
        check.place.as_ref().map(|_| format!(", in `{}`{more}", visible(&check.name))).unwrap_or_default()
    };
    // Each flip with its first check, and the number of the others.
    let mut flips: Vec<(&Flip, usize, usize)> = Vec::new();
    for (changed, flip) in
        change.checks.iter().flat_map(|changed| changed.flips.iter().map(move |flip| (changed, flip)))
    {
        let is_same =
            |other: &Flip| (&other.property, other.before, other.after) == (&flip.property, flip.before, flip.after);
        match flips.iter_mut().find(|(other, ..)| is_same(other)) {
            Some((.., more)) => *more += 1,
            None => flips.push((flip, changed.check_ix, 0)),
        }
    }
    flips.sort_by_key(|(flip, check_ix, _)| {
        (Harm::of(flip), run.checks[*check_ix].check.expect.get_index_of(&flip.property))
    });
    let line = |(flip, check_ix, more): &(&Flip, usize, usize)| flipped(flip) + &within(*check_ix, *more);
    let mut lines: Vec<String> = flips.iter().map(line).collect();
    let mut counts =
        change.checks.iter().filter(|it| it.flips.is_empty()).filter_map(|it| Some((it.check_ix, it.counts?)));
    if let Some((check_ix, [before, after])) = counts.next() {
        let (name, [before, after]) = match before.states == after.states {
            true => ("depth", [before, after].map(|lock| u64::from(lock.depth))),
            false => ("states", [before.states, after.states]),
        };
        lines.push(format!("{name}: {} -> {}{}", count(before), count(after), within(check_ix, counts.count())));
    }
    lines
}

/// `other` names the version that the trace is compared with.
fn diverges(divergence: &Divergence, other: &str, trace: &Trace, labels: &Labels) -> String {
    let action = |step: usize| &trace.steps[step - 1].action;
    let effects = |node: &str, here: Option<&Phrase>, there: Option<&Phrase>| match (here, there) {
        (Some(here), Some(there)) => {
            format!("{node} {} and in {other} it {}", effect(here, Some(there)), effect(there, Some(here)))
        }
        (Some(here), None) => format!("{node} {} and in {other} it does not", effect(here, None)),
        (None, Some(there)) => format!("in {other} {node} also {}", effect(there, None)),
        (None, None) => format!("{node} behaves differently in {other}"),
    };
    match divergence {
        Divergence::Nodes => format!("{other} has other nodes"),
        Divergence::Start { node, here, there } => {
            format!("{other} differs at the start: {}", effects(node, here.as_ref(), there.as_ref()))
        }
        Divergence::Effects { step, here, there } => {
            let node = action(*step).place().unwrap_or("the network");
            format!("{other} first differs at step {step}: {}", effects(node, here.as_ref(), there.as_ref()))
        }
        Divergence::NotPossible { step } => {
            let labelled = labels.action(action(*step));
            let is_ignored =
                matches!(labelled, Action::Deliver { .. }) && only_ignored_messages_wait(&trace.instance.environment);
            let how = if is_ignored {
                format!("ignores {}", quote(&labelled.subject()))
            } else {
                format!("does not allow {}", quote(&labels.text(action(*step))))
            };
            format!("{other} first differs at step {step}: it {how}")
        }
        Divergence::Continues(action) => {
            format!("{other} takes the same steps, and can then continue with {}", quote(action))
        }
        Divergence::Never => format!("every step has the same effect in {other}"),
        Divergence::Unknown(reason) => format!("{other} could not follow this run: {}", visible(reason)),
    }
}

fn runs_differ(runs: &Runs, checked: &CheckResult) -> String {
    let none = "No run was found that only one version allows";
    match runs {
        Runs::Only(side, run) => {
            let side = if *side == Side::New { "the new version" } else { "the base" };
            let within = checked.check.place.as_ref().map(|_| format!(", in `{}`", visible(&checked.check.name)));
            format!(
                "A shortest run that only {side} allows has {}{}:",
                counted(run.len() as u64, "step"),
                within.unwrap_or_default()
            )
        }
        Runs::Same => format!("{none}: both have the same messages, timers and choices in every run."),
        Runs::SameUpTo(steps) => format!("{none}, in a search of up to {}.", counted(*steps as u64, "step")),
        Runs::Unknown(reason) => format!("The runs of the versions could not be compared: {}.", visible(reason)),
    }
}
