//! How is a caveat written into a share, and read from one?
//!
//! Releases have given many caveats a layout of their own, and their files must keep opening. The caveat "safe rules out
//! two leaders" is stored as `{"RulesOut": {"property": "safe", "example": "two leaders"}}`.
//!
//! Any other caveat is stored field by field, as `{"Other": {"kind": ..., "subject": ..., ...}}`. So a new kind needs
//! nothing in this file.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::declared::DeclaredCaveat;
use super::kind::Kind;
use super::record::{Caveat, Certainty, Support};
use super::subject::Subject;
use crate::system::census::{Lines, Oversight};
use crate::system::vacuity::Vacuity;

/// The layouts of a caveat in files. No name or field may change.
#[derive(Clone, Serialize, Deserialize)]
enum StoredCaveat {
    NotTested {
        property: String,
        reason: Vacuity,
    },
    Off {
        property: String,
        options: String,
        #[serde(default)]
        is_named: bool,
        #[serde(default)]
        is_ruled_out: bool,
    },
    NoDelivery,
    NoStep,
    NoProperty,
    Intended {
        reason: String,
        command: Option<String>,
    },
    OfCode {
        sentence: String,
    },
    NeverActed {
        deviations: Vec<String>,
    },
    UnusedAssumption {
        assumption: String,
    },
    Retransmission {
        property: String,
        assumption: String,
    },
    CutRuns {
        assumptions: Vec<String>,
        properties: Vec<String>,
    },
    NamedFacts,
    MayNotAct {
        deviations: Vec<String>,
    },
    Oversight(Oversight),
    NotSeenToRun(Lines),
    Declared(DeclaredCaveat),
    Known {
        warning: Box<StoredCaveat>,
        reason: String,
    },
    Tested {
        name: String,
    },
    Idealised {
        premise: String,
        command: String,
    },
    Progress {
        premise: String,
        command: String,
    },
    CannotFail {
        property: String,
        lines: Lines,
        is_whole: bool,
        constant: Vec<String>,
    },
    RulesOut {
        property: String,
        example: String,
    },
    NotBroken {
        deviation: String,
        property: String,
        command: Option<String>,
    },
    Other {
        kind: Kind,
        subject: Subject,
        text: String,
        support: Support,
    },
}

impl StoredCaveat {
    /// The layout in which a caveat is written. A released layout is chosen only if reading it gives the same caveat, so
    /// nothing is ever lost.
    fn of(mut caveat: Caveat) -> Self {
        if let Some(reason) = caveat.excuse.take() {
            return Self::Known { warning: Box::new(Self::of(caveat)), reason };
        }

        match Self::released_layout(&caveat) {
            Some(released) if released.clone().into_caveat() == caveat => released,
            _ => Self::Other { kind: caveat.kind, subject: caveat.subject, text: caveat.text, support: caveat.support },
        }
    }

    /// The layout that releases have for the kind and the subject of a caveat, if they have one.
    fn released_layout(caveat: &Caveat) -> Option<Self> {
        let text = caveat.text.clone();
        let command = caveat.support.command.clone();

        Some(match (caveat.kind, caveat.subject.clone()) {
            (Kind::NoProperty, Subject::Check) => Self::NoProperty,
            (Kind::NamedFacts, Subject::Check) => Self::NamedFacts,
            (Kind::Code, Subject::Check) => Self::OfCode { sentence: text },
            (Kind::Idealised, Subject::Check) => Self::Idealised { premise: text, command: command? },
            (Kind::Progress, Subject::Check) => Self::Progress { premise: text, command: command? },
            (_, Subject::Check) => Self::Declared(DeclaredCaveat::of(caveat)?),

            (Kind::Retransmission, Subject::Property(property)) => Self::Retransmission { property, assumption: text },
            (Kind::RulesOut, Subject::Property(property)) => Self::RulesOut { property, example: text },
            (Kind::NeverActed, Subject::Deviations(deviations)) => Self::NeverActed { deviations },
            (Kind::MayNotAct, Subject::Deviations(deviations)) => Self::MayNotAct { deviations },

            (_, Subject::Assumption(assumption)) => Self::UnusedAssumption { assumption },
            (_, Subject::Vacuous { property, reason }) => Self::NotTested { property, reason },
            (_, Subject::Off { property, options, is_named, is_ruled_out }) => {
                Self::Off { property, options, is_named, is_ruled_out }
            }
            (_, Subject::Assertion { property, lines, is_whole, constant }) => {
                Self::CannotFail { property, lines, is_whole, constant }
            }
            (_, Subject::Unbroken { deviation, property }) => Self::NotBroken { deviation, property, command },
            (_, Subject::StuckRun { assumptions, properties }) => Self::CutRuns { assumptions, properties },
            (_, Subject::AllDeliveries) => Self::NoDelivery,
            (_, Subject::AllSteps) => Self::NoStep,
            (_, Subject::NotTestedKey(name)) => Self::Tested { name },
            (_, Subject::Defaults { remedy }) => Self::Intended { reason: text, command: remedy },
            (_, Subject::Oversight(Oversight::NeverRan(lines))) if caveat.is_unconfirmed() => Self::NotSeenToRun(lines),
            (_, Subject::Oversight(oversight)) => Self::Oversight(oversight),
            _ => return None,
        })
    }

