//! A proof leaves out a fact of the history only if no verdict can depend on it.

use quorate::cluster::entry;

use crate::{assert_has, run};

const SEARCHES: [&str; 3] = ["full", "reduced", "commuting"];

mod meter {
    //! A meter counts to 60, and `reads_fact` forgets the count. No made-up history is long enough to show that.
    use quorate::model::History;

    quorate::protocol! {
        /// A meter.
        pub protocol Meter;
        params { limit = 50 in 1..=99, capacity = 99 in 1..=99 }
        enum Msg {}
        enum Timer { Tick }
        enum Fact { Started, Ticked { capacity: usize } }
        #[derive(Default)]
        struct Counts { starts: usize, ticks: usize }
        role counter: Counter { count: usize }
        history Counts;

        /// The meter stays within its limit.
        always within_limit(params, history) { history.ticks <= params.limit }
        /// The meter starts once.
        always starts_once(history) { history.starts <= 1 }

        impl { fn reads_fact(_: &str, fact: &Fact) -> bool { *fact == Fact::Started } }
    }

    impl History for Counts {
        type Fact = Fact;

        fn record(&mut self, fact: &Fact) {
            match *fact {
                Fact::Started => self.starts += 1,
                Fact::Ticked { capacity } => {
                    assert!(self.ticks < capacity, "the meter overflows");
                    self.ticks += 1;
                }
            }
        }
    }

    impl Role for Counter {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.record(Fact::Started);
            cx.set_timer(Timer::Tick);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            cx.record(Fact::Ticked { capacity: cx.params.capacity });
            self.count += 1;
            if self.count < 60 {
                cx.set_timer(Timer::Tick);
            }
        }
    }
}

#[test]
fn a_stale_declaration_that_passes_its_test_hides_no_violation() {
    for search in SEARCHES {
        let check = |options| run(entry::<meter::Meter>(), &format!("check meter --search {search} {options}"));
        assert_has(&check("--property within-limit"), "result: within-limit is violated");
        assert_has(&check("--property starts-once -p capacity=50"), "the meter overflows");

        let proof = check("-p limit=60");
        assert_has(&proof, "hold in every run");
        assert!(!proof.contains("not proved"), "{proof}");
    }
}

mod arrivals {
    //! The history has the order in which guests arrive, and no property reads that.
    use quorate::model::History;

    quorate::protocol! {
        /// Guests arrive in any order.
        pub protocol Arrivals;
        enum Msg {}
        enum Timer { Arrive }
        enum Fact { Arrived(usize), Greeted }
        #[derive(Default)]
        struct Book { order: Vec<usize>, greetings: usize }
        role guest: [Guest; 12] { has_arrived: bool }
        history Book;

        /// No guest is greeted twice.
        always greeted_once(history) { history.greetings <= 12 }

        impl { fn reads_fact(_: &str, fact: &Fact) -> bool { *fact == Fact::Greeted } }
    }

    impl History for Book {
        type Fact = Fact;

        fn record(&mut self, fact: &Fact) {
            match *fact {
                Fact::Arrived(guest) => self.order.push(guest),
                Fact::Greeted => self.greetings += 1,
            }
        }
    }

    impl Role for Guest {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.set_timer(Timer::Arrive);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            self.has_arrived = true;
            cx.record(Fact::Arrived(usize::from(cx.id())));
            cx.record(Fact::Greeted);
        }
    }
}

#[test]
fn a_proof_that_needs_the_declaration_is_undecided_until_the_check_accepts_it() {
    let check = |options| run(entry::<arrivals::Arrivals>(), format!("check arrivals --threads 1 {options}").trim());

    let undecided = check("");
    assert_has(&undecided, "result: undecided");
    assert_has(&undecided, "--allow named-facts");

    assert_has(&check("--allow named-facts"), "result: 1 property holds");
}

mod tickets {
    //! The history asserts that at most `capacity` tickets are sold. The only property reads no history.
    use quorate::model::History;

