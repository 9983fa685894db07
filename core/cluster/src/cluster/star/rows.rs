//! The steps of a part or a centre, found by applying the rules of the cluster to a projection.

use indexmap::IndexMap;
use quorate_system::system::{
    Centre, Conflict, Dependence, Echo, FairInstance, FreeTimeouts, Owed, Part, StarMove, StarRow, StepKind,
    Successors, Word,
};
use rustc_hash::FxBuildHasher;

use super::parts::{Parts, State};
use crate::cluster::nodes::NodeEvent;
use crate::cluster::pruning::AbandonedIx;
use crate::cluster::rules::Cost;
use crate::cluster::steps::{Delivery, Move, Steps, read_moves};

/// All that decides what a step of a hub does to another leaf.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct EchoValue {
    hub: usize,
    leaf: usize,
    /// The blank of the leaf. The assumptions allow the sample with each part that has this one.
    blank: Option<Word>,
    /// If the hub crashes or restarts: the kinds of the step, and of the step that it begins with.
    upheaval: Option<[StepKind; 2]>,
    messages: Box<[u32]>,
    /// If the star is pruned: the calls to the leaf that the hub has abandoned after the step.
    abandoned: Option<AbandonedIx>,
}

/// A step that has an echo.
#[derive(Clone, Copy)]
struct Sample {
    centre: Centre,
    part: Option<Part>,
    name: Name,
}

/// Identifies a move of a node, wherever its message is in the inbox.
#[derive(Clone, Copy, PartialEq)]
struct Name {
    kinds: [StepKind; 2],
    event: Option<NodeEvent>,
    message: Option<u32>,
}

/// The projection whose row is being computed.
struct Projection {
    centre: Centre,
    part: Option<Part>,
    leaf: Option<usize>,
    state: State,
}

pub(super) struct Rows<'a> {
    steps: &'a Steps,
    echoes: IndexMap<EchoValue, Sample, FxBuildHasher>,
    out: Successors,
    /// Whether a timer of a hub may wait for a single leaf.
    hubs_may_await: bool,
    /// Only a test switches this off.
    separates_blanks: bool,
}

impl<'a> Rows<'a> {
    pub(super) fn new(steps: &'a Steps, hubs_may_await: bool) -> Self {
        Self { steps, echoes: IndexMap::default(), out: Successors::default(), hubs_may_await, separates_blanks: true }
    }

    pub(super) fn share_all_echoes(&mut self) {
        self.separates_blanks = false;
    }

    pub(super) fn row(
        &mut self,
        parts: &mut Parts<'_>,
        centre: Centre,
        part: Option<Part>,
        free: FreeTimeouts,
    ) -> StarRow {
        let steps = self.steps;
        let mut row = StarRow::default();
        let owner = part.map(|part| parts.owner(part));
        let here = Projection { centre, part, leaf: owner.map(|it| it.0), state: parts.project(centre, part) };
        let hubs = (0..parts.hubs().len()).map(|at| parts.hubs()[at]).collect::<smallvec::SmallVec<usize, 8>>();
        for node in owner.map(|it| it.1).into_iter().chain(hubs) {
            let word = here.state[node];
            let is_own = parts.leaf_of(node) == here.leaf;
            row.flight_count += steps.words().inbox(node, word).len() as u32;
            if is_own {
                row.conflict = row.conflict.or_else(|| self.awaited_leaf(parts, node, word));
            } else if word == parts.stage(centre)[node] && !self.hubs_may_await {
                continue;
            }
            for (step, instance) in steps.moves_with_instances(node, word) {
                if self.mover(parts, node, word, &step) == here.leaf {
                    self.add(parts, &here, (node, &step, instance), free, &mut row);
                }
            }
        }
        self.add_unseen_losses(parts, &here, &mut row);

        let mut next = here.state.clone();
        if steps.tick(&here.state, |position, word| next[position] = word).is_some() {
            row.ticked = Some(match here.leaf {
                Some(leaf) => parts.part_of(&next, leaf),
                None => parts.centre_of(&next),
            });
        }
        row.moves.shrink_to_fit();
        row.owed.shrink_to_fit();
        row
    }

    /// The leaf in whose row a move belongs: its node, the sender of its message, or the leaf that its timer waits for. `None`
    /// for the row of the centre.
    fn mover(&self, parts: &Parts<'_>, node: usize, word: Word, step: &Move<'_>) -> Option<usize> {
        let lists = self.steps.graphs().lists();

        parts.leaf_of(node).or_else(|| match step.begun() {
            (StepKind::EarlyTimeout, place) => {
                let set = &lists.timers(self.steps.words().state(node, word))[place as usize];
                parts.first_leaf_among(lists.awaited(set))
            }
            _ => parts.leaf_of(self.steps.graphs().sender(node, self.message(node, word, step)?)),
        })
    }

