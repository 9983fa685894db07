//! Conditions and observers at the limits of their caches.

use std::borrow::Cow;

use quorate::{Actor, Id, Out};
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Settings, Silent, StopWhen};
use quorate_core::model::{Environment, Facts, Node, Property, Protocol, Roster, Step};
use quorate_core::system::Evidence;
use quorate_test_support::search::explore;
use stateright::actor::model_timeout;

/// More than a byte holds.
const LIMIT: u32 = 300;
/// Around the widths of cached readings. There are more conditions than a word has room for.
const TARGETS: [u32; 10] = [1, 7, 8, 254, 255, 256, 257, LIMIT, 2, 9];

/// Counts up to its limit.
#[derive(Clone)]
struct Counter(u32);

impl Actor for Counter {
    type Msg = ();
    type State = u32;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> u32 {
        out.set_timer((), model_timeout());
        0
    }

    fn on_timeout(&self, _: Id, count: &mut Cow<'_, u32>, (): &(), out: &mut Out<Self>) {
        *count.to_mut() = self.0.min(**count + 1);
        out.set_timer((), model_timeout());
    }
}

/// The last node counts to [`LIMIT`], and the one before it to 1.
struct Counters {
    node_count: usize,
}

impl Protocol for Counters {
    crate::plain_protocol!("counters");
    type Actor = Counter;
    type History = ();

    fn roster(&self) -> Roster<Counter> {
        Roster::new().role("idle", vec![Counter(0); self.node_count - 2]).role("counter", [Counter(1), Counter(LIMIT)])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        let read = |_: &Self, node: &Node<'_, Counter>| *node.state.unwrap();
        let of_target = |target: u32| {
            let found = |is_found: bool| is_found.then(|| Evidence::new("found"));
            [
                Property::sometimes(&format!("at-{target}"), "")
                    .by_nodes(read, move |_, counts| found(counts.ends_with(&[0, target]))),
                Property::always_step(&format!("into-{target}"), "").by_nodes(read, move |_, before, after| {
                    found(before.ends_with(&[1, target - 1]) && after.ends_with(&[1, target]))
                }),
            ]
        };
        TARGETS.into_iter().flat_map(of_target).collect()
    }
}

/// The depth of each property's finding. The last is that of `handlers-behave`.
fn depths(protocol: impl Protocol) -> Vec<Option<u32>> {
    let cluster = AnyCluster::of(protocol, &Environment::default()).unwrap();
    let found = explore(&cluster, &Settings { threads: 1, stop_when: StopWhen::Never, ..Settings::default() }, &Silent);
    found.findings().iter().map(|finding| Some(finding.as_ref()?.depth)).collect()
}

#[test]
fn many_readings_conditions_and_nodes_are_not_confused() {
    let expected: Vec<_> =
        TARGETS.into_iter().flat_map(|target| [Some(target), Some(target + 1)]).chain([None]).collect();
    for node_count in [2, 5, 16, 17] {
        assert_eq!(depths(Counters { node_count }), expected, "{node_count} nodes");
    }
}

/// Has no history. Its observer asserts something, and then calls the default observer of another protocol.
struct Asserting(Counters);

impl Protocol for Asserting {
    crate::plain_protocol!("asserting");
    type Actor = Counter;
    type History = ();

    fn roster(&self) -> Roster<Counter> {
        self.0.roster()
    }

    fn history(&self) {}

    fn observe(&self, step: &Step<'_, Counter>, facts: &mut Facts<()>) {
        assert_ne!(step.after, Some(&5));
        self.0.observe(step, facts);
    }

    fn properties() -> Vec<Property<Self>> {
        Vec::new()
    }
}

#[test]
fn observer_that_records_nothing_still_runs() {
    assert_eq!(depths(Asserting(Counters { node_count: 2 })), [Some(5)]);
}
