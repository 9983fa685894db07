//! Calls, and whether they are linearizable.

quorate::protocol! {
    /// A register with a primary and a backup. A client writes, and then reads the backup.
    pub protocol Register;
    deviations { EarlyAck breaks linearizable }
    network Fifo;

    enum Op { Write(u8), Read }
    enum Msg { Call(Op), Return(u8), Copy(u8), Copied }
    #[derive(Default)]
    struct Cell(u8);
    calls Cell;

    role primary: Primary { value: u8 }
    role backup: Backup { value: u8 }
    role client: Client { has_read: bool }

    always linearizable(history) { history.is_linearizable(Cell::default()) }
    always_possible finishes(client) { client.has_read }
}

impl Sequential for Cell {
    type Operation = Op;
    type Answer = u8;

    fn apply(&mut self, op: &Op) -> u8 {
        if let Op::Write(value) = op {
            self.0 = *value;
        }
        self.0
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.invoke(Op::Write(7));
        cx.send(cx.primary, Msg::Call(Op::Write(7)));
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Return(value) = msg else { return };
        cx.complete(value);
        self.has_read = cx.sender() == cx.backup;
        if !self.has_read {
            cx.invoke(Op::Read);
            cx.send(cx.backup, Msg::Call(Op::Read));
        }
    }
}

impl Role for Primary {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Msg::Call(Op::Write(value)) = msg {
            self.value = value;
            cx.send(cx.backup, Msg::Copy(value));
        }
        if (msg == Msg::Copied) != cx.has(Deviation::EarlyAck) {
            cx.send(cx.client, Msg::Return(self.value));
        }
    }
}

impl Role for Backup {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Copy(value) = msg else { return cx.reply(Msg::Return(self.value)) };
        self.value = value;
        cx.reply(Msg::Copied);
    }
}
