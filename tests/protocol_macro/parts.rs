//! Parts of a declaration, one by one.

use quorate::cluster::entry;

use crate::{assert_has, run};

mod relay {
    use std::collections::BTreeSet;

    quorate::protocol! {
        /// A token goes round.
        ///
        /// This paragraph is no part of the title.
        pub protocol Relay;
        params { nodes = 3 in 1..=70, first = 0 in 0..=9, trap = Trap::Nothing }
        enum Trap { Nothing, ReplyAtStart, TimerWithoutHandler, SaveAtTick, ChooseTwice, WithdrawTwice }
        require params.first < params.nodes, "there is no node {}", params.first;
        let last: usize = params.nodes - 1;

        enum Msg { Token(usize) }
        enum Timer { Unhandled }
        type Choice = u8;
        history BTreeSet<usize> = BTreeSet::from([last + 100]);
        role node: [Node; params.nodes] { has_token: bool = index == params.first, saved hops: usize, ticks: u8 }

        always low(node) { node.iter().all(|n| n.hops < 2) }
        always up(node) { node.iter().all(|n| n.is_up() || n.hops == 0) }
        always whole(node) { !node.iter().any(|n| (**n).is_late()) }
        always_step still(node) { node.iter().all(|n| n.after.hops == n.before.hops) }
        always_step small(history) { history.after.len() == history.before.len() }
        always recorded(history, node) { node.iter().all(|n| n.hops == 0 || history.contains(&n.hops)) }
        always quiet(in_flight) { in_flight.is_empty() }
        always unwatched(node) { node.iter().all(|n| n.ticks == 0) }
        sometimes constant(params) { params.nodes == 3 }
    }

    impl Node {
        fn is_late(&self) -> bool {
            self.hops == 2
        }
    }

    impl Role for Node {
        fn on_start(&mut self, cx: &mut Cx) {
            match cx.params.trap {
                Trap::ReplyAtStart => cx.reply(Msg::Token(0)),
                Trap::TimerWithoutHandler => cx.set_timer(Timer::Unhandled),
                Trap::ChooseTwice => (0..2).for_each(|option| cx.choose([option])),
                Trap::WithdrawTwice => {
                    [vec![], vec![], vec![1], vec![]].into_iter().for_each(|options| cx.choose(options));
                }
                _ if std::mem::take(&mut self.has_token) => cx.broadcast(cx.peers().first(), Msg::Token(1)),
                _ => {}
            }
        }

        fn on_msg(&mut self, Msg::Token(hops): Msg, cx: &mut Cx) {
            self.hops = hops;
            cx.record(hops);
            cx.broadcast(cx.node.get(cx.index() + 1), Msg::Token(hops + 1));
        }

        fn on_tick(&mut self, protocol: &Relay) {
            self.ticks = 1;
            self.hops += usize::from(protocol.params.trap == Trap::SaveAtTick);
        }
    }
}

#[track_caller]
fn assert_prints(options: &str, text: &str) {
    assert_has(&run(entry::<relay::Relay>(), &format!("check relay {options}")), text);
}

#[test]
fn evidence_is_the_fields_that_a_condition_names() {
    assert_prints("--property low", "after 2 steps: node0.hops = 0, node1.hops = 1, node2.hops = 2 1 deliver");
    assert_prints("--property up --crashes 1", "node0.hops = 0, node1 is down, node1.hops = 1, node2.hops = 0");
    assert_prints("--property whole", "node2.has_token = false, node2.hops = 2, node2.ticks = 0");
    assert_prints("--property still", "after 1 step: node1.hops 0 -> 1 1 deliver");
    assert_prints("--property small", "after 1 step: history = [1, 102]");
    assert_prints("--property quiet", "in flight: [Token(1)]");
}

#[test]
fn a_fact_follows_the_save_of_a_field() {
    assert_prints("--property recorded --crashes 1", "recorded is violated after 1 step");
    assert_prints("--property recorded --crashes 1,within_steps=late-saves", "recorded always holds");
}

#[test]
fn a_field_starts_with_its_expression() {
    assert_prints("-p first=2 --property low", "node0.hops = 1, node1.hops = 2, node2.hops = 0");
}

