//! Compares the cluster with the reference: equal counts at every depth, equal findings, and paths that replay.

use std::hash::Hash;

use indexmap::IndexSet;
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Decisions, Ended, Finding, Path, Silent, StopReason};
use quorate_core::model::{Breadth, Environment, Protocol};
use quorate_core::system::{
    Action, Explain, PropertyKind, PropertySet, Snapshot, Successor, Successors, TransitionSystem, Word,
};
pub use quorate_test_support::everything;
use quorate_test_support::search::explore;
use stateright::Model;

use super::naive::{Bounds, Census};
use super::reference::Reference;

/// Compares a protocol's cluster with its reference, using one thread and two.
///
/// The reference sees as many whole levels as `bounds` allow; the cluster is searched as deep.
///
/// # Errors
/// What differs.
pub fn agree<P: Protocol>(
    protocol: impl Fn() -> P,
    environment: &Environment,
    bounds: Bounds,
) -> Result<Census, String> {
    let expected = Reference::new(protocol(), environment).census(&P::properties(), bounds);
    let mut replays = Vec::new();
    for threads in [1, 2] {
        let cluster = AnyCluster::of(protocol(), environment)?;
        let mut settings = everything(threads);
        settings.limits.depth = (!expected.complete).then(|| expected.depth());
        let mut found = explore(&cluster, &settings, &Silent);
        if found.first().unsound.as_ref().is_some_and(|why| why.starts_with("time stands still")) {
            // A Zeno run leaves no findings, so only the counts can be compared.
            return compare(&Census { nearest: Vec::new(), ..expected.clone() }, &found).map(|()| expected);
        }
        for (ix, card) in cluster.properties().iter().enumerate() {
            let is_beyond_reference = expected.nearest.get(ix).is_some_and(Option::is_none);
            let Some(finding) = found.findings()[ix].as_ref().filter(|_| is_beyond_reference) else { continue };

            if let Some(further) = &found.deciding(ix).system {
                confirm_further(protocol(), &**further, finding, ix)?;
            } else if card.kind != PropertyKind::NoDeadlock {
                continue;
            }
            // The reference finds the deadlocks in which no step is left. `drawn_runs` tests the others.
            found.findings_mut()[ix] = None;
        }
        compare(&expected, &found)?;
        replays.push(replay_findings(&cluster, &found)?);
    }
    same("paths with two threads", &replays[0], &replays[1])?;
    Ok(expected)
}

/// Replays the finding of a further search on a reference with the rules of that search. The reference of the first search
/// lacks its run, such as one in which an ignored message is gone.
fn confirm_further<P: Protocol>(
    protocol: P,
    further: &dyn Explain,
    finding: &Finding,
    property_ix: usize,
) -> Result<(), String> {
    let path = finding.path.as_ref().ok_or("no path to the finding of a further search")?;
    let environment = further.instantiated().ok_or("it is no cluster")?.environment();
    // The oracle of these steps is the interpreter in `tests/protocol_macro/naive`.
    if environment.interpretation.breadth == Breadth::All || environment.interpretation.interrupted_starts != 0 {
        return Ok(());
    }
    let reference = Reference::new(protocol, environment);

    // Steps can look alike, so the replay follows all that fit.
    let mut worlds = IndexSet::<_>::from_iter(reference.init_states());
    for action in walk(further, path, property_ix)? {
        let steps = worlds.iter().flat_map(|world| reference.steps(world));
        worlds = steps.filter(|(taken, _)| *taken == action).map(|(_, next)| next).collect();
        same(&format!("the reference has the step {action}"), &true, &!worlds.is_empty())?;
    }

    let property = &P::properties()[property_ix];
    let is_found = worlds.iter().any(|world| reference.holds(&property.condition, world));
    same(&format!("the reference finds `{}` after the further run", property.card.name), &true, &is_found)
}

/// Replays the path to each finding and returns its actions.
///
/// # Errors
/// If a path does not lead to its finding.
pub fn replay_findings(system: &dyn Explain, found: &Decisions) -> Result<Vec<Option<Vec<Action>>>, String> {
    let described = |(property_ix, finding): (usize, &Option<Finding>)| match finding {
        None => Ok(None),
        Some(Finding { path: None, .. }) => Err(format!("no path to the finding of property {property_ix}")),
        Some(Finding { path: Some(path), depth }) => {
            same("length of the path", depth, &(path.steps.len() as u32))?;
            walk(system, path, property_ix).map(Some)
        }
    };
    found.findings().iter().enumerate().map(described).collect()
}

