//! Name patterns: a substring, or a full match with wildcards.

/// Whether `name` contains `pattern`. A pattern with wildcards must match the whole name.
pub fn is_like(name: &str, pattern: &str) -> bool {
    if !pattern.contains(['*', '?']) {
        return name.contains(pattern);
    }
    let name: Vec<char> = name.chars().collect();
    let pattern: Vec<char> = pattern.chars().collect();
    // `like[n]`: whether the first `n` characters of the name match the pattern so far.
    let mut like = vec![false; name.len() + 1];
    like[0] = true;
    for wanted in pattern {
        let before = like.clone();
        like[0] = before[0] && wanted == '*';
        for at in 0..name.len() {
            like[at + 1] = match wanted {
                '*' => before[at + 1] || like[at],
                '?' => before[at],
                letter => before[at] && name[at] == letter,
            };
        }
    }
    like[name.len()]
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
