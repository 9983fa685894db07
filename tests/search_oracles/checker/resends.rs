//! An `ActorModel` that resends without a bound, and declares nothing.

use std::borrow::Cow;

use quorate::checker::*;
use stateright::Expectation::{Always, Eventually};
use stateright::actor::{Actor, ActorModel, Id, Network, Out, model_timeout};

use super::declared::{assert_has, is_found, printed};

const LAST: u8 = 2;

/// Actor 1 sends each number until actor 0 has stored it and sent it back.
#[derive(Clone)]
struct Counting;

fn resend(id: Id, number: u8, out: &mut Out<Counting>) {
    if id == Id::from(1) && number <= LAST {
        out.send(Id::from(0), number);
        out.set_timer((), model_timeout());
    }
}

impl Actor for Counting {
    type Msg = u8;
    type State = u8;
    type Timer = ();
    type Random = ();
    type Storage = u8;

    fn on_start(&self, id: Id, saved: &Option<u8>, out: &mut Out<Self>) -> u8 {
        resend(id, saved.unwrap_or(0), out);
        saved.unwrap_or(0)
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, u8>, _: &(), out: &mut Out<Self>) {
        resend(id, **state, out);
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, u8>, sender: Id, number: u8, out: &mut Out<Self>) {
        if id == Id::from(0) {
            *state.to_mut() = number;
            out.save(number);
            out.send(sender, number);
        } else {
            *state.to_mut() += u8::from(number == **state);
            out.save(**state);
        }
    }
}

fn model() -> ActorModel<Counting> {
    ActorModel::new((), ())
        .actors([Counting, Counting])
        .init_network(Network::new_ordered([]))
        .property(Eventually, "done", |_, state| *state.actor_states[1] > LAST)
        .property(Always, "kept", |_, state| *state.actor_states[0] + 1 >= *state.actor_states[1])
        .property(Always, "few", |_, state| *state.actor_states[1] < LAST || state.network.len() < 500)
}

#[test]
fn a_resend_timer_is_decided_and_the_result_names_its_test() {
    let entry = actor_entry("model", |()| model().quorate());
    let options = "--property done --property kept --crashes 1 --loss 1";
    let unaccepted = printed(&entry, options);
    assert_has(&unaccepted, "result: undecided");
    assert_has(&unaccepted, "add `--allow unread-network`");

    let proof = printed(&entry, &format!("{options} --allow unread-network"));

    assert_has(&proof, "done eventually holds");
    assert_has(&proof, "kept always holds");
    assert_has(&proof, "that conditions ignore the network is tested, not proved");
    assert_eq!(is_found(&entry, "kept", "--search resend --network unordered"), Some(true));
}

#[test]
fn a_condition_or_a_boundary_that_reads_the_network_gets_no_proof() {
    let entry = actor_entry("model", |()| model().quorate());
    assert_eq!(is_found(&entry, "few", "--search resend"), None);

    let bounded = actor_entry("model", |()| model().within_boundary(|_, state| state.network.len() < 9).quorate());
    assert_eq!(is_found(&bounded, "done", "--search resend"), None);
}
