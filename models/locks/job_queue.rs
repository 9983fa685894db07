//! How do workers share the rows of a job table, so that each job has one worker at a time?
//!
//! A worker selects a job that is queued, or one whose worker's heartbeat is old. It marks the job as picked, commits,
//! runs it, and deletes the row.
//!
//! ```text
//! quorate check job-queue --assume timely --crashes '{ total = 1, of = ["worker"], restart = false }'
//! quorate check job-queue --assume timely --deviation unguarded-claim
//! ```
//!
//! Two workers can select the same row, so the claim needs a guard. `FOR UPDATE SKIP LOCKED` hides the row from the
//! second worker. A condition in the update lets both try, and reports 0 rows to the second. Neither helps against a
//! worker that is only slow: its job is picked again when its heartbeat is old.

use std::collections::BTreeSet;

use quorate::Id;
use quorate::model::{Environment, Hints};
use quorate::system::Evidence;
use quorate_stores::server::{self, Effects, Store};
use quorate_stores::sql::{Database, Isolation, Reply, Row, Statement, Value, delete, select, update};

const JOBS: &str = "jobs";

quorate::protocol! {
    /// A job queue in a SQL table.
    pub(crate) protocol JobQueue;
    source "PostgreSQL, The Locking Clause, https://www.postgresql.org/docs/15/sql-select.html#SQL-FOR-UPDATE-SHARE; \
            PgQueuer, https://github.com/janbjorge/pgqueuer";
    modelled "Workers that poll a table, claim a job by a row lock or a conditional update, and take over the jobs of \
              workers whose heartbeat is old.";
    left_out "Clocks and the writes of heartbeats: one may become old at any moment, unless `timely` is assumed. New \
              jobs, priorities and jobs that fail.";

    params {
        /// The number of workers.
        workers = 2 in 1..=3,
        /// The number of jobs.
        jobs = 1 in 1..=2,
        /// How a worker keeps others from claiming the same job.
        claim = Claim::SkipLocked,
    }
    /// How a worker keeps others from claiming the same job.
    enum Claim {
        /// `SELECT ... FOR UPDATE SKIP LOCKED`.
        SkipLocked,
        /// The update tests that the job was not picked since the `SELECT`.
        Conditional,
    }
    deviations {
        /// The `SELECT` locks nothing, and the update has no condition.
        UnguardedClaim breaks one_worker,
        /// The claim leaves the old heartbeat in the row, so the job looks abandoned at once.
        KeepOldHeartbeat breaks one_worker,
        /// Workers look only for jobs that were never picked.
        NoRescue breaks all_done,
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
    /// A claim: the job, and how often it has been picked with this one.
    #[derive(Copy)]
    struct Pick { job: u8, picks: i32 }
    /// The database's clock.
    enum Timer {
        /// The heartbeat of this worker for this claim becomes old.
        Silent(Id, Pick),
    }
    /// How the database continues at a race.
    enum Choice {
        /// One of its options.
        Sql(server::Step),
    }
    /// The statement whose reply a worker waits for.
    enum Step {
        /// `BEGIN`.
        #[default]
        Begin,
        /// The search for a job that was never picked.
        FindQueued,
        /// The search for a job with an old heartbeat.
        FindAbandoned,
        /// The update that claims a job.
        Claim(Pick),
        /// `COMMIT`.
        Commit(Pick),
        /// It runs the job, and deletes its row.
        Run(Pick),
        /// `ROLLBACK`.
        Rollback,
    }

    /// A worker. It polls forever.
    role worker: [Worker; params.workers] { step: Step }
    /// PostgreSQL. `beating` has the claims whose row has a new heartbeat, and `silent` those whose timer has fired.
    role database: Postgres {
        saved sql: Database = first_rows(params.jobs),
        saved beating: BTreeSet<(Id, Pick)>,
        saved silent: BTreeSet<(Id, Pick)>,
    }
    connect worker, database => Msg::Closed;

    /// A heartbeat becomes old only when its worker is down or has given up the job.
    assume timely(worker, database) {
        worker.iter().all(|w| match w.step {
            Step::Commit(pick) | Step::Run(pick) => !database.silent.contains(&(w.id(), pick)),
            _ => true,
        })
    }

    /// No two workers run the same job at the same time.
    always one_worker(worker) -> Option<Evidence> {
        let running = worker.iter().filter_map(|w| match w.step {
            Step::Run(pick) => Some((w.id(), pick.job)),
            _ => None,
        });
        running.clone().find_map(|(one, job)| {
            let (other, _) = running.clone().find(|(other, same)| *other > one && *same == job)?;
            Some(Evidence::new(format!("{one:?} and {other:?} both run job {job}")))
        })
    }
    /// All jobs get done.
    eventually all_done(database) { database.sql.rows(JOBS).next().is_none() }
    /// A worker runs a job that was picked before.
    sometimes rescued(worker) { worker.iter().any(|w| matches!(w.step, Step::Run(Pick { picks: 2.., .. }))) }

    labels {
        message {
            Msg::Sql(statement) => "{statement}",
            Msg::Reply(reply) => "{reply}",
            Msg::Closed => "connection closed",
        }
        timer { Timer::Silent(worker, pick) => ("the heartbeat of {worker:?} for job {} is old", pick.job) }
        choice { Choice::Sql(step) => "{step}" }
        note {
            (State::Postgres(before), State::Postgres(after)) => Some(after.sql.changes_since(&before.sql)),
            (_, State::Worker(Worker { step: Step::Run(pick) })) => Some(format!("runs job {}", pick.job)),
            (_, State::Worker(_)) => Some(String::new()),
        }
    }

    impl {
        /// The database has one session for each client.
        fn assumes_kind_stores(&self) -> bool {
            true
        }

        const GUARDS: &'static [&'static str] = &["timely"];

        fn hints(_: &Self::Params, environment: &Environment) -> Hints {
            Hints::default()
                .violated_by_default(
                    "the check is untimed, so a slow worker is taken for dead",
                    Some("--assume timely --property one-worker"),
                )
                .progress_assumes_if(
                    !environment.crashes.total.allows_any(),
                    &["all-done"],
                    "no worker crashes",
                    "quorate check job-queue --assume timely --crashes 1,worker,forever",
                )
        }
    }
}

