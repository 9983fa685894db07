//! `check --grow`, against a full search of every instance.

use std::collections::BTreeMap;

use quorate::__private::testing::Session;
use quorate::cluster::entry;
use quorate::exit::Exit;
use quorate_test_support::effort::{case_count, first_seed};
use serde_json::Value as Json;

mod post {
    quorate::protocol! {
        /// A sender numbers its letters. Each property begins to fail somewhere else.
        pub protocol Post;

        params {
            /// The number of letters.
            letters = 1 in 1..=6,
        }
        require params.letters != 4, "four letters bring bad luck";

        enum Msg { Letter(usize) }

        role writer: Writer { saved has_sent: bool }
        role reader: Reader { saved starts: usize, saved seen: usize, repeats: usize, has_gap: bool, is_confused: bool }

        /// A loss or another order breaks it.
        always in_order(reader) { !reader.has_gap }
        /// Two duplicates break it.
        always few_repeats(reader) { reader.repeats < 2 }
        /// A crash breaks it with two letters, and not with three.
        always calm(reader) { !reader.is_confused }
        /// Two crashes of the reader break it.
        always few_starts(reader) { reader.starts < 3 }
        /// More letters survive more losses.
        eventually arrives(reader) { reader.seen != 0 }

        impl {
            fn assumes_reliable_links(&self) -> bool {
                true
            }
        }
    }

    impl Role for Writer {
        fn on_start(&mut self, cx: &mut Cx) {
            if !std::mem::replace(&mut self.has_sent, true) {
                for number in 0..cx.params.letters {
                    cx.send(cx.reader, Msg::Letter(number));
                }
            }
        }
    }

    impl Role for Reader {
        fn on_start(&mut self, cx: &mut Cx) {
            self.starts += 1;
            self.is_confused = self.starts > 1 && cx.params.letters == 2;
        }

        fn on_msg(&mut self, Msg::Letter(number): Msg, _: &mut Cx) {
            self.repeats = 2.min(self.repeats + (self.seen >> number & 1));
            self.has_gap |= self.seen < (1 << number) - 1;
            self.seen |= 1 << number;
        }
    }
}

const FAULTS: [&str; 5] = ["loss", "duplicates", "crashes", "pauses", "partitions"];
const NETWORKS: [&str; 3] = ["fifo", "unordered", "duplicating"];

/// The letters, the index of the network, and the budget of each fault.
type Sizes = [u64; 7];

fn check(options: &str) -> (Exit, String, String) {
    let mut out = Vec::new();
    let mut err = Vec::new();
    let args = Vec::from_iter(["check"].into_iter().chain(options.split(' ')));
    let exit = Session::new(&[entry::<post::Post>()]).run(&args, &mut out, &mut err);
    (exit, String::from_utf8(out).unwrap(), String::from_utf8(err).unwrap())
}

fn report(options: &str) -> Json {
    let (_, out, err) = check(&format!("{options} --output json"));
    serde_json::from_str(&out).unwrap_or_else(|_| panic!("{options}: {err}"))
}

fn options([letters, network, budgets @ ..]: Sizes) -> String {
    let faults = String::from_iter(FAULTS.iter().zip(budgets).map(|(fault, budget)| format!(" --{fault} {budget}")));
    format!("post -p letters={letters} --network {}{faults}", NETWORKS[network as usize])
}

/// The sizes of the instances in some lists of a property. Crashes of the writer alone count as none: they break nothing.
fn listed(property: &Json, lists: &[&str]) -> Vec<Sizes> {
    let mut all = Vec::new();
    for instance in lists.iter().flat_map(|list| property[list].as_array().unwrap()).map(|it| &it["instance"]) {
        let environment = &instance["environment"];
        let network = NETWORKS.iter().position(|name| environment["network"] == *name).unwrap() as u64;
        let mut sizes = [instance["params"]["letters"].as_u64().unwrap(), network, 0, 0, 0, 0, 0];
        for (ix, fault) in
            FAULTS.iter().enumerate().filter(|(_, it)| environment[it]["of"] != serde_json::json!(["writer"]))
        {
            sizes[2 + ix] = environment[fault]["total"].as_u64().unwrap_or(0);
        }
        all.push(sizes);
    }
    all
}

