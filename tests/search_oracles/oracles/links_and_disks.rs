//! Cut links, bounded partitions, failed saves and power failures: against the reference, and against known counts.

#![expect(clippy::disallowed_methods, reason = "these tests are about single searches")]

use proptest::collection::vec;
use proptest::prelude::*;
use quorate::{Actor, Id, Out};
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Ending, Path, Silent, Verdict, decide};
use quorate_core::model::{
    Budget, Disk, Environment, NetworkKind, Partitions, Property, Protocol, Reductions, Roster, StoragePart, Symmetry,
    Time, Timing, WithinSteps,
};
use quorate_core::system::{Evidence, Explain, Successors, TransitionSystem};
use quorate_core::trace::in_whole;
use quorate_test_support::search::explore;

use super::actors::table::{Drawn, drawn, writing, written};
use super::agreement::{agree, everything, walk_together};
use super::environments::{faulty_disks, faulty_links};
use super::naive::Bounds;

#[derive(Clone, Copy)]
enum Write {
    Save(u8, u8),
    Sync(&'static str),
}

/// Nodes that write a vote and a log when they first start, and do nothing else.
#[derive(Clone)]
struct Writers {
    count: usize,
    writes: &'static [Write],
}

impl Actor for Writers {
    type Msg = ();
    type Timer = ();
    type State = ();
    type Storage = (u8, u8);
    type Random = ();

    fn on_start(&self, _: Id, saved: &Option<(u8, u8)>, out: &mut Out<Self>) {
        for write in self.writes.iter().filter(|_| saved.is_none()) {
            match *write {
                Write::Save(vote, log) => out.save((vote, log)),
                Write::Sync(part) => out.sync(part),
            }
        }
    }
}

impl Protocol for Writers {
    crate::plain_protocol!("writers");
    type Actor = Self;
    type History = ();
    const REDUCTIONS: Reductions = Reductions::SYMMETRY;

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("n", vec![self.clone(); self.count])
    }

    fn history(&self) {}

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["n"]))
    }

    /// A torn save has the new vote and the old log.
    fn tear(&self, before: Option<&(u8, u8)>, saved: &(u8, u8)) -> Vec<(u8, u8)> {
        vec![(saved.0, before.map_or(0, |before| before.1))]
    }

    fn storage_parts(&self) -> Vec<StoragePart<(u8, u8)>> {
        vec![
            StoragePart::new("vote", |from, to| to.0 = from.map_or(0, |from| from.0)),
            StoragePart::new("log", |from, to| to.1 = from.map_or(0, |from| from.1)),
        ]
    }

    fn properties() -> Vec<Property<Self>> {
        Vec::new()
    }
}

fn partitioned(change: impl FnOnce(&mut Partitions)) -> Environment {
    let mut environment = Environment::default();
    change(&mut environment.partitions);
    environment.partitions.total = Budget::Unlimited;
    environment
}

fn losing_power() -> Environment {
    let mut environment = Environment::default();
    environment.crashes.total = Budget::Unlimited;
    environment.power_failures.total = Budget::AtMost(1);
    environment
}

/// The steps that are possible after `steps`, sorted.
fn enabled(system: &dyn Explain, steps: &[&str]) -> Vec<String> {
    let (mut state, mut successors) = (system.initial().remove(0), Successors::default());
    let mut steps = steps.iter();
    loop {
        system.successors(&state, &mut successors);
        let mut actions: Vec<_> = (0..successors.len()).map(|ix| system.action(&state, ix).to_string()).collect();
        let Some(step) = steps.next() else {
            actions.sort();
            return actions;
        };
        successors.iter().zip(&actions).find(|(_, action)| action == step).unwrap().0.apply(&mut state);
    }
}

/// Cut links are the edges of a graph, and paused nodes its loops. Up to isomorphism there are 104 relations on three
/// points, and 90 symmetric ones on four.
#[test]
fn symmetry_leaves_one_state_for_each_unlabelled_graph() {
    for (count, one_way, expected) in [(3, true, [512, 104]), (4, false, [1024, 90])] {
        let mut environment = partitioned(|it| (it.links, it.one_way) = (Some(6), one_way));
        environment.pauses.total = Budget::Unlimited;
        let states = [Reductions::NONE, Reductions::SYMMETRY].map(|reductions| {
            let cluster = AnyCluster::reduced(Writers { count, writes: &[] }, &environment, reductions).unwrap();
            explore(&cluster, &everything(1), &Silent).statistics().distinct
        });
        assert_eq!(states, expected);
    }
}

