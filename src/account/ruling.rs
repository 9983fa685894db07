//! Does a check pass, given its verdicts and its caveats? Searches, walks, growths and the explorer all ask here.
//!
//! Suppose that every property of a queue holds, but its model takes the rows of a table in only one order. The verdicts alone
//! would pass. But quorate has chosen that omission, so the caveat is an *objection*, and the check ends with exit code 3:
//!
//! ```text
//! result: undecided, because only one of several orders was checked; `--allow fixed-order` accepts that
//! ```
//!
//! A caveat is an objection if the user denies it, or if it is in this table and the user has not allowed it by name:
//!
//! | the caveat says | unless |
//! |---|---|
//! | a proof rests on something that quorate chose or only tested | the check asks for that reduction |
//! | a property is not tested that is selected or expected to hold, or no property is | `not_tested` of the spec gives a reason |
//! | the assumptions rule out every step | |
//! | the deviations never acted | `not_tested` of the spec gives a reason |
//! | the model has no property | `handlers-behave` is named, or the check compares locked counts |
//! | the chosen search cannot decide a property | the check expects that |
//! | an edit breaks a property in an instance that the spec lacks | |

use indexmap::IndexSet;
use quorate_core::cluster::HANDLERS_BEHAVE;
use quorate_core::engine::{Method, Verdict};
use quorate_core::exit::Exit;
use quorate_core::system::PropertyCard;
use quorate_core::system::caveats::{Caveat, Kind, Level, Omission, Subject};

use super::caveat::ReportedCaveat;
use super::phrases::subject;
use crate::run::{CheckOutcome, CheckResult, Ground, Objection, WalkResult};
use crate::spec::{CheckRequest, Expected};

/// What a check would claim by passing.
pub(super) struct Claims<'a> {
    check: &'a CheckRequest,
    /// Whether its verdicts pass. Otherwise it claims nothing.
    passes: bool,
    /// Whether it says something about all runs.
    has_proof: bool,
    /// The properties that must have been tested.
    required: Vec<&'a str>,
}

impl<'a> Claims<'a> {
    pub(super) fn of_search(checked: &'a CheckResult, outcome: &'a CheckOutcome) -> Self {
        let check = &checked.check;
        // No property is tested if the deviations never acted. That caveat speaks for all of them.
        let has_idle_deviations = outcome.caveats.iter().any(|caveat| caveat.kind == Kind::NeverActed);
        let requires_each = !check.selected.is_empty() || checked.tests_nothing();
        Self {
            check,
            passes: checked.exit_of_verdicts() == Exit::Expected,
            has_proof: (0..outcome.properties.len()).any(|ix| is_wanted_proof(check, outcome, ix)),
            required: if has_idle_deviations {
                Vec::new()
            } else {
                required(check, &outcome.properties, requires_each)
            },
        }
    }

    pub(super) fn of_walks(result: &'a WalkResult) -> Self {
        let cards = result.walked.as_ref().map_or(&[][..], |walked| &walked.properties);
        let is_untested = |name: &&str| result.caveats.iter().any(|it| it.subject.property() == Some(name));
        let requires_each = !result.check.selected.is_empty() || own_claims(cards).iter().all(is_untested);
        Self {
            check: &result.check,
            passes: result.exit() == Exit::Expected,
            has_proof: false,
            required: required(&result.check, cards, requires_each),
        }
    }

    /// The claims of proofs that have no expectations: those of a growth.
    #[cfg(feature = "explorer")]
    pub(super) fn of_proofs(check: &'a CheckRequest, passes: bool) -> Self {
        Self { check, passes, has_proof: true, required: Vec::new() }
    }

    /// Gives a caveat its level in the check, and marks it if the user has yet to accept it.
    pub(super) fn weigh(&self, caveat: ReportedCaveat) -> ReportedCaveat {
        let needs_acceptance = self.passes && self.is_undermined_by(&caveat);
        let mut caveat = caveat.under(&self.check.levels);

        if !needs_acceptance || caveat.level == Level::Error {
            return caveat;
        }
        if !self.check.levels.accepts(caveat.kind) {
            return caveat.unaccepted_in(self.check);
        }

        // An accepted omission stays in sight, because the proof rests on it.
        if caveat.omission.is_some() {
            caveat.level = Level::Note;
        }
        caveat
    }

    /// The table of the module, but for its last row, which is about a change and not about a check.
    fn is_undermined_by(&self, caveat: &ReportedCaveat) -> bool {
        let subject = caveat.warning().and_then(Caveat::unexcused_subject);
        match caveat.kind {
            Kind::NotTested if subject == Some(&Subject::AllSteps) => true,
            Kind::NotTested => subject.and_then(|it| it.property()).is_some_and(|name| self.required.contains(&name)),
            Kind::NeverActed => subject.is_some(),
            Kind::NoProperty => self.check.lock.is_none(),
            Kind::Undecidable => true,
            kind => {
                let is_chosen = matches!(caveat.omission, Some(Omission::Chosen(_)));
                is_chosen && self.has_proof && !asks_for_reduction(self.check, kind)
            }
        }
    }
}

