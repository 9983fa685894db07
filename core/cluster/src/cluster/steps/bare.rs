//! The steps of a cluster in a *bare* state, which has empty inboxes.
//!
//! They are the cluster's own moves, with its budgets, partitions and assumptions. To deliver `Put`, the view gives the
//! server an inbox with only that message, and applies its moves. What is then in the inboxes is what the step has sent.

use std::rc::Rc;

use quorate_system::running::attempt;
use quorate_system::system::{
    BareStep, BareSystem, Evidence, FairInstance, PropertySet, Receipt, StepKind, Successors, Uncovered, Wipe, Word,
};
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use super::liveness::instance;
use super::{Delivery, GlobalStep, Move, Steps};
use crate::behaviour::{Input, Mark, View, WorldView};
use crate::cluster::rules::{message_of, with_message};
use crate::model::{InFlightAcrossSides, InFlightAtCrash, NetworkKind};

/// No real flight of an untimed cluster has a tick left. So a node that takes such a flight changes its word, even if
/// it sends the same message to itself.
const TAKEN_LEFT: u8 = 1;

/// The moves of a node for one message, or for none.
struct BareRow<'a> {
    /// The word of the node to which the moves are applied.
    before: Word,
    /// Each move leaves an empty inbox. Its step lacks the sends, which depend on the other nodes.
    moves: Vec<(Move<'a>, BareStep)>,
}

/// A cluster as a [`BareSystem`].
pub(crate) struct BareSteps<'a> {
    steps: &'a Steps,
    /// By node, bare word and message.
    rows: FxHashMap<(usize, Word, Option<u32>), Rc<BareRow<'a>>>,
    /// By node and word: the word without its inbox.
    bare_words: FxHashMap<(usize, Word), Word>,
    applied: Successors,
}

type State = SmallVec<Word, 16>;

impl<'a> BareSteps<'a> {
    pub(crate) fn new(steps: &'a Steps) -> Self {
        // The only assumption of an `ActorModel` is its boundary. It is evaluated once for each bare state.
        let applied = if has_boundary(steps) { Successors::ignoring_assumptions() } else { Successors::default() };
        Self { steps, rows: FxHashMap::default(), bare_words: FxHashMap::default(), applied }
    }

    /// The word with the same state of the node, and at most one flight.
    fn with_inbox(&self, node: usize, word: Word, flight: Option<u32>) -> Word {
        let words = self.steps.words();
        words.intern(node, words.state_number(node, word), flight.into_iter().collect())
    }

    fn row(&mut self, node: usize, bare: Word, message: Option<u32>) -> Result<Rc<BareRow<'a>>, Uncovered> {
        if let Some(row) = self.rows.get(&(node, bare, message)) {
            return Ok(Rc::clone(row));
        }

        let word = self.with_inbox(node, bare, message.map(|message| with_message(message, 0)));
        let mut moves = Vec::new();
        for (mut step, instance) in self.steps.moves_with_instances(node, word) {
            let needs_message = step.kind == StepKind::Drop || step.place().is_some();
            if needs_message == message.is_some() {
                self.check_covered(&step)?;
                let described = self.describe(node, word, &step, instance, message);
                step.word = self.with_inbox(node, step.word, None);
                moves.push((step, described));
            }
        }

        let before = self.with_inbox(node, bare, message.map(|message| with_message(message, TAKEN_LEFT)));
        let row = Rc::new(BareRow { before, moves });
        self.rows.insert((node, bare, message), Rc::clone(&row));
        Ok(row)
    }

    fn check_covered(&self, step: &Move<'_>) -> Result<(), Uncovered> {
        let graphs = self.steps.graphs();
        let is_retry = step.sends().any(|(to, bundle)| {
            graphs.bundle(to, bundle).iter().any(|message| {
                let input = Input::Message(graphs.message(to, *message).message);
                graphs.is_excess(to, *message) || graphs.behaviour().has_mark(input, Mark::Slot)
            })
        });

        if is_retry || step.begun().0 == StepKind::EarlyTimeout {
            Err(Uncovered::TimedCall)
        } else if step.is_cut {
            Err(Uncovered::Bound)
        } else {
            Ok(())
        }
    }

    /// Describes a move from `word`, without its sends.
    pub(super) fn describe(
        &self,
        node: usize,
        word: Word,
        step: &Move<'_>,
        taken: FairInstance,
        message: Option<u32>,
    ) -> BareStep {
        let loses_inbox = self.steps.rules().environment().crashes.in_flight == InFlightAtCrash::Lost;
        let renewed = self.steps.renewed_by(node, step, word);
        BareStep {
            is_voluntary: step.delivery == Delivery::Voluntary,
            message: message.map(|message| (node as u32, message)),
            is_duplicate: step.begun().0 == StepKind::Duplicate,
            wipe: (loses_inbox && step.kind.is_crash()).then_some(Wipe::Inbox(node as u32)),
            renewed: renewed.map(|timer| self.steps.timer_instance(node, timer)).collect(),
            ..BareStep::plain(taken)
        }
    }

    pub(super) fn describe_global(&self, step: GlobalStep) -> BareStep {
        let rules = self.steps.rules();
        let wipe = match (step, rules.environment().partitions.in_flight) {
            (GlobalStep::Partition(split), InFlightAcrossSides::Lost) => Some(Wipe::Partition(split)),
            _ => None,
        };
        BareStep { wipe, ..BareStep::plain(instance(step.kind(), rules.node_count(), 0)) }
    }

    fn steps_of_node(
        &mut self,
        bare: &[Word],
        node: usize,
        message: Option<u32>,
        visit: &mut dyn FnMut(&BareStep, &[Word]),
    ) -> Result<(), Uncovered> {
        let row = self.row(node, bare[node], message)?;
        let mut before = State::from(bare);
        before[node] = row.before;

        for (step, described) in &row.moves {
            self.applied.clear();
            if self.steps.apply(node, step, &before, &mut self.applied) {
                self.visit_applied(bare, described.clone(), visit);
            }
        }
        Ok(())
    }

    /// Visits the step that was just applied, with the new contents of the inboxes as its sends.
    fn visit_applied(&mut self, bare: &[Word], mut step: BareStep, visit: &mut dyn FnMut(&BareStep, &[Word])) {
        let words = self.steps.words();
        let mut after = State::from(bare);

        for &(position, word) in self.applied.edits() {
            let node = position as usize;
            let inbox = if node < self.steps.rules().node_count() { words.inbox(node, word) } else { &[] };
            step.sends.extend(inbox.iter().map(|flight| (position, message_of(*flight))));

            after[node] = if inbox.is_empty() {
                word
            } else {
                let known = self.bare_words.entry((node, word));
                *known.or_insert_with(|| words.intern(node, words.state_number(node, word), Box::default()))
            };
        }
        visit(&step, &after);
    }

    /// By condition: whether it finds something, or `None` if it panics. The judge learns nothing of these calls.
    fn results_in(&self, world: &WorldView) -> Vec<Option<bool>> {
        let behaviour = self.steps.graphs().behaviour();
        (0..behaviour.outline().conditions.len())
            .map(|ix| attempt(|| Evidence::unread(|| behaviour.judge(ix, View::World(world))).is_some()).ok())
            .collect()
    }
}

