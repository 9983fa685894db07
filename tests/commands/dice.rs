//! Tiny protocols that are drawn from a seed. Each node has a level, which its inputs raise by a table.

use std::borrow::Cow;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::time::Duration;

use quorate::cluster::{Entry, entry};
use quorate::model::{Assumption, Condition, Deviations, Node, Property, Protocol, ProtocolInfo, Roster};
use quorate::system::Evidence;
use quorate::{Actor, Id, Out};

/// The catalogue of the tests about causes.
pub(crate) const CATALOGUE: &[&dyn Entry] = &[entry::<Dice>()];

const NODES: usize = 2;
const TOP: usize = 3;
const MESSAGES: usize = 3;

quorate::params! {
    /// Which protocol.
    pub struct Params {
        /// The seed of its table.
        pub seed: usize = 0, in 0..=1_000_000;
    }
}

quorate::deviations! {
    /// What differs.
    pub enum Deviation {
        /// Some entries of the table.
        Rules = "rules" harmless;
        /// The first message.
        Start = "start" harmless;
        /// The level that the properties ask for.
        Judge = "judge" harmless;
        /// When timers fire.
        Hurry = "hurry" harmless;
    }
}

/// The protocol, and each of its nodes.
#[derive(Clone)]
pub(crate) struct Dice {
    seed: usize,
    deviations: Deviations<Deviation>,
}

/// A number below `count` that depends only on `key`.
pub(crate) fn draw(key: impl Hash, count: usize) -> usize {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(key) as usize % count
}

impl Dice {
    fn react(&self, id: Id, level: &mut Cow<'_, usize>, input: usize, out: &mut Out<Self>) {
        let entry = (self.seed, id, **level, input);
        let entry = (entry, self.deviations.has(Deviation::Rules) && draw(entry, 3) == 0);
        if **level >= TOP || draw((entry, "ignores"), 3) == 0 {
            return;
        }
        *level.to_mut() += 1 + draw((entry, "jumps"), 4) / 3;
        if draw((entry, "saves"), 2) == 0 {
            out.save(**level);
        }
        if draw((entry, "sends"), 3) > 0 {
            out.send(draw((entry, "to"), NODES).into(), draw((entry, "message"), MESSAGES));
        }
        if draw((entry, "waits"), 4) == 0 {
            let delay = Duration::from_millis(if self.deviations.has(Deviation::Hurry) { 0 } else { 2 });
            out.set_timer((), delay..delay);
        }
    }

    fn mark(&self) -> usize {
        2 + draw((self.seed, self.deviations.has(Deviation::Judge)), 3)
    }
}

impl Actor for Dice {
    type Msg = usize;
    type Timer = ();
    type State = usize;
    type Storage = usize;
    type Random = ();

    fn on_start(&self, id: Id, stored: &Option<usize>, out: &mut Out<Self>) -> usize {
        let key = (self.seed, id, self.deviations.has(Deviation::Start));
        out.send(draw((key, "to"), NODES).into(), draw(key, MESSAGES));
        stored.unwrap_or_default()
    }

    fn on_msg(&self, id: Id, level: &mut Cow<'_, usize>, _: Id, message: usize, out: &mut Out<Self>) {
        self.react(id, level, message, out);
    }

    fn on_timeout(&self, id: Id, level: &mut Cow<'_, usize>, (): &(), out: &mut Out<Self>) {
        self.react(id, level, MESSAGES, out);
    }
}

fn level(_: &Dice, node: &Node<'_, Dice>) -> usize {
    node.state.copied().unwrap_or_default()
}

impl Protocol for Dice {
    const CARD: ProtocolInfo = ProtocolInfo::new("dice", "Drawn protocols");

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Self;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self { seed: params.seed, deviations })
    }

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("node", vec![self.clone(); NODES])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        let high = |dice: &Self, levels: &[usize]| {
            (levels.iter().sum::<usize>() >= dice.mark()).then(|| Evidence::new("high"))
        };
        let low =
            |dice: &Self, levels: &[usize]| (levels.iter().sum::<usize>() < dice.mark()).then(|| Evidence::new("low"));
        let apart = |_: &Self, levels: &[usize]| (levels[0].abs_diff(levels[1]) >= 2).then(|| Evidence::new("apart"));
        vec![
            Property::always("stays-low", "The levels stay below the mark.").by_nodes(level, high),
            Property::no_deadlock("ends-high", "At the end the levels have reached the mark.").by_nodes(level, low),
            Property::eventually("gets-high", "The levels reach the mark.").by_nodes(level, low),
            Property::always("stays-close", "The levels differ by at most one.").by_nodes(level, apart),
        ]
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        let broken = Condition::by_nodes(level, |_, levels| (levels[0] == 2).then(|| Evidence::new("two")));
        vec![Assumption::new("skips-two", "The first node never has level 2.", broken)]
    }
}
