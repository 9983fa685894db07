//! The database: the effects of requests, and a record of each client's last request.

use quorate::Id;

use super::{Cx, Database, Deviation, Effect, Msg, RequestId, Role, Stored};

impl Database {
    /// Executes a forwarded request unless it was already executed (RIFL 3.2). A client has one open request, so only
    /// its last one needs a record, and older ones are stale.
    fn execute(&mut self, server: Id, client: Id, id: RequestId, cx: &mut Cx) {
        // One table for all servers.
        let table = cx.has(Deviation::LocalRecords).then_some(server);
        let last = self.records.get(&(table, client)).copied().unwrap_or_default();
        let is_older = id < last && !cx.has(Deviation::TakeOlder);
        let is_known = is_older || id == last;
        let number = id.number;
        if is_known && !cx.has(Deviation::NoRecords) {
            return cx.send(server, Msg::Executed { client, number });
        }
        self.records.insert((table, client), id);
        if cx.has(Deviation::RecordFirst) {
            return cx.send(cx.id(), Msg::Write { server, client, number });
        }
        self.write(server, client, number, cx);
    }

    /// Saves the effect of a request before it reports it.
    fn write(&mut self, server: Id, client: Id, number: usize, cx: &mut Cx) {
        self.take_effect(client, number, cx);
        cx.save(Stored::Database(self.saved(cx)));
        cx.send(server, Msg::Executed { client, number });
    }

    fn take_effect(&mut self, client: Id, number: usize, cx: &Cx) {
        let effects = self.effects.entry(client).or_default();
        match cx.params.effect {
            Effect::Put if effects.last() == Some(&number) => {}
            Effect::Add | Effect::Put => effects.push(number),
        }
    }

    /// The effect and its record survive a crash together.
    fn saved(&self, cx: &Cx) -> Database {
        let mut saved = self.clone();
        if cx.has(Deviation::VolatileRecords) {
            saved.records.clear();
        }
        saved
    }
}

impl Role for Database {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Stored::Database(saved)) = cx.saved() {
            self.clone_from(saved);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Execute { client, id } => self.execute(cx.sender(), client, id, cx),
            Msg::Write { server, client, number } => self.write(server, client, number, cx),
            Msg::Request(_) | Msg::Reply { .. } | Msg::Executed { .. } => {}
        }
    }
}
