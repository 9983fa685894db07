//! Files that are nearly as they should be.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::RngSeed;

use crate::effort::{first_seed, seeded};

/// The settings of a seeded test.
pub fn config() -> ProptestConfig {
    ProptestConfig { rng_seed: RngSeed::Fixed(first_seed() + 7), ..seeded(256) }
}

/// Marks that mean something in TOML and JSON, and numbers at the bounds.
const MARKS: &[&str] = &[
    "",
    "\"",
    "'",
    "{",
    "}",
    "[",
    "]",
    "[[",
    "]]",
    "=",
    ",",
    ":",
    ".",
    "#",
    "\n",
    "\r\n",
    "\\",
    "\\u0000",
    "null",
    "true",
    "-1",
    "0",
    "1.5",
    "18446744073709551616",
    "-9223372036854775808",
    "1e999",
    "\"\"",
    "{}",
    "[]",
    "é",
    "\u{9b}",
];

/// What takes the place of a part of a text.
fn piece() -> impl Strategy<Value = String> {
    prop_oneof![select(MARKS).prop_map(str::to_owned), any::<String>()]
}

/// The text with a few parts replaced, taken away, or written again somewhere else.
pub fn damaged(text: String) -> impl Strategy<Value = String> {
    let change = (any::<Index>(), 0..40_usize, piece(), any::<Option<Index>>());
    vec(change, 1..5).prop_map(move |changes| {
        let mut letters: Vec<char> = text.chars().collect();
        for (at, length, piece, copied) in changes {
            let at = at.index(letters.len() + 1);
            let end = (at + length).min(letters.len());
            let piece: Vec<char> = match copied {
                None => piece.chars().collect(),
                Some(from) => letters.iter().skip(from.index(letters.len() + 1)).take(length).copied().collect(),
            };
            letters.splice(at..end, piece);
        }
        letters.into_iter().collect()
    })
}
