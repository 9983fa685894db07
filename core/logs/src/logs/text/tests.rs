//! Records in every layout, and around damage.

use std::io::{self, BufReader};

use proptest::prelude::*;
use proptest::sample::select;
use quorate_test_support::damage::{config, damaged};
use serde_json::{Value as Json, json};

use super::notation::JSON;
use super::records::Records;

fn records(bytes: impl AsRef<[u8]>) -> Vec<(usize, String)> {
    let mut input = BufReader::with_capacity(7, bytes.as_ref());
    let mut records = Records::new(&mut input, &JSON);
    let mut all = Vec::new();
    while let Some((line, text)) = records.next().unwrap() {
        all.push((line, text.into_owned()));
    }
    all
}

fn texts(text: &str) -> Vec<String> {
    records(text).into_iter().map(|(_, text)| text).collect()
}

#[test]
fn every_kind_of_line_end_counts_once() {
    let expected = [(1, "a"), (2, "b"), (4, "c"), (5, "\u{fffd}")].map(|(line, text)| (line, text.to_owned()));
    assert_eq!(records(b"\xEF\xBB\xBFa\r\nb\r\rc\n\xE9"), expected);
}

#[test]
fn endless_record_is_refused() {
    for start in ["", "{\"a\": \"", "[{\"a\": 1}, // "] {
        let mut endless = BufReader::new(io::Read::chain(start.as_bytes(), io::repeat(b'a')));
        let mut records = Records::new(&mut endless, &JSON);
        let error = std::iter::repeat_with(|| records.next().err()).take(2).flatten().next();
        assert!(error.unwrap().to_string().contains("limit of 16 MiB"), "{start}");
    }
}

#[test]
fn plain_text_with_brackets_and_marks_stays_whole() {
    let lines = ["[main] started", "(1) a", "# WARNING", "; b", "] c", "{main} d", "e {id 1} {id 2}", "[{f}] g"];
    assert_eq!(texts(&lines.join("\n")), lines);
}

#[test]
fn each_map_behind_a_prefix_keeps_it() {
    assert_eq!(texts(r#"db | {"a":[{},{}]} {"b":2}"#), [r#"db | {"a":[{},{}]}"#, r#"db | {"b":2}"#]);
}

#[test]
fn damaged_map_leaves_its_neighbours() {
    let whole = r#"{"a": [1, {"b": "c"}], "d": true}"#;
    for end in 1..whole.len() {
        let cut = whole[..end].trim_end();
        assert_eq!(texts(&[whole, cut, whole, whole].join("\n")), [whole, cut, whole, whole]);
    }
    assert_eq!(texts(&format!(r#"[{whole}, {{"a": NaN}}, {whole}]"#)), [whole, r#"{"a": NaN}"#, whole]);
    let indented = "{\n  \"a\": NaN,\n  \"b\": [\n    {}\n  ]\n}";
    assert_eq!(texts(&format!("{indented}\n{whole}")), [indented, whole]);
}

#[test]
fn maps_that_never_end_take_linear_time() {
    assert_eq!(records("{\"a\":\n".repeat(50_000)).len(), 50_000);
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn every_layout_gives_the_same_maps(
        parts in prop::collection::vec(
            (r#"[aé;#/{}\[\]"\\\n ,]{0,6}"#, any::<bool>(), select(&["", " ", ",", "\n", ",\r\n", " // {\"x\": 1}\n", "\n# {\"x\": 1}\n", "/* {} \n */"][..])),
            1..5,
        ),
        [open, close] in select(&[["", ""], ["[", "]"], ["// {\"x\": 1}\n[\n", "\n]\n"]][..]),
        // The first chunk ends somewhere in the maps.
        blanks in prop_oneof![Just(0), 65_400..65_536_usize],
    ) {
        let mut text = " ".repeat(blanks) + open;
        let mut expected = Vec::new();
        for (part, is_indented, gap) in parts {
            let map = json!({ "text": part, "inner": [{ part.as_str(): -1.5 }, true] });
            let written = if is_indented { format!("{map:#}") } else { map.to_string() };
            expected.push((text.matches('\n').count() + 1, map));
            text += &(written + gap);
        }
        let read = records(text + close).into_iter().map(|(line, text)| (line, text.parse().unwrap_or_default()));
        prop_assert_eq!(read.collect::<Vec<(usize, Json)>>(), expected);
    }

    #[test]
    fn any_bytes_are_split(start in r#"(\[\{")?"#, bytes in prop::collection::vec(any::<u8>(), 0..60)) {
        prop_assert!(records([start.as_bytes(), &bytes].concat()).is_sorted_by_key(|(line, _)| *line));
    }

    #[test]
    fn damage_loses_no_later_line(text in damaged("[{\"a\": [1,\n {\"é\": 2}]}, /* b */\nc {\"d\": 3} {}]".to_owned())) {
        let last = r#"{"last": 1}"#;
        prop_assert_eq!(texts(&format!("{text}\n{last}\n{last}")).pop(), Some(last.to_owned()));
    }
}
