//! The store: Redis, which writes to its disk at once, some time later, or never.

use super::{Cx, Durability, Msg, RedisLock, Role, Storage, Store, Timer, announce_restart};

impl Role for Store {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Storage::Store(saved)) = cx.saved() {
            *self = cx.protocol().redis.recover(saved, cx.out());
        }
        announce_restart(cx);
    }

    /// Executes a command, and replies.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Msg::Request(request) = msg
            && let Some(after) = cx.protocol().redis.on_request(self, cx.sender(), request, cx.out())
        {
            change(self, after, cx);
        }
    }

    /// The store writes to disk, or a key expires.
    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        if timer == Timer::Sync {
            cx.save(Storage::Store(cx.redis.on_disk(self)));
        } else if let Timer::Expire(expire) = timer
            && let Some(after) = cx.protocol().redis.on_expire(self, expire, cx.out())
        {
            change(self, after, cx);
        }
    }

    /// With a `ttl`, keys expire by the clock.
    fn on_tick(&mut self, lock: &RedisLock) {
        if lock.params.ttl > 0 {
            self.tick();
        }
    }
}

/// With `everysec`, the write to disk comes later.
fn change(keys: &mut Store, after: Store, cx: &mut Cx) {
    if cx.durability == Durability::EverySecond && cx.redis.on_disk(keys) != cx.redis.on_disk(&after) {
        cx.set_timer(Timer::Sync);
    }
    *keys = after;
}
