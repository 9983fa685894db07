//! Timers that wait for an answer: against the reference, and on a client that retries.

#![expect(clippy::disallowed_methods, reason = "these tests are about single searches")]

use std::borrow::Cow;
use std::cell::Cell;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use quorate::stateright::actor::model_timeout;
use quorate::{Actor, Id, Out};
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Ended, Silent, Verdict, decide};
use quorate_core::model::{
    Awaited, Budget, Environment, Facts, InFlightAcrossSides, InFlightAtCrash, NetworkKind, NoOpDelivery, Property,
    Protocol, Reductions, Roster, Step, StoragePart, Symmetry, Time,
};
use quorate_core::proof::{Obstacle, Reduction, decidable};
use quorate_core::system::{Evidence, Feature, StepKind, TransitionSystem};
use quorate_test_support::search::explore;

use super::actors::table::{Drawn, Member, Tally, drawn, reducible, talkative};
use super::agreement::{agree, everything, walk_together};
use super::environments::{any_environment, any_losses};
use super::naive::Bounds;

/// Node 1 asks node 0, and tries once more after a timeout. Node 2 may have a timer that runs forever.
#[derive(Clone, Default)]
struct Retry {
    is_silent: bool,
    has_background: bool,
}

/// The states of the client, after 0 and 1, which count its timeouts.
const GAVE_UP: u8 = 2;
const ANSWERED: u8 = 3;

impl Actor for Retry {
    type Msg = ();
    type Timer = ();
    type State = u8;
    type Storage = ();
    type Random = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 {
        if id == Id::from(1) {
            out.send(Id::from(0), ());
        }
        if id == Id::from(1) || id == Id::from(2) && self.has_background {
            out.set_timer((), model_timeout());
        }
        0
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, u8>, src: Id, (): (), out: &mut Out<Self>) {
        if id == Id::from(0) && !self.is_silent {
            out.send(src, ());
        } else if id == Id::from(1) && **state < GAVE_UP {
            *state.to_mut() = ANSWERED;
            out.cancel_timer(());
        }
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, u8>, (): &(), out: &mut Out<Self>) {
        *state.to_mut() = if id == Id::from(2) { 1 - **state } else { **state + 1 };
        if **state < GAVE_UP {
            out.set_timer((), model_timeout());
        }
        if id == Id::from(1) && **state < GAVE_UP {
            out.send(Id::from(0), ());
        }
    }
}

impl Protocol for Retry {
    crate::plain_protocol!("retry");
    type Actor = Self;
    type History = ();
    const AWAITED: Option<Awaited<Self>> = Some(|_protocol, node, _timer| {
        let (server, client) = (Id::from(0), Id::from(1));
        if node == client { vec![server] } else { vec![] }
    });

    fn roster(&self) -> Roster<Self> {
        ["server", "client", "other"].into_iter().fold(Roster::new(), |all, role| all.role(role, [self.clone()]))
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        let of_client = |claim: quorate_core::model::PropertyBuilder<Self>, is_found: fn(u8) -> bool| {
            claim.by_nodes(
                |_: &Self, node| node.state.copied().filter(|_| node.id == Id::from(1)),
                move |_, read| read[1].is_some_and(is_found).then(|| Evidence::new("it is so")),
            )
        };
        vec![
            of_client(Property::always("patient", "it never times out"), |state| [1, GAVE_UP].contains(&state)),
            of_client(Property::always("served", "it never gives up"), |state| state == GAVE_UP),
            of_client(Property::eventually("ends", "it gets an answer or gives up"), |state| state < GAVE_UP),
        ]
    }
}

/// The violated properties.
fn violated(retry: Retry, environment: &Environment) -> String {
    let cluster = AnyCluster::of(retry, environment).unwrap();
    let found = explore(&cluster, &everything(1), &Silent);
    let verdicts =
        cluster.properties().iter().enumerate().map(|(ix, card)| (&*card.name, found.verdict(ix, card.kind)));
    verdicts.filter(|(_, verdict)| *verdict != Verdict::Holds).map(|(name, _)| name).collect::<Vec<_>>().join(" ")
}

fn with_timeouts(total: Budget) -> Environment {
    let mut environment = Environment::default();
    environment.timeouts.total = total;
    environment
}

