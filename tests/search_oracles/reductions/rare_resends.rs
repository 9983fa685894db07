//! The two guards of the resend search that random protocols rarely need.

#![allow(clippy::disallowed_methods, reason = "these tests are about single searches")]

use quorate_core::cluster::{Instance, entry};
use quorate_core::engine::{Settings, Silent, decide};
use quorate_core::model::{Environment, NetworkKind, NoOpDelivery};
use quorate_core::proof::resend::{Guard, inspect};

mod bursts {
    quorate::protocol! {
        /// A client sends two bursts of alternating bits, and a server renews its own lease forever.
        pub protocol Bursts;
        enum Msg { Bit(u8) }
        enum Timer { Repeat, Expire }
        role client: Client { bursts: u8 }
        role server: Server { changes: u8, has_expired: bool }

        always misses_a_change(server) { server.changes < 12 }
        eventually expires(server) { server.has_expired }
    }

    impl Role for Client {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.set_timer(Timer::Repeat);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            for bit in [0, 1, 0, 1, 0, 1] {
                cx.send(cx.server, Msg::Bit(bit));
            }
            self.bursts += 1;
            if self.bursts < 2 {
                cx.set_timer(Timer::Repeat);
            }
        }
    }

    impl Role for Server {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.set_timer(Timer::Repeat);
            cx.set_timer(Timer::Expire);
        }

        fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
            match timer {
                Timer::Repeat => self.on_start(cx),
                Timer::Expire => self.has_expired = true,
            }
        }

        fn on_msg(&mut self, Msg::Bit(bit): Msg, _: &mut Cx) {
            if bit == self.changes % 2 && self.changes < 12 {
                self.changes += 1;
            }
        }
    }
}

#[test]
fn a_violated_property_is_proved_without_either_guard() {
    let environment =
        Environment { network: NetworkKind::Fifo, no_op: NoOpDelivery::Consume, ..Environment::default() };
    let instance =
        Instance { protocol: "bursts".to_owned(), params: Default::default(), deviations: Vec::new(), environment };
    let system = entry::<bursts::Bursts>().build(&instance).unwrap();
    let full = decide(&*system, &Settings { threads: 1, ..Settings::default() }, &Silent);

    for (property_ix, guard) in [Guard::HiddenCopies, Guard::PostponedTimers].into_iter().enumerate() {
        assert!(full.findings()[property_ix].is_some(), "{guard:?}");
        for without in [None, Some(guard)] {
            let proofs = inspect(&*system, without, 1 << 20).unwrap();
            assert_eq!(proofs.iter().any(|proved| proved.contains(property_ix)), without.is_some(), "{guard:?}");
        }
    }
}
