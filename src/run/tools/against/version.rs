//! Runs a check on another version of its protocol.
//!
//! The check is written as a spec with only the settings that were given. So the other version has its own defaults, such
//! as its network, and a change of one shows.

use std::time::Duration;

use quorate_core::cluster::{Entry, HANDLERS_BEHAVE, Instance};
use quorate_core::engine::{Ended, Limits, Method, Paths, Verdict};
use quorate_core::model::{Domain, ParamValue};
use quorate_core::system::PropertyKind;
use quorate_core::trace::Labels;
use serde::{Deserialize, Serialize};
use toml_edit::{InlineTable, Value};

use super::program::Program;
use super::walker::{Local, Walker};
use crate::project::ModelOptions;
use crate::run::result::{CheckOutcome, lockable_counts};
use crate::run::runner::Runner;
use crate::run::trial::{Purpose, Trial, WORK_UNIT, WorkPool};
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
    pub(super) runner: Runner<'a>,
    /// The work of each search, unless the check has a limit on time.
    pub(super) work: u64,
    /// Where the work of a model is counted too.
    pub(super) pool: Option<&'a WorkPool>,
    /// With traces, a model's answers also say whether a property raises.
    pub(super) paths: Paths,
}

impl Question<'_> {
    /// With expectations, the search stops where that of the new version would.
    fn spec(self, protocol: &str, with_expectations: bool) -> Result<String, String> {
        let check = self.check;
        let mut keys = ModelOptions::as_given(check, self.entry).keys().map_err(|error| error.to_string())?;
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
        Ok(format!("protocol = {}\n[[check]]\nname = \"base\"\n{keys}{expect}", Value::from(protocol)))
    }

    fn has_all_properties(self) -> bool {
        self.check.selected.is_empty() && self.check.skipped.is_empty()
    }

    fn method(self) -> Method {
        let check = self.check;
        check.method.filter(|method| *method != Method::Auto).unwrap_or(match check.needs_full_search() {
            true => Method::Full,
            false => Method::Auto,
        })
    }

    fn limits(self) -> Limits {
        self.runner.limits(self.check.limits)
    }
}

impl Version {
    /// An error says why this version cannot run the check.
    pub(super) fn answers(&self, question: Question<'_>) -> Result<Answers, String> {
        let ask = |with_expectations| match self {
            Self::Model(entry) => in_model(&**entry, question, with_expectations),
            Self::Program(program, model) => in_program(program, model.as_deref(), question, with_expectations),
        };
        // An expectation may name a property that this version lacks.
        let Ok(answers) = ask(true) else { return ask(false) };
        // It may have stopped at the expected violation before it has decided a new one.
        let is_open = |(name, new): &(String, Answer)| {
            *new == Answer::Violated && answers.verdict(name) == Some(Answer::Undecided)
        };
        let all = (answers.has_stopped && question.new.verdicts.iter().any(is_open)).then(|| ask(false).ok()).flatten();
        Ok(all.unwrap_or(answers))
    }

    /// The parameters of a protocol in this version. `None` if a program does not describe them.
    pub(super) fn parameters(&self, protocol: &str, runner: Runner<'_>) -> Option<Vec<ParameterRow>> {
        match self {
            Self::Model(entry) => {
                Some(entry.parameters().iter().map(|it| ParameterRow::of(it.name, &it.domain)).collect())
            }
            Self::Program(program, model) => {
                let args = ["show", model.as_deref().unwrap_or(protocol), "--output=json"];
                let shown = program.run(&args, Duration::ZERO, runner.interrupt()).ok()?;
                serde_json::from_str::<Parameters>(&shown).ok().map(|described| described.parameters)
            }
        }
    }

    pub(super) fn walker(&self, instance: &Instance, runner: Runner<'_>) -> Result<Box<dyn Walker>, String> {
        Ok(match self {
            Self::Model(entry) => Box::new(Local::new(&**entry, instance)?),
            Self::Program(program, model) => {
                Box::new(program.walker(instance, model.as_deref(), runner.interrupt())?)
            }
        })
    }
}

