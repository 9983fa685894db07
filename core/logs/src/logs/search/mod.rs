//! The search for a run that explains a log.
//!
//! A *point* is a state of the model together with the lines that are explained. One run is enough to accept a log, so
//! the search follows the lines greedily, and postpones the *detours* from each point: unlogged steps, other ways to
//! explain a line, and other orders of lines.
//!
//! When it is stuck, the missing detour is usually near the line, but it may be anywhere before it, and there may be
//! infinitely many points at one line. So the search works in rounds. Each round has twice the effort of the previous
//! one, and gives the `n`th line before the furthest one an `n`th of it. Every point is expanded eventually, and a log
//! is rejected only when none is left.
//!
//! A long gap needs too many detours for that. So each larger round also expands the points whose nodes are nearest to
//! the state in the line: a log of 11 entries is nearer to one of 10 than to one of 3. Where that does not
//! help either, [`novelty`] leaves out the points that only combine the parts of others.
//!
//! Time and memory must not grow with the lines behind. So [`sweep`] removes old messages, and [`forget`] old points.
//! Both can lose the only run, so a search that fails is repeated as a more careful [`Attempt`]. The rules of the
//! model can lose it too, so a rejection is tested in each [`wider`] environment.

mod attempt;
mod forget;
mod novelty;
mod run;
mod stall;
mod sweep;
mod wider;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::ops::ControlFlow::{self, Break, Continue};
use std::ops::{Deref, Range};

use indexmap::IndexMap;
use indexmap::map::Entry;
use quorate_cluster::cluster::Trigger;
use quorate_cluster::model::Environment;
use quorate_system::exit::Exit;
use quorate_system::sort::Arrange;
use quorate_system::system::TransitionSystem;
use quorate_trace::trace::Bounds;
use rustc_hash::FxBuildHasher;

use self::attempt::{ATTEMPTS, Attempt};
use self::novelty::Novelty;
use self::run::Run;
pub use self::stall::Stall;
use self::stall::Watcher;
use self::sweep::Sweeper;
use self::wider::Wider;
use super::breach::Breach;
use super::line::{Event, Line};
use super::log::{Cursor, Log};
use super::mismatch::Mismatch;
use super::misspelling::Misspelling;
use super::model::{Model, State};
use super::unseen::Unseen;

/// Time and memory are checked once in so many states.
const STATES_BETWEEN_CHECKS: usize = 256;
/// Unused values are evicted after so many new lines. Reusing their memory is faster than letting the cache grow.
const CACHED_LINES: usize = 128;
/// Rounds with this effort are guided. Smaller gaps are filled with the fewest steps.
const GUIDED_EFFORT: usize = 32;
/// Rounds with these efforts also follow [`novelty`]. After them it would only slow a rejection down.
const NOVEL_EFFORTS: Range<usize> = 1 << 7..1 << 13;
/// How far the guided order looks ahead for a line with a state.
const TARGET_LINES: usize = 16;
/// How many steps one unit of distance from the line is worth.
const DISTANCE_WEIGHT: u32 = 2;
/// The cost of a step that changes no state of a node. Such steps, like heartbeats, can often be repeated forever.
const IDLE_COST: u32 = 4;
/// After so many states without progress, the search looks for another cause: a typo, or a violation.
const PATIENCE_STATES: usize = 5_000;
/// A search that may have lost a run gives up after so many states without progress. The next attempt has more old
/// messages to try, so it fills a gap more slowly.
const INEXACT_PATIENCE_STATES: usize = 100_000;

/// Whether the model allows what was observed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// It does.
    Accepted,
    /// It does not: every possibility was tried, or the log violates a property.
    Rejected,
    /// The search was incomplete, for this reason.
    Undecided(String),
}

impl Verdict {
    /// The exit code of the command line.
    pub fn exit(&self) -> Exit {
        match self {
            Self::Accepted => Exit::Expected,
            Self::Rejected => Exit::Differs,
            Self::Undecided(_) => Exit::Undecided,
        }
    }

