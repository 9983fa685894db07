//! How do trace files and codes write an [`Action`](super::Action)?
//!
//! The stored form has no variant for a save that fails. It writes that step as a choice:
//! `{ "kind": "choose", "node": "a", "key": "try_save() error", .. }`.
//!
//! Actions are also ordered by this form. A minimised trace is the least order of its steps, so another order would
//! change the traces that users have recorded.

use std::borrow::Cow::{self, Borrowed};
use std::cmp::Ordering;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::system::{Cut, InFlight, Payload, Value, present};

/// The key of the stored choice that is a failed save.
pub(super) const FAILED_SAVE_KEY: &str = "try_save() error";

/// Since 0.10, the library's protocols on SQL give their queries an order, which is this field of a message.
const ADDED_FIELD: &str = "is_by_id";

impl super::Action {
    /// Removes what the versions before 0.10 did not write of this step. Returns whether there was any such field.
    pub fn without_added_fields(&mut self) -> bool {
        match self {
            Self::Deliver { message, .. } | Self::Drop { message, .. } | Self::Duplicate { message, .. } => {
                remove_added_field(message)
            }
            Self::CrashWithin { step, .. } => step.without_added_fields(),
            _ => false,
        }
    }
}

fn remove_added_field(message: &mut Value) -> bool {
    match message {
        Value::Variant { payload: Payload::Values(values), .. } => values.iter_mut().any(remove_added_field),
        Value::Variant { payload: Payload::Fields(fields), .. } | Value::Record { fields, .. } => {
            let is_removed = fields.extract_if(.., |(name, _)| name == ADDED_FIELD).count() > 0;
            is_removed || fields.iter_mut().any(|(_, value)| remove_added_field(value))
        }
        _ => false,
    }
}

/// It borrows its values, so that comparing two actions copies nothing.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
#[allow(clippy::large_enum_variant, reason = "a box would allocate for each comparison")]
enum Action<'a> {
    Deliver {
        from: Cow<'a, str>,
        to: Cow<'a, str>,
        message: Cow<'a, Value>,
    },
    Timeout {
        node: Cow<'a, str>,
        timer: Cow<'a, Value>,
    },
    Choose {
        node: Cow<'a, str>,
        key: Cow<'a, str>,
        choice: Cow<'a, Value>,
    },
    Restart {
        node: Cow<'a, str>,
    },
    Resume {
        node: Cow<'a, str>,
    },
    Heal,
    Tick,
    Drop {
        from: Cow<'a, str>,
        to: Cow<'a, str>,
        message: Cow<'a, Value>,
    },
    Duplicate {
        from: Cow<'a, str>,
        to: Cow<'a, str>,
        message: Cow<'a, Value>,
    },
    Corrupt {
        from: Cow<'a, str>,
        to: Cow<'a, str>,
        message: Cow<'a, Value>,
        arrives: Cow<'a, Value>,
    },
    Crash {
        node: Cow<'a, str>,
    },
    LoseSave {
        node: Cow<'a, str>,
    },
    LoseSaves {
        node: Cow<'a, str>,
        saves: u32,
    },
    CrashWithin {
        node: Cow<'a, str>,
        step: Cow<'a, super::Action>,
        #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
        saved: Option<Cow<'a, Value>>,
        sent: Cow<'a, [InFlight]>,
        crash: Cow<'a, super::Action>,
    },
    TearSave {
        node: Cow<'a, str>,
        storage: Cow<'a, Value>,
    },
    Pause {
        node: Cow<'a, str>,
    },
    Partition {
        #[serde(rename = "sides")]
        cut: Cow<'a, Cut>,
    },
    Drift {
        node: Cow<'a, str>,
        ticks: i8,
    },
}

impl<'a> From<&'a super::Action> for Action<'a> {
    fn from(action: &'a super::Action) -> Self {
        match action {
            super::Action::Deliver { from, to, message } => {
                Self::Deliver { from: Borrowed(from), to: Borrowed(to), message: Borrowed(message) }
            }
            super::Action::Timeout { node, timer } => Self::Timeout { node: Borrowed(node), timer: Borrowed(timer) },
            super::Action::Choose { node, key, choice } => {
                Self::Choose { node: Borrowed(node), key: Borrowed(key), choice: Borrowed(choice) }
            }
            super::Action::FailSave { node, choice } => {
                Self::Choose { node: Borrowed(node), key: Borrowed(FAILED_SAVE_KEY), choice: Borrowed(choice) }
            }
            super::Action::Restart { node } => Self::Restart { node: Borrowed(node) },
            super::Action::Resume { node } => Self::Resume { node: Borrowed(node) },
            super::Action::Heal => Self::Heal,
            super::Action::Tick => Self::Tick,
            super::Action::Drop { from, to, message } => {
                Self::Drop { from: Borrowed(from), to: Borrowed(to), message: Borrowed(message) }
            }
            super::Action::Duplicate { from, to, message } => {
                Self::Duplicate { from: Borrowed(from), to: Borrowed(to), message: Borrowed(message) }
            }
            super::Action::Corrupt { from, to, message, arrives } => Self::Corrupt {
                from: Borrowed(from),
                to: Borrowed(to),
                message: Borrowed(message),
                arrives: Borrowed(arrives),
            },
            super::Action::Crash { node } => Self::Crash { node: Borrowed(node) },
            super::Action::LoseSave { node } => Self::LoseSave { node: Borrowed(node) },
            super::Action::LoseSaves { node, saves } => Self::LoseSaves { node: Borrowed(node), saves: *saves },
            super::Action::CrashWithin { node, step, saved, sent, crash } => Self::CrashWithin {
                node: Borrowed(node),
                step: Borrowed(step),
                saved: saved.as_ref().map(Borrowed),
                sent: Borrowed(sent),
                crash: Borrowed(crash),
            },
            super::Action::TearSave { node, storage } => {
                Self::TearSave { node: Borrowed(node), storage: Borrowed(storage) }
            }
            super::Action::Pause { node } => Self::Pause { node: Borrowed(node) },
            super::Action::Partition { cut } => Self::Partition { cut: Borrowed(cut) },
            super::Action::Drift { node, ticks } => Self::Drift { node: Borrowed(node), ticks: *ticks },
        }
    }
}

