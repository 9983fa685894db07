//! Checks of unmodified programs against a real server.
//!
//! All such checks of a spec are one protocol, whose only parameter selects the check.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Serialize;

use super::reader::{Node, Reader, Section, Words};
use super::{Mistakes, Source};

/// The keys of such a check.
pub(super) const KEYS: &[&str] = &[
    "name",
    "size",
    "tags",
    "store",
    "setup",
    "clients",
    "faults",
    "ticks",
    "client_time",
    "finally",
    "race_failures",
    "limits",
    "undecided",
    "expect",
    "deny",
    "allow",
];
/// The parameter whose value is the name of the check.
pub(super) const PARAMETER: &str = "check";

const STORES: &Words<Store> = &[("postgres", Store::Postgres), ("redis", Store::Redis)];
const CLIENT_TIMES: &Words<ClientTime> =
    &[("unused", ClientTime::Unused), ("ticks", ClientTime::Ticks), ("ignored", ClientTime::Ignored)];
const RACE_FAILURES: &Words<RaceFailures> =
    &[("warning", RaceFailures::Warning), ("violation", RaceFailures::Violation), ("allowed", RaceFailures::Allowed)];
const FAULT_KEYS: &[&str] = &["crashes", "reruns", "lost_replies"];
/// Outcomes are compared with all orders of the clients.
const CLIENTS_MAX: usize = 5;
const FAULTS_MAX: u64 = 5;
/// Many runtimes cannot set a timer of over 24 days, which is 2³¹ ms.
const TICKS_MS_MAX: u128 = 10 * 24 * 3600 * 1000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Store {
    Postgres,
    Redis,
}

/// What the clocks of clients do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum ClientTime {
    /// They stand still, and a copy with late replies shows whether this makes a difference.
    #[default]
    Unused,
    /// They follow the server's.
    Ticks,
    /// They stand still.
    Ignored,
}

/// How a client that fails only in a race is reported.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum RaceFailures {
    /// A client that tries a lock once fails on purpose, so this is the default.
    #[default]
    Warning,
    Violation,
    Allowed,
}

/// What a check runs. `python/quorate_proxy/check.py` reads it as JSON.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Programs {
    name: String,
    stores: Vec<Store>,
    setup: Option<String>,
    clients: Vec<String>,
    crashes: u64,
    reruns: u64,
    lost_replies: u64,
    ticks_ms: Option<Vec<u64>>,
    client_time: ClientTime,
    conditions: BTreeMap<Store, String>,
    race_failures: RaceFailures,
}

impl Programs {
    /// The protocol name of the programs in a spec.
    pub(crate) fn protocol(spec: &Path) -> String {
        format!("{}-clients", spec.file_stem().unwrap_or_default().to_string_lossy())
    }

    /// Whether a table with these keys is such a check. One key is enough, so that the other gets its error.
    pub(crate) fn is_check(has_key: impl Fn(&str) -> bool) -> bool {
        has_key("store") || has_key("clients")
    }

    /// Those of all checks of a spec.
    #[cfg_attr(not(feature = "cli"), allow(dead_code))]
    pub(crate) fn all_in(source: Source) -> Result<Vec<Self>, Mistakes> {
        let (mut reader, root) = Reader::new(source)?;
        let nodes = root.entry("check").map(|node| reader.list(node)).unwrap_or_default();
        let mut all = Vec::new();
        for node in nodes.iter().filter(|node| Self::is_check(|key| node.entry(key).is_some())) {
            all.extend(reader.section(node, KEYS).and_then(|section| Self::read(&mut reader, &section)));
        }
        reader.finish(Some(all))
    }

    pub(super) fn read(reader: &mut Reader, check: &Section<'_>) -> Option<Self> {
        let name = check.required(reader, "name", "this check").and_then(|node| reader.text(node));
        let stores = check.required(reader, "store", "this check").and_then(|node| stores(reader, node));
        let setup = check.get("setup").and_then(|node| command(reader, node));
        let clients = check.required(reader, "clients", "this check").map(|node| clients(reader, node));
        let faults = check.get("faults").and_then(|node| reader.section(node, FAULT_KEYS));
        let [crashes, reruns, lost_replies] = [0, 1, 2].map(|ix| {
            let node = faults.as_ref().and_then(|faults| faults.get(FAULT_KEYS[ix]));
            node.and_then(|node| reader.count(node, FAULTS_MAX)).unwrap_or_default()
        });
        let ticks_ms = check.get("ticks").map(|node| ticks_ms(reader, node));
        let time = check.get("client_time");
        let client_time = time.and_then(|node| reader.word(node, "value of `client_time`:", CLIENT_TIMES));
        if let (Some(node), Some(ClientTime::Ticks), None) = (time, client_time, &ticks_ms) {
            reader.wrong(&node.span, "this check has no `ticks`", "a list such as `ticks = [\"30s\"]`");
        }
        let conditions = check.get("finally").and_then(|node| conditions(reader, node, stores.as_deref()?));
        let race_failures =
            check.get("race_failures").and_then(|node| reader.word(node, "value of `race_failures`:", RACE_FAILURES));
        Some(Self {
            name: name?.to_owned(),
            stores: stores?,
            setup,
            clients: clients?,
            crashes,
            reruns,
            lost_replies,
            ticks_ms,
            client_time: client_time.unwrap_or_default(),
            conditions: conditions.unwrap_or_default(),
            race_failures: race_failures.unwrap_or_default(),
        })
    }