    /// The verdict of a search that has nothing left to try.
    pub(in crate::logs) fn exhausted(model: &Model) -> Self {
        model.failure.take().map_or(Self::Rejected, Self::Undecided)
    }
}

/// The result of [`check`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Outcome {
    /// Whether the model allows the log.
    pub verdict: Verdict,
    /// The first line that the search did not explain; `None` if the log is accepted. If only a breach rejects the log,
    /// it is the later line of the breach, without states and steps.
    pub mismatch: Option<Mismatch>,
    /// Two lines that violate a property by themselves.
    pub breach: Option<Breach>,
    /// A name in the unexplained line or in the mapping that the model does not have, with the nearest one that it has.
    pub misspelling: Option<String>,
    /// The number of steps of the run that explains the log, or the lines before the mismatch.
    pub steps: usize,
    /// How many of these steps have no line.
    pub unlogged_steps: usize,
    /// The number of states that were visited.
    pub states: usize,
    /// The index of the line that other parameters might explain.
    pub(in crate::logs) unexplained: Option<usize>,
    run: Witness,
}

/// The run of an outcome.
#[derive(Clone, Debug)]
enum Witness {
    Kept(Run),
    /// The search has forgotten the start of the run, which explains so many lines of this log.
    Forgotten(Box<Log>, usize),
    /// The run belongs to the model in a wider environment.
    Wider(Box<Environment>, Box<Log>, usize),
}

impl Outcome {
    /// The run as a code for `quorate explore`. `model` must be the one that was checked.
    ///
    /// The run of a log with thousands of lines is not kept. It is searched for again, with memory for all its states.
    pub fn code(&self, model: &Model) -> String {
        self.code_within(model, &Bounds::NONE).expect("nothing ends the search")
    }

    /// Like [`code`](Self::code). `None` if a limit is reached first.
    pub fn code_within(&self, model: &Model, bounds: &Bounds<'_>) -> Option<String> {
        let wider;
        let (model, log, goal) = match &self.run {
            Witness::Kept(run) => return run.code(model, &|| bounds.should_continue()),
            Witness::Forgotten(log, goal) => (model, log, *goal),
            Witness::Wider(environment, log, goal) => {
                wider = model.in_environment(environment)?;
                (&wider, log, *goal)
            }
        };
        let mut run = Run::default();
        for attempt in ATTEMPTS {
            let mut search = Search::new(model, log, goal, usize::MAX, bounds, attempt.keeping_all_points());
            let is_found = match search.run() {
                Break(Verdict::Undecided(_)) if bounds.memory_bytes.is_some() || !bounds.should_continue() => {
                    return None;
                }
                ended => ended == Break(Verdict::Accepted),
            };
            run = search.run_to(search.ends()[0]);
            if is_found {
                break;
            }
        }
        run.code(model, &|| bounds.should_continue())
    }
}

/// Searches for a run of `model` that explains `log`. It visits at most `states_max` states, plus a few for each line.
pub fn check(model: &Model, log: &Log, states_max: usize, bounds: &Bounds<'_>) -> Outcome {
    check_watched(model, log, states_max, bounds, &mut |_| {})
}

/// Like [`check`]. `watcher` hears of a line that takes long.
pub fn check_watched(
    model: &Model,
    log: &Log,
    states_max: usize,
    bounds: &Bounds<'_>,
    watcher: Watcher<'_>,
) -> Outcome {
    let first = check_in(model, log, states_max, bounds, watcher);
    if first.verdict != Verdict::Rejected || first.unexplained.is_none() {
        return first;
    }

    // Of the searches that get equally far, the first has the report, because it has the user's own settings.
    let mut best = first;
    let mut searched = None;
    loop {
        let wider = match Wider::than(searched.as_ref().unwrap_or(model)) {
            Wider::None => return best,
            Wider::Unsearchable(reason) => return Outcome { verdict: Verdict::Undecided(reason), ..best },
            Wider::Environment(environment) => model.in_environment(&environment),
        };
        let Some(wider) = wider else {
            return Outcome { verdict: Verdict::Undecided("the model discards some runs".to_owned()), ..best };
        };

        let outcome = check_in(&wider, log, states_max, bounds, watcher);
        let line_count = outcome.unexplained.unwrap_or(log.lines.len());
        if outcome.verdict == Verdict::Accepted || outcome.unexplained > best.unexplained {
            let environment = Box::new(wider.instance.environment.clone());
            best = Outcome { run: Witness::Wider(environment, Box::new(log.clone()), line_count), ..outcome };
        } else {
            best.verdict = outcome.verdict;
        }

        if best.verdict != Verdict::Rejected {
            return best;
        }
        searched = Some(wider);
    }
}

