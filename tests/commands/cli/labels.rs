//! A protocol's labels and notes reach every format, and no stored trace.

use std::borrow::Cow;

use quorate::cluster::{Entry, entry};
use quorate::exit::Exit;
use quorate::model::{Cause, Deviations, NoDeviation, Property, Protocol, ProtocolInfo, Roster, Step};
use quorate::system::Evidence;
use quorate::{Actor, Id, Out};

use super::Project;

quorate::params! {
    /// There is nothing to set.
    pub struct Params {}
}

/// After a timeout a node picks an amount, and pays it to itself. With `LABELS` of 1 it has labels, and with 2 they
/// panic.
#[derive(Clone)]
struct Till<const LABELS: u8>;

impl<const LABELS: u8> Actor for Till<LABELS> {
    type Msg = u8;
    type Timer = ();
    type State = u8;
    type Storage = ();
    type Random = u8;

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 {
        out.set_timer((), Default::default());
        0
    }

    fn on_timeout(&self, _: Id, _: &mut Cow<'_, u8>, (): &(), out: &mut Out<Self>) {
        out.choose_random("amount", vec![7]);
    }

    fn on_random(&self, id: Id, _: &mut Cow<'_, u8>, amount: &u8, out: &mut Out<Self>) {
        out.send(id, *amount);
    }

    fn on_msg(&self, _: Id, sum: &mut Cow<'_, u8>, _: Id, amount: u8, _: &mut Out<Self>) {
        *sum.to_mut() += amount;
    }
}

fn label<const LABELS: u8>(text: String) -> Option<String> {
    assert!(LABELS != 2, "a label panics");
    (LABELS == 1).then_some(text)
}

impl<const LABELS: u8> Protocol for Till<LABELS> {
    const CARD: ProtocolInfo = ProtocolInfo::new("till", "A till");

    type Params = Params;
    type Deviation = NoDeviation;
    type Actor = Self;
    type History = ();

    fn new(_: Params, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self)
    }

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("till", [Self])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        let is_paid = |_: &Self, world: &quorate::model::World<'_, Self>| {
            (world.nodes[0].state == Some(&7)).then(|| Evidence::new("it has 7"))
        };
        vec![Property::always("empty", "The till is empty").by_world(is_paid)]
    }

    fn message_label(&self, amount: &u8) -> Option<String> {
        label::<LABELS>(format!("PAY {amount} to {:?}", Id::from(0)))
    }

    fn timer_label(&self, (): &()) -> Option<String> {
        label::<LABELS>("opens\u{1b}[2J".to_owned())
    }

    fn choice_label(&self, amount: &u8) -> Option<String> {
        label::<LABELS>(format!("picks {amount}"))
    }

    fn step_note(&self, step: &Step<'_, Self>) -> Option<String> {
        match step.cause {
            Cause::Start => label::<LABELS>("is closed".to_owned()),
            Cause::Deliver { .. } => label::<LABELS>(format!("gains {}", step.after? - step.before?)),
            _ => None,
        }
    }
}

const PLAIN: &[&dyn Entry] = &[entry::<Till<0>>()];
const LABELLED: &[&dyn Entry] = &[entry::<Till<1>>()];

mod ledger {
    use std::collections::BTreeMap;

    quorate::protocol! {
        pub protocol Ledger;
        enum Msg { Move }
        role clerk: Clerk {
            votes: BTreeMap<u8, u8> = BTreeMap::from([(0, 5)]),
            shelves: Vec<BTreeMap<u8, u8>> = vec![BTreeMap::new()],
            queue: Vec<u8>,
        }
        always untouched(clerk) { clerk.votes.len() + clerk.shelves[0].len() + clerk.queue.len() == 1 }
    }

    impl Role for Clerk {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.send(cx.id(), Msg::Move);
        }

        fn on_msg(&mut self, _: Msg, _: &mut Cx) {
            self.votes = BTreeMap::from([(9, 5)]);
            self.shelves[0].insert(0, 6);
            self.queue.push(7);
        }
    }
}

#[test]
fn a_step_names_the_numeric_keys_of_maps_and_no_position_in_a_list() {
    let text = Project::new("labels-keys").run_of(&[entry::<ledger::Ledger>()], &["check", "ledger"]).out;
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    for effect in ["removes votes[0] = 5", "sets votes[9] = 5", "sets shelves[0][0] = 6", "adds 7 to queue"] {
        assert!(text.contains(effect), "{effect}: {text}");
    }
}

