//! Steps that do not recur are not cached. This affects only memory use.

use std::borrow::Cow;

use quorate::{Actor, Id, Out};
use quorate_core::cluster::{AnyCluster, entry};
use quorate_core::engine::{Decisions, Ended, Finding, Limits, Resources, Settings, Silent, StopReason, Verdict};
use quorate_core::exit::Exit;
use quorate_core::model::{NetworkKind, Node, Property, Protocol, Roster};
use quorate_core::system::{Evidence, PropertyKind};
use quorate_test_support::search::{explore, explore_with};
use stateright::{Checker, Model};

use super::agreement::everything;
use super::environments::calm;
use super::kept::Kept;
use crate::peers::hoard::Hoard;

/// 65,536 states: twice the number below which everything is cached.
const HOARD: Hoard = Hoard { counters: 8, limit: 3, falters_at: None };

fn cluster() -> AnyCluster {
    AnyCluster::of(HOARD, &calm(NetworkKind::Unordered)).unwrap()
}

fn same(one: &Decisions, other: &Decisions) {
    assert_eq!(one.first().ended, other.first().ended);
    // The numbers of states depend on threads; the steps of a path do not.
    let ways = |found: &Decisions| -> Vec<Option<(u32, Option<Vec<usize>>)>> {
        let way = |finding: &Finding| (finding.depth, finding.path.as_ref().map(|path| path.steps.clone()));
        found.findings().iter().map(|finding| finding.as_ref().map(way)).collect()
    };
    assert_eq!(ways(one), ways(other));
    assert_eq!(one.statistics().widths, other.statistics().widths);
    assert_eq!(one.statistics().actions, other.statistics().actions);
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn one_actor_that_holds_everything_agrees() {
        let theirs = HOARD.actor_model().checker().spawn_bfs().join().unique_state_count() as u64;
        let remembering = explore(&cluster(), &Settings { remember_all: true, ..everything(1) }, &Silent);
        assert_eq!(remembering.statistics().distinct, theirs);
        assert_eq!(remembering.verdict(0, PropertyKind::Always), Verdict::Holds);
        assert_eq!(remembering.verdict(1, PropertyKind::Sometimes), Verdict::Reachable);
        for threads in [1, 2] {
            let forgetting = explore(&cluster(), &everything(threads), &Silent);
            same(&forgetting, &remembering);
            let bytes = [&forgetting, &remembering].map(|found| found.first().effort.table_bytes);
            assert!(bytes[0] < bytes[1], "{threads} threads: {bytes:?}");
        }
    }

    /// Resuming recomputes only the logged calls, of which there are fewer.
    #[test]
    #[ignore = "long"]
    fn uncached_search_resumes_from_a_checkpoint() {
        let alone = explore(&cluster(), &everything(2), &Silent);
        let kept = Kept::new("forgetting");
        let limits = Limits { states: Some(55_000), ..Limits::default() };
        let cut = explore_with(
            &cluster(),
            &Settings { limits, ..everything(2) },
            &Silent,
            Some(&kept.anew()),
            Resources::default(),
        )
        .unwrap();
        assert_eq!(cut.first().ended, Ended::Cut(StopReason::States));
        let went_on =
            explore_with(&cluster(), &everything(1), &Silent, Some(&kept.going_on()), Resources::default()).unwrap();
        same(&went_on, &alone);
    }

    /// An audit needs every call, including steps into known states. At least one of these two is such a step.
    #[test]
    #[ignore = "long"]
    fn audit_keeps_every_call() {
        for at in ["at=0", "at=7"] {
            let (mut out, mut err) = (Vec::new(), Vec::new());
            let command = ["check", "hoard", "-p", at, "--rerun-handlers"];
            let exit = quorate::cli::run(&[entry::<Hoard>()], command, &mut out, &mut err);
            let output = String::from_utf8([out, err].concat()).unwrap();
            assert_eq!(exit, Exit::Differs, "{output}");
            assert!(output.contains("audit: the handler of hoarder for the choice"), "{output}");
        }
    }
}

/// Descends a binary tree that is large enough to end caching. At its first leaf it sends itself a message, and becomes
/// `READY` for it: at once, or after it was `DEAF`. That last step leads to a known state, so it is not logged.
#[derive(Clone)]
struct Late;

const LEAF: u32 = 1 << 15;
const DEAF: u32 = 2 * LEAF;
const READY: u32 = DEAF + 1;

impl Actor for Late {
    type Msg = ();
    type State = u32;
    type Timer = ();
    type Random = u32;
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> u32 {
        out.choose_random("next", vec![2, 3]);
        1
    }

    fn on_random(&self, me: Id, state: &mut Cow<'_, u32>, next: &u32, out: &mut Out<Self>) {
        if **state == LEAF {
            out.send(me, ());
        }
        *state.to_mut() = *next;
        match *next {
            ..=LEAF => out.choose_random("next", vec![2 * next, 2 * next + 1]),
            DEAF => out.choose_random("next", vec![READY]),
            _ => {}
        }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, u32>, _: Id, (): (), _: &mut Out<Self>) {
        if **state == READY {
            *state.to_mut() += 1;
        }
    }
}

impl Protocol for Late {
    crate::plain_protocol!("late");
    type Actor = Self;
    type History = ();

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("node", [Self])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        let waits = |_: &Self, node: &Node<'_, Self>| matches!(node.state.copied(), Some(..=LEAF | DEAF | READY));
        vec![Property::no_deadlock("ends", "").by_nodes(waits, |_, waits| waits[0].then(|| Evidence::new("it waits")))]
    }
}

#[test]
fn a_message_that_is_missed_in_an_unlogged_step_is_noticed_after_a_resume() {
    let kept = Kept::new("unlogged");
    for mut checkpoints in [kept.anew(), kept.going_on()] {
        // Resume at the last level, so that caching is not switched off again.
        checkpoints.every = std::time::Duration::ZERO;
        let cluster = AnyCluster::of(Late, &calm(NetworkKind::Unordered)).unwrap();
        let found = explore_with(&cluster, &everything(1), &Silent, Some(&checkpoints), Resources::default()).unwrap();
        assert_eq!(found.verdict(0, PropertyKind::NoDeadlock), Verdict::Violated);
    }
}
