//! Finds the changed lines that account for a changed result.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::version::Version;
use crate::run::source::ModelSource;
use crate::run::source::hunks::{Hunk, with_old_lines};

/// The most versions that are tried for one violation.
const TRIALS_MAX: usize = 24;

/// The differences between the sources of two versions.
#[derive(Default)]
pub(crate) struct Edits {
    /// The folder that the hunks name their files from, as seen from the working directory.
    pub(crate) folder: PathBuf,
    pub(crate) hunks: Vec<Hunk>,
    /// The new version, if it can be run with a hunk undone.
    pub(crate) source: Option<Box<dyn ModelSource>>,
    /// Whether the versions differ in data files, or in sources that are not at hand.
    pub(crate) are_hidden: bool,
    /// Whether the versions are known to be the same, so that the base need not run.
    pub(crate) are_ruled_out: bool,
}

/// A changed line.
#[derive(Clone, Debug)]
pub(crate) struct Place {
    /// As seen from the working directory.
    pub(crate) file: String,
    pub(crate) line: usize,
    pub(crate) hunk: Hunk,
    pub(crate) basis: Basis,
}

/// Why a hunk was chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Basis {
    /// There is no other.
    Only,
    /// The code fails there.
    Fails,
    /// Without it, the check has the result of the base.
    Undone,
    /// Among this many, it has the most words in common with the difference.
    Guess(usize),
    /// It is the largest of this many, and there is no violation to account for.
    Largest(usize),
}

/// What a check finds in a version without some of the edits.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Trial {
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
    /// The difference, in words.
    pub(super) words: &'a str,
    /// The hunks that account for other checks.
    pub(super) suspects: &'a [&'a Hunk],
}

fn words(text: &str) -> BTreeSet<String> {
    text.split(|letter: char| !letter.is_alphabetic()).filter(|word| word.len() > 2).map(str::to_lowercase).collect()
}

impl Edits {
    /// Whether the code or its data differs.
    pub(super) fn exist(&self) -> bool {
        self.are_hidden || !self.hunks.is_empty()
    }

    pub(super) fn largest(&self) -> Option<Place> {
        let basis = if self.hunks.len() == 1 { Basis::Only } else { Basis::Largest(self.hunks.len()) };
        let size = |hunk: &&Hunk| hunk.removed.iter().chain(&hunk.added).map(|line| line.trim().len()).sum::<usize>();
        self.hunks.iter().max_by_key(size).map(|hunk| self.place(hunk, hunk.line(), basis))
    }

    fn place(&self, hunk: &Hunk, line: usize, basis: Basis) -> Place {
        Place { file: self.folder.join(&hunk.file).display().to_string(), line, hunk: hunk.clone(), basis }
    }

    /// Also returns the version without the hunk, if that has the result of the base.
    pub(super) fn locate(
        &self,
        clues: &Clues<'_>,
        trial: &dyn Fn(&Version) -> Trial,
        has_time_left: &dyn Fn() -> bool,
    ) -> Option<(Place, Option<Version>)> {
        for hunk in &self.hunks {
            if let Some((file, line)) = clues.panic
                && Path::new(&hunk.file).ends_with(file)
                && hunk.lines().contains(&(line as usize))
            {
                return Some((self.place(hunk, line as usize, Basis::Fails), None));
            }
        }
        let trials = self.source.as_deref().map(|source| Trials { source, trial, has_time_left, count: Cell::new(0) });
        if let [hunk] = &self.hunks[..] {
            // A data file or a library may have changed too.
            let trials = trials.filter(|_| !clues.suspects.contains(&hunk));
            let is_harmless = trials.is_some_and(|trials| trials.run(&[hunk], &[]).0 == Trial::NotCured);
            return (!is_harmless).then(|| (self.place(hunk, hunk.line(), Basis::Only), None));
        }
        let wanted = words(clues.words);
        let mut hunks: Vec<&Hunk> = self.hunks.iter().collect();
        hunks.sort_by_cached_key(|hunk| {
            let shared = words(&[hunk.removed.join(" "), hunk.added.join(" ")].join(" ")).intersection(&wanted).count();
            std::cmp::Reverse((self.source.is_some() && clues.suspects.contains(hunk), shared))
        });
        let mut guess = None;
        for hunk in &hunks {
            match trials.as_ref().map_or((Trial::Undecided, None), |trials| trials.undo(hunk, &self.hunks)) {
                (Trial::Cured, undone) => return Some((self.place(hunk, hunk.line(), Basis::Undone), undone)),
                (Trial::NotCured, _) => {}
                (Trial::Undecided | Trial::Broken, _) => guess = guess.or(Some(hunk)),
            }
        }
        guess.or(hunks.first()).map(|hunk| (self.place(hunk, hunk.line(), Basis::Guess(hunks.len())), None))
    }
}

/// Runs a check on versions between the base and the new one.
struct Trials<'a> {
    source: &'a dyn ModelSource,
    trial: &'a dyn Fn(&Version) -> Trial,
    has_time_left: &'a dyn Fn() -> bool,
    count: Cell<usize>,
}

impl Trials<'_> {
    /// The old lines of a hunk may need a name that another has removed. That one's old lines are then restored beside
    /// its new ones, provided that this alone cures nothing.
    fn undo(&self, hunk: &Hunk, all: &[Hunk]) -> (Trial, Option<Version>) {
        let alone = self.run(&[hunk], &[]);
        if alone.0 != Trial::Broken {
            return alone;
        }
        let texts = self.source.texts();
        let kept: BTreeSet<&str> = texts.get(&hunk.file).map(|text| names(text).collect()).unwrap_or_default();
        let gone: BTreeSet<&str> =
            hunk.removed.iter().flat_map(|it| names(it)).filter(|it| !kept.contains(it)).collect();
        let may_define = |other: &&Hunk| other.removed.iter().flat_map(|it| names(it)).any(|name| gone.contains(name));
        for other in all.iter().filter(|other| *other != hunk && other.file == hunk.file).filter(may_define) {
            match self.run(&[hunk], &[other]) {
                (Trial::Broken, _) => {}
                (Trial::Cured, _) if self.run(&[], &[other]).0 != Trial::NotCured => {}
                result => return result,
            }
        }
        alone
    }

    fn run(&self, undone: &[&Hunk], restored: &[&Hunk]) -> (Trial, Option<Version>) {
        if self.count.replace(self.count.get() + 1) >= TRIALS_MAX || !(self.has_time_left)() {
            return (Trial::Undecided, None);
        }
        match self.source.entry_with(&with_old_lines(self.source.texts(), undone, restored)).map(Version::Model) {
            Ok(version) => ((self.trial)(&version), Some(version)),
            Err(_) => (Trial::Broken, None),
        }
    }
}

fn names(code: &str) -> impl Iterator<Item = &str> {
    code.split(|letter: char| !letter.is_alphanumeric() && letter != '_').filter(|name| !name.is_empty())
}