fn in_model(entry: &dyn Entry, question: Question<'_>, with_expectations: bool) -> Result<Answers, String> {
    let text = question.spec(entry.card().name, with_expectations)?;
    let parsed = spec::parse(Source { name: "the check".to_owned(), text, from_options: true }, &[entry]);
    let first = |mistakes: spec::Mistakes| mistakes.mistakes.first().map(|it| it.wrong.clone()).unwrap_or_default();
    let mut check = parsed.map_err(first)?.checks.swap_remove(0);
    check.limits = question.check.limits;
    check.method = Some(question.method());

    let mut trial = Trial::new(Purpose::Base, &check, entry, question.runner.for_trials());
    trial = trial.like_the_check().with_paths(question.paths);
    trial = if check.limits.time.is_some() { trial.with_any_work() } else { trial.with_work(question.work) };
    if !question.has_all_properties() {
        let names = entry.properties().into_iter().map(|card| card.name);
        trial = trial.about(names.filter(|name| question.check.includes(name)));
    }

    // The work on threads varies a little, so it must not be taken from a pool.
    let checked = match question.pool {
        Some(pool) => trial.paid_from(pool).decide().checked,
        None => trial.decide_on_threads().checked,
    };
    match (checked.outcome(), checked.conclusion.error()) {
        (Some(outcome), _) => {
            let answers = Answers::of(&checked.check, outcome);
            let raises = || checked.traces().any(|trace| Labels::of(trace, &[entry]).breakdown().is_some());
            Ok(Answers { raises: answers.raises || raises(), ..answers })
        }
        (None, Some((_, sentence))) => Err(sentence),
        (None, None) => Err("the run has ended before".to_owned()),
    }
}

#[derive(Deserialize)]
struct Description {
    properties: Vec<Named>,
}

#[derive(Deserialize)]
struct Named {
    name: String,
}

#[derive(Deserialize)]
struct Parameters {
    parameters: Vec<ParameterRow>,
}

/// A parameter as `show` describes it. A flag has neither bounds nor options.
#[derive(Deserialize)]
pub(super) struct ParameterRow {
    name: String,
    bounds: Option<[usize; 2]>,
    options: Option<Vec<Named>>,
}

impl ParameterRow {
    fn of(name: &str, domain: &Domain) -> Self {
        let mut row = Self { name: name.to_owned(), bounds: None, options: None };
        match domain {
            Domain::Count { bounds, .. } => row.bounds = Some([*bounds.start(), *bounds.end()]),
            Domain::Choice { options, .. } => {
                row.options = Some(options.iter().map(|(name, _)| Named { name: (*name).to_owned() }).collect());
            }
            Domain::Flag { .. } => {}
        }
        row
    }

    /// Whether it has this name, and may have this value.
    pub(super) fn admits(&self, name: &str, value: &ParamValue) -> bool {
        let is_in_domain = match value {
            ParamValue::Count(count) => self.bounds.is_some_and(|[low, high]| (low..=high).contains(count)),
            ParamValue::Choice(choice) => self.options.iter().flatten().any(|option| option.name == *choice),
            ParamValue::Flag(_) => self.bounds.is_none() && self.options.is_none(),
        };
        self.name == name && is_in_domain
    }
}

#[derive(Deserialize)]
struct Report {
    checks: [Row; 1],
}

#[derive(Deserialize)]
struct Row {
    instance: Instance,
    ended: String,
    failures: Vec<FailureRow>,
    #[serde(default)]
    properties: Vec<PropertyRow>,
    statistics: Option<Statistics>,
}

#[derive(Deserialize)]
struct FailureRow {
    sentence: String,
}

#[derive(Deserialize)]
struct PropertyRow {
    name: String,
    #[serde(default)]
    kind: String,
    verdict: Answer,
}

