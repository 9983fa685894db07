//! The database: concurrent transactions, and the reader's query.

use super::stored::{Row, Status, Stored};
use super::{Cx, Database, Deviation, Msg, Repair, Role, Timer};

impl Database {
    fn await_begin(&self, cx: &mut Cx) {
        if self.transactions.len() < cx.params.transactions {
            cx.set_timer(Timer::Begin);
        }
    }

    fn begin(&mut self, cx: &mut Cx) {
        self.transactions.push(Status::Open);
        cx.set_timer(Timer::Insert(self.transactions.len()));
        self.await_begin(cx);
    }

    /// The row gets the next position now, but is not visible before the commit.
    fn insert(&mut self, transaction: usize, cx: &mut Cx) {
        if cx.uses(Repair::WriteLock) && self.rows_with(Status::Open).next().is_some() {
            cx.set_timer(Timer::Insert(transaction));
            return;
        }
        self.rows.push(Row { transaction, position: self.rows.len() + 1 });
        match cx.params.commit_within as u64 {
            0 => cx.set_timer(Timer::Commit(transaction)),
            ticks => cx.set_timer_ms(Timer::Commit(transaction), 0..=ticks),
        }
        if cx.params.rollbacks {
            cx.set_timer(Timer::Rollback(transaction));
        }
    }

    fn end(&mut self, transaction: usize, status: Status, cx: &mut Cx) {
        self.transactions[transaction - 1] = status;
        cx.cancel_timer(Timer::Commit(transaction));
        cx.cancel_timer(Timer::Rollback(transaction));
    }

    /// The first visible row after the cursor.
    fn select(&self, after: usize, cx: &Cx) -> Option<Row> {
        // `pg_snapshot_xmin` in PostgreSQL. No row can appear below it any more.
        let oldest_open = 1 + self.transactions.iter().take_while(|status| **status != Status::Open).count();
        let stops_there = cx.uses(Repair::OldestOpen) && !cx.has(Deviation::ReadPastOpen);
        self.rows_with(Status::Committed)
            .filter(|row| row.transaction < oldest_open || !stops_there)
            .filter(|row| cx.sort_key(*row) > after)
            .min_by_key(|row| cx.sort_key(*row))
    }
}

impl Role for Database {
    /// Recovery rolls back the open transactions.
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Stored::Table(table)) = cx.saved() {
            self.clone_from(table);
        }
        for status in self.transactions.iter_mut().filter(|status| **status == Status::Open) {
            *status = Status::RolledBack;
        }
        self.await_begin(cx);
        if cx.is_restart() && cx.params.reconnects {
            cx.send(cx.reader, Msg::Restarted);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Msg::Select { after } = msg {
            cx.reply(Msg::Selected { after, row: self.select(after, cx) });
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Begin => self.begin(cx),
            Timer::Insert(transaction) => self.insert(transaction, cx),
            Timer::Commit(transaction) => self.end(transaction, Status::Committed, cx),
            Timer::Rollback(transaction) => self.end(transaction, Status::RolledBack, cx),
            Timer::Poll | Timer::GapTimeout => {}
        }
        cx.save(Stored::Table(self.clone()));
    }
}
