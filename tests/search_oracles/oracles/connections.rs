//! Connections that close: against the reference, and against what TCP guarantees.

use std::borrow::Cow;

use proptest::collection::vec;
use proptest::prelude::*;
use quorate::{Actor, Id, Out};
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Ended, Silent, Verdict};
use quorate_core::model::{Budget, Environment, NetworkKind, Property, Protocol, Reductions, Roster};
use quorate_core::system::{Evidence, Feature, TransitionSystem};
use quorate_test_support::search::explore;
use serde::Serialize;

use super::actors::table::{Drawn, drawn, reducible, talkative};
use super::agreement::{agree, everything, walk_together};
use super::environments::{any_environment, calm};
use super::naive::Bounds;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
enum Msg {
    Open,
    Opened,
    Closed,
}

/// Node 1 opens a session at node 0 whenever it has none.
#[derive(Clone)]
struct Sessions {
    has_connection: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
struct End {
    is_open: bool,
    /// It got a message of an earlier connection, or one message twice.
    is_confused: bool,
}

impl Actor for Sessions {
    type Msg = Msg;
    type Timer = ();
    type State = End;
    type Storage = ();
    type Random = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> End {
        if id == Id::from(1) {
            out.send(Id::from(0), Msg::Open);
        }
        End::default()
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, End>, src: Id, msg: Msg, out: &mut Out<Self>) {
        let is_open = msg != Msg::Closed;
        *state.to_mut() = End { is_open, is_confused: state.is_confused || is_open && state.is_open };
        match msg {
            Msg::Open => out.send(src, Msg::Opened),
            Msg::Closed if id == Id::from(1) => out.send(src, Msg::Open),
            Msg::Closed | Msg::Opened => {}
        }
    }
}

impl Protocol for Sessions {
    crate::plain_protocol!("sessions");
    type Actor = Self;
    type History = ();

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("n", vec![self.clone(); 2])
    }

    fn history(&self) {}

    fn closed(&self, _: Id, _: Id) -> Option<Msg> {
        self.has_connection.then_some(Msg::Closed)
    }

    fn properties() -> Vec<Property<Self>> {
        vec![
            Property::always("fresh", "each message belongs to the current connection").by_nodes(
                |_: &Self, node| node.state.is_some_and(|end| end.is_confused),
                |_, read| read.contains(&true).then(|| Evidence::new("a message is stale")),
            ),
            Property::no_deadlock("agreed", "in the end both have the session, or one is down and the other has none")
                .by_nodes(
                    |_: &Self, node| node.state.map(|end| end.is_open),
                    |_, read| {
                        let are_up = !read.contains(&None);
                        read.contains(&Some(!are_up)).then(|| Evidence::new("the ends disagree"))
                    },
                ),
        ]
    }
}

#[test]
fn both_ends_learn_of_every_fault_and_get_no_stale_message() {
    for (network, restart) in [(NetworkKind::Fifo, true), (NetworkKind::Fifo, false), (NetworkKind::Unordered, true)] {
        let mut environment = calm(network);
        let Environment { crashes, loss, duplicates, partitions, .. } = &mut environment;
        (crashes.total, crashes.restart) = (Budget::AtMost(2), restart);
        [loss.total, duplicates.total, partitions.total] = [Budget::AtMost(1); 3];
        for (has_connection, expected) in [(true, Verdict::Holds), (false, Verdict::Violated)] {
            let cluster = AnyCluster::of(Sessions { has_connection }, &environment).unwrap();
            let found = explore(&cluster, &everything(1), &Silent);
            for (ix, card) in cluster.properties().iter().enumerate().take(2) {
                assert_eq!(found.verdict(ix, card.kind), expected, "{}", card.name);
            }
        }
    }
}

