//! Initial states: empty, or a reachable state that is too deep for a small search.

use quorate::Id;

use super::{Durable, Request, Status};

quorate::choice_param! {
    /// The initial state of a run.
    pub enum Start {
        /// Server 0 is the primary, and nothing is written.
        Empty = "empty",
        /// Server 1 is the primary of epoch 2; server 0 was deposed with a write of the first client that no other has.
        Overtaken = "overtaken",
    }
}

impl Start {
    /// The epoch in which a run starts.
    pub(super) fn epoch(self) -> usize {
        match self {
            Self::Empty => 1,
            Self::Overtaken => 2,
        }
    }

    /// The role that a server believes it has.
    pub(super) fn role(self, server: Id) -> Status {
        if usize::from(server) + 1 == self.epoch() { Status::primary() } else { Status::Backup }
    }

    /// What a server has on disk.
    pub(super) fn durable(self, server: Id, servers: usize) -> Durable {
        let epoch = self.epoch();
        if epoch == 1 || usize::from(server) > 0 {
            return Durable { epoch, log_epoch: epoch, log: Vec::new() };
        }
        let write = Request { client: Id::from(servers + 1), number: 1, reads: false };
        Durable { epoch, log_epoch: 1, log: vec![write] }
    }
}
