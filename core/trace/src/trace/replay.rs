//! Replays a trace.
//!
//! Steps are matched by value, never by index, so a trace still replays after the protocol gains messages or rules. If
//! two steps have the same JSON, both are followed.
//!
//! A confirmed replay proves the finding, but not that the trace is the shortest. A failed replay proves nothing about
//! the property, because another path may lead to the same finding.

use std::fmt;

use quorate_search::endless;
use quorate_search::engine::{self, Path};
use quorate_system::system::{
    Action, Difference, Evidence, Explain, Instantiated, PropertyKind, Snapshot, Successors, Value, Word, difference,
    is_deadlock,
};
use serde_json::Value as Json;

use super::format::json;
use super::written::Written;
use super::{Ending, Trace};

type State = Box<[Word]>;

/// The result of a replay.
#[allow(clippy::large_enum_variant, reason = "there is one for each trace, not many")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Replay {
    /// All steps were replayed, and the finding was reproduced.
    Confirmed {
        /// Number of steps.
        steps: usize,
        /// The current evidence.
        evidence: Evidence,
    },
    /// All steps were replayed, but the property has no finding at the end.
    NotFound {
        /// Number of steps.
        steps: usize,
        /// For a deadlock property, the enabled steps other than faults. Otherwise empty.
        still_possible: Vec<Action>,
    },
    /// All steps were replayed, but the trace's ending is no longer valid.
    OtherEnding {
        /// Number of steps.
        steps: usize,
        /// The reason.
        why: String,
    },
    /// A step is not possible any more.
    Diverged {
        /// Which step, from 1.
        step: usize,
        /// The recorded action.
        action: Action,
        /// The actions enabled at that point.
        enabled: Vec<Action>,
        /// The enabled action most similar to the recorded one, if any is similar.
        nearest: Option<Action>,
    },
    /// No initial state matches the recorded one.
    StartDiffers {
        /// The first difference from the closest initial state, such as `nodes.acceptor0.state.promised`; empty if
        /// there is no initial state.
        place: String,
        /// The value in the trace, if any.
        recorded: Option<Value>,
        /// The value in the initial state, if any.
        found: Option<Value>,
    },
}

/// Replays `trace` in `system` and evaluates the property at the end.
pub fn replay(system: &dyn Explain, trace: &Trace, property_ix: usize) -> Replay {
    let has_all_steps = |it: &Replay| !matches!(it, Replay::Diverged { .. } | Replay::StartDiffers { .. });
    let (replayed, _) = retake(system, trace, property_ix);
    if has_all_steps(&replayed) {
        return replayed;
    }
    let formers = system.instantiated().map(Instantiated::with_former_names).unwrap_or_default().into_iter();
    formers.map(|former| retake(&*former, trace, property_ix).0).find(has_all_steps).unwrap_or(replayed)
}

/// Like [`replay`], but also returns the path if it is confirmed. So it tries no other system for an older trace.
pub fn retake(system: &dyn Explain, trace: &Trace, property_ix: usize) -> (Replay, Option<Path>) {
    let initial = system.initial();
    let recorded = json(&comparable_start(system, trace.start.clone()));
    let is_start = |snapshot: Snapshot| json(&comparable_start(system, snapshot)) == recorded;
    let (mut starts, others): (Vec<State>, Vec<State>) =
        initial.into_iter().partition(|state| is_start(system.snapshot(state)));
    // A former description may be expensive.
    if starts.is_empty() {
        let former = system.report_internals().former;
        starts.extend(others.iter().filter(|state| former.former_snapshot(state).is_some_and(is_start)).cloned());
    }

    let ending = trace.ending.as_ref().map_or(engine::Ending::Found, Ending::of_path);
    let start = |state| Path { states: vec![state], steps: Vec::new(), ending };
    let mut here: Vec<Path> = starts.into_iter().map(start).collect();
    if here.is_empty() {
        return (start_differs(&trace.start, others.iter().map(|state| system.snapshot(state))), None);
    }
    for (step_ix, step) in trace.steps.iter().enumerate() {
        let states = ends(&here);
        let transitions = transitions(system, &states);
        let mut recorded = json(&step.action);
        // Where the network keeps what it delivers, older traces call some further copies deliveries.
        let again = |it: &&Transition| json(&it.action.first_arrival()) == recorded;
        if trace.instance.environment.keeps_delivered() && !transitions.iter().any(|it| it.json == recorded) {
            recorded = transitions.iter().find(again).map_or(Json::Null, |it| it.json.clone());
        }
        // A former action may be expensive to find.
        let is_current = transitions.iter().any(|it| it.json == recorded);
        let is_recorded = |it: &&Transition| match is_current {
            true => it.json == recorded,
            false => system
                .report_internals()
                .former
                .former_action(&states[it.from], it.index)
                .is_some_and(|former| json(&former) == recorded),
        };
        let next = extended(here, &Vec::from_iter(transitions.iter().filter(is_recorded)));
        if next.is_empty() {
            return (diverged(step_ix + 1, &step.action, &transitions), None);
        }
        here = next;
    }
    match trace.ending {
        None => judge(system, &here, trace.steps.len(), property_ix),
        Some(_) => judge_ending(system, &here, trace.steps.len(), property_ix),
    }
}

