//! A client counts to `length`, and tells a server each number. See `measure.py`.

quorate::protocol! {
    protocol Nodes;
    params {
        length = 2 in 0..=10_000_000,
        /// Bytes in the state of the server.
        ballast = 0 in 0..=100_000_000,
        /// Further steps at the start.
        options = 0 in 0..=1_000_000,
        /// Whether the client starts again at the end.
        repeats = false,
    }
    enum Msg { Count(usize), Counted }
    enum Choice { Pick(usize) }
    role server: Server { number: usize, ballast: Vec<u8> = vec![7; params.ballast] }
    role client: Client { number: usize, picked: usize }

    always short(server, params) { server.number < params.length }
    eventually_always stays(server, params) { server.number == params.length }
}

impl Role for Server {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Msg::Count(number) = msg {
            self.number = number;
            cx.reply(Msg::Counted);
        }
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.send(cx.server, Msg::Count(0));
        cx.choose((1..=cx.params.options).map(Choice::Pick));
    }

    fn on_choice(&mut self, Choice::Pick(option): Choice, _: &mut Cx) {
        self.picked = option;
    }

    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        if self.number < cx.params.length || cx.params.repeats {
            self.number = (self.number + 1) % (cx.params.length + 1);
            cx.send(cx.server, Msg::Count(self.number));
        }
    }
}
