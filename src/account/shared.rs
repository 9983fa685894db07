//! The caveats of several checks. Checks of one protocol with the same caveat share it.

use super::caveat::{Caveat, caveats};
use crate::run::{CheckResult, Warning, is_proved};
use crate::spec::CheckRequest;
use crate::system::Oversight;
use crate::text::visible::visible;

/// Checks that are named in a line; the others are counted.
const CHECKS_MAX: usize = 3;

/// A caveat, and the checks of one protocol that have it.
pub(crate) struct Shared<'a> {
    pub(crate) caveat: Caveat,
    /// At least one.
    pub(crate) checks: Vec<&'a CheckRequest>,
}

/// The distinct warnings of some checks, and then their notes.
pub(crate) fn shared(checks: &[CheckResult]) -> Vec<Shared<'_>> {
    let mut all: Vec<Shared<'_>> = Vec::new();
    for checked in checks {
        for caveat in caveats(checked) {
            match all.iter_mut().find(|other| other.is(&caveat, &checked.check)) {
                Some(same) => same.checks.push(&checked.check),
                None => all.push(Shared { caveat, checks: vec![&checked.check] }),
            }
        }
    }
    all.retain(|one| is_general(one, checks) && is_unreached_in_all(one, checks));
    let (notes, warnings): (Vec<_>, Vec<_>) = all.into_iter().partition(|one| one.caveat.is_note());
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
    !matches!(shared.caveat.warning(), Some(Warning::Oversight(IgnoredMessage { .. } | IdleTimer { .. })))
        || checks.iter().filter(can_refute).count() == shared.checks.len()
}

/// Whether code that never ran in one check did not run in the others either. Code for crashes needs only one check
/// with crashes. A check with deviations is compared with all, and one without them with the others without.
fn is_unreached_in_all(shared: &Shared<'_>, checks: &[CheckResult]) -> bool {
    let Some(lines) = &shared.caveat.lines else { return true };
    let is_correct = shared.checks.iter().any(|check| check.instance.deviations.is_empty());
    let can_refute = |checked: &&CheckResult| {
        let instance = &checked.check.instance;
        instance.protocol == shared.checks[0].instance.protocol
            && (instance.deviations.is_empty() || !is_correct)
            && checked.outcome().is_some_and(|outcome| is_proved(&outcome.properties, &outcome.decisions))
    };
    checks.iter().filter(can_refute).all(|checked| checked.has_skipped(lines))
}

impl Shared<'_> {
    /// Whether it stands for this caveat of a check. Their runs may differ.
    pub(super) fn is(&self, caveat: &Caveat, check: &CheckRequest) -> bool {
        self.checks[0].instance.protocol == check.instance.protocol && self.caveat.sentence == caveat.sentence
    }

    /// The caveat, with the protocol and the checks.
    pub(crate) fn sentence(&self) -> String {
        let named = self.checks.iter().take(CHECKS_MAX).filter(|check| !check.name.is_empty());
        let mut names: Vec<String> = named.map(|check| visible(&check.name).into_owned()).collect();
        names.extend((self.checks.len() > CHECKS_MAX).then(|| format!("and {} more", self.checks.len() - CHECKS_MAX)));
        let names = if names.is_empty() { String::new() } else { format!(": {}", names.join("; ")) };
        format!("{} ({}{names})", visible(&self.caveat.sentence), self.checks[0].instance.protocol)
    }
}
