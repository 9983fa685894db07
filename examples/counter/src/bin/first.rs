quorate::protocol! {
    /// A counter that loses updates.
    protocol FirstCounter;
    params { clients = 2 in 1..=4 }
    enum Msg { Read, Number(usize), Write(usize), Written }
    role server: Server { number: usize }
    role client: [Client; params.clients] { added: bool }
    always no_lost_update(server, client) { client.iter().filter(|c| c.added).count() <= server.number }
}

impl Role for Server {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Write(number) = msg else { return cx.reply(Msg::Number(self.number)) };
        self.number = number;
        cx.reply(Msg::Written);
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.send(cx.server, Msg::Read);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Number(number) => cx.reply(Msg::Write(number + 1)),
            _ => self.added = true,
        }
    }
}

quorate::main!(FirstCounter);
