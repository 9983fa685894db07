//! What sends, deliveries, partitions and ticks do to a word.
//!
//! A *word* numbers a node's state together with its inbox. Suppose that a message takes at most one tick:
//!
//! | function | the inbox afterwards | *overdue* |
//! |---|---|---|
//! | `add`, with a *bundle* of that one message | the message, with 1 tick left | nothing |
//! | `ticked` | the message, with 0 left | the message: no tick passes until it has arrived |
//! | `inbox_after`, without place 0 | empty | nothing |
//!
//! Each result depends only on the arguments, so it is cached by them. A *split* is the number of a partition.

use std::sync::atomic::Ordering;

use quorate_system::system::Word;

use super::cache::WordCache;
use super::{InboxAfter, Overdue, Words};
use crate::behaviour::Mark;
use crate::cluster::nodes::{NodeEvent, Pace};
use crate::cluster::rules::{Flights, Inbox, InboxRules, Passing, copy_count, message_of};
use crate::model::{Choosing, InFlightAtCrash};

/// So many copies of one message are a *pile*. A model that bounds its retries rarely has one.
const PILE_COPIES: usize = 6;

/// The key of adding a bundle, in the cache of changed inboxes. It is odd.
#[inline]
fn adding(bundle: u32) -> u32 {
    bundle.checked_mul(2).expect("fewer than 2^31 bundles") + 1
}

/// The key of removing the message at a place, in the same cache. It is even.
#[inline]
fn removing(place: usize) -> u32 {
    2 * place as u32
}

impl Words {
    /// The word of `node` after a bundle was sent to it.
    #[inline(always)]
    pub(crate) fn add(&self, node: usize, word: Word, bundle: u32) -> Word {
        self.add_to(self.cache(node), node, word, bundle)
    }

    /// The word of `node` after a bundle was sent to it, for a loop that has the node's cache at hand. A node that is
    /// down loses the bundle if the environment says so.
    #[inline(always)]
    pub(crate) fn add_to(&self, cache: &WordCache, node: usize, word: Word, bundle: u32) -> Word {
        cache.added(word, bundle, move || {
            let lost = self.rules().environment().crashes.in_flight == InFlightAtCrash::Lost;
            if lost && self.state(node, word).is_down() { word } else { self.put(node, word, bundle) }
        })
    }

    /// The word of `node` after adding a bundle to its inbox, even if it is down.
    pub(crate) fn put(&self, node: usize, word: Word, bundle: u32) -> Word {
        let (state, inbox) = self.parts(node, word);
        let inboxes = &self.nodes[node].inboxes;

        // The new inbox does not depend on the node's state, so all words with this inbox share the work.
        let inbox = self.changed_inbox(node, inbox, adding(bundle), || {
            let mut flights = Flights::from(&inboxes.get(inbox)[..]);
            for message in self.graphs.bundle(node, bundle) {
                // An excess message stands for any number of messages beyond a bound, so one copy is enough.
                if self.graphs.is_excess(node, *message) && flights.iter().any(|it| message_of(*it) == *message) {
                    continue;
                }
                self.rules().inbox().add(&mut flights, *message, |message| self.graphs.channel(node, message));

                let copies = copy_count(&flights, *message);
                if copies >= PILE_COPIES && Some(copies) > self.largest_pile() {
                    self.pile.fetch_max(copies, Ordering::Relaxed);
                }
            }
            inboxes.intern_like(&flights[..])
        });
        self.word(node, state, inbox)
    }

    /// The copies in the largest pile that a send has made so far.
    pub(crate) fn largest_pile(&self) -> Option<usize> {
        Some(self.pile.load(Ordering::Relaxed)).filter(|copies| *copies > 0)
    }

