//! Looks beside the checks for an instance that an edit breaks.
//!
//! A spec has a few small instances, and many mistakes show only with one more node or one more fault. So each
//! [neighbour](crate::run::neighbours) of a check in which something holds is searched in the new version, in rounds of
//! growing effort. The base runs only where that finds a violation.

use std::collections::BTreeMap;
use std::time::Duration;

use toml_edit::{InlineTable, Value};

use super::case::{Base, Case, Shown, Subject, guarded, timer};
use super::changed::{Changed, Flip};
use super::locate::Place;
use super::version::{Answer, Answers, Question};
use crate::cluster::{Entry, HANDLERS_BEHAVE};
use crate::engine::{Ended, Limits, Method, Paths, StopWhen, Verdict};
use crate::model::Reductions;
use crate::project::{ModelOptions, SelectedProperties, Workspace, models};
use crate::run::board::Job;
use crate::run::checked::{CheckConclusion, CheckOutcome, CheckResult};
use crate::run::neighbours::{Neighbour, is_same, neighbours};
use crate::run::runner::Runner;
use crate::sort::Arrange;
use crate::spec::{CheckRequest, Expected, Size};

/// The searches of each round, with their limits on states or steps. The full search decides small instances and finds
/// short counterexamples. Walks find long ones.
const ROUNDS: [&[(Method, Option<u64>)]; 3] = [
    &[(Method::Full, Some(1 << 14)), (Method::Walks, Some(1 << 13))],
    &[(Method::Full, Some(1 << 17)), (Method::Walks, Some(1 << 16))],
    &[(Method::Auto, None)],
];
/// One search gets at most one part in so many of the time.
const SEARCH_DIVISOR: u32 = 3;

/// An edit in which no check has found a bug, and what it does beside the checks.
#[derive(Clone, Debug)]
pub(crate) struct Survey {
    /// The checks that were compared with the base. At least one.
    pub(crate) check_ixs: Vec<usize>,
    /// Whether a verdict or a count of one of them has changed.
    pub(crate) is_noticed: bool,
    /// That of the regression, or else the largest edit.
    pub(crate) place: Option<Place>,
    /// The neighbours in which the edit breaks nothing.
    pub(crate) cleared_count: usize,
    /// The others, except that of the regression.
    pub(crate) open_count: usize,
    pub(crate) regression: Option<Regression>,
}

/// A neighbour in which the new version violates a property. The base holds there, or is undecided and lacks that run.
#[derive(Clone, Debug)]
pub(crate) struct Regression {
    /// The check that it is a neighbour of, and the verdicts that differ.
    pub(crate) changed: Changed,
    /// How it differs from that check.
    pub(crate) difference: String,
    pub(crate) checked: CheckResult,
    pub(crate) shown: Shown,
    /// A check for the spec, with the verdicts of the base.
    pub(crate) spec: String,
}

impl Regression {
    /// Whether the base is known to hold.
    pub(crate) fn is_certain(&self) -> bool {
        self.changed.flips.iter().all(|flip| flip.before == Some(Answer::Holds))
    }
}

/// A neighbour that is being searched.
struct Candidate<'a> {
    check_ix: usize,
    neighbour: Neighbour,
    /// The new version, with all its properties.
    entry: &'a dyn Entry,
    base: &'a Base,
    /// Those that hold in its check, and that the base is not known to violate here.
    properties: Vec<String>,
    /// Whether its check has a violation. That is a known mistake, so it waits for the others by a round.
    is_flawed: bool,
    status: Status,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Status {
    /// A larger search may decide it.
    Open,
    /// One of the versions cannot be checked there, or the base is undecided.
    Stuck,
    Cleared,
    /// The protocol has no such instance.
    Invalid,
}

fn has_violation(outcome: &CheckOutcome) -> bool {
    (0..outcome.properties.len()).any(|ix| outcome.verdict(ix) == Verdict::Violated)
}

