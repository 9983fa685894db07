//! Network, fault budgets and time.

use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

use super::instance::{Shape, default_faults};
use super::reader::{Form, Node, Reader, Section, Words};
use super::{Mistake, Source, nearest};
use crate::cluster::{Entry, Instance};
use crate::model::{
    Budget, Choosing, Clocks, Crashes, Defaults, Delay, Environment, FAULTS, FaultOptions, FaultSetting,
    InFlightAcrossSides, InFlightAtCrash, Losses, NetworkKind, NoOpDelivery, Partitions, Pauses, Time, Timing,
    WithinSteps,
};
use crate::sort::Arrange;

const NETWORKS: &Words<NetworkKind> =
    &[("unordered", NetworkKind::Unordered), ("duplicating", NetworkKind::Duplicating), ("fifo", NetworkKind::Fifo)];
const NO_OPS: &Words<NoOpDelivery> = &[("wait", NoOpDelivery::Wait), ("consume", NoOpDelivery::Consume)];
const IN_FLIGHT: &Words<InFlightAtCrash> = &[("kept", InFlightAtCrash::Kept), ("lost", InFlightAtCrash::Lost)];

const WITHIN_STEPS: &Words<WithinSteps> =
    &[("never", WithinSteps::Never), ("saves", WithinSteps::Saves), ("messages", WithinSteps::Messages)];

const ACROSS_SIDES: &Words<InFlightAcrossSides> =
    &[("kept", InFlightAcrossSides::Kept), ("lost", InFlightAcrossSides::Lost)];

/// The keys of the table `faults`, as messages and audits list them: the fields of an environment come first.
pub(crate) static FAULT_KEYS: LazyLock<Vec<&str>> = LazyLock::new(|| {
    let mut faults = FAULTS;
    faults.arrange_by_key(|fault| {
        let mut environment = Environment::default();
        fault.allow_once(&mut environment);
        environment.fault_options() != FaultOptions::default()
    });
    faults.map(|fault| fault.key).to_vec()
});

const LOSS_KEYS: &[&str] = &["total", "of"];
const CRASH_KEYS: &[&str] = &["total", "at_once", "of", "restart", "in_flight", "within_steps"];
const PAUSE_KEYS: &[&str] = &["total", "of", "resume", "longest"];
const TIMES: &Words<bool> = &[("asynchronous", false), ("timed", true)];
const TIME_KEYS: &[&str] = &["mode", "tick_ms", "delay", "skew", "drift_one_in", "choices"];

const CHOICES: &Words<Choosing> = &[("any-time", Choosing::AnyTime), ("at-once", Choosing::AtOnce)];
const DELAY_KEYS: &[&str] = &["at_least", "at_most"];
const PARTITION_KEYS: &[&str] = &["total", "of", "sides", "heal", "in_flight", "one_way", "links", "cut", "longest"];

/// The bounds that a check takes from its model. A reader of the spec does not see them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Inherited {
    time: bool,
    timeouts: bool,
    /// Those of a model that has no use for the environment.
    own_bounds: bool,
}

impl Inherited {
    pub(crate) fn is_nothing(&self) -> bool {
        *self == Self::default()
    }

    pub(crate) fn has_time(self) -> bool {
        self.time
    }

    pub(crate) fn has_timeouts(self) -> bool {
        self.timeouts
    }

    /// Whether a spec or a command line has set the early timeouts. A check that was made from a run has neither.
    pub(crate) fn are_timeouts_chosen(self) -> bool {
        !self.is_nothing() && !self.timeouts
    }

    pub(crate) fn has_own_bounds(self) -> bool {
        self.own_bounds
    }
}

/// What [`read`] takes from the model.
pub(super) fn inherited(check: &Section<'_>, shape: Option<&Shape>) -> Inherited {
    let time = match (shape.map(|shape| &shape.defaults.time), check.get("time")) {
        (Some(Time::Timed(usual)), Some(own)) => usual.delay != Delay::default() && own.entry("delay").is_none(),
        (Some(Time::Timed(_)), None) => true,
        _ => false,
    };
    let timeouts = check.get("faults").and_then(|faults| faults.entry("timeouts")).is_none();
    Inherited { time, timeouts, own_bounds: true }
}

