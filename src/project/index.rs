//! All that a user can look for by words: protocols, questions, deviations, parameters, properties and checks.
//!
//! "raft vote twice" finds the deviation `vote-many`, and its command `quorate check raft --deviation vote-many`. A deviation
//! is also found by the words of the checks that reveal it, and a question by the options of its check.

use quorate_core::cluster::Entry;
use quorate_core::model::{Clocks, Domain, FAULTS, ParamValue, Parameter};
use quorate_core::system::{PropertyCard, ShowsIn};
use serde::Serialize;

use crate::program;
use crate::spec::{CheckRequest, Size};
use crate::text::ranking::{Document, Hit, Ranking, best_first, first_sentence, words};
use crate::text::shell::command_line;

/// Further words of a query are ignored, which bounds its cost.
const QUERY_WORDS_MAX: usize = 48;
/// How much more an item counts if the query names its protocol.
const NAMED_PROTOCOL_FACTOR: f64 = 1.8;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ItemKind {
    Protocol,
    Question,
    Deviation,
    Parameter,
    Property,
    Check,
}

impl ItemKind {
    pub(crate) fn word(self) -> &'static str {
        match self {
            Self::Protocol => "protocol",
            Self::Question => "question",
            Self::Deviation => "deviation",
            Self::Parameter => "parameter",
            Self::Property => "property",
            Self::Check => "check",
        }
    }

    /// Few items are protocols or questions, and those were written for newcomers.
    fn weight(self) -> f64 {
        match self {
            Self::Protocol => 1.4,
            Self::Question => 1.5,
            Self::Deviation | Self::Property | Self::Check => 1.0,
            Self::Parameter => 0.8,
        }
    }
}

/// One thing that can be found.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Item {
    pub(crate) kind: ItemKind,
    pub(crate) protocol: &'static str,
    /// For a question, its text.
    pub(crate) name: String,
    pub(crate) about: String,
    /// The check that shows it, as an index into the given ones.
    pub(crate) check: Option<usize>,
    /// The property whose verdict shows it.
    pub(crate) property: Option<String>,
    /// The command that shows it, after the name of the program.
    #[serde(skip)]
    arguments: Vec<String>,
    #[serde(skip)]
    pub(crate) context: String,
}

impl Item {
    pub(crate) fn command(&self) -> String {
        format!("{} {}", program::name(), command_line(self.arguments.iter().map(String::as_str)))
    }

    /// What it is, in one line.
    pub(crate) fn sentence(&self) -> String {
        match self.kind {
            ItemKind::Question => format!("{} {}", self.name, self.about),
            kind => format!("{} `{}`: {}", kind.word(), self.name, first_sentence(&self.about)),
        }
    }
}

/// The items of some protocols, prepared for queries.
pub(crate) struct Index {
    items: Vec<Item>,
    ranking: Ranking,
}

impl Index {
    /// A question is included only if its check is among the `checks`.
    pub(crate) fn new(catalogue: &[&dyn Entry], checks: &[CheckRequest]) -> Self {
        let mut items = Vec::new();
        for entry in catalogue {
            let names = usual_names(entry.card().name).join(" ") + " " + program::keywords(entry.card().name);
            items.extend(
                items_of(*entry, checks)
                    .into_iter()
                    .map(|it| Item { context: format!("{} {names}", it.context), ..it }),
            );
        }

        let ranking =
            Ranking::new(items.iter().map(|it| Document { name: &it.name, about: &it.about, context: &it.context }));
        Self { items, ranking }
    }

    /// The items that have some of the words, the best first.
    pub(crate) fn related(&self, query: &str) -> Vec<(&Item, Hit)> {
        let protocols = self.items.iter().filter(|item| item.kind == ItemKind::Protocol).map(|item| item.protocol);
        let named = Vec::from_iter(protocols.filter(|protocol| is_named_in(query, protocol)));

        let mut hits = self.ranking.find(query);
        for hit in &mut hits {
            let item = &self.items[hit.ix];
            hit.score *= item.kind.weight() * if named.contains(&item.protocol) { NAMED_PROTOCOL_FACTOR } else { 1.0 };
        }
        best_first(&mut hits);
        hits.into_iter().map(|hit| (&self.items[hit.ix], hit)).collect()
    }

