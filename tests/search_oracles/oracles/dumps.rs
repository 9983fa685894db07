//! Two values have the same dump exactly if they are equal, whatever their strings contain.

#![expect(clippy::disallowed_types, reason = "a dump must not depend on the order of a hash map")]

use std::collections::{BTreeMap, HashMap, HashSet};
use std::fmt;

use proptest::prelude::*;
use quorate_core::machine::{Dump, Observe, SerdeDump, Wrapped};
use quorate_core::system::Value;
use serde::Serialize;

#[derive(Clone, Debug, PartialEq, Eq)]
enum Tree {
    Text(String),
    Letter(char),
    Pair(Box<Tree>, Option<Box<Tree>>),
    Named { list: Vec<Tree>, metrics: u8 },
    Map(HashMap<String, Tree>),
    Set(HashSet<(char, String)>),
}

impl Tree {
    /// The same value with other orders of iteration, and with `metrics` changed by `change`.
    fn rebuilt(&self, change: u8) -> Self {
        let boxed = |tree: &Self| Box::new(tree.rebuilt(change));
        match self {
            Self::Text(_) | Self::Letter(_) => self.clone(),
            Self::Pair(one, other) => Self::Pair(boxed(one), other.as_deref().map(boxed)),
            Self::Named { list, metrics } => {
                Self::Named { list: list.iter().map(|tree| tree.rebuilt(change)).collect(), metrics: metrics ^ change }
            }
            Self::Map(map) => Self::Map(map.iter().map(|(key, tree)| (key.clone(), tree.rebuilt(change))).collect()),
            Self::Set(set) => Self::Set(set.iter().cloned().collect()),
        }
    }
}

/// Mostly what the parser looks for.
fn texts() -> impl Strategy<Value = String> {
    let parts =
        ["[", "]", "(", ")", "{", "}", "\"", "'", "\\", "é", "\n", ", ", ": ", " { ", " }", "..", "metrics", "a"];
    prop::collection::vec(prop::sample::select(parts.to_vec()), 0..8).prop_map(|parts| parts.concat())
}

fn trees() -> impl Strategy<Value = Tree> {
    let letters = || prop::sample::select(vec!['{', ')', '"', '\'', '\\', ',', 'é', '\u{1}']);
    let sets = prop::collection::hash_set((letters(), texts()), 0..4).prop_map(Tree::Set);
    prop_oneof![texts().prop_map(Tree::Text), letters().prop_map(Tree::Letter), sets].prop_recursive(3, 16, 4, |tree| {
        prop_oneof![
            (tree.clone(), prop::option::of(tree.clone()))
                .prop_map(|(one, other)| Tree::Pair(Box::new(one), other.map(Box::new))),
            prop::collection::vec(tree.clone(), 0..3).prop_map(|list| Tree::Named { list, metrics: 0 }),
            prop::collection::hash_map(texts(), tree, 0..4).prop_map(Tree::Map),
        ]
    })
}

/// A value whose `Debug` writes any text.
struct Raw(String);

impl fmt::Debug for Raw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

fn sorted_letters(text: &str) -> Vec<char> {
    let mut letters: Vec<char> = text.chars().collect();
    letters.sort_unstable();
    letters
}

proptest! {
    #![proptest_config(super::seeded(256))]

    #[test]
    fn dumps_are_equal_if_the_values_are(one in trees(), other in trees()) {
        prop_assert_eq!(Dump::of(&one), Dump::of(&one.rebuilt(0)));
        prop_assert_eq!(Dump::of(&one) == Dump::of(&other), one == other);
        prop_assert!(Wrapped::new(one.clone()) == Wrapped::new(one.rebuilt(0)));
    }

    #[test]
    fn only_an_omitted_field_is_lost(tree in trees()) {
        let [one, other] = [0, 1].map(|change| Dump::of(&tree.rebuilt(change)).without(&["metrics"]));
        prop_assert_eq!(&one, &other);
        prop_assert_eq!(sorted_letters(&format!("{one:?}")), sorted_letters(&format!("{tree:?}").replace(", metrics: 0", "")));
    }

    #[test]
    fn any_text_keeps_its_letters_and_can_be_shown(parts in prop::collection::vec(texts(), 0..4)) {
        let dump = Dump::of(&Raw(parts.concat()));
        prop_assert_eq!(sorted_letters(&format!("{dump:?}")), sorted_letters(&parts.concat()));
        Value::of(&dump);
    }
}

#[derive(Debug, Serialize)]
struct Node {
    vote: Option<u8>,
    log: Vec<(u8, &'static str)>,
    next: HashMap<u8, bool>,
    metrics: u64,
}

#[test]
fn reports_show_the_structure_of_a_dump() {
    let node = Node { vote: Some(2), log: vec![(1, "a b")], next: [(2, true), (1, false)].into(), metrics: 7 };
    let shown = r#"Node { vote: 2, log: [[1, "a b"]], next: [[1, false], [2, true]] }"#;
    assert_eq!(Value::of(&Dump::observe(&node, &["metrics"])).to_string(), shown);
    assert_eq!(Value::of(&SerdeDump::observe(&node, &["metrics"])).to_string(), shown);
}

#[test]
fn a_deep_text_does_not_overflow_the_stack() {
    Value::of(&Dump::of(&Raw("{".repeat(5_000) + &"}".repeat(5_000))));
}

#[test]
#[should_panic(expected = "`Debug` omits fields")]
fn a_message_whose_text_omits_fields_is_refused() {
    Wrapped::new(BTreeMap::from([(1, Raw("Append { term: 1, .. }".to_owned()))]));
}

#[test]
#[should_panic(expected = "cannot be serialised")]
fn a_message_that_cannot_be_serialised_is_refused() {
    #[derive(Serialize)]
    enum Message {
        #[serde(skip)]
        Local,
    }
    Wrapped::serialized(Message::Local);
}
