//! A node that runs a program, as a [`Machine`].

mod cx;
mod draws;
mod panics;
mod process;
mod shared;
mod variants;

use std::collections::BTreeSet;
use std::hash::BuildHasher;
use std::panic::resume_unwind;
use std::sync::{Arc, PoisonError, RwLock};

use quorate::Id;
use quorate::machine::{IoOf, Machine};
use quorate::system::Value;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};
use serde::{Serialize, Serializer};

pub(crate) use self::cx::Setup;
pub use self::cx::{Cx, Failed, Responder};
use self::process::{Plan, Process, Stepped};
use self::shared::{Effect, InputOf, OutcomeOf, View};
use self::variants::{Branch, Step, Variants};
use crate::message::{Input, Msg, Saved, Timer};
use crate::program::{Program, ReplyOf, RequestOf};

/// So many steps before a checkpoint are varied too, which finds a checkpoint that omits a recent decision.
const STEPS_BEFORE_CHECKPOINT: usize = 3;
/// Up to this number of steps, each twin is tested for timers. That takes a replay, and twins run thousands of steps.
const PROBED_STEPS_MAX: usize = 16;
/// Up to this number of steps, a twin is tested for branches that the first node with its state did not have.
const COMPARED_STEPS_MAX: usize = 32;

pub(crate) type SeenOf<P> = Seen<RequestOf<P>, ReplyOf<P>, <P as Program>::Disk, <P as Program>::Shown>;

/// The state of a node in the search.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Seen<Q, R, D, S> {
    pub(crate) view: View<Q, D, S>,
    /// The inputs since the checkpoint, each with the index of its branch.
    inputs: Vec<(Input<Q, R, D>, u32)>,
    /// Whether a task waits for a timer.
    sleeps: bool,
}

/// A node as traces show it.
#[derive(Serialize)]
#[serde(rename = "Node")]
struct Summary<'a, S> {
    shown: &'a S,
    #[serde(skip_serializing_if = "Option::is_none")]
    checkpoint: Option<&'a Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    chooses_after: Option<Vec<Value>>,
}

impl<Q: Serialize, R: Serialize, D, S: Serialize> Seen<Q, R, D, S> {
    /// Without the inputs, which are the steps of the trace.
    fn in_brief(&self) -> Summary<'_, S> {
        let checkpoint = self.view.checkpoint.as_ref().map(|(_, state)| state).filter(|state| **state != Value::Unit);
        Summary { shown: &self.view.shown, checkpoint, chooses_after: None }
    }

    /// For a node that is about to take one of several branches. Reports find its state, and so the
    /// [cause](Host::cause) of the branch, by this value.
    pub(crate) fn in_detail(&self) -> impl Serialize {
        let input = |(input, branch_ix): &(Input<Q, R, D>, u32)| match input {
            Input::Boot { is_restart, .. } => Value::of(&(if *is_restart { "restart" } else { "boot" }, branch_ix)),
            Input::Message(_, message) => Value::of(&(message, branch_ix)),
            Input::Timer(timer) => Value::of(&(timer, branch_ix)),
        };
        Summary { chooses_after: Some(self.inputs.iter().map(input).collect()), ..self.in_brief() }
    }
}

impl<Q: Serialize, R: Serialize, D, S: Serialize> Serialize for Seen<Q, R, D, S> {
    fn serialize<T: Serializer>(&self, serializer: T) -> Result<T::Ok, T::Error> {
        self.in_brief().serialize(serializer)
    }
}

/// A step whose variants have been tried.
struct Known<P: Program> {
    branches: Arc<[Branch<P>]>,
    /// The [origins](Node::origin) of the nodes that have shown these branches.
    origins: FxHashSet<u64>,
}

/// By the state before a step (`None` for a boot) and its input.
type Branches<P> = FxHashMap<Option<SeenOf<P>>, FxHashMap<InputOf<P>, Known<P>>>;

/// The machine of one node.
pub(crate) struct Host<P: Program> {
    setup: Arc<Setup<P>>,
    /// The steps whose variants have been tried. Replays and twins take them many times.
    known: Arc<RwLock<Branches<P>>>,
}

