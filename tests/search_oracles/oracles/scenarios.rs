//! Well-known results about time and faults.

use std::borrow::Cow;
use std::time::Duration;

use quorate::{Actor, Id, Out};
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Ended, Silent};
use quorate_core::model::{
    Budget, Clocks, Crashes, Delay, Environment, InFlightAcrossSides, NetworkKind, Partitions, Pauses, Property,
    Protocol, Roster, Time, Timing,
};
use quorate_core::system::Evidence;
use quorate_test_support::search::explore;
use serde::Serialize;
use stateright::actor::model_timeout;

use super::agreement::everything;
use super::environments::{NETWORKS, calm};

/// Whether a complete search has a finding for the property.
fn finds<P: Protocol>(protocol: P, environment: &Environment, property_ix: usize) -> bool {
    let cluster = AnyCluster::of(protocol, environment).unwrap();
    let found = explore(&cluster, &everything(1), &Silent);
    assert_eq!(found.first().ended, Ended::Complete);
    found.findings()[property_ix].is_some()
}

fn timed(delay: Delay, clocks: Clocks) -> Environment {
    Environment { time: Time::Timed(Timing { delay, clocks, ..Timing::default() }), ..Environment::default() }
}

/// Messages take no longer than `at_most` ticks.
fn within(at_most: u8) -> Delay {
    Delay { at_least: 0, at_most: Some(at_most) }
}

fn exactly(ticks: u8) -> std::ops::Range<Duration> {
    let span = Duration::from_millis(ticks.into());
    span..span
}

/// A server leases a resource for `lease` ticks of its clock to one of two clients. A client asks once, when it likes,
/// counts from then on, and stops using the resource `guard` ticks early.
struct Lease {
    lease: u8,
    guard: u8,
}

