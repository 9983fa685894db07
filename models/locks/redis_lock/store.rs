//! The store: Redis, which writes to its disk at once, some time later, or never.

use quorate::model::Role;
use quorate::{Id, Out};
use stateright::actor::model_timeout;

use super::{Commands, Durability, Msg, Storage, Store, Timer};
use crate::stores::redis::RedisStore;

impl Role for Store {
    type Commands = Commands;
    type State = RedisStore;

    fn on_start(&self, _: Id, saved: Option<&Storage>, out: &mut Out<Commands>) -> RedisStore {
        match saved {
            Some(Storage::Store(saved)) => self.server.recover(saved, out),
            _ => self.server.on_start(None, out),
        }
    }

    fn on_msg(&self, _: Id, keys: &mut RedisStore, src: Id, msg: Msg, out: &mut Out<Commands>) {
        if let Msg::Request(request) = msg
            && let Some(after) = self.server.on_request(keys, src, request, out)
        {
            self.change(keys, after, out);
        }
    }

    fn on_timeout(&self, _: Id, keys: &mut RedisStore, timer: &Timer, out: &mut Out<Commands>) {
        if *timer == Timer::Sync {
            out.save(Storage::Store(self.server.on_disk(keys)));
        } else if let Timer::Expire(expire) = *timer
            && let Some(after) = self.server.on_expire(keys, expire, out)
        {
            self.change(keys, after, out);
        }
    }
}

impl Store {
    /// With `everysec`, the write to disk comes later.
    fn change(&self, keys: &mut RedisStore, after: RedisStore, out: &mut Out<Commands>) {
        if self.durability == Durability::EverySecond && self.server.on_disk(keys) != self.server.on_disk(&after) {
            out.set_timer(Timer::Sync, model_timeout());
        }
        *keys = after;
    }
}