/// Compares counts and findings with the naive search. Properties that it did not check, such as `handlers-behave`,
/// must have no findings.
///
/// # Errors
/// What differs.
pub fn compare(expected: &Census, found: &Decisions) -> Result<(), String> {
    same("distinct states by distance", &expected.widths, &found.statistics().widths)?;
    same("distinct states", &expected.distinct(), &found.statistics().distinct)?;
    same("depth", &expected.depth(), &found.statistics().depth)?;
    same("steps", &expected.generated, &found.statistics().generated)?;
    let end = if expected.complete { Ended::Complete } else { Ended::Cut(StopReason::Depth) };
    same("end", &end, &found.first().ended)?;
    let depths: Vec<Option<u32>> = found.findings().iter().map(|f| f.as_ref().map(|finding| finding.depth)).collect();
    let mut nearest = expected.nearest.clone();
    nearest.resize(depths.len(), None);
    same("distance of the findings", &nearest, &depths)
}

fn same<T: PartialEq + std::fmt::Debug>(what: &str, expected: &T, found: &T) -> Result<(), String> {
    (expected == found).ok_or_else(|| format!("{what}: {expected:?} expected, {found:?} found"))
}

/// Replays a path and checks that it ends in a finding.
fn walk(system: &dyn Explain, path: &Path, property_ix: usize) -> Result<Vec<Action>, String> {
    let mut successors = Successors::default();
    let mut state: Box<[Word]> = path.states[0].clone();
    same("starts initially", &true, &system.initial().contains(&state))?;
    let mut actions = Vec::new();
    for (&step, next) in path.steps.iter().zip(&path.states[1..]) {
        actions.push(system.action(&state, step));
        system.successors(&state, &mut successors);
        let successor = successors.iter().nth(step).ok_or("the path takes a step that is not there")?;
        successor.apply(&mut state);
        same("state on the path", next, &state)?;
    }
    let finds = system.findings(&state, PropertySet::EMPTY.with(property_ix));
    same("finds at the end of the path", &true, &finds.contains(property_ix))?;
    same("has evidence at the end of the path", &true, &system.evidence(&state, property_ix).is_some())?;
    Ok(actions)
}

/// Steps the cluster and the reference side by side. Their snapshots, actions and successors must match in every state.
/// `turns` selects the steps.
///
/// A snapshot omits some of the state, such as unsynced writes. So the walk follows all steps that look like the selected
/// one.
///
/// # Errors
/// What differs, after how many steps.
pub fn walk_together<P: Protocol>(
    protocol: impl Fn() -> P,
    environment: &Environment,
    turns: &[usize],
) -> Result<(), String> {
    let cluster = AnyCluster::of(protocol(), environment)?;
    let reference = Reference::new(protocol(), environment);
    let mut states = IndexSet::from([cluster.initial().remove(0)]);
    let mut worlds = IndexSet::from([reference.init_states().remove(0)]);
    same("initial state", &reference.snapshot(&worlds[0]), &snapshot(&cluster, &states[0]))?;
    for (count, turn) in turns.iter().enumerate() {
        let describe = |(action, next)| ((action, reference.snapshot(&next)), next);
        let expected = Vec::from_iter(worlds.iter().map(|it| reference.steps(it).into_iter().map(describe).collect()));
        let found = Vec::from_iter(states.iter().map(|state| steps(&cluster, state)));
        let described = descriptions(&expected);
        same(&format!("step {count}"), &described, &descriptions(&found))?;
        let options = described.concat();
        if options.is_empty() {
            break;
        }
        let step = options[turn % options.len()].clone();
        (worlds, states) = (targets(expected, &step), targets(found, &step));
    }
    Ok(())
}

/// A step and the state after it.
type DescribedStep = (Action, Snapshot);

/// The steps of each state, in a fixed order. States with the same steps count once.
fn descriptions<S>(by_state: &[Vec<(DescribedStep, S)>]) -> Vec<Vec<&DescribedStep>> {
    let mut lists = Vec::from_iter(by_state.iter().map(|steps| Vec::from_iter(steps.iter().map(|(step, _)| step))));
    for list in &mut lists {
        list.sort_by_cached_key(|step| format!("{step:?}"));
    }
    lists.sort_by_cached_key(|list| format!("{list:?}"));
    lists.dedup();
    lists
}

/// The states after all steps with this description.
fn targets<S: Hash + Eq>(by_state: Vec<Vec<(DescribedStep, S)>>, wanted: &DescribedStep) -> IndexSet<S> {
    by_state.into_iter().flatten().filter(|(step, _)| step == wanted).map(|(_, target)| target).collect()
}

/// The cluster's description of every step out of `state`.
fn steps(system: &dyn Explain, state: &[Word]) -> Vec<(DescribedStep, Box<[Word]>)> {
    let mut successors = Successors::default();
    system.successors(state, &mut successors);
    let step = |(ix, successor): (usize, Successor<'_>)| {
        let mut next: Box<[Word]> = state.into();
        successor.apply(&mut next);
        ((system.action(state, ix), snapshot(system, &next)), next)
    };
    successors.iter().enumerate().map(step).collect()
}

/// The cluster's snapshot, without the bound on nodes that are down at once, which follows from the rest.
fn snapshot(system: &dyn Explain, state: &[Word]) -> Snapshot {
    let mut snapshot = system.snapshot(state);
    snapshot.budgets.retain(|(name, _)| name != "down at once");
    snapshot
}
