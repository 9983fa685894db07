//! The instance of a check as options, in both directions.
//!
//! Options are converted to an equivalent spec and parsed like any other, so names and values are validated in one
//! place.

use std::collections::BTreeSet;

use quorate_core::cluster::{Entry, Instance, find_entry};
use quorate_core::model::{Choosing, Clocks, Defaults, Delay, Environment, FAULTS, Fault, FaultSetting, Time, Timing};
use quorate_core::system::FairClass;
use toml_edit::{Array, InlineTable, Key, Value};

use super::budget_words;
use super::error::Error;
use super::spared::{CrashRoles, as_on_command_line};
use super::workspace::Workspace;
use crate::spec::{self, CheckRequest, GivenTime, NO_ASSUMPTION, Source, TimeTable};
use crate::text::shell::command_line;

/// The options that choose an instance of a protocol without a spec.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[must_use]
pub struct ModelOptions {
    params: Vec<String>,
    deviations: Vec<String>,
    assume: Vec<String>,
    /// Other keys of a check, with their values.
    values: Vec<(String, String)>,
    keep_going: bool,
}

impl ModelOptions {
    /// Parameters as `NAME=VALUE`, and the names of deviations and of assumptions.
    pub fn new(params: Vec<String>, deviations: Vec<String>, assume: Vec<String>) -> Self {
        Self { params, deviations, assume, ..Self::default() }
    }

    /// Sets another key of a check, such as `faults.crashes`, if there is a value. A word needs no quotes.
    pub fn set(mut self, key: &str, value: Option<String>) -> Self {
        self.values.extend(value.map(|value| (key.to_owned(), value)));
        self
    }

    /// Whether to continue after the first violation.
    pub fn keep_going(self, keep_going: bool) -> Self {
        Self { keep_going, ..self }
    }

    /// The options that give the instance of a check.
    pub(crate) fn of(check: &CheckRequest, entry: &dyn Entry) -> Self {
        let Instance { params, deviations, environment, .. } = &*check.instance;
        let params = params.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let of_model = check.instance.defaults(entry).ok();
        let usual = of_model.as_ref().map(|of_model| (of_model.network, of_model.timing.orders_only_connections));
        let has_usual_network = usual == Some((environment.network, environment.orders_only_connections));
        let defaults = of_model.as_ref().map(|of_model| of_model.timing.clone()).unwrap_or_default();
        let reduce = match check.reductions.words()[..] {
            [] => None,
            [one] => Some(one.to_owned()),
            ref all => Some(all.iter().copied().collect::<Array>().to_string()),
        };
        let assume = match &environment.assume {
            made if *made == defaults.given => Vec::new(),
            made if made.is_empty() => vec![NO_ASSUMPTION.to_owned()],
            made => made.clone(),
        };
        let options = Self::new(params, deviations.clone(), assume)
            .set("network", (!has_usual_network).then(|| word(&environment.network)))
            .set("no_op", unless_default(&environment.no_op))
            .set("time", time(&environment.time, &defaults.time));
        let declared = of_model.map(|of_model| of_model.environment());
        let environment = &with_named_crashes(check, entry);
        let set = |options: Self, fault: &Fault| {
            // A plain setting needs no option, unless the model declares another one.
            let turned_off = || budget(*fault, declared.as_ref()?, &defaults).map(|_| word(&fault.total(environment)));
            options.set(&format!("faults.{}", fault.key), budget(*fault, environment, &defaults).or_else(turned_off))
        };
        FAULTS.iter().fold(options, set).set("fairness", fairness(check)).set("reduce", reduce)
    }

    /// Exactly the options that were given for a check. Another version of its model then has its own defaults for the rest.
    pub(crate) fn as_given(check: &CheckRequest, entry: &dyn Entry) -> Self {
        let request = check.instance.request(entry);
        let environment = &check.instance.environment;
        let mut options = Self::of(check, entry);
        let mut resolved = std::mem::take(&mut options.values);

        options = options
            .set("network", request.network.map(|network| word(&network)))
            .set("time", request.time.map(given_time));
        for fault in FAULTS.into_iter().filter(|fault| request.gives(*fault)) {
            let key = format!("faults.{}", fault.key);
            let value = resolved.iter().find(|(other, _)| *other == key).map(|(_, value)| value.clone());
            options = options.set(&key, value.or_else(|| Some(word(&fault.total(environment)))));
        }

        resolved.retain(|(key, _)| ["no_op", "fairness", "reduce"].contains(&key.as_str()));
        options.values.extend(resolved);
        options
    }

