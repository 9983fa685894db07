//! The bare states and their steps, which the graphs of all precisions share.
//!
//! Many vertices have the same bare state, and many steps the same *label*: "`Put` arrives, and `Ack` is sent" is one
//! label, whatever the other nodes do. So each gets a number, and the steps for one bare state and message are computed
//! once, as a *row*. Conditions are evaluated once for each bare state.
//!
//! A *lane* has the messages that wait for each other: a channel of a FIFO network, or else the copies of one message.

use std::ops::Range;

use quorate_search::engine::StopReason;
use quorate_system::store::Numbered;
use quorate_system::system::{
    BareStep, BareSystem, Explain, FairInstance, PropertyKind, PropertySet, Receipt, ShowsIn, StepKind, Word,
};
use smallvec::SmallVec;

use super::guards::Guard;
use crate::proof::bits::Bits;
use crate::proof::{Ledger, Obstacle};

pub(super) type BareIx = u32;
pub(super) type LabelIx = u32;
pub(super) type MessageIx = u32;

const LATE_ANSWER: &str = "a call has a timeout, and a handler does not answer in the step that takes the request";

/// The work of computing one step, in steps of the full search.
const STEP_WORK: u64 = 2;
/// About what a bare state takes beside its words and its rows.
const BARE_STATE_BYTES: usize = 128;

/// What a step does to the network and to fairness.
pub(super) struct Label {
    pub(super) kind: StepKind,
    /// The number of its instance of fairness.
    pub(super) instance: u32,
    pub(super) is_voluntary: bool,
    /// Whether the real step may be a fault, or not have to happen.
    pub(super) is_uncertain: bool,
    /// The message that arrives or is lost, unless the bare state holds it.
    pub(super) message: Option<MessageIx>,
    /// The same message, unless its copy stays in flight.
    pub(super) taken: Option<MessageIx>,
    pub(super) has_wipe: bool,
    pub(super) sends: SmallVec<MessageIx, 4>,
    /// The instances of the timers that it sets again.
    pub(super) renewed: SmallVec<u32, 2>,
}

/// A step to a bare state, or to a vertex.
#[derive(Clone, Copy)]
pub(super) struct Edge {
    pub(super) label: LabelIx,
    pub(super) to: u32,
}

/// What is known of one bare state.
#[derive(Default)]
pub(super) struct BareFacts {
    /// The properties that it refutes or witnesses, whatever follows.
    pub(super) found: PropertySet,
    /// The deadlock and liveness properties whose goal it misses.
    pub(super) missed: PropertySet,
    /// Those of them whose trigger holds, or that have none.
    pub(super) asked: PropertySet,
    /// The instances of the timers that an event without a step may set again.
    pub(super) postponed: Vec<u32>,
    rows: Vec<(Option<MessageIx>, Range<u32>)>,
}

/// The numbered bare states, messages and labels of one system, and the ledger that pays for them.
pub(super) struct Tables<'l, 'a> {
    pub(super) ledger: &'l mut Ledger<'a>,
    pub(super) system: &'a dyn Explain,
    pub(super) view: Box<dyn BareSystem + 'a>,
    pub(super) states: Numbered<Box<[Word]>>,
    pub(super) messages: Numbered<Receipt>,
    pub(super) instances: Numbered<FairInstance>,
    /// The memory of all graphs.
    pub(super) graph_bytes: usize,
    without: Option<Guard>,
    /// Indexed like `states`.
    facts: Vec<BareFacts>,
    /// Indexed like `messages`.
    lanes: Vec<u32>,
    channels: Numbered<(u32, usize)>,
    steps: Numbered<BareStep>,
    /// Indexed like `steps`.
    labels: Vec<Label>,
    /// All rows, one after the other.
    edges: Vec<Edge>,
    /// All work so far, and the part of it that the model's code has done.
    work: u64,
    code_work: u64,
    /// The edges that `work` has counted.
    paid_count: usize,
}

