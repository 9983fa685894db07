//! A version column: clients read a row, decide and write it back, and no write is lost.
//!
//! Why it works. A client reads in one transaction and writes in a later one, so the database holds nothing for it
//! while it decides. The test and the write are one statement: `UPDATE ... SET version = 1 WHERE version = 0`. If
//! another transaction has written the row, the statement waits for it, tests the new row, and reports 0 rows. The
//! client then reads again. So every write rests on the latest row, even at the level "read committed". A version does
//! not say whether a `COMMIT` without an answer has happened, so the client must not repeat that booking.
//!
//! Not modelled: decisions that rest on several rows (write skew), inserts and deletes, and crashes of a client, which
//! would forget that it has booked. Each client books one seat. The server is quorate's model of PostgreSQL, so a
//! variant can also use row locks, advisory locks and other isolation levels.
//!
//! ```text
//! quorate check version-column --loss 1
//! quorate check version-column --deviation check-by-select  # violates no-lost-update
//! ```

use quorate_stores::server::{Effects, Step, Store};
use quorate_stores::sql::{Database, Isolation, Reply, Row, Statement, select, update};

const SHOW: &str = "show";

quorate::protocol! {
    /// Optimistic locking with a version column.
    pub protocol VersionColumn;
    source "Fowler, Optimistic Offline Lock, https://martinfowler.com/eaaCatalog/optimisticOfflineLock.html; \
            PostgreSQL, Transaction Isolation, https://www.postgresql.org/docs/15/transaction-iso.html";

    params {
        /// The number of clients.
        clients = 2 in 1..=9,
    }
    deviations {
        /// A client commits an update of 0 rows.
        IgnoreRowCount breaks no_lost_update,
        /// A separate SELECT tests the version.
        CheckBySelect breaks no_lost_update,
        /// A COMMIT without an answer is repeated.
        RepeatUnknownCommit breaks no_double_write,
    }

    enum Msg { Sql(Statement), Reply(Reply), Closed }
    /// How the database continues at a race, such as a deadlock.
    enum Choice { Sql(Step) }
    /// The statement whose reply a client waits for, or how its booking has ended.
    enum Phase { Read, Begin, Check, Write, Commit, Rollback, Booked, Unknown }

    role client: [Client; params.clients] {
        phase: Phase = Phase::Read,
        /// The row as the client has read it, until it sends its update.
        show: Option<Row>,
    }
    role database: Postgres {
        saved sql: Database = Database::default().with_row(SHOW, Row::new(1).with("sold", 0).with("version", 0)),
    }
    connect client, database => Msg::Closed;

    /// The row counts every booking that a client was promised.
    always no_lost_update(client, database) -> Option<Evidence> {
        let booked = client.iter().filter(|c| c.phase == Phase::Booked).count();
        let sold = sold(&database.sql);
        (booked > sold).then(|| Evidence::new(format!("{booked} clients have booked, and the row counts {sold}")))
    }
    /// The row counts no more bookings than there are clients.
    always no_double_write(database, params) -> Option<Evidence> {
        let sold = sold(&database.sql);
        (sold > params.clients).then(|| Evidence::new(format!("{} clients have {sold} bookings", params.clients)))
    }
    /// Each client that is up ends its booking.
    eventually finishes(client) {
        client.iter().all(|c| matches!(c.phase, Phase::Booked | Phase::Unknown) || !c.is_up())
    }
    /// A client rolls back for another attempt.
    sometimes conflict(client) { client.iter().any(|c| c.phase == Phase::Rollback) }
    /// A client has booked.
    sometimes booked(client) { client.iter().any(|c| c.phase == Phase::Booked) }

    impl {
        /// The database has one session for each client.
        fn assumes_kind_stores(&self) -> bool {
            true
        }
    }
}

/// The committed number of bookings.
fn sold(sql: &Database) -> usize {
    sql.rows(SHOW).map(|show| usize::try_from(show.number("sold")).expect("no booking is cancelled")).sum()
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        self.read(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match (self.phase, msg) {
            (Phase::Booked | Phase::Unknown, _) => {}
            (_, Msg::Reply(reply)) => self.on_reply(reply, cx),
            (Phase::Commit, Msg::Closed) if !cx.has(Deviation::RepeatUnknownCommit) => self.phase = Phase::Unknown,
            // The connection has closed before the COMMIT, so the database rolls back.
            _ => self.read(cx),
        }
    }
}

impl Client {
    /// A statement without `BEGIN` is a transaction of its own.
    fn read(&mut self, cx: &mut Cx) {
        self.show = None;
        self.send(Phase::Read, select(SHOW).id(1), cx);
    }

    /// The booking, from top to bottom.
    fn on_reply(&mut self, reply: Reply, cx: &mut Cx) {
        match (self.phase, reply) {
            (Phase::Read, Reply::Rows(rows)) if !rows.is_empty() => {
                self.show = rows.first().cloned();
                self.send(Phase::Begin, Statement::Begin(Isolation::ReadCommitted), cx);
            }
            (Phase::Begin, _) => self.book(cx),
            (Phase::Check, Reply::Rows(rows)) if !rows.is_empty() => self.book(cx),
            (Phase::Write, Reply::Count(count)) if count == 1 || cx.has(Deviation::IgnoreRowCount) => {
                self.send(Phase::Commit, Statement::Commit, cx);
            }
            (Phase::Commit, Reply::Committed) => self.phase = Phase::Booked,
            (Phase::Commit | Phase::Rollback, _) => self.read(cx),
            // Another client was faster: the statement has found no row, or has failed.
            _ => self.send(Phase::Rollback, Statement::Rollback, cx),
        }
    }

    fn book(&mut self, cx: &mut Cx) {
        let show = self.show.take().expect("the read comes first");
        let version = show.number("version");
        let write = update(SHOW).id(1).set("sold", show.number("sold") + 1).set("version", version + 1);
        if !cx.has(Deviation::CheckBySelect) {
            self.send(Phase::Write, write.when("version", version), cx);
        } else if self.phase == Phase::Begin {
            self.show = Some(show);
            self.send(Phase::Check, select(SHOW).id(1).when("version", version), cx);
        } else {
            self.send(Phase::Write, write, cx);
        }
    }

    fn send(&mut self, next: Phase, statement: impl Into<Statement>, cx: &mut Cx) {
        self.phase = next;
        cx.send(cx.database, Msg::Sql(statement.into()));
    }
}

impl Role for Postgres {
    fn on_start(&mut self, _: &mut Cx) {
        self.sql = self.sql.durable(); // a restart keeps only the committed rows
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let effects = match msg {
            Msg::Sql(statement) => self.sql.serve(cx.sender().into(), &statement),
            _ => self.sql.disconnect(cx.sender().into()),
        };
        answer(effects, cx);
    }

    fn on_choice(&mut self, Choice::Sql(step): Choice, cx: &mut Cx) {
        answer(self.sql.resolve(&step), cx);
    }
}

/// A statement that waits for a lock gets its reply in a later step.
fn answer(effects: Effects<Reply>, cx: &mut Cx) {
    for (session, reply) in effects.offer(cx, "sql", Choice::Sql).replies {
        cx.send(session.client(), Msg::Reply(reply));
    }
}