#[test]
fn timeouts_beside_a_possible_answer_are_limited_by_the_budget() {
    assert_eq!(Retry::default().environment(), with_timeouts(Budget::AtMost(1)));
    let budgets = [Budget::NEVER, Budget::AtMost(1), Budget::AtMost(2), Budget::Unlimited];
    let violated = budgets.map(|total| violated(Retry::default(), &with_timeouts(total)));
    assert_eq!(violated, ["", "patient", "patient served", "patient served"]);
}

/// The third node keeps the cluster busy, so only the fault itself can free the timer.
#[test]
fn a_timeout_is_free_after_each_fault_that_can_destroy_the_answer() {
    type Fault = fn(&mut Environment);
    let faults: [(Fault, &str); 3] = [
        (|it| it.loss.total = Budget::AtMost(1), "patient"),
        (
            |it| {
                (it.crashes.total, it.crashes.in_flight) = (Budget::AtMost(1), InFlightAtCrash::Lost);
                it.crashes.of_roles = vec!["server".to_owned()];
            },
            "patient served",
        ),
        (
            |it| (it.partitions.total, it.partitions.in_flight) = (Budget::AtMost(1), InFlightAcrossSides::Lost),
            "patient served",
        ),
    ];
    for (fault, expected) in faults {
        let mut environment = with_timeouts(Budget::NEVER);
        fault(&mut environment);
        assert_eq!(violated(Retry { has_background: true, ..Retry::default() }, &environment), expected);
    }
}

#[test]
fn a_peer_that_never_answers_does_not_hang_its_client() {
    let environment = with_timeouts(Budget::NEVER);
    assert_eq!(violated(Retry { is_silent: true, has_background: false }, &environment), "patient served");
    // An unrelated node that runs forever changes nothing.
    let busy = |total| violated(Retry { is_silent: true, has_background: true }, &with_timeouts(total));
    assert_eq!([Budget::NEVER, Budget::Unlimited].map(busy), ["patient served"; 2]);
}

#[test]
fn the_reduced_search_declines_unless_timeouts_are_unlimited() {
    let reduced = <dyn Reduction>::named(quorate_core::engine::Method::Reduced).unwrap();
    let declines = |total| {
        let cluster = AnyCluster::of(Retry::default(), &with_timeouts(total)).unwrap();
        decidable(reduced, &cluster, Default::default()).err()
    };
    assert_eq!(declines(Budget::AtMost(1)), Some(Obstacle::Unsupported(Feature::AwaitedTimeouts)));
    assert_eq!(declines(Budget::Unlimited), None);
}

/// A random protocol whose timers wait for answers.
#[derive(Clone, Debug)]
struct Awaiting {
    drawn: Drawn,
    /// By node and timer: a bit for each awaited node, which need not exist.
    peers: Vec<u8>,
}

impl Protocol for Awaiting {
    crate::plain_protocol!("awaiting");
    type Actor = Member;
    type History = Tally;
    const REDUCTIONS: Reductions = Reductions::SYMMETRY;
    const AWAITED: Option<Awaited<Self>> = Some(|this, id, timer| {
        let bits = this.peers[2 * usize::from(id) + usize::from(*timer)];
        (0..4).filter(|peer| bits >> peer & 1 == 1).map(Id::from).collect()
    });

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["b"]))
    }

    fn roster(&self) -> Roster<Member> {
        self.drawn.roster()
    }

    fn history(&self) -> Tally {
        self.drawn.history()
    }

    fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<u8>) {
        self.drawn.observe(step, facts);
    }

    fn closed(&self, one: Id, other: Id) -> Option<(u8, u8)> {
        self.drawn.closed(one, other)
    }

    fn corrupt(&self, message: &(u8, u8)) -> Vec<(u8, u8)> {
        self.drawn.corrupt(message)
    }

    fn storage_parts(&self) -> Vec<StoragePart<u8>> {
        self.drawn.storage_parts()
    }

    fn properties() -> Vec<Property<Self>> {
        let read = |_: &Self, node: &quorate_core::model::Node<'_, Member>| node.state == Some(&2);
        let found = |is_found: bool| is_found.then(|| Evidence::new("it is so"));
        vec![
            Property::sometimes("first-last", "the first node is in the last state")
                .by_nodes(read, move |_, read| found(read[0])),
            Property::always("never-both", "no two nodes are in the last state")
                .by_nodes(read, move |_, read| found(read.iter().filter(|is_last| **is_last).count() > 1)),
            Property::no_deadlock("ends-last", "it ends with the first node in the last state")
                .by_nodes(read, move |_, read| found(!read[0])),
        ]
    }
}

