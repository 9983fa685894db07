//! Marks on the inputs of a node.

/// What a protocol can declare about a timer, an option or a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Mark {
    /// A timer that never has to fire.
    Optional,
    /// An option that is taken before time passes.
    Urgent,
    /// An option that serves another node, or one of its requests. Fairness applies to each such owner separately.
    Owner,
    /// A message beyond a bound. One in flight stands for any number of equal ones.
    Excess,
    /// A message that replaces those between the same two nodes which have the same value in this mark.
    Slot,
}
