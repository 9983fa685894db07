//! Finds components that contain a fair infinite run.
//!
//! The fairest run inside a component visits all its states and inner edges infinitely often. A weakly fair instance
//! that is enabled in every state and taken by no inner edge excludes the whole component, and every part of it. A
//! strongly fair instance that no inner edge takes excludes only the states in which it is enabled. Removing them
//! leaves smaller components, which are checked in turn.
//!
//! An *instance* is one message, timer, choice or node that is down. With its level of fairness it is an
//! [`Obligation`], which a state *owes* if it is enabled there. Suppose that the component is `A ⇄ B ⇄ C`, and that the
//! delivery of a message leaves it:
//!
//! | the delivery is | enabled in | a fair run can stay in |
//! |---|---|---|
//! | weakly fair | `A`, `B` and `C` | nothing |
//! | weakly fair | `C` | `A ⇄ B ⇄ C` |
//! | strongly fair | `C` | `A ⇄ B` |
//!
//! A *node* is the number of a state within the region that misses the goal.

use hashbrown::{HashMap, HashSet};
use quorate_system::parallel;
use quorate_system::system::{Fairness, Level, Obligation};
use rustc_hash::FxBuildHasher;

use super::components::{FIRST_PART, Parts};
use super::graph::{Graph, Scratch, StateIx};
use super::region::{Marks, Region};
use super::watch::Watch;
use crate::engine::StopReason;

/// States that a worker takes at once.
const CHUNK_STATES: usize = 1 << 12;

/// In how many states of a component an instance is possible, and whether an inner edge takes it.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Chance {
    pub(super) possible_in: usize,
    pub(super) is_taken: bool,
    /// Whether it is a timer that waits for an answer, and that the spent budget of timeouts forbids in some state.
    is_barred: bool,
}

pub(super) type Chances = HashMap<Obligation, Chance, FxBuildHasher>;
type ObligationSet = HashSet<Obligation, FxBuildHasher>;

/// A component in which a fair run can stay forever.
pub(super) struct Component {
    pub(super) members: Vec<StateIx>,
    /// The instances that are enabled in it.
    pub(super) chances: Chances,
    /// The fairness that applies to it.
    pub(super) fairness: Fairness,
}

/// Counts what the states of the component `members` owe, and what its inner edges take. `inside` tests membership.
fn chances(
    graph: &Graph<'_>,
    members: &[StateIx],
    inside: impl Fn(StateIx) -> bool + Sync,
    fairness: Fairness,
    watch: &Watch<'_>,
) -> Result<Chances, StopReason> {
    let by_chunk = parallel::map(members.chunks(CHUNK_STATES), |states| {
        watch.check_time()?;
        Ok(chances_in_chunk(graph, states, &inside, fairness))
    });
    let by_chunk: Vec<Chances> = by_chunk.into_iter().collect::<Result<_, StopReason>>()?;
    Ok(by_chunk.into_iter().reduce(merged).unwrap_or_default())
}

/// Counts what some `states` of a component owe, and what their edges into the component take.
fn chances_in_chunk(
    graph: &Graph<'_>,
    states: &[StateIx],
    inside: &impl Fn(StateIx) -> bool,
    fairness: Fairness,
) -> Chances {
    let mut chances = Chances::default();
    let mut scratch = Scratch::default();
    for state in states {
        graph.expand_under(*state, fairness, &mut scratch);

        // A state lists each obligation once, so this counts states.
        for obligation in scratch.obligations.owed() {
            let chance = chances.entry(*obligation).or_default();
            chance.possible_in += 1;
            chance.is_barred |= scratch.obligations.is_barred(obligation.instance);
        }

        // A run that stays in the component never takes an edge out of it.
        let inner = (0..scratch.targets.len()).filter(|index| inside(scratch.targets[*index]));
        for obligation in inner.flat_map(|index| scratch.obligations.met_by(index)) {
            chances.entry(obligation).or_default().is_taken = true;
        }
    }
    chances
}

/// Adds the counts of two disjoint sets of states.
fn merged(mut sum: Chances, more: Chances) -> Chances {
    for (obligation, chance) in more {
        let total = sum.entry(obligation).or_default();
        total.possible_in += chance.possible_in;
        total.is_taken |= chance.is_taken;
        total.is_barred |= chance.is_barred;
    }
    sum
}

