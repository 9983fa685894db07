//! What a condition costs that calls functions, and what a stalled check advises.

use std::sync::atomic::Ordering;

use quorate::cluster::entry;

use crate::{assert_has, run};

mod tally {
    use quorate::short::Seen;

    quorate::protocol! {
        /// A chair collects votes.
        pub protocol Tally;
        params { voters = 4 in 1..=30 }
        enum Msg { Vote }
        role chair: Chair { votes: BTreeSet<Id>, count: usize }
        role voter: [Voter; params.voters] {}

        always by_method(chair, params) { !chair.exceeds(params.voters) }
        always by_function(chair) { size(chair) < 99 }
        always_step by_step(chair) { size(&chair.after) >= size(&chair.before) }
        always by_iterator(chair) { chair.voters().count() < 99 }
        always by_variable(chair) { (98..99).all(|limit| !chair.exceeds(limit)) }
        always by_network(in_flight) { in_flight.len() < 99 }
        always few(chair, params) { params.voters > 4 || !chair.exceeds(2) }
        always guarded(chair, params) { params.voters > 4 || chair.count < 2 || *chair.first() != Id::from(3) }
        always by_id(voter) { voter.iter().filter(is_first).count() == 1 }
    }

    fn size(chair: &Chair) -> usize {
        chair.votes.len()
    }

    fn is_first(voter: &&Seen<Voter>) -> bool {
        voter.id() == Id::from(1)
    }

    impl Chair {
        fn exceeds(&self, limit: usize) -> bool {
            self.count > limit
        }

        fn first(&self) -> &Id {
            self.votes.first().unwrap()
        }

        fn voters(&self) -> impl Iterator<Item = &Id> {
            self.votes.iter()
        }
    }

    impl Role for Chair {
        fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
            self.votes.insert(cx.sender());
            self.count = (self.count + 1).min(cx.params.voters + 1);
        }
    }

    impl Role for Voter {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.send(cx.chair, Msg::Vote);
        }
    }
}

mod beats {
    quorate::protocol! {
        /// A leader sends heartbeats forever.
        pub protocol Beats;
        enum Msg { Beat }
        enum Timer { Next }
        role leader: Leader {}
        role follower: [Follower; 3] { is_odd: bool }

        always few(follower) { follower.iter().filter(|it| it.is_odd).count() < 4 }
    }

    impl Role for Leader {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.set_timer_ms(Timer::Next, 2_000..=2_000);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            cx.broadcast(cx.follower, Msg::Beat);
            self.on_start(cx);
        }
    }

    impl Role for Follower {
        fn on_msg(&mut self, _: Msg, _: &mut Cx) {
            self.is_odd = !self.is_odd;
        }
    }
}

mod climb {
    use std::sync::atomic::{AtomicUsize, Ordering};

    pub static SHOWN_COUNT: AtomicUsize = AtomicUsize::new(0);

    /// A number that counts how often it is shown.
    #[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub struct Height(u8);

    impl serde::Serialize for Height {
        fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
            SHOWN_COUNT.fetch_add(1, Ordering::Relaxed);
            to.serialize_u8(self.0)
        }
    }

    quorate::protocol! {
        /// A node counts to 20.
        pub protocol Climb;
        enum Msg { Step }
        role climber: Climber { height: Height }

        no_deadlock ends(climber) { climber.height.0 == 20 }
        eventually arrives(climber) { climber.height.0 == 20 }
        no_deadlock overshoots(climber) { climber.height.0 == 21 }
    }

    impl Role for Climber {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.send(cx.id(), Msg::Step);
        }

        fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
            if self.height.0 < 20 {
                self.height.0 += 1;
                self.on_start(cx);
            }
        }
    }
}

fn check(options: &str) -> String {
    run(entry::<tally::Tally>(), &format!("check tally {options}"))
}

#[test]
fn a_call_has_its_verdict_and_its_result_is_the_evidence() {
    assert_has(&check("--property few"), "few is violated after 3 steps: chair.exceeds(2) = true");
    assert_has(&check("--property guarded"), "violated after 2 steps: chair.count = 2, chair.first() = voter2");
    assert_has(&check("--property by-method,by-function,by-step,by-id"), "4 properties hold");
}

#[test]
fn a_stalled_check_names_what_reads_whole_nodes_and_advises_no_edit_of_a_field() {
    let printed = check("-p voters=14 --max-states 14000");
    assert_has(&printed, "wide reads by-iterator, by-variable read every field of chair");
    assert_has(&printed, "wide reads by-network reads the whole state");
    assert_has(&printed, "field values chair.votes");
    assert!(!printed.contains("clear it"), "{printed}");
    assert!(!printed.contains("still growing"), "{printed}");
}

#[test]
fn a_finding_that_needs_duplicates_suggests_their_network() {
    assert_has(&check("--property by-method --search reduced"), "--network duplicating");
    assert_has(&check("--property by-method --network duplicating"), "by-method is violated");
}

#[test]
fn in_flight_is_advised_only_where_it_ends_the_pile() {
    const TIMED: &str = r#"--timing {mode="timed",tick_ms=1000,delay=1}"#;
    fn check(options: &str) -> String {
        run(entry::<beats::Beats>(), &format!("check beats --network unordered --max-states 15000 {options}"))
    }

    let stalled = check(&format!("{TIMED} --crashes 1"));
    assert_has(&stalled, r#"in_flight = "lost" }'`: messages pile up while follower is down"#);
    assert_eq!(stalled.matches("may help").count(), 1, "{stalled}");
    assert_has(&check(&format!(r#"{TIMED} --crashes {{total=1,in_flight="lost"}}"#)), "few always holds");

    // Without a bound on delays, they also pile up for a node that is up.
    let untimed = check("--crashes 1");
    assert_has(&untimed, "may help `--network duplicating`");
    assert!(!untimed.contains("in_flight"), "{untimed}");
}

#[test]
fn a_longer_tick_is_advised_only_where_it_decides_the_check() {
    // In a pause the copies pile up with any tick.
    for (timing, fault, is_advised) in [
        ("tick_ms=10,delay=150", "--loss 3", true),
        ("tick_ms=200,delay=1", "--pauses 1", false),
        ("tick_ms=1000,delay=1", "--pauses 1", false),
    ] {
        let options = format!(r#"--max-states 15000 --timing {{mode="timed",{timing}}} {fault}"#);
        let printed = run(entry::<beats::Beats>(), &format!("check beats --network unordered {options}"));
        assert_has(&printed, "may help");
        assert_eq!(printed.contains("`--timing"), is_advised, "{printed}");
    }
}

#[test]
fn evidence_is_built_only_for_a_run_that_is_shown() {
    let climb = entry::<climb::Climb>();
    assert_has(&run(climb, "check climb --network duplicating --property ends,arrives"), "2 properties hold");
    assert_eq!(climb::SHOWN_COUNT.load(Ordering::Relaxed), 0);

    assert_has(&run(climb, "check climb --property overshoots"), "climber.height = 20");
}
