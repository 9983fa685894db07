//! Options, assertions and messages, as a user of stateright sees them.

use std::borrow::Cow;
use std::hash::{Hash, Hasher};
use std::io::{BufRead, BufReader, Read, Write};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use quorate::checker::*;
use stateright::actor::{Actor, ActorModel, ActorModelAction, Id, Out};
use stateright::report::WriteReporter;
use stateright::semantics::LinearizabilityTester;
use stateright::semantics::register::Register;
use stateright::{Checker, Expectation, HasDiscoveries, Model, Property};

use super::failure;

/// It has no `Eq`, and it is dropped after its expansion.
#[derive(Clone, Debug, Default, PartialEq)]
struct Point {
    x: u32,
    y: u32,
    unhashed: Box<u32>,
}

impl Hash for Point {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (self.x, self.y).hash(hasher);
    }
}

#[derive(Clone, Debug, PartialEq)]
enum Go {
    Right,
    Up,
}

/// A walk on a grid. `then` sees the result of each step.
struct Grid {
    size: u32,
    starts: Vec<u32>,
    then: fn(&mut Point),
    properties: Vec<Property<Self>>,
    /// If there is one, the order of the actions changes between calls.
    calls: Option<AtomicUsize>,
}

impl Model for Grid {
    type State = Point;
    type Action = Go;

    fn init_states(&self) -> Vec<Point> {
        self.starts.iter().map(|&x| Point { x, ..Point::default() }).collect()
    }

    fn actions(&self, _: &Point, actions: &mut Vec<Go>) {
        let is_reversed = self.calls.as_ref().is_some_and(|calls| calls.fetch_add(1, Ordering::Relaxed) % 3 == 0);
        actions.extend(if is_reversed { [Go::Up, Go::Right] } else { [Go::Right, Go::Up] });
    }

    fn next_state(&self, point: &Point, go: Go) -> Option<Point> {
        let mut next = point.clone();
        match go {
            Go::Right => next.x += 1,
            Go::Up => next.y += 1,
        }
        (self.then)(&mut next);
        Some(next)
    }

    fn within_boundary(&self, point: &Point) -> bool {
        point.x.max(point.y) < self.size
    }

    fn properties(&self) -> Vec<Property<Self>> {
        self.properties.clone()
    }
}

const TRUE: Property<Grid> = Property { expectation: Expectation::Always, name: "true", condition: |_, _| true };
const LOW: Property<Grid> = Property { expectation: Expectation::Always, name: "low", condition: |_, at| at.y < 3 };
const RISES: Property<Grid> =
    Property { expectation: Expectation::Eventually, name: "rises", condition: |_, at| at.y > 0 };

fn endless(properties: &[Property<Grid>]) -> Grid {
    Grid { size: u32::MAX, starts: vec![0], then: |_| {}, properties: properties.to_vec(), calls: None }
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part:?} in:\n{text}");
    }
}

#[track_caller]
fn assert_fails(builder: QuorateBuilder<Grid>, parts: &[&str]) {
    assert_has(&failure(|| builder.spawn_bfs().join().assert_properties()), parts);
}

#[test]
fn an_endless_search_stops_at_its_discoveries() {
    endless(&[LOW]).quorate().spawn_dfs().join().assert_discovery("low", vec![Go::Up; 3]);
    assert_eq!(endless(&[]).quorate().spawn_bfs().join().unique_state_count(), 1);
    let checker = endless(&[TRUE, LOW]).quorate().finish_when(HasDiscoveries::AnyFailures).spawn_bfs();
    assert_has(&failure(|| checker.assert_properties()), &["Unexpected \"low\" counterexample", "y 2 -> 3"]);
    assert_has(&failure(|| checker.assert_no_discovery("true")), &["incomplete", "`finish_when`"]);
    let stuck = Grid { then: |at| at.x = if at.y == 0 { at.x % 2 } else { at.x }, ..endless(&[RISES]) };
    assert_fails(stuck.quorate(), &["repeat forever"]);
}

#[test]
fn a_search_that_a_limit_cuts_does_not_pass() {
    let builder = || endless(&[TRUE]).quorate();
    assert_fails(builder().target_max_depth(4), &["`target_max_depth`", "10 states", "allow_incomplete"]);
    assert_fails(builder().target_state_count(1_000), &["`target_state_count`"]);
    assert_fails(builder().timeout(Duration::from_millis(5)), &["`timeout`"]);
    builder().target_max_depth(4).allow_incomplete().spawn_bfs().assert_properties();
    Grid { size: 3, ..endless(&[TRUE]) }
        .quorate()
        .target_max_depth(6)
        .target_state_count(14)
        .spawn_bfs()
        .assert_properties();
}

