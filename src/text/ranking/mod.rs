//! Which of some described names do a few words mean? This is the one search of `list`, of errors and of the explorer.
//!
//! For the query `vote-twice`, the name `vote-many` has "vote" and a synonym of "twice". `vote-not-persisted` has only
//! "vote", which many names share. So `vote-many` comes first.
//!
//! A word counts more if it is rare, if it is in the name and not only in the description, and if it follows the same word
//! as in the query. A document need not have all words, because a guess is seldom wholly right.

mod chinese;
mod terms;

use std::collections::BTreeMap;

use quorate_core::sort::Arrange;

#[cfg(feature = "commands")]
pub(crate) use self::terms::is_negated;
pub(crate) use self::terms::words;
use self::terms::{Wanted, term};

/// The weights of the name, the description and the context.
const WEIGHTS: [f64; 3] = [3.0, 1.8, 1.2];
/// What it adds if two words of the query are also neighbours in a document.
const PHRASE_BONUS: f64 = 0.25;
/// What it adds if the query has every word of the name.
const WHOLE_NAME_BONUS: f64 = 0.5;
/// How much a negation counts. `no-recovery` is about recovery, and has little in common with `no-nonce`.
const NEGATION_FACTOR: f64 = 0.3;
/// Further words of a query are ignored, which bounds its cost.
const QUERY_TERMS_MAX: usize = 24;

/// Something that can be found.
#[derive(Clone, Copy)]
pub(crate) struct Document<'a> {
    pub(crate) name: &'a str,
    pub(crate) about: &'a str,
    /// Related words, which a reader is not shown.
    pub(crate) context: &'a str,
}

/// A document that has some words of a query.
#[derive(Clone, Copy)]
pub(crate) struct Hit {
    pub(crate) ix: usize,
    pub(crate) score: f64,
    /// How many of the query's words it has.
    pub(crate) word_count: usize,
    /// The share of the query's words that it has, from 0 to 1.
    pub(crate) coverage: f64,
}

/// Documents, prepared for queries.
pub(crate) struct Ranking {
    /// The number of each term.
    terms: BTreeMap<String, usize>,
    /// Indexed by term: the documents that have it, in ascending order.
    owners: Vec<Vec<usize>>,
    /// Indexed by document: the terms of its three fields, in their order.
    documents: Vec<[Vec<usize>; 3]>,
}

/// What each term is worth as a match of one word of a query.
struct Worths {
    /// Indexed by term.
    by_term: Vec<f64>,
    is_weak: bool,
}

