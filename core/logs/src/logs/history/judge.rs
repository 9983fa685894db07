//! The search for an order of the calls of one key.
//!
//! **Source.** Gavin Lowe, *Testing for Linearizability* (2017): the just-in-time algorithm, depth first with memoised
//! configurations. [`Operations`](quorate_cluster::model::Operations) has a search for the few calls of a model, whose
//! configurations grow with the history. Here one has only the calls that are open at its moment.
//!
//! The search passes the returns in the order of time. If the call that returns has not taken effect, some open call
//! takes effect. The furthest return that it reaches is the first that no order explains. Three rules lose no order:
//!
//! - An open read takes effect as soon as it can, because it changes nothing.
//! - Of equal calls that never return, the earliest takes effect first, and only if it changes the value.
//! - A configuration is dropped if an equal one has used only some of its calls that never return.

use std::ops::ControlFlow::{self, Break, Continue};

use quorate_trace::trace::Bounds;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::Serialize;
use smallvec::SmallVec;

use super::calls::{Call, History};
use super::object::{Effect, Value, Values};
use super::pending::{Class, Pending, Situation, Used};
use super::replay::Replay;
use crate::logs::search::{Limits, Verdict};

/// How many calls of the order before an unexplained call are reported.
const CONTEXT_CALLS: usize = 8;
/// How many of the values that were possible there are reported.
const VALUES_MAX: usize = 8;

/// The configurations of each key in the first round, and the factor for the next. A search begins again in each round,
/// so that only one is in memory.
const FIRST_BUDGET: usize = 1 << 13;
const BUDGET_GROWTH: usize = 4;

/// The result of [`check`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Outcome {
    /// Accepted if the history is linearizable.
    pub verdict: Verdict,
    /// `None` unless it is rejected.
    pub unexplained: Option<Unexplained>,
    /// The number of configurations that were visited.
    pub states: usize,
}

/// The first call whose return no order of the calls explains.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Unexplained {
    /// The call.
    pub call: Call,
    /// Its key, if the history has keys.
    pub key: Option<String>,
    /// Some of the values that the object can have when it returns.
    pub values: Vec<String>,
    /// The end of an order that explains all earlier returns, with the value after each call.
    pub order: Vec<(Call, String)>,
    /// The latest of the other calls that are open.
    pub open: Vec<Call>,
    /// These calls for the explorer.
    #[serde(skip)]
    pub replay: Replay,
}

/// Decides whether `history` is linearizable. The search of each key visits at most `states_max` configurations, plus
/// some for each call.
///
/// One key can take longer than all others, and one is enough to reject a history. So the keys take turns, with a budget
/// that grows in each round. The round that rejects a key is the last, and its earliest failure is reported.
pub fn check(history: &History, states_max: usize, bounds: &Bounds<'_>) -> Outcome {
    let mut outcome = Outcome { verdict: Verdict::Accepted, unexplained: None, states: 0 };
    let mut values = history.values.clone();
    // Each with the states of its latest search.
    let mut open: Vec<_> = history.keys.iter().map(|(key, calls)| (key, calls, 0)).collect();
    let mut budget = FIRST_BUDGET;
    while !open.is_empty() && outcome.unexplained.is_none() {
        budget = if open.len() == 1 { states_max } else { budget.min(states_max) };
        open.retain_mut(|(key, calls, states)| {
            values.truncate(history.values.count());
            let limits = Limits { states_max: budget.saturating_add(4 * calls.len()), bounds, states: 0, bytes: 0 };
            let end = outcome.unexplained.as_ref().and_then(|first| first.call.span.1);
            let mut search = Search::new(calls, end, &mut values, limits);
            let ended = search.run(history.initial);
            outcome.states = outcome.states - std::mem::replace(states, search.visits.len()) + search.visits.len();
            match ended {
                Break(Verdict::Accepted) => {}
                Break(_) if budget < states_max && search.limits.states > search.limits.states_max => return true,
                Break(undecided) => outcome.verdict = undecided,
                Continue(()) => outcome.unexplained = Some(search.unexplained((*key).clone())),
            }
            false
        });
        budget = budget.saturating_mul(BUDGET_GROWTH);
    }
    if outcome.unexplained.is_some() {
        outcome.verdict = Verdict::Rejected;
    }
    outcome
}

/// Indices of calls, ascending.
type Calls = SmallVec<u32, 4>;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Configuration {
    /// How many returns are passed.
    passed: usize,
    value: Value,
    /// The calls that return later, were invoked before the next return, and have not taken effect.
    waiting: Calls,
}

