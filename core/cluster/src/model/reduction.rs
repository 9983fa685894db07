//! Reductions: how a search explores fewer states with the same verdicts.

/// The reductions of a search. The protocol declares what they need, and the search confirms the declaration at its
/// end: see [`cluster`](crate::cluster).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, serde::Serialize, serde::Deserialize)]
pub struct Reductions {
    /// Explore only one of the states that differ just in the names of interchangeable members.
    pub symmetry: bool,
    /// Leave out messages that will never have an effect.
    pub stale_messages: bool,
}

impl Reductions {
    /// No reduction.
    pub const NONE: Self = Self { symmetry: false, stale_messages: false };

    /// Symmetry only.
    pub const SYMMETRY: Self = Self { symmetry: true, ..Self::NONE };
    /// Stale messages only.
    pub const STALE_MESSAGES: Self = Self { stale_messages: true, ..Self::NONE };

    /// Combines two sets of reductions.
    #[must_use]
    pub const fn and(self, others: Self) -> Self {
        Self {
            symmetry: self.symmetry || others.symmetry,
            stale_messages: self.stale_messages || others.stale_messages,
        }
    }

    /// Whether there is none.
    pub fn is_none(self) -> bool {
        self == Self::NONE
    }

    /// The names of the reductions, as in specs.
    pub fn words(self) -> Vec<&'static str> {
        let words = [(self.symmetry, "symmetry"), (self.stale_messages, "stale-messages")];
        words.into_iter().filter(|(asked, _)| *asked).map(|(_, word)| word).collect()
    }
}
