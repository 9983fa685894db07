//! The library's stores behind calls.

use futures_util::{StreamExt, stream};
use object_store::path::Path;
use quorate::model::NoDeviation;
use quorate_tokio::objects::{self, Objects};
use quorate_tokio::stores::models::server::queue::{self, Queue};
use quorate_tokio::stores::models::sql::{self, Database, Isolation, Row, Statement};
use quorate_tokio::stores::{Ask, Served};
use quorate_tokio::{Cx, Program, Property, entry};

use crate::{Params, Report};

/// Two clients add 1 to a row. In case 1 they lock it.
struct Counter;

impl Program for Counter {
    const NAME: &str = "counter";
    const TIME_PASSES: bool = false;
    type Params = Params;
    type Deviation = NoDeviation;
    type Service = Served<Database>;
    type Disk = ();
    type Shown = bool;

    fn roles(_: &Params) -> Vec<(&'static str, usize)> {
        vec![("client", 2)]
    }

    fn stores(_: &Params) -> Vec<Self::Service> {
        vec![Database::default().with_row("t", Row::new(1).with("n", 0)).into()]
    }

    async fn run(cx: Cx<Self>) {
        let execute = |statement: Statement| cx.call(cx.store(0), Ask::On(0, statement));
        execute(Statement::Begin(Isolation::ReadCommitted)).await;
        let read = if cx.params().case == 1 { sql::select("t").for_update() } else { sql::select("t") };
        let Some(sql::Reply::Rows(rows)) = execute(read.into()).await else { panic!("no rows") };
        execute(sql::update("t").set("n", rows[0].number("n") + 1).into()).await;
        execute(Statement::Commit).await;
        cx.show(true);
    }

    fn properties() -> Vec<Property<Self>> {
        vec![Property::no_deadlock("counted", "Both updates count.", |all| {
            let n = all.store().store().row("t", 1)?.number("n");
            (n != 2).then(|| format!("n is {n}"))
        })]
    }
}

#[test]
fn a_row_lock_prevents_a_lost_update() {
    Report::of(entry::<Counter>(), "").fails("n is 1").says("UPDATE t SET n=1").says("commits t[1] n=1");
    Report::of(entry::<Counter>(), "-p case=1").passes();
}

/// Two consumers wait for one message, and none acknowledges it.
struct Consumers;

impl Program for Consumers {
    const NAME: &str = "consumers";
    const TIME_PASSES: bool = false;
    type Params = Params;
    type Deviation = NoDeviation;
    type Service = Served<Queue>;
    type Disk = ();
    type Shown = bool;

    fn roles(_: &Params) -> Vec<(&'static str, usize)> {
        vec![("consumer", 2)]
    }

    fn stores(_: &Params) -> Vec<Self::Service> {
        vec![Queue::default().with("job").into()]
    }

    async fn run(cx: Cx<Self>) {
        cx.show(cx.call(cx.store(0), Ask::Once(queue::Request::Receive(30))).await.is_some());
    }

    fn properties() -> Vec<Property<Self>> {
        vec![Property::no_deadlock("both", "Both get it.", |all| all.shown().contains(&false).then(|| "no".into()))]
    }
}

#[test]
fn an_expiry_answers_a_call_that_waits() {
    Report::of(entry::<Consumers>(), "").passes();
}

struct Cleaner;

impl Program for Cleaner {
    const NAME: &str = "cleaner";
    const TIME_PASSES: bool = false;
    type Params = Params;
    type Deviation = NoDeviation;
    type Service = Objects;
    type Disk = ();
    type Shown = ();

    fn roles(_: &Params) -> Vec<(&'static str, usize)> {
        vec![("client", 1)]
    }

    fn stores(_: &Params) -> Vec<Objects> {
        vec![Objects::default().with("head", "data").with("data", "")]
    }

    async fn run(cx: Cx<Self>) {
        let keys = stream::iter(["head", "data"].map(|key| Ok(Path::from(key)))).boxed();
        objects::connect(&cx).delete_stream(keys).count().await;
    }

    fn properties() -> Vec<Property<Self>> {
        vec![Property::always("no-dangling-head", "The head has its data.", |all| {
            (all.store().get("head").is_some() && all.store().get("data").is_none()).then(|| "it dangles".into())
        })]
    }
}

#[test]
fn a_stream_of_keys_is_deleted_in_any_order() {
    Report::of(entry::<Cleaner>(), "").fails("it dangles");
}
