//! Reads the records of a log one by one, and keeps only what they say about the model.

use std::borrow::Cow;
use std::io::BufRead;
use std::ops::Range;

use serde_json::Value as Json;

use super::error::LogError;
use super::lines::Lines;
use super::mapping::error::LineError;
use super::mapping::translate::{ADDED_FIELDS, Translator};
use super::model::Model;
use super::pattern::Extent;
use super::place::{Place, Places};
use super::text::fields::{Fields, Form, unwrapped};
use super::text::notation::JSON;
use super::text::parsed::Parsed;
use super::text::records::Records;
use super::text::time::{SECOND_NS, nanoseconds};
use super::vocabulary::Vocabulary;

/// What is known about a log besides its lines.
#[derive(Clone, Debug, Default)]
pub(super) struct Summary {
    pub(super) places: Places,
    pub(super) skipped: usize,
    /// The first record that is broken; without one, the first that is no JSON; without one, the first that is skipped.
    pub(super) first_skipped: Option<Skipped>,
    /// For each file with a damaged record: the numbers of the records before the first one.
    pub(super) undamaged: Vec<Range<usize>>,
    pub(super) missing_fields: Vec<String>,
    pub(super) unused_rules: Vec<String>,
    /// The log's names for nodes that the mapping does not name, and the model's.
    pub(super) new_nodes: Vec<(String, String)>,
}

/// A record that says nothing about the model.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Skipped {
    /// Where it is.
    pub place: Place,
    /// Its text.
    pub text: String,
    /// What is wrong with it, if it is damaged JSON.
    pub damage: Option<String>,
    is_json: bool,
}

pub(super) struct Reader<'m> {
    model: &'m Model,
    translator: Translator<'m>,
    lines: Lines,
    summary: Summary,
}

impl<'m> Reader<'m> {
    pub(super) fn new(model: &'m Model) -> Self {
        Self { model, translator: model.translator(Extent::Part), lines: Lines::default(), summary: Summary::default() }
    }

    pub(super) fn read(&mut self, name: Option<&str>, input: &mut dyn BufRead) -> Result<(), LogError> {
        name.into_iter().for_each(|name| self.summary.places.begin_file(name));
        let in_file = |error: LogError| error.in_file(name);
        let stem = name.map(stem);
        let mut records = Records::new(input, &JSON);
        while let Some((line, text)) = records.next().map_err(in_file)? {
            let number = self.summary.places.add(line);
            self.record(number, &unwrapped(&text), stem)
                .map_err(|problem| self.summary.places.get(number).error(problem.to_string()))?;
        }
        Ok(())
    }

    pub(super) fn add_json(&mut self, line: usize, json: &Json) -> Result<(), LogError> {
        let number = self.summary.places.add(line);
        match self.translator.translate(number, &Parsed::of(json), &Form::Json) {
            Ok(Some(line)) => self.lines.push(&line),
            Ok(None) => self.skip(number, &json.to_string(), &Form::Json),
            Err(problem) => return Err(LogError::Line { number: line, problem: problem.to_string() }),
        }
        Ok(())
    }

    fn record(&mut self, number: usize, text: &str, file: Option<&str>) -> Result<(), LineError> {
        let Fields { mut members, form, prefix } = Fields::parse(text)?;
        let source = prefix.source.or(file);
        if !self.model.mapping.rules.is_empty() {
            // These come first, so that a field of the same name wins.
            let message = (form != Form::Json).then_some(prefix.message);
            let added = ADDED_FIELDS.into_iter().zip([Some(text), source, prefix.time, message]);
            let added = added.filter_map(|(key, text)| Some((Cow::Borrowed(key), Parsed::String(text?.into()))));
            members.splice(..0, added);
        }
        let line = match form {
            Form::Broken(_) => None,
            Form::Json | Form::Pairs | Form::Text => {
                self.translator.translate(number, &Parsed::Object(members), &form)?
            }
        };
        let Some(mut line) = line else {
            self.skip(number, text, &form);
            return Ok(());
        };
        line.time_ns = line.time_ns.or_else(|| nanoseconds(prefix.time?, SECOND_NS).ok());
        line.node = line.node.or_else(|| self.model.names.node(&source?.into()));
        self.lines.push(&line);
        Ok(())
    }

    fn skip(&mut self, number: usize, text: &str, form: &Form) {
        self.summary.skipped += 1;
        let damage = if let Form::Broken(damage) = form { Some(damage) } else { None };
        let is_json = *form == Form::Json;
        if damage.is_some() {
            let start = number - self.summary.places.get(number).record;
            if self.summary.undamaged.last().is_none_or(|last| last.start != start) {
                self.summary.undamaged.push(start..number);
            }
        }
        let is_worse = |first: &Skipped| (damage.is_some(), !is_json) > (first.damage.is_some(), !first.is_json);
        if self.summary.first_skipped.as_ref().is_none_or(is_worse) {
            let place = self.summary.places.get(number);
            let text = text.lines().map(str::trim).collect::<Vec<_>>().join(" ");
            self.summary.first_skipped = Some(Skipped { place, text, damage: damage.cloned(), is_json });
        }
    }

    pub(super) fn finish(self) -> Result<(Lines, Summary), LogError> {
        let Self { model, mut translator, mut lines, summary } = self;
        if let Some((number, problem)) = translator.usage().typo() {
            return Err(summary.places.get(number).error(problem));
        }
        if lines.heads.is_empty() {
            return Err(match summary.first_skipped {
                Some(Skipped { place, damage: Some(damage), .. }) => place.error(damage),
                Some(Skipped { place, is_json: false, .. }) if model.mapping.rules.is_empty() => {
                    place.error("expected a JSON object or logfmt; plain text needs a mapping".to_owned())
                }
                _ => LogError::Empty,
            });
        }
        if model.mapping.takes_new_nodes {
            // A name may be a value, such as a vote, before any line shows that it is a node. Perhaps no line does.
            let contents = Vocabulary::of(model).contents;
            for line in (0..lines.len()).map(|line_ix| lines.get(line_ix)) {
                if translator.free_node().is_none() {
                    break;
                }
                let patterns = [&line.input, &line.before, &line.state, &line.rest];
                patterns.into_iter().flat_map(|one| contents.names(one)).for_each(|name| translator.add_node(name));
            }
            lines.rename(&translator.new_nodes(), contents);
        }
        let usage = translator.usage();
        let new_nodes = translator.new_nodes();
        Ok((
            lines,
            Summary {
                missing_fields: usage.missing_fields(),
                unused_rules: usage.unused_rules(),
                new_nodes,
                ..summary
            },
        ))
    }
}

/// `db-1` of `logs/db-1.log.gz`.
fn stem(path: &str) -> &str {
    let name = path.rsplit(['/', '\\']).next().unwrap_or(path);
    name.split('.').next().unwrap_or(name)
}