    /// What a "holds" says nothing about.
    pub(crate) fn not_explored(&self) -> Vec<String> {
        let faults = match self.crashes + self.reruns + self.lost_replies {
            0 => "crashes of clients and lost replies, in a check without `faults`",
            _ => "more faults than `faults` allows, and a request that takes effect after its client has given up",
        };
        let time = match self.ticks_ms.as_deref() {
            None | Some([]) => "the passing of time",
            Some(_) => "other steps of time than `ticks`",
        };
        let clients = match self.client_time {
            ClientTime::Unused if self.ticks_ms.as_deref() != Some(&[]) => {
                "timeouts of sockets and of the server, and timers of over a minute"
            }
            ClientTime::Ticks => "timeouts and timers",
            ClientTime::Unused | ClientTime::Ignored => "timeouts, timers and the clocks of clients",
        };
        let within = self.stores.contains(&Store::Postgres).then_some(
            "races within one request, except at a lock, and for one write at a time after its snapshot or before its commit",
        );
        within.map(str::to_owned).into_iter().chain([format!("{time}; {clients}"), faults.to_owned()]).collect()
    }
}

fn command(reader: &mut Reader, node: &Node) -> Option<String> {
    let text = reader.text_of(node, "a shell command in a string")?;
    if text.trim().is_empty() || text.contains('\0') {
        reader.wrong(&node.span, "this is no command", "a command such as \"python buy.py\"");
    }
    Some(with_unix_lines(text))
}

/// TOML keeps the line ends of the file in a string, and a shell takes a carriage return for a part of a word.
fn with_unix_lines(text: &str) -> String {
    text.replace("\r\n", "\n")
}

fn stores(reader: &mut Reader, node: &Node) -> Option<Vec<Store>> {
    let words = node.one_or_more().iter().map(|node| reader.word(node, "store", STORES));
    let mut stores = words.collect::<Option<Vec<Store>>>()?;
    stores.sort_unstable();
    if stores.is_empty() || stores.array_windows().any(|[one, next]| one == next) {
        reader.wrong(
            &node.span,
            "a check has one server of each kind that it names",
            "\"postgres\", \"redis\" or a list of both",
        );
        return None;
    }
    Some(stores)
}

fn conditions(reader: &mut Reader, node: &Node, stores: &[Store]) -> Option<BTreeMap<Store, String>> {
    let languages: &[&str] = match stores {
        [Store::Postgres] => &["sql"],
        [Store::Redis] => &["lua"],
        _ => &["sql", "lua"],
    };
    let section = reader.section(node, languages)?;
    if languages.iter().all(|language| section.get(language).is_none()) {
        section.required(reader, languages[0], "`finally`")?;
    }
    let nodes = stores.iter().zip(languages).filter_map(|(store, language)| Some((*store, section.get(language)?)));
    nodes.map(|(store, node)| Some((store, with_unix_lines(reader.text(node)?)))).collect()
}

fn clients(reader: &mut Reader, node: &Node) -> Vec<String> {
    let nodes = reader.list(node);
    if !(1..=CLIENTS_MAX).contains(&node.one_or_more().len()) {
        reader.wrong(&node.span, format!("there are {} clients", nodes.len()), format!("1 to {CLIENTS_MAX} commands"));
    }
    nodes.iter().filter_map(|node| command(reader, node)).collect()
}

fn ticks_ms(reader: &mut Reader, node: &Node) -> Vec<u64> {
    let ticks: Vec<u128> = reader.list(node).iter().filter_map(|it| Some(reader.duration(it)?.as_millis())).collect();
    if ticks.contains(&0) || ticks.iter().sum::<u128>() > TICKS_MS_MAX {
        reader.wrong(&node.span, "the ticks are out of bounds", "at least 1 ms each, and at most 10 days together");
    }
    ticks.into_iter().map(|ms| ms as u64).collect()
}
