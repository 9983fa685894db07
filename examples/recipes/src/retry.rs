//! Parameters, deviations, a timer, and liveness.

quorate::protocol! {
    /// A client repeats its payment until it gets a receipt.
    pub protocol Retry;
    params {
        /// How often the client sends its payment.
        attempts = 2 in 1..=4,
        /// Whether the bank's account survives a crash.
        durable = true,
        /// How the bank detects a repeated payment.
        detection = Detection::Key,
    }
    enum Detection {
        /// By the key of the payment.
        Key,
        /// Not at all.
        Nothing,
    }
    deviations {
        /// The client sets no timer.
        NoTimer breaks answered,
    }
    require params.durable || params.detection == Detection::Key, "a volatile bank needs keys";

    enum Msg { Pay, Receipt }
    enum Timer { Resend }

    role bank: Bank { saved charged: u8 }
    role client: Client { left: usize = params.attempts, waits: bool, has_receipt: bool }

    /// The client pays at most once.
    always charged_once(bank) { bank.charged <= 1 }
    /// No charge is undone.
    always_step charges_stay(bank) { bank.after.charged >= bank.before.charged }
    /// A client that waits gets its receipt.
    leads_to answered(client) { client.waits } => { client.has_receipt }
    /// The client gets a receipt after it has used all attempts.
    sometimes repeated(client) { client.left == 0 && client.has_receipt }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        self.on_timer(Timer::Resend, cx);
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        (self.left, self.waits) = (self.left - 1, true);
        cx.send(cx.bank, Msg::Pay);
        if self.left > 0 && !cx.has(Deviation::NoTimer) {
            cx.set_timer(Timer::Resend);
        }
    }

    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        (self.waits, self.has_receipt) = (false, true);
        cx.cancel_timer(Timer::Resend);
    }
}

impl Role for Bank {
    fn on_start(&mut self, cx: &mut Cx) {
        if !cx.params.durable {
            self.charged = 0;
        }
    }

    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        if self.charged == 0 || cx.params.detection == Detection::Nothing {
            self.charged += 1;
        }
        cx.reply(Msg::Receipt);
    }
}