    quorate::protocol! {
        /// A box office.
        pub protocol Tickets;
        params { capacity = 50 in 1..=99 }
        enum Msg {}
        enum Timer { Sell }
        #[derive(Default)]
        struct Sold { count: usize }
        role office: Office { count: usize }
        history Sold;

        /// The office closes.
        always closes(office) { office.count <= 60 }
    }

    impl History for Sold {
        type Fact = usize;

        fn record(&mut self, capacity: &usize) {
            self.count += 1;
            assert!(self.count <= *capacity, "the hall is full");
        }
    }

    impl Role for Office {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.set_timer(Timer::Sell);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            cx.record(cx.params.capacity);
            self.count += 1;
            if self.count < 60 {
                cx.set_timer(Timer::Sell);
            }
        }
    }
}

#[test]
fn a_late_panic_of_a_history_that_no_property_reads_is_a_violation() {
    for search in SEARCHES {
        let check =
            |options| run(entry::<tickets::Tickets>(), format!("check tickets --search {search} {options}").trim());
        assert_has(&check(""), "handlers-behave is violated");
        assert_has(&check("-p capacity=60"), "holds in every run");
    }
}

mod ledger {
    //! A history on demand, which panics at its third entry. Only one of the two properties reads it.
    use quorate::model::History;

    quorate::protocol! {
        /// A ledger.
        pub protocol Ledger;
        enum Msg {}
        enum Timer { Write }
        #[derive(Default)]
        struct Entries { count: usize }
        role clerk: Clerk { count: usize }
        history Entries;

        /// The clerk stops.
        always stops(clerk) { clerk.count <= 3 }
        /// The ledger stays short.
        always short(history) { history.count <= 3 }
    }

    impl History for Entries {
        type Fact = ();

        const IS_ON_DEMAND: bool = true;

        fn record(&mut self, (): &()) {
            assert!(self.count < 2, "the ledger is full");
            self.count += 1;
        }
    }

    impl Role for Clerk {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.set_timer(Timer::Write);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            cx.record(());
            self.count += 1;
            if self.count < 3 {
                cx.set_timer(Timer::Write);
            }
        }
    }
}

#[test]
fn a_panic_of_a_history_on_demand_violates_the_properties_that_read_it() {
    for search in SEARCHES {
        let check = |name| run(entry::<ledger::Ledger>(), &format!("check ledger --search {search} --property {name}"));
        assert_has(&check("short"), "result: short is violated");
        assert_has(&check("short"), "the ledger is full");
        assert_has(&check("stops"), "holds in every run");
    }
}

mod shop {
    //! Each buyer browses, pays and takes an item. Only the rule for a theft reads the payments.
    use quorate::model::Property;
    use quorate::system::Evidence;
    use quorate::{fields, history};

    quorate::protocol! {
        /// A shop.
        pub protocol Shop;
        params { buyers = 2 in 2..=12 }
        deviations {
            /// A buyer does not pay.
            Steals breaks paid_first,
            /// A buyer pays twice.
            PaysTwice breaks paid_first,
        }
        enum Msg {}
        enum Timer { Next }
        enum Fact { Browsed(Id), Paid(Id), Took(Id) }
        #[derive(Default)]
        struct Till { visits: Vec<Id>, paid: BTreeSet<Id>, has_theft: bool, taken: BTreeSet<Id> }
        role buyer: [Buyer; params.buyers] { step: u8 }
        history Till;
        properties all();
    }

    history! {
        Till records Fact;

        Fact::Browsed(buyer) => writes(visits) { visits.push(*buyer); }
        Fact::Paid(buyer) => writes(paid) { assert!(paid.insert(*buyer), "a second payment"); }
        Fact::Took(buyer) => writes(taken) { taken.insert(*buyer); }
        Fact::Took(buyer) => writes(has_theft) reads(paid) { *has_theft |= !paid.contains(buyer); }
    }

    fn found(is_found: bool) -> Option<Evidence> {
        is_found.then(|| Evidence::new("found"))
    }

