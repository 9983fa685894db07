//! A client: the two phases of an operation.

use super::{Client, Cx, Deviation, Invoke, Msg, Phase, Role, Stored, Tag, Tagged};
use crate::replication::register::{Operation, Value};

impl Role for Client {
    /// A client that restarts repeats the messages of the phase in which it was.
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Stored::Client(saved)) = cx.saved() {
            self.clone_from(saved);
        }
        match self.phase {
            Phase::Idle | Phase::Done => self.wait(cx),
            Phase::Querying { .. } => self.query(cx),
            Phase::Storing { tagged, .. } => self.store(tagged, cx),
        }
    }

    fn on_timer(&mut self, _: Invoke, cx: &mut Cx) {
        let before = self.saved();
        self.invoke(cx);
        self.save(&before, cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let before = self.saved();
        match msg {
            Msg::Report { number, has } if number == self.number => self.count_report(has, cx),
            Msg::Stored { number } if number == self.number => self.count_stored(cx),
            _ => {}
        }
        self.save(&before, cx);
    }
}

impl Client {
    /// Waits to begin the next operation, if there is one.
    fn wait(&mut self, cx: &mut Cx) {
        let count = if cx.writer.contains(&cx.id()) { cx.params.writes } else { cx.params.reads };
        if self.number > count {
            self.phase = Phase::Done;
        } else {
            self.phase = Phase::Idle;
            cx.set_timer(Invoke);
        }
    }

    /// The open or next operation. Each write has a value of its own.
    fn operation(&self, cx: &Cx) -> Operation {
        match cx.writer.contains(&cx.id()) {
            true => Operation::Write(cx.index() * cx.params.writes + self.number),
            false => Operation::Read,
        }
    }

    /// Begins the operation. A single writer knows the highest tag: that of its own last write.
    fn invoke(&mut self, cx: &mut Cx) {
        cx.invoke(self.operation(cx));
        match self.operation(cx) {
            Operation::Write(value) if cx.params.writers == 1 || cx.has(Deviation::OwnCount) => {
                self.store(Tagged { tag: own_tag(self.number, cx), value }, cx);
            }
            Operation::Write(_) | Operation::Read => self.query(cx),
        }
    }

    /// Phase 1: asks the servers for their values.
    fn query(&mut self, cx: &mut Cx) {
        self.phase = Phase::querying();
        cx.broadcast(cx.server, Msg::Query { number: self.number });
    }

    /// With the answers of a majority, the highest tag is known. A writer stores its value with a higher one. A reader
    /// stores the value that it found: a majority may not have it yet, and the next read must not return an older one.
    fn count_report(&mut self, has: Tagged, cx: &mut Cx) {
        let Phase::Querying { heard, highest } = &mut self.phase else { return };
        heard.insert(cx.sender());
        if has.tag > highest.tag {
            *highest = has;
        }
        if heard.len() < needed(Deviation::AskOne, cx) {
            return;
        }

        let highest = *highest;
        match self.operation(cx) {
            Operation::Write(value) => self.store(Tagged { tag: own_tag(highest.tag.count + 1, cx), value }, cx),
            Operation::Read if cx.has(Deviation::NoWriteBack) => self.complete(highest.value, cx),
            Operation::Read => self.store(highest, cx),
        }
    }

    /// Phase 2: asks the servers to store a value.
    fn store(&mut self, tagged: Tagged, cx: &mut Cx) {
        self.phase = Phase::storing(tagged);
        cx.broadcast(cx.server, Msg::Store { number: self.number, tagged });
    }

    /// The operation returns when a majority has stored the value.
    fn count_stored(&mut self, cx: &mut Cx) {
        let Phase::Storing { heard, tagged } = &mut self.phase else { return };
        heard.insert(cx.sender());
        if heard.len() >= needed(Deviation::StoreAtOne, cx) {
            let value = tagged.value;
            self.complete(value, cx);
        }
    }

    fn complete(&mut self, value: Value, cx: &mut Cx) {
        cx.complete(value);
        self.number += 1;
        self.wait(cx);
    }

    /// Writes each phase to disk before its messages are sent. So an answer that arrives after a restart belongs to the
    /// open operation, and a write keeps its tag: with a second tag it could take effect twice.
    fn save(&self, before: &Self, cx: &mut Cx) {
        if self.saved() != *before && !cx.has(Deviation::ClientForgets) {
            cx.save_before_sending(Stored::Client(self.saved()));
        }
    }
}

/// How many servers must answer: any two majorities have one in common.
fn needed(too_few: Deviation, cx: &Cx) -> usize {
    match cx.params.servers {
        _ if cx.has(too_few) => 1,
        all if cx.has(Deviation::WaitForAll) => all,
        all => all / 2 + 1,
    }
}

/// A tag of this writer with this count: no other writer has the same.
fn own_tag(count: usize, cx: &Cx) -> Tag {
    let writer = (!cx.has(Deviation::TagWithoutWriter)).then_some(cx.id());
    Tag { count, writer }
}
