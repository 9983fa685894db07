//! Two jugs, as a design without nodes.

use quorate::checker::{Design, Fair, model_entry};
use quorate::stateright::Model;

pub struct Jugs;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Litres {
    small: u8,
    large: u8,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Move {
    Fill,
    Pour { litres: u8 },
    Empty(&'static str),
}

impl Model for Jugs {
    type State = Litres;
    type Action = Move;

    fn init_states(&self) -> Vec<Litres> {
        vec![Litres::default()]
    }

    fn actions(&self, state: &Litres, actions: &mut Vec<Move>) {
        actions.extend([Move::Fill, Move::Pour { litres: state.large.min(3 - state.small) }, Move::Empty("small")]);
    }

    fn next_state(&self, &Litres { small, large }: &Litres, action: Move) -> Option<Litres> {
        Some(match action {
            Move::Fill => Litres { small, large: 5 },
            Move::Pour { litres } => Litres { small: small + litres, large: large - litres },
            Move::Empty(_) => Litres { small: 0, large },
        })
    }
}

pub fn design((): ()) -> Design<Jugs> {
    Design::new(Jugs)
        .always("never four", |_, state| state.large != 4)
        .eventually_always("empty", |_, state| state.large == 0)
        .fair(|action| Fair::weak(action))
}

fn main() -> std::process::ExitCode {
    quorate::cli::main(&[&model_entry("jugs", design)])
}
