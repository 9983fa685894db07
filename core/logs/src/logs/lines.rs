//! The lines of a log in little memory: about 100 bytes each, where a [`Line`] with ten fields takes 600.

use std::sync::Arc;

use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;
use serde_json::Value as Json;

use super::contents::Contents;
use super::line::{Event, Line};
use super::pattern::{Extent, FieldPath, Pattern, Requirement};

/// How a value is stored, in the lowest two bits of its number. Counters differ from line to line, so they are stored
/// in place, also if the log writes them as text.
const NUMBER: u64 = 0;
const DIGITS: u64 = 1;
const INTERNED: u64 = 2;

/// What orders a line.
#[derive(Clone, Copy, Debug)]
pub(super) struct Head {
    /// The number of its record.
    pub(super) number: usize,
    pub(super) event: Event,
    /// Whether it describes the node's state before or after its step.
    pub(super) has_state: bool,
    /// An `Option` would double the size of the time.
    has_time: bool,
    time_ns: i128,
    node: Option<u32>,
    /// Where the rest of the line begins in [`Lines::bytes`].
    start: usize,
}

impl Head {
    pub(super) fn time_ns(&self) -> Option<i128> {
        self.has_time.then_some(self.time_ns)
    }

    pub(super) fn set_time(&mut self, time_ns: i128) {
        (self.has_time, self.time_ns) = (true, time_ns);
    }

    pub(super) fn node(&self) -> Option<usize> {
        self.node.map(|node| node as usize)
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Lines {
    /// One for each line. They may be reordered.
    pub(super) heads: Vec<Head>,
    /// Numbers in LEB128. For each line: sender and receiver, and of each pattern the count, places and values.
    bytes: Vec<u8>,
    places: IndexSet<(FieldPath, Extent), FxBuildHasher>,
    values: IndexSet<Arc<Json>, FxBuildHasher>,
    /// Names in the values, and what replaces them.
    names: Vec<(String, String)>,
    contents: Contents,
}

impl Lines {
    pub(super) fn len(&self) -> usize {
        self.heads.len()
    }

    pub(super) fn push(&mut self, line: &Line) {
        self.heads.push(Head {
            number: line.number,
            event: line.event,
            has_state: !(line.state.is_empty() && line.before.is_empty()),
            has_time: line.time_ns.is_some(),
            time_ns: line.time_ns.unwrap_or_default(),
            node: line.node.map(|node| node as u32),
            start: self.bytes.len(),
        });
        for end in [line.from, line.to] {
            self.put(end.map_or(0, |node| node as u64 + 1));
        }
        for pattern in [&line.input, &line.before, &line.state, &line.rest] {
            self.put(pattern.requirements().count() as u64);
            for Requirement { path, expected, extent } in pattern.requirements() {
                let place = self.places.insert_full((path.clone(), *extent)).0;
                let value = self.number_value(expected);
                self.put(place as u64);
                self.put(value);
            }
        }
    }

    /// Replaces these names in the values of all lines.
    pub(super) fn rename(&mut self, names: &[(String, String)], contents: Contents) {
        (self.names, self.contents) = (names.to_vec(), contents);
    }

    pub(super) fn get(&self, line_ix: usize) -> Line {
        let head = &self.heads[line_ix];
        let mut bytes = self.bytes[head.start..].iter();
        let mut next = || take(&mut bytes);
        let [from, to] = [(); 2].map(|()| (next() as usize).checked_sub(1));
        let [input, before, state, rest] = [(); 4].map(|()| {
            let requirements = (0..next()).map(|_| {
                let (path, extent) = self.places[next() as usize].clone();
                Requirement { path, expected: self.value(next()), extent }
            });
            let pattern: Pattern = requirements.collect();
            if self.names.is_empty() { pattern } else { self.contents.renamed(&pattern, &self.names) }
        });
        let number = head.number;
        let time_ns = head.time_ns();
        let node = head.node();
        let event = head.event;
        Line { number, time_ns, node, event, from, to, input, before, state, rest }
    }

    fn number_value(&mut self, value: &Arc<Json>) -> u64 {
        let digits = || value.as_str().and_then(|text| text.parse().ok().filter(|n: &u64| n.to_string() == text));
        let in_place = value.as_u64().map(|number| (number, NUMBER)).or_else(|| Some((digits()?, DIGITS)));
        let (number, tag) = in_place
            .filter(|(number, _)| number.leading_zeros() >= 2)
            .unwrap_or_else(|| (self.values.insert_full(Arc::clone(value)).0 as u64, INTERNED));
        number << 2 | tag
    }

    fn value(&self, number: u64) -> Arc<Json> {
        match (number >> 2, number & 3) {
            (number, NUMBER) => Arc::new(number.into()),
            (number, DIGITS) => Arc::new(number.to_string().into()),
            (value_ix, _) => Arc::clone(&self.values[value_ix as usize]),
        }
    }

    fn put(&mut self, mut number: u64) {
        while number >= 0x80 {
            self.bytes.push(number as u8 | 0x80);
            number >>= 7;
        }
        self.bytes.push(number as u8);
    }
}

fn take(bytes: &mut std::slice::Iter<'_, u8>) -> u64 {
    let mut number = 0;
    for (byte, shift) in bytes.zip((0..).step_by(7)) {
        number |= u64::from(byte & 0x7F) << shift;
        if byte & 0x80 == 0 {
            break;
        }
    }
    number
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn pattern() -> impl Strategy<Value = Pattern> {
        let value = prop_oneof![
            (any::<u64>(), 0..64).prop_map(|(number, shift)| Json::from(number >> shift)),
            any::<i64>().prop_map(Json::from),
            "[+0-9a.]{0,3}|[0-9]{18,21}".prop_map(Json::from),
            prop::collection::vec(0..3_u8, 0..3).prop_map(Json::from),
        ];
        let requirement = ("[ab.]{1,3}", value, prop::sample::select(&[Extent::Part, Extent::Set][..])).prop_map(
            |(path, value, extent)| Requirement { path: FieldPath::parse(&path), expected: value.into(), extent },
        );
        prop::collection::vec(requirement, 0..4).prop_map(Pattern::from_iter)
    }

    fn line() -> impl Strategy<Value = Line> {
        let nodes = prop::array::uniform3(prop::option::of(0..300_usize));
        (any::<(usize, Option<i128>)>(), nodes, prop::array::uniform4(pattern())).prop_map(
            |((number, time_ns), [node, from, to], [input, before, state, rest])| Line {
                number,
                time_ns,
                node,
                event: Event::Step,
                from,
                to,
                input,
                before,
                state,
                rest,
            },
        )
    }

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn lines_come_back_unchanged(given in prop::collection::vec(line(), 1..4)) {
            let mut lines = Lines::default();
            given.iter().for_each(|line| lines.push(line));
            let read: Vec<Line> = (0..lines.len()).map(|line_ix| lines.get(line_ix)).collect();
            prop_assert_eq!(format!("{read:?}"), format!("{given:?}"));
        }
    }
}
