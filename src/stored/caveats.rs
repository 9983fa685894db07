//! The caveats in shares of 0.9 and older, where most kinds have a layout of their own.
//!
//! There the caveat "safe rules out two leaders" is `{"RulesOut": {"property": "safe", "example": "two leaders"}}`. Today
//! every caveat is stored field by field.

use quorate_core::system::caveats::{Certainty, DeclaredCaveat, Kind, Subject, Support};
use quorate_core::system::{Caveat, Lines, Oversight, Vacuity};
use serde::Deserialize;
use serde_json::{Value as Json, json};

/// Gives a stored caveat today's layout, unless it has that already.
pub(super) fn upgrade(caveat: &mut Json) {
    if let Ok(stored) = StoredCaveat::deserialize(&*caveat) {
        *caveat = json!(stored.into_caveat());
    }
}

/// The layouts that releases have written. No name or field may change.
#[derive(Deserialize)]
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

    fn read(mut json: Json) -> Caveat {
        upgrade(&mut json);
        serde_json::from_value(json).unwrap()
    }

    #[test]
    fn released_layouts_keep_their_sentences() {
        for (json, sentence) in RELEASED {
            assert_eq!(read(json.parse().unwrap()).to_string(), *sentence);
        }
    }

    #[test]
    fn a_caveat_of_any_kind_survives_storing() {
        for kind in Kind::ALL {
            for subject in [Subject::Check, Subject::Property("p".to_owned()), Subject::Assumption("a".to_owned())] {
                let caveat = Caveat::about(*kind, subject).with_text("t").with_command("c");
                let Caveat { kind, subject, text, support, .. } = &caveat;
                let released =
                    json!({ "Other": { "kind": kind, "subject": subject, "text": text, "support": support } });

                assert_eq!(read(released), caveat);
                assert_eq!(read(json!(caveat)), caveat);
            }
        }
    }
}
