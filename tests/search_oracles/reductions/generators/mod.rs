//! Families of protocols. A family and a seed name one protocol with its environment.

mod choosers;
mod clients;
mod dice;
#[allow(dead_code, reason = "the other oracles use the rest")]
#[path = "../../oracles/environments.rs"]
mod environments;
mod history;
mod overtakers;
mod peers;
mod quorums;
mod resenders;
mod savers;
mod stallers;
#[allow(dead_code, reason = "the other oracles use the rest")]
#[path = "../../oracles/actors/table.rs"]
mod table;
mod tables;
mod trios;
mod twists;
mod written;

use quorate_core::cluster::{Entry, Instance, entry};
use quorate_core::model::{Environment, ParamValue};

use self::choosers::Choosers;
use self::clients::Clients;
pub use self::dice::Dice;
pub use self::history::found;
use self::overtakers::Overtakers;
use self::peers::Peers;
pub use self::peers::renews_timers;
use self::resenders::Resenders;
use self::savers::Savers;
use self::stallers::Stallers;
pub use self::table::NoParams;
use self::tables::Probed;
use self::trios::Trio;
use self::twists::{Draw, Twistable};
use self::written::WRITTEN;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Family {
    /// Many steps commute, or nearly do.
    Peers,
    /// Clients around servers, with connections, timeouts and ticks.
    Clients,
    /// The same with faults of disks, crashes within steps, and corruptions.
    HarshClients,
    /// Clients that abandon calls. Each call has its own tag.
    Quorums,
    /// The same, but a call takes a tag again once it is free.
    RepeatedQuorums,
    /// Arbitrary handlers under every fault. Many have no end.
    Tables,
    /// These have [`twists`].
    TwistedPeers,
    TwistedClients,
    TwistedTables,
    /// Tiny and always symmetric, with safety properties only.
    TwistedTrios,
    /// Nodes with saved and volatile state, with safety properties only.
    Savers,
    TwistedSavers,
    /// Two such nodes, which change places between two saves.
    Overtakers,
    /// Nodes that get stuck in many ways, with deadlock and liveness properties only.
    Stallers,
    /// Timers that resend without a bound, under every untimed fault. Most have no end.
    Resenders,
    /// Clients that choose forever, with deadlock and liveness properties only.
    Choosers,
    /// The protocol of [`written`] with this name. It ignores the seed.
    Written(&'static str),
}

/// What a search is given.
pub struct Subject {
    pub entry: &'static dyn Entry,
    pub instance: Instance,
    pub properties: Vec<String>,
}

impl Family {
    pub const RANDOM: [Self; 7] = [
        Self::Peers,
        Self::Clients,
        Self::HarshClients,
        Self::Tables,
        Self::TwistedPeers,
        Self::TwistedClients,
        Self::TwistedTables,
    ];

    /// Those that are made for the reduced search.
    pub const OF_SAFETY: [Self; 4] = [Self::TwistedTrios, Self::Savers, Self::TwistedSavers, Self::Overtakers];

    pub fn is_twisted(self) -> bool {
        matches!(
            self,
            Self::TwistedPeers | Self::TwistedClients | Self::TwistedTables | Self::TwistedTrios | Self::TwistedSavers
        )
    }

    pub fn draw(self, seed: u64) -> Subject {
        let draw = Draw { seed: seed as usize, twisted: self.is_twisted(), written: false };
        match self {
            Self::Peers | Self::TwistedPeers => subject(&draw, Peers::surroundings),
            Self::Clients | Self::TwistedClients => subject(&draw, Clients::surroundings),
            Self::HarshClients => subject(&draw, Clients::harsher_surroundings),
            Self::Quorums | Self::RepeatedQuorums => quorums::subject(seed, self == Self::RepeatedQuorums),
            Self::Tables | Self::TwistedTables => subject(&draw, Probed::surroundings),
            Self::TwistedTrios => subject(&draw, Trio::surroundings),
            Self::Savers | Self::TwistedSavers => subject(&draw, Savers::surroundings),
            Self::Overtakers => subject::<Overtakers>(&draw, |_| Environment::default()),
            Self::Stallers => subject(&draw, Stallers::surroundings),
            Self::Resenders => subject(&draw, Resenders::surroundings),
            Self::Choosers => subject(&draw, Choosers::surroundings),
            Self::Written(name) => {
                let seed = WRITTEN.iter().position(|written| written.name == name).expect("a written protocol");
                subject(&Draw { seed, written: true, ..draw }, Peers::surroundings)
            }
        }
    }
}

fn subject<P: Twistable>(draw: &Draw, surroundings: fn(&P) -> Environment) -> Subject {
    let protocol = P::drawn(draw);
    let params = [
        ("seed", ParamValue::Count(draw.seed)),
        ("twisted", ParamValue::Flag(draw.twisted)),
        ("written", ParamValue::Flag(draw.written)),
    ];
    let instance = Instance {
        protocol: P::CARD.name.to_owned(),
        params: params.into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
        deviations: Vec::new(),
        environment: protocol.twists().environment(surroundings(&protocol)),
    };
    Subject { entry: entry::<P>(), instance, properties: twists::chosen_properties(&protocol) }
}