impl PropertyRow {
    fn is_broken_safety(&self) -> bool {
        let kind = PropertyKind::ALL.into_iter().find(|kind| kind.word() == self.kind);
        self.verdict == Answer::Violated && kind.is_some_and(is_safety)
    }
}

#[derive(Deserialize)]
struct Statistics {
    distinct: u64,
    depth: u32,
}

/// The options that limit a check in a program, and the time that it may take. `None` if the run has no time left.
///
/// A build of 0.8 or earlier cannot count work, so it gets a second for each unit. Only there can a result depend on the
/// clock although the user has set no time.
fn limits_of_program(program: &Program, question: Question<'_>) -> Option<(Vec<String>, Duration)> {
    let mut options = Vec::new();
    let mut time = question.limits().time;

    if question.check.limits.time.is_none() {
        if program.counts_work(question.runner.interrupt()) {
            options.push(format!("--as-base={}", question.work));
        } else {
            time = time.into_iter().chain([Duration::from_secs(question.work / WORK_UNIT)]).min();
        }
    }

    options.extend(time.map(|time| format!("--time={}s", time.as_secs().max(1))));
    (time != Some(Duration::ZERO)).then_some((options, time.unwrap_or(Duration::MAX)))
}

fn in_program(
    program: &Program,
    model: Option<&str>,
    question: Question<'_>,
    with_expectations: bool,
) -> Result<Answers, String> {
    let limits = question.limits();
    let method = question.method();
    let (limit_options, time) = limits_of_program(program, question).ok_or("the run has ended before")?;
    let protocol = model.unwrap_or(&question.check.instance.protocol);
    program.write("base.toml", &question.spec(protocol, with_expectations)?)?;
    let mut args: Vec<String> = ["check", "base.toml", "--output=json"].map(str::to_owned).into();
    args.extend(limit_options);
    args.push(format!("--threads={}", question.runner.allowance().threads));
    // The first release has no commuting search.
    args.extend((method != Method::Commuting).then(|| format!("--search={}", method.word())));
    args.extend(limits.states.map(|states| format!("--max-states={states}")));
    args.extend(limits.depth.map(|depth| format!("--max-depth={depth}")));
    args.extend(limits.memory_bytes.map(|bytes| format!("--memory={}K", bytes.div_ceil(1024))));
    if !question.has_all_properties() {
        // It may be too old for `skip_properties`, and refuses the name of a property that it lacks.
        let shown = program.run(&["show", protocol, "--output=json"], time, question.runner.interrupt())?;
        let Description { properties } = serde_json::from_str(&shown).map_err(|_| program.error())?;
        let names = properties.iter().map(|it| it.name.as_str()).filter(|name| question.check.includes(name));
        args.extend(names.chain([HANDLERS_BEHAVE]).map(|name| format!("--property={name}")));
    }
    let printed =
        program.run(&args.iter().map(String::as_str).collect::<Vec<_>>(), time, question.runner.interrupt())?;
    let Report { checks: [row] } = serde_json::from_str(&printed).map_err(|_| program.error())?;
    let Some(Statistics { distinct: states, depth }) = row.statistics else {
        return Err(row.failures.into_iter().next().map_or_else(|| program.error(), |failure| failure.sentence));
    };
    let is_exact = matches!(method, Method::Auto | Method::Full)
        && ["complete", "stopped", "cut-depth"].contains(&row.ended.as_str());
    Ok(Answers {
        raises: row.properties.iter().any(|row| row.name == HANDLERS_BEHAVE && row.verdict == Answer::Violated),
        broken_safety: row.properties.iter().find(|row| row.is_broken_safety()).map(|row| row.name.clone()),
        instance: row.instance,
        verdicts: row.properties.into_iter().map(|row| (row.name, row.verdict)).collect(),
        counts: is_exact.then_some(Lock { states, depth }),
        has_stopped: row.ended == "stopped",
        is_cut: row.ended.starts_with("cut"),
    })
}