    /// The number of an inbox after a step of its own node. Only a removal is frequent enough to be cached, and only
    /// while the node's steps are.
    #[inline]
    pub(crate) fn inbox_after(&self, node: usize, inbox: u32, after: InboxAfter) -> u32 {
        let inboxes = &self.nodes[node].inboxes;
        match after {
            InboxAfter::Same => inbox,
            InboxAfter::Without(place) if !self.graphs.is_cached(node) => self.inbox_without(node, inbox, place),
            InboxAfter::Without(place) => {
                self.changed_inbox(node, inbox, removing(place), || self.inbox_without(node, inbox, place))
            }
            InboxAfter::Arrived(place) => inboxes.intern_like(&InboxRules::arrived(inboxes.get(inbox), place)[..]),
            InboxAfter::Delayed => inboxes.intern(self.rules().inbox().delayed_again(inboxes.get(inbox), |_| true)),
            InboxAfter::Empty => inboxes.intern(Inbox::default()),
        }
    }

    #[inline]
    fn inbox_without(&self, node: usize, inbox: u32, place: usize) -> u32 {
        let inboxes = &self.nodes[node].inboxes;
        inboxes.intern_like(&InboxRules::without(inboxes.get(inbox), place)[..])
    }

    fn changed_inbox(&self, node: usize, inbox: u32, change: u32, compute: impl FnOnce() -> u32) -> u32 {
        let (slots, rest) = &self.nodes[node].changed_inboxes;
        slots.cell(inbox as usize).get_or_compute(rest, (inbox, change), compute)
    }

    /// Whether a message to `node` passes in a split network. The notice of a closed connection always does.
    pub(crate) fn passes(&self, node: usize, message: u32, split: Word) -> bool {
        self.rules().splits().connects(split, self.graphs.sender(node, message), node)
            || self.graphs.is_notice(node, message)
            || self.graphs.is_stranded(node, message)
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
            let inbox = self.rules().inbox().delayed_again(self.inbox(node, word), |it| !self.passes(node, it, split));
            self.intern(node, self.state_number(node, word), inbox)
        })
    }

    /// What must happen at a node before time passes. The word does not show a partition, so for messages this lists
    /// the senders, and the caller asks whether they are cut off.
    pub(crate) fn overdue(&self, node: usize, word: Word) -> &Overdue {
        let is_urgent = self.rules().environment().timing().is_some_and(|timing| timing.choices == Choosing::AtOnce);
        self.nodes[node].overdue.get_or_set(word as usize, || {
            let state = self.state(node, word);
            let inbox = self.inbox(node, word);

            // A node that is down or paused can handle nothing, so only the end of its pause can hold up time.
            if !state.is_going() {
                return Overdue { pause: state.has_paused_long_enough(), ..Overdue::default() };
            }

            // A choice may stay open, unless the environment or one of its options says that it takes no time.
            let mut options = self.graphs.lists().options(state);
            let mut due = self.rules().inbox().due(inbox, |message| self.graphs.channel(node, message));
            due.retain(|flight| self.fits_session(node, self.state_number(node, word), *flight));
            Overdue {
                timer: self.graphs.lists().timers(state).iter().any(|set| set.span.must_fire()),
                choice: options.any(|option| is_urgent || self.graphs.behaviour().has_mark(option, Mark::Urgent)),
                pause: false,
                senders: due.into_iter().map(|flight| self.graphs.sender(node, message_of(flight))).collect(),
            }
        })
    }

    /// Whether a resumed node must first handle overdue events. Otherwise two pauses would add up to a longer one.
    pub(crate) fn must_catch_up(&self, node: usize, word: Word) -> bool {
        if self.state(node, word).pace != Pace::Resumed {
            return false;
        }

        // With partitions, an overdue message may be cut off, and must then not prevent the pause.
        let overdue = self.overdue(node, word);
        let has_message = !overdue.senders.is_empty() && self.rules().layout().split.is_none();
        overdue.timer || overdue.choice || has_message
    }

    /// The word of `node` after a tick. Messages age only with true time, and not with a tick that its clock gains.
    pub(crate) fn ticked(&self, node: usize, word: Word, passing: Passing) -> Word {
        self.nodes[node].ticked.get_or_compute(word, passing.code(), || {
            let state = self.graphs.effect(node, self.state_number(node, word), NodeEvent::Tick(passing)).state;
            let inbox = self.inbox(node, word);
            let inbox = if passing.of_world() { self.rules().inbox().aged(inbox) } else { inbox.into() };
            self.intern(node, state, inbox)
        })
    }
}
