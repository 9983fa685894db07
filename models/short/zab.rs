//! Zab, the atomic broadcast of ZooKeeper: each leader brings a quorum to one history, and then extends it.
//!
//! Why it works. A server accepts each epoch at most once, and a leader needs a majority, so an epoch has at most one
//! leader. A server that accepts an epoch reports its history, and takes nothing more from earlier epochs. A
//! transaction is delivered only when a majority has it. The two majorities share a server, so the new leader finds
//! every delivered transaction in the most recent of the reported histories. It copies that history to a majority
//! before it delivers or proposes anything. So what it has left out can never return: any later leader finds a history
//! of this epoch or a later one, and prefers it. Within an epoch, followers accept transactions in the leader's order.
//!
//! Rules are named as in the paper: l.1.1 is the first step of the leader in phase 1, and f.1.1 that of a follower. A
//! leader is also its own follower, and handles its messages to itself at once.
//!
//! Not modelled: clients and the state machine (a request has only a name, and a new leader proposes its
//! transactions at once), the election (a candidate may announce itself at any moment, and a server follows the last
//! one that it hears), heartbeats, sending only a part of a history, and joining an epoch again (l.3.3 and l.3.4). A
//! leader sends to all servers, so a slow one catches up, but one that restarts waits for the next leader.
//! Connections do not break, but safety also holds with `--network duplicating`. `elections` bounds the runs.
//!
//! In a run, `e2` is epoch 2, `2.1` is the zxid of its first transaction, and `[1.1, 2.1]` is a history.
//!
//! ```text
//! quorate check zab -p servers=5 --property agreement
//! quorate check zab -p requests=2 --network duplicating --property agreement --property primary-order
//! quorate check zab --deviation own-history --property agreement  # violates agreement
//! ```

