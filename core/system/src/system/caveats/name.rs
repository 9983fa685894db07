//! By which names does a user deny or allow caveats, and how is each name treated? `--deny`, `--allow`, reports and
//! `docs/warnings.md` all read this one table.
//!
//! ```text
//! SetupFailed, "setup-failed", Warning, Some(Chosen("the setup has continued after an error")),
//!     "The setup of a check of programs has continued after an error",
//!     "fix the setup ...";
//! ```
//!
//! With this row, a proof that has such a caveat ends with "undecided, because the setup has continued after an error", until
//! the check allows `setup-failed`. Beside a counterexample, the caveat is only a warning. The last two strings are its
//! meaning and its next step in the manual.

use serde::{Serialize, Serializer};

use self::Omission::{Chosen, Meaning, Stated};

/// How much a caveat matters, in ascending order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// The caveat needs no action. Only `--verbose` and JSON have it.
    Detail,
    /// A verdict rests on the caveat.
    Note,
    /// The check proves less than it seems to.
    Warning,
    /// The caveat fails its check. No row has this level: it depends on the check and its verdicts.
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

/// An *omission* is whatever makes the checked runs fewer than the real ones. Its kind says who has decided on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Omission {
    /// The user has written it, in the model, the spec or the command. An example is a last ballot.
    Stated,
    /// It is what the words of the model mean. An example is that a crashed node restarts.
    Meaning,
    /// Quorate has chosen it, or has only tested it on a sample. A proof that rests on it counts only if the user accepts
    /// it by name. The clause follows "undecided, because".
    Chosen(&'static str),
}

impl Omission {
    /// The word in JSON and in the manual.
    pub fn word(self) -> &'static str {
        match self {
            Stated => "stated",
            Meaning => "meaning",
            Chosen(_) => "chosen",
        }
    }
}

impl Serialize for Omission {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(self.word())
    }
}

/// What the table says about one name.
struct NameRow {
    word: &'static str,
    level: Level,
    omission: Option<Omission>,
    meaning: &'static str,
    next_step: &'static str,
}

