//! A counter on a server. Clients read it, and increment it by compare-and-swap.
//!
//! `bin/first.rs` is a first version, which loses updates. This one repairs it.

quorate::protocol! {
    /// A counter with compare-and-swap.
    pub protocol Counter;
    modelled "A server with a number on its disk, and clients that add one each";
    left_out "Timeouts: a client whose message is lost waits indefinitely";

    params {
        /// Number of clients, each of which adds one.
        clients = 2 in 1..=4,
    }
    deviations {
        /// The server writes without comparing the number.
        BlindWrite breaks no_lost_update,
        /// The server does not read its disk after a crash.
        NoRecovery breaks no_lost_update,
    }

    enum Msg { Read, Number(usize), Write { expected: usize }, Written, Stale(usize) }

    role server: Server { saved number: usize }
    role client: [Client; params.clients] { added: bool, retried: bool }

    /// The number is at least the number of acknowledged writes.
    always no_lost_update(server, client) { client.iter().filter(|c| c.added).count() <= server.number }
    /// When no step is possible, every write is acknowledged.
    no_deadlock all_add(client) { client.iter().all(|c| c.added) }
    /// The server refuses a write, because another client was faster.
    sometimes somebody_retries(client) { client.iter().any(|c| c.retried) }
}

impl Role for Server {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.has(Deviation::NoRecovery) {
            self.number = 0;
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Read => cx.reply(Msg::Number(self.number)),
            Msg::Write { expected } if expected == self.number || cx.has(Deviation::BlindWrite) => {
                self.number = expected + 1;
                cx.reply(Msg::Written);
            }
            Msg::Write { .. } => cx.reply(Msg::Stale(self.number)),
            _ => {}
        }
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.send(cx.server, Msg::Read);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Number(number) => cx.reply(Msg::Write { expected: number }),
            Msg::Stale(number) => {
                self.retried = true;
                cx.reply(Msg::Write { expected: number });
            }
            Msg::Written => self.added = true,
            _ => {}
        }
    }
}

/// The protocols of this crate.
pub const CATALOGUE: &[&dyn quorate::cluster::Entry] = &[quorate::cluster::entry::<Counter>()];
