//! Do two events at one node have the same effect in either order?
//!
//! A *slot* is the state of a node without its inbox. The two orders of two events form a *diamond* of four slots. The
//! search wants to explore only the *kept* side, on which `event` comes first, and to leave out the *skipped* side.
//! For example, a coordinator collects votes in a set:
//!
//! ```text
//!                   start {}
//!     event: Vote(A) /    \ other: Vote(B)
//!           after {A}      middle {B}               kept: start, after, end
//!     other: Vote(B) \    / event: Vote(A)          skipped: start, middle, end
//!                   end {A, B}
//! ```
//!
//! This diamond is *closed*: both sides end in the same slot, and both send `Commit` at the second vote. If the
//! coordinator kept the votes in a list, the sides would end in `[A, B]` and `[B, A]`, and the diamond would be *open*.
//!
//! Equal results are enough for safety. For liveness, the slot `middle` must also show nothing that the kept side
//! lacks, because no state of the search has it. It is always safe to call a diamond open.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use quorate_system::system::PropertySet;
use smallvec::SmallVec;

use crate::proof::bits::Bits;
use crate::proof::commuting::graphs::{EventId, Graphs, SlotId, SlotStep, StepId};
use crate::proof::commuting::guards::Guard;

/// The result of comparing the two orders of two events.
pub(super) enum Diamond {
    /// The order may matter.
    Open,
    /// No run takes the other event first, as far as the graphs know.
    Absent,
    /// The kept side stands for the skipped one, which has these two steps.
    Closed { skipped: [StepId; 2] },
}

/// Compares the step `first`, followed by the event `other`, with the opposite order.
///
/// `goals` are the liveness properties whose changes of readings must not vanish. All four steps are computed, and none
/// is learned.
pub(super) fn compare_orders(graphs: &mut Graphs<'_>, goals: PropertySet, first: StepId, other: EventId) -> Diamond {
    let SlotStep { from: start, event, to: after, .. } = *graphs.step(first);

    // The kept side. If `first` disables the other event, then taking it early would lose runs.
    let Some(second) = graphs.compute(after, other) else { return Diamond::Open };
    let end = graphs.step(second).to;

    // A run that takes the other event first could take it second too. The search explores that order, so the step
    // would be known by the end of the round, when this is checked again. The exception is a message that the search
    // drops as dead, but its steps change no slot.
    if end != after && !graphs.step(second).is_known {
        return Diamond::Absent;
    }

    // The skipped side.
    let Some(before) = graphs.compute(start, other) else { return Diamond::Open };
    let middle = graphs.step(before).to;
    let Some(last) = graphs.compute(middle, event) else { return Diamond::Open };

    let skipped = [before, last];
    let kept_slots = [start, after, end];
    let is_closed = have_same_effect(graphs, [first, second], skipped)
        && (!hides_change_of_goal(graphs, goals, middle, kept_slots) || graphs.lacks(Guard::SkippedChange))
        && (!hides_disabled_instance(graphs, middle, kept_slots) || graphs.lacks(Guard::SkippedRelease));
    if is_closed { Diamond::Closed { skipped } } else { Diamond::Open }
}

/// Returns whether both sides of a diamond end in the same slot, record the same facts and send the same messages.
///
/// Only the facts of the other event are compared, because the caller of this module moves no step that records any.
/// A diamond with a delivery that breaks symmetry never closes: it also stands for the diamonds of renamed states, and
/// those may be open.
fn have_same_effect(graphs: &Graphs<'_>, kept: [StepId; 2], skipped: [StepId; 2]) -> bool {
    let [first, second] = kept;
    let [before, last] = skipped;
    let is_regular = ![first, second, before, last].iter().any(|step| graphs.is_irregular(*step));

    graphs.step(last).to == graphs.step(second).to
        && (is_regular || graphs.lacks(Guard::IrregularDiamonds))
        && graphs.step(before).facts == graphs.step(second).facts
        && (sends_of(graphs, skipped) == sends_of(graphs, kept) || graphs.lacks(Guard::SameSends))
}

/// Returns what two steps in a row send, sorted as far as the network does not keep the order.
fn sends_of(graphs: &Graphs<'_>, steps: [StepId; 2]) -> SmallVec<EventId, 16> {
    let mut sends = SmallVec::<EventId, 16>::new();
    for step in steps {
        for message in &graphs.step(step).sends {
            sends.push(*message);
        }
    }
    graphs.arrange(&mut sends);
    sends
}

/// Returns whether some goal reads the same in all `kept` slots, and something else in the `skipped` one.
///
/// A run that passes the skipped slot forever would then look as if its readings had settled, while they keep changing.
fn hides_change_of_goal(graphs: &Graphs<'_>, goals: PropertySet, skipped: SlotId, kept: [SlotId; 3]) -> bool {
    goals.iter().any(|property_ix| {
        let [start, after, end] = kept.map(|slot| graphs.slot(slot).readings[property_ix]);
        let middle = graphs.slot(skipped).readings[property_ix];
        start != middle && start == after && start == end
    })
}

/// Returns whether some timer or choice is enabled in all `kept` slots, and disabled in the `skipped` one.
///
/// Weak fairness does not ask for an event that is disabled again and again. So a run that passes the skipped slot
/// forever is fair without that event, while the same run on the kept side would be discarded as unfair.
fn hides_disabled_instance(graphs: &mut Graphs<'_>, skipped: SlotId, kept: [SlotId; 3]) -> bool {
    let [start, after, end] = kept;

    let at_start = own_instances(graphs, start);
    let disabled = at_start.without(&own_instances(graphs, skipped));
    if disabled.is_empty() {
        return false;
    }

    let still_enabled = disabled.intersection(&own_instances(graphs, after));
    still_enabled.intersects(&own_instances(graphs, end))
}

/// Returns the units of fairness that a slot enables without a message. All options of a choice are one unit.
fn own_instances(graphs: &mut Graphs<'_>, slot: SlotId) -> Bits {
    let events = graphs.own_events(slot);
    events.iter().map(|event| graphs.event(*event).instance).collect()
}

/// Returns whether a step adds an option to a choice that is already open, in a system with assumptions.
///
/// If assumptions block all the old options, the choice is disabled before the step and may be enabled after it. Taking
/// the step early would then remove a moment at which fairness does not ask for the choice.
pub(super) fn may_unblock_choice(graphs: &mut Graphs<'_>, step: StepId) -> bool {
    if !graphs.nodes().has_assumptions() || graphs.lacks(Guard::UnblockedChoices) {
        return false;
    }

    let SlotStep { from, to, .. } = *graphs.step(step);
    let before = graphs.own_events(from);
    let after = graphs.own_events(to);

    let mut added = after.iter().filter(|event| !before.contains(event));
    added.any(|new| before.iter().any(|old| graphs.event(*old).instance == graphs.event(*new).instance))
}
