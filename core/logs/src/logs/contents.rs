//! Which fields of a protocol hold nodes, so that names in a log can be told from other values.

use std::collections::BTreeSet;

use quorate_system::system::Value;
use serde_json::Value as Json;

use super::pattern::{Pattern, Requirement, fields};
use super::spelling::is_same;
use super::text::parsed::whole;

/// The names of fields at any depth, by what they or their members were seen to hold.
#[derive(Clone, Debug, Default)]
pub(super) struct Contents {
    nodes: BTreeSet<String>,
    numbers: BTreeSet<String>,
}

impl Contents {
    /// Notes the value of a field.
    pub(super) fn add(&mut self, field: &str, value: &Value) {
        match value {
            Value::Node(_) => _ = self.nodes.insert(field.to_owned()),
            Value::Int(_) => _ = self.numbers.insert(field.to_owned()),
            Value::Seq(members) => members.iter().for_each(|member| self.add(field, member)),
            _ => fields(value).iter().for_each(|(name, part)| self.add(name, part)),
        }
    }

    /// Whether the field of a requirement holds nodes, and whether it holds numbers.
    fn of(&self, requirement: &Requirement) -> [bool; 2] {
        let field = requirement.path.keys().iter().rfind(|key| *key != "last" && key.parse::<usize>().is_err());
        [&self.nodes, &self.numbers].map(|all| field.is_some_and(|field| all.iter().any(|one| is_same(one, field))))
    }

    /// The values of a pattern that stand where the model has only nodes.
    pub(super) fn names<'p>(&self, pattern: &'p Pattern) -> impl Iterator<Item = &'p Json> {
        let values = pattern.requirements().filter(|one| self.of(one) == [true, false]).map(|one| &*one.expected);
        let members = values.flat_map(|value| value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice));
        members.filter(|name| name.is_number() || name.as_str().is_some_and(|name| !is_absent(name)))
    }

    /// Replaces the log's names of nodes with the model's. A node may be called `2`, and a term too.
    pub(super) fn renamed(&self, pattern: &Pattern, names: &[(String, String)]) -> Pattern {
        fn renamed(json: &Json, [has_nodes, has_numbers]: [bool; 2], names: &[(String, String)]) -> Json {
            let is_it = |old: &String| match json {
                Json::String(text) => text == old && (has_nodes || !has_numbers),
                _ => has_nodes && !has_numbers && whole(json).is_some_and(|number| number.to_string() == *old),
            };
            match json {
                Json::Array(items) => items.iter().map(|item| renamed(item, [has_nodes, has_numbers], names)).collect(),
                _ => names
                    .iter()
                    .find(|(old, _)| is_it(old))
                    .map_or_else(|| json.clone(), |(_, new)| new.as_str().into()),
            }
        }
        let requirement = |one: &Requirement| Requirement {
            expected: renamed(&one.expected, self.of(one), names).into(),
            ..one.clone()
        };
        pattern.requirements().map(requirement).collect()
    }
}

fn is_absent(name: &str) -> bool {
    ["none", "null", "nil", ""].iter().any(|word| is_same(word, name))
}
