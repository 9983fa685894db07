//! Runs of plain stateright actors.

use std::borrow::Cow;

use quorate::checker::*;
use stateright::Expectation;
use stateright::actor::register::{RegisterActor, RegisterMsg};
use stateright::actor::{Actor, ActorModel, Id, Network, Out, model_peers, model_timeout};
use stateright::semantics::LinearizabilityTester;
use stateright::semantics::register::Register;

use super::assert_prints;

/// A correct register at one server.
#[derive(Clone)]
struct Cell;

impl Actor for Cell {
    type Msg = RegisterMsg<u64, char, ()>;
    type State = char;
    type Timer = ();
    type Storage = char;
    type Random = ();

    fn on_start(&self, _: Id, saved: &Option<char>, _: &mut Out<Self>) -> char {
        saved.unwrap_or('-')
    }

    fn on_msg(&self, _: Id, value: &mut Cow<'_, char>, src: Id, msg: Self::Msg, out: &mut Out<Self>) {
        if let RegisterMsg::Put(id, new) = msg {
            *value.to_mut() = new;
            out.save(new);
            out.send(src, RegisterMsg::PutOk(id));
        } else if let RegisterMsg::Get(id) = msg {
            out.send(src, RegisterMsg::GetOk(id, **value));
        }
    }
}

#[test]
fn a_restarted_client_is_blamed_for_an_invalid_history_and_the_remedy_holds() {
    let cell = actor_entry("cell", |()| {
        ActorModel::new((), LinearizabilityTester::new(Register('-')))
            .actors([RegisterActor::Server(Cell), RegisterActor::Client { put_count: 1, server_count: 1 }])
            .init_network(Network::new_unordered_nonduplicating([]))
            .record_msg_in(RegisterMsg::record_returns)
            .record_msg_out(RegisterMsg::record_invocations)
            .property(Expectation::Always, "linearizable", |_, state| state.history.serialized_history().is_some())
            .quorate()
    });
    let table = r#"{total=1,of=["server"]}"#;

    assert_prints(
        &cell,
        "check cell --crashes 1",
        &["restarted client1 invalidates the history", table, "Put(1, 'A')"],
    );
    assert_prints(&cell, &format!("check cell --crashes {table}"), &["1 property holds"]);
}

/// A server in an election without a bound on terms. It does not save its vote.
struct Voter(Vec<Id>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct State {
    term: usize,
    leads: bool,
    log: Vec<usize>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum Msg {
    Ask(usize),
    Vote(usize),
    Copy(usize, Vec<usize>),
}

impl Actor for Voter {
    type Msg = Msg;
    type State = State;
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        out.set_timer((), model_timeout());
        State::default()
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, State>, (): &(), out: &mut Out<Self>) {
        let state = state.to_mut();
        if state.leads {
            state.log.push(state.term);
            out.broadcast(&self.0, &Msg::Copy(state.term, state.log.clone()));
        } else {
            state.term += 1;
            out.broadcast(&self.0, &Msg::Ask(state.term));
        }
        out.set_timer((), model_timeout());
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, State>, src: Id, msg: Msg, out: &mut Out<Self>) {
        let state = state.to_mut();
        match msg {
            Msg::Ask(term) if term > state.term => {
                state.term = term;
                state.leads = false;
                out.send(src, Msg::Vote(term));
            }
            Msg::Vote(term) if term == state.term => state.leads = true,
            Msg::Copy(term, log) if term >= state.term => *state = State { term, leads: false, log },
            _ => {}
        }
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn a_check_that_a_walk_ends_prints_the_shortest_run() {
        let election = actor_entry("election", |()| {
            ActorModel::new((), ())
                .actors((0..3).map(|ix| Voter(model_peers(ix, 3))))
                .init_network(Network::new_unordered_nonduplicating([]))
                .max_crashes(1)
                .property(Expectation::Always, "one leader", |_, state| {
                    let terms = state.actor_states.iter().filter(|it| it.leads).map(|it| it.term);
                    quorate::short::pairs(terms).all(|(one, other)| one != other)
                })
                .quorate()
        });
        assert_prints(
            &election,
            "check election --threads 1 --verbose",
            &["violated after 8 steps", "found by a walk"],
        );
    }
}
