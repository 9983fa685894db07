//! The steps of a cluster in a bare state that *holds* the messages of its open calls.
//!
//! A client repeats `write` after each timeout. Each attempt has a new tag, and the client lists those that it has
//! abandoned, so the real states have no end. After each step, this view forgets the list, and gives the messages of those
//! calls one tag that no node awaits. They are then *orphans*, and equal attempts are copies of one message:
//!
//! | step | the real state | the bare state holds | the step sends |
//! |---|---|---|---|
//! | the call | `write` 0 is in flight | `write` 0 | |
//! | a timeout | lists 0; `write` 0 and 1 | `write` 1 | an orphan of `write` |
//! | a timeout | lists 0 and 1; `write` 0, 1 and 2 | `write` 0 | an orphan of `write` |
//!
//! The resend search has the argument why no run is lost.

use std::cell::RefCell;

use quorate_system::system::{
    BareStep, BareSystem, FairInstance, PropertySet, Receipt, StepKind, Successors, Uncovered, Wipe, Word,
};
use smallvec::SmallVec;

use super::answers::{Wait, can_recur};
use super::bare::BareSteps;
use super::wait_cycles::{WaitCycles, Waiting};
use super::{Delivery, Move, Steps};
use crate::behaviour::CallMessage;
use crate::cluster::pruning::Calls;
use crate::cluster::rules::{message_of, with_message};

type State = SmallVec<Word, 16>;
type Visitor<'v> = &'v mut dyn FnMut(&BareStep, &[Word]);

/// A cluster with [`Calls`] as a [`BareSystem`].
pub(crate) struct HeldCalls<'a> {
    steps: &'a Steps,
    calls: Calls<'a>,
    /// It answers all that does not depend on calls.
    plain: BareSteps<'a>,
    /// The number of each node.
    nodes: Vec<usize>,
    cycles: RefCell<WaitCycles>,
}

/// A state without the messages that a bare state does not hold.
#[derive(Default)]
struct Divided {
    bare: State,
    /// The one-way messages, and those that were orphans already.
    sends: SmallVec<Receipt, 4>,
    /// The messages that have just become orphans.
    orphans: SmallVec<Receipt, 2>,
}

impl<'a> HeldCalls<'a> {
    /// Returns `None` unless the protocol has tagged calls, and keeps their promises in this environment.
    pub(crate) fn new(steps: &'a Steps) -> Option<Self> {
        let calls = Calls::of(steps.graphs())?;
        let nodes = (0..steps.rules().node_count()).collect();
        Some(Self { steps, calls, plain: BareSteps::new(steps), nodes, cycles: RefCell::default() })
    }

    /// Visits the steps of a node that take the `offered` message, which `state` has. Without one, it visits all.
    fn steps_of_node(
        &self,
        state: &[Word],
        node: usize,
        offered: Option<u32>,
        visit: Visitor<'_>,
    ) -> Result<(), Uncovered> {
        let word = state[node];
        let mut applied = Successors::default();

        for (step, instance) in self.steps.moves_with_instances(node, word) {
            let place = if step.kind == StepKind::Drop { Some(step.number as usize) } else { step.place() };
            let taken = place.map(|place| self.steps.words().message_at(node, word, place));
            if offered.is_some() && taken != offered {
                continue;
            }
            if step.is_cut || self.sent_by(&step).any(|(to, message)| self.steps.graphs().is_excess(to, message)) {
                return Err(Uncovered::Bound);
            }
            if can_recur(&step) {
                self.record_lasting_waits(node, word, &step);
            }

            let mut described = self.plain.describe(node, word, &step, instance, offered);
            let is_handled = step.kind != StepKind::Drop && !step.kind.is_crash();
            described.keeps_request =
                is_handled && taken.is_some_and(|message| self.calls.is_held(node, message, step.sends()));
            // Fairness does not demand the delivery of a message that is ignored.
            described.is_uncertain = offered.is_none() && step.delivery == Delivery::Ignored;

            if step.begun().0 == StepKind::EarlyTimeout {
                self.timeouts(state, node, &step, described, visit);
            } else if self.steps.apply(node, &step, state, &mut applied) {
                self.visit_applied(state, &mut applied, described, visit);
            }
            applied.clear();
        }

        if self.cycles.borrow().may_starve() { Err(Uncovered::CallsUnderDeadline) } else { Ok(()) }
    }

    /// Records the waiting timers that a step from `word` leaves set.
    fn record_lasting_waits(&self, node: usize, word: Word, step: &Move<'_>) {
        let words = self.steps.words();
        let lists = self.steps.graphs().lists();
        let before = lists.timers(words.state(node, word));

        for set in lists.timers(words.state(node, step.word)) {
            let timer = set.timer;
            let awaited = lists.awaited(set);
            let was_waiting = before.iter().any(|it| it.timer == timer && !lists.awaited(it).is_empty());
            if !was_waiting || awaited.is_empty() || self.steps.renewed_by(node, step, word).any(|it| it == timer) {
                continue;
            }

            let from = Waiting { node, timer, state: words.state_number(node, word) };
            let to = Waiting { state: self.without_abandoned(node, step.word), ..from };
            let is_call = self.sent_by(step).any(|(peer, sent)| {
                awaited.contains(&peer) && self.calls.call_of(peer, sent).is_some_and(|call| !call.is_answer)
            });
            self.cycles.borrow_mut().add(from, to, is_call);
        }
    }