impl<P: Program> Clone for Host<P> {
    fn clone(&self) -> Self {
        Self { setup: Arc::clone(&self.setup), known: Arc::clone(&self.known) }
    }
}

pub(crate) struct Node<P: Program> {
    process: Process<P>,
    steps: Vec<Step<P>>,
    /// `None` until the boot has ended.
    seen: Option<SeenOf<P>>,
    /// The index of the step with the last checkpoint.
    checkpoint_step: Option<usize>,
    /// A hash of the state and the input that led to the last checkpoint. It distinguishes twins.
    origin: u64,
}

impl<P: Program> Node<P> {
    fn first_varied(&self) -> usize {
        self.checkpoint_step.unwrap_or(0).saturating_sub(STEPS_BEFORE_CHECKPOINT)
    }

    /// A new process that has taken the same steps. `None` if one of them has another outcome.
    fn replayed(&self, setup: &Arc<Setup<P>>, next: &InputOf<P>) -> Option<Process<P>> {
        let mut process = Process::new(setup, self.steps.first().map_or(next, |step| &step.input));
        let is_same = |step: &Step<P>| process.step(&step.input, &step.plan).0.as_ref() == Ok(&step.outcome);
        self.steps.iter().all(is_same).then_some(process)
    }

    /// Takes a step on the live process. Returns its outcome, and whether it needed decisions.
    fn run(&mut self, input: &InputOf<P>, plan: &Plan) -> (Stepped<P>, bool) {
        let (stepped, decisions) = self.process.step(input, plan);
        (stepped, !decisions.is_empty())
    }

    /// Replaces the process by one that has followed the plans of `branch`. Returns whether that has its outcome.
    fn rerun(&mut self, setup: &Arc<Setup<P>>, input: &InputOf<P>, branch: &Branch<P>) -> bool {
        let Some((last, earlier)) = branch.plans.split_last() else { return false };
        for (step, plan) in self.steps.iter_mut().rev().zip(earlier.iter().rev()) {
            step.plan = plan.clone();
        }
        self.replayed(setup, input).is_some_and(|process| {
            self.process = process;
            self.run(input, last).0 == branch.stepped
        })
    }

    fn record(&mut self, step: Step<P>, branch_ix: Option<u32>, sleeps: bool) {
        if step.outcome.forgets {
            self.origin = FxBuildHasher.hash_one((&self.seen, &step.input, branch_ix));
        }
        let mut inputs = self.seen.take().map(|seen| seen.inputs).unwrap_or_default();
        if step.outcome.forgets {
            inputs.clear();
            self.checkpoint_step = Some(self.steps.len());
        } else if let Some(branch_ix) = branch_ix {
            inputs.push((step.input.clone(), branch_ix));
        }
        if inputs.len() > P::INPUTS_MAX {
            fail(format!(
                "the node has had more than {} inputs without a checkpoint: call `cx.checkpoint(&state)` at the start \
                 of its loop, or raise `Program::INPUTS_MAX`",
                P::INPUTS_MAX
            ));
        }
        self.seen = Some(Seen { view: step.outcome.view.clone(), inputs, sleeps });
        self.steps.push(step);
    }
}

/// Ends the handler. A panic of a task has been printed already, so this one bypasses the hook.
fn fail(message: String) -> ! {
    resume_unwind(Box::new(message))
}

fn outcome_of<P: Program>(stepped: Stepped<P>) -> OutcomeOf<P> {
    stepped.unwrap_or_else(|message| fail(message))
}

impl<P: Program> Host<P> {
    pub(crate) fn new(setup: Setup<P>) -> Self {
        Self { setup: Arc::new(setup), known: Arc::default() }
    }

