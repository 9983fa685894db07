//! What does a search know about a property?
//!
//! It knows a [`PropertyCard`], and never the code of the condition. It names properties by their indices, and asks the
//! system which of them have a *finding*: a violation, or for `sometimes` a witness. A property is *open* while the
//! search still looks for one.
//!
//! # Example
//!
//! | index | name | kind | shows in |
//! |---|---|---|---|
//! | 0 | `agreement` | `always` | a state |
//! | 1 | `decides` | `sometimes` | a state |
//! | 2 | `terminates` | `eventually` | the graph |
//!
//! A [`PropertySet`] has one bit for each index, so at first the open ones are `0b111`. A state in which a value is
//! decided has the finding `0b010`. The search records that witness, and continues with the open set `0b101`.

use std::sync::atomic::{AtomicU64, Ordering};

use serde::{Deserialize, Serialize};

use super::Fairness;

/// The kind of a property.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PropertyKind {
    /// An invariant: it holds in every reachable state.
    Always,
    /// A witness: it holds in some reachable state.
    Sometimes,
    /// No work remains in any [deadlock](super::is_deadlock).
    NoDeadlock,
    /// A step invariant: it holds for every step.
    AlwaysStep,
    /// Every run reaches a goal state.
    Eventually,
    /// Whenever the trigger holds, the goal holds in that state or a later one.
    LeadsTo,
    /// Every run converges: from some point on, the goal always holds.
    EventuallyAlways,
    /// A goal state is reachable from every reachable state. This needs no fairness. A violation is a trap.
    AlwaysPossible,
}

impl PropertyKind {
    /// The keyword used in reports.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Always => "always",
            Self::Sometimes => "sometimes",
            Self::NoDeadlock => "no-deadlock",
            Self::AlwaysStep => "always-step",
            Self::Eventually => "eventually",
            Self::LeadsTo => "leads-to",
            Self::EventuallyAlways => "eventually-always",
            Self::AlwaysPossible => "always-possible",
        }
    }

    /// Every kind.
    pub const ALL: [Self; 8] = [
        Self::Always,
        Self::Sometimes,
        Self::NoDeadlock,
        Self::AlwaysStep,
        Self::Eventually,
        Self::LeadsTo,
        Self::EventuallyAlways,
        Self::AlwaysPossible,
    ];

    /// Whether a finding is a witness rather than a violation.
    pub const fn is_witness(self) -> bool {
        matches!(self, Self::Sometimes)
    }

    /// What a search must examine to evaluate a property of this kind.
    pub const fn shows_in(self) -> ShowsIn {
        match self {
            Self::Always | Self::Sometimes => ShowsIn::State,
            Self::NoDeadlock => ShowsIn::Deadlock,
            Self::AlwaysStep => ShowsIn::Step,
            Self::Eventually | Self::LeadsTo | Self::EventuallyAlways | Self::AlwaysPossible => ShowsIn::Graph,
        }
    }

    /// Whether the verdict of such a property depends on fairness. It does for the claims about every infinite run.
    pub const fn assumes_fairness(self) -> bool {
        matches!(self, Self::Eventually | Self::LeadsTo | Self::EventuallyAlways)
    }
}

/// What a search must examine to evaluate a property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShowsIn {
    /// One state.
    State,
    /// One state in which nothing but faults can happen.
    Deadlock,
    /// One step.
    Step,
    /// The whole state graph, which needs a complete search.
    Graph,
}

/// The description of a property, for searches and reports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PropertyCard {
    /// The property's name, in kebab case.
    pub name: String,
    /// Its kind.
    pub kind: PropertyKind,
    /// What it claims, in one sentence.
    pub about: String,
    /// Its fairness assumption, if its kind [uses one](PropertyKind::assumes_fairness).
    pub fairness: Fairness,
}

impl PropertyCard {
    /// Describes a property with the default fairness.
    pub fn new(name: impl Into<String>, kind: PropertyKind, about: impl Into<String>) -> Self {
        Self { name: name.into(), kind, about: about.into(), fairness: Fairness::default() }
    }
}