    fn all() -> Vec<Property<Shop>> {
        let is_short = |shop: &Shop, taken: &BTreeSet<Id>| found(taken.len() > shop.params.buyers);
        let is_robbed = |_: &Shop, has_theft: &bool| found(*has_theft);
        vec![
            Property::always("in-stock", "").by_fields(fields!(Till { taken }, is_short)),
            Property::always("paid-first", "").by_fields(fields!(Till { has_theft }, is_robbed)),
            Property::always("all-visited", "")
                .by_history(|_, till: &Till| found(till.taken.len() > till.visits.len())),
        ]
    }

    impl Role for Buyer {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.set_timer(Timer::Next);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            self.step += 1;
            match self.step {
                1 => cx.record(Fact::Browsed(cx.id())),
                2 if cx.has(Deviation::Steals) => {}
                2 => cx.record(Fact::Paid(cx.id())),
                3 if cx.has(Deviation::PaysTwice) => cx.record(Fact::Paid(cx.id())),
                3 => {}
                _ => return cx.record(Fact::Took(cx.id())),
            }
            cx.set_timer(Timer::Next);
        }
    }
}

fn check_shop(options: &str) -> String {
    run(entry::<shop::Shop>(), &format!("check shop {options}"))
}

#[test]
fn a_proof_records_what_the_rules_of_its_fields_read() {
    for search in SEARCHES {
        assert_has(&check_shop(&format!("--search {search}")), "3 properties hold in every run");

        let check = |options| check_shop(&format!("--search {search} {options}"));
        assert_has(&check("--property paid-first"), "holds in every run");
        assert_has(&check("--property all-visited"), "holds in every run");
        assert_has(&check("--property paid-first --deviation steals"), "result: paid-first is violated");
    }
}

#[test]
fn a_proof_leaves_out_the_facts_of_other_fields_and_rests_on_no_test() {
    // The visits alone have 10! orders.
    let proof = check_shop("-p buyers=10 --property in-stock --search reduced --max-states 100000");
    assert_has(&proof, "holds in every run");
    assert!(!proof.contains("not proved"), "{proof}");
}

#[test]
fn a_panic_of_a_rule_violates_the_properties_that_depend_on_it() {
    for search in SEARCHES {
        let check = |name| check_shop(&format!("--search {search} --deviation pays-twice --property {name}"));
        assert_has(&check("paid-first"), "result: paid-first is violated");
        assert_has(&check("paid-first"), "a second payment");
        assert_has(&check("all-visited"), "result: all-visited is violated");
        assert_has(&check("in-stock"), "holds in every run");
    }
}

mod diary {
    //! No property reads the field that a rule asserts on.
    use quorate::model::Property;
    use quorate::system::Evidence;
    use quorate::{fields, history};

    quorate::protocol! {
        /// A diary.
        pub protocol Diary;
        params { pages = 2 in 2..=3 }
        enum Msg {}
        enum Timer { Write }
        enum Fact { Opened, Wrote { pages: usize } }
        #[derive(Default)]
        struct Book { opened: usize, written: usize }
        role author: Author { count: usize }
        history Book;
        properties vec![Property::always("opened-once", "").by_fields(fields!(Book { opened }, reopened))];
    }

    history! {
        Book records Fact;

        Fact::Opened => writes(opened) { *opened += 1; }
        Fact::Wrote { pages } => writes(written) {
            assert!(*written < *pages, "no page is left");
            *written += 1;
        }
    }

    fn reopened(_: &Diary, opened: &usize) -> Option<Evidence> {
        (*opened > 1).then(|| Evidence::new("it is opened again"))
    }

    impl Role for Author {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.record(Fact::Opened);
            cx.set_timer(Timer::Write);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            cx.record(Fact::Wrote { pages: cx.params.pages });
            self.count += 1;
            if self.count < 3 {
                cx.set_timer(Timer::Write);
            }
        }
    }
}

#[test]
fn a_panic_of_a_rule_that_no_property_depends_on_is_a_violation() {
    for search in SEARCHES {
        let check = |options| run(entry::<diary::Diary>(), format!("check diary --search {search} {options}").trim());
        assert_has(&check(""), "handlers-behave is violated");
        assert_has(&check(""), "no page is left");
        assert_has(&check("-p pages=3"), "holds in every run");
    }
}