/// Extends each path by each of its transitions, once for each state that they reach.
///
/// A path is copied only where it branches. A copy at each step would make a replay quadratic.
fn extended(paths: Vec<Path>, transitions: &[&Transition]) -> Vec<Path> {
    let mut longer = Vec::new();
    for (path_ix, path) in paths.into_iter().enumerate() {
        let mut branches: Vec<&Transition> = Vec::new();
        for transition in transitions.iter().filter(|transition| transition.from == path_ix) {
            if branches.iter().all(|branch| branch.to != transition.to) {
                branches.push(transition);
            }
        }

        for (mut path, branch) in std::iter::repeat_n(path, branches.len()).zip(branches) {
            path.states.push(branch.to.clone());
            path.steps.push(branch.index);
            longer.push(path);
        }
    }
    longer
}

/// An initial state without its open choices, if a saved run may have others. Its steps show whether it still fits.
pub(super) fn comparable_start(system: &dyn Explain, mut start: Snapshot) -> Snapshot {
    if system.report_internals().declarations.is_some_and(quorate_system::system::Declarations::has_former_options) {
        start.nodes.iter_mut().for_each(|node| node.choices.clear());
    }
    start
}

fn ends(paths: &[Path]) -> Vec<State> {
    paths.iter().map(|path| path.states.last().expect("a path has at least one state").clone()).collect()
}

/// Looks for a path that has the trace's ending and violates the property.
fn judge_ending(system: &dyn Explain, paths: &[Path], steps: usize, property_ix: usize) -> (Replay, Option<Path>) {
    let mut why = String::new();
    for path in paths {
        let confirmed = endless::ending(system, path)
            .and_then(|_| endless::evidence(system, path, property_ix))
            .and_then(|evidence| endless::trapped(system, path, property_ix).map(|()| evidence));
        match confirmed {
            Ok(evidence) => return (Replay::Confirmed { steps, evidence }, Some(path.clone())),
            Err(reason) => why = reason.to_string(),
        }
    }
    (Replay::OtherEnding { steps, why }, None)
}

/// A transition from one of the replay's candidate states.
struct Transition {
    /// Which of the states.
    from: usize,
    /// Which of its successors.
    index: usize,
    action: Action,
    json: Json,
    to: State,
    /// Whether it is neither a fault nor optional.
    goes_on: bool,
}

fn transitions(system: &dyn Explain, states: &[State]) -> Vec<Transition> {
    let mut successors = Successors::default();
    let mut transitions = Vec::new();
    for (from, state) in states.iter().enumerate() {
        system.successors(state, &mut successors);
        let actions = system.actions(state, successors.len());
        for (index, (successor, action)) in successors.iter().zip(actions).enumerate() {
            let mut to = state.clone();
            successor.apply(&mut to);
            let goes_on = successor.is_onward();
            transitions.push(Transition { from, index, json: json(&action), action: action.written(), to, goes_on });
        }
    }
    transitions
}

pub(super) fn judge(system: &dyn Explain, paths: &[Path], steps: usize, property_ix: usize) -> (Replay, Option<Path>) {
    let about_deadlock = system.properties()[property_ix].kind == PropertyKind::NoDeadlock;
    let mut still_possible = Vec::new();
    for (path, state) in paths.iter().zip(&ends(paths)) {
        if about_deadlock && !is_deadlock(system, state, property_ix) {
            let transitions = transitions(system, std::slice::from_ref(state));
            let alive = still_possible.len();
            still_possible.extend(
                transitions.into_iter().filter(|transition| transition.goes_on).map(|transition| transition.action),
            );
            if still_possible.len() > alive {
                continue;
            }
        }
        if let Ok(evidence) = endless::evidence(system, path, property_ix) {
            return (Replay::Confirmed { steps, evidence }, Some(path.clone()));
        }
    }
    (Replay::NotFound { steps, still_possible }, None)
}

