//! How does a cause quote the words of a model?

use quorate_core::trace::Phrase;

use crate::text::visible::{cut, visible};

/// The width at which a quote is cut.
const QUOTE_WIDTH_MAX: usize = 100;

/// Text of the model in backticks, cut to one width. Its own backticks become apostrophes, so that none ends the quote.
pub(in crate::account) fn quote(text: &dyn std::fmt::Display) -> String {
    format!("`{}`", cut(&visible(&text.to_string()).replace('`', "'"), QUOTE_WIDTH_MAX))
}

/// An effect with its object in quotes: ``sends `Vote` to server1``. If it is long, most of the start that it shares
/// with `other` is left out, so that the difference is not cut off.
pub(in crate::account) fn effect(Phrase { verb, object, tail }: &Phrase, other: Option<&Phrase>) -> String {
    let words = Vec::from_iter(object.split(' '));
    let other_words = other.into_iter().flat_map(|other| other.object.split(' '));
    let shared_count = words.iter().zip(other_words).take_while(|(word, other)| *word == other).count();

    let quoted = if object.len() <= QUOTE_WIDTH_MAX || shared_count <= 2 {
        quote(&object)
    } else {
        // The first word names the field, and the last shared word leads up to the difference.
        quote(&format!("{} … {}", words[0], words[shared_count - 1..].join(" ")))
    };
    format!("{verb} {quoted}{}", visible(tail).replace('`', "'"))
}
