//! The fields that a condition reads.
//!
//! A condition is evaluated once for each distinct value of what it reads, so reading two fields is much faster than
//! reading whole nodes. A macro sees no types, so this is a guess from the tokens. The compiler verifies it: the
//! condition gets structs that have only those fields. A wrong guess cannot give a wrong verdict.

use proc_macro2::{Delimiter, TokenStream, TokenTree};
use syn::Ident;

/// Methods of the standard library and of `Seen`. They see a node only through their closures.
const TRANSPARENT: &str = "abs_diff all and_then any as_ref as_slice chain clone cloned cmp collect contains \
    contains_key copied count ends_with enumerate eq filter filter_map find find_map first first_key_value flat_map \
    flatten fold get id into_iter is_disjoint is_empty is_none is_none_or is_some is_some_and is_sorted is_subset \
    is_superset is_up iter keys last last_key_value len map map_or max max_by_key min min_by_key next nth position \
    range rev saturating_sub skip starts_with sum take take_while then then_some unwrap_or unwrap_or_default values \
    windows zip matches format from";

/// Words that are no names.
const KEYWORDS: &str = "_ as bool break continue else false for i32 i64 if in let match move mut ref return true u8 \
    u16 u32 u64 usize while";

/// The tokens of a condition, without their nesting.
pub(crate) struct Words(Vec<String>);

impl Words {
    pub(crate) fn of(condition: TokenStream) -> Self {
        let mut words = Self(Vec::new());
        words.add(condition);
        words
    }

    fn add(&mut self, tokens: TokenStream) {
        for token in tokens {
            let TokenTree::Group(group) = token else {
                self.0.push(token.to_string());
                continue;
            };
            let [open, close] = match group.delimiter() {
                Delimiter::Parenthesis | Delimiter::None => ["(", ")"],
                Delimiter::Bracket => ["[", "]"],
                Delimiter::Brace => ["{", "}"],
            };
            self.0.push(open.to_owned());
            self.add(group.stream());
            self.0.push(close.to_owned());
        }
    }

    pub(crate) fn names(&self, ident: &Ident) -> bool {
        self.0.iter().any(|word| ident == word)
    }

    /// Like [`names`](Self::names), but also within a format string.
    pub(crate) fn may_name(&self, ident: &Ident) -> bool {
        self.names(ident) || self.0.iter().any(|word| word.contains(&format!("{{{ident}")))
    }

    /// Whether `name` occurs as a variable, and each time before a `.` or a `[`.
    pub(crate) fn only_dereferences(&self, name: &str) -> bool {
        let places = (0..self.0.len()).filter(|ix| self.0[*ix] == name && (*ix == 0 || self.0[ix - 1] != "."));
        let mut places = places.peekable();
        places.peek().is_some() && places.all(|ix| self.0.get(ix + 1).is_some_and(|next| next == "." || next == "["))
    }

    /// Whether the condition may pass a node to a function, call a method of it, or compare two.
    pub(crate) fn may_use_whole_nodes(&self, arguments: &[Ident]) -> bool {
        let at = |ix: usize| self.0.get(ix).map_or("", String::as_str);
        let is_in = |list: &str, word: &str| list.split_whitespace().any(|listed| listed == word);
        let is_name = |word: &str| word.starts_with(char::is_lowercase) && !is_in(KEYWORDS, word);
        self.0.iter().enumerate().any(|(ix, word)| {
            let (before, after) = (at(ix.wrapping_sub(1)), [1, 2, 3].map(|distance| at(ix + distance)));
            let is_variable = is_name(word) && before != ".";
            let is_call = is_name(word) && matches!(after, ["(", ..] | ["!", "(" | "[", _]);
            // A variable is bound and used. A function that is passed by name may stand once.
            let is_function = is_variable
                && self.0.iter().filter(|other| *other == word).count() == 1
                && !arguments.iter().any(|argument| argument == word);
            let is_compared =
                (is_variable || word == "]") && matches!(after, ["=" | "!", "=", other] if is_name(other));
            (is_call || is_function) && !is_in(TRANSPARENT, word) || is_compared
        })
    }
}

#[cfg(test)]
mod tests {
    use quote::{format_ident, quote};

    use super::*;

    fn whole(condition: TokenStream) -> bool {
        Words::of(condition).may_use_whole_nodes(&[format_ident!("node")])
    }

    #[test]
    fn fields_and_the_standard_library_need_no_whole_nodes() {
        assert!(!whole(quote!(node.iter().filter(|n| n.added && n.is_up()).count() <= 2)));
        assert!(!whole(quote!(node.iter().all(|n| matches!(n.mode, Mode::Leader { .. }) || n.term == n.voted))));
    }

    #[test]
    fn methods_functions_and_comparisons_need_whole_nodes() {
        assert!(whole(quote!(node.iter().any(|n| n.is_leader()))));
        assert!(whole(quote!(node.iter().any(|n| leads(n)))));
        assert!(whole(quote!(node.iter().any(leads))));
        assert!(whole(quote!(node[0].term > 1 || node[0] == node[1])));
        assert!(whole(quote!(node.iter().all(|a| node.iter().all(|b| a.term > 1 || a != b)))));
    }
}