/// Defines [`Name`] and its rows from one list, so that a variant is the index of its row.
macro_rules! names {
    ($($name:ident, $word:literal, $level:ident, $omission:expr, $meaning:literal, $next:literal;)*) => {
        /// The name of a caveat. Several [kinds](super::Kind) share one if they call for the same decision of the user.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
        pub enum Name {
            $(#[doc = $meaning] #[serde(rename = $word)] $name,)*
        }

        impl Name {
            /// All names, in the order of the manual.
            pub const ALL: &[Self] = &[$(Self::$name,)*];

            const ROWS: &[NameRow] = &[$(NameRow {
                word: $word,
                level: Level::$level,
                omission: $omission,
                meaning: $meaning,
                next_step: $next,
            },)*];
        }
    };
}

names! {
    KinderStore, "kinder-store", Warning, Some(Chosen("the store is kinder than its server")),
        "A store lacks a behaviour of its server. A role of your own serves it, `db.connect()` lacks `autocommit=True`, or a model in another program says so",
        "follow the line of the report, or make sure that the design does not depend on that behaviour";
    SetupFailed, "setup-failed", Warning, Some(Chosen("the setup has continued after an error")),
        "The setup of a check of programs has continued after an error",
        "fix the setup, or silence an error that is expected";
    FixedOrder, "fixed-order", Note, Some(Chosen("only one of several orders was checked")),
        "The model may use an order that is arbitrary in the real system, and only one was checked",
        "sort by something that the real system has too, or pick with `choose`";
    Observed, "observed", Note, Some(Chosen("the observation of real nodes is tested, not proved")),
        "States of real nodes are compared by what they show",
        "give the nodes a fingerprint, or make sure that the observation covers all that affects a node";
    NamedFacts, "named-facts", Note, Some(Chosen("`reads_fact` is tested, not proved")),
        "A proof recorded only the facts that `reads_fact` names",
        "confirm a small instance with `--search full`";
    DeclaredReads, "declared-reads", Note, Some(Chosen("what conditions read is tested, not proved")),
        "A proof gave the conditions of an `ActorModel` only what they are declared to read",
        "confirm a small instance with `--search full`";
    UnreadNetwork, "unread-network", Note, Some(Chosen("it is only tested that conditions ignore the network")),
        "A proof gave the conditions of an `ActorModel` an empty network",
        "make sure that they do not read `network`";
    DeclaredSymmetry, "declared-symmetry", Note, Some(Chosen("the symmetry is tested, not proved")),
        "A design without nodes was searched under its symmetry",
        "confirm a small instance with `--search full`";

    BoundReached, "bound-reached", Warning, Some(Stated),
        "A bound of the model has cut some runs",
        "raise the bound, or allow `bound-reached`";
    Idealised, "idealised", Note, Some(Stated),
        "A property holds because a parameter assumes a known failure away",
        "run the command that shows the failure";
    Assumes, "assumes", Note, Some(Meaning),
        "The verdicts rest on a premise, such as fairness, the end of a fault, or an assumption of the model",
        "make sure that it is true of the real system";
    NotExplored, "not-explored", Note, Some(Meaning),
        "A behaviour of the real system is no part of the model",
        "make sure that the design does not depend on its absence";

    NotTested, "not-tested", Warning, None,
        "A property holds only vacuously, or the model has no property",
        "change the instance or the property, or give the reason in `not_tested` of the spec";
    NeverActed, "never-acted", Warning, None,
        "A deviation changes nothing, or does not break the property that it is declared to break",
        "add the fault or the nodes that the deviation needs";
    Undecided, "undecided", Warning, None,
        "The chosen search cannot decide some properties, or the check allows that a limit leaves some undecided",
        "raise the limit, or use a smaller instance";
    Missed, "missed", Warning, None,
        "With `--against`: an edit breaks a property in an instance that the spec lacks",
        "fix the edit, and add the suggested check";
    Unnoticed, "unnoticed", Warning, None,
        "With `--against`: no check notices an edit, or a property of the base is no longer checked",
        "add a check or a property that shows the edit";
    CannotFail, "cannot-fail", Warning, None,
        "An invariant, or one of its assertions, also passes in all made-up states, or that test did not finish",
        "fix the model or the property, or add a deviation that breaks it";
    NeverRan, "never-ran", Warning, None,
        "No step of any check has reached some lines of the model, or a role never acts",
        "allow more faults or use a larger instance, or remove the code";
    UnusedFault, "unused-fault", Warning, None,
        "A fault was allowed, and cannot happen in this instance",
        "check the roles that the fault applies to, or remove it";
    Suspicious, "warning", Warning, None,
        "A model, a program or a spec probably has a mistake",
        "fix it, or allow `warning` if it is intended";
    Advice, "advice", Note, None,
        "What has kept a search from a verdict, what is known all the same, or what has no effect",
        "change the option or the code that the note names";
    Detail, "detail", Detail, None,
        "The settings of the check, how far a search got, or a state that an invariant rejects",
        "try other options";
}

impl Name {
    /// The warnings with which a check that passes may show less than its author thinks.
    const DENIED_IN_NEW_PROJECTS: &[Self] = &[Self::NotTested, Self::BoundReached];

    /// The lines of TOML with which a new profile or spec denies those warnings.
    pub fn denied_in_new_projects() -> String {
        let names: toml_edit::Array = Self::DENIED_IN_NEW_PROJECTS.iter().map(|name| name.word()).collect();
        format!("# These warnings fail a check. \"warnings\" stands for all of them.\ndeny = {names}\n")
    }

    fn row(self) -> &'static NameRow {
        &Self::ROWS[self as usize]
    }

    /// The name as in `--deny`, `--allow` and JSON.
    pub fn word(self) -> &'static str {
        self.row().word
    }

    /// The level of such a caveat, unless it is denied or allowed, or keeps its check from passing.
    pub fn level(self) -> Level {
        self.row().level
    }

    /// The kind of omission that such a caveat reports. `None` if it leaves out no run.
    pub fn omission(self) -> Option<Omission> {
        self.row().omission
    }

    /// What the name means, as a sentence for the manual.
    pub fn meaning(self) -> &'static str {
        self.row().meaning
    }

    /// What a user can do about a caveat with this name.
    pub fn next_step(self) -> &'static str {
        self.row().next_step
    }
}
