//! Translates lines of JSON into the model's terms.

use std::borrow::Cow;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};

use serde_json::Value as Json;

use super::error::{LineError, UnknownName};
use super::usage::{Fate, Usage};
use super::{Assignment, Expression, Key, Mapping, Rule};
use crate::logs::line::{Event, Line};
use crate::logs::pattern::{Extent, FieldPath, Names, Pattern};
use crate::logs::spelling::is_same;
use crate::logs::text::fields::Form;
use crate::logs::text::parsed::{Interner, Parsed, distinct};
use crate::logs::text::time::{SECOND_NS, nanoseconds};

/// The fields that a line gets from its reader, if it lacks them.
pub(in crate::logs) const ADDED_FIELDS: [&str; 4] = ["_line", "_source", "_time", "msg"];

/// Translates the lines of one log, in order.
pub(in crate::logs) struct Translator<'m> {
    mapping: &'m Mapping,
    names: &'m Names,
    /// Indexed by node and rule: whether the node's latest line meets the rule's `previous` conditions.
    previous: Vec<Vec<bool>>,
    values: Interner,
    /// The fields in `when` conditions. Many rules test the same one, so each is looked up once for a line.
    tested: IndexSet<&'m FieldPath>,
    /// Indexed by rule and `when` condition: the index of its field in `tested`.
    tested_ixs: Vec<Vec<usize>>,
    extent: Extent,
    new_nodes: IndexMap<String, usize>,
    usage: Usage<'m>,
}

/// A line that is being translated.
struct Draft {
    line: Line,
    /// Whether the event was given, and not inferred from other keys.
    has_event: bool,
    /// The first assignment of a rule that failed.
    problem: Option<LineError>,
}

impl<'m> Translator<'m> {
    pub(in crate::logs) fn new(mapping: &'m Mapping, names: &'m Names, extent: Extent) -> Self {
        let previous = vec![vec![false; mapping.rules.len()]; names.nodes.len()];
        let mut tested = IndexSet::new();
        let ixs = |rule: &'m Rule| rule.when.iter().map(|one| tested.insert_full(&one.field).0).collect();
        let tested_ixs = mapping.rules.iter().map(ixs).collect();
        Self {
            mapping,
            names,
            previous,
            tested,
            tested_ixs,
            values: Interner::default(),
            extent,
            new_nodes: IndexMap::new(),
            usage: Usage::new(mapping),
        }
    }

    /// `None` if the line is skipped, or says nothing that can be checked.
    pub(in crate::logs) fn translate(
        &mut self,
        number: usize,
        json: &Parsed<'_>,
        form: &Form,
    ) -> Result<Option<Line>, LineError> {
        let Parsed::Object(members) = json else { return Err(LineError::NoObject) };
        if *form != Form::Json && !self.is_meant(json, members, form) {
            self.usage.observe(number, json, Fate::Silent);
            return Ok(None);
        }
        let [input, before, state, rest] = <[Pattern; 4]>::default();
        let (time_ns, node, from, to) = Default::default();
        let line = Line { number, time_ns, node, event: Event::State, from, to, input, before, state, rest };
        let mut draft = Draft { line, has_event: false, problem: None };
        if self.mapping.rules.is_empty() {
            for (key, value) in distinct(members) {
                // Logfmt has no nesting: `state.role=Leader`.
                let (key, path) = key.split_once('.').map_or((key, None), |(key, path)| (key, Some(path)));
                let path = path.map(|path| FieldPath::default().join_within_limit(path)).transpose()?;
                let key = word("key", key, &Key::WORDS).map_err(LineError::UnknownKey)?;
                self.assign(&mut draft, key, &path.unwrap_or_default(), value)?;
            }
        }
        let is_kept = self.apply_rules(&mut draft, json);
        let line = draft.line;
        if let Some(node) = line.node {
            for (holds, rule) in self.previous[node].iter_mut().zip(&self.mapping.rules) {
                *holds = rule.previous.iter().all(|one| one.holds(json));
            }
        }
        let is_silent = line.event == Event::State && line.state.is_empty() && line.rest.is_empty();
        let fate = match (is_kept, is_silent) {
            (false, _) => Fate::Skipped,
            (true, true) => Fate::Silent,
            (true, false) => Fate::Checked,
        };
        self.usage.observe(number, json, fate);
        if !is_kept {
            return Ok(None);
        }
        // The line of another program may have a field with the same name.
        if let Some(problem) = draft.problem.filter(|_| !is_silent || *form == Form::Json) {
            return Err(problem);
        }
        if matches!(line.event, Event::State | Event::Send) && !line.before.is_empty() {
            return Err(LineError::NeedlessBefore { event: line.event.word() });
        }
        let has_input = !line.input.is_empty() || line.from.is_some() || line.to.is_some();
        if matches!(line.event, Event::State | Event::Crash | Event::Restart) && has_input {
            return Err(LineError::NeedlessInput { event: line.event.word() });
        }
        Ok((!is_silent).then_some(line))
    }

