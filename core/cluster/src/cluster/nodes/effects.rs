//! What events do to a node, computed by its handlers and cached.
//!
//! Suppose that a leader in state 4 handles a vote, and sends `Append` and `Commit` to node 1, and `Append` to node 2.
//! The new state and each message get a number, and so does the *bundle* of all messages to one receiver. The
//! [`Effect`] is then "state 7, bundle 3 to node 1, bundle 0 to node 2". A handler depends only on its state and event,
//! so that is cached by these two.
//!
//! A checkpoint has no values, and restores each by repeating a call that has produced it. So each call that numbers a
//! new value must be in the *journal*.

use std::borrow::Cow;
use std::sync::atomic::Ordering;

use indexmap::IndexSet;
use quorate_system::hash_maps::Code;
use quorate_system::system::Word;

use super::calls::{CallResult, NodeCall};
use super::event::NodeEvent;
use super::graph::{Effect, Sent};
use super::journal::Logged;
use super::state::{Lists, NodeState, Pace, SetTimer, Timers};
use super::{NodeGraphs, Starts};
use crate::behaviour::{Command, Input, Mark};

/// Without caching, running every handler twice would cost a fifth of the search, so only one state in this many is
/// checked. Thousands have already been checked by the time caching is switched off.
const CHECKED_STATES: u32 = 8;

impl NodeGraphs {
    /// The state of a node before it starts.
    pub(crate) fn unstarted(&self, node: usize) -> u32 {
        self.nodes[node].states.intern(NodeState::down(None))
    }

