//! The cluster: etcd as one node, which replies only after a majority has written to disk.

use quorate::model::{Role, WriteAhead};
use quorate::{Id, Out};

use super::{Cluster, Commands, Msg, Storage, Timer};
use crate::stores::etcd::Keys;

impl Role for Cluster {
    type Commands = Commands;
    type State = Keys;

    fn on_start(&self, _: Id, saved: Option<&Storage>, out: &mut Out<Commands>) -> Keys {
        if let Some(Storage::Cluster(saved)) = saved {
            return self.server.restart(saved, out);
        }
        self.server.on_start(out);
        Keys { numbering: self.numbering, ..Keys::default() }
    }

    fn on_msg(&self, _: Id, keys: &mut Keys, _: Id, msg: Msg, out: &mut Out<Commands>) {
        if let Msg::Request(request) = msg {
            *keys = replicated(keys, self.server.on_request(keys, &request, out), out);
        }
    }

    fn on_timeout(&self, _: Id, keys: &mut Keys, timer: &Timer, out: &mut Out<Commands>) {
        match *timer {
            Timer::LeaseOver(over) => *keys = replicated(keys, self.server.on_lease_over(keys, over, out), out),
            Timer::Heartbeat(_) => *keys = self.server.on_heartbeat(keys, out),
            _ => {}
        }
    }
}

/// Saves a change before its reply is sent.
fn replicated(before: &Keys, after: Keys, out: &mut Out<Commands>) -> Keys {
    let saved = Keys { idle_ticks: 0, ..after.clone() };
    if saved != (Keys { idle_ticks: 0, ..before.clone() }) {
        out.save_before_sending(Storage::Cluster(saved));
    }
    after
}
