//! A property for each node of a role.

use quorate::cluster::entry;

use crate::{assert_has, run};

quorate::protocol! {
    /// The clients take turns, so no two hold at once. The server forgets the one with the index `starved`.
    pub protocol Turns;
    params { clients = 3 in 0..=4, starved = 4 in 0..=4 }
    enum Msg { Grant, Release }
    enum Timer { Done }
    role server: Server { next: usize }
    role client: [Client; params.clients] { holds: bool, is_starved: bool = index == params.starved }

    leads_to served(each client) { !client.holds } => { client.holds }
    always_possible reachable(each client, server) { client.holds && server.next < 9 }
    always_step flips(each client) { client.after.holds != client.before.holds }
    always fed(each client) { !client.is_starved }
}

impl Role for Server {
    fn on_start(&mut self, cx: &mut Cx) {
        self.on_msg(Msg::Release, cx);
    }

    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        if cx.client.is_empty() {
            return;
        }
        if self.next == cx.params.starved {
            self.next = (self.next + 1) % cx.client.len();
        }
        cx.send(cx.client[self.next], Msg::Grant);
        self.next = (self.next + 1) % cx.client.len();
    }
}

impl Role for Client {
    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        self.holds = true;
        cx.set_timer(Timer::Done);
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        self.holds = false;
        cx.send(cx.server, Msg::Release);
    }
}

#[test]
fn a_property_can_hold_for_each_node_and_never_for_all_at_once() {
    assert_has(&run(entry::<Turns>(), "check turns"), "4 properties hold");
}

#[test]
fn the_counterexample_names_the_node() {
    for property in ["served", "reachable", "fed"] {
        for ix in 0..3 {
            let printed = run(entry::<Turns>(), &format!("check turns -p starved={ix} --property {property}"));
            assert_has(&printed, &format!("{property} is violated"));
            assert_has(&printed, &format!("for client{ix},"));
        }
    }
}

#[test]
fn a_role_without_nodes_tests_nothing() {
    for property in ["served", "reachable", "flips", "fed"] {
        assert_has(&run(entry::<Turns>(), &format!("check turns -p clients=0 --property {property}")), "not tested");
    }
}
