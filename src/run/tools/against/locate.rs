//! Which changed lines account for a new violation?
//!
//! A line is blamed only on evidence. Suppose that an edit has three hunks. If the model's code fails in one, that one
//! is blamed. Otherwise a model in a file runs again with each hunk undone. If only the second cures the violation, it
//! is blamed. If two do, either may have the mistake, or merely switch on the code that has it. Then none is blamed,
//! and the report has the declaration of the property and all three places.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde::Serialize;

use super::version::Version;
use crate::run::tools::source::hunks::{Hunk, with_old_lines};
use crate::run::tools::source::{ModelSource, Texts};

/// The most versions that are tried for one violation.
const TRIALS_MAX: usize = 24;

/// The differences between the sources of two versions.
#[derive(Default)]
pub(crate) struct Edits {
    /// The folder that the hunks name their files from, as seen from the working directory.
    pub(crate) folder: PathBuf,
    pub(crate) hunks: Vec<Hunk>,
    /// The sources of the new version, as far as they are at hand.
    pub(crate) texts: Texts,
    /// The new version, if it can be run with a hunk undone.
    pub(crate) source: Option<Box<dyn ModelSource>>,
    /// Whether the versions differ in data files, or in sources that are not at hand.
    pub(crate) are_hidden: bool,
    /// Whether the versions are known to be the same, so that the base need not run.
    pub(crate) are_ruled_out: bool,
}

/// A line of the new version.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct SourceLine {
    /// As seen from the working directory.
    pub(crate) file: String,
    pub(crate) line: usize,
}

/// The hunk that accounts for a result.
#[derive(Clone, Debug)]
pub(crate) struct Place {
    /// As seen from the working directory.
    pub(crate) file: String,
    pub(crate) line: usize,
    pub(crate) hunk: Hunk,
}

/// The lines that a report names for a result.
#[derive(Clone, Debug, Default)]
pub(crate) struct Places {
    /// `None` without evidence.
    pub(crate) blamed: Option<Place>,
    /// The declaration of the violated property, if no hunk is blamed and the sources have it.
    pub(crate) property: Option<SourceLine>,
    /// The first line of each hunk, if none is blamed.
    pub(crate) changed: Vec<SourceLine>,
}

impl Places {
    pub(super) fn of_blamed(place: Place) -> Self {
        Self { blamed: Some(place), ..Self::default() }
    }

    /// The names of all files, for a report that names them from another folder.
    pub(crate) fn files_mut(&mut self) -> impl Iterator<Item = &mut String> {
        let others = self.property.iter_mut().chain(&mut self.changed).map(|line| &mut line.file);
        self.blamed.iter_mut().map(|place| &mut place.file).chain(others)
    }
}

/// What a check finds in a version without some of the edits.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Undone {
    /// The result of the base.
    Cured,
    NotCured,
    Undecided,
    /// It does not load, or it raises and the base does not. Its verdicts then mean nothing.
    Broken,
}

/// What is known about a changed result.
pub(super) struct Clues<'a> {
    /// The file and the line at which the model's code fails.
    pub(super) panic: Option<(&'a str, u32)>,
    /// The hunks that account for other checks.
    pub(super) suspects: &'a [&'a Hunk],
}

impl Edits {
    /// Whether the code or its data differs.
    pub(super) fn exist(&self) -> bool {
        self.are_hidden || !self.hunks.is_empty()
    }

    /// The places of a change without a counterexample. Only an edit of a single hunk has one that must be the cause.
    pub(super) fn places_without_violation(&self) -> Places {
        match &self.hunks[..] {
            [only] => Places::of_blamed(self.place(only, only.line())),
            _ => self.unblamed(None),
        }
    }

    /// All changed places, and the declaration of the violated property.
    pub(super) fn unblamed(&self, property: Option<&str>) -> Places {
        let changed = self.hunks.iter().map(|hunk| self.source_line(&hunk.file, hunk.line())).collect();
        Places { blamed: None, property: property.and_then(|name| self.declaration(name)), changed }
    }

    /// The line that declares a property. `None` if the sources have none, or several.
    fn declaration(&self, property: &str) -> Option<SourceLine> {
        let mut found = Vec::new();
        for (file, text) in &self.texts {
            found.extend(declaring_lines(text, property).into_iter().map(|line| self.source_line(file, line)));
        }
        if found.len() == 1 { found.pop() } else { None }
    }

    fn source_line(&self, file: &str, line: usize) -> SourceLine {
        SourceLine { file: self.folder.join(file).display().to_string(), line }
    }

    fn place(&self, hunk: &Hunk, line: usize) -> Place {
        Place { file: self.source_line(&hunk.file, line).file, line, hunk: hunk.clone() }
    }

    /// The changed line at which the model's code fails.
    pub(super) fn failing_place(&self, clues: &Clues<'_>) -> Option<Place> {
        let (file, line) = clues.panic?;
        let line = line as usize;
        let hunk = self.hunks.iter().find(|it| Path::new(&it.file).ends_with(file) && it.lines().contains(&line))?;
        Some(self.place(hunk, line))
    }

