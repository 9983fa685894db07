//! Idempotency keys for a payment: is the card charged once, whatever is repeated?
//!
//! A client sends `pay` with a key of its own, gets no answer, and sends it again to another server. Each server first
//! claims the key in a database. Only the one that gets it calls the bank, and then stores the result. Later requests
//! get that result, and concurrent ones get 409.
//!
//! The bank is outside the database's transaction. A server can crash after the charge and before it stores the result,
//! and the key then stays locked. Another server may take over only because the bank recognises the key too. With a
//! bank that does not, there is no safe way to continue, and the client gets 409 forever.
//!
//! **Source.** Stripe's [idempotent requests](https://docs.stripe.com/api/idempotent_requests), for stored results,
//! concurrent requests and the pruning of keys. [`client-request`](super::ClientRequest) has the simpler case in which
//! the effect and its record are one transaction.

use std::collections::BTreeMap;

use quorate::model::{Environment, Hints};
use quorate::system::Evidence;

quorate::protocol! {
    /// Idempotency keys for a payment.
    pub(crate) protocol IdempotencyKey;
    source "Stripe's idempotent requests, https://docs.stripe.com/api/idempotent_requests";
    modelled "one payment that its client repeats; servers that claim its key, call a bank and store the result; \
              crashes, timeouts, locks that expire, declined cards, pruned keys";
    left_out "a key that is used again with other parameters; the statements of the database, where a claim is one \
              atomic insert; the bank's own pruning";

    params {
        /// Number of servers. Each handles one request at a time.
        servers = 2 in 1..=3,
        /// How often the client stops waiting, and sends the payment to the next server.
        timeouts = 1 in 0..=3,
        /// How often each server stops waiting for the bank.
        bank_timeouts = 0 in 0..=2,
        /// Whether the bank recognises a key. Only then does the lock of a key expire.
        bank_keys = true,
        /// Whether the card is declined until its owner adds money.
        declines = false,
        /// Whether the database deletes a finished key, once and at any moment.
        prunes = false,
    }
    deviations {
        /// The client makes a new key for each try.
        NewKeyPerTry breaks charged_once,
        /// A server looks for the key and then writes it, in two statements.
        CheckThenInsert breaks charged_once,
        /// A server does not pass the key to the bank.
        KeyNotForwarded breaks charged_once,
        /// A server deletes the key when the bank does not answer in time.
        ReleaseOnTimeout breaks charged_once,
        /// A server stores a decline when the bank does not answer in time.
        DeclineOnTimeout breaks truthful,
        /// A server answers with a success if the key exists, although its payment has no result yet.
        ExistsMeansPaid breaks truthful,
        /// The lock of a key never expires.
        LockNeverExpires breaks answered,
    }

    type Key = u8;
    /// Matches a reply to the request of a server. It changes when the server restarts or gives up a request.
    type Call = u8;
    enum Verdict { Paid, Declined }
    enum Row { Locked, Expired, Finished(Verdict) }
    enum Msg {
        Pay(Key),
        Answer(Verdict),
        TryAgain,
        Closed,
        Select(Call, Key),
        Absent(Call),
        Claim(Call, Key),
        Claimed(Call),
        Found(Call, Option<Verdict>),
        Charge(Call, Option<Key>),
        Charged(Call, Verdict),
        Store(Call, Key, Verdict),
        Release(Key),
    }
    enum Timer { NoAnswer, NoCharge, Expire(Key), Prune(Key), AddMoney }
    /// What a server waits for.
    enum Phase { #[default] Idle, Database(Key), Bank(Key) }

    role client: Client { saved key: Key, saved tries: usize, saved answer: Option<Verdict> }
    role server: [Server; params.servers] { phase: Phase, timeouts: usize = params.bank_timeouts, saved call: Call }
    role database: Database { saved rows: BTreeMap<Key, Row>, saved has_pruned: bool, saved has_replayed: bool }
    role bank: Bank {
        saved has_money: bool = !params.declines,
        saved charges: u8,
        saved verdicts: BTreeMap<Key, Verdict>,
        saved has_recognised: bool,
    }
    connect client, server => Msg::Closed;

    /// The card is charged at most once.
    always charged_once(bank) -> Option<Evidence> {
        (bank.charges > 1).then(|| Evidence::new("the card is charged twice"))
    }
    /// The client hears of a success only after a charge, and of a decline only if no charge ever follows.
    always truthful(client, bank) -> Option<Evidence> {
        match (client.answer?, bank.charges) {
            (Verdict::Paid, 0) => Some(Evidence::new("the client has a receipt, and the card is not charged")),
            (Verdict::Declined, 1..) => Some(Evidence::new("the client has a decline, and the card is charged")),
            _ => None,
        }
    }
    /// The client gets an answer.
    eventually answered(client) { client.answer.is_some() }
    /// A repeated request gets the stored result.
    sometimes replayed(database) { database.has_replayed }
    /// A server takes over an expired lock, and the bank recognises the key.
    sometimes taken_over(bank) { bank.has_recognised }

    labels {
        message {
            Msg::Pay(key) => "pay, key {key}",
            Msg::Answer(Verdict::Paid) => "200 paid",
            Msg::Answer(Verdict::Declined) => "402 declined",
            Msg::TryAgain => "409 try again",
            Msg::Closed => "connection closed",
            Msg::Select(_, key) => "look for key {key}",
            Msg::Absent(_) => "no such key",
            Msg::Claim(_, key) => "claim key {key}",
            Msg::Claimed(_) => "claimed",
            Msg::Found(_, None) => "the key is locked",
            Msg::Found(_, Some(verdict)) => "the result is {verdict:?}",
            Msg::Charge(_, Some(key)) => "charge, key {key}",
            Msg::Charge(_, None) => "charge",
            Msg::Charged(_, verdict) => "{verdict:?}",
            Msg::Store(_, key, verdict) => "store {verdict:?} for key {key}",
            Msg::Release(key) => "delete key {key}",
        }
        timer {
            Timer::NoAnswer => "no answer: pays again",
            Timer::NoCharge => "no answer from the bank",
            Timer::Expire(key) => "the lock of key {key} expires",
            Timer::Prune(key) => "prunes key {key}",
            Timer::AddMoney => "the owner adds money",
        }
        action { Timer::Prune(_) | Timer::AddMoney }
        note {
            (State::Bank(before), State::Bank(after)) if after.charges > before.charges => Some("charges the card".into()),
            _ => Some(String::new()),
        }
    }

    impl {
        fn hints(params: &Self::Params, _: &Environment) -> Hints {
            let is_assumed = params.bank_keys || !params.prunes;
            Hints::default().assumes_if(is_assumed, "a key is remembered forever", "-p bank_keys=false -p prunes=true")
        }
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        if self.answer.is_none() {
            cx.send(cx.server[self.tries % cx.server.len()], Msg::Pay(self.key));
            if self.tries < cx.params.timeouts {
                cx.set_timer(Timer::NoAnswer);
            }
        }
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        self.tries += 1;
        self.key += u8::from(cx.has(Deviation::NewKeyPerTry));
        self.on_start(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            _ if self.answer.is_some() => {}
            Msg::Answer(verdict) => {
                self.answer = Some(verdict);
                cx.cancel_timer(Timer::NoAnswer);
            }
            _ => cx.reply(Msg::Pay(self.key)),
        }
    }
}

impl Role for Server {
    fn on_start(&mut self, _: &mut Cx) {
        self.call += 1;
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let now = self.call;
        match (self.phase.clone(), msg) {
            (Phase::Idle, Msg::Pay(key)) => {
                self.phase = Phase::Database(key);
                let is_atomic = !cx.has(Deviation::CheckThenInsert);
                cx.send(cx.database, if is_atomic { Msg::Claim(now, key) } else { Msg::Select(now, key) });
            }
            (_, Msg::Pay(_)) => cx.reply(Msg::TryAgain),
            (Phase::Database(key), Msg::Absent(call)) if call == now => cx.reply(Msg::Claim(now, key)),
            (Phase::Database(key), Msg::Claimed(call)) if call == now => {
                self.phase = Phase::Bank(key);
                let is_passed = cx.params.bank_keys && !cx.has(Deviation::KeyNotForwarded);
                cx.send(cx.bank, Msg::Charge(now, is_passed.then_some(key)));
                if self.timeouts > 0 {
                    cx.set_timer(Timer::NoCharge);
                }
            }
            (Phase::Database(_), Msg::Found(call, verdict)) if call == now => {
                self.phase = Phase::Idle;
                let verdict = verdict.or(cx.has(Deviation::ExistsMeansPaid).then_some(Verdict::Paid));
                cx.send(cx.client, verdict.map_or(Msg::TryAgain, Msg::Answer));
            }
            (Phase::Bank(key), Msg::Charged(call, verdict)) if call == now => {
                cx.cancel_timer(Timer::NoCharge);
                self.store(key, verdict, cx);
            }
            _ => {}
        }
    }

    /// The charge may have happened, or may still happen. So the key stays locked.
    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        let Phase::Bank(key) = self.phase else { return };
        (self.phase, self.timeouts, self.call) = (Phase::Idle, self.timeouts - 1, self.call + 1);
        if cx.has(Deviation::DeclineOnTimeout) {
            return self.store(key, Verdict::Declined, cx);
        }
        if cx.has(Deviation::ReleaseOnTimeout) {
            cx.send(cx.database, Msg::Release(key));
        }
        cx.send(cx.client, Msg::TryAgain);
    }
}

