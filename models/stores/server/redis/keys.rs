//! The keys of a server, and the commands on them.
//!
//! Source: the command pages of redis.io. `quorate conform redis` compares the replies with those of a real server.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use quorate::model::Refusal;
use serde::Serialize;

use super::executed::{Executed, Problem, count, error, number};
use super::sorted::{self, Scores};
use super::wire::Reply;
use crate::deadlines::Deadlines;
use crate::server::Word;

/// The refusal of a command that depends on the time which a key has left.
const NO_CLOCK: &str = "`TTL`, `PTTL`, `GT` and `LT` need the time that a key has left, and this Redis has no clock; \
    check a model in timed mode, as \"Time\" in docs/stores.md describes (async code has none), \
    or set a missing time with `EXPIRE` and `NX`";

fn wrong_type<T>() -> Executed<T> {
    error("WRONGTYPE Operation against a key holding the wrong kind of value")
}

fn text_or_nil(text: Option<Word>) -> Reply {
    text.map_or(Reply::Nil, Reply::Text)
}

/// The time to live of a command with this unit, in milliseconds.
fn time_to_live(amount: &Word, is_seconds: bool) -> Executed<i64> {
    let ms = number(amount)?.checked_mul(if is_seconds { 1_000 } else { 1 });
    ms.map_or_else(|| error("ERR invalid expire time"), Ok)
}

/// A condition of `EXPIRE`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ExpireIf {
    /// `NX`: the key has no deadline.
    Persistent,
    /// `XX`: it has one.
    Expiring,
    /// `GT`: the new deadline is later.
    Later,
    /// `LT`: the new deadline is sooner.
    Sooner,
}

impl ExpireIf {
    fn parse_all(words: &[Word]) -> Executed<BTreeSet<Self>> {
        let mut all = BTreeSet::new();
        for word in words {
            all.insert(match word.upper().as_str() {
                "NX" => Self::Persistent,
                "XX" => Self::Expiring,
                "GT" => Self::Later,
                "LT" => Self::Sooner,
                _ => return error(&format!("ERR Unsupported option {word}")),
            });
        }

        if all.contains(&Self::Persistent) && all.len() > 1 {
            return error("ERR NX excludes XX, GT and LT");
        }
        if all.contains(&Self::Later) && all.contains(&Self::Sooner) {
            return error("ERR GT excludes LT");
        }
        Ok(all)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, quorate::Rename)]
