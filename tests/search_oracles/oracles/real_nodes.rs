//! Real nodes, which implement neither `Clone` nor `Eq`, against an actor with the same behaviour.
//!
//! Two nodes each handle two requests. A request increases the node's number, which it saves and sends. A node keeps
//! the highest number that it receives.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use quorate::__private::testing::Session;
use quorate::stateright::actor::{Command, model_timeout};
use quorate::{Actor, Id, Out};
use quorate_core::cluster::{AnyCluster, Entry, entry};
use quorate_core::engine::{Decisions, Silent, StopReason, Verdict};
use quorate_core::exit::Exit;
use quorate_core::machine::{IoOf, Machine, Packet, Random, RealNode};
use quorate_core::model::{
    Budget, Crashes, Deviations, Environment, NetworkKind, Node, Property, Protocol, ProtocolActor, ProtocolInfo,
    Reductions, Rename, Roster, Symmetry, WithinSteps,
};
use quorate_core::system::{Evidence, PropertyKind, Value};
use quorate_test_support::search::explore;
use quorate_test_support::server::Server;
use tempfile::TempDir;

use super::agreement::everything;
use super::environments::calm;
use crate::peers::plain::NoParams;

quorate::deviations! {
    /// Changes to the real node. A message is late if its number is not above the node's. `see` omits their count.
    enum Quirk {
        /// After a late message, the node answers each message.
        Answers = "answers" harmless;
        /// After a late message, the node sends before it saves.
        Reorders = "reorders" harmless;
        /// After a late message, the node panics at a request.
        PanicsLate = "panics-late" harmless;
        /// A message that is late before the first request changes the second request.
        Delayed = "delayed" harmless;
        /// After two late messages, the node skips a request, which only `see` shows.
        Skips = "skips" harmless;
        /// The node answers the message at which `MESSAGES_LEFT` reaches 0.
        Flaky = "flaky" harmless;
        /// The node panics when it receives 2 before its first request.
        Panics = "panics" breaks "handlers-behave";
        /// The node always sends before it saves.
        SendsFirst = "sends-first" breaks "saved";
        /// A request adds one of 1, 2, 3, 11, 12 and 13, with two draws.
        Draws = "draws" harmless;
        /// A request draws until it gets 1.
        DrawsForever = "draws-forever" breaks "handlers-behave";
        /// A message draws a number, and cancels the remaining requests.
        Cancels = "cancels" harmless;
        /// The node panics at a restart with an empty disk.
        NeedsDisk = "needs-disk" breaks "handlers-behave";
        /// After a restart, the node answers each message.
        Wary = "wary" harmless;
    }
}

const REQUEST_COUNT: u32 = 2;
const CATALOGUE: &[&dyn Entry] = &[entry::<Pair<Real>>()];

static MESSAGES_LEFT: AtomicUsize = AtomicUsize::new(0);

/// The number of a node, and the requests that it has handled.
type Seen = (u32, u32);
type Real = RealNode<Counting>;

struct Counter {
    peer: Id,
    number: u32,
    requests: u32,
    random: Random,
    /// For each late message: the number of requests before it.
    late: Vec<u32>,
}

#[derive(Clone)]
struct Counting(Deviations<Quirk>);

fn other(id: Id) -> Id {
    Id::from(1 - usize::from(id))
}

impl Machine for Counting {
    type Node = Counter;
    type Msg = u32;
    type Timer = ();
    type Disk = u32;
    type Seen = Seen;

    fn boot(&self, me: Id, disk: Option<&u32>, io: &mut IoOf<Self>) -> Counter {
        assert!(!self.0.has(Quirk::NeedsDisk) || disk.is_some() || !io.is_restart(), "the disk is empty");
        let number = disk.copied().unwrap_or(0);
        io.send(other(me), number);
        Counter { peer: other(me), number, requests: 0, random: io.random(), late: Vec::new() }
    }

    fn receive(&self, node: &mut Counter, _: Id, number: &u32, io: &mut IoOf<Self>) {
        assert!(!self.0.has(Quirk::Panics) || *number != 2 || node.requests > 0, "cannot handle {number}");
        if self.0.has(Quirk::Answers) && !node.late.is_empty() || self.0.has(Quirk::Wary) && io.is_restart() {
            io.send(node.peer, 77);
        }
        if self.0.has(Quirk::Flaky) && MESSAGES_LEFT.fetch_sub(1, Ordering::Relaxed) == 1 {
            io.send(node.peer, 77);
        }
        if self.0.has(Quirk::Cancels) {
            node.random.choose(2);
            node.requests = REQUEST_COUNT;
        }
        node.late.extend((*number <= node.number).then_some(node.requests));
        node.number = node.number.max(*number);
    }

