//! Runs a general model, with its timers. One millisecond of the model is one tick.

use std::collections::BTreeMap;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use quorate::model::{CountDown, Refusal};

use crate::stores::server::{Effects, Expiry, Session, Store};

pub(super) struct Served<T: Store> {
    store: T,
    /// The ticks that each timer has left.
    timers: BTreeMap<Expiry, u64>,
    /// What was sent to each session and not read yet.
    unread: BTreeMap<Session, Vec<T::Reply>>,
}

impl<T: Store + Default> Default for Served<T> {
    fn default() -> Self {
        Self::new(T::default())
    }
}

impl<T: Store + CountDown> CountDown for Served<T> {
    fn count_down(&mut self, ms: u32) {
        self.store.count_down(ms);
    }
}

impl<T: Store> Served<T> {
    pub(super) fn new(store: T) -> Self {
        Self { store, timers: BTreeMap::new(), unread: BTreeMap::new() }
    }

    /// Takes all that the session has not read.
    pub(super) fn read(&mut self, session: Session) -> Vec<T::Reply> {
        self.unread.remove(&session).unwrap_or_default()
    }

    /// Fires a timer early.
    pub(super) fn expire(&mut self, timer: &Expiry) {
        self.timers.remove(timer);
        let effects = self.store.expire(timer);
        self.apply(effects);
    }

    /// Returns the first reply that the session has not read.
    pub(super) fn ask(&mut self, session: Session, request: &T::Request) -> Option<T::Reply> {
        let effects = self.store.serve(session, request);
        self.apply(effects);
        self.unread.get_mut(&session).filter(|replies| !replies.is_empty()).map(|replies| replies.remove(0))
    }

    /// Sends a request from a file, and returns the first unread reply. A request that the model lacks is an error.
    pub(super) fn try_ask(&mut self, session: Session, request: &T::Request) -> io::Result<Option<T::Reply>> {
        catch_unwind(AssertUnwindSafe(|| self.ask(session, request))).map_err(|payload| {
            let refusal = payload.downcast::<Refusal>().unwrap_or_else(|other| resume_unwind(other));
            io::Error::new(io::ErrorKind::Unsupported, refusal.to_string())
        })
    }

    /// Returns the events that the session has not read.
    pub(super) fn disconnect(&mut self, session: Session) -> Vec<T::Reply> {
        let effects = self.store.disconnect(session);
        self.apply(effects);
        self.read(session)
    }

    pub(super) fn tick(&mut self) {
        self.timers.values_mut().for_each(|left| *left = left.saturating_sub(1));
        while let Some(due) = self.timers.iter().find_map(|(timer, left)| (*left == 0).then(|| timer.clone())) {
            self.expire(&due);
        }
    }

    pub(super) fn restart(&mut self) {
        (self.timers, self.unread) = Default::default();
        let effects = self.store.restart();
        self.apply(effects);
    }

    /// A timer fires at the end of its range.
    fn apply(&mut self, effects: Effects<T::Reply>) {
        effects.replies.into_iter().for_each(|(session, reply)| self.unread.entry(session).or_default().push(reply));
        for (timer, time) in effects.timers {
            match time {
                Some(time) => self.timers.insert(timer, *time.end()),
                None => self.timers.remove(&timer),
            };
        }
    }
}
