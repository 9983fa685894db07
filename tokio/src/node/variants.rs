//! Finds the results that a step can have.
//!
//! A `select!` may start at another branch, an input may come later, and `choose` may return another number. Most of
//! these variants change nothing, and a state for each would multiply the search at every step. So a node follows one
//! run, and for each new input it replays its recent steps with one decision changed. A replay whose earlier steps
//! look the same, and whose last step does not, is another *branch* of that step. Its variants are tried in turn.
//!
//! A decision whose effect shows only ten steps later is therefore made then. Two decisions that have an effect only
//! together can be missed, except that one replay has all inputs late.

use std::sync::Arc;
use std::time::Duration;

use rustc_hash::FxHashSet;

use super::cx::Setup;
use super::draws::BUCKETS;
use super::process::{Decisions, Plan, Process, Stepped};
use super::shared::{Choice, Effect, InputOf, OutcomeOf};
use crate::message::{Input, Msg, Timer};
use crate::program::Program;
use crate::service::Service;

/// How late an input is if no timer comes first.
const DELAY_MAX: Duration = Duration::from_secs(30 * 24 * 3600);
/// The resolution of tokio's timers.
const TICK: Duration = Duration::from_millis(1);
/// When one draw changes, so many draws at the start of each poll keep their buckets. Each costs a factor of 16.
const DRAWS_KEPT: usize = 2;
/// The most runs whose variants are tried for one step.
const RUNS_MAX: usize = 1_024;

/// A step that a node has taken.
pub(super) struct Step<P: Program> {
    pub(super) input: InputOf<P>,
    pub(super) plan: Plan,
    pub(super) outcome: OutcomeOf<P>,
    pub(super) has_decisions: bool,
}

/// One result of a step.
pub(super) struct Branch<P: Program> {
    pub(super) stepped: Stepped<P>,
    /// Whether a task waits for a timer afterwards.
    pub(super) sleeps: bool,
    /// The plans of the last steps that lead to it, its own step included.
    pub(super) plans: Vec<Plan>,
    /// The decision that leads to it, for reports.
    pub(super) cause: String,
}

impl<P: Program> Branch<P> {
    pub(super) fn is_like(&self, other: &Self) -> bool {
        self.stepped == other.stepped && self.sleeps == other.sleeps
    }
}

/// A replay of all steps. Its lists are indexed by step.
struct Run<P: Program> {
    plans: Vec<Plan>,
    decisions: Vec<Decisions>,
    stepped: Stepped<P>,
    sleeps: bool,
}

impl<P: Program> Run<P> {
    fn is_like(&self, other: &Self) -> bool {
        self.stepped == other.stepped && self.sleeps == other.sleeps
    }

    fn last_choices(&self) -> &[Choice] {
        self.decisions.last().map_or(&[], |decisions| &decisions.choices)
    }

    /// A plan that repeats the decisions of a step, whatever the stream of random numbers is.
    fn fixed(&self, step: usize) -> Plan {
        let (mut plan, Decisions { buckets, choices }) = (self.plans[step].clone(), &self.decisions[step]);
        plan.choices = choices.iter().map(|choice| choice.number).collect();
        plan.buckets.retain(|poll, _| buckets.contains_key(poll));
        for (poll, drawn) in buckets {
            plan.buckets.entry(*poll).or_default().extend(drawn.iter().take(DRAWS_KEPT));
        }
        plan
    }
}

/// The variants of the next step of a node.
pub(super) struct Variants<'a, P: Program> {
    pub(super) setup: &'a Arc<Setup<P>>,
    pub(super) past: &'a [Step<P>],
    pub(super) input: &'a InputOf<P>,
    /// The first step that is varied.
    pub(super) first: usize,
}

