//! Which list of a node does its lane show?
//!
//! In Figure 8 of Raft, the point is which server has which entry. So the lanes show a box for each:
//!
//! ```text
//! server0        server1        server2
//! log [term 1]   log [term 2]   log empty
//! ```
//!
//! No model declares its log, and the name of a field means nothing. A *log* is a list, or a map with numbers as keys,
//! that several nodes have in all their states, and whose length differs within the run. A list of nodes is a tally, and no
//! log. Of several logs, the lanes show one that the property reads, and then the one that loses the fewest entries.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use quorate_core::trace::Labels;
use serde::Serialize;
use serde_json::Value as Json;

use crate::report::viewer::run_view::RunView;
use crate::report::viewer::words::cut;

/// A longer log shows its last entries.
const ENTRIES_MAX: usize = 4;
const ENTRY_CHARS_MAX: usize = 14;

/// The log of one node after one row.
#[derive(Debug, Serialize)]
pub(crate) struct ShownLog {
    pub(crate) row: usize,
    pub(crate) lane: usize,
    /// The name of its field.
    pub(crate) name: String,
    /// How many entries come before those that are shown.
    pub(crate) omitted: usize,
    /// The text of each entry, and a number that equal entries share.
    pub(crate) entries: Vec<(String, usize)>,
}

/// An element of a list, or an entry of a map with its key.
type LogEntry<'a> = (Option<&'a str>, &'a Json);

/// A field that may be a log.
#[derive(Default)]
struct Candidate<'a> {
    /// By lane: its entries at the start, and after each row that changes them.
    versions: BTreeMap<usize, Vec<(usize, Vec<LogEntry<'a>>)>>,
}

/// The log of each lane where it changes, and of all lanes at both ends of the run.
pub(super) fn shown_logs(run: &RunView, labels: &Labels) -> Vec<ShownLog> {
    let logs = candidates(run).into_iter().filter(|(_, candidate)| candidate.is_log(&run.nodes));
    let best = logs.min_by_key(|(name, log)| {
        let is_read = labels.fields_read().iter().any(|field| field == name);
        (
            !is_read,
            log.shrink_count(),
            log.changes_unnoticed(labels),
            Reverse(log.lists().map(<[_]>::len).sum::<usize>()),
        )
    });
    best.map(|(name, log)| log.shown(name, run)).unwrap_or_default()
}

/// By name: the lists that a node has in all its states.
fn candidates(run: &RunView) -> BTreeMap<&str, Candidate<'_>> {
    let mut all: BTreeMap<&str, Candidate<'_>> = BTreeMap::new();
    for lane in 0..run.nodes.len() {
        let mut rows = Vec::from_iter(0..run.states.len());
        rows.dedup_by_key(|row| run.states[*row].nodes[lane]);
        let states = Vec::from_iter(rows.iter().filter_map(|row| Some((*row, lists_in(live_state(run, *row, lane)?)))));

        for name in states.first().into_iter().flat_map(|(_, lists)| lists.keys()) {
            let versions = states.iter().map(|(row, lists)| Some((*row, lists.get(name)?.clone())));
            if let Some(mut versions) = versions.collect::<Option<Vec<_>>>() {
                versions.dedup_by(|later, earlier| later.1 == earlier.1);
                all.entry(name).or_default().versions.insert(lane, versions);
            }
        }
    }
    all
}

/// The state of a node, unless it is down or has failed.
fn live_state(run: &RunView, row: usize, lane: usize) -> Option<&Json> {
    let node = run.node(row, lane);
    node.get("state").filter(|_| node.get("panic").is_none())
}

/// The lists and the maps with numbers as keys in the fields of a record, at any depth.
fn lists_in(record: &Json) -> BTreeMap<&str, Vec<LogEntry<'_>>> {
    let mut lists = BTreeMap::new();
    for (name, value) in record.as_object().into_iter().flatten() {
        match value {
            Json::Array(items) => {
                lists.insert(name.as_str(), items.iter().map(|item| (None, item)).collect());
            }
            Json::Object(map) if map.keys().all(|key| key.parse::<u64>().is_ok()) => {
                lists.insert(name.as_str(), map.iter().map(|(key, item)| (Some(key.as_str()), item)).collect());
            }
            _ => lists.extend(lists_in(value)),
        }
    }
    lists
}

