//! Every kind of property of random protocols, under every network, fault, fairness and timing, against a naive
//! implementation of the definition in `docs/verdict-rules.md`.
//!
//! The [reference](super::reference) has the states and steps of a random protocol in a network that consumes what is
//! ignored; here they become a graph, without the steps that an assumption blocks. A fair run that violates a
//! property ends in a state where fairness requires no step, or stays in a strongly connected part of the graph. The
//! parts are found by reachability alone, and are taken apart until they are fair or empty.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexSet;
use proptest::prelude::*;
use proptest::test_runner::{Config, TestCaseResult, TestRunner};
use quorate_core::cluster::{AnyCluster, Instance};
use quorate_core::engine::{Decisions, Ended, Limits, Settings, Silent, Verdict, decide};
use quorate_core::model::{
    Budget, Condition, Countdown, Delay, Environment, NetworkKind, NoOpDelivery, Partitions, Property, Protocol,
    Reductions, Time, Timing,
};
use quorate_core::simulate::{WalkPlan, WalkSettings, WalkStrategy};
use quorate_core::system::{FairClass, Fairness, FairnessOverride, Level, PropertyKind, PropertySet};
use quorate_core::trace::{Ending, Replay, Trace, replay};
use stateright::Model;

use super::actors::lively::{FIRST, Lively, SEEN_TWICE};
use super::actors::table::{Drawn, drawn, talkative};
use super::agreement::everything;
use super::environments::{any_environment, calm};
use super::reference::{Move, Reference, WorldOf};
use super::shortcuts::states;

/// Larger protocols are left to other tests.
const STATES_MAX: usize = 250;

/// What fairness applies to: a message, a timer, a choice, a node or the network.
type Unit = (FairClass, String);
type States = BTreeSet<usize>;

const TICK: &str = "tick";
/// Where time leads if an assumption blocks what is overdue.
const BEYOND: usize = usize::MAX;

struct Step {
    to: usize,
    /// `None` for faults, except for a further copy that a duplicating network has kept.
    unit: Option<Unit>,
    is_fault: bool,
    is_ignored: bool,
    is_optional: bool,
    /// The running timers that it sets again.
    renewed: Vec<Unit>,
}

/// The states that can be reached, and the steps between them.
struct Graph {
    reference: Reference<Lively>,
    worlds: IndexSet<WorldOf<Lively>>,
    steps: Vec<Vec<Step>>,
    /// By state: the timers that an event sets again which changes nothing.
    postponed: Vec<Vec<Unit>>,
    /// Whether a message can be duplicated any number of times before it arrives.
    copies_forever: bool,
}

