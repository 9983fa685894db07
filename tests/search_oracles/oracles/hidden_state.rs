//! Real nodes whose observation omits state that matters only many steps later.
//!
//! A primary sends some updates to a backup. Hidden state makes the backup take over, and then there are two primaries.

use std::collections::BTreeSet;

use quorate::__private::testing::Session;
use quorate::Id;
use quorate_core::cluster::{Entry, entry};
use quorate_core::exit::Exit;
use quorate_core::machine::{IoOf, Machine, RealNode};
use quorate_core::model::{Deviations, Node, Property, Protocol, ProtocolInfo, Roster};
use quorate_core::system::Evidence;

quorate::params! {
    /// The size of the model.
    pub struct Params {
        /// Steps until the hidden state matters.
        pub patience: usize = 13, in 1..=2000;
        /// Updates that the primary sends.
        pub updates: usize = 2, in 0..=16;
        /// Whether nodes have a fingerprint.
        pub fingerprint: bool = false;
    }
}

quorate::deviations! {
    /// What the backup does with state that `see` omits.
    enum Hidden {
        /// It takes over after `patience` ticks without an update.
        Ticks = "ticks" harmless;
        /// It takes over at an update after `patience` ticks without one.
        Lease = "lease" harmless;
        /// It takes over after `patience` copies of an update.
        Copies = "copies" harmless;
        /// It takes over if update 0 comes after update 1, and the next `patience` updates come in order.
        Flag = "flag" harmless;
        /// Each tick draws a number.
        Draws = "draws" harmless;
        /// It takes over when it has all updates. This needs no hidden state.
        Eager = "eager" harmless;
        /// It counts its ticks forever, to no effect.
        Counts = "counts" harmless;
    }
}

const CATALOGUE: &[&dyn Entry] = &[entry::<Backup<false>>(), entry::<Backup<true>>()];

#[derive(Clone)]
struct Backup<const IS_DUMPED: bool>(Params, Deviations<Hidden>);

#[derive(Debug, Default)]
struct Server {
    is_primary: bool,
    /// One bit for each update.
    updates: u32,
    ticks: usize,
    copies: usize,
    in_order: usize,
}

impl<const IS_DUMPED: bool> Machine for Backup<IS_DUMPED> {
    const IS_DUMPED: bool = IS_DUMPED;
    type Node = Server;
    type Msg = usize;
    type Timer = ();
    type Disk = ();
    type Seen = (bool, u32);

    fn boot(&self, me: Id, _: Option<&()>, io: &mut IoOf<Self>) -> Server {
        let is_primary = me == Id::from(0);
        (0..self.0.updates).filter(|_| is_primary).for_each(|update| io.send(Id::from(1), update));
        Server { is_primary, ..Server::default() }
    }

    fn receive(&self, node: &mut Server, _: Id, &update: &usize, _: &mut IoOf<Self>) {
        let (Self(Params { patience, updates, .. }, hidden), bit) = (self, 1 << update);
        node.copies += usize::from(hidden.has(Hidden::Copies) && node.updates & bit != 0);
        node.in_order = match (update, node.updates, node.in_order) {
            (0, 0b10, _) if hidden.has(Hidden::Flag) => 1,
            (_, _, last @ 1..) if update == last + 1 => update,
            _ => 0,
        };
        node.updates |= bit;
        node.is_primary |= node.in_order > *patience
            || node.copies >= *patience
            || hidden.has(Hidden::Lease) && node.ticks >= *patience
            || hidden.has(Hidden::Eager) && node.updates.count_ones() as usize == *updates;
        node.ticks = 0;
    }

    fn fire(&self, node: &mut Server, (): &(), io: &mut IoOf<Self>) {
        if self.1.has(Hidden::Draws) {
            io.random().choose(2);
        }
        node.ticks += usize::from(node.ticks < self.0.patience || self.1.has(Hidden::Counts));
        node.is_primary |= self.1.has(Hidden::Ticks) && node.ticks >= self.0.patience;
    }

    fn see(&self, node: &Server) -> (bool, u32) {
        (node.is_primary, node.updates)
    }

    fn timers(&self, (is_primary, _): &(bool, u32)) -> BTreeSet<()> {
        (!is_primary && !self.1.has(Hidden::Flag)).then_some(()).into_iter().collect()
    }

