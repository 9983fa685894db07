//! If only some members' saves can be torn, declaring them symmetric is wrong, although no explored step shows it.

use std::borrow::Cow;

use quorate::{Actor, Id, Out, rename};
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::Silent;
use quorate_core::model::{
    Assumption, Budget, Condition, Crashes, Environment, Losses, NetworkKind, Node, Property, Protocol, Reductions,
    Roster, Symmetry,
};
use quorate_core::system::Evidence;
use quorate_test_support::search::explore;
use serde::Serialize;

use super::agreement::everything;
use super::environments::calm;

/// A door that admits one member, which then saves its name.
#[derive(Clone)]
enum Visit {
    Door,
    Member,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
enum Word {
    Enter,
}

rename! {
    no ids in Word
}

/// An unknown id, left behind by a torn save.
const UNKNOWN_ID: usize = 7;
const SAVED_FIRST: &str = "saved-first";

impl Actor for Visit {
    type Msg = Word;
    type State = ();
    type Timer = ();
    type Storage = Id;
    type Random = Id;

    fn on_start(&self, _: Id, _: &Option<Id>, out: &mut Out<Self>) {
        if let Self::Door = self {
            out.choose_random("who", members());
        }
    }

    fn on_msg(&self, id: Id, _: &mut Cow<'_, ()>, _: Id, Word::Enter: Word, out: &mut Out<Self>) {
        out.save(id);
    }

    fn on_random(&self, _: Id, _: &mut Cow<'_, ()>, who: &Id, out: &mut Out<Self>) {
        out.send(*who, Word::Enter);
    }
}

fn members() -> Vec<Id> {
    Id::vec_from(1..3)
}

struct Visiting {
    /// Whose saves may be torn.
    torn: Vec<Id>,
}

impl Protocol for Visiting {
    crate::plain_protocol!("visiting");
    const REDUCTIONS: Reductions = Reductions::SYMMETRY;
    type Actor = Visit;
    type History = ();

    fn roster(&self) -> Roster<Visit> {
        Roster::new().role("door", [Visit::Door]).role("member", members().iter().map(|_| Visit::Member))
    }

    fn history(&self) {}

    fn tear(&self, _: Option<&Id>, saved: &Id) -> Vec<Id> {
        if self.torn.contains(saved) { vec![Id::from(UNKNOWN_ID)] } else { Vec::new() }
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["member"]))
    }

    fn properties() -> Vec<Property<Self>> {
        Vec::new()
    }

    /// Leaves only one state, up to renaming, in which a save can be torn.
    fn assumptions() -> Vec<Assumption<Self>> {
        let is_lost = |_: &Self, node: &Node<'_, Visit>| node.state.is_none() && node.storage.is_none();
        let broken = Condition::by_nodes(is_lost, |_, lost: &[bool]| {
            lost.contains(&true).then(|| Evidence::new("one is down that has saved nothing"))
        });
        vec![Assumption::new(SAVED_FIRST, "no node crashes before it has saved", broken)]
    }
}

/// Why a search with one crash and one torn save gives no verdicts.
fn refused(torn: Vec<Id>) -> Option<String> {
    let (total, of_roles) = (Budget::AtMost(1), vec!["member".to_owned()]);
    let environment = Environment {
        crashes: Crashes { total, of_roles: of_roles.clone(), ..Crashes::default() },
        torn_saves: Losses { total, of_roles },
        assume: vec![SAVED_FIRST.to_owned()],
        ..calm(NetworkKind::Unordered)
    };
    let cluster = AnyCluster::reduced(Visiting { torn }, &environment, Reductions::SYMMETRY).unwrap();
    explore(&cluster, &everything(1), &Silent).first().unsound.clone()
}

/// Tries both members, because the search only ever tears the save of the representative.
#[test]
fn asymmetric_torn_saves_are_detected() {
    assert_eq!(refused(members()), None);
    assert_eq!(refused(Vec::new()), None);
    for member in members() {
        let why = refused(vec![member]).unwrap();
        assert!(why.contains("handles a crash differently"), "{why}");
    }
}
