//! The tables in `docs/locks.md`: all checks of a column have the same conditions, and the text is what they expect.
//!
//! `QUORATE_BLESS=1 cargo test --release --test suite locks` writes the tables.

use std::collections::BTreeSet;

use quorate::__private::testing::{CheckRequest, Expected};
use quorate::cluster::Entry;
use quorate::model::{Budget, Environment};
use quorate_core::model::FAULTS;
use quorate_core::system::{PropertyCard, ShowsIn};
use quorate_models::CATALOGUE;
use quorate_test_support::{hold, root};

use crate::library::manifest;

const FAMILY: &str = "grid/locks";

/// The only safety property that the table judges, because every lock has it.
const EXCLUSION: &str = "mutual-exclusion";

/// The tag `fault/NAME` of each column, and its heading.
const COLUMNS: [(&str, &str); 4] = [
    ("crash", "a client crashes"),
    ("loss", "a reply is lost"),
    ("failover", "a server fails"),
    ("pause", "pause, clock jump, partition"),
];

/// The tag `anomaly/NAME` of each column of the optimistic schemes, and its heading.
const ANOMALIES: [(&str, &str); 3] =
    [("lost-update", "lost update"), ("write-skew", "write skew"), ("double-write", "double write")];

/// The values of the parameter `isolation`, and their short names.
const LEVELS: [(&str, &str); 3] = [("read-committed", "RC"), ("repeatable-read", "RR"), ("serializable", "S")];

/// The lock that only a closed connection takes from its holder.
const OF_CONNECTION: &str = "advisory-lock";

const PAGE: &str = "docs/locks.md";

fn has_tag(check: &CheckRequest, wanted: &str) -> bool {
    check.tags.iter().any(|tag| tag == wanted)
}

fn checks_of(column: &str) -> Vec<(&'static dyn Entry, CheckRequest)> {
    tagged(&[FAMILY, &format!("fault/{column}")])
}

fn tagged(tags: &[&str]) -> Vec<(&'static dyn Entry, CheckRequest)> {
    let all = CATALOGUE.iter().flat_map(|entry| manifest(*entry).checks.into_iter().map(|check| (*entry, check)));
    all.filter(|(_, check)| tags.iter().all(|tag| has_tag(check, tag))).collect()
}

/// The value of a parameter, if the protocol has it.
fn param(entry: &dyn Entry, check: &CheckRequest, name: &str) -> Option<String> {
    let default = entry.parameters().into_iter().find(|parameter| parameter.name == name)?.domain.default_value();
    Some(check.instance.params.get(name).unwrap_or(&default).to_string())
}

/// Everything that a check assumes about time.
fn assumptions(entry: &dyn Entry, check: &CheckRequest) -> Vec<String> {
    let environment = &check.instance.environment;
    let mut names = environment.assume.clone();
    names.extend(environment.timing().map(|_| "timed".to_owned()));
    names.extend(param(entry, check, "expiry").filter(|expiry| expiry == "timely"));
    names
}

/// The faults that a column allows. A server that is a consensus cluster pauses, and any other crashes.
fn faults_of(column: &str, protocol: &str, check: &Environment) -> Environment {
    let (once, client) = (Budget::AtMost(1), vec!["client".to_owned()]);
    let is_server = |roles: &[String]| !roles.is_empty() && !roles.contains(&client[0]);
    let mut only = Environment { network: check.network, time: check.time.clone(), ..Environment::default() };
    only.assume.clone_from(&check.assume);
    match column {
        "crash" => (only.crashes.total, only.crashes.of_roles, only.crashes.restart) = (once, client, false),
        "loss" => (only.loss.total, only.loss.of_roles) = (once, client),
        "failover" if is_server(&check.pauses.of_roles) => {
            (only.pauses.total, only.pauses.of_roles) = (once, check.pauses.of_roles.clone());
        }
        "failover" => {
            assert!(is_server(&check.crashes.of_roles), "no server fails");
            (only.crashes.total, only.crashes.of_roles) = (once, check.crashes.of_roles.clone());
            only.crashes.restart = check.crashes.restart;
        }
        _ if protocol == OF_CONNECTION => only.partitions.total = once,
        _ => {}
    }
    only
}