impl Graph {
    /// `None` if it has too many states, or an assumption does not hold at the start.
    fn of(protocol: &Lively, environment: &Environment) -> Option<Self> {
        let consuming = Environment { no_op: NoOpDelivery::Consume, ..environment.clone() };
        let reference = Reference::new(protocol.clone(), &consuming);
        let mut assumptions = Lively::assumptions();
        assumptions.retain(|assumption| environment.assume.iter().any(|name| name == assumption.name));
        let is_allowed = |world: &WorldOf<Lively>| !assumptions.iter().any(|it| reference.holds(&it.broken, world));
        let mut worlds = IndexSet::from([Some(reference.init_states().remove(0)).filter(is_allowed)?]);
        let mut steps = Vec::new();
        let mut postponed = Vec::new();
        while let Some(world) = worlds.get_index(steps.len()).cloned() {
            let (mut actions, mut here) = (Vec::new(), Vec::new());
            reference.actions(&world, &mut actions);
            let is_overdue = environment.timing().is_some()
                && !(actions.contains(&Move::Tick) && reference.next_state(&world, Move::Tick).is_some());
            let mut has_blocked_step = false;
            let mut idly_renewed = Vec::new();
            for action in actions {
                let is_retransmitted = |message: &quorate::Envelope<_>| {
                    let sender = world.nodes[usize::from(message.src)].memory.as_ref();
                    sender.is_some_and(|it| it.paused.is_none() && protocol.retransmits(&it.state, message))
                };
                let unit = match &action {
                    Move::Duplicate(_) if !environment.keeps_delivered() => None,
                    Move::Deliver(it) | Move::Duplicate(it) => Some((FairClass::Deliveries, format!("{it:?}"))),
                    Move::Timeout(node, timer) => Some((FairClass::Timers, format!("{node:?} {timer:?}"))),
                    Move::Tick => Some((FairClass::Timers, TICK.to_owned())),
                    Move::Choose(node, key, _) => Some((FairClass::Choices, format!("{node:?} {key}"))),
                    Move::Restart(_) | Move::Resume(_) | Move::Heal => {
                        Some((FairClass::Restarts, format!("{action:?}")))
                    }
                    _ => None,
                };
                let is_fault = unit.is_none() || matches!(&action, Move::Duplicate(it) if !is_retransmitted(it));
                let is_ignored = reference.is_ignored(&world, &action);
                let is_optional = matches!(&action, Move::Timeout(_, timer) if !protocol.is_fair(timer));
                let renewed = reference.renewed(&world, &action).into_iter();
                let renewed = renewed.map(|(node, timer)| (FairClass::Timers, format!("{node:?} {timer:?}"))).collect();
                // A fault with a budget cannot set a timer again forever.
                let has_budget = match action {
                    Move::Duplicate(_) => {
                        environment.network != NetworkKind::Duplicating
                            && environment.duplicates.total != Budget::Unlimited
                    }
                    Move::Corrupt(..) => environment.corruptions.total != Budget::Unlimited,
                    Move::FailSave(..) => environment.failed_saves.total != Budget::Unlimited,
                    _ => false,
                };
                match reference.next_state(&world, action).filter(|next| *next != world) {
                    Some(next) if !is_allowed(&next) => has_blocked_step = true,
                    Some(next) => {
                        let to = worlds.insert_full(next).0;
                        here.push(Step { to, unit, is_fault, is_ignored, is_optional, renewed });
                    }
                    None if has_budget => {}
                    None => idly_renewed.extend(renewed),
                }
            }
            if is_overdue && has_blocked_step && here.iter().all(|it| it.is_fault || it.is_optional || it.is_ignored) {
                let unit = Some((FairClass::Timers, TICK.to_owned()));
                here.push(Step {
                    to: BEYOND,
                    unit,
                    is_fault: false,
                    is_ignored: false,
                    is_optional: false,
                    renewed: Vec::new(),
                });
            }
            steps.push(here);
            postponed.push(idly_renewed);
            if worlds.len() > STATES_MAX {
                return None;
            }
        }
        let copies_forever = environment.duplicates.total == Budget::Unlimited && !environment.keeps_delivered();
        Some(Self { reference, worlds, steps, postponed, copies_forever })
    }

    fn all(&self) -> States {
        (0..self.steps.len()).collect()
    }

    fn satisfying(&self, condition: &Condition<Lively>) -> States {
        self.all().into_iter().filter(|state| self.reference.holds(condition, &self.worlds[*state])).collect()
    }

    /// The states reachable from `from` inside `within`, by the steps that `may` be taken.
    fn reached(&self, from: &States, within: &States, may: &dyn Fn(&Step) -> bool) -> States {
        let (mut reached, mut open): (States, Vec<usize>) = (from.clone(), from.iter().copied().collect());
        while let Some(state) = open.pop() {
            let steps = self.steps[state].iter().filter(|step| may(step) && within.contains(&step.to));
            open.extend(steps.map(|step| step.to).filter(|to| reached.insert(*to)));
        }
        reached
    }

    /// Whether all these states have the same history, and the same nodes and storage after a long wait.
    fn is_idle(&self, states: &States) -> bool {
        let seen = |state: &usize| {
            let nodes = Reference::<Lively>::nodes(&self.worlds[*state]);
            let later = nodes.iter().map(|node| self.reference.after_long_wait(node));
            (later.collect::<Vec<_>>(), &self.worlds[*state].history)
        };
        states.iter().all(|state| Some(seen(state)) == states.first().map(seen))
    }