/// A visit on the path of the search.
struct Frame {
    visit_ix: usize,
    /// The calls that are left to try, the most promising last. Each has its class if it never returns.
    moves: Vec<(u32, Option<Class>)>,
    /// Whether the calls that never return are still to be listed. Most visits succeed without them.
    lacks_pending: bool,
}

struct Visit {
    configuration: Configuration,
    /// An index into [`Search::used`].
    used: usize,
    /// The previous visit, and the call that took effect.
    origin: Option<(usize, u32)>,
}

struct Search<'a> {
    calls: &'a [Call],
    /// The calls that return, in the order of their returns.
    returns: Vec<u32>,
    /// How many of them must be passed.
    goal: usize,
    pending: Pending,
    values: &'a mut Values,
    limits: Limits<'a>,
    visits: Vec<Visit>,
    used: Vec<Used>,
    seen: FxHashMap<Configuration, SmallVec<usize, 1>>,
}

impl<'a> Search<'a> {
    /// Only the returns before the event with the number `end` must be explained.
    fn new(calls: &'a [Call], end: Option<usize>, values: &'a mut Values, limits: Limits<'a>) -> Self {
        let mut returns: Vec<u32> = (0..).zip(calls).filter_map(|(ix, call)| call.span.1.map(|_| ix)).collect();
        returns.sort_unstable_by_key(|ix| calls[*ix as usize].span.1);
        let goal = returns.partition_point(|ix| end.is_none() || calls[*ix as usize].span.1 < end);
        let visits = Vec::new();
        let used = vec![Used::default()];
        let seen = FxHashMap::default();
        Self { calls, returns, goal, pending: Pending::new(calls), values, limits, visits, used, seen }
    }

    /// Continues if no order is left.
    fn run(&mut self, initial: Value) -> ControlFlow<Verdict> {
        let waiting = self.returning(0..self.invoked_before(0)).collect();
        self.visit(Configuration { passed: 0, value: initial, waiting }, 0, None)?;

        let mut path = vec![self.frame(0)];
        while let Some(frame) = path.last_mut() {
            if let Some((call_ix, class)) = frame.moves.pop() {
                if self.take(frame.visit_ix, call_ix, class)? {
                    path.push(self.frame(self.visits.len() - 1));
                }
            } else if frame.lacks_pending {
                frame.lacks_pending = false;
                frame.moves = self.pending_moves(frame.visit_ix);
            } else {
                path.pop();
            }
        }
        Continue(())
    }

    /// The number of the event of the return with this index. After the last return it is beyond all events.
    fn time_of(&self, passed: usize) -> usize {
        self.returns.get(passed).and_then(|ix| self.calls[*ix as usize].span.1).unwrap_or(usize::MAX)
    }

    /// The number of calls that are invoked before the return with this index.
    fn invoked_before(&self, passed: usize) -> u32 {
        let time = self.time_of(passed);
        self.calls.partition_point(|call| call.span.0 < time) as u32
    }

    fn returning(&self, ixs: std::ops::Range<u32>) -> impl Iterator<Item = u32> {
        ixs.filter(|ix| self.calls[*ix as usize].span.1.is_some())
    }

    fn effect(&self, call_ix: u32) -> Effect {
        self.calls[call_ix as usize].effect
    }

    /// A visit with the calls that return later and may take effect next. The one that returns first is tried first.
    fn frame(&self, visit_ix: usize) -> Frame {
        let Configuration { value, waiting, .. } = &self.visits[visit_ix].configuration;
        if let Some(read) = waiting.iter().find(|ix| self.effect(**ix) == Effect::Read(*value)) {
            return Frame { visit_ix, moves: vec![(*read, None)], lacks_pending: false };
        }

        let possible = waiting.iter().filter(|ix| self.effect(**ix).needed().is_none_or(|old| old == *value));
        let mut moves: Vec<_> = possible.map(|ix| (*ix, None)).collect();
        moves.sort_by_key(|(ix, _)| std::cmp::Reverse(self.calls[*ix as usize].span.1));
        Frame { visit_ix, moves, lacks_pending: true }
    }

    /// The calls that never return and may take effect next.
    fn pending_moves(&self, visit_ix: usize) -> Vec<(u32, Option<Class>)> {
        let Visit { configuration, used, .. } = &self.visits[visit_ix];
        let waiting: Vec<Effect> = configuration.waiting.iter().map(|ix| self.effect(*ix)).collect();
        let invoked = self.invoked_before(configuration.passed);
        let now = Situation { value: configuration.value, invoked, waiting: &waiting, used: &self.used[*used] };
        self.pending.moves(&now).into_iter().map(|(ix, class)| (ix, Some(class))).collect()
    }