    /// The effect of a node's start.
    pub(crate) fn start(&self, node: usize) -> Cow<'_, Effect> {
        self.effect(node, self.unstarted(node), Starts(self).event(node))
    }

    /// A state in which a node looks as it does in this one, and takes no step.
    pub(crate) fn inert(&self, node: usize, state: u32) -> u32 {
        self.nodes[node].states.intern(NodeState {
            pace: Pace::Cut,
            timers: Lists::EMPTY,
            choices: Lists::EMPTY,
            ..*self.state(node, state)
        })
    }

    /// The history's word before any node starts.
    pub(crate) fn first_history(&self) -> Word {
        self.history_word(self.behaviour.first_history())
    }

    /// The effect of `event` on `node` in the given state. The handler runs on first use, or on every use if the node's
    /// states hardly recur.
    #[inline]
    pub(crate) fn effect(&self, node: usize, state: u32, event: NodeEvent) -> Cow<'_, Effect> {
        let graph = &self.nodes[node];
        if !self.is_cached(node) && !graph.keeps_effects.load(Ordering::Relaxed) {
            return Cow::Owned(self.effect_once(node, state, event));
        }

        let number = graph.effect_of.get_or_compute(state, event.code(), || {
            self.calls.fetch_add(1, Ordering::Relaxed);
            let outcome = self.run(&self.call(node, graph.states.get(state), event));
            self.note_failed(outcome.after.has_failed());

            let after = graph.states.intern_anew(outcome.after);
            let (effect, sent, _) = self.number(after, &outcome);
            let number = graph.effects.intern(effect.clone());
            let Effect { state: after, facts, .. } = effect;
            self.journal.add(Logged::Handled { node, state, event, effect: Some(number), after, facts, sent: &sent });
            number
        });
        Cow::Borrowed(graph.effects.get(number))
    }

    /// The effect of `event` on `node` in the given state, without caching.
    #[inline(never)]
    fn effect_once(&self, node: usize, state: u32, event: NodeEvent) -> Effect {
        let graph = &self.nodes[node];
        self.calls.fetch_add(1, Ordering::Relaxed);
        let call = self.call(node, graph.states.get(state), event);
        let outcome = if state.is_multiple_of(CHECKED_STATES) {
            self.run(&call)
        } else {
            self.run_once_unless_it_has_maps(&call)
        };
        self.note_failed(outcome.after.has_failed());

        // The same call may come millions of times, and a checkpoint needs it only if it has made something new.
        let (effect, sent, is_new) = self.number(graph.states.intern_anew(outcome.after), &outcome);
        if is_new {
            let Effect { state: after, facts, .. } = effect;
            self.journal.add(Logged::Handled { node, state, event, effect: None, after, facts, sent: &sent });
        }
        effect
    }

    /// The distinct messages that may arrive in the place of one to `node`, in the protocol's order. They keep its
    /// sender. A connection corrupts nothing, so there they are what the message [becomes](crate::cluster#connections) when that closes.
    pub(crate) fn corrupted(&self, node: usize, message: u32) -> &[u32] {
        let graph = &self.nodes[node];
        graph.corrupted.get_or_set(message as usize, || {
            let sent = graph.messages.get(message);
            let payloads = self.behaviour.corrupt(sent.message).into_iter();
            let arriving: Vec<u32> = payloads.map(|message| graph.messages.intern(Sent { message, ..*sent })).collect();

            // The journal keeps repeats, because restoring compares it with all that the protocol returns.
            self.journal.add(Logged::Corrupted { node, message, payloads: &arriving });
            arriving.into_iter().collect::<IndexSet<u32>>().into_iter().collect()
        })
    }

    /// The receiver of a message and the message as it knows it; `None` if no node has the receiver's id.
    pub(crate) fn received(&self, message: u32) -> Option<(usize, Sent)> {
        let (from, to) = self.behaviour.ends(message);
        (to < self.nodes.len()).then_some((to, Sent { message, from: from as u32 }))
    }

    /// Interns an outcome whose state is already interned. Returns the effect, the messages in send order, and whether
    /// anything was new.
    pub(super) fn number(&self, (state, mut is_new): (u32, bool), outcome: &CallResult) -> (Effect, Vec<u32>, bool) {
        let mut sent = Vec::new();
        if outcome.sent.is_empty() && outcome.facts.is_none() {
            return (Effect::only_state(state), sent, is_new);
        }

        // A message to an unknown id is discarded.
        let mut bundles: Vec<Vec<u32>> = vec![Vec::new(); self.nodes.len()];
        for (receiver, message) in outcome.sent.iter().filter_map(|message| self.received(*message)) {
            let (message, is_new_message) = self.nodes[receiver].messages.intern_anew(message);
            is_new |= is_new_message;
            bundles[receiver].push(message);
            sent.push(message);
        }
        let sends = self.number_bundles(bundles);

        let (facts, are_facts_new) = outcome.facts.map(|facts| self.facts.intern_anew(facts)).unzip();
        (Effect { state, sends, facts }, sent, is_new || are_facts_new == Some(true))
    }

    /// Each receiver that gets a message, with the number of its bundle. `bundles` is indexed by receiver.
    #[inline]
    fn number_bundles(&self, bundles: Vec<Vec<u32>>) -> Box<[(u32, u32)]> {
        let mut sends = Vec::new();
        for (receiver, mut bundle) in bundles.into_iter().enumerate().filter(|(_, bundle)| !bundle.is_empty()) {
            // Where the network keeps no order, all orders of sending are one bundle.
            if !self.rules.has_channels() {
                bundle.sort_unstable();
            }
            sends.push((receiver as u32, self.nodes[receiver].bundles.intern(bundle.into_boxed_slice())));
        }
        sends.into_boxed_slice()
    }

    /// Those of some facts that one of the named conditions reads. `None` if there are none.
    pub(crate) fn select_facts(&self, facts: u32, readers: &[&str]) -> Option<u32> {
        self.queries.add_selection(facts, readers);
        Some(self.facts.intern(self.behaviour.select_facts(*self.facts.get(facts), readers)?))
    }

    /// The history's word after some facts.
    #[inline]
    pub(crate) fn record(&self, history: Word, facts: u32) -> Word {
        self.recorded.get_or_compute(history, facts, || {
            let _running = self.enter(quorate_system::running::Handler::Record);
            let record = || self.behaviour.record(*self.histories.get(history), *self.facts.get(facts));
            let next = self.with_one_result(Code::Step, record, |next| *next);
            let after = self.history_word(next);
            self.journal.add(Logged::Recorded { history, facts, after });
            after
        })
    }

    /// Whether a message to `node` is [beyond a bound](Mark::Excess).
    pub(crate) fn is_excess(&self, node: usize, message: u32) -> bool {
        self.rules.has_excess()
            && self.behaviour.has_mark(Input::Message(self.message(node, message).message), Mark::Excess)
    }

    /// Whether a message to `node` is a request whose [connection has closed](Mark::Stranded).
    pub(crate) fn is_stranded(&self, node: usize, message: u32) -> bool {
        self.rules.has_connections()
            && self.behaviour.has_mark(Input::Message(self.message(node, message).message), Mark::Stranded)
    }

    /// Notes if a call has ignored its message.
    #[inline]
    pub(super) fn note_ignored(&self, call: &NodeCall, outcome: &CallResult) {
        let is_ignored = call.message.is_some() && outcome.after == call.before && outcome.sent.is_empty();
        // Reading first keeps the threads from writing to one cache line.
        if is_ignored && !self.has_ignored.load(Ordering::Relaxed) {
            self.has_ignored.store(true, Ordering::Relaxed);
        }
    }

    /// Whether a node may have ignored a message.
    pub(crate) fn has_ignored_message(&self) -> bool {
        self.has_ignored.load(Ordering::Relaxed) || (0..self.nodes.len()).any(|node| self.has_unrepeated_calls(node))
    }

    /// Whether the search has resumed from a checkpoint that lacks some of the node's calls.
    pub(super) fn has_unrepeated_calls(&self, node: usize) -> bool {
        self.is_restored.load(Ordering::Relaxed) && !self.is_logged(node)
    }

    /// Whether the state records that a message has arrived, even if it has had no effect.
    pub(crate) fn is_consumed(&self, node: usize, message: u32) -> bool {
        match self.rules.tracked() {
            _ if self.is_on_connection(node, message) => true,
            Some(tracked) => tracked[node].contains(&self.message(node, message).message),
            None => self.rules.environment().consumes_no_ops(),
        }
    }
}

