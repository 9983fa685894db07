//! Does a state behave like its representative? If not, a search that merges the two can miss a violation.
//!
//! Suppose that two servers are declared interchangeable, and that only server 0 may restart. The state "server 1 leads"
//! has the representative "server 0 leads". Only in the second can the leader restart, so the two have successors with
//! different representatives. That is a *flaw*, and the check ends with both states.
//!
//! A state is *compared* with its representative in three respects: the findings of the properties, whether a step leaves
//! the boundary or none is left, and the representatives of its successors. If that succeeds in every reachable state, the
//! two systems have the same verdicts. But those are the states that symmetry is meant to save, so only these are tested:
//!
//! | states | compared |
//! |---|---|
//! | the first ones of a search without symmetry | in full. For a small model that is a proof |
//! | those of random walks without symmetry | in full. A larger search gets more walks |
//! | those of each path that is reported | in full |
//! | every successor that the search computes | only the findings |

use std::sync::{Arc, OnceLock};

use hashbrown::HashTable;
use parking_lot::Mutex;
use quorate_cluster::debug_text::text_of;
use quorate_system::parallel;
use quorate_system::rng::WalkRng;
use quorate_system::system::{PropertyKind, PropertySet, ShowsIn, Unsound};
use rustc_hash::FxHashMap;

use super::actions::Action;
use super::code::is_final;
use super::machine::{Machine, Outcome, Unchanged};
use super::properties::Properties;
use crate::foreign::stage::Stage;

/// So many states near the start are compared.
const FIRST_STATES: usize = 2_000;
/// Walks compare one state for so many states of the search.
const STATES_PER_WALKED: usize = 32;
const WALKED_STATES_MIN: usize = 1_000;
const WALK_STEPS_MAX: usize = 200;
/// The threads compare so many states at a time.
const COMPARED_TOGETHER: usize = 32;

#[derive(Default)]
pub(super) struct SymmetryTest {
    /// The smallest flaw that the search has met. The first would depend on the threads.
    flaw: Mutex<Option<Unsound>>,
    /// The result of the states near the start, once all are compared: whether the model has no others.
    first_states: OnceLock<Result<bool, Unsound>>,
}

/// A step, as far as a symmetry must keep it.
struct ComparedStep {
    action: String,
    /// The representative of its result, and the hash of that.
    next: (u64, Arc<Stage>),
    /// The properties of steps that it violates.
    violated: PropertySet,
}

/// What can happen in one state.
struct Future {
    steps: Vec<ComparedStep>,
    leaves_boundary: bool,
}

/// The test of one design.
struct Comparison<'a> {
    machine: &'a Machine,
    properties: &'a Properties,
    /// It is asked before each successor is kept, because those of a single state may exceed the memory.
    should_continue: &'a (dyn Fn() -> bool + Sync),
}

/// Why a comparison has not succeeded.
enum Failure {
    Flaw(Unsound),
    /// A limit has ended it.
    Cut,
}

impl From<Unsound> for Failure {
    fn from(flaw: Unsound) -> Self {
        Self::Flaw(flaw)
    }
}

/// The result of a comparison, which is `None` if it was cut.
fn unless_cut<T>(result: Result<T, Failure>) -> Result<Option<T>, Unsound> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(Failure::Flaw(flaw)) => Err(flaw),
        Err(Failure::Cut) => Ok(None),
    }
}

impl SymmetryTest {
    pub(super) fn has_flaw(&self) -> bool {
        self.flaw.lock().is_some()
    }

    /// Whether every reachable state has been compared.
    pub(super) fn is_proof(&self) -> bool {
        self.first_states.get() == Some(&Ok(true))
    }

    /// The representative of a stage. It records a flaw if the function panics, or if the stage has a finding that its
    /// representative lacks. The reverse shows when the path to that finding is confirmed.
    pub(super) fn representative(&self, machine: &Machine, properties: &Properties, stage: &Arc<Stage>) -> Arc<Stage> {
        let comparison = Comparison { machine, properties, should_continue: &|| true };
        let representative = match comparison.representative(stage) {
            Ok(representative) => representative,
            Err(flaw) => {
                self.record(flaw);
                return Arc::clone(stage);
            }
        };

        if !comparison.findings(stage).is_empty()
            && let Err(flaw) = comparison.compare_findings(stage, &representative)
        {
            self.record(flaw);
        }
        representative
    }

    fn record(&self, flaw: Unsound) {
        let mut smallest = self.flaw.lock();
        let size = |flaw: &Unsound| {
            let report = flaw.to_string();
            (report.len(), report)
        };
        if smallest.as_ref().is_none_or(|other| size(&flaw) < size(other)) {
            *smallest = Some(flaw);
        }
    }

    /// Compares one stage with its representative in full.
    pub(super) fn compare(
        &self,
        machine: &Machine,
        properties: &Properties,
        stage: &Arc<Stage>,
    ) -> Result<(), Unsound> {
        unless_cut(Comparison { machine, properties, should_continue: &|| true }.compare(stage)).map(drop)
    }

