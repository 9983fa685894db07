//! The rule about spent resends: on a call with known bugs, and as two laws on random protocols.

use quorate::cluster::{Entry, entry};
use quorate_test_support::effort::{case_count, first_seed, floor};
use serde_json::Value as Json;

use crate::{assert_has, run};

mod call {
    quorate::protocol! {
        /// A client resends a request until it has the result.
        pub protocol Call;
        params { resends = 2 in 0..=3, bug = Bug::Absent }
        enum Bug {
            /// A correct protocol.
            Absent,
            /// The server does not answer a repeated request.
            SilentDuplicate,
            /// The client stops resending when the server has acknowledged the request.
            StopAtAck,
        }
        enum Msg { Request, Ack, Result }
        enum Timer { Resend }
        role client: Client { resends_left: usize = params.resends, is_acknowledged: bool, is_done: bool }
        role server: Server { requests: usize }

        /// The client gets its result.
        eventually answered(client) { client.is_done }
        /// The last resend brings a result. This takes an acknowledgement in flight for a reason to wait, which it is not.
        assume enough_resends(client, in_flight) { client.is_done || client.resends_left > 0 || !in_flight.is_empty() }
        impl { const RETRY_BOUND: Option<&'static str> = Some("enough-resends"); }
    }

    impl Role for Client {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.send(cx.server, Msg::Request);
            cx.set_timer(Timer::Resend);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            if self.resends_left > 0 && !self.is_done && !(self.is_acknowledged && cx.params.bug == Bug::StopAtAck) {
                self.resends_left -= 1;
                self.on_start(cx);
            }
        }

        fn on_msg(&mut self, msg: Msg, _: &mut Cx) {
            self.is_acknowledged |= msg == Msg::Ack;
            self.is_done |= msg == Msg::Result;
        }
    }

    impl Role for Server {
        fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
            self.requests = (self.requests + 1).min(2);
            if self.requests == 1 || cx.params.bug != Bug::SilentDuplicate {
                cx.reply(Msg::Ack);
                cx.reply(Msg::Result);
            }
        }
    }
}

fn check_call(options: &str) -> String {
    run(entry::<call::Call>(), &format!("check call {options}"))
}

#[test]
fn a_run_that_only_lacks_another_resend_is_undecided_and_printed() {
    for options in ["--loss 3", "--loss 3 --network duplicating", "--loss 3 --network fifo"] {
        let printed = check_call(options);
        assert_has(&printed, "no resend is left (`--assume enough-resends` excludes that)");
        assert_has(&printed, "answered is stuck in this run: 1 ");
        assert_has(&printed, " LOST ");
        assert_has(&printed, "result: undecided");
    }
    assert_has(&check_call("--loss 3 --allow bound-reached"), "1 property holds up to a bound");
}

