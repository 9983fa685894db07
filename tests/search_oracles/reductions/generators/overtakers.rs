//! Two interchangeable nodes, of which one overtakes the other, and a property that reads the memory of only one.
//!
//! The reduced search sorts the nodes, so overtaking swaps them. The next step of the overtaker is volatile. That is an exit
//! in the place whose memory is read, and an inner step in the other one. The seed varies the order of the states.

use std::borrow::Cow;
use std::time::Duration;

use quorate_core::model::{
    Deviations, NoDeviation, Node, Property, Protocol, ProtocolInfo, Reductions, Roster, Symmetry,
};
use stateright::actor::{Actor, Id, Out};

use super::dice::Dice;
use super::history::{Beginning, found};
use super::twists::{Draw, Twistable, Twists};

/// What a node has saved.
const WAITING: u8 = 0;
const LEADING: u8 = 1;
const OVERTAKING: u8 = 2;
const DONE: u8 = 3;

#[derive(Clone, Debug)]
pub struct Overtakers {
    twists: Twists,
    /// The node whose memory is read.
    watched: usize,
    /// By what is saved: the volatile steps before the next save.
    delays: [u8; 4],
}

impl Actor for Overtakers {
    type Msg = ();
    type Timer = ();
    /// What is saved, and the volatile steps since then.
    type State = (u8, u8);
    type Storage = u8;
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<u8>, out: &mut Out<Self>) -> Self::State {
        out.set_timer((), Duration::ZERO..Duration::ZERO);
        out.save(WAITING);
        (WAITING, 0)
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, Self::State>, _: Id, (): (), out: &mut Out<Self>) {
        if state.0 == WAITING {
            out.save(OVERTAKING);
            *state.to_mut() = (OVERTAKING, 0);
        }
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, Self::State>, (): &(), out: &mut Out<Self>) {
        let (saved, steps) = **state;
        out.set_timer((), Duration::ZERO..Duration::ZERO);
        if steps < self.delays[usize::from(saved)] {
            state.to_mut().1 += 1;
        } else if saved == WAITING {
            out.send(Id::from(1 - usize::from(id)), ());
            out.save(LEADING);
            *state.to_mut() = (LEADING, 0);
        } else if saved == OVERTAKING {
            out.save(DONE);
            *state.to_mut() = (DONE, 0);
        }
    }
}

impl Twistable for Overtakers {
    fn drawn(draw: &Draw) -> Self {
        let mut dice = Dice::of(&[draw.seed as u64]);
        let delays = [(); 4].map(|()| dice.pick(&[0, 1, 2, 3]));
        Self { twists: Twists::new(draw, 2), watched: dice.pick(&[0, 1]), delays }
    }

    fn twists(&self) -> Twists {
        self.twists
    }

    fn phase(&self, node: &Node<'_, Self>) -> (usize, Option<u8>) {
        (0, node.storage.copied())
    }
}

impl Protocol for Overtakers {
    const CARD: ProtocolInfo = ProtocolInfo::new("overtakers", "overtakers");
    const REDUCTIONS: Reductions = Reductions::SYMMETRY;
    type Params = Draw;
    type Deviation = NoDeviation;
    type Actor = Self;
    type History = Beginning;

    fn new(draw: Draw, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self::drawn(&draw))
    }

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("node", vec![self.clone(); 2])
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["node"]))
    }

    fn history(&self) -> Self::History {
        self.twists.history()
    }

    fn properties() -> Vec<Property<Self>> {
        let memory =
            |it: &Self, node: &Node<'_, Self>| node.state.copied().filter(|_| usize::from(node.id) == it.watched);
        let is_done = |_: &Self, node: &Node<'_, Self>| node.storage == Some(&DONE);
        vec![
            Property::always("uneven-reader", "").by_nodes(memory, |_, _| None),
            Property::always("uneven-never-done", "").by_nodes(is_done, |_, done| found(done.contains(&true))),
        ]
    }
}