/// Reads the environment of a check. `shape` is `None` if the instance is invalid, and role names are then not
/// validated.
pub(super) fn read(reader: &mut Reader, check: &Section<'_>, shape: Option<&Shape>) -> Environment {
    let (network, defaults) = shape.map(|shape| (shape.network, shape.defaults.clone())).unwrap_or_default();
    let roles = shape.map(|shape| &shape.roles[..]);
    let time = check.get("time").map_or_else(|| defaults.time.clone(), |node| time(reader, node, &defaults.time));
    let mut environment = Defaults { time, ..defaults }.applied_to(Environment { network, ..Environment::default() });
    if let Some(network) = check.get("network").and_then(|node| reader.word(node, "network", NETWORKS)) {
        environment.network = network;
    }
    if let Some(no_op) = check.get("no_op").and_then(|node| reader.word(node, "value of `no_op`:", NO_OPS)) {
        environment.no_op = no_op;
    }
    match with_default_faults(environment.clone(), shape.and_then(|shape| shape.faults.as_ref()), roles) {
        Ok(with_defaults) => environment = with_defaults,
        Err(Mistake { wrong, expected, .. }) => reader.wrong(&check.span, wrong, expected),
    }
    with_faults(environment, reader, check.get("faults"), roles)
}

/// The environment of a check that says nothing about it.
pub(crate) fn declared_environment(entry: &dyn Entry, instance: &Instance) -> Result<Environment, String> {
    let (network, roles) = entry.shape(instance)?;
    let roles: Vec<_> = roles.into_iter().map(|(role, _)| role).collect();
    let environment =
        entry.internals().advice.defaults(instance).applied_to(Environment { network, ..Environment::default() });
    with_default_faults(environment, default_faults(entry, instance).as_ref(), Some(&roles))
        .map_err(|mistake| format!("{}; {}", mistake.wrong, mistake.expected))
}