quorate::protocol! {
    /// Zab, with discovery, synchronisation and broadcast.
    pub protocol Zab;
    source "Junqueira, Reed and Serafini, Zab: High-performance broadcast for primary-backup systems (2011), \
            sections III and IV, https://doi.org/10.1109/DSN.2011.5958223";
    network Fifo;

    params {
        /// The number of servers.
        servers = 3 in 2..=7,
        /// How many servers, from the first on, try to lead.
        candidates = 2 in 1..=7,
        /// The number of attempts to lead, which the candidates share evenly.
        elections = 2 in 1..=9,
        /// The number of transactions that each leader proposes.
        requests = 1 in 1..=4,
    }
    require params.candidates <= params.servers, "each candidate is a server: lower `candidates`";
    deviations {
        /// Quorums are one server too small.
        Minority breaks agreement,
        /// A server accepts the same epoch from a second leader.
        AcceptEpochTwice breaks leadership,
        /// A server does not save the epoch that it has accepted.
        AcceptedEpochLost breaks leadership,
        /// A leader keeps its own history.
        OwnHistory breaks agreement,
        /// A leader takes any history of the latest epoch.
        PickByEpochOnly breaks agreement,
        /// A leader takes the history with the latest transaction, whatever its epoch.
        PickByZxidOnly breaks primary_integrity,
        /// A leader delivers its initial history before a quorum has it.
        SkipSync breaks primary_integrity,
        /// A leader waits until all servers have its initial history.
        SyncAll breaks establishes,
        /// A follower keeps its own history if that is longer than the leader's.
        NoTruncate breaks agreement,
        /// A server does not save its history.
        HistoryLost breaks agreement,
        /// A server acknowledges the proposals of a leader that it has left.
        AcceptOldEpoch breaks agreement,
        /// A follower accepts a proposal although it lacks the one before.
        AcceptGap breaks primary_order,
        /// A leader commits without a quorum.
        CommitAlone breaks agreement,
        /// A leader waits until all servers have a transaction.
        AwaitAllAcks breaks progress,
        /// A leader does not announce its commits.
        DeliverAlone breaks all_deliver,
    }

    type Epoch = usize; // from 1
    /// Numbers a transaction. The counter starts at 1 in each epoch.
    #[derive(Copy)]
    struct Zxid { epoch: Epoch, counter: usize }
    /// A request is named after the server that took it, and its number there. So no two are equal, under any zxid.
    #[derive(Copy)]
    struct Txn { zxid: Zxid, request: (Id, usize) }
    /// The paper calls it a history.
    type Log = Vec<Txn>;

    enum Msg {
        /// The oracle of the paper names the sender as the leader.
        Elected,
        CEpoch { accepted_epoch: Epoch },
        NewEpoch { epoch: Epoch },
        AckEpoch { epoch: Epoch, current_epoch: Epoch, log: Log },
        NewLeader { epoch: Epoch, log: Log },
        AckLeader { epoch: Epoch },
        CommitLeader { epoch: Epoch },
        Propose(Txn),
        Ack(Zxid),
        Commit(Zxid),
    }
    enum Timer { Election }
    /// What a leader waits for. `from` has the servers that have answered.
    enum Awaited {
        CEpoch { from: Ids, latest: Epoch },
        AckEpoch { from: Ids, best_epoch: Epoch, best_log: Log },
        AckLeader { from: Ids },
        /// For each proposal that is not yet committed.
        Acks(BTreeMap<Zxid, Ids>),
    }
    /// The last step that a follower has taken with its leader.
    enum Stage { Connected, Promised, Synchronised, Broadcast }

    role server: [Server; params.servers] {
        /// f.p in the paper: the last epoch that it has accepted.
        saved accepted_epoch: Epoch,
        /// f.a in the paper: the last epoch whose initial history it has taken.
        saved current_epoch: Epoch,
        saved log: Log,
        /// How often it has tried to lead. It only bounds the runs.
        saved attempts: usize,
        /// How many requests it has taken. It is saved only to tell them apart.
        saved taken: usize,
        /// How many transactions of its log it has delivered.
        delivered: usize,
        following: Option<(Id, Stage)>,
        leading: Option<Awaited>,
    }

    enum Fact {
        /// A leader has selected the initial history of its epoch.
        Selected { epoch: Epoch, leader: Id },
        /// A leader begins to broadcast, and has delivered `log`.
        Established { epoch: Epoch, log: Log },
        /// All that one server has delivered so far.
        Delivered(Log),
    }
    history BTreeSet<Fact>;

    // The guarantees of section III.

    /// All servers deliver the same sequence of transactions. The paper calls this agreement and total order.
    always agreement(history) -> Option<Evidence> {
        let mut places = pairs(deliveries(history)).flat_map(|(a, b)| a.iter().zip(b).zip(1..));
        let ((a, b), place) = places.find(|((a, b), _)| a != b)?;
        Some(Evidence::new(format!("{a} is delivered in place {place}, and so is {b}")))
    }
    /// The transactions of an epoch are delivered in order, without gaps, and before those of later epochs.
    always primary_order(history) -> Option<Evidence> {
        let mut steps = deliveries(history).flat_map(|log| (0..log.len()).map(|ix| (&log[..ix], log[ix])));
        let (before, txn) =
            steps.find(|(before, txn)| before.last() > Some(txn) || txn.zxid != next_zxid(before, txn.zxid.epoch))?;
        let place = before.last().map_or("first".to_owned(), |last| format!("directly after {last}"));
        Some(Evidence::new(format!("{txn} is delivered {place}")))
    }
    /// Before a leader broadcasts, it has delivered each transaction of an earlier epoch that is ever delivered.
    always primary_integrity(history) -> Option<Evidence> {
        history.iter().find_map(|fact| {
            let Fact::Established { epoch, log } = fact else { return None };
            let txn = deliveries(history).flatten().find(|txn| txn.zxid.epoch < *epoch && !log.contains(txn))?;
            Some(Evidence::new(format!("{txn} is delivered, and the leader of epoch {epoch} begins without it")))
        })
    }
    /// No epoch has two leaders. So a zxid names one transaction.
    always leadership(history) -> Option<Evidence> {
        pairs(history).find_map(|facts| match facts {
            (Fact::Selected { epoch, leader: a }, Fact::Selected { epoch: other, leader: b }) if epoch == other => {
                Some(Evidence::new(format!("{a:?} leads epoch {epoch}, and so does {b:?}")))
            }
            _ => None,
        })
    }

    // The promises of progress. They are about a leader that a quorum follows.

    /// In the end, that leader has established its epoch.
    no_deadlock establishes(server, protocol) {
        server.iter().filter(|s| s.leading.is_some() && !s.is_established()).all(|leader| {
            !protocol.is_quorum(server.iter().filter(|s| s.leader() == Some(leader.id())).map(|s| s.id()).collect())
        })
    }
    /// In the end, if it has established its epoch, it has proposed and delivered its transactions.
    no_deadlock progress(server, protocol) {
        server.iter().filter(|s| s.is_established()).all(|leader| {
            let last = Zxid { epoch: leader.accepted_epoch, counter: protocol.params.requests };
            !protocol.is_quorum(server.iter().filter(|s| s.leader() == Some(leader.id())).map(|s| s.id()).collect())
                || leader.last_delivered() == Some(last)
        })
    }
    /// In the end, its followers have delivered as much as it has.
    no_deadlock all_deliver(server, protocol) {
        server.iter().filter(|s| s.is_established()).all(|leader| {
            let followers = Vec::from_iter(server.iter().filter(|s| s.leader() == Some(leader.id())));
            !protocol.is_quorum(followers.iter().map(|s| s.id()).collect())
                || followers.iter().all(|s| s.last_delivered() == leader.last_delivered())
        })
    }
    /// Every server delivers a transaction.
    sometimes delivered(server) { server.iter().all(|s| s.delivered > 0) }
    /// Transactions of two epochs are delivered.
    sometimes next_epoch_delivers(history) {
        pairs(deliveries(history).flatten()).any(|(a, b)| a.zxid.epoch != b.zxid.epoch)
    }

    // These patterns name every field, so that a run does not hide one that you add.
    labels {
        message {
            Msg::CEpoch { accepted_epoch } => "CEpoch e{accepted_epoch}",
            Msg::NewEpoch { epoch } => "NewEpoch e{epoch}",
            Msg::AckEpoch { epoch, current_epoch, log } => ("AckEpoch e{epoch}, {} of e{current_epoch}", zxids(log)),
            Msg::NewLeader { epoch, log } => ("NewLeader e{epoch}, {}", zxids(log)),
            Msg::AckLeader { epoch } => "AckLeader e{epoch}",
            Msg::CommitLeader { epoch } => "CommitLeader e{epoch}",
            Msg::Propose(Txn { zxid, request }) => "Propose {zxid} = {request:?}",
            Msg::Ack(zxid) => "Ack {zxid}",
            Msg::Commit(zxid) => "Commit {zxid}",
            msg => "{msg:?}",
        }
        note { (State::Server(before), State::Server(after)) => after.note(before) }
    }

    impl {
        /// A real node repeats what a crash has lost.
        fn assumes_reliable_links(&self) -> bool {
            true
        }
    }
}

