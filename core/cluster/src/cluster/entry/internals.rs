//! What do the commands need of a protocol in a catalogue, beyond the methods of its entry?
//!
//! Each such job is a small trait without default methods, and [`EntryInternals`] holds an entry's implementation of
//! each. For example, `compiled.family()` is `Some("locks")` for the type `my_crate::locks::aba::Aba`. A protocol that is
//! loaded from a file has no compiled code, so it keeps `compiled` of [`EntryInternals::NONE`], which returns `None`.
//!
//! A wrapper returns the internals of the entry that it wraps.

use quorate_system::system::Action;

use super::instance::Instance;
use crate::cluster::any::AnyCluster;
use crate::cluster::rules::may_differ_from_next_edition;
use crate::error::BuildError;
use crate::model::{Defaults, Edition, Hints};

/// Builds the cluster of an instance without its history.
pub type ClusterBuilder = fn(&Instance) -> Result<AnyCluster, BuildError>;

/// An entry's implementation of each internal job.
#[derive(Clone, Copy)]
pub struct EntryInternals<'a> {
    pub advice: &'a dyn CheckAdvice,
    pub editions: &'a dyn Editions,
    pub compiled: &'a dyn CompiledCode,
    /// Whether it has nodes, and so a network, faults and time. A design has one state and its actions.
    pub has_nodes: bool,
}

/// What a protocol says about setting up its checks and reading their results.
pub trait CheckAdvice: Sync {
    /// The time and the budget of early timeouts with these parameters, when a check says nothing else.
    fn defaults(&self, instance: &Instance) -> Defaults;

    /// The protocol's [hints](crate::model::Protocol::hints) for this instance.
    fn hints(&self, instance: &Instance) -> Hints;

    /// Whether the protocol [counts](crate::model::Protocol::is_fault) this step of its own as a fault.
    fn is_fault(&self, action: &Action) -> bool;
}

/// Selects the edition of the library that a model is written with. A stored trace may need an earlier one.
pub trait Editions: Sync {
    /// The same instance in another edition. `None` if all editions are the same.
    fn in_edition(&self, instance: &Instance, edition: Edition) -> Option<Instance>;
}

/// What is known of a protocol because its code is compiled into the program.
pub trait CompiledCode: Sync {
    /// The top-level module of its crate that defines the protocol, such as `locks`. Long lists are grouped by it.
    fn family(&self) -> Option<&'static str>;

    /// A function that builds the cluster of an instance again, without its history. A long log is checked with one
    /// such cluster after the other.
    fn cluster_builder(&self) -> Option<ClusterBuilder>;

    /// An addition that overflows, compiled with the settings of the crate that has the catalogue. It panics if that
    /// crate has overflow checks.
    fn overflow_probe(&self) -> Option<fn() -> u8>;
}

impl EntryInternals<'_> {
    /// The internals of an entry that has none.
    pub const NONE: Self = Self { advice: &PlainEntry, editions: &PlainEntry, compiled: &PlainEntry, has_nodes: true };
}

/// The editions of a protocol in Rust. Only the rules of time and of resends have changed.
pub(super) struct CompiledEditions;

impl Editions for CompiledEditions {
    fn in_edition(&self, instance: &Instance, edition: Edition) -> Option<Instance> {
        if !may_differ_from_next_edition(edition, &instance.environment) {
            return None;
        }

        let mut environment = instance.environment.clone();
        environment.interpretation.edition = edition;
        Some(Instance { environment, ..instance.clone() })
    }
}

/// Does each job for an entry that does not.
struct PlainEntry;

impl CheckAdvice for PlainEntry {
    fn defaults(&self, _: &Instance) -> Defaults {
        Defaults::default()
    }

    fn hints(&self, _: &Instance) -> Hints {
        Hints::default()
    }

    fn is_fault(&self, _: &Action) -> bool {
        false
    }
}

impl Editions for PlainEntry {
    fn in_edition(&self, _: &Instance, _: Edition) -> Option<Instance> {
        None
    }
}

impl CompiledCode for PlainEntry {
    fn family(&self) -> Option<&'static str> {
        None
    }

    fn cluster_builder(&self) -> Option<ClusterBuilder> {
        None
    }

    fn overflow_probe(&self) -> Option<fn() -> u8> {
        None
    }
}
