//! Can a node stay as it is, as long as no message arrives?
//!
//! A *slot* is a node's state without its inbox. A step of its own is *required* if a run can rely on it: a timer that
//! is not optional, an option of a choice, or a restart. A step is *idle* if it changes at most timers and choices. A
//! slot is *quiet* if required steps, however many, are all idle. Each slot of a deadlock is quiet.
//!
//! # Example
//!
//! ```text
//! slot                                                   quiet    it repeats
//! a follower whose timer starts an election              no
//! a node that is down, and can restart                   no
//! a client whose timer only sends the request again      yes      the request
//! a client whose optional timer starts a new request     yes
//! ```
//!
//! A step that records a fact is progress too. Counting it as idle only adds ends.

use quorate_system::store::{Numbered, grown};
use quorate_system::system::{Cause, NodeStep, Word};
use rustc_hash::FxHashMap;

use super::context::{EndContext, Halt};
use crate::proof::reduced::guards::Guard;
use crate::proof::reduced::images::limit_orbit;
use crate::proof::reduced::tables::MessageId;

/// The work of listing the steps of a slot, in steps of the full search.
const LISTING_WORK: usize = 16;

#[derive(Clone)]
enum Quietness {
    Unknown,
    Busy,
    /// With the messages that the idle steps send.
    Quiet(Box<[MessageId]>),
}

/// Decides which slots are quiet, and remembers that.
pub(super) struct QuietSlots {
    /// Indexed by node and slot.
    slots: Vec<Vec<Quietness>>,
    /// Maps a cause to whether its steps are required.
    causes: FxHashMap<Cause, bool>,
}

impl QuietSlots {
    pub(super) fn new(node_count: usize) -> Self {
        Self { slots: vec![Vec::new(); node_count], causes: FxHashMap::default() }
    }

    pub(super) fn is_quiet(&mut self, cx: &mut EndContext<'_, '_>, node: usize, slot: Word) -> Result<bool, Halt> {
        Ok(self.repeated(cx, node, slot)?.is_some())
    }

    /// Returns the messages that the required steps of a quiet slot send, or `None` if the slot is not quiet.
    pub(super) fn repeated(
        &mut self,
        cx: &mut EndContext<'_, '_>,
        node: usize,
        slot: Word,
    ) -> Result<Option<&[MessageId]>, Halt> {
        if matches!(grown(&mut self.slots[node], slot as usize, || Quietness::Unknown), Quietness::Unknown) {
            self.slots[node][slot as usize] = self.follow_idle_steps(cx, node, slot)?;
        }

        Ok(match &self.slots[node][slot as usize] {
            Quietness::Quiet(messages) => Some(messages),
            Quietness::Busy | Quietness::Unknown => None,
        })
    }

    /// Takes the required steps of a slot and of the slots after them, until one is not idle.
    fn follow_idle_steps(&mut self, cx: &mut EndContext<'_, '_>, node: usize, slot: Word) -> Result<Quietness, Halt> {
        let mut slots = Numbered::from_iter([slot]);
        let mut messages = Vec::new();

        let mut done_count = 0;
        while let Some(&here) = slots.get_index(done_count) {
            for (_, step) in self.required_steps(cx, node, here)? {
                if !cx.events.stands_still_between(node, here, step.word) || cx.lacks(Guard::IdleSteps) {
                    return Ok(Quietness::Busy);
                }
                messages.extend(step.sends.iter().map(|receipt| cx.message_id(*receipt)));
                slots.insert(step.word);
            }
            done_count += 1;
        }
        Ok(Quietness::Quiet(messages.into()))
    }

    /// Returns the required steps of a slot, each with its cause.
    pub(super) fn required_steps(
        &mut self,
        cx: &mut EndContext<'_, '_>,
        node: usize,
        slot: Word,
    ) -> Result<Vec<(Cause, NodeStep)>, Halt> {
        cx.meter.spend(LISTING_WORK)?;

        let mut steps = cx.events.own_steps(node, slot).map_err(|_| Halt::GiveUp)?;
        steps.retain(|(cause, _)| *self.causes.entry(*cause).or_insert_with(|| is_required(cx, node, *cause)));
        Ok(steps)
    }
}

fn is_required(cx: &mut EndContext<'_, '_>, node: usize, cause: Cause) -> bool {
    match cause {
        Cause::Timer(_) => cx.lacks(Guard::OptionalTimers) || !has_optional_image(cx, node, cause),
        Cause::Option { .. } | Cause::Choice { .. } | Cause::Restart => true,
        Cause::Crash | Cause::Message(_) => false,
    }
}

/// Returns whether a timer is optional, or becomes so when the round's exchanges rename the nodes in it. A slot stands
/// for its images, so it may rely only on what is required in all of them.
fn has_optional_image(cx: &mut EndContext<'_, '_>, node: usize, timer: Cause) -> bool {
    let mut orbit = Numbered::from_iter([timer]);

    let mut done_count = 0;
    while let Some(&member) = orbit.get_index(done_count)
        && !cx.lacks(Guard::SymmetricTimers)
    {
        for &exchange in &cx.exchanges {
            orbit.insert(cx.events.exchanged_cause(node, member, cx.tables.images().pair(exchange)));
        }
        done_count += 1;
        limit_orbit(orbit.len());
    }
    orbit.into_iter().any(|member| cx.events.is_optional(member))
}
