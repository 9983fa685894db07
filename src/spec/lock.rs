//! Writes state counts into a spec and preserves the rest of the file.

use std::collections::BTreeMap;

use toml_edit::{DocumentMut, InlineTable, Item, Table, TableLike, TomlError, Value};

use super::Lock;

/// The counts of one check, or of one cell of a sweep.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Counted {
    /// The name of the check, or of the sweep.
    pub name: String,
    /// The label of the cell.
    pub cell: Option<String>,
    /// The counts.
    pub lock: Lock,
}

/// Returns the text of a spec with new locks for these checks. Comments and order are preserved.
///
/// # Errors
/// If the text is not TOML.
pub(crate) fn lock(text: &str, locks: &[Counted]) -> Result<String, TomlError> {
    let mut document: DocumentMut = text.parse()?;
    let checks: Vec<&mut dyn TableLike> = match document.get_mut("check") {
        Some(Item::ArrayOfTables(tables)) => tables.iter_mut().map(|table| table as &mut dyn TableLike).collect(),
        Some(Item::Value(Value::Array(values))) => {
            let inline = values.iter_mut().filter_map(Value::as_inline_table_mut);
            inline.map(|table| table as &mut dyn TableLike).collect()
        }
        Some(Item::None | Item::Table(_) | Item::Value(_)) | None => Vec::new(),
    };
    let mut by_name: BTreeMap<&str, Vec<&Counted>> = BTreeMap::new();
    locks.iter().for_each(|counted| by_name.entry(&counted.name).or_default().push(counted));
    for check in checks {
        let name = check.get("name").and_then(Item::as_str).unwrap_or_default();
        for counted in by_name.remove(name).unwrap_or_default() {
            match &counted.cell {
                None => set_lock(check, "lock", counted.lock),
                Some(cell) => set_lock(cells(check), cell, counted.lock),
            }
        }
    }

    // `toml_edit` ends the last line even if the text does not.
    let mut edited = document.to_string();
    if edited.ends_with('\n') && !text.ends_with('\n') {
        edited.pop();
    }
    Ok(with_line_ends_of(text, &edited))
}

/// Restores the line endings of `text` in `edited`, because `toml_edit` always writes `\n`.
fn with_line_ends_of(text: &str, edited: &str) -> String {
    /// How far to look ahead for an unchanged line. A lock changes at most two consecutive lines.
    const CHANGED_MAX: usize = 3;
    let windows = text.matches("\r\n").count();
    if windows == 0 {
        return edited.to_owned();
    }
    let usual = if 2 * windows >= text.matches('\n').count() { "\r\n" } else { "\n" };
    let end_of = |line: &str| if line.ends_with("\r\n") { "\r\n" } else { "\n" };
    let mut old = text.split_inclusive('\n');
    let mut whole = String::with_capacity(edited.len() + edited.len() / 32);
    for line in edited.split_inclusive('\n') {
        let Some(line) = line.strip_suffix('\n').map(|line| line.trim_suffix('\r')) else {
            whole += line;
            continue;
        };
        let is_same = |old: &&str| old.trim_end_matches(['\r', '\n']) == line;
        let end = match old.clone().take(CHANGED_MAX).position(|old| is_same(&old)) {
            Some(passed) => old.nth(passed).map_or(usual, end_of),
            None => usual,
        };
        whole += line;
        whole += end;
    }
    whole
}

/// The lock table of a sweep, created if necessary.
fn cells(check: &mut dyn TableLike) -> &mut dyn TableLike {
    let item = check.entry("lock").or_insert_with(|| Item::Table(Table::new()));
    if !item.is_table_like() {
        *item = Item::Table(Table::new());
    }
    item.as_table_like_mut().expect("the item was just made a table")
}

