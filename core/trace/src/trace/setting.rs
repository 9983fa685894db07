//! Describes the instance of a trace in one sentence.

use quorate_cluster::cluster::Instance;
use quorate_cluster::model::{
    Budget, Choosing, Clocks, Crashes, Delay, Environment, FAULTS, Fault, FaultSetting, InFlightAcrossSides,
    InFlightAtCrash, NetworkKind, NoOpDelivery, Partitions, Pauses, Timing, WithinSteps,
};

const NO_FAULTS: &str = "no faults";

/// Protocol, parameters, deviations, network and faults, in words.
pub fn setting(instance: &Instance) -> String {
    parts_of_setting(instance).join("; ")
}

/// The [`setting`] of a run with forged messages. They are faults of the model, so the environment does not list them.
pub(in crate::trace) fn setting_with_forgery(instance: &Instance) -> String {
    let mut parts = parts_of_setting(instance);
    parts.retain(|part| part != NO_FAULTS);
    parts.join("; ") + "; Byzantine nodes"
}

fn parts_of_setting(instance: &Instance) -> Vec<String> {
    let mut parts = vec![instance.protocol.clone()];
    let params: Vec<_> = instance.params.iter().map(|(name, value)| format!("{name} = {value}")).collect();
    if !params.is_empty() {
        parts[0] += &format!(" with {}", params.join(", "));
    }
    parts.extend(circumstances(instance));
    parts
}

/// The parts of the [`setting`] after the protocol and its parameters.
pub fn circumstances(instance: &Instance) -> Vec<String> {
    let mut parts = Vec::new();
    match instance.deviations.as_slice() {
        [] => {}
        [deviation] => parts.push(format!("deviation {deviation}")),
        several => parts.push(format!("deviations {}", several.join(", "))),
    }
    if !instance.environment.has_nodes() {
        return parts;
    }

    parts.push(network(&instance.environment));
    parts.extend(timing(&instance.environment));
    parts.extend(faults(&instance.environment));
    let assumptions = &instance.environment.assume;
    if !assumptions.is_empty() {
        parts.push(format!("assuming {}", assumptions.join(", ")));
    }
    parts
}

fn network(environment: &Environment) -> String {
    let network = match environment.network {
        NetworkKind::Unordered => "unordered network",
        NetworkKind::Duplicating => "unordered network that may deliver a message repeatedly",
        NetworkKind::Fifo if environment.orders_only_connections => "FIFO connections",
        NetworkKind::Fifo => "FIFO network",
    };
    match environment.no_op {
        NoOpDelivery::Wait => network.to_owned(),
        NoOpDelivery::Consume => format!("{network}, which consumes messages that change nothing"),
    }
}

/// Describes the time model.
pub fn time(environment: &Environment) -> String {
    timing(environment).unwrap_or_else(|| "asynchronous time: any delay, and a timer may fire at any moment".to_owned())
}

/// Describes the time model. `None` for the default, asynchronous time.
pub(crate) fn timing(environment: &Environment) -> Option<String> {
    let Timing { tick_ms, delay, clocks, choices } = environment.timing()?;
    let delay = match *delay {
        Delay { at_least: 0, at_most: None } => "messages take any time".to_owned(),
        Delay { at_least, at_most: None } => format!("messages take {at_least} ticks or more"),
        Delay { at_least, at_most: Some(at_most) } => format!("messages take {at_least} to {at_most} ticks"),
    };
    let clocks = match *clocks {
        Clocks::Perfect => "perfect clocks".to_owned(),
        Clocks::Skewed { ticks } => format!("clocks at most {ticks} ticks apart"),
        Clocks::Drifting { one_tick_in } => format!("clocks that gain or lose 1 tick in {one_tick_in}"),
    };
    let choices = match *choices {
        Choosing::AnyTime => "",
        Choosing::AtOnce => ", choices made at once",
    };
    Some(format!("time in ticks of {tick_ms} ms, {delay}, {clocks}{choices}"))
}

fn faults(environment: &Environment) -> Vec<String> {
    let details = |setting: FaultSetting<'_>| match setting {
        FaultSetting::Messages(losses) => to(&losses.of_roles),
        FaultSetting::Saves(losses) | FaultSetting::Timers(losses) => of(&losses.of_roles),
        FaultSetting::Crashes(crashes) => crash_details(crashes),
        FaultSetting::Pauses(pauses) => pause_details(pauses),
        FaultSetting::Partitions(partitions) => partition_details(partitions),
    };
    let text = |fault: &Fault| Some(budget(fault.total(environment), fault.nouns)? + &fault.read(environment, details));
    let mut faults: Vec<String> = FAULTS.iter().filter_map(text).collect();
    if faults.is_empty() {
        faults.push(NO_FAULTS.to_owned());
    }
    faults
}

/// `None` for a budget of 0.
fn budget(budget: Budget, [one, several]: [&str; 2]) -> Option<String> {
    match budget {
        Budget::AtMost(0) => None,
        Budget::AtMost(1) => Some(format!("at most 1 {one}")),
        Budget::AtMost(bound) => Some(format!("at most {bound} {several}")),
        Budget::Unlimited => Some(format!("any number of {several}")),
    }
}

fn to(roles: &[String]) -> String {
    if roles.is_empty() { String::new() } else { format!(" to {}", roles.join(", ")) }
}

fn of(roles: &[String]) -> String {
    if roles.is_empty() { String::new() } else { format!(" of {}", roles.join(", ")) }
}