#[test]
fn a_last_resend_that_a_crash_or_a_partition_loses_is_undecided_too() {
    for fault in [r#"--crashes {total=1,of=["server"],in_flight="lost"}"#, r#"--partitions {total=1,in_flight="lost"}"#]
    {
        assert_has(&check_call(fault), "result: undecided");
    }
    assert_has(&check_call(r#"--partitions {total=1,in_flight="lost",heal=false}"#), "result: answered is violated");
}

#[test]
fn a_bug_that_no_resend_repairs_is_a_violation() {
    for bug in ["silent-duplicate", "stop-at-ack"] {
        for options in ["--loss 1", "--loss 3", "--loss 3 --assume enough-resends", "--loss 3 --network duplicating"] {
            assert_has(&check_call(&format!("-p bug={bug} {options}")), "result: answered is violated");
        }
    }
}

#[test]
fn a_client_that_never_resends_is_stuck_after_one_loss() {
    assert_has(&check_call("-p resends=0 --loss 1"), "result: answered is violated");
}

mod quorum {
    quorate::protocol! {
        /// A call to a quorum.
        pub protocol Quorum;
        enum Msg { Request, Ack }
        enum Timer { Resend }
        role client: Client { left: usize = 1, acks: Ids }
        role server: [Server; 3] {}
        /// The client gets two answers.
        eventually answered(client) { client.acks.len() >= 2 }
        /// No run stops before that.
        no_deadlock never_stuck(client) { client.acks.len() >= 2 }
        /// No message is lost while the client waits after its last resend.
        assume enough_resends(client) { client.acks.len() >= 2 || client.left > 0 }
        impl { const RETRY_BOUND: Option<&'static str> = Some("enough-resends"); }
    }

    impl Role for Client {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.broadcast(cx.server.iter().filter(|id| !self.acks.contains(**id)), Msg::Request);
            cx.set_timer(Timer::Resend);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            if self.left > 0 && self.acks.len() < 2 {
                self.left -= 1;
                self.on_start(cx);
            }
        }

        fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
            self.acks.insert(cx.sender());
        }
    }

    impl Role for Server {
        fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
            cx.reply(Msg::Ack);
        }
    }
}

/// The client is correct, and only its bound can make it stuck.
#[test]
fn a_resend_to_a_node_that_is_down_or_cut_off_makes_no_run_stuck() {
    for fault in [
        r#"--crashes {total=1,of=["server"],in_flight="lost",restart=false}"#,
        r#"--crashes {total="unlimited",at_once=1,of=["server"],in_flight="lost"}"#,
        r#"--partitions {total=1,links=1,in_flight="lost",heal=false}"#,
    ] {
        for (assumed, result) in [("", "result: undecided"), (" --assume enough-resends", " in every run")] {
            let command = format!("check quorum --loss 2 {fault}{assumed}");
            assert_has(&run(entry::<quorum::Quorum>(), &command), result);
        }
    }
}

mod drawn {
    use std::hash::{DefaultHasher, Hash, Hasher};

    quorate::protocol! {
        /// A call of two phases. The seed decides which of its rules are wrong, and what its assumption says.
        pub protocol Drawn;
        params { seed = 0 in 0..=1_000_000 }
        enum Msg { Request(u8), Answer(u8) }
        enum Timer { Resend }
        role client: Client { phase: u8, resend_count: u8 }
        role server: Server { served: u8 }

        /// The client ends.
        eventually ends(client) { client.phase == 2 }
        /// No run stops early.
        no_deadlock never_stuck(client) { client.phase == 2 }
        /// The server serves no phase that the client has not begun.
        always in_order(client, server) { server.served <= client.phase + 1 }
        /// Sensible for most seeds, and arbitrary for the others.
        assume enough_resends(params, client, server, in_flight) {
            let has_resend = client.phase == 2 || client.resend_count < resends(params.seed);
            match draw(params.seed, "assumption") % 4 {
                0 => has_resend,
                1 => !one_in(3, params.seed, (client.phase, client.resend_count, server.served)),
                _ => has_resend || !in_flight.is_empty(),
            }
        }
        impl { const RETRY_BOUND: Option<&'static str> = Some("enough-resends"); }
    }

    fn draw(seed: usize, question: impl Hash) -> u64 {
        let mut hasher = DefaultHasher::new();
        (seed, question).hash(&mut hasher);
        hasher.finish()
    }

    fn one_in(count: u64, seed: usize, question: impl Hash) -> bool {
        draw(seed, question).is_multiple_of(count)
    }

    fn resends(seed: usize) -> u8 {
        [0, 1, 1, 2][(draw(seed, "resends") % 4) as usize]
    }

    impl Role for Client {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.send(cx.server, Msg::Request(self.phase));
            cx.set_timer(Timer::Resend);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            let forgets = one_in(10, cx.params.seed, ("forgets", self.phase));
            if self.phase < 2 && self.resend_count < resends(cx.params.seed) && !forgets {
                self.resend_count += 1;
                self.on_start(cx);
            }
        }

        fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
            if msg == Msg::Answer(self.phase) && !one_in(16, cx.params.seed, ("deaf", self.phase, self.resend_count)) {
                self.phase += 1;
                self.resend_count = 0;
                if self.phase < 2 {
                    self.on_start(cx);
                }
            }
        }
    }

    impl Role for Server {
        fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
            let Msg::Request(phase) = msg else { return };
            if !one_in(12, cx.params.seed, ("silent", phase, self.served)) {
                cx.reply(Msg::Answer(phase));
            }
            self.served = self.served.max(phase + 1);
        }
    }
}

/// The verdicts of a drawn protocol, by property.
fn verdicts(seed: u64, options: &str) -> Vec<String> {
    let entry: &dyn Entry = entry::<drawn::Drawn>();
    let printed =
        run(entry, format!("check drawn -p seed={seed} --keep-going --threads 1 --output json {options}").trim());
    let report: Json = serde_json::Deserializer::from_str(&printed).into_iter().next().unwrap().expect(&printed);
    let properties = report["checks"][0]["properties"].as_array().expect(&printed);
    properties.iter().map(|property| property["verdict"].as_str().unwrap().to_owned()).collect()
}

fn seeds() -> impl Iterator<Item = u64> {
    (0..u64::from(case_count(40))).map(|number| (first_seed() + number) % 1_000_000)
}

#[test]
fn one_more_fault_keeps_a_violation() {
    let crash = r#"--crashes {total=1,of=["server"],in_flight="lost"}"#;
    let partition = r#"--partitions {total=1,in_flight="lost"}"#;
    let more = ["--loss 2".to_owned(), format!("--loss 1 {crash}"), format!("--loss 1 {partition}")];
    let mut kept_count = 0;
    let mut undecided_count = 0;
    for seed in seeds() {
        let assumed = if seed % 3 == 0 { " --assume enough-resends" } else { "" };
        let without_faults = verdicts(seed, assumed.trim());
        let with_loss = verdicts(seed, &format!("--loss 1{assumed}"));
        let with_more = more.iter().map(|faults| (&with_loss, verdicts(seed, &format!("{faults}{assumed}"))));
        for (fewer, more) in with_more.chain([(&without_faults, with_loss.clone())]) {
            for (before, after) in fewer.iter().zip(&more) {
                assert!(before != "violated" || after == "violated", "seed {seed}: {fewer:?} became {more:?}");
                kept_count += u32::from(before == "violated");
                undecided_count += u32::from(after == "undecided");
            }
        }
    }
    assert!(kept_count >= floor(60) && undecided_count >= floor(16), "{kept_count} and {undecided_count}");
}

#[test]
fn the_assumption_changes_no_verdict_where_nothing_is_lost() {
    let mut violated_count = 0;
    for seed in seeds() {
        for faults in
            ["", "--crashes 1,server,in_flight=kept,within_steps=late-saves", "--duplicates 1", "--network duplicating"]
        {
            let plain = verdicts(seed, faults);
            assert_eq!(verdicts(seed, format!("{faults} --assume enough-resends").trim()), plain, "{seed} {faults}");
            violated_count += u32::from(plain.iter().any(|verdict| verdict == "violated"));
        }
    }
    assert!(violated_count >= floor(16), "{violated_count}");
}
