//! Reads a TOML document value by value and collects all errors.
//!
//! [`Node`] is the document as a tree, with the span of every key and value. [`Reader`] extracts typed values from it.
//! An invalid value is recorded and treated as absent, so that one run reports every error.

use std::ops::Range;
use std::time::Duration;

use quorate_core::model::FAULTS;
use quorate_core::sort::Arrange;
use toml_edit::{Document, Item, Key, TableLike, Value};

use super::{Lines, Mistake, Mistakes, Source, named, nearest, quantity};
use crate::text::ranking::{Document as Described, Ranking, first_sentence};

/// An error lists up to this many known names. Of more, it shows the best few with their descriptions.
const LISTED_MAX: usize = 8;
const CANDIDATES_MAX: usize = 3;

/// A value with its span.
#[derive(Clone, Debug)]
pub(super) struct Node {
    pub(super) form: Form,
    pub(super) span: Range<usize>,
}

impl Node {
    /// A value that is in no file.
    pub(super) fn of_json(json: &serde_json::Value) -> Self {
        use serde_json::Value as Json;
        let entry = |(key, json): (&String, _)| Entry { key: key.clone(), key_span: 0..0, node: Self::of_json(json) };
        let form = match json {
            Json::Null => Form::Other("null"),
            Json::Bool(flag) => Form::Flag(*flag),
            Json::Number(number) => number.as_i64().map_or(Form::Other("a fraction"), Form::Whole),
            Json::String(text) => Form::Text(text.clone()),
            Json::Array(items) => Form::List(items.iter().map(Self::of_json).collect()),
            Json::Object(members) => Form::Section(members.iter().map(entry).collect()),
        };
        Self { form, span: 0..0 }
    }

    /// The values of a list, or else this value alone.
    pub(super) fn one_or_more(&self) -> &[Node] {
        if let Form::List(nodes) = &self.form { nodes } else { std::slice::from_ref(self) }
    }

    /// The value of a key, if this is a table that has it.
    pub(super) fn entry(&self, key: &str) -> Option<&Node> {
        let Form::Section(entries) = &self.form else { return None };
        entries.iter().find(|entry| entry.key == key).map(|entry| &entry.node)
    }
}

#[derive(Clone, Debug)]
pub(super) enum Form {
    Text(String),
    Whole(i64),
    Flag(bool),
    List(Vec<Node>),
    Section(Vec<Entry>),
    /// A float or a date. Specs use neither.
    Other(&'static str),
}

/// A key with its value.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) key: String,
    pub(super) key_span: Range<usize>,
    pub(super) node: Node,
}

const EXPECTED_OF_SCRIPT: &str = "a model must be executable, and have a `/` in its path, as in `./model`";

