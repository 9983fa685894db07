//! One protocol, with all that the full search knows of it.

#![allow(clippy::disallowed_methods, reason = "these tests are about single searches")]

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use quorate_core::engine::{Decisions, Ended, Limits, Path, Paths, Settings, Silent, StopReason, Verdict, decide};
use quorate_core::model::{NoOpDelivery, Reductions};
use quorate_core::proof::{Reduction, decidable};
use quorate_core::system::{Explain, FairnessOverride, PropertySet, StepKind, Successors, Word};
use quorate_test_support::effort::{case_count, first_seed};

use super::THINNING;
use super::generators::{Dice, Family, Subject};

/// Random protocols with fewer states are skipped, and so are most with more.
const STATES_MIN: usize = 8;
const STATES_MAX: usize = 1_200;
/// The second search of a small protocol, for missed messages, may be large too. Such a protocol is skipped and named.
const SECOND_STATES_MAX: u64 = 1_000_000;
/// Messages that multiply make the states of a run larger and larger.
const DEPTH_MAX: usize = 60;
/// Where a search of a protocol ends that may have no end.
pub const CUT_STATES: u64 = 20_000;
/// A family may have next to no protocols for some reduction, so only so many are drawn for each case.
const DRAWS_PER_CASE: usize = 24;

pub struct Case {
    pub family: Family,
    pub seed: u64,
    pub subject: Subject,
    pub system: Box<dyn Explain>,
    /// `None` if the protocol is large. A case for a particular reduction always has it.
    pub graph: Option<Graph>,
    pub full: Decisions,
}

/// The result of a plain search.
pub struct Graph {
    pub states: BTreeSet<Box<[Word]>>,
    /// A transition for each change of a word.
    pub steps: Vec<[Box<[Word]>; 2]>,
}

/// What a search has got wrong.
#[derive(Debug, PartialEq)]
pub struct Mistake(pub String);