    /// Lets a call take effect. Returns whether that leads to a new visit.
    fn take(&mut self, visit_ix: usize, call_ix: u32, class: Option<Class>) -> ControlFlow<Verdict, bool> {
        let mut next = self.visits[visit_ix].configuration.clone();
        let mut used = self.visits[visit_ix].used;
        let bytes = self.values.bytes();
        let value = self.values.apply(self.calls[call_ix as usize].effect, next.value);
        self.limits.bytes += self.values.bytes() - bytes;
        let Some(value) = value.filter(|value| class.is_none() || *value != next.value) else { return Continue(false) };
        next.value = value;
        next.waiting.retain(|ix| *ix != call_ix);
        if let Some(class) = class {
            let counts = self.pending.using(&self.used[used], class, self.time_of(next.passed));
            self.limits.bytes += counts.bytes();
            used = self.used.len();
            self.used.push(counts);
        }
        self.visit(next, used, Some((visit_ix, call_ix)))
    }

    /// Passes the returns of calls that have taken effect, and records the configuration unless it is covered.
    fn visit(
        &mut self,
        mut configuration: Configuration,
        used: usize,
        origin: Option<(usize, u32)>,
    ) -> ControlFlow<Verdict, bool> {
        loop {
            let Configuration { passed, waiting, .. } = &mut configuration;
            let Some(next) = self.returns[..self.goal].get(*passed) else { return Break(Verdict::Accepted) };
            if waiting.contains(next) {
                break;
            }
            waiting.extend(self.returning(self.invoked_before(*passed)..self.invoked_before(*passed + 1)));
            *passed += 1;
        }
        let others = self.seen.entry(configuration.clone()).or_default();
        if others.iter().any(|other| self.used[*other].is_within(&self.used[used])) {
            return Continue(false);
        }
        others.push(used);
        let bytes = 4 * size_of::<Visit>() + 2 * size_of_val(&*configuration.waiting);
        self.visits.push(Visit { configuration, used, origin });
        self.limits.count(bytes, &[])?;
        Continue(true)
    }

    fn unexplained(&self, key: Option<String>) -> Unexplained {
        let passed = self.visits.iter().map(|visit| visit.configuration.passed).max().unwrap_or(0);
        let mut ends = self.visits.iter().filter(|visit| visit.configuration.passed == passed).peekable();
        let end = *ends.peek().expect("the first configuration is visited");
        let values: indexmap::IndexSet<Value> = ends.map(|visit| visit.configuration.value).collect();
        let earlier = std::iter::successors(Some(end), |visit| visit.origin.map(|(ix, _)| &self.visits[ix]));
        let mut taken: Vec<(u32, &Visit)> =
            earlier.clone().filter_map(|visit| Some((visit.origin?.1, visit))).take(CONTEXT_CALLS).collect();
        let effective: FxHashSet<u32> = earlier.clone().filter_map(|visit| Some(visit.origin?.1)).collect();
        let start = earlier.take(taken.len() + 1).last().unwrap_or(end).configuration.value;
        taken.reverse();
        let call_ix = self.returns[passed];
        let call = &self.calls[call_ix as usize];
        // What happens after the return of `call` is no part of the explanation.
        let until_then = |ix: u32| {
            let mut other = self.calls[ix as usize].clone();
            if other.span.1 > call.span.1 {
                (other.span.1, other.returned, other.answer) = (None, None, None);
            }
            other
        };
        let unused = (0..).zip(self.calls).filter(|(ix, call)| call.span.1.is_none() && !effective.contains(ix));
        let mut open: Vec<u32> = unused.map(|(ix, _)| ix).chain(end.configuration.waiting.iter().copied()).collect();
        open.retain(|ix| *ix != call_ix && *ix < self.invoked_before(passed));
        open.sort_unstable();
        let open: Vec<Call> =
            open[open.len().saturating_sub(CONTEXT_CALLS)..].iter().map(|ix| until_then(*ix)).collect();
        let describe = |value| self.values.describe(value).to_owned();
        let order: Vec<_> =
            taken.iter().map(|(ix, visit)| (until_then(*ix), describe(visit.configuration.value))).collect();
        let shown = order.iter().map(|(call, _)| call).chain(&open).chain([call]);
        let replay = Replay::new(shown, start, self.values);
        let values = values.into_iter().take(VALUES_MAX).map(describe).collect();
        Unexplained { call: call.clone(), key, values, order, open, replay }
    }
}