fn first_rows(count: usize) -> Database {
    let row = |id| Row::new(id).with("picks", 0).with("beat", "old");
    (1..=count as u8).fold(Database::default(), |database, id| database.with_row(JOBS, row(id)))
}

impl Role for Worker {
    fn on_start(&mut self, cx: &mut Cx<'_>) {
        self.take(Step::Begin, cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx<'_>) {
        let Msg::Reply(reply) = msg else { return self.on_start(cx) };
        let next = match (&self.step, reply) {
            (Step::Begin, _) => Step::FindQueued,
            (_, Reply::Rows(rows)) if !rows.is_empty() => {
                Step::Claim(Pick { job: rows[0].id(), picks: rows[0].number("picks") + 1 })
            }
            (Step::FindQueued, _) if !cx.has(Deviation::NoRescue) => Step::FindAbandoned,
            (Step::Claim(pick), Reply::Count(1)) => Step::Commit(*pick),
            (Step::Commit(pick), Reply::Committed) => Step::Run(*pick),
            (Step::Run(_) | Step::Rollback, _) => Step::Begin,
            _ => Step::Rollback,
        };
        self.take(next, cx);
    }
}

impl Worker {
    fn take(&mut self, step: Step, cx: &mut Cx<'_>) {
        let guard = (!cx.has(Deviation::UnguardedClaim)).then_some(cx.params.claim);
        let first = select(JOBS).order_by_id().limit(1);
        let first = if guard == Some(Claim::SkipLocked) { first.for_update_skip_locked() } else { first };
        let statement = match step {
            Step::Begin => Statement::Begin(Isolation::ReadCommitted),
            Step::FindQueued => first.when("picks", 0).into(),
            Step::FindAbandoned => first.when("beat", "old").into(),
            Step::Claim(Pick { job, picks }) => {
                let mut claim = update(JOBS).id(job).set("picks", picks);
                if !cx.has(Deviation::KeepOldHeartbeat) {
                    claim = claim.set("beat", "new");
                }
                if guard == Some(Claim::Conditional) { claim.when("picks", picks - 1) } else { claim }.into()
            }
            Step::Commit(_) => Statement::Commit,
            Step::Run(pick) => delete(JOBS).id(pick.job).into(),
            Step::Rollback => Statement::Rollback,
        };
        self.step = step;
        cx.send(cx.database, Msg::Sql(statement));
    }
}

impl Role for Postgres {
    fn on_start(&mut self, cx: &mut Cx<'_>) {
        self.sql = self.sql.durable();
        for &(worker, pick) in &self.beating {
            cx.set_timer(Timer::Silent(worker, pick));
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx<'_>) {
        let before = self.picks();
        let effects = match msg {
            Msg::Sql(statement) => self.sql.serve(cx.sender().into(), &statement),
            _ => self.sql.disconnect(cx.sender().into()),
        };
        self.answer(effects, cx);

        // Only a `COMMIT` makes a claim, and it ends in the step of its message.
        for &pick in self.picks().difference(&before) {
            self.beating.insert((cx.sender(), pick));
            cx.set_timer(Timer::Silent(cx.sender(), pick));
        }
    }

    fn on_choice(&mut self, Choice::Sql(step): Choice, cx: &mut Cx<'_>) {
        let effects = self.sql.resolve(&step);
        self.answer(effects, cx);
    }

    fn on_timer(&mut self, Timer::Silent(worker, pick): Timer, cx: &mut Cx<'_>) {
        // The claim stays in `beating` until the update commits. If a crash loses the update, the timer is set again.
        self.silent.insert((worker, pick));

        let aged = update(JOBS).id(pick.job).when("picks", pick.picks).set("beat", "old");
        let effects = self.sql.serve(cx.database.into(), &aged.into());
        self.answer(effects, cx);
    }
}

impl Postgres {
    /// Sends the replies, and forgets the heartbeats of the claims that have ended.
    fn answer(&mut self, effects: Effects<Reply>, cx: &mut Cx<'_>) {
        for (session, reply) in effects.offer(cx, "sql", Choice::Sql).replies {
            if session.client() != cx.id() {
                cx.send(session.client(), Msg::Reply(reply));
            }
        }

        let picks = self.picks();
        for &(worker, pick) in self.beating.iter().filter(|(_, pick)| !picks.contains(pick)) {
            cx.cancel_timer(Timer::Silent(worker, pick));
        }
        self.beating.retain(|(_, pick)| picks.contains(pick));
    }

    /// The committed claims with a new heartbeat.
    fn picks(&self) -> BTreeSet<Pick> {
        let fresh = self.sql.rows(JOBS).filter(|row| row.get("beat") == Value::Text("new"));
        fresh.map(|row| Pick { job: row.id(), picks: row.number("picks") }).collect()
    }
}
