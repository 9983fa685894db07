//! Runs a check on another version of its protocol.
//!
//! The check is written as a spec with only the settings that were given. So the other version has its own defaults, such
//! as its network, and a change of one shows.

use std::ops::RangeInclusive;
use std::time::Duration;

use quorate_core::cluster::{Entry, HANDLERS_BEHAVE, Instance, handlers_behave};
use quorate_core::engine::{Ended, Method, Paths, Statistics, StopReason, Verdict};
use quorate_core::model::{Domain, ParamValue};
use quorate_core::system::{PropertyCard, PropertyKind};
use quorate_core::trace::{Labels, Trace};
use serde::{Deserialize, Serialize};
use toml_edit::{InlineTable, Value};

use super::error::VersionError;
use super::messages::{BaseCheck, Request};
use super::program::{Program, Remote};
use super::replay::Counterexample;
use super::walker::{Local, Walker};
use crate::project::ModelOptions;
use crate::run::result::{CheckConclusion, CheckOutcome, lockable_counts};
use crate::run::runner::Runner;
use crate::run::trial::{Purpose, Trial, WorkPool};
use crate::spec::{self, CheckRequest, Expected, Lock, Source};

/// Another version of a protocol.
pub(crate) enum Version {
    Model(Box<dyn Entry>),
    /// A program, and the absolute path of the model if the protocol is not part of it.
    Program(std::rc::Rc<Program>, Option<String>),
}

/// A verdict without its reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Answer {
    Holds,
    Violated,
    Reachable,
    Unreachable,
    Undecided,
}

impl Answer {
    fn of(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Holds => Self::Holds,
            Verdict::Violated => Self::Violated,
            Verdict::Reachable => Self::Reachable,
            Verdict::Unreachable => Self::Unreachable,
            Verdict::Undecided(_) => Self::Undecided,
        }
    }

    pub(crate) fn word(self) -> &'static str {
        ["holds", "violated", "reachable", "unreachable", "undecided"][self as usize]
    }
}

/// What a check has found in one version.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Answers {
    pub(super) instance: Instance,
    pub(super) verdicts: Vec<(String, Answer)>,
    /// The counts, if they are the same in every run.
    pub(super) counts: Option<Lock>,
    /// Whether the search has stopped at a violation, and whether it has reached a limit.
    pub(super) has_stopped: bool,
    pub(super) is_cut: bool,
    /// Whether the model's code is known to fail.
    pub(super) raises: bool,
    /// The first violated property that [is one of safety](is_safety).
    pub(super) broken_safety: Option<String>,
}

/// Whether a property claims something of every state or step. `handlers-behave` does.
pub(super) fn is_safety(kind: PropertyKind) -> bool {
    matches!(kind, PropertyKind::Always | PropertyKind::AlwaysStep)
}

/// The first safety property that a search has found violated.
pub(super) fn broken_safety(outcome: &CheckOutcome) -> Option<&str> {
    let mut violated = outcome.violated().map(|ix| &outcome.properties[ix]);
    violated.find(|card| is_safety(card.kind)).map(|card| card.name.as_str())
}

impl Answers {
    pub(super) fn of(check: &CheckRequest, outcome: &CheckOutcome) -> Self {
        let cards = outcome.properties.iter().enumerate();
        let handlers = outcome.properties.iter().position(|card| card.name == HANDLERS_BEHAVE);
        Self {
            raises: handlers.is_some_and(|ix| outcome.verdict(ix) == Verdict::Violated),
            broken_safety: broken_safety(outcome).map(str::to_owned),
            instance: check.instance.to_instance(),
            verdicts: cards.map(|(ix, card)| (card.name.clone(), Answer::of(outcome.verdict(ix)))).collect(),
            counts: lockable_counts(&outcome.decisions),
            has_stopped: outcome.decisions.first().ended == Ended::Stopped,
            is_cut: matches!(outcome.decisions.first().ended, Ended::Cut(_)),
        }
    }

