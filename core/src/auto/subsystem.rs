//! How do the properties of a smaller system correspond to the properties of the check?
//!
//! A reduction or a walk searches a system that is built for only some properties, and so may need fewer facts of the
//! history. If the check has `[exclusion, progress, built-in]`, the subsystem for `progress` has `[progress, built-in]`.
//! So its *own* indices `{0, 1}` are `{1, 2}` in the check, and `{0, 1}` of the check is `{0}` in the subsystem.

use quorate_search::engine::Method;
use quorate_system::system::{Explain, PropertyCard, PropertySet};

/// A system with some of the properties of a check. It shares no tables with others, so dropping it frees them.
pub(super) struct PropertySubsystem {
    system: Box<dyn Explain>,
    /// The search that it was built for.
    method: Method,
    /// Indexed by its own properties: the index in the check, or `usize::MAX` if the check has no such property.
    check_indices: Vec<usize>,
}

impl PropertySubsystem {
    /// Matches the properties of `system` with the properties of the check, by name.
    pub(super) fn new(system: Box<dyn Explain>, method: Method, check_properties: &[PropertyCard]) -> Self {
        let check_indices = system
            .properties()
            .iter()
            .map(|own| check_properties.iter().position(|other| other.name == own.name).unwrap_or(usize::MAX))
            .collect();
        Self { system, method, check_indices }
    }

    pub(super) fn system(&self) -> &dyn Explain {
        &*self.system
    }

    pub(super) fn method(&self) -> Method {
        self.method
    }

    /// Translates the index of one of its own properties to the index in the check.
    pub(super) fn index_in_check(&self, own_ix: usize) -> usize {
        self.check_indices[own_ix]
    }

    /// Translates properties of the check to its own indices, and leaves out the properties that it does not have.
    pub(super) fn own(&self, in_check: PropertySet) -> PropertySet {
        PropertySet::of(self.check_indices.len(), |own_ix| in_check.iter().any(|ix| ix == self.check_indices[own_ix]))
    }

    /// Translates its own properties to their indices in the check.
    pub(super) fn in_check(&self, own: PropertySet) -> PropertySet {
        own.iter().fold(PropertySet::EMPTY, |all, own_ix| all.with(self.check_indices[own_ix]))
    }
}
