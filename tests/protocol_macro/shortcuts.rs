//! What a proof must not take on trust: declarations, histories, and conditions in states that no run has.

use quorate::cluster::entry;

use crate::{assert_has, run};

mod ids {
    //! Each worker issues ids from a block of its own, and takes one too many. The history asserts that ids are unique.
    use quorate::model::History;

    const BLOCK: usize = 4;

    quorate::protocol! {
        /// Ids from blocks.
        pub protocol Ids;
        params { workers = 2 in 2..=12 }
        enum Msg {}
        enum Timer { Issue }
        #[derive(Default)]
        struct Issued { ids: BTreeSet<usize> }
        role worker: [Worker; params.workers] { used: usize, is_done: bool }
        history Issued;
        always down_is_not_done(worker) { worker.iter().all(|w| w.is_up() || !w.is_done) }
    }

    impl History for Issued {
        type Fact = usize;

        fn record(&mut self, id: &usize) {
            assert!(self.ids.insert(*id), "id {id} is issued twice");
        }
    }

    impl Role for Worker {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.set_timer(Timer::Issue);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            // Blocks can overlap only at their ends.
            if self.used.is_multiple_of(BLOCK) {
                cx.record(usize::from(cx.id()) * BLOCK + self.used);
            }
            self.used += 1;
            self.is_done = self.used > BLOCK;
            if !self.is_done {
                cx.set_timer(Timer::Issue);
            }
        }
    }
}

mod votes {
    //! Each voter votes twice. `reads_fact` forgets the second vote, for each kind of condition.
    use quorate::model::{History, Property};
    use quorate::system::Evidence;

    quorate::protocol! {
        /// Votes in two rounds.
        pub protocol Votes;
        enum Msg {}
        enum Timer { Vote }
        enum Fact { Slow(Id), Fast(Id) }
        #[derive(Default)]
        struct Tally { slow: BTreeSet<Id>, fast: BTreeSet<Id> }
        role voter: [Voter; 3] { count: u8 }
        history Tally;
        properties all();
        impl {
            fn reads_fact(_: &str, fact: &Fact) -> bool {
                matches!(fact, Fact::Slow(_))
            }
        }
    }

    fn found(is_found: bool) -> Option<Evidence> {
        is_found.then(|| Evidence::new("found".to_owned()))
    }

    fn all() -> Vec<Property<Votes>> {
        vec![
            Property::always("of-history", "").by_history(|_, it: &Tally| found(it.slow.len() + it.fast.len() == 6)),
            Property::always("with-nodes", "").by_nodes_and_history(
                |_, node| node.state.is_some(),
                |_, it: &Tally| it.fast.len(),
                |_, are_up, count| found(are_up.len() == *count),
            ),
            Property::always_step("of-steps", "")
                .by_history(|_, _: &Tally, after: &Tally| found(after.fast.len() == 3)),
            Property::always("rightly-declared", "").by_history(|_, it: &Tally| found(it.slow.len() == 4)),
        ]
    }

    impl History for Tally {
        type Fact = Fact;

        fn record(&mut self, fact: &Fact) {
            match *fact {
                Fact::Slow(id) => self.slow.insert(id),
                Fact::Fast(id) => self.fast.insert(id),
            };
        }
    }

    impl Role for Voter {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.set_timer(Timer::Vote);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            self.count += 1;
            cx.record(if self.count == 1 { Fact::Slow(cx.id()) } else { Fact::Fast(cx.id()) });
            if self.count == 1 {
                cx.set_timer(Timer::Vote);
            }
        }
    }
}

mod flood {
    //! Flooding builds a spanning tree: a node takes the first sender as its parent. No run has a cycle of parents.
    quorate::protocol! {
        /// A spanning tree by flooding.
        pub protocol Flood;
        params { peers = 3 in 2..=9 }
        enum Msg { Explore }
        role peer: [Peer; params.peers] { parent: Option<Id>, joined: bool }
        always one_tree(peer) {
            (0..peer.len()).filter(|ix| peer[*ix].joined).all(|mut ix| {
                let mut hops = 0;
                while let Some(parent) = peer[ix].parent {
                    hops += 1;
                    if hops > peer.len() {
                        note_cycle();
                        break;
                    }
                    ix = usize::from(parent);
                }
                ix == 0
            })
        }
    }

    pub static HAS_MET_CYCLE: std::sync::OnceLock<()> = std::sync::OnceLock::new();

