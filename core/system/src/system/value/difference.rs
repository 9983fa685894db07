//! What has changed between two values?
//!
//! A trace shows only what a step changes. For example:
//!
//! ```text
//! before   State { term: 1, ballot: (1, n0), votes: [n0, n2] }
//! after    State { term: 2, ballot: (2, n0), votes: [n0, n1, n2] }
//!
//! path       before     after
//! term       1          2
//! ballot     (1, n0)    (2, n0)
//! votes[1]   absent     n1
//! ```
//!
//! # Rules
//!
//! - The *members* of a value are the values that it contains directly. Values of the same shape are compared member by
//!   member, and others as a whole.
//! - A tuple of scalars, such as the ballot, is compared as a whole.
//! - Lists are aligned on their common members, so appending to a log or adding a vote to a set is one difference.

use std::fmt;
use std::ops::Range;

use super::{Payload, Value};
use crate::subsequence;

/// One difference between two values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// Its place in the compared values. At least one of `before` and `after` is there.
    pub path: Path,
    /// The old value. `None` if it was added.
    pub before: Option<Value>,
    /// The new value. `None` if it was removed.
    pub after: Option<Value>,
}

/// A path from the root of a value to a value inside it. The empty path is the root.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Path(pub(super) Vec<Segment>);

/// One step into a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Segment {
    /// A field.
    Field(String),
    /// A map entry.
    Key(Value),
    /// An element, by its new index, or by its old index if it was removed.
    Index(usize),
}

impl Path {
    /// The fields before the first key or index: `durable` and `log` of `durable.log[2].term`.
    pub fn outer_fields(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map_while(|segment| if let Segment::Field(name) = segment { Some(name.as_str()) } else { None })
    }

    /// The path from its last [outer field](Self::outer_fields) on: `log[2].term` of `durable.log[2].term`.
    pub fn shortened(&self) -> Self {
        let start = self.outer_fields().count().saturating_sub(1);
        Self(self.0[start..].to_vec())
    }

    /// The path of the parent, and the step from there. `None` for the root.
    pub fn split_last(&self) -> Option<(Self, &Segment)> {
        self.0.split_last().map(|(last, parent)| (Self(parent.to_vec()), last))
    }
}

/// The notation of Rust: `durable.log[2].term`.
impl fmt::Display for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (depth, segment) in self.0.iter().enumerate() {
            match segment {
                Segment::Field(name) if depth == 0 => f.write_str(name)?,
                Segment::Field(name) => write!(f, ".{name}")?,
                Segment::Key(key) => write!(f, "[{key}]")?,
                Segment::Index(ix) => write!(f, "[{ix}]")?,
            }
        }
        Ok(())
    }
}

/// The differences from `before` to `after`, in the order of their places; none if the two are equal.
pub fn difference(before: &Value, after: &Value) -> Vec<Difference> {
    let mut comparison = Comparison::default();
    comparison.compare(before, after);

    debug_assert!(comparison.place.is_empty(), "the comparison has returned to the root");
    comparison.found
}

impl Value {
    /// The paths of the maps in this value. The text `votes[7]` alone does not say whether 7 is a key or a position.
    pub fn map_paths(&self) -> Vec<Path> {
        match same_shape(self, self) {
            Some(Members::Lists(members, _) | Members::Positions(members, _)) => {
                members.iter().enumerate().flat_map(|(ix, it)| maps_below(it, || Segment::Index(ix))).collect()
            }
            Some(Members::Entries(entries, _)) => {
                let inner = entries.iter().flat_map(|(key, it)| maps_below(it, || Segment::Key(key.clone())));
                inner.chain([Path::default()]).collect()
            }
            Some(Members::Fields(fields, _)) => {
                fields.iter().flat_map(|(name, it)| maps_below(it, || Segment::Field(name.clone()))).collect()
            }
            None => Vec::new(),
        }
    }
}

/// The paths of the maps in a member, from its parent on.
fn maps_below(member: &Value, segment: impl Fn() -> Segment) -> Vec<Path> {
    let mut paths = member.map_paths();
    for path in &mut paths {
        path.0.insert(0, segment());
    }
    paths
}