    /// Tests the symmetry of a search with so many states. Returns `false` if `should_continue` has ended the test.
    ///
    /// # Errors
    /// A flaw. One near the start comes first, because it has the simplest states.
    pub(super) fn run(
        &self,
        machine: &Machine,
        properties: &Properties,
        state_count: usize,
        should_continue: &(dyn Fn() -> bool + Sync),
    ) -> Result<bool, Unsound> {
        let comparison = Comparison { machine, properties, should_continue };
        if self.first_states.get().is_none() {
            let Some(result) = unless_cut(comparison.compare_first_states()).transpose() else { return Ok(false) };
            self.first_states.get_or_init(|| result);
        }
        if let Some(Err(flaw)) = self.first_states.get() {
            return Err(flaw.clone());
        }
        if let Some(flaw) = self.flaw.lock().clone() {
            return Err(flaw);
        }

        if self.is_proof() || state_count == 0 {
            return Ok(true);
        }
        let walked_count = WALKED_STATES_MIN.max(state_count / STATES_PER_WALKED);
        Ok(unless_cut(comparison.compare_walks(walked_count))?.is_some())
    }
}

impl Comparison<'_> {
    /// Compares the states near the start. Returns whether those are all.
    fn compare_first_states(&self) -> Result<bool, Failure> {
        let mut queue = Vec::from_iter(self.machine.initial.iter().take(FIRST_STATES + 1).cloned());
        let mut index = HashTable::new();

        let mut group = 0..0;
        while group.end < queue.len().min(FIRST_STATES) {
            group = group.end..queue.len().min(FIRST_STATES).min(group.end + COMPARED_TOGETHER);
            self.compare_all(&queue[group.clone()])?;

            for ix in group.clone() {
                if queue.len() > FIRST_STATES {
                    break;
                }
                for next in self.successors(&queue[ix])? {
                    for unindexed in index.len()..queue.len() {
                        index.insert_unique(queue[unindexed].long_hash(), unindexed, |ix| queue[*ix].long_hash());
                    }
                    if queue.len() <= FIRST_STATES && index.find(next.long_hash(), |ix| *queue[*ix] == *next).is_none()
                    {
                        queue.push(next);
                    }
                }
            }
        }
        Ok(queue.len() <= FIRST_STATES)
    }

    /// Compares the states of seeded walks.
    fn compare_walks(&self, state_count: usize) -> Result<(), Failure> {
        let mut rng = WalkRng::of(0, 0);
        let mut choices = Vec::new();
        let mut group = Vec::new();

        for step in 0..state_count {
            self.check_limits()?;
            let stage = if choices.is_empty() || step.is_multiple_of(WALK_STEPS_MAX) {
                self.machine.initial[rng.below(self.machine.initial.len())].clone()
            } else {
                choices.swap_remove(rng.below(choices.len()))
            };

            choices.clear();
            choices = self.successors(&stage)?;
            group.push(stage);
            if group.len() == COMPARED_TOGETHER {
                self.compare_all(&std::mem::take(&mut group))?;
            }
        }
        self.compare_all(&group)
    }

    /// Compares stages on all threads. The failure is that of the first stage which has one.
    fn compare_all(&self, stages: &[Arc<Stage>]) -> Result<(), Failure> {
        let results = parallel::map(stages.iter(), |stage| self.check_limits().and_then(|()| self.compare(stage)));
        results.into_iter().collect()
    }

    fn check_limits(&self) -> Result<(), Failure> {
        if (self.should_continue)() { Ok(()) } else { Err(Failure::Cut) }
    }

    /// The outcomes of a stage, if the limits allow all of them.
    fn outcomes<T>(
        &self,
        stage: &Arc<Stage>,
        note: impl Fn(Option<&dyn Action>) -> T,
    ) -> Result<Vec<Outcome<T>>, Failure> {
        let mut outcomes = Some(Vec::new());
        self.machine.for_each_outcome(stage, Unchanged::Dropped, note, |outcome| match &mut outcomes {
            Some(outcomes) if (self.should_continue)() => outcomes.push(outcome),
            _ => outcomes = None,
        });
        outcomes.ok_or(Failure::Cut)
    }

    /// The successors within the boundary, in an order that does not depend on that of the actions.
    fn successors(&self, stage: &Arc<Stage>) -> Result<Vec<Arc<Stage>>, Failure> {
        let outcomes = self.outcomes(stage, |_| ())?;
        let mut successors = Vec::from_iter(outcomes.into_iter().filter_map(|outcome| outcome.next));
        successors.sort_by_cached_key(|stage| stage.long_hash());
        Ok(successors)
    }

    fn compare(&self, stage: &Arc<Stage>) -> Result<(), Failure> {
        let representative = self.representative(stage)?;
        if stage.failure().is_some() || *representative == **stage {
            return Ok(());
        }

        let flaw = |difference: String| Err(Failure::Flaw(flaw(stage, &representative, &difference)));
        if *self.representative(&representative)? != *representative {
            return flaw(format!("the second has yet another representative. {NOT_CANONICAL}"));
        }
        if !stage.is_outside() && !self.machine.is_within_boundary(representative.state()) {
            return flaw("only the first is within the boundary".to_owned());
        }
        self.compare_findings(stage, &representative)?;

        let futures = [self.future(stage)?, self.future(&representative)?];
        for (ordinal, [own, other]) in [("first", [&futures[0], &futures[1]]), ("second", [&futures[1], &futures[0]])] {
            if let Some(difference) = self.only_in(own, other, &representative) {
                return flaw(format!("only in the {ordinal} {difference}"));
            }
        }
        Ok(())
    }

    /// Describes something that can happen in one future and not in the other. `here` is the representative of both states.
    fn only_in(&self, own: &Future, other: &Future, here: &Arc<Stage>) -> Option<String> {
        if own.leaves_boundary && !other.leaves_boundary {
            return Some("can a step leave the boundary".to_owned());
        }
        if other.steps.is_empty() {
            return own.steps.first().map(|step| format!("is a step possible, such as `{}`", step.action));
        }

        let mut by_hash: FxHashMap<u64, Vec<&ComparedStep>> = FxHashMap::default();
        for step in &other.steps {
            by_hash.entry(step.next.0).or_default().push(step);
        }

        // A step between equivalent states matters only to a property of steps.
        let mut relevant = own.steps.iter().filter(|step| *step.next.1 != **here || !step.violated.is_empty());
        relevant.find_map(|step| {
            let candidates = by_hash.get(&step.next.0).into_iter().flatten();
            let mut alike = candidates.filter(|theirs| theirs.next == step.next).peekable();
            if alike.peek().is_none() {
                let next = text_of(step.next.1.state());
                let action = &step.action;
                return Some(format!("does a step, `{action}`, lead to the representative {next}. {NOT_CANONICAL}"));
            }

            let theirs = alike.fold(PropertySet::EMPTY, |all, theirs| all.union(theirs.violated));
            let name = &self.properties.cards()[step.violated.without(theirs).iter().next()?].name;
            Some(format!("does the step `{}` violate `{name}`", step.action))
        })
    }

    fn future(&self, stage: &Arc<Stage>) -> Result<Future, Failure> {
        let of_steps = self.properties.that_show_in(ShowsIn::Step);
        let mut future = Future { steps: Vec::new(), leaves_boundary: false };

        for outcome in self.outcomes(stage, |action| action.map(|action| format!("{action:?}")))? {
            let Some(next) = outcome.next else {
                future.leaves_boundary = true;
                continue;
            };

            let violated = self.properties.violated_by(&*self.machine.code, [stage, &next], of_steps);
            let next = self.representative(&next)?;
            let action = outcome.about.unwrap_or_default();
            future.steps.push(ComparedStep { action, next: (next.long_hash(), next), violated });
        }

        future.steps.sort_by(|one, other| one.action.cmp(&other.action));
        Ok(future)
    }

    /// What the properties that symmetry preserves find in a stage.
    fn findings(&self, stage: &Arc<Stage>) -> PropertySet {
        let preserved = PropertySet::ALL.without(self.properties.that_show_in(ShowsIn::Graph));
        let findings = self.properties.evaluate(&*self.machine.code, stage, 0, preserved).findings;

        // The condition of a deadlock is only about final states.
        let of_deadlocks = findings.filter(|ix| self.properties.cards()[ix].kind == PropertyKind::NoDeadlock);
        let are_relevant = of_deadlocks.is_empty() || is_final(&*self.machine.code, stage.state());
        if are_relevant { findings } else { findings.without(of_deadlocks) }
    }

    fn compare_findings(&self, stage: &Arc<Stage>, representative: &Arc<Stage>) -> Result<(), Unsound> {
        let own = self.findings(stage);
        let theirs = self.findings(representative);
        let Some(ix) = own.without(theirs).union(theirs.without(own)).iter().next() else { return Ok(()) };

        let card = &self.properties.cards()[ix];
        let ordinal = if own.contains(ix) == card.kind.is_witness() { "first" } else { "second" };
        Err(flaw(stage, representative, &format!("the condition of `{}` is true only in the {ordinal}", card.name)))
    }

    fn representative(&self, stage: &Arc<Stage>) -> Result<Arc<Stage>, Unsound> {
        self.machine.representative(stage).map_err(|breakdown| {
            let report =
                format!("the function of the symmetry {}\n  state: {}", breakdown.predicate(), text_of(stage.state()));
            Unsound::Reduction { report }
        })
    }
}

const NOT_CANONICAL: &str = "Either the model treats the members differently, \
                             or the function does not return one state for all renamings of a state";

fn flaw(stage: &Arc<Stage>, representative: &Arc<Stage>, difference: &str) -> Unsound {
    let [state, representative] = [stage, representative].map(|stage| text_of(stage.state()));
    let report = format!(
        "the symmetry is wrong: these two states count as one, but {difference}\n  \
         state:          {state}\n  representative: {representative}"
    );
    Unsound::Reduction { report }
}
