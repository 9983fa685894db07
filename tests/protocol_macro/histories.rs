//! A protocol may record both facts and calls.

use quorate::cluster::entry;

use crate::{assert_has, run};

quorate::protocol! {
    /// A server hands out tickets.
    pub protocol Tickets;
    deviations { Repeat breaks linearizable }
    enum Msg { Take, Ticket(u8) }
    #[derive(Default)]
    struct Dispenser(u8);
    history BTreeSet<(u8, Id)>;
    calls Dispenser;

    role server: Server { last: u8 }
    role client: [Client; 2] { is_served: bool }
    symmetric client;

    always linearizable(calls) { calls.is_linearizable(Dispenser::default()) }
    always unique(history) { quorate::short::pairs(history).all(|(a, b)| a.0 != b.0) }
    always issued(history, calls) { calls.calls().all(|(id, call)| call.answer.is_none_or(|it| history.contains(&(it, id)))) }
    always answered(calls, client) { client.iter().all(|c| c.is_served == calls.of(c.id())[0].answer.is_some()) }
    always_step grows(history) { history.after.len() > history.before.len() }
}

impl Sequential for Dispenser {
    type Operation = ();
    type Answer = u8;

    fn apply(&mut self, (): &()) -> u8 {
        self.0 += 1;
        self.0
    }
}

impl Role for Server {
    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        self.last = if cx.has(Deviation::Repeat) { 1 } else { self.last + 1 };
        cx.record((self.last, cx.sender()));
        cx.reply(Msg::Ticket(self.last));
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.invoke(());
        cx.send(cx.server, Msg::Take);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Ticket(number) = msg else { return };
        self.is_served = true;
        cx.complete(number);
    }
}

#[test]
fn properties_read_facts_and_calls_together_and_apart() {
    for options in ["", " --search full", " --reduce symmetry"] {
        let report = run(entry::<Tickets>(), &format!("check tickets{options}"));
        for property in ["linearizable", "unique", "issued", "answered"] {
            assert_has(&report, &format!("{property} always holds"));
        }
        assert!(!report.contains("violated"), "{report}");
    }
}

#[test]
fn the_evidence_is_the_part_that_a_property_reads() {
    let report = |property| run(entry::<Tickets>(), &format!("check tickets --deviation repeat --property {property}"));
    assert_has(&report("unique"), "after 2 steps: history = [(1, client0), (1, client1)]");
    assert_has(&report("linearizable"), "after 4 steps: client0: () -> 1, client1: () -> 1");
}

/// `calls` was a possible name of a role before it was an argument.
mod role_named_calls {
    quorate::protocol! {
        pub protocol Phone;
        type Msg = ();
        calls super::Dispenser;
        role calls: Calls { count: u8 }
        always quiet(calls, history) { calls.count == 0 && history.calls().count() == 0 }
    }

    impl Role for Calls {}
}

#[test]
fn a_role_may_be_named_calls() {
    assert_has(
        &run(entry::<role_named_calls::Phone>(), "check phone"),
        "quiet always not tested: the model takes no step",
    );
}
