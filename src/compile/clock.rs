//! May the code of a model read the wall clock?
//!
//! A lock server ends a lease once `SystemTime::now()` has passed it. All steps of a check run within a second, so no
//! lease ends, and repeating a handler gives the same result. Only the source shows the mistake.
//!
//! A program may still time its `main`, and a crate may have a real server beside its model. So a read counts only if
//! the model reaches it. The model is each `protocol!`, each `impl` of a trait such as `Role`, and each function that
//! builds an `ActorModel`. It reaches each item that it names. For a method, it must name the type too.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use proc_macro2::{Delimiter, TokenStream, TokenTree};

use super::error::BuildError;

/// The types whose `now` reads the clock: those of `std`, and those of `chrono`.
const CLOCKS: [&str; 4] = ["SystemTime", "Instant", "Utc", "Local"];
/// The traits whose methods a search calls.
const MODEL_TRAITS: [&str; 6] = ["Role", "Actor", "Protocol", "Model", "History", "Sequential"];
/// The words that are followed by the name of their item.
const KEYWORDS: [&str; 8] = ["fn", "struct", "enum", "trait", "type", "macro_rules", "static", "const"];
/// The word for empty parentheses, which distinguishes a call from a field.
const NO_ARGUMENTS: &str = "()";

/// A function, a type, a constant or a macro.
struct Item<'a> {
    file: &'a Path,
    name: String,
    /// The model reaches it by naming all of these. Empty for a part of the model itself.
    needed_names: Vec<String>,
    /// Its identifiers, in order.
    words: Vec<String>,
}

/// Requires that the model in these files reaches no read of the clock.
pub(super) fn require_no_reads(files: &[PathBuf]) -> Result<(), BuildError> {
    let texts = Vec::from_iter(files.iter().filter_map(|file| Some((file, std::fs::read_to_string(file).ok()?))));
    let names_clock = |text: &str| CLOCKS.iter().chain(&["UNIX_EPOCH"]).any(|name| text.contains(name));
    if !texts.iter().any(|(_, text)| names_clock(text)) {
        return Ok(());
    }

    let mut items = Vec::new();
    for (file, text) in &texts {
        add_items(text.parse().unwrap_or_default(), file, &Scope::Module, &mut items);
    }

    let clocks = clocks(&items);
    let has_own_elapsed = items.iter().any(|item| item.name == "elapsed");
    let call = |words: &[String; 2]| match words.each_ref().map(String::as_str) {
        [clock, "now"] if clocks.contains(clock) => Some(format!("{clock}::now")),
        ["elapsed", NO_ARGUMENTS] if !has_own_elapsed => Some("elapsed".to_owned()),
        _ => None,
    };

    for item in reached(&items) {
        if let Some(call) = item.words.array_windows().find_map(call) {
            let file = item.file.file_name().unwrap_or_default().into();
            return Err(BuildError::ReadsClock { file, item: item.name.clone(), call });
        }
    }
    Ok(())
}

/// What some items are declared in.
enum Scope {
    Module,
    /// An `impl` of one of the [`MODEL_TRAITS`] for this type.
    Model(String),
    /// The own methods of this type.
    Type(String),
    /// Another trait of this type. Its methods may run without being named, as `default` and `drop` do.
    TraitOf(String),
}

fn add_items<'a>(tokens: TokenStream, file: &'a Path, scope: &Scope, items: &mut Vec<Item<'a>>) {
    let tokens = Vec::from_iter(tokens);
    let ends_item = |token: &TokenTree| match token {
        TokenTree::Group(group) => group.delimiter() == Delimiter::Brace,
        other => other.to_string() == ";",
    };

    for tokens in tokens.split_inclusive(ends_item) {
        let head = head_of(tokens);
        let mut words = words_of(tokens.iter().cloned());
        let has = |word: &str| head.iter().any(|own| own == word);
        let name = KEYWORDS.iter().find_map(|keyword| head.iter().skip_while(|word| word != keyword).nth(1));

        // The attributes come first. `#[cfg(test)]` is no part of the program.
        if words.starts_with(&["cfg".to_owned(), "test".to_owned()]) {
            continue;
        }
        if let (Some(TokenTree::Group(body)), None) = (tokens.last(), name)
            && (has("mod") || has("impl"))
        {
            add_items(body.stream(), file, &if has("mod") { Scope::Module } else { scope_of_impl(&head) }, items);
            continue;
        }

        let name = name.or(head.last()).cloned().unwrap_or_default();
        let builds_actors = name != "main" && has("fn") && words.iter().any(|word| word == "ActorModel");
        let needed_names = match scope {
            Scope::Module if name == "protocol" && !has("fn") || builds_actors => Vec::new(),
            Scope::Model(owner) => {
                // Its `self` names that type.
                words.push(owner.clone());
                Vec::new()
            }
            Scope::Module => vec![name.clone()],
            Scope::Type(owner) => vec![owner.clone(), name.clone()],
            Scope::TraitOf(owner) => vec![owner.clone()],
        };
        items.push(Item { file, name, needed_names, words });
    }
}