impl Zab {
    fn is_quorum(&self, servers: Ids) -> bool {
        2 * (servers.len() + usize::from(self.has(Deviation::Minority))) > self.params.servers
    }
}

// The properties call these methods. So they read only the results, and the searches can skip more states.
impl Server {
    fn leader(&self) -> Option<Id> {
        self.following.map(|(leader, _)| leader)
    }

    fn is_established(&self) -> bool {
        matches!(self.leading, Some(Awaited::Acks(_)))
    }

    fn last_delivered(&self) -> Option<Zxid> {
        self.log.iter().take(self.delivered).next_back().map(|txn| txn.zxid)
    }
}

impl Role for Server {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.has(Deviation::AcceptedEpochLost) {
            self.accepted_epoch = self.current_epoch;
        }
        if cx.has(Deviation::HistoryLost) {
            self.log.clear();
        }
        self.set_election_timer(cx);
    }

    fn on_timer(&mut self, Timer::Election: Timer, cx: &mut Cx) {
        self.attempts += 1;
        self.set_election_timer(cx);
        self.leading = Some(Awaited::CEpoch { from: Ids::EMPTY, latest: 0 });
        self.send_to_all(Msg::Elected, cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::CEpoch { .. } | Msg::AckEpoch { .. } | Msg::AckLeader { .. } | Msg::Ack(_) => {
                self.lead(cx.sender(), msg, cx);
            }
            _ => self.follow(cx.sender(), msg, cx),
        }
    }
}

