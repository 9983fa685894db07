//! One client of Redis with a race. The search finds it, or the verdict names what it has not explored.

use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use futures_util::FutureExt;
use quorate_tokio::redis::{Options, Redis, connect};
use quorate_tokio::{Cx, NoDeviation, Nodes, Program, Property, entry};
use redis::AsyncCommands;
use redis::aio::MultiplexedConnection as Connection;
use tokio::time::{Instant, sleep, timeout};
use tokio::{join, pin, select, spawn};

use crate::{Params, Report};

const VIOLATED: &str = "never-bad is violated";
const SECOND: Duration = Duration::from_secs(1);

struct Races<const TIME_PASSES: bool, const RACES: bool>;

impl<const TIME_PASSES: bool, const RACES: bool> Program for Races<TIME_PASSES, RACES> {
    const NAME: &str = "races";
    const TIME_PASSES: bool = TIME_PASSES;
    const RACES: bool = RACES;
    type Params = Params;
    type Deviation = NoDeviation;
    type Service = Redis;
    type Disk = ();
    type Shown = bool;

    fn roles(_: &Params) -> Vec<(&'static str, usize)> {
        vec![("client", 1)]
    }

    async fn run(cx: Cx<Self>) {
        cx.show(is_bad(cx.params().case, &cx).await);
    }

    fn properties() -> Vec<Property<Self>> {
        let is_bad = |all: &Nodes<Self>| all.shown()[0].then(|| "bad".into());
        vec![Property::always("never-bad", "The client sees nothing bad.", is_bad)]
    }
}

/// A connection without a timeout.
async fn patient<P: Program<Service = Redis>>(cx: &Cx<P>) -> Connection {
    Options::default().response_timeout(None).connect(cx).await
}

async fn read(mut redis: Connection) -> Option<u8> {
    redis.get("key").await.ok()?
}

async fn write(mut redis: Connection, value: u8) {
    _ = redis.set::<_, _, ()>("key", value).await;
}

/// How long some work takes on tokio's clock.
async fn timed(work: impl Future) -> Duration {
    let start = Instant::now();
    work.await;
    start.elapsed()
}

/// Defines `is_bad`, and a test for each case: its name, the client's code, and what the report must be.
macro_rules! cases {
    ($cx:ident; $($name:ident: $code:expr => $($method:ident($($arg:expr)?)).+;)*) => {
        #[allow(non_camel_case_types, reason = "the names of the tests")]
        enum Case { $($name),* }

        #[allow(clippy::disallowed_methods, reason = "a trap")]
        async fn is_bad<P: Program<Service = Redis>>(case: usize, $cx: &Cx<P>) -> bool {
            $(if case == Case::$name as usize { return Box::pin(async { $code }).await; })*
            unreachable!("there is no case {case}")
        }

        $(#[test]
        fn $name() {
            check::<true, true>(Case::$name, "")$(.$method($($arg)?))+;
        })*
    };
}

fn check<const TIME_PASSES: bool, const RACES: bool>(case: Case, args: &str) -> Report {
    // These programs do everything in their start, so their model takes no step.
    let has_no_step = matches!(
        case,
        Case::a_program_that_does_nothing_omits_nothing
            | Case::a_task_that_must_yield_does_not_miss_a_ready_value
            | Case::a_race_of_parallel_tasks_is_named
            | Case::a_rare_random_branch_is_named
            | Case::a_thread_is_named
            | Case::a_blocking_socket_is_named
            | Case::a_wait_for_a_thread_gets_a_note
            | Case::an_endless_loop_gets_a_note
    );
    let allowed = if has_no_step { "--allow not-tested" } else { "" };

    Report::of(entry::<Races<TIME_PASSES, RACES>>(), &format!("-p case={} {allowed} {args}", case as usize))
}