    /// The conflict, if a timer of a node waits for a leaf and may not.
    fn awaited_leaf(&self, parts: &Parts<'_>, node: usize, word: Word) -> Option<Conflict> {
        let lists = self.steps.graphs().lists();
        let may_await_one = self.hubs_may_await && parts.leaf_of(node).is_none();

        lists.timers(self.steps.words().state(node, word)).iter().find_map(|set| {
            let awaited = lists.awaited(set);
            let leaf = *awaited.iter().find(|peer| **peer != node && parts.leaf_of(**peer).is_some())?;
            let dependence = if awaited.len() == 1 { Dependence::SoleTimeout } else { Dependence::Timeout };
            (awaited.len() > 1 || !may_await_one).then_some(Conflict { from: node, to: leaf, dependence })
        })
    }

    /// Adds the loss of a message that is [pruned](crate::cluster::pruning), for each link on which that would free a timer.
    fn add_unseen_losses(&mut self, parts: &mut Parts<'_>, here: &Projection, row: &mut StarRow) {
        let hubs = parts.hubs().to_vec();
        for (at, &hub) in hubs.iter().enumerate() {
            let peers = here.leaf.map_or(hubs[..at].to_vec(), |leaf| vec![parts.leaves()[leaf]]);
            for peer in peers {
                if !parts.pruner().is_some_and(|pruner| pruner.hides_losses([hub, peer])) {
                    continue;
                }
                let Some(next) = self.steps.after_unseen_loss([hub, peer], &here.state) else { continue };
                row.moves.push(StarMove {
                    centre: parts.centre_of(&next),
                    part: here.leaf.map(|leaf| parts.part_of(&next, leaf)),
                    echoes: Box::default(),
                    cost: parts.cost_of(&next),
                    instance: FairInstance { kind: StepKind::Crash, node: hub as u32, number: 0 },
                    is_way: false,
                });
            }
        }
    }

