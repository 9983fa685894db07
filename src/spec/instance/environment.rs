//! Reads the network, the faults and the time that a check or a model gives.

use std::sync::LazyLock;

use quorate_core::model::{
    Budget, Choosing, Clocks, Crashes, Delay, Environment, FAULTS, FaultSetting, InFlightAcrossSides, InFlightAtCrash,
    Losses, NetworkKind, NoOpDelivery, Partitions, Pauses, WithinSteps,
};

use super::given::{GivenFaults, GivenTime, TimeTable};
use crate::spec::nearest;
use crate::spec::reader::{Form, Node, Reader, Section, Words};

pub(super) const NETWORKS: &Words<NetworkKind> =
    &[("unordered", NetworkKind::Unordered), ("duplicating", NetworkKind::Duplicating), ("fifo", NetworkKind::Fifo)];
pub(super) const NO_OPS: &Words<NoOpDelivery> = &[("wait", NoOpDelivery::Wait), ("consume", NoOpDelivery::Consume)];
const IN_FLIGHT: &Words<InFlightAtCrash> =
    &[("either", InFlightAtCrash::Either), ("kept", InFlightAtCrash::Kept), ("lost", InFlightAtCrash::Lost)];

const WITHIN_STEPS: &Words<WithinSteps> = &[
    ("never", WithinSteps::Never),
    ("late-saves", WithinSteps::LateSaves),
    ("saves", WithinSteps::Saves),
    ("messages", WithinSteps::Messages),
];

const ACROSS_SIDES: &Words<InFlightAcrossSides> =
    &[("kept", InFlightAcrossSides::Kept), ("lost", InFlightAcrossSides::Lost)];

/// The faults that messages and audits list after all others.
const LISTED_LAST: [&str; 3] = ["failed_saves", "power_failures", "timeouts"];

/// The keys of the table `faults`, as messages and audits list them.
pub(crate) static FAULT_KEYS: LazyLock<Vec<&str>> = LazyLock::new(|| {
    let others = FAULTS.iter().map(|fault| fault.key).filter(|key| !LISTED_LAST.contains(key));
    others.chain(LISTED_LAST).collect()
});

const LOSS_KEYS: &[&str] = &["total", "of"];
const CRASH_KEYS: &[&str] = &["total", "at_once", "of", "restart", "in_flight", "within_steps"];
const PAUSE_KEYS: &[&str] = &["total", "of", "resume", "longest"];
const TIMES: &Words<bool> = &[("asynchronous", false), ("timed", true)];
const TIME_KEYS: &[&str] = &["mode", "tick_ms", "delay", "skew", "drift_one_in", "choices"];

const CHOICES: &Words<Choosing> = &[("any-time", Choosing::AnyTime), ("at-once", Choosing::AtOnce)];
const DELAY_KEYS: &[&str] = &["at_least", "at_most"];
const PARTITION_KEYS: &[&str] = &["total", "of", "sides", "heal", "in_flight", "one_way", "links", "cut", "longest"];

/// Reads the table `faults`. Without `roles`, the names of roles are not validated.
pub(super) fn given_faults(reader: &mut Reader, node: &Node, roles: Option<&[&'static str]>) -> GivenFaults {
    let Some(faults) = reader.section(node, &FAULT_KEYS) else { return GivenFaults::default() };

    let mut settings = Environment::default();
    for fault in FAULTS {
        let Some(node) = faults.get(fault.key) else { continue };
        fault.change(&mut settings, |setting| match setting {
            FaultSetting::Messages(setting) | FaultSetting::Saves(setting) | FaultSetting::Timers(setting) => {
                *setting = budgeted(reader, node, LOSS_KEYS, roles);
            }
            FaultSetting::Crashes(setting) => *setting = crashes(reader, node, roles),
            FaultSetting::Pauses(setting) => *setting = pauses(reader, node, roles),
            FaultSetting::Partitions(setting) => *setting = partitions(reader, node, roles),
        });
    }

    GivenFaults::of(settings, |fault| faults.get(fault.key).is_some())
}

/// Reads a budget, or a table with `total`, `of` and other `keys`.
fn budgeted(reader: &mut Reader, node: &Node, keys: &'static [&str], roles: Option<&[&'static str]>) -> Losses {
    if let Form::Text(word) = &node.form
        && let Some(role) = roles.and_then(|roles| nearest(word, roles.iter().copied()))
    {
        let example = format!("to limit the fault to a role, write a table: `{{ total = 1, of = [{role:?}] }}`");
        reader.wrong(&node.span, "expected a budget, found a role", example);
        return Losses::default();
    }
    if !matches!(node.form, Form::Section(_)) {
        return Losses { total: budget(reader, node).unwrap_or_default(), of_roles: Vec::new() };
    }
    let Some(section) = reader.section(node, keys) else { return Losses::default() };
    let total = section.required(reader, "total", "this budget").and_then(|node| budget(reader, node));
    Losses { total: total.unwrap_or_default(), of_roles: of_roles(reader, &section, roles) }
}

