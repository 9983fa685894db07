//! Which parts of a mapping a log uses, and which are misspelt.
//!
//! A rule that matches no line checks nothing, so a typo in it lets a wrong log pass. But a short log also leaves correct
//! rules unused. The two differ in the evidence: a name is *misspelt* if no line has it, and some line has nearly that
//! name in its place.

use std::collections::BTreeSet;

use indexmap::IndexMap;
use quorate_cluster::model::Gather;
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::{Condition, Expression, Key, Mapping, Rule, Sentence};
use crate::logs::pattern::FieldPath;
use crate::logs::spelling::{is_near, is_slip};
use crate::logs::text::parsed::Parsed;

/// What became of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::logs) enum Fate {
    Checked,
    /// A rule skips it.
    Skipped,
    /// It says nothing about the model.
    Silent,
}

/// A name that the mapping expects in the log: a field, or a value of it.
type Name<'m> = (&'m FieldPath, Option<&'m str>);

/// A line that has nearly what a rule expects.
struct Suspicion {
    number: usize,
    found: String,
}

pub(in crate::logs) struct Usage<'m> {
    mapping: &'m Mapping,
    /// Whether some line had the name.
    seen: IndexMap<Name<'m>, bool, FxBuildHasher>,
    /// The values that are patterns, by their text.
    sentences: FxHashMap<&'m str, &'m Sentence>,
    /// Indexed by rule: the indices in `seen` of its names that no line had.
    unseen: Vec<Vec<usize>>,
    /// Indexed by rule and assignment: whether some line of the rule had the field. `None` until the rule applies.
    found: Vec<Option<Vec<bool>>>,
    suspicions: IndexMap<(usize, Name<'m>), Suspicion, FxBuildHasher>,
}

impl<'m> Usage<'m> {
    pub(in crate::logs) fn new(mapping: &'m Mapping) -> Self {
        let mut seen = IndexMap::default();
        let unseen = |rule| names(rule).map(|name| seen.insert_full(name, false).0).collect();
        let unseen = mapping.rules.iter().map(unseen).collect();
        let conditions = mapping.rules.iter().flat_map(|rule| rule.when.iter().chain(&rule.previous));
        let sentences = conditions.flat_map(|one| &one.sentences).map(|sentence| (sentence.text(), sentence)).collect();
        Self {
            mapping,
            seen,
            sentences,
            unseen,
            found: vec![None; mapping.rules.len()],
            suspicions: IndexMap::default(),
        }
    }

    /// Records that a rule applies. The result says for each assignment whether its field was found.
    pub(in crate::logs) fn apply(&mut self, rule_ix: usize) -> &mut [bool] {
        self.found[rule_ix].get_or_insert_with(|| vec![false; self.mapping.rules[rule_ix].assignments.len()])
    }

    pub(in crate::logs) fn observe(&mut self, number: usize, line: &Parsed<'_>, fate: Fate) {
        for ((field, value), seen) in self.seen.iter_mut().filter(|(_, seen)| !**seen) {
            let is_it = |value: &str, found: &str| {
                found == value || self.sentences.get(value).is_some_and(|one| one.matches(found).is_some())
            };
            *seen = field
                .find(line)
                .is_some_and(|found| value.is_none_or(|value| found.as_str().is_some_and(|found| is_it(value, found))));
        }
        for (rule_ix, rule) in self.mapping.rules.iter().enumerate() {
            self.unseen[rule_ix].retain(|ix| !self.seen[*ix]);
            // A `skip` that misses only makes the check stricter.
            if self.unseen[rule_ix].is_empty() || rule.skip || rule.is_optional || fate == Fate::Skipped {
                continue;
            }
            let [when, previous] = [&rule.when, &rule.previous].map(|all| self.corrections(all, line, fate));
            let fields = when.iter().flat_map(|_| read_fields(rule)).filter(|field| !self.seen[&(*field, None)]);
            let fields: Vec<_> =
                fields.filter_map(|field| Some(((field, None), self.similar_field(rule, field, line)?))).collect();
            for (name, found) in when.into_iter().chain(previous).flatten().chain(fields) {
                self.suspicions.entry((rule_ix, name)).or_insert(Suspicion { number, found });
            }
        }
    }

    /// The small corrections with which `line` meets all conditions; `None` if there are none.
    fn corrections(&self, all: &'m [Condition], line: &Parsed<'_>, fate: Fate) -> Option<Vec<(Name<'m>, String)>> {
        all.iter().filter(|one| !one.holds(line)).map(|one| self.correction(one, line, fate)).collect()
    }

