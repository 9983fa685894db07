//! Whether an event commutes with each sequence of other events that can come before it at its node.

use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashSet};
use smallvec::SmallVec;

use super::bits::Bits;
use super::futures::Poll;
use super::graphs::{EventId, Graphs, SlotId, Step, StepId};
use super::guards::Guard;
use crate::engine::StopReason;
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
    /// Those of them that some run may take first, each with its step.
    sides: Vec<StepId>,
    /// Sets of messages with which it commutes, and sets with which it does not.
    commuting: Vec<Bits>,
    conflicting: Vec<Bits>,
}

enum Diamond {
    Open,
    /// No run takes the other event first.
    Absent,
    /// With the step of the other event.
    Closed(StepId),
}

pub(super) struct Diamonds {
    /// The liveness properties that are not watched.
    goals: PropertySet,
    corners: IndexMap<StepId, Corner, FxBuildHasher>,
    /// The steps that conflict with some event that needs no message.
    hopeless: Bits,
    /// The steps that were said to commute, each with the messages.
    given: Vec<(StepId, Bits)>,
    /// Whether calls are paid from the credit.
    is_speculating: bool,
}

impl Diamonds {
    pub(super) fn new(goals: PropertySet) -> Self {
        Self { goals, corners: IndexMap::default(), hopeless: Bits::default(), given: Vec::new(), is_speculating: true }
    }

    /// Whether a step conflicts with some event that needs no message.
    #[inline]
    pub(super) fn is_hopeless(&self, step: StepId) -> bool {
        self.hopeless.contains(step)
    }

    /// Notes that a step does not commute with these messages.
    fn add_conflict(&mut self, step: StepId, messages: Bits) {
        self.hopeless.extend(messages.is_empty().then_some(step));
        self.corners[&step].conflicting.push(messages);
    }

    /// Whether the event of a step commutes with each sequence of these messages and of events that need none.
    pub(super) fn commutes<'a>(
        &mut self,
        graphs: &mut Graphs<'a>,
        is_key: IsKey<'_, 'a>,
        step: StepId,
        messages: &Bits,
    ) -> bool {
        let corner = self.corners.entry(step).or_default();
        if corner.conflicting.iter().any(|set| set.is_subset(messages)) {
            return false;
        } else if corner.commuting.iter().any(|set| messages.is_subset(set)) {
            return true;
        }
        match self.close_all(graphs, is_key, step, messages) {
            Ok(()) => self.given.push((step, messages.clone())),
            Err(reason) => {
                self.add_conflict(step, reason);
                return false;
            }
        }
        true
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
            if !fresh.commutes(graphs, is_key, *step, messages) {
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
            let corner = self.corners.entry(step).or_default();
            if corner.commuting.iter().any(|set| messages.is_subset(set)) {
                continue;
            } else if let Some(reason) = corner.conflicting.iter().find(|set| set.is_subset(messages)) {
                path.unite(reason);
                return Err(path);
            } else if depth > DEPTH_MAX || !graphs.is_up(graphs.step(step).to) {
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
            for side in self.corners[&step].sides.iter().map(|side| graphs.step(*side)) {
                let last = graphs.computed(side.to, event).expect("the diamond is closed");
                if others.contains(side.event) && seen.insert(last) {
                    let mut path = path.clone();
                    path.extend(messages.contains(side.event).then_some(side.event));
                    ahead.push((last, path, depth + 1));
                }
            }
            closed.push((step, others, path));
        }
        if let Some((.., path)) = closed.iter().find(|(step, ..)| !is_key(graphs, *step)) {
            return Err(path.clone());
        }
        for (step, others, _) in closed {
            let corner = &mut self.corners[&step];
            corner.commuting.retain(|set| !set.is_subset(messages));
            corner.commuting.push(messages.clone());
            // The search does not take these steps, and the graph must have them all the same.
            for &side in &corner.sides {
                if others.contains(graphs.step(side).event) && !graphs.lacks(Guard::LearnedSides) {
                    graphs.learn(side);
                    graphs.learn(graphs.computed(graphs.step(side).to, event).expect("the diamond is closed"));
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
        let (corner, slot) = (&mut self.corners[&step], graphs.step(step).from);
        let (known, new): (Vec<_>, Vec<_>) =
            others.without(&corner.closed).iter().partition(|other| graphs.is_known(slot, *other));
        // Known steps need few calls, and usually have the open diamond.
        for other in known.into_iter().chain(new) {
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
                Diamond::Closed(side) => corner.sides.push(side),
            }
            corner.closed.insert(other);
        }
        Ok(())
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.corners.len() * 320 + self.given.len() * 64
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
        let mut sends: SmallVec<[EventId; 16]> =
            steps.iter().flat_map(|step| &graphs.step(*step).sends).copied().collect();
        graphs.arrange(&mut sends);
        sends
    };
    let is_only_change = |ix: usize| {
        let [start, middle, after, end] = [start, middle, after, end].map(|slot| graphs.slot(slot).readings[ix]);
        start != middle && start == after && start == end
    };
    let closes = graphs.step(last).to == end
        && graphs.step(before).facts == graphs.step(second).facts
        && (sends([before, last]) == sends([first, second]) || graphs.lacks(Guard::SameSends))
        && (!goals.iter().any(is_only_change) || graphs.lacks(Guard::SkippedChange))
        && (!is_only_release(graphs, middle, [start, after, end]) || graphs.lacks(Guard::SkippedRelease));
    if closes { Diamond::Closed(before) } else { Diamond::Open }
}

/// Whether some timer or choice is enabled in all the `kept` slots, and not in the skipped one.
fn is_only_release(graphs: &mut Graphs<'_>, skipped: SlotId, kept: [SlotId; 3]) -> bool {
    let mut instances = |slot| graphs.own(slot).iter().map(|event| graphs.event(*event).instance).collect::<Bits>();
    let lost = instances(kept[0]).without(&instances(skipped));
    !lost.is_empty() && lost.intersection(&instances(kept[1])).intersects(&instances(kept[2]))
}