/// The running timers that an event sets again. Outside of timed mode no state shows this, but fairness depends on it.
impl NodeGraphs {
    /// Whether an effect that was computed so far has set a running timer of the node again.
    pub(crate) fn renews_timers(&self, node: usize) -> bool {
        self.nodes[node].renews_timers.load(Ordering::Relaxed)
    }

    /// Notes for interchangeable nodes that all set running timers again, if one of them does.
    pub(crate) fn spread_renewals(&self, mut nodes: impl Iterator<Item = usize> + Clone) {
        let all = nodes.clone();
        if nodes.any(|node| self.renews_timers(node)) {
            all.for_each(|node| self.nodes[node].renews_timers.store(true, Ordering::Relaxed));
        }
    }

    /// Notes if these commands set a running timer again. Until one does, fairness need not ask about the node's steps.
    pub(super) fn note_renewals(&self, call: &NodeCall, commands: &[Command]) {
        let may_be_first = call.before.timers != Lists::EMPTY && !self.renews_timers(call.node);
        if may_be_first && self.renewed_by(call, commands).next().is_some() {
            self.nodes[call.node].renews_timers.store(true, Ordering::Relaxed);
        }
    }

    /// The timers that an event sets again, besides one that fires. Its effect must have been computed.
    ///
    /// This runs the handler once more, so that checks without fairness store nothing for it.
    pub(crate) fn renewed(&self, node: usize, state: u32, event: NodeEvent) -> &[SetTimer] {
        let before = self.state(node, state);
        if !self.renews_timers(node) || before.timers == Lists::EMPTY || !event.runs_handler() {
            return &[];
        }

        let list = self.nodes[node].renewed.get_or_compute(state, event.code(), || {
            let call = self.call(node, before, event);
            // A node whose handler fails has no timers afterwards.
            let commands = self.guarded(node, || self.handle(&call).commands).unwrap_or_default();
            self.lists.number_timers(&self.renewed_by(&call, &commands).collect::<Timers>())
        });
        self.lists.list_of_timers(list)
    }

    /// The timers that were running before a call, and that its commands set. The one that fires has ended, and is not
    /// among them.
    fn renewed_by(&self, call: &NodeCall, commands: &[Command]) -> impl Iterator<Item = SetTimer> {
        let running = (0..).zip(self.lists.timers(&call.before));
        let others = running.filter(|(place, _)| call.event != NodeEvent::Timeout(*place)).map(|(_, set)| *set);
        others.filter(|set| {
            commands.iter().any(|it| matches!(it, Command::SetTimer { timer, .. } if *timer == set.timer))
        })
    }
}
