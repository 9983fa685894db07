//! Validates liveness counterexamples: the run is fair, and it misses its goal.
//!
//! The reductions, recording and replay use the same checks, so a lasso that is no longer valid is not confirmed.

use std::collections::BTreeSet;

use quorate_system::refusal::Breakdown;
use quorate_system::sort::Arrange;
use quorate_system::system::{
    Action, BlockedStep, Evidence, Explain, FairClass, Fairness, FairnessOverride, Level, Obligation, Obligations,
    PropertyKind, PropertySet, ShowsIn, StepKind, Successors, Value, Word, has_more_copies, is_deadlock,
    is_stuck_with_any_copies, may_stop,
};
use quorate_system::traversal::{Ended, Order, Traversal};
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use crate::engine::{self, Path};

/// How a run continues after the steps of a trace.
///
/// In JSON it is an object whose member `kind` is `loop`, `stop` or `trap`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Ending {
    /// The steps from index `from` onward form a cycle that repeats forever. The first `from` steps are the stem.
    Loop {
        /// How many steps come before the loop.
        from: usize,
        /// The assumed fairness.
        fairness: Fairness,
        /// Why the loop is fair to each instance that is enabled on it and needs fairness. Sorted by class, then name.
        kept: Vec<Kept>,
    },
    /// Fairness requires no step in the last state, so the run may stay there forever.
    Stop {
        /// The assumed fairness.
        fairness: Fairness,
        /// The steps that are enabled but not required.
        possible: Vec<Action>,
    },
    /// The goal is unreachable from the last state without a fault.
    Trap,
}

/// Why a loop is fair to one message, timer, choice or node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Kept {
    /// Its fairness class.
    pub class: FairClass,
    /// The assumed level: `weak` or `strong`.
    pub level: Level,
    /// Its name, such as `deliver client0 -> server: Acquire`.
    pub what: String,
    /// How fairness is satisfied.
    pub how: How,
}

/// How fairness is satisfied. Steps count from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum How {
    /// It is taken on the loop.
    Taken {
        /// The step that takes it.
        step: usize,
    },
    /// It is disabled somewhere on the loop.
    Impossible {
        /// The step after which it is disabled. 0 means the initial state.
        after: usize,
    },
}

/// The failure of the model's code that is the finding of a path. The goal or the trigger of a liveness property may fail
/// anywhere on it.
pub fn breakdown(system: &dyn Explain, path: &Path, property_ix: usize) -> Option<Breakdown> {
    let cards = system.properties();
    let last = path.states.len() - 1;
    let first = if cards[property_ix].kind.shows_in() == ShowsIn::Graph { 0 } else { last };
    (first..=last).rev().find_map(|at| {
        let before = at.checked_sub(1).map(|before| &*path.states[before]);
        let state = &path.states[at];
        // A system that has not been searched learns of failures when it evaluates the properties.
        let evaluated = PropertySet::of(cards.len(), |ix| ix == property_ix || at == last);
        let _ = (system.findings(state, evaluated), system.internals().conditions.asks(state, evaluated));
        system.report_internals().failures.breakdown(before, state, property_ix)
    })
}

/// The steps that assumptions block where a path stops, loops or is trapped.
pub fn blocked_at_end(system: &dyn Explain, path: &Path) -> Vec<BlockedStep> {
    let (first, looks_ahead) = match path.ending {
        engine::Ending::Loop { from, .. } => (from, false),
        engine::Ending::Stop { .. } => (path.steps.len(), false),
        engine::Ending::Found | engine::Ending::Trap => (path.steps.len(), true),
    };
    let states = path.states.get(first..).unwrap_or_default();
    system.report_internals().declarations.map(|it| it.blocked(states, looks_ahead)).unwrap_or_default()
}

/// State limit of the search that confirms a trap.
const TRAP_STATES_MAX: usize = 100_000;

impl Ending {
    /// The engine's form of this ending.
    pub fn of_path(&self) -> engine::Ending {
        match *self {
            Self::Loop { from, fairness, .. } => engine::Ending::Loop { from, fairness },
            Self::Stop { fairness, .. } => engine::Ending::Stop { fairness },
            Self::Trap => engine::Ending::Trap,
        }
    }
}