fn awaiting() -> impl Strategy<Value = Awaiting> {
    let peers = prop_oneof![1 => Just(0_u8), 3 => Just(1), 3 => Just(2), 1 => 0..16_u8];
    (prop_oneof![1 => drawn().boxed(), 2 => talkative().boxed()], vec(peers, 8))
        .prop_map(|(drawn, peers)| Awaiting { drawn, peers })
}

/// Few are timed, because timers are ordinary there.
fn environment() -> impl Strategy<Value = Environment> {
    (any_environment(), any_losses(), prop::bool::weighted(0.8)).prop_map(|(mut any, timeouts, is_asynchronous)| {
        if is_asynchronous {
            (any.time, any.pauses.longest) = (Time::Asynchronous, None);
            any.partitions.longest = None;
        }
        Environment { timeouts, ..any }
    })
}

fn early_timeouts(cluster: &AnyCluster) -> u64 {
    let mut settings = everything(1);
    settings.limits.depth = Some(2);
    let found = decide(cluster, &settings, &Silent);
    let mut counts = found.first().subtotals.by_kind(found.statistics()).into_iter();
    counts.find_map(|(kind, count)| (kind == StepKind::EarlyTimeout).then_some(count)).unwrap()
}

#[test]
fn timeouts_match_the_reference() {
    let (cases, with_early) = ((awaiting(), environment(), vec(0..999_usize, 12), 0..5), Cell::new(0));
    let config = super::sampled(400);
    let floor = super::effort::floor(20);
    let compared = TestRunner::new(config).run(&cases, |(mut protocol, environment, turns, connects)| {
        if connects == 0 && environment.network != NetworkKind::Duplicating {
            protocol.drawn.notices = vec![Some((1, 2))];
        }
        walk_together(|| protocol.clone(), &environment, &turns).map_err(TestCaseError::fail)?;
        agree(|| protocol.clone(), &environment, Bounds::states(300)).map_err(TestCaseError::fail)?;
        let [first, later] = [(); 2].map(|()| AnyCluster::of(protocol.clone(), &environment).unwrap());
        let count = early_timeouts(&first);
        later.internals().tables.restore_tables(&first.internals().tables.save_tables().unwrap())?;
        prop_assert_eq!(early_timeouts(&later), count);
        with_early.update(|cases| cases + u32::from(count > 0));
        Ok(())
    });
    compared.unwrap();
    assert!(with_early.get() >= floor, "{with_early:?}");
}

/// Node 0 waits for both others, or by mistake for one of them. They wait for node 0, or for each other.
#[test]
fn symmetry_changes_no_verdict_with_timeouts() {
    let (first, (smaller, refused)) = (prop_oneof![3 => Just(6_u8), 1 => Just(2)], (Cell::new(0), Cell::new(0)));
    let cases = (reducible(), environment(), first);
    let compared = TestRunner::new(super::seeded(400)).run(&cases, |(drawn, environment, first)| {
        let environment = Environment { no_op: NoOpDelivery::Consume, ..environment };
        let protocol = Awaiting { drawn, peers: vec![first, first, 1, 4, 1, 2] };
        let mut settings = everything(1);
        settings.limits.states = Some(500);
        let search =
            |with| explore(&AnyCluster::reduced(protocol.clone(), &environment, with).unwrap(), &settings, &Silent);
        let plain = search(Reductions::NONE);
        if plain.first().ended != Ended::Complete {
            return Ok(());
        }
        let reduced = search(Reductions::SYMMETRY);
        for (ix, Property { card, .. }) in Awaiting::properties().into_iter().enumerate() {
            let verdict = reduced.verdict(ix, card.kind);
            prop_assert!(matches!(verdict, Verdict::Undecided(_)) || verdict == plain.verdict(ix, card.kind));
        }
        let is_smaller =
            reduced.first().unsound.is_none() && reduced.statistics().distinct < plain.statistics().distinct;
        smaller.update(|count| count + u32::from(is_smaller));
        refused.update(|count| count + u32::from(reduced.first().unsound.is_some() && first == 2));
        Ok(())
    });
    compared.unwrap();
    assert!(smaller.get() >= 10 && refused.get() >= 3, "{smaller:?} {refused:?}");
}
