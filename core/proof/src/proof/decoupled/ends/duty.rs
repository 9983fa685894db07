//! Which steps must a fair run take, if one client or the servers stay among certain states forever?
//!
//! A *place* is a *centre* (the servers), alone or with one *part* (a client with its messages). An *instance* is the
//! name of a step for fairness: a certain message, timer or choice of a certain node. A place *owes* an instance if
//! that is enabled there whatever the other clients are, and fairness covers its kind. Say that a client goes back and
//! forth between two places:
//!
//! ```text
//! place                                    owes
//! the grant is in flight                   deliver the grant, fire the poll timer
//! the grant and a poll are in flight       deliver the grant, deliver the poll
//! both                                     deliver the grant
//! ```
//!
//! If it stays in these forever, the delivery of the grant is enabled all the time, so weak fairness requires it. A
//! cycle through them without that delivery is therefore unfair.
//!
//! A step of the stored graph may [exchange](crate::proof::decoupled::orbits) clients. The instance "deliver the grant to A" before it is then
//! "deliver the grant to B" after it, so an instance is followed along each step with its images.
//!
//! To owe too little is safe: it keeps a cycle that no fair run has, and only costs a proof. So strong fairness is
//! treated as weak, and a step that needs another client is never owed.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use quorate_system::system::{Exchange, FairInstance, Fairness, Level, StepKind};
use rustc_hash::FxHashSet;
use smallvec::SmallVec;

use crate::proof::decoupled::guards::Guard;
use crate::proof::decoupled::tables::{RoundStop, StarPlace, StarTables};

/// The instance of a tick. It belongs to no node.
pub(super) const TICK: FairInstance = FairInstance { kind: StepKind::Tick, node: u32::MAX, number: 0 };

/// What the runs under consideration must do.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Duty {
    pub(super) fairness: Fairness,
    /// Whether a timer that waits for an answer must fire.
    pub(super) has_deadlines: bool,
    /// Whether these are the runs in which a tick is possible again and again. Otherwise time stops passing in them.
    pub(super) has_ticks: bool,
}

/// A step between two vertices of a [`Component`].
#[derive(Clone, Copy)]
pub(super) struct InnerStep<'g> {
    pub(super) to: u32,
    /// The instance that it takes, as the vertex before it names that. `None` if it takes none that the component owes.
    pub(super) instance: Option<FairInstance>,
    /// The exchanges that follow it.
    pub(super) exchanges: &'g [Exchange],
}

/// A strongly connected graph of places, in which a run may stay forever.
pub(super) trait Component {
    fn place(&self, vertex: u32) -> StarPlace;

    /// The steps from a vertex that stay in the component.
    fn steps(&self, vertex: u32) -> impl Iterator<Item = InnerStep<'_>>;

    /// Whether something at this vertex [may set a timer again](may_renew).
    fn may_renew(&self, tables: &mut StarTables<'_, '_>, vertex: u32, timer: FairInstance) -> bool;
}

impl Duty {
    /// Whether a fair run may stay in a component, which has the vertex `first`. It cannot if it neglects an instance.
    pub(super) fn may_stay_in(
        self,
        tables: &mut StarTables<'_, '_>,
        component: &impl Component,
        first: u32,
    ) -> Result<bool, RoundStop> {
        // Each vertex can be reached from the first. So what is neglected from there on is neglected in any run.
        for owed in self.owed_by(tables, component.place(first))? {
            if self.is_neglected(tables, component, first, owed)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether an instance stays owed on every path from a vertex, and no step takes it. A timer that may be set again need
    /// not fire, and so is not neglected.
    fn is_neglected(
        self,
        tables: &mut StarTables<'_, '_>,
        component: &impl Component,
        first: u32,
        owed: FairInstance,
    ) -> Result<bool, RoundStop> {
        let mut seen = FxHashSet::default();
        let mut pending: SmallVec<(u32, FairInstance), 8> = SmallVec::from([(first, owed)]);

        while let Some((vertex, owed)) = pending.pop() {
            let is_owed = self.owed_by(tables, component.place(vertex))?.contains(&owed);
            if !is_owed || owed.kind == StepKind::Timeout && component.may_renew(tables, vertex, owed) {
                return Ok(false);
            }

            for step in component.steps(vertex) {
                if step.instance == Some(owed) {
                    return Ok(false);
                }
                let next = (step.to, tables.instance_after_exchanges(owed, step.exchanges));
                if seen.insert(next) {
                    pending.push(next);
                }
            }
        }
        Ok(true)
    }

    /// The instances that one place surely owes: the part if it has one, and otherwise the centre.
    ///
    /// A tick is strongly fair. So a run in which it is possible again and again takes it, unless it changes nothing.
    /// That is why every place owes the tick except one that a tick leaves as it is, even a place that is overdue.
    fn owed_by(
        self,
        tables: &mut StarTables<'_, '_>,
        (centre, part): StarPlace,
    ) -> Result<SmallVec<FairInstance, 8>, RoundStop> {
        let row = tables.row(centre, part)?;

        let steps = row.owed.iter().filter(|owed| self.has_deadlines || !owed.is_deadline).map(|owed| owed.instance);
        let is_same_after_tick = row.ticked == Some(part.unwrap_or(centre));
        let tick = (self.has_ticks && !is_same_after_tick).then_some(TICK);

        Ok(steps.chain(tick).filter(|instance| self.fairness.of_kind(instance.kind) >= Level::Weak).collect())
    }
}

/// Whether an event at this place may set a running timer again, as a heartbeat does with an election timer. If that
/// happens again and again, a fair run need not fire the timer.
pub(super) fn may_renew(tables: &mut StarTables<'_, '_>, place: StarPlace, timer: FairInstance) -> bool {
    debug_assert_eq!(timer.kind, StepKind::Timeout);

    if tables.lacks(Guard::Renewals) || !tables.star().has_renewals() {
        return false;
    }
    tables.renewed(place).contains(&timer)
}
