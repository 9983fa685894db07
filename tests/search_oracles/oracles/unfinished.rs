//! A property never holds because the analysis that would have refuted it was skipped or stopped.

use std::borrow::Cow;
use std::sync::atomic::{AtomicUsize, Ordering};

use quorate::{Actor, Id, Out};
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Decisions, Paths, Progress, Settings, Statistics, Verdict};
use quorate_core::model::{Delay, Environment, Node, Property, Protocol, Roster, Time, Timing, World};
use quorate_core::system::{Evidence, PropertyKind};
use quorate_test_support::search::explore;

use super::agreement::everything;

/// Sends itself `0` and `1`, and accepts them in this order only. It is stuck if `1` arrives first.
#[derive(Clone)]
struct InOrder {
    /// Whether it answers each message with another one instead, forever.
    loops: bool,
}

impl Actor for InOrder {
    type Msg = u8;
    type State = u8;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, me: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 {
        out.send(me, 0);
        if !self.loops {
            out.send(me, 1);
        }
        0
    }

    fn on_msg(&self, me: Id, next: &mut Cow<'_, u8>, _: Id, number: u8, out: &mut Out<Self>) {
        if self.loops {
            out.send(me, 1 - number);
        } else if number == **next {
            *next.to_mut() += 1;
        }
    }
}

/// With `GRAPH`, one property needs the graph of all states.
struct Alone<const GRAPH: bool>(InOrder);

const ENDS: usize = 0;
const STAYS_AT_ZERO: usize = 1;

impl<const GRAPH: bool> Protocol for Alone<GRAPH> {
    crate::plain_protocol!("alone");
    type Actor = InOrder;
    type History = ();

    fn roster(&self) -> Roster<InOrder> {
        Roster::new().role("node", [self.0.clone()])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        let next = |_: &Self, node: &Node<'_, InOrder>| node.state.copied();
        let waits = |_: &Self, next: &[Option<u8>]| (next[0] != Some(2)).then(|| Evidence::new("it waits"));
        let moved = |_: &Self, world: &World<'_, Self>| {
            (world.nodes[0].state != Some(&0)).then(|| Evidence::new("it has accepted a message"))
        };
        let mut properties = vec![
            Property::no_deadlock("ends", "").by_nodes(next, waits),
            Property::always("stays-at-zero", "").by_world(moved),
        ];
        properties.extend(GRAPH.then(|| Property::eventually("finishes", "").by_nodes(next, waits)));
        properties
    }
}

/// Interrupts a search once it has asked this often.
struct InterruptAfter(AtomicUsize);

impl Progress for InterruptAfter {
    fn tick(&self, _: &Statistics, _: u64) {}

    fn interrupted(&self) -> bool {
        self.0.try_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1)).is_err()
    }
}

/// Searches with and without paths, and interrupted at every possible moment. The first two are not interrupted.
fn all_searches<const GRAPH: bool>(loops: bool, environment: &Environment) -> Vec<Decisions> {
    let search = |paths, asked| {
        let cluster = AnyCluster::of(Alone::<GRAPH>(InOrder { loops }), environment).unwrap();
        explore(&cluster, &Settings { paths, ..everything(1) }, &InterruptAfter(AtomicUsize::new(asked)))
    };
    let moments = [usize::MAX].into_iter().chain(0..60);
    moments.flat_map(|asked| [search(Paths::None, asked), search(Paths::All, asked)]).collect()
}

fn without_delay() -> Environment {
    let timing = Timing { delay: Delay { at_least: 0, at_most: Some(0) }, ..Timing::default() };
    Environment { time: Time::Timed(timing), ..Environment::default() }
}

#[test]
fn a_deadlock_behind_a_missed_message_is_never_reported_as_holding() {
    let environment = Environment::default();
    for searches in [all_searches::<false>(false, &environment), all_searches::<true>(false, &environment)] {
        let verdicts: Vec<_> = searches.iter().map(|found| found.verdict(ENDS, PropertyKind::NoDeadlock)).collect();
        assert_eq!(verdicts[..2], [Verdict::Violated; 2]);
        assert!(!verdicts.contains(&Verdict::Holds), "{verdicts:?}");
    }
}

#[test]
fn nothing_holds_until_time_is_known_to_pass() {
    let searches = all_searches::<false>(true, &without_delay());
    assert!(searches[..2].iter().all(|found| found.first().unsound.is_some()));
    assert!(searches.iter().all(|found| found.verdict(STAYS_AT_ZERO, PropertyKind::Always) != Verdict::Holds));
}
