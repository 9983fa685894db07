//! Clients that choose again and again what to send to a server, with liveness properties about the server.
//!
//! Fairness asks for some option of a choice, and not for each. So a property holds only if it does however the clients
//! choose. Many options commute, which tempts a reduction to take one that a fair run can avoid.

use std::borrow::Cow;
use std::time::Duration;

use quorate_core::model::{
    Budget, Deviations, Environment, NetworkKind, NoDeviation, Node, Property, Protocol, ProtocolInfo, Roster,
};
use stateright::actor::{Actor, Id, Out};

use super::dice::Dice;
use super::history::{Beginning, found};
use super::twists::{Draw, Twistable, Twists};

const SERVER: usize = 0;
/// Each option is one bit of a state. The server has the bits that it has received.
const OPTIONS: [u8; 3] = [1, 2, 4];

/// What an option does with its bit in the state of a client.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Effect {
    /// It leaves the bit, and sends it each time.
    Sends,
    /// It sets the bit, and sends it the first time.
    SendsOnce,
    /// It flips the bit, and sends nothing.
    Flips,
    /// It sets and sends the bit, and is no longer offered.
    Leaves,
    /// It sets the bit, and is not offered until a timer clears that.
    Rests,
}

#[derive(Clone, Debug)]
pub struct Choosers {
    twists: Twists,
    surroundings: Environment,
    client_count: usize,
    /// Indexed like [`OPTIONS`], of which it may leave out the last.
    effects: Vec<Effect>,
}

impl Choosers {
    pub fn surroundings(&self) -> Environment {
        self.surroundings.clone()
    }

    fn offer(&self, bits: u8, out: &mut Out<Self>) {
        let is_withdrawn =
            |ix: usize| bits & OPTIONS[ix] != 0 && matches!(self.effects[ix], Effect::Leaves | Effect::Rests);
        out.choose_random("next", (0..self.effects.len()).filter(|ix| !is_withdrawn(*ix)).collect());
    }
}

impl Actor for Choosers {
    type Msg = u8;
    type Timer = u8;
    type State = u8;
    type Storage = ();
    type Random = usize;

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 {
        if usize::from(id) != SERVER {
            self.offer(0, out);
        }
        0
    }

    fn on_msg(&self, _: Id, bits: &mut Cow<'_, u8>, _: Id, bit: u8, _: &mut Out<Self>) {
        *bits.to_mut() |= bit;
    }

    fn on_timeout(&self, _: Id, bits: &mut Cow<'_, u8>, bit: &u8, out: &mut Out<Self>) {
        *bits.to_mut() &= !bit;
        self.offer(**bits, out);
    }

    fn on_random(&self, _: Id, bits: &mut Cow<'_, u8>, option_ix: &usize, out: &mut Out<Self>) {
        let bit = OPTIONS[*option_ix];
        match self.effects[*option_ix] {
            Effect::Sends => out.send(SERVER.into(), bit),
            Effect::SendsOnce if **bits & bit != 0 => {}
            Effect::SendsOnce | Effect::Leaves => {
                out.send(SERVER.into(), bit);
                *bits.to_mut() |= bit;
            }
            Effect::Flips => *bits.to_mut() ^= bit,
            Effect::Rests => {
                out.set_timer(bit, Duration::ZERO..Duration::ZERO);
                *bits.to_mut() |= bit;
            }
        }
        self.offer(**bits, out);
    }
}

impl Twistable for Choosers {
    fn drawn(draw: &Draw) -> Self {
        use Effect::*;
        let mut dice = Dice::of(&[draw.seed as u64]);
        let client_count = dice.pick(&[1, 1, 2]);
        let option_count = dice.pick(&[2, 3]);
        let effects = (0..option_count).map(|_| dice.pick(&[Sends, SendsOnce, Flips, Leaves, Leaves, Rests])).collect();

        let network = dice.pick(&[NetworkKind::Duplicating, NetworkKind::Unordered, NetworkKind::Fifo]);
        let mut surroundings = Environment { network, ..Environment::default() };
        match dice.below(6) {
            0 => surroundings.crashes.total = Budget::AtMost(1),
            1 => surroundings.loss.total = Budget::AtMost(1),
            _ => {}
        }
        Self { twists: Twists::new(draw, 1 + client_count), surroundings, client_count, effects }
    }

    fn twists(&self) -> Twists {
        self.twists
    }

    fn phase(&self, node: &Node<'_, Self>) -> (usize, Option<u8>) {
        (usize::from(usize::from(node.id) != SERVER), node.state.copied())
    }
}

impl Protocol for Choosers {
    const CARD: ProtocolInfo = ProtocolInfo::new("choosers", "choosers");
    type Params = Draw;
    type Deviation = NoDeviation;
    type Actor = Self;
    type History = Beginning;

    fn new(draw: Draw, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self::drawn(&draw))
    }

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("server", vec![self.clone()]).role("client", vec![self.clone(); self.client_count])
    }

    fn history(&self) -> Self::History {
        self.twists.history()
    }

    fn properties() -> Vec<Property<Self>> {
        let mut properties = Vec::new();
        for bit in OPTIONS {
            let has_bit = move |_: &Self, node: &Node<'_, Self>| {
                usize::from(node.id) == SERVER && node.state.is_some_and(|bits| bits & bit != 0)
            };
            for goal in [
                Property::eventually(&format!("gets-{bit}"), ""),
                Property::leads_to(&format!("regains-{bit}"), ""),
                Property::no_deadlock(&format!("ends-{bit}"), ""),
            ] {
                properties.push(goal.by_nodes(has_bit, |_, has| found(!has[SERVER])));
            }
        }
        properties
    }
}
