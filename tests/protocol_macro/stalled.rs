//! What a condition costs that calls functions, and what a stalled check advises.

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
fn a_stalled_check_names_what_reads_whole_nodes_and_the_largest_field() {
    let printed = check("-p voters=14 --max-states 14000");
    assert_has(&printed, "may help by-iterator, by-variable read every field of chair");
    assert_has(&printed, "may help by-network reads the whole state");
    assert_has(&printed, "may help chair.votes has the most values");
    assert!(!printed.contains("still growing"), "{printed}");
}

#[test]
fn a_finding_that_needs_duplicates_suggests_their_network() {
    assert_has(&check("--property by-method --search reduced"), "--network duplicating");
    assert_has(&check("--property by-method --network duplicating"), "by-method is violated");
}