/// A walk through two values at once.
#[derive(Default)]
struct Comparison {
    /// The path from the root to the values that are being compared.
    place: Vec<Segment>,
    found: Vec<Difference>,
}

impl Comparison {
    /// Records the differences of two values at the current place: those of their members if they have the same shape,
    /// and otherwise one for the whole.
    fn compare(&mut self, before: &Value, after: &Value) {
        if before == after {
            return;
        }

        match same_shape(before, after) {
            Some(Members::Lists(old, new)) => self.compare_lists(old, new),
            Some(Members::Positions(old, new)) => self.compare_positions(old, new),
            Some(Members::Entries(old, new)) => self.compare_by_key(old, new, |key| Segment::Key(key.clone())),
            Some(Members::Fields(old, new)) => self.compare_by_key(old, new, |name| Segment::Field(name.clone())),
            None => self.record(Some(before), Some(after)),
        }
    }

    /// Records the differences of one member, which is at `segment` below the current place. A member that only one
    /// side has was removed or added.
    fn compare_member(&mut self, segment: Segment, before: Option<&Value>, after: Option<&Value>) {
        self.place.push(segment);
        match (before, after) {
            (Some(before), Some(after)) => self.compare(before, after),
            _ => self.record(before, after),
        }
        self.place.pop();
    }

    /// Records one difference at the current place.
    fn record(&mut self, before: Option<&Value>, after: Option<&Value>) {
        debug_assert!(before.is_some() || after.is_some(), "a difference has a value");
        let path = Path(self.place.clone());
        self.found.push(Difference { path, before: before.cloned(), after: after.cloned() });
    }

    /// Compares each member with the one at the same position.
    fn compare_positions(&mut self, before: &[Value], after: &[Value]) {
        debug_assert_eq!(before.len(), after.len());
        for (ix, (old, new)) in before.iter().zip(after).enumerate() {
            self.compare_member(Segment::Index(ix), Some(old), Some(new));
        }
    }

    /// Compares fields, or the entries of maps: first those of `before` in their order, and then the added ones.
    fn compare_by_key<K: PartialEq>(
        &mut self,
        before: &[(K, Value)],
        after: &[(K, Value)],
        segment: impl Fn(&K) -> Segment,
    ) {
        for (key, old) in before {
            self.compare_member(segment(key), Some(old), value_at(after, key));
        }

        for (key, new) in after {
            if value_at(before, key).is_none() {
                self.compare_member(segment(key), None, Some(new));
            }
        }
    }

    /// Compares two lists. Their [anchors] are equal, so all differences are in the gaps before, between and after
    /// them.
    fn compare_lists(&mut self, before: &[Value], after: &[Value]) {
        let mut old_start = 0;
        let mut new_start = 0;
        let ends = (before.len(), after.len());

        for (old_end, new_end) in anchors(before, after).into_iter().chain([ends]) {
            self.compare_gap(before, old_start..old_end, after, new_start..new_end);
            old_start = old_end + 1;
            new_start = new_end + 1;
        }
    }

    /// Compares the members of one gap of each list. They are paired from the left, and the rest of the longer gap was
    /// removed or added.
    fn compare_gap(&mut self, before: &[Value], old_gap: Range<usize>, after: &[Value], new_gap: Range<usize>) {
        let pair_count = old_gap.len().min(new_gap.len());

        for (old_ix, new_ix) in old_gap.clone().zip(new_gap.clone()) {
            self.compare_member(Segment::Index(new_ix), Some(&before[old_ix]), Some(&after[new_ix]));
        }
        for old_ix in old_gap.skip(pair_count) {
            self.compare_member(Segment::Index(old_ix), Some(&before[old_ix]), None);
        }
        for new_ix in new_gap.skip(pair_count) {
            self.compare_member(Segment::Index(new_ix), None, Some(&after[new_ix]));
        }
    }
}

/// The members of two values of the same shape, the old ones first.
enum Members<'a> {
    Lists(&'a [Value], &'a [Value]),
    /// Both have the same length.
    Positions(&'a [Value], &'a [Value]),
    Entries(&'a [(Value, Value)], &'a [(Value, Value)]),
    Fields(&'a [(String, Value)], &'a [(String, Value)]),
}

