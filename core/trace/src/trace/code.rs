//! A trace as a short code that can be pasted: `q1:…`.
//!
//! ```text
//! "q1:" base64url( length u16, instance and property as JSON, steps: (mark u16, turn u8)*, CRC-32 of all before )
//! ```
//!
//! The JSON has only the settings that differ from the defaults. A step's `mark` is a hash of its action's text. Its
//! `turn` resolves collisions: it is the index among the enabled actions with that mark. So a code does not depend on
//! the order of transitions, and a protocol change is detected at the first missing step, except for a collision once
//! in several thousand cases. A code contains no states. Replay it to get them.
//!
//! If a model has several initial states, the JSON also has the mark and the turn of the one in which the run starts.
//! If a check has changed the fairness, it has those levels: the same steps may be no counterexample without them.

use std::collections::BTreeMap;

use base64::Engine;
use base64::alphabet::URL_SAFE;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use indexmap::IndexMap;
use quorate_cluster::cluster::{Entry, Instance};
use quorate_cluster::model::Environment;
use quorate_cluster::renamed::stored_entry;
use quorate_search::engine::{Ending, Path};
use quorate_system::system::{Action, Explain, FairClass, FairnessOverride, Level, Successors, Word};
use serde_json::{Map, Value as Json, json};
use thiserror::Error;

use super::Trace;
use super::analysis::contrast::path_of;
use super::read::what;
use super::written::Written;

/// The prefix of every code.
pub const PREFIX: &str = "q1:";

/// Why a string is not a valid code.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum CodeError {
    /// The prefix is missing.
    #[error("not a code: a code begins with `{PREFIX}`")]
    NoCode,
    /// It contains an invalid character.
    #[error("`{0}` is not allowed in a code; check for line breaks or quotes")]
    Letter(char),
    /// The checksum does not match.
    #[error("the code's checksum does not match; it may be truncated or mistyped")]
    Checksum,
    /// The checksum matches, but the content is malformed.
    #[error("the code is malformed or from another version of quorate: {0}")]
    Content(String),
}

/// A decoded trace code.
#[derive(Clone, Debug, PartialEq)]
pub struct Code {
    /// The instance that produced the trace.
    pub instance: Instance,
    /// The name of the property.
    pub property: String,
    /// What its check assumes in the place of the fairness that the properties declare.
    pub fairness: FairnessOverride,
    /// Mark and turn of the initial state. Without them it is the first one.
    start: Option<(u16, u8)>,
    /// Mark and turn of each step.
    steps: Vec<(u16, u8)>,
}

/// A step of a code that cannot be replayed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Astray {
    /// The step, counted from 1.
    pub step: usize,
    /// The actions enabled at that point.
    pub enabled: Vec<Action>,
}

impl Code {
    /// The code of a path.
    pub fn of(system: &dyn Explain, path: &Path, instance: &Instance, property: &str) -> Self {
        let initial = system.initial();
        let start_ix = initial.iter().position(|state| path.states.first() == Some(state));
        let start = start_ix.filter(|_| initial.len() > 1).map(|ix| with_turn(&start_marks(system, &initial), ix));

        let step = |(state, index): (&[Word], usize)| with_turn(&marks(system, state), index);
        let states = path.states.iter().map(AsRef::as_ref);
        let steps = states.zip(path.steps.iter().copied()).map(step).collect();

        let card = system.properties().iter().find(|card| card.name == property);
        let fairness = match (card, path.ending) {
            (Some(card), Ending::Loop { fairness, .. } | Ending::Stop { fairness }) => {
                FairnessOverride::between(card.fairness, fairness)
            }
            _ => FairnessOverride::default(),
        };
        Self { instance: instance.clone(), property: property.to_owned(), fairness, start, steps }
    }

    /// The code of the initial state of an instance, without steps or a property.
    pub fn at_start(instance: &Instance) -> Self {
        let fairness = FairnessOverride::default();
        Self { instance: instance.clone(), property: String::new(), fairness, start: None, steps: Vec::new() }
    }

    /// The same run in a check with this fairness.
    #[must_use]
    pub fn with_fairness(self, fairness: FairnessOverride) -> Self {
        Self { fairness, ..self }
    }

    /// The text of [`at_start`](Self::at_start).
    pub fn of_start(instance: &Instance) -> String {
        Self::at_start(instance).text()
    }

