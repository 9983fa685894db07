//! Replication with a changing set of in-sync replicas, as in Kafka: does an acknowledged record survive a failover?
//!
//! A controller keeps the leader, its *epoch*, and the in-sync replicas (ISR). Followers fetch from the leader. The
//! leader acknowledges a record when every member of the ISR has it: the *high watermark* has then passed it. The
//! controller elects only members of the ISR. So no majority is needed, and everything rests on one invariant: **each
//! member of the controller's ISR has every acknowledged record.** Three rules keep it:
//!
//! 1. The leader changes the ISR through the controller, which compares a version. Until the answer arrives, the leader
//!    waits for the members of both the old and the new set.
//! 2. A follower joins only when it has reached the high watermark and the start of the leader's epoch. A new leader's
//!    high watermark can lag behind what its predecessor has acknowledged.
//! 3. A follower's high watermark lags too, so it must not truncate to that. It asks the leader where its last epoch
//!    ends, and repeats that until both know the same epoch.
//!
//! **Source.** Kafka's [design](https://kafka.apache.org/documentation/#replication). Commit 57de67db22e for rule 1,
//! 70c51633f2f for rule 2, and 0baea2ac135 (KIP-101) and 9679c44d2b5 (KIP-279) for rule 3, all in
//! [apache/kafka](https://github.com/apache/kafka).

use std::collections::BTreeMap;

use quorate::model::{Ids, Node};
use quorate::short::Member;
use quorate::system::Evidence;
use quorate::{Envelope, Id};

