//! Raft's election as a plain stateright model, with the lines that give it all of quorate.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::process::ExitCode;

use quorate::checker::*;
use quorate::stateright::Expectation;
use quorate::stateright::actor::{Actor, ActorModel, Id, Out, majority, model_peers, model_timeout};

const LAST_TERM: u8 = 2;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Msg {
    Ask(u8),
    Vote(u8),
}

#[derive(Clone, Debug, Default, PartialEq, Hash)]
pub struct State {
    pub term: u8,
    pub votes: BTreeSet<Id>,
    pub leads: bool,
}

pub struct Server {
    peers: Vec<Id>,
}

impl Actor for Server {
    type Msg = Msg;
    type State = State;
    type Storage = u8;
    type Timer = ();
    type Random = ();

    fn on_start(&self, _: Id, term: &Option<u8>, out: &mut Out<Self>) -> State {
        out.set_timer((), model_timeout());
        State { term: term.unwrap_or(0), ..State::default() }
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<State>, _: &(), out: &mut Out<Self>) {
        if state.term < LAST_TERM {
            *state.to_mut() = State { term: state.term + 1, votes: [id].into(), leads: false };
            out.save(state.term);
            out.broadcast(&self.peers, &Msg::Ask(state.term));
        }
        out.set_timer((), model_timeout());
    }

    fn on_msg(&self, _: Id, state: &mut Cow<State>, src: Id, msg: Msg, out: &mut Out<Self>) {
        match msg {
            Msg::Ask(term) if term > state.term => {
                *state.to_mut() = State { term, ..State::default() };
                out.save(term);
                out.send(src, Msg::Vote(term));
            }
            Msg::Vote(term) if term == state.term && !state.leads => {
                state.to_mut().votes.insert(src);
                if state.votes.len() >= majority(self.peers.len() + 1) {
                    *state.to_mut() = State { term, leads: true, ..State::default() };
                }
            }
            _ => {}
        }
    }
}

pub fn model(servers: usize) -> ActorModel<Server> {
    ActorModel::new((), ())
        .actors((0..servers).map(|ix| Server { peers: model_peers(ix, servers) }))
        .property(Expectation::Always, "one leader", |_, state| {
            let mut terms = BTreeSet::new();
            state.actor_states.iter().filter(|s| s.leads).all(|s| terms.insert(s.term))
        })
        .property(Expectation::Sometimes, "elected", |_, state| state.actor_states.iter().any(|s| s.leads))
}

quorate::params! {
    pub struct Size {
        /// The number of servers.
        servers: usize = 3, in 2..=7;
    }
}

fn main() -> ExitCode {
    let build = |size: Size| model(size.servers).quorate().reads_actors(|s| s.leads.then_some(s.term));
    quorate::cli::main(&[&actor_entry("election", build)])
}

#[test]
fn five_servers_elect_one_leader_in_each_term() {
    use quorate::stateright::Checker;

    let checker = model(5).quorate().reads_actors(|s| s.leads.then_some(s.term));
    checker.allow_declared_reads().spawn_bfs().join().assert_properties();
}