    /// Whether the mapping is about a line that is no plain JSON. A rule with only constants would take any line.
    fn is_meant(&self, json: &Parsed<'_>, members: &[(Cow<'_, str>, Parsed<'_>)], form: &Form) -> bool {
        if self.mapping.rules.is_empty() {
            let is_key = |key: &str| Key::WORDS.iter().any(|(word, _)| key.split('.').next() == Some(word));
            return *form == Form::Pairs && members.iter().any(|(key, _)| is_key(key));
        }
        let has = |field: &FieldPath| !ADDED_FIELDS.contains(&field.keys()[0].as_str()) && field.find(json).is_some();
        self.mapping.rules.iter().any(|rule| match rule.when[..] {
            [] => rule.assignments.iter().filter_map(|one| one.value.field()).any(has),
            _ => rule.when.iter().all(|one| one.holds(json)),
        })
    }

    /// The nodes that the mapping does not name: the log's name, and the model's.
    pub(in crate::logs) fn new_nodes(&self) -> Vec<(String, String)> {
        self.new_nodes.iter().map(|(name, node)| (name.clone(), self.names.nodes[*node].clone())).collect()
    }

    /// The first node of the model that has no name in the log.
    pub(in crate::logs) fn free_node(&self) -> Option<usize> {
        (0..self.names.nodes.len()).find(|node| {
            !self.new_nodes.values().any(|taken| taken == node)
                && !self.mapping.names.values().any(|taken| *taken == self.names.nodes[*node])
        })
    }

    /// Gives a free node this name, unless the name is known. Without a free node, no run explains its line.
    pub(in crate::logs) fn add_node(&mut self, name: &Json) {
        let _ = self.node(&Parsed::of(name));
    }