    /// The check of `protocol` with these options.
    pub(crate) fn check(&self, workspace: Workspace<'_>, protocol: &str) -> Result<CheckRequest, Error> {
        let head = format!("protocol = {}\n[[check]]\nname = {}\n", Value::from(protocol), Value::from(self.title()));
        let source = Source { name: "the command line".to_owned(), text: head + &self.keys()?, from_options: true };
        let check = spec::parse(source, workspace.catalogue)?.checks.swap_remove(0);
        Ok(match find_entry(workspace.catalogue, &check.instance.protocol) {
            Some(entry) => as_on_command_line(check, entry),
            None => check,
        })
    }

    /// The options as keys of a check in a spec, a line each.
    pub(crate) fn keys(&self) -> Result<String, Error> {
        let mut text = String::new();
        for param in &self.params {
            let no_value = || Error::Usage(format!("`-p {param}`: expected NAME=VALUE, such as `-p acceptors=5`"));
            let (name, value) = param.split_once('=').ok_or_else(no_value)?;
            text += &format!("params.{} = {}\n", Key::new(name.trim()), literal(value.trim()));
        }
        let lists = [("deviations", &self.deviations), ("assume", &self.assume)];
        for (key, names) in lists.into_iter().filter(|(_, names)| !names.is_empty()) {
            text += &format!("{key} = {}\n", names.iter().collect::<Value>());
        }
        for (key, value) in &self.values {
            let table = key.strip_prefix("faults.").and_then(|fault| budget_words::to_table(fault, value));
            text += &format!("{key} = {}\n", table.unwrap_or_else(|| literal(value)));
        }
        Ok(text)
    }

    /// What reports call the check.
    fn title(&self) -> String {
        let values = self.values.iter().map(|(key, value)| format!("{}={value}", key.trim_start_matches("faults.")));
        let words: Vec<String> =
            self.params.iter().chain(&self.deviations).chain(&self.assume).cloned().chain(values).collect();
        if words.is_empty() { CheckRequest::UNNAMED.to_owned() } else { words.join(" ") }
    }

    /// The command line of a check with these options that searches for some properties alone, or for all.
    pub(crate) fn command(&self, protocol: &str, properties: &[String]) -> String {
        let words = self.arguments(properties);
        let words = ["check", protocol].into_iter().chain(words.iter().map(String::as_str));
        format!("quorate{} {}", crate::program::load_of_program(), command_line(words))
    }

    /// The words of [`command`](Self::command) after the protocol.
    pub(crate) fn arguments(&self, properties: &[String]) -> Vec<String> {
        let mut words = Vec::new();
        for (option, values) in [("--deviation", &self.deviations), ("-p", &self.params), ("--assume", &self.assume)] {
            words.extend(values.iter().flat_map(|value| [option.to_owned(), value.clone()]));
        }
        for (key, value) in &self.values {
            let flag = if key == "time" { "timing" } else { key.trim_start_matches("faults.") };
            let short = key.strip_prefix("faults.").and_then(|fault| budget_words::from_table(fault, value));
            words.extend([format!("--{}", flag.replace('_', "-")), short.unwrap_or_else(|| value.clone())]);
        }
        words.extend(properties.iter().flat_map(|name| ["--property".to_owned(), name.clone()]));
        words.extend(self.keep_going.then(|| "--keep-going".to_owned()));
        words
    }

    /// How a user sets one key to the value that it has in `check`, to which these options belong. A check of a spec
    /// takes no options, so it gets the key.
    pub(crate) fn setting(&self, key: &str, check: &CheckRequest) -> Option<String> {
        // These options leave out the model's own network and time.
        let environment = &check.instance.environment;
        let given = self.values.iter().find(|(other, _)| other == key).map(|(_, value)| value.clone());
        let value = match key {
            "network" => word(&environment.network),
            "time" => given.or_else(|| Some(timing(environment.timing()?, true)))?,
            _ => given?,
        };

        let alone = Self::default().set(key, Some(value));
        match check.place {
            Some(_) => Some(alone.keys().ok()?.trim_end().to_owned()),
            None => Some(command_line(alone.arguments(&[]).iter().map(String::as_str))),
        }
    }

