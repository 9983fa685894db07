//! The famous bugs, questions, incidents, checks and protocols on the home page.

use quorate_core::cluster::{Entry, Instance};
use quorate_core::model::Environment;
use quorate_core::trace::{Code, setting};
use serde::Serialize;

use super::contents::Offered;
use crate::program::{Famous, Story, chapters, famous, topic};
use crate::spec::{Expected, Incident, describe};

#[derive(Debug, Serialize)]
pub(super) struct Library<'c> {
    quorate: &'static str,
    famous: Vec<FamousCard>,
    questions: Vec<QuestionCard>,
    incidents: Vec<IncidentCard<'c>>,
    checks: Vec<CheckCard>,
    protocols: Vec<ProtocolCard>,
}

#[derive(Debug, Serialize)]
struct FamousCard {
    title: &'static str,
    story: &'static str,
    /// An index into the checks.
    check: usize,
    /// The property that the bug violates.
    property: String,
}

#[derive(Debug, Serialize)]
struct QuestionCard {
    chapter: &'static str,
    protocol: &'static str,
    question: &'static str,
    answer: &'static str,
    /// An index into the checks.
    check: usize,
    /// The property whose verdict is the answer.
    property: &'static str,
    verdict: &'static str,
    /// The `sometimes` property that its run reaches.
    witness: Option<&'static str>,
    command: String,
    #[serde(skip)]
    famous: Option<Story>,
}

impl QuestionCard {
    fn famous(&self) -> Option<FamousCard> {
        self.famous.map(|Story { title, story }| FamousCard {
            title,
            story,
            check: self.check,
            property: self.property.to_owned(),
        })
    }
}

#[derive(Debug, Serialize)]
pub(super) struct IncidentCard<'c> {
    name: &'c str,
    protocol: &'c str,
    #[serde(flatten)]
    incident: &'c Incident,
    /// Indices into the checks.
    bug_check: usize,
    fix_check: usize,
    /// The properties that the bug violates.
    violates: Vec<&'c str>,
}

#[derive(Debug, Serialize)]
struct CheckCard {
    protocol: String,
    name: String,
    size: &'static str,
    setting: String,
    deviations: Vec<String>,
    /// Properties that are expected to be violated.
    violates: Vec<String>,
    code: String,
}

#[derive(Debug, Serialize)]
struct ProtocolCard {
    name: &'static str,
    /// Its other usual names, such as `2pc`.
    names: &'static [&'static str],
    title: &'static str,
    family: Option<&'static str>,
    /// The file of a model that is not part of the program.
    file: Option<&'static str>,
    source: &'static str,
    modelled: &'static str,
    left_out: &'static str,
    properties: Vec<String>,
    /// The correct protocol, then each deviation.
    variants: Vec<VariantCard>,
}

#[derive(Debug, Serialize)]
struct VariantCard {
    name: &'static str,
    about: &'static str,
    breaks: Option<&'static str>,
    code: String,
}

impl<'c> Library<'c> {
    pub(super) fn of(contents: &'c Offered<'_>) -> Self {
        let checks = contents.checks.iter().map(|check| {
            let entry = contents.catalogue.iter().find(|entry| entry.card().name == check.instance.protocol);
            let properties = entry.map(|entry| entry.properties()).unwrap_or_default();
            let violated = properties.iter().filter(|card| matches!(check.expected(card), Expected::Violated { .. }));
            CheckCard {
                protocol: check.instance.protocol.clone(),
                name: check.name.clone(),
                size: check.size.word(),
                setting: setting(&check.instance),
                deviations: check.instance.deviations.clone(),
                violates: violated.map(|card| card.name.clone()).collect(),
                code: check.start_code(),
            }
        });
        let checks: Vec<CheckCard> = checks.collect();
        let listed = famous().iter().filter_map(|&Famous { title, story, protocol, check }| {
            let check = checks.iter().position(|it| it.protocol == protocol && it.name == check)?;
            Some(FamousCard { title, story, check, property: checks[check].violates.first()?.clone() })
        });
        let questions = questions(contents);
        Self {
            quorate: env!("CARGO_PKG_VERSION"),
            famous: questions.iter().filter_map(QuestionCard::famous).chain(listed).collect(),
            questions,
            incidents: contents.incidents.iter().filter_map(|named| incident(contents, named)).collect(),
            checks,
            protocols: contents.catalogue.iter().map(|entry| protocol(*entry)).collect(),
        }
    }
}