    fn fire(&self, node: &mut Counter, (): &(), io: &mut IoOf<Self>) {
        assert!(node.requests < REQUEST_COUNT, "the timer is not set");
        assert!(!self.0.has(Quirk::PanicsLate) || node.late.is_empty(), "too late");
        while self.0.has(Quirk::DrawsForever) && node.random.choose(2) == 0 {}
        node.requests += 1;
        node.number += 1;
        if self.0.has(Quirk::Draws) {
            node.number += 10 * node.random.choose(2) + node.random.choose(3);
        }
        if self.0.has(Quirk::Delayed) && node.requests == 2 && node.late.contains(&0) {
            node.number += 100;
        }
        if self.0.has(Quirk::Skips) && node.late.len() >= 2 {
            node.requests = REQUEST_COUNT;
        }
        if self.0.has(Quirk::SendsFirst) || self.0.has(Quirk::Reorders) && !node.late.is_empty() {
            io.send(node.peer, node.number);
            io.save(node.number);
        } else {
            io.save(node.number);
            io.send(node.peer, node.number);
        }
    }

    fn timers(&self, (_, requests): &Seen) -> BTreeSet<()> {
        (*requests < REQUEST_COUNT).then_some(()).into_iter().collect()
    }

    fn see(&self, node: &Counter) -> Seen {
        (node.number, node.requests)
    }
}

/// The node without quirks, as an actor.
#[derive(Clone)]
struct Plain;

impl Actor for Plain {
    type Msg = u32;
    type Timer = ();
    type State = Seen;
    type Storage = u32;
    type Random = u32;

    fn on_start(&self, me: Id, disk: &Option<u32>, out: &mut Out<Self>) -> Seen {
        out.send(other(me), disk.unwrap_or(0));
        out.set_timer((), model_timeout());
        (disk.unwrap_or(0), 0)
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, Seen>, _: Id, number: u32, _: &mut Out<Self>) {
        if number > state.0 {
            state.to_mut().0 = number;
        }
    }

    fn on_timeout(&self, me: Id, state: &mut Cow<'_, Seen>, (): &(), out: &mut Out<Self>) {
        let (number, requests) = state.to_mut();
        (*number, *requests) = (*number + 1, *requests + 1);
        out.save(*number);
        out.send(other(me), *number);
        if *requests < REQUEST_COUNT {
            out.set_timer((), model_timeout());
        }
    }
}

/// An actor around the real node that drops its answers to late messages.
#[derive(Clone)]
struct Muted(Real);

impl Muted {
    fn pass<T>(out: &mut Out<Self>, handler: impl FnOnce(&mut Out<Real>) -> T) -> T {
        let mut inner = Out::new();
        let result = handler(&mut inner);
        let is_kept = |command: &Command<_, _, _, _>| !matches!(command, Command::Send(_, 77));
        out.append(&mut inner.into_iter().filter(is_kept).collect::<Out<Self>>());
        result
    }
}

impl Actor for Muted {
    type Msg = u32;
    type Timer = ();
    type State = <Real as Actor>::State;
    type Storage = u32;
    type Random = u32;

    fn on_start(&self, me: Id, disk: &Option<u32>, out: &mut Out<Self>) -> Self::State {
        Self::pass(out, |out| self.0.on_start(me, disk, out))
    }

    fn on_msg(&self, me: Id, state: &mut Cow<'_, Self::State>, from: Id, number: u32, out: &mut Out<Self>) {
        Self::pass(out, |out| self.0.on_msg(me, state, from, number, out));
    }

    fn on_timeout(&self, me: Id, state: &mut Cow<'_, Self::State>, (): &(), out: &mut Out<Self>) {
        Self::pass(out, |out| self.0.on_timeout(me, state, &(), out));
    }
}

trait Subject: Clone + ProtocolActor + Actor<Msg = u32, Timer = (), Storage = u32, Random = u32, State: Rename> {
    fn with(quirks: Deviations<Quirk>) -> Self;
    fn seen(state: &Self::State) -> Seen;
}

