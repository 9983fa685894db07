//! Two clients and a server that counts calls. Each case is a client, with the report that it must get.

use std::future::ready;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::FutureExt;
use quorate::model::Refusal;
use quorate_tokio::{Cx, NoDeviation, Nodes, Program, Property, Rpc, entry};
use tokio::select;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};

use crate::{Params, Report};

const BAD: u64 = 99;
const VIOLATED: &str = "never-bad is violated";
const HALF_A_MINUTE: Duration = Duration::from_secs(30);

struct Cases;

impl Program for Cases {
    const NAME: &str = "cases";
    const INPUTS_MAX: usize = 16;
    type Params = Params;
    type Deviation = NoDeviation;
    /// The server adds the request to its number, and returns the old number.
    type Service = Rpc<u64, u64>;
    type Disk = u64;
    type Shown = u64;

    fn roles(_: &Params) -> Vec<(&'static str, usize)> {
        vec![("server", 1), ("client", 2)]
    }

    async fn run(cx: Cx<Self>) {
        if cx.role() == "server" {
            return cx.serve(0, |sum, amount| std::mem::replace(sum, *sum + amount)).await;
        }
        // Every case starts with a hidden difference between runs.
        let first = cx.call(0, 1).await;
        cx.show(client(cx.params().case, &cx, first).await);
    }

    fn properties() -> Vec<Property<Self>> {
        let is_bad = |all: &Nodes<Self>| all.shown().contains(&BAD).then(|| "a client shows 99".into());
        vec![Property::always("never-bad", "No client shows 99.", is_bad)]
    }
}

fn bad_if(is_bad: bool) -> u64 {
    if is_bad { BAD } else { 0 }
}

async fn coin() -> bool {
    select! { () = ready(()) => false, () = ready(()) => true }
}

/// Defines `client`, and a test for each case: its name, the client's code, arguments, and what the report must be.
macro_rules! cases {
    ($cx:ident, $first:ident; $($name:ident: $code:expr, $($args:literal => $($method:ident($($arg:expr)?)).+),+;)*) => {
        #[allow(non_camel_case_types, reason = "the names of the tests")]
        enum Case { $($name),* }

        #[allow(clippy::disallowed_types, reason = "a trap")]
        async fn client(case: usize, $cx: &Cx<Cases>, $first: u64) -> u64 {
            $(if case == Case::$name as usize { return Box::pin(async { $code }).await; })*
            unreachable!("there is no case {case}")
        }

        $(#[test]
        fn $name() {
            $(Report::of(entry::<Cases>(), &format!("-p case={} {}", Case::$name as usize, $args))$(.$method($($arg)?))+;)+
        })*
    };
}

