//! Random protocols in `protocol!`. They declare no symmetry, and many are symmetric except for one detail.
//!
//! They are no `Family`, because the unit tests of the core compile those without the macro.

use quorate_core::cluster::{Instance, entry};
use quorate_core::engine::Method;
use quorate_core::model::{Budget, Environment, NetworkKind, ParamValue, Reductions};
use quorate_core::proof::REDUCTIONS;
use quorate_test_support::effort::{case_count, first_seed, floor};

use super::case::{Case, Tally};
use super::generators::{Dice, Family, Subject};
use super::verdicts::compare;

/// An id that no renaming reaches.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, quorate::serde::Serialize)]
#[serde(crate = "quorate::serde")]
pub struct Hidden(Option<Id>);

quorate::protocol! {
    /// Members ask a hub, which answers by dice.
    protocol Drawn;
    params { seed = 0 in 0..=1_000_000 }
    enum Flaw { Nothing, OddMember, OddSender, Order, HiddenId }
    let flaw: Flaw = Dice::of(&[params.seed as u64, 0])
        .pick(&[Flaw::Nothing, Flaw::Nothing, Flaw::OddMember, Flaw::OddSender, Flaw::Order, Flaw::HiddenId]);
    struct Owner(Id);
    struct Msg { kind: u8 }
    role hub: Hub { saved phase: u8, owner: Option<Owner>, hidden: Hidden }
    role member: [Member; 2 + params.seed % 2] { saved phase: u8, mark: u8 }

    always distinct(member) { member.iter().map(|m| m.mark).all(|v| v < 2 || member.iter().map(|m| m.mark).filter(|&w| w == v).count() < 2) }
    always owned(hub, member) { member.iter().all(|m| m.mark < 2 || hub.owner == Some(Owner(m.id()))) }
    always last(member) { member[member.len() - 1].mark != 1 }
    always present(member) { member.iter().all(|m| m.is_up() || m.phase < 2) }
    always behind(hub, member) { member.iter().all(|m| m.phase < hub.phase || m.phase == 0) }
    always behind_whole(hub, member) { whole(member).iter().all(|m| m.phase < hub.phase || m.phase == 0) }
    sometimes marked(member) { member.iter().all(|m| m.mark > 0) }
    no_deadlock served(member) { member.iter().any(|m| m.mark > 0) }
    eventually advanced(member) { member.iter().all(|m| m.phase > 0) }
    always_step rises(member) { member.iter().all(|m| m.after.mark >= m.before.mark) }
    always_step rises_whole(member) { whole(member).iter().all(|m| m.after.mark >= m.before.mark) }
    always_step rests(member) { member.iter().all(|m| m.before.mark != 2) }
    always_step rests_whole(member) { whole(member).iter().all(|m| m.before.mark != 2) }
    always_step keeps(hub) { hub.before.owner.is_none() || hub.after.owner == hub.before.owner }
    always_step keeps_whole(hub) { whole(hub).before.owner.is_none() || hub.after.owner == hub.before.owner }
}

/// Makes a condition read whole nodes.
fn whole<T>(nodes: T) -> T {
    nodes
}

/// The flaw shows only for some events.
fn dice(cx: &Cx<'_>, event: [u8; 4], is_odd: bool) -> Dice {
    let key = [cx.params.seed as u64, u32::from_le_bytes(event).into()];
    Dice::of(&[key[0], key[1], (is_odd && Dice::of(&key).percent(40)).into()])
}

impl Role for Hub {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let sender = cx.sender();
        let is_odd = match cx.flaw {
            Flaw::OddSender => cx.member.last() == Some(&sender),
            Flaw::Order => self.owner > Some(Owner(sender)),
            Flaw::HiddenId => *self.hidden.0.get_or_insert(sender) == sender,
            Flaw::Nothing | Flaw::OddMember => false,
        };
        let mut dice = dice(cx, [1, self.phase, msg.kind, (self.owner == Some(Owner(sender))).into()], is_odd);
        if self.phase < 3 {
            self.phase += dice.pick(&[1, 1, 2]);
            self.owner = dice.percent(60).then_some(Owner(sender)).or(self.owner.take());
            cx.reply(Msg { kind: dice.pick(&[0, 1]) });
        }
    }
}

impl Role for Member {
    fn on_start(&mut self, cx: &mut Cx) {
        if self.phase == 0 {
            cx.send(cx.hub, Msg { kind: 0 });
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let mut dice = dice(cx, [2, self.phase, msg.kind, self.mark], cx.flaw == Flaw::OddMember && cx.index() == 1);
        if self.phase < 2 {
            self.phase += 1;
            self.mark = dice.pick(&[self.mark, 0, 1, 2]);
            if dice.percent(50) {
                cx.reply(Msg { kind: 1 });
            }
        }
    }
}

fn draw(seed: u64) -> Option<Case> {
    let mut dice = Dice::of(&[seed, 3]);
    let network = dice.pick(&[NetworkKind::Unordered, NetworkKind::Duplicating, NetworkKind::Fifo]);
    let mut environment = Environment { network, ..Environment::default() };
    environment.crashes.total = Budget::AtMost(dice.pick(&[0, 1]));
    let params = [("seed".to_owned(), ParamValue::Count((seed % 1_000_000) as usize))].into_iter().collect();
    let instance = Instance { protocol: "drawn".to_owned(), params, deviations: Vec::new(), environment };
    let entry = entry::<Drawn>();
    let properties = entry.properties().into_iter().map(|card| card.name).collect();
    Case::of(Family::Written("short"), seed, Subject { entry, instance, properties }, None)
}

#[test]
fn all_searches_agree_on_protocols_of_the_macro() {
    const COUNT: u32 = 60;
    let mut tally = Tally::default();
    for case in (first_seed()..).filter_map(draw).take(case_count(COUNT) as usize) {
        let one = Dice::of(&[case.seed, 4]).below(case.all().iter().count() as u64) as usize;
        for method in REDUCTIONS.map(|reduction| reduction.card().method).into_iter().chain([Method::Auto]) {
            for open in [case.all(), case.those(|ix| ix == one)] {
                compare(&case, open, method, Reductions::NONE, &mut tally);
            }
        }
        // All searches share the readings, so their oracle is the same condition on whole nodes.
        for ix in case.those(|ix| case.name(ix).ends_with("-whole")).iter() {
            case.judge_one(ix - 1, case.full.findings()[ix].is_some()).unwrap();
        }
        tally.add("crashes", case.subject.instance.environment.crashes.total != Budget::AtMost(0));
    }
    println!("{tally:?}");
    for what in ["replayed", "reduced", "commuting", "decoupled", "crashes"] {
        assert!(tally.of(what) > floor(COUNT / 10), "too few of `{what}`");
    }
}