impl Subject for Real {
    fn with(quirks: Deviations<Quirk>) -> Self {
        Self(Counting(quirks))
    }

    fn seen(state: &Self::State) -> Seen {
        **state
    }
}

impl Subject for Muted {
    fn with(quirks: Deviations<Quirk>) -> Self {
        Self(Real::with(quirks))
    }

    fn seen(state: &Self::State) -> Seen {
        **state
    }
}

impl Subject for Plain {
    fn with(_: Deviations<Quirk>) -> Self {
        Self
    }

    fn seen(state: &Seen) -> Seen {
        *state
    }
}

/// The observations of both nodes before and after a step.
type Change = [Vec<Seen>; 2];

struct Pair<A> {
    actor: A,
    /// Every change that the search has made.
    changes: Arc<Mutex<BTreeSet<Change>>>,
}

impl<A: Subject> Protocol for Pair<A> {
    const CARD: ProtocolInfo = ProtocolInfo::new("pair", "Two counters");
    const REDUCTIONS: Reductions = Reductions::SYMMETRY;
    type Params = NoParams;
    type Deviation = Quirk;
    type Actor = A;
    type History = ();

    fn new(_: NoParams, quirks: Deviations<Quirk>) -> Result<Self, String> {
        Ok(Self { actor: A::with(quirks), changes: Arc::default() })
    }

    fn roster(&self) -> Roster<A> {
        Roster::new().role("node", vec![self.actor.clone(); 2])
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["node"]))
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        let seen = |_: &Self, node: &Node<'_, A>| node.state.map_or((0, 0), A::seen);
        let saved = move |pair: &Self, node: &Node<'_, A>| (seen(pair, node).0, node.storage.copied().unwrap_or(0));
        vec![
            Property::always("saved", "The highest number is on a disk").by_nodes(saved, |_, nodes| {
                (nodes[0].0.max(nodes[1].0) > nodes[0].1.max(nodes[1].1)).then(|| Evidence::new("a number is unsaved"))
            }),
            Property::eventually_always("converges", "Both nodes end with the same number")
                .by_nodes(seen, |_, nodes| (nodes[0].0 != nodes[1].0).then(|| Evidence::new("the numbers differ"))),
            Property::always_step("recorded", "Records each change").by_nodes(seen, |pair, before, after| {
                pair.changes.lock().unwrap().insert([before.to_vec(), after.to_vec()]);
                None
            }),
        ]
    }
}

fn pair<A: Subject>(quirk: Option<Quirk>) -> Pair<A> {
    Pair { actor: A::with(quirk.into_iter().fold(Deviations::none(), Deviations::with)), changes: Arc::default() }
}

fn crashing(network: NetworkKind, within_steps: WithinSteps) -> Environment {
    Environment {
        crashes: Crashes { total: Budget::AtMost(1), within_steps, ..calm(network).crashes },
        ..calm(network)
    }
}

fn search<A: Subject>(pair: Pair<A>, environment: &Environment, reductions: Reductions) -> Decisions {
    explore(&AnyCluster::reduced(pair, environment, reductions).unwrap(), &everything(2), &Silent)
}

/// Runs a command line, and asserts its exit code and a part of its output.
#[track_caller]
fn assert_run(folder: &TempDir, command: &str, exit: Exit, part: &str) -> String {
    let session = Session { folder: folder.path().to_owned(), ..Session::new(CATALOGUE) };
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let actual = session.run(command.split(' '), &mut out, &mut err);
    let text = String::from_utf8([out, err].concat()).unwrap().split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(actual == exit && text.contains(part), "{command}: {actual:?}\n{text}");
    text
}

#[track_caller]
fn assert_check(options: &str, exit: Exit, part: &str) -> String {
    assert_run(&TempDir::new().unwrap(), &format!("check pair --allow observed {options}"), exit, part)
}

#[test]
fn a_real_node_has_the_states_and_verdicts_of_the_actor() {
    for network in [NetworkKind::Unordered, NetworkKind::Duplicating, NetworkKind::Fifo] {
        let environment = crashing(network, WithinSteps::Messages);
        let [all, orbits] = [Reductions::NONE, Reductions::SYMMETRY].map(|reductions| {
            let plain = search(pair::<Plain>(None), &environment, reductions);
            let real = search(pair::<Real>(None), &environment, reductions);
            assert_eq!(real.first().unsound, None);
            assert_eq!(real.statistics().widths, plain.statistics().widths);
            for (ix, kind) in [PropertyKind::Always, PropertyKind::EventuallyAlways].into_iter().enumerate() {
                assert_eq!(real.verdict(ix, kind), plain.verdict(ix, kind));
            }
            real.statistics().distinct
        });
        assert!(orbits < all);
    }
}