    /// Whether the property has a violation or a witness.
    fn finds(&self, property: &Property<Lively>, fairness: Fairness) -> bool {
        let (all, start, kind) = (self.all(), States::from([0]), property.card.kind);
        if kind == PropertyKind::AlwaysStep {
            let finds = |from: usize, step: &Step| {
                step.to != BEYOND
                    && self.reference.holds_between(&property.condition, &self.worlds[from], &self.worlds[step.to])
            };
            return all.iter().any(|from| self.steps[*from].iter().any(|step| finds(*from, step)));
        }
        let missing = self.satisfying(&property.condition);
        // An ignored message need not arrive. Only a condition that reads the network can tell, or endless copies of it.
        // Otherwise this judge lets every message arrive.
        let skips_ignored = self.copies_forever || matches!(property.condition, Condition::World(_));
        let runs = Runs { graph: self, fairness, skips_ignored };
        let goes_on =
            |step: &Step| runs.required(step).is_some() || step.is_optional && kind == PropertyKind::AlwaysPossible;
        let ahead = |state: &usize| {
            let within = self.reached(&States::from([*state]), &all, &goes_on);
            let steps = within.iter().flat_map(|state| &self.steps[*state]).filter(|step| goes_on(step));
            steps.map(|step| step.to).chain([*state]).collect::<States>()
        };
        let never_met = |from: &States| {
            let bad = self.reached(&(from & &missing), &missing, &|_| true);
            runs.has_fair_run(&bad, &bad)
        };
        match kind {
            PropertyKind::Always | PropertyKind::Sometimes | PropertyKind::AlwaysStep => !missing.is_empty(),
            PropertyKind::NoDeadlock => missing.iter().map(ahead).any(|it| it.is_subset(&missing) && self.is_idle(&it)),
            PropertyKind::AlwaysPossible => missing.iter().map(ahead).any(|it| it.is_subset(&missing)),
            PropertyKind::Eventually => never_met(&start),
            PropertyKind::LeadsTo => never_met(&self.satisfying(property.asked.as_ref().unwrap())),
            PropertyKind::EventuallyAlways => runs.has_fair_run(&all, &missing),
        }
    }
}

/// The fair runs of a graph.
struct Runs<'a> {
    graph: &'a Graph,
    fairness: Fairness,
    skips_ignored: bool,
}

impl Runs<'_> {
    /// The unit of a step that fairness can require.
    fn required<'s>(&self, step: &'s Step) -> Option<&'s Unit> {
        step.unit.as_ref().filter(|_| !(step.is_fault || step.is_optional || self.skips_ignored && step.is_ignored))
    }

    fn enabled(&self, state: usize) -> BTreeSet<&Unit> {
        let is_postponed =
            |unit: &Unit| self.fairness.timers < Level::Strong && self.graph.postponed[state].contains(unit);
        self.graph.steps[state].iter().filter_map(|step| self.required(step)).filter(|it| !is_postponed(it)).collect()
    }

    /// Whether a fair run can stay within these states, and visit one of `wanted` infinitely often.
    fn has_fair_run(&self, within: &States, wanted: &States) -> bool {
        let may_stop = |state| self.enabled(state).iter().all(|(class, _)| self.fairness.of(*class) == Level::Nothing);
        if (within & wanted).into_iter().any(may_stop) {
            return true;
        }
        let ahead = |state: &usize| (*state, self.graph.reached(&States::from([*state]), within, &|_| true));
        let ahead: BTreeMap<usize, States> = within.iter().map(ahead).collect();
        let part = |state: &usize| ahead[state].iter().copied().filter(|other| ahead[other].contains(state)).collect();
        within.iter().map(part).collect::<BTreeSet<States>>().iter().any(|part| self.is_fair_part(part, wanted))
    }

    /// Like `has_fair_run`, for a strongly connected set.
    fn is_fair_part(&self, part: &States, wanted: &States) -> bool {
        if part.len() < 2 || part.is_disjoint(wanted) {
            return false;
        }
        let inner = part.iter().flat_map(|state| &self.graph.steps[*state]).filter(|step| part.contains(&step.to));
        let renewed = inner.clone().flat_map(|step| &step.renewed).filter(|_| self.fairness.timers < Level::Strong);
        let taken: BTreeSet<&Unit> = inner.filter_map(|step| step.unit.as_ref()).chain(renewed).collect();
        let enabled: BTreeSet<&Unit> = part.iter().flat_map(|state| self.enabled(*state)).collect();
        for unit @ (class, name) in enabled.difference(&taken) {
            let without: States = part.iter().copied().filter(|state| !self.enabled(*state).contains(unit)).collect();
            match self.fairness.of(*class) {
                Level::Nothing => {}
                Level::Progress if !self.graph.is_idle(part) => {}
                Level::Progress | Level::Weak if name != TICK => {
                    if without.is_empty() {
                        return false;
                    }
                }
                Level::Progress | Level::Weak | Level::Strong => return self.has_fair_run(&without, wanted),
            }
        }
        true
    }
}