cases! { cx, first;
    the_first_branch_of_a_select_is_explored: bad_if(!coin().await), "" => fails(VIOLATED);
    the_second_branch_of_a_select_is_explored: bad_if(coin().await), "" => fails(VIOLATED).says("several ready branches");
    each_of_eight_branches_is_explored: {
        let taken = select! {
            () = ready(()) => 0, () = ready(()) => 1, () = ready(()) => 2, () = ready(()) => 3,
            () = ready(()) => 4, () = ready(()) => 5, () = ready(()) => 6, () = ready(()) => 7,
        };
        // Each result adds states, so the count is that of the next case only if all are found.
        if cx.me() == 1 { taken } else { 0 }
    }, "" => passes().says("45 distinct states");
    a_choice_of_eight_has_as_many_states: if cx.me() == 1 { cx.choose(8).into() } else { 0 },
        "" => passes().says("45 distinct states");
    selects_in_one_poll_are_combined: {
        let coins = [coin().await, coin().await, coin().await];
        cx.save(|disk| *disk = coins.iter().fold(0, |bits, coin| 2 * bits + u64::from(*coin)));
        bad_if(coins == [true, false, true])
    }, "" => fails(VIOLATED);
    both_results_of_a_select_are_kept_until_they_matter: {
        let coin = coin().await;
        cx.call(0, 0).await;
        cx.call(0, 0).await;
        bad_if(coin == (cx.disk() == 0))
    }, "" => fails(VIOLATED);
    the_other_result_of_a_select_is_kept_too: {
        let coin = coin().await;
        cx.call(0, 0).await;
        cx.call(0, 0).await;
        bad_if(!coin)
    }, "" => fails(VIOLATED);
    a_select_with_one_ready_branch_adds_no_state: select! { () = ready(()) => 0, () = std::future::pending() => BAD },
        "" => passes().says("12 distinct states");
    a_plain_client_has_twelve_states: 0, "" => passes().says("12 distinct states");
    a_select_in_a_loop_is_finite_with_a_checkpoint: loop {
        cx.checkpoint(&());
        cx.call(0, 0).await;
        let side = coin().await;
        cx.show(side.into());
    }, "" => passes();
    a_select_that_decides_only_a_timer_is_explored: {
        if coin().await { sleep(HALF_A_MINUTE).await } else { std::future::pending().await }
        BAD
    }, "" => fails(VIOLATED);
    time_passes_during_a_call: {
        let start = Instant::now();
        cx.call(0, 0).await;
        let is_late = start.elapsed() > HALF_A_MINUTE;
        cx.call(0, 0).await;
        bad_if(is_late)
    }, "" => fails(VIOLATED).says("30 days have passed");
    a_timeout_can_return_a_reply_after_its_deadline: {
        let start = Instant::now();
        bad_if(timeout(HALF_A_MINUTE, cx.call(0, 0)).await.is_ok() && start.elapsed() > HALF_A_MINUTE)
    }, "" => fails(VIOLATED).says("a timer is overdue");
    a_timeout_does_not_end_before_its_deadline: {
        let start = Instant::now();
        bad_if(timeout(HALF_A_MINUTE, cx.call(0, 0)).await.is_err() && start.elapsed() < HALF_A_MINUTE)
    }, "" => passes();
    the_delays_of_several_calls_add_up: {
        let start = Instant::now();
        for _ in 0..3 {
            let Ok(_) = timeout(HALF_A_MINUTE, cx.call(0, 0)).await else { return 0 };
        }
        bad_if(start.elapsed() > Duration::from_secs(89))
    }, "" => fails(VIOLATED);
    a_timeout_races_with_the_reply: bad_if(timeout(HALF_A_MINUTE, cx.call(0, 0)).await.is_err()), "" => fails(VIOLATED);
    timers_expire_in_order: select! { biased; () = sleep(HALF_A_MINUTE) => 0, () = sleep(2 * HALF_A_MINUTE) => BAD },
        "" => passes();
    two_timers_can_be_ready_together: select! { () = sleep(HALF_A_MINUTE) => 0, () = sleep(2 * HALF_A_MINUTE) => BAD },
        "" => fails(VIOLATED).says("a timer is overdue");
    the_real_clock_is_named_in_the_verdict: {
        let start = std::time::Instant::now();
        sleep(20 * HALF_A_MINUTE).await;
        bad_if(start.elapsed() > 10 * HALF_A_MINUTE)
    }, "" => passes().says("`std::time::Instant`"),
        "--output json" => says("`std::time::Instant`");
    a_race_between_tasks_is_named_in_the_verdict: {
        let (sender, mut receiver) = tokio::sync::mpsc::unbounded_channel();
        _ = [0, BAD].map(|value| (sender.clone(), value)).map(|(sender, value)| tokio::spawn(async move { sender.send(value) }));
        receiver.recv().await.unwrap_or_default()
    }, "" => passes().says("not explored: tasks that run in parallel");
    the_order_of_a_hash_set_is_refused: std::collections::HashSet::<u64>::from_iter(100..1000).into_iter().take(4).sum(),
        "" => refuses("not deterministic").says("HashMap");
    a_rare_order_of_a_hash_set_is_no_silent_pass: std::collections::HashSet::from([1, 2]).into_iter().next().unwrap_or(0),
        "" => refuses("not deterministic");
    a_difference_that_does_not_recur_is_no_violation: {
        static IS_FIRST: AtomicBool = AtomicBool::new(true);
        IS_FIRST.swap(false, Ordering::Relaxed).into()
    }, "" => refuses("not deterministic");
    a_panic_is_reported_although_other_tasks_wake_each_other_at_their_end: {
        let ((one, from_one), (other, from_other)) = (oneshot::channel::<()>(), oneshot::channel::<()>());
        tokio::spawn(async move { (from_other.await, one) });
        tokio::spawn(async move { (from_one.await, other) });
        cx.call(0, 0).await;
        panic!("the first panic")
    }, "" => fails("the first panic").says("handlers-behave is violated").lacks("RefCell");
    the_panic_of_a_detached_task_is_a_violation: (tokio::spawn(async { panic!("lost in a task") }), 0).1,
        "" => fails("lost in a task").says("handlers-behave is violated").points_at("panic!");
    a_caught_panic_does_not_hide_a_later_one: {
        _ = catch_unwind(|| panic!("a caught panic"));
        assert_eq!(first, BAD, "the second panic");
        0
    }, "" => fails("the second panic").says("handlers-behave is violated").points_at("assert_eq!");
    a_checkpoint_that_omits_a_reply_is_refused: (cx.checkpoint(&()), cx.call(0, 0).await, first).2, "" => fails("incomplete");
    a_checkpoint_does_not_hide_a_timer: {
        cx.checkpoint(&());
        select! { () = sleep(HALF_A_MINUTE), if first == 1 => BAD, () = cx.event("done") => 0 }
    }, "" => fails(VIOLATED);
    a_checkpoint_that_hides_a_second_result_is_refused: {
        cx.checkpoint(&());
        cx.event("done").await;
        bad_if(cx.choose(2) == 1 && first == 1)
    }, "" => fails("incomplete");
    an_interval_that_skips_its_backlog_is_finite: {
        let mut interval = tokio::time::interval(HALF_A_MINUTE);
        interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            interval.tick().await;
            cx.checkpoint(&());
            cx.call(0, 0).await;
        }
    }, "" => passes();
    the_backlog_of_an_interval_is_hidden_state: {
        let mut interval = tokio::time::interval(HALF_A_MINUTE);
        loop {
            interval.tick().await;
            cx.checkpoint(&());
            cx.call(0, 0).await;
        }
    }, "" => fails("incomplete");
    a_checkpoint_does_not_hide_a_choice: {
        let number = cx.choose(2);
        cx.checkpoint(&());
        cx.call(0, 0).await;
        bad_if(number == 1)
    }, "" => fails(VIOLATED).says("`choose` returns 1");
    a_violation_is_reported_despite_a_wrong_checkpoint: match cx.me() {
        1 => BAD,
        _ => (cx.checkpoint(&()), cx.call(0, 0).await, cx.call(0, 0).await, first).3,
    }, "" => fails(VIOLATED), "--keep-going" => fails(VIOLATED);
    a_blocking_task_is_refused: tokio::task::spawn_blocking(|| BAD).await.unwrap_or_default(), "" => refuses("`spawn_blocking`"),
        "--property never-bad" => refuses("`spawn_blocking`");
    a_task_that_never_waits_is_refused: loop { tokio::task::yield_now().await }, "" => refuses("a task never waits");
    a_loop_without_a_checkpoint_is_refused: loop { sleep(HALF_A_MINUTE).await }, "" => refuses("without a checkpoint").points_at("client(cx.params().case");
    a_loop_with_a_checkpoint_is_finite: loop {
        cx.checkpoint(&());
        sleep(HALF_A_MINUTE).await;
    }, "" => passes();
    a_socket_is_refused: (tokio::net::TcpListener::bind("127.0.0.1:0").await, 0).1,
        "" => refuses("a real socket").points_at("TcpListener::bind");
    a_socket_in_a_detached_task_is_refused: {
        tokio::spawn(async {
            _ = tokio::net::UdpSocket::bind("127.0.0.1:0").await;
        });
        0
    }, "" => refuses("a real socket").points_at("UdpSocket::bind");
    a_caught_socket_is_refused: {
        _ = AssertUnwindSafe(async { tokio::net::UdpSocket::bind("127.0.0.1:0").await }).catch_unwind().await;
        0
    }, "" => refuses("a real socket").points_at("AssertUnwindSafe");
    a_caught_refusal_is_reported: {
        cx.show(1);
        _ = catch_unwind(AssertUnwindSafe(|| cx.show(2)));
        1
    }, "" => refuses("no property can see 1").points_at("cx.show(2)");
    a_program_can_raise_a_refusal: Refusal::new("no model of this").raise(), "" => refuses("no model of this");
    two_waits_for_one_event_are_refused: (tokio::join!(cx.event("go"), cx.event("go")), 0).1,
        "" => refuses("two tasks wait").points_at("cx.event");
    an_event_beside_a_call_is_named: (tokio::join!(cx.event("go"), cx.call(0, 0)), 0).1,
        "" => passes().omits(&["a request or an event"]);
    a_server_and_its_plain_clients_omit_nothing: 0, "" => passes().omits(&[]).lacks("never ends");
    a_value_that_no_property_can_see_is_refused: (cx.show(BAD), 0).1, "" => refuses("no property can see 99").points_at("cx.show(client(");
    a_call_to_an_unknown_node_is_a_violation: cx.call(7, 0).await,
        "" => fails("there is no node 7").says("is violated").points_at("cx.call(7");
    every_combination_of_choices_is_explored: bad_if([cx.choose(3), cx.choose(2), cx.choose(3)] == [2, 1, 1]),
        "" => fails(VIOLATED).says("`choose` returns 2");
    a_failed_call_may_take_effect_later: {
        let has_failed = cx.me() == 1 && cx.try_call(0, 10).await.is_err();
        bad_if(has_failed && cx.call(0, 0).await < 10 && cx.call(0, 0).await >= 10)
    }, "" => passes(), "-p failures=1" => fails(VIOLATED).says("a call to server fails` at step").lacks("no injected fault");
    failures_have_a_budget: bad_if(cx.try_call(0, 0).await.is_err() && cx.try_call(0, 0).await.is_err()),
        "-p failures=1" => passes(), "-p failures=2" => fails(VIOLATED);
    the_disk_survives_a_crash: {
        cx.save(|disk| *disk += 1);
        bad_if(cx.disk() == 2 && cx.is_restart())
    }, "" => passes(), "--crashes 1" => fails(VIOLATED);
    a_reply_from_before_a_crash_answers_no_later_call: {
        // Before the crash, the reply to the first call may be 0. After it, the sum has included that call.
        let had_reply = cx.disk() == 1;
        cx.save(|disk| *disk = 1);
        cx.call(0, 100).await;
        bad_if(had_reply && cx.call(0, 0).await < 100)
    }, "--crashes {total=1,of=[\"client\"]}" => passes();
    faults_that_confuse_replies_are_refused: 0,
        "--duplicates 1" => fails("do not support duplicates"),
        "--network duplicating" => fails("do not support duplicates"),
        "--lost-saves 1 --crashes 1" => fails("do not support `lost_saves`");
}

