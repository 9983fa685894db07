//! Which kinds of caveat are there, and how is each put into words?
//!
//! ```text
//! BoundReached, "bound-reached", BoundReached, Any, "a bound was reached: ";
//! ```
//!
//! With this row, a caveat with the text "3 retries" is printed as `warning: a bound was reached: 3 retries
//! [bound-reached]`. It stands if any search of the check reports it. The first string is for stored files. The third
//! column is its [`Name`], which decides how it is treated.

use serde::{Deserialize, Serialize};

use super::name::{Level, Name};
use crate::exit::Exit;

/// What becomes of a caveat when the lists of two searches of one check are [merged](super::merge()).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MergeRule {
    /// The caveat stands if either search reports it. This rule never loses one, so it is the safe choice.
    Any,
    /// The caveats of the kind describe the model's code as one search has seen it. Another search would describe the
    /// same code in slightly different words, so only the first list counts.
    First,
    /// The caveat may claim that no run does something. It stands until a search with more runs does not report it.
    Unrefuted,
}

/// What the table says about one kind.
struct KindRow {
    /// The word in stored files. A released one must not change.
    stored: &'static str,
    name: Name,
    merge_rule: MergeRule,
    /// The fixed words between the name of the subject and the text. Empty if one of these is the whole sentence.
    wording: &'static str,
}

/// Defines [`Kind`] and its rows from one list, so that a variant is the index of its row.
macro_rules! kinds {
    ($($kind:ident, $stored:literal, $name:ident, $rule:ident, $wording:literal;)*) => {
        /// A kind of caveat.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum Kind {
            $(#[serde(rename = $stored)] $kind,)*
        }

        impl Kind {
            /// All kinds.
            pub const ALL: &[Self] = &[$(Self::$kind,)*];

            const ROWS: &[KindRow] = &[$(KindRow {
                stored: $stored,
                name: Name::$name,
                merge_rule: MergeRule::$rule,
                wording: $wording,
            },)*];
        }
    };
}

kinds! {
    NotTested, "not-tested", NotTested, Any, "";
    CannotFail, "cannot-fail", CannotFail, Any, "";
    BoundReached, "bound-reached", BoundReached, Any, "a bound was reached: ";
    NeverRan, "never-ran", NeverRan, Unrefuted, "";
    NoProperty, "no-property", NotTested, Any,
        "the model has no property, so only a handler can fail: add one, or name `handlers-behave`";
    UnusedFault, "unused-fault", UnusedFault, Any, "allowed, but never happened: ";
    NeverActed, "never-acted", NeverActed, Any, "never acted: the run without it is the same";
    MayNotAct, "may-not-act", NeverActed, Any,
        "may never act in a real run: --search full shows whether it does, given the time";
    NotBroken, "not-broken", NeverActed, Any, "";
    Tested, "tested", Suspicious, Any, "is tested, although `not_tested` names it: remove it there";
    UndecidedAllowed, "undecided-allowed", Undecided, Any, "some properties are undecided: ";
    Undecidable, "undecidable", Undecided, Any, "this search leaves undecided: ";
    WitnessMissing, "witness-missing", NotTested, Any, "";
    KinderStore, "kinder-store", KinderStore, Any, "the store is kinder than its server: ";
    SetupFailed, "setup-failed", SetupFailed, Any, "";
    Suspicious, "warning", Suspicious, Any, "";
    Missed, "missed", Missed, Any, "";
    Unnoticed, "unnoticed", Unnoticed, Any, "";
    PropertyRemoved, "property-removed", Unnoticed, Any, "";

    Idealised, "idealised", Idealised, Any, "assumes: ";
    Progress, "progress", Assumes, Any, "progress assumes: ";
    Conditional, "conditional", Assumes, Any, "is promised only if ";
    Assumes, "assumes", Assumes, Any, "assumes: ";
    NotExplored, "not-explored", NotExplored, First, "not explored: ";
    FixedOrder, "fixed-order", FixedOrder, Any, "not explored: ";
    Fairness, "fairness", Assumes, Any, "holds assuming strong fairness of ";
    Retransmission, "retransmission", Assumes, Any, "holds assuming that ";
    CutRuns, "cut-runs", Assumes, Any, "";
    Observed, "observed", Observed, Any, "";
    NamedFacts, "named-facts", NamedFacts, Any,
        "assumes: each property reads only the events that the model lists for it (tested, not proved)";
    DeclaredReads, "declared-reads", DeclaredReads, First, "";
    UnreadNetwork, "unread-network", UnreadNetwork, Any, "";
    DeclaredSymmetry, "declared-symmetry", DeclaredSymmetry, Any,
        "assumes: states with one representative behave alike (tested, not proved)";
    DeclaredFairness, "declared-fairness", Assumes, First, "liveness assumes: ";
    Fingerprints, "fingerprints", Assumes, First, "assumes: no two states have the same fingerprint of 96 bits. ";
    Code, "code", Assumes, First, "";
    Intended, "intended", Advice, Any, "the defaults are violated on purpose: ";
    Oversight, "oversight", Advice, Unrefuted, "";
    UnusedAssumption, "unused-assumption", Advice, Any, "removed nothing: the run without it is the same";
    Remedy, "remedy", Advice, Any, "";
    Partial, "partial", Advice, Any, "partial result: ";
    UnseenFault, "unseen-fault", Advice, Any, "allowed, but not seen to happen: ";

    Attempt, "attempt", Detail, Any, "";
    RulesOut, "rules-out", Detail, Any, "rules out ";
    Setting, "setting", Detail, Any, "";
    IgnoredDuration, "ignored-duration", Detail, Unrefuted, "";
}

