//! Which caveats remain when the checks of a run are seen together?
//!
//! A spec has two checks of one protocol, without and with crashes. The first warns that the code for a restart never
//! ran. The second runs that code, so it *refutes* the warning, and no report shows it. A caveat that no check refutes is
//! *standing*. If both checks reach the same bound, they *share* that warning, and the run lists it once with both names.
//!
//! Only checks of the same protocol refute or share caveats. A check is *correct* if it enables no deviation.

use quorate_core::engine::Verdict;
use quorate_core::sort::Arrange;
use quorate_core::system::caveats::{Caveat, Subject};
use quorate_core::system::{Lines, Oversight};

use super::caveat::ReportedCaveat;
use super::gather::caveats;
use super::unreached;
use crate::caveats::Kind;
use crate::run::{CheckResult, is_proved};
use crate::spec::CheckRequest;
use crate::text::visible::visible;

/// The most checks that are named in a line. The others are counted.
const CHECKS_MAX: usize = 3;

/// A caveat, and the checks of one protocol that have it.
pub(crate) struct Shared<'a> {
    /// The caveat as the first of the checks has it.
    pub(crate) caveat: ReportedCaveat,
    /// At least one, in the order of the run.
    pub(crate) checks: Vec<&'a CheckRequest>,
}

/// The caveats that no check refutes, indexed by check. The code of a file that never ran is one caveat.
pub(super) fn standing(checks: &[CheckResult]) -> Vec<Vec<ReportedCaveat>> {
    let mut by_check = Vec::new();
    for checked in checks {
        let mut own = caveats(checked);
        own.retain(|caveat| !is_refuted(caveat, checked, checks));
        by_check.push(own);
    }

    unreached::merge(checks, &mut by_check);
    by_check
}

/// Whether one of `checks` has the protocol of `checked`, and refutes its caveat. Only a warning of an outcome can be
/// refuted: other caveats describe the check itself.
fn is_refuted(caveat: &ReportedCaveat, checked: &CheckResult, checks: &[CheckResult]) -> bool {
    let Some(warning) = caveat.warning() else { return false };

    let protocol = &checked.check.instance.protocol;
    let mut of_protocol = checks.iter().filter(|other| other.check.instance.protocol == *protocol);
    of_protocol.any(|other| refutes(other, warning, checked))
}

/// Whether only the whole run shows if a caveat of this kind stands.
pub(super) fn is_refutable(kind: Kind) -> bool {
    matches!(kind, Kind::NeverRan | Kind::CannotFail | Kind::Oversight)
}

/// Whether the check `other` shows that a `warning` of `checked` comes from its instance, and is no flaw of the model. A
/// small instance need not use all of a model: code for crashes needs only one check with crashes.
fn refutes(other: &CheckResult, warning: &Caveat, checked: &CheckResult) -> bool {
    let Some(outcome) = other.outcome() else { return false };

    match warning.unexcused_subject() {
        // A search that has seen every state would have the warning too, unless the message or the timer has an effect.
        Some(Subject::Oversight(Oversight::IgnoredMessage { .. } | Oversight::IdleTimer { .. })) => {
            is_correct(other) && outcome.decisions.has_seen_all() && !outcome.caveats.contains(warning)
        }
        // Code that runs only with a deviation is still dead in the correct protocol.
        Some(Subject::Oversight(Oversight::NeverRan(lines))) => {
            (is_correct(other) || !is_correct(checked))
                && is_proved(&outcome.properties, &outcome.decisions)
                && !other.has_skipped(lines)
        }
        Some(Subject::Oversight(Oversight::IdleRole { .. })) => {
            (is_correct(other) || !is_correct(checked))
                && is_proved(&outcome.properties, &outcome.decisions)
                && !outcome.caveats.contains(warning)
        }
        // A property that is violated somewhere, in a real or in a made-up state, can fail.
        Some(Subject::Assertion { property, lines, is_whole, .. }) => {
            let property_ix = outcome.properties.iter().position(|card| card.name == *property);
            let is_violated = property_ix.is_some_and(|ix| outcome.verdict(ix) == Verdict::Violated);
            is_violated || can_fail(other, property, (!is_whole).then_some(lines))
        }
        _ => false,
    }
}

fn is_correct(checked: &CheckResult) -> bool {
    checked.check.instance.deviations.is_empty()
}

/// Whether a made-up state of this check violates the property, at this assertion if one is given.
///
/// A check makes up states to test its invariants. It notes one that the property rules out, and warns of each assertion
/// that passes in all of them. So an assertion without such a warning has failed in one.
fn can_fail(checked: &CheckResult, property: &str, assertion: Option<&Lines>) -> bool {
    let about_property = checked.caveats().iter().filter(|caveat| caveat.subject.property() == Some(property));

    let rules_out_a_state = about_property.clone().any(|caveat| caveat.kind == Kind::RulesOut);
    let mut subjects = about_property.map(|caveat| &caveat.subject);
    let may_be_idle = subjects.any(|subject| match subject {
        Subject::Assertion { lines, .. } => Some(lines) == assertion,
        Subject::UnfinishedTest(_) => assertion.is_some(),
        _ => false,
    });
    rules_out_a_state && !may_be_idle
}

/// Each caveat of the run once, with the checks that share it. The most severe come first. `standing` is indexed by check.
pub(super) fn distinct<'a>(checks: &'a [CheckResult], standing: &[Vec<ReportedCaveat>]) -> Vec<Shared<'a>> {
    assert_eq!(checks.len(), standing.len());

    let mut all: Vec<Shared<'_>> = Vec::new();
    for (CheckResult { check, .. }, caveats) in checks.iter().zip(standing) {
        for caveat in caveats {
            match all.iter_mut().find(|shared| shared.stands_for(caveat, check)) {
                Some(shared) => shared.checks.push(check),
                None => all.push(Shared { caveat: caveat.clone(), checks: vec![check] }),
            }
        }
    }

    all.arrange_by_key(|shared| std::cmp::Reverse(shared.caveat.level));
    all
}

impl Shared<'_> {
    /// Whether a `caveat` of `check` reads the same as the shared one. The runs that show them may differ.
    fn stands_for(&self, caveat: &ReportedCaveat, check: &CheckRequest) -> bool {
        self.checks[0].instance.protocol == check.instance.protocol
            && self.caveat.sentence == caveat.sentence
            && self.caveat.level == caveat.level
    }

    /// The caveat, with the protocol and the checks: "allowed, but never happened: crash (mutex: small; large)".
    pub(crate) fn sentence(&self) -> String {
        let protocol = &self.checks[0].instance.protocol;
        let checks = self.checks_in_words().map(|checks| format!(": {checks}")).unwrap_or_default();
        format!("{} ({protocol}{checks})", visible(&self.caveat.sentence))
    }

    /// The names of the first checks, and the number of the others. `None` if there is nothing to name or to count. A note
    /// needs no action, so several checks that share one are only counted.
    fn checks_in_words(&self) -> Option<String> {
        let count = self.checks.len();
        if count > 1 && self.caveat.is_note() {
            return Some(format!("{count} checks"));
        }

        let named = self.checks.iter().take(CHECKS_MAX).filter(|check| !check.name.is_empty());
        let mut names = Vec::from_iter(named.map(|check| visible(&check.name).into_owned()));
        if count > CHECKS_MAX {
            names.push(format!("and {} more", count - CHECKS_MAX));
        }
        (!names.is_empty()).then(|| names.join("; "))
    }
}
