//! Tendermint's `safety_only` mode reaches every combination of locks and decisions that the complete rules reach.

use std::collections::BTreeSet;
use std::sync::Mutex;

use quorate::__private::testing;
use quorate::__private::testing::{CheckRequest, RunOptions};
use quorate::cluster::entry;
use quorate::model::{Deviations, Node, ParamValue, Property, Protocol, ProtocolInfo, Roster};
use quorate_core::engine::{Paths, Silent};
use quorate_models::byzantine::tendermint::{Block, Deviation, Member, Msg, Params, Tendermint};

use crate::library::manifest;

/// The precommits for blocks and the decision of a correct validator.
type Outcome = Option<(Vec<Msg>, Option<Block>)>;

static REACHED: Mutex<Vec<Vec<Outcome>>> = Mutex::new(Vec::new());

/// Tendermint with one property, which records the outcomes.
struct Recorded(Tendermint);

impl Protocol for Recorded {
    const CARD: ProtocolInfo = Tendermint::CARD;

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Tendermint::new(params, deviations).map(Self)
    }

    fn roster(&self) -> Roster<Member> {
        self.0.roster()
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        vec![Property::always("recorded", "Records the outcomes").by_nodes(outcome, |_, outcomes| {
            REACHED.lock().unwrap().push(outcomes.to_vec());
            None
        })]
    }
}

fn outcome(_: &Recorded, node: &Node<'_, Member>) -> Outcome {
    let me = node.storage?;
    Some((me.sent.iter().copied().filter(|msg| matches!(msg, Msg::Precommit(_, Some(_)))).collect(), me.decided))
}

fn reached(mut check: CheckRequest, safety_only: bool) -> BTreeSet<Vec<Outcome>> {
    // The defaults, such as the network, must be those of the real protocol.
    check.instance = check.instance.edit(entry::<Tendermint>(), |request| {
        request.params.insert("safety_only".to_owned(), ParamValue::Flag(safety_only))
    });
    check.expect.clear();
    let manner = RunOptions { threads: 1, paths: Paths::None, stop_when: None, audit: false };
    testing::run_check(&check, entry::<Recorded>(), manner, &Silent).outcome().unwrap();
    REACHED.lock().unwrap().drain(..).collect()
}

#[test]
fn safety_only_keeps_all_locks_and_decisions() {
    let checks = manifest(quorate_core::cluster::find_entry(quorate_models::CATALOGUE, "tendermint").unwrap()).checks;
    for name in [
        "one round, the proposer lies",
        "two rounds, one validator is silent",
        "two rounds, one validator is locked",
        "a third round after split locks",
    ] {
        let check = checks.iter().find(|check| check.name == name).unwrap();
        let (complete, reduced) = (reached(check.clone(), false), reached(check.clone(), true));
        assert!(complete.len() > 1, "{name}");
        assert_eq!(complete.difference(&reduced).next(), None, "{name}");
    }
}
