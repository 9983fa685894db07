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
mod properties;
mod reader;
mod stored;

pub use reader::Gap;
pub use stored::{Progress, Row, Status, Stored, Table};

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
        /// Whether the reader repeats its query when the database has crashed. Otherwise no crash may lose a message.
        reconnects = false,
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

    /// A message.
    #[derive(Copy)]
    enum Msg {
        /// To the database: selects the first visible row after the cursor.
        Select {
            /// The reader's cursor.
            after: usize,
        },
        /// To the reader: the result.
        Selected {
            /// The cursor of the query.
            after: usize,
            /// The row, if there is one.
            row: Option<Row>,
        },
        /// To the reader: the database has crashed, so its query may be lost. A real one learns that from its connection.
        Restarted,
    }

    /// The timers.
    #[derive(Copy)]
    enum Timer {
        /// The next transaction gets its id.
        Begin,
        /// The transaction with this id inserts its event.
        Insert(usize),
        /// The transaction with this id commits.
        Commit(usize),
        /// The transaction with this id rolls back.
        Rollback(usize),
        /// The reader queries the table.
        Poll,
        /// The reader has waited long enough for a missing position.
        GapTimeout,
    }

    /// The database. Its timers are the statements of the writers.
    type Database = Table;

    role database: Database from Table::default();
    /// The reader, which processes the events.
    role reader: Reader {
        /// The cursor and the processed rows.
        progress: Progress,
        /// The gap after the cursor, if it has seen one.
        gap: Option<Gap>,
    }
    storage Stored;
    tagged;
    properties properties::all();

    labels {
        message {
            Msg::Select { after } => "SELECT the first row after {after}",
            Msg::Restarted => "connection reset",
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

    impl {
        fn assumes_reliable_links(&self) -> bool {
            !self.params.reconnects
        }
    }
}

impl OutboxCursor {
    fn uses(&self, repair: Repair) -> bool {
        self.params.repair == repair && !self.has(Deviation::NoRepair)
    }

    /// The column by which the query sorts, and which the cursor refers to.
    fn sort_key(&self, row: Row) -> usize {
        let by_transaction = self.uses(Repair::OldestOpen) && !self.has(Deviation::OrderByPosition);
        if by_transaction { row.transaction } else { row.position }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<OutboxCursor>;