/// Checks a log against the runs of one model.
fn check_in(model: &Model, log: &Log, states_max: usize, bounds: &Bounds<'_>, watcher: Watcher<'_>) -> Outcome {
    let breach = Breach::first(model, log);
    let mut attempts = ATTEMPTS.into_iter();
    loop {
        let attempt = attempts.next().expect("the last attempt is exact");
        let mut search = Search::new(model, log, log.lines.len(), states_max, bounds, attempt);
        search.has_breach = breach.is_some();
        search.watcher = Some(&mut *watcher);
        let verdict = search.run().break_value().unwrap_or_else(|| Verdict::exhausted(&search.model));
        let is_final = verdict == Verdict::Accepted || search.is_misspelt() || !bounds.should_continue();
        match verdict {
            _ if !search.is_exact() && !is_final && breach.is_none() => {}
            Verdict::Rejected if !search.is_exact() => {
                return search.outcome(Verdict::Undecided("the search ended before it was exact".to_owned()), breach);
            }
            Verdict::Rejected if !model.mapping.complete.is_empty() && log.has_damage_before(search.furthest) => {
                return search
                    .outcome(Verdict::Undecided("a damaged line may have the missing step".to_owned()), breach);
            }
            verdict => return search.outcome(verdict, breach),
        }
    }
}

/// Whether a search with this limit explains the first `line_count` lines.
pub(in crate::logs) fn reach(
    model: &Model,
    log: &Log,
    line_count: usize,
    states_max: usize,
    bounds: &Bounds<'_>,
) -> bool {
    Search::new(model, log, line_count, states_max, bounds, ATTEMPTS[0]).run() == Break(Verdict::Accepted)
}

/// Counts the states of a search, and ends it at a limit.
pub(in crate::logs) struct Limits<'a> {
    pub(in crate::logs) states_max: usize,
    pub(in crate::logs) bounds: &'a Bounds<'a>,
    pub(in crate::logs) states: usize,
    pub(in crate::logs) bytes: usize,
}

impl Limits<'_> {
    /// Counts a state of this size.
    pub(in crate::logs) fn count(&mut self, bytes: usize, models: &[&Model]) -> ControlFlow<Verdict> {
        self.states += 1;
        self.bytes += bytes;
        if self.states > self.states_max {
            return stop("the limit on states was reached");
        }
        if self.states % STATES_BETWEEN_CHECKS == 1 {
            let bytes =
                self.bytes + models.iter().map(|model| model.cluster.internals().usage.table_bytes()).sum::<usize>();
            if self.bounds.memory_bytes.is_some_and(|most| bytes as u64 > most) {
                return stop("the limit on memory was reached");
            }
            if !self.bounds.should_continue() {
                return stop("the time ran out, or the search was interrupted");
            }
        }
        Continue(())
    }
}

