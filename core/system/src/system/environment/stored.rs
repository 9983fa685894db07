//! How do traces, codes, reports, checkpoints and shares write an [`Environment`](super::Environment)?
//!
//! The stored form has no member for some settings, and lists them in `assume`, after the protocol's assumptions:
//!
//! ```text
//! "assume": ["few-down", "crashes between saves", "faults {\"one_way\":true}"]
//! ```
//!
//! Checkpoints compare this JSON, codes contain it, and shares hash the `Debug` text. So the names and the order of the
//! types and fields here must not change, and a new setting must be omitted where it has its default.

use std::fmt::Debug;

use serde::{Deserialize, Serialize};

use super::{
    Breadth, Budget, Edition, InFlightAcrossSides, InFlightAtCrash, Interpretation, LookAhead, Losses, NetworkKind,
    NoOpDelivery, Pauses, Time, WithinSteps, is_default,
};

/// Starts the entry of `assume` that holds the [`Options`], as JSON.
const OPTIONS_PREFIX: &str = "faults ";

/// The entries of `assume` that say where a crash may come. The default has none.
const CRASH_POINTS: [(WithinSteps, &str); 4] = [
    (WithinSteps::Never, "crashes only between steps"),
    (WithinSteps::LateSaves, "crashes within steps only before late saves"),
    (WithinSteps::Saves, "crashes between saves"),
    (WithinSteps::Messages, "crashes between saves and messages"),
];

/// The entries of `assume` that say what happens to the messages to a crashed node. The member `in_flight` says only
/// whether all of them are lost.
const IN_FLIGHT: [(InFlightAtCrash, &str); 2] = [
    (InFlightAtCrash::Kept, "messages wait for a crashed node"),
    (InFlightAtCrash::Either, "a crash may lose messages"),
];

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Environment {
    network: NetworkKind,
    no_op: NoOpDelivery,
    loss: Losses,
    duplicates: Losses,
    #[serde(default, skip_serializing_if = "is_default")]
    corruptions: Losses,
    crashes: Crashes,
    #[serde(default, skip_serializing_if = "is_default")]
    lost_saves: Losses,
    #[serde(default, skip_serializing_if = "is_default")]
    torn_saves: Losses,
    #[serde(default, skip_serializing_if = "is_default")]
    pauses: Pauses,
    #[serde(default, skip_serializing_if = "is_default")]
    partitions: Partitions,
    #[serde(default, skip_serializing_if = "is_default")]
    assume: Vec<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    time: Time,
}

#[derive(Debug, Serialize, Deserialize)]
struct Crashes {
    total: Budget,
    at_once: Budget,
    #[serde(default, rename = "of")]
    of_roles: Vec<String>,
    restart: bool,
    in_flight: InFlightAtCrash,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Partitions {
    total: Budget,
    #[serde(default, rename = "of")]
    of_roles: Vec<String>,
    sides: u8,
    heal: bool,
    in_flight: InFlightAcrossSides,
}

impl Default for Partitions {
    fn default() -> Self {
        let super::Partitions { total, of_roles, sides, heal, in_flight, .. } = super::Partitions::default();
        Self { total, of_roles, sides, heal, in_flight }
    }
}

/// The settings that share one entry of `assume`.
#[derive(Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Options {
    #[serde(skip_serializing_if = "is_default")]
    one_way: bool,
    #[serde(skip_serializing_if = "is_default")]
    links: Option<u32>,
    #[serde(skip_serializing_if = "is_default")]
    cut: Vec<String>,
    #[serde(skip_serializing_if = "is_default")]
    longest_partition: Option<u32>,
    #[serde(skip_serializing_if = "is_default")]
    failed_saves: Losses,
    #[serde(skip_serializing_if = "is_default")]
    power_failures: Losses,
    #[serde(skip_serializing_if = "is_default")]
    timeouts: Losses,
    #[serde(skip_serializing_if = "is_default")]
    look_ahead: LookAhead,
    #[serde(skip_serializing_if = "is_default")]
    late: Option<u32>,
    #[serde(skip_serializing_if = "is_default")]
    no_late_losses: bool,
    #[serde(skip_serializing_if = "is_default")]
    subject: usize,
    #[serde(skip_serializing_if = "is_default")]
    edition: Edition,
    #[serde(skip_serializing_if = "is_default")]
    no_nodes: bool,
    #[serde(skip_serializing_if = "is_default")]
    interrupts_late_saves: bool,
    #[serde(skip_serializing_if = "is_default")]
    tested_assumptions: Vec<String>,
    #[serde(skip_serializing_if = "is_default")]
    has_all_steps: bool,
    #[serde(skip_serializing_if = "is_default")]
    interrupted_starts: u32,
    #[serde(skip_serializing_if = "is_default")]
    orders_only_connections: bool,
}