    /// The items that have most of the words, the best first. One word of several is not enough. A word that no item has
    /// is ignored.
    pub(crate) fn find(&self, query: &str) -> Vec<(&Item, Hit)> {
        let known = Vec::from_iter(words(query).take(QUERY_WORDS_MAX).filter(|word| self.ranking.knows(word)));
        let mut found = self.related(&known.join(" "));
        let most = found.iter().map(|(_, hit)| hit.coverage).fold(0.0, f64::max);
        found.retain(|(_, hit)| hit.coverage > most / 2.0 && (hit.word_count > 1 || hit.coverage > 0.5));
        found
    }
}

/// The name of a protocol, and those that textbooks use.
fn usual_names(protocol: &'static str) -> Vec<&'static str> {
    [&[protocol][..], program::topic(protocol).map_or(&[][..], |topic| topic.names)].concat()
}

fn is_named_in(query: &str, protocol: &'static str) -> bool {
    let mut names = usual_names(protocol).into_iter();
    names.any(|name| words(name).all(|part| words(query).any(|word| word.eq_ignore_ascii_case(part))))
}

/// The items of one protocol. `checks` may also have those of others.
pub(crate) fn items_of(entry: &dyn Entry, checks: &[CheckRequest]) -> Vec<Item> {
    let card = entry.card();
    let own = checks.iter().enumerate().filter(|(_, check)| check.instance.protocol == card.name);
    let builder = ItemBuilder { entry, checks: own.collect() };

    let mut protocol = builder.item(ItemKind::Protocol, card.name, card.title, &[]);
    protocol.about += &format!(". {}", usual_names(card.name).join(" "));
    protocol.context = format!("{} {}", entry.internals().compiled.family().unwrap_or_default(), card.modelled);

    let mut items = vec![protocol];
    items.extend(builder.questions());
    items.extend(builder.deviations());
    items.extend(entry.parameters().iter().map(|parameter| builder.parameter(parameter)));
    items.extend(entry.properties().iter().map(|card| builder.property(card)));
    items.extend(builder.checks.iter().map(|(ix, check)| builder.check(*ix, check)));
    items
}

struct ItemBuilder<'a> {
    entry: &'a dyn Entry,
    /// The checks of the protocol, each with its index among all.
    checks: Vec<(usize, &'a CheckRequest)>,
}

impl ItemBuilder<'_> {
    fn item(&self, kind: ItemKind, name: &str, about: &str, options: &[&str]) -> Item {
        let arguments = [&["check", program::target(self.entry)][..], options].concat();
        Item {
            kind,
            protocol: self.entry.card().name,
            name: name.to_owned(),
            about: about.trim().to_owned(),
            check: None,
            property: None,
            arguments: arguments.into_iter().map(str::to_owned).collect(),
            context: String::new(),
        }
    }

    /// The smallest check that fits.
    fn example(&self, fits: impl Fn(&CheckRequest) -> bool) -> Option<(usize, &CheckRequest)> {
        self.checks.iter().copied().filter(|(_, check)| fits(check)).min_by_key(|(_, check)| check.size)
    }

    fn all_questions(&self) -> &'static [program::Question] {
        program::topic(self.entry.card().name).map_or(&[], |topic| topic.questions)
    }

    fn questions(&self) -> impl Iterator<Item = Item> {
        self.all_questions().iter().filter_map(|question| {
            let (ix, check) = self.example(|check| check.name == question.check)?;
            let title = question.famous.map_or("", |story| story.title);
            Some(Item {
                check: Some(ix),
                property: Some(question.property.to_owned()),
                context: format!("{title} {} {} {}", check.name, question.property, options_in_words(check)),
                ..self.item(ItemKind::Question, question.text, question.answer, &["--name", question.check])
            })
        })
    }

    fn deviations(&self) -> impl Iterator<Item = Item> {
        self.entry.deviations().iter().map(|card| {
            let mut context = Vec::from_iter(card.breaks);
            for (_, check) in self.checks.iter().filter(|(_, check)| check.instance.deviations == [card.name]) {
                let questions = self.all_questions().iter().filter(|question| question.check == check.name);
                context.push(&check.name);
                context.extend(questions.flat_map(|question| [question.text, question.answer]));
            }

            let example = self.example(|check| {
                check.instance.deviations == [card.name] && card.breaks.is_none_or(|it| check.expects_violation(it))
            });
            Item {
                check: example.map(|(ix, _)| ix),
                property: card.breaks.map(str::to_owned),
                context: context.join(" "),
                ..self.item(ItemKind::Deviation, card.name, card.about, &["--deviation", card.name])
            }
        })
    }

    /// Many parameters need others, so its command is a check that changes it.
    fn parameter(&self, Parameter { name, about, domain }: &Parameter) -> Item {
        let default = domain.default_value();
        let example = self.example(|check| check.instance.params.get(*name).is_some_and(|value| *value != default));
        let assignment = format!("{name}={default}");
        let options = example.map_or(["-p", &assignment], |(_, check)| ["--name", &check.name]);

        let mut item = self.item(ItemKind::Parameter, name, about, &options);
        item.check = example.map(|(ix, _)| ix);
        if let Domain::Choice { options, .. } = domain {
            item.context.extend(options.iter().flat_map(|(value, meaning)| [value, " ", meaning, " "]));
        }
        item
    }

    fn property(&self, card: &PropertyCard) -> Item {
        let class = match card.kind.shows_in() {
            _ if card.kind.is_witness() => "reachable",
            ShowsIn::Deadlock | ShowsIn::Graph => "liveness deadlock",
            _ => "safety",
        };
        let questions = self.all_questions().iter().filter(|question| question.property == card.name);
        Item {
            property: Some(card.name.clone()),
            context: questions.flat_map(|question| [question.text, " "]).chain([class]).collect(),
            ..self.item(ItemKind::Property, &card.name, &card.about, &["--property", &card.name])
        }
    }

    fn check(&self, ix: usize, check: &CheckRequest) -> Item {
        let violated = Vec::from_iter(check.expect.keys().map(String::as_str).filter(|it| check.expects_violation(it)));
        let mut about =
            if violated.is_empty() { "passes".to_owned() } else { format!("violates {}", violated.join(", ")) };
        if !check.instance.deviations.is_empty() {
            about += &format!(" with {}", check.instance.deviations.join(" and "));
        }
        if check.size != Size::Small {
            about += " (slow)";
        }

        let item = self.item(ItemKind::Check, &check.name, &about, &["--name", &check.name]);
        Item { check: Some(ix), context: options_in_words(check), ..item }
    }
}

/// The deviations, features and faults of a check, as words to search.
fn options_in_words(check: &CheckRequest) -> String {
    let environment = &check.instance.environment;
    let mut all = check.instance.deviations.clone();

    for (name, value) in &check.instance.params {
        all.push(match value {
            ParamValue::Flag(true) => name.clone(),
            ParamValue::Flag(false) | ParamValue::Count(0) => format!("no {name}"),
            value => format!("{name} {value}"),
        });
    }

    all.extend(FAULTS.iter().filter(|fault| fault.total(environment).allows_any()).map(|fault| fault.key.to_owned()));
    all.extend(environment.crashes.of_roles.iter().cloned());
    all.extend(environment.has_lasting_faults().then(|| "forever".to_owned()));
    all.extend(
        environment.timing().filter(|timing| timing.clocks != Clocks::Perfect).map(|_| "clock drift skew".to_owned()),
    );
    all.join(" ")
}
