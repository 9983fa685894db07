//! Word wrapping, and the characters that must not reach a terminal.

use textwrap::{Options, WordSeparator, WordSplitter, WrapAlgorithm};

/// Whether a terminal obeys a character instead of showing it: a control character, a separator of lines or paragraphs,
/// or a bidirectional mark.
pub fn is_hidden(letter: char) -> bool {
    letter.is_control() || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// How all text is wrapped. A line breaks only at a space, so that a name or a path can be copied whole.
///
/// The options are all explicit, because the defaults change if a user's crate turns on more features of `textwrap`.
pub fn at_spaces<'a>(columns: usize) -> Options<'a> {
    Options::new(columns)
        .break_words(false)
        .word_separator(WordSeparator::AsciiSpace)
        .word_splitter(WordSplitter::NoHyphenation)
        .wrap_algorithm(WrapAlgorithm::FirstFit)
}