    fn fingerprint(&self, node: &Server) -> Option<String> {
        self.0.fingerprint.then(|| format!("{node:?}"))
    }
}

impl<const IS_DUMPED: bool> Protocol for Backup<IS_DUMPED> {
    const CARD: ProtocolInfo = ProtocolInfo::new(if IS_DUMPED { "dumped" } else { "backup" }, "A primary and a backup");
    type Params = Params;
    type Deviation = Hidden;
    type Actor = RealNode<Self>;
    type History = ();

    fn new(params: Params, hidden: Deviations<Hidden>) -> Result<Self, String> {
        Ok(Self(params, hidden))
    }

    fn roster(&self) -> Roster<Self::Actor> {
        Roster::new().role("node", vec![RealNode(self.clone()); 2])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        let seen = |_: &Self, node: &Node<'_, Self::Actor>| node.state.map_or((false, 0), |state| **state);
        vec![
            Property::always("one-primary", "There is one primary")
                .by_nodes(seen, |_, nodes| nodes[1].0.then(|| Evidence::new("both are primary"))),
            Property::sometimes("updated", "The backup gets an update")
                .by_nodes(seen, |_, nodes| (nodes[1].1 > 0).then(|| Evidence::new("it has one"))),
            Property::always("no-echo", "The primary gets no update")
                .by_nodes(seen, |_, nodes| (nodes[0].1 > 0).then(|| Evidence::new("it has one"))),
            Property::no_deadlock("takes-over", "The backup takes over in the end")
                .by_nodes(seen, |_, nodes| (!nodes[1].0).then(|| Evidence::new("it waits"))),
        ]
    }
}

/// Runs `check backup`, and asserts the exit code and parts of the output.
#[track_caller]
fn assert_check(options: &str, exit: Exit, parts: &[&str]) -> String {
    assert_run(&format!("check backup --threads 1 --allow observed {options}"), exit, parts)
}

#[track_caller]
fn assert_run(command: &str, exit: Exit, parts: &[&str]) -> String {
    let folder = tempfile::tempdir().unwrap();
    let session = Session { folder: folder.path().to_owned(), ..Session::new(CATALOGUE) };
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let actual = session.run(command.split(' '), &mut out, &mut err);
    let text = String::from_utf8([out, err].concat()).unwrap().split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(actual == exit && parts.iter().all(|part| text.contains(part)), "{command}: {actual:?}\n{text}");
    text
}

const SAFE: &str = "--property one-primary";
const INCOMPLETE: &str = "the observation of node1 is incomplete";
const TESTED: &str = "real nodes are compared by their observation, which is tested, not proved";