/// A model's own table has no place in the spec, so another reader collects its mistakes.
fn with_default_faults(
    environment: Environment,
    faults: Option<&Node>,
    roles: Option<&[&'static str]>,
) -> Result<Environment, Mistake> {
    let read = Reader::new(Source::file("", "")).and_then(|(mut reader, _)| {
        let environment = with_faults(environment, &mut reader, faults, roles);
        reader.finish(Some(environment))
    });
    read.map_err(|mut all| {
        let first = all.mistakes.swap_remove(0);
        let near = first.nearest.as_ref().map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
        Mistake { wrong: format!("in the model's default faults: {}{near}", first.wrong), ..first }
    })
}

/// Replaces each fault that the table names, with all its options.
fn with_faults(
    mut environment: Environment,
    reader: &mut Reader,
    faults: Option<&Node>,
    roles: Option<&[&'static str]>,
) -> Environment {
    let Some(faults) = faults.and_then(|node| reader.section(node, &FAULT_KEYS)) else { return environment };
    for fault in FAULTS {
        let Some(node) = faults.get(fault.key) else { continue };
        fault.change(&mut environment, |setting| match setting {
            FaultSetting::Messages(setting) | FaultSetting::Saves(setting) | FaultSetting::Timers(setting) => {
                *setting = budgeted(reader, node, LOSS_KEYS, roles);
            }
            FaultSetting::Crashes(setting) => *setting = crashes(reader, node, roles),
            FaultSetting::Pauses(setting) => *setting = pauses(reader, node, roles),
            FaultSetting::Partitions(setting) => *setting = partitions(reader, node, roles),
        });
    }
    if let Some(crashes) = faults.get("crashes") {
        let points = crashes.entry("within_steps");
        let points = points.and_then(|node| reader.word(node, "value of `within_steps`:", WITHIN_STEPS));
        environment = environment.with_crashes_within(points.unwrap_or_default());
    }
    let Some(partitions) = faults.get("partitions") else { return environment };
    let of_partitions = |key| partitions.entry(key);
    environment.with_fault_options(|options| {
        options.one_way = of_partitions("one_way").and_then(|node| reader.flag(node)).unwrap_or_default();
        options.links = of_partitions("links").and_then(|node| ticks(reader, node, 1, u16::MAX.into()));
        options.cut = of_partitions("cut").map(|node| cut(reader, node)).unwrap_or_default();
        options.longest_partition = of_partitions("longest").and_then(|node| ticks(reader, node, 1, u16::MAX.into()));
    })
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
    Crashes { total, at_once, of_roles, restart, in_flight: in_flight.unwrap_or_default() }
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
    }
}

/// Reads the entries of a named cut. The cluster resolves their names.
fn cut(reader: &mut Reader, node: &Node) -> Vec<String> {
    if matches!(&node.form, Form::List(nodes) if nodes.is_empty()) {
        reader.wrong(&node.span, "`cut` is empty", "links such as \"server0 <-> server1\"");
    }
    reader.list(node).iter().filter_map(|entry| reader.text(entry).map(str::to_owned)).collect()
}

/// Reads the time mode: a keyword or a table. What it leaves out is as in `usual`, the protocol's default.
fn time(reader: &mut Reader, node: &Node, usual: &Time) -> Time {
    let mut timing = if let Time::Timed(timing) = usual { timing.clone() } else { Timing::default() };
    if !matches!(node.form, Form::Section(_)) {
        let timed = reader.word(node, "value of `time`:", TIMES);
        return if timed == Some(true) { Time::Timed(timing) } else { Time::Asynchronous };
    }
    let Some(section) = reader.section(node, TIME_KEYS) else { return Time::default() };
    let mode = section.required(reader, "mode", "`time`");
    let timed = mode.and_then(|node| reader.word(node, "mode of time", TIMES));
    let usual_delay_ms = timing.delay.at_most.map(|ticks| u64::from(ticks) * u64::from(timing.tick_ms));
    if let Some(tick_ms) = section.get("tick_ms").and_then(|node| ticks(reader, node, 1, u32::MAX)) {
        timing.tick_ms = tick_ms;
    }
    if let Some(node) = section.get("delay") {
        timing.delay = delay(reader, node);
    } else if let Some(ms) = usual_delay_ms {
        timing.delay.at_most = ms.div_ceil(timing.tick_ms.into()).try_into().ok();
        if timing.delay.at_most.is_none() {
            let problem = format!("the model's delay of {ms} ms is more than {} ticks", u8::MAX);
            reader.wrong(&node.span, problem, "a larger `tick_ms`, or a `delay`");
        }
    }
    let skew = section.get("skew").and_then(|node| ticks(reader, node, 1, u8::MAX.into()));
    let drift = section.get("drift_one_in").and_then(|node| ticks(reader, node, 2, u16::MAX.into()));
    timing.clocks = match (skew, drift) {
        (Some(_), Some(_)) => {
            reader.wrong(&node.span, "`skew` and `drift_one_in` exclude each other", "one of the two");
            Clocks::Perfect
        }
        (Some(skew), None) => Clocks::Skewed { ticks: skew as u8 },
        (None, Some(drift)) => Clocks::Drifting { one_tick_in: drift as u16 },
        (None, None) => Clocks::Perfect,
    };
    if let Some(node) = section.get("choices") {
        timing.choices = reader.word(node, "value of `choices`:", CHOICES).unwrap_or_default();
    }
    if timed == Some(false)
        && let Some(key) = TIME_KEYS[1..].iter().find(|key| section.get(key).is_some())
    {
        reader.wrong(&node.span, format!("asynchronous time has no `{key}`"), "`mode = \"timed\"`");
    }
    if timed == Some(true) { Time::Timed(timing) } else { Time::Asynchronous }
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