#[test]
fn hidden_state_is_reported_with_both_runs() {
    let cases = [
        (Quirk::Answers, "run 2 sends 77 to node"),
        (Quirk::Reorders, "run 2 saves "),
        (Quirk::PanicsLate, "run 2 panics: too late"),
        (Quirk::Delayed, "saves: "),
        (Quirk::Skips, ", 2) in run 2"),
    ];
    for (quirk, difference) in cases {
        for reductions in [Reductions::NONE, Reductions::SYMMETRY] {
            let found = search(pair::<Real>(Some(quirk)), &calm(NetworkKind::Unordered), reductions);
            assert_eq!(found.verdict(0, PropertyKind::Always), Verdict::Undecided(StopReason::Refused), "{quirk:?}");
            let refused = found.first().unsound.clone().unwrap();
            for part in ["is incomplete", "both       boot", difference] {
                assert!(refused.contains(part), "{refused}");
            }
        }
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn twins_may_differ_in_what_an_actor_around_them_drops() {
        // Threads race to record each step, on different twins.
        for thread_count in [1, 2, 4, 8].repeat(75) {
            let cluster = AnyCluster::of(pair::<Muted>(Some(Quirk::Answers)), &calm(NetworkKind::Unordered)).unwrap();
            let found = explore(&cluster, &everything(thread_count), &Silent);
            assert_eq!(found.verdict(0, PropertyKind::Always), Verdict::Holds, "{:?}", found.first().unsound);
        }
    }
}

#[test]
fn a_difference_that_shows_only_once_is_reported() {
    let refusal_with = |message_count| {
        MESSAGES_LEFT.store(message_count, Ordering::Relaxed);
        let cluster = AnyCluster::of(pair::<Real>(Some(Quirk::Flaky)), &calm(NetworkKind::Unordered)).unwrap();
        explore(&cluster, &everything(1), &Silent).first().unsound.clone()
    };
    assert_eq!(refusal_with(usize::MAX), None);
    // The last message of all goes to a twin.
    let refused = refusal_with(usize::MAX - MESSAGES_LEFT.load(Ordering::Relaxed)).unwrap();
    assert!(refused.contains("is not deterministic"), "{refused}");
}

/// Random walks do not compare twins, so only the live nodes can reject their counterexample.
#[test]
fn a_counterexample_that_live_nodes_do_not_follow_is_not_reported() {
    let folder = TempDir::new().unwrap();
    let command = "simulate pair --seed 1 --threads 1 --network fifo --deviation panics";
    assert_run(&folder, command, Exit::Differs, "cannot handle 2");
    // Each node first receives 0, which is late.
    assert_run(&folder, &format!("{command} --deviation answers"), Exit::Usage, "is incomplete");
}

#[test]
fn a_panic_is_a_counterexample_with_its_message() {
    assert_check("--deviation panics", Exit::Differs, "panicked: cannot handle 2");
}

#[test]
fn a_restart_with_an_empty_disk_differs_from_the_first_start() {
    assert_check("--deviation needs-disk --crashes 1", Exit::Differs, "violated in 2 steps");
    assert_check("--deviation wary --crashes 1", Exit::Differs, "is incomplete");
}

#[test]
fn a_crash_can_separate_a_message_from_the_save_after_it() {
    let within = r#"--property saved --crashes {total=1,within_steps="saves"}"#;
    assert_check(within, Exit::Expected, "saved always holds");
    let atomic = "--property saved --crashes 1,within_steps=never";
    assert_check(&format!("{atomic} --deviation sends-first"), Exit::Undecided, "sends-first never acted");
    assert_check("--property saved --crashes 1 --deviation sends-first", Exit::Differs, "a number is unsaved");
    assert_check(&format!("{within} --deviation sends-first"), Exit::Differs, "a number is unsaved");
}

/// The changes of nodes that draw their numbers within one step, by a naive search.
fn changes_with_draws() -> BTreeSet<Change> {
    let (mut changes, mut visited) = (BTreeSet::new(), BTreeSet::new());
    let mut open = vec![(vec![(0, 0); 2], [Vec::new(), Vec::new()])];
    while let Some((nodes, inboxes)) = open.pop() {
        if !visited.insert((nodes.clone(), inboxes.clone())) {
            continue;
        }
        for (node, &(number, requests)) in nodes.iter().enumerate() {
            let added = [1, 2, 3, 11, 12, 13].into_iter().filter(|_| requests < REQUEST_COUNT);
            let received = inboxes[node].iter().filter(|sent| **sent > number).map(|sent| (*sent, requests));
            for next in added.map(|added| (number + added, requests + 1)).chain(received) {
                let (mut after, mut inboxes) = (nodes.clone(), inboxes.clone());
                after[node] = next;
                inboxes[1 - node].extend((next.1 > requests).then_some(next.0));
                changes.insert([nodes.clone(), after.clone()]);
                open.push((after, inboxes));
            }
        }
    }
    changes
}

#[test]
fn each_random_number_is_tried_and_no_other_change_is_made() {
    let pair = pair::<Real>(Some(Quirk::Draws));
    let changes = Arc::clone(&pair.changes);
    let found = search(pair, &calm(NetworkKind::Unordered), Reductions::NONE);
    assert_eq!(found.verdict(1, PropertyKind::EventuallyAlways), Verdict::Holds, "{:?}", found.first().unsound);
    let mut changes = changes.lock().unwrap();
    changes.retain(|[before, after]| before != after);
    assert_eq!(changes.symmetric_difference(&changes_with_draws()).next(), None);
}

#[test]
fn a_timer_does_not_fire_after_a_step_with_draws_cancels_it() {
    assert_check("--deviation cancels --verbose", Exit::Expected, "handlers-behave always holds");
}

#[test]
fn endless_draws_are_reported() {
    assert_check("--deviation draws-forever", Exit::Differs, "at most 32 random numbers");
}

#[test]
fn liveness_depends_on_the_fault_budget() {
    assert_check("--loss 0", Exit::Expected, "converges eventually-always holds");
    assert_check("--loss 1", Exit::Differs, "the numbers differ");
}

#[test]
fn a_trace_replays_and_opens_in_the_explorer() {
    let folder = TempDir::new().unwrap();
    assert_run(&folder, "check pair --deviation panics --deviation draws --trace-dir traces", Exit::Differs, "");
    let file = folder.path().join("traces").read_dir().unwrap().next().unwrap().unwrap().file_name();
    let file = format!("traces/{}", file.display());
    assert_run(&folder, &format!("replay {file}"), Exit::Expected, "confirmed: all 4 steps");

    let code = assert_run(&folder, &format!("trace convert {file} --to code"), Exit::Expected, "q1:");
    let server = Server::of(CATALOGUE);
    let run = server.json(&format!("/api/run?code={code}"));
    assert_eq!(run["steps"].as_array().unwrap().len(), 4);
    assert!(run.to_string().contains("cannot handle 2"));
    // The second draw has three results.
    let options = server.json(&format!("/api/options?code={code}&at=2"));
    let draws: Vec<_> = options["possible"].as_array().unwrap().iter().filter(|one| one["kind"] == "choose").collect();
    let fork = |draw: &&serde_json::Value| server.json(&format!("/api/run?code={code}&at=2&take={}", draw["index"]));
    assert_eq!(draws.iter().map(|draw| fork(draw)["pool"].to_string()).collect::<BTreeSet<_>>().len(), 3);
}

#[test]
fn a_resumed_search_rebuilds_its_nodes() {
    let folder = TempDir::new().unwrap();
    let whole = search(pair::<Plain>(None), &calm(NetworkKind::Unordered), Reductions::NONE).statistics().distinct;
    assert_run(&folder, "check pair --max-depth 2 --checkpoint saved", Exit::Undecided, "the limit on depth");
    assert_run(
        &folder,
        "check pair --resume saved --allow observed",
        Exit::Expected,
        &format!(" {whole} distinct states"),
    );
}

#[test]
fn nodes_in_a_packet_are_shown_by_name() {
    let show =
        |_: &[u8]| Value::variant("Vote").with("for", &Id::from(1)).with("by", &BTreeMap::from([(Id::from(0), true)]));
    let shown = Value::of(&Packet::new([], show)).with_names(&|ix| Some(format!("node{ix}")));
    assert_eq!(shown.to_string(), "Vote { for: node1, by: {node0: true} }");
}
