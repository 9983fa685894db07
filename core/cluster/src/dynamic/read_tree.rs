//! The results of a condition, by what its calls have read.
//!
//! A call is a function of the values that it reads, and each value decides what it reads next. So all calls together
//! form a decision tree. A property that returns after one field costs a call for each value of that field, however
//! many other fields it reads in other states.

use parking_lot::RwLock;
use quorate_system::store::Interner;
use rustc_hash::FxHashMap;

use super::Term;

/// Random walks find new values without end, so a tree starts again at this size.
const VERTICES_MAX: usize = 1 << 21;
/// A tree with more values is not passed on to the next search.
const VALUES_MAX: usize = 1 << 19;

/// One number in a scene.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// By its index in the reading of the node.
    Node { node: u8, ix: u32 },
    /// By its index in the reading of the history.
    History(u32),
    /// The message at this place among those in flight, or their end.
    InFlight(u32),
}

/// A part of the scene, or of the one before the step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Place {
    pub(crate) is_before: bool,
    pub(crate) part: Part,
}

enum Vertex {
    Reads(Place),
    Found(Option<Box<str>>),
}

#[derive(Default)]
struct Tree {
    /// The root comes first.
    vertices: Vec<Vertex>,
    /// By a vertex and the number at its place: the next vertex.
    edges: FxHashMap<(u32, u32), u32>,
}

/// The tree of one condition, for all searches of an instance.
#[derive(Default)]
pub(crate) struct ReadTree {
    values: Interner<Term>,
    tree: RwLock<Tree>,
}

impl ReadTree {
    pub(crate) fn number(&self, value: &Term) -> u32 {
        self.values.intern(value.clone())
    }

    pub(crate) fn value(&self, number: u32) -> &Term {
        self.values.get(number)
    }

    pub(crate) fn is_large(&self) -> bool {
        self.values.len() > VALUES_MAX
    }

    /// The result of an earlier call that has read only numbers which this scene has too.
    pub(crate) fn get(&self, number_at: impl Fn(Place) -> u32) -> Option<Option<String>> {
        let tree = self.tree.read();
        let mut at = 0;
        loop {
            match tree.vertices.get(at as usize)? {
                Vertex::Reads(place) => at = *tree.edges.get(&(at, number_at(*place)))?,
                Vertex::Found(found) => return Some(found.as_deref().map(str::to_owned)),
            }
        }
    }

    /// Adds a call. The result is right for any order of `read`; the order of the call keeps the tree small.
    pub(crate) fn insert(&self, mut read: Vec<Place>, number_at: impl Fn(Place) -> u32, found: Option<&str>) {
        let tree = &mut *self.tree.write();
        if tree.vertices.len() >= VERTICES_MAX {
            *tree = Tree::default();
        }
        let mut at = 0;
        while let Some(vertex) = tree.vertices.get(at as usize) {
            // Another thread has made the same call.
            let Vertex::Reads(place) = *vertex else { return };
            read.retain(|other| *other != place);
            at = *tree.edges.entry((at, number_at(place))).or_insert(tree.vertices.len() as u32);
        }
        for place in read {
            tree.vertices.push(Vertex::Reads(place));
            tree.edges.insert((at, number_at(place)), at + 1);
            at += 1;
        }
        tree.vertices.push(Vertex::Found(found.map(Box::from)));
    }
}
