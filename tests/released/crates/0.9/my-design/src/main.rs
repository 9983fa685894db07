//! A start for your protocol: clients increment a counter by compare-and-swap. Replace it with your own.
//!
//! - `quorate check` checks the specs. So does `cargo run --release`, which first compiles quorate.
//! - `quorate check my-design --deviation blind-write` shows a lost update.
//! - `quorate explore my-design` steps through runs in the browser.
//! - `cargo doc --open -p quorate` opens the reference. The module `short` has the parts of `protocol!`.

quorate::protocol! {
    /// A counter with compare-and-swap.
    protocol Model;
    name "my-design";

    params {
        /// Number of clients, each of which adds one.
        clients = 2 in 1..=4,
    }
    deviations {
        /// The server writes without comparing the number.
        BlindWrite breaks no_lost_update,
    }

    enum Msg { Read, Number(usize), Add { expected: usize }, Added }

    role server: Server { saved number: usize }
    role client: [Client; params.clients] { added: bool }

    /// The number is at least the number of acknowledged writes.
    always no_lost_update(server, client) { client.iter().filter(|c| c.added).count() <= server.number }
    /// Each client adds one in the end.
    eventually all_add(client) { client.iter().all(|c| c.added) }
}

impl Role for Server {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Add { expected } if expected == self.number || cx.has(Deviation::BlindWrite) => {
                self.number = expected + 1;
                cx.reply(Msg::Added);
            }
            _ => cx.reply(Msg::Number(self.number)),
        }
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.send(cx.server, Msg::Read);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Number(number) => cx.reply(Msg::Add { expected: number }),
            _ => self.added = true,
        }
    }
}

quorate::main!(Model);

#[test]
fn the_protocol_meets_its_specs() {
    quorate::assert_spec!("specs", CATALOGUE);
}
