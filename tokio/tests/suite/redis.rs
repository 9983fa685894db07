//! The adapter for Redis, through a real connection.

use std::hash::{BuildHasher, RandomState};

use quorate_tokio::redis::{Options, Redis};
use quorate_tokio::{Cx, NoDeviation, Nodes, Program, Property, entry};
use redis::aio::MultiplexedConnection;
use redis::{AsyncCommands, RedisResult, cmd, pipe};

use crate::Report;

const VIOLATED: &str = "never-bad is violated";

quorate::choice_param! {
    enum Case {
        UnknownCommand = "unknown-command",
        UnknownInScript = "unknown-in-script",
        UnknownLibrary = "unknown-library",
        EndlessScript = "endless-script",
        Pipeline = "pipeline",
        Interleaved = "interleaved",
        Watch = "watch",
        NoWatch = "no-watch",
        Reconnect = "reconnect",
        Token = "token",
        DeclaredToken = "declared-token",
        Polling = "polling",
        Timeout = "timeout",
    }
}

quorate::params! {
    struct Params {
        /// What the clients do.
        pub case: Case = Case::Pipeline;
        /// The number of clients.
        pub clients: usize = 1, in 1..=2;
    }
}

struct Cases;

impl Program for Cases {
    const NAME: &str = "cases";
    type Params = Params;
    type Deviation = NoDeviation;
    type Service = Redis;
    type Disk = ();
    /// Once the client has ended: whether it has seen something bad.
    type Shown = Option<bool>;

    fn roles(params: &Params) -> Vec<(&'static str, usize)> {
        vec![("client", params.clients)]
    }

    async fn run(cx: Cx<Self>) {
        cx.show(is_bad(&cx).await.ok());
    }

    fn properties() -> Vec<Property<Self>> {
        vec![
            Property::always("never-bad", "No client sees something bad.", |all: &Nodes<Self>| {
                let sum = all.store().get("sum").filter(|_| all.shown().iter().all(Option::is_some));
                let is_lost = sum.is_some_and(|sum| sum != all.shown().len().to_string());
                (all.shown().contains(&Some(true)) || is_lost).then(|| "bad".into())
            }),
            Property::sometimes("ends", "All clients end.", |all: &Nodes<Self>| {
                all.shown().iter().all(Option::is_some).then(|| "all have ended".into())
            }),
        ]
    }
}

async fn eval(redis: &mut MultiplexedConnection, script: &str) -> RedisResult<bool> {
    cmd("EVAL").arg(script).arg(0).query_async(redis).await
}

async fn is_bad(cx: &Cx<Cases>) -> RedisResult<bool> {
    let case = cx.params().case;
    let options = match case {
        Case::Timeout => Options::default(),
        Case::DeclaredToken => Options::default().random_arguments(|argument| argument.len() == 16),
        _ => Options::default().response_timeout(None),
    };
    let redis = &mut options.connect(cx).await;
    match case {
        Case::UnknownCommand => cmd("XLEN").arg("stream").query_async(redis).await,
        Case::UnknownInScript => eval(redis, "pcall(redis.pcall, 'TIME') return 0").await,
        Case::UnknownLibrary => eval(redis, "return cjson.encode({})").await,
        Case::EndlessScript => eval(redis, "while true do end").await,
        Case::Pipeline | Case::Interleaved => {
            let counts: (u8, u8, u8) = pipe().incr("n", 1).incr("n", 1).incr("n", 1).query_async(redis).await?;
            Ok(counts.1 != counts.0 + 1 || counts.2 != counts.1 + 1)
        }
        Case::Watch | Case::NoWatch => loop {
            cx.checkpoint(&());
            if case == Case::Watch {
                cmd("WATCH").arg("sum").exec_async(redis).await?;
            }
            let sum = redis.get::<_, Option<u8>>("sum").await?.unwrap_or(0);
            if pipe().atomic().set("sum", sum + 1).query_async::<Option<()>>(redis).await?.is_some() {
                return Ok(false);
            }
        },
        Case::Reconnect | Case::Timeout => {
            if redis.set::<_, _, ()>("key", "old").await.is_err() && case == Case::Reconnect {
                *redis = options.connect(cx).await;
            }
            redis.set::<_, _, ()>("key", "new").await?;
            Ok(redis.get::<_, String>("key").await? != "new")
        }
        Case::Token | Case::DeclaredToken => {
            let token = format!("{:016x}", RandomState::new().hash_one(0));
            redis.set::<_, _, ()>("key", &token).await?;
            Ok(redis.get::<_, String>("key").await? != token)
        }
        Case::Polling => loop {
            cx.checkpoint(&());
            let redis = &mut options.connect(cx).await;
            if cx.me() == 1 {
                return redis.set::<_, _, ()>("ready", 1).await.map(|()| false);
            }
            if redis.exists("ready").await? {
                return Ok(false);
            }
        },
    }
}

fn check(args: &str) -> Report {
    Report::of(entry::<Cases>(), &format!("-p case={args}"))
}

#[test]
fn what_the_model_lacks_is_named() {
    check("unknown-command")
        .refuses("the model of Redis lacks the command `XLEN` with 1 argument")
        .points_at("let redis = &mut options.connect");
    check("unknown-in-script").refuses("lacks the command `TIME`");
    check("unknown-library").refuses("lacks `cjson` in scripts");
    check("endless-script").refuses("more than 1000000 instructions");
}

#[test]
fn a_pipeline_runs_in_order_and_is_not_atomic() {
    check("pipeline").passes();
    check("interleaved -p clients=2").fails(VIOLATED);
}

#[test]
fn watch_prevents_a_lost_update() {
    check("watch -p clients=2").passes();
    check("no-watch -p clients=2").fails(VIOLATED).says("MULTI SET sum 1; EXEC");
}

#[test]
fn a_command_can_be_overtaken_only_on_another_connection() {
    check("timeout").passes();
    check("reconnect").passes();
    check("reconnect -p failures=1").fails(VIOLATED);
}

#[test]
fn a_random_token_is_refused_until_it_is_declared() {
    check("token").refuses("sends another `SET key …`");
    check("declared-token").passes();
    check("declared-token -p clients=2").fails(VIOLATED).says("SET key client0#1");
}

#[test]
fn a_loop_that_reconnects_is_finite() {
    check("polling -p clients=2").passes();
}
