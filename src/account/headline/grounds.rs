//! What does a check without a violation rest on most, and what happens without that?
//!
//! `check redis-lock --pauses 1` has four assumptions, and its last line has room for one. The user has asked about a
//! pause, and one assumption hides what a pause does. So the line ends with:
//!
//! ```text
//! assuming no key expires while its owner uses it; without that, mutual-exclusion can fail
//! ```
//!
//! [`Weight`] has the order in which the assumptions get that place. Each consequence is the result of a trial, or of a
//! command that the tests of the library run.

use quorate_core::cluster::{Entry, RELIABLE_LINKS};
use quorate_core::system::Caveat;

use crate::account::caveat::ReportedCaveat;
use crate::caveats::Kind;
use crate::program;
use crate::project::CrashRoles;
use crate::run::faults::{Consequence, KnownFailure, consequence};
use crate::run::growth::neighbours::value;
use crate::run::{CheckResult, RunLimits, lifted_checks};
use crate::spec::CheckRequest;

/// How much an assumption has to do with the user's question. The first has most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    /// It keeps a fault of the check from doing its known harm.
    HidesFault,
    /// It spares a role or ends a fault, and a property is violated without it.
    CuresFault,
    /// It assumes another known failure away.
    HidesFailure,
    /// It spares a role or ends a fault, and a property may need that.
    MayCureFault,
    /// The place of the [known failure](Grounds::failure), if that has the faults of the check.
    FailureWithFault,
    /// It is a bound of the model or the absence of a fault, and progress fails without it.
    LimitsProgress,
    /// The place of a known failure that answers a textbook question, in a check without faults.
    TextbookFailure,
    /// Nothing is known of what happens without it.
    Other,
    /// The properties also hold without it.
    Needless,
}

/// One assumption of a check.
pub(crate) struct Premise {
    /// Its position among the caveats of the check.
    pub(crate) caveat_ix: usize,
    /// What the last line says about it, such as ", assuming every pause ends; without that, termination can fail".
    clause: String,
    /// The same without the consequence.
    short_clause: String,
    weight: Weight,
}

/// What the report of a check without a violation says about its limits.
#[derive(Default)]
pub(crate) struct Grounds {
    /// The assumption that matters most.
    pub(crate) premise: Option<Premise>,
    pub(crate) failure: Option<KnownFailure>,
    assumption_count: usize,
}

/// One way to say in the last line what a proof rests on.
pub(super) struct Clause {
    pub(super) text: String,
    /// The assumptions that it does not name, such as " (2 more assumptions)".
    pub(super) others: String,
    /// Whether it is about a fault of the check. It then matters more than the words of a property's condition.
    pub(super) is_about_fault: bool,
}

impl Grounds {
    /// The grounds of a check. `known` reads the built-in checks of its protocol. Empty if a property is violated.
    pub(crate) fn of(
        checked: &CheckResult,
        caveats: &[ReportedCaveat],
        entry: &dyn Entry,
        known: &dyn Fn() -> Vec<CheckRequest>,
        run: RunLimits<'_>,
    ) -> Self {
        if checked.outcome().is_none_or(|outcome| outcome.violated().next().is_some()) {
            return Self::default();
        }

        Self {
            premise: main_premise(checked, caveats, entry, run),
            failure: KnownFailure::nearest(checked, entry, known()),
            assumption_count: caveats.iter().filter(|caveat| caveat.is_notable() && caveat.is_assumption()).count(),
        }
    }

    /// The clauses for the last line, the most telling first. A later one is for a line without room for those before it.
    pub(super) fn clauses(&self) -> Vec<Clause> {
        let of_failure = self.failure.as_ref().and_then(|failure| {
            let text = format!("; {} fails {}", failure.property, failure.difference);
            let others = unnamed(self.assumption_count, "", " above");
            Some((weight_of_failure(failure)?, Clause { text, others, is_about_fault: false }))
        });
        let Some(premise) = &self.premise else { return Vec::from_iter(of_failure.map(|(_, clause)| clause)) };

        let others = unnamed(self.assumption_count - 1, "more ", "");
        let is_about_fault = matches!(premise.weight, Weight::HidesFault | Weight::CuresFault | Weight::MayCureFault);
        let texts = [&premise.clause, &premise.short_clause];
        let mut clauses =
            Vec::from(texts.map(|text| Clause { text: text.clone(), others: others.clone(), is_about_fault }));
        if let Some((weight, clause)) = of_failure
            && weight < premise.weight
        {
            clauses.insert(0, clause);
        }
        clauses
    }
}

impl Premise {
    /// Whether a trial has proved the properties without it.
    pub(crate) fn is_needless(&self) -> bool {
        self.weight == Weight::Needless
    }

    /// A premise with its `consequence`, such as "; without that, termination can fail".
    fn new(caveat_ix: usize, caveat: &Caveat, consequence: &str, weight: Weight) -> Self {
        let short_clause = format!(", assuming {}", caveat.text);
        Self { caveat_ix, clause: format!("{short_clause}{consequence}"), short_clause, weight }
    }
}