impl Kind {
    fn row(self) -> &'static KindRow {
        &Self::ROWS[self as usize]
    }

    /// The word for the kind in stored files.
    pub fn stored(self) -> &'static str {
        self.row().stored
    }

    /// The name by which a user denies or allows the kind.
    pub fn named(self) -> Name {
        self.row().name
    }

    /// That name, as in `--deny`, `--allow` and JSON.
    pub fn name(self) -> &'static str {
        self.named().word()
    }

    /// The level of the kind in a check that neither denies nor allows it.
    pub fn level(self) -> Level {
        self.named().level()
    }

    pub(super) fn merge_rule(self) -> MergeRule {
        self.row().merge_rule
    }

    pub(super) fn wording(self) -> &'static str {
        self.row().wording
    }

    /// The declaration that a proof with this caveat rests on, if only a sample has tested it. The result line names it.
    pub(super) fn only_tested(self) -> Option<&'static str> {
        match self {
            Self::Observed => Some("the observation of real nodes"),
            Self::NamedFacts => Some("`reads_fact`"),
            Self::DeclaredReads => Some("the declaration of what conditions read"),
            Self::UnreadNetwork => Some("that conditions ignore the network"),
            Self::DeclaredSymmetry => Some("the symmetry"),
            _ => None,
        }
    }

    /// What a user can do about a caveat of this kind.
    pub fn next_step(self) -> &'static str {
        match self {
            Self::NoProperty => "state what must always be true, or what must happen in the end",
            Self::MayNotAct => "check a smaller instance with `--search full`",
            Self::NotBroken => "this instance cannot show that bug: add the nodes, values or faults that it needs",
            Self::Tested => "update the spec",
            Self::Undecidable => "check these properties in another check",
            Self::WitnessMissing => "use a larger instance, or allow the fault that it needs",
            _ => self.named().next_step(),
        }
    }

    /// How a check ends that fails because of this kind. Only `missed` comes with a counterexample. Any other caveat shows
    /// no bug, so it leaves the check undecided.
    pub fn exit(self) -> Exit {
        if self == Self::Missed { Exit::Differs } else { Exit::Undecided }
    }
}