    fn add(
        &mut self,
        parts: &mut Parts<'_>,
        here: &Projection,
        (node, step, instance): (usize, &Move<'_>, FairInstance),
        free: FreeTimeouts,
        row: &mut StarRow,
    ) {
        let steps = self.steps;
        let (begun, place) = step.begun();
        let is_deadline = begun == StepKind::EarlyTimeout;
        let is_waiting = is_deadline && !steps.awaits_unreachable(node, place, &here.state);
        row.is_waiting |= is_waiting;
        let Some(mut next) = self.apply(node, step, &here.state) else {
            if steps.judge().conditions().assume_any() {
                // Symmetry is verified on the centres, and an image of this step must be blocked too.
                parts.centre_of(&seen_after(steps, node, step, &here.state));
            }
            row.owed.extend(self.out.escapes().then_some(Owed { instance, is_deadline }));
            return;
        };
        if let Some(pruner) = parts.pruner() {
            pruner.verify_step(steps.words(), here.state[node], step.taken_by(node));
        }
        let centre = parts.centre_of(&next);
        let part = here.leaf.map(|leaf| parts.part_of(&next, leaf));
        // A further copy is owed only while its sender retransmits it.
        let is_onward = self.out.goes_on() && step.delivery != Delivery::Again;
        let is_way = self.out.ways_on().next().is_some() && step.delivery != Delivery::Again && !is_waiting;
        let is_early =
            is_waiting && (free == FreeTimeouts::Never || !steps.may_be_unanswered(node, place, &here.state));
        // If a timeout that needs the budget were owed, a run that has spent it would be dropped as unfair.
        if is_onward && !is_early && (centre, part) != (here.centre, here.part) {
            row.owed.push(Owed { instance, is_deadline });
        }
        if is_early {
            let cost = Cost { kind: StepKind::EarlyTimeout, number: 0, within: None };
            let unpaid = next.clone();
            let paid = steps.layout().spend(cost, &unpaid, |position, word| next[position] = word);
            if paid.is_none() || !steps.rules().targets().timing_out[node] {
                return;
            }
        }
        let echoes = match parts.leaf_of(node) {
            Some(_) => {
                let other = step.sends().find(|(to, _)| *to != node && parts.leaf_of(*to).is_some());
                if let Some((to, bundle)) = other {
                    row.conflict.get_or_insert_with(|| conflict_of(steps, to, steps.graphs().bundle(to, bundle)[0]));
                }
                Box::default()
            }
            None => self.echoes(parts, here, node, step),
        };
        // A large budget is a word of the centre.
        let centre = if is_waiting { parts.centre_of(&next) } else { centre };
        let taken = StarMove { centre, part, echoes, cost: parts.cost_of(&next), instance, is_way };

        // The step may take one of many equal orphans, and does not show how many a way would have to take.
        let word = here.state[node];
        let flight = self.place(step).and_then(|place| parts.pruner()?.one_of_many(steps.words(), node, word, place));
        let Some(flight) = flight else { return row.moves.push(taken) };

        next[node] = steps.words().with_flight(node, next[node], flight);
        let centre = parts.centre_of(&next);
        let part = here.leaf.map(|leaf| parts.part_of(&next, leaf));
        row.moves.push(StarMove { centre, part, is_way: false, ..taken.clone() });
        row.moves.push(StarMove { is_way: false, ..taken });
    }

    /// The state after a move. A timer that waits for an answer fires as an ordinary one.
    fn apply(&mut self, node: usize, step: &Move<'_>, state: &[Word]) -> Option<State> {
        let step = if step.begun().0 == StepKind::EarlyTimeout { step.begun_as(StepKind::Timeout) } else { *step };
        self.out.clear();
        self.steps.apply(node, &step, state, &mut self.out).then(|| {
            let mut next = State::from(state);
            self.out.iter().for_each(|successor| successor.apply(&mut next));
            next
        })
    }

    /// The other leaves that a step of a hub reaches: it sends to them, abandons a call to them, crashes or restarts.
    fn echoes(
        &mut self,
        parts: &mut Parts<'_>,
        here: &Projection,
        hub: usize,
        step: &Move<'_>,
    ) -> Box<[(usize, Echo)]> {
        let is_upheaval = step.kind.is_crash() || step.kind == StepKind::Restart;
        let after = self.steps.words().state_number(hub, step.word);
        let mut echoes = Vec::new();

        for leaf in (0..parts.leaves().len()).filter(|leaf| Some(*leaf) != here.leaf) {
            let node = parts.leaves()[leaf];
            let bundle = step.sends().find(|(to, _)| *to == node).map(|(_, it)| self.steps.graphs().bundle(node, it));
            let abandoned = parts.pruner().map(|pruner| pruner.abandoned_by(self.steps.words(), hub, after, node));
            let abandons = parts.pruner().zip(abandoned).is_some_and(|(pruner, calls)| pruner.needs_echo(calls));
            if bundle.is_none() && !abandons && !is_upheaval {
                continue;
            }

            let sample = Sample { centre: here.centre, part: here.part, name: self.name(hub, here.state[hub], step) };
            let entry = self.echoes.entry(EchoValue {
                hub,
                leaf,
                blank: self.separates_blanks.then_some(here.state[node]),
                upheaval: is_upheaval.then_some(sample.name.kinds),
                messages: bundle.unwrap_or_default().into(),
                abandoned,
            });
            echoes.push((leaf, entry.index() as Echo));
            entry.or_insert(sample);
        }

        echoes.into()
    }

    /// Takes the sample of an echo again, with one more leaf in the projection. No other handler runs.
    pub(super) fn echoed(&mut self, parts: &mut Parts<'_>, echo: Echo, part: Part) -> Part {
        let (&EchoValue { hub, leaf, .. }, &sample) = self.echoes.get_index(echo as usize).expect("a row has the echo");
        let state = parts.project(sample.centre, sample.part.into_iter().chain([part]));
        // The name of a crash does not say what becomes of the disk, which no leaf can see.
        let is_wanted = |kind: StepKind, event: Option<NodeEvent>| {
            event == sample.name.event
                || event == sample.name.message.map(NodeEvent::Deliver)
                || kind.is_crash() && sample.name.event == Some(NodeEvent::Crash)
        };
        let rows = self.steps.selected_moves(hub, state[hub], &is_wanted);
        let mut moves = rows.iter().flat_map(|(_, _, moves)| read_moves(moves.row()));
        let step = moves.find(|it| self.name(hub, state[hub], it) == sample.name).expect("no leaf disables a step");
        self.apply(hub, &step, &state).map_or(part, |next| parts.part_after_echo(&next, leaf, hub))
    }

    fn name(&self, node: usize, word: Word, step: &Move<'_>) -> Name {
        let event = self.steps.event(node, step, word);
        let message = self.message(node, word, step);
        Name { kinds: [step.kind, step.begun().0], event, message }
    }

    /// The message that a move takes or loses.
    fn message(&self, node: usize, word: Word, step: &Move<'_>) -> Option<u32> {
        Some(self.steps.words().message_at(node, word, self.place(step)?))
    }

    /// The place of that message in its inbox.
    fn place(&self, step: &Move<'_>) -> Option<usize> {
        step.place().or((step.kind == StepKind::Drop).then_some(step.number as usize))
    }
}

/// A state that looks to the assumptions like the one after a move.
fn seen_after(steps: &Steps, node: usize, step: &Move<'_>, state: &[Word]) -> State {
    let history = steps.layout().history();
    let mut after = State::from(state);
    after[node] = step.word;
    after[history] = step.facts.map_or(state[history], |facts| steps.graphs().record(state[history], facts));
    after
}

/// The conflict that a message to the node `to` is, if both its ends are leaves.
pub(super) fn conflict_of(steps: &Steps, to: usize, message: u32) -> Conflict {
    let graphs = steps.graphs();
    let call = graphs.behaviour().tagged_calls().and_then(|calls| calls.call_of(graphs.message(to, message).message));
    let dependence = if call.is_some_and(|call| !call.is_answer) { Dependence::Call } else { Dependence::Message };

    Conflict { from: graphs.sender(to, message), to, dependence }
}
