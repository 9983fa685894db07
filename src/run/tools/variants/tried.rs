//! Has a deviation broken what it names? That follows from two runs of one instance: without it, and with it.

use quorate_core::engine::Verdict;
use quorate_core::exit::Exit;
use quorate_core::model::DeviationCard;
use quorate_core::system::caveats::Kind;
use serde::Serialize;

use crate::run::result::{CheckOutcome, CheckResult, Unsupported};
use crate::run::tools::breakage::Breakage;

/// The runs without and with a deviation.
pub(super) type Pair = [CheckResult; 2];

/// A deviation, and the same instance without it and with it.
#[derive(Debug)]
pub(crate) struct TriedDeviation<'a> {
    /// The deviation.
    pub(crate) card: DeviationCard,
    /// Without it.
    pub(crate) plain: &'a CheckResult,
    /// With it.
    pub(crate) deviant: &'a CheckResult,
}

/// How a deviation came out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Caught {
    /// It breaks the property that it names, which holds without it; or is called harmless and breaks none. See
    /// [`TriedDeviation::plain_depth`] for a search of the correct protocol that is incomplete.
    AsNamed,
    /// It does not, though every state was seen; or it is called harmless and breaks one.
    NotAsNamed,
    /// The property is violated without it, too: the environment is to blame.
    FailsWithout,
    /// The run without it is the same.
    NeverActed,
    /// A limit ended the search.
    Undecided,
}

impl TriedDeviation<'_> {
    /// Whether it breaks what it names, and the protocol without it does not.
    pub(crate) fn caught(&self) -> Caught {
        let (Some(plain), Some(deviant)) = (self.plain.outcome(), self.deviant.outcome()) else {
            return Caught::Undecided;
        };
        let has_caveat = |kind: Kind| deviant.caveats.iter().any(|caveat| caveat.kind == kind);
        if plain.is_same_run(deviant) || has_caveat(Kind::NeverActed) {
            // It may act beyond the bound.
            let is_cut = (0..deviant.properties.len()).any(|ix| deviant.decisions.cuts().leaves_open(ix));
            return if is_cut { Caught::Undecided } else { Caught::NeverActed };
        }
        let all = 0..deviant.properties.len();
        if let Some(property) = self.card.breaks {
            let named = all.into_iter().find(|ix| deviant.properties[*ix].name == property);
            return named.map_or(Caught::NotAsNamed, |ix| broken(plain, deviant, ix));
        }
        let breaks =
            |ix: usize| deviant.verdict(ix) == Verdict::Violated && broken(plain, deviant, ix) != Caught::FailsWithout;
        let is_cut = all.clone().any(|ix| matches!(deviant.verdict(ix), Verdict::Undecided(_)));
        match all.into_iter().any(breaks) {
            true => Caught::NotAsNamed,
            false if is_cut || has_caveat(Kind::MayNotAct) => Caught::Undecided,
            false => Caught::AsNamed,
        }
    }

    /// If the deviation breaks its property, but a limit ended the search of the correct protocol: the depth up to
    /// which the correct protocol has no violation.
    pub(crate) fn plain_depth(&self) -> Option<u32> {
        let plain = self.plain.outcome().filter(|_| self.caught() == Caught::AsNamed)?;
        let ix = plain.properties.iter().position(|card| Some(card.name.as_str()) == self.card.breaks)?;
        plain.decisions.clear_steps(ix, plain.properties[ix].kind)
    }

    /// Whether a limit has kept a search from proving what the result says.
    pub(crate) fn is_open(&self) -> bool {
        self.caught() == Caught::Undecided || self.plain_depth().is_some()
    }

    /// The limit of the tool that the model has hit, with the deviation or without it.
    pub(crate) fn unsupported(&self) -> Option<&Unsupported> {
        self.plain.unsupported().or(self.deviant.unsupported())
    }

    /// The exit code for this deviation.
    pub(crate) fn exit(&self) -> Exit {
        match (self.caught(), self.card.breaks) {
            _ if [self.plain, self.deviant].iter().any(|one| one.exit() == Exit::Internal) => Exit::Internal,
            _ if self.unsupported().is_some() => Exit::Usage,
            _ if self.is_open() => Exit::Undecided,
            (Caught::AsNamed, _) => Exit::Expected,
            (Caught::NeverActed, None) | (Caught::Undecided, _) => Exit::Undecided,
            (Caught::NotAsNamed | Caught::FailsWithout | Caught::NeverActed, _) => Exit::Differs,
        }
    }
}

/// Whether the deviation breaks a property. It must have a counterexample, so a lost witness does not count.
fn broken(plain: &CheckOutcome, deviant: &CheckOutcome, ix: usize) -> Caught {
    match Breakage::of(plain, deviant, ix) {
        _ if deviant.verdict(ix) == Verdict::Unreachable => Caught::NotAsNamed,
        Breakage::Broken { .. } => Caught::AsNamed,
        Breakage::Shared => Caught::FailsWithout,
        Breakage::Doubtful | Breakage::Open(_) => Caught::Undecided,
        Breakage::Intact => Caught::NotAsNamed,
    }
}
