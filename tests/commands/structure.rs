//! Limits on the size of folders, and on where a type has its methods.
//!
//! A method call needs no import, so the test of imports cannot see it. With these limits it stays within one folder.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use quorate_test_support::root;

const FOLDER_FILES_MAX: usize = 20;
const TYPE_FILES_MAX: usize = 8;

/// Each folder of the toolkit's crates, relative to the repository, with its files.
fn folders() -> BTreeMap<PathBuf, Vec<PathBuf>> {
    let (mut folders, mut open) = (BTreeMap::new(), ["core", "protocol/src", "src"].map(|it| root().join(it)).to_vec());
    while let Some(folder) = open.pop() {
        let paths = std::fs::read_dir(&folder).unwrap().map(|entry| entry.unwrap().path());
        let (inner, files): (Vec<_>, Vec<_>) = paths.partition(|path| path.is_dir());
        open.extend(inner);
        folders.insert(folder.strip_prefix(root()).unwrap().to_owned(), files);
    }
    folders
}

/// The name at the start of a text.
fn name(text: &str) -> &str {
    text.split(|char: char| !char.is_alphanumeric() && char != '_').next().unwrap()
}

/// The types that a text defines.
fn defined(text: &str) -> impl Iterator<Item = &str> {
    let code = text.lines().filter(|line| !line.trim_start().starts_with("//"));
    code.filter_map(|line| ["struct ", "enum ", "trait "].iter().find_map(|word| Some(name(line.split_once(word)?.1))))
}

/// The types to which a text adds methods. Those of a trait do not count, because the caller imports the trait.
fn extended(text: &str) -> impl Iterator<Item = &str> {
    text.split("\nimpl").skip(1).filter_map(|rest| {
        let head = rest.split('{').next().unwrap();
        // The parameters end at the first space outside of angle brackets. The `>` of an arrow closes nothing.
        let mut depth = 0;
        let (end, _) = head.char_indices().find(|&(at, char)| {
            depth += i32::from(char == '<') - i32::from(char == '>' && !head[..at].ends_with('-'));
            depth == 0 && char.is_whitespace()
        })?;
        let target = head[end..].split("\nwhere").next().unwrap().trim().trim_start_matches("dyn ");
        let path = target.split(['<', ' ']).next().unwrap();
        (!target.split_whitespace().any(|word| word == "for")).then(|| name(path.rsplit("::").next().unwrap()))
    })
}

/// What is wrong with the methods in the Rust files of one folder.
fn misplaced(folder: &Path, texts: &[String]) -> Vec<String> {
    let mut file_counts = BTreeMap::new();
    for text in texts {
        // Several files may have a private type of the same name.
        let mut types: Vec<&str> = extended(text).filter(|name| defined(text).all(|own| own != *name)).collect();
        types.sort_unstable();
        types.dedup();
        types.into_iter().for_each(|name| *file_counts.entry(name).or_insert(0) += 1);
    }
    let mistake = |(name, count): (&str, usize)| {
        let Some(home) = texts.iter().find(|text| defined(text).any(|own| own == name)) else {
            return Some(format!("{} has methods of `{name}`, which another folder defines", folder.display()));
        };
        let count = count + usize::from(extended(home).any(|own| own == name));
        (count > TYPE_FILES_MAX).then(|| format!("`{name}` has methods in {count} files of {}", folder.display()))
    };
    file_counts.into_iter().filter_map(mistake).collect()
}

#[test]
fn no_folder_has_more_than_twenty_files() {
    let counts = folders().into_iter().map(|(folder, files)| (folder, files.len()));
    let large: Vec<_> = counts.filter(|(_, count)| *count > FOLDER_FILES_MAX).collect();
    assert!(large.is_empty(), "group the files of these folders: {large:?}");
}

#[test]
fn a_type_has_its_methods_in_a_few_files_of_its_own_folder() {
    let mut mistakes = Vec::new();
    for (folder, files) in folders() {
        let sources = files.iter().filter(|path| path.extension().is_some_and(|extension| extension == "rs"));
        let texts: Vec<String> = sources.map(|path| std::fs::read_to_string(path).unwrap()).collect();
        mistakes.extend(misplaced(&folder, &texts));
    }
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

#[test]
fn scattered_methods_are_found() {
    let mistakes = |home: &str, other: &str, count: usize| {
        let texts: Vec<String> = std::iter::repeat_n(other, count).chain([home]).map(str::to_owned).collect();
        misplaced(Path::new("a"), &texts)
    };
    let (home, methods) = ("struct Big<F>(F);\nimpl<F> Big<F> {}", "\nimpl<F: Fn() -> u8> super::Big<F> {}");
    assert_eq!(mistakes(home, methods, 7), [""; 0]);
    assert_eq!(mistakes(home, methods, 8), ["`Big` has methods in 9 files of a"]);
    assert_eq!(mistakes("", methods, 1), ["a has methods of `Big`, which another folder defines"]);
    assert_eq!(mistakes("", "\nimpl<F> Clone for Big<F> {}", 9), [""; 0]);
}
