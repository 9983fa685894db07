//! Loops that poll a store forever are deadlocks, and those that another node ends are not.

use std::time::Duration;

use quorate::cluster::Entry;
use quorate_tokio::redis::{Options, Redis};
use quorate_tokio::stores::models::sql::{self, Database, Isolation, Row, Statement};
use quorate_tokio::stores::{Ask, Served};
use quorate_tokio::{Cx, NoDeviation, Nodes, Program, Property, entry};
use redis::{AsyncCommands, cmd};

use crate::{Params, Report};

const VIOLATED: &str = "all-finish is violated";

/// The parts of a loop, which are the bits of the case.
#[derive(Clone, Copy)]
struct Shape {
    /// Whether the wait can end.
    is_correct: bool,
    /// Whether it also uses the store for something else: it renews a key, or opens a transaction.
    is_busy: bool,
    /// Whether it has a variable that alternates.
    alternates: bool,
}

impl Shape {
    fn of(case: usize) -> Self {
        let [is_correct, is_busy, alternates] = [1, 2, 4].map(|bit| case & bit != 0);
        Self { is_correct, is_busy, alternates }
    }
}

fn all_finish<P: Program<Shown = bool>>() -> Vec<Property<P>> {
    let condition = |all: &Nodes<P>| all.shown().contains(&false).then(|| "a worker waits".into());
    vec![Property::no_deadlock("all-finish", "All workers finish.", condition)]
}

/// Two workers take two locks, in the same order or in opposite ones.
struct TwoLocks;

impl Program for TwoLocks {
    const NAME: &str = "two-locks";
    const TIME_PASSES: bool = false;
    type Params = Params;
    type Deviation = NoDeviation;
    type Service = Redis;
    type Disk = ();
    type Shown = bool;

    fn roles(_: &Params) -> Vec<(&'static str, usize)> {
        vec![("worker", 2)]
    }

    async fn run(cx: Cx<Self>) {
        let shape = Shape::of(cx.params().case);
        let mut redis = Options::default().response_timeout(None).connect(&cx).await;
        let names = if cx.me() == 0 || shape.is_correct { ["a", "b"] } else { ["b", "a"] };
        let is_renewing = shape.is_busy && cx.me() == 0;
        if is_renewing {
            let () = redis.set_ex("own", 1, 5).await.expect("no call fails");
        }

        for name in names {
            let mut turn = false;
            while !redis.set_nx::<_, _, bool>(name, 1).await.expect("no call fails") {
                cx.checkpoint(&(name, turn));
                if is_renewing {
                    let seconds = 5 + u8::from(turn);
                    cmd("EXPIRE").arg("own").arg(seconds).exec_async(&mut redis).await.expect("no call fails");
                }
                turn ^= shape.alternates;
            }
        }

        let () = redis.del(&names).await.expect("no call fails");
        cx.show(true);
    }

    fn properties() -> Vec<Property<Self>> {
        all_finish()
    }
}

/// A worker waits for a row, which the other one may forget to change.
struct Jobs<const SLEEPS: bool>;

impl<const SLEEPS: bool> Program for Jobs<SLEEPS> {
    const NAME: &str = "jobs";
    const TIME_PASSES: bool = SLEEPS;
    const RACES: bool = false;
    type Params = Params;
    type Deviation = NoDeviation;
    type Service = Served<Database>;
    type Disk = ();
    type Shown = bool;

    fn roles(_: &Params) -> Vec<(&'static str, usize)> {
        vec![("worker", 2)]
    }

    fn stores(_: &Params) -> Vec<Self::Service> {
        vec![Database::default().with_row("job", Row::new(1).with("ready", 0)).into()]
    }

    async fn run(cx: Cx<Self>) {
        let shape = Shape::of(cx.params().case);
        let execute = |statement: Statement| cx.call(cx.store(0), Ask::On(0, statement));
        if cx.me() == 1 {
            execute(sql::update("job").set("ready", i32::from(shape.is_correct)).into()).await;
            return cx.show(true);
        }

        let mut turn = false;
        loop {
            cx.checkpoint(&turn);
            if shape.is_busy {
                execute(Statement::Begin(Isolation::ReadCommitted)).await;
            }
            let Some(sql::Reply::Rows(rows)) = execute(sql::select("job").for_update().into()).await else {
                panic!("no rows")
            };
            if shape.is_busy {
                execute(Statement::Commit).await;
            }

            if rows[0].number("ready") == 1 {
                return cx.show(true);
            }
            if SLEEPS {
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
            turn ^= shape.alternates;
        }
    }

    fn properties() -> Vec<Property<Self>> {
        all_finish()
    }
}

/// The test of twins makes each check of a loop take seconds, so these are only some of the shapes.
fn assert_verdicts(entry: &dyn Entry, cases: &[usize]) {
    for &case in cases {
        let report = Report::of(entry, &format!("-p case={case}"));
        if Shape::of(case).is_correct {
            report.passes()
        } else {
            report.fails(VIOLATED)
        };
    }
}

#[test]
fn two_workers_that_poll_for_each_others_lock_are_deadlocked() {
    assert_verdicts(entry::<TwoLocks>(), &[0, 1, 6]);
}

#[test]
fn polling_in_a_transaction_is_no_progress() {
    assert_verdicts(entry::<Jobs<false>>(), &[0, 2, 4, 6, 7]);
}

#[test]
fn sleeping_between_polls_is_no_progress() {
    assert_verdicts(entry::<Jobs<true>>(), &[0]);
}