#[test]
fn a_verdict_says_that_it_rests_on_the_observation() {
    let text = assert_check(SAFE, Exit::Expected, &["one-primary always holds", TESTED]);
    assert!(!text.contains("stored exactly") && !text.contains("fingerprint"), "{text}");
    assert_check(&format!("{SAFE} --output markdown"), Exit::Expected, &[TESTED]);
    let json = [r#""states": "observed""#, r#""observation": "tested""#];
    assert_check(&format!("{SAFE} --output json"), Exit::Expected, &json);
}

#[test]
fn a_tested_observation_proves_nothing_until_it_is_accepted() {
    let result = "result: undecided, because the observation of real nodes is tested, not proved; `--allow observed`";
    assert_run(&format!("check backup {SAFE}"), Exit::Undecided, &[result]);
    assert_run(&format!("check backup {SAFE} --allow warnings"), Exit::Undecided, &[result]);
    assert_run(&format!("check backup {SAFE} -p fingerprint=true"), Exit::Expected, &["1 property holds"]);
}

#[test]
fn repeated_steps_reveal_a_hidden_counter() {
    for (options, repeated) in [
        ("--deviation ticks", "(12 times) then both timeout"),
        ("--deviation ticks -p patience=1000", "(999 times) then both timeout"),
        ("--deviation ticks --deviation draws -p patience=40", ""),
        ("--deviation lease -p patience=64", "(64 times)"),
        ("--deviation copies -p patience=60 --network duplicating", "times)"),
    ] {
        assert_check(&format!("{SAFE} {options}"), Exit::Differs, &["undecided", INCOMPLETE, repeated]);
    }
}

#[test]
fn a_fingerprint_reveals_state_that_matters_many_steps_later() {
    // Without a fingerprint, the flag is missed, and the lease seems never to act.
    for (options, exit_without) in [
        ("--deviation flag -p patience=5 -p updates=7", Exit::Expected),
        ("--deviation lease -p patience=100 -p updates=1", Exit::Undecided),
    ] {
        assert_check(&format!("{SAFE} {options}"), exit_without, &[TESTED]);
        assert_check(&format!("{SAFE} {options} -p fingerprint=true"), Exit::Differs, &[INCOMPLETE]);
    }
}

#[test]
fn a_finite_fingerprint_shows_that_the_observation_is_complete() {
    let explored = "which is complete if their fingerprint is";
    for options in ["-p fingerprint=true", "-p fingerprint=true --deviation draws"] {
        assert_run(&format!("check backup --threads 1 {SAFE} {options}"), Exit::Expected, &[explored]);
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn an_endless_fingerprint_is_reported_as_unfinished() {
        let options = format!("{SAFE} -p fingerprint=true -p updates=0 --deviation counts");
        assert_check(&options, Exit::Undecided, &[TESTED, "their fingerprints did not finish"]);
    }
}

#[test]
fn findings_that_live_nodes_confirm_stand_when_twins_differ() {
    let parts = [
        INCOMPLETE,
        "one-primary always violated in 2 steps",
        "both are primary",
        "updated sometimes reachable in 1 step",
        "no-echo always undecided",
    ];
    assert_check("--deviation ticks --deviation eager --keep-going --verbose", Exit::Differs, &parts);
    // The search ends in a state that only ticks, but the live node takes over there.
    assert_check("--deviation ticks --keep-going --verbose", Exit::Differs, &["takes-over no-deadlock undecided"]);
}

#[test]
fn no_depth_is_called_clear_when_twins_differ() {
    let options = format!("{SAFE} --deviation ticks -p patience=2 -p updates=5 --max-depth 3");
    let text = assert_check(&options, Exit::Differs, &[INCOMPLETE]);
    assert!(!text.contains("in the first"), "{text}");
}

#[test]
fn the_report_has_two_minimised_runs_and_only_their_difference() {
    let report = "which then differ both boot receive { from: node0, message: 0 } \
                  run 1 nothing run 2 timeout { timer: () } (3 times) \
                  then both receive { from: node0, message: 1 } result observes: (false, 3) in run 1, (true, 3) in run 2 \
                  before it fingerprint ticks: 0 in run 1, 3 in run 2 Add the state";
    let options = format!("{SAFE} --deviation lease -p patience=3 -p updates=4 -p fingerprint=true --network fifo");
    assert_check(&options, Exit::Differs, &[report]);
}

#[test]
fn the_report_says_whether_the_cluster_has_its_runs() {
    const IMPOSSIBLE: &str = "no run of the cluster with all of them was found";
    // The search repeats a delivery in the same state, but the network has too few copies of the update.
    for (network, is_possible) in [("--network duplicating", true), ("--duplicates 2", false)] {
        let options = format!("{SAFE} --deviation copies -p patience=3 -p updates=1 {network}");
        let text = assert_check(&options, Exit::Differs, &[INCOMPLETE]);
        assert_eq!(text.contains(IMPOSSIBLE), !is_possible, "{text}");
    }
}

#[test]
fn a_search_ends_soon_after_twins_differ() {
    // The whole search has 65,536 states.
    let options = format!("{SAFE} --deviation lease -p patience=1 -p updates=16 --output json");
    let text = assert_check(&options, Exit::Differs, &[INCOMPLETE]);
    let states: u64 = text.split(r#""distinct": "#).nth(1).unwrap().split(',').next().unwrap().parse().unwrap();
    assert!(states < 1_000, "{text}");
}

#[test]
fn the_sample_of_paths_for_a_dump_reveals_a_hidden_counter() {
    // The repetitions in 128 states have several times the steps of a sample.
    let command = format!("check dumped --threads 1 {SAFE} -p updates=7 --deviation ticks");
    assert_run(&command, Exit::Differs, &[INCOMPLETE]);
}