/// Why a path does not end as it claims, or does not violate its property. Steps count from 1.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EndingError {
    #[error("the result is not reproduced")]
    NotReproduced,
    #[error("the property's trigger never holds")]
    NoTrigger,
    #[error("the goal holds at the start")]
    GoalAtStart,
    #[error("the goal holds after step {step}")]
    GoalAfter { step: usize },
    #[error("they do not lead back to where step {step} begins")]
    OpenLoop { step: usize },
    #[error("the loop is not fair: {what} is possible throughout")]
    WeaklyUnfair { what: String },
    #[error("the loop is not fair: {what} is possible infinitely often")]
    StronglyUnfair { what: String },
    #[error("the run does not end there: {step} is possible")]
    StepPossible { step: String },
    #[error("the run does not end there: it continues outside the explored states")]
    Escapes,
    /// The last state is no trap, for the reason that [`search_trap`] gives.
    #[error("{0}")]
    NoTrap(&'static str),
    #[error("more than {states_max} states are reachable from there; run the check again")]
    LargeTrap { states_max: usize },
}

/// How the run continues after `path`.
///
/// # Errors
/// If the ending of `path` is invalid. The message says why.
pub fn ending(system: &dyn Explain, path: &Path) -> Result<Option<Ending>, EndingError> {
    match path.ending {
        engine::Ending::Found => Ok(None),
        engine::Ending::Loop { from, fairness } => {
            if path.states.get(from) != path.states.last() {
                return Err(EndingError::OpenLoop { step: from + 1 });
            }
            Ok(Some(Ending::Loop { from, fairness, kept: kept(system, path, from, fairness)? }))
        }
        engine::Ending::Stop { fairness } => stop(system, path, fairness).map(Some),
        engine::Ending::Trap => Ok(Some(Ending::Trap)),
    }
}

/// The property's evidence for the run that `path` describes.
///
/// # Errors
/// If the run has no finding. The message says where the goal holds.
pub fn evidence(system: &dyn Explain, path: &Path, property_ix: usize) -> Result<Evidence, EndingError> {
    let found = |at: usize| system.evidence(&path.states[at], property_ix);
    let last = path.states.len() - 1;

    let here = match path.ending {
        engine::Ending::Found => {
            let before = last.checked_sub(1).map(|before| &path.states[before]);
            let of_step = before.and_then(|before| {
                system.report_internals().steps.step_evidence(before, &path.states[last], property_ix)
            });
            return of_step.or_else(|| found(last)).ok_or(EndingError::NotReproduced);
        }
        engine::Ending::Loop { from, .. } => from,
        engine::Ending::Stop { .. } | engine::Ending::Trap => last,
    };
    let since = match system.properties()[property_ix].kind {
        PropertyKind::EventuallyAlways => return (here..=last).find_map(found).ok_or(EndingError::NotReproduced),
        PropertyKind::Eventually => 0,
        PropertyKind::LeadsTo => {
            let open = PropertySet::EMPTY.with(property_ix);
            let asked = |at: &usize| !system.internals().conditions.asks(&path.states[*at], open).is_empty();
            (0..=here).rev().find(asked).ok_or(EndingError::NoTrigger)?
        }
        PropertyKind::Always
        | PropertyKind::Sometimes
        | PropertyKind::NoDeadlock
        | PropertyKind::AlwaysStep
        | PropertyKind::AlwaysPossible => here,
    };
    match (since..=last).find(|at| found(*at).is_none()) {
        Some(0) => Err(EndingError::GoalAtStart),
        Some(at) => Err(EndingError::GoalAfter { step: at }),
        None => found(here).ok_or(EndingError::NotReproduced),
    }
}

/// If `path` ends in a trap, verifies that the goal is unreachable from there.
///
/// # Errors
/// If the goal is reachable, or the search cannot decide.
pub fn trapped(system: &dyn Explain, path: &Path, property_ix: usize) -> Result<(), EndingError> {
    if path.ending != engine::Ending::Trap {
        return Ok(());
    }
    confirm_trap(system, path.states.last().expect("a path has at least one state"), property_ix, TRAP_STATES_MAX)
}