/// The index of the built-in property, which a failure of the model's code violates. A system that has one, as each
/// cluster does, lists it after the model's own.
#[inline]
pub fn built_in_ix(cards: &[PropertyCard]) -> usize {
    cards.len() - 1
}

/// A set of properties, by their index in [`TransitionSystem::properties`](super::TransitionSystem::properties).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PropertySet(u64);

impl PropertySet {
    /// The maximum number of properties in a system.
    pub const CAPACITY: usize = 64;

    /// No property.
    pub const EMPTY: Self = Self(0);

    /// All properties.
    pub const ALL: Self = Self(u64::MAX);

    /// The indices in `0..count` that satisfy `belongs`.
    ///
    /// # Panics
    /// If `count` is above [`CAPACITY`](Self::CAPACITY).
    pub fn of(count: usize, belongs: impl Fn(usize) -> bool) -> Self {
        assert!(count <= Self::CAPACITY, "at most {} properties", Self::CAPACITY);
        (0..count).filter(|ix| belongs(*ix)).fold(Self::EMPTY, Self::with)
    }

    /// This set and one more property.
    #[must_use]
    pub fn with(self, property_ix: usize) -> Self {
        Self(self.0 | 1 << property_ix)
    }

    /// Whether the property is in the set.
    #[inline]
    pub fn contains(self, property_ix: usize) -> bool {
        self.0 >> property_ix & 1 == 1
    }

    /// Whether no property is in the set.
    #[inline]
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// The properties in either set.
    #[must_use]
    #[inline]
    pub fn union(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// The properties in both sets.
    #[must_use]
    #[inline]
    pub fn intersection(self, other: Self) -> Self {
        Self(self.0 & other.0)
    }

    /// The properties in this set but not in `other`.
    #[must_use]
    pub fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    /// The indices in the set, ascending.
    #[inline]
    pub fn iter(self) -> impl Iterator<Item = usize> {
        let mut remaining = self.0;
        std::iter::from_fn(move || {
            if remaining == 0 {
                return None;
            }

            let lowest = remaining.trailing_zeros() as usize;
            // Subtracting 1 clears the lowest bit that is set, and changes none above it.
            remaining &= remaining - 1;
            Some(lowest)
        })
    }

    /// The properties in this set that satisfy `belongs`, which is called once for each, in ascending order.
    #[inline]
    #[must_use]
    pub fn filter(self, belongs: impl Fn(usize) -> bool) -> Self {
        Self(self.iter().fold(0, |bits, ix| bits | u64::from(belongs(ix)) << ix))
    }
}

/// A cache of which properties have a finding in one value, such as one history. All threads share it without a lock.
#[derive(Debug, Default)]
pub struct KnownFindings {
    /// The bits of a [`PropertySet`]: the properties whose result is in `found`. It only grows.
    evaluated: AtomicU64,
    /// The bits of a [`PropertySet`]: the properties that are known to have a finding. It only grows.
    found: AtomicU64,
}

impl KnownFindings {
    /// The properties in `open` that have a finding. `finds` evaluates those that are not known yet.
    ///
    /// A result is written to `found` before its bit in `evaluated` is released. So a thread that acquires that bit
    /// also sees the result. Two threads may evaluate the same property, and then set the same bits.
    #[inline]
    pub fn get_or_compute(&self, open: PropertySet, finds: impl Fn(usize) -> bool) -> PropertySet {
        let evaluated = PropertySet(self.evaluated.load(Ordering::Acquire));
        let unknown = open.without(evaluated);

        if !unknown.is_empty() {
            let newly_found = unknown.filter(finds);
            self.found.fetch_or(newly_found.0, Ordering::Relaxed);
            self.evaluated.fetch_or(unknown.0, Ordering::Release);
        }

        open.intersection(PropertySet(self.found.load(Ordering::Relaxed)))
    }
}
