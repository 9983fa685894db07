//! What a source file declares, read from its tokens. Comments and strings do not count.
//!
//! `quorate::protocol! { protocol Lock; … }` becomes the words `quorate : : protocol !` at depth 0, and
//! `protocol Lock ;` at depth 1.

use std::path::Path;

use proc_macro2::{TokenStream, TokenTree};

use crate::spec::named;

/// The tokens of a file, in order and without brackets.
pub(crate) struct Outline(Vec<Word>);

struct Word {
    text: String,
    /// The number of brackets around it.
    depth: usize,
}

impl Outline {
    /// `None` if the file cannot be read, or has an open bracket, string or comment. The compiler explains those best.
    pub(super) fn of_file(file: &Path) -> Option<Self> {
        Self::of(&std::fs::read_to_string(file).ok()?)
    }

    /// The outline of a file that declares a protocol. Most other files are not parsed.
    pub(crate) fn with_protocol(file: &Path) -> Option<Self> {
        let source = std::fs::read_to_string(file).ok()?;
        let has_word =
            ["protocol!", "Protocol for", "actor_entry", "model_entry"].iter().any(|word| source.contains(word));
        // A slip in the file must not give its name back to the library.
        has_word.then(|| Self::of(&source).unwrap_or_else(|| Self::of_broken(&source))).filter(Self::has_protocol)
    }

    /// The words and strings of a source with an open bracket, string or comment.
    fn of_broken(source: &str) -> Self {
        let spaced = source.replace('!', " ! ");
        let texts = spaced.split(|letter: char| !letter.is_alphanumeric() && !"_-\"!".contains(letter));
        Self(texts.filter(|text| !text.is_empty()).map(|text| Word { text: text.to_owned(), depth: 0 }).collect())
    }

    fn of(source: &str) -> Option<Self> {
        let mut words = Vec::new();
        let mut open = vec![source.parse::<TokenStream>().ok()?.into_iter()];
        while let Some(innermost) = open.last_mut() {
            match innermost.next() {
                Some(TokenTree::Group(group)) => open.push(group.stream().into_iter()),
                Some(token) => words.push(Word { text: token.to_string(), depth: open.len() - 1 }),
                None => drop(open.pop()),
            }
        }
        Some(Self(words))
    }

    /// Whether the file has `quorate::main!`, or imports or calls `quorate::cli`.
    pub(super) fn starts_command_line(&self) -> bool {
        self.occurrences("quorate : :").any(|path| {
            // One segment follows, or the list in the braces of a `use`.
            let mut list = path[3..].iter().take_while(|word| word.depth > path[0].depth).chain(path.get(3));
            list.any(|word| match word.text.as_str() {
                "cli" | "main" => true,
                "*" => self.has("main !") || self.has("cli : : main"),
                _ => false,
            })
        })
    }

    /// Whether the file declares a design without nodes.
    pub(super) fn has_design(&self) -> bool {
        self.has("model_entry")
    }

    pub(super) fn has_allocator(&self) -> bool {
        self.has("global_allocator")
    }

    pub(super) fn has_main(&self) -> bool {
        self.occurrences("fn main").chain(self.occurrences("main !")).any(|words| words[0].depth == 0)
    }

    /// The type that a `protocol!` at the top level declares. It is empty if the macro lacks that line.
    pub(super) fn protocol_type(&self) -> Option<&str> {
        let call = self.occurrences("protocol !").find(|words| words[0].depth == 0)?;
        let mut items = call[2..].iter().take_while(|word| word.depth > 0).filter(|word| word.depth == 1);
        let keyword = items.find(|word| word.text == "protocol");
        Some(keyword.and(items.next()).map_or("", |name| &name.text))
    }

    /// Whether the file declares a protocol, and has this name for it: as a string, or as the type in `protocol!`.
    pub(crate) fn may_declare(&self, name: &str) -> bool {
        let is_named = |own: &String| named(own, [name]).is_some();
        self.has_protocol() && (self.has(&format!("{name:?}")) || self.protocol_names().iter().any(is_named))
    }

    /// The types and the names in each `protocol!`.
    pub(crate) fn protocol_names(&self) -> Vec<String> {
        let next = |keyword| self.occurrences(keyword).filter_map(|words| Some(words.get(1)?.text.as_str()));
        let types = next("protocol").filter(|text| text.starts_with(char::is_uppercase));
        let strings = next("name").filter_map(|text| text.strip_circumfix('"', '"'));
        types.chain(strings).map(str::to_owned).collect()
    }

    /// Whether its protocol is one of quorate. A service may have a trait `Protocol` of its own.
    pub(crate) fn is_of_quorate(&self) -> bool {
        ["protocol !", "actor_entry", "model_entry", "quorate", "stateright"].into_iter().any(|phrase| self.has(phrase))
    }

    fn has_protocol(&self) -> bool {
        ["protocol !", "Protocol for", "actor_entry", "model_entry"].into_iter().any(|phrase| self.has(phrase))
    }

    fn has(&self, phrase: &str) -> bool {
        self.occurrences(phrase).next().is_some()
    }

    /// The rest of the file from each place at which it has the words of `phrase`.
    fn occurrences<'s>(&'s self, phrase: &str) -> impl Iterator<Item = &'s [Word]> {
        let length = phrase.split(' ').count();
        let rests = (0..self.0.len()).map(|start| &self.0[start..]);
        rests.filter(move |rest| rest.iter().take(length).map(|word| word.text.as_str()).eq(phrase.split(' ')))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_strings_and_inner_items_are_no_main() {
        let source = "\u{feff}//! quorate::main!(A);\r\nconst S: &str = \"fn main\"; mod inner { fn main() {} }
                      quorate::protocol! { /// A protocol here.\n pub protocol TwoPhase; }";
        let outline = Outline::of(source).unwrap();
        assert!(!outline.has_main() && !outline.starts_command_line());
        assert_eq!(outline.protocol_type(), Some("TwoPhase"));
        assert!(outline.may_declare("two-phase") && !outline.may_declare("raft"));
    }

    #[test]
    fn the_main_of_a_service_does_not_start_the_command_line() {
        let starts = |source| Outline::of(source).unwrap().starts_command_line();
        assert!(!starts("use quorate::Id; #[tokio::main] async fn main() { serve() }"));
        assert!(!starts("use quorate::Id; mod cli; fn main() { cli::main() }"));
        assert!(starts("use quorate::{Id, cli}; fn main() { cli::main(ALL) }"));
        assert!(starts("use quorate::cli::{Program, main_with}; fn main() { main_with(ALL, program()) }"));
        assert!(starts("quorate::main!(Lock);"));
    }

    #[test]
    fn each_beginning_of_a_model_is_read_or_refused() {
        let model = include_str!("../project/scaffold/templates/main.rs.in");
        let end_of_call = model.find("main!").unwrap() + "main!".len();
        for end in 0..=model.len() {
            if let Some(outline) = Outline::of(&model[..end]) {
                assert_eq!(outline.has_main(), end >= end_of_call);
                assert!(matches!(outline.protocol_type(), None | Some("" | "Model")));
            }
        }
    }
}
