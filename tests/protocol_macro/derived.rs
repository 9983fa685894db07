//! What the macro derives without a declaration: the symmetry of roles, and the fields that a property reads.

use quorate::cluster::entry;

use crate::{assert_has, run};

mod poll {
    use quorate::model::{Rename, Renaming};

    /// It has no `Rename`.
    #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize)]
    pub struct Opaque(Option<Id>);

    quorate::protocol! {
        /// Each voter votes, and then notes the receipt.
        pub protocol Poll;
        params { hides = false }
        struct Ballot<T>(T);
        struct Receipt(Id);
        enum Unusual { Kept, #[cfg(false)] Gone }
        #[allow(dead_code)]
        struct Borrowed<'a>(&'a str);
        enum Msg { Vote(Ballot<Id>), Counted(Receipt) }
        role chair: Chair { votes: BTreeSet<Ballot<Id>>, first: Opaque, wait: std::time::Duration, other: Unusual = Unusual::Kept }
        role voter: [Voter; 4] { saved is_counted: bool, never: u8 }

        always bounded(chair, voter) { voter.iter().filter(|v| v.is_counted).count() <= chair.votes.len() }
        always alike(voter) { voter[0].never == 0 && voter[0] == voter[1] }
        always paired(voter) { pairs(voter).all(|(a, b)| a.is_counted == b.is_counted || a.is_unusual()) }
        always uncounted(voter) { voter.iter().all(|v| v.is_up() || !v.is_counted) }
        always_step grows(voter) { voter.iter().any(|v| v.after.never > v.before.never) }
        always_step stays(voter) { voter.iter().all(|v| v.after.never == v.before.never) }
        /// Only a step after the last vote breaks it, and that changes none of its fields.
        always_step ends(chair, voter) { chair.before.votes.len() < 4 || voter[0].after.never > 0 }
    }

    /// The macro must leave this to the author.
    impl Rename for Receipt {
        fn rename(&self, names: &Renaming<'_>) -> Self {
            Self(names.id(self.0))
        }
    }

    impl Voter {
        fn is_unusual(&self) -> bool {
            self.never > 0
        }
    }

    impl Role for Chair {
        fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
            let Msg::Vote(ballot) = msg else { return };
            self.first = Opaque(self.first.0.or(cx.params.hides.then_some(ballot.0)));
            cx.reply(Msg::Counted(Receipt(ballot.0)));
            self.votes.insert(ballot);
        }
    }

    impl Role for Voter {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.send(cx.chair, Msg::Vote(Ballot(cx.id())));
        }

        fn on_msg(&mut self, _: Msg, _: &mut Cx) {
            self.is_counted = true;
        }
    }
}

fn check(options: &str) -> String {
    run(entry::<poll::Poll>(), &format!("check poll {options}"))
}

fn states(options: &str) -> u64 {
    let printed = check(&format!("--property bounded --output json {options}"));
    let report: serde_json::Value = serde_json::Deserializer::from_str(&printed).into_iter().next().unwrap().unwrap();
    assert_eq!(report["exit"]["code"], 0, "{printed}");
    report["checks"][0]["statistics"]["distinct"].as_u64().unwrap()
}

#[test]
fn a_reduction_exchanges_nodes_unless_a_value_hides_their_ids() {
    let [symmetric, hidden] = [false, true].map(|hides| states(&format!("--search commuting -p hides={hides}")));
    // Without symmetry, the chair alone has a state for each set of votes.
    assert!(symmetric < 16 && hidden > 16, "{symmetric}, {hidden}");
}

#[test]
fn the_full_search_does_not_take_the_guess_for_a_declaration() {
    assert_eq!(states("--search full"), 81);
    assert_has(&check("--reduce symmetry"), "does not support `symmetry`");
}

#[test]
fn two_nodes_are_compared_in_all_their_fields() {
    assert_has(&check("--property alike"), "alike is violated after 2 steps");
}

/// The evidence has the result of a call only if the macro has followed the nodes up to that call.
#[test]
fn a_condition_on_pairs_reads_only_what_it_takes_from_them() {
    assert_has(&check("--property paired"), "is_unusual() = false");
}

#[test]
fn a_step_that_changes_only_other_fields_can_be_a_violation() {
    assert_has(&check("--property grows"), "grows is violated after 2 steps");
    assert_has(&check("--property ends"), "ends is violated after 5 steps");
}

#[test]
fn a_property_of_steps_holds_if_its_fields_never_change() {
    assert_has(&check("--property stays --output json"), r#""exit": "expected""#);
}

#[test]
fn the_evidence_names_a_node_that_is_down() {
    assert_has(&check("--property uncounted --crashes 1"), "is down");
    assert_has(&check("--property bounded --crashes 1"), "chair is down, chair.votes = []");
}
