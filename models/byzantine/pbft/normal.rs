//! Normal-case operation, section 4.2.

use quorate::Id;

use super::{Certificate, Cx, Deviation, Msg, Phase, Replica, Request, Seq, Slot};

impl Replica {
    /// `H`, section 4.3: the low water mark, which is the last stable checkpoint, plus the paper's k.
    pub(super) fn high_mark(&self, cx: &Cx) -> Seq {
        self.stable + cx.params.window
    }

    /// The primary gives each free sequence number between the water marks to a request that has none. It may choose
    /// the order: here successive primaries choose differently.
    pub(super) fn propose(&mut self, cx: &mut Cx) {
        if cx.primary_of(self.view) != cx.id() {
            return;
        }
        for seq in self.stable + 1..=cx.params.numbers.min(self.high_mark(cx)) {
            let is_used = |request: &Request| {
                self.executed.contains(request) || self.slots.values().any(|slot| slot.request == *request)
            };
            let mut requests = Request::OF_CLIENTS.into_iter().cycle().skip(self.view).take(Request::OF_CLIENTS.len());
            if !self.slots.contains_key(&seq)
                && let Some(request) = requests.find(|request| !is_used(request))
            {
                self.slots.insert(seq, Slot { request, phase: Phase::PrePrepared });
                self.say(Msg::PrePrepare(Certificate { seq, view: self.view, request }), cx);
            }
        }
    }

    /// A backup accepts a pre-prepare of its view's primary if it has accepted no other for the number, the number is
    /// between the water marks, and a client has signed the request.
    pub(super) fn pre_prepare(&mut self, src: Id, told: Certificate, cx: &mut Cx) {
        let is_of_view = self.hears(told.view, cx) && src == cx.primary_of(told.view);
        let is_free = !self.slots.contains_key(&told.seq) || cx.has(Deviation::AcceptTwo);
        let is_signed = told.request != Request::Forged || cx.has(Deviation::RequestNotSigned);
        let is_below = told.seq <= self.high_mark(cx) || cx.has(Deviation::AcceptAbove);
        if is_of_view && is_free && told.seq > self.stable && is_below && is_signed {
            self.accept(told, cx);
        }
    }

    /// A backup accepts a pre-prepare and multicasts its prepare.
    pub(super) fn accept(&mut self, told: Certificate, cx: &mut Cx) {
        let slot = Slot { request: told.request, phase: Phase::PrePrepared };
        if self.slots.insert(told.seq, slot) != Some(slot) && cx.primary_of(told.view) != cx.id() {
            self.prepares.insert((told, cx.id()));
            self.say(Msg::Prepare(told), cx);
            self.prepared(told.seq, 0, cx);
        }
    }

    /// A prepare of a backup counts if this replica has accepted the same request; one that arrives earlier waits. A
    /// prepare of a past view may be evidence for a certificate that another replica presents.
    pub(super) fn prepare(&mut self, told: Certificate, cx: &mut Cx) {
        if self.hears(told.view, cx) {
            let slot = self.slots.get(&told.seq).filter(|slot| slot.phase == Phase::PrePrepared);
            if let Some(request) = slot.map(|slot| slot.request)
                && (told.request == request || cx.has(Deviation::DigestNotChecked))
            {
                self.prepares.insert((Certificate { request, ..told }, cx.sender()));
                self.prepared(told.seq, 0, cx);
            }
        } else if self.is_evidence(told, cx) {
            self.prepares.insert((told, cx.sender()));
        }
    }

    /// `prepared(m, v, n, i)`: the pre-prepare and 2f prepares of different backups, of which `lies` come from liars.
    pub(super) fn prepared(&mut self, seq: Seq, lies: usize, cx: &mut Cx) {
        let Some(slot) = self.slots.get(&seq).copied().filter(|slot| slot.phase == Phase::PrePrepared) else { return };
        let told = Certificate { seq, view: self.view, request: slot.request };
        let count = self.prepares.iter().filter(|(prepare, _)| *prepare == told).count() + lies;
        let mut needed = cx.params.quorum() - 1;
        if cx.has(Deviation::PrepareQuorumSmall) {
            needed -= 1;
        }
        if count < needed {
            return;
        }
        self.slots.insert(seq, Slot { phase: Phase::Prepared, ..slot });
        self.certificates.insert(told);
        // The certificate replaces the prepares.
        self.prepares.retain(|(prepare, _)| *prepare != told);
        self.say(Msg::Commit(told), cx);
        self.committed_local(seq, 0, cx);
    }

    /// A commit counts if this replica has prepared the same request. An earlier one waits.
    pub(super) fn commit(&mut self, told: Certificate, cx: &mut Cx) {
        let is_prepared = self.slots.get(&told.seq) == Some(&Slot { request: told.request, phase: Phase::Prepared });
        if self.hears(told.view, cx) && is_prepared {
            self.commits.insert((told, cx.sender()));
            self.committed_local(told.seq, 0, cx);
        }
    }

    /// `committed-local(m, v, n, i)`: prepared, and 2f + 1 commits, its own included.
    pub(super) fn committed_local(&mut self, seq: Seq, lies: usize, cx: &mut Cx) {
        let Some(slot) = self.slots.get(&seq).copied().filter(|slot| slot.phase == Phase::Prepared) else { return };
        let count = 1 + self.commits.iter().filter(|(commit, _)| commit.seq == seq).count() + lies;
        let mut needed = cx.params.quorum();
        if cx.has(Deviation::CommitQuorumSmall) {
            needed -= 1;
        }
        if cx.has(Deviation::ExecuteOnPrepared) {
            needed = 1;
        }
        if count < needed {
            return;
        }
        self.slots.insert(seq, Slot { phase: Phase::Committed, ..slot });
        self.commits.retain(|(commit, _)| commit.seq != seq);
        self.committed.entry((seq, slot.request)).or_insert(self.view);
        self.execute(cx);
    }

    /// Executes committed requests in sequence order, and replies to the clients.
    pub(super) fn execute(&mut self, cx: &mut Cx) {
        for seq in self.executed.len() + 1..=cx.params.numbers {
            let next = self.committed.keys().find(|(committed, _)| *committed == seq).map(|(_, request)| *request);
            let Some(request) = next else {
                if cx.has(Deviation::ExecuteWithGap) {
                    continue;
                }
                return;
            };
            // Section 4.1: a request that was executed is answered again and not executed.
            let is_again = self.executed.contains(&request) && !cx.has(Deviation::ExecuteAgain);
            self.executed.push(if is_again { Request::Null } else { request });
            self.reply(request, cx);
            self.take_checkpoint(cx);
        }
    }

    /// Sends the position of a request to its client, if that client is modelled.
    fn reply(&self, request: Request, cx: &mut Cx) {
        let client = Request::OF_CLIENTS.iter().position(|other| *other == request);
        let place = self.executed.iter().position(|other| *other == request);
        if let (Some(client), Some(place)) = (client.filter(|client| *client < cx.params.clients), place) {
            cx.send(Id::from(cx.params.replicas + client), Msg::Reply(place + 1));
        }
    }
}