    /// The answers of a version that had no time to search for these properties.
    pub(super) fn unsearched(check: &CheckRequest, properties: Vec<PropertyCard>) -> Self {
        Self::of(check, &CheckOutcome::unfinished(check, properties, Statistics::default(), StopReason::Time))
    }

    /// Records a violation that a replay has found.
    fn add_violation(&mut self, card: &PropertyCard) {
        for (_, answer) in self.verdicts.iter_mut().filter(|(name, _)| *name == card.name) {
            *answer = Answer::Violated;
        }
        self.raises |= card.name == HANDLERS_BEHAVE;
        if is_safety(card.kind) {
            self.broken_safety.get_or_insert_with(|| card.name.clone());
        }
    }

    /// Whether a limit has left a property undecided.
    pub(super) fn is_open(&self) -> bool {
        self.is_cut && self.verdicts.iter().any(|(_, answer)| *answer == Answer::Undecided)
    }

    /// These counts and those of another version, if both are exact and both searches have ended in the same way.
    pub(super) fn comparable_counts(&self, other: &Self) -> Option<[Lock; 2]> {
        (self.has_stopped == other.has_stopped).then_some([self.counts?, other.counts?])
    }

    pub(super) fn verdict(&self, property: &str) -> Option<Answer> {
        self.verdicts.iter().find(|(name, _)| name == property).map(|(_, answer)| *answer)
    }
}

/// A check that has run on the new version.
#[derive(Clone, Copy)]
pub(super) struct Question<'a> {
    pub(super) check: &'a CheckRequest,
    /// The new version.
    pub(super) entry: &'a dyn Entry,
    pub(super) new: &'a Answers,
    /// The runs of the new version. Those of its violations are replayed where a search does not decide.
    pub(super) traces: &'a [Option<Trace>],
    pub(super) runner: Runner<'a>,
    /// The work of each search, unless the check has a limit on time.
    pub(super) work: u64,
    /// Where the work of a model is counted too.
    pub(super) pool: Option<&'a WorkPool>,
    /// With traces, the answers also say whether a property raises.
    pub(super) paths: Paths,
}

impl Question<'_> {
    /// With expectations, the search stops where that of the new version would.
    fn base_check(self, with_expectations: bool) -> Result<BaseCheck, VersionError> {
        let check = self.check;
        let is_violation = |trace: &&Trace| self.new.verdict(&trace.property) == Some(Answer::Violated);
        let violations = self.traces.iter().flatten().filter(is_violation);

        Ok(BaseCheck {
            protocol: check.instance.protocol.clone(),
            keys: self.keys(with_expectations)?,
            selected: check.selected.clone(),
            skipped: check.skipped.clone(),
            tested_assumptions: check.instance.environment.tested_assumptions.clone(),
            method: self.method(),
            limits: check.limits,
            work: check.limits.time.is_none().then_some(self.work),
            threads: self.runner.allowance().threads,
            has_traces: self.paths != Paths::None,
            counterexamples: violations.map(|trace| Counterexample::of(trace, check)).collect(),
        })
    }

    fn keys(self, with_expectations: bool) -> Result<String, VersionError> {
        let check = self.check;
        let mut keys =
            ModelOptions::as_given(check, self.entry).keys().map_err(|error| VersionError::Spec(error.to_string()))?;
        keys.extend(check.scenario.iter().map(|scenario| format!("scenario = {}\n", Value::from(scenario.text()))));
        let is_written = |expected: &Expected| !matches!(expected, Expected::NotSeen | Expected::Anything);
        let written = check
            .expect
            .iter()
            .filter(|(name, it)| is_written(it) && check.includes(name))
            .map(|(name, it)| (name, it.word()));
        let is_ad_hoc = check.place.is_none() && self.new.has_stopped;
        let found = self.new.verdicts.iter().filter(|(_, answer)| is_ad_hoc && *answer == Answer::Violated);
        let expect = written.chain(found.map(|(name, answer)| (name, answer.word())));
        let expect: InlineTable =
            expect.filter(|_| with_expectations).map(|(name, word)| (name, Value::from(word))).collect();
        let expect = if expect.is_empty() { String::new() } else { format!("expect = {expect}\n") };
        Ok(keys + &expect)
    }

    fn method(self) -> Method {
        let check = self.check;
        check.method.filter(|method| *method != Method::Auto).unwrap_or(match check.needs_full_search() {
            true => Method::Full,
            false => Method::Auto,
        })
    }
}