/// A client whose call a spawned task of the server answers after a sleep.
struct Waiting;

impl Program for Waiting {
    const NAME: &str = "waiting";
    type Params = Params;
    type Deviation = NoDeviation;
    type Service = Rpc<(), ()>;
    type Disk = ();
    type Shown = bool;

    fn roles(_: &Params) -> Vec<(&'static str, usize)> {
        vec![("server", 1), ("client", 1)]
    }

    async fn run(cx: Cx<Self>) {
        if cx.role() == "client" {
            match cx.params().case {
                0 => cx.call(0, ()).await,
                _ => select! { () = cx.call(0, ()) => {}, () = cx.call(0, ()) => {} },
            }
            return cx.show(true);
        }
        loop {
            let ((), responder) = cx.accept().await;
            tokio::spawn(async {
                sleep(HALF_A_MINUTE).await;
                responder.send(());
            });
        }
    }

    fn properties() -> Vec<Property<Self>> {
        let waits = |all: &Nodes<Self>| (!all.shown()[1]).then(|| "the client waits".into());
        vec![
            Property::no_deadlock("not-stuck", "It is not stuck.", waits),
            Property::eventually("ends", "It ends.", waits),
        ]
    }
}

#[test]
fn a_call_is_answered_unless_a_fault_loses_it() {
    Report::of(entry::<Waiting>(), "").passes();
    for fault in ["--loss 1", "--crashes {total=1,of=[\"server\"]}"] {
        for property in ["not-stuck", "ends"] {
            Report::of(entry::<Waiting>(), &format!("{fault} --property {property}"))
                .says(&format!("{property} is violated"));
        }
    }
}

#[test]
fn a_reply_that_waits_for_a_lost_one_is_no_deadlock() {
    Report::of(entry::<Waiting>(), "-p case=1 --loss 1").passes();
}
