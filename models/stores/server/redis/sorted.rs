//! Sorted sets: members in the order of their scores, and of their bytes where the scores are equal.
//!
//! Source: the command pages of redis.io. A real score is a float. Here it is a whole number that a float holds exactly,
//! and the model lacks all others. The bounds of a range may be any floats.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Bound, RangeBounds};

use super::executed::{Executed, Problem, count, error, number};
use super::wire::Reply;
use crate::server::Word;

/// The score of each member.
pub(crate) type Scores = BTreeMap<Word, i64>;

/// Up to here a float holds each whole number.
const SCORE_MAX: i64 = (1 << 53) - 1;

/// A command without its key. Redis finds errors in the arguments before it looks at the type of the key.
pub(super) enum Command {
    Add(Add),
    Remove(Vec<Word>),
    Score(Word),
    Rank { member: Word, is_reverse: bool },
    Count(Selection),
    Read { selection: Selection, with_scores: bool },
    RemoveRange(Selection),
    Pop(Selection),
}

/// `ZADD` and `ZINCRBY`.
pub(super) struct Add {
    flags: BTreeSet<String>,
    /// Each member with its score, or with `INCR` its increment.
    members: Vec<(Word, i64)>,
}

/// Some members of a set, in an order.
pub(super) struct Selection {
    range: Range,
    is_reverse: bool,
    /// How many members of the range are skipped, and how many follow. A negative count means all.
    limit: Option<(i64, i64)>,
}

enum Range {
    /// Includes both ends. -1 is the last member.
    Ranks(i64, i64),
    Scores(Bound<f64>, Bound<f64>),
}

fn float(text: &str) -> Option<f64> {
    text.parse().ok().filter(|float: &f64| !float.is_nan())
}

fn score(word: &Word) -> Executed<i64> {
    let Some(float) = word.text().and_then(float) else { return error("ERR value is not a valid float") };
    if float.fract() != 0.0 {
        return Err(Problem::Lacks(format!("scores that are no whole numbers, such as {word}")));
    }
    exact(float as i64)
}

fn exact(score: i64) -> Executed<i64> {
    if !(-SCORE_MAX..=SCORE_MAX).contains(&score) {
        return Err(Problem::Lacks("scores of more than 53 bits".to_owned()));
    }
    Ok(score)
}

/// A bound that begins with `(` is exclusive.
fn bound(word: &Word) -> Executed<Bound<f64>> {
    let text = word.text().unwrap_or_default();
    let bound = match text.strip_prefix('(') {
        Some(rest) => float(rest).map(Bound::Excluded),
        None => float(text).map(Bound::Included),
    };
    bound.map_or_else(|| error("ERR min or max is not a float"), Ok)
}

impl Command {
    /// `None` for any other command, and for arguments that the model lacks.
    pub(super) fn parse(name: &str, args: &[Word]) -> Option<Executed<Self>> {
        Some(match (name, args) {
            ("ZADD", [_, _, ..]) => Add::parse(args).map(Self::Add),
            ("ZINCRBY", [amount, member]) => score(amount).map(|amount| {
                Self::Add(Add { flags: ["INCR".to_owned()].into(), members: vec![(member.clone(), amount)] })
            }),
            ("ZREM", [_, ..]) => Ok(Self::Remove(args.to_vec())),
            ("ZSCORE", [member]) => Ok(Self::Score(member.clone())),
            ("ZRANK" | "ZREVRANK", [member]) => Ok(Self::Rank { member: member.clone(), is_reverse: name != "ZRANK" }),
            ("ZCARD", []) => Ok(Self::Count(Range::Ranks(0, -1).into())),
            ("ZCOUNT", [min, max]) => Range::scores(min, max).map(|range| Self::Count(range.into())),
            ("ZRANGE" | "ZREVRANGE" | "ZRANGEBYSCORE", [start, end, options @ ..]) => {
                Self::parse_read(name, start, end, options)
            }
            ("ZREMRANGEBYRANK", [first, last]) => Range::ranks(first, last).map(|it| Self::RemoveRange(it.into())),
            ("ZREMRANGEBYSCORE", [min, max]) => Range::scores(min, max).map(|it| Self::RemoveRange(it.into())),
            ("ZPOPMIN" | "ZPOPMAX", [] | [_]) => Self::parse_pop(name == "ZPOPMAX", args.first()),
            _ => return None,
        })
    }