#[test]
fn a_verdict_that_differs_from_stateright_says_why() {
    endless(&[LOW]).checker().target_max_depth(4).spawn_bfs().join().assert_properties();
    assert_fails(endless(&[LOW]).quorate().target_max_depth(4), &["does not check them"]);

    let ring = || Grid { size: 2, then: |at| at.x %= 2, ..endless(&[RISES]) };
    ring().checker().spawn_bfs().join().assert_properties();
    assert_fails(ring().quorate(), &["runs that loop", "FairnessLevel::Weak"]);
    let checker = ring().quorate().spawn_bfs();
    checker.assert_discovery("rises", vec![Go::Right; 2]);
    assert_has(&failure(|| checker.assert_discovery("rises", vec![Go::Right])), &["Invalid discovery"]);
    ring().quorate().fairness(FairnessLevel::Weak).spawn_bfs().assert_properties();

    let narrow = || Grid { size: 1, ..endless(&[RISES]) };
    narrow().checker().spawn_bfs().join().assert_any_discovery("rises");
    assert_fails(narrow().quorate(), &["`within_boundary`"]);

    let small = Property::<Grid>::always("small", |_, at| *at.unhashed < 3);
    let then = |at: &mut Point| *at = Point { unhashed: Box::new(*at.unhashed + 1), ..Point::default() };
    assert_fails(Grid { then, ..endless(&[small]) }.quorate(), &["compares only hashes"]);
    assert_fails(Grid { then, ..endless(&[TRUE]) }.quorate(), &["Point", "`Hash` ignores something that `==` reads"]);
}

#[test]
fn mistakes_of_the_caller_are_errors() {
    assert_has(&failure(|| endless(&[LOW]).quorate().spawn_bfs().assert_no_discovery("loww")), &["mean \"low\""]);
    assert_fails(endless(&[LOW]).quorate().finish_when(HasDiscoveries::AnyOf(["high"].into())), &["no property"]);
    assert_fails(Grid { size: 0, ..endless(&[LOW]) }.quorate(), &["no initial state"]);
    assert_fails(endless(&[LOW; 64]).quorate(), &["at most 63"]);
}

#[test]
fn a_panic_comes_with_its_run() {
    for threads in [1, 2] {
        let model = || Grid { then: |at| assert!(at.y < 3, "too high"), ..endless(&[TRUE]) }.quorate().threads(threads);
        assert_fails(model(), &["panicked: too high", "after 3 steps", "y 1 -> 2"]);
        let mut report = Vec::new();
        failure(|| _ = model().spawn_bfs().report(&mut WriteReporter::new(&mut report)));
        assert!(!String::from_utf8(report).unwrap().contains("Done"));
    }
    let listed = Property::<Grid>::always("listed", |_, at| [true; 2][at.x as usize]);
    assert_fails(endless(&[listed]).quorate(), &["`listed` panicked", "after 2 steps"]);
    let message = failure(|| _ = rally(1).quorate().spawn_bfs().join());
    assert_has(&message, &["panicked: tired", "actor1 -> actor0", "after 3 steps"]);
}