impl<'l, 'a> Tables<'l, 'a> {
    pub(super) fn new(ledger: &'l mut Ledger<'a>, view: Box<dyn BareSystem + 'a>, without: Option<Guard>) -> Self {
        let system = ledger.system();
        Self {
            ledger,
            system,
            view,
            states: Numbered::default(),
            messages: Numbered::default(),
            instances: Numbered::default(),
            graph_bytes: 0,
            without,
            facts: Vec::new(),
            lanes: Vec::new(),
            channels: Numbered::default(),
            steps: Numbered::default(),
            labels: Vec::new(),
            edges: Vec::new(),
            work: 0,
            code_work: system.internals().work.code_work(),
            paid_count: 0,
        }
    }

    /// Whether a guard is in force, as all are outside of tests.
    pub(super) fn has(&self, guard: Guard) -> bool {
        self.without != Some(guard)
    }

    pub(super) fn state(&self, bare: BareIx) -> &[Word] {
        &self.states[bare as usize]
    }

    pub(super) fn facts(&self, bare: BareIx) -> &BareFacts {
        &self.facts[bare as usize]
    }

    pub(super) fn label(&self, label: LabelIx) -> &Label {
        &self.labels[label as usize]
    }

    pub(super) fn lane(&self, message: MessageIx) -> u32 {
        self.lanes[message as usize]
    }

    /// The open properties whose kind is wanted.
    pub(super) fn open_where(&self, is_wanted: impl Fn(PropertyKind) -> bool) -> PropertySet {
        self.ledger.open().filter(|ix| is_wanted(self.system.properties()[ix].kind))
    }

    /// The messages so far of which a step loses all copies.
    pub(super) fn wiped(&self, label: LabelIx) -> Bits {
        let wipe = self.steps[label as usize].wipe.filter(|_| self.has(Guard::WipedCopies));
        let Some(wipe) = wipe else { return Bits::default() };
        (0..).zip(&self.messages).filter(|(_, message)| self.view.is_wiped(**message, wipe)).map(|(ix, _)| ix).collect()
    }

    /// The initial bare state, and the messages that are in flight there.
    pub(super) fn start(&mut self) -> (BareIx, Vec<MessageIx>) {
        let (state, messages) = self.view.divide(&self.system.initial()[0]);
        let bare = self.states.insert_full(state).0 as BareIx;
        self.describe_new_values();
        (bare, messages.into_iter().map(|message| self.number_message(message)).collect())
    }

    /// The steps of a bare state that deliver or lose `message`, or that need none.
    ///
    /// # Errors
    /// At a step that the search does not cover.
    pub(super) fn row(&mut self, bare: BareIx, message: Option<MessageIx>) -> Result<SmallVec<Edge, 16>, StopReason> {
        let range = match self.facts(bare).rows.iter().find(|(known, _)| *known == message) {
            Some((_, range)) => range.clone(),
            None => self.compute_row(bare, message)?,
        };
        Ok(SmallVec::from(&self.edges[range.start as usize..range.end as usize]))
    }

    fn compute_row(&mut self, bare: BareIx, message: Option<MessageIx>) -> Result<Range<u32>, StopReason> {
        let state = SmallVec::<Word, 16>::from(self.state(bare));
        let receipt = message.map(|message| self.messages[message as usize]);
        let first = self.edges.len() as u32;

        let has_free_timeouts = self.has(Guard::FreeTimeouts);
        let mut keeps_request = false;
        let Self { view, states, steps, edges, .. } = self;
        let visited = view.steps(&state, receipt, &mut |step, after| {
            if step.is_presumed_free && !has_free_timeouts {
                return;
            }
            keeps_request |= step.keeps_request;

            let label = steps.get_index_of(step).unwrap_or_else(|| steps.insert_full(step.clone()).0);
            let known = if *after == *state { Some(bare as usize) } else { states.get_index_of(after) };
            let to = known.unwrap_or_else(|| states.insert_full(after.into()).0);
            edges.push(Edge { label: label as LabelIx, to: to as BareIx });
        });
        visited.map_err(|step| self.ledger.obstruct(Obstacle::Uncovered(step)))?;
        if keeps_request && self.has(Guard::PromptAnswers) {
            return Err(self.ledger.obstruct(Obstacle::Handler(LATE_ANSWER.to_owned())));
        }
        self.describe_new_values();

        let range = first..self.edges.len() as u32;
        let facts = &mut self.facts[bare as usize];
        facts.rows.push((message, range.clone()));
        for timer in self.view.postponed(&state, receipt) {
            facts.postponed.push(self.instances.insert_full(timer).0 as u32);
        }
        Ok(range)
    }

