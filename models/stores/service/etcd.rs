//! etcd with the real times of its leases, a budget of expiries, and compaction.
//!
//! A lease of 1 s lasts 2 s, because that is the server's minimum. The server looks for leases that have ended every 0.5 s,
//! so a key can outlive its lease by that much.
//!
//! In an untimed check a lease may expire at any moment, again and again. With a budget, its timer runs only from a lost
//! connection to the next renewal. Otherwise it expires only by a detour that spends the budget.

use std::fmt::{self, Display, Formatter};

use quorate::Id;

use super::{Service, Setting};
use crate::server::etcd::{Etcd, Lease, Operation, Reply, Request};
use crate::server::{Effects, Expiry, Session, Store};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Options {
    /// How many leases may expire early. With `None`, each lease of an untimed check may expire at any moment.
    pub(crate) expiries: Option<u32>,
    pub(crate) min_ttl_ms: u32,
    pub(crate) revokes_within_ms: u32,
    /// Whether the server may drop its history at any moment. By default it has no auto-compaction.
    pub(crate) compacts: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self { expiries: None, min_ttl_ms: 2000, revokes_within_ms: 500, compacts: false }
    }
}

/// A detour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(crate) enum Step {
    MissRenewal(Lease),
    Compact,
}

impl Display for Step {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::MissRenewal(lease) => write!(f, "lease {:?} expires before its renewal", lease.client),
            Self::Compact => f.write_str("compacts its history"),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Server {
    pub(crate) options: Options,
    pub(crate) setting: Setting,
    pub(crate) etcd: Etcd,
    /// The early expiries in this run.
    pub(crate) expired_count: u32,
    /// The oldest revision of the history, or 0 before the first compaction.
    pub(crate) compacted: u32,
}

impl Server {
    fn expiring(&self) -> impl Iterator<Item = Lease> {
        self.etcd.leases.iter().filter(|(_, ttl_ms)| ttl_ms.is_some()).map(|(lease, _)| *lease)
    }

    /// Whether the leases of a connected client have no timers.
    fn keeps_leases(&self) -> bool {
        self.options.expiries.is_some() && !self.setting.is_timed
    }

    fn revoking_late(&self, mut effects: Effects<Reply>) -> Effects<Reply> {
        let times = effects.timers.iter_mut().filter_map(|(_, time)| time.as_mut());
        for time in times.filter(|time| self.setting.is_timed && *time.end() > 0) {
            *time = *time.start()..=*time.end() + u64::from(self.options.revokes_within_ms);
        }
        effects
    }
}

impl Store for Server {
    type Request = Request;
    type Reply = Reply;

    fn serve(&mut self, session: Session, request: &Request) -> Effects<Reply> {
        let mut effects = match *request {
            Request::WatchFrom(_, first @ 1..) if first < self.compacted => {
                vec![(session, Reply::Compacted(self.compacted))].into()
            }
            Request::Grant(Some(ms)) => {
                self.etcd.serve(session, &Request::Grant(Some(ms.max(self.options.min_ttl_ms))))
            }
            _ => self.etcd.serve(session, request),
        };

        for (_, time) in effects.timers.iter_mut().filter(|_| self.keeps_leases()) {
            time.take_if(|time| *time.start() > 0);
        }
        self.revoking_late(effects)
    }

    fn disconnect(&mut self, session: Session) -> Effects<Reply> {
        self.etcd.disconnect(session)
    }

    fn expire(&mut self, expiry: &Expiry) -> Effects<Reply> {
        self.etcd.expire(expiry)
    }

    fn restart(&mut self) -> Effects<Reply> {
        let effects = self.etcd.restart();
        self.revoking_late(effects)
    }

    fn has_session(&self, session: Session) -> bool {
        self.etcd.has_session(session)
    }

    fn changes_since(&self, before: &Self) -> String {
        self.etcd.changes_since(&before.etcd)
    }
}

impl Service for Server {
    type Step = Step;

    fn setting(&self) -> &Setting {
        &self.setting
    }

    fn is_read(&self, request: &Request) -> bool {
        let Request::Txn { success, failure, .. } = request else { return false };
        success.iter().chain(failure).all(|operation| matches!(operation, Operation::Get(_)))
    }

    fn lose(&mut self, client: Id) -> Effects<Reply> {
        let released = self.expiring().filter(|lease| self.keeps_leases() && lease.client == client);
        Effects { timers: released.map(|lease| (Expiry::Lease(lease), Some(0..=0))).collect(), ..Effects::default() }
    }

    fn detours(&self) -> Vec<Step> {
        let has_budget = self.options.expiries.is_some_and(|most| self.expired_count < most);
        let has_old_revisions = self.etcd.history.is_some() && self.compacted.max(1) < self.etcd.revision;

        let expiries = self.expiring().filter(|_| has_budget).map(Step::MissRenewal);
        expiries.chain((self.options.compacts && has_old_revisions).then_some(Step::Compact)).collect()
    }

    fn take(&mut self, step: &Step) -> Option<Effects<Reply>> {
        Some(match *step {
            Step::MissRenewal(lease) => {
                self.expired_count += 1;
                self.expire(&Expiry::Lease(lease))
            }
            Step::Compact => {
                self.compacted = self.etcd.revision;
                Effects::default()
            }
        })
    }
}
