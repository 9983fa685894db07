//! A client that resends without a limit, so that its states have no end: their counts, and walks through them.

use quorate::cluster::entry;

use crate::{assert_has, run, run_with_spec};

quorate::protocol! {
    pub protocol Resender;
    params { is_deaf = false }
    enum Msg { Put, Done }
    enum Timer { Retry }
    role server: Server { has: bool }
    role client: Client { is_done: bool }

    always durable(server, client) { !client.is_done || server.has }
}

impl Role for Server {
    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        if !cx.params.is_deaf {
            self.has = true;
            cx.reply(Msg::Done);
        }
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        self.on_timer(Timer::Retry, cx);
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        cx.send(cx.server, Msg::Put);
        cx.set_timer(Timer::Retry);
    }

    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        self.is_done = true;
        cx.cancel_timer(Timer::Retry);
    }
}

const SPEC: &str = "protocol = 'resender'\n[[check]]\nname = 'plain'\n";

/// The JSON report of the only check.
fn report(command: &str) -> serde_json::Value {
    let printed = run(entry::<Resender>(), &format!("{command} --output json"));
    let mut documents = serde_json::Deserializer::from_str(&printed).into_iter::<serde_json::Value>();
    documents.next().unwrap().expect(&printed)["checks"][0].take()
}

#[test]
fn a_report_has_the_count_of_the_proof() {
    assert_has(&run(entry::<Resender>(), "check resender"), "3 states in the proof");
    assert_has(&run_with_spec(entry::<Resender>(), "check spec.toml", SPEC), "1 as expected; 3 states");
}

#[test]
fn a_check_without_a_finite_count_passes_and_is_not_locked() {
    let printed = run_with_spec(entry::<Resender>(), "check spec.toml --update-lock", SPEC);
    assert_has(&printed, "1 as expected");
    assert_has(&printed, "not locked: `plain` seems to have no finite count");
}

#[test]
fn a_former_lock_blames_the_option_that_was_given() {
    let spec = format!("{SPEC}lock = {{ states = 3, depth = 2 }}\n");
    let printed = run_with_spec(entry::<Resender>(), "check spec.toml --update-lock --max-states 50", &spec);
    assert_has(&printed, "only the full search ran, because of --update-lock");
}

#[test]
fn a_checkpoint_says_that_it_lacks_the_proofs() {
    assert_has(&run(entry::<Resender>(), "check resender --checkpoint saved"), "start again after --resume");
}

#[test]
fn a_walk_that_only_repeats_a_round_ends() {
    let walked = report("simulate resender -p is-deaf=true --walks 20");
    assert_eq!((&walked["walks_repeating"], &walked["walks_cut"]), (&20.into(), &0.into()));
    assert!(walked["longest_steps"].as_u64().unwrap() < 100, "{walked}");

    // This strategy promises the distribution of its steps.
    assert_eq!(report("simulate resender -p is-deaf=true --walks 2 --strategy uniform")["longest_steps"], 1000);
}