/// The questions whose checks are offered.
fn questions(contents: &Offered<'_>) -> Vec<QuestionCard> {
    let mut cards = Vec::new();
    for (chapter, topic) in chapters().iter().flat_map(|it| it.topics.iter().map(|topic| (it.title, topic))) {
        cards.extend(topic.questions.iter().filter_map(|question| {
            let mut checks = contents.checks.iter();
            Some(QuestionCard {
                chapter,
                protocol: topic.protocol,
                question: question.text,
                answer: question.answer,
                check: checks.position(|it| it.instance.protocol == topic.protocol && it.name == question.check)?,
                property: question.property,
                verdict: question.verdict.word(),
                witness: question.witness,
                command: topic.command(question),
                famous: question.famous,
            })
        }));
    }
    cards
}

fn incident<'c>(contents: &'c Offered<'_>, (name, incident): &'c (String, Incident)) -> Option<IncidentCard<'c>> {
    let check = |part: &str| {
        let qualified = format!("{name}: {part}");
        contents.checks.iter().position(|check| check.name == qualified)
    };
    let bug_check = check("bug")?;
    let fix_check = check("fix")?;
    let violated = contents.checks[bug_check].expect.iter().filter(|(_, it)| matches!(it, Expected::Violated { .. }));
    let violates = violated.map(|(name, _)| name.as_str()).collect();
    let protocol = &contents.checks[bug_check].instance.protocol;
    Some(IncidentCard { name, protocol, incident, bug_check, fix_check, violates })
}

/// The incidents whose bug or fix is checked in this instance.
pub(super) fn incidents_of<'c>(contents: &'c Offered<'_>, instance: &Instance) -> Vec<IncidentCard<'c>> {
    let has_instance = |check: usize| *contents.checks[check].instance == *instance;
    let cards = contents.incidents.iter().filter_map(|named| incident(contents, named));
    cards.filter(|card| has_instance(card.bug_check) || has_instance(card.fix_check)).collect()
}

fn protocol(entry: &dyn Entry) -> ProtocolCard {
    let card = entry.card();
    let variant = |name: &'static str, about, breaks| {
        let deviations = if name.is_empty() { Vec::new() } else { vec![name.to_owned()] };
        let code = default_instance(entry, deviations).map(|instance| Code::of_start(&instance));
        VariantCard { name, about, breaks, code: code.unwrap_or_default() }
    };
    let correct = variant("", "no deviation", None);
    let deviations = entry.deviations().iter().map(|card| variant(card.name, card.about, card.breaks));
    ProtocolCard {
        name: card.name,
        names: topic(card.name).map_or(&[], |topic| topic.names),
        title: card.title,
        family: entry.internals().compiled.family(),
        file: entry.file(),
        source: card.source,
        modelled: card.modelled,
        left_out: card.left_out,
        properties: entry.properties().into_iter().map(|card| card.name).collect(),
        variants: std::iter::once(correct).chain(deviations).collect(),
    }
}

/// The environment of a check that has the parameters and deviations of an instance, and says nothing else.
pub(super) fn declared_environment(entry: &dyn Entry, instance: &Instance) -> Result<Environment, String> {
    Ok(describe(entry, &instance.params, &instance.deviations)?.environment())
}

/// The instance with all defaults and these deviations.
pub(super) fn default_instance(entry: &dyn Entry, deviations: Vec<String>) -> Result<Instance, String> {
    let plain = Instance {
        protocol: entry.card().name.to_owned(),
        params: indexmap::IndexMap::new(),
        deviations,
        environment: Environment::default(),
    };
    Ok(Instance { environment: declared_environment(entry, &plain)?, ..plain })
}
