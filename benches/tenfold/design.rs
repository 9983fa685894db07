//! Like `nodes.rs`, as a design without nodes.

use std::process::ExitCode;

use quorate::checker::{Design, Fair, model_entry};
use quorate::stateright::Model;

quorate::params! {
    pub struct Params {
        /// The largest number.
        length: usize = 2, in 0..=10_000_000;
        /// Bytes in each state.
        ballast: usize = 0, in 0..=100_000_000;
        /// Further steps at the start.
        options: usize = 0, in 0..=1_000_000;
        /// Whether the count starts again at the end.
        repeats: bool = false;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    number: usize,
    picked: usize,
    ballast: Vec<u8>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    Count,
    Pick(usize),
}

pub struct Counter(Params);

impl Model for Counter {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State { number: 0, picked: 0, ballast: vec![7; self.0.ballast] }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        if state.number < self.0.length || self.0.repeats {
            actions.push(Action::Count);
        }
        if state.picked == 0 {
            actions.extend((1..=self.0.options).map(Action::Pick));
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        Some(match action {
            Action::Count => State { number: (state.number + 1) % (self.0.length + 1), ..state.clone() },
            Action::Pick(picked) => State { picked, ..state.clone() },
        })
    }
}

fn design(params: Params) -> Design<Counter> {
    Design::new(Counter(params))
        .always("short", |model, state| state.number < model.0.length)
        .eventually_always("stays", |model, state| state.number == model.0.length)
        .fair(|action| Fair::weak(action))
}

fn main() -> ExitCode {
    quorate::cli::main(&[&model_entry("design", design)])
}
