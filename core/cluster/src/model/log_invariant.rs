//! Parts of properties that can be read from the lines of a log.

/// A consequence of an `always` property that two logged states can violate by themselves.
///
/// `quorate trace check` then rejects the log without a complete search, so the property must hold for all parameters.
/// It is not used with deviations, or with faults that change messages or saves.
///
/// ```
/// use quorate::model::LogInvariant;
///
/// let one_leader = LogInvariant::one_node("election-safety", "role", "Leader", "term");
/// let one_vote = LogInvariant::one_choice("votes-once", "voted_for", "term");
/// ```
#[derive(Clone, Copy, Debug)]
pub struct LogInvariant {
    /// The name of the property.
    pub property: &'static str,
    /// The field of a node that the invariant is about.
    pub field: &'static str,
    /// The variant that only one node may have for each key. With `None`, each node names one node for each key.
    pub variant: Option<&'static str>,
    /// The field that has the key, such as a term.
    pub key: &'static str,
}

impl LogInvariant {
    /// For each value of the field `key`, at most one node ever has `variant` in `field`. Dots separate nested fields.
    pub const fn one_node(
        property: &'static str,
        field: &'static str,
        variant: &'static str,
        key: &'static str,
    ) -> Self {
        Self { property, field, variant: Some(variant), key }
    }

    /// For each value of its field `key`, a node names at most one node in `field`.
    pub const fn one_choice(property: &'static str, field: &'static str, key: &'static str) -> Self {
        Self { property, field, variant: None, key }
    }
}
