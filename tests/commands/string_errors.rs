//! Keeps the number of `Result<_, String>` in the product from rising.
//!
//! A caller cannot tell one `String` from another. An error type names the cases, and has their facts as fields.

use std::path::Path;

use proc_macro2::{Delimiter, Spacing, TokenStream, TokenTree};
use quorate_test_support::root;

/// Some must stay: the traits that users implement return the model's own sentence.
const STRING_ERRORS_MAX: usize = 135;

const FOLDERS: [&str; 6] = ["core", "macros", "models", "protocol", "src", "tokio/src"];

fn is_punct(token: &TokenTree, char: char) -> bool {
    matches!(token, TokenTree::Punct(punct) if punct.as_char() == char)
}

fn is_word(token: &TokenTree, word: &str) -> bool {
    matches!(token, TokenTree::Ident(ident) if ident == word)
}

/// Whether `tokens`, which follow a `Result`, are its arguments, and the second is `String`.
fn has_string_error(tokens: &[TokenTree]) -> bool {
    let start = tokens.iter().take_while(|token| is_punct(token, ':')).count();
    let Some((_, tokens)) = tokens[start..].split_first().filter(|(first, _)| is_punct(first, '<')) else {
        return false;
    };

    let mut arguments = vec![String::new()];
    let mut depth = 0;
    let mut is_in_arrow = false;
    for token in tokens {
        match token {
            _ if is_punct(token, '<') => depth += 1,
            _ if is_punct(token, '>') && !is_in_arrow && depth == 0 => break,
            _ if is_punct(token, '>') && !is_in_arrow => depth -= 1,
            _ if is_punct(token, ',') && depth == 0 => {
                arguments.push(String::new());
                continue;
            }
            _ => {}
        }
        is_in_arrow = matches!(token, TokenTree::Punct(it) if it.as_char() == '-' && it.spacing() == Spacing::Joint);
        arguments.last_mut().unwrap().push_str(&token.to_string());
    }
    arguments.get(1).is_some_and(|error| error.rsplit("::").next() == Some("String"))
}

/// Counts in tokens, where a comment or a string hides its text, and the body of a macro does not.
fn count(stream: TokenStream) -> usize {
    let tokens = Vec::from_iter(stream);
    let mut total = 0;
    let mut is_in_test = false;
    for (at, token) in tokens.iter().enumerate() {
        match token {
            // An item for tests ends with its body or with a semicolon.
            TokenTree::Group(group) if is_in_test => is_in_test = group.delimiter() != Delimiter::Brace,
            _ if is_in_test => is_in_test = !is_punct(token, ';'),
            TokenTree::Group(group) if at > 0 && is_punct(&tokens[at - 1], '#') => {
                let attribute = group.stream().to_string().replace(' ', "");
                is_in_test = attribute == "cfg(test)" || attribute.starts_with("cfg(all(test,");
            }
            TokenTree::Group(group) => total += count(group.stream()),
            _ => total += usize::from(is_word(token, "Result") && has_string_error(&tokens[at + 1..])),
        }
    }
    total
}

fn count_in(path: &Path) -> usize {
    let name = path.file_stem().unwrap().to_string_lossy();
    if name == "tests" || name.ends_with("_tests") || name == "target" {
        0
    } else if path.is_dir() {
        std::fs::read_dir(path).unwrap().map(|entry| count_in(&entry.unwrap().path())).sum()
    } else if path.extension().is_some_and(|extension| extension == "rs") {
        let stream = std::fs::read_to_string(path).unwrap().parse();
        count(stream.unwrap_or_else(|error| panic!("{}: {error}", path.display())))
    } else {
        0
    }
}

#[test]
fn the_number_of_string_errors_does_not_rise() {
    let total: usize = FOLDERS.iter().map(|folder| count_in(&root().join(folder))).sum();
    assert!(
        total <= STRING_ERRORS_MAX,
        "the product has {total} `Result<_, String>`, and the limit is {STRING_ERRORS_MAX}: return an error type"
    );
    assert!(total == STRING_ERRORS_MAX, "there are fewer `Result<_, String>` now: lower STRING_ERRORS_MAX to {total}");
}

#[test]
fn only_results_whose_error_is_a_string_are_counted() {
    for (text, expected) in [
        ("fn f() -> Result<(), String> {}", 1),
        ("fn f() -> Result<\n    BTreeMap<u8, Vec<u8>>,\n    String,\n> {}", 1),
        ("type T = Result<(u8, Result<u8, String>), String>;", 2),
        ("type T = Option<Result<Box<dyn Fn(u8) -> u8>, std::string::String>>;", 1),
        ("fn f() { Result::<u8, String>::Ok(1); }", 1),
        ("macro_rules! m { () => { fn f() -> Result<Self, String> {} } }", 1),
        ("fn f() -> io::Result<BTreeMap<u8, String>> {}", 0),
        ("fn f(_: io::Result<String>, _: Map<u8, String>) -> Result<(u8, String), Error> {}", 0),
        ("type T = (Result<u8, Vec<String>>, MyResult<u8, String>);", 0),
        ("/// Result<u8, String>\nconst T: &str = \"Result<u8, String>\"; // Result<u8, String>", 0),
        ("#[cfg(test)] mod tests { type T = Result<u8, String>; } type T = Result<u8, String>;", 1),
        ("#[cfg(test)] mod tests; type T = Result<u8, String>;", 1),
        ("#[cfg(test)] fn f(_: u8) -> Result<u8, String> {}", 0),
    ] {
        assert_eq!(count(text.parse().unwrap()), expected, "{text}");
    }
}
