//! A queue that delivers each message at least once.
//!
//! A message that is received stays in the queue, hidden. Unless it is acknowledged in time it becomes visible again,
//! also while its consumer still works on it. This is the visibility timeout of Amazon SQS. Messages survive a restart.
//! In timed mode a hidden one stays hidden for the [rest of its time](CountDown). Without a clock, the downtime counts as
//! longer than that.
//!
//! It is a standard queue of SQS. Each of these races is a [choice](Store::races):
//!
//! - Any waiting consumer gets any visible message.
//! - [`Request::TryReceive`] may find nothing although a message is visible: any number of times, but not forever.
//! - Once in a run, a message survives its acknowledgement, and becomes visible again.
//!
//! [`Queue::without_races`] has none of them, like beanstalkd, with which `quorate conform queue` compares the model. Not
//! modelled: delays, groups of messages, dead letters, and a duplicate of a message that is hidden.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{Hash, Hasher};

use quorate::model::{CountDown, Countdown};
use serde::Serialize;

use super::choices::{Kind, Offers, QueueStep, Step};
use super::store::with_offers;
use super::{Effects, Expiry, Session, Store, Word};
use crate::deadlines::Deadlines;
use crate::plain::{hash_unless_default, is_default, plain};
use crate::text::note;

/// A timer with this time may fire at any moment. A choice would not do, since a protocol may make its choices at once.
const ANY_TIME_MS: u64 = 0;

/// What a client sends. Times are in milliseconds.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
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
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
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

/// Short polls may miss any number of times, but not forever. Otherwise no loop of them would ever get a message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, quorate::Rename)]
pub(crate) enum Misses {
    #[default]
    NotYet,
    /// From the first miss on. A timer of the queue ends this phase.
    Ongoing,
    Over,
}

/// What the choices of a standard queue depend on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, quorate::Rename)]
pub(crate) struct Races {
    is_off: bool,
    /// The short polls that have no answer yet, oldest first, each with its visibility timeout.
    short_polls: VecDeque<(Session, u32)>,
    misses: Misses,
    /// The acknowledged messages that may still come again.
    deleted: BTreeMap<u32, Word>,
    /// Those of them whose timer has fired, so that a choice decides that now.
    due: BTreeSet<u32>,
    /// The message that has come again, if one has. Properties do not see it.
    duplicate: Option<u32>,
}

/// The state of a queue.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, quorate::Rename)]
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
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) races: Races,
}

impl Hash for Queue {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.messages, self.count, &self.hidden, &self.deadlines, &self.receivers).hash(state);
        hash_unless_default(&self.races, state);
    }
}

/// Returns the visibility timeout that the consumer has asked for.
pub(crate) fn remove(consumers: &mut VecDeque<(Session, u32)>, session: Session) -> Option<u32> {
    let place = consumers.iter().position(|(other, _)| *other == session)?;
    consumers.remove(place).map(|(_, ms)| ms)
}

impl Queue {
    /// The same queue with one more message, for an initial state.
    #[must_use]
    pub fn with(mut self, body: impl Into<Word>) -> Self {
        self.put(body.into());
        self
    }

    /// The same queue for a server that gives its oldest visible message to the consumer that has waited longest, and
    /// makes no duplicates.
    #[must_use]
    pub fn without_races(mut self) -> Self {
        self.races.is_off = true;
        self
    }

    /// The numbers and bodies of the messages that are not acknowledged, oldest first.
    pub fn messages(&self) -> impl Iterator<Item = (u32, &Word)> {
        let all = self.messages.iter().map(|(number, body)| (*number, body));
        all.filter(|(number, _)| self.races.duplicate != Some(*number))
    }

    fn put(&mut self, body: Word) -> u32 {
        self.count += 1;
        self.messages.insert(self.count, body);
        self.count
    }

    pub(crate) fn visible(&self) -> impl Iterator<Item = u32> {
        self.messages.keys().copied().filter(|number| !self.hidden.contains(number))
    }

