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
//! To owe too little is safe: it keeps a cycle that no fair run has, and only costs a proof. So strong fairness is
//! treated as weak, and a step that needs another client is never owed.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use super::guards::Guard;
use super::tables::{RoundStop, StarPlace, StarTables};
use crate::system::{FairInstance, Fairness, Level, StepKind};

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

impl Duty {
    /// The instances that each of these places owes. A fair run that stays among the places takes each of them again
    /// and again, unless it is a timer that [may be set again](may_renew). Without a place, nothing is owed.
    pub(super) fn owed_by_all(
        self,
        tables: &mut StarTables<'_, '_>,
        mut places: impl Iterator<Item = StarPlace>,
    ) -> Result<Vec<FairInstance>, RoundStop> {
        let Some(first) = places.next() else { return Ok(Vec::new()) };
        let mut common = self.owed_by(tables, first)?;

        for place in places {
            if common.is_empty() {
                break;
            }
            let owed = self.owed_by(tables, place)?;
            common.retain(|instance| owed.contains(instance));
        }

        Ok(common)
    }

    /// The instances that one place surely owes: the part if it has one, and otherwise the centre.
    ///
    /// A tick is strongly fair. So a run in which it is possible again and again takes it, unless it changes nothing.
    /// That is why every place owes the tick except one that a tick leaves as it is, even a place that is overdue.
    fn owed_by(
        self,
        tables: &mut StarTables<'_, '_>,
        (centre, part): StarPlace,
    ) -> Result<Vec<FairInstance>, RoundStop> {
        let row = tables.row(centre, part)?;

        let steps = row.owed.iter().filter(|owed| self.has_deadlines || !owed.is_deadline).map(|owed| owed.instance);
        let is_same_after_tick = row.ticked == Some(part.unwrap_or(centre));
        let tick = (self.has_ticks && !is_same_after_tick).then_some(TICK);

        Ok(steps.chain(tick).filter(|instance| self.fairness.of_kind(instance.kind) >= Level::Weak).collect())
    }
}

/// Whether all these instances are timers. Only a timer can stay enabled and never be taken in a fair run, because it
/// [may be set again](may_renew).
pub(super) fn are_all_timers(instances: &[FairInstance]) -> bool {
    instances.iter().all(|instance| instance.kind == StepKind::Timeout)
}

/// Whether an event at this place may set a running timer again, as a heartbeat does with an election timer. If that
/// happens again and again, a fair run need not fire the timer.
pub(super) fn may_renew(tables: &mut StarTables<'_, '_>, place: StarPlace, timer: FairInstance) -> bool {
    debug_assert_eq!(timer.kind, StepKind::Timeout);

    !tables.lacks(Guard::Renewals) && tables.star().has_renewals() && tables.renewed(place).contains(&timer)
}