/// Whether the check has asked for a verdict about all runs of a property, and has got it. One that looks for a violation
/// has its answer, whatever else holds.
fn is_wanted_proof(check: &CheckRequest, outcome: &CheckOutcome, property_ix: usize) -> bool {
    let is_wanted = match (outcome.verdict(property_ix), outcome.expected[property_ix]) {
        (Verdict::Holds, Expected::Holds) | (Verdict::Unreachable, Expected::Unreachable) => true,
        (Verdict::Holds, Expected::Anything) => outcome.violated().next().is_none(),
        _ => false,
    };
    is_wanted && check.includes(&outcome.properties[property_ix].name)
}

/// The properties that a check must have tested: each one, or else those of which its spec says by name that they hold.
fn required<'c>(check: &CheckRequest, cards: &'c [PropertyCard], requires_each: bool) -> Vec<&'c str> {
    let is_claimed = |name: &str| {
        let mut named = cards.iter().filter(|card| card.name == name && check.named_in_expect.contains(&card.name));
        named.any(|card| check.expected(card) == Expected::Holds)
    };

    let mut names = own_claims(cards);
    names.retain(|name| requires_each || is_claimed(name));
    names
}

/// The names of the model's own properties, without its witnesses.
fn own_claims(cards: &[PropertyCard]) -> Vec<&str> {
    let claims = cards.iter().filter(|card| !card.kind.is_witness() && card.name != HANDLERS_BEHAVE);
    claims.map(|card| card.name.as_str()).collect()
}

/// Whether the check names the reduction that rests on this kind of declaration.
fn asks_for_reduction(check: &CheckRequest, kind: Kind) -> bool {
    match kind {
        Kind::DeclaredSymmetry => check.reductions.symmetry,
        Kind::DeclaredReads | Kind::NamedFacts | Kind::UnreadNetwork => check.method.is_some_and(Method::is_reduction),
        _ => false,
    }
}

/// The exit code of a check, and its result line.
pub(super) struct Ruling {
    pub(super) exit: Exit,
    pub(super) sentence: String,
    /// Whether the sentence is about objections, and no longer about the verdicts.
    pub(super) is_overruled: bool,
}

impl Ruling {
    /// The ruling on a check whose verdicts alone give this `exit` and this `sentence`.
    ///
    /// A check that would pass but for its objections must not begin its answer with "holds". So its sentence names what
    /// is denied, or else the worst thing that the user has yet to accept.
    pub(super) fn of(exit: Exit, sentence: String, objections: &[Objection]) -> Self {
        let worst = objections.iter().find(|it| it.exit() == Exit::Differs).or(objections.first());
        let overruling = worst.filter(|_| exit == Exit::Expected);

        Self {
            exit: Objection::exit_with(exit, objections),
            is_overruled: overruling.is_some(),
            sentence: overruling.map_or(sentence, |worst| sentence_about(worst, objections)),
        }
    }
}

fn sentence_about(worst: &Objection, all: &[Objection]) -> String {
    let word = if worst.exit() == Exit::Differs { "failed" } else { "undecided" };

    let denied = IndexSet::<&str>::from_iter(all.iter().filter(|it| it.is_denied()).map(|it| it.kind.name()));
    if worst.is_denied() {
        return format!("{word}, because {} denied", subject(&Vec::from_iter(denied)));
    }

    let name = worst.kind.name();
    match (worst.kind, worst.kind.named().omission()) {
        (_, Some(Omission::Chosen(clause))) => format!("{word}, because {clause}; `--allow {name}` accepts that"),
        (Kind::Missed, _) => format!("{word}, because an edit breaks a property in another instance"),
        (Kind::NoProperty, _) => format!("{word}, because the model has no property"),
        (Kind::Undecidable, _) => {
            format!("{word}, because this search cannot decide every property; `--allow {name}` accepts that")
        }
        _ => format!("{word}, because this instance does not test what was asked"),
    }
}

/// The objections among the caveats of a check.
pub(super) fn objections<'c>(caveats: impl IntoIterator<Item = &'c ReportedCaveat>) -> Vec<Objection> {
    caveats.into_iter().filter_map(objection).collect()
}

fn objection(caveat: &ReportedCaveat) -> Option<Objection> {
    let ground = match (caveat.level == Level::Error, caveat.is_unaccepted) {
        (true, false) => Ground::Denied,
        (true, true) => Ground::Unaccepted,
        (false, true) => Ground::Tolerated,
        (false, false) => return None,
    };
    Some(Objection { kind: caveat.kind, sentence: caveat.sentence.clone(), ground })
}
