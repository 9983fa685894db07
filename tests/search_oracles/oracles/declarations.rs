//! A wrong declaration of symmetry or stale messages is detected, and the search gives no verdicts.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering};

use quorate::{Actor, Envelope, Id, Out, rename};
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Decisions, Paths, Progress, Settings, Silent, Statistics, StopReason, Verdict};
use quorate_core::model::{
    Condition, Environment, Facts, History, NetworkKind, Node, Property, Protocol, Reductions, Rename, Renaming,
    Roster, Step, Symmetry,
};
use quorate_core::system::{Evidence, Explain, PropertyKind, TransitionSystem};
use quorate_core::trace::in_whole;
use quorate_test_support::search::explore;
use serde::Serialize;
use stateright::actor::model_timeout;

use super::agreement::everything;
use super::environments::calm as quiet;

fn calm() -> Environment {
    quiet(NetworkKind::Unordered)
}

/// What is wrong with a declaration.
const NOTHING: u8 = 0;
const COMPARES_IDS: u8 = 1;
const READS_ONE: u8 = 2;
const REMEMBERS_ONE: u8 = 3;
const JUDGES_ONE: u8 = 4;
const OBSERVES_ONE: u8 = 5;
const SKIPS_RENAMING: u8 = 6;
const NOT_STALE: u8 = 7;
const NO_LONGER_STALE: u8 = 8;
const WANTS_ONE: u8 = 9;
/// The declaration is correct, but handlers panic with a name in the message.
const GETS_TIRED: u8 = 10;
/// The declaration is correct, and every node sends an initial greeting that is always ignored.
const GREETS: u8 = 11;
const RESETS_UNRENAMED: u8 = 12;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Hand {
    raised: bool,
    heard: BTreeSet<Id>,
    wrong: u8,
}