fn set_lock(table: &mut dyn TableLike, key: &str, lock: Lock) {
    let counts = [("states", lock.states), ("depth", u64::from(lock.depth))];
    if let Some(table) = table.get_mut(key).and_then(Item::as_table_like_mut) {
        counts.into_iter().for_each(|(key, count)| set(table, key, count));
    } else {
        let inline: InlineTable = counts.into_iter().map(|(key, count)| (key, number(count))).collect();
        table.insert(key, Item::Value(inline.into()));
    }
}

fn set(table: &mut dyn TableLike, key: &str, count: u64) {
    let mut value = number(count);
    if let Some(old) = table.get(key).and_then(Item::as_value) {
        *value.decor_mut() = old.decor().clone();
    }
    table.insert(key, Item::Value(value));
}

/// TOML integers end at 2^63. No search has that many states.
fn number(count: u64) -> Value {
    Value::from(i64::try_from(count).unwrap_or(i64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_change_and_all_else_stays() {
        let text = r#"# Paxos
protocol = "paxos"

[[check]]
name = "one"   # the smallest
lock = { states = 1, depth =  2 }  # by hand
source = "the paper"

[[check]]  # two
name = "two"
# nothing more

[[check]]
name = "three"
[check.lock]
states = 5 # five
depth = 6
"#;
        let lock_of =
            |name: &str, states, depth| Counted { name: name.to_owned(), cell: None, lock: Lock { states, depth } };
        let locks = [lock_of("two", 70, 7), lock_of("one", 90, 9), lock_of("three", 80, 8)];
        let expected = r#"# Paxos
protocol = "paxos"

[[check]]
name = "one"   # the smallest
lock = { states = 90, depth =  9 }  # by hand
source = "the paper"

[[check]]  # two
name = "two"
lock = { states = 70, depth = 7 }
# nothing more

[[check]]
name = "three"
[check.lock]
states = 80 # five
depth = 8
"#;
        assert_eq!(lock(text, &locks).unwrap(), expected);
        assert_eq!(lock(text, &[]).unwrap(), text);
    }

    #[test]
    fn line_ends_stay_as_they_are() {
        let counted = Counted { name: "a".to_owned(), cell: None, lock: Lock { states: 9, depth: 3 } };
        let locks = std::slice::from_ref(&counted);
        let text = "[[check]]\r\nname = \"a\"\r\n# kept\r\nlock = { states = 1, depth = 2 }\r\n\r\n# end";
        assert_eq!(lock(text, locks).unwrap(), text.replace("1, depth = 2", "9, depth = 3"));
        let new = lock("[[check]]\r\nname = \"a\"\r\n", locks).unwrap();
        assert_eq!(new, "[[check]]\r\nname = \"a\"\r\nlock = { states = 9, depth = 3 }\r\n");
        let mixed = "# one\n[[check]]\r\nname = \"a\"\r\nlock = { states = 1, depth = 2 }\r\n# two\n# three\r\n";
        assert_eq!(lock(mixed, locks).unwrap(), mixed.replace("1, depth = 2", "9, depth = 3"));
        let unended = "[[check]]\r\nname = \"a\"\r\nlock = { states = 1, depth = 2 }";
        assert_eq!(lock(unended, locks).unwrap(), unended.replace("1, depth = 2", "9, depth = 3"));
    }

    #[test]
    fn cells_have_a_table_of_their_own() {
        let text = "[[check]]\nname = \"s\"\nsweep = { network = [\"fifo\"] } # one\n\n[[check]]\nname = \"t\"\n";
        let counted = |states| Counted {
            name: "s".to_owned(),
            cell: Some("network=fifo".to_owned()),
            lock: Lock { states, depth: 3 },
        };
        let once = lock(text, &[counted(7)]).unwrap();
        let expected = "[[check]]\nname = \"s\"\nsweep = { network = [\"fifo\"] } # one\n\n[check.lock]\n\
                        \"network=fifo\" = { states = 7, depth = 3 }\n\n[[check]]\nname = \"t\"\n";
        assert_eq!(once, expected);
        assert_eq!(lock(&once, &[counted(8)]).unwrap(), expected.replace('7', "8"));
    }
}
