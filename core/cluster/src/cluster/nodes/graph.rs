//! The graph of one node, as far as it is known.

use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;

use quorate_system::store::memo::PairMemo;
use quorate_system::store::table::Table;
use quorate_system::store::{Interner, PairInterner};

use super::event::Crash;
use super::state::NodeStates;
use crate::cluster::rules::Inbox;

/// A message of a first start by its number in the behaviour, with the storage when it is sent.
pub(crate) type FirstSend = (u32, Option<u32>);

/// The states of one node, and the effects of events on them. They are added on first use, and read by all threads.
#[derive(Debug, Default)]
pub(super) struct NodeGraph {
    /// Whether the node's steps are computed again at each use.
    pub(super) is_uncached: AtomicBool,
    /// Whether the effects of its events are cached even then.
    pub(super) keeps_effects: AtomicBool,
    /// Whether caching was ever off, even before a checkpoint. The journal then lacks some of the node's steps.
    pub(super) has_forgotten: AtomicBool,
    /// Whether a handler has set a running timer again.
    pub(super) renews_timers: AtomicBool,
    /// (state, event) -> the list of those timers.
    pub(super) renewed: PairMemo,
    /// (state, state) -> whether they differ in more than time.
    pub(super) progress: PairMemo,
    /// The node's distinct states.
    pub(super) states: NodeStates,
    /// The crashes within steps: place among those that may come within the step, and code of the event that begins it.
    pub(super) interrupted: PairInterner,
    /// (state, event) -> the number, in `crashes`, of the crashes that may come within the step.
    pub(super) crashes_within: PairMemo,
    pub(super) crashes: Interner<Box<[Crash]>>,
    /// (state, event) -> whether a crash may come before the first effect of the step.
    pub(super) interruptible: PairMemo,
    pub(super) first_sends: OnceLock<Box<[FirstSend]>>,
    /// (actor state of the sender, message) -> whether the sender retransmits it.
    pub(super) retransmitted: PairMemo,
    /// The messages ever sent to the node.
    pub(super) messages: Interner<Sent>,
    /// What one step of some node sends to this one: messages, ascending unless the network keeps an order.
    pub(super) bundles: Interner<Inbox>,
    /// The distinct effects of its steps.
    pub(super) effects: Interner<Effect>,
    /// (state, event) -> effect.
    pub(super) effect_of: PairMemo,
    /// The corrupted variants of each message.
    pub(super) corrupted: Table<Box<[u32]>>,
    /// (state, message) -> whether it is declared stale.
    pub(super) stale: PairMemo,
    /// (state, permutation) -> state of the node's image.
    pub(super) state_images: PairMemo,
    /// (message, permutation) -> message to the node's image.
    pub(super) message_images: PairMemo,
}

impl NodeGraph {
    /// Size of the tables in bytes, excluding heap memory owned by the values.
    pub(super) fn bytes(&self) -> usize {
        let memos = [&self.effect_of, &self.crashes_within, &self.interruptible, &self.retransmitted, &self.stale];
        let memos: usize = memos.into_iter().chain([&self.renewed, &self.progress]).map(PairMemo::bytes).sum();
        let values = self.states.bytes() + self.messages.bytes() + self.bundles.bytes() + self.effects.bytes();
        let images = self.state_images.bytes() + self.message_images.bytes();
        memos + values + images + self.interrupted.bytes() + self.crashes.bytes() + self.corrupted.bytes()
    }
}

/// A message that was sent to the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Sent {
    /// Its number in the [`Behaviour`](crate::behaviour::Behaviour).
    pub(crate) message: u32,
    pub(crate) from: u32,
}

/// The effect of one step of a node, independent of the other messages in flight.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Effect {
    /// The state after it.
    pub(crate) state: u32,
    /// What it sends: receiver and bundle, each receiver once.
    pub(crate) sends: Box<[(u32, u32)]>,
    /// The number of the facts that it adds to the history.
    pub(crate) facts: Option<u32>,
}

impl Effect {
    /// An effect that only sets the state.
    pub(crate) fn only_state(state: u32) -> Self {
        Self { state, sends: Box::default(), facts: None }
    }

    /// Whether it does something to a node in this state, or to others.
    pub(crate) fn changes(&self, state: u32) -> bool {
        self.state != state || !self.sends.is_empty() || self.facts.is_some()
    }
}