#[derive(Clone)]
enum LeaseMember {
    Server { lease: u8 },
    Client { valid: u8 },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
enum LeaseState {
    Server {
        free: bool,
    },
    /// The reading of its clock since it asked, as far as it matters, and whether it believes that it holds.
    Client {
        since: u8,
        holds: bool,
        stops_at: u8,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
enum LeaseTimer {
    /// The client decides to ask.
    Ask,
    /// The lease is over, for the client or the server.
    Over,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
enum LeaseMsg {
    Ask,
    Grant,
}

impl Actor for LeaseMember {
    type Msg = LeaseMsg;
    type State = LeaseState;
    type Timer = LeaseTimer;
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> LeaseState {
        match self {
            Self::Server { .. } => LeaseState::Server { free: true },
            Self::Client { valid } => {
                out.set_timer(LeaseTimer::Ask, model_timeout());
                LeaseState::Client { since: *valid, holds: false, stops_at: *valid }
            }
        }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, LeaseState>, src: Id, msg: LeaseMsg, out: &mut Out<Self>) {
        match (self, &**state, msg) {
            (Self::Server { lease }, LeaseState::Server { free: true }, LeaseMsg::Ask) => {
                *state.to_mut() = LeaseState::Server { free: false };
                out.set_timer(LeaseTimer::Over, exactly(*lease));
                out.send(src, LeaseMsg::Grant);
            }
            (_, LeaseState::Client { since, stops_at, .. }, LeaseMsg::Grant) if since < stops_at => {
                *state.to_mut() = LeaseState::Client { since: *since, holds: true, stops_at: *stops_at };
            }
            _ => {}
        }
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, LeaseState>, timer: &LeaseTimer, out: &mut Out<Self>) {
        match (state.to_mut(), timer) {
            (LeaseState::Server { free }, _) => *free = true,
            (LeaseState::Client { since, stops_at, .. }, LeaseTimer::Ask) => {
                *since = 0;
                out.send(0.into(), LeaseMsg::Ask);
                out.set_timer(LeaseTimer::Over, exactly(*stops_at));
            }
            (LeaseState::Client { holds, .. }, LeaseTimer::Over) => *holds = false,
        }
    }
}

impl Protocol for Lease {
    crate::plain_protocol!("lease");
    type Actor = LeaseMember;
    type History = ();

    fn roster(&self) -> Roster<LeaseMember> {
        let client = LeaseMember::Client { valid: self.lease - self.guard };
        Roster::new().role("server", [LeaseMember::Server { lease: self.lease }]).role("client", vec![client; 2])
    }

    fn history(&self) {}

    fn tick_clock(&self, _: Id, state: &mut LeaseState) {
        if let LeaseState::Client { since, stops_at, .. } = state {
            *since = (*since + 1).min(*stops_at);
        }
    }

    fn properties() -> Vec<Property<Self>> {
        let two = |holders: &[bool]| {
            (holders.iter().filter(|holds| **holds).count() > 1).then(|| Evidence::new("both hold the lease"))
        };
        vec![
            Property::always("one-valid", "at most one client holds within its bound, by its own clock").by_nodes(
                |_: &Self, node| match node.state {
                    Some(LeaseState::Client { since, holds, stops_at }) => *holds && since < stops_at,
                    _ => false,
                },
                move |_, holders| two(holders),
            ),
            Property::always("one-believes", "at most one client believes that it holds").by_nodes(
                |_: &Self, node| matches!(node.state, Some(LeaseState::Client { holds: true, .. })),
                move |_, holders| two(holders),
            ),
            Property::sometimes("handed-over", "the second client holds").by_nodes(
                |_: &Self, node| matches!(node.state, Some(LeaseState::Client { holds: true, .. })),
                |_, holders| holders[2].then(|| Evidence::new("Id(2) holds")),
            ),
        ]
    }
}

/// The guard must be twice the skew: the client may be ahead when it asks, and behind when the server takes it back.
#[test]
fn lease_guard_formula_is_exact_for_skewed_clocks() {
    for skew in 0..=2_u8 {
        let clocks = if skew == 0 { Clocks::Perfect } else { Clocks::Skewed { ticks: skew } };
        for guard in (2 * skew).saturating_sub(1)..=2 * skew {
            let unsafe_guard = finds(Lease { lease: 5, guard }, &timed(within(1), clocks), 0);
            assert_eq!(unsafe_guard, guard < 2 * skew, "skew {skew}, guard {guard}");
        }
    }
}

/// The server's clock may run fast, and the client's slow: the guard covers what they can differ by until the server's
/// clock has counted the lease.
#[test]
fn lease_guard_formula_is_exact_for_drifting_clocks() {
    let lease = 5_u32;
    for one_tick_in in [2_u16, 4] {
        let n = u32::from(one_tick_in);
        let ends = (0..).find(|t| t + t / n + 1 >= lease).unwrap();
        let least = lease - (ends - ends.div_ceil(n));
        for guard in 0..lease {
            let lock = Lease { lease: 5, guard: guard as u8 };
            let unsafe_guard = finds(lock, &timed(within(1), Clocks::Drifting { one_tick_in }), 0);
            assert_eq!(unsafe_guard, guard < least, "one in {n}, guard {guard}");
        }
    }
}

/// In asynchronous time a lease is never safe. In timed mode, without pauses, it is; with a pause that outlives it,
/// a client believes what is no longer true.
#[test]
fn a_lease_is_safe_until_a_pause_outlives_it() {
    let lock = || Lease { lease: 3, guard: 1 };
    assert!(finds(lock(), &calm(NetworkKind::Unordered), 1));
    for network in NETWORKS {
        let calm = Environment { network, ..timed(within(1), Clocks::Perfect) };
        assert!(!finds(lock(), &calm, 1));
        assert!(finds(lock(), &calm, 2), "the lease is handed over");
        for longest in 0..=4 {
            let pauses = Pauses {
                total: Budget::AtMost(1),
                of_roles: vec!["client".to_owned()],
                longest: Some(longest),
                ..Pauses::default()
            };
            let paused = Environment { pauses, ..calm.clone() };
            assert_eq!(finds(lock(), &paused, 1), longest >= 1, "{network:?}, pause of {longest}");
            assert!(!finds(lock(), &paused, 0), "its clock knows better");
        }
    }
}

/// One node beats each tick, the other suspects it when it has not heard it for `patience` ticks.
struct Heartbeats {
    patience: u8,
}

#[derive(Clone)]
enum Heart {
    Beats,
    Listens { patience: u8 },
}

impl Actor for Heart {
    type Msg = ();
    /// Whether it suspects the other.
    type State = bool;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> bool {
        match self {
            Self::Beats => {
                out.send(1.into(), ());
                out.set_timer((), exactly(1));
            }
            Self::Listens { patience } => out.set_timer((), exactly(*patience)),
        }
        false
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, bool>, _: Id, (): (), out: &mut Out<Self>) {
        if let Self::Listens { patience } = self
            && !**state
        {
            out.set_timer((), exactly(*patience));
        }
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, bool>, (): &(), out: &mut Out<Self>) {
        match self {
            Self::Beats => {
                out.send(1.into(), ());
                out.set_timer((), exactly(1));
            }
            Self::Listens { .. } => *state.to_mut() = true,
        }
    }
}

impl Protocol for Heartbeats {
    crate::plain_protocol!("heartbeats");
    type Actor = Heart;
    type History = ();

    fn roster(&self) -> Roster<Heart> {
        Roster::new().role("heart", [Heart::Beats]).role("listener", [Heart::Listens { patience: self.patience }])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        vec![
            Property::always("accurate", "a suspected node is down").by_nodes(
                |_: &Self, node| node.state.copied(),
                |_, read| (read[0].is_some() && read[1] == Some(true)).then(|| Evidence::new("Id(0) is up")),
            ),
            Property::sometimes("suspects", "a node is suspected").by_nodes(
                |_: &Self, node| node.state.copied(),
                |_, read| (read[1] == Some(true)).then(|| Evidence::new("Id(0) is suspected")),
            ),
        ]
    }
}

/// A failure detector is perfect where its patience exceeds the interval and the delay, until a partition comes.
#[test]
fn a_failure_detector_is_perfect_until_a_partition_comes() {
    let crashes =
        Crashes { total: Budget::AtMost(1), of_roles: vec!["heart".to_owned()], restart: false, ..Crashes::default() };
    for network in [NetworkKind::Unordered, NetworkKind::Fifo] {
        let crashing = Environment { network, crashes: crashes.clone(), ..timed(within(1), Clocks::Perfect) };
        for patience in 1..=4 {
            assert_eq!(finds(Heartbeats { patience }, &crashing, 0), patience < 3, "patience {patience}");
        }
        assert!(finds(Heartbeats { patience: 3 }, &crashing, 1), "a crash is noticed");
        // Drop messages across the partition, or waiting heartbeats would pile up without bound.
        let partitions =
            Partitions { total: Budget::AtMost(1), in_flight: InFlightAcrossSides::Lost, ..Partitions::default() };
        let split = Environment { partitions, crashes: Crashes::default(), ..crashing };
        assert!(finds(Heartbeats { patience: 3 }, &split, 0));
    }
}