    pub(crate) fn deviations(&self) -> &[String] {
        &self.deviations
    }

    pub(crate) fn keeps_going(&self) -> bool {
        self.keep_going
    }

    /// The deviation, if exactly one is given without any other part of the instance.
    pub(super) fn only_deviation(&self) -> Option<&str> {
        let is_alone = self.params.is_empty() && self.assume.is_empty() && self.values.is_empty();
        self.deviations.first().filter(|_| is_alone && self.deviations.len() == 1).map(String::as_str)
    }

    /// The same options of `check`, with a default spelt out if they are a deviation alone. For that, the command line would
    /// choose an instance of its own.
    #[cfg(feature = "explorer")]
    pub(crate) fn without_recipe(mut self, check: &CheckRequest, entry: &dyn Entry) -> Self {
        let environment = &check.instance.environment;
        match self.only_deviation() {
            None => self,
            Some(_) if environment.has_nodes() => self.set("network", Some(word(&environment.network))),
            Some(_) => {
                let first = entry.parameters().into_iter().next();
                self.params.extend(first.map(|it| format!("{}={}", it.name, it.domain.default_value())));
                self
            }
        }
    }

    pub(crate) fn is_any_given(&self) -> bool {
        *self != Self::default()
    }
}

/// The environment of a check. If every node may crash there, it names the roles that a command line would spare.
fn with_named_crashes(check: &CheckRequest, entry: &dyn Entry) -> Environment {
    let mut environment = check.instance.environment.clone();
    if environment.crashes.of_roles.is_empty()
        && let Some(roles) = CrashRoles::of(check, entry)
    {
        environment.crashes.of_roles = roles.all();
    }
    environment
}

/// Formats a TOML value. Numbers, booleans and tables are unchanged, and anything else is quoted.
fn literal(text: &str) -> String {
    let bare = text.parse::<i64>().is_ok() || text == "true" || text == "false" || text.starts_with(['{', '[', '"']);
    if bare { text.to_owned() } else { Value::from(text).to_string() }
}

/// The value of a fault's option.
fn budget(fault: Fault, environment: &Environment, defaults: &Defaults) -> Option<String> {
    fault.read(environment, |setting| match setting {
        FaultSetting::Messages(losses) | FaultSetting::Saves(losses) => unless_default(losses),
        FaultSetting::Timers(losses) => {
            let is_usual = losses.total == defaults.timeouts_in(&environment.time) && losses.of_roles.is_empty();
            (!is_usual).then(|| unless_default(losses).unwrap_or_else(|| "0".to_owned()))
        }
        FaultSetting::Pauses(pauses) => unless_default(pauses),
        FaultSetting::Crashes(crashes) => unless_default(crashes),
        FaultSetting::Partitions(partitions) => unless_default(partitions),
    })
}

/// The option that gives a fault as an environment has it, unless a number and the crashing roles say all about it.
pub(crate) fn option_of_unusual(fault: Fault, environment: &Environment) -> Option<String> {
    let mut of_any_role = environment.clone();
    of_any_role.crashes.of_roles.clear();

    let value = |environment: &Environment| budget(fault, environment, &Defaults::default());
    value(&of_any_role).filter(|value| value.starts_with('{'))?;
    Some(format!("{} = {}", fault.key, value(environment)?))
}

/// An environment setting in spec syntax: its non-default fields, or just the number.
fn unless_default<T: Default + PartialEq + serde::Serialize>(value: &T) -> Option<String> {
    if *value == T::default() {
        return None;
    }
    let json = |value: &T| serde_json::to_value(value).unwrap_or_default();
    let usual = json(&T::default());
    let json = json(value);
    let serde_json::Value::Object(members) = &json else { return Some(word(value)) };
    let others = members.iter().filter(|(key, member)| *key != "total" && usual.get(*key) != Some(*member));
    let mut table: InlineTable = others.map(|(key, member)| (key.as_str(), toml(member))).collect();
    match members.get("total") {
        Some(total) if table.is_empty() => Some(plain(&toml(total))),
        Some(total) => {
            let rest = std::mem::take(&mut table);
            table.insert("total", toml(total));
            table.extend(rest);
            Some(table.to_string())
        }
        None => Some(table.to_string()),
    }
}