#[test]
fn all_checks_of_a_column_have_the_same_conditions() {
    for (column, _) in COLUMNS {
        for (entry, check) in checks_of(column) {
            let name = format!("{}: {}", entry.card().name, check.name);
            let environment = &check.instance.environment;
            let any_order = Environment { orders_only_connections: false, ..environment.clone() };
            assert_eq!(any_order, faults_of(column, entry.card().name, environment), "{name}");
            assert_ne!(param(entry, &check, "clients").unwrap(), "1", "{name}");
            assert_ne!(param(entry, &check, "masters").as_deref(), Some("1"), "{name}");
            for switch in ["keys_end", "sessions_end", "leases_end"] {
                assert_ne!(param(entry, &check, switch).as_deref(), Some("false"), "{name}: {switch}");
            }
            let exclusion = check.expect[EXCLUSION];
            assert!(matches!(exclusion, Expected::Holds | Expected::Violated { .. }), "{name} does not decide it");
            // Only the locks without a time to live have nothing to assume.
            let is_timely = column != "pause" && ![OF_CONNECTION, "redis-setnx-no-owner"].contains(&entry.card().name);
            assert_eq!(!assumptions(entry, &check).is_empty(), is_timely, "{name}: assumptions about time");
        }
    }
}

/// The text of a cell, from the word that [`faults`] has for it.
fn cell(word: &str, scheme: &str, checks: &[(&dyn Entry, CheckRequest)]) -> String {
    let own = checks.iter().filter(|(_, check)| has_tag(check, &format!("scheme/{scheme}")));
    let mut names: Vec<String> = own.flat_map(|(entry, check)| assumptions(*entry, check)).collect();
    names.sort();
    names.dedup();
    match word {
        "safe" if names.is_empty() => "safe: nothing expires".to_owned(),
        "safe" => format!("safe if `{}`", names.join("`, `")),
        "fenced" => "with fencing".to_owned(),
        "—" => "not checked".to_owned(),
        word => word.to_owned(),
    }
}

/// The value of a check's tag `scheme/NAME`.
fn scheme_of(check: &CheckRequest) -> Option<&str> {
    check.tags.iter().find_map(|tag| tag.strip_prefix("scheme/"))
}

/// The words of the table, from the best result to the worst.
const RESULTS: [&str; 4] = ["safe", "blocks", "fenced", "**unsafe**"];

/// What a check expects of a lock, as an index into [`RESULTS`].
fn severity(entry: &dyn Entry, check: &CheckRequest) -> usize {
    let is_progress = |card: &PropertyCard| matches!(card.kind.shows_in(), ShowsIn::Graph | ShowsIn::Deadlock);
    let mut violated = entry.properties();
    violated.retain(|card| matches!(check.expected(card), Expected::Violated { .. }));

    if violated.iter().any(|card| card.name == EXCLUSION) {
        // Fencing counts only if the check says that it holds.
        if check.expect.get("no-stale-write") == Some(&Expected::Holds) { 2 } else { 3 }
    } else {
        usize::from(violated.iter().any(is_progress))
    }
}

/// The worst result of a scheme among the checks of one column.
fn worst(scheme: &str, checks: &[(&dyn Entry, CheckRequest)]) -> &'static str {
    let of_scheme = checks.iter().filter(|(_, check)| scheme_of(check) == Some(scheme));
    of_scheme.map(|(entry, check)| severity(*entry, check)).max().map_or("—", |ix| RESULTS[ix])
}

fn table_of_locks(page: &str) -> String {
    let checks = COLUMNS.map(|(column, _)| checks_of(column));
    let schemes: std::collections::BTreeSet<&str> =
        checks.iter().flatten().filter_map(|(_, check)| scheme_of(check)).collect();

    let mut table = format!("| lock | {} |\n|---|---|---|---|---|\n", COLUMNS.map(|(_, heading)| heading).join(" | "));
    for scheme in schemes {
        let cells: Vec<String> = checks.iter().map(|checks| cell(worst(scheme, checks), scheme, checks)).collect();
        table += &format!("| `{scheme}` | {} |\n", cells.join(" | "));
    }

    for name in checks.iter().flatten().flat_map(|(entry, check)| assumptions(*entry, check)) {
        let is_explained = page.contains(&format!("\n| `{name}` |"));
        assert!(is_explained || !table.contains(&format!("`{name}`")), "{PAGE} does not explain `{name}`");
    }
    table
}

