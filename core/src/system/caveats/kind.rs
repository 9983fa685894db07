//! Which kinds of caveat are there, and how is each treated? Searches, reports, `--deny` and `docs/warnings.md` all
//! read this one table.
//!
//! ```text
//! BoundReached, "bound-reached", Warning, Any, "a bound was reached: ",
//!     "A bound of the model has cut some runs",
//!     "raise the bound ...";
//! ```
//!
//! With this row, a caveat with the text "3 retries" is printed as `warning: a bound was reached: 3 retries
//! [bound-reached]`. It stands if any search of the check reports it, and `--deny bound-reached` makes it an error. The
//! last two strings are its meaning and its next step in the manual.

use serde::{Deserialize, Serialize, Serializer};

use crate::exit::Exit;

/// How much a caveat matters, in ascending order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// The caveat needs no action. Only `--verbose` and JSON have it.
    Detail,
    /// A verdict rests on the caveat.
    Note,
    /// The check proves less than it seems to.
    Warning,
    /// The caveat fails its check. No row has this level: only `deny` gives it.
    Error,
}

impl Level {
    /// The word before a caveat of this level. Where a detail is shown, it is shown as a note.
    pub fn word(self) -> &'static str {
        match self {
            Self::Detail | Self::Note => "note",
            Self::Warning => "warning",
            Self::Error => "error",
        }
    }
}

impl Serialize for Level {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(self.word())
    }
}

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
    /// The name in `--deny`, in JSON and in stored files. A released one must not change.
    name: &'static str,
    level: Level,
    merge_rule: MergeRule,
    /// The fixed words between the name of the subject and the text. Empty if one of these is the whole sentence.
    wording: &'static str,
    meaning: &'static str,
    next_step: &'static str,
    /// The declaration that a proof with this caveat rests on, if only a sample has tested it. The result line names it.
    only_tested: Option<&'static str>,
}

/// The value of a column that a row may leave out.
macro_rules! optional {
    () => {
        None
    };
    ($value:literal) => {
        Some($value)
    };
}

/// Defines [`Kind`] and its rows from one list, so that a variant is the index of its row.
macro_rules! kinds {
    ($(
        $kind:ident, $name:literal, $level:ident, $rule:ident, $wording:literal, $meaning:literal, $next:literal
        $(, only_tested: $declaration:literal)?;
    )*) => {
        /// A kind of caveat.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum Kind {
            $(#[serde(rename = $name)] $kind,)*
        }

        impl Kind {
            /// All kinds, in the order of the manual.
            pub const ALL: &[Self] = &[$(Self::$kind,)*];

            const ROWS: &[KindRow] = &[$(KindRow {
                name: $name,
                level: Level::$level,
                merge_rule: MergeRule::$rule,
                wording: $wording,
                meaning: $meaning,
                next_step: $next,
                only_tested: optional!($($declaration)?),
            },)*];
        }
    };
}

