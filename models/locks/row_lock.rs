//! Is a row of a table a safe lock?
//!
//! One `UPDATE` takes the lock if its deadline has passed, and raises its token. The holder writes with that token, and
//! releases the row if the token is still its own. The column `held` stands for `locked_until > now()`.
//!
//! ```text
//! quorate check row-lock --assume timely
//! quorate check row-lock --deviation release-by-name --property releases-own-lock
//! ```
//!
//! The lock does not depend on a connection, so it survives a restart of the database and works behind any pool. The
//! price is the deadline: a holder that overruns it shares the lock with the next one, and only the token keeps its
//! writes out.

use std::collections::BTreeSet;

use quorate::Id;
use quorate::model::{Environment, Hints};
use quorate::short::Seen;
use quorate::system::Evidence;
use quorate_stores::sql::{Database, Reply, Row, Statement, select, update};

use super::exclusion::two_believers;

const LOCK: &str = "lock";
const DATA: &str = "data";

quorate::protocol! {
    /// A lock in a table row.
    pub(crate) protocol RowLock;
    source "ShedLock, https://github.com/lukas-krecan/ShedLock; Kleppmann, How to do distributed locking, \
            https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html";
    modelled "Clients that take a row with a deadline by a conditional update, write with a fencing token, and release \
              the row. Statements are repeated after a closed connection.";
    left_out "Clocks: the deadline may pass at any moment, unless `timely` is assumed. Extending the lock. The insert \
              of the row. Each client takes the lock once.";

    params {
        /// The number of clients.
        clients = 2 in 1..=6,
    }
    deviations {
        /// The client releases the row whatever its token is.
        ReleaseByName breaks releases_own_lock,
        /// A `SELECT` finds the lock free, and the update has no condition.
        SelectThenUpdate breaks mutual_exclusion,
        /// The write does not test the token.
        NoFencing breaks no_stale_write,
        /// The lock has no deadline.
        NoDeadline breaks finishes,
    }

    /// What goes over a connection.
    enum Msg {
        /// A statement.
        Sql(Statement),
        /// Its reply.
        Reply(Reply),
        /// The connection has closed.
        Closed,
    }
    /// The database's clock.
    enum Timer {
        /// The deadline of the lock passes.
        Deadline,
    }
    /// What a client does.
    enum Phase {
        /// It asks for the lock.
        #[default]
        Asking,
        /// It has seen the lock free, and takes it.
        Taking,
        /// It holds the lock with this token, and writes.
        Holding(i32),
        /// It releases the lock with this token.
        Releasing(i32),
        /// It has finished.
        Done,
    }
    /// What the database has done.
    enum Fact {
        /// The first client has released the lock of the second.
        Released(Id, Id),
        /// A write with the first token has replaced one with the second.
        Wrote(i32, i32),
    }

    /// A scheduled job.
    role client: [Client; params.clients] { phase: Phase }
    /// PostgreSQL. For properties, it notes the client of the last grant and the tokens that have expired.
    role database: Postgres {
        saved sql: Database = first_rows(),
        saved owner: Option<Id>,
        saved expired: BTreeSet<i32>,
    }
    symmetric client;
    connect client, database => Msg::Closed;
    history BTreeSet<Fact>;

    /// A deadline passes only when its holder is down, has finished its write, or will never learn of the grant.
    assume timely(client, database, in_flight) {
        let granted = in_flight.iter().filter_map(|sent| match &sent.msg {
            Msg::Reply(reply) => token(reply),
            _ => None,
        });
        !client.iter().filter_map(|c| c.held()).chain(granted).any(|token| database.expired.contains(&token))
    }

    /// At most one client believes that it holds the lock.
    always mutual_exclusion(client) -> Option<Evidence> {
        two_believers(client.iter().filter(|c| matches!(c.phase, Phase::Holding(_))).map(Seen::id))
    }
    /// No write replaces that of a later holder.
    always no_stale_write(history) -> Option<Evidence> {
        history.iter().find_map(|fact| match fact {
            Fact::Wrote(own, last) if own < last => Some(Evidence::new(format!("token {own} overwrites token {last}"))),
            _ => None,
        })
    }
    /// A client releases only the lock that it was granted.
    always releases_own_lock(history) -> Option<Evidence> {
        history.iter().find_map(|fact| match fact {
            Fact::Released(by, of) if by != of => Some(Evidence::new(format!("{by:?} frees the lock of {of:?}"))),
            _ => None,
        })
    }
    /// Each client that is up gets the lock and finishes.
    eventually finishes(client) { client.iter().all(|c| !c.is_up() || c.phase == Phase::Done) }
    /// A client holds the lock after another has had it.
    sometimes handover(client) { client.iter().any(|c| matches!(c.phase, Phase::Holding(2..))) }
    /// A deadline passes.
    sometimes expires(database) { !database.expired.is_empty() }

    labels {
        message {
            Msg::Sql(statement) => "{statement}",
            Msg::Reply(reply) => "{reply}",
            Msg::Closed => "connection closed",
        }
        timer { Timer::Deadline => "the deadline of the lock passes" }
        note {
            (State::Postgres(before), State::Postgres(after)) => Some(after.sql.changes_since(&before.sql)),
            (State::Client(before), State::Client(after)) => {
                Some(after.held().filter(|_| before.held().is_none()).map_or("", |_| "holds the lock").to_owned())
            },
        }
    }

    impl {
        const GUARDS: &'static [&'static str] = &["timely"];

        fn hints(_: &Self::Params, _: &Environment) -> Hints {
            Hints::default()
                .violated_by_default(
                    "the check is untimed, so the deadline can pass while the holder works",
                    Some("--assume timely"),
                )
                .progress_assumes(
                    "finishes",
                    "each client takes the lock only once",
                    "",
                )
        }
    }
}

