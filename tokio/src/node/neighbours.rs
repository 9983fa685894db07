//! The plans that are tried beside those of a run.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::time::Duration;

use rustc_hash::FxHashMap;

use super::draws::BUCKETS;
use super::past::{Past, Run};
use super::process::{Decisions, Plan};
use crate::message::{Input, Timer};
use crate::program::{InputOf, Program};
use crate::task::Watch;

/// How late an input is if no timer comes first.
pub(super) const DELAY_MAX: Duration = Duration::from_secs(30 * 24 * 3600);
/// The resolution of tokio's timers.
const TICK: Duration = Duration::from_millis(1);
/// The delays between none and the longest are so many powers of two, from 1 ms to over 2 hours.
const RUNGS: u32 = 24;
/// So many of the last steps are late in every combination.
const COMBINED_STEPS: usize = 4;
/// The most tasks that yield in one step.
pub(super) const YIELDS_MAX: usize = 2;
/// When one draw changes, so many draws at the start of each poll keep their buckets. Each costs a factor of 16.
const DRAWS_KEPT: usize = 2;
/// With several ready inputs, so many draws are tried with [`CROWDED_BUCKETS`].
const CROWDED_DRAWS: usize = 4;
/// One bucket within each of up to 4 branches.
const CROWDED_BUCKETS: [u8; 4] = [0, 6, 9, 15];

/// Beyond so many inputs since the checkpoint, only [`Depth::Shallow`] is affordable.
pub(super) const DEEP_INPUTS_MAX: usize = 12;

/// How many plans are tried.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Depth {
    Full,
    /// Races only in the last two steps, and no lengths or combinations of delays.
    Shallow,
}

/// Plans to try, indexed by step.
pub(super) struct Candidate {
    pub(super) plans: Vec<Plan>,
    /// The step in which several inputs are ready. That matters only if `select!` takes the right one, so its
    /// [draws](Self::with_draws) are tried even if nothing has changed.
    crowded: Option<usize>,
    /// Is tried if an earlier step has another result with these plans.
    fallback: Option<Vec<Plan>>,
}

impl Candidate {
    fn of(plans: Vec<Plan>) -> Self {
        Self { plans, crowded: None, fallback: None }
    }

    fn crowding(step: usize, plans: Vec<Plan>) -> Self {
        Self { crowded: Some(step), ..Self::of(plans) }
    }

    pub(super) fn into_fallback(self) -> Option<Self> {
        self.fallback.map(Self::of)
    }

    /// The same plans with other draws in the crowded step. `decisions` are those of their replay.
    pub(super) fn with_draws(&self, decisions: &[Decisions]) -> Vec<Self> {
        let Some((step, decided)) = self.crowded.and_then(|step| Some((step, decisions.get(step)?))) else {
            return Vec::new();
        };
        let draws = decided.polled.buckets.iter().flat_map(|(poll, drawn)| drawn.keys().map(move |ix| (*poll, *ix)));
        let with = |(poll, ix): (usize, usize), bucket| {
            let mut plans = self.plans.clone();
            plans[step].buckets.insert(poll, [(ix, bucket)].into());
            Self::of(plans)
        };
        draws.take(CROWDED_DRAWS).flat_map(|draw| CROWDED_BUCKETS.map(|bucket| with(draw, bucket))).collect()
    }
}

/// A plan that repeats the decisions of a step, whatever the stream of random numbers is.
pub(super) fn fixed<P: Program>(run: &Run<P>, step: usize) -> Plan {
    let mut plan = run.plans[step].clone();
    let Decisions { polled, choices } = &run.decisions[step];
    plan.choices = choices.iter().map(|choice| choice.number).collect();
    plan.buckets.retain(|poll, _| polled.buckets.contains_key(poll));
    for (poll, drawn) in &polled.buckets {
        plan.buckets.entry(*poll).or_default().extend(drawn.iter().take(DRAWS_KEPT));
    }
    plan
}

fn replaced(plans: &[Plan], step: usize, plan: Plan) -> Vec<Plan> {
    [&plans[..step], &[plan], &plans[step + 1..]].concat()
}