    pub(in crate::logs) fn usage(&self) -> &Usage<'m> {
        &self.usage
    }

    /// Returns `false` if a rule skips the line.
    fn apply_rules(&mut self, draft: &mut Draft, json: &Parsed<'_>) -> bool {
        let tested: Vec<_> = self.tested.iter().map(|field| field.find(json)).collect();
        for (rule_ix, rule) in self.mapping.rules.iter().enumerate() {
            let follows = rule.previous.is_empty() || draft.line.node.is_some_and(|node| self.previous[node][rule_ix]);
            let mut when = rule.when.iter().zip(&self.tested_ixs[rule_ix]);
            if !follows || !when.all(|(one, ix)| one.accepts(tested[*ix].as_deref())) {
                continue;
            }
            if rule.skip {
                return false;
            }
            self.usage.apply(rule_ix);
            let values = rule.when.iter().zip(&self.tested_ixs[rule_ix]).filter(|(one, _)| !one.sentences.is_empty());
            let captures: Vec<_> =
                values.filter_map(|(one, ix)| one.captures(tested[*ix].as_deref()?)).flatten().collect();
            for (assignment_ix, Assignment { key, path, value }) in rule.assignments.iter().enumerate() {
                let value = match value {
                    Expression::Literal(literal) => Some(Cow::Owned(Parsed::of(literal))),
                    Expression::Field(field) => match captures.iter().find(|(name, _)| field.keys() == [*name]) {
                        Some((_, text)) => Some(Cow::Owned(Parsed::String(Cow::Borrowed(text)))),
                        None => field.find(json),
                    },
                };
                self.usage.apply(rule_ix)[assignment_ix] |= value.is_some();
                if let Some(Err(problem)) = value.map(|value| self.assign(draft, *key, path, &value)) {
                    draft.problem.get_or_insert(problem);
                }
            }
        }
        true
    }

    fn assign(&mut self, draft: &mut Draft, key: Key, path: &FieldPath, value: &Parsed<'_>) -> Result<(), LineError> {
        let line = &mut draft.line;
        let extent = self.extent;
        match key {
            Key::Node | Key::From | Key::To | Key::Time | Key::Event if matches!(value, Parsed::Null) => return Ok(()),
            Key::Node => line.node = Some(self.node(value)?),
            Key::From => line.from = Some(self.node(value)?),
            Key::To => line.to = Some(self.node(value)?),
            Key::Time => {
                let unit_ns = self.mapping.time_unit_ns.unwrap_or(SECOND_NS);
                let text = value.as_str().map_or_else(|| Cow::Owned(value.to_json().to_string()), Cow::Borrowed);
                line.time_ns = Some(nanoseconds(&text, unit_ns)?);
            }
            Key::Event => {
                let name = text(self.values.intern(value));
                let name = self.mapping.names.get(&*name).map_or(&*name, String::as_str);
                (line.event, draft.has_event) = (word("event", name, &Event::WORDS)?, true);
            }
            Key::Message | Key::Timer | Key::Choice | Key::Fields => {
                line.input.require(path, value, extent, &mut self.values)?;
            }
            Key::Before => line.before.require(path, value, extent, &mut self.values)?,
            Key::State => line.state.require(path, value, extent, &mut self.values)?,
            Key::Saved => line.rest.require(&path.within("saved"), value, extent, &mut self.values)?,
            Key::Timers | Key::Choices => {
                let key = if key == Key::Timers { "timers" } else { "choices" };
                let extent = if path.keys().is_empty() { Extent::Set } else { extent };
                line.rest.require(&path.within(key), value, extent, &mut self.values)?;
            }
        }
        if !draft.has_event {
            line.event = match key {
                Key::From | Key::To | Key::Message => Event::Message,
                Key::Timer => Event::Timeout,
                Key::Choice => Event::Choose,
                Key::Before | Key::Fields if line.event == Event::State => Event::Step,
                _ => line.event,
            };
        }
        Ok(())
    }

    fn node(&mut self, name: &Parsed<'_>) -> Result<usize, LineError> {
        let name = self.values.intern(name);
        let names = self.names;
        if let Some(node) = names.node(name) {
            return Ok(node);
        }
        let name = Arc::clone(name);
        let name = text(&name);
        let mapped = self.mapping.names.get(&*name);
        let free = || self.free_node().filter(|_| self.mapping.takes_new_nodes && mapped.is_none());
        if let Some(node) = self.new_nodes.get(&*name).copied().or_else(free) {
            self.new_nodes.insert(name.into_owned(), node);
            return Ok(node);
        }
        let (name, known) = (name.into_owned(), names.nodes.to_vec());
        let problem = match mapped {
            Some(mapped) => LineError::UnknownMappedNode { name, mapped: mapped.clone(), known },
            None if self.mapping.takes_new_nodes => LineError::NoNodeLeft { name },
            None => UnknownName { noun: "node", name, known }.into(),
        };
        Err(names
            .sizes
            .iter()
            .fold(problem, |cause, parameter| LineError::TooFewNodes { cause: Box::new(cause), parameter }))
    }
}

fn text(value: &Json) -> Cow<'_, str> {
    value.as_str().map_or_else(|| Cow::Owned(value.to_string()), Cow::Borrowed)
}

pub(in crate::logs) fn word<T: Copy>(noun: &'static str, name: &str, words: &[(&str, T)]) -> Result<T, UnknownName> {
    let found = words.iter().find(|(word, _)| is_same(word, name)).map(|(_, meaning)| *meaning);
    let known = || words.iter().map(|(word, _)| (*word).to_owned()).collect();
    found.ok_or_else(|| UnknownName { noun, name: name.to_owned(), known: known() })
}