impl Version {
    /// An error says why this version cannot run the check.
    pub(super) fn answers(&self, question: Question<'_>) -> Result<Answers, VersionError> {
        // An expectation may name a property that this version lacks.
        let Ok(answers) = self.ask(question, true) else { return self.ask(question, false) };

        // It may have stopped at the expected violation before it has decided a new one.
        let is_open = |(name, new): &(String, Answer)| {
            *new == Answer::Violated && answers.verdict(name) == Some(Answer::Undecided)
        };
        if answers.has_stopped && question.new.verdicts.iter().any(is_open) {
            return Ok(self.ask(question, false).unwrap_or(answers));
        }
        Ok(answers)
    }

    fn ask(&self, question: Question<'_>, with_expectations: bool) -> Result<Answers, VersionError> {
        let Question { runner, pool, .. } = question;
        let mut check = question.base_check(with_expectations)?;
        match self {
            Self::Model(entry) => decide(&**entry, &check, runner, pool),
            Self::Program(program, model) => {
                // Another process knows neither the deadline of this run nor its memory.
                check.limits = runner.limits(check.limits);
                let time = check.limits.time.unwrap_or(Duration::MAX);
                program.start(model.as_deref(), runner.interrupt())?.ask(&Request::Check(Box::new(check)), time)
            }
        }
    }

    /// The parameters of a protocol in this version. `None` if a program does not answer.
    pub(super) fn parameters(&self, protocol: &str, runner: Runner<'_>) -> Option<Vec<ParameterRow>> {
        match self {
            Self::Model(entry) => Some(ParameterRow::all(&**entry)),
            Self::Program(program, model) => {
                let request = Request::Parameters { protocol: protocol.to_owned() };
                program.start(model.as_deref(), runner.interrupt()).ok()?.ask(&request, Duration::ZERO).ok()
            }
        }
    }

    pub(super) fn walker<'r>(
        &self,
        instance: &Instance,
        runner: Runner<'r>,
    ) -> Result<Box<dyn Walker + 'r>, VersionError> {
        Ok(match self {
            Self::Model(entry) => Box::new(Local::new(&**entry, instance)?),
            Self::Program(program, model) => {
                Box::new(Remote::new(program.start(model.as_deref(), runner.interrupt())?, instance)?)
            }
        })
    }
}

