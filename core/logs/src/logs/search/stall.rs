//! Reports of a search that stays at one line.

use crate::logs::place::Place;
use crate::logs::unseen::Unseen;

/// The first report comes after so many states without progress, and the next ones whenever they have doubled.
const FIRST_STATES: usize = 10_000;

/// A search that has not explained a line for a while.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Stall {
    /// The line.
    pub place: Place,
    /// The number of states since the search reached it.
    pub states: usize,
    /// The likely reason.
    pub unseen: Option<Unseen>,
}

/// Gets each [`Stall`].
pub(super) type Watcher<'a> = &'a mut dyn FnMut(Stall);

impl Stall {
    pub(super) fn is_due(states: usize) -> bool {
        states.is_multiple_of(FIRST_STATES) && (states / FIRST_STATES).is_power_of_two()
    }
}
