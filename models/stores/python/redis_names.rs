//! The keys, members and channels that commands of Redis name.
//!
//! A value keeps its type in Python, so `1` and `"1"` are two keys of the model. They are one key of the real server. A
//! model that uses both is refused, because its verdict would be about another program.

use quorate::dynamic::Term;
use quorate::model::Refusal;

use super::texts;
use crate::plain::Plain;
use crate::server::Word;
use crate::server::redis::{Data, Redis};

/// Where two names must differ.
#[derive(Clone, Copy, PartialEq)]
enum Space<'a> {
    Keys,
    Channels,
    /// The fields, items or members under this key.
    Members(&'a Word),
}

type Name<'a> = (Space<'a>, &'a Word);

/// Refuses commands that name a number whose text is in the store or in these commands too, or the reverse.
pub(super) fn refuse_twins(redis: &Redis, commands: &[Vec<Word>]) {
    let named = Vec::from_iter(commands.iter().flat_map(|command| named_by(command)));
    for &(space, word) in &named {
        let Some(number) = word.number() else { continue };
        let is_twin = |other: &Word| other != word && other.bytes() == word.bytes();
        let is_named = named.iter().any(|(other_space, other)| *other_space == space && is_twin(other));
        if is_named || held_in(redis, space).into_iter().any(is_twin) {
            let what = match space {
                Space::Keys => "key".to_owned(),
                Space::Channels => "channel".to_owned(),
                Space::Members(key) => format!("member of `{key}`"),
            };
            let problem = format!("Redis takes {number} and '{number}' for the same {what}, and the model uses both");
            Refusal::new(format!("{problem}; write it always as a number, or always as a string")).raise();
        }
    }
}

fn named_by(command: &[Word]) -> Vec<Name<'_>> {
    fn all<'a>(space: Space<'a>, words: impl IntoIterator<Item = &'a Word>) -> Vec<Name<'a>> {
        words.into_iter().map(|word| (space, word)).collect()
    }

    let [name, key, rest @ ..] = command else { return Vec::new() };
    let arguments = &command[1..];
    let members = match name.upper().as_str() {
        "DEL" | "EXISTS" | "MGET" | "UNLINK" | "WATCH" => return all(Space::Keys, arguments),
        "MSET" => return all(Space::Keys, arguments.iter().step_by(2)),
        "BLMOVE" | "LMOVE" => return all(Space::Keys, arguments.iter().take(2)),
        "BLPOP" | "BRPOP" => return all(Space::Keys, &arguments[..rest.len()]),
        "PUBLISH" => return all(Space::Channels, [key]),
        "SUBSCRIBE" => return all(Space::Channels, arguments),
        "HDEL" | "SADD" | "SISMEMBER" | "SREM" | "ZRANK" | "ZREM" | "ZREVRANK" | "ZSCORE" => {
            all(Space::Members(key), rest)
        }
        "HEXISTS" | "HGET" | "HINCRBY" | "HSET" | "HSETNX" => all(Space::Members(key), rest.iter().step_by(2)),
        "LREM" | "ZINCRBY" => all(Space::Members(key), rest.last()),
        "ZADD" => {
            let first_score = rest.iter().position(|word| word.number().is_some()).unwrap_or(rest.len());
            all(Space::Members(key), rest.iter().skip(first_score + 1).step_by(2))
        }
        _ => Vec::new(),
    };
    [vec![(Space::Keys, key)], members].concat()
}

fn held_in<'a>(redis: &'a Redis, space: Space<'_>) -> Vec<&'a Word> {
    match space {
        Space::Keys => redis.keys.data.keys().chain(redis.awaited_keys()).collect(),
        Space::Channels => redis.subscriptions.iter().map(|(_, channel)| channel).collect(),
        Space::Members(key) => match redis.keys.data.get(key) {
            None | Some(Data::Text(_)) => Vec::new(),
            Some(Data::Hash(fields)) => fields.iter().map(|(field, _)| field).collect(),
            Some(Data::List(items)) => items.iter().collect(),
            Some(Data::Set(members)) => members.iter().collect(),
            Some(Data::Sorted(scores)) => scores.keys().collect(),
        },
    }
}

/// Whether a command that has just run may have depended on the order of unique tokens, which is random in a real run.
pub(super) fn orders_tokens(redis: &Redis, command: &[Word]) -> bool {
    let [name, key, ..] = command else { return false };
    let Some(Data::Sorted(scores)) = redis.keys.data.get(key) else { return false };
    let mut of_tokens = scores.iter().filter(|(member, _)| has_token(&member.term())).map(|(_, score)| score);
    match name.upper().as_str() {
        "ZRANGE" | "ZRANGEBYSCORE" | "ZRANK" | "ZREVRANGE" | "ZREVRANK" => {
            of_tokens.any(|score| scores.values().filter(|other| *other == score).count() > 1)
        }
        // The member with an equal score would be gone by now.
        "ZPOPMAX" | "ZPOPMIN" | "ZREMRANGEBYRANK" => of_tokens.next().is_some(),
        _ => false,
    }
}

fn has_token(term: &Term) -> bool {
    match term {
        Term::Tuple(items) => items.iter().any(has_token),
        Term::Text(_) => texts::cut(term).is_some(),
        _ => term.fields().iter().any(|(name, field)| *name == "UniqueToken" || has_token(field)),
    }
}
