//! Compares the result of a search with the expected verdicts.

use std::fmt;

use quorate_core::engine::{Decisions, Ended, Method, StopReason, Verdict};
use quorate_core::exit::Exit;
use quorate_core::system::PropertyCard;
use quorate_core::trace::Trace;
use serde::{Deserialize, Serialize};

use super::remote::{StopReasonDef, VerdictDef};
use crate::spec::{CheckRequest, Expected, Lock, is_like};

/// A difference between the result of a search and what its check expects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Failure {
    /// A property that should hold is violated.
    Violated {
        /// The index of the property.
        property_ix: usize,
        /// Length of the shortest counterexample.
        steps: u32,
    },
    /// A property that should be violated holds, and nothing else is violated.
    ViolationNotFound {
        /// The index of the property.
        property_ix: usize,
    },
    /// A property that should be violated holds, but others do not.
    AnotherViolated {
        /// The index of the property.
        property_ix: usize,
        /// The names of those that are violated.
        others: Vec<String>,
    },
    /// The shortest violation is longer than expected.
    TooLong {
        /// The index of the property.
        property_ix: usize,
        /// Length of the shortest counterexample.
        steps: u32,
        /// The expected maximum.
        at_most_steps: u32,
    },
    /// The property is violated, but the counterexample does not have the expected shape.
    AnotherShape {
        /// The index of the property.
        property_ix: usize,
        /// The first step of the expected shape that has no match.
        missing: String,
    },
    /// An expected witness is never reached, so other properties may hold vacuously.
    WitnessMissing {
        /// The index of the property.
        property_ix: usize,
    },
    /// A witness that should be unreachable is reached.
    WitnessReached {
        /// The index of the property.
        property_ix: usize,
        /// Length of the shortest path to it.
        steps: u32,
    },
    /// The search stopped before the property was decided.
    Undecided {
        /// The index of the property.
        property_ix: usize,
        /// Why the search stopped.
        #[serde(with = "StopReasonDef")]
        cut: StopReason,
    },
    /// A property that the limits should leave undecided is decided.
    Decided {
        /// The index of the property.
        property_ix: usize,
        /// The verdict.
        #[serde(with = "VerdictDef")]
        verdict: Verdict,
    },
    /// The counts differ from the lock: the transition relation has changed.
    CountMoved {
        /// The lock.
        locked: Lock,
        /// The actual counts.
        found: Lock,
    },
    /// The protocol's code did not return, and the search was abandoned.
    NoReturn {
        /// Why the run stopped waiting.
        #[serde(with = "StopReasonDef")]
        cut: StopReason,
        /// A message that names the handler.
        sentence: String,
    },
    /// The protocol's code breaks an assumption of the search, so no "holds" is valid.
    Unsound {
        /// The audit's finding, or the precondition of a reduction that does not hold.
        sentence: String,
    },
}

impl Failure {
    /// The keyword used in reports.
    pub fn word(&self) -> &'static str {
        match self {
            Self::Violated { .. } => "violated",
            Self::ViolationNotFound { .. } => "violation-not-found",
            Self::AnotherViolated { .. } => "another-violated",
            Self::TooLong { .. } => "too-long",
            Self::AnotherShape { .. } => "another-shape",
            Self::WitnessMissing { .. } => "witness-missing",
            Self::WitnessReached { .. } => "witness-reached",
            Self::Undecided { .. } => "undecided",
            Self::Decided { .. } => "decided",
            Self::CountMoved { .. } => "count-moved",
            Self::NoReturn { .. } => "no-return",
            Self::Unsound { .. } => "unsound",
        }
    }

    /// The affected property, if any.
    pub fn property_ix(&self) -> Option<usize> {
        match self {
            Self::Violated { property_ix, .. }
            | Self::ViolationNotFound { property_ix }
            | Self::AnotherViolated { property_ix, .. }
            | Self::TooLong { property_ix, .. }
            | Self::AnotherShape { property_ix, .. }
            | Self::WitnessMissing { property_ix }
            | Self::WitnessReached { property_ix, .. }
            | Self::Undecided { property_ix, .. }
            | Self::Decided { property_ix, .. } => Some(*property_ix),
            Self::CountMoved { .. } | Self::NoReturn { .. } | Self::Unsound { .. } => None,
        }
    }

    /// The exit code for this failure. Undecided and wrong verdicts have different codes.
    pub fn exit(&self) -> Exit {
        match self {
            Self::Undecided { cut: StopReason::Interrupted, .. }
            | Self::NoReturn { cut: StopReason::Interrupted, .. } => Exit::Interrupted,
            Self::Undecided { .. } | Self::NoReturn { .. } => Exit::Undecided,
            _ => Exit::Differs,
        }
    }
}