#[test]
fn every_format_has_the_labels() {
    let project = Project::new("labels-formats");
    let text = project.run_of(LABELLED, &["check", "till"]).out;
    for line in
        ["start     till: is closed\n", "till: opens\\u{1b}[2J\n", "till: picks 7\n", "PAY 7 to till  gains 7\n"]
    {
        assert!(text.contains(line), "{line}: {text}");
    }
    assert!(project.run_of(LABELLED, &["check", "till", "--verbose"]).out.contains("in full: 7\n"));
    for format in ["markdown", "junit", "github", "html"] {
        let text = project.run_of(LABELLED, &["check", "till", "--output", format]).out;
        assert!(text.contains("PAY 7 to till") && text.contains("gains 7"), "{format}: {text}");
    }
}

#[test]
fn a_trace_from_before_the_labels_is_the_same_and_gets_them() {
    let project = Project::new("labels-old-trace");
    project.run_of(PLAIN, &["check", "till", "--trace-dir", "old"]);
    project.run_of(LABELLED, &["check", "till", "--trace-dir", "new"]);
    let [old, new] = ["old", "new"].map(|folder| format!("{folder}/{}", project.files(folder)[0]));
    assert_eq!(project.read(&old), project.read(&new));
    for format in ["text", "mermaid", "markdown", "shiviz", "svg", "html"] {
        let text = project.run_of(LABELLED, &["trace", "convert", &old, "--to", format]).out;
        assert!(text.contains("PAY 7 to till") && text.contains("picks 7"), "{format}: {text}");
    }
}

#[test]
fn without_labels_or_if_they_panic_steps_have_values_and_effects() {
    let project = Project::new("labels-default");
    for catalogue in [PLAIN, &[entry::<Till<2>>()]] {
        let text = project.run_of(catalogue, &["check", "till"]).out;
        for line in ["till: timer\n", "till: amount = 7\n", "till -> till: 7  0 -> 7\n"] {
            assert!(text.contains(line), "{line}: {text}");
        }
    }
    let text = project.run_of(PLAIN, &["check", "till", "--verbose"]).out;
    assert!(!text.contains("none"), "{text}");
}

#[test]
fn a_counterexample_follows_columns() {
    let project = Project::new("labels-columns");
    let widest = |columns| {
        let text = project.run_with(&[("COLUMNS", columns)], &["check", "turnstile", "--deviation", "let-all-in"]).out;
        let lines = text.lines().skip_while(|line| !line.contains(" is violated after"));
        lines.take_while(|line| !line.is_empty()).map(|line| line.chars().count()).max().unwrap()
    };
    assert!(widest("60") <= 60 && widest("200") > 100);
    assert_eq!(widest("wide"), widest("100"));
}

#[test]
fn the_statistics_wrap_between_words() {
    let project = Project::new("labels-statistics");
    let text = project.run_with(&[("COLUMNS", "60")], &["check", "turnstile"]).out;
    let line = text.lines().find(|line| line.contains("distinct states")).unwrap();
    assert!(line.len() <= 60 && text.contains("  every reachable state was seen\n"), "{text}");
}

#[test]
fn the_command_that_opens_a_failure_is_short_unless_no_file_can_be_written() {
    let project = Project::new("labels-open");
    let run = |more: &[&str]| {
        let text = project.run_of(PLAIN, &[&["check", "till"], more].concat()).out;
        text.split_once("open:  quorate explore ").unwrap().1.lines().next().unwrap().to_owned()
    };
    let (file, code) = (run(&[]), run(&["--verbose"]));
    assert!(file.len() < 30 && code.starts_with("q1:"), "{file} {code}");
    assert_eq!((project.read(&file).trim(), project.read(".quorate/.gitignore").trim()), (&code[..], "*"));
    assert_eq!(project.run_of(PLAIN, &["replay", &file]).exit, Exit::Expected);
    assert_eq!(run(&[]), file);
    project.write(&file, "something else");
    assert_eq!((run(&[]), project.read(&file)), (code, "something else".to_owned()));
}