/// Runs a check on a version in this process. Its work is also taken from the `pool`.
pub(super) fn decide(
    entry: &dyn Entry,
    asked: &BaseCheck,
    runner: Runner<'_>,
    pool: Option<&WorkPool>,
) -> Result<Answers, VersionError> {
    let check = parse(entry, asked)?;
    let paths = if asked.has_traces { Paths::Violations } else { Paths::None };
    let mut trial = Trial::new(Purpose::Base, &check, entry, runner.for_trials()).like_the_check().with_paths(paths);
    trial = match asked.work {
        Some(work) => trial.with_work(work),
        None => trial.with_any_work(),
    };

    let narrowed = CheckRequest { selected: asked.selected.clone(), skipped: asked.skipped.clone(), ..check.clone() };
    let mut cards = check.properties(entry);
    cards.retain(|card| narrowed.includes(&card.name));
    if !asked.selected.is_empty() || !asked.skipped.is_empty() {
        trial = trial.about(cards.iter().map(|card| card.name.clone()));
    }
    cards.push(handlers_behave());

    // The work on threads varies a little, so it must not be taken from a pool.
    let checked = match pool {
        Some(pool) => trial.paid_from(pool).decide().checked,
        None => trial.decide_on_threads().checked,
    };
    let mut answers = match (checked.outcome(), checked.conclusion.error()) {
        (Some(outcome), _) => {
            let answers = Answers::of(&checked.check, outcome);
            let raises = || checked.traces().any(|trace| Labels::of(trace, &[entry]).breakdown().is_some());
            Answers { raises: answers.raises || raises(), ..answers }
        }
        _ if matches!(checked.conclusion, CheckConclusion::OutOfTime) => Answers::unsearched(&check, cards.clone()),
        (None, Some((_, sentence))) => return Err(VersionError::Failed(sentence)),
        (None, None) => return Err(VersionError::NotRun),
    };

    // A replay is short, so it needs none of the time or the work, which the search may have used up.
    for run in &asked.counterexamples {
        if answers.verdict(&run.property) == Some(Answer::Undecided)
            && let Some(card) = cards.iter().find(|card| card.name == run.property)
            && run.replays_on(entry, &check)
        {
            answers.add_violation(card);
        }
    }
    Ok(answers)
}

/// The check with the defaults of this version. An error has no place and no advice, because no user wrote this spec.
fn parse(entry: &dyn Entry, asked: &BaseCheck) -> Result<CheckRequest, VersionError> {
    let text = format!("protocol = {}\n[[check]]\nname = \"base\"\n{}", Value::from(entry.card().name), asked.keys);
    let parsed = spec::parse(Source { name: "the check".to_owned(), text, from_options: true }, &[entry]);
    let parsed = parsed
        .map_err(|all| VersionError::Spec(all.mistakes.first().map(|it| it.wrong.clone()).unwrap_or_default()))?;

    let mut check = parsed.checks.into_iter().next().ok_or(VersionError::NoCheck)?;
    let testable = spec::testable_assumptions(entry).into_iter().map(|card| card.name.to_owned());
    let tested = Vec::from_iter(testable.filter(|name| asked.tested_assumptions.contains(name)));
    if !tested.is_empty() {
        check.instance = check.instance.edit(entry, |request| request.tested_assumptions = tested);
    }
    Ok(CheckRequest { limits: asked.limits, method: Some(asked.method), ..check })
}

/// The name and the values of a parameter.
#[derive(Serialize, Deserialize)]
pub(super) struct ParameterRow {
    name: String,
    values: Values,
}

#[derive(Serialize, Deserialize)]
enum Values {
    Counts(RangeInclusive<usize>),
    Choices(Vec<String>),
    Flags,
}

impl ParameterRow {
    pub(super) fn all(entry: &dyn Entry) -> Vec<Self> {
        entry.parameters().iter().map(|parameter| Self::of(parameter.name, &parameter.domain)).collect()
    }

    fn of(name: &str, domain: &Domain) -> Self {
        let values = match domain {
            Domain::Count { bounds, .. } => Values::Counts(bounds.clone()),
            Domain::Choice { options, .. } => Values::Choices(options.iter().map(|(it, _)| (*it).to_owned()).collect()),
            Domain::Flag { .. } => Values::Flags,
        };
        Self { name: name.to_owned(), values }
    }

    /// Whether it has this name, and may have this value.
    pub(super) fn admits(&self, name: &str, value: &ParamValue) -> bool {
        let is_in_domain = match (&self.values, value) {
            (Values::Counts(bounds), ParamValue::Count(count)) => bounds.contains(count),
            (Values::Choices(options), ParamValue::Choice(choice)) => options.iter().any(|option| option == choice),
            (Values::Flags, ParamValue::Flag(_)) => true,
            _ => false,
        };
        self.name == name && is_in_domain
    }
}