impl Server {
    fn store(&mut self, key: Key, verdict: Verdict, cx: &mut Cx) {
        self.phase = Phase::Database(key);
        cx.send(cx.database, Msg::Store(self.call, key, verdict));
    }
}

impl Role for Database {
    fn on_start(&mut self, cx: &mut Cx) {
        self.rows.keys().for_each(|key| self.set_timers(*key, cx));
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Select(call, key) => cx.reply(self.find(call, key).unwrap_or(Msg::Absent(call))),
            Msg::Claim(call, key) => {
                // The deviation's write is an upsert.
                let found = if cx.has(Deviation::CheckThenInsert) { None } else { self.find(call, key) };
                if found.is_none() {
                    self.write(key, Some(Row::Locked), cx);
                }
                cx.reply(found.unwrap_or(Msg::Claimed(call)));
            }
            Msg::Store(call, key, verdict) => {
                self.write(key, Some(Row::Finished(verdict)), cx);
                cx.reply(Msg::Found(call, Some(verdict)));
            }
            Msg::Release(key) => self.write(key, None, cx),
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Expire(key) => self.write(key, Some(Row::Expired), cx),
            Timer::Prune(key) => {
                self.has_pruned = true;
                self.write(key, None, cx);
            }
            _ => {}
        }
    }
}

