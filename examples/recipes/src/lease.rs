//! Timers with durations.

quorate::protocol! {
    /// A lease, which its holder gives up before the server takes it back.
    pub protocol Lease;
    params { margin_ms = 1 in 0..=2, watched = 0 in 0..=1 }

    enum Msg { Acquire, Granted }
    enum Timer { Expires }

    role server: Server { is_taken: bool, waiting: Vec<Id> }
    role client: [Client; 2] { holds: bool, has_held: bool }

    always one_holder(client) { client.iter().filter(|c| c.holds).count() <= 1 }
    leads_to served(client, params) { !client[params.watched].has_held } => { client[params.watched].holds }
    eventually all_served(client) { client.iter().all(|c| c.has_held) }
    eventually_always released(client) { client.iter().all(|c| !c.holds) }
}

const LEASE_MS: u64 = 4;

impl Server {
    fn grant(&mut self, cx: &mut Cx) {
        if let Some(next) = self.waiting.pop_if(|_| !self.is_taken) {
            self.is_taken = true;
            cx.send(next, Msg::Granted);
            cx.set_timer_ms(Timer::Expires, LEASE_MS..=LEASE_MS);
        }
    }
}

impl Role for Server {
    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        self.waiting.push(cx.sender());
        self.grant(cx);
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        self.is_taken = false;
        self.grant(cx);
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.send(cx.server, Msg::Acquire);
    }

    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        (self.holds, self.has_held) = (true, true);
        cx.set_timer_ms(Timer::Expires, 1..=LEASE_MS - 1 - cx.params.margin_ms as u64);
    }

    fn on_timer(&mut self, _: Timer, _: &mut Cx) {
        self.holds = false;
    }
}
