//! When does an advisory lock of PostgreSQL exclude, and when is it released?
//!
//! Each client takes the lock, migrates the schema in a transaction, and releases the lock.
//!
//! ```text
//! quorate check advisory-lock --partitions 1 --keep-going
//! quorate check advisory-lock -p pool=2 --keep-going
//! ```
//!
//! The lock belongs to a session or to a transaction, and has no deadline. The server releases it when the connection
//! closes, possibly before the holder learns that. The holder's writes are safe all the same if they use that
//! connection, because they fail with it.
//!
//! A pool in transaction mode gives each transaction any idle session. The lock of a session then stays behind: the
//! next client on that session also gets it, and an unlock on another session does nothing. The lock of a transaction
//! has neither problem. It also ends with the first error in the transaction, before the client gets that reply.

use std::collections::{BTreeMap, BTreeSet};

use quorate::Id;
use quorate::model::{Environment, Hints};
use quorate::short::Seen;
use quorate::system::Evidence;
use quorate_stores::sql::{Advisory, Database, Isolation, Reply, Row, Session, Statement, insert, update};

use super::exclusion::two_believers;

const KEY: u8 = 1;
const SCHEMA: &str = "schema";

quorate::protocol! {
    /// Advisory locks of PostgreSQL, direct and behind a pool.
    pub(crate) protocol AdvisoryLock;
    source "PostgreSQL, Advisory Locks, https://www.postgresql.org/docs/15/explicit-locking.html#ADVISORY-LOCKS; \
            PgBouncer, Features, https://www.pgbouncer.org/features.html";
    modelled "Clients that migrate a schema under the lock of a session or of a transaction. Connections that close, a \
              migration that fails, and a pool in transaction mode.";
    left_out "The network between pool and server: they are one node. The pool never replaces an idle session. Clients \
              keep their connection when they are done, as applications with a pool of their own do.";

    params {
        /// The number of clients.
        clients = 2 in 1..=6,
        /// What the lock belongs to.
        scope = Scope::Session,
        /// The number of sessions in a pool in transaction mode. With 0, each client has its own session.
        pool = 0 in 0..=3,
        /// Whether the migration of the first client fails with an error.
        fails = false,
    }
    /// What the lock belongs to.
    enum Scope {
        /// `pg_advisory_lock` and `pg_advisory_unlock`.
        Session,
        /// `pg_advisory_xact_lock`.
        Transaction,
    }
    deviations {
        /// The client locks and unlocks its session inside the transaction, where an error makes the unlock fail.
        UnlockInTransaction breaks finishes,
        /// The client migrates on a second connection, and continues when that of the lock has closed.
        SecondConnection breaks no_stale_write,
        /// The client never unlocks its session.
        ForgetUnlock breaks finishes,
    }
    require !deviations.has(Deviation::SecondConnection) || params.pool == 0 && params.scope == Scope::Session,
        "`second-connection` needs the lock of a session, without a pool";

    /// What goes over a connection.
    enum Msg {
        /// A statement.
        Sql(Statement),
        /// A statement for the client's second session.
        Second(Statement),
        /// The reply to either.
        Reply(Reply),
        /// The connection has closed.
        Closed,
    }
    /// A decision of the pool.
    enum Choice {
        /// The client gets the session with this number, until its transaction ends.
        Assign(Id, u8),
    }
    /// The statement whose reply a client waits for.
    enum Step {
        /// The lock.
        #[default]
        Lock,
        /// `BEGIN`.
        Begin,
        /// The migration.
        Migrate,
        /// `COMMIT`.
        Commit,
        /// The unlock.
        Unlock,
        /// None: it has finished.
        Done,
    }
    /// A migration that the server has accepted.
    struct Write { client: Id, has_lock: bool }

    /// An application that starts.
    role client: [Client; params.clients] { step: Step, holds: bool }
    /// PostgreSQL with its pool. `grantee` is for properties: the last client that got the lock, until it is free.
    role server: Server {
        saved sql: Database = Database::default().with_row(SCHEMA, Row::new(1).with("version", 0)),
        assigned: BTreeMap<Id, u8>,
        queued: BTreeMap<Id, Statement>,
        grantee: Option<Id>,
    }
    connect client, server => Msg::Closed;
    history BTreeSet<Write>;

    /// At most one client believes that it holds the lock.
    always mutual_exclusion(client) -> Option<Evidence> {
        two_believers(client.iter().filter(|c| c.holds).map(Seen::id))
    }
    /// The server accepts a migration only while the lock is taken, and from the last client that got it.
    always no_stale_write(history) -> Option<Evidence> {
        let stale = history.iter().find(|write| !write.has_lock)?;
        Some(Evidence::new(format!("{:?} migrates without the lock", stale.client)))
    }
    /// Each client that is up gets the lock and finishes.
    eventually finishes(client) { client.iter().all(|c| !c.is_up() || c.step == Step::Done) }
    /// A client holds the lock after another has finished.
    sometimes handover(client) { client.iter().any(|c| c.holds) && client.iter().any(|c| c.step == Step::Done) }

    labels {
        message {
            Msg::Sql(statement) => "{statement}",
            Msg::Second(statement) => "second connection: {statement}",
            Msg::Reply(reply) => "{reply}",
            Msg::Closed => "connection closed",
        }
        choice { Choice::Assign(client, number) => "the pool gives {client:?} session {number}" }
        note {
            (State::Server(before), State::Server(after)) => Some(after.sql.changes_since(&before.sql)),
            (State::Client(before), State::Client(after)) => {
                Some(if after.holds && !before.holds { "holds the lock" } else { "" }.to_owned())
            },
        }
    }

    impl {
        /// The database has one session for each client.
        fn assumes_kind_stores(&self) -> bool {
            true
        }

        fn hints(params: &Self::Params, _: &Environment) -> Hints {
            let is_assumed = params.pool == 0 && params.scope == Scope::Session;
            Hints::default().assumes_if(is_assumed, "no pool shares a session between clients", "-p pool=2")
        }
    }
}

