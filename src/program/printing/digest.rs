//! Chooses what to show of a model's output during a search: each message once, and only the first few.
//!
//! A *message* is a line with the indented lines and closing brackets after it, as `dbg!` prints them for a struct.

use std::collections::BTreeSet;

const MESSAGES_MAX: usize = 20;
/// Longer output is not read, also if it only repeats itself.
const READ_BYTES_MAX: usize = 16 << 20;
const SHOWN_BYTES_MAX: usize = 64 << 10;

const MORE: &str = "note: the model prints more; a counterexample shows what each of its steps prints, and \
                    QUORATE_PRINT=all shows everything\n";

#[derive(Default)]
pub(super) struct Digest {
    shown: BTreeSet<Vec<u8>>,
    /// The last message, which may still grow.
    pending: Vec<u8>,
    read_bytes: usize,
    is_full: bool,
}

impl Digest {
    /// Whether it will show nothing more.
    pub(super) fn is_full(&self) -> bool {
        self.is_full
    }

    /// Takes more output, and returns what to show now.
    pub(super) fn add(&mut self, output: &[u8]) -> Vec<u8> {
        let mut to_show = Vec::new();
        for piece in output.split_inclusive(|byte| *byte == b'\n') {
            let continues = !self.pending.ends_with(b"\n") || b" \t)]}".contains(&piece[0]);
            if !continues {
                to_show.extend(self.end_message());
            }
            self.pending.extend(piece);
        }

        self.read_bytes += output.len();
        if self.read_bytes > READ_BYTES_MAX {
            to_show.extend(self.give_up());
        }
        to_show
    }

    /// Takes the last message for complete, unless its line is not. Returns what to show now.
    pub(super) fn pause(&mut self) -> Vec<u8> {
        if self.pending.ends_with(b"\n") { self.end_message() } else { Vec::new() }
    }

    /// Takes the last message for complete. Returns what to show now.
    pub(super) fn end_message(&mut self) -> Vec<u8> {
        let mut message = std::mem::take(&mut self.pending);
        if message.last().is_some_and(|last| *last != b'\n') {
            message.push(b'\n');
        }
        if self.is_full || message.is_empty() || self.shown.contains(&message) {
            return Vec::new();
        }

        let shown_bytes: usize = self.shown.iter().map(Vec::len).sum();
        if self.shown.len() == MESSAGES_MAX || shown_bytes + message.len() > SHOWN_BYTES_MAX {
            return self.give_up();
        }
        self.shown.insert(message.clone());
        message
    }

    fn give_up(&mut self) -> Vec<u8> {
        self.pending.clear();
        if std::mem::replace(&mut self.is_full, true) { Vec::new() } else { MORE.into() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(pieces: &[&str]) -> String {
        let mut digest = Digest::default();
        let mut shown = Vec::from_iter(pieces.iter().flat_map(|piece| digest.add(piece.as_bytes())));
        shown.extend(digest.end_message());
        String::from_utf8(shown).unwrap()
    }

    #[test]
    fn each_message_is_shown_once_and_whole() {
        let [one, other] = [1, 2].map(|n| format!("[a.rs:3] self = Node {{\n    n: {n},\n}}\n"));
        assert_eq!(shown(&["go", "t\ngot\n", &one, &other, &one, "got"]), format!("got\n{one}{other}"));
    }

    #[test]
    fn a_note_takes_the_place_of_the_rest() {
        let lines = Vec::from_iter((0..1_000).map(|number| format!("{number}\n")));
        assert_eq!(shown(&[&lines.concat()]), lines[..MESSAGES_MAX].concat() + MORE);
    }
}