fn stop(reason: &str) -> ControlFlow<Verdict> {
    Break(Verdict::Undecided(reason.to_owned()))
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Point {
    cursor: Cursor,
    state: State,
}

impl Point {
    /// Its size in a search. Hash tables and queues double when they grow.
    fn bytes(&self, model: &Model) -> usize {
        let Self { cursor, state: State { words, .. } } = self;
        2 * size_of::<(Self, Origin)>()
            + size_of_val(&**words)
            + size_of_val(&*cursor.ahead)
            + model.cluster.stepper().inbox_bytes(words)
    }
}

/// How a point was first reached.
#[derive(Clone, Copy, Debug, Default)]
struct Origin {
    parent: Option<usize>,
    step: Option<Trigger>,
    detours: u32,
    /// The cost of the detours for the guided order.
    cost: u32,
    /// The steps since the start, and how many of them have no line.
    steps: u32,
    unlogged_steps: u32,
    is_expanded: bool,
}

/// Points, the one with the least number first.
type Queue = BinaryHeap<Reverse<(u32, usize)>>;

/// The model whose numbers the points have.
enum Current<'a> {
    Given(&'a Model),
    Renewed(Box<Model>),
}

impl Deref for Current<'_> {
    type Target = Model;

    fn deref(&self) -> &Model {
        match self {
            Self::Given(model) => model,
            Self::Renewed(model) => model,
        }
    }
}

struct Search<'a> {
    model: Current<'a>,
    attempt: Attempt,
    log: &'a Log,
    /// How many lines must be explained.
    goal: usize,
    limits: Limits<'a>,
    /// Whether [`State::unmatched`] matters for this log.
    tracks_sends: bool,
    points: IndexMap<Point, Origin, FxBuildHasher>,
    /// By first unexplained line: the points that are not expanded yet, those with the fewest detours first.
    postponed: BTreeMap<usize, Queue>,
    /// The postponed points at the furthest line in the guided order, once a round needs it.
    guided: Option<Queue>,
    /// The postponed points at the furthest line that are novel, once a round needs them.
    novel: Option<Novelty>,
    /// The index of the first line that no point has explained with all lines before it.
    furthest: usize,
    /// The number of states when it was reached.
    states_at_progress: usize,
    sweeper: Sweeper,
    /// When the furthest line reaches this index, old points are forgotten.
    next_renewal: usize,
    /// While the points before a line are expanded in order to forget them: the index of that line.
    draining_before: Option<usize>,
    /// The number of points that were forgotten, and whether some of them were not expanded.
    forgotten: usize,
    has_lost_points: bool,
    has_breach: bool,
    watcher: Option<Watcher<'a>>,
    /// What was found when the search lost patience with the furthest line.
    misspelling: Option<Misspelling>,
    /// Indexed by node: the index of its first line if the log begins midway. Empty otherwise.
    first_lines: Vec<usize>,
}

impl<'a> Search<'a> {
    fn new(
        model: &'a Model,
        log: &'a Log,
        goal: usize,
        states_max: usize,
        bounds: &'a Bounds<'a>,
        attempt: Attempt,
    ) -> Self {
        model.failure.take();
        let first_line = |node| log.lines.heads.iter().position(|line| line.node().is_none_or(|other| other == node));
        let nodes = model.nodes(None).filter(|_| log.begins_midway);
        Self {
            model: Current::Given(model),
            attempt,
            log,
            goal,
            limits: Limits { states_max: states_max.saturating_add(goal), bounds, states: 0, bytes: 0 },
            tracks_sends: model.mapping.complete.contains(&Event::Send)
                || log.lines.heads.iter().any(|line| line.event.covers(Event::Send)),
            points: IndexMap::default(),
            postponed: BTreeMap::new(),
            guided: None,
            novel: None,
            furthest: 0,
            states_at_progress: 0,
            sweeper: Sweeper::new(model, attempt.horizon),
            next_renewal: attempt.period_lines,
            draining_before: None,
            forgotten: 0,
            has_lost_points: false,
            has_breach: false,
            watcher: None,
            misspelling: None,
            first_lines: nodes.map(|node| first_line(node).unwrap_or(usize::MAX)).collect(),
        }
    }

    fn run(&mut self) -> ControlFlow<Verdict> {
        self.follow(Point { cursor: Cursor::default(), state: self.model.start() }, Origin::default())?;
        let mut effort = 1_usize;
        while !self.postponed.is_empty() {
            if self.is_renewal_due() {
                self.forget()?;
            }
            effort = if self.round(effort)? { 1 } else { effort.saturating_mul(2) };
        }
        Continue(())
    }

