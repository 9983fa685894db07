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

use quorate::Id;
use quorate::model::{Deviations, Property, Protocol, ProtocolInfo, Roster};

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

quorate::params! {
    /// The parameters.
    #[non_exhaustive]
    pub struct Params {
        /// Number of concurrent transactions. Each inserts one event.
        pub transactions: usize = 2, in 1..=5;
        /// How the reader avoids skipping a row that commits late.
        pub repair: Repair = Repair::OldestOpen;
        /// Whether a transaction can roll back after its insert.
        pub rollbacks: bool = true;
        /// The most ticks from an insert to its commit, in timed mode; 0 for no limit.
        pub commit_within: usize = 0, in 0..=20;
        /// How many ticks the repair `gap-timeout` waits. The reader polls in every tick.
        pub gap_timeout: usize = 3, in 1..=20;
    }
}

quorate::deviations! {
    /// Mistakes of the reader or its query.
    #[non_exhaustive]
    pub enum Deviation {
        /// No repair is used: the reader takes the next visible position.
        NoRepair = "no-repair" breaks "no-skipped-event";
        /// The query stops at the oldest open transaction, but the cursor is still a position.
        OrderByPosition = "order-by-position" breaks "no-skipped-event";
        /// The cursor is a transaction id, but the query does not stop at the oldest open transaction.
        ReadPastOpen = "read-past-open" breaks "no-skipped-event";
        /// Every poll that finds a gap restarts the gap's timeout.
        GapTimerRestarts = "gap-timer-restarts" breaks "no-lost-event";
        /// The cursor is not saved with the effects of the events.
        VolatileCursor = "volatile-cursor" breaks "at-most-once";
    }
}

/// An outbox and its reader with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct OutboxCursor {
    params: Params,
    deviations: Deviations<Deviation>,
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

impl Protocol for OutboxCursor {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "outbox-cursor",
        title: "Outbox that is read by position",
        source: "patchlevel/event-sourcing#615; Eventuous/eventuous#222",
        modelled: "transactions that get their ids, insert and commit in different orders, rollbacks, a reader with a \
                   durable cursor, four repairs for late commits, crashes",
        left_out: "batches and several events in one transaction; further readers, which are independent; retries of \
                   a query",
    };

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        Roster::new()
            .role("database", [Member::Database(Database { outbox: self.clone() })])
            .role("reader", [Member::Reader(Reader { database: Id::from(0), outbox: self.clone() })])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    quorate::labels! {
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
    }
}
