//! The released [`Evidence`](crate::system::Evidence) is one sentence, and has no room for a place.

/// A guess at what the evidence of all runs that fail in one way has in common, for a model that declares no place.
pub(crate) fn without_values(evidence: &str) -> String {
    // Numbers, and values in brackets, differ from run to run.
    let words = evidence.split(['[', '{', '(']).next().unwrap_or_default();
    words.replace(|letter: char| letter.is_ascii_digit() || letter == '-', "")
}