cases! { cx;
    a_program_that_does_nothing_omits_nothing: (patient(cx).await, false).1 => passes().omits(&[]).notes_only("real nodes are compared");
    a_plain_read_omits_nothing: read(patient(cx).await).await.is_some() => passes().omits(&[]).lacks("`run`");

    // Orders of tasks.
    spawned_tasks_send_in_any_order: {
        let redis = patient(cx).await;
        _ = join!(spawn(write(redis.clone(), 1)), spawn(write(redis.clone(), 2)));
        read(redis).await == Some(1)
    } => fails(VIOLATED).says("lets the others run first");
    an_order_of_tasks_is_kept_until_it_matters: {
        let (sender, mut receiver) = tokio::sync::mpsc::channel(3);
        _ = [1, 2, 3].map(|value| (sender.clone(), value)).map(|(sender, value)| spawn(async move { sender.send(value).await }));
        let order = [receiver.recv().await, receiver.recv().await, receiver.recv().await];
        read(patient(cx).await).await;
        order == [Some(2), Some(3), Some(1)]
    } => fails(VIOLATED);
    tasks_that_are_awaited_in_turn_keep_their_order: {
        let redis = patient(cx).await;
        _ = spawn(write(redis.clone(), 1)).await;
        _ = spawn(write(redis.clone(), 2)).await;
        read(redis).await == Some(1)
    } => passes();
    a_task_that_must_yield_does_not_miss_a_ready_value: {
        let (sender, receiver) = tokio::sync::oneshot::channel();
        _ = sender.send(());
        join!(spawn(async { receiver.now_or_never().is_none() }), spawn(async {})).0.unwrap_or(true)
    } => passes();
    a_race_of_parallel_tasks_is_named: {
        let sum = Arc::new(Mutex::new(0));
        let add = |sum: Arc<Mutex<u8>>| spawn(async move {
            let old = *sum.lock().expect("a lock");
            *sum.lock().expect("a lock") = old + 1;
        });
        _ = join!(add(sum.clone()), add(sum.clone()));
        *sum.lock().expect("a lock") < 2
    } => passes().omits(&["tasks that run in parallel"]).points_at("| spawn(async move");

    // Inputs that are ready together.
    the_loser_of_a_select_can_have_its_reply: {
        let (one, two) = (read(patient(cx).await), read(patient(cx).await));
        pin!(one, two);
        select! { _ = &mut one => two.now_or_never().is_some(), _ = &mut two => one.now_or_never().is_some() }
    } => fails(VIOLATED).says("its tasks do not run yet");
    two_ready_replies_are_kept_until_they_matter: {
        let (one, two) = (read(patient(cx).await), read(patient(cx).await));
        pin!(one, two);
        let has_both = select! { _ = &mut one => two.now_or_never().is_some(), _ = &mut two => false };
        read(patient(cx).await).await;
        has_both
    } => fails(VIOLATED);
    two_silent_replies_can_be_ready_together: {
        let (one, two) = (read(patient(cx).await), read(patient(cx).await));
        pin!(one, two);
        let (is_first, has_both) = select! { biased; _ = &mut one => (true, (&mut two).now_or_never().is_some()), _ = &mut two => (false, false) };
        match (is_first, has_both) {
            (true, false) => _ = two.await,
            (false, _) => _ = one.await,
            (true, true) => {}
        }
        has_both
    } => fails(VIOLATED);
    replies_that_are_joined_add_no_step: {
        let (one, two) = join!(read(patient(cx).await), read(patient(cx).await));
        one != two
    } => passes().omits(&[]);
    a_second_reply_whose_value_could_matter_is_named: {
        let twice = |redis: Connection| async { read(redis.clone()).await != read(redis).await };
        join!(twice(patient(cx).await), twice(patient(cx).await)).0
    } => passes().omits(&["two replies that are ready together"]);
    a_reply_can_be_ready_when_the_timer_wins: {
        let reply = read(patient(cx).await);
        pin!(reply);
        select! { biased; () = sleep(SECOND) => reply.now_or_never().is_some(), _ = &mut reply => false }
    } => fails(VIOLATED).says("a timer is overdue");

    // Time.
    a_sleep_can_end_late: timed(sleep(SECOND)).await > 2 * SECOND => fails(VIOLATED).says("a timer is overdue");
    a_sleep_can_end_a_little_late: (3 * SECOND..5 * SECOND).contains(&timed(sleep(SECOND)).await) => fails(VIOLATED);
    a_sleep_never_ends_early: timed(sleep(SECOND)).await < SECOND => passes().omits(&[]);
    a_late_sleep_is_kept_until_it_matters: {
        spawn(async { for _ in 0..2 { sleep(SECOND * 3 / 4).await } });
        let is_late = timed(sleep(SECOND)).await > 2 * SECOND;
        read(patient(cx).await).await;
        is_late
    } => fails(VIOLATED);
    a_reply_can_come_between_two_limits: {
        let waited = timed(read(patient(cx).await)).await;
        SECOND < waited && waited < 2 * SECOND
    } => fails(VIOLATED).says("1.024s have passed");
    a_delay_between_two_limits_is_kept_until_it_matters: {
        let redis = patient(cx).await;
        let waited = timed(read(redis.clone())).await;
        read(redis).await;
        10 * SECOND < waited && waited < 20 * SECOND
    } => fails(VIOLATED);
    a_reply_can_be_taken_after_its_timeout: {
        let (mut redis, start) = (connect(cx).await, Instant::now());
        redis.exists::<_, bool>("key").await.is_ok() && start.elapsed() > 5 * SECOND
    } => fails(VIOLATED);
    slow_and_fast_replies_are_combined: {
        let redis = patient(cx).await;
        let is_slow = || timed(read(redis.clone())).map(|waited| waited > SECOND);
        [is_slow().await, is_slow().await, is_slow().await] == [true, false, true]
    } => fails(VIOLATED);
    a_time_that_is_sent_stays_finite: {
        let redis = patient(cx).await;
        let waited = timed(read(redis.clone())).await;
        _ = redis.clone().exists::<_, bool>(waited.as_millis().to_string()).await;
        false
    } => passes().omits(&["other lengths and combinations of delays"]);
    a_timeout_adds_no_omission: timeout(SECOND, read(patient(cx).await)).await == Ok(Some(0)) => passes().omits(&[]);

    // What no search here can vary.
    a_remaining_time_is_refused: {
        let mut redis = patient(cx).await;
        _ = redis.pset_ex::<_, _, ()>("key", 1, 2_000).await;
        matches!(redis.pttl::<_, i64>("key").await, Ok(0..1_000))
    } => refuses("this Redis has no clock");
    the_wall_clock_is_named: {
        let start = SystemTime::now();
        read(patient(cx).await).await;
        start.elapsed().is_ok_and(|waited| waited > 3_600 * SECOND)
    } => passes().says("assumes that the program reads neither `SystemTime`");
    a_rare_random_branch_is_named: rand::random::<u64>() == 7
        => passes().omits_on_linux(&["other random numbers"]);
    a_thread_is_named: std::thread::spawn(|| false).join().unwrap_or(true)
        => passes().omits_on_linux(&["what a thread or a process does"]);
    a_blocking_socket_is_named: std::net::UdpSocket::bind("127.0.0.1:0").is_err()
        => passes().omits_on_linux(&["other results of a real socket"]);

    // A `run` that does not end.
    a_wait_for_a_thread_gets_a_note: {
        let (sender, receiver) = tokio::sync::oneshot::channel();
        std::thread::spawn(move || (std::thread::sleep(SECOND), sender.send(true)));
        receiver.await.unwrap_or_default()
    } => passes().says("never ends: it waits for something that no input provides");
    a_wait_in_some_runs_gets_a_note: cx.choose(2) == 1 && std::future::pending().await
        => passes().says("can wait forever");
    an_endless_loop_gets_a_note: loop {
        cx.checkpoint(&());
        sleep(SECOND).await;
    } => passes().says("note: `run` of client never ends");
}