    fn take_oldest(&mut self, ms: u32, effects: &mut Effects<Reply>) -> Option<Reply> {
        let number = self.visible().next()?;
        self.take(number, ms, effects)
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

    /// Serves the consumers that wait, as far as that needs no choice.
    fn deliver(&mut self, mut effects: Effects<Reply>) -> Effects<Reply> {
        while (self.races.is_off || self.deliveries().len() == 1)
            && let Some(&(session, ms)) = self.receivers.front()
            && let Some(message) = self.take_oldest(ms, &mut effects)
        {
            self.receivers.pop_front();
            effects.replies.push((session, message));
        }
        effects
    }

    fn deliveries(&self) -> Vec<QueueStep> {
        self.receivers.iter().flat_map(|(session, _)| self.deliveries_to(*session)).collect()
    }

    fn deliveries_to(&self, session: Session) -> impl Iterator<Item = QueueStep> {
        self.visible().map(move |number| QueueStep::Deliver(session, number))
    }

    fn answers_to_poll(&self, session: Session) -> Vec<QueueStep> {
        let mut steps = Vec::from_iter(self.deliveries_to(session));
        if steps.is_empty() || self.races.misses != Misses::Over {
            steps.push(QueueStep::Miss(session));
        }
        steps
    }

    fn acknowledge(&mut self, number: u32, effects: &mut Effects<Reply>) -> bool {
        self.reveal(number, effects);
        let Some(body) = self.messages.remove(&number) else { return false };
        if !self.races.is_off && self.races.duplicate.is_none() {
            self.races.deleted.insert(number, body);
            effects.set_timer(Expiry::Copy(number), ANY_TIME_MS);
        }
        true
    }

    fn execute(&mut self, session: Session, request: &Request) -> Effects<Reply> {
        let mut effects = Effects::default();
        let reply = match *request {
            Request::Put(ref body) => Reply::Queued(self.put(body.clone())),
            Request::Receive(ms) => {
                self.receivers.push_back((session, ms));
                return self.deliver(effects);
            }
            Request::TryReceive(ms) if !self.races.is_off && self.answers_to_poll(session).len() > 1 => {
                self.races.short_polls.push_back((session, ms));
                return effects;
            }
            Request::TryReceive(ms) => self.take_oldest(ms, &mut effects).unwrap_or(Reply::Empty),
            Request::Ack(number) => Reply::Done(self.acknowledge(number, &mut effects)),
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

    fn take_step(&mut self, step: QueueStep) -> Effects<Reply> {
        let mut effects = Effects::default();
        match step {
            QueueStep::Deliver(session, number) => {
                let ms = remove(&mut self.races.short_polls, session).or_else(|| remove(&mut self.receivers, session));
                let message = ms.and_then(|ms| self.take(number, ms, &mut effects));
                effects.replies.extend(message.map(|message| (session, message)));
            }
            QueueStep::Miss(session) => {
                remove(&mut self.races.short_polls, session);
                effects.replies.push((session, Reply::Empty));
                if self.races.misses == Misses::NotYet && self.visible().next().is_some() {
                    self.races.misses = Misses::Ongoing;
                    effects.set_timer(Expiry::Misses, ANY_TIME_MS);
                }
            }
            QueueStep::Duplicate(number) => {
                self.messages.extend(self.races.deleted.remove_entry(&number));
                effects
                    .timers
                    .extend(std::mem::take(&mut self.races.deleted).keys().map(|it| (Expiry::Copy(*it), None)));
                self.races.due.clear();
                self.races.duplicate = Some(number);
            }
            QueueStep::Forget(number) => {
                self.races.deleted.remove(&number);
                self.races.due.remove(&number);
            }
        }
        self.deliver(effects)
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
        if !self.races.is_off && matches!(request, Request::Receive(_) | Request::TryReceive(_)) {
            crate::kindness::ONE_DUPLICATE.note();
        }
        with_offers(self, None, |queue| queue.execute(session, request))
    }

    /// The messages of the client stay hidden until their time is over.
    fn disconnect(&mut self, session: Session) -> Effects<Reply> {
        with_offers(self, None, |queue| {
            queue.receivers.retain(|(other, _)| *other != session);
            queue.races.short_polls.retain(|(other, _)| *other != session);
            queue.deliver(Effects::default())
        })
    }

    fn expire(&mut self, expiry: &Expiry) -> Effects<Reply> {
        with_offers(self, None, |queue| {
            match *expiry {
                Expiry::Visibility(number) => {
                    queue.hidden.remove(&number);
                    queue.deadlines.set(&number, None);
                }
                Expiry::Misses => queue.races.misses = Misses::Over,
                Expiry::Copy(number) if queue.races.deleted.contains_key(&number) => _ = queue.races.due.insert(number),
                _ => {}
            }
            queue.deliver(Effects::default())
        })
    }

    fn races(&self) -> Vec<Vec<Step>> {
        // The first keeps its place while others come and go, so fairness takes it in the end.
        let polls = self.races.short_polls.iter().map(|(session, _)| self.answers_to_poll(*session));
        let copies =
            self.races.due.iter().map(|number| vec![QueueStep::Forget(*number), QueueStep::Duplicate(*number)]);

        let all = [self.deliveries()].into_iter().chain(polls).chain(copies);
        all.map(|steps| steps.into_iter().map(|step| Step(Kind::Queue(step))).collect()).collect()
    }

    fn resolve(&mut self, step: &Step) -> Effects<Reply> {
        let Kind::Queue(next) = step.0 else { return Effects::default() };
        with_offers(self, Some(step), |queue| queue.take_step(next))
    }

    fn restart(&mut self) -> Effects<Reply> {
        self.hidden.clear();
        self.receivers.clear();
        self.races.short_polls.clear();

        // The crash has closed all choices.
        let mut effects = Effects { offers: Offers::between(Vec::new(), None, self.races()), ..Effects::default() };
        for number in self.races.deleted.keys().filter(|number| !self.races.due.contains(number)) {
            effects.set_timer(Expiry::Copy(*number), ANY_TIME_MS);
        }
        if self.races.misses == Misses::Ongoing {
            effects.set_timer(Expiry::Misses, ANY_TIME_MS);
        }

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
        self.receivers.iter().chain(&self.races.short_polls).any(|(other, _)| *other == session)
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

#[cfg(test)]
mod tests {
    use quorate::Id;

    use super::*;

    /// The last reply to a consumer that sends each request after the reply to the one before, in all runs.
    fn last_replies(queue: &Queue, requests: &[Request], is_waiting: bool) -> BTreeSet<Reply> {
        let mut next = Vec::new();
        for step in queue.races().concat() {
            let mut after = queue.clone();
            next.push((after.resolve(&step), after, requests, is_waiting));
        }
        for number in queue.races.deleted.keys().filter(|number| !queue.races.due.contains(number)) {
            let mut after = queue.clone();
            next.push((after.expire(&Expiry::Copy(*number)), after, requests, is_waiting));
        }
        if let ([request, rest @ ..], false) = (requests, is_waiting) {
            let mut after = queue.clone();
            next.push((after.serve(Id::from(0).into(), request), after, rest, true));
        }

        let mut all = BTreeSet::new();
        for (mut effects, after, rest, is_waiting) in next {
            effects.offers.take();
            match effects.replies.pop() {
                Some((_, reply)) if rest.is_empty() => _ = all.insert(reply),
                reply => all.extend(last_replies(&after, rest, is_waiting && reply.is_none())),
            }
        }
        all
    }

    #[test]
    fn misses_end_and_copies_appear_at_any_time_and_not_by_an_urgent_choice() {
        let consumer = Session::from(Id::from(0));
        let mut queue = Queue::default().with("a");

        queue.serve(consumer, &Request::TryReceive(5)).offers.take();
        let missed = queue.resolve(&Step(Kind::Queue(QueueStep::Miss(consumer))));
        assert_eq!(missed.timers, [(Expiry::Misses, Some(0..=0))]);
        assert_eq!(queue.serve(consumer, &Request::Ack(1)).timers, [(Expiry::Copy(1), Some(0..=0))]);
        assert_eq!(queue.races().concat(), []);
    }

    #[test]
    fn of_two_equal_choices_one_stays_open_whichever_is_taken() {
        let consumer = Session::from(Id::from(0));
        let mut queue = Queue::default().with("a");
        for _ in 0..2 {
            queue.serve(consumer, &Request::TryReceive(5)).offers.take();
        }

        let offers = queue.resolve(&Step(Kind::Queue(QueueStep::Miss(consumer)))).offers.take();
        assert_eq!(Vec::from_iter(offers.iter().map(|(place, options)| (*place, options.len()))), [(1, 2), (2, 0)]);
    }

    #[test]
    fn a_standard_queue_reorders_misses_and_duplicates() {
        let standard = Queue::default().with("a").with("b");
        let [a, b] = [Reply::Message(1, "a".into()), Reply::Message(2, "b".into())];
        let cases = [
            (vec![Request::Receive(5)], vec![a.clone(), b.clone()]),
            (vec![Request::TryReceive(5)], vec![a.clone(), b.clone(), Reply::Empty]),
            (vec![Request::Ack(1), Request::Receive(5)], vec![b, a]),
        ];

        for (requests, replies) in cases {
            assert_eq!(last_replies(&standard.clone().without_races(), &requests, false), [replies[0].clone()].into());
            assert_eq!(last_replies(&standard, &requests, false), replies.into_iter().collect());
        }
    }
}
