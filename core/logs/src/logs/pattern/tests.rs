//! The examples in the documentation of this folder, and the limits of their rules.

use quorate_system::system::{Payload, Value};
use serde_json::{Value as Json, json};

use super::{Difference, Distance, Extent, FieldPath, Names, Pattern};
use crate::logs::spelling::is_near;
use crate::logs::text::parsed::{Interner, Parsed};

/// Two servers. The log calls the first one `1`.
fn names() -> Names {
    let translations = [("1".to_owned(), "server0".to_owned())].into_iter().collect();
    Names { nodes: vec!["server0".to_owned(), "server1".to_owned()], sizes: Vec::new(), translations }
}

fn pattern(expected: &Json, extent: Extent) -> Pattern {
    let mut pattern = Pattern::default();
    pattern.require(&FieldPath::default(), &Parsed::of(expected), extent, &mut Interner::default()).unwrap();
    pattern
}

fn fits(value: &Value, expected: &Json, extent: Extent) -> bool {
    pattern(expected, extent).matches(value, &names())
}

fn variant(name: &str, fields: &[(&str, Value)]) -> Value {
    let fields = fields.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect();
    Value::Variant { name: name.to_owned(), payload: Payload::Fields(fields) }
}

fn list(numbers: &[i128]) -> Value {
    Value::Seq(numbers.iter().copied().map(Value::Int).collect())
}

fn state() -> Value {
    let role = variant("Leader", &[]);
    variant("State", &[("role", role), ("term", Value::Int(3)), ("voted_for", Value::Node(0)), ("log", list(&[7]))])
}

#[test]
fn the_value_of_the_model_decides_how_json_is_read() {
    let leader = variant("Leader", &[("term", Value::Int(3))]);
    let map = Value::Map(vec![(Value::Int(1), Value::Int(7))]);

    for (value, fitting, other) in [
        (Value::Int(1), json!([1, 1.0, "1"]), json!([2, 1.5, "server0"])),
        (Value::Node(0), json!([1, 1.0, "Server0"]), json!([0, "server1"])),
        (leader, json!(["Leader", {"term": 3}, {"Leader": {"term": 3}}]), json!(["Follower", {"term": 4}])),
        (list(&[4, 5]), json!([[4, 5], {"len": 2}, {"last": 5}]), json!([[5, 4], [4], {"0": 5}])),
        (map, json!([{"1": 7}, [[1, 7]]]), json!([{"2": 7}, []])),
        (Value::None, json!([null, "none", "nil", ""]), json!([0, false])),
    ] {
        for expected in fitting.as_array().unwrap() {
            assert!(fits(&value, expected, Extent::Part), "{value} must fit {expected}");
        }
        for expected in other.as_array().unwrap() {
            assert!(!fits(&value, expected, Extent::Part), "{value} must not fit {expected}");
        }
    }
}

#[test]
fn the_extent_decides_what_may_differ() {
    let by_extent = |value, expected| [Extent::Part, Extent::Whole, Extent::Set].map(|it| fits(&value, &expected, it));
    let map = Value::Map(vec![(Value::Int(2), Value::Int(7)), (Value::Int(3), Value::Int(8))]);

    assert_eq!(by_extent(map, json!({"2": 7})), [true, false, false]);
    assert_eq!(by_extent(variant("Leader", &[]), json!("leader")), [true, false, false]);
    assert_eq!(by_extent(list(&[4, 5]), json!([5, 4])), [false, false, true]);
    assert_eq!(by_extent(Value::Seq(vec![list(&[4, 5])]), json!([[5, 4]])), [false, false, false]);
}

#[test]
fn a_difference_names_the_innermost_field() {
    let differences = |expected, extent| pattern(&expected, extent).differences("state", &state(), &names());

    let line = json!({"role": "leader", "votedFor": 1, "log": {"len": 2}});
    assert_eq!(differences(line, Extent::Part), [Difference::new("state.log.len", "2", "1")]);

    let line = json!({"role": "Leader", "term": 4});
    assert_eq!(differences(line, Extent::Whole), [Difference::new("state.term", "4", "3")]);

    let suggestion = "no field `terms` (did you mean `term`?)";
    assert_eq!(differences(json!({"terms": 3}), Extent::Part), [Difference::new("state.terms", "3", suggestion)]);
}

#[test]
fn a_distance_adds_the_differences_of_numbers_and_counts_other_fields() {
    let distance = |expected| pattern(&expected, Extent::Part).distance(&state(), &names());

    assert_eq!(distance(json!({"role": "Leader", "term": 3})), Distance::default());
    assert_eq!(distance(json!({"term": 5, "log.last": 6, "role": "Follower"})), Distance { numbers: 3, others: 1 });
    assert_eq!(distance(json!({"term": u64::MAX, "unknown": 1})), Distance { numbers: 1 << 20, others: 1 });
}

#[test]
fn places_and_their_misspellings_are_found_in_a_line() {
    let json = json!({"log": [{"term": 1}, {"term": 4}], "peer.id": 2});
    let line = Parsed::of(&json);

    let found = ["log.0.term", "log.last.term", "log.len", "peer.id", "log.len.0", "peer"]
        .map(|keys| FieldPath::parse(keys).find(&line).and_then(|part| part.to_json().as_u64()));
    assert_eq!(found, [Some(1), Some(4), Some(2), Some(2), None, None]);

    assert_eq!(FieldPath::parse("lgo.len").variations(&line, &is_near), [FieldPath::parse("log.len")]);
    assert_eq!(FieldPath::parse("peer.ID").variations(&line, &is_near), [FieldPath::parse("peer.id")]);
}