impl Database {
    /// The reply for a key that cannot be claimed.
    fn find(&mut self, call: Call, key: Key) -> Option<Msg> {
        match self.rows.get(&key)? {
            Row::Expired => None,
            Row::Locked => Some(Msg::Found(call, None)),
            Row::Finished(verdict) => {
                self.has_replayed = true;
                Some(Msg::Found(call, Some(*verdict)))
            }
        }
    }

    fn write(&mut self, key: Key, row: Option<Row>, cx: &mut Cx) {
        self.rows.remove(&key);
        self.rows.extend(row.map(|row| (key, row)));
        self.set_timers(key, cx);
    }

    fn set_timers(&self, key: Key, cx: &mut Cx) {
        cx.cancel_timer(Timer::Expire(key));
        cx.cancel_timer(Timer::Prune(key));
        match self.rows.get(&key) {
            Some(Row::Locked) if cx.params.bank_keys && !cx.has(Deviation::LockNeverExpires) => {
                cx.set_timer(Timer::Expire(key));
            }
            Some(Row::Finished(_)) if cx.params.prunes && !self.has_pruned => cx.set_timer(Timer::Prune(key)),
            _ => {}
        }
    }
}

impl Role for Bank {
    fn on_start(&mut self, cx: &mut Cx) {
        if !self.has_money {
            cx.set_timer(Timer::AddMoney);
        }
    }

    fn on_timer(&mut self, _: Timer, _: &mut Cx) {
        self.has_money = true;
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Charge(call, key) = msg else { return };
        if let Some(verdict) = key.and_then(|key| self.verdicts.get(&key)) {
            self.has_recognised = true;
            return cx.reply(Msg::Charged(call, *verdict));
        }
        let verdict = if self.has_money { Verdict::Paid } else { Verdict::Declined };
        self.charges += u8::from(self.has_money);
        self.verdicts.extend(key.map(|key| (key, verdict)));
        cx.reply(Msg::Charged(call, verdict));
    }
}