/// Any environment, or more often one with few faults, in which ignored messages wait.
fn environment() -> impl Strategy<Value = Environment> {
    let network =
        prop::sample::select(&[NetworkKind::Unordered, NetworkKind::Duplicating, NetworkKind::Duplicating][..]);
    let sparse = (any_environment(), network, 0..10_u8, prop::option::weighted(0.15, 0..=1_u8));
    let sparse = sparse.prop_map(|(any, network, fault, at_least)| {
        let (mut environment, once) = (calm(network), Budget::AtMost(1));
        match fault {
            0 => environment.loss.total = once,
            1 => environment.corruptions.total = once,
            2 => environment.partitions = Partitions { one_way: false, links: None, longest: None, ..any.partitions },
            3 => environment.pauses.total = once,
            4 | 5 => {
                environment.crashes.total = once;
                environment.crashes.within_steps = any.crashes.within_steps;
            }
            _ => {}
        }
        let timed = |at_least| Time::Timed(Timing { delay: Delay { at_least, at_most: None }, ..Timing::default() });
        Environment { time: at_least.map(timed).unwrap_or_default(), ..environment }
    });
    let assumed = prop::option::weighted(0.2, prop::sample::select(&[FIRST, SEEN_TWICE][..]));
    (prop_oneof![any_environment().boxed(), sparse.boxed()], assumed).prop_map(|(mut environment, assumed)| {
        environment.assume.extend(assumed.map(str::to_owned));
        environment
    })
}

fn fairness() -> impl Strategy<Value = FairnessOverride> {
    let levels =
        [Level::Nothing, Level::Progress, Level::Progress, Level::Weak, Level::Weak, Level::Strong, Level::Strong];
    let mixed = prop::array::uniform4(prop::sample::select(levels.to_vec())).prop_map(|levels| {
        let mut fairness = FairnessOverride::default();
        FairClass::ALL.into_iter().zip(levels).for_each(|(class, level)| fairness.set(class, level));
        fairness
    });
    prop_oneof![Just(FairnessOverride::default()), mixed]
}

/// How often something has happened, by name.
#[derive(Debug, Default)]
struct Counts(RefCell<BTreeMap<String, u32>>);

impl Counts {
    fn add(&self, name: impl Into<String>) {
        *self.0.borrow_mut().entry(name.into()).or_default() += 1;
    }
}