kinds! {
    NotTested, "not-tested", Warning, Any, "",
        "A property holds only vacuously",
        "change the instance or the property, or give the reason in `not_tested` of the spec";
    CannotFail, "cannot-fail", Warning, Any, "",
        "An invariant, or one of its assertions, also passes in all made-up states",
        "fix the model or the property, or add a deviation that breaks it";
    BoundReached, "bound-reached", Warning, Any, "a bound was reached: ",
        "A bound of the model has cut some runs",
        "raise the bound, or allow `bound-reached`";
    NeverRan, "never-ran", Warning, Unrefuted, "",
        "No step of any check has reached some lines of the model",
        "allow more faults or use a larger instance, or remove the code";
    NoProperty, "no-property", Warning, Any,
        "the model has no property, so only a handler can fail: add one, or name `handlers-behave`",
        "The model has no property",
        "state what must always be true, or what must happen in the end";
    UnusedFault, "unused-fault", Warning, Any, "allowed, but never happened: ",
        "A fault was allowed, and cannot happen in this instance",
        "check the roles that the fault applies to, or remove it";
    NeverActed, "never-acted", Warning, Any, "never acted: the run without it is the same",
        "The search is the same without the deviation",
        "add the fault or the nodes that the deviation needs";
    MayNotAct, "may-not-act", Warning, Any,
        "may never act in a real run: --search full shows whether it does, given the time",
        "A deviation was not seen to act in a real run",
        "check a smaller instance with `--search full`";
    NotBroken, "not-broken", Warning, Any, "",
        "Outside a spec: a property holds with a deviation that is declared to break it",
        "this instance cannot show that bug: add the nodes, values or faults that it needs";
    Tested, "tested", Warning, Any, "is tested, although `not_tested` names it: remove it there",
        "The check tests something that its `not_tested` names",
        "update the spec";
    UndecidedAllowed, "undecided-allowed", Warning, Any, "some properties are undecided: ",
        "A limit leaves properties undecided, and the check allows that",
        "raise the limit, or use a smaller instance";
    Undecidable, "undecidable", Warning, Any, "this search leaves undecided: ",
        "The chosen search or reduction cannot decide some properties",
        "check these properties in another check";
    WitnessMissing, "witness-missing", Warning, Any, "",
        "In the explorer: a `sometimes` property is never reached",
        "use a larger instance, or allow the fault that it needs";
    KinderStore, "kinder-store", Warning, Any, "the store is kinder than its server: ",
        "The model of a store lacks a behaviour of its server that may matter here",
        "model that behaviour, or make sure that the design does not depend on its absence";
    SetupFailed, "setup-failed", Warning, Any, "",
        "The setup of a check of programs has continued after an error",
        "fix the setup, or silence an error that is expected";
    Suspicious, "warning", Warning, Any, "",
        "A model or a program probably has a mistake",
        "fix it, or allow `warning` if it is intended";
    Missed, "missed", Warning, Any, "",
        "With `--against`: an edit breaks a property in an instance that the spec lacks",
        "fix the edit, and add the suggested check";
    Unnoticed, "unnoticed", Warning, Any, "",
        "With `--against`: no check notices an edit",
        "add a check or a property that shows the edit";
    PropertyRemoved, "property-removed", Warning, Any, "",
        "With `--against`: a property of the base is no longer checked",
        "restore the property, unless its removal is intended";

    Idealised, "idealised", Note, Any, "assumes: ",
        "A property holds because a parameter assumes a known failure away",
        "run the command that shows the failure";
    Progress, "progress", Note, Any, "progress assumes: ",
        "Liveness holds where faults end, or within a bound such as a last ballot",
        "run the command that does without that";
    Conditional, "conditional", Note, Any, "is promised only if ",
        "The allowed faults can make the condition of a property false",
        "expect nothing of that property in those runs";
    Assumes, "assumes", Note, Any, "assumes: ",
        "The verdicts rest on something that was not checked",
        "make sure that it is true of the real system";
    NotExplored, "not-explored", Note, First, "not explored: ",
        "A behaviour of the real system is left out",
        "make sure that the design does not depend on its absence";
    Fairness, "fairness", Note, Any, "holds assuming strong fairness of ",
        "A property holds with strong fairness",
        "check it with weak fairness";
    Retransmission, "retransmission", Note, Any, "holds assuming that ",
        "A property holds if messages are repeated as the protocol declares",
        "make sure that the real system repeats them";
    CutRuns, "cut-runs", Note, Any, "",
        "An assumption blocks a run, and the property was proved without it",
        "declare it a guard if that run is really stuck";
    Observed, "observed", Note, Any, "",
        "States of real nodes are compared by what they show",
        "let the observation cover all that affects a node",
        only_tested: "the observation of real nodes";
    NamedFacts, "named-facts", Note, Any,
        "assumes: each property reads only the events that the model lists for it (tested, not proved)",
        "A proof recorded only the facts that `reads_fact` names",
        "confirm a small instance with `--search full`",
        only_tested: "`reads_fact`";
    DeclaredReads, "declared-reads", Note, First, "",
        "A proof gave the conditions of an `ActorModel` only what they are declared to read",
        "confirm a small instance with `--search full`",
        only_tested: "the declaration of what conditions read";
    UnreadNetwork, "unread-network", Note, Any, "",
        "A proof gave the conditions of an `ActorModel` an empty network",
        "make sure that they do not read `network`",
        only_tested: "that conditions ignore the network";
    DeclaredSymmetry, "declared-symmetry", Note, Any,
        "assumes: states with one representative behave alike (tested, not proved)",
        "A design without nodes was searched under its symmetry",
        "confirm a small instance with `--search full`",
        only_tested: "the symmetry";
    DeclaredFairness, "declared-fairness", Note, First, "liveness assumes: ",
        "A design without nodes gives its actions some fairness",
        "make sure that the real system takes those actions in the end";
    Code, "code", Note, First, "",
        "The verdicts assume something about real code",
        "make sure that it is true of the code";
    Intended, "intended", Note, Any, "the defaults are violated on purpose: ",
        "The defaults of a protocol are violated on purpose",
        "run the command that holds";
    Oversight, "oversight", Note, Unrefuted, "",
        "A message, a timer or an answer never has an effect",
        "handle it, or remove it";
    UnusedAssumption, "unused-assumption", Note, Any, "removed nothing: the run without it is the same",
        "The search is the same without an assumption",
        "remove it from the check";
    Remedy, "remedy", Note, Any, "",
        "What has kept a search from a verdict, or how it can continue",
        "change the option or the code that the note names";
    Partial, "partial", Note, Any, "partial result: ",
        "What is known of a smaller instance than the undecided one",
        "raise the limits, or use `--grow` on the smaller instance";
    UnseenFault, "unseen-fault", Note, Any, "allowed, but not seen to happen: ",
        "A fault was allowed, and the proof does not show whether it happens",
        "check a smaller instance with `--search full`";

    Attempt, "attempt", Detail, Any, "",
        "How far a search got with the undecided properties, or why it gave up",
        "raise the limit, select one property, or remove what the note names";
    RulesOut, "rules-out", Detail, Any, "rules out ",
        "An example of a state that an invariant rejects",
        "compare it with what the property is meant to forbid";
    Setting, "setting", Detail, Any, "",
        "The time, bounds, reductions and assumptions of the check",
        "try other options";
    IgnoredDuration, "ignored-duration", Detail, Unrefuted, "",
        "A timer has a duration, and the check is untimed",
        "use timed mode if the design depends on durations";
}

