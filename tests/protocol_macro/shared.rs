//! Two roles with one struct, a protocol's own timed mode, and the name of an option.

use quorate::cluster::entry;

use crate::{assert_has, run};

quorate::protocol! {
    pub protocol Watch;
    timed { tick_ms = 10, delay = 1 }
    params { patience = Patience::Ms20 }
    enum Patience { Ms10 = "10-ms", Ms20 = "20-ms" }
    enum Msg { Alive }
    enum Timer { Silence }
    role primary: Server { saved place: usize = index, suspects: bool }
    role backup: [Server; 2];

    always trusted(primary, backup) { primary.place == 0 && backup.iter().all(|b| !b.suspects) }
    always numbered(backup) { backup[0].place == 0 && backup[1].place == 1 }
    always calm(primary) { !primary.suspects }
}

impl Role for Server {
    fn on_start(&mut self, cx: &mut Cx) {
        let ms = if cx.params.patience == Patience::Ms10 { 10 } else { 20 };
        if cx.id() == cx.primary {
            cx.broadcast(cx.backup, Msg::Alive);
        } else {
            cx.set_timer_ms(Timer::Silence, ms..=ms);
        }
    }

    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        cx.cancel_timer(Timer::Silence);
    }

    fn on_timer(&mut self, _: Timer, _: &mut Cx) {
        self.suspects = true;
    }
}

#[test]
fn a_protocol_is_timed_unless_the_check_says_otherwise() {
    let printed = run(entry::<Watch>(), "check watch");
    assert_has(&printed, "trusted always");
    assert!(!printed.contains("violated"), "{printed}");
    for options in ["-p patience=10-ms", "--timing asynchronous", r#"--timing {mode="timed",delay=2}"#] {
        assert_has(&run(entry::<Watch>(), &format!("check watch {options}")), "trusted is violated");
    }
}

#[test]
fn conditions_tell_two_roles_with_one_struct_apart() {
    let check = |options| run(entry::<Watch>(), &format!("check watch --timing asynchronous {options}"));
    assert_has(&check("--property trusted"), "primary.place = 0, backup0.suspects = true, backup1.suspects = false");
    let printed = check("--property calm --property numbered --crashes 1");
    assert_has(&printed, "calm always");
    assert!(!printed.contains("violated"), "{printed}");
}