#[test]
fn a_bounded_partition_heals_in_time_and_is_not_renewed_at_once() {
    let mut environment = partitioned(|it| (it.one_way, it.longest) = (true, Some(2)));
    environment.time = Time::Timed(Timing::default());
    let cluster = AnyCluster::of(Writers { count: 2, writes: &[] }, &environment).unwrap();
    let cuts = ["partition n0 cannot reach n1", "partition n1 cannot reach n0"];
    assert_eq!(enabled(&cluster, &[cuts[0], "tick"]), ["heal", "tick"]);
    assert_eq!(enabled(&cluster, &[cuts[0], "tick", "tick"]), ["heal"]);
    assert_eq!(enabled(&cluster, &[cuts[0], "heal"]), ["tick"]);
    assert_eq!(enabled(&cluster, &[cuts[0], "heal", "tick"]), cuts);
}

fn cutting(entries: &[&str]) -> Environment {
    partitioned(|it| it.cut = entries.iter().map(|entry| (*entry).to_owned()).collect())
}

#[test]
fn a_named_cut_is_the_only_partition() {
    let cluster =
        AnyCluster::of(Writers { count: 4, writes: &[] }, &cutting(&["n0<->n1", " n3 -> * ", "n1 -> n0"])).unwrap();
    let cut = "partition n0 and n1 cannot reach each other; n3 cannot reach n0, n1, n2";
    assert_eq!(enabled(&cluster, &[]), [cut]);
    assert_eq!(enabled(&cluster, &[cut]), ["heal"]);
}

#[test]
fn symmetry_is_refused_if_a_named_cut_breaks_it() {
    let reduced =
        |entry| AnyCluster::reduced(Writers { count: 3, writes: &[] }, &cutting(&[entry]), Reductions::SYMMETRY);
    assert!(reduced("n2 <-> *").err().unwrap().to_string().contains("remove the reduction `symmetry`"));
    assert_eq!(explore(&reduced("* <-> *").unwrap(), &everything(1), &Silent).statistics().distinct, 2);
}

/// Three idle nodes, with properties about their links.
#[derive(Clone)]
struct Linked;

impl Protocol for Linked {
    crate::plain_protocol!("linked");
    type Actor = Writers;
    type History = ();

    fn roster(&self) -> Roster<Writers> {
        Roster::new().role("n", vec![Writers { count: 3, writes: &[] }; 3])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        let [n0, n1] = [0, 1].map(Id::from);
        vec![
            Property::always("reaches", "n0 reaches n1")
                .by_topology(move |_, _, links| (!links.reaches(n0, n1)).then(|| Evidence::new("cut"))),
            Property::always("connected", "n0 and n1 stay connected")
                .by_topology(move |_, _, links| (!links.connects(n0, n1)).then(|| Evidence::new("cut"))),
        ]
    }
}

#[test]
fn a_property_reads_the_links_of_its_state() {
    use Verdict::{Holds, Violated};
    for (environment, expected) in [
        (Environment::default(), [Holds, Holds]),
        (cutting(&["n2 <-> *"]), [Holds, Holds]),
        (cutting(&["n1 -> n0"]), [Holds, Violated]),
        (cutting(&["n0 -> n1"]), [Violated, Violated]),
        (partitioned(|_| {}), [Violated, Violated]),
    ] {
        let cluster = AnyCluster::of(Linked, &environment).unwrap();
        let found = explore(&cluster, &everything(1), &Silent);
        assert_eq!([0, 1].map(|ix| found.verdict(ix, cluster.properties()[ix].kind)), expected, "{environment:?}");
        agree(|| Linked, &environment, Bounds::states(300)).unwrap();
    }
}

#[test]
fn a_power_failure_takes_each_part_back_as_far_as_its_sync() {
    let writes = &[Write::Save(0, 1), Write::Sync("log"), Write::Save(0, 2), Write::Save(7, 2)];
    let cluster = AnyCluster::of(Writers { count: 1, writes }, &losing_power()).unwrap();
    let crashes = ["crash n", "tear-save n: (0, 1)", "tear-save n: (0, 2)", "tear-save n: (7, 1)"];
    assert_eq!(enabled(&cluster, &[]), crashes);
    assert_eq!(enabled(&cluster, &["crash n", "restart n"]), crashes);
}

