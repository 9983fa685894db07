//! The scripts of the lock, each of which Redis executes atomically.

use serde::Serialize;

use super::{Cx, Deviation, Msg, Owner, Reply, Request, Role, Timer};
use crate::locks::clock::ticks;

/// A client's hold on the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Hold {
    /// The holder.
    pub owner: Owner,
    /// The number of unlocks that end the hold; at least 1.
    pub count: usize,
}

/// The state of the server. A crash loses all of it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Server {
    /// The holds, sorted.
    pub holds: Vec<Hold>,
    /// The waiters, oldest first.
    pub queue: Vec<Owner>,
    /// The subscribers, sorted.
    pub subscribers: Vec<Owner>,
}

impl Server {
    pub(super) fn holders(&self) -> impl Iterator<Item = Owner> + '_ {
        self.holds.iter().map(|hold| hold.owner)
    }

    /// The waiters before `owner`; all of them if it has no place.
    pub(super) fn ahead_of(&self, owner: Owner) -> &[Owner] {
        &self.queue[..self.queue.iter().take_while(|waiter| **waiter != owner).count()]
    }

    fn hold_of(&mut self, owner: Owner) -> Option<&mut Hold> {
        self.holds.iter_mut().find(|hold| hold.owner == owner)
    }

    fn remove_waiter(&mut self, owner: Owner, cx: &mut Cx) {
        self.queue.retain(|waiter| *waiter != owner);
        self.subscribers.retain(|subscriber| *subscriber != owner);
        cx.cancel_timer(Timer::PlaceExpires(owner));
    }

    fn subscribe(&mut self, owner: Owner) -> Reply {
        if let Err(ix) = self.subscribers.binary_search(&owner) {
            self.subscribers.insert(ix, owner);
        }
        Reply::Subscribed
    }
}

impl Role for Server {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Request(round, request) = msg else { return };
        let owner = Owner { client: cx.sender(), round };
        let reply = match request {
            Request::Lock => self.lock(owner, cx),
            Request::Unlock => self.unlock(owner, cx),
            Request::Subscribe => self.subscribe(owner),
            Request::Renew => self.renew(owner, cx),
        };
        cx.reply(Msg::Reply(round, reply));
    }

    fn on_timer(&mut self, timer: Timer, _: &mut Cx) {
        match timer {
            Timer::HoldExpires(owner) => self.holds.retain(|hold| hold.owner != owner),
            Timer::PlaceExpires(owner) => self.queue.retain(|waiter| *waiter != owner),
            _ => {}
        }
    }
}

impl Server {
    /// Whether `owner` can enter. Earlier waiters count as holders, so that it takes nothing that they need.
    fn admits(&self, owner: Owner, cx: &Cx) -> bool {
        let reads = cx.params.is_reader(owner.client);
        let waiters = if cx.has(Deviation::SkipQueue) {
            &[]
        } else if reads && cx.has(Deviation::WaitForLaterWriters) {
            self.queue.as_slice()
        } else {
            self.ahead_of(owner)
        };
        let mut others = self.holders().chain(waiters.iter().copied());
        let needed = self.holds.len() + waiters.len() + usize::from(!cx.has(Deviation::ExtraPermit));
        let has_room = reads || needed <= cx.params.permits;
        has_room && others.all(|other| cx.params.is_reader(other.client) == reads)
    }

    /// Rules 1 and 4: it counts another hold of a holder, admits the client, or gives it a place.
    fn lock(&mut self, owner: Owner, cx: &mut Cx) -> Reply {
        if let Some(hold) = self.hold_of(owner)
            && !cx.has(Deviation::NotReentrant)
        {
            hold.count += 1;
        } else if self.admits(owner, cx) {
            self.remove_waiter(owner, cx);
            self.holds.insert(self.holds.partition_point(|hold| hold.owner < owner), Hold { owner, count: 1 });
        } else {
            return self.enqueue(owner, cx);
        }
        self.renew(owner, cx);
        Reply::Granted
    }

    /// Gives the client a place, or refreshes the one that it has.
    fn enqueue(&mut self, owner: Owner, cx: &mut Cx) -> Reply {
        let is_new = !self.queue.contains(&owner);
        if is_new {
            self.queue.push(owner);
        }
        if cx.params.place_ttl > 0 && (is_new || !cx.has(Deviation::PlaceNotRefreshed)) {
            cx.set_timer_ms(Timer::PlaceExpires(owner), ticks(cx.params.place_ttl));
        }
        Reply::Queued
    }

    /// Rules 3 and 4: the last unlock frees the lock, and notifies the subscribers that can now enter.
    fn unlock(&mut self, owner: Owner, cx: &mut Cx) -> Reply {
        if let Some(hold) = self.hold_of(owner)
            && hold.count > 1
            && !cx.has(Deviation::NoHoldCount)
        {
            hold.count -= 1;
            return Reply::Unlocked;
        }
        self.holds.retain(|hold| hold.owner != owner && !cx.has(Deviation::ReleaseAll));
        cx.cancel_timer(Timer::HoldExpires(owner));
        self.remove_waiter(owner, cx);
        for &waiter in &self.queue {
            if self.subscribers.contains(&waiter) && self.admits(waiter, cx) {
                cx.send(waiter.client, Msg::Reply(waiter.round, Reply::Available));
            }
        }
        Reply::Unlocked
    }

    /// Rule 5: restarts the time to live of a hold.
    fn renew(&mut self, owner: Owner, cx: &mut Cx) -> Reply {
        if self.hold_of(owner).is_none() {
            return Reply::NotHeld;
        }
        cx.set_timer_ms(Timer::HoldExpires(owner), ticks(cx.params.ttl));
        Reply::Renewed
    }
}