/// A check that has stopped at a violation says nothing about its other properties.
fn has_stopped(checked: &CheckResult) -> bool {
    checked.outcome().is_some_and(|it| has_violation(it) && it.decisions.first().ended == Ended::Stopped)
}

/// `results` are those of `jobs`.
#[derive(Clone, Copy)]
pub(super) struct Surveyor<'a> {
    pub(super) bases: &'a BTreeMap<String, Result<Base, String>>,
    pub(super) jobs: &'a [Job<'a>],
    pub(super) results: &'a [CheckResult],
    pub(super) runner: Runner<'a>,
    pub(super) workspace: Workspace<'a>,
    /// For the neighbours of one survey. The base gets as much again where the new version is violated.
    pub(super) time: Duration,
}

impl<'a> Surveyor<'a> {
    pub(super) fn survey(self, check_ixs: Vec<usize>, is_noticed: bool) -> Survey {
        let has_time_left = timer(self.runner, self.time);
        let mut candidates = self.candidates(&check_ixs);
        let mut turns: Vec<(usize, usize)> =
            (0..ROUNDS.len()).flat_map(|round| (0..candidates.len()).map(move |ix| (round, ix))).collect();
        turns.arrange_by_key(|(round, ix)| {
            let Candidate { neighbour, is_flawed, .. } = &candidates[*ix];
            2 * (round + usize::from(*is_flawed)) + neighbour.promise as usize
        });
        let mut found: Option<(Regression, Option<Place>)> = None;
        for (round, ix) in turns.into_iter().take_while(|_| has_time_left()) {
            let Some(new) = self.take_turn(&mut candidates[ix], ROUNDS[round], &has_time_left) else { continue };
            if new.0.is_certain() {
                found = Some(new);
                break;
            }
            found.get_or_insert(new);
        }
        let count = |status: Status| candidates.iter().filter(|candidate| candidate.status == status).count();
        let first = || self.base(check_ixs[0])?.edits.largest();
        Survey {
            is_noticed,
            place: found.as_ref().map_or_else(first, |(_, place)| place.clone()),
            cleared_count: count(Status::Cleared),
            open_count: count(Status::Open) + count(Status::Stuck) - usize::from(found.is_some()),
            regression: found.map(|(regression, _)| regression),
            check_ixs,
        }
    }