/// A fixed set of keywords and their values.
pub(super) type Words<T> = [(&'static str, T)];

pub(super) struct Reader {
    source: Source,
    lines: Lines,
    mistakes: Vec<Mistake>,
}

impl Reader {
    /// Parses the source into a reader and the root of the document. Fails on a TOML syntax error.
    pub(super) fn new(source: Source) -> Result<(Self, Node), Mistakes> {
        match Document::parse(source.text.clone()) {
            Ok(document) => {
                let root = Node { form: Form::Section(entries(document.as_table())), span: 0..0 };
                let lines = Lines::of(&source.text);
                Ok((Self { source, lines, mistakes: Vec::new() }, root))
            }
            Err(error) => {
                let end = source.text.len();
                let span = error.span().unwrap_or(end..end);
                let wrong = "this is not TOML".to_owned();
                let expected = if source.text.starts_with("#!") { EXPECTED_OF_SCRIPT } else { error.message() };
                let mistake = Mistake { span, wrong, expected: expected.to_owned(), nearest: None };
                Err(Mistakes { source, mistakes: vec![mistake] })
            }
        }
    }

    /// Returns `read`, or the errors if any were recorded.
    pub(super) fn finish<T>(mut self, read: Option<T>) -> Result<T, Mistakes> {
        match read {
            Some(read) if self.mistakes.is_empty() => Ok(read),
            _ => {
                self.mistakes.arrange_by_key(|mistake| (mistake.span.start, mistake.span.end));
                // Remove duplicates: the shared keys of a sweep are read once for each cell.
                let mut unique: Vec<Mistake> = Vec::new();
                for mistake in std::mem::take(&mut self.mistakes) {
                    let mut at_this_place = unique.iter().rev().take_while(|other| other.span == mistake.span);
                    if !at_this_place.any(|other| *other == mistake) {
                        unique.push(mistake);
                    }
                }
                Err(Mistakes { source: self.source, mistakes: unique })
            }
        }
    }

    pub(super) fn line_of(&self, span: &Range<usize>) -> usize {
        self.lines.number(span.start)
    }

    /// Records an error.
    pub(super) fn wrong(&mut self, span: &Range<usize>, wrong: impl Into<String>, expected: impl Into<String>) {
        let span = span.clone();
        let wrong = wrong.into();
        let expected = expected.into();
        self.mistakes.push(Mistake { span, wrong, expected, nearest: None });
    }

    /// Records that `name` is not one of `known`.
    pub(super) fn unknown<'k>(
        &mut self,
        span: &Range<usize>,
        noun: &str,
        name: &str,
        known: impl IntoIterator<Item = &'k str>,
    ) {
        let known: Vec<&str> = known.into_iter().collect();
        let expected = match &known[..] {
            [] => "there are none".to_owned(),
            known => format!("known: {}", backticked(known)),
        };
        let nearest = nearest(name, known).map(str::to_owned);
        self.mistakes.push(Mistake {
            span: span.clone(),
            wrong: format!("unknown {noun} `{name}`"),
            expected,
            nearest,
        });
    }

    /// Like [`unknown`](Self::unknown), for names that have descriptions.
    pub(super) fn unknown_among(&mut self, span: &Range<usize>, noun: &str, name: &str, known: &[(&str, &str)]) {
        let names = known.iter().map(|(name, _)| *name);
        if known.len() <= LISTED_MAX || known.iter().all(|(_, about)| about.is_empty()) {
            return self.unknown(span, noun, name, names);
        }

        let command = if noun == "protocol" { "list" } else { "show PROTOCOL" };
        let mut lines = vec![format!("`quorate {command}` lists all")];
        // The command line follows its errors with whole commands instead.
        if !self.source.from_options {
            let ranking = Ranking::new(known.iter().map(|(name, about)| Described { name, about, context: "" }));
            let best = ranking.find(name).into_iter().take(CANDIDATES_MAX).map(|hit| known[hit.ix]);
            lines.splice(..0, best.map(|(name, about)| format!("`{name}`: {}", first_sentence(about))));
        }

        self.mistakes.push(Mistake {
            span: span.clone(),
            wrong: format!("unknown {noun} `{name}`"),
            expected: lines.join("\n"),
            nearest: nearest(name, names).map(str::to_owned),
        });
    }

    pub(super) fn wrong_type(&mut self, node: &Node, expected: &str) {
        self.wrong(&node.span, format!("expected {expected}, found {}", node.form.noun()), "");
    }

    pub(super) fn text<'n>(&mut self, node: &'n Node) -> Option<&'n str> {
        self.text_of(node, "a string")
    }

    /// Reads a string. `expected` describes it in the error message.
    pub(super) fn text_of<'n>(&mut self, node: &'n Node, expected: &str) -> Option<&'n str> {
        let Form::Text(text) = &node.form else {
            self.wrong_type(node, expected);
            return None;
        };
        Some(text)
    }

    /// Reads an integer from 0 to `most`.
    pub(super) fn count(&mut self, node: &Node, most: u64) -> Option<u64> {
        let Form::Whole(whole) = node.form else {
            self.wrong_type(node, "a whole number");
            return None;
        };
        let count = u64::try_from(whole).ok().filter(|count| *count <= most);
        if count.is_none() {
            self.wrong(&node.span, format!("{whole} is out of bounds"), format!("a whole number from 0 to {most}"));
        }
        count
    }

    pub(super) fn duration(&mut self, node: &Node) -> Option<Duration> {
        self.quantity(node, quantity::duration, quantity::DURATION)
    }

    pub(super) fn size(&mut self, node: &Node) -> Option<u64> {
        self.quantity(node, quantity::size, quantity::SIZE)
    }

    fn quantity<T>(&mut self, node: &Node, read: fn(&str) -> Result<T, String>, expected: &str) -> Option<T> {
        let text = self.text_of(node, expected)?;
        let quantity = read(text).ok();
        if quantity.is_none() {
            self.wrong(&node.span, format!("expected {expected}, found \"{text}\""), "");
        }
        quantity
    }

    pub(super) fn flag(&mut self, node: &Node) -> Option<bool> {
        let Form::Flag(flag) = node.form else {
            self.wrong_type(node, "true or false");
            return None;
        };
        Some(flag)
    }

    /// Reads one of a fixed set of keywords.
    pub(super) fn word<T: Copy>(&mut self, node: &Node, noun: &str, words: &Words<T>) -> Option<T> {
        let known: Vec<&str> = words.iter().map(|(word, _)| *word).collect();
        let text = self.text_of(node, &format!("one of {}", quoted(&known)))?;
        let meant = named(text, known.iter().copied());
        if meant.is_none() {
            self.unknown(&node.span, noun, text, known);
        }
        words.iter().find(|(word, _)| Some(*word) == meant).map(|(_, meaning)| *meaning)
    }

    /// The values of a list. Empty if the node is not a list.
    pub(super) fn list<'n>(&mut self, node: &'n Node) -> &'n [Node] {
        let Form::List(nodes) = &node.form else {
            self.wrong_type(node, "a list");
            return &[];
        };
        nodes
    }

    /// Reads a list of distinct names from `known`.
    pub(super) fn names(&mut self, node: &Node, noun: &str, known: &[&str]) -> Vec<String> {
        self.described_names(node, noun, &Vec::from_iter(known.iter().map(|name| (*name, ""))))
    }

    /// Like [`names`](Self::names), for names that have descriptions.
    pub(super) fn described_names(&mut self, node: &Node, noun: &str, known: &[(&str, &str)]) -> Vec<String> {
        let mut names: Vec<String> = Vec::new();
        for member in self.list(node) {
            let Some(text) = self.text(member) else { continue };
            let Some(name) = named(text, known.iter().map(|(name, _)| *name)) else {
                self.unknown_among(&member.span, noun, text, known);
                continue;
            };
            if names.iter().any(|other| other == name) {
                self.wrong(&member.span, format!("duplicate {noun} `{name}`"), "each at most once");
            } else {
                names.push(name.to_owned());
            }
        }
        names
    }

    /// Reads a table and records an error for each unknown key. `None` if the node is not a table.
    pub(super) fn section<'n>(&mut self, node: &'n Node, known: &'static [&'static str]) -> Option<Section<'n>> {
        let section = Section { known, ..self.open_section(node)? };
        for entry in section.entries.iter().filter(|entry| !known.contains(&entry.key.as_str())) {
            let meant = nearest(&entry.key, known.iter().copied().chain(FAULTS.map(|fault| fault.key)));
            match meant.filter(|key| known.contains(&"faults") && !known.contains(key)) {
                Some(fault) => self.mistakes.push(Mistake {
                    span: entry.key_span.clone(),
                    wrong: format!("unknown key `{}`", entry.key),
                    expected: "a fault belongs in the table `faults`".to_owned(),
                    nearest: Some(format!("faults.{fault}")),
                }),
                None => self.unknown(&entry.key_span, "key", &entry.key, known.iter().copied()),
            }
        }
        Some(section)
    }

    /// Reads a table whose keys the caller validates.
    pub(super) fn open_section<'n>(&mut self, node: &'n Node) -> Option<Section<'n>> {
        let Form::Section(entries) = &node.form else {
            self.wrong_type(node, "a table");
            return None;
        };
        Some(Section { entries, span: node.span.clone(), known: &[] })
    }
}

