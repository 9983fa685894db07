//! A server: what it does as a primary and as a backup.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::{Deviations, WriteAhead};
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::message::{Msg, Position, Timer};
use super::stored::{Commands, Durable, Stored};
use super::writes::{Request, Writes};
use super::{Deviation, Mode, Params, Reading};

/// A server and its configuration.
#[derive(Clone, Debug)]
pub struct Server {
    pub(super) id: Id,
    /// The other servers.
    pub(super) peers: Vec<Id>,
    pub(super) params: Params,
    pub(super) deviations: Deviations<Deviation>,
}

/// A server's state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct ServerState {
    /// The state that survives a crash.
    pub durable: Durable,
    /// Its role.
    pub role: Role,
}

/// The role that a server believes it has.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Role {
    /// It copies.
    Backup,
    /// It is the primary of its epoch.
    Primary {
        /// How much of its log each backup has.
        have: BTreeMap<Id, usize>,
        /// How many of the requests in its log it has answered.
        answered: usize,
        /// Whether it has given up waiting for backups, until one has caught up.
        #[serde(skip_serializing_if = "is_false")]
        has_fallen_back: bool,
    },
}

fn is_false(flag: &bool) -> bool {
    !flag
}

impl Role {
    pub(super) fn primary() -> Self {
        Self::Primary { have: BTreeMap::new(), answered: 0, has_fallen_back: false }
    }
}

impl Server {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// Saves the state before the server acknowledges it.
    fn save(&self, me: &ServerState, before: &Durable, out: &mut Out<Commands>) {
        let mut saved = me.durable.clone();
        if me.role == Role::Backup && self.breaks(Deviation::AckUnsaved) {
            saved.log = before.log.clone();
        }
        out.save_before_sending(Stored::Server(saved));
    }

    /// Answers a read locally, if this server is eligible. Terry et al.: a session may use a server that has all the
    /// writes that it has seen.
    fn read(&self, me: &ServerState, request: Request, seen: &BTreeSet<Request>, out: &mut Out<Commands>) {
        let answers = match self.params.reading {
            Reading::Log => false,
            Reading::Primary => me.role != Role::Backup,
            Reading::Anywhere => true,
            Reading::Sticky => usize::from(request.client) % self.params.servers == usize::from(self.id),
            Reading::AtLeast if self.breaks(Deviation::CountSeen) => {
                Writes::of(&me.durable.log).iter().count() >= seen.len()
            }
            Reading::AtLeast => seen.iter().all(|write| me.durable.log.contains(write)),
        };
        if answers {
            reply(request, &me.durable.log, out);
        }
    }

    /// Handles a request, if this server is eligible.
    fn request(&self, me: &mut ServerState, request: Request, out: &mut Out<Commands>) {
        let is_known = me.durable.log.contains(&request) && !self.breaks(Deviation::WriteAgain);
        if me.role != Role::Backup && !is_known {
            me.durable.log.push(request);
            self.send_log(me, out);
            self.answer(me, out);
        }
    }

    fn send_log(&self, me: &ServerState, out: &mut Out<Commands>) {
        out.broadcast(&self.peers, &Msg::Copy { epoch: me.durable.epoch, log: me.durable.log.clone() });
    }

    /// The primary answers the requests that enough backups have acknowledged for the mode.
    fn answer(&self, me: &mut ServerState, out: &mut Out<Commands>) {
        let Role::Primary { have, answered, has_fallen_back } = &mut me.role else { return };
        let needed = match self.params.mode {
            _ if *has_fallen_back => 0,
            Mode::Asynchronous => 0,
            Mode::SemiSynchronous => 1,
            Mode::Synchronous => self.peers.len(),
        };
        let log = &me.durable.log;
        while *answered < log.len() && have.values().filter(|length| **length > *answered).count() >= needed {
            *answered += 1;
            reply(log[*answered - 1], &log[..*answered], out);
        }
        if self.params.falls_back && *answered < log.len() {
            out.set_timer(Timer::FallBack, model_timeout());
        } else {
            out.cancel_timer(Timer::FallBack);
        }
    }

