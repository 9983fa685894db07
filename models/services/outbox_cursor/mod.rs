//! An outbox or event store that is read by position.
//!
//! Can a reader remember only the last position that it has processed? Not without a repair: a sequence assigns
//! positions at the insert, and rows become visible at the commit. If row 2 commits before row 1, the reader moves its
//! cursor to 2 and never sees row 1.
//!
//! **Source.** The reports [patchlevel/event-sourcing#615] and [Eventuous/eventuous#222], which compare the repairs.
//!
//! | `repair` | limit |
//! |---|---|
//! | `oldest-open` | an open transaction delays all later events |
//! | `wait-for-gaps` | a rollback blocks the reader forever |
//! | `gap-timeout` | a transaction that outlasts the timeout loses its event |
//! | `write-lock` | writers run one at a time |
//!
//! [patchlevel/event-sourcing#615]: https://github.com/patchlevel/event-sourcing/issues/615
//! [Eventuous/eventuous#222]: https://github.com/Eventuous/eventuous/issues/222

mod database;
mod member;
mod message;
mod properties;
mod reader;

pub use database::Database;
pub use member::{Member, State};
pub use message::{Msg, Progress, Row, Status, Stored, Table, Timer};
pub use reader::{Gap, Reader, ReaderState};

quorate::choice_param! {
    /// How the reader avoids skipping a row that commits late.
    #[non_exhaustive]
    pub enum Repair {
        /// It reads in the order of transaction ids, and only below the oldest open transaction.
        OldestOpen = "oldest-open",
        /// It waits until a missing position appears.
        WaitForGaps = "wait-for-gaps",
        /// It waits `gap_timeout` ticks for a missing position, and then skips it.
        GapTimeout = "gap-timeout",
        /// Writers hold a lock from the insert to the commit.
        WriteLock = "write-lock",
    }
}

quorate::protocol! {
    /// Outbox that is read by position.
    pub protocol OutboxCursor;
    source "patchlevel/event-sourcing#615; Eventuous/eventuous#222";
    modelled "transactions that get their ids, insert and commit in different orders, rollbacks, a reader with a \
              durable cursor, four repairs for late commits, crashes";
    left_out "batches and several events in one transaction; further readers, which are independent; retries of a \
              query";

    #[non_exhaustive]
    params {
        /// Number of concurrent transactions. Each inserts one event.
        transactions = 2 in 1..=5,
        /// How the reader avoids skipping a row that commits late.
        repair = Repair::OldestOpen,
        /// Whether a transaction can roll back after its insert.
        rollbacks = true,
        /// The most ticks from an insert to its commit, in timed mode; 0 for no limit.
        commit_within = 0 in 0..=20,
        /// How many ticks the repair `gap-timeout` waits. The reader polls in every tick.
        gap_timeout = 3 in 1..=20,
    }

    /// Mistakes of the reader or its query.
    #[non_exhaustive]
    deviations {
        /// No repair is used: the reader takes the next visible position.
        NoRepair breaks no_skipped_event,
        /// The query stops at the oldest open transaction, but the cursor is still a position.
        OrderByPosition breaks no_skipped_event,
        /// The cursor is a transaction id, but the query does not stop at the oldest open transaction.
        ReadPastOpen breaks no_skipped_event,
        /// Every poll that finds a gap restarts the gap's timeout.
        GapTimerRestarts breaks no_lost_event,
        /// The cursor is not saved with the effects of the events.
        VolatileCursor breaks at_most_once,
    }

    role database: Member = Member::Database(Database { outbox: protocol.clone() });
    role reader: Member = Member::Reader(Reader { database, outbox: protocol.clone() });
    properties properties::all();

    labels {
        message {
            Msg::Select { after } => "SELECT the first row after {after}",
            Msg::Selected { row: None, .. } => "no row",
            Msg::Selected { row: Some(row), .. } => ("row {} of transaction {}", row.position, row.transaction),
        }
        timer {
            Timer::Begin => "BEGIN",
            Timer::Insert(id) => "transaction {id}: INSERT",
            Timer::Commit(id) => "transaction {id}: COMMIT",
            Timer::Rollback(id) => "transaction {id}: ROLLBACK",
            Timer::Poll => "polls the table",
            Timer::GapTimeout => "stops waiting for a missing row",
        }
        action { Timer::Begin | Timer::Insert(_) | Timer::Commit(_) | Timer::Rollback(_) | Timer::Poll }
    }
}

impl OutboxCursor {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    fn uses(&self, repair: Repair) -> bool {
        self.params.repair == repair && !self.breaks(Deviation::NoRepair)
    }

    /// The column by which the query sorts, and which the cursor refers to.
    fn sort_key(&self, row: Row) -> usize {
        let by_transaction = self.uses(Repair::OldestOpen) && !self.breaks(Deviation::OrderByPosition);
        if by_transaction { row.transaction } else { row.position }
    }
}