#[serde(untagged)]
pub(crate) enum Data {
    Text(Word),
    /// In the order of insertion, as Redis keeps a small hash.
    Hash(Vec<(Word, Word)>),
    List(VecDeque<Word>),
    Set(BTreeSet<Word>),
    Sorted(#[serde(serialize_with = "by_score")] Scores),
}

fn by_score<S: serde::Serializer>(scores: &Scores, to: S) -> Result<S::Ok, S::Error> {
    to.collect_seq(sorted::in_order(scores, false).into_iter().map(|(score, member)| (member, score)))
}

impl Data {
    fn len(&self) -> Option<usize> {
        match self {
            Self::Text(_) => None,
            Self::Hash(fields) => Some(fields.len()),
            Self::List(items) => Some(items.len()),
            Self::Set(members) => Some(members.len()),
            Self::Sorted(scores) => Some(scores.len()),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Keys {
    pub(crate) data: BTreeMap<Word, Data>,
    /// The time to live that each key was given, if any.
    pub(crate) ttls_ms: BTreeMap<Word, i64>,
    /// What is left of those times. Invariant: with a clock, it has the same keys.
    pub(crate) deadlines: Deadlines<Word>,
    /// The keys that were written since the caller has cleared this set.
    pub(crate) written: BTreeSet<Word>,
    /// The keys whose time to live was set or removed since the caller has cleared this set.
    pub(crate) retimed: BTreeSet<Word>,
}

/// Defines a method that changes the collection of one type under a key. `change` also returns whether it has written.
macro_rules! collection {
    ($name:ident, $variant:ident, $type:ty) => {
        fn $name(&mut self, key: &Word, change: impl FnOnce(&mut $type) -> Executed<(Reply, bool)>) -> Executed {
            let mut items = match self.data.get(key) {
                None => <$type>::default(),
                Some(Data::$variant(items)) => items.clone(),
                Some(_) => return wrong_type(),
            };
            let (reply, has_written) = change(&mut items)?;
            if has_written {
                self.write(key, Data::$variant(items));
            }
            Ok(reply)
        }
    };
}

impl Keys {
    pub(crate) fn execute(&mut self, command: &[Word]) -> Executed {
        let Some((name, args)) = command.split_first() else { return error("ERR no command") };
        let name = name.upper();
        let is_seconds = !name.starts_with('P');
        match (name.as_str(), args) {
            ("PING", []) => Ok(Reply::Status("PONG".to_owned())),
            ("DEL" | "UNLINK", [_, ..]) => count(args.iter().filter(|key| self.remove(key).is_some()).count()),
            ("DELEX", [key]) => count(self.remove(key).is_some()),
            ("DELEX", [key, test, value]) if matches!(test.upper().as_str(), "IFEQ" | "IFNE") => {
                let Ok(old) = self.text(key) else {
                    return error("ERR Key should be of string type if conditions are specified");
                };
                count((old.as_ref() == Some(value)) == (test.upper() == "IFEQ") && self.remove(key).is_some())
            }
            ("EXISTS", [_, ..]) => count(args.iter().filter(|key| self.data.contains_key(key)).count()),
            ("EXPIRE" | "PEXPIRE", [key, amount, conditions @ ..]) => {
                let conditions = ExpireIf::parse_all(conditions)?;
                let ms = time_to_live(amount, is_seconds)?;
                count(conditions.iter().all(|condition| self.allows(key, *condition, ms)) && self.expire_in(key, ms))
            }
            ("PERSIST", [key]) => count(self.set_ttl(key, None).inspect(|_| self.touch(key)).is_some()),
            ("TTL" | "PTTL", [key]) => count(match self.left_ms(key) {
                Some(ms) if is_seconds => ms.saturating_add(500) / 1_000,
                Some(ms) => ms,
                None if self.data.contains_key(key) => -1,
                None => -2,
            }),
            ("GET", [key]) => self.text(key).map(text_or_nil),
            ("MGET", [_, ..]) => {
                Ok(Reply::Array(args.iter().map(|key| text_or_nil(self.text(key).unwrap_or_default())).collect()))
            }
            ("GETDEL", [key]) => self.text(key).inspect(|_| _ = self.remove(key)).map(text_or_nil),
            ("SET", [key, value, options @ ..]) => self.set(key, value, options),
            ("GETSET", [key, value]) => self.set(key, value, &[Word::from("GET")]),
            ("SETNX", [key, value]) => count(self.set(key, value, &[Word::from("NX")])? != Reply::Nil),
            ("SETEX" | "PSETEX", [key, amount, value]) => {
                self.set(key, value, &[Word::from(if is_seconds { "EX" } else { "PX" }), amount.clone()])
            }
            ("MSET", [_, ..]) if args.len().is_multiple_of(2) => {
                args.chunks(2).try_fold(Reply::ok(), |_, pair| self.set(&pair[0], &pair[1], &[]))
            }
            ("INCR", [key]) => self.add(key, 1),
            ("DECR", [key]) => self.add(key, -1),
            ("INCRBY", [key, amount]) => self.add(key, number(amount)?.into()),
            ("DECRBY", [_, amount]) if amount.number() == Some(i64::MIN) => error("ERR decrement would overflow"),
            ("DECRBY", [key, amount]) => self.add(key, -i128::from(number(amount)?)),
            ("LMOVE", [from, to, ends @ ..]) if ends.len() == 2 => self.move_item(from, to, ends),
            (_, [key, args @ ..]) => self.on_collection(&name, key, args).unwrap_or_else(|| lacks(command)),
            (_, []) => lacks(command),
        }
    }

    /// `None` if the model lacks the command.
    fn on_collection(&mut self, name: &str, key: &Word, args: &[Word]) -> Option<Executed> {
        let field = |fields: &[(Word, Word)], name: &Word| fields.iter().position(|(field, _)| field == name);
        let put = |fields: &mut Vec<(Word, Word)>, name: &Word, value: Word| match field(fields, name) {
            Some(ix) => fields[ix].1 = value,
            None => fields.push((name.clone(), value)),
        };
        let read = |reply| Ok((reply, false));
        let changed = |number: usize| Ok((count(number)?, number > 0));
        Some(match (name, args) {
            ("HGET", [name]) => {
                self.hash(key, |fields| read(text_or_nil(field(fields, name).map(|ix| fields[ix].1.clone()))))
            }
            ("HEXISTS", [name]) => self.hash(key, |fields| read(count(field(fields, name).is_some())?)),
            ("HLEN", []) => self.hash(key, |fields| read(count(fields.len())?)),
            ("HGETALL", []) => self.hash(key, |fields| {
                read(Reply::Array(fields.drain(..).flat_map(<[Word; 2]>::from).map(Reply::Text).collect()))
            }),
            ("HSET", [_, ..]) if args.len().is_multiple_of(2) => self.hash(key, |fields| {
                let before = fields.len();
                args.chunks(2).for_each(|pair| put(fields, &pair[0], pair[1].clone()));
                Ok((count(fields.len() - before)?, true))
            }),
            ("HSETNX", [name, value]) => self.hash(key, |fields| {
                let is_new = field(fields, name).is_none();
                put(fields, name, value.clone());
                changed(is_new.into())
            }),
            ("HINCRBY", [name, amount]) => number(amount).and_then(|amount| {
                self.hash(key, |fields| {
                    let sum = sum(field(fields, name).map(|ix| &fields[ix].1), amount.into())?;
                    put(fields, name, Word::from(sum));
                    Ok((Reply::Number(sum), true))
                })
            }),
            ("HDEL", [_, ..]) => {
                self.hash(key, |fields| changed(fields.extract_if(.., |(field, _)| args.contains(field)).count()))
            }
            ("LPUSH" | "RPUSH", [_, ..]) => self.list(key, |items| {
                let push = if name == "LPUSH" { VecDeque::push_front } else { VecDeque::push_back };
                args.iter().for_each(|item| push(items, item.clone()));
                changed(items.len())
            }),
            ("LPOP" | "RPOP", []) => self.list(key, |items| {
                let item = if name == "LPOP" { items.pop_front() } else { items.pop_back() };
                Ok((text_or_nil(item.clone()), item.is_some()))
            }),
            ("LREM", [limit, item]) => number(limit).and_then(|limit| {
                self.list(key, |items| {
                    let mut places: Vec<usize> = (0..items.len()).filter(|ix| items[*ix] == *item).collect();
                    let kept = places.len().saturating_sub(limit.unsigned_abs().try_into().unwrap_or(usize::MAX));
                    match limit {
                        0 => {}
                        1.. => places.truncate(places.len() - kept),
                        _ => _ = places.drain(..kept),
                    }
                    places.iter().rev().for_each(|ix| _ = items.remove(*ix));
                    changed(places.len())
                })
            }),
            ("LLEN", []) => self.list(key, |items| read(count(items.len())?)),
            ("LRANGE", [first, last]) => number(first).and_then(|first| {
                let last = number(last)?;
                self.list(key, |items| {
                    let place = |ix: i64| if ix < 0 { ix + items.len() as i64 } else { ix };
                    let wanted = items.iter().zip(0..).filter(|(_, ix)| (place(first)..=place(last)).contains(ix));
                    read(Reply::Array(wanted.map(|(item, _)| Reply::Text(item.clone())).collect()))
                })
            }),
            ("SADD", [_, ..]) => {
                self.members(key, |set| changed(args.iter().filter(|it| set.insert((*it).clone())).count()))
            }
            ("SREM", [_, ..]) => self.members(key, |set| changed(args.iter().filter(|it| set.remove(it)).count())),
            ("SISMEMBER", [member]) => self.members(key, |set| read(count(set.contains(member))?)),
            ("SCARD", []) => self.members(key, |set| read(count(set.len())?)),
            _ => sorted::Command::parse(name, args)?
                .and_then(|command| self.sorted_set(key, |scores| command.apply(scores))),
        })
    }

    collection!(hash, Hash, Vec<(Word, Word)>);
    collection!(list, List, VecDeque<Word>);
    collection!(members, Set, BTreeSet<Word>);
    collection!(sorted_set, Sorted, Scores);

    pub(crate) fn remove(&mut self, key: &Word) -> Option<Data> {
        self.set_ttl(key, None);
        self.data.remove(key).inspect(|_| self.touch(key))
    }

    /// Returns the old time to live.
    fn set_ttl(&mut self, key: &Word, ms: Option<i64>) -> Option<i64> {
        let old = self.ttls_ms.remove(key);
        self.deadlines.set(key, ms);
        self.ttls_ms.extend(ms.map(|ms| (key.clone(), ms)));
        self.retimed.extend(old.or(ms).map(|_| key.clone()));
        old
    }

    fn touch(&mut self, key: &Word) {
        self.written.insert(key.clone());
    }

    /// Keeps the time to live. An empty collection does not exist.
    fn write(&mut self, key: &Word, data: Data) {
        self.touch(key);
        if data.len() == Some(0) {
            self.remove(key);
        } else {
            self.data.insert(key.clone(), data);
        }
    }

    fn text(&self, key: &Word) -> Executed<Option<Word>> {
        match self.data.get(key) {
            None => Ok(None),
            Some(Data::Text(text)) => Ok(Some(text.clone())),
            Some(_) => wrong_type(),
        }
    }

    /// The time that a key has left. `None` if it is missing or never expires, which is known without a clock.
    fn left_ms(&self, key: &Word) -> Option<i64> {
        if self.ttls_ms.contains_key(key) && !self.deadlines.has_clock() {
            Refusal::new(NO_CLOCK).raise();
        }
        self.deadlines.left_ms(key)
    }

    /// Whether a condition lets `EXPIRE` give a key the time `ms`. A key that never expires has infinitely much left.
    fn allows(&self, key: &Word, condition: ExpireIf, ms: i64) -> bool {
        match condition {
            ExpireIf::Persistent => !self.ttls_ms.contains_key(key),
            ExpireIf::Expiring => self.ttls_ms.contains_key(key),
            ExpireIf::Later => self.left_ms(key).is_some_and(|left_ms| ms > left_ms),
            ExpireIf::Sooner => self.left_ms(key).is_none_or(|left_ms| ms < left_ms),
        }
    }

    /// Returns whether the key existed.
    fn expire_in(&mut self, key: &Word, ms: i64) -> bool {
        if ms <= 0 || !self.data.contains_key(key) {
            return self.remove(key).is_some();
        }
        self.touch(key);
        self.set_ttl(key, Some(ms));
        true
    }

    fn set(&mut self, key: &Word, value: &Word, options: &[Word]) -> Executed {
        let mut must_exist = None;
        let mut gets = false;
        let mut keeps_ttl = false;
        let mut ttl = None;
        // A value, and whether the old one must be equal to it.
        let mut compared = None;
        let mut options = options.iter();
        while let Some(option) = options.next() {
            let has_condition = must_exist.is_some() || compared.is_some();
            match option.upper().as_str() {
                word @ ("NX" | "XX") if !has_condition => must_exist = Some(word == "XX"),
                word @ ("IFEQ" | "IFNE") if !has_condition && options.len() > 0 => {
                    compared = options.next().map(|value| (value, word == "IFEQ"));
                }
                "GET" => gets = true,
                "KEEPTTL" if ttl.is_none() => keeps_ttl = true,
                word @ ("EX" | "PX") if ttl.is_none() && !keeps_ttl && options.len() > 0 => {
                    ttl = options.next().map(|amount| (amount, word == "EX"));
                }
                _ => return Err(Problem::Lacks(format!("this use of the option `{option}` of `SET`"))),
            }
        }
        let ttl_ms = ttl.map(|(amount, is_seconds)| time_to_live(amount, is_seconds)).transpose()?;
        if ttl_ms.is_some_and(|ms| ms <= 0) {
            return error("ERR invalid expire time");
        }
        let old = if gets { Some(text_or_nil(self.text(key)?)) } else { None };
        let is_allowed = match compared {
            Some((value, must_be_equal)) => (self.text(key)?.as_ref() == Some(value)) == must_be_equal,
            None => must_exist.is_none_or(|must_exist| must_exist == self.data.contains_key(key)),
        };
        if !is_allowed {
            return Ok(old.unwrap_or(Reply::Nil));
        }
        if !keeps_ttl {
            self.set_ttl(key, ttl_ms);
        }
        self.write(key, Data::Text(value.clone()));
        Ok(old.unwrap_or_else(Reply::ok))
    }

    fn move_item(&mut self, from: &Word, to: &Word, ends: &[Word]) -> Executed {
        let is_left = |end: &Word| match end.upper().as_str() {
            end @ ("LEFT" | "RIGHT") => Ok(end == "LEFT"),
            _ => error("ERR syntax error"),
        };
        let takes_left = is_left(&ends[0])?;
        let puts_left = is_left(&ends[1])?;
        let end = |items: &VecDeque<Word>| if takes_left { items.front() } else { items.back() }.cloned();
        let Reply::Text(item) = self.list(from, |items| Ok((text_or_nil(end(items)), false)))? else {
            return Ok(Reply::Nil);
        };
        // The push comes first: it may fail, and a list that is rotated keeps its time to live.
        self.execute(&[if puts_left { "LPUSH" } else { "RPUSH" }.into(), to.clone(), item.clone()])?;
        self.execute(&[if takes_left { "LPOP" } else { "RPOP" }.into(), from.clone()]).map(|_| Reply::Text(item))
    }

    fn add(&mut self, key: &Word, amount: i128) -> Executed {
        let sum = sum(self.text(key)?.as_ref(), amount)?;
        self.write(key, Data::Text(Word::from(sum)));
        Ok(Reply::Number(sum))
    }
}

fn sum(old: Option<&Word>, amount: i128) -> Executed<i64> {
    let sum = i128::from(old.map_or(Ok(0), number)?) + amount;
    sum.try_into().or_else(|_| error("ERR increment or decrement would overflow"))
}

fn lacks(command: &[Word]) -> Executed {
    if ["MULTI", "EXEC"].contains(&&*command[0].upper()) {
        let whole = "a transaction is one request: a pipeline in Python, and `Request::Transaction` in Rust";
        return Err(Problem::Lacks(format!("`MULTI` and `EXEC` as single commands ({whole})")));
    }
    let arguments =
        if command.len() == 2 { "1 argument".to_owned() } else { format!("{} arguments", command.len() - 1) };
    Err(Problem::Lacks(format!("the command `{}` with {arguments}", command[0].upper())))
}
