//! The reader: it polls for the next row, and moves its cursor.

use serde::Serialize;

use super::stored::{Row, Stored};
use super::{Cx, Deviation, Msg, Reader, Repair, Role, Timer};

/// A missing position after the cursor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Gap {
    /// The reader waits for it.
    Awaited,
    /// The reader assumes that its transaction has rolled back.
    TimedOut,
}

impl Reader {
    /// Processes a row, unless it waits for a missing position before it.
    fn on_row(&mut self, row: Row, cx: &mut Cx) {
        let has_timeout = cx.uses(Repair::GapTimeout);
        let waits = has_timeout || cx.uses(Repair::WaitForGaps);
        if !waits || row.position == self.progress.cursor + 1 || self.gap == Some(Gap::TimedOut) {
            return self.process(row, cx);
        }
        if has_timeout && (self.gap.is_none() || cx.has(Deviation::GapTimerRestarts)) {
            let ticks = cx.params.gap_timeout as u64;
            cx.set_timer_ms(Timer::GapTimeout, ticks..=ticks);
        }
        self.gap = Some(Gap::Awaited);
    }

    /// Saves the effect of an event and the new cursor in one transaction.
    fn process(&mut self, row: Row, cx: &mut Cx) {
        self.gap = None;
        cx.cancel_timer(Timer::GapTimeout);
        self.progress.processed.push(row);
        self.progress.cursor = cx.sort_key(row);
        cx.save(Stored::Progress(self.progress.clone()));
    }
}

impl Role for Reader {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Stored::Progress(saved)) = cx.saved() {
            self.progress.clone_from(saved);
        }
        if cx.has(Deviation::VolatileCursor) {
            self.progress.cursor = 0;
        }
        cx.set_timer_ms(Timer::Poll, 1..=1);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if msg == Msg::Restarted {
            cx.set_timer_ms(Timer::Poll, 1..=1);
        } else if let Msg::Selected { after, row } = msg
            && after == self.progress.cursor
        {
            cx.set_timer_ms(Timer::Poll, 1..=1);
            if let Some(row) = row {
                self.on_row(row, cx);
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Poll => cx.send(cx.database, Msg::Select { after: self.progress.cursor }),
            Timer::GapTimeout => self.gap = Some(Gap::TimedOut),
            Timer::Begin | Timer::Insert(_) | Timer::Commit(_) | Timer::Rollback(_) => {}
        }
    }
}
