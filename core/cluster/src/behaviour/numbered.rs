//! What can the cluster do with a value of which it has only the number?
//!
//! Values are numbered in the order in which threads find them, so a number says nothing about its value. If `Pong` is
//! found before `Ping`, it has the lower number, and in the next run it may have the higher one. So whatever affects a
//! result is computed here, on the values.

use std::cmp::Ordering;

use super::data::Kind;

/// Operations on the values behind the numbers.
pub trait NumberedValues {
    /// The sender and the receiver of a message.
    fn ends(&self, message: u32) -> (usize, usize);

    /// The order of two messages or two timers in their own type, which does not depend on threads.
    fn compare(&self, kind: Kind, one: u32, other: u32) -> Ordering;

    /// The value with the nodes renamed: `images[n]` is the new id of node `n`. So `[1, 0, 2]` exchanges the first two.
    fn rename(&self, kind: Kind, number: u32, images: &[u8]) -> u32;

    /// The list that has only the option at index `place` of the list `options`.
    fn single_option(&self, options: u32, place: u32) -> u32;
}