fn first_rows() -> Database {
    let row = Row::new(1).with("token", 0);
    Database::default().with_row(LOCK, row.clone().with("held", 0)).with_row(DATA, row)
}

/// The token that a reply grants.
fn token(reply: &Reply) -> Option<i32> {
    let Reply::Rows(rows) = reply else { return None };
    rows.iter().find(|row| row.number("held") == 1).map(|row| row.number("token"))
}

impl Client {
    fn held(&self) -> Option<i32> {
        if let Phase::Holding(token) = self.phase { Some(token) } else { None }
    }
}

impl Role for Client {
    /// Sends the statement of the current phase. Each can be repeated.
    fn on_start(&mut self, cx: &mut Cx<'_>) {
        let take = update(LOCK).id(1).set("held", 1).add("token", 1).returning();
        let release = update(LOCK).id(1).set("held", 0);
        let write = |token| update(DATA).id(1).set("token", token);
        let statement: Statement = match self.phase {
            Phase::Asking if cx.has(Deviation::SelectThenUpdate) => select(LOCK).id(1).when("held", 0).into(),
            Phase::Asking => take.when("held", 0).into(),
            Phase::Taking => take.into(),
            Phase::Holding(token) if cx.has(Deviation::NoFencing) => write(token).into(),
            Phase::Holding(token) => write(token).when_at_most("token", token).into(),
            Phase::Releasing(_) if cx.has(Deviation::ReleaseByName) => release.into(),
            Phase::Releasing(token) => release.when("token", token).into(),
            Phase::Done => return,
        };
        cx.send(cx.database, Msg::Sql(statement));
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx<'_>) {
        if let Msg::Reply(reply) = msg {
            self.phase = match self.phase {
                Phase::Asking | Phase::Taking if reply == Reply::Rows(Vec::new()) => Phase::Asking,
                Phase::Asking | Phase::Taking => token(&reply).map_or(Phase::Taking, Phase::Holding),
                Phase::Holding(token) => Phase::Releasing(token),
                Phase::Releasing(_) | Phase::Done => Phase::Done,
            };
        }
        self.on_start(cx);
    }
}

impl Postgres {
    fn read(&self, table: &str, column: &str) -> i32 {
        self.sql.row(table, 1).map_or(0, |row| row.number(column))
    }
}

impl Role for Postgres {
    /// Sets the timer of a lock that is held.
    fn on_start(&mut self, cx: &mut Cx<'_>) {
        if self.read(LOCK, "held") == 1 && !cx.has(Deviation::NoDeadline) {
            cx.set_timer(Timer::Deadline);
        } else {
            cx.cancel_timer(Timer::Deadline);
        }
    }

    /// Each statement commits at once, so a session has nothing that a closed connection or a crash could end.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx<'_>) {
        let Msg::Sql(statement) = msg else { return };
        let before = self.clone();
        let sender = cx.sender();
        for (_, reply) in self.sql.execute(sender, statement) {
            cx.reply(Msg::Reply(reply));
        }
        if self.read(LOCK, "token") > before.read(LOCK, "token") {
            self.owner = Some(sender);
        }
        if let Some(owner) = self.owner.filter(|_| self.read(LOCK, "held") < before.read(LOCK, "held")) {
            cx.record(Fact::Released(sender, owner));
        }
        if self.read(DATA, "token") != before.read(DATA, "token") {
            cx.record(Fact::Wrote(self.read(DATA, "token"), before.read(DATA, "token")));
        }
        // A statement that leaves the lock as it is must not move its deadline.
        if ["held", "token"].iter().any(|column| self.read(LOCK, column) != before.read(LOCK, column)) {
            self.on_start(cx);
        }
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx<'_>) {
        self.expired.insert(self.read(LOCK, "token"));
        self.sql.execute(cx.id(), update(LOCK).id(1).set("held", 0));
    }
}
