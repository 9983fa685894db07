//! What the checks of a run have not tested. Checks of one protocol with the same warning share a line.

use super::style::{DOUBTFUL, paint};
use super::text::visible::visible;
use crate::run::{CheckResult, Warning, is_proved};
use crate::spec::CheckRequest;
use crate::system::Oversight;

/// Checks that are named in a line; the others are counted.
const CHECKS_MAX: usize = 3;

/// A warning, and the checks of one protocol that have it.
pub(super) struct Shared<'a> {
    pub(super) warning: Warning,
    /// At least one.
    pub(super) checks: Vec<&'a CheckRequest>,
}

/// The distinct warnings of some checks, and then their notes, except those that the specs expect.
pub(super) fn shared(checks: &[CheckResult]) -> Vec<Shared<'_>> {
    grouped(checks).into_iter().filter(|one| !one.warning.is_known()).collect()
}

/// A line for each distinct thing that these checks knowingly do not test, with the reason.
#[cfg(feature = "commands")]
pub(crate) fn known_lines(checks: &[CheckResult]) -> String {
    grouped(checks).iter().filter(|one| one.warning.is_known()).map(Shared::line).collect()
}

fn grouped(checks: &[CheckResult]) -> Vec<Shared<'_>> {
    let mut all: Vec<Shared<'_>> = Vec::new();
    for checked in checks {
        let check = &checked.check;
        for warning in checked.warnings() {
            let is_same = |other: &&mut Shared<'_>| {
                other.warning == *warning && other.checks[0].instance.protocol == check.instance.protocol
            };
            match all.iter_mut().find(is_same) {
                Some(same) => same.checks.push(check),
                None => all.push(Shared { warning: warning.clone(), checks: vec![check] }),
            }
        }
    }
    all.retain(|one| is_general(one, checks) && is_unreached_in_all(one, checks));
    let (notes, warnings): (Vec<_>, Vec<_>) = all.into_iter().partition(|one| one.warning.is_note());
    warnings.into_iter().chain(notes).collect()
}

/// Whether a note on what never happened holds for each complete check of the correct protocol. A small instance
/// need not use every message and timer.
fn is_general(shared: &Shared<'_>, checks: &[CheckResult]) -> bool {
    use Oversight::{IdleTimer, IgnoredMessage};
    let can_refute = |checked: &&CheckResult| {
        let instance = &checked.check.instance;
        instance.protocol == shared.checks[0].instance.protocol
            && instance.deviations.is_empty()
            && checked.outcome().is_some_and(|outcome| outcome.decisions.has_seen_all())
    };
    !matches!(shared.warning, Warning::Oversight(IgnoredMessage { .. } | IdleTimer { .. }))
        || checks.iter().filter(can_refute).count() == shared.checks.len()
}

/// Whether code that never ran in one check did not run in the others either. Code for crashes needs only one check
/// with crashes. A check with deviations is compared with all, and one without them with the others without.
fn is_unreached_in_all(shared: &Shared<'_>, checks: &[CheckResult]) -> bool {
    let Some(lines) = shared.warning.lines() else { return true };
    let is_correct = shared.checks.iter().any(|check| check.instance.deviations.is_empty());
    let can_refute = |checked: &&CheckResult| {
        let instance = &checked.check.instance;
        instance.protocol == shared.checks[0].instance.protocol
            && (instance.deviations.is_empty() || !is_correct)
            && checked.outcome().is_some_and(|outcome| is_proved(&outcome.properties, &outcome.decisions))
    };
    let has_them =
        |checked: &CheckResult| checked.warnings().iter().filter_map(Warning::lines).any(|it| it.contains(lines));
    checks.iter().filter(can_refute).all(has_them)
}

impl Shared<'_> {
    /// The warning, with the protocol and the checks.
    pub(super) fn sentence(&self) -> String {
        let named = self.checks.iter().take(CHECKS_MAX).filter(|check| !check.name.is_empty());
        let mut names: Vec<String> = named.map(|check| visible(&check.name).into_owned()).collect();
        names.extend((self.checks.len() > CHECKS_MAX).then(|| format!("and {} more", self.checks.len() - CHECKS_MAX)));
        let names = if names.is_empty() { String::new() } else { format!(": {}", names.join("; ")) };
        format!("{} ({}{names})", visible(&self.warning.to_string()), self.checks[0].instance.protocol)
    }

    /// Like [`line`](Self::line), but a note of several checks only counts them.
    #[cfg(feature = "commands")]
    pub(super) fn short_line(&self) -> String {
        let ([first, _, ..], true) = (&self.checks[..], self.warning.is_note()) else { return self.line() };
        let (note, count) = (visible(&self.warning.to_string()).into_owned(), self.checks.len());
        format!("{}: {note} ({}: {count} checks)\n", paint(DOUBTFUL, "note"), first.instance.protocol)
    }

    pub(super) fn line(&self) -> String {
        format!("{}: {}\n", paint(DOUBTFUL, self.warning.level()), self.sentence())
    }
}

/// A line for each distinct warning and note of these checks.
pub(crate) fn warning_lines(checks: &[CheckResult]) -> String {
    shared(checks).iter().map(Shared::line).collect()
}