impl Kind {
    /// The kinds with which a check that passes may show nothing.
    const DENIED_IN_NEW_PROJECTS: &[Self] = &[Self::NotTested, Self::BoundReached, Self::SetupFailed, Self::Missed];

    /// The lines of TOML with which a new profile or spec denies the warnings that can make a pass meaningless.
    pub fn denied_in_new_projects() -> String {
        let names: toml_edit::Array = Self::DENIED_IN_NEW_PROJECTS.iter().map(|kind| kind.name()).collect();
        format!("# These warnings fail a check. \"warnings\" stands for all of them.\ndeny = {names}\n")
    }

    fn row(self) -> &'static KindRow {
        &Self::ROWS[self as usize]
    }

    /// The name of the kind in `--deny`, `--allow` and JSON.
    pub fn name(self) -> &'static str {
        self.row().name
    }

    /// The level of the kind in a check that neither denies nor allows it.
    pub fn level(self) -> Level {
        self.row().level
    }

    pub(super) fn merge_rule(self) -> MergeRule {
        self.row().merge_rule
    }

    pub(super) fn wording(self) -> &'static str {
        self.row().wording
    }

    pub(super) fn only_tested(self) -> Option<&'static str> {
        self.row().only_tested
    }

    /// What the kind means, as a sentence for the manual.
    pub fn meaning(self) -> &'static str {
        self.row().meaning
    }

    /// What a user can do about a caveat of this kind.
    pub fn next_step(self) -> &'static str {
        self.row().next_step
    }

    /// How a check ends that denies this kind. Only `missed` comes with a counterexample. Any other caveat shows no
    /// bug, so it leaves the check undecided.
    pub fn exit(self) -> Exit {
        if self == Self::Missed { Exit::Differs } else { Exit::Undecided }
    }
}