impl<P: Program> Variants<'_, P> {
    /// The branches, in an order that does not depend on how they were found. `expected` is the result of the default
    /// plan, if the caller has run it.
    pub(super) fn branches(&self, expected: Option<&Stepped<P>>) -> Vec<Branch<P>> {
        let refused = |why| vec![Branch { stepped: Err(why), sleeps: false, plans: Vec::new(), cause: String::new() }];
        let runs = match self.runs(expected) {
            Ok(runs) => runs,
            Err(why) => return refused(why),
        };
        let mut branches: Vec<Branch<P>> = Vec::new();
        for run in &runs {
            let plans = (self.first..=self.past.len()).map(|step| run.fixed(step)).collect();
            let branch = Branch { stepped: run.stepped.clone(), sleeps: run.sleeps, plans, cause: cause(run, &runs) };
            if !branches.iter().any(|known| known.is_like(&branch)) {
                branches.push(branch);
            }
        }
        if branches.len() > 1 {
            // A panic comes last. The first branch runs before the search knows of the others.
            branches.sort_by_cached_key(|it| (it.stepped.is_err(), format!("{:?}", it.stepped), it.sleeps));
        }
        branches
    }

    /// A run for each result and each sequence of choices in the last step.
    fn runs(&self, expected: Option<&Stepped<P>>) -> Result<Vec<Run<P>>, String> {
        let plans: Vec<Plan> = self.past.iter().map(|step| step.plan.clone()).chain([Plan::default()]).collect();
        let mut tried = FxHashSet::from_iter([plans.clone()]);
        let mut runs = vec![self.repeat(plans, expected)?];
        let mut next = 0;
        while let Some(from) = runs.get(next) {
            for plans in self.neighbours(from).into_iter().filter(|plans| tried.insert(plans.clone())) {
                let Ok(run) = self.run(plans) else { continue };
                if !runs.iter().any(|known| known.is_like(&run) && known.last_choices() == run.last_choices()) {
                    runs.push(self.repeat(run.plans, Some(&run.stepped))?);
                }
                if runs.len() > RUNS_MAX {
                    return Err(format!("one step has more than {RUNS_MAX} results: give `choose` fewer options"));
                }
            }
            next += 1;
        }
        Ok(runs)
    }

    /// Replays plans whose result is known.
    fn repeat(&self, plans: Vec<Plan>, expected: Option<&Stepped<P>>) -> Result<Run<P>, String> {
        let run =
            self.run(plans).map_err(|(step, other)| differs::<P>(&Ok(self.past[step].outcome.clone()), &other))?;
        match expected {
            Some(expected) if *expected != run.stepped => Err(differs::<P>(expected, &run.stepped)),
            _ => Ok(run),
        }
    }

    /// # Errors
    /// The first earlier step that has another result than it had, and that result.
    fn run(&self, plans: Vec<Plan>) -> Result<Run<P>, (usize, Box<Stepped<P>>)> {
        let (mut process, mut decisions) = (Process::new(self.setup, self.input_of(0)), Vec::new());
        for (ix, (step, plan)) in self.past.iter().zip(&plans).enumerate() {
            let (stepped, decided) = process.step(&step.input, plan);
            if stepped.as_ref() != Ok(&step.outcome) {
                return Err((ix, Box::new(stepped)));
            }
            decisions.push(decided);
        }
        let (stepped, decided) = process.step(self.input, &plans[self.past.len()]);
        decisions.push(decided);
        let sleeps = stepped.is_ok() && process.next_deadline().is_some();
        Ok(Run { plans, decisions, stepped, sleeps })
    }

    /// The plans that differ from a run in one decision, and those in which every input is late.
    fn neighbours(&self, run: &Run<P>) -> Vec<Vec<Plan>> {
        let (mut all, mut all_late) = (Vec::new(), run.plans.clone());
        for step in self.first..=self.past.len() {
            let (fixed, decisions) = (run.fixed(step), &run.decisions[step]);
            let mut add = |plan: Plan| all.push([&run.plans[..step], &[plan], &run.plans[step + 1..]].concat());
            for (ix, choice) in decisions.choices.iter().enumerate() {
                for number in (0..choice.options).filter(|number| *number != choice.number) {
                    let mut plan = fixed.clone();
                    plan.choices[ix] = number;
                    add(plan);
                }
            }
            if self.may_be_late(step) {
                let delay = if fixed.delay.is_zero() { self.longest_delay(&run.plans[..step]) } else { Duration::ZERO };
                all_late[step].delay = match all_late[..step] == run.plans[..step] {
                    true => delay.max(fixed.delay),
                    false => self.longest_delay(&all_late[..step]),
                };
                add(Plan { delay, ..fixed.clone() });
            }
            for (poll, drawn) in &decisions.buckets {
                for (ix, bucket) in drawn.keys().flat_map(|ix| (0..BUCKETS).map(move |bucket| (*ix, bucket))) {
                    let kept = drawn.iter().take(DRAWS_KEPT).map(|(ix, bucket)| (*ix, *bucket));
                    let mut plan = fixed.clone();
                    plan.buckets.insert(*poll, kept.chain([(ix, bucket)]).collect());
                    add(plan);
                }
            }
        }
        all.push(all_late);
        all
    }

    fn input_of(&self, step: usize) -> &InputOf<P> {
        self.past.get(step).map_or(self.input, |step| &step.input)
    }

    fn may_be_late(&self, step: usize) -> bool {
        P::TIME_PASSES && !matches!(self.input_of(step), Input::Boot { .. } | Input::Timer(Timer::Time))
    }

    /// How much time can pass after these steps before a timer expires.
    fn longest_delay(&self, plans: &[Plan]) -> Duration {
        let mut process = Process::new(self.setup, self.input_of(0));
        if self.past.iter().zip(plans).any(|(step, plan)| process.step(&step.input, plan).0.is_err()) {
            return Duration::ZERO;
        }
        process.next_deadline().map_or(DELAY_MAX, |deadline| deadline.saturating_sub(TICK).min(DELAY_MAX))
    }
}