    /// The one hunk without which the violation is gone. Also returns the version without it, if that has run.
    pub(super) fn curing_place(
        &self,
        clues: &Clues<'_>,
        trial: &dyn Fn(&Version) -> Undone,
        may_continue: &dyn Fn() -> bool,
    ) -> Option<(Place, Option<Version>)> {
        let trials = self.source.as_deref().map(|source| Undoing { source, trial, may_continue, count: Cell::new(0) });
        if let [hunk] = &self.hunks[..] {
            // A data file or a library may have changed too.
            let trials = trials.filter(|_| !clues.suspects.contains(&hunk));
            let is_harmless = trials.is_some_and(|trials| trials.run(&[hunk], &[]).0 == Undone::NotCured);
            return (!is_harmless).then(|| (self.place(hunk, hunk.line()), None));
        }

        let trials = trials?;
        let (suspects, others): (Vec<_>, Vec<_>) = self.hunks.iter().partition(|hunk| clues.suspects.contains(hunk));
        let mut curing = None;
        for hunk in suspects.into_iter().chain(others) {
            match trials.undo(hunk, &self.hunks) {
                // It is the cause of another violation already.
                (Undone::Cured, undone) if clues.suspects.contains(&hunk) => {
                    return Some((self.place(hunk, hunk.line()), undone));
                }
                (Undone::Cured, _) if curing.is_some() => return None,
                (Undone::Cured, undone) => curing = Some((self.place(hunk, hunk.line()), undone)),
                (Undone::NotCured | Undone::Undecided | Undone::Broken, _) => {}
            }
        }
        curing
    }
}

/// The numbers of the lines that declare a property: `def no_loss(` in Python, `always no_loss(` in `protocol!`, and
/// `Property::always("no-loss"` in other Rust, where the name may be in the next line.
fn declaring_lines(text: &str, property: &str) -> Vec<usize> {
    const KEYWORDS: [&str; 8] = [
        "def",
        "always",
        "always_step",
        "no_deadlock",
        "eventually",
        "leads_to",
        "eventually_always",
        "always_possible",
    ];
    let identifier = property.replace('-', "_");
    let literal = format!("\"{property}\"");

    let mut numbers = Vec::new();
    let mut previous = "";
    for (ix, line) in text.lines().map(str::trim).enumerate() {
        let (keyword, rest) = line.split_once(' ').unwrap_or_default();
        let follows_keyword = KEYWORDS.contains(&keyword) && names(rest).next() == Some(identifier.as_str());
        let before_literal =
            line.split_once(&literal).map(|(before, _)| if before.is_empty() { previous } else { before });
        let follows_constructor = before_literal.is_some_and(|it| it.contains("Property::") && it.ends_with('('));
        if follows_keyword || follows_constructor {
            numbers.push(ix + 1);
        }
        previous = line;
    }
    numbers
}

/// Runs a check on versions between the base and the new one.
struct Undoing<'a> {
    source: &'a dyn ModelSource,
    trial: &'a dyn Fn(&Version) -> Undone,
    may_continue: &'a dyn Fn() -> bool,
    count: Cell<usize>,
}

impl Undoing<'_> {
    /// The old lines of a hunk may need a name that another has removed. That one's old lines are then restored beside
    /// its new ones, provided that this alone cures nothing.
    fn undo(&self, hunk: &Hunk, all: &[Hunk]) -> (Undone, Option<Version>) {
        let alone = self.run(&[hunk], &[]);
        if alone.0 != Undone::Broken {
            return alone;
        }
        let texts = self.source.texts();
        let kept: BTreeSet<&str> = texts.get(&hunk.file).map(|text| names(text).collect()).unwrap_or_default();
        let gone: BTreeSet<&str> =
            hunk.removed.iter().flat_map(|it| names(it)).filter(|it| !kept.contains(it)).collect();
        let may_define = |other: &&Hunk| other.removed.iter().flat_map(|it| names(it)).any(|name| gone.contains(name));
        for other in all.iter().filter(|other| *other != hunk && other.file == hunk.file).filter(may_define) {
            match self.run(&[hunk], &[other]) {
                (Undone::Broken, _) => {}
                (Undone::Cured, _) if self.run(&[], &[other]).0 != Undone::NotCured => {}
                result => return result,
            }
        }
        alone
    }

    fn run(&self, undone: &[&Hunk], restored: &[&Hunk]) -> (Undone, Option<Version>) {
        if self.count.replace(self.count.get() + 1) >= TRIALS_MAX || !(self.may_continue)() {
            return (Undone::Undecided, None);
        }
        match self.source.entry_with(&with_old_lines(self.source.texts(), undone, restored)).map(Version::Model) {
            Ok(version) => ((self.trial)(&version), Some(version)),
            Err(_) => (Undone::Broken, None),
        }
    }
}

fn names(code: &str) -> impl Iterator<Item = &str> {
    code.split(|letter: char| !letter.is_alphanumeric() && letter != '_').filter(|name| !name.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_property_is_found_by_its_declaration_and_not_by_its_uses() {
        let python = "breaks = 'no_loss'\n@always\ndef no_loss():\ndef no_loss_at_all():";
        let short = "Forget breaks no_loss,\n/// always no_loss\n    always no_loss(server) {";
        let long = "breaks(\"no-loss\")\nProperty::always(\n    \"no-loss\",";
        for text in [python, short, long] {
            assert_eq!(declaring_lines(text, "no-loss"), [3], "{text}");
        }
    }
}