/// Replays each counterexample and witness from its JSON, in a new cluster.
fn replay_all(
    cluster: &AnyCluster,
    protocol: &Lively,
    environment: &Environment,
    found: &Decisions,
    counts: &Counts,
) -> TestCaseResult {
    for (ix, finding) in found.findings().iter().enumerate() {
        let Some(finding) = finding else { continue };
        let (second, mut environment) = (found.deciding(ix).system.as_deref(), environment.clone());
        if second.is_some() {
            environment.no_op = NoOpDelivery::Consume;
        }
        let (protocol_name, params, deviations) = Default::default();
        let instance = Instance { protocol: protocol_name, params, deviations, environment };
        let trace = Trace::of(second.unwrap_or(cluster), finding.path.as_ref().unwrap(), &instance, ix);
        let fresh = AnyCluster::of(protocol.clone(), &instance.environment).unwrap();
        let replayed = replay(&fresh, &Trace::parse(&trace.to_json(), "trace.json").unwrap(), ix);
        prop_assert!(matches!(replayed, Replay::Confirmed { .. }), "{}: {replayed}", trace.property);
        if second.is_some() {
            counts.add(match trace.ending {
                None => "a deadlock behind a missed message",
                Some(Ending::Loop { .. }) => "a loop behind a missed message",
                Some(Ending::Stop { .. }) => "a stop behind a missed message",
                Some(Ending::Trap) => "a trap behind a missed message",
            });
        }
    }
    Ok(())
}

/// Compares the verdicts for each goal that the protocol can reach.
fn compare(
    mut protocol: Lively,
    environment: &Environment,
    fairness: FairnessOverride,
    counts: &Counts,
) -> TestCaseResult {
    // The engine finds much sooner than the reference that there are too many states.
    let consuming =
        AnyCluster::of(protocol.clone(), &Environment { no_op: NoOpDelivery::Consume, ..environment.clone() });
    let is_small = consuming.is_ok_and(|cluster| states(&cluster, STATES_MAX).is_some());
    let graph = is_small.then(|| Graph::of(&protocol, environment)).flatten();
    let mut graph = graph.ok_or_else(|| TestCaseError::reject("it is too large"))?;
    let (mut is_trivial, witness) =
        (true, Lively::properties().into_iter().find(|it| it.card.kind.is_witness()).unwrap());
    for goal in [(0, 1), (0, 2), (1, 1), (1, 2)] {
        (protocol.0.goal, graph.reference.protocol_mut().0.goal) = (goal, goal);
        if graph.satisfying(&witness.condition).first().is_some_and(|state| *state > 0) {
            is_trivial = false;
            compare_verdicts(&graph, &protocol, environment, fairness, counts)?;
        }
    }
    prop_assume!(!is_trivial);
    Ok(())
}

/// Compares the searches with the naive judge, and returns the names of the properties that find something.
fn compare_verdicts(
    graph: &Graph,
    protocol: &Lively,
    environment: &Environment,
    fairness: FairnessOverride,
    counts: &Counts,
) -> Result<Vec<String>, TestCaseError> {
    let properties = Lively::properties();
    let expected: Vec<bool> = properties.iter().map(|it| graph.finds(it, fairness.over(it.card.fairness))).collect();
    for (property, is_found) in properties.iter().zip(&expected) {
        counts.add(format!("{} {}", property.card.name, if *is_found { "finds something" } else { "finds nothing" }));
    }
    let (waiting, consuming) = (NoOpDelivery::Wait, NoOpDelivery::Consume);
    let plain = [(consuming, Reductions::NONE), (waiting, Reductions::NONE)];
    for (no_op, reductions) in
        plain.into_iter().chain([(waiting, Reductions::SYMMETRY), (waiting, Reductions::STALE_MESSAGES)])
    {
        let environment = Environment { no_op, ..environment.clone() };
        if reductions.symmetry && protocol.0.roles.get(1).is_none_or(|(_, count)| *count < 2) {
            continue;
        }
        let Ok(cluster) = AnyCluster::reduced(protocol.clone(), &environment, reductions) else {
            prop_assert!(!reductions.is_none());
            continue;
        };
        // Messages that wait can pile up without end.
        let limits = Limits { states: Some(2 * STATES_MAX as u64), depth: Some(60), ..Limits::default() };
        #[allow(clippy::disallowed_methods, reason = "the naive judge also ignores the runs that a bound cuts")]
        let found = decide(&cluster, &Settings { fairness, limits, ..everything(1) }, &Silent);
        let is_complete = found.first().ended == Ended::Complete && found.first().unsound.is_none();
        for (ix, (property, is_found)) in properties.iter().zip(&expected).enumerate() {
            let case = format!("{} with {no_op:?} and {reductions:?}", property.card.name);
            match found.verdict(ix, property.card.kind) {
                Verdict::Undecided(why) => prop_assert!(!is_complete || !reductions.is_none(), "{case}: {why}"),
                Verdict::Holds | Verdict::Unreachable => prop_assert!(!is_found, "{case} finds nothing"),
                Verdict::Violated | Verdict::Reachable => prop_assert!(is_found, "{case} finds something"),
            }
        }
        if !reductions.stale_messages {
            replay_all(&cluster, protocol, &environment, &found, counts)?;
        }
        if found.second().is_some() {
            counts.add(format!("a second search with the reductions {:?}", reductions.words()));
        }
    }
    walk(protocol, environment, fairness, &expected, counts)?;
    Ok(properties.into_iter().zip(expected).filter(|(_, is_found)| *is_found).map(|(it, _)| it.card.name).collect())
}