fn is_at_most(small: &Sizes, large: &Sizes) -> bool {
    small.iter().zip(large).all(|(small, large)| small <= large)
}

/// All instances within two steps.
fn around(start: Sizes) -> Vec<Sizes> {
    let mut all = Vec::new();
    // The index behind the last stands for no step.
    for first in 0..=start.len() {
        for second in first..=start.len() {
            all.push(std::array::from_fn(|ix| start[ix] + u64::from(ix == first) + u64::from(ix == second)));
        }
    }
    all.retain(|[letters, network, ..]: &Sizes| *letters != 4 && *network < 3);
    all
}

/// The reports of plain full searches.
#[derive(Default)]
struct Oracle(BTreeMap<Sizes, Json>);

impl Oracle {
    fn is_violated(&mut self, sizes: Sizes, name: &Json) -> bool {
        let plain = format!("{} --search full --keep-going --threads 1", options(sizes));
        let report = self.0.entry(sizes).or_insert_with(|| report(&plain));
        let properties = report["checks"][0]["properties"].as_array().unwrap_or_else(|| panic!("{report}"));
        let verdict = &properties.iter().find(|it| it["name"] == *name).unwrap()["verdict"];
        assert_ne!(verdict, "undecided");
        verdict == "violated"
    }
}

#[test]
fn the_extent_is_that_of_checking_every_instance() {
    let mut oracle = Oracle::default();
    let mut violation_count = 0;
    for seed in (first_seed()..).take(case_count(16) as usize) {
        let bits = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
        let start = [1 + seed % 3, bits & 1, bits >> 1 & 1, bits >> 2 & 1, bits >> 3 & 1, 0, 0];
        let grown = report(&format!("{} --grow=2", options(start)));
        assert_eq!(grown["undecided"], 0, "{start:?}");

        for property in grown["properties"].as_array().unwrap() {
            let name = &property["name"];
            let holding = listed(property, &["holds", "holds_together"]);
            let violated = listed(property, &["violated"]);
            violation_count += violated.len();

            for sizes in holding.iter().chain(&violated) {
                assert_eq!(oracle.is_violated(*sizes, name), !holding.contains(sizes), "{name} in {sizes:?}");
            }
            for sizes in around(start).into_iter().filter(|it| !violated.iter().any(|small| is_at_most(small, it))) {
                assert!(!oracle.is_violated(sizes, name), "{name} from {start:?} misses {sizes:?}");
                // A proof of safety on a duplicating network stands for all faults but crashes.
                let needed = if name == "arrives" { sizes } else { [sizes[0], 2, 0, 0, sizes[4], 0, 0] };
                let is_listed = holding.iter().any(|large| is_at_most(&sizes, large) || is_at_most(&needed, large));
                let is_idle = sizes[1] == 2 && sizes[3] > start[3];
                assert!(is_listed || is_idle, "{name} from {start:?} lacks {sizes:?}");
            }
        }
    }
    assert!(violation_count >= 5);
}

#[test]
fn a_growth_that_runs_out_of_work_is_the_same_with_any_threads() {
    let [alone, parallel] = [1, 5].map(|threads| report(&format!("post --grow=6 --work 1 --threads {threads}")));
    assert_ne!(alone["undecided"], 0);
    assert_eq!(alone, parallel);
}

#[test]
fn a_violation_comes_with_its_command() {
    let (exit, out, _) = check("post --property few-repeats --grow");
    assert_eq!(exit, Exit::Differs);
    assert!(out.contains("violated with 2 duplicated messages:\n"), "{out}");

    for command in out.lines().filter_map(|line| line.trim().strip_prefix("quorate check ")) {
        assert_eq!(check(command).0, Exit::Differs, "{command}");
    }
}