    fn base(self, check_ix: usize) -> Option<&'a Base> {
        self.bases[&self.jobs[check_ix].check.instance.protocol].as_ref().ok()
    }

    /// The distinct neighbours of the checks in which something holds, those of small checks first.
    fn candidates(self, check_ixs: &[usize]) -> Vec<Candidate<'a>> {
        let mut checks: Vec<_> = check_ixs.iter().filter_map(|ix| Some((*ix, self.results[*ix].outcome()?))).collect();
        let is_plain = |ix: usize| self.jobs[ix].check.instance.deviations.is_empty();
        checks.arrange_by_key(|(ix, outcome)| {
            (has_violation(outcome), !is_plain(*ix), outcome.decisions.statistics().distinct)
        });
        let mut candidates: Vec<Candidate<'a>> = Vec::new();
        for (check_ix, outcome) in checks {
            let own = &self.jobs[check_ix].check.instance;
            let holding = (0..outcome.properties.len()).filter(|ix| outcome.verdict(*ix) == Verdict::Holds);
            let properties: Vec<String> = holding.map(|ix| outcome.properties[ix].name.clone()).collect();
            let is_flawed = has_violation(outcome);
            if properties.is_empty() || is_flawed && properties == [HANDLERS_BEHAVE] {
                continue;
            }
            let Some((entry, base)) = self.workspace.entry(&own.protocol).zip(self.base(check_ix)) else { continue };
            let parameters = entry.parameters();
            for neighbour in neighbours(own, entry) {
                let covers = |it: &&CheckResult| {
                    !has_stopped(it) && properties.iter().all(|name| !it.check.skipped.contains(name))
                };
                let checked = self.results.iter().filter(covers).map(|it| &it.check.instance);
                let mut known = checked.chain(candidates.iter().map(|candidate| &candidate.neighbour.instance));
                if !known.any(|other| is_same(other, &neighbour.instance, &parameters)) {
                    let properties = properties.clone();
                    candidates.push(Candidate {
                        check_ix,
                        neighbour,
                        entry,
                        base,
                        properties,
                        is_flawed,
                        status: Status::Open,
                    });
                }
            }
        }
        candidates
    }

    fn take_turn(
        self,
        candidate: &mut Candidate<'a>,
        searches: &[(Method, Option<u64>)],
        has_time_left: &dyn Fn() -> bool,
    ) -> Option<(Regression, Option<Place>)> {
        for &(method, states) in searches {
            // A violation that the base shares removes its property, and the search is repeated for the others.
            while candidate.status == Status::Open && has_time_left() {
                let checked = self.search(candidate, method, states);
                let answers = match &checked.conclusion {
                    CheckConclusion::Searched(outcome) => Answers::of(&checked.check, outcome),
                    CheckConclusion::Rejected(_) if method != Method::Walks => {
                        candidate.status = Status::Invalid;
                        break;
                    }
                    _ => {
                        candidate.status = Status::Stuck;
                        break;
                    }
                };
                if answers.verdicts.iter().all(|(_, answer)| *answer == Answer::Holds) {
                    candidate.status = Status::Cleared;
                } else if answers.verdicts.iter().all(|(_, answer)| *answer != Answer::Violated) {
                    break;
                } else if let Some(found) = self.ask_base(candidate, checked, &answers) {
                    return Some(found);
                }
            }
        }
        None
    }

    /// The neighbour as a check without a spec, without limits except that on memory.
    fn check(self, candidate: &Candidate<'_>) -> CheckRequest {
        let own = &self.jobs[candidate.check_ix].check;
        let Neighbour { instance, difference, .. } = &candidate.neighbour;
        let name = match own.telling_name() {
            "" => difference.clone(),
            name => format!("{name}, with {difference}"),
        };
        CheckRequest {
            limits: Limits { memory_bytes: own.limits.memory_bytes, ..Limits::default() },
            fairness: own.fairness,
            size: own.size,
            // A reduction may be invalid under another fault.
            reductions: if instance.environment == own.instance.environment {
                own.reductions
            } else {
                Reductions::NONE
            },
            ..CheckRequest::of_instance(name, instance.clone())
        }
    }

    fn search(self, candidate: &Candidate<'_>, method: Method, states: Option<u64>) -> CheckResult {
        let mut check = self.check(candidate);
        check.method = Some(method);
        check.limits = Limits { states, time: Some(self.time / SEARCH_DIVISOR), ..check.limits };
        // An unexpected violation would be analysed, although most are those of the base too.
        let names = candidate.entry.properties().into_iter().map(|card| card.name).chain([HANDLERS_BEHAVE.to_owned()]);
        check.expect = names.map(|name| (name, Expected::Anything)).collect();
        let selected = SelectedProperties::new(candidate.entry, candidate.properties.clone());
        self.runner.stop_when(StopWhen::Violated).check_one(&Job::of(check, &selected), &self.runner.interrupt())
    }

    /// Compares the violations of a candidate with the base. It removes a property, or ends the candidate.
    fn ask_base(
        self,
        candidate: &mut Candidate<'a>,
        checked: CheckResult,
        new: &Answers,
    ) -> Option<(Regression, Option<Place>)> {
        candidate.status = Status::Stuck;
        let outcome = checked.outcome()?;
        // The check for the spec needs the base's verdicts of all properties, unless the spec selects some anyway.
        let mut check = self.check(candidate);
        if !self.jobs[candidate.check_ix].check.skipped.is_empty() {
            check.selected = outcome.violated().map(|ix| outcome.properties[ix].name.clone()).collect();
        }
        let job = &Job::of(check, candidate.entry);
        let new = &Answers { has_stopped: true, ..new.clone() };
        let question = Question { job, new, runner: self.runner, time: self.time, paths: Paths::None };
        let old = guarded(|| candidate.base.version.answers(question)).ok()?;
        let violated = new.verdicts.iter().enumerate().filter(|(_, (_, answer))| *answer == Answer::Violated);
        let flip = |(ix, (property, after)): (usize, &(String, Answer))| Flip {
            property: property.clone(),
            before: old.verdict(property),
            after: Some(*after),
            steps: outcome.steps(ix),
        };
        let all: Vec<Flip> = violated.map(flip).collect();
        let from = |before: Answer| Vec::from_iter(all.iter().filter(|flip| flip.before == Some(before)).cloned());
        let flips = [Answer::Holds, Answer::Undecided].into_iter().map(from).find(|flips| !flips.is_empty());
        // The base says nothing about a property that it lacks, such as a renamed one.
        if flips.is_none() && !old.raises && all.iter().any(|flip| flip.before.is_none()) {
            return None;
        }
        let Some(flips) = flips.filter(|_| !old.raises) else {
            let count = candidate.properties.len();
            candidate.properties.retain(|name| all.iter().all(|flip| flip.property != *name));
            // Where the base raises, nothing holds in it.
            if old.raises {
                candidate.status = Status::Cleared;
            } else if candidate.properties.len() < count {
                candidate.status = Status::Open;
            }
            return None;
        };
        let changed = Changed { check_ix: candidate.check_ix, flips, counts: None, is_explained: false };
        let spec = self.spec(candidate, &job.check, &old)?;
        let Candidate { check_ix: ix, entry, base, .. } = *candidate;
        let subject = Subject { ix, job, entry, checked: &checked, outcome, base, runner: self.runner };
        let case = Case::new(subject, changed, old)?;
        let (shown, place) = case.blame(&[])?;
        let changed = case.changed;
        Some((Regression { changed, difference: candidate.neighbour.difference.clone(), checked, shown, spec }, place))
    }

    /// The text of a check that the base passes.
    fn spec(self, candidate: &Candidate<'_>, check: &CheckRequest, base: &Answers) -> Option<String> {
        let file = self.jobs[candidate.check_ix].check.place.as_ref().map(|(file, _)| file.as_ref());
        let mut text = format!("[[check]]\nname = {}\n", Value::from(&check.name));
        let protocol = models::protocol_key(self.workspace, file, candidate.entry);
        text.extend(protocol.map(|protocol| format!("protocol = {}\n", Value::from(protocol))));
        text.extend((check.size != Size::Small).then(|| format!("size = {}\n", Value::from(check.size.word()))));
        text += &ModelOptions::of(check, candidate.entry).keys().ok()?;
        text.extend(
            (!check.selected.is_empty()).then(|| format!("properties = {}\n", Value::from_iter(&check.selected))),
        );
        // A check that expects a violation ignores the properties that it does not name.
        let has_violation = base.verdicts.iter().any(|(_, answer)| *answer == Answer::Violated);
        let is_written = |name: &str, answer: Answer| match answer {
            Answer::Violated | Answer::Unreachable => true,
            Answer::Holds | Answer::Undecided => has_violation && candidate.properties.iter().any(|it| it == name),
            Answer::Reachable => false,
        };
        let known =
            candidate.entry.properties().into_iter().filter_map(|card| Some((base.verdict(&card.name)?, card.name)));
        let word = |answer: Answer| if answer == Answer::Undecided { Answer::Holds } else { answer }.word();
        let written = known.filter(|(answer, name)| is_written(name, *answer));
        let expect: InlineTable = written.map(|(answer, name)| (name, Value::from(word(answer)))).collect();
        text.extend((!expect.is_empty()).then(|| format!("expect = {expect}\n")));
        Some(text)
    }
}