    /// Visits the ways in which a timer may fire that waits for an answer.
    ///
    /// Whether that is free depends on messages that `state` lacks. But it is free if the peer is unreachable, and it is
    /// not if steps of `state` alone end the wait, because the real state has those steps too.
    fn timeouts(&self, state: &[Word], node: usize, step: &Move<'_>, mut described: BareStep, visit: Visitor<'_>) {
        let steps = self.steps;
        let place = step.begun().1;
        let timer = steps.graphs().lists().timers(steps.words().state(node, state[node]))[place as usize].timer;
        let is_free = steps.awaits_unreachable(node, place, state);
        described.is_uncertain = !is_free;

        let mut applied = Successors::default();
        if !is_free && steps.apply_early_timeout(node, step, state, &mut applied) {
            self.visit_applied(state, &mut applied, described.clone(), visit);
        }

        applied.clear();
        let may_be_free = is_free || !Wait::new(steps, node, timer).can_surely_end(state);
        if !may_be_free {
            self.cycles.borrow_mut().charge(node, timer);
        }
        if may_be_free && steps.apply(node, &step.begun_as(StepKind::Timeout), state, &mut applied) {
            described.is_presumed_free = !is_free;
            self.visit_applied(state, &mut applied, described, visit);
        }
    }

    /// Visits the one step in `applied`, and clears that.
    fn visit_applied(&self, state: &[Word], applied: &mut Successors, described: BareStep, visit: Visitor<'_>) {
        let mut after = State::from(state);
        applied.iter().for_each(|successor| successor.apply(&mut after));
        applied.clear();

        let Divided { bare, sends, orphans } = self.divided(&after);
        visit(&BareStep { sends, orphans, ..described }, &bare);
    }

    /// Keeps the messages of the open calls, and forgets the abandoned calls.
    fn divided(&self, state: &[Word]) -> Divided {
        let words = self.steps.words();
        let mut divided = Divided { bare: State::from(state), ..Divided::default() };

        for &node in &self.nodes {
            let mut held = Vec::new();
            for &flight in words.inbox(node, state[node]) {
                let message = message_of(flight);
                match self.calls.call_of(node, message).filter(|call| call.tag.is_some()) {
                    None => divided.sends.push((node as u32, message)),
                    Some(call) if self.is_abandoned(state, node, message, call) => {
                        divided.orphans.push((node as u32, self.calls.orphaned(node, message)));
                    }
                    Some(_) => held.push(flight),
                }
            }
            divided.bare[node] = words.intern(node, self.without_abandoned(node, state[node]), held.into());
        }
        divided
    }

    /// The number of a node's state without its list of abandoned calls.
    fn without_abandoned(&self, node: usize, word: Word) -> u32 {
        self.calls.without_abandoned(node, self.steps.words().state_number(node, word), &self.nodes)
    }

    /// Whether the caller no longer awaits the call of a message to `receiver`.
    fn is_abandoned(&self, state: &[Word], receiver: usize, message: u32, call: CallMessage<'_>) -> bool {
        let sender = self.steps.graphs().sender(receiver, message);
        let (caller, callee) = if call.is_answer { (receiver, sender) } else { (sender, receiver) };

        self.calls.abandoned(caller, self.steps.words().state_number(caller, state[caller]), callee).contains(call)
    }

    /// The receiver and the message of each send of a move.
    fn sent_by(&self, step: &Move<'_>) -> impl Iterator<Item = (usize, u32)> {
        let graphs = self.steps.graphs();
        step.sends().flat_map(move |(to, bundle)| graphs.bundle(to, bundle).iter().map(move |message| (to, *message)))
    }
}

impl BareSystem for HeldCalls<'_> {
    fn divide(&self, state: &[Word]) -> (Box<[Word]>, Vec<Receipt>) {
        let Divided { bare, sends, orphans } = self.divided(state);
        (bare[..].into(), sends.into_iter().chain(orphans).collect())
    }

    fn steps(&mut self, bare: &[Word], message: Option<Receipt>, visit: Visitor<'_>) -> Result<(), Uncovered> {
        if let Some((node, message)) = message {
            let node = node as usize;
            let mut state = State::from(bare);
            state[node] = self.steps.words().with_flight(node, bare[node], with_message(message, 0));
            return self.steps_of_node(&state, node, Some(message), visit);
        }

        for &node in &self.nodes {
            self.steps_of_node(bare, node, None, visit)?;
        }

        let mut applied = Successors::default();
        for step in self.steps.global_steps(bare) {
            if self.steps.apply_global(step, bare, &mut applied) {
                self.visit_applied(bare, &mut applied, self.plain.describe_global(step), visit);
            }
            applied.clear();
        }
        Ok(())
    }

    fn postponed(&self, bare: &[Word], message: Option<Receipt>) -> Vec<FairInstance> {
        self.plain.postponed(bare, message)
    }

    fn is_ordered(&self) -> bool {
        self.plain.is_ordered()
    }

    fn sender(&self, message: Receipt) -> usize {
        self.plain.sender(message)
    }

    fn is_wiped(&self, message: Receipt, wipe: Wipe) -> bool {
        self.plain.is_wiped(message, wipe)
    }

    fn reads_world(&self, property_ix: usize) -> bool {
        self.plain.reads_world(property_ix)
    }

    fn changed_by(&self, bare: &[Word], messages: &[Receipt]) -> PropertySet {
        self.plain.changed_by(bare, messages)
    }
}