/// What distinguishes a run from the others.
fn cause<P: Program>(run: &Run<P>, runs: &[Run<P>]) -> String {
    let delay = |run: &Run<P>| run.plans.iter().map(|plan| plan.delay).sum::<Duration>();
    let choices = |run: &Run<P>| run.decisions.iter().map(|step| step.choices.clone()).collect::<Vec<_>>();
    let is_alike = |other: &&Run<P>| delay(other) == delay(run) && choices(other) == choices(run);
    let is_open = |(step, _): &(usize, &Decisions)| {
        runs.iter().any(|other| other.decisions[*step].choices != run.decisions[*step].choices)
    };
    let chosen = run.decisions.iter().enumerate().filter(is_open).flat_map(|(_, step)| &step.choices);
    let chosen = chosen.map(|choice| match choice.name {
        Some(name) => name.to_owned(),
        None => format!("`choose` returns {}", choice.number),
    });
    let earliest = runs.iter().map(delay).min().unwrap_or_default();
    let causes = [
        runs.iter().any(|other| delay(other) != delay(run)).then(|| match delay(run) - earliest {
            Duration::ZERO => "no time has passed".to_owned(),
            late if late >= DELAY_MAX => format!("{} days have passed", late.as_secs() / (24 * 3600)),
            late => format!("{late:?} have passed"),
        }),
        (runs.iter().filter(is_alike).count() > 1).then(|| "`select!` had several ready branches".to_owned()),
    ];
    chosen.chain(causes.into_iter().flatten()).collect::<Vec<_>>().join(", ")
}

/// The refusal of a node whose replay had another result. It omits what differs, so that it is the same in each run.
fn differs<P: Program>(one: &Stepped<P>, other: &Stepped<P>) -> String {
    let requests = |outcome: &OutcomeOf<P>| -> Vec<String> {
        let label = |effect: &_| match effect {
            Effect::Send(_, Msg::Request(_, request)) => Some(P::Service::request_label(request)),
            _ => None,
        };
        outcome.effects.iter().filter_map(label).collect()
    };
    let what = match (one, other) {
        (Ok(one), Ok(other)) => match requests(one).iter().zip(&requests(other)).find(|(one, other)| one != other) {
            Some((one, other)) => {
                let same = one.split(' ').zip(other.split(' ')).take_while(|(one, other)| one == other);
                format!("sends another `{}…`", same.map(|(word, _)| format!("{word} ")).collect::<String>())
            }
            None if one.view.shown != other.view.shown => "shows another value".to_owned(),
            None => "behaves differently".to_owned(),
        },
        _ => "panics only sometimes".to_owned(),
    };
    format!(
        "the node is not deterministic: with the same inputs it {what}. Look for a random number, the order of a \
         `HashMap`, `SystemTime` or a global variable"
    )
}
