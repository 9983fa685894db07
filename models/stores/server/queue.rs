//! A queue that delivers each message at least once.
//!
//! A message that is received stays in the queue, hidden. Unless it is acknowledged in time it becomes visible again,
//! also while its consumer still works on it. This is the visibility timeout of Amazon SQS. Messages survive a restart.
//! In timed mode a hidden one stays hidden for the [rest of its time](CountDown). Without a clock, the downtime counts as
//! longer than that.
//!
//! The oldest visible message is delivered first, as by beanstalkd, with which `quorate conform queue` compares the model.
//! That is kinder than a standard queue of SQS, whose other orders and duplicates only `stores.Queue` in Python adds. Not
//! modelled: delays, groups of messages, and dead letters.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use quorate::model::{CountDown, Countdown};
use serde::Serialize;

use super::{Effects, Expiry, Session, Store, Word};
use crate::deadlines::Deadlines;
use crate::plain::plain;
use crate::text::note;

/// What a client sends. Times are in milliseconds.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
#[serde(remote = "Self")]
#[non_exhaustive]
pub enum Request {
    /// Appends a message with this body.
    Put(Word),
    /// Waits for a visible message, and hides it for this time.
    Receive(u32),
    /// Hides a visible message for this time, and answers at once if there is none.
    TryReceive(u32),
    /// Deletes the message with this number, whichever consumer has it now.
    Ack(u32),
    /// Hides the message with this number for this time from now on, if it is hidden. With 0 it becomes visible.
    Extend(u32, u32),
}

/// What the queue sends.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
#[serde(remote = "Self")]
#[non_exhaustive]
pub enum Reply {
    /// The number of the new message, from 1. No number is used twice.
    Queued(u32),
    /// The number and the body of a message.
    Message(u32, Word),
    /// No message is visible.
    Empty,
    /// Whether the message existed, or for `Extend` whether it was hidden.
    Done(bool),
}

plain! {
    enum Request { Put(body), Receive(ms), TryReceive(ms), Ack(number), Extend(number, ms) }
}

/// The state of a queue.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
#[serde(remote = "Self")]
pub struct Queue {
    pub(crate) messages: BTreeMap<u32, Word>,
    /// The number of the last message.
    pub(crate) count: u32,
    pub(crate) hidden: BTreeSet<u32>,
    /// How much longer those stay hidden.
    #[serde(skip)]
    pub(crate) deadlines: Deadlines<u32>,
    /// The consumers that wait, oldest first, each with its visibility timeout.
    pub(crate) receivers: VecDeque<(Session, u32)>,
}

impl Queue {
    /// The same queue with one more message, for an initial state.
    #[must_use]
    pub fn with(mut self, body: impl Into<Word>) -> Self {
        self.put(body.into());
        self
    }

    /// The numbers and bodies of the messages that are not acknowledged, oldest first.
    pub fn messages(&self) -> impl Iterator<Item = (u32, &Word)> {
        self.messages.iter().map(|(number, body)| (*number, body))
    }

    fn put(&mut self, body: Word) -> u32 {
        self.count += 1;
        self.messages.insert(self.count, body);
        self.count
    }

    fn take_oldest(&mut self, ms: u32, effects: &mut Effects<Reply>) -> Option<Reply> {
        let number = self.messages.keys().find(|number| !self.hidden.contains(number))?;
        self.take(*number, ms, effects)
    }

    /// Hides a visible message for its consumer.
    pub(crate) fn take(&mut self, number: u32, ms: u32, effects: &mut Effects<Reply>) -> Option<Reply> {
        let message = Reply::Message(number, self.messages.get(&number)?.clone());
        // With a timeout of 0 the next consumer can have the message at once.
        if ms > 0 {
            self.hide(number, ms, effects);
        }
        Some(message)
    }

    fn hide(&mut self, number: u32, ms: u32, effects: &mut Effects<Reply>) {
        self.hidden.insert(number);
        self.deadlines.set(&number, Some(ms.into()));
        effects.set_timer(Expiry::Visibility(number), ms.into());
    }

    /// Returns whether the message was hidden.
    pub(crate) fn reveal(&mut self, number: u32, effects: &mut Effects<Reply>) -> bool {
        let was_hidden = self.hidden.remove(&number);
        self.deadlines.set(&number, None);
        effects.timers.extend(was_hidden.then_some((Expiry::Visibility(number), None)));
        was_hidden
    }

    fn deliver(&mut self, mut effects: Effects<Reply>) -> Effects<Reply> {
        while let Some(&(session, ms)) = self.receivers.front()
            && let Some(message) = self.take_oldest(ms, &mut effects)
        {
            self.receivers.pop_front();
            effects.replies.push((session, message));
        }
        effects
    }
}

impl CountDown for Queue {
    const COUNTDOWN: Countdown = Countdown::ForRestarts;

    fn count_down(&mut self, ms: u32) {
        self.deadlines.count_down(ms);
    }
}

impl Store for Queue {
    type Request = Request;
    type Reply = Reply;

    fn serve(&mut self, session: Session, request: &Request) -> Effects<Reply> {
        let mut effects = Effects::default();
        let reply = match *request {
            Request::Put(ref body) => Reply::Queued(self.put(body.clone())),
            Request::Receive(ms) => {
                self.receivers.push_back((session, ms));
                return self.deliver(effects);
            }
            Request::TryReceive(ms) => self.take_oldest(ms, &mut effects).unwrap_or(Reply::Empty),
            Request::Ack(number) => {
                self.reveal(number, &mut effects);
                Reply::Done(self.messages.remove(&number).is_some())
            }
            Request::Extend(number, 0) => Reply::Done(self.reveal(number, &mut effects)),
            Request::Extend(number, ms) if self.hidden.contains(&number) => {
                self.hide(number, ms, &mut effects);
                Reply::Done(true)
            }
            Request::Extend(..) => Reply::Done(false),
        };
        effects.replies.push((session, reply));
        self.deliver(effects)
    }

    /// The messages of the client stay hidden until their time is over.
    fn disconnect(&mut self, session: Session) -> Effects<Reply> {
        self.receivers.retain(|(other, _)| *other != session);
        Effects::default()
    }

    fn expire(&mut self, expiry: &Expiry) -> Effects<Reply> {
        if let Expiry::Visibility(number) = expiry {
            self.hidden.remove(number);
            self.deadlines.set(number, None);
        }
        self.deliver(Effects::default())
    }

    fn restart(&mut self) -> Effects<Reply> {
        self.hidden.clear();
        self.receivers.clear();

        let mut effects = Effects::default();
        for (number, left_ms) in self.deadlines.to_vec() {
            if left_ms == 0 {
                self.deadlines.set(&number, None);
            } else {
                self.hidden.insert(number);
                effects.set_timer(Expiry::Visibility(number), left_ms);
            }
        }
        effects
    }

    fn has_session(&self, session: Session) -> bool {
        self.receivers.iter().any(|(other, _)| *other == session)
    }

    fn changes_since(&self, before: &Self) -> String {
        let only = |one: &Self, other: &Self| -> Vec<u32> {
            one.messages.keys().copied().filter(|number| !other.messages.contains_key(number)).collect()
        };
        let deleted = only(before, self).into_iter().map(|number| format!("deletes message {number}"));
        let added =
            only(self, before).into_iter().map(|number| format!("message {number} = {}", self.messages[&number]));
        note(deleted.chain(added).chain(self.hidden.difference(&before.hidden).map(|it| format!("hides message {it}"))))
    }
}