    fn into_caveat(self) -> Caveat {
        match self {
            Self::NoProperty => Caveat::about(Kind::NoProperty, Subject::Check),
            Self::NamedFacts => Caveat::about(Kind::NamedFacts, Subject::Check),
            Self::OfCode { sentence } => Caveat::new(Kind::Code, sentence),
            Self::Idealised { premise, command } => Caveat::new(Kind::Idealised, premise).with_command(command),
            Self::Progress { premise, command } => Caveat::new(Kind::Progress, premise).with_command(command),
            Self::Declared(declared) => declared.into(),

            Self::Retransmission { property, assumption } => {
                Caveat::about(Kind::Retransmission, Subject::Property(property)).with_text(assumption)
            }
            Self::RulesOut { property, example } => {
                Caveat::about(Kind::RulesOut, Subject::Property(property)).with_text(example)
            }
            Self::NeverActed { deviations } => Caveat::about(Kind::NeverActed, Subject::Deviations(deviations)),
            Self::MayNotAct { deviations } => Caveat::about(Kind::MayNotAct, Subject::Deviations(deviations)),

            Self::UnusedAssumption { assumption } => {
                Caveat::about(Kind::UnusedAssumption, Subject::Assumption(assumption))
            }
            Self::NotTested { property, reason } => {
                Caveat::about(Kind::NotTested, Subject::Vacuous { property, reason })
            }
            Self::Off { property, options, is_named, is_ruled_out } => {
                Caveat::about(Kind::NotTested, Subject::Off { property, options, is_named, is_ruled_out })
            }
            Self::CannotFail { property, lines, is_whole, constant } => {
                Caveat::about(Kind::CannotFail, Subject::Assertion { property, lines, is_whole, constant })
            }
            Self::NotBroken { deviation, property, command } => Caveat {
                support: Support { command, ..Support::default() },
                ..Caveat::about(Kind::NotBroken, Subject::Unbroken { deviation, property })
            },
            Self::CutRuns { assumptions, properties } => {
                Caveat::about(Kind::CutRuns, Subject::StuckRun { assumptions, properties })
            }
            Self::NoDelivery => Caveat::about(Kind::NotTested, Subject::AllDeliveries),
            Self::NoStep => Caveat::about(Kind::NotTested, Subject::AllSteps),
            Self::Tested { name } => Caveat::about(Kind::Tested, Subject::NotTestedKey(name)),
            Self::Intended { reason, command } => {
                Caveat::about(Kind::Intended, Subject::Defaults { remedy: command }).with_text(reason)
            }
            Self::NotSeenToRun(lines) => {
                Caveat::from(Oversight::NeverRan(lines)).with_certainty(Certainty::Unconfirmed)
            }
            Self::Oversight(oversight) => oversight.into(),

            Self::Known { warning, reason } => Caveat { excuse: Some(reason), ..warning.into_caveat() },
            Self::Other { kind, subject, text, support } => Caveat { kind, subject, text, support, excuse: None },
        }
    }
}

impl Serialize for Caveat {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        StoredCaveat::of(self.clone()).serialize(to)
    }
}

