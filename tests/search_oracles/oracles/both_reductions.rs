//! Symmetry and stale messages together: a wrong declaration is detected even if only an omitted image shows it.

use std::borrow::Cow;
use std::time::Duration;

use quorate::{Actor, Envelope, Id, Out, rename};
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Checkpoints, Ended, Limits, Resources, Settings, Silent, StopReason, Verdict};
use quorate_core::model::{Environment, Node, Property, Protocol, Reductions, Roster, Symmetry};
use quorate_core::system::{Evidence, PropertyKind};
use quorate_test_support::search::{explore, explore_with};
use serde::Serialize;

use super::agreement::everything;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
enum Word {
    Go,
    Hello,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
enum Mood {
    Calm,
    Startled,
}

rename! {
    no ids in Word
    no ids in Mood
}

/// A server lets one of three members greet it. All greetings are declared stale, and one of them is not.
#[derive(Clone)]
enum Guest {
    Server { afraid_of: Option<Id> },
    Member,
}

impl Actor for Guest {
    type Msg = Word;
    type State = Mood;
    type Timer = ();
    type Storage = ();
    type Random = Id;

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> Mood {
        if let Self::Server { .. } = self {
            out.choose_random("guest", (1..=3).map(Id::from).collect());
        }
        Mood::Calm
    }

    fn on_random(&self, _: Id, _: &mut Cow<'_, Mood>, guest: &Id, out: &mut Out<Self>) {
        out.send(*guest, Word::Go);
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, Mood>, src: Id, word: Word, out: &mut Out<Self>) {
        match (self, word) {
            (Self::Member, Word::Go) => out.send(0.into(), Word::Hello),
            (Self::Server { afraid_of }, Word::Hello) if *afraid_of == Some(src) => *state.to_mut() = Mood::Startled,
            _ => {}
        }
    }
}

struct Party {
    afraid_of: Option<Id>,
    /// Whether greetings are declared stale.
    ignores_greetings: bool,
}

impl Protocol for Party {
    crate::plain_protocol!("party");
    const REDUCTIONS: Reductions = Reductions::SYMMETRY.and(Reductions::STALE_MESSAGES);
    type Actor = Guest;
    type History = ();

    fn roster(&self) -> Roster<Guest> {
        let server = Guest::Server { afraid_of: self.afraid_of };
        Roster::new().role("server", [server]).role("member", vec![Guest::Member; 3])
    }

    fn history(&self) {}

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["member"]))
    }

    fn is_stale(&self, _: &Node<'_, Guest>, message: &Envelope<Word>) -> bool {
        self.ignores_greetings && message.msg == Word::Hello
    }

    fn properties() -> Vec<Property<Self>> {
        let startled = |_: &Self, node: &Node<'_, Guest>| node.state == Some(&Mood::Startled);
        vec![
            Property::always("calm", "")
                .by_nodes(startled, |_, read: &[bool]| read[0].then(|| Evidence::new("the server is startled"))),
        ]
    }
}

#[test]
fn message_stale_for_only_some_senders_is_detected() {
    let search = |afraid_of, reductions| {
        let cluster =
            AnyCluster::reduced(Party { afraid_of, ignores_greetings: true }, &Environment::default(), reductions)
                .unwrap();
        explore(&cluster, &everything(1), &Silent)
    };
    let both = Reductions::SYMMETRY.and(Reductions::STALE_MESSAGES);
    let calm = search(None, both);
    assert_eq!((calm.first().unsound.as_deref(), calm.verdict(0, PropertyKind::Always)), (None, Verdict::Holds));
    // Only one of the members greets in the reduced search.
    for member in 1..=3 {
        let afraid_of = Some(Id::from(member));
        assert_eq!(search(afraid_of, Reductions::NONE).verdict(0, PropertyKind::Always), Verdict::Violated);
        assert!(search(afraid_of, both).first().unsound.is_some(), "member {member}");
    }
}

/// A checkpoint is not resumed after a declaration changes.
#[test]
fn a_corrected_declaration_is_noticed_in_a_checkpoint() {
    let folder = tempfile::tempdir().unwrap();
    let search = |ignores_greetings, depth, resume: bool| {
        let party = Party { afraid_of: None, ignores_greetings };
        let cluster = AnyCluster::reduced(party, &Environment::default(), Reductions::STALE_MESSAGES).unwrap();
        let checkpoints = Checkpoints {
            folder: folder.path().to_owned(),
            every: Duration::from_secs(60),
            identity: serde_json::Value::Null,
            resume: resume.then(|| folder.path().to_owned()),
        };
        let limits = Limits { depth, ..Limits::default() };
        explore_with(&cluster, &Settings { limits, ..everything(1) }, &Silent, Some(&checkpoints), Resources::default())
    };
    assert_eq!(search(true, Some(1), false).unwrap().first().ended, Ended::Cut(StopReason::Depth));
    let refused = search(false, None, true).unwrap_err().to_string();
    assert!(refused.contains("code has changed"), "{refused}");
    assert_eq!(search(true, None, true).unwrap().first().ended, Ended::Complete);
}