    /// Gives each new step its label, and each new bare state its facts.
    fn describe_new_values(&mut self) {
        while let Some(step) = self.steps.get_index(self.labels.len()).cloned() {
            let message = step.message.map(|message| self.number_message(message));
            let orphans = if self.has(Guard::Orphans) { &step.orphans[..] } else { &[] };
            let label = Label {
                kind: step.instance.kind,
                instance: self.instances.insert_full(step.instance).0 as u32,
                is_voluntary: step.is_voluntary && self.has(Guard::OptionalTimers),
                is_uncertain: step.is_uncertain && self.has(Guard::WaitingTimers),
                message,
                taken: message.filter(|_| !step.is_duplicate),
                has_wipe: step.wipe.is_some(),
                sends: step.sends.iter().chain(orphans).map(|message| self.number_message(*message)).collect(),
                renewed: step.renewed.iter().map(|timer| self.instances.insert_full(*timer).0 as u32).collect(),
            };
            self.labels.push(label);
        }

        while let Some(state) = self.states.get_index(self.facts.len()) {
            self.facts.push(self.evaluate(state));
        }
    }

    fn number_message(&mut self, message: Receipt) -> MessageIx {
        let (ix, is_new) = self.messages.insert_full(message);
        if is_new {
            let channel = self.channels.insert_full((message.0, self.view.sender(message))).0;
            self.lanes.push(if self.view.is_ordered() { channel } else { ix } as u32);
        }
        ix as MessageIx
    }

    fn evaluate(&self, state: &[Word]) -> BareFacts {
        let system = self.system;
        let findings = system.findings(state, self.open_where(|kind| kind.shows_in() != ShowsIn::Step));
        let found = findings.intersection(self.open_where(|kind| kind.shows_in() == ShowsIn::State));
        let missed = findings.without(found);

        // The trigger of `leads-to` matters only without the goal. The system knows of a panic after the evaluation.
        let traps = self.open_where(|kind| kind == PropertyKind::AlwaysPossible);
        let exempt = missed.union(traps).filter(|ix| system.internals().conditions.is_exempt(state, ix));
        let liveness = self.open_where(|kind| kind.shows_in() == ShowsIn::Graph);
        let panicking =
            liveness.filter(|ix| self.has(Guard::GoalPanics) && system.internals().conditions.panics(state, ix));

        BareFacts { found: found.union(panicking), missed, asked: missed.without(exempt), ..BareFacts::default() }
    }

    /// All work so far, in steps of the full search.
    pub(super) fn work(&self) -> u64 {
        self.work
    }

    /// Reports some work, with that of the new steps and of the model's code.
    ///
    /// # Errors
    /// At a limit.
    pub(super) fn spend(&mut self, work: usize, queued: usize) -> Result<(), StopReason> {
        let code_work = self.system.internals().work.code_work();
        let of_code = code_work - std::mem::replace(&mut self.code_work, code_work);
        let new_count = self.edges.len() - std::mem::replace(&mut self.paid_count, self.edges.len());
        let work = work as u64 + of_code + new_count as u64 * STEP_WORK;
        self.work += work;

        // Most rows have one edge, and their entry is twice as large.
        let state_bytes = self.states.len() * (BARE_STATE_BYTES + self.system.word_count() * size_of::<Word>());
        let bytes = state_bytes + 3 * size_of_val(&self.edges[..]) + self.graph_bytes;
        self.ledger.spend(work, queued as u64, || bytes)
    }
}