fn word(value: &impl serde::Serialize) -> String {
    plain(&toml(&serde_json::to_value(value).unwrap_or_default()))
}

/// Text without its quotes.
fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn toml(json: &serde_json::Value) -> Value {
    match json {
        serde_json::Value::Bool(flag) => (*flag).into(),
        serde_json::Value::Number(number) => number.as_i64().unwrap_or(i64::MAX).into(),
        serde_json::Value::String(text) => text.as_str().into(),
        serde_json::Value::Array(members) => Value::Array(members.iter().map(toml).collect()),
        serde_json::Value::Object(members) => {
            Value::InlineTable(members.iter().map(|(key, member)| (key.as_str(), toml(member))).collect())
        }
        serde_json::Value::Null => "".into(),
    }
}

/// The value of `--timing`, for a protocol whose default is `usual`.
fn time(time: &Time, usual: &Time) -> Option<String> {
    (time != usual).then(|| match time {
        Time::Asynchronous => "asynchronous".to_owned(),
        Time::Timed(bounds) => timing(bounds, *usual != Time::Asynchronous),
    })
}

/// With `is_complete`, the table has every key that would otherwise be taken from the protocol.
fn timing(&Timing { tick_ms, delay, clocks, choices }: &Timing, is_complete: bool) -> String {
    time_table(TimeTable {
        tick_ms: Some(tick_ms),
        delay: (is_complete || delay != Delay::default()).then_some(delay),
        clocks,
        choices: (is_complete || choices == Choosing::AtOnce).then_some(choices),
    })
}

/// The value of `--timing` that was given.
fn given_time(given: GivenTime) -> String {
    match given {
        GivenTime::Asynchronous => "asynchronous".to_owned(),
        GivenTime::Timed => "timed".to_owned(),
        GivenTime::Table(table) => time_table(table),
    }
}

fn time_table(TimeTable { tick_ms, delay, clocks, choices }: TimeTable) -> String {
    let mut table = InlineTable::new();
    table.insert("mode", "timed".into());
    table.extend(tick_ms.map(|tick_ms| ("tick_ms", Value::from(i64::from(tick_ms)))));
    table.extend(delay.map(|delay| ("delay", delay_value(delay))));

    match clocks {
        Clocks::Perfect => {}
        Clocks::Skewed { ticks } => drop(table.insert("skew", i64::from(ticks).into())),
        Clocks::Drifting { one_tick_in } => drop(table.insert("drift_one_in", i64::from(one_tick_in).into())),
    }
    table.extend(choices.map(|choices| ("choices", Value::from(word(&choices)))));
    table.to_string()
}

/// A delay as its upper bound, or as a table if that does not say all.
fn delay_value(Delay { at_least, at_most }: Delay) -> Value {
    if let (0, Some(at_most)) = (at_least, at_most) {
        return i64::from(at_most).into();
    }

    let bounds = [("at_least", Some(at_least)), ("at_most", at_most)];
    let bounds = bounds.into_iter().filter_map(|(key, bound)| Some((key, Value::from(i64::from(bound?)))));
    Value::InlineTable(bounds.collect())
}

/// The value of `--fairness`, if the check sets any level.
fn fairness(check: &CheckRequest) -> Option<String> {
    let set = Vec::from_iter(check.fairness.levels().map(|(class, level)| (class, level.word())));
    let words: BTreeSet<&str> = set.iter().map(|(_, word)| *word).collect();
    match set[..] {
        [] => None,
        [(_, word), ..] if set.len() == FairClass::ALL.len() && words.len() == 1 => Some(word.to_owned()),
        _ => {
            let table: InlineTable = set.iter().map(|(class, word)| (class.word(), Value::from(*word))).collect();
            Some(table.to_string())
        }
    }
}
