//! A command line that may be wrong, split into its target and its options.
//!
//! Clap stops at the first mistake. A draft keeps every word: `check raft --nodes 5 slow` has the target `raft`, the option
//! `--nodes 5`, and the loose word `slow`.

use clap::{Arg, Command};
use quorate_core::model::FAULTS;

/// The flags whose value is a list.
const LISTS: [&str; 3] = ["deviation", "property", "assume"];

/// An option with its value, or some loose words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Piece {
    /// The long name, without dashes. Empty for loose words.
    pub(super) flag: String,
    pub(super) value: Option<String>,
}

impl Piece {
    pub(super) fn new(flag: &str, value: impl Into<String>) -> Self {
        Self { flag: flag.to_owned(), value: Some(value.into()) }
    }

    pub(super) fn value(&self) -> &str {
        self.value.as_deref().unwrap_or_default()
    }

    pub(super) fn words(&self) -> Vec<String> {
        let flag = match self.flag.as_str() {
            "" => None,
            "param" => Some("-p".to_owned()),
            letter if letter.len() == 1 => Some(format!("-{letter}")),
            long => Some(format!("--{long}")),
        };
        flag.into_iter().chain(self.value.clone()).collect()
    }
}

pub(super) struct Draft {
    pub(super) target: Option<String>,
    pub(super) pieces: Vec<Piece>,
    /// Whether reading has already mended something, as in `servers=5` without `-p`.
    pub(super) is_mended: bool,
}

/// The option of a command that has this long name or letter.
pub(super) fn option<'c>(command: &'c Command, flag: &str) -> Option<&'c Arg> {
    command
        .get_arguments()
        .find(|arg| arg.get_long() == Some(flag) || arg.get_short().is_some_and(|letter| flag.chars().eq([letter])))
}

/// Whether a piece may say what to check, and not how to search or to report.
pub(super) fn is_about_model(command: &Command, piece: &Piece) -> bool {
    ["param", "deviation", "property", "assume", "name", "network"].contains(&piece.flag.as_str())
        || option(command, &piece.flag).is_none_or(|arg| FAULTS.iter().any(|fault| arg.get_id() == fault.key))
}

impl Draft {
    /// Splits the words after the name of a command. An unknown flag takes the next word, unless that `is_target`.
    pub(super) fn read(command: &Command, words: &[String], is_target: &dyn Fn(&str) -> bool) -> Self {
        let mut draft = Self { target: None, pieces: Vec::new(), is_mended: false };
        let mut words = words.iter().peekable();

        while let Some(word) = words.next() {
            if !word.starts_with('-') {
                draft.add_loose(word, is_target);
                continue;
            }

            let bare = word.trim_start_matches('-');
            let (flag, attached) = bare.split_once('=').map_or((bare, None), |(flag, value)| (flag, Some(value)));
            let known = option(command, flag);
            let value = attached.or_else(|| {
                let next = words.next_if(|next| match known {
                    _ if next.starts_with('-') => false,
                    Some(arg) => arg.get_action().takes_values(),
                    None => draft.target.is_some() || !is_target(next),
                });
                next.map(String::as_str)
            });
            draft.add_option(known.and_then(Arg::get_long).unwrap_or(flag), value);
        }
        draft
    }

    fn add_option(&mut self, flag: &str, value: Option<&str>) {
        match value {
            Some(list)
                if LISTS.contains(&flag) || flag == "param" && list.split(',').all(|part| part.contains('=')) =>
            {
                self.is_mended |= flag == "param" && list.contains(',');
                self.pieces.extend(list.split(',').map(|value| Piece::new(flag, value)));
            }
            _ => self.pieces.push(Piece { flag: flag.to_owned(), value: value.map(str::to_owned) }),
        }
    }

    fn add_loose(&mut self, word: &str, is_target: &dyn Fn(&str) -> bool) {
        self.is_mended |= self.target.is_some() && !is_target(word);
        match (&mut self.target, self.pieces.last_mut()) {
            (None, _) => self.target = Some(word.to_owned()),
            _ if word.contains('=') => self.add_option("param", Some(word)),
            // `two phase commit`
            (Some(target), None) if !is_target(target) || is_target(&format!("{target}-{word}")) => {
                *target += &format!("-{word}");
            }
            // `-p servers 5`
            (_, Some(Piece { flag, value: Some(name) })) if flag == "param" && !name.contains('=') => {
                *name += &format!("={word}");
            }
            (_, Some(Piece { flag, value: Some(earlier) })) if flag.is_empty() && !is_target(word) => {
                *earlier += &format!(" {word}");
            }
            _ => self.pieces.push(Piece::new("", word)),
        }
    }
}