    /// Why a step from `before` has taken the branch with this index, and then shows `shown`. `None` if that is ambiguous.
    pub(crate) fn cause(&self, before: &SeenOf<P>, branch_ix: u32, shown: &P::Shown) -> Option<String> {
        let known = self.known.read().unwrap_or_else(PoisonError::into_inner);
        let steps = known.get(&Some(before.clone())).into_iter().flat_map(|steps| steps.values());
        let steps = steps.map(|known| &known.branches);
        let branches = steps.filter(|all| all.len() > 1).filter_map(|all| all.get(branch_ix as usize));
        let fits = |branch: &&Branch<P>| branch.stepped.as_ref().is_ok_and(|outcome| outcome.view.shown == *shown);
        let mut causes: BTreeSet<&String> = branches.filter(fits).map(|branch| &branch.cause).collect();
        causes.pop_first().filter(|_| causes.is_empty()).cloned()
    }

    /// The branches of a step, if some node in this state has taken it. A twin that has other branches gets its own,
    /// and the comparison of twins reports that.
    fn known(&self, node: &Node<P>, input: &InputOf<P>) -> Option<Arc<[Branch<P>]>> {
        let (branches, is_compared) = {
            let all = self.known.read().unwrap_or_else(PoisonError::into_inner);
            let known = if all.is_empty() { None } else { all.get(&node.seen)?.get(input) }?;
            (Arc::clone(&known.branches), known.origins.contains(&node.origin))
        };
        if is_compared || node.steps.len() > COMPARED_STEPS_MAX {
            return Some(branches);
        }
        Some(self.remember(node, input, self.branches(node, input, None)))
    }

    fn remember(&self, node: &Node<P>, input: &InputOf<P>, own: Vec<Branch<P>>) -> Arc<[Branch<P>]> {
        let own: Arc<[Branch<P>]> = own.into();
        let mut all = self.known.write().unwrap_or_else(PoisonError::into_inner);
        let first = || Known { branches: Arc::clone(&own), origins: FxHashSet::default() };
        let known = all.entry(node.seen.clone()).or_default().entry(input.clone()).or_insert_with(first);
        if own.len() != known.branches.len() || !own.iter().zip(&*known.branches).all(|(one, other)| one.is_like(other))
        {
            return own;
        }
        known.origins.insert(node.origin);
        Arc::clone(&known.branches)
    }

    fn branches(&self, node: &Node<P>, input: &InputOf<P>, expected: Option<&Stepped<P>>) -> Vec<Branch<P>> {
        Variants { setup: &self.setup, past: &node.steps, input, first: node.first_varied() }.branches(expected)
    }

    fn give(&self, node: &mut Node<P>, input: InputOf<P>, io: &mut IoOf<Self>) {
        if node.seen.as_ref().is_some_and(|seen| !seen.view.reacts_to(&input)) {
            return;
        }
        self.step(node, input, io);
        for effect in node.steps.last().iter().flat_map(|step| &step.outcome.effects) {
            match effect {
                Effect::Send(to, message) => io.send_with(*to, || message.clone()),
                Effect::Save(saved) => io.save_with(|| saved.clone()),
            }
        }
    }

    fn step(&self, node: &mut Node<P>, input: InputOf<P>, io: &IoOf<Self>) {
        let mut plan = Plan::default();
        if let Some(sleeps) = node.seen.as_ref().filter(|seen| seen.view.discards(&input)).map(|seen| seen.sleeps) {
            let (stepped, has_decisions) = node.run(&input, &plan);
            return node.record(Step { input, plan, outcome: outcome_of::<P>(stepped), has_decisions }, None, sleeps);
        }
        // The result of the live process, once it has taken the step.
        let mut live = None;
        let branches = match self.known(node, &input) {
            Some(branches) => branches,
            None => {
                let (stepped, has_decisions) = node.run(&input, &plan);
                let has_decided = node.steps[node.first_varied()..].iter().any(|step| step.has_decisions);
                if !P::TIME_PASSES && !has_decisions && !has_decided {
                    let step = Step { input, plan, outcome: outcome_of::<P>(stepped), has_decisions };
                    return node.record(step, Some(0), false);
                }
                let branches = self.branches(node, &input, Some(&stepped));
                live = Some((stepped, has_decisions));
                self.remember(node, &input, branches)
            }
        };
        let branch_ix = io.random().choose(branches.len() as u32);
        // Only a report asks for a branch that does not exist, when it has found another state with the same value.
        let branch = branches.get(branch_ix as usize).unwrap_or(&branches[0]);
        let outcome = outcome_of::<P>(branch.stepped.clone());
        let (stepped, has_decisions) = live.unwrap_or_else(|| {
            plan = branch.plans.last().cloned().unwrap_or_default();
            node.run(&input, &plan)
        });
        // An outcome does not show whether the node sleeps.
        let is_unique = branches.iter().filter(|other| other.stepped == branch.stepped).count() == 1;
        if is_unique && stepped == branch.stepped {
            return node.record(Step { input, plan, outcome, has_decisions }, Some(branch_ix), branch.sleeps);
        }
        self.take_branch(node, input, branch, branch_ix);
    }