    /// Encodes a trace by replaying it as far as possible.
    ///
    /// # Errors
    /// If the protocol is not in the catalogue, or the instance cannot be built.
    pub fn of_trace(trace: &Trace, catalogue: &[&dyn Entry]) -> Result<String, String> {
        let protocol = &trace.instance.protocol;
        let entry = stored_entry(catalogue, protocol);
        let entry = entry.ok_or_else(|| format!("the catalogue has no protocol `{protocol}`"))?;
        let system = entry.build(&trace.instance)?;
        let start = system.initial().into_iter().next().ok_or("the model has no initial state")?;
        let mut path = Path { states: vec![start], steps: Vec::new(), ending: Ending::Found };
        // Where several transitions have one action, not every one may allow the rest of the trace.
        path = path_of(&*system, trace).unwrap_or(path);
        let mut successors = Successors::default();
        for step in &trace.steps[path.steps.len()..] {
            let Some(here) = path.states.last().cloned() else { break };
            let wanted = super::format::json(&step.action);
            system.successors(&here, &mut successors);
            let actions = system.actions(&here, successors.len());
            let Some(index) = actions.iter().position(|action| super::format::json(action) == wanted) else { break };
            let mut next = here;
            successors.iter().nth(index).expect("the index is below the count").apply(&mut next);
            path.states.push(next);
            path.steps.push(index);
        }
        let mut code = Self::of(&*system, &path, &trace.instance, &trace.property);
        // Keep the steps that no longer apply, so that replaying the code reports where it diverges.
        code.steps.extend(trace.steps[path.steps.len()..].iter().map(|step| (mark(&step.action), 0)));
        Ok(code.text())
    }

    /// Number of steps.
    pub fn step_count(&self) -> usize {
        self.steps.len()
    }

    /// Replays the code in `system`.
    ///
    /// # Errors
    /// If a step is not possible.
    pub fn follow(&self, system: &dyn Explain) -> Result<Path, Astray> {
        let (path, astray) = self.follow_far(system);
        astray.map_or(Ok(path), Err)
    }

    /// Replays as many steps as possible. Also returns the first step that is not enabled, if any.
    pub fn follow_far(&self, system: &dyn Explain) -> (Path, Option<Astray>) {
        self.follow_while(system, &|| true)
    }

    /// Like [`follow_far`](Self::follow_far), but the path ends early once `should_continue` returns `false`.
    pub fn follow_while(&self, system: &dyn Explain, should_continue: &dyn Fn() -> bool) -> (Path, Option<Astray>) {
        let initial = system.initial();
        let start_ix = match self.start {
            Some(start) => place_of(&start_marks(system, &initial), start),
            None => Some(0),
        };
        let start = initial.into_iter().nth(start_ix.unwrap_or_default());
        let mut path = Path { states: start.into_iter().collect(), steps: Vec::new(), ending: Ending::Found };
        if start_ix.is_none() {
            // The same steps from another state would be another run.
            return (path, Some(Astray { step: 1, enabled: Vec::new() }));
        }

        for (ix, (mark, turn)) in self.steps.iter().enumerate().take_while(|_| should_continue()) {
            let Some(here) = path.states.last().cloned() else {
                return (path, Some(Astray { step: ix + 1, enabled: Vec::new() }));
            };
            let marks = marks(system, &here);
            let former = |index| {
                system.report_internals().former.former_action(&here, index).map(|action| self::mark(&action.written()))
            };
            let place = |has_mark: &dyn Fn(&usize) -> bool| (0..marks.len()).filter(has_mark).nth(usize::from(*turn));
            let index =
                place(&|index| marks[*index] == *mark).or_else(|| place(&|index| former(*index) == Some(*mark)));
            let Some(index) = index else {
                return (path, Some(Astray { step: ix + 1, enabled: actions(system, &here) }));
            };
            let mut successors = Successors::default();
            system.successors(&here, &mut successors);
            let mut next = here;
            successors.iter().nth(index).expect("the index is below the count").apply(&mut next);
            path.states.push(next);
            path.steps.push(index);
        }
        (path, None)
    }