impl Ranking {
    pub(crate) fn new<'a>(documents: impl IntoIterator<Item = Document<'a>>) -> Self {
        let mut ranking = Self { terms: BTreeMap::new(), owners: Vec::new(), documents: Vec::new() };
        // Most words occur many times, and stemming is the main cost.
        let mut numbers: BTreeMap<&str, Option<usize>> = BTreeMap::new();

        for (ix, Document { name, about, context }) in documents.into_iter().enumerate() {
            let mut fields = [name, about, context].map(|text| {
                Vec::from_iter(
                    words(text).filter_map(|word| *numbers.entry(word).or_insert_with(|| ranking.number(word))),
                )
            });
            fields[1].extend(compounds(name).iter().filter_map(|word| ranking.number(word)));

            for term in fields.iter().flatten() {
                if ranking.owners[*term].last() != Some(&ix) {
                    ranking.owners[*term].push(ix);
                }
            }
            ranking.documents.push(fields);
        }
        ranking
    }

    fn number(&mut self, word: &str) -> Option<usize> {
        let number = *self.terms.entry(term(word)?).or_insert(self.owners.len());
        self.owners.resize(self.terms.len(), Vec::new());
        Some(number)
    }

    /// Whether some document has a word, or one like it.
    pub(crate) fn knows(&self, word: &str) -> bool {
        term(word).is_some_and(|term| self.worths(&Wanted::new(term)).by_term.iter().any(|worth| *worth > 0.0))
    }

    /// The documents that match, the best first. Equal ones keep their order.
    pub(crate) fn find(&self, query: &str) -> Vec<Hit> {
        let mut terms: Vec<String> = Vec::new();
        for term in words(query).filter_map(term).take(QUERY_TERMS_MAX) {
            if !terms.contains(&term) {
                terms.push(term);
            }
        }
        let query = Vec::from_iter(terms.into_iter().map(|term| self.worths(&Wanted::new(term))));

        let are_all_weak = query.iter().all(|word| word.is_weak);
        let mut is_match = vec![false; self.documents.len()];
        for word in query.iter().filter(|word| are_all_weak || !word.is_weak) {
            for (owners, _) in self.owners.iter().zip(&word.by_term).filter(|(_, worth)| **worth > 0.0) {
                owners.iter().for_each(|ix| is_match[*ix] = true);
            }
        }

        let mut hits = Vec::from_iter((0..is_match.len()).filter(|ix| is_match[*ix]).map(|ix| self.hit(ix, &query)));
        best_first(&mut hits);
        hits
    }

    /// The rarity is that of all matching terms together. Otherwise a rare synonym would beat the word itself.
    fn worths(&self, wanted: &Wanted) -> Worths {
        let is_known = self.terms.contains_key(&wanted.term);
        let mut by_term = vec![0.0; self.terms.len()];
        let mut frequency = 1.0;
        for (term, number) in &self.terms {
            by_term[*number] = wanted.likeness(term, is_known);
            frequency += by_term[*number].powi(3) * self.owners[*number].len() as f64;
        }

        let rarity = (2.0 + self.documents.len() as f64 / frequency).ln();
        let factor = if wanted.is_negation() { NEGATION_FACTOR } else { 1.0 };
        by_term.iter_mut().for_each(|worth| *worth *= rarity * factor);
        Worths { by_term, is_weak: wanted.is_weak() }
    }

    fn hit(&self, ix: usize, query: &[Worths]) -> Hit {
        let fields = &self.documents[ix];
        let scores = Vec::from_iter(query.iter().map(|word| word.best_in(fields)));
        let word_count = scores.iter().filter(|score| **score > 0.0).count();
        let coverage = word_count as f64 / query.len() as f64;

        let phrases = query.windows(2).filter(|pair| {
            let mut neighbours = fields[..2].iter().flat_map(|terms| terms.windows(2));
            neighbours.any(|terms| pair[0].matches(terms[0]) && pair[1].matches(terms[1]))
        });
        let name = &fields[0];
        let asked = name.iter().filter(|term| query.iter().any(|word| word.matches(**term)));
        let bonus =
            PHRASE_BONUS * phrases.count() as f64 + WHOLE_NAME_BONUS * asked.count() as f64 / name.len().max(1) as f64;

        Hit { ix, score: scores.iter().sum::<f64>() * (1.0 + bonus) * coverage.sqrt(), word_count, coverage }
    }
}

impl Worths {
    fn matches(&self, term: usize) -> bool {
        self.by_term[term] > 0.0
    }

    fn best_in(&self, fields: &[Vec<usize>; 3]) -> f64 {
        let mut best: f64 = 0.0;
        for (terms, weight) in fields.iter().zip(WEIGHTS) {
            for term in terms {
                best = best.max(weight * self.by_term[*term]);
            }
        }
        best
    }
}

pub(crate) fn best_first(hits: &mut [Hit]) {
    hits.arrange_by(|one, other| other.score.total_cmp(&one.score));
}

/// The hyphenated words of a name as single words, so that `prevote` finds `pre-vote`.
fn compounds(name: &str) -> Vec<String> {
    let parts = name.split(' ').filter(|part| part.contains(['-', '_'])).map(|part| Vec::from_iter(words(part)));
    parts.flat_map(|words| Vec::from_iter(words.windows(2).map(<[&str]>::concat))).collect()
}

/// The first sentence of a description, on one line.
pub(crate) fn first_sentence(about: &str) -> String {
    let line = Vec::from_iter(about.split_whitespace()).join(" ");
    line.split_inclusive(". ").next().unwrap_or_default().trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAMES: [(&str, &str); 4] = [
        ("vote-not-persisted", "It does not save its vote."),
        ("vote-many", "It votes for several candidates in one term."),
        ("pre-vote", "It asks before an election."),
        ("no-log-check", "It elects any server."),
    ];

    fn first(query: &str) -> Option<&'static str> {
        let ranking = Ranking::new(NAMES.map(|(name, about)| Document { name, about, context: "" }));
        ranking.find(query).first().map(|hit| NAMES[hit.ix].0)
    }

    #[test]
    fn synonyms_descriptions_compounds_and_slips_find_a_name() {
        assert_eq!(first("vote-twice"), Some("vote-many"));
        assert_eq!(first("forget the vote"), Some("vote-not-persisted"));
        assert_eq!(first("Candidate"), Some("vote-many"));
        assert_eq!(first("prevote"), Some("pre-vote"));
        assert_eq!(first("chekc"), Some("no-log-check"));
    }

    #[test]
    fn fillers_and_negations_make_no_match() {
        for query in ["no-xyzzy", "is it", "", "éé ßß 日本語"] {
            assert_eq!(first(query), None, "{query}");
        }
    }
}