impl Rename for Hand {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        let is_unrenamed = (0..3).map(Id::from).all(|id| names.id(id) == id);
        Self {
            heard: if self.wrong == SKIPS_RENAMING { self.heard.clone() } else { self.heard.rename(names) },
            raised: self.raised && !(self.wrong == RESETS_UNRENAMED && is_unrenamed),
            wrong: self.wrong,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
enum Sign {
    Hello,
    Raised,
}

fn others(id: Id) -> Vec<Id> {
    (0..3).map(Id::from).filter(|other| *other != id).collect()
}

/// Nodes that raise their hand once and broadcast it. They forget the senders after the third hand.
#[derive(Clone, Debug)]
struct Hands {
    wrong: u8,
}

impl Actor for Hands {
    type Msg = Sign;
    type State = Hand;
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> Hand {
        out.set_timer((), model_timeout());
        if self.wrong == GREETS {
            out.broadcast(&others(id), &Sign::Hello);
        }
        Hand { raised: false, heard: BTreeSet::new(), wrong: self.wrong }
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, Hand>, src: Id, sign: Sign, _: &mut Out<Self>) {
        if sign == Sign::Hello {
            return;
        }
        if self.wrong == COMPARES_IDS && src > id {
            return;
        }
        assert!(self.wrong != GETS_TIRED || state.heard.is_empty(), "{id:?} is tired");
        state.to_mut().heard.insert(src);
        if self.wrong == NO_LONGER_STALE && state.heard.len() == 2 {
            state.to_mut().heard.clear();
        }
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, Hand>, (): &(), out: &mut Out<Self>) {
        state.to_mut().raised = true;
        out.broadcast(&others(id), &Sign::Raised);
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
struct Raised(BTreeSet<Id>);

rename! {
    no ids in Sign
    struct Raised(ids)
}

impl History for Raised {
    type Fact = Id;

    fn record(&mut self, id: &Id) {
        self.0.insert(*id);
    }
}

#[derive(Debug)]
struct Meeting {
    wrong: u8,
}

impl Protocol for Meeting {
    crate::plain_protocol!("meeting");
    const REDUCTIONS: Reductions = Reductions::SYMMETRY.and(Reductions::STALE_MESSAGES);
    type Actor = Hands;
    type History = Raised;

    fn roster(&self) -> Roster<Hands> {
        Roster::new().role("member", (0..3).map(|_| Hands { wrong: self.wrong }))
    }

    fn history(&self) -> Raised {
        Raised::default()
    }

    fn observe(&self, step: &Step<'_, Hands>, facts: &mut Facts<Id>) {
        if !step.sent.is_empty() && (self.wrong != OBSERVES_ONE || step.node == Id::from(1)) {
            facts.push(step.node);
        }
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["member"]))
    }

    fn is_stale(&self, node: &Node<'_, Hands>, message: &Envelope<Sign>) -> bool {
        node.state.is_some_and(|state| self.wrong == NOT_STALE || state.heard.contains(&message.src))
            || message.msg == Sign::Hello
    }

    fn properties() -> Vec<Property<Self>> {
        let hears_two = |_: &Self, node: &Node<'_, Hands>| node.state.is_some_and(|state| state.heard.len() == 2);
        let raised = |_: &Self, node: &Node<'_, Hands>| node.state.is_some_and(|state| state.raised);
        vec![
            Property::always("none-hears-two", "").by_nodes(
                move |meeting: &Self, node: &Node<'_, Hands>| {
                    hears_two(meeting, node) && (meeting.wrong != READS_ONE || node.id == Id::from(2))
                },
                |meeting: &Self, heard: &[bool]| {
                    let judged = |ix: usize| meeting.wrong != JUDGES_ONE || ix == 0;
                    let two = heard.iter().enumerate().find(|(ix, two)| **two && judged(*ix));
                    two.map(|(ix, _)| Evidence::new(format!("node {ix} hears two")))
                },
            ),
            Property::always("not-all-raise", "").by_history(|meeting: &Self, Raised(raised)| {
                let found =
                    if meeting.wrong == REMEMBERS_ONE { raised.contains(&Id::from(0)) } else { raised.len() == 3 };
                found.then(|| Evidence::new("all raised their hands"))
            }),
            Property::sometimes("raised", "")
                .by_history(|_: &Self, Raised(raised)| (!raised.is_empty()).then(|| Evidence::new("one raised"))),
            Property::always_possible("all-can-hear-two", "").by_nodes(hears_two, |meeting: &Self, heard: &[bool]| {
                let deaf = heard.iter().position(|two| !two && meeting.wrong != WANTS_ONE).or((!heard[0]).then_some(0));
                deaf.map(|ix| Evidence::new(format!("node {ix} has not heard two")))
            }),
            Property::sometimes("greeted", "").by_world(|_: &Self, world| {
                let greets = |message: &&Envelope<Sign>| message.msg == Sign::Hello;
                world.in_flight.iter().any(greets).then(|| Evidence::new("a greeting is on its way"))
            }),
            // Its trigger is a condition, and the last property, the cluster's own, has none.
            Property::leads_to("who-hears-two-raises", "")
                .by_nodes(raised, |_, raised: &[bool]| raised.contains(&false).then(|| Evidence::new("not all raised")))
                .when(Condition::by_world(|_: &Self, world| {
                    let heard = |node: &Node<'_, Hands>| node.state.is_some_and(|state| state.heard.len() == 2);
                    world.nodes.iter().any(heard).then(|| Evidence::new("one has heard two"))
                })),
        ]
    }
}

fn meeting(wrong: u8, reductions: Reductions) -> Decisions {
    let settings = Settings { paths: Paths::All, ..everything(2) };
    explore(&AnyCluster::reduced(Meeting { wrong }, &calm(), reductions).unwrap(), &settings, &Silent)
}

fn refused(wrong: u8, reductions: Reductions) -> String {
    let found = meeting(wrong, reductions);
    for ix in [0, 1, 2] {
        assert_eq!(found.verdict(ix, PropertyKind::Always), Verdict::Undecided(StopReason::Refused));
    }
    found.first().unsound.clone().unwrap()
}

#[test]
fn a_right_declaration_is_confirmed() {
    let whole = meeting(NOTHING, Reductions::NONE);
    let reduced = meeting(NOTHING, Reductions::SYMMETRY);
    assert_eq!(reduced.first().unsound, None);
    assert!(reduced.statistics().distinct * 4 < whole.statistics().distinct);
    for (whole, reduced) in whole.findings().iter().zip(reduced.findings()) {
        let depth = |finding: &Option<quorate_core::engine::Finding>| finding.as_ref().map(|finding| finding.depth);
        assert_eq!(depth(whole), depth(reduced));
    }
}

#[test]
fn a_wrong_declaration_of_symmetry_is_refused() {
    let says = |refused: String, expected: &str| assert!(refused.contains(expected), "{refused}");
    says(refused(COMPARES_IDS, Reductions::SYMMETRY), "when they are swapped");
    says(refused(SKIPS_RENAMING, Reductions::SYMMETRY), "when they are swapped");
    says(refused(OBSERVES_ONE, Reductions::SYMMETRY), "when they are swapped");
    says(refused(READS_ONE, Reductions::SYMMETRY), "a condition reads");
    says(refused(JUDGES_ONE, Reductions::SYMMETRY), "`none-hears-two` gives a different verdict");
    says(refused(REMEMBERS_ONE, Reductions::SYMMETRY), "a condition gives a different result");
    says(refused(WANTS_ONE, Reductions::SYMMETRY), "`all-can-hear-two` gives a different verdict");
    says(refused(RESETS_UNRENAMED, Reductions::SYMMETRY), "differs from renaming it by their composition");
}

/// A panic whose message contains a name is an ordinary violation, reported with that message.
#[test]
fn panic_message_with_a_name_is_reported() {
    let reduced = AnyCluster::reduced(Meeting { wrong: GETS_TIRED }, &calm(), Reductions::SYMMETRY).unwrap();
    let settings = Settings { paths: Paths::All, ..everything(2) };
    let found = explore(&reduced, &settings, &Silent);
    assert_eq!(found.first().unsound, None);
    let behave = reduced.properties().len() - 1;
    assert_eq!(found.verdict(behave, reduced.properties()[behave].kind), Verdict::Violated);
    let whole = AnyCluster::of(Meeting { wrong: GETS_TIRED }, &calm()).unwrap();
    let path = in_whole(&reduced, found.findings()[behave].as_ref().unwrap().path.as_ref().unwrap(), &whole).unwrap();
    let evidence = whole.evidence(path.states.last().unwrap(), behave).unwrap();
    assert!(evidence.sentence.ends_with("is tired"), "{}", evidence.sentence);
}

/// A path maps to the full system although the reduced initial state lacks its stale messages.
#[test]
fn initial_stale_messages_do_not_break_traces() {
    let reduced = AnyCluster::reduced(Meeting { wrong: GREETS }, &calm(), Reductions::STALE_MESSAGES).unwrap();
    let found = explore(&reduced, &Settings { paths: Paths::All, ..everything(2) }, &Silent);
    assert_eq!(found.first().unsound, None);
    let whole = AnyCluster::of(Meeting { wrong: GREETS }, &calm()).unwrap();
    assert!(!whole.snapshot(&whole.initial()[0]).network.is_empty());
    assert!(reduced.snapshot(&reduced.initial()[0]).network.is_empty());
    let path = found.findings()[0].as_ref().unwrap().path.as_ref().unwrap();
    assert_eq!(in_whole(&reduced, path, &whole).unwrap().steps.len(), path.steps.len());
}

/// A property that may read stale messages stays undecided.
#[test]
fn property_that_reads_stale_messages_is_undecided() {
    let verdict = |reductions| {
        let cluster = AnyCluster::reduced(Meeting { wrong: GREETS }, &calm(), reductions).unwrap();
        let found = explore(&cluster, &everything(2), &Silent);
        assert_eq!((found.first().unsound.as_ref(), cluster.properties()[4].name.as_str()), (None, "greeted"));
        (cluster.internals().merging.preserves(4), found.verdict(4, PropertyKind::Sometimes))
    };
    assert_eq!(verdict(Reductions::NONE), (true, Verdict::Reachable));
    assert_eq!(verdict(Reductions::SYMMETRY), (true, Verdict::Reachable));
    assert_eq!(verdict(Reductions::STALE_MESSAGES), (false, Verdict::Undecided(StopReason::Reduced)));
}

/// The built-in property is not mistaken for one of the protocol's conditions.
#[test]
fn reductions_preserve_handlers_behave() {
    for reductions in [Reductions::SYMMETRY, Reductions::STALE_MESSAGES] {
        let found = explore(
            &AnyCluster::reduced(Meeting { wrong: NOTHING }, &calm(), reductions).unwrap(),
            &everything(2),
            &Silent,
        );
        assert_eq!(found.first().unsound, None);
        assert_eq!(found.verdict(6, PropertyKind::Always), Verdict::Holds);
    }
}

/// A search interrupted while verifying its reductions is undecided, and reports why.
#[test]
fn interrupted_verification_decides_nothing() {
    struct Impatient(AtomicU32);
    impl Progress for Impatient {
        fn tick(&self, _: &Statistics, _: u64) {}
        // The search polls once a level, and so does the evaluation of the goals. The verification follows.
        fn interrupted(&self) -> bool {
            self.0.fetch_add(1, Ordering::Relaxed) >= 100
        }
    }
    let cluster = AnyCluster::reduced(Meeting { wrong: NOTHING }, &calm(), Reductions::SYMMETRY).unwrap();
    let found = explore(&cluster, &everything(1), &Silent);
    let rounds = found.statistics().widths.len() as u32;
    let cluster = AnyCluster::reduced(Meeting { wrong: NOTHING }, &calm(), Reductions::SYMMETRY).unwrap();
    let found = explore(&cluster, &everything(1), &Impatient(AtomicU32::new(100 - 2 * rounds - 1)));
    assert_eq!(found.verdict(1, PropertyKind::Always), Verdict::Undecided(StopReason::Interrupted));
}

#[test]
fn wrong_stale_declaration_is_rejected() {
    let duplicating = quiet(NetworkKind::Duplicating);
    let refused = |found: Decisions| found.first().unsound.clone().unwrap_or_default();
    fn search(wrong: u8, environment: &Environment) -> Decisions {
        let cluster = AnyCluster::reduced(Meeting { wrong }, environment, Reductions::STALE_MESSAGES).unwrap();
        explore(&cluster, &everything(2), &Silent)
    }
    assert_eq!(search(NOTHING, &duplicating).first().unsound, None);
    assert!(refused(search(NOT_STALE, &duplicating)).contains("changes something"));
    assert!(refused(search(NO_LONGER_STALE, &duplicating)).contains("no longer in"));
}