// Section IV: the follower.
impl Server {
    fn follow(&mut self, leader: Id, msg: Msg, cx: &mut Cx) {
        let stage = self.following.filter(|(id, _)| *id == leader).map(|(_, stage)| stage);
        match (stage, msg) {
            // f.1.1: leave the old leader, and report the last accepted epoch to the new one.
            (_, Msg::Elected) => {
                self.leading.take_if(|_| leader != cx.id());
                self.answer(leader, Stage::Connected, Msg::CEpoch { accepted_epoch: self.accepted_epoch }, cx);
            }
            // f.1.2: accept only a later epoch, and report the history.
            (Some(Stage::Connected), Msg::NewEpoch { epoch }) => {
                if epoch > self.accepted_epoch || epoch == self.accepted_epoch && cx.has(Deviation::AcceptEpochTwice) {
                    self.accepted_epoch = epoch;
                    let ack = Msg::AckEpoch { epoch, current_epoch: self.current_epoch, log: self.log.clone() };
                    self.answer(leader, Stage::Promised, ack, cx);
                } else {
                    self.following = None;
                }
            }
            // f.2.1: take the initial history and its epoch, in one save.
            (Some(Stage::Promised), Msg::NewLeader { epoch, log }) if epoch == self.accepted_epoch => {
                self.current_epoch = epoch;
                if !(cx.has(Deviation::NoTruncate) && self.log.len() > log.len()) {
                    self.log = log;
                }
                self.answer(leader, Stage::Synchronised, Msg::AckLeader { epoch }, cx);
            }
            // f.2.2: deliver the initial history.
            (Some(Stage::Synchronised), Msg::CommitLeader { epoch }) if epoch == self.accepted_epoch => {
                self.following = Some((leader, Stage::Broadcast));
                self.deliver(self.log.len(), cx);
            }
            // f.3.2: accept proposals in order. The paper relies on its connections for that, and needs no test.
            (Some(Stage::Broadcast), Msg::Propose(txn))
                if txn.zxid == next_zxid(&self.log, self.accepted_epoch) || cx.has(Deviation::AcceptGap) =>
            {
                self.log.push(txn);
                self.answer(leader, Stage::Broadcast, Msg::Ack(txn.zxid), cx);
            }
            (None, Msg::Propose(txn)) if cx.has(Deviation::AcceptOldEpoch) => cx.reply(Msg::Ack(txn.zxid)),
            // f.3.3: deliver a committed transaction, after all before it.
            (Some(Stage::Broadcast), Msg::Commit(zxid)) => {
                if let Some(ix) = self.log.iter().position(|accepted| accepted.zxid == zxid) {
                    self.deliver(ix + 1, cx);
                }
            }
            _ => {}
        }
    }

    /// Enters the next stage, and answers the leader.
    fn answer(&mut self, leader: Id, stage: Stage, msg: Msg, cx: &mut Cx) {
        self.following = Some((leader, stage));
        if leader == cx.id() { self.lead(leader, msg, cx) } else { cx.send(leader, msg) }
    }

    /// Delivers the first `count` transactions of the log.
    fn deliver(&mut self, count: usize, cx: &mut Cx) {
        self.delivered = self.delivered.max(count);
        if count > 0 {
            cx.record(Fact::Delivered(self.log[..count].to_vec()));
        }
    }
}

// Section IV: the leader. It is the first to accept its own epoch, so that is `accepted_epoch`.
impl Server {
    fn lead(&mut self, follower: Id, msg: Msg, cx: &mut Cx) {
        let Some(awaited) = &mut self.leading else { return };
        match (awaited, msg) {
            // l.1.1: propose an epoch that is later than any that a quorum has accepted.
            (Awaited::CEpoch { from, latest }, Msg::CEpoch { accepted_epoch }) => {
                from.insert(follower);
                *latest = accepted_epoch.max(*latest);
                if cx.is_quorum(*from) {
                    let epoch = *latest + 1;
                    self.leading = Some(Awaited::AckEpoch { from: Ids::EMPTY, best_epoch: 0, best_log: Log::new() });
                    self.send_to_all(Msg::NewEpoch { epoch }, cx);
                }
            }
            // l.1.2 and l.2.1: select the most recent history of a quorum, and propose it as the initial one.
            (Awaited::AckEpoch { from, best_epoch, best_log }, Msg::AckEpoch { epoch, current_epoch, log })
                if epoch == self.accepted_epoch =>
            {
                if from.is_empty() || recency(current_epoch, &log, cx) > recency(*best_epoch, best_log, cx) {
                    *best_epoch = current_epoch;
                    *best_log = log;
                }
                from.insert(follower);
                if cx.is_quorum(*from) {
                    let log = if cx.has(Deviation::OwnHistory) { self.log.clone() } else { best_log.clone() };
                    cx.record(Fact::Selected { epoch, leader: cx.id() });
                    self.leading = Some(Awaited::AckLeader { from: Ids::EMPTY });
                    self.send_to_all(Msg::NewLeader { epoch, log }, cx);
                }
            }
            // l.2.2: commit the initial history when a quorum has it.
            (Awaited::AckLeader { from }, Msg::AckLeader { epoch }) if epoch == self.accepted_epoch => {
                from.insert(follower);
                let awaits_more = cx.has(Deviation::SyncAll) && from.len() < cx.params.servers;
                if cx.is_quorum(*from) && !awaits_more || cx.has(Deviation::SkipSync) {
                    cx.record(Fact::Established { epoch, log: self.log.clone() });
                    self.leading = Some(Awaited::Acks(BTreeMap::new()));
                    self.send_to_all(Msg::CommitLeader { epoch }, cx);
                    for _ in 0..cx.params.requests {
                        self.propose(cx);
                    }
                }
            }
            // l.3.2: commit a transaction when a quorum has it. That quorum also has all before it.
            (Awaited::Acks(open), Msg::Ack(zxid)) => {
                let Some(from) = open.get_mut(&zxid) else { return };
                from.insert(follower);
                let awaits_more = cx.has(Deviation::AwaitAllAcks) && from.len() < cx.params.servers;
                if cx.is_quorum(*from) && !awaits_more || cx.has(Deviation::CommitAlone) {
                    open.retain(|later, _| *later > zxid);
                    if cx.has(Deviation::DeliverAlone) {
                        return self.follow(cx.id(), Msg::Commit(zxid), cx);
                    }
                    self.send_to_all(Msg::Commit(zxid), cx);
                }
            }
            _ => {}
        }
    }