#[test]
#[cfg(target_os = "linux")]
fn a_random_number_and_a_thread_have_their_line() {
    check::<true, true>(Case::a_rare_random_branch_is_named, "").points_at("rand::random");
    check::<true, true>(Case::a_thread_is_named, "").points_at("std::thread::spawn(|| false)");
}

#[test]
fn what_a_switch_omits_is_named_if_the_program_does_it() {
    check::<true, false>(Case::a_plain_read_omits_nothing, "").passes().omits(&[]);
    check::<true, false>(Case::a_sleep_can_end_late, "").passes().omits(&["timers that end late"]);
    check::<true, false>(Case::replies_that_are_joined_add_no_step, "").passes().omits(&["two replies"]);
    check::<true, false>(Case::spawned_tasks_send_in_any_order, "").passes().says("other orders of ready tasks");
    check::<false, false>(Case::a_plain_read_omits_nothing, "").passes().omits(&[]);
    check::<false, false>(Case::a_timeout_adds_no_omission, "").passes().omits(&["the passing of time"]);
}

#[test]
fn races_that_change_nothing_add_no_states() {
    let states = |report: Report| report.json()["checks"][0]["statistics"]["distinct"].as_u64().expect("a count");
    let args = "--output json";
    let with = check::<true, true>(Case::replies_that_are_joined_add_no_step, args);
    assert_eq!(states(with), states(check::<true, false>(Case::replies_that_are_joined_add_no_step, args)));
}

#[test]
fn omissions_do_not_depend_on_threads_or_the_search() {
    let lines = |args: &str| {
        let report = check::<true, false>(Case::spawned_tasks_send_in_any_order, &format!("--output json {args}"));
        report.json()["checks"][0]["assurance"]["not_explored"].as_array().expect("a list").clone()
    };
    let alone = lines("--threads 1");
    assert_eq!(alone.len(), 3);
    assert_eq!(alone, lines("--threads 4"));
    assert_eq!(alone, lines("--search reduced"));
}
