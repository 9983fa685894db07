//! When may one reduction skip the symmetry that another has verified?
//!
//! An *orbit* is a call of a handler with all its renamings. Three nodes that greet each other have one orbit of six
//! deliveries. The first cluster runs all six. Once its turn has ended, a second cluster that shares its record runs none.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use quorate_cluster::cluster::{AnyCluster, PassedOrbits};
use quorate_cluster::model::{
    Deviations, Environment, NoDeviation, Property, Protocol, ProtocolInfo, Reductions, Roster, Symmetry,
};
use quorate_system::system::{Preserved, Successors, TransitionSystem};
use stateright::actor::Actor;
use stateright::actor::Id;
use stateright::actor::Out;

/// Exchanges that generate every renaming of three nodes.
const ALL_PAIRS: &[[usize; 2]] = &[[0, 1], [1, 2]];

/// What the last of three nodes does differently.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Flaw {
    None,
    CountsTwice,
    RenewsTimer,
    /// It panics, and so do the others.
    AllPanic,
}

/// Each node greets the others, and counts their greetings.
#[derive(Clone, Debug)]
struct Greeters {
    flaw: Flaw,
    calls: Arc<AtomicUsize>,
}

impl Actor for Greeters {
    type Msg = ();
    type Timer = ();
    type State = u8;
    type Storage = ();
    type Random = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 {
        for other in (0..3).map(Id::from).filter(|other| *other != id) {
            out.send(other, ());
        }
        out.set_timer((), Duration::ZERO..Duration::ZERO);
        0
    }

    fn on_msg(&self, id: Id, count: &mut Cow<'_, u8>, _: Id, (): (), out: &mut Out<Self>) {
        self.calls.fetch_add(1, Ordering::Relaxed);
        *count.to_mut() += 1;
        match self.flaw {
            Flaw::CountsTwice if id == Id::from(2) => *count.to_mut() += 1,
            Flaw::RenewsTimer if id == Id::from(2) => out.set_timer((), Duration::ZERO..Duration::ZERO),
            Flaw::AllPanic => panic!("no greetings"),
            _ => {}
        }
    }
}

quorate_cluster::params! {
    /// There are none.
    struct Params {}
}

impl Protocol for Greeters {
    const CARD: ProtocolInfo = ProtocolInfo::new("greeters", "greeters");
    const REDUCTIONS: Reductions = Reductions::SYMMETRY;
    type Params = Params;
    type Deviation = NoDeviation;
    type Actor = Self;
    type History = ();

    fn new(_: Params, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self { flaw: Flaw::None, calls: Arc::default() })
    }

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("node", vec![self.clone(); 3])
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["node"]))
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        Vec::new()
    }
}

/// A protocol, and the record of verified orbits that all of its clusters share.
struct Check {
    protocol: Greeters,
    orbits: Arc<PassedOrbits>,
}

impl Check {
    fn new(flaw: Flaw) -> Self {
        let protocol = Greeters { flaw, calls: Arc::default() };
        let cluster = AnyCluster::of(protocol.clone(), &Environment::default()).unwrap();
        Self { protocol, orbits: cluster.new_passed_orbits().unwrap() }
    }

    /// Verifies the first steps in a new cluster. Returns how many deliveries that has run, if it finds no difference.
    fn verify(&self, pairs: &[[usize; 2]], preserved: Preserved) -> Option<usize> {
        let cluster = AnyCluster::of(self.protocol.clone(), &Environment::default()).unwrap();
        cluster.share_orbits(&self.orbits);
        cluster.successors(&cluster.initial()[0], &mut Successors::default());

        self.protocol.calls.store(0, Ordering::Relaxed);
        let mut verifier = cluster.internals().verifiers.symmetry_verifier(preserved).unwrap();
        verifier.verify(pairs, &mut |_, _| true).ok()?;
        verifier.take_irregular().is_empty().then(|| self.protocol.calls.load(Ordering::Relaxed))
    }
}

#[test]
fn an_orbit_is_not_run_again_in_a_later_turn() {
    let check = Check::new(Flaw::None);
    assert_eq!(check.verify(ALL_PAIRS, Preserved::NodeSteps), Some(6));
    assert_eq!(check.verify(ALL_PAIRS, Preserved::NodeSteps), Some(6), "the order within a turn must not matter");
    check.orbits.end_turn();
    assert_eq!(check.verify(ALL_PAIRS, Preserved::NodeSteps), Some(0));
    assert_eq!(check.verify(ALL_PAIRS, Preserved::StepsAndFairness), Some(0));
}

#[test]
fn an_orbit_counts_only_for_its_exchanges() {
    let check = Check::new(Flaw::CountsTwice);
    assert_eq!(check.verify(&[[0, 1]], Preserved::Steps), Some(6));
    check.orbits.end_turn();
    assert_eq!(check.verify(ALL_PAIRS, Preserved::Steps), None);
}

#[test]
fn an_asymmetric_orbit_is_not_shared() {
    let check = Check::new(Flaw::CountsTwice);
    // More turns than there are orbits.
    for _ in 0..10 {
        assert_eq!(check.verify(ALL_PAIRS, Preserved::Steps), None);
        check.orbits.end_turn();
    }
}

#[test]
fn an_orbit_whose_handlers_fail_is_not_shared() {
    let check = Check::new(Flaw::AllPanic);
    let calls = check.verify(ALL_PAIRS, Preserved::Steps);
    assert!(calls > Some(0), "{calls:?}");
    check.orbits.end_turn();
    assert_eq!(check.verify(ALL_PAIRS, Preserved::Steps), calls);
}

#[test]
fn each_search_sees_an_irregular_delivery() {
    let check = Check::new(Flaw::CountsTwice);
    for preserved in [Preserved::NodeSteps, Preserved::RegularStepsAndFairness, Preserved::Steps] {
        assert_eq!(check.verify(ALL_PAIRS, preserved), None);
        check.orbits.end_turn();
    }
}

#[test]
fn symmetric_steps_do_not_imply_symmetric_fairness() {
    let check = Check::new(Flaw::RenewsTimer);
    assert_eq!(check.verify(ALL_PAIRS, Preserved::NodeSteps), Some(6));
    check.orbits.end_turn();
    assert_eq!(check.verify(ALL_PAIRS, Preserved::StepsAndFairness), None);
}