impl From<Action<'_>> for super::Action {
    fn from(stored: Action<'_>) -> Self {
        match stored {
            Action::Deliver { from, to, message } => {
                Self::Deliver { from: from.into_owned(), to: to.into_owned(), message: message.into_owned() }
            }
            Action::Timeout { node, timer } => Self::Timeout { node: node.into_owned(), timer: timer.into_owned() },
            Action::Choose { node, key, choice } if key == FAILED_SAVE_KEY => {
                Self::FailSave { node: node.into_owned(), choice: choice.into_owned() }
            }
            Action::Choose { node, key, choice } => {
                Self::Choose { node: node.into_owned(), key: key.into_owned(), choice: choice.into_owned() }
            }
            Action::Restart { node } => Self::Restart { node: node.into_owned() },
            Action::Resume { node } => Self::Resume { node: node.into_owned() },
            Action::Heal => Self::Heal,
            Action::Tick => Self::Tick,
            Action::Drop { from, to, message } => {
                Self::Drop { from: from.into_owned(), to: to.into_owned(), message: message.into_owned() }
            }
            Action::Duplicate { from, to, message } => {
                Self::Duplicate { from: from.into_owned(), to: to.into_owned(), message: message.into_owned() }
            }
            Action::Corrupt { from, to, message, arrives } => Self::Corrupt {
                from: from.into_owned(),
                to: to.into_owned(),
                message: message.into_owned(),
                arrives: arrives.into_owned(),
            },
            Action::Crash { node } => Self::Crash { node: node.into_owned() },
            Action::LoseSave { node } => Self::LoseSave { node: node.into_owned() },
            Action::LoseSaves { node, saves } => Self::LoseSaves { node: node.into_owned(), saves },
            Action::CrashWithin { node, step, saved, sent, crash } => Self::CrashWithin {
                node: node.into_owned(),
                step: Box::new(step.into_owned()),
                saved: saved.map(Cow::into_owned),
                sent: sent.into_owned(),
                crash: Box::new(crash.into_owned()),
            },
            Action::TearSave { node, storage } => {
                Self::TearSave { node: node.into_owned(), storage: storage.into_owned() }
            }
            Action::Pause { node } => Self::Pause { node: node.into_owned() },
            Action::Partition { cut } => Self::Partition { cut: cut.into_owned() },
            Action::Drift { node, ticks } => Self::Drift { node: node.into_owned(), ticks },
        }
    }
}

impl Serialize for super::Action {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Action::from(self).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for super::Action {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Action::deserialize(deserializer).map(Self::from)
    }
}

impl Ord for super::Action {
    fn cmp(&self, other: &Self) -> Ordering {
        Action::from(self).cmp(&Action::from(other))
    }
}

impl PartialOrd for super::Action {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use crate::system::{Action, Cut, Value};

    fn assert_stored_as(action: &Action, stored: Json) {
        assert_eq!(json!(action), stored);
        assert_eq!(serde_json::from_value::<Action>(stored).unwrap(), *action);
    }

    #[test]
    fn a_failed_save_is_stored_and_ordered_as_a_choice() {
        let failed = Action::FailSave { node: "a".to_owned(), choice: Value::Int(1) };

        assert_stored_as(&failed, json!({ "kind": "choose", "node": "a", "key": "try_save() error", "choice": 1 }));
        assert_eq!(failed.exact_text(), "lose-save a: try_save() error = 1");
        assert!(failed < Action::Choose { node: "b".to_owned(), key: String::new(), choice: Value::Int(0) });
    }

    #[test]
    fn cut_links_are_stored_as_sides() {
        let links = Action::Partition { cut: Cut::Links(vec![("a".to_owned(), "b".to_owned())]) };
        assert_stored_as(&links, json!({ "kind": "partition", "sides": [["a", "->", "b"]] }));

        let sides = Action::Partition { cut: Cut::Sides(vec![vec!["a".to_owned()], vec!["b".to_owned()]]) };
        assert_stored_as(&sides, json!({ "kind": "partition", "sides": [["a"], ["b"]] }));
    }
}