    fn parse_read(name: &str, start: &Word, end: &Word, mut options: &[Word]) -> Executed<Self> {
        let mut is_by_score = name == "ZRANGEBYSCORE";
        let mut is_reverse = name == "ZREVRANGE";
        let mut with_scores = false;
        let mut limit = None;
        while let [option, rest @ ..] = options {
            options = rest;
            match (option.upper().as_str(), rest) {
                ("WITHSCORES", _) => with_scores = true,
                ("BYSCORE", _) if name == "ZRANGE" && !is_by_score => is_by_score = true,
                ("REV", _) if name == "ZRANGE" && !is_reverse => is_reverse = true,
                ("LIMIT", [offset, count, rest @ ..]) => {
                    limit = Some((number(offset)?, number(count)?));
                    options = rest;
                }
                _ => return Err(Problem::Lacks(format!("this use of the option `{option}` of `{name}`"))),
            }
        }

        // Redis ignores a limit on ranks if its count is -1, and rejects any other.
        if !is_by_score && limit.take().is_some_and(|(_, count)| count != -1) {
            return error("ERR syntax error, LIMIT needs BYSCORE");
        }
        let range = match (is_by_score, is_reverse) {
            (false, _) => Range::ranks(start, end)?,
            (true, false) => Range::scores(start, end)?,
            (true, true) => Range::scores(end, start)?,
        };
        Ok(Self::Read { selection: Selection { range, is_reverse, limit }, with_scores })
    }

    fn parse_pop(is_reverse: bool, count: Option<&Word>) -> Executed<Self> {
        let count = count.map_or(Ok(1), number)?;
        if count < 0 {
            return error("ERR value is out of range, must be positive");
        }
        Ok(Self::Pop(Selection { range: Range::Ranks(0, -1), is_reverse, limit: Some((0, count)) }))
    }

    /// The reply, and whether the set has changed.
    pub(super) fn apply(&self, scores: &mut Scores) -> Executed<(Reply, bool)> {
        let size_before = scores.len();
        let reply = match self {
            Self::Add(add) => return add.apply(scores),
            Self::Remove(members) => count(members.iter().filter(|member| scores.remove(member).is_some()).count())?,
            Self::Score(member) => scores.get(member).map_or(Reply::Nil, |score| Reply::Text((*score).into())),
            Self::Rank { member, is_reverse } => {
                let rank = in_order(scores, *is_reverse).iter().position(|(_, other)| other == member);
                rank.map_or(Ok(Reply::Nil), count)?
            }
            Self::Count(selection) => count(selection.of(scores).len())?,
            Self::Read { selection, with_scores } => listed(selection.of(scores), *with_scores),
            Self::RemoveRange(selection) => count(selection.remove_from(scores).len())?,
            Self::Pop(selection) => listed(selection.remove_from(scores), true),
        };
        Ok((reply, scores.len() != size_before))
    }
}

impl Add {
    fn parse(args: &[Word]) -> Executed<Self> {
        let is_flag = |word: &String| ["NX", "XX", "GT", "LT", "CH", "INCR"].contains(&word.as_str());
        let flags = Vec::from_iter(args.iter().map(Word::upper).take_while(is_flag));
        let pairs = &args[flags.len()..];
        let flags = BTreeSet::from_iter(flags);

        let exclude = |names: &[&str]| names.iter().filter(|name| flags.contains(**name)).count() > 1;
        if pairs.is_empty() || !pairs.len().is_multiple_of(2) {
            return error("ERR syntax error");
        }
        if exclude(&["NX", "XX"]) || exclude(&["NX", "GT", "LT"]) {
            return error("ERR these options exclude each other");
        }
        if flags.contains("INCR") && pairs.len() > 2 {
            return error("ERR INCR takes one member");
        }

        let members = pairs.chunks(2).map(|pair| Ok((pair[1].clone(), score(&pair[0])?)));
        Ok(Self { flags, members: members.collect::<Executed<_>>()? })
    }

