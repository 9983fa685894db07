//! How does a protocol change the rules for one input of a node?
//!
//! Fairness makes a timer fire in the end. A timer that stands for "a user may cancel" is marked `Optional`, so a run in
//! which it never fires is fair too.

/// What a protocol can declare about a timer, an option or a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Mark {
    /// A timer that never has to fire.
    Optional,
    /// A timer that is one of several ways to run an action. Fairness applies to those with the same value together.
    Action,
    /// An option that is taken before time passes.
    Urgent,
    /// An option that serves another node, or one of its requests. Fairness applies to each such owner separately.
    Owner,
    /// A message beyond a bound. One in flight stands for any number of equal ones.
    Excess,
    /// A message that replaces those between the same two nodes which have the same value in this mark.
    Slot,
    /// A request whose connection has closed. Like the notice behind it, it passes a partition and is never dropped.
    Stranded,
}
