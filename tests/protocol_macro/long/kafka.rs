//! Kafka's replication in the long form, with its own saves and readings.

use std::borrow::Cow;
use std::collections::BTreeMap;

use quorate::model::{Deviations, Ids, Node, Property, Protocol, ProtocolInfo, Roster, WriteAhead};
use quorate::serde::Serialize;
use quorate::system::Evidence;
use quorate::{Actor, Id, Out};

use crate::kafka::{Choice, Deviation, Mode, Msg, Params};

const CONTROLLER: usize = 0;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
#[serde(crate = "quorate::serde")]
pub struct Disk {
    log: Vec<u8>,
    hw: usize,
    epoch: u8,
    acked: BTreeMap<u8, Vec<u8>>,
}

impl Disk {
    fn end_of(&self, last: u8) -> (u8, usize) {
        let end = self.log.iter().take_while(|epoch| **epoch <= last).count();
        (self.log[..end].last().copied().unwrap_or(0), end)
    }

    fn truncate(&mut self, end: usize) {
        self.log.truncate(end);
        self.hw = self.hw.min(end);
    }

    fn ask(&self, leader: Id, out: &mut Out<Kafka>) -> Mode {
        let Some(&last) = self.log.last() else { return self.fetch(leader, out) };
        out.send(leader, Msg::OffsetForEpoch { epoch: self.epoch, last });
        Mode::Truncating
    }

    fn fetch(&self, leader: Id, out: &mut Out<Kafka>) -> Mode {
        out.send(leader, Msg::Fetch { epoch: self.epoch, offset: self.log.len() });
        Mode::Fetching
    }

    fn advance(&mut self, ends: &BTreeMap<Id, usize>) {
        self.hw = self.hw.max(ends.values().copied().fold(self.log.len(), usize::min));
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(crate = "quorate::serde")]
pub enum State {
    Controller { epoch: u8, leader: Id, isr: Ids },
    Broker(Mode, Disk),
}

/// The protocol, and its actor.
#[derive(Clone)]
pub struct Kafka(Params, Deviations<Deviation>);

impl Kafka {
    fn brokers(&self) -> Vec<Id> {
        Id::vec_from(1..=self.0.brokers)
    }

    fn elect(&self, epoch: u8, leader: Id, isr: Ids, out: &mut Out<Self>) -> State {
        out.broadcast(&self.brokers(), &Msg::LeaderAndIsr { epoch, leader, isr });
        if usize::from(epoch) <= self.0.elections {
            let without: Ids = isr.iter().filter(|broker| *broker != leader).collect();
            let options =
                without.iter().flat_map(|leader| [Choice::Elect(leader, isr), Choice::Elect(leader, without)]);
            out.choose_random("", options.collect());
        }
        State::Controller { epoch, leader, isr }
    }

    fn receive(&self, id: Id, mode: &mut Mode, disk: &mut Disk, src: Id, msg: Msg, out: &mut Out<Self>) {
        let now = disk.epoch;
        match (&mut *mode, msg) {
            (mode, Msg::LeaderAndIsr { epoch, leader, isr }) if epoch > now || epoch == now && *mode == Mode::Idle => {
                disk.epoch = epoch;
                *mode = if leader == id {
                    out.choose_random("", vec![Choice::Produce]);
                    Mode::Leader { ends: isr.iter().filter(|broker| *broker != id).map(|broker| (broker, 0)).collect() }
                } else if self.1.has(Deviation::TruncateToHw) {
                    disk.truncate(disk.hw);
                    disk.fetch(leader, out)
                } else {
                    disk.ask(leader, out)
                };
            }
            (Mode::Leader { .. }, Msg::OffsetForEpoch { epoch, last }) if epoch == now => {
                let (found, end) = disk.end_of(last);
                out.send(src, Msg::EpochEnd { epoch, found, end });
            }
            (Mode::Truncating, Msg::EpochEnd { epoch, found, end }) if epoch == now => {
                let ((mine, my_end), once) = (disk.end_of(found), self.1.has(Deviation::OneRound));
                disk.truncate(if once { end } else { end.min(my_end) });
                *mode = if mine == found || once { disk.fetch(src, out) } else { disk.ask(src, out) };
            }
            (Mode::Leader { ends }, Msg::Fetch { epoch, offset }) if epoch == now => {
                ends.entry(src).and_modify(|end| *end = offset);
                disk.advance(ends);
                out.send(src, Msg::Records { epoch, offset, record: disk.log.get(offset).copied(), hw: disk.hw });
            }
            (Mode::Fetching, Msg::Records { epoch, offset, record, hw })
                if epoch == now && offset == disk.log.len() =>
            {
                disk.log.extend(record);
                disk.hw = hw.min(disk.log.len());
                disk.fetch(src, out);
            }
            _ => {}
        }
    }
}

/// Ends the step of a broker.
fn finish(mode: &Mode, disk: &mut Disk, before: &Disk, out: &mut Out<Kafka>) {
    if matches!(mode, Mode::Leader { .. }) && disk.hw > 0 {
        disk.acked.insert(disk.epoch, disk.log[..disk.hw].to_vec());
    }
    if disk != before {
        out.save_before_sending(disk.clone());
    }
}

impl Actor for Kafka {
    type Msg = Msg;
    type Timer = ();
    type State = State;
    type Storage = Disk;
    type Random = Choice;

