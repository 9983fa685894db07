//! A run as a JSON file.

use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use super::batch::Rounds;
use super::store::Store;

const VERSION: u32 = 1;
/// The models count sessions, leases and connections in a byte.
const STEPS_MAX: usize = 250;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File<S> {
    version: u32,
    store: String,
    scenario: String,
    steps: Vec<S>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Step<E, C> {
    Event(E),
    Command(C),
}

/// The steps of a run, each as a line of JSON.
pub(super) fn steps<S: Store>(events: &[S::Event], rounds: &Rounds<S>) -> serde_json::Result<Vec<String>> {
    let steps = (rounds.iter().enumerate())
        .flat_map(|(round, commands)| commands.iter().map(Step::Command).chain(events.get(round).map(Step::Event)));
    steps.map(|step| serde_json::to_string(&step)).collect()
}

/// The text of a trace. It has one step on each line, so that it is easy to edit.
pub(super) fn write(store: &str, scenario: &str, steps: &[String]) -> String {
    let header = format!(r#""version": {VERSION}, "store": "{store}", "scenario": "{scenario}""#);
    format!("{{{header}, \"steps\": [\n  {}\n]}}\n", steps.join(",\n  "))
}

/// Checks the header of a trace, and returns the name of its scenario.
pub(super) fn scenario(text: &str, store: &str) -> Result<String, String> {
    let file: File<IgnoredAny> = serde_json::from_str(text).map_err(|error| error.to_string())?;
    if file.version != VERSION {
        return Err(format!("the trace has version {}; this program reads version {VERSION}", file.version));
    }
    if file.store != store {
        return Err(format!("the trace is for `{}`, not for `{store}`", file.store));
    }
    if !(1..=STEPS_MAX).contains(&file.steps.len()) {
        return Err(format!("the trace has {} steps; expected 1 to {STEPS_MAX}", file.steps.len()));
    }
    Ok(file.scenario)
}

/// The events and commands of a trace.
pub(super) fn read<S: Store>(text: &str) -> Result<(Vec<S::Event>, Rounds<S>), String> {
    let file: File<Step<S::Event, S::Command>> = serde_json::from_str(text).map_err(|error| error.to_string())?;
    let mut events = Vec::new();
    let mut rounds = vec![Vec::new()];
    for step in file.steps {
        match step {
            Step::Command(command) => rounds[events.len()].push(command),
            Step::Event(event) => {
                events.push(event);
                rounds.push(Vec::new());
            }
        }
    }
    S::validate(&events)?;
    Ok((events, rounds))
}