    fn note_cycle() {
        HAS_MET_CYCLE.get_or_init(|| ());
    }

    impl Peer {
        fn join(&mut self, parent: Option<Id>, cx: &mut Cx) {
            (self.parent, self.joined) = (parent, true);
            for other in cx.peer {
                if *other != cx.id() && Some(*other) != parent {
                    cx.send(*other, Msg::Explore);
                }
            }
        }
    }

    impl Role for Peer {
        fn on_start(&mut self, cx: &mut Cx) {
            if cx.id() == cx.peer[0] {
                self.join(None, cx);
            }
        }

        fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
            if !self.joined {
                self.join(Some(cx.sender()), cx);
            }
        }
    }
}

#[test]
fn an_invariant_that_follows_parents_meets_no_cycle() {
    for options in ["--search commuting", "--search commuting -p peers=4 --loss 1", "--search reduced -p peers=4"] {
        assert_has(&run(entry::<flood::Flood>(), &format!("check flood {options}")), "holds in every run");
        assert!(flood::HAS_MET_CYCLE.get().is_none(), "{options}");
    }
}

#[test]
fn a_panic_of_the_history_is_a_violation_in_every_search() {
    for search in ["full", "reduced", "commuting", "decoupled", "walks", "auto -p workers=3"] {
        let printed = run(entry::<ids::Ids>(), &format!("check ids --threads 1 --search {search}"));
        assert_has(&printed, "handlers-behave is violated");
        assert_has(&printed, "is issued twice");
    }
}

#[test]
fn a_fact_that_is_wrongly_declared_unread_hides_no_violation() {
    for search in ["full", "reduced", "commuting"] {
        let check = |name| run(entry::<votes::Votes>(), &format!("check votes --property {name} --search {search}"));
        for name in ["of-history", "with-nodes", "of-steps"] {
            assert_has(&check(name), &format!("{name} is violated"));
        }
        assert_has(&check("rightly-declared"), "holds in every run");
    }
}

mod semaphore {
    //! The server gives out one permit too many, and `reads_fact` forgets that a client enters.
    use quorate::model::History;

    quorate::protocol! {
        /// A semaphore.
        pub protocol Semaphore;
        params { permits = 2 in 2..=6 }
        enum Msg { Acquire, Granted }
        enum Fact { Entered, Asked }
        #[derive(Default)]
        struct Counts { entered: usize, asked: usize }
        role server: Server { holders: usize }
        role client: [Client; params.permits + 1] { has_entered: bool }
        history Counts;

        /// No more clients enter than there are permits.
        always within_limit(params, history) { history.entered <= params.permits }
        /// Each client asks once.
        always asks_once(params, history) { history.asked <= params.permits + 1 }

        impl { fn reads_fact(_: &str, fact: &Fact) -> bool { *fact == Fact::Asked } }
    }

    impl History for Counts {
        type Fact = Fact;

        fn record(&mut self, fact: &Fact) {
            *if *fact == Fact::Entered { &mut self.entered } else { &mut self.asked } += 1;
        }
    }

    impl Role for Server {
        fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
            if self.holders <= cx.params.permits {
                self.holders += 1;
                cx.reply(Msg::Granted);
            }
        }
    }

    impl Role for Client {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.record(Fact::Asked);
            cx.send(cx.server, Msg::Acquire);
        }

        fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
            if !std::mem::replace(&mut self.has_entered, true) {
                cx.record(Fact::Entered);
            }
        }
    }
}

#[test]
fn a_limit_on_equal_facts_that_are_declared_unread_is_still_violated() {
    for permits in [2, 3, 5] {
        let command = format!("check semaphore -p permits={permits} --property within-limit --search reduced");
        assert!(!run(entry::<semaphore::Semaphore>(), &command).contains("holds in every run"), "{permits}");
    }
    let printed = run(entry::<semaphore::Semaphore>(), "check semaphore --property within-limit --search reduced");
    assert_has(&printed, "result: within-limit is violated");
}

#[test]
fn a_proof_rests_on_the_test_of_facts_only_if_the_check_accepts_that() {
    let check = |options| run(entry::<votes::Votes>(), &format!("check votes --property rightly-declared {options}"));
    assert_has(&check("--search reduced --allow named-facts --output json"), r#""only_tested": "`reads_fact`""#);
    assert!(!check("--search reduced --output json").contains("reads_fact"));
    assert!(!check("--search full").contains("reads_fact"));
}
