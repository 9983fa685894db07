//! Where the records of a log are.

use std::io::BufRead;

use super::error::LogError;
use super::text::notation::JSON;
use super::text::records::Records;

/// Where a record of a log is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Place {
    file: Option<(usize, String)>,
    line: usize,
    /// How many records of the file precede it. A line may have several.
    pub(super) record: usize,
}

impl Place {
    /// The index and the name of its file; `None` unless the log was [read](super::Log::read) from files.
    pub fn file(&self) -> Option<(usize, &str)> {
        self.file.as_ref().map(|(ix, name)| (*ix, name.as_str()))
    }

    /// The line in which it begins, from 1.
    pub fn line(&self) -> usize {
        self.line
    }

    /// Reads the record again from the start of its file, because a log does not keep its text.
    pub fn text(&self, file: &mut dyn BufRead) -> Option<String> {
        let mut records = Records::new(file, &JSON);
        for _ in 0..self.record {
            records.next().ok()??;
        }
        Some(records.next().ok()??.1.lines().map(str::trim).collect::<Vec<_>>().join(" "))
    }

    pub(super) fn error(&self, problem: String) -> LogError {
        LogError::Line { number: self.line, problem }.in_file(self.file().map(|(_, name)| name))
    }
}

/// The places of all records, which are numbered from 0 through all files.
#[derive(Clone, Debug, Default)]
pub(super) struct Places {
    count: usize,
    /// The number of the first record, and the name.
    files: Vec<(usize, String)>,
    /// The number and the line of each record that is not in the line after its predecessor.
    jumps: Vec<(usize, usize)>,
}

impl Places {
    pub(super) fn begin_file(&mut self, name: &str) {
        self.files.push((self.count, name.to_owned()));
    }

    /// The number of the next record.
    pub(super) fn add(&mut self, line: usize) -> usize {
        if self.jumps.last().is_none_or(|(first, at)| at.checked_add(self.count - first) != Some(line)) {
            self.jumps.push((self.count, line));
        }
        self.count += 1;
        self.count - 1
    }

    pub(super) fn get(&self, number: usize) -> Place {
        let (first, line) = self.jumps[self.jumps.partition_point(|(first, _)| *first <= number) - 1];
        let file = self.files.iter().enumerate().rfind(|(_, (first, _))| *first <= number);
        Place {
            file: file.map(|(ix, (_, name))| (ix, name.clone())),
            line: line + (number - first),
            record: number - file.map_or(0, |(_, (first, _))| *first),
        }
    }

    pub(super) fn file_names(&self) -> impl Iterator<Item = &str> {
        self.files.iter().map(|(_, name)| name.as_str())
    }
}