    fn is_renewal_due(&self) -> bool {
        self.furthest >= self.next_renewal
    }

    /// Whether no run can have been lost.
    fn is_exact(&self) -> bool {
        !self.sweeper.has_swept() && !self.has_lost_points
    }

    /// Expands points until another line is explained or the effort is spent. Returns whether a line was explained.
    fn round(&mut self, effort: usize) -> ControlFlow<Verdict, bool> {
        let furthest = self.furthest;
        if effort == GUIDED_EFFORT && self.target().is_some() {
            let points = self.postponed.get(&furthest).into_iter().flatten();
            self.guided = Some(points.map(|Reverse((_, ix))| Reverse((self.estimate(*ix), *ix))).collect());
        }
        if effort == NOVEL_EFFORTS.end {
            self.novel = None;
        } else if effort == NOVEL_EFFORTS.start {
            self.novel = Some(Novelty::default());
            self.ends().into_iter().for_each(|point_ix| self.note_novelty(point_ix, &[]));
        }
        let orders: [fn(&mut Self) -> Option<usize>; 2] =
            [|search| search.novel.as_mut()?.pop(), |search| Some(search.guided.as_mut()?.pop()?.0.1)];
        for next in orders {
            // A rejection needs every point, and the estimates only slow that down.
            for _ in 0..effort.min(PATIENCE_STATES + effort / 8) {
                let Some(point_ix) = next(self) else { break };
                self.expand(point_ix)?;
                if self.furthest > furthest {
                    return Continue(true);
                }
            }
        }
        let lines: Vec<usize> = self.postponed.keys().rev().take(effort).copied().collect();
        for (distance, line_ix) in (1..).zip(lines) {
            for _ in 0..effort / distance {
                let Some(point_ix) = self.pop(line_ix) else { break };
                self.expand(point_ix)?;
                if self.furthest > furthest {
                    return Continue(true);
                }
            }
        }
        Continue(false)
    }

    /// The next line that has a state, and how many lines after the furthest one it is.
    fn target(&self) -> Option<(usize, Line)> {
        let ahead = self.log.lines.heads[self.furthest..].iter().take(TARGET_LINES).position(|line| line.has_state)?;
        Some((ahead, self.log.lines.get(self.furthest + ahead)))
    }

    /// The cost of a run through this point up to the target.
    fn estimate(&self, point_ix: usize) -> u32 {
        self.points[point_ix].cost.saturating_add(self.distance(point_ix).saturating_mul(DISTANCE_WEIGHT))
    }

    /// How far a point is from the target.
    fn distance(&self, point_ix: usize) -> u32 {
        let (Some((ahead, line)), words) = (self.target(), &self.point(point_ix).state.words) else { return 0 };
        let of_nodes = self.model.nodes(None).map(|node| self.model.distance(words, node, &line, ahead == 0));
        of_nodes.fold(0, u32::saturating_add)
    }

    fn note_novelty(&mut self, point_ix: usize, sent: &[u32]) {
        let Some(mut novel) = self.novel.take() else { return };
        if let Some(new) = novel.note(&self.model, &self.point(point_ix).state.words, sent) {
            novel.push(self.distance(point_ix), new, point_ix);
        }
        self.novel = Some(novel);
    }

    fn pop(&mut self, line_ix: usize) -> Option<usize> {
        let queue = self.postponed.get_mut(&line_ix)?;
        let Reverse((_, point_ix)) = queue.pop()?;
        if queue.is_empty() {
            self.postponed.remove(&line_ix);
        }
        Some(point_ix)
    }

