//! Requests, replies and changes in the words of each store, for the labels and notes of protocols.
//!
//! Ids are written with `{:?}`, and reports put the names of the nodes in their place.

mod etcd;
mod objects;
mod redis;
mod sql;
mod zookeeper;

/// Several changes as one note; empty if there are none.
fn note(changes: impl Iterator<Item = String>) -> String {
    changes.collect::<Vec<_>>().join("; ")
}