/// The maximal components in which a fair run can stay forever and miss the goal infinitely often.
pub(super) fn fair_components(
    graph: &Graph<'_>,
    region: &Region,
    marks: &Marks,
    fairness: Fairness,
    watch: &Watch<'_>,
) -> Result<Vec<Component>, StopReason> {
    let all: Vec<u32> = (0..region.states.len() as u32).collect();
    let mut parts = Parts::new(all.len());
    let mut open = parts.components(&region.edges, FIRST_PART, &all);
    let mut fair = Vec::new();

    while let Some(nodes) = open.pop() {
        watch.check()?;
        let part = parts.cut_out(&nodes);
        let members: Vec<StateIx> = nodes.iter().map(|node| region.states[*node as usize]).collect();
        if !members.iter().any(|state| marks.is_missing(*state)) {
            continue;
        }

        let fairness = fairness_within(graph, &members, fairness);
        let chances = chances(
            graph,
            &members,
            |state| region.node(state).is_some_and(|node| parts.of(node) == part),
            fairness,
            watch,
        )?;
        match judge(&chances, members.len()) {
            Staying::Unfair => {}
            Staying::Starved => graph.note_starved_run(),
            Staying::Fair => fair.push(Component { members, chances, fairness }),
            // Some state owes each of these, so the rest is smaller, and the loop ends.
            Staying::MustAvoid(avoided) => {
                let (owing, rest) = split_by_owing(graph, region, &nodes, &avoided, fairness, watch)?;
                debug_assert!(!owing.is_empty(), "an obligation that is not taken was counted because it is owed");
                parts.dismiss(&owing);
                open.extend(parts.components(&region.edges, part, &rest));
            }
        }
    }
    Ok(fair)
}

/// The fairness for a run that stays among `members`. The level `progress` lets a run neglect a step only while it
/// changes something else. So if no node of the system changes in the component, that level counts as weak.
fn fairness_within(graph: &Graph<'_>, members: &[StateIx], fairness: Fairness) -> Fairness {
    if fairness.while_idle() == fairness {
        return fairness;
    }

    // Idleness is an equivalence of states, so comparing each with the first is enough.
    let first = graph.words(members[0]);
    let is_idle =
        members[1..].iter().all(|state| graph.system.internals().idling.is_idle(&first, &graph.words(*state)));
    if is_idle { fairness.while_idle() } else { fairness }
}

/// What fairness says about a run that stays in a component, and takes all its inner edges.
enum Staying {
    Fair,
    /// It is unfair, and so is every run in a part of the component.
    Unfair,
    /// It is unfair only to barred timers. That is no counterexample, but a larger budget might give one.
    Starved,
    /// A fair run must avoid the states that owe one of these strong obligations.
    MustAvoid(ObligationSet),
}

/// Applies the rules of weak and strong fairness to a component of `state_count` states.
fn judge(chances: &Chances, state_count: usize) -> Staying {
    let mut is_starved = false;
    for (_, chance) in untaken(chances, Level::Weak).filter(|(_, chance)| chance.possible_in == state_count) {
        if !chance.is_barred {
            return Staying::Unfair;
        }
        is_starved = true;
    }

    // A run is starved only if it is otherwise fair, so strong fairness comes first.
    let avoided: ObligationSet = untaken(chances, Level::Strong).map(|(obligation, _)| *obligation).collect();
    if !avoided.is_empty() {
        Staying::MustAvoid(avoided)
    } else if is_starved {
        Staying::Starved
    } else {
        Staying::Fair
    }
}

/// The obligations of one level that no inner edge takes.
fn untaken(chances: &Chances, level: Level) -> impl Iterator<Item = (&Obligation, &Chance)> {
    chances.iter().filter(move |(obligation, chance)| !chance.is_taken && obligation.level == level)
}

/// Divides `nodes` into those that owe an `avoided` obligation, and the rest.
fn split_by_owing(
    graph: &Graph<'_>,
    region: &Region,
    nodes: &[u32],
    avoided: &ObligationSet,
    fairness: Fairness,
    watch: &Watch<'_>,
) -> Result<(Vec<u32>, Vec<u32>), StopReason> {
    let mut scratch = Scratch::default();
    let mut owing = Vec::new();
    let mut rest = Vec::new();

    for chunk in nodes.chunks(CHUNK_STATES) {
        watch.check_time()?;
        for &node in chunk {
            graph.load_obligations(region.states[node as usize], fairness, &mut scratch);
            if scratch.obligations.owed().iter().any(|obligation| avoided.contains(obligation)) {
                owing.push(node);
            } else {
                rest.push(node);
            }
        }
    }
    Ok((owing, rest))
}
