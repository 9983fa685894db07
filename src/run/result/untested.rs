//! Which properties has a finished check not tested, although they hold?
//!
//! "At most one leader" holds in an instance in which no election can start. The check has a caveat about that, and these
//! methods read it for reports.

use quorate_core::cluster::HANDLERS_BEHAVE;
use quorate_core::engine::{StopReason, Verdict};
use quorate_core::system::caveats::{Kind, Subject};

use super::checked::CheckResult;
use crate::spec::Expected;

impl CheckResult {
    /// Why a property that holds is not tested, if it is not.
    pub(crate) fn not_tested(&self, property_ix: usize) -> Option<String> {
        let outcome = self.outcome().filter(|outcome| outcome.verdict(property_ix) == Verdict::Holds)?;
        if let Some(options) = self.options_for(property_ix) {
            return Some(format!("it needs {options}"));
        }
        self.caveats().iter().find_map(|caveat| match &caveat.subject {
            Subject::Vacuous { property, reason } => {
                (*property == outcome.properties[property_ix].name).then(|| reason.to_string())
            }
            _ if caveat.kind == Kind::NeverActed => Some("the deviation never acted".to_owned()),
            _ => None,
        })
    }

    /// Whether the protocol claims something here, and none of it is tested.
    pub(crate) fn tests_nothing(&self) -> bool {
        let cards = self.outcome().into_iter().flat_map(|outcome| &outcome.properties).enumerate();
        let mut claims = cards.filter(|(_, card)| !card.kind.is_witness() && card.name != HANDLERS_BEHAVE).peekable();
        claims.peek().is_some() && claims.all(|(ix, _)| self.not_tested(ix).is_some())
    }

    /// The properties that its search or its reductions cannot decide, and of which its spec says nothing. A check with a
    /// violation has its answer, and ignores the other properties.
    pub(crate) fn undecidable(&self) -> Vec<usize> {
        let Some(outcome) = self.outcome() else { return Vec::new() };
        let all = || 0..outcome.properties.len();
        let expects_violation = outcome.expected.iter().any(|it| matches!(it, Expected::Violated { .. }));
        if expects_violation || all().any(|ix| outcome.verdict(ix) == Verdict::Violated) {
            return Vec::new();
        }
        let is_ignored = |ix: &usize| outcome.expected[*ix] == Expected::Anything;
        all().filter(is_ignored).filter(|ix| outcome.verdict(*ix) == Verdict::Undecided(StopReason::Reduced)).collect()
    }

    /// The condition of a property that holds, if the allowed faults can make it false.
    pub(crate) fn condition_of(&self, property_ix: usize) -> Option<&str> {
        let name = &self.outcome()?.properties[property_ix].name;
        let mut conditions = self.caveats().iter().filter(|caveat| caveat.kind == Kind::Conditional);
        conditions.find(|caveat| caveat.subject.property() == Some(name)).map(|caveat| caveat.text.as_str())
    }

    /// The options that test a property, if it is off.
    pub(crate) fn options_for(&self, property_ix: usize) -> Option<&str> {
        let name = &self.outcome()?.properties[property_ix].name;
        self.caveats().iter().find_map(|caveat| match &caveat.subject {
            Subject::Off { property, options, .. } if property == name => Some(options.as_str()),
            _ => None,
        })
    }
}