/// What differs, without the name of the property.
impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Violated { steps, .. } => write!(f, "violated in {} where it should hold", counted(*steps)),
            Self::ViolationNotFound { .. } => write!(f, "expected violation no longer found: it holds"),
            Self::AnotherViolated { others, .. } => {
                write!(f, "expected to be violated, but it holds; violated instead: {}", others.join(" and "))
            }
            Self::TooLong { steps, at_most_steps, .. } => {
                write!(f, "violated in {}, longer than at_most_steps = {at_most_steps}", counted(*steps))
            }
            Self::AnotherShape { missing, .. } => {
                write!(f, "violated with an unexpected shape: the counterexample has no step `{missing}` there")
            }
            Self::WitnessMissing { .. } => write!(f, "expected to be reachable, but never reached"),
            Self::WitnessReached { steps, .. } => {
                write!(f, "expected to be unreachable, but reached in {}", counted(*steps))
            }
            Self::Undecided { cut, .. } => write!(f, "undecided: {cut}"),
            Self::Decided { verdict, .. } => {
                write!(f, "expected to be undecided, but it is decided: {}", verdict.word())
            }
            Self::NoReturn { sentence, .. } | Self::Unsound { sentence } => f.write_str(sentence),
            Self::CountMoved { locked, found } => write!(
                f,
                "count changed: locked {} states at depth {}, found {} at depth {}",
                locked.states, locked.depth, found.states, found.depth
            ),
        }
    }
}

fn counted(steps: u32) -> String {
    format!("{steps} step{}", if steps == 1 { "" } else { "s" })
}

/// Compares a finished search with what was expected. Empty if all is as expected.
///
/// `expect` and `properties` are indexed by property.
pub(crate) fn failures_of(
    properties: &[PropertyCard],
    expect: &[Expected],
    lock: Option<Lock>,
    decisions: &Decisions,
) -> Vec<Failure> {
    let is_violated = |ix: &usize| decisions.verdict(*ix, properties[*ix].kind) == Verdict::Violated;
    let violated: Vec<String> =
        (0..properties.len()).filter(is_violated).map(|ix| properties[ix].name.clone()).collect();
    let of_properties = properties.iter().enumerate().filter_map(|(property_ix, card)| {
        let steps = decisions.findings()[property_ix].as_ref().map_or(0, |finding| finding.depth);
        let verdict = decisions.verdict(property_ix, card.kind);
        difference(property_ix, expect[property_ix], verdict, steps, &violated)
    });
    of_properties.chain(count_moved(lock, decisions)).collect()
}

fn difference(
    property_ix: usize,
    expected: Expected,
    verdict: Verdict,
    steps: u32,
    violated: &[String],
) -> Option<Failure> {
    match (verdict, expected) {
        (_, Expected::Anything) => None,
        // An interruption never counts as an expected `undecided`.
        (Verdict::Undecided(cut), Expected::Undecided) if cut != StopReason::Interrupted => None,
        (Verdict::Undecided(StopReason::Stopped), Expected::NotSeen) => None,
        (Verdict::Undecided(cut), _) => Some(Failure::Undecided { property_ix, cut }),
        (_, Expected::Undecided) => Some(Failure::Decided { property_ix, verdict }),
        (Verdict::Violated, Expected::Violated { at_most_steps }) => {
            let at_most_steps = at_most_steps.filter(|most| steps > *most)?;
            Some(Failure::TooLong { property_ix, steps, at_most_steps })
        }
        (Verdict::Violated, _) => Some(Failure::Violated { property_ix, steps }),
        (Verdict::Holds, Expected::Violated { .. }) if violated.is_empty() => {
            Some(Failure::ViolationNotFound { property_ix })
        }
        (Verdict::Holds, Expected::Violated { .. }) => {
            Some(Failure::AnotherViolated { property_ix, others: violated.to_vec() })
        }
        (Verdict::Reachable, Expected::Unreachable) => Some(Failure::WitnessReached { property_ix, steps }),
        (Verdict::Unreachable, Expected::Reachable) => Some(Failure::WitnessMissing { property_ix }),
        (Verdict::Holds | Verdict::Reachable | Verdict::Unreachable, _) => None,
    }
}