/// A count of assumptions in brackets, between two words. Empty if there is none.
fn unnamed(count: usize, before: &str, after: &str) -> String {
    match count {
        0 => String::new(),
        1 => format!(" (1 {before}assumption{after})"),
        _ => format!(" ({count} {before}assumptions{after})"),
    }
}

/// `None` if the failure has too little to do with the user's check for its last line.
fn weight_of_failure(failure: &KnownFailure) -> Option<Weight> {
    if failure.has_asked_faults {
        Some(Weight::FailureWithFault)
    } else {
        failure.question.map(|_| Weight::TextbookFailure)
    }
}

/// The assumption with the most weight. Of equal ones, the first in the report.
fn main_premise(
    checked: &CheckResult,
    caveats: &[ReportedCaveat],
    entry: &dyn Entry,
    run: RunLimits<'_>,
) -> Option<Premise> {
    let lifted = lifted_checks(checked, entry);
    let roles = CrashRoles::of(&checked.check, entry);

    let mut premises = Vec::new();
    let mut to_try = Vec::new();
    for (caveat_ix, caveat) in assumptions(caveats) {
        match lifted.iter().find(|(premise, _)| *premise == caveat.text) {
            Some((_, check)) => to_try.push((caveat_ix, caveat, check)),
            None => premises.extend(declared(caveat_ix, caveat, checked, entry)),
        }
    }

    for (caveat_ix, caveat, check) in to_try {
        // No result of a further trial could take the place.
        if premises.iter().any(|premise| premise.weight <= Weight::CuresFault) {
            break;
        }
        premises.push(tried(caveat_ix, caveat, consequence(checked, check, entry, run), roles.as_ref()));
    }
    premises.into_iter().min_by_key(|premise| premise.weight)
}

/// The assumptions that a report shows, each with its position.
fn assumptions(caveats: &[ReportedCaveat]) -> impl Iterator<Item = (usize, &Caveat)> {
    let shown = caveats.iter().enumerate().filter(|(_, caveat)| caveat.is_notable() && caveat.is_assumption());
    shown.filter_map(|(ix, caveat)| Some((ix, caveat.warning()?)))
}

/// A premise about the faults of the check, with the result of its trial. `roles` has those that the check spares.
fn tried(caveat_ix: usize, caveat: &Caveat, consequence: Consequence, roles: Option<&CrashRoles>) -> Premise {
    let (weight, consequence) = match consequence {
        Consequence::Violated(property) => (Weight::CuresFault, can_fail(&property)),
        Consequence::Conditional { property, condition } => {
            (Weight::MayCureFault, format!("; without that, {property} only if {condition}"))
        }
        Consequence::Unknown => (Weight::MayCureFault, "; not decided without that".to_owned()),
        Consequence::AllHold => {
            let clause = match roles.filter(|_| caveat.kind == Kind::Assumes && caveat.text != RELIABLE_LINKS) {
                // That premise is a negation, such as "no store crashes".
                Some(roles) => format!(", also with crashes of {}", roles.spared.join(" or ")),
                None => format!(", whether or not {}", caveat.text),
            };
            return Premise { clause, ..Premise::new(caveat_ix, caveat, "", Weight::Needless) };
        }
    };
    Premise::new(caveat_ix, caveat, &consequence, weight)
}

/// A premise that the protocol declares. `None` for any other assumption, such as one of a search.
fn declared(caveat_ix: usize, caveat: &Caveat, checked: &CheckResult, entry: &dyn Entry) -> Option<Premise> {
    let instance = &checked.check.instance;
    let known = program::assumed_away(&instance.protocol, &caveat.text);
    let hides_fault = known.is_some_and(|known| known.hides_fault_of(&instance.environment));

    let (weight, failing) = match (caveat.kind, known.map(|known| known.property)) {
        (Kind::Idealised, property) if hides_fault => (Weight::HidesFault, property),
        // Its author declares that its command shows a failure.
        (Kind::Idealised, property) => (Weight::HidesFailure, property.or(Some("a property"))),
        (Kind::Progress, Some(property)) => (Weight::LimitsProgress, Some(property)),
        (Kind::Progress, None) => (Weight::Other, None),
        _ => return None,
    };

    // The command of the premise has neither the user's deviations nor their parameters. One client, say, needs no lock.
    let has_defaults = entry.parameters().iter().all(|it| value(instance, it) == it.domain.default_value());
    let consequence = match failing.filter(|_| instance.deviations.is_empty()) {
        Some(subject) if has_defaults => can_fail(subject),
        Some(subject) => format!("; without that, {subject} fails in another instance"),
        None => String::new(),
    };
    Some(Premise::new(caveat_ix, caveat, &consequence, weight))
}

fn can_fail(subject: &str) -> String {
    format!("; without that, {subject} can fail")
}
