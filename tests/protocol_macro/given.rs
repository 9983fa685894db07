//! An assumption that each check makes by default.

use quorate::cluster::entry;

use crate::{assert_has, run, run_with_spec};

quorate::protocol! {
    /// A backup takes over if it suspects the primary.
    pub protocol Failover;
    enum Msg {}
    enum Timer { Silence }
    role primary: Primary { is_retired: bool }
    role backup: Backup { leads: bool }

    /// The backup suspects only a primary that has retired.
    given accurate(primary, backup) { !backup.leads || primary.is_retired }
    /// It makes the search smaller.
    assume steady(primary) { !primary.is_retired }

    always one_primary(primary, backup) { primary.is_retired || !backup.leads }
    sometimes takes_over(backup) { backup.leads }
}

impl Role for Primary {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.set_timer(Timer::Silence);
    }

    fn on_timer(&mut self, _: Timer, _: &mut Cx) {
        self.is_retired = true;
    }
}

impl Role for Backup {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.set_timer(Timer::Silence);
    }

    fn on_timer(&mut self, _: Timer, _: &mut Cx) {
        self.leads = true;
    }
}

#[test]
fn a_check_makes_a_given_assumption_unless_it_names_others() {
    let check = |options: &str| run(entry::<Failover>(), format!("check failover {options}").trim());
    assert_has(&check(""), "assuming accurate");
    assert_has(&check(""), "3 distinct states");
    assert_has(&check("--assume none"), "one-primary is violated");
    assert_has(&check("--assume steady"), "one-primary is violated");
}

#[test]
fn a_given_assumption_is_tested_where_it_is_named_as_a_property() {
    assert_has(&run(entry::<Failover>(), "check failover --property accurate"), "accurate is violated after 1 step");
}

#[test]
fn a_spec_has_it_unless_a_check_switches_it_off() {
    let spec = r#"
        protocol = "failover"
        [[check]]
        name = "relies on it"
        [[check]]
        name = "needs it"
        assume = []
        expect.one-primary = "violated"
    "#;
    assert_has(&run_with_spec(entry::<Failover>(), "check spec.toml", spec), "2 as expected");
}