#[test]
fn a_growth_passes_a_count_that_the_protocol_refuses() {
    let (exit, out, _) = check("post -p letters=3 --property calm --grow=2");
    assert_eq!(exit, Exit::Expected, "{out}");
    assert_eq!(row(&out, "letters"), ["letters", "5"], "{out}");
}

/// The cells of the row that begins with this one.
fn row<'t>(text: &'t str, first: &str) -> Vec<&'t str> {
    let mut rows = text.lines().map(|line| Vec::from_iter(line.split("  ").map(str::trim).filter(|it| !it.is_empty())));
    rows.find(|cells| cells.first() == Some(&first)).unwrap_or_default()
}

#[test]
fn the_table_has_a_row_for_each_setting_and_leaves_combinations_to_verbose() {
    let (_, out, _) = check("post --property few-starts --grow");
    assert_eq!(row(&out, "setting"), ["setting", "holds with", "violated with"], "{out}");
    assert_eq!(row(&out, "crashes"), ["crashes", "1", "2"], "{out}");
    assert!(out.contains("--verbose adds") && !out.contains("holds with letters"), "{out}");

    assert!(check("post --property few-starts --grow --verbose").1.contains("holds with letters = "));
}

#[test]
fn properties_with_different_results_share_one_table() {
    let (_, out, _) = check("post --grow=2");
    assert_eq!(out.matches("  setting  ").count(), 1, "{out}");
    assert!(out.contains("violated with 2 duplicated messages: few-repeats\n"), "{out}");

    assert_eq!(row(&out, "duplicated messages"), ["duplicated messages", "1", "2"], "{out}");
    assert_eq!(row(&out, "lost messages"), ["lost messages", "-", "1"], "{out}");
    assert_eq!(
        ["--duplicates 1", "--loss 1"].map(|it| check(&format!("post {it}")).0),
        [Exit::Expected, Exit::Differs]
    );
}

#[test]
fn duplicates_on_a_duplicating_network_that_holds_are_not_undecided() {
    let grown = report("post --network duplicating --property arrives --grow=6 --work 1");
    let undecided = grown["properties"][0]["undecided"].as_array().unwrap();

    assert!(!undecided.is_empty());
    assert!(undecided.iter().all(|it| !it["difference"].as_str().unwrap().contains("duplicated")), "{undecided:?}");
}

#[test]
fn a_violated_instance_is_grown_from_below() {
    let (_, out, _) = check("post --loss 3 -p letters=2 --property arrives --grow");
    assert!(out.contains("violated with letters = 1 and a lost message:\n"), "{out}");
    assert!(out.contains("result: arrives is violated in the given instance"), "{out}");
}

#[test]
fn the_written_spec_passes_and_is_not_overwritten() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("grown.toml").display().to_string();
    let grow = format!("post --grow=2 --output spec={file}");
    assert_eq!(check(&grow).0, Exit::Differs);
    assert!(std::fs::read_to_string(&file).unwrap().contains("expect = { few-starts = \"violated\" }"));

    let (exit, out, err) = check(&file);
    assert_eq!(exit, Exit::Expected, "{out}{err}");
    assert_eq!(check(&grow).0, Exit::Usage);
}

#[test]
fn without_work_nothing_is_claimed() {
    let (exit, out, _) = check("post --grow --work 0");
    assert_eq!(exit, Exit::Undecided);
    assert!(!out.contains("holds"), "{out}");
}

#[test]
fn options_that_a_growth_cannot_follow_are_refused() {
    for options in ["--work 1", "--grow=0", "--grow --against library", "--grow --output junit", "--grow --workers 2"] {
        assert_eq!(check(&format!("post {options}")).0, Exit::Usage, "{options}");
    }
}
