//! The verdicts of a check in a few words.

use quorate_core::cluster::HANDLERS_BEHAVE;
use quorate_core::engine::Verdict;
use quorate_core::system::PropertyCard;

use crate::run::CheckResult;
use crate::spec::{CheckRequest, Expected};

/// The violated properties by name, and the number of each other verdict.
#[derive(Default)]
struct Words {
    violated: Vec<(String, Option<u32>)>,
    holding: usize,
    /// The properties that hold only up to a bound. They are not among the `holding` ones.
    bounded: usize,
    not_tested: usize,
    reachable: usize,
    unreachable: usize,
    undecided: usize,
}

/// The verdicts: `agreement violated in 12 (+1)`, `4 hold, 2 reachable`.
///
/// Properties without an expectation, and `handlers-behave`, appear only if they are violated or undecidable.
pub(super) fn found(checked: &CheckResult) -> String {
    let Some(outcome) = checked.outcome() else { return String::new() };
    let mut words = Words { undecided: checked.undecidable().len(), ..Words::default() };
    for (ix, card) in outcome.properties.iter().enumerate() {
        let verdict = outcome.verdict(ix);
        let expected = outcome.expected[ix];
        let judged = !matches!(expected, Expected::Anything | Expected::NotSeen) && card.name != HANDLERS_BEHAVE;
        if judged && (checked.not_tested(ix).is_some() || checked.options_for(ix).is_some()) {
            words.not_tested += 1;
        } else if judged && verdict == Verdict::Holds && outcome.is_bounded(ix) {
            words.bounded += 1;
        } else if judged || verdict == Verdict::Violated {
            words.add(card, verdict, outcome.steps(ix));
        }
    }
    words.text()
}

/// The expected verdicts in the same words, to size the column.
pub(super) fn expected(check: &CheckRequest, properties: &[PropertyCard]) -> String {
    let mut words = Words::default();
    for card in properties {
        match check.expected(card) {
            // Most violations take less than a hundred steps.
            Expected::Violated { at_most_steps } => {
                words.violated.push((card.name.clone(), at_most_steps.or(Some(99))));
            }
            Expected::Holds => words.holding += 1,
            Expected::Reachable => words.reachable += 1,
            Expected::Unreachable => words.unreachable += 1,
            Expected::Undecided => words.undecided += 1,
            Expected::NotSeen | Expected::Anything => {}
        }
    }
    words.text()
}

/// The width of the column with the kinds of these properties.
pub(super) fn kind_width(properties: &[PropertyCard]) -> usize {
    properties.iter().map(|card| card.kind.word().len()).fold("no-deadlock".len(), usize::max)
}

impl Words {
    fn add(&mut self, card: &PropertyCard, verdict: Verdict, steps: Option<u32>) {
        match verdict {
            // Other violations usually follow from a failure of the model's code.
            Verdict::Violated if card.name == HANDLERS_BEHAVE => self.violated.insert(0, (card.name.clone(), steps)),
            Verdict::Violated => self.violated.push((card.name.clone(), steps)),
            Verdict::Holds => self.holding += 1,
            Verdict::Reachable => self.reachable += 1,
            Verdict::Unreachable => self.unreachable += 1,
            Verdict::Undecided(_) => self.undecided += 1,
        }
    }

    fn text(&self) -> String {
        let mut parts = Vec::new();
        if let Some((name, steps)) = self.violated.first() {
            let steps = steps.map(|steps| format!(" in {steps}")).unwrap_or_default();
            let more = if self.violated.len() > 1 { format!(" (+{})", self.violated.len() - 1) } else { String::new() };
            parts.push(format!("{name} violated{steps}{more}"));
        }
        let counts = [
            (self.undecided, "undecided"),
            (self.holding, if self.holding == 1 { "holds" } else { "hold" }),
            (self.bounded, if self.bounded == 1 { "holds up to a bound" } else { "hold up to a bound" }),
            (self.not_tested, "not tested"),
            (self.reachable, "reachable"),
            (self.unreachable, "unreachable"),
        ];
        parts.extend(counts.iter().filter(|(count, _)| *count > 0).map(|(count, word)| format!("{count} {word}")));
        parts.join(", ")
    }
}