/// Takes some walks. Whatever they find must be `expected`, and must replay.
fn walk(
    protocol: &Lively,
    environment: &Environment,
    fairness: FairnessOverride,
    expected: &[bool],
    counts: &Counts,
) -> TestCaseResult {
    let cluster = AnyCluster::of(protocol.clone(), environment).unwrap();
    let settings = WalkSettings {
        threads: 1,
        strategy: WalkStrategy::Mixed,
        steps_max: 24,
        walks_max: 4,
        walk_on: true,
        stop_at_violation: false,
        ..Default::default()
    };
    #[allow(clippy::disallowed_methods, reason = "the test asks for these walks")]
    let walked = WalkPlan::new(&settings).judging(PropertySet::ALL, fairness).take(&cluster, &Silent);
    for (ix, meeting) in (0..expected.len()).filter_map(|ix| Some((ix, walked.first(ix)?))) {
        let (protocol_name, params, deviations) = Default::default();
        let instance = Instance { protocol: protocol_name, params, deviations, environment: environment.clone() };
        let trace = Trace::of(&cluster, &meeting.path, &instance, ix);
        prop_assert!(expected[ix], "a walk finds something for {}", trace.property);
        let replayed = replay(&cluster, &trace, ix);
        prop_assert!(matches!(replayed, Replay::Confirmed { .. }), "a walk for {}: {replayed}", trace.property);
        trace
            .ending
            .iter()
            .for_each(|ending| counts.add(format!("a walk with the ending {:?}", std::mem::discriminant(ending))));
    }
    Ok(())
}

/// Whether a property finds something, by the naive judge and by every search.
pub fn is_violated(protocol: &Lively, environment: &Environment, fairness: FairnessOverride, property: &str) -> bool {
    assert!(Lively::properties().iter().any(|it| it.card.name == property));
    let graph = Graph::of(protocol, environment).unwrap();
    let found = compare_verdicts(&graph, protocol, environment, fairness, &Counts::default()).unwrap();
    found.iter().any(|name| name == property)
}

#[test]
fn verdicts_match_the_written_definition_and_every_counterexample_replays() {
    let (counts, config) = (Counts::default(), Config { max_global_rejects: u32::MAX, ..super::sampled(600) });
    let cases = (
        prop_oneof![1 => drawn().boxed(), 4 => talkative().boxed()],
        environment(),
        fairness(),
        prop::option::weighted(0.2, 0..2_u8),
    );
    let compared = TestRunner::new(config).run(&cases, |(drawn, environment, fairness, optional)| {
        let countdown = [Countdown::Never, Countdown::Always, Countdown::ForRestarts][drawn.torn.len()];
        compare(Lively(Drawn { optional, countdown, ..drawn }), &environment, fairness, &counts)
    });
    compared.unwrap();
    // Each verdict of each property but an unreachable goal, each ending, a second search with each reduction, and
    // each ending of a walk.
    let counts = counts.0.into_inner();
    println!("{counts:#?}");
    assert_eq!(counts.len(), 2 * Lively::properties().len() - 1 + 4 + 3 + 3, "{counts:#?}");
}