    /// The text that [`parse`](Self::parse) reads.
    pub fn text(&self) -> String {
        let mut header = json!({ "i": overrides(&self.instance), "p": self.property });
        if let Some(start) = self.start {
            header["s"] = json!(start);
        }
        let levels = BTreeMap::from_iter(self.fairness.levels());
        if !levels.is_empty() {
            header["f"] = json!(levels);
        }
        let header = header.to_string();
        let mut bytes = (header.len() as u16).to_be_bytes().to_vec();
        bytes.extend(header.as_bytes());
        for (mark, turn) in &self.steps {
            bytes.extend(mark.to_be_bytes());
            bytes.push(*turn);
        }
        bytes.extend(crc32fast::hash(&bytes).to_be_bytes());
        format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(bytes))
    }

    /// Reads the text of a code.
    ///
    /// # Errors
    /// See [`CodeError`].
    #[inline] // As `Trace::parse`.
    pub fn parse(text: &str) -> Result<Self, CodeError> {
        let text = text.trim().strip_prefix(PREFIX).ok_or(CodeError::NoCode)?;
        let bytes = from_base64(text)?;
        let (content, sum) = bytes.split_last_chunk::<4>().ok_or(CodeError::Checksum)?;
        if crc32fast::hash(content).to_be_bytes() != *sum {
            return Err(CodeError::Checksum);
        }
        let wrong = |why: &str| CodeError::Content(why.to_owned());
        let (length, rest) = content.split_first_chunk::<2>().ok_or_else(|| wrong("it is empty"))?;
        let length = usize::from(u16::from_be_bytes(*length));
        let (header, steps) = rest.split_at_checked(length).ok_or_else(|| wrong("its header is truncated"))?;
        let header: Json = serde_json::from_slice(header).map_err(|error| wrong(&error.to_string()))?;
        let property = header["p"].as_str().ok_or_else(|| wrong("it names no property"))?.to_owned();
        let (steps, rest) = steps.as_chunks();
        let read = Vec::from_iter(steps.iter().map(|&[high, low, last]| (u16::from_be_bytes([high, low]), last)));
        if !rest.is_empty() {
            return Err(wrong("its last step is truncated"));
        }
        let instance =
            serde_json::from_str(&with_defaults(&header["i"]).to_string()).map_err(|error| wrong(&what(&error)))?;
        let start = serde_json::from_value(header["s"].clone()).map_err(|_| wrong("its start is malformed"))?;
        let levels: Option<BTreeMap<FairClass, Level>> =
            serde_json::from_value(header["f"].clone()).map_err(|_| wrong("its fairness is malformed"))?;
        Ok(Self { instance, property, fairness: levels.into_iter().flatten().collect(), start, steps: read })
    }
}

fn actions(system: &dyn Explain, state: &[Word]) -> Vec<Action> {
    let mut successors = Successors::default();
    system.successors(state, &mut successors);
    system.actions(state, successors.len()).written()
}

fn marks(system: &dyn Explain, state: &[Word]) -> Vec<u16> {
    let mut successors = Successors::default();
    system.successors(state, &mut successors);

    // Global actions have no values to normalise, and there may be hundreds of partitions.
    let of = |action: Action| if action.nodes().is_empty() { mark(&action) } else { mark(&action.written()) };
    system.actions(state, successors.len()).into_iter().map(of).collect()
}

fn mark(action: &Action) -> u16 {
    mark_of_text(&action.exact_text())
}

fn start_marks(system: &dyn Explain, initial: &[Box<[Word]>]) -> Vec<u16> {
    initial.iter().map(|state| mark_of_text(&super::format::json(&system.snapshot(state)).to_string())).collect()
}

fn mark_of_text(text: &str) -> u16 {
    (crc32fast::hash(text.as_bytes()) & 0xffff) as u16
}

/// The mark with this index, and its turn among the equal ones.
fn with_turn(marks: &[u16], index: usize) -> (u16, u8) {
    let mark = marks[index];
    (mark, marks[..index].iter().filter(|other| **other == mark).count() as u8)
}

/// The reverse of [`with_turn`].
fn place_of(marks: &[u16], (mark, turn): (u16, u8)) -> Option<usize> {
    (0..marks.len()).filter(|index| marks[*index] == mark).nth(turn.into())
}

/// The default instance.
fn default_instance() -> Json {
    let default_instance = Instance {
        protocol: String::new(),
        params: IndexMap::new(),
        deviations: Vec::new(),
        environment: Environment::default(),
    };
    super::format::json(&default_instance)
}

/// The settings of an instance that differ from the defaults.
fn overrides(instance: &Instance) -> Json {
    fn differing(json: &Json, defaults: &Json) -> Option<Json> {
        match (json, defaults) {
            (json, defaults) if json == defaults => None,
            (Json::Object(members), Json::Object(defaults)) => {
                let member = |(key, value): (&String, &Json)| {
                    let differing = differing(value, defaults.get(key).unwrap_or(&Json::Null))?;
                    Some((key.clone(), differing))
                };
                Some(Json::Object(members.iter().filter_map(member).collect()))
            }
            (json, _) => Some(json.clone()),
        }
    }
    differing(&super::format::json(instance), &default_instance()).unwrap_or_else(|| Json::Object(Map::new()))
}

