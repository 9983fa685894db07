//! A client: the two phases of an operation.

use std::collections::BTreeSet;

use quorate::model::{Deviations, Gather, Role, WriteAhead};
use quorate::{Id, Out};
use stateright::actor::model_timeout;

use super::message::{Invoke, Msg, Tag, Tagged};
use super::stored::{ClientState, Commands, Phase, Stored};
use super::{Deviation, Params};
use crate::replication::register::{Operation, Value};

/// A client, which has one operation open at a time.
#[derive(Clone, Debug)]
pub struct Client {
    pub(super) id: Id,
    pub(super) servers: Vec<Id>,
    pub(super) params: Params,
    pub(super) deviations: Deviations<Deviation>,
}

impl Client {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    fn writes(&self) -> bool {
        usize::from(self.id) < self.params.servers + self.params.writers
    }

    /// The operation with this number.
    pub(super) fn operation(&self, number: usize) -> Operation {
        let writer = usize::from(self.id) - self.params.servers;
        if self.writes() { Operation::Write(writer * self.params.writes + number) } else { Operation::Read }
    }

    /// Waits to begin the operation with this number.
    fn wait(&self, number: usize, out: &mut Out<Commands>) -> ClientState {
        let count = if self.writes() { self.params.writes } else { self.params.reads };
        if number > count {
            return ClientState { number, phase: Phase::Done };
        }
        out.set_timer(Invoke, model_timeout());
        ClientState { number, phase: Phase::Idle }
    }

    /// Begins the operation. A single writer knows the highest tag: that of its own last write.
    fn invoke(&self, number: usize, out: &mut Out<Commands>) -> ClientState {
        let is_alone = self.params.writers == 1;
        match self.operation(number) {
            Operation::Write(value) if is_alone || self.breaks(Deviation::OwnCount) => {
                self.store(number, Tagged { tag: self.tag(number), value }, out)
            }
            Operation::Write(_) | Operation::Read => self.query(number, out),
        }
    }

    fn query(&self, number: usize, out: &mut Out<Commands>) -> ClientState {
        out.broadcast(&self.servers, &Msg::Query { number });
        ClientState { number, phase: Phase::querying() }
    }

    /// Writes each phase to disk before its messages are sent. So an answer that arrives after a restart belongs to the
    /// open operation, and a write keeps its tag: with a second tag it could take effect twice.
    fn save(&self, before: &ClientState, after: &ClientState, out: &mut Out<Commands>) {
        if after.saved() != before.saved() && !self.breaks(Deviation::ClientForgets) {
            out.save_before_sending(Stored::Client(after.saved()));
        }
    }

    /// Handles an answer to the open operation; `None` if it belongs to another one. Also returns the result of the
    /// operation when it finishes.
    pub(super) fn receive(
        &self,
        me: &ClientState,
        src: Id,
        msg: &Msg,
        out: &mut Out<Commands>,
    ) -> Option<(ClientState, Option<Value>)> {
        match (&me.phase, msg) {
            (Phase::Querying { heard, highest }, Msg::Report { number, has }) if *number == me.number => {
                let heard = with(heard, src);
                let highest = if has.tag > highest.tag { *has } else { *highest };
                if heard.len() < self.needed(Deviation::AskOne) {
                    return Some((ClientState { phase: Phase::Querying { heard, highest }, ..*me }, None));
                }
                Some(self.queried(me.number, highest, out))
            }
            (Phase::Storing { heard, tagged }, Msg::Stored { number }) if *number == me.number => {
                let heard = with(heard, src);
                let tagged = *tagged;
                if heard.len() < self.needed(Deviation::StoreAtOne) {
                    return Some((ClientState { phase: Phase::Storing { heard, tagged }, ..*me }, None));
                }
                Some((self.wait(me.number + 1, out), Some(tagged.value)))
            }
            _ => None,
        }
    }

    /// How many servers must answer: any two majorities have one in common.
    fn needed(&self, too_few: Deviation) -> usize {
        match self.servers.len() {
            _ if self.breaks(too_few) => 1,
            all if self.breaks(Deviation::WaitForAll) => all,
            all => all / 2 + 1,
        }
    }

    /// The highest tag is known. A writer stores its value with a higher one. A reader stores the value that it found:
    /// a majority may not have it yet, and the next read must not return an older one.
    fn queried(&self, number: usize, highest: Tagged, out: &mut Out<Commands>) -> (ClientState, Option<Value>) {
        match self.operation(number) {
            Operation::Write(value) => {
                let tag = self.tag(highest.tag.count + 1);
                (self.store(number, Tagged { tag, value }, out), None)
            }
            Operation::Read if self.breaks(Deviation::NoWriteBack) => (self.wait(number + 1, out), Some(highest.value)),
            Operation::Read => (self.store(number, highest, out), None),
        }
    }

    fn store(&self, number: usize, tagged: Tagged, out: &mut Out<Commands>) -> ClientState {
        out.broadcast(&self.servers, &Msg::Store { number, tagged });
        ClientState { number, phase: Phase::storing(tagged) }
    }

    /// A tag of this writer with this count: no other writer has the same.
    fn tag(&self, count: usize) -> Tag {
        let writer = Some(self.id).filter(|_| !self.breaks(Deviation::TagWithoutWriter));
        Tag { count, writer }
    }
}

impl Role for Client {
    type Commands = Commands;
    type State = ClientState;

    /// A client that restarts repeats the messages of the phase in which it was.
    fn on_start(&self, _: Id, saved: Option<&Stored>, out: &mut Out<Commands>) -> ClientState {
        let Some(Stored::Client(ClientState { number, phase })) = saved else { return self.wait(1, out) };
        match phase {
            Phase::Idle | Phase::Done => self.wait(*number, out),
            Phase::Querying { .. } => self.query(*number, out),
            Phase::Storing { tagged, .. } => self.store(*number, *tagged, out),
        }
    }

    fn on_msg(&self, _: Id, me: &mut ClientState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        if let Some((after, _)) = self.receive(me, src, &msg, out) {
            self.save(me, &after, out);
            *me = after;
        }
    }

    fn on_timeout(&self, _: Id, me: &mut ClientState, Invoke: &Invoke, out: &mut Out<Commands>) {
        let after = self.invoke(me.number, out);
        self.save(me, &after, out);
        *me = after;
    }
}

fn with(heard: &BTreeSet<Id>, one: Id) -> BTreeSet<Id> {
    heard.iter().copied().chain([one]).gather()
}