impl super::Environment {
    /// What reports list beside a verdict: the protocol's assumptions, and what the check states about crashes.
    pub fn reported_assumptions(&self) -> Vec<String> {
        let crash_points = CRASH_POINTS.iter().filter(|it| it.0 == self.crashes.within_steps).map(|it| it.1);
        let in_flight = IN_FLIGHT.iter().filter(|it| it.0 == self.crashes.in_flight).map(|it| it.1);
        self.assume.iter().cloned().chain(crash_points.chain(in_flight).map(str::to_owned)).collect()
    }

    /// The stored form, whose `Debug` text is the same in every release.
    pub fn for_digest(&self) -> impl Debug {
        Environment::from(self.clone())
    }
}

impl From<super::Environment> for Environment {
    fn from(environment: super::Environment) -> Self {
        let mut assume = environment.reported_assumptions();

        // The patterns name every field, so a new setting does not compile until it is stored.
        let super::Environment {
            network,
            orders_only_connections,
            no_op,
            loss,
            duplicates,
            corruptions,
            crashes,
            lost_saves,
            torn_saves,
            failed_saves,
            power_failures,
            pauses,
            partitions,
            timeouts,
            assume: _,
            tested_assumptions,
            time,
            interpretation:
                Interpretation { look_ahead, late, no_late_losses, breadth, interrupted_starts, subject, edition, no_nodes },
        } = environment;

        let super::Crashes { total, at_once, of_roles, restart, in_flight, within_steps: _ } = crashes;
        let in_flight = if in_flight == InFlightAtCrash::Lost { in_flight } else { InFlightAtCrash::Kept };
        let crashes = Crashes { total, at_once, of_roles, restart, in_flight };

        let super::Partitions { total, of_roles, sides, heal, in_flight, one_way, links, cut, longest } = partitions;
        let partitions = Partitions { total, of_roles, sides, heal, in_flight };

        let options = Options {
            one_way,
            links,
            cut,
            longest_partition: longest,
            failed_saves,
            power_failures,
            timeouts,
            look_ahead,
            late,
            no_late_losses,
            subject,
            edition,
            no_nodes,
            interrupts_late_saves: breadth == Breadth::LateEffects,
            tested_assumptions,
            has_all_steps: breadth == Breadth::All,
            interrupted_starts,
            orders_only_connections,
        };
        if !is_default(&options) {
            assume.push(OPTIONS_PREFIX.to_owned() + &serde_json::to_string(&options).expect("options are plain data"));
        }

        Self {
            network,
            no_op,
            loss,
            duplicates,
            corruptions,
            crashes,
            lost_saves,
            torn_saves,
            pauses,
            partitions,
            assume,
            time,
        }
    }
}

