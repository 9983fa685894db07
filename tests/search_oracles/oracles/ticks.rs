//! Timed mode: overdue events, catching up after a pause, and Zeno runs.

use std::borrow::Cow;
use std::ops::Range;
use std::time::Duration;

use quorate::{Actor, Id, Out};
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Decisions, Silent, Verdict};
use quorate_core::model::{
    Budget, Clocks, Crashes, Delay, Environment, Partitions, Pauses, Property, Protocol, Roster, Time, Timing,
};
use quorate_core::system::{Evidence, Explain, PropertyKind, StepKind, Successors, TransitionSystem, Word};
use quorate_test_support::search::explore;

use super::agreement::everything;

fn timed(delay: u8, clocks: Clocks) -> Environment {
    let delay = Delay { at_least: 0, at_most: Some(delay) };
    Environment { time: Time::Timed(Timing { delay, clocks, ..Timing::default() }), ..Environment::default() }
}

fn exactly(ticks: u64) -> Range<Duration> {
    Duration::from_millis(ticks)..Duration::from_millis(ticks)
}

/// Nodes with a timer each, which remember whether it has fired. Some send a message to their neighbour, which may send
/// it back.
#[derive(Clone)]
struct Node {
    /// Ticks until the timer fires.
    after: u64,
    sends: bool,
    /// Whether it answers each message with another one.
    answers: bool,
}

impl Actor for Node {
    type Msg = ();
    type State = bool;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> bool {
        out.set_timer((), exactly(self.after));
        if self.sends {
            out.send((usize::from(id) ^ 1).into(), ());
        }
        false
    }

    fn on_msg(&self, _: Id, _: &mut Cow<'_, bool>, src: Id, (): (), out: &mut Out<Self>) {
        if self.answers {
            out.send(src, ());
        }
    }

    fn on_timeout(&self, _: Id, fired: &mut Cow<'_, bool>, (): &(), _: &mut Out<Self>) {
        *fired.to_mut() = true;
    }
}

struct Nodes(Vec<Node>);

impl Protocol for Nodes {
    crate::plain_protocol!("nodes");
    type Actor = Node;
    type History = ();

    fn roster(&self) -> Roster<Node> {
        Roster::new().role("node", self.0.clone())
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        let fired = |_: &Self, node: &quorate_core::model::Node<'_, Node>| node.state == Some(&true);
        vec![
            Property::always("last-is-not-first", "").by_nodes(fired, |_, fired: &[bool]| {
                let is_first = fired.last() == Some(&true) && !fired[0];
                is_first.then(|| Evidence::new("the last node was first"))
            }),
            Property::eventually("fires", "")
                .by_nodes(fired, |_, fired: &[bool]| (!fired[0]).then(|| Evidence::new("it has not fired"))),
        ]
    }
}

fn quiet(after: u64) -> Node {
    Node { after, sends: false, answers: false }
}

fn search(nodes: Vec<Node>, environment: &Environment) -> Decisions {
    explore(&AnyCluster::of(Nodes(nodes), environment).unwrap(), &everything(1), &Silent)
}

/// Takes the first step of each kind in turn, and returns the kinds enabled afterwards.
fn after(nodes: Vec<Node>, environment: &Environment, kinds: &[StepKind]) -> Vec<StepKind> {
    let cluster = AnyCluster::of(Nodes(nodes), environment).unwrap();
    let (mut state, mut successors): (Box<[Word]>, _) = (cluster.initial().remove(0), Successors::default());
    for kind in kinds {
        cluster.successors(&state, &mut successors);
        let next = successors.iter().find(|successor| successor.kind == *kind);
        next.unwrap_or_else(|| panic!("no {} in {:?}", kind.word(), cluster.snapshot(&state))).apply(&mut state);
    }
    cluster.successors(&state, &mut successors);
    successors.iter().map(|successor| successor.kind).collect()
}

#[test]
fn a_clock_may_be_ahead_before_the_first_timer_is_set() {
    let clocks = Clocks::Skewed { ticks: 1 };
    // The first clock was a tick ahead and waits for true time; the other one gains a tick.
    for (last, is_first) in [(3, true), (4, true), (5, false)] {
        let found = search(vec![quiet(2), quiet(last)], &timed(1, clocks));
        let expected = if is_first { Verdict::Violated } else { Verdict::Holds };
        assert_eq!(found.verdict(0, PropertyKind::Always), expected, "2 ticks and {last}");
    }
}

#[test]
fn delay_restarts_for_blocked_messages() {
    use StepKind::{Crash, Heal, Partition, Restart, Tick};
    let nodes = || vec![quiet(9), Node { sends: true, ..quiet(9) }];
    let partitions = Partitions { total: Budget::AtMost(1), ..Partitions::default() };
    let split = Environment { partitions, ..timed(1, Clocks::Perfect) };
    let crashes = Crashes { total: Budget::AtMost(1), ..Crashes::default() };
    let crashing = Environment { crashes, ..timed(1, Clocks::Perfect) };
    for (environment, begins, ends) in [(split, Partition, Heal), (crashing, Crash, Restart)] {
        let may_tick = |kinds: &[StepKind]| after(nodes(), &environment, kinds).contains(&Tick);
        assert!(may_tick(&[]) && !may_tick(&[Tick]), "the message takes a tick at most");
        assert!(may_tick(&[begins, Tick, Tick]), "it waits");
        assert!(may_tick(&[begins, Tick, Tick, ends]) && !may_tick(&[begins, Tick, Tick, ends, Tick]));
    }
}

#[test]
fn two_pauses_are_not_a_longer_one() {
    use StepKind::{Pause, Resume, Tick, Timeout};
    let pauses = Pauses { total: Budget::AtMost(2), longest: Some(1), ..Pauses::default() };
    let environment = Environment { pauses, ..timed(1, Clocks::Perfect) };
    assert_eq!(after(vec![quiet(1)], &environment, &[Tick]), [Timeout, Pause]);
    assert_eq!(after(vec![quiet(1)], &environment, &[Tick, Pause, Tick]), [Resume]);
    assert_eq!(after(vec![quiet(1)], &environment, &[Tick, Pause, Tick, Resume]), [Timeout]);
    assert_eq!(after(vec![quiet(1)], &environment, &[Tick, Pause, Tick, Resume, Timeout]), [Pause, Tick]);
}

#[test]
fn a_run_in_which_no_time_passes_is_no_counterexample() {
    let pauses = |longest| Pauses { total: Budget::Unlimited, longest, ..Pauses::default() };
    let fires = |pauses| {
        let found = search(vec![quiet(2)], &Environment { pauses, ..timed(1, Clocks::Perfect) });
        found.verdict(1, PropertyKind::Eventually)
    };
    assert_eq!(fires(pauses(Some(1))), Verdict::Holds);
    assert_eq!(fires(pauses(None)), Verdict::Violated, "it is paused again whenever the timer could fire");
}

#[test]
fn zeno_run_decides_nothing() {
    let answering = Node { answers: true, ..quiet(1) };
    let pair = |sends| vec![Node { sends, ..answering.clone() }, answering.clone()];
    let found = search(pair(true), &timed(0, Clocks::Perfect));
    let refused = found.first().unsound.clone().unwrap();
    assert!(refused.starts_with("time stands still after step 0"), "{refused}");
    for (nodes, delay) in [(pair(false), 0), (pair(true), 1)] {
        let found = search(nodes, &timed(delay, Clocks::Perfect));
        assert_eq!(
            (found.first().unsound.as_deref(), found.verdict(1, PropertyKind::Eventually)),
            (None, Verdict::Holds)
        );
    }
}
