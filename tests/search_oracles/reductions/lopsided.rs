//! An election that is declared symmetric, with flaws that show in one state of one node.

use quorate_core::cluster::{Entry, Instance, entry};
use quorate_core::engine::{Method, Path, Settings, Silent, Stage, StopReason};
use quorate_core::model::{Environment, ParamValue, Reductions};
use quorate_core::proof::{Ledger, Proof, Reduction, Supervisor};
use quorate_core::system::{Explain, FairnessOverride, PropertySet};
use quorate_test_support::search::explore;

mod election {
    quorate::protocol! {
        /// An election by majority. Node `odd`, with two votes, also counts an old vote of node `from`.
        pub protocol Election;
        params { nodes = 5 in 2..=7, odd = 9 in 0..=9, from = 0 in 0..=6, picky = 9 in 0..=9 }
        enum Msg { Ask { term: usize }, Yes { term: usize } }
        enum Timer { Stand }

        role node: [Node; params.nodes] { term: usize, votes: Ids, leads: bool }
        symmetric node;

        /// No term has two leaders.
        always one_leader(node) { (1..=2).all(|term| node.iter().filter(|n| n.leads && n.term == term).count() < 2) }
        /// The first node leads only with votes.
        always first_has_votes(node) { node.iter().take(1).all(|n| !n.leads || n.votes.len() > 1) }
        /// It is false, but only for one name.
        always second_never_leads(node) { node.iter().skip(1).take(1).all(|n| !n.leads) }
    }

    impl Role for Node {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.set_timer(Timer::Stand);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            if self.term < 2 {
                *self = Self { term: self.term + 1, votes: Ids::default().with(cx.id()), leads: false };
                cx.broadcast(cx.peers(), Msg::Ask { term: self.term });
                cx.set_timer(Timer::Stand);
            }
        }

        fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
            let is_odd = usize::from(cx.id()) == cx.params.odd && usize::from(cx.sender()) == cx.params.from;
            match msg {
                Msg::Ask { term } if term > self.term => {
                    *self = Self { term, votes: Ids::default(), leads: false };
                    cx.reply(Msg::Yes { term });
                }
                // No node gets a vote before it has asked for one.
                Msg::Yes { .. } if self.term == 0 => self.leads = usize::from(cx.id()) == cx.params.picky,
                Msg::Yes { term }
                    if !self.votes.is_empty() && (term == self.term || is_odd && self.votes.len() == 2) =>
                {
                    self.votes = self.votes.with(cx.sender());
                    self.leads = self.votes.len() > cx.params.nodes / 2;
                }
                _ => {}
            }
        }
    }
}

fn election(params: &[(&str, usize)], reductions: Reductions) -> Box<dyn Explain> {
    let entry: &dyn Entry = entry::<election::Election>();
    let instance = Instance {
        protocol: entry.card().name.to_owned(),
        params: params.iter().map(|(name, value)| ((*name).to_owned(), ParamValue::Count(*value))).collect(),
        deviations: Vec::new(),
        environment: Environment::default(),
    };
    entry.build_reduced(&instance, reductions).unwrap()
}

#[derive(Default)]
struct Watcher {
    found: Vec<usize>,
    /// Whether it ends the search when that verifies a round.
    is_impatient: bool,
}

impl Supervisor for Watcher {
    fn report(&mut self, _: u64, proof: &Proof, _: u64) -> Result<PropertySet, StopReason> {
        let stops = self.is_impatient && proof.stage == Stage::Verifying && proof.statistics.distinct > 1;
        if stops { Err(StopReason::Time) } else { Ok(PropertySet::ALL) }
    }

    fn found(&mut self, property_ix: usize, _: Path) -> bool {
        self.found.push(property_ix);
        true
    }

    fn cleared(&mut self, _: PropertySet, _: &Proof, _: &dyn Explain) -> Result<(), StopReason> {
        Ok(())
    }
}

fn reduced(params: &[(&str, usize)], property_ix: usize, watcher: &mut Watcher) -> Proof {
    by(Method::Reduced, params, property_ix, watcher)
}

fn by(method: Method, params: &[(&str, usize)], property_ix: usize, watcher: &mut Watcher) -> Proof {
    let system = election(params, Reductions::NONE);
    let ledger = Ledger::new(&*system, PropertySet::EMPTY.with(property_ix), FairnessOverride::default(), watcher);
    ledger.run(|ledger| <dyn Reduction>::named(method).unwrap().prove(ledger))
}

/// The states with which the reduced search proves a property.
fn states_of_proof(params: &[(&str, usize)], property_ix: usize) -> u64 {
    let proof = reduced(params, property_ix, &mut Watcher::default());
    assert!(proof.cleared.contains(property_ix), "{proof:?}");
    proof.statistics.distinct
}

#[test]
fn a_flaw_between_one_pair_of_five_nodes_is_found() {
    for (odd, from) in [(3, 1), (0, 4)] {
        let mut watcher = Watcher::default();
        reduced(&[("odd", odd), ("from", from)], 0, &mut watcher);
        assert_eq!(watcher.found, [0], "node {odd} counts an old vote of node {from}");
    }
}

#[test]
fn the_full_search_refuses_a_flaw_between_any_pair() {
    for (odd, from) in (0..9).map(|both| (both / 3, both % 3)).filter(|(odd, from)| odd != from) {
        let system = election(&[("nodes", 3), ("odd", odd), ("from", from)], Reductions::SYMMETRY);
        let refused =
            explore(&*system, &Settings { threads: 1, ..Settings::default() }, &Silent).first().unsound.clone();
        assert!(refused.as_ref().is_some_and(|it| it.contains("handles Yes")), "{refused:?}");
    }
}

#[test]
fn a_flaw_that_no_run_reaches_keeps_the_symmetry() {
    let symmetric = states_of_proof(&[("nodes", 4)], 1);
    assert!(states_of_proof(&[("nodes", 4), ("picky", 2)], 1) < symmetric + symmetric / 2);
    assert!(states_of_proof(&[("nodes", 4), ("odd", 2)], 1) > 4 * symmetric);
}

#[test]
fn a_property_about_one_node_is_judged_for_that_node() {
    let mut watcher = Watcher::default();
    reduced(&[("nodes", 4)], 2, &mut watcher);
    assert_eq!(watcher.found, [2]);
}

#[test]
fn a_limit_during_the_verification_leaves_no_proof() {
    let proof = reduced(&[], 0, &mut Watcher { is_impatient: true, ..Watcher::default() });
    assert_eq!((proof.cut, proof.stage, proof.cleared), (Some(StopReason::Time), Stage::Verifying, PropertySet::EMPTY));
}
