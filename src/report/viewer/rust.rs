//! Finds functions in the text of Rust files.
//!
//! It goes by indentation, as rustfmt writes it. A parser such as `syn` would lengthen the first build of every crate
//! with a protocol, and could not read the inside of a macro either.

use quorate_core::system::Excerpt;

use super::crates::SourceFile;

/// The traits that have handlers.
const TRAITS: [&str; 6] = ["Actor", "Role", "Machine", "Member", "Replica", "Program"];
/// Each method of `Actor`, and its names in the other traits.
const METHODS: [&[&str]; 4] = [
    &["on_start", "boot"],
    &["on_msg", "receive", "handle"],
    &["on_timeout", "on_timer", "fire", "handle"],
    &["on_random", "on_choice"],
];
/// The most lines of one excerpt.
const LINES_MAX: usize = 400;
/// The most functions that are shown for one deviation.
const USES_MAX: usize = 4;

/// The method that stands for one of `Actor`, for the type `owner`. If the type keeps the trait's default, it is the whole `impl`.
pub(super) fn handler(files: &[&SourceFile], owner: &str, method: &str) -> Option<Excerpt> {
    let names = METHODS.into_iter().find(|names| names[0] == method)?;
    files.iter().find_map(|file| {
        let lines: Vec<&str> = file.text.lines().collect();
        let first = lines.iter().position(|line| implements(line) == Some(owner))?;
        let mut functions = (first..end_of(&lines, first)).filter_map(|at| Some((at, function_name(lines[at])?)));
        Some(match functions.find(|(_, name)| names.contains(name)) {
            Some((at, name)) => excerpt(file, &lines, at, format!("{owner}::{name}")),
            None => excerpt(file, &lines, first, owner.to_owned()),
        })
    })
}

/// The function that `caller` means by a name: the only one in its file, or else the only one in all files.
pub(super) fn function(files: &[&SourceFile], caller: &Excerpt, name: &str) -> Option<Excerpt> {
    let mut found = Vec::new();
    for file in files.iter().filter(|file| file.text.contains(name)) {
        let lines: Vec<&str> = file.text.lines().collect();
        for at in (0..lines.len()).filter(|at| function_name(lines[*at]) == Some(name)) {
            let outer = lines[..at].iter().rfind(|line| !line.trim().is_empty() && indent(line) < indent(lines[at]));
            let owner = outer.and_then(|line| line.trim_start().strip_prefix("impl")?.rsplit(' ').nth(1));
            let name = owner.map_or_else(|| name.to_owned(), |owner| format!("{}::{name}", word(owner)));
            found.push(excerpt(file, &lines, at, name));
        }
    }
    found.retain(|one| (&one.file, one.line) != (&caller.file, caller.line));
    if found.len() > 1 {
        found.retain(|one| one.file == caller.file);
    }
    found.pop().filter(|_| found.is_empty())
}

/// The functions that name a deviation, with the lines that do in `ran`.
pub(super) fn uses_of_deviation(files: &[&SourceFile], deviation: &str) -> Vec<Excerpt> {
    let wanted = deviation.replace('-', "");
    let names_it = |line: &str| line.split("Deviation::").skip(1).any(|rest| word(rest).eq_ignore_ascii_case(&wanted));
    let mut found: Vec<Excerpt> = Vec::new();
    for file in files {
        let code = file.text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
        let lines: Vec<&str> = code.lines().collect();
        for at in (0..lines.len()).filter(|at| !lines[*at].trim_start().starts_with("//") && names_it(lines[*at])) {
            let mut functions = (0..=at).rev().filter_map(|first| Some((first, function_name(lines[first])?)));
            let Some((first, name)) = functions.find(|(first, _)| at < end_of(&lines, *first)) else { continue };
            let new = excerpt(file, &lines, first, name.to_owned());
            let line = at as u32 + 1;
            match found.last_mut().filter(|last| (&last.file, last.line) == (&new.file, new.line)) {
                Some(last) => last.ran.push(line),
                None => found.push(Excerpt { ran: vec![line], ..new }),
            }
        }
    }
    found.truncate(USES_MAX);
    found
}

