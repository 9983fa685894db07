//! A search that resumes with changed code is refused, or has the result of a new search.

use std::borrow::Cow;
use std::hash::{Hash, Hasher};

use quorate::checker::{Design, model_entry};
use quorate::stateright::Model;
use quorate::stateright::actor::model_timeout;
use quorate::{Actor, Id, Out};
use quorate_core::cluster::{AnyCluster, Entry, Instance};
use quorate_core::engine::{Decisions, Ended, Limits, Resources, SearchRun, Settings, Silent, Statistics};
use quorate_core::model::{
    Assumption, Budget, Condition, Crashes, Environment, NetworkKind, Node, Property, Protocol, Reductions, Roster,
    Symmetry, WithinSteps,
};
use quorate_core::system::{Evidence, Explain};
use quorate_test_support::search::{explore, explore_with};

use super::agreement::everything;
use super::environments::{calm, losses};
use super::kept::Kept;

/// Two nodes. Each saves 1 at its timeout and sends 2 to the other, which adds it to its number.
#[derive(Clone, Copy)]
struct Version {
    sends_first: bool,
    /// A torn save leaves this number.
    torn: Option<u32>,
    /// An assumption rules out this number.
    forbidden: u32,
    /// This number violates a property.
    bad: u32,
}

const FIRST: Version = Version { sends_first: false, torn: None, forbidden: 3, bad: 8 };

impl Actor for Version {
    type Msg = u32;
    type State = u32;
    type Timer = ();
    type Storage = u32;
    type Random = u32;

    fn on_start(&self, _: Id, saved: &Option<u32>, out: &mut Out<Self>) -> u32 {
        if saved.is_none() {
            out.set_timer((), model_timeout());
        }
        saved.unwrap_or(0)
    }

    fn on_msg(&self, _: Id, number: &mut Cow<'_, u32>, _: Id, added: u32, _: &mut Out<Self>) {
        *number.to_mut() += added;
    }

    fn on_timeout(&self, me: Id, number: &mut Cow<'_, u32>, (): &(), out: &mut Out<Self>) {
        let other = Id::from(1 - usize::from(me));
        *number.to_mut() = 1;
        if self.sends_first {
            out.send(other, 2);
            out.save(1);
        } else {
            out.save(1);
            out.send(other, 2);
        }
    }
}

fn some(_: &Version, nodes: &[bool]) -> Option<Evidence> {
    nodes.contains(&true).then(|| Evidence::new("a node has that number"))
}

impl Protocol for Version {
    crate::plain_protocol!("versions");
    const REDUCTIONS: Reductions = Reductions::SYMMETRY;
    type Actor = Self;
    type History = ();

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("node", [*self; 2])
    }

    fn history(&self) {}

    fn tear(&self, _: Option<&u32>, _: &u32) -> Vec<u32> {
        self.torn.into_iter().collect()
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["node"]))
    }

    fn properties() -> Vec<Property<Self>> {
        let is_bad = |it: &Self, node: &Node<'_, Self>| node.state == Some(&it.bad);
        vec![
            Property::always("safe", "").by_nodes(is_bad, some),
            Property::no_deadlock("ends-well", "").by_nodes(is_bad, some),
            Property::eventually_always("recovers", "").by_nodes(is_bad, some),
            Property::always_step("stays", "")
                .by_nodes(is_bad, |_, before, after| (before != after).then(|| Evidence::new("it changed"))),
        ]
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        let is_forbidden = |it: &Self, node: &Node<'_, Self>| node.state == Some(&it.forbidden);
        vec![Assumption::new("allowed", "", Condition::by_nodes(is_forbidden, some))]
    }
}

fn cluster(version: Version, reductions: Reductions) -> Box<dyn Explain> {
    let mut environment = Environment {
        crashes: Crashes { total: Budget::AtMost(1), ..Crashes::default() },
        torn_saves: losses(Budget::AtMost(1)),
        assume: vec!["allowed".to_owned()],
        ..calm(NetworkKind::Unordered)
    };
    environment.crashes.within_steps = WithinSteps::Saves;
    Box::new(AnyCluster::reduced(version, &environment, reductions).unwrap())
}

fn result(found: &Decisions) -> (Ended, Option<String>, Vec<Option<u32>>, Statistics) {
    let depths = found.findings().iter().map(|finding| Some(finding.as_ref()?.depth)).collect();
    let SearchRun { ended, unsound, statistics, .. } = found.first().clone();
    (ended, unsound, depths, Statistics { elapsed_us: 0, graph_us: 0, peak_bytes: 0, ..statistics })
}