/// The timers expire within the delay. With `is_input_first`, the task of the first one lets the input overtake it.
fn overdue(plan: &Plan, delay: Duration, is_input_first: bool) -> Plan {
    let yields = BTreeSet::from_iter(is_input_first.then_some(1));
    Plan { delay, is_overdue: true, yields, choices: plan.choices.clone(), ..Plan::default() }
}

pub(super) struct Neighbours<'a, P: Program> {
    past: &'a Past<'a, P>,
    input: &'a InputOf<P>,
    /// The first step that is varied.
    first: usize,
    depth: Depth,
    /// By the plans of some first steps: the time until the next timer after them.
    deadlines: RefCell<FxHashMap<Vec<Plan>, Option<Duration>>>,
}

impl<'a, P: Program> Neighbours<'a, P> {
    pub(super) fn new(past: &'a Past<'a, P>, input: &'a InputOf<P>, first: usize, depth: Depth) -> Self {
        Self { past, input, first, depth, deadlines: RefCell::default() }
    }

    /// The plans that differ from a run in one decision, and those in which every input is late.
    pub(super) fn of_decisions(&self, run: &Run<P>) -> Vec<Candidate> {
        let mut all = Vec::new();
        let mut all_late = run.plans.clone();
        for step in self.first..=self.past.steps.len() {
            let fixed = fixed(run, step);
            let Decisions { polled, choices } = &run.decisions[step];
            let mut add = |plan: Plan| all.push(Candidate::of(replaced(&run.plans, step, plan)));
            for (ix, choice) in choices.iter().enumerate() {
                for number in (0..choice.options).filter(|number| *number != choice.number) {
                    let mut plan = fixed.clone();
                    plan.choices[ix] = number;
                    add(plan);
                }
            }
            if self.may_be_late(&run.plans, step) && !self.is_timer(step) && !fixed.is_overdue {
                let delay = if fixed.delay.is_zero() { self.longest_delay(&run.plans[..step]) } else { Duration::ZERO };
                all_late[step].delay = match all_late[..step] == run.plans[..step] {
                    true => delay.max(fixed.delay),
                    false => self.longest_delay(&all_late[..step]),
                };
                add(Plan { delay, ..fixed.clone() });
            }
            for (poll, drawn) in &polled.buckets {
                for (ix, bucket) in drawn.keys().flat_map(|ix| (0..BUCKETS).map(move |bucket| (*ix, bucket))) {
                    let kept = drawn.iter().take(DRAWS_KEPT).map(|(ix, bucket)| (*ix, *bucket));
                    let mut plan = fixed.clone();
                    plan.buckets.insert(*poll, kept.chain([(ix, bucket)]).collect());
                    add(plan);
                }
            }
        }
        all.push(Candidate::of(all_late));
        all
    }

    /// The plans in which one more task yields, or a reply waits for the next one.
    pub(super) fn of_orders(&self, run: &Run<P>) -> Vec<Candidate> {
        let mut all = Vec::new();
        for step in self.raced() {
            let fixed = fixed(run, step);
            let polled = &run.decisions[step].polled;
            if polled.tasks.len() > 1 && fixed.yields.len() < YIELDS_MAX {
                for poll in &polled.contested {
                    let mut plan = fixed.clone();
                    plan.yields.insert(*poll);
                    all.push(Candidate::crowding(step, replaced(&run.plans, step, plan)));
                }
            }
            let is_before_message =
                step < self.past.steps.len() && matches!(self.input_of(step + 1), Input::Message(..));
            if is_before_message && !fixed.waits && self.past.is_silent(step) {
                all.push(Candidate::crowding(step + 1, replaced(&run.plans, step, Plan::waiting())));
            }
        }
        all
    }

    /// The plans in which the tasks of one step run after the next deadline: at once, or much later.
    pub(super) fn of_timers(&self, run: &Run<P>) -> Vec<Candidate> {
        let mut all = Vec::new();
        for step in self.raced().filter(|step| self.may_be_late(&run.plans, *step)) {
            let Some(deadline) = self.deadline(&run.plans[..step]) else { continue };
            let fixed = fixed(run, step);
            let late = deadline + DELAY_MAX;
            let delays: &[_] = match self.is_timer(step) {
                true => &[(late, false)],
                false => &[(deadline, false), (deadline, true), (late, false), (late, true)],
            };
            for (delay, is_input_first) in delays.iter().copied() {
                all.push(Candidate::crowding(step, replaced(&run.plans, step, overdue(&fixed, delay, is_input_first))));
            }
        }
        all
    }