    /// Visits a point, and explains lines from there as long as that leads to new points.
    fn follow(&mut self, mut point: Point, mut origin: Origin) -> ControlFlow<Verdict> {
        loop {
            let line_ix = point.cursor.next;
            self.sweeper.pass(&self.model, &mut point.state, line_ix, line_ix > self.furthest);
            let sent = if self.novel.is_some() { point.state.unmatched.clone() } else { Vec::new() };
            if !self.tracks_sends {
                point.state.unmatched = Vec::new();
            }
            if let (Some(parent), Some(_)) = (origin.parent, origin.step) {
                origin.steps += 1;
                origin.unlogged_steps += u32::from(self.point(parent).cursor == point.cursor);
            }
            let bytes = point.bytes(&self.model);
            let point_ix = self.points.len();
            let Entry::Vacant(entry) = self.points.entry(point) else { return Continue(()) };
            entry.insert(origin);
            self.advance(line_ix)?;
            self.limits.count(bytes, &[&self.model])?;
            if line_ix == self.furthest {
                self.note_novelty(point_ix, &sent);
            }
            if line_ix >= self.draining_before.unwrap_or(self.next_renewal) {
                self.postpone(point_ix, line_ix);
                return Continue(());
            }
            let Point { cursor, state } = self.point(point_ix);
            let next = self.log.candidates(cursor).find_map(|ix| {
                let (trigger, state) = self.model.explain(state, &self.log.lines.get(ix)).into_iter().next()?;
                Some((ix, trigger, Point { cursor: cursor.with(ix), state }))
            });
            // A `state` line changes nothing, so every detour from before it is still possible after it.
            let is_passive =
                |ix: &usize| self.log.lines.heads[*ix].event == Event::State && !self.first_lines.contains(ix);
            if !next.as_ref().is_some_and(|(ix, ..)| is_passive(ix)) {
                self.postpone(point_ix, line_ix);
            }
            let Some((_, step, next)) = next else { return Continue(()) };
            (point, origin) = (next, Origin { parent: Some(point_ix), step, ..origin });
        }
    }

    fn postpone(&mut self, point_ix: usize, line_ix: usize) {
        self.postponed.entry(line_ix).or_default().push(Reverse((self.points[point_ix].detours, point_ix)));
        if line_ix == self.furthest && self.guided.is_some() {
            let estimate = self.estimate(point_ix);
            self.guided.iter_mut().for_each(|guided| guided.push(Reverse((estimate, point_ix))));
        }
    }

    /// Records a new point at this line, and ends the search if it is done or must stop.
    fn advance(&mut self, line_ix: usize) -> ControlFlow<Verdict> {
        if line_ix > self.furthest {
            if line_ix / CACHED_LINES > self.furthest / CACHED_LINES {
                self.model.evict_values();
            }
            (self.furthest, self.states_at_progress) = (line_ix, self.limits.states);
            (self.guided, self.novel, self.misspelling) = (None, None, None);
        }
        if line_ix >= self.goal {
            return Break(Verdict::Accepted);
        }
        let stuck_states =
            if self.draining_before.is_some() { 0 } else { self.limits.states - self.states_at_progress };
        if Stall::is_due(stuck_states)
            && let Some(watcher) = &mut self.watcher
        {
            let line = self.log.lines.get(self.furthest);
            let unseen = Unseen::of(&self.model, &line);
            watcher(Stall { place: self.log.place(line.number), states: stuck_states, unseen });
        }
        let gives_up = match stuck_states {
            PATIENCE_STATES => {
                self.misspelling = Misspelling::of(&self.model, &self.log.lines.get(self.furthest));
                self.is_misspelt() || self.has_breach
            }
            INEXACT_PATIENCE_STATES => !self.is_exact(),
            _ => false,
        };
        if gives_up { stop("the search gave up") } else { Continue(()) }
    }

    fn is_misspelt(&self) -> bool {
        self.misspelling.as_ref().is_some_and(|misspelling| misspelling.is_certain)
    }