/// The entries of a table.
pub(super) struct Section<'n> {
    pub(super) entries: &'n [Entry],
    pub(super) span: Range<usize>,
    /// The valid keys. Empty if the caller validates them.
    known: &'static [&'static str],
}

impl<'n> Section<'n> {
    pub(super) fn entry(&self, key: &str) -> Option<&'n Entry> {
        self.entries.iter().find(|entry| entry.key == key)
    }

    pub(super) fn get(&self, key: &str) -> Option<&'n Node> {
        self.entry(key).map(|entry| &entry.node)
    }

    /// The value of a required key. A misspelt key already has an error and does not get a second one.
    pub(super) fn required(&self, reader: &mut Reader, key: &str, whose: &str) -> Option<&'n Node> {
        let node = self.get(key);
        let unknown = |entry: &&Entry| !self.known.contains(&entry.key.as_str());
        let meant = |entry: &Entry| nearest(&entry.key, self.known.iter().copied()) == Some(key);
        if node.is_none() && !self.entries.iter().filter(unknown).any(meant) {
            reader.wrong(&self.span, format!("{whose} has no `{key}`"), "");
        }
        node
    }
}

impl Form {
    fn noun(&self) -> &'static str {
        match self {
            Self::Text(_) => "a string",
            Self::Whole(_) => "a whole number",
            Self::Flag(true) => "true",
            Self::Flag(false) => "false",
            Self::List(_) => "a list",
            Self::Section(_) => "a table",
            Self::Other(noun) => noun,
        }
    }
}