/// The members to compare, if two values have the same shape. `None` if they are compared as a whole.
fn same_shape<'a>(before: &'a Value, after: &'a Value) -> Option<Members<'a>> {
    use Value::{Map, Record, Seq, Tuple, Variant};
    match (before, after) {
        (Seq(old), Seq(new)) => Some(Members::Lists(old, new)),
        (Tuple(old), Tuple(new)) => same_positions(old, new),
        (Map(old), Map(new)) => Some(Members::Entries(old, new)),
        (Record { name: old_name, fields: old }, Record { name, fields: new }) if old_name == name => {
            Some(Members::Fields(old, new))
        }
        (Variant { name: old_name, payload: old }, Variant { name, payload: new }) if old_name == name => {
            same_payloads(old, new)
        }
        _ => None,
    }
}

/// The members to compare for two variants of the same name. The name is unchanged, so paths omit it.
///
/// A variant around one value has the shape of that value. So `Leader(state)` differs in the fields of `state`, but
/// `Put(1)` and `Put(2)` differ as a whole.
fn same_payloads<'a>(before: &'a Payload, after: &'a Payload) -> Option<Members<'a>> {
    match (before, after) {
        (Payload::Fields(old), Payload::Fields(new)) => Some(Members::Fields(old, new)),
        (Payload::Values(old), Payload::Values(new)) => match (old.as_slice(), new.as_slice()) {
            ([old], [new]) => same_shape(old, new),
            _ => same_positions(old, new),
        },
        (Payload::Empty | Payload::Values(_) | Payload::Fields(_), _) => None,
    }
}

/// The members to compare for two tuples. `None` if their lengths differ, or all members are scalars: such a tuple is
/// short, and easier to read as a whole.
fn same_positions<'a>(before: &'a [Value], after: &'a [Value]) -> Option<Members<'a>> {
    let is_whole = before.len() != after.len() || before.iter().chain(after).all(Value::is_simple);
    (!is_whole).then_some(Members::Positions(before, after))
}

/// The value of the first field or entry with this key.
fn value_at<'a, K: PartialEq>(members: &'a [(K, Value)], key: &K) -> Option<&'a Value> {
    members.iter().find(|(other, _)| other == key).map(|(_, value)| value)
}

/// The members that count as unchanged between two lists, as ascending pairs of their old and new indices.
///
/// They are a longest common subsequence. There are none if the list was [overwritten](is_overwritten), so that it is
/// one gap and is compared by position.
fn anchors(before: &[Value], after: &[Value]) -> Vec<(usize, usize)> {
    let common = subsequence::common(before, after);
    if is_overwritten(before, after, common.len()) { Vec::new() } else { common }
}

/// Whether a list is better described by members that were overwritten than by members that were removed and added.
/// `common_count` is the length of a longest common subsequence.
///
/// In a list of fixed length, such as `[5, 0, 0]` with one number for each node, equal members at other positions are a
/// coincidence. So a list that keeps its length counts as overwritten in two cases:
/// - That takes fewer differences than one removal and one addition for each member outside the subsequence.
/// - At most two positions differ, and the list is no set. A set is strictly ascending, before and after.
fn is_overwritten(before: &[Value], after: &[Value], common_count: usize) -> bool {
    if before.len() != after.len() {
        return false;
    }

    let changed_count = before.iter().zip(after).filter(|(old, new)| old != new).count();
    let unmatched_count = before.len() - common_count;
    let may_be_set = is_strictly_ascending(before) && is_strictly_ascending(after);
    changed_count < 2 * unmatched_count || (changed_count <= 2 && !may_be_set)
}