/// Like [`trapped`], for one state and with a limit on the states after it.
pub fn confirm_trap(
    system: &dyn Explain,
    start: &[Word],
    property_ix: usize,
    states_max: usize,
) -> Result<(), EndingError> {
    match search_trap(system, start, property_ix, |count| count <= states_max) {
        Ended::Found(result) => result.map_err(EndingError::NoTrap),
        Ended::Limit => Err(EndingError::LargeTrap { states_max }),
        Ended::Exhausted => Ok(()),
    }
}

/// Visits the states after `start` while `may_continue` accepts their number. It is a trap if they are exhausted, or the
/// result is `Ok`. An error says why it is none.
pub fn search_trap(
    system: &dyn Explain,
    start: &[Word],
    property_ix: usize,
    may_continue: impl FnMut(usize) -> bool,
) -> Ended<Result<(), &'static str>> {
    let start = Box::<[Word]>::from(start);
    if system.internals().conditions.is_exempt(&start, property_ix) {
        return Ended::Found(Err("the property does not apply to the last state"));
    }
    let mut successors = Successors::default();
    let mut has_multiplied = false;
    Traversal::new([start.clone()], Order::DepthFirst).search(may_continue, |state, graph| {
        if system.evidence(state, property_ix).is_none() {
            return Some(Err("the goal is still reachable"));
        }

        // Where copies pile up, the traversal has no end.
        if !has_multiplied && has_more_copies(system, state, &start) {
            has_multiplied = true;
            if is_stuck_with_any_copies(system, &start, property_ix) {
                return Some(Ok(()));
            }
        }

        system.successors(state, &mut successors);
        for (index, step) in successors.ways_on() {
            graph.add(index, step.after(state));
        }
        successors.may_escape().then_some(Err("the goal may be reachable outside the explored states"))
    })
}

/// Finds an ending with which `path` is a counterexample or witness of the property, if there is one.
///
/// A code does not record its ending. A path that returns to an earlier state is tried as a loop first, then as a stop
/// or a trap.
pub fn settled(system: &dyn Explain, path: &Path, property_ix: usize) -> Option<Path> {
    settled_under(system, path, property_ix, FairnessOverride::default())
}

/// Like [`settled`], in a check that overrides the fairness of the property.
pub fn settled_under(
    system: &dyn Explain,
    path: &Path,
    property_ix: usize,
    overrides: FairnessOverride,
) -> Option<Path> {
    let card = &system.properties()[property_ix];
    if card.kind.shows_in() != ShowsIn::Graph {
        let path = Path { ending: engine::Ending::Found, ..path.clone() };
        let alive = card.kind == PropertyKind::NoDeadlock && !is_deadlock(system, path.states.last()?, property_ix);
        return (!alive && evidence(system, &path, property_ix).is_ok()).then_some(path);
    }
    let last = path.states.last()?;
    let fairness = overrides.over(card.fairness);
    // A loop says nothing about what is possible.
    let loops = (0..path.steps.len()).filter(|from| card.kind.assumes_fairness() && path.states[*from] == *last);
    let loops = loops.map(|from| engine::Ending::Loop { from, fairness });
    let others = match card.kind {
        PropertyKind::AlwaysPossible => engine::Ending::Trap,
        PropertyKind::Always
        | PropertyKind::Sometimes
        | PropertyKind::NoDeadlock
        | PropertyKind::AlwaysStep
        | PropertyKind::Eventually
        | PropertyKind::LeadsTo
        | PropertyKind::EventuallyAlways => engine::Ending::Stop { fairness },
    };
    let fits = |path: &Path| {
        ending(system, path).is_ok()
            && evidence(system, path, property_ix).is_ok()
            && trapped(system, path, property_ix).is_ok()
    };
    loops.chain([others]).map(|ending| Path { ending, ..path.clone() }).find(fits)
}

