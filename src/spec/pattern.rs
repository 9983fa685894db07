//! Name patterns: a substring, or a full match with wildcards.

use wildmatch::WildMatch;

/// Whether `name` contains `pattern`. A pattern with wildcards must match the whole name.
pub(crate) fn is_like(name: &str, pattern: &str) -> bool {
    if pattern.contains(['*', '?']) { WildMatch::new(pattern).matches(name) } else { name.contains(pattern) }
}

/// The end of an error message about an unknown name: the nearest known one, if there is any.
pub(crate) fn suggestion<'k>(name: &str, known: impl IntoIterator<Item = &'k str>) -> String {
    super::nearest(name, known).map(|near| format!("; did you mean `{near}`?")).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::is_like;

    #[test]
    fn pattern_matches_substring_or_wildcards() {
        assert!(is_like("three acceptors, a crash", "crash"));
        assert!(is_like("three acceptors", "three*"));
        assert!(is_like("three acceptors", "*acc?ptors"));
        assert!(is_like("abc", "a*b*c*"));
        assert!(!is_like("three acceptors", "acc*"));
        assert!(!is_like("abc", "a?"));
        assert!(!is_like("three acceptors", "Three"));
    }
}