fn crashes(reader: &mut Reader, node: &Node, roles: Option<&[&'static str]>) -> Crashes {
    let Losses { total, of_roles } = budgeted(reader, node, CRASH_KEYS, roles);
    let at_once = node.entry("at_once").and_then(|node| budget(reader, node)).unwrap_or(Budget::Unlimited);
    let restart = node.entry("restart").and_then(|node| reader.flag(node)).unwrap_or(true);
    let in_flight = node.entry("in_flight").and_then(|node| reader.word(node, "value of `in_flight`:", IN_FLIGHT));
    let points =
        node.entry("within_steps").and_then(|node| reader.word(node, "value of `within_steps`:", WITHIN_STEPS));
    Crashes {
        total,
        at_once,
        of_roles,
        restart,
        in_flight: in_flight.unwrap_or_default(),
        within_steps: points.unwrap_or_default(),
    }
}

fn pauses(reader: &mut Reader, node: &Node, roles: Option<&[&'static str]>) -> Pauses {
    let Losses { total, of_roles } = budgeted(reader, node, PAUSE_KEYS, roles);
    let resume = node.entry("resume").and_then(|node| reader.flag(node)).unwrap_or(true);
    Pauses { total, of_roles, resume, longest: node.entry("longest").and_then(|node| ticks(reader, node, 0, u32::MAX)) }
}

fn partitions(reader: &mut Reader, node: &Node, roles: Option<&[&'static str]>) -> Partitions {
    let Losses { total, of_roles } = budgeted(reader, node, PARTITION_KEYS, roles);
    let sides = node.entry("sides").and_then(|node| Some((reader.count(node, u8::MAX.into())? as u8, &node.span)));
    if let Some((sides @ ..2, span)) = sides {
        reader.wrong(span, format!("{sides} is out of bounds"), "2 or more sides");
    }
    let heal = node.entry("heal").and_then(|node| reader.flag(node)).unwrap_or(true);
    let in_flight = node.entry("in_flight").and_then(|node| reader.word(node, "value of `in_flight`:", ACROSS_SIDES));
    Partitions {
        total,
        of_roles,
        sides: sides.map_or(2, |(sides, _)| sides),
        heal,
        in_flight: in_flight.unwrap_or_default(),
        one_way: node.entry("one_way").and_then(|node| reader.flag(node)).unwrap_or_default(),
        links: node.entry("links").and_then(|node| ticks(reader, node, 1, u16::MAX.into())),
        cut: node.entry("cut").map(|node| cut(reader, node)).unwrap_or_default(),
        longest: node.entry("longest").and_then(|node| ticks(reader, node, 1, u16::MAX.into())),
    }
}

/// Reads the entries of a named cut. The cluster resolves their names.
fn cut(reader: &mut Reader, node: &Node) -> Vec<String> {
    if matches!(&node.form, Form::List(nodes) if nodes.is_empty()) {
        reader.wrong(&node.span, "`cut` is empty", "links such as \"server0 <-> server1\"");
    }
    reader.list(node).iter().filter_map(|entry| reader.text(entry).map(str::to_owned)).collect()
}

/// Reads the time: a keyword or a table.
pub(super) fn given_time(reader: &mut Reader, node: &Node) -> GivenTime {
    if !matches!(node.form, Form::Section(_)) {
        let is_timed = reader.word(node, "value of `time`:", TIMES);
        return if is_timed == Some(true) { GivenTime::Timed } else { GivenTime::Asynchronous };
    }

    let Some(section) = reader.section(node, TIME_KEYS) else { return GivenTime::Asynchronous };
    // Only timed mode has other keys, so these imply it.
    let has_bounds = TIME_KEYS[1..].iter().any(|key| section.get(key).is_some());
    let is_timed = if has_bounds && section.get("mode").is_none() {
        Some(true)
    } else {
        section.required(reader, "mode", "`time`").and_then(|node| reader.word(node, "mode of time", TIMES))
    };
    let table = TimeTable {
        tick_ms: section.get("tick_ms").and_then(|node| ticks(reader, node, 1, u32::MAX)),
        delay: section.get("delay").map(|node| delay(reader, node)),
        clocks: clocks(reader, &section, node),
        choices: section.get("choices").and_then(|node| reader.word(node, "value of `choices`:", CHOICES)),
    };

    if is_timed == Some(false)
        && let Some(key) = TIME_KEYS[1..].iter().find(|key| section.get(key).is_some())
    {
        reader.wrong(&node.span, format!("asynchronous time has no `{key}`"), "`mode = \"timed\"`");
    }
    if is_timed == Some(true) { GivenTime::Table(table) } else { GivenTime::Asynchronous }
}

/// Reads the skew or the drift in the table at `node`.
fn clocks(reader: &mut Reader, section: &Section<'_>, node: &Node) -> Clocks {
    let skew = section.get("skew").and_then(|node| ticks(reader, node, 1, u8::MAX.into()));
    let drift = section.get("drift_one_in").and_then(|node| ticks(reader, node, 2, u16::MAX.into()));

    match (skew, drift) {
        (Some(_), Some(_)) => {
            reader.wrong(&node.span, "`skew` and `drift_one_in` exclude each other", "one of the two");
            Clocks::Perfect
        }
        (Some(skew), None) => Clocks::Skewed { ticks: skew as u8 },
        (None, Some(drift)) => Clocks::Drifting { one_tick_in: drift as u16 },
        (None, None) => Clocks::Perfect,
    }
}

/// Reads the message delay: a maximum in ticks, or a table.
fn delay(reader: &mut Reader, node: &Node) -> Delay {
    if !matches!(node.form, Form::Section(_)) {
        return Delay { at_least: 0, at_most: ticks(reader, node, 0, u8::MAX.into()).map(|ticks| ticks as u8) };
    }
    let Some(section) = reader.section(node, DELAY_KEYS) else { return Delay::default() };
    let mut bound = |key| section.get(key).and_then(|node| ticks(reader, node, 0, u8::MAX.into()));
    let at_least = bound("at_least").unwrap_or(0) as u8;
    let at_most = bound("at_most").map(|ticks| ticks as u8);
    if at_most.is_some_and(|at_most| at_most < at_least) {
        reader.wrong(&node.span, "`at_most` is less than `at_least`", "at least as much");
    }
    Delay { at_least, at_most }
}

/// A number of ticks or links within bounds.
fn ticks(reader: &mut Reader, node: &Node, least: u32, most: u32) -> Option<u32> {
    let count = reader.count(node, most.into())? as u32;
    if count < least {
        reader.wrong(&node.span, format!("{count} is out of bounds"), format!("{least} or more"));
    }
    (count >= least).then_some(count)
}

fn budget(reader: &mut Reader, node: &Node) -> Option<Budget> {
    match &node.form {
        Form::Whole(_) => return reader.count(node, u64::from(u32::MAX)).map(|count| Budget::AtMost(count as u32)),
        Form::Text(text) if text == "unlimited" => return Some(Budget::Unlimited),
        Form::Text(text) if nearest(text, ["unlimited"]).is_some() => {
            reader.unknown(&node.span, "budget", text, ["unlimited"]);
        }
        _ => reader.wrong_type(node, "a whole number, \"unlimited\" or a table"),
    }
    None
}

fn of_roles(reader: &mut Reader, section: &Section<'_>, roles: Option<&[&'static str]>) -> Vec<String> {
    match (section.get("of"), roles) {
        (Some(node), Some(roles)) => {
            if matches!(&node.form, Form::List(nodes) if nodes.is_empty()) {
                reader.wrong(&node.span, "`of` is empty", "leave it out to mean all roles");
            }
            reader.names(node, "role", roles)
        }
        (_, None) | (None, _) => Vec::new(),
    }
}
