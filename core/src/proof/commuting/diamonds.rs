//! Whether an event commutes with each sequence of other events that can come before it at its node.

use rustc_hash::FxHashSet;
use smallvec::SmallVec;

use super::futures::Poll;
use super::graphs::{EventId, Graphs, SlotId, Step, StepId};
use super::guards::Guard;
use crate::engine::StopReason;
use crate::proof::bits::Bits;
use crate::store::grown;
use crate::system::{Cause, PropertySet};

/// A message that is added to a list each time it comes has no last diamond.
const DEPTH_MAX: u32 = 20;
const SLOTS_MAX: usize = 2_000;

/// Whether a step may come before steps of other nodes that it followed, and may be added to a run.
pub(super) type IsKey<'k, 'a> = &'k mut dyn FnMut(&mut Graphs<'a>, StepId) -> bool;

/// What is known about the step of one event in one slot.
#[derive(Default)]
struct Corner {
    /// The other events whose diamonds close.
    closed: Bits,
    /// Those of them that some run may take first.
    sides: Vec<Side>,
    /// Sets of messages with which it commutes, and sets with which it does not.
    commuting: SmallVec<[Bits; 1]>,
    conflicting: SmallVec<[Bits; 1]>,
}

/// The order in which the other event comes first.
struct Side {
    other: EventId,
    steps: [StepId; 2],
    is_learned: bool,
}

enum Diamond {
    Open,
    /// No run takes the other event first.
    Absent,
    Closed(Side),
}

pub(super) struct Diamonds {
    /// The liveness properties that are not watched.
    goals: PropertySet,
    /// By step.
    corners: Vec<Option<Box<Corner>>>,
    corner_count: usize,
    /// The steps that conflict with some event that needs no message.
    hopeless: Bits,
    /// The steps that were said to commute, each with the messages.
    given: Vec<(StepId, Bits)>,
    /// Whether calls are paid from the credit.
    is_speculating: bool,
}

impl Diamonds {
    pub(super) fn new(goals: PropertySet) -> Self {
        Self {
            goals,
            corners: Vec::new(),
            corner_count: 0,
            hopeless: Bits::default(),
            given: Vec::new(),
            is_speculating: true,
        }
    }

    /// Whether a step conflicts with some event that needs no message.
    #[inline]
    pub(super) fn is_hopeless(&self, step: StepId) -> bool {
        self.hopeless.contains(step)
    }

    #[inline]
    fn corner(&mut self, step: StepId) -> &mut Corner {
        grown(&mut self.corners, step as usize, || None).get_or_insert_with(|| {
            self.corner_count += 1;
            Box::default()
        })
    }

    /// Notes that a step does not commute with these messages.
    fn add_conflict(&mut self, step: StepId, messages: Bits) {
        self.hopeless.extend(messages.is_empty().then_some(step));
        self.corner(step).conflicting.push(messages);
    }

    /// Whether the event of a step commutes with each sequence of these messages and of events that need none.
    ///
    /// # Errors
    /// Some of the messages. From now on, the step commutes with no set that has all of them.
    pub(super) fn commutes<'a>(
        &mut self,
        graphs: &mut Graphs<'a>,
        is_key: IsKey<'_, 'a>,
        step: StepId,
        messages: &Bits,
    ) -> Result<(), Bits> {
        let corner = self.corner(step);
        if let Some(reason) = corner.conflicting.iter().find(|set| set.is_subset(messages)) {
            return Err(reason.clone());
        } else if corner.commuting.iter().any(|set| messages.is_subset(set)) {
            return Ok(());
        }
        self.close_all(graphs, is_key, step, messages).inspect_err(|reason| self.add_conflict(step, reason.clone()))?;
        self.given.push((step, messages.clone()));
        Ok(())
    }

    /// Whether each step that was said to commute still does, with the steps that are known now.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn confirm<'a>(
        &self,
        graphs: &mut Graphs<'a>,
        is_key: IsKey<'_, 'a>,
        poll: Poll<'_>,
    ) -> Result<bool, StopReason> {
        let mut fresh = Self { is_speculating: false, ..Self::new(self.goals) };
        for (step, messages) in &self.given {
            if fresh.commutes(graphs, is_key, *step, messages).is_err() {
                return Ok(false);
            }
            poll(graphs)?;
        }
        Ok(true)
    }

    /// Closes the diamonds in each slot that the other events lead to.
    ///
    /// # Errors
    /// A set of messages that is enough to leave one open.
    fn close_all<'a>(
        &mut self,
        graphs: &mut Graphs<'a>,
        is_key: IsKey<'_, 'a>,
        root: StepId,
        messages: &Bits,
    ) -> Result<(), Bits> {
        let event = graphs.step(root).event;
        let (mut seen, mut ahead) = (FxHashSet::from_iter([root]), vec![(root, Bits::default(), 0)]);
        let mut closed = Vec::new();
        while let Some((step, mut path, depth)) = ahead.pop() {
            graphs.add_work(10);
            let corner = self.corner(step);
            if corner.commuting.iter().any(|set| messages.is_subset(set)) {
                continue;
            } else if let Some(reason) = corner.conflicting.iter().find(|set| set.is_subset(messages)) {
                path.unite(reason);
                return Err(path);
            } else if depth > DEPTH_MAX || !graphs.is_up(graphs.step(step).to) || may_unblock_choice(graphs, step) {
                return Err(path);
            } else if seen.len() > SLOTS_MAX {
                return Err(messages.clone());
            }
            let mut others = messages.clone();
            let own = graphs.own(graphs.step(step).from);
            others.extend(own.iter().copied().filter(|own| *own != event && graphs.event(*own).cause != Cause::Crash));
            self.close(graphs, step, &others).map_err(|other| {
                path.extend(other);
                other.map_or_else(|| messages.clone(), |_| path.intersection(messages))
            })?;
            for &Side { other, steps: [_, last], .. } in &self.corner(step).sides {
                if others.contains(other) && seen.insert(last) {
                    let mut path = path.clone();
                    path.extend(messages.contains(other).then_some(other));
                    ahead.push((last, path, depth + 1));
                }
            }
            closed.push((step, others, path));
        }
        if let Some((.., path)) = closed.iter().find(|(step, ..)| !is_key(graphs, *step)) {
            return Err(path.clone());
        }
        for (step, others, _) in closed {
            let corner = self.corner(step);
            corner.commuting.retain(|set| !set.is_subset(messages));
            corner.commuting.push(messages.clone());
            // The search does not take these steps, and the graph must have them all the same.
            for side in corner.sides.iter_mut().filter(|side| !side.is_learned) {
                if others.contains(side.other) && !graphs.lacks(Guard::LearnedSides) {
                    side.is_learned = true;
                    for step in side.steps {
                        graphs.learn(step);
                    }
                }
            }
        }
        Ok(())
    }

    /// Closes the diamonds of a step with these events.
    ///
    /// # Errors
    /// The event whose diamond is open. `None` if the credit is used up.
    fn close(&mut self, graphs: &mut Graphs<'_>, step: StepId, others: &Bits) -> Result<(), Option<EventId>> {
        let (unclosed, slot) = (others.without(&self.corner(step).closed), graphs.step(step).from);
        let known: Bits = unclosed.iter().filter(|other| graphs.is_known(slot, *other)).collect();
        // Known steps need few calls, and usually have the open diamond.
        for other in known.iter().chain(unclosed.without(&known).iter()) {
            if self.is_speculating && !graphs.can_afford(1) {
                return Err(None);
            }
            graphs.add_work(5);
            let step_count = graphs.step_count();
            let diamond = diamond(graphs, self.goals, step, other);
            graphs.pay(if self.is_speculating { graphs.step_count() - step_count } else { 0 });
            match diamond {
                Diamond::Open => {
                    self.add_conflict(step, graphs.event(other).sender.map(|_| other).into_iter().collect());
                    return Err(Some(other));
                }
                Diamond::Absent => {}
                Diamond::Closed(side) => self.corner(step).sides.push(side),
            }
            self.corner(step).closed.insert(other);
        }
        Ok(())
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.corners.len() * 8 + self.corner_count * 400 + self.given.len() * 64
    }
}