    fn on_start(&self, id: Id, saved: &Option<Disk>, out: &mut Out<Self>) -> State {
        if id == Id::from(CONTROLLER) {
            return self.elect(1, self.brokers()[0], self.brokers().into_iter().collect(), out);
        }
        if saved.is_some() {
            out.send(Id::from(CONTROLLER), Msg::Register);
        }
        State::Broker(Mode::Idle, saved.clone().unwrap_or_default())
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, State>, src: Id, msg: Msg, out: &mut Out<Self>) {
        match state.to_mut() {
            &mut State::Controller { epoch, leader, isr } => out.send(src, Msg::LeaderAndIsr { epoch, leader, isr }),
            State::Broker(mode, disk) => {
                let before = disk.clone();
                self.receive(id, mode, disk, src, msg, out);
                finish(mode, disk, &before, out);
            }
        }
    }

    fn on_random(&self, _: Id, state: &mut Cow<'_, State>, choice: &Choice, out: &mut Out<Self>) {
        match (state.to_mut(), choice) {
            (&mut State::Controller { epoch, .. }, &Choice::Elect(leader, isr)) => {
                *state = Cow::Owned(self.elect(epoch + 1, leader, isr, out));
            }
            (State::Broker(mode, disk), Choice::Produce) => {
                let (before, Mode::Leader { ends }) = (disk.clone(), &*mode) else { return };
                if disk.log.iter().filter(|epoch| **epoch == disk.epoch).count() < self.0.records {
                    disk.log.push(disk.epoch);
                    disk.advance(ends);
                    out.choose_random("", vec![Choice::Produce]);
                }
                finish(mode, disk, &before, out);
            }
            _ => {}
        }
    }
}

/// Whether a node leads, and its disk.
fn read(_: &Kafka, node: &Node<'_, Kafka>) -> (bool, Disk) {
    (matches!(node.state, Some(State::Broker(Mode::Leader { .. }, _))), node.storage.cloned().unwrap_or_default())
}

impl Protocol for Kafka {
    const CARD: ProtocolInfo = ProtocolInfo::new("kafka", "Kafka's replication");
    type Params = Params;
    type Deviation = Deviation;
    type Actor = Self;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self(params, deviations))
    }

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("controller", [self.clone()]).role("broker", vec![self.clone(); self.0.brokers])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        let no_loss = Property::always("no-loss", "").by_nodes(read, |_, all| {
            let acked = |epoch: u8| all.iter().flat_map(move |(_, disk)| disk.acked.range(..=epoch));
            let mut leaders = all.iter().filter(|(leads, _)| *leads);
            let lacks = leaders.any(|(_, disk)| acked(disk.epoch).any(|(_, log)| !disk.log.starts_with(log)));
            lacks.then(|| Evidence::new("a leader lacks an acknowledged record"))
        });
        let same_prefix = Property::always("same-prefix", "").by_nodes(read, |_, all| {
            let differs = |a: &Disk, b: &Disk| a.hw <= b.hw && !b.log.starts_with(&a.log[..a.hw]);
            let found = all.iter().any(|(_, a)| all.iter().any(|(_, b)| differs(a, b)));
            found.then(|| Evidence::new("two logs differ below their high watermarks"))
        });
        let acked_twice = Property::sometimes("acked-twice", "").by_nodes(read, |_, all| {
            (all.iter().map(|(_, disk)| disk.acked.len()).sum::<usize>() > 1).then(|| Evidence::new("two epochs"))
        });
        vec![no_loss, same_prefix, acked_twice]
    }
}