#[test]
fn dropped_states_are_rebuilt_in_any_order_of_actions() {
    for threads in [1, 3] {
        let then = |at: &mut Point| (at.x, at.y) = (at.x % 90, at.y % 90);
        let torus = Grid { then, starts: vec![0, 7, 0], calls: Some(AtomicUsize::new(0)), ..endless(&[TRUE, LOW]) };
        let mut report = Vec::new();
        torus.quorate().threads(threads).spawn_bfs().join_and_report(&mut WriteReporter::new(&mut report));
        assert_has(&String::from_utf8(report).unwrap(), &["Done. states=16203, unique=8100,", "Path[3]"]);
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Ball(u8);

/// `==` and `Hash` count only to 5.
#[derive(Clone, Debug)]
struct Score {
    hits: u8,
}

impl PartialEq for Score {
    fn eq(&self, other: &Self) -> bool {
        self.hits.min(5) == other.hits.min(5)
    }
}

impl Hash for Score {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.hits.min(5).hash(hasher);
    }
}

struct Player {
    stamina: u8,
}

impl Actor for Player {
    type Msg = Ball;
    type State = Score;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> Score {
        if id == Id::from(0) {
            out.send(Id::from(1), Ball(0));
        }
        Score { hits: 0 }
    }

    fn on_msg(&self, _: Id, score: &mut Cow<'_, Score>, src: Id, Ball(number): Ball, out: &mut Out<Self>) {
        if number / 2 == score.hits {
            assert!(score.hits < self.stamina, "tired");
            score.to_mut().hits += 1;
            out.send(src, Ball(number + 1));
        }
    }
}

/// Its history has no `Eq`.
fn rally(stamina: u8) -> ActorModel<Player, (), LinearizabilityTester<Id, Register<u8>>> {
    ActorModel::new((), LinearizabilityTester::new(Register(0)))
        .actors([Player { stamina }, Player { stamina }])
        .property(Expectation::Always, "short rally", |_, state| state.actor_states[1].hits < 2)
}

#[test]
fn a_failed_assertion_shows_deliveries_and_fields() {
    let checker = rally(9).quorate().spawn_bfs().join();
    assert_has(&failure(|| checker.assert_properties()), &["actor0 -> actor1", "Ball(2)", "hits 1 -> 2"]);
    let deliver = |number: u8| {
        let src = usize::from(number % 2);
        ActorModelAction::Deliver { src: src.into(), dst: (1 - src).into(), msg: Ball(number) }
    };
    checker.assert_discovery("short rally", (0..3).map(deliver).collect());
}

#[test]
fn an_actor_keeps_what_its_equality_ignores() {
    let model = rally(9).property(Expectation::Sometimes, "seven", |_, state| state.actor_states[0].hits == 7);
    assert_eq!(model.quorate().spawn_bfs().assert_any_discovery("seven").into_actions().len(), 14);
}

/// `serve` never returns, so the test starts itself again as the server.
#[test]
fn the_explorer_opens_a_discovery() {
    const SERVED: &str = "QUORATE_TEST_SERVED";
    match std::env::var(SERVED).as_deref() {
        Ok("actors") => drop(rally(9).max_crashes(1).quorate().serve("127.0.0.1:0")),
        Ok(_) => {
            let left = Property::<Grid>::always("left", |_, at| at.x < 9);
            Grid { starts: vec![0, 7], ..endless(&[left]) }.quorate().serve("127.0.0.1:0");
        }
        Err(_) => {}
    }
    for (model, step) in [("actors", "Ball(2)"), ("plain", "initial state")] {
        let mut command = Command::new(std::env::current_exe().unwrap());
        let mut server =
            command.arg("the_explorer_opens_a_discovery").env(SERVED, model).stdout(Stdio::piped()).spawn().unwrap();
        let mut lines = BufReader::new(server.stdout.take().unwrap()).lines().map_while(Result::ok);
        let view = lines.find(|line| line.contains(": ")).and_then(|line| view_of(&line));
        server.kill().unwrap();
        server.wait().unwrap();
        assert_has(&view.unwrap(), &["200 OK", step, "the condition is false"]);
    }
}

/// What the page gets for the address in a line.
fn view_of(line: &str) -> Option<String> {
    let (host, rest) = line.split_once("violated http://")?.1.split_once('/')?;
    let mut stream = std::net::TcpStream::connect(host).ok()?;
    write!(stream, "GET /api/run?code={} HTTP/1.1\r\nHost: {host}\r\n\r\n", rest.split_once('#')?.1).ok()?;
    let mut view = String::new();
    stream.read_to_string(&mut view).ok().map(|_| view)
}

#[test]
fn the_path_of_a_witness_is_built_when_it_is_first_read() {
    static STEP_COUNT: AtomicUsize = AtomicUsize::new(0);
    fn count_step(_: &mut Point) {
        STEP_COUNT.fetch_add(1, Ordering::Relaxed);
    }
    fn checked(witness: Property<Grid>) -> impl Checker<Grid> {
        Grid { size: 20, then: count_step, ..endless(&[TRUE, witness]) }.quorate().spawn_bfs().join()
    }

    checked(Property::sometimes("far", |_, _| false));
    let of_search = STEP_COUNT.swap(0, Ordering::Relaxed);

    let checker = checked(Property::sometimes("far", |_, at: &Point| at.x == 2 && at.y == 1));
    checker.assert_properties();
    assert_eq!(STEP_COUNT.swap(0, Ordering::Relaxed), of_search);

    assert_eq!(checker.discovery("far").unwrap().into_actions(), [Go::Right, Go::Right, Go::Up]);
    let of_first_read = STEP_COUNT.swap(0, Ordering::Relaxed);
    assert!(of_first_read < of_search / 4, "the second search ends at the witness");

    assert_eq!(checker.discoveries().len(), 1);
    assert!(STEP_COUNT.load(Ordering::Relaxed) < of_first_read);
}