/// Whether a check expects a violation of safety.
fn shows_anomaly(entry: &dyn Entry, check: &CheckRequest) -> bool {
    let is_safety = |card: &PropertyCard| matches!(card.kind.shows_in(), ShowsIn::State | ShowsIn::Step);
    entry.properties().iter().any(|card| is_safety(card) && matches!(check.expected(card), Expected::Violated { .. }))
}

/// The entry of one scheme for one anomaly. A scheme with isolation levels has a check for each.
fn anomaly_cell(checks: &[&(&dyn Entry, CheckRequest)]) -> String {
    let at = |level: &str| {
        let own = checks.iter().filter(|(entry, check)| param(*entry, check, "isolation").is_none_or(|it| it == level));
        own.map(|(entry, check)| shows_anomaly(*entry, check)).max()
    };
    let found = LEVELS.map(|(level, short)| (short, at(level)));
    let possible: Vec<&str> = found.iter().filter(|(_, shows)| *shows == Some(true)).map(|(short, _)| *short).collect();
    assert!(
        checks.is_empty() || found.iter().all(|(_, shows)| shows.is_some()),
        "{}: a level is missing",
        checks[0].1.name
    );
    match possible.len() {
        _ if checks.is_empty() => "not checked".to_owned(),
        0 => "prevented".to_owned(),
        3 => "**possible**".to_owned(),
        _ => format!("**possible** at {}", possible.join(", ")),
    }
}

fn table_of_optimistic_schemes(page: &str) -> String {
    let checks = tagged(&["grid/optimistic"]);
    let tags = checks.iter().flat_map(|(_, check)| &check.tags);
    let schemes: BTreeSet<&str> = tags.filter_map(|tag| tag.strip_prefix("scheme/")).collect();
    let mut table = format!("| scheme | {} |\n|---|---|---|---|\n", ANOMALIES.map(|(_, heading)| heading).join(" | "));
    for scheme in schemes {
        assert!(
            page.rsplit("<!-- end -->").next().unwrap().contains(&format!("`{scheme}`")),
            "{PAGE} lacks `{scheme}`"
        );
        let cells = ANOMALIES.map(|(anomaly, _)| {
            let tags = [format!("scheme/{scheme}"), format!("anomaly/{anomaly}")];
            let own: Vec<_> = checks.iter().filter(|(_, check)| tags.iter().all(|tag| has_tag(check, tag))).collect();
            for (entry, check) in &own {
                let faults = FAULTS.map(|fault| (fault.key, fault.total(&check.instance.environment)));
                let allowed: Vec<_> = faults.into_iter().filter(|(_, total)| total.allows_any()).collect();
                let times_out = param(*entry, check, "timeouts").is_some_and(|count| count != "0");
                assert!(anomaly == "double-write" || !times_out, "{}", check.name);
                let expected = (anomaly == "double-write" && !times_out).then_some(("loss", Budget::AtMost(1)));
                assert_eq!(allowed, expected.as_slice(), "{}", check.name);
            }
            anomaly_cell(&own)
        });
        table += &format!("| `{scheme}` | {} |\n", cells.join(" | "));
    }
    table
}

#[test]
fn the_tables_of_locks_are_what_the_specs_expect() {
    let mut page = std::fs::read_to_string(root().join(PAGE)).unwrap();
    for (name, table) in [("locks", table_of_locks(&page)), ("optimistic", table_of_optimistic_schemes(&page))] {
        let opening = format!("<!-- {name} -->\n");
        let (before, rest) = page.split_once(&opening).unwrap();
        let (_, after) = rest.split_once("<!-- end -->").unwrap();
        page = format!("{before}{opening}{table}<!-- end -->{after}");
    }
    hold(PAGE, &page);
}