/// Stops `old` at each of `depths` and resumes with `new`. Returns how often that was refused.
fn refusals(
    name: &str,
    depths: impl IntoIterator<Item = u32>,
    old: impl Fn() -> Box<dyn Explain>,
    new: impl Fn() -> Box<dyn Explain>,
) -> usize {
    let expected = result(&explore(&*new(), &everything(1), &Silent));
    let is_refused = |depth: &u32| {
        let kept = Kept::new(&format!("changed-{name}"));
        let cut = Settings { limits: Limits { depth: Some(*depth), ..Limits::default() }, ..everything(1) };
        explore_with(&*old(), &cut, &Silent, Some(&kept.anew()), Resources::default()).unwrap();
        let resumed = explore_with(&*new(), &everything(1), &Silent, Some(&kept.going_on()), Resources::default())
            .map(|found| result(&found));
        match &resumed {
            Ok(found) => assert_eq!(*found, expected, "{name}, resumed at depth {depth}"),
            Err(error) => assert!(error.to_string().contains("has changed since"), "{name}: {error}"),
        }
        resumed.is_err()
    };
    depths.into_iter().filter(is_refused).count()
}

#[test]
fn code_with_other_steps_is_refused() {
    let changes = [
        ("reordered", Version { sends_first: true, ..FIRST }),
        ("weaker", Version { forbidden: 99, ..FIRST }),
        ("torn", Version { torn: Some(8), ..FIRST }),
    ];
    for (name, changed) in changes {
        for reductions in [Reductions::NONE, Reductions::SYMMETRY] {
            for [old, new] in [[FIRST, changed], [changed, FIRST]] {
                let refused = refusals(name, 0..12, || cluster(old, reductions), || cluster(new, reductions));
                assert!(refused > 0, "{name}");
            }
        }
    }
}

#[test]
fn changed_properties_get_the_findings_of_a_new_search() {
    let changed = Version { bad: 1, ..FIRST };
    for reductions in [Reductions::NONE, Reductions::SYMMETRY] {
        for [old, new] in [[FIRST, changed], [changed, FIRST]] {
            assert_eq!(refusals("property", 0..12, || cluster(old, reductions), || cluster(new, reductions)), 0);
        }
    }
}

/// A point whose hash is that of its mirror image if the flag is set.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Point([u8; 2], bool);

impl Hash for Point {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let Self([x, y], is_mirrored) = *self;
        if is_mirrored { [x.min(y), x.max(y)] } else { [x, y] }.hash(hasher);
    }
}

/// Two counters. The first stops at 120, and the second at 150.
#[derive(Clone, Copy, Default)]
struct Grid {
    has_poor_hashes: bool,
    /// From this sum on, the actions are listed in reverse.
    reversed_from: Option<u8>,
    /// Whether a third action leads from the start to a violation.
    jumps: bool,
}

impl Model for Grid {
    type State = Point;
    type Action = [u8; 2];

    fn init_states(&self) -> Vec<Point> {
        vec![Point([0, 0], self.has_poor_hashes)]
    }

    fn actions(&self, &Point([x, y], _): &Point, actions: &mut Vec<[u8; 2]>) {
        actions.extend([[x + 1, y], [x, y + 1]].into_iter().filter(|[x, y]| *x <= 120 && *y <= 150));
        if self.reversed_from.is_some_and(|sum| x.saturating_add(y) >= sum) {
            actions.reverse();
        }
        actions.extend((self.jumps && [x, y] == [0, 0]).then_some([200, 200]));
    }

    fn next_state(&self, _: &Point, to: [u8; 2]) -> Option<Point> {
        Some(Point(to, self.has_poor_hashes))
    }

    fn properties(&self) -> Vec<quorate::stateright::Property<Self>> {
        vec![quorate::stateright::Property::always("inside", |_, point: &Point| point.0 != [200, 200])]
    }
}

fn system_of(grid: Grid) -> Box<dyn Explain> {
    let instance = Instance {
        protocol: "grid".to_owned(),
        params: Default::default(),
        deviations: Vec::new(),
        environment: Environment::default(),
    };
    model_entry("grid", move |()| Design::new(grid)).build_reduced(&instance, Reductions::NONE).unwrap()
}

fn refusals_of_grids(name: &str, old: Grid, new: Grid) -> usize {
    // Up to depth 120, the grid is its own mirror image.
    refusals(name, [3, 130], || system_of(old), || system_of(new))
}

#[test]
fn a_stateright_model_with_a_new_action_is_refused() {
    let old = Grid::default();
    assert_eq!(refusals_of_grids("action", old, Grid { jumps: true, ..old }), 2);
}

#[test]
fn a_stateright_model_may_list_its_actions_in_another_order() {
    let old = Grid::default();
    assert_eq!(refusals_of_grids("order", old, Grid { reversed_from: Some(0), ..old }), 0);
    let poor = Grid { has_poor_hashes: true, ..old };
    assert_eq!(refusals_of_grids("order", poor, poor), 0);
    refusals_of_grids("order", poor, Grid { reversed_from: Some(100), ..poor });
}

#[test]
fn states_with_equal_hashes_are_not_trusted_to_be_restored() {
    for has_poor_hashes in [false, true] {
        let [old, new] = [(); 2].map(|()| system_of(Grid { has_poor_hashes, ..Grid::default() }));
        explore(&*old, &Settings { limits: Limits { depth: Some(3), ..Limits::default() }, ..everything(1) }, &Silent);
        new.internals().tables.restore_tables(&old.internals().tables.save_tables().unwrap()).unwrap();
        assert_eq!(new.internals().tables.is_restored_exactly(), !has_poor_hashes);
    }
}
