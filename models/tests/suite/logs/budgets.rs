//! A log cannot show more faults than the budgets allow, even if they change nothing.

use std::borrow::Cow;

use quorate::__private::testing::Session;
use quorate::cluster::{Entry, entry};
use quorate::exit::Exit;
use quorate::model::{
    Deviations, Disk, Property, Protocol, ProtocolInfo, Roster, SaveCompletion, SaveOutcome, StoragePart,
};
use quorate::{Actor, Id, Out};
use stateright::actor::model_timeout;

use super::{assert_accepted, assert_ends, assert_rejected, run_in};

quorate::params! {
    /// What the nodes do.
    pub struct Params {
        /// Whether a node retries a save until it succeeds.
        pub retries: bool = false;
    }
}

quorate::deviations! {
    /// Differences that no state and no message shows.
    pub enum Deviation {
        /// It sets no timer.
        NoTimer = "no-timer" breaks "none";
        /// It does not start its save.
        NoChoice = "no-choice" breaks "none";
    }
}

/// Node 0 sends 1, 2 and 3 to node 1, which ignores them. A timer counts up and saves the count.
#[derive(Clone)]
struct Deaf(Params, Deviations<Deviation>);

impl Actor for Deaf {
    type Msg = u8;
    type Timer = ();
    type State = u8;
    type Storage = u8;
    type Random = SaveCompletion<u8>;

    fn on_start(&self, id: Id, saved: &Option<u8>, out: &mut Out<Self>) -> u8 {
        if id == Id::from(0) {
            (1..=3).for_each(|message| out.send(Id::from(1), message));
        } else if self.0.retries && !self.1.has(Deviation::NoChoice) {
            out.try_save(1, |end| end);
        } else if !self.0.retries && !self.1.has(Deviation::NoTimer) {
            out.set_timer((), model_timeout());
        }
        saved.unwrap_or(0)
    }

    fn on_timeout(&self, _: Id, count: &mut Cow<'_, u8>, (): &(), out: &mut Out<Self>) {
        *count.to_mut() += 1;
        out.save(**count);
    }

    fn on_random(&self, _: Id, _: &mut Cow<'_, u8>, end: &SaveCompletion<u8>, out: &mut Out<Self>) {
        if end.finish(out) != SaveOutcome::Done {
            out.try_save(1, |end| end);
        }
    }
}

impl Protocol for Deaf {
    const CARD: ProtocolInfo = ProtocolInfo::new("deaf", "Nodes that ignore faults");

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Self;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self(params, deviations))
    }

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("node", [self.clone(), self.clone()])
    }

    fn history(&self) {}

    fn corrupt(&self, _: &u8) -> Vec<u8> {
        vec![9]
    }

    fn tear(&self, _: Option<&u8>, _: &u8) -> Vec<u8> {
        vec![9]
    }

    fn storage_parts(&self) -> Vec<StoragePart<u8>> {
        vec![StoragePart::new("count", |from, to| *to = from.copied().unwrap_or(0))]
    }

    fn properties() -> Vec<Property<Self>> {
        Vec::new()
    }
}

const CATALOGUE: &[&dyn Entry] = &[entry::<Deaf>()];

fn run(command: &str, log: &str) -> (Exit, String) {
    let mapping = r#"complete = ["receive", "timeout", "choose", "crash", "restart"]"#;
    run_in(Session::new(CATALOGUE), command, &[("log", log.as_bytes()), ("map", mapping.as_bytes())])
}

/// With a budget of `n`, the lines `first` and then `n` times `fault` are accepted. The last line of one more is rejected.
#[track_caller]
fn assert_budget_holds(options: &str, first: &[&str], fault: &[&str]) {
    for budget in 0..3 {
        let lines = |count| [first, &fault.repeat(count)].concat();
        let check = |count| {
            let log: String = lines(count).iter().map(|line| format!("{{\"node\": \"node1\", {line}}}\n")).collect();
            let log = format!("{{\"state\": 0}}\n{log}");
            run(&format!("trace check log --mapping map --protocol deaf {options} {budget}"), &log)
        };
        assert_accepted(check(budget));
        assert_rejected(check(budget + 1), 1 + lines(budget + 1).len());
    }
}

#[test]
fn ignored_corruptions_count() {
    for network in ["duplicating", "unordered", "fifo"] {
        assert_budget_holds(
            &format!("--network {network} --corruptions"),
            &[],
            &[r#""event": "receive", "message": 9"#],
        );
    }
}

#[test]
fn ignored_duplicates_count() {
    let receive = [r#""event": "receive", "message": 1"#];
    for network in ["unordered", "fifo"] {
        assert_budget_holds(&format!("--network {network} --duplicates"), &receive, &receive);
    }
}

#[test]
fn failed_saves_count_although_the_retry_restores_the_state() {
    assert_budget_holds("-p retries=true --failed-saves", &[], &[r#""choice": "Failed""#]);
}

#[test]
fn crashes_count() {
    let log = "{\"event\": \"crash\"}\n".repeat(2);
    let check = |budget| run(&format!("trace check log --mapping map --protocol deaf --crashes {budget}"), &log);
    assert_rejected(check("1"), 2);
    assert_rejected(check("{total=2,at_once=1}"), 2);
    assert_accepted(check("2"));
}

#[test]
fn damaged_saves_count() {
    let [timeout, crash] = [r#""event": "timeout""#, r#""event": "crash""#];
    for (fault, count) in [("--lost-saves", 0), ("--power-failures", 0), ("--torn-saves", 9)] {
        let restart = format!(r#""event": "restart", "state": {count}"#);
        assert_budget_holds(&format!("--crashes 3 {fault}"), &[], &[timeout, crash, &restart]);
    }
}

#[test]
fn losses_count_on_a_fifo_network() {
    let log = r#"{"event": "receive", "message": 3}"#;
    let check =
        |budget| run(&format!("trace check log --mapping map --protocol deaf --network fifo --loss {budget}"), log);
    assert_rejected(check(1), 1);
    assert_accepted(check(2));
}

#[test]
fn comparison_finds_a_missing_timer_and_a_missing_choice() {
    let compare = |options| run(&format!("trace compare deaf deaf {options}"), "");
    assert_accepted(compare("--network duplicating --corruptions 1"));
    assert_accepted(compare("-p retries=true --failed-saves 2 --duplicates 1"));
    assert_ends(compare("--deviation no-timer"), Exit::Differs, "timers: the implementation has []");
    assert_ends(compare("-p retries=true --deviation no-choice"), Exit::Differs, "choices: the implementation has []");
}