impl<'de> Deserialize<'de> for Caveat {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        StoredCaveat::deserialize(from).map(StoredCaveat::into_caveat)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each released layout, with its sentence.
    const RELEASED: &[(&str, &str)] = &[
        (r#"{"NotTested":{"property":"p","reason":"no-step"}}"#, "p is not tested: no step changes what it reads"),
        (
            r#"{"Off":{"property":"p","options":"-p a=1","is_named":true,"is_ruled_out":false}}"#,
            "p is not tested: it needs -p a=1",
        ),
        (r#""NoDelivery""#, "no message ever arrives: the assumptions rule out every delivery"),
        (r#""NoStep""#, "no node takes a step: the assumptions rule out each one"),
        (
            r#""NoProperty""#,
            "the model has no property, so only a handler can fail: add one, or name `handlers-behave`",
        ),
        (
            r#"{"Intended":{"reason":"r","command":"c"}}"#,
            "the defaults are violated on purpose: r. This check holds: c",
        ),
        (r#"{"OfCode":{"sentence":"s"}}"#, "s"),
        (r#"{"NeverActed":{"deviations":["a","b"]}}"#, "a and b never acted: the run without it is the same"),
        (r#"{"UnusedAssumption":{"assumption":"a"}}"#, "assumption a removed nothing: the run without it is the same"),
        (r#"{"Retransmission":{"property":"p","assumption":"a"}}"#, "p holds assuming that a"),
        (
            r#"{"CutRuns":{"assumptions":["a","b"],"properties":["p","q"]}}"#,
            "assumption a or b blocks a run, but a search without it proves p, q; declare it a guard if that run is \
             really stuck",
        ),
        (
            r#""NamedFacts""#,
            "assumes: each property reads only the events that the model lists for it (tested, not proved)",
        ),
        (
            r#"{"MayNotAct":{"deviations":["a"]}}"#,
            "a may never act in a real run: --search full shows whether it does, given the time",
        ),
        (r#"{"Oversight":{"NeverRan":{"file":"f","line":1,"last_line":2,"text":"t"}}}"#, "f:1-2 never ran: `t`"),
        (
            r#"{"NotSeenToRun":{"file":"f","line":1,"last_line":1,"text":"t"}}"#,
            "f:1 never ran: `t` (in the runs that were tried; --search full tries all)",
        ),
        (r#"{"Declared":{"kind":"warning","text":"t","run":["r"]}}"#, "t"),
        (
            r#"{"Declared":{"kind":"bound-reached","text":"t","is_unconfirmed":true}}"#,
            "a bound was reached: t (unconfirmed: the search for such a run hit its limit)",
        ),
        (r#"{"Known":{"warning":{"OfCode":{"sentence":"s"}},"reason":"r"}}"#, "s; as the spec says, r"),
        (r#"{"Tested":{"name":"n"}}"#, "n is tested, although `not_tested` names it: remove it there"),
        (r#"{"Idealised":{"premise":"p","command":"c"}}"#, "assumes: p"),
        (r#"{"Progress":{"premise":"p","command":"c"}}"#, "progress assumes: p"),
        (
            r#"{"CannotFail":{"property":"p","lines":{"file":"f","line":3,"last_line":3,"text":"t"},"is_whole":false,"constant":["x"]}}"#,
            "found no state that line 3 of p would reject; `x` never changes",
        ),
        (r#"{"RulesOut":{"property":"p","example":"e"}}"#, "p rules out e"),
        (
            r#"{"NotBroken":{"deviation":"d","property":"p","command":null}}"#,
            "p holds, although the deviation d is declared to break it",
        ),
    ];

    #[test]
    fn released_layouts_keep_their_sentences_and_are_written_unchanged() {
        for (json, sentence) in RELEASED {
            let caveat: Caveat = serde_json::from_str(json).unwrap();

            assert_eq!(caveat.to_string(), *sentence);
            assert_eq!(serde_json::to_string(&caveat).unwrap(), *json);
        }
    }

    #[test]
    fn a_caveat_of_any_kind_survives_storing() {
        for kind in Kind::ALL {
            for subject in [Subject::Check, Subject::Property("p".to_owned()), Subject::Assumption("a".to_owned())] {
                let caveat = Caveat::about(*kind, subject).with_text("t").with_command("c");
                let json = serde_json::to_string(&caveat).unwrap();

                assert_eq!(serde_json::from_str::<Caveat>(&json).unwrap(), caveat);
            }
        }
    }
}