fn diverged(step: usize, action: &Action, transitions: &[Transition]) -> Replay {
    let mut enabled: Vec<Action> = Vec::new();
    for transition in transitions {
        if !enabled.contains(&transition.action) {
            enabled.push(transition.action.clone());
        }
    }
    let nearest = nearest(action, &enabled).cloned();
    Replay::Diverged { step, action: action.clone(), enabled, nearest }
}

/// The enabled action most similar to `action`: by kind, then by nodes, then by text. It must share the kind or the
/// nodes.
pub(super) fn nearest<'a>(action: &Action, enabled: &'a [Action]) -> Option<&'a Action> {
    let nodes = action.nodes();
    let text = action.subject();
    let other_kind = |other: &Action| other.kind().basic() != action.kind().basic();
    let other_nodes = |other: &Action| {
        let alike = other.nodes().iter().zip(&nodes).filter(|(a, b)| a == b).count();
        nodes.len().max(other.nodes().len()) - alike
    };
    enabled
        .iter()
        .filter(|other| !other_kind(other) || other_nodes(other) == 0)
        .min_by_key(|other| (other_kind(other), other_nodes(other), strsim::levenshtein(&text, &other.subject())))
}

fn start_differs(recorded: &Snapshot, initial: impl Iterator<Item = Snapshot>) -> Replay {
    let recorded = by_name(recorded);
    let least = initial.map(|found| difference(&recorded, &by_name(&found))).min_by_key(Vec::len).unwrap_or_default();
    let (place, recorded, found) = match least.into_iter().next() {
        Some(Difference { path, before, after }) => (path.to_string(), before, after),
        None => (String::new(), Some(recorded), None),
    };
    Replay::StartDiffers { place, recorded, found }
}

/// The whole state as one value in which nodes are found by name, not by position.
fn by_name(snapshot: &Snapshot) -> Value {
    let record = |fields| Value::Record { name: String::new(), fields };
    let nodes = snapshot.nodes.iter().map(|node| (node.name.clone(), Value::from_json(&json(node)))).collect();
    record(vec![
        ("nodes".to_owned(), record(nodes)),
        ("network".to_owned(), Value::Seq(snapshot.network.iter().map(|one| Value::from_json(&json(one))).collect())),
        ("history".to_owned(), snapshot.history.clone().written()),
        ("budgets".to_owned(), Value::from_json(&json(snapshot)["budgets"])),
    ])
}

impl fmt::Display for Replay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = |value: &Option<Value>| value.as_ref().map_or("nothing".to_owned(), ToString::to_string);
        match self {
            Self::Confirmed { steps, evidence } => {
                write!(f, "confirmed: all {steps} steps can be taken, and then {}", evidence.sentence)
            }
            Self::NotFound { steps, still_possible } => {
                write!(f, "not confirmed: all {steps} steps can be taken, but the result is not reproduced")?;
                write_actions(f, "still possible there", still_possible)
            }
            Self::OtherEnding { steps, why } => {
                write!(f, "not confirmed: all {steps} steps can be taken, but {why}")
            }
            Self::Diverged { step, action, enabled, nearest } => {
                write!(f, "not confirmed: step {step} is no longer possible: {action}")?;
                if let Some(nearest) = nearest {
                    write!(f, "\nclosest match: {nearest}")?;
                }
                if enabled.is_empty() {
                    return f.write_str("\nnothing is possible there");
                }
                write_actions(f, "possible there", enabled)
            }
            Self::StartDiffers { place, recorded, found } if place.is_empty() && found.is_none() => {
                write!(f, "not confirmed: there is no such initial state: {}", word(recorded))
            }
            Self::StartDiffers { place, recorded, found } => {
                write!(f, "not confirmed: the start differs at {place}: ")?;
                write!(f, "{} in the trace, {} now", word(recorded), word(found))
            }
        }
    }
}

fn write_actions(f: &mut fmt::Formatter<'_>, title: &str, actions: &[Action]) -> fmt::Result {
    if !actions.is_empty() {
        write!(f, "\n{title}:")?;
    }
    actions.iter().try_for_each(|action| write!(f, "\n  {action}"))
}

#[cfg(test)]
mod tests {
    use super::super::script::{Message, acquire, deadlock, deliver, instance, lease, lost};
    use super::*;

    fn trace() -> Trace {
        let system = lease();
        Trace::of(&system, &system.path(), &instance(), 0)
    }

    fn crash(node: &str) -> Action {
        Action::Crash { node: node.to_owned() }
    }