/// Whether a property is decided, and not violated, that a check leaves undecided because of its reductions or its search.
/// That is no failure: a later version of a protocol may read less in its conditions, and these then decide more.
pub(in crate::run) fn is_proof_despite_reductions(check: &CheckRequest, failure: &Failure) -> bool {
    let is_limited = check.limits.states.is_some() || check.limits.depth.is_some();
    let is_proof = matches!(failure, Failure::Decided { verdict: Verdict::Holds, .. });
    let is_harmless = matches!(failure, Failure::Decided { verdict, .. } if *verdict != Verdict::Violated);
    let names_reduction = check.method.is_some_and(Method::is_reduction);
    (is_proof && check.reductions.stale_messages || is_harmless && names_reduction) && !is_limited
}

/// Returns a failure unless the counterexample contains the steps of `shape` in order.
pub(in crate::run) fn another_shape(property_ix: usize, shape: &[String], trace: &Trace) -> Option<Failure> {
    let mut steps = trace.steps.iter().map(|step| step.action.to_string());
    let missing = shape.iter().find(|wanted| !steps.any(|step| step_matches(&step, wanted)))?;
    Some(Failure::AnotherShape { property_ix, missing: missing.clone() })
}

/// A bare step kind matches every step of that kind.
fn step_matches(step: &str, wanted: &str) -> bool {
    let kind = step.split(' ').next().unwrap_or_default();
    if wanted.contains(' ') { is_like(step, wanted) } else { is_like(kind, wanted) }
}

fn count_moved(lock: Option<Lock>, decisions: &Decisions) -> Option<Failure> {
    let locked = lock?;
    let found = lockable_counts(decisions)?;
    (locked != found).then_some(Failure::CountMoved { locked, found })
}

