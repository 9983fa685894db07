//! The places in which two versions of a source differ.

use std::collections::BTreeSet;

use quorate_core::subsequence::common;

use super::comments::code_lines;
use super::model::Texts;
use crate::text::file_kind::is_python;

/// Adjacent lines that differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Hunk {
    /// A key of [`Texts`].
    pub(crate) file: String,
    /// The number of lines before it, in the new text.
    at: usize,
    pub(crate) removed: Vec<String>,
    pub(crate) added: Vec<String>,
}

/// In Python `//` divides, and other languages begin code with `#`. A comment that passes for code costs only time.
fn is_code(file: &str, line: &str) -> bool {
    let line = line.trim_start();
    let is_python = is_python(file);
    !line.is_empty() && !line.starts_with(if is_python { "#" } else { "//" })
}

/// The hunks of all new files, without those that change only comments and empty lines.
pub(crate) fn hunks(old: &Texts, new: &Texts) -> Vec<Hunk> {
    let mut all = Vec::new();
    for (file, text) in new {
        all.extend(between(file, old_text(file, old, new).map_or("", String::as_str), text));
    }
    all
}

/// Whether two ranges of lines without comments have the same code.
fn is_same_code(old: &[Option<&str>], new: &[Option<&str>]) -> bool {
    old.iter().flatten().eq(new.iter().flatten())
}

fn between(file: &str, old: &str, new: &str) -> Vec<Hunk> {
    let [old_code, new_code] = [old, new].map(|text| code_lines(file, text));
    let [old, new] = [old, new].map(|text| text.lines().map(str::to_owned).collect::<Vec<_>>());

    let mut hunks = Vec::new();
    let mut i = 0;
    let mut j = 0;
    for (next_i, next_j) in common(&old, &new).into_iter().chain([(old.len(), new.len())]) {
        if !is_same_code(&old_code[i..next_i], &new_code[j..next_j]) {
            let removed = old[i..next_i].to_vec();
            let added = new[j..next_j].to_vec();
            hunks.push(Hunk { file: file.to_owned(), at: j, removed, added });
        }
        (i, j) = (next_i + 1, next_j + 1);
    }
    hunks
}

impl Hunk {
    /// The numbers of the added lines, from 1.
    pub(crate) fn lines(&self) -> std::ops::Range<usize> {
        self.at + 1..self.at + 1 + self.added.len()
    }

    /// The first added line of code, or else the line before the hunk.
    pub(crate) fn line(&self) -> usize {
        self.added.iter().position(|line| is_code(&self.file, line)).map_or(self.at.max(1), |ix| self.at + 1 + ix)
    }
}

/// The new texts with old lines: those of `undone` in the place of their new lines, and those of `restored` before them.
pub(crate) fn with_old_lines(mut texts: Texts, undone: &[&Hunk], restored: &[&Hunk]) -> Texts {
    let undone = undone.iter().map(|hunk| (hunk, hunk.added.len()));
    let mut edits: Vec<_> = undone.chain(restored.iter().map(|hunk| (hunk, 0))).collect();
    // An edit moves the lines below it.
    edits.sort_by_key(|(hunk, _)| std::cmp::Reverse(hunk.at));
    for (hunk, dropped_count) in edits {
        if let Some(text) = texts.get_mut(&hunk.file) {
            let old = hunk.removed.iter().map(String::as_str);
            let lines = text.lines().take(hunk.at).chain(old).chain(text.lines().skip(hunk.at + dropped_count));
            *text = lines.flat_map(|line| [line, "\n"]).collect();
        }
    }
    texts
}

/// The file among `gone` that `text` was renamed from: the most similar one, if they share half of their lines of code.
pub(crate) fn former<'t>(text: &str, gone: impl Iterator<Item = (&'t String, &'t String)>) -> Option<&'t String> {
    let percent = |file: &str, old: &str| {
        let [own, other] = [text, old].map(|text| BTreeSet::from_iter(text.lines().filter(|line| is_code(file, line))));
        100 * own.intersection(&other).count() / own.len().max(other.len()).max(1)
    };
    let similar = gone.map(|(file, old)| (percent(file, old), file)).filter(|(percent, _)| *percent >= 50);
    similar.max_by_key(|(percent, _)| *percent).map(|(_, file)| file)
}

/// The old text of a file, under its own name or under a former one.
pub(crate) fn old_text<'t>(file: &str, old: &'t Texts, new: &Texts) -> Option<&'t String> {
    let gone = old.iter().filter(|(name, _)| !new.contains_key(*name));
    old.get(file).or_else(|| old.get(former(new.get(file)?, gone)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(text: &str) -> Texts {
        [("a.py".to_owned(), text.to_owned())].into()
    }

    #[test]
    fn undoing_all_hunks_gives_the_old_text() {
        // Every pair of texts with up to four lines of three kinds.
        let text = |number: u32| -> String {
            let digits = std::iter::successors(Some(number), |rest| Some(rest / 4)).take(4);
            digits.map(|rest| ["", "a\n", "b\n", "c\n"][rest as usize % 4]).collect()
        };
        for (old, new) in (0..256).flat_map(|old| (0..256).step_by(5).map(move |new| (text(old), text(new)))) {
            let old = texts(&old);
            let new = texts(&new);
            let all = hunks(&old, &new);
            assert_eq!(with_old_lines(new, &Vec::from_iter(&all), &[]), old);
        }
    }

    #[test]
    fn a_comment_after_code_is_no_hunk_but_one_within_a_string_is() {
        assert_eq!(hunks(&texts("a = 1\n"), &texts("# why\na = 1  # one\n")), []);
        assert_eq!(hunks(&texts("a = '''\n# one\n'''\n"), &texts("a = '''\n# two\n'''\n")).len(), 1);
    }

    #[test]
    fn a_hunk_is_at_its_first_line_of_code_or_before_what_it_removes() {
        let found = hunks(&texts("a\nb\nc\nd\ne\n"), &texts("# new\na\nc\n\n# why\nx\nd\ne\n"));
        assert_eq!(found.iter().map(Hunk::line).collect::<Vec<_>>(), [2, 6]);
    }
}