#[test]
fn a_power_failure_and_a_torn_save_have_their_own_budgets_and_counts() {
    let mut environment = losing_power();
    (environment.crashes.restart, environment.torn_saves.total) = (false, Budget::AtMost(1));
    let cluster = AnyCluster::of(Writers { count: 1, writes: &[Write::Save(7, 2)] }, &environment).unwrap();
    let (start, mut successors) = (cluster.initial().remove(0), Successors::default());
    cluster.successors(&start, &mut successors);
    let alike = successors.iter().enumerate().filter(|(ix, _)| cluster.action(&start, *ix).subject() == "n: (7, 0)");
    let spent = alike.map(|(ix, successor)| {
        let mut next = start.clone();
        successor.apply(&mut next);
        let spent = cluster.snapshot(&next).budgets.into_iter().filter(|(_, left)| *left == 0);
        format!("{}: {}", successors.kind(ix).word(), spent.map(|(name, _)| name).collect::<String>())
    });
    assert_eq!(spent.collect::<Vec<_>>(), ["tear-save: torn saves", "power-failure: power failures"]);
    let found = decide(&cluster, &everything(1), &Silent);
    let counts = found.first().subtotals.by_kind(found.statistics()).into_iter().filter(|(_, count)| *count > 0);
    let counts: Vec<_> = counts.map(|(kind, count)| (kind.word(), count)).collect();
    assert_eq!(counts, [("crash", 1), ("tear-save", 1), ("power-failure", 3)]);
}

/// The first node syncs and answers. Its crashes before and after that sync have the same action and snapshot.
fn crashing_around_a_sync() -> (Drawn, Environment) {
    let drawn = written("0 start > 0 write; 0 m0 > 0 sync m0", "0 start > 0 m0");
    let mut environment = Environment { network: NetworkKind::Fifo, ..losing_power() };
    environment.crashes.within_steps = WithinSteps::Messages;
    (drawn, environment)
}

#[test]
fn steps_that_look_alike_match_the_reference() {
    let (drawn, environment) = crashing_around_a_sync();
    for number in 0..1000 {
        walk_together(|| drawn.clone(), &environment, &[number % 10, number / 10 % 10, number / 100, 0]).unwrap();
    }
}

#[test]
fn a_run_keeps_the_right_one_of_two_steps_that_look_alike() {
    let (drawn, environment) = crashing_around_a_sync();
    let [searched, whole] = [(); 2].map(|()| AnyCluster::of(drawn.clone(), &environment).unwrap());
    assert!(enabled(&searched, &[]).windows(2).any(|pair| pair[0] == pair[1]));
    let (start, mut successors) = (searched.initial().remove(0), Successors::default());
    searched.successors(&start, &mut successors);
    for (index, successor) in successors.iter().enumerate() {
        let mut path = Path { states: vec![start.clone(); 2], steps: vec![index], ending: Ending::Found };
        successor.apply(&mut path.states[1]);
        assert_eq!(in_whole(&searched, &path, &whole).unwrap().steps, path.steps);
    }
}

#[test]
fn a_sync_of_an_unknown_part_fails_the_handler() {
    let writes = &[Write::Save(0, 1), Write::Sync("wal")];
    let cluster = AnyCluster::of(Writers { count: 1, writes }, &losing_power()).unwrap();
    let sentence = cluster.evidence(&cluster.initial()[0], 0).unwrap().sentence;
    assert!(sentence.contains("unknown part `wal`; the parts of the storage are vote, log"), "{sentence}");
}

