//! The full search under a symmetry that the protocol does not declare.

use quorate::cluster::entry;

use crate::{assert_has, run};

quorate::protocol! {
    /// Each runner counts its laps. The `lazy` one stops a lap early, and the `cheat` runs one more.
    pub protocol Race;
    params { runners = 4 in 2..=9, laps = 2 in 1..=9, lazy = 9 in 0..=9, cheat = 9 in 0..=9 }
    enum Msg {}
    enum Timer { Lap }
    role runner: [Runner; params.runners] { laps: usize }

    always fair(runner, params) { runner.iter().all(|it| it.laps <= params.laps) }
    always first_is_fair(runner, params) { runner[0].laps <= params.laps }
    always last_never_starts(runner) { runner[runner.len() - 1].laps == 0 }
    eventually all_start(runner) { runner.iter().all(|it| it.laps > 0) }
}

impl Role for Runner {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.set_timer(Timer::Lap);
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        self.laps += 1;
        let is = |number| usize::from(usize::from(cx.id()) == number);
        if self.laps + is(cx.params.lazy) < cx.params.laps + is(cx.params.cheat) {
            cx.set_timer(Timer::Lap);
        }
    }
}

fn check(options: &str) -> String {
    run(entry::<Race>(), &format!("check race --threads 1 {options}"))
}

#[test]
fn it_has_one_state_for_each_orbit() {
    assert_has(&check("--property fair --search full"), "81 distinct states");
    assert_has(&check("--property fair --search symmetric"), "symmetric search: 15 states");
}

#[test]
fn a_node_that_differs_keeps_its_name() {
    // The first runner has two states, and the others have ten orbits.
    assert_has(&check("--property fair --search symmetric -p lazy=0"), "symmetric search: 20 states");
    for cheat in 0..4 {
        assert_has(&check(&format!("--property fair --search symmetric -p cheat={cheat}")), "fair is violated");
    }
}

#[test]
fn a_property_that_names_a_node_gets_no_proof_from_its_images() {
    assert_has(&check("--property first-is-fair --search symmetric -p cheat=0"), "first-is-fair is violated");
    assert_has(&check("--property last-never-starts --search symmetric"), "result: undecided");
}

#[test]
fn it_leaves_fairness_to_the_plain_search() {
    assert_has(&check("--property all-start --search symmetric"), "result: undecided");
}

/// No other reduction supports these faults.
const UNUSUAL: &str = r#"--timing {mode="timed",tick_ms=1} --pauses {total=1,longest=1}"#;

#[test]
fn auto_uses_it_only_in_a_large_check() {
    let small = check(&format!("--property fair {UNUSUAL} --verbose"));
    assert_has(&small, "every reachable state was seen");

    let large = check(&format!("--property fair {UNUSUAL} -p runners=5 -p laps=9 --verbose"));
    assert_has(&large, "holds, by the symmetric search");
}