#[test]
fn an_instance_that_breaks_a_requirement_or_is_too_large_is_refused() {
    assert_prints("-p first=3", "there is no node 3");
    assert_prints("-p nodes=65", "more than 64 nodes");
}

#[test]
fn a_node_reads_its_clock_in_timed_mode_only() {
    assert_prints("--property unwatched", "unwatched always holds");
    assert_prints(r#"--property unwatched --timing {mode="timed",delay=1}"#, "node0.ticks = 1");
}

#[test]
fn a_misused_handler_is_a_violation_with_advice() {
    assert_prints("-p trap=reply-at-start", "only `on_msg` has a sender");
    assert_prints("-p trap=timer-without-handler --property handlers-behave", "has no `on_timer`");
    assert_prints("-p trap=choose-twice", "a second `choose` would replace the first");
    let timed = r#"-p trap=save-at-tick --property handlers-behave --timing {mode="timed",delay=1}"#;
    assert_prints(timed, "`on_tick` changes a saved field");
}

#[test]
fn a_choice_may_be_withdrawn_at_any_time() {
    assert_prints("-p trap=withdraw-twice --property handlers-behave", "handlers-behave always holds");
}

#[test]
fn the_card_comes_from_the_name_and_the_first_paragraph() {
    let card = entry::<relay::Relay>().card();
    assert_eq!((card.name, card.title), ("relay", "A token goes round"));
}

/// The manual's way to write a save that fails.
mod failing_save {
    quorate::protocol! {
        pub protocol Store;
        deviations { IgnoreError breaks durable }
        enum Msg { Write, Written }
        enum Choice { Stored, Failed }
        role server: Server { saved has_value: bool }
        role client: Client { is_acknowledged: bool }
        always durable(server, client) { !client.is_acknowledged || server.has_value }
    }

    impl Role for Server {
        fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
            cx.choose([Choice::Stored, Choice::Failed]);
        }

        fn on_choice(&mut self, choice: Choice, cx: &mut Cx) {
            self.has_value |= choice == Choice::Stored;
            if choice == Choice::Stored || cx.has(Deviation::IgnoreError) {
                cx.send(cx.client, Msg::Written);
            }
        }
    }

    impl Role for Client {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.send(cx.server, Msg::Write);
        }

        fn on_msg(&mut self, _: Msg, _: &mut Cx) {
            self.is_acknowledged = true;
        }
    }
}

#[test]
fn a_choice_models_a_save_that_fails() {
    let store = entry::<failing_save::Store>();
    assert_has(&run(store, "check store --crashes 1"), "durable always holds");
    assert_has(&run(store, "check store --deviation ignore-error"), "durable is violated after 3 steps");
}

/// An actor with only the traits that stateright asks for.
mod bare {
    use std::borrow::Cow;

    use quorate::{Actor, Id, Out};

    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub struct Vote(Id);

    #[derive(Clone, Debug, PartialEq, Hash)]
    pub struct Tally {
        votes: u8,
    }

    pub struct Voter(Vec<Id>);

    impl Actor for Voter {
        type Msg = Vote;
        type State = Tally;
        type Timer = ();
        type Random = ();
        type Storage = Tally;

        fn on_start(&self, id: Id, saved: &Option<Tally>, out: &mut Out<Self>) -> Tally {
            out.broadcast(&self.0, &Vote(id));
            saved.clone().unwrap_or(Tally { votes: 0 })
        }

        fn on_msg(&self, _: Id, tally: &mut Cow<'_, Tally>, _: Id, _: Vote, out: &mut Out<Self>) {
            tally.to_mut().votes += 1;
            out.save(Tally::clone(tally));
        }
    }

    quorate::protocol! {
        /// Two nodes vote for each other.
        pub protocol Poll;
        role voter: [Voter; 2] = Voter(peers);
        always once(voter) { voter.iter().all(|tally| **tally != Some(Tally { votes: 2 })) }
        always signed(in_flight) { in_flight.iter().all(|envelope| envelope.msg.0 == envelope.src) }
    }
}

#[test]
fn an_actor_needs_no_eq_or_serialize() {
    let report = |options| run(entry::<bare::Poll>(), &format!("check poll {options}"));
    assert!(!report("").contains("violated"));
    let report = report("--crashes 1 --verbose");
    assert_has(&report, "votes 1 -> 2");
    assert_has(&report, "Vote(voter");
}