fn excerpt(file: &SourceFile, lines: &[&str], first: usize, name: String) -> Excerpt {
    let text = lines[first..end_of(lines, first).min(first + LINES_MAX)].join("\n");
    Excerpt { file: file.path.clone(), name, line: first as u32 + 1, text, ..Excerpt::default() }
}

/// The identifier at the start of a text.
pub(super) fn word(text: &str) -> &str {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next().unwrap_or_default()
}

/// The type for which this line begins an `impl` of one of the [`TRAITS`].
fn implements(line: &str) -> Option<&str> {
    let (head, target) = line.trim_start().strip_prefix("impl")?.split_once(" for ")?;
    let name = head.rsplit([' ', ':']).next()?;
    TRAITS.contains(&name).then(|| target.split(['<', ' ']).next()?.rsplit("::").next().map(word))?
}

fn function_name(line: &str) -> Option<&str> {
    let (before, rest) = line.split_once("fn ")?;
    before.split_whitespace().all(|word| word.starts_with("pub") || word == "const").then(|| word(rest))
}

pub(super) fn indent(line: &str) -> usize {
    line.len() - line.trim_start().len()
}

/// The index after the last line of the item that begins in line `first`.
fn end_of(lines: &[&str], first: usize) -> usize {
    let is_last = |line: &&str| indent(line) <= indent(lines[first]) && line.trim_end().ends_with(['}', ';']);
    lines[first..].iter().position(is_last).map_or(lines.len(), |count| first + count + 1)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const TEXT: &str = "\
impl Role for ClientPool {
    fn on_msg(&mut self) {}
}

impl<C: Lock> quorate::Actor for Client<C> {
    /// Not fn on_msg, nor Deviation::NoTtl.
    fn on_start(&self) {}

    fn on_msg(
        &self,
    ) {
        if self.has(Deviation::NoTtl) {
            self.has(Deviation::NoTtlAtAll) || self.has(Deviation::NoTtl);
        }
    }

    fn on_timer(&self) {}
}
";

    fn file(text: &str) -> SourceFile {
        SourceFile::new("src/lib.rs".to_owned(), "lib.rs".as_ref(), text.to_owned().into())
    }

    #[test]
    fn a_handler_is_found_in_the_impl_of_its_own_type() {
        let found = |owner, method| {
            handler(&[&file(TEXT)], owner, method).map(|found| (found.name, found.line, found.text.lines().count()))
        };
        assert_eq!(found("Client", "on_msg"), Some(("Client::on_msg".to_owned(), 9, 7)));
        assert_eq!(found("Client", "on_timeout"), Some(("Client::on_timer".to_owned(), 17, 1)));
        assert_eq!(found("ClientPool", "on_start"), Some(("ClientPool".to_owned(), 1, 3)));
        assert_eq!(found("Server", "on_msg"), None);
    }

    #[test]
    fn a_deviation_is_found_in_code_and_by_its_whole_name() {
        let uses = uses_of_deviation(&[&file(TEXT)], "no-ttl");
        assert_eq!(uses.iter().map(|it| (it.line, &it.ran[..])).collect::<Vec<_>>(), [(9, &[12, 13][..])]);
    }

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn an_excerpt_of_damaged_text_is_what_the_file_has_there(cuts: [(prop::sample::Index, char); 3]) {
            let mut letters: Vec<char> = TEXT.chars().collect();
            for (at, letter) in cuts {
                *at.get_mut(&mut letters) = letter;
            }
            let file = file(&String::from_iter(letters));
            for found in uses_of_deviation(&[&file], "no-ttl").into_iter().chain(handler(&[&file], "Client", "on_msg")) {
                let rest: Vec<&str> = file.text.lines().skip(found.line as usize - 1).collect();
                prop_assert!(rest.join("\n").starts_with(&found.text));
            }
        }
    }
}
