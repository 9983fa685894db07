//! Does a call mean `quorate::short::pairs`?
//!
//! That function only rearranges its items, so `pairs(server).all(|(a, b)| a.term == b.term)` reads one field. But a
//! user may have a function of the same name, which has priority and may need whole nodes. A macro cannot
//! resolve a name, so this looks at the rest of the file. Where it cannot tell, the condition reads whole nodes.

use proc_macro2::TokenStream;
use quote::{ToTokens, quote};
use syn::Expr;

use super::Words;

/// Whether `function` certainly is `pairs`, given that no variable has this name.
pub(super) fn is_pairs(function: &Expr) -> bool {
    let Words(path) = Words::of(function.to_token_stream());
    match path.concat().trim_start_matches("::") {
        "quorate::short::pairs" => true,
        "pairs" => calling_file().is_some_and(|file| !may_have_other_pairs(&file)),
        _ => false,
    }
}

/// Lets the `block` of a condition call `pairs` without an import, if its `body` does.
///
/// An import beside the protocol would be ambiguous with a user's glob import of another `pairs`. So ours is in an outer
/// scope, and all names of the user's module are imported again within it.
pub(crate) fn with_pairs(body: &Words, block: TokenStream) -> TokenStream {
    if !calls_pairs(body) || calling_file().is_some_and(|file| defines_pairs(&file) || imports(&file).any(names_pairs))
    {
        return block;
    }

    quote!({
        #[allow(unused_imports)]
        use ::quorate::short::pairs;
        {
            #[allow(unused_imports)]
            use self::*;
            #block
        }
    })
}

/// Whether `pairs` is called other than as a method, or by a path.
fn calls_pairs(Words(body): &Words) -> bool {
    let is_qualified = |before: &[String]| match before {
        [.., one, other] => one == ":" && other == ":" || one != "." && other == ".",
        _ => false,
    };
    body.windows(2).enumerate().any(|(ix, two)| two == ["pairs", "("] && !is_qualified(&body[..ix]))
}

fn calling_file() -> Option<Words> {
    let path = proc_macro::is_available().then(|| proc_macro::Span::call_site().local_file())??;
    std::fs::read_to_string(path).ok()?.parse().ok().map(Words::of)
}

/// Whether a file defines something with the name `pairs`, or may import it from elsewhere. An import by name has priority
/// over a glob.
fn may_have_other_pairs(file: &Words) -> bool {
    let (own, others): (Vec<_>, Vec<_>) = imports(file).partition(|import| has(import, "quorate"));
    let has_glob = others.iter().any(|import| has(import, "*"));

    defines_pairs(file) || others.into_iter().any(names_pairs) || has_glob && !own.into_iter().any(names_pairs)
}

fn defines_pairs(Words(file): &Words) -> bool {
    file.windows(2).any(|two| two == ["fn", "pairs"] || two == ["as", "pairs"])
}

/// The words of each `use` of a file.
fn imports(Words(file): &Words) -> impl Iterator<Item = &[String]> {
    file.split(|word| word == ";").filter_map(|statement| {
        let start = statement.iter().position(|word| word == "use")?;
        Some(&statement[start..])
    })
}

fn names_pairs(import: &[String]) -> bool {
    has(import, "pairs")
}

fn has(import: &[String], name: &str) -> bool {
    import.iter().any(|word| word == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_definition_or_another_import_may_hide_the_function_of_quorate() {
        for (file, is_hidden) in [
            ("use quorate::short::{Seen, pairs}; use std::fmt; fn f() { pairs([1]); } // fn pairs", false),
            ("fn pairs(all: &[Seen<Server>]) {}", true),
            ("use crate::tools::{other, pairs};", true),
            ("use quorate::short::other as pairs;", true),
            ("use crate::tools::*;", true),
            ("use crate::tools::*; use quorate::short::pairs;", false),
        ] {
            assert_eq!(may_have_other_pairs(&Words::of(file.parse().unwrap())), is_hidden, "{file}");
        }
    }
}
