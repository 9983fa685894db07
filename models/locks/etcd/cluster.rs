//! The cluster: etcd as one node, which replies only after a majority has written to disk.

use super::{Cluster, Cx, EtcdLock, Msg, Role, Storage, Timer};
use crate::stores::etcd::Keys;

impl Role for Cluster {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Storage::Cluster(saved)) = cx.saved() {
            *self = cx.server().restart(saved, cx.out());
        } else {
            cx.server().on_start(cx.out());
        }
    }

    /// Executes a request, and replies.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Msg::Request(request) = msg {
            let after = cx.server().on_request(self, &request, cx.out());
            replicate(self, after, cx);
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::LeaseOver(over) => {
                let after = cx.server().on_lease_over(self, over, cx.out());
                replicate(self, after, cx);
            }
            Timer::Heartbeat(_) => *self = cx.server().on_heartbeat(self, cx.out()),
            _ => {}
        }
    }

    /// Counts the ticks in which its leader does not run.
    fn on_tick(&mut self, lock: &EtcdLock) {
        if lock.server().has_heartbeat {
            self.tick();
        }
    }
}

/// Saves a change before its reply is sent.
fn replicate(keys: &mut Keys, after: Keys, cx: &mut Cx) {
    let saved = Keys { idle_ticks: 0, ..after.clone() };
    if saved != (Keys { idle_ticks: 0, ..keys.clone() }) {
        cx.save_before_sending(Storage::Cluster(saved));
    }
    *keys = after;
}