    /// l.3.1: proposes the next transaction, without waiting for those before it.
    fn propose(&mut self, cx: &mut Cx) {
        let Some(Awaited::Acks(open)) = &mut self.leading else { return };
        let zxid = next_zxid(&self.log, self.accepted_epoch);
        open.insert(zxid, Ids::EMPTY);
        self.taken += 1;
        self.send_to_all(Msg::Propose(Txn { zxid, request: (cx.id(), self.taken) }), cx);
    }

    fn send_to_all(&mut self, msg: Msg, cx: &mut Cx) {
        cx.broadcast(cx.peers(), msg.clone());
        self.follow(cx.id(), msg, cx);
    }

    fn set_election_timer(&self, cx: &mut Cx) {
        let Params { candidates, elections, .. } = cx.params;
        if cx.index() < candidates && self.attempts * candidates + cx.index() < elections {
            cx.set_timer(Timer::Election);
        }
    }
}

/// Orders histories: the later current epoch wins, and then the later last transaction.
fn recency(current_epoch: Epoch, log: &[Txn], cx: &Cx) -> (Epoch, Option<Zxid>) {
    let epoch = if cx.has(Deviation::PickByZxidOnly) { 0 } else { current_epoch };
    (epoch, last_zxid(log).filter(|_| !cx.has(Deviation::PickByEpochOnly)))
}

fn last_zxid(log: &[Txn]) -> Option<Zxid> {
    log.last().map(|txn| txn.zxid)
}

/// The zxid of the next transaction of an epoch, behind those in a log.
fn next_zxid(log: &[Txn], epoch: Epoch) -> Zxid {
    Zxid { epoch, counter: log.iter().filter(|txn| txn.zxid.epoch == epoch).count() + 1 }
}

fn deliveries(history: &BTreeSet<Fact>) -> impl Iterator<Item = &Log> {
    history.iter().filter_map(|fact| if let Fact::Delivered(log) = fact { Some(log) } else { None })
}

// The words of a run.
impl Server {
    /// What a step has changed. With `None`, quorate picks a field.
    fn note(&self, before: &Self) -> Option<String> {
        let mut parts = Vec::new();
        if let Some(leader) = self.leader().filter(|leader| before.leader() != Some(*leader)) {
            parts.push(format!("follows {leader:?}"));
        }
        if self.accepted_epoch != before.accepted_epoch {
            parts.push(format!("accepts e{}", self.accepted_epoch));
        }
        if self.is_established() && !before.is_established() {
            parts.push(format!("establishes e{}", self.current_epoch));
        }
        if self.current_epoch != before.current_epoch {
            parts.push(format!("takes {} in e{}", zxids(&self.log), self.current_epoch));
        } else if self.log != before.log {
            parts.push(format!("log {}", zxids(&self.log)));
        }
        if let Some(zxid) = self.last_delivered().filter(|_| self.delivered > before.delivered) {
            parts.push(format!("delivers up to {zxid}"));
        }
        (!parts.is_empty()).then(|| parts.join(", "))
    }
}

fn zxids(log: &[Txn]) -> String {
    format!("[{}]", Vec::from_iter(log.iter().map(|txn| txn.zxid.to_string())).join(", "))
}

impl std::fmt::Display for Zxid {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { epoch, counter } = self;
        write!(f, "{epoch}.{counter}")
    }
}

impl std::fmt::Display for Txn {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { zxid, request: (server, number) } = self;
        write!(f, "request {number} of {server:?} with zxid {zxid}")
    }
}
