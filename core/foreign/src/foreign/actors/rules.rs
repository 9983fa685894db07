//! The steps of an `ActorModel`. What an event does to an actor is computed once, and stored as numbers.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use quorate_cluster::model::NetworkKind;
use quorate_system::store::memo::PairMemo;
use quorate_system::store::table::Table;
use quorate_system::store::{Chunks, Interner, PairInterner};
use quorate_system::system::{
    Batch, FairInstance, FairInstances, Level, PropertySet, StepKind, Successors, TimerClaims, Word,
};
use smallvec::SmallVec;

use super::words::{Code, Event, HISTORY, LAST_DELIVERY, Traffic, inbox_at, local_at};
use crate::foreign::check::{Monitor, Space};

/// In the place of the number of a reaction.
const IGNORED: u32 = u32::MAX;

/// The new local value, and the number of the traffic.
type Reaction = (Word, u32);

/// What is known about one actor.
#[derive(Default)]
struct Known {
    /// By local value and envelope: the number of the reaction.
    deliveries: PairMemo,
    reactions: PairInterner,
    /// By local value: its steps without a message.
    own: Table<Box<[(Event, Reaction)]>>,
    /// By local value: whether they were needed before. If one actor holds most of the state, few are needed twice.
    is_seen: Chunks<AtomicBool>,
}

/// Where a step leads.
enum Target<'w> {
    Same,
    Inside(&'w [Word]),
    Outside,
}

pub(super) struct Rules<'a> {
    code: Arc<dyn Code + 'a>,
    monitor: &'a Monitor,
    fairness: Level,
    is_lossy: bool,
    max_crashes: usize,
    /// By actor.
    known: Vec<Known>,
    traffic: Interner<Traffic>,
    /// By history and traffic.
    histories: PairMemo,
    /// Whether the result of each step is tested against the boundary. Most models have none, but that cannot be seen.
    /// So a first search tests only distinct states, and is repeated if one of them is outside.
    tests_steps: AtomicBool,
    /// Whether some step so far sets a running timer again.
    has_renewals: AtomicBool,
}

impl<'a> Rules<'a> {
    pub(super) fn new(
        code: Arc<dyn Code + 'a>,
        monitor: &'a Monitor,
        fairness: Level,
        is_lossy: bool,
        max_crashes: usize,
    ) -> Self {
        Self {
            known: (0..code.inboxes().actor_count()).map(|_| Known::default()).collect(),
            code,
            monitor,
            fairness,
            is_lossy,
            max_crashes,
            traffic: Interner::default(),
            histories: PairMemo::default(),
            tests_steps: AtomicBool::new(false),
            has_renewals: AtomicBool::new(false),
        }
    }

    fn react(&self, actor: usize, local: Word, event: Event) -> Option<Reaction> {
        let (local, traffic) = self.code.handle(actor, local, event)?;
        if !traffic.renewed.is_empty() {
            self.has_renewals.store(true, Ordering::Relaxed);
        }
        Some((local, self.traffic.intern(traffic)))
    }

    #[inline]
    fn delivery(&self, actor: usize, local: Word, event: Event) -> Option<Reaction> {
        let Known { deliveries, reactions, .. } = &self.known[actor];
        let compute = || self.react(actor, local, event).map_or(IGNORED, |reaction| reactions.intern(reaction));
        let number = deliveries.get_or_compute(local, event.number, compute);
        (number != IGNORED).then(|| reactions.get(number))
    }

    #[inline]
    fn each_own_step(&self, actor: usize, local: Word, step: impl FnMut((Event, Reaction))) {
        let Known { own, is_seen, .. } = &self.known[actor];
        let computed = || {
            let events = self.code.own_events(actor, local).iter();
            events.filter_map(|event| Some((*event, self.react(actor, local, *event)?)))
        };
        match own.get(local as usize) {
            Some(known) => known.iter().copied().for_each(step),
            None if !is_seen.cell(local as usize).swap(true, Ordering::Relaxed) => computed().for_each(step),
            None => own.get_or_set(local as usize, || computed().collect()).iter().copied().for_each(step),
        }
    }

    fn apply(&self, actor: usize, (local, number): Reaction, state: &mut [Word]) {
        let traffic = self.traffic.get(number);
        let history = state[HISTORY];
        state[local_at(actor)] = local;
        state[HISTORY] = self.histories.get_or_compute(history, number, || self.code.record(history, traffic));
        for letter in &traffic.sent {
            let inbox = &mut state[inbox_at(letter.receiver as usize)];
            *inbox = self.code.inboxes().with(*inbox, *letter);
        }
    }

    fn is_inside(&self, state: &[Word]) -> bool {
        self.code.findings(state, PropertySet::EMPTY).is_some()
    }

