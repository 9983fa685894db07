//! Edits a command line for the program that will run it.
//!
//! In `check --name raft raft`, only the last word is a target. Clap does not say where it has found a value, so this
//! replaces one word at a time by a mark, and looks whether clap takes the mark for a target.

use std::ffi::{OsStr, OsString};

use clap::Parser;

use crate::cli::args::Cli;
use crate::cli::models::{Scope, targets};
use crate::program;
use crate::text::shell::command_line;

/// No real argument can contain this character.
const MARK: &str = "\0";

/// The arguments of a valid command, without the name of the program.
#[derive(Clone)]
pub(super) struct Words(Vec<OsString>);

impl Words {
    pub(super) fn new(args: &[OsString]) -> Self {
        Self(if args.is_empty() { vec!["check".into()] } else { args.to_vec() })
    }

    pub(super) fn args(&self) -> &[OsString] {
        &self.0
    }

    /// The arguments for a shell.
    pub(super) fn quoted(&self) -> String {
        let words: Vec<_> = self.0.iter().map(|word| word.to_string_lossy()).collect();
        command_line(words.iter().map(AsRef::as_ref))
    }

    /// The whole command for a shell.
    pub(super) fn command(&self) -> String {
        format!("{} {}", program::name(), self.quoted())
    }

    pub(super) fn without_watch(&self) -> Self {
        Self(self.0.iter().filter(|word| *word != "--watch").cloned().collect())
    }

    /// The command without `OPTION VALUE` and `OPTION=VALUE`.
    pub(super) fn without(&self, option: &str, value: &str) -> Self {
        let joined = format!("{option}={value}");
        let mut kept: Vec<OsString> = Vec::new();
        for word in self.0.iter().filter(|word| **word != *joined) {
            if word == value && kept.last().is_some_and(|last| last == option) {
                kept.pop();
            } else {
                kept.push(word.clone());
            }
        }
        Self(kept)
    }

    /// The command without these options, each of which has one value.
    pub(super) fn without_options(&self, options: &[&str]) -> Self {
        let mut kept = Vec::new();
        let mut words = self.0.iter();
        while let Some(word) = words.next() {
            let text = word.to_string_lossy();
            if options.contains(&&*text) {
                words.next();
            } else if !text.split_once('=').is_some_and(|(option, _)| options.contains(&option)) {
                kept.push(word.clone());
            }
        }
        Self(kept)
    }

    /// `None` if an edit has made the command invalid.
    pub(super) fn parsed(&self) -> Option<Cli> {
        Cli::try_parse_from([OsString::from("quorate")].iter().chain(&self.0)).ok()
    }

    /// The command with one more option.
    pub(super) fn with(mut self, option: &str, value: &OsStr) -> Self {
        let end = self.0.iter().position(|word| word == "--").unwrap_or(self.0.len());
        self.0.splice(end..end, [option.into(), value.to_owned()]);
        self
    }

    /// The command with other targets. They take the places of the old ones, in order, and the rest follows the last.
    pub(super) fn with_targets(&self, new: &[String]) -> Self {
        let mut new = new.iter().map(OsString::from);
        let mut words = Vec::new();
        let mut end_of_targets = None;

        for (ix, word) in self.0.iter().enumerate() {
            match word.to_str().and_then(|word| word.split_once('=')).filter(|(option, _)| option.starts_with("--")) {
                Some((option, _)) if self.is_target_with(ix, &format!("{option}={MARK}")) => words.push(option.into()),
                None if !word.as_encoded_bytes().starts_with(b"-") && self.is_target_with(ix, MARK) => {}
                _ => {
                    words.push(word.clone());
                    continue;
                }
            }
            words.extend(new.next());
            end_of_targets = Some(words.len());
        }

        let end = end_of_targets.unwrap_or(words.len());
        words.splice(end..end, new);
        Self(words)
    }

    /// The command with another word for one of its targets.
    pub(super) fn with_target_renamed(&self, old: &str, new: &str) -> Self {
        let Some(cli) = self.parsed() else { return self.clone() };
        let all = targets(cli.command.as_ref()).words.into_iter();
        self.with_targets(&Vec::from_iter(all.map(|word| if word == old { new } else { word }.to_owned())))
    }

    /// Whether the [`MARK`] becomes a target if `marked` replaces the word at `ix`.
    fn is_target_with(&self, ix: usize, marked: &str) -> bool {
        let mut args = self.0.clone();
        args[ix] = marked.into();

        let Some(cli) = Self(args).parsed() else { return false };
        let targets = targets(cli.command.as_ref());
        targets.words.contains(&MARK) || matches!(targets.scope, Scope::Runs(runs) if runs.contains(&MARK))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Words {
        Words::new(&Vec::from_iter(line.split_whitespace().map(OsString::from)))
    }

    #[test]
    fn only_targets_are_replaced() {
        for (line, new, expected) in [
            ("check --name 2pc 2pc --keep-going", "x", "check --name 2pc x --keep-going"),
            ("check a --threads=1 b c", "x", "check x --threads=1"),
            ("check a --threads 1", "x y", "check x y --threads 1"),
            ("", "x y", "check x y"),
            ("replay a b", "b", "replay b"),
            ("trace check 2pc --protocol=2pc", "x", "trace check 2pc --protocol x"),
        ] {
            assert_eq!(words(line).with_targets(&Vec::from_iter(new.split(' ').map(String::from))).quoted(), expected);
        }
    }

    #[test]
    fn an_option_is_removed_in_both_spellings() {
        let line = words("--load a.rs check a.rs --load=a.rs --load b.py");
        assert_eq!(line.without("--load", "a.rs").quoted(), "check a.rs --load b.py");
    }
}
