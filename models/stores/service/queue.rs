//! A queue of Amazon SQS.
//!
//! [`Queue`] keeps the messages and their visibility timeouts. This module decides which consumer gets which message.
//!
//! Left alone, the consumer that has waited longest gets the oldest visible message. All other deliveries are prepared by
//! *detours*, which the server may take at any moment and never has to. With the messages 1 and 2, the detour
//! `Prefer(2)` lets the next consumer get 2. A choice at each request would give the same runs. But the request would wait
//! for that choice, and the states would multiply by the sets of consumers that wait.
//!
//! | rule | source in the API reference of SQS |
//! |---|---|
//! | A standard queue delivers any visible message | `ReceiveMessage` samples some of the machines |
//! | A short poll may find nothing although a message is visible | `ReceiveMessage` |
//! | A standard queue may deliver a message again, even after its deletion | `DeleteMessage` |
//! | A FIFO queue with one group delivers its oldest message, and no other while that is hidden | `MessageGroupId` |
//!
//! Nothing bounds the duplicates of a real queue. So unless a model states their number, they can come any number of times,
//! but not forever. The first search has one.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::{self, Display, Formatter};

use quorate::model::{CountDown, Countdown};

use super::{Fate, Service, Setting};
use crate::server::queue::{Misses, Queue, Reply, Request, remove};
use crate::server::{Effects, Expiry, Note, Session, Store, Word};

/// The count of duplicates once they have stopped.
const NO_MORE: u32 = u32::MAX;

