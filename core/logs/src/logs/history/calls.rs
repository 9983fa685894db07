//! A history: the calls of each key.

use std::io::BufRead;

use indexmap::IndexMap;
use serde::Serialize;

use super::datum::Datum;
use super::events::{Event, Phase};
use super::object::{Effect, Function, Object, Value, Values};
use super::pairs::{self, Pair, Placed, Skipped, error};
use crate::logs::error::LogError;
use crate::logs::mapping::translate::word;

/// The calls that clients made to an [`Object`].
#[derive(Clone, Debug)]
pub struct History {
    /// By key, in the order of invocation. Without the calls that cannot matter.
    pub(super) keys: IndexMap<Option<String>, Vec<Call>>,
    pub(super) values: Values,
    pub(super) initial: Value,
    object: Object,
    call_count: usize,
    skipped: Skipped,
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

/// Why a verdict may say less than it seems to.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Doubt {
    #[error("nothing was judged: every call failed, timed out or never returned")]
    NoAnswer,
    #[error("no answer was judged: only writes returned, and these fit every order")]
    OnlyWrites,
    #[error("no call has a key, so all are judged as calls of one key; a key is the field `key`, or `[key value]`")]
    NoKey,
    #[error("line {0}: this call has no key, but others have; calls without one are judged as a key of their own")]
    SomeWithoutKey(usize),
}

impl History {
    /// Reads a history whose records are in the order of time.
    ///
    /// # Errors
    /// If a record other than the last is damaged, a call does not fit the object, or there is no call.
    pub fn read(object: Object, input: &mut dyn BufRead) -> Result<Self, LogError> {
        let (pairs, skipped) = pairs::read(object, input)?;
        let keys = IndexMap::new();
        let values = Values::new(object);
        let call_count = pairs.len();
        let mut history = Self { keys, values, initial: Values::NIL, object, call_count, skipped };
        let function = |(placed, _): &Pair| {
            word("function", &placed.event.function, object.functions())
                .map_err(|unknown| error(placed.line, unknown.to_string()))
        };
        let functions = pairs.iter().map(function).collect::<Result<Vec<_>, _>>()?;
        let has_tuples =
            pairs.iter().zip(&functions).any(|((invocation, _), function)| shows_tuple(&invocation.event, *function));
        if !has_tuples {
            refuse_misspelt_keys(&pairs)?;
        }
        for ((mut invocation, completion), function) in pairs.into_iter().zip(functions) {
            if completion.as_ref().is_some_and(|one| one.event.phase == Phase::Fail) {
                continue;
            }
            let mut success = completion.filter(|one| one.event.phase == Phase::Ok);
            if has_tuples {
                split_tuple(&mut invocation)?;
                success.iter_mut().filter(|_| function == Function::Read).try_for_each(split_tuple)?;
            }
            history.add(function, &invocation, success.as_ref())?;
        }
        Ok(history)
    }

    fn add(&mut self, function: Function, invocation: &Placed, success: Option<&Placed>) -> Result<(), LogError> {
        let values = &mut self.values;
        let effect = match (function, success) {
            (Function::Read, None) => return Ok(()),
            (Function::Read, Some(success)) => Effect::Read(values.number(value(success)?)),
            (Function::Write, _) => Effect::Write(values.number(value(invocation)?)),
            (Function::Append, _) => Effect::Append(values.number(value(invocation)?)),
            (Function::Delete, _) => Effect::Write(Values::NIL),
            (Function::Cas, _) => match value(invocation)?.as_pair() {
                Some([old, new]) => Effect::Swap(values.number(old), values.number(new)),
                None => {
                    return Err(error(invocation.line, "the value of a `cas` must be a pair: old and new".to_owned()));
                }
            },
            (Function::Acquire, _) => Effect::Swap(Values::NIL, values.number(&Datum::word("held"))),
            (Function::Release, _) => Effect::Swap(values.number(&Datum::word("held")), Values::NIL),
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
        self.initial = if value == "nil" { Values::NIL } else { self.values.number(&Datum::Text(value.to_owned())) };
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
        self.skipped.count
    }

    /// The number and the text of the first such line.
    pub fn first_skipped(&self) -> Option<(usize, &str)> {
        self.skipped.first.as_ref().map(|(line, text)| (*line, text.as_str()))
    }

    pub fn doubts(&self) -> Vec<Doubt> {
        let mut answered = self.keys.values().flatten().filter(|call| call.returned.is_some()).peekable();
        let of_answers = match answered.peek() {
            None => Some(Doubt::NoAnswer),
            Some(_) => answered.all(|call| call.effect.needed().is_none()).then_some(Doubt::OnlyWrites),
        };
        let of_keys = self.keys.get(&None).and_then(|calls| match self.keys.len() {
            1 => (self.object == Object::KeyValue).then_some(Doubt::NoKey),
            _ => Some(Doubt::SomeWithoutKey(calls.first()?.invoked)),
        });
        of_answers.into_iter().chain(of_keys).collect()
    }
}

fn value(placed: &Placed) -> Result<&Datum, LogError> {
    let missing =
        || error(placed.line, format!("this `{}` needs a `value`; write null for none", placed.event.function));
    placed.event.value.as_ref().ok_or_else(missing)
}

/// Fails if a field that is named like `key` tells calls apart, which would be judged as calls of one key.
fn refuse_misspelt_keys(pairs: &[Pair]) -> Result<(), LogError> {
    let mut invocations = pairs.iter().map(|(invocation, _)| invocation);
    let first = invocations.clone().find_map(|one| Some((one.line, one.event.key_lookalike.as_deref()?)));
    match first {
        Some((line, field)) if invocations.any(|one| one.event.key_lookalike.as_deref() != Some(field)) => {
            Err(error(line, format!("this call has no key: expected the field `key`, not `{}`", field.0)))
        }
        _ => Ok(()),
    }
}

/// Whether an invocation shows that values are `[key value]`, as Jepsen writes independent keys.
fn shows_tuple(invocation: &Event, function: Function) -> bool {
    let Some([key, value]) = invocation.value.as_ref().and_then(Datum::as_pair) else {
        return false;
    };
    match function {
        _ if invocation.key.is_some() => false,
        Function::Read | Function::Delete | Function::Acquire | Function::Release => *value == Datum::Nil,
        Function::Cas => matches!(value, Datum::List(_)) && !matches!(key, Datum::List(_) | Datum::Nil),
        Function::Write | Function::Append => false,
    }
}

fn split_tuple(placed: &mut Placed) -> Result<(), LogError> {
    let Some([key, value]) = placed.event.value.as_ref().and_then(Datum::as_pair) else {
        return Err(error(placed.line, "expected `[key value]`, as in the other calls".to_owned()));
    };
    (placed.event.key, placed.event.value) = (key.text(), Some(value.clone()));
    Ok(())
}