    /// The plans in which several of the last steps are late.
    pub(super) fn of_combinations(&self, run: &Run<P>) -> Vec<Candidate> {
        let prompt = self.prompt_steps(run);
        let steps = &prompt[prompt.len().saturating_sub(COMBINED_STEPS)..];
        let combination = |mask: u32| {
            let mut plans = run.plans.clone();
            for (_, &step) in steps.iter().enumerate().filter(|(bit, _)| mask >> bit & 1 == 1) {
                plans[step] = self.delayed(&plans[..step], fixed(run, step), DELAY_MAX);
            }
            Candidate::of(plans)
        };
        (0..1_u32 << steps.len()).filter(|mask| mask.count_ones() > 1).map(combination).collect()
    }

    /// For each power of two, the plans in which all steps are late by so much, as far as their timers allow. If a timer
    /// or an earlier step is in the way, also those in which the last step alone is late.
    pub(super) fn of_lengths(&self, run: &Run<P>) -> Vec<Candidate> {
        let prompt = self.prompt_steps(run);
        let last = self.past.steps.len();
        let deadline = (P::RACES && prompt.contains(&last)).then(|| self.deadline(&run.plans[..last])).flatten();
        let mut all = Vec::new();
        for delay in (0..RUNGS).map(|rung| TICK * 2_u32.pow(rung)) {
            let mut plans = run.plans.clone();
            for &step in &prompt {
                plans[step] = self.delayed(&run.plans[..step], fixed(run, step), delay);
            }
            let alone = replaced(&run.plans, last, plans[last].clone());
            all.push(Candidate { fallback: Some(alone), ..Candidate::of(plans) });
            if !self.is_timer(last) && deadline.is_some_and(|deadline| delay > deadline) {
                all.push(Candidate::of(replaced(&run.plans, last, overdue(run.last_plan(), delay, true))));
            }
        }
        all
    }

    /// The step after `earlier`, late by `delay`. An input comes before the next timer.
    fn delayed(&self, earlier: &[Plan], plan: Plan, delay: Duration) -> Plan {
        match self.is_timer(earlier.len()) {
            true => Plan { delay: self.deadline(earlier).unwrap_or_default() + delay, is_overdue: true, ..plan },
            false => Plan { delay: delay.min(self.longest_delay(earlier)), ..plan },
        }
    }

    /// The steps that could be late, and are not.
    fn prompt_steps(&self, run: &Run<P>) -> Vec<usize> {
        let is_prompt = |step: &usize| self.may_be_late(&run.plans, *step) && run.plans[*step].delay.is_zero();
        (self.first..=self.past.steps.len()).filter(|_| self.depth == Depth::Full).filter(is_prompt).collect()
    }

    fn raced(&self) -> impl Iterator<Item = usize> {
        let last = self.past.steps.len();
        let first = if self.depth == Depth::Full { self.first } else { self.first.max(last.saturating_sub(1)) };
        (first..=last).filter(|_| P::RACES)
    }

    fn input_of(&self, step: usize) -> &InputOf<P> {
        self.past.steps.get(step).map_or(self.input, |step| &step.input)
    }

    fn is_timer(&self, step: usize) -> bool {
        matches!(self.input_of(step), Input::Timer(Timer::Time))
    }

    fn may_be_late(&self, plans: &[Plan], step: usize) -> bool {
        P::TIME_PASSES && step > 0 && !plans[step].waits && (P::RACES || !self.is_timer(step))
    }

    /// How much time can pass after these steps before a timer expires.
    fn longest_delay(&self, plans: &[Plan]) -> Duration {
        self.deadline(plans).map_or(DELAY_MAX, |deadline| deadline.saturating_sub(TICK).min(DELAY_MAX))
    }

    fn deadline(&self, plans: &[Plan]) -> Option<Duration> {
        let measure = || self.past.replay(plans, Watch::default()).ok()?.0.next_deadline();
        *self.deadlines.borrow_mut().entry(plans.to_vec()).or_insert_with(measure)
    }
}