fn has_boundary(steps: &Steps) -> bool {
    steps.graphs().behaviour().outline().has_stateright_conditions
}

impl BareSystem for BareSteps<'_> {
    fn divide(&self, state: &[Word]) -> (Box<[Word]>, Vec<Receipt>) {
        let mut bare = Box::<[Word]>::from(state);
        let mut messages = Vec::new();
        for (node, word) in bare[..self.steps.rules().node_count()].iter_mut().enumerate() {
            let inbox = self.steps.words().inbox(node, *word);
            messages.extend(inbox.iter().map(|flight| (node as u32, message_of(*flight))));
            *word = self.with_inbox(node, *word, None);
        }
        (bare, messages)
    }

    fn steps(
        &mut self,
        bare: &[Word],
        message: Option<Receipt>,
        visit: &mut dyn FnMut(&BareStep, &[Word]),
    ) -> Result<(), Uncovered> {
        let steps = self.steps;
        if let Some((node, message)) = message {
            return self.steps_of_node(bare, node as usize, Some(message), visit);
        }
        if has_boundary(steps) && steps.judge().broken_assumption(bare).is_some() {
            return Err(Uncovered::Bound);
        }

        for node in 0..steps.rules().node_count() {
            self.steps_of_node(bare, node, None, visit)?;
        }
        for step in steps.global_steps(bare) {
            self.applied.clear();
            if steps.apply_global(step, bare, &mut self.applied) {
                self.visit_applied(bare, self.describe_global(step), visit);
            }
        }
        Ok(())
    }

    fn postponed(&self, bare: &[Word], message: Option<Receipt>) -> Vec<FairInstance> {
        let rules = self.steps.rules();
        // Each delivery is a step. Only a duplicate can recur without being one.
        if message.is_some() && rules.environment().duplicates.total.bound().is_some() {
            return Vec::new();
        }

        let mut state = State::from(bare);
        if let Some((node, message)) = message {
            let node = node as usize;
            state[node] = self.with_inbox(node, bare[node], Some(with_message(message, 0)));
        }

        let mut timers = Vec::new();
        for node in 0..rules.node_count() {
            let postponed = self.steps.postponed(node, &state);
            timers.extend(postponed.into_iter().map(|timer| self.steps.timer_instance(node, timer)));
        }
        timers
    }

    fn is_ordered(&self) -> bool {
        self.steps.rules().environment().network == NetworkKind::Fifo
    }

    fn sender(&self, (node, message): Receipt) -> usize {
        self.steps.graphs().sender(node as usize, message)
    }

    fn is_wiped(&self, (node, message): Receipt, wipe: Wipe) -> bool {
        match wipe {
            Wipe::Inbox(crashed) => node == crashed,
            Wipe::Partition(split) => !self.steps.words().passes(node as usize, message, split),
        }
    }

    fn reads_world(&self, property_ix: usize) -> bool {
        self.steps.judge().reads_world(property_ix)
    }

    fn changed_by(&self, bare: &[Word], messages: &[Receipt]) -> PropertySet {
        let graphs = self.steps.graphs();
        let mut world = self.steps.words().world(bare);
        let without = self.results_in(&world);

        world.in_flight.extend(messages.iter().map(|(node, message)| graphs.message(*node as usize, *message).message));
        let with = self.results_in(&world);

        // The boundary follows the properties. The built-in property, which is next in a set, sees their panics.
        let count = graphs.behaviour().outline().properties.len();
        if with[count..] != without[count..] {
            return PropertySet::ALL;
        }
        let changed = PropertySet::of(count, |ix| with[ix] != without[ix]);
        if changed.iter().any(|ix| with[ix].is_none()) { changed.with(count) } else { changed }
    }
}
