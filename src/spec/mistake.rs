//! Errors in a spec, with their positions.

use std::fmt;
use std::ops::Range;

/// A source text and its name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Source {
    /// Its file, as it was named on the command line.
    pub name: String,
    /// The full text.
    pub text: String,
    /// Whether it was built from command-line options. Its line numbers are then meaningless to the user.
    pub from_options: bool,
}

/// A position in a [`Source`], counted from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    /// The line.
    pub line: usize,
    /// The column, in characters.
    pub column: usize,
}

impl Source {
    /// A file.
    pub fn file(name: impl Into<String>, text: impl Into<String>) -> Self {
        Self { name: name.into(), text: text.into(), from_options: false }
    }

    /// The position of a byte offset, which may be the end of the text.
    pub fn place(&self, byte: usize) -> Place {
        Lines::of(&self.text).place(self, byte)
    }

    /// The text of a span. Offsets are clamped to the text and rounded down to character boundaries.
    pub fn slice(&self, span: &Range<usize>) -> &str {
        let start = self.text.floor_char_boundary(span.start);
        let end = self.text.floor_char_boundary(span.end);
        &self.text[start..end.max(start)]
    }

    /// The line with the given number, without the line ending.
    pub fn line(&self, number: usize) -> &str {
        Lines::of(&self.text).line(self, number)
    }
}

/// The offset of each line, for repeated position lookups.
#[derive(Clone, Debug)]
pub(crate) struct Lines {
    starts: Vec<usize>,
}

impl Lines {
    pub(crate) fn of(text: &str) -> Self {
        Self { starts: [0].into_iter().chain(text.match_indices('\n').map(|(end, _)| end + 1)).collect() }
    }

    /// The number of the line that contains a byte.
    pub(crate) fn number(&self, byte: usize) -> usize {
        self.starts.partition_point(|start| *start <= byte)
    }

    /// The position of a byte in `source`, which must be the indexed text.
    pub(crate) fn place(&self, source: &Source, byte: usize) -> Place {
        let line = self.number(byte.min(source.text.len()));
        Place { line, column: source.slice(&(self.starts[line - 1]..byte)).chars().count() + 1 }
    }

    /// A line of `source`, which must be the indexed text, without the line ending.
    pub(crate) fn line<'s>(&self, source: &'s Source, number: usize) -> &'s str {
        let start = self.starts.get(number - 1).copied().unwrap_or(source.text.len());
        source.text[start..].lines().next().unwrap_or_default()
    }
}

/// An error with its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    /// The offending bytes.
    pub span: Range<usize>,
    /// What is wrong.
    pub wrong: String,
    /// What was expected there.
    pub expected: String,
    /// The known name that is nearest to the wrong one.
    pub nearest: Option<String>,
}

/// All errors in one source, ordered by position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistakes {
    /// The source.
    pub source: Source,
    /// The errors; at least one.
    pub mistakes: Vec<Mistake>,
}

impl Mistakes {
    /// The most mistakes that a run reports. A generated spec can have one mistake in each of thousands of checks.
    pub(crate) const REPORTED_MAX: usize = 20;
}

/// One line for each mistake: `file:line:column: what is wrong; what was expected`.
impl fmt::Display for Mistakes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines = Lines::of(&self.source.text);
        for (n, mistake) in self.mistakes.iter().enumerate() {
            if n > 0 {
                writeln!(f)?;
            }
            let Place { line, column } = lines.place(&self.source, mistake.span.start);
            write!(f, "{}:{line}:{column}: {}", self.source.name, mistake.wrong)?;
            if !mistake.expected.is_empty() {
                write!(f, "; {}", mistake.expected.replace('\n', "; "))?;
            }
            if let Some(nearest) = &mistake.nearest {
                write!(f, "; did you mean `{nearest}`?")?;
            }
        }
        Ok(())
    }
}

impl std::error::Error for Mistakes {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn places_are_counted_from_one_in_characters() {
        let source = Source::file("x", "ab\nçd\n");
        let place = |byte| (source.place(byte).line, source.place(byte).column);
        assert_eq!((place(0), place(2), place(3)), ((1, 1), (1, 3), (2, 1)));
        assert_eq!((place(5), place(6), place(7)), ((2, 2), (2, 3), (3, 1)));
        assert_eq!((source.line(2), source.line(3)), ("çd", ""));
    }
}
