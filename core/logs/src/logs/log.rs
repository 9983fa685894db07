//! Reads a log, and orders its lines.

use std::io::BufRead;
use std::sync::Arc;
use std::time::Duration;

use quorate_system::sort::Arrange;
use rustc_hash::FxHashMap;
use serde_json::Value as Json;

use super::error::LogError;
use super::lines::{Head, Lines};
use super::model::Model;
use super::place::Place;
use super::reader::{Reader, Skipped, Summary};
use super::text::time::{DAY_NS, Omission};

/// A time in seconds beyond this, in the year 4707, is probably in another unit.
const TIME_MAX_NS: i128 = 1_000_000 * DAY_NS;

/// A log in the terms of one [`Model`].
#[derive(Clone, Debug)]
pub struct Log {
    /// In the order of the files, or of time if there is a skew.
    pub(super) lines: Arc<Lines>,
    pub(super) begins_midway: bool,
    skew_ns: Option<i128>,
    has_time_unit: bool,
    summary: Summary,
}

/// The lines that a run has explained.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Cursor {
    /// The index of the first line that is not explained.
    pub(super) next: usize,
    /// The indices of later lines that are explained, ascending.
    pub(super) ahead: Vec<usize>,
}

impl Cursor {
    pub(super) fn has(&self, line_ix: usize) -> bool {
        line_ix < self.next || self.ahead.contains(&line_ix)
    }

    pub(super) fn with(&self, line_ix: usize) -> Self {
        let Self { mut next, mut ahead } = self.clone();
        if line_ix == next {
            let adjacent = ahead.iter().zip(next + 1..).take_while(|(one, other)| *one == other).count();
            ahead.drain(..adjacent);
            next += 1 + adjacent;
        } else {
            ahead.insert(ahead.partition_point(|other| *other < line_ix), line_ix);
        }
        Self { next, ahead }
    }
}

impl Log {
    /// Reads a log in any of the formats: JSON lines, an array, logfmt or plain text.
    ///
    /// # Errors
    /// If a line is invalid, a name in the mapping is misspelt, or no line says anything that can be checked.
    pub fn parse(model: &Model, text: &str) -> Result<Self, LogError> {
        let mut reader = Reader::new(model);
        reader.read(None, &mut text.as_bytes())?;
        Self::new(model, reader)
    }

    /// Reads files one after the other, each with its name. Their text is not kept. [`with_skew`](Self::with_skew)
    /// merges them by time.
    ///
    /// # Errors
    /// As [`parse`](Self::parse), and if a file cannot be read.
    pub fn read<'f>(
        model: &Model,
        files: impl IntoIterator<Item = (&'f str, &'f mut dyn BufRead)>,
    ) -> Result<Self, LogError> {
        let mut reader = Reader::new(model);
        files.into_iter().try_for_each(|(name, input)| reader.read(Some(name), input))?;
        Self::new(model, reader)
    }

    /// Reads lines that are already parsed, each with the number by which reports refer to it.
    ///
    /// # Errors
    /// As [`parse`](Self::parse).
    pub fn from_json(model: &Model, lines: impl IntoIterator<Item = (usize, Json)>) -> Result<Self, LogError> {
        let mut reader = Reader::new(model);
        lines.into_iter().try_for_each(|(number, json)| reader.add_json(number, &json))?;
        Self::new(model, reader)
    }

    fn new(model: &Model, reader: Reader<'_>) -> Result<Self, LogError> {
        let (lines, summary) = reader.finish()?;
        Ok(Self {
            lines: Arc::new(lines),
            begins_midway: false,
            skew_ns: None,
            has_time_unit: model.mapping.time_unit_ns.is_some(),
            summary,
        })
    }

    /// Orders the lines by time. Lines of different nodes that are at most `skew` apart may have happened in either
    /// order. The lines of one node keep their order, even if its clock jumps back.
    ///
    /// # Errors
    /// If a line has no time or no node, or the times cannot be compared.
    pub fn with_skew(mut self, skew: Duration) -> Result<Self, LogError> {
        let heads = &mut Arc::make_mut(&mut self.lines).heads;
        let mut clocks = FxHashMap::default();
        let omission = heads[0].time_ns().map(Omission::of);
        for line in heads.iter_mut() {
            let error = |problem: &str| Err(self.summary.places.get(line.number).error(problem.to_owned()));
            let (Some(node), Some(time)) = (line.node(), line.time_ns()) else {
                return error("with a skew or several files, every line needs a `node` and a `time`");
            };
            let clock = clocks.entry(node).or_insert(time);
            if Some(Omission::of(time)) != omission {
                return error("only some times have a year or a date, so they cannot be compared");
            }
            if omission != Some(Omission::Nothing) && *clock - time > DAY_NS / 2 {
                return error("the time starts again, and has no year or date that shows how much later it is");
            }
            if time > TIME_MAX_NS && !self.has_time_unit && !skew.is_zero() {
                return error("the time is too large for seconds; set `time_unit` in the mapping");
            }
            *clock = time.max(*clock);
            line.set_time(*clock);
        }
        heads.arrange_by_key(Head::time_ns);
        Ok(Self { skew_ns: Some(skew.as_nanos() as i128), ..self })
    }

    /// Lets each node take any steps before its first line, even of events that are `complete`.
    #[must_use]
    pub fn midway(self) -> Self {
        Self { begins_midway: true, ..self }
    }

    /// The number of lines that are checked.
    pub fn checked(&self) -> usize {
        self.lines.len()
    }

    /// The number of lines that the mapping skips, that say nothing about the model, or that are damaged.
    pub fn skipped(&self) -> usize {
        self.summary.skipped
    }

    /// The first of them that is damaged; without one, the first that is no JSON; without one, the first of all.
    pub fn first_skipped(&self) -> Option<&Skipped> {
        self.summary.first_skipped.as_ref()
    }

    /// The fields that a rule of the mapping asks for, and that none of its lines has.
    pub fn missing_fields(&self) -> &[String] {
        &self.summary.missing_fields
    }

    /// The rules of the mapping that match no line, each in words.
    pub fn unused_rules(&self) -> &[String] {
        &self.summary.unused_rules
    }

    /// The nodes that the mapping does not name: the log's name, and the model's.
    pub fn new_nodes(&self) -> &[(String, String)] {
        &self.summary.new_nodes
    }

    /// The names of the files that were [read](Self::read).
    pub fn file_names(&self) -> impl Iterator<Item = &str> {
        self.summary.places.file_names()
    }

    /// Whether a damaged line may come before the line with this index.
    pub(super) fn has_damage_before(&self, line_ix: usize) -> bool {
        self.summary
            .undamaged
            .iter()
            .any(|before| !self.lines.heads[line_ix..].iter().any(|line| before.contains(&line.number)))
    }

    pub(super) fn place(&self, number: usize) -> Place {
        self.summary.places.get(number)
    }

    /// The indices of the lines that may come next, earliest first.
    pub(super) fn candidates<'a>(&'a self, cursor: &'a Cursor) -> impl Iterator<Item = usize> + 'a {
        let heads = &self.lines.heads;
        let latest = heads[cursor.next].time_ns().zip(self.skew_ns).map(|(time, skew)| time.saturating_add(skew));
        let mut nodes = Vec::new();
        (cursor.next..self.lines.len())
            .take_while(move |ix| *ix == cursor.next || latest.is_some() && heads[*ix].time_ns() <= latest)
            .filter(move |ix| {
                let node = heads[*ix].node();
                let is_first = !nodes.contains(&node) && cursor.ahead.binary_search(ix).is_err();
                nodes.extend(is_first.then_some(node));
                is_first
            })
    }
}