    /// Calls `step` for each action that has a next state, with the number of its traffic if it runs on an actor.
    fn each_step(&self, state: &[Word], step: &mut dyn FnMut(Event, Option<u32>, Target<'_>)) {
        let inboxes = self.code.inboxes();
        let actors = 0..self.known.len();
        let tests_steps = self.tests_steps.load(Ordering::Relaxed);
        let next = &mut SmallVec::<Word, 32>::from(state)[..];
        let mut finish = |event, traffic, next: &mut [Word]| {
            match &*next {
                next if next == state => step(event, traffic, Target::Same),
                next if tests_steps && !self.is_inside(next) => step(event, traffic, Target::Outside),
                next => step(event, traffic, Target::Inside(next)),
            }
            next.copy_from_slice(state);
        };
        for receiver in 0..=actors.end {
            let at = inbox_at(receiver);
            for letter in inboxes.lanes(receiver, state[at]).map(|lane| lane[0]) {
                if self.is_lossy {
                    next[at] = inboxes.without(state[at], letter);
                    finish(Event { kind: StepKind::Drop, number: letter.envelope }, None, next);
                }
                let event = Event { kind: StepKind::Deliver, number: letter.envelope };
                let local = state.get(local_at(receiver));
                let Some(reaction) = local.and_then(|local| self.delivery(receiver, *local, event)) else { continue };
                match inboxes.kind() {
                    NetworkKind::Duplicating => next[LAST_DELIVERY] = letter.envelope + 1,
                    NetworkKind::Unordered | NetworkKind::Fifo => next[at] = inboxes.without(state[at], letter),
                }
                self.apply(receiver, reaction, next);
                finish(event, Some(reaction.1), next);
            }
        }
        let crashed = actors.clone().filter(|actor| self.code.is_crashed(*actor, state[local_at(*actor)]));
        let may_crash = crashed.take(self.max_crashes).count() < self.max_crashes;
        for actor in actors {
            self.each_own_step(actor, state[local_at(actor)], |(event, reaction)| {
                if may_crash || event.kind != StepKind::Crash {
                    self.apply(actor, reaction, next);
                    finish(event, Some(reaction.1), next);
                }
            });
        }
    }

    /// Adds the steps of a state. Returns their number, with those that change nothing.
    fn expand(&self, state: &[Word], out: &mut Successors) -> usize {
        let mut loop_count = 0;
        self.each_step(state, &mut |event, _, target| match target {
            Target::Same => loop_count += 1,
            Target::Outside => out.rule_out(event.kind),
            Target::Inside(next) => {
                let changed = next.iter().zip(state).enumerate().filter(|(_, (new, old))| new != old);
                changed.for_each(|(at, (new, _))| out.edit(at, *new));
                out.finish_if_edited(event.kind, true);
            }
        });
        out.len() + loop_count
    }
}

impl Space for Rules<'_> {
    fn word_count(&self) -> usize {
        self.code.initial().len()
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        [self.code.initial()].into_iter().filter(|state| self.is_inside(state)).map(Box::from).collect()
    }

    fn expand_batch(&self, batch: &mut Batch, monitor: &Monitor) {
        let mut state = vec![0; self.word_count()];
        let mut successors = Successors::default();
        let mut step_count = 0;
        for state_ix in batch.state_ixs() {
            batch.read(state_ix, &mut state);
            successors.clear();
            step_count += monitor.at(&state, || self.expand(&state, &mut successors));
            batch.add(state_ix, &successors);
        }
        monitor.count_steps(step_count);
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        self.expand(state, out);
    }

    fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        let instance = |event: Event| {
            let is_shared = event.kind == StepKind::Choose && self.fairness < Level::Strong;
            let number = if is_shared { self.code.choice_of(event) } else { event.number };
            FairInstance { kind: event.kind, node: 0, number }
        };
        self.each_step(state, &mut |event, _, target| match target {
            Target::Same => {}
            Target::Outside => out.ruled_out.push(instance(event)),
            Target::Inside(_) => out.taken_by.push(instance(event)),
        });
    }

    fn timer_claims(&self, state: &[Word]) -> TimerClaims {
        let mut claims = TimerClaims::default();
        if !self.has_renewals.load(Ordering::Relaxed) {
            return claims;
        }
        let mut index = 0;
        self.each_step(state, &mut |_, traffic, target| {
            let renewed = traffic.iter().flat_map(|number| &self.traffic.get(*number).renewed);
            let timers = renewed.map(|&number| FairInstance { kind: StepKind::Timeout, node: 0, number });
            match target {
                Target::Same => claims.postponed.extend(timers),
                Target::Outside => {}
                Target::Inside(_) => {
                    claims.renewed.extend(timers.map(|timer| (index, timer)));
                    index += 1;
                }
            }
        });
        claims
    }

    fn action_ixs(&self, state: &[Word], count: usize) -> Vec<usize> {
        let mut events = Vec::new();
        self.each_step(state, &mut |event, _, target| {
            events.extend(matches!(target, Target::Inside(_)).then_some(event));
        });
        events.into_iter().take(count).map(|event| self.code.action_ix(state, event)).collect()
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        self.code.findings(state, open).unwrap_or_else(|| {
            self.monitor.note_boundary();
            PropertySet::EMPTY
        })
    }

    fn is_misled(&self) -> bool {
        self.monitor.has_left_boundary() && !self.tests_steps.load(Ordering::Relaxed)
    }

    fn drop_shortcut(&self) {
        self.tests_steps.store(true, Ordering::Relaxed);
    }
}
