//! The layout of a state, and the model's code behind numbers.
//!
//! An actor has two words: its inbox, and its *local* value, which is everything else that belongs to it. One more
//! inbox holds the messages to ids without an actor.

use quorate_system::system::{PropertySet, StepKind, Word};

use super::inboxes::{Inboxes, Letter};

pub(super) const HISTORY: usize = 0;
/// On a duplicating network: 1 more than the number of the envelope that was delivered last. Otherwise 0.
pub(super) const LAST_DELIVERY: usize = 1;

pub(super) const fn inbox_at(actor: usize) -> usize {
    2 + 2 * actor
}

pub(super) const fn local_at(actor: usize) -> usize {
    3 + 2 * actor
}

/// An action of the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Event {
    pub(super) kind: StepKind,
    /// For a delivery or a loss the number of the envelope, and otherwise that of the action.
    pub(super) number: u32,
}

/// What a step does that the local value of its actor does not show.
#[derive(Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Traffic {
    /// The number of an envelope.
    pub(super) received: Option<u32>,
    pub(super) sent: Vec<Letter>,
    /// The timeouts of the running timers that it sets again, as the numbers of their events.
    pub(super) renewed: Vec<u32>,
}

/// The model's code. It caches no results.
pub(super) trait Code: Send + Sync {
    fn initial(&self) -> &[Word];

    fn inboxes(&self) -> &Inboxes;

    /// The events that an actor can have without a message, whatever the number of crashed actors.
    fn own_events(&self, actor: usize, local: Word) -> &[Event];

    fn is_crashed(&self, actor: usize, local: Word) -> bool;

    /// The local value after an event. `None` if stateright ignores the action.
    fn handle(&self, actor: usize, local: Word, event: Event) -> Option<(Word, Traffic)>;

    /// For an event that takes an option: a number that all options of its choice share.
    fn choice_of(&self, event: Event) -> u32;

    /// The history after a step.
    fn record(&self, history: Word, traffic: &Traffic) -> Word;

    /// The properties in `open` that have a finding. `None` outside the boundary.
    fn findings(&self, state: &[Word], open: PropertySet) -> Option<PropertySet>;

    /// Where `Model::actions` has an event.
    fn action_ix(&self, state: &[Word], event: Event) -> usize;
}
