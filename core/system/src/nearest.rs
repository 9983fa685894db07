//! Name lookup and "did you mean" suggestions.

/// A name is not suggested if more than about a third of its letters differ.
const SIMILARITY_MIN: f64 = 0.6;

/// Normalises a name: lower case, with `-` for `_` and spaces.
fn plain(text: &str) -> String {
    text.trim().to_lowercase().replace(['_', ' '], "-")
}

/// Finds `name` in `known`: the exact match, or else the only name that differs just in case, `-`, `_` and spaces.
pub fn named<'k>(name: &str, known: impl IntoIterator<Item = &'k str> + Clone) -> Option<&'k str> {
    known.clone().into_iter().find(|candidate| *candidate == name).or_else(|| {
        let joined = |text: &str| plain(text).replace('-', "");
        let name = joined(name);
        let mut alike = known.into_iter().filter(|candidate| joined(candidate) == name);
        alike.next().filter(|_| alike.next().is_none())
    })
}

/// The name in `known` that is most similar to `name`, if any is similar enough.
pub fn nearest<'k>(name: &str, known: impl IntoIterator<Item = &'k str>) -> Option<&'k str> {
    let name = plain(name);
    let mut best: Option<(f64, &str)> = None;
    for candidate in known {
        let other = plain(candidate);
        // Favour prefixes.
        let begun = name.len() >= 3 && (other.starts_with(&name) || name.starts_with(&other));
        let likeness = strsim::normalized_damerau_levenshtein(&name, &other) + if begun { 0.3 } else { 0.0 };
        if likeness >= SIMILARITY_MIN && best.is_none_or(|(most, _)| likeness > most) {
            best = Some((likeness, candidate));
        }
    }
    best.map(|(_, candidate)| candidate)
}

/// Whether two words differ by one slip of the keyboard. Short words that differ so little are usually unrelated.
pub fn is_slip(word: &str, other: &str) -> bool {
    word.len().max(other.len()) >= 4 && word.len().abs_diff(other.len()) <= 1 && strsim::osa_distance(word, other) <= 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_similar_names_are_suggested() {
        let known = ["agreement", "validity", "decides", "at_most_steps"];
        assert_eq!(nearest("agrement", known), Some("agreement"));
        assert_eq!(nearest("Valid", known), Some("validity"));
        assert_eq!(nearest("at-most-step", known), Some("at_most_steps"));
        assert_eq!(nearest("liveness", known), None);
        assert_eq!(nearest("x", []), None);
    }

    #[test]
    fn a_name_may_be_written_in_another_case() {
        let known = ["raft", "two-phase-commit", "a_b", "a-b"];
        assert_eq!(named("Raft", known), Some("raft"));
        assert_eq!(named("two_phase_commit", known), Some("two-phase-commit"));
        assert_eq!(named("Two Phase Commit", known), Some("two-phase-commit"));
        assert_eq!(named("TwoPhaseCommit", known), Some("two-phase-commit"));
        assert_eq!(named("a_b", known), Some("a_b"));
        assert_eq!(named("A_B", known), None, "it may be either");
        assert_eq!(named("raf", known), None);
    }
}
