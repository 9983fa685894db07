//! A server: what it does as a primary and as a backup.

use std::collections::{BTreeMap, BTreeSet};

use quorate::Id;
use serde::Serialize;

use super::{Cx, Deviation, Durable, Mode, Msg, Position, Reading, Request, Role, Server, Stored, Timer, Writes};

/// The role that a server believes it has.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Status {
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

impl Status {
    pub(super) fn primary() -> Self {
        Self::Primary { have: BTreeMap::new(), answered: 0, has_fallen_back: false }
    }
}

impl Role for Server {
    /// A server always restarts as a backup.
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Stored::Server(durable)) = cx.saved() {
            *self = Self { durable: durable.clone(), role: Status::Backup };
        }
        cx.save(Stored::Server(self.durable.clone()));
    }

    /// Dispatches a message to its handler.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let before = self.durable.clone();
        match msg {
            Msg::Request { number, reads, seen } => {
                let request = Request { client: cx.sender(), number, reads };
                if reads && cx.params.reading != Reading::Log {
                    self.read(request, &seen, cx);
                } else {
                    self.request(request, cx);
                }
            }
            Msg::Copy { epoch, log } => self.copy(epoch, log, cx),
            Msg::Have { epoch, length } => self.have(epoch, length, cx),
            Msg::Inquire { epoch } => self.inquire(epoch, cx),
            Msg::Promote { epoch } => self.promote(epoch, cx),
            Msg::Reply { .. } | Msg::Report { .. } => {}
        }
        if self.durable != before {
            self.save(&before, cx);
        }
    }

    /// It has waited for long enough (`rpl_semi_sync_source_timeout`): what is written is answered without a backup.
    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        if timer != Timer::FallBack {
            return;
        }
        if let Status::Primary { has_fallen_back, .. } = &mut self.role {
            *has_fallen_back = true;
            self.answer(cx);
        }
    }
}

impl Server {
    /// Saves the state before the server acknowledges it.
    fn save(&self, before: &Durable, cx: &mut Cx) {
        let mut saved = self.durable.clone();
        if self.role == Status::Backup && cx.has(Deviation::AckUnsaved) {
            saved.log = before.log.clone();
        }
        cx.save_before_sending(Stored::Server(saved));
    }

    /// Answers a read locally, if this server is eligible. Terry et al.: a session may use a server that has all the
    /// writes that it has seen.
    fn read(&self, request: Request, seen: &BTreeSet<Request>, cx: &mut Cx) {
        let answers = match cx.params.reading {
            Reading::Log => false,
            Reading::Primary => self.role != Status::Backup,
            Reading::Anywhere => true,
            Reading::Sticky => usize::from(request.client) % cx.params.servers == usize::from(cx.id()),
            Reading::AtLeast if cx.has(Deviation::CountSeen) => {
                Writes::of(&self.durable.log).iter().count() >= seen.len()
            }
            Reading::AtLeast => seen.iter().all(|write| self.durable.log.contains(write)),
        };
        if answers {
            reply(request, &self.durable.log, cx);
        }
    }

    /// Handles a request, if this server is eligible.
    fn request(&mut self, request: Request, cx: &mut Cx) {
        let is_known = self.durable.log.contains(&request) && !cx.has(Deviation::WriteAgain);
        if self.role != Status::Backup && !is_known {
            self.durable.log.push(request);
            self.send_log(cx);
            self.answer(cx);
        }
    }

    fn send_log(&self, cx: &mut Cx) {
        cx.broadcast(cx.peers(), Msg::Copy { epoch: self.durable.epoch, log: self.durable.log.clone() });
    }

    /// The primary answers the requests that enough backups have acknowledged for the mode.
    fn answer(&mut self, cx: &mut Cx) {
        let Status::Primary { have, answered, has_fallen_back } = &mut self.role else { return };
        let needed = match cx.params.mode {
            _ if *has_fallen_back => 0,
            Mode::Asynchronous => 0,
            Mode::SemiSynchronous => 1,
            Mode::Synchronous => cx.peers().len(),
        };
        let log = &self.durable.log;
        while *answered < log.len() && have.values().filter(|length| **length > *answered).count() >= needed {
            *answered += 1;
            reply(log[*answered - 1], &log[..*answered], cx);
        }
        if cx.params.falls_back && *answered < log.len() {
            cx.set_timer(Timer::FallBack);
        } else {
            cx.cancel_timer(Timer::FallBack);
        }
    }

    /// A backup adopts the log of its primary. A sender with a lower epoch is a deposed primary.
    fn copy(&mut self, epoch: usize, log: Vec<Request>, cx: &mut Cx) {
        if epoch < self.durable.epoch && !cx.has(Deviation::NoFencing) {
            return;
        }
        let Durable { epoch: known, log_epoch, log: mine } = &mut self.durable;
        if epoch > *known {
            self.role = Status::Backup;
            *known = epoch;
        }
        let is_further = (epoch, log.len()) > (*log_epoch, mine.len());
        if is_further && !(cx.has(Deviation::KeepOwnLog) && mine.len() >= log.len()) {
            (*log_epoch, *mine) = (epoch, log);
        }
        cx.reply(Msg::Have { epoch, length: mine.len() });
    }

    /// Handles the acknowledgement of a backup.
    fn have(&mut self, epoch: usize, length: usize, cx: &mut Cx) {
        if epoch != self.durable.epoch {
            return;
        }
        if let Status::Primary { have, has_fallen_back, .. } = &mut self.role {
            let known = have.entry(cx.sender()).or_default();
            *known = length.max(*known);
            *has_fallen_back &= *known < self.durable.log.len();
        }
        self.answer(cx);
    }

    /// A new epoch begins: the old primary steps down.
    fn inquire(&mut self, epoch: usize, cx: &mut Cx) {
        if epoch <= self.durable.epoch {
            return;
        }
        self.durable.epoch = epoch;
        self.role = Status::Backup;
        let position = Position { epoch: self.durable.log_epoch, length: self.durable.log.len() };
        cx.reply(Msg::Report { epoch, position });
    }

    /// The new primary sends its log to all servers, including deposed primaries, and answers the requests in it.
    fn promote(&mut self, epoch: usize, cx: &mut Cx) {
        if epoch != self.durable.epoch || self.role != Status::Backup {
            return;
        }
        self.role = Status::primary();
        self.durable.log_epoch = epoch;
        self.send_log(cx);
        self.answer(cx);
    }
}

/// Replies to a request with the writes in `log`.
fn reply(request: Request, log: &[Request], cx: &mut Cx) {
    cx.send(request.client, Msg::Reply { number: request.number, answer: Writes::of(log) });
}
