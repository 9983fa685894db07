//! On which declarations may a proof rest, although they were only tested?
//!
//! An `ActorModel` says that its conditions read only who leads, and a reduction proves them in a second. That is a proof
//! only if the declaration is right. So it is the verdict only if the user has named that search, or has *accepted* the
//! declaration with `--allow declared-reads`. Otherwise a search that needs no declaration decides, if it can do so with
//! a [fixed amount of work](PLAIN_WORK).

use quorate_system::system::caveats::{Caveat, Kind};

/// The work that a search without the declaration gets, in steps of the full search. That is some seconds.
pub(crate) const PLAIN_WORK: u64 = 1 << 28;

/// The caveats that name a declaration which was only tested.
const KINDS: [Kind; 4] = [Kind::DeclaredSymmetry, Kind::DeclaredReads, Kind::UnreadNetwork, Kind::NamedFacts];

/// The tested declarations that the user has accepted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Accepted([bool; KINDS.len()]);

impl Accepted {
    pub const ALL: Self = Self([true; KINDS.len()]);

    /// The declarations for whose caveats `is_accepted` returns `true`.
    pub fn of(is_accepted: impl Fn(Kind) -> bool) -> Self {
        Self(KINDS.map(is_accepted))
    }

    /// The caveats of the accepted declarations.
    pub fn kinds(self) -> impl Iterator<Item = Kind> {
        KINDS.into_iter().zip(self.0).filter_map(|(kind, is_accepted)| is_accepted.then_some(kind))
    }

    pub(crate) fn has(self, kind: Kind) -> bool {
        self.kinds().any(|accepted| accepted == kind)
    }

    /// The kinds of those `caveats` whose declarations are not accepted.
    pub(crate) fn missing_for(self, caveats: &[Caveat]) -> Vec<Kind> {
        let unaccepted = KINDS.into_iter().filter(|kind| !self.has(*kind));
        unaccepted.filter(|kind| caveats.iter().any(|caveat| caveat.kind == *kind)).collect()
    }
}
