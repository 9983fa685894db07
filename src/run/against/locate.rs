//! Finds the changed lines that account for a changed result.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::version::Version;
use crate::run::source::ModelSource;
use crate::run::source::hunks::Hunk;

/// The most hunks that are undone for one check.
const TRIALS_MAX: usize = 24;

/// The differences between the sources of two versions.
#[derive(Default)]
pub(crate) struct Edits {
    /// The folder that the hunks name their files from, as seen from the working directory.
    pub(crate) folder: PathBuf,
    pub(crate) hunks: Vec<Hunk>,
    /// The new version, if it can be run with a hunk undone.
    pub(crate) source: Option<Box<dyn ModelSource>>,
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
    /// Also returns the version without the hunk, if it was run. `is_undone` is `None` if a version is undecided.
    pub(super) fn locate(
        &self,
        clues: &Clues<'_>,
        is_undone: &dyn Fn(&Version) -> Option<bool>,
        goes_on: &dyn Fn() -> bool,
    ) -> Option<(Place, Option<Version>)> {
        let place = |hunk: &Hunk, line, basis| Place {
            file: self.folder.join(&hunk.file).display().to_string(),
            line,
            hunk: hunk.clone(),
            basis,
        };
        for hunk in &self.hunks {
            if let Some((file, line)) = clues.panic
                && Path::new(&hunk.file).ends_with(file)
                && hunk.lines().contains(&(line as usize))
            {
                return Some((place(hunk, line as usize, Basis::Fails), None));
            }
        }
        if let [hunk] = &self.hunks[..] {
            // A data file or a library may have changed too.
            let source = self.source.as_ref().filter(|_| !clues.suspects.contains(&hunk) && goes_on());
            let undone = source.and_then(|source| source.entry_with(&hunk.undone_in(&source.texts())).ok());
            let is_harmless = undone.is_some_and(|undone| is_undone(&Version::Model(undone)) == Some(false));
            return (!is_harmless).then(|| (place(hunk, hunk.line(), Basis::Only), None));
        }
        let wanted = words(clues.words);
        let mut hunks: Vec<&Hunk> = self.hunks.iter().collect();
        hunks.sort_by_cached_key(|hunk| {
            let shared = words(&[hunk.removed.join(" "), hunk.added.join(" ")].join(" ")).intersection(&wanted).count();
            std::cmp::Reverse((self.source.is_some() && clues.suspects.contains(hunk), shared))
        });
        if let Some(source) = &self.source {
            let texts = source.texts();
            for hunk in hunks.iter().take(TRIALS_MAX).take_while(|_| goes_on()) {
                // The other hunks may need this one.
                let Ok(undone) = source.entry_with(&hunk.undone_in(&texts)).map(Version::Model) else { continue };
                if is_undone(&undone) == Some(true) {
                    return Some((place(hunk, hunk.line(), Basis::Undone), Some(undone)));
                }
            }
        }
        hunks.first().map(|hunk| (place(hunk, hunk.line(), Basis::Guess(hunks.len())), None))
    }
}
