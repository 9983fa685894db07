//! A history: the calls of each key.

use std::io::BufRead;

use indexmap::IndexMap;
use rustc_hash::FxHashMap;
use serde::Serialize;
use serde_json::Value as Json;

use super::events::{Event, Phase, Problem};
use super::object::{Effect, Function, Object, Value, Values, text};
use crate::logs::line::LogError;
use crate::logs::mapping::translate::word;
use crate::logs::text::fields::unwrapped;
use crate::logs::text::records::Records;

/// The calls that clients made to an [`Object`].
#[derive(Clone, Debug)]
pub struct History {
    /// By key, in the order of invocation. Without the calls that cannot matter.
    pub(super) keys: IndexMap<Option<String>, Vec<Call>>,
    pub(super) values: Values,
    pub(super) initial: Value,
    call_count: usize,
    skipped: usize,
    first_skipped: Option<(usize, String)>,
}

/// One call.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Call {
    /// The process that made it.
    pub process: String,
    /// The function and its arguments: `cas 1 2`.
    pub operation: String,
    /// What it returned: the value of a read, or `ok`. `None` if that is unknown.
    pub answer: Option<String>,
    /// The line of its invocation.
    pub invoked: usize,
    /// The line of its completion; `None` if it may take effect at any later time.
    pub returned: Option<usize>,
    /// The numbers of both events in the history, because a line may have several.
    #[serde(skip)]
    pub(super) span: (usize, Option<usize>),
    #[serde(skip)]
    pub(super) effect: Effect,
}

/// An invocation or a completion, with its line and its number.
struct Placed {
    event: Event,
    line: usize,
    number: usize,
}

/// An invocation, and its completion if there is one.
type Pair = (Placed, Option<Placed>);

impl History {
    /// Reads a history whose lines are in the order of time.
    ///
    /// # Errors
    /// If a line other than the last is damaged, a call does not fit the object, or there is no call.
    pub fn read(object: Object, input: &mut dyn BufRead) -> Result<Self, LogError> {
        let (keys, values) = (IndexMap::new(), Values::new(object));
        let mut history = Self { keys, values, initial: Values::NIL, call_count: 0, skipped: 0, first_skipped: None };
        let mut pairs = history.pairs(input)?;
        let function = |placed: &Placed| {
            word("function", &placed.event.function, object.functions()).map_err(|problem| error(placed.line, problem))
        };
        let functions = pairs.iter().map(|(invocation, _)| function(invocation)).collect::<Result<Vec<_>, _>>()?;
        let has_tuples =
            pairs.iter().zip(&functions).any(|((invocation, _), function)| shows_tuple(&invocation.event, *function));
        for ((invocation, completion), function) in pairs.iter_mut().zip(functions) {
            if completion.as_ref().is_some_and(|one| one.event.phase == Phase::Fail) {
                continue;
            }
            let mut success = completion.as_mut().filter(|one| one.event.phase == Phase::Ok);
            if has_tuples {
                split_tuple(invocation)?;
                success.iter_mut().filter(|_| function == Function::Read).try_for_each(|one| split_tuple(one))?;
            }
            history.add(function, invocation, success.as_deref())?;
        }
        history.call_count = pairs.len();
        Ok(history)
    }

    fn pairs(&mut self, input: &mut dyn BufRead) -> Result<Vec<Pair>, LogError> {
        let (mut pairs, mut open) = (Vec::<Pair>::new(), FxHashMap::default());
        let (mut records, mut damage) = (Records::new(input)?, None);
        for number in 0.. {
            let Some((line, text)) = records.next()? else { break };
            // Without a lost call the verdict could be wrong either way. The end of a history may be cut anywhere.
            damage.take().map_or(Ok(()), Err)?;
            let event = match Event::parse(&unwrapped(&text)) {
                Ok(event) => event,
                Err(Problem::Content(problem)) => return Err(error(line, problem)),
                Err(Problem::Syntax(problem)) if text.ends_with('}') => return Err(error(line, problem)),
                Err(Problem::Syntax(problem)) => {
                    damage = Some(error(line, problem));
                    None
                }
            };
            let Some(event) = event else {
                self.skipped += 1;
                self.first_skipped.get_or_insert_with(|| (line, text.into_owned()));
                continue;
            };
            if event.phase == Phase::Invoke {
                // An earlier call of this process that is still open never returns.
                open.insert(event.process.clone(), pairs.len());
                pairs.push((Placed { event, line, number }, None));
                continue;
            }
            let pair = open.remove(&event.process).map(|ix| &mut pairs[ix]);
            let Some((_, completion)) = pair.filter(|(invocation, _)| invocation.event.function == event.function)
            else {
                let Event { process, function, .. } = event;
                return Err(error(line, format!("process {process} completes a `{function}` that it has not invoked")));
            };
            *completion = Some(Placed { event, line, number });
        }
        if pairs.is_empty() {
            let problem = "no call; expected lines with `process`, `type`, `f` and `value`".to_owned();
            return Err(
                damage.unwrap_or_else(|| error(self.first_skipped.as_ref().map_or(1, |(line, _)| *line), problem))
            );
        }
        Ok(pairs)
    }