/// How often each thing has happened in the comparisons. A test asserts that they were not idle.
#[derive(Debug, Default)]
pub struct Tally(BTreeMap<&'static str, u32>);

impl Tally {
    pub fn add(&mut self, what: &'static str, count: impl Into<usize>) {
        *self.0.entry(what).or_default() += count.into() as u32;
    }

    pub fn of(&self, what: &str) -> u32 {
        *self.0.get(what).unwrap_or_else(|| panic!("nothing counts `{what}`: {self:?}"))
    }
}

impl Graph {
    /// The graph without the steps of these kinds. `None` if it is large.
    pub fn without(system: &dyn Explain, kinds: &[StepKind]) -> Option<Self> {
        let mut level = system.initial();
        let mut graph = Self { states: level.iter().cloned().collect(), steps: Vec::new() };
        let mut successors = Successors::default();
        let mut changes = BTreeSet::new();
        for _ in 0..DEPTH_MAX {
            for state in std::mem::take(&mut level) {
                system.successors(&state, &mut successors);
                for successor in successors.iter().filter(|successor| !kinds.contains(&successor.kind)) {
                    let mut next = state.clone();
                    successor.apply(&mut next);
                    let new =
                        successor.edits.iter().filter(|(at, word)| changes.insert((*at, state[*at as usize], *word)));
                    if new.count() > 0 {
                        graph.steps.push([state.clone(), next.clone()]);
                    }
                    level.extend(graph.states.insert(next.clone()).then_some(next));
                }
                (graph.states.len() <= STATES_MAX).then_some(())?;
            }
        }
        level.is_empty().then_some(graph)
    }
}

fn is_small(subject: &Subject) -> bool {
    let system = subject.entry.build_for(&[], &subject.instance, Reductions::NONE).unwrap();
    let limits = Limits { states: Some(STATES_MAX as u64 + 1), depth: Some(DEPTH_MAX as u32), ..Limits::default() };
    decide(&*system, &Settings { threads: 1, limits, ..Settings::default() }, &Silent).has_seen_all()
}

impl Case {
    /// With a reduction, the system is one that it takes as it is. `None` if it takes none, or the size is wrong.
    pub fn new(family: Family, seed: u64, reduction: Option<&dyn Reduction>) -> Option<Self> {
        Self::of(family, seed, family.draw(seed), reduction)
    }

    /// The same for a protocol from elsewhere. `family` and `seed` name it.
    pub fn of(family: Family, seed: u64, mut subject: Subject, reduction: Option<&dyn Reduction>) -> Option<Self> {
        if reduction.is_some_and(|it| it.card().consumes_no_ops) {
            subject.instance.environment.no_op = NoOpDelivery::Consume;
        }
        // Faults may contradict each other, and a guard may forbid the initial state.
        let system = subject.entry.build_for(&subject.properties, &subject.instance, Reductions::NONE).ok()?;
        if reduction.is_some_and(|it| decidable(it, &*system, FairnessOverride::default()).is_err()) {
            return None;
        }
        // The full search tells a large protocol much faster than the plain one.
        let graph = is_small(&subject).then(|| Graph::without(&*system, &[])).flatten();
        let limits = match &graph {
            Some(graph) if graph.states.len() >= STATES_MIN || matches!(family, Family::Written(_)) => {
                Limits { states: Some(SECOND_STATES_MAX), ..Limits::default() }
            }
            // The reduced search can finish these, and must find what the first levels have.
            None if family == Family::Tables && reduction.is_none() => {
                Limits { states: Some(CUT_STATES), depth: Some(100), ..Limits::default() }
            }
            _ => return None,
        };
        let full =
            decide(&*system, &Settings { threads: 1, paths: Paths::None, limits, ..Settings::default() }, &Silent);
        if graph.is_some() && full.searches().iter().any(|search| search.ended == Ended::Cut(StopReason::States)) {
            println!("Family::{family:?}, {seed} is skipped: its second search is too large");
            return None;
        }
        Some(Self { family, seed, subject, system, graph, full })
    }

    /// The cases of a test that takes `count` of them in a thorough run.
    pub fn many(family: Family, count: u32, reduction: Option<&dyn Reduction>) -> impl Iterator<Item = Self> {
        let count = case_count(count).div_ceil(THINNING) as usize;
        let seeds = (first_seed()..).take(count * DRAWS_PER_CASE);
        seeds.filter_map(move |seed| Self::new(family, seed, reduction)).take(count)
    }

    pub fn name(&self, property_ix: usize) -> &str {
        &self.system.properties()[property_ix].name
    }

    pub fn all(&self) -> PropertySet {
        self.those(|_| true)
    }

    pub fn those(&self, is_chosen: impl Fn(usize) -> bool) -> PropertySet {
        PropertySet::of(self.system.properties().len(), is_chosen)
    }

    /// The sets of properties to search for: each group, and a mix. Each property forbids some shortcuts, which could
    /// hide a mistake in them.
    pub fn selections(&self) -> Vec<PropertySet> {
        let group = |ix: usize| self.name(ix).split('-').next();
        let groups = BTreeSet::from_iter(self.all().iter().map(group));
        let mixed = self.those(|ix| Dice::of(&[self.seed, ix as u64]).below(4) == 0);
        groups.into_iter().map(|name| self.those(|ix| group(ix) == name)).chain([mixed]).collect()
    }

    /// Compares the claim that a property has a finding, or has none.
    pub fn judge_one(&self, property_ix: usize, has_finding: bool) -> Result<(), Mistake> {
        let verdict = self.full.verdict(property_ix, self.system.properties()[property_ix].kind);
        let is_right = match verdict {
            Verdict::Holds | Verdict::Unreachable => !has_finding,
            Verdict::Violated | Verdict::Reachable => has_finding,
            // If all states give no proof, as where time can stand still, then fewer must give none.
            Verdict::Undecided(_) => has_finding || self.graph.is_none(),
        };
        let claim = if has_finding { "has a finding" } else { "is cleared" };
        let mistake = || Mistake(format!("`{}` {claim}, and the full search says {verdict:?}", self.name(property_ix)));
        is_right.ok_or_else(mistake)
    }

    /// Compares and counts the results of a search for the `open` properties.
    pub fn judge(
        &self,
        open: PropertySet,
        cleared: PropertySet,
        found: &[(usize, Path)],
        tally: &mut Tally,
    ) -> Result<(), Mistake> {
        cleared.iter().try_for_each(|ix| self.judge_one(ix, false))?;
        found.iter().try_for_each(|(ix, _)| self.judge_one(*ix, true))?;
        tally.add("cleared", cleared.iter().count());
        tally.add("found", found.len());
        tally.add("undecided", open.without(cleared).iter().count() - found.len());
        Ok(())
    }

    /// Whether a guard has disabled some step.
    pub fn is_guarded(&self) -> bool {
        self.full.statistics().ruled_out.iter().any(|count| *count > 0)
    }
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Family::{:?}, {}", self.family, self.seed)
    }
}

impl Drop for Case {
    /// Names the case also if an assertion of a search has failed.
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("the case is {self}, in {:?}", self.subject.instance.environment);
        }
    }
}