#[test]
fn contradictory_and_oversized_settings_are_refused() {
    let changed = |mut environment: Environment, change: fn(&mut Environment)| {
        change(&mut environment);
        environment
    };
    for (environment, expected) in [
        (partitioned(|it| it.links = Some(0)), "at least 1"),
        (partitioned(|it| it.links = Some(9)), "more than 4096 ways"),
        (partitioned(|it| it.longest = Some(1)), "needs timed mode"),
        (changed(partitioned(|it| it.one_way = true), |it| it.partitions.sides = 3), "has 2 sides"),
        (cutting(&["n0 - n1"]), "`n0 - n1` in `partitions.cut`: expected `A <-> B`"),
        (cutting(&["n0 -> n11"]), "no node `n11`; did you mean `n1`?"),
        (cutting(&["n0 ->"]), "no node ``; the nodes are n0, n1"),
        (cutting(&["n0 -> n1 -> n2"]), "no node `n1 -> n2`"),
        (cutting(&["n0 <-> n0"]), "always reaches itself"),
        (changed(cutting(&["n0 -> n1"]), |it| it.partitions.sides = 3), "names the links itself"),
        (changed(losing_power(), |it| it.crashes.total = Budget::NEVER), "need crashes"),
        (changed(losing_power(), |it| it.assume.push("faults {}}".to_owned())), "there is no assumption"),
    ] {
        let error = AnyCluster::of(Writers { count: 7, writes: &[] }, &environment).err().unwrap();
        assert!(error.to_string().contains(expected), "{error}");
    }
}

proptest! {
    #![proptest_config(super::sampled(300))]

    #[test]
    fn faulty_links_match_the_reference(drawn in drawn(), environment in faulty_links(), turns in vec(0..999_usize, 12)) {
        agree(|| drawn.clone(), &environment, Bounds::states(300)).map_err(TestCaseError::fail)?;
        walk_together(|| drawn.clone(), &environment, &turns).map_err(TestCaseError::fail)?;
    }

    #[test]
    fn named_cuts_match_the_reference(
        drawn in drawn(),
        environment in faulty_links(),
        entries in vec((0..32_usize, any::<bool>(), 0..32_usize), 1..3),
    ) {
        let roster = drawn.roster();
        // The bits of a number select the nodes of a side. None of them means `*`.
        let side = |bits: usize| {
            let chosen = roster.members().iter().enumerate().filter(|(ix, _)| bits >> ix & 1 == 1);
            let names: Vec<&str> = chosen.map(|(_, member)| member.name.as_str()).collect();
            if names.is_empty() { "*".to_owned() } else { names.join(", ") }
        };
        let is_link = |from: &str, to: &str| roster.members().len() > 1 && (from != to || from == "*" || from.contains(','));
        let cut: Vec<String> = (entries.iter().map(|&(from, is_mutual, to)| (side(from), is_mutual, side(to))))
            .filter(|(from, _, to)| is_link(from, to))
            .map(|(from, is_mutual, to)| format!("{from} {} {to}", if is_mutual { "<->" } else { "->" }))
            .collect();
        let partitions = Partitions { one_way: false, links: None, cut, of_roles: Vec::new(), ..environment.partitions };
        let environment = Environment { partitions, ..environment };
        agree(|| drawn.clone(), &environment, Bounds::states(300)).map_err(TestCaseError::fail)?;
    }

    #[test]
    fn any_text_is_a_cut_or_an_error(entry in "(n[0-3]|<|->|<->|-|\\*|,| |é){0,6}") {
        if let Err(error) = AnyCluster::of(Writers { count: 3, writes: &[] }, &cutting(&[&entry])) {
            prop_assert!(error.to_string().starts_with(&format!("`{entry}` in `partitions.cut`: ")), "{error}");
        }
    }

    #[test]
    fn faulty_disks_match_the_reference(drawn in writing(), environment in faulty_disks(), turns in vec(0..999_usize, 12)) {
        agree(|| drawn.clone(), &environment, Bounds::states(300)).map_err(TestCaseError::fail)?;
        walk_together(|| drawn.clone(), &environment, &turns).map_err(TestCaseError::fail)?;
    }

    #[test]
    fn a_search_with_faulty_disks_can_be_continued(drawn in writing(), environment in faulty_disks()) {
        let [first, later] = [(); 2].map(|()| AnyCluster::of(drawn.clone(), &environment).unwrap());
        let mut settings = everything(1);
        settings.limits.depth = Some(2);
        let widths = explore(&first, &settings, &Silent).statistics().widths.clone();
        later.internals().tables.restore_tables(&first.internals().tables.save_tables().unwrap())?;
        prop_assert_eq!(explore(&later, &settings, &Silent).statistics().widths.clone(), widths);
    }
}