    fn has(&self, flag: &str) -> bool {
        self.flags.contains(flag)
    }

    /// `GT` and `LT` do not keep a new member out.
    fn allows(&self, old: Option<i64>, new: i64) -> bool {
        match old {
            None => !self.has("XX"),
            Some(_) if self.has("NX") => false,
            Some(old) if self.has("GT") => new > old,
            Some(old) => new < old || !self.has("LT"),
        }
    }

    fn apply(&self, scores: &mut Scores) -> Executed<(Reply, bool)> {
        let size_before = scores.len();
        let mut changed_count = 0;
        let mut last_score = Reply::Nil;
        for (member, given) in &self.members {
            let old = scores.get(member).copied();
            let new = if self.has("INCR") { exact(old.unwrap_or(0) + given)? } else { *given };
            if self.allows(old, new) {
                scores.insert(member.clone(), new);
                changed_count += usize::from(old != Some(new));
                last_score = Reply::Text(new.into());
            }
        }

        let counted = if self.has("CH") { changed_count } else { scores.len() - size_before };
        Ok((if self.has("INCR") { last_score } else { count(counted)? }, changed_count > 0))
    }
}

impl Range {
    fn ranks(first: &Word, last: &Word) -> Executed<Self> {
        Ok(Self::Ranks(number(first)?, number(last)?))
    }

    fn scores(min: &Word, max: &Word) -> Executed<Self> {
        Ok(Self::Scores(bound(min)?, bound(max)?))
    }

    fn contains(&self, rank: i64, score: i64, size: i64) -> bool {
        let place = |rank: i64| if rank < 0 { rank + size } else { rank };
        match *self {
            Self::Ranks(first, last) => (place(first)..=place(last)).contains(&rank),
            Self::Scores(min, max) => (min, max).contains(&(score as f64)),
        }
    }
}

impl From<Range> for Selection {
    fn from(range: Range) -> Self {
        Self { range, is_reverse: false, limit: None }
    }
}

impl Selection {
    fn of(&self, scores: &Scores) -> Vec<(i64, Word)> {
        let size = scores.len() as i64;
        let ranked = in_order(scores, self.is_reverse).into_iter().zip(0..);
        let in_range = ranked.filter(|((score, _), rank)| self.range.contains(*rank, *score, size));

        // A negative offset skips all members.
        let (offset, count) = self.limit.unwrap_or((0, -1));
        let or_all = |number: i64| usize::try_from(number).unwrap_or(usize::MAX);
        in_range.skip(or_all(offset)).take(or_all(count)).map(|(member, _)| member).collect()
    }

    fn remove_from(&self, scores: &mut Scores) -> Vec<(i64, Word)> {
        let selected = self.of(scores);
        for (_, member) in &selected {
            scores.remove(member);
        }
        selected
    }
}

/// Each member after its score.
pub(crate) fn in_order(scores: &Scores, is_reverse: bool) -> Vec<(i64, Word)> {
    let mut members = Vec::from_iter(scores.iter().map(|(member, score)| (*score, member.clone())));
    members.sort();
    if is_reverse {
        members.reverse();
    }
    members
}

fn listed(members: Vec<(i64, Word)>, with_scores: bool) -> Reply {
    let words = members.into_iter().flat_map(|(score, member)| [Some(member), with_scores.then(|| score.into())]);
    Reply::Array(words.flatten().map(Reply::Text).collect())
}