#[test]
fn what_connections_do_not_support_is_refused() {
    let sessions = || Sessions { has_connection: true };
    let error = AnyCluster::of(sessions(), &calm(NetworkKind::Duplicating)).err().unwrap();
    assert!(error.to_string().contains("connections, which need the network `fifo` or `unordered`"), "{error}");
    let cluster = AnyCluster::of(sessions(), &calm(NetworkKind::Fifo)).unwrap();
    assert!(!cluster.internals().views.features().contains(&Feature::ClosingConnections), "no fault can close them");
    let mut lossy = calm(NetworkKind::Fifo);
    lossy.loss.total = quorate_core::model::Budget::AtMost(1);
    let cluster = AnyCluster::of(sessions(), &lossy).unwrap();
    assert!(cluster.internals().views.features().contains(&Feature::ClosingConnections));
}

/// Some pairs have connections, and some have pools. The notice is one that nodes may send themselves, or one that they
/// never send.
fn connected() -> impl Strategy<Value = Drawn> {
    let notices = vec(prop::option::weighted(0.8, (0..2_u8, prop_oneof![3 => Just(2_u8), 1 => Just(0)])), 6);
    let (notices, pools) = (prop_oneof![4 => notices, 1 => Just(Vec::new())], vec(prop::bool::weighted(0.4), 6));
    (prop_oneof![drawn().boxed(), talkative().boxed()], notices, pools).prop_map(|(drawn, notices, pools)| Drawn {
        notices,
        pools,
        ..drawn
    })
}

fn environment() -> impl Strategy<Value = Environment> {
    let network = prop::sample::select(&[NetworkKind::Fifo, NetworkKind::Unordered][..]);
    (any_environment(), network).prop_map(|(any, network)| Environment { network, ..any })
}

proptest! {
    #![proptest_config(super::sampled(300))]

    #[test]
    fn connections_match_the_reference(drawn in connected(), environment in environment(), turns in vec(0..999_usize, 12)) {
        agree(|| drawn.clone(), &environment, Bounds::states(300)).map_err(TestCaseError::fail)?;
        walk_together(|| drawn.clone(), &environment, &turns).map_err(TestCaseError::fail)?;
    }

    /// Nodes 1 and 2 are interchangeable only if both have the same link to node 0.
    #[test]
    fn symmetry_changes_no_verdict_with_connections(
        drawn in reducible(),
        environment in environment(),
        pools in vec(prop::bool::weighted(0.8), 3),
    ) {
        let (is_symmetric, notices) = (pools[0] == pools[1], vec![Some((1, 2)); 2]);
        let drawn = Drawn { notices, pools, ..drawn };
        let Ok(reduced) = AnyCluster::reduced(drawn.clone(), &environment, Reductions::SYMMETRY) else {
            prop_assert!(!is_symmetric);
            return Ok(());
        };
        prop_assert!(is_symmetric || environment.network == NetworkKind::Unordered);
        let mut settings = everything(1);
        settings.limits.states = Some(500);
        let plain = explore(&AnyCluster::of(drawn, &environment).unwrap(), &settings, &Silent);
        if plain.first().ended == Ended::Complete {
            let found = explore(&reduced, &settings, &Silent);
            for (ix, card) in reduced.properties().iter().enumerate() {
                let verdict = found.verdict(ix, card.kind);
                prop_assert!(matches!(verdict, Verdict::Undecided(_)) || verdict == plain.verdict(ix, card.kind));
            }
        }
    }

    #[test]
    fn a_search_with_connections_can_be_continued(drawn in connected(), environment in environment()) {
        let [first, later] = [(); 2].map(|()| AnyCluster::of(drawn.clone(), &environment).unwrap());
        let mut settings = everything(1);
        settings.limits.depth = Some(2);
        let widths = explore(&first, &settings, &Silent).statistics().widths.clone();
        later.internals().tables.restore_tables(&first.internals().tables.save_tables().unwrap())?;
        prop_assert_eq!(explore(&later, &settings, &Silent).statistics().widths.clone(), widths);
    }
}