    fn correction(&self, condition: &'m Condition, line: &Parsed<'_>, fate: Fate) -> Option<(Name<'m>, String)> {
        let field = &condition.field;
        if let Some(value) = field.find(line) {
            let found = value.as_str()?;
            let is_named = self.seen.contains_key(&(field, Some(found)));
            let mut unseen = texts(condition).filter(|text| !self.seen[&(field, Some(*text))]);
            return unseen.find_map(|text| {
                let meant = match self.sentences.get(text) {
                    Some(sentence) => corrected(sentence, found).filter(|_| fate == Fate::Silent)?,
                    None if is_named => is_slip(text, found).then_some(found)?.to_owned(),
                    None => is_near(text, found).then_some(found)?.to_owned(),
                };
                Some(((field, Some(text)), meant))
            });
        }
        if self.seen[&(field, None)] {
            return None;
        }
        // The right text in a line that is otherwise lost is evidence enough, whatever its field is called.
        let is_any = fate == Fate::Silent && texts(condition).next().is_some();
        let mut others = field.variations(line, &|expected, found| is_any || is_near(expected, found)).into_iter();
        let other = others.find(|other| condition.accepts(other.find(line).as_deref()))?;
        Some(((field, None), other.to_string()))
    }

    fn similar_field(&self, rule: &Rule, field: &FieldPath, line: &Parsed<'_>) -> Option<String> {
        if let Some(capture) = rule.capture_names().find(|name| is_near(&field.to_string(), name)) {
            return Some(capture.to_owned());
        }
        // If the mapping reads both, as with `time` and `timer`, they are probably two fields.
        let is_similar = |other: &FieldPath| {
            !self.seen.contains_key(&(other, None)) || is_slip(&field.to_string(), &other.to_string())
        };
        field.variations(line, &is_near).into_iter().find(is_similar).map(|other| other.to_string())
    }

    /// The first misspelt name: the number of a line that shows it, and what is wrong.
    pub(in crate::logs) fn typo(&self) -> Option<(usize, String)> {
        let ((rule_ix, (field, value)), Suspicion { number, found }) =
            self.suspicions.iter().find(|((_, name), _)| !self.seen[name])?;
        let expected = value.map_or(format!("the field `{field}`"), |value| format!("`{value}` in `{field}`"));
        let problem = format!(
            "{} expects {expected}, which no line has (did you mean `{found}`?); correct the rule, or add `optional = \
             true` to it",
            self.title(*rule_ix),
        );
        Some((*number, problem))
    }

    /// The rules that matched no line, except those that skip lines or are optional.
    pub(in crate::logs) fn unused_rules(&self) -> Vec<String> {
        let rules = self.mapping.rules.iter().zip(&self.found).enumerate();
        let unused = rules.filter(|(_, (rule, found))| found.is_none() && !rule.skip && !rule.is_optional);
        unused.map(|(rule_ix, _)| self.title(rule_ix)).collect()
    }

    /// The fields that a rule asks for, and that none of its lines had.
    pub(in crate::logs) fn missing_fields(&self) -> Vec<String> {
        let rules = self.mapping.rules.iter().zip(&self.found).filter(|(rule, _)| !rule.is_optional);
        let assignments = rules.flat_map(|(rule, found)| rule.assignments.iter().zip(found.iter().flatten()));
        let missing = assignments.filter_map(|(one, found)| match &one.value {
            Expression::Field(field) if !found => Some(field.to_string()),
            Expression::Field(_) | Expression::Literal(_) => None,
        });
        missing.gather::<BTreeSet<_>>().into_iter().collect()
    }

    fn title(&self, rule_ix: usize) -> String {
        format!("the rule in line {} of the mapping", self.mapping.rules[rule_ix].line)
    }
}

fn names(rule: &Rule) -> impl Iterator<Item = Name<'_>> {
    let conditions = rule.when.iter().chain(&rule.previous);
    let tested = conditions.flat_map(|one| texts(one).map(Some).chain([None]).map(|text| (&one.field, text)));
    let times = rule.assignments.iter().filter(|one| one.key == Key::Time).filter_map(|one| one.value.field());
    tested.chain(read_fields(rule).chain(times).map(|field| (field, None)))
}

/// The fields whose absence weakens the check. A missing time does not: with a skew it is an error.
fn read_fields(rule: &Rule) -> impl Iterator<Item = &FieldPath> {
    let fields = rule.assignments.iter().filter(|one| one.key != Key::Time).filter_map(|one| one.value.field());
    fields.filter(|field| !rule.capture_names().any(|name| field.keys() == [name]))
}

/// The pattern with one word replaced by a similar one, so that it matches `text`.
fn corrected(sentence: &Sentence, text: &str) -> Option<String> {
    fn words(text: &str) -> impl Iterator<Item = &str> {
        text.split(|letter: char| !letter.is_alphabetic()).filter(|word| !word.is_empty())
    }
    let mut missing = sentence.literals().flat_map(words).filter(|word| !words(text).any(|other| other == *word));
    let wrong = missing.next().filter(|_| missing.next().is_none())?;
    let similar = words(text).filter(|word| is_near(wrong, word));
    let mut patterns = similar.map(|word| sentence.text().replacen(wrong, word, 1));
    patterns.find(|pattern| Sentence::parse(pattern).is_some_and(|other| other.matches(text).is_some()))
}

fn texts(condition: &Condition) -> impl Iterator<Item = &str> {
    condition.values.iter().filter_map(|value| value.as_str())
}