    /// A backup adopts the log of its primary. A sender with a lower epoch is a deposed primary.
    fn copy(&self, me: &mut ServerState, src: Id, epoch: usize, log: Vec<Request>, out: &mut Out<Commands>) {
        if epoch < me.durable.epoch && !self.breaks(Deviation::NoFencing) {
            return;
        }
        let Durable { epoch: known, log_epoch, log: mine } = &mut me.durable;
        if epoch > *known {
            me.role = Role::Backup;
            *known = epoch;
        }
        let is_further = (epoch, log.len()) > (*log_epoch, mine.len());
        if is_further && !(self.breaks(Deviation::KeepOwnLog) && mine.len() >= log.len()) {
            (*log_epoch, *mine) = (epoch, log);
        }
        out.send(src, Msg::Have { epoch, length: mine.len() });
    }

    /// Handles the acknowledgement of a backup.
    fn have(&self, me: &mut ServerState, src: Id, epoch: usize, length: usize, out: &mut Out<Commands>) {
        if epoch != me.durable.epoch {
            return;
        }
        if let Role::Primary { have, has_fallen_back, .. } = &mut me.role {
            let known = have.entry(src).or_default();
            *known = length.max(*known);
            *has_fallen_back &= *known < me.durable.log.len();
        }
        self.answer(me, out);
    }

    /// A new epoch begins: the old primary steps down.
    fn inquire(&self, me: &mut ServerState, src: Id, epoch: usize, out: &mut Out<Commands>) {
        if epoch <= me.durable.epoch {
            return;
        }
        me.durable.epoch = epoch;
        me.role = Role::Backup;
        let position = Position { epoch: me.durable.log_epoch, length: me.durable.log.len() };
        out.send(src, Msg::Report { epoch, position });
    }

    /// The new primary sends its log to all servers, including deposed primaries, and answers the requests in it.
    fn promote(&self, me: &mut ServerState, epoch: usize, out: &mut Out<Commands>) {
        if epoch != me.durable.epoch || me.role != Role::Backup {
            return;
        }
        me.role = Role::primary();
        me.durable.log_epoch = epoch;
        self.send_log(me, out);
        self.answer(me, out);
    }
}

impl quorate::model::Role for Server {
    type Commands = Commands;
    type State = ServerState;

    /// A server always restarts as a backup.
    fn on_start(&self, _: Id, saved: Option<&Stored>, out: &mut Out<Commands>) -> ServerState {
        let start = self.params.start;
        let me = match saved {
            Some(Stored::Server(durable)) => ServerState { durable: durable.clone(), role: Role::Backup },
            Some(Stored::Client(_)) | None => {
                ServerState { durable: start.durable(self.id, self.params.servers), role: start.role(self.id) }
            }
        };
        out.save(Stored::Server(me.durable.clone()));
        me
    }

    /// Dispatches a message to its handler.
    fn on_msg(&self, _: Id, me: &mut ServerState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        let before = me.durable.clone();
        match msg {
            Msg::Request { number, reads, seen } => {
                let request = Request { client: src, number, reads };
                if reads && self.params.reading != Reading::Log {
                    self.read(me, request, &seen, out);
                } else {
                    self.request(me, request, out);
                }
            }
            Msg::Copy { epoch, log } => self.copy(me, src, epoch, log, out),
            Msg::Have { epoch, length } => self.have(me, src, epoch, length, out),
            Msg::Inquire { epoch } => self.inquire(me, src, epoch, out),
            Msg::Promote { epoch } => self.promote(me, epoch, out),
            Msg::Reply { .. } | Msg::Report { .. } => {}
        }
        if me.durable != before {
            self.save(me, &before, out);
        }
    }

    /// It has waited for long enough (`rpl_semi_sync_source_timeout`): what is written is answered without a backup.
    fn on_timeout(&self, _: Id, me: &mut ServerState, timer: &Timer, out: &mut Out<Commands>) {
        if *timer != Timer::FallBack {
            return;
        }
        if let Role::Primary { has_fallen_back, .. } = &mut me.role {
            *has_fallen_back = true;
            self.answer(me, out);
        }
    }
}

/// Replies to a request with the writes in `log`.
fn reply(request: Request, log: &[Request], out: &mut Out<Commands>) {
    out.send(request.client, Msg::Reply { number: request.number, answer: Writes::of(log) });
}
