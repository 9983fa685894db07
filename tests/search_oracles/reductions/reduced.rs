//! The reduced search against the full search, for each group of safety properties.

use std::borrow::Cow;
use std::time::Duration;

use quorate_core::cluster::AnyCluster;
use quorate_core::engine::Method;
use quorate_core::model::{Deviations, Environment, NoDeviation, Node, Property, Protocol, ProtocolInfo, Roster};
use quorate_core::proof::decidable;
use quorate_core::proof::reduced::{Guard, Rounds, inspect_rounds};
use quorate_core::system::{FairnessOverride, PropertySet};
use stateright::actor::{Actor, Id, Out};

use super::case::{Case, Mistake, Tally};
use super::generators::{Family, NoParams, found};
use super::inspected::{Inspected, agrees, tests_of};

const WORK_MAX: u64 = 3_000_000;

struct Reduced;

tests_of!(Reduced);

#[test]
fn agrees_on_each_orbit_of_a_trio() {
    agrees::<Reduced>([Family::TwistedTrios].into_iter());
}

#[test]
fn agrees_on_nodes_with_saved_and_volatile_state() {
    agrees::<Reduced>([Family::Savers, Family::TwistedSavers, Family::Overtakers].into_iter());
}

/// A round with pools refutes an exchange while a plain round still uses it.
#[test]
fn a_round_verifies_the_exchanges_that_it_began_with() {
    let case = Reduced::case(Family::TwistedTables, 121).unwrap();
    assert_eq!(Reduced::compare(&case, None, &mut Tally::default()), Ok(()));
}

impl Inspected for Reduced {
    type Guard = Guard;
    const METHOD: Method = Method::Reduced;
    const GUARDS: &[Guard] = &Guard::ALL;
    const WITNESSES: &[(Guard, Family, u64)] = &[
        (Guard::ExactClasses, Family::TwistedPeers, 30),
        (Guard::SeenFaults, Family::TwistedPeers, 15),
        (Guard::GroupFacts, Family::TwistedTables, 5),
        (Guard::GroupReadings, Family::TwistedTables, 26),
        (Guard::SymmetricConditions, Family::TwistedTables, 41),
        (Guard::RenamedHistory, Family::TwistedTrios, 53),
        (Guard::Refunds, Family::TwistedTrios, 67),
        (Guard::IrregularDeliveries, Family::TwistedTrios, 145),
        (Guard::SymmetricSteps, Family::TwistedTrios, 145),
        (Guard::IrregularClasses, Family::TwistedTrios, 709),
        (Guard::CoveredBudgets, Family::TwistedTrios, 54),
        (Guard::RenamedClasses, Family::TwistedTrios, 126),
        (Guard::SymmetricRecords, Family::TwistedTrios, 252),
        (Guard::PoolReadings, Family::Savers, 1),
        (Guard::PoolFacts, Family::Savers, 2),
        (Guard::PoolClasses, Family::Savers, 2),
        (Guard::CoveredPools, Family::Savers, 5),
        (Guard::UntriedMessages, Family::Savers, 9),
        (Guard::PoolRefunds, Family::TwistedSavers, 18),
        (Guard::SymmetricKeys, Family::Overtakers, 6),
    ];

    fn case_count(family: Family) -> u32 {
        if matches!(family, Family::TwistedPeers | Family::TwistedTrios | Family::TwistedTables) { 100 } else { 40 }
    }

    fn compare(case: &Case, without: Option<Guard>, tally: &mut Tally) -> Result<(), Mistake> {
        let accepted = decidable(Self::reduction(), &*case.system, FairnessOverride::default()).unwrap();
        let accepted = accepted.without(Self::reduction().only_proves(&*case.system));
        let selections =
            case.selections().into_iter().map(|open| open.intersection(accepted)).filter(|it| !it.is_empty());
        for rounds in [Rounds::Small, Rounds::Large] {
            for open in selections.clone() {
                let (proof, found) = inspect_rounds(&*case.system, open, without, rounds, WORK_MAX).unwrap();
                case.judge(open, proof.cleared, &found, tally)?;
            }
        }
        Ok(())
    }

    fn assert_floors(_: Family, tally: &Tally) {
        assert!(tally.of("cleared") > tally.of("cases") && tally.of("found") > 0);
        assert!(tally.of("undecided") * 3 < tally.of("cleared") + tally.of("found"), "too much is undecided");
    }
}

/// Counts by its timer, and at each hundred needs another of the messages that it has sent itself at the start.
#[derive(Clone, Debug)]
struct Stairs;

const FLOORS: u16 = 8;

impl Actor for Stairs {
    type Msg = u16;
    type Timer = ();
    type State = u16;
    type Storage = ();
    type Random = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> u16 {
        (0..FLOORS).for_each(|floor| out.send(id, floor));
        0
    }

    fn on_msg(&self, id: Id, height: &mut Cow<'_, u16>, _: Id, floor: u16, out: &mut Out<Self>) {
        if **height == floor * 100 {
            self.on_timeout(id, height, &(), out);
        }
    }

    fn on_timeout(&self, _: Id, height: &mut Cow<'_, u16>, (): &(), out: &mut Out<Self>) {
        *height.to_mut() += 1;
        if !height.is_multiple_of(100) {
            out.set_timer((), Duration::ZERO..Duration::ZERO);
        }
    }
}

impl Protocol for Stairs {
    const CARD: ProtocolInfo = ProtocolInfo::new("stairs", "stairs");
    type Params = NoParams;
    type Deviation = NoDeviation;
    type Actor = Self;
    type History = ();

    fn new(_: NoParams, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self)
    }

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("climber", [Self])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        let is_on_top = |_: &Self, node: &Node<'_, Self>| node.state == Some(&(FLOORS * 100));
        vec![Property::always("never-on-top", "").by_nodes(is_on_top, |_, read| found(read[0]))]
    }
}

/// Walks learn the whole graph of a random protocol. Here each round takes one more message for dead than it is.
#[test]
fn rounds_repeat_until_their_classes_were_right() {
    let system = AnyCluster::of(Stairs, &Environment::default()).unwrap();
    for rounds in [Rounds::Small, Rounds::Large] {
        let (_, found) = inspect_rounds(&system, PropertySet::EMPTY.with(0), None, rounds, WORK_MAX).unwrap();
        assert_eq!(Vec::from_iter(found.iter().map(|(_, path)| path.steps.len())), [usize::from(FLOORS) * 100]);
    }
}
