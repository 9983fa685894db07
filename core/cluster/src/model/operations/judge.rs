//! The search for a linearization.
//!
//! Calls are taken one after the other, each after those that had returned when it was invoked. Configurations (which
//! calls were taken, and the object after them) are memoised, so that none is explored twice.
//!
//! A *line* is a list of calls that are taken in its order: the answered calls of one client, or a single call that is
//! overtaken or has no answer, which counts like the call of another client. Two rules keep the search small. Neither
//! of them loses an order:
//!
//! - A call without an answer is taken only if it changes the object. Otherwise it makes no difference whether it
//!   happened.
//! - Of equal calls without an answer of one client, the earliest is taken first: whatever must precede it must
//!   precede the later ones too, so any order stays valid when the two change places.
//!
//! A check judges up to millions of histories. So the search sees only the numbers of calls and objects: generic code
//! would be compiled with the protocol, which is optimised less than the engine.

use std::collections::BTreeMap;

use indexmap::IndexMap;
use indexmap::map::Entry;
use quorate_system::system::Linearization;
use rustc_hash::FxBuildHasher;
use smallvec::SmallVec;
use stateright::actor::Id;

use super::{Call, Operations, Sequential, survey};
use crate::model::Datum;

/// Room for so many configurations is enough for most histories.
const USUAL_CONFIGURATIONS: usize = 28;

impl<O: Datum, A: Datum> Operations<O, A> {
    /// Whether some sequential order of the calls respects real time and makes `object` return the recorded answers. A
    /// call without an answer may be included or omitted.
    ///
    /// # Panics
    /// If the calls have such an order, and a client has also returned without an open call. A check then ends with
    /// "cannot be checked".
    pub fn is_linearizable<S: Sequential<Operation = O, Answer = A>>(&self, object: S) -> bool {
        let is_whole = self.linearization(object).is_whole;
        if is_whole {
            self.refuse_stray_return();
        }
        is_whole
    }

    /// The order that [`is_linearizable`](Self::is_linearizable) finds. It has every call that has returned, or as many
    /// of them as possible. A call without an answer is in it only if it changes the object. The same history always
    /// gives the same order.
    pub fn linearization<S: Sequential<Operation = O, Answer = A>>(&self, object: S) -> Linearization {
        if survey::is_running() {
            survey::add_calls(self.calls().map(|(_, call)| (&call.operation, call.answer.is_some())));
            return Linearization { order: Vec::new(), is_whole: true };
        }

        let mut calls = Vec::new();
        let mut outlines = Vec::new();
        for (client, own) in &self.by_client {
            for (call_ix, call) in own.iter().enumerate() {
                calls.push(call);
                outlines.push(CallOutline {
                    client: *client,
                    call_ix,
                    after: &call.after,
                    is_answered: call.answer.is_some(),
                });
            }
        }

        let mut objects = Objects { all: Vec::new(), numbers: BTreeMap::new() };
        let first = objects.number(object);
        let lines =
            Lines::new(&outlines, &self.overtaken, &|one, other| calls[one].operation == calls[other].operation);

        lines.search(first, &mut |call, object| objects.after(calls[call], object))
    }
}

/// The states of the sequential object so far. Equal ones have one number.
struct Objects<S> {
    all: Vec<S>,
    numbers: BTreeMap<S, usize>,
}

impl<S: Sequential> Objects<S> {
    fn number(&mut self, object: S) -> usize {
        *self.numbers.entry(object).or_insert_with_key(|object| {
            self.all.push(object.clone());
            self.all.len() - 1
        })
    }

    /// The object after a call. `None` if it gives another answer, or if the call has no answer and changes nothing.
    fn after(&mut self, call: &Call<S::Operation, S::Answer>, object: usize) -> Option<usize> {
        let mut next = self.all[object].clone();
        let answer = next.apply(&call.operation);

        match &call.answer {
            Some(given) if *given != answer => None,
            given if next == self.all[object] => given.is_some().then_some(object),
            _ => Some(self.number(next)),
        }
    }
}

/// A call without its operation and its answer.
struct CallOutline<'a> {
    client: Id,
    /// Which of the calls of its client it is, from 0.
    call_ix: usize,
    after: &'a BTreeMap<Id, usize>,
    is_answered: bool,
}

/// A call with its ordering constraints.
struct Candidate {
    /// Its index among the outlines.
    call: usize,
    /// Lines, each with how many of its calls must have been taken before this one.
    after: SmallVec<(usize, usize), 4>,
}

/// The state after a partial order of calls.
#[derive(PartialEq, Eq, Hash)]
struct Configuration {
    /// By line: how many of its calls were taken.
    taken: SmallVec<usize, 12>,
    object: usize,
}

