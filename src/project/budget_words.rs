//! The budget of a fault on a command line, without braces or quotes.
//!
//! `--crashes 2,acceptor,forever` stands for `{ total = 2, of = ["acceptor"], restart = false }`. The words are a number,
//! roles, `forever`, and other keys as `KEY=VALUE`, in any order. The number is 1 if it is left out.

use toml_edit::{Array, InlineTable, Value};

use crate::spec::nearest;

pub(crate) const FOREVER: &str = "forever";
const UNLIMITED: &str = "unlimited";

/// The key that says whether a fault ends. `None` for a fault that takes no time.
pub(crate) fn ending_key(fault: &str) -> Option<&'static str> {
    match fault {
        "crashes" => Some("restart"),
        "pauses" => Some("resume"),
        "partitions" => Some("heal"),
        _ => None,
    }
}

/// The table that some words stand for. `None` if they are spelt as in a spec, or are a misspelling of that.
pub(super) fn to_table(fault: &str, words: &str) -> Option<String> {
    let is_list = words.contains([',', '=']);
    let is_name = words.starts_with(char::is_alphabetic) && nearest(words, [UNLIMITED]).is_none();
    if words.starts_with(['{', '[', '"']) || !is_list && !is_name {
        return None;
    }

    let mut table = InlineTable::new();
    let mut roles = Array::new();
    for word in words.split(',').map(str::trim) {
        let (key, value) = match (word.split_once('='), ending_key(fault)) {
            (Some((key, value)), _) => (key.trim(), value.trim()),
            (None, Some(key)) if word == FOREVER => (key, "false"),
            _ if word == UNLIMITED || word.parse::<i64>().is_ok() => ("total", word),
            _ => ("of", word),
        };
        if key == "of" {
            roles.push(value);
        } else if table.insert(key, value.parse().unwrap_or_else(|_| Value::from(value))).is_some() {
            // `1,2` has no meaning, and the reader of specs says what it expects.
            return None;
        }
    }

    table.get_or_insert("total", 1);
    if !roles.is_empty() {
        table.insert("of", roles.into());
    }
    Some(table.to_string())
}

/// The words for a table. `None` if it has more than a number, roles and an ending, or if a role reads like another word.
pub(super) fn from_table(fault: &str, table: &str) -> Option<String> {
    let Value::InlineTable(mut table) = table.parse().ok()? else { return None };
    let mut words = vec![table.remove("total")?.as_integer()?.to_string()];

    if let Some(roles) = table.remove("of") {
        for role in roles.as_array()? {
            words.push(role.as_str().filter(|role| is_plain_role(role))?.to_owned());
        }
    }
    if let Some(ends) = ending_key(fault).and_then(|key| table.remove(key)) {
        words.extend((!ends.as_bool()?).then(|| FOREVER.to_owned()));
    }
    table.is_empty().then(|| words.join(","))
}

fn is_plain_role(role: &str) -> bool {
    role.starts_with(char::is_alphabetic) && !role.contains([',', '=', ' ']) && ![FOREVER, UNLIMITED].contains(&role)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_and_tables_convert_both_ways() {
        let table = to_table("crashes", "forever,coordinator").unwrap();
        assert_eq!(table, r#"{ restart = false, total = 1, of = ["coordinator"] }"#);
        assert_eq!(from_table("crashes", &table).unwrap(), "1,coordinator,forever");
        assert_eq!(
            to_table("partitions", "2,forever,in_flight=lost").unwrap(),
            r#"{ total = 2, heal = false, in_flight = "lost" }"#
        );
    }

    #[test]
    fn other_spellings_are_left_alone() {
        for words in ["2", "unlimited", "unlimted", "{total=1}", "1,2", "0.5", ""] {
            assert_eq!(to_table("crashes", words), None, "{words}");
        }
        assert_eq!(from_table("crashes", "{ total = 2, at_once = 1 }"), None);
        assert_eq!(from_table("crashes", r#"{ total = 1, of = ["forever"] }"#), None);
    }
}
