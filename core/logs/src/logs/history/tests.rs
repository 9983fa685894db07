//! Random histories against the search of [`Operations`], in every format.

use proptest::prelude::*;
use quorate_cluster::cluster::Entry;
use quorate_cluster::model::{CallFact, History as _, Operations, Sequential};
use quorate_test_support::damage::{config, damaged};
use quorate_trace::trace::{Bounds, Code};
use serde_json::{Value as Json, json};
use stateright::actor::Id;

use super::*;
use crate::logs::Verdict;

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Text(String);

/// A function, and two letters.
type Request = (&'static str, char, char);

impl Sequential for Text {
    type Operation = Request;
    type Answer = String;

    fn apply(&mut self, (function, one, other): &Request) -> String {
        match *function {
            "get" => return self.0.clone(),
            "cas" if self.0 != one.to_string() => return "refused".to_owned(),
            "append" => self.0.push(*other),
            _ => self.0 = other.to_string(),
        }
        String::new()
    }
}

/// A process, a type, the request, and the answer.
type Line = (usize, &'static str, Request, String);

/// Each draw lets a process invoke its next call, or complete its open one.
fn histories() -> impl Strategy<Value = Vec<Line>> {
    use prop::sample::select;
    let letter = || select(&['a', 'b'][..]);
    let request = (select(&["get", "get", "put", "put", "cas", "append"][..]), letter(), letter());
    let draw = (0..3_usize, request, select(&["ok", "ok", "ok", "info", "fail"][..]), "a|b|a|b|ab|");
    prop::collection::vec(draw, 1..22).prop_map(|draws| {
        let mut open = [None::<Request>; 3];
        let line = |(process, request, phase, read): (usize, Request, &'static str, String)| match open[process].take()
        {
            Some(request @ ("get", ..)) => (process, phase, request, read),
            Some(request) => (process, phase, request, String::new()),
            None => (process, "invoke", *open[process].insert(request), String::new()),
        };
        draws.into_iter().map(line).collect()
    })
}

/// The number of the first line after which the calls are not linearizable.
fn oracle(lines: &[Line]) -> Option<usize> {
    let mut calls = Operations::default();
    let first = (0..lines.len()).find(|ix| {
        let (process, phase, request, answer) = &lines[*ix];
        let fails = lines[ix + 1..].iter().find(|later| later.0 == *process).is_some_and(|later| later.1 == "fail");
        match *phase {
            "invoke" if !fails => calls.record(&CallFact::Invoked(Id::from(*process), *request)),
            "ok" => calls.record(&CallFact::Returned(Id::from(*process), answer.clone())),
            _ => {}
        }
        !calls.is_linearizable(Text::default())
    });
    first.map(|ix| ix + 1)
}

/// The records of the history in JSON, EDN and Jepsen's text.
fn records(lines: &[Line]) -> [Vec<String>; 3] {
    [0, 1, 2].map(|format| {
        let line = |(process, phase, (f, one, other), answer): &Line| {
            let value = match *f {
                "get" if answer.is_empty() => Json::Null,
                "get" => json!(answer),
                "cas" => json!([one, other]),
                _ => json!(other),
            };
            let edn = value.to_string().replace("null", "nil").replace(',', " ");
            match format {
                0 => json!({ "process": process, "type": phase, "f": f, "value": value }).to_string(),
                1 => format!(
                    "#jepsen.history.Op{{:type :{phase}, :f :{f}, :value {edn}, :process {process}, :at #{{1N}}}}"
                ),
                _ => format!("INFO  jepsen.util - {process}\t:{phase}\t:{f}\t{edn}"),
            }
        };
        lines.iter().map(line).collect()
    })
}

/// The history as a file in JSON, EDN and Jepsen's text, with a line for each record.
fn formats(lines: &[Line]) -> [String; 3] {
    records(lines).map(|records| records.join("\n") + "\n")
}

/// What may stand between records, or inside one of EDN. `CALL` is a call that must not count.
fn gaps() -> impl Strategy<Value = Vec<[&'static str; 2]>> {
    use prop::sample::select;
    const BETWEEN: &[&str] = &[
        "",
        " ",
        ", ",
        "\n",
        "\r\n",
        " ; CALL\n",
        "\n;CALL\r",
        "\n// CALL\n",
        "\n# CALL\n",
        " #_CALL",
        " #_ #_\n:a [CALL]",
        " #a/b ",
    ];
    const INSIDE: &[&str] =
        &[" ", "\n", " ; } \"\n", " #_CALL ", " :a \"}\n\\\";\" ", " :b \\} ", " :c #inst \"1\" ", " :d CALL "];
    prop::collection::vec((select(BETWEEN), select(INSIDE)).prop_map(Into::into), 22)
}

fn judged(text: &str) -> Outcome {
    check(&History::read(Object::KeyValue, &mut text.as_bytes()).unwrap(), 100_000, &Bounds::NONE)
}

/// A configuration that kept each of these writes would need 100 MB in all.
#[test]
fn writes_that_time_out_take_linear_room() {
    let round = |n: usize| {
        let records = [(n, "invoke", "put"), (n, "info", "put"), (0, "invoke", "get"), (0, "ok", "get")];
        records.map(|(process, phase, f)| format!("{{:process {process}, :type :{phase}, :f :{f}, :value {n}}}\n"))
    };
    let text: String = (1..=5_000).flat_map(round).collect();
    let history = History::read(Object::Register, &mut text.as_bytes()).unwrap();

    let outcome = check(&history, 100_000, &Bounds::new(&|| true, Some(10 << 20)));
    assert_eq!((outcome.verdict, outcome.states), (Verdict::Accepted, 10_000));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 4 * config().cases, ..config() })]

    #[test]
    fn first_unexplained_call_agrees_with_the_search_of_models(lines in histories()) {
        let expected = oracle(&lines);
        for text in formats(&lines) {
            let outcome = judged(&text);
            prop_assert_eq!(&outcome.verdict, if expected.is_some() { &Verdict::Rejected } else { &Verdict::Accepted });
            prop_assert_eq!(outcome.unexplained.and_then(|one| one.call.returned), expected);
        }
    }

    #[test]
    fn every_layout_gives_the_same_calls(
        lines in histories(),
        gaps in gaps(),
        [open, close] in prop::sample::select(&[["", ""], ["[", "]"], ["; a\n(", "\n)"], ["#a/b [ ; c\n", "]"]][..]),
    ) {
        let summary = |text: &str| {
            let history = History::read(Object::KeyValue, &mut text.as_bytes()).unwrap();
            let outcome = judged(text);
            let call = outcome.unexplained.map(|one| (one.call.process, one.call.operation, one.call.answer));
            (history.call_count(), history.skipped(), outcome.states, call)
        };
        for records in &records(&lines)[..2] {
            let laid_out = records.iter().zip(&gaps).map(|(record, [between, inside])| {
                record.replace(", :f ", &format!("{inside}:f ")) + between
            });
            let text = format!("{open}{}{{:process :nemesis}}{close}", laid_out.collect::<String>());
            let text = text.replace("CALL", "{:process 9, :type :ok, :f :get}");
            prop_assert_eq!(summary(&text), summary(&(records.join("\n") + "\n{:process :nemesis}")), "{}", text);
        }
    }

    #[test]
    fn numbers_are_equal_only_if_their_values_are(digits in "[1-9][0-9]{0,40}", zeros in 0..30_usize, last in 1..10_u8) {
        let verdict = |written: &str, read: &str| {
            let call = |f, value: &str| {
                ["invoke", "ok"].map(|phase| format!(r#"{{"process": 0, "type": "{phase}", "f": "{f}", "value": {value}}}"#)).concat()
            };
            judged(&(call("put", written) + &call("get", read))).verdict
        };
        let whole = format!("{digits}{}", "0".repeat(zeros));
        for same in [format!("{whole}.00"), format!("{digits}e{zeros}"), format!("0.{whole}E+{}", whole.len()), format!("\"{whole}\"")] {
            prop_assert_eq!(verdict(&whole, &same), Verdict::Accepted, "{}", same);
        }
        prop_assert_eq!(verdict(&format!("{whole}0"), &format!("{whole}{last}")), Verdict::Rejected);
        prop_assert_eq!(verdict(&format!("[0.{digits:1<20}1]"), &format!("[0.{digits:1<20}2]")), Verdict::Rejected);
    }

    #[test]
    fn keys_that_take_turns_get_the_verdict_of_each_alone(all in prop::collection::vec(histories(), 2..4)) {
        let mut keyed: Vec<(usize, usize, String)> = Vec::new();
        for (key, lines) in all.iter().enumerate() {
            let with_key = |record: &String| record.replace(":process ", &format!(":key {key}, :process {}", key + 1));
            keyed.extend(records(lines)[1].iter().enumerate().map(|(ix, record)| (ix + 1, key, with_key(record))));
        }
        keyed.sort();
        let first = all.iter().enumerate().filter_map(|(key, lines)| Some((oracle(lines)?, key))).min();
        let text: Vec<&str> = keyed.iter().map(|(.., record)| record.as_str()).collect();
        let found = judged(&text.join("\n")).unexplained.and_then(|one| one.call.returned).map(|line| &keyed[line - 1]);
        prop_assert_eq!(found.map(|(line, key, _)| (*line, *key)), first);
    }

    #[test]
    fn replay_is_linearizable_up_to_its_last_step(lines in histories()) {
        if let Some(Unexplained { replay, .. }) = judged(&formats(&lines)[0]).unexplained {
            let code = Code::parse(&replay.code().unwrap()).unwrap();
            let system = replay.build(&code.instance).unwrap();
            let states = code.follow(&*system).unwrap().states;
            let first = states.iter().position(|state| !system.report_internals().history.linearization(state).unwrap().is_whole);
            prop_assert_eq!(first, Some(states.len() - 1));
        }
    }

    #[test]
    fn damaged_histories_do_not_panic(text in histories().prop_flat_map(|lines| damaged(formats(&lines).concat()))) {
        if let Ok(history) = History::read(Object::KeyValue, &mut text.as_bytes()) {
            check(&history, 1_000, &Bounds::NONE);
        }
    }
}
