//! A lock with fencing tokens refines one register with atomic updates.

use quorate::short::Abstract;

const CLIENTS: usize = 2;

quorate::protocol! {
    /// Each client takes a lease, reads a value, and writes it back with its own number at the end.
    pub protocol Fenced;
    deviations { NoFencing breaks is_one_register }

    enum Msg { Acquire, Granted(u8), Read(u8), Value(u8, Vec<usize>), Write(u8, Vec<usize>) }
    enum Timer { Expires }

    role lock: Lock { saved token: u8, is_held: bool }
    role storage: Storage { saved token: u8, saved value: Vec<usize> }
    role client: [Client; CLIENTS] { number: usize = index }

    /// Each write appends to the value that the storage has at that moment.
    refines is_one_register(storage) -> Register { Register(storage.value.clone()) }
}

#[derive(Clone, Debug, PartialEq)]
struct Register(Vec<usize>);

#[derive(Debug)]
struct Append(usize);

impl Abstract for Register {
    type Action = Append;

    fn initial(&self) -> Self {
        Self(Vec::new())
    }

    fn actions(&self) -> Vec<Append> {
        (0..CLIENTS).map(Append).collect()
    }

    fn apply(&mut self, Append(client): &Append) {
        self.0.push(*client);
    }
}

impl Role for Lock {
    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        if !self.is_held {
            self.is_held = true;
            self.token += 1;
            cx.set_timer(Timer::Expires);
            cx.reply(Msg::Granted(self.token));
        }
    }

    fn on_timer(&mut self, _: Timer, _: &mut Cx) {
        self.is_held = false;
    }
}

impl Role for Storage {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Read(token) => {
                self.token = self.token.max(token);
                cx.reply(Msg::Value(token, self.value.clone()));
            }
            Msg::Write(token, value) if token == self.token || cx.has(Deviation::NoFencing) => self.value = value,
            _ => {}
        }
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.send(cx.lock, Msg::Acquire);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Granted(token) => cx.send(cx.storage, Msg::Read(token)),
            Msg::Value(token, value) => cx.reply(Msg::Write(token, [value, vec![self.number]].concat())),
            _ => {}
        }
    }
}