/// Compares a step and then another event with the opposite order.
fn diamond(graphs: &mut Graphs<'_>, goals: PropertySet, first: StepId, other: EventId) -> Diamond {
    let Step { from: start, event, to: after, .. } = *graphs.step(first);
    let Some(second) = graphs.compute(after, other) else { return Diamond::Open };
    // A run that takes the other event first could take it second too, and that step would be known. The exception is a
    // dead message, whose steps change no slot.
    let end = graphs.step(second).to;
    if end != after && !graphs.step(second).is_known {
        return Diamond::Absent;
    }
    let Some(before) = graphs.compute(start, other) else { return Diamond::Open };
    let middle = graphs.step(before).to;
    let Some(last) = graphs.compute(middle, event) else { return Diamond::Open };
    let sends = |steps: [StepId; 2]| {
        let mut sends = SmallVec::<[EventId; 16]>::new();
        for step in steps {
            graphs.step(step).sends.iter().for_each(|message| sends.push(*message));
        }
        graphs.arrange(&mut sends);
        sends
    };
    let is_only_change = |ix: usize| {
        let [start, middle, after, end] = [start, middle, after, end].map(|slot| graphs.slot(slot).readings[ix]);
        start != middle && start == after && start == end
    };
    let is_regular = ![first, second, before, last].iter().any(|step| graphs.is_irregular(*step));
    let closes = graphs.step(last).to == end
        && (is_regular || graphs.lacks(Guard::IrregularDiamonds))
        && graphs.step(before).facts == graphs.step(second).facts
        && (sends([before, last]) == sends([first, second]) || graphs.lacks(Guard::SameSends))
        && (!goals.iter().any(is_only_change) || graphs.lacks(Guard::SkippedChange))
        && (!is_only_release(graphs, middle, [start, after, end]) || graphs.lacks(Guard::SkippedRelease));
    if closes { Diamond::Closed(Side { other, steps: [before, last], is_learned: false }) } else { Diamond::Open }
}

/// Whether some timer or choice is enabled in all the `kept` slots, and not in the skipped one.
fn is_only_release(graphs: &mut Graphs<'_>, skipped: SlotId, kept: [SlotId; 3]) -> bool {
    let mut instances = |slot| graphs.own(slot).iter().map(|event| graphs.event(*event).instance).collect::<Bits>();
    let lost = instances(kept[0]).without(&instances(skipped));
    !lost.is_empty() && lost.intersection(&instances(kept[1])).intersects(&instances(kept[2]))
}

/// Whether a step adds an option to an open choice. If assumptions block all others, that ends a moment at which the
/// choice is disabled.
fn may_unblock_choice(graphs: &mut Graphs<'_>, step: StepId) -> bool {
    if !graphs.nodes().has_assumptions() || graphs.lacks(Guard::UnblockedChoices) {
        return false;
    }
    let Step { from, to, .. } = *graphs.step(step);
    let [before, after] = [from, to].map(|slot| graphs.own(slot));
    let was_open = |new: &EventId| before.iter().any(|old| graphs.event(*old).instance == graphs.event(*new).instance);
    after.iter().filter(|event| !before.contains(event)).any(was_open)
}