impl<'a> Candidate<'a> {
    fn lists(&self) -> impl Iterator<Item = &[LogEntry<'a>]> {
        self.versions.values().flatten().map(|(_, entries)| entries.as_slice())
    }

    fn is_log(&self, nodes: &[String]) -> bool {
        // A tuple or a vector clock always has the same length.
        let has_one_length = self.lists().map(<[_]>::len).min() == self.lists().map(<[_]>::len).max();
        let is_tally =
            self.lists().flatten().all(|(key, item)| key.is_none() && nodes.iter().any(|node| *item == node));
        self.versions.len() > 1 && !has_one_length && !is_tally
    }

    /// How many steps make it shorter. A buffer does that more often than a log.
    fn shrink_count(&self) -> usize {
        let changes = self.versions.values().flat_map(|versions| versions.windows(2));
        changes.filter(|pair| pair[1].1.len() < pair[0].1.len()).count()
    }

    /// Whether it changes in a step that the property does not notice.
    fn changes_unnoticed(&self, labels: &Labels) -> bool {
        let mut changes = self.versions.values().flat_map(|versions| versions.iter().skip(1));
        changes.any(|(row, _)| labels.traits().get(row - 1).is_some_and(|step| !step.is_read))
    }

    fn shown(&self, name: &str, run: &RunView) -> Vec<ShownLog> {
        let mut distinct = Vec::new();
        for entry in self.lists().flat_map(last_entries) {
            if !distinct.contains(entry) {
                distinct.push(*entry);
            }
        }
        let texts = entry_texts(&distinct);

        let last_row = run.steps.len();
        let starts_empty = self.versions.values().all(|versions| versions[0].1.is_empty());
        let mut shown = Vec::new();
        for (&lane, versions) in &self.versions {
            let mut by_row = BTreeMap::from_iter(versions.iter().skip(starts_empty.into()).map(|(row, it)| (*row, it)));
            if live_state(run, last_row, lane).is_some() {
                by_row.extend(versions.last().map(|(_, entries)| (last_row, entries)));
            }

            for (row, all) in by_row {
                let numbers = last_entries(all).iter().filter_map(|entry| distinct.iter().position(|it| it == entry));
                let entries = Vec::from_iter(numbers.map(|number| (texts[number].clone(), number)));
                shown.push(ShownLog { row, lane, name: name.to_owned(), omitted: all.len() - entries.len(), entries });
            }
        }
        shown
    }
}

fn last_entries<'l, 'a>(entries: &'l [LogEntry<'a>]) -> &'l [LogEntry<'a>] {
    &entries[entries.len().saturating_sub(ENTRIES_MAX)..]
}

/// A short text for each entry: its first field if that distinguishes them, as `term 2` may, and otherwise its values.
fn entry_texts(entries: &[LogEntry<'_>]) -> Vec<String> {
    let first_fields: Option<Vec<String>> = entries.iter().map(|(_, item)| first_field(item)).collect();
    let telling = first_fields.filter(|texts| texts.iter().enumerate().all(|(ix, text)| !texts[..ix].contains(text)));
    let texts = telling.unwrap_or_else(|| entries.iter().map(|(_, item)| scalars(item).join(" ")).collect());

    Vec::from_iter(entries.iter().zip(texts).map(|((key, _), text)| {
        let key = key.map(|key| format!("{key}: ")).unwrap_or_default();
        cut(&(key + if text.is_empty() { "none" } else { &text }), ENTRY_CHARS_MAX)
    }))
}

fn first_field(item: &Json) -> Option<String> {
    let (name, value) = item.as_object()?.iter().next()?;
    Some(format!("{name} {}", scalars(value).join(" "))).filter(|text| text.chars().count() <= ENTRY_CHARS_MAX)
}

fn scalars(value: &Json) -> Vec<String> {
    match value {
        Json::Null => Vec::new(),
        Json::String(text) => vec![text.clone()],
        Json::Array(items) => items.iter().flat_map(scalars).collect(),
        Json::Object(fields) => fields.values().flat_map(scalars).collect(),
        Json::Bool(_) | Json::Number(_) => vec![value.to_string()],
    }
}