    /// Takes every detour from a point.
    fn expand(&mut self, point_ix: usize) -> ControlFlow<Verdict> {
        let own = self.points[point_ix];
        if own.is_expanded {
            return Continue(());
        }
        self.points[point_ix].is_expanded = true;
        let Point { cursor, state } = self.point(point_ix).clone();
        let origin = Origin { parent: Some(point_ix), step: None, detours: own.detours + 1, ..own };
        for line_ix in self.log.candidates(&cursor) {
            for (step, state) in self.model.explain(&state, &self.log.lines.get(line_ix)) {
                self.follow(Point { cursor: cursor.with(line_ix), state }, Origin { step, ..origin })?;
                if self.pauses(point_ix) {
                    return Continue(());
                }
            }
        }
        let mut successors = self.model.unlogged_steps(&state, None);
        successors.retain(|successor| !self.model.is_useless(&state, successor));
        for (node, _) in self.first_lines.iter().enumerate().filter(|(_, first)| !cursor.has(**first)) {
            successors.extend(self.model.steps_before_log(&state, node));
        }
        for (step, after) in successors {
            let actor = |state: &State| self.model.cluster.stepper().state_of_actor(&state.words, step?.node?);
            let cost = own.cost + if actor(&state) == actor(&after) { IDLE_COST } else { 1 };
            self.follow(Point { cursor: cursor.clone(), state: after }, Origin { step, cost, ..origin })?;
            if self.pauses(point_ix) {
                break;
            }
        }
        Continue(())
    }

    /// Postpones the rest of an expansion if a renewal is due. Each other detour might follow as many lines as the first.
    fn pauses(&mut self, point_ix: usize) -> bool {
        if self.is_renewal_due() {
            self.points[point_ix].is_expanded = false;
            self.postpone(point_ix, self.point(point_ix).cursor.next);
        }
        self.is_renewal_due()
    }

    fn point(&self, point_ix: usize) -> &Point {
        self.points.get_index(point_ix).expect("points are removed only between rounds").0
    }

    /// The points at the furthest line, those with the fewest detours first.
    fn ends(&self) -> Vec<usize> {
        let mut ends: Vec<usize> =
            (0..self.points.len()).filter(|ix| self.point(*ix).cursor.next == self.furthest).collect();
        ends.arrange_by_key(|ix| self.points[*ix].detours);
        ends
    }

    fn run_to(&self, end: usize) -> Run {
        let mut path: Vec<usize> = std::iter::successors(Some(end), |ix| self.points[*ix].parent).collect();
        path.reverse();
        Run::new(path.iter().filter_map(|ix| Some((self.points[*ix].step?, &*self.point(*ix).state.words))))
    }

    fn outcome(&self, mut verdict: Verdict, breach: Option<Breach>) -> Outcome {
        let ends = self.ends();
        let states: Vec<&State> = ends.iter().map(|ix| &self.point(*ix).state).collect();
        let line = (self.furthest < self.log.lines.len()).then(|| self.log.lines.get(self.furthest));
        let line = line.as_ref();
        let (best, mismatch) = line.map(|line| Mismatch::nearest(&self.model, &states, line)).unzip();
        let mut mismatch = mismatch.zip(line).map(|(mismatch, line)| mismatch.at(self.log.place(line.number)));
        let breach = breach.filter(|_| line.is_some());
        if let (Some(breach), Verdict::Undecided(_)) = (&breach, &verdict) {
            (verdict, mismatch) = (Verdict::Rejected, Some(Mismatch::default().at(breach.places[1].clone())));
        }
        let end = ends[best.unwrap_or(0)];
        let misspelling = line.filter(|_| breach.is_none()).and_then(|line| Misspelling::of(&self.model, line));
        let is_hopeless = breach.is_some() || misspelling.as_ref().is_some_and(|one| one.is_certain);
        Outcome {
            verdict,
            mismatch,
            breach,
            misspelling: misspelling.map(|one| one.problem),
            steps: self.points[end].steps as usize,
            unlogged_steps: self.points[end].unlogged_steps as usize,
            states: self.forgotten + self.points.len(),
            unexplained: (line.is_some() && !is_hopeless).then_some(self.furthest),
            run: match self.model {
                Current::Given(_) => Witness::Kept(self.run_to(end)),
                Current::Renewed(_) => Witness::Forgotten(Box::new(self.log.clone()), self.furthest),
            },
        }
    }
}
