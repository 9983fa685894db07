//! The ensemble: ZooKeeper as one node, which replies only after a majority has written to disk.

use quorate::model::WriteAhead;

use super::{Msg, Output, Storage, Timer};
use crate::stores::ticks;
use crate::stores::zookeeper::{Ensemble, Tree};

/// The handlers of the ensemble, which all locks share.
#[derive(Clone, Copy, Debug)]
pub struct Service {
    /// When it ends sessions.
    rules: Ensemble,
    /// Whether the leader has a heartbeat, by which the next leader notices an election.
    has_heartbeat: bool,
}

impl Service {
    /// An ensemble whose sessions end after `timeout` ticks, or with 0 at any moment.
    pub fn new(ends_sessions: bool, timeout: usize, elections: bool) -> Self {
        let rules = Ensemble { ends_sessions, timeout: timeout as u8 };
        Self { rules, has_heartbeat: elections && ends_sessions && timeout > 0 }
    }

    /// After a restart, each session has its whole timeout again.
    pub fn on_start(self, tree: &mut Tree, saved: Option<&Storage>, out: &mut Output) {
        self.beat(out);
        if let Some(Storage::Ensemble(saved)) = saved {
            self.rules.renew_all(saved, out);
            tree.clone_from(saved);
        }
    }

    /// Executes a command, and replies.
    pub fn on_msg(self, tree: &mut Tree, msg: &Msg, out: &mut Output) {
        let &Msg::Request(request) = msg else { return };
        let elected = self.rules.elected(tree, out);
        let after = self.rules.on_request(elected.as_ref().unwrap_or(tree), request, out);
        replicate(tree, after, out);
    }

    /// Handles one of the ensemble's timers.
    pub fn on_timer(self, tree: &mut Tree, timer: Timer, out: &mut Output) {
        match timer {
            Timer::Session(timeout) => {
                // After an election the session has its whole timeout again.
                let elected = self.rules.elected(tree, out);
                let after = elected.unwrap_or_else(|| self.rules.on_session_timeout(tree, timeout, out));
                replicate(tree, after, out);
            }
            Timer::Heartbeat => {
                self.beat(out);
                if let Some(elected) = self.rules.elected(tree, out) {
                    *tree = elected;
                }
                tree.idle_ticks = 0;
            }
            _ => {}
        }
    }

    /// Counts the ticks in which the leader does not run.
    pub(crate) fn on_tick(self, tree: &mut Tree) {
        if self.has_heartbeat {
            tree.tick();
        }
    }

    /// The leader runs again in the next tick.
    fn beat(self, out: &mut Output) {
        if self.has_heartbeat {
            out.set_timer(Timer::Heartbeat, ticks(1));
        }
    }
}

/// Saves a change before its reply is sent.
fn replicate(tree: &mut Tree, after: Tree, out: &mut Output) {
    let saved = Tree { idle_ticks: 0, ..after.clone() };
    if saved != (Tree { idle_ticks: 0, ..tree.clone() }) {
        out.save_before_sending(Storage::Ensemble(saved));
    }
    *tree = after;
}