/// All calls of a history.
struct Lines<'a> {
    outlines: &'a [CallOutline<'a>],
    /// One for the answered calls of each client, then one for each overtaken call, and for each call without an
    /// answer.
    all: Vec<Vec<Candidate>>,
    /// The number of lines whose calls have answers.
    answered_line_count: usize,
    answered_count: usize,
}

impl<'a> Lines<'a> {
    /// The `outlines` are ordered by client. `are_equal` compares the operations of two calls.
    fn new(
        outlines: &'a [CallOutline<'a>],
        overtaken: &BTreeMap<(Id, usize), BTreeMap<Id, usize>>,
        are_equal: &dyn Fn(usize, usize) -> bool,
    ) -> Self {
        let clients: Vec<Id> = outlines.iter().filter(|it| it.call_ix == 0).map(|it| it.client).collect();
        let mut all: Vec<Vec<Candidate>> = Vec::with_capacity(clients.len() + outlines.len());
        let answered_line_count = clients.len() + overtaken.len();
        all.resize_with(answered_line_count, Vec::new);

        for (call, outline) in outlines.iter().enumerate() {
            let own = clients.partition_point(|client| *client < outline.client);
            let of_others = outline.after.iter();
            let after = of_others.filter_map(|(other, count)| Some((clients.binary_search(other).ok()?, *count)));
            let mut candidate = Candidate { call, after: after.collect() };

            let mut line_if_overtaken = None;
            for (line, (earlier, invoked_counts)) in (clients.len()..).zip(overtaken) {
                if *earlier == (outline.client, outline.call_ix) {
                    line_if_overtaken = Some(line);
                } else if invoked_counts.get(&outline.client).is_none_or(|count| *count <= outline.call_ix) {
                    candidate.after.push((line, 1));
                }
            }

            if let Some(line) = line_if_overtaken {
                candidate.after.push((own, all[own].len()));
                all[line].push(candidate);
                continue;
            }
            if outline.is_answered {
                all[own].push(candidate);
                continue;
            }

            let twin = (answered_line_count..all.len()).rfind(|line| {
                let earlier = all[*line][0].call;
                outlines[earlier].client == outline.client && are_equal(earlier, call)
            });
            candidate.after.push((own, all[own].len()));
            candidate.after.extend(twin.map(|twin| (twin, 1)));
            all.push(vec![candidate]);
        }

        let answered_count = outlines.iter().filter(|it| it.is_answered).count();
        Self { outlines, all, answered_line_count, answered_count }
    }

    /// Looks for an order with every answered call in it; if there is none, gives one with as many of them as possible.
    /// `apply` takes a call and an object, as [`Objects::after`] does.
    fn search(&self, object: usize, apply: &mut dyn FnMut(usize, usize) -> Option<usize>) -> Linearization {
        // Each configuration has the index of the one before it, and the call between them.
        let mut seen: IndexMap<Configuration, Option<(usize, usize)>, _> =
            IndexMap::with_capacity_and_hasher(USUAL_CONFIGURATIONS, FxBuildHasher);
        seen.insert(Configuration { taken: SmallVec::from_elem(0, self.all.len()), object }, None);
        let mut open: Vec<usize> = vec![0];
        let mut best = 0;
        let mut best_count = 0;

        while let Some(current) = open.pop() {
            let count: usize = seen.keys()[current].taken[..self.answered_line_count].iter().sum();
            if count > best_count {
                best = current;
                best_count = count;
            }
            if count == self.answered_count {
                break;
            }

            // This is a stack, so push in reverse: answered calls are tried first, in client order.
            for line in (0..self.all.len()).rev() {
                if let Some((call, next)) = self.next(line, &seen.keys()[current], apply)
                    && let Entry::Vacant(new) = seen.entry(next)
                {
                    open.push(new.index());
                    new.insert(Some((current, call)));
                }
            }
        }

        let mut order = Vec::with_capacity(self.outlines.len());
        while let Some((before, call)) = seen[best] {
            order.push((usize::from(self.outlines[call].client), self.outlines[call].call_ix));
            best = before;
        }
        order.reverse();
        Linearization { order, is_whole: best_count == self.answered_count }
    }

    /// The next call of a line and the configuration after it, if it is ready and gives the recorded answer.
    fn next(
        &self,
        line: usize,
        Configuration { taken, object }: &Configuration,
        apply: &mut dyn FnMut(usize, usize) -> Option<usize>,
    ) -> Option<(usize, Configuration)> {
        let Candidate { call, after } = self.all[line].get(taken[line])?;
        if after.iter().any(|(other, count)| taken[*other] < *count) {
            return None;
        }

        let mut next = Configuration { object: apply(*call, *object)?, taken: taken.clone() };
        next.taken[line] += 1;
        Some((*call, next))
    }
}