impl From<Environment> for super::Environment {
    fn from(stored: Environment) -> Self {
        let mut assume = Vec::new();
        let mut within_steps = WithinSteps::default();
        let mut in_flight =
            Some(stored.crashes.in_flight).filter(|it| *it == InFlightAtCrash::Lost).unwrap_or_default();
        let mut options = Options::default();
        for entry in stored.assume {
            if let Some(found) = options_in(&entry) {
                options = found;
            } else if let Some((points, _)) = CRASH_POINTS.iter().find(|(_, text)| *text == entry) {
                within_steps = *points;
            } else if let Some((stated, _)) = IN_FLIGHT.iter().find(|(_, text)| *text == entry) {
                in_flight = *stated;
            } else {
                // A malformed entry ends here too, and is refused as an unknown assumption.
                assume.push(entry);
            }
        }

        let Crashes { total, at_once, of_roles, restart, in_flight: _ } = stored.crashes;
        let crashes = super::Crashes { total, at_once, of_roles, restart, in_flight, within_steps };

        let Partitions { total, of_roles, sides, heal, in_flight } = stored.partitions;
        let Options { one_way, links, cut, longest_partition: longest, .. } = options;
        let partitions = super::Partitions { total, of_roles, sides, heal, in_flight, one_way, links, cut, longest };

        let breadth = match options {
            Options { has_all_steps: true, .. } => Breadth::All,
            Options { interrupts_late_saves: true, .. } => Breadth::LateEffects,
            _ => Breadth::First,
        };
        let Options { look_ahead, late, no_late_losses, interrupted_starts, subject, edition, no_nodes, .. } = options;
        Self {
            network: stored.network,
            orders_only_connections: options.orders_only_connections,
            no_op: stored.no_op,
            loss: stored.loss,
            duplicates: stored.duplicates,
            corruptions: stored.corruptions,
            crashes,
            lost_saves: stored.lost_saves,
            torn_saves: stored.torn_saves,
            failed_saves: options.failed_saves,
            power_failures: options.power_failures,
            pauses: stored.pauses,
            partitions,
            timeouts: options.timeouts,
            assume,
            tested_assumptions: options.tested_assumptions,
            time: stored.time,
            interpretation: Interpretation {
                look_ahead,
                late,
                no_late_losses,
                breadth,
                interrupted_starts,
                subject,
                edition,
                no_nodes,
            },
        }
    }
}

fn options_in(entry: &str) -> Option<Options> {
    serde_json::from_str(entry.strip_prefix(OPTIONS_PREFIX)?).ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::{Breadth, Budget, Edition, Environment, InFlightAtCrash, LookAhead, WithinSteps};

    #[test]
    fn settings_without_a_member_are_stored_after_the_assumptions() {
        let mut environment = Environment { assume: vec!["few-down".to_owned()], ..Environment::default() };
        environment.crashes.within_steps = WithinSteps::Saves;
        environment.partitions.one_way = true;
        environment.partitions.links = Some(2);
        environment.partitions.cut = vec!["a -> b".to_owned()];
        environment.partitions.longest = Some(3);
        environment.failed_saves.total = Budget::AtMost(4);
        environment.power_failures.total = Budget::AtMost(5);
        environment.timeouts.total = Budget::Unlimited;
        environment.interpretation.look_ahead = LookAhead::Loops;
        environment.interpretation.late = Some(7);
        environment.interpretation.no_late_losses = true;
        environment.interpretation.subject = 6;
        environment.interpretation.edition = Edition::FormerCalls;
        environment.interpretation.no_nodes = true;
        environment.interpretation.breadth = Breadth::LateEffects;

        let options = concat!(
            r#"faults {"one_way":true,"links":2,"cut":["a -> b"],"longest_partition":3,"#,
            r#""failed_saves":{"total":4,"of":[]},"power_failures":{"total":5,"of":[]},"#,
            r#""timeouts":{"total":"unlimited","of":[]},"#,
            r#""look_ahead":"loops","late":7,"no_late_losses":true,"subject":6,"edition":"former-calls","no_nodes":true,"#,
            r#""interrupts_late_saves":true}"#,
        );
        let mut stored = json!(Environment::default());
        stored["assume"] = json!(["few-down", "crashes between saves", options]);

        assert_eq!(json!(environment), stored);
        assert_eq!(serde_json::from_value::<Environment>(stored).unwrap(), environment);
    }

    #[test]
    fn what_a_check_states_about_crashes_is_stored() {
        use InFlightAtCrash::{Either, Kept, Lost, Unstated};

        for (in_flight, member) in [(Unstated, "kept"), (Either, "kept"), (Kept, "kept"), (Lost, "lost")] {
            let mut environment = Environment { orders_only_connections: true, ..Environment::default() };
            environment.crashes.in_flight = in_flight;
            environment.crashes.within_steps = WithinSteps::LateSaves;
            environment.interpretation.breadth = Breadth::All;
            environment.interpretation.interrupted_starts = 2;

            assert_eq!(json!(environment)["crashes"]["in_flight"], member);
            assert_eq!(serde_json::from_value::<Environment>(json!(environment)).unwrap(), environment);
        }
    }

    #[test]
    fn malformed_options_are_read_as_an_assumption() {
        let mut stored = json!(Environment::default());
        stored["assume"] = json!([r#"faults {"floods":1}"#]);

        assert_eq!(serde_json::from_value::<Environment>(stored).unwrap().assume, [r#"faults {"floods":1}"#]);
    }
}