/// Formats values as TOML strings for a message: `"a"`, `"b"`.
pub(super) fn quoted(values: &[&str]) -> String {
    values.iter().map(|value| format!("\"{value}\"")).collect::<Vec<_>>().join(", ")
}

/// Formats names for a message: "`a`, `b`".
pub(super) fn backticked(names: &[&str]) -> String {
    names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}

fn entries(table: &dyn TableLike) -> Vec<Entry> {
    let pairs = table.iter().filter_map(|(key, _)| table.get_key_value(key));
    pairs.filter(|(_, item)| !item.is_none()).map(|(key, item)| entry(key, item)).collect()
}

fn entry(key: &Key, item: &Item) -> Entry {
    let key_span = key.span().unwrap_or(0..0);
    // A table defined only by dotted keys has no span.
    let span = item.span().unwrap_or_else(|| key_span.clone());
    let form = match item {
        Item::None => Form::Section(Vec::new()),
        Item::Value(value) => form(value),
        Item::Table(table) => Form::Section(entries(table)),
        Item::ArrayOfTables(tables) => {
            let node = |table: &toml_edit::Table| Node {
                form: Form::Section(entries(table)),
                span: table.span().unwrap_or_else(|| key_span.clone()),
            };
            Form::List(tables.iter().map(node).collect())
        }
    };
    Entry { key: key.get().to_owned(), key_span, node: Node { form, span } }
}

fn form(value: &Value) -> Form {
    match value {
        Value::String(text) => Form::Text(text.value().clone()),
        Value::Integer(whole) => Form::Whole(*whole.value()),
        Value::Boolean(flag) => Form::Flag(*flag.value()),
        Value::Float(_) => Form::Other("a decimal number"),
        Value::Datetime(_) => Form::Other("a date"),
        Value::InlineTable(table) => Form::Section(entries(table)),
        Value::Array(values) => {
            let node = |value: &Value| Node { form: form(value), span: value.span().unwrap_or(0..0) };
            Form::List(values.iter().map(node).collect())
        }
    }
}