/// The identifiers of an item that are outside of all brackets, also of angle brackets.
fn head_of(tokens: &[TokenTree]) -> Vec<String> {
    let mut head = Vec::new();
    let mut depth = 0_usize;
    for token in tokens {
        match token {
            TokenTree::Punct(mark) if mark.as_char() == '<' => depth += 1,
            TokenTree::Punct(mark) if mark.as_char() == '>' => depth = depth.saturating_sub(1),
            TokenTree::Ident(word) if depth == 0 => head.push(word.to_string()),
            _ => {}
        }
    }
    head
}

fn scope_of_impl(head: &[String]) -> Scope {
    let head = head.split(|word| word == "where").next().unwrap_or_default();
    let owner = head.last().cloned().unwrap_or_default();
    match head.array_windows().find(|[_, word]| word == "for") {
        Some([implemented, _]) if MODEL_TRAITS.contains(&implemented.as_str()) => Scope::Model(owner),
        Some(_) => Scope::TraitOf(owner),
        None => Scope::Type(owner),
    }
}

fn words_of(tokens: impl IntoIterator<Item = TokenTree>) -> Vec<String> {
    let of_token = |token| match token {
        TokenTree::Ident(word) => vec![word.to_string()],
        TokenTree::Group(group) if group.stream().is_empty() && group.delimiter() == Delimiter::Parenthesis => {
            vec![NO_ARGUMENTS.to_owned()]
        }
        TokenTree::Group(group) => words_of(group.stream()),
        TokenTree::Punct(_) | TokenTree::Literal(_) => Vec::new(),
    };
    tokens.into_iter().flat_map(of_token).collect()
}

/// The names of the clocks, with their aliases, and without the model's own types.
fn clocks<'i>(items: &'i [Item<'_>]) -> BTreeSet<&'i str> {
    let mut clocks = BTreeSet::from(CLOCKS);
    for item in items {
        for words in item.words.array_windows() {
            match words.each_ref().map(String::as_str) {
                [clock, "as", alias] if CLOCKS.contains(&clock) => _ = clocks.insert(alias),
                ["struct" | "enum", own, _] => _ = clocks.remove(own),
                ["type", alias, _] if item.words.last().is_some_and(|last| CLOCKS.contains(&last.as_str())) => {
                    clocks.insert(alias);
                }
                _ => {}
            }
        }
    }
    clocks
}

/// The items of the model, and those that it reaches.
fn reached<'i, 'a>(items: &'i [Item<'a>]) -> Vec<&'i Item<'a>> {
    let mut reached = Vec::new();
    let mut others = Vec::from_iter(items);
    let mut names: BTreeSet<&String> = BTreeSet::new();

    while let Some(ix) = others.iter().position(|item| item.needed_names.iter().all(|name| names.contains(name))) {
        let item = others.remove(ix);
        names.extend(&item.words);
        reached.push(item);
    }
    reached
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The item and the call that are refused.
    fn refused(source: &str) -> Option<String> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, format!("use std::time::{{Instant, SystemTime, UNIX_EPOCH}};\n{source}")).unwrap();
        match require_no_reads(&[file.path().to_owned()]).err()? {
            BuildError::ReadsClock { item, call, .. } => Some(format!("{item} {call}")),
            other => panic!("{other}"),
        }
    }

    #[test]
    fn a_read_that_the_model_reaches_is_refused() {
        for (source, read) in [
            ("impl Role for A { fn on_msg(&mut self) { SystemTime::now(); } }", "on_msg SystemTime::now"),
            ("impl<T: Eq> Actor for A<T> where T: Ord { fn f() { UNIX_EPOCH.elapsed(); } }", "f elapsed"),
            ("quorate::protocol! { let start = std::time::Instant::now(); }", "protocol Instant::now"),
            ("use std::time::Instant as T; impl Role for A { fn f() { T::now(); } }", "f T::now"),
            ("type T = std::time::Instant; impl Role for A { fn f() { <T>::now(); } }", "f T::now"),
            (
                "mod m { pub fn g() -> impl Eq { Instant::now() } } impl Model for A { fn f() { m::g(); } }",
                "g Instant::now",
            ),
            (
                "impl Default for B { fn default() { Instant::now() } } protocol! { role a: A { b: B } }",
                "default Instant::now",
            ),
            (
                "impl A { fn g(&self) { Instant::now(); } } impl Actor for A { fn f(&self) { self.g() } }",
                "g Instant::now",
            ),
        ] {
            assert_eq!(refused(source).as_deref(), Some(read), "{source}");
        }
    }

    #[test]
    fn other_code_may_read_the_clock() {
        for source in [
            "fn main() { let start = Instant::now(); ActorModel::new(); start.elapsed(); }",
            "impl Server { fn new() { Instant::now(); } } impl Role for A { fn f() { Vec::new(); } }",
            "#[cfg(test)] mod tests { impl Role for A { fn f() { Instant::now(); } } }",
            "struct Instant(u8); impl Role for A { fn f(&self) { Instant::now(); self.elapsed; } }",
            "impl Role for A { fn f() { /* Instant::now() */ \"SystemTime::now()\"; } }",
        ] {
            assert_eq!(refused(source), None, "{source}");
        }
    }
}