fn pause_details(pauses: &Pauses) -> String {
    let bound = match pauses.longest {
        _ if !pauses.resume => ", permanent".to_owned(),
        Some(longest) => format!(" of at most {longest} ticks"),
        None => String::new(),
    };
    of(&pauses.of_roles) + &bound
}

fn partition_details(partitions: &Partitions) -> String {
    let mut text = of(&partitions.of_roles);
    if partitions.sides > 2 {
        text += &format!(" into {} sides", partitions.sides);
    }
    if let Some(links) = partitions.links.and_then(|most| budget(Budget::AtMost(most), ["link", "links"])) {
        text += &format!(", cutting {links}");
    }
    if !partitions.cut.is_empty() {
        text += &format!(", cutting {}", partitions.cut.join(" and "));
    }
    if partitions.one_way {
        text += ", one way";
    }
    if let Some(ticks) = partitions.longest.and_then(|most| budget(Budget::AtMost(most), ["tick", "ticks"])) {
        text += &format!(", for {ticks}");
    }
    if !partitions.heal {
        text += ", permanent";
    }
    if partitions.in_flight == InFlightAcrossSides::Lost {
        let has_sides = partitions.links.is_none() && !partitions.one_way && partitions.cut.is_empty();
        text += if has_sides { ", messages between sides are lost" } else { ", messages on cut links are lost" };
    }
    text
}

fn crash_details(crashes: &Crashes) -> String {
    let mut text = of(&crashes.of_roles);
    if let Some(bound) = crashes.at_once.bound() {
        text += &format!(", {bound} at once");
    }
    if !crashes.restart {
        text += ", no restart";
    }
    text += match crashes.within_steps {
        WithinSteps::Unstated => "",
        WithinSteps::Never => ", only between steps",
        WithinSteps::LateSaves => ", within a step only before a late save",
        WithinSteps::Saves => ", within a step only before a save",
        WithinSteps::Messages => ", also between the saves and messages of a step",
    };
    text += match crashes.in_flight {
        InFlightAtCrash::Unstated => "",
        InFlightAtCrash::Either => ", messages to crashed nodes may be lost",
        InFlightAtCrash::Kept => ", messages wait for crashed nodes",
        InFlightAtCrash::Lost => ", messages to crashed nodes are lost",
    };
    text
}

#[cfg(test)]
mod tests {
    use indexmap::IndexMap;
    use quorate_cluster::model::{Losses, ParamValue, Time};

    use super::*;

    #[test]
    fn every_setting_is_described() {
        let plain = Instance {
            protocol: "paxos".to_owned(),
            params: IndexMap::new(),
            deviations: Vec::new(),
            environment: Environment::default(),
        };
        assert_eq!(setting(&plain), "paxos; unordered network; no faults");
        let faulty = Instance {
            params: IndexMap::from([("acceptors".to_owned(), ParamValue::Count(3))]),
            deviations: vec!["forget-promise".to_owned(), "vote-twice".to_owned()],
            environment: Environment {
                network: NetworkKind::Fifo,
                no_op: NoOpDelivery::Consume,
                loss: Losses { total: Budget::AtMost(1), of_roles: vec!["acceptor".to_owned()] },
                duplicates: Losses { total: Budget::Unlimited, of_roles: Vec::new() },
                crashes: Crashes {
                    total: Budget::AtMost(2),
                    at_once: Budget::AtMost(1),
                    of_roles: vec!["acceptor".to_owned(), "proposer".to_owned()],
                    restart: false,
                    in_flight: InFlightAtCrash::Lost,
                    within_steps: WithinSteps::Saves,
                },
                assume: vec!["few-down".to_owned()],
                corruptions: Losses { total: Budget::AtMost(1), of_roles: vec!["learner".to_owned()] },
                lost_saves: Losses { total: Budget::AtMost(1), of_roles: Vec::new() },
                torn_saves: Losses { total: Budget::AtMost(2), of_roles: vec!["acceptor".to_owned()] },
                pauses: Pauses {
                    total: Budget::AtMost(1),
                    of_roles: vec!["proposer".to_owned()],
                    resume: false,
                    longest: None,
                },
                partitions: Partitions {
                    total: Budget::AtMost(2),
                    of_roles: vec!["acceptor".to_owned()],
                    sides: 3,
                    heal: false,
                    in_flight: InFlightAcrossSides::Lost,
                    ..Partitions::default()
                },
                time: Time::Timed(Timing {
                    tick_ms: 10,
                    delay: Delay { at_least: 1, at_most: Some(3) },
                    clocks: Clocks::Skewed { ticks: 2 },
                    choices: Choosing::AtOnce,
                }),
                ..Environment::default()
            },
            ..plain
        };
        assert_eq!(
            setting(&faulty),
            "paxos with acceptors = 3; deviations forget-promise, vote-twice; FIFO network, which \
             consumes messages that change nothing; time in ticks of 10 ms, messages take 1 to 3 ticks, clocks at most 2 \
             ticks apart, choices made at once; at most 1 lost message to acceptor; any number of duplicated \
             messages; at most 1 corrupted message to learner; at most 2 crashes of acceptor, proposer, 1 at once, no \
             restart, within a step only before a save, messages to crashed nodes are lost; at most 1 lost save; at most 2 torn saves of acceptor; at most 1 \
             pause of proposer, permanent; at most 2 partitions of acceptor into 3 sides, permanent, messages between sides are \
             lost; assuming few-down"
        );
    }
}
