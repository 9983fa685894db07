//! A stateright actor that exists already.

use std::borrow::Cow;

use quorate::{Actor, Id, Out};

quorate::protocol! {
    /// Two nodes count up in turns.
    pub protocol Echo;
    params { limit = 3 in 1..=9 }
    role server: Player = Player { first: None, limit: params.limit };
    role client: Player = Player { first: Some(server), limit: params.limit };
    always in_step(server, client) { server.state().zip(client.state()).is_none_or(|(a, b)| a.abs_diff(*b) <= 1) }
}

pub struct Player {
    first: Option<Id>,
    limit: usize,
}

impl Actor for Player {
    type Msg = usize;
    type Timer = ();
    type State = usize;
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> usize {
        out.broadcast(&self.first, &1);
        0
    }

    fn on_msg(&self, _: Id, count: &mut Cow<'_, usize>, src: Id, number: usize, out: &mut Out<Self>) {
        *count.to_mut() = number;
        if number < self.limit {
            out.send(src, number + 1);
        }
    }
}

/// The same actors in a model of stateright.
#[test]
fn players_stay_in_step() {
    use quorate::stateright::actor::{ActorModel, Network};
    use quorate::stateright::{Checker, Expectation};

    let model = ActorModel::new((), ())
        .actors([None, Some(Id::from(0))].map(|first| Player { first, limit: 3 }))
        .init_network(Network::new_ordered([]))
        .property(Expectation::Always, "in step", |_, state| {
            state.actor_states[0].abs_diff(*state.actor_states[1]) <= 1
        });

    use quorate::checker::*;
    model.quorate().spawn_bfs().join().assert_properties(); // was: model.checker()
}