/// Which messages a consumer may get.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) enum Order {
    /// Any visible one.
    #[default]
    Standard,
    /// The oldest one, if it is visible.
    Fifo,
    /// The oldest visible one. No short poll misses it.
    OldestVisible,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Options {
    pub(crate) order: Order,
    /// How often a standard queue delivers a message that is hidden or acknowledged. `None` for any number.
    pub(crate) duplicates: Option<u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(crate) enum Step {
    /// A detour: this visible message is delivered next.
    Prefer(u32),
    /// A detour: this waiting consumer is served next.
    Overtake(Session),
    /// A detour: this hidden or acknowledged message becomes visible.
    Duplicate(u32),
    /// Answers a short poll with the next message.
    Find(Session),
    /// Answers a short poll with nothing.
    Miss(Session),
    EndMisses,
    EndDuplicates,
}

impl Display for Step {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Prefer(number) => write!(f, "message {number} overtakes the older ones"),
            Self::Overtake(session) => write!(f, "{:?} overtakes the other waiting consumers", session.client()),
            Self::Duplicate(number) => write!(f, "a duplicate of message {number} appears"),
            Self::Find(session) => write!(f, "answers the short poll of {:?}", session.client()),
            Self::Miss(session) => write!(f, "the short poll of {:?} finds nothing", session.client()),
            Self::EndMisses => f.write_str("short polls stop missing messages"),
            Self::EndDuplicates => f.write_str("duplicates stop coming"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Server {
    pub(crate) options: Options,
    pub(crate) setting: Setting,
    /// Invariant: it has no receivers of its own.
    pub(crate) queue: Queue,
    /// The consumers that wait, oldest first, each with its visibility timeout.
    pub(crate) receivers: VecDeque<(Session, u32)>,
    /// The same for the short polls that may find a message, or miss it.
    pub(crate) short_polls: VecDeque<(Session, u32)>,
    /// A visible message that is delivered before the oldest one.
    pub(crate) preferred: Option<u32>,
    pub(crate) misses: Misses,
    /// Without a bound it stays at 1, until it is [`NO_MORE`].
    pub(crate) duplicate_count: u32,
    /// The acknowledged messages, for as long as another duplicate may come.
    pub(crate) deleted: BTreeMap<u32, Word>,
    /// The messages of `queue` that have come back after their acknowledgement. Properties do not see them.
    pub(crate) returned: BTreeSet<u32>,
}

impl Default for Server {
    fn default() -> Self {
        Self {
            options: Options::default(),
            setting: Setting::default(),
            queue: Queue::default().without_races(),
            receivers: VecDeque::new(),
            short_polls: VecDeque::new(),
            preferred: None,
            misses: Misses::default(),
            duplicate_count: 0,
            deleted: BTreeMap::new(),
            returned: BTreeSet::new(),
        }
    }
}

impl Server {
    fn has_endless_duplicates(&self) -> bool {
        self.options.duplicates.is_none() && self.setting.has_all_races
    }

    fn may_duplicate(&self) -> bool {
        let most = if self.has_endless_duplicates() { NO_MORE } else { self.options.duplicates.unwrap_or(1) };
        self.options.order == Order::Standard && self.duplicate_count < most
    }

    /// The message that a consumer gets now.
    fn next(&self) -> Option<u32> {
        let is_oldest = |number: &u32| self.queue.messages.keys().next() == Some(number);
        self.preferred
            .or_else(|| self.queue.visible().next())
            .filter(|it| self.options.order != Order::Fifo || is_oldest(it))
    }

    fn may_miss(&self) -> bool {
        self.options.order != Order::OldestVisible && self.misses != Misses::Over
    }

    /// Hides the next message for this time.
    fn take_next(&mut self, ms: u32, effects: &mut Effects<Reply>) -> Reply {
        let next = self.next();
        self.preferred = None;
        next.and_then(|number| self.queue.take(number, ms, effects)).unwrap_or(Reply::Empty)
    }

    /// Serves the consumers that wait.
    fn deliver(&mut self, mut effects: Effects<Reply>) -> Effects<Reply> {
        while self.next().is_some()
            && let Some((session, ms)) = self.receivers.pop_front()
        {
            let message = self.take_next(ms, &mut effects);
            effects.replies.push((session, message));
        }
        effects
    }

    fn duplicate(&mut self, number: u32, effects: &mut Effects<Reply>) {
        self.queue.reveal(number, effects);
        if let Some(body) = self.deleted.remove(&number) {
            self.queue.messages.insert(number, body);
            self.returned.insert(number);
        }

        self.count_duplicates(if self.has_endless_duplicates() { 1 } else { self.duplicate_count + 1 });
        if self.options.duplicates.is_none() && !self.setting.has_all_races {
            effects.notes.push(Note::WithholdsRaces);
        }
    }

    fn count_duplicates(&mut self, count: u32) {
        self.duplicate_count = count;
        if !self.may_duplicate() {
            self.deleted.clear();
        }
    }

    fn acknowledge(&mut self, number: u32) {
        self.preferred.take_if(|preferred| *preferred == number);
        self.returned.remove(&number);
        if let Some(body) = self.queue.messages.get(&number).filter(|_| self.may_duplicate()) {
            self.deleted.insert(number, body.clone());
        }
    }
}

impl CountDown for Server {
    const COUNTDOWN: Countdown = Queue::COUNTDOWN;

    fn count_down(&mut self, ms: u32) {
        self.queue.count_down(ms);
    }
}

impl Store for Server {
    type Request = Request;
    type Reply = Reply;

    fn serve(&mut self, session: Session, request: &Request) -> Effects<Reply> {
        let mut effects = Effects::default();
        match *request {
            Request::Receive(ms) => self.receivers.push_back((session, ms)),
            Request::TryReceive(ms) if self.may_miss() && self.next().is_some() => {
                self.short_polls.push_back((session, ms));
            }
            Request::TryReceive(ms) => {
                let reply = self.take_next(ms, &mut effects);
                effects.replies.push((session, reply));
            }
            Request::Ack(number) => {
                self.acknowledge(number);
                effects = self.queue.serve(session, request);
            }
            Request::Put(_) | Request::Extend(..) => effects = self.queue.serve(session, request),
        }
        self.deliver(effects)
    }

    fn disconnect(&mut self, session: Session) -> Effects<Reply> {
        remove(&mut self.receivers, session);
        remove(&mut self.short_polls, session);
        Effects::default()
    }

    fn expire(&mut self, expiry: &Expiry) -> Effects<Reply> {
        let effects = self.queue.expire(expiry);
        self.deliver(effects)
    }

    fn restart(&mut self) -> Effects<Reply> {
        self.receivers.clear();
        self.short_polls.clear();
        self.preferred = None;
        let effects = self.queue.restart();
        self.deliver(effects)
    }

    fn has_session(&self, session: Session) -> bool {
        self.receivers.iter().chain(&self.short_polls).any(|(other, _)| *other == session)
    }

    fn changes_since(&self, before: &Self) -> String {
        self.queue.changes_since(&before.queue)
    }
}

impl Service for Server {
    type Step = Step;

    fn setting(&self) -> &Setting {
        &self.setting
    }

    fn is_read(&self, _: &Request) -> bool {
        false
    }

    fn fate(&self, request: &Request, _: bool) -> Fate {
        let receives = matches!(request, Request::Receive(_) | Request::TryReceive(_));
        if receives && !self.may_linger() { Fate::Lost } else { Fate::Late }
    }

    /// A dead receiver only hides a message for a while. Without a clock, a slow network does the same.
    fn may_linger(&self) -> bool {
        self.setting.is_timed
    }

    fn choices(&self) -> Vec<Vec<Step>> {
        let answers = |&(session, _): &(Session, u32)| {
            [Step::Find(session)].into_iter().chain(self.may_miss().then_some(Step::Miss(session))).collect()
        };
        self.short_polls.iter().map(answers).collect()
    }

    fn timed_steps(&self) -> Vec<(Step, u32)> {
        let end_of_misses = (self.misses == Misses::Ongoing).then_some(Step::EndMisses);
        let are_duplicates_ongoing = self.has_endless_duplicates() && self.duplicate_count == 1;
        let steps = end_of_misses.into_iter().chain(are_duplicates_ongoing.then_some(Step::EndDuplicates));
        steps.map(|step| (step, 0)).collect()
    }

    fn detours(&self) -> Vec<Step> {
        let mut steps = Vec::from_iter(self.receivers.iter().skip(1).map(|(session, _)| Step::Overtake(*session)));
        if self.options.order == Order::Standard && self.preferred.is_none() {
            steps.extend(self.queue.visible().skip(1).map(Step::Prefer));
        }
        if self.may_duplicate() {
            // Without timed mode, a hidden message may become visible at any moment anyway.
            let hidden = self.queue.hidden.iter().filter(|_| self.setting.is_timed);
            steps.extend(self.deleted.keys().chain(hidden).copied().map(Step::Duplicate));
        }
        steps
    }

    fn take(&mut self, step: &Step) -> Option<Effects<Reply>> {
        let mut effects = Effects::default();
        match *step {
            Step::Prefer(number) => self.preferred = Some(number),
            Step::Overtake(session) => {
                let ms = remove(&mut self.receivers, session)?;
                self.receivers.push_front((session, ms));
            }
            Step::Duplicate(number) => self.duplicate(number, &mut effects),
            Step::Find(session) => {
                let ms = remove(&mut self.short_polls, session)?;
                let reply = self.take_next(ms, &mut effects);
                effects.replies.push((session, reply));
            }
            Step::Miss(session) => {
                remove(&mut self.short_polls, session)?;
                self.misses = Misses::Ongoing;
                effects.replies.push((session, Reply::Empty));
            }
            Step::EndMisses => self.misses = Misses::Over,
            Step::EndDuplicates => self.count_duplicates(NO_MORE),
        }
        Some(self.deliver(effects))
    }
}