fn is_strictly_ascending(list: &[Value]) -> bool {
    list.is_sorted_by(|one, other| one < other)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Serialize;

    use super::*;

    fn shown(before: &impl Serialize, after: &impl Serialize) -> Vec<String> {
        let word = |value: Option<Value>| value.map_or("-".to_owned(), |value| value.to_string());
        let found = difference(&Value::of(before), &Value::of(after));
        found.into_iter().map(|one| format!("{} {} > {}", one.path, word(one.before), word(one.after))).collect()
    }

    /// Applies differences to `value`. An independent inverse of [`difference`].
    fn applied(value: &Value, found: &[Difference]) -> Value {
        let here: Vec<_> = found.iter().filter(|one| one.path.0.is_empty()).collect();
        if let [whole] = here.as_slice() {
            assert_eq!((found.len(), whole.before.as_ref()), (1, Some(value)));
            return whole.after.clone().expect("a whole value does not vanish");
        }
        match value {
            _ if found.is_empty() => value.clone(),
            Value::Seq(members) => Value::Seq(applied_to_list(members, found)),
            Value::Tuple(members) => Value::Tuple(applied_to_list(members, found)),
            Value::Map(entries) => Value::Map(applied_to_keyed(
                entries,
                found,
                |key| Segment::Key(key.clone()),
                |segment| match segment {
                    Segment::Key(key) => key.clone(),
                    other => panic!("{other:?} is no key"),
                },
            )),
            Value::Record { name, fields } => {
                Value::Record { name: name.clone(), fields: applied_to_fields(fields, found) }
            }
            Value::Variant { name, payload } => {
                let payload = match payload {
                    Payload::Empty => Payload::Empty,
                    Payload::Fields(fields) => Payload::Fields(applied_to_fields(fields, found)),
                    Payload::Values(values) if values.len() == 1 => Payload::Values(vec![applied(&values[0], found)]),
                    Payload::Values(values) => Payload::Values(applied_to_list(values, found)),
                };
                Value::Variant { name: name.clone(), payload }
            }
            simple => panic!("{simple} has no parts"),
        }
    }

    /// The differences below `segment`, with paths relative to it.
    fn below(found: &[Difference], segment: &Segment) -> Vec<Difference> {
        let below = found.iter().filter(|one| one.path.0.first() == Some(segment));
        below.map(|one| Difference { path: Path(one.path.0[1..].to_vec()), ..one.clone() }).collect()
    }

    fn applied_to_keyed<K: Clone>(
        members: &[(K, Value)],
        found: &[Difference],
        segment: impl Fn(&K) -> Segment,
        key: impl Fn(&Segment) -> K,
    ) -> Vec<(K, Value)> {
        let mut kept = Vec::new();
        for (name, value) in members {
            let below = below(found, &segment(name));
            let gone = below.iter().any(|one| one.path.0.is_empty() && one.after.is_none());
            if !gone {
                kept.push((name.clone(), applied(value, &below)));
            }
        }
        let new = found.iter().filter(|one| one.before.is_none() && one.path.0.len() == 1);
        kept.extend(new.map(|one| (key(&one.path.0[0]), one.after.clone().expect("something new is there"))));
        kept
    }

    fn applied_to_fields(fields: &[(String, Value)], found: &[Difference]) -> Vec<(String, Value)> {
        applied_to_keyed(
            fields,
            found,
            |field| Segment::Field(field.clone()),
            |segment| match segment {
                Segment::Field(field) => field.clone(),
                other => panic!("{other:?} is no field"),
            },
        )
    }

    fn applied_to_list(members: &[Value], found: &[Difference]) -> Vec<Value> {
        let at = |one: &Difference| match one.path.0.as_slice() {
            [Segment::Index(ix)] => Some(*ix),
            _ => None,
        };
        let mut members = members.to_vec();
        for one in found.iter().rev().filter(|one| one.after.is_none()) {
            if let Some(ix) = at(one) {
                assert_eq!(Some(members.remove(ix)), one.before);
            }
        }
        for one in found.iter().filter(|one| one.before.is_none()) {
            if let Some(ix) = at(one) {
                members.insert(ix, one.after.clone().expect("something new is there"));
            }
        }
        let stay = |one: &&Difference| at(one).is_none() || (one.before.is_some() && one.after.is_some());
        let inside: Vec<_> = found.iter().filter(stay).cloned().collect();
        let each = members.iter().enumerate();
        each.map(|(ix, member)| applied(member, &below(&inside, &Segment::Index(ix)))).collect()
    }

    #[test]
    fn each_shape_is_compared_part_by_part() {
        #[derive(Serialize)]
        struct State {
            term: u8,
            voted: Option<&'static str>,
            votes: BTreeMap<u8, Vec<u8>>,
        }
        #[derive(Serialize)]
        enum Role {
            Follower,
            Leader { state: State },
            Old(State),
        }
        let state = |term, votes| State { term, voted: None, votes: BTreeMap::from(votes) };
        let old = state(1, [(1, vec![1]), (2, vec![])]);
        let new = state(2, [(1, vec![1, 3]), (3, vec![])]);
        let expected = ["term 1 > 2", "votes[1][1] - > 3", "votes[2] [] > -", "votes[3] - > []"];
        assert_eq!(shown(&old, &new), expected);
        assert_eq!(shown(&Role::Old(old), &Role::Old(new)), expected);
        let leader = |term| Role::Leader { state: state(term, [(1, vec![]), (2, vec![])]) };
        assert_eq!(shown(&leader(1), &leader(2)), ["state.term 1 > 2"]);
        assert_eq!(shown(&Role::Follower, &Some("word")), [" Follower > word"]);
        let voted = |voted| State { voted, ..state(1, [(1, vec![]), (2, vec![])]) };
        assert_eq!(shown(&voted(None), &voted(Some("n1"))), ["voted none > n1"]);
    }

    #[test]
    fn lists_are_aligned_and_scalar_tuples_are_atomic() {
        assert_eq!(shown(&vec![1, 2, 3], &vec![2, 3, 4]), ["[0] 1 > -", "[2] - > 4"]);
        assert_eq!(shown(&vec![1, 2, 3], &vec![1, 5, 3]), ["[1] 2 > 5"]);
        assert_eq!(shown(&vec![5, 0, 0], &vec![0, 0, 0]), ["[0] 5 > 0"]);
        assert_eq!(shown(&vec![5, 0, 0], &vec![0, 5, 0]), ["[0] 5 > 0", "[1] 0 > 5"]);
        assert_eq!(shown(&(1, "n0"), &(2, "n0")), [" (1, n0) > (2, n0)"]);
        assert_eq!(shown(&(1, vec![2]), &(1, vec![2, 3])), ["[1][1] - > 3"]);
    }

    /// A small universe of values: numbers, short lists and tuples, and containers of those.
    fn small_world() -> Vec<Value> {
        let numbers = [Value::None, Value::Int(0), Value::Int(1)];
        let mut rows: Vec<Vec<Value>> = vec![Vec::new()];
        for ix in 0..13 {
            let row = rows[ix].clone();
            rows.extend(numbers.iter().map(|number| [row.as_slice(), std::slice::from_ref(number)].concat()));
        }
        let lists: Vec<_> = rows.iter().map(|row| Value::Seq(row.clone())).collect();
        let tuples = rows.iter().filter(|row| row.len() == 2).map(|row| Value::Tuple(row.clone()));
        let leaves: Vec<_> = numbers.into_iter().chain(lists.iter().take(14).cloned()).chain(tuples).collect();
        let variant = |payload| Value::Variant { name: "Put".to_owned(), payload };
        let fields = |value: &Value| vec![("a".to_owned(), value.clone()), ("b".to_owned(), Value::Int(0))];
        let mut world = lists;
        for leaf in leaves {
            world.extend([
                Value::Seq(vec![leaf.clone(), Value::Int(0)]),
                Value::Tuple(vec![leaf.clone(), Value::Int(0)]),
                Value::Map(vec![(Value::Int(1), leaf.clone())]),
                Value::Map(vec![(Value::Int(1), leaf.clone()), (Value::Int(2), Value::Int(0))]),
                Value::Record { name: "State".to_owned(), fields: fields(&leaf) },
                variant(Payload::Fields(fields(&leaf))),
                variant(Payload::Values(vec![leaf.clone()])),
                variant(Payload::Values(vec![leaf.clone(), Value::Int(0)])),
                leaf,
            ]);
        }
        world
    }

    #[test]
    fn applying_a_diff_gives_the_new_value() {
        let world = small_world();
        assert!(world.len() > 200, "{}", world.len());
        for before in &world {
            assert_eq!(difference(before, before), []);
            for after in &world {
                let found = difference(before, after);
                assert_eq!(&applied(before, &found), after, "{before} to {after}: {found:?}");
            }
        }
    }
}
