//! Why a search is large, and mistakes that change no verdict.

use quorate::cluster::entry;

use crate::kafka::Kafka;
use crate::{assert_has, run, run_with_spec};

mod traps {
    use std::collections::BTreeSet;

    quorate::protocol! {
        pub protocol Traps;
        params { trap = Trap::Nothing }
        enum Trap { Nothing, UnknownId, Unhandled, IdleTimer, Retry, Fact }
        enum Msg { Open, Write, Typo }
        enum Timer { Retry, Idle }
        history BTreeSet<u8>;
        role server: Server { phase: u8 }
        role client: Client;
        always bounded(server) { server.phase <= 2 }
    }

    impl Role for Client {
        fn on_start(&mut self, cx: &mut Cx) {
            // `Write` may be ignored for a while, which is no mistake.
            [Msg::Open, Msg::Write].into_iter().for_each(|msg| cx.send(cx.server, msg));
            match cx.params.trap {
                Trap::UnknownId => cx.send(7.into(), Msg::Write),
                Trap::Unhandled | Trap::Fact => cx.send(cx.server, Msg::Typo),
                Trap::IdleTimer => cx.set_timer(Timer::Idle),
                Trap::Retry => cx.set_timer(Timer::Retry),
                Trap::Nothing => {}
            }
        }

        fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
            cx.broadcast((timer == Timer::Retry).then_some(cx.server), Msg::Write);
            cx.set_timer(timer);
        }
    }

    impl Role for Server {
        fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
            match (self.phase, msg) {
                (0, Msg::Open) | (1, Msg::Write) => self.phase += 1,
                (_, Msg::Typo) if cx.params.trap == Trap::Fact => cx.record(1),
                _ => {}
            }
        }
    }
}

mod saver {
    use std::borrow::Cow;

    use quorate::{Actor, Id, Out};

    quorate::deviations! { pub enum Deviation { Typo = "typo" breaks "calm"; } }
    quorate::protocol! {
        pub protocol Saver;
        role node: Node = Node;
        always calm(node) { node.is_some() }
    }

    /// It saves when it gets a message, and changes nothing.
    pub struct Node;

    impl Actor for Node {
        type Msg = &'static str;
        type Timer = ();
        type State = ();
        type Storage = ();
        type Random = ();

        fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) {
            out.send(id, "flush");
        }

        fn on_msg(&self, _: Id, _: &mut Cow<'_, ()>, _: Id, _: &'static str, out: &mut Out<Self>) {
            out.save(());
        }
    }
}

mod misnamed {
    use super::saver::{Deviation, Node};

    quorate::protocol! {
        pub protocol Misnamed;
        deviations Deviation;
        role node: Node = Node;
        always calms(node) { node.is_some() }
    }
}

fn trap(options: &str) -> String {
    run(entry::<traps::Traps>(), &format!("check traps -p trap={options}"))
}

#[test]
fn a_sound_model_gets_no_note_and_no_census() {
    let printed = trap("nothing");
    assert!(printed.contains("holds") && !printed.contains("note") && !printed.contains("made of"), "{printed}");
}

#[test]
fn silent_mistakes_get_a_note() {
    assert_has(&trap("unknown-id"), "note: client sends `Write` to the id 7, which no node has");
    assert_has(&trap("unhandled"), "note: the message `Typo` is sent, and never had an effect");
    assert_has(&trap("idle-timer"), "note: the timer `Idle` is set, and never fired with an effect");
}

#[test]
fn an_incomplete_search_does_not_say_what_never_happened() {
    assert!(!trap("unhandled --max-depth 1").contains("never had"));
    assert_has(&trap("unknown-id --max-depth 1"), "to the id 7");
}

#[test]
fn a_spec_gets_the_note_only_if_no_check_refutes_it() {
    let check = |trap| format!("[[check]]\nname = '{trap}'\nprotocol = 'traps'\nparams.trap = '{trap}'\n");
    let of = |spec: String| run_with_spec(entry::<traps::Traps>(), "check spec.toml", &spec);
    assert_has(&of(check("unhandled")), "note: the message `Typo` is sent");
    assert!(!of(check("unhandled") + &check("fact")).contains("note"));
}

#[test]
fn a_retry_without_a_bound_names_its_message() {
    assert_has(&trap("retry --max-depth 20"), "copies 21 of Write from client to server in flight, and growing");
}

#[test]
fn unbounded_epochs_name_the_epoch_with_any_threads_and_searches() {
    let census = |options: &str| {
        let printed = run(entry::<Kafka>(), &format!("check kafka -p elections=200 {options}"));
        printed.split_once("what the first").expect(&printed).1.to_owned()
    };
    let one = census("--max-states 20000 --threads 1");
    assert_has(&one, "still growing controller.epoch up to 10, broker.epoch up to 9");
    assert_eq!(one, census("--max-states 20000 --threads 3"));
    assert_has(&census("--search reduced --max-states 50"), "still growing controller.epoch up to");
}

#[test]
fn statistics_count_the_values_of_a_complete_search() {
    let printed = trap("fact --stats text");
    assert_has(&printed, "node states server 3, history 2, client 1 field values server.phase 3, history 2");
    assert_has(&printed, "only a fact Typo records a fact and changes nothing else, in 3 node states");
    assert!(!printed.contains("growing") && !printed.contains("only a save"), "{printed}");
    assert_has(
        &run(entry::<saver::Saver>(), "check saver --stats text"),
        "only a save flush saves and changes nothing else, in 1 node state",
    );
    assert_has(&trap("fact --stats json"), r#""only_facts": [ { "name": "Typo", "values": 3"#);
}

#[test]
fn breaking_an_unknown_property_is_an_error_but_a_spec_keeps_passing() {
    let sentence = "the deviation `typo` breaks `calm`, but `misnamed` has no such property; did you mean `calms`?";
    for command in ["check misnamed", "variants misnamed"] {
        assert_has(&run(entry::<misnamed::Misnamed>(), command), &format!("error: {sentence}"));
    }
    let spec = "[[check]]\nname = 'a'\nprotocol = 'misnamed'";
    let printed = run_with_spec(entry::<misnamed::Misnamed>(), "check spec.toml", spec);
    assert_has(&printed, sentence);
    assert_has(&printed, "1 as expected");
}

mod late_lease {
    quorate::protocol! {
        pub protocol LateLease;
        params { steps = 3 in 1..=250, has_lease = true }
        enum Msg {}
        enum Timer { Step, Lease }
        role node: [Node; 2] { steps: usize }
        always bounded(node, params) { node.iter().all(|it| it.steps <= params.steps) }
    }

    impl Role for Node {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.set_timer(Timer::Step);
        }

        fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
            if self.steps < cx.params.steps {
                self.steps += 1;
                cx.set_timer(Timer::Step);
            } else if timer == Timer::Step && cx.params.has_lease {
                cx.set_timer_ms(Timer::Lease, 1_000..=1_000);
            }
        }
    }
}

#[test]
fn a_timer_with_a_range_counts_however_late_it_is_set() {
    let has_note = |param: &str| {
        let printed = run(entry::<late_lease::LateLease>(), &format!("check late-lease --timing timed -p {param}"));
        assert_has(&printed, "result: 1 property holds");
        printed.contains("have no range")
    };
    assert_eq!(["has_lease=false", "steps=3", "steps=40"].map(has_note), [true, false, false]);
}
