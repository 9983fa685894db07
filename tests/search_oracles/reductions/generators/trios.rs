//! A hub and three interchangeable members, in so few states that the properties tell nearly all orbits apart.
//!
//! The other generators rarely lose a verdict to a mistake in symmetry or in the budget of crashes. These protocols always
//! declare symmetry, remember a name in each node, and often crash.

use std::borrow::Cow;
use std::time::Duration;

use quorate_core::model::{
    Assumption, Budget, Deviations, Environment, Facts, NetworkKind, NoDeviation, Node, Property, Protocol,
    ProtocolInfo, Reductions, Roster, Step, Symmetry,
};
use serde::Serialize;
use stateright::actor::{Actor, Id, Out};

use super::dice::Dice;
use super::history::{Beginning, Fact, found};
use super::twists::{self, Draw, Twistable, Twists};

const NODE_COUNT: usize = 4;
const CLASS_COUNT: u64 = 56;

#[derive(Clone, Debug)]
pub struct Trio {
    seed: u64,
    twists: Twists,
    style: Style,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Style {
    /// Nodes answer the sender.
    Replies,
    /// The hub tells all members who has written to it, so that messages have names.
    Gossip,
    /// Members count alone, and save twice. An unseen crash skips a phase, and only a later one leads to the last.
    Counting,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Note {
    kind: u8,
    about: Option<Id>,
}

quorate_core::rename! {
    struct Note { kind, about }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct State {
    phase: u8,
    peer: Option<Id>,
}

quorate_core::rename! {
    struct State { phase, peer }
}

fn role(id: Id) -> u64 {
    u64::from(usize::from(id) > 0)
}

impl Trio {
    fn dice(&self, key: &[u64]) -> Dice {
        Dice::of(&[&[self.seed, 300], key].concat())
    }

    pub fn surroundings(&self) -> Environment {
        let mut environment = Environment { network: NetworkKind::Duplicating, ..Environment::default() };
        let mut dice = self.dice(&[1]);
        if dice.percent(35) || self.style == Style::Counting {
            environment.crashes.total = Budget::AtMost(dice.pick(&[1, 2]));
            environment.crashes.at_once = Budget::AtMost(1);
        }
        environment
    }

    fn handle(&self, id: Id, state: &mut Cow<'_, State>, sender: Option<Id>, event: u64, out: &mut Out<Self>) {
        let is_skewed = self.twists.is_flawed_call(id, sender, state.phase, event);
        let is_known = sender.is_some() && sender == state.peer;
        let mut dice = self.dice(&[2, role(id), state.phase.into(), event, is_known.into(), is_skewed.into()]);
        if state.phase >= 3 || sender.is_some() && dice.percent(40) {
            return;
        }
        let phase = state.phase + dice.pick(&[1, 1, 2]);
        *state.to_mut() = State { phase, peer: if dice.percent(60) { sender } else { state.peer } };
        if self.style == Style::Gossip && role(id) == 0 {
            (1..NODE_COUNT).for_each(|member| out.send(member.into(), Note { kind: 0, about: sender }));
        } else if sender.is_none() || self.style == Style::Replies && dice.percent(50) {
            out.send(sender.unwrap_or(Id::from(0)), Note { kind: dice.pick(&[0, 1]), about: None });
        }
    }

    /// A number that a state shares with its images.
    fn digest(&self, states: &[Option<State>], named: &[Id]) -> u64 {
        let phase = |id: Id| states[usize::from(id)].map_or(9, |state| state.phase.into());
        let of_node = |id: Id| {
            let peer = states[usize::from(id)].and_then(|state| state.peer).map_or(8, phase);
            let places = named.iter().fold(1, |places, other| 2 * places + u64::from(*other == id));
            self.dice(&[3, role(id), phase(id), peer, places]).next()
        };
        (0..NODE_COUNT).map(Id::from).map(of_node).fold(0, u64::wrapping_add)
    }
}

impl Actor for Trio {
    type Msg = Note;
    type Timer = u8;
    type State = State;
    type Storage = u8;
    type Random = u8;

    fn on_start(&self, id: Id, stored: &Option<u8>, out: &mut Out<Self>) -> State {
        if stored.is_none() {
            out.save(self.dice(&[4, role(id)]).below(4) as u8);
        }
        if role(id) == 1 && stored.is_none_or(|phase| self.style == Style::Counting && phase < 3) {
            out.set_timer(0, Duration::ZERO..Duration::ZERO);
        }
        State { phase: stored.unwrap_or(0), peer: None }
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, State>, sender: Id, note: Note, out: &mut Out<Self>) {
        let event = if note.about == Some(id) { 3 } else { note.kind.into() };
        self.handle(id, state, note.about.or(Some(sender)), event, out);
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, State>, _: &u8, out: &mut Out<Self>) {
        if self.style != Style::Counting {
            return self.handle(id, state, None, 2, out);
        }
        state.to_mut().phase += 1;
        if state.phase < 3 { out.set_timer(0, Duration::ZERO..Duration::ZERO) } else { out.save(4) }
    }
}

impl Twistable for Trio {
    fn drawn(draw: &Draw) -> Self {
        let seed = draw.seed as u64;
        let style = match Dice::of(&[seed, 301]).below(10) {
            0 => Style::Counting,
            1..=3 => Style::Gossip,
            _ => Style::Replies,
        };
        Self { seed, style, twists: Twists::new(draw, NODE_COUNT) }
    }

    fn twists(&self) -> Twists {
        self.twists
    }

    fn phase(&self, node: &Node<'_, Self>) -> (usize, Option<u8>) {
        (role(node.id) as usize, node.state.map(|state| state.phase))
    }
}

impl Protocol for Trio {
    const CARD: ProtocolInfo = ProtocolInfo::new("trio", "trio");
    const REDUCTIONS: Reductions = Reductions::SYMMETRY;
    const GUARDS: &'static [&'static str] = twists::GUARDS;
    type Params = Draw;
    type Deviation = NoDeviation;
    type Actor = Self;
    type History = Beginning;

    fn new(draw: Draw, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self::drawn(&draw))
    }

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("hub", [self.clone()]).role("member", vec![self.clone(); NODE_COUNT - 1])
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["member"]))
    }

    fn history(&self) -> Beginning {
        self.twists.history()
    }

    fn observe(&self, step: &Step<'_, Self>, facts: &mut Facts<Fact>) {
        self.twists.observe(step.node, [step.before, step.after].map(|state| Some(state?.phase)), facts);
        let is_recorded = step.after.is_none() && self.dice(&[5]).percent(50);
        facts.extend(is_recorded.then(|| Fact::Value(role(step.node) as u8)));
    }

    fn reads_fact(name: &str, fact: &Fact) -> bool {
        fact.is_read_by(name)
    }

    fn properties() -> Vec<Property<Self>> {
        let of_class = |class: u64| {
            Property::always(&format!("orbit-named-{class}"), "").by_nodes_and_history(
                |it: &Self, node: &Node<'_, Self>| {
                    node.state.copied().filter(|state| it.style != Style::Counting || state.phase > 0)
                },
                |_: &Self, history: &Beginning| history.nodes.clone(),
                move |it, states, named| found(it.digest(states, named) % CLASS_COUNT == class),
            )
        };
        let of_crashes = |roles: [u8; 2]| {
            Property::always(&format!("crashes-{}-{}", roles[0], roles[1]), "")
                .by_history(move |_: &Self, history| found(history.values == roles))
        };
        (0..CLASS_COUNT).map(of_class).chain([[0, 1], [1, 0]].map(of_crashes)).collect()
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        twists::assumptions()
    }
}
