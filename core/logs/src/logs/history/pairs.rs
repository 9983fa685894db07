//! Reads the events of a history, and pairs each invocation with its completion.

use std::io::BufRead;

use rustc_hash::FxHashMap;

use super::edn::NOTATION;
use super::events::{Event, Phase, Problem, is_of_jepsen_logger};
use super::object::Object;
use crate::logs::error::LogError;
use crate::logs::spelling::is_same;
use crate::logs::text::fields::unwrapped;
use crate::logs::text::records::Records;

/// An invocation or a completion, with its line and its number.
pub(super) struct Placed {
    pub(super) event: Event,
    pub(super) line: usize,
    pub(super) number: usize,
}

/// An invocation, and its completion if there is one.
pub(super) type Pair = (Placed, Option<Placed>);

/// The records that are no calls of clients.
#[derive(Clone, Debug, Default)]
pub(super) struct Skipped {
    pub(super) count: usize,
    /// The line and the text.
    pub(super) first: Option<(usize, String)>,
}

impl Skipped {
    fn add(&mut self, line: usize, text: &str) {
        self.count += 1;
        self.first.get_or_insert_with(|| (line, text.lines().map(str::trim).collect::<Vec<_>>().join(" ")));
    }
}

/// The calls in some records of a file.
#[derive(Default)]
struct Pairing {
    pairs: Vec<Pair>,
    /// By process: the index of its open call.
    open: FxHashMap<String, usize>,
    skipped: Skipped,
    /// What is wrong with the latest record. That is an error once another one follows.
    damage: Option<LogError>,
}

/// The calls in the order of their invocations. There is at least one.
///
/// A `jepsen.log` also has the test's options and the analysis, which quote calls over many lines. So if Jepsen's loggers
/// have written calls, nothing else counts.
pub(super) fn read(object: Object, input: &mut dyn BufRead) -> Result<(Vec<Pair>, Skipped), LogError> {
    let mut records = Records::new(input, &NOTATION);
    let mut logged = Pairing::default();
    let mut all = Ok(Pairing::default());
    let mut is_log = false;
    for number in 0.. {
        let Some((line, text)) = records.next()? else { break };
        let text = unwrapped(&text);
        let is_logged = is_of_jepsen_logger(&text);
        // The loggers of a test also quote calls as maps, for instance in warnings.
        match is_logged.then(|| Event::of_columns(&text).transpose()).flatten() {
            Some(event) => logged.add(object, event.map(Some), &text, [line, number])?,
            None => logged.skipped.add(line, &text),
        }
        if logged.pairs.is_empty() {
            all = all.and_then(|mut all| all.add(object, Event::parse(&text), &text, [line, number]).map(|()| all));
        }
        drop(text);
        if is_logged && !is_log {
            is_log = true;
            records.keep_to_lines();
        }
        if let (Err(error), false) = (&all, is_log) {
            return Err(error.clone());
        }
    }
    let Pairing { pairs, skipped, damage, .. } = if logged.pairs.is_empty() { all? } else { logged };
    if pairs.is_empty() {
        let problem = "no call of a client; expected records with `process`, `type`, `f` and `value`".to_owned();
        return Err(damage.unwrap_or_else(|| error(skipped.first.map_or(1, |(line, _)| line), problem)));
    }
    Ok((pairs, skipped))
}

impl Pairing {
    fn add(
        &mut self,
        object: Object,
        event: Result<Option<Event>, Problem>,
        text: &str,
        [line, number]: [usize; 2],
    ) -> Result<(), LogError> {
        // Without a lost call the verdict could be wrong either way. The end of a history may be cut anywhere.
        self.damage.take().map_or(Ok(()), Err)?;
        let event = match event {
            Ok(event) => event.filter(|event| !self.is_of_nemesis(object, event)),
            Err(Problem::Content(problem)) => return Err(error(line, problem)),
            Err(Problem::Syntax(problem)) if is_closed(text) => return Err(error(line, problem)),
            Err(Problem::Syntax(problem)) => {
                self.damage = Some(error(line, problem));
                None
            }
        };
        let Some(event) = event else {
            self.skipped.add(line, text);
            return Ok(());
        };
        if event.phase == Phase::Invoke {
            // An earlier call of this process that is still open never returns.
            self.open.insert(event.process.clone(), self.pairs.len());
            self.pairs.push((Placed { event, line, number }, None));
            return Ok(());
        }
        let Event { process, function, key, .. } = &event;
        let pair = self.open.remove(process).map(|ix| &mut self.pairs[ix]);
        let Some((invocation, completion)) = pair.filter(|(invocation, _)| invocation.event.function == *function)
        else {
            return Err(error(line, format!("process {process} completes a `{function}` that it has not invoked")));
        };
        if let Some((invoked, key)) =
            invocation.event.key.as_ref().zip(key.as_ref()).filter(|(one, other)| one != other)
        {
            return Err(error(
                line,
                format!("process {process} completes a call of the key {key}, but invoked {invoked}"),
            ));
        }
        *completion = Some(Placed { event, line, number });
        Ok(())
    }

    /// A nemesis with any name has no number, and only reports what it does, which is no function of the object.
    fn is_of_nemesis(&self, object: Object, Event { process, phase, function, .. }: &Event) -> bool {
        *phase == Phase::Info
            && process.parse::<u64>().is_err()
            && !self.open.contains_key(process)
            && !object.functions().iter().any(|(name, _)| is_same(name, function))
    }
}

/// Whether a record ends like a whole one, so that it was not cut off.
fn is_closed(text: &str) -> bool {
    text.trim_end_matches([']', ')']).ends_with('}')
}

pub(super) fn error(number: usize, problem: String) -> LogError {
    LogError::Line { number, problem }
}