    /// Takes a branch that needs other decisions in earlier steps, or that was found for a twin.
    fn take_branch(&self, node: &mut Node<P>, input: InputOf<P>, wanted: &Branch<P>, branch_ix: u32) {
        let plans: Vec<Plan> = node.steps.iter().map(|step| step.plan.clone()).collect();
        let own;
        let mut branch = wanted;
        if !node.rerun(&self.setup, &input, wanted) {
            node.steps.iter_mut().zip(plans).for_each(|(step, plan)| step.plan = plan);
            own = self.branches(node, &input, None);
            // If this node lacks the branch, it takes another one, and the comparison of twins reports that.
            branch = own.iter().find(|own| own.is_like(wanted)).unwrap_or(&own[0]);
            if branch.stepped.is_ok() && !node.rerun(&self.setup, &input, branch) {
                fail("the node is not deterministic: the same inputs have had two results".to_owned());
            }
        }
        let (plan, outcome) = (branch.plans.last().cloned().unwrap_or_default(), branch.stepped.clone());
        let step = Step { input, plan, outcome: outcome_of::<P>(outcome), has_decisions: true };
        node.record(step, Some(branch_ix), branch.sleeps);
    }
}

impl<P: Program> Machine for Host<P> {
    type Node = Node<P>;
    type Msg = Msg<RequestOf<P>, ReplyOf<P>>;
    type Timer = Timer;
    type Disk = Saved<P::Disk>;
    type Seen = SeenOf<P>;

    fn boot(&self, _: Id, saved: Option<&Self::Disk>, io: &mut IoOf<Self>) -> Node<P> {
        let boot = Input::Boot { saved: saved.cloned().unwrap_or_default(), is_restart: io.is_restart() };
        let process = Process::new(&self.setup, &boot);
        let mut node = Node { process, steps: Vec::new(), seen: None, checkpoint_step: None, origin: 0 };
        self.give(&mut node, boot, io);
        node
    }

    fn receive(&self, node: &mut Node<P>, from: Id, message: &Self::Msg, io: &mut IoOf<Self>) {
        self.give(node, Input::Message(from, message.clone()), io);
    }

    fn fire(&self, node: &mut Node<P>, timer: &Timer, io: &mut IoOf<Self>) {
        self.give(node, Input::Timer(timer.clone()), io);
    }

    fn see(&self, node: &Node<P>) -> SeenOf<P> {
        let seen = node.seen.clone().expect("the node has booted");
        // After a checkpoint, `sleeps` may have been computed for a twin.
        let is_doubtful = P::TIME_PASSES && node.checkpoint_step.is_some() && !seen.view.has_ended;
        if is_doubtful
            && node.steps.len() <= PROBED_STEPS_MAX
            && let Some(copy) = node.replayed(&self.setup, &node.steps[0].input)
        {
            return Seen { sleeps: copy.next_deadline().is_some(), ..seen };
        }
        seen
    }

    fn timers(&self, seen: &SeenOf<P>) -> BTreeSet<Timer> {
        seen.view.timers().chain(seen.sleeps.then_some(Timer::Time)).collect()
    }
}