quorate::protocol! {
    /// Replication with in-sync replicas.
    pub(crate) protocol InSyncReplicas;
    source "Kafka's design, https://kafka.apache.org/documentation/#replication; KIP-101, KIP-279 and KAFKA-7128";
    modelled "one partition with acks=all: fetching, the high watermark, elections by a controller, followers that \
              leave and join the in-sync replicas, truncation by leader epochs, restarts, unclean elections";
    left_out "the replication of the controller; its failure detector, so an election may happen at any moment; \
              min.insync.replicas, which only refuses writes; producers and consumers; writes that are not synced; \
              timeouts of requests, so a lost message stops its follower";

    params {
        /// Number of brokers.
        brokers = 2 in 2..=4,
        /// How many brokers, from the first on, are in sync at the start; 0 for all.
        in_sync = 0 in 0..=4,
        /// How often the controller elects another leader.
        elections = 1 in 0..=4,
        /// Number of records that each leader takes in its epoch.
        records = 1 in 1..=3,
        /// The last epoch whose leader takes records; 0 for no limit.
        write_epochs = 0 in 0..=4,
        /// How often each leader removes a follower from the in-sync replicas, in its epoch.
        shrinks = 1 in 0..=2,
        /// Whether the controller may elect a broker that is not in sync.
        unclean = false,
    }
    require params.in_sync <= params.brokers, "`in_sync` must not exceed `brokers`";
    deviations {
        /// A follower truncates its log to its own high watermark.
        TruncateToWatermark breaks no_loss,
        /// A follower truncates to the offset that the leader names, and does not compare the epoch of that offset.
        TruncateByOffset breaks same_prefix,
        /// A follower joins the in-sync replicas at the high watermark, even before the start of the leader's epoch.
        JoinBeforeEpochStart breaks no_loss,
        /// The leader stops waiting for a follower before the controller has removed it.
        ShrinkAtOnce breaks no_loss,
        /// The leader starts waiting for a follower only when it learns that the controller has added it.
        ExpandLate breaks no_loss,
        /// The controller accepts a change of the in-sync replicas for an outdated version.
        NoVersionCheck breaks no_loss,
        /// The leader acknowledges a record as soon as it has it, as with `acks=1`.
        AckAlone breaks no_loss,
        /// A follower does not ask again if its new leader has not heard of the election yet.
        NoRetry breaks converges,
    }

    /// A log has the epoch of each record. An epoch has one leader, so the offset and the epoch identify a record.
    type Log = Vec<u8>;
    /// What the controller decides. Each change raises the version.
    #[derive(Copy, Default)]
    struct Partition { version: u8, epoch: u8, leader: Id, isr: Ids }
    enum Msg {
        Register,
        LeaderAndIsr(Partition),
        AlterIsr { version: u8, isr: Ids },
        /// Where does the epoch `last` end?
        OffsetForEpoch { epoch: u8, last: u8 },
        /// The leader's greatest epoch up to that one is `found`, and ends before `end`.
        EpochEnd { epoch: u8, found: u8, end: usize },
        Fetch { epoch: u8, offset: usize },
        Records { epoch: u8, offset: usize, record: Option<u8>, watermark: usize },
        NotLeader { epoch: u8 },
    }
    enum Choice { Elect(Id, Ids), Produce, Remove(Id) }
    struct Leading {
        version: u8,
        isr: Ids,
        /// The in-sync replicas that it has asked the controller for.
        proposed: Option<Ids>,
        /// How much of its log each follower is known to have, if any.
        ends: BTreeMap<Id, usize>,
        shrinks: usize,
    }
    enum Mode { #[default] Idle, Leading(Leading), Truncating, Fetching }

    role controller: Controller { saved partition: Partition, saved elections: usize }
    role broker: [Broker; params.brokers] {
        mode: Mode,
        saved epoch: u8,
        saved log: Log,
        saved watermark: usize,
        /// Only for properties: what it has acknowledged in each epoch.
        saved acked: BTreeMap<u8, Log>,
    }

    /// A leader has every record that was acknowledged in its epoch or an earlier one.
    always no_loss(broker) -> Option<Evidence> {
        broker.iter().filter(|b| matches!(b.mode, Mode::Leading(_))).find_map(|leader| {
            let mut acked = broker.iter().flat_map(|b| b.acked.range(..=leader.epoch));
            let (epoch, lost) = acked.find(|(_, acked)| !leader.log.starts_with(acked))?;
            let id = leader.id();
            let now = leader.epoch;
            let log = &leader.log;
            Some(Evidence::new(format!(
                "the log {lost:?} was acknowledged in epoch {epoch}, and {id:?} leads in epoch {now} with {log:?}"
            )))
        })
    }
    /// Two brokers have the same records below both their high watermarks.
    always same_prefix(broker) -> Option<Evidence> {
        let mut pairs = broker.iter().flat_map(|one| broker.iter().map(move |other| (one, other)));
        let (one, other) = pairs.find(|(a, b)| a.watermark <= b.watermark && !b.log.starts_with(&a.log[..a.watermark]))?;
        let [one, other] = [one, other].map(|b| format!("{:?} has committed {:?}", b.id(), &b.log[..b.watermark]));
        Some(Evidence::new(format!("{one}, and {other}")))
    }
    /// If all brokers stay up, all are in sync in the end, and have committed the same log.
    eventually_always converges(controller, broker) {
        let is_settled = broker.iter().all(|b| b.log == broker[0].log && b.watermark == b.log.len());
        broker.iter().any(|b| !b.is_up()) || is_settled && controller.partition.isr.len() == broker.len()
    }
    /// A record is acknowledged after an election.
    sometimes failover(broker) { broker.iter().any(|b| b.acked.keys().any(|epoch| *epoch > 1)) }
    /// Two logs have different records at one offset.
    sometimes diverged(broker) {
        broker.iter().any(|a| broker.iter().any(|b| a.log.iter().zip(&b.log).any(|(one, other)| one != other)))
    }
    /// A leader asks to add a follower to the in-sync replicas.
    sometimes rejoins(broker) {
        broker.iter().any(|b| matches!(&b.mode, Mode::Leading(l) if l.proposed.is_some_and(|isr| isr.len() > l.isr.len())))
    }

    /// The first leader does not crash.
    assume first_leader_stays_up(broker) { broker[0].is_up() }

    impl {
        /// A real follower fetches again and again. The model leaves those repeats out.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        /// A broker ignores every message of an epoch that it has left, and the controller every outdated change.
        fn is_stale(&self, node: &Node<'_, Member<Self>>, message: &Envelope<Msg>) -> bool {
            match (node.storage, &message.msg) {
                (Some(Saved::Controller { partition, .. }), Msg::AlterIsr { version, .. }) => {
                    *version < partition.version && !self.has(Deviation::NoVersionCheck)
                }
                (Some(Saved::Broker { epoch: now, .. }), msg) => msg.epoch().is_some_and(|epoch| epoch < *now),
                _ => false,
            }
        }
    }

    labels {
        message {
            Msg::Register => "is back",
            Msg::LeaderAndIsr(Partition { epoch, leader, isr, .. }) => "{leader:?} leads epoch {epoch}, ISR {isr:?}",
            Msg::AlterIsr { isr, .. } => "change the ISR to {isr:?}",
            Msg::OffsetForEpoch { last, .. } => "where does epoch {last} end?",
            Msg::EpochEnd { found, end, .. } => "epoch {found} ends at offset {end}",
            Msg::Fetch { epoch, offset } => "fetch from {offset}, epoch {epoch}",
            Msg::Records { record: Some(record), watermark, .. } => "a record of epoch {record}, watermark {watermark}",
            Msg::Records { watermark, .. } => "no records, watermark {watermark}",
            Msg::NotLeader { epoch } => "does not lead epoch {epoch} yet",
        }
        choice {
            Choice::Elect(leader, isr) => "elects {leader:?}, ISR {isr:?}",
            Choice::Produce => "takes a record",
            Choice::Remove(follower) => "{follower:?} is too slow",
        }
        note {
            (State::Broker(before), State::Broker(after)) => Some(after.news_since(before)),
            _ => Some(String::new()),
        }
    }
}

impl Msg {
    fn epoch(&self) -> Option<u8> {
        match *self {
            Self::LeaderAndIsr(Partition { epoch, .. })
            | Self::OffsetForEpoch { epoch, .. }
            | Self::EpochEnd { epoch, .. }
            | Self::Fetch { epoch, .. }
            | Self::Records { epoch, .. }
            | Self::NotLeader { epoch } => Some(epoch),
            Self::Register | Self::AlterIsr { .. } => None,
        }
    }
}

impl Role for Controller {
    fn on_start(&mut self, cx: &mut Cx) {
        if self.partition.epoch == 0 {
            let count = if cx.params.in_sync == 0 { cx.params.brokers } else { cx.params.in_sync };
            self.begin_epoch(cx.broker[0], cx.broker[..count].iter().copied().collect(), cx);
        }
        self.offer_elections(cx);
    }

    fn on_choice(&mut self, choice: Choice, cx: &mut Cx) {
        let Choice::Elect(leader, isr) = choice else { return };
        self.elections += 1;
        self.begin_epoch(leader, isr, cx);
        self.offer_elections(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Partition { version: now, leader, isr, .. } = self.partition;
        match msg {
            // The leader has forgotten which change it has asked for. The new version cancels it.
            Msg::Register if cx.sender() == leader => self.begin_epoch(leader, isr, cx),
            Msg::Register => cx.reply(Msg::LeaderAndIsr(self.partition)),
            Msg::AlterIsr { version, isr } if version == now || cx.has(Deviation::NoVersionCheck) => {
                (self.partition.version, self.partition.isr) = (now + 1, isr);
                cx.reply(Msg::LeaderAndIsr(self.partition));
                self.offer_elections(cx);
            }
            // The sender of an outdated change learns of the new epoch like all brokers.
            _ => {}
        }
    }
}

impl Controller {
    fn begin_epoch(&mut self, leader: Id, isr: Ids, cx: &mut Cx) {
        let Partition { version, epoch, .. } = self.partition;
        self.partition = Partition { version: version + 1, epoch: epoch + 1, leader, isr };
        cx.broadcast(cx.broker, Msg::LeaderAndIsr(self.partition));
    }

    /// The old leader stays in sync if it is replaced by plan, and leaves if it seems to have failed.
    fn offer_elections(&self, cx: &mut Cx) {
        let Partition { leader, isr, .. } = self.partition;
        let others = without(isr, leader);
        let clean = others.iter().flat_map(|next| [isr, others].map(|isr| Choice::Elect(next, isr)));
        let stale = cx.broker.iter().filter(|next| cx.params.unclean && !isr.contains(**next));
        let all: Vec<Choice> = clean.chain(stale.map(|next| Choice::Elect(*next, Ids::EMPTY.with(*next)))).collect();
        cx.choose(if self.elections < cx.params.elections { all } else { Vec::new() });
    }
}

fn without(ids: Ids, gone: Id) -> Ids {
    ids.iter().filter(|id| *id != gone).collect()
}

impl Role for Broker {
    fn on_start(&mut self, cx: &mut Cx) {
        if self.epoch > 0 {
            cx.send(cx.controller, Msg::Register);
        }
    }

    fn on_choice(&mut self, choice: Choice, cx: &mut Cx) {
        let Mode::Leading(leading) = &mut self.mode else { return };
        match choice {
            Choice::Remove(follower) => {
                leading.shrinks -= 1;
                leading.propose(without(leading.isr, follower), cx);
            }
            Choice::Produce | Choice::Elect(..) => self.log.push(self.epoch),
        }
        self.settle(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let now = self.epoch;
        let src = cx.sender();
        let epoch_start = self.end_of(now.saturating_sub(1)).1;
        match (&mut self.mode, msg) {
            (_, Msg::LeaderAndIsr(partition)) if partition.epoch > now => self.enter(partition, cx),
            (Mode::Idle, Msg::LeaderAndIsr(partition)) if partition.epoch == now && partition.leader != cx.id() => {
                self.enter(partition, cx);
            }
            (Mode::Leading(leading), Msg::LeaderAndIsr(partition))
                if partition.epoch == now && partition.version > leading.version =>
            {
                (leading.version, leading.isr, leading.proposed) = (partition.version, partition.isr, None);
            }
            (Mode::Leading(_), Msg::OffsetForEpoch { epoch, last }) if epoch == now => {
                let (found, end) = self.end_of(last);
                cx.reply(Msg::EpochEnd { epoch, found, end });
            }
            (Mode::Leading(leading), Msg::Fetch { epoch, offset }) if epoch == now => {
                leading.ends.extend((offset > 0).then_some((src, offset)));
                // Rule 2.
                let is_in_epoch = offset >= epoch_start || cx.has(Deviation::JoinBeforeEpochStart);
                if leading.proposed.is_none() && !leading.isr.contains(src) && offset >= self.watermark && is_in_epoch {
                    leading.propose(leading.isr.with(src), cx);
                }
                self.settle(cx);
                let record = self.log.get(offset).copied();
                let watermark = self.watermark;
                return cx.reply(Msg::Records { epoch, offset, record, watermark });
            }
            (_, Msg::OffsetForEpoch { epoch, .. } | Msg::Fetch { epoch, .. }) if epoch > now => {
                cx.reply(Msg::NotLeader { epoch });
            }
            (Mode::Truncating | Mode::Fetching, Msg::NotLeader { epoch })
                if epoch == now && !cx.has(Deviation::NoRetry) =>
            {
                self.ask(src, cx);
            }
            (Mode::Truncating, Msg::EpochEnd { epoch, found, end }) if epoch == now => {
                // Rule 3.
                let (own, own_end) =
                    if cx.has(Deviation::TruncateByOffset) { (found, end) } else { self.end_of(found) };
                self.truncate(end.min(own_end), own == found);
                self.ask(src, cx);
            }
            (Mode::Fetching, Msg::Records { epoch, offset, record, watermark })
                if epoch == now && offset == self.log.len() =>
            {
                self.log.extend(record);
                self.watermark = watermark.min(self.log.len());
                self.ask(src, cx);
            }
            _ => return,
        }
        self.settle(cx);
    }
}

impl Leading {
    fn propose(&mut self, isr: Ids, cx: &mut Cx) {
        self.proposed = Some(isr);
        cx.send(cx.controller, Msg::AlterIsr { version: self.version, isr });
    }

    /// Rule 1: the controller has one of the two sets.
    fn awaited(&self, cx: &Cx) -> Ids {
        match self.proposed {
            _ if cx.has(Deviation::AckAlone) => Ids::EMPTY,
            Some(fewer) if fewer.len() < self.isr.len() && cx.has(Deviation::ShrinkAtOnce) => fewer,
            Some(proposed) if !cx.has(Deviation::ExpandLate) => self.isr.union(proposed),
            _ => self.isr,
        }
    }
}

impl Broker {
    /// The greatest epoch in the log up to `last`, or 0, and the offset at which it ends.
    fn end_of(&self, last: u8) -> (u8, usize) {
        let end = self.log.iter().take_while(|epoch| **epoch <= last).count();
        (self.log[..end].last().copied().unwrap_or(0), end)
    }

    fn enter(&mut self, Partition { version, epoch, leader, isr }: Partition, cx: &mut Cx) {
        self.epoch = epoch;
        if leader == cx.id() {
            let shrinks = cx.params.shrinks;
            self.mode = Mode::Leading(Leading { version, isr, proposed: None, ends: BTreeMap::new(), shrinks });
            return;
        }
        match cx.has(Deviation::TruncateToWatermark) {
            true => self.truncate(self.watermark, true),
            false => self.truncate(self.log.len(), false),
        }
        self.ask(leader, cx);
    }

    fn truncate(&mut self, end: usize, is_final: bool) {
        self.log.truncate(end);
        self.watermark = self.watermark.min(end);
        self.mode = if is_final || self.log.is_empty() { Mode::Fetching } else { Mode::Truncating };
    }

    fn ask(&self, leader: Id, cx: &mut Cx) {
        let epoch = self.epoch;
        match (&self.mode, self.log.last()) {
            (Mode::Truncating, Some(&last)) => cx.send(leader, Msg::OffsetForEpoch { epoch, last }),
            _ => cx.send(leader, Msg::Fetch { epoch, offset: self.log.len() }),
        }
    }

    /// A leader raises its high watermark, and opens the choices that it has now.
    fn settle(&mut self, cx: &mut Cx) {
        let Mode::Leading(leading) = &self.mode else { return cx.choose([]) };
        let end = |follower| leading.ends.get(&follower).copied().unwrap_or(0);
        let reached = without(leading.awaited(cx), cx.id()).iter().map(end).fold(self.log.len(), usize::min);
        if reached > self.watermark {
            self.watermark = reached;
            self.acked.insert(self.epoch, self.log[..reached].to_vec());
        }
        let writes = cx.params.write_epochs == 0 || usize::from(self.epoch) <= cx.params.write_epochs;
        let has_room = writes && self.log.iter().filter(|epoch| **epoch == self.epoch).count() < cx.params.records;
        let may_shrink = leading.shrinks > 0 && leading.proposed.is_none();
        let removals = without(leading.isr, cx.id()).iter().filter(|_| may_shrink).map(Choice::Remove);
        cx.choose(removals.chain(has_room.then_some(Choice::Produce)));
    }

    fn news_since(&self, before: &Self) -> String {
        if self.log.len() < before.log.len() {
            format!("truncates to {:?}", self.log)
        } else if self.acked != before.acked {
            format!("acknowledges {:?}", &self.log[..self.watermark])
        } else if self.log != before.log {
            format!("log {:?}", self.log)
        } else {
            String::new()
        }
    }
}
