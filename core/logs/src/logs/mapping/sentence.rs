//! Patterns for sentences: `* {id} became leader at term {term}`.
//!
//! They are no regular expressions, so that a sentence can be copied from a log without escaping its brackets and dots.

use rustc_hash::FxHashSet;

/// The longest text of a capture. It bounds the work for a long line.
const CAPTURE_BYTES_MAX: usize = 256;
/// The most wildcards and captures of a pattern. It bounds the recursion.
const PARTS_MAX: usize = 200;

/// A text in which `*` stands for anything, `{name}` for one word, and `{name*}` for several.
#[derive(Clone, Debug)]
pub struct Sentence {
    text: String,
    parts: Vec<Part>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Literal(String),
    Anything,
    Capture { name: String, has_spaces: bool },
}

/// Names and what they matched.
pub(in crate::logs) type Captures<'p, 't> = Vec<(&'p str, &'t str)>;

impl Sentence {
    /// `None` if the text has no wildcard and no capture. A single `*` is only itself.
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = Vec::new();
        let mut rest = text;
        while let Some(first) = rest.chars().next() {
            let inner = rest.strip_prefix('{').and_then(|rest| rest.split_once('}')).map(|(inner, _)| inner);
            let name = inner.map(|inner| inner.trim_suffix('*'));
            let is_name = |name: &&str| !name.is_empty() && name.chars().all(|one| one.is_alphanumeric() || one == '_');
            if let Some((inner, name)) = inner.zip(name.filter(is_name)) {
                parts.push(Part::Capture { name: name.to_owned(), has_spaces: inner != name });
                rest = &rest[inner.len() + 2..];
                continue;
            }
            match parts.last_mut() {
                _ if first == '*' => parts.push(Part::Anything),
                Some(Part::Literal(literal)) => literal.push(first),
                _ => parts.push(Part::Literal(first.into())),
            }
            rest = &rest[first.len_utf8()..];
        }
        let is_pattern = text != "*" && parts.iter().any(|part| !matches!(part, Part::Literal(_)));
        (is_pattern && parts.len() <= PARTS_MAX).then(|| Self { text: text.to_owned(), parts })
    }

    pub(in crate::logs) fn text(&self) -> &str {
        &self.text
    }

    pub(in crate::logs) fn names(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().filter_map(|part| if let Part::Capture { name, .. } = part { Some(&**name) } else { None })
    }

    pub(in crate::logs) fn literals(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().filter_map(|part| if let Part::Literal(literal) = part { Some(&**literal) } else { None })
    }

    /// The captures if the pattern matches all of `text`. Each wildcard and capture is as short as possible.
    pub(in crate::logs) fn matches<'t>(&self, text: &'t str) -> Option<Captures<'_, 't>> {
        if !self.literals().all(|literal| text.contains(literal)) {
            return None;
        }
        let mut matcher =
            Matcher { captures: Vec::new(), failed: FxHashSet::default(), hopeless: vec![None; self.parts.len() + 1] };
        matcher.matches(&self.parts, text).then_some(matcher.captures)
    }
}

struct Matcher<'p, 't> {
    captures: Captures<'p, 't>,
    /// The captures that failed: how many parts and how many bytes were left.
    failed: FxHashSet<(usize, usize)>,
    /// Indexed by how many parts are left: the most bytes with which that wildcard failed. It fails with fewer too.
    hopeless: Vec<Option<usize>>,
}

impl<'p, 't> Matcher<'p, 't> {
    fn matches(&mut self, parts: &'p [Part], text: &'t str) -> bool {
        let Some((part, later)) = parts.split_first() else { return text.is_empty() };
        let ends = text.char_indices().map(|(at, _)| at).chain([text.len()]);
        match part {
            Part::Literal(literal) => text.strip_prefix(literal).is_some_and(|rest| self.matches(later, rest)),
            Part::Anything => {
                let tried = self.hopeless[parts.len()];
                let mut untried = ends.take_while(|end| Some(text.len() - end) > tried);
                let matches = untried.any(|end| self.matches(later, &text[end..]));
                self.hopeless[parts.len()] = tried.max(Some(text.len()));
                matches
            }
            Part::Capture { name, has_spaces } => {
                let fits = |end: &usize| {
                    *end <= CAPTURE_BYTES_MAX && (*has_spaces || !text[..*end].ends_with(char::is_whitespace))
                };
                let place = (parts.len(), text.len());
                if self.failed.contains(&place) {
                    return false;
                }
                match ends.skip(1).take_while(fits).find(|end| self.matches(later, &text[*end..])) {
                    Some(end) => self.captures.push((name, &text[..end])),
                    None => {
                        self.failed.insert(place);
                        return false;
                    }
                }
                true
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use quorate_test_support::damage::config;

    use super::*;

    fn naive(parts: &[Part], text: &str) -> bool {
        let Some((part, later)) = parts.split_first() else { return text.is_empty() };
        let fits = |start: &str| match part {
            Part::Literal(literal) => start == literal,
            Part::Anything => true,
            Part::Capture { has_spaces, .. } => !start.is_empty() && (*has_spaces || !start.contains(' ')),
        };
        (0..=text.len()).any(|end| fits(&text[..end]) && naive(later, &text[end..]))
    }

    #[test]
    fn captures_are_whole_words() {
        let sentence = Sentence::parse("*{id} [term: {term}] {rest*}").unwrap();
        let captures = sentence.matches("INFO: a1 [term: 12] is up").unwrap();
        assert_eq!(captures, [("rest", "is up"), ("term", "12"), ("id", "a1")]);
        assert!(["*", "{}", "{a b}", "plain"].map(Sentence::parse).iter().all(Option::is_none));
    }

    #[test]
    fn many_wildcards_fail_quickly() {
        let sentence = Sentence::parse(&("*a{x}a".repeat(10) + "b")).unwrap();
        assert!(sentence.matches(&format!("ab{}", "a".repeat(2_000))).is_none());
    }

    proptest! {
        #![proptest_config(config())]

        #[test]
        fn matching_agrees_with_trying_every_split(pattern in r"(a|b| |\*|\{x\}|\{y\*\}){1,6}", text in "[ab ]{0,7}") {
            if let Some(sentence) = Sentence::parse(&pattern) {
                prop_assert_eq!(sentence.matches(&text).is_some(), naive(&sentence.parts, &text));
            }
        }
    }
}
