//! A node that a condition passes to the user's own functions.
//!
//! `n.is_leader()` needs the whole node, but the condition depends only on the result. So two nodes are the same reading
//! if the fields and the results that it takes are equal, and the first such node stands for the others. If a result cannot
//! be compared, or its call panics outside of the condition, whole nodes are compared.

#![allow(clippy::redundant_closure_for_method_calls, reason = "a path would fix the lifetime of the trait object")]

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use quorate_system::running::{attempt, quietly};
use quorate_system::system::Value;
use serde::Serialize;

use super::seen::Seen;

/// What a condition takes from two nodes, as a tuple for each. The results may borrow, so they cannot be stored.
#[doc(hidden)]
pub struct Taken<R>(pub [R; 2]);

#[doc(hidden)]
pub trait Comparable {
    fn are_equal(&self) -> bool;
    fn first_hash(&self) -> u64;
    fn first_value(&self) -> Value;
}

impl<R: Eq + Hash + Serialize> Comparable for Taken<R> {
    fn are_equal(&self) -> bool {
        self.0[0] == self.0[1]
    }

    fn first_hash(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        self.0[0].hash(&mut hasher);
        hasher.finish()
    }

    fn first_value(&self) -> Value {
        Value::of(&self.0[0])
    }
}

#[doc(hidden)]
pub type Visit<'a> = &'a mut dyn FnMut(&dyn Comparable);

impl<R: Eq + Hash + Serialize> Taken<R> {
    pub fn quorate_visit(&self, visit: Visit<'_>) {
        visit(self);
    }
}

/// The compiler prefers the inherent method where its bounds are met.
#[doc(hidden)]
pub trait Incomparable {
    fn quorate_visit(&self, _: Visit<'_>) {}
}

impl<R> Incomparable for Taken<R> {}

type Take<P, T> = fn(&P, [&Seen<T>; 2], Visit<'_>);

fn with_taken<P, T, R>(
    take: Take<P, T>,
    protocol: &P,
    nodes: [&Seen<T>; 2],
    get: fn(&dyn Comparable) -> R,
) -> Option<R> {
    let mut result = None;
    quietly(|| attempt(|| take(protocol, nodes, &mut |taken| result = Some(get(taken))))).ok()?;
    result
}

/// The parts of the evidence, unless whole nodes are compared.
#[doc(hidden)]
pub fn taken<P, T>(
    take: Take<P, T>,
    protocol: &P,
    node: &Seen<T>,
    names: &[&'static str],
) -> Option<Vec<(&'static str, Value)>> {
    let values = match with_taken(take, protocol, [node; 2], |taken| taken.first_value())? {
        Value::Tuple(values) => values,
        single => vec![single],
    };
    Some(names.iter().copied().zip(values).collect())
}

/// The reading of such a node.
#[doc(hidden)]
#[derive(Clone)]
pub struct ByResults<P, T> {
    protocol: Arc<P>,
    node: Seen<T>,
    take: Take<P, T>,
    /// `None` if whole nodes are compared.
    hash: Option<u64>,
}

impl<P: Clone, T: Clone> ByResults<P, T> {
    pub fn new(take: Take<P, T>, protocol: &P, node: Seen<T>) -> Self {
        let hash = with_taken(take, protocol, [&node; 2], |taken| taken.first_hash());
        Self { protocol: Arc::new(protocol.clone()), node, take, hash }
    }

    pub fn fields(&self) -> T {
        T::clone(&self.node)
    }
}

impl<P, T: PartialEq> PartialEq for ByResults<P, T> {
    fn eq(&self, other: &Self) -> bool {
        let nodes = [&self.node, &other.node];
        let by_results = || with_taken(self.take, &self.protocol, nodes, |taken| taken.are_equal());
        // A function may read the id.
        (self.node.id(), self.hash) == (other.node.id(), other.hash)
            && (self.node == other.node || self.hash.is_some() && by_results() == Some(true))
    }
}

impl<P, T: Eq> Eq for ByResults<P, T> {}

impl<P, T: Hash> Hash for ByResults<P, T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        match self.hash {
            Some(hash) => hash.hash(hasher),
            None => T::hash(&self.node, hasher),
        }
    }
}