    #[test]
    fn a_trace_is_confirmed_where_it_was_taken() {
        let evidence = Evidence::new("client0 and client1 hold the lease, both with token 1");
        assert_eq!(replay(&lease(), &trace(), 0), Replay::Confirmed { steps: 7, evidence });
    }

    #[test]
    fn steps_are_found_by_value_not_by_place() {
        let system = (0..7).fold(lease(), |system, state_ix| system.or(state_ix, crash("client0")));
        assert!(matches!(replay(&system, &trace(), 0), Replay::Confirmed { steps: 7, .. }));
        let read = Trace::parse(&trace().to_json(), "a.json").unwrap();
        assert!(matches!(replay(&system, &read, 0), Replay::Confirmed { steps: 7, .. }));
    }

    #[test]
    fn where_two_steps_look_the_same_both_are_followed() {
        let first = trace().steps[0].action.clone();
        assert!(matches!(replay(&lease().or(0, first), &trace(), 0), Replay::Confirmed { steps: 7, .. }));
    }

    #[test]
    fn truncated_trace_is_not_confirmed() {
        let mut trace = trace();
        trace.steps.pop();
        assert_eq!(replay(&lease(), &trace, 0), Replay::NotFound { steps: 6, still_possible: Vec::new() });
    }

    #[test]
    fn disabled_step_is_reported_with_alternatives() {
        let mut trace = trace();
        let longer = Message::Acquire { ttl_ms: 501 };
        trace.steps[5].action = deliver("client1", "server", &longer);
        let other = deliver("client0", "server", &longer);
        let system = lease().or(5, other).or(5, crash("client1"));
        let outcome = replay(&system, &trace, 0);
        let Replay::Diverged { step: 6, nearest, enabled, .. } = &outcome else { panic!("{outcome}") };
        assert_eq!((nearest.as_ref(), enabled.len()), (Some(&deliver("client1", "server", &acquire())), 3));
        insta::assert_snapshot!(outcome, @r"
        not confirmed: step 6 is no longer possible: deliver client1 -> server: Acquire { ttl_ms: 501 }
        closest match: deliver client1 -> server: Acquire { ttl_ms: 500 }
        possible there:
          crash client1
          deliver client0 -> server: Acquire { ttl_ms: 501 }
          deliver client1 -> server: Acquire { ttl_ms: 500 }
        ");
    }

    #[test]
    fn similar_actions_share_kind_or_nodes() {
        let delivered = deliver("n0", "n1", &acquire());
        let same_nodes = lost("n0", "n1", &acquire());
        let same_kind = deliver("n2", "n3", &acquire());
        let unlike = [crash("n0"), lost("n1", "n0", &acquire())];
        assert_eq!(nearest(&delivered, &unlike), None);
        let all = [&unlike[0], &same_nodes, &same_kind].map(Clone::clone);
        assert_eq!(nearest(&delivered, &all), Some(&same_kind));
        assert_eq!(nearest(&delivered, &all[..2]), Some(&same_nodes));
        assert_eq!(nearest(&crash("n1"), &[crash("n0")]), Some(&crash("n0")));
    }

    #[test]
    fn deadlock_is_confirmed_only_if_just_faults_are_enabled() {
        let system = deadlock();
        let trace = Trace::of(&system, &system.path(), &instance(), 0);
        assert!(matches!(replay(&system, &trace, 0), Replay::Confirmed { steps: 3, .. }));
        assert!(matches!(replay(&system.clone().or(3, crash("coin")), &trace, 0), Replay::Confirmed { .. }));
        let alive = system.or(3, deliver("coin", "player", &acquire()));
        insta::assert_snapshot!(replay(&alive, &trace, 0), @r"
        not confirmed: all 3 steps can be taken, but the result is not reproduced
        still possible there:
          deliver coin -> player: Acquire { ttl_ms: 500 }
        ");
    }

    #[test]
    fn changed_initial_state_is_reported() {
        let other = lease().starting(|start| {
            start.nodes[2].state = Some(Value::of(&std::collections::BTreeMap::from([("holder", "client1")])));
        });
        insta::assert_snapshot!(
            replay(&other, &trace(), 0),
            @"not confirmed: the start differs at nodes.server.state.holder: none in the trace, client1 now"
        );
        let other = lease().starting(|start| drop(start.network.pop()));
        insta::assert_snapshot!(
            replay(&other, &trace(), 0),
            @"not confirmed: the start differs at network[1]: {from: client1, to: server, message: Acquire { ttl_ms: 500 }} in the trace, nothing now"
        );
    }
}
