//! `variants` on a protocol that only a reduction proves.

use quorate::cluster::entry;

use crate::{assert_has, run};

/// The clients repeat their requests, so the full search has no end.
mod payments {
    quorate::protocol! {
        pub protocol Payments;
        deviations {
            /// The server charges for each copy of a request.
            ChargesAgain breaks charged_once,
            /// The server answers twice.
            AnswersTwice harmless,
            /// It changes a step that no run has.
            Idles harmless,
        }
        enum Msg { Pay, Paid }
        enum Timer { Retry }
        role server: Server { payers: Ids, charges: usize }
        role client: [Client; 2] { has_paid: bool }
        always charged_once(server) { server.charges == server.payers.len() }
    }

    impl Role for Client {
        fn on_start(&mut self, cx: &mut Cx) {
            self.on_timer(Timer::Retry, cx);
        }

        fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
            cx.send(cx.server, Msg::Pay);
            cx.set_timer(timer);
        }

        fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
            self.has_paid = true;
            cx.cancel_timer(Timer::Retry);
        }
    }

    impl Role for Server {
        fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
            if self.payers.insert(cx.sender()) || cx.has(Deviation::ChargesAgain) {
                self.charges = (self.charges + 1).min(3);
            }

            cx.reply(Msg::Paid);
            if cx.has(Deviation::AnswersTwice) || self.charges == 3 && cx.has(Deviation::Idles) {
                cx.reply(Msg::Paid);
            }
        }
    }
}

#[test]
fn deviations_get_the_verdicts_of_check_where_the_full_search_does_not_end() {
    let printed = run(entry::<payments::Payments>(), "variants payments --threads 1");

    assert_has(&printed, "charges-again caught");
    assert_has(&printed, "charged-once: holds -> violated");
    assert_has(&printed, "answers-twice harmless");
    assert_has(&printed, "idles NEVER ACTED");
    assert!(!printed.contains("undecided"), "{printed}");
}

#[test]
fn a_limit_on_states_leaves_only_the_full_search() {
    let printed = run(entry::<payments::Payments>(), "variants payments --max-states 100");
    assert_has(&printed, "answers-twice undecided");
}