fn stop(system: &dyn Explain, path: &Path, fairness: Fairness) -> Result<Ending, EndingError> {
    let here = path.states.last().expect("a path has at least one state");
    let mut successors = Successors::default();
    system.successors(here, &mut successors);
    let steps = successors.iter().zip(system.actions(here, successors.len())).enumerate();
    let expected = steps.filter(|(_, (step, _))| !step.optional);
    let mut possible: Vec<_> = expected.map(|(index, (step, action))| (action, (index, step.kind))).collect();
    possible.arrange_by(|(one, _), (other, _)| one.cmp(other));
    if may_stop(system, system.internals().timers, here, &successors, fairness) {
        return Ok(Ending::Stop { fairness, possible: possible.into_iter().map(|(action, _)| action).collect() });
    }
    Err(match possible.iter().find(|(_, (_, kind))| fairness.of_kind(*kind) > Level::Nothing) {
        Some((_, (index, _))) => EndingError::StepPossible { step: for_readers(system, here, *index).to_string() },
        None => EndingError::Escapes,
    })
}

/// Explains why the loop that starts at state `from` is fair to each instance enabled on it.
fn kept(system: &dyn Explain, path: &Path, from: usize, fairness: Fairness) -> Result<Vec<Kept>, EndingError> {
    let is_idle = path.states[from..].iter().all(|state| system.internals().idling.is_idle(&path.states[from], state));
    let fairness = if is_idle { fairness.while_idle() } else { fairness };
    let of_state = |at: usize| {
        let mut successors = Successors::default();
        system.successors(&path.states[at], &mut successors);
        let mut obligations = Obligations::default();
        obligations.load(system, system.internals().timers, &path.states[at], &successors, fairness);
        (at, obligations)
    };
    let states: Vec<_> = (from..path.steps.len()).map(of_state).collect();
    let owed: BTreeSet<_> = states.iter().flat_map(|(_, obligations)| obligations.owed()).copied().collect();
    let mut first_taken = FxHashMap::default();
    let mut first_offered = FxHashMap::default();
    for (at, obligations) in &states {
        first_taken.entry(obligations.taken_by()[path.steps[*at]]).or_insert(*at);
        for (index, instance) in obligations.taken_by().iter().enumerate() {
            first_offered.entry(*instance).or_insert((*at, index));
        }
    }

    let mut kept = Vec::new();
    for obligation @ Obligation { instance, level } in owed {
        let Some(class) = FairClass::of(instance.kind) else { continue };
        let by_action =
            || first_offered.get(&instance).map(|(at, index)| name(&for_readers(system, &path.states[*at], *index)));
        let name = system.internals().classes.map(|classes| classes.name(instance)).or_else(by_action);
        let what = name.unwrap_or_else(|| format!("a {} beyond what is explored", instance.kind.word()));
        let renewed = || states.iter().find(|(at, it)| it.met_by(path.steps[*at]).any(|met| met == obligation));
        let disabled = states.iter().find(|(_, it)| it.owed().binary_search(&obligation).is_err());
        let (what, how) = match (first_taken.get(&instance), disabled) {
            (Some(at), _) => (what, How::Taken { step: at + 1 }),
            (_, Some(_)) if level == Level::Strong => {
                return Err(EndingError::StronglyUnfair { what });
            }
            // The event that sets it again is no step of the loop.
            (_, Some((_, it))) if it.is_postponed(instance) => continue,
            (_, Some((at, _))) => (what, How::Impossible { after: *at }),
            (None, None) => match renewed() {
                Some((at, _)) => (format!("the renewal of {what}"), How::Taken { step: at + 1 }),
                None => return Err(EndingError::WeaklyUnfair { what }),
            },
        };
        kept.push(Kept { class, level, what, how });
    }
    kept.arrange_by(|a, b| (a.class, &a.what).cmp(&(b.class, &b.what)));
    Ok(kept)
}

/// The action of a transition, with its label if its value may belong to a library.
fn for_readers(system: &dyn Explain, state: &[Word], index: usize) -> Action {
    let mut action = system.action(state, index);
    let label =
        system.report_internals().declarations.filter(|it| it.has_internals()).and_then(|it| it.label(state, index));
    if let Some((value, label)) = action.value_mut().zip(label) {
        *value = Value::Name(label);
    }
    action
}

/// The name of an action's fairness instance.
fn name(action: &Action) -> String {
    match action {
        Action::Choose { node, key, .. } if !key.is_empty() => format!("{} {node}: {key}", StepKind::Choose.word()),
        action => action.first_arrival().to_string(),
    }
}
