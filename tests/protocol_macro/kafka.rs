//! Kafka's replication with leader epochs (KIP-101, KIP-279). `acked` is only for properties.

quorate::protocol! {
    pub protocol Kafka;
    params { brokers = 2 in 2..=3, elections = 1 in 1..=200, records = 1 in 1..=3 }
    deviations { TruncateToHw breaks no_loss, OneRound breaks same_prefix }
    enum Msg {
        Register,
        LeaderAndIsr { epoch: u8, leader: Id, isr: Ids },
        OffsetForEpoch { epoch: u8, last: u8 },
        EpochEnd { epoch: u8, found: u8, end: usize },
        Fetch { epoch: u8, offset: usize },
        Records { epoch: u8, offset: usize, record: Option<u8>, hw: usize },
    }
    enum Choice { Elect(Id, Ids), Produce }
    enum Mode { #[default] Idle, Leader { ends: BTreeMap<Id, usize> }, Truncating, Fetching }
    role controller: Controller { epoch: u8, leader: Id, isr: Ids }
    role broker: [Broker; params.brokers] {
        mode: Mode, saved log: Vec<u8>, saved hw: usize, saved epoch: u8, saved acked: BTreeMap<u8, Vec<u8>>
    }
    always no_loss(broker) {
        broker.iter().filter(|b| matches!(b.mode, Mode::Leader { .. })).all(|b| {
            broker.iter().flat_map(|a| a.acked.range(..=b.epoch)).all(|(_, log)| b.log.starts_with(log))
        })
    }
    always same_prefix(broker) {
        broker.iter().all(|a| broker.iter().all(|b| a.hw > b.hw || b.log.starts_with(&a.log[..a.hw])))
    }
    sometimes acked_twice(broker) { broker.iter().map(|b| b.acked.len()).sum::<usize>() > 1 }
}
use Msg::*;

impl Role for Controller {
    fn on_start(&mut self, cx: &mut Cx) {
        self.on_choice(Choice::Elect(cx.broker[0], cx.broker.iter().copied().collect()), cx);
    }

    fn on_choice(&mut self, choice: Choice, cx: &mut Cx) {
        let Choice::Elect(leader, isr) = choice else { return };
        *self = Self { epoch: self.epoch + 1, leader, isr };
        cx.broadcast(cx.broker, LeaderAndIsr { epoch: self.epoch, leader, isr });
        if usize::from(self.epoch) <= cx.params.elections {
            let without: Ids = isr.iter().filter(|b| *b != leader).collect();
            cx.choose(without.iter().flat_map(|leader| [isr, without].map(|isr| Choice::Elect(leader, isr))));
        }
    }

    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        cx.reply(LeaderAndIsr { epoch: self.epoch, leader: self.leader, isr: self.isr });
    }
}

impl Broker {
    fn end_of(&self, last: u8) -> (u8, usize) {
        let end = self.log.iter().take_while(|e| **e <= last).count();
        (self.log[..end].last().copied().unwrap_or(0), end)
    }

    /// Truncates the log. Then it fetches, or with `asks` it first asks where its last epoch ends.
    fn follow(&mut self, leader: Id, end: usize, asks: bool, cx: &mut Cx) {
        self.log.truncate(end);
        self.hw = self.hw.min(end);
        let (epoch, last) = (self.epoch, self.log.last().copied().filter(|_| asks));
        self.mode = if last.is_some() { Mode::Truncating } else { Mode::Fetching };
        cx.send(leader, last.map_or(Fetch { epoch, offset: self.log.len() }, |last| OffsetForEpoch { epoch, last }));
    }

    fn advance(&mut self) {
        let Mode::Leader { ends } = &self.mode else { return };
        self.hw = self.hw.max(ends.values().copied().fold(self.log.len(), usize::min));
        self.acked.extend((self.hw > 0).then(|| (self.epoch, self.log[..self.hw].to_vec())));
    }
}

impl Role for Broker {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.broadcast((self.epoch > 0).then_some(cx.controller), Register);
    }

    fn on_choice(&mut self, _: Choice, cx: &mut Cx) {
        let produced = self.log.iter().filter(|e| **e == self.epoch).count();
        if matches!(self.mode, Mode::Leader { .. }) && produced < cx.params.records {
            self.log.push(self.epoch);
            self.advance();
            cx.choose([Choice::Produce]);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let (now, src) = (self.epoch, cx.sender());
        match (&mut self.mode, msg) {
            (mode, LeaderAndIsr { epoch, leader, isr }) if epoch > now || epoch == now && *mode == Mode::Idle => {
                self.epoch = epoch;
                if leader != cx.id() {
                    let asks = !cx.has(Deviation::TruncateToHw);
                    return self.follow(leader, if asks { self.log.len() } else { self.hw }, asks, cx);
                }
                self.mode = Mode::Leader { ends: isr.iter().filter(|b| *b != leader).map(|b| (b, 0)).collect() };
                self.acked.extend((self.hw > 0).then(|| (epoch, self.log[..self.hw].to_vec())));
                cx.choose([Choice::Produce]);
            }
            (Mode::Leader { .. }, OffsetForEpoch { epoch, last }) if epoch == now => {
                let (found, end) = self.end_of(last);
                cx.reply(EpochEnd { epoch, found, end });
            }
            (Mode::Truncating, EpochEnd { epoch, found, end }) if epoch == now => {
                let ((mine, my_end), once) = (self.end_of(found), cx.has(Deviation::OneRound));
                self.follow(src, if once { end } else { end.min(my_end) }, mine != found && !once, cx);
            }
            (Mode::Leader { ends }, Fetch { epoch, offset }) if epoch == now => {
                ends.entry(src).and_modify(|end| *end = offset);
                self.advance();
                cx.reply(Records { epoch, offset, record: self.log.get(offset).copied(), hw: self.hw });
            }
            (Mode::Fetching, Records { epoch, offset, record, hw }) if epoch == now && offset == self.log.len() => {
                self.log.extend(record);
                self.hw = hw.min(self.log.len());
                self.follow(src, self.log.len(), false, cx);
            }
            _ => {}
        }
    }
}
