//! Does a call mean `quorate::short::pairs`?
//!
//! That function only rearranges its items, so `pairs(server).all(|(a, b)| a.term == b.term)` reads one field. But a
//! user may have a function of the same name, which hides that of the prelude and may need whole nodes. A macro cannot
//! resolve a name, so this looks at the rest of the file. Where it cannot tell, the condition reads whole nodes.

use quote::ToTokens;
use syn::Expr;

use super::Words;

/// Whether `function` certainly is `pairs`, given that no variable has this name.
pub(super) fn is_pairs(function: &Expr) -> bool {
    let Words(path) = Words::of(function.to_token_stream());
    match path.concat().trim_start_matches("::") {
        "quorate::short::pairs" => true,
        "pairs" => calling_file().is_some_and(|file| !has_other_pairs(&file)),
        _ => false,
    }
}

fn calling_file() -> Option<Words> {
    let path = proc_macro::is_available().then(|| proc_macro::Span::call_site().local_file())??;
    std::fs::read_to_string(path).ok()?.parse().ok().map(Words::of)
}

/// Whether a file defines something with the name `pairs`, or imports it from elsewhere.
fn has_other_pairs(Words(file): &Words) -> bool {
    let is_defined = file.windows(2).any(|two| two == ["fn", "pairs"] || two == ["as", "pairs"]);
    let mut imports = file.split(|word| word == ";").filter_map(|statement| {
        let start = statement.iter().position(|word| word == "use")?;
        Some(&statement[start..])
    });
    let has = |import: &[String], name: &str| import.iter().any(|word| word == name);

    is_defined || imports.any(|import| has(import, "pairs") && !has(import, "quorate"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_definition_or_another_import_hides_the_function_of_the_prelude() {
        for (file, is_hidden) in [
            ("use quorate::short::{Seen, pairs}; use std::fmt; fn f() { pairs([1]); } // fn pairs", false),
            ("fn pairs(all: &[Seen<Server>]) {}", true),
            ("use crate::tools::{other, pairs};", true),
            ("use quorate::short::other as pairs;", true),
        ] {
            assert_eq!(has_other_pairs(&Words::of(file.parse().unwrap())), is_hidden, "{file}");
        }
    }
}