    fn add(&mut self, function: Function, invocation: &Placed, success: Option<&Placed>) -> Result<(), LogError> {
        let values = &mut self.values;
        let effect = match (function, success) {
            (Function::Read, None) => return Ok(()),
            (Function::Read, Some(success)) => Effect::Read(values.number(value(success)?)),
            (Function::Write, _) => Effect::Write(values.number(value(invocation)?)),
            (Function::Append, _) => Effect::Append(values.number(value(invocation)?)),
            (Function::Delete, _) => Effect::Write(Values::NIL),
            (Function::Cas, _) => match value(invocation)?.as_array().map(Vec::as_slice) {
                Some([old, new]) => Effect::Swap(values.number(old), values.number(new)),
                _ => return Err(error(invocation.line, "the value of a `cas` must be a pair: old and new".to_owned())),
            },
            (Function::Acquire, _) => Effect::Swap(Values::NIL, values.number(&"held".into())),
            (Function::Release, _) => Effect::Swap(values.number(&"held".into()), Values::NIL),
        };
        let Event { process, function: name, key, .. } = &invocation.event;
        let operation = match (function, effect) {
            (Function::Write | Function::Append, Effect::Write(one) | Effect::Append(one)) => {
                format!("{name} {}", values.describe(one))
            }
            (Function::Cas, Effect::Swap(old, new)) => {
                format!("{name} {} {}", values.describe(old), values.describe(new))
            }
            _ => name.clone(),
        };
        let answer = if let Effect::Read(read) = effect { values.describe(read) } else { "ok" };
        self.keys.entry(key.clone()).or_default().push(Call {
            process: process.clone(),
            operation,
            answer: success.map(|_| answer.to_owned()),
            invoked: invocation.line,
            returned: success.map(|one| one.line),
            span: (invocation.number, success.map(|one| one.number)),
            effect,
        });
        Ok(())
    }

    /// Starts every key with this value instead of `nil`.
    #[must_use]
    pub fn with_initial(mut self, value: &str) -> Self {
        self.initial = if value == "nil" { Values::NIL } else { self.values.number(&value.into()) };
        self
    }

    /// The number of calls, including those that failed.
    pub fn call_count(&self) -> usize {
        self.call_count
    }

    /// The number of objects that are judged apart.
    pub fn key_count(&self) -> usize {
        self.keys.len()
    }

    /// The number of lines that are no calls of clients.
    pub fn skipped(&self) -> usize {
        self.skipped
    }

    /// The number and the text of the first such line.
    pub fn first_skipped(&self) -> Option<(usize, &str)> {
        self.first_skipped.as_ref().map(|(line, text)| (*line, text.as_str()))
    }
}

fn error(number: usize, problem: String) -> LogError {
    LogError::Line { number, problem }
}

fn value(placed: &Placed) -> Result<&Json, LogError> {
    let missing =
        || error(placed.line, format!("this `{}` needs a `value`; write null for none", placed.event.function));
    placed.event.value.as_ref().ok_or_else(missing)
}

/// Whether an invocation shows that values are `[key value]`, as Jepsen writes independent keys.
fn shows_tuple(invocation: &Event, function: Function) -> bool {
    let Some([key, value]) = invocation.value.as_ref().and_then(Json::as_array).map(Vec::as_slice) else {
        return false;
    };
    match function {
        _ if invocation.key.is_some() => false,
        Function::Read | Function::Delete | Function::Acquire | Function::Release => value.is_null(),
        Function::Cas => value.is_array() && !key.is_array() && !key.is_null(),
        Function::Write | Function::Append => false,
    }
}

fn split_tuple(placed: &mut Placed) -> Result<(), LogError> {
    let Some([key, value]) = placed.event.value.as_ref().and_then(Json::as_array).map(Vec::as_slice) else {
        return Err(error(placed.line, "expected `[key value]`, as in the other calls".to_owned()));
    };
    (placed.event.key, placed.event.value) = (text(key), Some(value.clone()));
    Ok(())
}