fn plan(cx: &Cx<'_>) -> &'static [Step] {
    use Step::{Begin, Commit, Done, Lock, Migrate, Unlock};
    match cx.params.scope {
        Scope::Transaction => &[Begin, Lock, Migrate, Commit, Done],
        Scope::Session if cx.has(Deviation::UnlockInTransaction) => &[Begin, Lock, Migrate, Unlock, Commit, Done],
        Scope::Session if cx.has(Deviation::ForgetUnlock) => &[Lock, Begin, Migrate, Commit, Done],
        Scope::Session => &[Lock, Begin, Migrate, Commit, Unlock, Done],
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx<'_>) {
        self.holds = false;
        self.take(plan(cx)[0], cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx<'_>) {
        let Some(next) = plan(cx).iter().skip_while(|step| **step != self.step).nth(1) else { return };
        match msg {
            Msg::Closed if self.holds && cx.has(Deviation::SecondConnection) => self.take(Step::Begin, cx),
            Msg::Closed => self.on_start(cx),
            _ => {
                self.holds |= msg == Msg::Reply(Reply::Locked(true));
                self.take(*next, cx);
            }
        }
    }
}

impl Client {
    fn take(&mut self, step: Step, cx: &mut Cx<'_>) {
        let is_of_session = cx.params.scope == Scope::Session;
        self.step = step;
        self.holds &= matches!(step, Step::Begin | Step::Migrate) || is_of_session && step == Step::Commit;
        let statement = match step {
            Step::Lock if is_of_session => Statement::Advisory(Advisory::Lock, KEY),
            Step::Lock => Statement::Advisory(Advisory::TransactionLock, KEY),
            Step::Begin => Statement::Begin(Isolation::ReadCommitted),
            Step::Migrate if cx.params.fails && cx.index() == 0 => insert(SCHEMA, &Row::new(1)).into(),
            Step::Migrate => update(SCHEMA).id(1).set("version", 1).into(),
            Step::Commit => Statement::Commit,
            Step::Unlock => Statement::Advisory(Advisory::Unlock, KEY),
            Step::Done => return,
        };
        let is_second = self.holds && cx.has(Deviation::SecondConnection);
        cx.send(cx.server, if is_second { Msg::Second(statement) } else { Msg::Sql(statement) });
    }
}

impl Role for Server {
    fn on_start(&mut self, _: &mut Cx<'_>) {
        self.sql = self.sql.durable();
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx<'_>) {
        let client = cx.sender();
        let second = Session::new(cx.sender(), 1);
        let session = match cx.params.pool {
            0 => Some(Session::from(client)),
            _ => self.assigned.get(&client).map(|number| Session::new(cx.id(), *number)),
        };
        let replies = match (msg, session) {
            (Msg::Sql(statement), Some(session)) => self.sql.execute(session, statement),
            (Msg::Sql(statement), None) => {
                self.queued.insert(client, statement);
                Vec::new()
            }
            (Msg::Second(statement), _) => self.sql.execute(second, statement),
            // The pool closes a session whose client leaves during a transaction, and keeps an idle one.
            _ => {
                self.queued.remove(&client);
                session.into_iter().chain([second]).flat_map(|session| self.sql.close(session)).collect()
            }
        };
        self.answer(replies, cx);
    }

    fn on_choice(&mut self, Choice::Assign(client, number): Choice, cx: &mut Cx<'_>) {
        let Some(statement) = self.queued.remove(&client) else { return };
        self.assigned.insert(client, number);
        let replies = self.sql.execute(Session::new(cx.id(), number), statement);
        self.answer(replies, cx);
    }
}

impl Server {
    /// Sends the replies, takes idle sessions back into the pool, and offers them to the clients that wait.
    fn answer(&mut self, replies: Vec<(Session, Reply)>, cx: &mut Cx<'_>) {
        self.grantee = self.grantee.filter(|_| self.sql.holder(KEY).is_some());
        for (session, reply) in replies {
            let borrower = self.assigned.iter().find(|(_, number)| **number == session.number());
            let client = borrower.map_or(session.client(), |(client, _)| *client);
            match reply {
                Reply::Locked(true) => self.grantee = Some(client),
                Reply::Count(1) => cx.record(Write { client, has_lock: self.grantee == Some(client) }),
                _ => {}
            }
            cx.send(client, Msg::Reply(reply));
        }
        self.assigned.retain(|_, number| self.sql.is_busy(Session::new(cx.id(), *number)));
        let idle = (1..=cx.params.pool as u8).filter(|number| !self.assigned.values().any(|busy| busy == number));
        cx.choose(self.queued.keys().flat_map(|client| idle.clone().map(|number| Choice::Assign(*client, number))));
    }
}