/// The counts of a search, if they are reproducible: it completed, stopped early at the end of a level, or reached its
/// depth limit. Other limits stop it in the middle of a level, and other searches whenever they happen to end.
pub(crate) fn lockable_counts(decisions: &Decisions) -> Option<Lock> {
    let statistics = decisions.statistics();
    match decisions.first().ended {
        _ if decisions.first().method != Method::Full || decisions.is_overtaken() => None,
        Ended::Complete | Ended::Stopped | Ended::Cut(StopReason::Depth) => {
            Some(Lock { states: statistics.distinct, depth: statistics.depth })
        }
        Ended::Cut(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use quorate_core::engine::{Finding, SearchRun, Statistics};
    use quorate_core::system::{PropertyKind, PropertySet};

    use super::*;

    const HOLDS: Expected = Expected::Holds;
    const VIOLATED: Expected = Expected::Violated { at_most_steps: None };

    /// Judges a search of 100 states and depth 7. `found` has the depths of the findings for `agreement` and `validity`
    /// (always) and `decides` (sometimes).
    fn judged(ended: Ended, found: [Option<u32>; 3], expect: [Expected; 3], lock: Option<Lock>) -> Vec<String> {
        let card = |name: &str, kind| PropertyCard::new(name, kind, "");
        let properties = [
            card("agreement", PropertyKind::Always),
            card("validity", PropertyKind::Always),
            card("decides", PropertyKind::Sometimes),
        ];
        let statistics = Statistics { distinct: 100, depth: 7, ..Statistics::default() };
        let findings = found.map(|depth| depth.map(|depth| Finding { depth, path: None })).to_vec();
        let decisions = Decisions::new(SearchRun::new(Method::Full, ended, PropertySet::ALL, statistics), findings);
        let failures = failures_of(&properties, &expect, lock, &decisions);
        let name = |ix: usize| format!("{}: ", properties[ix].name);
        failures.iter().map(|f| f.property_ix().map(name).unwrap_or_default() + &f.to_string()).collect()
    }

    fn complete(found: [Option<u32>; 3], expect: [Expected; 3]) -> Vec<String> {
        judged(Ended::Complete, found, expect, None)
    }

    #[test]
    fn expected_verdicts_pass() {
        assert!(complete([None, None, Some(3)], [HOLDS, HOLDS, Expected::Reachable]).is_empty());
        assert!(complete([Some(3), None, None], [VIOLATED, HOLDS, Expected::Unreachable]).is_empty());
        let anything = Expected::Anything;
        assert!(
            judged(Ended::Stopped, [Some(5), None, None], [VIOLATED, Expected::NotSeen, anything], None).is_empty()
        );
        let short = Expected::Violated { at_most_steps: Some(5) };
        assert!(judged(Ended::Stopped, [Some(5), None, None], [short, anything, anything], None).is_empty());
        let cut = Ended::Cut(StopReason::States);
        assert!(judged(cut, [None; 3], [Expected::Undecided, Expected::Undecided, anything], None).is_empty());
    }

    #[test]
    fn unexpected_missing_and_other_violations_are_distinguished() {
        let reachable = Expected::Reachable;
        assert_eq!(
            complete([Some(4), None, Some(1)], [HOLDS, HOLDS, reachable]),
            ["agreement: violated in 4 steps where it should hold"]
        );
        assert_eq!(
            complete([None, None, Some(1)], [VIOLATED, HOLDS, reachable]),
            ["agreement: expected violation no longer found: it holds"]
        );
        assert_eq!(
            complete([None, Some(2), Some(1)], [VIOLATED, Expected::Anything, reachable]),
            ["agreement: expected to be violated, but it holds; violated instead: validity"]
        );
        let short = Expected::Violated { at_most_steps: Some(3) };
        assert_eq!(
            complete([Some(4), None, Some(1)], [short, HOLDS, reachable]),
            ["agreement: violated in 4 steps, longer than at_most_steps = 3"]
        );
    }

    #[test]
    fn handler_failure_fails_a_check_that_expects_a_violation() {
        assert_eq!(
            judged(Ended::Stopped, [Some(5), Some(3), None], [VIOLATED, Expected::NotSeen, Expected::Anything], None),
            ["validity: violated in 3 steps where it should hold"]
        );
    }

    #[test]
    fn a_witness_is_missing_or_reached() {
        assert_eq!(
            complete([None; 3], [HOLDS, HOLDS, Expected::Reachable]),
            ["decides: expected to be reachable, but never reached"]
        );
        assert_eq!(
            complete([None, None, Some(6)], [HOLDS, HOLDS, Expected::Unreachable]),
            ["decides: expected to be unreachable, but reached in 6 steps"]
        );
    }

    #[test]
    fn stopped_search_fails_unless_undecided_is_expected() {
        let cut = Ended::Cut(StopReason::Time);
        assert_eq!(
            judged(cut, [None, Some(2), Some(1)], [VIOLATED, HOLDS, Expected::Reachable], None),
            [
                "agreement: undecided: the limit on time was reached",
                "validity: violated in 2 steps where it should hold"
            ]
        );
        assert_eq!(
            complete([None, None, Some(1)], [Expected::Undecided, HOLDS, Expected::Reachable]),
            ["agreement: expected to be undecided, but it is decided: holds"]
        );
        let interrupted = Ended::Cut(StopReason::Interrupted);
        let expect = [Expected::Undecided, Expected::Anything, Expected::Anything];
        assert_eq!(judged(interrupted, [None; 3], expect, None), ["agreement: undecided: the run was interrupted"]);
    }

    #[test]
    fn counts_are_compared_where_they_are_the_same_in_every_run() {
        let lock = |states, depth| Some(Lock { states, depth });
        let expect = [Expected::Anything; 3];
        for ended in [Ended::Complete, Ended::Stopped, Ended::Cut(StopReason::Depth)] {
            assert!(judged(ended, [None; 3], expect, lock(100, 7)).is_empty());
            assert_eq!(
                judged(ended, [None; 3], expect, lock(99, 7)),
                ["count changed: locked 99 states at depth 7, found 100 at depth 7"]
            );
            assert_eq!(judged(ended, [None; 3], expect, lock(100, 8)).len(), 1);
        }
        assert!(judged(Ended::Cut(StopReason::Memory), [None; 3], expect, lock(99, 7)).is_empty());
    }
}