/// Applies `overrides` to the default instance.
fn with_defaults(overrides: &Json) -> Json {
    fn put(onto: &mut Json, overrides: &Json) {
        match (onto, overrides) {
            (Json::Object(members), Json::Object(overrides)) => {
                for (key, value) in overrides {
                    put(members.entry(key.clone()).or_insert(Json::Null), value);
                }
            }
            (onto, overrides) => overrides.clone_into(onto),
        }
    }
    let mut whole = default_instance();
    put(&mut whole, overrides);
    whole
}

fn from_base64(text: &str) -> Result<Vec<u8>, CodeError> {
    // The library reports a byte, but the message needs the whole character.
    if let Some(invalid) = text.chars().find(|character| !URL_SAFE.as_str().contains(*character)) {
        return Err(CodeError::Letter(invalid));
    }
    // With valid characters, only a truncated code or a mistyped last character fails to decode.
    URL_SAFE_NO_PAD.decode(text).map_err(|_| CodeError::Checksum)
}

#[cfg(test)]
mod tests {
    use super::super::script::{instance, lease};
    use super::*;

    /// Written by the encoder of the first release. Never regenerate it.
    const STORED: &str = "q1:AHx7ImkiOnsicHJvdG9jb2wiOiJ0d28tcGhhc2UtY29tbWl0IiwiZGV2aWF0aW9ucyI6WyJuby1wcmVwYXJlZC1\
        sb2ciXSwiZW52aXJvbm1lbnQiOnsiY3Jhc2hlcyI6eyJ0b3RhbCI6MX19fSwicCI6ImFncmVlbWVudCJ9QLYA94EA-\
        mwAL3gAcfcAnL8AejQArOYAVDUAp34AhBsAsvqq0A";

    #[test]
    fn stored_code_still_opens() {
        let code = Code::parse(STORED).unwrap();
        assert_eq!((code.instance.protocol.as_str(), code.property.as_str()), ("two-phase-commit", "agreement"));
        assert_eq!(code.step_count(), 11);
        assert_eq!(code.steps[8], (mark(&Action::Crash { node: "participant0".to_owned() }), 0));
        assert_eq!(code.text(), STORED);
    }

    #[test]
    fn every_truncation_is_rejected() {
        for end in PREFIX.len()..STORED.len() {
            assert_eq!(Code::parse(&STORED[..end]), Err(CodeError::Checksum), "{end} characters");
        }
    }

    #[test]
    fn invalid_character_is_named() {
        for invalid in ['=', '+', '/', '…'] {
            assert_eq!(Code::parse(&format!("{STORED}{invalid}")), Err(CodeError::Letter(invalid)));
        }
    }

    #[test]
    fn a_code_is_read_and_followed() {
        let system = lease();
        let code = Code::of(&system, &system.path(), &instance(), "one-holder");
        let text = code.text();
        assert!(text.len() < 260, "{} {text}", text.len());
        let read = Code::parse(&text).unwrap();
        assert_eq!((&read, read.step_count()), (&code, 7));
        assert_eq!(read.follow(&system), Ok(system.path()));
    }

    #[test]
    fn a_code_keeps_its_fairness() {
        let fairness = FairnessOverride::from_iter([(FairClass::Restarts, Level::Nothing)]);
        let text = Code::at_start(&instance()).with_fairness(fairness).text();
        assert_eq!(Code::parse(&text).unwrap().fairness, fairness);
    }

    #[test]
    fn steps_match_in_any_order_and_missing_ones_are_reported() {
        let system = lease();
        let code = Code::of(&system, &system.path(), &instance(), "one-holder");
        let crash = Action::Crash { node: "client0".to_owned() };
        let wider = (0..7).fold(lease(), |system, state_ix| system.or(state_ix, crash.clone()));
        assert_eq!(code.follow(&wider).unwrap().states, system.path().states);
        let astray = code.follow(&lease().without(4)).unwrap_err();
        assert_eq!((astray.step, astray.enabled), (5, Vec::new()));
    }

    #[test]
    fn invalid_codes_are_rejected_with_a_reason() {
        let text = Code::of(&lease(), &lease().path(), &instance(), "one-holder").text();
        assert_eq!(Code::parse("lease"), Err(CodeError::NoCode));
        assert_eq!(Code::parse(&text[..text.len() - 3]), Err(CodeError::Checksum));
        assert_eq!(Code::parse(&text.replacen('e', "f", 1)), Err(CodeError::Checksum));
        assert_eq!(Code::parse(&format!("{text} x")), Err(CodeError::Letter(' ')));
        assert_eq!(Code::parse(&format!(" {text}\n")).map(|code| code.step_count()), Ok(7));
        let empty = format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(crc32fast::hash(&[]).to_be_bytes()));
        assert_eq!(Code::parse(&empty), Err(CodeError::Content("it is empty".to_owned())));
    }
}
