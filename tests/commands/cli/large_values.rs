//! Reports convert the values of a protocol to plain data. That work grows no faster than the protocol's values, and
//! it ends at the limit on time.

use std::sync::atomic::{AtomicUsize, Ordering};

use quorate::cluster::{Entry, entry};
use quorate::exit::Exit;
use serde::{Serialize, Serializer};

/// A number that adds to one of the [`CONVERSIONS`] whenever it is converted. It becomes a text of that many bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Counted<const TEST: usize>(usize);

/// By test.
static CONVERSIONS: [AtomicUsize; 2] = [const { AtomicUsize::new(0) }; 2];

impl<const TEST: usize> Serialize for Counted<TEST> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        CONVERSIONS[TEST].fetch_add(1, Ordering::Relaxed);
        serializer.serialize_str(&"x".repeat(self.0))
    }
}

/// Returns the report of a command, and how many values it has converted.
fn converted(entry: &dyn Entry, test: usize, line: &str) -> (String, usize) {
    let (mut out, mut err) = (Vec::new(), Vec::new());
    quorate::cli::run(&[entry], line.split(' '), &mut out, &mut err);
    (String::from_utf8([out, err].concat()).unwrap(), CONVERSIONS[test].swap(0, Ordering::Relaxed))
}

mod options {
    use super::Counted;

    quorate::protocol! {
        pub protocol Options;
        params { count = 1 in 1..=1_000 }
        type Msg = ();
        enum Choice { Pick(usize, Counted<0>) }
        role node: Picker { picked: usize }
        always not_first(node) { node.picked != 1 }
    }

    impl Role for Picker {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.choose((1..=cx.params.count).map(|number| Choice::Pick(number, Counted(0))));
        }

        fn on_choice(&mut self, Choice::Pick(number, _): Choice, _: &mut Cx) {
            self.picked = number;
        }
    }
}

#[test]
fn ten_times_the_options_take_at_most_ten_times_the_conversions() {
    let [few, many] = [20, 200].map(|count| {
        let (report, count) = converted(entry::<options::Options>(), 0, &format!("check options -p count={count}"));
        assert!(report.contains("not-first is violated after 1 step"), "{report}");
        count
    });
    assert!(few >= 20 && many <= 10 * few, "{few} and {many}");
}

mod ballast {
    use super::Counted;

    quorate::protocol! {
        pub protocol Ballast;
        params { bytes = 1 in 1..=100_000_000 }
        enum Msg { Next }
        role node: Counter { number: usize, ballast: Counted<1> = Counted(params.bytes) }
        always small(node) { node.number < 1_000_000 }
    }

    impl Role for Counter {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.send(cx.node, Msg::Next);
        }

        fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
            self.number += 1;
            cx.send(cx.node, Msg::Next);
        }
    }
}

#[test]
fn a_census_gives_up_on_very_large_states() {
    let check = |bytes: usize| {
        let line = format!("check ballast -p bytes={bytes} --search full --max-states 1000");
        converted(entry::<ballast::Ballast>(), 1, &line)
    };

    let (report, count) = check(1);
    assert!(report.contains("node.number") && count >= 1_000, "{count}: {report}");

    let (report, count) = check(20_000_000);
    assert!(report.contains("undecided") && count < 500, "{count}: {report}");
}

mod slow_labels {
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::time::Duration;

    pub static LABEL_COUNT: AtomicUsize = AtomicUsize::new(0);

    /// All labels of the run together take 100 seconds.
    #[expect(clippy::disallowed_methods, reason = "the model must be slower than any limit of the test")]
    fn slowly(number: usize) -> String {
        LABEL_COUNT.fetch_add(1, Ordering::Relaxed);
        std::thread::sleep(Duration::from_millis(500));
        format!("Labelled {number}")
    }

    quorate::protocol! {
        pub protocol SlowLabels;
        enum Msg { Next(usize) }
        role node: Counter { number: usize }
        always small(node) { node.number < 200 }
        labels {
            message { Msg::Next(number) => ("{}", slowly(*number)) }
        }
    }

    impl Role for Counter {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.send(cx.node, Msg::Next(1));
        }

        fn on_msg(&mut self, Msg::Next(number): Msg, cx: &mut Cx) {
            self.number = number;
            cx.send(cx.node, Msg::Next(number + 1));
        }
    }
}

#[test]
fn the_limit_on_time_ends_the_replay_of_a_report_and_keeps_the_violation() {
    // A busy machine needs a longer limit to find the violation.
    let mut reports = [2, 8, 32].into_iter().map(|seconds| {
        let line = format!("check slow-labels --search full --max-time {seconds}s");
        let (mut out, mut err) = (Vec::new(), Vec::new());
        let exit = quorate::cli::run(&[entry::<slow_labels::SlowLabels>()], line.split(' '), &mut out, &mut err);
        (exit, String::from_utf8(out).unwrap())
    });
    let (_, report) = reports.find(|(exit, _)| *exit == Exit::Differs).unwrap();

    assert!(report.contains("small is violated after 200 steps") && report.contains("Next(200)"), "{report}");
    assert!(report.contains("has ended the replay of this run") && !report.contains("Labelled"), "{report}");
    assert!((1..200).contains(&slow_labels::LABEL_COUNT.load(Ordering::Relaxed)));
}
