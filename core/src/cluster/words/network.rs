//! What sends, deliveries, partitions and ticks do to a word.

use super::cache::WordCache;
use super::{InboxAfter, Overdue, Words};
use crate::behaviour::Mark;
use crate::cluster::nodes::{NodeEvent, Pace};
use crate::cluster::rules::{Flights, Inbox, InboxRules, Passing, message_of};
use crate::model::{Choosing, InFlightAtCrash};
use crate::system::Word;

impl Words {
    /// The word of `node` after a bundle was sent to it.
    #[inline(always)]
    pub(crate) fn add(&self, node: usize, word: Word, bundle: u32) -> Word {
        self.add_to(self.cache(node), node, word, bundle)
    }

    /// Like [`add`](Self::add), for a loop that has the node's cache at hand.
    #[inline(always)]
    pub(crate) fn add_to(&self, cache: &WordCache, node: usize, word: Word, bundle: u32) -> Word {
        cache.added(word, bundle, move || {
            let lost = self.rules().environment().crashes.in_flight == InFlightAtCrash::Lost;
            if lost && self.state(node, word).is_down() { word } else { self.put(node, word, bundle) }
        })
    }

    /// The word of `node` after adding a bundle to its inbox, even if it is down.
    pub(crate) fn put(&self, node: usize, word: Word, bundle: u32) -> Word {
        let ((state, inbox), inboxes) = (self.parts(node, word), &self.nodes[node].inboxes);
        let change = bundle.checked_mul(2).expect("fewer than 2^31 bundles") + 1;
        let inbox = self.changed_inbox(node, inbox, change, || {
            let mut flights = Flights::from_slice(inboxes.get(inbox));
            for message in self.graphs.bundle(node, bundle) {
                if self.graphs.is_excess(node, *message) && flights.iter().any(|it| message_of(*it) == *message) {
                    continue;
                }
                self.rules().inbox().add(&mut flights, *message, |message| self.graphs.channel(node, message));
            }
            inboxes.intern_like(&flights[..])
        });
        self.word(node, state, inbox)
    }

    /// The number of an inbox after a change.
    #[inline]
    pub(crate) fn inbox_after(&self, node: usize, inbox: u32, after: InboxAfter) -> u32 {
        let inboxes = &self.nodes[node].inboxes;
        let without = |place| inboxes.intern_like(&InboxRules::without(inboxes.get(inbox), place)[..]);
        match after {
            InboxAfter::Same => inbox,
            InboxAfter::Without(place) if !self.graphs.is_cached(node) => without(place),
            InboxAfter::Without(place) => self.changed_inbox(node, inbox, 2 * place as u32, || without(place)),
            InboxAfter::Arrived(place) => inboxes.intern_like(&InboxRules::arrived(inboxes.get(inbox), place)[..]),
            InboxAfter::Delayed => inboxes.intern(self.rules().inbox().delayed_again(inboxes.get(inbox), |_| true)),
            InboxAfter::Empty => inboxes.intern(Inbox::default()),
        }
    }

    fn changed_inbox(&self, node: usize, inbox: u32, change: u32, compute: impl FnOnce() -> u32) -> u32 {
        let (slots, rest) = &self.nodes[node].changed_inboxes;
        slots.cell(inbox as usize).get_or_compute(rest, (inbox, change), compute)
    }

    /// Whether a message to `node` passes in a split network. The notice of a closed connection always does.
    pub(crate) fn passes(&self, node: usize, message: u32, split: Word) -> bool {
        self.rules().splits().connects(split, self.graphs.sender(node, message), node)
            || self.graphs.is_notice(node, message)
    }

    /// The word of `node` without the messages from other sides.
    pub(crate) fn cut(&self, node: usize, word: Word, split: Word) -> Word {
        self.nodes[node].cut.get_or_compute(word, split, || {
            let rest = self.inbox(node, word).iter().filter(|flight| self.passes(node, message_of(**flight), split));
            self.intern(node, self.state_number(node, word), rest.copied().collect())
        })
    }

    /// The word of `node` when a split has ended: the delay of the messages that waited starts again.
    pub(crate) fn healed(&self, node: usize, word: Word, split: Word) -> Word {
        self.nodes[node].healed.get_or_compute(word, split, || {
            let waited = |message: u32| !self.passes(node, message, split);
            let inbox = self.rules().inbox().delayed_again(self.inbox(node, word), waited);
            self.intern(node, self.state_number(node, word), inbox)
        })
    }

    pub(crate) fn overdue(&self, node: usize, word: Word) -> &Overdue {
        let is_urgent = self.rules().environment().timing().is_some_and(|timing| timing.choices == Choosing::AtOnce);
        self.nodes[node].overdue.get_or_set(word as usize, || {
            let (state, inbox) = (self.state(node, word), self.inbox(node, word));
            if !state.is_going() {
                return Overdue { pause: state.has_paused_long_enough(), ..Overdue::default() };
            }
            let due = self.rules().inbox().due(inbox, |message| self.graphs.channel(node, message));
            Overdue {
                timer: self.graphs.lists().timers(state).iter().any(|set| set.span.must_fire()),
                choice: self
                    .graphs
                    .lists()
                    .options(state)
                    .any(|it| is_urgent || self.graphs.behaviour().has_mark(it, Mark::Urgent)),
                pause: false,
                senders: due.into_iter().map(|message| self.graphs.sender(node, message)).collect(),
            }
        })
    }

    /// Whether a resumed node must first handle overdue events. Otherwise two pauses would add up to a longer one.
    pub(crate) fn must_catch_up(&self, node: usize, word: Word) -> bool {
        self.state(node, word).pace == Pace::Resumed && {
            let overdue = self.overdue(node, word);
            // A message may be overdue and cut off.
            overdue.timer || overdue.choice || !overdue.senders.is_empty() && self.rules().layout().split.is_none()
        }
    }

    /// The word of `node` after a tick.
    pub(crate) fn ticked(&self, node: usize, word: Word, passing: Passing) -> Word {
        self.nodes[node].ticked.get_or_compute(word, passing.code(), || {
            let state = self.graphs.effect(node, self.state_number(node, word), NodeEvent::Tick(passing)).state;
            let inbox = self.inbox(node, word);
            let inbox = if passing.of_world() { self.rules().inbox().aged(inbox) } else { inbox.into() };
            self.intern(node, state, inbox)
        })
    }
}
