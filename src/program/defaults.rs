//! What do the defaults of a built-in protocol leave out?
//!
//! `check primary-backup --crashes 1` crashes a server or a client. The monitor is *spared*, because the model has no
//! recovery for it. `check 3pc --partitions 1` holds, because its detector never suspects a live node. That assumption
//! hides what a partition does to `agreement`.

use quorate_core::cluster::Instance;
use quorate_core::model::{Environment, FAULTS};

/// A role that crashes only if the command line names it.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Spared {
    pub protocol: &'static str,
    pub role: &'static str,
    /// A parameter about the crashes of this role. A user who sets it asks for them.
    pub unless_set: Option<&'static str>,
    /// A deviation that only acts after a crash of this role. A user who enables it asks for them too.
    pub unless_deviation: Option<&'static str>,
}

/// What fails without an assumption that a protocol declares in its [hints](crate::model::Hints).
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct AssumedAway {
    pub protocol: &'static str,
    /// The assumption, in the protocol's own words.
    pub premise: &'static str,
    /// The property that the command of the assumption violates.
    pub property: &'static str,
    /// The keys of the faults that would cause that violation in a real system.
    pub hides: &'static [&'static str],
}

impl Spared {
    pub(super) fn applies_to(&self, instance: &Instance) -> bool {
        self.protocol == instance.protocol
            && self.unless_set.is_none_or(|name| !instance.params.contains_key(name))
            && self.unless_deviation.is_none_or(|name| instance.deviations.iter().all(|own| own != name))
    }
}

impl AssumedAway {
    /// Whether it hides the harm of a fault that an environment allows.
    pub(crate) fn hides_fault_of(&self, environment: &Environment) -> bool {
        FAULTS.iter().any(|fault| self.hides.contains(&fault.key) && fault.total(environment).allows_any())
    }
}
